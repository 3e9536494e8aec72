#!/usr/bin/env python3
"""Carts that are reserved and confirmed: holdfast beside PostgreSQL alone (carts.sql), and what a cart costs holdfast.

Usage: tests/bench/carts.py BUILD [--seconds N] [--rounds N] [--short] [PART …]      PART: rivals or costs; default: both

The systems take turns on one PostgreSQL server. README.md has the method. It exits with 1 if an outcome is wrong.
"""
import argparse
import dataclasses
import hashlib
import os
import pathlib
import re
import signal
import statistics
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "support"))
import measure  # noqa: E402
import path_holdfast  # noqa: E402
import peers  # noqa: E402
from path_load import Wrong  # noqa: E402
from private_pg import PrivatePostgres, program, psql  # noqa: E402

SETTINGS = ("fsync=on", "shared_buffers=2GB", "max_wal_size=16GB", "checkpoint_timeout=1h", "max_connections=200")
CONNECTIONS = 256  # of wrk
CLIENTS = (4, 16, 64)  # of pgbench; a trial chooses the fastest
CARTS_PER_SECOND_MAX = 20000  # for which the table of units is filled


@dataclasses.dataclass(frozen=True)
class Carts:
    skus: int
    lines_min: int = 1
    lines_max: int = 10
    hot: bool = False  # SKU 0 is in every cart
    confirm: bool = True


@dataclasses.dataclass
class Turn:
    rate: float
    cpu_us: dict[str, float]  # of each kind of process, for one cart

    @property
    def total_us(self) -> float:
        return sum(self.cpu_us.values())


def add_shop_key(cluster: measure.Cluster) -> str:
    """The demo has none, and each request with its administration key would be logged and audited."""
    key = "hf_" + os.urandom(24).hex()
    with open(cluster.state["secrets"]["api_keys_file"], "a") as keys:
        keys.write(f"shop shop {hashlib.sha256(key.encode()).hexdigest()}\n")
    os.kill(cluster.state["processes"]["gateway"]["pid"], signal.SIGHUP)
    return key


class Holdfast:
    def __init__(self, cluster: measure.Cluster, url: str, postgres_pid: int, skus: int) -> None:
        self.cluster, self.url = cluster, url
        self.server = path_holdfast.plain(cluster)
        self.server.pids["PostgreSQL"] = postgres_pid
        self.key = add_shop_key(cluster)
        stock = pathlib.Path(cluster.dir, "stock.csv")
        stock.write_text("sku,received\n" + "".join(f"sku-{n},1000000000\n" for n in range(skus + 1)))
        cluster.control("sku", "import", stock)
        cluster.drain()

    def run(self, carts: Carts, seconds: int) -> Turn:
        sale = f"shop-{time.time_ns()}"
        self.cluster.put("PUT", f"/v1/sales/{sale}", {"catalogue": True, "currency": "EUR", "payment_timeout_ms": 86400000})
        environment = {name.upper(): str(int(value)) for name, value in dataclasses.asdict(carts).items()}
        environment |= {"SALE": sale, "API_KEY": self.key}
        before, begun = self.server.used_s(), time.monotonic()
        result = peers.wrk(self.server.url, CONNECTIONS, seconds, HERE / "carts.lua", environment)
        self.server.drain()
        elapsed, total_us = time.monotonic() - begun, self.server.cost(before, 1)
        placed, paid = map(int, psql(self.url, "SELECT count(*), count(*) FILTER (WHERE status = 'paid') FROM holdfast.orders"
                                               f" WHERE sale_id = '{sale}'").split("|"))
        # wrk does not wait for its last responses.
        if result["refused"] or not 0 <= placed + paid - result["requests"] <= CONNECTIONS:
            raise Wrong(f"PostgreSQL has {placed} orders and {paid} payments after {result}")
        count = (placed + paid) / 2 if carts.confirm else placed
        return Turn(count / elapsed, {name: us / count for name, us in total_us.items()})


