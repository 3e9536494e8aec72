"""How a test gets a network namespace of its own, which has only a loopback device."""
import os
import subprocess
import sys

ENTERED = "HOLDFAST_TEST_OWN_NETWORK"


def enter() -> bool:
    """Starts this script again in the namespace, and returns True there. Without root, it returns False."""
    if ENTERED in os.environ:
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    elif os.geteuid() == 0:
        os.environ[ENTERED] = "1"
        os.execvp("unshare", ["unshare", "--net", "--", sys.executable, *sys.argv])
    return ENTERED in os.environ
