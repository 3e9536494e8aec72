#!/usr/bin/env python3
"""The checkers expect the right versions, amounts and refusals of exchanges and refunds."""
import pathlib
import sys
import unittest

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE), str(HERE.parents[2] / "tools/chaos"), str(HERE.parents[2] / "tools/local")]

from check.model_shop import Shop  # noqa: E402
from test_shop import Run  # noqa: E402

PRICES = {"ticket": 800, "pass": 800, "cup": 400, "saucer": 400, "pair": 800, "kit": 800}
PARTS = {"pair": [["cup", 2]], "kit": [["cup", 1], ["saucer", 1]]}
DELIVERY, VOUCHER = ["Delivery", 300], ["Voucher", -100]


class Purchase:
    """One order in the model."""

    def __init__(self, lines, extras=()):
        self.model = Shop()
        for sku in PRICES.keys() - PARTS.keys():
            self.call("sku_put", sku=sku)
            self.call("adjust", sku=sku, delta=9)
        for sku, parts in PARTS.items():
            self.call("sku_put", sku=sku, parts=parts)
        offers = [{"sku": sku, "unit_price": price} for sku, price in PRICES.items()]
        self.call("sale_put", sale="shop", definition={"currency": "EUR", "opens_at": "2020", "closes_at": "2120",
                                                       "offers": offers})
        self.order = self.call("place", sale="shop", user="ann", lines=list(lines.items()))["order"]
        self.amount = self.call("extras", order=self.order, extras=extras)["amount"]

    def call(self, op, **fields):
        said = {"order": f"order-{len(self.model.orders)}", "refunded": None}
        (answer, changes), = self.model.outcomes({"op": op, **fields}, 1, 0, 0, said)
        self.model.apply(changes)
        return answer

    def pay(self, charged_back=0):
        self.call("pay", order=self.order, amount=self.amount, currency="EUR")
        self.call("dispute", order=self.order, payment="p", total=charged_back, as_of=1)
        return self

    def exchange(self, lines, **who):
        """Returns the difference of a refusal, or the code."""
        answer = self.call("exchange", order=self.order, lines=list(lines.items()), waive=False, restock=True, **who)
        self.order = answer.get("order", self.order)
        return answer.get("difference", answer["code"])

    def refund(self, lines, **amount):
        return self.call("refund", order=self.order, lines=list(lines.items()), **amount)

    def version(self):
        return self.model.read({"op": "read_order", "order": self.order})["version"]


class Money(unittest.TestCase):
    def expect(self, expected, old, new, extras=(), charged_back=0):
        """Staff may make each of these exchanges."""
        def exchange(**who):
            return Purchase(old, extras).pay(charged_back).exchange(new, **who)
        self.assertEqual([expected, "OK"], [exchange(buyer="ann"), exchange()])

    def test_the_full_price_buys_more_units(self):
        self.expect("OK", {"ticket": 1}, {"cup": 2})

    def test_a_discount_buys_neither_more_units_nor_a_larger_pack(self):
        self.expect(100, {"ticket": 1}, {"cup": 2}, [DELIVERY, VOUCHER])
        self.expect(100, {"ticket": 1}, {"pair": 1}, [VOUCHER])

    def test_a_discount_moves_to_as_many_units(self):
        self.expect("OK", {"ticket": 1}, {"pass": 1}, [VOUCHER])
        self.expect("OK", {"ticket": 1}, {"kit": 1}, [VOUCHER])
        self.expect("OK", {"pair": 1}, {"cup": 2}, [VOUCHER])

    def test_returned_money_may_have_been_for_the_units_and_not_for_the_charges(self):
        self.expect(300, {"ticket": 1}, {"cup": 2}, [DELIVERY], charged_back=300)

    def test_an_order_line_that_stays_keeps_its_money(self):
        self.expect(200, {"ticket": 1, "pass": 1}, {"cup": 2, "pass": 1}, charged_back=200)
        self.expect(800, {"ticket": 1, "pass": 1}, {"cup": 2, "pass": 1}, charged_back=1000)

    def test_the_money_is_that_of_the_first_order(self):
        purchase = Purchase({"ticket": 1}, [VOUCHER]).pay()
        self.assertEqual(["OK", 100], [purchase.exchange(lines, buyer="ann") for lines in ({"pass": 1}, {"cup": 2})])


class Refunds(unittest.TestCase):
    def test_a_hand_over_of_fewer_units_must_state_restock(self):
        purchase = Purchase({"cup": 2}).pay()
        hand_over = {"order": purchase.order, "lines": [["cup", 1]], "user": "bob", "waive": False}
        self.assertEqual({"code": "AMBIGUOUS_REQUEST", "field": "restock"}, purchase.call("exchange", **hand_over))
        self.assertEqual(400, purchase.call("exchange", **hand_over, restock=True)["refunded_now"])

    def test_a_unit_needs_an_amount_after_money_went_back_without_units(self):
        purchase = Purchase({"cup": 2}).pay(charged_back=400)
        self.assertEqual({"code": "AMBIGUOUS_REQUEST", "field": "amount", "amount": 400, "unassigned_amount": 400},
                         purchase.refund({"cup": 1}))
        self.assertEqual([400, 800], [purchase.refund({"cup": 1}, **more)["refunded"] for more in ({"amount": 0}, {})])

    def test_a_fee_stays_kept(self):
        purchase = Purchase({"cup": 2}).pay()
        self.assertEqual([250, 650], [purchase.refund({"cup": 1}, **more)["refunded"] for more in ({"amount": 250}, {})])

    def test_a_failed_refund_stays_owed(self):
        purchase = Purchase({"cup": 1}).pay()
        purchase.refund({"cup": 1})
        purchase.call("dispute", order=purchase.order, payment="p", total=400, as_of=2)
        answer = purchase.call("dispute", order=purchase.order, payment="p", total=0, as_of=3)
        self.assertEqual(("refunded", 400, {"p": 400}), (answer["state"], answer["refunded"], purchase.model.debts))


class Versions(unittest.TestCase):
    def test_a_replacement_continues_the_version(self):
        """The second replacement has another price, so it loses the voucher."""
        purchase = Purchase({"ticket": 1}, [DELIVERY, VOUCHER])
        for sku, version in (("pass", 2), ("cup", 3), ("ticket", 3)):
            self.assertEqual(("OK", version), (purchase.exchange({sku: 1}), purchase.version()))

    def test_the_exchange_of_a_paid_order_begins_at_one(self):
        purchase = Purchase({"ticket": 1}).pay()
        self.assertEqual(("OK", 1), (purchase.exchange({"pass": 1}), purchase.version()))

    def test_a_replacement_that_begins_at_one_is_detected(self):
        run = Run()
        restart_versions(run)
        for checker in ("outbox", "witness"):
            with self.subTest(checker=checker):
                self.assertIn("version", "\n".join(run.result(checker).problems))


def restart_versions(run):
    """Lets the versions of each replacement begin at 1, in its events, its reads and its final state."""
    orders, offsets = run.final["orders"], {}
    for event in sorted(run.sql["outbox"], key=lambda e: e["sequence"]):
        number, payload = event["aggregateid"], event["payload"]
        if event["type"] == "order.placed" and "replaces" in payload:
            offsets[number] = 1 - payload["version"]
            orders[number]["version"] += offsets[number]
        if event["aggregatetype"] == "order":
            payload["version"] += offsets.get(number, 0)
    for call, answer in run.find("read_order", code="OK"):
        answer["version"] += offsets.get(call["order"], 0)
    run.final["deliveries"] = None


if __name__ == "__main__":
    unittest.main()
