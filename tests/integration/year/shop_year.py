#!/usr/bin/env python3
"""A year of a catalogue shop on three nodes with PostgreSQL. README.md describes what happens, and what is checked."""
import argparse
import contextlib
import math
import random
import signal
import sys
import time
from collections.abc import Iterator

import harness  # noqa: F401
from clients.metrics import metrics
from clusters.persisting import wait_persisted
from clusters.restorable_shop import Shop
from shop_year import memory
from shop_year.buyers import DROP_UNITS, Buyers
from shop_year.callers import Callers
from shop_year.model import Model, Order, Units
from shop_year.restore import Restore
from shop_year.warehouse import Warehouse
from skips import require_postgres

DAYS_MIN, SKUS_MIN = 28, 1000
CARTS = 150  # A day.
RETENTION_DAYS, PAYMENT_DAYS, LOST_DAYS = 5, 2, 2
INTERRUPTED = ("carts", "shipments", "refunds", "counts")
EXPECTED = {
    "confirmed cart", "released cart", "abandoned cart", "refused cart", "backorder", "kit", "confirmed order of a drop",
    "refused order of a drop", "drop below the floor", "final shipment", "partial shipment", "unit that waits for a delivery",
    "refused second shipment", "refund", "return", "damaged return", "exchange before shipping", "exchange after shipping",
    "breakage", "theft", "current count", "outdated count", "count that finds a theft", "count that makes units missing",
    "import that finds a theft", "outdated row of an import", "lost order", "lost shipment", "lost refund", "lost exchange",
    "lost stock_change", *(f"leader killed during {work}" for work in INTERRUPTED)}


