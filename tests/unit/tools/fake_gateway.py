#!/usr/bin/env python3
"""A stand-in for gateway and cluster, right or wrong as told: proves that holdfast-bench's checks can fail.

One process, one dictionary, no durability. It answers the routes that holdfast-bench uses, on one port
for both listeners. --fault NAME plants one fault:

    oversell        grants one unit more than there is
    undersell       says SOLD_OUT while one unit is left
    forget          acknowledges the third order, and every 17th after it, and keeps nothing of them
    phantom         keeps an order that nobody was told of
    twice           a retried key makes a second order
    charge          a late payment is kept: the order stays expired
    early           takes orders before the opening
    rights          gives out one right more than the limit
    flaky-twice     both: seen only by who retries
    flaky           no fault: every 7th request is dropped, after it took effect or before
    event-lost      one event never reaches the webhook
    event-invented  one reaches it that did not happen
    event-forged    one is signed with another secret
    event-late      an order's first event comes after its second
    no-unit         every 30th order is told that it is sold out while units are free
    no-opening      every 30th order is told that the sale is not open, long after the opening
    no-sale         every 30th order is told that the sale is paused
    draw-refuse     somebody may not enter
    draw-favour     the last in rank gets the first unit
    draw-forget     the sealed list lacks somebody who entered
    draw-change     the list that is shown is not the one that was sealed
    draw-again      who enters again gets another entry
    draw-keep       units that were not paid go to nobody
    copy-late       no fault: the second gateway knows a sale 500 ms after the first, and without work the time is as old
    copy-never      the second gateway belongs to another cluster
    same-key        no fault: a user's first try before the opening gets retry_same_key, and then another key is an error
    slow            no fault: orders are answered after 50 ms

Prints "listening PORT PORT", of two gateways, and serves until its standard input ends. It stands in for holdfastctl,
too, as far as webhooks go (fake_ctl.sh), and for the relay.
"""
import argparse
import asyncio
import base64
import datetime
import hashlib
import hmac
import http.client
import itertools
import json
import queue
import sys
import threading
import time
import urllib.parse

ALPHABET = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"
WRONG_REFUSALS = {"no-unit": "SOLD_OUT", "no-opening": "SALE_NOT_OPEN", "no-sale": "SALE_PAUSED"}


def order_id(n):
    value, text = n << 22, ""
    for _ in range(13):
        text, value = ALPHABET[value & 31] + text, value >> 5
    return text


def to_ms(text):
    return int(datetime.datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp() * 1000)


def to_text(ms):
    moment = datetime.datetime.fromtimestamp(ms / 1000, datetime.timezone.utc)
    return moment.strftime("%Y-%m-%dT%H:%M:%S.") + f"{ms % 1000:03d}Z"


class Webhook(threading.Thread):
    """Delivers events one after the other, as a relay would."""

    def __init__(self, url, fault):
        super().__init__(daemon=True)
        self.address, self.fault = urllib.parse.urlsplit(url).netloc, fault
        self.key = b"0123456789abcdef01234567"
        self.events, self.numbers = queue.SimpleQueue(), itertools.count(1)
        self.held = None  # the late one
        self.start()

    def tell(self, kind, subject):
        event = {**subject, "sequence": next(self.numbers)}
        if event["sequence"] == 11 and self.fault == "event-lost":
            return
        if event["sequence"] == 11 and self.fault == "event-invented":
            self.events.put(("order.cancelled", {**event, "sequence": 1000000}))
        if self.fault == "event-late" and kind == "order.placed" and self.held is None:
            self.held = kind, event
            return
        self.events.put((kind, event))
        if self.held and self.held[1].get("order") == event.get("order"):
            self.events.put(self.held)

    def run(self):
        connection = http.client.HTTPConnection(self.address)
        while True:
            kind, event = self.events.get()
            body = json.dumps(event).encode()
            now, key = str(int(time.time())), self.key
            if event["sequence"] == 11 and self.fault == "event-forged":
                key = key[::-1]
            signature = hmac.digest(key, f"event-{event['sequence']}.{now}.".encode() + body, "sha256")
            connection.request("POST", "/", body, {
                "webhook-id": f"event-{event['sequence']}", "webhook-timestamp": now, "ce-type": "holdfast." + kind,
                "ce-id": f"event-{event['sequence']}",
                "webhook-signature": "v1," + base64.b64encode(signature).decode()})
            connection.getresponse().read()


