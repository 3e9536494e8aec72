"""The Debian package of a build, made once for all tests that install it on hosts (hosts.py).

    sys.exit(run_with_package(test))    # of `script.py BUILD|PACKAGE.deb`: calls test(folder, package) in namespaces
"""
import fcntl
import glob
import json
import pathlib
import shutil
import subprocess
import sys
import typing

import hosts

ROOT = pathlib.Path(__file__).resolve().parents[2]
SKIP = 77


class Failure(Exception):
    pass


def newest_input(build: pathlib.Path) -> float:
    """When the last file changed that goes into the package."""
    installed = json.loads((build / "meson-info/intro-installed.json").read_text(encoding="utf-8"))
    paths = [*map(pathlib.Path, installed), ROOT / "packaging", ROOT / "tools/package", ROOT / "tools/site"]
    return max(file.stat().st_mtime for path in paths for file in [path, *path.rglob("*")] if file.exists())


def make_package(build: pathlib.Path, folder: pathlib.Path) -> None:
    """Of the programs that are built already, if they were built for /usr; else of a build of its own."""
    words = [ROOT / "tools/package", "--build", build]
    done = subprocess.run(words, cwd=folder, capture_output=True, text=True, check=False)
    if done.returncode != 0 and "is configured for" in done.stderr:
        words[-1] = build / "package"
        done = subprocess.run(words, cwd=folder, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Failure(f"tools/package failed:\n{done.stderr}")


def copy_package(build: pathlib.Path, folder: pathlib.Path) -> None:
    """The first test makes it; the others wait for it."""
    if build.suffix == ".deb":
        shutil.copy(build, folder)
        return
    kept = build / "test-package"
    kept.mkdir(exist_ok=True)
    with open(kept / "lock", "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if max((package.stat().st_mtime for package in kept.glob("*.deb")), default=0) < newest_input(build):
            for package in kept.glob("*.deb"):
                package.unlink()
            make_package(build, kept)
        for package in kept.glob("*.deb"):
            shutil.copy(package, folder)


def later_package(package: pathlib.Path) -> pathlib.Path:
    """The same files with a higher version, which dpkg treats as any upgrade."""
    later = package.parent / "later"
    if not later.exists():
        later.mkdir()
        subprocess.run(["dpkg-deb", "--raw-extract", package, later / "tree"], check=True)
        subprocess.run(["sed", "-i", "/^Version:/s/$/+later/", later / "tree/DEBIAN/control"], check=True)
        subprocess.run(["dpkg-deb", "-Znone", "--build", later / "tree", later], check=True, stdout=subprocess.DEVNULL)
    return next(later.glob("*.deb"))


def logs() -> str:
    """The last lines of every service."""
    text = ""
    for host in hosts.Host.made:
        for unit in sorted(path.stem for path in (ROOT / "packaging/systemd").glob("*[!@].service")):
            if lines := host.journal(f"--unit={unit}", "--lines=15", "--output=cat"):
                text += f"\n== {host.address} {unit}\n{lines}"
    return text


def run_with_package(test: typing.Callable[[pathlib.Path, pathlib.Path], None],
                     prepare: typing.Callable[[pathlib.Path], None] = lambda folder: None) -> int:
    """Calls prepare(folder), then test(folder, package) in namespaces of its own, and returns the exit status."""
    hosts.skip_unless_bootable()
    needed = ("dh", "apt-get", "openssl", "curl")
    if not all(map(shutil.which, needed)) or not glob.glob("/usr/lib/postgresql/*/bin/initdb"):
        print(f"skipped: needs PostgreSQL and {', '.join(needed)}")
        return SKIP
    try:
        folder = hosts.enter(lambda folder: (copy_package(pathlib.Path(sys.argv[1]).resolve(), folder), prepare(folder)))
        test(folder, next(folder.glob("holdfast_*.deb")))
    except Failure as e:
        print(f"{e}\n{logs()}")
        return 1
    except Exception:
        print(logs())
        raise
    return 0
