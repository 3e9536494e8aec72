"""Catalogue sales over HTTP, at a real node.

    catalogue_http.py GATEWAY NODE [NAME …]        only the tests with these names
"""
import harness  # noqa: F401
from clients.carts import check_ordinary_sale, invalid, priced
from clients.shop_api import Shop, expect, lines
from clusters.gateway import run_gateway_tests
from gateway_refuses import press, warm
from processes import wait

CATALOGUE = {"catalogue": True, "currency": "EUR"}
LONG_SKUS = [f"{number:064}" for number in range(101)]
PRICE_MAX = 10**11


def prepare(stage):
    stage.shop = Shop(stage)
    create(stage.shop, "shop")
    for sku in ("mug", "tea", *LONG_SKUS):
        stage.put_sku(sku, 10000)


def create(shop, sale, **options):
    shop.call(201, "PUT", f"/v1/sales/{sale}", {**CATALOGUE, **options}, "admin", If_None_Match="*")


def cart(order_lines, sale="shop", **fields):
    return {"sale_id": sale, "user_id": "ann", "lines": order_lines, **fields}


def change(shop, status, order, action, **body):
    return shop.call(status, "POST", f"/v1/orders/{order['order_id']}/{action}", body)


def confirm(shop, order, status=200):
    return change(shop, status, order, "pay", payment_id=order["order_id"], amount=order["amount"], currency="EUR")


def test_ordinary_sales_refuse_carts(stage):
    check_ordinary_sale(stage.shop, "ordinary")
    stage.shop.open_sale("gone", {"A": 1}, units=0)
    warm(stage, "gone", "SOLD_OUT")
    expect(press(stage, "gone", lines=priced(A=1)).json, status=400, field="/lines/0/unit_price")
    expect(press(stage, "gone", lines=lines(A=1) * 17).json, status=400, field="/lines")


def test_prices(stage):
    shop = stage.shop
    body = cart(priced(mug=1290) * 2 + lines(tea=1))
    order = shop.call(201, "POST", "/v1/orders", body, Idempotency_Key="prices")
    expect(order, amount=2580, lines=[{"sku": "mug", "quantity": 2, "unit_price": 1290}, *lines(tea=1)])
    assert shop.call(201, "POST", "/v1/orders", body, Idempotency_Key="prices") == order
    shop.call(422, "POST", "/v1/orders", cart(priced(mug=1) * 2 + lines(tea=1)), Idempotency_Key="prices")
    path = f"/v1/orders/{order['order_id']}"
    invalid(shop, "/lines/1/unit_price", "POST", path + "/replace", {"lines": lines(mug=1, **{LONG_SKUS[0]: 1})})
    invalid(shop, "/lines/1/unit_price", "POST", path + "/exchange", {"lines": priced(tea=0, mug=5)})
    invalid(shop, "/lines/0/unit_price", "POST", path + "/cancel", {"lines": priced(mug=1290)})
    expect(change(shop, 201, order, "replace", lines=lines(mug=1) + priced(tea=10)), amount=1300)


def test_invalid_carts_leave_the_key_free(stage):
    cases = [(cart(priced(mug=price)), "/lines/0/unit_price") for price in (-1, PRICE_MAX + 1, 1.5, "1", None)]
    cases += [(cart(priced(mug=1, tea=1) + priced(mug=2)), "/lines/2/unit_price"), (cart(lines(mug=1) * 101), "/lines"),
              (cart(lines(mug=10**6) * 17), "/lines"), (cart(lines(mug=1), if_sold_out="line"), "/if_sold_out")]
    for body, field in cases:
        invalid(stage.shop, field, "POST", "/v1/orders", body, Idempotency_Key="free")
    stage.shop.call(201, "POST", "/v1/orders", cart(priced(mug=1)), Idempotency_Key="free")


