#!/usr/bin/env python3
"""Lookups and counts of many SKUs in one request.

Usage: stock_batches.py BUILD [TEST …]
"""
import concurrent.futures
import itertools

import harness
from cluster import Cluster

KEYS = map("key-{}".format, itertools.count())
LOOKUPS, COUNTS = "/v1/stock/lookups", "/v1/stock/counts"


def look_up(stage, *skus, query=""):
    return stage.expect(200, "POST", LOOKUPS + query, {"skus": skus}, who="backend").json["items"]


def count(stage, *counts):
    results = stage.expect(200, "POST", COUNTS, {"counts": counts}, who="warehouse", listener="admin").json["results"]
    assert [(r["key"], r["sku"]) for r in results] == [(c["key"], c["sku"]) for c in counts]
    return results


def item(sku, counted, **more):
    return {"key": next(KEYS), "sku": sku, "counted": counted, **more}


def outcomes(results):
    return [(r["status"], r["problem"]["code"] if "problem" in r else r["change"]) for r in results]


def put_sku(stage, sku, body):
    stage.expect(201, "PUT", f"/v1/skus/{sku}", body, who="admin", listener="admin", headers={"If-None-Match": "*"})


def open_sale(stage, skus, units):
    for sku in skus:
        stage.put_sku(sku, units)
    stage.put_sale(skus[0], skus)


def sell(stage, skus, orders):
    """Each order has one unit of every SKU."""
    body = {"sale_id": skus[0], "user_id": "ann", "lines": [{"sku": sku, "quantity": 1} for sku in skus]}
    for _ in range(orders):
        order = stage.expect(201, "POST", "/v1/orders", body, who="backend", key=next(KEYS)).json
        assert stage.pay(order["order_id"], next(KEYS), order["amount"]).status == 200


def test_lookup(stage):
    stage.put_sku("cup", 7)
    put_sku(stage, "pair", {"parts": [{"sku": "cup", "quantity": 2}]})
    cup, pair = (stage.expect(200, "GET", f"/v1/skus/{sku}", who="backend") for sku in ("cup", "pair"))
    for query in ("", "?consistency=strong", "?min_index=" + pair.headers["holdfast-log-index"]):
        items = look_up(stage, "größe/1", "pair", "cup", "pair", "none", query=query)
        assert items[1:4] == [pair.json, cup.json, pair.json] and items[1]["available"] == 3
        assert [(i["id"], i["problem"]["code"], len(i)) for i in items[::4]] == [("größe/1", "NOT_FOUND", 2),
                                                                                 ("none", "NOT_FOUND", 2)]
    assert look_up(stage, "none", query="?consistency=local")[0]["problem"]["status"] == 404
    stage.expect(400, "POST", LOOKUPS + "?consistency=weak", {"skus": ["cup"]}, who="backend")


def test_lookup_is_not_logged_as_a_change(stage):
    stage.expect(200, "POST", LOOKUPS, {"skus": ["none"]}, who="warehouse")
    put_sku(stage, "logged", {})
    stage.gateway.wait_for("changed by=.*/v1/skus/logged")
    assert not [line for line in stage.gateway.lines if "changed by=" in line and LOOKUPS in line]


def test_permissions_are_those_of_one_sku(stage):
    stage.put_sku("guarded", 1)
    for who, listener in itertools.product([None, "user:ann", *stage.keys], ("public", "admin")):
        caller = {"who": who, "listener": listener}
        one = stage.call("GET", "/v1/skus/guarded", **caller).status
        stage.expect(one, "POST", LOOKUPS, {"skus": ["guarded"]}, **caller)
        one = stage.call("POST", "/v1/skus/guarded/count", {"counted": 1}, key=next(KEYS), **caller).status
        stage.expect(200 if one == 201 else one, "POST", COUNTS, {"counts": [item("guarded", 1)]}, **caller)


def test_orders_between_lookup_and_count(stage):
    skus = ["red", "blue"]
    open_sale(stage, skus, 10)
    sell(stage, skus, 3)  # Two orders are shipped, and one blue unit is lost.
    counts = [item(i["id"], units, unshipped=1, sold=i["sold"]) for i, units in zip(look_up(stage, *skus), (8, 7))]
    sell(stage, skus, 6)
    first = count(stage, *counts)
    assert outcomes(first) == [(201, 0), (201, -1)]
    assert [i["available"] for i in look_up(stage, *skus)] == [1, 0]

    stage.expect(201, "POST", "/v1/skus/blue/adjustments", {"delta": 5}, who="admin", listener="admin", key=next(KEYS))
    sell(stage, skus, 1)
    assert count(stage, *counts) == [{**result, "replayed": True} for result in first]
    single = stage.expect(201, "POST", "/v1/skus/blue/count", {"counted": 7, "unshipped": 1, "sold": 3}, who="warehouse",
                          listener="admin", key=counts[1]["key"])
    assert single.json["change"] == -1
    assert outcomes(count(stage, {**counts[0], "counted": 9})) == [(422, "IDEMPOTENCY_KEY_REUSED")]
    assert [i["available"] for i in look_up(stage, *skus)] == [0, 4]


