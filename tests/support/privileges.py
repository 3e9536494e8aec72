"""What a test is permitted to do. Being root is not enough: a container withholds capabilities and filters system calls."""
import functools
import pathlib
import subprocess

from own_mounts import unshare_mounts

NO_NETWORK = "a network namespace needs root with CAP_SYS_ADMIN and CAP_NET_ADMIN, and ip"
NO_NAMESPACES = "namespaces need root with CAP_SYS_ADMIN and CAP_NET_ADMIN, and ip"
CAP_NET_RAW = 13


def has_capability(number: int) -> bool:
    status = pathlib.Path("/proc/self/status").read_text(encoding="utf-8")
    return int(status.split("CapEff:")[1].split()[0], 16) >> number & 1 == 1


@functools.cache
def _can_unshare(*words: str) -> bool:
    return subprocess.run(["unshare", *words], capture_output=True, check=False).returncode == 0


def can_make_network() -> bool:
    return _can_unshare("--net", "ip", "link", "set", "lo", "up")


def can_make_namespaces() -> bool:
    """Those of the network, mounts and processes."""
    return can_make_network() and _can_unshare(*unshare_mounts(), "--pid", "--fork", "true")
