#!/usr/bin/env python3
"""From release 0.2.0 and data format 4 to format 5, node by node under load, with PostgreSQL and all kinds of data.

Usage: upgrade_orders.py OLD NEW_BUILD    (see upgrade_rolling.py)

Before the raise, the new programs refuse what needs format 5 and answer payment events as the old ones did. Afterwards, the
orders of the old release get extras and are exchanged, including those that have left memory.
"""
import pathlib
import sys
import time

import harness  # noqa: F401
from cluster import Cluster, Load
from earlier_build import PROGRAMS, build_of
from clusters.earlier import earlier_cluster, replace_gateway
from holdfastctl import REFUSED
from upgrade_postgres import Shop, format_2, format_3
from upgrade_rolling import mixture, replace

import format_4
import format_5

DELIVERY = format_5.DELIVERY
LARGE = {"lines": [{"sku": "large", "quantity": 1}]}
DISPUTED = 1700000000  # when the chargebacks happened


class Orders(Shop):
    """Orders for one small shirt. Each has a name, which is also its user and the id of its payment."""

    def __init__(self, cluster: Cluster, url: str) -> None:
        super().__init__(cluster, url)
        self.stage, self.ids, self.calls = cluster.stage, {}, 0

    def admin(self, method: str, path: str, body: dict):
        self.calls += 1
        return self.stage.call(method, path, body, who="admin", listener="admin", key=f"call-{self.calls}",
                               headers={"If-None-Match": "*"} if method == "PUT" else {})

    def get(self, path: str) -> dict:
        return self.stage.expect(200, "GET", path + "?consistency=strong", who="backend").json

    def order(self, name: str) -> dict:
        return self.get("/v1/orders/" + self.ids[name])

    def place(self, name: str, sale: str, sku: str = "small") -> None:
        body = {"sale_id": sale, "user_id": name, "lines": [{"sku": sku, "quantity": 1}]}
        self.ids[name] = self.post(name, "/v1/orders", body)["order_id"]

    def report(self, name: str, **more: object) -> dict:
        self.calls += 1
        answer = self.stage.pay(self.ids[name], f"evt-{self.calls}", **{"amount": 250, "payment_id": name, **more})
        assert answer.status == 200, answer.body
        return answer.json

    def exchange(self, name: str, body: dict) -> dict:
        answer = self.admin("POST", f"/v1/orders/{self.ids[name]}/exchange", body)
        assert answer.status == 201 and answer.json["replaces"] == self.ids[name], answer.body
        return answer.json

    def sold(self) -> tuple[int, int]:
        return self.get("/v1/skus/small")["sold"], self.get("/v1/skus/large")["sold"]

    def audit(self) -> None:
        self.cluster.ctl("audit", "--postgres-url", self.url, "--wait", "60s")


def write_paid_orders(shop: Orders, sale: str) -> None:
    shop.stage.put_sale(sale, ["small", "large"], payment_timeout_ms=format_2.MONTH_MS)
    names = [f"{sale}-{name}" for name in ("exchanged", "handed", "disputed")]
    for name in names:
        shop.place(name, sale)
    if sale == "past":  # before the payments, which decide when the orders leave memory
        shop.cluster.wait("the sale's end is accepted", lambda: shop.cluster.ctl_succeeds("sale", "put", sale, "--closes", "+1s"))
    assert [shop.report(name)["outcome"] for name in names] == ["paid"] * 3
    assert shop.report(f"{sale}-disputed", type="payment.refunded", refunded_amount=250, as_of=DISPUTED)["status"] == "refunded"


def write_old_data(shop: Orders) -> None:
    """With the old programs. The sale `past` ends, and its orders leave memory."""
    for sku in ("small", "large"):
        shop.stage.put_sku(sku, 100)
    write_paid_orders(shop, "past")
    shop.cluster.wait("the orders have left memory", lambda: (shop.cluster.leader_status()[1] or {}).get("orders") == 0)
    write_paid_orders(shop, "running")
    for name in ("patched", "delivered", "debited", "guest"):
        shop.place(name, "running")
    part = next(shop.parts)
    shop.stage.put_sale(f"sale{part}", ["small"])  # whose page format_4 sets
    for brought in (format_2, format_3, format_4):
        brought.write(shop.cluster, part, shop.post, 4)


def answers_to_new_events(shop: Orders, prefix: str) -> list[dict]:
    """Events that count only in format 5. Ids and log positions are left out."""
    answers = []
    for n, more in enumerate(({"type": "payment.pending"}, {"type": "payment.failed"}, {"amount": 740, "extras": [DELIVERY]},
                              {"extras": [DELIVERY, {"label": "Voucher", "amount": -490}]}, {"extras": "none"})):
        name = f"{prefix}-{n}"
        shop.place(name, "running")
        answer, order = shop.report(name, **more), shop.order(name)
        assert order["amount"] == 250 and "extras" not in order and "payment_pending" not in order, order
        answers.append({"status": order["status"], **{key: answer.get(key) for key in ("outcome", "reason")}})
    return answers


