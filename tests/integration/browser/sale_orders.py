"""Orders with extras, payments under way, exchanges and SKUs with parts, as buyers see them on the sale page.

    sale_orders.py BUILD [NAME …]       only the tests with these names
"""
import datetime
import json
import time
import uuid

import harness  # noqa: F401
import axe
from buyers import STRANGE_TITLE, Buyer, check_log, come_back, orders_of, put_sale, run
from clients.times import at

DAY_MS = 86400000
LOSE_FIRST_EXCHANGE = """const real = window.fetch
window.fetch = async (url, options) => {
    const answer = await real(url, options)
    if (!String(url).endsWith("/exchange")) return answer
    sessionStorage.lost = answer.status
    return new Promise(() => {})
}"""


def place(cluster, sale, user, units, **more):
    lines = [{"sku": sku, "quantity": quantity} for sku, quantity in units.items()]
    return cluster.stage.expect(201, "POST", "/v1/orders", {"sale_id": sale, "user_id": user, "lines": lines, **more},
                                who="backend", key=uuid.uuid4().hex).json


def report(cluster, kind, order, payment, **more):
    body = json.dumps({"type": f"payment.{kind}", "payment_id": payment, "order_id": order["order_id"], **more}).encode()
    return cluster.stage.expect(200, "POST", "/v1/payments/events", body, headers=cluster.stage.signature(uuid.uuid4().hex, body))


def buy(cluster, sale, user, units, **more):
    order = place(cluster, sale, user, units, **more)
    report(cluster, "succeeded", order, f"pay-{order['order_id']}", amount=order["amount"], currency="EUR")
    return order


def charge_back(cluster, order, amount, seconds_ago):
    report(cluster, "refunded", order, f"pay-{order['order_id']}", refunded_amount=amount, currency="EUR", as_of=at(-seconds_ago))


def change_sale(cluster, sale, **fields):
    cluster.stage.expect(200, "PATCH", f"/v1/sales/{sale}", fields, who="admin", listener="admin")


def put_sizes(cluster, sale, **changes):
    """S and M at one price, L with one unit, XS without any, and XL at another price."""
    stock = {"XS": 0, "S": 5, "M": 5, "L": 1, "XL": 5}
    for size, units in stock.items():
        cluster.stage.put_sku(f"{sale}-{size}", units)
    cluster.stage.put_sale(sale, [], **{"buyer_exchange_until": "2099-01-01T00:00:00.000Z", **changes},
                           offers=[{"sku": f"{sale}-{size}", "unit_price": 300 if size == "XL" else 250} for size in stock])


def put_kit(cluster, sku, **parts):
    body = {"title": sku, "parts": [{"sku": part, "quantity": quantity} for part, quantity in parts.items()]}
    cluster.stage.expect(201, "PUT", f"/v1/skus/{sku}", body, who="admin", listener="admin", headers={"If-None-Match": "*"})


def status_of(cluster, sale, user):
    return cluster.stage.expect(200, "GET", f"/v1/sales/{sale}/me?consistency=strong", who=f"user:{user}").json


def held_by(cluster, sale, user):
    return {line["sku"]: line["quantity"] for line in status_of(cluster, sale, user)["order"]["lines"]}


def opened(cluster, driver, sale, user, state, query=""):
    buyer = Buyer(driver, cluster.stage)
    buyer.open(sale, user, query=query)
    come_back(buyer, state)
    return buyer


def rows(buyer, selector):
    return buyer.run(f"return [...e.shadowRoot.querySelectorAll({selector!r})].map(n => [...n.children].map(c => c.textContent))")


def facts(buyer):
    return dict(rows(buyer, "dl div"))


def shown(buyer):
    return buyer.run("return $('.sale').innerText")


def wait_for(cluster, buyer, text):
    cluster.wait(f"the page says {text!r}", lambda: text in shown(buyer) or buyer.ask())


def press(buyer):
    time.sleep(0.6)  # a press right after a change of meaning is ignored
    buyer.press()


def choose_instead(buyer, sku):
    buyer.node(".change").click()
    buyer.node(f".exchange input[value={sku}]").click()


