"""Ordinary sales refuse prices and long orders as release 0.5.0 did, and its gateway cannot damage a catalogue.

Usage: upgrade_carts.py BUILD [TEST …]
"""
import harness
from clients.carts import check_ordinary_sale
from clients.shop_api import Shop, expect
from cluster import Cluster, Load
from earlier_build import build_of
from holdfastctl import REFUSED, USAGE

BUILD = harness.build()
OLD = build_of("ebd44226", BUILD)
CATALOGUE = {"catalogue": True, "currency": "EUR"}


def check_newer_options(cluster):
    place = ("order", "place", "drop", "--user", "cy", "--line=drop")
    cluster.ctl(*place, *["--line=drop"] * 16, status=USAGE, says="(at most 16)")
    cluster.ctl(*place, "--price=drop=1", status=USAGE, says="only a catalogue")
    order = cluster.ctl_json(*place)["id"]
    for command in ("pay", order, "--accept-late"), ("refund", order, "--amount=1", "--goodwill"):
        expect(cluster.ctl_json("order", *command, status=REFUSED, says="needs data format 8"), code="UNSUPPORTED")


def check_totals_of_many_sales(cluster):
    cluster.shop("busy", "A", 100000)
    for number in range(50):
        cluster.stage.put_sale(f"idle{number}", ["A"])
    assert cluster.ctl_json("top")["orders_per_second"] == 0
    with Load(cluster, "busy", "A", threads=1):
        cluster.wait("orders, but no payments",
                     lambda: (top := cluster.ctl_json("top"))["orders_per_second"] > top["paid_per_second"] == 0)


def test_older_leader():
    with Cluster(BUILD, nodes=1, shop_key=True, holdfastd=OLD / "server/holdfastd") as cluster:
        shop = Shop(cluster.stage)
        check_ordinary_sale(shop, "drop")
        shop.call(501, "PUT", "/v1/sales/shop", CATALOGUE, "admin", If_None_Match="*")
        check_newer_options(cluster)
        cluster.ctl("sale", "close", "drop", "--yes")
        assert cluster.stage.items("/v1/sales?phase=open") == cluster.ctl_json("sale", "list", "--phase", "open") == []
        check_totals_of_many_sales(cluster)


def test_older_gateway():
    with Cluster(BUILD, nodes=1, shop_key=True) as cluster:
        cluster.ctl("cluster", "format", "raise", "--to", 8, "--confirm", 8)
        Shop(cluster.stage).call(201, "PUT", "/v1/sales/shop", CATALOGUE, "admin", If_None_Match="*")
        cluster.stage.gateway.stop()
        cluster.stage.gateway_path = str(OLD / "gateway/holdfast-gateway")
        cluster.start_gateway()
        cluster.stage.wait_ready()
        shop = Shop(cluster.stage)
        check_ordinary_sale(shop, "drop")
        shop.call(501, "PATCH", "/v1/sales/shop", {"title": "Shop"}, "admin")
        sale = shop.call(200, "GET", "/v1/sales/shop")
        shop.call(400, "PUT", "/v1/sales/shop", {**sale, "offers": [{"sku": "drop", "unit_price": 1}]}, "admin", If_Match="*")
        shop.call(403, "POST", "/v1/orders", {"sale_id": "shop", "lines": [{"sku": "drop", "quantity": 1}]}, "user:ann")
        expect(cluster.ctl_json("sale", "get", "shop"), catalogue=True, version=1)


if __name__ == "__main__":
    harness.run_tests(globals())
