#!/usr/bin/env python3
"""holdfast loses its data in a rush, four times, while the checkout service keeps running: lost_in_a_rush.py BUILD|PACKAGE.deb

Each time, the steps of docs/operations/backup-and-restore.md bring it back, and the crowd buys what is left. The verdict compares
the cluster with what the buyers and the payment platforms were told. The host is that of first_drop.py; its configuration and
the checkout service's database survive.
"""
import collections
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import sys
import threading
import time
from typing import NamedTuple

import harness  # noqa: F401
from built_package import run_with_package
from clients.times import unix_time
from clients.webhooks import sign
from first_drop import HEALTH, Shopkeeper, pack
from installation.disaster import BACKUP, ctl, wait_for_backup
from installation.shop import ADDRESS, Shop, expect
from page_reader import DOMAIN
from processes import wait

SALE, SKU, PRICE = "drop", "runner-M", 12900
UNITS = 90  # are added for each loss
WAVE = 12  # orders of the crowd around each event
BUYERS = 3
PATIENCE_S = 180
MARGIN_S = 600  # by which step 4 begins before the time in the summary
OWN_BACKUP = f"{BACKUP}/$(sed -n 's/^cluster-id = //p' /etc/holdfast/node.ini)"
PSQL = "runuser -u postgres -- psql -Xq -v ON_ERROR_STOP=1"
# The checkout service has its database on the same server, so only that of holdfast stops.
STOP = {"backup": "systemctl stop holdfast-backup",
        "postgres": f"""{PSQL} -c 'ALTER DATABASE holdfast ALLOW_CONNECTIONS false' \\
            -c "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'holdfast'" """}
START_POSTGRES = f"{PSQL} -c 'ALTER DATABASE holdfast ALLOW_CONNECTIONS true'"
LOSE_POSTGRES = f"{PSQL} -c 'DROP DATABASE holdfast WITH (FORCE)'"
LOSE_NODE = """
    for unit in holdfastd holdfast-{gateway,admin,relay,backup}; do
        systemctl kill --signal KILL $unit || true
        systemctl stop $unit
    done
    rm -r /var/lib/holdfast"""


class Case(NamedTuple):
    name: str
    first: tuple[str, ...]  # what stops early
    second: tuple[str, ...]  # and what stops after that
    postgres: str = START_POSTGRES


CASES = (Case("together", ("backup", "postgres"), ()), Case("backup-first", ("backup",), ("postgres",)),
         Case("postgres-first", ("postgres",), ("backup",)), Case("database-lost", (), ("backup",), LOSE_POSTGRES))


class Order(NamedTuple):
    id: str
    user: str
    time: float


class Payment(NamedTuple):
    id: str
    order: str
    time: float  # at which the platform received it
    options: str = ""  # of `order pay`


class Crowd(Shop):
    """Buyers of a shop's backend, and their payment platform. Both retry until they get an answer."""

    def __init__(self, keeper):
        super().__init__(keeper.output("cat /etc/holdfast/shop.key").strip(), DOMAIN, keeper.output("cat root.pem"))
        self.host, self.payment_secret = keeper.host, keeper.output("cat /etc/holdfast/payment.secret").strip()
        self.secret = ctl(keeper, f"webhook add crowd http://{ADDRESS}/events --type order")["secret"]
        self.users = itertools.count()
        self.tickets = threading.Semaphore(0)  # so that the stock lasts until the loss, however fast the machine is
        self.acknowledged, self.payments, self.paid = [], [], set()
        self.held = 0  # requests that were refused because of the hold

    def post(self, path, body, make_headers):
        def attempt():
            with contextlib.suppress(OSError, http.client.HTTPException):
                status, answer = self.call(self.host, "POST", path, body, {"Content-Type": "application/json", **make_headers()})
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


