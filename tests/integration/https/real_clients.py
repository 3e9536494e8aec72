"""Real clients place orders over HTTPS, and verify the certificate. Needs root, for a network of its own.

    real_clients.py BUILD [NAME …]   only the tests with these names
"""
import contextlib
import json
import os
import subprocess
import time
import urllib.request

import harness
import hosts
from buyers import Buyer, browser, check_log, orders_of, put_sale, trust
from clients.firefox import firefox
from cluster import Cluster
from processes import PATIENCE_S, wait

BUILD = harness.build()
NODE = """
const [url, headers, body] = process.argv.slice(1)
fetch(url, {method: "POST", headers: JSON.parse(headers), body}).then(response => console.log(response.status))"""

NODE_HTTP2 = """
const [url, headers, body] = process.argv.slice(1), session = require("node:http2").connect(url)
session.request({":method": "POST", ":path": "/v1/orders", ...JSON.parse(headers)})
    .on("response", head => console.log(head[":status"])).on("end", () => session.close()).resume().end(body)"""


@contextlib.contextmanager
def shop(*more):
    """A gateway on the ports 443 and 80, with an open sale."""
    options = ["--listen", "127.0.0.1:443", "--listen-redirect", "127.0.0.1:80", "--hsts", "1d", "--workers", "2", *more]
    with Cluster(BUILD, nodes=1, gateway_options=options, https=True) as cluster:
        cluster.stage.put_sku("A", 100)
        put_sale(cluster, "launch")
        yield cluster


def order(cluster, user):
    """Returns the headers and the body."""
    return ({**cluster.stage.authorization("backend"), "Idempotency-Key": f'"{user}"', "Content-Type": "application/json"},
            json.dumps({"sale_id": "launch", "user_id": user, "lines": [{"sku": "A", "quantity": 1}]}))


def run(*argv, text="", **environment):
    done = subprocess.run(argv, input=text, env={"PATH": os.environ["PATH"], **environment}, capture_output=True, text=True,
                          timeout=PATIENCE_S, check=False)
    assert done.returncode == 0, (argv, done.stdout, done.stderr)
    return done.stdout


def test_curl():
    with shop() as cluster:
        for user, how in {"ann": ["--http2", "--tlsv1.3", "https://localhost/v1/orders"],
                          "bob": ["--tls-max", "1.2", "https://localhost/v1/orders"],
                          "eve": ["--location-trusted", "http://localhost/v1/orders"]}.items():
            headers, body = order(cluster, user)
            said = run("curl", "-sS", "--cacert", cluster.stage.authority.file, "-o", os.devnull, "-d", body,
                       "-w", "%{http_code} %{http_version} %{url_effective}",
                       *(f"-H{name}: {value}" for name, value in headers.items()), *how)
            assert said == "201 1.1 https://localhost/v1/orders", said
            assert len(orders_of(cluster, "launch", user)) == 1


def test_node():
    with shop() as cluster:
        headers, body = order(cluster, "ann")
        assert run("node", "-e", NODE, "https://127.0.0.1/v1/orders", json.dumps(headers), body,
                   NODE_EXTRA_CA_CERTS=cluster.stage.authority.file) == "201\n"
        assert len(orders_of(cluster, "launch", "ann")) == 1


def test_http2():
    run("ip", "address", "add", "127.0.0.2/8", "dev", "lo")  # without a second address, nghttp refuses to use IPv4
    with shop("--http2") as cluster:
        authority, url = cluster.stage.authority.file, "https://127.0.0.1/v1/orders"

        def as_options(user):
            headers, body = order(cluster, user)
            return [f"-H{name}: {value}" for name, value in headers.items()], body

        for user, how, version in ("ann", [], "2"), ("bob", ["--tls-max", "1.2"], "2"), ("eve", ["--http1.1"], "1.1"):
            headers, body = as_options(user)
            assert run("curl", "-sS", "--cacert", authority, "-o", os.devnull, "-d", body, "-w", "%{http_code} %{http_version}",
                       *headers, *how, url) == f"201 {version}"
        headers, body = as_options("ida")
        assert json.loads(run("nghttp", *headers, "--expect-continue", "-d", "-", url, text=body))["user_id"] == "ida"
        headers, body = order(cluster, "joe")
        assert run("node", "-e", NODE_HTTP2, "https://127.0.0.1", json.dumps(headers), body,
                   NODE_EXTRA_CA_CERTS=authority) == "201\n"
        assert all(len(orders_of(cluster, "launch", user)) == 1 for user in ("ann", "bob", "eve", "ida", "joe"))
        said = run("h2load", "-n", "20000", "-c", "4", "-m", "100", "https://127.0.0.1/v1/sales/launch",
                   "https://127.0.0.1/s/launch")
        assert "Application protocol: h2" in said and "status codes: 20000 2xx" in said, said


def test_python():
    with shop() as cluster:
        headers, body = order(cluster, "ann")
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                             urllib.request.HTTPSHandler(context=cluster.stage.authority.client_context()))
        with opener.open(urllib.request.Request("https://127.0.0.1/v1/orders", body.encode(), headers)) as response:
            assert response.status == 201
        assert len(orders_of(cluster, "launch", "ann")) == 1


def test_openssl():
    """Each version makes a session, and resumes it at whichever worker gets the connection."""
    with shop() as cluster:
        session = cluster.path("session")
        for version in "1.2", "1.3":
            for number, (option, kind) in enumerate([("-sess_out", "New"), *[("-sess_in", "Reused")] * 8]):
                headers, body = order(cluster, f"user-{version}-{number}")
                request = cluster.stage.request_bytes("POST", "/v1/orders", body.encode(), {**headers, "Connection": "close"})
                said = run("openssl", "s_client", "-connect", "127.0.0.1:443", "-CAfile", cluster.stage.authority.file,
                           "-verify_return_error", "-verify_hostname", "localhost", "-tls" + version.replace(".", "_"),
                           "-ign_eof", option, session, text=request.decode())
                assert f"{kind}, TLSv{version}" in said and "HTTP/1.1 201 Created" in said, said


def test_chromium():
    """A buyer follows a link with http://, and orders on the sale page."""
    with shop() as cluster:
        trust(cluster)
        with browser() as driver:
            buyer = Buyer(driver, cluster.stage)
            driver.get(f"http://127.0.0.1/s/launch?utm_source=mail#token={cluster.stage.user_token('ann')}")
            buyer.wait("open")
            assert driver.current_url == "https://127.0.0.1/s/launch?utm_source=mail", driver.current_url
            buyer.press()
            buyer.wait("pending")
            check_log(driver)
        assert len(orders_of(cluster, "launch", "ann")) == 1


def test_firefox():
    element = "document.querySelector('holdfast-sale')"
    with shop("--http2") as cluster, firefox(cluster.stage.authority.file) as driver:
        driver.call("Navigate", url=f"https://127.0.0.1/s/launch#token={cluster.stage.user_token('ann')}")
        wait("the page is open", lambda: driver.run(f"return {element}.state") == "open")
        time.sleep(0.6)  # a press right after a change of meaning is ignored
        driver.run(f"{element}.shadowRoot.querySelector('.act .main').click()")
        wait("the page shows the order", lambda: driver.run(f"return {element}.state") == "pending")
        assert set(driver.run("return performance.getEntriesByType('resource').map(r => r.nextHopProtocol)")) == {"h2"}
        assert len(orders_of(cluster, "launch", "ann")) == 1


if __name__ == "__main__":
    hosts.enter_or_skip()
    harness.run_tests(globals())
