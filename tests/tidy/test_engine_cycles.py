#!/usr/bin/env python3
"""Proves that engine_cycles.py finds each kind of fault, in a small tree that is compiled for the purpose."""
import os
import pathlib
import shlex
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent


def calls(name, *others):
    """Returns a C function that calls the others without including a header."""
    return "".join(f"void {o}(void);\n" for o in others) + f"void {name}(void) {{ {''.join(o + '();' for o in others)} }}\n"


# This tree has no fault: the cycle of a and b is small enough, and the engine does not call proto/link.c.
TREE = {
    "engine/store/table.h": "",
    "engine/state/state.h": '#include "engine/store/table.h"\n',
    "engine/state/state.c": calls("state"),
    "engine/rules/a.h": "",
    "engine/rules/a.c": '#include "engine/rules/b.h"\n' + calls("a", "state", "decode"),
    "engine/rules/b.h": "",
    "engine/rules/b.c": '#include "engine/rules/a.h"\n' + calls("b"),
    "engine/engine.h": "",
    "engine/engine.c": '#include "engine/rules/a.h"\n' + calls("apply", "a"),
    "proto/decode.c": calls("decode"),
    "proto/link.c": calls("link_open", "uv_run"),
}
CASES = [
    ({}, "5 modules, no finding"),
    ({"engine/rules/b.h": '#include "engine/engine.h"\n'}, "a cycle of 3 modules"),
    ({"engine/rules/b.c": calls("b", "apply")}, "a cycle of 3 modules"),
    ({"engine/store/table.h": '#include "engine/state/schema.h"\n', "engine/state/schema.h": ""},
     "engine/store/table may not depend on engine/state/schema"),
    ({"engine/state/index.h": '#include "../rules/a.h"\n'}, "engine/state/index may not depend on engine/rules/a"),
    ({"engine/state/index.c": calls("fill", "b")}, "engine/state/index may not depend on engine/rules/b"),
    ({"proto/decode.c": calls("decode", "link_open")}, "needs libuv: link.c.o imports uv_run"),
    ({"proto/decode.c": calls("decode", "SSL_new")}, "needs OpenSSL"),
    ({"engine/state/state.c": calls("state", "PQexec")}, "needs libpq"),
]


def build(top, folder):
    """Returns a static library of the folder, with object files that are named as Meson names them."""
    objects = []
    for source in (top / folder).rglob("*.c"):
        objects.append(top / (source.relative_to(top / folder).as_posix().replace("/", "_") + ".o"))
        subprocess.run([*shlex.split(os.environ.get("CC", "gcc")), "-I", top, "-c", source, "-o", objects[-1]], check=True)
    subprocess.run(["ar", "rcs", top / f"{folder}.a", *objects], check=True)
    return top / f"{folder}.a"


def check(changes):
    with tempfile.TemporaryDirectory() as directory:
        top = pathlib.Path(directory)
        for name, text in {**TREE, **changes}.items():
            (top / name).parent.mkdir(parents=True, exist_ok=True)
            (top / name).write_text(text)
        command = [sys.executable, HERE / "engine_cycles.py", top, build(top, "engine"), build(top, "proto")]
        return subprocess.run(command, capture_output=True, text=True, check=False)


def main():
    failures = 0
    for changes, expected in CASES:
        done = check(changes)
        if expected not in done.stdout or done.returncode != (1 if changes else 0):
            print(f"expected {expected!r}, got status {done.returncode}:\n{done.stdout}{done.stderr}")
            failures += 1
    print(f"{len(CASES)} cases, {failures} failed")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
