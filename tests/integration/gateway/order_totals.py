"""Extras and payments under way, over HTTP at a real node.

    order_totals.py GATEWAY NODE [NAME …]        only the tests with these names
"""
import base64
import datetime
import json
import pathlib

import harness  # noqa: F401
from clients.metrics import metric, metrics
from clients.shop_api import Shop, event, expect, extras, lines
from clusters.gateway import run_gateway_tests
from processes import wait_until
from timing import attempts, in_time

DAYS_5_MS = 5 * 86400000
DELIVERY = extras(Delivery=490)
MISMATCH = ("The payment is 14.90 EUR, but the order costs 10.00 EUR. Refund the payment. "
            "If only the report was wrong, correct it and send it with the same payment_id instead.")
LONG_LABEL = [{"label": "ä" * 24, "amount": 490}]
BAD_EXTRAS = [
    (DELIVERY * 9, "/extras"),
    ({"Delivery": 490}, "/extras"),
    ([490], "/extras/0"),
    ([{"amount": 490}], "/extras/0/label"),
    ([{"label": "", "amount": 490}], "/extras/0/label"),
    ([{"label": "Tax"}], "/extras/0/amount"),
    (DELIVERY + [{"label": "Tax", "amount": 4.9}], "/extras/1/amount"),
    ([{"label": "Tax", "amount": "490"}], "/extras/0/amount"),
    (extras(Tax=10**11 + 1), "/extras/0/amount"),
    (extras(Tax=-2**63), "/extras/0/amount"),
    (extras(Tax=2**64), "/extras/0/amount"),
]


def prepare(stage):
    stage.shop = Shop(stage)
    stage.shop.open_sale("spring", {"shirt": 1000}, units=1000)
    stage.shop.open_sale("debit", {"sofa": 1000}, units=1000, pending_payment_timeout_ms=DAYS_5_MS)


def post(user, **fields):
    return {"sale_id": "spring", "user_id": user, "lines": lines(shirt=1), **fields}


def test_guides(stage):
    assert stage.shop.follow_guide("totals.md", {}) == 5
    orders = {"00000F0008040": stage.shop.place("debit", "amelie", "sofa")["order_id"],
              "00000G0008041": stage.shop.place("debit", "alice", "sofa")["order_id"]}
    assert stage.shop.follow_guide("payments.md", orders) == 3
    assert stage.shop.follow_guide("refunds.md", orders) == 2


def test_a_payment_with_delivery_or_a_voucher(stage):
    shop = stage.shop
    for amount, added in ((1490, DELIVERY), (850, extras(Voucher=-150)), (0, extras(Voucher=-1000))):
        order = shop.place("spring", "ann", "shirt")["order_id"]
        for _ in range(2):
            expect(shop.report("succeeded", order, order_id=order, amount=amount, extras=added), outcome="paid", detail=None)
        expect(shop.order(order), status="paid", amount=amount, goods_amount=1000, extras=added)
    order = shop.place("spring", "ann", "shirt", reference="cart-9")["order_id"]
    expect(shop.report("succeeded", order, reference="cart-9", amount=1490), outcome="rejected", order_amount=1000)
    assert "(4.00 EUR) do not match" in \
        shop.report("succeeded", order, reference="cart-9", amount=1490, extras=extras(Delivery=400))["detail"]
    careless = [{"label": "Delivery", "amount": 490.0, "carrier": "DHL"}]
    expect(shop.report("succeeded", order, reference="cart-9", amount=1490, extras=careless), outcome="paid")
    expect(shop.order(order), amount=1490, extras=DELIVERY)
    assert order not in [payment["payment_id"] for payment in stage.items("/v1/payments?state=to_return")]


