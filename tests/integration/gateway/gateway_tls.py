"""TLS connections of the gateway: protocol versions, resumption, flow control, and slow or broken handshakes.

    gateway_tls.py GATEWAY NODE [NAME …]        only the tests with these names
"""
import concurrent.futures
import contextlib
import fcntl
import pathlib
import random
import socket
import ssl
import struct
import termios

import harness  # noqa: F401
from clients.metrics import metric, parse_metrics
from clusters.gateway import run_gateway_tests
from clusters.signals import frozen
from gateway_harness import Wire
from processes import PATIENCE_S, wait_until

SO_TIMESTAMPNS = 35
LIVE = b"GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n"
OPENAPI = b"GET /openapi.json HTTP/1.1\r\nHost: localhost\r\n\r\n"


def closed(stage, reason):
    return metric(stage, f'holdfast_http_connections_closed_total{{reason="{reason}"}}')


class Client(Wire):
    """A TLS client whose encrypted bytes the test can delay, split or change."""

    def __init__(self, stage, source="127.0.0.1", context=None, listener="public"):
        super().__init__(stage.ports[listener], source)
        self.incoming, self.outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.session = (context or stage.tls).wrap_bio(self.incoming, self.outgoing, server_hostname="localhost")

    def step(self):
        """Advances the handshake, and returns whether it is complete."""
        try:
            self.session.do_handshake()
            return True
        except ssl.SSLWantReadError:
            return False

    def receive(self):
        data = self.socket.recv(65536)
        if not data:
            raise EOFError("the gateway closed the connection")
        self.incoming.write(data)

    def shake_hands(self):
        """Leaves the client's last message unsent."""
        while not self.step():
            self.send(self.outgoing.read())
            self.receive()
        return self

    def hello(self):
        self.step()
        return self.outgoing.read()

    def encrypt(self, data):
        self.session.write(data)
        return self.outgoing.read()

    def _more(self):
        while True:
            try:
                data = self.session.read(65536)
                break
            except ssl.SSLWantReadError:
                self.receive()
        if not data:
            raise ssl.SSLZeroReturnError()
        self.buffer += data

    def close_notify(self):
        with contextlib.suppress(ssl.SSLWantReadError):
            self.session.unwrap()
        return self.outgoing.read()

    def expect_close_notify(self):
        try:
            self.read()
        except ssl.SSLZeroReturnError:
            return
        raise AssertionError("there is another response")


def context_for(stage, version):
    context = stage.authority.client_context()
    context.minimum_version = context.maximum_version = version
    return context


def is_delivered(wire):
    """Whether the gateway's kernel has acknowledged everything."""
    return fcntl.ioctl(wire.socket, termios.TIOCOUTQ, bytes(4)) == bytes(4)


def prepare(stage):
    stage.put_sku("A", 1000)
    stage.put_sale("S", ["A"])


def test_both_versions_and_resumption(stage):
    for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
        context, session = context_for(stage, version), None
        context.set_alpn_protocols(["h2", "http/1.1"])
        before = metric(stage, 'holdfast_tls_handshakes_total{kind="resumed"}')
        for visit in range(3):
            wire = Wire(stage.ports["public"])
            wire.socket = context.wrap_socket(wire.socket, server_hostname="localhost", session=session)
            stage.expect(200, "GET", "/livez", wire=wire)
            assert wire.socket.selected_alpn_protocol() == "http/1.1"
            assert wire.socket.session_reused == (visit > 0)
            session = wire.socket.session
            wire.close()
        assert metric(stage, 'holdfast_tls_handshakes_total{kind="resumed"}') == before + 2


def test_weak_clients_get_an_alert(stage):
    cbc, http2 = context_for(stage, ssl.TLSVersion.TLSv1_2), stage.authority.client_context()
    costly = stage.authority.client_context()
    costly.set_ecdh_curve("secp384r1")
    cbc.set_ciphers("ECDHE-ECDSA-AES128-SHA256")
    http2.set_alpn_protocols(["h2"])
    for context in cbc, http2, costly:
        try:
            Wire(stage.ports["public"], tls=context)
        except ssl.SSLError as error:
            assert not isinstance(error, ssl.SSLEOFError), error
        else:
            raise AssertionError("the handshake succeeded")


