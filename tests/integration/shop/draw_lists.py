#!/usr/bin/env python3
"""The sealed list of a draw after its entries have left memory: it verifies as before, or the route refuses.

Usage: draw_lists.py BUILD [TEST]
"""
import concurrent.futures
import os
import pathlib
import re
import subprocess
import sys

import harness
from clients.metrics import metric
from clients.times import at
from cluster import Cluster
from clusters.persisting import wait_persisted
from private_pg import PrivatePostgres
from skips import require_postgres
from time_jump import DAY_MS, TimeJump

BUILD = harness.build()
GUIDE = (harness.ROOT / "docs/guides/waiting-line.md").read_text(encoding="utf-8")
PAGE = 2048  # entries
PATIENCE_S = 90


def open_draw(c, sale, *options, day=0):
    """It opens after the draw, so a jump over its end leaves no orders."""
    c.stage.put_sku(sale, 2)
    c.ctl("sale", "put", sale, "--offer", f"{sale}=250", "--currency", "EUR", "--allocation", "draw", "--draw-source", "dice",
          "--draws", at(day * 86400 + 3600), "--opens", at(day * 86400 + 3600), "--closes", at(day * 86400 + 7200), *options)


def enter_and_draw(c, sale, count):
    """Returns the IDs of the entries."""
    def enter(first):
        with c.stage.connect("public") as wire:
            return [c.stage.expect(201, "POST", f"/v1/sales/{sale}/entries", {"user_id": f"u{i}", "sku": sale, "quantity": 1},
                                   who="backend", wire=wire).json["entry_id"] for i in range(first, count, 16)]

    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        ids = {entry for part in pool.map(enter, range(16)) for entry in part}
    c.ctl("sale", "put", sale, "--draws", "now")
    c.wait("the draw takes its value", lambda: c.ctl_succeeds("sale", "draw", sale, "4711", "--yes"))
    return ids


def verify(c, sale):
    """Returns the entries by place, as the program of the guide prints them."""
    program = re.search(r"```python\n(# verify_draw.py.*?)```", GUIDE, re.S)[1]
    printed = subprocess.check_output([sys.executable, "-c", program, c.stage.url("public"), sale], text=True, timeout=60)
    return [line.split()[1] for line in printed.splitlines()]


def verify_offline(c, sale):
    """The same with the commands of the guide."""
    commands = re.search(r"```sh\n(curl [^`]*?)holdfastctl sale verify-draw", GUIDE)[1].replace("/launch/", f"/{sale}/")
    subprocess.run(["sh", "-ec", commands], cwd=c.path(""), env={**os.environ, "HOLDFAST_URL": c.stage.url("public")},
                   timeout=60, check=True)
    return [row["entry_id"] for row in c.ctl_json("sale", "verify-draw", c.path("draw.json"), c.path("entries.txt"), "--all")]


def refusal(c, sale):
    answer = c.stage.call("GET", f"/v1/sales/{sale}/draw/entries?consistency=strong")
    return answer.status, answer.code


def wait_forgotten(c):
    c.wait("the entries have left every node's memory",
           lambda: all(metric(node, "holdfast_eligibilities") == 0 for node in c.nodes if node.running()), PATIENCE_S)


def stored(server, url, sale):
    """The sizes of the sale's lists in the database."""
    return [int(size) for size in server.sql(
        f"SELECT sum(length(entry_ids)) / 17 FROM holdfast.draw_lists WHERE sale_id = '{sale}' GROUP BY seal ORDER BY 1",
        url).split()]


def node_role(server, url):
    """Returns the URL of a role with the documented privileges."""
    reference = (harness.ROOT / "docs/reference/sql-schema.md").read_text(encoding="utf-8")
    grants = re.search(r"GRANT USAGE ON SCHEMA holdfast TO holdfastd;[^`]*", reference)[0]
    server.sql("CREATE ROLE holdfastd LOGIN;" + grants, url)
    return f"{url} user=holdfastd"


