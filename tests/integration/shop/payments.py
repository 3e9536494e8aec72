#!/usr/bin/env python3
"""Payments as platforms report them: signed events, to the list of money to return, to PostgreSQL.

Usage: payments.py BUILD [NAME …]      Each test builds on what the earlier ones left.
"""
import concurrent.futures
import random
import time

import harness
from clients.demo_shop import audit, expired, http, open_sale, place, report, sell, to_return
from demo_cluster import DEMO, ctl, demo, rows


def try_hints(refusal):
    """Does what the refusal tells to try next, and gives the last answer."""
    hint = refusal.split("try: ")[1]
    for command in hint[hint.index("holdfastctl"):].strip().split(", then: "):
        answer = ctl(*command.split()[1:])
    return answer


def test_one_payment_in_one_place():
    ann = place("spring", "ann")["order_id"]
    paid = report("e1", ann, "ch1")
    assert paid == {"outcome": "paid", "order_id": ann, "status": "paid", "missing": 0}, paid
    assert report("e2", ann, "ch1") == paid  # another event, the same payment
    assert report("e3", ann, "ch2")["reason"] == "ORDER_NOT_PAYABLE"
    assert report("e4", None, "ch3")["outcome"] == "unmatched"
    assert report("e5", "0000000000001", "ch4")["outcome"] == "unmatched"
    assert to_return() == {"ch2": "ORDER_NOT_PAYABLE", "ch3": "NOT_FOUND", "ch4": "NOT_FOUND"}
    assert http("GET", "/v1/payments", status=400)["field"] == "query:state"
    # The report is corrected: the money was for Bob.
    bob = place("spring", "bob")["order_id"]
    assert report("e6", bob, "ch3")["outcome"] == "paid"
    back = http("POST", "/v1/payments/ch2/returned")
    assert (back["state"], back["amount"], back["order_id"]) == ("returned", 1000, ann), back
    assert (back["currency"], back["currency_decimals"]) == ("EUR", 2), back
    assert http("POST", "/v1/payments/ch2/returned") == back  # the first answer was lost
    answer = report("e3", ann, "ch2")  # the platform has not heard of it, and repeats the event
    assert (answer["outcome"], answer["reason"]) == ("ignored", "RETURNED"), answer
    wrong = http("POST", "/v1/payments/ch1/returned", status=404)
    assert wrong["subject"] == "payment" and "it paid for an order" in wrong["detail"], wrong
    returned = ctl("payment", "returned", "ch4")
    assert (returned["state"], returned["currency_decimals"]) == ("returned", 2), returned
    assert ctl("payment", "returned", "ch4")["amount"] == 1000
    assert "it paid for an order" in ctl("payment", "returned", "ch1", status=4)
    assert to_return() == {}


def test_late():
    """The money was sent in time, and told of when the order had expired; or it was late indeed."""
    cid = place("brief", "cid")
    sent = cid["created_at"]
    dan, dora = place("brief", "dan")["order_id"], place("brief", "dora")["order_id"]
    expired(cid["order_id"])
    expired(dan)
    expired(dora)
    assert http("GET", "/v1/denylist/cid")["denied"]
    assert report("e7", cid["order_id"], "ch7", paid_at=sent)["outcome"] == "paid"
    http("GET", "/v1/denylist/cid", status=404)  # a paid order is no strike
    assert report("e8", dan, "ch8")["outcome"] == "refund_due"
    assert to_return() == {"ch8": "LATE"}
    http("POST", f"/v1/orders/{dan}/refund", {})
    assert to_return() == {}
    # Dora has ordered again. Her first order waits for its refund, so its money cannot just be moved.
    report("e25", dora, "ch25")
    second = place("spring", "dora-again")["order_id"]
    refusal = ctl("order", "pay", second, "--idempotency-key", "ch25", status=4)
    assert "payment ch25 arrived too late for order " + dora in refusal and to_return() == {"ch25": "LATE"}, refusal
    assert try_hints(refusal)["status"] == "paid"
    assert http("GET", f"/v1/orders/{dora}")["status"] == "refunded" and to_return() == {}


def test_mistyped_amount():
    eve = place("spring", "eve")["order_id"]
    refusal = ctl("order", "pay", eve, "--amount", "100", "--currency", "EUR", status=4)
    assert "AMOUNT_MISMATCH" in refusal, refusal
    assert to_return() == {}


