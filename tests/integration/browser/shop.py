"""The example shop with the demo's cluster: somebody signs in, buys a radio by clicks, and gets the mails. Then an
administrator looks at the dashboard, sees a webhook without a receiver, pauses the sale, and sees a node that is down.

    shop.py BUILD [SHOP]

SHOP: the example of an earlier release, in whose place a customer has a program. With it the purchase alone is played, on a
new cluster and on one that was upgraded.
"""
import hmac
import json
import os
import signal
import socket
import sys
import time
import urllib.error
import urllib.request

from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

import harness
import demo_cluster
import first_format
from gateway_harness import base64url
from relay_stage import sign
from buyers import PATIENCE_S, Buyer, browser

sys.path.append(str(harness.ROOT / "tests/integration/shop"))
import payments  # noqa: E402


def eventually(condition, what):
    end = time.monotonic() + PATIENCE_S
    while not condition():
        assert time.monotonic() < end, what
        time.sleep(0.1)


def add_webhook(url):
    """As tools/demo does it."""
    secret = demo_cluster.ctl("webhook", "add", "shop", url + "/events", "--type", "order")["secret"]
    with open(demo_cluster.ENVIRONMENT["HOLDFAST_SHOP_WEBHOOK_SECRET_FILE"], "w") as file:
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
    eventually(lambda: "/checkout?order=" in driver.current_url, "the checkout was not reached")
    driver.delete_all_cookies()  # the session is over: signing in leads back to the checkout
    driver.refresh()
    driver.find_element(By.NAME, "name").send_keys("ann" + Keys.ENTER)
    eventually(lambda: "79.00 EUR" in driver.page_source, "the checkout is lost")
    driver.find_element(By.CSS_SELECTOR, f"button[value={how}]").click()
    buyer.wait("paid")


def pay_again(driver, url):
    """Back to the checkout by the browser's history, where a buyer must not pay twice."""
    driver.back()
    eventually(lambda: "/checkout?order=" in driver.current_url, "back does not lead to the checkout")
    driver.refresh()
    assert "This order is paid" in driver.page_source and "<button" not in driver.page_source, driver.page_source
    driver.get(url)


def check_refused(url):
    """What is not signed is not believed."""
    for path, body in (("/events", b"{}"), ("/pay", b"order=a.b.c&how=once")):
        try:
            urllib.request.urlopen(url + path, body, timeout=PATIENCE_S)
            raise AssertionError(path + " was taken")
        except urllib.error.HTTPError as refusal:
            assert refusal.code == 400, (path, refusal.code)


def check_type(url):
    """An event is what its signed body says, whatever a header adds."""
    with open(demo_cluster.ENVIRONMENT["HOLDFAST_SHOP_WEBHOOK_SECRET_FILE"]) as file:
        secret = file.read().strip()
    body = json.dumps({"type": "order.placed", "sale": "radio-1", "user": "eve", "pay_by": "2026-11-22T20:00:00.000Z"}).encode()
    now = str(int(time.time()))
    request = urllib.request.Request(url + "/events", body, {
        "webhook-id": "again", "webhook-timestamp": now, "webhook-signature": sign(secret, "again", now, body),
        "ce-type": "holdfast.order.paid"})
    urllib.request.urlopen(request, timeout=PATIENCE_S).close()
    with urllib.request.urlopen(urllib.request.Request(url + "/mails", headers={"Cookie": "buyer=eve"}),
                                timeout=PATIENCE_S) as answer:
        page = answer.read().decode()
    assert "radio is reserved" in page and "Thank you" not in page, page


def check_no_answer(url):
    """Nobody can say whether the order may be paid: no money is taken, and the buyer hears it."""
    with open(demo_cluster.ENVIRONMENT["HOLDFAST_CHECKOUT_SECRET_FILE"]) as file:
        secret = file.read().strip().encode()
    order = {"order_id": "00000G0008041", "amount": 7900, "currency": "EUR", "exp": time.time() + 1000}
    text = "e30." + base64url(json.dumps(order).encode())
    token = f"{text}.{base64url(hmac.digest(secret, text.encode(), 'sha256'))}"
    for path, body in ((f"/checkout?order={token}", None), ("/pay", f"order={token}&how=once".encode())):
        try:
            urllib.request.urlopen(urllib.request.Request(url + path, body, {"Cookie": "buyer=ann"}), timeout=PATIENCE_S)
            raise AssertionError(path + " was taken")
        except urllib.error.HTTPError as answer:
            assert answer.code == 503 and b"Try again" in answer.read(), (path, answer.code)


