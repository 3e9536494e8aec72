#!/usr/bin/env python3
"""Refunds that begin at the payment platform: from the signed event to PostgreSQL.

Usage: payment_refunds.py BUILD [NAME …]      Each test builds on what the earlier ones left.
"""
import re

import harness
from clients.demo_shop import audit, expired, http, open_sale, place, report, sell, to_return
from demo_cluster import ctl, demo, rows


def refunded(event, payment, amount, order=None, **more):
    return report(event, order, payment, type="payment.refunded", refunded_amount=amount, **more)


def stock():
    sku = http("GET", "/v1/skus/shirt")
    return sku["available"], sku["sold"]


def test_parts():
    """The platform says how much went back in all, twice and out of order; the shop has told of a part itself."""
    ann = place("spring", "ann", 2)["order_id"]
    assert report("e1", ann, "ch1", amount=2000)["outcome"] == "paid"
    before = stock()
    first = refunded("e2", "ch1", 500, ann, reason="scratch")
    assert first == {"outcome": "refunded", "payment_id": "ch1", "order_id": ann, "status": "paid", "refunded_amount": 500,
                     "currency": "EUR", "currency_decimals": 2}, first
    assert refunded("e2", "ch1", 500, ann, reason="scratch") == first
    older = refunded("e3", "ch1", 200)  # It is found without the order.
    assert "lower than the recorded one, which stays" in older.pop("detail") and older == first, older
    undated = refunded("e3w", "ch1", 200, reason="withdrawn")
    assert (undated["outcome"], undated["reason"]) == ("ignored", "UNREADABLE") and "as_of" in undated["detail"], undated
    assert refunded("e2w", "ch1", 500, ann, reason="withdrawn") == first  # A shop can have its own use for this word.
    http("POST", f"/v1/orders/{ann}/refund", {"amount": 300}, key="shop-1")
    assert refunded("e4", "ch1", 800)["refunded_amount"] == 800
    assert stock() == before
    lost = refunded("e5", "ch1", 2000, reason="chargeback")
    assert (lost["status"], lost["refunded_amount"]) == ("refunded", 2000), lost
    # The units do not come back by themselves; the parcel does, one day.
    assert stock() == (before[0], before[1] - 2)
    http("POST", "/v1/skus/shirt/adjustments", {"delta": 2, "reason": "parcel came back"}, key="parcel", status=201)
    assert stock() == (before[0] + 2, before[1] - 2)


def of_order(order, payment):
    """What went back of the payment, and whether all did: as support sees it, with events on their way and without."""
    def told():
        p, = [p for p in http("GET", f"/v1/orders/{order}/payments")["payments"] if p["payment_id"] == payment]
        shown, = [x for x in ctl("order", "payments", order) if x["payment_id"] == payment]
        assert shown["refunded_amount"] == p.get("refunded_amount", 0), (shown, p)
        return p.get("refunded_amount", 0), "returned_at" in p

    first = told()
    audit()
    assert told() == first, (first, told())
    return first


def test_to_return():
    """A payment that must go back leaves the list when all of it is back, and its order's own payment stays."""
    bob = place("spring", "bob")["order_id"]
    report("e6", bob, "ch2")
    report("e7", bob, "ch3")
    part = refunded("e8", "ch3", 400, bob)
    assert (part["outcome"], part["state"]) == ("refunded", "to_return"), part
    assert part["detail"].endswith("6.00 EUR of 10.00 EUR are still to be returned."), part
    item, = http("GET", "/v1/payments?state=to_return")["items"]
    assert (item["payment_id"], item["amount"], item["refunded_amount"]) == ("ch3", 1000, 400), item
    assert ctl("payment", "list")[0]["refunded_amount"] == 400
    assert of_order(bob, "ch3") == (400, False)
    assert refunded("e9", "ch3", 1000, bob)["state"] == "returned"
    assert of_order(bob, "ch3") == (1000, True)
    assert to_return() == {}
    assert http("GET", f"/v1/orders/{bob}")["status"] == "paid"


def test_before_its_payment():
    cid = place("spring", "cid")["order_id"]
    early = refunded("e10", "ch4", 100, cid)
    assert (early["outcome"], early["reason"]) == ("ignored", "NOT_FOUND"), early
    assert report("e11", cid, "ch4")["outcome"] == "paid"
    assert http("GET", f"/v1/orders/{cid}")["refunded_amount"] == 100


