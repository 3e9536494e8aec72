#!/usr/bin/env python3
"""If-Match and If-None-Match (RFC 9110 §13) on every route that writes, and two callers at the same moment.

Usage: preconditions.py BUILD [NAME …]
"""
import concurrent.futures
import contextlib
import itertools
import json

import harness
from cluster import Cluster

BUILD = harness.build()
NUMBERS = itertools.count(1)


class Shop:
    """Makes what each route needs, anew for each request."""

    def __init__(self, cluster):
        self.stage = cluster.stage
        self.stage.put_sku("A", 100000)
        self.stage.put_sku("B", 1)
        self.stage.put_sale("S", ["A"], orders_per_user_max=1000000)
        self.lease = None

    def order(self, paid=False):
        placed = self.stage.place("S", "ann", f"order-{next(NUMBERS)}")
        assert placed.status == 201, placed.body
        order = placed.json["order_id"]
        if paid:
            assert self.stage.pay(order, f"payment-{order}", 250).json["outcome"] == "paid"
        return f"/v1/orders/{order}"

    def shipped_order(self):
        path = self.order(paid=True)
        self.stage.expect(200, "POST", path + "/ship", who="admin", listener="admin")
        return path

    def sku(self):
        name = f"sku-{next(NUMBERS)}"
        self.stage.put_sku(name, 10)
        return f"/v1/skus/{name}"

    def sale(self, **fields):
        name = f"sale-{next(NUMBERS)}"
        self.stage.put_sale(name, ["A", "B"], **fields)
        return f"/v1/sales/{name}"

    def denied(self):
        user = f"/v1/denylist/u{next(NUMBERS)}"
        self.stage.expect(201, "PUT", user, {}, who="admin", listener="admin")
        return user

    def right(self):
        user = f"u{next(NUMBERS)}"
        self.stage.expect(201, "POST", "/v1/sales/S/eligibilities", {"user_id": user}, who="admin")
        return f"/v1/sales/S/eligibilities/{user}"

    def entry(self):
        user, sale = f"u{next(NUMBERS)}", self.sale(allocation="line", opens_at="2110-01-01T00:00:00Z")
        self.stage.expect(201, "POST", f"{sale}/entries", {"user_id": user, "sku": "A", "quantity": 1}, who="admin")
        return f"{sale}/entries/{user}"

    def new_lease(self):
        name = f"lease-{next(NUMBERS)}"
        self.lease = self.stage.expect(201, "POST", "/v1/leases", {"name": name, "owner": "o", "ttl_ms": 60000}, who="admin",
                                       key=name).json["fencing_token"]
        return f"/v1/leases/{name}"

    def renewal(self):
        return {"owner": "o", "fencing_token": self.lease, "ttl_ms": 60000}

    def routes(self):
        """{method and pattern: (a function that makes the resource, what follows its path, the body)}: with a version."""
        lines = [{"sku": "A", "quantity": 1}]
        sale = {"currency": "EUR", "opens_at": "2020-01-01T00:00:00Z", "closes_at": "2120-01-01T00:00:00Z",
                "offers": [{"sku": "A", "unit_price": 250}]}
        drawn = {"allocation": "draw", "draws_at": "2110-01-01T00:00:00Z", "draw_source": "news",
                 "opens_at": "2111-01-01T00:00:00Z"}
        return {
            "patch /v1/orders/{order}": (self.order, "", {"reference": "mine"}),
            "post /v1/orders/{order}/cancel": (self.order, "/cancel", {}),
            "post /v1/orders/{order}/replace": (self.order, "/replace", {"lines": lines}),
            "post /v1/orders/{order}/exchange": (self.order, "/exchange", {"user_id": "bob"}),
            "post /v1/orders/{order}/extend": (self.order, "/extend", {"extend_ms": 60000}),
            "post /v1/orders/{order}/refund": (lambda: self.order(paid=True), "/refund", {}),
            "post /v1/orders/{order}/ship": (lambda: self.order(paid=True), "/ship", {}),
            "post /v1/orders/{order}/unship": (self.shipped_order, "/unship", {}),
            "put /v1/skus/{sku}": (self.sku, "", {"title": "another"}),
            "post /v1/skus/{sku}/adjustments": (self.sku, "/adjustments", {"delta": 1}),
            "post /v1/skus/{sku}/count": (self.sku, "/count", {"counted": 10}),
            "post /v1/skus/{sku}/write-off": (self.sku, "/write-off", {"units": 1}),
            "put /v1/sales/{sale}": (self.sale, "", sale),
            "patch /v1/sales/{sale}": (self.sale, "", {"title": "another"}),
            "put /v1/sales/{sale}/offers/{sku}": (self.sale, "/offers/A", {"unit_price": 1}),
            "patch /v1/sales/{sale}/offers/{sku}": (self.sale, "/offers/A", {"unit_price": 1}),
            "delete /v1/sales/{sale}/offers/{sku}": (self.sale, "/offers/A", None),
            "post /v1/sales/{sale}/pause": (self.sale, "/pause", {}),
            "post /v1/sales/{sale}/resume": (self.sale, "/resume", {}),
            "post /v1/sales/{sale}/close": (self.sale, "/close", {}),
            "post /v1/sales/{sale}/reopen": (self.sale, "/reopen", {}),
            "post /v1/sales/{sale}/clear": (lambda: self.sale(rehearsal=True), "/clear", {}),
            "post /v1/sales/{sale}/draw": (lambda: self.sale(**drawn), "/draw", {"value": "news"}),
        }

    def things(self):
        """The same for what exists or not, and has no ETag; then the path of one that does not exist."""
        return {
            "put /v1/denylist/{user}": (self.denied, "", {}, "/v1/denylist/stranger"),
            "delete /v1/denylist/{user}": (self.denied, "", None, "/v1/denylist/nobody"),
            "delete /v1/sales/{sale}/eligibilities/{user}": (self.right, "", None, "/v1/sales/S/eligibilities/nobody"),
            "delete /v1/sales/{sale}/entries/{user}": (self.entry, "", None, "/v1/sales/S/entries/nobody"),
            "delete /v1/leases/{name}": (self.new_lease, "?owner=o&fencing_token={token}", None, "/v1/leases/nothing"),
            "post /v1/leases/{name}/renew": (self.new_lease, "/renew", self.renewal, "/v1/leases/nothing"),
        }

    def ask(self, route, path, body, **headers):
        fields = {name.replace("_", "-"): value for name, value in headers.items()}
        body = body() if callable(body) else body
        return self.stage.call(route.split()[0].upper(), path.format(token=self.lease), body, who="admin", listener="admin",
                               key=f"key-{next(NUMBERS)}", headers=fields)


