#!/usr/bin/env python3
"""Every C file is laid out as .clang-format says: format.py CLANG-FORMAT TOP. To mend: tests/tidy/format.py
CLANG-FORMAT TOP --write. Exits 1 if a file is not."""
import pathlib
import subprocess
import sys

program, top, *write = sys.argv[1:]
files = [str(path) for folder in sorted(pathlib.Path(top).iterdir()) if not folder.name.startswith(("build", "."))
         for path in sorted(folder.rglob("*.[ch]")) if "node_modules" not in path.parts]
assert files, top
how = ["-i"] if write == ["--write"] else ["--dry-run", "--Werror"]
sys.exit(subprocess.run([program, "--style=file", *how, *files]).returncode != 0)
