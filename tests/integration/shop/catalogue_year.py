#!/usr/bin/env python3
"""A shop with 100,000 SKUs sells ten times orders-max in carts, on three nodes with PostgreSQL and a short retention. Meanwhile
an ERP counts, a drop with a waiting line shares a SKU, and the leader is killed. The memory of the processes stays flat.

Usage: catalogue_year.py BUILD
"""
import collections
import concurrent.futures
import itertools
import pathlib
import re
import threading
import time

import harness
from clients.cart_shop import CartShop, post
from clusters.persisting import cluster_with_postgres, wait_persisted
from skips import require_postgres

SKUS = [f"sku-{n}" for n in range(100000)]
POPULAR = SKUS[1:50]  # The ERP counts these, and they sell out.
SHARED = SKUS[0]
UNITS = 50
ORDERS_MAX = 1000
THREADS = 8
FANS = 20
# No table has room for much more than a tenth of the run. The retention must outlast the retries after the leader's death.
OPTIONS = ("--shards", "4", "--orders-max", str(ORDERS_MAX), "--users-max", "1000", "--eligibilities-max", "1000",
           "--idempotency-retention", "12s", "--checkpoint-interval", "5s", "--trailing-entries", "1024")
# A node grows by about 5 MiB, because the run is too short to go once round its ring of events.
GROWTH_MAX_MIB = 16


def sell(shop, has_caught_up):
    while shop.placed < 10 * ORDERS_MAX / THREADS:
        if shop.placed >= 4.5 * ORDERS_MAX / THREADS:  # A node that is still installing a checkpoint has a false baseline.
            assert has_caught_up.wait(300)
        skus = shop.random.sample(SKUS, shop.random.randint(1, 9))
        if shop.random.random() < 0.5:
            skus.append(shop.random.choice((SHARED, *POPULAR)))
        order = shop.reserve(shop.random.choice(("guest", f"{shop.name}-{shop.placed}")), skus)
        if order is not None:
            (shop.confirm if shop.random.random() < 0.8 else shop.release)(order)


def count_while(stage, is_selling):
    """All sold units have been shipped, and none is lost, so no count may change anything."""
    for turn in itertools.takewhile(lambda _: is_selling(), itertools.count()):
        items = post(stage, "/v1/stock/lookups", {"skus": POPULAR}).json["items"]
        time.sleep(0.5)
        counts = [{"key": f"count-{turn}-{i['id']}", "sku": i["id"], "counted": UNITS - i["sold"], "unshipped": 0,
                   "sold": i["sold"]} for i in items]
        for result in post(stage, "/v1/stock/counts", {"counts": counts}).json.get("results", ()):
            assert result.get("change") == 0 or result["status"] in (503, 504), result


def open_shop(cluster):
    stock = pathlib.Path(cluster.path("stock.csv"))
    stock.write_text("sku,received\n" + "".join(f"{sku},{UNITS}\n" for sku in SKUS))
    cluster.ctl("sku", "import", stock, timeout=300)
    cluster.ctl("sale", "put", "shop", "--catalogue", "--currency", "EUR")
    cluster.stage.put_sale("drop", [SHARED], allocation="line")


def change_every_sku(cluster):
    """A node keeps the memory of its largest checkpoint. This gives a restarted node one as large as the others have had."""
    titles = pathlib.Path(cluster.path("titles.csv"))
    titles.write_text("sku,title\n" + "".join(f"{sku},Product\n" for sku in SKUS))
    cluster.ctl("sku", "import", titles, timeout=300)
    index = cluster.leader().status()["applied_index"]
    cluster.wait("the checkpoints", lambda: all(node.status()["checkpoint_index"] >= index for node in cluster.nodes), 300)