class Draw:
    """The entries of a sale by draw, and whose turn is next."""

    def __init__(self, sale, draws_ms, fault):
        self.sale, self.draws_ms, self.fault = sale, draws_ms, fault
        self.entries, self.value, self.turns = {}, None, []  # entries: by id, whose they are

    def enter(self, user):
        known = [entry for entry, owner in self.entries.items() if owner == user]
        if known and self.fault != "draw-again":
            return 200, {"entry_id": known[0]}
        entry = hashlib.sha256(f"{user} {len(self.entries)}".encode()).hexdigest()[:16]
        self.entries[entry] = user
        return 201, {"entry_id": entry}

    def sealed(self):
        return sorted(self.entries)[self.fault == "draw-forget":]

    def published(self):
        entries = self.sealed()[self.fault == "draw-change":]
        return 200, "".join(entry + "\n" for entry in entries)

    def show(self):
        answer = {"sale_id": self.sale, "state": "open"}
        if time.time() * 1000 >= self.draws_ms:
            seal = hashlib.sha256("".join(entry + "\n" for entry in self.sealed()).encode()).hexdigest()
            answer.update(state="sealed", seal=seal)
        if self.value:
            answer.update(state="done", value=self.value)
        return 200, answer

    def rank(self, value):
        self.value = value
        self.turns = sorted(self.sealed(), key=lambda entry: hashlib.sha256(
            f"{value}\n{self.sale}\n{entry}".encode()).digest()[:8])
        if self.fault == "draw-favour":
            self.turns.insert(0, self.turns.pop())
        return 200, {}


