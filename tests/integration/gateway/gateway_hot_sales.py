"""A sale that everybody refreshes is answered from the gateway's own copy: nodes hear little of it, and buyers see
changes, and the opening, soon.

    gateway_hot_sales.py GATEWAY NODE [NAME …]        only the tests with these names
"""
import gzip
import json
import re
import signal
import time

import harness  # noqa: F401
from clients.large_crowd import gather_crowd, refresh_ms
from clients.metrics import metric, metrics
from clients.times import timestamp, unix_time
from clusters.gateway import run_gateway_tests
from gateway_harness import Wire
from processes import PATIENCE_S, wait
from timing import attempts, in_time, within

PATH = "/v1/sales/open"


def counts(stage):
    samples = metrics(stage)
    return [samples[f"holdfast_hot_sale_{name}_total"] for name in ("answers", "renewals")]


def storm(stage, seconds, path=PATH, least=30, **headers):
    """Refreshes for so many seconds, and at least `least` times; yields each answer."""
    wire = Wire(stage.ports["public"])
    request = stage.request_bytes("GET", path, None, headers)
    end = time.monotonic() + seconds
    while least > 0 or time.monotonic() < end:
        least -= 30
        wire.send(request * 30)
        for _ in range(30):
            yield wire.read()
    wire.close()


def test_nodes_hear_little(stage):
    for attempt in attempts():
        with attempt:
            count_reads_at_nodes(stage)


def count_reads_at_nodes(stage):
    before, asked, began = counts(stage), 0, time.monotonic()
    for answer in storm(stage, 1.5):
        assert answer.status == 200 and answer.json["id"] == "open"
        assert answer.headers["cache-control"] == "public, max-age=1, stale-while-revalidate=5"
        assert "holdfast-time" in answer.headers and "etag" in answer.headers
        asked += 1
    answers, renewals = (after - b for after, b in zip(counts(stage), before))
    in_time(answers >= asked - 30, f"{answers} of {asked} answers came from the copy")  # a stall lets the sale cool down
    assert 0 < renewals <= 2 + (time.monotonic() - began) * 10, f"{renewals} reads at nodes"


def test_a_change_is_seen(stage):
    list(storm(stage, 0.3))
    stage.expect(200, "PATCH", PATH, {"title": "Second"}, who="manager", listener="admin")
    if not any(answer.json["title"] == "Second" for answer in storm(stage, 10)):
        assert next(storm(stage, 0)).json["title"] == "Second", "the crowd never sees the change"


def test_bytes_are_the_same_compressed_or_not(stage):
    for attempt in attempts():
        list(storm(stage, 0.3))
        with attempt, within(0.5, "the sale stays hot", excuses_failure=True):
            list(storm(stage, 0, least=60))
            compare_encodings(stage)


def compare_encodings(stage):
    plain = next(storm(stage, 1))
    packed = next(storm(stage, 1, **{"Accept-Encoding": "br, gzip;q=0.9"}))
    assert "content-encoding" not in plain.headers and packed.headers["content-encoding"] == "gzip"
    assert plain.headers["vary"] == packed.headers["vary"] == "Accept-Encoding, Authorization"
    assert gzip.decompress(packed.body) == plain.body
    assert plain.headers["etag"] != packed.headers["etag"], "different bytes have different tags"
    assert len(packed.body) < len(plain.body)
    for first in (plain, packed):
        again = next(storm(stage, 1, **{"Accept-Encoding": "gzip", "If-None-Match": packed.headers["etag"]}))
        assert again.status == 304 and not again.body, first.headers
    refused = next(storm(stage, 1, **{"Accept-Encoding": "gzip;q=0, *"}))
    assert "content-encoding" not in refused.headers


