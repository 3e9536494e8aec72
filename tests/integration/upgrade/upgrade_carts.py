"""Ordinary sales refuse prices and long orders as release 0.5.0 did, and its gateway cannot damage a catalogue.

Usage: upgrade_carts.py BUILD [TEST …]
"""
import harness
from clients.carts import check_ordinary_sale
from clients.shop_api import Shop, expect
from cluster import Cluster
from earlier_build import build_of

BUILD = harness.build()
OLD = build_of("ebd44226", BUILD)
CATALOGUE = {"catalogue": True, "currency": "EUR"}


def test_older_leader():
    with Cluster(BUILD, nodes=1, shop_key=True, holdfastd=OLD / "server/holdfastd") as cluster:
        shop = Shop(cluster.stage)
        check_ordinary_sale(shop, "drop")
        shop.call(501, "PUT", "/v1/sales/shop", CATALOGUE, "admin", If_None_Match="*")
        cluster.ctl("sale", "close", "drop", "--yes")
        assert cluster.stage.items("/v1/sales?phase=open") == cluster.ctl_json("sale", "list", "--phase", "open") == []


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
