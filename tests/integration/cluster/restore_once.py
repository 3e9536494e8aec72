#!/usr/bin/env python3
"""After a restore, no unit returns to the stock twice, even if the cluster has forgotten the idempotency keys.

Usage: restore_once.py BUILD [NAME]...
"""
import time

import harness
from clusters.persisting import DatabaseCopy, persister, wait_persisted
from clusters.restorable_shop import RETENTION_S, Shop, open_shop, results
from holdfastctl import FAILURE, REFUSED, USAGE
from skips import require_postgres


def lose_refund_in_database(shop: Shop, order: str) -> None:
    """Refunds the order, saves a backup, and puts back a copy of PostgreSQL from before the refund."""
    wait_persisted(shop.cluster)
    copy = DatabaseCopy(shop.server, "shop", "saved")
    shop.ctl("order", "refund", order, "--restock")
    shop.wait_for_empty_memory()
    shop.save()
    copy.restore()
    shop.cluster.wait("the leader sees the gap", lambda: "lacks events" in persister(shop.cluster)["error"])
    shop.ctl("persist", "accept-loss", "--yes", *shop.postgres)
    shop.cluster.wait("archived orders can be read", lambda: shop.cluster.ctl_succeeds("order", "get", order))


def test_an_accepted_loss_is_recorded_again() -> None:
    with open_shop() as shop:
        refunded, exchanged, intact, _ = (shop.sell(mug=1) for _ in range(4))
        lose_refund_in_database(shop, refunded)
        shop.ctl("order", "exchange", exchanged, "--line", "hat=1", "--price", "hat=100", "--accept-outdated")
        shop.ctl("order", "refund", intact, "--restock", "--accept-outdated")
        losses = shop.restore()
        assert set(results(shop.apply(losses))) == {"applied"}
        assert shop.ctl("order", "get", intact)["status"] == "refunded"
        assert shop.ctl("order", "get", exchanged)["replaced_by"]
        shop.resume()
        shop.cluster.ctl("order", "refund", refunded, "--restock", status=REFUSED, says="ORDER_OUTDATED")
        assert [row["action"] for row in losses if row["change"] == "persist.accept-loss"] == ["replayed"]
        assert shop.figures("mug", "available") + shop.figures("hat", "available", "withheld") == (7, 7, 0)
        shop.ctl("order", "refund", shop.sell(mug=1), "--restock")


def forget_keys(shop: Shop) -> None:
    wait_persisted(shop.cluster)
    time.sleep(2 * RETENTION_S)


def test_a_copy_of_the_list_releases_nothing_again() -> None:
    with open_shop() as shop:
        shop.save()
        first, second, by_hand = shop.reserve(hat=1, mug=1), shop.sell(hat=2), shop.sell(hat=3)
        losses = shop.restore()
        shop.resume()
        assert results(shop.apply(losses, "--release-unpaid")) == ["applied"]
        forget_keys(shop)
        for options in ["--release-unpaid"], ["--release", first]:
            assert results(shop.apply(losses, *options)) == ["already_applied"]
        assert shop.figures("hat", "available", "withheld") == (3, 5)

        # This mistyped release takes one unit of the other order, and the ledger does not say of which.
        shop.ctl("sku", "adjust", "hat", "+4", "--reason", f"lost order {by_hand}")
        for options in ["--dry-run"], []:
            (report,) = shop.apply(losses, "--release", second, *options, status=None)
            assert report["result"] == "blocked" and "sku changes hat" in report["message"], report
        shop.server.run("stop")
        assert results(shop.apply(losses, "--release", by_hand, status=FAILURE, says="cannot be read")) == ["blocked"]
        assert shop.figures("hat", "available", "withheld") == (7, 1)


def test_a_lost_order_is_shipped_or_released_once() -> None:
    with open_shop() as shop:
        shop.save()
        shipped, released, later = shop.sell(hat=2, mug=1), shop.sell(hat=1), shop.sell(hat=3)
        losses = shop.restore()
        shop.resume()
        assert shop.figures("hat", "on_hand") == (8,)
        for options in ["--shipped", "0000A1C000R07"], ["--shipped", shipped, "--release", shipped]:
            shop.cluster.ctl("cluster", "apply-losses", shop.copy_list(losses), *options, status=USAGE)
        shop.save()
        assert results(shop.apply(losses, "--shipped", shipped, "--release", released)) == ["applied", "applied"]

        def check_nothing_changes() -> None:
            assert results(shop.apply(losses, "--shipped", shipped)) == ["already_applied"]
            assert results(shop.apply(losses, "--shipped", released, "--release", shipped, status=FAILURE)) == ["blocked"] * 2
            assert shop.figures("hat", "available", "withheld", "on_hand") == (3, 3, 6)
            assert shop.figures("mug", "available", "withheld", "on_hand") == (7, 0, 7)
        check_nothing_changes()
        forget_keys(shop)
        check_nothing_changes()
        assert [entry["change"] for entry in shop.ctl("sku", "changes", "mug") if shipped in (entry["reason"] or "")] == [0]

        # Another restore loses both decisions.
        shop.apply(shop.restore())
        shop.resume()
        forget_keys(shop)
        losses = [{**row, "cluster_id": shop.cluster.id} for row in losses]
        check_nothing_changes()
        assert results(shop.apply(losses, "--shipped", later)) == ["applied"]
        assert shop.figures("hat", "available", "withheld", "on_hand") == (3, 0, 3)
        shop.audit()


if __name__ == "__main__":
    require_postgres()
    harness.run_tests(globals())
