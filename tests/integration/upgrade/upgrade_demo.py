#!/usr/bin/env python3
"""A demo directory of the previous release that has a cluster key starts with today's programs and keeps its data.

    upgrade_demo.py BUILD
"""
import pathlib
import tempfile

import harness
import programs
from clusters.demo import Demo
from earlier_build import PREVIOUS_RELEASE, build_of
from link_keys import LinkKeys


def main():
    build = harness.build()
    with tempfile.TemporaryDirectory(prefix="holdfast-demo-") as base:
        old, new = (Demo(programs.path(each, "holdfastctl"), f"{base}/demo", "--no-postgres")
                    for each in (build_of(PREVIOUS_RELEASE, build), build))
        up = ("demo", "up", "--dir", new.dir, "--no-postgres", "--wait", "120s")  # In a shell with the old variables.
        old.up()
        old.demo("down")
        LinkKeys(f"{old.dir}/secrets/cluster-key", cluster_key=True).create()
        old.up()
        assert pathlib.Path(old.info["secrets"]["cluster_key_file"]).name == "cluster-key", old.info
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
