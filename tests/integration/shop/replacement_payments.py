#!/usr/bin/env python3
"""The order_version of a payment for an order that was replaced, partly cancelled or handed over, and other reports
that may not fit their order.

Usage: replacement_payments.py BUILD [NAME …]
"""
import itertools

import harness
from clients.demo_shop import audit, http, open_sale, report, user_token
from demo_cluster import DEMO, ctl, demo, rows

VOUCHER = {"label": "Voucher", "amount": -200}
DELIVERY = {"label": "Delivery", "amount": 490}
EXPRESS = {"label": "Express", "amount": 990}
NAMES = (f"n{number}" for number in itertools.count())


def lines(quantity):
    return [{"sku": "mug", "quantity": quantity}]


def place(*extras, **more):
    body = {"sale_id": "mugs", "user_id": next(NAMES), "lines": lines(2), "extras": extras, **more}
    return http("POST", "/v1/orders", body, key=next(NAMES), status=201)["order_id"]


def change(order, action, status, **body):
    http("POST", f"/v1/orders/{order}/{action}", body, key=next(NAMES), status=status)
    return http("GET", f"/v1/orders/{order}")["replaced_by"]


def replace(order, quantity=1):
    return change(order, "replace", 201, lines=lines(quantity))


def cancel_one(order):
    return change(order, "cancel", 200, lines=lines(1))


def hand_over(order, quantity=1):
    return change(order, "exchange", 201, user_id=next(NAMES), lines=lines(quantity))


def set_extras(order, *extras):
    http("PATCH", f"/v1/orders/{order}", {"extras": extras})
    return order


def pay(order, *extras, goods=1000, status=200, version=1):
    """Also checks that a retry has the same result."""
    body = {"payment_id": next(NAMES), "amount": goods + sum(extra["amount"] for extra in extras), "currency": "EUR",
            "extras": extras, "order_version": version}
    http("POST", f"/v1/orders/{order}/pay", body, status=status)
    return http("POST", f"/v1/orders/{order}/pay", body, status=status)


def expect_outdated(order, *extras, goods=1000):
    assert "changed since order_version" in pay(order, *extras, goods=goods, status=422)["detail"]


def version_of(order):
    return http("GET", f"/v1/orders/{order}")["version"]


def test_replacement_alone_outdates_no_checkout():
    for succeed in replace, cancel_one, hand_over:
        order = succeed(place(EXPRESS))
        pay(order, DELIVERY)
        paid = http("GET", f"/v1/orders/{order}")
        assert (paid["status"], paid["extras"]) == ("paid", [DELIVERY]), paid
    pay(replace(replace(place(EXPRESS), 3)), DELIVERY)
    pay(hand_over(set_extras(place(), VOUCHER), 2), VOUCHER, DELIVERY, goods=2000, version=2)
    guest = place(EXPRESS)
    member = hand_over(hand_over(guest))
    assert pay(guest, DELIVERY)["order_id"] == member

    checkout = {"extras": [DELIVERY], "order_version": 1}
    assert report("by-id", replace(place(EXPRESS)), "p-id", 1490, **checkout)["outcome"] == "paid"
    replace(place(EXPRESS, reference="R1"))
    assert report("by-reference", None, "p-reference", 1490, reference="R1", **checkout)["outcome"] == "paid"
    audit()
    assert rows("SELECT count(*) FROM holdfast.outbox WHERE type = 'payment.rejected'") == ["0"]


def test_lost_discount_needs_the_current_version():
    for succeed in replace, cancel_one, hand_over:
        order = succeed(place(VOUCHER))
        expect_outdated(order, DELIVERY)
        pay(order, DELIVERY, version=version_of(order))
        paid = http("GET", f"/v1/orders/{order}")
        assert (paid["status"], paid["extras"], paid["extras_version"]) == ("paid", [DELIVERY], 2), paid


def test_discount_does_not_come_back():
    expect_outdated(replace(place(VOUCHER)), VOUCHER, DELIVERY)
    expect_outdated(replace(set_extras(place(VOUCHER)), 2), VOUCHER, DELIVERY, goods=2000)
    guest = place(VOUCHER)
    hand_over(guest)
    expect_outdated(guest, VOUCHER, DELIVERY)


