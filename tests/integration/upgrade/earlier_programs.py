#!/usr/bin/env python3
"""Today's demo and fault tool start the node of a release that has no --root-key-file. The other programs are today's:
the gateway of such a release lacks options and roles that both tools use.

    earlier_programs.py OLD BUILD        OLD: a commit or a build directory, as for upgrade_rolling.py
"""
import pathlib
import sys
import tempfile

import harness  # noqa: F401
import programs
from clusters.demo import Demo
from earlier_build import build_of
from processes import wait_until
from stand import Stand


def check_demo(mixed, new):
    with tempfile.TemporaryDirectory(prefix="holdfast-demo-") as base:
        with Demo(programs.path(new, "holdfastctl"), f"{base}/demo", "--bin", mixed, "--nodes", "1", "--no-postgres") as demo:
            demo.ctl_json("sku", "put", "A")
            log = pathlib.Path(demo.dir, "log/backup.log")
            for line in ("only snapshots are saved", "verified "):
                assert wait_until(lambda line=line: line in log.read_text(encoding="utf-8")), log.read_text(encoding="utf-8")


def check_fault_tool(mixed):
    with Stand(mixed, nodes=1, postgres=False, network="proxy") as stand:
        stand.ctl("sku", "put", "A")
        Stand.open(stand.directory).ctl("sku", "get", "A")  # as a later command of the tool finds it


def main():
    new = pathlib.Path(sys.argv[2]).resolve()
    old = build_of(sys.argv[1], new)
    with tempfile.TemporaryDirectory(prefix="holdfast-mixed-") as mixed:
        for name in programs.PROGRAMS:
            link = programs.path(mixed, name)
            link.parent.mkdir(parents=True)
            link.symlink_to(programs.path(old if name == "holdfastd" else new, name))
        check_fault_tool(mixed)
        check_demo(mixed, new)
    print("ok")


if __name__ == "__main__":
    main()
