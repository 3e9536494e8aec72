#!/usr/bin/env python3
"""Checks the promises of docs/reference/dependencies.md: dependencies.py TOP

Its tables have the libraries and build tools that the Meson files ask for, with the same versions. The installed Python
has no syntax or annotation that Python 3.9 refuses; tests/integration/archive runs it on that version.
"""
import ast
import pathlib
import re
import sys

PAGE = "docs/reference/dependencies.md"
INSTALLED_PYTHON = ("tools/local/*.py", "tools/chaos/**/*.py", "tests/faults/fault*.py", "examples/**/*.py")


def required_by(file):
    """The function, the name and the versions of each request in a Meson file. Versions are written as on the page."""
    text = re.sub(r"^\s*#.*", "", file.read_text(encoding="utf-8"), flags=re.MULTILINE)
    calls = re.findall(r"\b(dependency|find_program)\('([\w.+-]+)'([^)]*)", text)
    calls += [("project", "meson", words) for words in re.findall(r"meson_(version: '.*')", text)]
    for function, name, words in calls:
        limits = [f"{sign.replace('>=', '≥').replace('==', '=')} {number}"
                  for sign, number in re.findall(r"'([<>=]+) *([\d.]+)'", words)]
        yield function, name, ", ".join(limits) or "any"


def compare_page(top):
    folders = [file.parent for file in top.glob("*/meson.build")]
    required = set()
    for file in [top / "meson.build", *(file for folder in folders for file in folder.rglob("meson.build"))]:
        in_tests = top / "tests" in file.parents
        required |= {(name, versions) for function, name, versions in required_by(file)
                     if name != "threads" and not (in_tests and function == "find_program")}
    required -= {(name, "any") for name, versions in required if versions != "any"}
    rows = re.findall(r"^\| (`.*?) \| (.*?) \|", (top / PAGE).read_text(encoding="utf-8"), re.MULTILINE)
    listed = {(name, versions) for names, versions in rows for name in re.findall("`(.*?)`", names)}
    return [*(f"{PAGE} lacks {name} ({versions})" for name, versions in sorted(required - listed)),
            *(f"no Meson file asks for {name} ({versions})" for name, versions in sorted(listed - required))]


def check_python(file):
    text = file.read_text(encoding="utf-8")
    try:
        tree = ast.parse(text, feature_version=(3, 9))
    except SyntaxError as error:
        return [f"{file}: {error}"]
    if "from __future__ import annotations" in text:
        return []
    annotations = filter(None, (getattr(node, field, None) for node in ast.walk(tree) for field in ("annotation", "returns")))
    return [f"{file}:{annotation.lineno}: on Python 3.9, X | Y needs `from __future__ import annotations`"
            for annotation in annotations if any(isinstance(node, ast.BitOr) for node in ast.walk(annotation))]


def check(top):
    files = sorted(file for pattern in INSTALLED_PYTHON for file in top.glob(pattern))
    return compare_page(top) + [finding for file in files for finding in check_python(file)]


if __name__ == "__main__":
    sys.exit("\n".join(check(pathlib.Path(sys.argv[1]))) or 0)
