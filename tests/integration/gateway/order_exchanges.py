"""Exchanges, won disputes and SKUs made of parts, over HTTP at a real node.

    order_exchanges.py GATEWAY NODE [NAME …]        only the tests with these names
"""
import harness  # noqa: F401
from clients.shop_api import Shop, event, expect, lines
from clusters.gateway import run_gateway_tests

ROUNDS = 10  # of a race: each request is sent first in half of them


def prepare(stage):
    stage.shop = Shop(stage)


def exchange(order, who="shop", **body):
    return "POST", f"/v1/orders/{order}/exchange", body, who


def chargeback(order, amount, **fields):
    return event("refunded", f"pay-{order}", refunded_amount=amount, reason="chargeback", **fields)


def race(shop, turn, *requests):
    step = 1 if turn % 2 else -1
    return shop.race(*requests[::step])[::step]


def put_kit(shop, status, sku, parts, **fields):
    return shop.call(status, "PUT", f"/v1/skus/{sku}", {"parts": parts, **fields}, "admin", If_None_Match="*")


def test_guide(stage):
    shop = stage.shop
    shop.open_sale("shoes", {"shoe-42": 12000, "shoe-43": 12000, "sandal-43": 9000})
    first = shop.buy("shoes", "alice", "shoe-42")
    assert shop.follow_guide("exchanges.md", {"00000G0008041": first}) == 4
    expect(shop.order(first), status="refunded", refunded_amount=12000)
    assert {shop.stock(sku) for sku in ("shoe-42", "shoe-43", "sandal-43")} == {(10, 0, 0)}


def test_another_size_after_the_sale(stage):
    shop = stage.shop
    shop.open_sale("drop", {"s42": 1000, "s43": 1000, "gold": 1500}, units=1, orders_per_user_max=1)
    first = shop.buy("drop", "ann", "s42")
    shop.call(200, "POST", "/v1/sales/drop/close", {}, "admin")
    request = exchange(first, lines=lines(s43=1))
    expect(shop.call(412, *request, If_Match='"1"'), code="STALE_VERSION")
    made = shop.call(201, *request, Idempotency_Key="size")
    second = made["order_id"]
    assert made == {"order_id": second, "status": "paid", "replaces": first, "amount": 0, "currency": "EUR",
                    "paid_with": first, "refunded_now": 0}
    assert shop.call(201, *request, Idempotency_Key="size") == made
    assert (shop.stock("s42"), shop.stock("s43")) == ((1, 0, 0), (0, 0, 1))
    expect(shop.order(first), status="paid", amount=1000, replaced_by=second, paid_with=None)
    expect(shop.order(second), status="paid", user_id="ann", goods_amount=1000, amount=0, paid_with=first)
    expect(shop.call(409, *request), code="ORDER_NOT_EXCHANGEABLE", replaced_by=second)
    expect(shop.call(409, *exchange(second, lines=lines(gold=1))), code="PRICE_DIFFERS", difference=500)
    third = shop.call(201, *exchange(second, "admin", lines=lines(gold=1), waive_difference=True, restock=False))["order_id"]
    assert (shop.stock("s43"), shop.stock("gold")) == ((0, 0, 0), (0, 0, 1))
    shop.call(200, "POST", f"/v1/orders/{third}/refund", {})
    expect(shop.call(409, *exchange(third, user_id="bob")), code="ORDER_NOT_EXCHANGEABLE", order_status="refunded")
    assert 'route="POST /v1/orders/{order}/exchange"' in stage.metrics_text()


def test_a_guest_becomes_an_account(stage):
    shop = stage.shop
    shop.open_sale("guests", {"mug": 700})
    placed = shop.place("guests", "guest-1", "mug", reference="cart-1")
    made = shop.call(201, *exchange(placed["order_id"], "support", user_id="bea"))
    expect(made, status="pending_payment", amount=700, pay_by=placed["pay_by"], paid_with=None, refunded_now=None)
    for _ in range(2):  # the guest's checkout was open already
        expect(shop.report("succeeded", "mug-1", order_id=placed["order_id"], amount=700), outcome="paid",
               order_id=made["order_id"])
    expect(shop.order(made["order_id"]), user_id="bea", status="paid")
    expect(shop.report("refunded", "mug-1", order_id=placed["order_id"], refunded_amount=700), order_id=made["order_id"],
           status="refunded")


