#!/usr/bin/env python3
"""examples/payments/platforms.py, with events as Stripe, Adyen and PayPal publish them: the life of a payment on
each platform, and what holdfast makes of it.

Usage: payment_platforms.py BUILD
"""
from __future__ import annotations

import datetime
import itertools
import pathlib
import tempfile
import time
from typing import Any

import order_changes as shop
import payments

Event = dict[str, Any]
EVENTS = itertools.count(1)
BEGUN = int(time.time())


def read_module() -> dict[str, Any]:
    """The module's own globals, so that a test can change its settings."""
    path = pathlib.Path(__file__).resolve().parents[3] / "examples/payments/platforms.py"
    module: dict[str, Any] = {}
    exec(compile(path.read_text(), path, "exec"), module)  # pylint: disable=exec-used
    return module


def tell(body: Event) -> Event:
    """As examples/payments/payment_adapter.py does it."""
    answer: Event = payments.report_body(f"event-{next(EVENTS)}", body)
    return answer


def at(second: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%S+00:00", time.gmtime(BEGUN + second))


def expect(answer: Event, **fields: Any) -> None:
    assert {k: answer.get(k) for k in fields} == fields, (answer, fields)


def expect_order(order: str, **fields: Any) -> None:
    expect(shop.http("GET", f"/v1/orders/{order}"), **fields)


# ---- Stripe ----

def stripe(kind: str, second: int, **thing: Any) -> Event:
    return {"id": f"evt_{second}", "object": "event", "type": kind, "created": BEGUN + second, "livemode": False,
            "data": {"object": thing}}


def test_stripe(translate: Any) -> None:
    order = payments.place("spring", "stripe")["order_id"]
    charge = {"id": "ch_1", "object": "charge", "amount": 1500, "amount_captured": 0, "amount_refunded": 0, "captured": False,
              "currency": "eur", "created": BEGUN, "metadata": {"order_id": order}, "payment_intent": "pi_1", "refunded": False}
    refund = {"id": "re_1", "object": "refund", "charge": "ch_1", "currency": "eur", "payment_intent": "pi_1"}
    dispute = {"id": "dp_1", "object": "dispute", "amount": 1000, "charge": "ch_1", "currency": "eur"}
    expect(tell(translate(stripe("charge.succeeded", 0, **charge))), outcome="ignored", reason="NO_PAYMENT")
    # 10.00 of 15.00 are captured: the rest was never there, and is called refunded all the same.
    charge.update(amount_captured=1000, amount_refunded=500, captured=True)
    expect(tell(translate(stripe("charge.captured", 5, **charge))), outcome="paid", order_id=order)
    expect(tell(translate(stripe("charge.refunded", 6, **charge))), outcome="refunded", refunded_amount=0)
    expect_order(order, status="paid", refunded_amount=0)
    refunded = stripe("charge.refunded", 10, **{**charge, "amount_refunded": 800})
    expect(tell(translate(refunded)), outcome="refunded", refunded_amount=300)
    failed = stripe("refund.failed", 20, **refund, amount=300, status="failed", failure_reason="expired_or_canceled_card")
    for event in (failed, failed, refunded):
        expect(tell(translate(event)), outcome="refunded", refunded_amount=0)
    refunded = stripe("charge.refunded", 22, **{**charge, "amount_refunded": 700})
    expect(tell(translate(refunded)), outcome="refunded", refunded_amount=200)
    expect(tell(translate(stripe("refund.updated", 23, **refund, amount=200, status="succeeded"))), outcome="ignored")
    canceled = stripe("refund.updated", 24, **refund, amount=200, status="canceled")
    expect(tell(translate(canceled)), outcome="refunded", refunded_amount=0)
    expect(tell(translate(stripe("charge.dispute.funds_withdrawn", 30, **dispute, status="needs_response"))), status="refunded")
    expect(tell(translate(stripe("charge.dispute.funds_reinstated", 40, **dispute, status="won"))), status="paid")
    expect_order(order, status="paid", refunded_amount=0)


# ---- Adyen ----

def adyen(kind: str, second: int, reference: str, original: str | None = None, success: str = "true", **more: Any) -> Event:
    return {"eventCode": kind, "eventDate": at(second), "merchantAccountCode": "Shop", "pspReference": reference,
            "success": success, "amount": {"currency": "EUR", "value": 1000}, "reason": "", "paymentMethod": "visa",
            **({"originalReference": original} if original else {}), **more}


def test_adyen(translate: Any, module: dict[str, Any]) -> None:
    """Captured at once."""
    order = payments.place("spring", "adyen")["order_id"]
    declined = adyen("AUTHORISATION", 0, "PSP0", success="false", merchantReference=order)
    expect(tell(translate(declined)), outcome="ignored")
    paid = adyen("AUTHORISATION", 1, "PSP1", merchantReference=order)
    expect(tell(translate(paid)), outcome="paid", order_id=order)
    part = {"amount": {"currency": "EUR", "value": 400}, "merchantReference": "refund-1"}
    expect(tell(translate(adyen("REFUND", 10, "REF0", "PSP1", success="false", **part))), outcome="ignored")
    expect_order(order, status="paid", refunded_amount=0)
    expect(tell(translate(adyen("REFUND", 11, "REF1", "PSP1", **part))), refunded_amount=400, payment_id="PSP1")
    expect(tell(translate(adyen("REFUND", 12, "REF2", "PSP1", **part))), refunded_amount=800)
    expect(tell(translate(adyen("REFUND_FAILED", 13, "REF1", "PSP1", **part))), refunded_amount=400)
    expect(tell(translate(adyen("REFUND", 11, "REF1", "PSP1", **part))), refunded_amount=400)  # told again
    expect(tell(translate(adyen("REFUNDED_REVERSED", 14, "REF2", "PSP1", **part))), refunded_amount=0)
    for second, kind, status in ((20, "NOTIFICATION_OF_CHARGEBACK", None), (21, "CHARGEBACK", "refunded"),
                                 (22, "CHARGEBACK_REVERSED", "paid"), (23, "SECOND_CHARGEBACK", "refunded"),
                                 (24, "PREARBITRATION_WON", "paid")):
        expect(tell(translate(adyen(kind, second, "DIS1", "PSP1", merchantReference=order))), status=status)
    for number, (kind, more) in enumerate((("CANCELLATION", {}), ("CANCEL_OR_REFUND", {"modification.action": "cancel"}),
                                           ("CANCEL_OR_REFUND", {"modification.action": "refund"}))):
        order = payments.place("spring", f"taken-back-{number}")["order_id"]
        expect(tell(translate(adyen("AUTHORISATION", 30, f"PSP3{number}", merchantReference=order))), outcome="paid")
        back = adyen(kind, 40, f"BACK{number}", f"PSP3{number}", merchantReference=order, additionalData=more)
        expect(tell(translate(back)), status="refunded", order_id=order)
    test_adyen_by_hand(translate, module)


def test_adyen_by_hand(translate: Any, module: dict[str, Any]) -> None:
    """The capture comes when the order has expired. The buyer had agreed in time, and refunds name the first payment."""
    module["CAPTURES_BY_HAND"] = True
    placed = payments.place("brief", "by-hand")
    order, agreed = placed["order_id"], int(datetime.datetime.fromisoformat(placed["created_at"]).timestamp()) - BEGUN
    expect(tell(translate(adyen("AUTHORISATION", agreed, "PSP2", merchantReference=order))), outcome="ignored")
    payments.expired(order)
    expect(tell(translate(adyen("CANCELLATION", agreed + 50, "REST", "PSP2", merchantReference=order))), outcome="ignored")
    captured = adyen("CAPTURE", agreed + 100, "CAP1", "PSP2", merchantReference=order)
    expect(tell(translate(captured)), outcome="paid", order_id=order)
    expect(tell(translate(adyen("REFUND", agreed + 200, "REF3", "PSP2", merchantReference="x"))), status="refunded")
    expect(tell(translate(adyen("REFUND_FAILED", agreed + 300, "REF3", "PSP2", merchantReference="x"))), status="paid")
    expect(tell(translate(adyen("CAPTURE_FAILED", agreed + 400, "CAP1", "PSP2", merchantReference=order))), status="refunded")
    expect(tell(translate(adyen("CAPTURE", agreed + 500, "CAP1", "PSP2", merchantReference=order))), status="paid")


# ---- PayPal ----

def paypal(kind: str, second: int, **resource: Any) -> Event:
    return {"id": f"WH-{second}", "event_version": "1.0", "resource_version": "2.0", "event_type": kind,
            "create_time": at(second).replace("+00:00", ".123Z"), "resource": resource}


def up(path: str) -> list[dict[str, str]]:
    return [{"href": "https://api.paypal.com/v2/payments/self", "rel": "self", "method": "GET"},
            {"href": "https://api.paypal.com/v2/payments/" + path, "rel": "up", "method": "GET"}]


def test_paypal(translate: Any) -> None:
    order = payments.place("spring", "paypal")["order_id"]
    money = {"currency_code": "EUR", "value": "10.00"}
    capture = {"id": "CAP9", "status": "COMPLETED", "amount": money, "custom_id": order, "create_time": at(1),
               "final_capture": True, "links": up("authorizations/AUTH9")}
    authorised = paypal("PAYMENT.AUTHORIZATION.CREATED", 0, id="AUTH9", amount=money, custom_id=order, create_time=at(0))
    expect(tell(translate(authorised)), outcome="ignored")
    report = translate(paypal("PAYMENT.CAPTURE.COMPLETED", 1, **capture))
    assert report["paid_at"] == at(0), report
    expect(tell(report), outcome="paid", order_id=order)
    for number, total in ((1, 250), (2, 500)):
        refund = paypal("PAYMENT.CAPTURE.REFUNDED", 10 + number, id=f"REF{number}", status="COMPLETED",
                        amount={"currency_code": "EUR", "value": "2.50"}, links=up("captures/CAP9"))
        expect(tell(translate(refund)), outcome="refunded", refunded_amount=total)
    reversal = paypal("PAYMENT.CAPTURE.REVERSED", 20, id="REV1", status="COMPLETED",
                      amount={"currency_code": "EUR", "value": "5.00"}, links=up("captures/CAP9"))
    expect(tell(translate(reversal)), status="refunded", refunded_amount=1000)
    resolved = {"dispute_id": "PP-D-1", "status": "RESOLVED", "dispute_amount": {"currency_code": "EUR", "value": "5.00"},
                "disputed_transactions": [{"seller_transaction_id": "CAP9"}]}
    for outcome, status in (("RESOLVED_BUYER_FAVOUR", None), ("RESOLVED_SELLER_FAVOUR", "paid")):
        event = paypal("CUSTOMER.DISPUTE.RESOLVED", 30, **resolved, dispute_outcome={"outcome_code": outcome})
        expect(tell(translate(event)), status=status)
    expect_order(order, status="paid", refunded_amount=500)


def main() -> None:
    with shop.demo(), tempfile.TemporaryDirectory() as directory:
        begun = time.monotonic()
        shop.sell()
        shop.ctl("sale", "put", "brief", "--offer", "shirt=1000", "--currency", "EUR", "--opens", "now", "--closes", "+1h",
                 "--payment-timeout", "3s", "--late-payment", "refund")
        module = read_module()
        platforms = module["Platforms"](str(pathlib.Path(directory, "platforms")))
        test_stripe(platforms.stripe)
        test_adyen(platforms.adyen, module)
        test_paypal(platforms.paypal)
        shop.audit()
        print(f"ok, {time.monotonic() - begun:.1f} s")


if __name__ == "__main__":
    main()
