"""Some of everything that data format 7 brought: for make, like format_2.

Much of it concerns orders that have left memory, so the cluster's life begins some days ago, with write_past.
"""
from collections.abc import Callable

import format_6
from cluster import Cluster
from clusters.persisting import wait_persisted
from format_2 import MONTH_MS, Shop, at, read_views
from format_5 import DELIVERY, VOUCHER, change, line, paid_order, put_sale, stock
from time_jump import DAY_MS, HOUR_MS, TimeJump

PAST_MS = 3 * DAY_MS
PAST_EVENTS_MAX = 128
ARCHIVED = "archived"  # the reference of the orders that only PostgreSQL has in the end
SKUS = ("mug", "cup", "sticker", "stall", "lamp", "shade")
SALES = ("cuts", "versions", "gifts", "halted", "ended", "withdrawn", "coming")
EXCHANGES_END = "2099-01-01T00:00:00Z"


def hours_into_past(hours: int) -> str:
    return at((hours * HOUR_MS - PAST_MS) / 1000)


def place(cluster: Cluster, sale: str, sku: str, user: str, reference: str) -> str:
    return cluster.ctl_json("order", "place", sale, "--user", user, "--line", sku, "--reference", reference)["order_id"]


def write_past_draw(cluster: Cluster) -> None:
    """Nobody wins, because there is no stock."""
    cluster.ctl("sku", "put", "prize")
    cluster.stage.put_sale("past-draw", ["prize"], allocation="draw", draw_source="dice", draws_at=hours_into_past(1),
                           closes_at=hours_into_past(4))
    for user in ("u1", "u2", "u3"):
        cluster.ctl("line", "enter", "past-draw", user, "prize")


def write_lasting_order(cluster: Cluster) -> None:
    """An unpaid order keeps its user in memory after the sale, although the user's paid order leaves."""
    cluster.stage.put_sku("print", 2)
    cluster.stage.put_sale("reopened", ["print"], payment_timeout_ms=MONTH_MS, closes_at=hours_into_past(1))
    cluster.ctl("order", "pay", place(cluster, "reopened", "print", "lasting", ARCHIVED))
    place(cluster, "reopened", "print", "lasting", "unpaid")