def test_what_cannot_be_recorded():
    """200 with the reason: a platform repeats everything else for days."""
    for wrong, word in (({"refunded_amount": "5,00"}, "refunded_amount"), ({"refunded_amount": 0}, "refunded_amount"),
                        ({"currency": "euro"}, "currency"), ({"payment_id": None}, "payment_id")):
        answer = report("e12", None, "ch4", type="payment.refunded", **{"refunded_amount": 500, **wrong})
        assert (answer["outcome"], answer["reason"]) == ("ignored", "UNREADABLE") and word in answer["detail"], (wrong, answer)
    answer = refunded("e13", "ch4", 500, currency="USD")
    assert answer["reason"] == "AMOUNT_MISMATCH" and "EUR" in answer["detail"], answer


def test_postgresql():
    audit()
    assert rows("SELECT type, payload ->> 'refunded_now', payload ->> 'reason', payload ->> 'by' FROM holdfast.outbox"
                " WHERE type LIKE 'order.%refunded' ORDER BY sequence") == [
                         "order.partially_refunded|500|scratch|platform", "order.partially_refunded|300||admin",
                         "order.refunded|1200|chargeback|platform", "order.partially_refunded|100||platform"]
    assert rows("SELECT payment_id, returned_by FROM holdfast.payments WHERE returned_at IS NOT NULL") == ["ch3|platform"]


def test_what_was_paid():
    """What support tells a buyer: the payment, and each refund with its units."""
    dan = place("spring", "dan", 2)["order_id"]
    path = f"/v1/orders/{dan}"
    assert http("GET", path + "/payments") == {"order_id": dan, "payments": [], "refunds": []}
    report("e14", dan, "ch5", amount=2000)
    report("e15", dan, "ch6", amount=2000)
    http("POST", path + "/refund", {"lines": [{"sku": "shirt", "quantity": 1}], "restock": True, "reason": "too small"},
         key="dan")
    refunded("e16", "ch5", 1500, reason="late \u20ac")
    refunded("e17", "ch6", 2000)
    for persisted in (False, True):  # events that are on their way count, too
        told = http("GET", path + "/payments")
        assert [(p["payment_id"], p["outcome"], p["amount"], p.get("reason"), p.get("returned_by"))
                for p in told["payments"]] == [
            ("ch5", "paid", 2000, None, None), ("ch6", "rejected", 2000, "ORDER_NOT_PAYABLE", "platform")], told
        assert "returned_at" in told["payments"][1], told
        assert [(r["amount"], r["currency"], r.get("reason"), r["lines"], r["restocked"], r["by"]) for r in told["refunds"]] == [
            (1000, "EUR", "too small", [{"sku": "shirt", "quantity": 1}], True, "admin"),
            (500, "EUR", "late \u20ac", [], False, "platform")], told
        if not persisted:
            audit()
    assert [(x["what"], x["amount"]) for x in ctl("order", "payments", dan)] == [
        ("paid", 2000), ("rejected", 2000), ("refund", 1000), ("refund", 500)]
    missing = http("GET", "/v1/orders/0000000000001/payments", status=404)
    assert missing["subject"] == "order", missing
    assert rows("SELECT count(*) FROM holdfast.orders o WHERE refunded_amount <>"
                " (SELECT coalesce(sum(r.amount), 0) FROM holdfast.refunds r WHERE r.order_id = o.id)") == ["0"]


def test_late():
    """Its units went back on sale when the order expired: the refund gives back money only."""
    open_sale("brief", "--offer", "shirt=1000", "--payment-timeout", "1s", "--late-payment", "refund")
    eli = place("brief", "eli")["order_id"]
    expired(eli)
    assert report("e18", eli, "ch7")["outcome"] == "refund_due"
    assert ctl("order", "refund", eli)["status"] == "refunded"
    told = http("GET", f"/v1/orders/{eli}/payments")
    assert [(r["amount"], r["lines"], r["restocked"]) for r in told["refunds"]] == [(1000, [], False)], told
    assert [p["returned_by"] for p in told["payments"]] == ["ctl"], told
    # A part is back already: what is due is the rest, in every place that says so.
    fay, gus = (place("brief", user)["order_id"] for user in ("fay", "gus"))
    for order, payment in ((fay, "ch8"), (gus, "ch9")):
        expired(order)
        assert report(f"late-{payment}", order, payment)["outcome"] == "refund_due"
        assert refunded(f"part-{payment}", payment, 400, order, reason="chargeback")["state"] == "to_return"
        assert http("GET", f"/v1/orders/{order}")["refunded_amount"] == 400
    audit()
    assert rows("SELECT status, refunded_amount FROM holdfast.orders WHERE status = 'refund_due'") == ["refund_due|400"] * 2
    back = http("POST", f"/v1/orders/{fay}/refund")
    assert (back["refunded_now"], back["refunded_amount"]) == (600, 1000), back
    back = ctl("order", "refund", gus)
    assert (back["refunded_now"], back["refunded_amount"]) == (600, 1000), back
    audit()
    for order in (fay, gus):
        refunds = http("GET", f"/v1/orders/{order}/payments")["refunds"]
        by = "admin" if order == fay else "ctl"
        assert [(r["amount"], r["by"]) for r in refunds] == [(400, "platform"), (600, by)], refunds


