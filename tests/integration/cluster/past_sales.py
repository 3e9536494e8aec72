#!/usr/bin/env python3
"""Watching and auditing a shop with many past sales does not hold up its leader.

    past_sales.py BUILD
"""
import concurrent.futures

import harness
from clients.metrics import metric
from cluster import Cluster

BUILD = harness.build()
SALES = 1100  # three pages of a list


def add_past_sales(cluster):
    def add(number):
        cluster.stage.put_sale(f"past{number}", ["A"])
        cluster.stage.expect(200, "POST", f"/v1/sales/past{number}/close", who="admin", listener="admin")

    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        list(pool.map(add, range(SALES)))


def count_reads_of_watching(cluster):
    cluster.stage.gateway.stop()  # It reads too.
    leader = cluster.leader()
    before = metric(leader, "holdfast_reads_total")
    cluster.ctl("status")
    assert "current" in cluster.ctl("top", "--once").stdout
    reads = metric(leader, "holdfast_reads_total") - before
    cluster.start_gateway()
    return reads


def test_many_past_sales():
    with Cluster(BUILD, node_options=["--election-timeout", "3s"]) as cluster:
        cluster.shop("current", "A", units=1)
        reads = count_reads_of_watching(cluster)
        add_past_sales(cluster)
        assert count_reads_of_watching(cluster) == reads
        leader = cluster.leader()
        cluster.ctl("audit")
        leader.process.wait_for("handing leadership over before a full scan")


if __name__ == "__main__":
    harness.run_tests(globals())