def wrap_event_ring(cluster: Cluster) -> None:
    """Twice, so that the next raise of events-max moves the ring's base."""
    for n in range(2 * PAST_EVENTS_MAX):
        cluster.stage.expect(201, "POST", "/v1/skus/replayed/adjustments", {"delta": 1}, who="admin", listener="admin",
                             key=f"wrap-{n}")
        if n % (PAST_EVENTS_MAX // 4) == 0:
            wait_persisted(cluster)


def write_past(cluster: Cluster, url: str, time: TimeJump, write_lost: Callable[[], None] = lambda: None,
               denied_users: int = 0, settle: Callable[[], None] = lambda: None) -> None:
    """Sales that end and leave memory, and a restore that repeats a late payment. Afterwards the node has the real time.

    For later formats: the restore also loses what write_lost does, settle runs during its hold, and their denied users stay
    in memory.
    """
    sales = {"past1": "poster1", "past2": "poster2", "restored": "replayed"}
    for sale, sku in sales.items():
        cluster.stage.put_sku(sku, 3)
        cluster.stage.put_sale(sale, [sku], orders_per_user_max=1, late_payment="accept_if_available",
                               closes_at=hours_into_past(4))
    for part in (1, 2):
        for user in ("greedy", "honest"):
            place(cluster, f"past{part}", f"poster{part}", user, "late")
    replayed = place(cluster, "restored", "replayed", "u1", ARCHIVED)
    write_past_draw(cluster)
    write_lasting_order(cluster)

    time.forward(2 * HOUR_MS)
    cluster.ctl("sale", "put", "reopened", "--closes", hours_into_past(4))
    cluster.wait("the draw", lambda: cluster.ctl_succeeds("sale", "draw", "past-draw", "6", "--yes"))
    for part in (1, 2):
        cluster.ctl("order", "pay", place(cluster, f"past{part}", f"poster{part}", "greedy", ARCHIVED))
    cluster.ctl("sku", "adjust", "--", "replayed", "-3")
    wait_persisted(cluster)

    def deliver_and_pay() -> None:
        cluster.ctl("sku", "adjust", "replayed", "+1")
        cluster.ctl("order", "pay", replayed)
        write_lost()
        wait_persisted(cluster)

    format_6.restore(cluster, url, deliver_and_pay)
    settle()
    cluster.ctl("cluster", "resume", "--yes", "--postgres-url", url)
    assert cluster.ctl_json("sku", "get", "replayed")["missing"] == 1
    time.forward(HOUR_MS)
    wrap_event_ring(cluster)

    cluster.node(1).options += ["--events-max", "100000"]
    time.forward(PAST_MS - 3 * HOUR_MS)
    cluster.wait("all other users have left memory",
                 lambda: f"\nholdfast_users {1 + denied_users}\n" in cluster.node(1).metrics_text())


def has_past(cluster: Cluster) -> bool:
    """The clusters of the upgrade tests begin today, without write_past."""
    return any(sale["id"] == "past-draw" for sale in cluster.ctl_json("sale", "list"))


def write_recalls(shop: Shop) -> None:
    """Late payments recall their orders and their users' totals. One user has already bought all that the sale allows."""
    for user, outcome in (("greedy", "refund_due"), ("honest", "paid")):
        (order,) = shop.cluster.ctl_json("order", "list", "--sale", shop.name("past"), "--user", user, "--status", "expired")
        assert shop.report("late-" + user, order["order_id"], "ch-late-" + user) == outcome


def put_offers(shop: Shop, sale: str, prices: dict[str, int]) -> None:
    offers = [{"sku": shop.name(sku), "unit_price": price} for sku, price in prices.items()]
    shop.do("PATCH", f"/v1/sales/{shop.name(sale)}", {"offers": offers})


def expect_refusal(shop: Shop, key: str, order: str, verb: str, body: dict, code: str) -> None:
    """The buyer of the order with this key asks."""
    answer = shop.stage.call("POST", f"/v1/orders/{order}/{verb}", body, who="user:" + shop.name(key), key=verb)
    assert answer.code == code, answer.body


def write_money(shop: Shop) -> None:
    """A refunded price cut buys nothing and is not returned again, and a replacement rejects an outdated checkout."""
    put_sale(shop, "cuts", {"mug": 300}, buyer_exchange_until=EXCHANGES_END)
    order = paid_order(shop, "cut", "cuts", [line(shop, "mug", 2)])
    put_offers(shop, "cuts", {"mug": 100})
    change(shop, "cut-refunded", order, "refund", {"amount": 400})
    expect_refusal(shop, "cut", order, "exchange", {"lines": [line(shop, "mug", 6)]}, "PRICE_DIFFERS")
    change(shop, "cut-returned", order, "refund", {"lines": [line(shop, "mug")], "restock": True})
    put_sale(shop, "versions", {"mug": 250, "cup": 250})
    order = shop.order("version", "versions", lines=[line(shop, "mug")], extras=[VOUCHER])["order_id"]
    shop.do("PATCH", f"/v1/orders/{order}", {"extras": [DELIVERY]})
    order = shop.post(shop.name("version-kept"), f"/v1/orders/{order}/replace", {"lines": [line(shop, "cup")]})["order_id"]
    assert shop.report("version", order, "ch-version", amount=150, extras=[VOUCHER], order_version=1) == "rejected"


def write_gifts(shop: Shop) -> None:
    put_sale(shop, "gifts", {"sticker": 0}, buyer_exchange_until=EXCHANGES_END)
    order = shop.order("sticker", "gifts", lines=[line(shop, "sticker")])["order_id"]
    shop.do("POST", f"/v1/sales/{shop.name('gifts')}/close", {})
    expect_refusal(shop, "sticker", order, "exchange", {"lines": [line(shop, "sticker", 2)]}, "EXCHANGE_NOT_ALLOWED")
    shop.do("PATCH", f"/v1/orders/{order}", {"exchanges_closed": True})
    expect_refusal(shop, "sticker", order, "cancel", {}, "ORDER_NOT_CANCELLABLE")


def write_paused_hold(shop: Shop) -> None:
    """An entry that is served immediately, and a unit that is kept for a pair during the sale's second pause."""
    stock(shop, "stall", 2)
    put_sale(shop, "halted", {"stall": 250}, line_hold_ms=DAY_MS, line_payment_timeout_ms=MONTH_MS, strikes_max=1)
    holder = shop.order("stalled", "halted", lines=[line(shop, "stall")])["order_id"]
    for user, quantity in (("instant", 1), ("pair", 2), ("single", 1)):
        shop.enter("halted", user, shop.name("stall"), quantity)
    shop.post(shop.name("stall-back"), f"/v1/orders/{holder}/cancel", {}, status=200)
    for verb in ("pause", "resume", "pause"):
        shop.cluster.ctl("sale", verb, shop.name("halted"))


def write_leftovers(shop: Shop) -> None:
    """One sale has closed and one has withdrawn an offer. More deliveries than a SKU remembers arrive for the next sale."""
    stock(shop, "lamp", 1)
    stock(shop, "shade", 1)  # which no sale offers
    orders = {}
    for sale in ("ended", "withdrawn"):
        put_sale(shop, sale, {"cup": 250, "lamp": 250}, buyer_exchange_until=EXCHANGES_END)
        orders[sale] = paid_order(shop, sale, sale, [line(shop, "cup", 2)])
    shop.do("POST", f"/v1/sales/{shop.name('ended')}/close", {})
    put_offers(shop, "withdrawn", {"cup": 250})
    put_sale(shop, "coming", {"lamp": 900}, opens_at="2110-01-01T00:00:00Z")
    for n in range(10):
        shop.do("POST", f"/v1/skus/{shop.name('lamp')}/adjustments", {"delta": 5}, key=f"lamps-{n}-")
    expect_refusal(shop, "ended", orders["ended"], "exchange", {"lines": [line(shop, "lamp", 2)]}, "SOLD_OUT")


def views(cluster: Cluster, part: int) -> dict[str, dict]:
    paths = [f"/v1/skus/{sku}{part}" for sku in SKUS] + [f"/v1/sales/{sale}{part}" for sale in SALES]
    paths.append(f"/v1/sales/halted{part}/entries")
    if has_past(cluster):
        paths += [f"/v1/sales/past{part}", f"/v1/skus/poster{part}", "/v1/sales/past-draw/draw"]
    return read_views(cluster, part, paths, SALES)


def write(cluster: Cluster, part: int, post: Callable[..., dict]) -> None:
    shop = Shop(cluster, part, post)
    for sku in ("mug", "cup", "sticker"):
        stock(shop, sku, 100)
    if has_past(cluster):
        write_recalls(shop)
    write_money(shop)
    write_gifts(shop)
    write_paused_hold(shop)
    write_leftovers(shop)
