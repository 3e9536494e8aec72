#!/usr/bin/env python3
"""Carries out docs/operations/all-hosts-lost.md word for word: all_hosts_lost_page.py BUILD|PACKAGE.deb

A cluster is deployed by manual-setup.md, gets a relay and sells. Then its hosts and its database are destroyed. New hosts at
other addresses get only what the page lists under "What you need". page_reader.py says how a page is read.

This process is the shop: it orders over HTTP and receives the webhooks. Exit status 77: this machine cannot run the test.
"""
import base64
import hmac
import http.client
import http.server
import json
import re
import shutil
import subprocess
import sys
import threading

import harness  # noqa: F401
from built_package import ROOT, Failure, run_with_package
from page_reader import MANUAL_SETUP, Reader, blocks
from processes import wait_until

PAGE = ROOT / "docs/operations/all-hosts-lost.md"
NEW_ADDRESSES = ("10.0.0.11", "10.0.0.12", "10.0.0.13", "10.0.0.19")
SHOP = "10.0.0.100"
BACKUP = "var/lib/holdfast-backup"


def expect(condition, message):
    if not condition:
        raise Failure(message)


def output(reader, script):
    reader.do(reader.nodes[:1], script)
    return reader.printed


def ctl(reader, words):
    return json.loads(output(reader, f"holdfastctl {words} -o json 2>/dev/null"))


def wait_for(reader, command):
    output(reader, f"until {command}; do test $SECONDS -lt 120; sleep 0.2; done")


class Shop(http.server.ThreadingHTTPServer):
    """The shop's back end, which outlives the hosts with its API key and its webhook secret."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            self.server.receive(self.headers, self.rfile.read(int(self.headers["content-length"])))
            self.send_response(204)
            self.end_headers()

        def log_message(self, *_):
            pass

    def __init__(self, api_key):
        subprocess.run(["ip", "address", "add", f"{SHOP}/24", "dev", "hosts"], check=True)
        super().__init__((SHOP, 80), self.Handler)
        self.api_key, self.secret = api_key, b""
        self.events = {}  # (type, order): the IDs with which it arrived, correctly signed
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def receive(self, headers, body):
        signed = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + body
        if base64.b64encode(hmac.digest(self.secret, signed, "sha256")).decode() in headers["webhook-signature"]:
            event = json.loads(body)
            self.events.setdefault((event["type"], event["order"]), []).append(headers["webhook-id"])

    def wait_for_event(self, kind, order, times=1):
        expect(wait_until(lambda: len(self.events.get((kind, order), [])) >= times),
               f"{kind} of {order} was not delivered {times} times: {self.events}")

    def order(self, host, user):
        """Returns the order's id. The user is also the idempotency key."""
        connection = http.client.HTTPConnection(host.address, 8080, timeout=60)
        body = {"sale_id": "launch", "user_id": user, "lines": [{"sku": "phone-x", "quantity": 1}]}
        connection.request("POST", "/v1/orders", json.dumps(body), {
            "Authorization": f"Bearer {self.api_key}", "Idempotency-Key": f'"order-of-{user}"',
            "Content-Type": "application/json"})
        response = connection.getresponse()
        answer = json.load(response)
        connection.close()
        expect(response.status == 201, f"the order of {user} got {response.status}: {answer}")
        return answer["order_id"]


def add_relay(reader, shop):
    """With a role of its own, whose documented permissions the restore must bring back."""
    schema = (ROOT / "docs/reference/sql-schema.md").read_text(encoding="utf-8")
    grants = "\n".join(re.findall(r"^GRANT .* TO relay;$", schema, re.MULTILINE))
    reader.follow("On the database host:", "sql", f"CREATE ROLE relay LOGIN PASSWORD 'staple-paper-clip';\n\\c shop\n{grants}\n")
    added = output(reader, f"""
        cp /usr/share/doc/holdfast/examples/relay.ini /etc/holdfast
        echo 10.0.0.9:5432:shop:relay:staple-paper-clip | install -m 600 -o holdfast-relay /dev/stdin /etc/holdfast/relay.pgpass
        systemctl enable --now holdfast-relay
        holdfastctl webhook add shop http://{SHOP}/events --type order""")
    shop.secret = base64.b64decode(re.search(r"whsec_(\S+)", added)[1])
    _, above, language, export = blocks(MANUAL_SETUP.read_text(encoding="utf-8"))[-1]
    reader.follow(above, language, export)


def take_next_dump(reader):
    """Makes the backup's files two hours old, so that the hourly snapshot and dump are due."""
    output(reader, f"""
        systemctl stop holdfast-backup
        find /{BACKUP} -type f -exec touch -d '2 hours ago' {{}} +
        systemctl start holdfast-backup""")
    wait_for(reader, f"find /{BACKUP} -name '*.dump' -mmin -60 | grep .")


