#!/usr/bin/env python3
"""Every C file is laid out as .clang-format says: format.py CLANG-FORMAT TOP. To mend: tests/tidy/format.py
CLANG-FORMAT TOP --write. Exits 1 if a file is not."""
import pathlib
import subprocess
import sys

program, top, *write = sys.argv[1:]
files = [str(path) for path in sorted(pathlib.Path(top).rglob("*.[ch]"))
         if not path.relative_to(top).parts[0].startswith(("build", ".")) and "node_modules" not in path.parts]
assert files, top
how = ["-i"] if write == ["--write"] else ["--dry-run", "--Werror"]
sys.exit(subprocess.run([program, "--style=file", *how, *files]).returncode != 0)
