"""Units are neither made nor lost: what every node holds in the end.

- Each SKU: available + reserved + sold = received, reserved and sold not negative; and received is what the
  acknowledged adjustments and write-offs make of it, reserved and sold are what the orders say. A SKU with parts
  counts as its parts, and shows what the scarcest allows.
- Each order: its amounts add up, and after an exchange the money and the units are in one order each (totals.py).
- Digests equal at one log index on every node that was asked; every node answered.
- `holdfastctl audit` says so of every node, too: its full scan, its conservation, its own reading.
"""
from check import totals
from check.effects import STOCK_CHANGES
from check.model import in_parts, made_of

NODE_CHECKS = ("digest", "invariants", "conservation", "stock equal")


def check(case, result):
    final = case.final
    for text in final.get("errors", ()):
        result.wrong(f"the final state could not be read: {text}")
    skus, orders = final.get("skus", {}), final.get("orders", {})
    parts = totals.parts_of(skus)
    pools = {sku: s for sku, s in skus.items() if sku not in parts}
    _conservation(pools, parts, orders, result)
    _kits(skus, parts, result)
    _received(case, pools, parts, orders, result)
    totals.check_orders(orders, case.gathered()[0], result)
    _nodes(final, case.run.get("nodes"), result)
    _audit(final.get("audit"), result)


def _conservation(skus, parts, orders, result):
    held = {sku: {"reserved": 0, "sold": 0} for sku in skus}
    for number, o in orders.items():
        part = {"pending_payment": "reserved", "paid": "sold"}.get(o["status"])
        for sku, units in in_parts(totals.described(o)["left"] if part else (), parts).items():
            if sku in held:
                held[sku][part] += units
            else:
                result.wrong(f"order {number} holds units of {sku}, which does not exist")
    for sku, s in skus.items():
        result.looked_at += 1
        if s["available"] + s["reserved"] + s["sold"] != s["received"]:
            result.wrong(f"{sku}: {s['available']} available + {s['reserved']} reserved + {s['sold']} sold is not "
                         f"{s['received']} received")
        if s["reserved"] < 0 or s["sold"] < 0 or s["available"] < -s.get("oversell_allowance", 0):
            result.wrong(f"{sku}: {s['available']}/{s['reserved']}/{s['sold']}: a count is below its lower limit")
        for part in ("reserved", "sold"):
            if s[part] != held[sku][part]:
                result.wrong(f"{sku}: {s[part]} {part}, its orders say {held[sku][part]}")


def _kits(skus, parts, result):
    def figures(sku):
        return skus[sku]["available"], skus[sku]["reserved"], skus[sku]["sold"]
    for sku in parts:
        result.looked_at += 1
        if figures(sku) != made_of(parts[sku], figures):
            result.wrong(f"{sku} shows {figures(sku)}, its parts allow {made_of(parts[sku], figures)}")


def _received(case, skus, parts, orders, result):
    """From the history alone: what came in, less what was taken out and what refunds wrote off. No answer tells which units
    an exchange or a dispute wrote off, so the SKUs of such orders are left to the witness and the outbox checker."""
    effects, _, doubtful = case.gathered()
    changed = {c.get("order") for c in case.history.calls if c.op in ("exchange", "dispute") or (c.op == "refund" and c.get("lines"))}
    untold = in_parts([x for n, o in orders.items() if n in changed or "paid_with" in o for x in totals.units(o)], parts)
    if any(c.op in (*STOCK_CHANGES, "refund") for c in doubtful):
        result.note("the received units were not checked: some adjustments or refunds have an unknown outcome")
        return
    expected = {}
    refunds = []
    for e in effects:
        if e.ok and e.op in STOCK_CHANGES:
            expected[e.fields["sku"]] = expected.get(e.fields["sku"], 0) + e.delta
        elif e.ok and e.op == "refund" and not e.fields.get("restock"):
            refunds.append(e)
    owed = {e.fields["order"] for e in effects if e.op == "pay" and e.said.get("state") == "refund_due"}
    for e in refunds:
        order = orders.get(e.fields["order"])
        for sku, units in in_parts(totals.units(order) if order and e.fields["order"] not in owed else (), parts).items():
            expected[sku] = expected.get(sku, 0) - units
    for sku, s in skus.items():
        if sku not in untold and expected.get(sku, 0) != s["received"]:
            result.wrong(f"{sku}: {s['received']} received, the acknowledged adjustments and write-offs make "
                         f"{expected.get(sku, 0)}")


def _nodes(final, count, result):
    nodes = final.get("nodes") or {}
    digests = {n.get("digest") for n in nodes.values()}
    result.looked_at += len(nodes)
    if not nodes:
        result.wrong("no node's digest was read")
    elif len(digests) > 1 or None in digests:
        result.wrong("nodes differ: " + ", ".join(f"node {k}: {n.get('digest')}" for k, n in nodes.items()))
    if isinstance(count, int) and count != len(nodes):
        result.wrong(f"{len(nodes)} nodes answered, {count} are members")


def _audit(audit, result):
    if not audit or not audit["rows"]:
        result.wrong("holdfastctl audit gave no answer" + (f": {audit['stderr']}" if audit else ""))
        return
    seen = set()
    for row in audit["rows"]:
        if row["check"] in NODE_CHECKS:
            seen.add(row["check"])
            result.looked_at += 1
            if row["ok"] is not True:
                result.wrong(f"audit: {row['check']} of {row['subject']}: {row['detail']}")
    for missing in set(NODE_CHECKS) - seen:
        result.wrong(f"audit did not check: {missing}")
