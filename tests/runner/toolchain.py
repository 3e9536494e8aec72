"""Adapts the builds to the machine: ccache and mold only save time, so a build works without them."""
import shutil
import subprocess

from stages import Build

# The current GCC, and the compilers of Debian 12 and 13.
# What another version warns of must not keep the tests from running.
WITHOUT_WARNINGS = {"gcc": ("12", "14", "16"), "clang": ("14", "19")}


def cached(compiler: str) -> str:
    return f"ccache {compiler}" if shutil.which("ccache") else compiler


def environment(build: Build) -> dict[str, str]:
    return {"CC": cached(build.compiler), "CC_LD": build.linker if shutil.which(f"ld.{build.linker}") else "bfd"}


def options(build: Build) -> tuple[str, ...]:
    version = subprocess.getoutput(f"{build.compiler} -dumpversion").partition(".")[0]
    return build.options if version in WITHOUT_WARNINGS[build.compiler] else (*build.options, "-Dwerror=false")
