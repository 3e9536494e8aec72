"""PostgreSQL that dies, hangs, refuses, locks, or comes back as a standby that is behind. Orders go on meanwhile; the
persister catches up, and never writes over a hole."""
import os
import shutil
import subprocess
import time

import postgres
import postgres_server

from . import NODE_TARGETS, Fault, Param, kind
from .processes import Kill, Pause

BEHIND_S = 10  # for somebody to write


class PostgresFault(Fault):
    targets = ("pg",)
    needs = ("postgres",)

    @property
    def server(self):
        return self.stand.postgres.primary


@kind
class PgKill(PostgresFault, Kill):
    kind = "pg-kill"
    doc = "Sends SIGKILL to every process of the server. Healing restarts it, and it runs recovery."


@kind
class PgFreeze(PostgresFault, Pause):
    kind = "pg-freeze"
    doc = "Sends SIGSTOP to every process of the server, so sessions hang. Healing resumes the processes."


@kind
class PgRefuse(PostgresFault):
    kind = "pg-refuse"
    doc = "Terminates all sessions and refuses new ones (pg_hba.conf)."

    def act(self):
        self.server.set_access(postgres.CLOSED)
        self.stand.wait("PostgreSQL refuses", self.refuses)
        self.server.query(f"SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity "
                          f"WHERE backend_type = 'client backend' AND usename <> '{postgres.TOOL}'")

    def refuses(self):
        return self.server.run("psql", "-X", "-h", self.server.dir, "-U", "postgres", "-d", "postgres", "-c", "SELECT 1",
                               check=False).returncode != 0

    def undo(self):
        self.server.set_access(postgres.OPEN)


@kind
class PgCut(Fault):
    kind = "pg-cut"
    doc = ("Cuts only the targets off from PostgreSQL. If the leader is cut off, a node that can write must take over before the "
           "backlog is full.")
    targets = (*NODE_TARGETS, "relay", "rID")
    needs = ("postgres", "pg-proxies")
    params = (Param("shape", str, "refuse", "refuse: connections break and new ones are refused; hang: nothing is answered",
                    ("refuse", "hang")),)
    on_request = True

    def act(self):
        for proxy in (self.stand.pg_proxies[name] for name in self.victims):
            if self.shape == "hang":
                proxy.pause()
            else:
                proxy.kill()

    def undo(self):
        for proxy in (self.stand.pg_proxies[name] for name in self.victims):
            if proxy.running():
                proxy.resume()
            else:
                proxy.start()


@kind
class PgLock(PostgresFault):
    kind = "pg-lock"
    doc = "Another session locks a table (ACCESS EXCLUSIVE), as a careless migration would."
    params = (Param("table", str, "outbox", "table in the schema holdfast", ("outbox", "orders", "watermark")),)
    NAME = "holdfast-chaos-lock"

    def act(self):
        sql = f"BEGIN; LOCK TABLE holdfast.{self.table} IN ACCESS EXCLUSIVE MODE; SELECT pg_sleep(86400)"
        session = self.stand.helper("pg-lock")
        session.spawn(postgres_server.command("psql", *self.server.psql_words(self.NAME), "-c", sql))
        # A request that waits, for example for the transaction of a paused leader, already blocks all later ones.
        self.stand.wait("the lock is held or awaited", lambda: self.server.query(
            f"SELECT 1 FROM pg_stat_activity WHERE application_name = '{self.NAME}' AND wait_event IN ('PgSleep', 'relation')"))

    def undo(self):
        self.stand.helper("pg-lock").kill()
        if self.server.running():  # it sleeps, and would not see that nobody is there any more
            self.server.query(f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity "
                              f"WHERE application_name = '{self.NAME}'", check=False, timeout=10)


def has_all(one: dict[int, int], other: dict[int, int]) -> bool:
    """Whether a server with these watermarks has every event that the other one has."""
    return all(one.get(shard, 0) >= sequence for shard, sequence in other.items())


