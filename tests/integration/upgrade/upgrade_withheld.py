#!/usr/bin/env python3
"""Withheld units and lists of losses of release 0.6.0 keep their meaning in data format 9.

Usage: upgrade_withheld.py BUILD [TEST …]
"""
import contextlib
import json
import pathlib
import subprocess

import harness
from cluster import Cluster
from clusters.earlier import replace_gateway
from clusters.persisting import DatabaseCopy, cluster_with_postgres, persister, wait_persisted
from earlier_build import PROGRAMS, build_of
from holdfastctl import REFUSED, USAGE
from private_pg import PrivatePostgres, program, psql
from skips import require_postgres
from upgrade_rolling import replace

BUILD = harness.build()
OLD = build_of("23f6113c", BUILD)
RAISE = ("cluster", "format", "raise", "--to", 9, "--yes")
MANY = 4200  # In two shards, these SKUs need a second page of the ledger, and several batches.


def place(cluster, user, sku, quantity):
    return cluster.ctl_json("order", "place", sku, "--user", user, "--line", f"{sku}={quantity}")["id"]


@contextlib.contextmanager
def restored(build, nodes):
    """Yields a cluster on hold, its database's option, and the IDs of the lost orders: 2 and 3 units of A, and 4 pre-orders
    of B, which has 1 unit. The database is not adopted yet."""
    require_postgres()
    with PrivatePostgres() as server:
        postgres = ["--postgres-url", server.migrated_database(build)]
        options = [*postgres, "--shards", "2", "--skus-max", "5000"]
        with Cluster(build, nodes=1, node_options=options) as first:
            first.shop("A", "A", units=10)
            first.shop("B", "B", units=1)
            first.ctl("sale", "put", "B", "--offer", "B=250,oversell=5")
            cluster = Cluster(build, nodes=nodes, node_options=options)
            cluster.backup = cluster.path("backup")
            first.ctl("snapshot", "save", cluster.backup)
            lost = [place(first, "ann", "A", 2), place(first, "bob", "A", 3), place(first, "cy", "B", 4)]
            first.ctl("audit", *postgres, "--wait", "60s")
        try:
            cluster.restore(cluster.backup)
            cluster.start_all()
            yield cluster, postgres, lost
        finally:
            assert cluster.close() == []


@contextlib.contextmanager
def old_tool(cluster):
    today, cluster.holdfastctl = cluster.holdfastctl, OLD / PROGRAMS[2]
    yield
    cluster.holdfastctl = today


@contextlib.contextmanager
def locked_ledger(url):
    command = [program("psql"), "-X", "-q", "-d", url]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True) as lock:
        print("BEGIN; LOCK holdfast.stock_changes;\n\\echo locked", file=lock.stdin, flush=True)
        assert lock.stdout.readline() == "locked\n"
        yield


def figures(cluster):
    skus = cluster.ctl_json("sku", "list", "--all")
    return {sku["id"]: (sku["available"], sku["received"], sku["withheld"]) for sku in skus}


def count(cluster, key, sku, units):
    counted = cluster.stage.expect(201, "POST", f"/v1/skus/{sku}/count", {"counted": units}, who="admin", listener="admin",
                                   key=key).json
    return counted["change"], counted.get("held_back")


def withhold_many(cluster):
    """Writes the ledger entries with which a restore records the lost orders of a catalogue."""
    stock = pathlib.Path(cluster.path("stock.csv"))
    stock.write_text("sku,received\n" + "".join(f"sku-{n},0\n" for n in range(MANY)))
    cluster.ctl("sku", "import", stock)
    counts = [{"key": f"record-{n}", "sku": f"sku-{n}", "counted": 0, "unshipped": 0, "sold": 0,
               "reason": f"{n + 1} held back for lost orders at 2027-01-04T12:00:00.000Z"} for n in range(MANY)]
    for first in range(0, MANY, 300):
        results = cluster.stage.expect(200, "POST", "/v1/stock/counts", {"counts": counts[first:first + 300]}, who="admin",
                                       listener="admin").json["results"]
        assert {result["status"] for result in results} == {201}, results


