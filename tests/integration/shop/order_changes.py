#!/usr/bin/env python3
"""Orders that change after they were placed, over HTTP and from the command line, to PostgreSQL.

Usage: order_changes.py BUILD [NAME …]      Each test builds on what the earlier ones left.
"""

import harness
from clients.demo_shop import after_adoption, audit, http, open_sale, sell
from demo_cluster import DEMO, ctl, demo, rows


def order(user, **lines):
    placed = http("POST", "/v1/orders", {"sale_id": "spring", "user_id": user,
                                         "lines": [{"sku": s, "quantity": q} for s, q in lines.items()]},
                  key="place-" + user.replace(" ", "_"), status=201)
    ctl("order", "pay", placed["order_id"])
    return placed["order_id"]


def test_refund():
    ann = order("ann", shirt=2, cap=1)
    path = f"/v1/orders/{ann}"
    shirt = {"lines": [{"sku": "shirt", "quantity": 1}], "restock": True, "reason": "too small"}
    assert http("POST", path + "/refund", shirt, status=400)["code"] == "IDEMPOTENCY_KEY_MISSING"
    first = http("POST", path + "/refund", shirt, key="back-1")
    assert (first["status"], first["refunded_now"], first["refunded_amount"]) == ("paid", 1000, 1000), first
    assert http("POST", path + "/refund", shirt, key="back-1") == first
    assert http("GET", "/v1/skus/shirt")["sold"] == 1
    # More than is left, and what contradicts itself.
    too_many = http("POST", path + "/refund", {"lines": [{"sku": "shirt", "quantity": 2}]}, key="back-2", status=409)
    assert (too_many["code"], too_many["line"], too_many["quantity"]) == ("REFUND_TOO_LARGE", 1, 1), too_many
    too_much = http("POST", path + "/refund", {"amount": 1301}, key="back-3", status=409)
    assert (too_much["code"], too_much["amount"], too_much["currency"]) == ("REFUND_TOO_LARGE", 1300, "EUR"), too_much
    assert http("POST", path + "/refund", {"amount": 1, "restock": True}, key="back-5", status=400)["field"] == "/restock"
    assert http("POST", path + "/refund", {"amount": 0}, key="back-6", status=400)["field"] == "/amount"
    # From the command line, a little money; then PostgreSQL has it all.
    assert ctl("order", "refund", ann, "--amount", "100", "--reason", "scratched")["amount"] == 100
    audit()
    assert rows(f"SELECT status, refunded_amount, reason FROM holdfast.orders WHERE id = holdfast.order_id('{ann}')") == \
        ["paid|1100|scratched"]
    assert rows(f"SELECT sku, refunded FROM holdfast.order_lines WHERE order_id = holdfast.order_id('{ann}') ORDER BY line") == \
        ["shirt|1", "cap|0"]
    refunds = "SELECT payload ->> 'refunded_now', payload ->> 'refunded_amount' FROM holdfast.outbox" \
              " WHERE type LIKE 'order.%refunded' ORDER BY sequence"
    assert rows(refunds) == ["1000|1000", "100|1100"]
    http("PATCH", path, {"reference": "R-1"})  # an event that tells nothing of refunds
    rest = http("POST", path + "/refund", {})
    assert (rest["status"], rest["refunded_now"], rest["refunded_amount"]) == ("refunded", 1200, 2300), rest
    got = http("GET", path)
    assert got["refunded_amount"] == got["amount"] and [x["refunded"] for x in got["lines"]] == [2, 1], got
    audit()


def test_adopt():
    """A restored backup takes the database over: what was refunded after it is paid again."""
    ann = http("GET", "/v1/orders?user_id=ann")["items"][0]["order_id"]
    for kind in ("order.partially_refunded", "order.updated"):
        last = int(rows(f"SELECT max(sequence) FROM holdfast.outbox WHERE type = '{kind}'")[0])
        said = after_adoption(
            last, "changed_orders",
            f"SELECT status, refunded_amount, reason FROM holdfast.orders WHERE id = holdfast.order_id('{ann}')",
            f"SELECT refunded FROM holdfast.order_lines WHERE order_id = holdfast.order_id('{ann}') ORDER BY line")
        assert said == ["1", "paid|1100|scratched", "1", "0"], (kind, said)


