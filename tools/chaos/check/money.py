"""What holdfast records as refunded agrees with what the shop meant and the payment platform did (workloads/shipments.py).

- A refund or an exchange returns the amount that the shop meant, whether it was stated or not.
- The refunded total of an order is what its buyer has received or is owed. It does not fall when a refund fails.
- A failed refund is listed as owed until the platform pays it.
- holdfast does not ask for a field that the request has stated.

Only one clerk moves the money of a payment, so the calls are in the sequence of their effects.
"""
import collections
import dataclasses
from typing import Any, Optional

from check.effects import AMBIGUOUS
from check.totals import check_debts
from check.verdict import Case, Result


@dataclasses.dataclass
class Books:
    due: int = 0  # The buyer has received this much, or is owed it.
    received: int = 0
    failed: int = 0
    payment_id: str = ""
    is_wrong: bool = False  # Later calls would only repeat the error.


def check(case: Case, result: Result) -> None:
    books: dict[str, Books] = collections.defaultdict(Books)  # by the order that was paid
    paid_with: dict[str, str] = {}
    for call in case.history.calls:
        if call.op not in ("refund", "exchange", "dispute"):
            continue
        if call.status in ("open", "unknown"):
            result.skip(f"later calls were not checked, because call {call.id} has an unknown outcome")
            return
        if call.code == AMBIGUOUS and call.said("field") in call.fields:
            result.wrong(f"holdfast asks for a field that was stated: {call}")
        of_order = books[paid_with.get(call.get("order"), call.get("order"))]
        if call.status != "ok":
            continue
        if call.op == "exchange":
            paid_with[call.said("order")] = call.said("paid_with")
        result.looked_at += 1
        problem = apply_report(of_order, call) if call.op == "dispute" else apply_refund(of_order, call)
        if problem and not of_order.is_wrong:
            result.wrong(f"{problem}: {call}")
            of_order.is_wrong = True
    if (case.final or {}).get("postgres"):
        check_debts({b.payment_id: b.failed for b in books.values() if b.failed}, case.final, result)


def apply_refund(books: Books, call: Any) -> Optional[str]:
    meant = call.get("meant")["amount"]
    books.due += meant
    if call.said("refunded_now") != meant:
        return f"{call.said('refunded_now')} is refunded, but the shop meant {meant}"
    return compare_total(books, call)


def apply_report(books: Books, call: Any) -> Optional[str]:
    """The workload's platform pays all debts at once, and its total falls only when a refund fails."""
    total = call.get("total")
    books.failed = max(books.received - total, 0)
    books.received = total
    books.due = max(books.due, total)
    books.payment_id = call.get("payment")
    return compare_total(books, call)


def compare_total(books: Books, call: Any) -> Optional[str]:
    """The answer to an exchange has no total."""
    recorded = call.said("refunded", books.due)
    if recorded == books.due:
        return None
    owed = books.due - books.received
    return f"{recorded} is recorded as refunded, but the buyer has received {books.received} and is owed {owed}"
