"""Web pages of other origins call the gateway: the CORS protocol, and a real headless Chromium that speaks it.

    gateway_browser.py GATEWAY NODE [NAME …]        only the tests with these names
"""
import contextlib
import http.server
import json
import pathlib
import threading

import harness  # noqa: F401
from buyers import browser
from clusters.gateway import run_gateway_tests

ORDER = {"sale_id": "open", "lines": [{"sku": "A", "quantity": 1}]}

# Runs in the page: a request, and what the page can see of its answer.
FETCH = """
const [url, options, done] = arguments
fetch(url, options).then(async answer => done({
    status: answer.status, body: await answer.text(), headers: Object.fromEntries(answer.headers)
}), () => done(null))
"""


# Two listeners, of whom the gateway takes one at first.
LISTEN = """
const [url, done] = arguments, heard = []
for (const who of ["first", "second"]) {
    const source = new EventSource(url)
    source.addEventListener("sale", () => {
        source.close()
        heard.push(who)
        if (heard.length === 2) done(heard.length)
    })
}
"""


class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()
        self.wfile.write(b"<!doctype html><title>shop</title>")

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def shop_page():
    """Serves a page; gives its origin."""
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Page)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    try:
        yield f"http://127.0.0.1:{server.server_port}"
    finally:
        server.shutdown()
        server.server_close()


def preflight(stage, origin, method="POST", path="/v1/orders", listener="public", **headers):
    return stage.call("OPTIONS", path, listener=listener, headers={
        "Origin": origin, "Access-Control-Request-Method": method, **headers})


def test_a_page_orders(stage):
    with shop_page() as page, shop_page() as stranger, browser() as driver:
        stage.restart("--allow-origin", page)
        url = f"http://127.0.0.1:{stage.ports['public']}"
        token = {"Authorization": "Bearer " + stage.user_token("web")}

        def fetch(path, method="GET", **headers):
            body = {"body": json.dumps(ORDER)} if method == "POST" else {}
            return driver.execute_async_script(FETCH, url + path, {
                "method": method, "headers": headers, "cache": "no-store", **body})

        driver.get(page)
        sale = fetch("/v1/sales/open")
        assert sale["status"] == 200 and sale["headers"]["etag"] and sale["headers"]["holdfast-time"], sale
        assert fetch("/v1/sales/open", **{"If-None-Match": sale["headers"]["etag"]})["status"] in (200, 304)
        order = fetch("/v1/orders", "POST", **token, **{
            "Content-Type": "application/json", "Idempotency-Key": "web-1", "X-Anything": "of the shop's own"})
        assert order["status"] == 201 and order["headers"]["location"].startswith("/v1/orders/"), order
        assert order["headers"]["holdfast-log-index"]
        refused = fetch("/v1/orders", "POST", **{"Content-Type": "application/json", "Idempotency-Key": "web-2"})
        assert refused["status"] == 401 and "UNAUTHENTICATED" in refused["body"], refused

        driver.get(stranger)
        assert fetch("/v1/sales/open") is None, "a page that is not listed reads answers"
        assert fetch("/v1/orders", "POST", **token, **{
            "Content-Type": "application/json", "Idempotency-Key": "web-3"}) is None
    mine = stage.expect(200, "GET", "/v1/orders?user_id=web&consistency=strong", who="backend").json["items"]
    assert [o["order_id"] for o in mine] == [json.loads(order["body"])["order_id"]]


def test_a_browser_listens_later(stage):
    """An EventSource that is refused is dead for good, so it is told when to come again."""
    with shop_page() as page, browser() as driver:
        stage.restart("--allow-origin", page, "--limit", "address GET /v1/sales/{sale}/events 1/s")
        driver.get(page)
        url = f"http://127.0.0.1:{stage.ports['public']}/v1/sales/open/events"
        assert driver.execute_async_script(LISTEN, url) == 2


