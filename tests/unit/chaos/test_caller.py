#!/usr/bin/env python3
"""What a caller of tools/chaos understands of an answer. One that it cannot read is asked for again, for ever."""
import json
import pathlib
import sys
import unittest

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[3] / "tools" / name) for name in ("chaos", "local")]

import caller  # noqa: E402

ORDER = "00000003R000E"
PAY = {"op": "pay", "order": ORDER, "amount": 440, "currency": "EUR", "key": "event"}
FIRST = {caller.INDEX: "20"}
AGAIN = {caller.INDEX: "90", "idempotency-replayed": "true", "holdfast-origin-index": "20"}


class Payments(unittest.TestCase):
    """Bodies as docs/guides/payments.md has them."""

    def judge(self, headers: dict[str, str], **body: object) -> caller.Attempt:
        return caller.Caller(None, {}).judge(PAY, 200, headers, json.dumps(body).encode())

    def test_paid(self) -> None:
        for state in ("paid", "refund_due"):
            a = self.judge(FIRST, outcome=state, order_id=ORDER, status=state)
            self.assertEqual((a.kind, a.code, a.fields), (caller.OK, "OK", {"index": 20, "state": state}))

    def test_refunded_before_the_event_was_repeated(self) -> None:
        a = self.judge(AGAIN, outcome="ignored", reason="RETURNED", detail="The money was returned already.")
        self.assertEqual((a.kind, a.code), (caller.OK, "OK"))
        self.assertEqual(a.fields, {"index": 20, "reply_index": 90, "replayed": True, "state": "refund_due"})

    def test_refused(self) -> None:
        a = self.judge(FIRST, outcome="rejected", reason="AMOUNT_MISMATCH", order_id=ORDER, status="pending_payment",
                       order_amount=441, order_currency="EUR")
        self.assertEqual((a.kind, a.code, a.fields), (caller.REFUSED, "AMOUNT_MISMATCH", {"index": 20, "amount": 441}))
        a = self.judge(FIRST, outcome="rejected", reason="ORDER_NOT_PAYABLE", order_id=ORDER, status="cancelled")
        self.assertEqual((a.kind, a.code, a.fields),
                         (caller.REFUSED, "ORDER_NOT_PAYABLE", {"index": 20, "order_status": "cancelled"}))
        a = self.judge(FIRST, outcome="unmatched", reason="NOT_FOUND")
        self.assertEqual((a.kind, a.code, a.fields), (caller.REFUSED, "NOT_FOUND", {"index": 20, "subject": "order"}))

    def test_an_answer_that_says_nothing_is_in_doubt(self) -> None:
        self.assertEqual(self.judge(FIRST, outcome="ignored", reason="NO_PAYMENT").kind, caller.DOUBT)


class HandOvers(unittest.TestCase):
    def test_the_stock_may_be_that_of_any_order_line(self) -> None:
        call = {"op": "exchange", "order": ORDER, "user": "friend", "key": "gift"}
        body = {"order_id": "00000004R000E", "status": "paid", "amount": 0, "paid_with": ORDER, "refunded_now": 0}
        headers = {**FIRST, "holdfast-stock": "5/2/13"}
        a = caller.Caller(None, {ORDER: "ticket"}).judge(call, 201, headers, json.dumps(body).encode())
        self.assertEqual((a.kind, a.fields["stock"]), (caller.OK, {caller.UNKNOWN_SKU: [5, 2, 13]}))


if __name__ == "__main__":
    unittest.main()
