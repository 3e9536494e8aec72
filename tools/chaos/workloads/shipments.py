"""A warehouse with physical shelves, which reports its shipments while buyers order. workload.py runs it.

Each SKU has a clerk, who receives, picks, ships, takes returns, exchanges, loses units and counts in a random sequence, also in
the middle of a count. The clerk also has the payment platform pay refunds, some of which fail (payment_platform.py). One more
clerk plays fixed incidents, which chance would not bring about in every run.

A clerk keeps the warehouse's rule: units are booked before they go onto the shelf, and taken off before they are booked
out. In between they are in hand, where a count misses them. Every physical movement is a note in the history, and every step
ends with a reading of the SKU. check/shipments.py compares the two.

A clerk knows what each refund and exchange means, and records that as `meant`. The request omits optional fields at random, and
states one when holdfast asks for it. The shelf and the money (check/money.py) must end up as the clerk meant.
"""
import collections
import contextlib
import dataclasses
import random
import threading
from typing import Any, Optional

from caller import OK, REFUSED, Attempt
from check.effects import AMBIGUOUS
from workloads import carts
from workloads.payment_platform import Payment
from workloads.returns import CURRENCY, Call

INCIDENT_SALE = "incidents"  # Its carts do not expire during a run.
PRICE = 100
OPTIONAL = {"refund": ("restock", "shipped", "amount"), "exchange": ("restock", "shipped")}
REST_S = 0.02
RECENT_ORDERS = 8
REORDER_BELOW = 6  # Scarce stock lets losses reach units that orders hold.


class OutcomeUnknown(Exception):
    """A call was given up. It may still take effect, so the clerk must leave the shelf alone."""


@dataclasses.dataclass
class PaidOrder:
    order_id: str
    payment: Payment
    unshipped: int
    shipped: int = 0

    @property
    def units(self) -> int:
        return self.unshipped + self.shipped


