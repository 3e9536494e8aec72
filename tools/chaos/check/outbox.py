"""Events: each once, with a stable id, in order within its order, each from something that was answered; and each came to
who receives them, at least once, as it stands in the outbox.

- id = event_id(cluster, sequence), computed here again; sequences run without holes; log indexes grow with them.
- Of one order: placed first, versions 1, 2, 3 …, each status one that may follow the one before, the last that of
  the order now. Their amounts add up, and their refunds are the money and the units that the order gave back (totals.py).
  The replacement of an unpaid order continues the versions of that order.
- Every acknowledged command that makes an event has exactly its events, at its log index; every event but an
  expiry comes from an acknowledged command, or from a call in doubt. Events of stock, sales and returned money
  are left to `holdfastctl audit`, which compares them with the ledgers.
- The receiver (final.json, "deliveries") took every event, signed; whatever it answered, each came under one id and with
  one content, that of the outbox; and of an order none came, or was taken, for the first time before an earlier one.
"""
import json

from check import totals
from check.effects import first_attempts

# An event's type -> the statuses that its order may have before it, and the one after it. None: there is no order yet.
STEPS = {"order.placed": {None: "pending_payment"}, "order.exchange_placed": {None: "paid"},
         "order.paid": {"pending_payment": "paid", "expired": "paid"}, "order.cancelled": {"pending_payment": "cancelled"},
         "order.expired": {"pending_payment": "expired"}, "order.refund_due": {"expired": "refund_due"},
         "order.refunded": {"paid": "refunded", "refund_due": "refunded"}, "order.exchanged": {"paid": "paid"},
         "order.partially_refunded": {"paid": "paid", "refunded": "paid"},
         "order.updated": {"pending_payment": "pending_payment", "paid": "paid"}}
REFUNDS = {"order.refunded", "order.partially_refunded"}
# The events that a call in doubt may have made.
UNSURE = {"place": {"order.placed"}, "pay": {"order.paid", "order.refund_due", "payment.rejected"},
          "cancel": {"order.cancelled"}, "refund": REFUNDS, "dispute": REFUNDS, "extras": {"order.updated"},
          "progress": {"order.updated"}, "grant": {"eligibility.granted"}, "revoke": {"eligibility.revoked"},
          "exchange": {"order.cancelled", "order.placed", "order.exchanged", "order.exchange_placed", "order.updated",
                       "order.partially_refunded"}}


def event_id(cluster_id, sequence):
    """docs/reference/sql-columns.md: a UUID of version 8 of 60 bits of the cluster id and the sequence."""
    h = cluster_id.replace("-", "")
    h = h[:12] + "8" + h[12:15] + f"{sequence & 0x3FFFFFFFFFFFFFFF | 1 << 63:016x}"
    return f"{h[:8]}-{h[8:12]}-{h[12:16]}-{h[16:20]}-{h[20:]}"


def check(case, result):
    tables = case.final["postgres"]
    events = sorted(tables["outbox"], key=lambda e: e["sequence"])
    _ids(events, (tables.get("cluster") or {}).get("cluster_id"), result)
    answered = [e for e in events if e["aggregatetype"] in ("order", "eligibility")]
    _chains(answered, case.final.get("orders") or {}, _first_versions(answered), result)
    _causes(case, answered, result)
    totals.check_events(answered, case.final, result)
    effects, _, doubtful = case.gathered()
    if any("parts" in e.fields for e in effects) and not any(c.op == "adjust" for c in doubtful):
        totals.check_received(answered, effects, case.final, result)  # other runs: invariants.py
    if case.final.get("deliveries") is not None:
        _deliveries(case.final["deliveries"], events, result)
    elif any(e.startswith("deliveries:") for e in case.final.get("errors", ())):
        result.wrong("the receiver's events could not be read at the end of the run")
    else:
        result.note("no relay in this run: nothing was delivered")


def _as_sent(e):
    """What the receiver must be told of an event."""
    return {"id": e["id"], "type": "holdfast." + e["type"], "subject": e["aggregateid"], "sequence": f"{e['sequence']:019}"}


