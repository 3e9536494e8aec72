"""The schemas of a sale's scalar options, from proto/record/sale_option_table.h.

The environment variable SALE_OPTIONS names the file that write_sale_options.c printed: one JSON object per line.
"""
import json
import os
import pathlib
from typing import Any

from kinds import FLAG, INT, TIME, Fields, Schema, field, one_of

ROWS = [json.loads(line) for line in pathlib.Path(os.environ["SALE_OPTIONS"]).read_text().splitlines()]


def option_schema(row: dict[str, Any]) -> Schema:
    if row["type"] == "number":
        return field(INT, row["about"], minimum=row["min"], maximum=row["max"], default=row["initial"])
    if row["type"] == "flag":
        return field(FLAG, row["about"], default=bool(row["initial"]))
    if row["type"] == "word":
        default = {"default": row["words"][row["initial"] - row["min"]]} if row["initial"] >= row["min"] else {}
        return field(one_of(*row["words"]), row["about"], **default)
    return field(TIME, row["about"])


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
