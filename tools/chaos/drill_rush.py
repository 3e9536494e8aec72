"""The clients of the restore drill (drill.py): buyers, a payment platform, and one member of staff.

Every request is one call of the history, and nobody waits for a better answer, so buyers keep pressing while the cluster
is gone or on hold. Only payments are sent again, as a payment platform does. The member of staff stops at the disaster.

    op        fields of the call                 fields of the return, besides index
    place     sale, user, lines [[sku, n], …],   order
              extras [[label, amount], …]
    enter     user, lines
    read_turn user, lines                        order, once the waiting line has placed one
    extras    order, extras
    pay       order, key (the payment's id),     state (of the order)
              extras (that the buyer paid for)
    cancel    order
    exchange  order (the one with the payment),  order, refunded_now
              holder, held, user, lines, restock
    refund    order, holder (of the units),      refunded (the order's total so far)
              kind, restocks [[sku, n], …]
    adjust    sku, delta, key (also the reason)
    price     sku, price
    deny      user
"""
from __future__ import annotations

import collections
import dataclasses
import functools
import itertools
import json
import random
import threading
import time
from collections.abc import Callable
from typing import Any

import history
from gateway_harness import Answer, Stage

RUSH, QUEUE, REST = "rush", "queue", "rest"  # the sales; the crowd buys what is left in REST
UNITS = {"plenty": 1_000_000, "scarce": 60, "queued": 10, "spare": 1_000_000}
PARTS = {"kit": [["spare", 1], ["plenty", 2]], "reduced": [["scarce", 1]]}
QUEUED_KITS = {"bundle": [["spare", 2], ["queued", 1]]}
ALL_PARTS = {**PARTS, **QUEUED_KITS}
QUEUED = ["queued", *QUEUED_KITS]  # what buyers wait for
PRICE = 250
FIXED_PRICES = {"spare": PRICE, "kit": 700, "reduced": 150}  # of what orders are exchanged for
LINE_HOLD_MS = 300
PAYMENT_TIMEOUT_S = 2
BUYERS = 6
PAUSE_S = 0.02
WAITING_MAX = 20
OPS = ("place", "enter", "read_turn", "pay", "cancel", "refund", "adjust", "price", "deny",
       "extras", "exchange", "kit")  # kit: an order of one


@dataclasses.dataclass
class Order:
    id: str
    lines: list[list[Any]]
    amount: int
    user: str
    extras: list[list[Any]] = dataclasses.field(default_factory=list)
    added: list[list[Any]] = dataclasses.field(default_factory=list)  # by a hosted checkout: only the payment tells of them
    holder: str = ""  # the order that has the units since an exchange; the lines and the user are then its own


def as_lines(lines: list[list[Any]]) -> list[dict[str, Any]]:
    return [{"sku": sku, "quantity": n} for sku, n in lines]


def as_extras(extras: list[list[Any]]) -> list[dict[str, Any]]:
    return [{"label": label, "amount": amount} for label, amount in extras]


def draw_extras(chance: random.Random) -> list[list[Any]]:
    return [["Delivery", chance.randint(100, 900)], ["Voucher", -chance.randint(1, 90)]][:chance.randint(1, 2)]


def take(queue: collections.deque[Any]) -> Any:
    """Returns the oldest item, or None. Several threads share each queue."""
    try:
        return queue.popleft()
    except IndexError:
        return None


