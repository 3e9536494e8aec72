#!/usr/bin/env python3
"""From release 0.3.0 or later to this build, back and there again, node by node under load, with credentials and PostgreSQL;
and then to the newest data format.

Usage: upgrade_release.py OLD NEW_BUILD    (see upgrade_rolling.py)

Each release leads a mixed cluster while the features of the old release's format are used, before and after the migration.
The digests show whether all nodes decide alike. The old release has left all kinds of data, orders that are only in
PostgreSQL, buyers who wait, and line holds that still run when the format is raised.
"""
import pathlib
import sys

import harness  # noqa: F401
from clients.cart_shop import CartShop
from cluster import Load
from clusters.earlier import earlier_cluster, replace_gateway
from earlier_build import PROGRAMS, build_of
from upgrade_orders import LARGE, Orders
from upgrade_rolling import expect_old_snapshot, mixture, move, raise_format, replace

import format_2
import format_3
import format_4
import format_5
import format_6
import format_7
import format_8
import format_9

BROUGHT = {2: format_2, 3: format_3, 4: format_4, 5: format_5, 6: format_6, 7: format_7, 8: format_8, 9: format_9}
OLD_PART = 1  # ends the names of what the old release has written alone


def enter(shop: Orders, sale: str, user: str, sku: str, quantity: int = 1, status: int = 201) -> dict:
    body = {"user_id": user, "sku": sku, "quantity": quantity}
    return shop.cluster.stage.expect(status, "POST", f"/v1/sales/{sale}/entries", body, who="backend").json


def states(shop: Orders, sale: str, *users: str) -> list[str]:
    paths = [f"/v1/sales/{sale}/entries/{user}?consistency=strong" for user in users]
    return [shop.cluster.stage.expect(200, "GET", path, who="backend").json["state"] for path in paths]


def write_past_sale(shop: Orders) -> None:
    """Each buyer has the one order that the sale allows, and it leaves memory. Then stock arrives for the next sale."""
    c, buyers = shop.cluster, ("giver", "taker", "later-giver", "later-taker", "swapper")
    c.stage.put_sku("small", len(buyers))
    c.ctl("sku", "put", "large")
    c.stage.put_sale("past", ["small", "large"], orders_per_user_max=1, payment_timeout_ms=format_2.MONTH_MS,
                     buyer_exchange_until="2099-01-01T00:00:00Z")
    for buyer in buyers:
        shop.place(buyer, "past")
    # Before the payments, which decide when the orders leave memory.
    c.wait("the sale's end is accepted", lambda: c.ctl_succeeds("sale", "put", "past", "--closes", "+1s"))
    assert {shop.report(buyer)["outcome"] for buyer in buyers} == {"paid"}
    c.wait("the orders have left memory", lambda: (c.leader_status()[1] or {}).get("orders") == 0)
    c.ctl("sale", "put", "next", "--currency", "EUR", "--offer", "large=5000", "--opens", "+1d", "--closes", "+2d")
    c.ctl("sku", "adjust", "large", "+9")


def write_old_data(shop: Orders, data_format: int) -> None:
    write_past_sale(shop)
    c, part = shop.cluster, next(shop.parts)
    c.stage.put_sale(f"sale{part}", ["small"], draft=True)  # whose page format_4 sets
    for brought in range(2, data_format + 1):
        BROUGHT[brought].write(c, part, shop.post, data_format)
    if data_format == 5:  # which keeps all units for a request that they cannot fill
        c.stage.put_sku("frozen", 50)
        c.stage.put_sale("frozen", ["frozen"], line_hold_ms=86400000)
        enter(shop, "frozen", "greedy", "frozen", 51)
        enter(shop, "frozen", "modest", "frozen")


def expect_format_5(shop: Orders) -> None:
    """The new programs decide as the old ones did, but keep another such request out of the log."""
    assert states(shop, "frozen", "greedy", "modest") == ["waiting", "waiting"]
    assert enter(shop, "frozen", "friend", "frozen", 51, 409)["code"] == "SOLD_OUT"
    assert enter(shop, f"kits{OLD_PART}", "hopeful", f"kit{OLD_PART}", 1, 409)["code"] == "SKU_HAS_PARTS"


def expect_end_of_format_5(shop: Orders, views: dict[str, dict]) -> None:
    """The hold for too many units has ended, and kits have waiting lines. The units of an order that was charged back can be
    restocked, which this removes from the views."""
    assert states(shop, "frozen", "greedy", "modest") == ["waiting", "ordered"]
    assert enter(shop, f"kits{OLD_PART}", "hopeful", f"kit{OLD_PART}")["state"] == "ordered"
    lines = [line for view in views.values() if view.get("status") == "refunded" for line in view["lines"]]
    assert sum(line.pop("restockable", 0) for line in lines) > 0


def expect_hold_to_continue(shop: Orders) -> None:
    """The hold for a pair continues until its second unit comes back."""
    pairs = f"pairs{OLD_PART}"
    assert states(shop, pairs, "pair", "single") == ["waiting", "waiting"]
    unpaid, = (o for o in shop.cluster.stage.items(f"/v1/orders?sale_id={pairs}") if o["status"] == "pending_payment")
    shop.post("second-seat", f"/v1/orders/{unpaid['order_id']}/cancel", {}, 200)
    assert states(shop, pairs, "pair", "single") == ["ordered", "waiting"]


