"""The warehouse. It books units before they go onto the shelf, and takes them off before it books them out."""
import collections
import pathlib
import random
import time
from collections.abc import Callable, Iterable
from typing import Any

from clients.times import timestamp
from shop_year.callers import Callers
from shop_year.model import Model, Order, Units, order_lines

IMPORT_TIMEOUT_S = 900
REORDER_BELOW = 10


class Warehouse:
    def __init__(self, model: Model, callers: Callers, chance: random.Random) -> None:
        self.model, self.callers, self.chance = model, callers, chance
        self.due: dict[int, list[Order]] = collections.defaultdict(list)  # By the day on which they are picked.
        self.lacking: set[str] = set()  # A picker has found too few of these.

    def load_stock(self) -> None:
        shop = self.callers.shop
        shop.ctl("sku", "import", self._write_shelves("received"), timeout=IMPORT_TIMEOUT_S)
        for sku, floor in self.model.floors.items():
            shop.ctl("sku", "put", sku, "--floor", floor)
        for kit, parts in self.model.kits.items():
            shop.ctl("sku", "put", kit, *[word for part, units in parts.items() for word in ("--part", f"{part}={units}")])

    def _write_shelves(self, heading: str) -> pathlib.Path:
        path = pathlib.Path(self.callers.shop.cluster.path("stock.csv"))
        path.write_text(f"sku,{heading}\n" + "".join(f"{sku},{self.model.shelf[sku]}\n" for sku in self.model.skus))
        return path

    def receive(self, parts: Units) -> None:
        self.callers.expect(201, "warehouse", [(f"/v1/skus/{sku}/adjustments", {"delta": units}) for sku, units in parts.items()])
        self.model.put_away(parts)

    def receive_deliveries(self) -> None:
        """Suppliers take about five days, so popular SKUs run out."""
        low = [sku for sku in sorted({*self.model.popular, *self.lacking}) if self.model.free(sku) < REORDER_BELOW]
        delivered = Units({sku: self.chance.randint(20, 60) for sku in low if self.chance.random() < 0.2})
        self.lacking.difference_update(delivered)
        self.receive(delivered)

    def lose(self, count: int) -> None:
        """Breakage is written off, whereas theft goes unnoticed until a count."""
        broken = Units()
        for sku in self.chance.sample(self.model.popular, 4) + self.chance.sample(self.model.skus, count):
            units = Units({sku: self.chance.randint(1, 3)})
            if self.model.pick(units):
                is_broken = self.chance.random() < 0.25
                (broken if is_broken else self.model.stolen).update(units)
                self.model.happened["breakage" if is_broken else "theft"] += 1
        self.callers.expect(201, "warehouse", [(f"/v1/skus/{sku}/write-off", {"units": units}) for sku, units in broken.items()])
        self.model.missing_max.update(broken)
        self.model.moved.update(broken)

    def _pick(self, order: Order) -> Units:
        """Picks what the shelves have, and sometimes only a part of that."""
        wanted = list(order.unshipped.elements())
        picked = Units()
        for sku in wanted[:self.chance.randint(1, len(wanted))] if self.chance.random() < 0.15 else wanted:
            parts = self.model.parts(Units([sku]))
            if self.model.pick(parts):
                picked[sku] += 1
            else:
                self.lacking.update(parts)
                self.model.happened["unit that waits for a delivery"] += 1
        return picked

    def ship(self, orders: Iterable[Order], day: int) -> list[Order]:
        """Returns the orders that got a parcel. What they have left is picked on a later day."""
        picked = {order: self._pick(order) for order in dict.fromkeys(orders) if order.unshipped}
        parcels = {order: units for order, units in picked.items() if units}
        answers = self.callers.expect(200, "warehouse", [
            (f"/v1/orders/{order.id}/ship", {} if units == order.unshipped else {"lines": order_lines(units)})
            for order, units in parcels.items()])
        for (order, units), answer in zip(parcels.items(), answers):
            self.model.post(order, units)
            assert (answer["shipped_now"], answer["remaining"]) == (units.total(), order.unshipped.total()), (order, answer)
            self.model.happened["partial shipment" if order.unshipped else "final shipment"] += 1
        self.due[day + self.chance.randint(1, 7)] += [order for order in picked if order.unshipped]
        return list(parcels)

    def ship_again(self, orders: Iterable[Order]) -> None:
        """Old packing slips are printed again. holdfast must refuse their parcels, which go back onto the shelves."""
        slips = {order: Units(list(order.shipped - order.unshipped)[:1]) for order in orders}
        slips = {order: unit for order, unit in slips.items() if unit and not unit & order.unshipped}
        slips = {order: unit for order, unit in slips.items() if self.model.pick(self.model.parts(unit))}
        answers = self.callers.post("warehouse", [(f"/v1/orders/{order.id}/ship", {"lines": order_lines(unit)})
                                                  for order, unit in slips.items()])
        for (order, unit), answer in zip(slips.items(), answers):
            assert answer.code == "SHIPMENT_TOO_LARGE", f"shipped twice: {dict(unit)} of {order}: {answer.body!r}"
            self.model.shelf.update(self.model.parts(unit))
            self.model.happened["refused second shipment"] += 1

    def check_books(self, skus: list[str]) -> list[dict[str, Any]]:
        records = self.callers.look_up(skus)
        for found in records:
            self.model.check_sku(found)
        return records

    def count(self, skus: list[str], meanwhile: Callable[[], object] = lambda: None) -> None:
        """Counts the SKUs. Exactly those that move in `meanwhile` must be refused, and are counted again."""
        model = self.model
        records = self.check_books(skus)  # The count would hide an error in the books.
        counts = [{"key": next(self.callers.keys), "sku": found["id"], "on_hand": model.shelf[found["id"]],
                   "stock_version": found["stock_version"]} for found in records]
        model.moved.difference_update(skus)
        meanwhile()
        batches = [("/v1/stock/counts", {"counts": counts[first:first + 1000]}) for first in range(0, len(counts), 1000)]
        for result in (result for batch in self.callers.expect(200, "warehouse", batches) for result in batch["results"]):
            sku = result["sku"]
            expected = (412, None) if sku in model.moved else (201, -model.stolen[sku])
            assert (result["status"], result.get("change")) == expected, f"status and change should be {expected}: {result}"
            model.happened["outdated count" if sku in model.moved else "current count"] += 1
            if sku not in model.moved:
                model.happened["count that finds a theft"] += model.stolen[sku] > 0
                model.happened["count that makes units missing"] += model.stolen[sku] > 0 and result["missing"] > 0
                model.notice_theft(sku)
        self.check_books(skus)
        if outdated := [sku for sku in skus if sku in model.moved]:
            self.count(outdated)

    def import_count(self, meanwhile: Callable[[], object]) -> None:
        """Counts all shelves into a file. The import must skip what moves in `meanwhile`, and correct every other SKU."""
        model = self.model
        counted_at, path, counted = timestamp(time.time()), self._write_shelves("On hand"), model.shelf.copy()
        moved_before, model.moved = model.moved, set()
        meanwhile()
        report = self.callers.shop.ctl("sku", "import", path, "--counted-at", counted_at, "--yes", timeout=IMPORT_TIMEOUT_S)
        outdated = {sku for sku in model.moved if model.booked(sku) != counted[sku]}
        assert set(report["outdated_skus"]) == outdated, f"wrongly skipped or applied: {outdated ^ set(report['outdated_skus'])}"
        model.happened["outdated row of an import"] += len(outdated)
        for sku in set(+model.stolen) - model.moved:
            model.notice_theft(sku)
            model.happened["import that finds a theft"] += 1
        model.moved |= moved_before
        self.check_books(model.skus)
