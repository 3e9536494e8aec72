#!/usr/bin/env python3
"""The ledger of stock: who changed the units of a SKU, when, by how many, why; from the command line and over HTTP.

Usage: stock_ledger.py BUILD
"""
import os
import signal

import harness  # noqa: F401
from clients.demo_shop import after_adoption, open_sale
from demo_cluster import DEMO, ctl, demo, rows
from processes import wait, wait_until


def http(path, body=None, key=None):
    """As an administrator. Returns status and body."""
    answer = DEMO.expect(None, "GET" if body is None else "POST", path, body, who="admin", key=key, listener="admin")
    return answer.status, answer.json


def brief(changes):
    return [(c["kind"], c["change"], c["received"], c["reason"]) for c in changes]


def change_stock():
    ctl("sku", "put", "mug")
    ctl("sku", "adjust", "mug", 10, "--reason", "first delivery")
    ctl("sku", "adjust", "mug", 20, "--reason", "delivery")
    open_sale("s", "--offer", "mug=900,max=9")
    order = ctl("order", "place", "s", "--user", "ann", "--line", "mug=6")
    ctl("order", "pay", order["order_id"])
    ctl("order", "place", "s", "--user", "bob", "--line", "mug=3", "--reference", "cart 7")
    # 30 units, 6 sold, 3 reserved. 4 of those sold have left; one is missing.
    counted = ctl("sku", "count", "mug", 25, "--unshipped", 2, "--reason", "shelf 3")
    assert (counted["available"], counted["reserved"], counted["sold"]) == (20, 3, 6), counted
    assert "--unshipped" in ctl("sku", "count", "mug", 8, status=4)
    assert "only 6 units of mug are sold" in ctl("sku", "count", "mug", 25, "--unshipped", 7, status=4)
    status, problem = http("/v1/skus/mug/count", {"counted": 25, "unshipped": 7}, "k1")
    assert (status, problem["field"]) == (400, "unshipped") and "Only 6 units" in problem["detail"], problem
    for path, body, says in (("count", {"counted": 4, "unshipped": 2}, "If 21 units are lost"),  # 5 are promised
                             ("write-off", {"units": 30}, "only 29 units"),
                             ("adjustments", {"delta": -21}, "Only 20 units are available")):
        status, problem = http("/v1/skus/mug/" + path, body, "few-" + path)
        assert (status, problem["code"]) == (409, "INSUFFICIENT_STOCK") and says in problem["detail"], problem
        assert http("/v1/skus/mug/" + path, body, "few-" + path) == (status, problem)
    assert "sku write-off mug 21" in ctl("sku", "count", "mug", 4, "--unshipped", 2, status=4)
    assert http("/v1/skus/mug/count", {"counted": 25, "unshipped": 2}, "k2") == (
        201, {"sku": "mug", "counted": 25, "change": 0, "reason": ""})


EXPECTED = [("count", 0, 29, ""), ("count", -1, 29, "shelf 3"), ("adjustment", 20, 30, "delivery"),
            ("adjustment", 10, 10, "first delivery")]


def read_ledger():
    changes = ctl("sku", "changes", "mug")  # at once, whether PostgreSQL has them yet or not
    assert brief(changes) == EXPECTED, changes
    assert changes[0]["by"] == "admin" and changes[1]["by"] == "local", changes
    status, page = http("/v1/skus/mug/changes?limit=2")
    assert status == 200 and brief(page["items"]) == EXPECTED[:2], page
    status, page = http("/v1/skus/mug/changes?limit=3&cursor=" + page["next_cursor"])
    assert brief(page["items"]) == EXPECTED[2:] and "next_cursor" not in page, page
    assert http("/v1/skus/none/changes")[0] == 404
    wait("PostgreSQL has the changes", lambda: len(rows("SELECT 1 FROM holdfast.stock_changes")) >= 4, every_s=0.1)
    assert brief(ctl("sku", "changes", "mug")) == EXPECTED  # now all from there
    assert rows("SELECT payload ->> 'change' FROM holdfast.outbox WHERE type = 'stock.changed' ORDER BY sequence") == [
        "10", "20", "-1", "0"]
    ctl("audit")


