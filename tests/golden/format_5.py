"""Some of everything that data format 5 brought: for make, like format_2."""
import time
from collections.abc import Callable

from cluster import Cluster
from format_2 import MONTH_MS, Shop, read_views

DELIVERY = {"label": "Delivery", "amount": 490}
VOUCHER = {"label": "Gutschein für Oma", "amount": -100}
SALES = ("totals", "debits", "sizes", "kits", "pairs")


def line(shop: Shop, sku: str, quantity: int = 1) -> dict:
    return {"sku": shop.name(sku), "quantity": quantity}


def stock(shop: Shop, sku: str, units: int) -> None:
    shop.create_sku(shop.name(sku))
    shop.do("POST", f"/v1/skus/{shop.name(sku)}/adjustments", {"delta": units}, key="stock-" + sku)


def put_sale(shop: Shop, sale: str, prices: dict[str, int], **options: object) -> None:
    offers = [{"sku": shop.name(sku), "unit_price": price} for sku, price in prices.items()]
    shop.stage.put_sale(shop.name(sale), [], offers=offers, payment_timeout_ms=MONTH_MS, **options)


def paid_order(shop: Shop, key: str, sale: str, lines: list[dict], **more: object) -> str:
    """Its payment has the id ch-KEY."""
    order = shop.order(key, sale, lines=lines, **more)
    assert shop.report(key, order["order_id"], "ch-" + key, amount=order["amount"]) == "paid"
    return order["order_id"]


def change(shop: Shop, key: str, order: str, verb: str, body: dict) -> str:
    """Exchanges or refunds an order, and returns the order of the response."""
    return shop.post(shop.name(key), f"/v1/orders/{order}/{verb}", body, status=201 if verb == "exchange" else 200,
                     who="admin", listener="admin")["order_id"]


def write_extras(shop: Shop) -> None:
    """Given with the order, changed, removed, reported with the payment, and shared by a refund."""
    put_sale(shop, "totals", {"S": 250})
    orders = [shop.order(f"total-{n}-", "totals", lines=[line(shop, "S")], extras=[DELIVERY])["order_id"] for n in range(4)]
    shop.do("PATCH", f"/v1/orders/{orders[1]}", {"extras": [DELIVERY, VOUCHER]})
    shop.do("PATCH", f"/v1/orders/{orders[2]}", {"extras": []})
    assert shop.report("total-wrong", orders[3], "ch-total", amount=150) == "rejected"
    assert shop.report("total-right", orders[3], "ch-total", amount=150, extras=[VOUCHER]) == "paid"
    order = paid_order(shop, "discounted", "totals", [line(shop, "S", 2)], extras=[DELIVERY, VOUCHER])
    change(shop, "discounted-back", order, "refund", {"lines": [line(shop, "S")], "restock": True})


def write_payments_under_way(shop: Shop) -> None:
    """One that is still under way, one that failed and one that arrived."""
    put_sale(shop, "debits", {"S": 250}, pending_payment_timeout_ms=2 * MONTH_MS)
    orders = [shop.order(f"debit-{n}-", "debits", lines=[line(shop, "S")])["order_id"] for n in range(3)]
    for n, order in enumerate(orders):
        assert shop.report(f"debit-{n}-", order, f"ch-debit-{n}-", type="payment.pending") == "pending"
    assert shop.report("debit-failed", orders[1], "ch-debit-1-", type="payment.failed") == "failed"
    assert shop.report("debit-paid", orders[2], "ch-debit-2-") == "paid"


def write_exchanges(shop: Shop) -> None:
    """Of an unpaid order; by the buyer; a chain of a cheaper, a dearer and a handed-over order; and won disputes."""
    put_sale(shop, "sizes", {"S": 250, "XL": 250, "XS": 200}, buyer_exchange_until="2099-01-01T00:00:00.000Z")
    unpaid = shop.order("guest", "sizes", lines=[line(shop, "S")], extras=[DELIVERY])["order_id"]
    change(shop, "account", unpaid, "exchange", {"user_id": shop.name("account")})
    own = paid_order(shop, "own", "sizes", [line(shop, "S")])
    shop.as_user(shop.name("own"), f"/v1/orders/{own}/exchange", {"lines": [line(shop, "XL")]}, "own-size")
    order = paid_order(shop, "chain", "sizes", [line(shop, "S")], reference=shop.name("R-chain"))
    for key, body in (("cheaper", {"lines": [line(shop, "XS")]}),
                      ("dearer", {"lines": [line(shop, "XL")], "waive_difference": True, "restock": False}),
                      ("handed", {"user_id": shop.name("friend")})):
        order = change(shop, key, order, "exchange", body)
    begun = int(time.time())
    for key, totals in (("won", (250, 0)), ("won-exchanged", (250, 0)), ("lost-exchanged", (250,))):
        order = paid_order(shop, key, "sizes", [line(shop, "S")])
        if key != "won":
            change(shop, key + "-size", order, "exchange", {"lines": [line(shop, "XL")]})
        for n, total in enumerate(totals):
            assert shop.report(f"{key}-{n}-", order, "ch-" + key, type="payment.refunded", refunded_amount=total,
                               as_of=begun + n) == "refunded"


def write_parts(shop: Shop) -> None:
    """A kit and a pack: reserved, sold, and one of them refunded."""
    shop.create_sku(shop.name("kit"), parts=[line(shop, "S"), line(shop, "XS", 2)])
    shop.create_sku(shop.name("pack"), parts=[line(shop, "S", 3)])
    put_sale(shop, "kits", {"kit": 600, "pack": 700, "S": 250})
    shop.order("kit-reserved", "kits", lines=[line(shop, "kit"), line(shop, "S")])
    order = paid_order(shop, "kit-sold", "kits", [line(shop, "kit", 2), line(shop, "pack")])
    change(shop, "kit-broken", order, "refund", {"lines": [line(shop, "kit")], "restock": False, "reason": "broken"})


def write_line_hold(shop: Shop) -> None:
    """One unit is kept for a pair, and a single request waits behind it."""
    stock(shop, "seat", 2)
    put_sale(shop, "pairs", {"seat": 250}, line_hold_ms=86400000)
    holders = [shop.order(f"seat-{n}-", "pairs", lines=[line(shop, "seat")])["order_id"] for n in range(2)]
    shop.enter("pairs", "pair", shop.name("seat"), 2)
    shop.enter("pairs", "single", shop.name("seat"), 1)
    shop.post(shop.name("seat-back"), f"/v1/orders/{holders[0]}/cancel", {}, status=200)


def views(cluster: Cluster, part: int) -> dict[str, dict]:
    paths = [f"/v1/skus/{sku}{part}" for sku in ("S", "XL", "XS", "kit", "pack", "seat")]
    paths += [f"/v1/sales/{sale}{part}" for sale in SALES] + [f"/v1/sales/pairs{part}/entries"]
    return read_views(cluster, part, paths, SALES)


def write(cluster: Cluster, part: int, post: Callable[..., dict]) -> None:
    shop = Shop(cluster, part, post)
    for sku in ("S", "XL", "XS"):
        stock(shop, sku, 100)
    write_extras(shop)
    write_payments_under_way(shop)
    write_exchanges(shop)
    write_parts(shop)
    write_line_hold(shop)