class Year:
    def __init__(self, stack: contextlib.ExitStack, options: argparse.Namespace) -> None:
        self.days, self.day_s, self.day = options.days, options.day, 0
        self.retention_s = RETENTION_DAYS * self.day_s
        self.chance = random.Random(options.seed)
        # The ring of events and the log are short, so that they reach their final size during the warm-up.
        self.shop = Shop(stack, "--idempotency-retention", f"{1000 * self.retention_s:.0f}ms", "--skus-max", "200000",
                         "--orders-max", "20000", "--users-max", "20000", "--eligibilities-max", "20000",
                         "--idempotency-max", "400000", "--events-max", "10000", "--checkpoint-entries", "1024",
                         "--trailing-entries", "512", nodes=3)
        self.shop.ctl("sale", "put", "shop", "--payment-timeout", f"{1000 * PAYMENT_DAYS * self.day_s:.0f}ms")
        self.model = Model(options.skus, self.chance)
        self.callers = Callers(self.shop, self.retention_s)
        self.buyers = Buyers(self.model, self.callers, self.chance)
        self.warehouse = Warehouse(self.model, self.callers, self.chance)
        self.warehouse.load_stock()
        self.fatal_work: str | None = None  # What the leader dies in today.
        self.parcels = self.recalls = 0

    def run(self) -> None:
        """Each quarter has a drop and a full count. The restore comes early enough for a warm-up in the first half."""
        quarter, restore_day = self.days // 4, 3 * self.days // 8
        kill_days = range(3, self.days, min(15, quarter - 1))
        for self.day in range(self.days):
            ends_s = time.monotonic() + self.day_s
            if self.day == restore_day - LOST_DAYS:
                restore = Restore(self.shop, self.model, self.warehouse)
            elif self.day == restore_day:
                restore.run()
            self.fatal_work = INTERRUPTED[kill_days.index(self.day) % len(INTERRUPTED)] if self.day in kill_days else None
            self._work(has_drop=self.day % quarter == quarter - 2)
            self._count_at_night(is_full=self.day % quarter == quarter - 1)
            time.sleep(max(0, ends_s - time.monotonic()))
            if self.day + 1 == 2 * quarter:
                self._rest()
                warm_mib = memory.read_mib(self.shop.cluster)
            if (self.day + 1) % min(30, quarter) == 0:
                sizes = memory.read_mib(self.shop.cluster)
                print(f"day {self.day + 1}: {len(self.model.orders)} paid orders; memory in MiB: {sizes}", flush=True)
        self._rest()
        memory.check_growth(warm_mib, memory.read_mib(self.shop.cluster))

    def _schedule(self, orders: list[Order]) -> None:
        """Most orders ship after they have left memory."""
        for order in orders:
            delay = self.chance.randint(1, 2) if self.chance.random() < 0.15 else RETENTION_DAYS + self.chance.randint(1, 4)
            self.warehouse.due[self.day + delay].append(order)

    def _work(self, has_drop: bool) -> None:
        self.warehouse.receive_deliveries()
        if has_drop:
            skus = self.buyers.choose_drop_skus()
            self.warehouse.receive(Units(dict.fromkeys(skus, 2 * DROP_UNITS)))
            self._schedule(self.buyers.run_drop(f"drop-{self.day}", skus, CARTS))
        with self._maybe_kill_leader("carts"):
            self._schedule(self.buyers.buy(CARTS))
        with self._maybe_kill_leader("shipments"):
            self._ship()
        self.warehouse.ship_again(self.chance.sample(self.model.orders, 5))
        with self._maybe_kill_leader("refunds"):
            self.buyers.refund(20)
        exchanged, sent_back = self.buyers.exchange(12)
        self._schedule(exchanged)
        self.warehouse.receive(sent_back)
        self.warehouse.lose(10)

    def _ship(self) -> None:
        before = self._read_recalls()
        parcels = self.warehouse.ship(self.warehouse.due.pop(self.day, []), self.day)
        if self.fatal_work != "shipments":
            self.parcels += len(parcels)
            self.recalls += self._read_recalls() - before

    def _read_recalls(self) -> int:
        return sum(int(metrics(node).get('holdfast_recalls_total{outcome="recalled"}', 0))
                   for node in self.shop.cluster.nodes if node.running())

    def _night_shift(self) -> None:
        """Buyers do not spoil a count, but parcels and deliveries do."""
        self._schedule(self.buyers.buy(CARTS // 10))
        self.warehouse.ship(self.warehouse.due[self.day + 1][:5], self.day)
        self.warehouse.receive(Units(self.chance.sample(self.model.popular, 1)))

    def _count_at_night(self, is_full: bool) -> None:
        """The slices cover all SKUs in a year."""
        if is_full:
            self.warehouse.import_count(self._night_shift)
        size = math.ceil(len(self.model.skus) / 365)
        skus = sorted({*self.model.moved, *self.model.skus[self.day * size:(self.day + 1) * size]})
        with contextlib.ExitStack() as stack:
            def before_reporting() -> None:
                self._night_shift()
                stack.enter_context(self._maybe_kill_leader("counts"))
            self.warehouse.count(skus, before_reporting)

    @contextlib.contextmanager
    def _maybe_kill_leader(self, work: str) -> Iterator[None]:
        """Kills the leader while the next requests are in flight. Node 1 is spared, because a restart would hide a leak."""
        if work != self.fatal_work:
            yield
            return
        victim = self.shop.cluster.node(self.chance.choice((2, 3)))
        self._make_leader(victim.id)
        self.callers.interruption = victim.kill
        yield
        assert not victim.running(), f"no requests for {work}"
        self.model.happened[f"leader killed during {work}"] += 1
        victim.start()
        self.shop.cluster.wait_ready()
        self._make_leader(1)

    def _make_leader(self, number: int) -> None:
        cluster = self.shop.cluster

        def leads() -> bool:
            cluster.ctl("member", "move-leader", number, "--yes", status=None)
            return cluster.leader() is cluster.node(number)
        cluster.wait(f"node {number} leads", leads)

    def _rest(self) -> None:
        """The shop closes until its memory is empty. PostgreSQL then has every order, with the units that the model has."""
        shop = self.shop
        memory.check_records_leave(shop.cluster, self.retention_s)
        wait_persisted(shop.cluster)
        stored = set(shop.server.sql("""SELECT holdfast.order_id_text(o.id), sku, quantity - refunded - shipped, shipped
                                        FROM holdfast.orders o JOIN holdfast.order_lines l ON l.order_id = o.id
                                        WHERE status = 'paid' AND quantity > refunded""", shop.url).splitlines())
        expected = {f"{order.id}|{sku}|{order.unshipped[sku]}|{order.shipped[sku]}"
                    for order in self.model.orders for sku in order.unshipped + order.shipped}
        assert stored == expected, f"only in PostgreSQL: {list(stored - expected)[:9]}, missing: {list(expected - stored)[:9]}"
        listed = {order["order_id"] for order in shop.ctl("order", "list", "--unshipped", "--all")}
        wrong = listed ^ {order.id for order in self.model.orders if order.unshipped}
        assert not wrong, f"wrong in the list of unshipped orders: {wrong}"
        self.warehouse.check_books(self.model.skus)
        shop.audit()
        shop.cluster.check_digests()

    def close(self) -> None:
        happened = +self.model.happened
        print(", ".join(f"{kind}: {count}" for kind, count in sorted(happened.items())))
        print(f"{self.days} days, {len(self.model.skus)} SKUs; {self.recalls} of {self.parcels} parcels for orders in PostgreSQL")
        assert EXPECTED <= set(happened), f"never happened: {EXPECTED - set(happened)}"
        assert self.recalls > self.parcels / 2, "most orders shipped while they were in memory"
        complaints = [line for process in self.shop.cluster.processes for line in process.complaints()]
        assert not complaints, complaints


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", help="the build directory; it must be the first argument")
    parser.add_argument("--days", type=int, default=365, help=f"at least {DAYS_MIN}")
    parser.add_argument("--skus", type=int, default=100000, help=f"at least {SKUS_MIN}")
    parser.add_argument("--day", type=float, default=1.5, metavar="SECONDS",
                        help=f"the shortest day; the retention is {RETENTION_DAYS} days, and must outlast an election")
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    if options.days < DAYS_MIN or options.skus < SKUS_MIN:
        parser.error(f"a run needs at least {DAYS_MIN} days and {SKUS_MIN} SKUs")
    return options


def main() -> None:
    options = parse_options()
    require_postgres()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))
    with contextlib.ExitStack() as stack:
        year = Year(stack, options)
        year.run()
        year.close()


if __name__ == "__main__":
    main()