class Rush:
    """Has the methods of workload.Workload that the conductor calls."""

    def __init__(self, stage: Stage, seed: int, past: history.Writer) -> None:
        self.stage, self.seed, self.history = stage, seed, past
        self.stopping, self.staff_stopping = threading.Event(), threading.Event()
        self.threads: list[threading.Thread] = []
        self.broken: list[str] = []
        self.numbers = itertools.count(1)
        self.lock = threading.Lock()
        self.tally: collections.Counter[str] = collections.Counter()
        self.latest: dict[tuple[str, str], int] = {}  # (op, code): when the last call with this answer began
        self.unpaid: collections.deque[Order] = collections.deque()
        self.late: collections.deque[tuple[float, Order]] = collections.deque()
        self.refundable: collections.deque[Order] = collections.deque()
        self.waiting: collections.deque[tuple[str, list[list[Any]]]] = collections.deque()
        self.last_order: Order | None = None

    # ---- life ----

    def prepare(self) -> None:
        self.history.note("setup", phase="setup")
        for sku, units in UNITS.items():
            self.stage.put_sku(sku, 0)
            if self.adjust(sku, units) is None:
                raise RuntimeError(f"the stock of {sku} could not be added")
        for sku, parts in ALL_PARTS.items():
            self.stage.expect(201, "PUT", f"/v1/skus/{sku}", {"title": sku, "parts": as_lines(parts)}, who="admin",
                              listener="admin", headers={"If-None-Match": "*"})

        def offers(*skus: str) -> list[dict[str, Any]]:
            return [{"sku": sku, "unit_price": FIXED_PRICES.get(sku, PRICE), "units_per_order_max": 1_000_000} for sku in skus]
        short = {"payment_timeout_ms": PAYMENT_TIMEOUT_S * 1000, "late_payment": "accept_if_available"}
        self.stage.put_sale(RUSH, [], offers=offers("plenty", "scarce", "spare", *PARTS), **short)
        self.stage.put_sale(QUEUE, [], offers=offers(*QUEUED), allocation="line", line_hold_ms=LINE_HOLD_MS, **short)
        self.stage.put_sale(REST, [], offers=offers(*UNITS), payment_timeout_ms=86_400_000)

    def start(self) -> None:
        self.history.note("load", phase="load")
        roles = [(self.staff_step, self.staff_stopping), *[(self.buyer_step, self.stopping)] * BUYERS]
        self.threads = [threading.Thread(target=self.run, args=(*role, number), daemon=True, name=str(number))
                        for number, role in enumerate(roles)]
        for thread in self.threads:
            thread.start()

    def run(self, step: Callable[[random.Random], None], stopping: threading.Event, number: int) -> None:
        chance = random.Random(f"{self.seed}/{number}")
        try:
            while not stopping.wait(PAUSE_S):
                step(chance)
        except Exception as error:  # the run must fail, whatever ended a client
            self.broken.append(f"client {number}: {error!r}")

    def stop(self) -> None:
        self.staff_stopping.set()
        self.stopping.set()

    def settle(self, timeout_s: float) -> int:
        """Returns the number of calls that have not returned in time."""
        self.history.note("settle", phase="settle")
        end = time.monotonic() + timeout_s
        for thread in self.threads:
            thread.join(max(0.0, end - time.monotonic()))
        return len(self.history.open)

    def counts(self) -> dict[str, int]:
        with self.lock:
            counts = {name: self.tally[name] for name in ("ok", "refused", "unknown")}
        return {**counts, "calls": sum(counts.values()), "open": len(self.history.open)}

    def answered(self, op: str, since: int, *codes: str) -> bool:
        """Whether a call that began after this time of the history got one of these answers."""
        return any(self.latest.get((op, code), -1) > since for code in codes)

    # ---- requests ----

    def record(self, op: str, fields: dict[str, Any], send: Callable[[], Answer], **members: str) -> dict[str, Any] | None:
        """Returns the body of a success, or None. members: fields of the return, and their names in that body."""
        begun, name = self.history.now(), threading.current_thread().name
        number = self.history.call(int(name) if name.isdigit() else 0, op, **fields)
        said: dict[str, Any] = {}
        body = None
        try:
            answer = send()
            status = "ok" if answer.status < 300 else "unknown" if answer.status == 504 else "refused"
            code = answer.code or "OK"
            if answer.status < 500:
                said["index"] = int(answer.headers.get("holdfast-origin-index") or answer.headers["holdfast-log-index"])
            if status == "ok":
                body = answer.json or {}
                said.update({field: body.get(member) for field, member in members.items()})
        except (OSError, EOFError) as error:
            status, code = "unknown", type(error).__name__
        self.history.ret(number, status, code, attempts=1, **said)
        with self.lock:
            self.tally[status] += 1
            if op != "read_turn" or said.get("order"):
                self.latest[op, code] = max(begun, self.latest.get((op, code), 0))
            if op == "place" and fields["lines"][0][0] == "kit":
                self.latest["kit", code] = max(begun, self.latest.get(("kit", code), 0))
        return body

    def name(self, kind: str) -> str:
        return f"{kind}-{next(self.numbers)}"

    def as_backend(self, method: str, path: str, body: object = None, key: str | None = None) -> Callable[[], Answer]:
        return lambda: self.stage.call(method, path, body, who="backend", key=key)

    def as_staff(self, method: str, path: str, body: object, key: str | None = None) -> Callable[[], Answer]:
        return lambda: self.stage.call(method, path, body, who="admin", key=key, listener="admin")

    # ---- buyers ----

    def buyer_step(self, chance: random.Random) -> None:
        action = chance.choices(("place", "pay", "queue"), (4, 4, 2))[0]
        if action == "place":
            with_parts = (["kit"], ["kit", "plenty"], ["reduced", "scarce"])
            skus = chance.choice((["plenty"], ["scarce"], ["plenty", "scarce"], *with_parts))
            extras = draw_extras(chance) if chance.random() < 0.3 else []
            self.decide(chance, self.place(RUSH, [[sku, chance.randint(1, 3)] for sku in skus], extras))
        elif action == "pay":
            self.pay()
        else:
            self.queue(chance)

    def place(self, sale: str, lines: list[list[Any]], extras: list[list[Any]]) -> Order | None:
        user = self.name("buyer")
        request = {"sale_id": sale, "user_id": user, "lines": as_lines(lines)}
        if extras:
            request["extras"] = as_extras(extras)
        body = self.record("place", {"sale": sale, "user": user, "lines": lines, "extras": extras},
                           self.as_backend("POST", "/v1/orders", request, user), order="order_id")
        return None if body is None else Order(body["order_id"], lines, body["amount"], user, extras)

    def decide(self, chance: random.Random, order: Order | None) -> None:
        """The buyer pays, pays too late, cancels, or lets the order expire."""
        if order is None:
            return
        self.last_order = order
        if not self.check_out(chance, order):
            return
        choice = chance.choices(("pay", "late", "cancel", "expire"), (5, 2, 2, 1))[0]
        if choice == "pay":
            self.unpaid.append(order)
        elif choice == "late":
            self.late.append((time.monotonic() + PAYMENT_TIMEOUT_S * 1.1, order))
        elif choice == "cancel":
            self.record("cancel", {"order": order.id}, self.as_backend("POST", f"/v1/orders/{order.id}/cancel"))

    def check_out(self, chance: random.Random, order: Order) -> bool:
        """The shop changes the extras, or a hosted checkout will add tax. Returns whether the buyer knows the total."""
        choice = chance.random()
        if choice < 0.25:
            extras = [*draw_extras(chance), ["Gift wrap", 120]]
            send = self.as_backend("PATCH", f"/v1/orders/{order.id}", {"extras": as_extras(extras)}, self.name("cart"))
            body = self.record("extras", {"order": order.id, "extras": extras}, send)
            if body is None:
                return False
            order.amount, order.extras = body["amount"], extras
        elif choice < 0.5:
            order.added = [["Tax", chance.randint(10, 200)]]
        return True

    def pay(self) -> None:
        with self.lock:
            while self.late and self.late[0][0] < time.monotonic():
                self.unpaid.append(self.late.popleft()[1])
        # After the disaster no new order arrives, but the drill needs payments to press with.
        order = take(self.unpaid) or (self.last_order if self.staff_stopping.is_set() else None)
        if order is None:
            return
        key = f"pay-{order.id}"
        extras = order.extras + order.added
        event = json.dumps({"type": "payment.succeeded", "order_id": order.id, "currency": "EUR",
                            "amount": order.amount + sum(amount for _, amount in order.added),
                            **({"extras": as_extras(extras)} if order.added else {})}).encode()
        send = functools.partial(self.stage.call, "POST", "/v1/payments/events", event, headers=self.stage.signature(key, event))
        body = self.record("pay", {"order": order.id, "key": key, "extras": extras}, send, state="status")
        if body is None:
            self.unpaid.append(order)
        elif body.get("status") == "paid":
            self.refundable.append(order)

    def queue(self, chance: random.Random) -> None:
        """A buyer enters the waiting line, and the one who has waited longest asks for a turn."""
        path = f"/v1/sales/{QUEUE}/entries"
        if len(self.waiting) < WAITING_MAX:
            user = self.name("waiting")
            lines: list[list[Any]] = [[chance.choice(QUEUED), chance.choice((1, 1, 1, 2))]]
            request = self.as_backend("POST", path, {"user_id": user, **as_lines(lines)[0]})
            if self.record("enter", {"user": user, "lines": lines}, request) is not None:
                self.waiting.append((user, lines))
        if first := take(self.waiting):
            user, lines = first
            entry = self.record("read_turn", {"user": user, "lines": lines}, self.as_backend("GET", f"{path}/{user}"),
                                order="order_id") or {}
            if entry.get("order_id"):
                self.decide(chance, Order(entry["order_id"], lines, PRICE * lines[0][1], user))
            elif entry.get("state") == "waiting":
                self.waiting.appendleft(first)

    def buy_the_rest(self, available: Callable[[str], int]) -> None:
        """The crowd orders until it is refused. Its last order asks for one unit more than the cluster says it has."""
        for sku in UNITS:
            while self.place(REST, [[sku, min(max(1, available(sku)), 1_000_000)]], []) is not None:
                pass

    # ---- staff ----

    def staff_step(self, chance: random.Random) -> None:
        action = chance.choices(("refund", "adjust", "price", "deny", "exchange", "rest"), (3, 3, 1, 1, 4, 4))[0]
        if action == "refund":
            self.refund(chance)
        elif action == "exchange":
            self.exchange(chance)
        elif action == "adjust":
            self.adjust(chance.choice(list(UNITS)), chance.choice((-3, -1, 2, 5, 9)))
        elif action == "price":
            sku, price = chance.choice(("plenty", "scarce")), PRICE + next(self.numbers)
            self.record("price", {"sku": sku, "price": price},
                        self.as_staff("PATCH", f"/v1/sales/{RUSH}/offers/{sku}", {"unit_price": price}))
        elif action == "deny":
            user = self.name("bot")
            self.record("deny", {"user": user}, self.as_staff("PUT", f"/v1/denylist/{user}", {"reason": "a bot"}))

    def adjust(self, sku: str, delta: int) -> dict[str, Any] | None:
        key = self.name("stock")
        return self.record("adjust", {"sku": sku, "delta": delta, "key": key},
                           self.as_staff("POST", f"/v1/skus/{sku}/adjustments", {"delta": delta, "reason": key}, key))

    def paid_order(self, chance: random.Random) -> Any:
        """Old orders are chosen as often as new ones. Returns None if there is none."""
        with self.lock:
            self.refundable.rotate(chance.randrange(len(self.refundable) + 1))
        return take(self.refundable)

    def exchange(self, chance: random.Random) -> None:
        """Gives a paid order other units, another user, or both."""
        order = self.paid_order(chance)
        if order is None:
            return
        holder, restock = order.holder or order.id, chance.random() < 0.6
        keeps_lines = order.lines[0][0] in QUEUED or chance.random() < 0.3
        lines = order.lines if keeps_lines else [[chance.choice(list(FIXED_PRICES)), chance.randint(1, 2)]]
        user = self.name("friend") if lines == order.lines or chance.random() < 0.2 else order.user
        request = {"user_id": user, "restock": restock, "waive_difference": True}
        if not keeps_lines:
            request["lines"] = as_lines(lines)
        body = self.record("exchange", {"order": order.id, "holder": holder, "held": order.lines, "user": user, "lines": lines,
                                        "restock": restock},
                           self.as_staff("POST", f"/v1/orders/{holder}/exchange", request, self.name("exchange")),
                           order="order_id", refunded_now="refunded_now")
        if body is not None:
            self.refundable.append(dataclasses.replace(order, holder=body["order_id"], lines=lines, user=user))

    def refund(self, chance: random.Random) -> None:
        """Refunds a whole order, one of its units, or some money. After an exchange it names either order."""
        order = self.paid_order(chance)
        if order is None:
            return
        holder = order.holder or order.id
        kind, restock = chance.choice(("all", "unit", "money")), chance.random() < 0.6
        units = {"all": order.lines, "unit": [[order.lines[0][0], 1]], "money": []}[kind]
        request: dict[str, Any] = {"amount": 10} if kind == "money" else {"restock": restock}
        if kind == "unit":
            request["lines"] = [{"sku": units[0][0], "quantity": 1}]
        self.record("refund", {"order": order.id, "holder": holder, "kind": kind, "restocks": units if restock else []},
                    self.as_staff("POST", f"/v1/orders/{chance.choice((order.id, holder))}/refund", request, self.name("refund")),
                    refunded="refunded_amount")
