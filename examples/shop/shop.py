#!/usr/bin/env python3
"""A small shop in front of holdfast: a product page, a checkout, a payment platform and mails.

    . .demo/env; python3 examples/shop/shop.py       # ./tools/demo starts it for you

A shop of your own needs five things from here: user_token, read_order_token, find_unpaid, report_payment and take_event.
Everything else is scenery: anybody can sign in as anybody, no money moves, and mails are shown on a page instead of
being sent.
"""
import base64
import hashlib
import hmac
import html
import http.client
import http.cookies
import http.server
import itertools
import json
import os
import pathlib
import re
import secrets
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
from typing import Any

SKU, TITLE, PRICE, UNITS = "t7-radio", "T7 pocket radio", 7900, 5
OPENS_IN_S, PAY_WITHIN_S = 20, 120
MAILS = {"order.placed": "Your radio is reserved. <a href='/'>Pay for it</a> by {pay_by}.",
         "turn": "It is your turn: a radio is reserved for you. <a href='/'>Pay for it</a> by {pay_by}.",
         "order.paid": "Thank you, your payment has arrived. The radio is yours.",
         "order.expired": "The payment deadline has passed, and your radio is no longer reserved.",
         "order.refund_due": "Your payment arrived too late and will be refunded."}
PAGE = """<!doctype html><html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>Radio shop</title><style>
body { font: 16px/1.5 system-ui, sans-serif; max-width: 26rem; margin: 2rem auto; padding: 0 1rem; color-scheme: light dark }
nav { display: flex; gap: 1rem; margin-bottom: 2rem } nav b { flex: 1 } form { margin: 1rem 0 }
button, input { font: inherit; padding: .5rem .8rem } li { margin: .5rem 0 } holdfast-sale { margin: 0 -20px }
</style><nav><b>Radio shop</b> %s</nav>%s</html>"""
PRODUCT = """<holdfast-sale sale="%(sale)s" paying="%(paying)s"></holdfast-sale>
<script type="module" src="%(gateway)s/holdfast-sale.js"></script><script>
document.querySelector("holdfast-sale").addEventListener("holdfast-token-needed", async event => {
    event.target.token = await (await fetch("/token")).text()
})</script>
<form method="post" action="/sale"><button>Start another sale</button> It opens after %(opens)d seconds.</form>"""
CHECKOUT = """<h1>%(price)s</h1><form method="post" action="/pay"><input type="hidden" name="order" value="%(token)s">
<p><button name="how" value="once">Pay</button>
<p>Payment platforms are not perfect. See what happens when they misbehave:
<p><button name="how" value="twice">Pay, and it is reported twice</button>
<p><button name="how" value="late">Pay, and it is reported after the deadline</button></form>"""
SIGN_IN = """<h1>Sign in</h1><form method="post" action="/sign-in"><input type="hidden" name="to" value="%s">
<input name="name" aria-label="Name" placeholder="Name" pattern="[A-Za-z0-9._\\-]{1,40}" required autofocus>
<button>Sign in</button>
<p>Any name of letters and digits will do.</form>"""

mails: list[tuple[str, str]] = []  # (user, text), newest last
seen_events: set[str] = set()


def setting(name: str) -> str:
    """A variable of the demo's env file, or the first line of the file that it names."""
    value = os.environ[name]
    return pathlib.Path(value).read_text().splitlines()[0] if name.endswith("_FILE") else value


def sign(secret: bytes, text: str) -> bytes:
    return hmac.new(secret, text.encode(), hashlib.sha256).digest()


