#!/usr/bin/env python3
"""The checkers shipments and money pass small correct histories of a physical shelf and a payment, and detect each error."""
import itertools
import unittest

from test_surroundings import Checker, call, judge, note

ORDER = f"{1:013}"
NEW_ORDER = f"{2:013}"
STALE = {"status": "refused", "code": "STALE_VERSION", "http": 412}


class Shipments(Checker):
    def setUp(self):
        """Five units were counted, and an order has paid for two of them."""
        self.lines, self.clock = [], itertools.count(1)
        self.move(on_shelf=5)
        self.read(5, sold=0)
        self.count(5)
        self.call("place", {"order": ORDER}, lines=[["A", 2]])

    def call(self, op, said=None, **fields):
        self.lines += call(next(self.clock), op, said or {}, **fields)

    def move(self, **changes):
        self.lines += note(next(self.clock), shelf="A", **changes)

    def read(self, available, sold=2, shipped=0, **more):
        self.call("read_sku", {"stock": {"A": [available, 0, sold]}, "shipped": shipped, "stock_version": 7, **more}, sku="A")

    def report(self, units, said=None):
        self.call("count", said, sku="A", on_hand=units, stock_version=7)

    def count(self, units, said=None):
        self.move(counted=units)
        self.report(units, said)

    def ship(self, units):
        self.move(on_shelf=-units, in_hand=units)
        self.call("ship", order=ORDER, lines=[["A", units]])
        self.move(in_hand=-units, with_buyers=units)

    def verdict(self, ok, text=""):
        self.expect(judge("shipments", self.lines, workload="shipments"), ok, text)

    def expect_available(self, least, most, **figures):
        before = self.lines
        for available, ok in (least - 1, False), (least, True), (most, True), (most + 1, False):
            self.lines = list(before)
            self.read(available, **figures)
            self.verdict(ok, "" if ok else "on sale")
        self.lines = before

    def test_a_shipment_changes_nothing_on_sale(self):
        self.expect_available(3, 3)
        self.ship(1)
        self.expect_available(3, 3, shipped=1)

    def test_a_theft_is_tolerated_until_a_count(self):
        self.move(on_shelf=-2, lost=2)
        self.expect_available(1, 3)
        self.count(3)
        self.expect_available(1, 1)

    def test_a_theft_after_the_counting_stays_tolerated(self):
        self.move(counted=5)
        self.move(on_shelf=-1, lost=1)
        self.report(5)
        self.expect_available(2, 3)

    def test_a_write_off_takes_units_off_sale(self):
        self.move(on_shelf=-2, lost=2)
        self.call("write_off", sku="A", units=2)
        self.expect_available(1, 1)

    def test_a_count_may_miss_units_in_hand_but_the_next_finds_them(self):
        self.call("adjust", sku="A", delta=4)
        self.move(in_hand=4)
        self.count(5)
        self.move(in_hand=-4, on_shelf=4)
        self.expect_available(3, 7)
        self.count(9)
        self.expect_available(7, 7)

    def test_a_count_that_is_refused_as_too_low_is_no_excuse(self):
        self.move(on_shelf=-5, lost=5)
        self.count(0, {"status": "refused", "code": "INSUFFICIENT_STOCK", "http": 409})
        self.expect_available(0, 0)

    def test_a_delivery_goes_to_missing_units(self):
        self.move(on_shelf=-5, lost=5)
        self.count(0)
        self.call("adjust", sku="A", delta=3)
        self.move(in_hand=3)
        self.expect_available(1, 1)

    def test_a_stale_count_reports_no_theft(self):
        self.move(on_shelf=-1, lost=1)
        self.ship(1)
        self.count(3, STALE)
        self.expect_available(2, 3, shipped=1)

    def test_buyers_must_not_make_a_count_stale(self):
        self.count(5, STALE)
        self.verdict(False, "a current count was refused")

    def test_a_unit_must_not_ship_twice(self):
        self.ship(1)
        self.ship(1)
        self.verdict(True)
        self.ship(1)
        self.verdict(False, "had only 0 left to ship")

    def test_a_refunded_unit_must_not_ship(self):
        self.call("refund", order=ORDER, lines=[["A", 1]], meant={"shipped": False})
        self.ship(2)
        self.verdict(False, "had only 1 left to ship")

    def test_an_exchange_passes_on_what_is_left_to_ship(self):
        self.ship(1)
        self.call("exchange", {"order": NEW_ORDER}, order=ORDER, lines=[["A", 1]], meant={"shipped": False})
        self.call("ship", order=NEW_ORDER, lines=[["A", 1]])
        self.verdict(False, "had only 0 left to ship")

    def test_a_unit_that_the_platform_has_refunded_stays_on_hand_and_may_be_off_sale(self):
        self.move(to_restock=1)
        self.expect_available(3, 4, sold=1, on_hand=5)
        self.read(3, sold=1, on_hand=4)
        self.verdict(False, "4 units count as on hand, but 5 exist")

    def test_a_return_leaves_the_rest_to_ship(self):
        self.ship(1)
        self.call("refund", order=ORDER, lines=[["A", 1]], meant={"shipped": True})
        self.move(with_buyers=-1, in_hand=1)
        self.ship(1)
        self.expect_available(4, 4, sold=1, shipped=1)

    def test_a_retry_must_not_be_booked_twice(self):
        self.ship(1)
        self.read(3, shipped=2)
        self.verdict(False, "2 units count as shipped, but buyers have 1")

    def test_an_unknown_outcome_gives_no_verdict(self):
        self.call("adjust", {"status": "unknown"}, sku="A", delta=4)
        self.read(7)
        self.verdict(None, "has an unknown outcome")

    def test_an_unknown_outcome_hides_no_earlier_error(self):
        self.read(4)
        self.call("adjust", {"status": "unknown"}, sku="A", delta=4)
        self.verdict(False, "4 units are on sale, but 5 exist and orders wait for 2")

    def test_a_run_without_a_count_gives_no_verdict(self):
        self.lines = []
        self.move(on_shelf=5)
        self.read(5, sold=0)
        self.verdict(None, "no count call has succeeded")


