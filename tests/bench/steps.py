#!/usr/bin/env python3
"""The CPU time of each step in an order's life, in the gateway, the nodes, PostgreSQL and the relay.

Usage: tests/bench/steps.py BUILD [--count N] [--rounds N]

BUILD can be that of another release.
Three nodes write to a private PostgreSQL, and the relay delivers every event to nginx.
After a warm-up, each round takes every step N times and then 10 N times, with 256 requests in flight. The tables keep growing.
A step lasts until its events are delivered. Each response, the number of events of each type, and a final audit are checked.

The result is the median of the rounds, in microseconds per step. "PostgreSQL" is the time of the nodes' sessions. "Rest"
is the remainder of the server: the relay's sessions, autovacuum and the other background processes. The last columns are
multiples of an order's time in the same round. Transactions and idle processes have fixed costs, so a slower load costs more per
step.
"""
import argparse
import collections
import contextlib
import itertools
import json
import os
import pathlib
import statistics
import sys
import time
from collections.abc import Iterator, Sequence
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import harness  # noqa: E402,F401
from clients.metrics import metric  # noqa: E402
from clients.shop_api import EVENTS, Request, event, lines  # noqa: E402
from clients.times import timestamp  # noqa: E402
from cluster import Cluster  # noqa: E402
from clusters.persisting import cluster_with_postgres, wait_persisted  # noqa: E402
from path_load import Wrong, wait_until  # noqa: E402
from peers import used_ticks  # noqa: E402
from private_pg import PrivatePostgres, psql  # noqa: E402
from processes import children  # noqa: E402
from relay_bench import Nginx  # noqa: E402
from relay_stage import Relay  # noqa: E402

CONNECTIONS, PIPELINED = 16, 16
PRICE = 250  # of Stage.put_sale
WARM_UP_MAX = 300
PATIENCE_S = 300
RETRIED = (429, 503, 504)
Cost = dict[str, float]  # microseconds per step, by column


def cpu_s(pid: int) -> float:
    """By the clock of clock_getcpuclockid(3), because the ticks of /proc are too coarse. It is 0 if the process has ended."""
    with contextlib.suppress(OSError):
        return time.clock_gettime(~pid << 3 | 2)
    return 0.0


