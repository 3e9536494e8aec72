"""PostgreSQL equals the engine, row for row, after the persister has taken everything.

Compares what psql read of one snapshot with what the gateway's strong reads gave: orders with their extras, refunds and links,
lines, eligibilities, payments, watermarks, and the arithmetic of ids and shards. `holdfastctl audit` compares the same things with
other code; both must be content.
"""
from check.effects import order_number
from check.invariants import NODE_CHECKS
from check.model import utc_ms
from check.totals import described, is_failed_refund

SAME = ("status", "version", "amount", "currency", "sale_id", "user_id", "created_index", "changed_index")
LINKS = ("replaces", "replaced_by", "paid_with")
TIMES = ("created_at", "changed_at", "pay_by")


def shard_of(user, shards):
    """FNV-1a (32 bit) of the id modulo the number of shards: docs/reference/sql-schema.md."""
    h = 2166136261
    for byte in user.encode():
        h = (h ^ byte) * 16777619 & 0xFFFFFFFF
    return h % shards


def check(case, result):
    final, tables = case.final, case.final["postgres"]
    if not tables.get("cluster"):
        result.wrong("no persister has written to this database")
        return
    shards = tables["cluster"]["shards"]
    _orders(final.get("orders") or {}, tables, shards, result)
    _rights(final.get("rights") or {}, tables["eligibilities"], shards, result)
    _payments(case, tables, result)
    _watermarks(tables, shards, result)
    audit = final.get("audit") or {"exit": -1, "rows": []}
    if audit["exit"] != 0:
        result.wrong(f"holdfastctl audit ended with {audit['exit']}: {audit.get('stderr', '').strip()}")
    for row in audit["rows"]:
        if row["check"] not in NODE_CHECKS and row["ok"] is False:
            result.wrong(f"audit: {row['check']} of {row['subject']}: {row['detail']}")
        if row["subject"] == "-" or "not looked at" in row["detail"]:
            result.wrong(f"the audit did not check PostgreSQL: {row['detail']}")


def _told(order, lines, shard):
    """What a row and the engine must say alike."""
    return {**{k: order[k] for k in SAME}, **{k: utc_ms(order[k]) for k in TIMES}, "shard": shard,
            "lines": [(x["sku"], x["quantity"], x["unit_price"]) for x in lines]}


def _orders(orders, tables, shards, result):
    rows, lines = {}, {}
    for row in tables["orders"]:
        if row["id"] in rows:
            result.wrong(f"order {row['id']} has two rows")
        rows[row["id"]] = row
    for line in sorted(tables["order_lines"], key=lambda x: (x["order_id"], x["line"])):
        lines.setdefault(line["order_id"], []).append(line)
    numbers = {order_number(text): text for text in orders}
    for number, text in numbers.items():
        result.looked_at += 1
        o, row = orders[text], rows.pop(number, None)
        if row is None:
            result.wrong(f"order {text} has no row")
            continue
        of_order = lines.pop(number, [])
        engine = _told(o, o["lines"], shard_of(o["user_id"], shards))
        there = _told(row, of_order, row["shard"])
        engine.update(described({**o, **{k: order_number(o[k]) for k in LINKS if k in o}}))
        there.update(described({**row, "lines": of_order}))
        wrong = {k: (there[k], engine[k]) for k in engine if there[k] != engine[k]}
        if wrong:
            result.wrong(f"order {text}: row and engine differ: {wrong}")
        if number & 1023 != row["shard"] or any(x["shard"] != row["shard"] for x in of_order):
            result.wrong(f"order {text} is in shard {row['shard']}, its id says {number & 1023}")
        if [x["line"] for x in of_order] != list(range(1, len(of_order) + 1)):
            result.wrong(f"order {text}: its lines are numbered {[x['line'] for x in of_order]}")
    for number in rows:
        result.wrong(f"a row of order {number}, which the engine does not know")
    for number in lines:
        result.wrong(f"lines of order {number}, which the engine does not know")


def _rights(rights, rows, shards, result):
    there = {}
    for row in rows:
        name = f"{row['sale_id']}/{row['user_id']}"
        result.looked_at += 1
        if name in there:
            result.wrong(f"the eligibility {name} has two rows")
        there[name] = row["granted"]
        if row["shard"] != shard_of(row["user_id"], shards):
            result.wrong(f"the eligibility {name} is in shard {row['shard']}")
    for name in rights.keys() | there.keys():
        if rights.get(name) != there.get(name):  # both keep a revoked one
            result.wrong(f"the eligibility {name}: {there.get(name)} in PostgreSQL, {rights.get(name)} in the engine")


def _payments(case, tables, result):
    """Each payment event that had an effect or must be paid back: one row, with what the platform reported."""
    effects, _, doubtful = case.gathered()
    unsure = {c.key for c in doubtful if c.op == "pay"}
    wanted = {}
    for e in effects:
        if e.op != "pay":
            continue
        if e.ok:
            wanted[e.key] = (e.said["state"], e)
        elif e.code in ("ORDER_NOT_PAYABLE", "AMOUNT_MISMATCH") and e.fields["amount"] > 0:
            wanted[e.key] = ("rejected", e)
    for row in tables["payments"]:
        if is_failed_refund(row):
            continue  # The checkers `witness` and `money` know which refunds have failed.
        result.looked_at += 1
        name, e = wanted.pop(row["payment_id"], (None, None))
        if e is None:
            if row["payment_id"] not in unsure:
                result.wrong(f"a payment row that was never acknowledged, or is a duplicate: {row}")
            continue
        want = (name, order_number(e.fields["order"]), e.fields["amount"], e.fields["currency"], e.index)
        if want != (row["outcome"], row["order_id"], row["amount"], row["currency"], row["log_index"]):
            result.wrong(f"the payment row {row} differs from the response: {e}")
    for name, e in wanted.values():
        result.wrong(f"a payment ({name}) has no row: {e}")


def _watermarks(tables, shards, result):
    last = {}
    for event in tables["outbox"]:
        last[event["shard"]] = max(last.get(event["shard"], 0), event["sequence"])
    marks = {row["shard"]: row for row in tables["watermark"]}
    # A shard without events gets its row when the persister first comes by; nothing is promised of it before.
    if not set(last) <= set(marks) <= set(range(shards)):
        result.wrong(f"watermarks of {len(marks)} shards, there are {shards}, {len(last)} with events")
    for shard, sequence in last.items():
        if shard in marks and marks[shard]["sequence"] < sequence:
            result.wrong(f"shard {shard}: an event {sequence} beyond the watermark {marks[shard]['sequence']}")
