#!/usr/bin/env python3
"""Requests about orders that have left memory cannot keep new orders out.

Usage: recall_room.py BUILD [TEST …]
"""
import concurrent.futures
import contextlib

import harness
from clients.metrics import metric
from clients.times import at
from clusters.persisting import cluster_with_postgres, wait_persisted
from skips import require_postgres
from time_jump import DAY_MS, TimeJump

BUILD = harness.build()
ORDERS_MAX = 48
ORDERS_PER_SALE = 30
NEW_SALE_DAYS = 10
LINES = {"lines": [{"sku": "A", "quantity": 1}]}


class Shop:
    """More paid orders have left memory than it can hold, and the sale `new` is open."""

    def __init__(self, cluster, url):
        self.cluster, self.stage, self.url = cluster, cluster.stage, url
        self.time = TimeJump(BUILD, cluster)
        self.owners = {}
        self.stage.put_sku("A", 1000)
        self.stage.put_sale("new", ["A"], closes_at=at(NEW_SALE_DAYS * 86400))
        for day in (0, 2):
            self.stage.put_sale(f"old{day}", ["A"], closes_at=at(day * 86400 + 3600))
            for user in (f"user{day}-{number}" for number in range(ORDERS_PER_SALE)):
                order = self.stage.place(f"old{day}", user, user).json["order_id"]
                assert self.stage.pay(order, f"pay-{order}", 250).status == 200
                self.owners[order] = user
            self.time.forget_orders()

    def in_memory(self):
        return self.cluster.node(1).status()["orders"]

    def for_each_order(self, call):
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            return list(pool.map(call, self.owners))

    def post(self, order, action, body, who, **more):
        return self.stage.call("POST", f"/v1/orders/{order}/{action}", body, who=who, key=f"{action}-{order}", **more)

    def routes_of_orders(self):
        paths = self.stage.expect(200, "GET", "/openapi.json", listener="admin").json["paths"]
        return [(method.upper(), path) for path in paths if "{order}" in path for method in paths[path] if method != "parameters"]


def test_strangers_recall_nothing(shop):
    answers = shop.for_each_order(lambda order: shop.post(order, "cancel", None, "user:x"))
    assert {answer.code for answer in answers} == {"FORBIDDEN"}
    assert shop.in_memory() == 0
    assert metric(shop.cluster.node(1), 'holdfast_recalls_total{outcome="forbidden"}') >= len(shop.owners)

    routes = shop.routes_of_orders()
    assert len(routes) >= 9, routes
    for (method, path), order in zip(routes, shop.owners):
        for number, headers in enumerate(({}, {"If-Match": '"1"'}, {"If-Match": '"1", "2"'})):
            answer = shop.stage.call(method, path.format(order=order), None if method == "GET" else LINES, who="user:x",
                                     key=f"{number}-{order}", headers=headers)
            statuses = {403} if path.endswith(("cancel", "replace", "exchange")) else {403, 404}
            assert answer.status in statuses and "holdfast-stock" not in answer.headers, (method, path, headers, answer.body)
    unsigned = {"type": "payment.succeeded", "order_id": order, "amount": 250, "currency": "EUR"}
    shop.stage.expect(401, "POST", "/v1/payments/events", unsigned, who="user:x")
    assert shop.in_memory() == 0

    assert shop.post(order, "cancel", None, f"user:{shop.owners[order]}").code == "ORDER_NOT_CANCELLABLE"
    assert shop.in_memory() == 1
    shop.time.forget_orders()


def test_recalled_orders_make_room(shop):
    def refund(order):
        answer = shop.post(order, "refund", {"restock": True}, "admin", listener="admin")
        assert answer.status == 200, answer.body
        return answer.body

    answers = shop.for_each_order(lambda order: shop.post(order, "cancel", None, f"user:{shop.owners[order]}"))
    assert {answer.code for answer in answers} == {"ORDER_NOT_CANCELLABLE"}
    refunds = shop.for_each_order(refund)
    wait_persisted(shop.cluster)
    assert "orders-max" not in shop.cluster.ctl("status", status=None).stdout
    shop.time.forward(60_000)
    for number in range(ORDERS_MAX):
        assert shop.stage.place("new", f"new{number}", f"new{number}").status == 201, number
    assert shop.stage.place("new", "last", "last").code == "CAPACITY"
    assert shop.for_each_order(refund) == refunds
    wait_persisted(shop.cluster)
    shop.cluster.ctl("audit", "--postgres-url", shop.url)


def test_waiting_for_room_fills_no_log(shop):
    """Twelve orders share three free places. Each needs its command, its recall, and its command again."""
    def cancel(order):
        def answer():
            code = shop.stage.call("POST", f"/v1/orders/{order}/cancel", None, who=f"user:{shop.owners[order]}",
                                   key=f"again-{order}").code
            return code != "QUEUE_FULL" and code
        return shop.cluster.wait("the order has had its turn", answer)

    shop.time.forward(NEW_SALE_DAYS * DAY_MS)
    shop.cluster.wait("the unpaid orders have expired", lambda: shop.cluster.ctl_json("sku", "get", "A")["reserved"] == 0)
    shop.time.forget_orders()
    shop.stage.put_sale("later", ["A"])
    for number in range(ORDERS_MAX - 3):
        assert shop.stage.place("later", f"live{number}", f"live{number}").status == 201, number
    commands = 'holdfast_proposals_total{result="ok"}'
    before = metric(shop.cluster.node(1), commands)
    with concurrent.futures.ThreadPoolExecutor(12) as pool:
        assert set(pool.map(cancel, list(shop.owners)[:12])) == {"ORDER_NOT_CANCELLABLE"}
    assert metric(shop.cluster.node(1), commands) - before < 12 * 10


if __name__ == "__main__":
    require_postgres()
    with cluster_with_postgres(BUILD, "--shards", "4", "--orders-max", str(ORDERS_MAX)) as (CLUSTER, _, URL):
        SHOP = Shop(CLUSTER, URL)
        harness.run_tests(globals(), fixture=lambda _name: contextlib.nullcontext(SHOP))
