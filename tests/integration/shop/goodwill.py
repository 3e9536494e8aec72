#!/usr/bin/env python3
"""Goodwill and strikes reach PostgreSQL, and still count after their orders have left memory. Refunds in format 10 do too.

Usage: goodwill.py BUILD      Each test builds on what the earlier ones left.
"""
import contextlib
import json

import harness
from clients.times import at
from clusters.persisting import cluster_with_postgres, wait_persisted
from holdfastctl import REFUSED, USAGE
from skips import require_postgres
from time_jump import DAY_MS, TimeJump

BUILD = harness.build()
SHIRT = {"lines": [{"sku": "shirt", "quantity": 1}]}
SCRATCH = {"amount": 2000, "goodwill": True}


class Shop:
    """Four buyers have paid for a coat and a shirt, whose price was then cut. Two have not paid yet."""

    def __init__(self, cluster, database, url):
        self.cluster, self.stage, self.database, self.url = cluster, cluster.stage, database, url
        self.time = TimeJump(BUILD, cluster)
        for sku in ("coat", "shirt"):
            self.stage.put_sku(sku, 100)
        self.stage.put_sale("S", ["coat", "shirt"], closes_at=at(3600), strikes_max=1, payment_timeout_ms=1_800_000)
        cluster.ctl("sale", "put", "S", "--offer", "coat=10000", "--offer", "shirt=3000")
        self.orders = {user: cluster.ctl_json("order", "place", "S", "--user", user, "--line", "coat",
                                              "--line", "shirt")["order_id"]
                       for user in ("ann", "bob", "cy", "di", "timely", "short")}
        for user in ("ann", "bob", "cy", "di"):
            self.post(user, "pay", {"payment_id": user, "amount": 13000, "currency": "EUR"})
        self.paid_at = at(0)
        cluster.ctl("sale", "put", "S", "--offer", "coat=10000", "--offer", "shirt=1000")

    def post(self, user, action, body, status=200):
        return self.stage.expect(status, "POST", f"/v1/orders/{self.orders[user]}/{action}", body, who="admin", listener="admin",
                                 key="-".join((user, action, *body))).json

    def get(self, path, status=200):
        return self.stage.expect(status, "GET", path, who="admin", listener="admin").json

    def rows(self, query):
        wait_persisted(self.cluster)
        return self.database.sql(query, self.url).splitlines()


def test_refusals(shop):
    order = shop.orders["ann"]
    for body in ({"goodwill": True}, {**SHIRT, "goodwill": True}, {**SHIRT, **SCRATCH}, {"amount": 1, "goodwill": "yes"}):
        assert shop.post("ann", "refund", body, 400)["field"] == "/goodwill", body
    for options in ((), ("--line", "shirt", "--amount", 1)):
        shop.cluster.ctl("order", "refund", order, "--goodwill", *options, status=USAGE, says="--goodwill needs --amount")
    assert shop.get(f"/v1/orders/{order}")["refunded_amount"] == 0


def test_the_mark_is_stored(shop):
    shop.post("ann", "refund", SCRATCH)
    for user in ("bob", "cy", "di"):
        shop.post(user, "refund", {"amount": 2000, "goodwill": False})
    assert shop.rows("""SELECT user_id, goodwill_amount, goodwill, payload -> 'goodwill', payload -> 'goodwill_amount'
                        FROM holdfast.refunds r JOIN holdfast.outbox USING (sequence) JOIN holdfast.orders o ON o.id = order_id
                        ORDER BY 1 LIMIT 2""") == ["ann|2000|t|true|2000", "bob||f||"]
    for user, mark in (("ann", True), ("bob", None)):
        assert [refund.get("goodwill") for refund in shop.get(f"/v1/orders/{shop.orders[user]}/payments")["refunds"]] == [mark]


