#!/usr/bin/env python3
"""Waiting lines for kits, refunds of units and money, and outdated checkouts: from HTTP and the CLI to PostgreSQL.

Usage: fair_rules.py BUILD [NAME …]      Each test builds on what the earlier ones left.
"""
import csv
import re
import subprocess
import sys

import harness
from clients.demo_shop import after_adoption, audit, http, open_sale, place, report, sell
from demo_cluster import DEMO, ENVIRONMENT, ctl, demo, rows
from processes import wait

VOUCHER = {"label": "Voucher", "amount": -200}
DELIVERY = {"label": "Delivery", "amount": 490}


def stock(sku, units):
    ctl("sku", "put", sku)
    ctl("sku", "adjust", sku, f"+{units}")


def enter(sale, user, sku, quantity=1, status=201):
    return http("POST", f"/v1/sales/{sale}/entries", {"user_id": user, "sku": sku, "quantity": quantity}, status=status)


def state(sale, user):
    return http("GET", f"/v1/sales/{sale}/entries/{user}")["state"]


def wait_for_turn(sale, user):
    wait(f"{user} gets an order", lambda: state(sale, user) == "ordered")


def order_with(sale, user, sku, *extras):
    body = {"sale_id": sale, "user_id": user, "lines": [{"sku": sku, "quantity": 1}], "extras": list(extras)}
    return http("POST", "/v1/orders", body, key=f"{sale}-{user}", status=201)["order_id"]


def order_without_its_voucher(user):
    order = order_with("spring", user, "cap", VOUCHER)
    http("PATCH", f"/v1/orders/{order}", {"extras": []})
    return order


def confirm(order, amount, extra, status=200, **more):
    body = {"payment_id": f"{order}-{amount}", "amount": amount, "currency": "EUR", "extras": [extra], **more}
    return http("POST", f"/v1/orders/{order}/pay", body, status=status)


def test_free_order_takes_no_delivery():
    order = order_with("spring", "ed", "sticker")
    rejected = report("gift", order, "p-ed", 490, extras=[DELIVERY])
    assert rejected["reason"] == "AMOUNT_MISMATCH" and "paid when it was placed" in rejected["detail"], rejected
    assert "paid when it was placed" in confirm(order, 490, DELIVERY, status=422)["detail"]


def test_no_hold_for_more_than_exists():
    """Buyers can wait for any quantity of stock that has not arrived."""
    ctl("sku", "put", "seat")
    open_sale("gig", "--offer", "seat=100,max=100", "--line-hold", "10m")
    enter("gig", "greedy", "seat", 51)
    ctl("sku", "adjust", "seat", "+50")
    enter("gig", "modest", "seat")
    wait_for_turn("gig", "modest")
    assert state("gig", "greedy") == "waiting"
    enter("gig", "hopeful", "seat", 60)


def test_kit_waits_for_all_its_parts():
    stock("cup", 1)
    ctl("sku", "put", "saucer")
    ctl("sku", "put", "set", "--part", "cup=1", "--part", "saucer=1")
    open_sale("tea", "--offer", "set=900")
    enter("tea", "ann", "set")
    assert state("tea", "ann") == "waiting"
    ctl("sku", "adjust", "saucer", "+1")
    wait_for_turn("tea", "ann")
    audit()


def verify_draw(sale):
    """Returns the entries by place, as the program of the guide prints them."""
    guide = (harness.ROOT / "docs/guides/waiting-line.md").read_text()
    program = re.search(r"```python\n(# verify_draw.py.*?)```", guide, re.DOTALL)[1]
    printed = subprocess.check_output([sys.executable, "-c", program, ENVIRONMENT["HOLDFAST_URL"], sale], text=True)
    return [line.split()[1] for line in printed.splitlines()]