def other_routes(shop):
    """The rest: collections and actions, which are always there and have no ETag."""
    known = {*shop.routes(), *shop.things()}
    paths = json.loads(shop.stage.expect(200, "GET", "/openapi.json").body)["paths"]
    writes = {f"{method} {path}" for path, operations in paths.items() for method in operations if method != "get"}
    assert known < writes, known - writes
    return writes - known


@contextlib.contextmanager
def new_shop():
    with Cluster(BUILD, nodes=1) as cluster:
        cluster.stage.wait_ready()
        yield Shop(cluster)


def test_every_route():
    with new_shop() as shop:
        check_all(shop)


def check_all(shop):
    for route, (make, tail, body) in shop.routes().items():
        path = make()
        tag = shop.stage.expect(200, "GET", path, who="admin").headers["etag"]

        def expect(status, route=route, path=path, tail=tail, body=body, **headers):
            answer = shop.ask(route, path + tail, body, **headers)
            right = answer.status == status if status else answer.status != 412 and answer.status < 500
            assert right, (route, headers, answer.status, answer.body)

        for stale in ('"99.dead"', '"z"', "W/" + tag, '"98.a", "99"'):
            expect(412, If_Match=stale)
        expect(400, If_Match=tag.strip('"'))
        if route != "put /v1/sales/{sale}" and route != "put /v1/skus/{sku}":
            expect(412, If_None_Match=f'"99.dead", {tag}')
        expect(412, If_None_Match="*")
        expect(0, If_Match=f'"99.dead", W/"z", {tag}')
        assert shop.stage.expect(200, "GET", path, who="admin")

    for route, (make, tail, body, missing) in shop.things().items():
        for status, headers in ((412, {"If_Match": '"z"'}), (412, {"If_None_Match": "*"}), (0, {"If_None_Match": '"z"'})):
            answer = shop.ask(route, make() + tail, body, **headers)
            assert answer.status == status or (not status and answer.status < 300), (route, headers, answer.body)
        answer = shop.ask(route, make() + tail, body, If_Match="*")
        assert answer.status < 300, (route, answer.body)
        answer = shop.ask(route, missing + tail, body, If_Match="*")
        assert answer.status == 412, (route, answer.status, answer.body)
    answer = shop.ask("put", "/v1/denylist/stranger", {}, If_None_Match="*")
    assert answer.status == 201, answer.body
    for path, route in (("/v1/skus/fresh", "put /v1/skus/{sku}"), ("/v1/sales/fresh", "put /v1/sales/{sale}")):
        body = shop.routes()[route][2]
        assert [shop.ask("put", path, body, If_None_Match='"99.dead"').status for _ in range(2)] == [201, 200], path

    for route in other_routes(shop):
        path = route.split()[1].replace("{sale}", "S").replace("{payment}", "p").replace("{order}", "0000000000001")
        for headers in ({"If_Match": '"z"'}, {"If_None_Match": "*"}):
            answer = shop.ask(route, path, {}, **headers)
            assert answer.status == 412, (route, headers, answer.status, answer.body)
        answer = shop.ask(route, path, {}, If_Match="*")
        assert answer.status != 412, (route, answer.body)


