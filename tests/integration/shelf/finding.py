#!/usr/bin/env python3
"""A node finds orders by SKU and by unshipped units, SKUs by their stock, and the shipments of a SKU.

Usage: finding.py BUILD [TEST …]
"""
import contextlib
import pathlib
from collections.abc import Iterator

import harness
import node_link
from clients.node_reads import (FORBIDDEN, LIST_ORDERS, LIST_SKUS, LIST_STOCK_CHANGES, MESSAGE, NEXT_CURSOR,
                                STOCK_SHIPMENT, Reads, Shop, order_number, repeated, signed)
from clients.times import at
from cluster import Cluster
from clusters.persisting import wait_persisted
from private_pg import PrivatePostgres
from time_jump import TimeJump

BUILD = harness.build()
MUG = "o'mug"  # The quote must stay text in SQL.
LOW, SOLD_OUT, MISSING = 1, 2, 3


@contextlib.contextmanager
def cluster_with_two_servers() -> Iterator[tuple[Cluster, PrivatePostgres]]:
    """Also yields the second server, which has two of the four shards."""
    with PrivatePostgres() as first, PrivatePostgres() as second:
        cluster = Cluster(BUILD, nodes=1)
        servers = pathlib.Path(cluster.path("postgres.servers"))
        servers.write_text(f"second {second.database('shop')}\n", encoding="utf-8")
        databases = ["--postgres-url", first.database("shop"), "--postgres-servers-file", str(servers)]
        cluster.node_options += [*databases, "--shards", "4"]
        cluster.ctl("migrate", "up", *databases, timeout=120)
        with cluster:
            wait_persisted(cluster)
            cluster.ctl("shard", "move", *databases, "2-3", "--to", "second")
            yield cluster, second


def place_orders(shop: Shop) -> dict[str, str]:
    shop.receive(MUG, 100)
    shop.receive("lid", 100)
    shop.ctl("sku", "put", "set", "--part", "lid", "--part", f"{MUG}=2")
    shop.ctl("sku", "put", "pair", "--part", f"{MUG}=3")
    orders = {"waiting": shop.sell(MUG), "shipped": shop.sell(f"{MUG}=2"), "kit": shop.sell("set=2"), "lid": shop.sell("lid"),
              "half": shop.sell(MUG, "lid=2", "pair"), "returned": shop.sell(MUG, "lid"), "cancelled": shop.reserve(MUG)}
    shop.ctl("order", "ship", orders["shipped"])
    shop.ctl("order", "ship", orders["kit"], "--line", "set")
    shop.ctl("order", "ship", orders["half"], "--line", MUG, "--line", "pair", "--line", "lid")
    shop.ctl("order", "ship", orders["returned"])
    shop.ctl("order", "refund", orders["returned"], "--line", MUG, "--shipped")
    shop.ctl("order", "cancel", orders["cancelled"])
    return orders


def check_orders(reads: Reads, orders: dict[str, str]) -> None:
    def named(names: str) -> list[int]:
        return sorted((order_number(orders[name]) for name in names.split() if name in orders), reverse=True)

    assert reads.orders(sku=MUG) == named("waiting shipped kit half unpaid")
    assert reads.orders(sku="lid") == named("kit lid half returned")
    assert reads.orders(sku="set") == named("kit")
    assert reads.orders(sku="nothing") == []
    assert reads.orders(unshipped=1) == named("waiting kit lid half")
    assert reads.orders(unshipped=1, sku=MUG) == named("waiting kit")
    assert reads.orders(unshipped=1, sku="pair") == []
    assert reads.orders(unshipped=1, user="buyer3") == named("kit")


def check_history(reads: Reads, shop: Shop, orders: dict[str, str]) -> None:
    entries = reads.items(LIST_STOCK_CHANGES, sku=MUG, with_shipments=1)
    assert reads.items(LIST_STOCK_CHANGES, sku=MUG, with_shipments=1, limit=1) == entries
    assert [entry[1] for entry in entries] == sorted({entry[1] for entry in entries}, reverse=True)
    assert sum(signed(entry, 3) - signed(entry, 15) for entry in entries) == shop.figure(MUG, "on_hand")
    assert [entry for entry in entries if entry[2] != STOCK_SHIPMENT] == reads.items(LIST_STOCK_CHANGES, sku=MUG)
    shipments = [entry for entry in reversed(entries) if entry[2] == STOCK_SHIPMENT]
    assert all(entry[8] and entry[9] and entry[10] for entry in shipments), shipments
    expected = [("shipped", 2, b"ship"), ("kit", 2, b"ship"), ("half", 4, b"ship"),
                ("returned", 1, b"ship"), ("returned", -1, b"refund")]
    assert [(entry[13], signed(entry, 15), entry[11]) for entry in shipments][:5] == [
        (order_number(orders[name]), units, cause) for name, units, cause in expected], shipments


