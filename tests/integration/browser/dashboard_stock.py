"""The dashboard's view of the stock, at a real gateway and node, with and without PostgreSQL.

Usage: dashboard_stock.py BUILD
"""
import itertools
import pathlib
import urllib.parse

from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.ui import Select

import harness
import axe
from buyers import browser, check_log
from clients.shop_api import lines
from cluster import Cluster
from clusters.persisting import cluster_with_postgres, wait_persisted
from dashboard import eventually, press_with_keys, resize, text_of
from dashboard_orders import choose, confirm, facts, look_up, wait_for_card
from dashboard_sizes import check_fits

ODD_SKU = "a+b &c#<i>%"
MARKUP = "<b>Tea</b>"
BULK = [f"bulk-{number:02}" for number in range(30)]
KEYS = (f"stock-{number}" for number in itertools.count())


def post(cluster, path, body):
    answer = cluster.stage.call("POST", path, body, who="admin", key=next(KEYS), listener="admin")
    assert answer.status in (200, 201), answer.body
    return answer.json


def reserve(cluster, **quantities):
    priced = [{**line, "unit_price": 900} for line in lines(**quantities)]
    return post(cluster, "/v1/orders", {"sale_id": "shop", "user_id": "ann", "lines": priced})["order_id"]


def buy(cluster, **quantities):
    order = reserve(cluster, **quantities)
    cluster.ctl("order", "pay", order)
    return order


def create_shop(cluster):
    cluster.stage.expect(201, "PUT", "/v1/sales/shop", {"catalogue": True, "currency": "EUR"}, who="admin",
                         headers={"If-None-Match": "*"}, listener="admin")
    cluster.stage.put_sku("mug", 20)


def sign_in(driver, cluster, role, address=""):
    driver.get("about:blank")
    driver.get(cluster.stage.url("admin") + "/dashboard" + address)
    driver.execute_script("sessionStorage.clear()")
    driver.refresh()
    field = driver.find_element(By.CSS_SELECTOR, ".key input")
    eventually(driver, field.is_displayed, "no key is asked for")
    field.send_keys(cluster.stage.keys[role] + Keys.ENTER)


def wait_for_cells(driver, part, columns, expected):
    """Compares these columns of a table. One script reads them, because the page can change between two commands."""
    def read():
        table = driver.execute_script("""return [...document.querySelectorAll(arguments[0] + " tbody tr")].map(row =>
            [...row.cells].map(cell => row.dataset.key && !cell.cellIndex ? row.dataset.key : cell.textContent))""", part)
        return [" ".join(row[columns]) for row in table]
    try:
        eventually(driver, lambda: read() == expected, part)
    except Exception as error:
        raise AssertionError((read(), expected, text_of(driver, "main"))) from error


def wait_for_skus(driver, expected):
    wait_for_cells(driver, ".stock", slice(1), expected)


def wait_for_text(driver, part, text):
    eventually(driver, lambda: text in text_of(driver, part), f"{part} does not say “{text}”")


def search(driver, prefix, stock=""):
    Select(driver.find_element(By.NAME, "stock")).select_by_value(stock)
    driver.find_element(By.NAME, "prefix").send_keys(Keys.CONTROL + "a" + Keys.NULL + Keys.DELETE + prefix)


def click(driver, text):
    driver.find_element(By.XPATH, f"//*[self::a or self::button][.='{text}']").click()


def check_without_postgres(driver, cluster):
    cluster.ctl("cluster", "database", "none", "--yes")
    create_shop(cluster)
    order = buy(cluster, mug=2)
    sign_in(driver, cluster, "warehouse")
    wait_for_cells(driver, ".stock", slice(None), ["mug 20 18 0 2 0 0 0"])
    click(driver, "mug")
    wait_for_cells(driver, ".sku-orders", slice(1), [order])
    wait_for_text(driver, ".sku-changes", "this cluster has no database")
    wait_for_text(driver, ".sku-orders", "only the orders in the nodes' memory")
    check_log(driver, "DOM] Password forms", "status of 501")
    driver.get("about:blank")


def fill_shelf(cluster):
    """Returns the orders that hold mugs, newest first."""
    create_shop(cluster)
    cluster.ctl("sku", "put", "mug", "--floor", "-5")
    cluster.ctl("sku", "put", "pair", "--part", "mug=2")
    cluster.ctl("sku", "put", ODD_SKU, "--title", MARKUP, "--low", 3)
    post(cluster, f"/v1/skus/{urllib.parse.quote(ODD_SKU, safe='')}/adjustments", {"delta": 2, "reason": MARKUP})
    cluster.stage.put_sku("lost", 1)
    buy(cluster, lost=1)
    post(cluster, "/v1/skus/lost/count", {"on_hand": 0})
    catalogue = pathlib.Path(cluster.path("catalogue.csv"))
    catalogue.write_text("sku,stock\n" + "".join(f"{sku},7\n" for sku in BULK), encoding="utf-8")
    cluster.ctl("sku", "import", catalogue, "--yes")
    shipped, partly, unpaid = buy(cluster, mug=1), buy(cluster, mug=1, pair=2), reserve(cluster, mug=4)
    post(cluster, f"/v1/orders/{shipped}/ship", {})
    post(cluster, f"/v1/orders/{partly}/ship", {"lines": lines(pair=1)})
    wait_persisted(cluster)
    return unpaid, partly, shipped