def test_reported_anew():
    """A payment paid the wrong order, and is reported anew as the page says; the platform knows its first id only."""
    ctl("sku", "adjust", "shirt", "+9")
    hal, ida = (place("spring", user)["order_id"] for user in ("hal", "ida"))
    assert report("e19", hal, "ch/10")["outcome"] == "paid"
    ctl("order", "refund", hal, "--restock", "--reason", "wrong order")
    assert report("e20", ida, "ch/10-corrected")["outcome"] == "paid"
    answer = refunded("e21", "ch/10", 400, hal)
    assert (answer["order_id"], answer["status"], answer["refunded_amount"]) == (ida, "paid", 400), answer
    assert http("GET", f"/v1/orders/{ida}")["refunded_amount"] == 400


def test_too_much():
    """A refund and a lost chargeback: the order can give back what it cost, and somebody should know of the rest."""
    jan = place("spring", "jan")["order_id"]
    report("e22", jan, "ch11")
    answer = refunded("e23", "ch11", 1700, jan)
    assert (answer["status"], answer["refunded_amount"]) == ("refunded", 1000), answer
    assert answer["detail"].startswith("17.00 EUR went back in all, 7.00 EUR more than was paid"), answer


def test_pay_with_nothing():
    """The refund was reported first, so there is nothing to pay the order with."""
    kim = place("spring", "kim")["order_id"]
    refunded("e24", "ch12", 1000, kim)
    refusal = ctl("order", "pay", kim, "--idempotency-key", "ch12", status=4)
    assert "payment ch12 was already refunded" in refusal, refusal
    assert http("GET", f"/v1/orders/{kim}")["status"] == "pending_payment"


def test_money_comes_again():
    """A refund fails, and a dispute is won: the platform's total may become smaller."""
    def now(total, at, payment="ch13", **more):
        return refunded(f"{payment}-{at}", payment, total, as_of=1795363200 + at, **more)

    audit()
    test_queries_of_the_page()  # They must hold before this, as well as at the end.
    lou = place("spring", "lou", 2)["order_id"]
    report("e25", lou, "ch13", amount=2000)
    assert now(500, 1)["refunded_amount"] == 500
    assert now(0, 1)["refunded_amount"] == now(500, 2)["refunded_amount"] == 500
    failed = now(0, 3)
    assert (failed["refunded_amount"], failed["status"]) == (0, "paid"), failed
    assert failed["detail"].startswith("5.00 EUR that had gone back are here again"), failed
    older = now(500, 2)
    assert older["refunded_amount"] == 0 and "detail" not in older, older
    before = stock()
    assert now(2000, 4, reason="chargeback")["status"] == "refunded"
    assert stock() == (before[0], before[1] - 2)
    won = now(0, 5, reason="won")
    assert (won["status"], won["refunded_amount"]) == ("paid", 0), won
    assert stock() == before
    got = http("GET", f"/v1/orders/{lou}")
    assert (got["status"], got["refunded_amount"], got["lines"][0]["refunded"]) == ("paid", 0, 0), got
    audit()
    refunds = http("GET", f"/v1/orders/{lou}/payments")["refunds"]
    assert [(r["amount"], r.get("reason")) for r in refunds] == [
        (500, None), (-500, None), (2000, "chargeback"), (-2000, "won")], refunds
    # The buyer still waits for a refund that failed: by another way.
    back = http("POST", f"/v1/orders/{lou}/refund", {"amount": 700}, key="by-transfer")
    assert (back["status"], back["refunded_amount"]) == ("paid", 700), back
    # A payment for nothing went back, and came again.
    report("e26", lou, "ch14")
    assert now(1000, 6, "ch14")["state"] == "returned" and to_return() == {}
    again = now(300, 7, "ch14")
    assert (again["state"], again["refunded_amount"]) == ("to_return", 300), again
    item, = http("GET", "/v1/payments?state=to_return")["items"]
    assert (item["payment_id"], item["amount"], item["refunded_amount"], item["reason"], item["order_id"]) == (
        "ch14", 1000, 300, "ORDER_NOT_PAYABLE", lou), item
    assert of_order(lou, "ch14") == (300, False)
    audit()
    assert now(1000, 8, "ch14")["state"] == "returned" and to_return() == {}