def test_plain_http(stage):
    """It is refused with the cure, except at the administration listener from loopback."""
    wire = Wire(stage.ports["public"])
    answer = stage.call("GET", "/livez", wire=wire)
    assert answer.status == 400 and "https://" in answer.json["detail"] and wire.at_end() == b""
    wire = Wire(stage.ports["admin"])
    stage.expect(200, "GET", "/livez", wire=wire)


def test_any_split_of_the_bytes(stage):
    for seed in range(12):
        rng = random.Random(seed)
        client = Client(stage, context=context_for(stage, ssl.TLSVersion.TLSv1_3 if seed % 2 else ssl.TLSVersion.TLSv1_2))

        def send_in_pieces(data, most):
            while data:
                size = rng.randint(1, most)
                client.send(data[:size])
                data = data[size:]

        while not client.step():
            send_in_pieces(client.outgoing.read(), 40)
            client.receive()
        requests = [stage.request_bytes("GET", "/livez", headers={"X-Request-Id": f"r{i}", "X-Pad": "x" * rng.randrange(3000)})
                    for i in range(100)]
        send_in_pieces(client.encrypt(b"".join(requests)), rng.choice((7, 900, 70000)))
        assert [client.read().headers["x-request-id"] for _ in requests] == [f"r{i}" for i in range(100)], seed
        client.close()


def test_request_and_end_arrive_with_the_handshake(stage):
    for close_notify in False, True:
        client = Client(stage).shake_hands()
        data = client.encrypt(stage.request_bytes("GET", "/v1/sales/S"))
        if close_notify:
            data += client.close_notify()
        with frozen(stage.gateway.pid):
            client.send(data)
            client.end()
        assert client.read().status == 200
        client.expect_close_notify()


def test_last_response_ends_with_close_notify(stage):
    client = Client(stage).shake_hands()
    client.send(client.encrypt(stage.request_bytes("GET", "/livez", headers={"Connection": "close"})))
    assert client.read().status == 200
    client.expect_close_notify()


def test_a_client_that_stops_sending_gets_close_notify(stage):
    """Without it, OpenSSL 3 reports an error to the client instead of the end of the stream."""
    for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
        for stop in Client.end, lambda client: client.send(client.close_notify()):
            client = Client(stage, context=context_for(stage, version)).shake_hands()
            client.send(client.encrypt(LIVE))
            assert client.read().status == 200
            stop(client)
            client.expect_close_notify()


def test_responses_that_fill_the_socket(stage):
    """Small and large responses stay whole and in order when the client reads only later."""
    document = stage.expect(200, "GET", "/openapi.json").body
    page = stage.expect(200, "GET", "/holdfast-sale.js").body
    for request, body in (OPENAPI, document), (stage.request_bytes("GET", "/holdfast-sale.js"), page):
        filling, count = (8 << 20) // len(document), 30
        wire = stage.connect("public")
        last = stage.request_bytes("GET", "/openapi.json", headers={"Connection": "close"})
        wire.send(OPENAPI * filling + (request + LIVE) * count + last)
        assert wait_until(lambda: metric(stage, "holdfast_http_buffered_bytes") > 0)
        assert all(wire.read().body == document for _ in range(filling))
        for _ in range(count):
            assert wire.read().body == body and wire.read().body == b"ok\n"
        assert wire.read().body == document and wire.at_end() == b""
    assert wait_until(lambda: metric(stage, "holdfast_http_buffered_bytes") == 0)


def test_small_responses_that_fill_the_socket(stage):
    """The encrypted rest is copied, so a client that does not read holds no request slots."""
    stage.restart("--write-timeout", "10m")
    client, count = Client(stage).shake_hands(), 60000
    with concurrent.futures.ThreadPoolExecutor() as pool:
        sending = pool.submit(client.send, client.encrypt(LIVE * count))
        assert wait_until(lambda: metric(stage, "holdfast_http_buffered_bytes") > 0 and
                          metric(stage, "holdfast_http_requests_in_flight") == 1)
        assert all(client.read().body == b"ok\n" for _ in range(count))
        sending.result()


