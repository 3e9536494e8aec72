"""Today's features on the orders, SKUs and waiting lines that an earlier version recorded. database.py runs it."""
import itertools

from check import written_at

from clients.metrics import metric  # check.py has put these two on the path.
from time_jump import DAY_MS

ARCHIVE_READS = 'holdfast_archive_read_duration_seconds_count{kind="order"}'
DELIVERY = {"label": "Delivery", "amount": 490}
KEYS = (f"old-orders-{n}" for n in itertools.count())


def as_admin(c, status, method, path, body):
    return c.stage.expect(status, method, path, body, who="admin", listener="admin", key=next(KEYS)).json


def get(c, path):
    return c.stage.expect(200, "GET", path + "?consistency=strong", who="backend").json


def report(c, order, amount, event=None, **more):
    answer = c.stage.pay(order["order_id"], event or next(KEYS), amount, **more)
    assert answer.status == 200, answer.body
    return answer.json["outcome"]


def orders_of(c, sale, status):
    return [order for order in c.stage.items(f"/v1/orders?sale_id={sale}") if order["status"] == status]


def check_unpaid_orders(c):
    patched, debited, guest, *_ = orders_of(c, "sale1", "pending_payment")
    as_admin(c, 200, "PATCH", f"/v1/orders/{patched['order_id']}", {"extras": [DELIVERY]})
    assert report(c, patched, patched["amount"], payment_id="too-little") == "rejected"
    assert report(c, patched, patched["amount"] + DELIVERY["amount"]) == "paid"
    c.ctl("sale", "put", "sale1", "--pending-payment-timeout", "120h")
    assert report(c, debited, debited["amount"], type="payment.pending", payment_id="debit") == "pending"
    handed = as_admin(c, 201, "POST", f"/v1/orders/{guest['order_id']}/exchange", {"user_id": "account"})
    assert get(c, f"/v1/orders/{handed['order_id']}")["user_id"] == "account"


def check_paid_orders(c):
    exchanged, shipped, twice, *_ = orders_of(c, "sale2", "paid")[::-1]
    sold = get(c, "/v1/skus/A2")["sold"]
    units = sum(line["quantity"] for line in exchanged["lines"])
    new = as_admin(c, 201, "POST", f"/v1/orders/{exchanged['order_id']}/exchange", {"lines": [{"sku": "B2", "quantity": units}]})
    assert new["paid_with"] == exchanged["order_id"], new
    assert get(c, "/v1/skus/A2")["sold"] == sold - exchanged["lines"][0]["quantity"]
    assert as_admin(c, 200, "POST", f"/v1/orders/{shipped['order_id']}/ship", {})["remaining"] == 0
    assert report(c, twice, twice["amount"], payment_id="second-payment") == "rejected"


def check_repeated_payment(c):
    """The platform repeats the event that paid the first order of the second part. The order was refunded afterwards."""
    order = c.golden["answers"]["order-2-0"]["answer"]
    assert report(c, order, order["amount"], event="event-2-0") == "paid"
    assert get(c, f"/v1/orders/{order['order_id']}")["status"] == "refunded"


def check_catalogue(c):
    c.ctl("sale", "put", "all-year", "--catalogue", "--currency", "EUR")
    cart = c.ctl_json("order", "place", "all-year", "--user", "guest", "--line", "A1=20", "--line", "B1")
    c.ctl("order", "pay", cart["order_id"])


def check_waiting_lines(c):
    """The unit that is kept for a pair stays kept until the second one comes back. Kits have waiting lines."""
    def states():
        return [get(c, f"/v1/sales/pairs1/entries/{user}")["state"] for user in ("pair", "single")]

    assert states() == ["waiting", "waiting"]
    (holder,) = orders_of(c, "pairs1", "pending_payment")
    as_admin(c, 200, "POST", f"/v1/orders/{holder['order_id']}/cancel", {})
    assert states() == ["ordered", "waiting"]
    entry = as_admin(c, 201, "POST", "/v1/sales/kits1/entries", {"user_id": "hopeful", "sku": "kit1", "quantity": 1})
    assert entry["state"] == "ordered", entry


