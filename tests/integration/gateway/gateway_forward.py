"""The option forward, with the test in the role of the service, so that it sees and chooses every byte.

    gateway_forward.py GATEWAY NODE [NAME …]        only the tests with these names
"""
import concurrent.futures
import contextlib
import http.client
import pathlib
import random
import signal
import socket
import subprocess

import harness  # noqa: F401
from clients.metrics import metric
from clusters.gateway import RestartingStage, run_gateway_tests
from processes import PATIENCE_S, free_port, wait
from skips import Skipped, require_module

SERVICE = socket.create_server(("127.0.0.1", 0))
SERVICE.settimeout(PATIENCE_S)
PORT = SERVICE.getsockname()[1]
RULE = f"/shop/ http://127.0.0.1:{PORT}"
PATIENT = ["--body-timeout", "5m", "--write-timeout", "5m"]
THREADS = concurrent.futures.ThreadPoolExecutor()
MIB = 1 << 20
CONTENT = random.Random(1).randbytes(10 * MIB)
OK = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"
BROWSER = {"Accept": "text/html,application/xhtml+xml,*/*;q=0.8"}
CHUNKED = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"


class Call:
    """The next request that reaches the service."""

    def __init__(self):
        self.socket = SERVICE.accept()[0]
        self.socket.settimeout(PATIENCE_S)
        with self.socket.makefile("rb") as reader:
            self.line = reader.readline().decode().rstrip()
            fields = http.client.parse_headers(reader)
            self.body = reader.read(int(fields.get("content-length", 0)))
        self.fields = {name.lower(): value for name, value in fields.items()}
        assert len(self.fields) == len(fields), fields

    def respond(self, response=OK):
        with self.socket, contextlib.suppress(ConnectionError):
            self.socket.sendall(response)
        return self

    def wait_closed(self):
        with self.socket, contextlib.suppress(ConnectionResetError):
            assert self.socket.recv(1) == b""


def serve(response=OK):
    return THREADS.submit(lambda: Call().respond(response))


def with_length(body):
    return b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body)


def chunks(body, size=7001):
    return b"".join(b"%x\r\n%s\r\n" % (len(body[at:at + size]), body[at:at + size]) for at in range(0, len(body), size))


def connect_http2(stage):
    require_module("h2")
    from clients.http2_wire import Http2Wire
    return Http2Wire(stage.ports["public"], stage.http2_context())


def connect_library(stage):
    """Python's client, which reads chunks."""
    return contextlib.closing(http.client.HTTPSConnection("127.0.0.1", stage.ports["public"], timeout=PATIENCE_S,
                                                          context=stage.tls))


def both_protocols(stage):
    with stage.connect("public") as wire:
        yield wire
    with contextlib.suppress(Skipped), connect_http2(stage) as wire:
        yield wire


def check_page(answer, status, heading=b"temporarily unavailable"):
    assert answer.status == status, (answer.status, answer.body)
    assert answer.headers["content-type"].startswith("text/html") and heading in answer.body
    assert (b"reloads automatically" in answer.body) == ("refresh" in answer.headers)
    assert answer.headers["cache-control"] == "no-store" and "set-cookie" not in answer.headers


def wait_until_released(stage):
    wait("all is released", lambda: metric(stage, 'holdfast_http_requests_admitted{class="forward"}') == 0
         and metric(stage, "holdfast_http_buffered_bytes") == 0)


def configure(stage, rule):
    pathlib.Path(stage.path("gateway.ini")).write_text(f"forward = {rule}\n" if rule else "", encoding="utf-8")


def prepare(stage):
    configure(stage, RULE)
    stage.options = [*stage.options, "--http2", "--config", stage.path("gateway.ini"), "--allow-origin", "*", "--hsts", "1d",
                     *PATIENT]
    stage.restart()
    stage.put_sku("A", 1000)
    stage.put_sale("S", ["A"])


