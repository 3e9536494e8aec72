#!/usr/bin/env python3
"""`holdfastctl setup --certificate certbot` against pebble: setup_certbot.py BUILD|PACKAGE.deb

The first attempt finds no certificate authority, and must leave a shop that sells. Then the domain is corrected, the
certificate expires, and the administrator installs another one. Needs root.
"""
import shutil
import sys

import harness  # noqa: F401
import hosts
from built_package import run_with_package
from certificates import DAY_S, Authority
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
    printed = run("holdfastctl setup --domain shpo.example --certificate certbot --postgres none --yes", status=1)
    assert "Let's Encrypt's terms" in printed and "try: make shpo.example resolve to this host" in printed, printed
    printed = run("holdfastctl setup --domain shop.example --yes", status=1)
    assert "try: make shop.example resolve to this host" in printed, printed
    run(READY.format("/etc/holdfast/self-signed.crt"))

    run("holdfastctl setup --certificate self-signed --yes")
    assert "already set up" in run("holdfastctl setup --yes")

    start_pebble(host)
    printed = run("holdfastctl setup --certificate certbot --yes")
    assert "[2/2] get a certificate" in printed and "is self-signed" not in printed, printed
    run(READY.format("root.pem"))
    assert "already set up" in run("holdfastctl setup --yes")

    first = run("cat /etc/holdfast/tls.pem")
    run("certbot renew --force-renewal --no-random-sleep-on-renew")
    assert run("cat /etc/holdfast/tls.pem") != first
    assert run("stat -c '%a %U %G' /etc/holdfast/tls.pem") == "640 root holdfast-gateway\n"
    run(READY.format("root.pem"))

    # certbot forgets a domain that was corrected.
    run("holdfastctl setup --domain www.example --yes")
    run(READY.format("root.pem").replace("shop.example", "www.example"))
    run("holdfastctl setup --domain shop.example --yes")
    assert "www.example" not in run("certbot certificates")

    # setup does not take back a name that the administrator has requested from certbot.
    run("certbot certonly --non-interactive --webroot -w /var/lib/holdfast-acme --cert-name holdfast -d www.example "
        "--deploy-hook /etc/holdfast/install-certificate")
    printed = run("holdfastctl setup --yes")
    assert "already set up" in printed and "is not for shop.example" in printed, printed
    run("certbot certonly --non-interactive --webroot -w /var/lib/holdfast-acme --cert-name holdfast -d shop.example,www.example "
        "--deploy-hook /etc/holdfast/install-certificate")

    # The installed certificate is older than certbot's, which is not due yet.
    Authority(host.root / "root/due").issue(str(host.root / "root/due.crt"), str(host.root / "root/due.key"),
                                            names=["DNS:shop.example"], begins_in_s=-85 * DAY_S, expires_in_s=5 * DAY_S)
    run("echo '# Installed by certbot' | cat - due.key due.crt > /etc/holdfast/tls.pem; holdfastctl setup --yes")
    run(READY.format("root.pem").replace("shop.example", "www.example"))

    # certbot's files are incomplete.
    run("rm /etc/letsencrypt/renewal/holdfast.conf; holdfastctl setup --yes")
    assert "shop.example" in run("certbot certificates --cert-name holdfast")

    # The gateway restarts with an expired certificate, and certbot renews it without help.
    Authority(host.root / "root/old").issue(str(host.root / "root/old.crt"), str(host.root / "root/old.key"),
                                            names=["DNS:shop.example"], begins_in_s=-9 * DAY_S, expires_in_s=-DAY_S)
    run("""echo '# Installed by certbot' | cat - old.key old.crt > /etc/holdfast/tls.pem; systemctl restart holdfast-gateway
           curl -sSf --retry 30 --retry-delay 1 --retry-all-errors http://127.0.0.1:8082/livez""")
    assert "certificate expired at" in run("holdfastctl check", status=1)
    run("certbot renew --force-renewal --no-random-sleep-on-renew")
    run(READY.format("root.pem"))

    # The hook of earlier releases skipped silently, and a timer that is off renews nothing.
    run("sed -i '/|| {$/,/^}$/{/|| {$/!d;s/{$/exit 0/}' /etc/holdfast/install-certificate; systemctl disable --now certbot.timer")
    assert "hook /etc/holdfast/install-certificate, enable and start certbot.timer" in run("holdfastctl check")
    run("holdfastctl setup --yes; sed -i 1d /etc/holdfast/tls.pem")
    assert "was not installed" in run("certbot renew --force-renewal --no-random-sleep-on-renew")
    assert "try: holdfastctl setup --certificate certbot" in run("holdfastctl check")
    run("cp /etc/holdfast/tls.pem own.pem; holdfastctl setup --certificate certbot --yes; cmp own.pem /etc/holdfast/tls.pem.2")

    # With another answer, the renewals end.
    run("holdfastctl setup --certificate own.pem --yes")
    assert "shop.example" not in run("certbot certificates")
    run("holdfastctl setup --certificate certbot --yes")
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
