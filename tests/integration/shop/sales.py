#!/usr/bin/env python3
"""A sale's life beyond its definition: draft, published, over, prolonged, closed, reopened; its
history; rights that end; rehearsals; units that go to a line or are drawn.

Usage: sales.py BUILD
"""
import contextlib
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import harness
from clients.demo_shop import open_sale
from clients.times import at
from demo_cluster import DEMO, ENVIRONMENT, ctl, demo, rows
from processes import wait


def http(method, path, body=None, *, who=None, admin=False, key=None, local=False, prefer=None):
    """Returns (status, JSON, headers). who: admin or backend; None: anybody. Reads ask the leader, for another node may be
    behind, unless local."""
    if method == "GET" and not local and "consistency=" not in path:
        path += ("&" if "?" in path else "?") + "consistency=strong"
    answer = DEMO.expect(None, method, path, body, who, key, {"Prefer": prefer} if prefer else {}, "admin" if admin else "public")
    return answer.status, answer.json, answer.headers


def change(sale, wanted=200, **fields):
    status, body, _ = http("PATCH", f"/v1/sales/{sale}", fields, who="admin", admin=True)
    assert status == wanted, body
    return body


def drafts():
    open_sale("next", "--offer", "thing=100", "--draft", "--figures-hidden", "--orders-per-user", "1")
    assert http("GET", "/v1/sales/next")[0] == 404
    assert "next" not in [s["id"] for s in http("GET", "/v1/sales")[1]["items"]]
    status, sale, headers = wait("the draft is visible", lambda: (
        a if (a := http("GET", "/v1/sales/next", who="backend", local=True))[0] == 200 else None))
    assert (status, sale["draft"], headers["cache-control"]) == (200, True, "no-store")
    assert sale["changed_by"] == "local", sale
    refused = ctl("order", "place", "next", "--user", "ann", "--line", "thing", status=4)
    assert "NOT_FOUND" in refused, refused
    change("next", draft=False)
    status, sale, _ = http("GET", "/v1/sales/next?consistency=strong")
    assert (status, sale["phase"], sale["sold_out"]) == (200, "open", False)
    assert not {"orders_placed", "changed_by", "draft"} & set(sale) and "available" not in sale["offers"][0], sale
    assert sale["offers"][0]["title"] == "A thing", sale
    ctl("order", "place", "next", "--user", "ann", "--line", "thing")
    status, sale, _ = http("GET", "/v1/sales/next?consistency=strong", who="backend")
    assert (sale["orders_placed"], sale["offers"][0]["reserved"], sale["changed_by"]) == (1, 1, "admin"), sale
    # What an operator reads can be put back, and changes nothing.
    request = http("PATCH", "/v1/sales/next", sale, who="admin", admin=True)
    assert request[0] == 200 and request[1]["version"] == sale["version"], request


def goes_on():
    def order(user, status=0):
        return ctl("order", "place", "next", "--user", user, "--line", "thing", status=status)

    wait("an end is accepted", lambda: http(  # one that has passed on the way is refused
        "PATCH", "/v1/sales/next", {"closes_at": at(1)}, who="admin", admin=True)[0] == 200)
    wait("the sale closes", lambda: ctl("sale", "get", "next")["phase"] == "closed")
    assert "SALE_CLOSED" in order("bob", 4)
    change("next", closes_at=at(3600))
    order("bob")
    assert "ORDER_LIMIT_REACHED" in order("ann", 4)
    ctl("sale", "close", "next", "--yes")
    assert change("next", 409, title="Again")["code"] == "SALE_CLOSED"
    # Given again because its outcome was unknown, it finds the sale open.
    reopened = [ctl("sale", "reopen", "next", "--idempotency-key", "reopen-1") for _ in range(2)]
    assert [(r["phase"], r["version"]) for r in reopened] == [("open", reopened[0]["version"])] * 2, reopened
    assert "ORDER_LIMIT_REACHED" in order("ann", 4)
    ctl("sale", "close", "next", "--yes")
    status, body, _ = http("POST", "/v1/sales/next/reopen", {"closes_at": at(-5)}, who="admin", admin=True)
    assert (status, body["field"]) == (400, "/closes_at") or body["code"] == "SALE_CLOSED", body
    status, body, _ = http("POST", "/v1/sales/next/reopen", {"closes_at": at(7200)}, who="admin", admin=True)
    assert (status, body["phase"]) == (200, "open"), body
    order("eve")


