#!/usr/bin/env python3
"""Who did what, in a real cluster: what holdfastctl changed is listed, PostgreSQL gets each entry once, whatever happens to it
and to the leader, and a person's name goes.

Usage: audit_log.py BUILD [TEST]
"""
import json
import pathlib
import unittest

import harness
from cluster import Cluster
from clusters.persisting import cluster_with_postgres
from holdfastctl import REFUSED, USAGE
from skips import require_postgres

BUILD = harness.build()
PATIENCE_S = 90  # on a busy machine


class AuditLog(unittest.TestCase):
    def start(self, nodes):
        self.cluster = self.enterContext(Cluster(BUILD, nodes=nodes, node_options=["--shards", "4"]))

    def start_with_database(self, nodes):
        self.cluster, self.server, self.url = self.enterContext(cluster_with_postgres(BUILD, "--shards", "4", nodes=nodes))

    def entries(self, *options):
        return self.cluster.ctl_json("audit-log", "--all", *options)

    def did(self, *options):
        """What was done, and to what; the oldest first."""
        return [(e["action"], e["subject"]) for e in reversed(self.entries(*options))]

    def stored(self):
        return [int(n) for n in self.server.sql("SELECT number FROM holdfast.audit_log ORDER BY id", self.url).split()]

    def wait_stored(self, last):
        """Every entry, once."""
        self.cluster.wait("PostgreSQL has all entries", lambda: self.stored()[-1:] == [last], PATIENCE_S)
        self.assertEqual(self.stored(), list(range(1, last + 1)))

    def ctl_of(self, name, *words, **how):
        """holdfastctl, as the owner of a credential runs it."""
        root = pathlib.Path(self.cluster.link_keys.node_file)
        file = root.with_name(name.replace("/", "-"))
        if not file.exists():
            self.cluster.ctl("credential", "create", name, file, "--root-key-file", root)
        return self.cluster.ctl(*words, "--cluster-key-file", file, **how)

    def check_view_of_operator(self):
        """The log has a denial of bob, and an adjustment of the SKU A."""
        def seen(name, *options):
            entries = json.loads(self.ctl_of(name, "audit-log", *options, "-o", "json").stdout)
            return [(e["subject"], e["amount"], e["reason"]) for e in entries]

        self.assertEqual(seen("viewer/val", "--about", "bob"), [("bob", None, "resale")])
        self.assertEqual(seen("operator/otto", "--about", "bob"), [])
        self.assertEqual(seen("operator/otto", "--action", "denylist"), [(None, None, None)])
        self.assertEqual(set(seen("operator/otto", "--about", "A", "--action", "stock")), {("A", None, None)})

    def test_everything(self):
        self.start_with_database(3)
        ctl = self.cluster.ctl
        self.cluster.wait("the database belongs to the cluster", lambda: self.cluster.ctl_succeeds("audit-log"))
        begun = len(self.entries())
        ctl("sku", "put", "A", "--title", "a mug\twith\x1b[31m red")
        ctl("sku", "adjust", "A", 5, "--reason", "delivery")
        ctl("sku", "adjust", "A", -50, status=None)
        ctl("denylist", "add", "bob", "--reason", "resale", "--yes")
        entries = self.entries()
        new = entries[:len(entries) - begun]
        self.assertEqual([(e["action"], e["subject"], e["amount"], e["outcome"], e["reason"]) for e in new],
                         [("denylist.put", "bob", None, "OK", "resale"),
                          ("stock.adjust", "A", -50, "INSUFFICIENT_STOCK", None),
                          ("stock.adjust", "A", 5, "OK", "delivery"),
                          ("sku.put", "A", None, "OK", "a mug\twith\x1b[31m red")])
        who = entries[0]["who"]
        self.assertTrue(all(e["who"] == who and e["address"] for e in entries[:4]), entries)
        self.wait_stored(entries[0]["number"])

        self.assertEqual(self.did("--by", who, "--about", "A"), [("sku.put", "A"), ("stock.adjust", "A"), ("stock.adjust", "A")])
        self.assertEqual(self.did("--action", "denylist"), [("denylist.put", "bob")])
        self.assertEqual(self.did("--refused", "--action", "stock.adjust"), [("stock.adjust", "A")])
        self.assertEqual(self.did("--until", entries[-1]["happened_at"]), [])
        self.assertEqual(self.did("--since", entries[0]["happened_at"], "--action", "denylist"), [("denylist.put", "bob")])
        for _ in range(4):  # each node takes its turn
            self.assertEqual(self.entries("--consistency", "local")[-4:], entries[-4:])
        table = ctl("audit-log", "--limit", 4)
        self.assertEqual(table.stdout.splitlines()[0].split(),
                         ["TIME", "WHO", "FROM", "ACTION", "ABOUT", "AMOUNT", "CURRENCY", "OUTCOME", "REASON"])
        self.assertEqual(len(table.stdout.splitlines()), 5, table.stdout)
        self.assertNotIn("\x1b", table.stdout)
        self.check_view_of_operator()

        # PostgreSQL is away, and then the leader.
        self.server.run("crash")
        for i in range(20):
            ctl("sku", "adjust", "A", 1, "--reason", f"away {i}")
        away = ctl("audit-log", status=None)
        self.assertEqual((away.returncode, away.stdout), (3, ""), away.stderr)
        self.cluster.leader().kill()
        ctl("sku", "adjust", "A", 1, "--reason", "another leader")
        self.server.run("start")
        self.cluster.wait("the log can be read", lambda: ctl("audit-log", status=None).returncode == 0, PATIENCE_S)
        entries = self.entries()
        self.assertEqual([e["reason"] for e in entries[:21]], ["another leader", *(f"away {i}" for i in reversed(range(20)))])
        self.assertEqual([e["number"] for e in entries], list(range(len(entries), 0, -1)))
        self.wait_stored(len(entries))

        # A leader ends while entries come.
        for node in self.cluster.nodes:
            if not node.running():
                node.start()
        self.cluster.wait_ready()
        for i in range(30):
            if i == 10:
                self.cluster.leader().kill()
            ctl("sku", "adjust", "A", 1, "--reason", f"kill {i}")
        self.wait_stored(len(entries) + 30)

        # Lost before PostgreSQL had them: the numbers tell.
        self.server.sql("DELETE FROM holdfast.audit_log WHERE number IN (7, 8, 12)", self.url)
        self.assertIn("3 entries between ", ctl("audit-log", "--all").stderr)
        self.assertEqual(ctl("audit-log", "--all", "--action", "stock").stderr, "")

    def test_a_person_goes(self):
        self.start_with_database(1)
        ctl = self.cluster.ctl
        ctl("sku", "put", "A")
        ctl("denylist", "add", "tom", "--reason", "tom sells them again", "--yes")
        ctl("denylist", "remove", "tom", "--yes")
        ctl("sku", "put", "shoe/42")
        ctl("denylist", "add", "42", "--yes")
        ctl("denylist", "remove", "42", "--yes")
        erased = self.cluster.ctl_json("user", "erase", "42", "--postgres-url", self.url, "--yes")
        self.assertEqual(erased["audit_entries"], 2)
        self.assertEqual(self.did("--about", "shoe/42"), [("sku.put", "shoe/42")])
        erase = ("user", "erase", "tom", "--postgres-url", self.url)
        ctl("user", "erase", "tim", "--postgres-url", self.url, "--yes", status=REFUSED)
        self.assertEqual(self.cluster.ctl_json(*erase, "--dry-run")["audit_entries"], 2)
        self.assertEqual(self.did("--about", "tom"), [("denylist.put", "tom"), ("denylist.remove", "tom")])
        new = self.cluster.ctl_json(*erase, "--yes")
        self.assertEqual((new["changes"], new["audit_entries"]), (0, 2))
        name = new["pseudonym"]
        self.assertEqual(self.did("--about", "tom"), [])
        self.assertEqual(self.did("--about", name), [("denylist.put", name), ("denylist.remove", name), ("person.erase", name)])
        # Memory forgot the name, too: what PostgreSQL lost comes from there.
        self.server.sql("DELETE FROM holdfast.audit_log", self.url)
        self.assertEqual(self.did("--about", name), [("denylist.put", name), ("denylist.remove", name), ("person.erase", name)])
        self.assertEqual(self.did("--about", "shoe/42"), [("sku.put", "shoe/42")])
        ctl("sku", "adjust", "A", 1)
        self.assertNotIn("tom", json.dumps(self.entries()))

        # An employee and a buyer have the same name.
        who = self.entries("--limit", 1)[0]["who"]
        ctl("denylist", "add", who, "--yes")
        self.assertIn("denylist", ctl("user", "erase", who, "--postgres-url", self.url, "--yes", status=None).stderr)
        erase = ("user", "erase", who, "--only", "staff", "--postgres-url", self.url)
        dry = self.cluster.ctl_json(*erase, "--dry-run")
        self.assertEqual(dry["changes"], 1)
        done = self.cluster.ctl_json(*erase, "--yes")
        self.assertEqual((done["changes"], done["audit_entries"]), (1, dry["audit_entries"]), done)
        self.assertEqual(self.did("--about", who), [("denylist.put", who)])
        self.assertEqual(self.did("--by", who), [])
        ctl("denylist", "remove", who, "--yes")
        ctl("user", "erase", who, "--only", "buyer", "--yes", "--postgres-url", self.url)
        self.assertEqual(self.did("--about", who), [])
        self.assertEqual([a for a, _ in self.did("--by", who)], ["denylist.remove", "person.erase"])

    def start_with_credentials(self):
        """Three nodes without a database. Returns holdfastctl as the owner of a credential runs it."""
        self.start(3)
        self.cluster.ctl("cluster", "database", "none", "--yes")
        return self.ctl_of

    def noted(self, count, *options):
        """Entries about the cluster and about refusals follow their request; the oldest first."""
        self.cluster.wait(f"{count} entries of {options}", lambda: len(self.entries(*options)) >= count, PATIENCE_S)
        return self.entries(*options)[::-1]

    def test_refusals_have_their_details(self):
        ctl_of = self.start_with_credentials()
        ctl_of("manager/" + "x" * 71, "sku", "put", "B")  # longer than a person's name can be
        self.cluster.shop("sale", "A", 10)
        order = self.cluster.ctl_json("order", "place", "sale", "--user", "u", "--line", "A=1")["order_id"]
        reason = "the buyer has called twice, and says that the parcel was wet, open and empty"
        for words in (("order", "refund", order, "--amount", 100, "--reason", reason),
                      ("denylist", "add", "bob", "--reason", "resale", "--yes"),
                      ("sku", "adjust", "A", -3, "--reason", "broken")):
            ctl_of("viewer/vera", *words, status=REFUSED, says="does not allow this")
        entries = self.noted(3, "--by", "vera")
        self.assertEqual([(e["action"], e["subject"], e["amount"], e["outcome"], e["reason"]) for e in entries],
                         [("order.refund", order, 100, "FORBIDDEN", reason),
                          ("denylist.put", "bob", None, "FORBIDDEN", "resale"),
                          ("stock.adjust", "A", -3, "FORBIDDEN", "broken")])
        self.check_view_of_operator()

        # Without the other follower, too few voters would be left. The node's reason is longer than an entry's can be.
        dead, alive = (node for node in self.cluster.nodes if node is not self.cluster.leader())
        dead.kill()
        self.cluster.wait("the leader misses it", lambda: self.cluster.ctl("endpoint", "health", status=None).returncode != 0)
        refused = ctl_of("operator/ole", "member", "remove", alive.id, "--yes", status=None)
        entry = self.noted(1, "--by", "ole")[0]
        self.assertEqual((entry["action"], entry["subject"], entry["outcome"]), ("member.remove", f"node {alive.id}", "REFUSED"))
        self.assertEqual(len(entry["reason"]), 120)
        self.assertIn(entry["reason"], refused.stderr)
        own = ctl_of("operator/ole", "audit-log", "--about", f"node {alive.id}", "--by", "ole", "-o", "json")
        self.assertEqual(json.loads(own.stdout), [entry])

    def test_changes_of_the_cluster(self):
        ctl_of = self.start_with_credentials()
        leader = self.cluster.leader().id
        other = next(node.id for node in self.cluster.nodes if node.id != leader)
        changes = [("node.drain", other, ("node", "drain", other, "--yes")),
                   ("node.undrain", other, ("node", "undrain", other)),
                   ("snapshot.save", other, ("snapshot", "save", self.cluster.path("backup"), "--node", other)),
                   ("leader.move", other, ("member", "move-leader", other, "--yes"))]
        forbidden = [*changes, ("member.remove", other, ("member", "remove", other, "--yes")),
                     ("member.add", 4, ("member", "add", 4, "127.0.0.1:1", "127.0.0.1:2"))]

        def seen(person, count):
            return sorted((e["action"], e["subject"], e["outcome"]) for e in self.noted(count, "--by", person))

        # A read is noted once, a change each time.
        for _ in range(2):
            ctl_of("warehouse/tom", "order", "list", status=REFUSED)
            for _, _, words in forbidden:
                ctl_of("warehouse/tom", *words, status=REFUSED)
        expected = 2 * [(action, f"node {node}", "FORBIDDEN") for action, node, _ in forbidden]
        expected.append(("read", "list_orders", "FORBIDDEN"))
        self.assertEqual(seen("tom", len(expected)), sorted(expected))

        for _, _, words in changes:
            ctl_of("operator/ole", *words)
        self.assertEqual(seen("ole", len(changes)), sorted((action, f"node {node}", "OK") for action, node, _ in changes))

        # What the owner of a revoked credential tries to change is no read, either.
        self.cluster.ctl("credential", "revoke", "admin/mia", "--yes")
        for _ in range(2):
            ctl_of("admin/mia", "denylist", "add", "bob", "--yes", status=None, says="was revoked")
        self.assertEqual([(e["subject"], e["outcome"]) for e in self.noted(2, "--by", "mia", "--action", "denylist.put")],
                         2 * [("bob", "FORBIDDEN")])

    def test_without_database(self):
        self.start(1)
        self.cluster.ctl("cluster", "database", "none", "--yes")
        for i in range(5):
            self.cluster.ctl("sku", "put", f"S{i}")
        self.assertEqual(self.did("--action", "sku"), [("sku.put", f"S{i}") for i in range(5)])
        self.assertEqual(self.did("--action", "SKU.Put", "--since", "24h"), self.did("--action", "sku"))
        for wrong, says in ((("--action", "sku.pu"), "sku.put, "),
                            (("--since", "-1h", "--until", "-1w"), "after --since")):
            self.assertEqual(self.cluster.ctl("audit-log", *wrong, status=USAGE, says=says).stdout, "")
        for option in ("--by", "--about"):
            self.assertIn(f"{option} takes", self.cluster.ctl("audit-log", option, "nobody").stderr)

        self.cluster.shop("sale", "A", 10)
        self.cluster.ctl("order", "place", "sale", "--user", "u", "--line", "A=1")
        placed = self.entries("--action", "order.place")[0]
        self.assertEqual((placed["amount"] > 0, placed["currency"]), (True, "EUR"), placed)
        row = self.cluster.ctl("audit-log", "--action", "order.place").stdout.splitlines()[1]
        self.assertIn(f" {placed['amount'] / 100:.2f}  EUR ", row)
        who = self.entries()[0]["who"]
        erase = ("user", "erase", who, "--only", "staff")
        entries = self.cluster.ctl_json(*erase, "--dry-run")["audit_entries"]
        self.assertEqual(entries, len(self.entries("--by", who)))
        self.assertEqual(self.cluster.ctl_json(*erase, "--yes")["audit_entries"], entries)
        self.assertEqual(self.did("--by", who), [])
        self.cluster.ctl(*erase, "--yes", status=REFUSED)
        self.assertEqual(len(self.cluster.ctl("audit-log", "--limit", 2, "-o", "plain").stdout.splitlines()), 2)

    def test_a_file_overwrites_no_entry(self):
        """The nodes keep 16,384 entries, and can write them faster than PostgreSQL."""
        self.start_with_database(1)
        self.cluster.shop("sale", "A", 10)
        users = "".join(f"{i}\n" for i in range(50000))
        self.assertEqual(self.cluster.ctl_json("eligibility", "grant", "sale", "--file", "-", stdin=users)["granted"], 50000)
        self.wait_stored(self.cluster.ctl_json("audit-log", "--limit", 1)[0]["number"])


if __name__ == "__main__":
    require_postgres()
    harness.run_unittest(AuditLog)
