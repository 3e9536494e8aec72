#!/usr/bin/env python3
"""Checks new Python: flake8 (.flake8) for all of it, mypy (.mypy.ini) for what is not a test.

    python_source.py TOP [--cache DIR]    exit 0: no finding; 1: findings; 77 (skipped): a tool is missing

New are all files that python_older.txt does not name: that list has those from before these rules. When such a file is
renamed, change its line; when it is deleted, delete the line. Never add one.
"""
import argparse
import collections
import os
import pathlib
import shutil
import subprocess
import sys

SKIPPED = 77


def python_files(top: pathlib.Path) -> list[str]:
    """Every module and script below TOP; build directories, npm's and hidden ones are none of its business."""
    found = []
    for folder, folders, names in os.walk(top):
        folders[:] = sorted(f for f in folders if not f.startswith((".", "__pycache__", "node_modules", "build-")) and
                            not (pathlib.Path(folder) / f / "meson-private").exists())
        for path in (pathlib.Path(folder) / name for name in sorted(names)):
            if path.is_file() and not path.is_symlink() and (path.suffix == ".py" or is_script(path)):
                found.append(str(path.relative_to(top)))
    return found


def is_script(path: pathlib.Path) -> bool:
    if path.suffix or not os.access(path, os.X_OK):
        return False
    with open(path, "rb") as file:
        first = file.readline(100)
    return first.startswith(b"#!") and b"python" in first


def run(command: list[str], top: pathlib.Path, modules: str = "") -> str:
    done = subprocess.run(command, cwd=top, env={**os.environ, "MYPYPATH": modules}, text=True, check=False,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    return done.stdout if done.returncode else ""


def check(top: pathlib.Path, new: list[str], cache: str) -> str:
    """What the tools have to say; empty: nothing."""
    if not new:
        return ""
    findings = run(["flake8", *new], top)
    # By folder: scripts import what lies beside them, and two folders may use one name.
    folders = collections.defaultdict(list)
    for name in new:
        if not name.startswith("tests/"):
            folders[os.path.dirname(name)].append(name)
    for folder, names in folders.items():
        findings += run(["mypy", "--no-error-summary", "--cache-dir", cache, *names], top, str(top / folder))
    return findings


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("top", type=pathlib.Path, metavar="TOP")
    parser.add_argument("--cache", default=os.devnull, metavar="DIR", help="where mypy may remember what it saw")
    options = parser.parse_args()
    missing = [tool for tool in ("flake8", "mypy") if shutil.which(tool) is None]
    if missing:
        print(f"{' and '.join(missing)} missing: tools/setup lint installs the linters")
        return SKIPPED
    top = options.top.resolve()
    older = (top / "tests/tidy/python_older.txt").read_text(encoding="utf-8").split()
    files = python_files(top)
    findings = "".join(f"tests/tidy/python_older.txt: {name} is gone: write its new name, or remove the line\n"
                       for name in older if name not in files)
    new = [name for name in files if name not in older]
    findings += check(top, new, options.cache)
    print(findings or f"{len(new)} new files, no finding")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
