"""Nobody takes so much of a gateway that others get nothing: connections, requests, memory; and the limits that an
operator sets.

    gateway_shares.py GATEWAY NODE [--https-workers] [NAME …]        only the tests with these names
"""
import contextlib
import json
import pathlib
import re
import resource
import signal
import ssl

import harness
from clients.metrics import metric
from clusters.gateway import run_gateway_tests
from processes import children, wait_until

MIB = 1 << 20
TLS_SESSION_BYTES = 30000  # at most; connections-max bounds this memory, and buffers-max does not


def serving_pids(stage):
    return children(stage.gateway.pid) or [stage.gateway.pid]


def memory_bytes(pids, kind="VmRSS"):
    lines = [line for pid in pids for line in pathlib.Path(f"/proc/{pid}/status").read_text().splitlines()]
    return sum(int(line.split()[1]) * 1024 for line in lines if line.startswith(kind))


def get(stage, path, source="127.0.0.1", who=None, **headers):
    with stage.connect("public", source) as wire:
        return stage.call("GET", path, who=who, headers=headers, wire=wire)


def test_idle_connections_keep_nobody_out(stage):
    """One address holds all places: another gets in at once, and so does the administration."""
    stage.restart("--connections-max", "50")
    crowd = [stage.connect("public", "127.0.0.2") for _ in range(70)]
    for i in range(20):
        assert get(stage, "/v1/sales/open", f"127.0.0.{10 + i}").status == 200
    assert stage.call("GET", "/readyz", listener="admin").status == 200
    assert stage.place("open", "newcomer", "newcomer-1").status == 201
    stage.gateway.wait_for("connections-max is reached: idle connections are closed")
    for wire in crowd:
        wire.close()


def test_streams_keep_nobody_out(stage):
    """One address holds more places than others, with streams, which are never idle. A page that needs a second
    connection gets it."""
    stage.restart("--connections-max", "50")
    crowd = [stage.connect("public", "127.0.0.2") for _ in range(13)]  # as many as one client can have
    for wire in crowd:
        wire.send(stage.request_bytes("GET", "/v1/sales/open/events", None, {"Accept": "text/event-stream"}))
        assert wire.socket.recv(12) == b"HTTP/1.1 200"
    pages = [stage.connect("public", f"127.0.1.{1 + i}") for i in range(37)]
    assert get(stage, "/v1/sales/open", "127.0.1.20").status == 200
    for wire in crowd + pages:
        wire.close()


def test_a_crowd_that_waits_leaves_room(stage):
    """Long polls without a token, many on each connection: orders, reads and probes have places of their own, at the
    same addresses, too."""
    stage.restart("--requests-max", "200", "--wait-max", "20s")
    wait = stage.request_bytes("GET", "/v1/sales/open?min_index=99999999999", None, {"Prefer": "wait=20"})
    crowd = []
    for i in range(100):
        crowd.append(stage.connect("public", f"127.0.0.{2 + i % 50}"))
        crowd[-1].send(wait * 20)
    admitted = 'holdfast_http_requests_admitted{class="waits"}'
    assert wait_until(lambda: metric(stage, admitted) >= 100)  # a scrape can overtake requests that are not read yet
    assert metric(stage, admitted) == 100
    for i in range(20):
        assert stage.place("open", f"calm{i}", f"calm-{i}").status == 201
        assert get(stage, "/v1/sales/open", f"127.0.0.{2 + i}").status == 200
        assert get(stage, "/readyz", f"127.0.0.{2 + i}").status == 200
    refused = get(stage, "/v1/sales/open?min_index=99999999999", "127.0.0.60")
    assert refused.status == 503 and refused.code == "QUEUE_FULL" and refused.headers["retry-after"] == "1", refused.body
    for wire in crowd:
        wire.close()


def test_answers_that_nobody_reads(stage):
    """They cost a bounded amount of memory for each connection, and others do not wait for them."""
    before = memory_bytes(serving_pids(stage))
    crowd = []
    for path in ("/openapi.json", "/v1/sales/open", "/v1/sales"):
        request = stage.request_bytes("GET", path)
        for _ in range(60):
            crowd.append(stage.connect("public"))
            crowd[-1].socket.settimeout(0.01)
            try:
                for _ in range(20):
                    crowd[-1].send(request * 60)
            except TimeoutError:
                pass
    for i in range(20):
        assert stage.place("open", f"reader{i}", f"reader-{i}").status == 201
    grown = memory_bytes(serving_pids(stage)) - before
    # Each may have run as many requests as --pipeline-max allows when its socket was full.
    assert grown < 130e6, f"{grown / 1e6:.0f} MB for {len(crowd)} connections"
    for wire in crowd:
        wire.close()


