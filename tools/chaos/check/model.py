"""A naive shop, written from docs/reference/problems.md and docs/reference/http-api.md, to be compared with the engine's answers.

    m = Model()          # or model_shop.Shop, which knows more calls
    for answer, changes in m.outcomes(call, index, earliest_ms, latest_ms):
        undo = m.apply(changes); …; m.undo(undo)

Shares no code with the engine: dictionaries, no limits of memory, no log, no expiry of its own (the witness check
decides when an order ends, because it knows from the answers what time it may have been). What a call's answer
must be is a dict of the fields of a return (history.py); what it changes is a list of (table, key, value), applied
and undone as one. Nothing is ever changed otherwise.

It describes the newest data format, in a shop that records no shipments.

Left out, refused by sale_put here so that nobody relies on it: strikes, denials, ratios of eligibility, windows
that open or close during a run. A cart of a catalogue sale can only be paid, cancelled and refunded as a whole.
"""
import calendar
import collections
import functools
import json

PENDING, PAID, CANCELLED, EXPIRED, REFUND_DUE, REFUNDED = \
    "pending_payment", "paid", "cancelled", "expired", "refund_due", "refunded"

# deadline: pay_by without a payment under way. left: the items that it has not given back. consumed: those that its last
# refund did not restock. progress: None, "pending" or "failed". requoted: the shop has changed its extras.
Order = collections.namedtuple(
    "Order", "sale user items amount status pay_by version changed deadline left extras refunded consumed progress "
    "replaces replaced_by paid_with requoted", defaults=((), 0, (), None, None, None, None, False))
# paid: what was paid for some units. unassigned: the refunded money of their order that belongs to no units. refund: what a
# refund of them returns unless it states an amount. credit: what they pay for in an exchange.
Worth = collections.namedtuple("Worth", "paid unassigned refund credit")
Lease = collections.namedtuple("Lease", "owner token expires")
Offer = collections.namedtuple("Offer", "price most allowance")

UNIDENTIFYING = ("id", "client", "ev", "t", "key", "repeat_of", "late_ns")


def content(fields):
    """What makes a call with a key the same or another: everything but who sent it, when, under which key."""
    return json.dumps({k: v for k, v in fields.items() if k not in UNIDENTIFYING}, sort_keys=True)


def year(text):
    return int(text[:4])


class Sale:
    """Never changed after it was put; its state (open, paused, closed) is in Model.states."""

    def __init__(self, d):
        for name in ("strikes_max", "eligibility_ratio_permille", "eligibility_opens_at", "eligibility_closes_at"):
            if d.get(name):
                raise ValueError(f"the model of the witness check does not know {name}")
        if year(d["opens_at"]) > 2025 or year(d["closes_at"]) < 2100:
            raise ValueError("the model of the witness check needs sales that are always open")
        self.currency = d["currency"]
        self.timeout_ms = d.get("payment_timeout_ms", 900_000)
        self.pending_timeout_ms = d.get("pending_payment_timeout_ms", 0)
        self.late = d.get("late_payment", "accept_if_available")
        self.is_catalogue = d.get("catalogue", False)
        self.orders_max = d.get("orders_per_user_max", float("inf") if self.is_catalogue else 1)
        self.units_max = d.get("units_per_user_max", 0)
        self.rights_needed = d.get("eligibility_required", False)
        self.rights_max = d.get("eligibility_limit", 0)
        self.offers = {o["sku"]: Offer(o["unit_price"], o.get("units_per_order_max", 1_000_000),
                                       o.get("oversell_allowance", 0)) for o in d.get("offers", ())}
        if self.is_catalogue:
            self.offers = collections.defaultdict(lambda: Offer(0, 1_000_000, 0))

    def price(self, items):
        return sum(self.offers[sku].price * n for sku, n in items)


def summed(lines):
    """[(sku, units, number of the line that names it first)], in order of mention."""
    units, first = {}, {}
    for number, (sku, quantity) in enumerate(lines, 1):
        units[sku] = units.get(sku, 0) + quantity
        first.setdefault(sku, number)
    return [(sku, n, first[sku]) for sku, n in units.items()]