def test_returns_days_later(shop):
    shop.time.forward(DAY_MS)
    shop.cluster.wait("the strikes", lambda: len(shop.get("/v1/denylist")["items"]) == 2)
    shop.time.forget_orders()
    assert shop.get(f"/v1/orders/{shop.orders['ann']}")["goodwill_amount"] == 2000
    marked = shop.post("ann", "refund", SHIRT)
    assert marked["refunded_now"] == 3000 and "deduction" not in marked, marked

    unmarked = shop.post("bob", "refund", SHIRT)
    deduction = unmarked["deduction"]
    assert (unmarked["refunded_now"], deduction["amount"], deduction["reason"]) == (1000, 2000, "PRICE_CUT"), unmarked
    assert shop.post("bob", "refund", SHIRT) == unmarked
    assert shop.post("cy", "exchange", {"lines": [{"sku": "coat", "quantity": 1}]}, 201)["deduction"] == deduction
    done = shop.cluster.ctl("order", "refund", shop.orders["di"], "--line", "shirt", "-o", "json", says="20.00 EUR was deducted")
    assert json.loads(done.stdout)["deduction"] == deduction

    # Staff who follow the advice end where the mark would have led.
    shop.cluster.ctl("order", "refund", shop.orders["di"], "--amount", "20.00", "--goodwill")
    for user in ("ann", "di"):
        last = shop.cluster.ctl_json("order", "refund", shop.orders[user], "--line", "coat")
        assert (last["refunded_now"], last["deduction"]["reason"]) == (8000, "NO_MONEY_LEFT"), last


def test_payments_days_later_lift_the_denials(shop):
    struck = "SELECT user_id FROM holdfast.orders WHERE strike_id IS NOT NULL ORDER BY 1"
    assert shop.rows(struck) == ["short", "timely"]
    payment = {"currency": "EUR", "paid_at": shop.paid_at}
    assert shop.post("timely", "pay", {**payment, "payment_id": "timely", "amount": 13000})["status"] == "paid"
    assert shop.post("short", "pay", {**payment, "payment_id": "short", "amount": 12999}, 422)["code"] == "AMOUNT_MISMATCH"
    assert shop.get("/v1/denylist")["items"] == []
    assert shop.rows(struck) == []
    shop.cluster.ctl("audit", "--postgres-url", shop.url)


def test_format_10_asks_for_the_amount(shop):
    """The platform refunds a shirt, and support takes it back."""
    shop.cluster.raise_format()
    shop.stage.put_sale("T", ["coat", "shirt"], closes_at=at(30 * 86400))
    shop.cluster.ctl("sale", "put", "T", "--offer", "coat=10000", "--offer", "shirt=3000")
    order = shop.cluster.ctl_json("order", "place", "T", "--user", "eve", "--line", "coat", "--line", "shirt=2")["order_id"]
    shop.orders["eve"] = order
    shop.post("eve", "pay", {"payment_id": "eve", "amount": 16000, "currency": "EUR"})
    shop.cluster.ctl("payment", "refunded", "eve", "--total", "30.00", "--currency", "EUR")
    asked = shop.post("eve", "refund", SHIRT, 409)
    assert [asked[name] for name in ("code", "field", "amount", "unassigned_amount", "currency")] == [
        "AMBIGUOUS_REQUEST", "amount", 3000, 3000, "EUR"], asked
    shop.cluster.ctl("order", "refund", order, "--line", "shirt", status=REFUSED, says="add --amount")
    assert shop.post("eve", "refund", {**SHIRT, "amount": 0})["refunded_amount"] == 3000
    assert shop.cluster.ctl_json("order", "refund", order, "--line", "shirt")["refunded_now"] == 3000


