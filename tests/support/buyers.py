"""What tests of the sale page are made of: buyers with real clicks in headless Chromium, and a shop with a checkout.

The shop verifies order tokens with the code of docs/guides/sale-page.md, and reports payments as a payment platform does.
"""
import contextlib
import functools
import http.server
import os
import pathlib
import re
import subprocess
import threading
import time
import urllib.parse

from selenium import webdriver
from selenium.common.exceptions import WebDriverException
from selenium.webdriver.chrome.options import Options
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.support.wait import WebDriverWait

import harness
from clients.times import at
from cluster import Cluster
from processes import free_port, wait
from skips import require_program

PATIENCE_S = 60
PHONE, DESKTOP = (390, 664), (1280, 800)
STRANGE_TITLE = "<script>alert(1)</script> Grün & <b>schön</b> راديو"
# In every page: what it says must not depend on the device's clock.
WRONG_CLOCK = "{ const now = Date.now; Date.now = () => now() + 3 * 86400000 }"
# A phone in a crowd: slow, and every fourth request or its answer is lost, among them the answer to the first order.
SLOW = {"offline": False, "latency": 400, "downloadThroughput": 50000, "uploadThroughput": 50000}
LOSSY = """{
const real = window.fetch
let count = 0, writes = 0
window.fetch = async (url, options) => {
    const lost = ++count % 4 === 0
    if (lost && count % 8 === 0) throw new TypeError("the request is lost")
    const answer = await real(url, options)
    if (lost || options?.method !== "GET" && !writes++) throw new TypeError("the answer is lost")
    return answer
} }"""
# What the page has shown, over reloads and the way to the checkout.
NOTE_STATES = """
if (location.hash) sessionStorage.states = "" // a buyer has opened a link
addEventListener("holdfast-state", event => sessionStorage.states += event.detail.state + " ")"""
UNDER_WAY = {"placing", "unknown", "busy", "asking"}
# As docs/guides/sale-page.md says; the shop takes the buyer to its checkout itself.
PRODUCT_PAGE = """<!doctype html><html lang="en"><title>shop</title><script type="module" src="GATEWAY/holdfast-sale.js"></script>
<h1>T7</h1><holdfast-sale sale="element" bare sku="B"></holdfast-sale>
<script>
const sale = document.querySelector("holdfast-sale"), asked = []
sale.addEventListener("holdfast-token-needed", event => {
    asked.push(event.detail.pressed)
    event.preventDefault()
    if (event.detail.pressed) sale.token = "TOKEN"
})
sale.addEventListener("holdfast-checkout", event => { event.preventDefault(); asked.push(event.detail.order_id) })
</script></html>"""
PICTURE = b'<svg xmlns="http://www.w3.org/2000/svg" width="40" height="30"><rect width="40" height="30" fill="tan"/></svg>'
PICTURE_HEIGHTS = {"tall": b"80", "square": b"40"}  # by a word in the path


class Shop:
    """The checkout: /pay?order=TOKEN pays the order and sends the buyer back. It has pictures, and a folder for sentences."""

    def __init__(self, stage):
        self.paid = []
        text = (harness.ROOT / "docs/guides/sale-page.md").read_text()
        code = {}
        exec(re.search(r"```python\n# order_token.py\n(.*?)```", text, re.DOTALL)[1], code)
        shop = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                if self.path == "/product":
                    self.product_page()
                    return
                if self.path.startswith("/sign-in?"):
                    self.sign_in(urllib.parse.parse_qs(self.path.partition("?")[2])["sale"][0])
                    return
                if ".svg" in self.path:
                    self.send_response(200)
                    self.send_header("Content-Type", "image/svg+xml")
                    self.end_headers()
                    height = next((height for shape, height in PICTURE_HEIGHTS.items() if shape in self.path), b"30")
                    self.wfile.write(PICTURE.replace(b"30", height))
                    return
                if not self.path.startswith("/pay"):
                    self.send_error(404)
                    return
                query = dict(urllib.parse.parse_qsl(urllib.parse.urlparse(self.path).query))
                order = code["read_order_token"](query["order"], shop.secret)
                answer = stage.pay(order["order_id"], f"evt-{order['order_id']}", order["amount"], order["currency"])
                assert answer.status == 200, answer.body
                shop.paid.append(order)
                self.send_response(302)
                self.send_header("Location", f"http://127.0.0.1:{stage.ports['public']}/s/{query['sale']}")
                self.end_headers()

            def sign_in(self, sale):
                """Every visitor is Mia."""
                page = f"http://127.0.0.1:{stage.ports['public']}/s/{urllib.parse.quote(sale, safe='')}"
                token = "" if self.path.endswith("&sign_out=1") else stage.user_token("mia", sign_out=True)
                self.send_response(303)
                self.send_header("Location", f"{page}#token={token}")
                self.end_headers()

            def product_page(self):
                self.send_response(200)
                self.send_header("Content-Type", "text/html; charset=utf-8")
                self.end_headers()
                self.wfile.write(PRODUCT_PAGE.replace("GATEWAY", f"http://127.0.0.1:{stage.ports['public']}").replace(
                    "TOKEN", stage.user_token("mia")).encode())

            def log_message(self, *_):
                pass

        self.secret = b"checkout-secret-of-the-test-0123456789"
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        path = pathlib.Path(stage.path("checkout.secret"))
        path.write_bytes(self.secret + b"\n")
        path.chmod(0o600)
        self.url = f"http://127.0.0.1:{self.server.server_port}"
        self.words = pathlib.Path(stage.path("words"))
        self.words.mkdir()
        self.options = ["--checkout-url", f"{self.url}/pay?sale={{sale}}&order={{token}}", "--checkout-secret-file", str(path),
                        "--allow-origin", self.url, "--picture-hosts", self.url, "--words-dir", str(self.words),
                        "--time-zone", "Europe/Berlin"]


