"""Buyers at the sale page: from the first look to the paid order, on a real cluster.

    sale_page.py BUILD [NAME …]        only the tests with these names
"""
import contextlib
import functools
import re
import subprocess
import threading
import time

import harness
from buyers import (DESKTOP, PATIENCE_S, Buyer, check_both, check_log, come_back, leader_killed, open_both, open_soon,
                    orders_of, press_both, put_sale, run, two_buyers, visit)
from clients.times import at
from timing import attempts, in_time

# The first order reaches the gateway, and its answer is lost. The buyer's state comes slowly.
LOSE_ANSWER = """
const real = window.fetch
window.lost = 0
window.marks = []
window.fetch = async (url, options) => {
    if (String(url).endsWith("/v1/orders")) marks.push(options.headers["Holdfast-First-Try"] ?? "")
    const answer = await real(url, options)
    if (String(url).includes("/me")) await new Promise(done => setTimeout(done, 1500))
    if (String(url).endsWith("/v1/orders") && !window.lost++) throw new TypeError("network error")
    return answer
}"""

# Notes each order's key and outcome.
NOTE_ORDERS = """
const real = window.fetch
window.orders = []
window.fetch = async (url, options) => {
    if (!String(url).endsWith("/v1/orders")) return real(url, options)
    const answer = await real(url, options)
    orders.push({ key: options.headers["Idempotency-Key"], ...await answer.clone().json() })
    return answer
}"""


def test_first_come(cluster, driver, shop):
    """Get the right, wait, buy when the leader has just died, load the page again, pay at the shop, come back."""
    put_sale(cluster, "launch", opens_at=at(3600), eligibility_required=True, eligibility_opens_at=at(-60),
             eligibility_closes_at=at(3000), eligibility_limit=10)
    buyers = two_buyers(cluster, driver)
    open_both(buyers, "launch", "eligibility")
    places = {user: [buyer.button_place()] for user, buyer in buyers.items()}

    def note_places():
        for user, buyer in buyers.items():
            places[user].append(buyer.button_place())

    press_both(buyers, "granted")
    open_soon(cluster, buyers, "launch", 50)  # within a minute, which is when pages wait with the buyer
    for buyer in buyers.values():
        buyer.wait("waiting")
        assert buyer.node(".act .main").get_attribute("aria-disabled") == "true"
        buyer.press()  # too early: nothing happens
    note_places()
    assert not orders_of(cluster, "launch", "ann") and not orders_of(cluster, "launch", "bob")
    open_soon(cluster, buyers, "launch", 3)
    for buyer in buyers.values():
        buyer.wait("open")
    assert not orders_of(cluster, "launch", "ann") and not orders_of(cluster, "launch", "bob")
    assert buyers["bob"].text("h2") == "现在可以购买" and buyers["ann"].text("h2") == "The sale is open"
    note_places()
    with leader_killed(cluster):
        for buyer in buyers.values():
            buyer.press()
        buyers["ann"].driver.refresh()
        for buyer in buyers.values():
            buyer.wait("pending")
    buyers["bob"].driver.refresh()
    buyers["bob"].wait("pending")
    note_places()
    for buyer in buyers.values():
        buyer.pay()
    note_places()
    assert all(place == seen[0] for seen in places.values() for place in seen), places
    check_both(cluster, shop, buyers, "launch", "eligibility", "granted", "waiting", "open", "pending", "paid")


def test_answer_is_lost(cluster, driver, shop):
    """The order was taken, but the buyer's network fails: asked again, not ordered again. Not even if the shop's page sets
    a new token meanwhile, and the buyer presses and presses."""
    put_sale(cluster, "tunnel")
    buyer = visit(driver, cluster.stage, "tunnel", "eve", sees="open")
    driver.execute_script(LOSE_ANSWER)
    buyer.press()
    driver.execute_script("""const sale = document.querySelector("holdfast-sale")
        sale.token = arguments[0]
        window.presses = setInterval(() => sale.shadowRoot.querySelector(".act .main").click(), 20)""",
                          cluster.stage.user_token("eve", exp=int(time.time()) + 1800))
    buyer.wait("pending")
    driver.execute_script("clearInterval(presses)")
    assert driver.execute_script("return window.lost") >= 2, "the order was not sent again"
    marks = driver.execute_script("return window.marks")
    assert marks[0] == "1" and not any(marks[1:]), marks  # else the gateway could say that it is sold out
    assert len(orders_of(cluster, "tunnel", "eve")) == 1
    # Given up: asked first, and then another order is another intent.
    buyer.node(".more").click()
    buyer.node("dialog .link").click()
    buyer.wait("open")
    time.sleep(0.1)
    buyer.press()
    buyer.wait("pending")
    assert sorted(o["status"] for o in orders_of(cluster, "tunnel", "eve")) == ["cancelled", "pending_payment"]