def test_write_off_between_lookup_and_count(stage):
    skus = ["whole", "broken"]
    open_sale(stage, skus, 10)
    counts = [item(i["id"], 11, unshipped=0, sold=i["sold"], received=i["received"], version=i["version"])
              for i in look_up(stage, *skus)]
    sell(stage, skus, 1)
    CLUSTER.ctl("sku", "write-off", "broken", 4, "--reason", "dropped")
    for _ in range(2):
        assert outcomes(count(stage, *counts)) == [(201, 1), (412, "STALE_VERSION")]
    assert [i["available"] for i in look_up(stage, *skus)] == [10, 5]


def test_steady_sales(stage):
    skus = ["left", "right"]
    open_sale(stage, skus, 30)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        selling = pool.submit(sell, stage, skus, 30)
        while not selling.done():
            (_, sold), = {(i["reserved"], i["sold"]) for i in look_up(stage, *skus * 50)}  # one log index
            assert outcomes(count(stage, *(item(sku, 30 - sold, unshipped=0, sold=sold) for sku in skus))) == [(201, 0)] * 2
        selling.result()


def test_each_count_has_its_own_result(stage):
    open_sale(stage, ["a", "b", "c", "d"], 5)
    put_sku(stage, "kit", {"parts": [{"sku": "a", "quantity": 1}]})
    sell(stage, ["a"], 2)
    invalid = [item("b", 5, unshipped=1, sold=0), item("c", 10 ** 12, unshipped=0, sold=1)]
    assert outcomes(count(stage, *invalid)) == [(400, "INVALID_REQUEST"), (409, "INSUFFICIENT_STOCK")]
    assert outcomes(count(stage, item("none", 1), item("kit", 1), *invalid, item("a", 1), item("d", 8))) == [
        (404, "NOT_FOUND"), (409, "SKU_HAS_PARTS"), (400, "INVALID_REQUEST"), (409, "INSUFFICIENT_STOCK"),
        (409, "INSUFFICIENT_STOCK"), (201, 3)]
    assert [i["received"] for i in look_up(stage, *"abcd")] == [5, 5, 5, 8]


def test_invalid_bodies_change_nothing(stage):
    def check(path, body, field, says=""):
        problem = stage.expect(400, "POST", path, body, who="admin", listener="admin").json
        assert problem["field"] == field and says in problem["detail"], problem

    stage.put_sku("kept", 5)
    good = item("kept", 9)
    for name, value in (("key", None), ("key", "a b"), ("key", ".."), ("sku", "kept"), ("sku", "x" * 65), ("counted", -1),
                        ("sold", None), ("reason", "x" * 121), ("colour", 1)):
        check(COUNTS, {"counts": [good, {**item("other", 1, unshipped=0, sold=0), name: value}]}, f"/counts/1/{name}")
    check(COUNTS, {"counts": [{**good, "received": 5}]}, "/counts/0/version")
    check(COUNTS, {"counts": [good, 7]}, "/counts/1")
    for counts in ([], [good, *(item(f"sku-{n}", 1) for n in range(1000))]):
        check(COUNTS, {"counts": counts}, "/counts", "1 to 1000 ")
    for skus in ([], ["kept"] * 101):
        check(LOOKUPS, {"skus": skus}, "/skus", "1 to 100 ")
    for sku in (7, None, "", " x", "x" * 65):
        check(LOOKUPS, {"skus": ["kept", sku]}, "/skus/1")
    assert look_up(stage, "kept")[0]["received"] == 5


def test_a_count_accepts_the_negative_total_of_its_lookup(stage):
    put_sku(stage, "early", {})
    stage.put_sale("early", ["early"], offers=[{"sku": "early", "unit_price": 250, "oversell_allowance": 1}])
    order = stage.place("early", "ann", next(KEYS), "early").json["order_id"]
    stage.pay(order, next(KEYS), 250)
    CLUSTER.ctl("order", "refund", order)
    (found,) = look_up(stage, "early", query="?consistency=strong")
    assert found["received"] == -1, found
    assert outcomes(count(stage, item("early", 4, received=-1, version=found["version"]))) == [(201, 5)]


def test_largest_requests(stage):
    """Every text has its maximum length, and JSON escapes triple most of them."""
    skus = ["ä" * 30 + f"{n:04}" for n in range(1000)]
    paths = [sku.replace("ä", "%C3%A4") for sku in skus]
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        list(pool.map(lambda path: put_sku(stage, path, {}), paths))
    counts = [item(sku, 10 ** 12 - n, unshipped=10 ** 12, sold=10 ** 12, reason="ä" * 60, key=f"{n:0128}")
              for n, sku in enumerate(skus)]
    assert outcomes(count(stage, *counts)) == [(201, c["counted"]) for c in counts]
    assert [i["available"] for i in look_up(stage, *skus[::10])] == [c["counted"] for c in counts[::10]]
    put_sku(stage, "k" * 64, {"title": "t" * 120, "parts": [{"sku": sku, "quantity": 1000} for sku in skus[:8]]})
    assert [len(i["parts"]) for i in look_up(stage, *["k" * 64] * 100)] == [8] * 100


if __name__ == "__main__":
    with Cluster(harness.build(), shop_key=True) as CLUSTER:
        harness.run_tests(globals(), CLUSTER.stage)
