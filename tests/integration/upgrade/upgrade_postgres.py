#!/usr/bin/env python3
"""From data format 2 to the newest with PostgreSQL: old and new nodes write to it in turn, before and after its migrations, and
the audit finds every row as the state machine has it.

Usage: upgrade_postgres.py OLD NEW_BUILD    (see upgrade_rolling.py)
"""
import itertools
import pathlib
import sys
import time

import harness  # noqa: F401
from cluster import Cluster
from earlier_build import PROGRAMS, build_of
from clusters.earlier import earlier_cluster, replace_gateway
from upgrade_rolling import format_2, move, replace

import format_3


class Shop:
    def __init__(self, cluster: Cluster, url: str) -> None:
        self.cluster, self.url, self.parts = cluster, url, itertools.count(1)

    def post(self, key: str, path: str, body: dict, status: int = 201, who: str = "backend", listener: str = "public") -> dict:
        return self.cluster.stage.expect(status, "POST", path, body, who=who, key=key, listener=listener).json

    def write(self, what: str, data_format: int = 2) -> None:
        """Some of everything; all of it is in PostgreSQL then."""
        self.cluster.wait("the gateway to follow", lambda: self.cluster.stage.call("GET", "/readyz").status == 200)
        part = next(self.parts)
        format_2.write(self.cluster, part, self.post, data_format)
        if data_format > 2:
            format_3.write(self.cluster, part, self.post, data_format)
        self.cluster.ctl("audit", "--postgres-url", self.url, "--wait", "60s")
        print(f"{what}: audit green", flush=True)

    def write_with_each(self, what: str) -> None:
        for build in {n.build: None for n in self.cluster.nodes}:
            leaders = [n for n in self.cluster.nodes if n.build == build]
            move(self.cluster, leaders)
            self.write(f"{what}, node {self.cluster.leader().id} leads")


def main() -> None:
    new = pathlib.Path(sys.argv[2]).resolve()
    old = build_of(sys.argv[1], new)
    begun = time.monotonic()
    with earlier_cluster(old, unknown_roles=("warehouse", "operator")) as (c, url):
        c.ctl("cluster", "format", "raise", "--to", 2, "--yes")
        shop, leader = Shop(c, url), c.wait("a leader", c.leader)
        nodes = [n for n in c.nodes if n is not leader] + [leader]
        replace(c, nodes[0], new)
        shop.write_with_each("one node is new")
        c.holdfastctl = new / PROGRAMS[2]
        c.ctl("migrate", "up", "--postgres-url", url)
        shop.write_with_each("migrated")
        for node in nodes[1:]:
            replace(c, node, new)
        replace_gateway(c, new)
        c.ctl("cluster", "format", "raise", "--to", 3, "--yes")
        asked = {"title": "asked", "currency": "EUR", "opens_at": "2100-01-01T00:00:00Z", "closes_at": "2100-01-02T00:00:00Z",
                 "offers": [], "eligibility_granted_by": "users"}
        c.wait("the gateway knows the format", lambda: c.stage.call(
            "PUT", "/v1/sales/known", asked, who="admin", listener="admin").status != 501)
        shop.write("format 3", data_format=3)
    print(f"ok, {time.monotonic() - begun:.0f} s")


if __name__ == "__main__":
    main()