def test_who_may_exchange(stage):
    shop = stage.shop
    shop.open_sale("tees", {"m": 1000, "l": 1000, "kids": 800})
    order = shop.buy("tees", "cy", "m")
    larger = {"lines": lines(l=1)}
    expect(shop.call(403, *exchange(order, "user:cy", **larger)), code="EXCHANGE_NOT_ALLOWED")
    shop.call(200, "PATCH", "/v1/sales/tees", {"buyer_exchange_until": "2099-01-01T00:00:00.000Z"}, "admin")
    for who in ("user:eve", "backend", "manager", "finance", "viewer"):
        expect(shop.call(403, *exchange(order, who, **larger)), code="FORBIDDEN")
    for more in ({"user_id": "eve"}, {"waive_difference": True}, {"restock": False}):
        expect(shop.call(403, *exchange(order, "user:cy", **larger, **more)), code="EXCHANGE_NOT_ALLOWED")
    expect(shop.call(409, *exchange(order, "user:cy", lines=lines(kids=1))), code="PRICE_DIFFERS", difference=-200)
    for body, field in (({}, "/lines"), ({"lines": []}, "/lines"), ({"user_id": ".."}, "/user_id"), ({"user": "x"}, "/user"),
                        ({**larger, "restock": "no"}, "/restock")):
        expect(shop.call(400, *exchange(order, **body)), field=field)
    assert stage.call("POST", f"/v1/orders/{order}/exchange", larger, who="shop").code == "IDEMPOTENCY_KEY_MISSING"
    expect(shop.call(201, *exchange(order, "user:cy", **larger)), replaces=order, status="paid")


def test_a_reference_finds_the_order_that_has_the_payment(stage):
    shop = stage.shop
    shop.open_sale("hats", {"h1": 1000, "h2": 1000})
    first = newest = shop.buy("hats", "dee", "h1", reference="R-7")
    for sku in ("h2", "h1"):
        newest = shop.call(201, *exchange(newest, lines=lines(**{sku: 1})))["order_id"]
        expect(shop.report("succeeded", f"pay-{first}", reference="R-7", amount=1000), outcome="paid", order_id=first)
    second = shop.report("succeeded", "second", reference="R-7", amount=1000)
    expect(second, outcome="rejected", order_id=first, replaced_by=None, detail="The order is already paid. Refund this payment.")
    shop.call(200, "PATCH", f"/v1/orders/{first}", {"reference": None})
    expect(shop.report("succeeded", f"pay-{first}", reference="R-7", amount=1000), outcome="paid", order_id=first)
    expect(shop.call(200, *chargeback(first, 1000, reference="R-7")), outcome="refunded", order_id=first, status="refunded")
    expect(shop.order(newest), status="refunded")


def test_a_won_dispute_sells_the_unit_again(stage):
    shop = stage.shop
    shop.open_sale("bikes", {"b1": 1000, "b2": 1000, "b3": 1000}, units=2)
    plain, exchanged = shop.buy("bikes", "eli", "b1"), shop.buy("bikes", "eli", "b2")
    shop.call(201, *exchange(exchanged, lines=lines(b3=1)))
    for order, sku in ((plain, "b1"), (exchanged, "b3")):
        expect(shop.call(200, *chargeback(order, 1000, as_of=1700000000)), status="refunded")
        assert shop.stock(sku) == (1, 0, 0)
        expect(shop.call(200, *chargeback(order, 0, as_of=1700000001)), status="paid")
        assert shop.stock(sku) == (1, 0, 1)
        expect(shop.call(200, "POST", f"/v1/orders/{order}/refund", {"restock": True}), refunded_now=1000)
        assert shop.stock(sku) == (2, 0, 0)


def test_two_exchanges_for_the_last_unit(stage):
    shop = stage.shop
    for turn in range(ROUNDS):
        old, last = f"old{turn}", f"last{turn}"
        stage.put_sku(old, 2)
        stage.put_sku(last, 1)
        shop.open_sale(last, {old: 1000, last: 1000}, units=None)
        orders = [shop.buy(last, user, old) for user in ("fay", "gil")]
        answers = race(shop, turn, *(exchange(order, lines=lines(**{last: 1})) for order in orders))
        assert {(answer.status, answer.code) for answer in answers} == {(201, None), (409, "SOLD_OUT")}
        for order, answer in zip(orders, answers):
            expect(shop.order(order), status="paid", replaced_by=answer.json["order_id"] if answer.status == 201 else None)
        assert (shop.stock(old), shop.stock(last)) == ((1, 0, 1), (0, 0, 1))


def test_an_exchange_against_a_chargeback(stage):
    shop = stage.shop
    for turn in range(ROUNDS):
        old, new = f"from{turn}", f"to{turn}"
        shop.open_sale(new, {old: 1000, new: 1000}, units=1)
        order = shop.buy(new, "hal", old)
        made, back = race(shop, turn, exchange(order, lines=lines(**{new: 1})), chargeback(order, 1000))
        expect(back.json, outcome="refunded", refunded_amount=1000)
        assert {found["status"] for found in stage.items(f"/v1/orders?sale_id={new}")} == {"refunded"}
        assert (made.code, shop.stock(old), shop.stock(new)) in \
            ((None, (1, 0, 0), (0, 0, 0)), ("ORDER_NOT_EXCHANGEABLE", (0, 0, 0), (1, 0, 0))), made.body


