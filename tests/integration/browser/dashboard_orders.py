"""Support exchanges and refunds orders in the dashboard of a real gateway: extras, a payment under way, and parts.
The page asks where a request has two meanings, and forgets everything when its key is gone.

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
from processes import wait
from programs import api_keys_text, write_private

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


def exchange(driver, c, order, skus, user, button, typed=()):
    """typed: a cart's units, new SKU and price. Returns the question that was confirmed, and the new order."""
    press_with_keys(driver, "Exchange…")
    eventually(driver, lambda: driver.find_element(By.CLASS_NAME, "exchange").is_displayed(), "nothing can be chosen")
    for select, sku in zip(driver.find_elements(By.CSS_SELECTOR, ".exchange select"), skus, strict=True):
        Select(select).select_by_value(sku)
    for field, value in zip(driver.find_elements(By.CSS_SELECTOR, ".exchange p input"), typed, strict=False):
        field.send_keys(Keys.CONTROL + "a" + Keys.NULL + value)
    assert not (found := axe.findings(driver) if axe.is_there() else []), found
    driver.find_element(By.CSS_SELECTOR, ".exchange .buyer input").send_keys(user + Keys.ENTER)
    eventually(driver, lambda: text_of(driver, ".ask .go") == button, f"no button says {button}")
    question = text_of(driver, ".ask p")
    press_with_keys(driver, button)
    new = wait("the order is exchanged", lambda: c.ctl_json("order", "get", order)["replaced_by"])
    wait_for_card(driver, new, "paid")
    return question, new


def fill(driver, *values):
    """Types into the fields of the refund's dialog, and presses Enter. Returns what the browser objects to."""
    fields = [field for field in driver.find_elements(By.CSS_SELECTOR, ".refund input") if field.is_displayed()]
    for field, value in zip(fields, values, strict=False):
        field.send_keys(Keys.CONTROL + "a" + Keys.NULL + Keys.DELETE + value)
    objection = "".join(field.get_property("validationMessage") for field in fields)
    fields[-1].send_keys(Keys.ENTER)
    return objection


def choose(driver, deed, *values):
    press_with_keys(driver, deed)
    eventually(driver, lambda: driver.find_element(By.CLASS_NAME, "refund").is_displayed(), "nothing can be chosen")
    return fill(driver, *values)


def confirm(driver, button, restock=None):
    """Returns the question that was confirmed."""
    eventually(driver, lambda: driver.find_element(By.CLASS_NAME, "ask").is_displayed() and text_of(driver, ".ask .go") == button,
               f"no button says {button}")
    if restock:
        Select(driver.find_element(By.CSS_SELECTOR, ".ask select")).select_by_value(restock)
    question = text_of(driver, ".ask p")
    press_with_keys(driver, button)
    return question


def wait_for_result(driver, text):
    eventually(driver, lambda: text in text_of(driver, ".find p"), f"nobody says “{text}”")


def check_refused_refund(driver, c):
    """Somebody else refunds the order while the dashboard asks its question."""
    order = c.ctl_json("order", "place", "show", "--user", "gus", "--line", "child=2")["order_id"]
    c.ctl("order", "pay", order)
    look_up(driver, order, "paid")
    choose(driver, "Refund…", "1", "0")
    eventually(driver, lambda: text_of(driver, ".ask .go") == "Refund €0.00", "nothing is asked")
    c.ctl("order", "refund", order, "--restock")
    confirm(driver, "Refund €0.00", "no")
    eventually(driver, lambda: text_of(driver, ".ask h2") == f"Refund {order}: nothing was changed", "the refusal is not shown")
    assert "already been refunded" in confirm(driver, "OK")
    found, sku = c.ctl_json("order", "get", order), c.ctl_json("sku", "get", "seat")
    assert (found["status"], found["refunded_amount"], sku["sold"], sku["available"]) == ("refunded", 2400, 0, 100)
    check_log(driver, "status of 409")


