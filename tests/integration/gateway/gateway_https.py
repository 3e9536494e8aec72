"""What accompanies HTTPS: the redirect listener, ACME challenges, HSTS, and the warnings before a certificate expires.

    gateway_https.py GATEWAY NODE [NAME …]        only the tests with these names
"""
import json
import os
import pathlib
import re
import signal
import subprocess
import time

import harness  # noqa: F401
from certificates import DAY_S
from clients.metrics import metric
from clusters.gateway import run_gateway_tests
from gateway_harness import Wire
from processes import PATIENCE_S, free_port, wait_until

CHALLENGES = "/.well-known/acme-challenge/"
HSTS = "strict-transport-security"


def start_redirect(stage, *options):
    stage.restart("--listen-redirect", "127.0.0.1:0", *options)
    stage.ports["redirect"] = int(stage.gateway.wait_for(r"listening kind=redirect .*port=(\d+)")[1])


def plain(stage, target, host="shop.example", method="GET", more="", listener="redirect"):
    with Wire(stage.ports[listener]) as wire:
        wire.send(f"{method} {target} HTTP/1.1\r\nHost: {host}\r\n{more}\r\n".encode("latin-1"))
        return wire.read(head_only=method == "HEAD")


def test_redirects(stage):
    log = pathlib.Path(stage.path("access.log"))
    start_redirect(stage, "--hsts", "1d", "--access-log", str(log))
    port = stage.ports["public"]
    for target, host, location in [
        ("/s/launch?utm=a%20b&c", "shop.example", f"shop.example:{port}/s/launch?utm=a%20b&c"),
        ("/", "shop.example:80", f"shop.example:{port}/"),
        ("/metrics", "[::1]:80", f"[::1]:{port}/metrics"),
        ("/v1/users/alice", "192.0.2.7", f"192.0.2.7:{port}/v1/users/alice"),
        ("//other.example/%0d%0aSet-Cookie:a", "a", f"a:{port}//other.example/%0d%0aSet-Cookie:a"),
        ("http://a?b", "a", f"a:{port}/?b"),
        (CHALLENGES + "token", "a", f"a:{port}{CHALLENGES}token"),
    ]:
        answer = plain(stage, target, host)
        assert (answer.status, answer.headers["location"], answer.body) == (308, f"https://{location}", b""), answer.headers
        assert HSTS not in answer.headers and answer.headers["connection"] == "close"
    for host in "", ":80", "a@b", "a/b", "a b", "a%0d%0ab", "a;b", "[fe80::1%25a/b]", "\xe4.example":
        answer = plain(stage, "/", host)
        assert answer.status == 400 and "location" not in answer.headers, host
    for target in "@other.example", "/a\rb", "/a#b":
        assert plain(stage, target).status == 400, target
    assert wait_until(lambda: log.read_text().count('"status":308') == 7) and "alice" not in log.read_text()


def test_a_post_is_redirected_without_effect(stage):
    start_redirect(stage)
    stage.put_sku("A", 5)
    stage.put_sale("launch", ["A"])
    order = json.dumps({"sale_id": "launch", "user_id": "ann", "lines": [{"sku": "A", "quantity": 1}]}).encode()
    request = stage.request_bytes("POST", "/v1/orders", order, {**stage.authorization("backend"), "Idempotency-Key": '"a"'})
    for data in request, request[:-10], request * 2, stage.request_bytes("GET", "/") + request:
        with Wire(stage.ports["redirect"]) as wire:
            wire.send(data)
            assert wire.read().status == 308 and wire.at_end() == b""
    assert stage.place("launch", "bob", "b").status == 201
    assert [order["user_id"] for order in stage.items("/v1/orders?sale_id=launch")] == ["bob"]