@contextlib.contextmanager
def crowd_at(stage, sale):
    """Reads a sale so often that the gateway keeps a copy, from which it refuses first tries."""
    over, batch = threading.Event(), 20

    def read():
        with contextlib.closing(stage.connect("public")) as wire:
            while not over.wait(0.05):
                wire.send(stage.request_bytes("GET", f"/v1/sales/{sale}") * batch)
                for _ in range(batch):
                    wire.read()
    reader = threading.Thread(target=read)
    reader.start()
    try:
        yield
    finally:
        over.set()
        reader.join()


def test_key_after_a_refusal(cluster, driver, shop):
    """The press after a gateway's own refusal reuses the key. After a stored refusal, or once the buyer has seen a new order,
    it takes a new one."""
    stage, buyer = cluster.stage, Buyer(driver, cluster.stage)
    control = functools.partial(stage.expect, 200, "POST", who="admin", listener="admin")

    def press(*states):
        time.sleep(0.6)  # a press right after a change of meaning is ignored
        buyer.press()
        buyer.wait(*states)
        return driver.execute_script("return orders.at(-1)")

    def press_in_a_pause(sale, crowd):
        put_sale(cluster, sale)
        buyer.open(sale, "eve")
        buyer.wait("open")
        buyer.rest()
        driver.execute_script(NOTE_ORDERS)
        control(f"/v1/sales/{sale}/pause")
        with crowd_at(stage, sale) if crowd else contextlib.nullcontext():
            refusal = press("paused")
        control(f"/v1/sales/{sale}/resume")
        buyer.wait("open")
        in_time(refusal.get("retry_same_key", False) == crowd, "the gateway asked the cluster")
        return refusal["key"]

    for case, crowd, reuses in (("stored", False, False), ("early", True, True), ("seen", True, False)):
        for attempt in attempts():
            with attempt:
                sale = f"key-{case}-{attempt.number}"
                key = press_in_a_pause(sale, crowd)
        if case == "seen":  # a copy of the request has placed the order, and the buyer cancels it
            stage.expect(201, "POST", "/v1/orders", {"sale_id": sale, "lines": [{"sku": "A", "quantity": 1}]}, who="user:eve",
                         key=key)
            come_back(buyer, "pending")
            buyer.node(".more").click()
            buyer.node("dialog .link").click()
            buyer.wait("open")
        assert (press("pending")["key"] == key) == reuses, case
        assert [o["status"] for o in orders_of(cluster, sale, "eve")].count("pending_payment") == 1
    driver.get_log("browser")  # the page has logged the refusals, which later tests must not find


def test_left_behind(cluster, driver, shop):
    """An order that has expired, and from which the buyer went on to the sale, does not come back with the next token."""
    put_sale(cluster, "again", payment_timeout_ms=1000)
    cluster.stage.expect(201, "POST", "/v1/orders", {"sale_id": "again", "lines": [{"sku": "A", "quantity": 1}]},
                         who="user:eve", key="again")
    buyer = Buyer(driver, cluster.stage)
    buyer.open("again", "eve")
    come_back(buyer, "expired")
    time.sleep(0.6)
    buyer.press()
    buyer.wait("open")
    before = buyer.run("return e.run.data.time")
    driver.execute_script("document.querySelector('holdfast-sale').token = arguments[0]",
                          cluster.stage.user_token("eve", exp=int(time.time()) + 1800))
    cluster.wait("the page has asked with it", lambda: buyer.run("return e.run.data.time") != before)
    assert buyer.state() == "open" and buyer.states()[-2:] == ["expired", "open"], buyer.states()


@contextlib.contextmanager
def second_tab(driver):
    """Gives a function that goes to the other tab."""
    first = driver.current_window_handle
    driver.switch_to.new_window("tab")
    tabs = driver.window_handles

    def change():
        driver.switch_to.window(next(tab for tab in tabs if tab != driver.current_window_handle))
    try:
        yield change
    finally:
        driver.switch_to.window(next(tab for tab in tabs if tab != first))
        driver.close()
        driver.switch_to.window(first)