def test_the_opening_is_seen_in_time(stage):
    """Nothing happens in the cluster before the opening; the phase changes all the same."""
    opens = time.time() + 2
    stage.put_sale("soon", ["A"], opens_at=timestamp(opens))
    late = None
    for answer in storm(stage, PATIENCE_S, "/v1/sales/soon"):
        shown = unix_time(answer.headers["holdfast-time"])
        if answer.json["phase"] == "open":
            late = shown - opens
            break
        assert answer.json["phase"] == "scheduled" and shown < opens + 1, answer.body
    assert late is not None and late > -0.1, late


def test_figures_are_as_new_as_the_log_index(stage):
    """Whoever has read an order's Holdfast-Log-Index finds it counted, also in the copy; and nobody sees less than a back
    end has."""
    stage.put_sale("counted", ["A"])
    placed, shown = {}, 0
    for path in ("/v1/sales/counted/me", "/v1/sales/counted"):
        who = "user:looks" if path.endswith("me") else None
        for number, answer in enumerate(storm(stage, 1.5, path, least=600, **stage.authorization(who))):
            sale = answer.json.get("sale", answer.json)
            index = int(answer.headers["holdfast-log-index"])
            assert sale["orders_placed"] >= sum(at <= index for at in placed), (placed, index, sale)
            if number % 30 == 29:  # all that was on its way is answered
                assert sale["orders_placed"] >= shown, (shown, sale)
            if number % 300 == 299:
                order = stage.place("counted", f"u{len(placed)}", f"counted-{len(placed)}")
                placed[int(order.headers["holdfast-log-index"])] = order.json["order_id"]
            if number % 600 == 599:
                shown = stage.expect(200, "GET", "/v1/sales/counted", who="backend").json["orders_placed"]
    assert len(placed) > 3, placed


def test_what_is_not_public_stays_so(stage):
    """Back ends and readers with wishes ask a node; a sale that nobody knows is absent for the crowd, too."""
    list(storm(stage, 0.3))
    before = counts(stage)
    for who, query in (("backend", ""), (None, "?consistency=strong"), (None, "?min_index=1")):
        for _ in range(3):
            stage.expect(200, "GET", PATH + query, who=who)
    assert counts(stage)[0] == before[0]
    assert {answer.code for answer in storm(stage, 0.5, "/v1/sales/nowhere")} == {"NOT_FOUND"}
    assert json.loads(stage.expect(200, "GET", PATH, who="viewer").body)["id"] == "open"


def test_a_crowd_of_buyers(stage):
    """Each gets the sale from the copy, and what is their own from a node: an order is seen at once."""
    for answer in storm(stage, 0.7, PATH + "/me", **stage.authorization("user:crowd")):
        assert answer.status == 200 and answer.json["state"] == "open", answer.body
        assert answer.json["sale"]["id"] == "open" and 1000 <= answer.json["next_ms"] <= 60000, answer.body
    for attempt in attempts():
        with attempt:
            before = counts(stage)
            asked = sum(1 for _ in storm(stage, 1, PATH + "/me", least=60, **stage.authorization("user:crowd")))
            in_time(0 < counts(stage)[1] - before[1] <= 40 < asked, "the sale is not taken from the copy")
    ordered = None
    for answer in storm(stage, 3, PATH + "/me", least=60, **stage.authorization("user:buys")):
        if ordered is None:
            ordered = stage.place("open", "buys", "buys-1").json["order_id"]
            answers = 30  # that were on their way before
        elif answers > 0:
            answers -= 1
        else:
            assert answer.json["state"] == "pending" and answer.json["order"]["order_id"] == ordered, answer.body
            break
    plain = stage.expect(200, "GET", PATH + "/me?consistency=strong", who="user:buys").json
    assert plain["order"] == answer.json["order"] and plain["sale"].keys() == answer.json["sale"].keys()


