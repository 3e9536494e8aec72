#!/usr/bin/env python3
"""A week as an administrator: an old cluster is upgraded, gets credentials, other secrets and other hosts, while it sells.

    admin_week.py BUILD

Three hosts (hosts.py) run the previous release, with one cluster key for all. One function a day does what a page of
docs/operations says, by its commands. Callers place orders all the time: none may fail, and none may be lost. At the end the
audit log has to know who did what. Exit status 77: this machine cannot do it.
"""
import base64
import contextlib
import hmac
import itertools
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import threading
import time

import harness
import hosts
import programs
from clients.webhooks import WebhookServer
from cluster import Cluster, Load
from gateway_harness import Stage, Wire, base64url
from overheard import overheard
from private_pg import PrivatePostgres
from processes import complaints
from earlier_build import PREVIOUS_RELEASE, SOURCE, build_of
from skips import require_postgres

OUTSIDE = "10.0.0.9"  # callers and PostgreSQL
SALE, SKU, PRICE = "launch", "phone-x", 250
RAFT, NODE = 7001, 7101
PATIENCE_S = 180
PASSWORD = "correct-horse-battery"  # of the database, until Friday
NODE_INI = """[holdfastd]
id = {id}
data-dir = /var/lib/holdfast
cluster-id = {cluster_id}
cluster-key-file = /etc/holdfast/cluster.key
member = {members}
postgres-url = postgresql://holdfast@10.0.0.9/shop?sslmode=disable&passfile=/etc/holdfast/pgpass
"""
GATEWAY_INI = """[holdfast-gateway]
listen = 0.0.0.0:8080
listen-admin = 0.0.0.0:8081
nodes = 10.0.0.1:7101, 10.0.0.2:7101, 10.0.0.3:7101
cluster-key-file = /etc/holdfast/cluster.key
api-keys-file = /etc/holdfast/api-keys
user-token-secret-file = /etc/holdfast/user.secret
payment-secret-file = /etc/holdfast/payment.secret
drain-delay = 1s
"""
CTL_INI = """[holdfastctl]
endpoints = 10.0.0.1:7101, 10.0.0.2:7101, 10.0.0.3:7101
cluster-key-file = /etc/holdfast/cluster.key
postgres-url = postgresql://holdfast@10.0.0.9/shop?sslmode=disable&passfile=/etc/holdfast/pgpass
"""
RELAY_INI = """[holdfast-relay]
postgres-url = postgresql://holdfast@10.0.0.9/shop?sslmode=disable&passfile=/etc/holdfast/relay.pgpass
"""


class Shop(Stage):
    """Buyers and the shop's back end, behind a load balancer."""

    def __init__(self, folder):
        super().__init__(None, None, folder=str(folder), cluster_key=True)
        self.keys = {"backend": self.keys["backend"]}
        self.write_secrets()
        self.ports = {"public": 8080, "admin": 8081}
        self.gateways = []  # hosts; never changed, but replaced
        self.turn = itertools.count()

    def connect(self, listener):
        gateways = self.gateways
        return Wire(self.ports[listener], source="", host=gateways[next(self.turn) % len(gateways)].address)

    def place(self, sale, user, key, sku=SKU, quantity=1, reset=False):
        if user != "user-0":
            return super().place(sale, user, key, sku, quantity, reset)
        order = {"sale_id": sale, "lines": [{"sku": sku, "quantity": quantity}]}
        return self.call("POST", "/v1/orders", order, who=f"user:{user}", key=key, reset=reset)  # a buyer with a token


class Receiver(WebhookServer):
    """The shop's webhook. It knows one secret at a time, and refuses an event that has no signature of it."""

    def __init__(self):
        self.secret, self.has_secret = "", threading.Event()
        self.orders, self.refused = set(), set()
        self.signatures = 0  # of the last event
        super().__init__(self.receive, OUTSIDE)

    def receive(self, request):
        self.has_secret.wait()
        good = request.signature_by(self.secret) in request.signatures()
        (self.orders if good else self.refused).add(json.loads(request.body)["order"])
        self.signatures = len(request.signatures())
        return 204 if good else 401