class Drill:
    def __init__(self, keeper):
        self.keeper, self.crowd = keeper, Crowd(keeper)
        self.received = 0
        self.off_sale = set()  # the orders whose units were held back or written off
        self.excused = set()  # the orders that were listed as lost, or came after the time in a summary
        self.customers = {}  # the orders of the checkout service's buyers, by mail address

    def status(self, order):
        done = self.keeper.host.run(f"holdfastctl order get {order} -o json 2>/dev/null")
        return json.loads(done.stdout).get("status") if done.returncode == 0 else None

    def await_status(self, email, status):
        wait(f"{email}'s order is {status}", lambda: self.status(self.customers[email]) == status, PATIENCE_S, 0.3)

    def order(self, email):
        self.customers[email] = self.keeper.ask(f"order {SALE} {email}")
        order = ctl(self.keeper, f"order get {self.customers[email]}")
        self.crowd.acknowledged.append(Order(self.customers[email], order["user_id"], unix_time(order["created_at"])))

    def pay(self, email):
        payment = Payment(self.keeper.ask(f"pay {email}"), self.customers[email], time.time(), "--extra Delivery=490")
        self.crowd.payments.append(payment)
        self.crowd.paid.add(payment.order)

    def stop(self, *parts):
        self.crowd.wave()
        for part in parts:
            self.keeper.output(STOP[part])
        self.crowd.wave()

    def lose(self, case, disputing, slow, debited, patient, late):
        """The buyers of the checkout service are named after what they do."""
        for email in disputing, slow, debited, patient:
            self.order(email)
        self.pay(disputing)
        self.await_status(disputing, "paid")
        self.keeper.output("holdfastctl audit --wait 120s")
        self.keeper.wait_for(f"ls {OWN_BACKUP}/*.dump")
        wait_for_backup(self.keeper, OWN_BACKUP)
        self.keeper.output("rm /tmp/probe")
        self.stop(*case.first)
        self.pay(slow)
        self.keeper.ask(f"pay {debited} sepa_debit")
        self.keeper.ask(f"dispute {disputing}")
        self.await_status(slow, "paid")
        self.await_status(disputing, "refunded")
        if "postgres" not in case.first:
            self.keeper.output("holdfastctl audit --wait 120s")  # PostgreSQL now has these changes.
        self.stop(*case.second)
        self.order(late)
        self.pay(late)
        self.await_status(late, "paid")
        self.crowd.wave()
        self.keeper.output(LOSE_NODE)
        self.keeper.output(case.postgres)
        self.crowd.tickets.release(2 * UNITS)

    def recover(self, first_order, first_payment):
        """Steps 2 and 4. Returns the time in the summary, and counts what step 4 has met."""
        held = self.crowd.held
        summary = json.loads(self.keeper.output(f"holdfastctl recover {BACKUP} --yes -o json 2>log || {{ cat log; false; }}"))
        expect(summary["state"] == "on_hold", summary)
        wait("a buyer meets the hold", lambda: self.crowd.held > held, PATIENCE_S)
        until, met = unix_time(summary["time"]), collections.Counter()
        losses = ctl(self.keeper, "cluster resume --dry-run")
        self.keeper.output("\n".join(row["command"] or ":" for row in losses))
        listed = {row["id"] for row in losses if (row["kind"], row["action"]) == ("order", "held_back")}
        self.off_sale |= listed
        self.excused |= listed | {order.id for order in self.crowd.acknowledged[first_order:] if order.time >= until}
        for payment in [payment for payment in self.crowd.payments[first_payment:] if payment.time >= until - MARGIN_S]:
            status = self.status(payment.order) or ("listed" if payment.order in listed else "unknown")
            met[status] += 1
            if status == "unknown":
                self.keeper.output(f"holdfastctl sku write-off {SKU} 1")
                self.off_sale.add(payment.order)
            elif status == "pending_payment":
                self.keeper.output(f"holdfastctl order pay {payment.order} --idempotency-key {payment.id} {payment.options}")
        return until, met

    def run(self, case):
        people = [f"{name}-{case.name}@buyer.example" for name in ("disputing", "slow", "debited", "patient", "late")]
        disputing, slow, debited, patient, late = people
        first_order, first_payment = len(self.crowd.acknowledged), len(self.crowd.payments)
        self.keeper.output(f"holdfastctl sku adjust {SKU} +{UNITS}")
        self.received += UNITS
        with self.crowd.rush():
            self.lose(case, *people)
            until, met = self.recover(first_order, first_payment)
            self.pay(patient)
            self.keeper.output("holdfastctl cluster resume --yes; holdfastctl audit --wait 120s")
            self.keeper.ask(f"resend {int(until)}")
            self.keeper.ask(f"collect {debited}")
            self.crowd.paid.add(self.customers[debited])
        print(f"{case.name}: step 4 met {dict(met)}", flush=True)
        expect(met["unknown"] and (met["listed"] or case.name != "backup-first"), "the case has not happened")
        for email in slow, debited, patient:
            self.await_status(email, "paid")
        self.await_status(disputing, "refunded")
        wait("the staff's mail about the lost order", lambda: any(
            self.customers[late] in mail["text"] for mail in self.keeper.ask("mails staff@shop.example")), PATIENCE_S, 0.3)
        self.check()

    def check(self):
        crowd = self.crowd
        self.keeper.wait_until_idle()
        self.keeper.output("holdfastctl audit --wait 120s")
        stored = {order["order_id"]: order for order in ctl(self.keeper, f"order list --sale {SALE} --all")}
        expect(len(crowd.paid) <= self.received, f"{len(crowd.paid)} of {self.received} units are paid")
        expect(len({order.id for order in crowd.acknowledged}) == len(crowd.acknowledged), "an order ID was used twice")
        for order in crowd.acknowledged:
            expect(stored[order.id]["user_id"] == order.user if order.id in stored else order.id in self.excused,
                   f"{order} was acknowledged, but the cluster has {stored.get(order.id)}")
        unpaid = [order for order in stored.values() if order["status"] not in ("paid", "refunded")]
        expect(not unpaid, f"payments are missing: {unpaid}")
        expect(crowd.paid <= stored.keys() | self.off_sale, f"sold again: {crowd.paid - stored.keys() - self.off_sale}")
        expect(len(stored) + len(self.off_sale) == self.received,
               f"of {self.received} units, {len(stored)} are sold and {len(self.off_sale)} off sale")
        expect(self.keeper.ask("refunds") == [], "the checkout service has refunded a payment")
        for order in stored:
            crowd.wait_for_event("order.paid", order)
        events = [identifier for identifiers in crowd.events.values() for identifier in set(identifiers)]
        expect(len(events) == len(set(events)), "an event ID was used twice")


def test(folder, package):
    keeper = Shopkeeper(folder, package)
    keeper.carry_out("2. Install")
    keeper.connect_stripe("live")
    keeper.carry_out("4. Set up mail and delivery")
    keeper.output(f"""holdfastctl sku put {SKU}
        holdfastctl sale put {SALE} --currency EUR --opens now --closes +24h --offer {SKU}={PRICE} --payment-timeout 2h \\
            --pending-payment-timeout 3d""")
    keeper.wait_for(HEALTH)
    invocation = "systemctl show --value -p InvocationID holdfast-checkout"
    before, drill = keeper.output(invocation), Drill(keeper)
    try:
        for case in CASES:
            drill.run(case)
    except Exception:
        print(keeper.host.journal("--unit=holdfast-checkout", "--lines=40", "--output=cat"))
        raise
    expect(keeper.output(invocation) == before, "the checkout service was restarted")


if __name__ == "__main__":
    sys.exit(run_with_package(test, pack))
