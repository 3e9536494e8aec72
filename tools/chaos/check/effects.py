"""Which call had an effect, and where: the calls of a history by their keys.

One key with one content has one effect. Whoever asked first, or again, gets its answer; a repetition says so
(`replayed`) and says where it happened (`index`) and where it was said again (`reply_index`).

    effects, echoes, doubtful = gather(history, wrong)

Events that report a payment's progress or a dispute have no key. Each attempt, of the client or of the gateway, is a command,
and only the first changes something. The answer can be that of a later one, so first_attempts() finds it in the outbox.

Neither a refused payment of 0 nor an AMBIGUOUS_REQUEST is stored, so each such call is an effect under a key of its own.

Pure. Contradictions between answers under one key are told to wrong(text).
"""
import copy

from check.model import content

SAID_ONCE = ("index", "reply_index", "replayed", "stock", "attempts", "http", "doubtful", "id", "ev", "t", "status")
ALPHABET = {c: n for n, c in enumerate("0123456789ABCDEFGHJKMNPQRSTVWXYZ")}
KEY_REUSED = "IDEMPOTENCY_KEY_REUSED"
AMBIGUOUS = "AMBIGUOUS_REQUEST"
STOCK_CHANGES = ("adjust", "count")
KEYLESS = ("progress", "dispute")


class Effect:
    """A command that was answered. called, returned: the earliest of its calls' (ns)."""
    __slots__ = ("fields", "op", "key", "content", "index", "said", "called", "returned", "calls", "position", "version")

    def __init__(self, call, text):
        self.fields, self.op, self.key, self.content = call.fields, call.op, call.key, text
        self.index, self.said, self.calls = call.index, call.answer, [call]
        self.called, self.returned = call.t, call.t_ret
        order = self.said.get("order")
        self.position = order_position(order) if order else None
        self.version = None  # of a first attempt: the version of its order in its event

    @property
    def code(self):
        return self.said.get("code", "OK")

    @property
    def ok(self):
        return self.code == "OK"

    @property
    def delta(self):
        """By how much a successful adjustment or count changed the total."""
        return self.said["change"] if self.op == "count" else self.fields["delta"]

    def __str__(self):
        return str(self.calls[0])


class Echo:
    """An answer that was given again at `index`, or a key refused because it was another's."""
    __slots__ = ("call", "key", "content", "index", "reused")

    def __init__(self, call, text, reused):
        self.call, self.key, self.content, self.reused = call, call.key, text, reused
        self.index = call.index if reused else call.said("reply_index")

    def __str__(self):
        return str(self.call)


def order_number(text):
    """The id as a number; ValueError when it is none."""
    if len(text) != 13:
        raise ValueError(f"{text!r} is not an order ID")
    number = 0
    for c in text:
        if c not in ALPHABET:
            raise ValueError(f"{text!r} is not an order ID")
        number = number * 32 + ALPHABET[c]
    return number


def order_position(text):
    """(log index, position in its batch) that an order id says."""
    number = order_number(text)
    return number >> 22, number >> 10 & 0xFFF


def answer_of(call):
    """What must be the same at each repetition."""
    return {k: v for k, v in call.answer.items() if k not in SAID_ONCE}


def gather(past, wrong):
    effects, echoes, doubtful, asked = {}, [], [], []
    for call in past.calls:
        if call.is_read:
            if call.status in ("ok", "refused") and (call.status == "ok") != (call.code == "OK"):
                wrong(f"status {call.status} with code {call.code}: {call}")
            continue
        if call.t_ret is None or call.status == "unknown":
            doubtful.append(call)
            continue
        if (call.status == "ok") != (call.code == "OK"):
            wrong(f"status {call.status} with code {call.code}: {call}")
        if call.index is None:
            if call.status == "ok":
                wrong(f"an answer without its log index: {call}")
            continue  # "nothing happened"
        text = content(call.fields)
        if call.code == KEY_REUSED:
            echoes.append(Echo(call, text, True))
            continue
        replayed = call.said("replayed")
        if call.code == AMBIGUOUS or (call.op == "pay" and call.get("amount") == 0 and call.code != "OK" and not replayed):
            effect = Effect(call, text)
            effect.key = f"{call.key} (call {call.id})"
            effects[effect.key, text] = effect
            if call.said("doubtful") and call.said("order_status") == "expired":
                doubtful.append(call)  # A delayed attempt can still find the units.
            elif call.said("doubtful") and call.code == AMBIGUOUS:
                asked.append(call)
            continue
        if replayed:
            echoes.append(Echo(call, text, False))
            if call.said("reply_index", 0) < call.index:  # equal: both attempts waited for one batch
                wrong(f"replayed before the original request was made: {call}")
        name = (call.key, text)
        there = effects.get(name)
        if there is None:
            effects[name] = Effect(call, text)
            if replayed:  # its own stock is not known: what it told is of later
                effects[name].said = {k: v for k, v in call.answer.items() if k not in ("stock", "replayed")}
            continue
        if answer_of(call) != answer_of(there.calls[0]):
            wrong(f"two answers under one key: {there} and {call}")
        if call.index != there.index:
            wrong(f"one key took effect at two indexes: {there} and {call}")
        if not replayed:
            if any(not c.said("replayed") for c in there.calls):
                wrong(f"done twice under one key: {there} and {call}")
            there.said = call.answer
        there.calls.append(call)
        there.called, there.returned = min(there.called, call.t), min(there.returned, call.t_ret)
    # A delayed attempt can have had only one meaning by then, unless the clarified request has taken the key first.
    taken = {key for key, _ in effects}
    doubtful += [call for call in asked if call.key not in taken]
    return list(effects.values()), echoes, doubtful


def reports_in(outbox):
    """{what names a keyless call: its first event}. An order has one payment under way at most."""
    found = {}
    for event in sorted(outbox, key=lambda e: e["sequence"]):
        p, order = event["payload"], event["aggregateid"]
        updated = event["type"] == "order.updated" and p["status"] == "pending_payment"
        if updated and ("payment_pending" in p or (order, False) in found):
            found.setdefault((order, "payment_pending" not in p), event)
        elif event["aggregatetype"] == "order" and p.get("reason"):
            found.setdefault((order, p["reason"]), event)
    return found


def first_attempts(effects, outbox):
    """Effects without an answer, one where each keyless call made its event. The answer then is that of a repetition, unless
    it says that the call has expired the order: a repetition would be refused.

    The event's version says where in its batch the attempt was. The answer may come too late to correct a wrong guess."""
    reports, out = reports_in(outbox), []
    for e in sorted((e for e in effects if e.op in KEYLESS), key=lambda e: e.index):
        event = reports.pop((e.fields["order"], e.fields.get("reason", e.fields.get("failed"))), None)
        if event is not None and event["log_index"] <= e.index and e.said.get("state") != "expired":
            out.append(attempt := copy.copy(e))
            attempt.index, attempt.key, attempt.said = event["log_index"], e.key + " (first attempt)", {}
            attempt.version = event["payload"]["version"]
    return out