class Week:
    """What the administrators have: hosts, and a terminal on each. To the load it is a cluster."""
    wait = Cluster.wait

    def __init__(self, folder, old, new, postgres):
        self.folder, self.old, self.new, self.postgres = folder, old, new, postgres
        self.nodes = [self.add_host(n, old) for n in (1, 2, 3)]
        self.one, self.two, _ = self.nodes
        self.stage = Shop(folder)
        self.load = Load(self, SALE, SKU, threads=3, pause_s=0.05)

    def add_host(self, number, build):
        host = hosts.Host(self.folder / f"host{number}", f"10.0.0.{number}")
        host.mount_disk("/var/lib/holdfast")
        for file in SOURCE.glob("packaging/systemd/*.service"):
            shutil.copy(file, host.root / "usr/lib/systemd/system")
            host.write(f"/etc/systemd/system/{file.name}.d/log.conf", "[Service]\nStandardOutput=append:/var/log/%N.log\n")
        shutil.copy(SOURCE / "packaging/sysusers.conf", host.root / "usr/lib/sysusers.d/holdfast.conf")
        (host.root / "etc/holdfast").mkdir()
        self.install(host, build)
        self.run(host, "systemd-sysusers holdfast.conf; systemctl daemon-reload")
        return host

    @staticmethod
    def install(host, build):
        """As the package does: what runs goes on."""
        for program in ("holdfastd", "holdfast-gateway", "holdfastctl"):
            new = host.root / "usr/bin" / f"{program}.new"
            shutil.copy(programs.path(build, program), new)
            new.rename(new.with_suffix(""))

    @staticmethod
    def run(host, script, person="anna", status=0):
        """What it printed."""
        done = host.run(f"export SUDO_USER={person}\ncd /etc/holdfast\n{script}")
        assert done.returncode == status, f"{host.address}: {done.returncode} instead of {status} of\n{script}\n{done.stdout}"
        return done.stdout

    def ctl_json(self, words):
        return json.loads(self.run(self.one, f"holdfastctl {words} -o json 2>/dev/null"))

    def logs(self, lines=sys.maxsize):
        """The last ones of each service."""
        text = ""
        for log in sorted(self.folder.glob("host*/root/var/log/holdfast*.log")):
            text += f"\n== {log.relative_to(self.folder).parts[0]} {log.name}\n"
            text += "\n".join(log.read_text(errors="replace").splitlines()[-lines:])
        return text

    def digests(self):
        return {row["id"]: row["digest"] for row in self.ctl_json("endpoint hash")}

    def copy(self, files, targets):
        """From /etc/holdfast of host 1."""
        for host in targets:
            self.run(self.one, f"tar -c {files} | ssh root@{host.address} tar -C /etc/holdfast -x")

    def wait_healthy(self, command="endpoint health"):
        self.wait(f"{command}: all is well", lambda: self.one.run(f"holdfastctl {command}").returncode == 0, PATIENCE_S)

    def restart_nodes(self, before=":", nodes=None):
        """upgrade.md: a rolling restart. before: what is done on each host first."""
        for host in nodes or self.nodes:
            self.run(host, f"{before}\nsystemctl restart holdfastd")
            self.wait_healthy()

    @staticmethod
    def is_ready(gateway):
        return gateway.run("curl -sf http://127.0.0.1:8080/readyz").returncode == 0

    @contextlib.contextmanager
    def out_of_service(self, gateway):
        """As the load balancer does that asks for /readyz."""
        before = self.stage.gateways
        self.stage.gateways = [host for host in before if host is not gateway]
        yield
        self.wait(f"the gateway of {gateway.address} is ready", lambda: self.is_ready(gateway), PATIENCE_S)
        self.stage.gateways = before

    def change_secret(self, file, script):
        """At all gateways, from the copy of host 1."""
        self.run(self.one, script)
        self.copy(file, [self.two])
        for host in self.stage.gateways:
            self.run(host, """
                reloads() { grep -c ' reloaded api_keys=' /var/log/holdfast-gateway.log || true; }
                before=$(reloads)
                systemctl reload holdfast-gateway
                until test "$(reloads)" -gt "$before"; do sleep 0.1; done""")


