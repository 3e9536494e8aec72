#!/usr/bin/env python3
"""A stock count that is dated by an ETag can be retried after the stock has changed, because the ledger knows its result.

Usage: count_retries.py BUILD
"""
import harness
from clusters.persisting import cluster_with_postgres

BUILD = harness.build()


def post(cluster, status, path, body, **more):
    return cluster.stage.expect(status, "POST", path, body, who="admin", listener="admin", **more).json


def check_retries(cluster):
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
    cluster.wait("the ledger can be read", lambda: cluster.stage.call("GET", "/v1/skus/A/changes", who="admin").status == 200)
    etag = read_etag()
    orders = [sell("before")]
    first = count(201, 6)
    assert first["change"] == -3
    orders.append(sell("after"))
    assert count(201, 6) == first
    count(422, 4)
    cluster.ctl("sku", "adjust", "A", 5)
    assert count(201, 6) == count(201, 6, read_etag()) == first
    for order in orders:
        cluster.ctl("order", "refund", order, "--restock")
    assert count(201, 6) == first
    count(422, 4)
    assert cluster.ctl_json("sku", "get", "A")["received"] == 12


if __name__ == "__main__":
    with cluster_with_postgres(BUILD) as (CLUSTER, _, _):
        check_retries(CLUSTER)