def test_draw_of_kits():
    for part in ("cup", "saucer"):
        ctl("sku", "adjust", part, "+2")
    open_sale("lots", "--offer", "set=900", "--allocation", "draw", "--draw-source", "a number", "--draws", "+30m")
    users = [f"u{i}" for i in range(6)]
    for user in users:
        enter("lots", user, "set")
    ctl("sale", "put", "lots", "--draws", "+1s")
    wait("the list is sealed", lambda: http("GET", "/v1/sales/lots/draw")["state"] == "sealed")
    ctl("sale", "draw", "lots", "4711", "--yes")
    wait("two buyers win", lambda: [state("lots", user) for user in users].count("ordered") == 2)
    assert http("GET", "/v1/skus/cup")["available"] == 0
    entries = [http("GET", f"/v1/sales/lots/entries/{user}") for user in users]
    assert set(verify_draw("lots")[:2]) == {entry["entry_id"] for entry in entries if entry["state"] == "ordered"}
    audit()


def test_refund_states_units_and_money():
    order = place("spring", "bob", 2)["order_id"]
    path = f"/v1/orders/{order}/refund"
    shirt = {"lines": [{"sku": "shirt", "quantity": 1}], "restock": True}
    report("paid", order, "p-bob", 2000)
    report("refunded", order, "p-bob", 2000, type="payment.refunded", refunded_amount=1000)
    assert http("POST", path, {**shirt, "amount": 0}, key="unit")["refunded_now"] == 0
    http("POST", path, shirt, key="unit", status=422)  # an amount of 0 is not the same as none
    assert http("POST", path, {"amount": 0}, key="nothing", status=400)["field"] == "/amount"
    assert http("POST", path, {**shirt, "amount": 1001}, key="more", status=409)["code"] == "REFUND_TOO_LARGE"
    assert ctl("order", "refund", order, "--line", "shirt=1", "--amount", "700", "--restock")["amount"] == 700
    assert http("GET", "/v1/skus/shirt")["available"] == 10
    audit()
    assert rows(f"SELECT status, refunded_amount FROM holdfast.orders WHERE id = holdfast.order_id('{order}')") == ["paid|1700"]
    assert http("POST", path, {})["refunded_now"] == 300
    audit()


def test_restock_after_a_full_refund_at_the_platform():
    order = place("spring", "cy", 2)["order_id"]
    path = f"/v1/orders/{order}/refund"
    shirt = {"lines": [{"sku": "shirt", "quantity": 1}], "amount": 0, "restock": True}
    report("paid", order, "p-cy", 2000)
    report("refunded", order, "p-cy", 2000, type="payment.refunded", refunded_amount=2000)
    for key, available in ("first", 9), ("first", 9), ("second", 10):
        answer = http("POST", path, shirt, key=key)
        assert (answer["status"], answer["refunded_now"], answer["refunded_amount"]) == ("refunded", 0, 2000), answer
        assert http("GET", "/v1/skus/shirt")["available"] == available
        audit()
    assert http("POST", path, shirt, key="third", status=409)["code"] == "ORDER_NOT_REFUNDABLE"
    assert rows(f"SELECT sum(amount) FROM holdfast.refunds WHERE order_id = holdfast.order_id('{order}')") == ["2000"]


def test_free_order_waits_for_its_delivery():
    open_sale("samples", "--offer", "sticker=0", "--free-orders-wait")
    ctl("sale", "put", "samples", "--title", "Other changes keep the option")
    assert http("GET", "/v1/sales/samples")["free_orders_wait"] is True
    order = order_with("samples", "ann", "sticker")
    assert http("GET", f"/v1/orders/{order}")["status"] == "pending_payment"
    assert report("sample", order, "p-sample", 490, extras=[DELIVERY])["outcome"] == "paid"
    assert http("GET", f"/v1/orders/{order}")["amount"] == 490
    http("PATCH", "/v1/sales/samples", {"free_orders_wait": False})
    assert http("GET", f"/v1/orders/{order_with('samples', 'bob', 'sticker')}")["status"] == "paid"
    audit()
    assert ctl("sale", "changes", "samples")[0]["fields"] == {"free_orders_wait": {"old": True, "new": False}}