def history():
    def brief(changes):
        return [(c["version"], c["by"], c.get("sku"), c["fields"]) for c in changes]

    change("next", title="Ann's")
    claim = {"name": "https://müller.example/captcha_at", "max_age_ms": 600000}
    change("next", title="Again", token_claims=[claim])
    http("PATCH", "/v1/sales/next/offers/thing", {"unit_price": 90}, who="admin", admin=True)
    ctl("sale", "pause", "next")
    version = ctl("sale", "get", "next")["version"]
    deadline = time.monotonic() + 60
    while True:  # first from memory, then from PostgreSQL: the same
        status, page, _ = http("GET", "/v1/sales/next/changes?limit=3", who="backend")
        assert status == 200 and page["next_cursor"], page
        newest = brief(page["items"])
        assert newest[0][0] == version and newest[0][3] == {"paused": {"old": False, "new": True}}, newest
        assert newest[0][1] == "local", newest
        assert newest[1] == (version - 1, "admin", "thing", {"unit_price": {"old": 100, "new": 90}}), newest
        assert newest[2] == (version - 2, "admin", None, {"title": {"old": "Ann's", "new": "Again"},
                                                          "token_claims": {"old": [], "new": [claim]}}), newest
        if rows("SELECT max(version) FROM holdfast.sale_changes WHERE sale_id = 'next'") == [str(version)]:
            break
        assert time.monotonic() < deadline, "PostgreSQL does not get the changes"
    first = ctl("sale", "changes", "next")[-2:]
    assert [(c["version"], c["sku"]) for c in first] == [(1, "thing"), (1, None)], first
    assert first[0]["fields"]["unit_price"] == {"old": None, "new": 100}, first
    assert first[1]["fields"]["currency"] == {"old": None, "new": "EUR"}, first
    assert "unit_price 1.00 EUR -> 0.90 EUR" in DEMO.ctl("sale", "changes", "next", "-o", "table").stdout
    assert "unit_price 100 -> 90" in DEMO.ctl("sale", "changes", "next", "-o", "plain").stdout
    open_sale("dinar", "--offer", "thing=100")
    ctl("sale", "put", "dinar", "--currency", "KWD")
    ctl("sale", "put", "dinar", "--offer", "thing=200")
    table = DEMO.ctl("sale", "changes", "dinar", "-o", "table").stdout
    assert "0.100 KWD -> 0.200 KWD" in table and "unit_price - -> 100" in table, table  # that price was in another currency
    assert http("GET", "/v1/sales/next/changes")[0] == 401
    assert http("GET", "/v1/sales/none/changes", who="backend")[0] == 404


def rights_end():
    open_sale("first", "--offer", "thing=5", "--eligibility-required", "--eligibility-limit", 1, "--orders-per-user", 1)
    assert ctl("eligibility", "grant", "first", "ann", "--use-by", "+1h")["use_by"]
    status, body, _ = http("POST", "/v1/sales/first/eligibilities", {"user_id": "bob", "use_by": at(-9)}, who="backend")
    assert (status, body["field"]) == (400, "/use_by"), body
    assert "ELIGIBILITY_EXHAUSTED" in ctl("eligibility", "grant", "first", "bob", status=4)
    assert ctl("eligibility", "grant", "first", "ann", "--use-by", "+30m")["existed"]  # the end can be moved
    wait("an end is accepted", lambda: http(  # one that has passed on the way is refused
        "POST", "/v1/sales/first/eligibilities", {"user_id": "ann", "use_by": at(1)}, who="backend")[0] == 200)
    wait("the eligibility ends", lambda: not ctl("eligibility", "get", "first", "ann")["granted"])
    assert "NOT_ELIGIBLE" in ctl("order", "place", "first", "--user", "ann", "--line", "thing", status=4)
    status, body, _ = http("POST", "/v1/sales/first/eligibilities", {"user_id": "bob", "use_by": at(3600)}, who="backend")
    assert status == 201 and body["use_by"], body
    ctl("order", "place", "first", "--user", "bob", "--line", "thing")
    change("first", open_to_all_at=at(-1))
    ctl("order", "place", "first", "--user", "ann", "--line", "thing")
    wait("the event is in PostgreSQL", lambda: rows(
        "SELECT payload ->> 'lapsed' FROM holdfast.outbox WHERE type = 'eligibility.revoked'") == ["true"])


