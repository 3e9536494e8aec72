"""HTTP/2 connections of the gateway: streams, their limits and timeouts, floods, reloads and stops.

    gateway_http2.py GATEWAY NODE [NAME …]        only the tests with these names
"""
import contextlib
import itertools
import json
import pathlib
import signal
import ssl
import struct
import time

import h2.settings
import hpack

import harness  # noqa: F401
from clients.metrics import metric, metrics
from clusters.gateway import run_gateway_tests
from clusters.signals import frozen
from http2_client import Http2
from processes import wait

DATA, HEADERS, PRIORITY, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE, CONTINUATION = 0, 1, 2, 3, 4, 6, 7, 8, 9
END_STREAM, END_HEADERS = 1, 4
NO_ERROR, PROTOCOL_ERROR, REFUSED_STREAM, CANCEL = 0, 1, 7, 8
LIVE = b"\x82\x87\x01\x09localhost\x04\x06/livez"  # a header block that leaves the table alone
JSON = ("content-type", "application/json")


def frame(kind, flags=0, stream=0, payload=b""):
    return struct.pack(">I", len(payload))[1:] + struct.pack(">BBI", kind, flags, stream) + payload


def connect(stage, source="127.0.0.1"):
    return Http2(stage.ports["public"], stage.http2_context(), source)


def closed(stage, reason):
    return metric(stage, f'holdfast_http_connections_closed_total{{reason="{reason}"}}')


def in_flight(stage):
    """Without the request that asks."""
    return metric(stage, "holdfast_http_requests_in_flight") - 1


def order_of(stage, user):
    """Returns the fields and the body."""
    return ([*stage.authorization(f"user:{user}").items(), ("idempotency-key", user), JSON],
            json.dumps({"sale_id": "S", "lines": [{"sku": "A", "quantity": 1}]}).encode())


def start_order(stage, client, user):
    return client.start("POST", "/v1/orders", *order_of(stage, user))


def is_served(client):
    return client.answer(client.start("GET", "/livez")).body == b"ok\n"


def read_to_end(client):
    """Returns the frames that arrive until the gateway closes, as (kind, stream, payload)."""
    data, frames = b"", []
    with contextlib.suppress(ConnectionError):
        while more := client.socket.recv(65536):
            data += more
    while data:
        size, kind, stream = int.from_bytes(data[:3], "big"), data[3], int.from_bytes(data[5:9], "big")
        frames.append((kind, stream, data[9:9 + size]))
        data = data[9 + size:]
    return frames


def close_windows(client):
    client.opens_windows = False
    client.session.update_settings({h2.settings.SettingCodes.INITIAL_WINDOW_SIZE: 0})


def prepare(stage):
    stage.options = [*stage.options, "--http2"]
    stage.restart()
    stage.put_sku("A", 100000)
    stage.put_sale("S", ["A"])


def test_a_slow_response_does_not_delay_the_others(stage):
    with connect(stage) as client:
        with frozen(stage.node.pid):
            orders = [start_order(stage, client, f"slow-{n}") for n in range(20)]
            assert is_served(client)
            assert not any(client.streams[number].fields for number in orders)
        assert [client.answer(number).json["user_id"] for number in orders] == [f"slow-{n}" for n in range(20)]


def test_large_responses_stay_whole(stage):
    """Together they exceed the budget, so they must wait for the client's windows."""
    stage.restart("--buffers-max", "8MiB")
    document = stage.expect(200, "GET", "/openapi.json").body
    with connect(stage) as client:
        numbers = [client.start("GET", "/openapi.json") for _ in range(64)]
        assert client.answer(start_order(stage, client, "beside")).status == 201
        assert all(client.answer(number).body == document for number in numbers)
    wait("the budget is empty", lambda: metric(stage, "holdfast_http_buffered_bytes") == 0)


def test_a_busy_client_is_not_taken_for_a_flood(stage):
    """It cancels every third request, as a browser's or a proxy's connection may."""
    with connect(stage) as client:
        for _ in range(600):
            numbers = [client.begin("GET", "/livez") for _ in range(9)]
            for number in numbers[:3]:
                client.session.reset_stream(number, CANCEL)
            client.session.ping(bytes(8))
            client.flush()
            assert all(client.answer(number).status == 200 for number in numbers[3:])