def write_off():
    """Units that orders hold are gone: who is hit, and how the gap is closed."""
    order = {o["user_id"]: o["order_id"] for o in ctl("order", "list")}
    ctl("order", "pay", ctl("order", "place", "s", "--user", "cid", "--line", "mug=4")["order_id"])  # 16 are free now
    assert http("/v1/skus/mug/missing") == (200, {"items": []})
    status, done = http("/v1/skus/mug/write-off", {"units": 24, "reason": "pallet"}, "w1")
    assert (status, done["missing"], done["more_orders"]) == (201, 8, False), done
    hit = [(o["user_id"], o["status"], o["units"], o["missing"]) for o in done["orders"]]
    assert hit == [("bob", "pending_payment", 3, 3), ("cid", "paid", 4, 4), ("ann", "paid", 6, 1)], hit
    assert [o.get("reference") for o in done["orders"]] == ["cart 7", None, None], done
    first = ctl("sku", "missing", "mug")[0]
    assert (first["order_id"], first["reference"]) == (order["bob"], "cart 7"), first
    assert http("/v1/skus/mug/write-off", {"units": 24, "reason": "pallet"}, "w1")[1]["missing"] == 8  # once
    status, page = http("/v1/skus/mug/missing?limit=2")
    assert [o["user_id"] for o in page["items"]] == ["bob", "cid"], page
    status, page = http("/v1/skus/mug/missing?limit=2&cursor=" + page["next_cursor"])
    assert [(o["user_id"], o["missing"]) for o in page["items"]] == [("ann", 1)] and "next_cursor" not in page, page
    sku = ctl("sku", "get", "mug")
    assert (sku["available"], sku["received"], sku["missing"]) == (0, 5, 8), sku
    ctl("audit")
    ctl("order", "cancel", order["bob"])
    assert [o["missing"] for o in ctl("sku", "missing", "mug")] == [4, 1]
    ctl("order", "refund", order["ann"], "--line", "mug=1", "--reason", "never came")
    assert [o["user_id"] for o in ctl("sku", "missing", "mug")] == ["cid"]
    ctl("sku", "adjust", "mug", 10, "--reason", "delivery 2")
    sku = ctl("sku", "get", "mug")
    assert (sku["available"], sku["received"], sku["missing"]) == (6, 15, 0), sku
    ctl("order", "refund", order["ann"], "--line", "mug=2", "--reason", "broken")  # these were there
    last = ctl("sku", "changes", "mug")[0]
    assert (last["kind"], last["change"], last["order"], last["reason"]) == ("refund", -2, order["ann"], "broken"), last
    assert last["by"] == ctl("sku", "changes", "mug")[1]["by"] != "ctl", last
    lost = ctl("sku", "write-off", "mug", 1)
    assert (lost["missing"], lost["orders"]) == (0, []), lost
    assert "The SKU has only" in ctl("sku", "write-off", "mug", 1000, status=4)
    ctl("audit")


def wait_told(wanted):
    query = "SELECT type FROM holdfast.outbox WHERE aggregateid = 'cup' AND type <> 'stock.changed' ORDER BY sequence"
    assert wait_until(lambda: rows(query) == wanted, every_s=0.2), rows(query)


def events():
    """Told at once when it gets worse, and when it has been better for ten seconds."""
    ctl("sku", "put", "cup", "--low", 2)
    ctl("sku", "adjust", "cup", 5)
    wait_told(["stock.available"])
    ctl("sku", "adjust", "cup", -3)
    wait_told(["stock.available", "stock.low"])
    ctl("sku", "adjust", "cup", -2)
    ctl("sku", "adjust", "cup", 1)
    wait_told(["stock.available", "stock.low", "stock.sold_out"])
    assert http("/v1/skus/cup")[1]["low_units"] == 2
    ctl("audit")


def adopt():
    """A restored backup takes the database over: changes that it does not know are set aside."""
    last = int(rows("SELECT max(sequence) FROM holdfast.stock_changes")[0])
    said = after_adoption(last - 1, "events > 0", "SELECT count(*) FROM holdfast.stock_changes",
                          "SELECT content ->> 'change' FROM holdfast.set_aside WHERE kind = 'stock_change'")
    assert said == ["t", "3", "0"], said


def without_postgres():
    with open(rows("SHOW data_directory")[0] + "/postmaster.pid") as file:
        os.kill(int(file.readline()), signal.SIGINT)
    wait("the ledger cannot be read", lambda: http("/v1/skus/mug/changes")[0] != 200, every_s=0.2)
    answer = http("/v1/skus/mug/changes")
    assert (answer[0], answer[1]["code"]) == (503, "ARCHIVE_AWAY"), answer
    ctl("sku", "adjust", "mug", 1)  # the stock itself needs no PostgreSQL


def main():
    with demo("--nodes", 1):
        change_stock()
        read_ledger()
        adopt()
        write_off()
        events()
        without_postgres()
        print("ok")


if __name__ == "__main__":
    main()