def test_a_wrong_amount_earns_no_strike(stage):
    shop = stage.shop
    shop.open_sale("strict", {"cap": 1000}, payment_timeout_ms=300, strikes_max=1)
    paying, idle = (shop.place("strict", user, "cap")["order_id"] for user in ("paying", "idle"))
    expect(shop.report("succeeded", paying, order_id=paying, amount=1490), outcome="rejected", reason="AMOUNT_MISMATCH",
           detail=MISMATCH)
    assert wait_until(lambda: {shop.order(order)["status"] for order in (paying, idle)} == {"expired"}, every_s=0.05)
    expect(shop.call(403, "POST", "/v1/orders", post("idle")), code="DENYLISTED")
    shop.place("spring", "paying", "shirt")


def test_every_way_to_place(stage):
    shop = stage.shop
    total = {"amount": 1490, "goods_amount": 1000}
    expect(shop.place("spring", "bob", "shirt"), amount=1000, goods_amount=1000, extras=None)
    first = shop.call(201, "POST", "/v1/orders", post("bob", extras=DELIVERY), Idempotency_Key="once")
    expect(first, extras=DELIVERY, **total)
    shop.call(200, "PATCH", f"/v1/orders/{first['order_id']}", {"extras": None})
    assert shop.call(201, "POST", "/v1/orders", post("bob", extras=DELIVERY), Idempotency_Key="once") == first
    shop.call(422, "POST", "/v1/orders", post("bob", extras=extras(Delivery=1)), Idempotency_Key="once")
    shop.call(202, "POST", "/v1/orders", post("bob", extras=DELIVERY), Idempotency_Key="later", Prefer="respond-async")
    expect(shop.call(200, "GET", "/v1/order-requests/later?wait=30"), state="placed", amount=1490)
    assert wait_until(lambda: shop.call(200, "GET", "/v1/order-requests/later").get("goods_amount") == 1000)
    largest = [{"label": "x" * 47, "amount": 10**11}] * 8
    batch = [post("bob", key=f"b{i}", extras=x) for i, x in enumerate((DELIVERY, [], largest, extras(A=-1000), extras(A=-1001)))]
    results = shop.call(200, "POST", "/v1/orders/batch", {"orders": batch})["results"]
    expect(results[0]["order"], extras=DELIVERY, **total)
    expect(results[1]["order"], amount=1000, extras=None)
    expect(results[2]["order"], amount=8 * 10**11 + 1000, extras=largest)
    expect(results[3]["order"], amount=0, status="paid")
    expect(results[4]["problem"], code="TOTAL_BELOW_ZERO", amount=-1)
    assert metric(stage, 'holdfast_orders_total{result="TOTAL_BELOW_ZERO"}') == 1
    expect(shop.call(409, "POST", "/v1/orders", post("bob", extras=DELIVERY, amount_max=1000)), code="PRICE_CHANGED", amount=1490)


def test_only_the_shop_sets_extras(stage):
    shop = stage.shop
    path = "/v1/orders/" + shop.place("spring", "eve", "shirt")["order_id"]
    expect(shop.call(403, "POST", "/v1/orders", post("eve", extras=extras(Gift=-999)), "user:eve"), field="/extras")
    shop.call(403, "PATCH", path, {"extras": DELIVERY}, "user:eve")
    for body in ({"extras": DELIVERY}, {"extras": None, "reference": "R"}):
        expect(shop.call(403, "PATCH", path, body, "manager"), field="/extras")
    expect(shop.call(200, "PATCH", path, {"note": "ring twice"}, "manager"), amount=None)
    for amount, who in enumerate(("backend", "shop", "support")):
        expect(shop.call(200, "PATCH", path, {"extras": extras(Fee=amount), "reference": who}, who), amount=1000 + amount)
        expect(shop.call(200, "GET", path), amount=1000 + amount, reference=who, note="ring twice")


