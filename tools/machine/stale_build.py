"""Removes the configuration of a build folder that cannot be continued: CC=COMPILER stale_build.py FOLDER...

That is so after an interrupted `meson setup`, after the checkout was moved or copied, with another release of Meson, such
as that of the container, and with another compiler. The caller then finds no build.ninja and configures the folder again.
Compiled files are used again unless the compiler has changed.
"""
import functools
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys


@functools.cache
def version_of(program: str) -> str:
    return subprocess.check_output([program, "--version"], text=True).partition("\n")[0]


def has_same_compiler(folder: pathlib.Path) -> bool:
    """Meson before 1.2 names the compiler's version only in its log."""
    wanted = next(word for word in shlex.split(os.environ["CC"]) if word != "ccache")
    try:
        log = (folder / "meson-logs/meson-log.txt").read_text(encoding="utf-8", errors="replace")
        line = rf'^C compiler for the host machine: (\S*ccache )?{re.escape(wanted)} .*"{re.escape(version_of(wanted))}"'
    except OSError:
        return False
    return re.search(line, log, re.MULTILINE) is not None


def has_same_place_and_meson(folder: pathlib.Path) -> bool:
    try:
        info = json.loads((folder / "meson-info/meson-info.json").read_text(encoding="utf-8"))
        return ((folder / "build.ninja").exists() and folder.samefile(info["directories"]["build"])
                and info["meson_version"]["full"].split(".")[:2] == version_of("meson").split(".")[:2])
    except (OSError, ValueError):
        return False


def remove_configuration(folder: pathlib.Path) -> None:
    (folder / "build.ninja").unlink(missing_ok=True)
    shutil.rmtree(folder / "meson-private")


def main() -> None:
    for folder in map(pathlib.Path, sys.argv[1:]):
        if not (folder / "meson-private").exists():
            continue
        if not has_same_compiler(folder):
            (folder / ".ninja_log").unlink(missing_ok=True)  # Without its log, Ninja builds everything again.
            remove_configuration(folder)
        elif not has_same_place_and_meson(folder):
            remove_configuration(folder)


if __name__ == "__main__":
    main()
