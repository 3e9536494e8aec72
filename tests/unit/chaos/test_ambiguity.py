#!/usr/bin/env python3
"""The witness passes correct histories in which its first guess about a batch is wrong."""
import itertools
import pathlib
import sys
import unittest
import unittest.mock

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE), str(HERE.parents[2] / "tools/chaos"), str(HERE.parents[2] / "tools/local")]

import check  # noqa: E402
import history  # noqa: E402
from check import witness  # noqa: E402
from check.model_shop import Shop  # noqa: E402
from synthetic import order_text, rfc3339  # noqa: E402

PRICES = {"ticket": 1000, "cup": 400}
TIMEOUT_MS = 1000
SALE = {"currency": "EUR", "opens_at": "2020", "closes_at": "2120", "payment_timeout_ms": TIMEOUT_MS,
        "offers": [{"sku": sku, "unit_price": price} for sku, price in PRICES.items()]}
TOTAL = sum(PRICES.values())


class History:
    """Runs batches in the model. It lists the calls of a batch in reverse, so the witness tries the wrong order first."""

    def __init__(self):
        self.model, self.lines, self.outbox = Shop(), [], []
        self.numbers = itertools.count()
        self.index, self.ms, self.times, self.created = 0, 0, {}, {}
        self.batch(*({"op": "sku_put", "sku": sku, "title": sku} for sku in PRICES))
        self.batch(*(adjust(sku, 9) for sku in PRICES))
        self.batch({"op": "sale_put", "sale": "shop", "definition": SALE})

    def batch(self, *calls, expires=None):
        self.index += 1
        self.ms += TIMEOUT_MS if expires else 1
        self.times[self.index] = rfc3339(self.ms)
        if expires:
            self.model.apply(self.model.expire(expires, self.index))
        answers = [self.run(call, position) for position, call in enumerate(calls)]
        for call, answer in reversed(list(zip(calls, answers, strict=True))):
            self.record({"key": f"key-{next(self.numbers)}", **call}, answer)

    def run(self, call, position):
        said = {}
        if call["op"] in ("place", "exchange"):
            said = {"order": order_text(self.index, position, 0), "created_ms": self.ms}
            self.created[said["order"]] = self.index
        answer, changes = self.model.outcomes(call, self.index, self.ms, self.ms, said)[0]
        assert answer["code"] == "OK", answer
        self.model.apply(changes)
        return {**said, **answer}

    def record(self, call, answer):
        """Without an answer, the call is in doubt."""
        number = next(self.numbers)
        returned = {"status": "ok", "index": self.index, **answer} if answer else {"status": "unknown"}
        self.lines.append({"id": number, "client": number, "ev": "call", "t": 2 * self.index, **call})
        self.lines.append({"id": number, "ev": "ret", "t": 2 * self.index + 1, **returned})

    def read(self, **call):
        self.record({**call, "consistency": "strong"}, self.model.read(call))

    def place(self):
        self.batch({"op": "place", "sale": "shop", "user": f"user-{self.index}", "lines": [[sku, 1] for sku in PRICES]})
        return order_text(self.index, 0, 0)

    def add_chargeback_event(self, order, version):
        payload = {"reason": "fraud", "status": "paid", "version": version, "occurred_at": self.times[self.index]}
        self.outbox.append({"sequence": 1, "type": "order.partially_refunded", "aggregatetype": "order", "aggregateid": order,
                            "log_index": self.index, "payload": payload})

    def final_order(self, number, order):
        names = ("status", "version", "amount", "replaces", "replaced_by", "paid_with")
        return {**{name: getattr(order, name) for name in names}, "user_id": order.user, "refunded_amount": order.refunded,
                "goods_amount": self.model.sales["shop"].price(order.items), "pay_by": rfc3339(order.pay_by or 0),
                "created_index": self.created[number], "created_at": self.times[self.created[number]],
                "changed_index": order.changed, "changed_at": self.times[order.changed],
                "extras": [{"label": label, "amount": amount} for label, amount in order.extras],
                "lines": [{"sku": sku, "quantity": n, "refunded": n - dict(order.left).get(sku, 0)} for sku, n in order.items]}

    def problems(self):
        skus = {sku: dict(zip(("available", "reserved", "sold"), self.model.figures(sku), strict=True),
                          received=self.model.units_received(sku)) for sku in PRICES}
        orders = {number: self.final_order(number, order) for number, order in self.model.orders.items()}
        final = {"skus": skus, "orders": orders, "postgres": {"outbox": self.outbox}}
        case = check.Case(history.parse(sorted(self.lines, key=lambda line: line["t"])), final)
        result = check.check_case(case, ["witness"]).results[0]
        assert not result.skipped, result.notes
        return result.problems


def adjust(sku, delta):
    return {"op": "adjust", "sku": sku, "delta": delta}


def extras(order, amount):
    return {"op": "extras", "order": order, "extras": [["Box", amount]]}


def pay(order, amount=TOTAL):
    return {"op": "pay", "order": order, "amount": amount, "currency": "EUR"}


def charge_back(order, total):
    return {"op": "dispute", "order": order, "payment": "p", "total": total, "as_of": 5, "reason": "fraud"}


def exchange(order, sku):
    return {"op": "exchange", "order": order, "lines": [[sku, 1]], "waive": False, "restock": True}


