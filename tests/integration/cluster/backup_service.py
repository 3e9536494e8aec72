#!/usr/bin/env python3
"""`holdfastctl backup run` against real nodes, while it, its disk and the nodes fail.

Usage: backup_service.py BUILD [Service.TEST]
"""
import glob
import json
import os
import pathlib
import re
import resource
import shutil
import signal
import stat
import unittest
import uuid

import harness
from clients.metrics import metrics
from cluster import Cluster, Load
from holdfastctl import REFUSED
from private_pg import PrivatePostgres, program

BUILD = harness.build()
TRAILING = 512  # the fewest log entries that a node keeps behind a checkpoint
PASSWORD = "not-on-a-command-line"


def status(cluster):
    return cluster.ctl_json("status", status=None) or {}


def wait_state(cluster, state):
    cluster.wait(f"the backup is {state}", lambda: status(cluster).get("backup_state") == state)


def wait_saved(cluster):
    """Until the backup has everything that is committed now."""
    leader = cluster.wait("a leader", cluster.leader)
    index = leader.status()["commit_index"]
    cluster.wait(f"the backup has index {index}", lambda: metrics(leader).get("holdfast_backup_saved_index", -1) >= index)


def files(cluster, pattern):
    return sorted(glob.glob(os.path.join(cluster.path("backup"), cluster.id, pattern)))


def source_of(cluster, backup):
    return cluster.node(int(re.findall(r"following the log of node (\d+)", "\n".join(backup.lines))[-1]))


def write_past_checkpoint(cluster):
    """Afterwards the node has only what it holds for the backup of the log that it had before."""
    node = cluster.node(1)
    goal = node.status()["commit_index"] + TRAILING + 10
    with Load(cluster, "S", "A", threads=1, pause_s=0) as load:
        load.wait_for(TRAILING + 10)
    cluster.ctl("snapshot", "save", cluster.path("by-hand.snapshot"), "--force")
    assert node.status()["checkpoint_index"] >= goal