def test_a_cancelled_stream_does_not_cancel_its_order(stage):
    before = stage.expect(200, "GET", "/v1/skus/A?consistency=strong", who="backend").json["reserved"]
    with connect(stage) as client:
        with frozen(stage.node.pid):
            number = start_order(stage, client, "impatient")
            wait("the order is under way", lambda: in_flight(stage) == 1)
            client.session.reset_stream(number, CANCEL)
            assert is_served(client)
        wait("the order is placed", lambda: stage.expect(200, "GET", "/v1/sales/S/me", who="user:impatient").json.get("order"))
        assert client.answer(start_order(stage, client, "impatient")).status == 201
    assert stage.expect(200, "GET", "/v1/skus/A?consistency=strong", who="backend").json["reserved"] == before + 1


def test_bodies_of_unknown_length(stage):
    with connect(stage) as client:
        fields, body = order_of(stage, "pieces")
        number = client.begin("POST", "/v1/orders", [*fields, ("expect", "100-continue")], has_body=True)
        client.flush()
        while not client.streams[number].was_continued:
            client.receive()
        client.session.send_data(number, body[:10])
        client.send_body(number, body[10:])
        assert client.answer(number).status == 201
        assert client.answer(client.start("POST", "/v1/orders", fields, b"")).json["detail"] == "This request needs a body."
        assert client.answer(client.start("POST", "/v1/orders", fields, bytes(70000))).status == 413
        assert is_served(client)


def test_a_refusal_does_not_wait_for_the_body(stage):
    stage.restart("--limit", "user POST /v1/orders 1/m burst 1")
    with connect(stage) as client:
        assert client.answer(start_order(stage, client, "limited")).status == 201
        for length in [], [("content-length", "60")]:
            number = client.begin("POST", "/v1/orders", order_of(stage, "limited")[0] + length, has_body=True)
            client.flush()
            assert client.answer(number).code == "RATE_LIMITED"


def test_a_bad_request_ends_only_its_stream(stage):
    with connect(stage) as client:
        for path, fields, status in (("/livez", [("x-pad", "x" * 9000)], 431), ("/" + "x" * 3000, [], 414),
                                     ("/livez", [("authorization", "Bearer a"), ("authorization", "Bearer b")], 400)):
            assert client.answer(client.start("GET", path, fields)).status == status, status
        for path, fields, body in (("/livez", [("x-a", "1\r\nauthorization: Bearer a")], None),
                                   ("/livez HTTP/1.1\r\nx-a: 1", [], None), ("/livez", [("transfer-encoding", "chunked")], None),
                                   ("/v1/orders", [*order_of(stage, "liar")[0], ("content-length", "2")], b"{} ")):
            number = client.start("POST" if body else "GET", path, fields, body)
            while client.streams[number].reset is None:
                client.receive()
            assert (client.streams[number].reset, client.streams[number].fields) == (PROTOCOL_ERROR, {})
        assert is_served(client)


def test_event_streams_share_the_connection(stage):
    stage.put_sku("B", 7)
    stage.put_sale("T", ["B"])
    with connect(stage) as client:
        numbers = [client.start("GET", "/v1/sales/T/events", [("accept", "text/event-stream")]) for _ in range(2)]
        for available in 7, 6, 5:
            while not all(b'"available":%d' % available in client.streams[number].body for number in numbers):
                client.receive()
            if available == 6:
                client.session.reset_stream(numbers.pop(), CANCEL)
            assert is_served(client) and stage.place("T", "u", f"t{available}", "B").status == 201


def test_streams_count_against_the_share_of_their_client(stage):
    stage.restart("--requests-max", "40", "--body-timeout", "10m")
    with connect(stage, "127.0.0.2") as greedy, connect(stage, "127.0.0.3") as other:
        assert is_served(greedy) and greedy.session.remote_settings.max_concurrent_streams == 100
        numbers = [greedy.begin("POST", "/v1/orders", order_of(stage, "greedy")[0], has_body=True) for _ in range(60)]
        greedy.flush()
        assert greedy.answer(numbers[-1]).status in (429, 503)
        assert other.answer(start_order(stage, other, "modest")).status == 201


