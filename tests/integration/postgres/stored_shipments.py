#!/usr/bin/env python3
"""Shipments in PostgreSQL: rows, events, the audit, a restore's rewind, a rebuilt database, erasure, pruning and moved shards.

    stored_shipments.py BUILD

The steps share one cluster and run in this order.
"""
import concurrent.futures
import itertools
import json
import pathlib
import threading
from typing import Any

import harness
from cluster import Cluster
from clusters.persisting import wait_persisted
from holdfastctl import FAILURE
from private_pg import PrivatePostgres
from skips import require_postgres

BUILD = harness.build()
PATIENCE_S = 90  # on a busy machine
CUP = "cup \"it's\" \\ 5 €"
ROWS = """SELECT to_jsonb(o) - 'from_line', (SELECT jsonb_agg(l ORDER BY line) FROM holdfast.order_lines l WHERE order_id = o.id),
                 (SELECT jsonb_agg(s ORDER BY sequence, sku) FROM holdfast.shipments s WHERE order_id = o.id)
          FROM holdfast.orders o ORDER BY id"""


class Shop:
    """A catalogue sale of mugs, cups, and a kit of two mugs."""

    def __init__(self, cluster: Cluster, server: PrivatePostgres, url: str, databases: list[str]) -> None:
        self.cluster, self.server, self.url, self.ctl = cluster, server, url, cluster.ctl
        self.databases = databases
        self.users = itertools.count(1)
        self.history: dict[str, list[str]] = {}
        wait_persisted(cluster)
        self.backup = pathlib.Path(cluster.path("backup"))
        cluster.start_backup(self.backup, *databases)
        cluster.wait("the backup has dumps without orders", lambda: len(list(self.backup.rglob("*.dump.sha256"))) == 2)
        for sku in "mug", CUP:
            self.ctl("sku", "put", sku)
            self.ctl("sku", "adjust", sku, "+50")
        self.ctl("sku", "put", "kit", "--part", "mug=2")
        self.ctl("sale", "put", "shop", "--catalogue", "--currency", "EUR")

    def sql(self, statement: str) -> list[str]:
        return self.server.sql(statement, self.url).splitlines()

    def sell(self, *lines: str) -> str:
        placed = self.cluster.ctl_json("order", "place", "shop", "--user", f"user{next(self.users)}",
                                       *(f"--line={line}" for line in lines))
        self.ctl("order", "pay", placed["order_id"])
        return str(placed["order_id"])

    def wait_persisted(self) -> None:
        """Also notes the rows, for the rewind."""
        wait_persisted(self.cluster, PATIENCE_S)
        end, *rows = self.sql("BEGIN ISOLATION LEVEL REPEATABLE READ;"
                              f"SELECT max(sequence) || ', ' || max(log_index) FROM holdfast.outbox; {ROWS}; COMMIT")
        self.history[end] = rows

    def wait_archived(self) -> None:
        self.wait_persisted()
        self.cluster.wait("the orders have left memory", lambda: self.cluster.leader().status()["orders"] == 0, PATIENCE_S)

    def audit(self) -> None:
        self.ctl("audit", *self.databases, says="all green")

    def prune_orders(self) -> None:
        self.wait_archived()
        self.sql("""UPDATE holdfast.orders
                        SET created_at = created_at - interval '11 y', changed_at = changed_at - interval '11 y';
                    UPDATE holdfast.outbox SET created_at = created_at - interval '100 days'""")
        self.ctl("outbox", "prune", "--older-than", "90d", "--yes", *self.databases)
        self.ctl("order", "prune", "--older-than", "10y", "--yes", *self.databases)
        assert self.sql("SELECT id FROM holdfast.orders") == []

    def shipped(self, order: str) -> list[str]:
        self.wait_persisted()
        return self.sql(f"SELECT shipped FROM holdfast.order_lines WHERE order_id = holdfast.order_id('{order}') ORDER BY line")

    def ledger(self, order: str) -> list[str]:
        return self.sql(f"""SELECT cause, sku, quantity FROM holdfast.shipments WHERE order_id = holdfast.order_id('{order}')
            ORDER BY sequence, sku""")

    def events(self, order: str) -> list[Any]:
        return [json.loads(row) for row in self.sql(f"""SELECT payload || jsonb_build_object('type', type) FROM holdfast.outbox
            WHERE aggregateid = '{order}' AND payload ? 'shipment_cause' ORDER BY sequence""")]