def _deliveries(deliveries, events, result):
    known, first = {e["id"]: e for e in events}, {}
    came, taken = Sightings("came", result), Sightings("was taken", result)
    for d in deliveries:
        event, same = known.get(d["id"]), {k: v for k, v in d.items() if k not in ("answer", "wrong")}
        if "wrong" in d:
            result.wrong(f"event {d['id']} came, but {d['wrong']}")
        if event is None:
            result.wrong(f"a delivered event is not in the outbox: {same}")
            continue
        if first.setdefault(d["id"], same) != same:
            result.wrong(f"event {event['sequence']} came as {first[d['id']]}, then as {same}")
        elif {**same, **_as_sent(event)} != same or json.loads(d["body"]) != {"type": event["type"], **event["payload"]}:
            result.wrong(f"event {event['sequence']} came as {same}; in the outbox it is {event}")
        came.add(event)
        if d["answer"] == 200:
            taken.add(event)
    for e in events:
        if e["id"] not in taken.ids:
            result.wrong(f"event {e['sequence']} ({e['type']} of {e['aggregateid']}) was "
                         f"{'never taken, though it came' if e['id'] in came.ids else 'never delivered'}")
    result.note(f"{len(taken.ids)} events were delivered, in {len(deliveries)} attempts")


class Sightings:
    """Events where they are for the first time: later ones of an aggregate come later."""

    def __init__(self, what, result):
        self.what, self.result, self.ids, self.last = what, result, set(), {}

    def add(self, event):
        if event["id"] in self.ids:
            return
        self.ids.add(event["id"])
        name = event["aggregatetype"], event["aggregateid"]
        if event["sequence"] < self.last.get(name, 0):
            self.result.wrong(f"event {event['sequence']} of {name[1]} {self.what} for the first time after event "
                              f"{self.last[name]}")
        self.last[name] = event["sequence"]


def _ids(events, cluster_id, result):
    ids, before, index = set(), 0, 0
    for e in events:
        result.looked_at += 1
        if e["id"] in ids:
            result.wrong(f"the event ID {e['id']} appears twice")
        ids.add(e["id"])
        if e["sequence"] != before + 1:
            result.wrong(f"event {before} is followed by event {e['sequence']}")
        if e["log_index"] < index:
            result.wrong(f"event {e['sequence']} is of log index {e['log_index']}, the one before of {index}")
        if cluster_id and e["id"] != event_id(cluster_id, e["sequence"]):
            result.wrong(f"event {e['sequence']} has the id {e['id']}, not {event_id(cluster_id, e['sequence'])}")
        p = e["payload"]
        if (p.get("sequence"), p.get("log_index")) != (e["sequence"], e["log_index"]):
            result.wrong(f"event {e['sequence']}: its payload does not match it: {p}")
        before, index = e["sequence"], e["log_index"]


def _first_versions(events):
    """{replacement: its first version}: that of the unpaid order before its cancellation, or the next one if the extras differ."""
    unpaid, versions = {}, {}
    for e in events:
        p = e["payload"]
        if e["type"] == "order.placed" and (old := unpaid.get(p.get("replaces"))):
            versions[e["aggregateid"]] = old["version"] + (p.get("extras") != old.get("extras"))
        if e["type"] in ("order.placed", "order.updated"):
            unpaid[e["aggregateid"]] = p
    return versions


def _chains(events, orders, first_versions, result):
    last = {}
    for e in events:
        name, kind, p = e["aggregateid"], e["type"], e["payload"]
        if e["aggregatetype"] != "order":
            _right(e, last, result)
            continue
        if p.get("order") != name:
            result.wrong(f"event {e['sequence']} of order {name} names order {p.get('order')}")
        before, version = last.get(name, (None, first_versions.get(name, 1) - 1))
        if kind == "payment.rejected":  # changes nothing
            if p["version"] != version:
                result.wrong(f"event {e['sequence']}: {name} at version {p['version']}, it was {version}")
            continue
        if before not in STEPS.get(kind, ()):
            result.wrong(f"event {e['sequence']}: {kind} of {name} after {before}")
        if p["version"] != version + 1 or p["status"] not in STEPS.get(kind, {}).values() or \
                p["status"] != STEPS[kind].get(before, p["status"]):
            result.wrong(f"event {e['sequence']}: {kind} of {name} says version {p['version']}, {p['status']}, after "
                         f"version {version}")
        last[name] = (p["status"], p["version"])
    for number, o in orders.items():
        status, version = last.get(number, (None, 0))
        if (status, version) != (o["status"], o["version"]):
            result.wrong(f"the events of {number} end at {status}, version {version}; it is {o['status']}, version "
                         f"{o['version']}")


