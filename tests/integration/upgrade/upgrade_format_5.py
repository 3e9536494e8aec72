#!/usr/bin/env python3
"""From release 0.3.0 to this build and back, node by node under load, with credentials and PostgreSQL, and then to data format 6.

Usage: upgrade_format_5.py OLD NEW_BUILD    (see upgrade_rolling.py)

Each release leads a mixed cluster while the features of format 5 are used. The digests show whether all nodes decide alike.
The old release has left all kinds of data, buyers who wait, and two line holds that still run when the format is raised.
"""
import pathlib
import sys

import harness  # noqa: F401
from cluster import Load
from clusters.earlier import earlier_cluster, replace_gateway
from earlier_build import PROGRAMS, build_of
from upgrade_postgres import Shop
from upgrade_rolling import expect_old_snapshot, mixture, move, raise_format, replace

import format_2
import format_3
import format_4
import format_5

OLD_PART = 1  # ends the names of what the old release has written alone


def enter(shop: Shop, sale: str, user: str, sku: str, quantity: int = 1, status: int = 201) -> dict:
    body = {"user_id": user, "sku": sku, "quantity": quantity}
    return shop.cluster.stage.expect(status, "POST", f"/v1/sales/{sale}/entries", body, who="backend").json


def states(shop: Shop, sale: str, *users: str) -> list[str]:
    paths = [f"/v1/sales/{sale}/entries/{user}?consistency=strong" for user in users]
    return [shop.cluster.stage.expect(200, "GET", path, who="backend").json["state"] for path in paths]


def write_old_data(shop: Shop) -> None:
    """In the sale `frozen`, the old release keeps all units for a request that they cannot fill."""
    c, part = shop.cluster, next(shop.parts)
    c.stage.put_sku("frozen", 50)
    c.stage.put_sale(f"sale{part}", ["frozen"])  # whose page format_4 sets
    for brought in (format_2, format_3, format_4, format_5):
        brought.write(c, part, shop.post, 5)
    c.stage.put_sale("frozen", ["frozen"], line_hold_ms=86400000)
    enter(shop, "frozen", "greedy", "frozen", 51)
    enter(shop, "frozen", "modest", "frozen")


def expect_format_5(shop: Shop) -> None:
    """The new programs decide as the old ones did, but keep another such request out of the log."""
    assert states(shop, "frozen", "greedy", "modest") == ["waiting", "waiting"]
    assert enter(shop, "frozen", "friend", "frozen", 51, 409)["code"] == "SOLD_OUT"
    assert enter(shop, f"kits{OLD_PART}", "hopeful", f"kit{OLD_PART}", 1, 409)["code"] == "SKU_HAS_PARTS"


def expect_format_6(shop: Shop) -> None:
    """The hold for too many units has ended. The one for a pair continues until its second unit comes back."""
    pairs = f"pairs{OLD_PART}"
    assert states(shop, "frozen", "greedy", "modest") == ["waiting", "ordered"]
    assert states(shop, pairs, "pair", "single") == ["waiting", "waiting"]
    unpaid, = (o for o in shop.cluster.stage.items(f"/v1/orders?sale_id={pairs}") if o["status"] == "pending_payment")
    shop.post("second-seat", f"/v1/orders/{unpaid['order_id']}/cancel", {}, 200)
    assert states(shop, pairs, "pair", "single") == ["ordered", "waiting"]
    assert enter(shop, f"kits{OLD_PART}", "hopeful", f"kit{OLD_PART}")["state"] == "ordered"


def expect_same_views(before: dict[str, dict], after: dict[str, dict]) -> None:
    """The raise changes nothing that is shown, except that the units of an order that was charged back can be restocked."""
    lines = [line for view in after.values() if view.get("status") == "refunded" for line in view["lines"]]
    assert sum(line.pop("restockable", 0) for line in lines) > 0
    assert after == before, [(view, after[path]) for path, view in before.items() if view != after[path]]


def write_with_leader(shop: Shop, build: pathlib.Path) -> None:
    c = shop.cluster
    move(c, [node for node in c.nodes if node.build == build])
    c.wait("the gateway to follow", lambda: c.stage.call("GET", "/readyz").status == 200)
    format_5.write(c, next(shop.parts), shop.post, 5)
    c.check_digests()


def main() -> None:
    new = pathlib.Path(sys.argv[2]).resolve()
    old = build_of(sys.argv[1], new)
    with earlier_cluster(old, cluster_key=False) as (c, url):
        shop = Shop(c, url)
        write_old_data(shop)
        c.shop("S", "A", units=10000000)
        with Load(c, "S", "A", threads=2, pause_s=0.02) as load:
            c.holdfastctl = new / PROGRAMS[2]
            leader = c.wait("a leader", c.leader)
            first, second = (node for node in c.nodes if node is not leader)
            replace(c, first, new)
            write_with_leader(shop, old)
            for node in second, leader:
                replace(c, node, new)
                mixture(c, load, 0, in_turn=False)
            replace_gateway(c, new)
            c.ctl("migrate", "up", "--postgres-url", url)
            expect_old_snapshot(c, old)

            replace(c, first, old)  # It starts from a checkpoint and a log that this build wrote.
            write_with_leader(shop, new)
            mixture(c, load, 0)

            replace(c, first, new)
            expect_format_5(shop)
            before = format_5.views(c, OLD_PART)
            raise_format(c, load, old, new)
            expect_same_views(before, format_5.views(c, OLD_PART))
            expect_format_6(shop)
        load.check()
        c.check_digests()
        c.ctl("audit", "--postgres-url", url, "--wait", "60s")


if __name__ == "__main__":
    main()