def test_buyers_wait_for_a_draft(stage):
    """No cache keeps an error, so the copy must spare the nodes."""
    stage.put_sale("draft", ["A"], draft=True)
    path, before = "/v1/sales/draft/me", counts(stage)[0]

    def copy_answers():
        assert {answer.code for answer in storm(stage, 0, path, **stage.authorization("user:ann"))} == {"NOT_FOUND"}
        return counts(stage)[0] > before
    wait("the copy answers", copy_answers)
    stage.expect(200, "GET", path + "?user_id=ann", who="backend")
    stage.expect(200, "PATCH", "/v1/sales/draft", {"draft": False}, who="manager", listener="admin")
    stage.expect(200, "GET", path, who="user:ann")


class Listener:
    """A stream of events, read as browsers do."""

    def __init__(self, stage, path="/v1/sales/open/events", source="127.0.0.1", **headers):
        self.wire = Wire(stage.ports["public"], source)
        self.wire.send(stage.request_bytes("GET", path, None, headers))
        while b"\r\n\r\n" not in self.wire.buffer:
            self.wire._more()
        self.head, self.wire.buffer = self.wire.buffer.split(b"\r\n\r\n", 1)
        self.head = self.head.decode()

    def event(self):
        """The next one: id and data. Comments and what only sets the time to wait are passed over."""
        while True:
            while b"\n\n" not in self.wire.buffer:
                self.wire._more()
            block, self.wire.buffer = self.wire.buffer.split(b"\n\n", 1)
            fields = dict(line.split(": ", 1) for line in block.decode().splitlines() if not line.startswith(":"))
            if fields.get("event") == "sale":
                return fields["id"], json.loads(fields["data"])


def test_listeners_hear_of_changes(stage):
    listeners = [Listener(stage, source=f"127.0.0.{2 + i % 9}") for i in range(300)]
    assert all(re.match(r"HTTP/1\.1 200 .*text/event-stream", listener.head, re.S)
               and "Content-Length" not in listener.head for listener in listeners)
    first = [listener.event() for listener in listeners]
    assert all(sale["id"] == "open" for _, sale in first)
    assert metric(stage, "holdfast_sale_listeners") == 300
    stage.expect(200, "PATCH", PATH, {"title": "Heard"}, who="manager", listener="admin")
    for listener in listeners:
        while listener.event()[1]["title"] != "Heard":
            pass
    before = stage.expect(200, "GET", PATH, who="backend").json["orders_placed"]
    assert stage.place("open", "listened", "listened-1").status == 201
    while listeners[0].event()[1]["orders_placed"] != before + 1:
        pass
    for listener in listeners:
        listener.wire.close()


def test_a_listener_comes_back(stage):
    """With the id of its last event it hears of it again only if there is something new."""
    id_, _ = Listener(stage).event()
    again = Listener(stage, **{"Last-Event-ID": id_})
    stage.expect(200, "PATCH", PATH, {"title": "Back"}, who="manager", listener="admin")
    assert again.event()[1]["title"] == "Back"
    stage.expect(404, "GET", "/v1/sales/nowhere/events")
    stage.expect(406, "GET", "/v1/sales/open/events", headers={"Accept": "application/json"})
    head = stage.expect(200, "HEAD", "/v1/sales/open/events").headers
    assert "connection" not in head, "a stream for nobody"
    assert "content-length" not in head, "that of no stream"
    # A stream may begin when the others have ended: behind an answer that the end of the gateway brings about.
    late = Wire(stage.ports["public"])
    late.send(stage.request_bytes("GET", "/v1/order-requests/never?wait=60", None, stage.authorization("backend"))
              + stage.request_bytes("GET", "/v1/sales/open/events"))
    stage.expect(200, "GET", "/livez")
    stage.gateway.child.send_signal(signal.SIGTERM)
    assert again.wire.at_end() is not None and late.at_end().count(b"HTTP/1.1 ") == 2
    assert stage.gateway.child.wait(PATIENCE_S) == 0


def test_a_listener_leaves_before_the_stream_opens(stage):
    slow = stage.request_bytes("GET", "/v1/order-requests/never?wait=1", None, stage.authorization("backend"))
    with stage.connect("public") as wire:
        wire.send(slow + stage.request_bytes("GET", PATH + "/events"))
        wire.end()
        wire.read()
        wait_for_the_end_of_the_stream(stage, wire)