def check_list(driver):
    first_page = ["mug", "pair", ODD_SKU, "lost", *BULK[:16]]
    wait_for_skus(driver, first_page)
    click(driver, "Next")
    wait_for_skus(driver, BULK[16:])
    click(driver, "Previous")
    wait_for_skus(driver, first_page)
    for prefix, stock, skus in (("bulk-2", "", BULK[20:]), ("", "low", [ODD_SKU]), ("", "missing", ["lost"]),
                                ("m", "sold_out", []), ("l", "sold_out", ["lost"]), (ODD_SKU[:-1], "", [ODD_SKU])):
        search(driver, prefix, stock)
        wait_for_skus(driver, skus)
    click(driver, ODD_SKU)
    wait_for_text(driver, ".sku-changes", MARKUP)
    assert MARKUP in text_of(driver, ".stock") and MARKUP in text_of(driver, ".sku-figures")
    assert not driver.find_elements(By.CSS_SELECTOR, ":is(.stock, .sku) :is(b, i)")


def check_details(driver, cluster, unpaid, partly, shipped):
    search(driver, "mug")
    wait_for_cells(driver, ".stock", slice(None), ["mug 17 10 4 3 0 0 −5"])
    click(driver, "mug")
    wait_for_cells(driver, ".sku-orders", slice(2), [f"{unpaid} unpaid", f"{partly} paid", f"{shipped} paid"])
    wait_for_cells(driver, ".sku-orders", slice(3, 5), ["4 0", "5 2", "1 1"])
    wait_for_cells(driver, ".sku-changes", slice(2, 3), ["−2", "−1", "+20"])
    assert not driver.find_elements(By.CSS_SELECTOR, ".sku-orders a"), "a warehouse key cannot open an order"
    assert "PostgreSQL" not in text_of(driver, ".sku")
    driver.find_element(By.CSS_SELECTOR, ".sku-orders input").click()
    wait_for_cells(driver, ".sku-orders", slice(1), [partly])
    post(cluster, "/v1/skus/mug/count", {"on_hand": 16})
    for width, theme in ((360, "dark"), (1440, "light")):
        resize(driver, width, theme)
        check_fits(driver, width)
        assert not (found := axe.findings(driver) if axe.is_there() else []), found
    wait_for_text(driver, ".sku-figures", "On hand\n16")
    wait_for_cells(driver, ".sku-changes", slice(2, 3), ["−1", "−2", "−1", "+20"])


def check_other_roles(driver, cluster, partly):
    sign_in(driver, cluster, "manager", "#stock?sku=mug")
    wait_for_text(driver, ".sku-changes", "Shipment")
    assert not driver.find_element(By.CLASS_NAME, "sku-orders").is_displayed()
    sign_in(driver, cluster, "support", "#stock?sku=mug")
    wait_for_text(driver, ".sales", "shop")
    assert not any(driver.find_element(By.CLASS_NAME, part).is_displayed() for part in ("views", "stock", "sku"))
    sign_in(driver, cluster, "viewer")
    wait_for_text(driver, ".views", "Stock")
    click(driver, "Stock")
    wait_for_text(driver, ".stock", "mug")
    click(driver, "mug")
    wait_for_text(driver, ".sku-orders", partly)
    click(driver, partly)
    wait_for_card(driver, partly, "paid")
    assert facts(driver)["Shipped"] == "pair" and driver.find_element(By.CLASS_NAME, "found").is_displayed()
    driver.back()
    wait_for_text(driver, ".sku-orders", partly)


def check_partly_shipped_order(driver, cluster):
    order = buy(cluster, mug=5)
    post(cluster, f"/v1/orders/{order}/ship", {"lines": lines(mug=3)})
    sign_in(driver, cluster, "support")
    wait_for_text(driver, ".sales", "shop")
    look_up(driver, order, "paid")
    for answer, refunded, shipped in ("shipped", "mug", "2 × mug"), ("unshipped", "2 × mug", "2 × mug"):
        choose(driver, "Refund…", "1", "9")
        assert "partly shipped" in confirm(driver, "Continue", answer)
        confirm(driver, "Refund €9.00", "yes")
        eventually(driver, lambda refunded=refunded: facts(driver).get("Taken back") == refunded, "the refund is not shown")
        assert facts(driver)["Shipped"] == shipped

    press_with_keys(driver, "Exchange…")
    eventually(driver, lambda: driver.find_element(By.CLASS_NAME, "exchange").is_displayed(), "nothing can be chosen")
    _, sku, price = driver.find_elements(By.CSS_SELECTOR, ".exchange p input")
    sku.send_keys(BULK[0])
    price.send_keys("9" + Keys.ENTER)
    confirm(driver, "Continue", "shipped")
    confirm(driver, "Exchange", "yes")
    wait_for_card(driver, cluster.wait("the exchange", lambda: cluster.ctl_json("order", "get", order)["replaced_by"]), "paid")
    assert facts(driver)["Shipped"] == "mug"


def main():
    with browser() as driver:
        resize(driver, 1440, "light")
        with Cluster(harness.build(), nodes=1) as cluster:
            check_without_postgres(driver, cluster)
        with cluster_with_postgres(harness.build()) as (cluster, _, _):
            unpaid, partly, shipped = fill_shelf(cluster)
            sign_in(driver, cluster, "warehouse")
            check_list(driver)
            check_details(driver, cluster, unpaid, partly, shipped)
            check_other_roles(driver, cluster, partly)
            check_partly_shipped_order(driver, cluster)
            check_log(driver, "DOM] Password forms")  # The browser logs every refused request.
    print("ok")


if __name__ == "__main__":
    main()
