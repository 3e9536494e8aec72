#!/usr/bin/env python3
"""The checkout service's database in the backup and in `holdfastctl recover --dir`, with the service's schema.
tests/integration/setup/lost_checkout.py has the service itself, on a host with systemd.

Usage: recover_checkout.py BUILD
"""
import contextlib
import hashlib
import json
import os
import shutil
import signal
import subprocess
import tempfile

import harness
import own_network
from clients.times import unix_time
from holdfastctl import FAILURE, USAGE, clean_environment
from private_pg import PrivatePostgres, program, psql
from processes import wait
from recover import PLAIN, Shop, damaged_copy
from skips import require_postgres

MIGRATIONS = sorted(harness.ROOT.glob("integrations/checkout/src/schema/*-*.ts"), key=lambda file: int(file.name.split("-")[0]))
SCHEMA = ";".join(file.read_text(encoding="utf-8").split("`")[-2] for file in MIGRATIONS)
# How a dump of pg_dump 18.6 begins.
HEADER_18 = (bytes.fromhex("5047444d50 011000 040801 01"
                           "0011000000 002f000000 0016000000 0001000000 0000000000 007f000000 0000000000")
             + b"\0\x04\0\0\0shop\0\x1e\0\0\x0015.18 (Debian 15.18-0+deb12u1)\0\x04\0\0\x0018.6\0")


def time_ms(dump):
    return int(dump.name.split("-")[1])


def dumps(backup):
    return sorted(backup.glob("checkout/*.dump"))


class Checkout:
    def __init__(self, server):
        self.server, self.shop = server, Shop(server, "shop")
        self.host = self.shop.set_up()
        server.sql("CREATE ROLE service LOGIN; CREATE ROLE reader LOGIN")
        self.empty()

    def url(self, role="service"):
        return f"postgresql://{role}@/checkout?host={self.server.dir}"

    def sql(self, statement):
        return psql(self.url(), statement)

    def configure(self, url):
        self.host.append("backup.conf", f"HOLDFAST_CHECKOUT_POSTGRES_URL={url}")

    def empty(self):
        self.server.sql("DROP DATABASE IF EXISTS checkout WITH (FORCE)")
        self.server.sql("CREATE DATABASE checkout OWNER service")

    def migrate(self):
        self.sql(f"""CREATE SCHEMA checkout; {SCHEMA};
            GRANT USAGE ON SCHEMA checkout TO reader; GRANT SELECT ON ALL TABLES IN SCHEMA checkout TO reader;
            GRANT SELECT ON ALL SEQUENCES IN SCHEMA checkout TO reader""")

    def sign_in(self, name):
        self.sql(f"INSERT INTO checkout.buyers VALUES ('{name}', '{name}@buyer.example', 'en')")

    def buyers(self):
        return self.sql("SELECT user_id FROM checkout.buyers ORDER BY 1").split()

    def await_state(self, state):
        wait(f"the backup is {state}", lambda: self.host.ctl_json("status", status=None)["backup_state"] == state)

    def await_sessions(self, condition, count):
        wait(condition, lambda: self.server.sql(f"SELECT count(*) FROM pg_stat_activity WHERE {condition}") == str(count))

    @contextlib.contextmanager
    def session(self, name, statement=""):
        """An open transaction of a program with this name."""
        with subprocess.Popen([program("psql"), "-Xq", f"{self.url()}&application_name={name}"], stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE, text=True, env=clean_environment()) as process:
            print(f"BEGIN; {statement}; SELECT 'begun';", file=process.stdin, flush=True)
            assert any("begun" in line for line in process.stdout)
            yield
        self.await_sessions(f"application_name = '{name}'", 0)


def check_dumps(checkout):
    """With a role that can only read. Returns a copy of the backup."""
    host, directory = checkout.host, checkout.host.dir / "backup"
    host.ctl("backup", "run", "unused", "--checkout-postgres-url", "postgresql://[", status=USAGE, says="--checkout-postgres-url")
    original = (host.dir / "backup.conf").read_text()
    (host.dir / "backup.conf").write_text(original.replace("--keep 7d", "--keep 7d --snapshot-every 10s"))
    checkout.configure(checkout.url("reader"))
    checkout.migrate()
    checkout.sign_in("ada")
    with host.running():
        wait("two dumps", lambda: len(dumps(directory)) >= 2)
        wait("holdfast's own dump", lambda: list(directory.glob("*/*-main.dump")))
    (host.dir / "backup.conf").write_text(original)
    checkout.configure(checkout.url("reader"))

    checkout.sign_in("bö")
    checkout.sql("ALTER SCHEMA checkout RENAME TO away")
    checkout.migrate()
    before = dumps(directory)
    unfinished = before[0].with_suffix(".dump.part")
    unfinished.touch()
    with host.running():
        checkout.await_state("incomplete")
        assert "the backup has no recent dump" in host.ctl("check", "--config", host.dir / "node.ini", status=None).stdout
        assert dumps(directory) == before, "a new, empty database displaces the real one"
        checkout.sql("DROP SCHEMA checkout CASCADE; ALTER SCHEMA away RENAME TO checkout")
        checkout.await_state("ok")
        backup = host.copy_backup("copy")
    assert not unfinished.exists()
    assert not any(path.stat().st_mode & 0o077 for path in [directory / "checkout", *directory.glob("checkout/*")])
    PLAIN.ctl("backup", "verify", backup)
    PLAIN.ctl("backup", "verify", damaged_copy(backup, dumps(backup)[0].name), status=FAILURE, says="recorded checksum")
    return backup


