#!/usr/bin/env python3
"""The checkers pass a real run with extras, payments under way, exchanges, disputes and kits. Each corruption of it fails
the expected checker for the expected reason."""
import gzip
import json
import pathlib
import sys
import unittest
import unittest.mock

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE), str(HERE.parents[2] / "tools/chaos"), str(HERE.parents[2] / "tools/local")]

import check  # noqa: E402
import corruptions  # noqa: E402
import history  # noqa: E402
from check import porcupine, witness  # noqa: E402
from check.effects import KEYLESS  # noqa: E402
from check.model import content  # noqa: E402
from check.totals import is_failed_refund  # noqa: E402

witness.BACK_STEPS_MAX = 200  # a wrong history is given up sooner; the correct one must pass with it too
LINES = [json.loads(text) for text in gzip.decompress((HERE / "recorded/shop-history.jsonl.gz").read_bytes()).splitlines()]
FINAL = json.loads(gzip.decompress((HERE / "recorded/shop-final.json.gz").read_bytes()))


class Run(corruptions.Run):
    """Each method returns the first item that fits."""

    def __init__(self):
        super().__init__(LINES, FINAL, {"nodes": 3})

    def pair(self, op, where=lambda call, ret: True, **said):
        alone = corruptions.keyless(self)
        return next(pair for pair in self.find(op, **said) if (op == "read_sku" or alone(*pair)) and where(*pair))

    def answer(self, *args, **said):
        return self.pair(*args, **said)[1]

    def question(self):
        return next(iter(self.find("refund", code="AMBIGUOUS_REQUEST")))

    def order(self, where):
        return next(order for order in self.final["orders"].values() if where(order))

    def event(self, type_, where=lambda payload: True):
        return next(e for e in self.sql["outbox"] if e["type"] == type_ and where(e["payload"]))

    def row(self, column, table="orders"):
        return next(row for row in self.sql[table] if row.get(column))

    def case(self):
        return check.Case(history.parse(self.lines), self.final, self.run)

    def result(self, checker):
        return check.check_case(self.case(), [checker]).results[0]


def add(record, name, number=1):
    record[name] += number


def stock(ret):
    return next(iter(ret["stock"].values()))


def has_kit(call, ret):
    return call["lines"][0][0] == "set"


def is_won(call, ret):
    return call["total"] == 0


def as_buyer(run, call, _):
    call["buyer"] = run.final["orders"][call["order"]]["user_id"]


def first_of_exchange(order):
    return order["status"] == "paid" and "replaced_by" in order and "paid_with" not in order


def middle_of_exchange(order):
    return "replaced_by" in order and "paid_with" in order


def has_extras(order):
    return "extras" in order and "paid_with" not in order and order["status"] == "paid"


def restores_units(payload):
    return payload["lines"][0]["refunded_now"] < 0


def expire_while_held(run):
    """The order expires at its own deadline, although a payment is under way."""
    call, ret = run.pair("progress", state="expired")
    failure = run.event("order.expired", lambda p: p["order"] == call["order"])
    run.drop(call["id"])
    run.sql["outbox"].remove(run.event("order.updated", lambda p: p["sequence"] == failure["sequence"] - 1))