class Shelf:
    """The physical units of one SKU, and what its clerk does with them. Only one thread uses it."""

    def __init__(self, client: Any, sku: str, omit_share: float) -> None:
        self.client = client
        self.sku = sku
        self.omit_share = omit_share  # of the optional fields
        self.has_shipped = False
        self.on_shelf = 0
        self.incoming = 0  # Booked, but not yet on the shelf.
        self.parcel: Optional[tuple[PaidOrder, int]] = None  # Picked, but not yet booked out.

    def call(self, op: str, **fields: Any) -> Attempt:
        answer: Attempt = self.client.call(op, **fields)
        if answer.kind not in (OK, REFUSED):
            raise OutcomeUnknown
        return answer

    def read(self) -> dict[str, Any]:
        """Repeats the read, because an outage can outlast one call."""
        while True:
            answer = self.client.call("read_sku", sku=self.sku, consistency="strong", with_shelf=True)
            if answer.kind == OK:
                return dict(answer.fields)
            if self.client.w.giving_up.wait(0.1):
                raise OutcomeUnknown

    def move(self, what: str, **changes: int) -> None:
        self.on_shelf += changes.get("on_shelf", 0)
        self.client.w.history.note(f"{self.sku}: {what}", shelf=self.sku, **changes)

    def book_delivery(self, units: int) -> None:
        if self.call("adjust", sku=self.sku, delta=units).kind == OK:
            self.incoming += units
            self.move(f"{units} delivered", in_hand=units)
        self.read()

    def put_away(self) -> None:
        if self.incoming:
            self.move(f"{self.incoming} put away", on_shelf=self.incoming, in_hand=-self.incoming)
            self.incoming = 0

    def pick(self, order: PaidOrder, units: int) -> None:
        """The order need not have these units left, as when a packing slip is printed twice. holdfast must then refuse."""
        if self.parcel is None and 0 < units <= self.on_shelf:
            self.parcel = order, units
            self.move(f"{units} picked", on_shelf=-units, in_hand=units)

    def post(self) -> None:
        if self.parcel is None:
            return
        order, units = self.parcel
        self.parcel = None
        if self.call("ship", order=order.order_id, lines=[[self.sku, units]]).kind == OK:
            order.unshipped -= units
            order.shipped += units
            self.has_shipped = True
            self.move(f"{units} posted", in_hand=-units, with_buyers=units)
        else:
            self.move(f"{units} put back", in_hand=-units, on_shelf=units)
        self.read()

    def ask(self, op: str, fields: dict[str, Any], meant: dict[str, Any], states_restock: bool) -> Attempt:
        """Omits optional fields at random, and adds each one that holdfast asks for, under the same key."""
        stated = {name: meant[name] for name in OPTIONAL[op]
                  if (name == "restock" and states_restock) or self.client.random.random() >= self.omit_share}
        answer = self.call(op, **fields, **stated, meant=meant)
        while answer.code == AMBIGUOUS and (name := answer.fields["field"]) not in stated:
            stated[name] = meant[name]
            answer = self.call(op, **fields, **stated, meant=meant, key=self.client.last_key)
        return answer

    def refund(self, order: PaidOrder, shipped: bool, restock: bool) -> None:
        """Refunds one unit. holdfast cannot know that a parcel is back, nor what is on a shelf before the first shipment."""
        if (order.shipped if shipped else order.unshipped) == 0:
            return
        meant = {"shipped": shipped, "restock": restock, "amount": PRICE - order.payment.advance}
        states_restock = restock and (shipped or not self.has_shipped)
        if self.ask("refund", {"order": order.order_id, "lines": [[self.sku, 1]]}, meant, states_restock).kind == OK:
            self.take_back(order, meant)
        self.read()

    def exchange(self, order: PaidOrder, shipped: bool, restock: bool) -> None:
        """Exchanges the order for one with a unit less, so that no other clerk's shelf is affected."""
        if order.units < 2 or (order.shipped if shipped else order.unshipped) == 0 or order.payment.advance:
            return
        meant = {"shipped": shipped, "restock": restock, "amount": PRICE}
        answer = self.ask("exchange", {"order": order.order_id, "lines": [[self.sku, order.units - 1]]}, meant, False)
        if answer.kind == OK:
            order.order_id = answer.fields["order"]
            self.take_back(order, meant)
        self.read()

    def take_back(self, order: PaidOrder, meant: dict[str, Any]) -> None:
        """An unshipped unit stays on the shelf. A shipped one has either come back or was lost in the post."""
        order.payment.record_refund(meant["amount"])
        if not meant["shipped"]:
            order.unshipped -= 1
            return
        returned = int(meant["restock"])
        order.shipped -= 1
        self.incoming += returned
        self.move("1 returned" if returned else "1 lost in the post", with_buyers=-1, in_hand=returned)

    def report_money(self, fields: dict[str, Any]) -> None:
        self.call("dispute", **fields)
        self.read()

    def lose(self, units: int, is_noticed: bool) -> None:
        """Broken units are written off. Stolen ones go unnoticed until a count."""
        units = min(units, self.on_shelf)
        if units == 0:
            return
        self.move(f"{units} {'broken' if is_noticed else 'stolen'}", on_shelf=-units, lost=units)
        if is_noticed:
            self.call("write_off", sku=self.sku, units=units)
        self.read()

    def count_units(self, reading: dict[str, Any]) -> dict[str, Any]:
        """Returns the fields for report_count. `reading` is from before the counting."""
        self.move(f"{self.on_shelf} counted", counted=self.on_shelf)
        return {"on_hand": self.on_shelf, "stock_version": reading["stock_version"]}

    def report_count(self, fields: dict[str, Any]) -> None:
        self.call("count", sku=self.sku, **fields)
        self.read()


def cart(sale: str, sku: str, units: int) -> dict[str, Any]:
    return {"sale": sale, "user": "guest", "lines": [[sku, units]], "prices": {sku: PRICE}}


def payment_for(placed: Attempt) -> dict[str, Any]:
    order_id = placed.fields["order"]
    return {"order": order_id, "amount": placed.fields["amount"], "currency": CURRENCY, "key": f"pay-{order_id}"}


def paid_order(placed: Attempt, units: int) -> PaidOrder:
    payment = payment_for(placed)
    return PaidOrder(payment["order"], Payment(payment["order"], payment["key"]), units)


def receive(shelf: Shelf, units: int) -> None:
    shelf.book_delivery(units)
    shelf.put_away()