def rehearsal():
    def stock():
        sku = ctl("sku", "get", "thing")
        return sku["available"], sku["reserved"], sku["sold"]

    before = stock()
    open_sale("dress", "--offer", "thing=5", "--rehearsal", "--orders-per-user", 9)
    assert "dress" not in [s["id"] for s in http("GET", "/v1/sales")[1]["items"]]
    assert http("GET", "/v1/sales/dress?consistency=strong")[1]["rehearsal"] is True
    orders = [ctl("order", "place", "dress", "--user", "ann", "--line", "thing")["order_id"] for _ in range(3)]
    cart = {"sale_id": "dress", "user_id": "ann", "lines": [{"sku": "thing", "quantity": 1}]}
    http("POST", "/v1/orders", cart, who="backend", key="cart-1", prefer="respond-async")
    assert http("GET", "/v1/order-requests/cart-1?wait=10", who="backend")[1]["state"] == "placed"
    ctl("order", "pay", orders[0])
    assert http("GET", f"/v1/orders/{orders[0]}?consistency=strong", who="backend")[1]["rehearsal"] is True
    assert change("dress", 409, rehearsal=False)["code"] == "SALE_IN_USE"
    assert http("POST", "/v1/sales/next/clear", who="admin", admin=True)[1]["code"] == "NOT_A_REHEARSAL"
    assert http("POST", "/v1/sales/dress/clear", who="backend", admin=True)[0] == 403
    status, body, _ = http("POST", "/v1/sales/dress/clear", who="admin", admin=True)
    assert (status, body["phase"]) == (200, "paused"), body
    assert stock() == before, (stock(), before)
    assert [ctl("order", "get", o)["status"] for o in orders] == ["refunded", "cancelled", "cancelled"]
    change("dress", rehearsal=False)
    ctl("sale", "resume", "dress")
    assert ctl("sale", "get", "dress")["orders_placed"] == 0
    real = ctl("order", "place", "dress", "--user", "ann", "--line", "thing")["order_id"]
    assert "rehearsal" not in http("GET", f"/v1/orders/{real}?consistency=strong", who="backend")[1]
    status, again, _ = http("POST", "/v1/orders", {**cart, "user_id": "bob"}, who="backend", key="cart-1")
    assert status == 201, again  # the key is free, and the gateway does not go on telling of the rehearsal's order
    time.sleep(2)
    assert http("GET", "/v1/order-requests/cart-1", who="backend")[1]["order_id"] == again["order_id"]
    assert "NOT_A_REHEARSAL" in ctl("sale", "clear", "dress", "--yes", status=4)
    wait("the order is in PostgreSQL", lambda: rows(
        f"SELECT count(*) FROM holdfast.outbox WHERE aggregateid = '{real}'") == ["1"])
    marked = rows("SELECT DISTINCT payload ->> 'rehearsal' FROM holdfast.outbox WHERE payload ->> 'sale' = 'dress' AND "
                  f"aggregatetype = 'order' AND aggregateid NOT IN ('{real}', '{again['order_id']}')")
    assert marked == ["true"], marked
    assert rows(f"SELECT payload ? 'rehearsal' FROM holdfast.outbox WHERE aggregateid = '{real}'") == ["f"]


def enter(sale, user, sku, quantity=1, wanted=201):
    status, body, _ = http("POST", f"/v1/sales/{sale}/entries", {"sku": sku, "quantity": quantity, "user_id": user},
                           who="backend")
    assert status == wanted, body
    return body


