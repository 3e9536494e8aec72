#!/usr/bin/env python3
"""Ids as shops have them, from the command line and over HTTP to PostgreSQL: blanks, slashes, quotes, umlauts, Chinese.

Usage: ids.py BUILD
"""
import json
import shlex
import urllib.parse

import harness  # noqa: F401
from clients.demo_shop import after_adoption, audit, open_sale
from demo_cluster import DEMO, ctl, demo, rows

SKU, SALE = "GTIN 400/blue=red, 5%", "rush 50%/a"
USERS = ["o'neil@müller.example", '李 "小" <b>龙</b>', "'; DROP TABLE x; --", "=1+1"]


def get(path, **query):
    """As a back end."""
    return DEMO.expect(200, "GET", f"{path}?{urllib.parse.urlencode(query, quote_via=urllib.parse.quote)}", who="backend").json


def hint(said, behind):
    """What a shell makes of the last words of a command that was printed to be copied."""
    return shlex.split(said.split("\ntry: ")[-1].split(behind, 1)[1])


def sell():
    ctl("sku", "put", SKU)
    ctl("sku", "adjust", SKU, "+10")
    assert hint(ctl("sku", "adjust", SKU, "-11", status=4), "write-off") == [SKU, "11"]
    open_sale(SALE, "--offer", SKU + "=900,max=3")
    for user in USERS:
        assert hint(ctl("user", "erase", user, status=2), "--confirm") == [user]
        ctl("eligibility", "grant", SALE, user)
        ctl("order", "place", SALE, "--user", user, "--line", SKU + "=2")
    ctl("eligibility", "revoke", SALE, USERS[0])


def check():
    assert get("/v1/skus/" + urllib.parse.quote(SKU, safe=""))["reserved"] == 2 * len(USERS)
    assert get("/v1/sales/" + urllib.parse.quote(SALE, safe=""))["offers"][0]["units_per_order_max"] == 3
    for user in USERS:
        orders = get("/v1/orders", user_id=user, sale_id=SALE)["items"]
        assert [(o["user_id"], o["lines"][0]["sku"]) for o in orders] == [(user, SKU)], orders
    page = get("/v1/orders", sale_id=SALE, limit=1)
    assert page["next_cursor"], page
    audit()
    assert sorted(rows("SELECT user_id FROM holdfast.orders")) == sorted(USERS)
    payloads = [json.loads(row) for row in rows("SELECT payload FROM holdfast.outbox WHERE type = 'order.placed'")]
    assert sorted(p["user"] for p in payloads) == sorted(USERS), payloads
    # SALE/USER has one slash, whatever is in the ids.
    names = rows("SELECT DISTINCT aggregateid FROM holdfast.outbox WHERE aggregatetype = 'eligibility'")
    assert sorted(tuple(map(urllib.parse.unquote, name.split("/"))) for name in names) == sorted((SALE, u) for u in USERS), names


def adopt():
    """A restored backup takes the database over: the right that was revoked after the backup is there again."""
    granted = f"FROM holdfast.eligibilities WHERE sale_id = '{SALE}' AND NOT granted"
    revoked = int(rows(f"SELECT sequence {granted}")[0])
    said = after_adoption(revoked - 1, "eligibilities", f"SELECT count(*) {granted}",
                          "SELECT count(*) FROM holdfast.eligibilities")
    assert said == ["1", "0", str(len(USERS))], said


def main():
    with demo():
        sell()
        check()
        adopt()


if __name__ == "__main__":
    main()
