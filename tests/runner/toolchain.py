"""Adapts the builds to the machine: ccache and mold only save time, so a build works without them."""
import os
import shlex
import shutil
import subprocess

from stages import Build

# The current GCC, and the compilers of Debian 12 and 13.
# What another version warns of must not keep the tests from running.
WITHOUT_WARNINGS = {"gcc": (12, 14, 16), "clang": (14, 19)}


def cached(compiler: str) -> str:
    return f"ccache {compiler}" if shutil.which("ccache") else compiler


def major_version(program: str) -> int:
    major = subprocess.getoutput(f"{shlex.quote(program)} -dumpversion").partition(".")[0]
    return int(major) if major.isdigit() else 0


def find(compiler: str) -> str:
    """Returns the newest one in PATH. tools/test puts /usr/bin first, where an older one may be."""
    found = [path for folder in os.get_exec_path() if (path := shutil.which(compiler, path=folder))]
    newest = max(found, key=major_version, default=None)
    return compiler if newest is None or newest == found[0] else newest


def environment(build: Build) -> dict[str, str]:
    compiler = shlex.quote(find(build.compiler))
    return {"CC": cached(compiler), "CC_LD": build.linker if shutil.which(f"ld.{build.linker}") else "bfd"}


def options(build: Build) -> tuple[str, ...]:
    version = major_version(find(build.compiler))
    return build.options if version in WITHOUT_WARNINGS[build.compiler] else (*build.options, "-Dwerror=false")