def test_unpaid():
    """An answer is lost; the refusal of the next request leads to the order. Then it is replaced, and a part taken back."""
    body = {"sale_id": "spring", "user_id": "bob", "lines": [{"sku": "cap", "quantity": 3}]}
    placed = http("POST", "/v1/orders", body, key="lost", status=201)
    refused = http("POST", "/v1/orders", body, key="again", status=409)
    assert (refused["code"], refused["order_id"], refused["pay_by"]) == \
        ("ORDER_LIMIT_REACHED", placed["order_id"], placed["pay_by"]), refused
    assert (refused["limit"], refused["orders_left"], "units_left" in refused) == (1, 0, False), refused
    path = f"/v1/orders/{placed['order_id']}"
    lines = [{"sku": "shirt", "quantity": 1}, {"sku": "cap", "quantity": 2}]
    answer = DEMO.expect(201, "POST", path + "/replace", {"lines": lines}, who="admin", key="instead", listener="admin")
    new, witness = answer.json, answer.headers["holdfast-stock"]
    assert (new["replaces"], new["status"], new["amount"]) == (placed["order_id"], "pending_payment", 1600), new
    sku = http("GET", f"/v1/skus/{lines[0]['sku']}")
    assert witness == f"{sku['available']}/{sku['reserved']}/{sku['sold']}", witness
    assert http("POST", path + "/replace", {"lines": lines}, key="instead", status=201) == new
    old = http("GET", path)
    assert (old["status"], old["replaced_by"], "replaces" in old) == ("cancelled", new["order_id"], False), old
    assert http("GET", f"/v1/orders/{new['order_id']}")["replaces"] == placed["order_id"]
    assert ctl("order", "get", new["order_id"])["replaces"] == placed["order_id"]
    late = http("POST", path + "/cancel", {"lines": lines[:1]}, key="late", status=409)
    assert (late["order_status"], late["replaced_by"]) == ("cancelled", new["order_id"]), late
    path = f"/v1/orders/{new['order_id']}"
    rest = http("POST", path + "/cancel", {"lines": [{"sku": "shirt", "quantity": 1}]})
    assert (rest["replaces"], rest["amount"], rest["pay_by"]) == (new["order_id"], 600, new["pay_by"]), rest
    assert ctl("order", "cancel", rest["order_id"], "--line", "cap=2")["status"] == "cancelled"
    audit()
    chain = [placed["order_id"], new["order_id"], rest["order_id"]]
    links = ["|" + chain[1], chain[0] + "|" + chain[2], chain[1] + "|"]
    assert rows("SELECT holdfast.order_id_text(replaces), holdfast.order_id_text(replaced_by) FROM holdfast.orders"
                " WHERE user_id = 'bob' ORDER BY id") == links
    assert rows("SELECT DISTINCT ON (aggregateid) payload ->> 'replaces', payload ->> 'replaced_by' FROM holdfast.outbox"
                " WHERE payload ->> 'user' = 'bob' ORDER BY aggregateid, sequence DESC") == links
    again = http("POST", "/v1/orders", body, key="third", status=201)
    assert ctl("order", "replace", again["order_id"], "--line", "sticker=2")["status"] == "paid"  # it is free
    audit()


