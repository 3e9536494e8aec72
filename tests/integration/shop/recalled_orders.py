#!/usr/bin/env python3
"""Orders that left memory come back from PostgreSQL when something happens to them: refunds and payments weeks later.

Usage: recalled_orders.py BUILD [TEST]
"""
import concurrent.futures
import json
import time
import unittest

import harness
from clients.metrics import metric
from clients.times import at
from clusters.persisting import cluster_with_postgres, wait_persisted
from skips import require_postgres
from time_jump import DAY_MS, HOUR_MS, TimeJump

BUILD = harness.build()
PATIENCE_S = 90  # on a busy machine


class RecalledOrders(unittest.TestCase):
    def start(self, nodes, *options):
        self.cluster, self.server, self.url = self.enterContext(
            cluster_with_postgres(BUILD, "--shards", "4", *options, nodes=nodes))
        self.time = TimeJump(BUILD, self.cluster)

    def short_sale(self, units, **changes):
        """A sale that is over after forget()."""
        self.cluster.shop("old", "A", units, closes_at=at(3600), **changes)

    def order(self, user, quantity=1):
        answer = self.cluster.stage.place("old", user, f"{user}-{time.monotonic_ns()}", "A", quantity)
        self.assertEqual(answer.status, 201, answer.body)
        return answer.json

    def refund(self, order, key=None):
        return self.cluster.stage.call("POST", f"/v1/orders/{order}/refund", {"restock": True, "reason": "too small"},
                                       who="admin", key=key or f"refund-{order}", listener="admin")

    def get(self, order):
        return self.cluster.stage.expect(200, "GET", f"/v1/orders/{order}?consistency=strong", who="backend").json

    def stock(self):
        sku = self.cluster.stage.expect(200, "GET", "/v1/skus/A?consistency=strong", who="backend").json
        return sku["available"], sku["reserved"], sku["sold"]

    def forget(self):
        """Moves the time past the end of the sale and past the retention, which is one day."""
        self.time.forward(2 * DAY_MS)
        self.wait_until_forgotten()

    def wait_until_forgotten(self):
        def empty():
            leader = self.cluster.leader()
            return leader is not None and leader.status()["orders"] == 0
        self.cluster.wait("the orders have left memory", empty, PATIENCE_S)

    def audit(self):
        wait_persisted(self.cluster, PATIENCE_S)
        self.cluster.ctl("audit", "--postgres-url", self.url)

    def test_refund_payment_and_a_database_that_is_away(self):
        self.start(nodes=1)
        self.short_sale(100, late_payment="accept_if_available")
        paid, late, third = (self.order(f"u{i}", quantity=2) for i in range(3))
        for order, event in ((paid, "evt-1"), (third, "evt-3")):
            self.assertEqual(self.cluster.stage.pay(order["order_id"], event, order["amount"]).status, 200)
        self.time.forward(DAY_MS)
        self.cluster.wait("the unpaid order has expired", lambda: self.stock() == (96, 0, 4))
        self.forget()
        self.assertEqual(self.stock(), (96, 0, 4))

        answer = self.refund(paid["order_id"])
        self.assertEqual((answer.status, answer.json["status"]), (200, "refunded"), answer.body)
        self.assertEqual(self.stock(), (98, 0, 2))
        again = self.refund(paid["order_id"])
        self.assertEqual((again.status, again.body), (200, answer.body))
        self.assertEqual(self.refund(paid["order_id"], "another").status, 409)
        self.assertEqual(self.stock(), (98, 0, 2))

        answer = self.cluster.stage.pay(late["order_id"], "evt-2", late["amount"])
        self.assertEqual((answer.status, self.get(late["order_id"])["status"]), (200, "paid"), answer.body)
        self.assertEqual(self.stock(), (96, 0, 4))
        unknown = late["order_id"][:-4] + "ZZZ" + late["order_id"][-1:]
        self.assertEqual(self.refund(unknown).status, 404)
        self.audit()

        self.server.run("crash")
        answer = self.refund(third["order_id"])
        self.assertEqual((answer.status, answer.code), (503, "ARCHIVE_AWAY"), answer.body)
        self.assertGreaterEqual(int(answer.headers["retry-after"]), 1)
        self.assertEqual(self.refund(unknown, "again").status, 404)  # known by now
        self.server.run("start")
        answer = self.cluster.wait("the refund works", lambda: (lambda a: a if a.status == 200 else None)(
            self.refund(third["order_id"])), PATIENCE_S)
        self.assertEqual(answer.json["status"], "refunded")
        self.assertEqual(self.stock(), (98, 0, 2))
        self.audit()
        self.forget()  # once more, and without a trace
        self.assertEqual(self.stock(), (98, 0, 2))
        answer = self.refund(paid["order_id"], "third")
        self.assertEqual((answer.status, answer.json.get("order_status")), (409, "refunded"), answer.body)
        self.audit()

    def test_limits_and_the_next_sale_a_day_later(self):
        self.start(nodes=1)
        stage = self.cluster.stage
        stage.put_sku("A", 5)
        stage.put_sale("old", ["A"], orders_per_user_max=1, closes_at=at(3 * 3600), late_payment="accept_if_available")
        greedy, honest, last = (self.order(user) for user in ("greedy", "honest", "last"))
        self.time.forward(2 * HOUR_MS)
        self.cluster.wait("the orders have expired", lambda: self.stock() == (5, 0, 0))
        paid = {user: self.order(user) for user in ("greedy", "giver", "owner", "other")}
        for user, order in paid.items():
            self.assertEqual(stage.pay(order["order_id"], f"evt-{user}", order["amount"]).status, 200)
        self.forget()

        def pay_late(order):
            answer = stage.pay(order["order_id"], f"late-{order['order_id']}", order["amount"])
            self.assertEqual(answer.status, 200, answer.body)
            return self.get(order["order_id"])["status"]

        def hand_over(user):
            return stage.call("POST", f"/v1/orders/{paid['giver']['order_id']}/exchange", {"user_id": user}, who="admin",
                              key=f"to-{user}", listener="admin")

        self.cluster.ctl("sku", "adjust", "A", "+10")
        stage.put_sale("next", ["A"], opens_at=at(30 * 86400), closes_at=at(31 * 86400))
        self.assertEqual([pay_late(order) for order in (greedy, honest, last)], ["refund_due", "paid", "refund_due"])
        self.assertEqual(self.stock(), (10, 0, 5))
        self.assertEqual(hand_over("owner").code, "ORDER_LIMIT_REACHED")
        self.assertEqual(hand_over("newcomer").json["status"], "paid")
        self.audit()
        self.forget()
        self.cluster.wait("no user stays in memory", lambda: metric(self.cluster.node(1), "holdfast_users") == 0)

    def test_a_users_totals_do_not_scan_the_newest_sale(self):
        """PostgreSQL's statistics know only earlier sales, in which each user has several orders."""
        def scans(column):
            return int(self.server.sql("SELECT sum(idx_scan) FROM pg_stat_user_indexes"
                                       f" WHERE indexrelname LIKE 'orders%{column}%'", self.url))

        self.start(nodes=1)
        wait_persisted(self.cluster)
        self.server.sql("""
            INSERT INTO holdfast.orders (id, shard, status, version, amount, created_at, pay_by, changed_at, created_index,
                                         changed_index, currency, user_id, sale_id)
            SELECT n, n % 4, 'paid', 2, 1, now(), now(), now(), 1, 1, 'EUR', n % 1000, 'earlier' FROM generate_series(1, 8000) n;
            ANALYZE holdfast.orders""", self.url)
        self.short_sale(2, late_payment="accept_if_available")
        late = self.order("late")
        self.order("other")
        self.time.forward(DAY_MS)
        self.cluster.wait("the orders have expired", lambda: self.stock() == (2, 0, 0))
        self.forget()
        self.assertEqual(self.cluster.stage.pay(late["order_id"], "late", late["amount"]).json["outcome"], "paid")
        self.cluster.node(1).stop()  # a session reports its statistics when it ends
        self.cluster.wait("the statistics", lambda: scans("user_id") + scans("sale_id") > 0)
        self.assertEqual(scans("sale_id"), 0)

    def test_dispute_won_weeks_later(self):
        """A chargeback after the order has left memory, and its end after it has left once more. Its units count as sold again
        then."""
        # No restart: one process recalls the order several times.
        self.start(1, "--idempotency-retention", "2s")
        self.short_sale(100)
        order = self.order("u", quantity=2)
        order_id, amount = order["order_id"], order["amount"]
        self.cluster.wait("the end of the sale is accepted", lambda: self.cluster.ctl_succeeds(  # one that has passed is refused
            "sale", "put", "old", "--closes", "+1s"))
        self.assertEqual(self.cluster.stage.pay(order_id, "evt-1", amount).status, 200)

        def went_back(total, second):
            named = {} if second in (2, 3) else {"order_id": order_id}
            body = json.dumps({"type": "payment.refunded", "payment_id": "evt-1", **named, "currency": "EUR",
                               "refunded_amount": total, "as_of": 1795363200 + second}).encode()
            stage = self.cluster.stage
            answer = stage.call("POST", "/v1/payments/events", body, headers=stage.signature(f"evt-{second}", body))
            self.assertEqual((answer.status, answer.json["outcome"]), (200, "refunded"), answer.body)
            return answer.json["status"], answer.json["refunded_amount"]

        for second, total, status in ((2, amount, "refunded"), (3, 0, "paid"), (4, 1, "paid"), (5, amount, "refunded"),
                                      (6, 1, "paid")):
            self.wait_until_forgotten()
            self.assertEqual(went_back(total, second), (status, total))
            self.assertEqual(self.stock(), (98, 0, 2 if status == "paid" else 0))
            self.audit()

        def restockable():
            """Of the order itself, and in a list."""
            found = self.cluster.stage.expect(200, "GET", "/v1/orders?user_id=u&consistency=strong", who="backend").json["items"]
            return [o["lines"][0].get("restockable") for o in (self.get(order_id), *found)]
        went_back(amount, 7)
        self.wait_until_forgotten()
        self.assertEqual(restockable(), [2, 2])
        self.cluster.ctl("order", "refund", order_id, "--line", "A=1", "--amount", "0", "--restock")
        self.assertEqual(restockable(), [1, 1])
        self.wait_until_forgotten()
        self.assertEqual((restockable(), self.stock()), ([1, 1], (99, 0, 0)))

    def test_leader_killed_in_the_middle(self):
        self.start(nodes=3)
        self.short_sale(1000)
        orders = [self.order(f"u{i}") for i in range(60)]
        for i, order in enumerate(orders):
            self.assertEqual(self.cluster.stage.pay(order["order_id"], f"evt-{i}", order["amount"]).status, 200)
        self.forget()

        def insist(order):
            end = time.monotonic() + PATIENCE_S
            while time.monotonic() < end:
                answer = self.refund(order["order_id"])
                if answer.status == 200:
                    return answer.json["status"]
                self.assertIn(answer.status, (503, 504), answer.body)
                time.sleep(0.05)
            return None

        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            answers = [pool.submit(insist, o) for o in orders]
            answers[5].result()
            self.cluster.leader().kill()
            self.assertEqual({a.result() for a in answers}, {"refunded"})
        self.assertEqual(self.stock(), (1000, 0, 0))
        for node in self.cluster.nodes:
            if not node.running():
                node.start()
        self.cluster.wait_ready()
        self.assertEqual(len(set(self.cluster.digests().values())), 1)
        self.audit()


if __name__ == "__main__":
    require_postgres()
    harness.run_unittest(RecalledOrders)