def test_old_checkout_does_not_bring_back_a_voucher():
    order = order_with("spring", "fay", "cap", VOUCHER)
    audit()  # its row exists before the change
    http("PATCH", f"/v1/orders/{order}", {"extras": []})
    rejected = report("stale", order, "p-fay", 100, extras=[VOUCHER], order_version="1")
    assert rejected["reason"] == "AMOUNT_MISMATCH" and "changed since order_version" in rejected["detail"], rejected
    assert "changed since order_version" in confirm(order, 100, VOUCHER, status=422, order_version=1)["detail"]
    assert confirm(order, 790, DELIVERY, status=400, order_version=0)["field"] == "/order_version"
    http("PATCH", f"/v1/orders/{order}", {"note": "A gift"})
    assert confirm(order, 790, DELIVERY, order_version=2)["status"] == "paid"
    assert http("GET", f"/v1/orders/{order}")["extras_version"] == 2
    other = order_without_its_voucher("gus")
    unreadable = report("odd", other, "p-gus", 790, extras=[DELIVERY], order_version="v2")
    assert unreadable["outcome"] == "paid" and "order_version" in unreadable["detail"], unreadable
    audit()
    assert rows("SELECT user_id, extras_version FROM holdfast.orders WHERE extras_version > 0 ORDER BY 1") == ["fay|2", "gus|2"]


def buy(sale, user, sku):
    order = ctl("order", "place", sale, "--user", user, "--line", sku)["order_id"]
    ctl("order", "pay", order)
    return order


def test_one_payment_is_one_paid_order():
    for sku in ("small", "large", "gold"):
        stock(sku, 50)
    open_sale("coats", "--offer", "small=100", "--offer", "large=100", "--offer", "gold=80000,max=40", "--units-per-user", "50")
    order = ctl("order", "place", "coats", "--user", "cy", "--line", "large")["order_id"]
    order = ctl("order", "replace", order, "--line", "small")["order_id"]
    ctl("order", "pay", order)
    for change in (("--line", "large"), ("--line", "small"), ("--user", "dee")):
        order = ctl("order", "exchange", order, *change)["order_id"]
    counters = ("placed", "paid", "cancelled", "replaced", "exchanged")
    assert [ctl("sale", "get", "coats")[f"orders_{name}"] for name in counters] == [5, 4, 1, 1, 3]
    table = DEMO.ctl("sale", "get", "coats", "-o", "table").stdout
    assert re.findall(r"^ORDERS (?:PLACED|PAID|CANCELLED) +(\d+)", table, re.M) == ["1", "1", "0"], table
    sheet = DEMO.ctl("sale", "list", "-o", "csv").stdout.lstrip("\ufeff")
    listed = {row["SALE"]: row for row in csv.DictReader(sheet.splitlines())}
    assert (listed["coats"]["PLACED"], listed["coats"]["PAID"]) == ("1", "1"), listed
    assert "\t5\t4\t0\t1\t" in DEMO.ctl("sale", "get", "coats", "-o", "plain").stdout


def test_audit_entry_has_the_waived_sum():
    order = buy("coats", "eli", "small")
    for lines, amount, reason in ((["gold=40"], 3199900, "difference waived; for gold=40"),
                                  (["gold=39"], 3, "for gold=39"),  # its share of the 100 that were paid goes back
                                  (["gold=39", "large"], 100, "difference waived; for gold=39 large=1")):
        order = ctl("order", "exchange", order, *(f"--line={line}" for line in lines), "--waive-difference")["order_id"]
        entry, = ctl("audit-log", "--limit", "1")
        assert (entry["amount"], entry["currency"], entry["reason"]) == (amount, "EUR", reason), entry
    wait("the entries reach PostgreSQL", lambda: rows(
        "SELECT amount FROM holdfast.audit_log WHERE reason LIKE 'difference waived%' ORDER BY number") == ["3199900", "100"])