def monday(week):
    """A manual setup with the cluster key."""
    members = ", ".join(f"{n}=10.0.0.{n}:{RAFT}/10.0.0.{n}:{NODE}" for n in (1, 2, 3))
    for number, host in enumerate(week.nodes, 1):
        host.write("/etc/holdfast/node.ini", NODE_INI.format(id=number, cluster_id=week.stage.cluster_id, members=members))
        host.write("/etc/holdfast/gateway.ini", GATEWAY_INI)
        host.write("/etc/holdfast/ctl.ini", CTL_INI)
        for file, group in (("cluster.key", "holdfast"), ("user.secret", "holdfast-gateway"),
                            ("payment.secret", "holdfast-gateway"), ("api-keys", "holdfast-gateway")):
            host.write(f"/etc/holdfast/{file}", pathlib.Path(week.stage.path(file)).read_text(), 0o640)
            week.run(host, f"chgrp {group} {file}")
        week.run(host, f"""
            echo '{OUTSIDE}:5432:shop:holdfast:{PASSWORD}' | install -m 600 -o holdfast /dev/stdin pgpass
            systemctl enable --now holdfastd""")
    week.run(week.one, f"""
        holdfastctl migrate up
        holdfastctl cluster init --yes
        holdfastctl sku put {SKU}
        holdfastctl sku adjust {SKU} +1000000
        holdfastctl sale put {SALE} --currency EUR --offer {SKU}={PRICE} --opens now --closes +24h --orders-per-user 1000000""")
    for host in (week.one, week.two):
        with week.out_of_service(host):
            week.run(host, "systemctl enable --now holdfast-gateway")
    week.stage.gateways = [week.one, week.two]


def tuesday(week):
    """upgrade.md"""
    week.wait_healthy("status")
    leader = next(row["id"] for row in week.ctl_json("endpoint status") if row["role"] == "leader")
    for host in sorted(week.nodes, key=lambda host: host is week.nodes[leader - 1]):
        week.install(host, week.new)
        week.restart_nodes(nodes=[host])
    for host in week.stage.gateways:
        with week.out_of_service(host):
            week.run(host, "systemctl restart holdfast-gateway")
    week.run(week.one, """
        holdfastctl migrate up
        holdfastctl cluster format raise --to 10 --confirm 10""")


def can_be_read(week, port):
    """Whether a line of an order is among what is said at this port, while orders are placed."""
    heard, count = b"", len(week.load.times) + 50
    while len(week.load.times) < count and b"user-1" not in heard:
        heard += overheard({port})
    assert len(heard) > 5000, "nothing is said there"
    return b"user-1" in heard


def wednesday(week):
    """credentials.md: change over from the cluster key."""
    assert can_be_read(week, NODE) and can_be_read(week, RAFT), "the test does not hear what it must not hear later"
    week.run(week.one, "openssl rand -hex 32 | install -m 600 -o holdfast /dev/stdin /etc/holdfast/root.key")
    week.copy("root.key", week.nodes[1:])
    week.restart_nodes("echo 'root-key-file = /etc/holdfast/root.key' >> node.ini")
    assert "old cluster key" in week.run(week.one, "holdfastctl status 2>&1 || true")
    for host, name in ((week.one, "gateway/one"), (week.two, "gateway/two")):
        with week.out_of_service(host):
            week.run(host, f"""
                holdfastctl credential create {name} gateway.credential && chown holdfast-gateway gateway.credential
                sed -i 's/cluster.key$/gateway.credential/' gateway.ini
                systemctl restart holdfast-gateway""")
        week.run(host, f"grep -q credential={name} /var/log/holdfast-gateway.log")
    week.run(week.one, """
        holdfastctl credential create admin/anna admin.credential
        holdfastctl credential create warehouse/tom tom.credential
        sed -i 's/cluster.key$/admin.credential/' ctl.ini""")
    week.run(week.two, """
        holdfastctl credential create operator/ole ole.credential
        sed -i 's/cluster.key$/ole.credential/' ctl.ini""")
    week.wait("nobody uses the cluster key", lambda: "cluster key" not in week.run(week.one, "holdfastctl status"), PATIENCE_S)
    week.restart_nodes("sed -i '/^cluster-key-file/d' node.ini")
    refused = week.run(week.one, "holdfastctl sku list --cluster-key-file cluster.key --timeout 3s", status=3)
    assert "encrypted" in refused, refused
    assert not can_be_read(week, NODE) and not can_be_read(week, RAFT), "an order can be read"