def test_a_listener_leaves_a_full_pipeline(stage):
    """The gateway has stopped reading from this connection when the stream opens."""
    stage.restart("--pipeline-max", "1")
    with stage.connect("public") as wire:
        wire.send(stage.request_bytes("GET", PATH + "/events") + stage.request_bytes("GET", PATH))
        wait("the stream is open", lambda: metric(stage, "holdfast_sale_listeners") == 1)
        wire.end()
        wait_for_the_end_of_the_stream(stage, wire)


def wait_for_the_end_of_the_stream(stage, wire):
    while b"event: sale" not in wire.buffer:
        wire._more()
    wait("the listener's place is free", lambda: metric(stage, "holdfast_sale_listeners") == 0)
    wire.at_end()


def test_too_many_listeners(stage):
    """Those that are put off keep nobody from listening later, whatever sales they asked for."""
    stage.restart("--connections-max", "8")
    listeners = [Listener(stage, source=f"127.0.0.{2 + i}") for i in range(4)]
    wire = Wire(stage.ports["public"])
    for i in range(70):  # more than a gateway listens to at once
        answer = stage.call("GET", f"/v1/sales/other{i}/events", wire=wire)  # an EventSource comes back after nothing else
        assert answer.status == 200 and answer.body == b": QUEUE_FULL\nretry: 10000\n\n", answer.body
    listeners.pop().wire.close()
    wait("room for a listener of another sale", lambda: stage.call("GET", "/v1/sales/nowhere/events").status == 404)
    for listener in listeners:
        listener.wire.close()


def test_one_client_leaves_room_for_listeners(stage):
    """Streams last for hours: one address must not have all of them."""
    stage.restart("--connections-max", "40")
    crowd = [Listener(stage, source="127.0.0.2") for _ in range(16)]
    assert sum("Content-Length" not in listener.head for listener in crowd) == 10
    other = Listener(stage, source="127.0.0.3")
    assert other.event()[1]["id"] == "open"
    for listener in [*crowd, other]:
        listener.wire.close()


def test_listeners_who_do_not_read(stage):
    """Events wait for them, and nobody else does."""
    deaf, well = Listener(stage), Listener(stage)
    last = None
    for i in range(30):
        last = f"Title {i}"
        stage.expect(200, "PATCH", PATH, {"title": last}, who="manager", listener="admin")
    while well.event()[1]["title"] != last:
        pass
    while deaf.event()[1]["title"] != last:
        pass


def test_waiting_pages_share_a_budget(stage):
    """The crowd comes through one worker, and both know of it."""
    def refreshes_ms(sale):
        with stage.connect("public") as one, stage.connect("public") as other:
            return [refresh_ms(stage.expect(200, "GET", f"/v1/sales/{sale}/me", who="user:waiter", wire=wire).json)
                    for wire in (one, other)]

    stage.restart("--workers", "2")
    stage.put_sale("calm", ["A"])
    stage.put_sale("members", ["A"], eligibility_required=True)
    stage.put_sale("hurried", ["A"], payment_timeout_ms=120000)
    stage.put_sale("turns", ["A"], allocation="line", line_payment_timeout_ms=120000)
    for sale in ("calm", "hurried", "turns"):
        assert refreshes_ms(sale) == [5000, 5000], sale
    assert max(refreshes_ms("members")) <= 30000
    gather_crowd(stage)
    assert min(refreshes_ms("calm") + refreshes_ms("members")) >= 300000
    assert all(55000 < ms < 60000 for ms in refreshes_ms("hurried") + refreshes_ms("turns"))


def prepare(stage):
    stage.put_sku("A", 1000)
    stage.put_sale("open", ["A"])


if __name__ == "__main__":
    run_gateway_tests(globals(), prepare)
