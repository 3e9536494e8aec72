#!/usr/bin/env python3
"""The commands of holdfastctl that ship single orders, and show what is left to ship.

Usage: shipment_commands.py BUILD [TEST …]
"""
import shlex
from typing import Any

import harness
from cluster import Cluster
from holdfastctl import REFUSED, USAGE
from terminal import Terminal

BUILD = harness.build()


class Shop:
    """A catalogue sale. Each test has SKUs of its own."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.ctl, self.ctl_json = cluster, cluster.ctl, cluster.ctl_json
        self.warehouse = ("--cluster-key-file", cluster.link_keys.credential("warehouse/tom"))
        self.ctl("sale", "put", "shop", "--catalogue", "--currency", "EUR")

    def receive(self, sku: str, units: int) -> None:
        self.ctl("sku", "put", sku)
        self.ctl("sku", "adjust", sku, f"+{units}")

    def sell(self, *lines: str) -> str:
        order: str = self.ctl_json("order", "place", "shop", "--user", "ann", *(f"--line={line}" for line in lines))["order_id"]
        self.ctl("order", "pay", order)
        return order

    def figure(self, sku: str, name: str) -> Any:
        return self.ctl_json("sku", "get", sku)[name]

    def count_idempotency_keys(self) -> int:
        return int(self.ctl("node", "metrics", 1).stdout.split("\nholdfast_idempotency_keys ")[1].split()[0])


def test_a_long_cart(shop: Shop) -> None:
    skus = [f"article-{number:03}" for number in range(100)]
    shop.ctl("sku", "import", "-", stdin="sku,stock\n" + "".join(f"{sku},1\n" for sku in skus))
    order = shop.sell(*skus)
    _, table = Terminal([shop.cluster.holdfastctl, "order", "list"], shop.cluster.ctl_environment(), width=400).finish()
    assert "article-000=1 article-001=1 and 98 more" in table and max(map(len, table.splitlines())) < 320, table
    for whole in (("list",), ("list", "-o", "plain"), ("list", "-o", "csv"), ("get", order)):
        assert shop.ctl("order", *whole).stdout.count(" ".join(f"{sku}=1" for sku in skus)) == 2, whole

    keys = shop.count_idempotency_keys()
    shop.ctl("order", "ship", "--paid-before", "now", "--yes")
    assert (shop.figure("article-099", "on_hand"), shop.count_idempotency_keys()) == (0, keys)


def test_ship_and_unship(shop: Shop) -> None:
    shop.receive("mug", 5)
    order = shop.sell("mug=3")
    for replayed in (False, True):
        done = shop.ctl_json("order", "ship", order, "--line", "mug", "--idempotency-key", "parcel", *shop.warehouse)
        assert (done["shipped_now"], done["remaining"], done["replayed"]) == (1, 2, replayed), done
    assert shop.ctl("order", "ship", order, "-o", "plain").stdout.split("\t")[:4] == [order, "paid", "2", "0"]
    shop.ctl("order", "ship", order, status=REFUSED, says="SHIPMENT_TOO_LARGE")
    done = shop.ctl_json("order", "unship", order, "--line", "mug=2", *shop.warehouse)
    assert (done["unshipped_now"], done["remaining"], shop.figure("mug", "on_hand")) == (2, 2, 4), done


def test_returns_take_shipped_units(shop: Shop) -> None:
    shop.receive("cup", 5)
    order = shop.sell("cup=5")
    shop.ctl("order", "ship", order, "--line", "cup=2")
    shop.ctl("order", "refund", order, "--line", "cup", "--restock")
    assert shop.figure("cup", "shipped") == 2
    shop.ctl("order", "refund", order, "--line", "cup", "--restock", "--shipped")
    assert shop.figure("cup", "shipped") == 1
    shop.ctl("order", "exchange", order, "--line", "cup=2", "--shipped")
    assert shop.figure("cup", "shipped") == 0


def test_requests_with_two_meanings(shop: Shop) -> None:
    """The tests after this one run in format 10."""
    def post(order: str, action: str, body: dict[str, Any], status: int) -> Any:
        return shop.cluster.stage.expect(status, "POST", f"/v1/orders/{order}/{action}", body, who="admin", listener="admin",
                                         key=f"{action}-{order}").json

    shop.receive("cap", 9)
    shop.receive("beret", 9)
    early, unshipped, shipped, partly = (shop.sell("cap=2") for _ in range(4))
    shop.ctl("order", "ship", shipped)
    shop.ctl("order", "ship", partly, "--line", "cap")
    post(early, "refund", {}, 200)
    shop.cluster.raise_format()  # The gateway hears of it only with its next poll.
    assert post(unshipped, "refund", {}, 409)["field"] == "restock"
    cap, berets = [{"sku": "cap", "quantity": 1}], [{"sku": "beret", "quantity": 2}]
    assert post(shipped, "exchange", {"lines": berets}, 409)["field"] == "restock"
    problem = post(partly, "refund", {"lines": cap, "restock": True}, 409)
    assert (problem["code"], problem["field"], problem["line"]) == ("AMBIGUOUS_REQUEST", "shipped", 1), problem
    assert "keeps nothing" in post(unshipped, "exchange", {"user_id": "bob", "lines": cap}, 409)["detail"]
    shop.ctl("order", "exchange", unshipped, "--user", "bob", "--line", "cap", status=REFUSED, says="keeps nothing")
    assert "both shipped and unshipped" in post(partly, "refund", {}, 409)["detail"]
    shop.ctl("order", "refund", unshipped, status=REFUSED, says="--no-restock to write them off")
    shop.ctl("order", "exchange", shipped, "--line", "beret=2", status=REFUSED, says="--restock if they are back")
    shop.ctl("order", "exchange", partly, "--line", "cap", status=REFUSED, says="--unshipped to cancel")
    shop.ctl("order", "refund", partly, "--restock", "--no-restock", status=USAGE, says="give either")
    shop.ctl("order", "exchange", partly, "--line", "cap", "--shipped", "--unshipped", status=USAGE, says="give either")
    assert (shop.figure("cap", "available"), shop.figure("cap", "on_hand")) == (1, 4)

    post(unshipped, "refund", {"restock": True}, 200)
    post(shipped, "exchange", {"lines": berets, "restock": False}, 201)
    shop.ctl("order", "refund", partly, "--line", "cap", "--unshipped", "--no-restock")
    assert [shop.figure("cap", name) for name in ("available", "on_hand", "shipped")] == [3, 3, 1]


def test_the_advice_allows_the_shipment(shop: Shop) -> None:
    for sku in ("pen", "pot", "pot's lid"):
        shop.receive(sku, 4)
    shop.ctl("sku", "put", "set", "--part", "pot", "--part", "pot's lid=2")
    order = shop.sell("pen", "set=2")
    shop.sell("pen")
    shop.ctl("sku", "write-off", "pot's lid", 3, "--reason", "broken")
    for credential in ((), shop.warehouse):
        refused = shop.ctl("order", "ship", order, "--line", "set=2", *credential, status=REFUSED,
                           says="NOT_ON_HAND: the shelf lacks 3 units of pot's lid, a part of set")
    shop.ctl(*shlex.split(refused.stderr.split("not booked: holdfastctl ")[1].split(", then")[0]), *shop.warehouse)
    shop.ctl("sku", "write-off", "pen", 4, "--reason", "lost")
    problem = shop.ctl_json("order", "ship", order, *shop.warehouse, status=REFUSED, says="sku adjust pen +1,")
    assert (problem["code"], problem["quantity"], problem["line"]) == ("NOT_ON_HAND", 1, 1), problem
    assert shop.ctl_json("order", "ship", order, "--line", "set=2")["remaining"] == 1


def test_what_is_left_to_ship(shop: Shop) -> None:
    shop.receive("hat", 9)
    partial, whole = shop.sell("hat=3"), shop.sell("hat")
    unpaid = shop.ctl_json("order", "place", "shop", "--user", "bob", "--line", "hat")["order_id"]
    shop.ctl("order", "ship", partial, "--line", "hat=2")
    shop.ctl("order", "ship", whole)
    assert shop.ctl("order", "get", partial).stdout.split()[-2:] == ["SHIPPED", "hat=2"]
    for credential in ((), shop.warehouse):
        listed = shop.ctl_json("order", "list", "--sku", "hat", *credential)
        assert [order["order_id"] for order in listed] == [unpaid, whole, partial], listed
        row = shop.ctl("order", "list", "--sku", "hat", "--unshipped", "-o", "plain", *credential).stdout.split()
        assert (row[0], row[-2:]) == (partial, ["hat=3", "hat=2"]), row
    assert not {"user_id", "amount"} & set(listed[0]) and "unit_price" not in listed[0]["lines"][0], listed
    shop.ctl("order", "list", "--sku", "hat", "--user", "bob", *shop.warehouse, status=REFUSED, says="not allowed")


def test_top_shows_the_stock(shop: Shop) -> None:
    shop.receive("scarf", 2)
    shop.receive("glove", 2)
    shop.ctl("sku", "put", "glove", "--low", 3)
    shop.sell("scarf=2")
    shop.ctl("sku", "write-off", "scarf", 1, "--reason", "lost")
    for number in range(6):
        shop.ctl("sku", "put", f"empty-{number}")
    picture = shop.ctl("top").stdout
    rows = [line.split() for line in picture.split("\nSKU ")[1].splitlines()]
    assert ["scarf", "0", "0", "1", "1", "missing"] in rows and ["glove", "2", "0", "2", "0", "low"] in rows, picture
    assert sum(len(row) == 6 and row[0] != "more:" and row[-1] == "sold_out" for row in rows) == 5, picture
    assert picture.endswith("more: holdfastctl sku list --stock sold_out\n"), picture


if __name__ == "__main__":
    with Cluster(BUILD, nodes=1) as one_node:
        harness.run_tests(globals(), Shop(one_node))