def test_a_raise_imports_the_withheld_units():
    with restored(OLD, nodes=3) as (cluster, postgres, lost):
        losses = cluster.ctl_json("persist", "adopt", cluster.backup, "--cluster-id", cluster.id, "--yes", *postgres)["losses"]
        saved = pathlib.Path(cluster.path("losses.json"))
        saved.write_text(json.dumps(losses))
        cluster.holdfastctl = BUILD / PROGRAMS[2]
        for node in cluster.nodes:
            replace(cluster, node, BUILD)
        cluster.ctl("migrate", "up", *postgres)
        cluster.ctl(*RAISE, status=REFUSED, says="on hold")
        with old_tool(cluster):
            cluster.ctl("cluster", "resume", "--yes", *postgres)
        withhold_many(cluster)
        release = ("sku", "adjust", "B", "+1", "--reason", f"lost order {lost[2]}", "--idempotency-key")
        cluster.ctl(*release, "before")
        assert count(cluster, "before", "A", 10) == (0, 5)
        cluster.ctl("audit", *postgres, "--wait", "60s")
        before = figures(cluster)
        assert (before["A"], before["B"]) == ((5, 5, 0), (-2, -2, 0))

        # The import is held up, so that a release and a change of leader happen in the middle of it.
        with locked_ledger(postgres[1]):
            cluster.ctl(*RAISE)
            cluster.wait("the import", lambda: psql(postgres[1], "SELECT 1 FROM pg_locks WHERE NOT granted"))
            assert figures(cluster) == before
            cluster.ctl("member", "move-leader", "--yes")
            cluster.wait_ready()
            cluster.ctl(*release, "during")
        cluster.wait("the figures", lambda: cluster.ctl_json("sku", "get", "A")["withheld"] > 0)
        expected = {"A": (5, 5, 5), "B": (-1, -1, 2), **{f"sku-{n}": (0, 0, n + 1) for n in range(MANY)}}
        wrong = figures(cluster).items() ^ expected.items()
        assert not wrong, sorted(wrong)[:20]

        cluster.ctl(*release, "before")  # A retry changes nothing.
        cluster.ctl("cluster", "apply-losses", saved, "--release", lost[0], "--yes", *postgres)
        with old_tool(cluster):
            cluster.ctl("sku", "count", "A", 10, says="count as sold: 3")
        assert count(cluster, "old-gateway", "A", 10) == (0, 3)
        replace_gateway(cluster, BUILD)
        cluster.stage.wait_ready()
        assert count(cluster, "new-gateway", "A", 10) == (0, 3)
        after = figures(cluster)
        assert (after["A"], after["B"]) == ((7, 7, 3), (-1, -1, 2))
        cluster.ctl("audit", *postgres, "--wait", "60s")


def test_the_old_tool_settles_a_restore_in_format_9():
    with restored(BUILD, nodes=1) as (cluster, postgres, lost):
        cluster.node(1).kill()  # So that today's tool only adopts the database.
        cluster.ctl("persist", "adopt", cluster.backup, "--cluster-id", cluster.id, "--yes", "--timeout", "1s", *postgres,
                    says="not settled")
        cluster.node(1).start()
        cluster.wait_ready()
        assert figures(cluster) == {"A": (10, 10, 0), "B": (1, 1, 0)}
        with old_tool(cluster):
            saved = pathlib.Path(cluster.path("losses.json"))
            saved.write_text(cluster.ctl("cluster", "resume", "--yes", "-o", "json", *postgres).stdout)
            cluster.ctl("cluster", "apply-losses", saved, "--release", lost[1], "--yes", *postgres)
        assert figures(cluster) == {"A": (8, 8, 2), "B": (-3, -3, 4)}
        cluster.ctl("audit", *postgres, "--wait", "60s")


def test_the_old_tool_is_refused_an_outdated_order():
    require_postgres()
    with cluster_with_postgres(BUILD, "--idempotency-retention", "1s") as (cluster, server, url):
        cluster.stage.put_sku("mug", 2)
        cluster.ctl("sale", "put", "shop", "--catalogue", "--currency", "EUR")

        def sell():
            order = cluster.ctl_json("order", "place", "shop", "--user", "guest", "--line", "mug")["id"]
            cluster.ctl("order", "pay", order)
            wait_persisted(cluster)
            return order
        old = sell()
        copy = DatabaseCopy(server, "shop", "saved")
        sell()
        cluster.wait("orders leave memory", lambda: cluster.node(1).status()["orders"] == 0)
        copy.restore()
        cluster.wait("the leader sees the gap", lambda: "lacks events" in persister(cluster)["error"])
        cluster.ctl("persist", "accept-loss", "--postgres-url", url, "--yes")
        cluster.wait("archived orders can be read", lambda: cluster.ctl_succeeds("order", "get", old))
        with old_tool(cluster):
            cluster.ctl("order", "refund", old, "--restock", status=USAGE, says="INVALID_REQUEST")


if __name__ == "__main__":
    harness.run_tests(globals())