def check_archived_order(c):
    """An order that only PostgreSQL has is handed over, but not to a buyer who has reached the sale's limit."""
    (order,) = (order for order in orders_of(c, "past1", "paid") if order["user_id"] == "greedy")
    refused = as_admin(c, 409, "POST", f"/v1/orders/{order['order_id']}/exchange", {"user_id": "honest"})
    assert refused["code"] == "ORDER_LIMIT_REACHED", refused
    as_admin(c, 201, "POST", f"/v1/orders/{order['order_id']}/exchange", {"user_id": "friend"})


def report_refunded(c, order, total, seconds, **more):
    """The total was valid this many seconds after the recording."""
    as_of = int(written_at(c.golden).timestamp()) + seconds
    return report(c, order, order["amount"], type="payment.refunded", refunded_amount=total, as_of=as_of, **more)


def wait_until_archived(c, order):
    """Ends the order's sale and passes the retention time, so that only PostgreSQL has the order."""
    def is_read_from_postgres():
        before = metric(c.node(1), ARCHIVE_READS)
        get(c, f"/v1/orders/{order['order_id']}")
        return metric(c.node(1), ARCHIVE_READS) > before

    c.ctl("sale", "close", order["sale_id"], "--yes")
    c.ctl("sale", "put", order["sale_id"], "--closes", "2021-01-01T00:00:00Z")
    c.time.forward(2 * DAY_MS)
    c.wait("the order has left memory", is_read_from_postgres)


def check_money_returns(c, paid, holder, **more):
    """The refund of the order `paid` has written off the one unit of `holder`, which is that order or its successor.

    The money comes back after `holder` has left memory, and the unit counts as sold again."""
    wait_until_archived(c, holder)
    (listed,) = (order for order in orders_of(c, holder["sale_id"], "refunded") if order["order_id"] == holder["order_id"])
    (line,) = listed["lines"]
    assert line.get("restockable") == 1, listed
    before = get(c, f"/v1/skus/{line['sku']}")
    assert report_refunded(c, paid, total=0, seconds=20, **more) == "refunded"
    after, reopened = get(c, f"/v1/skus/{line['sku']}"), get(c, f"/v1/orders/{holder['order_id']}")
    assert (after["sold"], after["available"]) == (before["sold"] + 1, before["available"]), (before, after)
    assert (reopened["status"], reopened["lines"][0]["refunded"]) == ("paid", 0), reopened


def check_failed_refund(c):
    """Only PostgreSQL knows which units a refund of format 4 wrote off.

    No recording of that format ends with a chargeback, but a refund without restocking leaves the same units in its row."""
    (order,) = (order for order in orders_of(c, "sale1", "refunded") if order["user_id"] == "user-3")
    assert "restockable" not in order["lines"][0], order
    payment = {"payment_id": "event-1-3", "reason": "refund"}
    assert report_refunded(c, order, total=order["amount"], seconds=10, **payment) == "refunded"
    check_money_returns(c, order, order, **payment)


def check_won_dispute(c):
    """Format 5 has recorded the chargeback of an order that was exchanged before."""
    (order,) = (order for order in orders_of(c, "sizes1", "refunded") if "replaced_by" in order)
    successor = get(c, f"/v1/orders/{order['replaced_by']}")
    check_money_returns(c, order, successor, payment_id="ch-lost-exchanged1", reason="chargeback")


def check_old_orders(c):
    views = c.golden.get("views", {})
    check_unpaid_orders(c)
    check_paid_orders(c)
    check_repeated_payment(c)
    check_catalogue(c)
    if "/v1/sales/pairs1/entries" in views:
        check_waiting_lines(c)
    if "/v1/sales/past1" in views:
        check_archived_order(c)
