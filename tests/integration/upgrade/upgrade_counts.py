#!/usr/bin/env python3
"""Stock counts and lookups through today's gateway, with a leader of release 0.5.0 and in older data formats.

Usage: upgrade_counts.py BUILD [TEST …]
"""
import harness
import first_format
from cluster import Cluster
from earlier_build import build_of
from private_pg import PrivatePostgres
from skips import require_postgres

BUILD = harness.build()
OLD = build_of("ebd44226", BUILD)


def post(cluster, status, path, body, **more):
    return cluster.stage.expect(status, "POST", path, body, who="admin", listener="admin", **more).json


def count_in_batch(cluster, key, counted):
    counts = [{"key": key, "sku": "A", "counted": counted, "unshipped": 0, "sold": 0}]
    return post(cluster, 200, "/v1/stock/counts", {"counts": counts})["results"][0]


def check_retries(cluster, has_ledger):
    def sell(key):
        order = cluster.stage.place("S", "ann", key).json["order_id"]
        assert cluster.stage.pay(order, key, 250).status == 200
        return order

    def read_etag():
        return cluster.stage.expect(200, "GET", "/v1/skus/A?consistency=strong", who="admin").headers["etag"]

    def count(status, units, new_etag=None):
        return post(cluster, status, "/v1/skus/A/count", {"counted": units, "unshipped": 0}, key="k",
                    headers={"If-Match": new_etag or etag})

    cluster.shop("S", "A", units=10)
    cluster.stage.gateway.stop()
    cluster.start_gateway()  # The first one may not know the data format yet.
    cluster.stage.wait_ready()
    if has_ledger:
        cluster.wait("the ledger can be read", lambda: cluster.stage.call("GET", "/v1/skus/A/changes", who="admin").status == 200)
    etag = read_etag()
    orders = [sell("before")]
    first = count(201, 6)
    assert first["change"] == -3
    orders.append(sell("after"))
    assert count(201, 6) == first
    count(422, 4)
    if has_ledger:
        cluster.ctl("sku", "adjust", "A", 5)
        assert count(201, 6) == count(201, 6, read_etag()) == first
        for order in orders:
            cluster.ctl("order", "refund", order, "--restock")
        assert count(201, 6) == first
        count(422, 4)
    assert cluster.ctl_json("sku", "get", "A")["received"] == (12 if has_ledger else 7)


def test_older_leader():
    with Cluster(BUILD, nodes=1, holdfastd=OLD / "server/holdfastd") as cluster:
        check_retries(cluster, has_ledger=False)
        assert [count_in_batch(cluster, "batch", 9)["change"] for _ in range(2)] == [2, 2]
        assert "older release" in post(cluster, 501, "/v1/stock/lookups", {"skus": ["A"]})["detail"]


def test_retries_with_a_ledger():
    require_postgres()
    with PrivatePostgres() as server:
        for name, build in (("earlier", OLD), ("today", BUILD)):
            options = ["--postgres-url", server.migrated_database(BUILD, name)]
            with Cluster(BUILD, nodes=1, node_options=options, holdfastd=build / "server/holdfastd") as cluster:
                check_retries(cluster, has_ledger=True)


def test_data_formats():
    with Cluster(BUILD, nodes=1, holdfastd=first_format.program(BUILD)) as cluster:
        cluster.stage.put_sku("A", 1)
        assert count_in_batch(cluster, "format-1", 5)["problem"]["code"] == "UNSUPPORTED"  # It has no counts.
        for number in range(1, 9):
            if number > 1:
                cluster.ctl("cluster", "format", "raise", "--to", number, "--confirm", number)
                assert count_in_batch(cluster, f"format-{number}", number)["change"] == 1
            assert post(cluster, 200, "/v1/stock/lookups", {"skus": ["A"]})["items"][0]["available"] == number


if __name__ == "__main__":
    harness.run_tests(globals())
