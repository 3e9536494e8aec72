"""The public port: several gateways that share it, and proxies that say whose connection it is (PROXY protocol).

    gateway_port.py GATEWAY NODE [NAME …]        only the tests with these names

It runs in a network of its own, where a setting of the kernel can be changed. Exit status 77: that needs root.
"""
import concurrent.futures
import http.client
import json
import pathlib
import signal
import socket
import struct
import sys
import threading
import time

import harness  # noqa: F401
import gateway_harness
import own_network
from gateway_harness import PATIENCE_S, Wire
from processes import Process, free_port, wait_until
from skips import skip_all

PROXY = "127.0.0.2"  # the address from which connections begin with a header


def enter():
    """Goes on in a network namespace that has a loopback device only."""
    if not own_network.enter():
        skip_all("a network namespace needs root")
    # Connections that a gateway has not accepted when it ends go to another one.
    pathlib.Path("/proc/sys/net/ipv4/tcp_migrate_req").write_text("1")


# ---- one port ----

class Gateway:
    """One of several at the same port."""

    def __init__(self, stage, port, *options):
        self.argv = [stage.gateway_path, "--listen", f"127.0.0.1:{port}", "--listen-admin", "127.0.0.1:0",
                     "--nodes", f"127.0.0.1:{stage.node_port}", "--cluster-key-file", stage.link_keys.gateway(),
                     "--api-keys-file", stage.path("api-keys"), *options]
        self.stage = stage
        self.start()

    def start(self):
        self.process = Process("gateway", self.argv)
        self.stage.processes.append(self.process)

    def listens(self):
        self.admin = int(self.process.wait_for(r"listening kind=admin .*port=(\d+)")[1])
        return self

    def refused(self):
        """It ends, for somebody else has the port."""
        self.process.wait_for("cannot listen at .*address already in use")
        assert self.process.child.wait(PATIENCE_S) == 1

    def restart(self):
        self.process.child.send_signal(signal.SIGTERM)
        assert self.process.child.wait(PATIENCE_S) == 0, self.process.lines[-5:]
        self.start()
        self.listens()

    def orders(self):
        """How many it has answered."""
        connection = http.client.HTTPConnection("127.0.0.1", self.admin, timeout=PATIENCE_S)
        connection.request("GET", "/metrics")
        page = connection.getresponse().read().decode()
        connection.close()
        return sum(int(line.rpartition(" ")[2]) for line in page.splitlines()
                   if line.startswith("holdfast_orders_total{"))


def test_a_port_is_shared_by_consent(stage):
    port = free_port()
    alone = Gateway(stage, port).listens()
    Gateway(stage, port, "--reuse-port").refused()
    Gateway(stage, port).refused()
    alone.process.stop()
    sharing = [Gateway(stage, port, "--reuse-port").listens() for _ in range(2)]
    Gateway(stage, port).refused()
    for gateway in sharing:
        gateway.process.stop()


def test_restarts_lose_no_answer(stage):
    """Orders on kept and on new connections, while one gateway after the other is restarted."""
    port = free_port()
    gateways = [Gateway(stage, port, "--reuse-port").listens() for _ in range(2)]
    over, placed = threading.Event(), []

    def buy(buyer):
        connection, number = None, 0
        while not over.is_set():
            number += 1
            if connection is None or buyer % 2 == 0:
                connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_S)
            connection.request("POST", "/v1/orders", json.dumps(
                {"sale_id": "open", "user_id": f"b{buyer}", "lines": [{"sku": "A", "quantity": 1}]}),
                {"Content-Type": "application/json", "Idempotency-Key": f"port-{buyer}-{number}",
                 **stage.authorization("backend")})
            response = connection.getresponse()
            body = response.read()
            assert response.status == 201, (response.status, body)
            placed.append(json.loads(body)["order_id"])
            if response.will_close or buyer % 2 == 0:
                connection.close()
                connection = None

    def wait_for_orders(count):
        target = len(placed) + count
        assert wait_until(lambda: len(placed) >= target), [buyer.exception() for buyer in buyers if buyer.done()]

    before = stage.expect(200, "GET", "/v1/skus/A?consistency=strong", who="viewer").json["reserved"]
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        buyers = [pool.submit(buy, i) for i in range(16)]
        try:
            assert wait_until(lambda: all(gateway.orders() > 0 for gateway in gateways)), "the kernel spreads connections"
            for gateway in gateways * 3:
                wait_for_orders(50)
                gateway.restart()
            wait_for_orders(50)
        finally:
            over.set()
        for buyer in buyers:
            buyer.result()
    after = stage.expect(200, "GET", "/v1/skus/A?consistency=strong", who="viewer").json["reserved"]
    assert after - before == len(set(placed)) == len(placed) > 200, (after - before, len(placed))
    for gateway in gateways:
        gateway.process.stop()