def check_warehouse(cluster: Cluster, orders: dict[str, str]) -> None:
    reads = Reads(cluster, "warehouse/tom")
    response = reads.ask(LIST_ORDERS, archive=1, sku="set", unshipped=1)
    page = node_link.fields(response[22])
    assert page[4] == 1 and not any(secret in response[22] for secret in (b"buyer", b"EUR", b"shop")), page
    (order,) = repeated(page, 1)
    assert order[1] == order_number(orders["kit"]) and repeated(order, 13) == [{1: b"set", 2: 2, 6: 1}], order
    assert FORBIDDEN in reads.ask(LIST_ORDERS, archive=1, unshipped=1, user="buyer1")


def check_missing(shop: Shop, orders: dict[str, str]) -> None:
    shop.ctl("sku", "write-off", MUG, shop.figure(MUG, "on_hand"), "--reason", "stolen")
    rows = shop.cluster.ctl_json("sku", "missing", MUG)
    listed = [(row["order_id"], row["missing"]) for row in rows if row["status"] == "paid"]
    assert listed == [(orders["kit"], 2), (orders["waiting"], 1)], listed


def check_rehearsal(cluster: Cluster, reads: Reads) -> None:
    """Its order holds units, but nobody must ship them."""
    cluster.stage.put_sku("A", 1)
    cluster.stage.put_sale("test", ["A"], rehearsal=True, closes_at=at(5 * 86400))
    order = cluster.stage.place("test", "tester", "test").json["order_id"]
    assert cluster.stage.pay(order, "test", 250).status == 200
    wait_persisted(cluster)
    assert reads.orders(sku="A") == [order_number(order)]
    assert reads.orders(sku="A", unshipped=1) == []


def test_orders_and_shipments_on_two_servers() -> None:
    with cluster_with_two_servers() as (cluster, second):
        shop, reads = Shop(cluster), Reads(cluster)
        wait_persisted(cluster)
        second.run("stop")  # Its events stay in memory, and so do all later ones.
        orders = place_orders(shop)
        assert reads.ask(LIST_STOCK_CHANGES, sku=MUG, with_shipments=1)[70] == 1
        second.run("start")
        wait_persisted(cluster)
        cluster.wait("the node reads from both servers",
                     lambda: MESSAGE not in reads.ask(LIST_STOCK_CHANGES, sku=MUG, with_shipments=1))
        check_orders(reads, orders)
        check_history(reads, shop, orders)

        TimeJump(BUILD, cluster).forget_orders()
        orders["unpaid"] = shop.reserve("pair")
        check_orders(reads, orders)
        check_history(reads, shop, orders)
        check_warehouse(cluster, orders)
        check_missing(shop, orders)
        check_rehearsal(cluster, reads)


def test_without_a_database() -> None:
    with Cluster(BUILD, nodes=1, gateway=False) as cluster:
        reads = Reads(cluster)
        shop = Shop(cluster)
        shop.receive("pen", 1)
        orders = place_orders(shop)
        orders["unpaid"] = shop.reserve("pair")
        check_orders(reads, orders)
        unsorted = [item[1] for item in reads.items(LIST_ORDERS, sku=MUG, unshipped=1)]
        assert sorted(unsorted) == reads.orders(sku=MUG, unshipped=1)[::-1]
        check_warehouse(cluster, orders)
        check_missing(shop, orders)

        shop.receive("lid-low", 2, "--low", "2")
        shop.receive("lid-enough", 3, "--low", "2")
        shop.ctl("sku", "put", "lid-none", "--low", "2")
        assert reads.skus(prefix="lid-", limit=1) == ["lid-low", "lid-enough", "lid-none"]
        assert reads.skus(level=LOW) == ["lid-low"]
        assert reads.skus(level=SOLD_OUT) == [MUG, "set", "pair", "lid-none"]
        assert reads.skus(level=SOLD_OUT, prefix="l") == ["lid-none"]
        assert MUG in reads.skus(level=MISSING) and "lid" not in reads.skus(level=MISSING)
        assert next(reads.pages(LIST_SKUS))[2] == 1
        assert b"level" in reads.ask(LIST_SKUS, level=4)[MESSAGE]
        cursor = reads.ask(LIST_ORDERS, archive=1, unshipped=1, limit=1)[NEXT_CURSOR].decode()
        for wrong in (cursor + ".", cursor + ".1.x", ".1.1", cursor + ".-1.1"):
            assert b"cursor" in reads.ask(LIST_ORDERS, archive=1, unshipped=1, cursor=wrong)[MESSAGE], wrong


if __name__ == "__main__":
    harness.run_tests(globals())
