"""Loses all nodes, and settles the losses as docs/reference/restore-losses.md says.

PostgreSQL has recorded every change, so the check of the last payments would find nothing, and is left out.
"""
import collections

from clusters.restorable_shop import Rows, Shop, results
from shop_year.model import Model, Order
from shop_year.warehouse import Warehouse


class Restore:
    def __init__(self, shop: Shop, model: Model, warehouse: Warehouse) -> None:
        """Saves the backup."""
        self.shop, self.model, self.warehouse = shop, model, warehouse
        self.saved_orders = len(model.orders)
        warehouse.check_books(model.skus)
        shop.save()

    def run(self) -> None:
        shop, model = self.shop, self.model
        losses = shop.restore()
        model.happened.update(f"lost {row['kind']}" for row in losses)
        self.path = shop.copy_list(losses)
        new_ids = {report["id"]: report["new_order_id"] for report in self._apply() if report["new_order_id"]}
        shop.resume()
        shop.audit()
        lost = model.orders[self.saved_orders:]
        del model.orders[self.saved_orders:]
        for order in model.orders:
            order.id = new_ids.get(order.id, order.id)
        self._settle(lost, losses)
        self.warehouse.check_books(model.skus)
        shipped = {new_ids.get(row["id"], row["id"]) for row in losses if row["kind"] == "shipment"}
        self.warehouse.ship_again(order for order in model.orders if order.id in shipped)

    def _apply(self, *options: str) -> Rows:
        shop = self.shop
        reports = list(shop.ctl("cluster", "apply-losses", self.path, "--yes", *options, *shop.postgres, timeout=600))
        print("apply-losses", *options[:1], dict(collections.Counter(results(reports))), flush=True)
        return reports

    def _settle(self, lost: list[Order], losses: Rows) -> None:
        """Ships the lost orders whose units are on the shelves, except every fifth. The others are refunded and released."""
        model = self.model
        listed = {row["id"]: +collections.Counter(row["details"]["held_back"]) for row in losses
                  if row["kind"] == "order" and row["order"]["status"] == "paid" and row["details"].get("held_back")}
        expected = {order.id: model.parts(order.unshipped) for order in lost if order.unshipped}
        wrong = [order for order in {*listed, *expected} if listed.get(order) != expected.get(order)]
        assert not wrong, f"the list withholds other units than these lost orders are owed: {wrong}"
        released, shipped = [], []
        for number, order in enumerate(order for order in lost if order.unshipped):
            if number % 5 and model.pick(expected[order.id]):
                model.post(order, order.unshipped.copy())
                shipped += ["--shipped", order.id]
            else:
                model.owed.subtract(expected[order.id])
                model.moved.update(expected[order.id])
                order.unshipped.clear()
                released += ["--release", order.id]
        assert released and shipped, "too few orders were lost"
        for options in (["--release-unpaid"], released, shipped):
            assert set(results(self._apply(*options))) <= {"applied"}
