"""One client of a cluster: a call of the history as an HTTP request, its answer as a return of the history.

Owns: connections, what an answer means (docs/reference/problems.md): 2xx ok; 4xx refused; 503 and 500: nothing happened;
504, a reset, silence: in doubt. Refuses: to decide whether to ask again (workload.py does).
Happy path: request(call) -> perform(request) -> Attempt. Not thread-safe: one Caller a client.
"""
from __future__ import annotations

import calendar
import http.client
import json
import re
import typing

from history import UNKNOWN_SKU
from http2_connection import Http2Connection

OK, REFUSED, NOTHING, DOUBT = "ok", "refused", "nothing", "doubt"
INDEX = "holdfast-log-index"


def time_ms(text):
    """RFC 3339 in UTC with milliseconds, as every answer has it."""
    found = re.fullmatch(r"(\d+)-(\d\d)-(\d\d)T(\d\d):(\d\d):(\d\d)\.(\d{3})Z", text)
    if not found:
        raise ValueError(f"no time: {text!r}")
    numbers = [int(g) for g in found.groups()]
    return calendar.timegm((*numbers[:6], 0, 0, 0)) * 1000 + numbers[6]


class Attempt:
    """What one attempt gave. kind: OK | REFUSED | NOTHING | DOUBT."""
    __slots__ = ("kind", "code", "http", "fields")

    def __init__(self, kind, code, status=0, fields=None):
        self.kind, self.code, self.http, self.fields = kind, code, status, fields or {}


class Request(typing.NamedTuple):
    method: str
    path: str
    body: bytes       # JSON; None: none
    who: str          # whose API key it has, or user:ID; an admin's goes to the admin listener. None: a signed payment event
    key: str          # Idempotency-Key; None: none. Of a payment event: its id
    etag: str | None = None  # for If-Match


# op -> who, method, path, and the call's fields (history.py lists them) that make the body; None: it has none.
ROUTES = {
    "place": ("backend", "POST", "/v1/orders", ("sale", "user", "lines", "extras")),
    "pay": (None, "POST", "/v1/payments/events", ("order", "amount", "currency", "extras")),
    "progress": (None, "POST", "/v1/payments/events", ("order", "payment")),
    "dispute": (None, "POST", "/v1/payments/events", ("order", "payment", "total", "as_of", "currency", "reason")),
    "extras": ("backend", "PATCH", "/v1/orders/{order}", ("extras",)),
    "exchange": ("admin", "POST", "/v1/orders/{order}/exchange", ("lines", "user", "waive", "restock", "shipped")),
    "cancel": ("backend", "POST", "/v1/orders/{order}/cancel", None),
    "refund": ("admin", "POST", "/v1/orders/{order}/refund", ("restock", "lines", "shipped", "amount")),
    "ship": ("admin", "POST", "/v1/orders/{order}/ship", ("lines",)),
    "grant": ("backend", "POST", "/v1/sales/{sale}/eligibilities", ("user",)),
    "revoke": ("backend", "DELETE", "/v1/sales/{sale}/eligibilities/{user}", None),
    "lease_acquire": ("backend", "POST", "/v1/leases", ("name", "owner", "ttl_ms")),
    "lease_renew": ("backend", "POST", "/v1/leases/{name}/renew", ("owner", "token", "ttl_ms")),
    "lease_release": ("backend", "DELETE", "/v1/leases/{name}?owner={owner}&fencing_token={token}", None),
    "adjust": ("admin", "POST", "/v1/skus/{sku}/adjustments", ("delta",)),
    "count": ("admin", "POST", "/v1/skus/{sku}/count", ("counted", "unshipped", "sold", "on_hand", "stock_version")),
    "write_off": ("admin", "POST", "/v1/skus/{sku}/write-off", ("units",)),
    "sku_put": ("admin", "PUT", "/v1/skus/{sku}", ("title", "parts")),
    "sale_put": ("admin", "PUT", "/v1/sales/{sale}", ()),
    "sale_pause": ("admin", "POST", "/v1/sales/{sale}/pause", None),
    "sale_resume": ("admin", "POST", "/v1/sales/{sale}/resume", None),
    "sale_close": ("admin", "POST", "/v1/sales/{sale}/close", None),
    "read_sku": ("backend", "GET", "/v1/skus/{sku}?consistency={consistency}", None),
    "read_order": ("backend", "GET", "/v1/orders/{order}?consistency={consistency}", None),
}
MEMBERS = {"sale": "sale_id", "user": "user_id", "order": "order_id", "token": "fencing_token",  # others have one name
           "payment": "payment_id", "total": "refunded_amount", "waive": "waive_difference"}
