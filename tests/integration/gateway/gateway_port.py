"""The public port: several gateways that share it, and proxies that say whose connection it is (PROXY protocol).

    gateway_port.py GATEWAY NODE [NAME …]        only the tests with these names

It runs in a network of its own, where a setting of the kernel can be changed. Exit status 77: that needs root.
"""
import contextlib
import json
import pathlib
import socket
import struct

import harness  # noqa: F401
import own_network
from clients.metrics import metric, metrics, parse_metrics
from clusters.further_gateway import FurtherGateway, ordering
from clusters.gateway import run_gateway_tests
from gateway_harness import Wire
from processes import PATIENCE_S, Process, free_port, wait, wait_until

PROXY = "127.0.0.2"  # the address from which connections begin with a header


def enter():
    """Goes on in a network namespace that has a loopback device only."""
    own_network.enter_or_skip()
    # Connections that a gateway has not accepted when it ends go to another one.
    pathlib.Path("/proc/sys/net/ipv4/tcp_migrate_req").write_text("1")


# ---- one port ----

def expect_taken(stage, port, *options):
    """A gateway ends, because somebody else has the port."""
    process = FurtherGateway(stage, port, *options).process
    process.wait_for("cannot listen at .*address already in use")
    assert process.child.wait(PATIENCE_S) == 1


def total(samples, family):
    return sum(value for name, value in samples.items() if name.startswith(family + "{"))


def test_a_port_is_shared_by_consent(stage):
    port = free_port()
    alone = FurtherGateway(stage, port).listens()
    expect_taken(stage, port, "--reuse-port")
    expect_taken(stage, port)
    alone.process.stop()
    sharing = [FurtherGateway(stage, port, "--reuse-port").listens() for _ in range(2)]
    expect_taken(stage, port)
    for gateway in sharing:
        gateway.process.stop()


def test_restarts_lose_no_answer(stage):
    """Orders on kept and on new connections, while one gateway after the other is restarted."""
    port = free_port()
    gateways = [FurtherGateway(stage, port, "--reuse-port").listens() for _ in range(2)]
    with ordering(stage, lambda: Wire(port), keeps_connection=lambda buyer: buyer % 2 == 1) as wait_for_orders:
        wait("the kernel spreads connections", lambda: all(total(metrics(g), "holdfast_orders_total") > 0 for g in gateways))
        for gateway in gateways * 3:
            wait_for_orders(50)
            gateway.restart()
        wait_for_orders(50)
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
    def clients():
        with open(path) as f:
            return [line["client"] for line in map(json.loads, f) if line.get("path") == f"/v1/sales/{name}"]
    return wait(f"a request for {name} in the access log", clients)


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
        assert metric(stage, 'holdfast_http_connections_closed_total{reason="proxy_header"}') == number + 1, why
        if number == 0:  # further ones are counted, not logged
            stage.gateway.wait_for(f"proxy {PROXY} must begin with a PROXY protocol header: {why}")
    # Only the named one, and only the public listener.
    assert stage.call("GET", "/livez").status == 200
    with Wire(stage.ports["admin"], PROXY) as wire:
        stage.expect(200, "GET", "/livez", wire=wire)
    wire = Wire(stage.ports["public"])
    wire.send(b"PROXY TCP4 192.0.2.1 127.0.0.1 56324 443\r\n" + get)
    assert wire.read().status == 400, "who is no proxy cannot choose an address"
    wire.close()


def connections_closed(stage, wire):
    page = stage.expect(200, "GET", "/metrics", wire=wire).body.decode()
    return total(parse_metrics(page), "holdfast_http_connections_closed_total")


def ask_through(stage, port, path):
    """Returns None while the proxy at that port is starting."""
    with contextlib.suppress(OSError, EOFError), Wire(port, "127.0.0.7") as wire:
        return stage.expect(404, "GET", path, wire=wire)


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
            assert wait_until(lambda: ask_through(stage, port, f"/v1/sales/{option}"), every_s=0.05), haproxy.lines[-5:]
            assert clients_in(log, option) == ["127.0.0.7"], option
        wire = stage.connect("admin")  # kept open, so that only the checks of HAProxy are counted
        before = connections_closed(stage, wire)
        assert wait_until(lambda: connections_closed(stage, wire) >= before + 6), "HAProxy does not check the gateway"
        wire.close()
        stage.gateway.reload()  # all earlier lines of the log have been read
        assert not any("must begin with" in line for line in stage.gateway.lines), "its checks are no fault"
    finally:
        haproxy.stop()


def prepare(stage):
    stage.put_sku("A", 1000000)
    stage.put_sale("open", ["A"], orders_per_user_max=1000000)


if __name__ == "__main__":
    enter()
    run_gateway_tests(globals(), prepare)
