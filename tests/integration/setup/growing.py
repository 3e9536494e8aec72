#!/usr/bin/env python3
"""Grows to three hosts by docs/operations/cluster.md while buyers order: growing.py BUILD|PACKAGE.deb

No order is lost or doubled. Afterwards the shop sells without its first host, and survives the loss of all hosts. The
backup is not in its default directory, unlike in the other tests. Exit status 77: this machine cannot run the test.
"""
import sys

import harness  # noqa: F401
from built_package import run_with_package
from installation import disaster, upkeep
from installation.shop import Buyers, Shop, ctl, expect
from page_reader import CLUSTER, DOMAIN, Reader

BACKUP = "/mnt/backup"


def check_first_host_is_dispensable(reader, shop, buyers):
    one, *others = reader.nodes
    buyers.gateways = others
    buyers.wait_for(1)  # no request is under way at host 1 any more
    one.power_off(orderly=False)
    buyers.wait_for(20)
    one.boot()
    reader.wait_for("holdfastctl endpoint health")
    # Its other services need no node of their own, not even to start.
    reader.output("systemctl stop holdfastd; systemctl restart holdfast-gateway holdfast-admin holdfast-backup")
    shop.wait_until_ready([one])
    shop.order(one, "without-node-1")
    reader.wait_for("curl -sf http://127.0.0.1:8083/readyz")
    reader.output("holdfastctl sku list; systemctl start holdfastd")


def test(folder, package):
    reader = Reader(folder, package, database="")
    reader.output(f"apt install ./holdfast_*.deb; holdfastctl setup --domain {DOMAIN} --backup-dir {BACKUP} --yes")
    shop = Shop.after_setup(reader)
    with Buyers(shop, reader.nodes[:1]) as buyers:
        reader.follow_sections((CLUSTER, "Grow from one host to three"), after_each=lambda: buyers.wait_for(5))
        roles = [member["role"] for member in ctl(reader, "member list")]
        expect(roles == ["voter"] * 3, roles)
        reader.do(reader.nodes[1:], "grep 'sslmode=verify-full&sslrootcert=' /etc/holdfast/node.ini")
        buyers.gateways = reader.nodes
        buyers.wait_for(20)
        check_first_host_is_dispensable(reader, shop, buyers)
    for user, order in list(shop.orders.items())[::10]:
        expect(shop.order(reader.nodes[2], user) == order, f"a retry by {user} placed a second order")
    upkeep.check_running(reader, shop, "grown")
    for order in shop.orders.values():
        shop.wait_for_event("order.placed", order)
    upkeep.check_secrets(reader)
    upkeep.check_repeated(reader)
    restored = disaster.lose_all_hosts(reader, shop, (disaster.HAS_ADDRESSES, disaster.HAS_DATABASE_HOST), BACKUP)
    restored.output(f"""
        apt-get purge -y holdfast
        test -z "$(pgrep holdfast)$(find /etc/systemd -name 'holdfast*')"
        ls {BACKUP}/*/log-*""")
    print(f"ok: {len(shop.orders)} orders")


if __name__ == "__main__":
    sys.exit(run_with_package(test))
