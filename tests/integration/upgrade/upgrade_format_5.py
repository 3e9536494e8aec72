#!/usr/bin/env python3
"""From release 0.3.0 to this build and back, node by node under load, with credentials, PostgreSQL and data format 5.

Usage: upgrade_format_5.py OLD NEW_BUILD    (see upgrade_rolling.py)

Each release leads a mixed cluster while the features of format 5 are used. The digests show whether all nodes decide alike.
"""
import pathlib
import sys

import harness  # noqa: F401
from cluster import Load
from clusters.earlier import earlier_cluster, replace_gateway
from earlier_build import PROGRAMS, build_of
from upgrade_postgres import Shop
from upgrade_rolling import expect_old_snapshot, mixture, move, replace

import format_5


def write_with_leader(shop: Shop, build: pathlib.Path) -> None:
    c = shop.cluster
    move(c, [node for node in c.nodes if node.build == build])
    c.wait("the gateway to follow", lambda: c.stage.call("GET", "/readyz").status == 200)
    format_5.write(c, next(shop.parts), shop.post, 5)
    c.check_digests()


def main() -> None:
    new = pathlib.Path(sys.argv[2]).resolve()
    old = build_of(sys.argv[1], new)
    with earlier_cluster(old, cluster_key=False) as (c, url):
        shop = Shop(c, url)
        c.shop("S", "A", units=10000000)
        with Load(c, "S", "A", threads=2, pause_s=0.02) as load:
            c.holdfastctl = new / PROGRAMS[2]
            leader = c.wait("a leader", c.leader)
            first, second = (node for node in c.nodes if node is not leader)
            replace(c, first, new)
            write_with_leader(shop, old)
            for node in second, leader:
                replace(c, node, new)
                mixture(c, load, 0, in_turn=False)
            replace_gateway(c, new)
            c.ctl("migrate", "up", "--postgres-url", url)
            expect_old_snapshot(c, old)

            replace(c, first, old)  # It starts from a checkpoint and a log that this build wrote.
            write_with_leader(shop, new)
            mixture(c, load, 0)
        load.check()
        c.ctl("audit", "--postgres-url", url, "--wait", "60s")


if __name__ == "__main__":
    main()
