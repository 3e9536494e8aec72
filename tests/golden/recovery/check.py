#!/usr/bin/env python3
"""The current programs alone finish every recovery that record.py has recorded with an earlier release: ../README.md.

Usage: check.py BUILD [RECORDING...] [CASE...]      RECORDING: a folder beside this file, such as format8-23f6113c

The nodes run two hours after the recording. Every payment deadline has then passed, so a hold that was lost shows as
expired orders.
"""
import contextlib
import functools
import json
import pathlib
import subprocess
import sys

import harness
import own_network
from holdfastctl import REFUSED, UNREACHABLE
from private_pg import PrivatePostgres, program, psql
from recording import HERE, RecordedCluster, Recording
from shop_figures import MANY, read_figures

BUILD = harness.build()
SERVED = 9  # the format to which a leader raises older data
LOST_UNITS = {"lost-paid": ("mug", 2), "lost-unpaid": ("mug", 3), "lost-preorder": ("preorder", 4)}


def expect_figures(c, recording, stage):
    """The cluster reports what the old programs reported at that stage. Its SKUs may have further figures."""
    now, then = read_figures(c, recording.orders), dict(recording.stages[stage])
    del then["cluster_id"]
    now["skus"] = {name: {field: sku[field] for field in then["skus"].get(name, sku)} for name, sku in now["skus"].items()}
    assert now == then, f"{now}\nwas {then}"


def expect_hold(c, recording, stage):
    assert c.ctl_json("cluster", "format")["format"] == SERVED
    c.ctl("order", "place", "mugs", "--user", "early", "--line", "mug", status=REFUSED, says="has not resumed")
    index = c.node(1).status()["applied_index"]
    c.ctl("endpoint", "hash")  # A further batch, in which orders would expire.
    assert c.node(1).status()["applied_index"] > index
    expect_figures(c, recording, stage)


def expect_hold_without_postgres(recording, server, stage):
    """The raise needs no database. The second start reads the raise from the log."""
    with RecordedCluster(BUILD, recording, f"host={server.dir}/nowhere dbname=shop", stage) as c:
        expect_hold(c, recording, stage)
        c.node(1).kill()
        c.node(1).start()
        c.wait_ready()
        expect_hold(c, recording, stage)


def save_losses(c):
    path = pathlib.Path(c.path("losses.json"))
    path.write_text(c.ctl("cluster", "resume", "--dry-run", "-o", "json").stdout)
    return path


def sku(c, name):
    return c.ctl_json("sku", "get", name)


def expect_exactly(c, sale, name, units):
    """The sale sells this many units of the SKU, and no more."""
    place = ("order", "place", sale, "--user", "newcomer", "--line")
    assert c.ctl_json(*place, f"{name}={units + 1}", status=REFUSED)["code"] == "SOLD_OUT"
    c.ctl("order", "pay", c.ctl_json(*place, f"{name}={units}")["order_id"])


def wait_for_expiry(c, recording):
    """After the hold, overdue orders expire, and the waiting line gets the seat."""
    def is_over():
        now = read_figures(c, recording.orders)
        return now["waiter"] != "waiting" and all(order["status"] != "pending_payment" for order in now["orders"].values())
    c.wait("the overdue orders expire", is_over)
    assert read_figures(c, recording.orders)["waiter"] == ("ordered" if "holder" in recording.orders else None)


def expect_sales(c, mugs):
    expect_exactly(c, "mugs", "mug", mugs)
    c.ctl("audit", "--wait", "60s")


def expect_settled(c, recording, shortfall=False):
    """During the hold, the cluster has what the old one had in the end, except that lost orders are withheld units.

    shortfall: the old programs could take only the one pre-ordered unit off sale that was in stock."""
    now, lost = read_figures(c, recording.orders), recording.stages["lost"]
    assert now["orders"] == {buyer: order for buyer, order in lost["orders"].items() if buyer not in LOST_UNITS}, now
    assert (now["waiter"], now["denied"]) == (lost["waiter"], lost["denied"]), now
    for name, figures in now["skus"].items():
        withheld = sum(units for lost_sku, units in LOST_UNITS.values() if lost_sku == name)
        available = 0 if shortfall and name == "preorder" else lost["skus"][name]["available"]
        assert (figures["available"], figures.get("withheld", 0)) == (available, withheld), (name, figures)


def expect_allowance_lowered_once(c):
    """The shortfall of 3 units lowers the allowance of 5. A later list starts from the backup's allowance again."""
    (offer,) = c.ctl_json("sale", "get", "preorders")["offers"]
    (row,) = (row for row in c.ctl_json("cluster", "resume", "--dry-run") if row["change"] == "sale.put")
    assert (offer["oversell_allowance"], row["details"]["offers"]) == (2, {"preorder": {"oversell_allowance": 2}}), (offer, row)