def adopt(end: str) -> str:
    """The statement by which a restored cluster takes over. `end` is its last sequence and log index."""
    return f"""SELECT FROM holdfast.adopt((SELECT cluster_id FROM holdfast.cluster), gen_random_uuid(), {end}, '{{0, 0}}')
        WHERE events < 0"""


def test_rows_follow_every_change(shop: Shop) -> None:
    order = shop.sell("mug=4", f"{CUP}=2", "kit=1")
    assert shop.shipped(order) == ["0", "0", "0"]
    stock_changes = shop.sql("SELECT * FROM holdfast.stock_changes")
    shop.ctl("order", "ship", order, "--line", "mug=3", "--line", CUP)
    assert shop.shipped(order) == ["3", "1", "0"]
    shop.ctl("order", "ship", order)
    shop.ctl("order", "unship", order, "--line", "mug=2")
    assert shop.shipped(order) == ["2", "2", "1"]
    shop.ctl("order", "refund", order, "--line", "mug", "--restock", "--shipped")
    assert shop.shipped(order) == ["1", "2", "1"]
    assert shop.ledger(order) == [f"ship|{CUP}|1", "ship|mug|3", f"ship|{CUP}|1", "ship|kit|1", "ship|mug|1", "unship|mug|-2",
                                  "refund|mug|-1"]
    assert [(e["type"], e["shipment_cause"], e["by"], [(line["shipped_now"], line["shipped"]) for line in e["lines"]])
            for e in shop.events(order)] == [("order.shipped", "ship", "ctl", [(3, 3), (1, 1), (0, 0)]),
                                             ("order.shipped", "ship", "ctl", [(1, 4), (1, 2), (1, 1)]),
                                             ("order.unshipped", "unship", "ctl", [(-2, 2), (0, 2), (0, 1)]),
                                             ("order.updated", "refund", "ctl", [(-1, 1), (0, 2), (0, 1)])]
    assert shop.sql("""SELECT DISTINCT
            (s.shard, s.log_index, s.changed_at, s.changed_by) = (x.shard, x.log_index, x.created_at, 'ctl')
        FROM holdfast.shipments s LEFT JOIN holdfast.outbox x USING (sequence)""") == ["t"]
    assert shop.sql("SELECT exchanges_closed FROM holdfast.orders") == ["t"]
    assert shop.sql("SELECT * FROM holdfast.stock_changes") == stock_changes


def test_exchange_keeps_shipped_units(shop: Shop) -> None:
    old = shop.sell("mug=2", f"{CUP}=1")
    shop.ctl("order", "ship", old)
    shop.wait_persisted()
    new = shop.cluster.ctl_json("order", "exchange", old, "--line", "mug=3", "--shipped")["order_id"]
    assert (shop.shipped(old), shop.shipped(new)) == (["0", "0"], ["2"])
    assert (shop.ledger(old)[2:], shop.ledger(new)) == ([f"exchange|{CUP}|-1", "exchange|mug|-2"], ["exchange|mug|2"])


def test_archived_order_is_shipped(shop: Shop) -> None:
    order = shop.sell("mug=2", "kit=1")
    shop.wait_archived()
    shop.cluster.stage.expect(200, "POST", f"/v1/orders/{order}/ship", {"imported": True}, who="admin", listener="admin")
    assert (shop.shipped(order), shop.ledger(order)) == (["2", "1"], ["import|kit|1", "import|mug|2"])
    assert [event["type"] for event in shop.events(order)] == ["order.shipment_imported"]
    shop.audit()


def test_sink_can_subscribe(shop: Shop) -> None:
    shop.ctl("webhook", "add", "parcels", "http://127.0.0.1:9/", "--type", "order.shipped", "--type", "order.unshipped",
             "--from-start", "--server", "main", *shop.databases)
    assert shop.sql("SELECT events FROM holdfast.sink_status()") == ["4"]
    shop.ctl("webhook", "remove", "parcels", "--yes", *shop.databases)