def test_bad_extras(stage):
    shop = stage.shop
    order = shop.place("spring", "cy", "shirt", extras=extras(Tax=190))["order_id"]
    before = shop.order(order), shop.stock("shirt")
    for bad, field in [*BAD_EXTRAS, (LONG_LABEL, "/extras/0/label"),
                       ([{"label": "Tax", "amount": 1, "rate": 19}], "/extras/0/rate")]:
        expect(shop.call(400, "POST", "/v1/orders", post("cy", extras=bad)), field=field)
        expect(shop.call(400, "POST", "/v1/orders/batch", {"orders": [post("cy", key="a"), post("cy", key="b", extras=bad)]}),
               field="/orders/1" + field)
        expect(shop.call(400, "PATCH", f"/v1/orders/{order}", {"extras": bad}), field=field)
    twice = b'{"extras": [{"label": "Tax", "amount": 1, "amount": 2}]}'
    expect(shop.call(400, "PATCH", f"/v1/orders/{order}", twice), field="/extras/0/amount")
    expect(shop.call(400, "POST", "/v1/orders", post("cy", extras=DELIVERY, if_sold_out="line")), field="/extras")
    expect(shop.call(422, "PATCH", f"/v1/orders/{order}", {"extras": extras(A=-1001), "note": "x"}), code="TOTAL_BELOW_ZERO")
    assert (shop.order(order), shop.stock("shirt")) == before


def test_bad_extras_never_fail_a_payment(stage):
    shop = stage.shop
    order = shop.place("spring", "dee", "shirt")["order_id"]
    expect(shop.report("succeeded", order, order_id=order, amount=1490, extras=LONG_LABEL), outcome="paid")
    expect(shop.order(order), extras=[{"label": "ä" * 23, "amount": 490}])
    for bad, field in BAD_EXTRAS:
        order = shop.place("spring", "dee", "shirt", extras=extras(Tax=190))["order_id"]
        rejected = shop.report("succeeded", order, order_id=order, amount=1490, extras=bad)
        assert rejected["reason"] == "AMOUNT_MISMATCH" and f"because of {field}:" in rejected["detail"], rejected
        expect(shop.report("succeeded", order, order_id=order, amount=1190, extras=bad), outcome="paid", detail=None)
        expect(shop.order(order), extras=extras(Tax=190))


def test_the_order_token_has_the_total(stage):
    def amount_in(answer):
        return json.loads(base64.urlsafe_b64decode(answer["checkout_url"].rsplit(".", 2)[1] + "=="))["amount"]

    def patch(amount):
        for attempt in attempts():
            with attempt:
                answer = shop.call(200, "PATCH", f"/v1/orders/{order}", {"extras": extras(Delivery=amount)})
                in_time("checkout_url" in answer, "the node did not supply the order promptly")
        return answer

    shop, secret = stage.shop, pathlib.Path(stage.path("checkout.secret"))
    secret.touch(0o600)
    secret.write_text("c" * 40)
    stage.restart("--checkout-url", "https://shop.example/pay?order={token}", "--checkout-secret-file", str(secret))
    order = shop.place("spring", "flo", "shirt", extras=DELIVERY)["order_id"]
    assert amount_in(shop.call(200, "GET", "/v1/sales/spring/me", who="user:flo")) == 1490
    assert amount_in(patch(990)) == 1990
    expect(shop.report("succeeded", order, order_id=order, amount=1990), outcome="paid")
    expect(shop.call(200, "PATCH", f"/v1/orders/{order}", {"extras": extras(Delivery=990)}), status="paid", checkout_url=None)


def test_extras_change_while_the_payment_arrives(stage):
    shop = stage.shop
    for turn in range(20):
        order = shop.place("spring", "gus", "shirt")["order_id"]
        step = 1 if turn % 2 else -1
        requests = [("PATCH", f"/v1/orders/{order}", {"extras": DELIVERY}, "shop"),
                    event("succeeded", order, order_id=order, amount=1000)]
        patched, paid = shop.race(*requests[::step])[::step]
        now = shop.order(order)
        assert (patched.code, paid.json["outcome"], now["status"], now["amount"]) in \
            (("EXTRAS_FINAL", "paid", "paid", 1000), (None, "rejected", "pending_payment", 1490)), (patched.body, paid.body, now)