def test_cart_without_money(stage):
    shop = stage.shop
    stage.put_sku("last", 1)
    create(shop, "brief", payment_timeout_ms=1)
    late = shop.place("brief", "ann", "last")
    wait("the cart expires", lambda: shop.stock("last") == (1, 0, 0))
    order = shop.place("shop", "bob", "last")
    expect(order, status="pending_payment", amount=0)
    for _ in range(2):
        expect(confirm(shop, order), status="paid")
    refusal = confirm(shop, late, 409)
    expect(refusal, code="ORDER_NOT_PAYABLE", order_status="expired", payment_state="not_recorded")
    assert all(text in refusal["detail"] for text in ("after the deadline", "sold out", "refund any money")), refusal
    assert "sold out" in shop.report("succeeded", "late", order_id=late["order_id"], amount=0)["detail"]
    assert shop.stock("last") == (0, 0, 1) and stage.items("/v1/payments?state=to_return") == []


def test_longest_cart(stage):
    shop = stage.shop
    first, second = (dict.fromkeys(skus, PRICE_MAX) for skus in (LONG_SKUS[:100], LONG_SKUS[1:]))
    order = shop.call(201, "POST", "/v1/orders", cart(priced(**first), note="ä" * 60, reference="r" * 64))
    expect(order, lines=priced(**first), amount=100 * PRICE_MAX)
    order = change(shop, 201, order, "replace", lines=[{**line, "quantity": 3} for line in priced(**second)])
    order = change(shop, 200, order, "cancel", lines=lines(**dict.fromkeys(second, 1)))
    expect(confirm(shop, order), amount=200 * PRICE_MAX)
    expect(change(shop, 200, order, "refund", lines=lines(**dict.fromkeys(second, 1))), refunded_now=100 * PRICE_MAX)
    order = change(shop, 201, order, "exchange", lines=priced(**first))
    assert shop.order(order["order_id"])["lines"] == [{**line, "refunded": 0} for line in priced(**first)]


def test_full_batches_and_pages(stage):
    create(stage.shop, "bulk")
    longest = priced(**dict.fromkeys(LONG_SKUS[:100], 7))
    for batch in range(6):
        orders = [cart(longest, "bulk", key=f"bulk-{batch}-{number}") for number in range(90)]
        results = stage.expect(200, "POST", "/v1/orders/batch", {"orders": orders}, who="shop").json["results"]
        assert [result["order"]["lines"] for result in results] == [longest] * 90
    assert [len(order["lines"]) for order in stage.items("/v1/orders?sale_id=bulk")] == [100] * 540


def test_batch_of_several_sales(stage):
    shop = stage.shop
    for sale in ("north", "south"):
        create(shop, sale)
    shop.open_sale("mixed", {"cap": 5})
    orders = [cart(priced(mug=3), "north"), cart(lines(cap=1), "mixed"), cart(priced(mug=3), "nowhere"),
              cart(priced(mug=4), "south", note="ä"), cart(priced(mug=1) + priced(mug=2)), cart(priced(cap=1), "mixed")]
    orders = [{**order, "key": f"mixed-{number}"} for number, order in enumerate(orders)]
    invalid(shop, "/orders/5/lines/0/unit_price", "POST", "/v1/orders/batch", {"orders": orders})
    results = shop.call(200, "POST", "/v1/orders/batch", {"orders": orders[:5]})["results"]
    assert [(result["status"], "replayed" in result) for result in results] == [(s, False) for s in (201, 201, 404, 201, 400)]
    expect(results[4]["problem"], field="/lines/1/unit_price")


def test_asynchronous_cart_is_corrected(stage):
    shop = stage.shop
    create(shop, "later")
    for key, status, prefer in (("async", 202, "respond-async"), ("sync", 201, "wait=20")):
        outcome = f"/v1/order-requests/{key}?wait=20"
        shop.call(202, "POST", "/v1/orders", cart(priced(mug=1) + priced(mug=2), "later"), Idempotency_Key=key,
                  Prefer="respond-async")
        expect(shop.call(200, "GET", outcome)["problem"], status=400, field="/lines/1/unit_price")
        shop.call(status, "POST", "/v1/orders", cart(priced(mug=2) * 100, "later"), Idempotency_Key=key, Prefer=prefer)
        expect(shop.call(200, "GET", outcome), state="placed", amount=200)