def expect_refusals(shop: Orders) -> None:
    order = {"sale_id": "running", "user_id": "early", "extras": [DELIVERY], **LARGE}
    for method, path, body in (("POST", "/v1/orders", order),
                               ("PATCH", "/v1/orders/" + shop.ids["patched"], {"extras": [DELIVERY]}),
                               ("POST", f"/v1/orders/{shop.ids['running-exchanged']}/exchange", LARGE),
                               ("PUT", "/v1/skus/pair", {"parts": [{"sku": "small", "quantity": 2}]}),
                               ("PATCH", "/v1/sales/running", {"pending_payment_timeout_ms": 60000}),
                               ("PATCH", "/v1/sales/running", {"line_hold_ms": 60000}),
                               ("PATCH", "/v1/sales/running", {"buyer_exchange_until": "2099-01-01T00:00:00.000Z"})):
        answer = shop.admin(method, path, body)
        assert (answer.status, answer.code) == (501, "UNSUPPORTED"), (path, answer.body)
        assert "data format" in answer.json["detail"], answer.body
    shop.cluster.ctl("order", "exchange", shop.ids["running-exchanged"], "--user", "friend", status=REFUSED, says="format")


def import_committed_units(shop: Orders, sku: str) -> tuple[int, str]:
    """Sells 3 of 10 units, and imports a count with 3 committed ones. Returns the available units and the messages."""
    shop.stage.put_sku(sku, 10)
    shop.stage.put_sale(sku, [sku])
    for name in (f"{sku}-{n}" for n in range(3)):
        shop.place(name, sku, sku)
        assert shop.report(name)["outcome"] == "paid"
    done = shop.cluster.ctl("sku", "import", "-", "--shipped-until", "-1h", "--lower", stdin=f"sku,stock,committed\n{sku},10,3\n")
    return shop.get(f"/v1/skus/{sku}")["available"], done.stderr


def raise_format(shop: Orders) -> None:
    c, words = shop.cluster, ("cluster", "format", "raise", "--to", 5, "--yes")
    c.ctl(*words, status=REFUSED, says="migrate up")
    c.ctl("migrate", "up", "--postgres-url", shop.url)
    c.ctl(*words, says="--column unavailable=HEADING")
    options = {"pending_payment_timeout_ms": 2 * format_2.MONTH_MS}
    c.wait("the gateway knows the format", lambda: shop.admin("PATCH", "/v1/sales/running", options).status == 200)


def change_unpaid_orders(shop: Orders) -> None:
    answer = shop.admin("PATCH", "/v1/orders/" + shop.ids["patched"], {"extras": [DELIVERY]})
    assert answer.status == 200, answer.body
    assert shop.report("patched", amount=740)["outcome"] == "paid"
    assert shop.report("delivered", amount=740, extras=[DELIVERY])["outcome"] == "paid"
    for order in map(shop.order, ("patched", "delivered")):
        assert (order["amount"], order["goods_amount"], order["extras"]) == (740, 250, [DELIVERY]), order
    assert shop.report("debited", type="payment.pending")["outcome"] == "pending"
    assert shop.order("debited")["payment_pending"]
    assert shop.get("/v1/orders/" + shop.exchange("guest", {"user_id": "account"})["order_id"])["user_id"] == "account"


def change_paid_orders(shop: Orders, sale: str) -> None:
    small, large = shop.sold()
    assert shop.exchange(f"{sale}-exchanged", LARGE)["paid_with"] == shop.ids[f"{sale}-exchanged"]
    handed = shop.get("/v1/orders/" + shop.exchange(f"{sale}-handed", {"user_id": "friend"})["order_id"])
    assert (handed["user_id"], handed["status"], handed["amount"]) == ("friend", "paid", 0), handed
    assert shop.sold() == (small - 1, large + 1)
    assert shop.report(f"{sale}-disputed", type="payment.refunded", refunded_amount=0, as_of=DISPUTED + 1)["status"] == "paid"
    # Only PostgreSQL knows that a chargeback of format 4 took the unit: see "After raising" in upgraded-clusters.md.
    assert shop.sold() == (small - 1 + (sale == "past"), large + 1)
    shop.audit()


def upgrade(shop: Orders, new: pathlib.Path) -> None:
    c = shop.cluster
    before = answers_to_new_events(shop, "old")
    assert [a["outcome"] for a in before] == ["ignored", "ignored", "rejected", "paid", "paid"], before
    assert import_committed_units(shop, "count-old")[0] == 4
    c.shop("S", "A", units=10000000)
    with Load(c, "S", "A", threads=2, pause_s=0.02) as load:
        c.holdfastctl = new / PROGRAMS[2]
        leader = c.wait("a leader", c.leader)
        for node in [n for n in c.nodes if n is not leader] + [leader]:
            replace(c, node, new)
            mixture(c, load, 0, in_turn=node is not leader)
        replace_gateway(c, new)
        expect_refusals(shop)
        assert answers_to_new_events(shop, "new") == before
        assert import_committed_units(shop, "count-new")[0] == 4
        raise_format(shop)
        available, messages = import_committed_units(shop, "count-raised")
        assert available == 7 and "warning:" in messages, (available, messages)
        mixture(c, load, 0)
    load.check()


def main() -> None:
    new = pathlib.Path(sys.argv[2]).resolve()
    old = build_of(sys.argv[1], new)
    begun = time.monotonic()
    with earlier_cluster(old, "--idempotency-retention", "1s") as (c, url):
        shop = Orders(c, url)
        write_old_data(shop)
        upgrade(shop, new)
        change_unpaid_orders(shop)
        for sale in ("running", "past"):
            change_paid_orders(shop, sale)
        format_5.write(c, next(shop.parts), shop.post, 5)
        shop.audit()
        c.check_digests()
    print(f"ok, {time.monotonic() - begun:.0f} s")


if __name__ == "__main__":
    main()
