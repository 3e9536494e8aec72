"""Some of everything that data format 8 brought: for make, like format_2.

make also calls write_past before everything else, and write_pending_events after everything else.
"""
from collections.abc import Callable

import format_7
from cluster import Cluster
from clusters.persisting import wait_persisted
from format_2 import MONTH_MS, Shop, at, read_views
from format_5 import DELIVERY, change, line, paid_order, put_sale, stock
from format_7 import ARCHIVED, EXCHANGES_END, expect_refusal, hours_into_past, place, put_offers
from time_jump import TimeJump

SHELF = [f"shelf-{n}" for n in range(100)]  # the SKUs of the longest cart, shared by all parts
SKUS = ("tea", "pot", "vase", "coat", "boot", "sock")
SALES = ("catalogue", "goodwill", "tightened", "overruled", "strikes")
STRUCK_USERS = ("timely", "tardy")


def stock_shelf(cluster: Cluster) -> None:
    if cluster.ctl_succeeds("sku", "get", SHELF[0]):
        return
    for n, sku in enumerate(SHELF):
        cluster.stage.put_sku(sku, 100)
        if n % (format_7.PAST_EVENTS_MAX // 8) == 0:
            wait_persisted(cluster)


def shelf_lines(quantity: int) -> list[dict]:
    return [{"sku": sku, "quantity": quantity} for sku in SHELF]


def priced_shelf_lines(quantity: int) -> list[dict]:
    return [{**item, "unit_price": 100 + n} for n, item in enumerate(shelf_lines(quantity))]


def put_catalogue(shop: Shop, sale: str) -> None:
    shop.cluster.ctl("sale", "put", shop.name(sale), "--catalogue", "--currency", "EUR", "--payment-timeout", f"{MONTH_MS}ms")


def read(shop: Shop, path: str) -> dict:
    return shop.stage.expect(200, "GET", path + "?consistency=strong", who="admin", listener="admin").json


def expired_order(shop: Shop, key: str, sale: str, sku: str) -> str:
    order = shop.order(key, sale, lines=[line(shop, sku)])["order_id"]
    shop.wait_for(f"/v1/orders/{order}", "status", "expired")
    return order


def unrecorded_shop(cluster: Cluster, part: int) -> Shop:
    """A shop whose responses are not kept in golden.json."""
    def post(key: str, path: str, body: dict, status: int = 201, who: str = "backend", listener: str = "public") -> dict:
        return cluster.stage.expect(status, "POST", path, body, who=who, key=key, listener=listener).json
    return Shop(cluster, part, post)


def write_refunded_cart(shop: Shop, sale: str) -> None:
    """A new catalogue with a paid cart of 100 order lines. It gets goodwill, and every third SKU is partly returned."""
    put_catalogue(shop, sale)
    cart = paid_order(shop, sale, sale, priced_shelf_lines(3))
    change(shop, sale + "-goodwill", cart, "refund", {"amount": 70, "goodwill": True})
    change(shop, sale + "-returned", cart, "refund", {"lines": shelf_lines(1)[::3], "restock": True})


def write_past_strikes(shop: Shop) -> None:
    """Orders that will expire with a strike, and a paid one that leaves memory because the closing time becomes earlier."""
    stock(shop, "pin", 3)
    sale, sku = shop.name("past-strikes"), shop.name("pin")
    shop.stage.put_sale(sale, [sku], strikes_max=1, late_payment="refund")
    for user in STRUCK_USERS:
        place(shop.cluster, sale, sku, shop.name(user), "struck")
    shop.cluster.ctl("order", "pay", place(shop.cluster, sale, sku, "prompt", ARCHIVED))
    shop.do("PATCH", f"/v1/sales/{sale}", {"closes_at": hours_into_past(4)})


def write_past(cluster: Cluster, url: str, time: TimeJump, write_lost: Callable[[], None] = lambda: None,
               settle: Callable[[], None] = lambda: None) -> None:
    """The past of format 7, in which carts and orders with strikes also leave memory, and the restore loses pre-orders."""
    stock_shelf(cluster)
    shops = [unrecorded_shop(cluster, part) for part in (1, 2)]
    for shop in shops:
        write_refunded_cart(shop, "past-carts")
        write_past_strikes(shop)
        wait_persisted(cluster)
    cluster.stage.put_sku("preordered", 1)
    cluster.stage.put_sale("preorders", [], offers=[{"sku": "preordered", "unit_price": 250, "oversell_allowance": 5}])

    def preorder() -> None:
        cluster.ctl("order", "pay", place(cluster, "preorders", "preordered=4", "eager", ARCHIVED))
        write_lost()

    format_7.write_past(cluster, url, time, write_lost=preorder, denied_users=len(shops) * len(STRUCK_USERS), settle=settle)
    assert cluster.ctl_json("sku", "get", "preordered")["available"] == -3
    assert cluster.node(1).status()["orders"] == 1  # that of format_7.write_lasting_order


def past_order(shop: Shop, sale: str, user: str) -> dict:
    (order,) = shop.stage.items(f"/v1/orders?sale_id={shop.name(sale)}&user_id={shop.name(user)}")
    return order


def write_recalls(shop: Shop) -> None:
    """A cart returns to memory with its refunds and its goodwill, and two orders with their strikes. One was paid in time."""
    cart = past_order(shop, "past-carts", "past-carts")["order_id"]
    change(shop, "cart-recalled", cart, "refund", {"lines": shelf_lines(1)[-1:], "restock": False})
    assert read(shop, f"/v1/orders/{cart}")["goodwill_amount"] == 70
    timely, tardy = (past_order(shop, "past-strikes", user) for user in STRUCK_USERS)
    assert shop.report("timely", timely["order_id"], "ch-timely", paid_at=timely["created_at"]) == "paid"
    shop.stage.expect(404, "GET", f"/v1/denylist/{timely['user_id']}", who="backend", listener="admin")
    assert shop.report("tardy", tardy["order_id"], "ch-tardy") == "refund_due"
    assert read(shop, f"/v1/orders/{tardy['order_id']}")["strike_id"] == tardy["strike_id"]


def write_short_carts(shop: Shop) -> None:
    """One without prices, and one whose replacement keeps a price and states another."""
    cart = shop.order("unpriced", "catalogue", lines=[line(shop, "tea", 2), line(shop, "pot")])["order_id"]
    shop.do("POST", f"/v1/orders/{cart}/pay", {"payment_id": shop.name("ch-unpriced"), "amount": 0, "currency": "EUR"})
    cart = shop.order("priced", "catalogue", lines=[{**line(shop, "tea"), "unit_price": 450}], extras=[DELIVERY])["order_id"]
    shop.post(shop.name("priced-replaced"), f"/v1/orders/{cart}/replace",
              {"lines": [line(shop, "tea", 2), {**line(shop, "pot"), "unit_price": 2900}]})
    shop.do("POST", "/v1/stock/lookups", {"skus": [shop.name("tea"), shop.name("pot")]})  # for its frames


def write_long_carts(shop: Shop) -> None:
    """Each command that takes order lines, with 100 of them, and a refusal because of the last one."""
    cart = shop.order("long", "catalogue", lines=priced_shelf_lines(1))["order_id"]
    cart = shop.post(shop.name("long-replaced"), f"/v1/orders/{cart}/replace", {"lines": priced_shelf_lines(3)})["order_id"]
    rest = shop.post(shop.name("long-reduced"), f"/v1/orders/{cart}/cancel", {"lines": shelf_lines(1)}, status=200)
    assert shop.report("long", rest["order_id"], "ch-long", amount=rest["amount"]) == "paid"
    lines = shelf_lines(2)[:-1] + [{**line(shop, "tea", 2), "unit_price": 50}]
    cart = change(shop, "long-exchanged", rest["order_id"], "exchange", {"lines": lines})
    change(shop, "long-returned", cart, "refund", {"lines": shelf_lines(1)[:-1] + [line(shop, "tea")], "restock": True})
    shop.order("long-reserved", "catalogue", lines=shelf_lines(1))
    refusal = shop.order("long-refused", "catalogue", status=409, lines=shelf_lines(1)[:-1] + [line(shop, "pot", 101)])
    assert (refusal["code"], refusal["line"]) == ("SOLD_OUT", 100), refusal


def write_goodwill(shop: Shop) -> None:
    """Returns after a price cut: goodwill is not deducted, and the stored responses have both reasons for a deduction."""
    cases = {"marked": ({"amount": 100, "goodwill": True}, None),
             "unmarked": ({"amount": 400}, "PRICE_CUT"),
             "exhausted": ({"amount": 500, "goodwill": True}, "NO_MONEY_LEFT")}
    put_sale(shop, "goodwill", {"vase": 300})
    orders = {key: paid_order(shop, key, "goodwill", [line(shop, "vase", 2)]) for key in cases}
    put_offers(shop, "goodwill", {"vase": 100})
    for key, (refund, reason) in cases.items():
        change(shop, key + "-refunded", orders[key], "refund", refund)
        answer = shop.post(shop.name(key + "-returned"), f"/v1/orders/{orders[key]}/refund",
                           {"lines": [line(shop, "vase")], "restock": True}, status=200, who="admin", listener="admin")
        assert answer.get("deduction", {}).get("reason") == reason, answer


def write_tightening(shop: Shop) -> None:
    """A closed sale ends its late payments and exchanges, and gets an earlier closing time."""
    put_sale(shop, "tightened", {"coat": 250, "boot": 250}, late_payment="accept_if_available",
             buyer_exchange_until=EXCHANGES_END)
    order = paid_order(shop, "coat", "tightened", [line(shop, "coat")])
    sale = f"/v1/sales/{shop.name('tightened')}"
    shop.do("POST", sale + "/close", {})
    shop.do("PATCH", sale, {"late_payment": "refund", "buyer_exchange_until": None})
    shop.do("PATCH", sale, {"closes_at": at(0)})
    expect_refusal(shop, "coat", order, "exchange", {"lines": [line(shop, "boot")]}, "EXCHANGE_NOT_ALLOWED")


def write_late_payments(shop: Shop) -> None:
    """One stays refused, one is accepted after its refusal, and one with extras is accepted when it is first reported."""
    shop.stage.put_sale(shop.name("overruled"), [shop.name("boot")], payment_timeout_ms=100, late_payment="refund")
    orders = {key: expired_order(shop, key, "overruled", "boot") for key in ("declined", "overruled", "accepted")}

    def pay(key: str, **more: object) -> tuple[str, dict]:
        return f"/v1/orders/{orders[key]}/pay", {"payment_id": shop.name("ch-" + key), "amount": 250, "currency": "EUR", **more}

    assert "`accept_late`" in shop.post(shop.name("ch-declined"), *pay("declined"), 409, "admin", "admin")["detail"]
    assert shop.report("overruled", orders["overruled"], "ch-overruled") == "refund_due"
    shop.do("POST", *pay("overruled", accept_late=True))
    shop.do("POST", *pay("accepted", accept_late=True, amount=740, extras=[DELIVERY]))


def write_strike(shop: Shop, sale: str) -> None:
    shop.stage.put_sale(shop.name(sale), [shop.name("sock")], payment_timeout_ms=100, strikes_max=3)
    assert read(shop, "/v1/orders/" + expired_order(shop, sale, sale, "sock"))["strike_id"] > 0


def write_pending_events(cluster: Cluster) -> None:
    """Events with a long refund, goodwill and a strike ID. PostgreSQL must be stopped, so that they stay in the state."""
    shop = unrecorded_shop(cluster, 2)
    write_refunded_cart(shop, "pending-carts")
    write_strike(shop, "pending-strikes")


def views(cluster: Cluster, part: int) -> dict[str, dict]:
    sales, paths = list(SALES), [f"/v1/skus/{sku}{part}" for sku in SKUS]
    if format_7.has_past(cluster):
        sales.append("past-carts")
        paths += ["/v1/skus/preordered", "/v1/sales/preorders", f"/v1/sales/past-strikes{part}", f"/v1/denylist/tardy{part}"]
        shop = unrecorded_shop(cluster, part)
        paths += ["/v1/orders/" + past_order(shop, "past-strikes", user)["order_id"] for user in STRUCK_USERS]
    return read_views(cluster, part, paths + [f"/v1/sales/{sale}{part}" for sale in sales], sales)


def write(cluster: Cluster, part: int, post: Callable[..., dict]) -> None:
    shop = Shop(cluster, part, post)
    for sku in SKUS:
        stock(shop, sku, 100)
    if format_7.has_past(cluster):
        write_recalls(shop)
    stock_shelf(cluster)
    put_catalogue(shop, "catalogue")
    write_short_carts(shop)
    write_long_carts(shop)
    write_goodwill(shop)
    write_tightening(shop)
    write_late_payments(shop)
    write_strike(shop, "strikes")