def test_extras(cluster, driver, shop):
    """The page and the checkout token have the total, and the receipt is right again after a won dispute."""
    put_sale(cluster, "extras")
    order = place(cluster, "extras", "ann", {"A": 1}, extras=[{"label": "Delivery", "amount": 490}])
    buyer = opened(cluster, driver, "extras", "ann", "pending")
    assert rows(buyer, ".receipt p") == [["1 × A", "€2.50"], ["Delivery", "€4.90"]], shown(buyer)
    label = STRANGE_TITLE[:31]
    cluster.stage.expect(200, "PATCH", f"/v1/orders/{order['order_id']}", who="backend",
                         body={"extras": [{"label": "Delivery", "amount": 490}, {"label": label, "amount": -100}]})
    wait_for(cluster, buyer, "Pay €6.40")
    buyer.pay()
    assert shop.paid[-1]["amount"] == 640, shop.paid
    receipt = [["1 × A", "€2.50"], ["Delivery", "€4.90"], [label, "-€1.00"]]
    assert rows(buyer, ".receipt p") == receipt and facts(buyer)["Amount"] == "€6.40", shown(buyer)
    assert buyer.run("return $('.change').hidden")

    payment = f"evt-{order['order_id']}"
    for ago, amount, state in ((30, 640, "refunded"), (20, 0, "paid")):
        report(cluster, "refunded", order, payment, refunded_amount=amount, currency="EUR", as_of=at(-ago))
        come_back(buyer, state)
    assert rows(buyer, ".receipt p") == receipt and set(facts(buyer)) == {"Amount", "Order number", "Ordered"}, shown(buyer)
    report(cluster, "refunded", order, payment, refunded_amount=490, currency="EUR", as_of=at(-10))
    wait_for(cluster, buyer, "Refund\n€4.90")

    order = place(cluster, "extras", "partly", {"A": 2})
    cluster.stage.pay(order["order_id"], "pay-partly", order["amount"])
    cluster.ctl("order", "refund", order["order_id"], "--line", "A=1")
    buyer = opened(cluster, driver, "extras", "partly", "paid")
    assert rows(buyer, ".receipt p") == [["2 × A", "€5.00"], ["Refund", "1 × A"]], shown(buyer)
    check_log(driver)


def test_payment_under_way(cluster, driver, shop):
    """Neither Pay nor Cancel until the payment fails. Then both work, although the link says `paying`."""
    put_sale(cluster, "debit", pending_payment_timeout_ms=5 * DAY_MS)
    order = place(cluster, "debit", "ann", {"A": 1})
    buyer = opened(cluster, driver, "debit", "ann", "pending")
    buyer.run("e.ask = () => {}")  # the page is out of date when the buyer cancels
    buyer.node(".more").click()
    report(cluster, "pending", order, "debit-1")
    buyer.node("dialog .link").click()
    cluster.wait("the cancellation is refused", lambda: not buyer.run("return e.run.busy"))

    buyer = opened(cluster, driver, "debit", "ann", "payment_pending", f"?paying={order['order_id']}")
    status = status_of(cluster, "debit", "ann")
    assert status["state"] == "pending" and "checkout_url" not in status, status
    day = datetime.datetime.fromisoformat(status["until"]).astimezone().strftime("%-d %B")
    assert facts(buyer)["Kept for you until"].startswith(day), shown(buyer)
    assert buyer.run("return !$('.timer') && $('.act .main').hidden && $('.more').hidden && $('.change').hidden"), shown(buyer)

    report(cluster, "failed", order, "debit-1")
    come_back(buyer, "pending")
    driver.refresh()
    assert buyer.wait("paying", "pending") == "pending" and buyer.text("h2") == "Your payment failed. Pay within"
    buyer.run("e.addEventListener('holdfast-checkout', event => event.preventDefault())")
    press(buyer)
    driver.refresh()
    buyer.wait("paying")
    buyer.node(".more").click()
    buyer.wait("pending")
    buyer.node(".more").click()
    buyer.node("dialog .link").click()
    buyer.wait("open")
    check_log(driver)


