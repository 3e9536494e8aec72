#!/usr/bin/env python3
"""With -Dtests=false, `meson install` builds only what it installs, and it installs the same files as with tests.

Usage: install_targets.py SOURCE BUILD
"""
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import typing


def introspect(build: pathlib.Path, what: str) -> typing.Any:
    return json.loads((build / f"meson-info/intro-{what}.json").read_text())


def commands(build: pathlib.Path, *targets: str) -> set[str]:
    return set(subprocess.check_output(["ninja", "-C", build, "-t", "commands", *targets], text=True).splitlines())


def main() -> int:
    source, with_tests = (pathlib.Path(word).resolve() for word in sys.argv[1:])
    options = [f"-D{option['name']}={option['value']}" for option in introspect(with_tests, "buildoptions")
               if option["name"] == "prefix"]
    with tempfile.TemporaryDirectory() as folder:
        build = pathlib.Path(folder).resolve()
        subprocess.run(["meson", "setup", build, source, "-Dtests=false", *options], check=True, stdout=subprocess.DEVNULL)
        installed = introspect(build, "installed")
        targets = [os.path.relpath(file, build) for file in installed if file.startswith(f"{build}/")]
        faults = [f"not needed for the installation: {command}" for command in commands(build, "all") - commands(build, *targets)]
        faults += [f"a test is defined: {test['name']}" for test in introspect(build, "tests")]
    faults += [f"installed only with the tests: {file}"
               for file in set(introspect(with_tests, "installed").values()) - set(installed.values())]
    print("\n".join(sorted(faults)) or f"{len(targets)} targets are built and installed")
    return 1 if faults or not targets else 0


if __name__ == "__main__":
    sys.exit(main())