def expect_past_sale_to_work(shop: Orders, data_format: int) -> None:
    """A buyer can swap for a unit that arrived before format 7. Orders that have left memory count against the limit."""
    token = {"Authorization": "Bearer " + shop.stage.user_token("swapper")}
    swap = shop.stage.call("POST", f"/v1/orders/{shop.ids['swapper']}/exchange", LARGE, key="swap", headers=token)
    assert swap.status == 201 if data_format < 7 else swap.code == "SOLD_OUT", swap.body
    refused = shop.admin("POST", f"/v1/orders/{shop.ids['later-giver']}/exchange", {"user_id": "later-taker"})
    assert refused.code == "ORDER_LIMIT_REACHED", refused.body
    shop.exchange("later-giver", {"user_id": "friend"})


def expect_catalogue_to_sell_old_skus(shop: Orders) -> None:
    shop.cluster.ctl("sale", "put", "all-year", "--catalogue", "--currency", "EUR")
    shop.cluster.ctl("sku", "adjust", "small", "+20")
    carts = CartShop(shop.stage, "all-year", "cart")
    carts.confirm(carts.reserve("guest", ["large"] + ["small"] * 20))
    assert carts.sold == {"large": 1, "small": 20}


def read_views(shop: Orders, data_format: int) -> dict[str, dict]:
    return {path: view for brought in range(5, data_format + 1)
            for path, view in BROUGHT[brought].views(shop.cluster, OLD_PART).items()}


def remove_shelf_figures(views: dict[str, dict]) -> None:
    """The raise adds them to each SKU, and takes every sold unit to be on hand."""
    for sku in (view for view in views.values() if "on_hand" in view):
        assert (sku.pop("shipped"), sku.pop("on_hand")) == (0, sku["received"]), sku
        assert sku.pop("stock_version") > 0 and sku.pop("moved_at"), sku


def write_with_leader(shop: Orders, build: pathlib.Path, *brought: int, data_format: int) -> None:
    c = shop.cluster
    move(c, [node for node in c.nodes if node.build == build])
    c.wait("the gateway to follow", lambda: c.stage.call("GET", "/readyz").status == 200)
    part = next(shop.parts)
    for number in brought:
        BROUGHT[number].write(c, part, shop.post, data_format)
    c.check_digests()


def upgrade_and_roll_back(shop: Orders, load: Load, old: pathlib.Path, new: pathlib.Path, data_format: int) -> None:
    """Ends with the new programs and the new schema."""
    c = shop.cluster
    leader = c.wait("a leader", c.leader)
    first, *others = [node for node in c.nodes if node is not leader] + [leader]
    c.holdfastctl = new / PROGRAMS[2]
    replace(c, first, new)
    write_with_leader(shop, old, *range(5, data_format + 1), data_format=data_format)
    write_with_leader(shop, new, 2, data_format, data_format=data_format)  # with draws, on the old schema
    for node in others:
        replace(c, node, new)
        mixture(c, load, 0, in_turn=False)
    replace_gateway(c, new)
    expect_old_snapshot(c, old)

    for node in c.nodes:  # They start from checkpoints and logs that this build wrote.
        replace(c, node, old)
        mixture(c, load, 0, in_turn=False)
    c.ctl("migrate", "up", "--postgres-url", shop.url)
    replace(c, first, new)
    write_with_leader(shop, old, data_format, data_format=data_format)
    write_with_leader(shop, new, 5, data_format=data_format)
    for node in others:
        replace(c, node, new)


def main() -> None:
    new = pathlib.Path(sys.argv[2]).resolve()
    old = build_of(sys.argv[1], new)
    with earlier_cluster(old, "--idempotency-retention", "1s", cluster_key=False) as (c, url):
        shop, data_format = Orders(c, url), c.ctl_json("cluster", "format")["format"]
        write_old_data(shop, data_format)
        c.shop("S", "A", units=10000000)
        with Load(c, "S", "A", threads=2, pause_s=0.02) as load:
            upgrade_and_roll_back(shop, load, old, new, data_format)
            if data_format < 7:
                shop.exchange("giver", {"user_id": "taker"})  # Until the raise, an order that has left memory does not count.
            if data_format == 5:
                expect_format_5(shop)
            before = read_views(shop, data_format)
            raise_format(c, load, old, new)
            after = read_views(shop, data_format)
            if data_format < 9:
                remove_shelf_figures(after)
            if data_format == 5:
                expect_end_of_format_5(shop, after)
            assert after == before, [(view, after[path]) for path, view in before.items() if view != after[path]]
            expect_hold_to_continue(shop)
            expect_past_sale_to_work(shop, data_format)
            expect_catalogue_to_sell_old_skus(shop)
        load.check()
        c.check_digests()
        shop.audit()


if __name__ == "__main__":
    main()
