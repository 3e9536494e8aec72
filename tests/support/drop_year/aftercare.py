"""What happens to orders days and weeks after their drop: late payments, exchanges, refunds and chargebacks."""
import random
import time
from collections.abc import Sequence

from clients.shop_api import event, expect, lines
from clients.times import timestamp
from drop_year.books import Books, Purchase
from drop_year.callers import Callers
from drop_year.drops import SANDAL, SHOES, Drops

GOODWILL = 501
BUYERS_PER_CASE = 200  # for each kind of case
CASES_MIN = 3
EXCHANGE_REFUSALS = ("SOLD_OUT", "PRICE_DIFFERS", "ORDER_LIMIT_REACHED", "DENYLISTED")


class Aftercare:
    def __init__(self, callers: Callers, books: Books, drops: Drops) -> None:
        self.callers, self.books, self.drops = callers, books, drops
        self.random = random.Random(2)
        self.cases = max(CASES_MIN, drops.buyers // BUYERS_PER_CASE)
        self.disputes: list[tuple[Purchase, int]] = []  # those that the shop will win, with the refunds before them

    def _choose(self, weeks: Sequence[int], status: str) -> list[Purchase]:
        found = [purchase for week in weeks for purchase in self.books.weeks[week].values()
                 if purchase.status == status and purchase.user not in self.books.erased]
        return self.random.sample(found, min(self.cases, len(found)))

    def pay_late(self, weeks: Sequence[int]) -> None:
        """Some of these buyers have paid another order meanwhile, and the limit is one."""
        for purchase in self._choose(weeks, "pending_payment") + self._choose_second_orders(weeks):
            if purchase.status == "pending_payment":
                self.drops.pay([purchase])
                self.books.happened[f"late payment ({purchase.status})"] += 1
                assert purchase.status != "paid" or self.books.holders(purchase.week)[purchase.user] == 1, purchase

    def _choose_second_orders(self, weeks: Sequence[int]) -> list[Purchase]:
        holders = {week: self.books.holders(week) for week in weeks}
        return [purchase for week in weeks for purchase in self.books.weeks[week].values()
                if purchase.status == "pending_payment" and holders[week][purchase.user]
                and purchase.user not in self.books.erased][:self.cases]

    def return_payments(self) -> None:
        """The list of payments to refund has exactly those that were too late."""
        due = {purchase.payment: purchase for purchase in self.books.purchases() if purchase.status == "refund_due"}
        listed = self.drops.host.ctl_json("payment", "list", "--all")
        assert {row["payment_id"]: row["amount"] for row in listed} == {name: p.amount for name, p in due.items()}, listed
        for payment, purchase in due.items():
            self.callers.call("POST", f"/v1/payments/{payment}/returned")
            purchase.status, purchase.returned = "refunded", purchase.amount

    def _exchange(self, kind: str, purchase: Purchase, who: str, sku: str, user: str) -> None:
        body = {"lines": lines(**{sku: 1})} if user == purchase.user else {"user_id": user}
        answer, = self.callers.send([("POST", f"/v1/orders/{purchase.newest_order}/exchange", body, who)])
        if answer.code in EXCHANGE_REFUSALS:
            return
        assert answer.status == 201, (purchase, answer.body)
        assert user == purchase.user or not self.books.holders(purchase.week)[user], f"{user} has two orders: {purchase}"
        purchase.successors.append(answer.json["order_id"])
        purchase.sku, purchase.user = sku, user
        self.books.happened[kind] += 1
        self._pay_out(purchase, answer.json["refunded_now"])

    def exchange(self, weeks: Sequence[int]) -> None:
        for purchase in self._choose(weeks, "paid"):
            if purchase.sku in SHOES[:-1]:
                self._exchange("change of size", purchase, f"user:{purchase.user}", SHOES[-1], purchase.user)
        for purchase in self._choose(weeks, "paid"):
            if purchase.sku != SANDAL:
                self._exchange("exchange for something cheaper", purchase, "shop", SANDAL, purchase.user)
        for purchase in self._choose(weeks, "paid"):
            friend = self.random.choice(self.drops.regulars)
            if friend != purchase.user and friend not in self.books.erased:
                self._exchange("hand-over", purchase, "shop", purchase.sku, friend)

    def _report_total(self, purchase: Purchase, reason: str) -> None:
        time.sleep(0.002)  # The newest total applies, so no two may have the same millisecond.
        answer = self.callers.call(*event("refunded", purchase.payment, order_id=purchase.order, reason=reason,
                                          refunded_amount=purchase.returned, as_of=timestamp(time.time())))
        expect(answer.json, outcome="refunded", status=purchase.status, refunded_amount=purchase.returned)

    def _pay_out(self, purchase: Purchase, amount: int) -> None:
        """The platform executes a recorded refund, and reports it."""
        if amount > 0:
            purchase.returned += amount
            self._report_total(purchase, "refund")

    def refund_part(self, weeks: Sequence[int]) -> list[Purchase]:
        chosen = self._choose(weeks, "paid")
        for purchase in chosen:
            answer = self.callers.call("POST", f"/v1/orders/{purchase.order}/refund", {"amount": GOODWILL})
            expect(answer.json, status="paid", refunded_now=GOODWILL)
            self._pay_out(purchase, GOODWILL)
            self.books.happened["partial refund"] += 1
        return chosen

    def take_back(self, weeks: Sequence[int]) -> None:
        for purchase in self._choose(weeks, "paid"):
            rest = purchase.received - purchase.returned
            answer = self.callers.call("POST", f"/v1/orders/{purchase.order}/refund", {"restock": True})
            expect(answer.json, status="refunded", refunded_now=rest)
            purchase.status = "refunded"
            self._pay_out(purchase, rest)
            self.books.happened["return"] += 1

    def charge_back(self, weeks: Sequence[int]) -> None:
        """The shop wins half of the last call's disputes, and gets new ones. A chargeback writes the unit off."""
        for purchase, returned in self.disputes:
            purchase.status, purchase.returned = "paid", returned
            self.books.stock[purchase.sku] += 1
            self._report_total(purchase, "chargeback")
            self.books.happened["won dispute"] += 1
        chosen = self._choose(weeks, "paid")
        self.disputes = [(purchase, purchase.returned) for purchase in chosen[::2]]
        for purchase in chosen:
            purchase.status, purchase.returned = "refunded", purchase.received
            self.books.stock[purchase.sku] -= 1
            self._report_total(purchase, "chargeback")
            self.books.happened["chargeback"] += 1
