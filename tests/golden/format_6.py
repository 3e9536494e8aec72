"""Some of everything that data format 6 brought: for make, like format_2."""
import shutil
import time
import uuid
from collections.abc import Callable

from cluster import Cluster
from format_2 import MONTH_MS, Shop, at, read_views
from format_5 import DELIVERY, VOUCHER, change, line, paid_order, put_sale, stock

SKUS = ("cap", "scarf", "ticket", "quota", "early", "set")
SALES = ("checkouts", "free", "returns", "shipped", "trial", "tried", "quotas", "sets")
LOST_ORDER = "0000400000000"  # of log index 2^20, which the restore skips


def restore(cluster: Cluster, url: str, write_lost: Callable[[], None] = lambda: None) -> None:
    """Replaces a cluster of one node with its backup, so that the state records a range of lost log indexes."""
    node, snapshot = cluster.node(1), cluster.path("first.snapshot")
    cluster.ctl("snapshot", "save", snapshot)
    write_lost()
    node.stop()
    shutil.rmtree(node.dir)
    cluster.id = str(uuid.uuid4())
    cluster.restore(snapshot)
    node.start()
    cluster.wait_ready()
    cluster.ctl("persist", "adopt", snapshot, "--cluster-id", cluster.id, "--postgres-url", url, "--yes")


def write_checkouts(shop: Shop) -> None:
    """The payment of an outdated checkout and of a current one, and free orders that wait for a delivery charge."""
    put_sale(shop, "checkouts", {"cap": 250})
    for key, version, outcome in (("outdated", 1, "rejected"), ("current", 2, "paid")):
        order = shop.order(key, "checkouts", lines=[line(shop, "cap")], extras=[VOUCHER])["order_id"]
        shop.do("PATCH", f"/v1/orders/{order}", {"extras": [DELIVERY]})
        assert shop.report(key, order, "ch-" + key, amount=150, extras=[VOUCHER], order_version=version) == outcome
    put_sale(shop, "free", {"cap": 0}, free_orders_wait=True)
    orders = [shop.order(f"free-{n}-", "free", lines=[line(shop, "cap")])["order_id"] for n in range(2)]
    assert shop.report("free", orders[0], "ch-free", amount=490, extras=[DELIVERY]) == "paid"


def write_refunds(shop: Shop) -> None:
    """With a fee, without money, a restock after the platform's refund, and claims beside an open and a won dispute."""
    put_sale(shop, "returns", {"cap": 250})
    cap = [line(shop, "cap")]
    order = paid_order(shop, "fee", "returns", [line(shop, "cap", 3)])
    change(shop, "fee-kept", order, "refund", {"lines": cap, "amount": 200, "restock": True})
    change(shop, "no-money", order, "refund", {"lines": cap, "amount": 0, "restock": False})
    order = paid_order(shop, "parcel", "returns", [line(shop, "cap", 3)])
    assert shop.report("parcel-back", order, "ch-parcel", type="payment.refunded", refunded_amount=750) == "refunded"
    change(shop, "restocked", order, "refund", {"lines": cap, "amount": 0, "restock": True})
    begun = int(time.time())
    for key, totals in (("claim", (250,)), ("claim-won", (250, 0))):
        order = paid_order(shop, key, "returns", cap)
        change(shop, key + "-recorded", order, "refund", {"amount": 100})
        for n, total in enumerate(totals):
            assert shop.report(f"{key}-{n}-", order, "ch-" + key, type="payment.refunded", refunded_amount=total,
                               as_of=begun + n) == "refunded"


def write_closed_orders(shop: Shop) -> None:
    """Closed to the buyer's exchanges, opened again, and closed before an exchange by staff and before a replacement."""
    put_sale(shop, "shipped", {"cap": 250, "scarf": 300})
    orders = [paid_order(shop, f"shipped-{n}-", "shipped", [line(shop, "cap")]) for n in range(3)]
    orders.append(shop.order("unpaid", "shipped", lines=[line(shop, "cap")])["order_id"])
    for order in orders:
        shop.do("PATCH", f"/v1/orders/{order}", {"exchanges_closed": True})
    shop.do("PATCH", f"/v1/orders/{orders[1]}", {"exchanges_closed": False})
    change(shop, "waived", orders[2], "exchange", {"lines": [line(shop, "scarf")], "waive_difference": True})
    shop.post(shop.name("unpaid-replaced"), f"/v1/orders/{orders[3]}/replace", {"lines": [line(shop, "scarf")]})


