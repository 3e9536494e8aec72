"""The connections and requests of a buyer of a large crowd in Chromium. Needs root, for a network of its own.

    buyer_connections.py BUILD [NAME …]   only the tests with these names
"""
import collections
import contextlib
import functools
import http.server
import json
import pathlib
import threading
import time

import harness
import hosts
from buyers import Buyer, browser, put_sale, trust
from clients import whole_buyer
from clients.large_crowd import gather_crowd
from clients.metrics import parse_metrics
from clients.times import at
from clients.whole_buyer import CONNECT, RESUME
from cluster import Cluster
from gateway_harness import Wire
from processes import wait

BUILD = harness.build()
WAIT_S = 190  # the first poll comes after half of this, when the gateway has closed the idle connection
LAST_SECONDS = 5
SHOP_PORT = 8000
PRODUCT_PAGE = """<!doctype html><html lang="en"><title>shop</title><holdfast-sale sale="launch"></holdfast-sale>
<script>document.querySelector("holdfast-sale").token = "{token}"</script>
<script type="module" src="{gateway}/holdfast-sale.js"></script></html>"""


def handshakes(stage):
    with Wire(stage.ports["admin"]) as wire:  # without TLS
        samples = parse_metrics(stage.call("GET", "/metrics", wire=wire).body.decode())
    return collections.Counter({step: int(samples[f'holdfast_tls_handshakes_total{{kind="{kind}"}}'])
                                for step, kind in ((CONNECT, "full"), (RESUME, "resumed"))})


def embed(stack, cluster):
    """Returns the URL of a shop's page with the element."""
    folder = pathlib.Path(cluster.path("shop"))
    folder.mkdir()
    (folder / "index.html").write_text(PRODUCT_PAGE.format(token=cluster.stage.user_token("ann"),
                                                           gateway=cluster.stage.url("public")))
    server = stack.enter_context(http.server.ThreadingHTTPServer(
        ("127.0.0.1", SHOP_PORT), functools.partial(http.server.SimpleHTTPRequestHandler, directory=folder)))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    stack.callback(server.shutdown)
    return f"http://127.0.0.1:{SHOP_PORT}/"


def buy(is_embedded):
    """Returns the buyer's handshakes, the paths that the gateway has logged, and the files of the hosted page."""
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(Cluster(BUILD, nodes=1, https=True))
        stage, log = cluster.stage, pathlib.Path(cluster.path("access.log"))
        stage.put_sku("A", 100)
        trust(cluster)
        buyer = Buyer(stack.enter_context(browser()), stage)
        put_sale(cluster, "launch", opens_at=at(10 * WAIT_S))
        files = whole_buyer.files_of(stage.expect(200, "GET", "/s/launch").body.decode(), "launch")
        stage.gateway.stop()
        stage.start_gateway("--http2", "--access-log", str(log), "--allow-origin", f"http://127.0.0.1:{SHOP_PORT}",
                            "--access-log-full", "1000000", nodes=cluster.endpoints())  # The crowd must not start the sampling.
        stage.wait_ready()
        gather_crowd(stage)
        opens_s = time.monotonic() + WAIT_S  # only now, because a slow machine needs long for the crowd
        stage.expect(200, "PATCH", "/v1/sales/launch", {"opens_at": at(WAIT_S)}, who="admin", listener="admin")
        before = handshakes(stage)

        buyer.driver.get(embed(stack, cluster) if is_embedded else
                         f"{stage.url('public')}/s/launch#token={stage.user_token('ann')}")
        buyer.wait("before")
        time.sleep(opens_s - LAST_SECONDS - time.monotonic())
        before_opening = handshakes(stage)
        buyer.wait("open")
        time.sleep(0.6)  # a press right after a change of meaning is ignored
        buyer.press()
        buyer.wait("pending")
        assert handshakes(stage) == before_opening, "there was a handshake at the opening"

        def paths():
            lines = map(json.loads, log.read_text().splitlines())
            found = [line["path"] for line in lines if "path" in line and line["method"] != "PATCH"]
            found = [path for path in found if path not in ("/metrics", "/readyz") and "/crowd" not in path]
            with contextlib.suppress(ValueError):
                return found[:found.index("/v1/sales/launch/me", found.index(whole_buyer.ORDER)) + 1]
            return None

        return before_opening - before, wait("the order and the next status are logged", paths), files


def test_hosted_page():
    made, paths, files = buy(is_embedded=False)
    seen, expected = made + collections.Counter(paths), collections.Counter(whole_buyer.steps("launch", files, http2=True))
    assert abs(seen.pop("/v1/sales/launch") - expected.pop("/v1/sales/launch")) <= 2, paths
    assert seen == expected, f"the benchmark has {expected}, but Chromium {seen}"


def test_embedded_element():
    made, _, _ = buy(is_embedded=True)
    assert made == {CONNECT: 1, RESUME: 1}, made


if __name__ == "__main__":
    hosts.enter_or_skip()
    harness.run_tests(globals())
