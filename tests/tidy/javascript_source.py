#!/usr/bin/env python3
"""Checks new JavaScript and TypeScript: ESLint for all of it, the TypeScript compiler for TypeScript that is not a test.

    javascript_source.py TOP TOOLS    exit 0: no finding; 1: findings; 77 (skipped): the tools are not installed

TOOLS is a folder that javascript/install has filled. New files are those that javascript_older.txt does not name. When an
older file is moved or deleted, change its line there. Never add one. integrations/ has its own rules and its own stage.
"""
import pathlib
import re
import subprocess
import sys

from source_files import source_files

SKIPPED = 77
SUFFIXES = ("js", "mjs", "cjs", "ts", "mts", "cts")
TEST = re.compile(r"(^|/)tests?/|\.test\.\w+$")


def findings_of(command: list[str | pathlib.Path], top: pathlib.Path) -> str:
    done = subprocess.run(command, cwd=top, text=True, check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    return done.stdout or f"{command[0]} ended with status {done.returncode}\n" if done.returncode else ""


def main() -> int:
    top, tools = (pathlib.Path(argument).resolve() for argument in sys.argv[1:])
    programs = tools / "node_modules/.bin"
    if not programs.exists():
        print("SKIPPED: ESLint is not installed; tools/test --stage lint installs it")
        return SKIPPED
    present = {str(path) for path in source_files(top) if path.suffix[1:] in SUFFIXES and path.parts[0] != "integrations"}
    older = set((top / "tests/tidy/javascript_older.txt").read_text(encoding="utf-8").split())
    findings = "".join(f"tests/tidy/javascript_older.txt: {name} is gone\n" for name in sorted(older - present))
    new = sorted(present - older)
    if new:
        findings += findings_of([programs / "eslint", "--config", tools / "eslint.config.mjs", "--max-warnings=0", *new], top)
    typed = [name for name in new if name.endswith("ts") and not TEST.search(name)]
    if typed:
        findings += findings_of([programs / "tsc", "--noEmit", "--strict", "--skipLibCheck", "--target", "es2025", "--module",
                                 "nodenext", "--typeRoots", tools / "node_modules/@types", "--types", "node", *typed], top)
    print(findings or f"{len(new)} new files, no finding")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
