"""The example shop with the demo's cluster: somebody signs in, buys a radio by clicks, and gets the mails. Then an
administrator looks at the dashboard, sees a webhook without a receiver, pauses the sale, and sees a node that is down.

    shop.py BUILD
"""
import hmac
import json
import os
import signal
import socket
import time

from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

import harness
from clients.demo_shop import report
from clients.web import fetch
from clients.webhooks import sign
from demo_cluster import ENVIRONMENT, ctl, demo
from gateway_harness import base64url
from buyers import Buyer, browser
from processes import wait


def add_webhook(url):
    """As tools/demo does it."""
    secret = ctl("webhook", "add", "shop", url + "/events", "--type", "order")["secret"]
    with open(ENVIRONMENT["HOLDFAST_SHOP_WEBHOOK_SECRET_FILE"], "w") as file:
        file.write(secret + "\n")


def sign_in(driver, url, name):
    driver.get(url)
    driver.find_element(By.NAME, "name").send_keys(name)
    driver.find_element(By.TAG_NAME, "button").click()


def buy(driver, url, how):
    """From the product page to the checkout, and back again."""
    buyer = Buyer(driver, None)
    buyer.wait("open")
    buyer.press()
    buyer.wait("pending")
    time.sleep(0.6)  # a press right after a change of meaning is ignored
    buyer.press()
    wait("the checkout is reached", lambda: "/checkout?order=" in driver.current_url)
    driver.delete_all_cookies()  # the session is over: signing in leads back to the checkout
    driver.refresh()
    driver.find_element(By.NAME, "name").send_keys("ann" + Keys.ENTER)
    wait("the checkout is shown again", lambda: "79.00 EUR" in driver.page_source)
    driver.find_element(By.CSS_SELECTOR, f"button[value={how}]").click()
    buyer.wait("paid")


def pay_again(driver, url):
    """Back to the checkout by the browser's history, where a buyer must not pay twice."""
    driver.back()
    wait("back leads to the checkout", lambda: "/checkout?order=" in driver.current_url)
    driver.refresh()
    assert "This order is paid" in driver.page_source and "<button" not in driver.page_source, driver.page_source
    driver.get(url)


def check_refused(url):
    """What is not signed is not believed."""
    for path, body in (("/events", b"{}"), ("/pay", b"order=a.b.c&how=once")):
        fetch(url + path, body=body, status=400)


def check_type(url):
    """An event is what its signed body says, whatever a header adds."""
    with open(ENVIRONMENT["HOLDFAST_SHOP_WEBHOOK_SECRET_FILE"]) as file:
        secret = file.read().strip()
    body = json.dumps({"type": "order.placed", "sale": "radio-1", "user": "eve", "pay_by": "2026-11-22T20:00:00.000Z"}).encode()
    now = str(int(time.time()))
    fetch(url + "/events", body=body, headers={
        "webhook-id": "again", "webhook-timestamp": now, "webhook-signature": sign(secret, "again", now, body),
        "ce-type": "holdfast.order.paid"}, status=204)
    page = fetch(url + "/mails", headers={"Cookie": "buyer=eve"}).body.decode()
    assert "radio is reserved" in page and "Thank you" not in page, page


def check_no_answer(url):
    """Nobody can say whether the order may be paid: no money is taken, and the buyer hears it."""
    with open(ENVIRONMENT["HOLDFAST_CHECKOUT_SECRET_FILE"]) as file:
        secret = file.read().strip().encode()
    order = {"order_id": "00000G0008041", "amount": 7900, "currency": "EUR", "exp": time.time() + 1000}
    text = "e30." + base64url(json.dumps(order).encode())
    token = f"{text}.{base64url(hmac.digest(secret, text.encode(), 'sha256'))}"
    for path, body in ((f"/checkout?order={token}", None), ("/pay", f"order={token}&how=once".encode())):
        assert b"Try again" in fetch(url + path, body=body, headers={"Cookie": "buyer=ann"}, status=503).body, path