def test_assigned():
    """A bank transfer without an order is given one by a person: all of its money, or none."""
    gil = place("spring", "gil")["order_id"]
    assert report("e21", "thanks!", "bank1", amount=1501)["outcome"] == "unmatched"
    refusal = ctl("order", "pay", gil, "--idempotency-key", "bank1", status=4)
    assert "payment bank1 is 15.01 EUR" in refusal and "AMOUNT_MISMATCH" in refusal, refusal
    part = ctl("order", "pay", gil, "--idempotency-key", "bank1", "--amount", 1000, "--currency", "EUR", status=4)
    assert part == refusal and to_return() == {"bank1": "NOT_FOUND"}, part
    assert try_hints(refusal)["status"] == "paid" and to_return() == {}
    gus = place("spring", "gus")["order_id"]
    returned = ctl("order", "pay", gus, "--idempotency-key", "bank1", status=4)
    assert "it has been refunded" in returned and "try: holdfastctl payment list" in returned, returned
    assert report("e22", None, "bank2")["outcome"] == "unmatched"
    assert ctl("order", "pay", gus, "--idempotency-key", "bank2")["status"] == "paid"
    assert to_return() == {}


def test_mistyped_payment():
    """The order is paid, by money that is not the payment in the list. Only the first time that is news."""
    ida = place("spring", "ida")["order_id"]
    for is_new in (True, False):
        done = DEMO.ctl("order", "pay", ida, "--idempotency-key", "bnak3")
        assert ("payment bnak3 was not in the list" in done.stderr) == is_new, done


def test_replaced():
    """The order was cut down while the buyer paid for all of it."""
    hal = place("spring", "hal", 2)["order_id"]
    rest = http("POST", f"/v1/orders/{hal}/cancel", {"lines": [{"sku": "shirt", "quantity": 1}]}, key="less")["order_id"]
    answer = report("e23", hal, "ch23")
    assert (answer["reason"], answer["status"], answer["replaced_by"]) == ("ORDER_NOT_PAYABLE", "cancelled", rest), answer
    assert report("e23", rest, "ch23") == {"outcome": "paid", "order_id": rest, "status": "paid", "missing": 0}
    answer = report("e24", rest, "ch24", amount=0)  # nothing came, so nothing must go back
    assert (answer["outcome"], answer["reason"]) == ("ignored", "NO_PAYMENT"), answer
    assert to_return() == {}


def test_unreadable():
    """The money is listed with what the platform wrote, and the answer names each field that is wrong."""
    eve = http("GET", "/v1/orders?user_id=eve")["items"][0]["order_id"]
    answer = report("e9", eve, "ch9", amount=19.99)
    assert (answer["outcome"], answer["reason"]) == ("rejected", "AMOUNT_MISMATCH") and "amount must" in answer["detail"], answer
    answer = report("e10", "SHOP-4711 \u20ac'", "ch10")
    assert answer["outcome"] == "unmatched" and "order_id is not" in answer["detail"], answer
    answer = report("e11", None, "ch11", amount=None)
    assert "order_id is missing" in answer["detail"] and "amount must" in answer["detail"], answer
    listed = {p["payment_id"]: p for p in http("GET", "/v1/payments?state=to_return")["items"]}
    assert listed["ch9"]["unreadable"] == "amount 19.99, currency eur" and "amount" not in listed["ch9"], listed
    assert (listed["ch10"]["unreadable"], listed["ch10"]["amount"]) == ("order_id SHOP-4711 \u20ac'", 1000), listed
    assert {p["payment_id"]: p.get("unreadable") for p in ctl("payment", "list")} == {
        "ch9": "amount 19.99, currency eur", "ch10": "order_id SHOP-4711 \u20ac'", "ch11": "currency eur"}


def test_sums():
    """Refunds in part, and money that is still to be returned, in one audit."""
    fay = place("spring", "fay", 3)["order_id"]
    assert report("e12", fay, "ch12", amount=3000)["outcome"] == "paid"
    assert report("e13", fay, "ch13", amount=3000, currency="usd")["reason"] == "ORDER_NOT_PAYABLE"
    http("POST", f"/v1/orders/{fay}/refund", {"lines": [{"sku": "shirt", "quantity": 1}]}, key="part-1")
    http("POST", f"/v1/orders/{fay}/refund", {"amount": 300}, key="part-2")
    refund = ctl("order", "refund", fay, "--amount", 200, "--idempotency-key", "part-3")
    assert (refund["refunded_now"], refund["refunded_amount"], refund["status"]) == (200, 1500, "paid"), refund
    refusal = ctl("order", "refund", fay, "--amount", 201, "--idempotency-key", "part-3", status=4)
    assert "holdfastctl order payments" in refusal, refusal  # with a new key it would be refunded twice
    assert len(to_return()) == 4, to_return()
    audit()
    told, printed = http("GET", f"/v1/orders/{fay}/payments"), ctl("order", "payments", fay)
    assert len(printed) == len(told["payments"]) + len(told["refunds"]) == 5, (told, printed)
    for record in told["payments"] + told["refunds"]:  # the command line has all fields of the API
        assert any(record.items() <= p.items() for p in printed), (record, printed)
    for payment in to_return():
        http("POST", f"/v1/payments/{payment}/returned")