def test_two_tabs(cluster, driver, shop):
    """One buyer with the sale in two tabs makes one order: pressed in both without a network, and when the second tab does
    not know yet what the first has done."""
    buyer = Buyer(driver, cluster.stage)

    def network(offline):
        driver.execute_cdp_cmd("Network.enable", {})
        driver.execute_cdp_cmd("Network.emulateNetworkConditions", {
            "offline": offline, "latency": 0, "downloadThroughput": -1, "uploadThroughput": -1})

    for sale, offline in (("tunnel-tabs", True), ("stale-tab", False)):
        put_sale(cluster, sale)
        with second_tab(driver) as change_tab:
            for _ in range(2):
                buyer.open(sale, "tom")
                buyer.wait("open")
                network(offline)
                # From now on it asks only when it has to, and not because somebody looks at it.
                buyer.rest()
                driver.execute_script("addEventListener('visibilitychange', event => event.stopImmediatePropagation(), true)")
                change_tab()
            for _ in range(2):
                assert buyer.state() == "open"
                buyer.run("$('.act .main').click()")
                buyer.wait("offline" if offline else "pending")
                change_tab()
            for _ in range(2):
                network(False)
                buyer.wait("pending")
                change_tab()
            order, = orders_of(cluster, sale, "tom")
            assert order["status"] == "pending_payment"


def test_paid_and_asked_again(cluster, driver, shop):
    """A payment that was sent in time is reported after the time to pay, and its buyer has ordered again: they hear that the
    first order is paid before they pay the second, and cancel it."""
    stage = cluster.stage
    put_sale(cluster, "late", payment_timeout_ms=1000, orders_per_user_max=1)
    first = stage.expect(201, "POST", "/v1/orders", {"sale_id": "late", "lines": [{"sku": "A", "quantity": 1}]},
                         who="user:pia", key="late").json
    buyer = Buyer(driver, stage)
    buyer.open("late", "pia")
    come_back(buyer, "expired")
    stage.expect(200, "PATCH", "/v1/sales/late", {"payment_timeout_ms": 900000}, who="admin", listener="admin")
    time.sleep(0.6)
    buyer.press()
    buyer.wait("open")
    buyer.press()
    buyer.wait("pending")
    payment = stage.pay(first["order_id"], "evt-late", first["amount"], first["currency"], paid_at=first["created_at"])
    assert payment.json["outcome"] == "paid", payment.body
    cluster.wait("the page tells of the first order", lambda: f"You have paid order {first['order_id']}" in buyer.text(".lead"))
    assert "second order" in buyer.text("[role=alert]"), "it was not spoken"
    buyer.node(".more").click()
    buyer.node("dialog .link").click()
    buyer.wait("paid")
    assert first["order_id"] in buyer.text("dl"), buyer.text(".now")
    assert sorted(o["status"] for o in orders_of(cluster, "late", "pia")) == ["cancelled", "paid"]


def test_payment_under_way(cluster, driver, shop):
    """Back from the checkout before the payment is reported, nobody is asked to pay."""
    stage = cluster.stage
    put_sale(cluster, "slow-bank")
    order = stage.expect(201, "POST", "/v1/orders", {"sale_id": "slow-bank", "lines": [{"sku": "A", "quantity": 1}]},
                         who="user:pia", key="slow-bank").json
    buyer = visit(driver, stage, "slow-bank", "pia", query=f"?paying={order['order_id']}", sees="paying")
    assert not buyer.text(".act .main") and not buyer.text(".figure"), buyer.text(".sale")
    buyer.node(".more").click()  # it was given up at the checkout
    buyer.wait("pending")
    driver.refresh()
    buyer.wait("paying")
    stage.pay(order["order_id"], "evt-slow-bank", order["amount"], order["currency"])
    buyer.wait("paid")


def test_keyboard_alone(cluster, driver, shop):
    """The waiting button holds the focus. Enter at the opening buys, and Enter again pays."""

    def press_enter():
        driver.execute_cdp_cmd("Input.dispatchKeyEvent", {"type": "keyDown", "key": "Enter", "code": "Enter", "text": "\r",
                                                          "windowsVirtualKeyCode": 13})
    put_sale(cluster, "keys", opens_at=at(3600))
    buyer = visit(driver, cluster.stage, "keys", "kim", sees="before")
    buyer.run("$('.act .main').focus()")
    open_soon(cluster, {"kim": buyer}, "keys")
    buyer.wait("open")
    assert buyer.run("return e.shadowRoot.activeElement === $('.act .main')")
    assert "open" in buyer.text("[role=alert]"), "the opening was not spoken"
    press_enter()
    buyer.wait("pending")
    time.sleep(0.6)
    press_enter()
    buyer.wait("paid")
    buyer.node(".more").click()  # the sale allows another order
    buyer.wait("open")
    buyer.press()
    buyer.wait("pending")
    assert sorted(o["status"] for o in orders_of(cluster, "keys", "kim")) == ["paid", "pending_payment"]