class Buyer:
    """One browser tab and what is seen in it."""

    def __init__(self, driver, stage):
        self.driver = driver
        self.stage = stage

    def open(self, sale, user=None, size=PHONE, query=""):
        width, height = size
        self.driver.get("about:blank")
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                    {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False})
        token = f"#token={self.stage.user_token(user)}" if user else ""
        self.driver.get(f"http://127.0.0.1:{self.stage.ports['public']}/s/{sale}{query}{token}")

    def run(self, script):
        return self.driver.execute_script(
            "const e = document.querySelector('holdfast-sale'), $ = s => e.shadowRoot.querySelector(s); " + script)

    def state(self):
        return self.run("return e?.state ?? null")

    def wait(self, *states):
        end = time.monotonic() + PATIENCE_S
        seen = None
        while time.monotonic() < end:
            with contextlib.suppress(WebDriverException):  # between two pages
                seen = self.state()
            if seen in states:
                return seen
            time.sleep(0.05)
        raise AssertionError(f"state {seen}, expected {states}: {self.run('return $(`.sale`).innerText')}")

    def node(self, selector):
        return self.driver.find_element(By.CSS_SELECTOR, "holdfast-sale").shadow_root.find_element(By.CSS_SELECTOR, selector)

    def press(self):
        """A real click, where the button is."""
        self.node(".act .main").click()

    def text(self, selector):
        return self.run(f"return $({selector!r}).textContent")

    def choose(self, sku):
        self.node(f".kind input[value={sku}]").click()

    def rest(self):
        """The page learns nothing new until somebody presses or asks: an answer that is under way is too late."""
        self.run("clearTimeout(e.next); e.run.taken = e.asked + 1; e.run.watch = null")

    def ask(self):
        """As if the buyer came back to the tab."""
        self.run("document.dispatchEvent(new Event('visibilitychange'))")

    def states(self):
        """What was shown one after the other, without what says that something is under way."""
        seen = [s for s in self.driver.execute_script("return sessionStorage.states").split() if s not in UNDER_WAY]
        return [s for i, s in enumerate(seen) if s != (seen[i - 1] if i else None)]

    def pay(self):
        """From the page to the shop's checkout and back."""
        time.sleep(0.6)  # a press right after a change of meaning is ignored
        self.press()
        self.wait("paid")

    def speak(self, language):
        """Chooses it in the menu, for this page only."""
        self.run(f"$('.lang').value = {language!r}; $('.lang').dispatchEvent(new Event('change'))")
        WebDriverWait(self.driver, PATIENCE_S, 0.05).until(lambda _: self.run("return sessionStorage['holdfast-language']"))
        self.run("sessionStorage.removeItem('holdfast-language')")

    def button_place(self):
        return self.run("const r = $('.act .main').getBoundingClientRect(); return [r.left, r.top, r.width, r.height]")


def visit(driver, stage, sale, user=None, size=PHONE, query="", *, sees):
    """Returns a buyer who has opened the sale's page, once it is in the state `sees`."""
    buyer = Buyer(driver, stage)
    buyer.open(sale, user, size, query)
    buyer.wait(sees)
    return buyer


class Chromium(webdriver.Chrome):
    def refresh(self):
        """Chromium refuses to reload while it changes from one document to the next, which can outlast the driver's wait."""
        wait("Chromium accepts the reload", self._try_refresh, PATIENCE_S)

    def _try_refresh(self):
        try:
            super().refresh()
        except WebDriverException as error:
            if "Not attached to an active page" not in error.msg:
                raise
            return False
        return True


@contextlib.contextmanager
def browser(language="en-GB", font_px=16, scripts=True):
    """A Chromium that reaches nothing but this machine. Each page has a wrong clock. font_px: what its owner has set."""
    options = Options()
    options.binary_location = require_program("chromium")
    for flag in ("--headless=new", "--no-sandbox", "--disable-dev-shm-usage", "--disable-gpu", "--no-first-run",
                 "--disable-background-networking", "--disable-component-update", "--disable-sync", "--hide-scrollbars",
                 "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"):
        options.add_argument(flag)
    options.add_experimental_option("prefs", {"intl.accept_languages": language, "webkit.webprefs.default_font_size": font_px,
                                              "profile.managed_default_content_settings.javascript": 1 if scripts else 2})
    options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
    driver = Chromium(service=Service(require_program("chromedriver"), port=free_port()), options=options)
    driver.set_script_timeout(2 * PATIENCE_S)
    driver.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": WRONG_CLOCK + NOTE_STATES})
    try:
        yield driver
    finally:
        driver.quit()