def test_a_month_later():
    with PrivatePostgres() as server:
        url = server.migrated_database(BUILD)
        with Cluster(BUILD, nodes=3, node_options=["--postgres-url", node_role(server, url), "--shards", "4"]) as c:
            backup = c.start_backup(pathlib.Path(c.path("backup")), "--no-postgres")
            c.wait("the first snapshot", lambda: list(pathlib.Path(c.path("backup")).glob("*/*.snapshot")))
            wait_persisted(c)
            dump = server.dump(url)

            open_draw(c, "lots", "--rehearsal")
            enter_and_draw(c, "lots", 3)
            c.wait("the rehearsal's list is stored", lambda: stored(server, url, "lots") == [3])
            c.ctl("sale", "clear", "lots", "--yes")
            c.ctl("sale", "put", "lots", "--draws", "+1h", "--reset", "rehearsal")
            c.ctl("sale", "resume", "lots")

            # The copy stops after its first page, and the entries wait for it beyond the retention.
            server.sql("ALTER TABLE holdfast.draw_lists ADD CONSTRAINT broken CHECK (entries_before = 0)", url)
            ids = enter_and_draw(c, "lots", PAGE + 5)
            ranks = verify(c, "lots")
            assert set(ranks) == ids
            c.wait("a leader", c.leader).process.wait_for("the entry list of a draw is not being copied to PostgreSQL.*broken")
            assert stored(server, url, "lots") == [3, PAGE]
            TimeJump(BUILD, c).forward(30 * DAY_MS)
            c.ctl("sku", "put", "later")  # the retention ends before this command
            assert verify(c, "lots") == ranks
            assert metric(c.wait("a leader", c.leader), "holdfast_eligibilities") == len(ids)

            # Another leader finishes it.
            c.wait("a leader", c.leader).kill()
            server.sql("ALTER TABLE holdfast.draw_lists DROP CONSTRAINT broken", url)
            wait_forgotten(c)
            assert verify(c, "lots") == ranks and verify_offline(c, "lots") == ranks
            page = c.stage.expect(200, "GET", f"/v1/sales/lots/draw/entries?cursor={PAGE + 3:x}")
            assert page.body.decode().split() == sorted(ids)[-2:] and "link" not in page.headers

            # A restore writes the list to a database from before the draw.
            index = c.wait("a leader", c.leader).status()["applied_index"]
            c.wait("the backup has the newest entry", lambda: any(
                row["to_index"] >= index for row in c.ctl_json("backup", "verify", c.path("backup"), status=None)), PATIENCE_S)
            assert backup.stop() == 0
            restored = server.database("restored")
            server.load(restored, dump)
            c.ctl("backup", "restore", c.path("backup"), c.path("restored.snapshot"), "--postgres-url", restored)
            assert stored(server, restored, "lots") == [len(ids)]

            server.sql("DELETE FROM holdfast.draw_lists WHERE entries_before > 0", url)
            assert refusal(c, "lots") == (410, "DRAW_LIST_GONE")
            server.sql("ALTER SCHEMA holdfast RENAME TO not_restored_yet", url)
            assert refusal(c, "lots") == (503, "ARCHIVE_AWAY")
            server.run("stop")
            assert refusal(c, "lots") == (503, "ARCHIVE_AWAY")


def test_without_postgres():
    with Cluster(BUILD, nodes=1) as c:
        c.ctl("cluster", "database", "none", "--yes")
        open_draw(c, "lots")
        ids = enter_and_draw(c, "lots", 3)
        assert set(verify(c, "lots")) == ids
        TimeJump(BUILD, c).forward(2 * DAY_MS)
        wait_forgotten(c)
        assert refusal(c, "lots") == (410, "DRAW_LIST_GONE")


if __name__ == "__main__":
    require_postgres()
    harness.run_tests(globals())
