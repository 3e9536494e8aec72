"""How a test finds and reports what it cannot run. The test runner counts every form, and .ci/run accepts none."""
import functools
import importlib.util
import os
import pathlib
import pwd
import shutil
import subprocess
import sys
import unittest
from typing import NoReturn

import harness  # noqa: F401
import programs
from own_mounts import unshare_mounts

EXIT_SKIPPED = 77
NO_NETWORK = "a network namespace needs root with CAP_SYS_ADMIN and CAP_NET_ADMIN, and ip"
NO_NAMESPACES = "namespaces need root with CAP_SYS_ADMIN and CAP_NET_ADMIN, and ip"
CAP_NET_RAW = 13


class Skipped(SystemExit, unittest.SkipTest):
    """The harness and unittest continue with the next case. Outside a case, it ends the script as skipped."""


def skip_case(why: str) -> NoReturn:
    print(f"\nSKIPPED: {why}", flush=True)
    raise Skipped(EXIT_SKIPPED)


def skip_part(what: str, why: str) -> None:
    """The test continues without this part."""
    print(f"\nSKIPPED: {what}: {why}", flush=True)  # unittest may have left a line open


def skip_all(why: str) -> NoReturn:
    print(f"skipped: {why}", flush=True)
    sys.exit(EXIT_SKIPPED)


def require_program(name: str) -> str:
    """Returns its path. Only root has /usr/sbin in its PATH."""
    return shutil.which(name) or shutil.which(name, path="/usr/sbin") or skip_case(f"{name} is not installed")


def require_module(name: str) -> None:
    if not importlib.util.find_spec(name):
        skip_case(f"the Python module {name} is not installed")


def require_postgres() -> None:
    try:
        programs.postgres()
        pwd.getpwuid(os.geteuid())
    except FileNotFoundError as missing:
        skip_case(str(missing))
    except KeyError:
        skip_case(f"PostgreSQL needs an entry for the user ID {os.geteuid()} in /etc/passwd")


def has_capability(number: int) -> bool:
    status = pathlib.Path("/proc/self/status").read_text(encoding="utf-8")
    return int(status.split("CapEff:")[1].split()[0], 16) >> number & 1 == 1


@functools.cache
def _can_unshare(*words: str) -> bool:
    """Being root is not enough: a container withholds capabilities and filters system calls."""
    if not shutil.which("unshare"):
        return False
    return subprocess.run(["unshare", *words], capture_output=True, check=False).returncode == 0


def can_make_network() -> bool:
    return _can_unshare("--net", "ip", "link", "set", "lo", "up")


def can_make_namespaces() -> bool:
    """Those of the network, mounts and processes."""
    return can_make_network() and _can_unshare(*unshare_mounts(), "--pid", "--fork", "true")
