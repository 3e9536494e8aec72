#!/usr/bin/env python3
"""Clusters without PostgreSQL: told so, they go on selling, and say honestly what they have forgotten.

Usage: no_database.py BUILD [TEST]
"""
import datetime
import time
import unittest

import harness
from cluster import Cluster
from holdfastctl import REFUSED
from private_pg import PrivatePostgres
from time_jump import HOUR_MS, TimeJump

BUILD = harness.build()


class NoDatabase(unittest.TestCase):
    def start(self, *options):
        self.cluster = self.enterContext(Cluster(BUILD, nodes=1, node_options=[
            "--events-max", "64", "--orders-max", "32", "--idempotency-retention", "1s", *options]))

    def database(self, *which):
        return self.cluster.ctl_json("cluster", "database", *which)["database"]

    def sinks(self, status):
        return self.cluster.stage.expect(status, "GET", "/v1/sinks", who="viewer", listener="admin").json

    def place(self, sale, number):
        return self.cluster.stage.place(sale, "u", f"{sale}-{number}")

    def orders(self, query: str = "") -> list[str]:
        """Ids on all pages."""
        ids, cursor = [], ""
        while cursor is not None:
            page = self.cluster.stage.expect(200, "GET", f"/v1/orders?limit=7{query}{cursor}", who="backend").json
            ids += [order["order_id"] for order in page["items"]]
            cursor = f"&cursor={page['next_cursor']}" if page.get("next_cursor") else None
        return ids

    def test_sells_on_and_forgets_the_oldest(self):
        self.start()
        self.assertEqual(self.database(), "postgresql")
        end = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(hours=1)
        self.cluster.shop("old", "A", 1000, closes_at=end.isoformat(timespec="milliseconds"), payment_timeout_ms=1000)
        self.assertIn("this node has no postgres-url", self.sinks(503)["detail"])
        self.assertEqual(self.database("none", "--yes"), "none")
        self.assertEqual(self.sinks(200)["items"], [])
        first = self.place("old", "first").json["order_id"]
        for i in range(100):  # 200 events: a queue of 64 would have been full long ago
            answer = self.place("old", i)
            if answer.status != 201:
                self.assertEqual((answer.status, answer.code), (503, "CAPACITY"), answer.body)  # of orders
                break
        else:
            self.fail("32 orders fit, not 100")
        self.cluster.wait("all orders have expired", lambda: not self.orders("&status=pending_payment"))
        TimeJump(BUILD, self.cluster).forward(2 * HOUR_MS)  # past the end of the sale and its retention
        self.cluster.stage.put_sale("new", ["A"], orders_per_user_max=100)
        for i in range(20):
            answer = self.place("new", i)
            while answer.code == "CAPACITY":  # room is made a batch later
                time.sleep(0.05)
                answer = self.place("new", i)
            self.assertEqual(answer.status, 201, answer.body)
        listed = self.orders()
        self.assertEqual(listed, sorted(listed, reverse=True))
        self.assertNotIn(first, listed)
        self.assertEqual((listed[0], len(self.orders("&sale_id=new"))), (answer.json["order_id"], 20))
        for answer in (self.cluster.stage.call("GET", f"/v1/orders/{first}", who="backend"),
                       self.cluster.stage.call("POST", f"/v1/orders/{first}/cancel", who="backend", key="c")):
            self.assertEqual((answer.status, answer.code), (404, "NOT_FOUND"), answer.body)
            self.assertIn("This cluster has no database, and removes finished orders", answer.json["detail"])
        for path in ("/v1/skus/A/changes", "/v1/sales/new/changes"):
            changes = self.cluster.stage.call("GET", path, who="backend")
            self.assertEqual((changes.status, changes.code), (501, "UNSUPPORTED"), changes.body)
            self.assertIn("stored in PostgreSQL, and this cluster has no database.", changes.json["detail"])
        self.cluster.ctl("cluster", "database", "postgresql", "--yes", status=REFUSED, says="a database cannot be added now")
        self.cluster.ctl("audit", "--no-postgres")

    def test_refused_where_one_is_configured(self):
        server = self.enterContext(PrivatePostgres())
        self.start("--postgres-url", server.migrated_database(BUILD), "--shards", "4")
        self.cluster.ctl("cluster", "database", "none", "--yes", status=REFUSED, says="has a postgres-url")
        self.assertEqual(self.database(), "postgresql")


if __name__ == "__main__":
    harness.run_unittest(NoDatabase)