def check_sinks(driver):
    """The dashboard tells which receivers get their events, and why another one does not."""
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))  # ours, and nobody listens
        demo_cluster.ctl("webhook", "add", "warehouse", f"http://127.0.0.1:{closed.getsockname()[1]}/", "--from-start")
        head = driver.find_element(By.CLASS_NAME, "verdict")
        eventually(lambda: "Orders are taken. Webhook warehouse takes no events." in head.text, "nobody is called")
        assert "connect" in head.text, head.text
        events = driver.find_element(By.CLASS_NAME, "events").text
        assert "webhook warehouse takes none" in events and "webhook shop" in events, events
        demo_cluster.ctl("webhook", "remove", "warehouse", "--yes")


def check_dashboard(driver, base):
    ctl, environment = demo_cluster.ctl, demo_cluster.ENVIRONMENT
    payments.report("gift", None, "gift", amount=5000, currency="jpy")  # money that belongs to no order
    driver.get(environment["HOLDFAST_ADMIN_URL"] + "/dashboard")
    with open(environment["HOLDFAST_ADMIN_KEY_FILE"]) as file:
        driver.find_element(By.CSS_SELECTOR, ".key input").send_keys("hf_wrong" + Keys.ENTER)
        eventually(lambda: "not known" in driver.find_element(By.CSS_SELECTOR, ".wrong").text, "a wrong key is taken")
        driver.find_element(By.CSS_SELECTOR, ".key input").send_keys(file.read().strip() + Keys.ENTER)

    def headline():
        return driver.find_element(By.TAG_NAME, "h1").text

    def phase():
        return ctl("sale", "list")[0]["phase"]

    eventually(lambda: headline() == "Orders are taken. There is money to return.", "the cluster is not called healthy")
    assert ctl("status")["status"] == "healthy"
    eventually(lambda: driver.find_element(By.CLASS_NAME, "money").text.split("\n")[-1] == "¥5,000", "the gift is not shown")
    check_sinks(driver)
    eventually(lambda: headline() == "Orders are taken. There is money to return.", "the warehouse is not forgotten")
    for action, after in (("Pause", "paused"), ("Resume", "open")):
        eventually(lambda: driver.find_element(By.CSS_SELECTOR, ".sale button").text == action + "…", f"no {action}")
        driver.find_element(By.CSS_SELECTOR, ".sale button").click()
        driver.find_element(By.CSS_SELECTOR, ".ask .go").click()
        eventually(lambda: phase() == after, f"the sale is not {after}")
    with open(base + "/demo/demo.json") as file:
        os.kill(json.load(file)["processes"]["node-1"]["pid"], signal.SIGKILL)
    eventually(lambda: headline().startswith("No orders are taken."), "a dead node is not noticed")
    assert "stop" in driver.find_element(By.TAG_NAME, "header").get_attribute("class")


def check_purchase(driver, url):
    """From signing in to the mails."""
    add_webhook(url)
    sign_in(driver, url, "ann")
    buy(driver, url, "twice")
    pay_again(driver, url)
    driver.get(url + "/mails")
    eventually(lambda: driver.refresh() or "Thank you" in driver.page_source, "no mail about the payment")
    assert driver.page_source.count("Thank you") == 1 and driver.page_source.count("radio is reserved") == 1
    check_refused(url)
    orders = demo_cluster.ctl("order", "list", "--user", "ann")
    assert [order["status"] for order in orders] == ["paid"], orders
    demo_cluster.ctl("audit")


def check_earlier(program):
    for upgraded in (False, True):
        options = ["--bin", first_format.folder(demo_cluster.BUILD)] if upgraded else []
        with demo_cluster.demo("--nodes", 1, "--shop", program, *options), browser() as driver:
            if upgraded:
                demo_cluster.ctl("cluster", "format", "raise", "--to", 2, "--yes")
            check_purchase(driver, demo_cluster.ENVIRONMENT["HOLDFAST_SHOP_URL"])


def main():
    if len(sys.argv) > 2:
        check_earlier(sys.argv[2])
        return
    with demo_cluster.demo("--nodes", 1, "--shop", harness.ROOT / "examples/shop/shop.py", backup=True) as base, \
            browser() as driver:
        url = demo_cluster.ENVIRONMENT["HOLDFAST_SHOP_URL"]
        check_purchase(driver, url)
        check_type(url)
        check_dashboard(driver, base)
        check_no_answer(url)
    try:
        urllib.request.urlopen(url, timeout=PATIENCE_S)
        raise AssertionError("the shop still runs")
    except urllib.error.URLError:
        print("ok")


if __name__ == "__main__":
    main()
