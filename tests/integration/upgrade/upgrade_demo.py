#!/usr/bin/env python3
"""A demo directory of an earlier release, which has a cluster key, starts with today's programs and keeps its data.

    upgrade_demo.py OLD BUILD        OLD: a commit or a build directory, as for upgrade_rolling.py
"""
import pathlib
import sys
import tempfile

import harness  # noqa: F401
import programs
from clusters.demo import Demo
from earlier_build import build_of


def main():
    build = pathlib.Path(sys.argv[2]).resolve()
    with tempfile.TemporaryDirectory(prefix="holdfast-demo-") as base:
        old, new = (Demo(programs.path(each, "holdfastctl"), f"{base}/demo", "--no-postgres")
                    for each in (build_of(sys.argv[1], build), build))
        up = ("demo", "up", "--dir", new.dir, "--no-postgres", "--wait", "120s")  # In a shell with the old variables.
        old.up()
        try:
            old.ctl_json("sku", "put", "A")
            old.ctl_json("sku", "adjust", "A", "7")
            assert new.ctl_json(*up)["already_up"]
            new.ctl_json(*up, "--gateways", "2")  # a gateway of today joins the old nodes
            old.demo("down")
            after = new.ctl_json(*up)
            assert after["secrets"] == old.info["secrets"], after
            assert new.ctl_json("sku", "get", "A")["available"] == 7
        finally:
            new.down()
    print("ok")


if __name__ == "__main__":
    main()