def test_postgresql():
    by_ctl = "local"  # the credential admin/local
    audit()
    assert rows("SELECT payment_id, event_id, outcome, returned_by FROM holdfast.payments ORDER BY sequence") == [
        "ch1|e1|paid|", "ch2|e3|rejected|admin", "ch3|e4|unmatched|corrected",
        f"ch4|e5|unmatched|{by_ctl}",
        "ch3|e6|paid|", "ch7|e7|paid|", "ch8|e8|refund_due|admin", f"ch25|e25|refund_due|{by_ctl}", "ch25-again||paid|",
        f"bank1|e21|unmatched|{by_ctl}", "bank1-again||paid|", "bank2|e22|unmatched|corrected",
        "bank2||paid|", "bnak3||paid|", "ch23|e23|rejected|corrected", "ch23|e23|paid|",
        "ch9|e9|rejected|admin", "ch10|e10|unmatched|admin", "ch11|e11|unmatched|admin", "ch12|e12|paid|",
        "ch13|e13|rejected|admin"]
    assert rows("SELECT payment_id, unreadable FROM holdfast.payments WHERE unreadable IS NOT NULL ORDER BY sequence") == [
        "bank1|order_id thanks!", "ch9|amount 19.99, currency eur", "ch10|order_id SHOP-4711 \u20ac'", "ch11|currency eur"]
    assert rows("SELECT type, payload ->> 'unreadable' FROM holdfast.outbox"
                " WHERE payload ->> 'payment' = 'ch9' ORDER BY sequence") == [
                         "payment.rejected|amount 19.99, currency eur", "payment.returned|amount 19.99, currency eur"]
    assert rows("SELECT count(*) FROM holdfast.payments WHERE outcome <> 'paid' AND returned_at IS NULL") == ["0"]
    # A corrected report is of the same money: what was taken is what the platform's statement says.
    taken, = rows("SELECT sum(amount) FROM holdfast.payments WHERE currency = 'EUR'"
                  " AND returned_by IS DISTINCT FROM 'corrected'")
    sums, = (v["detail"] for v in ctl("audit") if (v["check"], v["subject"]) == ("money", "EUR"))
    assert sums.startswith(f"{int(taken) / 100:.2f} EUR taken"), (taken, sums)


def test_reference():
    """A bank transfer names the shop's own number."""
    def refer(user, reference):
        order = place("spring", user)["order_id"]
        http("PATCH", f"/v1/orders/{order}", {"reference": reference})
        return order

    def transfer(payment, reference, **more):
        return report("e-" + payment, None, payment, reference=reference, **more)

    ctl("sku", "adjust", "shirt", "+5")
    ken, lea, liz = refer("ken", "HS-3001"), refer("lea", "HS 3002 \u20ac"), refer("liz", "HS 3002 \u20ac")
    assert transfer("bank10", "HS-3001") == {"outcome": "paid", "order_id": ken, "status": "paid", "missing": 0}
    assert transfer("bank10", "HS-3001")["outcome"] == "paid"  # told again
    assert transfer("bank11", "HS-3001")["reason"] == "ORDER_NOT_PAYABLE"
    for payment, reference, why in (("bank12", "HS-9", "No order has this reference"),
                                    ("bank13", "HS 3002 \u20ac", "Several orders have this reference")):
        answer = transfer(payment, reference)
        assert answer["outcome"] == "unmatched" and why in answer["detail"], answer
    listed = {p["payment_id"]: p.get("unreadable") for p in http("GET", "/v1/payments?state=to_return")["items"]}
    assert listed == {"bank11": None, "bank12": "reference HS-9", "bank13": "reference HS 3002 \u20ac"}, listed
    # One of the two gives up: the other is meant, and the same report pays it.
    http("POST", f"/v1/orders/{lea}/cancel")
    assert transfer("bank13", "HS 3002 \u20ac") == {"outcome": "paid", "order_id": liz, "status": "paid", "missing": 0}
    answer = report("e-back", None, "bank13", type="payment.refunded", refunded_amount=100, reference="HS 3002 \u20ac")
    assert (answer["outcome"], answer["order_id"]) == ("refunded", liz), answer
    for payment in to_return():
        http("POST", f"/v1/payments/{payment}/returned")