def me(sale, user):
    status, body, _ = http("GET", f"/v1/sales/{sale}/me?user_id={user}&consistency=strong", who="backend")
    assert status == 200, body
    return body


def line():
    ctl("sku", "put", "rare")
    ctl("sku", "adjust", "rare", "+2")
    ctl("sale", "put", "queue", "--offer", "rare=100", "--currency", "EUR", "--opens", "+1h", "--closes", "+2h",
        "--allocation", "line", "--line-payment-timeout", "30m")
    assert me("queue", "ann")["state"] == "open"  # she can enter
    first = enter("queue", "ann", "rare")
    assert (first["people_ahead"], first["units_left"], first["outlook"]) == (0, 2, "likely"), first
    assert 3000000 < first["wait_ms"]["from"] <= first["wait_ms"]["to"] < 3700000, first
    second = enter("queue", "bob", "rare", 2)
    assert (second["people_ahead"], second["units_ahead"], second["outlook"]) == (1, 1, "possible"), second
    assert enter("queue", "bob", "rare", 2, 200)["entry_id"] == second["entry_id"]
    other = enter("queue", "bob", "rare", 1, 409)
    assert other["code"] == "IN_LINE" and "In a draw, it has the same chance" in other["detail"], other
    enter("queue", "eve", "rare")
    enter("queue", "tom", "rare")
    assert http("DELETE", "/v1/sales/queue/entries/tom", who="backend")[0] == 204
    assert http("GET", "/v1/sales/queue/entries/tom?consistency=strong", who="backend")[1]["state"] == "left"
    assert http("GET", "/v1/sales/queue/entries/nobody", who="backend")[0] == 404
    assert [e["user_id"] for e in ctl("line", "list", "queue")] == ["ann", "bob", "eve"]
    assert [e["user_id"] for e in http("GET", "/v1/sales/queue/entries", who="backend", admin=True)[1]["items"]] == [
        "ann", "bob", "eve"]
    assert me("queue", "bob")["state"] == "line"

    change("queue", opens_at=at(-1))  # two units: bob wants both, and lets eve pass
    wait("eve has her turn", lambda: me("queue", "eve")["state"] == "turn")
    orders = [me("queue", user)["order"] for user in ("ann", "eve")]
    assert all(o["from_line"] and o["status"] == "pending_payment" for o in orders), orders
    bob = me("queue", "bob")
    assert (bob["state"], bob["entry"]["people_ahead"], bob["entry"]["outlook"]) == ("line", 0, "possible"), bob

    body = {"sale_id": "queue", "user_id": "kim", "lines": [{"sku": "rare", "quantity": 1}]}
    assert http("POST", "/v1/orders", body, who="backend", key="kim-1")[1]["code"] == "SOLD_OUT"
    status, waits, headers = http("POST", "/v1/orders", {**body, "if_sold_out": "line"}, who="backend", key="kim-2")
    assert (status, waits["state"], headers["location"]) == (202, "waiting", "/v1/sales/queue/entries/kim"), waits
    again = http("POST", "/v1/orders", {**body, "if_sold_out": "line"}, who="backend", key="kim-2")
    assert again[:2] == (202, waits) and again[2]["idempotency-replayed"] == "true", again
    batch = {"orders": [{**body, "key": "kim-2", "if_sold_out": "line"}]}
    result = http("POST", "/v1/orders/batch", batch, who="backend")[1]["results"][0]
    assert (result["status"], result["entry"]) == (202, waits), result
    assert http("GET", "/v1/order-requests/kim-2", who="backend")[1]["state"] == "in_line"
    ctl("line", "leave", "queue", "kim")
    assert ctl("line", "show", "queue", "kim")["state"] == "left"
    for order in orders:
        ctl("order", "cancel", order["order_id"])
    assert wait("bob has his turn", lambda: me("queue", "bob").get("order"))["lines"][0]["quantity"] == 2


