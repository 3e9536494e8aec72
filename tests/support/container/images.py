#!/usr/bin/python3
"""Builds the images for the stages `containers` and `docker`, and unpacks each into BUILD/containers/NAME. It needs root.

    images.py BUILD

No image registry is used. The base is a Debian root from mmdebstrap, reduced as the official slim image is. On it, `holdfast`
and `holdfast-checkout` are built from the unmodified files in packaging/container, and `postgres` from the folder postgres/.
The folder node/ and this machine's Node.js replace the official Node.js image, and the folder gcc/ with the compiler of
tools/install-gcc replaces the official GCC image. That needs micromamba.
Layers and the compiler's cache are kept; remove BUILD/containers to start afresh.
"""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))
from container import node_release  # noqa: E402
from own_mounts import unshare_mounts  # noqa: E402
from skips import can_make_namespaces  # noqa: E402

ENTERED = "CONTAINER_IMAGES_NAMESPACE"
TOP = HERE.parents[2]
CONTAINERFILE = TOP / "packaging/container/Containerfile"
SLIM = ("path-exclude=/usr/share/doc/*", "path-include=/usr/share/doc/*/copyright", "path-exclude=/usr/share/info/*",
        "path-exclude=/usr/share/locale/*", "path-exclude=/usr/share/man/*", "force-unsafe-io")
NO_SERVICES = """printf '#!/bin/sh\\nexit 101\\n' | install /dev/stdin "$1/usr/sbin/policy-rc.d" """


def buildah(folder: pathlib.Path, *words: object, quiet: bool = True) -> str:
    """With a store of its own. Inside a container no overlay can be mounted, which leaves the much slower driver vfs."""
    driver = "vfs" if subprocess.check_output(["stat", "-f", "-c", "%T", folder], text=True) == "overlayfs\n" else "overlay"
    command = ["buildah", "--root", folder / "store", "--runroot", folder / "run", "--storage-driver", driver, *words]
    done = subprocess.run([str(word) for word in command], env={**os.environ, "TMPDIR": str(folder / "tmp")}, text=True,
                          stdout=subprocess.PIPE if quiet else None, check=True)
    return done.stdout.strip() if quiet else ""


def has_image(folder: pathlib.Path, name: str) -> bool:
    return name in buildah(folder, "images", "--format", "{{.Name}}:{{.Tag}}").split()


def make_base(folder: pathlib.Path) -> str:
    """The name of a local image of the Debian release that the Containerfile names."""
    release = re.findall(r"^ARG BASE=.*/debian:(\w+)-slim$", CONTAINERFILE.read_text(encoding="utf-8"), re.MULTILINE)[0]
    name = f"localhost/debian:{release}"
    if not has_image(folder, name):
        archive = folder / "base.tar"
        subprocess.run(["mmdebstrap", "--variant=minbase", *(f"--dpkgopt={option}" for option in SLIM),
                        f"--customize-hook={NO_SERVICES}", release, archive], check=True)
        container = buildah(folder, "from", "scratch")
        buildah(folder, "add", container, archive, "/")
        buildah(folder, "config", "--env", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", container)
        buildah(folder, "commit", "--rm", container, name)
        archive.unlink()
    return name


def build_image(folder: pathlib.Path, name: str, base: str, file: pathlib.Path, context: pathlib.Path, *options: str) -> None:
    buildah(folder, "bud", "--isolation", "chroot", "--layers", "--pull-never", "--build-arg", f"BASE={base}",
            *options, "--file", file, "--tag", name, context, quiet=False)


def make_node_base(folder: pathlib.Path) -> str:
    """The name of a local image with this machine's Node.js and npm."""
    name = f"localhost/node:{node_release.version()}"
    if not has_image(folder, name):
        with tempfile.TemporaryDirectory(dir=folder / "tmp") as scratch:
            release = pathlib.Path(scratch, "release")
            node_release.copy_to(release)
            build_image(folder, name, make_base(folder), HERE / "node/Containerfile", release)
    return name


def make_gcc_base(folder: pathlib.Path) -> str:
    """The name of a local image with GCC 16."""
    name = "localhost/gcc:16"
    if not has_image(folder, name):
        with tempfile.TemporaryDirectory(dir=folder / "tmp") as scratch:
            prefix = pathlib.Path(scratch, "gcc")
            subprocess.run([TOP / "tools/install-gcc", prefix], stdout=subprocess.DEVNULL, check=True)
            build_image(folder, name, make_base(folder), HERE / "gcc/Containerfile", prefix)
    return name


def build(folder: pathlib.Path, name: str, base: str, file: pathlib.Path, context: pathlib.Path, *options: str) -> None:
    """Writes the tree of the image to FOLDER/NAME/root, and its configuration to config.json beside it."""
    shutil.rmtree(folder / name, ignore_errors=True)
    build_image(folder, name, base, file, context, *options)
    container = buildah(folder, "from", "--pull-never", name)
    (folder / name).mkdir()
    subprocess.run(["cp", "-a", buildah(folder, "mount", container), folder / name / "root"], check=True)
    buildah(folder, "rm", container)
    config = json.loads(buildah(folder, "inspect", "--type", "image", name))["OCIv1"]["config"]
    (folder / name / "config.json").write_text(json.dumps(config), encoding="utf-8")


def enter_namespace() -> None:
    if ENTERED not in os.environ:  # Buildah's mounts end with this namespace.
        os.execvpe("unshare", ["unshare", *unshare_mounts(), sys.executable, *sys.argv], {**os.environ, ENTERED: "1"})


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    if not can_make_namespaces():
        return  # The tests report that they are skipped.
    enter_namespace()
    folder = pathlib.Path(sys.argv[1]).resolve() / "containers"
    (folder / "tmp").mkdir(parents=True, exist_ok=True)
    base = make_base(folder)
    build(folder, "holdfast", base, CONTAINERFILE, TOP, f"--build-arg=GCC_IMAGE={make_gcc_base(folder)}")
    authority = os.environ.get("NODE_EXTRA_CA_CERTS")  # npm in the build must trust what npm trusts here.
    build(folder, "holdfast-checkout", base, CONTAINERFILE.with_suffix(".checkout"), TOP,
          f"--build-arg=NODE_IMAGE={make_node_base(folder)}",
          *([f"--volume={authority}:/run/ca.pem:ro", "--build-arg=NODE_EXTRA_CA_CERTS=/run/ca.pem"] if authority else []))
    build(folder, "postgres", base, HERE / "postgres/Containerfile", HERE / "postgres")


if __name__ == "__main__":
    main()
