#!/usr/bin/env python3
"""`holdfastctl setup --certificate certbot` against pebble: setup_certbot.py BUILD|PACKAGE.deb

The first attempt finds no certificate authority, and must leave a shop that sells. Needs root.
"""
import shutil
import sys

import harness  # noqa: F401
import hosts
from built_package import run_with_package
from installation.pebble import configure_certbot, start_pebble

READY = "curl -sSfL --retry 30 --retry-delay 1 --retry-all-errors --cacert {} http://shop.example/readyz"


def test(folder, package):
    host = hosts.Host(folder / "one", "10.0.0.1")

    def run(script, status=0):
        done = host.run(script)
        assert done.returncode == status, f"{script}\n{done.stdout}"
        return done.stdout

    shutil.copy(package, host.root / "root")
    run("apt install ./holdfast_*.deb; echo '127.0.0.1 shop.example' >> /etc/hosts")
    configure_certbot(host)
    printed = run("holdfastctl setup --domain shop.example --certificate certbot --postgres none --yes", status=1)
    assert "Let's Encrypt's terms" in printed and "try: make shop.example resolve to this host" in printed, printed
    run(READY.format("/etc/holdfast/self-signed.crt"))

    run("holdfastctl setup --certificate self-signed --yes")
    assert "already set up" in run("holdfastctl setup --yes")

    start_pebble(host)
    printed = run("holdfastctl setup --certificate certbot --yes")
    assert "[1/1] get a certificate" in printed and "self-signed" not in printed, printed
    run(READY.format("root.pem"))
    assert "already set up" in run("holdfastctl setup --yes")

    first = run("cat /etc/holdfast/tls.pem")
    run("certbot renew --force-renewal --no-random-sleep-on-renew")
    assert run("cat /etc/holdfast/tls.pem") != first
    assert run("stat -c '%a %U %G' /etc/holdfast/tls.pem") == "640 root holdfast-gateway\n"
    run(READY.format("root.pem"))

    # After a restore, certbot's files are missing and are made again. The administrator's own certificate stays.
    run("certbot delete --non-interactive --cert-name holdfast")
    assert "get a certificate" in run("holdfastctl setup --dry-run")
    run("holdfastctl setup --yes; sed -i 1d /etc/holdfast/tls.pem")
    own = run("cat /etc/holdfast/tls.pem")
    run("certbot renew --force-renewal --no-random-sleep-on-renew; certbot delete --non-interactive --cert-name holdfast")
    assert "already set up" in run("holdfastctl setup --yes") and run("cat /etc/holdfast/tls.pem") == own


if __name__ == "__main__":
    sys.exit(run_with_package(test))
