"""What the gateway does over time: order, waiting, repetition, overload, loss of the node, the end.

    gateway_behaviour.py GATEWAY NODE [--https-workers] [NAME …]        only the tests with these names
"""
import hashlib
import hmac
import itertools
import json
import os
import pathlib
import random
import re
import signal
import socket
import ssl
import struct
import subprocess
import sys
import time

import harness
from clients.metrics import metric
from clients.times import unix_time
from clients.web import fetch
from clusters.gateway import run_gateway_tests
from clusters.signals import frozen
from processes import PATIENCE_S, children, free_port, wait

SEED = int(os.environ.get("SEED", "1"))


def order_body(user, sku="A", quantity=1):
    return json.dumps({"sale_id": "open", "user_id": user,
                       "lines": [{"sku": sku, "quantity": quantity}]}).encode()


def order_request(stage, user, key, **headers):
    return stage.request_bytes("POST", "/v1/orders", order_body(user),
                               {**stage.authorization("backend"), "Idempotency-Key": key, **headers})


def stock(stage, sku):
    s = stage.expect(200, "GET", f"/v1/skus/{sku}?consistency=strong", who="viewer").json
    assert s["available"] + s["reserved"] + s["sold"] == s["received"]
    return s


def test_pipelined_burst_is_answered_in_order(stage):
    wire = stage.connect("public")
    count = 300  # more than --pipeline-max
    wire.send(b"".join(order_request(stage, f"burst{i}", f"burst-{i}") for i in range(count)))
    ids = []
    for i in range(count):
        answer = wire.read()
        assert answer.status == 201 and answer.json["user_id"] == f"burst{i}", answer.body
        ids.append(answer.json["order_id"])
    assert len(set(ids)) == count
    wire.close()


def test_slow_and_fast_requests_keep_their_order(stage):
    wire = stage.connect("public")
    wire.send(order_request(stage, "mixed", "mixed-1")
              + stage.request_bytes("GET", "/livez")
              + stage.request_bytes("GET", "/v1/order-requests/never?wait=1", None,
                                    stage.authorization("backend"))
              + stage.request_bytes("GET", "/livez")
              + order_request(stage, "mixed", "mixed-1"))
    assert [wire.read().status for _ in range(5)] == [201, 200, 404, 200, 201]
    wire.close()


def test_the_time_goes_on(stage):
    """Also while nothing happens, and near the clock of this machine, which the only node has, too."""
    def now():
        return unix_time(stage.expect(200, "GET", "/v1/time").json["time"])
    first = now()
    assert abs(first - time.time()) < PATIENCE_S
    wait("the time goes on", lambda: now() > first + 0.3)


def test_patches_at_the_same_time_are_all_kept(stage):
    stage.put_sale("edited", ["A"])
    fields = {"title": "Ours", "orders_per_user_max": 7, "units_per_user_max": 8, "eligibility_limit": 9,
              "strikes_max": 10, "denial_ms": 11, "payment_timeout_ms": 12, "late_payment": "refund"}
    wires = [stage.connect("admin") for _ in fields]
    for wire, (name, value) in zip(wires, fields.items()):
        wire.send(stage.request_bytes("PATCH", "/v1/sales/edited", json.dumps({name: value}).encode(),
                                      stage.authorization("admin")))
    for wire in wires:
        assert wire.read().status == 200
        wire.close()
    sale = stage.expect(200, "GET", "/v1/sales/edited?consistency=strong").json
    assert {name: sale[name] for name in fields} == fields
    assert sale["version"] == 1 + len(fields)


def test_bytes_one_at_a_time(stage):
    wire = stage.connect("public")
    for byte in order_request(stage, "drip", "drip-1"):
        wire.send(bytes([byte]))
    first = wire.read()
    assert first.status == 201
    wire.send(order_request(stage, "drip", "drip-1"))
    assert wire.read().body == first.body
    wire.close()


def test_continue(stage):
    wire = stage.connect("public")
    head, body = order_request(stage, "polite", "polite-1", Expect="100-continue").split(b"\r\n\r\n", 1)
    wire.send(head + b"\r\n\r\n")
    while b"\r\n\r\n" not in wire.buffer:
        wire._more()
    assert wire.buffer.startswith(b"HTTP/1.1 100 "), wire.buffer
    wire.send(body)
    assert wire.read().status == 201
    wire.close()


def test_chunked_body(stage):
    body = order_body("chunky")
    chunks = b"".join(b"%x\r\n%s\r\n" % (len(body[i:i + 7]), body[i:i + 7])
                      for i in range(0, len(body), 7)) + b"0\r\n\r\n"
    wire = stage.connect("public")
    wire.send(stage.request_bytes("POST", "/v1/orders", chunks, {
        **stage.authorization("backend"), "Idempotency-Key": "chunky-1",
        "Transfer-Encoding": "chunked"}) + stage.request_bytes("GET", "/livez"))
    assert wire.read().status == 201 and wire.read().status == 200
    wire.close()