def test_calendar(cluster, driver, shop):
    """The opening as a file for the buyer's calendar."""
    put_sale(cluster, "noted", title="Radio; red", opens_at="2100-01-02T03:04:05Z")
    buyer = visit(driver, cluster.stage, "noted", "kim", sees="before")
    driver.execute_script("""const real = URL.createObjectURL
        URL.createObjectURL = file => { window.file = file; return real.call(URL, file) }""")
    buyer.node(".more").click()
    cluster.wait("there is a file", lambda: driver.execute_script("return !!window.file"))
    lines = driver.execute_async_script("file.text().then(arguments[0])").split("\r\n")
    assert "SUMMARY:Radio\\; red" in lines and "DTSTART:21000102T030405Z" in lines, lines
    check_log(driver)


def test_choosing(cluster, driver, shop):
    """Nothing is chosen for a buyer. Chosen before the opening, it stays chosen, over a reload too; and who chose what is gone
    by now gets another one with one choice."""
    cluster.stage.put_sku("size-s", 1)
    cluster.stage.put_sku("size-m", 5)
    cluster.stage.put_sale("sizes", ["size-s", "size-m"], opens_at=at(3600))
    buyer = visit(driver, cluster.stage, "sizes", "ann", (1440, 1200), sees="before")
    assert buyer.run("return $('.kind :checked')") is None
    assert [text.split("\n") for text in buyer.run("return [...$('.choice').children].map(kind => kind.innerText)")] == [
        ["size-s", "1 left"], ["size-m", "5 left"]]
    place = buyer.button_place()
    open_soon(cluster, {"ann": buyer}, "sizes", 1)
    buyer.wait("open")
    assert buyer.text(".act .main") == "Choose one first" and buyer.button_place() == place
    buyer.press()
    assert buyer.state() == "open" and buyer.run("return e.shadowRoot.activeElement.value") == "size-s"
    assert not orders_of(cluster, "sizes", "ann")
    buyer.choose("size-s")
    driver.refresh()
    buyer.wait("open")
    assert buyer.text(".act .main").startswith("Buy size-s for")
    buyer.rest()
    cluster.stage.expect(201, "POST", "/v1/orders", {"sale_id": "sizes", "user_id": "zoe", "lines": [
        {"sku": "size-s", "quantity": 1}]}, who="backend", headers={"Idempotency-Key": "zoe-1"})
    buyer.press()
    cluster.wait("the page says what is gone", lambda: buyer.text("h2") == "size-s is sold out")
    assert buyer.state() == "open" and buyer.text(".act .main") == "Choose another one", buyer.text(".now")
    buyer.choose("size-m")
    time.sleep(0.6)
    buyer.press()
    buyer.wait("pending")
    order, = orders_of(cluster, "sizes", "ann")
    assert [line["sku"] for line in order["lines"]] == ["size-m"], order
    check_log(driver)


def test_waiting_for_one_size(cluster, driver, shop):
    """One is sold out and the others are not: whoever wants that one can wait for it, and gets it. Also where the shop
    hides how many are left."""
    cluster.stage.put_sku("few", 1)
    cluster.stage.put_sku("many", 5)
    cluster.stage.put_sale("one-gone", ["few", "many"], figures_hidden=True)
    taken = cluster.stage.place("one-gone", "fast", "few-1", "few").json
    buyer = visit(driver, cluster.stage, "one-gone", "ann", sees="open")
    assert buyer.text(".act .main") == "Choose one first"
    buyer.choose("few")
    assert buyer.text("h2") == "few is sold out" and buyer.text(".act .main") == "Wait for few"
    buyer.press()
    buyer.wait("line")
    assert "You are next" in buyer.text(".figure"), buyer.text(".now")
    assert buyer.text("h2") == "You are on the waiting list" and "Others can still be bought" in buyer.text(".lead")
    cluster.stage.expect(200, "POST", f"/v1/orders/{taken['order_id']}/cancel", who="backend")
    come_back(buyer, "turn")
    order, = orders_of(cluster, "one-gone", "ann")
    assert [line["sku"] for line in order["lines"]] == ["few"], order


def test_several(cluster, driver, shop):
    """A sale that allows a person three pieces sells them in one order, and shows the limit before it is reached."""
    for sku in ("adult", "child"):
        cluster.stage.put_sku(sku, 9)
    cluster.stage.put_sale("tickets", ["adult", "child"], units_per_user_max=3)
    buyer = visit(driver, cluster.stage, "tickets", "ann", sees="open")
    assert "Pieces per person\n3" in buyer.run("return $('dl').innerText")
    more = buyer.run("return [...e.shadowRoot.querySelectorAll('.counted button:last-child')]")
    for button in (0, 0, 1):
        more[button].click()
    assert [button.get_attribute("aria-disabled") for button in more] == ["true", "true"]
    more[1].click()  # nothing happens
    assert buyer.text(".act .main").startswith("Buy 3 pieces for")
    buyer.press()
    buyer.wait("pending")
    order, = orders_of(cluster, "tickets", "ann")
    assert {line["sku"]: line["quantity"] for line in order["lines"]} == {"adult": 2, "child": 1}, order
    assert buyer.text(".receipt") == "tickets2 × adult€5.001 × child€2.50", "nobody should pay without seeing for what"
    buyer.pay()
    assert "2 × adult" in buyer.text(".receipt") and not buyer.text(".more"), buyer.text(".now")


