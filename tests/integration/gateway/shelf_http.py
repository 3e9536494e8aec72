"""Shipments, counts of the units on hand and the floor over HTTP, at a real node with PostgreSQL.

    shelf_http.py BUILD [NAME …]
"""
import contextlib
import itertools
import json
import pathlib
import re
import socket
import urllib.parse
from typing import Any

import harness
from clients.shop_api import Shop, expect, lines
from clusters.persisting import cluster_with_postgres, wait_persisted
from gateway_harness import Answer
from processes import wait

BUYER = "secret-buyer"
PRICE = 987654
LARGE_CATALOGUE = 34000  # more SKUs than one page examines
KEYS = (f"shelf-{number}" for number in itertools.count())
Json = dict[str, Any]


class Warehouse:
    """A shop with the catalogue `shop`. It checks every response against openapi.json."""

    def __init__(self, cluster: Any) -> None:
        self.cluster = cluster
        self.shop = Shop(cluster.stage)
        self.call(201, "PUT", "/v1/sales/shop", {"catalogue": True, "currency": "EUR"}, "admin", If_None_Match="*")

    def send(self, method: str, path: str, body: Any = None, who: str = "warehouse", **headers: str) -> Answer:
        named = {name.replace("_", "-"): value for name, value in headers.items()}
        answer: Answer = self.cluster.stage.call(method, path, body, who=who, headers=named, listener="admin")
        self.shop.description.check(method, path, answer)
        return answer

    def call(self, status: int, method: str, path: str, body: Any = None, who: str = "warehouse", **headers: str) -> Any:
        answer = self.send(method, path, body, who, **headers)
        assert answer.status == status, (method, path, body, answer.status, answer.body)
        if who == "warehouse":
            assert b"secret" not in answer.body and str(PRICE).encode() not in answer.body, answer.body
        return answer.json

    def post(self, status: int, path: str, body: Any, who: str = "warehouse", **headers: str) -> Any:
        return self.call(status, "POST", path, body, who, **{"Idempotency_Key": next(KEYS), **headers})

    def create(self, sku: str, units: int = 0, **fields: Any) -> None:
        self.call(201, "PUT", path_of(sku), fields, If_None_Match="*")
        if units:
            self.receive(sku, units)

    def receive(self, sku: str, units: int) -> None:
        self.post(201, path_of(sku) + "/adjustments", {"delta": units})

    def write_off(self, sku: str, units: int) -> None:
        self.post(201, path_of(sku) + "/write-off", {"units": units}, "manager")

    def sku(self, sku: str) -> Any:
        return self.call(200, "GET", path_of(sku))

    def count(self, status: int, sku: str, **body: Any) -> Any:
        return self.post(status, path_of(sku) + "/count", body)

    def reserve(self, sale: str = "shop", **quantities: int) -> Any:
        priced = [{**line, "unit_price": PRICE} for line in lines(**quantities)]
        body = {"sale_id": sale, "user_id": BUYER, "lines": priced, "reference": "secret-cart", "note": "secret note"}
        return self.post(201, "/v1/orders", body, "shop")

    def confirm(self, order: Json) -> Any:
        body = {"payment_id": order["order_id"], "amount": order["amount"], "currency": "EUR"}
        return self.call(200, "POST", f"/v1/orders/{order['order_id']}/pay", body, "shop")

    def buy(self, **quantities: int) -> str:
        return str(self.confirm(self.reserve(**quantities))["order_id"])

    def change(self, status: int, order: str, action: str, who: str = "warehouse", **body: Any) -> Any:
        return self.post(status, f"/v1/orders/{order}/{action}", body, who)

    def pages(self, path: str, who: str = "warehouse") -> list[Json]:
        items: list[Json] = []
        cursor = ""
        while True:
            page = self.call(200, "GET", f"{path}&limit=2{cursor}", who=who)
            items += page["items"]
            if "next_cursor" not in page:
                return items
            cursor = "&cursor=" + urllib.parse.quote(page["next_cursor"], safe="")


def path_of(sku: str) -> str:
    return "/v1/skus/" + urllib.parse.quote(sku, safe="")


