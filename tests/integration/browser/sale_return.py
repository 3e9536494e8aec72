"""Buyers whom the sale page must not turn away: pre-orders, rejected payments, lost tokens and shared links.

    sale_return.py BUILD [NAME …]       only the tests with these names
"""
import sys

import harness  # noqa: F401
from buyers import Buyer, orders_of, run


def test_pre_orders(cluster, driver, shop):
    """Without any stock, buyers order as many units as the offers may oversell."""
    stage = cluster.stage
    for sku in ("pre-S", "pre-M"):
        stage.put_sku(sku, 0)
    stage.put_sale("pre", [], units_per_user_max=5, offers=[
        {"sku": "pre-S", "unit_price": 1000, "units_per_order_max": 5, "oversell_allowance": 2},
        {"sku": "pre-M", "unit_price": 1000, "units_per_order_max": 5, "oversell_allowance": 1}])
    buyer = Buyer(driver, stage)
    buyer.open("pre", "ann")
    buyer.wait("open")
    for _ in range(3):  # the third is one too many
        buyer.node(".kind button:last-child").click()
    buyer.press()
    buyer.wait("pending")
    order, = orders_of(cluster, "pre", "ann")
    assert [(line["sku"], line["quantity"]) for line in order["lines"]] == [("pre-S", 2)], order
    buyer.open("pre", "bob")
    buyer.wait("open")
    assert buyer.run("return [...$('.choice').querySelectorAll('small')].map(n => n.textContent)") == ["sold out", "1 left"]


if __name__ == "__main__":
    sys.exit(run(globals()))