def test_format_10_keeps_a_failed_refund_owed(shop):
    order = shop.orders["eve"]

    def report(total, **expected):
        shop.cluster.ctl("payment", "refunded", "eve", "--total", total, "--currency", "EUR", "--as-of", "now", **expected)

    def debts():
        return [(p["payment_id"], p["amount"], p["order_id"]) for p in shop.get("/v1/payments?state=to_return")["items"]
                if p["reason"] == "REFUND_FAILED"]

    shop.cluster.ctl("order", "refund", order)
    report("160.00")
    report("60.00", says="a refund of 100.00 EUR has failed")
    assert shop.get(f"/v1/orders/{order}")["status"] == "refunded"
    shop.cluster.ctl("order", "ship", order, status=REFUSED)
    assert debts() == [("eve-failed", 10000, order)]
    report("0", says="a refund of 60.00 EUR has failed")
    assert debts() == [("eve-failed", 16000, order)]
    stored = "SELECT amount, outcome, returned_by FROM holdfast.payments WHERE reason = 'REFUND_FAILED' ORDER BY sequence"
    assert shop.rows(stored) == ["10000|unmatched|corrected", "16000|unmatched|"]
    shop.cluster.ctl("audit", "--postgres-url", shop.url)
    report("160.00")
    assert debts() == [] and shop.rows(stored)[1] == "16000|unmatched|platform"
    shop.cluster.ctl("audit", "--postgres-url", shop.url)


def test_format_10_withdraws_goodwill(shop):
    order = shop.cluster.ctl_json("order", "place", "T", "--user", "flo", "--line", "coat", "--line", "shirt")["order_id"]
    shop.orders["flo"] = order
    shop.post("flo", "pay", {"payment_id": "flo", "amount": 13000, "currency": "EUR"})

    def report(total, reason, second):
        body = json.dumps({"type": "payment.refunded", "payment_id": "flo", "refunded_amount": total, "currency": "EUR",
                           "reason": reason, "as_of": at(second - 60)}).encode()
        return shop.stage.call("POST", "/v1/payments/events", body, headers=shop.stage.signature(f"flo-{second}", body)).json

    stored = "SELECT goodwill_amount, refunded_amount FROM holdfast.orders WHERE user_id = 'flo'"
    shop.post("flo", "refund", {"amount": 3000, "goodwill": True})
    report(3000, "refund", 0)
    assert shop.rows(stored) == ["3000|3000"]
    assert report(0, "withdrawn", 10)["detail"] == "30.00 EUR that had gone back are here again."
    assert shop.rows(stored) == ["|0"]
    report(3000, "refund", 20)
    assert shop.post("flo", "refund", SHIRT, 409)["unassigned_amount"] == 3000
    report(13000, "dispute", 30)
    assert report(3000, "won", 40)["detail"] == "100.00 EUR that had gone back are here again."
    shop.cluster.ctl("audit", "--postgres-url", shop.url)


def test_format_10_asks_whether_a_reported_refund_is_meant(shop):
    """The platform reports a refund before support records it. Only Gil's was recorded first."""
    for user in ("fay", "gil"):
        shop.orders[user] = shop.cluster.ctl_json("order", "place", "T", "--user", user, "--line", "coat")["order_id"]
        shop.post(user, "pay", {"payment_id": user, "amount": 10000, "currency": "EUR"})
    shop.post("gil", "refund", {"amount": 2000})
    for user in ("fay", "gil"):
        shop.cluster.ctl("payment", "refunded", user, "--total", "20.00", "--currency", "EUR")
    command = "order", "refund", shop.orders["fay"], "--amount", "20.00"
    shop.cluster.ctl(*command, status=REFUSED, says="add --additional")
    shop.time.forget_orders(32 * DAY_MS)
    asked = shop.post("fay", "refund", SCRATCH, 409)
    assert [asked[name] for name in ("code", "field", "unassigned_amount")] == ["AMBIGUOUS_REQUEST", "additional", 2000], asked
    assert shop.post("gil", "refund", SCRATCH)["refunded_amount"] == 4000
    assert shop.post("fay", "refund", {**SCRATCH, "additional": True})["refunded_amount"] == 4000
    assert shop.cluster.ctl_json(*command, "--additional")["refunded_now"] == 2000


if __name__ == "__main__":
    require_postgres()
    with cluster_with_postgres(BUILD, "--shards", "4") as PARTS:
        SHOP = Shop(*PARTS)
        harness.run_tests(globals(), fixture=lambda _name: contextlib.nullcontext(SHOP))