def test_rewind(shop: Shop) -> None:
    """A cluster that is restored to any earlier moment finds the rows of then."""
    for end, rows in shop.history.items():
        assert shop.sql(f"BEGIN; {adopt(end)}; {ROWS}; ROLLBACK") == rows, end
        assert shop.sql(f"""BEGIN; {adopt(end)}; SELECT (SELECT sum(quantity) FROM holdfast.shipments) IS NOT DISTINCT FROM
            (SELECT nullif(sum(shipped), 0) FROM holdfast.order_lines); ROLLBACK""") == ["t"], end


def test_audit_finds_differences(shop: Shop) -> None:
    shop.ctl("sale", "put", "drop", "--currency", "EUR", "--offer", "mug=100,max=2", "--offer", "kit=100", "--opens", "-1m",
             "--closes", "+1h")
    order = shop.cluster.ctl_json("order", "place", "drop", "--user", "ann", "--line", "mug=2", "--line", "kit")["order_id"]
    shop.ctl("order", "pay", order)
    shop.ctl("order", "ship", order, "--line", "mug=2")
    shop.wait_persisted()
    of_order = f"order_id = holdfast.order_id('{order}')"
    for change, checks in (
            (f"order_lines SET shipped = shipped + {{}} WHERE {of_order} AND sku = 'kit'",
             {"orders row by row", "shipped by SKU"}),
            (f"order_lines SET shipped = shipped + {{}} * CASE sku WHEN 'kit' THEN 1 ELSE -2 END WHERE {of_order}",
             {"orders row by row"}),
            (f"shipments SET quantity = quantity + {{}} WHERE {of_order}", {"shipment ledger"})):
        shop.sql(f"UPDATE holdfast.{change.format(1)}")
        verdicts = shop.cluster.ctl_json("audit", *shop.databases, status=FAILURE)
        shop.sql(f"UPDATE holdfast.{change.format(-1)}")
        assert {verdict["check"] for verdict in verdicts if verdict["ok"] is False} == checks, verdicts
    shop.cluster.wait("the sale gets an end that is still ahead",
                      lambda: shop.cluster.ctl_succeeds("sale", "put", "drop", "--closes", "+1s"))


def test_audit_while_the_warehouse_ships(shop: Shop) -> None:
    shop.ctl("sku", "adjust", "mug", "+20000")
    order, stop = shop.sell("kit=10000"), threading.Event()

    def ship() -> None:
        while not stop.is_set():
            shop.ctl("order", "ship", order, "--line", "kit")

    def meets_a_shipment() -> bool:
        return "(finished), 1 changed meanwhile" in shop.ctl("audit", *shop.databases).stdout

    with concurrent.futures.ThreadPoolExecutor() as pool:
        warehouse = pool.submit(ship)
        try:
            for _ in range(3):
                shop.cluster.wait("an audit meets a shipment", meets_a_shipment, PATIENCE_S)
        finally:
            stop.set()
        warehouse.result()


def test_database_is_rebuilt_from_the_backup(shop: Shop) -> None:
    shop.wait_persisted()
    urls = [shop.server.database(name) for name in ("rebuilt", "rebuilt_b")]
    index = shop.sql("SELECT max(log_index) FROM holdfast.outbox")[0]
    restore = ("backup", "restore", shop.backup, shop.cluster.path("unused.snapshot"), "--index", index,
               *database_options(shop.cluster, "rebuilt.servers", urls))
    shop.cluster.wait("the backup has the last event", lambda: shop.cluster.ctl_succeeds(*restore), PATIENCE_S)
    assert shop.server.sql(ROWS, urls[0]).splitlines() == shop.sql(ROWS)


def test_author_is_erased(shop: Shop) -> None:
    """The API key `admin` has imported a shipment, which is the last event of its order."""
    shop.sql("UPDATE holdfast.outbox SET created_at = created_at - interval '2 days' WHERE sequence <= "
             "(SELECT sequence FROM holdfast.outbox WHERE type = 'order.shipment_imported')")
    shop.ctl("outbox", "prune", "--older-than", "1d", "--yes", *shop.databases)
    shop.cluster.stage.expect(200, "POST", f"/v1/orders/{shop.sell('mug')}/ship", {}, who="admin", listener="admin")
    shop.wait_persisted()
    traces = """SELECT (SELECT count(*) FROM holdfast.shipments WHERE changed_by = 'admin'),
        (SELECT count(*) FROM holdfast.outbox WHERE payload ->> 'by' = 'admin'),
        (SELECT count(*) FROM holdfast.last_events WHERE payload ->> 'by' = 'admin')"""
    assert shop.sql(traces) == ["3|1|1"]
    shop.ctl("user", "erase", "admin", "--only", "staff", "--yes", *shop.databases)
    assert shop.sql(traces) == ["0|0|0"]