def test_ship_and_unship(w: Warehouse) -> None:
    w.create("mug", 5)
    w.create("tea", 5)
    order = w.buy(mug=3, tea=1)
    path = f"/v1/orders/{order}"
    part = {"lines": lines(mug=1)}
    for action in ("ship", "unship"):
        expect(w.call(400, "POST", f"{path}/{action}", part), code="IDEMPOTENCY_KEY_MISSING")
    for _ in range(2):
        shipped = w.post(200, path + "/ship", part, Idempotency_Key="parcel")
        assert shipped == {"order_id": order, "status": "paid", "shipped_now": 1, "remaining": 3}
    expect(w.sku("mug"), shipped=1, on_hand=4, sold=3, available=2)
    found = w.shop.order(order)
    assert [line.get("shipped") for line in found["lines"]] == [1, None] and found["exchanges_closed"]

    def refusal(action: str, **body: Any) -> str:
        problem = w.change(409, order, action, **body)
        expect(problem, code="SHIPMENT_TOO_LARGE")
        return str(problem["detail"])

    assert "has 2 unshipped units of mug" in refusal("ship", lines=lines(tea=1, mug=3))
    assert "has 1 shipped unit of mug" in refusal("unship", lines=lines(mug=2))
    expect(w.change(404, order, "ship", lines=lines(old=1)), line=1)
    w.post(412, path + "/ship", {}, If_Match=f'"{found["version"] - 1}"')
    expect(w.call(200, "POST", path + "/ship", If_Match=f'"{found["version"]}"'), shipped_now=3, remaining=0)
    assert "no units left to ship" in refusal("ship")
    expect(w.change(400, order, "unship", imported=True), field="/imported")
    expect(w.change(200, order, "unship", lines=lines(tea=1)), unshipped_now=1, remaining=1)
    expect(w.change(200, order, "unship"), unshipped_now=3, remaining=4)
    assert "no shipped units" in refusal("unship")
    expect(w.sku("mug"), shipped=0, on_hand=5)


def test_who_can_ship(w: Warehouse) -> None:
    w.create("role", 1)
    order = w.buy(role=1)
    for who in ("backend", "viewer", "payments", "finance", "manager", "operator", "user:" + BUYER):
        w.change(403, order, "ship", who)
        w.change(403, order, "unship", who)
    for who in ("shop", "warehouse", "support", "admin"):
        w.change(200, order, "ship", who)
        w.change(200, order, "unship", who)
    expect(w.shop.call(200, "POST", f"/v1/orders/{order}/ship"), shipped_now=1)  # on the public listener
    for path in ("/v1/skus/role", "/v1/skus?prefix=role", "/v1/skus/role/changes?shipments=true"):
        w.call(403, "GET", path, who="user:" + BUYER)


def test_longest_shipment(w: Warehouse) -> None:
    quantities = {f"{number:064}": 1 for number in range(100)}
    for sku in quantities:
        w.create(sku, 1)
    order = w.buy(**quantities)
    refusal = w.change(400, order, "ship", lines=lines(**quantities, mug=1))
    assert refusal["field"] == "/lines" and "100" in refusal["detail"], refusal
    expect(w.change(200, order, "ship", lines=lines(**quantities)), shipped_now=100, remaining=0)
    expect(w.change(200, order, "unship", lines=lines(**quantities)), unshipped_now=100, remaining=100)


def test_refusal_names_the_adjustment(w: Warehouse) -> None:
    saucer = "é/" * 21
    w.create("cup", 9)
    w.create("spoon", floor=-1)
    w.create(saucer, 1, floor=-9)
    w.create("set", parts=lines(cup=1, **{saucer: 2}))
    order = w.buy(cup=1, spoon=1, set=2)
    for sku, fields in (("spoon", {"line": 2, "part": None, "quantity": 1}), (saucer, {"line": 3, "part": 2, "quantity": 3})):
        refusal = w.post(409, f"/v1/orders/{order}/ship", {}, Idempotency_Key="set")
        expect(refusal, code="NOT_ON_HAND", sku=sku, **fields)
        body, path = refusal["detail"].partition(" send ")[2].partition(". If the stock")[0].split(" to POST ")
        w.post(201, path, json.loads(body))
    expect(w.post(200, f"/v1/orders/{order}/ship", {}, Idempotency_Key="set"), shipped_now=4)
    expect(w.sku(saucer), on_hand=0, shipped=4)