def test_request(stage):
    sent = {"Cookie": "a=1", "Stripe-Signature": "t=1,v1=f", "cookie": "b=2", "X-Forwarded-For": "192.0.2.1",
            "X_Forwarded_For": "192.0.2.1", "Forwarded": "for=192.0.2.1", "X-Forwarded-Host": "other", "TE": "trailers"}
    for wire in both_protocols(stage):
        served = serve()
        stage.expect(200, "POST", "/shop/a%2Fb/..c?d=../e", CONTENT[:4 * MIB], headers=sent, wire=wire)
        call = served.result()
        assert call.line == "POST /shop/a%2Fb/..c?d=../e HTTP/1.1" and call.body == CONTENT[:4 * MIB]
        assert call.fields == {"host": "localhost", "cookie": "a=1; b=2", "stripe-signature": "t=1,v1=f", "connection": "close",
                               "content-type": "application/json", "content-length": str(4 * MIB),
                               "x-forwarded-for": "127.0.0.1"}, call.fields
        stage.expect(413, "POST", "/shop/", CONTENT[:4 * MIB + 1], wire=wire)


def test_the_framing_is_the_gateways_own(stage):
    inner = b"GET /private HTTP/1.1\r\nHost: a\r\n\r\n"
    served = serve()
    stage.expect(200, "GET", "http://localhost/shop/", chunks(inner, 5) + b"0\r\nCookie: late\r\n\r\n",
                 headers={"Transfer-Encoding": "chunked", "Connection": "Content-Length, Upgrade", "Upgrade": "h2c"})
    call = served.result()
    assert call.line == "GET /shop/ HTTP/1.1" and call.body == inner
    assert not {"transfer-encoding", "upgrade", "cookie"} & set(call.fields), call.fields
    with connect_http2(stage) as client:
        client.start("GET", "/shop/", body=inner)
        assert Call().respond().body == inner
    stage.expect(400, "POST", "/shop/", b"0\r\n\r\n", headers={"Transfer-Encoding": "chunked", "Content-Length": "5"})


def test_other_paths_stay_with_the_gateway(stage):
    for path in ("/shop", "/shopping/", "/shop/..", "/shop/../a", "/shop/events/%2E./a", "/shop//.%2e%2fa", "/shop/a\\..\\b"):
        assert stage.call("GET", path).code == "NOT_FOUND", path
    stage.expect(404, "GET", "/shop/", listener="admin")


def test_only_browsers_get_the_front_page(stage):
    for wire in both_protocols(stage):
        for query in ("", "?lang=de"):
            served = serve()
            stage.expect(200, "GET", "/" + query, headers=BROWSER, wire=wire)
            assert served.result().line == f"GET /shop/{query} HTTP/1.1"
    for headers in ({}, *({"Accept": accept} for accept in ("*/*", "text/*", "application/json", "text/html;q=0"))):
        assert stage.call("GET", "/", headers=headers).code == "NOT_FOUND", headers
    stage.expect(404, "POST", "/", {}, headers=BROWSER)
    stage.expect(404, "GET", "/", headers=BROWSER, listener="admin")


def test_the_advice_fits_the_request(stage):
    for wire in both_protocols(stage):
        check_page(stage.call("POST", "/shop/staff", CONTENT[:4 * MIB + 1], headers=BROWSER, wire=wire), 413, b"at most 4 MB")
    assert stage.call("POST", "/shop/staff", CONTENT[:4 * MIB + 1]).code == "CONTENT_TOO_LARGE"
    for method, path in (("POST", "/shop/staff"), ("GET", "/shop/staff"), ("GET", "/shop/pay?a"), ("GET", "/shop/paid?a")):
        serve(b"")
        page = stage.expect(502, method, path).body
        assert (b"do not pay again" in page) == ("staff" not in path), page
        assert (b"may have been carried out" in page) == (method == "POST") and b"try again" not in page, page


