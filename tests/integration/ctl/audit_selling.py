#!/usr/bin/env python3
"""holdfastctl audit while the shop sells, with two databases: it is green, and it finds differences in PostgreSQL.

Buyers order throughout. In addition, the audit reaches PostgreSQL through a proxy that stops it before each of its
snapshots. What a test does there happens after the engine was read and is part of the snapshot, on every machine.

Usage: audit_selling.py BUILD [TEST]
"""
import contextlib
import itertools
import json
import pathlib
import re
import socket
import tempfile
import threading
import unittest

import harness
from cluster import Cluster, Load
from holdfastctl import FAILURE, OK
from private_pg import PrivatePostgres
from skips import require_postgres

BUILD = harness.build()


class Proxy:
    """Forwards a Unix socket to PostgreSQL's, and runs the next of `steps` before a snapshot begins."""

    def __init__(self, url, stack):
        self.host = re.search(r"host=(\S+)", url)[1]
        self.folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="hf-proxy-", dir="/tmp"))
        self.target = next(p for p in pathlib.Path(self.host).glob(".s.PGSQL.*") if p.is_socket())
        self.listener = stack.enter_context(socket.socket(socket.AF_UNIX))
        self.listener.bind(f"{self.folder}/{self.target.name}")
        self.listener.listen()
        self.steps, self.errors = [], []
        threading.Thread(target=self.accept, daemon=True).start()

    def url(self, url):
        return url.replace(self.host, self.folder)

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client, server = self.listener.accept()[0], socket.socket(socket.AF_UNIX)
                server.connect(str(self.target))
                for ends in ((client, server), (server, client)):
                    threading.Thread(target=self.forward, args=ends, daemon=True).start()

    def forward(self, source, sink):
        with source, contextlib.suppress(OSError):
            while data := source.recv(65536):
                if b"REPEATABLE READ" in data and self.steps:
                    try:
                        self.steps.pop(0)()
                    except AssertionError as error:
                        self.errors.append(error)
                sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)


