"""The dashboard in headless Chromium. The pages are the sources, and the gateway is played: a shop with more sales than one
answer lists takes hours to make, and so do all the ways in which a cluster can be in trouble. With a real one: shop.py.

    dashboard.py [NAME …]        only the tests with these names
"""
import collections
import contextlib
import datetime
import http.server
import json
import re
import sys
import threading
import urllib.parse

from selenium.webdriver.common.action_chains import ActionChains
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.ui import Select, WebDriverWait

import harness
from buyers import PATIENCE_S, browser, check_log

sys.path.append(str(harness.ROOT / "gateway/api/definition"))
import routes  # noqa: E402

PAGES = harness.ROOT / "gateway/pages"
PAGES_C = (PAGES / "server/pages.c").read_text()
POLICY = "".join(re.findall(r'"(.*?)"', PAGES_C.partition("#define POLICY")[2].partition("\n\n")[0]))
PAGE_SALES = 500
STEPS = 120
ERROR = "cannot connect to database shop: 10.0.0.7 port 5432: Connection refused (is PostgreSQL running there?)"


def node(number, **changes):
    return {"id": number, "role": "follower", "answers": True, "ready": True, "entries_behind": 0, "disk_free_bytes": 212e9,
            "disk_low": False, "clock_offset_ms": 0, **changes}


def silent(number):
    return {"id": number, "role": "voter", "answers": False}


def silence(number):
    return f"node {number} does not answer: start it, or check its address and root key"


LEADER = node(3, role="leader")
HEALTHY = {"status": "healthy", "takes_orders": True, "problems": [], "nodes": [node(1), node(2), LEADER], "leader_id": 3,
           "postgres": {"state": "connected", "servers": [{"name": "main", "connected": True, "shards": 64}],
                        "events_pending": 12, "lag_ms": 400},
           "orders": {"step_ms": 5000, "leader_id": [2] * 60 + [3] * 60, "placed": [60] * STEPS, "refused": [9] * STEPS,
                      "turned_away": [0] * 60 + [30] + [0] * 59, "p50_us": [3000] * STEPS, "p99_us": [9000] * STEPS,
                      "cluster_placed": [60] * STEPS}}
NODE_DOWN = {"status": "degraded: a node is down or not ready", "problems": [silence(2)], "nodes": [node(1), silent(2), LEADER]}
NO_DATABASE = {"status": "degraded: orders are taken, and something needs attention",
               "problems": [f"nothing is written to PostgreSQL: events wait in memory: {ERROR}", "PostgreSQL is 45 s behind"],
               "postgres": {"state": "not connected", "servers": [{"name": "main", "connected": False, "shards": 64}],
                            "events_pending": 431904, "lag_ms": 45000}}
BOTH = {**NODE_DOWN, **NO_DATABASE, "problems": NODE_DOWN["problems"] + NO_DATABASE["problems"]}
NO_LEADER = {"status": "no leader: nothing can be ordered", "takes_orders": False, "leader_id": None, "time": None,
             "problems": [silence(1), silence(2), "node 3 is not ready"], "nodes": [silent(1), silent(2), node(3, ready=False)],
             "postgres": {"state": "none", "servers": [], "events_pending": 0, "lag_ms": 0}}
STATES = {"well": ({}, "ok", "Accepting orders. Nothing needs attention."),
          "node down": (NODE_DOWN, "warn", "Accepting orders. Node 2 does not respond: start it."),
          "PostgreSQL away": (NO_DATABASE, "warn", "Accepting orders. The leader cannot connect to PostgreSQL."),
          "both": (BOTH, "warn", "Accepting orders. Node 2 does not respond: start it."),
          "no leader": (NO_LEADER, "stop", "Not accepting orders. Nodes 1 and 2 do not respond: start them.")}


def at(hours):
    moment = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(hours=hours)
    return moment.isoformat(timespec="milliseconds").replace("+00:00", "Z")


def sale(name, phase="closed", closes=-1, **more):
    return {"id": name, "phase": phase, "opens_at": at(-2), "closes_at": at(closes), "allocation": "first_come", "orders_paid": 0,
            "offers": [{"sku": "A", "title": "Jumper, size M", "available": 100, "reserved": 0, "sold": 0}], **more}


SEVENTEEN = [sale(f"old-{n}", title=f"Advent calendar {n}") for n in range(14)] + \
            [sale(f"now-{n}", "open", 1, title=f"T{n} pocket radio") for n in range(3)]


