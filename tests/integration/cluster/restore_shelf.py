#!/usr/bin/env python3
"""After a restore, nothing ships twice, and the units on hand are those on the shelf.

Usage: restore_shelf.py BUILD [NAME]...
"""
import datetime
import json
import os
import subprocess
import uuid
from typing import Any

import harness
from clusters.restorable_shop import Rows, Shop, open_shop, results
from holdfastctl import FAILURE, REFUSED
from skips import require_postgres

FIELDS = (harness.ROOT / "docs/reference/loss-fields.md").read_text(encoding="utf-8")


def read_shelves(shop: Shop) -> dict[str, tuple[int, int, int, str]]:
    return {sku["id"]: (sku["on_hand"], sku["available"] - sku["missing"], sku["floor"], sku["title"])
            for sku in shop.ctl("sku", "list") if not sku.get("parts")}


def restore(shop: Shop) -> Rows:
    losses = shop.restore()
    for row in losses:
        documented = " ".join(line for line in FIELDS.splitlines() if f"`{row['change']}`" in line.partition(" | ")[0])
        assert all(f"`{name}`" in documented for name in (row["kind"], *row["details"])), row
    return losses


def finish(shop: Shop, expected: object) -> None:
    listed = shop.list_losses()
    assert not [row for row in listed if row["steps"] and row["repeated"] is not True], listed
    shop.resume()
    assert read_shelves(shop) == expected, (read_shelves(shop), expected)
    shop.audit()


def shipped_units(shop: Shop, order: str) -> dict[str, int]:
    """Follows the order's exchanges."""
    record = shop.ctl("order", "get", order)
    if record.get("replaced_by"):
        return shipped_units(shop, record["replaced_by"])
    return {line["sku"]: line["shipped"] for line in record["lines"]}


def report_refunded(shop: Shop, order: str, total: int) -> None:
    shop.ctl("payment", "refunded", f"pay-{order}", "--order", order, "--total", total, "--currency", "EUR", "--as-of", "now")


def run_in_shell(shop: Shop, losses: Rows) -> None:
    environment = {**shop.cluster.ctl_environment(), "PATH": f"{shop.cluster.holdfastctl.parent}:{os.environ['PATH']}"}
    subprocess.run(["sh", "-ec", "\n".join(row["command"] for row in losses if row["command"])], env=environment, check=True,
                   stdout=subprocess.DEVNULL)


def check_the_warehouse_waits(shop: Shop, unknown: str, repeated: str) -> None:
    """Even after the list is applied. The second order has shipped all of its units."""
    def post(path: str, who: str = "warehouse", **body: object) -> Any:
        return shop.cluster.stage.call("POST", path, body, who=who, listener="admin", key=str(uuid.uuid4())).json

    refusal = post(f"/v1/orders/{unknown}/ship")
    assert refusal["code"] == "ON_HOLD" and "Keep the parcel" in refusal["detail"], refusal
    assert post(f"/v1/orders/{unknown}/ship", imported=True)["code"] == "ON_HOLD"
    assert post(f"/v1/orders/{repeated}/ship", who="support", imported=True)["code"] == "SHIPMENT_TOO_LARGE"
    count = {"on_hand": 11, "stock_version": shop.ctl("sku", "get", "mug")["stock_version"]}
    assert post("/v1/skus/mug/count", **count)["code"] == "ON_HOLD"
    batch = post("/v1/stock/counts", counts=[{"key": "nightly", "sku": "mug", **count}])
    assert "ON_HOLD" in json.dumps(batch), batch
    credential = "--cluster-key-file", shop.cluster.link_keys.credential("warehouse/tom")
    shop.cluster.ctl("sku", "count", "mug", "--on-hand", 11, "--yes", *credential, status=REFUSED, says="has not resumed")


def check_staff_wait(shop: Shop, refunded: str) -> None:
    """The list has a delivery, and a restock of this order."""
    before = read_shelves(shop)
    shop.cluster.ctl("sku", "count", "mug", "--on-hand", 11, "--yes", status=REFUSED, says="apply-losses")
    shop.cluster.ctl("order", "refund", refunded, "--line", "mug=1", "--restock", status=REFUSED, says="apply-losses")
    count = {"on_hand": 11, "stock_version": shop.ctl("sku", "get", "mug")["stock_version"]}
    for path, body in ("/v1/skus/mug/count", count), (f"/v1/orders/{refunded}/refund", {"restock": True}):
        answer = shop.cluster.stage.call("POST", path, body, who="admin", listener="admin", key=str(uuid.uuid4()))
        assert answer.code == "ON_HOLD", answer.body
    assert read_shelves(shop) == before