def test_challenges(stage):
    root = pathlib.Path(stage.path("acme"))
    root.mkdir()
    start_redirect(stage, "--acme-dir", str(root))
    assert plain(stage, CHALLENGES + "a-Z_0").status == 404
    folder = root / CHALLENGES[1:]
    (folder / "folder").mkdir(parents=True)
    for name in "a-Z_0", "a.b", "folder/a", "../secret", "n" * 129:
        (folder / name).write_text("proof")
    (folder / "largest").write_text("x" * 1024)
    (folder / "large").write_text("x" * 1025)
    (folder / "link").symlink_to(stage.path("tls.key"))
    os.mkfifo(folder / "pipe")
    assert plain(stage, CHALLENGES + "a-Z_0").body == b"proof"
    assert plain(stage, CHALLENGES + "a-Z_0", method="HEAD").headers["content-length"] == "5"
    assert len(plain(stage, CHALLENGES + "largest").body) == 1024
    for name in "link", "", "a.b", "folder", "folder/a", "../secret", "%2e%2e%2fsecret", "n" * 129, "large", "pipe":
        assert plain(stage, CHALLENGES + name).status == 404, name
    stage.gateway.wait_for("cannot serve the ACME challenge .*link: it is a symbolic link")
    assert plain(stage, CHALLENGES + "a-Z_0", method="DELETE").status == 308
    stage.expect(404, "GET", CHALLENGES + "a-Z_0")


def test_hsts(stage):
    assert HSTS not in stage.call("GET", "/livez").headers
    file = pathlib.Path(stage.path("hsts.ini"))
    file.write_text("hsts = 365d\n")
    stage.restart("--config", str(file))
    for path in "/livez", "/nothing", "/holdfast-sale.js":
        assert stage.call("GET", path).headers[HSTS] == "max-age=31536000"
    answer = plain(stage, "/livez", listener="admin")
    assert answer.status == 200 and HSTS not in answer.headers
    for text, value in ("hsts = 0s\n", "max-age=0"), ("", None):
        file.write_text(text)
        stage.gateway.child.send_signal(signal.SIGHUP)
        assert wait_until(lambda: stage.call("GET", "/livez").headers.get(HSTS) == value, every_s=0.05)


def test_options_that_need_others(stage):
    https = stage.gateway_argv(["127.0.0.1:1"])
    http = https[:https.index("--tls-cert-file")]
    redirect = ["--listen-redirect", "127.0.0.1:0"]
    for argv, explanation in [
        ([*http, *redirect], "listen-redirect needs HTTPS"),
        ([*http, "--hsts", "1d"], "hsts needs HTTPS"),
        ([*https, "--acme-dir", stage.folder], "acme-dir needs listen-redirect"),
        ([*https, *redirect, "--acme-dir", stage.path("nothing")], "nothing: No such file"),
        ([*https, *redirect, "--acme-dir", stage.path("tls.pem")], "tls.pem: Not a directory"),
        ([*https, "--listen-redirect", "80:80:80"], "cannot listen"),
    ]:
        for more in [], ["--check-config"]:
            done = subprocess.run([*argv, *more], capture_output=True, text=True, timeout=PATIENCE_S, check=False)
            assert done.returncode == 1 and explanation in done.stderr, done.stderr


def issue(stage, name, lifetime_days, left_days):
    files = stage.path(f"{name}.pem"), stage.path(f"{name}.key")
    stage.authority.issue(*files, begins_in_s=(left_days - lifetime_days) * DAY_S, expires_in_s=left_days * DAY_S)
    return files


def test_the_gateway_warns_before_expiry(stage):
    def expires_soon(value):
        return metric(stage, "holdfast_tls_certificate_expires_soon") == value

    assert expires_soon(0)
    issue(stage, "tls", 90, 13)
    stage.gateway.wait_for("warn .*the TLS certificate expires soon")
    assert wait_until(lambda: expires_soon(1), every_s=0.1)
    issue(stage, "tls", 90, 89)
    assert wait_until(lambda: expires_soon(0), every_s=0.1)


def check(stage, chain, key, more=""):
    """What `holdfastctl check` finds: the verdicts and details of each subject."""
    file = pathlib.Path(stage.path("gateway.ini"))
    file.write_text(f"[holdfast-gateway]\nlisten = 127.0.0.1:0\nlisten-admin = 127.0.0.1:0\nnodes = 127.0.0.1:{stage.node_port}\n"
                    f"cluster-key-file = {stage.link_keys.gateway(1)}\napi-keys-file = {stage.path('api-keys')}\n"
                    f"user-token-secret-file = {stage.path('user.secret')}\n"
                    f"payment-secret-file = {stage.path('payment.secret')}\n"
                    f"tls-cert-file = {chain}\ntls-key-file = {key}\n{more}\n")
    verdicts = stage.ctl_json("check", "--config", file, status=None)
    return {subject: "\n".join(f"{v['verdict']} {v['detail']}" for v in verdicts if v["subject"] == subject)
            for subject in ("configuration", "certificate", "ports")}


