#!/usr/bin/env python3
"""Builds the programs of earlier commits, once, inside today's build directory.

Usage: earlier_build.py BUILD COMMIT...

A commit that is not in this clone is left out; the tests that need it then report that they are skipped.
"""
import fcntl
import os
import pathlib
import platform
import shutil
import subprocess
import sys

SKIPPED = 77
SOURCE = pathlib.Path(__file__).resolve().parents[2]
PROGRAMS = ["server/holdfastd", "gateway/holdfast-gateway", "tools/ctl/holdfastctl"]
# Releases before 0.5.0 compile with a warning on arm64.
OPTIONS = ["-Doptimization=1", "-Ddebug=false", *(["-Dwerror=false"] if platform.machine() == "aarch64" else [])]


def is_known(commit: str) -> bool:
    if not shutil.which("git") or not (SOURCE / ".git").exists():
        return False
    return subprocess.run(["git", "-C", SOURCE, "cat-file", "-e", commit + "^{commit}"], capture_output=True,
                          check=False).returncode == 0


def build_of(old: str, new: pathlib.Path) -> pathlib.Path:
    """Returns the build directory of the older programs. old is such a directory, or a commit."""
    if (pathlib.Path(old) / PROGRAMS[0]).exists():
        return pathlib.Path(old).resolve()
    if not is_known(old):
        print(f"SKIPPED: commit {old} is not here. It needs a clone with its history: git fetch --unshallow")
        raise SystemExit(SKIPPED)
    folder = new / "earlier" / old
    folder.parent.mkdir(exist_ok=True)
    with open(folder.with_suffix(".lock"), "w") as lock:  # Two tests may want it at the same time.
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (folder / "done").exists():
            make_build(old, folder)
    return folder / "build"


def make_build(commit: str, folder: pathlib.Path) -> None:
    shutil.rmtree(folder, ignore_errors=True)
    (folder / "source").mkdir(parents=True)
    archive = subprocess.run(["git", "-C", SOURCE, "archive", commit], stdout=subprocess.PIPE, check=True)
    subprocess.run(["tar", "-x", "-C", folder / "source"], input=archive.stdout, check=True)
    compiler = "ccache cc" if shutil.which("ccache") else "cc"
    subprocess.run(["meson", "setup", folder / "build", folder / "source", *OPTIONS], check=True,
                   stdout=subprocess.DEVNULL, env={"CC": compiler, "CCACHE_NOHASHDIR": "1", **os.environ})
    subprocess.run(["ninja", "-C", folder / "build", *PROGRAMS], check=True, stdout=subprocess.DEVNULL)
    (folder / "done").touch()


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    for wanted in filter(is_known, sys.argv[2:]):
        build_of(wanted, pathlib.Path(sys.argv[1]).resolve())