def thursday(week):
    """credentials.md: replace the root key."""
    new_credentials = "rm {0} && holdfastctl credential create {1} {0}"
    week.run(week.one, "install -m 600 root.key old.key; openssl rand -hex 32 | install -m 600 /dev/stdin new.key")
    for lines in ("old.key new.key", "new.key old.key", "new.key"):
        week.run(week.one, f"cat {lines} > root.key")
        week.copy("root.key", week.nodes[1:])
        week.restart_nodes()
        if lines == "new.key old.key":
            week.run(week.one, "cp admin.credential old.credential")
            for host, file, name in ((week.one, "admin.credential", "admin/anna"), (week.one, "tom.credential", "warehouse/tom"),
                                     (week.two, "ole.credential", "operator/ole")):
                week.run(host, new_credentials.format(file, name))
            for host, name in ((week.one, "gateway/one"), (week.two, "gateway/two")):
                with week.out_of_service(host):
                    week.run(host, new_credentials.format("gateway.credential", name) + """
                        chown holdfast-gateway gateway.credential
                        systemctl restart holdfast-gateway""")
    week.run(week.one, "holdfastctl sku list --cluster-key-file old.credential --timeout 3s", status=3)


def change_checkout_secret(week):
    """sale-page.md"""
    def signed_by():
        """The secrets, old and new, that fit the token of each gateway."""
        found = []
        token = week.stage.authorization("user:user-0")["Authorization"]
        for host in week.stage.gateways:
            me = week.run(host, f"curl -sSf -H 'Authorization: {token}' http://127.0.0.1:8080/v1/sales/{SALE}/me")
            url = json.loads(me)["checkout_url"]
            text, _, signature = url.partition("order=")[2].rpartition(".")
            found += [s for s in secrets if base64url(hmac.digest(s.encode(), text.encode(), "sha256")) == signature]
        return found

    secrets = [os.urandom(32).hex(), os.urandom(32).hex()]
    for host in week.stage.gateways:
        week.run(host, """
            echo 'checkout-url = https://shop.example/pay?order={token}' >> gateway.ini
            echo 'checkout-secret-file = /etc/holdfast/checkout.secret' >> gateway.ini""")
    for secret in secrets:
        week.change_secret("checkout.secret", f"echo {secret} | install -m 640 -g holdfast-gateway /dev/stdin checkout.secret")
        week.load.wait_for(20)
        assert signed_by() == [secret] * len(week.stage.gateways)


def start_relay(week):
    """events.md. Returns who receives all orders from now on."""
    receiver = Receiver()
    shutil.copy(programs.path(week.new, "holdfast-relay"), week.one.root / "usr/bin")
    week.one.write("/etc/holdfast/relay.ini", RELAY_INI)
    week.run(week.one, "install -m 600 -o holdfast-relay pgpass relay.pgpass; systemctl enable --now holdfast-relay")
    receiver.secret = week.ctl_json(f"webhook add shop {receiver.url}/ --type order.placed")["secret"]
    receiver.has_secret.set()
    week.wait("the first event comes", lambda: receiver.orders, PATIENCE_S)
    return receiver


def change_webhook_secret(week, receiver):
    """events.md"""
    secret = week.ctl_json("webhook rotate-secret shop")["secret"]
    week.wait("events have both signatures", lambda: receiver.signatures == 2, PATIENCE_S)
    week.load.wait_for(20)
    receiver.secret = secret


