"""A shop system with one key: docs/guides/shop-system.md, who may use its routes, payments, lists of members, and what the
waiting line and a draw tell.

    shop_system.py BUILD [NAME …]        only the tests with these names
"""
import json
import os
import pathlib
import re
import subprocess

import harness
from clients.shop_api import expect
from cluster import Cluster
from holdfastctl import REFUSED, USAGE
from openapi_schema import Description

TUTORIAL = harness.ROOT / "docs/start.md"
CARTS_GUIDE = harness.ROOT / "docs/guides/catalogue.md"
GUIDE = harness.ROOT / "docs/guides/shop-system.md"
MEMBERS_ONLY = ("--eligibility-required", "--eligibility-granted-by", "shop")


class Shop:
    """A cluster whose gateway has a shop/ credential. Sales are made with holdfastctl."""

    def __init__(self, cluster):
        self.cluster, self.stage, self.count = cluster, cluster.stage, 0
        self.use_credential("shop/one")
        self.description = Description(self.stage.expect(200, "GET", "/openapi.json").json)

    def use_credential(self, name):
        if self.stage.gateway:
            self.stage.gateway.stop()
        self.stage.link_keys.gateway = lambda _: self.stage.link_keys.credential(name)
        self.cluster.start_gateway()
        self.stage.wait_ready()

    def ctl(self, *words, status=0):
        done = self.cluster.ctl(*words, "-o", "json", status=status)
        self.said = done.stderr
        return json.loads(done.stdout) if done.stdout else None

    def sale(self, name, units, *options, sku=None, price=250):
        self.ctl("sku", "put", sku or name)
        self.ctl("sku", "adjust", sku or name, f"+{units}")
        opens = () if "--opens" in options else ("--opens", "now")
        self.ctl("sale", "put", name, "--currency", "EUR", "--offer", f"{sku or name}={price}", *opens, "--closes", "+9h",
                 *options)

    def call(self, status, method, path, body=None, who="shop", **more):
        self.count += 1
        answer = self.stage.expect(status, method, path, body, who=who, key=f"key-{self.count}", **more)
        self.description.check(method, path, answer)
        return answer.json

    def place(self, sale, user):
        return self.call(201, "POST", "/v1/orders", {"sale_id": sale, "user_id": user,
                                                     "lines": [{"sku": sale, "quantity": 1}]})["order_id"]

    def pay(self, status, order, payment, amount=250, **more):
        return self.call(status, "POST", f"/v1/orders/{order}/pay",
                         {"payment_id": payment, "amount": amount, "currency": "EUR", **more})

    def get(self, path, status=200):
        return self.call(status, "GET", path + ("&" if "?" in path else "?") + "consistency=strong")

    def to_return(self):
        return {p["payment_id"] for p in self.get("/v1/payments?state=to_return")["items"]}

    def enter(self, sale, user, quantity=1):
        self.call(201, "POST", f"/v1/sales/{sale}/entries", {"user_id": user, "sku": sale, "quantity": quantity})

    def entry(self, sale, user):
        return self.get(f"/v1/sales/{sale}/entries/{user}")

    def eligible(self, sale):
        return {row["user_id"] for row in self.ctl("eligibility", "list", "--sale", sale, "--all")}


def blocks(markdown, language="sh"):
    return re.findall(rf"^```{language}\n(.*?)^```$", markdown, re.M | re.S)


def guide_sections(page, *headings):
    return "".join(page.read_text().split(f"\n## {heading}\n")[1].partition("\n## ")[0] for heading in headings)