@contextlib.contextmanager
def draw_in_pages():
    """Gives the address of what the gateway has published of the draw, with its list in pages as if it were large."""
    class Published(BaseHTTPRequestHandler):
        def do_GET(self):
            path, _, at = self.path.partition("?cursor=")
            body, more = DEMO.expect(200, "GET", path).body, False
            if path.endswith("/entries"):
                entries, at = body.splitlines(keepends=True), int(at or 0)
                body, more = b"".join(entries[at:at + 8]), at + 8 < len(entries)
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            if more:
                self.send_header("Link", f'<{path}?cursor={at + 8}>; rel="next"')
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Published) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def draw():
    def published(path=""):
        return http("GET", f"/v1/sales/lots/draw{path}")

    ctl("sku", "put", "lot")
    ctl("sku", "adjust", "lot", "+3")
    sale = ("sale", "put", "lots", "--offer", "lot=100", "--currency", "EUR", "--opens", "now", "--closes", "+2h", "--allocation",
            "draw", "--draw-source", "the number of Sunday", "--draws")
    assert "closed at 2024-11-22" in ctl(*sale, "2024-11-22T18:00:00Z", status=4)  # the year of an old example
    page = (harness.ROOT / "docs/guides/waiting-line.md").read_text(encoding="utf-8")
    ctl(*sale, re.search(r"--draws (\+\w+) ", page)[1])  # a relative time, which cannot pass
    users = {enter("lots", f"u{i}", "lot")["entry_id"]: f"u{i}" for i in range(20)}
    assert me("lots", "u0")["state"] == "draw" and me("lots", "late")["state"] == "open"
    assert (published()[1]["state"], published("/entries")[1]["code"]) == ("open", "NOT_DRAWN")
    program = re.search(r"```python\n(# verify_draw.py.*?)```", page, re.S)[1]

    def verify_too_early():
        done = subprocess.run([sys.executable, "-", ENVIRONMENT["HOLDFAST_URL"], "lots"], input=program, capture_output=True,
                              text=True, timeout=60)
        assert (done.returncode, done.stderr) == (1, "The draw has not been made yet.\n"), done

    verify_too_early()
    assert http("GET", "/v1/sales/queue/draw")[0] == 404
    value = {"value": "4711 0815"}
    assert http("POST", "/v1/sales/lots/draw", value, who="admin", admin=True)[1]["code"] == "NOT_DRAWN"
    change("lots", draws_at=at(1))
    wait("the list is sealed", lambda: published()[1]["state"] == "sealed")
    assert "lots waits for the number of Sunday: holdfastctl sale draw lots VALUE\n" in ctl("status", status=1)
    verify_too_early()
    with tempfile.TemporaryDirectory() as folder:
        files = folder + "/draw.json", folder + "/entries.txt"
        pathlib.Path(files[0]).write_text(json.dumps(published()[1]), encoding="utf-8")
        pathlib.Path(files[1]).write_text("".join(f"{id_}\n" for id_ in sorted(users)), encoding="utf-8")
        assert ctl("sale", "verify-draw", *files, "--entry", min(users).upper()) == []  # without ranks so far
        assert "the entry 0123 is not in the sealed list" in ctl("sale", "verify-draw", *files, "--entry", "0123", status=1)
    assert enter("lots", "late", "lot", wanted=409)["code"] == "LINE_CLOSED"
    assert http("POST", "/v1/sales/lots/draw", value, who="backend", admin=True)[0] == 403
    for _ in range(2):
        assert http("POST", "/v1/sales/lots/draw", value, who="admin", admin=True)[0] == 200
    assert "DRAWN" in ctl("sale", "draw", "lots", "another", "--yes", status=4)
    wait("the draw is done", lambda: published()[1]["state"] == "done")

    # What the documentation tells everybody to run, and the command that needs no cluster.
    commands = re.search(r"```sh\n(curl [^`]*?)holdfastctl sale verify-draw", page)[1].replace("/launch/", "/lots/")
    with tempfile.TemporaryDirectory() as folder, draw_in_pages() as url:
        done = subprocess.run([sys.executable, "-", url, "lots"], input=program, capture_output=True, text=True, timeout=60,
                              check=True)
        ranks = [row.split()[1] for row in done.stdout.splitlines()]
        assert set(ranks) == set(users), done.stdout
        subprocess.run(["sh", "-ec", commands], cwd=folder, env={**os.environ, "HOLDFAST_URL": url}, timeout=60, check=True)
        files = folder + "/draw.json", folder + "/entries.txt"
        pathlib.Path(files[0]).write_bytes(b"\xEF\xBB\xBF" + pathlib.Path(files[0]).read_bytes())  # as some editors save it
        assert [row["entry_id"] for row in ctl("sale", "verify-draw", *files)] == ranks
        for file in map(pathlib.Path, files):  # as PowerShell saves them
            file.write_text(file.read_text(encoding="utf-8-sig"), encoding="utf-16", newline="\r\n")
        assert ctl("sale", "verify-draw", *files, "--entry", ranks[7].upper())[0]["place"] == 8
        assert "not in the sealed list" in ctl("sale", "verify-draw", *files, "--entry", "no-entry", status=1)
        pathlib.Path(files[1]).write_text("".join(f"{id_}\n" for id_ in sorted(ranks)[1:]), encoding="utf-8")
        assert "NOT THE ONE" in ctl("sale", "verify-draw", *files, status=1)
    states = wait("the winners have their turn",
                  lambda: (s := [me("lots", users[id_])["state"] for id_ in ranks]).count("turn") == 3 and s)
    assert states == ["turn"] * 3 + ["not_drawn"] * 17, states
    late = me("lots", "late")  # took no part, and cannot any more
    assert late["state"] == "sold_out" and "can_enter" not in late, late


