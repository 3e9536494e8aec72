"""The calls of a shop: extras, payments under way, exchanges, disputes, and SKUs made of parts.

All clients act on the newest orders of one sale, whose stock is scarce. So extras change while the payment arrives, exchanges
of staff and of buyers compete for the last unit or meet a chargeback, and a kit competes with its own part. workload.py sends
and records the calls.

The shop omits optional fields at random, and states one when holdfast asks for it. It records no shipments, so it omits `restock`
only where the default is what it means. shipments.py has the shop that ships.

Three rules keep every history decidable:

- No order returns to an earlier total, and wrong payments are odd. A rejected payment that fits later would be accepted when
  it is repeated, and one key would have two answers. For the same reason only paid orders are handed over.
- Only one client reports the progress or the disputes of a payment. These events have no idempotency key, so only the outbox
  tells which attempt took effect (check/effects.py). Without PostgreSQL they are not sent.
- Every order line has the sale's price. A waiver beside an order line that stays would lower the
  prices of the others, so such an exchange waives nothing.
"""
from __future__ import annotations

import collections
import contextlib
import dataclasses
import itertools
import random
import threading
import time
from collections.abc import Callable
from typing import Any

SALE = "shop"
CURRENCY = "EUR"
UNITS = {"cup": 12, "saucer": 24, "seat": 16}
PARTS = {"set": [["cup", 1], ["saucer", 2]], "adult": [["seat", 1]], "child": [["seat", 1]]}
PRICES = {"cup": 400, "saucer": 400, "set": 1000, "adult": 1000, "child": 600}
SAME_PRICE = {"cup": "saucer", "saucer": "cup", "set": "adult", "adult": "set"}
WEIGHTS = {"place": 8, "extras": 3, "pay": 8, "progress": 3, "exchange": 6, "own_exchange": 3, "dispute": 4, "refund": 3,
           "deliver": 2, "read": 1}
REPORTS = ("progress", "dispute")
FEE = 150
RECENT = 12  # orders that the clients compete for
FIRST_AS_OF = 1_700_000_000

Call = tuple[str, dict[str, Any]]


@dataclasses.dataclass
class Order:
    """What the shop has heard of an order. It may be out of date."""
    id: str
    user: str
    lines: list[list[Any]]
    amount: int
    has_reporter: bool = False  # a client reports the progress or the disputes of its payment
    payment: str = ""

    @property
    def goods(self) -> int:
        return sum(PRICES[sku] * quantity for sku, quantity in self.lines)


class Shop:
    """What all clients share."""

    def __init__(self, reports: bool, longest_ms: int) -> None:
        """longest_ms: how long a payment under way holds an order. Otherwise it is held for half as long."""
        self.longest_ms = max(longest_ms, 1000)  # the shortest that a sale accepts
        self.timeout_ms = self.longest_ms // 2
        self.weights = {name: weight for name, weight in WEIGHTS.items() if reports or name not in REPORTS}
        self.lock = threading.Lock()
        self.numbers = itertools.count(1)
        self.orders: dict[str, Order] = {}
        self.unpaid: collections.deque[Order] = collections.deque(maxlen=RECENT)
        self.paid: collections.deque[Order] = collections.deque(maxlen=RECENT)

    def prepare(self, must: Callable[..., object], sale: dict[str, Any]) -> None:
        for sku, units in UNITS.items():
            must("sku_put", sku=sku, title=sku)
            must("adjust", sku=sku, delta=units)
        for sku, parts in PARTS.items():
            must("sku_put", sku=sku, title=sku, parts=parts)
        must("sale_put", sale=SALE, definition={
            **sale, "title": SALE, "payment_timeout_ms": self.timeout_ms, "pending_payment_timeout_ms": self.longest_ms,
            "buyer_exchange_until": sale["closes_at"],
            "offers": [{"sku": sku, "unit_price": price} for sku, price in PRICES.items()]})


