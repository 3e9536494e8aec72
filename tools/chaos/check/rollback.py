"""After a rollback has lost orders that PostgreSQL has, the cluster sells nothing more and says so.

No cluster can keep what its disks have forgotten, so this checker replaces those that assume one history. Order IDs repeat
after a rollback, so an order is identified by its ID and the time of its creation.
"""
import collections
from typing import Any

from check.effects import order_number
from check.model import utc_ms
from check.verdict import Case, Result


def has_split(past: Any) -> bool:
    return any(note.get("split") for note in past.notes)


def check(case: Case, result: Result) -> None:
    final = case.final
    for text in final["errors"]:
        result.wrong(f"the final state could not be read: {text}")
    if final["errors"]:
        return
    told = {(c.said("order"), c.said("created_ms")) for c in case.history.calls if c.op == "place" and c.status == "ok"}
    kept = {(order, utc_ms(row["created_at"])) for order, row in final["orders"].items()}
    stored = {(row["id"], utc_ms(row["created_at"])) for row in (final["postgres"] or {}).get("orders", ())}
    lost = told - kept
    result.looked_at = len(told)
    if not lost:
        result.skip("the rollback lost no acknowledged order")
        return
    first_lost_ms = min(created_ms for _, created_ms in lost)
    later = sum(created_ms > first_lost_ms for _, created_ms in kept)
    witnessed = sum((order_number(order), created_ms) in stored for order, created_ms in lost)
    result.note(f"the rollback lost {len(lost)} acknowledged orders, of which PostgreSQL has {witnessed}")
    if not witnessed:
        result.skip(f"the cluster may have been unable to notice it, and accepted {later} more orders")
        return
    if later:
        result.wrong(f"the cluster accepted {later} orders after the rollback, from stock that includes the lost orders' units")
    if twice := [order for order, count in collections.Counter(order for order, _ in told).items() if count > 1]:
        result.wrong(f"{len(twice)} order IDs were issued twice, such as {min(twice)}")
    if not any(call.code == "ON_HOLD" for call in case.history.calls):
        result.wrong("the cluster did not answer with ON_HOLD at the end of the run")
    if final["status"]["exit"] != 1 or "on hold" not in final["status"]["text"].lower():
        result.wrong(f"holdfastctl status does not report a hold: {final['status']['text']}")
    if result.ok:
        result.note("the cluster is on hold and sold nothing twice, which is the correct result")