ANSWER, END = "the model answers", "and the model differ"
# The checker, a part of its message, and the corruption.
CORRUPTIONS = [
    ("witness", ANSWER, lambda r: add(r.answer("place", lambda c, _: "extras" in c, code="OK"), "amount")),
    ("witness", ANSWER, lambda r: add(stock(r.answer("place", has_kit, code="OK")), 0)),
    ("witness", ANSWER, lambda r: add(r.answer("place", has_kit, code="SOLD_OUT"), "available")),
    ("witness", ANSWER, lambda r: add(r.answer("read_sku", lambda c, _: c["sku"] == "child"), "received")),
    ("witness", ANSWER, lambda r: add(r.answer("extras", code="OK"), "amount")),
    ("witness", ANSWER, lambda r: r.answer("extras", code="EXTRAS_FINAL").update(code="OK", status="ok", state="paid")),
    ("witness", ANSWER, lambda r: add(r.pair("pay", lambda c, _: "extras" in c, code="OK")[0], "amount", 2)),
    ("witness", ANSWER, lambda r: add(r.answer("progress", state="pending_payment"), "pay_by_ms")),
    ("witness", ANSWER, lambda r: r.answer("progress", state="expired").update(state="pending_payment")),
    ("witness", "should have expired here", expire_while_held),
    ("witness", ANSWER, lambda r: add(stock(r.answer("exchange", state="paid")), 2)),
    ("witness", ANSWER, lambda r: add(r.answer("exchange", lambda _, a: a.get("refunded_now")), "refunded_now")),
    ("witness", ANSWER, lambda r: add(r.answer("exchange", state="pending_payment"), "pay_by_ms")),
    ("witness", ANSWER, lambda r: r.pair("exchange", lambda c, _: "buyer" not in c, code="PRICE_DIFFERS")[0].update(waive=True)),
    ("witness", ANSWER, lambda r: as_buyer(r, *r.pair("exchange", lambda c, a: a.get("refunded_now") and "user" not in c))),
    ("witness", ANSWER, lambda r: r.pair("exchange", state="paid")[0].update(buyer="a stranger")),
    ("witness", ANSWER, lambda r: r.answer("exchange", code="SOLD_OUT").update(code="ORDER_NOT_EXCHANGEABLE")),
    ("witness", ANSWER, lambda r: add(r.answer("refund", state="paid"), "refunded_now")),
    ("witness", ANSWER, lambda r: add(r.answer("dispute", state="refunded"), "refunded", -1)),
    ("witness", ANSWER, lambda r: add(stock(r.answer("dispute", is_won)), 2, -1)),
    ("witness", ANSWER, lambda r: r.question()[0].update(amount=0)),
    ("witness", ANSWER, lambda r: add(r.question()[1], "unassigned_amount")),
    ("witness", "is listed as owed", lambda r: r.sql["payments"].remove(next(filter(is_failed_refund, r.sql["payments"])))),
    ("witness", END, lambda r: r.order(has_extras)["extras"][0].update(label="Tax")),
    ("witness", END, lambda r: add(r.order(first_of_exchange), "refunded_amount")),
    ("witness", END, lambda r: r.order(first_of_exchange)["lines"][0].update(refunded=0)),
    ("witness", END, lambda r: r.order(has_extras).update(payment_pending=True)),
    ("witness", "in the end set has", lambda r: add(r.final["skus"]["set"], "received")),
    ("invariants", "its parts allow", lambda r: add(r.final["skus"]["adult"], "available")),
    ("invariants", "its orders say", lambda r: r.final["skus"]["set"]["parts"][1].update(quantity=1)),
    ("invariants", "do not add up", lambda r: add(r.order(has_extras)["extras"][0], "amount")),
    ("invariants", "do not add up", lambda r: add(r.order(has_extras), "goods_amount")),
    ("invariants", "has refunded", lambda r: r.order(has_extras).update(refunded_amount=10**9)),
    ("invariants", "accepted another amount", lambda r: add(r.pair("pay", code="OK")[0], "amount")),
    ("invariants", "does not name the newest", lambda r: r.order(first_of_exchange).pop("replaced_by")),
    ("invariants", "do not name each other", lambda r: r.order(middle_of_exchange).pop("replaced_by")),
    ("invariants", "still has units", lambda r: r.order(middle_of_exchange)["lines"][0].update(refunded=0)),
    ("invariants", "and costs 1", lambda r: add(r.order(middle_of_exchange), "amount")),
    ("acknowledged", "is lost", lambda r: r.final["orders"].pop(r.answer("exchange", state="paid")["order"])),
    ("acknowledged", "never acknowledged", lambda r: r.drop(r.answer("exchange", state="paid")["id"])),
    ("acknowledged", "differs from its acknowledgement", lambda r: r.order(middle_of_exchange).update(user_id="nobody")),
    ("acknowledged", "differs from its acknowledgement", lambda r: r.order(middle_of_exchange).pop("paid_with")),
    ("acknowledged", "costs", lambda r: add(r.final["orders"][r.pair("extras", code="OK")[0]["order"]], "amount")),
    ("acknowledged", "is expired in the end",
     lambda r: r.final["orders"][r.pair("exchange", state="pending_payment")[0]["order"]].update(status="expired")),
    ("postgres", "'extras'", lambda r: r.row("extras").update(extras=None)),
    ("postgres", "'paid_with'", lambda r: add(r.row("paid_with"), "paid_with")),
    ("postgres", "'replaced_by'", lambda r: r.row("replaced_by").update(replaced_by=None)),
    ("postgres", "'payment_pending'", lambda r: r.row("extras").update(payment_pending=True)),
    ("postgres", "'refunded_amount'", lambda r: add(r.row("refunded_amount"), "refunded_amount")),
    ("postgres", "'left'", lambda r: r.row("refunded", "order_lines").update(refunded=0)),
    ("outbox", "order.paid of", lambda r: r.event("order.exchange_placed").update(type="order.paid")),
    ("outbox", "no event ('order.exchanged'", lambda r: r.event("order.exchanged").update(type="order.updated")),
    ("outbox", "no event ('order.partially_refunded'",
     lambda r: r.event("order.partially_refunded", lambda p: p.get("reason") == "exchange").update(type="order.updated")),
    ("outbox", "no response explains", lambda r: r.drop(r.answer("extras", code="OK")["id"])),
    ("outbox", "no response explains", lambda r: r.drop(r.answer("progress", state="expired")["id"])),
    ("outbox", "no response explains", lambda r: r.drop(r.answer("dispute", is_won)["id"])),
    ("outbox", "do not add up", lambda r: add(r.event("order.updated", lambda p: "extras" in p)["payload"], "amount")),
    ("outbox", "'refunded_amount'", lambda r: add(r.event("order.partially_refunded")["payload"], "refunded_now")),
    ("outbox", "'left'", lambda r: r.event("order.partially_refunded", restores_units)["payload"]["lines"][0].update(
        refunded_now=0)),
    ("outbox", "the adjustments and the events make", lambda r: add(r.final["skus"]["saucer"], "received")),
    ("outbox", "the adjustments and the events make",
     lambda r: [e["payload"].update(restocked=True) for e in r.sql["outbox"] if e["type"] == "order.exchanged"]),
]