def _right(e, last, result):
    name, granted = "right " + e["aggregateid"], e["type"] == "eligibility.granted"
    if e["type"] not in ("eligibility.granted", "eligibility.revoked") or e["payload"]["granted"] != granted:
        result.wrong(f"event {e['sequence']}: {e['type']}: {e['payload']}")
    if last.get(name, False) == granted:
        result.wrong(f"event {e['sequence']}: {e['type']} of {e['aggregateid']} twice in a row")
    last[name] = granted


def _expected(e):
    """(type, aggregate) of each event that this command must have made."""
    order = e.fields.get("order")
    if e.op == "pay" and e.code in ("ORDER_NOT_PAYABLE", "AMOUNT_MISMATCH") and e.fields["amount"] > 0:
        return [("payment.rejected", order)]
    if not e.ok:
        return []
    if e.op == "place":
        return [("order.placed", e.said["order"])]
    if e.op in ("pay", "cancel") or (e.op == "refund" and e.said["state"] == "refunded"):
        return [("order." + e.said["state"], order)]
    if e.op == "extras":
        return [("order.updated", order)]  # the workload never sends the extras that an order has
    if e.op == "exchange" and "paid_with" in e.said:
        first = e.said["paid_with"]
        return [("order.exchanged", order), ("order.exchange_placed", e.said["order"]),
                *[("order.updated", first)] * (first != order), *[("order.partially_refunded", first)] * (e.said["refunded_now"] > 0)]
    if e.op == "exchange":
        return [("order.cancelled", order), ("order.placed", e.said["order"])]
    if (e.op == "grant" and not e.said.get("existed")) or e.op == "revoke":
        return [("eligibility." + ("granted" if e.op == "grant" else "revoked"), f"{e.fields['sale']}/{e.fields['user']}")]
    return []


def _possible(effects):
    """(type, first order of its exchanges, index) of events of which an answer does not tell whether they were made. The
    versions and the sums of each order's events show that none is missing."""
    first = {e.said["order"]: e.said["paid_with"] for e in effects if "paid_with" in e.said}
    return first, {(kind, first.get(e.fields["order"], e.fields["order"]), e.index)
                   for e in effects if e.ok and e.op in ("refund", "dispute", "progress") for kind in UNSURE[e.op]}


def _causes(case, events, result):
    effects, _, doubtful = case.gathered()
    wanted = {}
    for e in effects:
        for expected in _expected(e):
            wanted.setdefault((*expected, e.index, e.key if e.op == "pay" else None), []).append(e)
    first, possible = _possible(effects + first_attempts(effects, events))
    allowed = set().union(*(UNSURE.get(c.op, set()) for c in doubtful)) | {"order.expired"}
    payments = set()  # (order, payment)
    for event in events:
        p = event["payload"]
        reported = p.get("payment")
        if event["type"] in ("order.paid", "order.refund_due"):
            payments.add((event["aggregateid"], reported))
        elif event["type"] in REFUNDS and reported is not None:
            if (p.get("paid_with") or event["aggregateid"], reported) not in payments:
                result.wrong(f"event {event['sequence']} refunds {reported}, which is not the order's payment")
            reported = None  # it is not the key of the call that caused the refund
        name = (event["type"], event["aggregateid"], event["log_index"], reported)
        if wanted.get(name):
            cause = wanted[name].pop()
            if cause.op == "place" and (p["amount"], p["user"], p["sale"]) != \
                    (cause.said["amount"], cause.fields["user"], cause.fields["sale"]):
                result.wrong(f"event {event['sequence']} describes a different order: {p}; {cause}")
        elif event["type"] not in allowed and (name[0], first.get(name[1], name[1]), name[2]) not in possible:
            result.wrong(f"no response explains event {event['sequence']}, {name}")
    for name, left in wanted.items():
        for e in left:
            result.wrong(f"no event {name} for {e}")