def count(shelf: Shelf) -> None:
    shelf.report_count(shelf.count_units(shelf.read()))


def reserve(shelf: Shelf, units: int = 1) -> Attempt:
    placed = shelf.call("place", **cart(INCIDENT_SALE, shelf.sku, units))
    if placed.kind != OK:
        raise RuntimeError(f"an order for {shelf.sku}, which is in stock, was refused: {placed.code}")
    return placed


def sell(shelf: Shelf, units: int = 1, shipped: int = 0) -> PaidOrder:
    placed = reserve(shelf, units)
    shelf.call("pay", **payment_for(placed))
    order = paid_order(placed, units)
    shelf.pick(order, shipped)
    shelf.post()
    return order


def return_during_count(shelf: Shelf) -> None:
    receive(shelf, 2)
    order = sell(shelf, shipped=1)
    reading = shelf.read()
    shelf.refund(order, shipped=True, restock=True)
    shelf.put_away()
    shelf.report_count(shelf.count_units(reading))


def count_while_missing(shelf: Shelf) -> None:
    receive(shelf, 1)
    sell(shelf)
    shelf.lose(1, is_noticed=True)
    count(shelf)
    receive(shelf, 1)


def count_below_orders(shelf: Shelf) -> None:
    receive(shelf, 10)
    reserve(shelf)
    shelf.lose(10, is_noticed=False)
    count(shelf)


def parcel_lost_while_missing(shelf: Shelf) -> None:
    receive(shelf, 2)
    order = sell(shelf, shipped=1)
    sell(shelf)
    shelf.lose(1, is_noticed=True)
    shelf.refund(order, shipped=True, restock=False)
    receive(shelf, 1)


def exchange_without_return(shelf: Shelf) -> None:
    receive(shelf, 2)
    shelf.exchange(sell(shelf, 2, shipped=2), shipped=True, restock=False)


def return_after_platform_refund(shelf: Shelf) -> None:
    receive(shelf, 2)
    order = sell(shelf, 2, shipped=2)
    shelf.report_money(order.payment.refund_in_advance(PRICE))
    shelf.refund(order, shipped=True, restock=True)


def refund_that_fails(shelf: Shelf) -> None:
    receive(shelf, 1)
    order = sell(shelf, shipped=1)
    shelf.refund(order, shipped=True, restock=False)
    shelf.report_money(order.payment.pay_debt())
    shelf.report_money(order.payment.fail_last_refund())


def return_of_half_shipped_order(shelf: Shelf) -> None:
    receive(shelf, 2)
    shelf.refund(sell(shelf, 2, shipped=1), shipped=True, restock=True)


def refund_before_shipping(shelf: Shelf) -> None:
    receive(shelf, 2)
    sell(shelf, shipped=1)
    shelf.refund(sell(shelf), shipped=False, restock=True)


def platform_refund_before_shipping(shelf: Shelf) -> None:
    """The unit stays on hand, but off sale until the count."""
    receive(shelf, 2)
    sell(shelf, shipped=1)
    order = sell(shelf)
    shelf.move("1 refunded at the platform", to_restock=1)
    shelf.report_money(order.payment.refund_in_advance(PRICE))
    fields = shelf.count_units(shelf.read())
    shelf.move("1 found by the count", to_restock=-1)
    shelf.report_count(fields)


# Each incident has a SKU of its own, so that a failure names it.
INCIDENTS = {
    "return-during-count": return_during_count,
    "count-while-missing": count_while_missing,
    "count-below-orders": count_below_orders,
    "parcel-lost-while-missing": parcel_lost_while_missing,
    "exchange-without-return": exchange_without_return,
    "return-after-platform-refund": return_after_platform_refund,
    "refund-that-fails": refund_that_fails,
    "return-of-half-shipped-order": return_of_half_shipped_order,
    "refund-before-shipping": refund_before_shipping,
    "platform-refund-before-shipping": platform_refund_before_shipping,
}