def test_no_spelling_of_the_parent_reaches_the_service(stage):
    with stage.connect("public") as wire:
        for prefix in ("/shop/", "/shop/events/", "/shop/a;b%255c"):
            for dots in ("..", ".%2E", "%252e%25252E", "..."):
                for end in ("", ";", ";a=b", "%3B", "%00", "%20", "%09", "+", "%3f", "%23", "%252f", "::$DATA"):
                    stage.expect(404, "GET", f"{prefix}{dots}{end}/private/a.txt", wire=wire)
    for dots in (".\t.", "\t..", ".\f."):  # parsers of URLs remove white space
        stage.expect(400, "GET", f"/shop/{dots}/private/a.txt")
    for path in ("/shop/a..;b", "/shop/.well-known;a=..", "/shop/.%25", "/shop/%2525"):
        served = serve()
        stage.expect(200, "GET", path)
        assert served.result().line == f"GET {path} HTTP/1.1"


def test_fields_named_in_connection_are_dropped(stage):
    response = (b"HTTP/1.1 200 OK\r\nA: 1\r\nConnection: a ,, Content-Length\r\nconnection: B\r\nb: 2\r\nAb: 3\r\n"
                b"Content-Length: 2\r\n\r\nok")
    for wire in both_protocols(stage):
        serve(response)
        answer = stage.expect(200, "GET", "/shop/", wire=wire)
        assert answer.body == b"ok" and set(answer.headers) & {"a", "b", "ab"} == {"ab"}, answer.headers
    sent = {"A": "1", "Connection": "a ,, Cookie", "connection": "B,Host,X-Forwarded-For", "b": "2", "Ab": "3", "Cookie": "c=4"}
    served = serve()
    stage.expect(200, "GET", "/shop/", headers=sent)
    assert served.result().fields == {"host": "localhost", "ab": "3", "x-forwarded-for": "127.0.0.1", "connection": "close"}
    serve(response.replace(b": B", b": B" + b",c" * 13))
    check_page(stage.call("GET", "/shop/", headers={"Connection": ",".join("a" * 16)}), 502)
    stage.expect(431, "GET", "/shop/", headers={"Connection": ",".join("a" * 17)})


def test_the_service_gets_one_host(stage):
    for head, host in ((b"/shop/ HTTP/1.0", f"127.0.0.1:{PORT}"),
                       (b"/shop/ HTTP/1.1\r\nHost:", f"127.0.0.1:{PORT}"),
                       (b"http://shop.example/shop/ HTTP/1.0", "shop.example"),
                       (b"HTTPS://[::1]:8443/shop/ HTTP/1.1\r\nHost: other.example", "[::1]:8443")):
        with stage.connect("public") as wire:
            wire.send(b"GET " + head + b"\r\n\r\n")
            assert Call().respond().fields.get("host") == host, head


def test_other_transfer_codings_are_refused(stage):
    for codings in ("gzip, chunked", "gzip", "chunked, gzip", "chunked, chunked", "gzip\r\nTransfer-Encoding: chunked",
                    "chunked\r\nTransfer-Encoding: chunked"):
        stage.expect(400, "POST", "/shop/", b"0\r\n\r\n", headers={"Transfer-Encoding": codings})
        with connect_http2(stage) as wire:
            serve(CHUNKED.replace(b"chunked", codings.encode()) + b"0\r\n\r\n")
            check_page(stage.call("GET", "/shop/", wire=wire), 502)


def test_trailers_of_the_service_are_dropped_and_limited(stage):
    trailer = b"A: " + b"b" * 6000 + b"\r\n"
    with connect_http2(stage) as wire:
        serve(CHUNKED + b"0\r\n" + trailer + b"\r\n")
        assert "a" not in stage.expect(200, "GET", "/shop/", wire=wire).headers
        serve(CHUNKED + b"0\r\n" + trailer * 2 + b"\r\n")
        check_page(stage.call("GET", "/shop/", wire=wire), 502)