def test_unpaid_order_is_not_shipped(w: Warehouse) -> None:
    w.create("cod", 1)
    order = w.reserve(cod=1)["order_id"]
    refusal = w.change(409, order, "ship")
    expect(refusal, code="ORDER_NOT_SHIPPABLE", order_status="pending_payment")
    assert "Confirm it before you ship it" in refusal["detail"]
    assert "no shipped units" in w.change(409, order, "unship")["detail"]
    w.call(201, "PUT", "/v1/sales/brief", {"catalogue": True, "currency": "EUR", "payment_timeout_ms": 1}, "admin",
           If_None_Match="*")
    w.change(200, order, "cancel", "shop")
    order = w.reserve("brief", cod=1)["order_id"]
    wait("the cart expires", lambda: w.sku("cod")["available"] == 1)
    expect(w.change(409, order, "ship"), code="ORDER_NOT_SHIPPABLE", order_status="expired")
    expect(w.sku("cod"), on_hand=1, shipped=0)


def test_return_during_a_count(w: Warehouse) -> None:
    w.create("returned", 2)
    order = w.buy(returned=1)
    w.change(200, order, "ship")
    reading = w.send("GET", "/v1/skus/returned")
    version = {"stock_version": reading.json["stock_version"]}
    w.change(200, order, "refund", "shop", restock=True)
    w.buy(returned=1)
    dated = {"counted": 2, "unshipped": 0, "sold": 1}
    for form in ({"on_hand": 2}, {"counted": 2}, dated):
        assert "shelf has moved" in w.count(412, "returned", **form, **version)["detail"]
    for _ in range(2):
        w.post(412, "/v1/skus/returned/count", {"counted": 2, "unshipped": 0, **version}, If_Match=reading.headers["etag"],
               Idempotency_Key="by-etag")
    for form in ({"on_hand": 2}, {**dated, "received": 2, "version": 1}):
        batch = [{"key": next(KEYS), "sku": "returned", **form, **version}]
        expect(w.call(200, "POST", "/v1/stock/counts", {"counts": batch})["results"][0], status=412)
    current = w.sku("returned")
    expect(current, available=1, on_hand=2)
    w.buy(returned=1)  # Buyers cannot spoil a count.
    expect(w.count(201, "returned", on_hand=2, stock_version=current["stock_version"]), counted=2, change=0, missing=0)
    expect(w.count(201, "returned", counted=3, stock_version=current["stock_version"]), change=1, missing=None)


def test_count_keeps_an_owed_unit(w: Warehouse) -> None:
    w.create("owed", 1)
    order = w.buy(owed=1)
    w.write_off("owed", 1)
    expect(w.count(201, "owed", on_hand=0), change=0, missing=1)
    w.receive("owed", 1)
    expect(w.sku("owed"), available=0, missing=0, on_hand=1)
    w.change(200, order, "ship")


def test_low_count_in_a_batch(w: Warehouse) -> None:
    w.create("emptied", 10)
    w.create("total", 2)
    w.reserve(emptied=1)
    w.change(200, w.buy(total=1), "ship")
    batch = [{"key": "emptied", "sku": "emptied", "on_hand": 0}, {"key": "total", "sku": "total", "counted": 2}]
    emptied, total = w.call(200, "POST", "/v1/stock/counts", {"counts": batch})["results"]
    expect(emptied, status=201, change=-10, missing=1)
    expect(total, status=201, change=0, missing=None)  # The older form still states a total.
    expect(w.sku("emptied"), available=0, missing=1, on_hand=0)


def test_invalid_counts(w: Warehouse) -> None:
    w.create("invalid", 1)
    before = w.sku("invalid")
    cases: list[tuple[Json, str]] = [({"on_hand": 0, name: 0}, name) for name in ("counted", "unshipped", "sold")]
    cases += [({"on_hand": units}, "on_hand") for units in (-1, 10**12 + 1, "1")]
    cases += [({"on_hand": 0, "stock_version": version}, "stock_version") for version in (0, None, "1")]
    for body, field in [*cases, ({}, "counted")]:
        expect(w.count(400, "invalid", **body), field="/" + field)
        batch = [{"key": "invalid", "sku": "invalid", **body}]
        expect(w.call(400, "POST", "/v1/stock/counts", {"counts": batch}), field="/counts/0/" + field)
    assert w.sku("invalid") == before


def test_lost_parcel(w: Warehouse) -> None:
    w.create("lost", 2)
    first = w.buy(lost=1)
    w.buy(lost=1)
    w.change(200, first, "ship")
    w.write_off("lost", 1)
    w.change(200, first, "refund", "shop")
    expect(w.sku("lost"), missing=1, available=0, on_hand=0)
    w.receive("lost", 1)
    expect(w.sku("lost"), missing=0, available=0, on_hand=1)


