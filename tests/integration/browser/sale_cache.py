"""Waiting pages behind nginx with the packaged cache rules: what they show, and how seldom they ask for their own status.

    sale_cache.py BUILD [NAME …]        only the tests with these names
"""
import functools
import pathlib
import time

import harness
from buyers import Buyer, browser, browsers, check_log, orders_of, run
from clients.large_crowd import gather_crowd
from clients.metrics import metric
from clients.times import at
from earlier_build import build_of
from clusters.nginx_cache import cache_before
from processes import free_port

GATEWAY_PORT = free_port()
SHORT_TURNS = {"line_payment_timeout_ms": 60000}  # pages in the line then poll every three seconds


def restart_gateway(cluster, program):
    stage = cluster.stage
    stage.gateway.stop()
    stage.gateway_path = program
    stage.start_gateway("--listen", f"127.0.0.1:{GATEWAY_PORT}", nodes=cluster.endpoints())
    stage.wait_ready()


@functools.cache
def cache_url(cluster):
    restart_gateway(cluster, cluster.stage.gateway_path)
    return f"http://127.0.0.1:{browsers.enter_context(cache_before(GATEWAY_PORT))}"


@functools.cache
def keep_crowd(stage, _gateway, _period):
    """Gathers it once for each gateway process and period."""
    gather_crowd(stage)


