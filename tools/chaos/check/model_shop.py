"""The model's calls of a shop: extras, payments under way, exchanges, chargebacks, won disputes and failed refunds.

Left out: free orders, prices that change, several payments under way for one order, payments for an unpaid order that was
handed over, disputes of payments that paid no order, a payment whose refunded total rises twice or falls to more than 0, and a
waiver beside an order line that stays.
"""
from collections.abc import Iterator
from typing import Any, NamedTuple

from check.model import (CANCELLED, EXPIRED, PAID, PENDING, REFUNDED, Model, Order, count_units, extras_of, in_parts,
                         not_kept, summed, total, was_exchanged)

Fields = dict[str, Any]
Steps = Iterator[list[Any]]
Items = tuple[tuple[str, int], ...]


class Size(NamedTuple):
    units: int
    parts: int
    pack: int  # the most that one unit has of one part


class Trade(NamedTuple):
    """The units of an exchange. An order line stays if it does not grow."""
    staying: Items
    given: Items
    taken: Items


class Shop(Model):
    def __init__(self) -> None:
        super().__init__()
        self.totals: dict[str, tuple[int, int]] = {}  # payment: as_of and total of its newest report
        self.disputed: dict[str, int] = {}  # payment: what its total has taken beyond the refunds that the shop had recorded
        self.debts: dict[str, int] = {}  # payment: what the buyer is owed because a refund has failed

    def _extras(self, call: Fields, index: int, earliest: int, latest: int, said: Fields) -> Any:
        order, refusal = self._known(call, earliest)
        if order is None:
            return refusal
        extras, changes = extras_of(call), []
        amount = self.sales[order.sale].price(order.items) + total(extras)
        if extras != order.extras:
            if order.status != PENDING:
                return self._answer("EXTRAS_FINAL", order_status=order.status)
            if amount < 0:
                return self._answer("TOTAL_BELOW_ZERO", amount=amount)
            changes = self._status(call["order"], order, PENDING, index, amount=amount, extras=extras, requoted=True)
        return self._answer("OK", changes, state=order.status, amount=amount)

    # ---- payments under way ----

    def _progress(self, call: Fields, index: int, earliest: int, latest: int, said: Fields) -> Any:
        order, refusal = self._known(call, earliest)
        if order is None:
            return refusal
        number, first = call["order"], order.items[0][0]
        if order.status != PENDING:
            return self._answer("ORDER_NOT_PAYABLE", sku=first, order_status=order.status)

        def now(told: int) -> int:
            return min(max(told, earliest), latest)
        changes, state, pay_by = [], PENDING, order.pay_by
        if order.progress is None and call["failed"]:
            changes = [(self.orders, number, order._replace(progress="failed"))]
        elif order.progress is None:
            timeout_ms = self.sales[order.sale].pending_timeout_ms
            pay_by = max(order.deadline, now(said.get("pay_by_ms", 0) - timeout_ms) + timeout_ms)
            changes = self._status(number, order, PENDING, index, progress="pending", pay_by=pay_by)
        elif order.progress == "pending" and call["failed"]:
            failed_ms = now(said["pay_by_ms"]) if said.get("state") == EXPIRED else earliest
            state, pay_by = EXPIRED if order.deadline <= failed_ms else PENDING, max(order.deadline, failed_ms)
            changes = self._in_turn(self._fail(number, pay_by, state, index))
        return self._answer("OK", changes, first, state=state, pay_by_ms=pay_by)

    def _fail(self, number: str, pay_by: int, state: str, index: int) -> Steps:
        yield self._status(number, self.orders[number], PENDING, index, progress="failed", pay_by=pay_by)
        if state == EXPIRED:
            yield self.expire(number, index)

    # ---- exchanges ----

    def _exchange(self, call: Fields, index: int, earliest: int, latest: int, said: Fields) -> Any:
        old, refusal = self._known(call, earliest)
        if old is None:
            return refusal
        if call.get("buyer", old.user) != old.user:
            return self._answer("FORBIDDEN")
        wanted, user = summed(call.get("lines") or old.left), call.get("user", old.user)
        items = tuple((sku, n) for sku, n, _ in wanted)
        if refusal := self._refuse_exchange(call, old, wanted, user):
            return refusal
        number, sale = said.get("order") or ("nobody knows", call["id"]), self.sales[old.sale]
        if number in self.orders:
            return self._answer("OK", order="a new ID, not an existing one")
        goods, held = sale.price(items), sale.price(old.left)
        gain = self._gain(old, items) if "buyer" in call else 0
        trade = self._trade(old, items)
        if old.status == PAID:
            gain = max(gain, self._unpaid(old, trade, "buyer" in call))
        difference = gain if gain > 0 else goods - held
        needs_waiver = difference > 0 and old.status == PAID and not call["waive"]
        if needs_waiver or ("buyer" in call and difference != 0):
            return self._answer("PRICE_DIFFERS", sku=items[0][0], difference=difference)
        new = Order(old.sale, user, items, 0, old.status, old.pay_by, 1, index, old.pay_by, items, replaces=call["order"])
        if old.status == PENDING:
            extras = tuple(extra for extra in old.extras if goods == held or extra[1] >= 0)
            new = new._replace(extras=extras, amount=goods + total(extras))
            # The version continues, and the loss of a discount is a change.
            new = new._replace(version=old.version + (extras != old.extras), requoted=old.requoted or extras != old.extras)
            return self._answer("OK", self._in_turn(self._exchange_unpaid(number, new, index)), items[0][0], order=number,
                                amount=new.amount, state=PENDING, pay_by_ms=new.pay_by)
        credit, money = self._credit_for(old, held), old.paid_with or call["order"]
        # An order line that stays keeps its share of an earlier waiver.
        used = min(credit, self._credit_for(old, goods) if trade.staying else goods)
        waived = (("Difference waived", used - goods),) if used < goods else ()
        new = new._replace(extras=(("Exchange credit", -used), *waived), paid_with=money, pay_by=None)
        first = self.orders[money]
        worth = self._worth(first, old, trade.given)
        cheaper_by = self._paid_for(first, credit - used) - (worth.paid - worth.credit)
        back = min(max(cheaper_by, 0), first.amount - first.refunded)
        changes = self._in_turn(self._exchange_paid(number, new, back, call.get("restock", True), index))
        return self._answer("OK", changes, items[0][0], order=number, amount=0, state=PAID, paid_with=money, refunded_now=back)

    def _gain(self, old: Any, items: Items) -> int:
        """What the new order lines cost beyond what was paid, unless one SKU replaces one other without gaining parts."""
        given, taken = not_kept(old.left, items), not_kept(items, old.left)
        if len(given) == len(taken) == 1:
            before, after = in_parts(given, self.parts).values(), in_parts(taken, self.parts).values()
            if sum(after) <= sum(before) and max(after) <= max(before):
                return 0
        price = self.sales[old.sale].price
        staying = price([(sku, n) for sku, n in items if n <= dict(old.left).get(sku, 0)])
        return int(price(items) - staying - self._credit_for(old, price(old.left) - staying))

    @staticmethod
    def _trade(old: Any, items: Items) -> Trade:
        staying = tuple((sku, n) for sku, n in items if n <= dict(old.left).get(sku, 0))
        return Trade(staying=staying, given=not_kept(old.left, staying), taken=not_kept(items, staying))

    def _unpaid(self, old: Any, trade: Trade, by_buyer: bool) -> int:
        """What the new units cost beyond the money that is held for those that they replace."""
        price, first = self.sales[old.sale].price, self.orders[old.paid_with] if old.paid_with else old
        given, taken = price(trade.given), price(trade.taken)

        def paid_for(amount: int) -> int:
            return int(self._paid_for(first, self._credit_for(old, amount)))
        worth = self._worth(first, old, trade.given)
        credit = worth.credit
        before, after = self._size(trade.given), self._size(trade.taken)
        if by_buyer and after.parts > before.parts and (after.units > before.units or after.pack > before.pack):
            money_left = max(first.amount - first.refunded - paid_for(price(trade.staying)), 0)
            return int(taken - min(credit, money_left))
        if credit == worth.paid or given == taken:
            return 0
        return int(max(taken - given, 0) + paid_for(min(taken, given)) - credit)

    def _size(self, items: Items) -> Size:
        packs = [n for sku, _ in items for n in in_parts([(sku, 1)], self.parts).values()]
        return Size(units=count_units(items), parts=sum(in_parts(items, self.parts).values()), pack=max(packs, default=0))

    def _refuse_exchange(self, call: Fields, old: Any, wanted: list[tuple[str, int, int]], user: str) -> Any:
        if old.status == PENDING and old.progress == "pending":
            return self._answer("PAYMENT_PENDING", sku=old.items[0][0])
        same = user == old.user and {sku: n for sku, n, _ in wanted} == dict(old.left)
        if old.status not in (PENDING, PAID) or not old.left or same:
            return self._answer("ORDER_NOT_EXCHANGEABLE", order_status=old.status)
        units = sum(n for _, n, _ in wanted)
        if old.status == PAID and user != old.user and units < count_units(old.left) and "restock" not in call:
            return self._answer("AMBIGUOUS_REQUEST", field="restock")
        held = (1, count_units(old.left)) if user == old.user else (0, 0)
        if units > held[1] and self._is_over_limit(old.sale, user, units, held):
            return self._answer("ORDER_LIMIT_REACHED", sku=wanted[0][0])
        gone = not_kept(old.left, [line[:2] for line in wanted]) if old.status == PAID and not call.get("restock", True) else ()
        return self._short(self.sales[old.sale], wanted, not_kept(old.left, gone))

    def _exchange_unpaid(self, number: Any, new: Any, index: int) -> Steps:
        old = self.orders[new.replaces]
        yield self._moved(old.items, 1, -1, 0) + self._counted(old, -1)
        yield self._status(new.replaces, old, CANCELLED, index, replaced_by=number)
        yield self._moved(new.items, -1, 1, 0) + self._counted(new, 1) + [(self.orders, number, new)]

    def _exchange_paid(self, number: Any, new: Any, back: int, restock: bool, index: int) -> Steps:
        old = self.orders[new.replaces]
        yield self._returned(not_kept(old.left, new.items), restock)
        yield self._moved(not_kept(new.items, old.left), -1, 0, 1)
        yield self._counted(old, -1)
        yield self._counted(new, 1) + [(self.orders, number, new)]
        for earlier in dict.fromkeys((new.replaces, new.paid_with)):
            yield self._status(earlier, self.orders[earlier], PAID, index, replaced_by=number, left=())
        yield from self._give_back(new.paid_with, new.paid_with, back, (), False, False, index)

    # ---- chargebacks, won disputes and failed refunds ----

    def _dispute(self, call: Fields, index: int, earliest: int, latest: int, said: Fields) -> Any:
        number, order = call["order"], self.orders.get(call["order"])
        if order is None or order.status not in (PAID, REFUNDED):
            return self._answer("a dispute of a payment that has paid its order")
        before = self.totals.get(call["payment"], (0, 0))
        newest = max(before, (call["as_of"], call["total"]))
        changes: list[Any] = [(self.totals, call["payment"], newest)] if newest != before else []
        was, now = min(before[1], order.amount), min(newest[1], order.amount)
        state, refunded = order.status, order.refunded
        if now < was and (disputed := self.disputed.get(call["payment"])):
            state, refunded = PAID, refunded - disputed
            changes += self._in_turn(self._regain(number, refunded, index))
        elif now < was:  # The earlier total only executed refunds of the shop, so these have failed.
            changes.append((self.debts, call["payment"], was - now))
        elif now > refunded:
            changes.append((self.disputed, call["payment"], now - refunded))
            money, units = self._pair(number)
            whole = now == order.amount
            items = self.orders[units].left if whole else ()
            changes += self._in_turn(self._give_back(money, units, now - refunded, items, whole, False, index))
            state, refunded = REFUNDED if whole else PAID, now
        return self._answer("OK", changes, order.items[0][0], state=state, refunded=refunded)

    def _regain(self, number: str, refunded: int, index: int) -> Steps:
        """The units that the last refund did not restock count as sold again, in whichever order had them."""
        order = self.orders[number]
        if order.status == PAID:
            yield self._status(number, order, PAID, index, refunded=refunded)
            return
        yield from self._reopen(number, refunded, index)
        if was_exchanged(order) and self.orders[order.replaced_by].consumed:
            yield from self._reopen(order.replaced_by, 0, index)

    def _reopen(self, number: str, refunded: int, index: int) -> Steps:
        order = self.orders[number]
        items: Items = order.consumed
        yield self._returned(items, False, -1) + self._counted(order, 1, items) + \
            self._status(number, order, PAID, index, refunded=refunded, left=items, consumed=())
