"""A shop that takes returns, and books some of them a second time. workload.py runs it.

Buyers confirm carts of a catalogue sale, and half of them return the goods a little later. Any return may be booked again
under a new idempotency key, as when a second clerk finds the parcel's slip. holdfast must refuse that: check/returns.py.
"""
import collections
import random
import threading
import time
from collections.abc import Callable
from typing import Any, Optional

from caller import OK, Attempt
from workloads import carts

RETURN_AFTER_S = 3.0
RETURN_SHARE = 0.5
CURRENCY = "EUR"

Call = tuple[str, dict[str, Any], Optional[Callable[[Attempt], None]]]  # the operation, its fields, and what learns the answer


class Returns:
    """What all clients know of the orders. Each method with a result gives a client's next call."""

    def __init__(self, skus: list[str]) -> None:
        self.skus = skus
        self.lock = threading.Lock()
        self.unpaid: collections.deque[dict[str, Any]] = collections.deque()
        self.parcels: collections.deque[tuple[float, str]] = collections.deque()  # when each arrives, and its order
        self.returned: list[str] = []

    def buy(self, chance: random.Random) -> Call:
        """Confirms a cart, or else reserves one."""
        def placed(answer: Attempt) -> None:
            if answer.kind == OK:
                self.unpaid.append({"order": answer.fields["order"], "amount": answer.fields["amount"], "currency": CURRENCY})

        def paid(answer: Attempt) -> None:
            if answer.kind == OK and answer.fields["state"] == "paid" and chance.random() < RETURN_SHARE:
                self.parcels.append((time.monotonic() + RETURN_AFTER_S, payment["order"]))
        with self.lock:
            if self.unpaid:
                payment = self.unpaid.popleft()
                return "pay", payment, paid
        sku = chance.choice(self.skus)
        return "place", {"sale": carts.SALE, "user": "guest", "lines": [[sku, 1]], "prices": {sku: 100}}, placed

    def book_return(self, chance: random.Random) -> Call:
        """Books a parcel that has arrived, or else an earlier one again, mostly an old one."""
        with self.lock:
            if self.parcels and self.parcels[0][0] <= time.monotonic():
                order = self.parcels.popleft()[1]
                self.returned.append(order)
            elif self.returned:
                order = self.returned[int(len(self.returned) * chance.random() ** 2)]
            else:
                order = None
        if order is None:
            return self.buy(chance)
        return "refund", {"order": order, "restock": True}, None
