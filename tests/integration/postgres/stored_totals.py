#!/usr/bin/env python3
"""Extras, payments under way and exchanges in PostgreSQL: rows, events, recalls, a restore's rewind, erasure and pruning.

Usage: stored_totals.py BUILD
"""
import itertools
import json
import re
import unittest

import harness
from clusters.persisting import cluster_with_postgres, wait_persisted
from skips import require_postgres
from time_jump import HOUR_MS, TimeJump

BUILD = harness.build()
PATIENCE_S = 90  # on a busy machine
DELIVERY = {"label": "To Kim's \"flat\" \\ 5 €; 2nd floor", "amount": 490}
VOUCHER = {"label": "Voucher of Kim", "amount": -200}
ROWS = """SELECT to_jsonb(o) - 'from_line', (SELECT jsonb_agg(l ORDER BY line) FROM holdfast.order_lines l WHERE order_id = o.id),
                 (SELECT jsonb_agg(r ORDER BY sequence) FROM holdfast.refunds r WHERE order_id = o.id)
          FROM holdfast.orders o ORDER BY id"""


class StoredTotals(unittest.TestCase):
    """S and M cost 1000, XS 800, and the kit of two M 1500."""

    def setUp(self):
        self.cluster, self.server, self.url = self.enterContext(
            cluster_with_postgres(BUILD, "--shards", "4", "--idempotency-retention", "2s"))
        self.stage, self.keys, self.history = self.cluster.stage, itertools.count(1), []
        for sku in ("XS", "S", "M"):
            self.stage.put_sku(sku, 10)
        self.cluster.ctl("sku", "put", "kit", "--part", "M=2")
        self.cluster.ctl("sale", "put", "spring", "--currency", "EUR", "--opens", "now", "--closes", "+1h",
                         "--pending-payment-timeout", "2h", "--offer", "XS=800,max=9", "--offer", "S=1000,max=9",
                         "--offer", "M=1000,max=9", "--offer", "kit=1500")

    def sql(self, statement):
        return self.server.sql(statement, self.url).splitlines()

    def persisted(self):
        """Waits for the persister, and notes the rows for the rewind."""
        wait_persisted(self.cluster, PATIENCE_S)
        end, *rows = self.sql("BEGIN ISOLATION LEVEL REPEATABLE READ;"
                              f"SELECT max(sequence) || ', ' || max(log_index) FROM holdfast.outbox; {ROWS}; COMMIT")
        self.history.append((end, rows))

    def forgotten(self):
        self.persisted()
        self.cluster.wait("the orders have left memory", lambda: self.cluster.leader().status()["orders"] == 0, PATIENCE_S)

    def call(self, status, method, path, body):
        return self.stage.expect(status, method, path, body, who="admin", key=f"k{next(self.keys)}", listener="admin").json

    def place(self, user, sku, quantity=1, **more):
        return self.call(201, "POST", "/v1/orders", {
            "sale_id": "spring", "user_id": user, "lines": [{"sku": sku, "quantity": quantity}], **more})["order_id"]

    def exchange(self, order, sku, quantity, **more):
        return self.call(201, "POST", f"/v1/orders/{order}/exchange",
                         {"lines": [{"sku": sku, "quantity": quantity}], **more})["order_id"]

    def report(self, kind, order, outcome, **more):
        key = next(self.keys)
        body = json.dumps({"type": f"payment.{kind}", "payment_id": f"pay-{order}", "order_id": order, "currency": "EUR",
                           **({"as_of": 1795363200 + key} if kind == "refunded" else {}), **more}).encode()
        answer = self.stage.expect(200, "POST", "/v1/payments/events", body, headers=self.stage.signature(f"e{key}", body))
        self.assertEqual(answer.json["outcome"], outcome, answer.body)

    def get(self, path):
        return self.stage.expect(200, "GET", f"/v1/{path}", who="admin", listener="admin").json

    def sold(self):
        return [self.get(f"skus/{sku}?consistency=strong")["sold"] for sku in ("XS", "S", "M")]

    def row(self, order, columns):
        self.persisted()
        return self.sql(f"""SELECT {columns} FROM holdfast.orders o JOIN holdfast.order_lines l ON l.order_id = o.id
            WHERE o.id = holdfast.order_id('{order}')""")[0]

    def events(self, order):
        return [json.loads(row) for row in self.sql(f"""SELECT payload || jsonb_build_object('type', type) FROM holdfast.outbox
            WHERE aggregateid = '{order}' ORDER BY sequence""")]

    def audit(self):
        self.persisted()
        self.cluster.ctl("audit", "--postgres-url", self.url)

    def extras_change(self):
        """Returns an order of two S, paid with 2290."""
        order = self.place("kim", "S", 2, extras=[DELIVERY])
        columns = "amount, jsonb_array_length(extras), payment_pending"
        self.assertEqual(self.row(order, columns), "2490|1|")
        self.call(200, "PATCH", f"/v1/orders/{order}", {"extras": [], "note": "by bike"})
        self.assertEqual(self.row(order, columns), "2000||")
        self.report("pending", order, "pending", payment_id="debit")
        self.assertEqual(self.row(order, columns), "2000||t")
        self.report("failed", order, "failed", payment_id="debit")
        self.assertEqual(self.row(order, columns), "2000||")
        self.report("pending", order, "pending")
        self.assertEqual(self.row(order, columns), "2000||t")
        self.report("succeeded", order, "paid", amount=2290, extras=[DELIVERY, VOUCHER])
        self.assertEqual(self.row(order, columns), "2290|2|")
        self.assertEqual([(e["amount"], e.get("goods_amount"), e.get("extras"), e.get("payment_pending"))
                          for e in self.events(order)],
                         [(2490, 2000, [DELIVERY], None), (2000, None, None, None), (2000, None, None, True),
                          (2000, None, None, None), (2000, None, None, True), (2290, 2000, [DELIVERY, VOUCHER], None)])
        return order

    def first_exchange(self, first):
        second = self.exchange(first, "M", 2)
        columns = "status, amount, refunded_amount, refunded, restocked, holdfast.order_id_text({})"
        self.assertEqual(self.row(first, columns.format("replaced_by")), f"paid|2290|0|2||{second}")
        self.assertEqual(self.row(second, columns.format("paid_with")), f"paid|0|0|0||{first}")
        old, (new,) = self.events(first)[-1], self.events(second)
        self.assertEqual((old["type"], old["replaced_by"], old["refunded_now"], old["lines"][0]["refunded_now"]),
                         ("order.exchanged", second, 0, 2))
        self.assertEqual((new["type"], new["status"], new["version"], new["paid_with"], new["goods_amount"]),
                         ("order.exchange_placed", "paid", 1, first, 2000))
        self.assertEqual(self.sql("SELECT count(*) FROM holdfast.refunds"), ["0"])
        return second

    def missing_units(self, *orders):
        """The kit and the newest order of an exchange hold two M each."""
        self.cluster.ctl("sku", "write-off", "M", "9", "--reason", "flood", "--yes")
        self.assertEqual([(o["order_id"], o["units"], o["missing"]) for o in self.get("skus/M/missing")["items"]],
                         [(orders[0], 2, 2), (orders[1], 2, 1)])
        self.cluster.ctl("sku", "adjust", "M", "+9")

    def chargeback_is_won(self, first, newest):
        self.forgotten()
        self.report("refunded", first, "refunded", refunded_amount=2290)
        self.assertEqual([self.row(o, "status, refunded_amount") for o in (first, newest)], ["refunded|2290", "refunded|0"])
        self.assertEqual(self.sold(), [0, 0, 2])
        self.forgotten()
        self.report("refunded", first, "refunded", refunded_amount=360)
        self.assertEqual([self.row(o, "status, refunded_amount, refunded") for o in (first, newest)], ["paid|360|2", "paid|0|0"])
        self.assertEqual(self.sold(), [2, 0, 2])
        self.assertEqual(self.events(newest)[-1]["lines"][0]["refunded_now"], -2)
        self.assertEqual([r["lines"] for r in self.get(f"orders/{newest}/payments")["refunds"]],
                         [[{"sku": "XS", "quantity": 2}], [{"sku": "XS", "quantity": -2}]])

    def rewind(self):
        """A cluster that is restored to any earlier moment finds the rows of then."""
        for end, rows in dict(self.history).items():
            self.assertEqual(self.sql(f"""BEGIN; SELECT FROM holdfast.adopt((SELECT cluster_id FROM holdfast.cluster),
                gen_random_uuid(), {end}, '{{0, 0, 0, 0}}') WHERE events < 0; {ROWS}; ROLLBACK"""), rows, end)

    def traces(self, user):
        """The rows of all tables that name the user."""
        tables = self.sql("""SELECT oid::regclass FROM pg_class
            WHERE relnamespace = 'holdfast'::regnamespace AND relkind IN ('r', 'p') AND NOT relispartition""")
        return self.sql(" UNION ALL ".join(f"SELECT '{table}' || t::text FROM {table} t WHERE t::text ~* '\\m{user}\\M'"
                                           for table in tables))

    def erase_user(self, user):
        self.forgotten()
        self.assertNotEqual(self.traces(user), [])
        self.cluster.wait("the cluster has forgotten the user", lambda: self.cluster.ctl_succeeds(
            "user", "erase", user, "--yes", "--postgres-url", self.url), PATIENCE_S)
        self.assertEqual(self.traces(user), [])
        self.assertNotRegex(self.cluster.ctl("audit-log", "-o", "json").stdout, rf"(?i)\b{user}\b")

    def erase(self, first, newest):
        self.call(200, "POST", f"/v1/orders/{newest}/refund", {"amount": 10, "reason": "Kim complained"})
        self.erase_user("kim")
        self.assertEqual(self.get(f"orders/{first}")["extras"], [{**x, "label": "erased"} for x in (DELIVERY, VOUCHER)])
        self.assertEqual(self.get(f"orders/{newest}")["user_id"], "lee")
        refund = self.call(200, "POST", f"/v1/orders/{newest}/refund", {"lines": [{"sku": "XS", "quantity": 1}], "restock": True})
        self.assertEqual(refund["refunded_now"], 720)
        self.assertEqual([self.row(o, "refunded_amount, refunded") for o in (first, newest)], ["1090|2", "0|1"])
        self.erase_user("lee")

    def prune(self):
        page = (harness.ROOT / "docs/reference/sql-schema.md").read_text(encoding="utf-8")
        extras, revenue = (q for q in re.findall(r"^```sql\n(.*?)^```$", page, re.M | re.S) if "sale_id = 'spring'" in q
                           and "to_ship" not in q)
        self.assertEqual((self.sql(extras), self.sql(revenue)), (["erased|EUR|290"], ["EUR|2700"]))
        to_ship, = (q for q in re.findall(r"^```sql\n(.*?)^```$", page, re.M | re.S) if "AS to_ship" in q)
        self.assertEqual([row.split("|")[2:] for row in self.sql(to_ship)], [["kit", "1"], ["XS", "1"]])
        self.forgotten()
        self.sql("""UPDATE holdfast.orders
                        SET created_at = created_at - interval '11 y', changed_at = changed_at - interval '11 y';
                    UPDATE holdfast.outbox SET created_at = created_at - interval '100 days'""")
        self.cluster.ctl("outbox", "prune", "--older-than", "90d", "--yes", "--postgres-url", self.url)
        self.cluster.ctl("order", "prune", "--older-than", "10y", "--yes", "--postgres-url", self.url)
        self.assertEqual((self.sql("SELECT id FROM holdfast.orders"), self.sql(revenue)), ([], ["EUR|2700"]))
        self.assertEqual(sorted(self.sql("SELECT sku, sum(quantity - refunded) FROM holdfast.pruned_lines GROUP BY 1")),
                         ["M|0", "S|0", "XS|1", "kit|1"])
        self.cluster.ctl("audit", "--postgres-url", self.url)

    def test_life_of_an_order(self):
        first = self.extras_change()
        second = self.first_exchange(first)
        kit = self.place("max", "kit")
        self.report("succeeded", kit, "paid", amount=1500)
        in_memory = [self.get(f"orders/{o}?consistency=strong") for o in (kit, second, first)]
        self.assertEqual(self.get(f"orders/{second}/payments")["paid_with"], first)
        TimeJump(BUILD, self.cluster).forward(2 * HOUR_MS)  # past the end of the sale
        self.forgotten()
        self.assertEqual([self.get(f"orders/{o}") for o in (kit, second, first)], in_memory)
        self.assertEqual(self.get("orders?sale_id=spring")["items"], in_memory)
        self.assertEqual(self.get(f"orders/{second}/payments")["paid_with"], first)
        self.cluster.ctl("order", "payments", second, says=f"are on order {first}")
        self.missing_units(kit, second)

        newest = self.exchange(second, "XS", 2, user_id="lee")  # 400 cheaper, less a tenth for the voucher
        columns = "refunded_amount, refunded, reason, holdfast.order_id_text(replaced_by)"
        self.assertEqual([self.row(o, columns) for o in (first, second)], [f"360|2|exchange|{newest}", f"0|2||{newest}"])
        self.chargeback_is_won(first, newest)
        self.audit()
        self.rewind()
        self.erase(first, newest)
        self.audit()
        self.prune()


if __name__ == "__main__":
    require_postgres()
    harness.run_unittest(StoredTotals)
