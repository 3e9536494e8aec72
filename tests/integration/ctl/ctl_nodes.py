#!/usr/bin/env python3
"""holdfastctl's commands for nodes, members, snapshots and the database's schema, with good and bad input. One test:
ctl_case.py tells how."""
import concurrent.futures
import os
import time
import uuid

import harness  # noqa: F401
from clusters.signals import frozen
from ctl_case import BASE, CLI, CLUSTER, Case, main, start, stock, write
from demo_options import SHARDS
from holdfastctl import FAILURE, OK, REFUSED, UNKNOWN, UNREACHABLE, USAGE
from processes import wait
from skips import skip_part


class Nodes(Case):
    def setUp(self):
        self.wait_for_postgres()

    def wait_for_postgres(self):
        """A new leader has yet to connect, and status reports that."""
        wait("the leader's connection to PostgreSQL", lambda: CLUSTER.ctl_succeeds("status"))

    def frozen_followers(self):
        leader = CLUSTER.leader()
        return frozen(*(CLUSTER.pid(f"node-{i}") for i in (1, 2, 3) if i != leader))

    def test_status(self):
        self.assertEqual(CLUSTER.ctl_json("status")["status"], "healthy")
        nodes = CLUSTER.ctl_json("endpoint", "status")
        self.assertEqual([n["id"] for n in nodes], [1, 2, 3])
        self.assertEqual(sorted(n["role"] for n in nodes), ["follower", "follower", "leader"])
        self.assertTrue(all(n["healthy"] for n in CLUSTER.ctl_json("endpoint", "health")))
        self.assertEqual([m["role"] for m in CLUSTER.ctl_json("member", "list")], ["voter"] * 3)
        persist = CLUSTER.ctl_json("persist", "status")
        self.assertTrue(persist["connected"])
        self.assertEqual(len(persist["shards"]), SHARDS)

    def test_hash(self):
        rows = CLUSTER.ctl_json("endpoint", "hash")
        self.assertEqual(len(rows), 3)
        self.assertEqual(len({(r["index"], r["digest"]) for r in rows}), 1)

    def test_moving_leadership(self):
        before = CLUSTER.leader()
        self.expect(USAGE, "member", "move-leader", says="--confirm move-leader")
        target = before % 3 + 1
        self.expect(USAGE, "member", "move-leader", target, "--confirm", "7", says="nothing was done")
        self.expect(OK, "member", "move-leader", target, "--confirm", target)
        self.assertEqual(CLUSTER.leader(), target)
        self.expect(OK, "member", "move-leader", target, "--yes", says="is already the leader")
        self.expect(OK, "member", "move-leader", "--yes")
        self.assertNotEqual(CLUSTER.leader(), target)

    def test_draining(self):
        leader = CLUSTER.leader()
        self.expect(USAGE, "node", "drain", leader)
        self.expect(OK, "node", "drain", leader, "--confirm", leader)
        self.assertNotEqual(CLUSTER.leader(), leader)
        self.wait_for_postgres()
        for look in (["status"], ["endpoint", "status"], ["endpoint", "health"]):
            self.expect(OK, *look, says=f"node {leader} is drained")
        self.assertEqual([n["id"] for n in CLUSTER.ctl_json("endpoint", "status") if n["draining"]], [leader])
        self.expect(REFUSED, "member", "move-leader", leader, "--yes", says=f"node undrain {leader}")
        self.expect(REFUSED, "member", "move-leader", "8", "--yes", says="node 8 is not a member")
        self.expect(OK, "node", "undrain", leader)
        self.expect(OK, "member", "move-leader", leader, "--yes")
        self.assertEqual(CLUSTER.leader(), leader)
        self.expect(UNREACHABLE, "node", "undrain", "8", "--timeout", "1s", says="node 8 is not a member")

    def test_members(self):
        e = self.expect
        for arguments in (["add"], ["add", "4", "127.0.0.1:1"], ["add", "four", "127.0.0.1:1", "127.0.0.1:2"],
                          ["add", "0", "127.0.0.1:1", "127.0.0.1:2"], ["promote"], ["demote", "x", "--yes"],
                          ["remove", "--yes"], ["replace", "1", "4", "--yes"],
                          ["add", "4", "127.0.0.1:1", "127.0.0.1:2", "--as", "voter"],
                          ["demote", "1", "--to", "voter", "--yes"], ["promote", "1", "--wait", "long"]):
            e(USAGE, "member", *arguments)
        for wrong in ("127.0.0.1", "127.0.0.1:0", "127.0.0.1:70000", "0.0.0.0:1", "[::]:1", "::1:7001", "host", ""):
            e(USAGE, "member", "add", "4", wrong, "127.0.0.1:2", says="is not an address")
            e(USAGE, "member", "add", "4", "127.0.0.1:2", wrong, says="is not an address")
        e(USAGE, "member", "add", "4", "127.0.0.1:1", "127.0.0.1:1", says="both addresses")
        e(USAGE, "member", "replace", "2", "2", "127.0.0.1:1", "127.0.0.1:2", "--yes", says="needs a new id")
        for action in ("demote", "remove"):
            e(USAGE, "member", action, "3", says="--confirm 3")
            e(USAGE, "member", action, "3", "--confirm", "2", says="nothing was done")
        e(REFUSED, "member", "promote", "4", says="member add 4")
        e(REFUSED, "member", "demote", "4", "--yes", says="not a member")
        e(REFUSED, "member", "replace", "4", "5", "127.0.0.1:1", "127.0.0.1:2", "--yes", says="neither")
        e(OK, "member", "remove", "4", "--yes", says="not a member")
        members = {m["id"]: m for m in CLUSTER.ctl_json("member", "list")}
        self.assertTrue(all(m["node_address"] and m["raft_address"] for m in members.values()))
        e(REFUSED, "member", "add", "4", members[1]["raft_address"], "127.0.0.1:2", says="another member uses")
        e(REFUSED, "member", "add", "1", "127.0.0.1:1", "127.0.0.1:2", says="remove node 1 first")
        added = CLUSTER.ctl_json("member", "add", "4", "127.0.0.1:1", "[::1]:2", "--as", "spare")
        self.assertEqual((added["role"], added["raft_address"], added["node_address"]),
                         ("spare", "127.0.0.1:1", "[::1]:2"))
        self.all_is_well_with_a_spare(4)
        e(REFUSED, "member", "demote", "4", "--yes", says="member promote 4")
        e(FAILURE, "member", "promote", "4", "--wait", "200ms", says="is not connected yet")
        self.assertEqual(CLUSTER.ctl_json("member", "demote", "4", "--to", "spare", "--yes")["role"], "spare")
        self.assertEqual(CLUSTER.ctl_json("member", "add", "4", "127.0.0.1:1", "[::1]:2")["role"], "standby")
        self.assertEqual(CLUSTER.ctl_json("member", "remove", "4", "--confirm", "4")["role"], "removed")
        e(OK, "member", "remove", "9", "--confirm", "9", says="Either it was already removed, or the id is wrong")
        leader = CLUSTER.leader()
        self.assertEqual(CLUSTER.ctl_json("member", "demote", leader, "--yes")["role"], "standby")  # it hands over first
        self.assertNotEqual(CLUSTER.leader(), leader)
        self.assertEqual(CLUSTER.ctl_json("member", "promote", leader)["role"], "voter")
        e(OK, "member", "move-leader", leader, "--yes")
        self.assertEqual([m["role"] for m in CLUSTER.ctl_json("member", "list")], ["voter"] * 3)
        self.assertEqual(CLUSTER.ctl_json("member", "demote", leader % 3 + 1, "--to", "spare", "--yes")["role"], "spare")
        time.sleep(2)  # it runs, and no longer hears of a leader
        self.all_is_well_with_a_spare(leader % 3 + 1)
        self.assertEqual(CLUSTER.ctl_json("member", "promote", leader % 3 + 1)["role"], "voter")

    def all_is_well_with_a_spare(self, spare):
        """It gets no log, and need not run."""
        self.assertEqual(CLUSTER.ctl_json("status")["status"], "healthy")
        self.assertEqual({n["id"]: n["role"] for n in CLUSTER.ctl_json("endpoint", "status")}[spare], "spare")
        self.expect(OK, "endpoint", "health", says="spare: it gets no log")
        self.assertNotIn(spare, [n["id"] for n in CLUSTER.ctl_json("endpoint", "hash")])
        self.expect(OK, "audit", says="all green")

    def test_a_removal_while_leadership_is_lost(self):
        """The first attempt may have done it; the next one finds no such member then, which is what was wanted."""
        self.expect(OK, "member", "add", "5", "127.0.0.1:1", "127.0.0.1:2", "--as", "spare")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            with self.frozen_followers():
                removing = pool.submit(CLUSTER.ctl_json, "member", "remove", "5", "--yes")
                time.sleep(4)
            self.assertEqual(removing.result()["role"], "removed")

    def test_the_format(self):
        e = self.expect
        before = CLUSTER.ctl_json("cluster", "format")
        newest = before["not_released"] or before["raise_to"]
        self.assertEqual((before["format"], newest), (9, 10))
        self.assertEqual([m["format_newest"] for m in before["members"]], [newest] * 3)
        e(USAGE, "cluster", "format", "lower")
        e(USAGE, "cluster", "format", "--to", newest, says="nothing was changed")
        e(USAGE, "cluster", "format", "raise", "--to", "1", "--yes")
        e(USAGE, "cluster", "format", "raise", "--to", newest, says=f"--confirm {newest}")
        e(REFUSED, "cluster", "format", "raise", "--to", newest + 1, "--yes", says=f"reads formats 1 to {newest}")
        e(OK, "member", "add", "4", "127.0.0.1:1", "[::1]:2", "--as", "spare")
        e(REFUSED, "cluster", "format", "raise", "--to", newest, "--yes",
          says="node 4 is not connected: start it with this release")
        e(OK, "member", "remove", "4", "--yes")
        self.assertEqual(CLUSTER.ctl_json("cluster", "format")["format"], before["format"])
        self.raise_without_a_majority(newest)
        raised = CLUSTER.ctl_json("cluster", "format", "raise", "--to", newest, "--confirm", newest)
        self.assertEqual((raised["format"], raised["raise_to"]), (newest, None))
        self.assertGreater(raised["raised_index"], 0)
        self.assertEqual(CLUSTER.ctl_json("cluster", "format", "raise", "--to", newest, "--yes"), raised)  # once
        self.assertEqual({n["format"] for n in CLUSTER.ctl_json("endpoint", "status")}, {newest})

    def raise_without_a_majority(self, newest):
        """What is in the leader's log may be committed later: nobody shall believe that it was not raised."""
        for _ in range(10):
            with self.frozen_followers():
                done = CLUSTER.ctl("cluster", "format", "raise", "--to", newest, "--yes", "--timeout", "1s", status=None)
            self.assertIn(done.returncode, (UNREACHABLE, UNKNOWN), done.stderr)
            if done.returncode == UNKNOWN:
                break  # else the leader had noticed that it was alone
        self.assertEqual(done.returncode, UNKNOWN)
        self.assertIn("may still take effect", done.stderr)
        self.assertNotIn("was not raised", done.stderr)

    def test_unreachable(self):
        key = CLUSTER.info["secrets"]["cluster_key_file"]
        wrong = write("wrong-key", "ab" * 32, 0o600)
        for endpoints, key_file in (("127.0.0.1:1", key), (CLUSTER.info["endpoints"], wrong)):
            for command in (["sku", "list"], ["sku", "put", "u-sku"], ["status"], ["audit", "--no-postgres"]):
                self.expect(UNREACHABLE, *command, "--endpoints", endpoints, "--cluster-key-file", key_file,
                            "--timeout", "700ms", says="none of the nodes")
        self.expect(USAGE, "status", "--endpoints", "nonsense")
        self.expect(USAGE, "status", "--cluster-key-file", os.path.join(BASE, "none"))
        os.chmod(wrong, 0o644)
        self.expect(USAGE, "status", "--cluster-key-file", wrong)

    def test_an_unknown_outcome_can_be_settled(self):
        stock("k-sku", 1000)
        expected = 1000
        for attempt in range(10):
            with self.frozen_followers():
                done = CLUSTER.ctl("sku", "adjust", "k-sku", "-1", "--timeout", "1s", status=None)
            self.assertIn(done.returncode, (UNREACHABLE, UNKNOWN), done.stderr)
            if done.returncode == UNKNOWN:
                break
            # The leader had noticed that it was alone: certainly nothing happened.
            self.assertEqual(CLUSTER.ctl_json("sku", "get", "k-sku")["available"], expected)
        self.assertEqual(done.returncode, UNKNOWN)
        key = done.stderr.split("--idempotency-key ")[1].split(":")[0].strip()
        CLUSTER.ctl_json("sku", "adjust", "k-sku", "-1", "--idempotency-key", key)
        self.assertTrue(CLUSTER.ctl_json("sku", "adjust", "k-sku", "-1", "--idempotency-key", key)["replayed"])
        self.assertEqual(CLUSTER.ctl_json("sku", "get", "k-sku")["available"], 999)