def trust(cluster):
    """Browsers that start from now on accept the certificate of this cluster's gateway. It needs certutil."""
    os.environ["HOME"] = cluster.path("home")
    store = pathlib.Path(os.environ["HOME"], ".pki/nssdb")
    store.mkdir(parents=True)
    for words in ["-N", "--empty-password"], ["-A", "-t", "C,,", "-n", "test", "-i", cluster.stage.authority.file]:
        subprocess.run(["certutil", "-d", f"sql:{store}", *words], check=True)


def put_sale(cluster, sale, **changes):
    cluster.stage.put_sale(sale, ["A"], **{"title": "T7 pocket radio", "orders_per_user_max": 1000, **changes})


def open_soon(cluster, buyers, sale, seconds=10):
    """Moves the opening of a sale that pages show, and has them ask until they know."""
    opens_at = at(seconds)
    cluster.stage.expect(200, "PATCH", f"/v1/sales/{sale}", {"opens_at": opens_at}, who="admin", listener="admin")

    def knows(buyer):
        buyer.ask()
        time.sleep(0.3)
        return buyer.run("return e.run.data.sale.opens_at") == opens_at
    for buyer in buyers.values():
        cluster.wait("the page knows when the sale opens", lambda buyer=buyer: knows(buyer))


def orders_of(cluster, sale, user):
    path = f"/v1/orders?sale_id={sale}&user_id={user}&consistency=strong"
    return cluster.stage.expect(200, "GET", path, who="backend").json["items"]


def check_log(driver, allowed="Failed to load resource", *also_allowed):
    """Nothing that the page's policy forbids, and no error in its code."""
    lines = [entry["message"] for entry in driver.get_log("browser")]
    assert not [line for line in lines if not any(text in line for text in (allowed, *also_allowed, "favicon"))], lines


browsers = contextlib.ExitStack()  # of one process; main() closes them


@functools.cache
def bobs_phone():
    phone = browsers.enter_context(browser("zh-CN,zh"))
    phone.execute_cdp_cmd("Network.enable", {})
    phone.execute_cdp_cmd("Network.emulateNetworkConditions", SLOW)
    phone.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": LOSSY})
    return phone


def two_buyers(cluster, driver):
    """Ann at a desktop, in English. Bob at a phone, in Chinese, with a bad network. Both buy in the same sale."""
    return {"ann": Buyer(driver, cluster.stage), "bob": Buyer(bobs_phone(), cluster.stage)}


def open_both(buyers, sale, state):
    for (user, buyer), size in zip(buyers.items(), (DESKTOP, PHONE), strict=True):
        buyer.open(sale, user, size, "?utm_source=newsletter")
    for buyer in buyers.values():
        buyer.wait(state)
        assert "token" not in buyer.driver.current_url, "the token stays in the address"


def press_both(buyers, state):
    for buyer in buyers.values():
        buyer.press()
    for buyer in buyers.values():
        buyer.wait(state)


def check_both(cluster, shop, buyers, sale, *states):
    """Each has one order, paid once, and saw these states and no others."""
    for user, buyer in buyers.items():
        order, = orders_of(cluster, sale, user)
        paid, = [p for p in shop.paid if p["sale_id"] == sale and p["sub"] == user]
        assert order["status"] == "paid" and paid["order_id"] == order["order_id"], order
        assert order["order_id"] in buyer.text("dl"), buyer.text(".now")
        assert buyer.states() == list(states), (user, buyer.states())
        check_log(buyer.driver)


@contextlib.contextmanager
def leader_killed(cluster):
    """Without the leader of before; at the end it is back."""
    leader = cluster.leader()
    leader.kill()
    yield
    leader.start()
    cluster.wait_ready()


def come_back(buyer, *states):
    """As if the buyer came back to the tab again and again, until the page shows one of these states."""
    end = time.monotonic() + PATIENCE_S
    while buyer.state() not in states:
        assert time.monotonic() < end, f"state {buyer.state()}, expected {states}"
        buyer.ask()
        time.sleep(0.3)


def run(names, sign_in=False):
    """Runs the tests among a module's names, or those that the command line has behind BUILD, on one cluster.

    sign_in: the gateway has a sign-in-url.
    """
    cluster = Cluster(harness.build())
    shop = Shop(cluster.stage)
    cluster.stage.options = shop.options + (["--sign-in-url", f"{shop.url}/sign-in?sale={{sale}}"] if sign_in else [])
    with cluster, browsers, browser() as driver:
        cluster.stage.put_sku("A", 1000)
        # Each test has a sale of its own, so the others still run after a failure.
        tests = harness.tests_of(names)
        harness.run_cases({name: functools.partial(test, cluster, driver, shop) for name, test in tests.items()})