# ---- PROXY protocol ----

def version_2(family=0x11, addresses=b"", command=0x21, more=b""):
    body = addresses + more
    return b"\r\n\r\n\0\r\nQUIT\n" + struct.pack("!BBH", command, family, len(body)) + body


def tcp4(address):
    return socket.inet_aton(address) + socket.inet_aton("127.0.0.1") + struct.pack("!HH", 4711, 80)


def tcp6(address):
    return socket.inet_pton(socket.AF_INET6, address) * 2 + struct.pack("!HH", 4711, 80)


def clients_in(path, name):
    """Whom the access log names as the client of requests for this sale."""
    end = time.monotonic() + PATIENCE_S
    while True:
        with open(path) as f:
            found = [line["client"] for line in map(json.loads, f) if line.get("path") == f"/v1/sales/{name}"]
        if found:
            return found
        assert time.monotonic() < end, f"the access log has no request for {name}"
        time.sleep(0.05)


def test_headers_of_proxies(stage):
    log = stage.path("proxies.log")
    stage.restart("--proxy-protocol", PROXY, "--trusted-proxies", "192.0.2.99", "--access-log", log)
    tlv = b"\x04\x00\x03abc"
    cases = (
        ("v1-4", b"PROXY TCP4 192.0.2.1 127.0.0.1 56324 443\r\n", "192.0.2.1"),
        ("v1-6", b"PROXY TCP6 2001:db8::7 ::1 56324 443\r\n", "2001:db8::7"),
        ("v1-unknown", b"PROXY UNKNOWN\r\n", PROXY),
        ("v1-unknown-more", b"PROXY UNKNOWN ff:: ff:: 65535 65535\r\n", PROXY),
        ("v2-4", version_2(0x11, tcp4("192.0.2.2")), "192.0.2.2"),
        ("v2-6", version_2(0x21, tcp6("2001:db8::8")), "2001:db8::8"),
        ("v2-mapped", version_2(0x21, tcp6("::ffff:192.0.2.3")), "192.0.2.3"),
        ("v2-more", version_2(0x11, tcp4("192.0.2.4"), more=tlv * 1000), "192.0.2.4"),
        ("v2-local", version_2(0, b"", 0x20), PROXY),
        ("v2-local-with-addresses", version_2(0x11, tcp4("192.0.2.5"), 0x20), PROXY),
        ("v2-unix", version_2(0x31, b"x" * 216), PROXY),
        ("chain", version_2(0x11, tcp4("192.0.2.99")), "192.0.2.50"),  # a proxy before the proxy
    )
    for name, header, client in cases:
        request = stage.request_bytes("GET", f"/v1/sales/{name}", None, {"X-Forwarded-For": "192.0.2.50"})
        for size in (len(header) + len(request), 1):
            wire = Wire(stage.ports["public"], PROXY)
            data = header + request
            for at in range(0, min(len(data), 400) if size == 1 else 1, size):
                wire.send(data[at:at + size])
            if size == 1:
                wire.send(data[400:])
            assert wire.read().status == 404
            wire.send(request)  # the header stands once
            assert wire.read().status == 404
            wire.close()
        assert set(clients_in(log, name)) == {client}, name