class Shipments:
    def __init__(self, skus: list[str], units: int) -> None:
        self.skus = skus
        self.units = units
        self.clerks = len(skus) + 1
        self.lock = threading.Lock()
        self.unpaid: collections.deque[tuple[str, int, Attempt]] = collections.deque()
        self.paid: dict[str, list[PaidOrder]] = {sku: [] for sku in skus}  # Buyers only append.

    def prepare(self, client: Any, definition: dict[str, Any]) -> None:
        carts.prepare(client, definition)
        client.must("sale_put", sale=INCIDENT_SALE, definition={**definition, "catalogue": True, "payment_timeout_ms": 3_600_000})
        for sku in INCIDENTS:
            client.must("sku_put", sku=sku, title=sku)

    def buy(self, chance: random.Random) -> Call:
        """Confirms or releases a cart, or else reserves one. Some carts are left to expire."""
        def placed(answer: Attempt) -> None:
            if answer.kind == OK and chance.random() < 0.9:
                self.unpaid.append((sku, units, answer))

        def paid(answer: Attempt) -> None:
            if answer.kind == OK and answer.fields["state"] == "paid":
                self.paid[sku].append(paid_order(order, units))
        with self.lock:
            if self.unpaid:
                sku, units, order = self.unpaid.popleft()
                if chance.random() < 0.2:
                    return "cancel", {"order": order.fields["order"]}, None
                return "pay", payment_for(order), paid
        sku, units = chance.choice(self.skus), chance.randint(1, 3)
        return "place", cart(carts.SALE, sku, units), placed

    def run_clerk(self, client: Any, clerk: int, stopping: threading.Event) -> None:
        """`clerk` counts from 0. The incidents are played to their end, even after `stopping`."""
        with contextlib.suppress(OutcomeUnknown):
            if clerk == len(self.skus):
                for sku, play in INCIDENTS.items():
                    play(Shelf(client, sku, omit_share=1))
                return
            shelf = Shelf(client, self.skus[clerk], omit_share=0.5)
            shelf.move(f"{self.units} at the start", on_shelf=self.units)
            while not stopping.wait(REST_S):
                if client.random.random() < 0.15:
                    self.count_while_working(shelf, client.random)
                else:
                    self.work(shelf, client.random)
            shelf.post()
            shelf.put_away()
            count(shelf)

    def count_while_working(self, shelf: Shelf, chance: random.Random) -> None:
        def maybe_work() -> None:
            while chance.random() < 0.3:
                self.work(shelf, chance)
        reading = shelf.read()
        maybe_work()
        fields = shelf.count_units(reading)
        maybe_work()
        shelf.report_count(fields)

    def work(self, shelf: Shelf, chance: random.Random) -> None:
        """One step, after which units may remain in hand."""
        (step,) = chance.choices(("ship", "give back", "platform", "receive", "lose"), (5, 3, 3, 2, 1))
        orders = self.paid[shelf.sku]
        order = chance.choice(orders[-RECENT_ORDERS:]) if orders else None
        is_interrupted = chance.random() < 0.3
        if step == "ship" and order:
            if chance.random() < 0.8:
                order = next((waiting for waiting in orders if waiting.unshipped > 0), order)
            shelf.pick(order, chance.randint(1, max(1, order.unshipped)))
            if not is_interrupted:
                shelf.post()
        elif step == "give back" and order:
            shipped = order.shipped > 0 and (order.unshipped == 0 or chance.random() < 0.6)
            give_back = shelf.exchange if order.units > 1 and chance.random() < 0.4 else shelf.refund
            give_back(order, shipped=shipped, restock=not shipped or chance.random() < 0.6)
        elif step == "platform" and order:
            self.move_money(shelf, order, chance)
        elif step == "receive" and shelf.on_shelf < REORDER_BELOW:
            shelf.book_delivery(chance.randint(1, 6))
        elif step == "lose":
            shelf.lose(chance.randint(1, 3), is_noticed=chance.random() < 0.5)
        if not is_interrupted:
            shelf.put_away()

    @staticmethod
    def move_money(shelf: Shelf, order: PaidOrder, chance: random.Random) -> None:
        payment = order.payment
        if payment.last_refund and chance.random() < 0.5:
            shelf.report_money(payment.fail_last_refund())
        elif payment.debt:
            shelf.report_money(payment.pay_debt())
        elif order.units > 1 and not payment.advance and chance.random() < 0.5:
            shelf.report_money(payment.refund_in_advance(PRICE))