def check_stock(cluster, sold):
    skus = cluster.ctl_json("sku", "list", "--all", timeout=300)
    assert len(skus) == len(SKUS) and sold[SHARED] == UNITS - FANS
    for sku in skus:
        reserved = FANS if sku["id"] == SHARED else 0
        assert (sku["sold"], sku["reserved"], sku["received"]) == (sold[sku["id"]], reserved, UNITS), sku
        assert sku["available"] >= 0, sku


def memory_mib(process):
    status = pathlib.Path(f"/proc/{process.pid}/status").read_text(encoding="utf-8")
    return int(re.findall(r"RssAnon:\s+(\d+) kB", status)[0]) / 1024


def check_memory(*periods):
    """Compares the lowest figures of two periods, because checkpoints and bursts take memory for a moment."""
    early, late = ([min(of_process) for of_process in zip(*period)] for period in periods)
    print("MiB of the nodes and the gateway:", ", ".join(f"{a:.1f} to {b:.1f}" for a, b in zip(early, late)))
    assert max(b - a for a, b in zip(early, late)) < GROWTH_MAX_MIB


def test_year():
    with cluster_with_postgres(harness.build(), *OPTIONS, nodes=3) as (cluster, server, url):
        open_shop(cluster)
        stage = cluster.stage
        first, *shops = (CartShop(stage, "shop", f"till{n}") for n in range(THREADS + 1))
        old = first.reserve("old-customer", SKUS[-100:])
        first.confirm(old)
        hoard = first.reserve("guest", [SHARED] * UNITS)
        for fan in range(FANS):
            stage.expect(201, "POST", "/v1/sales/drop/entries", {"sku": SHARED, "quantity": 1}, who=f"user:fan-{fan}")

        def wait_for_carts(count):
            cluster.wait(f"{count} carts", lambda: sum(s.placed for s in shops) >= count or any(w.done() for w in work), 300)

        def sample_memory(begin, end):
            for count in range(begin, end, ORDERS_MAX // 10):
                wait_for_carts(count)
                yield [memory_mib(process) for process in (*(node.process for node in cluster.nodes), stage.gateway)]

        with concurrent.futures.ThreadPoolExecutor(THREADS + 1) as pool:
            has_caught_up = threading.Event()
            work = [pool.submit(sell, shop, has_caught_up) for shop in shops]
            counting = pool.submit(count_while, stage, lambda: not all(w.done() for w in work))
            wait_for_carts(ORDERS_MAX // 2)
            first.release(hoard)
            wait_for_carts(2.3 * ORDERS_MAX)
            leader = cluster.leader()
            leader.kill()
            wait_for_carts(3.3 * ORDERS_MAX)
            leader.start()
            refund = post(stage, f"/v1/orders/{old['order_id']}/refund",
                          {"lines": [{"sku": SKUS[-1], "quantity": 1}], "restock": True}, "return")
            assert refund.status == 200, refund.body
            first.sold[SKUS[-1]] -= 1
            cluster.wait("the restarted node", lambda: cluster.ctl_succeeds("endpoint", "health"), 300)
            change_every_sku(cluster)
            has_caught_up.set()
            early = list(sample_memory(5 * ORDERS_MAX, 6 * ORDERS_MAX))
            wait_for_carts(7 * ORDERS_MAX)
            cluster.ctl("user", "erase", "old-customer", "--postgres-url", url, "--yes", timeout=300)
            late = list(sample_memory(9 * ORDERS_MAX, 10 * ORDERS_MAX))
            for future in (*work, counting):
                future.result()

        wait_persisted(cluster)
        check_stock(cluster, sum((shop.sold for shop in (first, *shops)), collections.Counter()))
        assert server.sql("SELECT count(*), count(*) FILTER (WHERE user_id = 'old-customer') FROM holdfast.orders"
                          " WHERE sale_id = 'shop'", url) == f"{10 * ORDERS_MAX + 2}|0"
        cluster.ctl("audit", "--postgres-url", url, timeout=300)
        check_memory(early, late)


if __name__ == "__main__":
    require_postgres()
    harness.run_tests(globals())
