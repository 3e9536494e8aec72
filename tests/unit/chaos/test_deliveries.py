#!/usr/bin/env python3
"""The account of what a webhook got must see what is missing, forged or out of order."""
import base64
import hmac
import json
import pathlib
import sys
import time
import unittest

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[3] / "tools" / name) for name in ("chaos", "local")]
import deliveries  # noqa: E402


class Deliveries(unittest.TestCase):
    def setUp(self) -> None:
        self.account = deliveries.Account("mine")
        self.account.key = b"k" * 24

    def come(self, kind: str, sale: str, order: str, sequence: int, forged: bool = False) -> None:
        """One event as a relay would send it. forged: its body is not what was signed."""
        name, now = f"event-{sequence}", str(int(time.time()))
        body = json.dumps({"order": order, "sale": sale, "sequence": sequence}).encode()
        signature = hmac.digest(self.account.key, f"{name}.{now}.".encode() + body, "sha256")
        self.account.note({"ce-type": kind, "ce-id": name, "webhook-id": name, "webhook-timestamp": now,
                           "webhook-signature": "v1," + base64.b64encode(signature).decode()}, body + b" " * forged, 200)

    def test_each_event_counts_once(self) -> None:
        self.come("placed", "mine", "A", 1)
        self.come("placed", "mine", "B", 2)
        self.come("placed", "other", "C", 3)
        self.come("paid", "mine", "A", 4)
        self.come("placed", "mine", "A", 1)  # a relay that was killed begins again before
        self.come("paid", "mine", "A", 4)
        a = self.account
        self.assertEqual((a.arrived, a.repeated, a.out_of_order, a.badly_signed), ({"placed": 2, "paid": 1}, 2, 0, 0))

    def test_a_later_event_first(self) -> None:
        self.come("paid", "mine", "A", 4)
        self.come("placed", "mine", "B", 2)
        self.come("placed", "mine", "A", 1)
        self.come("placed", "mine", "A", 1)
        self.assertEqual((self.account.arrived.total(), self.account.repeated, self.account.out_of_order), (3, 1, 1))

    def test_what_is_no_event(self) -> None:
        self.come("placed", "mine", "A", 1, forged=True)
        self.account.note({}, b"{}", 200)
        self.account.note({}, b"?", 200)
        self.assertEqual((self.account.badly_signed, self.account.unreadable), (1, 2))


if __name__ == "__main__":
    unittest.main(verbosity=2)
