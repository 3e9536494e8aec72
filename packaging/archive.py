"""For tools/package: packs a build and its libraries into an archive for any Linux, and prints the archive's name.

    archive.py BUILD VERSION TARGET...    TARGET: the installed targets, which must have been built

The archive has what Meson installs under /usr, except the files for systemd, and every shared library but glibc's.
The libraries are unmodified. The programs get an RPATH, which unlike a RUNPATH also applies to the libraries of their
libraries and takes precedence over LD_LIBRARY_PATH.
"""
import os
import pathlib
import platform
import re
import shutil
import sys
import tarfile
import tempfile

import notices
from notices import output_of
from standalone import detach_from_compiler, elf_files

TOP = pathlib.Path(__file__).resolve().parents[1]
README = """\
holdfast {version} for Linux on {machine}

It needs glibc {glibc} or newer; `ldd --version` shows yours. The demo and the fault tool also need Python 3.9 or newer.

    export PATH="$PWD/bin:$PATH"
    holdfastctl demo up    # add --no-postgres if PostgreSQL is not installed

docs/operations/archive.md continues from here, and docs/README.md is the index of the manual.
docs/copyright has the licences of holdfast and of the libraries that come with it.
"""


def loaded_libraries(programs: list[pathlib.Path]) -> list[pathlib.Path]:
    """Without those of glibc, which must match the host's loader and name services."""
    glibc = {os.path.basename(path) for path in output_of("dpkg-query", "--listfiles", libc_package()).splitlines()}
    listing = output_of("ldd", *programs)
    if missing := re.findall(r"(\S+) => not found", listing):
        sys.exit(f"package: these libraries are not installed: {', '.join(sorted(set(missing)))}")
    found = {pathlib.Path(path) for path in re.findall(r" => (/.*) \(0x", listing)}
    return sorted(path for path in found if path.name not in glibc)


def libc_package() -> str:
    return f"libc6:{output_of('dpkg', '--print-architecture').strip()}"


def oldest_glibc(files: list[pathlib.Path]) -> str:
    """The highest symbol version that any of the files requires."""
    required = set(re.findall(r"^ +0x\w+ 0x\w+ \d+ GLIBC_(\S+)$", output_of("objdump", "-p", *files), re.MULTILINE))
    versions = {"2.36" if name == "ABI_DT_RELR" else name for name in required}
    if unknown := [name for name in versions if not name[0].isdigit()]:
        sys.exit(f"package: cannot tell which glibc provides GLIBC_{unknown[0]}")
    return max(versions, key=lambda version: [int(number) for number in version.split(".")])


def bundle_libraries(tree: pathlib.Path) -> list[pathlib.Path]:
    """Returns the originals."""
    own = elf_files(tree)
    for file in own:
        detach_from_compiler(file)
    libraries = loaded_libraries(own)
    output_of("strip", "--strip-unneeded", *own)
    for library in libraries:
        shutil.copyfile(library, tree / "lib" / library.name)
    for program in elf_files(tree / "bin"):
        output_of("patchelf", "--force-rpath", "--set-rpath", "$ORIGIN/../lib", program)
    if outside := [str(path) for path in loaded_libraries(own) if tree not in path.parents]:
        sys.exit(f"package: the archive would still load {', '.join(outside)} from the host")
    return libraries


def add_launcher(tree: pathlib.Path) -> None:
    (tree / "bin/holdfast-chaos").unlink()  # a link to the Python program
    shutil.copy(TOP / "packaging/holdfast-chaos.sh", tree / "bin/holdfast-chaos")


def add_documents(tree: pathlib.Path) -> None:
    (tree / "docs").symlink_to("share/doc/holdfast")  # Messages name pages as docs/….
    for name in ("LICENSE", "CHANGELOG.md"):
        shutil.copyfile(TOP / name, tree / name)
    for page in (tree / "share/man").rglob("*.1"):
        page.write_bytes(page.read_bytes().replace(b"/usr/share/doc/holdfast/README.md",
                                                   b"docs/README.md in the unpacked archive"))


def normalize(member: tarfile.TarInfo) -> tarfile.TarInfo:
    """The builder's account and umask must not reach the user."""
    member.uid = member.gid = 0
    member.uname = member.gname = "root"
    member.mode = 0o755 if member.mode & 0o100 else 0o644
    return member


def main(build: str, version: str, *targets: str) -> None:
    name = f"holdfast-{version}-linux-{platform.machine()}"
    with tempfile.TemporaryDirectory() as folder:
        work = pathlib.Path(folder).resolve()
        output_of("meson", "install", "-C", build, "--no-rebuild", "--quiet", "--destdir", work)
        tree = work / "usr"
        for unused in ("lib/systemd", "lib/sysusers.d"):
            shutil.rmtree(tree / unused)
        libraries = bundle_libraries(tree)
        glibc = oldest_glibc(elf_files(tree))
        add_launcher(tree)
        add_documents(tree)
        (tree / "docs/copyright").write_text(notices.collect(pathlib.Path(build), targets, libraries), encoding="utf-8")
        (tree / "README").write_text(README.format(version=version, machine=platform.machine(), glibc=glibc), encoding="utf-8")
        with tarfile.open(work / "archive", "w:gz", compresslevel=6) as archive:
            archive.add(tree, name, filter=normalize)
        shutil.move(work / "archive", f"{name}.tar.gz")
    print(f"package: the archive needs glibc {glibc} or newer", file=sys.stderr)
    print(f"{name}.tar.gz")


if __name__ == "__main__":
    main(*sys.argv[1:])