class AuditWhileSelling(unittest.TestCase):
    names = (f"name-{n}" for n in itertools.count())

    @classmethod
    def setUpClass(cls):
        stack = cls.enterClassContext(contextlib.ExitStack())
        cls.server = stack.enter_context(PrivatePostgres())
        cls.urls = [cls.server.database(name) for name in ("one", "two")]
        cls.proxy = Proxy(cls.server.url, stack)
        cls.cluster = Cluster(BUILD, nodes=1)
        cls.direct = cls.database_options("direct", cls.urls)
        cls.proxied = cls.database_options("proxied", [cls.proxy.url(url) for url in cls.urls])
        cls.cluster.node_options += [*cls.direct, "--shards", "4", "--idempotency-retention", "1s"]
        cls.ctl("migrate", "up", *cls.direct)
        stack.enter_context(cls.cluster)
        cls.cluster.shop("rush", "A", 10000000, payment_timeout_ms=1000)  # its orders keep expiring
        cls.cluster.shop("shop", "B", 1000)
        cls.wait_persisted()
        cls.ctl("shard", "move", "2-3", "--to", "b", *cls.direct)
        with Load(cls.cluster, "rush", "A", pause_s=0) as load:
            load.wait_for(1100)  # three pages
        stack.enter_context(Load(cls.cluster, "rush", "A", threads=4, pause_s=0.02))

    @classmethod
    def database_options(cls, name, urls):
        file = pathlib.Path(cls.cluster.path(f"{name}.servers"))
        file.write_text(f"b {urls[1]}\n", encoding="utf-8")
        return ["--postgres-url", urls[0], "--postgres-servers-file", str(file)]

    @classmethod
    def ctl(cls, *words):
        return cls.cluster.ctl_json(*words)

    @classmethod
    def wait_persisted(cls):
        """Until PostgreSQL has the events so far."""
        def status():
            return cls.cluster.ctl_json("persist", "status", status=None)
        end = status()["events_next"]
        cls.cluster.wait("the events are in PostgreSQL", lambda: status()["events_first"] >= end)

    def sql(self, statement):
        return "".join(self.server.sql(statement, url) for url in self.urls)

    def place(self, sale="shop", sku="B"):
        return self.ctl("order", "place", sale, "--user", next(self.names), "--line", f"{sku}=3")["order_id"]

    def paid(self, *where):
        order = self.place(*where)
        self.ctl("order", "pay", order)
        return order

    def prune(self):
        self.sql("UPDATE holdfast.outbox SET created_at = created_at - interval '2 days'")
        self.ctl("outbox", "prune", "--older-than", "1d", "--yes", *self.direct)

    def audit(self, status, *steps):
        """Runs the first step before the first database's snapshot, and so on. Returns the checks that failed."""
        self.proxy.steps = [lambda step=step: (step(), self.wait_persisted()) for step in steps]
        verdicts = self.cluster.ctl_json("audit", *self.proxied, status=status, timeout=120)
        self.assertEqual((self.proxy.errors, self.proxy.steps), ([], []))
        self.assertEqual([v for v in verdicts if v["ok"] is None and v["check"] != "stock equal"], [])
        self.assertIn("stock by SKU", [v["check"] for v in verdicts])
        return {v["check"] for v in verdicts if v["ok"] is False}

    def prepare_changes(self):
        """Returns a step that changes orders, stock and eligibilities in many ways."""
        pending = [self.place() for _ in range(4)]
        paid = [self.paid() for _ in range(2)]
        revoked, sku = next(self.names), next(self.names)
        self.ctl("order", "refund", paid[0], "--line", "B=1")
        self.ctl("eligibility", "grant", "shop", revoked)

        def step():
            self.ctl("order", "pay", pending[0])
            self.ctl("order", "refund", pending[0], "--line", "B=2", "--restock")
            self.ctl("order", "set", pending[0], "--note", "ring twice")
            self.ctl("order", "cancel", pending[1])
            self.ctl("order", "extend", pending[2], "--for", "1m")
            self.ctl("order", "set", pending[2], "--reference", next(self.names))
            self.ctl("order", "replace", pending[3], "--line", "B=2")
            self.ctl("order", "refund", paid[0])
            self.ctl("order", "refund", paid[1], "--amount", "10")
            self.ctl("sku", "adjust", "B", "7")
            self.cluster.shop(sku, sku, 5)
            self.paid(sku, sku)
            self.ctl("eligibility", "revoke", "shop", revoked)
            self.ctl("eligibility", "grant", "shop", next(self.names))
        return step

    def test_changes_between_the_readings(self):
        self.audit(OK, self.prepare_changes(), self.prepare_changes())

    def open_sale_of_kits(self, *options):
        """Returns a new sale, and its SKUs: two sizes, of which the second is cheaper, and a kit of both."""
        sale, large, small, kit = (next(self.names) for _ in range(4))
        for sku in (large, small):
            self.cluster.stage.put_sku(sku, 100)
        self.ctl("sku", "put", kit, "--part", large, "--part", f"{small}=2")
        self.ctl("sale", "put", sale, "--currency", "EUR", "--opens=-1h", "--closes", "+1h", "--pending-payment-timeout", "1h",
                 *(f"--offer={sku}={price},max=9" for sku, price in ((large, 300), (small, 200), (kit, 300))), *options)
        return sale, large, small, kit

    def hand_over(self, order, *options):
        """To a user on the other server."""
        def is_on_b(user):
            return int(self.server.sql(f"SELECT holdfast.shard('{user}', 4)", self.urls[0])) >= 2
        was_on_b = is_on_b(self.ctl("order", "get", order)["user_id"])
        user = next(name for name in self.names if is_on_b(name) != was_on_b)
        return self.ctl("order", "exchange", order, "--user", user, "--waive-difference", *options)["order_id"]

    def report(self, kind, order, **members):
        stage = self.cluster.stage
        body = json.dumps({"type": f"payment.{kind}", "order_id": order, "payment_id": f"pay-{order}", "currency": "EUR",
                           **members}).encode()
        answer = stage.call("POST", "/v1/payments/events", body, headers=stage.signature(next(self.names), body))
        self.assertNotIn(answer.json["outcome"], ("ignored", "rejected"), answer.body)

    def prepare_exchanges(self):
        """Returns a step with extras, payments under way, exchanges, a dispute that is won, and a new kit."""
        sale, large, small, kit = self.open_sale_of_kits()
        first, changed, debit, disputed = (self.place(sale, sku) for sku in (large, kit, kit, kit))
        self.report("succeeded", disputed, amount=900)
        self.hand_over(disputed)
        self.report("refunded", disputed, refunded_amount=900, as_of=1795363200)

        def step():
            self.report("pending", first)
            self.report("succeeded", first, amount=950, extras=[{"label": 'Tax "é"', "amount": 50}])
            middle = self.hand_over(first, "--line", f"{small}=3", "--no-restock")
            newest = self.hand_over(middle, "--line", f"{small}=0", "--line", f"{kit}=2")
            self.ctl("order", "refund", newest, "--line", kit, "--restock")
            self.ctl("order", "set", changed, "--extra", "Delivery=490", "--extra", "Voucher=-100")
            self.ctl("order", "set", self.hand_over(changed), "--extra", "")
            self.report("pending", debit)
            self.report("refunded", disputed, refunded_amount=0, as_of=1795363201)
            pack = next(self.names)
            self.ctl("sku", "put", pack, "--part", f"{large}=4")
            self.ctl("sale", "put", sale, "--offer", f"{pack}=100,max=3")
            self.paid(sale, pack)
        return step

    def test_exchanges_and_kits_between_the_readings(self):
        self.audit(OK, self.prepare_exchanges(), self.prepare_exchanges())
        self.audit(OK)

    def tamper(self, order, column, value, check, detail):
        """With this value in a column of the order, the check must fail and name the reason."""
        table, key = ("order_lines", "order_id") if column in ("refunded", "sku") else ("orders", "id")
        where = f"WHERE {key} = holdfast.order_id('{order}')"
        self.wait_persisted()
        before = self.sql(f"SELECT quote_nullable({column}) FROM holdfast.{table} {where}")
        self.sql(f"UPDATE holdfast.{table} SET {column} = {value} {where}")
        try:
            verdicts = self.cluster.ctl_json("audit", *self.direct, status=None)
        finally:
            self.sql(f"UPDATE holdfast.{table} SET {column} = {before} {where}")
        wrong = {v["check"]: v["detail"] for v in verdicts if v["ok"] is False}
        self.assertIn(detail, wrong.get(check, ""), (column, wrong))

    def test_differences_in_extras_and_kits(self):
        sale, large, small, kit = self.open_sale_of_kits()
        order = self.place(sale, large)
        self.ctl("order", "set", order, "--extra", "Delivery=490")
        self.tamper(order, "extras", """jsonb_set(extras, '{0,label}', '"Tax"')""", "orders row by row", order)
        self.tamper(order, "payment_pending", "true", "orders row by row", order)
        self.tamper(order, "sku", f"'{kit}'", "stock by SKU", f"{small}: reserved 0, sold 0 in the engine, 6 and 0")

    def test_differences_in_exchanges_that_only_postgresql_has(self):
        sale, large, _, kit = self.open_sale_of_kits()
        first = self.place(sale, kit)
        self.cluster.wait("the sale gets an end that is still ahead",
                          lambda: self.cluster.ctl_succeeds("sale", "put", sale, "--closes", "+1s"))
        self.ctl("order", "pay", first, "--extra", "Delivery=490")
        middle = self.hand_over(first, "--line", f"{large}=3")
        newest = self.hand_over(middle)
        for user in [self.ctl("order", "get", order)["user_id"] for order in (first, middle, newest)]:
            self.cluster.wait("the user has left memory, and is erased", lambda user=user: self.cluster.ctl_succeeds(
                "user", "erase", user, "--yes", *self.direct))
        self.tamper(first, "extras", "jsonb_set(extras, '{0,amount}', '491')", "orders row by row", "its order lines and extras")
        for order, column, value, detail in (
                (first, "replaced_by", f"holdfast.order_id('{middle}')", "does not name the order that holds"),
                (first, "replaced_by", "NULL", "does not exist or was not exchanged"),
                (first, "status", "'refunded'", "is refunded, but"),
                (middle, "refunded", "0", "still holds units"),
                (middle, "replaced_by", "NULL", "the order after it"),
                (newest, "replaces", "paid_with", "the order before it"),
                (newest, "amount", "1", "has an amount other than 0")):
            self.tamper(order, column, value, "exchanges", detail)
        self.audit(OK)

    def count_finished(self):
        return int(re.search(r"(\d+) only in PostgreSQL", self.cluster.ctl("audit", *self.direct).stdout)[1])

    def test_orders_that_left_memory(self):
        finished = self.count_finished()
        self.cluster.shop("past", "P", 100, late_payment="refund")
        refunded, noted = self.place("past", "P"), self.place("past", "P")
        self.ctl("sale", "put", "past", "--payment-timeout", "1s")
        late = [self.place("past", "P") for _ in range(2)]
        self.cluster.wait("the sale gets an end that is still ahead",
                          lambda: self.cluster.ctl_succeeds("sale", "put", "past", "--closes", "+1s"))
        self.cluster.wait("the orders expire", lambda: self.ctl("order", "get", late[1])["status"] == "expired")
        self.assertEqual([self.ctl("order", "pay", order)["status"] for order in (refunded, noted, *late)],
                         ["paid", "paid", "refund_due", "refund_due"])
        self.ctl("order", "refund", noted, "--line", "P=1")
        self.cluster.wait("the orders have left memory", lambda: self.count_finished() == finished + 4)
        self.prune()

        def recall():
            self.ctl("order", "refund", refunded, "--line", "P=2")
            self.ctl("order", "set", noted, "--note", "came back")
            self.ctl("order", "refund", late[0])
        self.audit(OK, recall)

    def test_differences(self):
        """The changed order also changes during the audit, which must not hide the difference."""
        order, user = self.paid(), next(self.names)
        self.ctl("eligibility", "grant", "shop", user)
        self.wait_persisted()
        number = f"holdfast.order_id('{order}')"
        for change, checks in (
                (f"UPDATE holdfast.order_lines SET quantity = quantity + {{0}} WHERE order_id = {number};"
                 "UPDATE holdfast.stock_changes SET received = received + {0} WHERE sku = 'A'",
                 {"orders row by row", "stock by SKU", "stock ledger"}),
                (f"UPDATE holdfast.orders SET created_index = created_index + {{0}} WHERE id = {number};"
                 f"UPDATE holdfast.eligibilities SET granted = NOT granted WHERE user_id = '{user}';"
                 f"UPDATE holdfast.outbox SET sequence = sequence + {{0}} * 100000000 WHERE aggregateid = 'shop/{user}'",
                 {"orders row by row", "eligibilities", "outbox", "watermarks"})):
            self.sql(change.format(1))
            try:
                found = self.audit(FAILURE, lambda: self.ctl("order", "set", order, "--note", next(self.names)))
            finally:
                self.sql(change.format(-1))
            self.assertEqual(found, checks)
        self.audit(OK)

    def test_a_row_from_the_future(self):
        """A row that claims to be newer than the audit's reading of the engine needs an event to prove it."""
        order = self.place()
        self.wait_persisted()
        self.sql("INSERT INTO holdfast.orders SELECT (jsonb_populate_record(o, jsonb_build_object("
                 "'id', id + (1::bigint << 60), 'created_index', created_index + (1::bigint << 38)))).* "
                 f"FROM holdfast.orders o WHERE id = holdfast.order_id('{order}')")
        try:
            self.assertEqual(self.audit(FAILURE, self.place), {"orders row by row", "outbox = orders"})
        finally:
            self.sql("DELETE FROM holdfast.orders WHERE id > 1::bigint << 60")

    def test_recent_events_are_pruned(self):
        """The round is repeated."""
        def prune():
            order = self.paid()

            def is_gone():
                self.prune()
                return self.sql(f"SELECT 1 FROM holdfast.outbox WHERE aggregateid = '{order}'") == ""
            self.wait_persisted()
            self.cluster.wait("the order's events are pruned", is_gone)
        self.audit(OK, prune)


if __name__ == "__main__":
    require_postgres()
    harness.run_unittest(AuditWhileSelling)
