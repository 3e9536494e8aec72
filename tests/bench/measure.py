#!/usr/bin/env python3
"""Measures what docs/reference/benchmarks.md shows beside whole_path.py: holdfast over plain HTTP, and other stores.

Usage: tests/bench/measure.py [--build DIR] [--seconds N] [--rounds N] [--out FILE] [PART …]
       PART: encryption, rush, p4, p6, p7 or peers
       tests/bench/measure.py --short ...                                a moment of each: shows that it works, not how fast

Without names: all. Nothing else should run on the machine meanwhile. A cluster of its own is started under
/var/tmp (holdfastctl demo up) and removed. Prints a table in Markdown; --out keeps every single result as
JSON lines. Exits 1 if any outcome was wrong. The turns of encryption and rush last a second, whatever --seconds is.
"""
import argparse
import base64
import contextlib
import functools
import hashlib
import hmac
import json
import os
import pathlib
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from typing import Any

import peers

TOP = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(TOP / "tests/support"))
from clusters.demo import Demo  # noqa: E402


class Sizes:
    rush_seconds = 100  # holdfastd takes a checkpoint each 60 s
    settle_seconds = 12  # a node that has just begun writes spare segments and backs its memory
    persisted_orders = 500000
    turns = 20  # of encryption, each round
    turn_seconds = 1  # the orders of all turns must fit in the cluster's limits

    @classmethod
    def shorten(cls, a):
        """For a test of these programs."""
        cls.rush_seconds, cls.settle_seconds, cls.persisted_orders, cls.turns = 2, 0, 1000, 1
        a.seconds = a.rounds = a.cycles = 1


class Cluster:
    """A local cluster by holdfastctl demo."""

    def __init__(self, build, *options, orders_max=4000000, encrypted=True, settle=True, settings=""):
        self.ctl = build / "tools/ctl/holdfastctl"
        self.bench = build / "tools/bench/holdfast-bench"
        self.dir = tempfile.mkdtemp(prefix="holdfast-measure.", dir="/var/tmp")
        os.chmod(self.dir, 0o711)
        # Without PostgreSQL events stay: room for those of all runs, each order keeps two places.
        config = pathlib.Path(self.dir, "node.conf")
        config.write_text(f"events-max = {max(16000000, 2 * orders_max)}\norders-max = {orders_max}\n"
                          f"idempotency-max = {max(8000000, orders_max)}\n"
                          f"eligibilities-max = {max(8000000, orders_max)}\n{settings}")
        if not encrypted:  # a demo that finds a cluster key uses it
            os.mkdir(f"{self.dir}/secrets", 0o700)
            key = pathlib.Path(self.dir, "secrets/cluster-key")
            key.touch(0o600)
            key.write_text(os.urandom(32).hex())
        # The backup has a benchmark of its own.
        self.demo = Demo(self.ctl, self.dir, "--node-config", config, "--no-backup", *options).up()
        self.state = self.demo.state()
        time.sleep(Sizes.settle_seconds * settle)

    def close(self):
        self.demo.down()
        shutil.rmtree(self.dir)

    def measure(self, *arguments, timeout=1200):
        done = subprocess.run([self.bench, *map(str, arguments), "--state", f"{self.dir}/demo.json", "--json"],
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=timeout)
        if done.returncode != 0:
            raise SystemExit(f"WRONG: {' '.join(map(str, arguments))}\n{done.stdout}\n{done.stderr}")
        return json.loads(done.stdout)

    def drain(self):
        """Waits until PostgreSQL has everything, so that one run's events cost the next one nothing."""
        for _ in range(1200):
            status = json.loads(self.control("persist", "status", "-o", "json") or "{}")
            if status.get("events_pending") == 0 or status.get("configured") is False:
                return
            time.sleep(0.5)
        raise SystemExit("PostgreSQL did not catch up within ten minutes")

    def control(self, *words):
        """Returns what holdfastctl prints, even if it fails."""
        return self.demo.ctl(*words, status=None).stdout

    def placed(self, sale):
        """The number of orders that the cluster has for a sale. They may have come through another gateway."""
        request = urllib.request.Request(f"{self.state['addresses']['admin_url']}/v1/sales/{sale}?consistency=strong",
                                         headers={"Authorization": "Bearer " + self.secret("admin_key_file")})
        with urllib.request.urlopen(request, timeout=20) as answer:
            return json.load(answer)["orders_placed"]

    def secret(self, name):
        return pathlib.Path(self.state["secrets"][name]).read_text().strip()

    def put(self, method, path, body, **headers):
        request = urllib.request.Request(self.state["addresses"]["admin_url"] + path, json.dumps(body).encode(),
                                         {"Content-Type": "application/json", **headers,
                                          **({"If-None-Match": "*"} if method == "PUT" else {}),
                                          "Authorization": "Bearer " + self.secret("admin_key_file")},
                                         method=method)
        urllib.request.urlopen(request, timeout=20).read()

    def user_token(self, user):
        part = lambda data: base64.urlsafe_b64encode(data).rstrip(b"=")
        claims = {"sub": user, "exp": int(time.time()) + 86400}
        signed = b".".join(part(json.dumps(x).encode()) for x in ({"alg": "HS256", "typ": "JWT"}, claims))
        secret = self.secret("user_token_secret_file").encode()
        return (signed + b"." + part(hmac.new(secret, signed, hashlib.sha256).digest())).decode()

    def sale(self, units=10**9):
        """A sale that wrk can order from; returns wrk's environment."""
        name = f"wrk-{time.time_ns()}"
        when = lambda s: time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(time.time() + s))
        self.put("PUT", f"/v1/skus/{name}", {"title": "wrk"})
        if units:
            self.put("POST", f"/v1/skus/{name}/adjustments", {"delta": units, "reason": "delivery"},
                     **{"Idempotency-Key": f'"{name}"'})
        self.put("PUT", f"/v1/sales/{name}", {
            "title": "wrk", "currency": "EUR", "opens_at": when(-600), "closes_at": when(86400),
            "payment_timeout_ms": 86400000, "orders_per_user_max": 10**9, "eligibility_required": False,
            "late_payment": "refund", "offers": [{"sku": name, "unit_price": 1999, "units_per_order_max": 1}]})
        return {"SALE": name, "SKU": name, "API_KEY": self.secret("backend_key_file")}