def test_a_part_is_sold_out(cluster, driver, shop):
    """One of several things goes before the press: nothing is ordered, and the buyer is told. What was paid for is not chosen
    again for the next order, and nothing is for the next user."""
    cluster.stage.put_sku("cap", 1)
    cluster.stage.put_sku("scarf", 9)
    cluster.stage.put_sale("outfit", ["cap", "scarf"], units_per_user_max=5)
    buyer = visit(driver, cluster.stage, "outfit", "ann", sees="open")
    choose_both = "e.shadowRoot.querySelectorAll('.counted button:last-child').forEach(more => more.click())"
    buyer.run(choose_both)
    buyer.open("outfit", "bob")
    buyer.wait("open")
    assert buyer.text(".act .main") == "Choose one first"
    buyer.run(choose_both)
    buyer.rest()
    assert cluster.stage.place("outfit", "fast", "cap-1", "cap").status == 201
    buyer.press()
    cluster.wait("the page says what is gone", lambda: buyer.text("h2") == "cap is sold out")
    assert "Nothing was ordered" in buyer.text("[role=alert]") and not orders_of(cluster, "outfit", "bob")
    cluster.wait("the rest can be bought", lambda: buyer.text(".act .main") == "Buy scarf for €2.50"
                 and buyer.node(".act .main").get_attribute("aria-disabled") == "false")
    buyer.press()
    buyer.wait("pending")
    buyer.pay()
    buyer.node(".more").click()
    buyer.wait("open")
    assert buyer.text(".act .main") == "Choose one first"


def test_limit(cluster, driver, shop):
    """Another one is offered as long as the sale allows it, and no longer."""
    put_sale(cluster, "two-each", units_per_user_max=2)
    buyer = visit(driver, cluster.stage, "two-each", "ann", sees="open")
    assert "Pieces per person\n2" in buyer.run("return $('dl').innerText")
    buyer.run("$('.counted button:last-child').click()")
    buyer.press()
    buyer.wait("pending")
    buyer.pay()
    buyer.node(".more").click()
    buyer.wait("open")
    assert "You can still buy\n1" in buyer.run("return $('dl').innerText")
    time.sleep(0.6)
    buyer.press()
    buyer.wait("pending")
    buyer.pay()
    assert not buyer.text(".more"), "another one is offered, and would be refused"


def test_after_buying(cluster, driver, shop):
    """The receipt has the shop's own number, and a way back to the shop."""
    stage = cluster.stage
    put_sale(cluster, "receipt")
    order = stage.expect(201, "POST", "/v1/orders", {"sale_id": "receipt", "user_id": "ann", "reference": "HS-3001",
                                                     "lines": [{"sku": "A", "quantity": 1}]}, who="backend", key="receipt").json
    stage.pay(order["order_id"], "evt-receipt", order["amount"], order["currency"])
    home = f"{shop.url}/product"
    stage.expect(204, "PATCH", "/v1/sales/receipt/page", {"home_url": home}, who="admin", listener="admin")
    buyer = visit(driver, stage, "receipt", "ann", sees="paid")
    assert "Order numberHS-3001" in buyer.text("dl") and "T7 pocket radio" in buyer.text(".receipt"), buyer.text(".now")
    driver.execute_script("window.print = () => window.printed = true")
    buyer.node(".print").click()
    assert driver.execute_script("return window.printed")
    time.sleep(0.6)
    buyer.press()
    cluster.wait("the buyer is in the shop", lambda: driver.current_url == home)


def test_pause(cluster, driver, shop):
    """Who waits through a pause is told of its end, and need not ask for it or load the page again."""
    put_sale(cluster, "pause")
    buyers = two_buyers(cluster, driver)
    open_both(buyers, "pause", "open")
    control = functools.partial(cluster.stage.expect, 200, "POST", who="admin", listener="admin")
    control("/v1/sales/pause/pause")
    for buyer in buyers.values():
        come_back(buyer, "paused")
        buyer.rest()  # from now on it does not ask by itself
    control("/v1/sales/pause/resume")
    for buyer in buyers.values():
        buyer.wait("open")
        cluster.wait("the quick polls end", functools.partial(buyer.run, "return !e.run.followsPause"))


