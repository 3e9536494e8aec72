#!/usr/bin/env python3
"""Proves that `tools/lint --slice` checks new C files, headers and tests included, and leaves older ones alone.

It also proves that what was clean in one checkout hides no fault in another.
"""
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
FAULT = "#include <stdlib.h>\nstatic inline int parse(const char *text) { return atoi(text); }\n"  # cert-err34-c
LEAK = "#include <stdlib.h>\nint leak(void) { return malloc(1) != NULL; }\n"  # Only the analyzer follows paths.
TREE = {
    "meson.build": "project('p', 'c')\nstatic_library('p', 'older.c', 'good.c', 'tests/new.c')\n"
                   "custom_target('made', output: 'made.h', command: ['touch', '@OUTPUT@'])\n",
    ".gitignore": "/build*\n",
    "older.c": FAULT,
    "good.c": "int good(void) { return 0; }\n",
    "good.h": "int good(void);\n",
    "new.h": FAULT,
    "tests/new.c": FAULT,
    "tests/tidy/c_older.txt": "older.c\n",
    "tests/tidy/source_files.py": (ROOT / "tests/tidy/source_files.py").read_text(),
    "tools/machine/stale_build.py": (ROOT / "tools/machine/stale_build.py").read_text(),
    "tools/lint": re.sub(r"^SLICE = \(.*?\)", "SLICE = ()", (ROOT / "tools/lint").read_text(), flags=re.M | re.S),
}


def findings(tree, cache, *options):
    """Lints a new checkout with these files, and returns the names of those in which it found the fault."""
    with tempfile.TemporaryDirectory() as name:
        top = pathlib.Path(name)
        shutil.copy(ROOT / ".clang-tidy", top)
        for path, text in tree.items():
            (top / path).parent.mkdir(parents=True, exist_ok=True)
            (top / path).write_text(text)
        done = subprocess.run([sys.executable, top / "tools/lint", "--slice", *options], capture_output=True, text=True,
                              check=False, env={**os.environ, "XDG_CACHE_HOME": cache})
    found = set(re.findall(r"(\w+\.[ch]):\d+:\d+: error: .*(?:cert-err34-c|analyzer-unix.Malloc)", done.stdout))
    print(done.stdout + done.stderr)
    assert done.returncode == 1 and f"findings in {len(found)} " in done.stdout
    return found | ({"cppcheck"} if "findings by cppcheck" in done.stdout else set())


def main():
    with tempfile.TemporaryDirectory() as cache:
        assert findings(TREE, cache) == {"new.c", "new.h"}
        assert sorted(os.listdir(f"{cache}/holdfast/lint")) == ["good.c", "good.h"]
        spoiled = {**TREE, "good.c": FAULT + "int beyond(void) { int a[1] = {0}; return a[1]; }\n", "good.h": FAULT}
        for _ in range(2):  # A finding is reported again.
            assert findings(spoiled, cache) == {"good.c", "good.h", "new.c", "new.h", "cppcheck"}
        assert findings({**TREE, "good.c": LEAK}, cache, "--quick") >= {"good.c", "new.c", "new.h"}
        assert os.listdir(f"{cache}/holdfast/lint-quick") == ["good.h"]


if __name__ == "__main__":
    main()