def change_database_password(week):
    """postgresql.md"""
    password = os.urandom(16).hex()
    week.run(week.one, "install -m 600 pgpass old.pgpass")
    week.postgres.sql(f"ALTER ROLE holdfast PASSWORD '{password}'")
    for host in week.nodes:
        week.run(host, f"sed -i 's/[^:]*$/{password}/' pgpass")
    week.run(week.one, f"sed -i 's/[^:]*$/{password}/' relay.pgpass")
    page = (SOURCE / "docs/operations/postgresql.md").read_text(encoding="utf-8")
    assert "t" in week.postgres.sql(re.findall(r"SELECT pg_terminate_backend.*;", page)[0]).split(), "nobody was connected"
    old_url = f"postgresql://holdfast@{OUTSIDE}/shop?sslmode=disable&passfile=/etc/holdfast/old.pgpass"
    old = week.one.run(f"holdfastctl migrate status --postgres-url '{old_url}'")
    assert old.returncode != 0 and "password authentication failed" in old.stdout, old.stdout


def change_secrets_of_events(week):
    """The webhook's and the database's. Every order that is placed meanwhile reaches the receiver, through PostgreSQL."""
    receiver = start_relay(week)
    begun = len(week.load.placed) + len(week.load.threads)  # these may be older than the webhook
    change_webhook_secret(week, receiver)
    change_database_password(week)
    week.load.wait_for(20)
    orders = set(list(week.load.placed.values())[begun:])
    week.wait("the receiver has every order", lambda: orders <= receiver.orders, PATIENCE_S)
    assert not receiver.refused, receiver.refused


def friday(week):
    """Every other secret. http-api.md: those of buyers, back ends and payments. credentials.md: end a credential."""
    change_checkout_secret(week)
    change_secrets_of_events(week)
    shop = week.stage
    old_token = shop.authorization("user:eve")
    week.change_secret("user.secret", "openssl rand -hex 32 >> user.secret")
    shop.user_secret = week.run(week.one, "tail -n 1 user.secret").strip()
    week.load.wait_for(20)
    week.change_secret("user.secret", "sed -i 1d user.secret")

    old_key, old_id = shop.authorization("backend"), week.ctl_json("key list")[0]["id"]
    week.change_secret("api-keys", "holdfastctl key add backend backend -o json > /root/backend.json")
    shop.keys["backend"] = json.loads(week.run(week.one, "cat /root/backend.json"))["key"]
    week.load.wait_for(20)
    week.change_secret("api-keys", f"holdfastctl key remove {old_id} --confirm {old_id}")
    for headers in (old_token, old_key):
        shop.expect(401, "GET", f"/v1/orders?sale_id={SALE}", headers=headers)

    first, second, third = list(week.load.placed.values())[-3:]
    week.change_secret("payment.secret", 'echo "whsec_$(openssl rand -base64 32)" >> payment.secret')
    assert shop.pay(first, "payment-1", PRICE).status == 200
    old_secret = shop.payment_secret
    shop.payment_secret = base64.b64decode(week.run(week.one, "tail -n 1 payment.secret").strip().removeprefix("whsec_"))
    assert shop.pay(second, "payment-2", PRICE).status == 200
    week.change_secret("payment.secret", "sed -i 1d payment.secret")
    assert shop.pay(third, "payment-3", PRICE).status == 200
    shop.payment_secret, new_secret = old_secret, shop.payment_secret
    assert shop.pay(third, "payment-4", PRICE).status == 401
    shop.payment_secret = new_secret

    with week.out_of_service(week.two):
        week.run(week.one, "holdfastctl credential revoke gateway/two --confirm gateway/two")
        week.wait("its gateway tells the load balancer", lambda: not week.is_ready(week.two))
        week.run(week.two, """
            holdfastctl credential create gateway/two-b new.credential && chown holdfast-gateway new.credential
            mv new.credential gateway.credential
            systemctl reload holdfast-gateway""")

    # A credential is changed while its gateway serves.
    week.run(week.one, """
        holdfastctl credential create gateway/one-b new.credential && chown holdfast-gateway new.credential
        mv new.credential gateway.credential
        systemctl reload holdfast-gateway
        timeout 60 sh -c 'until grep -q "use the new credential" /var/log/holdfast-gateway.log; do sleep 0.1; done'
        holdfastctl credential revoke gateway/one --confirm gateway/one""")