def test_late_money_comes_again():
    """The order waits for its refund again, and has given back what did not come again."""
    def now(total, at):
        return refunded(f"ch15-{at}", "ch15", total, mia, as_of=1795363200 + at)

    mia = place("brief", "mia")["order_id"]
    expired(mia)
    assert report("e27", mia, "ch15")["outcome"] == "refund_due"
    assert now(1000, 1)["state"] == "returned"
    assert http("GET", f"/v1/orders/{mia}")["status"] == "refunded"
    for total, at in ((250, 2), (0, 3), (400, 4)):
        again = now(total, at)
        assert (again["state"], again["refunded_amount"]) == ("to_return", total), again
        order = http("GET", f"/v1/orders/{mia}")
        assert (order["status"], order.get("refunded_amount", 0)) == ("refund_due", total), order
        audit()
    assert http("POST", f"/v1/orders/{mia}/refund")["refunded_now"] == 600
    assert to_return() == {}
    audit()


def still_due():
    """Money that must go back, by currency: as the list, the audit and PostgreSQL tell it, which is one figure."""
    listed = {}
    for p in http("GET", "/v1/payments?state=to_return")["items"]:
        listed[p["currency"]] = listed.get(p["currency"], 0) + p["amount"] - p.get("refunded_amount", 0)
    audit()
    sums = rows("SELECT currency, sum(amount - refunded_amount) FROM holdfast.payments"
                " WHERE outcome <> 'paid' AND returned_at IS NULL GROUP BY 1")
    assert {c: int(due) for c, due in (row.split("|") for row in sums)} == listed, (sums, listed)
    for verdict in ctl("audit"):
        if verdict["check"] == "money" and verdict["subject"] != "unreadable":
            digits = {"JPY": 0, "KWD": 3}.get(verdict["subject"], 2)
            due = f"{listed.get(verdict['subject'], 0) / 10 ** digits:.{digits}f}"
            assert f" returned, {due} {verdict['subject']} to return" in verdict["detail"], (verdict, listed)
    return listed


def test_parts_of_what_must_go_back():
    """In every currency, told late, twice and in any order, by a platform that tries for days."""
    def now(payment, total, at, currency):
        return refunded(f"{payment}-{at}-{total}", payment, total, currency=currency, as_of=1795363200 + at)

    before = still_due()
    for payment, currency in (("ch20", "JPY"), ("ch21", "KWD"), ("ch22", "USD")):
        report(payment, None, payment, amount=5000, currency=currency)
        assert now(payment, 1000, 1, currency)["refunded_amount"] == 1000
        assert now(payment, 3000, 3, currency)["refunded_amount"] == 3000
        assert now(payment, 2000, 2, currency)["refunded_amount"] == 3000
        assert now(payment, 3000, 3, currency)["refunded_amount"] == 3000
    assert still_due() == {**before, "JPY": 2000, "KWD": 2000, "USD": 2000}
    assert now("ch20", 7000, 4, "JPY")["state"] == "returned"  # more than it was
    assert now("ch21", 5000, 4, "KWD")["state"] == "returned"
    assert still_due() == {**before, "USD": 2000}
    assert now("ch20", 1500, 5, "JPY")["refunded_amount"] == 1500
    assert now("ch21", 0, 5, "KWD")["refunded_amount"] == 0
    assert still_due() == {**before, "JPY": 3500, "KWD": 5000, "USD": 2000}
    told = rows("SELECT type, payload ->> 'refunded_now', payload ->> 'refunded_amount' FROM holdfast.outbox"
                " WHERE aggregateid = 'ch20' ORDER BY sequence")
    assert told == ["payment.unmatched||", "payment.partially_returned|1000|1000", "payment.partially_returned|2000|3000",
                    "payment.returned|2000|5000", "payment.partially_returned|-3500|1500"], told
    for payment in ("ch20", "ch21", "ch22"):
        ctl("payment", "returned", payment)
    assert still_due() == before


def test_queries_of_the_page():
    """Money that came, less what went back and what must go back, is what the paid orders are worth."""
    page = (harness.ROOT / "docs/reference/sql-schema.md").read_text()
    section = page.split("### Payments and refunds\n")[1].split("\n### ")[0]
    came, back, refunds = (rows(q) for q in re.findall(r"^```sql\n(.*?)^```$", section, re.M | re.S))
    came, back = (sum(int(row.split("|")[2]) for row in found if row.split("|")[1] == "EUR") for found in (came, back))
    due = sum(p["amount"] - p.get("refunded_amount", 0) for p in http("GET", "/v1/payments?state=to_return")["items"])
    worth, = rows("SELECT sum(amount - refunded_amount) FROM holdfast.orders WHERE status = 'paid'")
    assert came - back - due == int(worth), (came, back, due, worth)
    assert ["ch~2F10", "1000", "EUR", "ctl"] in [row.split("|")[2:] for row in refunds], refunds


if __name__ == "__main__":
    with demo():
        sell()
        harness.run_tests(globals())