PAIRS = {"lines": ("sku", "quantity"), "parts": ("sku", "quantity"), "extras": ("label", "amount")}  # in a history: lists
EVENTS = {"pay": "payment.succeeded", "progress": "payment.pending", "dispute": "payment.refunded"}


def request(call):
    """The HTTP request of a call's fields."""
    op = call["op"]
    who, method, path, fields = ROUTES[op]
    if "buyer" in call:
        who = "user:" + call["buyer"]
    path = path.format(**call) + (f"&min_index={call['min_index']}" if call.get("min_index") else "")
    body = None if fields is None else {
        MEMBERS.get(name, name): [dict(zip(PAIRS[name], pair)) for pair in call[name]] if name in PAIRS else call[name]
        for name in fields if name in call}
    for line in body["lines"] if "prices" in call else ():
        line["unit_price"] = call["prices"].get(line["sku"], 0)
    if op == "sale_put":
        body = call["definition"]
    elif op in EVENTS:
        body["type"] = "payment.failed" if call.get("failed") else EVENTS[op]
    return Request(method, path, None if body is None else json.dumps(body, separators=(",", ":")).encode(), who,
                   call.get("key"), call.get("etag"))


def witness_sku(call, order_skus, body):
    """Whose stock Holdfast-Stock tells: the command's SKU, or that of the first line of its order; of an order
    that found a line sold out, that line's. An exchange tells that of its new lines, once it has looked at them."""
    if call["op"] in ("adjust", "count", "write_off"):
        return call["sku"]
    if call["op"] == "exchange" and body.get("code") == "ORDER_NOT_EXCHANGEABLE":
        return None  # it depends on the reason
    if call["op"] in ("place", "exchange") and body.get("code") != "PAYMENT_PENDING":
        if "lines" not in call:  # A hand-over omits refunded order lines, and its answer does not tell which remain.
            return None if "code" in body else UNKNOWN_SKU
        line = body.get("line") if body.get("code") == "SOLD_OUT" else None
        return call["lines"][line - 1 if line else 0][0]
    return order_skus.get(call.get("order"))


def payment_body(body, is_nothing):
    """What became of a payment, as other commands tell it. It is told with 200 in any case, so that platforms stop
    repeating the event; to the history a payment that paid no order is a refusal."""
    outcome, reason = body.get("outcome"), body.get("reason")
    if outcome == "ignored" and reason == "RETURNED":
        # Its order waited for a refund, and got it before the event was repeated.
        return {"status": "refund_due"}
    if outcome == "rejected" and reason == "AMOUNT_MISMATCH":
        return {"code": reason, "amount": body["order_amount"]}
    if outcome == "rejected" or (outcome, reason) == ("ignored", "ORDER_NOT_PAYABLE"):
        return {"code": reason, "order_status": body["status"]}
    if (outcome, reason) == ("ignored", "NO_PAYMENT") and is_nothing:
        return {"code": "ORDER_NOT_PAYABLE", "order_status": body["status"]}
    if outcome == "unmatched":
        return {"code": reason, "subject": "order"}
    return body


def fields_of(call, headers, body, order_skus):
    """What the answer says, in the words of a history. Raises KeyError or ValueError when it is not what
    docs/reference/http-api.md promises."""
    out, op = {}, call["op"]
    if op == "count" and "code" in body:
        return out  # The gateway may refuse it without a command, so it has no place in the log.
    if headers.get("idempotency-replayed") == "true":
        out["replayed"] = True
        out["reply_index"] = int(headers[INDEX])
        out["index"] = int(headers["holdfast-origin-index"])
    else:
        out["index"] = int(headers[INDEX])
    if "holdfast-stock" in headers:
        sku = witness_sku(call, order_skus, body)
        if sku is not None:
            out["stock"] = {sku: [int(n) for n in headers["holdfast-stock"].split("/")]}
    code = body.get("code")
    if code is not None:
        for name in ("line", "available", "limit", "subject", "order_status", "amount", "difference", "field",
                     "unassigned_amount"):
            if name in body:
                out[name] = body[name]
        if "expires_at" in body:
            out["expires_ms"] = time_ms(body["expires_at"])
        return out
    if op == "place":
        out.update(order=body["order_id"], amount=body["amount"], created_ms=time_ms(body["created_at"]),
                   pay_by_ms=time_ms(body["pay_by"]), state=body["status"])
    elif op in ("pay", "cancel"):
        out["state"] = body["status"]
    elif op in ("refund", "dispute"):
        out["state"] = body["status"]
        out.update({field: body[member] for field, member in (("refunded", "refunded_amount"), ("refunded_now", "refunded_now"))
                    if member in body})
    elif op == "extras":
        out.update(state=body["status"], amount=body["amount"])
    elif op == "progress":
        out.update(state=body["status"], pay_by_ms=time_ms(body["pay_by"]))
    elif op == "exchange":
        out.update(order=body["order_id"], amount=body["amount"], state=body["status"])
        out.update({"paid_with": body["paid_with"], "refunded_now": body["refunded_now"]} if "paid_with" in body else
                   {"pay_by_ms": time_ms(body["pay_by"])})
    elif op in ("lease_acquire", "lease_renew"):
        out.update(token=body["fencing_token"], expires_ms=time_ms(body["expires_at"]))
    elif op == "read_sku":
        out["stock"] = {body["id"]: [body["available"], body["reserved"], body["sold"]]}
        out["received"] = body["received"]
        if call.get("with_etag"):
            out["etag"] = headers["etag"]
        if call.get("with_shelf"):
            out.update({name: body[name] for name in ("missing", "shipped", "on_hand", "stock_version") if name in body})
    elif op == "count":
        out["change"] = body["change"]
    elif op == "read_order":
        out.update(state=body["status"], version=body["version"], changed_index=body["changed_index"])
    elif op in ("sku_put", "sale_put"):
        out["version"] = body.get("version", 1)
    return out