class Page(Buyer):
    """A tab that has loaded the hosted page through the cache, by default in a large crowd."""

    def __init__(self, cluster, driver, sale, user, sees, in_crowd=True, **claims):
        super().__init__(driver, cluster.stage)
        self.cluster, self.path = cluster, f"/v1/sales/{sale}"
        driver.get("about:blank")
        url = cache_url(cluster)
        if in_crowd:
            keep_crowd(self.stage, self.stage.gateway, time.monotonic() // 120)
        driver.get(f"{url}/s/{sale}#token={self.stage.user_token(user, **claims) if user else ''}")
        self.wait(sees)

    def count(self, path):
        return self.run("return performance.getEntriesByType('resource').map(r => new URL(r.name).pathname)").count(path)

    def questions(self):
        return self.count(self.path + "/me")

    def await_polls(self, count=2):
        goal = self.count(self.path) + count
        for reached in range(goal - count + 1, goal + 1):
            self.cluster.wait("the page polls", lambda reached=reached: self.count(self.path) >= reached)

    def wait_after_asking_ms(self):
        """Makes the page ask, and returns the delay of the timer that it then sets. Random numbers are 0.5."""
        return self.run("""
            const delays = {}, real = setTimeout
            Math.random = () => 0.5
            window.setTimeout = (run, ms) => {
                const id = real(run, ms)
                delays[id] = ms || 0
                return id
            }
            return e.ask().then(() => delays[e.next])""")

    def join_a_crowd(self):
        """Takes the delay that the gateway assigns among a million pages."""
        self.run("e.run.watch.delay_ms = 200000")


def put_sale(stage, sale, units, **changes):
    stage.put_sku(sale, units)
    stage.put_sale(sale, [sale], **changes)


def manage(stage, method, path, body=None):
    answer = stage.call(method, path, body, who="admin", listener="admin")
    assert answer.status < 300, answer.body


def order(stage, sale, user):
    body = {"sale_id": sale, "user_id": user, "lines": [{"sku": sale, "quantity": 1}]}
    return stage.expect(201, "POST", "/v1/orders", body, who="backend", key=f"{sale}-{user}").json["order_id"]


def enter(stage, sale, user, quantity=1):
    stage.expect(201, "POST", f"/v1/sales/{sale}/entries", {"user_id": user, "sku": sale, "quantity": quantity}, who="backend")


def test_opening_and_returned_unit(cluster, driver, _):
    stage = cluster.stage
    put_sale(stage, "drop", 1, opens_at=at(59), figures_hidden=True)
    page = Page(cluster, driver, "drop", "ann", "waiting")
    page.join_a_crowd()
    manage(stage, "PATCH", page.path, {"opens_at": at(25)})
    page.wait("open")
    taken = order(stage, "drop", "bob")
    page.wait("sold_out")
    assert page.text(".act .main"), "no waiting line is offered"
    stage.expect(200, "POST", f"/v1/orders/{taken}/cancel", who="backend", key="drop-back")
    page.wait("open")
    manage(stage, "POST", page.path + "/close")
    page.wait("closed")
    assert page.questions() == 1
    check_log(driver)


def test_resumed_sale(cluster, driver, _):
    """The page has arrived during the pause. It holds no connection to the gateway."""
    stage = cluster.stage
    put_sale(stage, "break", 1)
    manage(stage, "POST", "/v1/sales/break/pause")
    page = Page(cluster, driver, "break", "ann", "paused")
    page.join_a_crowd()
    page.run("clearTimeout(e.next)")
    page.await_polls()
    assert metric(stage, "holdfast_sale_listeners") == 0
    manage(stage, "POST", page.path + "/resume")
    page.wait("open")
    manage(stage, "POST", page.path + "/pause")
    page.wait("paused")
    manage(stage, "POST", page.path + "/resume")
    page.wait("open")
    assert page.questions() == 1
    assert page.states() == ["paused", "open", "paused", "open"]


def test_pause_in_other_states(cluster, driver, _):
    """A visitor and a buyer with an order also learn of its end from the view, without their usual timer."""
    stage = cluster.stage
    put_sale(stage, "halt", 5)
    order(stage, "halt", "bob")
    for user, state in ((None, "signin"), ("bob", "pending")):
        manage(stage, "POST", "/v1/sales/halt/pause")
        page = Page(cluster, driver, "halt", user, state)
        phase = functools.partial(page.run, "return e.run.data.sale.phase")
        cluster.wait("the page shows the pause", lambda phase=phase: phase() == "paused")
        page.run("clearTimeout(e.next); e.schedule = () => {}")
        page.await_polls()
        questions = page.questions()
        page.await_polls()
        assert page.questions() == questions and metric(stage, "holdfast_sale_listeners") == 0
        manage(stage, "POST", page.path + "/resume")
        cluster.wait("the page shows its end", lambda phase=phase: phase() == "open")
        cluster.wait("the quick polls end", functools.partial(page.run, "return !e.run.followsPause"))


def test_order_by_the_shop(cluster, driver, _):
    """Even in a large crowd, the page shows it while there is time to pay."""
    put_sale(cluster.stage, "phoned", 5, payment_timeout_ms=40000)
    page = Page(cluster, driver, "phoned", "ann", "open")
    order(cluster.stage, "phoned", "ann")
    page.wait("pending")


def test_turn(cluster, driver, _):
    """A large request stays first while the line moves past it."""
    stage = cluster.stage
    put_sale(stage, "queue", 0, allocation="line", figures_hidden=True)
    enter(stage, "queue", "large", 1000)
    for user in [*(f"u{number}" for number in range(300)), "ann", "last"]:
        enter(stage, "queue", user)
    page = Page(cluster, driver, "queue", "ann", "line")
    page.join_a_crowd()
    cluster.ctl("sku", "adjust", "queue", "+299")
    page.await_polls()
    assert page.questions() == 1
    cluster.ctl("sku", "adjust", "queue", "+2")
    page.wait("turn")
    own, = orders_of(cluster, "queue", "ann")
    assert own["order_id"] in page.text("dl")
    with browser() as other:
        assert own["order_id"] not in Page(cluster, other, "queue", "last", "line").run("return JSON.stringify(e.run.data)")


def test_position_near_the_front(cluster, driver, _):
    stage = cluster.stage
    put_sale(stage, "front", 1, allocation="line")
    for user in ("served", "first", "second", "ann"):
        enter(stage, "front", user)
    page = Page(cluster, driver, "front", "ann", "line")
    page.await_polls()
    assert page.questions() == 1
    stage.expect(204, "DELETE", page.path + "/entries/second", who="backend")
    cluster.wait("the page shows the new position", lambda: "1 person ahead" in page.text("[role=status]"))


def test_draw(cluster, driver, _):
    """The public view shows no rank before the draw, and none at all if it would reveal hidden figures."""
    stage = cluster.stage
    for sale, hidden in (("lots", False), ("secret", True)):
        put_sale(stage, sale, 0, allocation="draw", draws_at=at(3600), draw_source="dice", figures_hidden=hidden, **SHORT_TURNS)
        enter(stage, sale, "ann")
        page = Page(cluster, driver, sale, "ann", "draw")
        manage(stage, "PATCH", page.path, {"draws_at": at(-5)})
        page.wait("drawing")
        cluster.wait("the list is sealed", lambda page=page: stage.call("GET", page.path + "/draw").json["state"] == "sealed")
        assert b"line_heads" not in stage.expect(200, "GET", page.path).body
        manage(stage, "POST", page.path + "/draw", {"value": "4711"})
        page.wait("not_drawn")
        assert (b"line_heads" in stage.expect(200, "GET", page.path + "?consistency=strong").body) != hidden
        cluster.ctl("sku", "adjust", sale, "+1")
        page.wait("turn")


def test_eligibility(cluster, driver, _):
    stage = cluster.stage
    put_sale(stage, "club", 5, eligibility_required=True, eligibility_limit=1, eligibility_opens_at=at(-60),
             eligibility_closes_at=at(3000), figures_hidden=True)
    page = Page(cluster, driver, "club", "ann", "eligibility")
    stage.expect(201, "POST", page.path + "/eligibilities", who="user:bob")
    page.wait("exhausted")


def test_changes_by_staff(cluster, driver, _):
    """They appear on focus, or with the refresh."""
    stage = cluster.stage
    put_sale(stage, "staff", 5)
    page = Page(cluster, driver, "staff", "eve", "open")
    manage(stage, "PUT", "/v1/denylist/eve", {})
    page.await_polls()
    assert page.state() == "open" and page.questions() == 1
    assert 290000 < page.run("return e.run.watch.askAt - e.run.watch.readAt") <= 300001
    page.run("dispatchEvent(new Event('focus'))")
    page.wait("denied")


def test_claim_and_token_expire(cluster, driver, _):
    stage = cluster.stage
    put_sale(stage, "proof", 5, token_claims=[{"name": "human", "max_age_ms": 20000}])
    Page(cluster, driver, "proof", "ann", "open", human=int(time.time())).wait("claim")
    put_sale(stage, "token", 5)
    Page(cluster, driver, "token", "ann", "open", exp=int(time.time()) + 15).wait("signin")


def test_visitor(cluster, driver, _):
    put_sale(cluster.stage, "window", 1)
    page = Page(cluster, driver, "window", None, "signin")
    open_headline = page.text("h2")
    order(cluster.stage, "window", "bob")
    cluster.wait("the page shows that it is sold out", lambda: page.text("h2") != open_headline)
    assert page.count("/v1/time") == 1


def test_withdrawn_sale(cluster, driver, _):
    put_sale(cluster.stage, "slip", 1, opens_at=at(59))
    page = Page(cluster, driver, "slip", "ann", "waiting")
    manage(cluster.stage, "PATCH", page.path, {"draft": True})
    page.wait("absent")


def test_first_request_fails(cluster, driver, _):
    """The page does not know the cluster's time yet, and must wait all the same."""
    put_sale(cluster.stage, "draft", 1, draft=True)
    for user in ("ann", None):
        page = Page(cluster, driver, "draft", user, "absent")
        assert page.wait_after_asking_ms() == 30000
        page.run("window.fetch = async () => Response.json({ code: 'QUEUE_FULL', retry_after_ms: 40000 }, { status: 503 })")
        assert page.wait_after_asking_ms() == 40000


def test_clock_ahead_of_the_cluster(cluster, driver, _):
    """By the page's clock, the time to ask again has passed when the status arrives."""
    put_sale(cluster.stage, "ahead", 1, closes_at=at(600))
    page = Page(cluster, driver, "ahead", "ann", "open")
    page.run("const later = e.clock.now() + 900000; e.clock.now = () => later; "
             "Object.defineProperty(document, 'hidden', { value: true })")  # or the step would look like a sleep
    assert page.wait_after_asking_ms() >= 500


def test_moved_opening(cluster, driver, _):
    """The view alone moves it, in both directions."""
    put_sale(cluster.stage, "moved", 1, opens_at=at(3600))
    page = Page(cluster, driver, "moved", "ann", "before")
    page.join_a_crowd()
    for seconds, state in ((-5, "open"), (3600, "before")):
        manage(cluster.stage, "PATCH", page.path, {"opens_at": at(seconds)})
        cluster.wait(f"the page shows {state}", lambda state=state: page.run("return e.poll().then(() => e.state)") == state)
    assert page.questions() == 1


def previous_gateway():
    return str(build_of("28541482", pathlib.Path(harness.build())) / "gateway/holdfast-gateway")


def test_page_of_the_previous_release(cluster, driver, _):
    """The cache keeps that release's page after the upgrade. Its gateway can still edit a sale with a waiting line."""
    stage = cluster.stage
    put_sale(stage, "old", 0, allocation="line")
    enter(stage, "old", "ann")
    current = stage.gateway_path
    scripts = "return [...document.scripts].map(script => script.src).filter(Boolean)"
    cache_url(cluster)
    restart_gateway(cluster, previous_gateway())
    try:
        manage(stage, "PATCH", "/v1/sales/old", SHORT_TURNS)
        page = Page(cluster, driver, "old", "ann", "line", in_crowd=False)
        before = page.run(scripts)
    finally:
        restart_gateway(cluster, current)
    driver.refresh()
    page.wait("line")
    assert before and page.run(scripts) == before, "this is the present page"
    cluster.ctl("sku", "adjust", "old", "+1")
    page.wait("turn")


def test_gateway_of_the_previous_release(cluster, driver, _):
    """During an upgrade, the present page follows a pause at it."""
    stage = cluster.stage
    current = stage.gateway_path
    put_sale(stage, "mixed", 5)
    manage(stage, "POST", "/v1/sales/mixed/pause")
    page = Page(cluster, driver, "mixed", "ann", "paused", in_crowd=False)
    restart_gateway(cluster, previous_gateway())
    try:
        page.run("return e.ask().then(() => clearTimeout(e.next))")
        manage(stage, "POST", page.path + "/resume")
        page.wait("open")
    finally:
        restart_gateway(cluster, current)


if __name__ == "__main__":
    run(globals())
