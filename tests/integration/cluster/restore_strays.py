#!/usr/bin/env python3
"""A host is rolled back, and ships in a second history. The recovery lists those shipments, and withholds no shipped unit.

Usage: restore_strays.py BUILD
"""
import contextlib
import sys
import tempfile

import harness
import own_network
from holdfastctl import REFUSED
from private_pg import PrivatePostgres
from skips import require_postgres

sys.path.append(str(harness.ROOT / "tests/integration/ctl"))
import rollback  # noqa: E402


def check_shipments(shop: rollback.Shop) -> None:
    host, disk, orders = rollback.open_shop(shop, lambda host: [rollback.place(host, user) for user in ("ann", "bob")])
    first, second = orders
    with host.running():
        host.ctl("order", "pay", first)
        host.ctl("order", "ship", first)
        rollback.persist(host)
    rollback.roll_back(host, disk, with_backup=True)
    with rollback.selling_unchecked(shop, host):
        shipped, parcel_lost, waiting = (rollback.place(host, user) for user in ("cy", "dan", "eve"))
        for order in second, shipped, parcel_lost, waiting:
            host.ctl("order", "pay", order)
        for order in second, shipped, parcel_lost:
            host.ctl("order", "ship", order)
        host.ctl("order", "refund", parcel_lost)
        host.copy_backup("followed")
    with host.running():
        rollback.wait_for_advice(host)
        host.ctl("order", "ship", waiting, status=REFUSED, says="is on hold")
    rollback.recover(shop, host)

    with host.running():
        rows = rollback.save_losses(host)
        assert {row["order"]["user_id"]: row["details"]["held_back"] for row in rows if row["kind"] == "order"} == {
            "cy": {}, "dan": {}, "eve": {"A": 1}}, rows
        (listed,) = [row for row in rows if row["details"].get("type") == "order.shipped"]
        assert listed["id"] == second and "do not ship these units again" in listed["description"], listed
        host.ctl("order", "ship", second, status=REFUSED, says=f"--idempotency-key restore-ship-{second}")
        host.ctl("order", "ship", second, "--idempotency-key", f"restore-ship-{second}")
        host.resume()
        assert host.ctl_json("sku", "get", "A")["on_hand"] == rollback.UNITS - 4
        rollback.persist(host)


if __name__ == "__main__":
    own_network.enter_or_skip()  # The ports are fixed.
    require_postgres()
    with PrivatePostgres() as server, tempfile.TemporaryDirectory(dir="/var/tmp") as folder, contextlib.chdir(folder):
        check_shipments(rollback.Shop(server, "strays"))