class System:
    """The running servers."""

    def __init__(self, cluster: Cluster, server: PrivatePostgres, url: str, relay: Relay) -> None:
        self.cluster, self.stage, self.url, self.relay = cluster, cluster.stage, url, relay
        self.postmaster = int(pathlib.Path(server.dir, "data/postmaster.pid").read_text(encoding="utf-8").split()[0])
        self.numbers = itertools.count()

    def _encode(self, request: Request) -> bytes:
        method, path, body, who = request
        content, key = None if body is None else json.dumps(body).encode(), f"key-{next(self.numbers)}"
        headers = self.stage.signature(key, content) if path == EVENTS else {"Idempotency-Key": key}
        return bytes(self.stage.request_bytes(method, path, content, {**self.stage.authorization(who), **headers}))

    def send(self, requests: Sequence[Request]) -> list[Any]:
        """Returns the bodies of the responses."""
        encoded, answers = [self._encode(request) for request in requests], {}
        waiting, deadline_s = collections.deque(range(len(requests))), time.monotonic() + PATIENCE_S
        with contextlib.ExitStack() as stack:
            wires = [stack.enter_context(self.stage.connect("public")) for _ in range(CONNECTIONS)]
            while waiting:
                sent = [(wire, [waiting.popleft() for _ in range(min(PIPELINED, len(waiting)))]) for wire in wires]
                for wire, places in sent:
                    wire.send(b"".join(encoded[place] for place in places))
                for wire, places in sent:
                    answers.update({place: wire.read() for place in places})
                    waiting += [place for place in places if answers[place].status in RETRIED and time.monotonic() < deadline_s]
        return [answers[place].json for place in range(len(requests))]

    def wait_delivered(self, events: int) -> None:
        wait_until(lambda: (self.relay.metric("holdfast_outbox_deliveries_total", sink="all", result="delivered") or 0) >= events,
                   f"{events} events are delivered")

    def drain(self) -> int:
        """Returns the number of events so far."""
        wait_persisted(self.cluster, PATIENCE_S)
        events = int(psql(self.url, "SELECT max(sequence) FROM holdfast.watermark"))
        self.wait_delivered(events)
        newest, = self.cluster.ctl_json("audit-log", "--limit", "1")
        wait_until(lambda: psql(self.url, f"SELECT max(number) >= {newest['number']} FROM holdfast.audit_log") == "t",
                   "the audit entries are copied")
        return events

    def events_after(self, sequence: int) -> dict[str, int]:
        """Without stock.available, which follows the first stock after ten seconds."""
        rows = psql(self.url, f"""SELECT type, count(*) FROM holdfast.outbox
            WHERE sequence > {sequence} AND type <> 'stock.available' GROUP BY type""")
        return {kind: int(count) for kind, count in (row.split("|") for row in rows.splitlines())}

    def sample(self) -> dict[int, float]:
        """The CPU time of each process. That of the postmaster includes its children that have ended."""
        pids = [self.postmaster, *children(self.postmaster), self.relay.child.pid, self.stage.gateway.pid, *self._node_pids()]
        used = {pid: cpu_s(pid) for pid in pids}
        used[self.postmaster] += used_ticks(self.postmaster)[1] / os.sysconf("SC_CLK_TCK")
        return used

    def _node_pids(self) -> list[int]:
        return [node.process.child.pid for node in self.cluster.nodes]

    def cost(self, before: dict[int, float], count: int) -> Cost:
        """Audit entries are copied up to a second after the events, so their session is sampled later."""
        after = self.sample()
        self.drain()
        auditor = int(psql(self.url, """SELECT pid FROM pg_stat_activity
            WHERE application_name = 'holdfast persister' AND query LIKE '%holdfast.audit_log%'"""))
        after[auditor] = cpu_s(auditor)
        us = {pid: (after.get(pid, 0) - before.get(pid, 0)) * 1e6 / count for pid in before | after}
        sessions = psql(self.url, "SELECT pid FROM pg_stat_activity WHERE application_name LIKE 'holdfast %'").split()
        cost = {"Gateway": us[self.stage.gateway.pid], "Nodes": sum(us[pid] for pid in self._node_pids()),
                "Relay": us[self.relay.child.pid],
                "PostgreSQL": sum(us.get(int(pid), 0) for pid in sessions)}
        return {**cost, "Rest": sum(us.values()) - sum(cost.values())}

    def recalls(self) -> float:
        return sum(metric(node, 'holdfast_recalls_total{outcome="recalled"}') for node in self.cluster.nodes)


def check(what: str, found: object, expected: object) -> None:
    if found != expected:
        raise Wrong(f"{what}: {expected} was expected, not {found}")


def change(orders: Sequence[str], action: str, body: object = None) -> list[Request]:
    return [("POST", f"/v1/orders/{order}/{action}", body, "shop") for order in orders]


def median(costs: Sequence[Cost]) -> Cost:
    return {column: statistics.median(cost[column] for cost in costs) for column in costs[0]}