@contextlib.contextmanager
def cluster(build, *options, **limits):
    c = Cluster(build, *options, **limits)
    try:
        yield c
    finally:
        c.close()


class Results:
    def __init__(self, path):
        self.file = open(path, "a") if path else None
        self.tables = {}

    def keep(self, what, value):
        print(f"  {what}: {json.dumps(value)}", file=sys.stderr)
        if self.file:
            print(json.dumps({"what": what, "at": time.time(), "value": value}), file=self.file, flush=True)
        return value

    def row(self, *cells, columns=("#", "what", "measured", "target")):
        self.tables.setdefault(columns, []).append(cells)

    def table(self):
        """Those of one kind of columns together, in lines that a terminal shows as a table, too."""
        for columns, rows in self.tables.items():
            widths = [max(map(len, cells)) for cells in zip(columns, *rows)]
            for cells in (columns, ["-" * width for width in widths], *rows):
                print("| " + " | ".join(cell.ljust(width) for cell, width in zip(cells, widths)) + " |")
            print()


def median(values, key):
    return statistics.median(v[key] for v in values)


def bench_rate(c, connections, seconds, *more):
    result = c.measure("orders", "--connections", connections, "--duration", f"{seconds}s", *more)
    peers.require_orders(result["answers"])
    errors = sum(count for code, count in result["answers"].items() if code != "OK")
    return {"rate": result["answered_per_second"], "errors": errors, **{f"{k}_ms": v for k, v in result["latency_ms"].items()},
            "generator_us": result["generator_us_per_request"]}


# {system: its protocol, copies of an order, what is true of an order that was acknowledged}
SYSTEMS = {"holdfast": ("HTTP", "3", "is synced on a majority"),
           "Redis + Lua": ("Redis", "1", "may be lost (synced every second)"),
           "PostgreSQL": ("PostgreSQL", "1", "is synced"),
           "etcd": ("HTTP", "3", "is synced on a majority")}


def cost_of_orders(c: Cluster, connections: int, seconds: int) -> dict[str, Any]:
    """A run of wrk with the CPU time of each process."""
    pids = {name: process["pid"] for name, process in c.state["processes"].items()}
    sale, url = c.sale(), c.state["addresses"]["url"]
    run = peers.with_cost(pids, lambda: peers.wrk(url, connections, seconds, peers.HERE / "orders.lua", sale))
    peers.require_success(run["refused"], run["requests"])
    return run


def other_systems(a: argparse.Namespace, r: Results) -> None:
    """Rate and processor time of orders in other stores, each over its own protocol, without TLS and without a second store."""
    found: dict[str, list[dict[str, Any]]] = {system: [] for system in SYSTEMS}
    with cluster(a.build, "--no-postgres") as c:
        holdfast = functools.partial(cost_of_orders, c, 128)
        for _ in range(a.rounds):
            for system, run in zip(SYSTEMS, (holdfast, peers.redis, peers.postgres, peers.etcd)):
                found[system].append(r.keep(f"peer {system}", run(a.seconds)))
    for system, facts in SYSTEMS.items():
        rate = statistics.median(ours["rate"] / theirs["rate"] for theirs, ours in zip(found[system], found["holdfast"]))
        r.row(system, f"{rate:.1f} ×", f"{statistics.median(sum(run['us'].values()) for run in found[system]):.1f} µs", *facts,
              columns=("system", "holdfast's rate", "processor time", "protocol", "copies", "an acknowledged order"))


