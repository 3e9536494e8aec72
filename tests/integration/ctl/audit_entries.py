#!/usr/bin/env python3
"""The audit log names the right person for every change, including changes that bypass the state machine.

Usage: audit_entries.py BUILD [TEST]
"""
import json
import os
import pathlib
import re
import unittest

import harness
import node_link
from cluster import Cluster
from faultclock import FaultClock
from private_pg import PrivatePostgres
from skips import require_postgres

BUILD = harness.build()
PATIENCE_S = 90  # on a busy machine


class AuditEntries(unittest.TestCase):
    def ctl(self, credential, *words, status=0, **variables):
        environment = {"HOLDFAST_TIMEOUT": "60s", "HOLDFAST_CLUSTER_KEY_FILE": self.cluster.link_keys.credential(credential),
                       **self.variables, **variables}
        return self.cluster.ctl(*words, status=status, environment=environment, timeout=PATIENCE_S)

    def entries(self, *options, count=0):
        """The oldest first. Waits for this many, because a node writes some entries after its response."""
        def read():
            return self.cluster.ctl_json("audit-log", "--all", *options)[::-1]
        if count:
            self.cluster.wait(f"{count} entries of {options}", lambda: len(read()) >= count, PATIENCE_S)
        return read()

    def test_changes_outside_the_state_machine(self):
        server = self.enterContext(PrivatePostgres())
        url = server.migrated_database(BUILD)
        c = self.cluster = Cluster(BUILD, nodes=1, gateway=False,
                                   node_options=["--shards", "4", "--postgres-url", url, "--log-write-deadline", "1h"])
        clock = FaultClock(BUILD / "tests/faults/libfaultclock.so", c.path(""))
        c.node(1).environment.update(clock.environment)
        self.enterContext(c)
        self.variables = {"HOLDFAST_POSTGRES_URL": url, "HOLDFAST_API_KEYS_FILE": c.path("more-keys"),
                          "HOLDFAST_ROOT_KEY_FILE": c.link_keys.node_file}

        # Behind sudo, the host's credential names the user. Any other kind of credential names its owner.
        self.ctl("admin/host-1", "sku", "put", "A", SUDO_USER="ann")
        self.ctl("admin/host-1", "sku", "adjust", "A", 1)
        self.ctl("warehouse/tom", "sku", "adjust", "A", 1, SUDO_USER="ann")
        self.assertEqual([(e["who"], e["credential"]) for e in self.entries("--about", "A")],
                         [("ann", "admin/host-1"), ("host-1", "admin/host-1"), ("tom", "warehouse/tom")])
        c.wait("the audit log is copied", lambda: int(server.sql("SELECT count(*) FROM holdfast.audit_log", url)) >= 3)

        # The database accepts events, but no further audit entries.
        server.sql("ALTER TABLE holdfast.audit_log ADD CONSTRAINT broken CHECK (false) NOT VALID", url)

        key = json.loads(self.ctl("operator/ole", "key", "add", "anna", "support", "-o", "json").stdout)
        stopped = pathlib.Path(c.path("stopped"))
        (stopped / "log").mkdir(parents=True)
        changes = [
            (("key", "remove", key["id"], "--yes"), "key.remove", "support/anna"),
            (("credential", "create", "finance/fay", c.path("fay")), "credential.create", "finance/fay"),
            (("webhook", "add", "crm", "http://127.0.0.1:1/hidden?hidden"), "webhook.add", "crm"),
            (("webhook", "rotate-secret", "crm"), "webhook.rotate-secret", "crm"),
            (("webhook", "disable", "crm", "--reason", 100 * "€"), "webhook.disable", "crm"),
            (("webhook", "enable", "crm"), "webhook.enable", "crm"),
            (("outbox", "retry", "crm", "--all", "--yes"), "outbox.retry", "crm"),
            (("outbox", "skip", "crm", "--all", "--yes"), "outbox.skip", "crm"),
            (("outbox", "replay", "crm", "--from", 1, "--yes"), "outbox.replay", "crm"),
            (("webhook", "remove", "crm", "--yes"), "webhook.remove", "crm"),
            (("outbox", "prune", "--older-than", "90d", "--yes"), "outbox.prune", None),
            (("sale", "prune", "--older-than", "2y", "--yes"), "sale.prune", None),
            (("shard", "move", "0-1", "--to", "main"), "shard.move", "0-1"),
            (("node", "rebuild", stopped, "--yes"), "node.rebuild", str(stopped)),
        ]
        printed = [self.ctl("operator/ole", *words) for words, _, _ in changes]
        # These change nothing.
        self.ctl("operator/ole", "outbox", "prune", "--older-than", "90d", "--dry-run")
        self.ctl("operator/ole", "webhook", "enable", "missing", status=4)
        self.ctl("operator/ole", "migrate", "up")
        entries = self.entries("--by", "ole")
        self.assertEqual([(e["action"], e["subject"], e["outcome"]) for e in entries],
                         [("key.add", "support/anna", "OK"), *((action, about, "OK") for _, action, about in changes)])
        self.assertEqual(entries[3]["reason"], "webhook add: http://127.0.0.1:1")
        self.assertNotIn(key["key"], json.dumps(entries))
        self.assertFalse([done.stderr for done in printed if "audit log" in done.stderr])
        self.ctl("admin/host-1", "persist", "accept-loss", "--yes", SUDO_USER="ann")
        self.assertEqual([e["who"] for e in self.entries("--action", "persist.accept-loss")], ["ann"])

        # Without an entry the change is still made, and is not recorded as a denied one.
        done = self.ctl("viewer/vera", "key", "add", "vera", "viewer")
        self.assertIn("not in the audit log: an audit entry requires an admin or operator credential", done.stderr)
        self.assertEqual(self.entries("--by", "vera"), [])

        # The node reports the copy after 20 seconds of its own time.
        def reported():
            done = c.ctl("status", status=None)
            if re.search("(?s)degraded.*audit log is not being copied[^\n]*broken", done.stdout + done.stderr):
                return True
            clock.set(monotonic_ppm=50_000_000, wall_ppm=50_000_000)
            clock.set(monotonic_ppm=0, wall_ppm=0)
            return False
        c.wait("status reports the copy", reported, PATIENCE_S)

        # A cluster that is not running is not waited for: the timeout is longer than this test's.
        c.node(1).stop()
        done = self.ctl("operator/ole", "key", "add", "late", "viewer", HOLDFAST_TIMEOUT="1h")
        self.assertIn("not in the audit log: no node responds", done.stderr)

    def test_followers_and_denied_requests(self):
        c = self.cluster = self.enterContext(Cluster(BUILD, gateway=False, node_options=["--shards", "4"]))
        self.variables = {}
        c.ctl("cluster", "database", "none", "--yes")
        leader = c.leader()
        follower = next(node for node in c.nodes if node is not leader)

        def connect(node, credential):
            link = node_link.Link(int(node.address.rpartition(":")[2]), c.link_keys.credential(credential))
            self.addCleanup(link.close)
            return link
        status, message, forbidden, pass_on, author, move_leader, drain = 2, 3, 78, 6, 8, 42, 47  # node.proto

        # A flood of denied changes from one credential does not hide those of another.
        flood = connect(leader, "viewer/vera")
        for _ in range(60):
            self.assertEqual(flood.ask(drain)[forbidden], 1)
        self.assertEqual(connect(leader, "warehouse/tom").ask(drain)[forbidden], 1)
        self.assertEqual([e["outcome"] for e in self.entries("--by", "tom", count=1)], ["FORBIDDEN"])
        self.entries("--by", "vera", count=20)

        # A field says that a credential was revoked.
        c.ctl("credential", "revoke", "viewer/vera", "--yes")
        answer = flood.ask(drain)
        self.assertEqual((answer[forbidden], answer[message][-11:]), (2, b"was revoked"))

        # What a gateway sends for a person when it reaches only a follower.
        gateway = connect(follower, "admin/gateway-1")

        def moved():
            gateway.send(node_link.message({1: 1, pass_on: 1, author: node_link.message({2: b"boss", 3: b"192.0.2.7"}),
                                            move_leader: node_link.message({1: follower.id})}))
            return status not in node_link.fields(gateway.receive())
        c.wait("the follower has passed the request on", moved, PATIENCE_S)
        entry = self.entries("--action", "leader.move", count=1)[0]
        self.assertEqual((entry["who"], entry["credential"], entry["address"]), ("boss", "admin/gateway-1", "192.0.2.7"))


if __name__ == "__main__":
    require_postgres()
    os.environ.pop("SUDO_USER", None)
    harness.run_unittest(AuditEntries)
