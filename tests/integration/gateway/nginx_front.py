"""The example configuration of nginx, with a real nginx, two gateways, TLS and HTTP/2.

    nginx_front.py GATEWAY NODE [NAME …]        only the tests with these names
"""
import concurrent.futures
import contextlib
import gzip
import http.client
import http.server
import json
import os
import pathlib
import re
import ssl
import subprocess
import threading

import harness
from clients.metrics import metric
from clients.web import fetch
from clusters.gateway import run_gateway_tests
from clusters.signals import frozen
from clusters.further_gateway import FurtherGateway, ordering
from gateway_harness import Wire
from gateway_refuses import FIRST, warm
from clusters.nginx_cache import RULES
from processes import PATIENCE_S, Process, free_port, wait

EXAMPLE = harness.ROOT / "packaging/examples/nginx/holdfast.conf"
GUIDE = harness.ROOT / "docs/reference/sale-page.md"
SHOPS = ("https://one.example", "https://two.example")
POLL = {"Cache-Control": "no-cache", "Pragma": "no-cache"}  # as a browser sends it


class Front:
    """nginx with the example, of which only names and addresses are changed, as its first lines ask for."""

    def __init__(self, stage, ports, cache_rules=""):
        """cache_rules: more locations, which can use the cache `holdfast_cache`."""
        self.port = free_port()
        self.folder = stage.path(f"nginx-{self.port}")
        os.makedirs(self.folder, 0o755)
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=localhost",
                        "-keyout", f"{self.folder}/key", "-out", f"{self.folder}/crt"], check=True, capture_output=True)
        text = EXAMPLE.read_text()
        for old, new in (("10.0.0.1:8080", f"127.0.0.1:{ports[0]}"),
                         ("10.0.0.2:8080", f"127.0.0.1:{ports[1]}"),
                         ("listen 443", f"listen 127.0.0.1:{self.port}"), ("/etc/nginx/tls/shop.example.crt", "crt"),
                         ("/etc/nginx/tls/shop.example.key", "key"), ("shop.example", "localhost"),
                         ("location / {", cache_rules + "location / {")):
            assert old in text, f"the example has no {old}"
            text = text.replace(old, new)
        if cache_rules:
            text = f"proxy_cache_path {self.folder}/cache keys_zone=holdfast_cache:1m;\n{text}"
        temporary = "".join(f"{kind}_temp_path {self.folder}/{kind};\n"
                            for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        pathlib.Path(self.folder, "nginx.conf").write_text(
            f"daemon off; master_process off; pid {self.folder}/pid; error_log stderr warn;\n"
            f"events {{ worker_connections 768; }}\nhttp {{ access_log off;\n{temporary}{text}}}\n")
        self.process = Process("nginx", ["nginx", "-p", self.folder, "-c", "nginx.conf"])
        stage.processes.append(self.process)
        self.tls = ssl.create_default_context(cafile=f"{self.folder}/crt")
        self.url = f"https://localhost:{self.port}"
        wait("nginx answers", self.is_live)

    def is_live(self):
        with contextlib.suppress(OSError):
            return self.get("/livez").status == 200

    def connect(self):
        return Wire(self.port, host="localhost", tls=self.tls)

    def get(self, path, **headers):
        return fetch(self.url + path, headers=headers, status=None, tls=self.tls)


def front_of(stage):
    """Once for all tests: two gateways, and nginx before them."""
    if not hasattr(stage, "front"):
        options = "--trusted-proxies", "127.0.0.1", "--limit", "address GET /v1/sales 1/h burst 3"
        stage.behind = [FurtherGateway(stage, free_port(), *options).listens() for _ in range(2)]
        stage.front = Front(stage, [gateway.port for gateway in stage.behind])
    return stage.front


def test_http2_and_compression(stage):
    front = front_of(stage)
    answer = front.get("/v1/sales/open", **{"Accept-Encoding": "gzip"})
    headers = answer.headers
    assert answer.status == 200 and headers["content-encoding"] == "gzip", headers
    assert json.loads(gzip.decompress(answer.body))["id"] == "open"
    assert headers["etag"].startswith('W/"'), "what nginx compresses has another tag"
    assert front.get("/v1/sales/open", **{"Accept-Encoding": "gzip", "If-None-Match": headers["etag"]}).status == 304
    curl = subprocess.run(["curl", "-sv", "--http2", "--cacert", f"{front.folder}/crt", front.url + "/readyz"],
                          capture_output=True, text=True, timeout=PATIENCE_S)
    assert re.search(r"^< HTTP/2 200", curl.stderr, re.M) and curl.stdout == "ok\n", curl.stderr


def test_clients_are_told_apart(stage):
    """Behind the proxy each address has a limit of its own, whatever a client writes into the header."""
    front = front_of(stage)
    statuses = [front.get("/v1/sales", **{"X-Forwarded-For": f"192.0.2.{i}"}).status for i in range(12)]
    assert 429 in statuses and statuses.count(200) <= 6, statuses


def test_patient_readers_are_no_fault(stage):
    """Long polls that end without news, and 503, take no gateway out of use."""
    front = front_of(stage)
    with concurrent.futures.ThreadPoolExecutor(12) as pool:
        waits = [pool.submit(front.get, "/v1/sales/open?min_index=99999999999", Prefer="wait=2") for _ in range(12)]
        while not all(w.done() for w in waits):
            assert front.get("/v1/sales/open").status == 200
    assert {w.result().status for w in waits} == {503}
    assert all(front.get("/v1/sales/open").status == 200 for _ in range(20))


def test_any_gateway_knows_an_order_request(stage):
    """Taken by one gateway, asked for at the other: pending, placed, or refused and why."""
    front_of(stage)
    ports = [gateway.port for gateway in stage.behind]

    def call(port, method, path, body=None, **headers):
        with Wire(port) as wire:
            return stage.call(method, path, body, "backend", headers=headers, wire=wire)

    def place(key, sku, port):
        return call(port, "POST", "/v1/orders", {"sale_id": "open", "user_id": "async", "lines": [{"sku": sku, "quantity": 1}]},
                    **{"Idempotency-Key": key, "Prefer": "respond-async"})

    for number, (sku, state) in enumerate((("A", "placed"), ("none left", "refused"), ("A", "placed"))):
        key = f"any-{number}"
        taken = place(key, "C" if sku == "none left" else sku, ports[number % 2])
        assert taken.status == 202 and taken.json["state"] == "pending", taken.body
        other = ports[1 - number % 2]
        done = call(other, "GET", f"/v1/order-requests/{key}?wait=30")
        assert done.status == 200 and done.json["state"] == state, done.body
        assert state == "placed" or done.json["problem"]["code"] == "SOLD_OUT"
    with frozen(stage.node.pid):
        taken = place("any-late", "A", ports[0])
    assert call(ports[1], "GET", "/v1/order-requests/any-late?wait=30").json["state"] == "placed"
    never = f"/v1/order-requests/any-never?until={taken.json['until']}"
    assert call(ports[1], "GET", never).json["state"] == "pending"
    assert call(ports[1], "GET", "/v1/order-requests/any-never?until=2020-01-01T00:00:00Z").status == 404
    assert call(ports[1], "GET", "/v1/order-requests/any-never?until=soon").json["field"] == "query:until"


def test_restarts_lose_nothing(stage):
    """Orders all the time while one gateway after the other is restarted: each is placed, once."""
    front = front_of(stage)
    with ordering(stage, front.connect) as wait_for_orders:
        for gateway in stage.behind * 2:
            wait_for_orders(100)
            gateway.restart()
        wait_for_orders(100)


@contextlib.contextmanager
def losing_first_response(stage, meanwhile):
    """Two ports that lead to the stage's gateway. The first order is passed on, and after `meanwhile` its connection is
    closed without a response, like that of a gateway that is killed. Yields the ports and each order's Holdfast-First-Try."""
    marks = []

    class Relay(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.respond(stage.call("GET", self.path))

        def do_POST(self):
            marks.append(self.headers["Holdfast-First-Try"])
            del self.headers["Host"]
            answer = stage.call("POST", self.path, self.rfile.read(int(self.headers["Content-Length"])), headers=self.headers)
            if len(marks) == 1:
                meanwhile()
            else:
                self.respond(answer)

        def respond(self, answer):
            self.send_response_only(answer.status)
            self.end_headers()
            self.wfile.write(answer.body)

    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(http.server.HTTPServer(("127.0.0.1", 0), Relay)) for _ in range(2)]
        for server in servers:
            threading.Thread(target=server.serve_forever, daemon=True).start()
            stack.callback(server.shutdown)
        yield [server.server_port for server in servers], marks


def test_a_retry_is_no_first_try(stage):
    """The response to the order of the last unit is lost. nginx retries at a gateway that refuses first tries by now."""
    stage.put_sku("last", 1)
    stage.put_sale("last", ["last"], orders_per_user_max=2)
    with losing_first_response(stage, lambda: warm(stage, "last", "SOLD_OUT", "last")) as (ports, marks):
        front = Front(stage, ports)
        answer = fetch(front.url + "/v1/orders", body={"sale_id": "last", "lines": [{"sku": "last", "quantity": 1}]},
                       headers={"Idempotency-Key": "lost", **FIRST, **stage.authorization("user:ann")}, status=201, tls=front.tls)
    order, = stage.items("/v1/orders?sale_id=last")
    assert json.loads(answer.body)["order_id"] == order["order_id"], answer.body
    assert marks == ["1", None], marks


def test_event_streams_leave_room_for_orders(stage):
    """Without a limit, 384 of them take all that Debian gives a worker."""
    front = Front(stage, [stage.ports["public"]] * 2, f'include "{RULES}";\n')
    with contextlib.ExitStack() as stack:
        for number in range(105):
            wire = stack.enter_context(front.connect())
            wire.send(stage.request_bytes("GET", "/v1/sales/open/events"))
            start = wire.socket.recv(4096)
            assert start.startswith(b"HTTP/1.1 200") and b"text/event-stream" in start, start
            assert start.endswith(b"\nretry: 10000\n\n") == (number >= 100), (number, start)
        assert metric(stage, "holdfast_sale_listeners") == 100
        assert stage.place("open", "ann", "beside-streams", wire=stack.enter_context(front.connect())).status == 201


def expression_of(pattern):
    return pattern.replace("*", ".*").replace("{sale}", "[^/]+")


def cache_rule(pattern, key, ignored):
    """A rule of a CDN with a minimum TTL of an hour, as a location of nginx."""
    caching = (f'proxy_cache holdfast_cache; proxy_cache_key "$uri|{key}"; proxy_cache_valid 200 1h; '
               f"proxy_ignore_headers {ignored}; add_header X-Cache $upstream_cache_status;")
    return f"location ~ ^{expression_of(pattern)}$ {{ proxy_pass http://holdfast; {caching} }}\n"


def rules_of_the_guide():
    section = GUIDE.read_text().split("## Serve the page through a CDN")[1].split("\n## ")[0]
    for pattern, key in re.findall(r"^\| `(\S+)` \| (.*?) \|", section, re.M):
        parts = [f"$arg_{name}" if name.islower() else "$http_" + name.lower().replace("-", "_")
                 for name in re.findall(r"`(\S+)`", key)] + ["$args"] * ("query string" in key)
        yield pattern, "|".join(parts)


def cdn_with(stage, rules):
    stage.restart(*(word for shop in SHOPS for word in ("--allow-origin", shop)))
    return Front(stage, [stage.ports["public"]] * 2, "".join(rules))


def check_buyers_are_kept_apart(stage, cdn, sale):
    stage.put_sale(sale, ["A"])
    orders = {user: stage.place(sale, user, f"{sale}-{user}").json["order_id"] for user in ("ann", "bob")}
    for user, order in orders.items():
        answer = cdn.get(f"/v1/sales/{sale}/me", **stage.authorization(f"user:{user}"))
        assert answer.status == 200 and answer.json["order"]["order_id"] == order, (user, answer.body)
    assert cdn.get(f"/v1/sales/{sale}/me").status == 401


def test_the_cdn_rules_of_the_guide(stage):
    """Through a cache that heeds nothing but these rules, each caller gets what the gateway itself would return."""
    rules = [cache_rule(*rule, "Cache-Control Vary") for rule in rules_of_the_guide()]
    check_cdn(stage, cdn_with(stage, rules), "first-match")
    check_cdn(stage, cdn_with(stage, reversed(rules)), "last-match")


def check_cdn(stage, cdn, sale):
    check_buyers_are_kept_apart(stage, cdn, sale)
    script = "/pages/" + re.search(r"sale-\w+\.js", cdn.get("/holdfast-sale.js").body.decode())[0]
    callers = [stage.authorization("backend"), {}, *({"Origin": shop} for shop in SHOPS), {"Accept-Language": "de"}]
    for path in ("/holdfast-sale.js", script, "/pages/words-xx.json", f"/s/{sale}", f"/s/{sale}?lang=fr", f"/v1/sales/{sale}",
                 f"/v1/sales/{sale}/page"):
        cdn.get(path, **{"Accept-Encoding": "gzip"})
        for headers in callers:
            direct = stage.call("GET", path, headers=headers)
            cached = cdn.get(path, **headers)
            assert (cached.status, cached.body) == (200, direct.body), (path, headers)
            if not path.startswith("/s/"):  # browsers navigate to it
                allowed = cached.headers.get("access-control-allow-origin")
                assert allowed == (headers.get("Origin") if path.startswith("/v1/") else "*"), (path, headers, allowed)
            assert cdn.get(path, **headers).headers["x-cache"] == "HIT", (path, headers)
    for path in ("/v1/time", "/v1/orders", f"/v1/sales/{sale}/me"):
        answer = cdn.get(path, **stage.authorization("user:ann"))
        assert answer.status == 200 and "x-cache" not in answer.headers, (path, answer.status, answer.headers)


def test_the_packaged_cache_rules(stage):
    """They are those of the guide, and work in the example as their first lines say."""
    text = RULES.read_text().replace("$holdfast_lang", "$arg_lang")
    packaged = re.findall(r'location ~ \^(\S+)\$ {[^}"]*(?:"\$holdfast_path\|(.*?)")?', text)
    assert packaged == [(expression_of(pattern), key) for pattern, key in rules_of_the_guide()], packaged
    cdn = cdn_with(stage, [f'include "{RULES}"; add_header X-Cache $upstream_cache_status;\n'])
    check_buyers_are_kept_apart(stage, cdn, "packaged")
    for path in ("/v1/sales/packaged", "/s/packaged", "/holdfast-sale.js"):
        wait(f"{path} is cached", lambda path=path: cdn.get(path, **POLL).headers["x-cache"] == "HIT")


def test_nobody_chooses_the_page_of_others(stage):
    """The cache and the gateway read the same `lang` from an odd query, and it cannot pass for a part of the path."""
    cdn = cdn_with(stage, [f'include "{RULES}";\n'])
    for number, odd in enumerate(("x=?lang=zh", "?lang=zh", "LANG=de", "LANG=&lang=zh", "lang=&lang=zh", "lang&lang=zh")):
        stage.put_sale(f"odd{number}", ["A"])
        cdn.get(f"/s/odd{number}?{odd}")
        for query, language in (("", "en"), ("?lang=de", "de")):
            assert cdn.get(f"/s/odd{number}{query}").headers["content-language"] == language, (odd, query)
    stage.put_sale("odd0|x", ["A"], title="Its own title")
    cdn.get("/s/odd0?lang=x|")
    assert b"Its own title" in cdn.get("/s/odd0|x").body


def test_a_cache_rule_that_is_too_wide(stage):
    """A cache that stores every response still keeps buyers apart if it follows Vary."""
    check_buyers_are_kept_apart(stage, cdn_with(stage, [cache_rule("/v1/*", "$args", "Cache-Control")]), "wide")


def test_static_files_need_no_allowed_origin(stage):
    for path in ("/holdfast-sale.js", "/pages/words-en.json"):
        headers = stage.expect(200, "GET", path).headers
        assert headers["access-control-allow-origin"] == "*" and headers["vary"] == "Accept-Encoding", headers
    assert "access-control-allow-origin" not in stage.expect(200, "GET", "/v1/sales/open", headers={"Origin": SHOPS[0]}).headers


def prepare(stage):
    stage.put_sku("A", 1000000)
    stage.put_sku("C", 0)
    stage.put_sale("open", ["A", "C"], orders_per_user_max=1000000)


if __name__ == "__main__":
    run_gateway_tests(globals(), prepare)
