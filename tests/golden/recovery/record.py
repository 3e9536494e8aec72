#!/usr/bin/env python3
"""Records what the programs of a release leave behind before, during and after a recovery: ../README.md.

Usage: record.py BUILD COMMIT      BUILD has the programs of that commit

It writes the folder formatN-COMMIT beside this file, and needs PostgreSQL.
"""
import datetime
import json
import lzma
import os
import pathlib
import shutil
import subprocess
import sys
import tarfile
import tempfile
import uuid

import harness
from cluster import Cluster
from clusters.persisting import DatabaseCopy
from private_pg import PrivatePostgres
from shop_figures import MANY, read_figures

HERE = pathlib.Path(__file__).resolve().parent
BUILD = harness.build()
PAYMENT_TIMEOUT_MS = 10 * 60 * 1000
# The first data format of a release that had each of these.
BACKUP_SERVICE, ROLLBACK_HOLD, WITHHELD_FIGURE = 5, 8, 9


class Recorder:
    def __init__(self, server, files):
        self.server, self.files, self.url = server, files, server.migrated_database(BUILD)
        self.postgres = ("--postgres-url", self.url)
        options = [*self.postgres, "--shards", "2", "--segment-size", "1MiB", "--skus-max", "5000"]
        self.cluster = Cluster(BUILD, nodes=1, node_options=options, cluster_key=True)
        self.stage, self.node = self.cluster.stage, self.cluster.node(1)
        for role in "support", "finance", "manager", "warehouse", "operator":  # The first gateways refuse them.
            del self.stage.keys[role]
        self.stage.write_secrets()
        self.format, self.orders, self.stages, self.losses = 1, {}, {}, None

    def place(self, buyer, sale, sku, quantity, paid=False):
        placed = self.stage.place(sale, buyer, buyer, sku, quantity)
        assert placed.status == 201, placed.body
        self.orders[buyer] = placed.json["order_id"]
        if paid:
            self.pay(buyer, placed.json["amount"])

    def pay(self, buyer, amount):
        assert self.stage.pay(self.orders[buyer], f"paid-by-{buyer}", amount).status == 200

    def audit(self):
        self.cluster.ctl("audit", *self.postgres, "--wait", "60s")

    def wait_persisted(self):
        self.cluster.wait("PostgreSQL has all events", lambda: (self.node.status() or {}).get("events_pending") == 0)

    def note(self, stage):
        self.stages[stage] = {"cluster_id": self.cluster.id, **read_figures(self.cluster, self.orders)}

    def keep(self, stage):
        """Kills the node, so that its log has a tail, and keeps its data directory and its database."""
        self.node.kill()
        shutil.copytree(self.node.dir, self.files / stage, ignore=shutil.ignore_patterns("spare-*", "lock", "lock.mdb"))
        self.keep_database(stage)

    def keep_database(self, stage):
        (self.files / f"{stage}.sql").write_bytes(self.server.dump(self.url))

    def start(self):
        self.node.start()
        self.cluster.wait_ready()

    def replace_cluster(self, cluster_id):
        self.cluster.id = cluster_id
        shutil.rmtree(self.node.dir)
        self.stage.gateway.stop()
        self.cluster.start_gateway()

    def open_shop(self):
        c = self.cluster
        if c.ctl_succeeds("cluster", "format"):
            self.format = max(1, c.ctl_json("cluster", "format")["format"])  # 6223a82 reports 0 until its first raise.
        c.shop("mugs", "mug", units=20, payment_timeout_ms=PAYMENT_TIMEOUT_MS)
        self.stage.put_sku("cap", 3)
        self.place("refunded", "mugs", "mug", 2, paid=True)
        if self.format >= BACKUP_SERVICE:
            c.shop("preorders", "preorder", units=1, payment_timeout_ms=PAYMENT_TIMEOUT_MS)
            c.ctl("sale", "put", "preorders", "--offer", "preorder=250,oversell=5")
            c.shop("seats", "seat", units=1, payment_timeout_ms=PAYMENT_TIMEOUT_MS, line_payment_timeout_ms=PAYMENT_TIMEOUT_MS)
        self.audit()

    def write_log_tail(self):
        """The continuous backup has these changes only in its log."""
        for buyer in "payer", "canceller", "unpaid":
            self.place(buyer, "mugs", "mug", 1)
        if self.format >= BACKUP_SERVICE:
            self.place("holder", "seats", "seat", 1)
            self.stage.expect(201, "POST", "/v1/sales/seats/entries", {"user_id": "waiter", "sku": "seat", "quantity": 1},
                              who="backend", key="waiter")
        self.audit()

    def back_up(self):
        c, snapshot = self.cluster, self.files / "snapshot"
        if self.format < BACKUP_SERVICE:
            self.write_log_tail()
            c.ctl("snapshot", "save", snapshot)
            return
        folder = self.files / "backup"
        service = c.start_backup(folder, *self.postgres)
        c.wait("a snapshot and a dump", lambda: list(folder.glob("*/*.dump")) and c.ctl_succeeds("backup", "verify", folder))
        self.write_log_tail()
        index = self.node.status()["commit_index"]
        c.wait("the backup has the log", lambda: c.ctl_succeeds(
            "backup", "restore", folder, c.path("probe"), "--no-postgres", "--index", index))
        service.stop()
        c.ctl("backup", "restore", folder, snapshot, "--no-postgres")

    def write_losses(self):
        c = self.cluster
        self.pay("payer", 250)
        self.place("lost-paid", "mugs", "mug", 2, paid=True)
        self.place("lost-unpaid", "mugs", "mug", 3)
        if self.format >= BACKUP_SERVICE:
            self.place("lost-preorder", "preorders", "preorder", 4, paid=True)
            c.ctl("order", "cancel", self.orders["canceller"])
            c.ctl("order", "refund", self.orders["refunded"], "--amount", "100")
            c.ctl("sku", "adjust", "cap", "+5", "--reason", "delivery")
            self.stage.expect(201, "PUT", "/v1/denylist/mallory", {"reason": "fraud"}, who="admin", listener="admin")
            c.wait("PostgreSQL has the denial's audit entry", lambda: self.server.sql(
                "SELECT 1 FROM holdfast.audit_log WHERE 'mallory' IN (about, user_id)", url=self.url))
        self.audit()

    def run_commands(self, rows):
        environment = {**self.cluster.ctl_environment(), "PATH": f"{self.cluster.holdfastctl.parent}:{os.environ['PATH']}"}
        for row in rows:
            subprocess.run(["sh", "-ec", row["command"]], env=environment, stdout=subprocess.DEVNULL, check=True, timeout=120)

    def record_rollback(self, disk):
        database = DatabaseCopy(self.server, "shop", "saved")
        self.replace_cluster(self.cluster.id)
        shutil.copytree(disk, self.node.dir)
        self.start()

        def advises_recovery():
            advice = self.cluster.ctl("status", status=None).stderr
            return "holdfastctl recover" in advice and "not yet recorded" not in advice
        self.cluster.wait("the hold", advises_recovery)
        self.note("rollback-hold")
        self.keep("rollback-hold")
        self.server.run("stop")
        self.start()  # The node has stored the hold, and does not need PostgreSQL for it.
        self.cluster.ctl("order", "place", "mugs", "--user", "early", "--line", "mug", status=None, says="has not resumed")
        self.node.kill()
        self.server.run("start")
        database.restore()

    def record_restore(self):
        """Adopts the database, saves the list of losses and repeats only the lost refund. Returns the rows that remain."""
        c, snapshot = self.cluster, self.files / "snapshot"
        self.replace_cluster(str(uuid.uuid4()))
        c.restore(snapshot)
        self.start()
        c.ctl("persist", "adopt", snapshot, "--cluster-id", c.id, "--confirm", c.id, *self.postgres)
        self.losses = c.ctl("cluster", "resume", "--dry-run", "-o", "json", *self.postgres).stdout
        rows = [row for row in json.loads(self.losses) if row.get("command") and row["action"] == "manual"]
        self.run_commands(row for row in rows if row["kind"] == "refund")
        self.wait_persisted()
        self.note("restore-hold")
        self.keep("restore-hold")
        return [row for row in rows if row["kind"] != "refund"]

    def withhold_many(self):
        """Writes the ledger entries with which a restore records the lost orders of a catalogue."""
        stock = pathlib.Path(self.cluster.path("stock.csv"))
        stock.write_text("sku,received\n" + "".join(f"sku-{n},0\n" for n in range(MANY)))
        self.cluster.ctl("sku", "import", stock)
        counts = [{"key": f"record-{n}", "sku": f"sku-{n}", "counted": 0, "unshipped": 0, "sold": 0,
                   "reason": f"{n + 1} held back for lost orders at 2027-01-04T12:00:00.000Z"} for n in range(MANY)]
        for first in range(0, MANY, 300):
            results = self.stage.expect(200, "POST", "/v1/stock/counts", {"counts": counts[first:first + 300]}, who="admin",
                                        listener="admin").json["results"]
            assert {result["status"] for result in results} == {201}, results

    def record_resumed(self, rows):
        c = self.cluster
        self.start()
        self.run_commands(rows)
        c.ctl("cluster", "resume", "--confirm", c.id, *self.postgres)
        if self.format == WITHHELD_FIGURE - 1:
            self.withhold_many()
            c.ctl("sku", "adjust", "preorder", "+1", "--reason", f"lost order {self.orders['lost-preorder']}",
                  "--idempotency-key", "released-before")
        self.audit()
        self.note("resumed")
        self.keep("resumed")

    def record(self):
        with self.cluster as c:
            self.open_shop()
            self.back_up()
            self.node.kill()
            disk = shutil.copytree(self.node.dir, c.path("disk"))
            self.start()
            self.note("backup")
            self.write_losses()
            self.note("lost")
            self.node.kill()
            self.keep_database("lost")
            if self.format >= ROLLBACK_HOLD:
                self.record_rollback(disk)
            if self.format >= BACKUP_SERVICE:
                self.record_resumed(self.record_restore())


def without_owner(info):
    info.uid = info.gid = info.mtime = 0
    info.uname = info.gname = ""
    return info


def main():
    commit = sys.argv[2]
    with PrivatePostgres() as server, tempfile.TemporaryDirectory() as scratch:
        recorder = Recorder(server, pathlib.Path(scratch))
        recorder.record()
        out = HERE / f"format{recorder.format}-{commit}"
        out.mkdir()
        with tarfile.open(out / "files.tar.xz", "w:xz", preset=9 | lzma.PRESET_EXTREME) as tar:
            for path in sorted(recorder.files.iterdir()):
                tar.add(path, path.name, filter=without_owner)
    if recorder.losses:
        (out / "losses.json").write_text(recorder.losses)
    recording = {"made_from": commit, "format": recorder.format, "orders": recorder.orders, "stages": recorder.stages,
                 "recorded_at": datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="seconds")}
    (out / "recording.json").write_text(json.dumps(recording, indent=1) + "\n")


if __name__ == "__main__":
    main()