def test_guide(shop):
    """tutorial.py runs these examples with the demo's admin key. Here they get a shop key and the public listener."""
    shop.sale("launch", 5, "--open-to-all", "now", sku="phone-x", price=79900)
    for sku in ("tea", "teapot"):
        shop.ctl("sku", "put", sku)
        shop.ctl("sku", "adjust", sku, "+5")
    shop.ctl("sale", "put", "shop", "--catalogue", "--currency", "EUR")
    c = shop.cluster
    functions, = (block[block.index("post() {"):] for block in blocks(TUTORIAL.read_text()) if "post() {" in block)
    guide = guide_sections(CARTS_GUIDE, "Change or release a cart") + guide_sections(
        GUIDE, "Prices in a cart", "Extend the deadline", "Confirm the payment", "Refund an order with prices",
        "Invite a list of members")
    environment = {"PATH": f"{c.holdfastctl.parent}:{os.environ['PATH']}", "KEY": shop.stage.keys["shop"],
                   "API": shop.stage.url("public"), "HOLDFAST_ENDPOINTS": ",".join(c.endpoints()),
                   "HOLDFAST_CLUSTER_KEY_FILE": c.link_keys.admin()}
    done = subprocess.run(["sh", "-ec", functions + "".join(blocks(guide))], env=environment, cwd=shop.stage.folder,
                          capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 0, done
    assert blocks(guide, "json")[0].strip() in done.stdout, done.stdout
    orders = {o["user_id"]: o for o in reversed(shop.ctl("order", "list", "--sale", "shop"))}  # each user's newest
    expect(orders["bob"], status="refunded", amount=4290, refunded_amount=4290)
    expect(orders["guest"], status="cancelled")
    for sku in ("tea", "teapot"):
        expect(shop.get(f"/v1/skus/{sku}"), available=5)
    assert shop.eligible("launch") >= {"carol", "dan", "erin", "frank"}
    ids = {o["order_id"] for o in orders.values()}
    log = [(e["action"], e["person"], e["credential"]) for e in reversed(shop.ctl("audit-log", "--all")) if e["subject"] in ids]
    actions = ("order.cancel", "order.extend", "order.refund")
    assert log == [(action, "shop", "shop/one") for action in actions], log


def changes(order):
    return [(f"/v1/orders/{order}/{action}", body) for action, body in (
        ("extend", {"extend_ms": 1000}), ("pay", {"payment_id": f"p-{order}", "amount": 250, "currency": "EUR"}),
        ("refund", {"amount": 1}), ("exchange", {"user_id": "heir"}))]


def test_other_keys_gain_nothing_on_the_public_listener(shop):
    shop.sale("roles", 1)
    order = shop.place("roles", "ann")
    for who in set(shop.stage.keys) - {"shop"}:
        for path, body in changes(order):
            assert "Only the administration listener" in shop.call(404, "POST", path, body, who)["detail"]
        shop.call(405, "GET", "/v1/sales/roles/entries", who=who)
    for path, body in changes(order)[:3]:
        shop.call(404, "POST", path, body, "user:ann")
        shop.call(404, "POST", path, body, None)
        shop.call(401, "POST", path, body, "forged:ann")
    exchange = changes(order)[3][0]
    shop.call(401, "POST", exchange, {}, None)
    shop.stage.expect(204, "OPTIONS", exchange)  # a browser's preflight has no token
    shop.call(403, "POST", *changes(order)[1], "backend", listener="admin")
    shop.call(404, "GET", "/v1/denylist")
    shop.call(403, "POST", "/v1/sales/roles/pause", {}, listener="admin")
    shop.call(403, "POST", "/v1/sales/roles/pause", {}, "admin", listener="admin")  # the credential does not permit it
    expect(shop.get(f"/v1/orders/{order}"), status="pending_payment", version=1)


def test_credentials(shop):
    shop.sale("kinds", 9)
    try:
        done = [200, 200, 200, 201]
        for name, statuses in (("gateway/two", [403] * 4), ("admin/two", done), ("shop/two", done)):
            shop.use_credential(name)
            order = shop.place("kinds", name)
            for status, (path, body) in zip(statuses, changes(order)):
                answer = shop.call(status, "POST", path, {**body, "user_id": f"heir-{name}"} if "user_id" in body else body)
                assert status != 403 or "holdfastctl setup --shop-system yes" in answer["detail"], answer
            warned = any("the API key shop has the role shop" in line for line in shop.stage.gateway.lines)
            assert warned == (403 in statuses)
            if warned:
                expect(shop.get(f"/v1/orders/{order}"), status="pending_payment", version=1)
                shop.call(200, "POST", f"/v1/orders/{order}/cancel", {})
    finally:
        shop.use_credential("shop/one")


def test_payments(shop):
    shop.sale("pay", 9)
    first, second, gone = (shop.place("pay", user) for user in ("ann", "bob", "cat"))
    for wrong in ({"payment_id": ""}, {"amount": -1}, {"currency": "euro"}, {"extras": [{"amount": 1}]}, {"paid_at": "now"}):
        refused = shop.call(400, "POST", f"/v1/orders/{first}/pay",
                            {"payment_id": "p", "amount": 250, "currency": "EUR", **wrong})
        assert refused["field"].startswith("/" + next(iter(wrong))), refused
    mistyped = shop.pay(422, first, "p1", 300)
    expect(mistyped, code="AMOUNT_MISMATCH", amount=250, payment_state="to_return")
    assert "correct it and send it with the same payment_id" in mistyped["detail"], mistyped
    assert shop.to_return() == {"p1"}
    for _ in range(2):
        expect(shop.pay(200, first, "p1", 300, extras=[{"label": "Tax", "amount": 50}]), status="paid", amount=300)
    assert shop.to_return() == set()
    expect(shop.pay(422, second, "p1"), code="IDEMPOTENCY_KEY_REUSED", payment_state="not_recorded")
    expect(shop.pay(409, first, "p2", 300), code="ORDER_NOT_PAYABLE", order_status="paid", payment_state="to_return")
    shop.call(200, "POST", "/v1/payments/p2/returned", {})
    expect(shop.pay(409, first, "p2", 300), payment_state="returned")
    expect(shop.pay(422, second, "zero", 0), code="AMOUNT_MISMATCH", payment_state="not_recorded")
    expect(shop.stage.pay(second, "both-ways", 250).json, outcome="paid")
    expect(shop.pay(200, second, "both-ways"), status="paid")
    shop.call(200, "POST", f"/v1/orders/{gone}/cancel", {})
    expect(shop.pay(409, gone, "p3"), order_status="cancelled", payment_state="to_return")
    expect(shop.pay(404, "0000000000001", "p4"), payment_state="to_return")

    shop.sale("late", 1, "--payment-timeout", "1s", "--late-payment", "refund")
    late = shop.place("late", "dan")
    shop.cluster.wait("the order expires", lambda: shop.get(f"/v1/orders/{late}")["status"] == "expired")
    expect(shop.pay(409, late, "p5"), order_status="refund_due", payment_state="to_return")
    assert shop.to_return() == {"p3", "p4", "p5"}


def test_grant_to_a_list(shop):
    shop.sale("club", 9, "--eligibility-required", "--eligibility-limit", "3")
    shop.ctl("denylist", "add", "banned", "--yes")
    path = "/v1/sales/club/eligibilities/batch"
    for users, field in (([], "/user_ids"), (["u"] * 1001, "/user_ids"), (["ann", 7], "/user_ids/1"),
                         (["ann", ".."], "/user_ids/1"), (["ann", "b\nb"], "/user_ids/1")):
        expect(shop.call(400, "POST", path, {"user_ids": users}, "backend"), field=field)
    for who in ("user:ann", "viewer", "manager"):
        shop.call(403, "POST", path, {"user_ids": ["ann"]}, who)
    assert shop.eligible("club") == set()

    def grant(users, **more):
        results = shop.call(200, "POST", path, {"user_ids": users, **more}, "backend")["results"]
        return [r["problem"]["code"] if "problem" in r else r["status"] for r in results]

    assert grant(["ann"], use_by="2001-01-01T00:00:00Z") == ["INVALID_REQUEST"]
    users = ["ann", "banned", "ann", "x" * 255, "bob", "cat"]
    assert grant(users) == [201, "DENYLISTED", 200, 201, 201, "ELIGIBILITY_EXHAUSTED"]
    assert grant(users) == [200, "DENYLISTED", 200, 200, 200, "ELIGIBILITY_EXHAUSTED"]
    shop.get("/v1/sales/club/eligibilities/" + "x" * 255)
    assert grant(["ann"] * 1000) == [200] * 1000


def test_grant_from_a_file(shop):
    shop.sale("file", 9, "--eligibility-required")
    path = pathlib.Path(shop.stage.path("users.csv"))

    def grant(data, *options, status=0, sale="file"):
        path.write_bytes(data)
        return shop.ctl("eligibility", "grant", sale, "--file", path, *options, status=status)

    for data, said in ((b"ann\nbob,cat\n", "line 2: the file must have only one"), (b"ann\n\n" + b"x" * 256, "line 3: a user id"),
                       (b"1001\n1,23457E+15;\n", "line 2"), (b"1001\n1.23457E+15\n", "line 2: a spreadsheet has rounded"),
                       (b"ann\n#REF!\n", "line 2: this is a formula error"),
                       (b"Our club\nE-Mail\nann\n", "line 2: this looks like a heading"),
                       (b"Kunde\n1001\n1002\n", "line 1: this may be a heading"), (b"ann\nzo\xeb\n", "line 2: this is not UTF-8"),
                       (b"ann\njos\xa0\n", "line 2: this is not UTF-8"), (b"ann\nj\x81rg\n", "line 2: this is not UTF-8"),
                       (b"user_id\r\n", "contains no users"), (b"", "contains no users"), (b"ann\n..\n", "line 2")):
        grant(data, status=USAGE)
        assert said in shop.said and "nothing was granted" in shop.said, (data, shop.said)
    shop.ctl("eligibility", "grant", "file", status=USAGE)
    grant(b"ann\n", "bob", status=USAGE)
    grant(b"ann\nbob\n", sale="missing", status=REFUSED)
    assert shop.eligible("file") == set()

    text = 'User ID\r\n\r\nzoë\r\n 007 \r\n"Doe, Jane"\r\nzoë'
    expect(grant(text.encode("utf-8-sig")), users=3, granted=3, existed=0)
    for data, *options in ((text.encode("utf-16"),), (text.encode("cp1252"), "--encoding", "windows-1252")):
        expect(grant(data, *options), users=3, granted=0, existed=3)
    table = "Straße;Nº\r\nMühlweg;007\r\n"
    for data in (table.encode("cp1252"), table.encode() + b"\xe9;007\r\n"):  # only a column that is not read is in doubt
        expect(grant(data, "--column", "Nº"), users=1, existed=1)
    expect(grant(table.replace("º", "o").encode("cp850"), "--column", "No"), users=1, existed=1)
    assert shop.eligible("file") == {"zoë", "007", "Doe, Jane"}
    shop.ctl("denylist", "add", "u700", "--yes")
    expect(grant("".join(f"u{i}\n" for i in range(1, 1101)).encode(), status=REFUSED), users=1100, granted=1099, refused=1)
    assert "line 700: u700 was refused: DENYLISTED" in shop.said, shop.said
    assert len(shop.eligible("file")) == 1102


def grant_file(shop, sale, text, *options, status=0):
    path = pathlib.Path(shop.stage.path("members.csv"))
    path.write_text(text)
    return shop.ctl("eligibility", "grant", sale, "--file", path, *options, status=status)


def test_grant_from_a_column(shop):
    shop.sale("column", 9, *MEMBERS_ONLY)
    export = ('Members, spring\n\nCustomer ID;Email Address;Note\n\'9013808660771;ann@example.com;"a;\nb"\n'
              "'9013808660772;;\n'9013808660773;bob@example.com\n")
    for options, said in (((), "--column"), (("--column", "Mail"), "no column is named 'Mail'")):
        grant_file(shop, "column", export.partition("\n")[2], *options, status=USAGE)
        assert said in shop.said and "A (Customer ID), B (Email Address), C (Note)" in shop.said, shop.said
    grant_file(shop, "column", "id,ID\n1,2\n", "--column", "id", status=USAGE)
    shop.ctl("eligibility", "grant", "column", "ann", "--column", "id", status=USAGE)
    expect(grant_file(shop, "column", export, "--column", "email address"), users=2, granted=2)
    assert "skipped: line 6\n" in shop.said, shop.said
    expect(grant_file(shop, "column", export, "--column", "Customer ID"), users=3, granted=3)
    assert shop.said == ""
    assert shop.eligible("column") == {"ann@example.com", "bob@example.com", *(f"901380866077{i}" for i in (1, 2, 3))}

    # A list that was printed as CSV is read back unchanged.
    for user in ("=1+1", "007", 'a "b", c'):
        shop.ctl("eligibility", "grant", "column", user)
    listed = shop.cluster.ctl("eligibility", "list", "--sale", "column", "-o", "csv").stdout
    expect(grant_file(shop, "column", listed, "--column", "user"), users=8, existed=8)


def test_improbable_ids_are_granted_with_a_warning(shop):
    shop.sale("doubts", 9, *MEMBERS_ONLY)
    for text, said in (("a@example.com\nBob@Example.com\n", "capital letters: line 2 (Bob@Example.com)"),
                       ("id\n1001.0\n1002.0\n", "changed these ids: line 2 (1001.0), line 3 (1002.0)"),
                       ("id\n'7001\nmÃ¼ller\n3-Apr\n", "line 2 ('7001), line 3 (mÃ¼ller), line 4 (3-Apr)"),
                       ("id\nann\nNULL\n", "missing values, but are read as user ids: line 3 (NULL)"),
                       ("Kunde\nann\nbob\n", "heading, name it with --column: line 1 (Kunde)"),
                       ("Address1\na@example.com\nb@example.com\n", "heading, name it with --column: line 1 (Address1)"),
                       ("email\nAnn <a@example.com>\n", "of this list: line 2"),
                       ("id\n1\n2\nEnd\n", "of this list: line 4 (End)"),
                       ("id\n1\n2\nTotal\n", "totals, but are read as users: line 4 (Total)"),
                       ("id\nK-1\nK-2\nSumme: 2\n", "totals, but are read as users: line 4 (Summe: 2)"),
                       ("id\n1001\n1002\n2003\n", "totals, but are read as users: line 4 (2003)"),
                       *((f"id\n1{mark}001\n1{mark}002\n", "changed these ids: line 2") for mark in "\u00a0\u202f\u2009\u2019"),
                       ("id\n" + "".join(f"{i}.0\n" for i in range(13)), "line 11 (9.0) and 3 more")):
        grant_file(shop, "doubts", text)
        assert said in shop.said and shop.said.count("warning") == 1, (text, shop.said)
    assert {"Bob@Example.com", "1001.0", "NULL", "Kunde"} <= shop.eligible("doubts")
    grant_file(shop, "doubts", "Name;No\nAnn;1001\nBob;1002\nTotal;2\n", "--column", "No")
    assert "totals, but are read as users: line 4 (2)" in shop.said, shop.said
    for text in ("1001\n1002\n", "1\n2\n3\n", "K-1\nK-2\n", "user\nann\nbob7\n", "user\nann\nbob7\ncat8\n",
                 f"a@example.com\n{'b' * 70}@example.com\n"):
        grant_file(shop, "doubts", text)
        assert shop.said == "", (text, shop.said)


def test_a_grant_warns_if_others_can_order(shop):
    shop.sale("anybody", 9, "--opens", "-2h")
    for options, said in (((), "does not require"), (("--eligibility-required",), "request an eligibility themselves"),
                          (("--open-to-all", "-1h"), "already open to all")):
        shop.ctl("sale", "put", "anybody", *options)
        grant_file(shop, "anybody", "1\n2\n")
        assert said in shop.said, shop.said
        shop.ctl("eligibility", "grant", "anybody", "3")
        assert said in shop.said, shop.said
    shop.ctl(*shop.said.partition("try: holdfastctl ")[2].split())
    shop.ctl("eligibility", "grant", "anybody", "4")
    assert shop.said == ""


def pair_and_singles(shop, sale, *options):
    """Four unpaid orders hold all units. A pair is first in the waiting line, and four singles are behind it."""
    shop.sale(sale, 4, *options)
    orders = [shop.place(sale, f"holder-{i}") for i in range(4)]
    shop.enter(sale, "pair", 2)
    expect(shop.entry(sale, "pair"), people_ahead=0, outlook="possible", can_be_passed=None)
    for i in range(4):
        shop.enter(sale, f"single-{i}")
    return orders, shop.entry(sale, "pair")


def release_one_by_one(shop, sale, orders):
    """Returns who got an order. Cancellations come in separate batches on any machine, which expiries do not."""
    for order in orders:
        shop.call(200, "POST", f"/v1/orders/{order}/cancel", {})
    users = ["pair", *(f"single-{i}" for i in range(4))]
    return [user for user in users if shop.entry(sale, user)["state"] == "ordered"]


def test_a_pair_is_told_that_singles_can_pass(shop):
    orders, pair = pair_and_singles(shop, "passed")
    expect(pair, people_ahead=0, outlook="unlikely", can_be_passed=True, wait_ms=None)
    expect(shop.entry("passed", "single-0"), can_be_passed=None)
    assert release_one_by_one(shop, "passed", orders) == [f"single-{i}" for i in range(4)]


def test_units_are_kept_for_a_pair(shop):
    orders, pair = pair_and_singles(shop, "held", "--line-hold", "1h")
    expect(pair, people_ahead=0, outlook="possible", can_be_passed=None)
    assert release_one_by_one(shop, "held", orders) == ["pair", "single-0", "single-1"]


def test_an_entry_that_cannot_be_filled(shop):
    def enter(sale, user, quantity, sku=None):
        shop.call(201, "POST", f"/v1/sales/{sale}/entries", {"user_id": user, "sku": sku or sale, "quantity": quantity})
        return shop.entry(sale, user)

    never = {"outlook": "unlikely", "wait_ms": None}
    shop.sale("last", 2)
    shop.pay(200, shop.place("last", "paid"), "last-1")
    expect(enter("last", "pair", 2), people_ahead=0, units_left=1, **never)
    shop.place("last", "unpaid")
    expect(enter("last", "many", 9), **never)
    expect(enter("last", "single", 1), people_ahead=2, units_ahead=11, outlook="possible")

    later = ("--opens", "+1h", "--allocation")
    shop.sale("over", 1, *later, "line")
    shop.ctl("sale", "put", "over", "--offer", "over=250,oversell=1")
    expect(enter("over", "three", 3), units_left=2, **never)
    expect(enter("over", "two", 2), outlook="likely")

    for sale, lower_limit in (("per-order", ("--offer", "per-order=250,max=2")), ("per-user", ("--units-per-user", "2"))):
        shop.sale(sale, 3, *later, "line")
        expect(enter(sale, "three", 3), outlook="likely")
        shop.ctl("sale", "put", sale, *lower_limit)
        expect(enter(sale, "two", 2), outlook="likely")
        expect(shop.entry(sale, "three"), units_left=3, **never)

    shop.sale("drawn", 2, *later, "draw", "--draws", "+1h", "--draw-source", "dice")
    wishes = {"single": 1, **{f"three-{i}": 3 for i in range(12)}}
    for user, quantity in wishes.items():
        enter("drawn", user, quantity)
    shop.ctl("sale", "put", "drawn", "--draws", "now")
    shop.cluster.wait("the draw", lambda: shop.cluster.ctl_succeeds("sale", "draw", "drawn", "6", "--yes"))
    shop.cluster.wait("the ranks", lambda: "outlook" in shop.entry("drawn", "single"))
    for user in wishes:
        expect(shop.entry("drawn", user), outlook="likely" if user == "single" else "unlikely")

    # The only lid that is not sold was written off, which the figures of the kit do not show.
    shop.sale("lid", 9)
    shop.sale("pot", 1)
    shop.ctl("sku", "put", "kit", "--part", "pot", "--part", "lid")
    shop.ctl("sale", "put", "pot", "--offer", "kit=400")
    for i in range(8):
        shop.pay(200, shop.place("lid", f"u{i}"), f"lid-{i}")
    shop.place("lid", "unpaid")
    shop.ctl("sku", "write-off", "lid", "1", "--reason", "broken", "--yes")
    expect(enter("pot", "kit", 1, sku="kit"), units_left=0, **never)
    shop.place("pot", "unpaid")
    expect(enter("pot", "single", 1), units_ahead=1, outlook="possible")


def test_who_was_not_drawn(shop):
    shop.sale("lots", 2, "--allocation", "draw", "--draws", "+1h", "--draw-source", "dice", "--opens", "+2h")
    users = {f"u{i}" for i in range(9)}
    for user in [*users, "early", "late", "denied"]:
        shop.enter("lots", user)
    path = "/v1/sales/lots/entries?outcome=not_drawn&limit=2"

    def expect_refusal():
        expect(shop.get(path, 409), code="NOT_DRAWN")
        expect(shop.ctl("line", "list", "lots", "--not-drawn", status=REFUSED), code="NOT_DRAWN")

    def wait_for(state):
        shop.cluster.wait(f"the draw is {state}", lambda: shop.get("/v1/sales/lots/draw")["state"] == state)

    shop.call(204, "DELETE", "/v1/sales/lots/entries/early")
    expect_refusal()
    shop.ctl("sale", "put", "lots", "--draws", "now")
    wait_for("sealed")
    shop.call(204, "DELETE", "/v1/sales/lots/entries/late")
    shop.ctl("denylist", "add", "denied", "--yes")
    shop.ctl("sale", "draw", "lots", "4", "--yes")
    wait_for("done")
    expect_refusal()  # the sale is not open
    shop.ctl("sale", "pause", "lots")
    shop.ctl("sale", "put", "lots", "--opens", "now")
    expect_refusal()  # nobody has a turn during a pause
    shop.ctl("sale", "resume", "lots")
    losers = (users | {"denied"}) - {o["user_id"] for o in shop.ctl("order", "list", "--sale", "lots")}
    assert len(losers) == 8, losers

    listed, cursor = [], ""
    while cursor is not None:  # one user of each page leaves, which must not make the next page skip anybody
        page = shop.get(path + (f"&cursor={cursor}" if cursor else ""))
        listed += [entry["user_id"] for entry in page["items"]]
        for user in [entry["user_id"] for entry in page["items"] if entry["state"] == "waiting"][:1]:
            shop.call(204, "DELETE", f"/v1/sales/lots/entries/{user}")
            losers.remove(user)
        cursor = page.get("next_cursor")
    assert len(listed) == len(set(listed)) == 8 and losers < set(listed), listed
    shop.ctl("sale", "close", "lots", "--yes")
    after = shop.ctl("line", "list", "lots", "--not-drawn", "--all")
    assert {(entry["user_id"], entry["state"]) for entry in after} == {(user, "over") for user in losers}, after
    shop.call(200, "GET", path, who="viewer", listener="admin")
    expect(shop.get("/v1/sales/lots/entries?outcome=won", 400), field="query:outcome")
    expect(shop.get("/v1/sales/nowhere/entries?outcome=not_drawn", 404), subject="sale")
    shop.sale("no-draw", 1)
    expect(shop.get("/v1/sales/no-draw/entries?outcome=not_drawn", 404), detail="The sale has no draw.")


if __name__ == "__main__":
    with Cluster(harness.build(), nodes=1, gateway=False, shop_key=True) as one_node:
        one_node.ctl("cluster", "database", "none", "--yes")
        harness.run_tests(globals(), Shop(one_node))
