"""holdfast's stock agrees with the units that physically exist, which the warehouse has noted (workloads/warehouse.py).

- A count with `sold` corrects the total exactly. One with only an ETag may correct less, but never more or the wrong way.
- A count is refused only if orders hold more units than exist.
- Buyers never pay for more units than have arrived.

The audit cannot see these errors, because the books add up after a wrong count, too.
"""
from typing import Any

from check.verdict import Case, Result


def check(case: Case, result: Result) -> None:
    movements = [note for note in case.history.notes if "shelf" in note]
    for sku in sorted({note["shelf"] for note in movements}):
        of_sku = [note for note in movements if note["shelf"] == sku]
        check_sales(case, sku, sum(note["arrived"] for note in of_sku), result)
        check_counts(case, sku, of_sku, result)
    if not result.looked_at:
        result.skip("no count was accepted")


def check_sales(case: Case, sku: str, arrived: int, result: Result) -> None:
    effects = [e for e in case.gathered()[0] if e.ok]
    paid = {e.fields["order"] for e in effects if e.op == "pay" and e.said["state"] == "paid"}
    lines = [line for e in effects if e.op == "place" and e.said["order"] in paid for line in e.fields["lines"]]
    sold = sum(quantity for name, quantity in lines if name == sku)
    if sold > arrived:
        result.wrong(f"{sku}: buyers paid for {sold} units, but only {arrived} ever existed")


def check_counts(case: Case, sku: str, movements: list[dict[str, Any]], result: Result) -> None:
    """Only the warehouse changes the total, one call after the other. Shipped units stay part of it."""
    booked = 0
    for call in case.history.calls:
        if call.op not in ("adjust", "count") or call.get("sku") != sku:
            continue
        if call.status in ("open", "unknown"):
            result.skip(f"{sku}: later counts were not checked, because call {call.id} has an unknown outcome")
            return
        if call.op == "adjust":
            booked += call.get("delta") if call.status == "ok" else 0
            continue
        existing = sum(note["arrived"] - note.get("broken", 0) for note in movements if note["t"] <= call.t)
        if call.status != "ok":
            is_short = call.code == "INSUFFICIENT_STOCK" and existing < booked
            if 400 <= call.said("http", 0) < 500 and not is_short:
                result.wrong(f"{sku}: a correct count was refused: {call}")
            continue
        result.looked_at += 1
        least, most = (existing, existing) if "sold" in call.fields else sorted((booked, existing))
        total = booked + call.said("change")
        if not least <= total <= most:
            result.wrong(f"{sku}: a count changed the total from {booked} to {total}, but {existing} units exist: {call}")
        booked = total
