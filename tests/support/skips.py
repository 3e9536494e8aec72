"""How a test finds and reports what it cannot run. The test runner counts both forms, and CI accepts neither."""
import functools
import glob
import pathlib
import subprocess
import sys
from typing import NoReturn

from own_mounts import unshare_mounts

EXIT_SKIPPED = 77
NO_NETWORK = "a network namespace needs root with CAP_SYS_ADMIN and CAP_NET_ADMIN, and ip"
NO_NAMESPACES = "namespaces need root with CAP_SYS_ADMIN and CAP_NET_ADMIN, and ip"
CAP_NET_RAW = 13


def skip_part(what: str, why: str) -> None:
    """The test continues without this part."""
    print(f"\nSKIPPED: {what}: {why}", flush=True)  # unittest may have left a line open


def skip_all(why: str) -> NoReturn:
    print(f"skipped: {why}", flush=True)
    sys.exit(EXIT_SKIPPED)


def has_postgres() -> bool:
    return bool(glob.glob("/usr/lib/postgresql/*/bin/initdb"))


def require_postgres() -> None:
    if not has_postgres():
        skip_all("PostgreSQL is not installed")


def has_capability(number: int) -> bool:
    status = pathlib.Path("/proc/self/status").read_text(encoding="utf-8")
    return int(status.split("CapEff:")[1].split()[0], 16) >> number & 1 == 1


@functools.cache
def _can_unshare(*words: str) -> bool:
    """Being root is not enough: a container withholds capabilities and filters system calls."""
    return subprocess.run(["unshare", *words], capture_output=True, check=False).returncode == 0


def can_make_network() -> bool:
    return _can_unshare("--net", "ip", "link", "set", "lo", "up")


def can_make_namespaces() -> bool:
    """Those of the network, mounts and processes."""
    return can_make_network() and _can_unshare(*unshare_mounts(), "--pid", "--fork", "true")