UNTIL = "2099-01-01T00:00:00.000Z"
LATER = {"pending_payment_timeout_ms": 60 * 86400000, "line_hold_ms": 86400000, "buyer_exchange_until": UNTIL}
LATER_FLAGS = ("--pending-payment-timeout=60d", "--line-hold=24h", "--buyer-exchange-until=" + UNTIL)


def later_options():
    def public():
        return {name: value for name, value in http("GET", "/v1/sales/later")[1].items() if name in LATER}

    open_sale("later", "--offer", "thing=1", *LATER_FLAGS)
    change("later", title="Other changes keep them")
    ctl("sale", "put", "later", "--strikes", "2")
    assert public() == LATER and LATER.items() <= ctl("sale", "get", "later").items()
    for name, value in (("pending_payment_timeout_ms", 999), ("pending_payment_timeout_ms", 60 * 86400000 + 1),
                        ("line_hold_ms", 86400001), ("line_hold_ms", -1), ("buyer_exchange_until", True)):
        assert change("later", 400, **{name: value})["field"] == "/" + name
    assert "0, or between 1000 and" in ctl("sale", "put", "later", "--pending-payment-timeout=999ms", status=2)
    assert public() == LATER
    change("later", pending_payment_timeout_ms=1000, line_hold_ms=None)
    ctl("sale", "put", "later", "--reset", "buyer-exchange-until")
    assert public() == {"pending_payment_timeout_ms": 1000}
    wait("the history in PostgreSQL", lambda: rows(
        "SELECT max(version) FROM holdfast.sale_changes WHERE sale_id = 'later'") == ["5"])
    reset, changed, *_, first = (item["fields"] for item in ctl("sale", "changes", "later"))
    assert {name: first[name] for name in LATER} == {name: {"old": None, "new": value} for name, value in LATER.items()}, first
    assert changed == {"pending_payment_timeout_ms": {"old": 60 * 86400000, "new": 1000},
                       "line_hold_ms": {"old": 86400000, "new": 0}}, changed
    assert reset == {"buyer_exchange_until": {"old": UNTIL, "new": None}}, reset


def main():
    with demo():
        ctl("sku", "put", "thing", "--title", "A thing")
        ctl("sku", "adjust", "thing", "+10")
        drafts()
        goes_on()
        history()
        rights_end()
        rehearsal()
        line()
        draw()
        later_options()
        verdicts = ctl("audit")
        assert all(v["ok"] for v in verdicts) if isinstance(verdicts, list) else verdicts, verdicts
        print("ok")


if __name__ == "__main__":
    main()
