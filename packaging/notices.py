#!/usr/bin/env python3
"""Prints the file `copyright` of a Debian package, an image or an archive: the notices of everything that it contains.

    notices.py BUILD --built TARGET... [--copied FILE...]

There is no list to maintain. Ninja knows the sources, headers and static libraries that went into each target, and dpkg
knows their packages. Headers count, because they can hold code: most of xxHash and liburing is compiled in that way.
A file that belongs to no Debian package is an error, because its terms are unknown. The compiler's own headers are left out,
so the compiler may come from elsewhere: the licences of GCC and Clang ask for no notice in compiled programs.
"""
import argparse
import collections
import itertools
import json
import pathlib
import re
import shlex
import subprocess
import sys
import urllib.parse
from collections.abc import Iterable, Sequence

LICENCES = pathlib.Path("/usr/share/common-licenses")
INTRODUCTION = f"""\
holdfast
Copyright 2026 The holdfast authors
Licensed under the Apache License, version 2.0 (Apache-2.0).

This copy of holdfast contains parts of the following Debian packages, under their own terms. The address below each one
has the source code of that version. The licences that the notices look for in {LICENCES}
are at the end of this file.
"""


def output_of(*words: object) -> str:
    return subprocess.run(list(map(str, words)), stdout=subprocess.PIPE, text=True, check=True).stdout


def compiler_headers(build: pathlib.Path) -> pathlib.Path:
    command = json.loads((build / "compile_commands.json").read_text(encoding="utf-8"))[0]["command"]
    compiler = itertools.takewhile(lambda word: not word.startswith("-"), shlex.split(command))
    return pathlib.Path(output_of(*compiler, "-print-file-name=include").strip()).resolve()


def compiled_in(build: pathlib.Path, targets: Sequence[str]) -> set[pathlib.Path]:
    """The files from outside the project that are part of these targets, which must have been built."""
    names = {line.strip("'") for line in output_of("ninja", "-C", build, "-t", "inputs", *targets).splitlines()}
    objects = [name for name in names if name.endswith(".o")]
    headers = output_of("ninja", "-C", build, "-t", "deps", *objects)
    if "deps not found" in headers:
        sys.exit(f"notices: build {' '.join(targets)} first")
    names.update(line.strip() for line in headers.splitlines())
    info = json.loads((build / "meson-info/meson-info.json").read_text(encoding="utf-8"))
    left_out = {build.resolve(), pathlib.Path(info["directories"]["source"]).resolve(), compiler_headers(build)}
    files = {(build / name).resolve() for name in names if name.endswith((".a", ".c", ".h"))}
    return {file for file in files if left_out.isdisjoint(file.parents)}


def find_owners(files: Iterable[pathlib.Path]) -> dict[pathlib.Path, str]:
    """The binary package of each file. Debian 12 registers some files of /usr/lib under /lib."""
    real = {file: str(file.resolve()) for file in files}
    spellings = [spelling for path in real.values() for spelling in (path, path.removeprefix("/usr"))]
    found = subprocess.run(["dpkg-query", "--search", *spellings], capture_output=True, text=True, check=False).stdout
    packages = {path.removeprefix("/usr"): package
                for package, path in re.findall(r"^([^\s,]+)(?:, \S+)*: (/.*)$", found, re.MULTILINE)}
    if unknown := sorted(path for path in real.values() if path.removeprefix("/usr") not in packages):
        sys.exit(f"notices: these files belong to no Debian package, so their terms are unknown: {', '.join(unknown)}")
    return {file: packages[path.removeprefix("/usr")] for file, path in real.items()}


def read_notice(package: str) -> str:
    path = pathlib.Path("/usr/share/doc", package.partition(":")[0], "copyright")
    if not path.exists():
        sys.exit(f"notices: {path} is missing; reinstall {package} with its documentation")
    return path.read_text(encoding="utf-8", errors="replace")


def named_licences(text: str) -> list[pathlib.Path]:
    named = {file.resolve() for file in LICENCES.iterdir() if re.search(rf"\b{re.escape(file.name)}(?![-.]?\w)", text)}
    if LICENCES / "LGPL-3" in named:  # It consists of additions to the GPL.
        named.add(LICENCES / "GPL-3")
    return sorted(named)


def section(title: str, text: str) -> str:
    return f"\n{'=' * 80}\n{title}\n{'=' * 80}\n\n{text}"


def collect(build: pathlib.Path, targets: Sequence[str], copied: Sequence[pathlib.Path]) -> str:
    """targets: what is shipped of the build. copied: the files of this machine that are shipped with them."""
    parts: dict[str, set[str]] = collections.defaultdict(set)
    for file, package in find_owners([*compiled_in(build, targets), *copied]).items():
        parts[package].add("headers" if file.suffix == ".h" else file.name)
    sources = collections.defaultdict(list)
    for line in output_of("dpkg-query", "-W", "-f=${binary:Package} ${source:Package} ${source:Version}\n", *parts).splitlines():
        package, source, version = line.split()
        sources[source, version].append(package)

    index, notices = INTRODUCTION, ""
    for (source, version), packages in sorted(sources.items()):
        index += f"\n{source} {version}: {', '.join(sorted({part for package in packages for part in parts[package]}))}\n"
        index += f"  https://snapshot.debian.org/package/{source}/{urllib.parse.quote(version)}/\n"
        notices += section(f"{source} {version}", "\n".join(sorted(set(map(read_notice, packages)))))
    licences = [section(str(file), file.read_text(encoding="utf-8")) for file in named_licences(index + notices)]
    return "".join([index, notices, *licences])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path, metavar="BUILD")
    parser.add_argument("--built", nargs="+", required=True, metavar="TARGET")
    parser.add_argument("--copied", nargs="+", default=[], type=pathlib.Path, metavar="FILE")
    options = parser.parse_args()
    sys.stdout.buffer.write(collect(options.build, options.built, options.copied).encode())


if __name__ == "__main__":
    main()