def encryption(a: argparse.Namespace, r: Results) -> None:
    """Processor time for an order with encrypted links between all processes, and with plain ones, in turns."""
    found: dict[str, list[dict[str, float]]] = {"plain": [], "encrypted": []}
    with cluster(a.build, "--no-postgres", encrypted=False) as plain, cluster(a.build, "--no-postgres") as encrypted:
        for turn in range(a.rounds * Sizes.turns // 2 or 1):
            both = [("plain", plain), ("encrypted", encrypted)]
            for name, c in both if turn % 2 else both[::-1]:
                run = cost_of_orders(c, 64, Sizes.turn_seconds)
                nodes = sorted((us for process, us in run["us"].items() if process.startswith("node-")), reverse=True)
                found[name].append({"gateway": run["us"]["gateway"], "leader": nodes[0], "followers": sum(nodes[1:])})
                r.keep(f"encryption {name}", run)
    for name, rounds in found.items():
        r.row("", f"processor time of an order, {name} links", in_parts(rounds), "")


def in_parts(rounds: list[dict[str, float]]) -> str:
    parts = {name: median(rounds, name) for name in rounds[0]}
    names = " + ".join(f"{name} {us:,.1f}" for name, us in parts.items())
    return f"{sum(parts.values()):,.1f} µs" + (f" = {names}" if len(parts) > 1 else "")


def rush(a, r):
    """A rush that outlasts a checkpoint of each node: the seconds one by one, because the worst is what counts."""
    with cluster(a.build, "--no-postgres", orders_max=Sizes.rush_seconds * 80000) as c:
        sale, url = c.sale(), c.state["addresses"]["url"]
        runs = [r.keep(f"rush {second}", peers.wrk(url, 128, 1, peers.HERE / "orders.lua", sale))
                for second in range(Sizes.rush_seconds)]
    for run in runs:
        peers.require_success(run["errors"], run["requests"])
    rates = sorted(run["rate"] for run in runs)
    r.row("", f"a rush of {Sizes.rush_seconds} s, 128 connections, second by second",
          f"median {statistics.median(rates):,.0f}/s, lowest {rates[0]:,.0f} and {rates[1]:,.0f}/s, highest p99 "
          f"{max(run['p99_ms'] for run in runs):.0f} ms", "")


def p4(a, r):
    """Latency at half of the highest rate, open loop."""
    with cluster(a.build, "--no-postgres") as c:
        top = bench_rate(c, 128, a.seconds)["rate"]
        rate = int(top / 2)
        runs = []
        for _ in range(a.rounds):
            runs.append(r.keep("p4", bench_rate(c, 128, a.seconds, "--rate", rate)))
            c.drain()
    if errors := sum(run["errors"] for run in runs):
        raise SystemExit(f"WRONG: {errors} orders did not succeed, so the highest percentiles would lack them")
    r.row("P4", f"latency at {rate:,}/s, open loop",
          " ".join(f"{q} {median(runs, key):.2f} ms" for q, key in (("p50", "p50_ms"), ("p99", "p99_ms"), ("p99.9", "p999_ms"))),
          "p50 ≤ 1 ms, p99 ≤ 3 ms, p99.9 ≤ 10 ms")


def p6(a, r):
    """Fail-over."""
    with cluster(a.build) as c:
        result = r.keep("p6", c.measure("failover", "--cycles", a.cycles, timeout=a.cycles * 120))
    r.row("P6", f"leader killed with -9, {result['kills']} times, to the first new acknowledgement over HTTP",
          f"mean {result['mean_ms']:.0f} p50 {result['p50_ms']:.0f} p99 {result['p99_ms']:.0f} max "
          f"{result['max_ms']:.0f} ms", "mean ≤ 100 ms, p99 ≤ 250 ms (first: mean ≤ 300)")


def p7(a, r):
    """The persister alone, and what it costs the orders' latency."""
    text = peers.output(a.build / "tests/bench/persister_bench", "--orders", Sizes.persisted_orders)
    r.keep("p7 persister_bench", text.strip())
    r.row("P7", "persister alone", f"`{text.strip().splitlines()[-1]}`", "≥ 100k orders/s")
    rate = 5000
    runs = {"with": [], "without": []}
    for _ in range(a.rounds):
        for what, options in (("without", ["--no-postgres"]), ("with", [])):
            with cluster(a.build, *options) as c:
                runs[what].append(r.keep(f"p7 {what}", bench_rate(c, 128, a.seconds, "--rate", rate)))
    r.row("P7", f"orders' p99 at {rate:,}/s with PostgreSQL, and without",
          f"{median(runs['with'], 'p99_ms'):.2f} ms, {median(runs['without'], 'p99_ms'):.2f} ms without", "not worse")


PARTS = {"encryption": encryption, "rush": rush, "p4": p4, "p6": p6, "p7": p7, "peers": other_systems}


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--build", type=pathlib.Path, default=TOP / "build-demo")
    parser.add_argument("--seconds", type=int, default=8)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--cycles", type=int, default=30)
    parser.add_argument("--out")
    parser.add_argument("--short", action="store_true")
    parser.add_argument("parts", nargs="*", default=[])
    a = parser.parse_args()
    unknown = set(a.parts) - set(PARTS)
    if unknown:
        parser.error(f"no part {', '.join(unknown)}: {', '.join(PARTS)}")
    a.build = a.build.resolve()
    if a.short:
        Sizes.shorten(a)
    r = Results(a.out)
    for name, part in PARTS.items():
        if not a.parts or name in a.parts:
            print(name, file=sys.stderr)
            part(a, r)
    r.table()


if __name__ == "__main__":
    main()