def test_continue(stage):
    body = b'{"sale_id": "S", "user_id": "u1", "lines": [{"sku": "A", "quantity": 1}]}'
    request = stage.request_bytes("POST", "/v1/orders", body,
                                  {**stage.authorization("backend"), "Idempotency-Key": "k1", "Expect": "100-continue"})
    wire = stage.connect("public")
    wire.send(request[:-len(body)])
    assert wire.socket.recv(100) == b"HTTP/1.1 100 Continue\r\n\r\n"
    wire.send(body)
    assert wire.read().status == 201


def test_event_stream(stage):
    stage.put_sku("B", 7)
    stage.put_sale("T", ["B"])
    wire = stage.connect("public")
    wire.send(stage.request_bytes("GET", "/v1/sales/T/events", headers={"Accept": "text/event-stream"}))
    for available in 7, 6:
        while b'"available":%d' % available not in wire.buffer:
            wire._more()
        assert stage.place("T", "u2", f"t{available}", "B").status == 201


def test_proxy_header_precedes_the_handshake(stage):
    stage.restart("--proxy-protocol", "127.0.0.2", "--access-log", stage.path("access.log"))
    client = Client(stage, "127.0.0.2")
    client.send(b"PROXY TCP4 203.0.113.9 127.0.0.1 4711 443\r\n" + client.hello())
    client.receive()
    client.shake_hands().send(client.encrypt(LIVE + stage.request_bytes("GET", "/nowhere")))
    assert (client.read().status, client.read().status) == (200, 404)
    assert wait_until(lambda: "203.0.113.9" in pathlib.Path(stage.path("access.log")).read_text())


def test_garbage_is_closed(stage):
    before = closed(stage, "tls")
    rng = random.Random(1)
    established = Client(stage).shake_hands()
    record = established.encrypt(LIVE)
    established.send(record[:-1] + bytes([record[-1] ^ 1]))
    wires = [established]
    # A ClientHello that announces 100 kB, in valid records.
    endless = b"\x16\x03\x01\x40\x00\x01\x01\x86\xa0" + bytes(16380) + (b"\x16\x03\x01\x40\x00" + bytes(16384)) * 2
    for garbage in b"\x16" + rng.randbytes(300), b"\x16\x03\x01\x00\x40" + rng.randbytes(64), endless:
        wires.append(Wire(stage.ports["public"]))
        wires[-1].send(garbage)
    for wire in wires:
        assert b"HTTP" not in wire.at_end()
    assert closed(stage, "tls") == before + len(wires)


def test_timeouts(stage):
    """An incomplete handshake or record has the head's timeout, and a silent connection that of an idle one."""
    stage.restart("--head-timeout", "2s")
    silent = Client(stage)
    half_hello, unfinished, half_record = Client(stage), Client(stage), Client(stage)
    half_hello.send(half_hello.hello()[:100])
    unfinished.send(unfinished.hello())
    half_record.shake_hands().send(half_record.encrypt(LIVE)[:-3])
    for client in half_hello, unfinished, half_record:
        client.at_end()
    assert closed(stage, "tls") >= 3
    silent.shake_hands().send(silent.encrypt(LIVE))
    assert silent.read().status == 200


def crowd(count):
    """Different loopback addresses."""
    return [f"127.1.{n // 250}.{n % 250 + 1}" for n in range(count)]


def stall_handshakes(stage, source, count):
    hello = Client(stage).hello()
    sockets = [socket.create_connection(("127.0.0.1", stage.ports["public"]), PATIENCE_S, (source, 0)) for _ in range(count)]
    for s in sockets:
        s.sendall(hello)
    return sockets


