"""Carries out the certbot section of docs/operations/gateways.md against pebble, while orders are placed: renewal.py BUILD

The gateway runs as its unit says, on a host of its own (hosts.py), from which nothing else can be reached. Needs root.
"""
import contextlib
import ctypes
import json
import pathlib
import re
import shutil
import ssl
import sys

import harness
import hosts
import programs
from cluster import Cluster, Load
from installation.pebble import start_pebble
from processes import wait_until

PAGE = harness.ROOT / "docs/operations/gateways.md"


def run(host, script):
    done = host.run(script)
    assert done.returncode == 0, f"{script}\n{done.stdout}\n{host.journal('--unit=holdfast-gateway')}"
    return done.stdout


def join_network(host):
    """The nodes and the buyers use the host's loopback device."""
    with open(f"/proc/{host.keeper.pid}/ns/net", "rb") as namespace:
        assert ctypes.CDLL(None).setns(namespace.fileno(), 0) == 0


def install_gateway(host, build, cluster, listen):
    """What the package and manual-setup.md leave on a host, with the page's lines instead of `listen`."""
    for name in "holdfast-gateway", "holdfastctl":
        shutil.copy(programs.path(build, name), host.root / "usr/bin")
    shutil.copy(harness.ROOT / "packaging/systemd/holdfast-gateway.service", host.root / "usr/lib/systemd/system")
    shutil.copy(harness.ROOT / "packaging/sysusers.conf", host.root / "root")
    run(host, "systemd-sysusers /root/sysusers.conf; rm -rf /etc/holdfast; install -d /etc/holdfast")
    stage = cluster.stage
    for source, name in [(stage.link_keys.gateway(1), "gateway.credential"),
                         *((stage.path(name), name) for name in ("api-keys", "user.secret", "payment.secret"))]:
        shutil.copy(source, host.root / "etc/holdfast" / name)
    run(host, "chown holdfast-gateway /etc/holdfast/*")
    example = (harness.ROOT / "packaging/examples/gateway.ini").read_text()
    assert re.sub(r"(?m)^(?=.)", ";", listen) in example, "the example has other lines for HTTPS than the page"
    example = re.sub(r"(?m)^nodes = .*$", f"nodes = {cluster.node(1).address}", example)
    host.write("/etc/holdfast/gateway.ini", re.sub(r"(?m)^listen = .*\n", listen, example) + "workers = 2\n")
    stage.ports = {"public": 443, "admin": 8081}


def served(stage):
    with contextlib.closing(stage.connect("public")) as wire:
        return ssl.DER_cert_to_PEM_cert(wire.socket.getpeercert(True))


def check_installed(host, stage, load):
    """Waits until the workers serve certbot's newest certificate, and returns it."""
    newest = run(host, "cat /etc/letsencrypt/live/shop.example/cert.pem")
    assert wait_until(lambda: all(served(stage) == newest for _ in range(30)), every_s=0.2)
    run(host, "curl -sSfL --cacert root.pem http://shop.example/readyz")
    load.wait_for(50)
    return newest


def follow_page(host, build):
    section = PAGE.read_text().split("\n### Get a certificate with certbot\n")[1].split("\n### ")[0]
    prepare, listen, start, obtain, renew = re.findall(r"(?ms)^```\w+\n(.*?)^```$", section)
    start_pebble(host)
    with Cluster(build, nodes=1, gateway=False) as cluster:
        stage = cluster.stage
        install_gateway(host, build, cluster, listen)
        run(host, prepare + start + "curl -sSf --retry 60 --retry-delay 1 --retry-all-errors http://127.0.0.1:8081/readyz")
        stage.tls = ssl.create_default_context(cadata=run(host, "openssl x509 -in /etc/holdfast/tls.pem; cat root.pem"))
        stage.tls.check_hostname = False  # curl checks the name
        cluster.shop("launch", "A", units=1000000)
        with Load(cluster, "launch", "A", threads=2, pause_s=0.02) as load:
            run(host, obtain)
            first = check_installed(host, stage, load)
            run(host, renew)
            assert check_installed(host, stage, load) != first
        assert not load.retries and not load.refused, (load.retries, load.refused)
        load.check()
        assert len(set(re.findall(r"shop.example:80/.well-known/acme-challenge/(\S+)", run(host, "cat pebble.log")))) == 2
        assert run(host, "stat -c '%a %U %G' /etc/holdfast/tls.pem") == "640 root holdfast-gateway\n"
        findings = json.loads(run(host, "holdfastctl check -o json 2>/dev/null || true"))
        verdicts = [finding["verdict"] for finding in findings if finding["subject"] in ("configuration", "certificate", "ports")]
        assert verdicts == ["ok"] * 5, findings
        assert "gateway.ini: tls-cert-file /etc/holdfast/tls.pem: Permission denied" in run(
            host, "chmod 600 /etc/holdfast/tls.pem; holdfastctl check || true; systemctl stop holdfast-gateway")
        print(f"ok: {len(load.placed)} orders during an issuance and a renewal, and no failed request")


def main():
    build = pathlib.Path(sys.argv[1]).resolve()
    hosts.skip_unless_bootable()
    host = hosts.Host(hosts.enter() / "host", "10.0.0.1")
    join_network(host)
    follow_page(host, build)


if __name__ == "__main__":
    main()