class Shop:
    def __init__(self, fault):
        self.fault = fault
        self.webhook = None
        self.skus, self.sales, self.orders, self.keys, self.payments = {}, {}, {}, {}, {}
        self.numbers, self.asked = itertools.count(1), itertools.count(1)
        self.kept_keys = {}  # by user: the key that must come next; None: it has come
        self.placed = 0
        self.written_s = 0

    def told_time(self):
        """Replicated time."""
        now = time.time()
        return to_text(int(1000 * (max(self.written_s, now - 0.5) if self.fault == "copy-late" else now)))

    def now(self):
        now = int(time.time() * 1000)
        for order in self.orders.values():
            if order["status"] == "pending_payment" and order["pay_by_ms"] <= now:
                self.move(order, "expired")
        for sale in self.sales.values():
            self.take_turns(sale, now)
        return now

    def take_turns(self, sale, now):
        draw, sku = sale["draw"], sale["offers"][0]["sku"]
        while draw and draw.turns and self.skus[sku]["available"] > 0:
            if self.fault == "draw-keep" and self.skus[sku]["sold"] > 0:
                return
            self.grant(sale, draw.entries[draw.turns.pop(0)], {"sku": sku, "quantity": 1}, now)

    def move(self, order, status):
        sku = self.skus[order["lines"][0]["sku"]]
        quantity = order["lines"][0]["quantity"]
        before = {"pending_payment": "reserved", "paid": "sold"}.get(order["status"])
        after = {"pending_payment": "reserved", "paid": "sold"}.get(status)
        sku[before or "available"] -= quantity
        sku[after or "available"] += quantity
        self.change(order, status)

    def change(self, order, status):
        order["status"] = status
        self.tell("order." + ("placed" if status == "pending_payment" else status),
                  {"order": order["order_id"], "sale": order["sale_id"]})

    def tell(self, kind, subject):
        if self.webhook:
            self.webhook.tell(kind, subject)

    def problem(self, status, code):
        return status, {"type": "/problems/" + code.lower().replace("_", "-"), "code": code}

    def once(self, key, body, do):
        """The stored answer under a key, or a new one."""
        if key in self.keys and not (self.fault.endswith("twice") and body.get("lines")):
            return (*self.keys[key], True)
        answer = do()
        self.keys[key] = answer
        return (*answer, False)

    def place(self, body):
        now = self.now()
        sale = self.sales.get(body["sale_id"])
        if sale is None:
            return self.problem(404, "NOT_FOUND")
        if now < sale["opens_ms"] and self.fault != "early":
            return self.problem(409, "SALE_NOT_OPEN")
        if self.fault in WRONG_REFUSALS and now > sale["opens_ms"] + 100 and next(self.asked) % 30 == 0:
            return self.problem(409, WRONG_REFUSALS[self.fault])
        if sale["eligibility_required"] and body["user_id"] not in sale["rights"]:
            return self.problem(403, "NOT_ELIGIBLE")
        live = [o for o in sale["orders"].get(body["user_id"], ()) if o["status"] in ("pending_payment", "paid")]
        if len(live) >= sale["orders_per_user_max"] and not self.fault.endswith("twice"):
            return self.problem(409, "ORDER_LIMIT_REACHED")
        line = body["lines"][0]
        sku = self.skus[line["sku"]]
        floor = {"oversell": -1, "undersell": 1}.get(self.fault, 0)
        if sku["available"] - line["quantity"] < floor:
            return self.problem(409, "SOLD_OUT")
        order = self.grant(sale, body["user_id"], line, now)
        if self.fault == "phantom" and self.placed == 5:
            self.place({**body, "user_id": next(u for u in sale["rights"] if u not in sale["orders"])})
        return 201, {k: order[k] for k in ("order_id", "status", "amount", "currency")}

    def grant(self, sale, user, line, now):
        sku = self.skus[line["sku"]]
        number = next(self.numbers)
        price = sale["prices"][line["sku"]]
        order = {"order_id": order_id(number), "sale_id": sale["id"], "user_id": user,
                 "status": "pending_payment", "amount": price * line["quantity"], "currency": sale["currency"],
                 "lines": [line], "pay_by_ms": now + sale["payment_timeout_ms"]}
        self.placed += 1
        if self.fault == "forget" and self.placed % 17 == 3:
            return order
        sku["available"] -= line["quantity"]
        sku["reserved"] += line["quantity"]
        self.orders[order["order_id"]] = order
        self.change(order, order["status"])
        sale["orders"].setdefault(user, []).append(order)
        return order

    def pay(self, body):
        self.now()
        order = self.orders.get(body["order_id"])
        if order is None:
            return self.problem(404, "NOT_FOUND")
        if order["status"] == "pending_payment":
            self.move(order, "paid")
        elif order["status"] == "expired" and self.fault != "charge":
            free = self.skus[order["lines"][0]["sku"]]["available"]
            if free >= order["lines"][0]["quantity"]:
                self.move(order, "paid")
            else:
                self.change(order, "refund_due")
        return 200, {"order_id": order["order_id"], "status": order["status"]}

    def show_sale(self, sale):
        now = self.now()
        orders = [o for mine in sale["orders"].values() for o in mine]
        count = lambda *statuses: sum(o["status"] in statuses for o in orders)
        return 200, {"id": sale["id"], "phase": "open" if now >= sale["opens_ms"] else "scheduled",
                     "opens_at": to_text(sale["opens_ms"]),
                     "eligibilities_granted": len(sale["rights"]), "orders_placed": len(orders),
                     "orders_paid": count("paid"), "orders_cancelled": 0,
                     "orders_expired": count("expired", "refund_due", "refunded"),
                     "offers": [{"sku": s, **self.skus[s]} for s in sale["prices"]]}

    def list_orders(self, query):
        self.now()
        found = sorted((o for o in self.orders.values() if o["sale_id"] == query["sale_id"]),
                       key=lambda o: o["order_id"])
        found = [o for o in found if o["order_id"] > query.get("cursor", "")]
        limit = int(query["limit"])
        page = {"items": found[:limit]}
        if len(found) > limit:
            page["next_cursor"] = found[limit - 1]["order_id"]
        return 200, page

    def is_unknown(self, path):
        """At the second gateway."""
        sale = self.sales.get(path.split("/")[3])
        wait_s = {"copy-late": 0.5, "copy-never": 1e9}.get(self.fault, 0)
        return sale and time.time() < sale["made_s"] + wait_s

    def insist_on_key(self, key, body):
        user = body["user_id"]
        if user not in self.kept_keys and self.now() < self.sales[body["sale_id"]]["opens_ms"]:
            self.kept_keys[user] = key
            status, problem = self.problem(409, "SALE_NOT_OPEN")
            return status, {**problem, "retry_same_key": True}
        wanted, self.kept_keys[user] = self.kept_keys.get(user), None
        return self.problem(409, "KEY_NOT_KEPT") if wanted not in (None, key) else None

    def answer(self, method, path, query, headers, body):
        """(status, body, replayed)"""
        parts = path.strip("/").split("/")[1:]
        key = headers.get("idempotency-key", "").strip('"')
        token = headers.get("authorization", "").split(".")
        if len(token) == 3:  # a user's
            body["user_id"] = json.loads(base64.urlsafe_b64decode(token[1] + "=="))["sub"]
        if method == "GET" and parts[0] == "orders" and len(parts) == 2:
            self.now()
            return 200, self.orders[parts[1]], False
        if method == "GET" and parts[0] == "orders":
            return (*self.list_orders(query), False)
        if method == "GET" and parts[2:] == ["draw"]:
            return (*self.sales[parts[1]]["draw"].show(), False)
        if method == "GET" and parts[2:]:
            return (*self.sales[parts[1]]["draw"].published(), False)
        if method == "GET":
            return (*self.show_sale(self.sales[parts[1]]), False)
        if parts == ["orders"] and self.fault == "same-key" and (refusal := self.insist_on_key(key, body)):
            return (*refusal, False)
        if parts[0] == "orders" and len(parts) == 1:
            return self.once(key, body, lambda: self.place(body))
        if parts[0] == "orders" and parts[2] == "refund":
            order = self.orders[parts[1]]
            if order["status"] == "refund_due":
                self.change(order, "refunded")
            return 200, order, False
        if parts[0] == "orders":
            self.move(self.orders[parts[1]], "cancelled")
            return 200, self.orders[parts[1]], False
        if parts[0] == "payments":
            return self.once("pay " + headers["webhook-id"], body, lambda: self.pay(body))
        if parts[0] == "webhooks":
            self.webhook = Webhook(body["url"], self.fault)
            return 201, {"secret": "whsec_" + base64.b64encode(self.webhook.key).decode()}, False
        if parts[0] == "skus" and method == "PUT":
            self.skus.setdefault(parts[1], {"available": 0, "reserved": 0, "sold": 0})
            return 201, {}, False
        if parts[0] == "skus":
            self.skus[parts[1]]["available"] += 0 if key in self.keys else body["delta"]
            self.keys[key] = 201, {}
            return 201, {}, False
        if parts[0] == "sales" and method == "PUT":
            draw = Draw(parts[1], to_ms(body["draws_at"]), self.fault) if "draws_at" in body else None
            self.sales[parts[1]] = {**body, "id": parts[1], "rights": set(), "orders": {}, "draw": draw,
                                    "made_s": time.time(), "opens_ms": to_ms(body["opens_at"]),
                                    "prices": {o["sku"]: o["unit_price"] for o in body["offers"]}}
            return 201, {}, False
        sale = self.sales[parts[1]]
        if parts[2] == "draw":
            return (*sale["draw"].rank(body["value"]), False)
        user = body["user_id"]
        if parts[2] == "entries" and self.fault == "draw-refuse" and user.endswith("-u77"):
            return (*self.problem(409, "LINE_CLOSED"), False)
        if parts[2] == "entries":
            return (*sale["draw"].enter(user), False)
        if user not in sale["rights"] and len(sale["rights"]) >= sale["eligibility_limit"] + (self.fault == "rights"):
            return (*self.problem(409, "ELIGIBILITY_EXHAUSTED"), False)
        if user not in sale["rights"]:
            self.tell("eligibility.granted", {"user": user, "sale": sale["id"]})
        sale["rights"].add(user)
        return 201, {"granted": True}, False