@contextlib.contextmanager
def capped(stage, spare_mib, *options):
    """A gateway in which each process's address space can grow by so much. Yields a function that opens a connection and
    sends bytes."""
    stage.restart("--head-timeout", "10m", "--body-timeout", "10m", "--write-timeout", "10m", *options)
    pids = serving_pids(stage)
    for pid in pids:
        cap = memory_bytes([pid], "VmSize") + spare_mib * MIB
        resource.prlimit(pid, resource.RLIMIT_AS, (cap, cap))
    crowd = []

    def send(data, source="127.0.0.1"):
        crowd.append(stage.connect("public", source))
        with contextlib.suppress(ConnectionError, ssl.SSLEOFError):  # refused before all was sent
            crowd[-1].send(data)
        return crowd[-1]
    try:
        yield send
        assert serving_pids(stage) == pids, "a worker has ended"
    finally:
        for wire in crowd:
            wire.close()
        stage.gateway.stop(signal.SIGKILL)  # long polls would delay its end


def padded_batch(stage, key, size, who="backend"):
    orders = [{"key": key, "sale_id": "open", "user_id": key, "lines": [{"sku": "A", "quantity": 1}]}]
    return stage.request_bytes("POST", "/v1/orders/batch", json.dumps({"orders": orders}).encode().ljust(size),
                               stage.authorization(who))


def test_large_bodies_need_a_token(stage):
    """They are refused before they are complete. A chunked one, whose size is not known, is discarded as it comes."""
    with capped(stage, 16) as send:
        request = padded_batch(stage, "nobody", MIB, who=None)
        for _ in range(400):
            refused = send(request[:-1]).read()
            assert refused.status == 401 and refused.headers["connection"] == "close", refused.body
        assert send(padded_batch(stage, "user", MIB, who="user:large")[:-1]).read().status == 403
        chunk = b"fffff\r\n" + b" " * 0xfffff
        request = stage.request_bytes("POST", "/v1/orders/batch", chunk, {"Transfer-Encoding": "chunked"})
        for wire in [send(request) for _ in range(100)]:
            wire.send(b"\r\n0\r\n\r\n" + stage.request_bytes("GET", "/livez"))
            assert [wire.read().status, wire.read().status] == [401, 200]
        assert metric(stage, 'holdfast_shed_total{reason="buffers"}') == 0


def test_the_default_budget_fits_a_small_container(stage):
    with capped(stage, 128) as send:
        request = padded_batch(stage, "many", MIB)
        first, *_ = [send(request[:-1]) for _ in range(400)]
        assert stage.place("open", "beside", "beside-1").status == 201
        refused = first.read()
        assert refused.status == 503 and refused.code == "QUEUE_FULL" and refused.headers["retry-after"] == "1"


def test_the_budget_is_shared(stage):
    """Whatever callers without a token leave in the gateway, a slow buyer and a slow back end finish their requests."""
    event = stage.request_bytes("POST", "/v1/payments/events", b" " * 65536, stage.signature("event", b""))
    poll = stage.request_bytes("GET", "/v1/sales/open?min_index=99999999999", None, {"Prefer": "wait=60"})
    loads = {"payment events": event[:-1],
             "heads": b"GET /livez HTTP/1.1\r\nPadding: " + b"x" * 8000,
             "long polls with large heads": poll[:-2] + b"Padding: " + b"x" * 8000 + b"\r\n\r\n",
             "answers behind a long poll": poll + stage.request_bytes("GET", "/nothing") * 400}
    workers = len(serving_pids(stage))  # each gets the smallest budget that there is, and the same crowd
    sessions_mib = 800 * TLS_SESSION_BYTES // MIB if stage.tls else 0
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    for number, (name, load) in enumerate(loads.items()):
        with capped(stage, 24 + sessions_mib, "--buffers-max", f"{8 * workers}MiB") as send:
            body = json.dumps({"sale_id": "open", "lines": [{"sku": "A", "quantity": 1}]}).encode().ljust(2000)
            order = stage.request_bytes("POST", "/v1/orders", body,
                                        {**stage.authorization("user:slow"), "Idempotency-Key": f"slow-{number}"})
            buyer = send(order[:-1], "127.0.1.1")  # at an address of the crowd
            batch = padded_batch(stage, f"slow-batch-{number}", MIB)
            back_end = send(batch[:-1])  # holds more than any address of the crowd
            for i in range(800 * workers):
                send(load, f"127.0.1.{1 + i % 50}")
            assert wait_until(lambda: metric(stage, 'holdfast_shed_total{reason="buffers"}') > 0), name
            # A scrape can see another worker between a read and the eviction. Waiting ends long before the polls do.
            assert wait_until(lambda: metric(stage, "holdfast_http_buffered_bytes") <= 8 * workers * MIB, 20), name
            buyer.send(order[-1:])
            back_end.send(batch[-1:])
            assert buyer.read().status == 201, name
            assert back_end.read().json["results"][0]["status"] == 201, name


