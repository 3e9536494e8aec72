#!/usr/bin/env python3
"""`cluster apply-losses` repeats what the listed shell commands repeat, survives interruptions, and does nothing unasked.

Usage: restore_apply.py BUILD [CLASS | CLASS.test_name]...
The classes Applied and Interrupted run the scenarios of restore_losses.py with this command in place of the shell.
"""
import fcntl
import hashlib
import json
import pathlib
import resource
import signal
import subprocess

import harness
import restore_losses
from holdfastctl import FAILURE, OK, REFUSED, UNKNOWN, USAGE
from restore_losses import ODD


class Applied(restore_losses.Losses):
    @property
    def journal(self):
        return pathlib.Path(self.cluster.path(f"losses-{self.cluster.id}.journal"))

    def run_apply(self, rows, *options, credential=None, encoding="utf-8", **how):
        """The environment has no PATH, and the connection is on the command line, from where the steps must get it."""
        path = pathlib.Path(self.cluster.path("losses.json"))
        path.write_text(rows if isinstance(rows, str) else json.dumps(rows), encoding=encoding)
        return subprocess.run(
            [self.cluster.holdfastctl, "cluster", "apply-losses", path, *options, *self.postgres,
             "--endpoints", ",".join(self.cluster.endpoints()),
             "--cluster-key-file", credential or self.cluster.link_keys.admin()],
            env={"HOLDFAST_API_KEYS_FILE": str(self.api_keys)}, stdin=subprocess.DEVNULL, capture_output=True, text=True,
            timeout=120, **how)

    def apply(self, rows, *options, status=OK):
        done = self.run_apply(rows, "--yes", "-o", "json", *options)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return json.loads(done.stdout)

    def results(self, rows, *options, status=OK):
        return [(report["change"], report["result"]) for report in self.apply(rows, *options, status=status)]

    def repeat(self, losses):
        self.apply(losses)

    def run_listed(self, losses):
        self.repeat(losses)

    run_each = run_listed

    def release(self, losses, user):
        self.apply(losses, "--release", next(row["id"] for row in losses if row.get("order", {}).get("user_id") == user))

    def refuses(self, rows, *options, status=USAGE, says, **how):
        done = self.run_apply(rows, *options, **how)
        self.assertEqual((done.returncode, done.stdout), (status, ""), done.stderr)
        self.assertIn(says, done.stderr)

    def test_nothing_is_done_unasked(self):
        self.sale({"A": 5})
        order = self.order("ann", quantity=2)
        self.save()
        self.pay(order, 500)
        self.cluster.ctl("order", "refund", order, "--line", "A=1", f"--reason={ODD}")
        self.cluster.ctl("sale", "put", "S", "--offer", "A=300", f"--title={ODD}")
        lost = self.order("bob")
        self.cluster.stage.pay(lost, "stray", 1)
        self.wait_persisted()
        self.restore()
        # This credential adopts the database but cannot settle, so the refund's payment is still missing.
        self.cluster.ctl("persist", "adopt", self.backup, "--cluster-id", self.cluster.id, "--yes", *self.postgres,
                         "--cluster-key-file", self.cluster.link_keys.credential("viewer/eve"), says="not settled")
        losses = self.cluster.ctl_json("cluster", "resume", "--dry-run", *self.postgres, says="cluster apply-losses")
        rows = {row["change"]: row for row in losses}
        refund, sale = rows["order.refund"], rows["sale.put"]
        self.assertEqual((refund["details"]["lines"], refund["details"]["reason"]), ([{"sku": "A", "quantity": 1}], ODD))
        self.assertEqual((sale["details"]["fields"], sale["details"]["offers"]), ({"title": ODD}, {"A": {"unit_price": 300}}))
        self.assertEqual(rows["order.pay"]["details"], {"user_id": "ann", "payment_id": f"pay-{order}"})
        self.assertEqual((rows["order.place"]["details"]["held_back"], rows["stock.decrease"]["details"]),
                         ({"A": 1}, {"units": 1}))
        self.assertEqual(rows["payment.unapplied"]["tasks"], ["return_payment"])

        self.assertEqual(self.results(losses, "--dry-run"),
                         [("order.refund", "pending"), ("payment.unapplied", "manual"), ("sale.put", "pending")])
        self.assertFalse(self.journal.exists())
        self.refuses(losses, says=f"will run: order refund {order}")  # it is not confirmed
        weak = self.cluster.link_keys.credential("support/sam")
        self.refuses(losses, "--yes", credential=weak, status=REFUSED, says="admin credential")
        self.refuses(losses, "--yes", "--release", order, says="no row")
        self.refuses(losses, "--yes", "--deferred", sale["key"], says="no row")
        self.refuses([{**refund, "cluster_id": "another"}], "--yes", status=REFUSED, says="belongs to cluster another")
        for text, says in (("[{", "line 1"), ("{}", "array"), ('[{"command": "true"}]', "saved again")):
            self.refuses(text, "--yes", says=says)
        for step, says in (({"arguments": ["cluster", "resume", "--yes"]}, "repeats no loss"),
                           ({"arguments": ["sale", "pause", "S", "--context", "another"]}, "not allowed"),
                           ({"arguments": ["sale", "pause", "--help"]}, "not allowed"),
                           ({"arguments": ["sale", "pause", 1]}, "strings"), ("sale pause S", "invalid field")):
            self.refuses([refund, {**sale, "steps": [step]}], "--yes", says=says)
        self.refuses("", "--yes", says="is empty")
        self.refuses([{**refund, "amount": 250.0}], "--yes", says="must be an integer")
        for encoding in "utf-8-sig", "utf-16":
            self.refuses(losses, encoding=encoding, says=f"will run: order refund {order}")
        self.refuses([refund, refund], "--yes", says="same key")
        with self.journal.open() as journal:
            fcntl.flock(journal, fcntl.LOCK_EX)
            self.refuses(losses, "--yes", status=FAILURE, says="another process")
        self.journal.write_text("damage\n")
        self.refuses(losses, "--yes", status=FAILURE, says="damaged")
        self.journal.unlink()
        self.assertEqual((self.status(order), self.available()), ("pending_payment", 3))
        self.refuses([refund, {**sale, "key": "older"}], "--yes", status=REFUSED, says="out of date")

        self.assertEqual(self.results([refund]), [("order.refund", "applied")])
        self.shell(refund["command"])
        self.assertEqual(self.cluster.ctl_json("order", "get", order)["refunded_amount"], 250)
        self.assertEqual(self.results(losses),
                         [("order.refund", "already_applied"), ("payment.unapplied", "manual"), ("sale.put", "applied")])
        self.assertEqual((self.cluster.ctl_json("sale", "get", "S")["title"], self.available()), (ODD, 2))
        self.assertEqual(self.cluster.stage.place("S", "x", "x").code, "ON_HOLD")
        self.resume()
        self.cluster.ctl("sale", "put", "S", "--title", "Newer")
        self.apply(losses)
        for result in "applied", "already_applied":
            self.assertEqual(self.results(losses, "--release", lost), [("order.place", result)])
        self.assertEqual((self.cluster.ctl_json("sale", "get", "S")["title"], self.available()), ("Newer", 3))
        self.cluster.ctl("audit", *self.postgres)

    def test_many_orders_are_released_at_once(self):
        self.sale({"A": 100}, (), "--pending-payment-timeout", "3d")
        self.save()
        named = [self.order(f"named-{i}") for i in range(67)]
        unpaid = [self.order(user) for user in ("ann", "bob")]
        self.bought("paid", "A")
        pending, short, late = (self.order(user) for user in ("pending", "short", "late"))
        self.report("pending", pending)
        self.cluster.stage.pay(short, "too-little", 1)
        _, losses = self.lose()
        self.resume()
        self.cluster.ctl("order", "pay", late, "--amount", "2.50", "--currency", "EUR", "--idempotency-key", "after-the-restore",
                         status=REFUSED, says="probably lost")
        listed = self.cluster.ctl_json("payment", "list")
        self.cluster.ctl("order", "pay", late, "--amount", "25", "--currency", "EUR", "--idempotency-key", "after-the-restore",
                         status=REFUSED, says="probably lost")
        self.assertEqual(self.cluster.ctl_json("payment", "list"), listed, "a mistyped amount is no correction")
        self.assertEqual(self.available(), 27)

        self.assertEqual(self.results(losses, *(f"--release={order}" for order in named)), [("order.place", "applied")] * 67)
        self.refuses(losses, "--release-unpaid", says="2 pending rows will be applied; the released units go on sale")
        self.assertEqual(self.available(), 94)
        reports = {report["id"]: report for report in self.apply(losses, "--release-unpaid")}
        self.assertEqual({order: report["result"] for order, report in reports.items()},
                         {**dict.fromkeys(named, "already_applied"), **dict.fromkeys(unpaid, "applied"),
                          **dict.fromkeys((pending, short, late), "manual")})
        self.assertEqual(self.available(), 96)
        for order, says in (pending, "is pending"), (short, "too-little"), (late, "after-the-restore"):
            self.assertIn(says, reports[order]["message"])
        advice = reports[late]["message"].partition(" use ")[2].split()
        self.apply(losses, "--release-unpaid", *advice)
        self.assertEqual(self.available(), 97)

    def test_a_refused_exchange_keeps_its_units_off_sale(self):
        """It also waits for the earlier prices, blocks its refund, and succeeds when the cause is removed."""
        self.sale({"A": 2, "B": 1, "cheap": 1})
        order, late = self.bought("a", "A"), self.bought("b", "A")
        self.save()
        self.exchange(order, "--line", "cheap")
        self.cluster.ctl("order", "refund", order, "--amount", "10")
        self.cluster.ctl("sale", "put", "S", "--remove-offer", "cheap")
        self.exchange(late, "--line", "B")
        stock, losses = self.lose()
        *chosen, left_out = losses
        exchange, refund = chosen[-2:]
        self.assertEqual((exchange["obstacle"], exchange["details"]["earlier_prices"], refund["obstacle"], refund["requires"]),
                         ("prices_changed", {"cheap": 200}, "earlier_exchange", [exchange["key"]]))
        self.assertEqual(self.results([left_out], status=FAILURE), [("order.exchange", "blocked")])  # by the sale's row
        self.assertEqual(self.results(chosen)[-2:], [("order.exchange", "deferred"), ("order.refund", "deferred")])
        both = ("--deferred", exchange["key"], "--deferred", refund["key"])
        self.assertEqual([(report["result"], report["code"]) for report in self.apply(losses, *both, status=FAILURE)],
                         [("failed", "NOT_FOUND"), ("blocked", None)])
        self.assertEqual(self.stock(), stock)
        self.cluster.ctl("sale", "put", "S", "--offer", "cheap=200")
        new = self.apply(losses, *both)[0]["new_order_id"]
        found = self.cluster.ctl_json("order", "get", order)
        self.assertEqual((found["replaced_by"], found["refunded_amount"], self.stock()), (new, 60, stock))
        self.resume()
        self.assertIn("selling has resumed", self.apply([left_out], status=FAILURE)[0]["message"])
        self.assertEqual(self.stock(), stock)
        self.cluster.ctl("audit", *self.postgres)

    def test_a_run_ends_between_missing_and_oversold_units(self):
        self.sale({"A": 5})
        self.cluster.ctl("sale", "put", "S", "--offer=A=250,max=9,oversell=9")
        self.bought("a", "A", 3)
        self.save()
        self.bought("b", "A", 4)
        self.cluster.ctl("sku", "write-off", "A", "1", "--yes")
        self.wait_persisted()
        index = self.database.sql("SELECT max(log_index) FROM holdfast.outbox")
        self.restore()
        key = f"restore-{index}-hold-missing-{hashlib.blake2b(b'A', digest_size=16).hexdigest()[:16]}"
        self.cluster.ctl("sku", "write-off", "A", "3", "--yes", "--idempotency-key", key)  # the first of the two commands
        self.assertEqual([row["details"] for row in self.adopt()["losses"] if row["kind"] == "stock"],
                         [{"units": 5, "oversold": 2, "missing": 1}])

    def test_an_exchange_records_no_wrong_refund(self):
        def ctl(*arguments):
            return self.cluster.ctl_json(*arguments)
        self.sale({"A": 4, "B": 1, "cheap": 4})
        orders = early, reported, chained, late = [self.bought(user, "A") for user in "abcd"]
        self.report("refunded", late, refunded_amount=200, as_of=self.cluster.node(1).status()["time"])
        self.save()
        ctl("order", "refund", early, "--amount", "60", "--goodwill")
        for order in early, reported:
            self.exchange(order, "--line", "cheap")
        between = self.exchange(chained, "--line", "B")
        ctl("sale", "put", "S", "--offer", "cheap=150", "--offer", "B=240")
        self.exchange(between, "--line", "cheap")
        self.report("refunded", late, refunded_amount=0, as_of=self.cluster.node(1).status()["time"])
        self.exchange(late, "--line", "cheap")

        def refunds():
            return [ctl("order", "get", order)["refunded_amount"] for order in orders]
        self.assertEqual(refunds(), [110, 50, 100, 100])
        stock, losses = self.lose()
        keys = {row["details"]["replaces"]: row["key"] for row in losses if row["kind"] == "exchange"}

        def repeat(order, *offers, blocked_by=None):
            ctl("sale", "put", "S", *(f"--offer={offer}" for offer in offers))
            report, = self.apply(losses, "--deferred", keys[order], status=FAILURE if blocked_by else OK)
            self.assertEqual((report["result"], self.stock()), ("blocked" if blocked_by else "applied", stock))
            if blocked_by:
                self.assertIn(blocked_by, report["message"])
        self.apply(losses)  # the reversed refund of `late` does not block its exchange
        ctl("payment", "refunded", f"pay-{reported}", "--order", reported, "--total", "50", "--currency", "EUR", "--as-of", "now")
        repeat(reported, "cheap=200", blocked_by="recorded twice")
        repeat(reported, "cheap=250")
        repeat(early, "cheap=150", blocked_by="must cost 200")
        repeat(early, "cheap=250", blocked_by="must cost 200")
        repeat(early, "cheap=200")
        repeat(chained, "B=240", blocked_by="must cost 250")
        repeat(chained, "B=250")
        repeat(between, "B=240", blocked_by="must cost 150")
        repeat(between, "cheap=150")
        self.journal.unlink()  # the cluster recognizes the steps
        self.apply(losses)
        self.assertEqual((refunds(), self.stock()), ([110, 50, 100, 100], stock))

    def test_an_exchange_waives_as_much_as_the_lost_one(self):
        self.sale(dict.fromkeys("AXY", 9))
        self.cluster.ctl("sale", "put", "S", "--offer=X=300", "--offer=Y=200")
        order = self.bought("a", "A")
        self.save()
        self.exchange(self.exchange(order, "--line", "X", "--waive-difference"), "--line", "Y")
        refunded = self.cluster.ctl_json("order", "get", order)["refunded_amount"]
        self.cluster.ctl("sale", "put", "S", "--offer=X=250")
        _, losses = self.lose()
        self.apply(losses)
        deferred = [f"--deferred={row['key']}" for row in losses if row["kind"] == "exchange"]
        first, _ = self.apply(losses, *deferred, status=FAILURE)
        self.assertIn("cost 250 minor units in total, but must cost 300", first["message"])
        self.cluster.ctl("sale", "put", "S", "--offer=X=300")
        self.apply(losses, *deferred)
        self.assertEqual((refunded, self.cluster.ctl_json("order", "get", order)["refunded_amount"]), (50, 50))

    def test_exchanges_after_a_waiver_refund_as_much_as_the_lost_ones(self):
        def set_prices(*offers):
            self.cluster.ctl("sale", "put", "S", *(f"--offer={offer}" for offer in offers))

        def refunds():
            return [self.cluster.ctl_json("order", "get", order)["refunded_amount"] for order in orders]

        def blockers():
            return " ".join(row["message"] for row in self.apply(losses, status=FAILURE) if row["result"] == "blocked")
        self.sale(dict.fromkeys("AXYZVW", 9))
        set_prices("X=300", "Y=270", "Z=200", "V=200", "W=150")
        orders = unreported, reported = [self.bought(user, "A") for user in "ab"]
        self.save()
        for order, skus in (unreported, "XYZ"), (reported, "XVW"):
            for sku in skus:
                order = self.exchange(order, "--line", sku, "--waive-difference")
        self.assertEqual(refunds(), [50, 100])
        stock, losses = self.lose()
        self.cluster.ctl("payment", "refunded", f"pay-{reported}", "--order", reported, "--total", "50", "--currency", "EUR",
                         "--as-of", "now")
        set_prices("Y=260")
        self.assertRegex(blockers(), "(?=.*cost 260 .* must cost 270)(?=.*cost 200 [a-z ,]* must cost 250)")
        set_prices("Y=270", "V=250")
        self.assertRegex(blockers(), "cost 150 [a-z ,]* must cost 200")
        set_prices("W=200")
        self.apply(losses)
        self.assertEqual((refunds(), self.stock()), ([50, 100], stock))

    def test_an_exchange_passes_at_a_rounded_price_or_between_free_units(self):
        self.sale(dict.fromkeys("AVFG", 9))
        orders = rounded, free = self.bought("a", "A"), self.bought("b", "F")
        self.cluster.ctl("sale", "put", "S", "--offer=V=60", "--offer=F=0", "--offer=G=0")
        self.save()
        self.exchange(rounded, "--line", "V=3")
        self.exchange(free, "--line", "G")
        stock, losses = self.lose()
        self.cluster.ctl("payment", "refunded", f"pay-{rounded}", "--order", rounded, "--total", "70", "--currency", "EUR",
                         "--as-of", "now")
        for price, status in (83, FAILURE), (85, FAILURE), (84, OK):
            self.cluster.ctl("sale", "put", "S", f"--offer=V={price}")
            self.apply(losses, status=status)
        refunds = [self.cluster.ctl_json("order", "get", order)["refunded_amount"] for order in orders]
        self.assertEqual((refunds, self.stock()), ([70, 0], stock))

    def test_an_exchange_that_only_returns_units_is_not_blocked_by_a_price(self):
        self.sale({"A": 9})
        order = self.bought("a", "A", quantity=2)
        self.save()
        self.exchange(order, "--line", "A=1")
        stock, losses = self.lose()
        self.cluster.ctl("payment", "refunded", f"pay-{order}", "--order", order, "--total", "250", "--currency", "EUR",
                         "--as-of", "now")
        message, = (row["message"] for row in self.apply(losses, status=FAILURE) if row["result"] == "blocked")
        self.assertIn("refund those units by hand", message)
        refunded = self.cluster.ctl_json("order", "refund", order, "--line", "A=1", "--amount", "0")
        self.assertEqual((refunded["refunded_amount"], self.stock()), (250, stock))

    def test_a_price_that_is_set_for_one_exchange_spoils_no_other(self):
        def ctl(*arguments):
            return self.cluster.ctl_json(*arguments)

        def apply_at(*offers, status=FAILURE):
            """Returns the refunded amounts afterwards."""
            ctl("sale", "put", "S", *(f"--offer={offer}" for offer in offers))
            self.apply(losses, status=status)
            return [ctl("order", "get", order)["refunded_amount"] for order in orders]
        self.sale(dict.fromkeys("ABCD", 9))
        ctl("sale", "put", "S", "--offer=B=200", "--offer=C=200", "--offer=D=150")
        orders = swapped, reduced, unreported = [self.bought(user, "A") for user in "abc"]
        self.save()
        self.exchange(self.exchange(swapped, "--line", "B"), "--line", "C")
        self.exchange(self.exchange(reduced, "--line", "B"), "--line", "D")
        self.exchange(unreported, "--line", "B")
        stock, losses = self.lose()
        for order in swapped, reduced:
            ctl("payment", "refunded", f"pay-{order}", "--order", order, "--total", "50", "--currency", "EUR", "--as-of", "now")
        self.assertEqual(apply_at("B=300"), [50, 50, 0])  # A waiver would lower the next refund.
        self.assertEqual(apply_at("B=250"), [50, 50, 0])
        self.assertEqual(apply_at("B=200"), [50, 50, 50])
        self.assertEqual(apply_at("B=250", "D=200", status=OK), [50, 100, 50])
        self.assertEqual(self.stock(), stock)

    def test_rows_that_must_wait(self):
        """A clearing waits for its refunds, and a draw for the end of the hold."""
        ctl = self.cluster.ctl
        self.cluster.shop("S", "A", units=1)
        self.cluster.shop("launch", "B", units=2, rehearsal=True)
        self.pay(self.order("tester", "launch", "B"))
        ctl("sale", "put", "lots", "--offer", "B=250", "--currency", "EUR", "--opens=-1h", "--closes", "+1d",
            "--allocation", "draw", "--draws", "+1h", "--draw-source", "dice")
        ctl("denylist", "add", "--yes", "--", ODD)
        self.save()
        ctl("denylist", "remove", "--yes", "--", ODD)
        ctl("eligibility", "grant", "S", "invited")
        ctl("sale", "clear", "launch", "--yes")
        ctl("sale", "put", "lots", "--draws", "now")
        self.cluster.wait("the draw", lambda: self.cluster.ctl_succeeds("sale", "draw", "lots", "6", "--yes"))
        _, losses = self.lose()
        self.assertIn(("sale.clear", "blocked"), self.results([row for row in losses if row["kind"] != "refund"], status=FAILURE))
        self.assertEqual([result for result in self.results(losses, status=FAILURE) if "applied" not in result[1]],
                         [("sale.draw", "failed")])
        self.assertEqual((self.available("B"), self.cluster.ctl_json("denylist", "list")), (2, []))
        self.resume()
        self.cluster.wait("the draw", lambda: '"failed"' not in self.run_apply(losses, "--yes", "-o", "json").stdout)
        self.assertEqual({result for _, result in self.results(losses)}, {"already_applied"})

    def offer_preorders(self, sku, allowance):
        self.cluster.stage.put_sale("S", [sku], offers=[{"sku": sku, "unit_price": 250, "oversell_allowance": allowance}])

    def lose_with_shortfall(self):
        """Returns the list of losses. Selling resumes before the adoption, so lost pre-orders cannot oversell a SKU again."""
        self.wait_persisted()
        self.restore()
        self.cluster.ctl("cluster", "resume", "--yes", "--no-postgres")
        self.cluster.ctl("cluster", "resume", "--dry-run", *self.postgres, status=REFUSED, says="persist adopt")
        adopted = self.adopt()
        self.assertTrue(adopted["selling"])
        self.assertEqual(self.cluster.ctl_json("cluster", "resume", "--dry-run", *self.postgres), adopted["losses"])
        return adopted["losses"]

    def allowance(self):
        offer, = self.cluster.ctl_json("sale", "get", "S")["offers"]
        return offer["oversell_allowance"]

    def test_a_shortfall_waits_for_a_delivery(self):
        self.cluster.stage.put_sku("A", 1)
        self.offer_preorders("A", 3)
        self.save()
        for user in "ab":
            self.pay(self.order(user))
        losses = self.lose_with_shortfall()
        shortfall, sale = [row["key"] for row in losses if row["deferred_steps"]]
        self.assertEqual(self.cluster.ctl_json("sale", "get", "S")["phase"], "paused")
        self.assertEqual(self.results(losses, "--deferred", sale, status=FAILURE), [("sale.put", "blocked")])
        self.assertIn(("stock.shortfall", "deferred"), self.results(losses))
        self.assertEqual((self.allowance(), self.available()), (2, 0))
        self.assertEqual(self.cluster.stage.place("S", "c", "c").code, "SALE_PAUSED")
        for order in (row["id"] for row in losses if row["release_steps"]):
            self.assertEqual(self.results(losses, "--release", order, status=FAILURE), [("order.place", "blocked")])
        self.cluster.ctl("sku", "adjust", "A", "+10")
        for _ in range(2):  # the cluster recognizes the write-off even without the journal
            self.apply(losses, "--deferred", shortfall)
            self.journal.write_text("".join(line for line in self.journal.read_text().splitlines(True) if shortfall not in line))
        self.assertEqual(self.results(losses, "--deferred", sale), [("sale.put", "applied")])
        self.assertEqual((self.available(), self.cluster.ctl_json("sale", "get", "S")["phase"]), (9, "open"))
        self.apply(losses, "--deferred", shortfall)  # so that the journal has it again
        self.release(losses, "b")
        self.assertEqual(self.available(), 10)

    def test_a_short_part_pauses_the_sales_of_its_kits(self):
        """One cup is short, which lowers the allowance by a whole pair."""
        self.cluster.stage.put_sku("cup", 1)
        self.cluster.ctl("sku", "put", "pair", "--part", "cup=2")
        self.offer_preorders("pair", 3)
        self.save()
        self.bought("a", "pair")
        losses = self.lose_with_shortfall()
        self.assertEqual(self.cluster.stage.place("S", "b", "b", "pair").code, "SALE_PAUSED")
        self.apply(losses)
        self.cluster.ctl("sale", "resume", "S")
        self.assertEqual((self.allowance(), self.sellable(sku="pair")), (2, 2))

    def test_a_shortfall_pauses_lost_sales(self):
        """The catalogue and the sale `later` are not in the backup. The lost changes of S end with a resumption."""
        self.cluster.stage.put_sku("A", 1)
        self.offer_preorders("A", 3)
        self.save()
        self.open_catalogue()
        self.cluster.stage.put_sale("later", ["A"])
        for verb in "pause", "resume":
            self.cluster.ctl("sale", verb, "S")
        for user in "abcd":
            self.order(user)
        self.cluster.ctl("sale", "put", "S", "--offer", "A=250,oversell=5")
        losses = self.lose_with_shortfall()
        self.assertEqual([(row["action"], row["details"]["units"]) for row in losses if row["kind"] == "stock"],
                         [("held_back", 1), ("manual", 3)])
        self.assertEqual([row["action"] for row in losses if row["kind"] == "order"], ["held_back", "manual", "manual", "manual"])
        self.apply(losses)
        for sale in "shop", "later", "S":
            self.assertEqual(self.cluster.stage.place(sale, "e", f"e-{sale}").code, "SALE_PAUSED", sale)
        self.cluster.ctl("sale", "resume", "S")
        self.assertEqual(self.sellable(), 2)


class Interrupted(Applied):
    def repeat(self, losses):
        """Ends the command after every step, before the journal has it, by a limit on the size of files.

        In turn, the limit kills the command or fails its write, as a full disk does."""
        with self.journal.open("a") as journal:
            journal.write("{}" + " " * 65536 + "\n")  # so that the limit leaves room for the output of the steps
        steps = sum(len(report["steps"]) for report in self.apply(losses, "--dry-run") if report["result"] == "pending")
        for runs in range(3 * steps + 1):
            size = self.journal.read_bytes().rindex(b"\n") + 120  # there is room to record one step
            handler, status = ((signal.SIG_DFL, -signal.SIGXFSZ), (signal.SIG_IGN, UNKNOWN))[runs % 2]

            def limit():
                signal.signal(signal.SIGXFSZ, handler)
                resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
                resource.setrlimit(resource.RLIMIT_FSIZE, (size, size))
            done = self.run_apply(losses, "--yes", preexec_fn=limit)
            if done.returncode != status:
                break
        self.assertEqual(done.returncode, OK, done.stdout + done.stderr)
        self.assertGreaterEqual(runs, steps)


if __name__ == "__main__":
    harness.run_unittest()