def saturday(week):
    """cluster.md: a host is lost for good and replaced, another one moves to a new address with its data."""
    lost = week.nodes[2]
    lost.destroy()
    week.load.wait_for(20)
    new = week.add_host(4, week.new)
    week.copy("root.key node.ini pgpass", [new])
    week.run(new, """
        sed -i -e 's/^id = .*/id = 4/' -e 's/^member = .*/member = 4=10.0.0.4:7001\\/10.0.0.4:7101/' node.ini
        systemctl enable --now holdfastd""")
    week.run(week.one, "holdfastctl member replace 3 4 10.0.0.4:7001 10.0.0.4:7101 --confirm 3")
    week.nodes = [week.one, week.two, new]
    week.wait_healthy()

    with week.out_of_service(week.two):
        week.run(week.two, "systemctl stop holdfast-gateway holdfastd")
        week.two.move("10.0.0.12")
        for host in week.nodes:
            week.run(host, "sed -i -e 's/10.0.0.2:/10.0.0.12:/g' -e '/^endpoints\\|^nodes/s/10.0.0.3:/10.0.0.4:/' *.ini")
        week.run(week.two, "systemctl start holdfastd")
        week.run(week.one, "holdfastctl member move 2 10.0.0.12:7001 10.0.0.12:7101 --confirm 2")
        week.wait_healthy()
        week.run(week.two, "systemctl start holdfast-gateway")


def sunday(week):
    """backup-and-restore.md; and somebody tries what they may not."""
    week.run(week.two, "holdfastctl snapshot save /root/shop.snapshot", person="ole")
    week.run(week.two, "holdfastctl snapshot verify /root/shop.snapshot", person="ole")
    refused = week.run(week.one, "holdfastctl order list --cluster-key-file tom.credential", person="tom", status=4)
    assert "does not allow this" in refused, refused


def look_back(week):
    """Nothing is wrong, nothing was lost, and the audit log knows who did what."""
    assert not week.load.refused and week.load.retries == 0, (week.load.refused, week.load.retries)
    assert re.search("STATUS +healthy", week.run(week.one, "holdfastctl status"))
    assert "audit: all green" in week.run(week.one, "holdfastctl audit --wait 60s")
    week.load.check()

    anna, ole = ("anna", week.one.address), ("ole", week.two.address)
    expected = {(*anna, "format.raise", "OK"), (*anna, "credential.revoke", "OK"), (*anna, "member.add", "OK"),
                (*anna, "member.assign", "OK"), (*anna, "member.remove", "OK"), (*anna, "member.move", "OK"),
                (*ole, "snapshot.save", "OK"), ("tom", week.one.address, "read", "FORBIDDEN")}
    week.wait("the audit log has everything", lambda: expected <= {
        (e["who"], e["address"], e["action"], e["outcome"]) for e in week.ctl_json("audit-log --all")})


def live(week):
    def spend(day):
        begun = time.monotonic()
        day(week)
        print(f"{day.__name__}: {time.monotonic() - begun:.0f} s, {len(week.load.placed)} orders", flush=True)

    try:
        spend(monday)
        with week.load:
            for day in (tuesday, wednesday, thursday, friday, saturday, sunday):
                spend(day)
                week.load.wait_for(20)
        look_back(week)
    except BaseException:
        print(week.logs(15))
        raise
    wrong = complaints(week.logs().splitlines())
    assert not wrong, wrong


@contextlib.contextmanager
def database():
    """For all hosts."""
    with PrivatePostgres(f"listen_addresses={OUTSIDE}") as server:
        with open(f"{server.dir}/data/pg_hba.conf", "a", encoding="ascii") as rules:
            rules.write("host all all 10.0.0.0/24 scram-sha-256\n")
        server.sql("SELECT pg_reload_conf()")
        server.sql(f"CREATE ROLE holdfast LOGIN PASSWORD '{PASSWORD}'")
        server.sql("CREATE DATABASE shop OWNER holdfast")
        yield server


def main():
    hosts.skip_unless_bootable()
    require_postgres()
    build = harness.build()
    old = build_of(PREVIOUS_RELEASE, build)
    folder = hosts.enter()
    subprocess.run(["ip", "address", "add", f"{OUTSIDE}/24", "dev", "hosts"], check=True)
    with database() as server:
        live(Week(folder, old, build, server))


if __name__ == "__main__":
    main()