def check_refunds(driver, c):
    def state():
        found, sku = c.ctl_json("order", "get", order), c.ctl_json("sku", "get", "programme")
        return found["status"], found["refunded_amount"], sku["sold"], sku["available"]
    order = c.ctl_json("order", "place", "show", "--user", "fay", "--line", "programme=4")["order_id"]
    c.ctl("order", "pay", order)
    look_up(driver, order, "paid")
    assert "decimal places" in choose(driver, "Refund…", "1", "1.234")
    assert not (found := axe.findings(driver) if axe.is_there() else []), found
    assert "At most €20.00" in fill(driver, "1", "20.01") and "Choose units" in fill(driver, "0", "0")
    fill(driver, "1", "")
    confirm(driver, "Refund", "yes")
    wait_for_result(driver, "Now refund €5.00")
    assert state() == ("paid", 500, 4, 3)
    choose(driver, "Refund…", "1", "0")
    assert "gets no money back" in confirm(driver, "Refund €0.00", "yes")
    wait_for_result(driver, "No money goes back")
    assert (state(), facts(driver)["Taken back"]) == (("paid", 500, 3, 4), "2 × programme")
    choose(driver, "Refund…", "0", "1,1")
    confirm(driver, "Refund €1.10")
    wait_for_result(driver, "Now refund €1.10")
    choose(driver, "Refund…", "2", "9")
    confirm(driver, "Refund €9.00", "no")
    wait_for_card(driver, order, "paid, without units")
    assert state() == ("paid", 1510, 1, 4)
    choose(driver, "Refund…")
    confirm(driver, "Refund €4.90")
    wait_for_card(driver, order, "refunded")
    assert not driver.find_elements(By.CSS_SELECTOR, ".found button")


def check_restock(driver, c):
    order = c.ctl_json("order", "place", "show", "--user", "eve", "--line", "programme=2")["order_id"]
    c.stage.pay(order, "card-1", 1000)
    c.ctl("payment", "refunded", "card-1", "--total", "1000", "--currency", "EUR")
    look_up(driver, order, "refunded")
    assert choose(driver, "Restock…", "0") == "Choose units."
    fill(driver, "1")
    confirm(driver, "Restock")
    wait_for_result(driver, "Back on sale")
    assert c.ctl_json("sku", "get", "programme")["available"] == 3
    choose(driver, "Restock…")
    confirm(driver, "Restock")
    eventually(driver, lambda: text_of(driver, ".found .soft") == "It was refunded in full.", "units can still be restocked")
    assert c.ctl_json("sku", "get", "programme")["available"] == 4


def check_exchanges(driver, c):
    first = c.ctl_json("order", "place", "show", "--user", "ann", "--line", "adult=2", "--extra", "Delivery=490",
                       "--extra", f"{LABEL}=-600")["order_id"]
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
    choose(driver, "Refund…")
    assert "the remaining €42.70" in confirm(driver, "Refund", "no")  # of the first payment
    wait_for_card(driver, third, "refunded")
    assert "Now refund €42.70" in text_of(driver, ".find p")


def check_paid_orders(driver, c):
    """Two orders were paid, and one of them exchanged twice."""
    c.ctl("order", "pay", c.ctl_json("order", "place", "show", "--user", "dan", "--line", "programme")["order_id"])
    eventually(driver, lambda: "6 left" in text_of(driver, ".sale .parts"), "the third order is not shown")
    eventually(driver, lambda: text_of(driver, ".sale dd") == "3", "its payment is not counted")


def check_payment_under_way(driver, c):
    order = c.ctl_json("order", "place", "show", "--user", "cat", "--line", "child")["order_id"]
    body = json.dumps({"type": "payment.pending", "payment_id": "debit-1", "order_id": order}).encode()
    c.stage.expect(200, "POST", "/v1/payments/events", body, headers=c.stage.signature("debit-1", body))
    look_up(driver, order, "payment under way")
    assert [b.text for b in driver.find_elements(By.CSS_SELECTOR, ".found button")] == ["15 more minutes…", "Cancel order…"]


def check_long_cart(driver, c):
    """It has no prices, so a refund only takes units back."""
    c.stage.expect(201, "PUT", "/v1/sales/shop", {"catalogue": True, "currency": "EUR"}, who="admin", listener="admin",
                   headers={"If-None-Match": "*"})
    lines = [{"sku": f"part-{number}", "quantity": 2} for number in range(100)]
    for line in lines:
        c.stage.put_sku(line["sku"], 2)
    order = c.stage.expect(201, "POST", "/v1/orders", {"sale_id": "shop", "user_id": "ann", "lines": lines}, who="backend",
                           key="cart").json["order_id"]
    c.stage.pay(order, "cart", 0)
    look_up(driver, order, "paid")
    assert text_of(driver, ".found dd") == "200 units of 100 articles"
    question, order = exchange(driver, c, order, ["part-0"], "bob", "Hand over")
    assert question.startswith("ann loses 200 units of 100 articles."), question
    question, order = exchange(driver, c, order, ["part-7"], "", "Exchange", ["2", "seat"])
    assert "with 2 × seat instead of 2 × part-7. No money" in question, question
    press_with_keys(driver, "Refund…")
    eventually(driver, lambda: driver.find_element(By.CLASS_NAME, "refund").is_displayed(), "nothing can be chosen")
    press_with_keys(driver, "Set all to 0")
    driver.find_element(By.CSS_SELECTOR, ".refund input").send_keys(Keys.ARROW_UP + Keys.ENTER)
    confirm(driver, "Refund", "yes")
    eventually(driver, lambda: facts(driver).get("Taken back") == "part-0", "the unit is not taken back")