def test_the_shop_acts_for_the_buyer(cluster, driver, shop):
    """The public sale shows none of this, and the buyer does not touch the page."""
    stage = cluster.stage
    put_sale(cluster, "by-shop", eligibility_required=True)
    buyer = visit(driver, stage, "by-shop", "ann", sees="eligibility")
    stage.expect(201, "POST", "/v1/sales/by-shop/eligibilities", {"user_id": "ann"}, who="backend")
    buyer.wait("open")
    assert stage.place("by-shop", "ann", "by-shop").status == 201
    buyer.wait("pending")
    put_sale(cluster, "entered", allocation="line")
    buyer = visit(driver, stage, "entered", "ann", sees="enter_line")
    stage.expect(201, "POST", "/v1/sales/entered/entries", {"user_id": "ann", "sku": "A", "quantity": 1}, who="backend")
    buyer.wait("turn")


def test_who_and_what_is_not_known(cluster, driver, shop):
    buyer = Buyer(driver, cluster.stage)
    put_sale(cluster, "public")
    cluster.stage.put_sku("gone", 0)
    cluster.stage.put_sale("empty", ["gone"])
    buyer.open("empty", "ann")
    buyer.wait("sold_out")
    assert buyer.text(".act .main"), "no waiting list is offered"
    driver.execute_script("sessionStorage.clear()")
    buyer.open("public")
    assert buyer.wait("visitor", "signin") == "visitor", "a visitor is told off before the shop could hand out a token"
    assert buyer.text("h2") == "The sale is open" and not buyer.text(".lead"), buyer.text(".now")
    buyer.wait("signin")
    assert "open the link" in buyer.text(".lead") and not buyer.text(".act .main"), buyer.text(".now")
    driver.get("about:blank")
    driver.get(f"http://127.0.0.1:{cluster.stage.ports['public']}/s/public#token="
               + cluster.stage.user_token("ann", exp=int(time.time()) - 60))
    buyer.wait("signin")
    buyer.open("nothing-here", "ann")
    buyer.wait("absent")
    buyer.open("public", "ann")
    buyer.wait("open")
    driver.get_log("browser")
    buyer.run("e.setAttribute('sku', 'nope'); e.paint()")
    assert buyer.wait("absent") and not buyer.text(".act .main"), buyer.text(".sale")
    assert any("no such sku" in line["message"] for line in driver.get_log("browser")), "nobody tells who made the page"


def test_order_of_an_expired_token(cluster, driver, shop):
    """What is held does not vanish from the page."""
    put_sale(cluster, "held")
    buyer = visit(driver, cluster.stage, "held", "ann", sees="open")
    buyer.press()
    buyer.wait("pending")
    driver.execute_script("document.querySelector('holdfast-sale').token = arguments[0]",
                          cluster.stage.user_token("ann", exp=int(time.time()) - 60))
    buyer.wait("signin")
    order, = orders_of(cluster, "held", "ann")
    assert buyer.text("h2") == "You have an order" and order["order_id"] in buyer.text("dl"), buyer.text(".sale")


def test_settings(cluster, _, shop):
    """A checkout that cannot work is refused before anybody sees the page."""
    gateway = cluster.stage.gateway_path
    secret = shop.options[3]
    for options, said in (
            (["--checkout-url", "shop.example/{order}"], "it must begin with https://"),
            (["--checkout-url", "https://shop.example/pay"], "it must contain {token} or {order}"),
            (["--checkout-url", "https://shop.example/{token}"], "{token} needs --checkout-secret-file"),
            (["--checkout-url", "https://shop.example/{id}"], "the only supported placeholders"),
            (["--checkout-secret-file", secret, "--user-token-secret-file", secret], "have the same secret"),
            (["--checkout-url", "https://shop.example/{order}"], None)):
        done = subprocess.run([gateway, "--check-config", "--cluster-key-file", cluster.link_keys.gateway(), *options],
                              capture_output=True, text=True, timeout=PATIENCE_S)
        assert done.returncode == (0 if said is None else 1) and (said or "") in done.stderr, (options, done.stderr)


def test_element_in_a_page_of_the_shop(cluster, driver, shop):
    """From another origin: it asks the shop who the buyer is, and lets the shop's page lead to the checkout."""
    cluster.stage.put_sku("B", 5)
    cluster.stage.put_sale("element", ["A", "B"])
    buyer = Buyer(driver, cluster.stage)
    driver.get(f"{shop.url}/product")
    buyer.wait("signin")
    assert buyer.text(".act .main") == "Sign in" and buyer.text(".lead") == "Sign in to take part."
    buyer.press()
    buyer.wait("open")
    time.sleep(0.6)
    buyer.press()
    buyer.wait("pending")
    order, = orders_of(cluster, "element", "mia")
    assert [line["sku"] for line in order["lines"]] == ["B"], order
    time.sleep(0.6)
    buyer.press()
    assert driver.execute_script("return asked") == [False, True, order["order_id"]]
    check_log(driver)