def test_asynchronous_order(stage):
    headers = {"Prefer": "respond-async"}
    body = order_body("later")
    accepted = stage.expect(202, "POST", "/v1/orders", body, who="backend", key="later-1", headers=headers)
    assert accepted.headers["location"] == "/v1/order-requests/later-1"
    assert accepted.headers["preference-applied"] == "respond-async"
    done = stage.expect(200, "GET", accepted.headers["location"] + "?wait=30", who="backend")
    assert done.json["state"] == "placed", done.body
    again = stage.expect(201, "POST", "/v1/orders", body, who="backend", key="later-1")
    assert again.json["order_id"] == done.json["order_id"]
    assert again.headers["idempotency-replayed"] == "true"
    assert stage.expect(404, "GET", accepted.headers["location"], who="backend2").code == "NOT_FOUND"
    stage.expect(202, "POST", "/v1/orders", order_body("later", "C"), who="backend", key="later-2",
                 headers=headers)
    refused = stage.expect(200, "GET", "/v1/order-requests/later-2?wait=30", who="backend")
    assert refused.json["state"] == "refused"
    direct = stage.call("POST", "/v1/orders", order_body("later", "C"), who="backend", key="later-2")
    assert direct.status == 409 and direct.code == "SOLD_OUT" and refused.json["problem"] == direct.json
    waited = stage.expect(201, "POST", "/v1/orders", order_body("later"), who="backend", key="later-3",
                          headers={"Prefer": "respond-async, wait=30"})
    assert waited.json["user_id"] == "later"


def test_a_repetition_tells_what_the_order_is_now(stage):
    """In its head: the body stays that of the first answer."""
    first = stage.expect(201, "POST", "/v1/orders", order_body("again"), who="backend", key="again-1")
    assert "holdfast-order-status" not in first.headers
    stage.expect(200, "POST", f"/v1/orders/{first.json['order_id']}/cancel", who="backend")
    again = stage.expect(201, "POST", "/v1/orders", order_body("again"), who="backend", key="again-1")
    assert again.body == first.body and first.json["status"] == "pending_payment"
    assert again.headers["holdfast-order-status"] == "cancelled"
    asked = stage.expect(200, "GET", "/v1/order-requests/again-1", who="backend").json
    assert asked["state"] == "placed" and asked["pay_by"] == first.json["pay_by"], asked
    assert (asked["status"], asked["user_id"]) == ("cancelled", "again")


def test_asynchronous_order_with_the_key_of_another(stage):
    """It is refused, and nobody hears of the other one's order in its place."""
    headers = {"Prefer": "respond-async"}

    def state(key):
        return stage.expect(200, "GET", f"/v1/order-requests/{key}?wait=30", who="backend").json

    first = stage.expect(201, "POST", "/v1/orders", order_body("first"), who="backend", key="cart-1")
    stage.expect(202, "POST", "/v1/orders", order_body("second"), who="backend", key="cart-1", headers=headers)
    refused = state("cart-1")
    direct = stage.expect(422, "POST", "/v1/orders", order_body("second"), who="backend", key="cart-1")
    assert refused == {"key": "cart-1", "state": "refused", "problem": direct.json}, refused
    assert direct.code == "IDEMPOTENCY_KEY_REUSED"
    again = stage.expect(201, "POST", "/v1/orders", order_body("first"), who="backend", key="cart-1", headers=headers)
    assert again.json == first.json and state("cart-1") == refused
    stage.expect(202, "POST", "/v1/orders", order_body("first"), who="backend", key="cart-2", headers=headers)
    placed = state("cart-2")
    late = stage.expect(422, "POST", "/v1/orders", order_body("second"), who="backend", key="cart-2", headers=headers)
    assert late.json == direct.json and placed["state"] == "placed" and state("cart-2") == placed


def batch(stage, orders, who="backend"):
    return stage.call("POST", "/v1/orders/batch", {"orders": orders}, who=who)


def batch_order(user, key, sku="A", quantity=1, **changes):
    return {"key": key, "sale_id": "open", "user_id": user, "lines": [{"sku": sku, "quantity": quantity}], **changes}


def test_many_orders_at_once(stage):
    """A thousand keys, an answer for each; sent again, and one by one, the same keys give the same orders."""
    before = stock(stage, "A")["reserved"]
    orders = [batch_order(f"many{i}", f"many-{i}") for i in range(1000)]
    first = batch(stage, orders)
    assert first.status == 200, first.body
    results = first.json["results"]
    assert [r["key"] for r in results] == [o["key"] for o in orders]
    assert {r["status"] for r in results} == {201} and not any("replayed" in r for r in results)
    assert len({r["order"]["order_id"] for r in results}) == 1000
    assert stock(stage, "A")["reserved"] == before + 1000
    again = batch(stage, orders).json["results"]
    assert all(r.pop("replayed") for r in again) and again == results
    single = stage.place("open", "many7", "many-7")
    assert single.status == 201 and single.json == results[7]["order"]
    assert stock(stage, "A")["reserved"] == before + 1000


def test_refused_orders_of_many(stage):
    orders = [batch_order("some1", "some-1"), batch_order("some2", "some-2", "C"),
              batch_order("some3", "some-3", sale_id="nowhere"), batch_order("some4", "some-1", quantity=2),
              batch_order("some5", "some-5")]
    results = batch(stage, orders).json["results"]
    assert [r["status"] for r in results] == [201, 409, 404, 422, 201], results
    assert [r["problem"]["code"] for r in results[1:4]] == ["SOLD_OUT", "NOT_FOUND", "IDEMPOTENCY_KEY_REUSED"]
    assert results[1]["problem"] == stage.place("open", "some2", "some-2", "C").json
    for wrong, field in (([], "/orders"), ([batch_order("x", "x")] * 1001, "/orders"),
                         ([batch_order("x", "x"), batch_order("x", "a b")], "/orders/1/key"),
                         ([batch_order("x", "y", quantity=0)], "/orders/0/lines/0/quantity"),
                         ([{**batch_order("x", "z"), "colour": "red"}], "/orders/0/colour"),
                         ([batch_order(None, "x")], "/orders/0/user_id")):
        answer = batch(stage, wrong)
        assert (answer.status, answer.json["field"]) == (400, field), answer.body
    assert stage.expect(404, "GET", "/v1/order-requests/x", who="backend").code == "NOT_FOUND", "nothing happened"
    assert batch(stage, orders, "user:some1").status == 403
    with frozen(stage.node.pid):
        answer = stage.call("POST", "/v1/orders/batch", {"orders": [batch_order("late", "late-1")]}, who="backend",
                            headers={"Prefer": "wait=1"})
    assert answer.json["results"][0]["status"] in (503, 504), answer.body
    assert batch(stage, [batch_order("late", "late-1")]).json["results"][0]["status"] == 201


