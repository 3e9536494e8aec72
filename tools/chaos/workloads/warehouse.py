"""A warehouse that ships and counts while buyers order and pay. workload.py runs it as one more client.

It owns the physical units. Now and then some arrive unannounced or break, and only a count tells holdfast. Every movement is
a note in the history, from which check/shelf.py knows what exists.

A count follows the manual: read the SKU, count the shelf, and send the result. Buyers pay between these steps.
"""
import collections
import itertools
import threading
from typing import Any

from caller import OK

WALK_S = 1.0  # from the shelf to the desk, unless a payment arrives sooner
REST_S = 0.1
# How a count says when it was made: by the ETag alone; by the ETag, with `unshipped` from a later read; or by `sold`.
METHODS = ("etag", "etag-reread", "sold")


class Warehouse:
    def __init__(self, skus: list[str], units: int, history: Any) -> None:
        self.history = history
        self.on_shelf = dict.fromkeys(skus, units)
        self.shipped: collections.Counter[str] = collections.Counter()
        self.paid: collections.Counter[str] = collections.Counter()  # guarded by `payments`
        self.payments = threading.Condition()

    def prepare(self) -> None:
        for sku, units in self.on_shelf.items():
            self.history.note(f"{sku}: {units} arrived", shelf=sku, arrived=units)

    def add_paid(self, sku: str, units: int) -> None:
        with self.payments:
            self.paid[sku] += units
            self.payments.notify()

    def run(self, client: Any, stopping: threading.Event) -> None:
        for method, sku in itertools.cycle(itertools.product(METHODS, self.on_shelf)):
            if stopping.wait(REST_S):
                return
            self.move_units(client, sku)
            self.count(client, sku, method)

    def move_units(self, client: Any, sku: str) -> None:
        with self.payments:
            waiting = self.paid[sku] - self.shipped[sku]
        shipped = client.random.randint(0, min(waiting, self.on_shelf[sku]))
        arrived = client.random.choice((0, 0, 2, 5))
        broken = int(client.random.random() < 0.2 and self.on_shelf[sku] > waiting)
        self.shipped[sku] += shipped
        self.on_shelf[sku] += arrived - broken - shipped
        self.history.note(f"{sku}: {arrived} arrived, {broken} broken, {shipped} shipped", shelf=sku, arrived=arrived,
                          broken=broken, shipped=shipped)

    def count(self, client: Any, sku: str, method: str) -> None:
        first = last = client.call("read_sku", sku=sku, consistency="strong", with_etag=True)
        if first.kind != OK:
            return
        with self.payments:
            self.payments.wait_for(lambda: self.paid[sku] > first.fields["stock"][sku][2], WALK_S)
        if method == "etag-reread":
            last = client.call("read_sku", sku=sku, consistency="strong")
        if last.kind != OK:
            return
        _, _, sold = last.fields["stock"][sku]
        date = {"sold": sold} if method == "sold" else {"etag": first.fields["etag"]}
        client.call("count", sku=sku, counted=self.on_shelf[sku], unshipped=sold - self.shipped[sku], **date)
