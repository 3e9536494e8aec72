"""The checkers of the restore drill (drill.py). They compare the restored cluster with what the clients were told.

A change is *known* if the backup reaches its log index, or if PostgreSQL had it at the disaster. The drill has read both
before the restore began, so the product's list of losses is only ever the thing that is checked. final.json has:

    survives                      both, log, postgres or neither
    parts                         of the SKUs that have some
    backup_index                  the last index of the archived log, or that of the snapshot
    saved_at                      when `snapshot save` began, if it was used (all times are those of the history)
    events, denied                PostgreSQL's outbox, and the users whose denial was in its audit log
    destroyed_at                  earlier answers are the old cluster's, and later ones the restored cluster's
    resumed_at                    when `cluster resume` began
    losses, warning               the output of `cluster resume --dry-run`
    settled                       orders, payments to refund, denylist and offers after the listed commands
    orders, audit                 the end, after the crowd has bought the rest

An exchange has events in several shards, and so has a refund after it. If PostgreSQL has only some of them, the product
can neither repeat the change nor count its units exactly. The calls for that order then count as in doubt.
"""
from __future__ import annotations

import collections
from collections.abc import Iterable
from typing import Any

from check.model import in_parts, not_kept
from check.verdict import Case, Result
from history import Call

BASE32 = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"
WAS_PAID = ("paid", "refunded")
HAS_UNITS = ("pending_payment", *WAS_PAID)  # the units of a refund count as new stock if they are restocked
REFUND_EVENTS = ("order.refunded", "order.partially_refunded")


def index_of_order(order: str) -> int:
    """An order id contains the log index at which the order was placed."""
    return sum(BASE32.index(digit) << 5 * place for place, digit in enumerate(reversed(order))) >> 22


def lines_of(order: dict[str, Any]) -> list[list[Any]]:
    return sorted([line["sku"], line["quantity"]] for line in order["lines"])


def identify(event: dict[str, Any]) -> tuple[Any, ...]:
    """Returns what connects an event with the call that caused it."""
    kind = event["type"]
    if kind in ("order.placed", "order.exchange_placed"):
        return "place", event["order"]
    if kind == "order.exchanged":
        return "exchanged", event["order"]
    if kind == "order.updated":
        return "extras", event["order"], event["log_index"]
    if kind in REFUND_EVENTS:
        return "refund", event["order"], event["log_index"]
    if kind == "order.cancelled":
        return "cancel", event["order"]
    if kind == "stock.changed":
        return "adjust", event.get("reason")
    if kind == "sale.changed":
        return "price", event.get("sku"), event["log_index"]
    return "pay", event.get("payment")


class Before:
    """What the old cluster told the clients, and which part of that survived."""

    def __init__(self, case: Case) -> None:
        self.final = final = case.final
        self.in_postgres = {identify(event) for event in final["events"]} | {("deny", user) for user in final["denied"]}
        calls = [c for c in case.history.calls if c.t_ret is not None and c.t_ret <= final["destroyed_at"]]
        self.in_doubt = [c for c in calls if c.status == "unknown"]
        self.acknowledged = [c for c in calls if c.status == "ok" and c.op != "enter" and (not c.is_read or c.said("order"))]
        later = [c for c in self.acknowledged if not self.in_backup(c)]
        traced = [c for c in later if self.events_of(c) & self.in_postgres]
        torn = {c.get("order") for c in traced if not self.events_of(c) <= self.in_postgres}
        self.in_doubt += [c for c in traced if c.op in ("exchange", "refund") and c.get("order") in torn]
        unknown = (set(later) - set(traced)) | set(self.in_doubt)
        self.known = [c for c in self.acknowledged if c not in unknown]

    def in_backup(self, call: Call) -> bool:
        index = index_of_order(call.said("order")) if call.said("order") else call.index
        return bool(index <= self.final["backup_index"])

    def events_of(self, call: Call) -> set[tuple[Any, ...]]:
        first, holder = call.get("order"), call.get("holder")
        if call.op == "exchange":
            return {self.identify(call), ("exchanged", holder), *[("extras", first, call.index)] * (holder != first),
                    *[("refund", first, call.index)] * (call.said("refunded_now") > 0)}
        if call.op == "refund" and holder and call.get("kind") != "money":
            return {self.identify(call), ("refund", holder, call.index)}
        return {self.identify(call)}

    @staticmethod
    def identify(call: Call) -> tuple[Any, ...]:
        if call.said("order"):
            return "place", call.said("order")
        subject = {"refund": (call.get("order"), call.index), "price": (call.get("sku"), call.index),
                   "extras": (call.get("order"), call.index), "cancel": (call.get("order"),), "deny": (call.get("user"),)}
        return call.op, *subject.get(call.op, (call.key,))