def test_what_a_browser_asks_first(stage):
    stage.restart("--allow-origin", "https://shop.example", "--allow-origin", "https://*.example.org")
    answer = preflight(stage, "https://shop.example", **{"Access-Control-Request-Headers": "authorization,x-shop"})
    assert answer.status == 204 and not answer.body
    assert answer.headers["access-control-allow-origin"] == "https://shop.example"
    assert answer.headers["access-control-allow-methods"] == "GET, HEAD, POST"
    assert answer.headers["access-control-allow-headers"] == "authorization,x-shop"
    assert answer.headers["vary"] == "Origin"
    assert "access-control-allow-credentials" not in answer.headers
    assert preflight(stage, "https://a.b.example.org").headers.get("access-control-allow-origin")
    for origin in ("https://shop.example.evil", "http://shop.example", "https://shop.example:444", "null",
                   "https://example.org", "https://evil-example.org", "https://.example.org", ""):
        answer = preflight(stage, origin)
        assert answer.status == 204 and answer.headers["vary"] == "Origin"
        assert not [n for n in answer.headers if n.startswith("access-control")], (origin, answer.headers)
    assert preflight(stage, "https://shop.example", path="/v1/nothing").status == 404


def test_answers_say_who_may_read(stage):
    stage.restart("--allow-origin", "https://shop.example")
    for path, status in (("/v1/sales/open", 200), ("/v1/sales/none", 404), ("/livez", 200)):
        answer = stage.call("GET", path, headers={"Origin": "https://shop.example"})
        assert answer.status == status
        assert answer.headers["access-control-allow-origin"] == "https://shop.example"
        assert "Retry-After" in answer.headers["access-control-expose-headers"]
        # A cache must not give this one to the page.
        answer = stage.call("GET", path)
        assert "Origin" in answer.headers["vary"] and "access-control-allow-origin" not in answer.headers


def test_a_crowd_gets_the_same_fields(stage):
    """Sales that many look at come from the gateway's copy."""
    stage.restart("--allow-origin", "https://shop.example")
    headers = {"Origin": "https://shop.example", "Accept-Encoding": "gzip"}
    answers = [stage.call("GET", "/v1/sales/open", headers=headers) for _ in range(200)]
    assert answers[-1].headers.get("content-encoding") == "gzip", "no copy was made"
    for answer in answers:
        assert answer.headers["vary"] == "Accept-Encoding, Authorization, Origin"
        assert answer.headers["access-control-allow-origin"] == "https://shop.example"


def test_each_listener_has_its_own(stage):
    stage.restart("--allow-origin", "*", "--allow-origin-admin", "https://office.example")
    answer = preflight(stage, "https://anybody.example")
    assert answer.headers["access-control-allow-origin"] == "*" and "vary" not in answer.headers
    for origin, allowed in (("https://anybody.example", None), ("https://office.example", "https://office.example")):
        answer = preflight(stage, origin, "PUT", "/v1/skus/A", "admin")
        assert answer.headers.get("access-control-allow-origin") == allowed
    assert "PUT" in answer.headers["access-control-allow-methods"]


def test_a_cache_can_give_it_to_any_page(stage):
    """The first who asks may be no page; what a cache keeps of that answer is for pages, too."""
    stage.restart("--allow-origin", "*")
    for path in ("/holdfast-sale.js", "/v1/sales/open", "/v1/sales/none"):
        for headers in ({}, {"Origin": ""}, {"Origin": "https://shop.example"}):
            answer = stage.call("GET", path, headers=headers)
            assert answer.headers["access-control-allow-origin"] == "*", (path, headers)
            assert "Retry-After" in answer.headers["access-control-expose-headers"]
            assert "Origin" not in answer.headers.get("vary", "")


def test_no_page_without_an_origin(stage):
    stage.restart()
    answer = preflight(stage, "https://shop.example")
    assert answer.status == 204 and answer.headers["allow"] == "GET, HEAD, POST"
    assert not [n for n in answer.headers if n.startswith("access-control") or n == "vary"]


def test_origins_are_reloaded(stage):
    file = pathlib.Path(stage.path("gateway.ini"))
    file.write_text("allow-origin = https://one.example\n")
    stage.restart("--config", str(file))
    assert preflight(stage, "https://one.example").headers.get("access-control-allow-origin")
    file.write_text("allow-origin = https://two.example/\n")
    stage.gateway.reload("'https://two.example/' is not an origin")
    assert preflight(stage, "https://one.example").headers.get("access-control-allow-origin")
    file.write_text("allow-origin = https://two.example\n")
    stage.gateway.reload()
    assert preflight(stage, "https://two.example").headers.get("access-control-allow-origin")
    assert not preflight(stage, "https://one.example").headers.get("access-control-allow-origin")


def prepare(stage):
    stage.put_sku("A", 1000)
    stage.put_sale("open", ["A"])


if __name__ == "__main__":
    run_gateway_tests(globals(), prepare)
