#!/usr/bin/env python3
"""A restore gives SKUs with missing units the figures that they would have had without it.

Usage: restore_stories.py BUILD [NAME]...
clusters/stock_stories.py explains the stories, and restore_random.py finds new ones.
"""
from collections.abc import Callable

import harness
from clusters.restorable_shop import Rows, Shop, open_shop
from clusters.stock_stories import apply_list, play_stories
from skips import require_postgres

REFUNDS = [
    # A listed refund meets missing units that the lost one did not cancel.
    "deliver a=3, buy x a=1, buy y a=2, break a=2 | refund x restock",
    "deliver a=2, buy x a=1, buy y a=1, break a=1 | deliver a=1, refund x, break a=1",
    "deliver a=2, buy x a=1, buy y a=1, break a=1 | deliver a=1, chargeback x, break a=1",
    # The lost refund has cancelled missing units, and the listed one meets none.
    "deliver a=2, buy x a=1, buy y a=1 | break a=1, refund x, deliver a=2",
    "deliver a=1, deliver b=2, buy x k=1 | break b=1, refund x, deliver b=2",
    # The missing units of a chargeback do not come back with the money.
    "deliver a=3, buy x a=3 | break a=1, chargeback x, deliver a=2 | win x",
    "deliver a=3, buy x a=3 | break a=1, chargeback x, win x",
    # The refund of a lost order has cancelled missing units, so they are not withheld.
    "deliver a=3 | buy x a=3, break a=1, refund x a=1",
]
EXCHANGES = [
    "deliver a=3, deliver b=1, buy x a=1, buy y a=2, break a=2 | exchange x b=1 restock",
    "deliver a=2, deliver b=1, buy x a=1, buy y a=1 | break a=1, exchange x b=1, deliver a=2",
    "deliver a=1, deliver b=1, buy x a=1, exchange x b=1 restock | break b=1, chargeback x | win x",
    # The new units are missing by the time that the exchange is repeated.
    "deliver a=1, deliver b=1, buy x a=1 | exchange x b=1 restock, break b=1",
    "deliver a=1, deliver b=1, floor b=-2, buy x a=1 | exchange x b=1 restock, count b=0, buy y b=2",
]
MISSING_OR_OVERSOLD = [
    "deliver a=2 | buy x a=2, count a=0",
    "floor a=-3, buy x a=2 | deliver a=2, break a=2",
    "deliver a=2, floor a=-3, buy x a=2, break a=2 | deliver a=2, buy y a=2",
    "deliver a=2, floor a=-3, buy x a=2, break a=2 | buy y a=1, refund x a=1 restock",
    "deliver a=1, deliver b=2, floor b=-2, buy x a=1, buy y b=2, break b=2 | exchange x b=1 restock",
    "deliver a=2, buy x a=2 | chargeback x, count a=2, buy y a=1, win x",
    "deliver a=1, lapse x a=1, buy y a=1 | floor a=-1, pay x, refund y",
]


def check(stories: list[str], settle: Callable[[Shop, Rows], Rows] = apply_list) -> None:
    with open_shop() as shop:
        wrong = [str(outcome) for outcome in play_stories(shop, stories, settle) if outcome.errors or outcome.refused]
    assert not wrong, "\n".join(wrong)


def test_stories() -> None:
    check(REFUNDS + EXCHANGES + MISSING_OR_OVERSOLD)


def test_refunds_are_applied_after_the_hold() -> None:
    def resume_first(shop: Shop, losses: Rows) -> Rows:
        shop.resume()
        return apply_list(shop, losses)
    check(REFUNDS, resume_first)


def test_a_ledger_entry_that_postgres_lacks_adds_no_unit() -> None:
    """Without its entry, the refund looks like one that has cancelled a missing unit."""
    with open_shop() as shop:
        order = shop.sell(mug=2)
        shop.save()
        shop.ctl("order", "refund", order, "--line", "mug=1")
        shop.wait_for_database()
        shop.server.sql("DELETE FROM holdfast.outbox WHERE type = 'stock.changed' AND payload ->> 'kind' = 'refund'", shop.url)
        shop.apply(shop.restore())
        assert shop.figures("mug", "available", "on_hand") == (6, 7)