def test_wrong_headers_end_the_connection(stage):
    stage.restart("--proxy-protocol", PROXY, "--head-timeout", "300ms")
    get = stage.request_bytes("GET", "/livez")
    cases = (
        (get, "there is none"),
        (b"PROXY TCP4 192.0.2.1 127.0.0.1 56324\r\n", "two addresses"),
        (b"PROXY TCP4 2001:db8::7 ::1 1 2\r\n", "two addresses"),
        (b"PROXY TCP4 192.0.2.1 127.0.0.1 1 65536\r\n", "two addresses"),
        (b"PROXY UDP4 192.0.2.1 127.0.0.1 1 2\r\n", "its protocol"),
        (b"PROXY TCP4 192.0.2.1 127.0.0.1 1 2\n", "CR LF"),
        (b"PROXY UNKNOWN " + b"x" * 200, "longer than 107"),
        (version_2(0x11, tcp4("192.0.2.2"), 0x31), "version"),
        (version_2(0x11, tcp4("192.0.2.2"), 0x22), "version"),
        (version_2(0x41, tcp4("192.0.2.2")), "family"),
        (version_2(0x11, b"short"), "too short"),
        (b"PROXY TCP4 192.0.2.1", "did not arrive in time"),
        (b"", "did not arrive in time"),
    )
    for number, (header, why) in enumerate(cases):
        wire = Wire(stage.ports["public"], PROXY)
        wire.send(header + (b"" if "time" in why else get))
        assert wire.at_end() == b"", "nobody knows whom an answer would reach"
        wire.close()
        page = stage.expect(200, "GET", "/metrics", listener="admin").body.decode()
        assert f'holdfast_http_connections_closed_total{{reason="proxy_header"}} {number + 1}\n' in page, why
        if number == 0:  # further ones are counted, not logged
            stage.gateway.wait_for(f"proxy {PROXY} must begin with a PROXY protocol header: {why}")
    # Only the named one, and only the public listener.
    assert stage.call("GET", "/livez").status == 200
    wire = Wire(stage.ports["admin"], PROXY)
    wire.send(get)
    assert wire.read().status == 200
    wire.close()
    wire = Wire(stage.ports["public"])
    wire.send(b"PROXY TCP4 192.0.2.1 127.0.0.1 56324 443\r\n" + get)
    assert wire.read().status == 400, "who is no proxy cannot choose an address"
    wire.close()


def connections_closed(stage, wire):
    wire.send(stage.request_bytes("GET", "/metrics"))
    return sum(int(line.rpartition(" ")[2]) for line in wire.read().body.decode().splitlines()
               if line.startswith("holdfast_http_connections_closed_total{"))


def test_haproxy(stage):
    """A real one, with both versions, and its checks of the gateway."""
    log = stage.path("haproxy.log")
    stage.restart("--proxy-protocol", PROXY, "--access-log", log)
    ports = {"send-proxy": free_port(), "send-proxy-v2": free_port()}
    config = "global\n  maxconn 100\ndefaults\n  mode tcp\n  timeout connect 5s\n  timeout client 30s\n  timeout server 30s\n"
    for option, port in ports.items():
        config += (f"listen {option}\n  bind 127.0.0.1:{port}\n  server gateway 127.0.0.1:{stage.ports['public']} "
                   f"{option} check-send-proxy check inter 100ms source {PROXY}\n")
    pathlib.Path(stage.path("haproxy.cfg")).write_text(config)
    haproxy = Process("haproxy", ["haproxy", "-db", "-f", stage.path("haproxy.cfg")])
    try:
        for option, port in ports.items():
            end = time.monotonic() + PATIENCE_S
            while True:
                try:
                    wire = Wire(port, "127.0.0.7")
                    wire.send(stage.request_bytes("GET", f"/v1/sales/{option}"))
                    assert wire.read().status == 404
                    wire.close()
                    break
                except (OSError, EOFError):  # it starts
                    assert time.monotonic() < end, haproxy.lines[-5:]
                    time.sleep(0.05)
            assert clients_in(log, option) == ["127.0.0.7"], option
        wire = stage.connect("admin")  # kept open, so that only the checks of HAProxy are counted
        before = connections_closed(stage, wire)
        assert wait_until(lambda: connections_closed(stage, wire) >= before + 6), "HAProxy does not check the gateway"
        wire.close()
        stage.gateway.child.send_signal(signal.SIGHUP)
        stage.gateway.wait_for("reloaded")  # all earlier lines of the log have been read
        assert not any("must begin with" in line for line in stage.gateway.lines), "its checks are no fault"
    finally:
        haproxy.stop()


def prepare(stage):
    stage.put_sku("A", 1000000)
    stage.put_sale("open", ["A"], orders_per_user_max=1000000)


if __name__ == "__main__":
    enter()
    sys.exit(gateway_harness.main(gateway_harness.run_tests(globals(), prepare)))