def test_payment_fails_after_the_deadline(cluster, driver, shop):
    put_sale(cluster, "bounce", pending_payment_timeout_ms=5 * DAY_MS, payment_timeout_ms=4000)
    order = place(cluster, "bounce", "ann", {"A": 1})
    report(cluster, "pending", order, "bounce-1")
    buyer = opened(cluster, driver, "bounce", "ann", "payment_pending", f"?paying={order['order_id']}")
    cluster.wait("the first deadline has passed", lambda: status_of(cluster, "bounce", "ann")["time"] > order["pay_by"])
    report(cluster, "failed", order, "bounce-1")
    come_back(buyer, "expired")
    assert buyer.text("h2") == "Your payment failed", shown(buyer)
    press(buyer)
    buyer.wait("open")


def test_exchange(cluster, driver, shop):
    """After the sale has closed: a size that is taken meanwhile, then another one whose answer is lost."""
    put_sizes(cluster, "tee")
    first = buy(cluster, "tee", "ann", {"tee-S": 1}, extras=[{"label": "Delivery", "amount": 490}])
    buyer = opened(cluster, driver, "tee", "ann", "paid")
    buyer.run("e.ask = () => {}")  # the dialog does not learn that L is taken
    choose_instead(buyer, "tee-L")
    choices = buyer.run("return [...$('.exchange').querySelectorAll('input')].map(n => [n.value, n.disabled])")
    assert choices == [["tee-XS", True], ["tee-M", False], ["tee-L", False]], choices
    assert buyer.text(".exchange p").startswith("Exchange tee-S for tee-L?")
    assert not axe.is_there() or not axe.findings(driver), axe.findings(driver)
    buy(cluster, "tee", "bob", {"tee-L": 1})
    cluster.stage.expect(200, "POST", "/v1/sales/tee/close", who="admin", listener="admin")
    buyer.run("delete e.ask")
    buyer.node(".exchange .main").click()
    wait_for(cluster, buyer, "kept for other buyers. You keep what you had. The shop can help you.")
    assert "is sold out" in buyer.text("[role=status]") and held_by(cluster, "tee", "ann") == {"tee-S": 1}

    buyer.run(LOSE_FIRST_EXCHANGE)
    choose_instead(buyer, "tee-M")
    buyer.node(".exchange .main").click()
    cluster.wait("the exchange is made", lambda: buyer.run("return sessionStorage.lost") == "201")
    driver.refresh()
    buyer.wait("paid")
    cluster.wait("the page has repeated it", lambda: not buyer.run("return $('.change').hidden"))
    assert len(orders_of(cluster, "tee", "ann")) == 2 and rows(buyer, ".receipt p") == [["tee-M"]], shown(buyer)
    assert "paid with the first order" in buyer.text(".lead") and facts(buyer)["Paid with order"] == first["order_id"]
    assert not any(text in shown(buyer) for text in ("0.00", "credit", "Also paid")), shown(buyer)

    charge_back(cluster, first, first["amount"], 20)
    come_back(buyer, "refunded")
    assert buyer.text("h2") == "The shop has approved a refund" and "0.00" not in shown(buyer), shown(buyer)
    charge_back(cluster, first, 0, 10)
    come_back(buyer, "paid")
    assert rows(buyer, ".receipt p") == [["tee-M"]], shown(buyer)
    check_log(driver)


def test_exchange_of_some_units(cluster, driver, shop):
    """One of two units changes. An order that was exchanged is not another paid order, and the shop can end exchanges."""
    put_sizes(cluster, "two")
    other = buy(cluster, "two", "ann", {"two-XL": 1})
    buy(cluster, "two", "ann", {"two-S": 2, "two-XL": 1})
    buyer = opened(cluster, driver, "two", "ann", "paid")
    choose_instead(buyer, "two-M")
    assert buyer.run("return $('.exchange input[value=two-L]').disabled"), "one is left, and two are wanted"
    buyer.node(".exchange option:last-child").click()
    buyer.node(".exchange input[value=two-L]").click()
    assert buyer.text(".exchange p").startswith("Exchange 1 × two-S for 1 × two-L?")
    buyer.node(".exchange .main").click()
    wait_for(cluster, buyer, "Paid with order")
    assert held_by(cluster, "two", "ann") == {"two-S": 1, "two-L": 1, "two-XL": 1}
    assert facts(buyer)["Also paid"] == other["order_id"], shown(buyer)
    change_sale(cluster, "two", buyer_exchange_until="2020-01-01T00:00:00Z")
    cluster.wait("the link is gone", lambda: buyer.run("return $('.change').hidden") or buyer.ask())


