"""Builds the programs with failpoints, which a normal build does not have."""
import fcntl
import pathlib
import subprocess

import harness

PROGRAMS = ("server/holdfastd", "gateway/holdfast-gateway", "relay/holdfast-relay", "tools/ctl/holdfastctl")


def make(build: pathlib.Path, *other_targets: str) -> None:
    """Creates or updates the build. Files without a failpoint come from ccache if the build has the same options and
    directory depth as an earlier one. Tests that run side by side take turns."""
    build.mkdir(parents=True, exist_ok=True)
    with open(build / "make.lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (build / "build.ninja").exists():
            subprocess.run(["meson", "setup", str(build), str(harness.ROOT), "-Dfailpoints=true", "-Dc_args=-g1"], check=True,
                           stdout=subprocess.DEVNULL)
        subprocess.run(["ninja", "-C", str(build), *PROGRAMS, *other_targets], check=True, stdout=subprocess.DEVNULL)