def client_environment(stage):
    """In it, Python and curl trust the gateway's certificate."""
    trust = dict.fromkeys(("SSL_CERT_FILE", "CURL_CA_BUNDLE"), stage.authority.file) if stage.tls else {}
    return {**os.environ, **trust}


def page_example(name, page):
    """The Python program of this name in that page of docs/."""
    page = harness.ROOT / "docs" / page
    return re.search(rf"^```python\n(# {re.escape(name)} .*?)^```$", page.read_text(), re.M | re.S)[1]


def test_examples_of_the_page(stage):
    user_token = ["-c", page_example("user_token.py", "guides/ordering.md")]
    report_payment = ["-B", harness.ROOT / "examples/payments/report_payment.py"]

    def example(program, *arguments, wrong=None):
        return subprocess.run([sys.executable, *program, *arguments], check=True, text=True, timeout=60,
                              capture_output=True, env={
                                  **client_environment(stage), "HOLDFAST_URL": stage.url("public"),
                                  "HOLDFAST_USER_TOKEN_SECRET_FILE": stage.path("user.secret"),
                                  "HOLDFAST_PAYMENT_SECRET_FILE": stage.path("payment.secret"),
                                  **(wrong or {})}).stdout.strip()

    user = {"Authorization": "Bearer " + example(user_token, "paula")}
    placed = stage.expect(201, "POST", "/v1/orders", order_body("paula"), key="page-1", headers=user)
    order = placed.json["order_id"]
    paid = json.loads(example(report_payment, "page-evt-1", order, str(placed.json["amount"]), "EUR"))
    assert paid == {"outcome": "paid", "order_id": order, "status": "paid", "missing": 0}, paid
    assert [o["status"] for o in stage.expect(200, "GET", "/v1/orders", headers=user).json["items"]] == ["paid"]
    try:
        example(report_payment, "page-evt-2", "none", "250", "EUR", wrong={"HOLDFAST_PAYMENT_SECRET_FILE": "/dev/null"})
    except subprocess.CalledProcessError as ended:
        assert json.loads(ended.stdout)["code"] == "INVALID_SIGNATURE", ended.stdout
    else:
        raise AssertionError("a wrong signature was taken")


def run_commands_of(stage, path, sale="launch", sku="phone-x"):
    """Runs the curl commands of a page of docs/ with what .demo/env sets. Returns each command with its response."""
    environment = {**client_environment(stage)}
    for name, listener in (("HOLDFAST_URL", "public"), ("HOLDFAST_ADMIN_URL", "admin")):
        environment[name] = stage.url(listener)
    for who in ("backend", "admin"):
        environment[f"HOLDFAST_{who.upper()}_KEY_FILE"] = stage.path(who + ".key")
        pathlib.Path(stage.path(who + ".key")).write_text(stage.keys[who] + "\n")
    page = (harness.ROOT / "docs" / path).read_text()
    page = page.replace("launch", sale).replace("phone-x", sku)
    commands = [c for block in re.findall(r"^```sh\n(.*?)^```$", page, re.M | re.S)
                for c in re.split(r"^(?=curl )", block, flags=re.M) if "/v1/" in c]
    results = []
    for command in commands:
        done = subprocess.run(["bash", "-c", command], env=environment, capture_output=True, text=True, timeout=60)
        assert done.returncode == 0, (command, done.stderr)
        response = json.loads(done.stdout or "{}")
        if "order_id" in response:
            environment["ORDER"] = response["order_id"]
        results.append((command, response))
    return results


def test_commands_of_the_page(stage):
    """They run as they stand: the gateway takes the key at the listener that they name."""
    stage.put_sku("phone-x", 1)
    stage.put_sale("launch", ["phone-x"])
    results = run_commands_of(stage, "reference/routes.md")
    assert len(results) >= 8, results
    for command, answer in results:
        assert answer.get("status") in (None, 404), (command, answer)  # 204, or there is no such order


def test_commands_of_the_ordering_guide(stage):
    """The guide's commands place an order and find it again. They get their own sale, because other tests change `launch`."""
    stage.put_sku("guide-sku", 1)
    stage.put_sale("guide-sale", ["guide-sku"])
    results = run_commands_of(stage, "guides/ordering.md", "guide-sale", "guide-sku")
    eligibility, placed, by_id, listed, request, sku = (response for _, response in results)
    assert (sku["reserved"], eligibility["granted"], placed["status"]) == (1, True, "pending_payment"), results
    assert by_id["order_id"] == placed["order_id"], by_id
    assert [order["order_id"] for order in listed["items"]] == [placed["order_id"]], listed
    assert (request["state"], request["order_id"]) == ("placed", placed["order_id"]), request