def test_details():
    """More time to pay, and the shop's own name for an order: changed, found, restored and erased."""
    body = {"sale_id": "spring", "user_id": "cara", "lines": [{"sku": "shirt", "quantity": 1}], "reference": "cart/17 ü"}
    placed = http("POST", "/v1/orders", body, key="cara", status=201)
    path = f"/v1/orders/{placed['order_id']}"
    assert http("POST", path + "/extend", {"extend_ms": 60000}, status=400)["code"] == "IDEMPOTENCY_KEY_MISSING"
    extended = http("POST", path + "/extend", {"extend_ms": 60000}, key="longer")
    assert extended["pay_by"] > placed["pay_by"]
    assert http("POST", path + "/extend", {"extend_ms": 60000}, key="longer") == extended
    refused = http("POST", path + "/extend", {"pay_by": placed["pay_by"]}, status=409)
    assert (refused["code"], refused["pay_by"]) == ("ORDER_NOT_EXTENDABLE", extended["pay_by"]), refused
    assert ctl("order", "extend", placed["order_id"], "--for", "1h")["pay_by"] > extended["pay_by"]
    assert http("POST", "/v1/orders", body, key="cara", status=201) == placed  # as it was answered
    dearer = http("POST", path + "/replace", {"lines": [{"sku": "shirt", "quantity": 1}, {"sku": "cap", "quantity": 1}],
                                              "amount_max": 1299}, key="dearer", status=409)
    assert (dearer["code"], dearer["amount"], dearer["currency"]) == ("PRICE_CHANGED", 1300, "EUR"), dearer
    audit()
    before = int(rows("SELECT max(sequence) FROM holdfast.outbox")[0])
    assert http("PATCH", path, {"reference": "R'1"})["reference"] == "R'1"
    got = http("GET", path)
    assert got["reference"] == "R'1"
    assert http("GET", "/v1/orders?reference=R%271")["items"] == [got]
    assert http("GET", "/v1/orders?reference=cart%2F17%20%C3%BC")["items"] == []
    assert [o["order_id"] for o in ctl("order", "list", "--reference", "R'1")] == [placed["order_id"]]
    too_many = http("POST", path + "/cancel", {"lines": [{"sku": "shirt", "quantity": 2}]}, status=409)
    assert too_many["code"] == "CANCEL_TOO_LARGE" and "only 1 unit " in too_many["detail"], too_many
    audit()
    order_row = "SELECT to_char(pay_by AT TIME ZONE 'UTC', 'YYYY-MM-DD\"T\"HH24:MI:SS.MS\"Z\"'), reference" \
                f" FROM holdfast.orders WHERE id = holdfast.order_id('{placed['order_id']}')"
    assert rows(order_row) == [f"{got['pay_by']}|R'1"]
    payloads = "SELECT payload ->> 'pay_by', payload ->> 'reference' FROM holdfast.outbox" \
               f" WHERE aggregateid = '{placed['order_id']}' ORDER BY sequence"
    assert rows(payloads) == [f"{placed['pay_by']}|cart/17 ü", f"{extended['pay_by']}|cart/17 ü",
                              f"{got['pay_by']}|cart/17 ü", f"{got['pay_by']}|R'1"]
    cluster = "(SELECT cluster_id FROM holdfast.cluster)"
    said = after_adoption(before, "changed_orders", order_row)
    assert said == ["1", f"{got['pay_by']}|cart/17 ü"], said
    said = rows(f"""BEGIN;
        SELECT orders, events FROM holdfast.erase_user('cara', {cluster}, {got['changed_index']});
        SELECT count(reference) FROM holdfast.orders WHERE id = holdfast.order_id('{placed['order_id']}');
        SELECT count(payload -> 'reference') FROM holdfast.outbox WHERE aggregateid = '{placed['order_id']}'; ROLLBACK""")
    assert said == ["1|4", "0", "0"], said


def test_note():
    """Told by the buyer's page, changed by the shop, kept by the order that comes next, erased with the person's data."""
    line = [{"sku": "sticker", "quantity": 1}]
    body = {"sale_id": "spring", "user_id": "nora", "lines": line, "note": " für Oma "}
    placed = http("POST", "/v1/orders", body, key="noted", status=201)
    assert placed["note"] == "für Oma" and http("POST", "/v1/orders", body, key="noted", status=201) == placed
    wrong = http("POST", "/v1/orders", {**body, "note": "two\nlines"}, key="lines", status=400)
    assert wrong["field"] == "/note" and "a line break" in wrong["detail"], wrong
    assert http("POST", "/v1/orders", {**body, "note": 121 * "x"}, key="long", status=400)["field"] == "/note"
    first = placed["order_id"]
    assert http("GET", f"/v1/orders/{first}")["note"] == "für Oma"
    pasted = " \u202a+49 170 1\u202c\u00a0\r\n" + 120 * " "
    assert http("PATCH", f"/v1/orders/{first}", {"note": pasted})["note"] == "+49 170 1"
    assert http("PATCH", f"/v1/orders/{first}", {"note": "ring twice", "reference": "R-1"})["note"] == "ring twice"
    assert ctl("order", "set", first, "--note", " it's for Oma\n")["order_id"] == first
    seen = ctl("order", "get", first)
    assert (seen["note"], seen["reference"]) == ("it's for Oma", "R-1"), seen
    assert "note" not in http("PATCH", f"/v1/orders/{first}", {"note": None})
    assert "note" not in http("GET", f"/v1/orders/{first}")
    http("PATCH", f"/v1/orders/{first}", {"note": "last"})
    http("PATCH", f"/v1/orders/{first}", {}, status=400)
    audit()
    assert rows(f"SELECT note, reference FROM holdfast.orders WHERE id = holdfast.order_id('{first}')") == ["last|R-1"]
    assert rows("SELECT payload ->> 'note' FROM holdfast.outbox WHERE payload ->> 'user' = 'nora' AND payload ? 'note'"
                " ORDER BY sequence")[-1] == "last"