class Service(unittest.TestCase):
    def restored_orders(self, cluster):
        path = cluster.path(f"{uuid.uuid4()}.snapshot")
        cluster.ctl("backup", "restore", cluster.path("backup"), path, "--no-postgres")
        return cluster.ctl_json("snapshot", "verify", path)["orders"]

    def test_failures_lose_nothing(self):
        """With a single snapshot, every later order can only come from the saved log."""
        with Cluster(BUILD) as c:
            directory = c.path("backup")
            c.shop("S", "A", units=1000000)
            c.ctl("status", says="warning: there is no backup")
            backup = c.start_backup(directory)
            backup.wait_for("verified .*snapshot")
            wait_state(c, "ok")
            self.assertNotIn("backup", c.ctl("status").stderr)
            c.wait("the gateway shows the age", lambda: "age_ms" in c.stage.expect(
                200, "GET", "/v1/cluster", who="admin", listener="admin").json["backup"])
            c.ctl("backup", "run", directory, status=None, says="another backup process")
            with Load(c, "S", "A", threads=1, pause_s=0.03) as load:
                backup.stop(signal.SIGKILL)
                with open(files(c, "log-*.log")[-1], "ab") as segment:
                    segment.write(b"\1\0\0\0\x40")  # as if it had been killed within a write
                load.wait_for(5)
                backup = c.start_backup(directory)
                backup.wait_for("following the log")
                for choose in (lambda: source_of(c, backup), c.leader):
                    node = c.wait("a node to kill", choose)
                    node.kill()
                    load.wait_for(5)
                    wait_saved(c)
                    node.start()
                    c.wait_ready()
                # The disk is full in the middle of a record.
                size = os.path.getsize(files(c, "log-*.log")[-1])
                limits = resource.prlimit(backup.pid, resource.RLIMIT_FSIZE)
                resource.prlimit(backup.pid, resource.RLIMIT_FSIZE, (size + 1001, limits[1]))
                backup.wait_for("cannot save the log: .*File too large")
                load.wait_for(5)
                resource.prlimit(backup.pid, resource.RLIMIT_FSIZE, limits)
                backup.wait_for("the log is being saved again")
            wait_saved(c)
            self.assertEqual(backup.stop(), 0)
            self.assertEqual(len(files(c, "*.snapshot")), 1)
            self.assertEqual(self.restored_orders(c), len(load.placed))
            backup = c.start_backup(directory, "--snapshot-every", "1s")
            backup.wait_for("verified .* and the log since the previous snapshot")

    def test_gap_and_damage(self):
        with Cluster(BUILD, nodes=1, node_options=("--trailing-entries", "1")) as c:
            directory, node = c.path("backup"), c.node(1)
            c.shop("S", "A", units=1000000)
            backup = c.start_backup(directory)
            wait_state(c, "ok")
            backup.stop()
            write_past_checkpoint(c)  # the node holds the log for the service that is away
            backup = c.start_backup(directory)
            wait_saved(c)
            backup.stop()
            self.assertFalse([line for line in backup.lines if "gap" in line], backup.lines)
            node.stop()  # it forgets the service
            node.start()
            c.wait_ready()
            write_past_checkpoint(c)
            backup = c.start_backup(directory)
            backup.wait_for(r"gap: the log entries \d+ to \d+ are no longer on any node")
            wait_state(c, "gap")
            self.assertEqual(self.restored_orders(c), status(c)["orders"])
            backup.stop()
            damaged = files(c, "*.snapshot")[-1]
            os.truncate(damaged, os.path.getsize(damaged) - 1)
            backup = c.start_backup(directory, "--snapshot-every", "1s")
            backup.wait_for(f"verification failed: {re.escape(damaged)}")
            backup.wait_for("verified .* and the log since the previous snapshot")
            wait_state(c, "ok")

    def test_removed_files_are_replaced(self):
        def restored_skus():
            path = c.path(f"{uuid.uuid4()}.snapshot")
            if not c.ctl_succeeds("backup", "restore", c.path("backup"), path, "--no-postgres"):
                return None
            return c.ctl_json("snapshot", "verify", path)["skus"]

        with Cluster(BUILD, nodes=1, gateway=False) as c:
            c.start_backup(c.path("backup"))
            for count, pattern in enumerate(("log-*.log", "*.snapshot", "*"), 1):
                wait_state(c, "ok")
                for path in files(c, pattern):
                    pathlib.Path(path).unlink(missing_ok=True)
                c.ctl("sku", "put", f"sku-{count}")
                c.wait(f"the newest state can be restored without {pattern}", lambda: restored_skus() == count)

    def test_another_cluster_at_the_same_address(self):
        with Cluster(BUILD, nodes=1, gateway=False) as c:
            directory, node = c.path("backup"), c.node(1)
            c.ctl("backup", "run", directory, "--cluster-key-file", c.link_keys.credential("viewer/v"), status=REFUSED,
                  says="does not allow backups")
            backup = c.start_backup(directory)
            backup.wait_for("verified .*snapshot")
            c.ctl("sku", "put", "A")
            wait_saved(c)
            # Created again with the same id: its log must not be appended to the saved one.
            node.kill()
            shutil.rmtree(node.dir)
            node.start("--new-cluster")
            backup.wait_for("nothing is being saved: .* which the cluster does not have")
            sizes = {path: os.path.getsize(path) for path in files(c, "*")}
            last = int(backup.wait_for(r"ends with log entry (\d+)")[1])
            while node.status()["commit_index"] <= last:
                c.ctl("sku", "put", uuid.uuid4().hex)
            backup.stop()
            backup = c.start_backup(directory)
            backup.wait_for("nothing is being saved")
            self.assertEqual({path: os.path.getsize(path) for path in files(c, "*")}, sizes)
            # Restored, with a new id.
            snapshot = files(c, "*.snapshot")[-1]
            node.kill()
            shutil.rmtree(node.dir)
            c.id = str(uuid.uuid4())
            c.restore(snapshot)
            node.start()
            backup.wait_for(f"verified .*{c.id}/snapshot")
            wait_state(c, "ok")
            self.assertTrue(all(map(os.path.exists, sizes)))

    def test_first_dump_waits_for_a_new_cluster(self):
        with PrivatePostgres() as database:
            url = ("--postgres-url", database.url)
            path = {"PATH": f"{os.path.dirname(program('pg_dump'))}:{os.environ['PATH']}"}
            c = Cluster(BUILD, nodes=1, gateway=False, node_options=(*url, "--shards", "1"))
            c.ctl("migrate", "up", *url)
            database.sql("ALTER FUNCTION holdfast.create_shards RENAME TO withheld")  # the leader keeps trying
            with c:
                backup = c.start_backup(c.path("impatient"), *url, "--snapshot-every", "1s", environment=path)
                backup.wait_for("hold 0 of the cluster's 1 shards")
                backup.wait_for("the PostgreSQL dump failed")
                wait_state(c, "incomplete")
                backup.stop()
                backup = c.start_backup(c.path("backup"), *url, environment=path)
                backup.wait_for("the first dump waits")
                database.sql("ALTER FUNCTION holdfast.withheld RENAME TO create_shards")
                backup.wait_for(r"saved and verified \S+dump")
                self.assertEqual([line for line in backup.lines if re.search(" error |shards", line)], [])

    def test_only_the_database_is_lost(self) -> None:
        """The same cluster continues on the rebuilt database: docs/operations/backup-and-restore.md#restore-only-postgresql"""
        events_max = 32
        with PrivatePostgres() as database:
            url = ("--postgres-url", database.url)
            c = Cluster(BUILD, nodes=1, gateway=False, node_options=(*url, "--shards", "1", "--events-max", str(events_max)))
            c.ctl("migrate", "up", *url)
            with c:
                c.ctl("sku", "put", "A")
                backup = c.start_backup(c.path("backup"), *url)
                backup.wait_for(r"saved and verified \S+dump")
                # Neither the dump nor the node's memory has the first of these events.
                for count in range(events_max + 8):
                    c.wait("the backlog has room", lambda key=f"delivery-{count}": c.ctl_succeeds(
                        "sku", "adjust", "A", "+1", "--idempotency-key", key))
                self.assertEqual(backup.stop(), 0)
                c.node(1).stop()
                database.sql("DROP SCHEMA holdfast CASCADE")
                c.ctl("backup", "restore", c.path("backup"), c.path("unused.snapshot"), *url)
                c.node(1).start()
                c.wait_ready()
                c.ctl("audit", "--wait", "120s", *url, says="all green")
                c.ctl("sku", "adjust", "A", "+1")
                c.ctl("audit", "--wait", "120s", *url, says="all green")

    def test_database_and_pruning(self):
        with PrivatePostgres() as database:
            c = Cluster(BUILD, nodes=1, gateway=False, node_options=("--postgres-url", database.url, "--shards", "1"))
            c.ctl("migrate", "up", "--postgres-url", database.url)
            with c:
                self.check_dumps(c, database)

    def check_dumps(self, c, database):
        directory = c.path("backup")
        c.ctl("sku", "put", "in-the-dump")
        c.wait("the SKU is in PostgreSQL", lambda: b"in-the-dump" in database.dump(database.url))
        backup = c.start_backup(directory)
        backup.wait_for("PostgreSQL database is NOT backed up")
        wait_state(c, "incomplete")
        backup.stop()
        backup = c.start_backup(directory, "--no-postgres")
        wait_state(c, "ok")
        backup.stop()
        # The real pg_dump, behind a script that records how it was called.
        wrapper = pathlib.Path(c.path("bin/pg_dump"))
        wrapper.parent.mkdir()
        wrapper.write_text(f'#!/bin/sh\necho "$* ($PGPASSWORD)" >> "$0.calls"\nexec {program("pg_dump")} "$@"\n')
        wrapper.chmod(0o755)
        backup = c.start_backup(directory, "--snapshot-every", "1s", "--keep", "1s", environment={
            "PATH": f"{wrapper.parent}:{os.path.dirname(program('pg_restore'))}:{os.environ['PATH']}",
            "HOLDFAST_POSTGRES_URL": f"{database.url} password={PASSWORD}"})
        first = backup.wait_for(r"saved and verified (\S+dump)")[1]
        for removed in (re.escape(first), r"\S+\.snapshot", r"\S+\.log"):
            backup.wait_for("removed " + removed)
        self.assertEqual(backup.stop(), 0)
        for call in wrapper.with_suffix(".calls").read_text().splitlines():
            self.assertEqual((call.count(PASSWORD), call.endswith(f"({PASSWORD})")), (1, True), call)
        self.assertEqual({stat.S_IMODE(os.stat(path).st_mode) for path in files(c, "*")}, {0o600})
        # Only the snapshots are in the audit log, and not the reads of the log.
        entries = c.ctl_json("audit-log", "--all")
        self.assertEqual({e["action"] for e in entries if "operator/backup" in json.dumps(e)}, {"snapshot.save"})
        c.ctl("backup", "verify", directory)
        empty = database.database("empty")
        c.ctl("backup", "restore", directory, c.path("restored.snapshot"), "--postgres-url", empty)
        self.assertIn(b"in-the-dump", database.dump(empty))


if __name__ == "__main__":
    harness.run_unittest()