# ---- hold ----

def check_hold(case: Case, result: Result) -> None:
    """Nothing is sold between the disaster and the resume, and the product says what it cannot know."""
    final = case.final
    calls = [c for c in case.history.calls if c.t_ret is not None and not c.is_read and
             final["destroyed_at"] < c.t_ret < final["resumed_at"]]
    result.looked_at = len(calls)
    for call in calls:
        if call.status == "ok":
            result.wrong(f"accepted before the resume: {call}")
    for op in ("place", "pay"):
        if not any(call.op == op and call.code == "ON_HOLD" for call in calls):
            result.wrong(f"no call of the kind {op} got ON_HOLD")
    for order in final["settled"]["orders"]:
        is_listed = "paid_with" in order  # a listed command repeats an exchange
        if index_of_order(order["order_id"]) > final["backup_index"] and not is_listed:
            result.wrong(f"order {order['order_id']} was placed during the hold")
    if final["survives"] in ("log", "neither") and "cannot know" not in final["warning"]:
        result.wrong(f"PostgreSQL was lost, but `cluster resume` does not say what it cannot know: {final['warning']!r}")


# ---- losses ----

def is_order_of(call: Call, order: dict[str, Any] | None) -> bool:
    return bool(order and order["user_id"] == call.get("user") and lines_of(order) == sorted(call.get("lines")))


