"""Buyers of a shop's back end and their payment platform, who keep going while the cluster is lost and recovered."""
import collections
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import threading
import time
from typing import NamedTuple

from clients.times import unix_time
from clients.webhooks import sign
from installation.shop import ctl, expect
from processes import wait

SALE, SKU, PRICE = "drop", "runner-M", 12900
WAVE = 12  # orders around each event
BUYERS = 3
PATIENCE_S = 180
ANSWER_S = 10  # A lost host does not close its connections.
MARGIN_S = 600  # by which step 6 of the restore begins before the time in the summary


class Order(NamedTuple):
    id: str
    user: str
    time: float


class Payment(NamedTuple):
    id: str
    order: str
    time: float  # at which the platform received it
    options: str = ""  # of `order pay`


class Crowd:
    """Each request is retried, at the gateways in turn, until it gets an answer."""

    def __init__(self, shop, reader):
        self.shop, self.reader = shop, reader  # a test replaces the reader when it has new hosts
        self.payment_secret = reader.output("cat /etc/holdfast/payment.secret").strip()
        self.turns = itertools.count()
        self.users = itertools.count()
        self.tickets = threading.Semaphore(0)  # so that the stock lasts until the loss, however fast the machine is
        self.acknowledged, self.payments, self.paid = [], [], set()
        self.held = 0  # requests that were refused because of the hold
        self.received = 0  # units
        self.off_sale = set()  # the orders whose units were held back or written off
        self.excused = set()  # the orders that were listed as lost, or came after the time in a summary

    def receive(self, units):
        self.reader.output(f"holdfastctl sku adjust {SKU} +{units}")
        self.received += units

    def post(self, path, body, make_headers):
        def attempt():
            with contextlib.suppress(OSError, http.client.HTTPException):
                hosts, headers = self.reader.nodes, {"Content-Type": "application/json", **make_headers()}
                status, answer = self.shop.call(hosts[next(self.turns) % len(hosts)], "POST", path, body, headers, ANSWER_S)
                self.held += "ON_HOLD" in answer
                return status < 500 and (status, json.loads(answer))
        return wait(f"an answer to {body}", attempt, 3 * PATIENCE_S, 0.3)

    def place(self):
        """Returns None when the sale is sold out."""
        user = f"buyer-{next(self.users)}"
        body = json.dumps({"sale_id": SALE, "user_id": user, "lines": [{"sku": SKU, "quantity": 1}]})
        status, answer = self.post("/v1/orders", body, lambda: {"Idempotency-Key": f'"{user}"'})
        if status != 201:
            expect(answer["code"] == "SOLD_OUT", answer)
            return None
        self.acknowledged.append(Order(answer["order_id"], user, unix_time(answer["created_at"])))
        return answer["order_id"]

    def report(self, payment):
        def make_headers():
            now = str(int(time.time()))
            return {"webhook-id": payment.id, "webhook-timestamp": now,
                    "webhook-signature": sign(self.payment_secret, payment.id, now, body.encode())}
        body = json.dumps({"type": "payment.succeeded", "order_id": payment.order, "amount": PRICE, "currency": "EUR"})
        status, answer = self.post("/v1/payments/events", body, make_headers)
        expect(status == 200 and answer["outcome"] in ("paid", "unmatched"), answer)
        if answer["outcome"] == "paid":
            self.paid.add(payment.order)

    def buy_until_sold_out(self):
        """The platform reports each payment one order later, so that some are under way at every moment."""
        unreported = []
        while self.tickets.acquire(timeout=3 * PATIENCE_S) and (order := self.place()):
            unreported.append(Payment(f"ch_{order}", order, time.time()))
            self.payments.append(unreported[-1])
            if len(unreported) > 1:
                self.report(unreported.pop(0))
        for payment in unreported:
            self.report(payment)

    @contextlib.contextmanager
    def rush(self):
        """At its end, the crowd buys what is left."""
        self.tickets = threading.Semaphore(0)
        pool = concurrent.futures.ThreadPoolExecutor(BUYERS)
        self.buyers = [pool.submit(self.buy_until_sold_out) for _ in range(BUYERS)]
        yield
        for buyer in self.buyers:
            buyer.result()

    def wave(self):
        """Returns when WAVE / 2 more orders are acknowledged, so that the next event meets requests in flight."""
        target = len(self.acknowledged) + WAVE // 2
        self.tickets.release(WAVE)
        wait("orders", lambda: len(self.acknowledged) >= target or any(b.done() and b.result() for b in self.buyers), PATIENCE_S)

    def status(self, order):
        done = self.reader.nodes[0].run(f"holdfastctl order get {order} -o json 2>/dev/null")
        return json.loads(done.stdout).get("status") if done.returncode == 0 else None

    def settle(self, until, first_order=0, first_payment=0):
        """Steps 5 and 6 of backup-and-restore.md, with the time in the summary. Counts what it has met.

        It leaves out the commands that would change nothing here, and the refunds, which the checkout service reports itself.
        cluster/restore_losses.py runs all of them."""
        held, met = self.held, collections.Counter()
        wait("a buyer meets the hold", lambda: self.held > held, PATIENCE_S)
        losses = ctl(self.reader, "cluster resume --dry-run")
        self.reader.output("\n".join(row["command"] or ":" for row in losses))
        listed = {row["id"] for row in losses if (row["kind"], row["action"]) == ("order", "held_back")}
        self.off_sale |= listed
        self.excused |= listed | {order.id for order in self.acknowledged[first_order:] if order.time >= until}
        for payment in [payment for payment in self.payments[first_payment:] if payment.time >= until - MARGIN_S]:
            status = self.status(payment.order) or ("listed" if payment.order in listed else "unknown")
            met[status] += 1
            if status == "unknown":
                self.reader.output(f"holdfastctl sku write-off {SKU} 1")
                self.off_sale.add(payment.order)
            elif status == "pending_payment":
                self.reader.output(f"holdfastctl order pay {payment.order} --idempotency-key {payment.id} {payment.options}")
        return met

    def check(self):
        """Compares the sold-out cluster with what the buyers and the platform were told."""
        self.reader.output("holdfastctl audit --wait 120s")
        stored = {order["order_id"]: order for order in ctl(self.reader, f"order list --sale {SALE} --all")}
        expect(len(self.paid) <= self.received, f"{len(self.paid)} of {self.received} units are paid")
        expect(len({order.id for order in self.acknowledged}) == len(self.acknowledged), "an order ID was used twice")
        for order in self.acknowledged:
            expect(stored[order.id]["user_id"] == order.user if order.id in stored else order.id in self.excused,
                   f"{order} was acknowledged, but the cluster has {stored.get(order.id)}")
        unpaid = [order for order in stored.values() if order["status"] not in ("paid", "refunded")]
        expect(not unpaid, f"payments are missing: {unpaid}")
        expect(self.paid <= stored.keys() | self.off_sale, f"sold again: {self.paid - stored.keys() - self.off_sale}")
        expect(len(stored) + len(self.off_sale) == self.received,
               f"of {self.received} units, {len(stored)} are sold and {len(self.off_sale)} off sale")
        for order in stored:
            self.shop.wait_for_event("order.paid", order)
        events = [identifier for identifiers in self.shop.events.values() for identifier in set(identifiers)]
        expect(len(events) == len(set(events)), "an event ID was used twice")
