"""A shop and its payment platform at the cluster of demo_cluster.demo(). sell() opens the sale `spring`."""
import base64
import hmac
import json
import pathlib
import time

from clients.webhooks import sign
from demo_cluster import DEMO, ENVIRONMENT, ctl
from processes import wait

PRICES = {"shirt": 1000, "cap": 300, "sticker": 0}


def http(method, path, body=None, key=None, status=200):
    """Returns the JSON of an administrator's request. Reads are strong."""
    if method == "GET":
        path += ("&" if "?" in path else "?") + "consistency=strong"
    return DEMO.expect(status, method, path, body, who="admin", key=key, listener="admin").json


def user_token(user):
    def encode(data):
        return base64.urlsafe_b64encode(data).rstrip(b"=").decode()

    secret = pathlib.Path(ENVIRONMENT["HOLDFAST_USER_TOKEN_SECRET_FILE"]).read_bytes().split()[0]
    parts = {"alg": "HS256", "typ": "JWT"}, {"sub": user, "exp": int(time.time()) + 3600}
    signed = ".".join(encode(json.dumps(part).encode()) for part in parts)
    return signed + "." + encode(hmac.digest(secret, signed.encode(), "sha256"))


def open_sale(sale, *options):
    """A sale in euros that is open for an hour."""
    return ctl("sale", "put", sale, "--currency", "EUR", "--opens", "now", "--closes", "+1h", *options)


def sell():
    for sku in PRICES:
        ctl("sku", "put", sku)
        ctl("sku", "adjust", sku, "+10")
    open_sale("spring", *(f"--offer={sku}={price}" for sku, price in PRICES.items()))


def place(sale, user, quantity=1):
    return http("POST", "/v1/orders", {"sale_id": sale, "user_id": user, "lines": [{"sku": "shirt", "quantity": quantity}]},
                key="place-" + user, status=201)


def expired(order):
    wait("an unpaid order expires", lambda: http("GET", f"/v1/orders/{order}")["status"] == "expired", every_s=0.1)


def report(event, order, payment, amount=1000, type="payment.succeeded", **more):
    return report_body(event, {"type": type, "data": {
        "payment_id": payment, "amount": amount, "currency": "eur", **({"order_id": order} if order else {}), **more}})


def report_body(event, body):
    """A signed event. Every one is answered with 200."""
    secret = pathlib.Path(ENVIRONMENT["HOLDFAST_PAYMENT_SECRET_FILE"]).read_text().split()[0]
    body, now = json.dumps(body).encode(), str(int(time.time()))
    return DEMO.expect(200, "POST", "/v1/payments/events", body, headers={
        "Content-Type": "application/json", "webhook-id": event, "webhook-timestamp": now,
        "webhook-signature": sign(secret, event, now, body)}).json


def to_return():
    return {p["payment_id"]: p["reason"] for p in http("GET", "/v1/payments?state=to_return")["items"]}


def audit():
    """Everything is in PostgreSQL, and equal there."""
    wrong = [verdict for verdict in ctl("audit") if not verdict["ok"]]
    assert not wrong, wrong


def after_adoption(sequence, result, *queries):
    """A backup that ends at this event takes the database over, in a transaction that is rolled back.

    Returns `result`, an expression on the columns of holdfast.adopt, and then the rows of the queries."""
    return DEMO.sql(f"""BEGIN;
        SELECT {result} FROM holdfast.adopt((SELECT cluster_id FROM holdfast.cluster), gen_random_uuid(), {sequence},
            (SELECT max(log_index) FROM holdfast.events WHERE sequence <= {sequence}),
            array_fill(0::bigint, ARRAY[(SELECT shards FROM holdfast.cluster)]));
        {"; ".join(queries)}; ROLLBACK""").splitlines()
