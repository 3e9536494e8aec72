#!/usr/bin/env python3
"""Builds the programs of the previous release, once, inside today's build directory.

Usage: earlier_build.py BUILD

If its commit is not in this clone, nothing is built, and the tests that need it report that they are skipped.
A commit never changes, so its finished build is also kept in ~/.cache/holdfast/earlier for other checkouts.
"""
import fcntl
import hashlib
import os
import pathlib
import shlex
import shutil
import subprocess
import sys
import tempfile

PREVIOUS_RELEASE = "28541482"  # 0.7.0
SKIPPED = 77
SOURCE = pathlib.Path(__file__).resolve().parents[2]
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "holdfast/earlier")
PROGRAMS = ["server/holdfastd", "gateway/holdfast-gateway", "tools/ctl/holdfastctl", "relay/holdfast-relay"]
# The tests put little load on these programs, so optimization would cost more time than it saves. A warning cannot be fixed.
OPTIONS = ["-Doptimization=0", "-Ddebug=false", "-Dwerror=false"]
COMPILER = shlex.split(os.environ.get("CC", "gcc"))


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
            provide(old, folder)
    return folder / "build"


def output(*command: str | pathlib.Path) -> bytes:
    return subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout


def cache_key(commit: str) -> str:
    """Of what goes into the programs. Shared libraries stay compatible within a release of the system."""
    libraft = output(*COMPILER, "-print-file-name=libraft.a").decode().strip()
    files = map(pathlib.Path, (__file__, "/etc/os-release", libraft))
    parts = [output("git", "-C", SOURCE, "rev-parse", commit), output(*COMPILER, "--version"),
             output(*COMPILER, "-dumpmachine"), *(os.environ.get(name, "").encode() for name in ("CFLAGS", "LDFLAGS")),
             *(file.read_bytes() for file in files if file.exists())]
    return hashlib.sha256(b"\0".join(parts)).hexdigest()


def provide(commit: str, folder: pathlib.Path) -> None:
    shutil.rmtree(folder, ignore_errors=True)
    (folder / "source").mkdir(parents=True)
    archive = output("git", "-C", SOURCE, "archive", commit)
    subprocess.run(["tar", "-x", "-C", folder / "source"], input=archive, check=True)
    kept = CACHE / f"{cache_key(commit)}.tar"
    if kept.exists():
        output("tar", "-xf", kept, "-C", folder)
    else:
        make_build(folder)
        CACHE.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=CACHE) as scratch:  # Another checkout must not find half of the file.
            output("tar", "-cf", f"{scratch}/new", "-C", folder, "--exclude=*.[ap]", "--exclude=meson-*", "--exclude=*.ninja*",
                   "build")
            os.replace(f"{scratch}/new", kept)
    (folder / "done").touch()


def make_build(folder: pathlib.Path) -> None:
    # Release 0.6.0 was written for compilers that clear all of a union. Since version 15, GCC must be told to.
    flags = f"-Dc_args=-fzero-init-padding-bits=all {os.environ.get('CFLAGS', '')}"
    subprocess.run(["meson", "setup", folder / "build", folder / "source", *OPTIONS, flags], check=True,
                   stdout=subprocess.DEVNULL, env={**os.environ, "CC": shlex.join(COMPILER)})
    subprocess.run(["ninja", "-C", folder / "build", *PROGRAMS], check=True, stdout=subprocess.DEVNULL)
    for link in filter(pathlib.Path.is_symlink, list(folder.glob("build/tools/*"))):  # They must follow a copy.
        target = os.path.relpath(link.resolve(), link.parent.resolve())
        link.unlink()
        link.symlink_to(target)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    if is_known(PREVIOUS_RELEASE):
        build_of(PREVIOUS_RELEASE, pathlib.Path(sys.argv[1]).resolve())
