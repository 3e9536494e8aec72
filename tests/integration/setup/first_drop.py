#!/usr/bin/env python3
"""Carries out docs/guides/first-drop.md on a host that boots systemd: first_drop.py BUILD|PACKAGE.deb

The packages of step 1 are built on this machine, because the host has no network. pebble replaces Let's Encrypt, a folder with
this machine's Node.js replaces nodejs.org, and stand-ins replace Stripe and the mail provider: only their addresses and secrets
differ from the page. It needs a built integrations/.
"""
import csv
import hashlib
import json
import re
import shutil
import subprocess
import sys
import urllib.parse

import harness  # noqa: F401
import hosts
from built_package import ROOT, run_with_package
from container import node_release
from installation import notices, upkeep
from installation.pebble import start_pebble
from installation.shop import expect
from page_reader import NODES, Reader, blocks
from processes import wait_until

PAGE = (ROOT / "docs/guides/first-drop.md").read_text(encoding="utf-8")
CONFIG = "/etc/holdfast-checkout/checkout.toml"
CURL = "curl -sSf --cacert root.pem"
HEALTH = "curl -sf http://127.0.0.1:8070/health"
PHOTO = b"\xff\xd8\xff\xe0" + bytes(range(256)) * 2000
NODE_RELEASES = "https://nodejs.org/dist/latest-v26.x"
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
        (self.host.root / "root/runner.jpg").write_bytes(PHOTO)
        self.install_node(package.with_name("nodejs.org"))
        start_pebble(self.host)
        hosts.mount("--bind", "-o", "ro", ROOT / "integrations", self.host.root / "mnt")
        events = re.findall(r"`((?:checkout|charge|refund)\.[a-z_.]+)`(?=,| \|)", PAGE)
        endpoint = re.search(r"with the URL `(\S+)`", PAGE)[1]
        self.outside = subprocess.Popen(self.host.command(
            f"NODE_EXTRA_CA_CERTS=root.pem node /mnt/checkout/dist/test/guide/outside.js {endpoint} {' '.join(events)}"),
            env=hosts.ENVIRONMENT, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def install_node(self, downloads):
        shutil.copytree(downloads, self.host.root / "tmp/nodejs.org")
        commands = section("1. Build the packages")[1][3]
        expect(NODE_RELEASES in commands, "step 1 takes Node.js from elsewhere")
        self.output("rm -f /usr/local/bin/{node,npm,npx}")  # The host inherits those of this machine.
        self.output(commands.replace(NODE_RELEASES, "file:///tmp/nodejs.org"))
        self.output("/usr/local/bin/node --version && /usr/local/bin/npm --version")

    def ask(self, command):
        print(command, file=self.outside.stdin, flush=True)
        answer = self.outside.stdout.readline()
        expect(answer, f"this failed: {command}")
        return json.loads(answer)

    def submit(self, path, **fields):
        return self.ask(f"submit {path} {urllib.parse.urlencode(fields)}")

    def configure(self, changes):
        self.host.write(CONFIG, edit(self.output(f"cat {CONFIG}"), changes))

    def carry_out(self, heading):
        for _, above, language, content in section(heading):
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
        rows = [(row["order_id"], row["title"], row["city"], row["delivery"], row["hold"])
                for row in csv.DictReader(text.lstrip("\ufeff").splitlines())]
        expect(sorted(rows) == [(order, "M", "Amsterdam", "Standard", "") for order in sorted(orders)], text)


def go_live(keeper):
    keeper.carry_out("2. Install")
    keeper.connect_stripe("test")
    keeper.carry_out("4. Set up mail and delivery")
    keeper.wait_for(HEALTH)
    keeper.submit("shop", shop="Halden", price_note="VAT included, plus €4.90 delivery",
                  **{f"{name}_url": f"halden.example/{name}" for name in ("terms", "returns", "privacy", "imprint")})
    drop = keeper.submit("new-drop", title="Harbour Shirt", pasted="S;9;49\nM;9;49", closes_at="2099-01-01T18:00")
    trial = keeper.submit(f"drops/{drop}", action="rehearse")
    keeper.ask(f"buy {trial} ada@buyer.example")
    keeper.submit(f"drops/{trial}", action="end")
    keeper.ask("receive ada@buyer.example refunded")
    keeper.connect_stripe("live")
    keeper.carry_out("6. Go live")
    keeper.wait_for(HEALTH)
    keeper.submit(f"drops/{drop}", action="publish")
    keeper.wait_for(f"{CURL} -L -H 'Accept: text/html' https://shop.example/ | grep 'Harbour Shirt'")
    order = keeper.ask(f"buy {drop} al@buyer.example")
    warehouse = re.search(r"sign in at `(\S+)`", PAGE)[1]
    keeper.check_list(keeper.ask(f"download {warehouse} warehouse@shop.example {drop}"), [order])
    keeper.ask("refund al@buyer.example")


def sell_without_browser(keeper):
    before, after = blocks((ROOT / "docs/guides/owner-page.md").read_text(encoding="utf-8"))
    keeper.output(before[3])
    order = keeper.ask("buy drop bo@buyer.example")
    keeper.wait_until_idle()
    keeper.output(after[3])
    expect("audit: all green" in keeper.printed, keeper.printed)
    keeper.check_list(keeper.output("cat drop.csv"), [order])
    expect(keeper.ask("balances") == [0, 12900 + 490], "Stripe has other balances")


def check_secrets(keeper):
    readable = keeper.host.run("find /etc/holdfast -type f -readable ! -perm -o=r -printf '%f '", user="holdfast-checkout")
    expect(set(readable.stdout.split()) == {"tls.pem", "api-keys", "user.secret", "payment.secret", "checkout.secret"},
           readable.stdout)
    expect(keeper.output("ps -o user:32= -p $(systemctl show --value -p MainPID holdfast-checkout)") == "holdfast-checkout\n",
           keeper.printed)
    visible = keeper.output("ls /proc/$(systemctl show --value -p MainPID holdfast-checkout)/root/etc/holdfast")
    expect(visible.split() == ["checkout.secret", "payment.secret", "user.secret"], f"the service sees {visible}")
    keeper.do([keeper.host], "cat /etc/holdfast-checkout/stripe.key", "holdfast-gateway", status=1)
    keeper.do([keeper.host], "psql holdfast -c 'SELECT FROM holdfast.orders'", "holdfast-checkout", status=1)


def check_repeated(keeper):
    state = "sha256sum /etc/holdfast-checkout/*.* /etc/holdfast/{backup.conf,api-keys,gateway.ini,checkout.secret}"
    before = keeper.output(state)
    keeper.output("holdfast-checkout-setup; holdfastctl setup --yes; holdfastctl check")
    expect(keeper.output(state) == before, "a second run changed files")


def check_page(keeper):
    page = keeper.output(f"{CURL} https://shop.example/s/drop")
    for text in ("plus €4.90 delivery", *(f"halden.example/{name}" for name in ("terms", "returns", "privacy", "imprint"))):
        expect(text in page, f"the page lacks {text}")
    expect(re.search(r"\bCES?T\b", page), "the page has another time zone")
    picture = re.search(r'https:[^"]+/runner.jpg', page)[0]
    keeper.output(f"{CURL} {picture} | cmp - runner.jpg")


def check_second_name(keeper):
    page = (ROOT / "docs/operations/gateways.md").read_text(encoding="utf-8")
    keeper.output(blocks(page.split("### A second host name")[1])[0][3])
    sign_in = "https://checkout.shop.example/shop/sign-in?sale="
    keeper.wait_for(f"{CURL} {sign_in}drop && {CURL} https://shop.example/s/drop | grep -F {sign_in}")
    keeper.ask("order drop cy@buyer.example")
    without_captcha = keeper.output(f"cat {CONFIG}")
    keeper.configure('[sign_in.captcha]\nprovider = "turnstile"\nsite_key = "site-key"\nsecret_file = "smtp.password"\n')
    keeper.output("systemctl restart holdfast-checkout")
    keeper.wait_for(f"{CURL} {sign_in}drop | grep site-key")
    expect("site-key" not in keeper.host.run(f"{CURL} https://shop.example/shop/sign-in?sale=drop").stdout,
           "the captcha runs in the sale page's origin")
    keeper.ask("pay cy@buyer.example")
    expect(keeper.ask("balances") == [0, 2 * (12900 + 490)], "Stripe has other balances")
    check_page(keeper)
    keeper.host.write(CONFIG, without_captcha)


def check_own_port(keeper):
    """An installation of an earlier release keeps its port. It cannot move behind the gateway without trusting it."""
    keeper.do([keeper.host], f"sed -i 's/^trusted_proxies/#&/' {CONFIG}; holdfast-checkout-setup", status=1)
    expect("add trusted_proxies" in keeper.printed, keeper.printed)
    keeper.output(f"""sed -i -e 's|checkout.shop.example/shop|shop.example:8443|; s|127.0.0.1:8071|0.0.0.0:8443|' \\
        -e 's|#trusted_proxies.*|tls_file = "/etc/holdfast/tls.pem"|; /^forward/d; /^picture/d' {CONFIG} /etc/holdfast/gateway.ini
        sed -i '/^admin_url/d; /^manager_key_file/d' {CONFIG}
        systemctl restart holdfast-gateway
        holdfast-checkout-setup
        grep -x 'picture-hosts = https://shop.example:8443' /etc/holdfast/gateway.ini
        ! grep ^forward /etc/holdfast/gateway.ini""")
    check_repeated(keeper)
    keeper.output("systemctl restart holdfast-checkout")
    keeper.wait_for(HEALTH)
    keeper.ask("order drop di@buyer.example")


def check_renewal(keeper):
    serial = keeper.output("""certbot renew --force-renewal --no-random-sleep-on-renew >/dev/null 2>&1
        openssl x509 -noout -serial -in /etc/letsencrypt/live/holdfast/cert.pem""")
    expect(wait_until(lambda: serial in keeper.host.run(
        "openssl s_client -connect shop.example:8443 | openssl x509 -noout -serial").stdout, every_s=1),
        "the service keeps the old certificate")


def check_reboot(keeper):
    keeper.outside.communicate()
    upkeep.reboot(keeper, orderly=True)
    keeper.wait_for(HEALTH)


def test(folder, package):
    keeper = Shopkeeper(folder, package)
    try:
        go_live(keeper)
        sell_without_browser(keeper)
        for check in (check_page, check_secrets, check_repeated, check_second_name, check_own_port, check_renewal, check_reboot):
            check(keeper)
    except Exception:
        print(keeper.host.journal("--unit=holdfast-checkout", "--lines=40", "--output=cat"))
        raise


def pack_node(downloads):
    """Writes an archive and its checksum, with the names that they have on nodejs.org."""
    release = downloads / f"node-{node_release.version()}-linux-x64"
    archive = downloads / f"{release.name}.tar.gz"
    node_release.copy_to(release)
    subprocess.run(["tar", "--use-compress-program=gzip --fast", "--remove-files", "-cf", archive, release.name],
                   cwd=downloads, check=True)
    checksum = hashlib.sha256(archive.read_bytes()).hexdigest()
    (downloads / "SHASUMS256.txt").write_text(f"{checksum}  {archive.name}\n", encoding="utf-8")


def pack(folder):
    expect(section("1. Build the packages")[2][3] == "tools/package --yes\nintegrations/pack\n", "step 1 has other commands")
    pack_node(folder / "nodejs.org")
    subprocess.run([ROOT / "integrations/pack"], cwd=folder, check=True)
    subprocess.run(["npm", "pack", "--ignore-scripts", "--silent", ROOT / "integrations/vendure"], cwd=folder, check=True)
    for name in ("client", "checkout", "vendure"):
        notices.check_npm_package(next(folder.glob(f"holdfast-{name}-*.tgz")))


if __name__ == "__main__":
    sys.exit(run_with_package(test, pack))
