#!/usr/bin/env python3
"""Proves that javascript_source.py finds what it is for, in a small tree with one fault a file.

Usage: test_javascript_source.py TOOLS
"""
import pathlib
import subprocess
import sys
import tempfile

GOOD = {
    "older.js": "undefinedName();\n",
    "gateway/pages/good.js": "document.title = 'x';\n",
    "good.ts": "export const twice = (n: number): number => 2 * n + process.pid;\n",
    "integrations/client/own.ts": "import { absent } from 'a-dependency';\n",
    "tests/untyped.ts": "export const same = (n) => n;\n",
    "tests/tidy/javascript_older.txt": "older.js\n",
}
BAD = {
    "undefined.js": ("undefinedName();\n", "no-undef"),
    "tests/unused.ts": ("const unused = 1;\n", "no-unused-vars"),
    "untyped.ts": ("export const same = (n) => n;\n", "TS7006"),
    "tests/tidy/javascript_older.txt": ("older.js\ngone.js\n", "gone.js is gone"),
}


def check(top, files):
    for path, text in files.items():
        (top / path).parent.mkdir(parents=True, exist_ok=True)
        (top / path).write_text(text)
    return subprocess.run([sys.executable, pathlib.Path(__file__).with_name("javascript_source.py"), top, sys.argv[1]],
                          capture_output=True, text=True, check=False)


def main():
    with tempfile.TemporaryDirectory() as name:
        good = check(pathlib.Path(name), GOOD)
        print(good.stdout + good.stderr)
        if good.returncode != 0:
            return good.returncode
        bad = check(pathlib.Path(name), {path: text for path, (text, _) in BAD.items()})
    missing = [finding for _, finding in BAD.values() if finding not in bad.stdout]
    print(f"not found: {missing}\n{bad.stdout}{bad.stderr}" if missing else "all found")
    return 1 if missing or bad.returncode != 1 else 0


if __name__ == "__main__":
    sys.exit(main())