def settle_and_sell(c, recording, losses, shortfall=False):
    """The runbook from the list of losses on."""
    for _ in range(2):  # The second run changes nothing.
        c.ctl("cluster", "apply-losses", losses, "--yes")
        expect_settled(c, recording, shortfall)
    if shortfall:
        expect_allowance_lowered_once(c)
    c.ctl("cluster", "resume", "--yes")
    wait_for_expiry(c, recording)
    c.ctl("cluster", "apply-losses", losses, "--release", recording.orders["lost-unpaid"], "--yes")
    assert sku(c, "mug")["withheld"] == 2
    if "lost-preorder" in recording.orders and not shortfall:
        expect_exactly(c, "preorders", "preorder", 2)  # The lost order has 3 of the allowance of 5.
    elif shortfall:
        c.ctl("order", "place", "preorders", "--user", "newcomer", "--line", "preorder", status=REFUSED, says="paused")
    expect_sales(c, mugs=15)  # Of 20, the three paid orders have 5.


def test_snapshot(recording, server):
    """The restore by hand. The nodes start before the database is migrated."""
    snapshot = recording.files / "snapshot"
    c = RecordedCluster(BUILD, recording, recording.database(server, "lost"))
    c.ctl("snapshot", "verify", snapshot)
    c.restore(snapshot)
    with c:
        expect_hold(c, recording, "backup")
        c.ctl("migrate", "up")
        c.ctl("persist", "adopt", snapshot, "--cluster-id", c.id, "--dry-run")
        c.ctl("persist", "adopt", snapshot, "--cluster-id", c.id, "--confirm", c.id)
        settle_and_sell(c, recording, save_losses(c))


def test_backup(recording, server):
    """`recover` with the continuous backup, and a database that is newer."""
    c = RecordedCluster(BUILD, recording, recording.database(server, "lost"))
    c.ctl("backup", "verify", recording.files / "backup")
    c.recover(recording)
    with c:
        settle_and_sell(c, recording, save_losses(c))


def test_backup_alone(recording, server):
    """PostgreSQL is lost too. The orders of the log tail reach the new database from the log."""
    c = RecordedCluster(BUILD, recording, server.database(f"empty-{recording.name}"))
    c.recover(recording)
    with c:
        expect_hold(c, recording, "backup")
        stored = psql(c.url, "SELECT user_id FROM holdfast.orders").split()
        assert sorted(stored) == sorted(recording.stages["backup"]["orders"]), stored
        c.ctl("cluster", "resume", "--yes")
        wait_for_expiry(c, recording)
        expect_sales(c, mugs=18)


@contextlib.contextmanager
def half_settled(recording, server):
    with RecordedCluster(BUILD, recording, recording.database(server, "restore-hold"), "restore-hold") as c:
        expect_hold(c, recording, "restore-hold")
        c.ctl("migrate", "up")
        yield c


def has_shortfall(recording):
    return recording.stages["restore-hold"]["skus"]["preorder"]["available"] == 0


def test_restore_hold(recording, server):
    """The upgrade happens in the middle of a settlement, which continues with a new list of losses."""
    expect_hold_without_postgres(recording, server, "restore-hold")
    with half_settled(recording, server) as c:
        settle_and_sell(c, recording, save_losses(c), has_shortfall(recording))


def test_saved_list(recording, server):
    """The same with the list that the old holdfastctl saved. Lists for `apply-losses` exist from release 0.6.0 on."""
    with half_settled(recording, server) as c:
        losses = pathlib.Path(c.path("losses.json"))
        losses.write_text(recording.losses.read_text())
        settle_and_sell(c, recording, losses)


def test_rollback_hold(recording, server):
    expect_hold_without_postgres(recording, server, "rollback-hold")
    url = recording.database(server, "rollback-hold")
    with RecordedCluster(BUILD, recording, url, "rollback-hold") as c:
        expect_hold(c, recording, "rollback-hold")
        c.ctl("migrate", "up")

        def advises_recovery():
            advice = c.ctl("status", status=None).stderr
            return "holdfastctl recover" in advice and "not yet recorded" not in advice
        c.wait("the advice to recover", advises_recovery)
        c.ctl("cluster", "resume", "--yes", status=REFUSED)
        expect_hold(c, recording, "rollback-hold")
        c.node(1).stop()
        c.wait("the old node has disconnected", lambda: not psql(
            url, "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'holdfast persister'"))
        c.recover(recording)
        c.stage.gateway.stop()  # It still waits for the node's address in the recording.
        c.start_all()
        settle_and_sell(c, recording, save_losses(c))


