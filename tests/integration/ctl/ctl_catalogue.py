#!/usr/bin/env python3
"""A catalogue sale in holdfastctl and in PostgreSQL, while it sells and its orders leave memory.

Usage: ctl_catalogue.py BUILD [TEST]
"""
import json

import harness
from clients.webhooks import WebhookServer
from cluster import Cluster, Load
from clusters.persisting import cluster_with_postgres
from holdfastctl import REFUSED, USAGE
from relay_stage import Relay

BUILD = harness.build()
SKUS = [f"{i:03}".ljust(64, "x") for i in range(100)]
ALL_LINES = [f"--line={sku}=2" for sku in SKUS]
ALL_PRICES = [f"--price={sku}={i + 1}.00" for i, sku in enumerate(SKUS)]
CREATE = ("sale", "put", "shop", "--catalogue", "--currency", "EUR")


def open_shop(c):
    for sku in SKUS:
        c.stage.put_sku(sku, 100000)
    c.ctl(*CREATE, says="never puts in a cart")


def place(c, user, *options):
    return c.ctl_json("order", "place", "shop", "--user", user, *options)


def prices(c, order):
    return {line["sku"]: line["unit_price"] for line in c.ctl_json("order", "get", order)["lines"]}


def check_limits_of_a_drop(c, order):
    for command in (("place", "drop", "--user", "ann"), *((verb, order) for verb in ("replace", "exchange", "cancel", "refund"))):
        for credential in c.link_keys.admin(), c.link_keys.credential("viewer/sam"):
            c.ctl("order", *command, *["--line=A"] * 17, "--cluster-key-file", credential, status=USAGE, says="(at most 16)")
    c.ctl("order", "place", "drop", "--user", "ann", "--line=A", "--price=A=1", status=USAGE, says="catalogue sale accepts")


def check_definitions(c):
    shown = c.ctl_json("sale", "get", "shop")
    assert (shown["catalogue"], shown["offers"], shown["phase"], shown["sold_out"]) == (True, [], "open", False), shown
    assert "every SKU" in c.ctl(*CREATE).stdout
    for document in (shown, {"catalogue": True, "currency": "EUR"}):
        c.ctl("sale", "put", "shop", "--file", "-", stdin=json.dumps(document))
    for option in ("--offer=A=1", "--remove-offer=A", "--token-claim=x", "--strikes=1", "--orders-per-user=1", "--rehearsal",
                   "--allocation=line", "--open-to-all=+1h", "--buyer-exchange-until=+1h"):
        c.ctl("sale", "put", "shop", option, status=USAGE, says="cannot have " + option.partition("=")[0])
    c.ctl("sale", "put", "shop", "--file", "-", stdin='{"strikes_max": 1}', status=USAGE, says="strikes_max")
    c.ctl("sale", "put", "shop", "--reset", "catalogue", status=USAGE, says="cannot be changed")
    c.ctl("sale", "put", "drop", "--catalogue", status=USAGE, says="cannot be changed")
    c.ctl("sale", "put", "other", "--catalogue", status=USAGE, says="needs --currency")
    assert c.ctl_json("sale", "get", "shop") == shown

    c.ctl("sale", "put", "drop", "--title", "Drop", says="carts of the catalogue sale shop")
    c.ctl("sale", "close", "shop", "--yes")
    assert "carts" not in c.ctl("sale", "put", "drop", "--title", "Drop").stderr
    c.ctl("order", "place", "shop", "--user", "ann", "--line=A", status=REFUSED, says="sale reopen shop\n")
    c.ctl("sale", "reopen", "shop")
    assert c.ctl_json("sale", "get", "shop")["closes_at"] == shown["closes_at"]


def check_carts(c):
    for options, says in ((["--price=B=1"], "no --line"), (["--price=A=1", "--price=A=2"], "two prices"),
                          (["--price=A"], "SKU=AMOUNT"), (["--price=A=-1"], "SKU=AMOUNT"), ([f"--price=A={2**63}"], "SKU=AMOUNT"),
                          (["--price=A=1.234"], "decimal places"), (ALL_LINES, "too many times")):
        c.ctl("order", "place", "shop", "--user", "ann", "--line=A", *options, status=USAGE, says=says)
    assert place(c, "ann", "--line=A")["status"] == "pending_payment"
    long = place(c, "ann", *ALL_LINES, *ALL_PRICES)
    assert long["amount"] == 1010000, long
    assert c.ctl_json("order", "cancel", long["order_id"], *ALL_LINES[:99])["amount"] == 20000

    c.ctl("sku", "put", "size=2")
    c.ctl("sku", "adjust", "size=2", "+5")
    order = place(c, "ann", "--line=A", "--line=A=2", "--price=A=12,90")["order_id"]
    c.ctl("order", "replace", order, "--line=A", "--line=size=2=1", status=USAGE, says="size=2")
    order = c.ctl_json("order", "replace", order, "--line=A", "--line=size=2=1", "--price=size=2=500")["order_id"]
    assert prices(c, order) == {"A": 1290, "size=2": 500}
    c.ctl("order", "pay", order)
    c.ctl("order", "exchange", order, "--line=A", f"--line={SKUS[0]}", status=USAGE, says=SKUS[0])
    new = c.ctl_json("order", "exchange", order, "--line=A", f"--line={SKUS[0]}", f"--price={SKUS[0]}=3.00")
    assert (new["refunded_now"], prices(c, new["order_id"])) == (200, {"A": 1290, SKUS[0]: 300}), new


