#!/usr/bin/env python3
"""Orders are shipped, refunded and restored after they have left memory.

Usage: archived.py BUILD [TEST …]
"""
import collections
import concurrent.futures
import contextlib
import json

import harness
from clients.node_reads import Shop
from cluster import Cluster
from clusters.persisting import cluster_with_postgres, wait_persisted

BUILD = harness.build()
ORDERS_MAX = 48


def wait_archived(cluster: Cluster) -> None:
    wait_persisted(cluster)
    cluster.wait("the orders have left memory", lambda: cluster.node(1).status()["orders"] == 0)


def sell(cluster: Cluster, user: str, sku: str, quantity: int) -> str:
    body = {"sale_id": "shop", "user_id": user, "lines": [{"sku": sku, "quantity": quantity, "unit_price": 100}]}
    order: str = cluster.stage.expect(201, "POST", "/v1/orders", body, who="backend", key=user).json["order_id"]
    assert cluster.stage.pay(order, f"pay-{order}", 100 * quantity, payment_id=f"ch-{order}").status == 200
    return order


def report_refunded(cluster: Cluster, order: str, amount: int, second: int) -> None:
    event = json.dumps({"type": "payment.refunded", "order_id": order, "payment_id": f"ch-{order}", "currency": "EUR",
                        "refunded_amount": amount, "as_of": 1795363200 + second}).encode()
    cluster.stage.expect(200, "POST", "/v1/payments/events", event, headers=cluster.stage.signature(f"{order}-{second}", event))


def test_shipments_never_fill_memory(shop: Shop) -> None:
    cluster = shop.cluster
    shop.receive("mug", 1000)
    orders = []
    for day in range(3):
        orders += [sell(cluster, f"user-{day}-{number}", "mug", 2) for number in range(ORDERS_MAX)]
        wait_archived(cluster)

    def ship(order: str) -> str:
        response = cluster.stage.call("POST", f"/v1/orders/{order}/ship", {}, who="admin", listener="admin")
        return "OK" if response.status == 200 else str(response.code)

    with concurrent.futures.ThreadPoolExecutor(2 * ORDERS_MAX) as pool:
        codes = collections.Counter(pool.map(ship, orders))
    assert codes == {"OK": len(orders)}, codes
    wait_archived(cluster)
    assert shop.figure("mug", "shipped") == 2 * len(orders)
    assert cluster.ctl_json("order", "get", orders[0])["lines"][0]["shipped"] == 2
    assert ship(orders[0]) == "SHIPMENT_TOO_LARGE"


def test_a_won_dispute_restores_units_as_they_were(shop: Shop) -> None:
    """Each order has had a return, and then loses one shipped and two unshipped units. Only one SKU is counted afterwards."""
    cluster = shop.cluster
    orders = {}
    for sku in ("counted before", "counted after"):
        shop.receive(sku, 10)
        order = orders[sku] = sell(cluster, sku.replace(" ", "-"), sku, 5)
        shop.ctl("order", "ship", order, "--line", f"{sku}=3")
        shop.ctl("order", "refund", order, "--line", f"{sku}=2", "--shipped", "--restock")
    shop.ctl("sku", "count", "counted before", "--on-hand", 9, "--reason", "count")
    for order in orders.values():
        report_refunded(cluster, order, 500, 1)
    shop.ctl("sku", "count", "counted after", "--on-hand", 9, "--reason", "count")
    wait_archived(cluster)
    for sku, order in orders.items():
        report_refunded(cluster, order, 200, 2)
        figures = [shop.figure(sku, name) for name in ("on_hand", "available", "sold", "shipped")]
        assert figures == [9, 7, 3, 1], (sku, figures)


if __name__ == "__main__":
    LIMITS = [word for limit in ("orders", "users", "eligibilities") for word in (f"--{limit}-max", str(ORDERS_MAX))]
    with cluster_with_postgres(BUILD, "--shards", "4", "--idempotency-retention", "2s", *LIMITS) as (CLUSTER, _, URL):
        SHOP = Shop(CLUSTER)
        harness.run_tests(globals(), fixture=lambda _name: contextlib.nullcontext(SHOP))
        wait_persisted(CLUSTER)
        CLUSTER.ctl("audit", "--postgres-url", URL)
