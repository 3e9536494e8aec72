#!/usr/bin/env python3
"""The shop's controls over a closed sale, over HTTP and by the commands that holdfastctl advises.

Usage: closed_sales.py BUILD      Each test builds on what the earlier ones left.
"""
import contextlib
import re
import shlex

import harness
from clients.times import at
from clusters.persisting import cluster_with_postgres, wait_persisted
from skips import require_postgres
from time_jump import DAY_MS, HOUR_MS, TimeJump

BUILD = harness.build()
NEXT = ("sale", "put", "next", "--currency", "EUR", "--opens", "+7d", "--closes", "+8d", "--offer", "M=900", "--offer", "L=990")


class Shop:
    """The sale `old` was closed by hand with a paid order and expired ones. All stock is that of the sale `next`."""

    def __init__(self, cluster, url):
        self.cluster, self.stage, self.ctl, self.url = cluster, cluster.stage, cluster.ctl, url
        self.time = TimeJump(BUILD, cluster)
        self.stage.put_sku("M", 5)
        self.ctl("sku", "put", "L")
        self.created = self.ctl("sale", "put", "old", "--currency", "EUR", "--opens", "-1m", "--closes", "2099-01-01T00:00:00Z",
                                "--offer", "M=250", "--offer", "L=250", "--buyer-exchange-until", "+30d")
        self.orders = {user: self.stage.place("old", user, user, "M").json["order_id"]
                       for user in ("ann", "bob", "cy", "di", "ed")}
        assert self.pay("ann").status == 200
        self.time.forward(HOUR_MS)
        cluster.wait("the expiries", lambda: self.status("ed") == "expired")
        self.ctl("sale", "close", "old", "--yes")
        self.ctl("sku", "adjust", "--", "M", "-4")
        self.ctl(*NEXT)
        for sku in "M", "L":
            self.ctl("sku", "adjust", sku, "+100")

    def status(self, user):
        return self.cluster.ctl_json("order", "get", self.orders[user])["status"]

    def pay(self, user, **more):
        body = {"payment_id": user, "amount": 250, "currency": "EUR", **more}
        return self.stage.call("POST", f"/v1/orders/{self.orders[user]}/pay", body, who="admin", listener="admin")

    def swap(self, key):
        return self.stage.call("POST", f"/v1/orders/{self.orders['ann']}/exchange", {"lines": [{"sku": "L", "quantity": 1}]},
                               who="user:ann", key=key)

    def patch(self, **fields):
        return self.stage.call("PATCH", "/v1/sales/old", fields, who="admin", listener="admin")

    def follow(self, advice):
        return self.ctl(*shlex.split(re.search(r": holdfastctl (.*)", advice.stderr)[1]))


def named_sales(done):
    return re.findall(r"the closed sale (\S+)", done.stderr)


def test_a_refused_swap_sends_the_buyer_to_the_shop(shop):
    answer = shop.swap("first")
    assert answer.code == "SOLD_OUT" and "Contact the shop" in answer.json["detail"], answer.body
    assert shop.swap("first").json["detail"] == answer.json["detail"]


def test_the_shop_accepts_a_late_payment(shop):
    refusal = shop.pay("bob").json
    assert "next sale" in refusal["detail"] and "`accept_late`" in refusal["detail"], refusal
    assert shop.pay("bob", accept_late=True).json["status"] == shop.pay("bob").json["status"] == "paid"

    advice = shop.ctl("order", "pay", shop.orders["cy"])
    assert "next sale" in advice.stderr and shop.status("cy") == "refund_due", advice.stderr
    shop.ctl("order", "pay", shop.orders["cy"], "--accept-late", "--idempotency-key", "mistyped", status=2)
    shop.follow(advice)
    assert shop.status("cy") == "paid" and shop.cluster.ctl_json("payment", "list") == []
    assert shop.cluster.ctl_json("audit-log", "--limit", "1")[0]["reason"] == "accept_late"