def entries_of(cluster, sale, buyers):
    return {user: cluster.stage.expect(200, "GET", f"/v1/sales/{sale}/entries/{user}", who="backend").json["entry_id"]
            for user in buyers}


def test_line(cluster, driver, shop):
    """Enter before the sale, have a turn when it opens, pay. The leader dies while they wait, and again at the turn."""
    cluster.stage.put_sku("L", 2)
    cluster.stage.put_sale("queue", ["L"], opens_at=at(3600), allocation="line")
    buyers = two_buyers(cluster, driver)
    open_both(buyers, "queue", "enter_line")
    press_both(buyers, "line")
    assert buyers["ann"].text(".more") == "Leave the line"
    entries = entries_of(cluster, "queue", buyers)
    with leader_killed(cluster):
        for buyer in buyers.values():
            buyer.ask()
        buyers["bob"].driver.refresh()
        buyers["bob"].wait("line")
    assert entries_of(cluster, "queue", buyers) == entries, "a place was lost"
    open_soon(cluster, buyers, "queue", 1)
    with leader_killed(cluster):
        for buyer in buyers.values():
            come_back(buyer, "turn")
    for buyer in buyers.values():
        buyer.pay()
    check_both(cluster, shop, buyers, "queue", "enter_line", "line", "turn", "paid")


def test_proof(cluster, driver, shop):
    """The sale asks for a captcha just when somebody orders: the order goes on by itself after it. The shop's part is the
    example of docs/guides/token-claims.md."""
    stage, buyer = cluster.stage, Buyer(driver, cluster.stage)
    text = (harness.ROOT / "docs/guides/token-claims.md").read_text()
    example = re.search(r"```js\n(sale.addEventListener\(\"holdfast-token-needed.*?)```", text, re.DOTALL)[1]
    put_sale(cluster, "people")
    buyer.open("people", "eva")
    buyer.wait("open")
    driver.execute_script("""const [tokens, example] = arguments, sale = document.querySelector("holdfast-sale"), real = fetch
        window.solved = 0
        window.solveCaptcha = async () => { solved++ }
        window.fetch = async (url, options) => url === "/my-holdfast-token" ? new Response(tokens[solved]) : real(url, options)
        new Function("sale", example)(sale)""",
                          [stage.user_token("eva"), stage.user_token("eva", captcha_at=int(time.time()))], example)
    claims = {"token_claims": [{"name": "captcha_at", "max_age_ms": 600000}]}
    stage.expect(200, "PATCH", "/v1/sales/people", claims, who="admin", listener="admin")
    buyer.press()
    buyer.wait("claim")
    assert buyer.text(".act .main") == "Go to the check" and not orders_of(cluster, "people", "eva")
    time.sleep(0.6)
    buyer.press()
    buyer.wait("pending")
    assert driver.execute_script("return solved") == 1 and len(orders_of(cluster, "people", "eva")) == 1
    buyer.open("people", "fay")
    buyer.wait("claim")  # before anything is pressed


def test_no_proof_needed_any_more(cluster, driver, shop):
    """Asked for a proof when they order, the buyer does it on the phone and orders there; or the sale ends meanwhile. The
    page shows that, and sends its own order no more."""
    stage, buyer = cluster.stage, Buyer(driver, cluster.stage)
    claims = {"token_claims": [{"name": "captcha_at", "max_age_ms": 600000}]}

    def order_elsewhere():
        token = stage.user_token("eva", captcha_at=int(time.time()))
        stage.expect(201, "POST", "/v1/orders", {"sale_id": "pending-soon", "lines": [{"sku": "A", "quantity": 1}]}, key="phone",
                     headers={"Authorization": "Bearer " + token})

    def close():
        stage.expect(200, "POST", "/v1/sales/closed-soon/close", who="admin", listener="admin")

    for happen, state in ((order_elsewhere, "pending"), (close, "closed")):
        sale = f"{state}-soon"
        put_sale(cluster, sale)
        buyer.open(sale, "eva")
        buyer.wait("open")
        buyer.rest()
        stage.expect(200, "PATCH", f"/v1/sales/{sale}", claims, who="admin", listener="admin")
        buyer.press()
        buyer.wait("claim")
        happen()
        come_back(buyer, state)
        for _ in range(3):
            buyer.ask()
            time.sleep(0.3)
        assert buyer.states() == ["open", "claim", state], buyer.states()