def test_unread_refusals_hold_no_slots(stage):
    stage.restart("--write-timeout", "10m")
    refused = 'holdfast_http_requests_total{route="none",code="404"}'
    with connect(stage, "127.0.0.2") as greedy:
        greedy.session.update_settings({h2.settings.SettingCodes.INITIAL_WINDOW_SIZE: 1 << 30})
        greedy.session.increment_flow_control_window(1 << 30)
        for _ in range(50):  # more than the kernel buffers
            greedy.begin("GET", "/openapi.json")
        greedy.flush()
        wait("the socket is full", lambda: metric(stage, "holdfast_http_buffered_bytes") > 0)
        first = greedy.session.get_next_available_stream_id()
        unknown = LIVE.replace(b"livez", b"other")
        greedy.socket.sendall(b"".join(frame(HEADERS, END_STREAM | END_HEADERS, first + 2 * n, unknown) for n in range(50)))
        wait("they are refused", lambda: metrics(stage).get(refused) == 50)
        wait("their slots are free", lambda: in_flight(stage) < 50)


def test_a_burst_of_event_streams_gets_only_its_share(stage):
    stage.restart("--connections-max", "120")
    with connect(stage) as client:
        numbers = [client.begin("GET", "/v1/sales/S/events", [("accept", "text/event-stream")]) for _ in range(80)]
        client.flush()
        while not all(client.streams[number].fields for number in numbers):
            client.receive()
        assert metric(stage, "holdfast_sale_listeners") == 30


def test_long_polls_do_not_delay_a_list(stage):
    stage.restart("--wait", "30s")
    fields = stage.authorization("backend").items()
    with connect(stage) as client:
        polls = [client.start("GET", "/v1/skus/A?min_index=99999999", fields) for _ in range(80)]
        assert client.answer(client.start("GET", "/v1/skus", fields)).status == 200
        assert not any(client.streams[number].fields for number in polls)


def test_the_bodies_of_refused_requests_are_no_flood(stage):
    with connect(stage) as client:
        for _ in range(50):
            assert client.answer(client.start("POST", "/v1/orders/batch", [JSON], bytes(900_000))).status == 401


def test_timeouts(stage):
    stage.restart("--head-timeout", "1s", "--body-timeout", "1s", "--write-timeout", "1s", "--idle-timeout", "3s")
    with connect(stage) as idle, connect(stage) as half_head, connect(stage) as half_body, connect(stage) as no_window:
        half_head.socket.sendall(frame(HEADERS, END_STREAM, 1, LIVE))
        body = half_body.begin("POST", "/v1/orders", order_of(stage, "late")[0], has_body=True)
        half_body.flush()
        close_windows(no_window)
        unread = no_window.start("GET", "/livez")

        assert half_body.answer(body).status == 408 and is_served(half_body)
        while no_window.streams[unread].reset is None:
            no_window.receive()
        assert no_window.streams[unread].reset == CANCEL
        for client in half_head, idle:
            assert read_to_end(client)[-1][0] == GOAWAY
    assert closed(stage, "http2") == 1 and closed(stage, "idle") >= 1


def test_requests_behind_unread_responses_time_out_with_them(stage):
    stage.restart("--write-timeout", "1s")
    with connect(stage) as client:
        close_windows(client)
        numbers = [client.begin("GET", "/openapi.json") for _ in range(20)]
        client.flush()
        while any(client.streams[number].reset is None for number in numbers):
            client.receive()
        assert (client.streams[numbers[0]].reset, client.streams[numbers[-1]].reset) == (CANCEL, REFUSED_STREAM)


FLOODS = {
    "resets": lambda n: frame(HEADERS, END_STREAM | END_HEADERS, 2 * n + 1, LIVE) + frame(RST_STREAM, 0, 2 * n + 1, bytes(4)),
    "pings": lambda n: frame(PING, payload=bytes(8)),
    "settings": lambda n: frame(SETTINGS),
    "priorities": lambda n: frame(PRIORITY, 0, 2 * n + 1, bytes(5)),
    "window updates": lambda n: frame(WINDOW_UPDATE, payload=struct.pack(">I", 1)),
    "unknown frames": lambda n: frame(0x77),
    "empty data": lambda n: frame(DATA, 0, 1) if n else frame(HEADERS, END_HEADERS, 1, LIVE),
    "data for a closed stream": lambda n: frame(DATA, 0, 1) if n else frame(HEADERS, END_HEADERS, 1, LIVE) + frame(
        RST_STREAM, 0, 1, bytes(4)),
    "continuations": lambda n: frame(CONTINUATION, 0, 1, b"\x00\x01x\x01y") if n else frame(HEADERS, 0, 1, LIVE),
    # Each byte repeats a field of 4 kB from the table.
    "repeated fields": lambda n: frame(HEADERS, END_STREAM | END_HEADERS, 2 * n + 1, LIVE + (
        b"\xbe" * 200 if n else hpack.Encoder().encode([("x-large", "x" * 3900)], huffman=False))),
}