def test_parts(stage):
    shop = stage.shop
    stage.put_sku("cup", 5)
    stage.put_sku("saucer", 7)
    parts = lines(cup=1, saucer=2)
    put_kit(shop, 201, "set", parts)
    found = shop.call(200, "GET", "/v1/skus/set")
    expect(found, parts=parts, available=3)
    shop.call(200, "PUT", "/v1/skus/set", {**found, "title": "Tea set"}, "admin", If_Match="*")
    expect(shop.call(422, "PUT", "/v1/skus/set", {"parts": lines(cup=2)}, "admin", If_Match="*"), code="INVALID_PARTS")
    expect(shop.call(409, "POST", "/v1/skus/set/adjustments", {"delta": 1}, "admin"), code="SKU_HAS_PARTS")
    for bad in (lines(cup=1, set=1), lines(cup=1, kit=1), lines(cup=1, spoon=1), lines(cup=1) * 2):
        expect(put_kit(shop, 422, "kit", bad), code="INVALID_PARTS", part=2)
    for bad, field in (([], "/parts"), (lines(cup=1) * 9, "/parts"), (["cup"], "/parts/0"), ([{"quantity": 1}], "/parts/0/sku"),
                       *((lines(cup=1, saucer=quantity), "/parts/1/quantity") for quantity in (0, 1001, 1.5, 2**64, None))):
        expect(put_kit(shop, 400, "kit", bad), field=field)
    shop.call(404, "GET", "/v1/skus/kit")
    shop.open_sale("tea", {"set": 2000, "cup": 900}, units=None)
    sale = shop.call(200, "GET", "/v1/sales/tea")
    assert [offer.get("has_parts") for offer in sale["offers"]] == [True, None]
    shop.call(200, "PUT", "/v1/sales/tea", sale, "admin", If_Match="*")
    shop.buy("tea", "ida", "set")
    assert (shop.stock("cup"), shop.stock("saucer")) == ((4, 0, 1), (5, 0, 2))


def test_a_kit_against_its_own_part(stage):
    shop = stage.shop
    for turn in range(ROUNDS):
        kit, part, other = f"kit{turn}", f"part{turn}", f"other{turn}"
        stage.put_sku(part, 2)
        stage.put_sku(other, 1)
        put_kit(shop, 201, kit, lines(**{part: 2, other: 1}))
        shop.open_sale(kit, {kit: 2000, part: 900}, units=None)
        whole, single = race(shop, turn, *(("POST", "/v1/orders", {"sale_id": kit, "lines": lines(**{sku: 1})}, f"user:{sku}")
                                           for sku in (kit, part)))
        assert (whole.code, single.code, shop.stock(part), shop.stock(other)) in \
            ((None, "SOLD_OUT", (0, 2, 0), (0, 1, 0)), ("SOLD_OUT", None, (1, 1, 0), (1, 0, 0))), (whole.body, single.body)


def test_who_may_close_an_order(stage):
    def patch(status, who, closed):
        return shop.call(status, "PATCH", f"/v1/orders/{order}", {"exchanges_closed": closed}, who)

    shop = stage.shop
    shop.open_sale("coats", {"c1": 1000, "c2": 1000}, buyer_exchange_until="2099-01-01T00:00:00.000Z")
    order = shop.buy("coats", "jo", "c1")
    for closed in (True, False, True, None, True):
        before = shop.order(order)
        for who in ("user:jo", "backend", "manager", "finance", "viewer"):
            expect(patch(403, who, closed), code="FORBIDDEN")
        assert shop.order(order) == before
        expect(patch(200, "shop" if closed else "support", closed), exchanges_closed=closed or None)
    for value in ("yes", 1):
        expect(patch(400, "shop", value), field="/exchanges_closed")
    before = shop.call(200, "GET", f"/v1/orders/{order}?consistency=strong", who="user:jo")
    expect(shop.call(403, *exchange(order, "user:jo", lines=lines(c2=1))), code="EXCHANGE_NOT_ALLOWED",
           detail="The shop has closed this order to exchanges by its buyer.")
    assert before["exchanges_closed"] and shop.order(order) == before
    new = shop.call(201, *exchange(order, lines=lines(c2=1)))["order_id"]
    expect(shop.order(new), exchanges_closed=True)
    expect(patch(409, "shop", False), code="ORDER_NOT_EXCHANGEABLE", replaced_by=new)
    sale = shop.call(200, "GET", "/v1/sales/coats?consistency=strong")
    expect(sale, orders_placed=2, orders_paid=2, orders_exchanged=1, orders_replaced=None)
    shop.call(200, "PUT", "/v1/sales/coats", sale, "admin", If_Match="*")


if __name__ == "__main__":
    run_gateway_tests(globals(), prepare)