def test_payment_adapter_of_the_page(stage):
    """A platform of its own kind, its events through the adapter that docs/guides/payments.md describes."""
    port = free_port()
    program = harness.ROOT / "examples/payments/payment_adapter.py"
    adapter = subprocess.Popen(
        [sys.executable, program, str(port)], stderr=subprocess.DEVNULL,
        env={**client_environment(stage), "HOLDFAST_URL": stage.url("public"), "PLATFORM_SECRET": "platform",
             "HOLDFAST_PAYMENT_SECRET_FILE": stage.path("payment.secret")})

    def tell(event, secret=b"platform"):
        body = json.dumps(event).encode()
        signature = hmac.new(secret, body, hashlib.sha256).hexdigest()
        answer = fetch(f"http://127.0.0.1:{port}/", body=body, headers={"X-Platform-Signature": signature}, status=None)
        return answer.status, json.loads(answer.body) if answer.status == 200 else None

    def listens():
        with socket.socket() as s:
            return s.connect_ex(("127.0.0.1", port)) == 0

    try:
        wait("the adapter listens", listens)
        order = stage.expect(201, "POST", "/v1/orders", order_body("petra"), who="backend", key="adapter-1").json
        charge = {"id": "ch_1", "reference": order["order_id"], "amount": str(order["amount"] / 100), "currency": "eur"}
        assert tell({"id": "ev_1", "event": "charge.captured", "charge": charge}, b"another")[0] == 401
        status, answer = tell({"id": "ev_0", "event": "charge.declined", "charge": charge})
        assert (status, answer["outcome"]) == (200, "ignored"), answer
        status, answer = tell({"id": "ev_1", "event": "charge.captured", "charge": charge})
        assert (status, answer["outcome"], answer["status"]) == (200, "paid", "paid"), answer
        assert tell({"id": "ev_2", "event": "charge.captured", "charge": charge}) == (200, answer)
        status, answer = tell({"id": "ev_5", "event": "charge.refunded", "charge": {**charge, "refunded": "0.01"}})
        assert (status, answer["outcome"], answer["refunded_amount"]) == (200, "refunded", 1), answer
        # An id that stands for two charges: the other money is recorded nowhere, so somebody must hear of it.
        other = stage.expect(201, "POST", "/v1/orders", order_body("pola"), who="backend", key="adapter-3").json["order_id"]
        status, answer = tell({"id": "ev_6", "event": "charge.captured", "charge": {**charge, "reference": other}})
        assert (status, answer["reason"]) == (200, "IDEMPOTENCY_KEY_REUSED"), answer
        assert metric(stage, "holdfast_payment_ids_reused_total") == 1
        charge["id"] = "ch_2"
        status, answer = tell({"id": "ev_3", "event": "charge.captured", "charge": charge})
        assert (status, answer["outcome"], answer["reason"]) == (200, "rejected", "ORDER_NOT_PAYABLE"), answer
        # What the adapter cannot read is told as it is, so the money is not lost sight of.
        unpaid = stage.expect(201, "POST", "/v1/orders", order_body("pia"), who="backend", key="adapter-2").json["order_id"]
        for i, amount in enumerate(("19,99", "19.999", None)):
            charge = {"id": f"ch_4{i}", "reference": unpaid, "amount": amount, "currency": "eur"}
            status, answer = tell({"id": f"ev_4{i}", "event": "charge.captured", "charge": charge})
            assert (status, answer["reason"]) == (200, "AMOUNT_MISMATCH") and "amount must" in answer["detail"], answer
        # Money for something else: the platform must not repeat it for days.
        for stray in ({}, {"reference": "shop2-4711"}, {"reference": "0000000000001"}):
            status, answer = tell({"id": "ev_4", "event": "charge.captured",
                                   "charge": {"id": "ch_3", "amount": 19.99, "currency": "eur", **stray}})
            assert status == 200, answer
    finally:
        adapter.kill()
        adapter.wait()


def processor_seconds(process):
    """What it and its workers used so far."""
    rows = [pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
            for pid in (process.pid, *children(process.pid))]
    return sum(int(fields[11]) + int(fields[12]) for fields in rows) / os.sysconf("SC_CLK_TCK")


def spent_in(process, seconds):
    before = processor_seconds(process)
    time.sleep(seconds)
    return processor_seconds(process) - before


def in_flight(stage):
    return metric(stage, "holdfast_http_requests_in_flight") - 1  # without the one that asks


def crowd(stage, path, wires=40, each=50, others=0, **headers):
    """So many long polls of path, on a few connections. others: the requests that wait already. They are not measured,
    because a worker still counts a request for a moment after it has sent the response."""
    request = stage.request_bytes("GET", path, None, {**stage.authorization("backend"), **headers})
    all_wires = [stage.connect("public") for _ in range(wires)]
    for wire in all_wires:
        wire.send(request * each)
    wait("the crowd waits", lambda: in_flight(stage) == others + wires * each)
    return all_wires, each


def vanish(stage, wires):
    """Resets the connections: nobody is there any more to be answered."""
    for wire in wires:
        wire.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        wire.socket.close()
    wait("requests of callers that vanished end", lambda: in_flight(stage) == 0)


def crowd_costs_nothing(stage, path, **options):
    """Two seconds of waiting cost less than taking the requests in did, with whatever compiler and machine. A
    gateway that looked after each of them every few milliseconds would need more."""
    alone, before = spent_in(stage.gateway, 2), processor_seconds(stage.gateway)
    wires, each = crowd(stage, path, **options)
    time.sleep(0.2)  # what taking them in still has to do
    arrival = processor_seconds(stage.gateway) - before
    waiting = spent_in(stage.gateway, 2)
    assert waiting <= alone + arrival + 0.03, f"{path}: {waiting:.2f} s of a processor, {arrival:.2f} for their arrival"
    return wires, each


def test_who_waits_costs_nothing(stage):
    # For something that no node knows: one question waits there for all of them.
    vanish(stage, crowd_costs_nothing(stage, "/v1/order-requests/never?wait=60")[0])
    # For a log index: each waits at a node.
    vanish(stage, crowd_costs_nothing(stage, "/v1/skus?min_index=99999999999", Prefer="wait=60")[0])
    # For the end of an order that is on its way: it wakes them.
    with frozen(stage.node.pid):
        stage.expect(202, "POST", "/v1/orders", order_body("crowd"), who="backend", key="crowd-1",
                     headers={"Prefer": "respond-async"})
        wires, each = crowd_costs_nothing(stage, "/v1/order-requests/crowd-1?wait=60", others=1)
    states = {wire.read().json["state"] for wire in wires for _ in range(each)}
    assert states == {"placed"}, states
    for wire in wires:
        wire.close()