def test_commands():
    with Cluster(BUILD, nodes=1) as c:
        c.shop("drop", "A", 100)
        order = c.stage.place("drop", "ann", "first").json["order_id"]
        check_limits_of_a_drop(c, order)
        open_shop(c)
        check_limits_of_a_drop(c, order)
        check_definitions(c)
        check_carts(c)


def check_pages(c, orders):
    """A page ends early at 8,000 order lines, and no order is cut or skipped."""
    page = c.stage.expect(200, "GET", "/v1/orders?limit=500&user_id=guest", who="backend").json
    assert 80 <= len(page["items"]) < len(orders), len(page["items"])
    listed = c.ctl_json("order", "list", "--sale", "shop", "--limit", "500")
    assert [(order["order_id"], len(order["lines"])) for order in listed] == orders[::-1]


def test_pages_of_long_carts():
    with cluster_with_postgres(BUILD, "--shards", "2", "--idempotency-retention", "1s") as (c, _, url):
        open_shop(c)
        orders = []
        for i in range(85):
            body = {"sale_id": "shop", "user_id": "guest", "lines": [{"sku": sku, "quantity": 1} for sku in SKUS[i % 3:]]}
            answer = c.stage.expect(201, "POST", "/v1/orders", body, who="backend", key=f"cart-{i}")
            orders.append((answer.json["order_id"], len(body["lines"])))
        check_pages(c, orders)
        c.ctl("audit", "--postgres-url", url)
        for order, _ in orders:
            assert c.stage.pay(order, f"pay-{order}", 0).status == 200
        c.wait("the carts leave memory", lambda: c.node(1).status()["orders"] == 0)
        check_pages(c, orders)


def check_webhook(c, url):
    events = []
    with WebhookServer(lambda request: events.append(json.loads(request.body)) or 204) as receiver:
        c.ctl("webhook", "add", "erp", receiver.url, "--type", "order.partially_refunded", "--from-start", "--postgres-url", url)
        relay = Relay("relay", [str(BUILD / "relay/holdfast-relay"), "--postgres-url", url, "--listen", "127.0.0.1:0"])
        try:
            c.wait("the refund's event", lambda: events)
        finally:
            relay.stop()
    c.ctl("webhook", "remove", "erp", "--yes", "--postgres-url", url)
    assert [line["refunded_now"] for line in events[0]["lines"]] == [0] * 98 + [1, 0], events[0]


def test_upkeep_while_selling():
    with cluster_with_postgres(BUILD, "--shards", "2", "--idempotency-retention", "1s") as (c, server, url):
        database = ("--postgres-url", url)

        def wait_until_archived():
            c.wait("the cart leaves memory", lambda: c.ctl_succeeds("user", "erase", "alice", "--dry-run", *database))

        open_shop(c)
        c.stage.put_sku("A", 1000000)
        order = place(c, "alice", *ALL_LINES, *ALL_PRICES)["order_id"]
        c.ctl("user", "erase", "alice", "--yes", *database, status=REFUSED, says="--sale shop --user alice")
        c.ctl("order", "pay", order)
        in_memory = c.ctl_json("order", "get", order)
        c.ctl("sale", "put", "shop", "--payment-timeout", "1s")
        with Load(c, "shop", "A", threads=1, pause_s=0.05):
            wait_until_archived()
            assert c.ctl_json("order", "get", order) == in_memory
            assert c.ctl_json("order", "refund", order, "--line", SKUS[98], "--restock")["refunded_now"] == 9900
            wait_until_archived()
            assert server.sql("SELECT line || ' ' || refunded FROM holdfast.order_lines WHERE refunded > 0", url) == "99 1"
            check_webhook(c, url)
            assert c.ctl_json("order", "refund", order)["refunded_now"] == 1010000 - 9900
            wait_until_archived()
            assert c.ctl_json("order", "list", "--user", "alice") == [c.ctl_json("order", "get", order)]
            c.ctl("order", "refund", order, "--line", f"{SKUS[99]}=2", "--restock", "--amount", "0")
            assert [c.ctl_json("sku", "get", sku)["available"] for sku in SKUS[97:]] == [99998, 99999, 100000]
            c.ctl("audit", *database)
            wait_until_archived()
            erased = c.ctl_json("user", "erase", "alice", "--yes", *database)
            assert c.ctl_json("order", "get", order)["user_id"] == erased["pseudonym"]

            server.sql("UPDATE holdfast.outbox SET created_at = created_at - interval '2 days';"
                       "UPDATE holdfast.orders SET created_at = created_at - interval '2 days',"
                       f" changed_at = changed_at - interval '2 days' WHERE id = holdfast.order_id('{order}')", url)
            c.ctl("outbox", "prune", "--older-than", "1d", "--yes", *database)
            assert c.ctl_json("order", "prune", "--older-than", "1d", "--yes", *database)["orders"] == 1
            c.ctl("order", "get", order, status=REFUSED)
            c.ctl("audit", *database)


if __name__ == "__main__":
    harness.run_tests(globals())