def in_parts(items, parts):
    """{sku with stock of its own: units} that the items stand for. parts: sku -> [(part, quantity)]."""
    out = collections.Counter()
    for sku, n in items:
        for part, quantity in parts.get(sku) or ((sku, 1),):
            out[part] += n * quantity
    return out


def not_kept(items, others):
    """The items that are not among the others. Without restocking, an exchange compares SKUs and not their parts."""
    return tuple((collections.Counter(dict(items)) - collections.Counter(dict(others))).items())


def made_of(parts, stock):
    """(available, reserved, sold) of a SKU with parts: what the scarcest part allows. stock: part -> its three figures."""
    free, unsold, every = (min(sum(stock(part)[:n]) // quantity for part, quantity in parts) for n in (1, 2, 3))
    return free, unsold - free, every - unsold


def extras_of(call):
    return tuple((label, amount) for label, amount in call.get("extras", ()))


def total(extras):
    return sum(amount for _, amount in extras)


def count_units(items):
    return sum(n for _, n in items)


def share(price, paid, goods):
    """What was paid for units of this price, if `paid` was for all goods."""
    return price * min(max(paid, 0), goods) // goods


def was_exchanged(order):
    return order.replaced_by is not None and order.status in (PAID, REFUNDED)


class Model:
    def __init__(self):
        self.stock = {}     # sku -> (available, reserved, sold)
        self.received = {}  # sku -> units, net
        self.parts = {}     # sku -> ((part, quantity), …); such a SKU is in neither table above
        self.sales = {}     # sale -> Sale
        self.states = {}    # sale -> open | paused | closed
        self.rights = {}    # (sale, user) -> True
        self.granted = {}   # sale -> how many rights are given out
        self.used = {}      # (sale, user) -> (orders, units), live or paid
        self.orders = {}    # id -> Order
        self.leases = {}    # name -> Lease or None
        self.tokens = {"last": 0}

    # ---- changing ----

    @staticmethod
    def apply(changes):
        """Returns what undo() takes."""
        before = [(table, key, table.get(key)) for table, key, _ in changes]
        for table, key, value in changes:
            table[key] = value
        return before

    @staticmethod
    def undo(before):
        for table, key, value in reversed(before):
            if value is None:
                table.pop(key, None)
            else:
                table[key] = value

    def _moved(self, items, available, reserved, sold):
        """Changes of stock: so many of each of the items' units (factors)."""
        out = []
        for sku, n in in_parts(items, self.parts).items():
            a, r, s = self.stock[sku]
            out.append((self.stock, sku, (a + available * n, r + reserved * n, s + sold * n)))
        return out

    def _returned(self, items, restock, sign=1):
        """Sold units go back on sale, or leave the stock. With the sign -1, they are sold again."""
        gone = {} if restock else in_parts(items, self.parts)
        return self._moved(items, sign if restock else 0, 0, -sign) + \
            [(self.received, sku, self.received[sku] - sign * n) for sku, n in gone.items()]

    def _counted(self, order, sign, items=None, whole=True):
        key = (order.sale, order.user)
        orders, units = self.used.get(key, (0, 0))
        units += sign * sum(n for _, n in (order.left if items is None else items))
        return [(self.used, key, (orders + (sign if whole and not was_exchanged(order) else 0), units))]

    def _status(self, number, order, status, index, **more):
        return [(self.orders, number, order._replace(status=status, version=order.version + 1, changed=index, **more))]

    def _in_turn(self, steps):
        """The changes of all steps of a generator, of which each sees those before it."""
        changes, trail = [], []
        for step in steps:
            trail.append(self.apply(step))
            changes += step
        for before in reversed(trail):
            self.undo(before)
        return changes

    def knows(self, sku):
        return sku in self.stock or sku in self.parts

    def figures(self, sku, changes=()):
        """[available, reserved, sold] after the changes."""
        after = {key: value for table, key, value in changes if table is self.stock}
        if sku not in self.parts:
            return list(after.get(sku) or self.stock[sku])
        return list(made_of(self.parts[sku], lambda part: after.get(part) or self.stock[part]))

    def units_received(self, sku):
        return min(self.received[part] // quantity for part, quantity in self.parts.get(sku, ((sku, 1),)))

    def expire(self, number, index):
        """The changes when a pending order's time is up: its units come back."""
        order = self.orders[number]
        return self._moved(order.items, 1, -1, 0) + self._counted(order, -1) + \
            self._status(number, order, EXPIRED, index)

    # ---- calls ----

    def outcomes(self, call, index, earliest_ms, latest_ms, said):
        """[(answer, changes)]: more than one where only the unknown exact time decides. call: fields. The time of
        the batch is in earliest_ms..latest_ms. said: the recorded answer, for what the engine may choose (the
        number of an order or token) and the checks on that choice."""
        return getattr(self, "_" + call["op"])(call, index, earliest_ms, latest_ms, said)

    def _answer(self, code, changes=(), sku=None, **fields):
        """The stock that the answer tells is that after the changes."""
        if sku is not None:
            fields["stock"] = {sku: self.figures(sku, changes)}
        return [({"code": code, **fields}, list(changes))]

    def _short(self, sale, wanted, held=()):
        """The refusal if the stock does not cover the wanted lines (see summed), or None. The held items count as free."""
        need, have = in_parts([line[:2] for line in wanted], self.parts), in_parts(held, self.parts)
        for sku, _, line in wanted:
            parts = self.parts.get(sku, ((sku, 1),))
            free = {p: max(self.stock[p][0] + sale.offers[sku].allowance * n, 0) + have[p] for p, n in parts}
            if any(need[p] > free[p] for p in free):
                available = min(free[p] // n for p, n in parts)
                _, *taken = self.figures(sku)
                return [({"code": "SOLD_OUT", "line": line, "available": available, "stock": {sku: [available, *taken]}}, [])]
        return None

    def _is_over_limit(self, name, user, units, held=(0, 0)):
        sale, (orders, had) = self.sales[name], self.used.get((name, user), (0, 0))
        return orders - held[0] >= sale.orders_max or (sale.units_max and had - held[1] + units > sale.units_max)

    def _place(self, call, index, earliest, latest, said):
        sale, user, lines = self.sales.get(call["sale"]), call["user"], call["lines"]
        if sale is None:
            return self._answer("NOT_FOUND", subject="sale")
        for number, (sku, _) in enumerate(lines, 1):
            if not self.knows(sku) or not (sale.is_catalogue or sku in sale.offers):
                return self._answer("NOT_FOUND", subject="sku", line=number)
        first = lines[0][0]
        state = self.states[call["sale"]]
        if state != "open":
            return self._answer("SALE_CLOSED" if state == "closed" else "SALE_PAUSED", sku=first)
        wanted = summed(lines)
        for sku, units, line in wanted:
            if units > sale.offers[sku].most:
                return self._answer("QUANTITY_LIMIT", sku=first, limit=sale.offers[sku].most, line=line)
        if sale.rights_needed and not self.rights.get((call["sale"], user)):
            return self._answer("NOT_ELIGIBLE", sku=first)
        if self._is_over_limit(call["sale"], user, sum(n for _, n, _ in wanted)):
            return self._answer("ORDER_LIMIT_REACHED", sku=first)
        if refusal := self._short(sale, wanted):
            return refusal
        items = tuple((sku, n) for sku, n, _ in wanted)
        stated = sum(call.get("prices", {}).get(sku, 0) * n for sku, n in items)
        amount = (stated if sale.is_catalogue else sale.price(items)) + total(extras_of(call))
        if amount < 0:
            return self._answer("TOTAL_BELOW_ZERO", sku=first, amount=amount)
        pay_by = said["created_ms"] + sale.timeout_ms if "created_ms" in said else None
        order = Order(call["sale"], user, items, amount, PENDING, pay_by, 1, index, pay_by, items, extras_of(call))
        number = said.get("order") or ("nobody knows", call["id"])
        changes = self._moved(items, -1, 1, 0) + self._counted(order, 1) + [(self.orders, number, order)]
        if number in self.orders:
            return self._answer("OK", order="a new ID, not an existing one")
        return self._answer("OK", changes, first, order=number, amount=amount, state=PENDING, pay_by_ms=order.pay_by)

    def _known(self, call, earliest):
        """(order, None) or (None, the refusal)."""
        order = self.orders.get(call["order"])
        if order is None:
            return None, self._answer("NOT_FOUND", subject="order")
        if order.status == PENDING and order.pay_by is not None and order.pay_by <= earliest:
            return None, self._answer("an answer as of an order that has expired", sku=order.items[0][0])
        return order, None

    def _cancel(self, call, index, earliest, latest, said):
        order, refusal = self._known(call, earliest)
        if order is None:
            return refusal
        first = order.items[0][0]
        if order.status != PENDING:
            return self._answer("ORDER_NOT_CANCELLABLE", sku=first, order_status=order.status)
        changes = self._moved(order.items, 1, -1, 0) + self._counted(order, -1) + \
            self._status(call["order"], order, CANCELLED, index)
        return self._answer("OK", changes, first, state=CANCELLED)

    def _pay(self, call, index, earliest, latest, said):
        order, refusal = self._known(call, earliest)
        if order is None:
            return refusal
        first, sale, number = order.items[0][0], self.sales[order.sale], call["order"]
        if order.status not in (PENDING, EXPIRED):
            return self._answer("ORDER_NOT_PAYABLE", sku=first, order_status=order.status)
        # The workload's payments have no order version, so their extras predate every change by the shop.
        if "extras" in call and not order.requoted and sale.price(order.items) + total(extras_of(call)) == call["amount"]:
            order = order._replace(amount=call["amount"], extras=extras_of(call))
        if (call["amount"], call["currency"]) != (order.amount, sale.currency):
            return self._answer("AMOUNT_MISMATCH", sku=first, amount=order.amount)
        if order.status == PENDING:
            changes = self._moved(order.items, 0, -1, 1) + self._status(number, order, PAID, index)
            return self._answer("OK", changes, first, state=PAID)
        if sale.late == "accept_if_available" and not self._short(sale, summed(order.items)):
            changes = self._moved(order.items, -1, 0, 1) + self._counted(order, 1) + \
                self._status(number, order, PAID, index)
            return self._answer("OK", changes, first, state=PAID)
        if sale.is_catalogue and order.amount == 0:
            return self._answer("ORDER_NOT_PAYABLE", sku=first, order_status=EXPIRED)
        return self._answer("OK", self._status(number, order, REFUND_DUE, index), first, state=REFUND_DUE)

    def _refund(self, call, index, earliest, latest, said):
        order = self.orders.get(call["order"])
        if order is None:
            return self._answer("NOT_FOUND", subject="order")
        first, number = order.items[0][0], call["order"]
        if order.status not in (PAID, REFUND_DUE):
            return self._answer("ORDER_NOT_REFUNDABLE", sku=first, order_status=order.status)
        if (was_exchanged(order) and order.paid_with) or (order.status == REFUND_DUE and "lines" in call):
            return self._answer("ORDER_NOT_REFUNDABLE", sku=first, order_status=order.status)
        money, units = self._pair(number)
        paid, holder = self.orders[money], self.orders[units]
        left, items, held = dict(holder.left), holder.left, paid.amount - paid.refunded
        if call.get("amount", 0) > held:
            return self._answer("REFUND_TOO_LARGE", sku=first, amount=held)
        for sku, n, line in summed(call.get("lines", ())):
            if sku not in dict(holder.items):
                return self._answer("NOT_FOUND", line=line)
            if n > left.get(sku, 0):
                return self._answer("REFUND_TOO_LARGE", sku=first, line=line)
        amount = held
        if "lines" in call:
            items = tuple((sku, n) for sku, n, _ in summed(call["lines"]))
            worth = self._worth(paid, holder, items)
            if "amount" not in call and dict(items) != left and worth.refund > 0 and worth.unassigned > 0:
                return self._answer("AMBIGUOUS_REQUEST", field="amount", amount=worth.paid, unassigned_amount=worth.unassigned)
            amount = call.get("amount", worth.refund)
        whole = dict(items) == left and amount == held
        changes = self._in_turn(self._give_back(money, units, amount, items, whole, call.get("restock", False), index))
        told = {"refunded_now": amount, "refunded": paid.refunded + amount} if "refunded" in said else {}
        return self._answer("OK", changes, first, state=REFUNDED if whole else PAID, **told)

    def _worth(self, paid, holder, items):
        """Returns the Worth of some of the holder's units. paid: the order that has the money."""
        price, held = self.sales[paid.sale].price, paid.amount - paid.refunded
        goods = price(paid.items)
        gone = max(goods - self._credit_for(holder, price(holder.left)), 0)
        for_gone_units = self._paid_for(paid, gone)
        for_items = self._paid_for(paid, self._credit_for(holder, price(items)))
        balance = paid.refunded - for_gone_units
        refund = for_items
        if dict(items) == dict(holder.left):  # The charges go back with the last unit, but a fee stays kept.
            refund = paid.amount - for_gone_units if -balance > self._rounding_max(paid, holder) else held
        charges_of_gone_units = share(sum(amount for _, amount in paid.extras if amount > 0), gone, goods)
        credit = max(for_items - max(balance - charges_of_gone_units, 0), 0)
        return Worth(paid=for_items, unassigned=max(balance, 0), refund=min(refund, held), credit=credit)

    def _rounding_max(self, paid, holder):
        """Each share of a discount or of an exchange's credit was rounded down. Only what is kept beyond that is a fee."""
        if holder.paid_with:
            return 2 * (count_units(paid.items) + count_units(holder.items))
        has_discount = any(amount < 0 for _, amount in paid.extras)
        return count_units(paid.items) - count_units(paid.left) if has_discount else 0

    def _pair(self, number):
        """The order that has the money, and the one that has the units. They differ only while both are paid."""
        order = self.orders[number]
        pair = order.paid_with or number, order.replaced_by if was_exchanged(order) else number
        return pair if all(self.orders[n].status == PAID for n in pair) else (number, number)

    def _credit_for(self, order, price):
        """A waived difference was never paid."""
        return share(price, -order.extras[0][1], self.sales[order.sale].price(order.items)) if order.paid_with else price

    def _paid_for(self, order, price):
        """Less its share of the discounts."""
        goods = self.sales[order.sale].price(order.items)
        return share(price, goods + sum(min(amount, 0) for _, amount in order.extras), goods)

    def _give_back(self, money, units, amount, items, whole, restock, index):
        """The steps of a refund. Each order that changes gets one new version."""
        holder = self.orders[units]
        if holder.status == PAID:
            yield self._returned(items, restock) + self._counted(holder, -1, items, whole)
        for number in dict.fromkeys((money, units)):
            order = self.orders[number]
            cents, back = amount if number == money else 0, dict(items if number == units else ())
            left = tuple((sku, n - back.get(sku, 0)) for sku, n in order.left if n > back.get(sku, 0))
            consumed = order.left if whole and not restock and order.status == PAID else ()
            if whole or cents or back:
                yield self._status(number, order, REFUNDED if whole else PAID, index, refunded=order.refunded + cents,
                                   left=left, consumed=consumed)

    def _grant(self, call, index, earliest, latest, said):
        name, key = call["sale"], (call["sale"], call["user"])
        sale = self.sales.get(name)
        if sale is None:
            return self._answer("NOT_FOUND", subject="sale")
        if self.rights.get(key):
            return self._answer("OK", existed=True)
        if self.states[name] != "open":
            return self._answer("SALE_CLOSED" if self.states[name] == "closed" else "SALE_PAUSED")
        given = self.granted.get(name, 0)
        if sale.rights_max and given >= sale.rights_max:
            return self._answer("ELIGIBILITY_EXHAUSTED")
        return self._answer("OK", [(self.rights, key, True), (self.granted, name, given + 1)], existed=False)

    def _revoke(self, call, index, earliest, latest, said):
        name, key = call["sale"], (call["sale"], call["user"])
        if name not in self.sales:
            return self._answer("NOT_FOUND", subject="sale")
        if not self.rights.get(key):
            return self._answer("NOT_FOUND", subject="eligibility")
        return self._answer("OK", [(self.rights, key, False), (self.granted, name, self.granted[name] - 1)])

    def _sku_put(self, call, index, earliest, latest, said):
        if self.knows(call["sku"]):
            return self._answer("STALE_VERSION")
        if "parts" in call:
            return self._answer("OK", [(self.parts, call["sku"], tuple(map(tuple, call["parts"])))], version=1)
        return self._answer("OK", [(self.stock, call["sku"], (0, 0, 0)), (self.received, call["sku"], 0)], version=1)

    def _adjust(self, call, index, earliest, latest, said):
        sku, delta = call["sku"], call["delta"]
        if sku not in self.stock:
            return self._answer("NOT_FOUND", subject="sku")
        a, r, s = self.stock[sku]
        if delta < 0 and a + delta < 0:
            return self._answer("INSUFFICIENT_STOCK", sku=sku)
        return self._answer("OK", [(self.stock, sku, (a + delta, r, s)),
                                   (self.received, sku, self.received[sku] + delta)], sku)

    def _count(self, call, index, earliest, latest, said):
        """Applies the change that the answer names. Whether that is the right one is for shelf.py to say."""
        return self._adjust({**call, "delta": said.get("change", 0)}, index, earliest, latest, said)

    def _sale_put(self, call, index, earliest, latest, said):
        if call["sale"] in self.sales:
            return self._answer("STALE_VERSION")
        sale = Sale(call["definition"])
        return self._answer("OK", [(self.sales, call["sale"], sale), (self.states, call["sale"], "open")], version=1)

    def _control(self, call, *_, state):
        before = self.states.get(call["sale"])
        if before is None:
            return self._answer("NOT_FOUND", subject="sale")
        if before == "closed" and state != "closed":
            return self._answer("SALE_CLOSED")
        return self._answer("OK", [(self.states, call["sale"], state)])

    _sale_pause = functools.partialmethod(_control, state="paused")
    _sale_resume = functools.partialmethod(_control, state="open")
    _sale_close = functools.partialmethod(_control, state="closed")

    # ---- leases: whether one is alive depends on the time, which may be known between two bounds only ----

    def _alive(self, name, earliest, latest):
        """The possible leases of that name: [Lease], [None], or both."""
        lease = self.leases.get(name)
        if lease is None or lease.expires <= earliest:
            return [None]
        return [lease] if lease.expires > latest else [lease, None]

    def _lease_acquire(self, call, index, earliest, latest, said):
        out, expires = [], said.get("expires_ms")
        for lease in self._alive(call["name"], earliest, latest):
            if lease is not None and lease.owner != call["owner"]:
                out += self._answer("LEASE_HELD", expires_ms=lease.expires)
                continue
            token = lease.token if lease is not None else said.get("token")
            if lease is None and (token is None or token <= self.tokens["last"]):
                out += self._answer("OK", token=f"more than {self.tokens['last']}")
                continue
            changes = [(self.leases, call["name"], Lease(call["owner"], token, expires)),
                       (self.tokens, "last", max(token, self.tokens["last"]))]
            out += self._answer("OK", changes, token=token)
        return out

    def _held(self, call, earliest, latest, change):
        out = []
        for lease in self._alive(call["name"], earliest, latest):
            if lease is None:
                out += self._answer("NOT_FOUND", subject="lease")
            elif (lease.owner, lease.token) != (call["owner"], call["token"]):
                out += self._answer("STALE_FENCING_TOKEN")
            else:
                out += change(lease)
        return out

    def _lease_renew(self, call, index, earliest, latest, said):
        return self._held(call, earliest, latest, lambda lease: self._answer(
            "OK", [(self.leases, call["name"], lease._replace(expires=said.get("expires_ms")))], token=lease.token))

    def _lease_release(self, call, index, earliest, latest, said):
        return self._held(call, earliest, latest, lambda lease: self._answer(
            "OK", [(self.leases, call["name"], None)]))

    # ---- reads: of the state after the batch of their index ----

    def read(self, call):
        """The answer to a read now."""
        if call["op"] == "read_sku":
            sku = call["sku"]
            if not self.knows(sku):
                return {"code": "NOT_FOUND", "subject": "sku"}
            return {"code": "OK", "stock": {sku: self.figures(sku)}, "received": self.units_received(sku)}
        order = self.orders.get(call["order"])
        if order is None:
            return {"code": "NOT_FOUND", "subject": "order"}
        return {"code": "OK", "state": order.status, "version": order.version, "changed_index": order.changed}


def utc_ms(text):
    """PostgreSQL's and our own RFC 3339 times, in UTC, to ms."""
    date, clock = text.replace(" ", "T").split("T")
    for end in ("Z", "+00:00", "+00"):
        clock = clock.removesuffix(end)
    seconds, _, fraction = clock.partition(".")
    numbers = [int(n) for n in date.split("-") + seconds.split(":")]
    return calendar.timegm((*numbers, 0, 0, 0)) * 1000 + int((fraction + "000")[:3])