def test_reference_again():
    """The buyer orders more under the same number. What the platform repeats stays with the order that it paid."""
    paid = {}
    for payment, user in (("bank16", "max"), ("bank17", "moe"), ("bank18", "mia")):
        order = place("spring", user)["order_id"]
        http("PATCH", f"/v1/orders/{order}", {"reference": "HS-3004"})
        for again in paid:
            assert report("e-" + again, None, again, reference="HS-3004") == paid[again]
        paid[payment] = {"outcome": "paid", "order_id": order, "status": "paid", "missing": 0}
        assert report("e-" + payment, None, payment, reference="HS-3004") == paid[payment]
    for payment, answer in paid.items():
        assert report("e-again-" + payment, None, payment, reference="HS-3004") == answer
        back = report("e-back-" + payment, None, payment, type="payment.refunded", refunded_amount=10, reference="HS-3004")
        assert (back["outcome"], back["order_id"]) == ("refunded", answer["order_id"]) and "detail" not in back, back
    other = report("e-other", None, "bank16", amount=1, reference="HS-3004")
    assert (other["outcome"], other["reason"]) == ("ignored", "IDEMPOTENCY_KEY_REUSED"), other
    assert to_return() == {}


def test_a_day():
    """What a platform takes in a day, and how it tells of it: twice, late, out of order, with wrong amounts. Its ledger and
    ours are equal to the cent, and so they are when all that must go back has gone back."""
    chance = random.Random(4711)
    ctl("sku", "adjust", "shirt", "+200")
    open_sale("day", "--offer", "shirt=1000", "--payment-timeout", "2s", "--orders-per-user", "9")
    # Orders that are cancelled must not expire first.
    open_sale("day-long", "--offer", "shirt=1000", "--orders-per-user", "9")
    ledger, events = {}, []
    for i in range(80):
        cancels = chance.random() < 0.1
        basket = {"sale_id": "day-long" if cancels else "day", "user_id": f"day-{i % 20}",
                  "lines": [{"sku": "shirt", "quantity": 1}]}
        order = http("POST", "/v1/orders", basket, key=f"day-{i}", status=201)["order_id"]
        if cancels:
            http("POST", f"/v1/orders/{order}/cancel")
        for payment in range(chance.choice((0, 1, 1, 1, 1, 2))):
            name = f"day-{i}-{payment}"
            taken = {"amount": chance.choice((1000, 1000, 1000, 999)), "currency": chance.choice(("eur", "EUR", "EUR", "usd"))}
            ledger[name] = [order, taken["amount"], taken["currency"].upper()]
            for told in range(chance.choice((1, 1, 2, 3))):
                events.append((chance.choice((0, 0, 3)) + chance.random(), f"{name}-{told}", order, name, taken))
    begun, outcomes = time.monotonic(), {}

    def tell(event):
        at, name, order, payment, taken = event
        time.sleep(max(0, begun + at - time.monotonic()))
        return payment, report(name, order, payment, **taken)["outcome"]

    with concurrent.futures.ThreadPoolExecutor(8) as platform:
        for payment, outcome in platform.map(tell, sorted(events, key=lambda e: e[0])):
            assert outcomes.setdefault(payment, outcome) == outcome, (payment, outcome, outcomes[payment])
    assert {"paid", "rejected"} <= set(outcomes.values()) and outcomes.keys() == ledger.keys(), outcomes
    audit()
    ours = rows("SELECT payment_id, holdfast.order_id_text(order_id), amount, currency FROM holdfast.payments"
                " WHERE payment_id LIKE 'day-%'")
    assert sorted(ours) == sorted("|".join(map(str, [payment, *taken])) for payment, taken in ledger.items())
    assert to_return().keys() == {payment for payment, outcome in outcomes.items() if outcome != "paid"}
    for payment in to_return():
        http("POST", f"/v1/payments/{payment}/returned")
    assert to_return() == {}
    audit()


if __name__ == "__main__":
    with demo():
        sell()
        ctl("sku", "adjust", "shirt", "+5")
        open_sale("brief", "--offer", "shirt=1000", "--payment-timeout", "3s", "--strikes", "1", "--late-payment", "refund")
        harness.run_tests(globals())