def check_restored_orders(uses_shell: bool) -> None:
    with open_shop() as shop:
        shop.ctl("sku", "put", "mug", "--floor", -20)
        late = shop.reserve(mug=2)
        corrected, returned, mixed, exchanged, disputed = (shop.sell(mug=3) for _ in range(5))
        shop.save()
        shop.ctl("sku", "adjust", "mug", "+12")  # Without it, the shelf lacks the units that ship.
        shop.pay(late, 200)
        shop.ctl("order", "set", late, "--note", "fragile")
        shop.ctl("order", "ship", late)
        shop.ctl("order", "ship", corrected)
        shop.ctl("order", "unship", corrected, "--line", "mug=2")
        shop.ctl("order", "ship", returned, "--line", "mug=1")
        shop.ctl("order", "refund", returned, "--line", "mug=1", "--shipped", "--restock")
        shop.ctl("order", "ship", returned, "--line", "mug=1")
        shop.ctl("order", "refund", mixed, "--line", "mug=1", "--restock")
        shop.ctl("order", "ship", mixed)
        shop.ctl("order", "ship", exchanged, "--line", "mug=2")
        shop.ctl("sku", "put", "hat", "--floor", 7)
        new = shop.ctl("order", "exchange", exchanged, "--line", "mug=2", "--line", "hat=1", "--price", "hat=50",
                       "--shipped")["order_id"]
        shop.ctl("sku", "put", "hat", "--floor", 8, "--title", "floor 1; Hat")
        shop.ctl("sku", "put", "mug", "--title", "floor 3")
        shop.ctl("order", "ship", new, "--line", "hat=1")
        shop.ctl("order", "ship", disputed, "--line", "mug=1")
        report_refunded(shop, disputed, 300)
        report_refunded(shop, disputed, 0)
        shop.ctl("order", "ship", disputed, "--line", "mug=1")
        orders = late, corrected, returned, mixed, exchanged, disputed
        shelves, shipped = read_shelves(shop), [shipped_units(shop, order) for order in orders]
        assert (shelves["mug"][0], shelves["hat"][0]) == (11, 7), shelves

        losses = restore(shop)
        shop.cluster.ctl("order", "ship", late, "--idempotency-key", "restore-again", status=REFUSED, says="SHIPMENT_TOO_LARGE")
        check_staff_wait(shop, mixed)
        manual = [row["id"] for row in losses if row["kind"] == "shipment" and row["action"] == "manual"]
        assert manual == [returned, disputed, new], losses
        assert not [row for row in losses if row["change"] == "order.exchanges_closed"], losses
        if uses_shell:
            run_in_shell(shop, losses)
            shop.ctl("sku", "count", "mug", "--on-hand", 11, "--idempotency-key", "restore-count-mug")
        else:
            assert "blocked" in results(shop.apply([row for row in losses if row["kind"] != "refund"], "--dry-run"))
            assert set(results(shop.apply(losses))) <= {"applied", "manual"}
            shop.ctl("sku", "count", "mug", "--on-hand", 11)
        check_the_warehouse_waits(shop, returned, late)
        assert [shipped_units(shop, order) for order in orders] == shipped
        finish(shop, shelves)


def test_shipments_of_restored_orders() -> None:
    check_restored_orders(uses_shell=False)


def test_shipments_of_restored_orders_in_a_shell() -> None:
    check_restored_orders(uses_shell=True)


