#!/usr/bin/env python3
"""A cluster that is restored from an old backup sells no unit twice, and lists what it has lost.

Usage: restore_losses.py BUILD [Losses.test_name]
"""
import json
import os
import pathlib
import re
import subprocess
import time
import unittest

import harness
import node_link
from clients.metrics import metric
from cluster import Cluster
from holdfastctl import FAILURE, OK, REFUSED, UNREACHABLE, USAGE, Holdfastctl
from private_pg import PrivatePostgres, program
from time_jump import HOUR_MS, TimeJump

BUILD = harness.build()
ODD = "-it's $(odd)"  # a shell or an option parser would act on it
PAGE = (harness.ROOT / "docs/reference/restore-losses.md").read_text(encoding="utf-8")
FIELDS = (harness.ROOT / "docs/reference/loss-fields.md").read_text(encoding="utf-8")
RUNBOOK = (harness.ROOT / "docs/operations/backup-and-restore.md").read_text(encoding="utf-8")


class Losses(unittest.TestCase):
    def setUp(self):
        self.database = self.enterContext(PrivatePostgres())
        self.postgres = ["--postgres-url", self.latin1() if "extras" in self.id() else self.database.url]
        self.options = [*self.postgres, "--shards", "4"]
        self.cluster = Cluster(BUILD, nodes=1, node_options=self.options)
        self.cluster.ctl_json("migrate", "up", *self.postgres)
        self.enterContext(self.cluster)
        self.backup = self.cluster.path("backup")
        self.api_keys = pathlib.Path(self.cluster.path("host-api-keys"))
        self.reported = []  # what each count said about held-back units

    def latin1(self):
        """Returns the URL of a database as an earlier release allowed it."""
        url = self.database.url.replace("dbname=postgres", "dbname=latin")
        self.database.sql("CREATE DATABASE latin ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0")
        Holdfastctl(BUILD / "tools/ctl/holdfastctl").ctl("migrate", "up", "--postgres-url", self.database.url)
        self.database.load(url, self.database.dump(self.database.url))
        self.database.url = url
        return url

    def run_shell(self, command, script=""):
        environment = {"PATH": f"{self.cluster.holdfastctl.parent}:{os.environ['PATH']}",
                       "HOLDFAST_ENDPOINTS": ",".join(self.cluster.endpoints()), "HOLDFAST_POSTGRES_URL": self.postgres[1],
                       "HOLDFAST_CLUSTER_KEY_FILE": self.cluster.link_keys.admin(), "HOLDFAST_API_KEYS_FILE": str(self.api_keys)}
        return subprocess.run(["sh", "-ec", command], env=environment, capture_output=True, text=True, timeout=60, input=script)

    def shell(self, command):
        """Runs a listed command as an administrator would."""
        done = self.run_shell(command)
        self.assertEqual(done.returncode, OK, (command, done.stderr))

    def unrepeated(self):
        listed = self.cluster.ctl_json("cluster", "resume", "--dry-run", *self.postgres)
        return {(row["kind"], row["id"]) for row in listed if row["action"] == "manual" and row["repeated"] is not True}

    def order(self, user, sale="S", sku="A", quantity=1):
        answer = self.cluster.stage.place(sale, user, f"{sale}-{user}", sku, quantity)
        self.assertEqual(answer.status, 201, answer.body)
        return answer.json["order_id"]

    def pay(self, order, amount=250):
        self.assertEqual(self.cluster.stage.pay(order, f"pay-{order}", amount).status, 200)

    def status(self, order):
        return self.cluster.ctl_json("order", "get", order)["status"]

    def sellable(self, sale="S", sku="A"):
        """Buys until the SKU is sold out, and returns the number of units."""
        for count in range(200):
            answer = self.cluster.stage.place(sale, f"crowd-{count}", f"crowd-{sale}-{count}", sku)
            if answer.status != 201:
                self.assertEqual(answer.code, "SOLD_OUT", answer.body)
                return count
        self.fail("the SKU does not sell out")

    def wait_persisted(self):
        self.cluster.wait("events in PostgreSQL", lambda: self.cluster.ctl_json("status", status=None)["events_pending"] == 0)

    def wait_audit_log(self):
        newest = self.cluster.ctl_json("audit-log", "--limit", "1")[0]["number"]
        self.cluster.wait("the audit log in PostgreSQL", lambda: self.database.sql(
            f"SELECT count(*) FROM holdfast.audit_log WHERE number = {newest}") == "1")

    def save(self):
        self.wait_persisted()
        self.cluster.ctl_json("snapshot", "save", self.backup, "--force")

    def restore(self, nodes=1, options=None, **more):
        """Loses all nodes, and starts new ones from the backup."""
        self.cluster.node(1).kill()
        new = Cluster(BUILD, nodes=nodes, node_options=self.options if options is None else options, shop_key=True,
                      **more)
        self.addCleanup(lambda: self.assertEqual(new.close(), []))
        new.restore(self.backup)
        new.start_all()
        self.cluster = new

    def adopt(self):
        adopted = self.cluster.ctl_json("persist", "adopt", self.backup, "--cluster-id", self.cluster.id, "--yes", *self.postgres)
        for row in adopted["losses"]:
            self.check_fields(row)
        return adopted

    def check_fields(self, row):
        """The reference has the row's fields and codes, and the row has steps wherever it has a command."""
        documented = " ".join(line for line in FIELDS.splitlines() if f"`{row['change']}`" in line.partition(" | ")[0])
        for name in (row["change"], row["kind"], *row["details"]):
            self.assertIn(f"`{name}`", documented, row)
        if row["change"] == "order.texts":
            self.assertNotIn("", row["details"].values())  # an absent text is null
        for name in filter(None, (*row, *row["tasks"], row["obstacle"])):
            self.assertTrue(f"`{name}`" in FIELDS, name)
        for text, steps in ("command", "steps"), ("release_command", "release_steps"), ("description", "deferred_steps"):
            self.assertEqual((row[text] or "").replace("by holdfastctl", "").count("holdfastctl "),
                             sum(2 if "undo" in step else 1 for step in row[steps]), row)

    def resume(self):
        return self.cluster.ctl_json("cluster", "resume", "--yes", *self.postgres)

    def assert_on_hold(self, unpaid):
        stage = self.cluster.stage
        for answer in (stage.place("S", "impatient", "impatient"), stage.pay(unpaid, "impatient", 250)):
            self.assertEqual((answer.status, answer.code), (503, "ON_HOLD"), answer.body)
            self.assertIn("retry-after", {name.lower() for name in answer.headers})
        self.assertEqual(stage.expect(200, "POST", "/v1/stock/lookups", {"skus": ["A"]}, who="backend").json["items"],
                         [stage.expect(200, "GET", "/v1/skus/A", who="backend").json])
        self.cluster.ctl("order", "place", "S", "--user", "staff", "--line", "A", status=REFUSED, says="not resumed")
        self.cluster.ctl("lease", "acquire", "job", "--owner", "me", "--ttl", "1m", status=REFUSED, says="not resumed")
        self.assertIn("on hold", self.cluster.ctl("status", status=FAILURE).stdout)
        self.assertIn("on hold", self.cluster.ctl("audit", "--no-postgres", status=FAILURE).stdout)
        self.assertEqual(metric(self.cluster.node(1), "holdfast_on_hold"), 1)
        self.assertFalse(stage.expect(200, "GET", "/v1/cluster", who="admin", listener="admin").json["takes_orders"])

    def test_ten_units_are_not_sold_seventeen_times(self):
        self.cluster.shop("S", "A", units=10)
        kept = [self.order(f"early-{i}") for i in range(3)]
        self.save()
        lost = [self.order(f"late-{i}") for i in range(7)]
        for order in kept + lost:
            self.pay(order)
        self.wait_persisted()
        self.restore(nodes=3)
        self.assert_on_hold(kept[0])
        self.cluster.ctl("cluster", "resume", "--yes", *self.postgres, status=REFUSED, says="persist adopt")
        self.cluster.ctl("cluster", "resume", "--yes", status=USAGE, says="--no-postgres")

        adopted = self.adopt()
        self.assertFalse(adopted["selling"])
        rows = {(row["kind"], row["id"]): row for row in adopted["losses"]}
        self.assertEqual({key: row["action"] for key, row in rows.items()},
                         {**{("order", o): "held_back" for o in lost}, **{("payment", o): "replayed" for o in kept},
                          ("stock", "A"): "held_back"})
        self.assertEqual(rows["order", lost[0]]["order"]["payment_id"], f"pay-{lost[0]}")
        self.assertEqual([self.status(order) for order in kept], ["paid"] * 3)

        # The hold outlasts a restart of all nodes, and a node that is filled by the others knows it too.
        for node in self.cluster.nodes:
            node.kill()
        self.cluster.ctl_json("node", "rebuild", self.cluster.node(3).dir, "--yes")
        for node in self.cluster.nodes:
            node.start()
        self.cluster.wait_ready()
        self.cluster.ctl("member", "move-leader", "3", "--yes")
        self.cluster.wait_ready()
        self.cluster.wait("the gateway finds the leader", lambda: self.cluster.stage.place("S", "x", "x").code == "ON_HOLD")
        self.assert_on_hold(kept[0])

        self.assertEqual(self.cluster.ctl_json("cluster", "resume", "--dry-run", *self.postgres), adopted["losses"])
        self.assertIn(rows["order", lost[0]]["release_command"],
                      self.cluster.ctl("cluster", "resume", *self.postgres, status=USAGE).stdout)  # it is not confirmed
        self.assert_on_hold(kept[0])
        self.assertEqual(self.resume(), adopted["losses"])
        self.assertEqual(self.sellable(), 0)
        for _ in range(2):
            self.shell(rows["order", lost[0]]["release_command"])
        self.assertEqual(self.cluster.ctl_json("sku", "get", "A")["available"], 1)
        self.cluster.ctl("audit", *self.postgres)
        self.cluster.ctl("cluster", "resume", says="not on hold")
        self.assertEqual(self.cluster.ctl_json("cluster", "resume", "--dry-run", *self.postgres), adopted["losses"])
        self.assertLessEqual({"persist.adopt", "cluster.resume"}, {e["action"] for e in self.cluster.ctl_json("audit-log")})

    def run_each(self, losses):
        for row in losses:
            if row["command"] is not None:
                self.shell(row["command"])

    def run_listed(self, losses):
        self.shell("\n".join(row["command"] for row in losses if row.get("command")))

    def test_adopted_with_another_file(self):
        """The hold lasts until the database fits, so that the manual's remedy still holds the lost units back."""
        self.cluster.shop("S", "A", units=5)
        self.save()
        self.pay(self.order("ann"))
        self.wait_persisted()
        old, newer = self.cluster, self.cluster.path("newer")
        old.ctl("snapshot", "save", newer)
        self.restore()
        dump = self.database.dump(self.database.url)
        adopt = ("persist", "adopt", newer, "--cluster-id", self.cluster.id, "--yes", *self.postgres)
        self.cluster.ctl(*adopt, status=REFUSED, says="restored from an older backup")
        attempt = Cluster(BUILD, nodes=1, gateway=False)  # An abandoned restore with the same ID vouches for the other file.
        self.addCleanup(attempt.close)
        attempt.id = self.cluster.id
        attempt.restore(newer)
        attempt.start_all()
        attempt.ctl(*adopt)
        self.cluster.wait("the comparison", lambda: "another history" in self.cluster.ctl("status", status=None).stderr)
        self.cluster.ctl("cluster", "resume", "--yes", *self.postgres, status=REFUSED, says="another history")
        self.database.sql("DROP SCHEMA holdfast CASCADE")
        self.database.load(self.database.url, dump)
        self.adopt()
        self.cluster.wait("the end of the hold", lambda: self.cluster.ctl_succeeds("cluster", "resume", "--yes", *self.postgres))
        self.assertEqual(self.sellable(), 4)
        self.cluster.ctl("audit", *self.postgres)

    def test_accepted_hand_overs_and_exchanges_are_not_judged_again(self):
        cluster = self.cluster
        cluster.shop("S", "A", units=4)
        given, enlarged = self.order("giver"), self.order("other")
        self.pay(given)
        self.pay(enlarged)
        self.save()
        cluster.ctl("order", "exchange", given, "--user", "friend")
        cluster.ctl("order", "exchange", enlarged, "--line", "A=2", "--waive-difference")
        cluster.ctl("denylist", "add", "friend", "--yes")
        cluster.ctl("sale", "put", "S", "--offer", "A=250,max=1")
        self.wait_persisted()
        self.wait_audit_log()
        self.restore()
        self.run_listed(self.adopt()["losses"])
        self.assertEqual(self.unrepeated(), set())
        self.resume()
        self.cluster.ctl("order", "exchange", self.order("last"), "--user", "friend", "--idempotency-key", "restore-too-late",
                         status=REFUSED, says="DENYLISTED")
        self.assertEqual(self.sellable(), 0)
        self.cluster.ctl("audit", "--wait", "60s", *self.postgres)

    def test_accepted_late_payments_are_not_judged_again(self):
        """Each sale is named after the reason for which the backup's state would refuse its payment."""
        cluster, sales = self.cluster, ("limit", "leftover", "stock", "setting", "refused")
        for sale in sales:
            cluster.stage.put_sku(sale, 1)
            cluster.stage.put_sale(sale, [sale], orders_per_user_max=1,
                                   late_payment="refund" if sale in ("setting", "refused") else "accept_if_available")
        late = {sale: self.order("late", sale, sale) for sale in sales}
        TimeJump(BUILD, cluster).forward(2 * HOUR_MS)
        cluster.wait("the expiries", lambda: all(self.status(order) == "expired" for order in late.values()))
        obstacles = [cluster.stage.place("limit", "late", "second", "limit").json["order_id"],
                     self.order("other", "leftover", "leftover"), self.order("other", "stock", "stock")]
        for order in obstacles:
            self.pay(order)
        cluster.ctl("sale", "close", "leftover", "--yes")
        cluster.ctl("sale", "put", "next", "--currency", "EUR", "--opens", "+7d", "--closes", "+8d", "--offer", "leftover=900")
        for sku in "limit", "leftover":
            cluster.ctl("sku", "adjust", sku, "+5")
        self.save()
        for order in obstacles:
            cluster.ctl("order", "refund", order, "--restock")
        cluster.ctl("sale", "put", "setting", "--late-payment", "accept_if_available")
        for order in late.values():
            self.pay(order)

        def state():
            return ([self.status(order) for order in late.values()],
                    [(sku["available"], sku["sold"], sku.get("missing")) for sku in self.cluster.ctl_json("sku", "list")])
        before = state()
        self.assertEqual(before[0], ["paid"] * 4 + ["refund_due"])
        self.wait_persisted()
        self.restore()
        losses = self.adopt()["losses"]
        self.assertEqual(state()[0], ["paid"] * 4 + ["expired"])
        self.assertEqual(sum("before any refund" in str(row) for row in losses), 1, losses)
        self.run_listed(losses)
        for order in late.values():  # as the runbook says
            self.cluster.ctl("order", "pay", order, "--idempotency-key", f"pay-{order}", status=None)
        self.resume()
        self.assertEqual(state(), before)
        self.cluster.ctl("audit", "--wait", "60s", *self.postgres)

    def test_the_controls_of_a_closed_sale_are_repeated(self):
        """In the backup, the payment is listed for refund, and the sale is open beyond its later closing time."""
        cluster = self.cluster
        cluster.stage.put_sku("A", 1)
        cluster.stage.put_sale("S", ["A"], late_payment="refund", buyer_exchange_until="2099-01-01T00:00:00Z")
        order = self.order("late")
        TimeJump(BUILD, cluster).forward(2 * HOUR_MS)
        cluster.wait("the expiry", lambda: self.status(order) == "expired")
        self.pay(order)
        self.save()
        cluster.ctl("order", "pay", order, "--accept-late")
        cluster.ctl("sale", "close", "S", "--yes")
        cluster.ctl("sale", "put", "S", "--closes", "-1h", "--reset", "buyer-exchange-until")

        def state():
            sale = self.cluster.ctl_json("sale", "get", "S")
            return (self.status(order), self.cluster.ctl_json("payment", "list"),
                    sale["phase"], sale["closes_at"], sale.get("buyer_exchange_until"))
        before = state()
        self.assertEqual(before[:3], ("paid", [], "closed"))
        self.wait_persisted()
        self.restore()
        self.run_listed(self.adopt()["losses"])
        self.assertEqual(self.unrepeated(), set())
        self.resume()
        self.assertEqual(state(), before)
        self.cluster.ctl("audit", "--wait", "60s", *self.postgres)

    def test_staff_changes_and_refunds_are_listed_with_their_commands(self):
        self.cluster.shop("S", "A", units=100)
        self.cluster.shop("closing", "B", units=5)
        refunded, partly, extended, cancelled = (self.order(user, quantity=2) for user in ("a", "b", "c", "d"))
        self.pay(refunded, 500)
        self.pay(partly, 500)
        self.cluster.ctl_json("denylist", "add", "forgiven", "--yes")
        self.save()
        self.cluster.ctl_json("sku", "write-off", "A", "90", "--reason", ODD)
        self.cluster.ctl_json("sku", "adjust", "B", "+10")
        gone = self.order("e", "closing", "B", 1)
        self.cluster.ctl_json("sale", "close", "closing", "--yes")
        self.cluster.ctl_json("sale", "put", "S", "--offer", "A=300,max=3", "--title", ODD, "--payment-timeout", "1h")
        self.cluster.ctl_json("sku", "put", "--title", ODD, "--", "new size")
        self.cluster.ctl_json("sku", "adjust", "new size", "+4")
        self.cluster.ctl_json("sale", "put", "fresh", "--offer", "new size=5", "--currency", "EUR", "--opens=-1h", "--closes",
                              "+1d", "--eligibility-required")
        self.cluster.ctl_json("eligibility", "grant", "fresh", "invited")
        self.cluster.ctl_json("denylist", "add", "--yes", f"--reason={ODD}", "--", ODD)
        self.cluster.ctl_json("denylist", "remove", "forgiven", "--yes")
        self.cluster.ctl_json("credential", "revoke", "support/gone", "--yes")
        self.cluster.ctl_json("order", "refund", refunded, f"--reason={ODD}")
        self.cluster.ctl_json("order", "refund", partly, "--line", "A=1", "--restock")
        self.cluster.ctl_json("order", "refund", partly, "--amount", "10")
        self.cluster.ctl_json("order", "extend", extended, "--for", "1h")
        self.cluster.ctl_json("order", "set", extended, f"--reference={ODD}")
        self.cluster.ctl_json("order", "cancel", cancelled)
        self.assertEqual(self.cluster.stage.pay(extended, "wrong-amount", 1).status, 200)

        def state():
            def pick(record, names):
                return {name: record.get(name) for name in names.split()}
            offer = "sku unit_price units_per_order_max available"
            return {
                "skus": [pick(s, "id title available") for s in self.cluster.ctl_json("sku", "list")],
                "sales": [{**pick(s, "id title phase payment_timeout_ms closes_at eligibility_required"),
                           "offers": [pick(o, offer) for o in s["offers"]]} for s in self.cluster.ctl_json("sale", "list")],
                "orders": [pick(self.cluster.ctl_json("order", "get", o), "status refunded_amount pay_by reference")
                           for o in (refunded, partly, extended, cancelled)],
                "denied": [pick(d, "user_id reason") for d in self.cluster.ctl_json("denylist", "list")],
                "invited": len(self.cluster.ctl_json("eligibility", "list", "--sale", "fresh")),
                "revoked": "support/gone" in self.cluster.ctl("credential", "list").stdout}
        before = state()
        self.wait_persisted()
        self.wait_audit_log()
        self.restore()
        losses = self.adopt()["losses"]
        self.assertLessEqual({("order", gone), ("payment", "wrong-amount"), ("stock_change", "A")},
                             {(row["kind"], row["id"]) for row in losses})
        self.assertEqual(self.cluster.ctl_json("sku", "get", "A")["available"], 5)  # the write-off did not wait for anybody
        self.assertEqual(self.unrepeated(), {(row["kind"], row["id"]) for row in losses if row["action"] == "manual"})
        self.run_each(losses)
        self.assertEqual(state(), before)
        self.assertEqual(self.unrepeated(), {("payment", "wrong-amount")})  # it is refunded at the platform
        for row in self.resume():  # a second run changes nothing
            if row["kind"] in ("stock", "refund") and row["command"] is not None:
                self.shell(row["command"])
        self.assertEqual(state(), before)
        self.cluster.ctl("order", "refund", refunded, status=REFUSED)
        self.cluster.ctl("audit", *self.postgres)

    def test_a_restocked_unit_that_a_lost_order_took_is_not_sold_again(self):
        self.cluster.shop("S", "A", units=5)
        broken, returned, both, skipped = self.order("a"), self.order("b"), self.order("c", quantity=2), self.order("d")
        for order in (broken, returned, skipped):
            self.pay(order)
        self.pay(both, 500)
        self.save()
        self.cluster.ctl_json("order", "refund", broken)
        self.cluster.ctl_json("order", "refund", both, "--line", "A")
        for order in (returned, both, skipped):
            self.cluster.ctl_json("order", "refund", order, "--restock")
        self.pay(self.order("lost", quantity=3), 750)
        self.wait_persisted()
        self.restore()
        for row in self.adopt()["losses"]:
            if row["command"] is not None and row["id"] != skipped:
                self.shell(row["command"])
        self.resume()
        self.assertEqual(self.sellable(), 0)

    def sale(self, units, kits=(), *options):
        """The sale S offers SKUs with these units, and kits. `cheap` costs 200, and everything else 250."""
        for sku, number in units.items():
            self.cluster.stage.put_sku(sku, number)
        for kit, *parts in kits:
            self.cluster.ctl_json("sku", "put", kit, *(f"--part={part}" for part in parts))
        offers = [f"--offer={sku}={200 if sku == 'cheap' else 250},max=9" for sku in (*units, *(kit[0] for kit in kits))]
        self.cluster.ctl_json("sale", "put", "S", "--currency", "EUR", "--opens=-1h", "--closes", "+1d", *offers, *options)

    def bought(self, user, sku, quantity=1):
        order = self.order(user, sku=sku, quantity=quantity)
        self.pay(order, 250 * quantity)
        return order

    def exchange(self, order, *options):
        return self.cluster.ctl_json("order", "exchange", order, *options)["order_id"]

    def report(self, kind, order, **members):
        stage = self.cluster.stage
        body = json.dumps({"type": f"payment.{kind}", "order_id": order, "payment_id": f"pay-{order}", "currency": "EUR",
                           **members}).encode()
        answer = stage.call("POST", "/v1/payments/events", body, headers=stage.signature(f"event-{time.time_ns()}", body))
        self.assertNotIn(answer.json["outcome"], ("ignored", "rejected"), answer.body)

    def lose(self):
        """Returns the available units of each SKU as they were lost, and the list of losses."""
        stock = self.stock()
        self.wait_persisted()
        self.wait_audit_log()
        self.restore()
        return stock, self.adopt()["losses"]

    def stock(self):
        return {sku["id"]: sku["available"] for sku in self.cluster.ctl_json("sku", "list")}

    def repeat(self, losses):
        self.shell("\n".join(row["command"] for row in losses if row["command"] is not None))

    def test_lost_carts_keep_their_prices(self):
        def cart(*options):
            return self.cluster.ctl_json("order", "place", "shop", "--user", "guest", *options)["order_id"]

        def states():
            found = {order["order_id"]: order for order in self.cluster.ctl_json("order", "list")}
            return [[order.get(name) for name in ("status", "lines", "extras", "currency", "refunded_amount")]
                    for first in (*paid, long) for order in (found[first], found.get(found[first].get("replaced_by"), {}))]

        skus = [ODD, "A", "B", "C", *(f"sku-{i}" for i in range(14))]
        for sku in skus[1:]:
            self.cluster.stage.put_sku(sku, 50)
        self.cluster.ctl("sku", "put", "--", ODD)
        self.cluster.ctl("sku", "adjust", "--", ODD, "50")
        self.cluster.ctl("sale", "put", "shop", "--catalogue", "--currency", "EUR")
        paid = [cart("--line=A", "--price=A=500", "--line=B", "--price=B=1000") for _ in range(6)]
        for order in paid:
            self.cluster.ctl("order", "pay", order)
        long = cart(*(f"--line={sku}=2" for sku in skus))
        self.save()
        self.cluster.ctl("order", "pay", long)  # a confirmation of 0
        self.cluster.ctl("order", "refund", long, *(f"--line={sku}" for sku in skus[1:]), "--restock")
        self.exchange(paid[0], "--line=A", f"--line={ODD}", f"--price={ODD}=700")
        self.exchange(paid[1], "--line=A=0", "--line=B=0", "--line=C", "--price=C=2000", "--waive-difference")
        # Beside an order line that stays, a waiver lowers the other prices and rounds them.
        self.exchange(paid[2], "--line=A", "--line=C=3", "--price=C=900", f"--line={ODD}=4", f"--price={ODD}=77",
                      "--waive-difference")
        self.exchange(paid[3], "--line=A", "--line=B=2", "--line=C", "--price=C=120", "--waive-difference")
        self.exchange(paid[5], "--line=A", "--line=B=2", "--line=C", "--price=C=1000", "--waive-difference")
        self.cluster.ctl("order", "refund", paid[4], "--line=B")
        self.exchange(paid[4], "--line=B", "--price=B=400")
        lost = cart("--line=C=2", "--price=C=1290")
        self.cluster.ctl("sale", "put", "shop", "--currency", "CHF")
        self.cluster.ctl("sale", "put", "outlet", "--catalogue", "--currency", "USD", "--payment-timeout", "5m")
        before, outlet = states(), self.cluster.ctl_json("sale", "get", "outlet")
        stock, losses = self.lose()
        self.assertEqual([row["order"]["lines"] for row in losses if row["id"] == lost],
                         [[{"sku": "C", "quantity": 2, "unit_price": 1290}]])
        self.repeat(losses)
        self.assertEqual((states(), self.stock(), self.unrepeated()), (before, stock, set()))
        self.assertEqual({**self.cluster.ctl_json("sale", "get", "outlet"), "changed_at": None, "phase": None},
                         {**outlet, "changed_at": None, "phase": None})
        self.resume()
        self.cluster.ctl("audit", *self.postgres)

    def test_a_lost_catalogue_is_created_again(self):
        self.cluster.stage.put_sku("A", 5)
        self.save()
        self.cluster.ctl("sale", "put", "S", "--catalogue", "--currency", "EUR")
        self.order("ann", quantity=2)
        _, losses = self.lose()
        self.assertEqual([row["tasks"] for row in losses if row["kind"] == "sale"], [[]])
        self.repeat(losses)
        self.resume()
        self.assertEqual(self.sellable(), 3)

    def open_catalogue(self):
        self.cluster.ctl("sale", "put", "shop", "--catalogue", "--currency", "EUR")

    def test_carts_leave_a_delivery_to_lost_preorders(self):
        self.cluster.stage.put_sku("A", 1)
        self.open_catalogue()
        self.save()
        self.cluster.stage.put_sale("S", ["A"], offers=[{"sku": "A", "unit_price": 250, "oversell_allowance": 5}])
        for user in "abcd":
            self.pay(self.order(user))
        stock, losses = self.lose()
        self.repeat(losses)
        rows = self.resume()
        restored = self.stock()
        self.wait_persisted()
        self.cluster.ctl("audit", *self.postgres)
        self.cluster.ctl("sku", "adjust", "A", "+10")
        self.assertEqual(self.sellable("shop"), 7)
        self.assertEqual((self.sellable("S"), restored), (5, stock))
        self.assertEqual([row["details"] for row in rows if row["kind"] == "stock"], [{"units": 4, "oversold": 3}])

    def open_preorders(self, units):
        self.cluster.stage.put_sku("A", units)
        self.open_catalogue()
        self.cluster.stage.put_sale("S", ["A"], offers=[{"sku": "A", "unit_price": 250, "oversell_allowance": 9}])

    def lose_paid_orders(self, users):
        self.save()
        for user in users:
            self.pay(self.order(user))
        self.repeat(self.lose()[1])
        self.resume()
        self.wait_persisted()

    def test_lost_preorders_take_no_units_of_earlier_orders(self):
        self.open_preorders(1)
        shipped = self.order("a")
        self.pay(shipped)
        self.lose_paid_orders("b")
        self.assertEqual((self.available(), self.cluster.ctl_json("sku", "missing", "A")), (-1, []))
        self.cluster.ctl("order", "refund", shipped)
        self.cluster.ctl("sku", "adjust", "A", "+3")
        self.assertEqual(self.sellable("shop"), 2)

    def test_a_count_corrects_a_lost_write_off_of_ordered_units(self):
        self.open_preorders(2)
        first = self.order("a")
        self.pay(first)
        self.save()
        self.pay(self.order("b"))
        self.cluster.ctl("sku", "write-off", "A", "1", "--reason", "broken", "--yes")
        self.repeat(self.lose()[1])
        self.assertEqual([row["details"] for row in self.resume() if row["kind"] == "stock"], [{"units": 2, "missing": 1}])
        self.cluster.ctl("order", "refund", first)
        self.cluster.ctl("sku", "adjust", "A", "+1")
        self.wait_persisted()
        self.cluster.ctl("sku", "count", "A", "2")
        self.assertEqual(self.sellable("shop"), 1)

    def test_the_refund_of_a_lost_order_makes_no_restored_order_lack_units(self):
        self.sale({"A": 10})
        self.bought("a", "A", 6)
        self.save()
        lost = self.bought("b", "A", 4)
        self.cluster.ctl("sku", "write-off", "A", "2", "--yes")
        self.cluster.ctl("order", "refund", lost, "--line=A=2")
        self.repeat(self.lose()[1])
        self.resume()
        self.assertEqual((self.cluster.ctl_json("sku", "missing", "A"), self.sellable()), ([], 0))

    def test_units_that_were_missing_are_missing_again(self):
        """Each SKU has 10 units, of which a restored order has bought 6. Those named pre-* can be oversold."""
        stories = {  # before the backup, after it, and the available and missing units at the end
            "A": ("", "buy 1, break 6", (0, 3)),
            "delivered": ("", "buy 1, break 6, deliver 2", (0, 1)),
            "refunded": ("", "buy 1, break 6, refund 2", (0, 1)),
            "refunded-more": ("", "buy 1, break 4, refund 3", (0, 0)),
            "resold": ("reserve 1", "break 5, refund 2, cancel 1, buy 1", (0, 0)),
            "old": ("break 6", "deliver 3, buy 1, break 3", (0, 3)),
            "old-resold": ("reserve 1, break 5", "refund 2, cancel 1, buy 1", (0, 0)),
            "pre-first": ("", "buy 6, break 3", (-2, 3)),
            "pre-last": ("", "break 9, buy 4", (-4, 5)),
            "pre-delivered": ("", "break 7, buy 4, deliver 5", (-2, 0)),
            "pre-cancelled": ("reserve 2", "break 5, buy 4, cancel 2", (-4, 1)),
            "pre-refunded": ("break 6", "buy 4, refund 2, deliver 1", (-3, 0)),
            "pre-late": ("", "refund_late 1, buy 6", (-2, 0)),
            "pre-old": ("break 5", "buy 2, break 2", (-2, 3))}
        reserved = {}

        def ctl(*arguments):
            return self.cluster.ctl_json(*arguments)
        self.sale(dict.fromkeys(stories, 10))
        ctl("sale", "put", "S", *(f"--offer={sku}=250,max=9,oversell=9" for sku in stories if sku.startswith("pre-")))
        ctl("sale", "put", "L", "--currency=EUR", "--opens=-1h", "--closes=+1d", "--offer=pre-late=250", "--payment-timeout=1s",
            "--late-payment=refund")
        late = self.order("late", "L", "pre-late")
        paid = {sku: self.bought(sku, sku, 6) for sku in stories}

        def refund_late(sku, units):
            self.cluster.wait("the expiry", lambda: self.status(late) == "expired")
            self.pay(late)
            ctl("order", "refund", late)
        actions = {"buy": lambda sku, units: self.bought(f"lost-{sku}", sku, units),
                   "reserve": lambda sku, units: reserved.update({sku: self.order(f"unpaid-{sku}", "S", sku, units)}),
                   "cancel": lambda sku, units: ctl("order", "cancel", reserved[sku]),
                   "refund_late": refund_late,
                   "refund": lambda sku, units: ctl("order", "refund", paid[sku], f"--line={sku}={units}"),
                   "break": lambda sku, units: ctl("sku", "write-off", sku, str(units), "--yes"),
                   "deliver": lambda sku, units: ctl("sku", "adjust", sku, f"+{units}")}

        def play(part):
            for sku, story in stories.items():
                for action, units in re.findall(r"(\w+) (\d+)", story[part]):
                    actions[action](sku, int(units))

        def check():
            self.assertEqual({sku["id"]: (sku["available"], sku["missing"]) for sku in ctl("sku", "list")},
                             {sku: story[2] for sku, story in stories.items()})
        play(0)
        self.save()
        play(1)
        check()
        self.repeat(self.lose()[1])
        check()
        self.resume()  # settles the losses a second time
        check()
        self.assertEqual((len(ctl("sku", "missing", "A")), ctl("sku", "get", "A")["oversell_allowance"]), (1, 0))
        actions["refund"]("A", 3)
        actions["deliver"]("A", 10)
        self.assertEqual(self.sellable(), 10)
        self.cluster.ctl("audit", "--wait", "60s", *self.postgres)

    def test_a_delivery_and_a_count_after_two_losses_of_preorders(self):
        self.open_preorders(1)
        self.lose_paid_orders("abcd")
        self.lose_paid_orders("ef")
        exported = self.cluster.ctl("sku", "export").stdout
        self.cluster.ctl("sku", "import", "-", "--yes", stdin=exported)
        self.cluster.ctl("sku", "import", "-", "--yes", stdin=exported.replace(",-5,,", ",-5,2,"))
        self.assertEqual(self.available(), -3)
        self.cluster.ctl("sku", "count", "A", "11")
        self.assertEqual(self.sellable("shop"), 5)

    def test_the_cost_of_lost_carts_is_not_multiplied_by_the_history(self):
        def post(path, body):
            return self.cluster.stage.expect(200 if "counts" in body else 201, "POST", path, body, who="admin", listener="admin",
                                             key=f"request-{time.time_ns()}").json

        def rows_read(table):
            """A session reports its statistics when it ends."""
            self.database.sql("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity"
                              " WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()")
            return int(self.database.sql("SELECT sum(seq_tup_read + idx_tup_fetch) FROM pg_stat_user_tables"
                                         f" WHERE relname LIKE '{table}%'"))

        skus = [f"sku-{i}" for i in range(300)]
        stock = pathlib.Path(self.cluster.path("stock.csv"))
        stock.write_text("sku,received\n" + "".join(f"{sku},9\n" for sku in skus))
        self.cluster.stage.put_sku("A", 100)
        self.open_catalogue()
        carts = [self.order(f"user-{i}", "shop") for i in range(100)]
        self.cluster.ctl("sku", "import", stock)
        self.save()
        for i, cart in enumerate(carts):
            post(f"/v1/orders/{cart}/replace", {"lines": [{"sku": sku, "quantity": 1} for sku in skus[i::100]]})
        self.wait_persisted()
        self.restore()
        events, before = int(self.database.sql("SELECT count(*) FROM holdfast.outbox")), rows_read("outbox")
        self.adopt()
        self.wait_persisted()
        with self.subTest("the outbox is not searched for each cart"):
            self.assertLess(rows_read("outbox") - before, 10 * events)
        self.resume()
        with self.subTest("the SKUs share log entries"):
            self.assertLess(int(self.database.sql("SELECT count(DISTINCT log_index) FROM holdfast.stock_changes"
                                                  " WHERE kind = 'write_off'")), len(skus))
        self.database.sql("""INSERT INTO holdfast.stock_changes
            SELECT 'sku-0', -day, 0, 'count', 0, 9, 9, 0, 0, 0, NULL, 0, now() FROM generate_series(1, 400) day;
            ANALYZE holdfast.stock_changes""")
        before = rows_read("stock_changes")
        counts = {"counts": [{"key": "count", "sku": "sku-0", "counted": 9}]}
        self.cluster.wait("the count", lambda: post("/v1/stock/counts", counts)["results"][0]["status"] == 201)
        with self.subTest("a count does not read the earlier counts"):
            self.assertLess(rows_read("stock_changes") - before, 400)
        self.assertEqual({sku["id"]: sku["available"] for sku in self.cluster.ctl_json("sku", "list", "--all")},
                         {"A": 100, **dict.fromkeys(skus, 8)})

    def test_lost_kits_hold_back_their_parts(self):
        self.sale({"cup": 10, "saucer": 10}, [("set", "cup", "saucer=2")])
        returned = self.bought("returned", "set")
        self.save()
        self.cluster.ctl_json("order", "refund", returned, "--restock")
        self.bought("a", "set", 2)
        self.cluster.ctl_json("order", "refund", self.bought("b", "set", 2), "--line", "set", "--restock")
        self.order("c", sku="cup")
        self.cluster.ctl_json("sku", "put", "pair", "--part", "cup=2", f"--title={ODD}; a=b")
        self.cluster.ctl_json("sku", "put", "lid", "--title", "Lid")
        self.cluster.ctl_json("sku", "put", "mug", "--part", "cup", "--part", "lid=3")
        unclear = {"long": "€" * 40, "unsold": "saucer=1; A kit"}
        for kit, title in unclear.items():
            self.cluster.ctl_json("sku", "put", kit, "--part", "cup=2", "--title", title)
            self.cluster.ctl_json("sku", "put", kit, "--title", "Renamed")
        self.cluster.ctl_json("sku", "put", "set", "--part", "cup", "--part", "saucer=2", "--title", "Set")
        self.cluster.ctl_json("sale", "put", "S", "--offer", "pair=250")
        self.bought("d", "pair")

        def definitions():
            return {sku["id"]: (sku["title"], sku.get("parts"))
                    for sku in self.cluster.ctl_json("sku", "list") if sku["id"] not in unclear}
        defined = definitions()
        stock, losses = self.lose()
        self.assertEqual((stock["cup"], stock.pop("unsold"), stock.pop("long"), stock["saucer"]), (4, 2, 2, 4))

        self.assertEqual([(row["kind"], row["id"], row["command"] is not None) for row in losses],
                         [("sku", "pair", True), ("sku", "mug", True), ("sku", "long", False), ("sku", "unsold", False)])
        self.assertIn("cut off", losses[2]["description"])
        self.assertIn("ambiguous", losses[3]["description"])
        self.cluster.ctl("cluster", "resume", "--yes", *self.postgres, status=REFUSED, says="--part")
        self.assertEqual(self.cluster.stage.place("S", "e", "e", "cup").code, "ON_HOLD")
        self.repeat(losses)
        losses = self.resume()
        self.assertEqual(self.stock(), stock)
        self.repeat(losses)  # this must not create the other kits without parts
        self.assertEqual(definitions(), defined)
        self.assertEqual(self.stock(), stock)
        self.release(losses, "a")
        self.assertEqual(self.stock(), {"cup": 6, "saucer": 8, "set": 4, "pair": 3, "lid": 0, "mug": 0})
        self.cluster.ctl("audit", *self.postgres)

    def test_an_erasure_is_repeated_for_orders_that_the_backup_has_in_memory(self):
        def erase():
            TimeJump(pathlib.Path(BUILD), self.cluster).forward(72 * HOUR_MS)
            self.cluster.wait("the cluster has forgotten the user", lambda: self.cluster.ctl_succeeds(
                "user", "erase", "zoe", "--dry-run", *self.postgres))
            return self.cluster.ctl_json("user", "erase", "zoe", "--yes", *self.postgres)

        def traces():
            return self.database.sql(" UNION ALL ".join(
                f"SELECT t::text FROM holdfast.{table} t WHERE t::text ~* '\\mzoe\\M'"
                for table in ("orders", "events", "set_aside", "audit_log", "refunds", "stock_changes")))
        self.sale({"A": 5, "B": 5})
        first = self.cluster.ctl_json("order", "place", "S", "--user", "zoe", "--line", "A=2", "--extra", "To ZOE street=50",
                                      "--reference", "ZOE-1", "--note", "Ring at ZOE")["order_id"]
        self.pay(first, 550)
        given = self.exchange(first, "--user", "yan")
        self.cluster.ctl_json("order", "refund", given, "--line", "A=1", "--reason", "ZOE complained")
        self.save()
        erased = erase()
        self.exchange(given, "--line", "B")
        _, losses = self.lose()
        self.assertIn("repeat user erase", next(row["description"] for row in losses if row["id"] == erased["pseudonym"]))
        self.repeat([{**row, "requires": []} for row in losses if row["kind"] == "exchange"])
        self.resume()
        self.wait_persisted()
        self.assertIn("To ZOE street", traces())
        again = erase()
        self.assertEqual((again["orders"], again["pseudonym"], traces()), (1, erased["pseudonym"], ""))
        self.cluster.ctl("audit", *self.postgres)

    def test_lost_exchanges(self):
        self.sale({"M": 9, "L": 2, "cheap": 5, "cap": 5}, [("outfit", "M", "cap")])
        firsts = resized, given, twice, dressed, early = [self.bought(user, "M", 2 if user == "c" else 1) for user in "abcde"]
        holder = self.exchange(early, "--line", "cap")
        self.save()
        self.cluster.ctl_json("order", "set", self.exchange(resized, "--line", "L"), f"--note={ODD}")
        self.cluster.ctl_json("order", "set", resized, "--reference", "old")
        self.exchange(given, "--user", ODD)
        self.cluster.ctl_json("order", "refund", twice, "--amount", "10")
        self.exchange(self.exchange(twice, "--line", "cheap=2"), "--line", "M", "--line", "cheap", "--user", "friend",
                      "--waive-difference")
        self.cluster.ctl_json("order", "refund", twice, "--line", "cheap", "--restock")
        self.exchange(dressed, "--line", "outfit")
        self.cluster.ctl_json("sku", "put", "XL")
        self.cluster.ctl_json("sku", "adjust", "XL", "+1")
        self.cluster.ctl_json("sale", "put", "S", "--offer", "XL=250")
        self.exchange(holder, "--line", "XL", "--no-restock")
        self.exchange(self.exchange(self.bought("lost", "M"), "--line", "outfit", "--no-restock"), "--line", "L", "--no-restock")
        self.bought("next", "M", self.available("M"))  # with those that the exchanges gave back

        def orders():
            found = [self.cluster.ctl_json("order", "get", first) for first in firsts]
            return [(o["status"], o["refunded_amount"], o["user_id"], o["lines"], o["reference"], o["note"])
                    for o in found + [self.cluster.ctl_json("order", "get", first["replaced_by"]) for first in found]]
        before = orders()
        stock, losses = self.lose()
        self.assertEqual(stock, {"M": 0, "L": 0, "XL": 0, "cheap": 5, "cap": 2, "outfit": 0})
        self.assertEqual(self.stock(), stock)  # before any command
        self.assertEqual([row["kind"] for row in losses if row["kind"] in ("exchange", "refund")],
                         ["exchange", "exchange", "refund", "exchange", "exchange", "refund", "exchange", "exchange"])
        for _ in range(2):
            self.repeat(losses)
            self.assertEqual((self.stock(), orders(), self.unrepeated()), (stock, before, set()))
            self.resume()
        self.cluster.ctl("audit", *self.postgres)

    def test_lost_closings_of_orders(self):
        def set_exchanges(order, state):
            self.cluster.ctl_json("order", "set", order, "--exchanges", state)

        def closed():
            found = [self.cluster.ctl_json("order", "get", first) for first in firsts]
            return [bool(self.cluster.ctl_json("order", "get", o["replaced_by"] or o["order_id"])["exchanges_closed"])
                    for o in found]

        self.sale({"M": 9, "L": 9})
        firsts = kept, opened, shipped, before, after = [self.bought(user, "M") for user in "abcde"]
        for order in (kept, opened):
            set_exchanges(order, "closed")
        self.save()
        set_exchanges(opened, "open")
        for order in (shipped, before):
            set_exchanges(order, "closed")
        self.exchange(before, "--line", "L")
        set_exchanges(self.exchange(after, "--line", "L"), "closed")
        _, losses = self.lose()
        self.assertEqual(closed(), [True, True, False, False, False])
        self.assertEqual([row["kind"] for row in losses].count("order_change"), 4, losses)
        self.repeat(losses)
        self.assertEqual((closed(), self.unrepeated()), ([True, False, True, True, True], set()))
        self.resume()
        self.cluster.ctl("audit", *self.postgres)

    def test_a_refused_exchange_keeps_its_units_off_sale(self):
        self.sale({"M": 1, "L": 1, "A": 2, "cheap": 1})
        order, repriced, given = self.bought("a", "M"), self.bought("c", "A"), self.bought("d", "A")
        self.save()
        self.exchange(given, "--user", "e")
        self.exchange(order, "--line", "L")
        self.exchange(repriced, "--line", "cheap")
        self.cluster.ctl_json("order", "refund", repriced, "--line", "cheap")
        self.cluster.ctl_json("sale", "put", "S", "--offer", "A=200", "--remove-offer", "cheap")
        _, losses = self.lose()
        withheld = [row["description"] for row in losses if row["kind"] in ("exchange", "refund") and row["command"] is None]
        self.assertEqual(len(withheld), 2, losses)
        self.assertIn("(at the time, cheap cost 200, A cost 250). The sale must have its latest prices again", withheld[0])
        self.shell("\n".join(description.partition("this repeats it: ")[2] for description in withheld))
        self.assertEqual(self.cluster.ctl_json("order", "get", repriced)["refunded_amount"], 250)
        self.cluster.ctl("order", "exchange", order, "--user", "b", status=REFUSED, says="not resumed")  # it is not listed
        self.cluster.ctl_json("order", "refund", order)
        with self.assertRaisesRegex(AssertionError, "ORDER_NOT_EXCHANGEABLE"):
            self.repeat(losses)
        self.assertEqual(self.stock(), {"M": 1, "L": 0, "A": 1, "cheap": 0})

    def test_lost_extras_holds_and_disputes(self):
        self.sale({"A": 9, "B": 9}, (), "--pending-payment-timeout", "3d")
        paid, waived, changed, cleared, debit, failed = orders = [self.order(user) for user in "abcdef"]
        disputed = self.bought("g", "A")
        self.exchange(disputed, "--line", "B")
        self.report("refunded", disputed, refunded_amount=250, as_of=1795363200)
        for order in (waived, cleared):
            self.cluster.ctl_json("order", "set", order, "--extra", "Delivery=90")
        self.report("pending", failed)
        self.save()
        self.report("succeeded", paid, amount=300, extras=[{"label": "Доставка", "amount": 50}])
        self.report("succeeded", waived, amount=250, extras=[])
        self.cluster.ctl_json("order", "set", changed, f"--extra={ODD}=-20", "--extra", "a=b=5", "--extra", "Упаковка 🎁=1")
        self.cluster.ctl_json("order", "set", cleared, "--extra", "")
        self.report("pending", debit)
        self.report("failed", failed)
        self.report("refunded", disputed, refunded_amount=0, as_of=1795363201)
        lost = self.cluster.ctl_json("order", "place", "S", "--user", "h", "--line", "A", "--extra", "Delivery=90")["order_id"]
        self.report("pending", lost)

        def state():
            found = [self.cluster.ctl_json("order", "get", order) for order in (*orders, disputed)]
            return [(o["status"], o["amount"], o["extras"], o["payment_pending"], o["pay_by"]) for o in found], \
                self.cluster.ctl_json("sku", "get", "B")["sold"]
        before = state()
        stock, losses = self.lose()
        rows = {row["id"]: row for row in losses}
        self.assertEqual([rows[order]["action"] for order in (*orders, disputed, lost)],
                         ["replayed", "replayed", "manual", "manual", "replayed", "manual", "manual", "held_back"])
        self.assertIn("sold again", rows[disputed]["description"])
        self.assertEqual((rows[lost]["amount"], rows[lost]["order"]["payment_pending"]), (340, True))
        self.assertEqual((self.stock(), self.cluster.ctl_json("order", "get", debit)["pay_by"]), (stock, before[0][4][4]))
        self.assertEqual(self.cluster.ctl_json("cluster", "resume", "--dry-run", *self.postgres), losses)
        self.repeat(losses)
        self.resume()
        self.cluster.ctl("audit", *self.postgres)
        self.report("pending", debit)
        self.report("failed", failed)
        self.report("refunded", disputed, refunded_amount=0, as_of=1795363201)
        after = state()
        self.assertGreater(after[0][4][4], before[0][4][4])  # the hold has begun anew
        after[0][4] = (*after[0][4][:4], before[0][4][4])
        self.assertEqual((after, self.stock()), (before, stock))
        self.cluster.ctl("audit", *self.postgres)

    def test_refunds_of_the_platform_keep_their_author_and_their_net_result(self):
        self.sale({"A": 9})
        won, pending, charged_again, failed, mixed = orders = [self.bought(user, "A") for user in "abcde"]
        self.cluster.stage.pay("0000000000000", "stray", 70)
        self.cluster.ctl("payment", "refunded", f"pay-{won}", "--total", "0", "--currency", "EUR", "--as-of", "+1h",
                         status=USAGE, says="future")  # it would outrank the reports below

        def total(order, amount, **more):
            self.report("refunded", order, refunded_amount=amount, **more,
                        as_of=self.cluster.ctl_json("status", status=None)["time"])
        self.save()
        for order, amounts in ((won, (250, 0)), (pending, (250,)), (charged_again, (250, 0, 100))):
            for amount in amounts:
                total(order, amount, reason=ODD)
        for order, amounts in ((failed, (50, 0)), (mixed, (50, 120))):
            self.cluster.ctl_json("order", "refund", order, "--amount", "50")
            for amount in amounts:
                total(order, amount)
        total(None, 30, payment_id="stray")

        def state():
            found = [self.cluster.ctl_json("order", "get", order) for order in orders]
            return ([(o["status"], o["refunded_amount"]) for o in found], self.cluster.ctl_json("sku", "get", "A")["sold"],
                    [payment["refunded_amount"] for payment in self.cluster.ctl_json("payment", "list")])
        before = state()
        self.assertEqual(before, ([("paid", 0), ("refunded", 250), ("paid", 100), ("paid", 0), ("paid", 120)], 4, [30]))
        _, losses = self.lose()
        self.assertEqual([(row["id"], row["amount"]) for row in losses if row["kind"] == "refund"],
                         [(won, 0), (pending, 250), (charged_again, 100), (failed, 50), (failed, -50), (mixed, 50), (mixed, 70)])
        for _ in range(2):
            self.repeat(losses)
            self.assertEqual((state(), self.unrepeated()), (before, set()))
        self.resume()
        total(pending, 0)
        self.assertEqual(self.status(pending), "paid")
        self.wait_persisted()
        self.assertEqual([self.database.sql("SELECT payload ->> 'by' FROM holdfast.outbox WHERE type LIKE '%refunded' "
                                            f"AND aggregateid = '{order}'").split() for order in (won, pending, charged_again)],
                         [[], ["platform"] * 2, ["platform"]])
        self.cluster.ctl("audit", *self.postgres)

        # The sequence numbers of the lost events are used again, without gaps, but with higher log indexes.
        self.assertEqual(self.database.sql("""
            SELECT count(*) > 0, bool_and(o.log_index > (a.content ->> 'log_index')::bigint),
                   (SELECT max(sequence) = count(*) FROM holdfast.outbox)
            FROM holdfast.outbox o JOIN holdfast.set_aside a
                ON a.kind = 'event' AND (a.content ->> 'sequence')::bigint = o.sequence"""), "t|t|t")

    def test_lost_goodwill_keeps_its_mark(self):
        self.sale({"A": 9})
        part, whole = self.bought("a", "A", 2), self.bought("b", "A", 1)
        self.cluster.ctl_json("order", "refund", whole, "--line", "A", "--amount", "0")  # so that its goodwill ends it

        def goodwill():
            self.wait_persisted()
            return self.database.sql("SELECT coalesce(goodwill_amount, 0) FROM holdfast.orders ORDER BY user_id").split()

        self.save()
        self.cluster.ctl_json("order", "refund", part, "--amount", "30", "--goodwill")
        self.cluster.ctl_json("order", "refund", part, "--amount", "20")
        self.cluster.ctl_json("order", "refund", whole, "--amount", "250", "--goodwill")
        _, losses = self.lose()
        refunds = {row["amount"]: (row["details"]["goodwill"], row["tasks"]) for row in losses if row["kind"] == "refund"}
        self.assertEqual(refunds, {30: (True, []), 20: (False, []), 250: (True, [])})
        self.assertEqual(goodwill(), ["0", "0"])
        self.repeat(losses)
        self.resume()
        self.assertEqual(goodwill(), ["30", "250"])

    def test_refunds_that_state_units_and_money(self):
        self.sale({"A": 20, "B": 5})
        self.cluster.shop("launch", "R", units=5, rehearsal=True)
        fee, free, exchanged, early, late = orders = [self.bought(user, "A", 3) for user in "abcde"]
        holder = self.exchange(exchanged, "--line", "B=3")
        rehearsed = self.order("tester", "launch", "R")
        self.pay(rehearsed)
        self.report("refunded", early, refunded_amount=750)

        def refund(order, units, amount, *options):
            self.cluster.ctl_json("order", "refund", order, "--line", units, "--amount", str(amount), *options)

        def state():
            found = [self.cluster.ctl_json("order", "get", order) for order in (*orders, holder)]
            return self.stock(), [(o["status"], o["refunded_amount"], [line["refunded"] for line in o["lines"]]) for o in found]

        self.save()
        refund(fee, "A=3", 700, "--restock")
        before = state()
        _, losses = self.lose()
        self.repeat(losses)
        self.resume()
        self.assertEqual(state(), before)

        self.save()
        refund(free, "A=1", 0, "--restock")
        refund(free, "A=1", 297)
        refund(holder, "B=1", 0, "--restock")
        refund(holder, "B=1", 200)
        refund(early, "A=1", 0, "--restock")
        self.report("refunded", late, refunded_amount=750)
        refund(late, "A=2", 0, "--restock")
        refund(late, "A=1", 0, "--restock")
        self.cluster.ctl_json("sale", "clear", "launch", "--yes")
        before = state()
        self.assertEqual(before[0], {"A": 16, "B": 3, "R": 5})
        _, losses = self.lose()
        self.assertEqual([(row["amount"], row["action"]) for row in losses if row["id"] in (early, late)],
                         [(None, "none"), (750, "manual"), (None, "none"), (None, "none")])
        for rows in losses, [row for row in losses if row["id"] != rehearsed]:  # clearing frees the idempotency keys
            self.repeat(rows)
            self.assertEqual((state(), self.unrepeated()), (before, set()))
        self.resume()
        self.cluster.ctl("audit", *self.postgres)

    def test_access_is_taken_away_again_and_resume_names_the_rest(self):
        self.cluster.shop("S", "A", units=5)
        self.cluster.ctl_json("sale", "put", "lots", "--offer", "A=250", "--currency", "EUR", "--opens=-1h", "--closes", "+1d",
                              "--allocation", "draw", "--draws", "+1h", "--draw-source", "dice")
        self.cluster.ctl_json("eligibility", "grant", "S", "uninvited")
        keys = ("--api-keys-file", self.api_keys)
        self.cluster.ctl_json("key", "add", "stays", "support", *keys)
        early = self.cluster.ctl_json("key", "add", "early", "support", *keys)["id"]
        self.cluster.ctl_json("key", "remove", early, "--yes", *keys)
        fired = self.cluster.ctl_json("key", "add", "fired", "support", *keys)["id"]
        exported = self.api_keys.read_text()
        for _ in range(2):  # on two hosts, after the export but before the backup
            self.api_keys.write_text(exported)
            self.cluster.ctl_json("key", "remove", fired, "--yes", *keys)
        self.cluster.shop("launch", "B", units=2, rehearsal=True)
        self.pay(self.order("tester", "launch", "B"))
        self.save()
        self.cluster.ctl_json("sale", "clear", "launch", "--yes")
        self.cluster.ctl_json("sale", "put", "launch", "--reset", "rehearsal")
        self.cluster.ctl_json("sale", "resume", "launch")
        self.cluster.ctl_json("eligibility", "revoke", "S", "uninvited")
        self.cluster.ctl_json("sale", "put", "lots", "--draws", "now")
        self.cluster.wait("the draw", lambda: self.cluster.ctl_succeeds("sale", "draw", "lots", "6", "--yes"))
        for name in ("support/gone", "admin/old"):
            self.cluster.ctl_json("credential", "revoke", name, "--yes")
        for user in ("bot", "forgiven", "reprieved"):
            self.cluster.ctl_json("denylist", "add", user, "--yes")
        self.cluster.ctl_json("denylist", "remove", "forgiven", "--yes")
        self.cluster.ctl_json("sale", "put", "trial", "--rehearsal", "--offer", "A=1", "--currency", "EUR", "--opens=-1h",
                              "--closes", "+1d")
        self.cluster.ctl_json("sale", "clear", "trial", "--yes")
        self.wait_persisted()
        self.wait_audit_log()
        self.restore()
        self.api_keys.write_text(exported)

        def works(name):
            return self.cluster.ctl_succeeds("order", "list", "--cluster-key-file", self.cluster.link_keys.credential(name))
        self.assertTrue(works("support/gone"))
        losses = self.cluster.ctl_json("persist", "adopt", self.backup, "--cluster-id", self.cluster.id, "--yes", *self.postgres,
                                       "--cluster-key-file", self.cluster.link_keys.credential("admin/old"),
                                       environment={"HOLDFAST_API_KEYS_FILE": str(self.api_keys)})["losses"]
        self.assertEqual([row["id"] for row in losses if "key.remove" in row["description"]], ["support/fired"])
        self.assertEqual((works("support/gone"), works("admin/old")), (False, True))
        self.assertIn("still valid", next(row["description"] for row in losses if row["id"] == "admin/old"))
        self.assertEqual({entry["user_id"] for entry in self.cluster.ctl_json("denylist", "list")}, {"bot", "reprieved"})
        self.assertEqual([e for e in self.cluster.ctl_json("eligibility", "list", "--sale", "S") if e["granted"]], [])
        self.cluster.ctl_json("denylist", "remove", "reprieved", "--yes")

        shell = re.search(r"jq -r '\.\[\]\.command // empty' losses\.json \| (.*)", PAGE)[1]
        done = self.run_shell(shell, "".join(f"{row['command']}\n" for row in losses if row["command"] is not None))
        self.assertIn("NOT_DRAWN", done.stderr)  # the entries cannot close while time stands still
        self.assertEqual([key["name"] for key in self.cluster.ctl_json("key", "list", *keys)], ["stays"])
        launch = self.cluster.ctl_json("sale", "get", "launch")
        self.assertEqual((launch["rehearsal"], launch["phase"], self.available("B")), (False, "open", 2))
        said = self.cluster.ctl("cluster", "resume", "--yes", *self.postgres).stderr
        self.assertRegex(said, r"1 manual change has not been repeated:\n  staff_change lots: .*\n +holdfastctl sale draw")
        self.assertFalse(works("admin/old"))
        self.assertEqual([entry["user_id"] for entry in self.cluster.ctl_json("denylist", "list")], ["bot"])
        draw = re.search("holdfastctl sale draw.*", said)[0]
        self.cluster.wait("the draw", lambda: self.run_shell(draw).returncode == OK)

    def test_a_temporary_denial_keeps_its_end(self):
        until = "2099-01-01T00:00:00.000Z"
        self.cluster.shop("S", "A", units=5)
        self.save()
        self.cluster.ctl_json("denylist", "add", "bot", "--yes")
        self.cluster.ctl_json("denylist", "add", "late", "--until", until, "--yes")
        self.order("ann")
        self.wait_persisted()
        self.wait_audit_log()
        self.restore()
        self.cluster.ctl_json("persist", "adopt", self.backup, "--cluster-id", self.cluster.id, "--yes", *self.postgres)
        self.assertEqual({entry["user_id"]: entry["until"] for entry in self.cluster.ctl_json("denylist", "list")},
                         {"bot": None, "late": until})

    def test_a_rebuilt_database_lacks_the_webhooks_and_erasures_since_its_dump(self):
        def webhook(verb, name, *more):
            self.cluster.ctl_json("webhook", verb, name, *more, *self.postgres)
        url = "http://127.0.0.1:1/secret-path"  # no relay runs
        self.cluster.shop("S", "A", units=1)
        for verb in ("add", "remove"):
            self.cluster.ctl_json("denylist", verb, "zoe", "--yes")
        self.wait_persisted()
        for name in ("kept", "rotated", "removed", "disabled", "replaced"):
            webhook("add", name, url)
        folder = pathlib.Path(self.cluster.path("continuous"))
        path = {"PATH": f"{os.path.dirname(program('pg_dump'))}:{os.environ['PATH']}"}
        service = self.cluster.start_backup(folder, *self.postgres, environment=path)
        service.wait_for(r"saved and verified \S+dump")
        erased = self.cluster.ctl_json("user", "erase", "zoe", "--yes", *self.postgres)["pseudonym"]
        webhook("rotate-secret", "rotated")
        webhook("disable", "disabled")
        webhook("add", "passing", url)
        for name in ("removed", "replaced", "passing"):
            webhook("remove", name, "--yes")
        for name in ("replaced", "new"):
            webhook("add", name, url)
        webhook("disable", "replaced")
        webhook("enable", "replaced")  # this must not enable the older one
        index = self.cluster.node(1).status()["applied_index"]
        self.cluster.wait("the saved log", lambda: self.cluster.ctl_succeeds(
            "backup", "restore", folder, self.backup, "--index", index, "--no-postgres"))
        service.stop()
        self.cluster.node(1).kill()
        self.database.sql("DROP SCHEMA holdfast CASCADE")
        for _ in range(2):
            self.cluster.ctl("backup", "restore", folder, self.backup, "--index", index, *self.postgres, environment=path,
                             says="webhooks may be missing")
        self.assertEqual(self.database.sql("SELECT name FROM holdfast.sinks WHERE enabled ORDER BY name").split(),
                         ["kept", "rotated"])
        self.restore()
        losses = self.adopt()["losses"]
        self.assertEqual([(row["kind"], row["id"], row["command"] is not None) for row in losses],
                         [("staff_change", erased, False), ("webhook", "rotated", False), ("webhook", "removed", True),
                          ("webhook", "replaced", False), ("webhook", "new", False)])
        self.assertIn("http://127.0.0.1:1;", losses[-1]["description"])
        self.repeat(losses)
        webhook("rotate-secret", "rotated", "--at-once")
        webhook("remove", "replaced", "--yes")
        webhook("add", "replaced", url)
        self.cluster.ctl("cluster", "resume", "--yes", *self.postgres, says=("2 manual changes have not", "\n  webhook new"))
        self.cluster.wait("the warning", lambda: "webhooks may be missing" in self.cluster.ctl("status", status=None).stderr)

    def lose_orders(self):
        """Of 10 units of A, 1 is sold, 2 are broken and 4 belong to lost orders: 8 are on the shelf, and 3 may be sold.
        B and the new SKU N have a lost delivery of 5, and 2 of each belong to a lost order. Returns the list of losses."""
        self.cluster.shop("S", "A", units=10)
        self.cluster.shop("T", "B", units=1)
        self.pay(self.order("kept"))
        self.save()
        self.cluster.ctl_json("sku", "write-off", "A", "2")
        self.cluster.ctl_json("sku", "adjust", "B", "+4")
        self.cluster.shop("U", "N", units=5)
        for user, sale, sku in (("a", "S", "A"), ("b", "S", "A"), ("c", "T", "B"), ("d", "U", "N")):
            self.pay(self.order(user, sale, sku, 2), 500)
        self.wait_persisted()
        self.restore()
        self.adopt()
        return self.resume()

    def available(self, sku="A"):
        return self.cluster.ctl_json("sku", "get", sku)["available"]

    def release(self, losses, user):
        self.shell(next(row["release_command"] for row in losses if row.get("order", {}).get("user_id") == user))

    def check_counts(self, count):
        """count(sku, units, unshipped, key) returns the code of a refusal, or None."""
        losses = self.lose_orders()
        steps = [("A", 8, None, None, 3), ("A", 9, None, None, 4), ("A", 8, 5, None, 3),
                 ("A", 5, 2, None, 3), ("A", 3, 0, None, 3),  # some are shipped, and then all
                 ("A", 9, 6, "INVALID_REQUEST", 3), ("A", 4, None, "INSUFFICIENT_STOCK", 3),
                 ("A", 3, None, "INSUFFICIENT_STOCK", 3), ("B", 5, None, None, 3), ("N", 5, None, None, 3)]
        for number, (sku, units, unshipped, refusal, available) in enumerate(steps):
            self.assertEqual((count(sku, units, unshipped, f"count-{number}"), self.available(sku)), (refusal, available),
                             steps[number])
        self.pay(self.order("next"))
        self.assertEqual((count("A", 8, 5, "count-2"), self.available()), (None, 2))  # a retry changes nothing
        self.release(losses, "a")
        self.assertEqual((count("A", 8, None, "released"), self.available()), (None, 4))

        for number in range(500):  # the entry of the restore moves to the second page of the ledger
            self.cluster.stage.expect(201, "POST", "/v1/skus/B/adjustments", {"delta": 1}, who="admin", listener="admin",
                                      headers={"Idempotency-Key": f"delivery-{number}"})
        self.assertEqual((count("B", 5, None, "long"), self.available("B")), (None, 3))
        self.wait_persisted()
        self.cluster.ctl("audit", *self.postgres)

        self.database.run("stop")
        self.assertEqual((count("A", 9, None, "blind"), self.available()), (None, 5))
        self.assertEqual((count("A", 5, 2, "told"), self.available()), (None, 3))
        self.assertEqual(self.sellable(), 3)

    def count_by_tool(self, sku, units, unshipped, key):
        done = self.cluster.ctl("sku", "count", sku, units, "--idempotency-key", key, "-o", "json",
                                *([] if unshipped is None else ["--unshipped", unshipped]), status=None)
        self.reported.append(done.stderr)
        return None if done.returncode == OK else json.loads(done.stdout)["code"] if done.stdout else done.stderr

    def count_by_api(self, sku, units, unshipped, key):
        body = {"counted": units} if unshipped is None else {"counted": units, "unshipped": unshipped}
        answer = self.cluster.stage.call("POST", f"/v1/skus/{sku}/count", body, who="admin", listener="admin",
                                         headers={"Idempotency-Key": key})
        if answer.status != 201:
            return answer.code
        self.assertEqual(answer.json["counted"], units)
        self.reported.append(answer.json.get("held_back"))
        return None

    def count_in_batch(self, sku, units, unshipped, key):
        """Unknown SKUs come first, so that the count has to wait for its turn to read the ledger."""
        counts = [{"key": f"none-{number}", "sku": f"none-{number}", "counted": 1} for number in range(40)]
        counts.append({"key": key, "sku": sku, "counted": units})
        if unshipped is not None:  # A retry has the same `sold`.
            sold = self.sold.setdefault(key, self.cluster.ctl_json("sku", "get", sku)["sold"])
            counts[-1].update(unshipped=unshipped, sold=sold)
        *unknown, result = self.cluster.stage.expect(200, "POST", "/v1/stock/counts", {"counts": counts}, who="admin",
                                                     listener="admin").json["results"]
        self.assertEqual({other["status"] for other in unknown}, {404})
        return result.get("problem", {}).get("code")

    def test_a_batch_of_counts_keeps_the_units_of_lost_orders_off_sale(self):
        self.sold = {}
        self.check_counts(self.count_in_batch)
        self.assertEqual((self.count_in_batch("B", 6, 2, "held"), self.available("B")), (None, 4))

    def test_sku_count_keeps_the_units_of_lost_orders_off_sale(self):
        self.check_counts(self.count_by_tool)
        self.assertIn("held back for lost orders count as sold: 4", self.reported[0])

    def test_a_count_by_the_api_keeps_the_units_of_lost_orders_off_sale(self):
        self.check_counts(self.count_by_api)
        self.assertEqual(self.reported[0], 4)

    def test_an_import_keeps_the_units_of_lost_orders_off_sale(self):
        def load(status, text, *options):
            path = pathlib.Path(self.cluster.path("stock.csv"))
            path.write_text(text)
            os.utime(path, (time.time() + 60,) * 2)  # after everything that has happened
            return self.cluster.ctl("sku", "import", path, *options, status=status).stderr
        losses = self.lose_orders()
        shelf = "sku,stock\nA,8\nB,5\nN,5\n"
        for _ in range(2):
            said = load(OK, shelf, "--shipped-until", "-1h")
            self.assertEqual(self.available(), 3)
            self.assertIn("8 in 3 rows", said)
        load(OK, shelf)  # all that was ever received is there
        self.assertIn("--shipped-until", load(REFUSED, "sku,stock\nB,6\n"))
        self.assertIn("held back", load(REFUSED, "sku,received\nA,10\n"))
        self.assertNotIn("held back", load(OK, "sku,stock\nA,3\nB,3\n", "--shipped-until", "now"))
        self.assertEqual([self.available(sku) for sku in "ABN"], [3, 3, 3])
        self.release(losses, "a")
        load(OK, shelf, "--shipped-until", "-1h")
        self.assertEqual(self.available(), 5)
        self.database.run("stop")
        self.assertIn("cannot be read", load(UNREACHABLE, "sku,stock\nB,5\n", "--shipped-until", "now"))
        self.assertEqual(self.sellable("T", "B"), 3)

    def test_counts_need_no_database_if_the_cluster_was_never_restored(self):
        self.cluster.shop("S", "A", units=3)
        self.database.run("stop")
        self.assertEqual((self.count_by_tool("A", 4, None, "tool"), self.available()), (None, 4))
        self.assertEqual((self.count_by_api("A", 5, None, "api"), self.available()), (None, 5))
        pathlib.Path(self.cluster.path("stock.csv")).write_text("sku,stock\nA,6\n")
        self.cluster.ctl_json("sku", "import", self.cluster.path("stock.csv"))
        self.assertEqual(self.available(), 6)

    def test_neither_an_exchange_nor_a_shop_system_takes_units(self):
        self.cluster.shop("S", "A", units=2, payment_timeout_ms=3600000)
        order = self.cluster.stage.place("S", "ann", "ann").json["order_id"]
        self.save()
        self.restore()
        self.cluster.ctl("order", "exchange", order, "--user", "bob", status=REFUSED, says="not resumed")
        changes = (("POST", "/cancel", {}), ("PATCH", "", {"note": "n"}), ("POST", "/extend", {"extend_ms": 1000}),
                   ("POST", "/pay", {"payment_id": "p", "amount": 250, "currency": "EUR"}), ("POST", "/refund", {}))
        for name in ("gateway/one", "shop/one", "admin/one", "the cluster key"):
            if name == "the cluster key":
                self.restore(cluster_key=True)
            stage = self.cluster.stage
            stage.gateway.stop()
            stage.link_keys.gateway = lambda _: stage.link_keys.credential(name)
            self.cluster.start_gateway()
            for method, action, body in changes[:2] if name == "gateway/one" else changes:
                answer = stage.call(method, f"/v1/orders/{order}{action}", body, who="shop", key="shop" + action[1:])
                self.assertEqual((answer.status, answer.code), (503, "ON_HOLD"), (name, action, answer.body))
        stage.expect(200, "POST", f"/v1/orders/{order}/cancel", {}, who="admin", listener="admin")

    def test_a_follower_passes_on_that_the_author_is_a_program(self):
        self.cluster.shop("S", "A", units=1)
        self.save()
        self.restore(nodes=3)
        c = self.cluster
        leader = c.leader()
        follower = next(node for node in c.nodes if node is not leader)
        link = node_link.Link(int(follower.address.rpartition(":")[2]), c.link_keys.credential("admin/one"))
        self.addCleanup(link.close)
        pass_on, author, submit, on_hold = 6, 8, 10, 11  # node.proto
        cancel = b"\x0b\x06k:shop\x00" + (1).to_bytes(8, "little") + b"\x00"

        def status(credential):
            link.send(node_link.message({1: 1, pass_on: 1, author: node_link.message({1: credential, 2: b"shop"}),
                                         submit: node_link.message({1: cancel})}))
            answer = node_link.fields(link.receive())
            return node_link.fields(node_link.fields(answer[submit])[1]).get(1, 0) if submit in answer else None
        c.wait("a person's command is executed", lambda: status(b"") == 0)
        c.wait("a program's command is refused", lambda: status(b"*") == on_hold)

    def test_a_waiting_line_gets_no_turn_and_time_stands_still(self):
        self.cluster.shop("S", "A", units=2, allocation="line", payment_timeout_ms=3600000)
        self.cluster.stage.put_sku("B", 1)
        self.cluster.ctl_json("sale", "put", "S", "--offer", "B=250", "--orders-per-user", "1")
        for user in ("first", "second", "third", "fourth", "fifth", "sixth"):
            self.cluster.ctl_json("line", "enter", "S", user, "A")
        orders = {o["user_id"]: o["order_id"] for o in self.cluster.ctl_json("order", "list")}
        self.assertEqual(set(orders), {"first", "second"})
        self.save()
        self.cluster.ctl_json("order", "cancel", orders["first"])  # the unit goes to the third
        self.order("fourth", sku="B")  # this reaches the limit of one order
        self.wait_persisted()
        self.restore()
        self.cluster.node(1).kill()  # a new leader proposes no batch for a while, and must answer all the same
        self.cluster.node(1).start()
        self.cluster.wait_ready()
        self.assertEqual({(row["kind"], row["action"]) for row in self.adopt()["losses"]},
                         {("cancellation", "replayed"), ("order", "held_back"), ("stock", "held_back")})
        self.cluster.ctl_json("sku", "adjust", "A", "+1")
        self.assertEqual(self.cluster.ctl_json("order", "get", orders["first"])["changed_at"],
                         self.cluster.ctl_json("snapshot", "inspect", self.backup)["time"])
        self.assertEqual(len(self.cluster.ctl_json("order", "list")), 2)
        self.assertEqual(self.cluster.ctl_json("sku", "get", "A")["available"], 1)
        self.resume()
        self.cluster.wait("one turn", lambda: len(self.cluster.ctl_json("order", "list")) == 3)
        self.assertEqual({order["user_id"] for order in self.cluster.ctl_json("order", "list")}, {"first", "second", "fifth"})
        self.assertEqual([entry["user_id"] for entry in self.cluster.ctl_json("line", "list", "S")], ["sixth"])
        self.assertEqual(self.cluster.ctl_json("sku", "get", "A")["available"], 0)
        self.cluster.ctl("audit", *self.postgres)

    def test_missing_units_and_refunded_preorders_add_no_stock(self):
        """broken has missing units in the backup, and early has received fewer than none. mixed gets missing units from its
        write-off, and late comes to have received fewer than none through a listed refund."""
        self.sale({"broken": 2, "mixed": 2})
        for sku in ("early", "late"):
            self.cluster.ctl_json("sku", "put", sku)
        self.cluster.ctl_json("sale", "put", "S", *(f"--offer={sku}=250,max=9,oversell=9" for sku in ("early", "late", "mixed")))
        self.bought("a", "broken", 2)
        self.cluster.ctl_json("sku", "write-off", "broken", "2")
        self.cluster.ctl_json("order", "refund", self.bought("b", "early", 2))
        late, restocked, gone = self.bought("c", "late"), self.bought("d", "mixed"), self.bought("e", "mixed")
        self.save()
        self.cluster.ctl_json("sku", "adjust", "broken", "+5")
        self.cluster.ctl_json("order", "refund", restocked, "--restock")
        for order in (late, gone):
            self.cluster.ctl_json("order", "refund", order)
        for sku in ("broken", "early", "late", "mixed"):
            self.bought(f"lost-{sku}", sku, 3)

        def left_to_sell():
            skus = {sku["id"]: sku for sku in self.cluster.ctl_json("sku", "list")}
            return {o["sku"]: skus[o["sku"]]["available"] - skus[o["sku"]]["missing"] + o["oversell_allowance"]
                    for o in self.cluster.ctl_json("sale", "get", "S")["offers"]}
        before = left_to_sell()
        self.assertEqual(before, {"broken": 0, "early": 4, "late": 5, "mixed": 7})
        self.repeat(self.lose()[1])
        self.assertEqual(left_to_sell(), before)
        self.repeat(self.resume())
        self.assertEqual(left_to_sell(), before)
        self.cluster.ctl("audit", *self.postgres)

    def assert_adoption_keeps_hold(self, reason):
        self.cluster.ctl("persist", "adopt", self.backup, "--cluster-id", self.cluster.id, "--yes", *self.postgres, says=reason)
        self.assertEqual(self.cluster.stage.place("S", "next", "next").code, "ON_HOLD")

    def report_total(self, order, total, **fields):
        """The platform reports how much of the order's payment the buyer has back."""
        stage, now = self.cluster.stage, self.cluster.node(1).status()["time"]
        answer = stage.pay(order, f"total-{order}-{total}", None, type="payment.refunded", payment_id=f"pay-{order}",
                           refunded_amount=total, as_of=now, **fields)
        self.assertEqual(answer.json["outcome"], "refunded", answer.body)

    def run_step(self, name, order="", more="", **values):
        """Runs the command of that name from the runbook's "Check the last payments", and returns its output."""
        section = RUNBOOK.split("\n## Check the last payments\n")[1].split("\n## ")[0]
        (command,) = re.findall(rf"^holdfastctl {name} .*", section, re.MULTILINE)
        values = {"ORDER": order, "PAYMENT_ID": f"pay-{order}", "SKU": "A", "UNITS": 1, "AMOUNT": "2.50", "CODE": "EUR",
                  "EXPORT_TIME": "now", **values}
        done = self.run_shell(re.sub(r"[A-Z_]{3,}", lambda word: str(values[word[0]]), command) + more)
        may_be_refused = name in ("order pay", "payment refunded")
        self.assertIn(done.returncode, (OK, REFUSED) if may_be_refused else (OK,), (command, done.stderr))
        return done.stdout

    def check_the_last_payments(self, losses, paid, exchanged, shipped, totals):
        """Follows steps 1 to 5 of that section. Every order has one unit of A."""
        listed = {row["id"]: row["order"]["status"] for row in losses if row["kind"] == "order"}
        for order in paid:
            self.run_step("order pay", order)
        self.run_step("order exchange", exchanged, SKU="B")
        for order, (total, reason) in totals.items():
            self.run_step("payment refunded", order, f" --reason {reason}" if reason else "", AMOUNT=total)
            if order not in shipped and self.status(order) == "refunded":
                self.run_step("order refund", order)
        to_refund = {payment["payment_id"] for payment in self.cluster.ctl_json("payment", "list", "--all")}
        for order in (order for order in paid if order in shipped):
            status = self.cluster.ctl_json("order", "get", order, status=None).get("status")
            if status not in ("paid", "refunded") and listed.get(order) not in ("paid", "pending_payment"):
                self.run_step("sku write-off", order)
            if f"pay-{order}" in to_refund:
                self.run_step("payment returned", order)
        for order in json.loads(self.run_step("sku missing", more=" -o json")):
            self.cluster.ctl("order", "cancel", order["order_id"])

    def test_the_runbook_covers_what_neither_the_backup_nor_postgres_knows(self):
        """The old cluster ends with A sold out. The restored one must agree with it on units and money."""
        cluster, clock = self.cluster, TimeJump(BUILD, self.cluster)
        cluster.ctl("sku", "put", "A")
        cluster.ctl("sku", "put", "B")
        cluster.ctl("sku", "adjust", "A", "+11")
        cluster.ctl("sku", "adjust", "B", "+1")
        for sale, timeout in ("S", "1d"), ("short", "10m"), ("instant", "1s"):
            cluster.ctl("sale", "put", sale, "--currency", "EUR", "--opens=-1h", "--closes", "+2d", "--offer", "A=250",
                        "--offer", "B=250", "--payment-timeout", timeout)
        expired, too_late = self.order("expired", "instant"), self.order("too-late", "instant")
        cluster.wait("the expiries", lambda: self.status(expired) == self.status(too_late) == "expired")
        old = refunded, charged_back, won, exchanged = [self.order(user) for user in ("refunded", "back", "won", "exchanged")]
        for order in old:
            self.pay(order)
        self.report_total(won, 250, reason="chargeback")
        pending, cancelled, expiring = self.order("pending"), self.order("cancelled"), self.order("expiring", "short")
        self.save()

        # Only PostgreSQL learns of these.
        lost_expired, lost_pending = self.order("lost-expired", "short"), self.order("lost-pending")
        clock.forward(HOUR_MS)
        cluster.wait("the expiries", lambda: self.status(expiring) == self.status(lost_expired) == "expired")
        self.wait_persisted()
        self.database.run("stop")

        # Only the platform, the buyers and the warehouse learn of these.
        shipped = [expired, pending, expiring, lost_expired, lost_pending]
        for order in shipped:
            self.pay(order)
        cluster.ctl("order", "cancel", cancelled)
        cluster.ctl("order", "exchange", exchanged, "--line", "B")
        for number in range(3):
            shipped.append(self.order(f"unknown-{number}"))
            self.pay(shipped[-1])
        self.pay(too_late)
        self.assertEqual([self.status(order) for order in (*shipped, too_late)], ["paid"] * len(shipped) + ["refund_due"])
        totals = {refunded: (100, ""), charged_back: (250, "chargeback"), won: (0, ""), too_late: (250, "")}
        for order, (total, reason) in totals.items():
            self.report_total(order, total, **({"reason": reason} if reason else {}))

        def state():
            orders = [self.cluster.ctl_json("order", "get", order) for order in (*old, expired, too_late, pending, cancelled)]
            return {"orders": [(order["status"], order["amount"], order["refunded_amount"]) for order in orders],
                    "available": [sku["available"] for sku in self.cluster.ctl_json("sku", "list")],
                    "to refund": self.cluster.ctl_json("payment", "list", "--all")}
        before = state()
        self.assertEqual(before["available"], [0, 0])
        self.restore()
        self.database.run("start")
        losses = self.adopt()["losses"]
        row = next(row for row in losses if row["id"] == lost_expired)
        self.assertEqual(row["action"], "none")
        self.assertIn("check for a late payment", row["description"])
        for _ in range(2):
            self.check_the_last_payments(losses, [*old, *shipped, too_late], exchanged, [*old, *shipped], totals)
            self.assertEqual(state(), before)
        self.resume()
        self.assertEqual((self.sellable(), self.sellable("short", "B")), (0, 0))
        self.assertEqual(self.cluster.ctl_json("sku", "missing", "A"), [])
        self.cluster.ctl("audit", "--wait", "60s", *self.postgres)

    def test_the_runbook_covers_wrong_amounts_newer_reports_and_unknown_exchanges(self):
        self.cluster.shop("S", "A", units=6)
        self.cluster.ctl("sku", "put", "B")
        self.cluster.ctl("sku", "adjust", "B", "+2")
        self.cluster.ctl("sale", "put", "S", "--offer", "A=250", "--offer", "B=250")
        underpaid, disputed, shipped = [self.order(user) for user in ("underpaid", "disputed", "shipped")]
        pair = self.order("pair", quantity=2)
        self.pay(disputed)
        self.pay(shipped)
        self.pay(pair, 500)
        self.save()
        self.restore()
        self.cluster.ctl("persist", "adopt", self.backup, "--cluster-id", self.cluster.id, "--yes", *self.postgres)

        exported_at = self.cluster.node(1).status()["time"]
        disputed_at = self.cluster.node(1).status()["time"]
        self.run_step("order pay", underpaid, AMOUNT="0.01")
        self.run_step("order exchange", shipped, " --no-restock", SKU="B")
        self.run_step("payment refunded", disputed, AMOUNT="1.00", EXPORT_TIME=exported_at)
        self.run_step("payment refunded", pair, EXPORT_TIME=exported_at)
        self.run_step("order refund", pair)
        self.run_step("sku count", SKU="B", UNSHIPPED=1)  # The other unit was shipped for an exchange that nobody remembers.
        self.resume()

        # The platform retries the report that the hold has refused.
        self.cluster.stage.pay(disputed, "dispute", None, type="payment.refunded", payment_id=f"pay-{disputed}",
                               refunded_amount=250, as_of=disputed_at, reason="chargeback")
        self.assertEqual((self.status(underpaid), self.status(disputed)), ("pending_payment", "refunded"))
        self.assertEqual([sku["available"] for sku in self.cluster.ctl_json("sku", "list")], [2, 0])
        self.cluster.ctl("audit", "--wait", "60s", *self.postgres)

    def test_a_database_that_ends_before_the_backup_does_not_end_the_hold(self):
        self.cluster.shop("S", "A", units=2)
        self.wait_persisted()
        self.database.run("stop")
        self.order("saved")
        self.cluster.ctl_json("snapshot", "save", self.backup)
        self.order("unknown")
        self.restore()
        self.database.run("start")
        self.assert_adoption_keeps_hold("is older than the backup")

    def test_a_database_that_was_rebuilt_without_a_dump_does_not_end_the_hold(self):
        folder = pathlib.Path(self.cluster.path("continuous"))
        service = self.cluster.start_backup(folder, "--no-postgres")
        self.cluster.wait("the first snapshot", lambda: list(folder.glob("*/*.snapshot")))
        self.cluster.shop("S", "A", units=2)
        index = self.cluster.node(1).status()["applied_index"]
        self.cluster.wait("the saved log", lambda: self.cluster.ctl_succeeds(
            "backup", "restore", folder, self.backup, "--index", index, "--no-postgres"))
        service.stop()
        self.restore(options=["--shards", "4"])
        self.database.sql("DROP SCHEMA holdfast CASCADE")
        self.cluster.ctl_json("migrate", "up", *self.postgres)
        self.cluster.ctl_json("backup", "restore", folder, self.backup, "--index", index, *self.postgres)
        self.assert_adoption_keeps_hold("was rebuilt")

    def test_the_hold_stays_although_no_loss_is_known(self):
        """The last order may have reached neither the backup nor PostgreSQL."""
        self.cluster.shop("S", "A", units=3)
        unpaid = self.order("a")
        self.save()
        self.wait_audit_log()  # its last entries are in the backup, so they are no losses
        self.restore()
        self.cluster.ctl("persist", "adopt", self.backup, "--cluster-id", self.cluster.id, "--keep-hold", "--yes", *self.postgres,
                         status=USAGE, says="leave it out")
        adopted = self.adopt()
        self.assertEqual((adopted["selling"], adopted["losses"]), (False, []))
        self.assert_on_hold(unpaid)
        self.resume()
        self.assertEqual(self.sellable(), 2)

    def test_an_unsettled_adoption_is_finished_by_resume(self):
        self.cluster.shop("S", "A", units=3)
        self.save()
        self.order("lost")
        self.wait_persisted()
        self.restore()
        self.cluster.ctl("persist", "adopt", self.backup, "--cluster-id", self.cluster.id, "--yes", *self.postgres,
                         "--cluster-key-file", self.cluster.link_keys.credential("viewer/eve"), says="not settled")
        self.cluster.ctl("sku", "count", "A", 3, "--yes", status=REFUSED, says="apply-losses")
        # This backup is of a cluster on hold. After a second disaster, the first one's losses are still found.
        self.cluster.ctl_json("snapshot", "save", self.backup, "--force")
        self.restore()
        self.assertFalse(self.adopt()["selling"])
        self.resume()
        self.assertEqual(self.sellable(), 2)

    def test_without_postgres_it_says_what_it_cannot_know(self):
        self.cluster.shop("S", "A", units=3)
        unpaid = self.order("a")
        self.save()
        self.restore(options=["--shards", "4"])
        self.assert_on_hold(unpaid)
        said = self.cluster.ctl("cluster", "resume", status=USAGE).stderr
        self.assertRegex(said, "(?s)cannot know.*'order pay'.*'sku write-off'")
        self.cluster.ctl_json("order", "pay", unpaid, "--idempotency-key", f"pay-{unpaid}")
        self.cluster.ctl("cluster", "resume", "--confirm", self.cluster.id)
        self.assertEqual(self.status(unpaid), "paid")
        self.assertEqual(self.sellable(), 2)


if __name__ == "__main__":
    harness.run_unittest()
