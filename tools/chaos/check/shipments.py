"""What holdfast offers agrees with the physical shelves, whose movements the clerks have noted (workloads/shipments.py).

- No unit is on sale that does not exist, except for losses that neither a write-off nor a count could report yet.
- No unit stays off sale, except those that the last count missed because they were in hand, and those that the platform has
  refunded since. `on_hand` includes the latter.
- No unit ships twice, and `shipped` is what buyers have.
- Only a movement makes a count with `stock_version` stale.

A SKU's clerk makes one call after the other, so each of its readings has an exact physical state. Buyers do not disturb
that, because a reading includes the units that their orders hold. The audit cannot see these errors: the books still add up.
"""
import collections
import dataclasses
from typing import Any, Optional

from check.verdict import Case, Result

BOOKINGS = ("adjust", "write_off", "ship", "refund", "exchange")


@dataclasses.dataclass
class Tolerance:
    """By how many units the books may differ from what exists."""
    too_many: int = 0
    too_few: int = 0


@dataclasses.dataclass
class Units:
    on_shelf: int = 0
    in_hand: int = 0
    with_buyers: int = 0
    to_restock: int = 0  # The platform has refunded them, and they are on the shelf.
    tolerance: Tolerance = dataclasses.field(default_factory=Tolerance)
    after_count: Tolerance = dataclasses.field(default_factory=Tolerance)  # Once the latest counting is reported.
    booked_at: int = 0  # The time of the last booking.
    version_read_at: dict[int, int] = dataclasses.field(default_factory=dict)


def check(case: Case, result: Result) -> None:
    check_orders(case, result)
    steps = collections.defaultdict(list)
    for note in case.history.notes:
        if "shelf" in note:
            steps[note["shelf"]].append((note["t"], note))
    for call in case.history.calls:
        if call.op in (*BOOKINGS, "count", "read_sku"):
            steps[call.get("sku") or call.get("lines")[0][0]].append((call.t, call))
    for sku, of_sku in sorted(steps.items()):
        check_shelf(sku, [step for _, step in sorted(of_sku, key=lambda pair: pair[0])], result)
    for op in ("count", "read_sku"):
        if not any(call.op == op and call.status == "ok" for call in case.history.calls):
            result.skip(f"no {op} call has succeeded")


def check_orders(case: Case, result: Result) -> None:
    """A refund of a shipped unit does not entitle the order to another one."""
    succeeded = [call for call in case.history.calls if call.status == "ok"]
    left = {call.said("order"): call.get("lines")[0][1] for call in succeeded if call.op == "place"}
    for call in succeeded:
        order = call.get("order")
        if call.op == "ship":
            units = call.get("lines")[0][1]
            if units > left[order]:
                result.wrong(f"order {order} shipped {units} units, but had only {left[order]} left to ship: {call}")
            left[order] = max(0, left[order] - units)
        elif call.op in ("refund", "exchange"):  # Each gives back one unit.
            left[call.said("order", order)] = left.pop(order) - int(not call.get("meant")["shipped"])


def check_shelf(sku: str, steps: list[Any], result: Result) -> None:
    """Reports only the first error, because later readings would repeat it."""
    units = Units()
    for step in steps:
        problem = None
        if isinstance(step, dict):
            apply_movement(units, step)
        elif step.op == "read_sku":
            if step.status == "ok":
                result.looked_at += 1
                units.version_read_at[step.said("stock_version", 0)] = step.t
                problem = compare_reading(units, step)
        elif step.status in ("open", "unknown"):
            result.skip(f"{sku}: later readings were not checked, because call {step.id} has an unknown outcome")
            return
        elif step.op == "count":
            problem = apply_count(units, step)
        elif step.status == "ok":
            apply_booking(units, step)
        if problem:
            result.wrong(f"{sku}: {problem}: {step}")
            return


def apply_movement(units: Units, note: dict[str, Any]) -> None:
    units.on_shelf += note.get("on_shelf", 0)
    units.in_hand += note.get("in_hand", 0)
    units.with_buyers += note.get("with_buyers", 0)
    units.to_restock += note.get("to_restock", 0)
    for tolerance in (units.tolerance, units.after_count):
        tolerance.too_many += note.get("lost", 0)
    if "counted" in note:
        units.after_count = Tolerance(too_few=units.in_hand)


def apply_booking(units: Units, call: Any) -> None:
    units.booked_at = call.t
    if call.op == "write_off":
        for tolerance in (units.tolerance, units.after_count):
            tolerance.too_many -= call.get("units")


def apply_count(units: Units, call: Any) -> Optional[str]:
    """A count that is refused for being low has told holdfast the truth, too."""
    if call.status == "ok" or call.code == "INSUFFICIENT_STOCK":
        units.tolerance = dataclasses.replace(units.after_count)
        return None
    if "on_hand" not in call.fields or not 400 <= call.said("http", 0) < 500:
        return None
    has_moved = units.booked_at > units.version_read_at[call.get("stock_version")]
    return None if has_moved and call.code == "STALE_VERSION" else "a current count was refused"


def compare_reading(units: Units, call: Any) -> Optional[str]:
    available, reserved, sold = call.said("stock")[call.get("sku")]
    existing = units.on_shelf + units.in_hand
    owed = reserved + sold - units.with_buyers
    facts = f"{existing} exist and orders wait for {owed}"
    if call.said("shipped", units.with_buyers) != units.with_buyers:
        return f"{call.said('shipped')} units count as shipped, but buyers have {units.with_buyers}"
    if available < 0:
        return f"orders hold {-available} units that were never on sale"
    if available > max(0, existing + units.tolerance.too_many - owed):
        return f"{available} units are on sale, but {facts}"
    if available < existing - units.tolerance.too_few - units.to_restock - owed:
        return f"only {available} units are on sale, although {facts}"
    on_hand = call.said("on_hand", existing)
    if not existing - units.tolerance.too_few <= on_hand <= existing + units.tolerance.too_many:
        return f"{on_hand} units count as on hand, but {existing} exist"
    return None
