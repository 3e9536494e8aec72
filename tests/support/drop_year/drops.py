"""A week's drop, from its announcement to its last turn, and the proofs of the draws."""
import collections
import hashlib
import random
import re
import time
from collections.abc import Sequence

from clients.shop_api import Request, event, lines
from clients.times import timestamp
from drop_year.books import Books, Purchase, sale_of
from drop_year.callers import Callers, Mailbox
from drop_year.clocks import Clock
from drop_year.host import Host
from processes import wait

ALLOCATIONS = ("first_come", "line", "draw")
SHOES = ("shoe-42", "shoe-43", "shoe-47")
SANDAL = "sandal"
DEMAND = {"shoe-42": 4, "shoe-43": 4, "shoe-47": 1, SANDAL: 1}  # The first two sell out, and the others do not.
BUYERS_PER_UNIT = 6  # of each SKU
PAYING_SHARE = 0.75
OPEN_HOURS = 3
EXCHANGE_WEEKS = 52


def allocation_of(week: int) -> str:
    return ALLOCATIONS[(week - 1) % len(ALLOCATIONS)]


class Drops:
    def __init__(self, host: Host, clock: Clock, callers: Callers, mailbox: Mailbox, books: Books, buyers: int) -> None:
        self.host, self.clock, self.callers, self.mailbox, self.books, self.buyers = host, clock, callers, mailbox, books, buyers
        self.random = random.Random(1)
        self.regulars = [f"regular-{number}" for number in range(buyers)]
        self.opens_s = self.closes_s = time.time()
        self.entries: dict[int, dict[str, tuple[str, str]]] = {}  # of each draw: the user and SKU of each entry ID
        self.winners: dict[int, set[str]] = collections.defaultdict(set)
        self.seals: dict[int, str] = {}
        for sku in DEMAND:
            host.ctl("sku", "put", sku)

    def announce(self, week: int) -> None:
        """Publishes the sale at this week's prices, and refills the stock."""
        hour_s = self.clock.hour_s
        self.opens_s = self.clock.next_opening_s(self.opens_s)
        self.closes_s = self.opens_s + OPEN_HOURS * hour_s
        prices = {**dict.fromkeys(SHOES, 12_000 + 37 * week), SANDAL: 8_999}
        sale = {"currency": "EUR", "allocation": allocation_of(week), "payment_timeout_ms": round(1000 * hour_s),
                "opens_at": timestamp(self.opens_s), "closes_at": timestamp(self.closes_s),
                "buyer_exchange_until": timestamp(self.closes_s + EXCHANGE_WEEKS * self.clock.week_s),
                "strikes_max": 2, "denial_ms": round(2000 * self.clock.week_s),
                "offers": [{"sku": sku, "unit_price": price} for sku, price in prices.items()]}
        if allocation_of(week) == "draw":
            sale.update(draws_at=timestamp(self.opens_s + hour_s), draw_source="the number of the week")
        self.callers.call("PUT", f"/v1/sales/{sale_of(week)}", sale, "admin")
        for sku in self.host.ctl_json("sku", "list"):
            missing = self.buyers // BUYERS_PER_UNIT - sku["available"]
            if missing > 0:
                self.callers.call("POST", f"/v1/skus/{sku['id']}/adjustments", {"delta": missing}, "admin")
                self.books.stock[sku["id"]] += missing

    def rush(self, week: int) -> None:
        """Half of the buyers are regulars, and half come only once."""
        regulars = [user for user in self.regulars if user not in self.books.erased]
        users = self.random.sample(regulars, self.buyers // 2) + [f"guest-{week}-{n}" for n in range(self.buyers // 2)]
        self.random.shuffle(users)
        wishes = list(zip(users, self.random.choices(list(DEMAND), list(DEMAND.values()), k=len(users))))
        if allocation_of(week) == "first_come":
            self.pay_most(self._order(week, wishes))
        else:
            self._enter(week, wishes)
            self.pay_most(self.read_turns())

    def second_round(self, week: int) -> None:
        """The unpaid orders have expired. Their buyers order again, or the next entries have their turns."""
        if allocation_of(week) == "first_come":
            unpaid = [purchase for purchase in self.books.weeks[week].values() if purchase.status == "pending_payment"]
            self.pay_most(self._order(week, [(purchase.user, purchase.sku) for purchase in unpaid[::2]]))
            return
        if allocation_of(week) == "draw":
            self._draw(week)
        self.pay_most(self.read_turns())

    def _accepted(self, requests: Sequence[Request]) -> list[dict]:
        answers = self.callers.send(requests)
        for answer in answers:
            assert answer.status < 300 or answer.code in ("SOLD_OUT", "DENYLISTED"), answer.body
        return [answer.json if answer.status < 300 else {} for answer in answers]

    def _order(self, week: int, wishes: Sequence[tuple[str, str]]) -> list[Purchase]:
        orders = self._accepted([("POST", "/v1/orders", {"sale_id": sale_of(week), "lines": lines(**{sku: 1})}, f"user:{user}")
                                 for user, sku in wishes])
        return [self.books.add(Purchase(order["order_id"], week, user, sku, order["amount"]))
                for (user, sku), order in zip(wishes, orders) if order]

    def _enter(self, week: int, wishes: Sequence[tuple[str, str]]) -> None:
        entries = self._accepted([("POST", f"/v1/sales/{sale_of(week)}/entries", {"sku": sku, "quantity": 1}, f"user:{user}")
                                  for user, sku in wishes])
        if allocation_of(week) == "draw":
            self.entries[week] = {entry["entry_id"]: wish for wish, entry in zip(wishes, entries) if entry}

    def _draw(self, week: int) -> None:
        path = f"/v1/sales/{sale_of(week)}/draw"
        self.seals[week] = wait("the seal", lambda: self.callers.call("GET", path, who="nobody").json.get("seal"))
        self.host.ctl("sale", "draw", sale_of(week), f"week-{week}", "--yes")
        wait("the winners", lambda: self.host.ctl_succeeds("line", "list", sale_of(week), "--not-drawn", "--limit", 1))

    def read_turns(self) -> list[Purchase]:
        """The orders that waiting lines and draws have placed since the last call."""
        self.host.wait_delivered()
        purchases = []
        while self.mailbox.turns:
            turn = self.mailbox.turns.popleft()
            week = int(turn["sale"].rpartition("-")[2])
            if turn["order"] not in self.books.weeks[week]:
                sku = turn["lines"][0]["sku"]
                purchases.append(self.books.add(Purchase(turn["order"], week, turn["user"], sku, turn["amount"])))
                self.winners[week].add(turn["user"])
                self.books.happened[f"turn in a {allocation_of(week)}"] += 1
        return sorted(purchases, key=lambda purchase: purchase.order)

    def pay_most(self, purchases: Sequence[Purchase]) -> None:
        self.pay([purchase for purchase in purchases if self.random.random() < PAYING_SHARE])

    def pay(self, purchases: Sequence[Purchase]) -> None:
        answers = self.callers.send([event("succeeded", purchase.payment, order_id=purchase.order, amount=purchase.amount)
                                     for purchase in purchases])
        for purchase, answer in zip(purchases, answers):
            assert answer.json.get("outcome") in ("paid", "refund_due"), (purchase, answer.body)
            purchase.status = answer.json["outcome"]
            purchase.received = purchase.amount

    def verify_draw(self, week: int) -> None:
        """The published list has the seal that buyers saw and their entries, and the best ranks had the turns."""
        sale, entries = sale_of(week), self.entries[week]
        draw = self.callers.call("GET", f"/v1/sales/{sale}/draw", who="nobody")
        listed, page = b"", f"/v1/sales/{sale}/draw/entries"
        while page:
            answer = self.callers.call("GET", page, who="nobody")
            listed += answer.body
            page = "".join(re.findall(r"<(.*?)>", answer.headers.get("link", "")))
        assert hashlib.sha256(listed).hexdigest() == draw.json["seal"] == self.seals[week], f"{sale}: not the sealed list"
        files = self.host.dir.with_name("draw.json"), self.host.dir.with_name("entries.txt")
        files[0].write_bytes(draw.body)
        files[1].write_bytes(listed)
        ranked = [row["entry_id"] for row in self.host.ctl_json("sale", "verify-draw", *files, "--all")]
        assert sorted(ranked) == sorted(entries), f"{sale}: the entries differ"
        for sku in DEMAND:
            has_won = [entries[entry][0] in self.winners[week] for entry in ranked if entries[entry][1] == sku]
            assert has_won == sorted(has_won, reverse=True), f"{sale}: an entry for {sku} was passed over"
        self.books.happened["verified draw"] += 1