def test_response(stage):
    for protocols, wire in enumerate(both_protocols(stage), 1):
        for status in (204, 303, 304, 410, 451):
            serve(b"HTTP/1.1 103 Early Hints\r\nLink: a\r\n\r\nHTTP/1.1 %d X\r\nEmpty:\r\nLocation: /b\r\nDate: today\r\n"
                  b"Keep-Alive: timeout=5\r\nConnection: close\r\nContent-Length: 0\r\n\r\n" % status + OK)
            fields = stage.expect(status, "GET", "/shop/", wire=wire).headers
            assert fields["location"] == "/b" and fields["empty"] == ""
            assert set(fields) - {"content-length"} == {"date", "empty", "location", "x-request-id", "strict-transport-security"}
        serve(OK.removesuffix(b"ok"))
        assert stage.expect(200, "HEAD", "/shop/", wire=wire).headers["content-length"] == "2"
        stage.expect(200, "GET", "/livez", wire=wire)
    assert metric(stage, 'holdfast_http_requests_total{route="forward",code="303"}') == protocols


def test_a_malformed_response_gets_a_page(stage):
    head = b"HTTP/1.1 200 OK\r\nSet-Cookie: a=1\r\n"
    for wire in both_protocols(stage):
        for response in (b"", b"220 mail\r\n", OK[:-1], head, CHUNKED + b"x\r\n", b"HTTP/1.1 999 X\r\n\r\n",
                         b"HTTP/1.1 101 X\r\n\r\n", head + b"A: b\r\n" * 48 + b"\r\n", head + b"A: " + b"b" * 9000 + b"\r\n\r\n",
                         head + b"A: b\rC: d\r\n\r\n",
                         head + b"Content-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"):
            serve(response)
            check_page(stage.call("GET", "/shop/", wire=wire), 502)


def test_responses_of_any_size_and_framing(stage):
    with connect_library(stage) as client, connect_http2(stage) as wire:
        for size in (0, 1, 16000, 16001, 32000, 300000):
            body = CONTENT[:size]
            for response in (with_length(body), CHUNKED + chunks(body) + b"0\r\nA: b\r\n\r\n", b"HTTP/1.1 200 OK\r\n\r\n" + body):
                response = response.replace(b"\r\n", b"\r\nSet-Cookie: a=1\r\nSet-Cookie: b=2\r\n", 1)
                serve(response)
                client.request("GET", "/shop/")
                answer = client.getresponse()
                assert answer.read() == body and not answer.will_close
                assert answer.headers.get_all("Set-Cookie") == ["a=1", "b=2"] and "A" not in answer.headers
                serve(response)
                assert stage.call("GET", "/shop/", wire=wire).body == body
                with stage.connect("public") as old:
                    serve(response)
                    old.send(b"GET /shop/ HTTP/1.0\r\n\r\n")
                    assert old.at_end().partition(b"\r\n\r\n")[2] == body
    wait_until_released(stage)


def test_a_truncated_response_is_not_taken_for_a_whole_one(stage):
    truncated = CHUNKED + chunks(CONTENT[:100000])
    with connect_library(stage) as client, contextlib.suppress(OSError, http.client.IncompleteRead):
        serve(truncated)
        client.request("GET", "/shop/")
        raise AssertionError(len(client.getresponse().read()))
    with connect_http2(stage) as wire:
        serve(truncated)
        with contextlib.suppress(ConnectionResetError):
            raise AssertionError(len(stage.call("GET", "/shop/", wire=wire).body))
        assert stage.place("S", "after", "after", wire=wire).status == 201
    wait_until_released(stage)


def test_a_client_that_leaves_ends_its_call(stage):
    for beginning in (b"", CHUNKED + chunks(CONTENT[:20000])):
        with connect_http2(stage) as client:
            number = client.start("GET", "/shop/")
            call = Call()
            call.socket.sendall(beginning)
            while beginning and not client.streams[number].body:
                client.receive()
            client.session.reset_stream(number)
            client.flush()
            call.wait_closed()
    wait_until_released(stage)


def check_download(stage):
    """It is larger than buffers-max, and a pipelined request waits behind it."""
    with stage.connect("public") as wire:
        wire.send(stage.request_bytes("GET", "/shop/") + stage.request_bytes("GET", "/livez"))
        serve(with_length(CONTENT))
        wait("the socket is full", lambda: metric(stage, "holdfast_http_buffered_bytes") > 16000)
        assert metric(stage, "holdfast_http_buffered_bytes") < 200000
        assert wire.read().body == CONTENT and wire.read().body == b"ok\n"