def check_refusals(checkout, backup):
    checkout.server.sql("DROP DATABASE checkout WITH (FORCE)")
    checkout.shop.refuses(backup, "cannot restore the checkout service's database")
    checkout.empty()
    checkout.shop.refuses(backup, "the role reader may not create the schema")
    checkout.configure(checkout.url())
    checkout.migrate()
    with checkout.session("holdfast-checkout"):
        checkout.shop.refuses(backup, "the service is running on an empty database")
    plan = checkout.host.recover(next(backup.glob("*-*")), "--dry-run")
    assert any("min old), unless it has survived" in step["action"] for step in plan), plan
    assert checkout.buyers() == []


def check_old_pg_restore(checkout, backup, pattern):
    """For one attempt, these dumps have versions that no installed pg_restore reads."""
    header = HEADER_18.replace(b"PGDMP\x01\x10", b"PGDMP\x01\x63").replace(b"18.6", b"99.6")
    originals = {path: path.read_bytes() for path in backup.glob(pattern + "*")}
    for dump in backup.glob(pattern):
        dump.write_bytes(header)
        dump.with_suffix(".dump.sha256").write_text(f"{hashlib.sha256(header).hexdigest()}  {dump.name}\n")
    said = PLAIN.ctl(*checkout.host.words(backup), status=FAILURE).stderr
    assert "written by pg_dump 99, but pg_restore has version" in said and "The server has" not in said, said
    for path, content in originals.items():
        path.write_bytes(content)


def check_interruption(checkout, backup):
    """An uncommitted schema of the same name stops pg_restore, until it is killed with recover."""
    checkout.empty()
    with checkout.session("obstacle", "CREATE SCHEMA checkout"), subprocess.Popen(
            [PLAIN.holdfastctl, *checkout.host.words(backup)], env=clean_environment(), start_new_session=True) as process:
        try:
            checkout.await_sessions("datname = 'checkout' AND wait_event_type = 'Lock'", 1)
            assert checkout.sql("SELECT pg_try_advisory_lock(hashtextextended('checkout schema', 0))") == "f"
        finally:
            os.killpg(process.pid, signal.SIGKILL)
    checkout.migrate()  # The service starts meanwhile.
    check_restored(checkout, backup, dumps(backup)[-1], ["ada", "bö"])


def check_restored(checkout, backup, dump, buyers):
    done = PLAIN.ctl(*checkout.host.words(backup), "-o", "json")
    for advice in ("min old).", "restart the checkout service", "must begin with pi_", "Mark them as shipped", "caught up"):
        assert advice in done.stderr, done.stderr
    result = json.loads(done.stdout)["checkout"]
    assert result["state"] == "restored" and round(unix_time(result["time"]) * 1000) == time_ms(dump), result
    assert checkout.buyers() == buyers


def check_left_alone(checkout, backup, says, state="not_restored"):
    before = checkout.server.dump(checkout.url())
    assert checkout.host.recover(backup, says=says)["checkout"] == {"state": state, "time": None}
    assert checkout.server.dump(checkout.url()) == before


def check_repetitions(checkout, backup):
    """While the cluster is on hold."""
    *_, previous, newest = dumps(backup)
    checkout.sign_in("cy")
    check_restored(checkout, backup, newest, ["ada", "bö", "cy"])
    checkout.empty()
    checkout.migrate()
    checkout.sign_in("di")
    check_left_alone(checkout, backup, "not the one that was backed up")
    checkout.sql("ALTER SCHEMA checkout RENAME TO checkout_old")
    checkout.configure("")
    check_left_alone(checkout, backup, "backup.conf does not set")
    checkout.configure(checkout.url("postgres"))  # The tables must still belong to the service.
    shutil.move(backup / "checkout", "away")
    check_left_alone(checkout, backup, "no intact dump")
    shutil.move("away", backup / "checkout")
    check_old_pg_restore(checkout, backup, "checkout/*.dump")
    os.truncate(newest, 100)
    check_restored(checkout, backup, previous, ["ada"])


def main():
    require_postgres()
    with PrivatePostgres() as server, tempfile.TemporaryDirectory(dir="/var/tmp") as folder, contextlib.chdir(folder):
        checkout = Checkout(server)
        backup = check_dumps(checkout)
        export = checkout.host.export("export")
        checkout.sign_in("late")
        check_left_alone(checkout, backup, "has survived, and was not changed", "unchanged")
        checkout.host.replace(export)
        checkout.shop.lose_database()
        check_refusals(checkout, backup)
        check_old_pg_restore(checkout, backup, "*/*-main.dump")
        check_interruption(checkout, backup)
        with checkout.host.running():
            check_repetitions(checkout, backup)


if __name__ == "__main__":
    own_network.enter_or_skip()  # the ports are fixed
    main()
