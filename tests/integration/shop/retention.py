#!/usr/bin/env python3
"""Old events are pruned from PostgreSQL, and a person's data is erased; the audit stays green, and a backup can still take
the database over.

Usage: retention.py BUILD [Retention.test_3_erase]
"""
import re
import subprocess
import time
import unittest

import harness
from clients.demo_shop import after_adoption, open_sale, report
from demo_cluster import DEMO, ENVIRONMENT, ctl, demo
from holdfastctl import FAILURE, OK, REFUSED, USAGE
from processes import wait
from timing import attempts, in_time


PATIENCE_S = 240


def audit():
    """All verdicts; none may have failed."""
    return ctl("audit")


def number(statement):
    return int(DEMO.sql(statement))


def grow_old(days=100):
    """Everything that is in PostgreSQL becomes older."""
    audit()  # waits until it is there
    DEMO.sql(f"UPDATE holdfast.outbox SET created_at = created_at - interval '{days} days'")


def place(user, units=1, sale="spring"):
    return ctl("order", "place", sale, "--user", user, "--line", f"red={units}")["order_id"]


def adopt(sequence):
    """What a restored cluster would find, as the numbers of holdfast.adopt and the orders' statuses; rolled back."""
    return after_adoption(sequence, "changed_orders, eligibilities",
                          "SELECT user_id, status, version FROM holdfast.orders ORDER BY user_id",
                          "SELECT user_id, granted FROM holdfast.eligibilities ORDER BY user_id")


def close_soon(sale, closes="+1s"):
    """An end that has passed when the command arrives is refused, so the command is repeated after a stall."""
    for attempt in attempts():
        with attempt:
            done = DEMO.ctl("sale", "put", sale, "--closes", closes, status=None)
            in_time("SALE_CLOSED" not in done.stderr, done.stderr)
            assert done.returncode == OK, done.stderr


