"""The manual's site, opened from the disk: its search answers common questions, and its pages fit a phone and pass axe.

    manual_site.py [NAME …]        only the tests with these names
"""
import pathlib
import subprocess
import sys
import tempfile

from selenium.webdriver import ActionChains
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

import harness
import axe
from buyers import browser
from dashboard import resize
from processes import wait

ROOT = pathlib.Path(__file__).resolve().parents[3]
# The page that must be among the first three results.
QUESTIONS = {
    "How do I replace a failed node?": "operations/cluster.html",
    "One server died, how do I replace it?": "operations/cluster.html",
    "scalpers": "guides/token-claims.html",
    "I typed the wrong price and the sale is live.": "guides/shop-system.html",
    "How do I update to the new version without downtime?": "operations/upgrade.html",
    "email not arriving": "reference/checkout-service.html",
    "the disk is full": "operations/disks.html",
    "renew the certificate": "operations/gateways.html",
    "verify a webhook's signature": "guides/events.html",
    "upload tracking numbers": "guides/staff-page.html",
    "limit per customer": "guides/ordering.html",
    "cart timeout": "guides/ordering.html",
    "schedule sale start": "guides/ordering.html",
    "add inventory": "guides/warehouse.html",
    "hardware requirements": "operations/sizing.html",
    "How much memory for 100,000 buyers?": "operations/sizing.html#sizing",
    "nodes in several data centres": "operations/sizing.html#nodes-in",
    "multiple datacenters": "operations/sizing.html#nodes-in",
    "node does not start": "operations/index.html#a-node-does-not-start",
    "export orders csv": "guides/support.html",
    "disaster recovery": "operations/backup-and-restore.html",
    "IDEMPOTENCY_KEY_REUSED": "reference/problems.html",
    "--drain-timeout": "reference/options.html",
    "holdfast_persist_lag_seconds": "reference/metrics.html",
    "kuberne": "operations/kubernetes.html",
    "certifica": "operations/gateways.html",
    "deployment": "operations/deploy.html",
    '"SOLD_OUT"': "reference/problems.html#sold-out",
    "error: NO_LEADER": "reference/problems.html#no-leader",
    "--from": "reference/cli.html",
    "Does it run on Ubuntu or macOS?": "reference/machines.html#ubuntu",
    "Can I use a managed PostgreSQL?": "operations/postgresql.html#managed-postgresql",
    "Can I sell numbered seats?": "guides/kits.html#numbered-seats",
    "Can I sell through Shopify?": "fit.html#can-i-sell",
    "Is anybody using it in production?": "fit.html#is-it-ready",
    "limit each customer to two items": "guides/ordering.html#start-time",
    "what happens if postgres goes down": "operations/postgresql.html#postgresql",
    "how much RAM do I need": "operations/sizing.html#sizing",
    "customer paid after the reservation expired": "guides/payments.html#late-payments",
    "add more stock while the sale is running": "guides/warehouse.html#add-a-product",
    "why am I getting 429": "reference/problems.html#rate-limited",
    "can I run it on a single server": "operations/deploy.html",
    "sell a t-shirt in several sizes": "guides/owner-page.html#sizes",
    "log in with Google": "reference/http-api.html#tokens-from",
    "how many orders per second can it handle": "reference/benchmarks.html#the-whole-path",
    "ban a reseller": "guides/support.html#block-a-buyer",
    "How much does it cost?": "fit.html#licence-and-cost",
    "create a promo code": "guides/checkout-service.html#delivery-tax",
    "which timezone is the start time in": "guides/owner-page.html#prepare",
    "customer didn't get the login link": "reference/checkout-service.html#if-mails",
    "do people in the queue need to keep the tab open": "guides/waiting-line.html#enter",
}


def results(driver):
    return driver.find_elements(By.CSS_SELECTOR, "#results a")


def type_query(driver, text):
    field = driver.find_element(By.NAME, "q")
    field.clear()
    field.click()
    driver.execute_cdp_cmd("Input.insertText", {"text": text})  # One search, instead of one for each key.


def test_search_from_a_page(driver, site):
    driver.get(f"{site}/guides/kits.html")
    driver.find_element(By.NAME, "q").send_keys("backup", Keys.ENTER)
    wait("results", lambda: results(driver))
    heading = results(driver)[0].text.rpartition(" › ")[2]
    results(driver)[0].click()
    assert driver.find_element(By.CSS_SELECTOR, ":target").text.startswith(heading)
    assert not (errors := driver.get_log("browser")), errors


def test_questions(driver, site):
    driver.get(f"{site}/search.html")
    for question, page in QUESTIONS.items():
        type_query(driver, question)
        first = [link.get_dom_attribute("href") for link in results(driver)[:3]]
        assert any(url.startswith(page) for url in first), (question, first)


def test_queries_are_text(driver, site):
    driver.get(f"{site}/search.html")
    for query in "<qqq zzz=qqq>", "qqq:^~+*", "the", "won't":
        type_query(driver, query)
        assert driver.find_element(By.CSS_SELECTOR, "[role=status]").text == f"Nothing was found for “{query}”"
        assert not results(driver)


def test_keyboard_skips_to_the_menu(driver, site):
    driver.get(f"{site}/guides/kits.html")
    resize(driver, 1440, "light")
    ActionChains(driver).send_keys(Keys.TAB * 3, Keys.ENTER, Keys.TAB).perform()
    assert driver.switch_to.active_element.text == "Start here"


def test_tables_fit_a_phone(driver, site):
    driver.get(f"{site}/reference/options.html")
    resize(driver, 360, "light")
    table = driver.find_element(By.TAG_NAME, "table")
    assert table.get_property("scrollWidth") == table.get_property("clientWidth")
    assert table.find_element(By.CSS_SELECTOR, "tr:last-child td:last-child").get_dom_attribute("data-label") == "Description"


def test_sizes(driver, site):
    for page in "concepts.html", "operations/deploy.html", "search.html?q=refund":
        driver.get(f"{site}/{page}")
        assert driver.execute_script("return [...document.images].every(image => image.naturalWidth > 0)")
        for width, theme in (360, "dark"), (1440, "light"):
            resize(driver, width, theme)
            assert driver.execute_script("return document.documentElement.scrollWidth <= innerWidth"), (page, width)
            assert not (found := axe.is_there() and axe.findings(driver)), (page, width, found)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder, browser() as chromium:
        subprocess.run(["/usr/bin/mkdocs", "build", "-f", ROOT / "tools/site/mkdocs.yml", "-d", folder], check=True)
        harness.run_tests(globals(), chromium, pathlib.Path(folder).as_uri(), names=sys.argv[1:])