def test_sale_put_names_cheaper_sales_with_the_command_that_ends_them(shop):
    assert shop.ctl("sale", "put", "next", "--offer", "M=250", "--offer", "L=250").stderr == ""
    advice = shop.ctl(*NEXT)
    assert named_sales(advice) == ["old"], advice.stderr
    assert shop.patch(late_payment="refund", title="Other").code == "SALE_CLOSED"
    assert shop.patch(buyer_exchange_until=at(86400)).status == 200
    for _ in range(2):
        shop.follow(advice)
    assert shop.cluster.ctl_json("sale", "get", "old")["phase"] == "closed"
    assert shop.ctl(*NEXT).stderr == ""
    assert shop.swap("second").code == "EXCHANGE_NOT_ALLOWED"
    assert "`late_payment` setting is `refund`" in shop.pay("di").json["detail"]
    shop.ctl("sku", "adjust", "--", "M", "-98")
    assert "sold out" in shop.ctl("order", "pay", shop.orders["di"], "--accept-late", status=4).stderr
    shop.ctl("sku", "adjust", "M", "+98")


def test_orders_leave_after_the_corrected_closing_time(shop):
    assert "orders-max" in shop.created.stderr
    shop.follow(shop.ctl("user", "erase", "ann", "--yes", "--postgres-url", shop.url, status=4))
    shop.time.forget_orders(DAY_MS + HOUR_MS)
    shop.ctl("user", "erase", "ann", "--yes", "--postgres-url", shop.url)
    for user in "di", "ed":
        shop.ctl("order", "pay", shop.orders[user], "--accept-late")
        assert shop.status(user) == "paid"
    wait_persisted(shop.cluster)
    shop.ctl("audit", "--postgres-url", shop.url)


def test_only_the_newest_cheaper_sales_are_named(shop):
    for number in range(13):
        sale = f"past{number}"
        shop.stage.put_sale(sale, ["M"], closes_at=at(3 * 86400), late_payment="accept_if_available")
        if number < 12:  # the last one has no buyers
            assert shop.stage.place(sale, "bob", sale, "M").status == 201
        shop.stage.expect(200, "POST", f"/v1/sales/{sale}/close", who="admin", listener="admin")
    advice = shop.ctl("sale", "put", "next")
    assert named_sales(advice) == [f"past{number}" for number in range(11, 1, -1)] and "older sales" in advice.stderr


def test_a_late_cart_without_prices_gets_the_same_advice(shop):
    shop.ctl("sale", "put", "shop", "--catalogue", "--currency", "EUR", "--late-payment", "refund", "--payment-timeout", "1ms")
    shop.orders["flo"] = shop.cluster.ctl_json("order", "place", "shop", "--user", "flo", "--line", "M")["order_id"]
    shop.cluster.wait("the expiry", lambda: shop.status("flo") == "expired")
    detail = shop.pay("flo", amount=0).json["detail"]
    assert "setting is `refund`" in detail and "`accept_late`" in detail, detail
    shop.follow(shop.ctl("order", "pay", shop.orders["flo"], status=4))
    assert shop.status("flo") == "paid"


def test_a_catalogue_and_drops_leave_each_other_their_units(shop):
    shop.cluster.raise_format()
    shop.stage.put_sku("cap", 1)
    terms = ("--currency", "EUR", "--offer", "cap=250", "--opens", "-1m", "--closes", "+30d")
    shop.ctl("sale", "put", "brief", *terms, "--payment-timeout", "1ms")
    shop.orders["gus"] = shop.stage.place("brief", "gus", "gus", "cap").json["order_id"]
    shop.cluster.wait("the expiry", lambda: shop.status("gus") == "expired")
    shop.ctl("sale", "close", "brief", "--yes")

    shop.ctl("sale", "put", "raffle", *terms, "--allocation", "draw", "--draws", "+20d", "--draw-source", "lottery")
    shop.stage.expect(201, "POST", "/v1/sales/raffle/entries", {"sku": "cap", "quantity": 1}, who="user:hal")
    shop.ctl("order", "place", "shop", "--user", "ida", "--line", "cap", status=4, says="SOLD_OUT")

    shop.ctl("sale", "close", "raffle", "--yes")
    shop.ctl("sku", "write-off", "cap", "1")
    shop.ctl("sku", "adjust", "cap", "+100")
    advice = shop.ctl("order", "pay", shop.orders["gus"])
    assert "after this sale had closed" in advice.stderr and shop.status("gus") == "refund_due", advice.stderr
    shop.follow(advice)
    assert shop.status("gus") == "paid"


if __name__ == "__main__":
    require_postgres()
    with cluster_with_postgres(BUILD, "--shards", "4") as (CLUSTER, _, URL):
        SHOP = Shop(CLUSTER, URL)
        harness.run_tests(globals(), fixture=lambda _name: contextlib.nullcontext(SHOP))