class Rival:
    def __init__(self, postgres: PrivatePostgres, postgres_pid: int, skus: int, by_units: bool) -> None:
        self.url = postgres.database("by_units" if by_units else "by_skus")
        self.tuned_url = (f"{self.url} options="
                          "'-c enable_seqscan=off -c enable_bitmapscan=off -c plan_cache_mode=force_generic_plan'")
        self.pid, self.by_units = postgres_pid, by_units
        self.clients: dict[Carts, int] = {}
        psql(self.url, (HERE / "carts.sql").read_text())
        psql(self.url, f"INSERT INTO stock SELECT generate_series(0, {skus}), 1000000000, 1000000000")

    def replenish(self, carts: Carts, seconds: int) -> None:
        """This is not timed, although a shop would have to do it while it sells."""
        most = CARTS_PER_SECOND_MAX * seconds
        if self.by_units:
            each = 10 + most * carts.lines_max // carts.skus
            psql(self.url, f"""INSERT INTO units SELECT sku, generate_series(last + 1, last + wanted - present)
                               FROM (SELECT sku, CASE sku WHEN 0 THEN {most} ELSE {each} END AS wanted,
                                            coalesce(max(number), 0) AS last, count(number) AS present
                                     FROM stock LEFT JOIN units USING (sku) GROUP BY sku) pool""", timeout=600)
        psql(self.url, "VACUUM ANALYZE stock, units", timeout=600)

    def count_paid(self) -> int:
        return int(psql(self.url, "SELECT count(*) FROM payments"))

    def run_with(self, carts: Carts, seconds: int, clients: int) -> Turn:
        self.replenish(carts, seconds)
        script = (f"\\set lines random({carts.lines_min}, {carts.lines_max})\n"
                  f"SELECT reserve({self.by_units}, {carts.skus}, :lines, {int(carts.hot)}) AS placed \\gset\n"
                  "SELECT confirm(:placed);\n")
        paid_before, used_before = self.count_paid(), peers.used_s(self.pid)
        report = peers.output(program("pgbench"), "-n", "-M", "prepared", "-c", clients, "-T", seconds, "-f", "-",
                              self.tuned_url, input=script)
        used_us = (peers.used_s(self.pid) - used_before) * 1e6
        count, *rates = map(float, re.findall(r"(?:actually processed:|tps =) ([\d.]+)", report))
        if count == 0:  # A busy machine has spent all the time on connecting.
            return self.run_with(carts, 2 * seconds, clients)
        if self.count_paid() - paid_before != count:
            raise Wrong(f"the payments differ from this report:\n{report}")
        return Turn(rates[0], {"PostgreSQL": used_us / count})

    def run(self, carts: Carts, seconds: int) -> Turn:
        if carts not in self.clients:
            self.clients[carts] = max(CLIENTS, key=lambda clients: self.run_with(carts, min(seconds, 2), clients).rate)
        return self.run_with(carts, seconds, self.clients[carts])


def format_ratios(ratios: list[float]) -> str:
    return f"{statistics.median(ratios):.1f} ({min(ratios):.1f}–{max(ratios):.1f})"


def format_turns(turns: list[Turn]) -> str:
    parts = ", ".join(f"{name} {statistics.median(t.cpu_us[name] for t in turns):.0f}" for name in turns[0].cpu_us)
    return f"{statistics.median(t.rate for t in turns):,.0f} | {statistics.median(t.total_us for t in turns):,.0f} ({parts})"


def compare_rivals(systems: dict[str, Holdfast | Rival], options: argparse.Namespace) -> None:
    print("\n| Carts | System | Carts/s | CPU time, µs | holdfast's rate over this |\n|---|---|---|---|---|")
    for title, carts in {"Spread evenly": Carts(options.skus), "One SKU in all": Carts(options.skus, hot=True)}.items():
        rounds = [{name: system.run(carts, options.seconds) for name, system in systems.items()} for _ in range(options.rounds)]
        for name in systems:
            ratios = format_ratios([turns["holdfast"].rate / turns[name].rate for turns in rounds])
            print(f"| {title} | {name} | {format_turns([turns[name] for turns in rounds])} | {ratios} |", flush=True)


def compare_costs(holdfast: Holdfast, options: argparse.Namespace) -> None:
    single = "1, only reserved"
    kinds = {single: Carts(options.skus, 1, 1, confirm=False),
             "3, from a tenth of the SKUs": Carts(options.skus // 10, 3, 3),
             **{str(lines): Carts(options.skus, lines, lines) for lines in (3, 10, 100)}}
    rounds = [{name: holdfast.run(carts, options.seconds) for name, carts in kinds.items()} for _ in range(options.rounds)]
    print("\n| Order lines | Carts/s | CPU time, µs | In single orders |\n|---|---|---|---|")
    for name in kinds:
        ratios = format_ratios([turns[name].total_us / turns[single].total_us for turns in rounds])
        print(f"| {name} | {format_turns([turns[name] for turns in rounds])} | {ratios} |")


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("parts", nargs="*", default=["rivals", "costs"])
    parser.add_argument("--seconds", type=int, default=5)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--short", action="store_true")
    options = parser.parse_intermixed_args()
    if not set(options.parts) <= {"rivals", "costs"}:
        parser.error("PART is rivals or costs")
    options.skus = 1000 if options.short else 99999  # and SKU 0
    if options.short:
        measure.Sizes.shorten(options)
    return options


def main() -> None:
    options = parse()
    build = options.build.resolve()
    with PrivatePostgres(*SETTINGS) as postgres:
        pid = int(pathlib.Path(postgres.dir, "data/postmaster.pid").read_text().split()[0])
        url = postgres.migrated_database(build)
        with measure.cluster(build, "--postgres-url", url) as cluster:
            holdfast = Holdfast(cluster, url, pid, options.skus)
            if "rivals" in options.parts:
                compare_rivals({"holdfast": holdfast,
                                "Row locks": Rival(postgres, pid, options.skus, by_units=False),
                                "SKIP LOCKED": Rival(postgres, pid, options.skus, by_units=True)}, options)
            if "costs" in options.parts:
                compare_costs(holdfast, options)


if __name__ == "__main__":
    main()