def check_sinks(driver):
    """The dashboard tells which receivers get their events, and why another one does not."""
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))  # ours, and nobody listens
        ctl("webhook", "add", "warehouse", f"http://127.0.0.1:{closed.getsockname()[1]}/", "--from-start")
        head = driver.find_element(By.CLASS_NAME, "verdict")
        wait("the webhook is named", lambda: "Accepting orders. Webhook warehouse is unavailable." in head.text)
        assert "connect" in head.text, head.text
        events = driver.find_element(By.CLASS_NAME, "events").text
        assert "webhook warehouse unavailable" in events and "webhook shop" in events, events
        ctl("webhook", "remove", "warehouse", "--yes")


def check_dashboard(driver, base):
    report("gift", None, "gift", amount=5000, currency="jpy")  # money that belongs to no order
    driver.get(ENVIRONMENT["HOLDFAST_ADMIN_URL"] + "/dashboard")
    with open(ENVIRONMENT["HOLDFAST_ADMIN_KEY_FILE"]) as file:
        driver.find_element(By.CSS_SELECTOR, ".key input").send_keys("hf_wrong" + Keys.ENTER)
        wait("a wrong key is refused",
             lambda: "does not know this API key" in driver.find_element(By.CSS_SELECTOR, ".wrong").text)
        driver.find_element(By.CSS_SELECTOR, ".key input").send_keys(file.read().strip() + Keys.ENTER)

    def headline():
        return driver.find_element(By.TAG_NAME, "h1").text

    def phase():
        return ctl("sale", "list")[0]["phase"]

    wait("the cluster is healthy", lambda: headline() == "Accepting orders. There are payments to refund.")
    assert ctl("status")["status"] == "healthy"
    wait("the gift is shown", lambda: driver.find_element(By.CSS_SELECTOR, ".money ul").text.split("\n")[-1] == "¥5,000")
    check_sinks(driver)
    wait("the warehouse is forgotten", lambda: headline() == "Accepting orders. There are payments to refund.")
    for action, after in (("Pause", "paused"), ("Resume", "open")):
        wait(f"a button {action}", lambda: driver.find_element(By.CSS_SELECTOR, ".sale button").text == action + "…")
        driver.find_element(By.CSS_SELECTOR, ".sale button").click()
        driver.find_element(By.CSS_SELECTOR, ".ask .go").click()
        wait(f"the sale is {after}", lambda: phase() == after)
    with open(base + "/demo/demo.json") as file:
        os.kill(json.load(file)["processes"]["node-1"]["pid"], signal.SIGKILL)
    wait("a dead node is noticed", lambda: headline().startswith("Not accepting orders."))
    assert "stop" in driver.find_element(By.TAG_NAME, "header").get_attribute("class")


def check_purchase(driver, url):
    """From signing in to the mails."""
    add_webhook(url)
    sign_in(driver, url, "ann")
    buy(driver, url, "twice")
    pay_again(driver, url)
    driver.get(url + "/mails")
    wait("a mail about the payment", lambda: driver.refresh() or "Thank you" in driver.page_source)
    assert driver.page_source.count("Thank you") == 1 and driver.page_source.count("radio is reserved") == 1
    check_refused(url)
    orders = ctl("order", "list", "--user", "ann")
    assert [order["status"] for order in orders] == ["paid"], orders
    ctl("audit")


def main():
    with demo("--nodes", 1, "--shop", harness.ROOT / "examples/shop/shop.py", backup=True) as base, \
            browser() as driver:
        url = ENVIRONMENT["HOLDFAST_SHOP_URL"]
        check_purchase(driver, url)
        check_type(url)
        check_dashboard(driver, base)
        check_no_answer(url)
    try:
        fetch(url)
        raise AssertionError("the shop still runs")
    except OSError:
        print("ok")


if __name__ == "__main__":
    main()
