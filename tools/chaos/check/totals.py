"""Every cent and every unit is accounted for: in the final orders (for invariants.py), and in their events (for outbox.py).

These checks need no model. They only add up.
"""
import collections
from typing import Any

from check.effects import Effect
from check.model import in_parts, not_kept
from check.verdict import Result

Record = dict[str, Any]
REFUND_EVENTS = ("order.refunded", "order.partially_refunded", "order.exchanged")
FAILED_SUFFIX = "-failed"
TOLD_BY_EVERY_EVENT = ("amount", "extras", "replaces", "replaced_by", "paid_with", "payment_pending")


def parts_of(skus: dict[str, Record]) -> dict[str, list[tuple[str, int]]]:
    return {sku: [(p["sku"], p["quantity"]) for p in s["parts"]] for sku, s in skus.items() if s.get("parts")}


def units(order: Record, member: str = "quantity") -> list[tuple[str, int]]:
    return [(line["sku"], line.get(member, 0)) for line in order["lines"]]


def described(order: Record) -> Record:
    """Returns the money, units and links of an order, a row or an event, each of which omits or nulls what it lacks."""
    left = [(line["sku"], line["quantity"] - (line.get("refunded") or 0)) for line in order["lines"]]
    return {"amount": order["amount"], "refunded_amount": order.get("refunded_amount") or 0,
            "extras": tuple((x["label"], x["amount"]) for x in order.get("extras") or ()),
            "left": tuple(item for item in left if item[1]), "payment_pending": bool(order.get("payment_pending")),
            **{name: order.get(name) for name in ("replaces", "replaced_by", "paid_with")}}


def check_sum(name: str, order: Record, result: Result) -> None:
    if not all("unit_price" in line for line in order.get("lines", [{}])):
        return
    goods = sum(line["quantity"] * line["unit_price"] for line in order["lines"])
    extras = sum(x["amount"] for x in order.get("extras", ()))
    if order.get("goods_amount", goods) != goods or order["amount"] != goods + extras:
        result.wrong(f"{name}: order lines of {goods} and extras of {extras} do not add up to its amounts: {order}")


def is_failed_refund(payment: Record) -> bool:
    return bool(payment["payment_id"].endswith(FAILED_SUFFIX))


def check_debts(debts: dict[str, int], final: Record, result: Result) -> None:
    """The money of failed refunds is listed as owed. debts: the expected amount for each payment ID."""
    listed = {row["payment_id"].removesuffix(FAILED_SUFFIX): row["amount"] - row["refunded_amount"]
              for row in (final.get("postgres") or {}).get("payments", ()) if is_failed_refund(row) and not row["returned_at"]}
    for payment in sorted(debts.keys() | listed.keys()):
        if debts.get(payment, 0) != listed.get(payment, 0):
            result.wrong(f"refunds of {debts.get(payment, 0)} of payment {payment} have failed, "
                         f"but {listed.get(payment, 0)} is listed as owed")


# ---- the final orders ----

def check_orders(orders: dict[str, Record], effects: list[Effect], result: Result) -> None:
    successors = collections.defaultdict(list)
    for number, order in orders.items():
        check_sum(f"order {number}", order, result)
        if not 0 <= order.get("refunded_amount", 0) <= order["amount"]:
            result.wrong(f"order {number} has refunded {order['refunded_amount']} of {order['amount']}")
        if "paid_with" in order:
            successors[order["paid_with"]].append(number)
    for first, later in successors.items():
        check_exchanges(orders, [first, *sorted(later)], result)
    for e in effects:
        order = orders.get(e.fields["order"], {}) if e.op == "pay" and e.ok else {}
        if order and order["amount"] != e.fields["amount"]:
            result.wrong(f"an order of {order['amount']} has accepted another amount: {e}")


def check_exchanges(orders: dict[str, Record], chain: list[str], result: Result) -> None:
    """Only the first order has money, only the newest has units, and each names the next."""
    if chain[0] not in orders or orders[chain[0]].get("replaced_by") != chain[-1]:
        result.wrong(f"order {chain[0]} has paid for {chain[1:]}, and does not name the newest")
        return
    for old, new in zip(chain, chain[1:]):
        if orders[new].get("replaces") != old or (old != chain[0] and orders[old].get("replaced_by") != new):
            result.wrong(f"the orders {old} and {new} of an exchange do not name each other")
        if described(orders[old])["left"]:
            result.wrong(f"order {old} was exchanged, and still has units")
        if orders[new]["amount"] != 0:
            result.wrong(f"order {new} comes from an exchange, and costs {orders[new]['amount']}")


# ---- events ----

def check_events(events: list[Record], final: Record, result: Result) -> None:
    """A receiver that only adds up the events of each order arrives at the final order."""
    of_order = collections.defaultdict(list)
    for event in events:
        if event["type"].startswith("order."):
            check_sum(f"event {event['sequence']}", event["payload"], result)
            of_order[event["aggregateid"]].append(event)
    for number, order in (final.get("orders") or {}).items():
        if of_order[number]:
            there, told = described(order), added_up(of_order[number])
            if wrong := {name: (value, there[name]) for name, value in told.items() if value != there[name]}:
                result.wrong(f"the events of order {number} and the order differ: {wrong}")


def refund_in(event: Record) -> tuple[int, list[tuple[str, int]]]:
    """Returns the money and the units that go back."""
    p = event["payload"]
    return p["refunded_now"], units(p, "refunded_now")


def added_up(events: list[Record]) -> Record:
    last = events[-1]["payload"]
    left, money = collections.Counter(dict(units(last))), 0
    for cents, back in (refund_in(event) for event in events if event["type"] in REFUND_EVENTS):
        money += cents
        left.subtract(dict(back))
    told = {name: described(last)[name] for name in TOLD_BY_EVERY_EVENT}
    had_units = not any(event["type"] == "order.refund_due" for event in events)
    return {**told, "refunded_amount": money, **({"left": tuple(x for x in left.items() if x[1])} if had_units else {})}


def check_received(events: list[Record], effects: list[Effect], final: Record, result: Result) -> None:
    """`received` is the adjustments, less the units that the events of orders gave back without restocking."""
    skus, parts = final["skus"], parts_of(final["skus"])
    placed = {e["aggregateid"]: e["payload"] for e in events if e["type"] == "order.exchange_placed"}
    unpaid = {e["aggregateid"] for e in events if e["type"] == "order.refund_due"}
    expected = in_parts([(e.fields["sku"], e.fields["delta"]) for e in effects if e.op == "adjust" and e.ok], {})
    for event in events:
        if event["type"] in REFUND_EVENTS and not event["payload"].get("restocked") and event["aggregateid"] not in unpaid:
            gone = refund_in(event)[1]
            if event["type"] == "order.exchanged":
                gone = not_kept(gone, units(placed.get(event["payload"]["replaced_by"], {"lines": []})))
            expected.subtract(in_parts(gone, parts))
    for sku in skus.keys() - parts.keys():
        if skus[sku]["received"] != expected[sku]:
            result.wrong(f"{sku}: {skus[sku]['received']} received, the adjustments and the events make {expected[sku]}")