def test_shipped_units_first(w: Warehouse) -> None:
    for action in ("refund", "exchange"):
        for shipped in (False, True):
            sku = f"{action}-{shipped}"
            w.create(sku, 2)
            order = w.buy(**{sku: 2})
            w.change(200, order, "ship", lines=lines(**{sku: 1}))
            w.change(200 if action == "refund" else 201, order, action, "shop", lines=lines(**{sku: 1}), restock=True,
                     shipped=shipped)
            expect(w.sku(sku), sold=1, shipped=0 if shipped else 1)


def test_confirmation_names_missing_units(w: Warehouse) -> None:
    w.create("gone", 3)
    covered, confirmed, reported = (w.reserve(gone=1) for _ in range(3))
    w.write_off("gone", 2)
    expect(w.confirm(covered), status="paid", missing=0)
    for _ in range(2):
        expect(w.confirm(confirmed), status="paid", missing=1)
    expect(w.shop.report("succeeded", "gone", order_id=reported["order_id"], amount=PRICE), outcome="paid", missing=1)
    expect(w.shop.report("succeeded", "twice", order_id=reported["order_id"], amount=PRICE), outcome="rejected", missing=None)


def test_floor(w: Warehouse) -> None:
    w.create("back", floor=-2)
    w.create("back-kit", parts=lines(back=1))
    cart = {"sale_id": "shop", "lines": lines(back=1)}
    w.shop.open_sale("drop", {"back": 1}, units=None)
    expect(w.post(409, "/v1/orders", {**cart, "sale_id": "drop"}, "user:ann", Holdfast_First_Try="1"), code="SOLD_OUT")
    for _ in range(2):
        expect(w.confirm(w.post(201, "/v1/orders", {**cart, "user_id": "ann"}, "shop", Holdfast_First_Try="1")), missing=0)
    expect(w.post(409, "/v1/orders", {**cart, "user_id": "ann"}, "shop"), code="SOLD_OUT", available=0)
    for sku in ("back", "back-kit"):
        whole = w.sku(sku)
        w.call(200, "PUT", path_of(sku), whole, If_Match="*")
        assert w.sku(sku) == whole
    w.call(200, "PUT", "/v1/skus/back", {"title": "Back"}, If_Match="*")
    expect(w.sku("back"), floor=-2, available=-2)
    w.call(200, "PUT", "/v1/skus/back", {"floor": 0}, If_Match="*")
    expect(w.sku("back"), floor=None)
    for floor in (10**9 + 1, -10**9 - 1):
        assert "1000000000" in w.call(400, "PUT", "/v1/skus/back", {"floor": floor}, If_Match="*")["detail"]
    expect(w.call(409, "PUT", "/v1/skus/back-kit", {"floor": 1}, If_Match="*"), code="SKU_HAS_PARTS")


def test_etag_after_a_shipment(w: Warehouse) -> None:
    w.create("tagged", 2)
    order = w.buy(tagged=1)
    path = "/v1/skus/tagged"
    before = w.send("GET", path)
    etag = before.headers["etag"]
    w.call(304, "GET", path, If_None_Match=etag)
    w.change(200, order, "ship")
    expect(w.call(200, "GET", path, If_None_Match=etag), on_hand=1)
    w.change(200, order, "unship")
    assert w.call(200, "GET", path, If_None_Match=etag)["stock_version"] > before.json["stock_version"]
    w.change(200, order, "ship")
    expect(w.post(201, path + "/count", {"counted": 1, "unshipped": 0}, If_Match=etag), change=0)
    w.call(200, "PUT", path, {**before.json, "title": "Tagged"}, If_Match=etag)
    expect(w.sku("tagged"), title="Tagged", shipped=1, on_hand=1)


def test_invalid_filters(w: Warehouse) -> None:
    for path in ("/v1/orders?sku=", "/v1/orders?sku=" + "x" * 65, "/v1/orders?unshipped=false", "/v1/skus?stock=",
                 "/v1/skus?stock=none", "/v1/skus?prefix=" + "x" * 65, "/v1/skus?prefix=%ff", "/v1/skus/old/changes?shipments=1"):
        expect(w.call(400, "GET", path), field="query:" + path.partition("?")[2].partition("=")[0])
    for query in ("", "?status=paid", "?sku=old&user_id=ann", "?unshipped=true&reference=a+b"):
        w.call(403, "GET", "/v1/orders" + query)