def test_closed_order_in_postgresql():
    def stored(order):
        audit()
        return rows(f"SELECT exchanges_closed IS TRUE FROM holdfast.orders WHERE id = holdfast.order_id('{order}')") == ["t"]

    order = buy("coats", "fay", "small")
    assert not stored(order)
    before = rows("SELECT max(sequence) FROM holdfast.events")[0]
    ctl("order", "set", order, "--exchanges", "closed")
    assert ctl("audit-log", "--limit", "1")[0]["reason"] == "exchanges closed"
    assert ctl("order", "get", order)["exchanges_closed"] and stored(order)
    assert after_adoption(before, "changed_orders", "SELECT count(exchanges_closed) FROM holdfast.orders") == ["1", "0"]
    ctl("order", "refund", order, "--amount", "1")
    assert stored(order)
    new = ctl("order", "exchange", order, "--user", "gil")["order_id"]
    assert stored(new)
    ctl("order", "set", new, "--exchanges", "open")
    assert not stored(new)
    events = f"SELECT type, payload -> 'exchanges_closed' FROM holdfast.events WHERE aggregateid = '{new}' ORDER BY sequence"
    assert rows(events) == ["order.exchange_placed|true", "order.updated|"]


def test_returned_payment_ends_its_hold():
    open_sale("debit", "--offer", "shirt=1000", "--pending-payment-timeout", "120h")
    order = place("debit", "ed")
    assert report("begun", order["order_id"], "p-ed", type="payment.pending")["pay_by"] > order["pay_by"]
    assert report("short", order["order_id"], "p-ed", 990)["outcome"] == "rejected"
    report("back", order["order_id"], "p-ed", type="payment.refunded", refunded_amount=990)
    assert http("GET", f"/v1/orders/{order['order_id']}")["pay_by"] == order["pay_by"]
    audit()


def test_won_dispute_keeps_the_claim():
    order = place("spring", "ida")["order_id"]
    report("paid-ida", order, "p-ida")
    ctl("order", "refund", order, "--amount", "400")
    for as_of, total in (1_700_000_001, 1000), (1_700_000_002, 0):
        answer = report(f"total-{total}", order, "p-ida", type="payment.refunded", refunded_amount=total, as_of=as_of)
    assert (answer["status"], answer["refunded_amount"]) == ("paid", 400), answer
    audit()
    assert rows(f"""SELECT payload ->> 'refunded_now', payload ->> 'payment' FROM holdfast.outbox
                    WHERE aggregateid = '{order}' AND type LIKE '%refunded' ORDER BY sequence""") == [
        "400|p-ida", "600|p-ida", "-600|p-ida"]


def test_payment_of_a_pruned_order_needs_a_review():
    old = "0000000000001"
    assert "review_reason" not in report("before", old, "p-typo")
    rows("""INSERT INTO holdfast.orders (id, shard, status, version, amount, created_at, pay_by, changed_at, created_index,
                                         changed_index, currency, sale_id, user_id)
            VALUES (1, 1, 'expired', 2, 1000, '2020-01-01', '2020-01-01', '2020-01-01', 0, 0, 'EUR', 'past', 'old')""")
    assert ctl("order", "prune", "--older-than", "1y", "--yes")["orders"] == 1
    answer = report("after", old, "p-old")
    assert (answer["outcome"], answer["reason"], answer["review_reason"]) == ("unmatched", "NOT_FOUND", "ORDER_DELETED"), answer
    problem = http("POST", f"/v1/orders/{old}/pay", {"payment_id": "p-old", "amount": 1000, "currency": "EUR"}, status=404)
    assert (problem["payment_state"], problem["review_reason"]) == ("to_return", "ORDER_DELETED"), problem
    for listed in http("GET", "/v1/payments?state=to_return")["items"], ctl("payment", "list"):
        assert {p["payment_id"]: p["review_reason"] for p in listed if p.get("review_reason")} == {"p-old": "ORDER_DELETED"}
    audit()
    assert rows("""SELECT payment_id, review_reason, payload ->> 'review_reason'
                   FROM holdfast.payments JOIN holdfast.outbox USING (sequence, shard)
                   WHERE outcome = 'unmatched' ORDER BY sequence""") == ["p-typo||", "p-old|ORDER_DELETED|ORDER_DELETED"]


if __name__ == "__main__":
    with demo():
        sell()
        harness.run_tests(globals())
