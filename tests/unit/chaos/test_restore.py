#!/usr/bin/env python3
"""The checkers of the restore drill pass a small correct run, and each corruption of it fails the expected checker."""
import pathlib
import struct
import sys
import tempfile
import unittest

TOOLS = pathlib.Path(__file__).resolve().parents[3] / "tools"
sys.path[:0] = [str(TOOLS / "chaos"), str(TOOLS / "local")]

import check  # noqa: E402
import drill  # noqa: E402
import history  # noqa: E402
from check.restore import BASE32  # noqa: E402


def order_id(index):
    return "".join(BASE32[(index << 22) >> 5 * place & 31] for place in reversed(range(13)))


KEPT, CANCELLED, LOST, UNKNOWN, NEW = map(order_id, (2, 3, 11, 30, 1000))
FIRST, UNPAID, EXCHANGED = map(order_id, (4, 6, 22))


def order(id_, status, units, **more):
    return {"order_id": id_, "user_id": f"of-{id_}", "status": status, "lines": [{"sku": "A", "quantity": units}], **more}


def event(type_, index, id_, status, units, **more):
    return {**order(id_, status, units), "type": type_, "order": id_, "log_index": index, **more}


class Run:
    """12 units and one restocked unit go to three orders: 2 in the backup, 3 only in PostgreSQL, and 8 afterwards."""

    def __init__(self):
        self.calls = {}
        self.add("stock", 1, "adjust", sku="A", delta=10, key="first")
        self.place("kept", 2, KEPT, 2)
        self.place("cancelled", 3, CANCELLED, 1)
        self.place("lost", 11, LOST, 3)
        self.add("pay kept", 12, "pay", {"state": "paid"}, order=KEPT, key="p1")
        self.add("pay lost", 13, "pay", {"state": "paid"}, order=LOST, key="p2")
        self.add("refund", 14, "refund", {"refunded": 250}, order=KEPT, restocks=[["A", 1]])
        self.add("refund lost", 15, "refund", {"refunded": 10}, order=LOST, restocks=[])
        self.add("cancel", 16, "cancel", order=CANCELLED)
        self.add("pay late", 17, "pay", {"state": "refund_due"}, order=CANCELLED, key="p3")
        self.add("delivery", 18, "adjust", sku="A", delta=2, key="second")
        self.add("price", 19, "price", sku="A", price=300)
        self.add("deny", 20, "deny", user="bot")
        self.place("unknown", 30, UNKNOWN, 1)
        self.add("held order", 110, "place", {"status": "refused", "code": "ON_HOLD"}, lines=[["A", 1]])
        self.add("held payment", 111, "pay", {"status": "refused", "code": "ON_HOLD"}, order=LOST, key="p2")
        self.place("new", 1000, NEW, 8)
        self.add("sold out", 1001, "place", {"status": "refused", "code": "SOLD_OUT"}, lines=[["A", 1]])
        self.rows = {
            "order": {"kind": "order", "id": LOST, "order": order(LOST, "paid", 3, payment_id="p2")},
            "refund": {"kind": "refund", "id": LOST, "amount": 10},
            "payment": {"kind": "payment", "id": "p3"},
            "delivery": {"kind": "stock_change", "id": "A", "description": "adjustment of +2 by admin: second; it is included"}}
        self.settled = {"orders": [order(KEPT, "paid", 2, refunded_amount=250), order(CANCELLED, "cancelled", 1)],
                        "payments": [], "denylist": [{"user_id": "bot"}], "offers": [{"sku": "A", "unit_price": 300}]}
        self.final = {
            "survives": "postgres", "saved_at": 5, "backup_index": 10, "destroyed_at": 100, "resumed_at": 200,
            "warning": "", "denied": ["bot"], "settled": self.settled,
            "events": [event("order.placed", 11, LOST, "pending_payment", 3),
                       event("order.paid", 12, KEPT, "paid", 2, payment="p1"),
                       event("order.paid", 13, LOST, "paid", 3, payment="p2"),
                       event("order.partially_refunded", 14, KEPT, "paid", 2),
                       event("order.partially_refunded", 15, LOST, "paid", 3),
                       event("order.cancelled", 16, CANCELLED, "cancelled", 1),
                       event("order.refund_due", 17, CANCELLED, "refund_due", 1, payment="p3"),
                       {"type": "stock.changed", "reason": "second"}, {"type": "sale.changed", "sku": "A", "log_index": 19}],
            "orders": [order(KEPT, "paid", 2), order(CANCELLED, "cancelled", 1), order(NEW, "pending_payment", 8)],
            "audit": {"status": 0, "output": ""}}

    def add(self, name, index, op, answer=(), **fields):
        """The log index is also the call's time."""
        self.calls[name] = ({"id": index, "client": 1, "ev": "call", "t": index, "op": op, **fields},
                            {"id": index, "ev": "ret", "t": index, "status": "ok", "index": index, **dict(answer)})

    def place(self, name, index, id_, units):
        self.add(name, index, "place", {"order": id_}, user=f"of-{id_}", lines=[["A", units]])

    def sell_later(self, units):
        self.final["orders"][-1] = order(NEW, "pending_payment", units)

    def verdict(self):
        past = history.parse(line for call in self.calls.values() for line in call)
        final = {**self.final, "losses": list(self.rows.values())}
        return check.check_case(check.Case(past, final, {"plan": {"survives": final["survives"]}}))