def check_priced_cart(driver, c):
    def held():
        return [(line["sku"], line["quantity"], line["unit_price"]) for line in c.ctl_json("order", "get", order)["lines"]]
    cart = {"sale_id": "shop", "user_id": "ivy", "lines": [{"sku": "adult", "quantity": 3, "unit_price": 2000}]}
    order = c.stage.expect(201, "POST", "/v1/orders", cart, who="backend", key="priced").json["order_id"]
    c.stage.pay(order, "priced", 6000)
    look_up(driver, order, "paid")
    assert "For goodwill" in choose(driver, "Refund…", "3", "", Keys.SPACE) and "For goodwill" in fill(driver, "1", "5")
    fill(driver, "0", "5")
    assert "as goodwill" in confirm(driver, "Refund €5.00")
    eventually(driver, lambda: facts(driver).get("As goodwill") == "€5.00", "the refund is not marked")

    _, order = exchange(driver, c, order, ["adult"], "", "Exchange", ["2", "child", "12,50"])
    assert held() == [("adult", 1, 2000), ("child", 2, 1250)] and "Now refund €15.00" in text_of(driver, ".find p")
    _, order = exchange(driver, c, order, ["child"], "", "Waive €15.00 and exchange", ["2", "adult"])
    assert held() == [("adult", 3, 2000)]


def check_two_meanings(driver, c):
    """No answer is preselected, and the cluster's refusal becomes the question."""
    def buy_caps():
        order = c.ctl_json("order", "place", "shop", "--user", "lou", "--line", "cap=2", "--price", "cap=30.00")["order_id"]
        c.ctl("order", "pay", order)
        look_up(driver, order, "paid")
        return order

    def answer(title, button, choice):
        eventually(driver, lambda: text_of(driver, ".ask h2").startswith(title), f"nobody asks “{title}”")
        driver.find_element(By.CSS_SELECTOR, ".ask .go").click()
        assert driver.find_element(By.CSS_SELECTOR, ".ask select").is_displayed(), "it continues without an answer"
        confirm(driver, button, choice)

    def exchange_one_cap():
        driver.find_element(By.CSS_SELECTOR, ".found [aria-label^=Exchange]").click()
        eventually(driver, lambda: driver.find_element(By.CLASS_NAME, "exchange").is_displayed(), "nothing can be chosen")
        _, sku, price = driver.find_elements(By.CSS_SELECTOR, ".exchange p input")
        sku.send_keys("adult")
        price.send_keys("30" + Keys.ENTER)

    def expect_caps(result, available, shipped):
        wait_for_result(driver, result)
        sku = c.ctl_json("sku", "get", "cap")
        assert (sku["available"], sku["shipped"]) == (available, shipped), sku

    c.raise_format()
    c.stage.put_sku("cap", 20)
    # All the money ends the order, although no units were chosen.
    buy_caps()
    choose(driver, "Refund…", "0", "60")
    answer("Refund", "Refund €60.00", "yes")
    expect_caps("is refunded", 20, 0)

    # The card does not show the shipment.
    c.ctl("order", "ship", buy_caps(), "--line", "cap=1")
    exchange_one_cap()
    confirm(driver, "Exchange")
    answer("Shipped or not?", "Continue", "shipped")
    answer("On sale again?", "Continue", "no")
    expect_caps("is exchanged", 18, 0)

    order = buy_caps()
    c.ctl("order", "ship", order)
    look_up(driver, order, "paid")
    eventually(driver, lambda: "Shipped" in facts(driver), "the shipment is not shown")
    exchange_one_cap()
    answer("Exchange", "Exchange", "yes")
    expect_caps("is exchanged", 17, 1)

    c.ctl("order", "ship", order := buy_caps(), "--line", "cap=1")
    look_up(driver, order, "paid")
    eventually(driver, lambda: "Shipped" in facts(driver), "the shipment is not shown")
    choose(driver, "Refund…", "1", "27")
    answer("Shipped or not?", "Continue", "unshipped")
    answer("Refund", "Refund €27.00", "yes")
    expect_caps("Now refund €27.00", 16, 2)
    choose(driver, "Refund…")
    confirm(driver, "Refund")
    expect_caps("Now refund €30.00", 16, 1)  # The fee stays kept.

    c.ctl("order", "refund", buy_caps(), "--amount", "30.00")
    choose(driver, "Refund…", "1", "")
    answer("Refund", "Refund", "yes")
    eventually(driver, lambda: text_of(driver, ".ask h2") == "How much goes back now?", "no amount is asked for")
    assert "paid €30.00 for these units, and has already got €30.00 back" in text_of(driver, ".ask p")
    field = driver.find_element(By.CSS_SELECTOR, ".ask input")
    assert field.get_property("value") == "" and field.get_property("validationMessage")
    assert not (found := axe.findings(driver) if axe.is_there() else []), found
    field.send_keys("0" + Keys.ENTER)
    expect_caps("No money goes back", 15, 1)

    order = c.ctl_json("order", "place", "shop", "--user", "lou", "--line", "cap=2", "--price", "cap=30.00")["order_id"]
    c.ctl("order", "pay", order, "--idempotency-key", "ch_caps")
    c.ctl("payment", "refunded", "ch_caps", "--order", order, "--total", "5.00", "--currency", "EUR")
    look_up(driver, order, "paid")
    choose(driver, "Refund…", "0", "5")
    confirm(driver, "Refund €5.00")
    eventually(driver, lambda: text_of(driver, ".ask h2") == "Is this a further refund?", "the refund is counted twice")
    confirm(driver, "Refund another €5.00")
    expect_caps("Now refund €5.00", 13, 1)
    check_log(driver, "status of 409")


