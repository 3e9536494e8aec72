"""What data format 3 brought, some of each, written through the gateway: for make, like format_2."""
import time
from collections.abc import Callable

from cluster import Cluster
from format_2 import MONTH_MS, Shop, at, read_views


def write_invitations(shop: Shop) -> None:
    """Who grants the rights to order: nobody says so, the users, the shop."""
    for sale, more in (("members", {}), ("asked", {"eligibility_granted_by": "users"}),
                       ("invited", {"eligibility_granted_by": "shop"})):
        name = shop.name(sale)
        shop.stage.put_sale(name, [shop.name("C")], eligibility_required=True, draft=True, open_to_all_at="2100-01-01T00:00:00Z",
                            **more)
        shop.stage.expect(201, "POST", f"/v1/sales/{name}/eligibilities", {"user_id": "member"}, who="backend",
                          key=shop.name(sale + "-right"))
        shop.do("PATCH", f"/v1/sales/{name}", {"draft": False})


def write_returned_money(shop: Shop) -> None:
    """A refund that failed, a dispute that was won, and money without an order that came again."""
    def went_back(event: str, order: str, payment: str, total: int, seconds: int) -> None:
        outcome = shop.report(event, order, payment, type="payment.refunded", refunded_amount=total, as_of=begun + seconds)
        assert outcome in ("refunded", "returned", "recorded", "ignored"), outcome

    begun = int(time.time())
    shop.stage.put_sale(shop.name("money"), [shop.name("C")], payment_timeout_ms=MONTH_MS)
    order = shop.order("comes-again", "money", units=2)["order_id"]
    assert shop.report("again", order, "ch-again", amount=500, paid_at=at(0)) == "paid"
    for event, total, seconds in (("part", 200, 1), ("all", 500, 2), ("won", 100, 3)):
        went_back(event, order, "ch-again", total, seconds)
    assert shop.report("nobody", "0000000000001", "ch-nobody") == "unmatched"
    for event, total, seconds in (("nobody-all", 250, 1), ("nobody-failed", 50, 2)):
        went_back(event, "0000000000001", "ch-nobody", total, seconds)


def write_versions(shop: Shop) -> None:
    """Changes of what the caller has read, and refusals that say much."""
    order = shop.order("read", "money")["order_id"]
    tag = shop.stage.expect(200, "GET", f"/v1/orders/{order}", who="backend").headers["etag"]
    shop.stage.expect(200, "POST", f"/v1/orders/{order}/cancel", {}, who="backend", key=shop.name("if-read"),
                      headers={"If-Match": tag})
    sku = "/v1/skus/" + shop.name("C")
    tag = shop.stage.expect(200, "GET", sku, who="admin").headers["etag"]
    shop.stage.expect(201, "POST", sku + "/adjustments", {"delta": 3}, who="admin", listener="admin", key=shop.name("if-stock"),
                      headers={"If-Match": tag})
    shop.stage.put_sale(shop.name("gift"), [],
                        offers=[{"sku": shop.name("C"), "unit_price": 0}], payment_timeout_ms=MONTH_MS, orders_per_user_max=2)
    user = {"user_id": shop.name("glad")}
    gifts = [shop.order(f"gift-{n}", "gift", **user)["order_id"] for n in range(2)]
    shop.order("gift-refused", "gift", status=409, **user)
    shop.post(shop.name("gift-back"), f"/v1/orders/{gifts[1]}/cancel", {}, status=200)


def write_notes(shop: Shop) -> None:
    """Given with the order, changed, taken away, kept by the order that comes next."""
    shop.stage.put_sale(shop.name("notes"), [shop.name("C")], payment_timeout_ms=MONTH_MS)
    given = [shop.order(f"note-{n}", "notes", note="ring twice", reference=shop.name(f"R-{n}-"))["order_id"] for n in range(4)]
    shop.do("PATCH", f"/v1/orders/{given[1]}", {"note": "für Oma"})
    shop.do("PATCH", f"/v1/orders/{given[2]}", {"note": None, "reference": "R-new"})
    shop.post(shop.name("note-replaced"), f"/v1/orders/{given[3]}/replace", {"lines": [{"sku": shop.name("C"), "quantity": 2}]})


def views(cluster: Cluster, part: int) -> dict[str, dict]:
    sales = "members asked invited money gift notes".split()
    return read_views(cluster, part, [f"/v1/sales/{sale}{part}" for sale in sales], sales)


def write(cluster: Cluster, part: int, post: Callable[..., dict]) -> None:
    shop = Shop(cluster, part, post)
    write_invitations(shop)
    write_returned_money(shop)
    write_versions(shop)
    write_notes(shop)