def test_resumed(recording, server):
    """A cluster that an earlier release restored. Before format 9, only the ledger in PostgreSQL knows its withheld units."""
    with RecordedCluster(BUILD, recording, recording.database(server, "resumed"), "resumed") as c:
        wait_for_expiry(c, recording)
        c.ctl("order", "pay", c.ctl_json("order", "place", "mugs", "--user", "before-the-migration", "--line", "mug")["order_id"])
        c.ctl("migrate", "up")
        c.wait("the withheld units", lambda: sku(c, "mug")["withheld"] > 0)
        preorder = recording.stages["resumed"]["skus"]["preorder"]["available"]
        released = 1 if recording.format == 8 else 0  # record.py has released one pre-ordered unit there.
        figures = {name: (sku(c, name)["available"], sku(c, name)["withheld"]) for name in ("mug", "cap", "preorder")}
        assert figures == {"mug": (11, 5), "cap": (8, 0), "preorder": (preorder, 4 - released)}, figures

        # The shelf has the withheld units and the 4 sold ones, which have not shipped.
        c.ctl("sku", "count", "mug", "--on-hand", 20, "--yes")
        assert (sku(c, "mug")["available"], sku(c, "mug")["withheld"]) == (11, 5)
        (row,) = (row for row in json.loads(recording.losses.read_text()) if row["id"] == recording.orders["lost-unpaid"])
        for _ in range(2):  # The second run changes nothing.
            subprocess.run(["sh", "-ec", row["release_command"]], env=c.shell_environment(), stdout=subprocess.DEVNULL,
                           check=True)
        assert sku(c, "mug")["withheld"] == 2
        expect_sales(c, mugs=14)


@contextlib.contextmanager
def locked_ledger(url):
    command = [program("psql"), "-X", "-q", "-d", url]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as lock:
        print("BEGIN; LOCK holdfast.stock_changes;\n\\echo locked", file=lock.stdin, flush=True)
        assert lock.stdout.readline() == "locked\n"
        yield


def test_interrupted_import(recording, server):
    """The import of many withheld units is held up, so that a new term and a release happen in the middle of it."""
    def all_figures():
        return {row["id"]: (row["available"], row["withheld"]) for row in c.ctl_json("sku", "list", "--all")}

    c = RecordedCluster(BUILD, recording, recording.database(server, "resumed"), "resumed")
    reason = f"lost order {recording.orders['lost-preorder']}"
    release = ("sku", "adjust", "preorder", "+1", "--reason", reason, "--idempotency-key")
    c.ctl("migrate", "up")
    with contextlib.ExitStack() as ledger:
        ledger.enter_context(locked_ledger(c.url))
        with c:
            c.wait("the import", lambda: psql(c.url, "SELECT 1 FROM pg_locks WHERE NOT granted AND mode = 'AccessShareLock'"))
            assert {withheld for _, withheld in all_figures().values()} == {0}
            for count in (("count", "mug", 20), ("count", "mug", "--on-hand", 20), ("import", "-")):
                c.ctl("sku", *count, "--timeout", "2s", stdin="sku,stock\nmug,20\n", status=UNREACHABLE, says="has not yet read")
            c.node(1).kill()
            c.node(1).start()
            c.wait_ready()
            c.ctl(*release, "released-during")
            ledger.close()
            c.wait("the withheld units", lambda: sku(c, "mug")["withheld"] > 0)
            c.ctl(*release, "released-before")  # The old programs ran this, so it changes nothing.
            expected = {"mug": (12, 5), "preorder": (-1, 2), **{f"sku-{n}": (0, n + 1) for n in range(MANY)}}
            wrong = expected.items() - all_figures().items()
            assert not wrong, sorted(wrong)[:20]
            c.ctl("audit", "--wait", "60s")


def applies(case, recording):
    return {
        test_snapshot: True,
        test_saved_list: recording.format >= 8,
        test_rollback_hold: "rollback-hold" in recording.stages,
        test_interrupted_import: recording.format == 8,
    }.get(case, "restore-hold" in recording.stages)


def run(case, recording, server):
    with recording:
        case(recording, server)


def main():
    own_network.enter()  # The recorded data names ports that another program may have here.
    words = sys.argv[2:]
    folders = [HERE / word for word in words if word.startswith("format")] or sorted(HERE.glob("format*-*"))
    tests = harness.tests_of(globals())
    wanted = [tests["test_" + word.removeprefix("test_")] for word in words if not word.startswith("format")] or tests.values()
    with PrivatePostgres() as server:
        harness.run_cases({f"{recording.name} {case.__name__}": functools.partial(run, case, recording, server)
                           for recording in map(Recording, folders) for case in wanted if applies(case, recording)}, names=[])


if __name__ == "__main__":
    main()