def write_rehearsals(shop: Shop) -> None:
    """Units that a partial and a last refund wrote off, before and after a clearing, which also releases the keys."""
    for sale in ("trial", "tried"):
        put_sale(shop, sale, {"scarf": 250}, rehearsal=True)
        body = {"sale_id": shop.name(sale), "user_id": "tester", "lines": [line(shop, "scarf", 3)]}
        order = shop.stage.expect(201, "POST", "/v1/orders", body, who="backend", key=shop.name(sale)).json["order_id"]
        assert shop.report(sale, order, "ch-" + sale, amount=750) == "paid"
        shop.do("POST", f"/v1/orders/{order}/refund", {"lines": [line(shop, "scarf")], "restock": False}, key=sale + "-part")
        shop.do("POST", f"/v1/orders/{order}/refund", {"restock": False}, key=sale + "-rest")
    shop.do("POST", f"/v1/sales/{shop.name('tried')}/clear", {})


def write_waiting_kits(shop: Shop) -> None:
    """Units of both parts are kept for a pair of kits, and a single request waits behind it. Kits are also drawn."""
    stock(shop, "ticket", 2)
    stock(shop, "quota", 2)
    shop.create_sku(shop.name("early"), parts=[line(shop, "ticket"), line(shop, "quota")])
    put_sale(shop, "quotas", {"early": 200, "ticket": 250}, line_hold_ms=86400000)
    holders = [shop.order(f"early-{n}-", "quotas", lines=[line(shop, "early")])["order_id"] for n in range(2)]
    shop.enter("quotas", "pair", shop.name("early"), 2)
    shop.enter("quotas", "single", shop.name("ticket"), 1)
    shop.post(shop.name("early-back"), f"/v1/orders/{holders[0]}/cancel", {}, status=200)
    shop.create_sku(shop.name("set"), parts=[line(shop, "cap"), line(shop, "scarf", 40)])
    put_sale(shop, "sets", {"set": 900}, allocation="draw", draws_at="2110-01-01T00:00:00Z", draw_source="dice",
             line_payment_timeout_ms=MONTH_MS)
    for n in range(4):
        shop.enter("sets", f"u{n}", shop.name("set"), 1)
    shop.do("PATCH", f"/v1/sales/{shop.name('sets')}", {"draws_at": at(0)})
    draw = f"/v1/sales/{shop.name('sets')}/draw"
    shop.wait_for(draw, "state", "sealed")
    shop.do("POST", draw, {"value": "6"})
    shop.wait_for(draw, "state", "done")


def views(cluster: Cluster, part: int) -> dict[str, dict]:
    paths = [f"/v1/skus/{sku}{part}" for sku in SKUS] + [f"/v1/sales/{sale}{part}" for sale in SALES]
    paths += [f"/v1/sales/{sale}{part}/entries" for sale in ("quotas", "sets")] + [f"/v1/denylist/suspended{part}"]
    return read_views(cluster, part, paths, SALES)


def write(cluster: Cluster, part: int, post: Callable[..., dict]) -> None:
    shop = Shop(cluster, part, post)
    for sku in ("cap", "scarf"):
        stock(shop, sku, 100)
    write_checkouts(shop)
    write_refunds(shop)
    write_closed_orders(shop)
    write_rehearsals(shop)
    write_waiting_kits(shop)
    assert shop.report("lost", LOST_ORDER, "ch-lost") == "unmatched"  # with a reason for review
    shop.do("PUT", f"/v1/denylist/{shop.name('suspended')}", {"until": "2099-01-01T00:00:00Z"})  # its audit entry has the end