class Retention(unittest.TestCase):
    """One cluster; each test can run alone, too."""

    @classmethod
    def setUpClass(cls):
        cls.base = cls.enterClassContext(demo("--nodes", "1", node_options=["idempotency-retention = 2s"]))
        ctl("sku", "put", "red")
        ctl("sku", "adjust", "red", "+1000")
        open_sale("spring", "--offer", "red=900,max=9")
        for user in ("ann", "bob"):
            ctl("eligibility", "grant", "spring", user)
        cls.orders = {user: place(user) for user in ("ann", "bob", "cho", "dee")}
        ctl("order", "pay", cls.orders["ann"])
        ctl("order", "pay", cls.orders["bob"])
        ctl("order", "cancel", cls.orders["cho"])
        wait("the event that comes after ten seconds",
             lambda: number("SELECT count(*) FROM holdfast.outbox WHERE type = 'stock.available'") > 0, PATIENCE_S, 0.1)

    def test_1_a_sink_has_not_delivered(self):
        grow_old()
        events = number("SELECT count(*) FROM holdfast.outbox")
        # Nobody listens there: the sink is away. What it did not want does not hold anything back.
        ctl("webhook", "add", "points", "http://127.0.0.1:9/none", "--from-start", "--type", "order.cancelled")
        cancelled = number("SELECT sequence FROM holdfast.outbox WHERE type = 'order.cancelled'")
        for enabled in (True, False):
            found = DEMO.ctl_json("outbox", "prune", "--older-than", "90d", "--dry-run", status=FAILURE,
                                  says="outbox list points")
            self.assertEqual([found[key] for key in ("events", "held_by", "held_event", "pruned")],
                             [cancelled - 1, "points", cancelled, False])
            if enabled:
                ctl("webhook", "disable", "points")
        self.assertEqual(number("SELECT count(*) FROM holdfast.outbox"), events)
        # An event that was refused holds back, too, wherever the cursor is.
        DEMO.sql(f"""UPDATE holdfast.delivered SET sequence = {events};
            INSERT INTO holdfast.undelivered SELECT 'points', shard, sequence, aggregateid, 'dead' FROM holdfast.outbox
                WHERE sequence = {cancelled}""")
        found = DEMO.ctl_json("outbox", "prune", "--older-than", "90d", "--yes", status=FAILURE)
        self.assertEqual(found["events"], cancelled - 1)
        self.assertEqual(number("SELECT min(sequence) FROM holdfast.outbox"), cancelled)
        audit()
        listing, removal = re.findall(r"holdfastctl (\w+ \w+ \w+)", ctl("outbox", "prune", "--older-than", "90d", "--yes",
                                                                        status=FAILURE))
        self.assertEqual(len(ctl(*listing.split())), 1)
        ctl("outbox", "skip", "points", cancelled)
        ctl(*removal.split(), "--yes")

    def test_1_the_advice_of_order_prune_runs(self):
        """With short ages, half of the age is less than `outbox prune` accepts."""
        for age in "1h", "65m", "90m", "3h":
            ctl("order", "cancel", place(f"advised-{age}"))
            grow_old(2)
            move = "UPDATE holdfast.orders SET created_at = created_at {} interval '2 days'"
            DEMO.sql(move.format("-"))
            command = ["order", "prune", "--dry-run", "--older-than"]
            advice = re.search(r"try: holdfastctl (.*), then this command (?:again|with --older-than (\w+))$",
                               ctl(*command, age, status=FAILURE))
            ctl(*advice[1].split(), "--yes")
            ctl(*command, advice[2] or age)
            self.assertEqual(advice[2], "70m" if age in ("1h", "65m") else None)
            DEMO.sql(move.format("+"))

    def test_2_prune(self):
        grow_old()
        young = place("eve")
        audit()
        last = number("SELECT max(sequence) FROM holdfast.outbox")
        DEMO.ctl("outbox", "prune", "--older-than", "90d", status=USAGE, says="--confirm outbox")
        ctl("outbox", "prune", "--older-than", "5m", "--yes", status=USAGE)
        self.assertEqual(ctl("outbox", "prune", "--older-than", "90d", "--yes")["up_to"], last - 1)
        self.assertEqual(DEMO.sql("SELECT sequence, aggregateid FROM holdfast.outbox"), f"{last}|{young}")
        audit()
        # Old orders change: a backup from before that can take over.
        before = adopt(last)
        ctl("order", "refund", self.orders["ann"])
        ctl("eligibility", "revoke", "spring", "bob")
        audit()
        new = DEMO.sql(f"SELECT type FROM holdfast.outbox WHERE sequence > {last} ORDER BY sequence").split()
        self.assertEqual(new, ["stock.changed", "order.refunded", "eligibility.revoked"])
        after = adopt(last)
        self.assertEqual((before[0], after[0]), ("0|0", "1|1"))
        self.assertEqual(after[1:], before[1:])
        self.assertIn("ann|paid|2", after)
        # One from before the last pruned event cannot.
        with self.assertRaisesRegex(AssertionError, f"ends at event {last - 2}, but the outbox is pruned up to event {last - 1}"):
            adopt(last - 2)

    def test_3_erase(self):
        def tables(word):
            """Where in the schema the word stands."""
            names = DEMO.sql("SELECT table_name FROM information_schema.tables WHERE table_schema = 'holdfast' "
                             "AND table_type = 'BASE TABLE' AND table_name !~ '_[0-9]{4}$'").split()
            return set(DEMO.sql(" UNION ALL ".join(
                f"SELECT '{name}' WHERE EXISTS (SELECT FROM holdfast.{name} t WHERE t::text LIKE '%{word}%')"
                for name in names)).split())

        def sums():
            return DEMO.sql("SELECT o.status, o.currency, count(*), sum(o.amount), sum(l.quantity) FROM holdfast.orders o "
                            "JOIN holdfast.order_lines l ON l.order_id = o.id GROUP BY 1, 2 ORDER BY 1, 2")

        open_sale("summer", "--offer", "red=900,max=9")
        ctl("eligibility", "grant", "summer", "kim.miller")
        order, other = place("kim.miller", 2, "summer"), place("lee", 1, "summer")
        ctl("order", "pay", order)
        grow_old()
        ctl("outbox", "prune", "--older-than", "90d", "--yes")
        err = ctl("user", "erase", "kim.miller", "--yes", status=REFUSED)
        self.assertIn("the sale summer, which closes at", err)
        self.assertIn("holdfastctl order list --sale summer", err)
        ctl("denylist", "add", "kim.miller", "--yes")
        close_soon("summer")  # what ends from now on leaves memory soon
        ctl("order", "refund", order, "--reason", "kim.miller says it is too small")
        ctl("order", "cancel", other)
        erase = ("user", "erase", "kim.miller", "--yes")
        wait("the sale no longer holds the user", lambda: "the sale summer" not in ctl(*erase, status=REFUSED), 120, 0.1)
        DEMO.ctl(*erase, status=REFUSED, says="denylist remove kim.miller,")
        ctl("denylist", "remove", "kim.miller", "--yes")

        ctl("webhook", "add", "points", "http://127.0.0.1:9/none")
        ctl("webhook", "disable", "points")
        audit()
        DEMO.sql("""INSERT INTO holdfast.undelivered
                SELECT 'points', shard, sequence, aggregateid, 'dead', 1, NULL, now(), 'no kim.miller here'
                FROM holdfast.outbox WHERE type = 'order.refunded' AND payload ->> 'user' = 'kim.miller';
            INSERT INTO holdfast.set_aside SELECT now(), cluster_id, 'event', shard, to_jsonb(e)
                FROM holdfast.events e, holdfast.cluster WHERE payload ->> 'user' = 'kim.miller';
            INSERT INTO holdfast.set_aside SELECT now(), cluster_id, 'eligibility', shard, to_jsonb(e)
                FROM holdfast.eligibilities e, holdfast.cluster WHERE user_id = 'kim.miller';
            INSERT INTO holdfast.set_aside SELECT now(), cluster_id, 'order', shard, to_jsonb(o)
                FROM holdfast.orders o, holdfast.cluster WHERE user_id = 'kim.miller'""")
        there = {"orders", "refunds", "eligibilities", "outbox", "last_events", "stock_changes", "undelivered", "set_aside",
                 "audit_log"}
        self.assertEqual(tables("kim.miller"), there)
        before = sums()
        for options in (["--dry-run"], ["--confirm", "Kim.Miller"]):
            done = DEMO.ctl("user", "erase", "Kim.Miller", *options, "-o", "json", status=REFUSED)
            self.assertEqual(done.stdout, "")
            self.assertIn("no data for the user 'Kim.Miller'", done.stderr)
            self.assertIn("there is a user 'kim.miller'", done.stderr)
        dry = ctl("user", "erase", "kim.miller", "--dry-run")
        self.assertEqual(tables("kim.miller"), there)
        self.assertIn("--confirm kim.miller", ctl("user", "erase", "kim.miller", status=USAGE))
        done = ctl("user", "erase", "kim.miller", "--confirm", "kim.miller")
        self.assertEqual(done, {**dry, "pseudonym": done["pseudonym"], "erased": True})
        self.assertNotIn("pseudonym", dry)  # each run makes another
        self.assertEqual([done[key] for key in ("orders", "eligibilities", "events", "set_aside", "changes")], [1, 1, 3, 5, 0])
        self.assertEqual(tables("kim.miller"), set())
        self.assertEqual(tables(done["pseudonym"]),
                         {"orders", "eligibilities", "outbox", "last_events", "set_aside", "audit_log"})
        self.assertEqual(sums(), before)
        ctl("webhook", "remove", "points", "--yes")
        audit()
        self.assertEqual(ctl("order", "get", order)["user_id"], done["pseudonym"])
        err = ctl("user", "erase", "kim.miller", "--yes", status=REFUSED)  # again: nothing is left
        self.assertIn("PostgreSQL has no data for the user 'kim.miller'", err)
        self.assertNotIn("there is a user", err)

    def sell(self, sale, users):
        """Each user has an order of two units in a sale that is soon over: then paid orders leave memory."""
        open_sale(sale, "--offer", "red=900,max=9")
        orders = [place(user, 2, sale) for user in users]
        ctl("snapshot", "save", f"{self.base}/{sale}")  # all are in memory
        close_soon(sale, "+10s")
        return orders

    def grow_very_old(self):
        """All orders, and their events, which are pruned."""
        audit()
        DEMO.sql("""UPDATE holdfast.orders
            SET created_at = created_at - interval '11 years', changed_at = changed_at - interval '11 years'
            WHERE created_at > now() - interval '11 years'""")
        grow_old()
        ctl("outbox", "prune", "--older-than", "90d", "--yes")

    def prunable(self):
        return ctl("order", "prune", "--older-than", "10y", "--dry-run")["orders"]

    def sums(self):
        return {(v["check"], v["subject"]): v["detail"] for v in audit() if v["check"] in ("money", "stock by SKU")}

    def pay_too_late(self, user):
        """The order waits until its money is returned."""
        open_sale("late", "--offer", "red=900,max=9", "--payment-timeout", "1s", "--late-payment", "refund")
        order = place(user, 1, "late")
        wait("the order has expired", lambda: ctl("order", "get", order)["status"] == "expired", PATIENCE_S, 0.1)
        self.assertEqual(ctl("order", "pay", order, "--idempotency-key", "too-late")["status"], "refund_due")
        close_soon("late")
        return order

    def test_4_orders_are_pruned(self):
        late = self.pay_too_late("zoe")
        orders = self.sell("autumn", ["p1", "p2", "p3", "p4", "p5", "p6"])
        paid, part, refunded, _, twice, unpaid = orders
        for order in orders[:5]:
            ctl("order", "pay", order)
        ctl("order", "refund", part, "--line", "red=1", "--idempotency-key", "part")
        ctl("order", "refund", refunded, "--restock")
        ctl("order", "cancel", unpaid)
        ctl("order", "pay", twice, "--idempotency-key", "again", status=REFUSED)  # its money must go back
        audit()
        self.assertEqual(self.prunable(), 0)
        # Ten years by the calendar, not 3650 days.
        day = "SELECT to_char(now() AT TIME ZONE 'UTC' - interval '10 years', 'YYYY-MM-DD')"
        before, pruned = DEMO.sql(day), ctl("order", "prune", "--older-than", "10y", "--dry-run")
        self.assertIn(pruned["older_than"][:10], (before, DEMO.sql(day)))
        DEMO.sql("UPDATE holdfast.orders SET created_at = created_at - interval '11 years', "
                 "changed_at = changed_at - interval '11 years'")
        DEMO.ctl("order", "prune", "--older-than", "10y", "--yes", status=FAILURE,
                 says="outbox prune --older-than 3649d")  # a shorter time: the second command runs later
        grow_old()
        ctl("outbox", "prune", "--older-than", "90d", "--yes")
        # Those of the sale, and what the tests before left in memory or out of it.
        over = number("SELECT count(*) FROM holdfast.orders WHERE sale_id NOT IN ('spring', 'late')") - 1
        wait("the orders have left memory", lambda: self.prunable() == over, PATIENCE_S, 0.1)
        in_memory = number("SELECT count(*) FROM holdfast.orders WHERE sale_id = 'spring'")
        self.assertIn("--confirm orders", ctl("order", "prune", "--older-than", "10y", status=USAGE))
        # What comes back into memory stays, and goes on.
        ctl("order", "refund", paid, "--line", "red=1", "--idempotency-key", "late")
        before = self.sums()
        done = ctl("order", "prune", "--older-than", "10y", "--yes")
        self.assertEqual([done[key] for key in ("orders", "stay", "to_return", "pruned")], [over - 1, in_memory + 3, 1, True])
        left = DEMO.sql("SELECT holdfast.order_id_text(id) FROM holdfast.orders WHERE sale_id = 'autumn'").split()
        self.assertEqual(sorted(left), sorted([paid, twice]))
        for table, column in (("order_lines", "order_id"), ("payments", "order_id"),
                              ("last_events", "holdfast.order_id(aggregateid)")):
            self.assertEqual(number(f"""SELECT count(*) FROM holdfast.{table} WHERE {column} IS NOT NULL
                AND {column} NOT IN (SELECT id FROM holdfast.orders)"""), 0, table)
        self.assertEqual(self.sums(), before)
        told = [v["detail"] for v in audit() if v["check"] == "pruned orders"]
        self.assertRegex(told[0], f"^{over - 1}, placed until 20")

        # A backup that still has them in memory cannot take the database over; one of now can.
        adopt_it = ("--cluster-id", "8d4e2a0b-97c5-4f0e-b6ff-0c7e5a1d9b43", "--dry-run")
        self.assertIn("4 orders in the backup have since been pruned",
                      ctl("persist", "adopt", self.base + "/autumn", *adopt_it, status=REFUSED))
        ctl("snapshot", "save", self.base + "/after")
        self.assertEqual(ctl("persist", "adopt", self.base + "/after", *adopt_it)["adopted"], False)

        again = ctl("order", "prune", "--older-than", "10y", "--yes")
        self.assertEqual((again["orders"], again["to_return"]), (0, 1))
        # What is gone is not found, and what is left of that time can be read.
        self.assertIn("NOT_FOUND", ctl("order", "refund", part, status=REFUSED))
        self.assertNotEqual(DEMO.ctl("order", "get", part, status=None).returncode, OK)
        self.assertEqual(ctl("order", "get", twice)["status"], "paid")
        self.assertIn("can be read but not changed", ctl("order", "refund", twice, status=REFUSED))
        listed = {o["order_id"] for o in ctl("order", "list", "--all")}
        self.assertEqual(listed, set(DEMO.sql("SELECT holdfast.order_id_text(id) FROM holdfast.orders").split()))
        self.assertEqual(ctl("sale", "get", "autumn")["orders_placed"], 6)
        ctl("order", "refund", self.orders["bob"])  # in memory, and as old
        ctl("payment", "returned", "too-late")  # this order was kept for it
        self.assertEqual(ctl("order", "get", late)["status"], "refunded")
        audit()

    def test_5_interrupted(self):
        """Killed at any point, while orders come back into memory because they are refunded."""
        orders = self.sell("winter", [f"w{i}" for i in range(16)])
        for order in orders:
            ctl("order", "pay", order)
        self.grow_very_old()
        wait("the orders have left memory", lambda: self.prunable() >= len(orders), PATIENCE_S, 0.1)
        begun = time.monotonic()
        self.prunable()
        took = time.monotonic() - begun  # about half of what the command needs
        # Any refund below can lose its race, so one comes before the first pruning.
        ctl("order", "refund", orders[8], "--line", "red=1", "--idempotency-key", "w8")
        refunds = [OK]
        for i, order in enumerate(orders[:8]):
            prune = subprocess.Popen([DEMO.holdfastctl, "order", "prune", "--older-than", "10y", "--yes"],
                                     stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, env=ENVIRONMENT)
            if order != orders[7]:
                time.sleep(took * i / 3)
            else:
                prune.wait()  # on a busy machine no other refund may come too late
            refund = DEMO.ctl("order", "refund", order, "--line", "red=1", "--idempotency-key", f"w{i}", status=None)
            self.assertIn(refund.returncode, (OK, REFUSED), refund.stderr)
            refunds.append(refund.returncode)
            prune.kill()
            prune.wait()
        self.assertEqual(refunds[-1], REFUSED)
        ctl("order", "prune", "--older-than", "10y", "--yes")
        left = number("SELECT count(*) FROM holdfast.orders WHERE sale_id = 'winter'")
        self.assertEqual(left, refunds.count(OK))
        audit()
        self.assertEqual(number("SELECT sum(orders) FROM holdfast.pruned_orders WHERE sale_id = 'winter'"), len(orders) - left)

    def test_5_parts_of_a_chain_of_exchanges(self):
        """Any order of a chain can be pruned while the others stay, and the audit accounts for all of them."""
        open_sale("tickets", "--offer", "red=900,max=9")
        chains = [[place(user, 2, "tickets")] for user in ("g0", "g1", "g2")]
        close_soon("tickets")
        for chain in chains:
            ctl("order", "pay", chain[0])
            for _ in range(2):
                chain.append(ctl("order", "exchange", chain[-1], "--user", f"friend-of-{chain[-1]}")["order_id"])
        self.grow_very_old()
        wait("the orders have left memory", lambda: self.prunable() >= 9, PATIENCE_S, 0.1)
        kept = [order for i, chain in enumerate(chains) for order in chain if order != chain[i]]
        DEMO.sql(f"UPDATE holdfast.orders SET changed_at = now() WHERE holdfast.order_id_text(id) IN {tuple(kept)}")
        before = self.sums()
        ctl("order", "prune", "--older-than", "10y", "--yes")
        self.assertEqual(self.sums(), before)
        self.assertRegex(next(v["detail"] for v in audit() if v["check"] == "exchanges"),
                         "^6 orders in 3 chains, 0 wrong, 0 changed")

    def test_6_histories(self):
        """Who changed sales and stock: the name is erased, and old entries are pruned."""
        name = "local"  # the credential admin/local
        ctl("sku", "adjust", "red", "+1")
        ctl("sale", "pause", "spring")
        audit()
        # With the cluster key, a name is recorded in another form. A cluster that changed over to credentials has both.
        tables, forms = ("sale_changes", "stock_changes"), ("{}", "holdfastctl ({})")
        for table in tables:
            DEMO.sql(f"UPDATE holdfast.{table} SET changed_by = 'holdfastctl ({name})' WHERE changed_by = '{name}'")
        DEMO.sql(f"UPDATE holdfast.outbox SET payload = payload || jsonb_build_object('by', 'holdfastctl ({name})') "
                 f"WHERE payload ->> 'by' = '{name}'")
        ctl("sku", "adjust", "red", "+1")
        ctl("sale", "resume", "spring")
        ctl("sale", "pause", "spring")
        audit()

        def entries_of(person):
            return [number(f"SELECT count(*) FROM holdfast.{table} WHERE changed_by = '{form.format(person)}'")
                    for table in tables for form in forms]
        entries = entries_of(name)
        self.assertTrue(all(entries), entries)
        self.assertEqual(ctl("user", "erase", name, "--dry-run")["changes"], sum(entries))
        done = ctl("user", "erase", name, "--yes")
        self.assertEqual((done["changes"], done["orders"]), (sum(entries), 0))
        self.assertEqual(entries_of(done["pseudonym"]), entries)
        self.assertEqual(number(f"SELECT count(*) FROM holdfast.outbox WHERE type IN ('sale.changed', 'stock.changed') "
                                f"AND payload ->> 'by' IN ('{name}', 'holdfastctl ({name})')"), 0)
        audit()
        self.assertEqual(number(f"SELECT count(*) FROM holdfast.audit_log WHERE person = '{name}' AND id <= "
                                "(SELECT max(id) FROM holdfast.audit_log WHERE action = 'person.erase')"), 0)
        self.assertEqual(ctl("user", "erase", name, "--dry-run")["changes"], 0)  # only what the name did since is left

        changes = number("SELECT count(*) FROM holdfast.sale_changes")
        self.assertEqual(ctl("sale", "prune", "--older-than", "2y", "--dry-run")["changes"], 0)
        DEMO.sql("UPDATE holdfast.sale_changes SET changed_at = changed_at - interval '3 years'")
        self.assertIn("--confirm changes", ctl("sale", "prune", "--older-than", "2y", status=USAGE))
        self.assertEqual(ctl("sale", "prune", "--older-than", "2y", "--dry-run")["changes"], changes)
        self.assertEqual(ctl("sale", "prune", "--older-than", "2y", "--yes")["changes"], changes)
        self.assertEqual(ctl("sale", "changes", "spring"), [])
        self.assertEqual(ctl("sale", "get", "spring")["id"], "spring")
        ctl("sale", "resume", "spring")
        audit()
        self.assertEqual(len(ctl("sale", "changes", "spring")), 1)

    def test_7_texts_of_payments(self):
        """The purpose of a bank transfer names its sender: it goes with the person whose order the money paid."""
        open_sale("gifts", "--offer", "red=900,max=9")
        mia, order = place("mia", 1, "gifts"), place("noa", 1, "gifts")
        close_soon("gifts")  # what ends from now on leaves memory soon
        self.assertEqual(report("b1", "for Mia Moss", "bank1", amount=900)["outcome"], "unmatched")
        self.assertEqual(report("b2", "for Noa Noon", "bank2", amount=900)["outcome"], "unmatched")
        self.assertEqual(report("b3", mia, "card3", amount="Mia Moss")["outcome"], "rejected")
        ctl("order", "pay", mia, "--idempotency-key", "bank1")
        ctl("order", "pay", order, "--idempotency-key", "bank2")
        ctl("payment", "returned", "card3")
        audit()

        def named(word):
            return [number(f"SELECT count(*) FROM holdfast.{table} t WHERE t::text LIKE '%{word}%'")
                    for table in ("payments", "outbox")]

        self.assertEqual((named("Mia Moss"), named("Noa Noon")), ([2, 4], [1, 2]))
        wait("the user can be erased", lambda: DEMO.ctl_succeeds("user", "erase", "mia", "--yes"), 120, 0.1)
        self.assertEqual((named("Mia Moss"), named("Noa Noon")), ([0, 0], [1, 2]))
        audit()


if __name__ == "__main__":
    harness.run_unittest(Retention)
