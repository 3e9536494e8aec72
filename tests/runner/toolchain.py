"""Chooses the programs of a build. ccache and mold only save time, so a build works without them."""
import os
import shutil

from stages import Build


def compiler(build: Build) -> str:
    """tools/test has set CC to the user's GCC, which may not be the first one in this PATH."""
    if build.compiler == "gcc":
        return os.environ.get("CC", "gcc")
    return f"ccache {build.compiler}" if shutil.which("ccache") else build.compiler


def environment(build: Build) -> dict[str, str]:
    """A cross build takes its compiler from the cross file, and compiles its code generators with CC_FOR_BUILD."""
    return {"CC": compiler(build), "CC_FOR_BUILD": compiler(build),
            "CC_LD": build.linker if shutil.which(f"ld.{build.linker}") else "bfd"}