# The checker, a part of its message, and the corruption.
CORRUPTIONS = [
    ("hold", "accepted before", lambda r: r.place("early", 150, NEW, 8)),
    ("hold", "accepted before", lambda r: r.add("early", 150, "pay", order=KEPT, key="p4")),
    ("hold", "got ON_HOLD", lambda r: r.calls.pop("held payment")),
    ("hold", "during the hold", lambda r: r.settled["orders"].append(order(NEW, "pending_payment", 1))),
    ("hold", "cannot know", lambda r: r.final.update(survives="neither")),
    ("losses", "call 2 ", lambda r: r.settled["orders"].pop(0)),
    ("losses", "call 11 ", lambda r: r.rows.pop("order")),
    ("losses", "call 11 ", lambda r: r.rows["order"]["order"]["lines"][0].update(quantity=2)),
    ("losses", "call 12 ", lambda r: r.settled["orders"][0].update(status="pending_payment")),
    ("losses", "call 13 ", lambda r: r.rows["order"]["order"].update(payment_id=None)),
    ("losses", "call 14 ", lambda r: r.settled["orders"][0].update(refunded_amount=0)),
    ("losses", "call 14 ", lambda r: r.settled["orders"][0].update(refunded_amount=500)),
    ("losses", "call 15 ", lambda r: r.rows.pop("refund")),
    ("losses", "call 16 ", lambda r: r.settled["orders"][1].update(status="pending_payment")),
    ("losses", "call 17 ", lambda r: r.rows.pop("payment")),
    ("losses", "call 18 ", lambda r: r.rows.pop("delivery")),
    ("losses", "call 19 ", lambda r: r.settled["offers"][0].update(unit_price=250)),
    ("losses", "call 20 ", lambda r: r.settled["denylist"].clear()),
    ("losses", "call 30 ", lambda r: r.final.update(backup_index=30)),
    ("losses", "not in the snapshot", lambda r: r.final.update(saved_at=12)),
    ("stock", "14 of 13", lambda r: r.sell_later(9)),
    ("stock", "16 of 13", lambda r: r.sell_later(11)),  # the units of the lost order were released
    ("stock", "15 of 13", lambda r: (r.final["orders"][0].update(status="expired"), r.sell_later(10))),
    ("stock", "after 12 of 13", lambda r: r.sell_later(7)),
    ("stock", "did not buy all", lambda r: r.calls.pop("sold out")),
    ("stock", "its own order", lambda r: r.final["orders"].pop()),
    ("audit", "status 1", lambda r: r.final["audit"].update(status=1)),
]


class ExchangeRun(Run):
    """In addition, PostgreSQL alone knows that the extras of an unpaid order changed, and that a paid order with extras was
    exchanged. Its 3 units became a cheaper kit of 2, and the third was restocked."""

    def __init__(self):
        super().__init__()
        self.calls["stock"][0]["delta"] += 4
        self.place("first", 4, FIRST, 3)
        self.add("pay first", 5, "pay", {"state": "paid"}, order=FIRST, key="p5", extras=[["Tax", 40]])
        self.place("unpaid", 6, UNPAID, 1)
        self.add("extras", 21, "extras", order=UNPAID, extras=[["Delivery", 490]])
        self.add("exchange", 22, "exchange", {"order": EXCHANGED, "refunded_now": 50}, order=FIRST, holder=FIRST,
                 held=[["A", 3]], user="friend", lines=[["kit", 1]], restock=True)
        kit = {"user_id": "friend", "lines": [{"sku": "kit", "quantity": 1}], "paid_with": FIRST}
        self.first = order(FIRST, "paid", 3, refunded_amount=50, extras=[{"label": "Tax", "amount": 40}])
        self.unpaid = order(UNPAID, "pending_payment", 1, extras=[{"label": "Delivery", "amount": 490}])
        self.repeated = order(order_id(500), "paid", 1, **kit)
        self.rows["exchange"] = {"kind": "exchange", "id": EXCHANGED, "amount": 50, "order": dict(kit), "command": "exchange"}
        self.settled["orders"] += [self.first, self.unpaid, self.repeated]
        self.final["orders"][:0] = [self.first, self.unpaid, self.repeated]
        self.final["parts"] = {"kit": [["A", 2]]}
        self.final["events"] += [event("order.updated", 21, UNPAID, "pending_payment", 1),
                                 event("order.exchanged", 22, FIRST, "paid", 3),
                                 event("order.partially_refunded", 22, FIRST, "paid", 3),
                                 event("order.exchange_placed", 22, EXCHANGED, "paid", 1, **kit)]
        self.sell_later(9)

    def sell_kits_later(self, kits):
        self.final["orders"][-1]["lines"] = [{"sku": "kit", "quantity": kits}]


