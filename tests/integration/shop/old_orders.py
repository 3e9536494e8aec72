#!/usr/bin/env python3
"""Orders that have left the nodes' memory are read all the same, from PostgreSQL, with the same body.

Usage: old_orders.py BUILD [TEST]
"""
import time
import unittest

import harness
from clients.metrics import metric
from clients.times import at
from clusters.persisting import cluster_with_postgres
from holdfastctl import REFUSED, UNREACHABLE
from skips import require_postgres
from time_jump import DAY_MS, TimeJump

BUILD = harness.build()
PATIENCE_S = 90  # on a busy machine


class OldOrders(unittest.TestCase):
    def start(self, nodes=1):
        self.cluster, self.server, _ = self.enterContext(cluster_with_postgres(BUILD, "--shards", "4", nodes=nodes))
        self.stage = self.cluster.stage

    def order(self, sale, user, sku="A", quantity=1):
        answer = self.stage.place(sale, user, f"{sale}-{user}-{time.monotonic_ns()}", sku, quantity)
        self.assertEqual(answer.status, 201, answer.body)
        return answer.json["order_id"]

    def get(self, order, who="backend", query=""):
        return self.stage.call("GET", f"/v1/orders/{order}{query}", who=who)

    def in_memory(self):
        """How many orders the leader has."""
        leader = self.cluster.leader()
        return leader.status()["orders"] if leader else None

    def short_sale(self, sale, sku):
        """A sale that is over after forget()."""
        self.cluster.shop(sale, sku, 1000, closes_at=at(3600))

    def forget(self, orders_left):
        """Moves the time past the end of the short sale and past the retention, which is one day."""
        TimeJump(BUILD, self.cluster).forward(2 * DAY_MS)
        self.cluster.wait("the orders of the short sale have left memory", lambda: self.in_memory() == orders_left, PATIENCE_S)

    def test_buyer_who_handed_over_an_order(self):
        """The buyer's status shows the order that they still have, from memory and from PostgreSQL."""
        self.start()
        self.short_sale("old", "A")
        first, second, given = (self.order("old", "ann") for _ in range(3))
        for order in (first, second, given):
            self.assertEqual(self.stage.pay(order, f"evt-{order}", 250).status, 200)
        self.stage.expect(201, "POST", f"/v1/orders/{given}/exchange", {"user_id": "bob"}, who="admin", key="x", listener="admin")

        def status():
            return self.stage.expect(200, "GET", "/v1/sales/old/me?consistency=strong", who="user:ann").json
        me = status()
        self.assertEqual((me["state"], me["order"]["order_id"], me["paid_order_id"]), ("paid", second, first))
        self.forget(orders_left=0)
        me = status()
        self.assertEqual((me["state"], me["order"]["order_id"]), ("paid", second))

    def test_advice_for_a_closed_sale(self):
        """Reopening is advised only while it works."""
        def advice(*words):
            return self.cluster.ctl(*words, status=REFUSED, says="SALE_CLOSED").stderr

        def problem(method, path, body, **more):
            return self.stage.expect(409, method, path, body, who="admin", listener="admin", **more).json

        self.start()
        self.short_sale("old", "A")
        said = advice("sale", "put", "old", "--opens", "2020-01-01T00:00:00Z", "--closes", "2020-01-02T00:00:00Z")
        self.assertIn("with a later time", said)
        self.cluster.ctl("sale", "close", "old", "--yes")
        commands = (("sale", "put", "old", "--closes", "+1h"), ("sale", "resume", "old"),
                    ("order", "place", "old", "--user", "ann", "--line", "A"))
        for command in commands:
            self.assertIn("try: holdfastctl sale reopen old --closes", advice(*command))
        self.assertNotIn("detail", problem("PATCH", "/v1/sales/old", {"title": "Again"}))

        self.forget(orders_left=0)
        for command in (*commands, ("sale", "reopen", "old"), ("sale", "reopen", "old", "--closes", "+1h")):
            said = advice(*command)
            self.assertIn("Choose a new ID", said)
            self.assertNotIn("try:", said)
        later = {"closes_at": "2130-01-01T00:00:00Z"}
        any_version = {"If-Match": "*"}
        for request in (("PATCH", "/v1/sales/old", {"title": "Again"}), ("PATCH", "/v1/sales/old", later),
                        ("POST", "/v1/sales/old/reopen", later), ("PATCH", "/v1/sales/old/offers/A", {"unit_price": 9})):
            self.assertIn("Choose a new ID", problem(*request)["detail"])
        sale = {"currency": "EUR", "opens_at": "2129-01-01T00:00:00Z", **later, "offers": [{"sku": "A", "unit_price": 9}]}
        self.assertIn("choose a new ID", problem("PUT", "/v1/sales/old", sale, key="again", headers=any_version)["detail"])

    def test_one_order(self):
        self.start(nodes=3)
        self.short_sale("old", "A")
        paid, cancelled, refunded = (self.order("old", f"u{i}", quantity=1 + i) for i in range(3))
        self.assertEqual(self.stage.pay(paid, "evt-1", 250).status, 200)
        self.assertEqual(self.stage.pay(refunded, "evt-2", 750).status, 200)
        self.stage.expect(200, "POST", f"/v1/orders/{cancelled}/cancel", who="backend", key="c")
        self.stage.expect(200, "POST", f"/v1/orders/{refunded}/refund", {"restock": True, "reason": "too small"},
                          who="admin", key="r", listener="admin")
        orders = [paid, cancelled, refunded]
        before = {o: self.get(o, query="?consistency=strong") for o in orders}
        self.assertEqual([before[o].json["status"] for o in orders], ["paid", "cancelled", "refunded"])
        printed = {o: self.cluster.ctl("order", "get", o, "-o", "json").stdout for o in orders}
        self.forget(orders_left=0)
        self.cluster.wait_ready()

        for order in orders:
            for _ in range(4):  # each node takes its turn
                answer = self.get(order)
                self.assertEqual((answer.status, answer.body), (200, before[order].body))
                self.assertEqual(answer.headers["etag"], before[order].headers["etag"])
            self.assertEqual(self.get(order, query="?consistency=strong").body, before[order].body)
            self.assertEqual(self.cluster.ctl("order", "get", order, "-o", "json").stdout, printed[order])
        # The rules for callers are the same.
        self.assertEqual(self.get(paid, who="user:u0").status, 200)
        self.assertEqual(self.get(paid, who="user:u1").status, 403)
        # A buyer who looks at the sale long afterwards finds the order.
        for user, state, status in (("u0", "paid", "paid"), ("u1", "closed", "cancelled"), ("nobody", "closed", None)):
            me = self.stage.expect(200, "GET", "/v1/sales/old/me", who=f"user:{user}").json
            self.assertEqual((me["state"], me.get("order", {}).get("status")), (state, status))
        # An order that never was: not there, and the database says so.
        other = paid[:-4] + ("Z" if paid[-4] != "Z" else "Y") + paid[-3:]
        self.assertEqual(self.get(other).status, 404)
        self.assertEqual(self.get("7ZZZZZZZZZZZZ").status, 404)

        self.server.run("crash")
        answer = self.get(paid)
        self.assertEqual((answer.status, answer.code), (503, "ARCHIVE_AWAY"), answer.body)
        self.assertGreaterEqual(int(answer.headers["retry-after"]), 1)
        self.assertIn("cannot be read: ", answer.json["detail"])  # why is for the shop's own people
        answer = self.stage.call("GET", "/v1/sales/old/me", who="user:u0")
        self.assertEqual((answer.status, answer.code), (503, "ARCHIVE_AWAY"), answer.body)
        self.assertNotIn("cannot be read: ", answer.json["detail"])
        done = self.cluster.ctl("order", "get", paid, status=None)
        self.assertEqual((done.returncode, done.stdout), (3, ""))
        self.assertIn("PostgreSQL, which stores archived orders", done.stderr)
        self.assertEqual(self.get("7ZZZZZZZZZZZZ").status, 404)  # of the future: nobody need be asked
        self.cluster.shop("new", "B", 10)
        fresh = self.order("new", "u0", "B")
        self.assertEqual(self.get(fresh, query="?consistency=strong").status, 200)  # what is in memory needs no database
        self.server.run("start")
        self.cluster.wait("every node reads it again", lambda: all(
            self.get(paid).body == before[paid].body for _ in range(6)), PATIENCE_S)

    def test_none_has_left(self):
        """The nodes know that they have every order: what they lack does not exist, whatever PostgreSQL does."""
        self.start()
        self.cluster.shop("now", "A", 10)
        order = self.order("now", "u0")
        unknown = order[:-1] + ("5" if order[-1] != "5" else "4")
        self.cluster.wait("PostgreSQL has them", lambda: metric(self.cluster.node(1), "holdfast_persist_lag_events") == 0,
                          PATIENCE_S)
        self.server.run("crash")
        self.assertEqual((self.get(unknown).status, self.get(order).status), (404, 200))
        for method, path, body in (("POST", "/cancel", None), ("PATCH", "", {"reference": "HS-1"})):
            answer = self.stage.call(method, f"/v1/orders/{unknown}{path}", body, who="backend", key=f"{method}-unknown")
            self.assertEqual((answer.status, answer.code), (404, "NOT_FOUND"), answer.body)
        answer = self.stage.pay(unknown, "evt-unknown", 250)
        self.assertEqual((answer.status, answer.json["outcome"]), (200, "unmatched"), answer.body)
        for who, query, expected in (("user:nobody", "", []), ("user:u0", "", [order]), ("backend", "", [order]),
                                     ("backend", "?status=paid", []), ("backend", "?user_id=nobody", [])):
            answer = self.stage.expect(200, "GET", "/v1/orders" + query, who=who).json
            self.assertEqual(([o["order_id"] for o in answer["items"]], answer.get("next_cursor")), (expected, None), query)

    def pages(self, query, who="backend", limit=None, cursor=None):
        """All orders of a list, page by page."""
        orders, more = [], f"&limit={limit}" if limit else ""
        cursor = f"&cursor={cursor}" if cursor else ""
        while True:
            answer = self.stage.expect(200, "GET", f"/v1/orders?{query}{more}{cursor}", who=who)
            orders += answer.json["items"]
            if "next_cursor" not in answer.json:
                return orders
            cursor = f"&cursor={answer.json['next_cursor']}"

    def test_lists(self):
        """Sales of which one is forgotten, one is in memory, and one begins when the database is away."""
        self.start()
        self.short_sale("old", "A")
        self.cluster.shop("now", "B", 1000, payment_timeout_ms=7 * DAY_MS)
        orders = {}  # in the order in which they are placed
        for i in range(40):
            sale, sku = (("old", "A"), ("now", "B"))[i % 2]
            orders[self.order(sale, f"u{i % 5}", sku)] = (sale, f"u{i % 5}")
        for i, order in enumerate(orders):
            if i % 4 < 2:
                self.assertEqual(self.stage.pay(order, f"evt-{order}", 250).status, 200)
            elif i % 4 == 2:
                self.stage.expect(200, "POST", f"/v1/orders/{order}/cancel", who="backend", key=f"c{order}")
        bodies = {o: self.get(o, query="?consistency=strong").json for o in orders}
        self.forget(orders_left=20)
        newest_first = [bodies[o] for o in reversed(orders)]
        placed = [o["created_at"] for o in reversed(newest_first)]

        def expect(query, matches, **options):
            wanted = [o for o in newest_first if matches(o)]
            for limit in (None, 7, 1):
                self.assertEqual(self.pages(query, limit=limit, **options), wanted, (query, limit))
            return wanted

        for consistency in ("local", "strong"):
            expect(f"consistency={consistency}", lambda o: True)
        self.assertEqual(len(expect("sale_id=old", lambda o: o["sale_id"] == "old")), 20)
        self.assertEqual(len(expect("sale_id=now", lambda o: o["sale_id"] == "now")), 20)
        self.assertEqual(len(expect("user_id=u3", lambda o: o["user_id"] == "u3")), 8)
        expect("", lambda o: o["user_id"] == "u3", who="user:u3")
        expect("user_id=u1&sale_id=now", lambda o: (o["user_id"], o["sale_id"]) == ("u1", "now"))
        expect("status=paid", lambda o: o["status"] == "paid")
        expect("status=cancelled,pending_payment&user_id=u2",
               lambda o: o["user_id"] == "u2" and o["status"] in ("cancelled", "pending_payment"))
        expect(f"from={placed[10]}&to={placed[30]}", lambda o: placed[10] <= o["created_at"] < placed[30])
        expect("sale_id=never", lambda o: False)
        for query, field in (("status=payed", "status"), ("from=yesterday", "from"), ("status=", "status"),
                             (f"from={placed[9]}&to={placed[9]}", "to"), ("cursor=1f", "cursor"), ("cursor=o1", "cursor")):
            answer = self.stage.expect(400, "GET", f"/v1/orders?{query}", who="backend")
            self.assertEqual((answer.code, answer.json["field"]), ("INVALID_REQUEST", f"query:{field}"))
        listed = self.cluster.ctl_json("order", "list", "--all")
        self.assertEqual([o["order_id"] for o in listed], list(reversed(orders)))
        listed = self.cluster.ctl_json("order", "list", "--status", "paid", "--from", placed[10])
        self.assertEqual([o["order_id"] for o in listed],
                         [o["order_id"] for o in newest_first if o["status"] == "paid" and o["created_at"] >= placed[10]])

        # A cursor stays good while orders come and change.
        first = self.stage.expect(200, "GET", "/v1/orders?limit=15", who="backend").json
        late = self.order("now", "u0", "B")
        self.assertEqual(self.stage.call("GET", "/v1/orders?limit=1", who="backend").json["items"][0]["order_id"], late)
        self.assertEqual(self.stage.call("GET", "/v1/orders?limit=1", who="user:u0").json["items"][0]["order_id"], late)
        self.assertEqual(first["items"] + self.pages("", cursor=first["next_cursor"]), newest_first)

        # The database is away: a list has all that memory has, and leads to a 503.
        self.server.run("crash")
        fresh = self.order("now", "u3", "B")
        now = [fresh, late] + [o["order_id"] for o in newest_first if o["sale_id"] == "now"]
        mine = [fresh] + [o["order_id"] for o in newest_first if (o["sale_id"], o["user_id"]) == ("now", "u3")]
        for query, who, expected in (("limit=500", "user:u3", mine), ("limit=500", "backend", now), ("limit=3", "backend", now),
                                     ("sale_id=old", "backend", [])):
            found, cursor = [], ""
            while (answer := self.stage.call("GET", f"/v1/orders?{query}{cursor}", who=who)).status == 200:
                found += [o["order_id"] for o in answer.json["items"]]
                cursor = f"&cursor={answer.json['next_cursor']}"
            self.assertEqual(found, expected)
            self.assertEqual((answer.status, answer.code), (503, "ARCHIVE_AWAY"), answer.body)
            self.assertIn("retry-after", answer.headers)
        for limit in (None, 3):
            self.assertEqual([o["order_id"] for o in self.pages("sale_id=now", limit=limit)], now)
        # All orders of this sale are in memory: its buyers need no database.
        whole = self.stage.expect(200, "GET", "/v1/orders?sale_id=now", who="user:u3").json
        self.assertEqual((len(whole["items"]), "next_cursor" in whole), (5, False))
        done = self.cluster.ctl("order", "list", "--user", "u3", status=UNREACHABLE)
        self.assertIn(fresh, done.stdout)
        self.assertIn("cannot be read", done.stderr)

        # Back again: what that cursor leads to is the rest, each once.
        begun = self.stage.expect(200, "GET", "/v1/orders?limit=2", who="user:u3").json
        self.server.run("start")
        self.cluster.wait("old orders are there again", lambda: self.get(list(orders)[0]).status == 200 and
                          self.stage.call("GET", "/v1/orders?sale_id=old&limit=1", who="backend").json.get("items"), PATIENCE_S)
        rest = self.pages("", who="user:u3", limit=3, cursor=begun["next_cursor"])
        ids = [o["order_id"] for o in begun["items"] + rest]
        self.assertEqual(sorted(ids), sorted([fresh] + [o["order_id"] for o in newest_first if o["user_id"] == "u3"]))


if __name__ == "__main__":
    require_postgres()
    harness.run_unittest(OldOrders)
