"""Support exchanges and refunds orders in the dashboard of a real gateway: extras, a payment under way, and parts.

Usage: dashboard_orders.py BUILD
"""
import json
import re

from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.ui import Select

import harness
import axe
from buyers import browser, check_log
from cluster import Cluster
from dashboard import eventually, press_with_keys, resize, text_of

LABEL = "<b>Voucher</b>"


def facts(driver):
    return dict(driver.execute_script(
        "return [...document.querySelectorAll('.found dt')].map(e => [e.textContent, e.nextSibling.textContent])"))


def wait_for_card(driver, order, state):
    def heading():
        return driver.execute_script("return [...document.querySelectorAll('.found h2')].map(e => e.textContent)")
    eventually(driver, lambda: heading() == [f"{order} {state}"], f"{order} is not shown as {state}")


def look_up(driver, order, state):
    field = driver.find_element(By.CSS_SELECTOR, ".find input")
    field.clear()
    field.send_keys(order + Keys.ENTER)
    wait_for_card(driver, order, state)


def exchange(driver, c, order, skus, user, button):
    """Returns the question that was confirmed, and the new order."""
    press_with_keys(driver, "Exchange…")
    eventually(driver, lambda: driver.find_element(By.CLASS_NAME, "exchange").is_displayed(), "nothing can be chosen")
    for select, sku in zip(driver.find_elements(By.CSS_SELECTOR, ".exchange select"), skus, strict=True):
        Select(select).select_by_value(sku)
    assert not (found := axe.findings(driver) if axe.is_there() else []), found
    driver.find_element(By.CSS_SELECTOR, ".exchange input").send_keys(user + Keys.ENTER)
    eventually(driver, lambda: text_of(driver, ".ask .go") == button, f"no button says {button}")
    question = text_of(driver, ".ask p")
    press_with_keys(driver, button)
    new = c.wait("the order is exchanged", lambda: c.ctl_json("order", "get", order)["replaced_by"])
    wait_for_card(driver, new, "paid")
    return question, new


def check_exchanges(driver, c):
    first = c.ctl_json("order", "place", "show", "--user", "ann", "--line", "adult=2", "--extra", "Delivery=490",
                       "--extra", f"{LABEL}=-600")["id"]
    c.ctl("order", "pay", first)
    c.ctl("order", "set", first, "--exchanges", "closed")
    look_up(driver, first, "paid")
    shown = facts(driver)
    assert [shown[name] for name in ("Goods", "Delivery", LABEL, "Total")] == ["€60.00", "€4.90", "-€6.00", "€58.90"], shown

    question, second = exchange(driver, c, first, ["adult", "child"], "", "Exchange")
    assert "€18.00 less" in question and "Now refund €16.20" in text_of(driver, ".find p"), question  # less a tenth
    question, third = exchange(driver, c, second, ["adult", "adult"], "bob", "Waive €18.00 and exchange")
    assert re.match(r"ann loses adult.* child\. bob gets", question, re.I), question
    shown = facts(driver)
    assert (shown["Buyer"], shown["Exchanged from"], shown["Paid with"]) == ("bob", second, first), shown
    assert shown["Exchanges"] == "closed to the buyer", shown

    driver.find_element(By.LINK_TEXT, first).click()
    wait_for_card(driver, first, "exchanged")
    assert not driver.find_elements(By.CSS_SELECTOR, ".found button")
    driver.find_element(By.LINK_TEXT, third).click()
    wait_for_card(driver, third, "paid")
    press_with_keys(driver, "Refund…")
    eventually(driver, lambda: text_of(driver, ".ask .go") == "Refund €42.70", "the rest of the first payment is not named")
    press_with_keys(driver, "Refund €42.70")
    wait_for_card(driver, third, "refunded")
    assert "Now refund €42.70" in text_of(driver, ".find p")


def check_paid_orders(driver, c):
    """One order was paid and exchanged twice. A sale that shows the second order's unit as sold is up to date."""
    c.ctl("order", "pay", c.ctl_json("order", "place", "show", "--user", "dan", "--line", "programme")["id"])
    eventually(driver, lambda: "6 left" in text_of(driver, ".sale .parts"), "the second order is not shown")
    assert text_of(driver, ".sale dd") == "2"


def check_payment_under_way(driver, c):
    order = c.ctl_json("order", "place", "show", "--user", "cat", "--line", "child")["id"]
    body = json.dumps({"type": "payment.pending", "payment_id": "debit-1", "order_id": order}).encode()
    c.stage.expect(200, "POST", "/v1/payments/events", body, headers=c.stage.signature("debit-1", body))
    look_up(driver, order, "payment under way")
    assert [b.text for b in driver.find_elements(By.CSS_SELECTOR, ".found button")] == ["15 more minutes…", "Cancel order…"]


def main(build):
    with Cluster(build, nodes=1) as c, browser() as driver:
        c.stage.wait_ready()
        c.ctl("cluster", "format", "raise", "--to", "6", "--yes")
        c.stage.put_sku("seat", 100)
        c.stage.put_sku("programme", 7)
        for sku in ("adult", "child"):
            c.ctl("sku", "put", sku, "--title", sku.title(), "--part", "seat")
        c.ctl("sale", "put", "show", "--currency", "EUR", "--opens", "now", "--closes", "+2h", "--offer", "adult=3000",
              "--offer", "child=1200", "--offer", "programme=500", "--pending-payment-timeout", "3d")
        resize(driver, 1440, "light")
        driver.get(c.stage.url("admin") + "/dashboard")
        eventually(driver, lambda: driver.find_element(By.CSS_SELECTOR, ".key input").is_displayed(), "no key is asked for")
        driver.find_element(By.CSS_SELECTOR, ".key input").send_keys(c.stage.keys["support"] + Keys.ENTER)
        eventually(driver, lambda: "Child: 100 left" in text_of(driver, ".sales"), "an offer with parts is not listed")
        assert text_of(driver, ".sale .parts") == "7 left"
        check_exchanges(driver, c)
        check_payment_under_way(driver, c)
        check_paid_orders(driver, c)
        check_log(driver, "DOM] Password forms")
    print("ok")


if __name__ == "__main__":
    main(harness.build())
