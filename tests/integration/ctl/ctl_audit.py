#!/usr/bin/env python3
"""holdfastctl audit: green after orders of every kind, red after each way of tampering. One test: ctl_case.py tells how."""

import re

import harness  # noqa: F401
from clusters.signals import frozen
from ctl_case import CLI, CLUSTER, OPEN, Case, main, start, stock
from demo_options import SHARDS
from holdfastctl import FAILURE, OK
from processes import wait


class TheAudit(Case):
    """Green after all kinds of orders; red after each way of tampering, naming the check that found it."""

    @classmethod
    def setUpClass(cls):
        j = CLUSTER.ctl_json
        for sku in ("a-1", "a-2"):
            stock(sku, 20)
        j("sale", "put", "a-sale", "--offer", "a-1=100,max=5", "--offer", "a-2=250,max=5", *OPEN, "--eligibility-required")
        j("sale", "put", "a-late", "--offer", "a-1=100,max=5", *OPEN, "--payment-timeout", "1s", "--late-payment", "refund")
        for user in "vwxyz":
            j("eligibility", "grant", "a-sale", f"a-{user}")
        j("eligibility", "grant", "a-sale", "a-u")
        j("eligibility", "revoke", "a-sale", "a-u")
        cls.orders = {user: j("order", "place", "a-sale", "--user", f"a-{user}", "--line", "a-1=2", "--line",
                              "a-2")["order_id"] for user in "vwxyz"}
        j("order", "pay", cls.orders["w"])
        j("order", "cancel", cls.orders["x"])
        j("order", "pay", cls.orders["y"])
        j("order", "refund", cls.orders["y"])
        late = j("order", "place", "a-late", "--user", "a-late", "--line", "a-1")["order_id"]
        wait("the order expires", lambda: j("order", "get", late)["status"] == "expired", every_s=0.1)
        assert j("order", "pay", late)["status"] == "refund_due"
        CLUSTER.ctl("order", "pay", late, "--idempotency-key", "again", status=None)  # rejected: an event, too
        j("audit")

    def audit(self, status, *options):
        return {(v["check"], v["subject"]): v for v in CLUSTER.ctl_json("audit", *options, status=status)}

    def green(self):
        verdicts = self.audit(OK)
        self.assertTrue(all(v["ok"] is not False for v in verdicts.values()), verdicts)
        return verdicts

    def red(self, *checks):
        verdicts = self.audit(FAILURE)
        wrong = {check for (check, _), v in verdicts.items() if v["ok"] is False}
        self.assertEqual(wrong & set(checks), set(checks), verdicts)

    def tamper(self, change, undo, *checks):
        """It is green before: each test leaves it so."""
        CLUSTER.sql(change)
        try:
            self.red(*checks)
        finally:
            CLUSTER.sql(undo)
        self.green()

    def save(self, table, where):
        CLUSTER.sql(f"DROP TABLE IF EXISTS public.saved; CREATE TABLE public.saved AS "
                    f"SELECT * FROM holdfast.{table} WHERE {where}")
        self.assertGreater(int(CLUSTER.sql("SELECT count(*) FROM public.saved")), 0)

    def id(self, user):
        return f"holdfast.order_id('{self.orders[user]}')"

    def test_green(self):
        verdicts = self.green()
        checks = {check for check, _ in verdicts}
        self.assertLessEqual({"digest", "invariants", "conservation", "stock equal", "orders row by row",
                              "orders by status", "stock by SKU", "eligibilities", "watermarks", "outbox",
                              "outbox = orders", "payments", "money", "cluster", "persister caught up"}, checks)
        for node in ("node 1", "node 2", "node 3"):
            for check in ("digest", "invariants", "conservation"):
                self.assertTrue(verdicts[check, node]["ok"])
        self.assertGreaterEqual(int(verdicts["orders row by row", "PostgreSQL"]["detail"].split()[0]), 6)

    def test_figures_keep_their_wording(self):
        """These figures appear only in `detail`, so scripts read them from the text."""
        details = {(check, re.sub(r"\d[\d.]*", "N", v["detail"])) for (check, _), v in self.green().items()}
        self.assertLessEqual({
            ("orders row by row", "N compared, N wrong, N only in PostgreSQL (finished), N changed meanwhile"),
            ("orders by shard", "N rows in a wrong shard"),
            ("orders by status", "engine: N of N in sum; PostgreSQL: N of N"),
            ("stock by SKU", "N SKUs, N reserved, N sold, N wrong"),
            ("eligibilities", "N granted, N of sales that are over, N wrong"),
            ("watermarks", "N of N shards, N wrong"),
            ("outbox", "N events of N to N expected: N missing, N double"),
            ("outbox = orders", "N orders whose events tell something else"),
            ("payments", "N payment events, N orders that do not fit theirs"),
            ("money", "N EUR taken, N EUR returned, N EUR to return, paid orders are worth N EUR")}, details)

    def test_without_postgres(self):
        self.expect(OK, "audit", "--no-postgres", says="all green")
        environment = CLUSTER.environment()
        del environment["HOLDFAST_POSTGRES_URL"]
        self.assertIn("give --postgres-url", CLI.ctl("audit", environment=environment, status=FAILURE).stdout)

    def test_an_error_of_postgres_is_one_line(self):
        CLUSTER.sql("CREATE ROLE stranger; GRANT USAGE ON SCHEMA holdfast TO stranger;"
                    "GRANT SELECT ON ALL TABLES IN SCHEMA holdfast TO stranger;"
                    "REVOKE SELECT ON holdfast.orders FROM stranger")
        self.addCleanup(CLUSTER.sql, "DROP OWNED BY stranger; DROP ROLE stranger")
        stranger = {"PGOPTIONS": "-c role=stranger"}
        done = CLUSTER.ctl("audit", environment=stranger, status=FAILURE)
        self.assertIn("permission denied for table orders", done.stdout)
        self.assertNotIn("\\n", done.stdout + done.stderr)
        CLUSTER.sql("REVOKE USAGE ON SCHEMA holdfast FROM stranger")  # For this error, libpq quotes the statement.
        done = CLUSTER.ctl("audit", environment=stranger, status=None)
        self.assertNotEqual(done.returncode, OK)
        self.assertIn("permission denied for schema holdfast", done.stdout + done.stderr)
        self.assertNotRegex(done.stdout + done.stderr, r"\\n|LINE \d|\^")

    def test_a_deleted_order(self):
        self.save("orders", f"id = {self.id('w')}")
        self.tamper(f"DELETE FROM holdfast.orders WHERE id = {self.id('w')}",
                    "INSERT INTO holdfast.orders SELECT * FROM public.saved",
                    "orders row by row", "orders by status", "stock by SKU", "outbox = orders", "payments", "money")

    def test_an_order_more(self):
        self.save("orders", f"id = {self.id('w')}")
        self.tamper("INSERT INTO holdfast.orders SELECT (t.s).* FROM (SELECT jsonb_populate_record(s, "
                    "jsonb_build_object('id', s.id + 1024)) AS s FROM public.saved s) AS t",
                    f"DELETE FROM holdfast.orders WHERE id = {self.id('w')} + 1024", "outbox = orders", "payments", "money")

    def test_a_changed_status(self):
        self.tamper(f"UPDATE holdfast.orders SET status = 'paid' WHERE id = {self.id('v')}",
                    f"UPDATE holdfast.orders SET status = 'pending_payment' WHERE id = {self.id('v')}",
                    "orders row by row", "orders by status", "stock by SKU", "outbox = orders", "payments", "money")

    def test_a_changed_version(self):
        self.tamper(f"UPDATE holdfast.orders SET version = version - 1 WHERE id = {self.id('w')}",
                    f"UPDATE holdfast.orders SET version = version + 1 WHERE id = {self.id('w')}",
                    "orders row by row")

    def test_a_version_ahead(self):
        self.tamper(f"UPDATE holdfast.orders SET version = version + 1 WHERE id = {self.id('w')}",
                    f"UPDATE holdfast.orders SET version = version - 1 WHERE id = {self.id('w')}",
                    "orders row by row")

    def test_a_changed_amount(self):
        self.tamper(f"UPDATE holdfast.orders SET amount = amount + 1 WHERE id = {self.id('w')}",
                    f"UPDATE holdfast.orders SET amount = amount - 1 WHERE id = {self.id('w')}",
                    "orders row by row", "payments", "money")

    def test_a_changed_line(self):
        where = f"WHERE order_id = {self.id('w')} AND line = 1"
        self.tamper(f"UPDATE holdfast.order_lines SET quantity = quantity + 1 {where}",
                    f"UPDATE holdfast.order_lines SET quantity = quantity - 1 {where}",
                    "orders row by row", "stock by SKU")

    def test_a_double_event(self):
        self.save("outbox", "sequence = 3")
        self.tamper("INSERT INTO holdfast.outbox SELECT (t.s).* FROM (SELECT jsonb_populate_record(s, "
                    f"jsonb_build_object('shard', (s.shard + 1) % {SHARDS})) AS s FROM public.saved s) AS t",
                    "DELETE FROM holdfast.outbox o USING public.saved s "
                    "WHERE o.sequence = 3 AND o.shard <> s.shard", "outbox")

    def test_a_lost_event(self):
        self.save("outbox", f"aggregateid = '{self.orders['w']}' AND type = 'order.paid'")
        self.tamper(f"DELETE FROM holdfast.outbox WHERE aggregateid = '{self.orders['w']}' AND type = 'order.paid'",
                    "INSERT INTO holdfast.outbox SELECT * FROM public.saved", "outbox", "outbox = orders")

    def test_a_lost_payment(self):
        self.save("payments", f"order_id = {self.id('w')}")
        self.tamper(f"DELETE FROM holdfast.payments WHERE order_id = {self.id('w')}",
                    "INSERT INTO holdfast.payments SELECT * FROM public.saved", "payments", "money")

    def test_a_changed_eligibility(self):
        where = "WHERE sale_id = 'a-sale' AND user_id = 'a-u'"
        self.tamper(f"UPDATE holdfast.eligibilities SET granted = true {where}",
                    f"UPDATE holdfast.eligibilities SET granted = false {where}", "eligibilities")

    def test_a_lost_eligibility(self):
        self.save("eligibilities", "user_id = 'a-v'")
        self.tamper("DELETE FROM holdfast.eligibilities WHERE user_id = 'a-v'",
                    "INSERT INTO holdfast.eligibilities SELECT * FROM public.saved", "eligibilities")

    def test_a_moved_watermark(self):
        undo = ("UPDATE holdfast.watermark w SET sequence = s.sequence FROM public.saved s WHERE w.shard = s.shard")

        def verdict(sequence):
            """None after an election: the new leader's persister fails on the watermark, and the audit reports only that."""
            self.save("watermark", f"shard = {self.id('w')} & 1023")
            CLUSTER.sql(f"UPDATE holdfast.watermark SET sequence = {sequence} WHERE shard = {self.id('w')} & 1023")
            try:
                verdicts = self.audit(FAILURE, "--wait", "3s")
            finally:
                CLUSTER.sql(undo)
            wait("the persister", lambda: CLUSTER.ctl_succeeds("persist", "status"))
            CLUSTER.ctl("cluster", "resume", "--overrule", "--yes")  # A new leader takes a raised watermark for a rollback.
            self.green()
            return verdicts.get(("watermarks", "PostgreSQL"))

        # These events follow the stock by ten seconds. They would advance the watermark after it was saved.
        announced = "SELECT count(*) FROM holdfast.outbox WHERE type = 'stock.available'"
        wait("both SKUs are announced", lambda: CLUSTER.sql(announced) == "2", every_s=0.1)
        self.green()  # It waits for all watermarks.
        for sequence in ("0", "sequence + 1000000"):
            self.assertIs((verdict(sequence) or verdict(sequence))["ok"], False)

    def test_sinks(self):
        self.expect(OK, "webhook", "add", "a-sink", "http://127.0.0.1:9/")
        self.expect(OK, "webhook", "disable", "a-sink")  # no relay touches its rows
        try:
            refuse = ("INSERT INTO holdfast.undelivered (sink, shard, sequence, aggregateid, state) "
                      "SELECT 'a-sink', shard, sequence, aggregateid, 'dead' FROM holdfast.outbox WHERE sequence = 3")
            CLUSTER.sql(refuse)
            self.assertIn("1 events refused", self.green()["sink", "a-sink"]["detail"])
            for moved in ("+ 1000000", "- 1000000"):  # beyond the watermark; before what was refused
                self.save("delivered", "sink = 'a-sink'")
                self.tamper(f"UPDATE holdfast.delivered SET sequence = sequence {moved}",
                            "UPDATE holdfast.delivered d SET sequence = s.sequence FROM public.saved s "
                            "WHERE s.shard = d.shard", "sink")
            self.tamper("UPDATE holdfast.undelivered SET sequence = 0",
                        "UPDATE holdfast.undelivered SET sequence = 3", "sink")
        finally:
            self.expect(OK, "webhook", "remove", "a-sink", "--yes")

    def test_a_node_that_does_not_answer(self):
        if CLUSTER.leader() == 1:
            self.expect(OK, "member", "move-leader", "2", "--yes")
        follower = 1  # the first that is asked: those behind it are asked all the same
        with frozen(CLUSTER.pid(f"node-{follower}")):
            verdicts = {(v["check"], v["subject"]): v for v in
                        CLUSTER.ctl_json("audit", "--timeout", "3s", status=FAILURE)}
            self.assertEqual([verdicts["digest", f"node {i}"]["ok"] for i in (1, 2, 3)], [False, True, True])
            equal = CLUSTER.ctl_json("endpoint", "hash", "--timeout", "3s", status=FAILURE)
            self.assertEqual([n["equal"] for n in equal], [False, True, True])
            self.expect(FAILURE, "endpoint", "health", "--timeout", "3s")
            self.expect(FAILURE, "status", "--timeout", "3s", says="does not answer")
        wait("all nodes are healthy", lambda: CLUSTER.ctl_succeeds("endpoint", "health"), every_s=0.1)
        self.green()


if __name__ == "__main__":
    main(lambda: start(3))