def encode(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def user_token(user: str) -> str:
    """Tells holdfast who the buyer is."""
    claims = json.dumps({"sub": user, "exp": int(time.time()) + 3600}).encode()
    text = encode(b'{"alg":"HS256","typ":"JWT"}') + "." + encode(claims)
    return text + "." + encode(sign(setting("HOLDFAST_USER_TOKEN_SECRET_FILE").encode(), text))


def read_order_token(token: str) -> dict[str, Any]:
    """What the buyer has to pay for, as holdfast says. Raises ValueError if somebody else says it, or too late."""
    text, _, signature = token.rpartition(".")
    if not hmac.compare_digest(encode(sign(setting("HOLDFAST_CHECKOUT_SECRET_FILE").encode(), text)), signature):
        raise ValueError("this order token is not genuine")
    claims = text.partition(".")[2]
    order: dict[str, Any] = json.loads(base64.urlsafe_b64decode(claims + "=" * (-len(claims) % 4)))
    if order["exp"] < time.time():
        raise ValueError("the payment deadline has passed")
    return order


def find_unpaid(token: str) -> dict[str, Any]:
    """The order, if money may be taken for it. A token is still good after the order was paid or cancelled, and buyers
    press "back", or pay in two tabs. Raises OSError if nobody can tell now: then take no money, and have the buyer try
    again."""
    order = read_order_token(token)
    present = request("GET", f"{setting('HOLDFAST_URL')}/v1/orders/{order['order_id']}?consistency=strong", "", {
        "Authorization": "Bearer " + setting("HOLDFAST_BACKEND_KEY_FILE")})
    if present["status"] != "pending_payment":
        raise ValueError("this order is " + present["status"].replace("_", " "))
    if present.get("payment_pending"):
        raise ValueError("a payment for this order is under way")
    if present["amount"] != order["amount"]:  # its extras have changed, and the sale page has a new token
        raise ValueError("the total of this order has changed")
    return order


def report_payment(order: dict[str, Any], event_id: str) -> None:
    """What the payment platform does. It tries again until it has an answer, and a real one keeps the report on disk until
    then: the money is here. It was given the order's id as its own idempotency key, so that two presses of "Pay" are one
    payment."""
    body = json.dumps({"type": "payment.succeeded", "payment_id": "pay-" + order["order_id"], "order_id": order["order_id"],
                       "amount": order["amount"], "currency": order["currency"]})
    secret = base64.b64decode(setting("HOLDFAST_PAYMENT_SECRET_FILE").removeprefix("whsec_"))
    for pause in itertools.chain((1, 2, 4, 8, 16, 32), itertools.repeat(60)):
        now = str(int(time.time()))
        signature = "v1," + base64.b64encode(sign(secret, f"{event_id}.{now}.{body}")).decode()
        try:
            answer = request("POST", setting("HOLDFAST_URL") + "/v1/payments/events", body, {
                "webhook-id": event_id, "webhook-timestamp": now, "webhook-signature": signature})
            if answer["outcome"] != "paid":  # then the money must go back
                print(f"payment of {order['order_id']}: {answer['outcome']}", flush=True)
            return
        except OSError:
            time.sleep(pause)


def pay(order: dict[str, Any], how: str) -> None:
    if how == "late":
        time.sleep(max(0.0, order["exp"] - time.time()) + 1)
    report_payment(order, "evt-" + secrets.token_hex(8))
    if how == "twice":
        report_payment(order, "evt-" + secrets.token_hex(8))


def take_event(headers: Any, body: str) -> None:
    """An event from holdfast becomes a mail, once. Raises ValueError if it is not from holdfast."""
    secret = base64.b64decode(setting("HOLDFAST_SHOP_WEBHOOK_SECRET_FILE").removeprefix("whsec_"))
    text = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.{body}"
    expected = "v1," + base64.b64encode(sign(secret, text)).decode()
    if not any(hmac.compare_digest(expected, given) for given in str(headers["webhook-signature"]).split()) or \
            abs(time.time() - int(headers["webhook-timestamp"])) > 300:
        raise ValueError("this event is not genuine")
    event = json.loads(body)
    kind = event["type"]  # as signed: nobody vouches for the header ce-type
    mail = MAILS.get("turn" if event.get("from_line") and kind == "order.placed" else kind)
    if mail and event["sale"].startswith("radio-") and headers["webhook-id"] not in seen_events:
        mails.append((event["user"], mail.format(pay_by=event["pay_by"][11:16] + " UTC")))
    seen_events.add(headers["webhook-id"])


def request(method: str, url: str, body: str, headers: dict[str, str]) -> Any:
    """Asks holdfast itself: a proxy that is set for this machine would get the keys. Raises OSError without a whole answer."""
    call = urllib.request.Request(url, body.encode() or None, {"Content-Type": "application/json", **headers}, method=method)
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(call, timeout=10) as answer:
            return json.load(answer)
    except http.client.HTTPException as cut_off:  # which is no OSError
        raise ConnectionError("the answer was cut off") from cut_off


def begin_sale() -> str:
    """Five radios, one for each buyer, on sale in a moment."""
    def manage(method: str, path: str, body: dict[str, Any], header: str, value: str) -> None:
        request(method, setting("HOLDFAST_ADMIN_URL") + path, json.dumps(body), {
            "Authorization": "Bearer " + setting("HOLDFAST_ADMIN_KEY_FILE"), header: value})

    def at(seconds: int) -> str:
        return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + seconds))

    name = time.strftime("radio-%Y%m%d-%H%M%S")
    sku = SKU + name.removeprefix("radio")  # units of its own, so that each sale begins with five
    manage("PUT", f"/v1/skus/{sku}", {"title": TITLE}, "If-None-Match", "*")
    manage("POST", f"/v1/skus/{sku}/adjustments", {"delta": UNITS, "reason": "delivery"}, "Idempotency-Key", name)
    manage("PUT", f"/v1/sales/{name}", {
        "title": TITLE, "currency": "EUR", "opens_at": at(OPENS_IN_S), "closes_at": at(86400),
        "payment_timeout_ms": PAY_WITHIN_S * 1000, "offers": [{"sku": sku, "unit_price": PRICE}]},
        "If-None-Match", "*")
    return name