def test_a_slow_reader_holds_little_memory(stage):
    stage.restart("--buffers-max", "8MiB")
    check_download(stage)
    with RestartingStage(stage.gateway_path, stage.node_path, ["--forward", RULE, "--buffers-max", "8MiB", *PATIENT]) as plain:
        plain.start_gateway()
        check_download(plain)


def test_a_client_that_stops_reading_loses_its_call(stage):
    stage.restart("--write-timeout", "200ms")
    for wire in both_protocols(stage):
        wire.send(stage.request_bytes("GET", "/shop/"))
        Call().respond(with_length(CONTENT))
        wait_until_released(stage)


def test_a_hanging_service_leaves_room_for_orders_and_events(stage):
    stage.restart("--requests-max", "16", "--buffers-max", "8MiB", "--limit", "all any at-once 2")
    with contextlib.ExitStack() as stack:
        calls = []

        def hang(source, body=b"", path="/shop/"):
            stack.enter_context(stage.connect("public", source)).send(stage.request_bytes("POST", path, body))
            calls.append(Call())

        hang("127.0.0.1", CONTENT[:2 * MIB])
        check_page(stage.call("POST", "/shop/", CONTENT[:70000]), 503)
        for _ in range(3):
            hang("127.0.0.1", CONTENT[:2000])
        check_page(stage.call("GET", "/shop/"), 429, b"Please wait")
        for host in range(2, 6):
            hang(f"127.0.0.{host}")
        for host, refusal in ((1, 429), (2, 503)):
            hang(f"127.0.0.{host}", CONTENT[:4000], "/shop/events/stripe")
            check_page(stage.call("POST", "/shop/events/stripe", {}), refusal)
        for number, wire in enumerate(both_protocols(stage)):
            check_page(stage.call("GET", "/shop/", wire=wire), 503, b"Please wait")
            order = b'{"sale_id": "S", "lines": [{"sku": "A", "quantity": 1}]}'.ljust(2000)
            stage.expect(201, "POST", "/v1/orders", order, who="user:ann", key=f"beside-{number}", wire=wire)
        for call in calls:
            call.respond()
    wait_until_released(stage)


def test_a_crowd_on_the_front_page_leaves_slots_for_buyers(stage):
    stage.restart("--requests-max", "16")
    with contextlib.ExitStack() as stack:
        calls = []

        def hang(*paths):
            for path in paths:
                wire = stack.enter_context(stage.connect("public", f"127.0.0.{2 + len(calls)}"))
                wire.send(stage.request_bytes("GET", path, None, BROWSER))
                calls.append(Call())

        hang("/", "/", "/shop/pictures/a.png")
        for path in ("/", "/?from=mail", "/?abcdevents/", "/shop/pictures/a.png"):
            check_page(stage.call("GET", path, headers=BROWSER), 503, b"Please wait")
        hang(*["/shop/sign-in"] * 4, "/shop/pay")
        for call in calls:
            call.respond()


def test_incomplete_streams_leave_room_for_orders_and_events(stage):
    stage.restart("--requests-max", "16", "--connections-max", "16")
    with connect_http2(stage) as wire:
        for path in ("/shop/events/stripe", "/v1/payments/events") * 45:
            wire.begin("POST", path, [("content-type", "application/json")], has_body=True)
        assert stage.place("S", "shared", "shared", wire=wire).status == 201
        serve()
        stage.expect(200, "POST", "/shop/events/stripe", {}, wire=wire)


def test_forms_leave_memory_for_events(stage):
    stage.restart("--buffers-max", "8MiB")
    with contextlib.ExitStack() as stack:
        calls = []
        for body in [CONTENT[:2 * MIB]] + [CONTENT[:65536]] * 6:
            stack.enter_context(stage.connect("public")).send(stage.request_bytes("POST", "/shop/", body))
            calls.append(Call())
        check_page(stage.call("POST", "/shop/", CONTENT[:65536]), 503)
        serve()
        stage.expect(200, "POST", "/shop/events/stripe", CONTENT[:65536])
        for call in calls:
            call.respond()


