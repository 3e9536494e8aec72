#!/usr/bin/env python3
"""A sale's year in compressed time: the cluster's clock jumps by days while it is stopped, and the audit is green at
every step.

Usage: sales_year.py BUILD
"""
import datetime

import harness
from clusters.persisting import cluster_with_postgres, wait_persisted
from faultclock import FaultClock
from skips import require_postgres
from time_jump import DAY_MS

BUILD = harness.build()
PRICE = 250


class Year:
    def __init__(self, cluster, url):
        self.cluster, self.stage, self.url = cluster, cluster.stage, url
        self.node = cluster.nodes[0]
        self.clock = FaultClock(BUILD / "tests/faults/libfaultclock.so", cluster.path(""), "node")
        self.node.environment.update(self.clock.environment)
        self.orders = []

    def audit(self, what):
        wait_persisted(self.cluster, 90)
        self.cluster.ctl("audit", "--postgres-url", self.url)
        print(f"{what}: the sums are right", flush=True)

    def go_to(self, day, orders_in_memory):
        """Replicated time begins at the wall clock of a majority when the nodes start."""
        self.node.stop()
        self.clock.set(wall=int(day * DAY_MS))
        self.node.start()
        self.cluster.wait_ready()
        self.cluster.wait(f"day {day}: {orders_in_memory} orders in memory",
                          lambda: self.node.status()["orders"] == orders_in_memory, 90)

    def order(self, user, quantity):
        answer = self.stage.place("rush", user, f"{user}-{len(self.orders)}", "A", quantity)
        assert answer.status == 201, answer.body
        self.orders.append(answer.json["order_id"])
        return answer.json["order_id"]

    def pay(self, order, event, quantity):
        answer = self.stage.pay(order, event, PRICE * quantity)
        assert answer.status == 200, answer.body
        return self.state(order)

    def refund(self, order, key, **body):
        return self.stage.expect(200, "POST", f"/v1/orders/{order}/refund", body, who="admin", key=key, listener="admin").json

    def refer(self, order, reference):
        self.stage.expect(200, "PATCH", f"/v1/orders/{order}", {"reference": reference}, who="backend")

    def state(self, order):
        return self.stage.expect(200, "GET", f"/v1/orders/{order}?consistency=strong", who="backend").json["status"]

    def stock(self):
        sku = self.stage.expect(200, "GET", "/v1/skus/A?consistency=strong", who="backend").json
        return sku["available"], sku["reserved"], sku["sold"]


def play(year):
    # The rush: 20 orders of two units; the last two are not paid in time. One buyer gets two days to pay.
    closes = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(hours=1)
    year.cluster.shop("rush", "A", 100, closes_at=closes.isoformat(timespec="milliseconds"))
    for i in range(20):
        year.order(f"user-{i}", 2)
    for i, order in enumerate(year.orders[:17]):
        assert year.pay(order, f"evt-{i}", 2) == "paid"
    year.stage.expect(200, "POST", f"/v1/orders/{year.orders[17]}/extend", {"extend_ms": 2 * DAY_MS}, who="admin",
                      key="two-days", listener="admin")
    year.refer(year.orders[17], "invoice 17")
    assert year.stock() == (60, 6, 34), year.stock()
    year.audit("rush")

    # Half a day later there are units left: the sale goes on for an hour.
    year.go_to(0.5, 20)
    # A node serves reads before it has agreed on the time, and orders expire only with the first batch after that.
    year.cluster.wait("the unpaid orders expire", lambda: year.state(year.orders[19]) == "expired", 90)
    states = [year.state(o) for o in year.orders[17:]]
    assert states == ["pending_payment", "expired", "expired"], states
    assert year.pay(year.orders[17], "evt-17", 2) == "paid"
    again = closes + datetime.timedelta(days=0.5, hours=1)
    year.stage.expect(200, "PATCH", "/v1/sales/rush", {"closes_at": again.isoformat(timespec="milliseconds")},
                      who="admin", listener="admin")
    late = year.order("user-late", 2)
    assert year.pay(late, "evt-late", 2) == "paid"
    assert year.stock() == (62, 0, 38), year.stock()
    year.audit("reopened")

    # Everything has left memory, and is there all the same.
    year.go_to(14, 0)
    listed = year.stage.expect(200, "GET", "/v1/orders?sale_id=rush", who="backend").json
    assert [o["order_id"] for o in listed["items"]] == year.orders[::-1] and "next_cursor" not in listed
    assert year.refund(year.orders[0], "return", restock=True, reason="too small")["status"] == "refunded"
    year.refund(year.orders[1], "part", lines=[{"sku": "A", "quantity": 1}], restock=True, reason="one is broken")
    assert year.state(year.orders[1]) == "paid"
    year.refer(year.orders[3], "complaint 3")
    assert year.stock() == (65, 0, 35), year.stock()
    year.audit("returns after 14 days")

    # A transfer that took 40 days finds its units still free; a bank takes money back.
    year.go_to(40, 0)
    assert year.pay(year.orders[18], "evt-transfer", 2) == "paid"
    assert year.refund(year.orders[2], "chargeback", reason="chargeback")["status"] == "refunded"
    assert year.stock()[0] == 63, year.stock()
    year.audit("a transfer after 40 days, a chargeback")

    year.go_to(365, 0)
    states = [year.state(o) for o in year.orders]
    assert states == ["refunded", "paid", "refunded"] + ["paid"] * 16 + ["expired", "paid"], states
    paid = year.cluster.ctl_json("order", "list", "--sale", "rush", "--status", "paid", "--all")
    assert len(paid) == 18
    for order, reference in (year.orders[17], "invoice%2017"), (year.orders[3], "complaint%203"):
        found = year.stage.expect(200, "GET", f"/v1/orders?reference={reference}", who="backend").json["items"]
        assert [o["order_id"] for o in found] == [order], found
    year.audit("a year later")


def main():
    require_postgres()
    with cluster_with_postgres(BUILD, "--shards", "4") as (cluster, _, url):
        play(Year(cluster, url))


if __name__ == "__main__":
    main()