class Settled:
    """The restored cluster after the listed commands, and the list. Each method tells whether a call is back or listed."""

    def __init__(self, before: Before) -> None:
        state = before.final["settled"]
        self.before = before
        self.orders = {order["order_id"]: order for order in state["orders"]}
        self.to_refund = {payment["payment_id"] for payment in state["payments"]}
        self.denied = {row["user_id"] for row in state["denylist"]}
        self.prices = {offer["sku"]: offer["unit_price"] for offer in state["offers"]}
        self.rows = {(row["kind"], row["id"]): row for row in before.final["losses"]}
        self.later: dict[str, list[Call]] = collections.defaultdict(list)  # the calls for each order that may have survived
        for call in (*before.known, *before.in_doubt):
            self.later[call.get("order")].append(call)
        self.reasons = {word.rstrip(";") for row in before.final["losses"] if row["kind"] == "stock_change"
                        for word in row["description"].split()}

    def listed_order(self, order: str) -> dict[str, Any]:
        return dict(self.rows.get(("order", order), {}).get("order", {}))

    def refunded(self, id_: str) -> int:
        """Returns what an order has given back, in the cluster or in rows that no command has repeated."""
        refunds = [row for row in self.before.final["losses"] if (row["kind"], row["id"]) == ("refund", id_)]
        if self.listed_order(id_):
            return sum(row["amount"] for row in refunds)
        manual = self.manual_exchanges(id_)
        manual += [row for row in refunds if manual and row["command"] is None]
        return int(self.orders.get(id_, {}).get("refunded_amount", 0)) + sum(row["amount"] or 0 for row in manual)

    def manual_exchanges(self, first: str) -> list[dict[str, Any]]:
        """Returns the rows of an order's exchanges that have no command, because prices have changed since."""
        return [row for row in self.before.final["losses"] if row["kind"] == "exchange" and row["command"] is None and
                row.get("order", {}).get("paid_with") == first]

    def place(self, call: Call) -> bool:
        id_ = call.said("order")
        order = self.orders.get(id_) if self.before.in_backup(call) else self.listed_order(id_)
        return is_order_of(call, order) and self.extras(call)

    read_turn = place

    def extras(self, call: Call) -> bool:
        """The order has the extras of this call or of a later one, unless it has ended unpaid."""
        id_ = call.said("order") or call.get("order")
        order = self.listed_order(id_) or self.orders.get(id_)
        if not order or order["status"] not in HAS_UNITS:
            return bool(order)
        later = [c for c in self.later[id_] if c.t > call.t and c.op in ("extras", "pay")]
        there = [[extra["label"], extra["amount"]] for extra in order.get("extras") or ()]
        return any(c.get("extras", []) == there for c in (call, *later))

    def exchange(self, call: Call) -> bool:
        """It is in the backup, or listed, and repeated if its row has a command. The difference is refunded once."""
        first, new = call.get("order"), call.said("order")
        if self.before.in_backup(call):
            is_there = is_order_of(call, self.orders.get(new))
        elif self.listed_order(first):
            is_there = is_order_of(call, self.listed_order(new))
        elif (row := self.rows.get(("exchange", new))) in self.manual_exchanges(first):
            is_there = is_order_of(call, row and row["order"])
        else:
            is_there = ("exchange", new) in self.rows and \
                any(order.get("paid_with") == first and is_order_of(call, order) for order in self.orders.values())
        calls = self.later[first]
        if any(c.op == "refund" or c in self.before.in_doubt for c in calls):
            return is_there  # a refund tells the total
        return is_there and bool(self.refunded(first) == sum(c.said("refunded_now") for c in calls if c.op == "exchange"))

    def pay(self, call: Call) -> bool:
        if call.said("state") not in WAS_PAID:
            return call.key in self.to_refund or ("payment", call.key) in self.rows
        return self.extras(call) and (self.orders.get(call.get("order"), {}).get("status") in WAS_PAID or
                                      self.listed_order(call.get("order")).get("payment_id") == call.key)

    def cancel(self, call: Call) -> bool:
        order = self.orders.get(call.get("order")) or self.listed_order(call.get("order"))
        return bool(order) and order["status"] not in HAS_UNITS

    def refund(self, call: Call) -> bool:
        return bool(self.refunded(call.get("order")) == call.said("refunded"))

    def adjust(self, call: Call) -> bool:
        return self.before.in_backup(call) or call.key in self.reasons  # check_stock counts the units

    def price(self, call: Call) -> bool:
        later = [c for c in (*self.before.known, *self.before.in_doubt) if c.op == "price" and c.t >= call.t]
        return any(c.get("sku") == call.get("sku") and c.get("price") == self.prices[c.get("sku")] for c in later)

    def deny(self, call: Call) -> bool:
        return call.get("user") in self.denied


def check_losses(case: Case, result: Result) -> None:
    """Every known change is back or listed."""
    before = Before(case)
    settled = Settled(before)
    result.looked_at = len(before.known)
    for call in before.known:
        if not getattr(settled, call.op)(call):
            result.wrong(f"{'the backup' if before.in_backup(call) else 'PostgreSQL'} knew it, but it is neither back nor "
                         f"listed: {call}")
    for call in before.acknowledged:
        if call.t_ret < case.final.get("saved_at", 0) and not before.in_backup(call):
            result.wrong(f"acknowledged before `snapshot save`, but not in the snapshot: {call}")
    in_backup = sum(map(before.in_backup, before.known))
    result.note(f"survives: {case.final['survives']}; acknowledged changes: {in_backup} in the backup, "
                f"{len(before.known) - in_backup} only in PostgreSQL, {len(before.acknowledged) - len(before.known)} in neither")