def test_new_discount_needs_the_current_version():
    """The order is the same as if the shop had removed that discount."""
    order = replace(set_extras(place(), DELIVERY))
    expect_outdated(order, VOUCHER, DELIVERY)
    pay(order, VOUCHER, DELIVERY, version=version_of(order))


def test_change_by_the_shop_still_counts():
    expect_outdated(set_extras(place(VOUCHER)), DELIVERY, goods=2000)
    expect_outdated(set_extras(replace(place(VOUCHER), 2)), DELIVERY, goods=2000)
    expect_outdated(set_extras(replace(place(VOUCHER)), DELIVERY), EXPRESS)
    expect_outdated(replace(set_extras(place(), EXPRESS)), DELIVERY)
    before, after = set_extras(place(VOUCHER)), place(VOUCHER)
    hand_over(before)
    set_extras(hand_over(after), DELIVERY)
    for guest in before, after:
        expect_outdated(guest, EXPRESS)


def test_other_refusals_are_unchanged():
    old = place(VOUCHER)
    new = replace(old)
    assert pay(old, DELIVERY, status=409)["replaced_by"] == new
    assert pay("1ZZZZZZZZZZ00", DELIVERY, status=404)["payment_state"] == "to_return"
    audit()


def test_extras_without_a_version_predate_every_change():
    order = set_extras(place(VOUCHER))
    rejected = report("unversioned", order, "p-unversioned", 1800, extras=[VOUCHER])
    assert rejected["reason"] == "AMOUNT_MISMATCH" and "current version" in rejected["detail"], rejected
    assert report("unversioned", order, "p-unversioned", 1800, extras=[VOUCHER], order_version=2)["outcome"] == "paid"
    assert report("hosted", place(), "p-hosted", 2490, extras=[DELIVERY])["outcome"] == "paid"
    assert ctl("order", "pay", set_extras(place(VOUCHER)), "--extra", "Delivery=490")["status"] == "paid"


def test_buyer_cannot_outdate_charges():
    order, token = place(DELIVERY, user_id="eve"), user_token("eve")

    def ask(action, quantity, status):
        return DEMO.expect(status, "POST", f"/v1/orders/{order}/{action}", {"lines": lines(quantity)}, key=next(NAMES),
                           headers={"Authorization": f"Bearer {token}"}).json

    for action in "replace", "cancel":
        assert "charges" in ask(action, 1, 403)["detail"]
    assert ask("replace", 2, 201)["amount"] == 2490


def test_second_event_without_payment_id_is_reviewed():
    order = place()
    assert report("first-event", order, None, 2000)["outcome"] == "paid"
    assert report("second-event", order, None, 2000)["review_reason"] == "PAYMENT_UNKNOWN"
    order = place()
    assert report("named-event", order, "named", 2000)["outcome"] == "paid"
    assert "review_reason" not in report("same-id", order, "same-id", 2000)
    audit()
    assert rows("""SELECT payment_id, event_id, review_reason FROM holdfast.payments
                    WHERE payment_id IN ('first-event', 'second-event', 'same-id') ORDER BY sequence""") == [
        "first-event||", "second-event||PAYMENT_UNKNOWN", "same-id||"]


def test_payment_after_one_without_id_is_reviewed():
    order = place()
    ctl("order", "pay", order)
    assert report(next(NAMES), order, "the-real-one", 2000)["review_reason"] == "PAYMENT_UNKNOWN"
    unmatched = report("no-order", None, None, 2000)
    assert (unmatched["outcome"], unmatched["review_reason"]) == ("unmatched", "PAYMENT_UNKNOWN"), unmatched
    assert "Report the payment again" in unmatched["detail"] and unmatched["detail"].endswith("before you refund it.")
    audit()


if __name__ == "__main__":
    with demo():
        ctl("cluster", "format", "raise", "--to", "10", "--yes")
        ctl("sku", "put", "mug")
        ctl("sku", "adjust", "mug", "+100")
        open_sale("mugs", "--offer", "mug=1000,max=3", "--units-per-user", "3")
        harness.run_tests(globals())
