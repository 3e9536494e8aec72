"""How a test gets a network namespace of its own, which has only a loopback device."""
import ctypes
import os
import subprocess
import sys

from skips import NO_NETWORK, can_make_network, skip_all

ENTERED = "HOLDFAST_TEST_OWN_NETWORK"
CLONE_NEWNET = 0x40000000


def enter() -> bool:
    """Starts this script again in the namespace, and returns True there. Without permission, it returns False."""
    if ENTERED in os.environ:
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    elif can_make_network():
        os.environ[ENTERED] = "1"
        os.execvp("unshare", ["unshare", "--net", "--", sys.executable, *sys.argv])
    return ENTERED in os.environ


def enter_or_skip() -> None:
    if not enter():
        skip_all(NO_NETWORK)


def enter_another() -> None:
    """For a child of a script that has entered its namespace. The child must not have started threads yet."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "cannot create a network namespace")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