class Caller:
    """cluster: see workload.py. order_skus: order id -> SKU of its first line, shared by all callers."""

    def __init__(self, cluster, order_skus, number=0, timeout_s=6.0):
        """number: which of several gateways it begins with. timeout_s: of one attempt."""
        self.cluster, self.order_skus, self.gateway, self.timeout_s = cluster, order_skus, number, timeout_s
        self.connections = {}

    def ports(self):
        """Of the gateway in turn: {"public": …, "admin": …}."""
        gateways = getattr(self.cluster, "gateways", None)
        return gateways[self.gateway % len(gateways)].ports if gateways else self.cluster.stage.ports

    def close(self):
        """Ends the connections; the next are to the next gateway, if there are several."""
        self.gateway += 1
        for connection in self.connections.values():
            connection.close()
        self.connections = {}

    def _connection(self, listener):
        """Open. OSError: it cannot be made."""
        port = self.ports()[listener]
        connection = self.connections.get(port)
        if connection is None or connection.sock is None:
            tls = self.cluster.stage.tls
            connection = self.connections[port] = \
                Http2Connection(port, self.cluster.stage, self.timeout_s) if tls and "--http2" in self.cluster.stage.options else \
                http.client.HTTPSConnection("127.0.0.1", port, timeout=self.timeout_s, context=tls) if tls else \
                http.client.HTTPConnection("127.0.0.1", port, timeout=self.timeout_s)
            connection.connect()
        return connection

    def _headers(self, r):
        stage = self.cluster.stage
        headers = {"Content-Type": "application/json"} if r.body is not None else {}
        if r.who is None:
            return {**headers, **stage.signature(r.key, r.body)}
        headers.update(stage.authorization(r.who))
        if r.key is not None:
            headers["Idempotency-Key"] = f'"{r.key}"'
        if r.etag is not None:
            headers["If-Match"] = r.etag
        if r.method == "PUT":
            headers["If-None-Match"] = "*"  # what we put, we create
        return headers

    def perform(self, call, r):
        """One attempt. Never raises for what a network or a server may do."""
        try:
            connection = self._connection("admin" if r.who == "admin" else "public")
        except OSError as e:
            self.close()
            return Attempt(NOTHING, f"no connection: {type(e).__name__}")
        try:
            if isinstance(connection, Http2Connection):
                return self.judge(call, *connection.ask(r.method, r.path, r.body, self._headers(r)))
            connection.request(r.method, r.path, r.body, self._headers(r))
            answer = connection.getresponse()
            data = answer.read()
        except (OSError, http.client.HTTPException) as e:
            self.close()
            return Attempt(DOUBT, type(e).__name__)
        headers = {k.lower(): v for k, v in answer.getheaders()}
        return self.judge(call, answer.status, headers, data)

    def judge(self, call, status, headers, data):
        try:
            body = json.loads(data) if data else {}
            code = body.get("code", "OK" if status < 300 else f"HTTP_{status}")
            if status == 504:
                return Attempt(DOUBT, code, status)
            if status >= 500 or status == 408:
                return Attempt(NOTHING, code, status)
            if call["op"] in EVENTS and status == 200:
                body = payment_body(body, call.get("amount") == 0)
                code = body.get("code", "OK")
            fields = fields_of(call, headers, body, self.order_skus)
        except (KeyError, ValueError, AttributeError, TypeError) as e:
            # An answer that cannot be read says nothing about what happened.
            return Attempt(DOUBT, f"unreadable answer: HTTP {status}: {e!r}", status)
        if call["op"] == "grant" and status == 200:
            fields["existed"] = True
        return Attempt(OK if status < 300 and code == "OK" else REFUSED, code, status, fields)
