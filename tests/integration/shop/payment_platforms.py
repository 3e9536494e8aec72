#!/usr/bin/env python3
"""examples/payments/platforms.py, with events as Stripe, Adyen and PayPal publish them: the life of a payment on
each platform, and what holdfast makes of it.

Usage: payment_platforms.py BUILD

The events are written here. The functions stripe, adyen and paypal name the sources of their shapes.
"""
from __future__ import annotations

import datetime
import itertools
import pathlib
import sqlite3
import tempfile
import time
from typing import Any

import harness
from clients.demo_shop import audit, expired, http, open_sale, place, report, report_body, sell, to_return
from clients.shop_api import expect
from demo_cluster import ctl, demo

Event = dict[str, Any]
EVENTS = itertools.count(1)
BEGUN = int(time.time())


def read_module() -> dict[str, Any]:
    """The module's own globals, so that a test can change its settings."""
    path = harness.ROOT / "examples/payments/platforms.py"
    module: dict[str, Any] = {}
    exec(compile(path.read_text(), path, "exec"), module)  # pylint: disable=exec-used
    return module


def tell(body: Event) -> Event:
    """As examples/payments/payment_adapter.py does it."""
    return report_body(f"event-{next(EVENTS)}", body)


def at(second: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%S+00:00", time.gmtime(BEGUN + second))


def expect_order(order: str, **fields: Any) -> None:
    expect(http("GET", f"/v1/orders/{order}"), **fields)


def new_order(sale: str = "spring") -> str:
    return place(sale, f"buyer-{next(EVENTS)}")["order_id"]


def expect_skipped(*bodies: Event) -> None:
    for body in bodies:
        expect(tell(body), outcome="ignored", reason="NO_PAYMENT")


# ---- Stripe ----

BEFORE_BASIL, BASIL = "2025-02-24.acacia", "2025-03-31.basil"


def stripe(kind: str, second: int, version: str | None = BEFORE_BASIL, **thing: Any) -> Event:
    """Shapes: the types Event, Charge, Refund and Dispute of Stripe's library for Node."""
    return {"id": f"evt_{second}", "object": "event", "api_version": version, "type": kind, "created": BEGUN + second,
            "livemode": False, "data": {"object": thing}}


def stripe_charge(order: str | None, amount: int = 1000, **more: Any) -> Event:
    return {"id": f"ch_n{next(EVENTS)}", "object": "charge", "amount": amount, "amount_captured": amount, "amount_refunded": 0,
            "captured": True, "currency": "eur", "created": BEGUN, "metadata": {"order_id": order} if order else {}, **more}


def test_stripe_versions(translate: Any) -> None:
    """1000 of 1500 are captured, and 300 or 600 refunded. Source: Stripe's changelog for 2025-03-31.basil,
    "remove-refund-from-partial-capture-and-payment-cancellation-flow"."""
    for version, stated, total in ((BASIL, 300, 300), (BASIL, 600, 600), ("2025-09-30.clover", 600, 600), (None, 800, 300),
                                   (BEFORE_BASIL, 800, 300), (BEFORE_BASIL, 300, 300)):  # the last was captured with Basil
        charge = stripe_charge(new_order(), 1500, amount_captured=1000)
        expect(tell(translate(stripe("charge.captured", 1, version, **charge))), outcome="paid")
        refunded = stripe("charge.refunded", 2, version, **{**charge, "amount_refunded": stated})
        expect(tell(translate(refunded)), outcome="refunded", refunded_amount=total)


def test_stripe_failed_refunds(translate: Any) -> None:
    """Of three refunds, two fail in the same second, and several events describe each failure."""
    for order in ((0, 1, 2, 3, 4), (4, 3, 2, 1, 0)):
        charge = stripe_charge(new_order())
        expect(tell(translate(stripe("charge.succeeded", 0, **charge))), outcome="paid")
        failed = {"object": "refund", "charge": charge["id"], "currency": "eur", "status": "failed"}
        events = [stripe("charge.refunded", 1, **{**charge, "amount_refunded": 700}),
                  stripe("refund.failed", 5, id="re_a", amount=100, **failed),
                  stripe("charge.refund.updated", 5, id="re_b", amount=200, **failed),
                  stripe("refund.updated", 6, id="re_a", amount=100, **failed),
                  stripe("refund.updated", 7, id="re_b", amount=200, **failed)]
        expect([tell(translate(events[n])) for n in order][-1], refunded_amount=400)


def test_stripe(translate: Any) -> None:
    order = place("spring", "stripe")["order_id"]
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
    refund["id"] = "re_2"
    refunded = stripe("charge.refunded", 22, **{**charge, "amount_refunded": 700})
    expect(tell(translate(refunded)), outcome="refunded", refunded_amount=200)
    expect(tell(translate(stripe("refund.updated", 23, **refund, amount=200, status="succeeded"))), outcome="ignored")
    canceled = stripe("refund.updated", 24, **refund, amount=200, status="canceled")
    expect(tell(translate(canceled)), outcome="refunded", refunded_amount=0)
    expect(translate(canceled), reason="refund")
    withdrawn = translate(stripe("charge.dispute.funds_withdrawn", 30, **dispute, status="needs_response"))
    expect(withdrawn, reason="chargeback")
    expect(tell(withdrawn), status="refunded")
    expect(tell(translate(stripe("charge.dispute.funds_reinstated", 40, **dispute, status="won"))), status="paid")
    expect_order(order, status="paid", refunded_amount=0)


# ---- Adyen ----

def adyen(kind: str, second: int, reference: str, original: str | None = None, success: str = "true", **more: Any) -> Event:
    """Shapes: the examples in json/Webhooks-v1.json of Adyen/adyen-openapi, which has one for each event code used here except
    SCHEME_ARBITRATION_*, and mocks/notification of Adyen/adyen-java-api-library."""
    return {"eventCode": kind, "eventDate": at(second), "merchantAccountCode": "Shop", "pspReference": reference,
            "success": success, "amount": {"currency": "EUR", "value": 1000}, "reason": "", "paymentMethod": "visa",
            **({"originalReference": original} if original else {}), **more}


def test_adyen(translate: Any, module: dict[str, Any]) -> None:
    """Captured at once."""
    order = place("spring", "adyen")["order_id"]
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
    lost = translate(adyen("PREARBITRATION_LOST", 25, "DIS1", "PSP1", merchantReference=order))
    expect(lost, reason="chargeback")
    for number, (kind, more) in enumerate((("CANCELLATION", {}), ("CANCEL_OR_REFUND", {"modification.action": "cancel"}),
                                           ("CANCEL_OR_REFUND", {"modification.action": "refund"}))):
        order = place("spring", f"taken-back-{number}")["order_id"]
        expect(tell(translate(adyen("AUTHORISATION", 30, f"PSP3{number}", merchantReference=order))), outcome="paid")
        back = adyen(kind, 40, f"BACK{number}", f"PSP3{number}", merchantReference=order, additionalData=more)
        expect(tell(translate(back)), status="refunded", order_id=order)
    for kind, original in (("TECHNICAL_CANCEL", True), ("EXPIRE", False)):
        order, payment = adyen_paid(translate)
        references = ("CANCEL1", payment) if original else (payment,)
        expect(tell(translate(adyen(kind, 40, *references, merchantReference=order))), status="refunded", order_id=order)
    test_adyen_disputes(translate)
    test_adyen_by_hand(translate, module)
    test_adyen_methods_by_hand(translate)
    module["CAPTURES_BY_HAND"] = False


def adyen_paid(translate: Any, **more: Any) -> tuple[str, str]:
    order, payment = new_order(), f"PAY{next(EVENTS)}"
    expect(tell(translate(adyen("AUTHORISATION", 1, payment, merchantReference=order, **more))), outcome="paid")
    return order, payment


def test_adyen_disputes(translate: Any) -> None:
    """In Adyen's examples, only CHARGEBACK has an originalReference. "Dispute webhooks" in its manual gives all events the
    dispute's pspReference, but also says that this needs a setting, so the payment's is tried too."""
    part = {"currency": "EUR", "value": 400}  # holdfast would cap a full amount that is counted twice
    steps = (("CHARGEBACK", 400), ("CHARGEBACK_REVERSED", 0), ("SECOND_CHARGEBACK", 400), ("PREARBITRATION_WON", 0),
             ("PREARBITRATION_LOST", 400), ("SCHEME_ARBITRATION_WON", 0), ("SCHEME_ARBITRATION_LOST", 400))
    for names_payment, arrival in itertools.product((False, True), (range(len(steps)), (1, 0), (2, 1, 0), (0, 2, 1, 0))):
        order, payment = adyen_paid(translate)
        dispute = "DISPUTE-" + payment
        for count, n in enumerate(arrival, 1):
            references = (dispute, payment) if n == 0 else (payment if names_payment else dispute,)
            tell(translate(adyen(steps[n][0], 10 + n, *references, merchantReference=order, amount=part)))
            if 0 in arrival[:count]:
                expect_order(order, refunded_amount=steps[max(arrival[:count])][1])


def test_adyen_by_hand(translate: Any, module: dict[str, Any]) -> None:
    """The capture comes when the order has expired. The buyer had agreed in time, and refunds name the first payment."""
    module["CAPTURES_BY_HAND"] = True
    placed = place("brief", "by-hand")
    order, agreed = placed["order_id"], int(datetime.datetime.fromisoformat(placed["created_at"]).timestamp()) - BEGUN
    expect(tell(translate(adyen("AUTHORISATION", agreed, "PSP2", merchantReference=order))), outcome="ignored")
    expired(order)
    expect(tell(translate(adyen("CANCELLATION", agreed + 50, "REST", "PSP2", merchantReference=order))), outcome="ignored")
    captured = adyen("CAPTURE", agreed + 100, "CAP1", "PSP2", merchantReference=order)
    expect(tell(translate(captured)), outcome="paid", order_id=order)
    expect(tell(translate(adyen("REFUND", agreed + 200, "REF3", "PSP2", merchantReference="x"))), status="refunded")
    expect(tell(translate(adyen("REFUND_FAILED", agreed + 300, "REF3", "PSP2", merchantReference="x"))), status="paid")
    expect(tell(translate(adyen("CAPTURE_FAILED", agreed + 400, "CAP1", "PSP2", merchantReference=order))), status="refunded")
    expect(tell(translate(adyen("CAPTURE", agreed + 500, "CAP1", "PSP2", merchantReference=order))), status="paid")


def test_adyen_methods_by_hand(translate: Any) -> None:
    """No CAPTURE follows for a method without separate captures. For a card it can overtake the AUTHORISATION."""
    for method in ("ideal", "blik", "swish"):
        order, payment = adyen_paid(translate, paymentMethod=method)
        back = adyen("REFUND", 9, "BACK-" + payment, payment, merchantReference=order, paymentMethod=method)
        expect(tell(translate(back)), status="refunded")
    order = new_order()
    expect_skipped(translate(adyen("CAPTURE", 5, "CAP5", "PSP5", merchantReference="parcel-1")))
    expect(tell(translate(adyen("AUTHORISATION", 0, "PSP5", merchantReference=order))), outcome="paid", order_id=order)
    expect_skipped(translate(adyen("EXPIRE", 9, "PSP5", merchantReference=order)))  # the part that was not captured


# ---- PayPal ----

def paypal(kind: str, second: int, **resource: Any) -> Event:
    """Shapes: the webhook simulator's sample of PAYMENT.CAPTURE.REVERSED for the envelope and the links. The resources follow
    payments_payment_v2.json and customer_disputes_v1.json of paypal/paypal-rest-api-specifications. No sample of
    PAYMENT.REFUND.FAILED was found: it has the refund resource here."""
    return {"id": f"WH-{second}", "event_version": "1.0", "resource_version": "2.0", "event_type": kind,
            "create_time": at(second).replace("+00:00", ".123Z"), "resource": resource}


def up(path: str) -> list[dict[str, str]]:
    return [{"href": "https://api.paypal.com/v2/payments/self", "rel": "self", "method": "GET"},
            {"href": "https://api.paypal.com/v2/payments/" + path, "rel": "up", "method": "GET"}]


def test_paypal(translate: Any) -> None:
    order = place("spring", "paypal")["order_id"]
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
    expect(translate(reversal), reason="chargeback")
    expect(translate(refund), reason="refund")  # also while money is disputed
    resolved = {"dispute_id": "PP-D-1", "status": "RESOLVED", "dispute_amount": {"currency_code": "EUR", "value": "5.00"},
                "disputed_transactions": [{"seller_transaction_id": "CAP9"}]}
    for outcome, status in (("RESOLVED_BUYER_FAVOUR", None), ("RESOLVED_SELLER_FAVOUR", "paid")):
        event = paypal("CUSTOMER.DISPUTE.RESOLVED", 30, **resolved, dispute_outcome={"outcome_code": outcome})
        expect(tell(translate(event)), status=status)
    expect_order(order, status="paid", refunded_amount=500)
    failed = paypal("PAYMENT.REFUND.FAILED", 40, id="REF2", status="FAILED", amount={"currency_code": "EUR", "value": "2.50"},
                    links=up("captures/CAP9"))
    expect(tell(translate(failed)), refunded_amount=250)
    reversal["resource"]["amount"]["value"], reversal["create_time"] = "-5.00", at(50)  # the schema allows a sign
    expect(tell(translate(reversal)), refunded_amount=750)


# ---- All platforms ----

def paid_and_refunded(platforms: Any, platform: str, order: str | None, currency: str, paid: Any, back: Any) -> list[Event]:
    """The translations of a payment and of its refund, with amounts as the platform writes them."""
    payment = f"PAY{next(EVENTS)}"
    if platform == "stripe":
        charge = stripe_charge(order, paid, currency=currency.lower())
        events = [stripe("charge.succeeded", 1, **charge), stripe("charge.refunded", 2, **{**charge, "amount_refunded": back})]
    elif platform == "adyen":
        events = [adyen(kind, 1, *references, merchantReference=order or "", amount={"currency": currency, "value": value})
                  for kind, references, value in (("AUTHORISATION", [payment], paid), ("REFUND", ["R" + payment, payment], back))]
    else:
        events = [paypal("PAYMENT.CAPTURE.COMPLETED", 1, id=payment, amount={"currency_code": currency, "value": paid},
                         create_time=at(1), **({"custom_id": order} if order else {})),
                  paypal("PAYMENT.CAPTURE.REFUNDED", 2, id="R" + payment, amount={"currency_code": currency, "value": back},
                         links=up("captures/" + payment))]
    return [getattr(platforms, platform)(event) for event in events]


def test_other_business(platforms: Any) -> None:
    for reference in (None, "4711", "INV-2026-0001"):
        for platform, amount in (("stripe", 1000), ("adyen", 1000), ("paypal", "10.00")):
            expect_skipped(*paid_and_refunded(platforms, platform, reference, "EUR", amount, amount))
    charge = stripe_charge(None)
    dispute = stripe("charge.dispute.funds_withdrawn", 2, id="dp_2", amount=1000, charge=charge["id"], currency="eur")
    expect_skipped(platforms.stripe(stripe("charge.succeeded", 1, **charge)), platforms.stripe(dispute))
    assert to_return() == {}
    unknown = paid_and_refunded(platforms, "stripe", "0000000000001", "EUR", 1000, 1000)  # ours, so it must not be skipped
    expect(tell(unknown[0]), outcome="unmatched")
    expect(tell(unknown[1]), state="returned")


def test_currencies(platforms: Any) -> None:
    """500 major units are paid, and 200 refunded. Sources: "Supported currencies" (zero-decimal currencies and special cases) in
    Stripe's manual, decimalNumbers in Adyen/adyen-magento2, and the schema `money` of PayPal."""
    digits = {"ISK": (0, {"stripe": 2, "adyen": 2}), "UGX": (0, {"stripe": 2, "adyen": 0}), "MGA": (2, {"stripe": 0}),
              "CLP": (0, {"stripe": 0, "adyen": 2}), "CVE": (2, {"stripe": 2, "adyen": 0}), "IDR": (2, {"stripe": 2, "adyen": 0}),
              "HUF": (2, {"stripe": 2, "adyen": 2, "paypal": 0}), "TWD": (2, {"stripe": 2, "paypal": 0}),
              "JPY": (0, {"stripe": 0, "adyen": 0, "paypal": 0}), "KWD": (3, {"stripe": 3, "adyen": 3})}
    for currency, (iso, by_platform) in digits.items():
        ctl("sale", "put", currency, "--offer", f"shirt={500 * 10 ** iso}", "--currency", currency, "--opens", "now",
            "--closes", "+1h")
        for platform, places in by_platform.items():
            amounts = ("500", "200") if platform == "paypal" else (500 * 10 ** places, 200 * 10 ** places)
            paid, refunded = paid_and_refunded(platforms, platform, new_order(currency), currency, *amounts)
            expect(tell(paid), outcome="paid")
            expect(tell(refunded), refunded_amount=200 * 10 ** iso)
    fraction, _ = paid_and_refunded(platforms, "adyen", new_order("ISK"), "ISK", 50050, 0)
    expect(tell(fraction), outcome="rejected", reason="AMOUNT_MISMATCH")


def test_earlier_file(module: dict[str, Any], path: str) -> None:
    """The file of release 0.2.0's code, after a refund, a chargeback, and a reversal that it could not link."""
    order = new_order()
    expect(report("earlier", order, "OLD"), outcome="paid")
    db = sqlite3.connect(path)
    db.executescript(f"""
        CREATE TABLE payments (id PRIMARY KEY, order_id, paid_at);
        CREATE TABLE moves (payment, id, at, amount, PRIMARY KEY (payment, id));
        INSERT INTO payments VALUES ('OLD', '{order}', '{at(0)}');
        INSERT INTO moves VALUES ('OLD', 'R', {BEGUN + 1}, 100), ('OLD', 'D', {BEGUN + 2}, 400), ('D', 'D', {BEGUN + 3}, 0)""")
    db.close()
    for kind, second, total in (("SECOND_CHARGEBACK", 4, 500), ("PREARBITRATION_WON", 5, 100)):
        event = adyen(kind, second, "D", merchantReference=order, amount={"currency": "EUR", "value": 400})
        expect(tell(module["Platforms"](path).adyen(event)), order_id=order, refunded_amount=total)


def main() -> None:
    with demo(), tempfile.TemporaryDirectory() as directory:
        sell()
        ctl("sku", "adjust", "shirt", "+100")
        open_sale("brief", "--offer", "shirt=1000", "--payment-timeout", "3s", "--late-payment", "refund")
        module = read_module()
        platforms = module["Platforms"](str(pathlib.Path(directory, "platforms")))
        test_stripe(platforms.stripe)
        test_stripe_versions(platforms.stripe)
        test_stripe_failed_refunds(platforms.stripe)
        test_adyen(platforms.adyen, module)
        test_paypal(platforms.paypal)
        test_other_business(platforms)
        test_currencies(platforms)
        test_earlier_file(module, str(pathlib.Path(directory, "earlier")))
        audit()


if __name__ == "__main__":
    main()
