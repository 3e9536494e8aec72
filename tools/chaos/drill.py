"""The restore drill: a run whose only fault is the loss of every node and its disk.

    rush → backup → more rush → disaster → restore → settle the losses → resume → the crowd buys the rest → audit

The drill acts as the administrator of docs/reference/manual-restore.md and decides nothing. It writes its
observations to final.json, and check/restore.py evaluates them. The gateways survive, so buyers get answers throughout.

plan.survives says what is left. "log" is the folder of the continuous backup, from which a lost PostgreSQL is rebuilt.
Without it, there is only a snapshot that was saved during the rush.
"""
import json
import os
import pathlib
import random
import shutil
import signal
import struct
import subprocess
import time
import uuid
from collections.abc import Callable
from typing import Any

import collect
import drill_rush
from conductor import Conductor, write_json
from drill_rush import Rush

SEGMENT_HEADER_SIZE = 40
RECORD_HEAD = struct.Struct("<IIQ16x")  # type, size, index: storage/README.md
RECORD_TYPES = (1, 2, 3)
EVENTS_SQL = "SELECT payload || jsonb_build_object('type', type) FROM holdfast.outbox ORDER BY sequence"
DENIED_SQL = "SELECT user_id FROM holdfast.audit_log WHERE action = 'denylist.put' AND outcome = 'OK'"
SESSIONS_SQL = "SELECT 1 FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()"


def last_archived_index(folder: pathlib.Path) -> int:
    """Returns the index of the last complete record in a backup folder. It uses no code of the product."""
    last = 0
    for path in folder.glob("log-*.log"):
        data, at = path.read_bytes(), SEGMENT_HEADER_SIZE
        while at + RECORD_HEAD.size <= len(data):
            kind, size, index = RECORD_HEAD.unpack_from(data, at)
            at += RECORD_HEAD.size + size
            if kind not in RECORD_TYPES or at > len(data):
                break
            last = max(last, index)
    return last


