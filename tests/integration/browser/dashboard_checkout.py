"""What the dashboard and holdfastctl tell staff about the checkout service: who refunds, and whether it runs.

holdfast sees only the service's webhook, so a plain receiver takes its place. Everything else is real.

Usage: dashboard_checkout.py BUILD
"""
import pathlib
import tempfile

from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

import harness  # noqa: F401
from buyers import browser
from clients.webhooks import WebhookServer
from dashboard import eventually, resize, text_of
from dashboard_orders import choose, confirm, exchange, look_up, wait_for_result
from demo_cluster import DEMO, ENVIRONMENT, ctl, demo
from processes import free_port, wait


def paid_order(user):
    order = ctl("order", "place", "show", "--user", user, "--line", "adult")["order_id"]
    ctl("order", "pay", order)
    return order


def warns_of_addresses(*arguments):
    return "not mail addresses" in DEMO.ctl("eligibility", "grant", "show", *arguments).stderr


def check_commands_without_service():
    assert not warns_of_addresses("ann@mail.example")
    order = paid_order("ann")
    assert "checkout" not in DEMO.ctl("order", "refund", order, "--amount", "100").stderr
    said = DEMO.ctl("order", "exchange", paid_order("bob"), "--line", "child").stderr
    assert "refund 18.00 EUR to the buyer through your payment platform\n" in said, said


def check_commands_with_other_webhook():
    assert not warns_of_addresses("amy@mail.example")
    assert "cannot tell who refunds" in DEMO.ctl("order", "refund", paid_order("amy"), "--amount", "100").stderr
    said = DEMO.ctl("order", "exchange", paid_order("ben"), "--line", "child").stderr
    assert "through your payment platform; if you use the checkout service, leave that to it" in said, said


def check_stopped(driver):
    """No event is waiting, and scripts see a healthy cluster."""
    wait("status warns", lambda: "warning: the checkout service is unavailable" in DEMO.ctl("status").stderr)
    status = wait("JSON has the warning", lambda: (found := ctl("status"))["sink_warnings"] and found)
    assert status["status"] == "healthy" and "checkout" not in str(status["warnings"]), status
    assert "s3cret" not in str(status), status
    resize(driver, 1440, "light")
    driver.get(ENVIRONMENT["HOLDFAST_ADMIN_URL"] + "/dashboard")
    field = driver.find_element(By.CSS_SELECTOR, ".key input")
    eventually(driver, field.is_displayed, "no key is asked for")
    field.send_keys(pathlib.Path(ENVIRONMENT["HOLDFAST_ADMIN_KEY_FILE"]).read_text().strip() + Keys.ENTER)
    eventually(driver, lambda: "The checkout service is unavailable." in text_of(driver, ".verdict"), "there is no warning")


def check_commands():
    with tempfile.NamedTemporaryFile(buffering=0) as members:
        members.write(b"Name,Email Address\nAnn,ann@mail.example\n")
        assert warns_of_addresses("--file", members.name, "--column", "Email Address")
    assert warns_of_addresses("bob@mail.example") and not warns_of_addresses("bob")
    for path, reminds in (("shop/pictures/a.png", False), ("a.png", True)):
        assert ("picture-hosts" in DEMO.ctl("page", "set", "--logo-url", f"https://shop.example/{path}").stderr) == reminds
    said = DEMO.ctl("order", "exchange", paid_order("cat"), "--line", "child").stderr
    assert "the checkout service refunds 18.00 EUR" in said and "payment platform" not in said, said
    order = paid_order("dan")
    for reason, executed in (("damaged", True), ("Manual: in cash", False), ("manuals are missing", True)):
        said = DEMO.ctl("order", "refund", order, "--amount", "100", "--reason", reason).stderr
        assert ("the checkout service refunds 1.00 EUR" in said) == executed, (reason, said)


def check_dashboard(driver):
    order = paid_order("eve")
    look_up(driver, order, "paid")
    question, _ = exchange(driver, DEMO, order, ["child"], "", "Exchange")
    assert question.endswith("The checkout service makes the refund at Stripe."), question
    wait_for_result(driver, "The checkout service refunds €18.00 at Stripe. Do not refund it yourself")
    choose(driver, "Refund…")
    assert confirm(driver, "Refund", "no").endswith("The checkout service makes the refund at Stripe.")
    wait_for_result(driver, "The checkout service refunds €12.00 at Stripe. Do not refund it yourself")


def main():
    with demo("--nodes", 1), browser() as driver, WebhookServer() as other:
        for sku in ("adult", "child"):
            ctl("sku", "put", sku)
            ctl("sku", "adjust", sku, 12)
        ctl("sale", "put", "show", "--currency", "EUR", "--opens", "now", "--closes", "+2h", "--offer", "adult=3000",
            "--offer", "child=1200")
        check_commands_without_service()
        ctl("webhook", "add", "checkout-statistics", other.url)
        check_commands_with_other_webhook()
        port = free_port()
        ctl("webhook", "add", "checkout", f"http://127.0.0.1:{port}/events/holdfast?key=s3cret", "--type", "order.refunded")
        check_stopped(driver)
        with WebhookServer(port=port):
            check_commands()
            check_dashboard(driver)
            wait("the warning is gone", lambda: ctl("status")["sink_warnings"] == [])
    print("ok")


if __name__ == "__main__":
    main()