def test_refused_bodies_are_not_kept_as_trees(stage):
    """Each of these bodies takes megabytes once it is parsed, and its answer waits behind a long poll."""
    with capped(stage, 32) as send:
        poll = stage.request_bytes("GET", "/v1/sales/open?min_index=99999999999", None, {"Prefer": "wait=60"})
        order = stage.request_bytes("POST", "/v1/orders", b'{"lines":[' + b"{}," * 20000 + b"{}]}",
                                    {**stage.authorization("user:trees"), "Idempotency-Key": "trees"})
        send(poll + order * 30)
        assert wait_until(lambda: metric(stage, "holdfast_http_buffered_bytes") > 30 * 65536 + 65536)


def limits_of_the_page():
    """Those that limits.md has as an example, as options."""
    page = harness.ROOT / "docs/reference/limits.md"
    limits = re.findall(r"^limit = (.+)$", page.read_text(encoding="utf-8"), re.M)
    assert len(limits) > 2, limits
    return [word for limit in limits for word in ("--limit", limit)]


def test_a_mobile_network_opens_the_page(stage):
    """300 people behind one address within seconds: each gets the whole page, and those who sign in can order."""
    stage.restart(*limits_of_the_page())
    page = stage.expect(200, "GET", "/s/open").body.decode()
    files = ["/" + path for path in re.findall(r'(?:src|href)="(?:\.\./|/)([^"]+\.(?:js|css))"', page)]
    assert files, page
    wire = stage.connect("public", "127.0.0.2")
    asked = ["/s/open", *files, "/v1/sales/open", "/v1/time"]
    for person in range(300):
        wire.send(b"".join(stage.request_bytes("GET", path) for path in asked)
                  + stage.request_bytes("GET", "/v1/sales/open/me", None, stage.authorization(f"user:mobile{person}")))
        answers = [wire.read() for _ in range(len(asked) + 1)]
        assert [a.status for a in answers] == [200] * len(answers), (person, [a.code for a in answers])
    wire.close()


def order(stage, who, key, sale="open"):
    return stage.call("POST", "/v1/orders", {"sale_id": sale, "lines": [{"sku": "A", "quantity": 1}]}, who=who, key=key)


def test_limits_of_the_operator(stage):
    stage.restart("--limit", "user POST /v1/orders 1/m burst 2", "--limit", "all POST /v1/orders sale small 1/h")
    first = order(stage, "user:often", "often-1")
    assert first.status == 201
    assert first.headers["ratelimit-policy"] == '"user POST /v1/orders 1/m burst 2";q=2;w=120'
    assert first.headers["ratelimit"] == '"user POST /v1/orders 1/m burst 2";r=1;t=60'
    assert order(stage, "user:often", "often-2").status == 201
    refused = order(stage, "user:often", "often-3")
    assert refused.status == 429 and refused.code == "RATE_LIMITED", refused.body
    assert "user POST /v1/orders 1/m burst 2" in refused.json["detail"]
    assert 0 < refused.json["retry_after_ms"] <= 60000
    assert int(refused.headers["retry-after"]) == -(-refused.json["retry_after_ms"] // 1000)
    assert "ratelimit" in refused.headers
    seldom = order(stage, "user:seldom", "seldom-1")
    assert seldom.status == 201, seldom.body
    assert order(stage, "user:seldom", "seldom-2", "small").status == 201  # the sale is in the body
    assert order(stage, "user:third", "third-1", "small").code == "RATE_LIMITED"
    assert "ratelimit" not in get(stage, "/v1/sales/open").headers


def test_limits_change_without_a_restart(stage):
    config = pathlib.Path(stage.path("gateway.ini"))

    def set_limits(lines, says=" reloaded "):
        config.write_text("[holdfast-gateway]\n" + lines)
        stage.gateway.reload(says)

    config.write_text("")
    stage.restart("--config", str(config))
    assert all(get(stage, "/v1/sales/open").status == 200 for _ in range(5))
    set_limits("limit = address GET /v1/sales/{sale} 1/h burst 2\n"
               "trusted-proxies = 127.0.0.1\n")
    assert [get(stage, "/v1/sales/open").status for _ in range(3)] == [200, 200, 429]
    # Behind a proxy each client has its own; what the client itself claims does not count.
    assert [get(stage, "/v1/sales/open", **{"X-Forwarded-For": f"1.1.1.{i}, 192.0.2.7"}).status
            for i in range(3)] == [200, 200, 429]
    assert get(stage, "/v1/sales/open", **{"X-Forwarded-For": "192.0.2.8"}).status == 200
    assert [get(stage, "/v1/sales/open", "127.0.0.9", **{"X-Forwarded-For": f"192.0.2.{i}"}).status
            for i in range(100, 103)] == [200, 200, 429]
    set_limits("limit = address GET /v1/nothing 1/h\n", "the second word must be")
    set_limits("limit = address GET /livez 1/h\n", "the second word must be")  # probes have none
    assert get(stage, "/v1/sales/open").status == 429, "the limits before stay in force"
    set_limits("")
    assert get(stage, "/v1/sales/open").status == 200


def prepare(stage):
    stage.put_sku("A", 100000)
    stage.put_sale("open", ["A"])
    stage.put_sale("small", ["A"])


if __name__ == "__main__":
    run_gateway_tests(globals(), prepare)
