"""The schemas of a sale's scalar options, from proto/record/sale_option_table.h.

The environment variable SALE_OPTIONS names the file that write_sale_options.c printed: one JSON object per line.
"""
import json
import os
import pathlib
from typing import Any

from kinds import FLAG, INT, TIME, Fields, Schema, field, one_of

ROWS = [json.loads(line) for line in pathlib.Path(os.environ["SALE_OPTIONS"]).read_text().splitlines()]
# For the early options whose row has no description, or too short a one for the reference.
DESCRIPTIONS = {
    "eligibility_opens_at": "the start of the window in which eligibility is granted; set both ends or neither",
    "eligibility_closes_at": "the end of that window, not later than `closes_at`",
    "eligibility_required": "only [eligible users](routes.md#grant-eligibility-to-a-user) can order; always true if there is an "
                            "`open_to_all_at`",
    "allocation": "how units are allocated: to whoever orders first, or by a [waiting line or draw](../guides/waiting-line.md)",
    "draws_at": "when entries close, which must be before `closes_at`; required for a draw, and not allowed otherwise",
    "opens_at": "the time from which buyers can order",
    "closes_at": "the time at which the sale ends",
    "payment_timeout_ms": "the time to pay, in milliseconds",
    "late_payment": "with `accept_if_available`, a [late payment](problems.md#deadlines-and-late-payments) can still pay the "
                    "order; with `refund`, you must refund it unless it was sent on time",
    "orders_per_user_max": "the maximum number of unpaid and paid orders per user",
    "units_per_user_max": "the maximum number of units per user; 0 means no limit",
    "eligibility_limit": "the maximum number of eligibilities; 0 means no limit",
    "eligibility_ratio_permille": "the maximum number of eligibilities per 1000 units on offer; 0 means no limit",
    "strikes_max": "the number of unpaid orders (strikes) after which a user is put on the denylist; 0 means never",
    "denial_ms": "how long that denial lasts; 0 means permanently. It never shortens an existing denial",
}


def option_schema(row: dict[str, Any]) -> Schema:
    about = DESCRIPTIONS.get(row["name"], row["about"])
    if row["type"] == "number":
        return field(INT, about, minimum=row["min"], maximum=row["max"], default=row["initial"])
    if row["type"] == "flag":
        return field(FLAG, about, default=bool(row["initial"]))
    if row["type"] == "word":
        default = {"default": row["words"][row["initial"] - row["min"]]} if row["initial"] >= row["min"] else {}
        return field(one_of(*row["words"]), about, **default)
    return field(TIME, about)


def options(later: bool) -> Fields:
    return {row["name"] + ("!" if row["needed"] else ""): option_schema(row) for row in ROWS if row["later"] == later}


def early_options() -> Fields:
    """In the order in which the document has always listed them, which differs from that of the table."""
    first = ("eligibility_opens_at", "eligibility_closes_at", "opens_at!", "closes_at!", "payment_timeout_ms", "late_payment",
             "eligibility_required", "open_to_all_at", "eligibility_granted_by", "rehearsal")
    fields = options(later=False)
    return {**{name: fields[name] for name in first}, **fields}


EARLY_OPTIONS = early_options()
LATER_OPTIONS = options(later=True)