class Connection(asyncio.Protocol):
    requests = 0

    def __init__(self, shop, second=False):
        self.shop, self.second, self.bytes = shop, second, b""

    def connection_made(self, transport):
        self.transport = transport

    def data_received(self, data):
        self.bytes += data
        while b"\r\n\r\n" in self.bytes:
            head, _, rest = self.bytes.partition(b"\r\n\r\n")
            lines = head.decode().split("\r\n")
            headers = {name.lower(): value.strip() for name, _, value in (l.partition(":") for l in lines[1:])}
            size = int(headers.get("content-length", 0))
            if len(rest) < size:
                return
            self.bytes = rest[size:]
            self.serve(lines[0], headers, rest[:size])

    def serve(self, line, headers, body):
        method, target, _ = line.split(" ")
        path, _, query = target.partition("?")
        pairs = dict(p.split("=", 1) for p in query.split("&") if p)
        self.shop.written_s = self.shop.written_s if method == "GET" else time.time()
        Connection.requests += 1
        drop = self.shop.fault.startswith("flaky") and Connection.requests % 7 == 0 and method == "POST"
        if drop and Connection.requests % 2 == 0:
            self.transport.abort()
            return
        if self.second and path.startswith("/v1/sales/") and self.shop.is_unknown(path):
            status, answer, replayed = *self.shop.problem(404, "NOT_FOUND"), False
        else:
            status, answer, replayed = self.shop.answer(method, path, pairs, headers, json.loads(body) if body else {})
        if drop:
            self.transport.abort()
            return
        text = answer if isinstance(answer, str) else json.dumps(answer, separators=(",", ":"))
        text = text.encode()
        text = (f"HTTP/1.1 {status} X\r\nContent-Type: application/json\r\n"
                f"{'Idempotency-Replayed: true' if replayed else 'Holdfast-Time: ' + self.shop.told_time()}\r\n"
                f"Content-Length: {len(text)}\r\n\r\n").encode() + text
        if self.shop.fault == "slow" and path == "/v1/orders":
            asyncio.get_running_loop().call_later(0.05, self.transport.write, text)
        else:
            self.transport.write(text)


async def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--fault", default="")
    arguments = parser.parse_args()
    shop = Shop(arguments.fault)
    loop = asyncio.get_running_loop()
    servers = [await loop.create_server(lambda second=second: Connection(shop, second), "127.0.0.1", 0, backlog=1024)
               for second in (False, True)]
    print("listening", *(server.sockets[0].getsockname()[1] for server in servers), flush=True)
    await loop.run_in_executor(None, sys.stdin.read)
    for server in servers:
        server.close()


asyncio.run(main())