def test_a_crowd_waits_for_an_index(stage):
    """Thousands of reads at a node that wait for the same log index: it answers each when that is applied."""
    now = int(stage.expect(200, "GET", "/v1/skus", who="backend").headers["holdfast-log-index"])
    index = now + 100  # each order makes an entry, and a leader without any makes one now and then
    wires, each = crowd(stage, f"/v1/skus?min_index={index}", Prefer="wait=60")
    while now < index:
        now = int(stage.place("open", "crowd", f"index-{now}").headers["holdfast-log-index"])
    answers = [wire.read() for wire in wires for _ in range(each)]
    assert {a.status for a in answers} == {200}
    assert min(int(a.headers["holdfast-log-index"]) for a in answers) >= index
    for wire in wires:
        wire.close()


def test_pages(stage):
    placed = {stage.place("open", "pager", f"page-{i}").json["order_id"] for i in range(23)}
    seen, path = [], "/v1/orders?limit=4&user_id=pager&consistency=strong"
    for _ in range(200):
        answer = stage.expect(200, "GET", path, who="backend")
        assert len(answer.json["items"]) <= 4
        seen += [o["order_id"] for o in answer.json["items"]]
        if "next_cursor" not in answer.json:
            assert "link" not in answer.headers
            break
        path = re.fullmatch(r'<(.*)>; rel="next"', answer.headers["link"])[1]
    assert seen == sorted(placed, reverse=True), (len(seen), len(placed))  # the newest first
    own = stage.expect(200, "GET", "/v1/orders?consistency=strong", who="user:pager").json["items"]
    assert {o["order_id"] for o in own} <= placed


def test_the_next_page_is_a_uri(stage):
    """Whatever the caller wrote: in a path, clients leave more characters as they are than URIs have."""
    stage.put_sale("a|b", ["A"])
    for user in ("page1", "page2"):
        stage.expect(201, "POST", "/v1/sales/a%7Cb/eligibilities", {"user_id": user}, who="backend")
    link = stage.call("GET", "http://h/v1/sales/a|b/eligibilities?limit=1", who="backend", listener="admin").headers["link"]
    assert re.fullmatch(r'</v1/sales/a%7Cb/eligibilities\?cursor=[\w.~%-]+&limit=1>; rel="next"', link), link


def test_reading_what_was_written(stage):
    for i in range(50):
        written = stage.place("open", "reader", f"ryw-{i}")
        index = written.headers["holdfast-log-index"]
        read = stage.expect(200, "GET", f"/v1/orders/{written.json['order_id']}?min_index={index}",
                            who="user:reader")
        assert int(read.headers["holdfast-log-index"]) >= int(index)
        assert read.json["created_index"] == int(index)


def test_etags(stage):
    sale = stage.expect(200, "GET", "/v1/sales/calm")
    tag = sale.headers["etag"]
    for value, status in ((tag, 304), (f'"x", {tag}', 304), ("W/" + tag, 304), ("*", 304), ('"x"', 200)):
        answer = stage.expect(status, "GET", "/v1/sales/calm", headers={"If-None-Match": value})
        assert answer.headers["etag"] == tag and (status == 200) == bool(answer.body)
    assert stage.place("calm", "anyone", "calm-1", sku="D").status == 201
    changed = stage.expect(200, "GET", "/v1/sales/calm?consistency=strong", headers={"If-None-Match": tag})
    assert changed.headers["etag"] != tag and changed.json["version"] == sale.json["version"]
    body = {"title": "calm", "currency": "EUR", "opens_at": "2020-01-01T00:00:00Z",
            "closes_at": "2120-01-01T00:00:00Z", "offers": [{"sku": "D", "unit_price": 250}]}
    put = stage.expect(200, "PUT", "/v1/sales/calm", body, who="admin", listener="admin",
                       headers={"If-Match": tag})  # a sold unit is no conflict
    assert put.headers["etag"] == f'"{sale.json["version"] + 1}"'
    stage.expect(412, "PUT", "/v1/sales/calm", body, who="admin", listener="admin",
                 headers={"If-Match": tag})


def test_head(stage):
    got = stage.expect(200, "GET", "/v1/sales/open")
    head = stage.expect(200, "HEAD", "/v1/sales/open")
    assert head.headers["content-length"].isdigit() and not head.body and got.body