@kind
class PgFailover(PostgresFault):
    kind = "pg-failover"
    doc = ("Stops replication for a while, kills the primary and promotes the standby, which lacks the latest writes. The nodes "
           "log this, and write the missing data again as far as they still have it. Healing makes the server with all data the "
           "primary (the new one, or the old one if data is still missing), and the other its standby.")
    needs = ("standby",)
    params = (Param("behind_ms", int, 1000, "how long replication is stopped; extended by a few seconds at most, until something "
                                            "was written"),)

    def act(self):
        pg = self.stand.postgres
        old, new = pg.primary, pg.standby
        self.data["old"] = old.name
        self.save()
        new.query("ALTER SYSTEM SET primary_conninfo = ''")
        new.query("SELECT pg_reload_conf()")
        self.stand.wait("replication has stopped", lambda: not new.query("SELECT 1 FROM pg_stat_wal_receiver"))
        begun, last = time.monotonic(), self.watermarks(new)
        while time.monotonic() - begun < self.behind_ms / 1000 or \
                self.behind_ms and self.watermarks(old) == last and time.monotonic() - begun < BEHIND_S:
            time.sleep(0.05)
        self.data["behind"] = self.watermarks(old) != last  # false: nobody wrote, it lacks nothing
        old.kill()
        new.query("SELECT pg_promote()")
        self.stand.wait("the standby is promoted", lambda: not new.is_standby())
        pg.set_primary(new)

    def undo(self):
        pg = self.stand.postgres
        old = pg.servers[self.data.get("old", pg.primary.name)]
        other = pg.servers["b" if old.name == "a" else "a"]
        best = old
        if other.running() and not other.is_standby():  # promoted
            old.kill()
            old.start(hidden=True)  # where no node looks: two that can be written must not be seen
            here, there = (self.watermarks(s, hidden) for s, hidden in ((old, True), (other, False)))
            old.stop()
            if not has_all(here, there):
                best = other
                self.stand.wait("the nodes have written again what the new server lacked",
                                lambda: has_all(self.watermarks(other), here))
        worse = other if best is old else old
        worse.kill()
        if not best.running():
            best.start()
        pg.set_primary(best)
        pg.make_standby()

    @staticmethod
    def watermarks(server, hidden=False):
        return {int(s): int(n) for s, n in server.query("SELECT shard, sequence FROM holdfast.watermark", hidden=hidden)}


@kind
class PgRollback(PostgresFault):
    kind = "pg-rollback"
    doc = ("Copies the files of the server, which keeps running. Healing puts the copy back, so PostgreSQL forgets everything in "
           "between. If the nodes no longer have those events, healing also runs `holdfastctl persist accept-loss`.")
    on_request = True
    delays = True

    @property
    def copy(self) -> str:
        return f"{self.server.data}.copy-{self.id}"

    def act(self) -> None:
        self.stand.postgres.pause()  # The copy must be of one moment, as a snapshot is.
        subprocess.run(["cp", "--archive", self.server.data, self.copy], check=True)
        os.unlink(f"{self.copy}/postmaster.pid")
        self.stand.postgres.resume()
        self.data["copied"] = True

    def undo(self) -> None:
        pg = self.stand.postgres
        if not self.data.get("copied") or not os.path.isdir(self.copy):
            shutil.rmtree(self.copy, ignore_errors=True)
            pg.resume()
            super().undo()
            return
        written = PgFailover.watermarks(self.server) if self.server.running() else {}
        pg.kill()
        shutil.rmtree(self.server.data, ignore_errors=True)
        os.rename(self.copy, self.server.data)
        pg.start()
        if pg.with_standby:
            pg.make_standby()

        def is_repaired() -> bool:
            return has_all(PgFailover.watermarks(self.server), written)
        self.stand.wait("the nodes repair the loss or report it", lambda: is_repaired() or self.is_reported())
        if not is_repaired():
            self.stand.ctl("persist", "accept-loss", "--postgres-url", pg.url, "--confirm", "loss")

    def is_reported(self) -> bool:
        done = self.stand.ctl("persist", "status", status=None)
        return "lacks events that were acknowledged" in done.stdout + done.stderr
