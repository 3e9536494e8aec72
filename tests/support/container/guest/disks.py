#!/usr/bin/python3
"""Makes the guest's disks in BUILD/docker, from the images that images.py has built. It needs root.

    disks.py BUILD

system.ext4 is Debian 13 with Docker and this machine's Node.js, and is kept until its recipe changes. docker.ext4 has the
images, and the volume with the demo's compiled programs. home.ext4 has the source tree, and a copy of integrations/, which must
have been built.
"""
import os
import pathlib
import platform
import shlex
import shutil
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1]))
from container import images, node_release  # noqa: E402
from container.guest import store  # noqa: E402
from container.runtime import run  # noqa: E402
from skips import NO_NAMESPACES, can_make_namespaces  # noqa: E402

NAMES = ("system.ext4", "docker.ext4", "home.ext4")
PACKAGES = ("linux-image-cloud-amd64,tiny-initramfs,systemd-sysv,dbus,iproute2,apparmor,"
            "docker.io,docker-cli,docker-compose,docker-buildx,curl,libatomic1,python3,python3-yaml")
USER, USER_ID = "keeper", 1000
HOME = pathlib.Path("/home/keeper")
SOURCES = HOME / "holdfast"
INTEGRATIONS = HOME / "integrations"  # compiled, for the stand-ins of Stripe and the mail server


def obstacle() -> str:
    if platform.machine() != "x86_64":
        return "the guest needs images that were built on x86-64"
    return "" if can_make_namespaces() else NO_NAMESPACES


def write_disk(disk: pathlib.Path, tree: pathlib.Path, owner: int = 0) -> None:
    """The file is sparse."""
    partial = tree.with_suffix(".ext4")
    partial.touch()
    run("mke2fs", "-q", "-t", "ext4", "-E", f"root_owner={owner}:{owner},assume_storage_prezeroed=1", "-d", tree, partial, "16G")
    partial.replace(disk)


def make_system(disk: pathlib.Path, tree: pathlib.Path) -> None:
    stamp = disk.with_suffix(".recipe")
    recipe = PACKAGES + node_release.version() + (HERE / "configure").read_text(encoding="utf-8")
    if disk.exists() and stamp.exists() and stamp.read_text(encoding="utf-8") == recipe:
        return
    run("env", "INITRD=No", "mmdebstrap", "--variant=minbase", *(f"--dpkgopt={option}" for option in images.SLIM),
        f"--include={PACKAGES}", f'--customize-hook=chroot "$1" sh <{shlex.quote(str(HERE / "configure"))}', "trixie", tree)
    shutil.copy(node_release.program(), tree / "usr/local/bin/node")
    for name in ("kernel", "initrd"):
        shutil.copy(tree / "boot" / name, disk.parent)
    write_disk(disk, tree)
    stamp.write_text(recipe, encoding="utf-8")


def copy_sources(target: pathlib.Path) -> None:
    """With their times, and without what a build or a user has added."""
    def ignored(folder: str, names: list[str]) -> set[str]:
        at_top = (".git", ".demo", "build*", "*.deb", "*.tar.*") if folder == str(images.TOP) else ()
        return shutil.ignore_patterns("__pycache__", "node_modules", "dist", "secrets", *at_top)(folder, names)
    shutil.copytree(images.TOP, target, symlinks=True, ignore=ignored)


def make_home(disk: pathlib.Path, tree: pathlib.Path) -> None:
    copy_sources(tree / SOURCES.name)
    shutil.copytree(images.TOP / "integrations", tree / INTEGRATIONS.name, symlinks=True,
                    ignore=shutil.ignore_patterns("vendure"))
    run("chown", "-hR", f"{USER_ID}:{USER_ID}", tree)
    write_disk(disk, tree, USER_ID)


def compile_demo(built: pathlib.Path, sources: pathlib.Path, programs: pathlib.Path) -> list[str]:
    """Builds the demo's image, and in it the programs. Returns the names that the demo gives its image and its container."""
    images.build(built, "holdfast-tools", images.make_gcc_base(built), sources / "tools/machine/Containerfile",
                 sources / "tools", f"--build-arg=NODE_IMAGE={images.make_node_base(built)}")
    programs.mkdir(exist_ok=True)
    (sources / "build-demo").mkdir()
    container = images.buildah(built, "from", "--pull-never", "holdfast-tools")
    try:
        return images.buildah(built, "run", "--isolation=chroot", f"--volume={sources}:{SOURCES}",
                              f"--volume={programs}:{SOURCES}/build-demo", container, "bash", "-ec",
                              f"""top={SOURCES}; cd $top; . tools/demo-steps.sh; CFLAGS=-O1 build_programs
                              tools/machine/container image build; tools/machine/container name""").split()
    finally:
        images.buildah(built, "rm", container)


def make_store(disk: pathlib.Path, tree: pathlib.Path, built: pathlib.Path, sources: pathlib.Path) -> None:
    programs = disk.with_name("build-demo")
    demo_image, demo_name = compile_demo(built, sources, programs)
    store.write(tree, {"localhost/prebuilt:latest": built / "holdfast", "postgres:17-trixie": built / "postgres",
                       "localhost/prebuilt.checkout:latest": built / "holdfast-checkout", demo_image: built / "holdfast-tools"})
    volume = tree / "volumes" / f"{demo_name}-build" / "_data"
    shutil.copytree(programs, volume, symlinks=True)
    run("chown", "-hR", f"{USER_ID}:{USER_ID}", volume)
    write_disk(disk, tree)


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    if obstacle():
        return  # The tests report that they are skipped.
    images.enter_namespace()
    os.umask(0o022)
    build = pathlib.Path(sys.argv[1]).resolve()
    (build / "docker").mkdir(exist_ok=True)
    system, docker, home = (build / "docker" / name for name in NAMES)
    with tempfile.TemporaryDirectory(dir=build / "docker") as scratch:
        make_system(system, pathlib.Path(scratch, "system"))
        make_home(home, pathlib.Path(scratch, "home"))
        make_store(docker, pathlib.Path(scratch, "docker"), build / "containers", pathlib.Path(scratch, "home", SOURCES.name))


if __name__ == "__main__":
    main()
