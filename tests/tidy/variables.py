#!/usr/bin/env python3
"""Checks that base/config/environment.c lists exactly the HOLDFAST_ variables that the source reads or sets.

    variables.py ROOT
"""
import pathlib
import re
import sys

LIST = "base/config/environment.c"
PRODUCT = ("base", "gateway", "net", "raft", "relay", "server", "storage", "tools", "examples")
# Their tables of options are read from the environment too.
WITH_TABLES = ("base/failpoint.h", "gateway/", "relay/", "server/", "tools/bench/")
OPTION = re.compile(r"""\{"([a-z][a-z0-9-]*)",[\s\\]*(?:0|'.'),[\s\\]*OPTION_""")
NAME = r"HOLDFAST_([A-Z][A-Z0-9_]*[A-Z0-9])\b"
IN_C = re.compile(r'"\$?' + NAME + '"')
# A test also sets names that are wrong on purpose, so only those that it reads count.
READ = re.compile(r"""(?:getenv\(|environ\.get\(|environ\[|env\.)["']?""" + NAME + r"|\$\{?" + NAME)


def read_sources(root: pathlib.Path, folders: tuple[str, ...]) -> dict[str, str]:
    paths = [path for folder in folders for path in (root / folder).rglob("*")
             if path.is_file() and path.suffix in ("", ".c", ".h", ".py", ".sh", ".js", ".mjs")]
    return {str(path.relative_to(root)): path.read_text(errors="replace") for path in paths}


def find_used(root: pathlib.Path) -> dict[str, str]:
    """Returns each name, without its prefix, and a file that uses it."""
    used = {}
    for path, text in read_sources(root, PRODUCT).items():
        names = IN_C.findall(text) if path.endswith((".c", ".h")) else re.findall(NAME, text)
        if path.startswith(WITH_TABLES):
            names += [option.upper().replace("-", "_") for option in OPTION.findall(text)]
        used.update(dict.fromkeys(names, path))
    for path, text in read_sources(root, ("tests", "packaging")).items():
        used.update({first or second: path for first, second in READ.findall(text)})
    return {name: path for name, path in used.items() if not name.startswith("TEST_")}


def main() -> int:
    root = pathlib.Path(sys.argv[1])
    table = (root / LIST).read_text().split("known[] = {")[1].split("};")[0]
    listed, used = set(re.findall(r'"(\w+)"', table)), find_used(root)
    faults = [f'{LIST}: add "{name}", which {used[name]} uses' for name in sorted(used.keys() - listed)]
    faults += [f'{LIST}: remove "{name}", which nothing uses' for name in sorted(listed - used.keys())]
    for fault in faults:
        print(fault)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