def test_floods_are_cut_off(stage):
    with connect(stage, "127.0.0.3") as other:
        for name, flood in FLOODS.items():
            before = closed(stage, "http2")
            with connect(stage, "127.0.0.2") as client:
                with contextlib.suppress(OSError):
                    client.socket.sendall(b"".join(map(flood, range(3000))))
                wait(f"the flood of {name} is cut off", lambda before=before: closed(stage, "http2") == before + 1)
            assert is_served(other)
    wait("nothing is left of them", lambda: in_flight(stage) == 0 and metric(stage, "holdfast_http_buffered_bytes") == 0)


def test_unread_responses_count_against_the_budget(stage):
    stage.restart("--buffers-max", "8MiB", "--write-timeout", "10m")
    with contextlib.ExitStack() as stack:
        other = stack.enter_context(connect(stage, "127.0.0.3"))
        for _ in range(24):
            client = stack.enter_context(connect(stage, "127.0.0.2"))
            close_windows(client)
            for _ in range(60):
                client.begin("GET", "/openapi.json")
            client.flush()
        wait("clients that do not read are cut off", lambda: closed(stage, "buffers") >= 16)
        assert metric(stage, "holdfast_http_buffered_bytes") <= 8 << 20
        assert other.answer(start_order(stage, other, "reader")).status == 201


def test_a_stop_answers_the_streams_that_have_begun(stage):
    stage.restart("--wait", "30s")
    with connect(stage) as client, connect(stage) as idle:
        client.start("GET", "/v1/sales/S/events", [("accept", "text/event-stream")])
        wait("the event stream is open", lambda: metric(stage, "holdfast_sale_listeners") == 1)
        assert is_served(idle)
        with frozen(stage.node.pid):
            orders = [start_order(stage, client, f"last-{n}") for n in range(5)]
            wait("the orders are under way", lambda: in_flight(stage) == 5)
            stage.gateway.child.send_signal(signal.SIGTERM)
            assert read_to_end(idle)[-1] == (GOAWAY, 0, struct.pack(">II", 1, NO_ERROR))
        frames = read_to_end(client)  # the library accepts nothing after a GOAWAY
    answers = {stream: json.loads(payload) for kind, stream, payload in frames if kind == DATA and stream in orders}
    assert [answers[number]["status"] for number in orders] == ["pending_payment"] * 5
    assert [payload for kind, _, payload in frames if kind == GOAWAY][-1] == struct.pack(">II", orders[-1], NO_ERROR)
    assert stage.gateway.child.wait(30) == 0


def test_cancelled_streams_do_not_hold_up_a_stop(stage):
    stage.restart("--drain-timeout", "10m")
    with connect(stage) as client:
        numbers = itertools.count()

        def cancel_one():
            with contextlib.suppress(OSError):
                client.socket.sendall(FLOODS["resets"](next(numbers)))
            time.sleep(0.3)  # too slow for a flood
            return not stage.gateway.running()

        cancel_one()
        stage.gateway.child.send_signal(signal.SIGTERM)
        wait("the gateway stops", cancel_one)
    assert stage.gateway.child.wait() == 0


def test_a_reload_changes_only_new_connections(stage):
    config = pathlib.Path(stage.path("gateway.ini"))
    config.write_text("[holdfast-gateway]\nhttp2 = true\n")
    options, stage.options = stage.options, [option for option in stage.options if option != "--http2"]
    try:
        stage.restart("--config", str(config), "--workers", "2")
    finally:
        stage.options = options

    def offers_http2():
        with contextlib.suppress(ssl.SSLError), connect(stage):
            return True
        return False

    with connect(stage) as client:
        for wanted in False, True:
            config.write_text(f"[holdfast-gateway]\nhttp2 = {str(wanted).lower()}\n")
            stage.gateway.child.send_signal(signal.SIGHUP)
            wait("both workers have reloaded", lambda wanted=wanted: all(offers_http2() == wanted for _ in range(12)))
            assert is_served(client)


if __name__ == "__main__":
    run_gateway_tests(globals(), prepare, https=True)
