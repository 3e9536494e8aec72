"""What data format 2 brought, some of each, written through the gateway: for make.

    write(cluster, part, post)      part, post: as in make's write_state
    views(cluster, part)            afterwards: {path: what the gateway answers}
"""
import datetime
import time
from collections.abc import Callable, Sequence

from cluster import Cluster

MONTH_MS = 2592000000  # time to pay, so that no order expires while a test reads the data


def at(seconds: float) -> str:
    """RFC 3339, so many seconds from now."""
    then = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=seconds)
    return then.strftime("%Y-%m-%dT%H:%M:%S.%f")[:-3] + "Z"


class Shop:
    """Names end with the part, so that each part has its own."""

    def __init__(self, cluster: Cluster, part: int, post: Callable[..., dict]) -> None:
        self.cluster, self.stage, self.part, self.post = cluster, cluster.stage, str(part), post

    def name(self, text: str) -> str:
        return text + self.part

    def do(self, method: str, path: str, body: dict | None = None, key: str | None = None) -> None:
        """As an administrator."""
        answer = self.stage.call(method, path, body, who="admin", key=key and self.name(key), listener="admin")
        assert answer.status in (200, 201), f"{method} {path}: {answer.body}"

    def create_sku(self, sku: str, **fields: object) -> None:
        self.stage.expect(201, "PUT", f"/v1/skus/{sku}", fields, who="admin", listener="admin", headers={"If-None-Match": "*"})

    def order(self, key: str, sale: str, units: int = 1, status: int = 201, **more: object) -> dict:
        body = {"sale_id": self.name(sale), "user_id": self.name(key), "lines": [{"sku": self.name("C"), "quantity": units}]}
        return self.post(self.name(key), "/v1/orders", {**body, **more}, status=status)

    def enter(self, sale: str, user: str, sku: str, quantity: int) -> None:
        """A repetition tells what has become of the entry, so this is none of the answers that are kept."""
        self.stage.expect(201, "POST", f"/v1/sales/{self.name(sale)}/entries",
                          {"user_id": user, "sku": sku, "quantity": quantity}, who="backend", key=self.name(f"{sale}-{user}"))

    def as_user(self, user: str, path: str, body: dict, key: str, **claims: object) -> None:
        token = {"Authorization": "Bearer " + self.stage.user_token(user, **claims)}
        self.stage.expect(201, "POST", path, body, key=self.name(key), headers=token)

    def report(self, event: str, order: str, payment: str, **more: object) -> str:
        """A payment platform tells of a payment."""
        answer = self.stage.pay(order, self.name(event), **{"amount": 250, "payment_id": self.name(payment), **more})
        assert answer.status == 200, answer.body
        return answer.json["outcome"]

    def wait_for(self, path: str, field: str, value: str) -> None:
        self.cluster.wait(f"{path}: {value}", lambda: self.stage.expect(
            200, "GET", path + "?consistency=strong", who="backend").json[field] == value)


def write_stock(shop: Shop) -> None:
    sku = "/v1/skus/" + shop.name("C")
    shop.create_sku(shop.name("C"), title="a shirt, größe M", low_units=5)
    shop.do("POST", sku + "/adjustments", {"delta": 100, "reason": "delivery"}, key="delivery")
    shop.do("POST", sku + "/count", {"counted": 98, "reason": "shelf"}, key="count")
    shop.do("POST", sku + "/write-off", {"units": 2, "reason": "water"}, key="water")
    last = "/v1/skus/" + shop.name("M")  # of which units are missing that somebody has ordered
    shop.create_sku(shop.name("M"), title="missing")
    shop.do("POST", last + "/adjustments", {"delta": 2}, key="two")
    shop.stage.put_sale(shop.name("missing"), [shop.name("M")])
    shop.order("holds", "missing", lines=[{"sku": shop.name("M"), "quantity": 2}])
    shop.do("POST", last + "/write-off", {"units": 1}, key="gone")


def write_orders(shop: Shop) -> None:
    """Every way in which an order changes."""
    sale, line = shop.name("changes"), {"sku": shop.name("C"), "quantity": 1}
    shop.stage.put_sale(sale, [shop.name("C")], payment_timeout_ms=MONTH_MS)
    waiting = shop.order("waits", "changes", reference="cart 4711", amount_max=250)
    shop.do("PATCH", f"/v1/orders/{waiting['order_id']}", {"reference": "R/2"})
    shop.post(shop.name("extend"), f"/v1/orders/{waiting['order_id']}/extend", {"extend_ms": 60000}, status=200,
              who="admin", listener="admin")
    parted = shop.order("parted", "changes", units=3)
    shop.post(shop.name("part"), f"/v1/orders/{parted['order_id']}/cancel", {"lines": [line]}, status=200)
    changed = shop.order("replaced", "changes", units=2)
    shop.post(shop.name("replace"), f"/v1/orders/{changed['order_id']}/replace", {"lines": [line]}, status=201)
    paid = shop.order("refunded", "changes", units=4)
    assert shop.report("paid", paid["order_id"], "ch-paid", amount=1000, paid_at=at(0)) == "paid"
    refund = f"/v1/orders/{paid['order_id']}/refund"
    for key, body in (("units", {"lines": [line], "restock": True, "reason": "too small"}),
                      ("money", {"amount": 100, "reason": "scratch"})):
        shop.post(shop.name(key), refund, body, status=200, who="admin", listener="admin")
    assert shop.report("platform", paid["order_id"], "ch-paid", type="payment.refunded", refunded_amount=500) == "refunded"