def test_stalled_handshakes_cannot_take_all_places(stage):
    stage.restart("--connections-max", "50", "--head-timeout", "10m")
    stalled = stall_handshakes(stage, "127.0.0.2", 50)
    assert all(s.recv(1) for s in stalled[-40:])
    wires = [stage.connect("public", "127.0.0.3") for _ in range(10)]
    for wire in wires:
        stage.expect(200, "GET", "/livez", wire=wire)
    assert closed(stage, "displaced") >= 9


def test_stalled_handshakes_count_against_the_budget(stage):
    stage.restart("--buffers-max", "8MiB", "--head-timeout", "10m")
    patient = Client(stage, "127.0.0.3").shake_hands()
    stalled = stall_handshakes(stage, "127.0.0.2", 400)
    assert wait_until(lambda: closed(stage, "buffers") >= 200)
    assert metric(stage, "holdfast_http_buffered_bytes") <= 8 << 20
    patient.send(patient.encrypt(LIVE))
    assert patient.read().status == 200

    # A dashboard's handshakes are the oldest, and hold more than those of any buyer.
    dashboard = [Client(stage, "127.0.0.4", listener="admin").shake_hands() for _ in range(6)]
    stalled += [stall_handshakes(stage, address, 1) for address in crowd(300)]
    assert wait_until(lambda: closed(stage, "buffers") >= 500)
    for client in dashboard:
        client.send(client.encrypt(LIVE))
        assert client.read().status == 200
    del stalled


def test_handshakes_wait_behind_requests_and_take_turns(stage):
    """600 handshakes of one address arrive first. Neither a request nor another address waits for all of them."""
    stage.restart("--head-timeout", "10m")
    scrape = stage.request_bytes("GET", "/metrics")
    established, newcomer = stage.connect("admin"), Client(stage, "127.0.0.3")
    flood = [Wire(stage.ports["public"], "127.0.0.2") for _ in range(600)]
    assert wait_until(lambda: metric(stage, "holdfast_http_connections") >= 603)
    hello = Client(stage).hello()
    for wire in newcomer, flood[300]:
        wire.socket.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
    with frozen(stage.gateway.pid):
        for wires, data in (flood, hello), ([newcomer], newcomer.hello()), ([established], scrape):
            for wire in wires:
                wire.send(data)
            assert wait_until(lambda: all(map(is_delivered, wires)))
    assert parse_metrics(established.read().body.decode())["holdfast_tls_handshakes_waiting"] >= 600
    assert arrival(newcomer) < arrival(flood[300])
    assert all(wire.socket.recv(1) for wire in flood if wire is not flood[300])


def test_monitoring_and_administration_pass_the_buyers(stage):
    """The messages of 200 buyers arrive first, and those of a probe and an administrator are still answered before them."""
    stage.restart("--head-timeout", "10m", "--listen-monitoring", "127.0.0.1:0")
    stage.ports["monitoring"] = int(stage.gateway.wait_for(r"listening kind=monitoring .*port=(\d+)")[1])
    buyers = [Client(stage, address) for address in crowd(200)]
    staff = [Client(stage, crowd(1)[0], listener=listener) for listener in ("monitoring", "admin")]  # a buyer's address
    assert wait_until(lambda: metric(stage, "holdfast_http_connections") >= 203)

    def expect_staff_first(message):
        with frozen(stage.gateway.pid):
            for clients in buyers, staff:
                for client in clients:
                    client.socket.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
                    client.send(message(client))
                assert wait_until(lambda: all(map(is_delivered, clients)))
        last_of_staff = max(map(arrival, staff))
        assert sum(arrival(buyer) < last_of_staff for buyer in buyers) <= 1  # Buyers get one step in each turn of the loop.

    expect_staff_first(Client.hello)
    for client in buyers + staff:
        client.shake_hands()
    expect_staff_first(lambda client: client.encrypt(LIVE))
    assert all(client.read().status == 200 for client in staff + buyers)


def arrival(wire):
    """When the kernel received the first bytes, as (seconds, nanoseconds)."""
    _, ((_, _, stamp),), _, _ = wire.socket.recvmsg(1, 64, socket.MSG_PEEK)
    return struct.unpack("ll", stamp)


if __name__ == "__main__":
    run_gateway_tests(globals(), prepare, https=True)