def order(number, status, **more):
    return {"order_id": f"0C4M7A1C00R0{number}", "sale_id": "now-1", "user_id": "ann.berg", "status": status, "amount": 12900,
            "refunded_amount": 0, "currency": "EUR", "lines": [{"sku": "A", "quantity": 2}], "created_at": at(-number),
            "pay_by": at(.25), **more}


class Gateway(http.server.ThreadingHTTPServer):
    """Lists `sales`, and counts how often each page of them was asked for."""

    def __init__(self, sales, role):
        self.sales, self.asked, self.draw = sales, collections.Counter(), "sealed"
        self.cluster, self.role, self.orders, self.changed, self.silent = {}, role, [], [], False
        self.history, self.archive_away, self.sinks = [], False, []
        self.timeouts = []  # the next change waits for such an event, and then gets 504
        self.routes = [r.target for r in routes.ROUTES if r.who == "anyone" or role in (*r.who.split(), "admin")]
        super().__init__(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def allows(self, method, path):
        return any(re.fullmatch(re.sub(r"{\w+}", "[^/]+", target), f"{method} {path}") for target in self.routes)

    def answer(self, path, query):
        """None: there is no such thing."""
        if path == "/v1/caller":
            return {"name": "anna", "role": self.role, "routes": self.routes}
        if path == "/v1/time":
            return {"time": at(0)}
        if path == "/v1/cluster":
            answer = {**HEALTHY, "time": at(0), **self.cluster}
            answer["orders"] = {**answer["orders"], "until": at(0)}
            return {name: value for name, value in answer.items() if value is not None}
        if path == "/v1/sinks":
            return {"items": self.sinks}
        if path == "/v1/sales/lots/draw":
            return {"sale_id": "lots", "state": self.draw, "source": "the number of Sunday"}
        if path.endswith("/changes"):
            return {"items": self.history}
        if path.startswith("/v1/orders"):
            query.pop("limit", None)
            by = query if path == "/v1/orders" else {"order_id": path.rpartition("/")[2]}
            found = [o for o in self.orders if all(o.get(name) == value for name, value in by.items())]
            more = {"next_cursor": "archive"} if self.archive_away else {}
            return {"items": found, **more} if path == "/v1/orders" else found[0] if found else None
        if path.startswith("/v1/sales/") and path.count("/") == 3:
            return next(s for s in self.sales if path.endswith("/" + s["id"]))
        if path != "/v1/sales":
            return {"items": []}
        first = int(query.get("cursor", 0))
        self.asked[first] += 1
        after = first + int(query["limit"])
        more = {"next_cursor": str(after)} if after < len(self.sales) else {}
        return {"items": self.sales[first:after], **more}

    def change(self, path, body):
        self.changed.append((path, body))
        name, _, deed = path.removeprefix("/v1/").partition("/")[2].partition("/")
        if path.startswith("/v1/sales/"):
            next(s for s in self.sales if s["id"] == name)["phase"] = {"pause": "paused", "resume": "open"}[deed]
            return {}
        found = next(o for o in self.orders if o["order_id"] == name)
        found.update({"extend": lambda: body, "cancel": lambda: {"status": "cancelled"},
                      "refund": lambda: {"status": "refunded", "refunded_amount": found["amount"]}}[deed]())
        return {**found, "refunded_now": found["amount"]}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        url, gateway = urllib.parse.urlsplit(self.path), self.server
        if gateway.silent:
            self.close_connection = True
        elif not url.path.startswith("/v1/"):
            self.send_page(url.path)
        elif not gateway.allows("GET", url.path):
            gateway.asked["refused"] += 1
            self.send(403, json.dumps({"code": "FORBIDDEN"}), "application/problem+json")
        elif "cursor=archive" in url.query or url.path == "/v1/sinks" and gateway.sinks is None:
            self.send(503, json.dumps({"code": "ARCHIVE_AWAY"}), "application/problem+json")
        else:
            answer = gateway.answer(url.path, dict(urllib.parse.parse_qsl(url.query)))
            self.send(200 if answer else 404, json.dumps(answer or {"code": "NOT_FOUND"}), "application/json")

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        assert self.server.allows("POST", self.path) and len(self.headers["Idempotency-Key"]) == 32, self.path
        if self.server.timeouts:
            self.server.timeouts.pop().wait(PATIENCE_S)
            self.send(504, "{}", "application/problem+json")
            return
        self.send(200, json.dumps(self.server.change(self.path, body)), "application/json")

    def send_page(self, path):
        if path == "/readyz":
            self.send(200, "ok\n", "text/plain")
            return
        name = path.partition("/pages/")[2] or "dashboard.html"
        kind = {"js": "text/javascript", "css": "text/css", "html": "text/html"}[name.rpartition(".")[2]]
        self.send(200, re.sub(r"@\{([\w.]+)\}", r"\1", (PAGES / "dashboard" / name).read_text()), kind)

    def send(self, status, text, kind):
        self.send_response(status)
        self.send_header("Content-Type", kind + "; charset=utf-8")
        self.send_header("Content-Length", str(len(text.encode())))
        self.send_header("Content-Security-Policy", POLICY)
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def dashboard(driver, *sales, role="admin", sees=".sale", cluster=(), sinks=()):
    """Somebody is signed in, and looks at these sales. With sinks=None, the list of sinks is unavailable."""
    gateway = Gateway(list(sales), role)
    gateway.cluster, gateway.sinks = dict(cluster), sinks
    driver.get(f"http://127.0.0.1:{gateway.server_port}/dashboard")
    eventually(driver, lambda: driver.find_element(By.CSS_SELECTOR, ".key input").is_displayed(), "nobody is asked for a key")
    driver.find_element(By.CSS_SELECTOR, ".key input").send_keys("hf_key" + Keys.ENTER)
    eventually(driver, lambda: driver.find_elements(By.CSS_SELECTOR, sees), "nothing is shown")
    assert not [dialog for dialog in driver.find_elements(By.TAG_NAME, "dialog") if dialog.is_displayed()]
    try:
        yield gateway
        check_log(driver, "DOM] Password forms")
        assert not gateway.asked["refused"], "the page asks for what the role does not allow"
    finally:
        driver.get("about:blank")
        gateway.shutdown()


def eventually(driver, condition, what):
    WebDriverWait(driver, PATIENCE_S, 0.1).until(lambda _: condition(), what)


def text_of(driver, selector):
    return driver.find_element(By.CSS_SELECTOR, selector).text


def shown(driver):
    return text_of(driver, ".sales")


def place(driver, selector):
    box = "const r = document.querySelector(arguments[0]).getBoundingClientRect(); return [r.left, r.top]"
    return driver.execute_script(box, selector)


def resize(driver, width, theme):
    size = {"width": width, "height": 800, "deviceScaleFactor": 1, "mobile": False}
    driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", size)
    driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": [{"name": "prefers-color-scheme", "value": theme}]})


def rows(driver, part):
    return [[cell.text for cell in row.find_elements(By.CSS_SELECTOR, "th, td")]
            for row in driver.find_elements(By.CSS_SELECTOR, f"{part} tbody tr")]


# ---- the first line ----

def test_what_matters_first(driver):
    """Whether orders are taken, what to do, then the charts; and nothing twice, also with 17 sales, a node that is down and
    PostgreSQL away."""
    with dashboard(driver, *SEVENTEEN) as gateway:
        for cluster, kind, headline in STATES.values():
            gateway.cluster = cluster
            eventually(driver, lambda: text_of(driver, "h1") == headline, headline)
            assert driver.find_element(By.CLASS_NAME, "verdict").get_attribute("class") == "verdict " + kind
            for width, most in ((360, 460), (1440, 140)):
                resize(driver, width, "light")
                assert place(driver, ".chart")[1] < most, (headline, width)
            text = text_of(driver, "body")
            away = "PostgreSQL" in "".join(cluster.get("problems", []))
            assert text.count(ERROR) == text.count("cannot connect to PostgreSQL") == away, text
            assert "45 s behind" not in text and "not ready: " not in text, text
        assert text_of(driver, "summary") == "14 closed sales" and "Advent" not in shown(driver)
        assert len(driver.find_elements(By.CLASS_NAME, "sale")) == 3
    health = (harness.ROOT / "net/client/cluster_health.c").read_text()
    for words in ("does not answer: start it", "nothing is written to PostgreSQL", "PostgreSQL is away",
                  ": events wait in memory", " s behind", " is not ready"):
        assert words in health, f"the page looks for “{words}” in vain"


def test_limits(driver):
    """One that is nearly reached is told while orders are taken, as all warnings are; one that is reached is a problem."""
    with dashboard(driver, sale("now", "open", 1)) as gateway:
        head = driver.find_element(By.TAG_NAME, "header")
        eventually(driver, lambda: "Nothing needs attention" in head.text, "the cluster is not well")
        gateway.cluster = {"warnings": ["users-max is nearly reached: 812 of 1000 users."]}
        eventually(driver, lambda: "Accepting orders. Users-max is nearly reached: 812 of 1000 users." in head.text,
                   "the warning is missing")
        assert "warn" in head.get_attribute("class") and "Nothing needs attention" not in head.text, head.text
        gateway.cluster = {"status": "degraded: a limit is reached, new orders are refused", "takes_orders": False,
                           "problems": ["users-max is reached: 1000 of 1000 users."]}
        eventually(driver, lambda: "Not accepting orders. Users-max is reached" in head.text, "the problem is missing")
        assert "stop" in head.get_attribute("class"), head.get_attribute("class")


def test_backup(driver):
    with dashboard(driver, sale("now", "open", 1)) as gateway:
        gateway.cluster = {"backup": {"state": "ok", "age_ms": 200}}
        eventually(driver, lambda: text_of(driver, ".backup") == "The backup is less than 1 s old.", "the age is missing")
        assert "Nothing needs attention" in text_of(driver, "h1"), text_of(driver, "h1")
        gateway.cluster = {"backup": {"state": "stale", "age_ms": 300000, "warning": "the backup is out of date"}}
        eventually(driver, lambda: "The backup is out of date." in text_of(driver, "h1"), "the warning is missing")
        assert text_of(driver, ".backup") == "The backup is 5 min old.", text_of(driver, ".backup")


def test_draw_that_waits(driver):
    """Nobody can order until somebody gives the value: the page calls them, and says how."""
    lots = sale("lots", "open", 1, title="Lottery", allocation="draw", draws_at=at(-1))
    with dashboard(driver, lots) as gateway:
        head = driver.find_element(By.TAG_NAME, "header")
        eventually(driver, lambda: "The draw of Lottery is waiting for its public value.\n"
                   "Source: the number of Sunday. Run holdfastctl sale draw lots VALUE" in head.text, "nobody is called")
        assert "warn" in head.get_attribute("class") and "Nothing needs attention" not in head.text, head.text
        gateway.draw = "done"
        eventually(driver, lambda: "Nothing needs attention" in head.text, "the draw is not forgotten")


def test_no_leader(driver):
    """What only a leader tells is not known then."""
    with dashboard(driver, sale("now", "open", 1), cluster=NO_LEADER):
        eventually(driver, lambda: rows(driver, ".nodes"), "the nodes are missing")
        assert rows(driver, ".nodes") == [["1", "not responding", "", "", ""], ["2", "not responding", "", "", ""],
                                          ["3", "not ready", "", "212 GB", "0 ms"]], rows(driver, ".nodes")
        assert not driver.find_element(By.CLASS_NAME, "events").is_displayed()


def test_silence(driver):
    """A gateway that is gone says nothing of orders: nor does the page."""
    with dashboard(driver, sale("now", "open", 1)) as gateway:
        gateway.silent = True
        eventually(driver, lambda: text_of(driver, "h1") == "This gateway does not respond.", "nobody notices")
        gateway.silent = False
        eventually(driver, lambda: "Nothing needs attention" in text_of(driver, "h1"), "it does not go on")
        driver.get_log("browser")


# ---- charts ----

def test_who_led(driver):
    """The leader changed five minutes ago, when nobody looked at the page. One axis, and a mark through all charts."""
    with dashboard(driver, sale("now", "open", 1)):
        eventually(driver, lambda: driver.find_elements(By.CSS_SELECTOR, ".plot .leader"), "the change is missing")
        assert len({place(driver, f".chart:nth-child({i}) .leader")[0] for i in (1, 2, 3)}) == 1, "there are several axes"
        assert text_of(driver, ".plot .leader") == "A\nleader: node 3"
        assert "Node 3 is the leader" in text_of(driver, ".history")
        charts = driver.find_element(By.CLASS_NAME, "charts")
        now = text_of(driver, ".chart")
        driver.execute_script("arguments[0].focus()", charts)
        ActionChains(driver).send_keys(Keys.ARROW_LEFT * 59).perform()
        figures = driver.find_elements(By.CSS_SELECTOR, ".chart li b")
        eventually(driver, lambda: text_of(driver, ".moment")[:3] == "At " and figures[1].text == "6", "the keys show nothing")
        ActionChains(driver).send_keys(Keys.ESCAPE).perform()
        assert text_of(driver, ".moment") == "" and text_of(driver, ".chart") == now


def test_gateway_without_buyers(driver):
    """It shows the orders of the cluster, and no empty charts of its own."""
    idle = {**HEALTHY["orders"], **{name: [0] * STEPS for name in ("placed", "refused", "turned_away", "p50_us", "p99_us")}}
    with dashboard(driver, sale("now", "open", 1), cluster={"orders": {**idle, "cluster_placed": [2500] * STEPS}}):
        eventually(driver, lambda: text_of(driver, ".calm") == "500 orders per second.", "the cluster's rate is missing")
        assert text_of(driver, ".chart li").split() == ["all", "gateways", "500"], text_of(driver, ".chart li")
        assert len(driver.find_elements(By.CLASS_NAME, "chart")) == 1
        assert "This gateway received no orders" in text_of(driver, ".scope")


def test_every_change_of_leader(driver):
    """Two changes within 20 s are two lines, also when twelve sales have opened since."""
    orders = {**HEALTHY["orders"], "leader_id": [1] * 56 + [2] * 4 + [3] * 60}
    sales = [sale(f"now-{n}", "open", 1, opens_at=at(-1 / 60)) for n in range(12)]
    with dashboard(driver, *sales, cluster={"orders": orders}):
        eventually(driver, lambda: "opened" in text_of(driver, ".history"), "the sales are missing")
        lines = driver.find_elements(By.CSS_SELECTOR, ".chart:first-child .leader")
        assert [line.text for line in lines] == ["", "A\nleader: node 3"], [line.text for line in lines]
        history = text_of(driver, ".history")
        assert "A\nNode 2 is the leader" in history and "A\nNode 3 is the leader" in history, history
        assert history.count("opened") == 8, history


# ---- sales ----

def test_changes_name_titles(driver):
    with dashboard(driver, sale("now", "open", 1, title="Radio", changed_at=at(0))) as gateway:
        gateway.history = [{"changed_at": at(0), "version": 2, "by": "anna", "sku": "A",
                            "fields": {"unit_price": {"old": 2, "new": 1}}}]
        eventually(driver, lambda: "anna changed Radio: Jumper, size M, unit price" in text_of(driver, ".history"), "no title")


def test_the_newest_of_many(driver):
    """The sale that runs is among the last of 1,200, another one among the first. The others are not read all the time."""
    sales = [sale(f"old-{n}") for n in range(1200)]
    sales[3], sales[-1] = sale("long", "open", 1), sale("now", "open", 1)
    with dashboard(driver, *sales) as gateway:
        eventually(driver, lambda: {"long", "now"} <= set(shown(driver).split("\n")), "a sale that runs is missing")
        eventually(driver, lambda: gateway.asked[2 * PAGE_SALES] >= 4, "the last page is not read again")
        assert gateway.asked[PAGE_SALES] == 1 and gateway.asked[0] >= 3, gateway.asked
        gateway.sales.append(sale("next", "open", 1))
        eventually(driver, lambda: "next" in shown(driver).split("\n"), "a new sale is missing")


def test_thousands_of_open_sales(driver):
    sales = [sale(f"s{n}", "open", 1, orders_paid=2) for n in range(2500)]
    sales[700].update(catalogue=True, offers=[], closes_at="9999-01-01T00:00:00.000Z")
    with dashboard(driver, *sales) as gateway:
        assert len(driver.find_elements(By.CLASS_NAME, "sale")) == 20
        assert "2,500 open, 0 paused, 0 not open yet. Their orders: 5,000 paid" in shown(driver)
        assert "no closing time\nCatalogue" in text_of(driver, "[data-key=s700]")
        driver.find_element(By.CSS_SELECTOR, ".sales input").send_keys("S1777")
        sales[1777]["phase"] = "paused"
        eventually(driver, lambda: "Matching sales: 0 open, 1 paused" in shown(driver), "the found sale is not updated")
        assert driver.execute_script("return document.activeElement.value") == "S1777"
        asked = gateway.asked.copy()
        assert sum(asked.values()) <= 4 + 2 * asked[4 * PAGE_SALES], f"a round reads more than two pages: {asked}"


def test_figures_go_on_after_go_back(driver):
    """Whoever does not pause the sale after all sees what happens in it. The button keeps the focus, also if its sale moves."""
    with dashboard(driver, sale("now", "open", 1)) as gateway:
        driver.find_element(By.CSS_SELECTOR, ".sale button").click()
        assert not driver.find_elements(By.CSS_SELECTOR, ".ask select"), "there is nothing to choose"
        driver.find_element(By.CSS_SELECTOR, ".ask button:not(.go)").click()
        focused = "return document.activeElement.ariaLabel"
        eventually(driver, lambda: driver.execute_script(focused) == "Pause now…", "the focus does not come back")
        gateway.sales[0]["offers"][0].update(available=40, sold=60)
        eventually(driver, lambda: "60 sold\n40 left" in shown(driver), "the figures stand still")
        assert driver.execute_script(focused) == "Pause now…"
        gateway.sales.append({**sale("other", "open", 1), "opens_at": at(-3)})
        eventually(driver, lambda: shown(driver).startswith("other"), "a new sale is missing")
        assert driver.execute_script(focused) == "Pause now…"
        gateway.sales[0]["phase"] = "paused"
        eventually(driver, lambda: "Resume…" in shown(driver), "the pause is not seen")


def test_holds_of_the_checkout_service_are_not_denied(driver):
    sink = {"name": "checkout", "kind": "webhook", "state": "delivering", "checkout_service": True, "events_pending": 0,
            "events_waiting": 0}
    with dashboard(driver, sale("now", "open", 1), sinks=[sink]):
        eventually(driver, lambda: "See the staff page" in text_of(driver, ".verdict"), "holds are not mentioned")
        assert text_of(driver, "h1") == "Accepting orders. The cluster is healthy."


def test_sales_that_share_a_sku(driver):
    offers = [{"sku": "A", "available": 91, "reserved": 0, "sold": 9}]
    with dashboard(driver, sale("drop", "open", 1, offers=offers, orders_placed=9),
                   sale("trial", "paused", 1, offers=offers, rehearsal=True), sees=".sale") as gateway:
        assert "9 sold\n" in text_of(driver, "[data-key=drop]") and "sold" not in text_of(driver, "[data-key=trial]")
        gateway.sales[1]["orders_placed"] = 1
        eventually(driver, lambda: shown(driver).count("9 sold in all sales") == 2, "the total passes for that of one sale")


def test_closed_by_hand(driver):
    """It says when the sale was over, and not when it would have been."""
    changed = at(-26)
    with dashboard(driver, sale("early", closes=2, changed_at=changed), sale("late", closes=-50), sees="summary"):
        driver.find_element(By.TAG_NAME, "summary").click()
        eventually(driver, lambda: len(rows(driver, ".closed")) == 2, "they do not unfold")
        (early, on, *_), (late, _, *figures) = rows(driver, ".closed")
        day = driver.execute_script("return new Date(arguments[0]).getDate()", changed)
        assert (early, late, on.split()[0], figures) == ("early", "late", str(day), ["100", "0"]), (early, on, late, figures)
        driver.execute_script("document.querySelector('.closed').dataset.seen = 1")
        assert driver.find_element(By.CSS_SELECTOR, ".closed table").is_displayed()


def test_text_stays_text(driver):
    """Whatever a shop or a buyer writes."""
    evil = "<img src=x onerror=alert(1)><b>bold</b>"
    with dashboard(driver, sale("now-1", "open", 1, title=evil), role="support") as gateway:
        gateway.orders = [order(1, "paid", note=evil, reference=evil)]
        assert evil in shown(driver)
        find(driver, evil)
        assert text_of(driver, ".found").count(evil) == 3, text_of(driver, ".found")
        assert not driver.find_elements(By.TAG_NAME, "img")


# ---- orders ----

def find(driver, text):
    """By keyboard: whoever searches has a buyer on the phone."""
    field = driver.find_element(By.CSS_SELECTOR, ".find input")
    field.clear()
    field.send_keys(text + Keys.ENTER)
    eventually(driver, lambda: text_of(driver, ".find p") not in ("", "Searching …"), "nothing is found")
    return text_of(driver, ".find p")


def press_with_keys(driver, *words):
    """Goes from one place to the next until a button says this, and presses it."""
    for word in words:
        for _ in range(60):
            if driver.execute_script("return document.activeElement.textContent") == word:
                break
            ActionChains(driver).send_keys(Keys.TAB).perform()
        else:
            raise AssertionError(f"no key leads to “{word}”")
        ActionChains(driver).send_keys(Keys.ENTER).perform()


def test_orders(driver):
    """One field for an order, a reference and a buyer. What is possible now asks first, and says what becomes of the units and
    the money. All of it with the keyboard alone."""
    with dashboard(driver, *SEVENTEEN, role="support", sees=".verdict.ok") as gateway:
        gateway.orders = [order(1, "pending_payment", reference="H-1"), order(2, "paid"), order(3, "expired")]
        assert find(driver, "nobody") == "No order, reference or buyer matches “nobody”."
        assert find(driver, "0C4M7A1C00R02") == find(driver, "H-1") == "1 order."
        card = text_of(driver, ".found")
        assert "2 × Jumper, size M" in card and "T1 pocket radio" in card and "€129.00" in card and "Refund" not in card, card
        assert find(driver, "ann.berg") == "3 orders."

        press_with_keys(driver, "15 more minutes…")
        until = driver.execute_script("return new Date(arguments[0]).getTime() + 900000", gateway.orders[0]["pay_by"])
        assert "The 2 units stay reserved until then." in text_of(driver, ".ask p")
        press_with_keys(driver, "Give 15 minutes")
        eventually(driver, lambda: text_of(driver, ".find p").startswith("H-1 can be paid until "), "nobody says that it is done")
        path, body = gateway.changed.pop()
        assert path == "/v1/orders/0C4M7A1C00R01/extend", path
        assert driver.execute_script("return new Date(arguments[0]).getTime()", body["pay_by"]) == until

        press_with_keys(driver, "Cancel order…")
        assert "The 2 units are released immediately. The buyer owes nothing" in text_of(driver, ".ask p")
        press_with_keys(driver, "Go back")
        assert not gateway.changed
        press_with_keys(driver, "Cancel order…", "Cancel the order")
        eventually(driver, lambda: text_of(driver, ".find p") == "H-1 is cancelled.", "nobody says that it is done")
        assert gateway.changed.pop() == ("/v1/orders/0C4M7A1C00R01/cancel", {})

        press_with_keys(driver, "Refund…", "Continue")
        eventually(driver, lambda: text_of(driver, ".ask .go") == "Refund €129.00", "the refund is not confirmed")
        assert "the buyer gets €129.00 back. holdfast moves no money" in text_of(driver, ".ask p")
        assert text_of(driver, ".ask label").startswith("What becomes of the 2 units?")
        Select(driver.find_element(By.CSS_SELECTOR, ".ask select")).select_by_value("no")
        press_with_keys(driver, "Refund €129.00")
        eventually(driver, lambda: "Now refund €129.00" in text_of(driver, ".find p"), "nobody says that it is done")
        assert gateway.changed.pop() == ("/v1/orders/0C4M7A1C00R02/refund", {"restock": False})
        assert not driver.find_elements(By.CSS_SELECTOR, ".found button"), "nothing is left to do"


def go_back_and_press(driver, dialog, label):
    """Clicks both buttons before the browser sends the dialog's close event, and waits for that event."""
    driver.execute_async_script("""
        const [selector, label, done] = arguments, dialog = document.querySelector(selector)
        dialog.addEventListener("close", () => done(), { once: true })
        dialog.querySelector("button:not(.go)").click()
        document.querySelector(`.found [aria-label^='${label}']`).click()""", dialog, label)


def test_question_right_after_go_back(driver):
    """The late close event of one question must not answer the next."""
    with dashboard(driver, *SEVENTEEN, role="support", sees=".verdict.ok") as gateway:
        gateway.orders = [order(1, "pending_payment", reference="H-1"), order(2, "paid")]
        find(driver, "ann.berg")
        press_with_keys(driver, "15 more minutes…")
        go_back_and_press(driver, ".ask", "Cancel order")
        press_with_keys(driver, "Cancel the order")
        eventually(driver, lambda: text_of(driver, ".find p") == "H-1 is cancelled.", "nobody says that it is done")

        press_with_keys(driver, "Refund…")
        go_back_and_press(driver, ".refund", "Refund")
        press_with_keys(driver, "Continue")
        eventually(driver, lambda: text_of(driver, ".ask .go") == "Refund €129.00", "the refund is not confirmed")
        Select(driver.find_element(By.CSS_SELECTOR, ".ask select")).select_by_value("no")
        press_with_keys(driver, "Refund €129.00")
        eventually(driver, lambda: "Now refund €129.00" in text_of(driver, ".find p"), "nobody says that it is done")
        assert [path for path, _ in gateway.changed] == ["/v1/orders/0C4M7A1C00R01/cancel", "/v1/orders/0C4M7A1C00R02/refund"]


def test_request_fails_during_a_question(driver):
    """The open question stays, and the offer to retry follows it."""
    with dashboard(driver, *SEVENTEEN, role="support", sees=".verdict.ok") as gateway:
        gateway.orders = [order(1, "pending_payment", reference="H-1")]
        gateway.timeouts.append(timeout := threading.Event())
        find(driver, "H-1")
        press_with_keys(driver, "Cancel order…", "Cancel the order")
        eventually(driver, lambda: not gateway.timeouts, "the cancellation is not sent")
        driver.find_element(By.CSS_SELECTOR, ".found [aria-label^='15 more']").click()  # Tabbing could outlast the request.
        driver.execute_script("performance.clearResourceTimings()")
        timeout.set()
        has_response = "return performance.getEntriesByType('resource').some(entry => entry.name.endsWith('/cancel'))"
        eventually(driver, lambda: driver.execute_script(has_response), "the cancellation gets no response")
        press_with_keys(driver, "Give 15 minutes")
        eventually(driver, lambda: text_of(driver, ".find p").startswith("H-1 can be paid until "), "the deadline stays")
        eventually(driver, lambda: driver.find_elements(By.CSS_SELECTOR, ".found button"), "the order is not read again")
        assert text_of(driver, ".ask h2") == "Cancel H-1: no response"
        press_with_keys(driver, "Retry")
        eventually(driver, lambda: text_of(driver, ".find p") == "H-1 is cancelled.", "the cancellation is not retried")
        assert [path.rpartition("/")[2] for path, _ in gateway.changed] == ["extend", "cancel"]
        check_log(driver, "DOM] Password forms", "status of 504")


def test_orders_without_postgres(driver):
    """A list gives the orders in memory, and fails at its next page: those are shown, with what may be missing."""
    older = "Older orders cannot be searched until PostgreSQL is back."
    with dashboard(driver, *SEVENTEEN, cluster=NO_DATABASE) as gateway:
        check_log(driver, "DOM] Password forms")
        gateway.orders, gateway.archive_away = [order(1, "pending_payment", reference="H-1"), order(2, "paid")], True
        for text, says in (("ann.berg", "2 orders. " + older), ("H-1", "1 order. " + older), ("nobody", older)):
            assert find(driver, text) == says, (text, text_of(driver, ".find p"))
        check_log(driver, "status of 503")


def test_checkout_service(driver):
    """Roles that refund learn that the service is stopped, and that it handles late payments. See also dashboard_checkout.py."""
    stopped = {"name": "checkout", "kind": "webhook", "state": "away", "checkout_service": True}
    for role in ("support", "finance"):
        with dashboard(driver, *SEVENTEEN, role=role, sees=".verdict.warn", sinks=[stopped]) as gateway:
            assert text_of(driver, "h1") == "Accepting orders. The checkout service is unavailable."
            gateway.orders = [order(1, "refund_due"), order(2, "pending_payment")]
            find(driver, "ann.berg")
            press_with_keys(driver, "Refund…")
            assert "Continue only if the buyer already has the money." in text_of(driver, ".ask p")
            if role == "support":
                press_with_keys(driver, "Go back", "Cancel order…")
                eventually(driver, lambda: text_of(driver, ".ask p").endswith("the checkout service refunds it."), "no advice")


def test_unknown_who_refunds(driver):
    with dashboard(driver, *SEVENTEEN, role="finance", sees=".verdict.ok", sinks=None) as gateway:
        gateway.orders = [order(1, "paid")]
        find(driver, "ann.berg")
        press_with_keys(driver, "Refund…", "Continue")
        eventually(driver, lambda: "Unless you use the checkout service" in text_of(driver, ".ask p"), "only one case is named")
        driver.get("about:blank")
        driver.get_log("browser")  # It has the responses with status 503.


def test_checkout_service_behind_a_proxy(driver):
    sink = {"name": "checkout", "kind": "webhook", "state": "away", "checkout_service": False}
    with dashboard(driver, *SEVENTEEN, role="finance", sees=".verdict.warn", sinks=[sink]) as gateway:
        gateway.orders = [order(1, "paid")]
        find(driver, "ann.berg")
        press_with_keys(driver, "Refund…", "Continue")
        eventually(driver, lambda: "Unless you use the checkout service" in text_of(driver, ".ask p"), "only one case is named")


def test_roles(driver):
    """Nobody sees a button that would be refused, and what a role may not read is never asked for: refusals are logged."""
    waits = [order(1, "pending_payment"), order(2, "paid")]
    for role, parts, buttons in (
            ("viewer", {"find", "charts", "nodes", "sales"}, set()),
            ("support", {"find", "sales"}, {"15 more minutes…", "Cancel order…", "Refund…", "Exchange…"}),
            ("finance", {"find", "sales"}, {"Refund…"}),
            ("manager", {"charts", "nodes", "sales"}, {"Pause…", "Close…"}),
            ("operator", {"charts", "nodes"}, {"Move leader…"}),
            ("warehouse", set(), set())):
        with dashboard(driver, *SEVENTEEN, role=role, sees=".verdict.ok") as gateway:
            gateway.orders = waits
            assert "Accepting orders." in text_of(driver, "h1")
            all_parts = ("find", "charts", "nodes", "sales")
            seen = {part for part in all_parts if driver.find_element(By.CLASS_NAME, part).is_displayed()}
            assert seen == parts, (role, seen)
            if "find" in parts:
                assert find(driver, "ann.berg") == "2 orders."
            found = {b.text for b in driver.find_elements(By.CSS_SELECTOR, "main button") if b.is_displayed()} - {"Sign out"}
            assert found == buttons, (role, found)


def main(module):
    with browser() as driver:
        resize(driver, 1440, "light")
        harness.run_tests(module, driver, names=sys.argv[1:])


if __name__ == "__main__":
    main(globals())