def pay_long_after_two_changes(past):
    """Each of the 15 batches in between has two commands that commute. Going back through them takes about 60 steps."""
    order = past.place()
    past.batch(extras(order, 1), extras(order, 2))
    for _ in range(15):
        past.batch(*(adjust(sku, 1) for sku in PRICES))
    past.batch(pay(order, TOTAL + 2))


class Ambiguity(unittest.TestCase):
    def setUp(self):
        self.past = History()

    def test_each_wrong_guess_has_its_own_bound(self):
        for _ in range(3):
            pay_long_after_two_changes(self.past)
        with unittest.mock.patch.object(witness, "BACK_STEPS_MAX", 100):
            self.assertEqual([], self.past.problems())

    def test_a_search_that_is_given_up_says_so(self):
        pay_long_after_two_changes(self.past)
        with unittest.mock.patch.object(witness, "BACK_STEPS_MAX", 10):
            self.assertIn("undecided after 10 steps", self.past.problems()[0])

    def test_two_changes_of_an_order_that_expires(self):
        order = self.past.place()
        self.past.batch(extras(order, 1), extras(order, 2))
        self.past.batch(expires=order)
        self.assertEqual([], self.past.problems())

    def test_a_dispute_and_an_exchange(self):
        past, order = self.past, self.past.place()
        past.batch(pay(order))
        past.batch(charge_back(order, 466), exchange(order, "ticket"))
        past.add_chargeback_event(order, version=3)
        self.assertEqual([], past.problems())

    def test_a_chargeback_that_is_answered_long_after_its_first_attempt(self):
        """The exchange has the same answer before and after it, and the retry comes too late to correct a wrong guess."""
        past, order = self.past, self.past.place()
        past.batch(pay(order))
        past.batch({"op": "refund", "order": order, "lines": [["cup", 1]], "amount": 250})
        past.batch(charge_back(order, 400), exchange(order, "cup"))
        past.add_chargeback_event(order, version=4)
        lost_answer = past.lines.pop()
        for _ in range(5):
            past.batch(adjust("cup", 1))
        past.batch(charge_back(order, 400))
        past.lines[-2:] = [{**past.lines[-1], "id": lost_answer["id"]}]
        past.batch({"op": "refund", "order": order})
        with unittest.mock.patch.object(witness, "WINDOW", 3):
            self.assertEqual([], past.problems())

    def test_the_stock_of_a_hand_over_is_checked_without_its_name(self):
        past, order = self.past, self.past.place()
        past.batch(pay(order))
        past.batch({"op": "refund", "order": order, "restock": True, "lines": [["ticket", 1]]})
        past.batch({"op": "exchange", "order": order, "user": "friend", "waive": True, "restock": False})
        call, first = past.lines[-2:]
        first["stock"] = {history.UNKNOWN_SKU: past.model.figures("cup")}
        past.batch(adjust("ticket", 3))
        past.record({name: value for name, value in call.items() if name not in ("id", "t")},
                    {name: value for name, value in first.items() if name not in ("id", "t")})
        repeated = past.lines[-1]
        repeated.update(replayed=True, reply_index=past.index)
        self.assertEqual([], past.problems())
        for answer, message in ((repeated, "stock is {'cup'"), (first, "the model answers")):
            answer["stock"] = {history.UNKNOWN_SKU: past.model.figures("ticket")}
            self.assertIn(message, past.problems()[0])

    def test_expiry_and_a_late_payment_without_an_outbox(self):
        order = self.past.place()
        self.past.batch(pay(order), expires=order)
        self.past.batch({"op": "refund", "order": order, "restock": True})
        self.assertEqual([], self.past.problems())

    def test_either_of_two_equal_calls_in_doubt_may_have_happened(self):
        for key in ("retried", "done"):
            self.past.record({**adjust("cup", 5), "key": key}, None)
        self.past.run(adjust("cup", 5), 0)
        self.past.batch(adjust("ticket", 1))
        self.past.read(op="read_sku", sku="cup")
        self.past.batch({**adjust("cup", 5), "key": "retried"})
        self.assertEqual([], self.past.problems())

    def test_many_equal_calls_in_doubt_are_tried_once(self):
        for number in range(10):
            self.past.record({**adjust("cup", 5), "key": f"lost-{number}"}, None)
        self.past.record({**adjust("ticket", 5), "key": "done"}, None)
        self.past.run(adjust("ticket", 5), 0)
        self.past.batch({"op": "sale_pause", "sale": "shop"})
        for sku in PRICES:
            self.past.read(op="read_sku", sku=sku)
        with unittest.mock.patch.object(witness, "STEPS_MAX", 2000):
            self.assertEqual([], self.past.problems())

    def test_a_wrong_guess_is_not_reported_beside_a_real_difference(self):
        changed, paid = self.past.place(), self.past.place()
        self.past.batch(extras(changed, 1), extras(changed, 2), pay(paid))
        self.past.model.orders[paid] = self.past.model.orders[paid]._replace(user="nobody")
        (problem,) = self.past.problems()
        self.assertIn(f"order {paid} and the model differ", problem)

    def test_a_call_in_doubt_may_have_been_alone_in_its_batch(self):
        order = self.past.place()
        self.past.batch(pay(order))
        self.past.lines[-1] = {name: self.past.lines[-1][name] for name in ("id", "ev", "t")} | {"status": "unknown"}
        self.past.batch(adjust("cup", 1))
        self.past.read(op="read_order", order=order)
        self.assertEqual([], self.past.problems())


if __name__ == "__main__":
    unittest.main()
