#!/usr/bin/env python3
"""Checks that the engine asks for data formats by the name of a rule, and that every rule is asked for.

    format_checks.py ROOT
"""
import pathlib
import re
import sys
from collections.abc import Iterator

COMMENT_OR_STRING = re.compile(r"""/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])'""", re.DOTALL)
FORMAT = r"(?:\bformat\b|\b\w+_format\([^()]*\))"
COMPARISON = r"\s*(?:[<>]=?|[=!]=)\s*"
NUMBER = r"\b(?:[2-9]|[1-9]\d+)u?\b"  # Tables of format 1 have memory of their own, which is no rule.
NUMERIC_CHECK = re.compile("|".join([
    r"\bformat_in_force\([^,()]*,\s*[\dA-Z]",  # a number or a constant
    FORMAT + r"\)?" + COMPARISON + NUMBER,
    NUMBER + COMPARISON + r"[\w.>-]*" + FORMAT,
]))


def read_code(path: pathlib.Path) -> str:
    """Returns a source without its comments and strings, and with the same line numbers."""
    return COMMENT_OR_STRING.sub(lambda found: "\n" * found[0].count("\n"), path.read_text())


def find_faults(root: pathlib.Path) -> Iterator[str]:
    used = set()
    for path in sorted([*root.glob("engine/**/*.[ch]"), *root.glob("proto/command/*.[ch]")]):
        code = read_code(path)
        used.update(re.findall(r"\bRULE_(\w+)", code))
        for check in NUMERIC_CHECK.finditer(code):
            line = code.count("\n", 0, check.start()) + 1
            yield (f"{path.relative_to(root)}:{line}: a numeric format check: name a rule in proto/format_rules.h, "
                   "or add the field to the table in proto/command/command_format.c")
    for path in sorted(root.glob("proto/format_rules*.h")):
        for name in re.findall(r"\bRULE\((\w+),", read_code(path)):
            if name not in used:
                yield f"{path.relative_to(root)}: nothing asks for RULE_{name}"


def main() -> int:
    faults = list(find_faults(pathlib.Path(sys.argv[1])))
    for fault in faults:
        print(fault)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