def test_order_filters(w: Warehouse) -> None:
    w.create("big pot", 9)
    w.create("pots", parts=lines(**{"big pot": 2}))
    unpaid = w.reserve(**{"big pot": 1})["order_id"]
    shipped, partly, kit = w.buy(**{"big pot": 1}), w.buy(**{"big pot": 2}), w.buy(pots=1)
    w.change(200, shipped, "ship")
    w.change(200, partly, "ship", lines=lines(**{"big pot": 1}))
    for who, schema in (("warehouse", "WarehouseOrder"), ("viewer", "Order")):
        holders = w.pages("/v1/orders?sku=big+pot", who)
        assert [order["order_id"] for order in holders] == [kit, partly, shipped, unpaid]
        for order in holders:
            w.shop.description.check_value({"$ref": "#/components/schemas/" + schema}, order, "")
    to_ship = w.pages("/v1/orders?sku=big%20pot&unshipped=true")
    assert [order["order_id"] for order in to_ship] == [kit, partly]
    assert to_ship[1]["lines"] == [{"sku": "big pot", "quantity": 2, "refunded": 0, "shipped": 1}]
    assert {order["order_id"] for order in w.pages("/v1/orders?unshipped=true")} & {kit, shipped, unpaid} == {kit}
    assert w.pages("/v1/orders?sku=big+pot", "user:stranger") == []
    own = w.call(200, "GET", "/v1/orders?sku=big+pot&limit=1", who="user:" + BUYER)
    assert own["next_cursor"].isalnum(), "a buyer's cursor must not contain the shop's figures"
    assert w.pages("/v1/orders?sku=big+pot", "user:" + BUYER)[0]["order_id"] == kit
    w.post(200, f"/v1/orders/{partly}/ship", {}, If_Match=f'"{to_ship[1]["version"]}"')


def test_sku_filters(w: Warehouse) -> None:
    for sku, units in (("f full", 9), ("f low", 1), ("f out", 0), ("f missing", 1), ("g+1", 0)):
        w.create(sku, units, low_units=2)
    w.reserve(**{"f missing": 1})
    w.write_off("f missing", 1)
    cases = {"prefix=f%20": {"f full", "f low", "f out", "f missing"}, "prefix=f+&stock=low": {"f low"}, "prefix=g+": {"g+1"},
             "prefix=f+&stock=sold_out": {"f out", "f missing"}, "prefix=f+m&stock=missing": {"f missing"}, "prefix=%25": set()}
    for query, skus in cases.items():
        assert {sku["id"] for sku in w.pages("/v1/skus?" + query)} == skus, query


def test_prefix_in_a_large_catalogue(w: Warehouse) -> None:
    path = pathlib.Path(w.cluster.path("catalogue.csv"))
    path.write_text("sku,stock\n" + "".join(f"bulk-{number},0\n" for number in range(LARGE_CATALOGUE)), encoding="utf-8")
    w.cluster.ctl("sku", "import", path, "--yes")
    w.create("last one")
    w.create("last+two")
    assert w.call(200, "GET", "/v1/skus?prefix=last")["items"] == [], "the catalogue is too small for this test"
    for prefix, sku in (("last+o", "last one"), ("last+", "last+two")):
        assert [found["id"] for found in w.pages("/v1/skus?prefix=" + prefix)] == [sku]


def test_history_with_shipments(w: Warehouse) -> None:
    w.create("history", 5)
    order = w.buy(history=3)
    w.change(200, order, "ship", imported=True)
    w.change(200, order, "unship", lines=lines(history=1))
    w.count(201, "history", on_hand=2)
    wait_persisted(w.cluster)
    path = "/v1/skus/history/changes?shipments="
    assert [change["kind"] for change in w.pages(path + "false")] == ["count", "adjustment"]
    changes = w.pages(path + "true")
    assert [change["kind"] for change in changes] == ["count", "shipment", "shipment", "adjustment"]
    for change in changes:
        w.shop.description.check_value({"$ref": "#/components/schemas/StockMove"}, change, "")
    assert sum(change.get("change", 0) - change.get("shipped_change", 0) for change in changes) == w.sku("history")["on_hand"]


def walk_routes(w: Warehouse, who: str, values: dict[str, list[str]], bodies: dict[str, Json]) -> dict[str, bytes]:
    """Sends each route of openapi.json to the administration listener, with each of the values for its parameters. Returns
    the heads and bodies by request. Of a stream, that is the first event."""
    stage, responses = w.cluster.stage, {}
    for pattern, methods in stage.expect(200, "GET", "/openapi.json").json["paths"].items():
        names = re.findall(r"{(\w+)}", pattern)
        for method, chosen in itertools.product(methods, itertools.product(*(values.get(name, ["x"]) for name in names))):
            path = pattern.format(**dict(zip(names, chosen)))
            body = None if method in ("get", "delete") else json.dumps(bodies.get(pattern, {})).encode()
            for query in values.get(pattern, [""]):
                headers = {**stage.authorization(who), "Idempotency-Key": next(KEYS)}
                with stage.connect("admin") as wire:
                    wire.send(stage.request_bytes(method.upper(), path + query, body, headers))
                    responses[f"{method.upper()} {path}{query}"] = read_raw(wire.socket)
    return responses


