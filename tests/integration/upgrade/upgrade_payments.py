#!/usr/bin/env python3
"""Payments across an upgrade: a cluster and a database of the first release learn the rules of data format 2.

Usage: upgrade_payments.py OLD NEW_BUILD    (see upgrade_rolling.py)

PostgreSQL's schema first, then node by node, then the gateway, then the format. Orders and payments of before stay what
they are, and the audit is right at each step.
"""
import pathlib
import sys
import time

import harness  # noqa: F401
from earlier_build import PROGRAMS, build_of
from clusters.earlier import earlier_cluster, replace_gateway
from upgrade_rolling import replace


class Shop:
    def __init__(self, cluster, url):
        self.cluster, self.url = cluster, url

    def order(self, user, sale="long"):
        answer = self.cluster.stage.place(sale, user, f"place-{user}")
        assert answer.status == 201, answer.body
        return answer.json["order_id"]

    def report(self, event, order, payment=None, amount=250, currency="EUR"):
        """Status and body of the answer."""
        answer = self.cluster.stage.pay(order, event, amount, currency, **({"payment_id": payment} if payment else {}))
        return answer.status, answer.json

    def status(self, order):
        return self.cluster.stage.expect(200, "GET", f"/v1/orders/{order}?consistency=strong", who="backend").json["status"]

    def expired(self, order):
        self.cluster.wait("the order expires", lambda: self.status(order) == "expired")

    def audit(self, what):
        self.cluster.ctl("audit", "--postgres-url", self.url, "--wait", "60s")
        print(what, "audit green", flush=True)


def old_payments(shop):
    """One that paid, one that came too late, one that was refused, and one order that waits."""
    paid, late, waiting = shop.order("ann"), shop.order("bob", "short"), shop.order("cid")
    assert shop.report("old-1", paid)[0] == 200
    shop.expired(late)
    assert shop.report("old-2", late)[0] == 200 and shop.status(late) == "refund_due"
    assert shop.report("old-3", waiting, amount=1)[0] != 200
    return paid, late, waiting


def outcomes(shop, paid, late, waiting):
    """All of them, with data format 2."""
    def outcome(*report, **more):
        status, answer = shop.report(*report, **more)
        assert status == 200, answer
        return answer["outcome"]

    # The gateway notices within ten seconds; until then the platform is told to repeat what has no order.
    shop.cluster.wait("the gateway knows the format", lambda: shop.report("mid-1", "0000000000001")[0] == 200)
    assert outcome("old-1", paid) == "paid"  # repeated after the upgrade
    assert outcome("new-1", paid, "ch1") == "rejected"  # a second payment
    assert outcome("new-2", waiting, "ch2", amount="2.50") == "rejected"
    assert outcome("new-3", waiting, "ch2") == "paid"  # mended
    assert outcome("new-4", waiting, "ch2") == "paid"  # told twice
    again = shop.order("dan", "short")
    shop.expired(again)
    assert outcome("new-6", again, "ch4") == "refund_due"
    shop.audit("each outcome:")
    stage = shop.cluster.stage
    listed = stage.expect(200, "GET", "/v1/payments?state=to_return&consistency=strong", who="backend").json["items"]
    assert {p["payment_id"] for p in listed} == {"ch1", "mid-1", "ch4"}, listed
    for payment in listed:
        stage.expect(200, "POST", f"/v1/payments/{payment['payment_id']}/returned", who="backend")
    assert shop.status(again) == "refunded"
    stage.expect(200, "POST", f"/v1/orders/{late}/refund", {}, who="admin", key="refund-late", listener="admin")
    assert shop.status(late) == "refunded"
    shop.audit("all money returned:")


def main():
    new = pathlib.Path(sys.argv[2]).resolve()
    old = build_of(sys.argv[1], new)
    begun = time.monotonic()
    with earlier_cluster(old, unknown_roles=("support", "finance", "manager", "warehouse", "operator")) as (c, url):
        shop = Shop(c, url)
        c.shop("long", "A", units=100)
        c.stage.put_sale("short", ["A"], orders_per_user_max=9, payment_timeout_ms=3000, late_payment="refund")
        orders = old_payments(shop)
        shop.audit("the first release:")
        c.holdfastctl = new / PROGRAMS[2]
        c.ctl("migrate", "up", "--postgres-url", url)
        leader = c.wait("a leader", c.leader)
        for node in [n for n in c.nodes if n is not leader] + [leader]:
            replace(c, node, new)
        replace_gateway(c, new)
        assert shop.report("old-1", orders[0])[1]["outcome"] == "paid"
        assert shop.report("mid-1", "0000000000001")[0] == 404  # nobody would know of it later: the platform repeats it
        shop.audit("the new programs:")
        c.ctl("cluster", "format", "raise", "--to", 2, "--yes")
        outcomes(shop, *orders)
    print(f"ok, {time.monotonic() - begun:.0f} s")


if __name__ == "__main__":
    main()