def test_a_write_off_that_postgres_lacks_adds_no_unit() -> None:
    """The refund has cancelled a missing unit, but the list does not know that one was missing."""
    with open_shop() as shop:
        order = shop.sell(mug=8)
        shop.save()
        shop.ctl("sku", "write-off", "mug", 1, "--reason", "broken")
        shop.sell(hat=1)
        shop.ctl("order", "refund", order, "--line", "mug=1")
        shop.wait_for_database()
        shop.server.sql("DELETE FROM holdfast.outbox WHERE type = 'stock.changed' AND payload ->> 'kind' = 'write_off'", shop.url)
        shop.apply(shop.restore())
        assert shop.figures("mug", "available", "on_hand") == (0, 7)


def test_a_lost_order_withholds_no_unit_whose_ledger_entry_postgres_lacks() -> None:
    for kind in "refund", "write_off":
        with open_shop() as shop:
            shop.sell(hat=1)
            shop.save()
            order = shop.sell(mug=8)
            if kind == "write_off":
                shop.ctl("sku", "write-off", "mug", 1, "--reason", "broken")
            shop.ctl("order", "refund", order, "--line", "mug=1")
            shop.sell(hat=1)
            shop.wait_for_database()
            shop.server.sql(f"DELETE FROM holdfast.outbox WHERE type = 'stock.changed' AND payload ->> 'kind' = '{kind}'",
                            shop.url)
            losses = shop.restore()
            assert [(row["id"], row["details"]) for row in losses if "count_stock" in row["tasks"]] == [("mug", {"units": 1})]
            shop.apply(losses)
            shop.apply(losses, "--release", order)
            assert shop.figures("mug", "available", "on_hand") == (7, 7), kind


def test_half_of_an_exchange_asks_for_a_count() -> None:
    with open_shop() as shop:
        shop.ctl("sale", "put", "drop", "--currency=EUR", "--opens=-1h", "--closes=+1d",
                 "--offer=mug=100,max=8", "--offer=hat=100")
        shop.save()
        order = shop.ctl("order", "place", "drop", "--user", "ann", "--line", "mug=8")["order_id"]
        shop.pay(order, 800)
        shop.ctl("order", "exchange", order, "--line", "mug=0", "--line", "hat=1", "--no-restock")
        shop.wait_for_database()
        shop.server.sql("DELETE FROM holdfast.outbox WHERE type = 'order.exchange_placed' OR payload ->> 'kind' = 'refund'",
                        shop.url)
        losses = shop.restore()
        assert [(row["id"], row["details"]) for row in losses if "count_stock" in row["tasks"]] == [("mug", {"units": 8})]
        shop.apply(losses)
        shop.ctl("sku", "count", "mug", "--on-hand", 0, "--reason", "count")
        shop.apply(losses, "--release", order)
        assert shop.figures("mug", "available", "on_hand", "missing") == (0, 0, 0)


def test_a_gap_after_the_refund_changes_no_stock() -> None:
    with open_shop() as shop:
        order = shop.sell(mug=8)
        shop.save()
        shop.ctl("sku", "write-off", "mug", 1, "--reason", "broken")
        shop.ctl("order", "refund", order, "--line", "mug=1")
        shop.ctl("sku", "adjust", "hat", 1, "--reason", "gone")
        shop.ctl("order", "refund", order, "--amount", 10)
        shop.wait_for_database()
        shop.server.sql("DELETE FROM holdfast.outbox WHERE payload ->> 'reason' = 'gone'", shop.url)
        losses = shop.restore()
        assert not any("count_stock" in row["tasks"] for row in losses)
        shop.apply(losses)
        assert shop.figures("mug", "on_hand", "missing") == (7, 0)


if __name__ == "__main__":
    require_postgres()
    harness.run_tests(globals())