# ---- stock ----

def supplied(calls: Iterable[Call], parts: dict[str, Any]) -> list[tuple[str, int]]:
    """Returns the units that these calls add to the stock or take from it."""
    changes = []
    for call in calls:
        if call.op == "adjust":
            changes.append((call.get("sku"), call.get("delta")))
        elif call.op == "exchange":
            change = in_parts(not_kept(call.get("held"), call.get("lines")) if call.get("restock") else (), parts)
            change.subtract(in_parts(not_kept(call.get("lines"), call.get("held")), parts))
            changes += change.items()
        else:
            changes += in_parts(call.get("restocks", ()), parts).items()
    return changes


def promised(before: Before) -> dict[str, list[list[Any]]]:
    """Returns the order lines of every order whose buyer can expect its units, whether or not the cluster has it.
    An exchange counts as a change of the stock, because a listed command repeats it under another order id."""
    final = before.final
    last = {event["order"]: event for event in final["events"] if event["type"].startswith("order.")}
    last.update({order["order_id"]: order for order in final["orders"]})
    paid = {call.get("order") for call in before.known if call.op == "pay" and call.said("state") in WAS_PAID}
    paid |= {event["order"] for event in final["events"] if event["type"] == "order.paid"}
    return {id_: lines_of(order) for id_, order in last.items()
            if "paid_with" not in order and (order["status"] in HAS_UNITS or id_ in paid)}


def check_stock(case: Case, result: Result) -> None:
    """The known orders of the old cluster and the orders of the new one add up to the stock, and not to more."""
    before = Before(case)
    orders, parts = promised(before), case.final.get("parts", {})
    result.looked_at = len(orders)
    present = {order["order_id"] for order in case.final["orders"]}
    later = [c for c in case.history.calls if c.op == "place" and c.t > case.final["resumed_at"]]
    for call in later:
        if call.status == "ok" and call.said("order") not in present:
            result.wrong(f"the restored cluster has lost its own order: {call}")
    sold: collections.Counter[str] = collections.Counter()
    sold_later: collections.Counter[str] = collections.Counter()
    for id_, lines in orders.items():
        sold.update(in_parts(lines, parts))
        if id_ in present and index_of_order(id_) > case.final["backup_index"]:
            sold_later.update(in_parts(lines, parts))
    known, in_doubt = supplied(before.known, parts), supplied(before.in_doubt, parts)
    # If only the new order of an exchange is known, all its units are held back.
    in_doubt += [(sku, -n) for c in before.in_doubt if c.op == "exchange" for sku, n in in_parts(c.get("lines"), parts).items()]
    for sku in sorted({sku for sku, _ in known}):
        stock = sum(units for name, units in known if name == sku)
        least, most = (stock + sum(pick(units, 0) for name, units in in_doubt if name == sku) for pick in (min, max))
        last_answer = [call.code for call in later if call.get("lines")[0][0] == sku][-1:]
        # PostgreSQL can know an order and lack the delivery that it came from. Nothing more may be sold then.
        if sold[sku] > most and sold_later[sku] > 0:
            result.wrong(f"{sold[sku]} of {most} units of {sku} are sold, {sold_later[sku]} of them after the restore")
        elif last_answer == ["SALE_PAUSED"]:
            result.note(f"the restore paused the sales of {sku}")
        elif last_answer != ["SOLD_OUT"]:
            result.wrong(f"the crowd did not buy all of {sku}: its last answer was {last_answer}")
        elif sold[sku] < least:
            result.wrong(f"{sku} is sold out after {sold[sku]} of {least} units")


def check_audit(case: Case, result: Result) -> None:
    audit = case.final["audit"]
    result.looked_at = 1
    if audit["status"] != 0:
        result.wrong(f"holdfastctl audit ends with status {audit['status']}: {audit['output']}")