class Clerk:
    """Chooses the calls of one client."""

    def __init__(self, shop: Shop, chance: random.Random, user: Callable[[], str]) -> None:
        self.shop, self.chance, self.user = shop, chance, user
        self.later: dict[str, collections.deque[Call]] = {op: collections.deque(maxlen=RECENT) for op in WEIGHTS}
        self.overdue: collections.deque[tuple[float, Call]] = collections.deque()  # failures after the order's own deadline

    def next_call(self) -> Call:
        if self.overdue and self.overdue[0][0] < time.monotonic():
            return self.overdue.popleft()[1]
        name, = self.chance.choices(list(self.shop.weights), list(self.shop.weights.values()))
        if self.later.get(name) and self.chance.random() < 0.6:
            return self.later[name].popleft()
        call: Call | None = getattr(self, name)()
        return call or self.place()

    def learn(self, call: dict[str, Any], said: dict[str, Any]) -> None:
        """Takes note of a success."""
        shop, op = self.shop, call["op"]
        with shop.lock:
            order = shop.orders.get(call.get("order", ""))
            if (call.get("sale") == SALE and op == "place" or op == "exchange") and said["order"] not in shop.orders:
                lines = call.get("lines") or shop.orders[call["order"]].lines
                user = call.get("user") or shop.orders[call["order"]].user
                shop.orders[said["order"]] = order = Order(said["order"], user, lines, said["amount"])
                (shop.paid if said["state"] == "paid" else shop.unpaid).append(order)
            elif order and op == "extras":
                order.amount = said["amount"]
            elif order and op == "pay" and said["state"] == "paid" and not order.payment:
                shop.paid.append(Order(order.id, order.user, order.lines, call["amount"], payment=call["key"]))
                order.payment = call["key"]

    def clarify(self, question: dict[str, Any]) -> dict[str, Any]:
        """Returns the field that an AMBIGUOUS_REQUEST asks for. Whether the shop may be asked is for the witness to say."""
        if question["field"] == "restock":
            return {"restock": True}  # An exchange omits no other value.
        # The earlier refund was for these units, or for something else.
        deduction = self.chance.choice((0, min(question["amount"], question["unassigned_amount"])))
        return {"amount": question["amount"] - deduction}

    # ---- ingredients ----

    def restock(self, default: bool) -> dict[str, bool]:
        meant = self.chance.random() < 0.65
        return {} if meant == default and self.chance.random() < 0.5 else {"restock": meant}

    def recent(self, orders: collections.deque[Order]) -> Order | None:
        with self.shop.lock:
            return orders[-1 - int(len(orders) * self.chance.random() ** 2)] if orders else None

    def becomes_reporter(self, order: Order) -> bool:
        with self.shop.lock:
            had, order.has_reporter = order.has_reporter, True
        return not had

    def lines(self) -> list[list[Any]]:
        return [[sku, self.chance.choice((1, 1, 2))] for sku in self.chance.sample(list(PRICES), self.chance.choice((1, 1, 2)))]

    def quote(self) -> list[list[Any]]:
        """Returns extras whose sum is a new multiple of 4. That of the charges alone, which an exchange may keep, is no other
        quote's sum. Now and then the extras take any total below zero."""
        voucher, charges = self.chance.choice((0, 170, 334)), 4 * next(self.shop.numbers)
        if self.chance.random() < 0.03:
            return [["Gift card", -1_000_000]]
        return [["Delivery", charges + voucher], *([["Gutschein für Tee", -voucher]] if voucher else [])]

    # ---- calls ----

    def place(self) -> Call:
        extras = {"extras": self.quote()} if self.chance.random() < 0.5 else {}
        return "place", {"sale": SALE, "user": self.user(), "lines": self.lines(), **extras}

    def extras(self) -> Call | None:
        order = self.recent(self.shop.unpaid)
        return None if order is None else ("extras", {"order": order.id, "extras": self.quote()})

    def pay(self) -> Call | None:
        order = self.recent(self.shop.unpaid)
        if order is None:
            return None
        fields: dict[str, Any] = {"order": order.id, "amount": order.amount, "currency": CURRENCY}
        if self.chance.random() < 0.4:
            fields["extras"] = extras = self.quote()
            total = order.goods + sum(amount for _, amount in extras)
            if total > 0 and self.chance.random() < 0.9:  # otherwise the extras do not add up, and are ignored
                fields["amount"] = total
        fields["amount"] += self.chance.random() < 0.05
        return "pay", fields

    def progress(self) -> Call | None:
        """A bank debit begins. Most fail later, some only after the order's own deadline; `pay` lets others succeed."""
        order = self.recent(self.shop.unpaid)
        if order is None or not self.becomes_reporter(order):
            return None
        fields: dict[str, Any] = {"order": order.id, "payment": f"debit-{order.id}"}
        failure, fate = ("progress", {**fields, "failed": True}), self.chance.random()
        if fate < 0.4:
            self.later["progress"].append(failure)
        elif fate < 0.8:
            self.overdue.append((time.monotonic() + self.shop.timeout_ms / 1000, failure))
            with self.shop.lock, contextlib.suppress(ValueError):
                self.shop.unpaid.remove(order)  # or it would be paid long before
        return "progress", {**fields, "failed": False}

    def exchange(self) -> Call | None:
        is_paid = self.chance.random() < 0.75
        order = self.recent(self.shop.paid if is_paid else self.shop.unpaid)
        if order is None:
            return None
        names = self.chance.choice((["lines"], ["lines"], ["user"], ["lines", "user"])) if is_paid else ["lines"]
        new: dict[str, Any] = {name: self.user() if name == "user" else self.lines() for name in names}
        may_stay = dict(new.get("lines", ())).keys() & dict(order.lines).keys()
        waive = self.chance.random() < 0.7 and not may_stay
        return "exchange", {"order": order.id, **new, "waive": waive, **self.restock(default=True)}

    def own_exchange(self) -> Call | None:
        """The buyer sends it with a user token, and mostly chooses units of the same price."""
        order = self.recent(self.shop.paid if self.chance.random() < 0.75 else self.shop.unpaid)
        if order is None:
            return None
        lines = [[SAME_PRICE.get(sku, sku), quantity] for sku, quantity in order.lines]
        if self.chance.random() < 0.3:
            lines = self.lines()
        elif "adult" in dict(order.lines) and self.chance.random() < 0.7:
            # A voucher or a chargeback prevents an exchange for more units of the same total price.
            units = collections.Counter(dict(order.lines))
            units.update(adult=-1, child=1, cup=1)
            lines = [[sku, quantity] for sku, quantity in units.items() if quantity > 0]
        return "exchange", {"order": order.id, "buyer": order.user, "lines": lines, "waive": False}

    def dispute(self) -> Call | None:
        """The bank takes back all of a payment or a third. Later the shop wins most disputes.

        If the shop has recorded refunds of as much, the total executes them instead, and its fall means that they failed."""
        order = self.recent(self.shop.paid)
        if order is None or not order.payment or not self.becomes_reporter(order):
            return None
        payment = {"order": order.id, "payment": order.payment, "currency": CURRENCY}

        def report(total: int) -> Call:
            number = next(self.shop.numbers)
            return "dispute", {**payment, "total": total, "as_of": FIRST_AS_OF + number, "reason": f"dispute-{number}"}
        chargeback = report(self.chance.choice((order.amount, order.amount // 3)))
        if chargeback[1]["total"] < order.amount:  # The buyer may return the unit that it was about.
            self.later["refund"].append(self.refund_of(order))
        if self.chance.random() < 0.7:
            self.later["dispute"].append(report(0))
        return chargeback

    def refund(self) -> Call | None:
        order = self.recent(self.shop.paid)
        return None if order is None else self.refund_of(order)

    def refund_of(self, order: Order) -> Call:
        """All, or a unit of the last order line. A stated amount may keep a fee."""
        fields: dict[str, Any] = {"order": order.id, **self.restock(default=False)}
        if self.chance.random() < 0.7:
            sku = order.lines[-1][0]
            fields["lines"] = [[sku, 1]]
            if self.chance.random() < 0.25:
                fields["amount"] = PRICES[sku] - self.chance.choice((0, FEE))
        return "refund", fields

    def deliver(self) -> Call:
        return "adjust", {"sku": self.chance.choice(list(UNITS)), "delta": self.chance.randint(2, 10)}

    def read(self) -> Call:
        return "read_sku", {"sku": self.chance.choice([*UNITS, *PARTS]), "consistency": "strong"}