class Money(Checker):
    def setUp(self):
        self.lines, self.clock = [], itertools.count(1)

    def refund(self, meant, now, total, order=ORDER):
        said = {"refunded_now": now, "refunded": total}
        self.lines += call(next(self.clock), "refund", said, order=order, meant={"amount": meant})

    def report(self, total, recorded):
        self.lines += call(next(self.clock), "dispute", {"refunded": recorded}, order=ORDER, payment="p", total=total)

    def verdict(self, ok, text="", listed=0):
        rows = [{"payment_id": "p-failed", "amount": listed, "refunded_amount": 0, "returned_at": None}] if listed else []
        self.expect(judge("money", self.lines, {"postgres": {"payments": rows}}, workload="shipments"), ok, text)

    def test_a_refund_of_the_platform_must_not_be_paid_again(self):
        self.report(100, recorded=100)
        self.refund(meant=0, now=0, total=100)
        self.verdict(True)
        self.refund(meant=0, now=100, total=200)
        self.verdict(False, "100 is refunded, but the shop meant 0")

    def test_a_failed_refund_must_stay_recorded(self):
        self.refund(meant=100, now=100, total=100)
        self.report(100, recorded=100)
        self.report(0, recorded=0)
        self.verdict(False, "0 is recorded as refunded, but the buyer has received 0 and is owed 100", listed=100)

    def test_a_failed_refund_is_listed_until_it_is_paid(self):
        self.refund(meant=100, now=100, total=100)
        self.report(100, recorded=100)
        self.report(0, recorded=100)
        self.verdict(True, listed=100)
        self.verdict(False, "but 0 is listed as owed")
        self.report(100, recorded=100)
        self.verdict(True)
        self.verdict(False, "but 100 is listed as owed", listed=100)

    def test_the_new_order_of_an_exchange_shares_the_money(self):
        said = {"order": NEW_ORDER, "paid_with": ORDER, "refunded_now": 100}
        self.lines += call(next(self.clock), "exchange", said, order=ORDER, meant={"amount": 100})
        self.refund(meant=100, now=100, total=200, order=NEW_ORDER)
        self.verdict(True)

    def test_a_stated_field_must_not_be_asked_for(self):
        question = {"status": "refused", "code": "AMBIGUOUS_REQUEST", "field": "restock"}
        self.lines += call(next(self.clock), "refund", question, order=ORDER)
        self.verdict(True)
        self.lines += call(next(self.clock), "refund", question, order=ORDER, restock=True)
        self.verdict(False, "asks for a field that was stated")


if __name__ == "__main__":
    unittest.main()
