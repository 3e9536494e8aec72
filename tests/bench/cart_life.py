#!/usr/bin/env python3
"""A shop's ordinary day: listing pages, and carts that are reserved, confirmed later, and shipped much later.

Usage: tests/bench/cart_life.py BUILD [--scale N] [--carts N] [--rounds N] [--short]

holdfast and PostgreSQL alone (carts.sql) take turns on one PostgreSQL server. Each shop has 20,000 SKUs and 50,000 stored orders,
times --scale. README.md has the method. It exits with 1 if an outcome is wrong.
"""
import argparse
import json
import os
import pathlib
import random
import re
import statistics
import time
from collections.abc import Iterable

import measure
import peers
from carts import CLIENTS, CONNECTIONS, HERE, SETTINGS, Holdfast, Rival, Turn, format_ratios, format_turns
from path_load import Wrong, wait_until
from private_pg import PrivatePostgres, program, psql

SKUS, STORED = 20000, 50000
PAGE_SKUS = 24
LINES_MAX = 10
PRICE = 1999
RETENTION_S = 3
TIMEOUT_S = 3600
PAGE, LIFE = "Listing page", "Whole life"
STEPS = ("Reserve", "Confirm", "Ship")
Request = tuple[str, str, object]  # The path, the idempotency key or "-", and the body.


def check(what: str, found: str, expected: str) -> None:
    if found != expected:
        raise Wrong(f"{what}: {expected} was expected, not {found}")


class HoldfastShop:
    def __init__(self, system: Holdfast, skus: int) -> None:
        self.system, self.skus, self.chance = system, skus, random.Random(1)

    def _send(self, requests: Iterable[Request]) -> Turn:
        """The time runs until PostgreSQL has everything."""
        server, path = self.system.server, pathlib.Path(self.system.cluster.dir, "requests")
        lines = [f"{target} {key} {json.dumps(body, separators=(',', ':'))}\n" for target, key, body in requests]
        path.write_text("".join(lines), encoding="utf-8")
        before = server.used_s()
        result = peers.wrk_result(peers.output(
            "wrk", "-t1", f"-c{CONNECTIONS}", f"-d{TIMEOUT_S}s", "-s", HERE / "each_once.lua", server.url,
            env={**os.environ, "REQUESTS": str(path), "API_KEY": self.system.key}))
        server.drain()
        elapsed_s, cpu_us = time.monotonic() - result["begun_s"], server.cost(before, len(lines))
        check("refused requests", str(result["refused"]), "0")
        return Turn(len(lines) / elapsed_s, cpu_us)

    def _choose_skus(self, count: int) -> list[str]:
        return [f"sku-{number}" for number in self.chance.sample(range(1, self.skus + 1), count)]

    def _choose_cart(self, sale: str) -> object:
        lines = [{"sku": sku, "quantity": 1, "unit_price": PRICE} for sku in self._choose_skus(self.chance.randint(1, LINES_MAX))]
        return {"sale_id": sale, "user_id": f"u{self.chance.randrange(1000000)}", "lines": lines}

    def _wait_until_archived(self) -> None:
        time.sleep(RETENTION_S)
        wait_until(lambda: json.loads(self.system.cluster.control("status", "-o", "json"))["orders"] == 0,
                   "the orders have left memory")

    def list_stock(self, count: int) -> Turn:
        return self._send(("/v1/stock/lookups", "-", {"skus": self._choose_skus(PAGE_SKUS)}) for _ in range(count))

    def sell(self, count: int) -> dict[str, Turn]:
        sale = f"shop-{time.time_ns()}"
        self.system.cluster.put("PUT", f"/v1/sales/{sale}",
                                {"catalogue": True, "currency": "EUR", "payment_timeout_ms": 86400000})
        reserve = self._send(("/v1/orders", f"{sale}-{number}", self._choose_cart(sale)) for number in range(count))
        of_sale = f"FROM holdfast.orders o WHERE sale_id = '{sale}'"
        rows = psql(self.system.url, f"SELECT holdfast.order_id_text(id), amount {of_sale} ORDER BY id", timeout=TIMEOUT_S)
        orders = [row.split("|") for row in rows.splitlines()]
        confirm = self._send((f"/v1/orders/{order}/pay", "-",
                              {"payment_id": f"p{order}", "amount": int(amount), "currency": "EUR"})
                             for order, amount in orders)
        self._wait_until_archived()
        ship = self._send((f"/v1/orders/{order}/ship", "-", {}) for order, _ in orders)
        check("paid and shipped orders", psql(self.system.url, f"""SELECT count(*) {of_sale} AND status = 'paid' AND id NOT IN (
            SELECT order_id FROM holdfast.order_lines WHERE shipped <> quantity)""", timeout=TIMEOUT_S), str(count))
        self._wait_until_archived()
        return dict(zip(STEPS, (reserve, confirm, ship)))

    def store(self, count: int) -> None:
        for first in range(0, count, STORED):
            self.sell(min(STORED, count - first))
        psql(self.system.url, "VACUUM ANALYZE", timeout=TIMEOUT_S)