def test_a_silent_service_times_out(stage):
    stage.restart("--wait", "1s", "--wait-max", "1s")
    with stage.connect("public") as wire:
        wire.send(stage.request_bytes("POST", "/shop/", b"{}"))
        Call().wait_closed()
        answer = wire.read()
    check_page(answer, 504)
    assert "refresh" not in answer.headers


def test_rate_limits_spare_events(stage):
    for who, what in (("address", "any"), ("address", "forward"), ("all", "forward")):
        stage.restart("--limit", f"{who} {what} 1/h", "--limit", "all orders 1/h", "--trusted-proxies", "127.0.0.1")
        proxied = {"X-Forwarded-For": "192.0.2.1, 2001:db8::1"}
        for path in ("/shop/events/stripe", "/shop/sign-in", "/shop/events/stripe"):
            served = serve()
            stage.expect(200, "POST", path, {}, headers=proxied)
            assert served.result().fields["x-forwarded-for"] == "2001:db8::1"
        check_page(stage.call("POST", "/shop/sign-in", {}, headers=proxied), 429)
        assert stage.place("S", who + what, who + what).status == 201


def test_workers_finish_calls_across_reloads_and_a_stop(stage):
    stage.restart("--workers", "2")
    with stage.connect("public") as wire:
        wire.send(stage.request_bytes("GET", "/shop/"))
        call = Call()
        configure(stage, f"/a/b/ http://127.0.0.1:{free_port()}")
        stage.gateway.reload()
        configure(stage, "/v1/ http://127.0.0.1:1")
        stage.gateway.reload("not reloaded")
        check_page(stage.call("GET", "/a/b/"), 503)
        german = stage.call("GET", "/a/b/", headers={"Accept-Language": "nl, de-AT;q=0.8, en;q=0.5"})
        assert b'lang="de"' in german.body and german.headers["refresh"] == german.headers["retry-after"]
        stage.expect(404, "GET", "/shop/")
        configure(stage, None)
        stage.gateway.reload()
        stage.expect(404, "GET", "/a/b/")
        configure(stage, RULE)
        stage.gateway.child.send_signal(signal.SIGTERM)
        stage.gateway.wait_for("draining")
        THREADS.submit(call.respond, with_length(CONTENT[:MIB]))
        assert wire.read().body == CONTENT[:MIB]
    assert stage.gateway.wait_exit() == 0


def test_a_name_is_resolved_and_drain_timeout_ends_a_call(stage):
    """Only the lower-case localhost bypasses the resolver."""
    stage.restart("--forward", f"/shop/ http://LOCALHOST:{PORT}", "--drain-timeout", "100ms")
    with connect_http2(stage) as client:
        for _ in range(3):
            client.start("GET", "/shop/")
        calls = [Call() for _ in range(3)]
        assert stage.gateway.stop() == 1
    for call in calls:
        call.wait_closed()


def test_invalid_rules(stage):
    cases = {"serves this path itself": [f"{prefix} http://127.0.0.1:1" for prefix in ("/v1/", "/v1/shop/", "/s/", "/pages/")],
             "the prefix must": [f"{prefix} http://127.0.0.1:1" for prefix in ("/", "/a", "a/", "//a/", "/../", "/a" * 32 + "/")],
             "the service must": ["/a/", "/a/ https://127.0.0.1:1", "/a/ http://127.0.0.1", "/a/ http://127.0.0.1:1/b"]}
    for message, rules in cases.items():
        for rule in rules:
            done = subprocess.run([*stage.gateway_argv(["127.0.0.1:1"]), "--forward", rule, "--check-config"],
                                  capture_output=True, text=True, timeout=PATIENCE_S, check=False)
            assert done.returncode != 0 and message in done.stderr, (rule, done.stderr)


if __name__ == "__main__":
    run_gateway_tests(globals(), prepare, https=True)
