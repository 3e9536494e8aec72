#!/usr/bin/env python3
"""`backup verify` and `backup restore` on what `backup run` saved of a cluster with two PostgreSQL servers.

The only dump is older than all orders, so every order in a restored database comes from the archived log.

Usage: backup_restore.py BUILD
"""
import contextlib
import os
import pathlib
import shutil
import unittest
import uuid

import harness
from cluster import Cluster, Load
from clusters.persisting import wait_persisted
from holdfastctl import FAILURE, OK, REFUSED, USAGE
from private_pg import PrivatePostgres, program
from skips import require_postgres

BUILD = harness.build()
SERVERS = ("main", "b")
TABLES = ("orders", "order_lines", "payments", "refunds", "eligibilities", "stock_changes", "sale_changes")
# These also grow while nobody sells, so they are compared up to a log index.
HISTORIES = {"outbox": "log_index", "audit_log": "id >> 12"}
PATIENCE_S = 120


class BackupRestore(unittest.TestCase):
    maxDiff = 4000

    def setUp(self):
        self.postgres = self.enterContext(PrivatePostgres())
        self.postgres.sql("CREATE ROLE new_owner LOGIN; CREATE ROLE auditor")
        self.cluster = Cluster(BUILD, nodes=1)
        self.directory = pathlib.Path(self.cluster.path("backup"))
        self.folder = self.directory / self.cluster.id
        self.files = 0
        self.live = self.new_databases("live", owner="postgres")
        self.cluster.node_options += [*self.options(self.live), "--shards", "4"]
        self.cluster.ctl_json("migrate", "up", *self.options(self.live))
        self.enterContext(self.cluster)

    def new_databases(self, name, owner="new_owner"):
        urls = {}
        for server in SERVERS:
            self.postgres.sql(f"CREATE DATABASE {name}_{server} OWNER {owner}")
            urls[server] = f"{self.postgres.url} dbname={name}_{server} user={owner}"
        return urls

    def options(self, urls):
        file = pathlib.Path(self.cluster.path(f"{uuid.uuid5(uuid.NAMESPACE_URL, urls['b'])}.servers"))
        file.write_text(f"b {urls['b']}\n", encoding="utf-8")
        return ["--postgres-url", urls["main"], "--postgres-servers-file", str(file)]

    def restore(self, status, *options, directory=None, says=()):
        self.files += 1
        file = self.cluster.path(f"restored-{self.files}.snapshot")
        return self.cluster.ctl_json("backup", "restore", directory or self.directory, file, *options, status=status, says=says)

    def rows(self, urls):
        query = " UNION ALL ".join(f"SELECT '{table} ' || t::text FROM holdfast.{table} t" for table in TABLES)
        return {server: self.postgres.sql(query, url).splitlines() for server, url in urls.items()}

    def assert_rows(self, urls, expected, index):
        for server, rows in self.rows(urls).items():
            self.assertCountEqual(rows, expected[server], server)
            for table, column in HISTORIES.items():
                query = f"SELECT t::text FROM holdfast.{table} t"
                self.assertCountEqual(self.postgres.sql(query, urls[server]).splitlines(), self.postgres.sql(
                    f"{query} WHERE {column} <= {index}", self.live[server]).splitlines(), server)
        self.assertIn("order.refund", self.postgres.sql("SELECT action FROM holdfast.audit_log", urls["main"]))

    def mark(self):
        """A log index with its digest, as the node computes it, and PostgreSQL's rows at that index."""
        wait_persisted(self.cluster, PATIENCE_S)
        mark = self.cluster.ctl_json("endpoint", "hash")[0]
        self.cluster.wait("the audit entry of the mark is in PostgreSQL", lambda: self.postgres.sql(
            f"SELECT 1 FROM holdfast.audit_log WHERE id >> 12 >= {mark['index']}", self.live["main"]))
        return mark, self.rows(self.live)

    @contextlib.contextmanager
    def backup_running(self, *options):
        """Ends once the backup has everything that was done meanwhile."""
        service = self.cluster.start_backup(self.directory, *options)
        try:
            yield
            index = self.cluster.node(1).status()["applied_index"]
            self.cluster.wait("the backup has the newest entry", lambda: any(
                r["to_index"] >= index for r in self.cluster.ctl_json("backup", "verify", self.directory, status=None)),
                PATIENCE_S)
        finally:
            self.assertEqual(service.stop(), 0, service.lines)

    def sell(self, name):
        """Orders, payments, refunds and a staff change."""
        stage = self.cluster.stage
        self.cluster.shop(name, name.upper(), 100000)
        with Load(self.cluster, name, name.upper(), threads=4) as load:
            load.wait_for(60)
        orders = sorted(load.placed.values())
        for order in orders[:6]:
            self.assertEqual(stage.pay(order, f"evt-{order}", 250).status, 200)
        wait_persisted(self.cluster, PATIENCE_S)
        self.cluster.ctl_json("order", "refund", orders[0], "--restock", "--reason", "it's broken")
        self.cluster.ctl_json("order", "refund", orders[1], "--amount", "100")
        self.cluster.ctl_json("order", "cancel", orders[-1])
        self.cluster.ctl_json("sale", "pause", name)

    def record_history(self):
        self.cluster.shop("early", "EARLY", 10)
        wait_persisted(self.cluster, PATIENCE_S)
        self.cluster.ctl_json("shard", "move", "2-3", "--to", "b", *self.options(self.live))
        self.postgres.sql("GRANT SELECT ON holdfast.audit_log TO auditor", self.live["main"])
        with self.backup_running(*self.options(self.live)):
            self.cluster.wait("both dumps", lambda: len(list(self.folder.glob("*.dump"))) == 2, PATIENCE_S)
            self.sell("first")
            self.middle, self.middle_rows = self.mark()
            self.own_backup = {server: self.postgres.dump(url) for server, url in self.live.items()}
        with self.backup_running("--no-postgres", "--snapshot-every", "1s"):
            self.sell("second")
            self.end, self.end_rows = self.mark()
            self.cluster.wait("a snapshot after all orders", lambda: self.index_of(self.files_like("*.snapshot")[-1]) >
                              self.end["index"] and len(self.files_like("*.log")) >= 3, PATIENCE_S)
        self.mark()
        wait_persisted(self.cluster, PATIENCE_S)
        self.cluster.node(1).stop()

    def files_like(self, pattern, folder=None):
        return sorted((folder or self.folder).glob(pattern))

    @staticmethod
    def index_of(file):
        return int(file.stem.split("-")[1])

    def test_restore(self):
        self.record_history()
        self.check_targets()
        self.check_damage()
        self.check_missing_dumps()
        self.check_own_backup()
        self.check_refused_databases()
        self.check_lost_database()

    def check_targets(self):
        (whole,) = self.cluster.ctl_json("backup", "verify", self.directory)
        self.assertEqual((whole["cluster_id"], whole["dumps"]), (self.cluster.id, 2))
        newest = self.restore(OK, says="PostgreSQL was not restored")
        self.assertEqual((newest["index"], newest["time"]), (whole["to_index"], whole["to_time"]))
        for mark in (self.middle, self.end):
            by_index = self.restore(OK, "--index", mark["index"], "--no-postgres")
            self.assertEqual(self.cluster.ctl_json("snapshot", "verify", by_index["file"])["digest"], mark["digest"])
            by_time = self.restore(OK, "--time", by_index["time"], "--no-postgres", directory=self.folder)
            self.assertEqual(by_time["time"], by_index["time"])
            self.assertGreaterEqual(by_time["index"], by_index["index"])
            self.assertGreater(self.restore(OK, "--index", by_time["index"] + 1)["time"], by_time["time"])
        self.restore(FAILURE, "--time", "2100-01-01T00:00:00Z", says=f"--index {whole['to_index']}")
        self.restore(FAILURE, "--time", "2001-01-01T00:00:00Z")
        self.restore(USAGE, "--time", "5m", "--index", "5")

    def damaged_copy(self):
        """With the oldest snapshot alone, so that a restore needs the whole log."""
        copy = pathlib.Path(self.cluster.path("copy"))
        shutil.rmtree(copy, ignore_errors=True)
        shutil.copytree(self.folder, copy)
        for snapshot in self.files_like("*.snapshot", copy)[1:]:
            snapshot.unlink()
        return copy

    @staticmethod
    def flip(file):
        data = bytearray(file.read_bytes())
        data[len(data) // 2] ^= 1
        file.write_bytes(data)

    def check_damage(self):
        for damage, named in ((self.flip, 1), (pathlib.Path.unlink, 2), (lambda f: os.truncate(f, 50), 1)):
            copy = self.damaged_copy()
            segments = self.files_like("*.log", copy)
            damage(segments[1])
            (usable,) = self.cluster.ctl_json("backup", "verify", copy, status=FAILURE, says=str(segments[named]))
            self.restore(FAILURE, says=(str(segments[named]), f"--index {usable['to_index']}"), directory=copy)
            self.restore(OK, "--index", usable["to_index"], directory=copy)
        copy = self.damaged_copy()
        snapshot = pathlib.Path(shutil.copy(self.files_like("*.snapshot")[-1], copy))
        dump = self.files_like("*.dump", copy)[0]
        self.flip(snapshot)
        self.flip(dump)
        with open(self.files_like("*.log", copy)[-1], "ab") as newest:
            newest.write(b"\1\0\0")
        self.cluster.ctl_json("backup", "verify", copy, status=FAILURE, says=(str(snapshot), str(dump), "incomplete write"))
        from_copy = self.restore(OK, directory=copy, says=(f"warning: skipping the snapshot {snapshot}", "incomplete write"))
        self.assertEqual(self.restore(OK)["digest"], from_copy["digest"])
        self.restore(FAILURE, *self.options(self.new_databases("damaged")), says=str(dump), directory=copy)

    def check_missing_dumps(self):
        copy = self.damaged_copy()
        self.assertNotIn("no dump", self.cluster.ctl("backup", "verify", copy, "-o", "json").stderr)
        dump = self.files_like("*.dump", copy)[0]
        unfinished = dump.rename(f"{dump}.part")
        self.cluster.ctl_json("backup", "verify", copy)
        unfinished.unlink()
        self.cluster.ctl_json("backup", "verify", copy, status=FAILURE, says=f"{dump}: is missing")
        for file in self.files_like("postgres-*", copy):  # as with --no-postgres
            file.unlink()
        self.cluster.ctl_json("backup", "verify", copy, says=f"warning: {copy}: has no dump of PostgreSQL")

    def check_own_backup(self):
        """A database that is behind is rolled forward, also after an interruption. One that is ahead is left alone."""
        own = self.new_databases("own")
        for server, url in own.items():
            self.postgres.load(url, self.own_backup[server])
        command = ("backup", "restore", self.directory, self.cluster.path("own.snapshot"), "--index", self.end["index"],
                   *self.options(own))
        self.postgres.sql("ALTER TABLE holdfast.refunds ADD CONSTRAINT interrupt CHECK (false) NOT VALID;"
                          "ALTER TABLE holdfast.payments ADD CONSTRAINT interrupt CHECK (false) NOT VALID;"
                          "ALTER TABLE holdfast.orders ADD CONSTRAINT interrupt CHECK (false) NOT VALID", own["b"])
        self.cluster.ctl_json(*command, status=FAILURE, says="interrupt")
        for table in ("refunds", "payments", "orders"):
            self.postgres.sql(f"ALTER TABLE holdfast.{table} DROP CONSTRAINT interrupt", own["b"])
        self.cluster.wait("the interrupted run has disconnected", lambda: not self.postgres.sql(
            "SELECT 1 FROM pg_stat_activity WHERE application_name = 'holdfast persister'"))
        self.assertEqual(self.cluster.ctl_json(*command)["postgres"], "rolled forward")
        self.assert_rows(own, self.end_rows, self.end["index"])
        self.assertEqual(self.cluster.ctl_json(*command)["postgres"], "unchanged")
        self.assertEqual(self.restore(OK, "--index", self.middle["index"], *self.options(own))["postgres"], "unchanged")
        self.assert_rows(own, self.end_rows, self.end["index"])
        self.restore(REFUSED, "--postgres-url", own["main"], says="not found on any PostgreSQL server")

    def check_refused_databases(self):
        urls = self.new_databases("middle")
        options = ("--index", self.middle["index"], *self.options(urls))
        self.cluster.ctl_json("migrate", "up", "--postgres-url", urls["b"])
        self.restore(REFUSED, *options, says="DROP SCHEMA")
        self.postgres.sql(f"INSERT INTO holdfast.cluster (cluster_id, shards) VALUES ('{uuid.UUID(int=1)}', 4)", urls["b"])
        self.restore(REFUSED, *options, says=f"belongs to cluster {uuid.UUID(int=1)}")
        self.postgres.sql("DROP SCHEMA holdfast CASCADE", urls["b"])
        self.postgres.sql("ALTER ROLE auditor RENAME TO somebody")
        self.restore(REFUSED, *options, says="CREATE ROLE auditor;")
        self.postgres.sql("ALTER ROLE somebody RENAME TO auditor")
        self.assertEqual(self.restore(OK, *options)["postgres"], "restored")
        self.assert_rows(urls, self.middle_rows, self.middle["index"])
        self.assertEqual(self.postgres.sql("SELECT has_table_privilege('auditor', 'holdfast.audit_log', 'SELECT')",
                                           urls["main"]), "t")

    def check_lost_database(self):
        """The newest state, with a password that must stay off pg_restore's command line; then a new cluster on it."""
        urls = self.new_databases("lost")
        spy = pathlib.Path(self.cluster.path("spy"), "pg_restore")
        spy.parent.mkdir()
        spy.write_text(f'#!/bin/sh\necho "$*" >> "$0.arguments"\nexec {program("pg_restore")} "$@"\n', encoding="utf-8")
        spy.chmod(0o755)
        file = self.cluster.path("newest.snapshot")
        restored = self.cluster.ctl_json("backup", "restore", self.directory, file, *self.options(urls)[2:], environment={
            "PATH": f"{spy.parent}:{os.environ['PATH']}", "HOLDFAST_POSTGRES_URL": urls["main"] + " password=s3cret"})
        arguments = spy.with_suffix(".arguments").read_text(encoding="utf-8")
        self.assertIn("lost_main", arguments)
        self.assertNotIn("s3cret", arguments)
        self.assert_rows(urls, self.end_rows, restored["index"])

        new = self.start_restored(file, self.options(urls))
        new.ctl("persist", "adopt", file, "--cluster-id", new.id, "--confirm", new.id, *self.options(urls))
        for url in urls.values():
            self.assertEqual(self.postgres.sql("SELECT count(*) FROM holdfast.set_aside", url), "0")
        self.assertIn("on hold", new.ctl("status", status=None).stdout)  # the database was rebuilt
        new.ctl("cluster", "resume", "--yes", *self.options(urls))
        new.wait("the audit passes", lambda: new.ctl_succeeds("audit", *self.options(urls)), PATIENCE_S)
        self.check_two_clusters(new)
        self.check_abandoned_restore(new)

    def start_restored(self, file, node_options, index_gap=None):
        new = Cluster(BUILD, nodes=1, gateway=False, node_options=node_options)
        self.addCleanup(new.close)
        new.restore(file, index_gap)
        node = new.node(1).start()
        new.wait("the restored node leads", lambda: (node.status() or {}).get("role") == "leader")
        return new

    def back_up(self, new):
        service = new.start_backup(self.directory, "--no-postgres")
        new.wait("the new cluster's first snapshot", lambda: self.files_like("*.snapshot", self.directory / new.id), PATIENCE_S)
        self.assertEqual(service.stop(), 0, service.lines)

    def check_two_clusters(self, new):
        self.back_up(new)
        verified = self.cluster.ctl_json("backup", "verify", self.directory)
        self.assertEqual([r["cluster_id"] for r in verified], [self.cluster.id, new.id])
        self.assertEqual(self.restore(OK, says=f"restoring {self.directory / new.id}")["cluster_id"], new.id)
        by_index = self.restore(OK, "--index", self.end["index"])
        self.assertEqual(by_index["digest"], self.end["digest"])
        self.assertEqual(self.restore(OK, "--time", by_index["time"])["cluster_id"], self.cluster.id)

    def check_abandoned_restore(self, first):
        """A second restore from an earlier state can have lower indexes than the first. It stays on hold."""
        earlier = self.restore(OK, "--index", self.index_of(self.files_like("*.snapshot")[0]))
        second = self.start_restored(earlier["file"], [], index_gap=2**32)
        self.back_up(second)
        self.restore(REFUSED, says=f"{first.id} has the highest log index, but {self.directory / second.id} has a later")
        shutil.rmtree(self.directory / first.id)
        self.restore(REFUSED, says="still on hold")
        for cluster in (self.cluster, second):
            self.assertEqual(self.restore(OK, directory=self.directory / cluster.id)["cluster_id"], cluster.id)


if __name__ == "__main__":
    require_postgres()
    harness.run_unittest()