class Snapshots(Case):
    """Good and bad input; what a restored cluster does is tests/integration/cluster/backup.py's."""

    def test_snapshots(self):
        e = self.expect
        path = os.path.join(BASE, "a.snapshot")
        e(USAGE, "snapshot", "save", says="FILE")
        e(USAGE, "snapshot", "save", path, "--node", "first")
        e(FAILURE, "snapshot", "save", os.path.join(BASE, "no", "such", "place"), says="No such file")
        saved = CLUSTER.ctl_json("snapshot", "save", path)
        self.assertEqual(CLUSTER.ctl_json("snapshot", "inspect", path), saved)
        self.assertTrue(CLUSTER.ctl_json("snapshot", "verify", path)["whole"])
        e(REFUSED, "snapshot", "save", path, says="--force")
        os.mkfifo(pipe := os.path.join(BASE, "a.pipe"))
        for place in ("-", pipe, BASE):  # nothing but a file is replaced
            e(USAGE, "snapshot", "save", place, "--force", says="only be saved to a regular file")
        self.assertFalse(os.path.exists("-") or not os.path.exists(pipe))
        e(OK, "snapshot", "save", path, "--force", "--newest")
        for action in ("inspect", "verify"):
            e(USAGE, "snapshot", action)
            e(FAILURE, "snapshot", action, BASE, says="is not a file")
            e(FAILURE, "snapshot", action, os.path.join(BASE, "none"), says="No such file")
            e(FAILURE, "snapshot", action, __file__, says="not the beginning of a snapshot")
        restore = ["snapshot", "restore", path, "--data-dir", os.path.join(BASE, "restored"), "--id", "1"]
        member, new = ("--member", "1=127.0.0.1:1/127.0.0.1:2"), ("--cluster-id", str(uuid.uuid4()))
        e(USAGE, *restore, *new, says="--member")
        e(USAGE, *restore, *member, says="--cluster-id")
        e(USAGE, *restore, *member, "--cluster-id", "mine", says="not a cluster id")
        e(USAGE, *restore, *new, "--member", "one", says="not a member")
        e(USAGE, *restore, *new, *member, *member, says="same id")
        e(USAGE, *restore, *new, "--member", "2=127.0.0.1:1/127.0.0.1:2", says="does not include this node's id, 1")
        e(REFUSED, *restore, *member, "--cluster-id", saved["cluster_id"], says="snapshot's own cluster")
        self.assertFalse(os.path.exists(os.path.join(BASE, "restored")))
        e(OK, *restore, *member, *new)
        e(REFUSED, *restore, *member, *new, says="not an empty directory")
        owned = os.path.join(BASE, "owned")
        os.mkdir(owned, 0o700)
        if os.geteuid() == 0:  # as an administrator restores into the directory of the service's user
            os.chown(owned, 65534, 65534)
        else:
            skip_part("a restore into the directory of another user", "it needs root")
        e(OK, *restore[:4], owned, *restore[5:], *member, *new)
        made = [os.path.join(d, name) for d, folders, files in os.walk(owned) for name in folders + files]
        self.assertIn(os.path.join(owned, "lock"), made)
        owner = os.stat(owned)
        self.assertEqual({(os.lstat(m).st_uid, os.lstat(m).st_gid) for m in made}, {(owner.st_uid, owner.st_gid)})
        adopt = ["persist", "adopt", path]
        e(USAGE, *adopt, says="--cluster-id")
        e(REFUSED, *adopt, *new, "--yes", says="start the restored nodes")
        e(USAGE, *adopt, "--cluster-id", "mine", "--dry-run", says="nothing was changed")
        e(REFUSED, *adopt, "--cluster-id", saved["cluster_id"], "--dry-run", says="has it already")
        e(OK, *adopt, *new, "--dry-run")
        self.assertEqual(CLUSTER.ctl_json("persist", "status")["connected"], True)


