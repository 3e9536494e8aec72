#!/usr/bin/env python3
"""Carries out docs/guides/first-drop.md on a host that boots systemd: first_drop.py BUILD|PACKAGE.deb

The packages of step 1 are built on this machine, because the host has no network. pebble replaces Let's Encrypt, and stand-ins
replace Stripe and the mail provider: only their addresses and secrets differ from the page. It needs a built integrations/.
"""
import csv
import json
import re
import shutil
import subprocess
import sys

import harness  # noqa: F401
import hosts
from built_package import ROOT, run_with_package
from installation import upkeep
from installation.pebble import start_pebble
from installation.shop import expect
from page_reader import NODES, Reader, blocks
from processes import wait_until

PAGE = (ROOT / "docs/guides/first-drop.md").read_text(encoding="utf-8")
CONFIG = "/etc/holdfast-checkout/checkout.toml"
HEALTH = "curl -sf http://127.0.0.1:8070/health"
STRIPE_PORTS = {"test": 12111, "live": 12112}


def section(heading):
    return blocks(PAGE.split(f"\n## {heading}\n")[1].split("\n## ")[0])


def edit(config, changes):
    """As a reader does: replaces each setting in its table, and adds the tables that the file lacks."""
    for table, settings in re.findall(r"^(\[.*\])\n((?:.+\n)+)", changes, re.MULTILINE):
        before, found, rest = config.partition(f"\n{table}\n")
        if not found:
            config += f"\n{table}\n{settings}"
            continue
        own, bracket, later = rest.partition("\n[")
        for line in settings.splitlines():
            own = line + "\n" + re.sub(rf"^{line.split()[0]} = .*$", "", own, flags=re.MULTILINE)
        config = before + found + own + bracket + later
    return config