def test_slow_reader_harms_nobody(stage):
    wire = stage.connect("public")
    request = stage.request_bytes("GET", "/openapi.json")
    count = 400  # some 25 MB of answers, more than any socket buffer
    wire.socket.settimeout(0.2)
    sent = b""
    try:
        for i in range(count):
            wire.send(request)
            sent += request
    except (TimeoutError, BlockingIOError):
        pass
    wire.socket.settimeout(PATIENCE_S)
    for i in range(20):
        assert stage.call("GET", "/livez").status == 200
    sizes = {len(wire.read().body) for _ in range(len(sent) // len(request))}
    assert len(sizes) == 1
    wire.close()


def test_a_slow_line_gets_the_whole_answer(stage):
    """Over three times as long as --write-timeout allows for a pause."""
    stage.restart("--write-timeout", "2s")
    whole = stage.expect(200, "GET", "/openapi.json").body
    line = socket.socket()
    line.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2048)
    line.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1400)  # as in a real network: the kernel keeps little
    line.settimeout(PATIENCE_S)
    line.connect(("127.0.0.1", stage.ports["public"]))
    line = stage.tls.wrap_socket(line, server_hostname="127.0.0.1") if stage.tls else line
    line.sendall(stage.request_bytes("GET", "/openapi.json", None, {"Connection": "close"}))
    got = b""
    while part := line.recv(len(whole) // 60):
        got += part
        time.sleep(0.1)
    assert got.endswith(whole), f"{len(got)} of {len(whole)} bytes"
    line.close()


def test_callers_that_vanish(stage):
    for i in range(50):
        wire = stage.connect("public")
        wire.send(order_request(stage, f"gone{i}", f"gone-{i}") * 3)
        wire.socket.close()
    for i in range(50):
        answer = stage.place("open", f"gone{i}", f"gone-{i}")
        assert answer.status == 201, answer.body
    wait("requests of callers that vanished end", lambda: in_flight(stage) == 0)


def test_metrics(stage):
    page = stage.metrics_text()
    families = set()
    for line in page.splitlines():
        if line.startswith("# TYPE "):
            assert line.split()[2] not in families, line
            families.add(line.split()[2])
        elif not line.startswith("#"):
            sample = re.fullmatch(r'([a-z_]+)(\{[^}]*\}|\{([a-z]+="([^"\\]|\\.)*",?)*\})? [0-9.e+-]+|'
                                  r'[a-z_]+\{.*\} (\+Inf|[0-9.e+-]+)', line)
            assert sample, line
    for name in ("holdfast_build_info", "holdfast_http_requests_total", "holdfast_orders_total",
                 "holdfast_http_request_duration_seconds", "holdfast_http_connections",
                 "holdfast_shed_total", "holdfast_has_leader", "holdfast_idempotency_replays_total"):
        assert name in families, f"no {name}"
    assert "stage" not in page and "alice" not in page, "a user is in a label"


def test_monitoring_listener(stage):
    """It has what monitoring asks for, and nothing of administration."""
    stage.restart("--listen-monitoring", "127.0.0.1:0")
    stage.ports["monitoring"] = int(stage.gateway.wait_for(r"listening kind=monitoring .*port=(\d+)")[1])
    for path in ("/metrics", "/livez", "/readyz", "/version"):
        assert stage.expect(200, "GET", path, listener="monitoring").body
    for method, path in (("GET", "/v1/sales/open"), ("GET", "/v1/denylist"), ("PUT", "/v1/skus/A"), ("GET", "/dashboard")):
        said = stage.expect(404, method, path, body={} if method == "PUT" else None, who="admin", listener="monitoring").json
        assert "/metrics" in said["detail"], said


def test_changes_say_who_made_them(stage):
    for who, method, path, body, said in (
            ("manager", "POST", "/v1/sales/calm/pause", None, 'by=manager role=manager request="POST /v1/sales/calm/pause" id='),
            ("manager", "POST", "/v1/sales/calm/resume", None, 'by=manager role=manager request="POST /v1/sales/calm/resume" id='),
            ("admin", "PUT", "/v1/denylist/mallory", {}, 'by=admin role=admin request="PUT /v1/denylist/{user}" id=')):
        stage.expect(201 if method == "PUT" else 200, method, path, body, who=who, listener="admin")
        stage.gateway.wait_for(re.escape("changed " + said))
    assert not any("mallory" in line for line in stage.gateway.lines), "a user is in the log"
    before = sum("changed by=" in line for line in stage.gateway.lines)
    stage.expect(404, "POST", "/v1/sales/nowhere/pause", who="manager", listener="admin")
    stage.expect(200, "GET", "/v1/skus", who="manager")
    assert sum("changed by=" in line for line in stage.gateway.lines) == before


def access_lines(path, wanted, part=""):
    """So many lines, at the least: the log is written a few times a second. Without those of wait_ready,
    which asks as often as the machine is slow."""
    def lines():
        return [line for line in (path.read_text().splitlines() if path.exists() else [])
                if part in line and "/readyz" not in line]
    wait(f"{wanted} lines in {path}", lambda: len(lines()) >= wanted)
    return lines()


def test_access_log(stage):
    log = pathlib.Path(stage.path("access.log"))
    stage.restart("--access-log", str(log), "--idle-timeout", "300ms")
    stage.expect(201, "POST", "/v1/orders", {"sale_id": "open", "lines": [{"sku": "A", "quantity": 1}]}, who="user:logged",
                 key="logged-1", headers={"X-Request-Id": "mine"})
    stage.expect(404, "GET", "/v1/skus/none%22", who="viewer")
    stage.expect(404, "GET", "/v1/sales/open/eligibilities/secretly", who="viewer")
    wire = stage.connect("public")
    wire.send(b"nonsense\r\n\r\n")
    wire.at_end()
    idle = stage.connect("public")
    assert idle.at_end() == b""
    lines = [json.loads(line) for line in access_lines(log, 5)]
    if stage.https_workers:  # each worker writes its lines in batches of its own
        lines.sort(key=lambda line: ("closed" in line, line.get("status") == 400, line.get("status"), "sales" in str(line)))
    order, sku, right, malformed, closed = lines
    assert order["id"] == "mine" and order["status"] == 201 and order["method"] == "POST" and order["path"] == "/v1/orders"
    assert order["client"] == "127.0.0.1" and order["role"] == "user" and order["duration_us"] > 0 and order["bytes"] > 100
    assert (sku["path"], sku["status"], sku["code"], sku["caller"]) == ("/v1/skus/none%22", 404, "NOT_FOUND", "viewer")
    assert right["path"] == "/v1/sales/open/eligibilities/{user}"
    assert malformed["status"] == 400 and malformed["client"] == "127.0.0.1"
    assert closed["closed"] == "idle" and closed["client"] == "127.0.0.1"
    assert "logged" not in log.read_text() and "secretly" not in log.read_text(), "a user is in the log"
    log.rename(log.with_suffix(".1"))  # as logrotate does, also while somebody's mistake is in the configuration
    keys = pathlib.Path(stage.path("api-keys"))
    right = keys.read_text()
    keys.write_text(right + "a mistake\n")
    stage.gateway.reload("not reloaded")
    keys.write_text(right)
    stage.expect(200, "GET", "/livez")
    assert json.loads(access_lines(log, 1)[0])["path"] == "/livez"


def test_access_log_under_load(stage):
    """Of many good answers one in a hundred is there; what failed always is."""
    log = pathlib.Path(stage.path("access.txt"))
    stage.restart("--access-log", str(log), "--access-log-format", "text", "--access-log-full", "0")
    wire = stage.connect("public")
    wire.send(stage.request_bytes("GET", "/livez") * 60 + stage.request_bytes("GET", "/v1/nothing")
              + stage.request_bytes("GET", "/livez") * 3)
    assert [wire.read().status for _ in range(64)].count(404) == 1
    failed = access_lines(log, 1, " 404 ")
    assert len(failed) == 1 and re.fullmatch(
        r'127\.0\.0\.1 - - \[[0-9TZ:.-]+\] "GET /v1/nothing" 404 \d+ id=[0-9a-f]{32} duration_us=\d+ code=NOT_FOUND', failed[0]), failed
    wire.send(stage.request_bytes("GET", "/livez") * 1000)
    assert {wire.read().status for _ in range(1000)} == {200}
    stage.gateway.stop()
    sampled = [line for line in log.read_text().splitlines() if "/livez" in line]
    assert 5 <= len(sampled) <= 11 and all(line.endswith("sample=100") for line in sampled), sampled
    wire.close()


def test_noise(stage):
    rng = random.Random(SEED)
    good = order_request(stage, "noise", "noise-1")
    for i in range(400):
        data = bytearray(good * rng.randint(1, 3))
        for _ in range(rng.randint(1, 6)):
            kind = rng.randint(0, 3)
            at = rng.randrange(len(data))
            if kind == 0:
                data[at] = rng.randrange(256)
            elif kind == 1:
                del data[at:at + rng.randint(1, 20)]
            elif kind == 2:
                data[at:at] = rng.choice([b"\r\n", b"\n", b"\0", b"Content-Length: 5\r\n", b"{", b'"', b"%"])
            else:
                data[at:at] = rng.randbytes(rng.randint(1, 40))
            if not data:
                data = bytearray(b"x")
        wire = stage.connect("public")
        try:
            wire.send(bytes(data))
            wire.end()
            left = wire.at_end()
            assert not left or left.startswith(b"HTTP/1.1 "), (i, left)
        except (BrokenPipeError, ConnectionResetError, ssl.SSLEOFError):
            pass
        finally:
            wire.close()
    assert stage.call("GET", "/livez").status == 200


def test_idle_connection_is_closed(stage):
    stage.restart("--idle-timeout", "300ms")
    with stage.connect("public") as wire:
        stage.expect(200, "GET", "/livez", wire=wire)
        assert wire.at_end() == b""


def test_asking_without_waiting(stage):
    """?wait=0 is answered at once, however long the gateway waits by default."""
    stage.restart("--wait", "60s")
    with stage.connect("public") as wire:
        wire.socket.settimeout(30)
        stage.expect(404, "GET", "/v1/order-requests/never?wait=0", who="backend", wire=wire)


def test_limits(stage):
    stage.restart("--connections-max", "4", "--requests-max", "2" if stage.https_workers else "1")  # one for each worker
    wires = [stage.connect("public") for _ in range(4)]
    wires[0].send(stage.request_bytes("GET", "/v1/order-requests/none?wait=60", None, stage.authorization("backend")))

    others = itertools.cycle(wires[1:])  # one of them has the same worker

    def second_is_refused():
        return stage.call("GET", "/livez", wire=next(others)).code == "QUEUE_FULL"
    wait("a request beyond --requests-max is refused", second_is_refused)
    for w in wires:
        w.close()


def test_same_bytes_after_a_restart(stage):
    first = stage.place("open", "constant", "constant-1")
    refused = stage.place("open", "constant", "constant-2", sku="C")
    stage.restart()
    for key, sku, before in (("constant-1", "A", first), ("constant-2", "C", refused)):
        again = stage.place("open", "constant", key, sku=sku)
        assert (again.status, again.body) == (before.status, before.body)
        assert again.headers["idempotency-replayed"] == "true"
        assert again.headers["holdfast-origin-index"] == before.headers["holdfast-log-index"]
        assert int(again.headers["holdfast-log-index"]) > int(before.headers["holdfast-log-index"])


def test_outcome_unknown_is_settled_by_the_key(stage):
    before = stock(stage, "A")
    with frozen(stage.node.pid):
        wire = stage.connect("public")
        head, body = order_request(stage, "patient", "patient-1", Prefer="wait=1").split(b"\r\n\r\n", 1)
        wire.send(head + b"\r\n\r\n")
        time.sleep(1.1)  # a slow line: the wait for the outcome begins when the body is there
        began = time.monotonic()
        wire.send(body)
        unknown = wire.read()
        assert time.monotonic() - began > 0.9
        assert (unknown.status, unknown.code) == (504, "OUTCOME_UNKNOWN"), unknown.body
        assert unknown.headers["retry-after"] == "1"
        wire.close()
    settled = []

    def placed():
        settled.append(stage.place("open", "patient", "patient-1"))
        return settled[-1].status == 201
    wait("the order is placed", placed)
    assert stage.place("open", "patient", "patient-1").body == settled[-1].body
    after = stock(stage, "A")
    assert after["reserved"] == before["reserved"] + 1, "not exactly one order"


def test_node_dies_with_an_order_on_its_way(stage):
    """503 says that nothing happened: that nobody leads now says nothing about what the dead node did before."""
    if os.path.basename(stage.node_path) == "fake_node":
        return  # it keeps nothing
    before = stock(stage, "A")  # and the gateway knows who leads
    stage.node.child.send_signal(signal.SIGSTOP)
    wire = stage.connect("public")
    wire.send(order_request(stage, "orphan", "orphan-1", Prefer="wait=3"))
    wait("the order is sent", lambda: metric(stage, "holdfast_proposals_pending") == 1)
    stage.node.stop(signal.SIGKILL)
    unknown = wire.read()
    wire.close()
    assert (unknown.status, unknown.code) == (504, "OUTCOME_UNKNOWN"), unknown.body
    stage.start_node()
    stage.wait_ready()
    assert stage.place("open", "orphan", "orphan-1").status == 201
    assert stock(stage, "A")["reserved"] == before["reserved"] + 1, "not exactly one order"


def test_no_node(stage):
    if os.path.basename(stage.node_path) == "fake_node":
        return  # it keeps nothing
    first = stage.place("open", "steady", "steady-1")
    stage.node.stop(signal.SIGKILL)
    wait("readyz reports the missing node", lambda: stage.call("GET", "/readyz").status == 503)
    refused = stage.call("POST", "/v1/orders", order_body("steady"), who="backend", key="steady-2",
                         headers={"Prefer": "wait=1"})
    assert (refused.status, refused.code) == (503, "NO_LEADER"), refused.body
    assert int(refused.headers["retry-after"]) >= 1 and refused.json["retry_after_ms"] > 0
    read = stage.call("GET", "/v1/sales/open", headers={"Prefer": "wait=1"})
    assert (read.status, read.code) == (503, "NO_LEADER"), read.body
    assert stage.call("GET", "/livez").status == 200
    stage.start_node()
    stage.wait_ready()
    again = stage.place("open", "steady", "steady-1")
    assert (again.status, again.body) == (201, first.body), "an acknowledged order is gone"
    assert stage.place("open", "steady", "steady-2").status == 201


def test_orders_wait_for_a_leader(stage):
    if os.path.basename(stage.node_path) == "fake_node":
        return
    stage.node.stop(signal.SIGKILL)
    wire = stage.connect("public")
    wire.send(order_request(stage, "waiting", "waiting-1", Prefer="wait=60"))
    stage.start_node()
    assert wire.read().status == 201  # taken before there was a leader
    wire.close()
    stage.wait_ready()


def test_end_finishes_what_was_taken(stage):
    idle = stage.connect("public")
    stage.expect(200, "GET", "/readyz", wire=idle)
    unused = stage.connect("public")
    busy = stage.connect("public")
    with frozen(stage.node.pid):
        busy.send(b"".join(order_request(stage, "last", f"last-{i}", Prefer="wait=60") for i in range(3)))
        wait("the requests run", lambda: metric(stage, "holdfast_http_requests_in_flight") >= 4)
        stage.gateway.child.send_signal(signal.SIGTERM)
        stage.gateway.wait_for("draining")
        answer = stage.call("GET", "/livez", wire=idle)  # as a proxy does that has not heard of the end
        assert answer.status == 200 and answer.headers["connection"] == "close"
        assert idle.at_end() == unused.at_end() == b""

        def refuses():
            try:
                stage.connect("public").close()
                return False
            except ConnectionRefusedError:
                return True
        wait("it stops accepting", refuses)
        assert stage.gateway.child.poll() is None, "it ended before its last answer"
    answers = [busy.read() for _ in range(3)]
    assert [a.status for a in answers] == [201] * 3, answers[0].body
    assert [a.headers.get("connection") for a in answers] == [None, None, "close"]
    assert busy.at_end() == b""
    assert stage.gateway.child.wait(PATIENCE_S) == 0
    stage.restart()
    assert stage.place("open", "last", "last-2").body == answers[2].body


def test_end_does_not_wait_for_a_log_index(stage):
    """A caller that has closed its connection looks like one that has only stopped sending."""
    (gone, waiting), each = crowd(stage, "/v1/skus?min_index=99999999999", wires=2, each=2, Prefer="wait=60")
    gone.close()
    stage.gateway.child.send_signal(signal.SIGTERM)
    assert stage.gateway.child.wait(PATIENCE_S) == 0  # 1 after --drain-timeout
    assert [waiting.read().code for _ in range(each)] == ["INDEX_NOT_REACHED"] * each
    waiting.close()
    stage.restart()


def test_not_ready_before_the_end(stage):
    stage.restart("--drain-delay", "60s")
    stage.gateway.child.send_signal(signal.SIGTERM)
    stage.gateway.wait_for("draining")
    answer = stage.call("GET", "/readyz?verbose")
    assert answer.status == 503 and b"[-]serving" in answer.body
    assert stage.place("open", "lastminute", "lastminute-1").status == 201
    # A stream has an end then: who listens connects again, and finds another gateway.
    assert b"event: sale\n" in stage.expect(200, "GET", "/v1/sales/open/events").body
    stage.gateway.child.send_signal(signal.SIGTERM)  # a second signal
    assert stage.gateway.child.wait(PATIENCE_S) == 128 + signal.SIGTERM


def prepare(stage):
    stage.put_sku("A", 100000)
    stage.put_sku("C", 0)
    stage.put_sku("D", 100)
    stage.put_sale("open", ["A", "C"])
    stage.put_sale("calm", ["D"])


if __name__ == "__main__":
    run_gateway_tests(globals(), prepare)