class Migrations(Case):
    def test_status_and_up(self):
        self.assertTrue(all(m["applied"] for m in CLUSTER.ctl_json("migrate", "status")))
        self.assertFalse(any(m["applied_now"] for m in CLUSTER.ctl_json("migrate", "up")))

    def test_a_new_database(self):
        CLUSTER.sql("DROP DATABASE IF EXISTS m_one")
        CLUSTER.sql("CREATE DATABASE m_one")
        url = CLUSTER.info["postgres_url"].replace("dbname=holdfast", "dbname=m_one")
        self.expect(FAILURE, "migrate", "status", "--postgres-url", url, says="holdfastctl migrate up")
        self.expect(OK, "migrate", "up", "--postgres-url", url)
        self.expect(OK, "migrate", "status", "--postgres-url", url)
        self.expect(FAILURE, "audit", "--postgres-url", url, says="no persister has written here")

    def test_wrong_urls(self):
        self.expect(UNREACHABLE, "migrate", "status", "--postgres-url",
                    f"postgresql://x@/x?host={BASE}", "--timeout", "2s")
        self.expect(USAGE, "migrate", "up", "--postgres-url", "postgresql://x:secret@127.0.0.1:1/x",
                    says="PGPASSFILE")
        CLI.ctl("migrate", "status", status=USAGE, says="--postgres-url")


if __name__ == "__main__":
    main(lambda: start(3))
