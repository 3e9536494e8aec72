#!/usr/bin/env python3
"""Watching and auditing a shop with many past sales does not hold up its leader, and `top` counts all open sales.

    past_sales.py BUILD
"""
import concurrent.futures
import itertools

import harness
from clients.metrics import metric
from cluster import Cluster

BUILD = harness.build()
SALES = 1100  # three pages of a list
OPEN_SALES = 600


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


def count_hand_overs_of_audit(cluster, leader):
    """Counts what HoldfastLeadershipWanders counts, which fires above three."""
    cluster.ctl("member", "move-leader", leader.id, "--yes")
    cluster.wait("the leader has moved", lambda: cluster.leader() is leader)
    before = metric(leader, "holdfast_leader_changes_total")
    scans = [(row["subject"], row["ok"]) for row in cluster.ctl_json("audit") if row["check"] == "invariants"]
    assert scans == [(f"node {node.id}", True) for node in cluster.nodes], scans
    return metric(leader, "holdfast_leader_changes_total") - before


def test_many_past_sales():
    with Cluster(BUILD, node_options=["--election-timeout", "3s"]) as cluster:
        cluster.shop("current", "A", units=1)
        reads = count_reads_of_watching(cluster)
        add_past_sales(cluster)
        assert count_reads_of_watching(cluster) == reads
        leader = cluster.leader()
        cluster.ctl("audit")
        leader.process.wait_for("handing leadership over before a full scan")
        for node in cluster.nodes:
            assert count_hand_overs_of_audit(cluster, node) == 1


def test_top_counts_all_open_sales():
    """Free orders go to one sale after the other, so the 50 that `top` lists have only a part of them."""
    with Cluster(BUILD, nodes=1) as cluster, concurrent.futures.ThreadPoolExecutor(16) as pool:
        stage, numbers = cluster.stage, itertools.count()
        stage.put_sku("A", 1000000)
        list(pool.map(lambda n: stage.put_sale(f"open{n}", [], offers=[{"sku": "A", "unit_price": 0}]), range(OPEN_SALES)))

        def watch(sale_of):
            top = pool.submit(cluster.ctl_json, "top")
            while not concurrent.futures.wait([top], timeout=0.25).done:
                orders = [{"key": f"key{n}", "sale_id": f"open{sale_of(n)}", "user_id": f"user{n}",
                           "lines": [{"sku": "A", "quantity": 1}]} for n in itertools.islice(numbers, 200)]
                stage.expect(200, "POST", "/v1/orders/batch", {"orders": orders}, who="backend")
            return top.result()

        def counts_all():
            sample = watch(lambda n: n % (OPEN_SALES - 1))
            assert (sample["sales_running"], len(sample["sales"])) == (OPEN_SALES, 50), sample
            assert sample["paid_per_second"] == sample["orders_per_second"], sample
            return sample["orders_per_second"] > 2 * sum(sale["orders_per_second"] for sale in sample["sales"]) > 0

        cluster.wait("totals beyond the listed sales", counts_all)
        cluster.wait("the sale that sells now comes first",
                     lambda: watch(lambda n: OPEN_SALES - 1)["sales"][0]["id"] == f"open{OPEN_SALES - 1}")
        assert f"and {OPEN_SALES - 50} more" in cluster.ctl("top").stdout


if __name__ == "__main__":
    harness.run_tests(globals())