def sell(reader, shop, name):
    """Leaves an unpaid, a paid and a refunded order, whose events have arrived. Returns them by user."""
    orders = {f"{name}-{n}": shop.order(host, f"{name}-{n}") for n, host in enumerate(reader.nodes)}
    _, paid, refunded = orders.values()
    output(reader, f"""
        holdfastctl order pay {paid}
        holdfastctl order pay {refunded}
        holdfastctl order refund {refunded} --restock""")
    shop.wait_for_event("order.paid", paid)
    shop.wait_for_event("order.refunded", refunded)
    return orders


def read_state(reader):
    """The orders and the stock in the cluster, and the orders in PostgreSQL, which the audit waits for."""
    return output(reader, """
        holdfastctl audit > /dev/null
        holdfastctl order list --sale launch --all -o json
        holdfastctl sku list -o plain
        url=$(sed -n 's/^postgres-url = //p' /etc/holdfast/ctl.ini)
        psql -X "$url" -c 'SELECT id, status FROM holdfast.orders ORDER BY id'""")


def keep_copies(reader, safe):
    """Copies the backup while its service runs, once it has everything that the cluster has acknowledged."""
    committed = max(node["commit_index"] for node in ctl(reader, "endpoint status"))
    wait_for(reader, f"holdfastctl backup restore /{BACKUP} /tmp/probe --no-postgres --index {committed}")
    shutil.copytree(reader.nodes[0].root / BACKUP, safe / "backup", ignore=shutil.ignore_patterns("*.part"))
    shutil.copy(reader.nodes[0].root / "root/passphrase", safe)
    for n, host in enumerate(reader.nodes, 1):
        shutil.copy(host.root / f"root/host-{n}.config", safe)


def bring_copies(reader, safe):
    shutil.copytree(safe / "backup", reader.nodes[0].root / BACKUP)
    for n, host in enumerate(reader.nodes, 1):
        shutil.copy(safe / "passphrase", host.root / "root")
        shutil.copy(safe / f"host-{n}.config", host.root / "root")


def check_new_backup(reader):
    """The directory holds both clusters, and a second restore would choose the new one."""
    cluster = output(reader, "cat cluster-id").strip()
    wait_for(reader, f"ls /{BACKUP}/{cluster}/*.dump")
    wait_for(reader, "holdfastctl status | grep -E '^BACKUP +ok'")
    restored = ctl(reader, f"backup restore /{BACKUP} /tmp/probe --no-postgres")
    expect(restored["cluster_id"] == cluster, f"the newest backup is not that of {cluster}: {restored}")
    output(reader, f"systemctl stop holdfast-backup; holdfastctl backup verify /{BACKUP}")


def lose_all_hosts(folder, package):
    old = Reader(folder, package)
    old.follow_page(MANUAL_SETUP)
    shop = Shop(output(old, "cat shop.key").strip())
    add_relay(old, shop)
    in_dump = sell(old, shop, "early")
    take_next_dump(old)
    in_log = sell(old, shop, "late")
    before = read_state(old)
    expect(all(order in before for order in (in_dump | in_log).values()), f"orders are missing:\n{before}")
    keep_copies(old, folder / "safe")
    lost = shop.order(old.nodes[0], "after-the-copy")
    for host in (*old.nodes, old.database):
        host.destroy()

    new = Reader(folder, package, NEW_ADDRESSES)
    bring_copies(new, folder / "safe")
    new.follow_page(PAGE)
    expect("accepts orders again" in new.audit, f"the hold ended before the page's last step:\n{new.audit}")
    after = read_state(new)
    expect(after == before, f"before the loss:\n{before}\nafter the restore:\n{after}")
    new.do(new.nodes, "curl -sSf --retry 60 --retry-delay 1 --retry-connrefused http://127.0.0.1:8080/readyz")
    for user, order in (in_dump | in_log).items():
        expect(shop.order(new.nodes[1], user) == order, f"a retry by {user} placed a second order")
    expect(lost not in sell(new, shop, "new").values(), "the id of a lost order was used again")
    output(new, f"holdfastctl order pay {in_log['late-0']}")
    shop.wait_for_event("order.paid", in_log["late-0"])
    shop.wait_for_event("order.paid", in_log["late-1"], times=2)
    expect(all(len(set(ids)) == 1 for ids in shop.events.values()), f"an event came with two IDs: {shop.events}")
    check_new_backup(new)
    output(new, "holdfastctl status; holdfastctl audit")


if __name__ == "__main__":
    sys.exit(run_with_package(lose_all_hosts))