def test_pruned_orders_leave_totals(shop: Shop) -> None:
    """A second run adds to the totals of the first."""
    for order in shop.cluster.ctl_json("order", "list", "--unshipped", "--all"):
        shop.ctl("order", "ship", order["order_id"])
    for _ in range(2):
        for _ in range(4):
            shop.ctl("order", "ship", shop.sell("mug"))
        shop.wait_persisted()
        before = shop.sql("SELECT sku, sum(quantity) FROM holdfast.shipments GROUP BY sku ORDER BY sku")
        shop.prune_orders()
        assert shop.sql("SELECT sku, sum(quantity) FROM holdfast.shipments GROUP BY sku ORDER BY sku") == before
        assert shop.sql("SELECT sku, sum(shipped) FROM holdfast.pruned_lines GROUP BY sku ORDER BY sku") == before
        assert shop.sql("SELECT DISTINCT count(*), count(order_id) FROM holdfast.shipments GROUP BY sku, shard") == ["1|0"]
        shop.audit()


def test_pruned_orders_are_imported_as_a_total(shop: Shop) -> None:
    """A restore undoes that total, and later pruning keeps it apart from its own."""
    shop.sell(f"{CUP}=3")
    shop.wait_archived()
    # An unshipped order is pruned only while the shop has no shipments.
    shop.sql("CREATE TABLE hidden AS TABLE holdfast.shipments; DELETE FROM holdfast.shipments")
    shop.prune_orders()
    shop.sql("INSERT INTO holdfast.shipments TABLE hidden; DROP TABLE hidden")
    end = shop.sql("SELECT max(sequence) || ', ' || max(log_index) FROM holdfast.watermark")[0]
    shop.ctl("order", "ship", "--paid-before", "now", "--yes", *shop.databases)
    shop.wait_persisted()
    imported = "SELECT quantity FROM holdfast.shipments WHERE order_id IS NULL AND cause = 'import' AND sku LIKE 'cup%'"
    assert shop.sql(imported) == ["3"]
    assert shop.sql("""SELECT type, payload ->> 'shipment_cause', payload ->> 'shipped_now' FROM holdfast.outbox
        WHERE aggregateid LIKE 'cup%'""") == ["stock.shipment_imported|import|3"]
    assert shop.sql(f"BEGIN; {adopt(end)}; {imported}; ROLLBACK") == []
    for _ in range(4):
        shop.ctl("order", "ship", shop.sell(CUP))
    shop.prune_orders()
    assert shop.sql(imported) == ["3"]
    shop.audit()


def test_shard_moves_with_its_shipments(shop: Shop) -> None:
    orders = [shop.sell("mug=2") for _ in range(4)]
    for order in orders:
        shop.ctl("order", "ship", order, "--line", "mug")
    shop.wait_persisted()
    assert shop.sql("SELECT DISTINCT shard FROM holdfast.shipments WHERE order_id IS NOT NULL ORDER BY 1") == ["0", "1"]
    shop.ctl("shard", "move", "1", "--to", "b", *shop.databases)
    assert shop.sql("SELECT DISTINCT shard FROM holdfast.shipments") == ["0"]
    for order in orders:
        shop.ctl("order", "ship", order)
    shop.audit()


def database_options(cluster: Cluster, name: str, urls: list[str]) -> list[str]:
    file = pathlib.Path(cluster.path(name))
    file.write_text(f"b {urls[1]}\n", encoding="utf-8")
    return ["--postgres-url", urls[0], "--postgres-servers-file", str(file)]


def main() -> None:
    require_postgres()
    with PrivatePostgres() as server:
        urls = [server.database(name) for name in ("shop", "b")]
        cluster = Cluster(BUILD, nodes=1)
        databases = database_options(cluster, "postgres.servers", urls)
        cluster.node_options += [*databases, "--shards", "2", "--idempotency-retention", "2s"]
        cluster.ctl("migrate", "up", *databases)
        with cluster:
            harness.run_tests(globals(), Shop(cluster, server, urls[0], databases))


if __name__ == "__main__":
    main()