class RivalShop:
    """Order IDs follow from a counter of each client, so that finding the next order costs the server nothing."""

    def __init__(self, system: Rival, skus: int) -> None:
        self.system, self.skus, self.next_id = system, skus, 1
        self.clients = dict.fromkeys((PAGE, *STEPS), CLIENTS[0])

    def _run(self, step: str, count: int, statement: str) -> Turn:
        clients = self.clients[step]
        script = f"\\set id {self.next_id} + :done * {clients} + :client_id\n\\set done :done + 1\n{statement};\n"
        before_s = peers.used_s(self.system.pid)
        report = peers.output(program("pgbench"), "-n", "-M", "prepared", "-c", clients, "-t", count // clients, "-D", "done=0",
                              "-f", "-", self.system.tuned_url, input=script)
        cpu_us = (peers.used_s(self.system.pid) - before_s) * 1e6 / count
        return Turn(float(re.findall(r"tps = ([\d.]+)", report)[0]), {"PostgreSQL": cpu_us})

    def list_stock(self, count: int) -> Turn:
        names = [f"sku{number}" for number in range(PAGE_SKUS)]
        draws = "".join(f"\\set {name} random(1, {self.skus})\n" for name in names)
        return self._run(PAGE, count, f"{draws}SELECT * FROM stock WHERE sku IN ({', '.join(':' + name for name in names)})")

    def sell(self, count: int) -> dict[str, Turn]:
        reserve = f"\\set lines random(1, {LINES_MAX})\nSELECT reserve(false, {self.skus}, :lines, 0, :id)"
        turns = {step: self._run(step, count, statement)
                 for step, statement in zip(STEPS, (reserve, "SELECT confirm(:id)", "SELECT ship(:id)"))}
        check("shipped orders", psql(self.system.url, f"""SELECT count(*) FROM orders
            WHERE id >= {self.next_id} AND status = 'shipped'"""), str(count))
        self.next_id += count
        return turns

    def store(self, count: int) -> None:
        psql(self.system.tuned_url, f"""DO $$ BEGIN
            FOR id IN {self.next_id}..{self.next_id + count - 1} LOOP
                PERFORM reserve(false, {self.skus}, 1 + id % {LINES_MAX}, 0, id), confirm(id), ship(id);
                IF id % 100 = 0 THEN COMMIT; END IF;
            END LOOP; END $$""", timeout=TIMEOUT_S)
        self.next_id += count
        psql(self.system.url, "VACUUM ANALYZE", timeout=TIMEOUT_S)

    def choose_clients(self, count: int) -> None:
        """Each step gets the number of connections with which it is fastest."""
        trials = {}
        for clients in CLIENTS:
            self.clients = dict.fromkeys(self.clients, clients)
            trials[clients] = take_turn(self, count)
        self.clients = {step: max((turns[step].rate, clients) for clients, turns in trials.items())[1] for step in self.clients}


def take_turn(shop: HoldfastShop | RivalShop, count: int) -> dict[str, Turn]:
    page, steps = shop.list_stock(count), shop.sell(count)
    life = Turn(1 / sum(1 / turn.rate for turn in steps.values()),
                {name: sum(turn.cpu_us[name] for turn in steps.values()) for name in steps[STEPS[0]].cpu_us})
    return {PAGE: page, **steps, LIFE: life}


def report(rounds: list[tuple[dict[str, Turn], dict[str, Turn]]]) -> None:
    print("\n| Step | holdfast, a second | CPU time, µs | PostgreSQL alone, a second | CPU time, µs | Ratio of the rates "
          "| Ratio of the CPU times |\n|---|---|---|---|---|---|---|")
    for step in rounds[0][0]:
        pairs = [(ours[step], theirs[step]) for ours, theirs in rounds]
        cpu = statistics.median(ours.total_us / max(theirs.total_us, 1) for ours, theirs in pairs)
        print(f"| {step} | {format_turns([ours for ours, _ in pairs])} | {format_turns([theirs for _, theirs in pairs])} "
              f"| {format_ratios([ours.rate / theirs.rate for ours, theirs in pairs])} | {cpu:.2f} |")


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--scale", type=int, default=1)
    parser.add_argument("--carts", type=int, default=300 * max(CLIENTS))
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--short", action="store_true")
    options = parser.parse_args()
    if options.carts <= 0 or options.carts % max(CLIENTS) != 0:
        parser.error(f"--carts must be a multiple of {max(CLIENTS)}")
    options.skus, options.stored = SKUS * options.scale, STORED * options.scale
    if options.short:
        measure.Sizes.shorten(options)
        options.skus = options.stored = options.carts = 4 * max(CLIENTS)
    return options


def main() -> None:
    options = parse()
    build = options.build.resolve()
    with PrivatePostgres(*SETTINGS) as postgres:
        pid = int(pathlib.Path(postgres.dir, "data/postmaster.pid").read_text(encoding="utf-8").split()[0])
        url = postgres.migrated_database(build)
        settings = f"idempotency-retention = {RETENTION_S}s\nskus-max = {2 * options.skus}\n"
        with measure.cluster(build, "--postgres-url", url, settings=settings) as cluster:
            ours = HoldfastShop(Holdfast(cluster, url, pid, options.skus), options.skus)
            theirs = RivalShop(Rival(postgres, pid, options.skus, by_units=False), options.skus)
            ours.store(options.stored)
            theirs.store(options.stored)
            theirs.choose_clients(min(options.carts, 32 * max(CLIENTS)))
            report([(take_turn(ours, options.carts), take_turn(theirs, options.carts)) for _ in range(options.rounds)])


if __name__ == "__main__":
    main()