def test_two_at_once():
    """Of those that name the same version one succeeds. A repeated request gets its answer all the same."""
    with new_shop() as shop:
        path = shop.order()
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            for _ in range(20):
                tag = shop.stage.expect(200, "GET", path, who="admin").headers["etag"]
                asked = [pool.submit(shop.ask, "patch", path, {"reference": f"r{next(NUMBERS)}"}, If_Match=tag) for _ in range(8)]
                assert sorted(a.result().status for a in asked) == [200] + [412] * 7, [a.result().body for a in asked]
        tag = shop.stage.expect(200, "GET", path, who="admin").headers["etag"]
        answers = [shop.stage.call("PATCH", path, {"reference": "again"}, who="admin", key="again", headers={"If-Match": tag})
                   for _ in range(2)]
        assert [a.status for a in answers] == [200, 200] and answers[0].body == answers[1].body, answers[1].body


def race(shop, make, tail, body, **headers):
    """Eight times the same request for one thing, at the same moment: the statuses."""
    path = make()
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        asked = [pool.submit(shop.ask, "delete" if body is None else "post", path + tail, body, **headers) for _ in range(8)]
        return sorted(a.result().status for a in asked)


def test_stock():
    """Of changes of stock for the same units one succeeds. Orders change nothing of that, nor does a repeated request."""
    with new_shop() as shop:
        for tail, body in (("/adjustments", {"delta": 5}), ("/count", {"counted": 100}), ("/write-off", {"units": 1})):
            path = shop.sku()
            tag = shop.stage.expect(200, "GET", path, who="admin").headers["etag"]
            assert race(shop, lambda path=path: path, tail, body, If_Match=tag) == [201] + [412] * 7, tail
            stale = shop.ask("post", path + tail, body, If_Match=f'"99", {tag}')
            assert stale.status == 412 and stale.json["version"] == 1, stale.body
        path = "/v1/skus/A"
        tag = shop.stage.expect(200, "GET", path, who="admin").headers["etag"]
        shop.order(paid=True)
        sold = shop.stage.expect(200, "GET", path, who="admin").headers["etag"]
        answers = [shop.stage.call("POST", f"{path}/adjustments", {"delta": 1}, who="admin", listener="admin", key="once",
                                   headers={"If-Match": tag}) for _ in range(2)]
        assert tag != sold and [a.status for a in answers] == [201, 201], answers[1].body
        assert shop.ask("put", path, {"title": "A radio"}, If_Match=tag).status == 200  # which is not about its units


def test_gone_at_once():
    """Of those who remove what has no ETag, and expect it to be there, one succeeds."""
    with new_shop() as shop:
        for make, tail, body, _missing in shop.things().values():
            if body is None:
                assert race(shop, make, tail, body, If_Match="*") == [204] + [412] * 7, make


if __name__ == "__main__":
    harness.run_tests(globals())