def test_price_changes(cluster, driver, shop):
    """Nobody buys at another price than the button has shown, unless it is a lower one."""
    put_sale(cluster, "dearer")
    buyer = visit(driver, cluster.stage, "dearer", "mia", sees="open")
    shown = buyer.run("return e.offers[0].unit_price")

    def change_unseen(price):
        buyer.rest()
        cluster.stage.expect(200, "PATCH", "/v1/sales/dearer/offers/A", {"unit_price": price}, who="admin", listener="admin")

    change_unseen(shown + 100)
    buyer.press()
    cluster.wait("the page tells of the new price", lambda: "The price has changed" in buyer.text(".lead"))
    assert buyer.state() == "open" and orders_of(cluster, "dearer", "mia") == []
    cluster.wait("the button has the new price", lambda: buyer.run("return e.offers[0].unit_price") == shown + 100)
    change_unseen(shown - 100)
    time.sleep(0.6)
    buyer.press()
    buyer.wait("pending")
    order, = orders_of(cluster, "dearer", "mia")
    assert order["amount"] == shown - 100, order


def test_waiting_list(cluster, driver, shop):
    """Sold out: join for one of two things, leave, join again; the unit that somebody gives back is the buyer's."""
    for sku in ("W", "V"):
        cluster.stage.put_sku(sku, 1)
    cluster.stage.put_sale("last", ["W", "V"])
    _, first = [cluster.stage.place("last", f"fast-{sku}", sku, sku).json for sku in ("W", "V")]
    buyer = visit(driver, cluster.stage, "last", "slow", DESKTOP, sees="sold_out")
    buyer.choose("V")
    buyer.press()
    buyer.wait("line")
    assert "V · " in buyer.text("slot p"), buyer.text("slot p")
    buyer.node(".more").click()
    buyer.node("dialog .link").click()
    buyer.wait("sold_out")
    time.sleep(0.6)
    buyer.press()
    buyer.wait("line")
    cluster.stage.expect(200, "POST", f"/v1/orders/{first['order_id']}/cancel", who="backend")
    come_back(buyer, "turn")
    order, = orders_of(cluster, "last", "slow")
    assert order["lines"][0]["sku"] == "V", order


def test_draw(cluster, driver, shop):
    """Enter, wait for the draw, have a turn, pay. The leader dies between entering and the result."""
    stage = cluster.stage
    stage.put_sku("D", 2)
    stage.put_sale("lots", ["D"], allocation="draw", draws_at=at(3600), draw_source="the number of Sunday")
    buyers = two_buyers(cluster, driver)
    open_both(buyers, "lots", "enter_draw")
    press_both(buyers, "draw")
    with leader_killed(cluster):
        closing = {"draws_at": at(-5)}  # past for Bob too, whose page corrects its clock with each quicker answer
        cluster.wait("entries are closed", lambda: stage.call(
            "PATCH", "/v1/sales/lots", closing, who="admin", listener="admin").status == 200)
        for buyer in buyers.values():
            come_back(buyer, "drawing")
        cluster.wait("the list is sealed", lambda: stage.call("GET", "/v1/sales/lots/draw").json["state"] == "sealed")
        stage.expect(200, "POST", "/v1/sales/lots/draw", {"value": "4711 0815"}, who="admin", listener="admin")
    for buyer in buyers.values():
        come_back(buyer, "turn")
    buyers["ann"].node("summary").click()
    cluster.wait("the page has worked the draw out", lambda: re.search(
        "The public number was 4711 0815.*your entry is number [12] of 2", buyers["ann"].text("details ol")))
    for buyer in buyers.values():
        buyer.pay()
    check_both(cluster, shop, buyers, "lots", "enter_draw", "draw", "drawing", "turn", "paid")


def test_members_first(cluster, driver, shop):
    """Who was not invited is offered nothing that would be refused, and is told when everybody can buy."""
    put_sale(cluster, "invited", eligibility_required=True, open_to_all_at=at(3600))
    cluster.stage.expect(201, "POST", "/v1/sales/invited/eligibilities", {"user_id": "ann"}, who="backend")
    buyer = visit(driver, cluster.stage, "invited", "eve", sees="before")
    assert "Some customers can buy first" in buyer.text(".lead")
    change = functools.partial(cluster.stage.expect, 200, "PATCH", "/v1/sales/invited", who="admin", listener="admin")
    change({"open_to_all_at": at(7200), "closes_at": at(7100)})
    come_back(buyer, "exhausted")  # never open to all
    assert buyer.text("h2") == "Invited customers only" and not buyer.text(".more") and not buyer.text(".figure")
    change({"open_to_all_at": at(1)})
    buyer.ask()
    buyer.wait("open")
    change({"open_to_all_at": None, "eligibility_granted_by": "shop"})
    buyer.open("invited", "eve")
    buyer.wait("exhausted")
    assert "If you have an invitation" in buyer.text(".lead") and not buyer.node(".act .main").is_displayed()
    buyer.open("invited", "ann")
    buyer.wait("open")
    check_log(driver)


if __name__ == "__main__":
    run(globals())