def test_check_reports_the_certificate(stage):
    for lifetime_days, left_days, verdict in (90, 15, "ok"), (90, 13, "warning"), (6, 1.5, "ok"), (6, 1, "warning"):
        found = check(stage, *issue(stage, "other", lifetime_days, left_days), "log-level = error")
        assert found["certificate"].startswith(verdict) and "expires" in found["certificate"], found
        assert found["configuration"].startswith("ok"), found
    chain, key = issue(stage, "other", 90, 60)
    for arguments, explanation in [
        (issue(stage, "old", 90, -1), "expired at"),
        ((chain, stage.path("tls.key")), "does not belong"),
        ((chain, stage.path("nothing")), "No such file"),
        ((chain, key, "client-address = none"), "client-address must be"),
    ]:
        found = check(stage, *arguments)["configuration"]
        assert found.startswith("wrong") and explanation in found, found
    ports = check(stage, chain, key, f"listen-redirect = 127.0.0.1:{stage.node_port}\n"
                                     f"listen-monitoring = 127.0.0.1:{free_port()}")["ports"]
    assert ports.count("is free") == 3 and "for listen-redirect of holdfast-gateway, is in use by holdfastd" in ports, ports


def test_an_expired_certificate_can_be_renewed(stage):
    """The gateway starts with it if it answers challenges, but never replaces a valid one with it."""
    def expiry():
        metrics = plain(stage, "/metrics", listener="admin").body  # a TLS client would refuse the certificate
        return float(re.search(rb"(?m)^holdfast_tls_certificate_expiry\S* (.*)", metrics)[1])

    folder = pathlib.Path(stage.path("acme-expired" + CHALLENGES))
    folder.mkdir(parents=True)
    (folder / "token").write_text("proof")
    acme = stage.path("acme-expired")
    files = issue(stage, "tls", 90, -1)
    found = check(stage, *files, f"listen-redirect = 127.0.0.1:0\nacme-dir = {acme}")["certificate"]
    assert found.startswith("wrong") and "expired at" in found, found
    stage.changed = True
    stage.gateway.stop()
    stage.start_gateway("--listen-redirect", "127.0.0.1:0", "--acme-dir", acme)
    stage.ports["redirect"] = int(stage.gateway.wait_for(r"listening kind=redirect .*port=(\d+)")[1])
    assert plain(stage, CHALLENGES + "token").body == b"proof"
    stage.gateway.reload(" reloaded ")
    issue(stage, "tls", 90, 89)
    assert wait_until(lambda: expiry() > time.time(), every_s=0.1)
    issue(stage, "tls", 90, -1)
    stage.gateway.wait_for("expired at.*the previous certificate stays in use")
    stage.gateway.reload("not reloaded: the certificate")
    stage.expect(200, "GET", "/livez")
    issue(stage, "tls", 90, 89)


def test_check_separates_warnings_from_errors(stage):
    chain, key = issue(stage, "readable", 90, 60)
    os.chmod(key, 0o644)
    more = "user-token-issuer = Shop #1"
    found = check(stage, chain, key, more)["configuration"].splitlines()
    assert [line.split()[0] for line in found] == ["warning", "warning", "ok"], found
    assert "'#1'" in found[0] and found[1].startswith(f"warning holdfast-gateway: {key}: every user"), found
    pathlib.Path(stage.path("payment.secret")).chmod(0o644)  # Its warning precedes the error.
    found = check(stage, chain, stage.path("tls.key"), more)["configuration"]
    pathlib.Path(stage.path("payment.secret")).chmod(0o600)
    assert found.startswith("wrong") and "does not belong" in found, found


if __name__ == "__main__":
    run_gateway_tests(globals(), https=True)
