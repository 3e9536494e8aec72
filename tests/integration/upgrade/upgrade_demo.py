#!/usr/bin/env python3
"""A demo directory of an earlier release, which has a cluster key, starts with today's programs and keeps its data.

    upgrade_demo.py OLD BUILD        OLD: a commit or a build directory, as for upgrade_rolling.py
"""
import json
import os
import pathlib
import subprocess
import sys
import tempfile

import harness  # noqa: F401
import programs
from earlier_build import build_of

ENVIRONMENT = {name: value for name, value in os.environ.items() if name != "HOLDFAST_DEMO_DIR"}


def ctl(build, folder, *words):
    """Runs holdfastctl in a shell that has read the demo's env file, if there is one yet."""
    script = '[ ! -e "$0/env" ] || . "$0/env"; exec "$@"'
    done = subprocess.run(["sh", "-c", script, folder, programs.path(build, "holdfastctl"), *words, "-o", "json"],
                          env=ENVIRONMENT, capture_output=True, text=True, timeout=300, check=False)
    assert done.returncode == 0, done
    return json.loads(done.stdout)


def main():
    new = pathlib.Path(sys.argv[2]).resolve()
    old = build_of(sys.argv[1], new)
    with tempfile.TemporaryDirectory(prefix="holdfast-demo-") as base:
        folder = base + "/demo"
        up = ("demo", "up", "--dir", folder, "--no-postgres", "--wait", "120s")
        before = ctl(old, folder, *up)
        try:
            ctl(old, folder, "sku", "put", "A")
            ctl(old, folder, "sku", "adjust", "A", "7")
            assert ctl(new, folder, *up)["already_up"]
            ctl(new, folder, *up, "--gateways", "2")  # a gateway of today joins the old nodes
            ctl(old, folder, "demo", "down", "--dir", folder)
            after = ctl(new, folder, *up)
            assert after["secrets"] == before["secrets"], after
            assert ctl(new, folder, "sku", "get", "A")["available"] == 7
        finally:
            ctl(new, folder, "demo", "down", "--dir", folder, "--wipe", "--yes")
    print("ok")


if __name__ == "__main__":
    main()