class Checkers(unittest.TestCase):
    def test_the_recorded_run_passes(self):
        verdict = check.check_case(Run().case())
        self.assertTrue(verdict.ok, verdict.as_dict())

    def test_corruptions_are_found(self):
        for number, (checker, message, corrupt) in enumerate(CORRUPTIONS):
            with self.subTest(number=number, checker=checker, message=message):
                run = Run()
                corrupt(run)
                self.assertIn(message, "\n".join(run.result(checker).problems))

    def test_an_event_without_a_key_may_take_effect_before_its_answer(self):
        """Two reports of the same thing become one call, which has the answer of the second."""
        run, first, merged = Run(), {}, 0
        for call, _ in list(run.find(KEYLESS)):
            earlier = first.setdefault(content(call), call)
            if earlier is not call and run.rets[earlier["id"]] in run.lines:
                run.drop(earlier["id"])
                call["t"] = earlier["t"]
                merged += 1
        self.assertGreater(merged, 1)
        for checker in ("witness", "outbox"):
            self.assertEqual([], run.result(checker).problems)

    @unittest.mock.patch.object(witness, "BACK_STEPS_MAX", 5000)
    def test_a_call_in_doubt_may_have_happened(self):
        """Only an expiry much later may show in which batch it happened."""
        for op in ("extras", "progress", "dispute"):
            run = Run()
            sent = [content(call) for call, _ in run.find(op)]  # a client repeats only what was answered
            ret = run.answer(op, lambda call, _: sent.count(content(call)) == 1, code="OK")
            ret.update(status="unknown", code="TimeoutError")
            for checker in ("witness", "invariants", "acknowledged", "postgres", "outbox"):
                with self.subTest(op=op, checker=checker):
                    self.assertEqual([], run.result(checker).problems)

    def test_an_interrupted_run_has_no_verdict(self):
        run = Run()
        run.final = None
        result = run.result("witness")
        self.assertEqual((None, []), (result.ok, result.problems))

    def test_the_export_leaves_out_the_sale_with_kits(self):
        calls = [e["input"] for e in porcupine.events_of(Run().case()) if e["kind"] == "call"]
        self.assertEqual({"sku-0", "sku-1"}, {sku for call in calls for sku, _ in call.get("lines", ())})
        self.assertEqual({"short", "short-refund"}, {FINAL["orders"][c["order"]]["sale_id"] for c in calls if "order" in c})


if __name__ == "__main__":
    unittest.main()