class Shop(http.server.BaseHTTPRequestHandler):
    sale = ""

    def buyer(self) -> str:
        cookies: http.cookies.BaseCookie[str] = http.cookies.SimpleCookie(self.headers.get("Cookie", ""))
        return cookies["buyer"].value if "buyer" in cookies else ""

    def answer(self, status: int, body: str, kind: str = "text/html", **headers: str) -> None:
        self.send_response(status)
        for name, value in {"Content-Type": kind + "; charset=utf-8", "Cache-Control": "no-store", **headers}.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        self.wfile.write(body.encode())

    def page(self, content: str, status: int = 200) -> None:
        links = f'<a href="/">Radio</a> <a href="/mails">Emails</a> {html.escape(self.buyer())}'
        self.answer(status, PAGE % (links if self.buyer() else "", content))

    def do_GET(self) -> None:
        path, _, query = self.path.partition("?")
        values = dict(urllib.parse.parse_qsl(query))
        if not self.buyer():
            self.page(SIGN_IN % html.escape(self.path))
        elif path == "/":
            self.page(PRODUCT % {"sale": html.escape(values.get("sale", Shop.sale)), "gateway": setting("HOLDFAST_URL"),
                                 "opens": OPENS_IN_S, "paying": html.escape(values.get("paying", ""))})
        elif path == "/token":
            self.answer(200, user_token(self.buyer()), "text/plain")
        elif path == "/mails":
            own = [f"<li>{text}" for user, text in reversed(mails) if user == self.buyer()]
            self.page("<h1>Your emails</h1><ul>" + "".join(own or ["<li>none yet"]) + "</ul>")
        elif path == "/checkout":
            token = values.get("order", "")
            order = find_unpaid(token)
            price = f"{order['amount'] / 100:.2f} {order['currency']}"
            self.page(CHECKOUT % {"price": price, "token": html.escape(token)})
        else:
            self.page("<h1>There is no such page</h1>", 404)

    def do_POST(self) -> None:
        body = self.rfile.read(min(int(self.headers.get("Content-Length", 0)), 100_000)).decode()
        if self.path == "/events":
            take_event(self.headers, body)
            self.answer(204, "")
            return
        form = dict(urllib.parse.parse_qsl(body))
        name = form.get("name", "")
        if self.path == "/sign-in" and re.fullmatch(r"[A-Za-z0-9._-]{1,40}", name):
            # Who came to pay goes on to the checkout: the time to pay runs.
            wanted = re.fullmatch(r"/(checkout\?order|\?sale)=[\w.%+=&~-]+", form.get("to", ""), re.ASCII)
            self.answer(303, "", Location=wanted[0] if wanted else "/", Set_Cookie=f"buyer={name}; HttpOnly; SameSite=Lax")
            return
        if self.path == "/pay":
            order = find_unpaid(form.get("order", ""))
            threading.Thread(target=pay, args=(order, form.get("how")), daemon=True).start()
            # With `paying` the page asks for no money until the payment is reported.
            self.answer(303, "", Location="/?" + urllib.parse.urlencode({"sale": order["sale_id"], "paying": order["order_id"]}))
            return
        if self.path == "/sale" and self.buyer():
            Shop.sale = begin_sale()
        self.answer(303, "", Location="/")

    def handle_one_request(self) -> None:
        try:
            super().handle_one_request()
        except (ValueError, TypeError, KeyError) as refusal:  # not genuine, too late, or paid already
            reason = html.escape(str(refusal)).capitalize()
            self.page(f'<h1>Nothing to pay</h1><p>{reason}.<p><a href="/">Back to the radio</a>', 400)
        except OSError:  # holdfast does not answer, or not yet: it may be choosing another leader
            self.page('<h1>Try again</h1><p>The request timed out, and no money was taken.'
                      '<p><a href="/">Back to the radio</a>', 503)

    def log_message(self, format: str, *arguments: Any) -> None:
        pass


if __name__ == "__main__":
    address = urllib.parse.urlparse(setting("HOLDFAST_SHOP_URL"))
    Shop.sale = begin_sale()
    http.server.ThreadingHTTPServer((address.hostname or "", address.port or 0), Shop).serve_forever()
