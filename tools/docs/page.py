#!/usr/bin/env python3
"""Writes a generated page, or checks that it is up to date.

    page.py write|check PAGE GENERATOR [ARGUMENT...]

GENERATOR is a program or a Python file that prints the page. If it fails, the page is left as it is.
"""
import difflib
import pathlib
import subprocess
import sys


def main(action: str, path: str, *generator: str) -> int:
    interpreter = [sys.executable, "-B", "-X", "utf8"] if generator[0].endswith(".py") else []
    done = subprocess.run([*interpreter, *generator], stdout=subprocess.PIPE, encoding="utf-8", check=False)
    if done.returncode != 0:
        return 1
    page = pathlib.Path(path)
    old = page.read_text(encoding="utf-8") if page.exists() else ""
    if old == done.stdout:
        return 0
    if action == "write":
        page.write_text(done.stdout, encoding="utf-8")
        return 0
    sys.stdout.writelines(difflib.unified_diff(old.splitlines(True), done.stdout.splitlines(True), path, "generated", n=0))
    print(f"{page.name} is stale. To rewrite it, run: ninja -C build-test reference")
    return 1


if __name__ == "__main__":
    if len(sys.argv) < 4 or sys.argv[1] not in ("write", "check"):
        sys.exit(__doc__)
    sys.exit(main(*sys.argv[1:]))
