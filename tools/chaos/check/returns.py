"""A unit that was returned goes on sale once, even if PostgreSQL has lost its refund (workloads/returns.py).

- No order is refunded with restocking twice.
- The units that are available, reserved or with buyers do not exceed those that were received.

The audit cannot see this, because the books add up after a second refund, too. This checker replaces the others, which assume
that orders stay in memory and that PostgreSQL has all of them in the end.
"""
import collections
from typing import Any

from check.verdict import Case, Result


def check(case: Case, result: Result) -> None:
    refunds = collections.defaultdict(list)
    for call in case.history.calls:
        if call.op == "refund":
            refunds[call.get("order")].append(call)
    check_stock(case, refunds, result)  # First, because a report keeps only the first few problems.
    for order, calls in refunds.items():
        keys = {call.get("key") for call in calls if call.status == "ok"}
        if len(keys) > 1:
            result.wrong(f"order {order} was refunded and restocked {len(keys)} times")
    result.looked_at = count_repeated(case, refunds)
    if not result.looked_at:
        result.skip("no refund that could have been lost was repeated")


def may_have_succeeded(call: Any) -> bool:
    return call.status != "refused" or bool(call.said("doubtful"))


def check_stock(case: Case, refunds: dict[str, list[Any]], result: Result) -> None:
    if "skus" not in case.final:
        result.wrong(f"the final stock could not be read: {case.final['errors']}")
        return
    succeeded = [call for call in case.history.calls if call.status == "ok"]
    paid = {call.get("order") for call in succeeded if call.op == "pay" and call.said("state") == "paid"}
    kept = {order for order in paid if not any(may_have_succeeded(call) for call in refunds.get(order, ()))}
    lines_of = {call.said("order"): call.get("lines") for call in succeeded if call.op == "place"}
    for sku, row in case.final["skus"].items():
        received = sum(call.get("delta") for call in succeeded if call.op == "adjust" and call.get("sku") == sku)
        with_buyers = sum(quantity for order in kept for name, quantity in lines_of[order] if name == sku)
        promised = row["available"] + row["reserved"] + with_buyers
        if promised > received:
            result.wrong(f"{sku}: {promised} units are on sale or sold, but only {received} exist")


def count_repeated(case: Case, refunds: dict[str, list[Any]]) -> int:
    """The orders that were refunded again. With `pg-rollback`, only those count that were paid before the copy, first refunded
    while it lasted, and refunded again after it was put back."""
    rollback = next((band for band in case.history.faults if band.kind == "pg-rollback" and band.end), None)
    if rollback is None:
        return sum(len(calls) > 1 for calls in refunds.values())
    copied, restored = rollback.start, rollback.end
    paid_before = {call.get("order") for call in case.history.calls if call.op == "pay" and call.t < copied}
    return sum(order in paid_before and calls[0].status == "ok" and copied < calls[0].t < restored < calls[-1].t
               for order, calls in refunds.items())