def test_plus():
    """Forms send a blank in a query as a plus; it is a plus where an order has it so."""
    def find(query):
        return [o["reference"] for o in http("GET", "/v1/orders?limit=1&reference=" + query)["items"]]

    path = "/v1/orders/" + order("dora", cap=1)
    http("PATCH", path, {"reference": "R+1 Müller/1"})
    for query in ("R%2B1+M%C3%BCller%2F1", "R%2B1%20M%C3%BCller/1"):
        assert find(query) == ["R+1 Müller/1"], query
        assert find(query + "&status=refunded") == [], query
    for query in ("R+1+M%C3%BCller%2F1", "R%2B1%2BM%C3%BCller%2F1", "+R%2B1+M%C3%BCller%2F1"):
        assert find(query) == [], query
    http("PATCH", path, {"reference": "R+1+2"})
    assert find("R+1+2") == find("R%2B1%2B2") == ["R+1+2"]


def test_repeated():
    """The same lines in another sequence are the same order. Whoever wants more is told how much is left."""
    open_sale("few", "--offer", "cap=300", "--offer", "shirt=1000", "--units-per-user", "3", "--orders-per-user", "9")
    lines = [{"sku": "shirt", "quantity": 1}, {"sku": "cap", "quantity": 1}]
    body = {"sale_id": "few", "user_id": "emil", "lines": lines}
    placed = http("POST", "/v1/orders", body, key="cart", status=201)
    again = http("POST", "/v1/orders", {**body, "lines": lines[::-1]}, key="cart", status=201)
    assert again == {**placed, "lines": placed["lines"][::-1]}, again
    refused = http("POST", "/v1/orders", body, key="more", status=409)
    assert (refused["code"], refused["limit"], refused["units_left"], refused["order_id"]) == \
        ("ORDER_LIMIT_REACHED", 3, 1, placed["order_id"]), refused
    assert "can order 1 more" in refused["detail"], refused


def test_plus_in_ids():
    """The same for users and sales, as long as nobody has the id with the plus."""
    def find(query):
        return [o["order_id"] for o in http("GET", "/v1/orders?" + query)["items"]]

    def state(query):
        return http("GET", "/v1/sales/spring/me?user_id=" + query)["state"]

    blank = order("Ann Lee", cap=1)
    open_sale("spring two", "--offer", "cap=300")
    assert find("user_id=Ann+Lee") == find("user_id=Ann%20Lee&sale_id=spring") == [blank]
    assert find("user_id=Ann%2BLee") == find("user_id=Ann+Lee&sale_id=spring+two") == []
    assert (state("Ann+Lee"), state("Ann%20Lee"), state("Ann%2BLee")) == ("paid", "paid", "open")
    http("POST", "/v1/sales/spring/eligibilities", {"user_id": "Ann+Lee"}, status=201)
    assert state("Ann+Lee") == "open"
    plus = order("Ann+Lee", cap=1)
    assert find("user_id=Ann+Lee") == [plus] and find("user_id=Ann%20Lee") == [blank]


if __name__ == "__main__":
    with demo():
        sell()
        harness.run_tests(globals())