def test_editing(stage):
    shop, path = stage.shop, "/v1/sales/edited"
    create(shop, "edited")
    sale = shop.call(200, "GET", path)
    expect(sale, catalogue=True, phase="open", sold_out=False, offers=[], closes_at="9999-01-01T00:00:00.000Z")
    for body in (sale, CATALOGUE):
        shop.call(200, "PUT", path, body, "admin", If_Match="*")
    shop.call(200, "PATCH", path, {"title": "Shop", "closes_at": "2120-01-01T00:00:00Z"}, "admin")
    shop.call(200, "PATCH", path, {"closes_at": None}, "admin")
    expect(shop.call(200, "GET", path), title="Shop", opens_at=sale["opens_at"], closes_at=sale["closes_at"])
    for name, value in (("offers", [{"sku": "mug", "unit_price": 1}]), ("allocation", "line"), ("orders_per_user_max", 1),
                        ("strikes_max", 1), ("open_to_all_at", "2120-01-01T00:00:00Z"), ("token_claims", [{"name": "a"}]),
                        ("catalogue", False), ("catalogue", None)):
        invalid(shop, "/" + name, "PATCH", path, {name: value}, "admin")
    shop.open_sale("drop", {"hat": 5})
    invalid(shop, "/catalogue", "PATCH", "/v1/sales/drop", {"catalogue": True}, "admin")
    invalid(shop, "/catalogue", "PUT", "/v1/sales/drop", CATALOGUE, "admin", If_Match="*")
    for method, part, body in (("PUT", "offers/mug", {"unit_price": 1}), ("PATCH", "page", {"shop": "Halden"}),
                               ("POST", "eligibilities", {"user_id": "ann"}),
                               ("POST", "entries", {"user_id": "ann", "sku": "mug", "quantity": 1})):
        invalid(shop, "path:sale", method, f"{path}/{part}", body, "admin")
    shop.call(404, "DELETE", path + "/offers/mug", None, "admin")
    for action, code in (("pause", "SALE_PAUSED"), ("resume", None), ("close", "SALE_CLOSED"), ("reopen", None)):
        shop.call(200, "POST", f"{path}/{action}", {}, "admin")
        expect(shop.call(409 if code else 201, "POST", "/v1/orders", cart(priced(mug=1), "edited")), code=code)


def test_callers_without_a_key(stage):
    shop = stage.shop
    create(shop, "hidden", title="Wholesale")
    for _ in range(25):  # The gateway then answers from its copy.
        for part in ("", "/page", "/me", "/draw"):
            expect(stage.expect(404, "GET", "/v1/sales/hidden" + part, who="user:ann").json, subject="sale")
        assert b"Wholesale" not in stage.call("GET", "/s/hidden").body
        assert press(stage, "hidden", sku="mug").code == "FORBIDDEN"
    stage.expect(404, "GET", "/v1/sales/hidden/events")
    for who in ("nobody", "user:ann", "shop"):
        assert (b"Wholesale" in stage.expect(200, "GET", "/v1/sales", who=who).body) == (who == "shop")
    invalid(shop, "/lines/0/unit_price", "POST", "/v1/orders", cart(priced(mug=1), "hidden"), "user:ann")
    order = shop.place("hidden", "ann", "mug")["order_id"]
    for action in ("cancel", "replace", "exchange"):
        shop.call(403, "POST", f"/v1/orders/{order}/{action}", {"lines": lines(mug=1)}, "user:ann")


if __name__ == "__main__":
    run_gateway_tests(globals(), prepare)
