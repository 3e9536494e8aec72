#!/usr/bin/env python3
"""The fault-injection libraries are in holdfast-faults alone, also after an upgrade: faults_package.py BUILD

Earlier releases had one package with the files of both. The test packs such a package, with a lower version.
It also checks the manual's site in the unpacked files.
"""
import pathlib
import shutil
import subprocess
import sys

import harness  # noqa: F401
import hosts
from built_package import ROOT, Failure, run_with_package

LIBRARIES = "/usr/lib/holdfast/libfaultclock.so /usr/lib/holdfast/libfaultio.so"


def make_single_package(folder, packages):
    tree = folder / "single"
    subprocess.run(["dpkg-deb", "--raw-extract", packages[0], tree], check=True)
    subprocess.run(["dpkg-deb", "--extract", packages[1], tree], check=True)
    shutil.rmtree(tree / "usr/share/doc/holdfast-faults")
    subprocess.run(["sed", "-i", "s/^Version: .*/Version: 0.2.0-1/", tree / "DEBIAN/control"], check=True)
    subprocess.run(["dpkg-deb", "-Znone", "--build", tree, folder / "single.deb"], check=True)
    return folder / "single.deb"


def check_manual(tree):
    """Packaging must not compress or omit a file that a page needs, or replace it with a link to another package."""
    subprocess.run([sys.executable, ROOT / "tests/tidy/site_output.py", tree / "usr/share/doc/holdfast/html"], check=True)


def do(host, script):
    done = host.run(script)
    if done.returncode != 0:
        raise Failure(f"{script}\nended with status {done.returncode}:\n{done.stdout}")
    return done.stdout


def expect(host, script, text):
    printed = do(host, script)
    if text not in printed:
        raise Failure(f"{script}\ndid not print {text!r}:\n{printed}")


def expect_libraries(host):
    expect(host, f"ls {LIBRARIES} >/dev/null; dpkg --search {LIBRARIES} | cut -d: -f1 | xargs", "holdfast-faults holdfast-faults")
    expect(host, "holdfast-chaos kinds clock-jump slow-disk", "2 of 2 kinds are available on this machine")


def upgrade(folder: pathlib.Path, package: pathlib.Path) -> None:
    packages = [package, next(folder.glob("holdfast-faults_*.deb"))]
    host = hosts.Host(folder / "host", "10.0.0.1")
    host.mount_disk("/tmp")
    for file in (*packages, make_single_package(folder, packages)):
        shutil.copy(file, host.root / "root")
    check_manual(folder / "single")

    do(host, f"dpkg --install single.deb; ls {LIBRARIES}; apt-get install -y ./holdfast_*.deb")
    do(host, "test -z \"$(find /usr/lib -name 'libfault*.so')\"")
    expect(host, "holdfast-chaos kinds clock-jump slow-disk", "holdfast-faults")
    do(host, "holdfast-chaos up --dir /tmp/play --nodes 1 --no-postgres")
    for fault in ("clock-jump n1", "disk-full n1 how=error"):
        expect(host, f"holdfast-chaos inject {fault} --dir /tmp/play && exit 1; test $? = 4", "holdfast-faults")
    do(host, "holdfast-chaos down --dir /tmp/play")

    do(host, "apt-get install -y ./holdfast-faults_*.deb")
    expect_libraries(host)

    # Both in one step. The libraries come first, while the single package still owns their files.
    do(host, "dpkg --purge holdfast-faults; dpkg --install single.deb")
    do(host, "dpkg --auto-deconfigure --install holdfast-faults_*.deb holdfast_*.deb")
    expect_libraries(host)


if __name__ == "__main__":
    sys.exit(run_with_package(upgrade))
