#!/usr/bin/env python3
"""Three hosts on their second day, by the commands of the manual, while carts flow: second_day.py BUILD|PACKAGE.deb

The shop's key and the certificate are rotated. Then host 3 is lost and replaced under another name, and host 1, which has
the backup, under its own. No acknowledged cart is lost. Exit status 77: this machine cannot run the test.
"""
import json
import re
import shutil
import ssl
import sys

import harness  # noqa: F401
import hosts
from built_package import run_with_package
from certificates import DAY_S, Authority
from installation import upkeep
from installation.shop import SALE, SKU, Buyers, Shop, ctl, expect, query
from page_reader import CLUSTER, DOMAIN, Reader
from processes import wait_until

BACKUP = "/var/lib/holdfast-backup"
JSON = {"Content-Type": "application/json"}


class CartShop(Shop):
    """Confirms each cart at the public gateway."""

    def open(self, reader):
        self.api_key = reader.output("cat /etc/holdfast/shop-system.key").strip()
        reader.output(f"""
            holdfastctl sku put {SKU}
            holdfastctl sku adjust {SKU} +1000000
            holdfastctl sale put {SALE} --catalogue --currency EUR""")

    def confirm(self, host, order, key=""):
        body = json.dumps({"payment_id": order, "amount": 0, "currency": "EUR"})
        return self.call(host, "POST", f"/v1/orders/{order}/pay", body,
                         {**JSON, "Authorization": f"Bearer {key or self.api_key}"})

    def order(self, host, user):
        order, answers = super().order(host, user), []
        wait_until(lambda: answers.append(self.confirm(host, order)) or answers[-1][0] not in (503, 504), every_s=0.2)
        expect(answers[-1][0] == 200, f"the confirmation of {order} got {answers[-1]}")
        return order


def check_backend_key(reader, shop):
    key = reader.output("cat /etc/holdfast/shop.key").strip()
    status, body = shop.confirm(reader.nodes[1], shop.order(reader.nodes[0], "first"), key)
    expect(status == 404 and "shop-system.key" in json.loads(body)["detail"], f"the key shop.key got {status}: {body}")


def warnings_of(reader):
    return ctl(reader, "status")["config_warnings"]


def rotate_key(reader, shop, buyers):
    reload = upkeep.quote("../reference/http-api.md", r"(?m)^systemctl reload .*")
    old = shop.api_key
    old_id = next(key["id"] for key in ctl(reader, "key list") if key["name"] == "shop-system")
    new = json.loads(reader.output(f"holdfastctl key add shop-system shop -o json 2>advice; {reload}"))["key"]
    advice = dict(re.findall(r"a gateway on (\w+) .* does not accept this key yet. Run there: (.*)", reader.output("cat advice")))
    for host in reader.nodes[1:]:
        reader.do([host], advice[host.name])

    def status_at(host, key):
        return shop.confirm(host, shop.orders["first"], key)[0]

    expect(wait_until(lambda: all(status_at(host, new) == 200 for host in reader.nodes)), "the new key is refused")
    shop.api_key = new
    buyers.wait_for(2)
    printed = reader.output(f"holdfastctl key remove {old_id} --yes 2>&1; {reload}")
    advice = dict(re.findall(r"a gateway on (\w+) .* still accepts this key. Run there: (.*)", printed))
    expect(advice.keys() == {"two", "three"}, f"key remove does not name the other hosts:\n{printed}")
    for host in reader.nodes[1:]:
        expect(wait_until(lambda: f"a gateway on {host.name} " in str(warnings_of(reader))), f"status omits {host.name}")
        expect(status_at(host, old) == 200, f"{host.name} was named, but refuses the old key")
        reader.do([host], advice[host.name])
    expect(wait_until(lambda: all(status_at(host, old) == 401 for host in reader.nodes)), "the old key still works")
    expect(wait_until(lambda: not warnings_of(reader)), "status still warns")


def rotate_certificate(reader, shop):
    """The second key has the same file names, and a certificate that expires earlier."""
    authority = Authority(reader.folder / "authority")
    shop.tls.load_verify_locations(authority.file)
    for days in 90, 60:
        chain, key = reader.folder / "a.crt", reader.folder / "a.key"
        authority.issue(str(chain), str(key), names=[f"DNS:{DOMAIN}"], expires_in_s=days * DAY_S)
        for host in reader.nodes:
            for file in chain, key:
                shutil.copy(file, host.root / "root")
        reader.do(reader.nodes, "holdfastctl setup --certificate a.crt,a.key --yes")
        for host in reader.nodes:
            expect(wait_until(lambda: ssl.get_server_certificate((host.address, 443)) in chain.read_text(), every_s=0.2),
                   f"{host.name} still serves the previous certificate")


