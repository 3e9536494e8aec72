"""The money of one order at the payment platform, as it really is. shipments.py moves it, and reports it to holdfast."""
import dataclasses
from typing import Any

from workloads.shop import CURRENCY, FIRST_AS_OF


@dataclasses.dataclass
class Payment:
    """Each method that moves money returns the fields of the platform's report."""
    order_id: str  # of the order that was paid, also after an exchange
    payment_id: str
    refunded: int = 0  # The buyer has received this much.
    debt: int = 0  # The shop has recorded these refunds, and the platform has not paid them.
    advance: int = 0  # The platform has refunded this much for a unit that the order still has.
    last_refund: int = 0  # It can still fail.
    reports: int = 0

    def record_refund(self, amount: int) -> None:
        """The order has given back a unit, which settles the advance."""
        self.debt += amount
        self.advance = 0

    def refund_in_advance(self, amount: int) -> dict[str, Any]:
        self.advance = amount
        self.last_refund = 0
        return self.report(amount)

    def pay_debt(self) -> dict[str, Any]:
        self.last_refund, self.debt = self.debt, 0
        return self.report(self.last_refund)

    def fail_last_refund(self) -> dict[str, Any]:
        failed, self.last_refund = self.last_refund, 0
        self.debt += failed
        return self.report(-failed)

    def report(self, change: int) -> dict[str, Any]:
        self.refunded += change
        self.reports += 1
        return {"order": self.order_id, "payment": self.payment_id, "total": self.refunded, "currency": CURRENCY,
                "as_of": FIRST_AS_OF + self.reports, "reason": "refund"}