class Shopkeeper(Reader):
    def __init__(self, folder, package):
        super().__init__(folder, package, NODES[:1], database="")
        self.host, self.mode = self.nodes[0], "test"
        for tarball in folder.glob("*.tgz"):
            shutil.copy(tarball, self.host.root / "root")
        start_pebble(self.host)
        hosts.mount("--bind", "-o", "ro", ROOT / "integrations", self.host.root / "mnt")
        events = re.findall(r"`((?:checkout|charge|refund)\.[a-z_.]+)`(?=,| \|)", PAGE)
        endpoint = re.search(r"with the URL `(\S+)`", PAGE)[1]
        self.outside = subprocess.Popen(self.host.command(
            f"NODE_EXTRA_CA_CERTS=root.pem node /mnt/checkout/dist/test/guide/outside.js {endpoint} {' '.join(events)}"),
            env=hosts.ENVIRONMENT, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def ask(self, command):
        print(command, file=self.outside.stdin, flush=True)
        answer = self.outside.stdout.readline()
        expect(answer, f"this failed: {command}")
        return json.loads(answer)

    def configure(self, changes):
        self.host.write(CONFIG, edit(self.output(f"cat {CONFIG}"), changes))

    def carry_out(self, heading, chosen=slice(None)):
        for _, above, language, content in section(heading)[chosen]:
            if language == "sh":
                self.output(content)
            elif language == "toml":
                self.configure(re.sub(r"smtps://(\w+)@mail.example:465", r"smtp://\1@127.0.0.1:2525", content))
            else:
                content = content.replace("sk_test_…", f"sk_{self.mode}_1").replace("whsec_…", f"whsec_{self.mode}")
                self.host.write(re.search(r"`(/[^`]+)`:$", above)[1], content)
        print(f"followed '{heading}'", flush=True)

    def connect_stripe(self, mode):
        self.mode = mode
        self.carry_out("3. Connect Stripe")
        self.configure(f'[stripe]\napi_url = "http://127.0.0.1:{STRIPE_PORTS[mode]}"\n')

    def wait_until_idle(self):
        self.wait_for(f"{HEALTH} | grep -q '\"due\": *0'")

    def check_list(self, text, orders):
        rows = [(row["order_id"], row["sku"], row["city"], row["delivery"], row["hold"])
                for row in csv.DictReader(text.lstrip("\ufeff").splitlines())]
        expect(sorted(rows) == [(order, "runner-M", "Amsterdam", "Standard", "") for order in sorted(orders)], text)


def go_live(keeper):
    """Returns the paid order."""
    keeper.carry_out("2. Install")
    keeper.connect_stripe("test")
    keeper.carry_out("4. Set up mail and delivery")
    keeper.carry_out("5. Rehearse", slice(1))
    keeper.wait_for(HEALTH)
    keeper.ask("buy trial ada@buyer.example")
    keeper.ask("refund ada@buyer.example")
    keeper.carry_out("5. Rehearse", slice(1, None))
    keeper.connect_stripe("live")
    keeper.carry_out("6. Go live")
    keeper.wait_for(HEALTH)
    order = keeper.ask("buy drop bo@buyer.example")
    keeper.wait_until_idle()
    keeper.carry_out("7. Ship")
    expect("audit: all green" in keeper.printed, keeper.printed)
    keeper.check_list(keeper.output("cat drop.csv"), [order])
    warehouse = re.search(r"sign in at `(\S+)`", PAGE)[1]
    keeper.check_list(keeper.ask(f"download {warehouse} warehouse@shop.example drop"), [order])
    expect(keeper.ask("balances") == [0, 12900 + 490], "Stripe has other balances")
    return order


def check_secrets(keeper):
    readable = keeper.host.run("find /etc/holdfast -type f -readable ! -perm -o=r -printf '%f '", user="holdfast-checkout")
    expect(set(readable.stdout.split()) == {"tls.pem", "api-keys", "user.secret", "payment.secret", "checkout.secret"},
           readable.stdout)
    expect(keeper.output("ps -o user:32= -p $(systemctl show --value -p MainPID holdfast-checkout)") == "holdfast-checkout\n",
           keeper.printed)
    keeper.do([keeper.host], "cat /etc/holdfast-checkout/stripe.key", "holdfast-gateway", status=1)
    keeper.do([keeper.host], "psql holdfast -c 'SELECT FROM holdfast.orders'", "holdfast-checkout", status=1)


def check_repeated(keeper):
    state = "sha256sum /etc/holdfast-checkout/* /etc/holdfast/{api-keys,gateway.ini,checkout.secret}"
    before = keeper.output(state)
    keeper.output("holdfast-checkout-setup; holdfastctl setup --yes; holdfastctl check")
    expect(keeper.output(state) == before, "a second run changed files")


def check_renewal(keeper):
    serial = keeper.output("""certbot renew --force-renewal --no-random-sleep-on-renew >/dev/null 2>&1
        openssl x509 -noout -serial -in /etc/letsencrypt/live/holdfast/cert.pem""")
    expect(wait_until(lambda: serial in keeper.host.run(
        "openssl s_client -connect shop.example:8443 | openssl x509 -noout -serial").stdout, every_s=1),
        "the service keeps the old certificate")


def check_restore(keeper, order):
    keeper.carry_out("Keep it safe", slice(1))
    keeper.output("""systemctl disable --now holdfast-checkout
        runuser -u postgres -- psql -c 'DROP DATABASE "holdfast-checkout"' -c 'DROP ROLE "holdfast-checkout"'
        rm -r /etc/holdfast-checkout""")
    keeper.carry_out("Keep it safe", slice(1, None))
    keeper.wait_for(HEALTH)
    keeper.output("holdfastctl webhook test checkout")
    orders = [order, keeper.ask("buy drop cy@buyer.example")]
    keeper.wait_until_idle()
    keeper.carry_out("7. Ship")
    keeper.check_list(keeper.output("cat drop.csv"), orders)


def check_reboot(keeper):
    """holdfast's backup takes a new dump beside the service's database, and has nothing of it."""
    keeper.output("systemctl stop holdfast-backup; find /var/lib/holdfast-backup -mindepth 1 -delete")
    keeper.outside.communicate()
    upkeep.reboot(keeper, orderly=True)
    keeper.wait_for(HEALTH)
    keeper.wait_for("find /var/lib/holdfast-backup -name '*.dump' | grep -q .")
    listed = keeper.output("find /var/lib/holdfast-backup -name '*.dump' -exec pg_restore --list {} ';'")
    expect(" holdfast orders " in listed and " buyers " not in listed, listed)


def test(folder, package):
    keeper = Shopkeeper(folder, package)
    try:
        order = go_live(keeper)
        for check in (check_secrets, check_repeated, check_renewal):
            check(keeper)
        check_restore(keeper, order)
        check_reboot(keeper)
    except Exception:
        print(keeper.host.journal("--unit=holdfast-checkout", "--lines=40", "--output=cat"))
        raise


def pack(folder):
    expect("\ntools/package --yes\nintegrations/pack\n" in section("1. Build the packages")[0][3], "step 1 has other commands")
    subprocess.run([ROOT / "integrations/pack"], cwd=folder, check=True)


if __name__ == "__main__":
    sys.exit(run_with_package(test, pack))