class Drill(Conductor):
    stand: Any
    history: Any
    load: Any

    def make_load(self) -> Rush:
        self.has_log = self.plan.survives in ("both", "log")
        self.has_postgres = self.plan.survives in ("both", "postgres")
        self.database = ["--postgres-url", self.stand.postgres.url]
        self.archive = pathlib.Path(self.stand.path("backup"))
        self.snapshot = self.stand.path("shop.snapshot")
        self.service = self.stand.helper("backup")
        self.seen: dict[str, Any] = {"survives": self.plan.survives}  # becomes final.json
        load = Rush(self.stand.stage, self.plan.seed, self.history)
        self.seen["parts"] = drill_rush.ALL_PARTS
        return load

    def hurt(self) -> None:
        if self.has_log:
            self.start_backup()
        self.load_begun = time.monotonic()
        self.load.start()
        for step in (self.rush, self.destroy, self.restore, self.settle_losses, self.resume):
            self.enter(step.__name__.partition("_")[0])
            step()

    def mend(self) -> None:
        """After a restore that failed, there is no node to start again."""

    # ---- before the disaster ----

    def start_backup(self) -> None:
        stand = self.stand
        self.service.spawn([str(stand.holdfastctl), "backup", "run", str(self.archive), *self.database, "--endpoints",
                            ",".join(stand.endpoints()), "--cluster-key-file", stand.link_keys.credential("operator/backup")])
        self.wait("the first dump", lambda: list(self.archive.glob("*/*.dump")))

    def rush(self) -> None:
        """The seed chooses the moments. A slow machine delays them until every kind of call has succeeded.

        The backup service and PostgreSQL may stall before the disaster, so that either can be ahead of the other."""
        chance = random.Random(f"{self.plan.seed}/drill")
        backup_s, disaster_s = (self.plan.time_s * chance.uniform(*share) for share in ((0.3, 0.5), (0.1, 0.5)))
        self.rush_for(backup_s)
        if not self.has_log:
            self.seen["saved_at"] = self.history.now()
            self.ctl("snapshot", "save", self.snapshot)
            self.seen["backup_index"] = self.ctl("snapshot", "inspect", self.snapshot)["index"]
        elif chance.random() < 0.7:
            self.note("the backup service stalls")
            self.service.pause()
        self.rush_for(disaster_s)
        if self.has_postgres and chance.random() < 0.5:
            self.note("PostgreSQL stalls")
            self.stand.postgres.pause()
            self.wait_until(self.elapsed() + chance.uniform(0.1, 1.0))

    def rush_for(self, seconds: float) -> None:
        since, end = self.history.now(), self.elapsed() + seconds
        self.wait("every kind of call succeeds", lambda: all(self.load.answered(op, since, "OK") for op in drill_rush.OPS))
        self.wait_until(end)

    # ---- the disaster ----

    def destroy(self) -> None:
        stand = self.stand
        self.history.fault("disaster", "all", "start", survives=self.plan.survives)
        self.count += 1
        for part in (*stand.nodes, self.service):
            part.signal(signal.SIGKILL)
        self.load.staff_stopping.set()
        for part in (*stand.nodes, self.service):
            part.kill()
        for node in stand.nodes:
            shutil.rmtree(node.dir)
        if self.has_log:
            self.seen["backup_index"] = last_archived_index(self.archive / stand.id)
        self.seen.update(self.read_database() if self.has_postgres else self.lose_database())
        # From here on, every answer comes from the restored cluster.
        self.load.threads[0].join()
        calls = set(self.history.open)
        self.wait("the calls to the old cluster return", lambda: not calls & set(self.history.open))
        self.seen["destroyed_at"] = self.history.now()

    def read_database(self) -> dict[str, Any]:
        url = self.stand.postgres.url
        self.stand.postgres.resume()
        self.wait("PostgreSQL ends the sessions of the nodes", lambda: not collect.psql(url, SESSIONS_SQL))
        return {"events": [json.loads(line) for line in collect.psql(url, EVENTS_SQL).splitlines()],
                "denied": collect.psql(url, DENIED_SQL).split()}

    def lose_database(self) -> dict[str, Any]:
        """Only the continuous backup can fill a new server. Without it, the new nodes get no database."""
        server = self.stand.postgres.primary
        server.kill()
        shutil.rmtree(server.dir)
        if self.has_log:
            server.make()
            server.start()
        else:
            self.stand.node_options = [word for word in self.stand.node_options if word not in self.database]
            self.database = ["--no-postgres"]
        return {"events": [], "denied": []}

    # ---- the administrator's steps ----

    def restore(self) -> None:
        stand = self.stand
        if self.has_log:
            self.ctl("backup", "restore", self.archive, self.snapshot, *self.database)
        stand.id = str(uuid.uuid4())
        members = [word for node in stand.nodes for word in ("--member", node.member())]
        gap: list[object] = []
        for node in stand.nodes:
            restored = self.ctl("snapshot", "restore", self.snapshot, "--data-dir", node.dir, "--id", node.id,
                                "--cluster-id", stand.id, *members, *gap)
            if "index_gap" in restored:  # Release 0.7.0 has none.
                gap = ["--index-gap", restored["index_gap"]]
            node.start()
        stand.wait_ready()
        self.wait_for_buyers("ON_HOLD", "OK")

    def settle_losses(self) -> None:
        if self.has_log or self.has_postgres:
            self.ctl("persist", "adopt", self.snapshot, "--cluster-id", self.stand.id, "--yes", *self.database)
        listed = self.stand.ctl("cluster", "resume", "--dry-run", "-o", "json", *self.database)
        self.seen.update(losses=json.loads(listed.stdout), warning=listed.stderr)
        self.shell([row["command"] for row in self.seen["losses"] if row["command"] is not None])
        items = self.stand.stage.items
        self.seen["settled"] = {
            "orders": items("/v1/orders"), "payments": items("/v1/payments?state=to_return"), "denylist": items("/v1/denylist"),
            "offers": self.ctl("sale", "get", drill_rush.RUSH)["offers"]}

    def resume(self) -> None:
        self.wait_for_buyers("ON_HOLD", "OK")
        self.seen["resumed_at"] = self.history.now()
        self.ctl("cluster", "resume", "--yes", *self.database)
        self.history.fault("disaster", "all", "end")
        self.wait_for_buyers("OK", "SALE_PAUSED")
        self.seen["resumed"] = True

    def collect(self) -> None:
        """Once no reservation of the rush is left to expire, the crowd buys the rest."""
        if "resumed" not in self.seen:
            return
        self.enter("collect")
        for sale in (drill_rush.RUSH, drill_rush.QUEUE):
            self.ctl("sale", "close", sale, "--yes")
        self.wait("the last reservations expire", lambda: not any(sku["reserved"] for sku in self.ctl("sku", "list")))
        self.load.buy_the_rest(lambda sku: self.ctl("sku", "get", sku)["available"])
        audit = self.stand.ctl("audit", *self.database, status=None)
        self.seen.update(orders=self.stand.stage.items("/v1/orders"),
                         audit={"status": audit.returncode, "output": audit.stdout + audit.stderr})
        write_json(self.out / "final.json", self.seen)

    # ---- helpers ----

    def ctl(self, *words: object) -> Any:
        return json.loads(self.stand.ctl(*words, "-o", "json").stdout)

    def shell(self, commands: list[str]) -> None:
        """They share one shell, because an exchange passes the id of its new order on to the next."""
        stand = self.stand
        environment = {"PATH": f"{stand.holdfastctl.parent}:{os.defpath}", "HOLDFAST_ENDPOINTS": ",".join(stand.endpoints()),
                       "HOLDFAST_CLUSTER_KEY_FILE": stand.link_keys.admin()}
        script = self.stand.path("losses.sh")
        pathlib.Path(script).write_text("".join(f"{command}\n" for command in commands), encoding="utf-8")
        done = subprocess.run(["sh", "-ev", script], env=environment, capture_output=True, text=True,
                              timeout=60 + 10 * len(commands), stdin=subprocess.DEVNULL, check=False)
        if done.returncode != 0:
            self.problem(f"a listed command failed: {done.stderr.strip()[-2000:]}")

    def wait(self, what: str, condition: Callable[[], object]) -> None:
        self.show()
        self.stand.wait(what, condition)

    def wait_for_buyers(self, *codes: str) -> None:
        since = self.history.now()
        self.wait(f"an order and a payment get {' or '.join(codes)}",
                  lambda: all(self.load.answered(op, since, *codes) for op in ("place", "pay")))