def test_exchange_of_a_large_order(cluster, driver, shop):
    for sku in ("bulk-S", "bulk-M"):
        cluster.stage.put_sku(sku, 5000)
    put_sizes(cluster, "sizes", units_per_user_max=5000)
    change_sale(cluster, "sizes",
                offers=[{"sku": sku, "unit_price": 1, "units_per_order_max": 5000} for sku in ("bulk-S", "bulk-M")])
    buy(cluster, "sizes", "ann", {"bulk-S": 5000})
    buyer = opened(cluster, driver, "sizes", "ann", "paid")
    choose_instead(buyer, "bulk-M")
    choices = buyer.run("return [...$('.exchange select').options].map(n => n.text)")
    assert choices == [f"{n:,} × bulk-S" for n in (5000, *range(100, 0, -1))], choices[:3]


def test_hand_over(cluster, driver, shop):
    put_sale(cluster, "gift")
    order = buy(cluster, "gift", "giver", {"A": 1}, reference="of-the-giver")
    cluster.stage.expect(201, "POST", f"/v1/orders/{order['order_id']}/exchange", {"user_id": "receiver"}, who="support",
                         key="gift", listener="admin")
    giver, receiver = (status_of(cluster, "gift", user) for user in ("giver", "receiver"))
    assert giver["state"] == "open" and "receiver" not in json.dumps(giver), giver
    assert receiver["state"] == "paid" and "giver" not in json.dumps(receiver), receiver
    buyer = opened(cluster, driver, "gift", "receiver", "paid")
    assert "0.00" not in shown(buyer), shown(buyer)
    opened(cluster, driver, "gift", "giver", "handed_over")
    charge_back(cluster, order, order["amount"], 10)
    cluster.wait("it is refunded", lambda: status_of(cluster, "gift", "giver")["order"]["status"] == "refunded")
    buyer = opened(cluster, driver, "gift", "giver", "handed_over")
    press(buyer)
    buyer.wait("open")


def test_two_prices_on_one_pool(cluster, driver, shop):
    """Three seats are not six, and too many together do not make one kind sold out."""
    cluster.stage.put_sku("seat", 3)
    put_kit(cluster, "adult", seat=1)
    put_kit(cluster, "child", seat=1)
    cluster.stage.put_sale("show", ["adult", "child"], units_per_user_max=6, opens_at=at(3600))
    buyer = opened(cluster, driver, "show", "ann", "before")
    assert "For sale" not in facts(buyer), shown(buyer)
    change_sale(cluster, "show", opens_at=at(-1))
    come_back(buyer, "open")
    for kind in (1, 1, 2, 2):
        buyer.node(f".kind:nth-child({kind}) button:last-child").click()
    buyer.press()
    wait_for(cluster, buyer, "There are not enough left for all that you chose")
    buyer.node(".kind:nth-child(2) button:first-child").click()
    buyer.press()
    buyer.wait("pending")
    assert held_by(cluster, "show", "ann") == {"adult": 2, "child": 1}


def test_kept_units_are_not_for_sale(cluster, driver, shop):
    cluster.stage.put_sku("pair", 2)
    cluster.stage.put_sale("pairs", ["pair"], line_hold_ms=600000)
    orders = [place(cluster, "pairs", user, {"pair": 1}) for user in ("bob", "eva")]
    cluster.stage.expect(201, "POST", "/v1/sales/pairs/entries", {"sku": "pair", "quantity": 2}, who="user:mia")
    cluster.stage.expect(200, "POST", f"/v1/orders/{orders[0]['order_id']}/cancel", who="user:bob")
    assert cluster.stage.expect(200, "GET", "/v1/skus/pair?consistency=strong", who="backend").json["available"] == 1
    assert status_of(cluster, "pairs", "ann")["state"] == "sold_out"
    buyer = opened(cluster, driver, "pairs", "ann", "sold_out")
    assert buyer.text(".act .main") == "Join the waiting list", shown(buyer)


