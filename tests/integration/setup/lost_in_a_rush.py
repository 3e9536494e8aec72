#!/usr/bin/env python3
"""holdfast loses its data in a rush, four times, while the checkout service keeps running: lost_in_a_rush.py BUILD|PACKAGE.deb

Each time, the steps of docs/operations/backup-and-restore.md bring it back, and the crowd buys what is left. The verdict compares
the cluster with what the buyers and the payment platforms were told. The host is that of first_drop.py; its configuration and
the checkout service's database survive.
"""
import json
import sys
import time
from typing import NamedTuple

import harness  # noqa: F401
from built_package import run_with_package
from clients.times import unix_time
from first_drop import HEALTH, Shopkeeper, pack
from installation.crowd import PATIENCE_S, PRICE, SALE, SKU, Crowd, Order, Payment
from installation.disaster import BACKUP, wait_for_backup
from installation.shop import ADDRESS, Shop, ctl, expect
from page_reader import DOMAIN
from processes import wait

UNITS = 90  # are added for each loss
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


class Drill:
    def __init__(self, keeper):
        shop = Shop(keeper.output("cat /etc/holdfast/shop.key").strip(), DOMAIN, keeper.output("cat root.pem"))
        shop.secret = ctl(keeper, f"webhook add crowd http://{ADDRESS}/events --type order")["secret"]
        self.keeper, self.crowd = keeper, Crowd(shop, keeper)
        self.customers = {}  # the orders of the checkout service's buyers, by mail address

    def await_status(self, email, status):
        wait(f"{email}'s order is {status}", lambda: self.crowd.status(self.customers[email]) == status, PATIENCE_S, 0.3)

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
        """Steps 2, 5 and 6. Returns the time in the summary, and counts what step 6 has met."""
        summary = json.loads(self.keeper.output(f"holdfastctl recover {BACKUP} --yes -o json 2>log || {{ cat log; false; }}"))
        expect(summary["state"] == "on_hold", summary)
        until = unix_time(summary["time"])
        return until, self.crowd.settle(until, first_order, first_payment)

    def run(self, case):
        people = [f"{name}-{case.name}@buyer.example" for name in ("disputing", "slow", "debited", "patient", "late")]
        disputing, slow, debited, patient, late = people
        first_order, first_payment = len(self.crowd.acknowledged), len(self.crowd.payments)
        self.crowd.receive(UNITS)
        with self.crowd.rush():
            self.lose(case, *people)
            until, met = self.recover(first_order, first_payment)
            self.pay(patient)
            self.keeper.output("holdfastctl cluster resume --yes; holdfastctl audit --wait 120s")
            self.keeper.ask(f"resend {int(until)}")
            self.keeper.ask(f"collect {debited}")
            self.crowd.paid.add(self.customers[debited])
        print(f"{case.name}: step 6 met {dict(met)}", flush=True)
        expect(met["unknown"] and (met["listed"] or case.name != "backup-first"), "the case has not happened")
        for email in slow, debited, patient:
            self.await_status(email, "paid")
        self.await_status(disputing, "refunded")
        wait("the staff's mail about the lost order", lambda: any(
            self.customers[late] in mail["text"] for mail in self.keeper.ask("mails staff@shop.example")), PATIENCE_S, 0.3)
        self.check()

    def check(self):
        self.keeper.wait_until_idle()
        self.crowd.check()
        expect(self.keeper.ask("refunds") == [], "the checkout service has refunded a payment")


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