class Turn:
    """Takes every step `count` times."""

    def __init__(self, system: System, count: int) -> None:
        self.system, self.count = system, count
        self.costs: dict[str, list[Cost]] = collections.defaultdict(list)
        first = next(system.numbers)
        self.users = [f"user-{first}-{number}" for number in range(count)]

    @contextlib.contextmanager
    def _measured(self, name: str, events: Sequence[str], last_event: int) -> Iterator[None]:
        before = self.system.sample()
        yield
        self.system.wait_delivered(last_event + len(events) * self.count)
        self.costs[name].append(self.system.cost(before, self.count))
        check(name, self.system.events_after(last_event), dict.fromkeys(events, self.count))

    def _step(self, name: str, requests: Sequence[Request], events: Sequence[str], **expected: object) -> list[str]:
        """Each request must cause these events, and get these fields. Returns the order IDs of the responses."""
        with self._measured(name, events, self.system.drain()):
            answers = self.system.send(requests)
            for answer in answers:
                check(name, answer, answer | expected)
        return [answer.get("order_id") for answer in answers]

    def _sale(self, **options: object) -> str:
        sale = f"sale-{next(self.system.numbers)}"
        self.system.stage.put_sale(sale, ["A", "B", "none"], **options)
        return sale

    def _orders(self, sale: str) -> list[Request]:
        return [("POST", "/v1/orders", {"sale_id": sale, "user_id": user, "lines": lines(A=1)}, "shop") for user in self.users]

    def _place(self, sale: str) -> list[str]:
        return self._step("order", self._orders(sale), ["order.placed"], status="pending_payment")

    def _buy(self, sale: str) -> list[str]:
        payments = [event("succeeded", f"pay-{order}", order_id=order, amount=PRICE) for order in self._place(sale)]
        return self._step("payment", payments, ["order.paid"], outcome="paid")

    def before_ordering(self) -> None:
        path = f"/v1/sales/{self._sale(eligibility_required=True)}/eligibilities"
        self._step("eligibility", [("POST", path, {"user_id": user}, "shop") for user in self.users], ["eligibility.granted"],
                   granted=True)
        path = f"/v1/sales/{self._sale(allocation='line')}/entries"
        self._step("entry", [("POST", path, {"user_id": user, "sku": "none", "quantity": 1}, "shop") for user in self.users], [],
                   state="waiting")

    def in_memory(self) -> None:
        sale = self._sale()
        self._step("cancellation", change(self._place(sale), "cancel"), ["order.cancelled"], status="cancelled")
        self._step("exchange", change(self._buy(sale), "exchange", {"lines": lines(B=1)}),
                   ["order.exchanged", "order.exchange_placed"], status="paid")
        self._step("refund", change(self._buy(sale), "refund", {"restock": True}), ["order.refunded"], status="refunded")
        reports = [event("refunded", f"pay-{order}", order_id=order, reason="chargeback", refunded_amount=PRICE)
                   for order in self._buy(sale)]
        self._step("chargeback", reports, ["order.refunded", "stock.changed"], status="refunded")
        self._step("shipment", change(self._buy(sale), "ship", {}), ["order.shipped"], remaining=0)

    def clearing(self) -> None:
        """`sale clear` refunds all orders of a rehearsal at once."""
        sale = self._sale(rehearsal=True)
        self._buy(sale)
        self.system.cluster.ctl("sale", "pause", sale)
        with self._measured("clearing", ["order.refunded"], self.system.drain()):
            self.system.cluster.ctl("sale", "clear", sale, "--confirm", sale)

    def _expire(self, open_s: float) -> list[str]:
        """Returns the expired orders of a sale that has ended, or none if open_s was too short to place and deliver them."""
        closes_s = time.time() + open_s
        sale = self._sale(payment_timeout_ms=round(1000 * open_s), closes_at=timestamp(closes_s))
        answers = self.system.send(self._orders(sale))
        last_event = self.system.drain()
        left_s = closes_s - 0.2 - time.time()
        if left_s < 0:
            return []
        time.sleep(left_s)
        with self._measured("expiry", ["order.expired"], last_event):
            return [answer["order_id"] for answer in answers]

    def _orders_in_memory(self) -> int:
        return int(self.system.cluster.wait("a leader", lambda: self.system.cluster.leader_status()[1])["orders"])

    def _wait_archived(self, others: int) -> None:
        self.system.cluster.wait("the orders have left memory", lambda: self._orders_in_memory() <= others, PATIENCE_S)

    def _buy_and_close(self) -> list[str]:
        sale = self._sale()
        orders = self._buy(sale)
        self.system.cluster.ctl("sale", "close", sale, "--yes")
        self.system.cluster.ctl("sale", "put", sale, "--closes", "now")  # The retention begins at the closing time.
        return orders

    def _archived_step(self, name: str, requests: Sequence[Request], event_type: str, others: int, **expected: object) -> None:
        self._wait_archived(others)
        recalls = self.system.recalls()
        self._step(f"archived {name}", requests, [event_type], **expected)
        check("every order was recalled", self.system.recalls() - recalls >= self.count, True)
        self._wait_archived(others)

    def after_the_sale(self) -> None:
        others, orders, open_s = self._orders_in_memory(), [], 3 + self.count / 1000
        while not orders:
            orders = self._expire(open_s)
            open_s *= 2
            self._wait_archived(others)
        notes = [("PATCH", f"/v1/orders/{order}", {"note": "called"}, "shop") for order in orders]
        self._archived_step("change", notes, "order.updated", others, note="called")
        refunds = change(self._buy_and_close(), "refund", {"restock": True})
        self._archived_step("refund", refunds, "order.refunded", others, status="refunded")
        self._archived_step("shipment", change(self._buy_and_close(), "ship", {}), "order.shipped", others, remaining=0)

    def run(self) -> dict[str, Cost]:
        self.before_ordering()
        self.clearing()
        self.in_memory()
        self.after_the_sale()
        return {step: median(costs) for step, costs in self.costs.items()}


