#!/usr/bin/env python3
"""An existing shop begins to report shipments with `order ship --paid-before`.

Usage: shipment_import.py BUILD [TEST …]
"""
import itertools
import time
from typing import Any

import harness
from cluster import Cluster
from clusters.persisting import cluster_with_postgres, wait_persisted
from holdfastctl import FAILURE, REFUSED, USAGE
from skips import require_postgres

BUILD = harness.build()
RETENTION = ("--idempotency-retention", "2s")
BUYERS = map("buyer-{}".format, itertools.count())


class Shop:
    """A catalogue with mugs, lids, and a kit of one mug and two lids."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.ctl, self.ctl_json = cluster, cluster.ctl, cluster.ctl_json
        self.ctl("sale", "put", "shop", "--catalogue", "--currency", "EUR")
        for sku in ("mug", "lid"):
            self.ctl("sku", "put", sku)
            self.ctl("sku", "adjust", sku, "+1000")
        self.ctl("sku", "put", "kit", "--part", "mug", "--part", "lid=2")

    def place(self, *lines: str, sale: str = "shop") -> str:
        placed = self.ctl_json("order", "place", sale, "--user", next(BUYERS), *(f"--line={line}" for line in lines))
        return str(placed["order_id"])

    def sell(self, *lines: str, sale: str = "shop") -> str:
        order = self.place(*lines, sale=sale)
        self.ctl("order", "pay", order)
        return order

    def now(self) -> str:
        """A time of the cluster that is later than all earlier commands."""
        time.sleep(0.01)
        return str(self.ctl_json("status", status=None)["time"])

    def ship(self, before: str, *options: object, **how: Any) -> Any:
        return self.ctl_json("order", "ship", "--paid-before", before, *options, **how)

    def shipped(self) -> tuple[int, ...]:
        return tuple(self.ctl_json("sku", "get", sku)["shipped"] for sku in ("mug", "lid"))

    def wait_in_memory(self, orders: int) -> None:
        self.cluster.wait(f"at most {orders} orders are in memory", lambda: self.cluster.node(1).status()["orders"] <= orders)


def totals(report: dict[str, Any]) -> tuple[int, int, int]:
    return report["orders"], report["units"], report["deleted_units"]


def test_which_orders_count() -> None:
    require_postgres()
    with cluster_with_postgres(BUILD, *RETENTION, gateway=False) as (cluster, database, url):
        shop = Shop(cluster)
        shop.ctl("sale", "put", "drop", "--offer", "mug=100", "--currency", "EUR", "--opens", "now", "--closes", "+2h",
                 "--rehearsal")
        shop.sell("mug", sale="drop")
        shop.sell("kit=2")
        refunded, exchanged, changed = shop.sell("mug=8"), shop.sell("mug=16"), shop.sell("mug=32")
        changed = shop.ctl_json("order", "exchange", changed, "--line", "lid=32")["order_id"]
        paid_later = shop.place("mug=64")
        shop.place("mug=128")
        before = shop.now()
        shop.ctl("order", "pay", paid_later)
        shop.ctl("order", "set", paid_later, "--note", "a later change")
        shop.ctl("order", "set", changed, "--note", "a later change")
        shop.ctl("order", "refund", refunded, "--line", "mug=4", "--restock")
        shop.ctl("order", "exchange", exchanged, "--line", "lid=16")
        shop.wait_in_memory(2)

        for options, says in ((("+1m", "--yes"), "in the future"), ((before,), "38 units of 3 orders paid before"),
                              ((before, refunded), "either"), ((before, "--line", "mug"), "whole orders")):
            shop.ship(*options, status=USAGE, says=says)
        shop.ctl("order", "ship", refunded, "--dry-run", status=USAGE, says="needs --paid-before")
        shop.ship(before, "--yes", "--cluster-key-file", cluster.link_keys.credential("viewer/eve"), status=REFUSED,
                  says="does not allow")
        shop.ctl("sku", "write-off", "lid", 970, "--reason", "flood")
        shop.ship(before, "--yes", status=REFUSED, says=("lid: 36 to ship, 30 on hand, 6 too few", "of 1 SKU would"))
        shop.ctl("sku", "adjust", "lid", "+6")
        warehouse = ("--cluster-key-file", cluster.link_keys.credential("warehouse/tom"), "--postgres-url", url)
        assert totals(shop.ship(before, "--dry-run")) == (3, 38, 0)
        assert shop.shipped() == (0, 0)

        assert totals(shop.ship(before, "--yes", *warehouse)) == (3, 38, 0)
        assert totals(shop.ship(before)) == (0, 0, 0)
        assert shop.shipped() == (6, 36)
        wait_persisted(cluster)
        assert database.sql("SELECT DISTINCT cause FROM holdfast.shipments", url) == "import"


def test_the_import_does_not_restart_the_age_of_orders() -> None:
    require_postgres()
    with cluster_with_postgres(BUILD, *RETENTION, gateway=False) as (cluster, database, url):
        shop = Shop(cluster)
        postgres = ("--yes", "--postgres-url", url)

        def age_events() -> None:
            shop.wait_in_memory(0)
            wait_persisted(cluster)
            database.sql("UPDATE holdfast.outbox SET created_at = created_at - interval '11 y'", url)
            shop.ctl("outbox", "prune", "--older-than", "9y", *postgres)

        shop.sell("mug")
        refunded, shipped, noted, paid = shop.sell("mug=2"), shop.sell("mug=2"), shop.sell("mug"), shop.place("mug")
        wait_persisted(cluster)
        database.sql("""UPDATE holdfast.orders
                            SET created_at = created_at - interval '11 y', changed_at = now() - interval '11 y';
                        UPDATE holdfast.payments SET received_at = received_at - interval '11 y'""", url)
        shop.ctl("order", "refund", refunded, "--line", "mug=1", "--restock")
        shop.ctl("order", "ship", shipped, "--line", "mug=1")
        shop.ctl("order", "pay", paid)
        age_events()
        shop.ship("now", status=USAGE, says="prune old orders first")
        assert shop.ship("now", *postgres)["orders"] == 5
        shop.ctl("order", "set", noted, "--note", "a later change")
        shop.wait_in_memory(0)
        wait_persisted(cluster)
        assert shop.ctl_json("order", "prune", "--older-than", "10y", *postgres, says="keeps 5 orders")["orders"] == 0

        age_events()
        assert "warning" not in shop.ctl("order", "prune", "--older-than", "10y", *postgres).stderr
        kept = database.sql("SELECT holdfast.order_id_text(id) FROM holdfast.orders", url).split()
        assert set(kept) == {refunded, shipped, noted, paid}, kept
        shop.ctl("audit", "--postgres-url", url)


def test_pruning_ends_before_an_unshipped_order() -> None:
    require_postgres()
    with cluster_with_postgres(BUILD, *RETENTION, gateway=False) as (cluster, database, url):
        shop = Shop(cluster)

        def prune(**how: Any) -> tuple[int, int]:
            shop.wait_in_memory(0)
            wait_persisted(cluster)
            database.sql("""UPDATE holdfast.orders SET created_at = created_at - interval '3 days',
                                                       changed_at = changed_at - interval '3 days';
                            UPDATE holdfast.outbox SET created_at = created_at - interval '3 days'""", url)
            shop.ctl("outbox", "prune", "--older-than", "1d", "--yes", "--postgres-url", url)
            pruned = shop.ctl_json("order", "prune", "--older-than", "2d", "--yes", "--postgres-url", url, **how)
            return pruned["orders"], pruned["unshipped"]

        first, exchanged, partial, last = (shop.sell("mug=2") for _ in range(4))
        new = shop.ctl_json("order", "exchange", exchanged, "--line", "lid=2")["order_id"]
        for words in [first], [partial, "--line", "mug=1"], [last]:
            shop.ctl("order", "ship", *words)
        assert prune(status=FAILURE, says="kept 2 paid orders with unshipped units") == (1, 2)
        shop.ctl("order", "refund", new, "--restock")
        shop.ctl("order", "ship", partial)
        assert prune() == (4, 0)
        shop.ctl("audit", "--postgres-url", url)


def test_pruned_orders() -> None:
    require_postgres()
    with cluster_with_postgres(BUILD, *RETENTION, gateway=False) as (cluster, database, url):
        shop = Shop(cluster)
        postgres = ("--postgres-url", url)
        shop.sell("kit=2")
        partial, kept = shop.sell("mug=8"), shop.sell("lid=16")  # Its row will remain, but cannot be loaded.
        shop.ctl("order", "ship", partial, "--line", "mug=3")
        shop.ctl("order", "refund", partial, "--line", "mug", "--restock")
        shop.wait_in_memory(0)
        wait_persisted(cluster)
        database.sql(f"""UPDATE holdfast.orders SET created_at = created_at - interval '3 days';
                         UPDATE holdfast.orders SET changed_at = created_at WHERE holdfast.order_id_text(id) <> '{kept}';
                         UPDATE holdfast.outbox SET created_at = created_at - interval '3 days'""", url)
        shop.ctl("outbox", "prune", "--older-than", "1d", "--yes", *postgres)
        # Release 0.7.0 pruned partly shipped orders too. This one does so only if it sees no shipment.
        database.sql("CREATE TABLE hidden AS TABLE holdfast.shipments; DELETE FROM holdfast.shipments", url)
        pruned = shop.ctl_json("order", "prune", "--older-than", "2d", "--yes", *postgres)
        database.sql("INSERT INTO holdfast.shipments TABLE hidden;"
                     "SELECT holdfast.fold_shipments(shard, ARRAY[order_id]) FROM hidden", url)
        again = shop.ctl_json("order", "prune", "--older-than", "2d", "--dry-run", *postgres)
        assert again["unshipped"] == 0, "an order that can no longer ship does not end the period"
        assert (pruned["orders"], pruned["stay"]) == (2, 1), pruned
        shop.sell("mug=32")
        before = shop.now()
        later = shop.sell("kit=64")
        shop.wait_in_memory(0)

        shop.ship(before, "--yes", status=USAGE, says="give --postgres-url")
        shop.ship("-4d", "--yes", *postgres, status=USAGE, says="give a later time")
        shop.ctl("sku", "write-off", "lid", 981, "--reason", "flood")
        shop.ship(before, "--yes", *postgres, status=REFUSED, says="lid: 20 to ship, 19 on hand")
        shop.ctl("sku", "adjust", "lid", "+1")
        assert totals(shop.ship(before, "--yes", *postgres)) == (1, 32, 26)
        assert totals(shop.ship(before, "--yes", *postgres)) == (0, 0, 0)  # No lid is on hand, and none is needed.
        assert shop.shipped() == (41, 20)
        shop.ctl("order", "refund", later, "--restock")  # It can still be loaded.


def test_a_shipment_does_not_move_the_time_of_a_payment() -> None:
    """The file has deducted the two orders that were paid in time, of which one is free."""
    require_postgres()
    with cluster_with_postgres(BUILD, gateway=False) as (cluster, _, _):
        shop = Shop(cluster)
        for sale, price in ("gift", 0), ("drop", 100):
            shop.ctl("sale", "put", sale, "--offer", f"mug={price},max=4", "--currency", "EUR", "--opens", "now",
                     "--closes", "+2h")
        orders = shop.place("mug", sale="gift"), shop.sell("mug=2", sale="drop"), shop.place("mug=4", sale="drop")
        until = shop.now()
        time.sleep(0.01)
        shop.ctl("order", "pay", orders[2])
        for order in orders:
            shop.ctl("order", "ship", order)
        wait_persisted(cluster)
        shop.ctl("sku", "import", "-", "--shipped-until", until, "--lower", stdin="sku,stock\nmug,997\n")
        assert shop.ctl_json("sku", "get", "mug")["received"] == 1000


def test_forgotten_orders() -> None:
    with Cluster(BUILD, nodes=1, gateway=False, node_options=(*RETENTION, "--orders-max", "16")) as cluster:
        cluster.ctl("cluster", "database", "none", "--yes")
        shop = Shop(cluster)
        oldest = shop.sell("kit")
        for _ in range(20):
            cluster.wait("there is room for an order", lambda: cluster.node(1).status()["orders"] < 16)
            shop.sell("kit")
        shop.ctl("order", "get", oldest, status=REFUSED)
        before = shop.now()
        cluster.wait("there is room for an order", lambda: cluster.node(1).status()["orders"] < 16)
        shop.sell("mug=100")
        shop.ship(before, status=USAGE, says="that the cluster has deleted")
        assert shop.ship(before, "--yes")["deleted_units"] > 0
        assert totals(shop.ship(before, "--yes")) == (0, 0, 0)
        assert shop.shipped() == (21, 42)


if __name__ == "__main__":
    harness.run_tests(globals())