def write_payments(shop: Shop) -> None:
    """Payments that must go back, and one that has."""
    shop.stage.put_sale(shop.name("short"), [shop.name("C")], payment_timeout_ms=100, late_payment="refund")
    late = [shop.order(f"late-{n}", "short") for n in range(2)]
    for n, order in enumerate(late):
        shop.wait_for("/v1/orders/" + order["order_id"], "status", "expired")
        assert shop.report(f"late-{n}", order["order_id"], f"ch-late-{n}") == "refund_due"
    shop.do("POST", f"/v1/payments/{shop.name('ch-late-1')}/returned")
    assert shop.report("unknown", "0000000000001", "ch-unknown") == "unmatched"
    paid = shop.order("twice", "changes")["order_id"]
    assert [shop.report(f"twice-{n}", paid, f"ch-twice-{n}") for n in range(2)] == ["paid", "rejected"]
    assert shop.report("unreadable", paid, "ch-unreadable", amount="19.99.9") == "rejected"


def write_sales(shop: Shop) -> None:
    """Options of sales, and all that changes one."""
    rights, sku = shop.name("claims"), shop.name("C")
    shop.stage.put_sale(rights, [sku], eligibility_required=True, open_to_all_at="2100-01-01T00:00:00Z", figures_hidden=True,
                        token_claims=[{"name": "captcha_at", "max_age_ms": 600000}], eligibility_granted_by="users")
    user, proof = shop.name("person"), {"captcha_at": int(time.time())}
    shop.as_user(user, f"/v1/sales/{rights}/eligibilities", {}, "right", **proof)
    shop.as_user(user, "/v1/orders", {"sale_id": rights, "lines": [{"sku": sku, "quantity": 1}]}, "proved", **proof)
    shop.stage.expect(201, "POST", f"/v1/sales/{rights}/eligibilities",
                      {"user_id": "invited", "use_by": "2100-01-01T00:00:00Z"}, who="backend", key=shop.name("invited"))
    draft = shop.name("draft")
    shop.stage.put_sale(draft, [sku], draft=True)
    shop.do("PATCH", f"/v1/sales/{draft}", {"title": "soon", "draft": False})
    shop.do("PATCH", f"/v1/sales/{draft}/offers/{sku}", {"unit_price": 300})
    shop.do("POST", f"/v1/sales/{draft}/close", {})
    shop.do("POST", f"/v1/sales/{draft}/reopen", {"closes_at": "2110-01-01T00:00:00Z"})
    for sale in ("rehearsed", "cleared"):
        shop.stage.put_sale(shop.name(sale), [sku], rehearsal=True)
        shop.order("in-" + sale, sale)
    shop.do("POST", f"/v1/sales/{shop.name('cleared')}/clear", {})


def write_line(shop: Shop) -> None:
    """One that got its units, one that waits, one that left; and two draws, one of them made."""
    sku = shop.name("L")
    shop.create_sku(sku, title="few")
    shop.do("POST", f"/v1/skus/{sku}/adjustments", {"delta": 3}, key="few")
    shop.stage.put_sale(shop.name("line"), [sku], allocation="line", line_payment_timeout_ms=MONTH_MS)
    for user in ("first", "second", "third"):
        shop.enter("line", user, sku, 2)
    shop.stage.expect(204, "DELETE", f"/v1/sales/{shop.name('line')}/entries/third", who="backend")
    shop.stage.put_sale(shop.name("full"), [sku])
    shop.order("behind", "full", lines=[{"sku": sku, "quantity": 3}], if_sold_out="line", status=202)
    for sale in ("drawn", "to-draw"):
        shop.stage.put_sale(shop.name(sale), [shop.name("C")], allocation="draw", draws_at="2110-01-01T00:00:00Z",
                            draw_source="the number of Sunday", payment_timeout_ms=MONTH_MS)
        for n in range(5):
            shop.enter(sale, f"u{n}", shop.name("C"), 1)
    shop.do("PATCH", f"/v1/sales/{shop.name('drawn')}", {"draws_at": at(0)})
    draw = f"/v1/sales/{shop.name('drawn')}/draw"
    shop.wait_for(draw, "state", "sealed")
    shop.do("POST", draw, {"value": "4711"})
    shop.wait_for(draw, "state", "done")


def read_views(cluster: Cluster, part: int, paths: list[str], sales: Sequence[str]) -> dict[str, dict]:
    """The answers for these paths, and all orders of these sales."""
    stage = cluster.stage
    seen = {path: stage.expect(200, "GET", path, who="admin", listener="admin").json for path in paths}
    for sale in sales:
        for order in stage.expect(200, "GET", f"/v1/orders?sale_id={sale}{part}", who="backend").json["items"]:
            seen["/v1/orders/" + order["order_id"]] = order
    return seen


def views(cluster: Cluster, part: int) -> dict[str, dict]:
    """All that is in memory, so that it needs no database."""
    sales = "missing changes short claims draft rehearsed cleared line full drawn to-draw".split()
    paths = [f"/v1/skus/{sku}{part}" for sku in "CML"] + [f"/v1/sales/{sale}{part}" for sale in sales]
    paths += [f"/v1/sales/{sale}{part}/entries" for sale in ("line", "full", "drawn")]
    paths += [f"/v1/sales/drawn{part}/draw", f"/v1/sales/drawn{part}/draw/entries"]
    paths += [f"/v1/sales/claims{part}/eligibilities/invited", "/v1/payments?state=to_return"]
    return read_views(cluster, part, paths, sales)


def write(cluster: Cluster, part: int, post: Callable[..., dict]) -> None:
    shop = Shop(cluster, part, post)
    write_stock(shop)
    write_orders(shop)
    write_payments(shop)
    write_sales(shop)
    write_line(shop)