EXCHANGE_CORRUPTIONS = [
    ("losses", "call 5 ", lambda r: r.first.pop("extras")),
    ("losses", "call 21 ", lambda r: r.unpaid["extras"][0].update(amount=390)),
    ("losses", "call 22 ", lambda r: r.rows.pop("exchange")),
    ("losses", "call 22 ", lambda r: r.settled["orders"].remove(r.repeated)),
    ("losses", "call 22 ", lambda r: r.repeated.update(user_id=f"of-{FIRST}")),
    ("losses", "call 22 ", lambda r: r.first.update(refunded_amount=100)),
    ("stock", "19 of 18", lambda r: r.sell_later(10)),
    ("stock", "after 17 of 18", lambda r: r.sell_later(8)),
    ("stock", "19 of 18", lambda r: r.sell_kits_later(5)),
    ("stock", "18 of 15", lambda r: r.calls["exchange"][0].update(restock=False)),
]


class Checkers(unittest.TestCase):
    def test_a_correct_run_passes(self):
        verdict = Run().verdict()
        self.assertTrue(verdict.ok, verdict.as_dict())
        self.assertIn("3 in the backup, 10 only in PostgreSQL, 1 in neither", str(verdict.as_dict()))

    def test_a_delivery_without_an_answer_may_have_happened(self):
        for units, ok in ((7, False), (8, True), (10, True), (11, False)):
            run = Run()
            run.add("in doubt", 40, "adjust", {"status": "unknown"}, sku="A", delta=2, key="third")
            run.sell_later(units)
            self.assertIs(run.verdict().ok, ok, units)

    def test_a_correct_run_with_an_exchange_passes(self):
        verdict = ExchangeRun().verdict()
        self.assertTrue(verdict.ok, verdict.as_dict())

    def test_an_exchange_without_a_command_is_listed_with_its_difference(self):
        for amount, ok in ((50, True), (None, False)):
            run = ExchangeRun()
            run.rows["exchange"].update(command=None, amount=amount)
            run.settled["orders"].remove(run.repeated)
            run.first["refunded_amount"] = 0
            self.assertIs(run.verdict().ok, ok, amount)

    def test_half_of_an_exchange_may_keep_its_new_units_off_sale(self):
        for units, ok in ((5, False), (6, True), (9, True), (10, False)):
            run = ExchangeRun()
            del run.final["events"][-3:-1]
            run.settled["orders"].remove(run.repeated)
            run.sell_later(units)
            self.assertIs(run.verdict().ok, ok, units)

    def test_corruptions_are_found(self):
        cases = [*((Run, *case) for case in CORRUPTIONS), *((ExchangeRun, *case) for case in EXCHANGE_CORRUPTIONS)]
        for number, (make, checker, message, corrupt) in enumerate(cases):
            with self.subTest(number=number, message=message):
                run = make()
                corrupt(run)
                result, = (result for result in run.verdict().results if result.checker == checker)
                self.assertIn(message, "\n".join(result.problems))

    def test_an_unfinished_record_is_not_archived(self):
        def record(kind, index):
            return struct.pack("<IIQ16x", kind, 3, index) + b"abc"
        with tempfile.TemporaryDirectory() as folder:
            for tail in (b"", record(1, 9)[:-1], record(1, 9)[:20], record(0x21444e45, 9)):
                pathlib.Path(folder, "log-7.log").write_bytes(bytes(40) + record(1, 7) + record(2, 8) + tail)
                self.assertEqual(drill.last_archived_index(pathlib.Path(folder)), 8)


if __name__ == "__main__":
    unittest.main()