def read_raw(connection: socket.socket) -> bytes:
    with connection.makefile("rb") as stream:
        head = b"".join(iter(stream.readline, b"\r\n"))
        if b"text/event-stream" in head:
            return head + next(line for line in stream if line.startswith(b"data:"))
        size = re.search(rb"(?i)content-length: (\d+)", head)
        return head + stream.read(int(size[1]) if size else 0)


def test_no_route_shows_buyers_to_the_warehouse(w: Warehouse) -> None:
    w.create("walked", 4)
    paid, refunded, unpaid = w.buy(walked=1), w.buy(walked=2), w.reserve(walked=1)["order_id"]
    w.change(200, refunded, "ship", lines=lines(walked=1))
    w.change(200, refunded, "refund", "support", restock=False, reason="secret-cart was lost")
    w.write_off("walked", 1)
    wait_persisted(w.cluster)
    assert BUYER in json.dumps(w.call(200, "GET", "/v1/skus/walked/missing", who="support"))
    values = {"sku": ["walked"], "sale": ["shop"], "order": [paid, refunded, unpaid], "user": ["ann"],
              "/v1/orders": ["", "?sku=walked", "?unshipped=true"], "/v1/skus/{sku}/changes": ["", "?shipments=true"]}
    bodies: dict[str, Json] = {
        "/v1/skus/{sku}/write-off": {"units": 1}, "/v1/skus/{sku}/count": {"on_hand": 1},
        "/v1/stock/lookups": {"skus": ["walked"]}, "/v1/skus/{sku}/adjustments": {"delta": -1}}
    responses = walk_routes(w, "warehouse", values, bodies)
    for request in ("GET /v1/skus/walked/missing", "POST /v1/skus/walked/write-off", "GET /v1/orders?sku=walked"):
        assert unpaid.encode() in responses[request], responses[request]
    assert b"NOT_ON_HAND" in responses[f"POST /v1/orders/{paid}/ship"]
    leaks = [request for request, response in responses.items() if re.search(b"secret[- ](buyer|cart|note)", response)]
    assert not leaks, leaks
    for kind in ("warehouse", "manager"):
        credential = ("--cluster-key-file", w.cluster.link_keys.credential(f"{kind}/tom"))
        assert paid in w.cluster.ctl("sku", "missing", "walked", *credential).stdout
        for command in (("sku", "missing", "walked"), ("sku", "changes", "walked")):
            assert "secret" not in w.cluster.ctl(*command, "-o", "json", *credential).stdout, (kind, command)


def test_no_route_shows_drafts_or_staff_without_a_key(w: Warehouse) -> None:
    w.create("announced", 1)
    sale = {"currency": "EUR", "opens_at": "2130-01-01T00:00:00Z", "closes_at": "2130-01-02T00:00:00Z",
            "offers": [{"sku": "announced", "unit_price": 1}]}
    w.call(201, "PUT", "/v1/sales/drafted", {**sale, "draft": True, "title": "secret-title"}, "manager", If_None_Match="*")
    w.call(201, "PUT", "/v1/sales/announced", sale, "manager", If_None_Match="*")
    assert w.call(200, "GET", "/v1/sales/announced", who="viewer")["changed_by"] == "manager"
    for who, status in (("nobody", b" 401 "), ("user:ann", b" 404 ")):
        responses = walk_routes(w, who, {"sale": ["drafted", "announced"], "user": ["ann"]}, {})
        assert status in responses["GET /v1/sales/drafted"][:13] and b" 200 " in responses["GET /v1/sales/announced"][:13]
        del responses["GET /openapi.json"], responses["GET /dashboard"]
        assert not [request for request, response in responses.items() if re.search(b"secret-title|changed_by", response)]


def main() -> None:
    build = harness.build()
    with cluster_with_postgres(build, shop_key=True) as (cluster, _, _):
        warehouse = Warehouse(cluster)
        harness.run_tests(globals(), fixture=lambda _: contextlib.nullcontext(warehouse))


if __name__ == "__main__":
    main()
