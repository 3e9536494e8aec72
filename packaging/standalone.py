"""Makes the installed programs and libraries below a folder independent of their compiler: standalone.py FOLDER

GCC 16 is not a part of Debian 12 or 13, so the host has none of its files. Some builds of GCC write their own folder into
the RPATH, which this removes. A file that needs one of the compiler's libraries is an error.
"""
import pathlib
import re
import sys

from notices import output_of

COMPILER_LIBRARY = re.compile(r"lib(gcc_s|atomic|gomp|ssp|quadmath|stdc\+\+|\w+san)\.so")


def elf_files(folder: pathlib.Path) -> list[pathlib.Path]:
    def is_elf(path: pathlib.Path) -> bool:
        with open(path, "rb") as file:
            return file.read(4) == b"\x7fELF"
    return sorted(path for path in folder.rglob("*") if path.is_file() and is_elf(path))


def detach_from_compiler(file: pathlib.Path) -> None:
    entries = re.findall(r"^ +(NEEDED|RPATH|RUNPATH) +(.*)$", output_of("objdump", "-p", file), re.MULTILINE)
    if needed := [value for tag, value in entries if tag == "NEEDED" and COMPILER_LIBRARY.match(value)]:
        sys.exit(f"package: {file.name} needs {', '.join(needed)} of its compiler, which the host may not have")
    if any(tag != "NEEDED" for tag, _ in entries):
        output_of("patchelf", "--remove-rpath", file)


if __name__ == "__main__":
    for found in elf_files(pathlib.Path(sys.argv[1])):
        detach_from_compiler(found)