def test_a_debit_is_under_way_and_fails(stage):
    shop = stage.shop
    placed = shop.place("debit", "hal", "sofa", reference="R-1")
    order, path = placed["order_id"], "/v1/orders/" + placed["order_id"]
    held = shop.report("pending", "sepa-1", reference="R-1")
    expect(held, outcome="pending", order_id=order)
    longer = datetime.datetime.fromisoformat(held["pay_by"]) - datetime.datetime.fromisoformat(placed["created_at"])
    assert longer >= datetime.timedelta(milliseconds=DAYS_5_MS), held
    assert shop.report("pending", "sepa-1", order_id=order) == held
    expect(shop.order(order), payment_pending=True, pay_by=held["pay_by"])
    for action, body, who in (("cancel", {}, "user:hal"), ("replace", {"lines": lines(sofa=2)}, "shop"),
                              ("exchange", {"user_id": "ida"}, "shop")):
        expect(shop.call(409, "POST", f"{path}/{action}", body, who), code="PAYMENT_PENDING", pay_by=held["pay_by"])
    assert "still under way" in shop.report("failed", "card-1", order_id=order)["detail"]
    for kind in ("failed", "pending"):  # the platform repeats an old event
        expect(shop.report(kind, "sepa-1", reference="R-1"), outcome="failed", status="pending_payment", pay_by=placed["pay_by"])
    expect(shop.order(order), payment_pending=None)
    expect(shop.report("pending", "sepa-2", order_id=order), outcome="pending")
    shop.call(200, "POST", path + "/extend", {"extend_ms": 1000})
    expect(shop.report("succeeded", "sepa-2", order_id=order, amount=1000), outcome="paid")
    expect(shop.report("pending", "sepa-2", order_id=order), outcome="ignored", reason="ORDER_NOT_PAYABLE", status="paid")
    assert all(f'holdfast_payment_events_total{{outcome="{outcome}"}}' in metrics(stage) for outcome in ("pending", "failed"))


def test_a_failed_debit_frees_the_unit(stage):
    shop = stage.shop
    shop.open_sale("brief", {"lamp": 1000}, payment_timeout_ms=1000, pending_payment_timeout_ms=DAYS_5_MS)
    for attempt in attempts():
        with attempt:
            order = shop.place("brief", "jo", "lamp")["order_id"]
            in_time(shop.report("pending", order, order_id=order)["outcome"] == "pending", "the order has expired")
    later = shop.place("brief", "kim", "lamp")["order_id"]
    assert wait_until(lambda: shop.order(later)["status"] == "expired", every_s=0.05)
    assert shop.stock("lamp") == (9, 1, 0)
    expect(shop.report("failed", order, order_id=order), outcome="failed", status="expired")
    assert shop.stock("lamp") == (10, 0, 0)


def test_ignored_progress(stage):
    shop = stage.shop
    plain, debit = shop.place("spring", "lu", "shirt"), shop.place("debit", "lu", "sofa")
    for kind in ("pending", "failed"):
        for payment, fields, reason, says in (("p", {"order_id": plain["order_id"]}, "NO_PAYMENT", "pending_payment_timeout_ms"),
                                              (None, {"order_id": debit["order_id"]}, "NO_PAYMENT", "payment_id"),
                                              ("p", {}, "NO_PAYMENT", "order_id"),
                                              ("p", {"order_id": "0000000000001"}, "NO_PAYMENT", "this ID"),
                                              ("p", {"reference": "none"}, "NO_PAYMENT", "this reference")):
            answer = shop.report(kind, payment, **fields)
            assert (answer["outcome"], answer["reason"]) == ("ignored", reason) and says in answer["detail"], answer
    for placed in (plain, debit):
        expect(shop.order(placed["order_id"]), version=1, pay_by=placed["pay_by"])


if __name__ == "__main__":
    run_gateway_tests(globals(), prepare)
