#!/usr/bin/env python3
"""A year of weekly drops on a host with 2 GB. README.md describes what happens, and what is checked.

It needs root for a network namespace, because setup uses fixed ports.
"""
import argparse
import contextlib
import pathlib
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Iterator

import harness  # noqa: F401
import own_network
from clients.webhooks import WebhookServer
from drop_year.aftercare import Aftercare
from drop_year.books import Books
from drop_year.callers import Callers, Mailbox
from drop_year.chores import Chores
from drop_year.clocks import DAY_S, WEEK_S, Clock, RealClock, ShiftedClock, enter_shifted_time
from drop_year.comparison import YEAR_WEEKS, report
from drop_year.drops import Drops
from drop_year.growth import POSTGRES_SETTINGS, Growth
from drop_year.host import Host
from drop_year.twin import Link, started_twin
from private_pg import PrivatePostgres
from processes import wait
from skips import require_postgres

WEEKS_MIN = 4
EXPECTED = {"turn in a line", "turn in a draw", "verified draw", "late payment (paid)", "late payment (refund_due)",
            "change of size", "exchange for something cheaper", "hand-over", "partial refund", "return", "chargeback",
            "won dispute", "erasure", "removed strike"}
EXPECTED_IN_SHIFTED_TIME = {"pruned order", "renewed certificate"}