@contextlib.contextmanager
def running(build: pathlib.Path) -> Iterator[System]:
    started = cluster_with_postgres(build, "--idempotency-retention", "3s", nodes=3, shop_key=True)
    with Nginx() as sink, started as (cluster, server, url):
        wait_persisted(cluster, PATIENCE_S)
        psql(url, f"SELECT holdfast.add_sink('all', '{sink.url}', '{{*}}', '{{{sink.secret}}}', true)")
        relay = Relay("relay", [str(build / "relay/holdfast-relay"), "--postgres-url", url, "--listen", "127.0.0.1:0"])
        cluster.processes.append(relay)
        for sku, units in {"A": 10**8, "B": 10**8, "none": 0}.items():
            cluster.stage.put_sku(sku, units)
        yield System(cluster, server, url, relay)
        cluster.ctl("audit", "--postgres-url", url, timeout=PATIENCE_S)


def report(count: int, turns: Sequence[dict[str, Cost]]) -> None:
    def in_orders(step: str, columns: Sequence[str]) -> str:
        multiples = [sum(turn[step][c] for c in columns) / sum(turn["order"][c] for c in columns) for turn in turns]
        return f"{statistics.median(multiples):.1f} ({min(multiples):.1f}-{max(multiples):.1f})"

    compared = {"Nodes": ["Nodes"], "PostgreSQL": ["PostgreSQL"], "All": list(turns[0]["order"])}
    print(f"{f'{count} times':18}", *(f"{column:>10}" for column in turns[0]["order"]), *(f"{name:>17}" for name in compared))
    for step in turns[0]:
        print(f"{step:18}", *(f"{us:10.0f}" for us in median([turn[step] for turn in turns]).values()),
              *(f"{in_orders(step, columns):>17}" for columns in compared.values()), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--count", type=int, default=300)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    turns: dict[int, list[dict[str, Cost]]] = {options.count: [], 10 * options.count: []}
    print(f"The load average is {os.getloadavg()[0]:.1f}.", flush=True)
    with running(options.build.resolve()) as system:
        Turn(system, min(options.count, WARM_UP_MAX)).run()
        for _ in range(options.rounds):
            for count, done in turns.items():
                done.append(Turn(system, count).run())
    for count, done in turns.items():
        report(count, done)


if __name__ == "__main__":
    main()