def sign_in(driver, key):
    eventually(driver, lambda: driver.execute_script("return document.querySelector('.key')?.open"), "no key is asked for")
    driver.find_element(By.CSS_SELECTOR, ".key input").send_keys(key + Keys.ENTER)


def check_lost_access(driver, c):
    """Nothing of a buyer stays in the document, its dialogs, its title or its address."""
    key = c.stage.keys["admin"]
    order = c.ctl_json("order", "place", "show", "--user", "kim-private", "--line", "child")["order_id"]
    c.ctl("order", "pay", order)

    def set_role(role):
        write_private(c.stage.path("api-keys"), api_keys_text({"viewer": "another-key", **({role: key} if role else {})}))
        c.stage.gateway.reload()

    def page():
        return driver.execute_script("""const values = [...document.querySelectorAll("input")].map(input => input.value)
            return [document.documentElement.outerHTML, location.href, ...values].join()""")

    def sign_out():
        driver.execute_script("document.querySelector('.out').click()")

    for lose_access, shown in ((sign_out, "Sign in to holdfast"), (lambda: set_role(None), "does not know this API key"),
                               (lambda: set_role("backend"), "Sign out"), (lambda: set_role("warehouse"), "programme")):
        set_role("admin")
        driver.execute_script("sessionStorage.clear()")
        driver.get("about:blank")
        driver.get(c.stage.url("admin") + "/dashboard#overview")
        sign_in(driver, key)
        eventually(driver, lambda: "Child" in text_of(driver, ".sales"), "nothing is shown")
        look_up(driver, order, "paid")
        driver.find_element(By.CSS_SELECTOR, ".found button").click()
        eventually(driver, lambda: order in text_of(driver, ".refund h2"), "nothing is asked")
        assert "kim-private" in page() and "#overview" in page()
        lose_access()
        eventually(driver, lambda: not re.search(f"kim-private|{order}|#overview", page()), "the page is not cleared")
        eventually(driver, lambda shown=shown: shown in driver.execute_script("return document.body.innerText"), shown)
    check_log(driver, "DOM] Password forms", "status of 401", "status of 403", "status of 501")  # 501: no PostgreSQL


def main(build):
    with Cluster(build, nodes=1) as c, browser() as driver:
        c.stage.wait_ready()
        c.ctl("cluster", "database", "none", "--yes")
        c.stage.put_sku("seat", 100)
        c.stage.put_sku("programme", 7)
        for sku in ("adult", "child"):
            c.ctl("sku", "put", sku, "--title", sku.title(), "--part", "seat")
        c.ctl("sale", "put", "show", "--currency", "EUR", "--opens", "now", "--closes", "+2h", "--offer", "adult=3000",
              "--offer", "child=1200", "--offer", "programme=500,max=4", "--pending-payment-timeout", "3d")
        resize(driver, 1440, "light")
        driver.get(c.stage.url("admin") + "/dashboard")
        sign_in(driver, c.stage.keys["support"])
        eventually(driver, lambda: "Child: 100 left" in text_of(driver, ".sales"), "an offer with parts is not listed")
        assert text_of(driver, ".sale .parts") == "7 left"
        check_log(driver, "DOM] Password forms")
        check_refused_refund(driver, c)
        check_exchanges(driver, c)
        check_payment_under_way(driver, c)
        check_paid_orders(driver, c)
        check_refunds(driver, c)
        check_restock(driver, c)
        check_long_cart(driver, c)
        check_priced_cart(driver, c)
        check_log(driver, "favicon")
        check_two_meanings(driver, c)
        check_lost_access(driver, c)
    print("ok")


if __name__ == "__main__":
    main(harness.build())