def test_quota_in_a_waiting_line(cluster, driver, shop):
    """The second early bird waits for the quota although seats are left, and gets it when the first one cancels."""
    cluster.stage.put_sku("stall", 5)
    cluster.stage.put_sku("quota", 1)
    put_kit(cluster, "early", stall=1, quota=1)
    cluster.stage.put_sale("opera", ["early", "stall"], allocation="line", opens_at=at(3600))
    cluster.stage.expect(201, "POST", "/v1/sales/opera/entries", {"sku": "early", "quantity": 1}, who="user:bob")
    buyer = opened(cluster, driver, "opera", "ann", "enter_line")
    buyer.choose("early")
    press(buyer)
    buyer.wait("line")
    assert buyer.text(".number b") == "1" and "There may be one for you" in shown(buyer), shown(buyer)
    change_sale(cluster, "opera", opens_at=at(-1))
    first = cluster.wait("the first has an order", lambda: status_of(cluster, "opera", "bob").get("order"))
    assert status_of(cluster, "opera", "ann")["state"] == "line"
    cluster.stage.expect(200, "POST", f"/v1/orders/{first['order_id']}/cancel", who="user:bob")
    come_back(buyer, "turn")
    buyer.pay()
    assert held_by(cluster, "opera", "ann") == {"early": 1}
    check_log(driver)


def test_element_waits_for_a_kit(cluster, driver, shop):
    """On the shop's own page, which shows only the SKU B of the sale."""
    cluster.stage.put_sku("battery", 0)
    put_kit(cluster, "B", A=1, battery=2)
    cluster.stage.put_sale("element", ["A", "B"])
    driver.get(shop.url + "/product")
    buyer = Buyer(driver, cluster.stage)
    for state in ("signin", "sold_out"):
        buyer.wait(state)
        press(buyer)
    buyer.wait("line")
    cluster.stage.expect(201, "POST", "/v1/skus/battery/adjustments", {"delta": 2}, who="admin", listener="admin", key="cells")
    come_back(buyer, "turn")
    assert held_by(cluster, "element", "mia") == {"B": 1}
    check_log(driver)


def test_draw_of_kits(cluster, driver, shop):
    """Two buyers and one kit. The place that the browser computes agrees with what each buyer is told."""
    cluster.stage.put_sku("board", 1)
    put_kit(cluster, "game", board=1, A=2)
    cluster.stage.put_sale("games", ["game"], allocation="draw", draws_at=at(3600), draw_source="dice")
    for user in ("ann", "bob"):
        buyer = opened(cluster, driver, "games", user, "enter_draw")
        press(buyer)
        buyer.wait("draw")
    cluster.ctl("sale", "put", "games", "--draws", "now")
    cluster.wait("the list is sealed", lambda: cluster.stage.call("GET", "/v1/sales/games/draw").json["state"] == "sealed")
    cluster.ctl("sale", "draw", "games", "4711", "--yes")
    winner = cluster.wait("a winner", lambda: [u for u in ("ann", "bob") if status_of(cluster, "games", u)["state"] == "turn"])
    for user in ("ann", "bob"):
        state, rank = ("turn", 1) if [user] == winner else ("not_drawn", 2)
        buyer = opened(cluster, driver, "games", user, state)
        buyer.run("$('summary').click()")
        wait_for(cluster, buyer, f"your entry is number {rank} of 2")
    check_log(driver)


def test_closed_order_has_no_exchange(cluster, driver, shop):
    put_sizes(cluster, "sent")
    order = buy(cluster, "sent", "ann", {"sent-S": 1})["order_id"]
    buyer = opened(cluster, driver, "sent", "ann", "paid")
    for state in ("open", "closed", "open"):
        cluster.ctl("order", "set", order, "--exchanges", state)
        cluster.wait(f"the link shows that exchanges are {state}",
                     lambda hidden=state == "closed": buyer.run("return $('.change').hidden") == hidden or buyer.ask())


if __name__ == "__main__":
    run(globals())