def test_shipped_units_of_lost_orders_are_not_withheld() -> None:
    with open_shop() as shop:
        shop.ctl("sku", "put", "set", "--part", "mug=2")
        shop.save()
        whole, partly, parcel_lost, returned = shop.sell(set=1), shop.sell(mug=3), shop.sell(mug=1), shop.sell(mug=1)
        for order in whole, parcel_lost, returned:
            shop.ctl("order", "ship", order)
        shop.ctl("order", "ship", partly, "--line", "mug=1")
        shop.ctl("order", "refund", parcel_lost)
        shop.ctl("order", "refund", returned, "--restock")
        shop.ctl("sku", "count", "mug", "--on-hand", 3, "--yes")  # One was stolen.
        shop.ctl("sku", "put", "hat", "--floor", -5)
        first, backordered = shop.sell(hat=6), shop.sell(hat=5)
        shelves = read_shelves(shop)

        losses = restore(shop)
        rows = {row["id"]: row for row in losses if row["kind"] == "order"}
        held = [rows[order]["details"]["held_back"] for order in (whole, partly, parcel_lost, returned)]
        assert held == [{}, {"mug": 2}, {}, {}], held
        assert rows[whole]["details"]["shipped"] == [{"sku": "set", "quantity": 1}]
        assert "already shipped, and not held back: 1 x mug" in rows[partly]["description"]
        shop.apply(losses)
        finish(shop, shelves)
        assert shop.figures("mug", "available", "withheld", "on_hand") == (1, 2, 3)
        shop.apply(losses, "--shipped", first)
        assert shop.figures("hat", "received", "withheld", "on_hand") == (-3, 5, 2)
        assert "lacks 3 of SKU hat" in shop.apply(losses, "--shipped", backordered, status=FAILURE)[0]["message"]
        shop.apply(losses, "--release", partly, "--release", backordered)
        assert shop.figures("mug", "available", "withheld", "on_hand") == (3, 0, 3)
        assert shop.figures("hat", "available", "withheld", "on_hand") == (2, 0, 2)
        shop.audit()


def check_older_totals(shop: Shop, sku: str, total: int) -> None:
    """`total` is the sum of all deliveries, so no form of it may change the SKU."""
    figures = shop.figures(sku, "available", "on_hand")
    shop.ctl("sku", "count", sku, total)
    shop.cluster.stage.expect(201, "POST", f"/v1/skus/{sku}/count", {"counted": total}, who="admin", listener="admin",
                              key=f"total-{uuid.uuid4()}")
    shop.cluster.ctl("sku", "import", "-", stdin=f"sku,received\n{sku},{total}\n", status=None, says="a higher total")
    shop.wait_for_database()
    shop.ctl("sku", "import", "-", "--shipped-until", "-1h", stdin=f"sku,stock\n{sku},{total}\n")
    assert shop.figures(sku, "available", "on_hand") == figures


def test_older_totals_deduct_shipped_units_of_lost_orders() -> None:
    """The hats ship before the restore, and the mugs after it. A second restore loses both records."""
    with open_shop() as shop:
        shop.save()
        shop.ctl("order", "ship", shop.sell(hat=2))
        lost = shop.sell(mug=2)
        losses = restore(shop)
        shop.save()
        shop.resume()
        shop.apply(losses, "--shipped", lost)
        for is_second in False, True:
            if is_second:
                restore(shop)
                shop.resume()
            for sku in "mug", "hat":
                assert shop.figures(sku, "available", "on_hand") == (6, 6)
                check_older_totals(shop, sku, 8)
        shop.audit()


def test_a_lost_count_has_found_written_off_units() -> None:
    """Each order's unit is written off by a chargeback, found by a count, and taken back by the won dispute."""
    with open_shop() as shop:
        shop.ctl("order", "ship", shop.sell(mug=1, hat=1))
        won_before, won_after, all_lost = (shop.sell(mug=1) for _ in range(3))
        charged_later = shop.sell(hat=1)
        for order in won_before, won_after:
            report_refunded(shop, order, 100)
        shop.save()
        lost = shop.sell(mug=1)
        for order in all_lost, charged_later, lost:
            report_refunded(shop, order, 100)
        for sku in "mug", "hat":
            shop.ctl("sku", "count", sku, "--on-hand", 7, "--yes")
        for order in won_before, all_lost, lost:
            report_refunded(shop, order, 0)
        shelves = read_shelves(shop)

        shop.apply(restore(shop))
        finish(shop, shelves)
        for order in won_after, charged_later:
            report_refunded(shop, order, 0)
        assert shop.figures("mug", "available", "withheld", "on_hand") == (3, 1, 7)
        assert shop.figures("hat", "available", "on_hand") == (6, 7)


def sell_and_prune(shop: Shop) -> None:
    """Prunes an unshipped order as release 0.7.0 did, even after an import. For that, it hides the shipments."""
    shop.sell(hat=2, cap=1)
    shop.wait_for_empty_memory()
    shop.server.sql("""UPDATE holdfast.orders
                           SET created_at = created_at - interval '11 y', changed_at = changed_at - interval '11 y';
                       UPDATE holdfast.outbox SET created_at = created_at - interval '100 days'""", shop.url)
    shop.ctl("outbox", "prune", "--older-than", "90d", "--yes", *shop.postgres)
    shop.server.sql("CREATE TABLE hidden AS TABLE holdfast.shipments; DELETE FROM holdfast.shipments", shop.url)
    assert shop.ctl("order", "prune", "--older-than", "10y", "--yes", *shop.postgres)["orders"] == 1
    shop.server.sql("INSERT INTO holdfast.shipments TABLE hidden; DROP TABLE hidden", shop.url)


