"""The clients' own books. They contain only what responses and webhooks said, and are compared with holdfast at the end."""
import collections
import dataclasses
from collections.abc import Iterator

from drop_year.callers import Callers, Mailbox
from drop_year.host import Host


@dataclasses.dataclass
class Purchase:
    """An order of one unit, and the orders that its exchanges created."""
    order: str
    week: int
    user: str  # who has the unit now
    sku: str  # what it is now
    amount: int
    status: str = "pending_payment"
    received: int = 0  # by the payment platform
    returned: int = 0
    successors: list[str] = dataclasses.field(default_factory=list)

    @property
    def payment(self) -> str:
        return f"pay-{self.order}"

    @property
    def newest_order(self) -> str:
        return self.successors[-1] if self.successors else self.order


def sale_of(week: int) -> str:
    return f"drop-{week}"


class Books:
    def __init__(self) -> None:
        self.weeks: dict[int, dict[str, Purchase]] = collections.defaultdict(dict)
        self.stock: collections.Counter[str] = collections.Counter()  # units delivered, less those that refunds wrote off
        self.erased: set[str] = set()
        self.happened: collections.Counter[str] = collections.Counter()

    def add(self, purchase: Purchase) -> Purchase:
        return self.weeks[purchase.week].setdefault(purchase.order, purchase)

    def purchases(self) -> Iterator[Purchase]:
        for week in self.weeks.values():
            yield from week.values()

    def holders(self, week: int) -> collections.Counter[str]:
        """How many paid orders each user has in that week's drop."""
        return collections.Counter(purchase.user for purchase in self.weeks[week].values() if purchase.status == "paid")

    def balance(self) -> int:
        return sum(purchase.received - purchase.returned for purchase in self.purchases())

    def check_money(self, host: Host, mailbox: Mailbox) -> None:
        """The platform's balance equals each sale's revenue in PostgreSQL, and the sum of the events."""
        stored = host.sql("""SELECT sale_id, sum(amount - refunded_amount) FROM (
                                 SELECT sale_id, status, amount, refunded_amount FROM holdfast.orders UNION ALL
                                 SELECT sale_id, status, amount, refunded_amount FROM holdfast.pruned_orders) o
                             WHERE status = 'paid' GROUP BY sale_id""")
        expected = {sale_of(week): sum(purchase.received - purchase.returned for purchase in purchases.values())
                    for week, purchases in self.weeks.items()}
        assert {sale: int(amount) for sale, amount in stored} == expected, (stored, expected)
        assert sum(mailbox.money.values()) == self.balance(), (sum(mailbox.money.values()), self.balance())

    def check_stock(self, host: Host) -> None:
        sold = collections.Counter(purchase.sku for purchase in self.purchases() if purchase.status == "paid")
        expected = {sku: (units - sold[sku], 0, sold[sku]) for sku, units in self.stock.items()}
        found = {sku["id"]: (sku["available"], sku["reserved"], sku["sold"]) for sku in host.ctl_json("sku", "list")}
        assert found == expected, (found, expected)

    def check_orders(self, host: Host, callers: Callers, pruned_through_week: int) -> None:
        """Every order is as its buyer was told, unless it was old enough to be pruned. There are no other orders."""
        purchases = list(self.purchases())
        answers = callers.send([("GET", f"/v1/orders/{purchase.order}", None, "shop") for purchase in purchases])
        for purchase, answer in zip(purchases, answers):
            if answer.status == 404 and purchase.week <= pruned_through_week:
                self.happened["pruned order"] += 1
                continue
            status = "expired" if purchase.status == "pending_payment" else purchase.status
            found = [answer.json.get(field) for field in ("status", "amount", "refunded_amount")]
            assert found == [status, purchase.amount, purchase.returned], (purchase, answer.json)
        (count,), = host.sql("""SELECT (SELECT count(*) FROM holdfast.orders)
                                     + (SELECT coalesce(sum(orders), 0) FROM holdfast.pruned_orders)""")
        assert int(count) == sum(1 + len(purchase.successors) for purchase in purchases), count
