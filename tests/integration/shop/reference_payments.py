#!/usr/bin/env python3
"""Events stay with the order that their payment paid after the stored response has expired, whatever order they name.

Usage: reference_payments.py BUILD [NAME …]
"""
import itertools

import harness
from clients.demo_shop import audit, http, report, to_return
from demo_cluster import DEMO, ctl, demo
from holdfastctl import REFUSED
from processes import wait

NAMES = (f"n{number}" for number in itertools.count())
PAGE = 100  # the orders with a reference that the gateway reads
PATIENCE_S = 120
LONG_AGO = "2020-01-01T00:00:00Z"


def place(user, reference):
    body = {"sale_id": "shop", "user_id": user, "reference": reference,
            "lines": [{"sku": "mug", "quantity": 1, "unit_price": 1000}]}
    return http("POST", "/v1/orders", body, key=next(NAMES), status=201)["order_id"]


def expect(kind, payment, reference, outcome, order):
    answer = report(next(NAMES), None, payment, type=f"payment.{kind}", reference=reference, refunded_amount=1000)
    assert (answer["outcome"], answer.get("order_id")) == (outcome, order), (kind, payment, order, answer)


def buy(user, reference):
    """The payment has the ID of its order."""
    order = place(user, reference)
    expect("succeeded", order, reference, "paid", order)
    return order


def buy_six(user):
    """One order for each check, because a check recalls its order. The reference is the user ID.

    The last order is exchanged, and only its successor keeps the reference."""
    orders = [buy(user, user) for _ in range(6)]
    cup = {"sku": "cup", "quantity": 1, "unit_price": 1000}
    http("POST", f"/v1/orders/{orders[-1]}/exchange", {"lines": [cup]}, key=next(NAMES), status=201)
    http("PATCH", f"/v1/orders/{orders[-1]}", {"reference": None})
    return orders


def check_events(reference, orders):
    alone, repeated, pending, failed, refunded, exchanged = orders
    expect("succeeded", alone, reference, "paid", alone)
    newer = place(next(NAMES), reference)
    expect("succeeded", repeated, reference, "paid", repeated)
    other_money = report(next(NAMES), None, repeated, amount=2500, reference=reference)
    assert (other_money["outcome"], other_money["reason"]) == ("ignored", "IDEMPOTENCY_KEY_REUSED"), other_money
    expect("pending", pending, reference, "ignored", pending)
    expect("failed", failed, reference, "ignored", failed)
    expect("refunded", refunded, reference, "refunded", refunded)
    expect("succeeded", exchanged, reference, "paid", exchanged)
    expect("succeeded", reference.ljust(255, "'"), reference, "paid", newer)
    assert not to_return()


def check_second_order(payment):
    """The payment has paid the order with the same ID, and the engine has forgotten it."""
    other = place("bob", "second")
    expect("succeeded", payment, "second", "ignored", None)
    event = report(next(NAMES), other, payment, paid_at=LONG_AGO)
    assert (event["outcome"], event["reason"]) == ("ignored", "IDEMPOTENCY_KEY_REUSED"), event
    body = {"payment_id": payment, "amount": 1000, "currency": "EUR", "paid_at": LONG_AGO}
    assert http("POST", f"/v1/orders/{other}/pay", body, status=422)["payment_state"] == "not_recorded"
    DEMO.ctl("order", "pay", other, "--idempotency-key", payment, status=REFUSED, says=f"has already paid order {payment}")
    assert http("GET", f"/v1/orders/{other}")["status"] == "pending_payment" and not to_return()
    assert report(next(NAMES), payment, payment, paid_at=LONG_AGO)["outcome"] == "paid"
    assert report(next(NAMES), other, next(NAMES), paid_at=LONG_AGO)["outcome"] == "paid"


def test_orders_in_memory():
    """It runs first, because PostgreSQL is not asked until an order has left memory."""
    orders = buy_six("ann")
    successor = http("GET", f"/v1/orders/{orders[-1]}")["replaced_by"]

    def adjust_stock():
        ctl("sku", "adjust", "mug", "+1", "--idempotency-key", "after-the-payments")
        return ctl("sku", "get", "mug")["available"]

    def keys_have_expired():
        for order in *orders, successor:  # A change keeps the order in memory.
            http("PATCH", f"/v1/orders/{order}", {"note": next(NAMES)})
        return adjust_stock() > available

    available = adjust_stock()
    wait("the stored responses expire", keys_have_expired, PATIENCE_S, 0.1)
    check_events("ann", orders)
    expect("refunded", orders[0], None, "refunded", orders[0])


def test_archived_orders():
    orders, oldest, reused = buy_six("bob"), buy("bob", "regular"), buy("bob", "first")
    alone, by_staff, mislabelled, wrong = (buy("bob", f"own-{number}") for number in range(4))
    ctl("order", "refund", wrong, "--restock")
    right = place("bob", "right")
    ctl("order", "pay", right, "--idempotency-key", f"{wrong}-corrected")
    for _ in range(PAGE):
        place("cho", "regular")
    wait("the orders leave memory", lambda: DEMO.ctl_succeeds("user", "erase", "bob", "--dry-run"), PATIENCE_S, 0.1)
    check_events("bob", orders)
    expect("succeeded", oldest, "regular", "paid", oldest)
    for reference in None, "unknown":
        expect("succeeded", alone, reference, "ignored", None)
    assert not to_return()
    expect("refunded", alone, None, "refunded", alone)
    expect("refunded", mislabelled, "regular", "refunded", mislabelled)
    expect("refunded", wrong, None, "refunded", right)
    expect("refunded", "never'paid", None, "ignored", None)
    assert ctl("payment", "refunded", by_staff, "--total", "1000", "--currency", "EUR")["order_id"] == by_staff
    assert report(next(NAMES), wrong, wrong, paid_at=LONG_AGO)["outcome"] == "paid"  # a retry, despite the correction
    check_second_order(reused)
    audit()


if __name__ == "__main__":
    with demo("--nodes", "1", node_options=["idempotency-retention = 2s"]):
        for sku in "mug", "cup":
            ctl("sku", "put", sku)
            ctl("sku", "adjust", sku, "+1000")
        ctl("sale", "put", "shop", "--catalogue", "--currency", "EUR", "--pending-payment-timeout", "1d")
        harness.run_tests(globals())