def import_shipments(shop: Shop, before: str = "now") -> None:
    shop.ctl("order", "ship", "--paid-before", before, "--yes", *shop.postgres)


def test_imported_shipments_reach_no_webhook() -> None:
    with open_shop() as shop:
        shop.cluster.stage.put_sku("cap", 2)
        sell_and_prune(shop)
        import_shipments(shop)
        sell_and_prune(shop)
        orders = [shop.sell(mug=2) for _ in range(4)]
        shop.wait_for_empty_memory()
        shop.save()
        shop.ctl("order", "refund", orders[0], "--line", "mug=1", "--restock")
        import_shipments(shop)
        shop.ctl("order", "refund", orders[1], "--line", "mug=1", "--restock")
        shelves = read_shelves(shop)
        assert (shelves["mug"][0], shelves["hat"][0]) == (2, 4), shelves

        losses = restore(shop)
        assert [row["details"] for row in losses if row["id"] in ("hat", "imported")] == [{"units": 2}, {"orders": 2}]
        shop.apply(losses)
        finish(shop, shelves)
        types = shop.server.sql("SELECT DISTINCT type FROM holdfast.outbox WHERE type LIKE 'order.ship%'", shop.url)
        assert types == "order.shipment_imported", types


def test_the_first_shipments_and_a_floor_are_lost() -> None:
    with open_shop() as shop:
        shop.sell(hat=2)
        began = datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="milliseconds")
        returned, exchanged = shop.sell(mug=3), shop.sell(mug=2)
        shop.save()
        import_shipments(shop, began)
        shop.ctl("sku", "put", "mug", "--floor", -1)
        for order in returned, exchanged, shop.sell(mug=2):
            shop.ctl("order", "ship", order, "--line", "mug=2")
        shop.ctl("order", "refund", returned, "--line", "mug=1", "--shipped", "--restock")
        shop.ctl("order", "exchange", exchanged, "--line", "mug=1", "--line", "hat=1", "--price", "hat=100")
        shelves = read_shelves(shop)

        losses = restore(shop)
        assert [row["action"] for row in losses if row["id"] == "imported"] == ["replayed"]
        shop.apply(losses)
        finish(shop, shelves)
        shop.ctl("sku", "count", "mug", 8)  # It includes the 2 that the lost order has shipped.
        assert shop.figures("mug", "received") == (6,)
        check_older_totals(shop, "mug", 8)
        shop.audit()


def test_units_that_wait_for_a_restock() -> None:
    with open_shop() as shop:
        shop.cluster.raise_format()
        shop.ctl("order", "ship", shop.sell(mug=1))
        for sku in "cup", "pen", "cap":
            shop.ctl("sku", "put", sku, "--floor", -5)
        for sku in "cup", "pen":
            shop.ctl("sku", "adjust", sku, "+5")
        orders = {sku: shop.sell(**{sku: 2}) for sku in ("mug", "hat", "cup", "pen", "cap")}
        for sku in "mug", "hat":
            report_refunded(shop, orders[sku], 200)
        shop.save()
        for sku in "cup", "pen", "cap":
            report_refunded(shop, orders[sku], 200)
        for sku in "mug", "pen":
            shop.ctl("order", "refund", orders[sku], "--line", f"{sku}=2", "--amount", 0, "--restock")
        hats = shop.figures("hat", "on_hand")[0]
        shop.cluster.ctl("sku", "import", "-", "--counted-at", "now", stdin=f"sku,on hand\nhat,{hats}\n")
        shelves = read_shelves(shop)
        assert [shelves[sku][:2] for sku in ("hat", "cup", "pen", "cap")] == [(hats, hats), (5, 3), (5, 5), (0, 0)], shelves
        assert shop.figures("cup", "to_restock") == (2,)
        shop.audit()

        shop.apply(restore(shop))
        finish(shop, shelves)


if __name__ == "__main__":
    require_postgres()
    harness.run_tests(globals())
