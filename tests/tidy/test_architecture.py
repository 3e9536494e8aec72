#!/usr/bin/env python3
"""Proves that architecture.py finds what it is for, on small trees with one fault each."""
import pathlib
import subprocess
import sys
import tempfile

CHECK = pathlib.Path(__file__).with_name("architecture.py")
CASES = [
    ("good", {"engine/a.c": '#include "base/check.h"\n'}, None),
    ("up", {"base/a.c": '#include "engine/engine.h"\n'}, "base/ may not include engine/engine.h"),
    ("across", {"raft/a.c": '#include "storage/postgres/writer/persister.h"\n'}, "raft/ may not include storage/postgres/writer/persister.h"),
    ("gateway", {"gateway/a.c": '#include "engine/engine.h"\n'}, "gateway/ may not include"),
    ("inside", {"gateway/http/a.c": '#include "gateway/api/request/route.h"\n'}, "gateway/http/ may not include gateway/api/request/route.h"),
    ("inside, from below", {"gateway/api/handlers/a.c": '#include "gateway/main.h"\n'}, "may not include gateway/main.h"),
    ("inside, as it may", {"gateway/api/handlers/a.c": '#include "base/out.h"\n'}, None),
    ("inside, server", {"server/group/a.c": '#include "server/options.h"\n'}, "server/group/ may not include server/options.h"),
    ("inside, from above", {"server/a.c": '#include "server/group/group.h"\n'}, None),
    ("library", {"engine/a.c": "#include <uv.h>\n"}, "<uv.h> may not be included from engine/"),
    ("shadow", {"raft/a.c": '#include "raft/uv.h"\n'}, "shadows"),
    ("link", {"docs/a.md": "[x](nowhere.md)\n"}, "leads nowhere"),
    ("anchor", {"docs/a.md": "# A `b`, c\n[x](#a-b-c) [y](b.md#two)\n", "docs/b.md": "## Two\n"}, None),
    ("headings of one name", {"docs/a.md": "# x\n# x\n# x\n[y](#x) [y](#x-1) [y](#x-2)\n"}, None),
    ("no anchor", {"docs/a.md": "[y](b.md#three)\n", "docs/b.md": "## Two\n"}, "b.md#three leads nowhere"),
    ("half a merge", {"docs/a.md": "<" * 7 + " HEAD\nx\n"}, "docs/a.md:1: a merge was left half done"),
    ("readme", {"server/a.c": "", "server/README.md": None}, "server: no README.md"),
    ("named", {"docs/internals/order-path.md": "`order_place` in engine/a.c\n", "engine/a.c": "int order_place(void)\n"}, None),
    ("unnamed", {"docs/internals/order-path.md": "`order_place`\n", "engine/a.c": "    order_place();\n"}, "no function order_place"),
    ("no file", {"docs/internals/order-path.md": "in engine/b.c\n", "engine/a.c": ""}, "no file engine/b.c"),
    ("network", {"engine/a.c": '#include "net/link/link.h"\n'}, "engine/ may not include net/link/link.h"),
    ("large folder", {f"engine/a{n}.c": "" for n in range(41)}, "engine: 41 source files"),
    ("prefetch", {"engine/a.c": "    __builtin_prefetch(p);\n"}, "use base/prefetch.h"),
    ("exception", {"tools/a.c": '#include "storage/postgres/schema/migrate.h"\n'}, None),
]


def run(files):
    with tempfile.TemporaryDirectory() as name:
        root = pathlib.Path(name)
        for path, text in {**{f"{p.split('/')[0]}/README.md": "# x\n" for p in files}, **files}.items():
            if text is not None:
                (root / path).parent.mkdir(parents=True, exist_ok=True)
                (root / path).write_text(text)
        done = subprocess.run([sys.executable, CHECK, name], capture_output=True, text=True)
        return done.returncode, done.stdout


def main():
    bad = 0
    for name, files, expected in CASES:
        code, out = run(files)
        ok = code == 0 if expected is None else code == 1 and expected in out
        print(f"{'ok' if ok else 'FAILED'} {name}" + ("" if ok else f": exit {code}\n{out}"))
        bad += not ok
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main())