def lose(reader, buyers, lost, name, address):
    """Returns a new host that has the package."""
    buyers.gateways = [host for host in reader.nodes if host is not lost]
    buyers.wait_for(2)  # no request is under way at the lost host any more
    lost.power_off(orderly=False)
    new = hosts.Host(reader.folder / address, address, name)
    shutil.copy(reader.package, new.root / "root")
    reader.trust_postgres(new)
    reader.do([new], "apt install ./holdfast_*.deb")
    buyers.wait_for(5)
    return new


def check_new_host(reader, shop, buyers, new, node):
    """Nothing is left to do on any host, and the new one leads and persists."""
    buyers.gateways = list(reader.nodes)
    reader.output(f"holdfastctl member move-leader {node} --yes")
    buyers.wait_for(10)
    order = shop.order(new, f"led-by-{node}")
    stored = f"SELECT status FROM holdfast.orders WHERE holdfast.order_id_text(id) = '{order}'"
    expect(wait_until(lambda: query(reader, stored).strip() == "paid", every_s=0.2), f"node {node} does not persist")
    members = {member["id"]: member for member in ctl(reader, "member list")}
    expect(members[node]["leader"] and [m["role"] for m in members.values()] == ["voter"] * 3, members)
    reader.wait_for("holdfastctl status >printed 2>&1 && grep -E '^BACKUP +ok' printed && ! grep warning printed", reader.nodes)
    for host in reader.nodes:
        reader.do([host], "holdfastctl check -o json 2>/dev/null")
        found = [row for row in json.loads(reader.printed) if row["verdict"] != "ok" and row["subject"] not in ("disk", "clock")]
        expect(not found, f"check on {host.name} found {found}")


def replace_third_host(reader, shop, buyers):
    old = reader.nodes[2]
    new = lose(reader, buyers, old, "four", "10.0.0.4")
    commands = reader.count_commands(CLUSTER, "Replace it")
    expect(commands <= 3, f"the page needs {commands} commands")
    restarts = f"systemctl show -p MainPID {' '.join(upkeep.UNITS)}"
    before = reader.output(restarts)
    reader.follow_sections((CLUSTER, "Replace a host"))
    expect(reader.output(restarts) == before, "a service was restarted")
    reader.nodes[2] = new
    check_new_host(reader, shop, buyers, new, 13)

    # The old machine returns, and can do nothing.
    old.boot()
    reader.wait_for("journalctl -u holdfastd | grep -i removed", [old])
    reader.do([old], "holdfastctl sku put by-the-old-host --endpoints one:7101,two:7101", status=4)
    expect("revoked" in reader.printed, reader.printed)
    old.power_off(orderly=False)


def replace_first_host(reader, shop, buyers):
    old, two, four = reader.nodes
    new = lose(reader, buyers, old, "one", "10.0.0.5")
    shutil.copytree(old.root / BACKUP[1:], new.root / BACKUP[1:], dirs_exist_ok=True)  # as root, from the other site
    reader.do([two], "holdfastctl setup --replace one --yes")
    set_up_new_host, update_lists = re.findall(r"^  (ssh .*)", reader.printed, re.MULTILINE)
    reader.do([two], set_up_new_host)
    reader.wait_for("holdfastctl status 2>&1 | grep 'four.* is not a member. Run there: holdfastctl setup --yes'", [two])
    reader.do([two], update_lists)
    reader.nodes = [new, two, four]
    check_new_host(reader, shop, buyers, new, 11)
    reader.output(f"holdfastctl backup verify {BACKUP}")


def test(folder, package):
    reader = Reader(folder, package)
    reader.set_up_three_hosts()
    shop = CartShop.after_setup(reader)
    check_backend_key(reader, shop)
    with Buyers(shop, list(reader.nodes)) as buyers:
        rotate_key(reader, shop, buyers)
        rotate_certificate(reader, shop)
        replace_third_host(reader, shop, buyers)
        replace_first_host(reader, shop, buyers)
    shop.check_orders(reader)
    paid = query(reader, f"SELECT count(*) FROM holdfast.orders WHERE sale_id = '{SALE}' AND status = 'paid'")
    expect(int(paid) == len(shop.orders), f"{paid} of {len(shop.orders)} confirmed carts are paid")
    print(f"ok: {len(shop.orders)} carts")


if __name__ == "__main__":
    sys.exit(run_with_package(test))
