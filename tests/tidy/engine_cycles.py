#!/usr/bin/env python3
"""Checks the structure of engine/: its cycles, its layers, and the libraries that it needs.

Usage: engine_cycles.py ROOT ENGINE_A [OTHER_A ...]     Prints each finding; exits 1 if there is one.

A module is x.c together with x.h. It depends on every module whose header it includes, and on every module whose
symbols its object file imports, so a declaration in the wrong header does not hide a dependency.

OTHER_A are the project's libraries that are linked with the engine. tests/tidy/engine_symbols.py limits what the engine
itself imports; this check follows those imports through the other libraries, as the linker does.
"""
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator
from typing import NamedTuple

CYCLE_MODULES_MAX = 2  # orders/order_place and sales/line
# The folders of engine/ that a lower layer may depend on.
LAYERS = {"store": {"store"}, "state": {"store", "state"}}
FORBIDDEN_LIBRARIES = {
    "libuv": re.compile(r"uv_"),
    "OpenSSL": re.compile(r"(SSL|TLS|BIO|EVP|ERR|PEM|X509|RAND|OPENSSL|CRYPTO)_|HMAC"),
    "libpq": re.compile(r"PQ[a-z]"),
}
INCLUDE = re.compile(r'^\s*#\s*include\s+"([^"]+)"', re.MULTILINE)

Graph = dict[str, set[str]]


class ObjectFile(NamedTuple):
    name: str
    defines: set[str]
    imports: set[str]


def read_archive(archive: str) -> list[ObjectFile]:
    """Returns the object files of a static library, each with its global symbols."""
    listing = subprocess.run(["nm", "-A", "-g", archive], capture_output=True, text=True, check=True).stdout
    objects: dict[str, ObjectFile] = {}
    for line in listing.splitlines():
        place, _, rest = line.rpartition(":")
        name = pathlib.Path(place.rpartition(":")[2]).name
        kind, symbol = rest.split()[-2:]
        found = objects.setdefault(name, ObjectFile(name, set(), set()))
        (found.imports if kind == "U" else found.defines).add(symbol)
    return list(objects.values())


def module_of(path: pathlib.Path, engine: pathlib.Path) -> str:
    return path.relative_to(engine).with_suffix("").as_posix()


def include_graph(engine: pathlib.Path) -> Graph:
    graph: Graph = {}
    for path in engine.rglob("*.[ch]"):
        needed = graph.setdefault(module_of(path, engine), set())
        for header in INCLUDE.findall(path.read_text()):
            # The compiler looks beside the file, in engine/ and in the root of the project.
            places = ((folder / header).resolve() for folder in (path.parent, engine, engine.parent))
            target = next((place for place in places if place.exists()), None)
            if target is not None and target.is_relative_to(engine):
                needed.add(module_of(target, engine))
    return graph


def add_imports(graph: Graph, objects: list[ObjectFile]) -> Iterator[str]:
    """Adds the dependencies between object files. Meson compiles a/b.c to a_b.c.o."""
    modules = {module.replace("/", "_") + ".c.o": module for module in graph}
    owners = {symbol: modules[o.name] for o in objects if o.name in modules for symbol in o.defines}
    if not objects:
        yield "the engine's library is empty"
    for o in objects:
        if o.name in modules:
            graph[modules[o.name]] |= {owners[symbol] for symbol in o.imports if symbol in owners}
        else:
            yield f"{o.name}: no source file in engine/ has this name"


def reachable(graph: Graph, start: str) -> set[str]:
    seen, waiting = {start}, [start]
    while waiting:
        new = graph[waiting.pop()] - seen
        seen |= new
        waiting += new
    return seen


def large_cycles(graph: Graph) -> Iterator[str]:
    reach = {module: reachable(graph, module) for module in graph}
    cycles = {tuple(sorted(other for other in reach[module] if module in reach[other])) for module in graph}
    for cycle in sorted(cycles):
        if len(cycle) > CYCLE_MODULES_MAX:
            yield f"a cycle of {len(cycle)} modules, at most {CYCLE_MODULES_MAX} are allowed: {', '.join(cycle)}"


def upward_dependencies(graph: Graph) -> Iterator[str]:
    for module, needed in sorted(graph.items()):
        allowed = LAYERS.get(module.split("/")[0])
        for other in sorted(needed):
            if allowed is not None and other.split("/")[0] not in allowed:
                yield f"engine/{module} may not depend on engine/{other}"


def forbidden_imports(engine: list[ObjectFile], others: list[ObjectFile]) -> Iterator[str]:
    owners = {symbol: o for o in [*others, *engine] for symbol in o.defines}
    linked = list(engine)
    for o in linked:  # The list grows while the loop runs.
        for symbol in sorted(o.imports):
            if symbol not in owners:
                yield from (f"the engine needs {library}: {o.name} imports {symbol}"
                            for library, names in FORBIDDEN_LIBRARIES.items() if names.match(symbol))
            elif owners[symbol] not in linked:
                linked.append(owners[symbol])


def main() -> int:
    graph = include_graph(pathlib.Path(sys.argv[1]).resolve() / "engine")
    engine = read_archive(sys.argv[2])
    others = [o for archive in sys.argv[3:] for o in read_archive(archive)]
    findings = list(add_imports(graph, engine))
    findings += [*large_cycles(graph), *upward_dependencies(graph), *forbidden_imports(engine, others)]
    print("\n".join(findings) or f"{len(graph)} modules, no finding")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