class Year:
    def __init__(self, host: Host, clock: Clock, webhook: WebhookServer, options: argparse.Namespace) -> None:
        self.host, self.clock, self.webhook, self.weeks = host, clock, webhook, options.weeks
        self.is_shifted = isinstance(clock, ShiftedClock)
        self.quarter = max(2, self.weeks // 4)  # in weeks: how long events are kept, and orders are cared for
        self.books, self.mailbox, self.callers = Books(), Mailbox(), Callers(host)
        self.chores = Chores(host, self.callers, self.books)
        self.ends_s: list[float] = []  # of each week
        self.pruned_through_week = 0
        self._start()
        self.drops = Drops(host, clock, self.callers, self.mailbox, self.books, options.buyers)
        self.aftercare = Aftercare(self.callers, self.books, self.drops)
        self.growth = None if self.is_shifted else Growth(host)

    def _start(self) -> None:
        if isinstance(self.clock, ShiftedClock):  # The certificate is so old that it would expire in the middle of the year.
            _, expires_s = self.chores.certificate()
            self.clock.jump(expires_s - time.time() - (self.weeks // 2 + 1) * WEEK_S - 5 * DAY_S)
        else:
            self.host.edit("node.ini", r"\Z", f"idempotency-retention = {round(1000 * self.clock.retention_s)}ms\n")
            self.host.edit("backup.conf", "--keep 7d", "--keep 10m --snapshot-every 2m")
        self.host.start()
        self.host.wait_healthy()
        self.webhook.respond = self.mailbox.receive
        self.host.ctl("webhook", "add", "shop", self.webhook.url, "--from-start")
        self.chores.replace_credential()
        if not self.is_shifted:
            self.chores.fill_audit_log()

    def _busy(self) -> contextlib.AbstractContextManager[None]:
        return self.growth.busy() if self.growth else contextlib.nullcontext()

    def _recent_weeks(self, last: int) -> range:
        return range(max(1, last - self.quarter + 1), last + 1)

    def _sell(self, week: int) -> None:
        self.drops.announce(week)
        self.aftercare.pay_late(self._recent_weeks(week - 1))
        self.clock.pass_until(self.drops.opens_s + self.clock.hour_s / 100)
        with self._busy():
            self.drops.rush(week)
        self.clock.pass_until(time.time() + 1.01 * self.clock.hour_s)
        with self._busy():
            self.drops.second_round(week)

    def _first_night(self, week: int) -> set[str]:
        """Refunds keep a few orders of the drop in memory for another day. Returns their buyers."""
        self.clock.pass_until(self.drops.closes_s + 0.75 * self.clock.retention_s)
        self.drops.read_turns()
        self._prune()
        return {purchase.user for purchase in self.aftercare.refund_part([week])}

    def _second_night(self, week: int, refunded: set[str]) -> None:
        """The other buyers have left memory, so one of them can be erased."""
        self.clock.pass_until(self.drops.closes_s + 1.25 * self.clock.retention_s)
        still_needed = refunded | {row["user_id"] for row in self.host.ctl_json("denylist", "list", "--all")}
        guest = next(purchase for purchase in self.books.weeks[week].values()
                     if purchase.status == "paid" and purchase.user.startswith("guest") and purchase.user not in still_needed)
        wait("the buyers leave memory", self._has_few_buyers)
        self.chores.erase(guest)
        weeks = self._recent_weeks(week)
        self.aftercare.pay_late(weeks)
        self.aftercare.exchange(weeks)
        self.aftercare.take_back(weeks)
        self.aftercare.charge_back(weeks)
        self.aftercare.return_payments()
        self._prune()

    def _has_few_buyers(self) -> bool:
        usage = self.host.usage()
        return usage["eligibilities_max"] <= usage["orders_max"] < self.drops.buyers // 4

    def _prune(self) -> None:
        """Events are kept for a quarter, and orders for one more week than anything can happen to them. Nothing
        younger than an hour can be pruned, so a year in real time keeps everything."""
        self.host.wait_delivered()
        self.webhook.requests.clear()
        if self.is_shifted and len(self.ends_s) > self.quarter:
            self.pruned_through_week = len(self.ends_s) - self.quarter
            self.chores.prune(self.ends_s[-self.quarter], self.ends_s[self.pruned_through_week - 1])

    def run_week(self, week: int, label: str = "week") -> None:
        if self.growth:
            self.growth.meet()
        self._sell(week)
        self._second_night(week, self._first_night(week))
        if week % self.quarter == 0:
            self.chores.remove_strikes()
            self.chores.replace_credential()
        self.chores.renew_certificate()
        if self.is_shifted and week == self.weeks // 2 + 1:
            self.host.lose_and_recover()
            self.chores.repeat_erasures()
        self.host.wait_healthy()
        self.ends_s.append(time.time())
        in_memory = ", ".join(f"{used} of {name}" for name, used in self.host.usage().items() if used)
        print(f"{label} {week}: {len(self.books.weeks[week])} orders; in use: {in_memory}", flush=True)
        if self.growth:
            self.growth.end_week(f"{label} {week}")

    def close(self) -> None:
        self.host.wait_delivered()
        self.host.ctl("audit", "--wait", "60s", says="audit: all green")
        for week in self.drops.entries:
            self.drops.verify_draw(week)
        self.books.check_orders(self.host, self.callers, self.pruned_through_week)
        self.books.check_money(self.host, self.mailbox)
        self.books.check_stock(self.host)
        self.chores.check_erasures()
        self.chores.check_credentials()
        expected = EXPECTED | (EXPECTED_IN_SHIFTED_TIME if self.is_shifted else set())
        assert expected <= set(+self.books.happened), f"never happened: {expected - set(+self.books.happened)}"
        print(f"{self.weeks} weeks, {self.host.starts} starts, a balance of {self.books.balance()} cents")
        print(", ".join(f"{kind}: {count}" for kind, count in sorted(self.books.happened.items())))


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=lambda text: pathlib.Path(text).resolve())
    parser.add_argument("--weeks", type=int, default=YEAR_WEEKS, help=f"at least {WEEKS_MIN}")
    parser.add_argument("--buyers", type=int, default=3000, help="in each drop")
    parser.add_argument("--no-restarts", action="store_true", help="run in real time, and measure what grows")
    parser.add_argument("--hour", type=float, default=5, metavar="SECONDS",
                        help="with --no-restarts: the retention and the payment timeout, within which a rush must end")
    options = parser.parse_args()
    if options.weeks < WEEKS_MIN:
        parser.error(f"--weeks must be at least {WEEKS_MIN}")
    return options


@contextlib.contextmanager
def installed(options: argparse.Namespace, clock_folder: pathlib.Path | None = None) -> Iterator[Year]:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="holdfast-year-", dir="/var/tmp")))
        stack.enter_context(contextlib.chdir(folder))
        webhook = stack.enter_context(WebhookServer())
        postgres = stack.enter_context(PrivatePostgres(*POSTGRES_SETTINGS) if options.no_restarts else PrivatePostgres())
        host = stack.enter_context(Host(options.build, folder, postgres))
        yield Year(host, ShiftedClock(clock_folder, host) if clock_folder else RealClock(options.hour), webhook, options)
        host.stop()


def run_twin(link: Link, options: argparse.Namespace, weeks: int) -> None:
    own_network.enter_another()
    with installed(options) as twin:
        assert twin.growth
        twin.growth.link = link
        for week in range(1, weeks + 1):
            twin.run_week(week, "the twin's week")


def main() -> None:
    options = parse_options()
    require_postgres()
    own_network.enter_or_skip()
    with contextlib.ExitStack() as stack:
        clock_folder = None
        if not options.no_restarts:
            clock_folder = enter_shifted_time(options.build)
            stack.callback(shutil.rmtree, clock_folder)
        year = stack.enter_context(installed(options, clock_folder))
        for week in range(1, options.weeks + 1):
            year.run_week(week)
            if year.growth and year.growth.needs_twin(options.weeks):
                year.growth.link = stack.enter_context(started_twin(run_twin, options, options.weeks - week))
        year.close()
    if year.growth and not report(year.growth.weeks, year.growth.partner_weeks, year.growth.warm_up_weeks):
        sys.exit(1)


if __name__ == "__main__":
    main()
