#!/usr/bin/env python3
"""How far the continuous backup lags behind the cluster, and what it costs orders.

Usage: tests/bench/backup_cost.py BUILD [--rate N] [--seconds N] [--rounds N] [--snapshot-every TIME] [--short]

Two clusters run side by side, each with three nodes, a gateway and no PostgreSQL. One has a backup service. They take
turns under an open-loop load, and each figure is the median of the turns. The lag is sampled from outside: the time
from seeing an index committed to seeing a node report it as saved. The first snapshot is not measured; to include
snapshots and their verification, pass a short --snapshot-every. Nothing else should run on the machine.
Exits with status 1 if an outcome is wrong or the backup fails its verification.
"""
import argparse
import collections
import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import re
import statistics
import subprocess
import sys
import time
import urllib.request
from collections.abc import Iterable, Iterator

import measure
import peers

SAMPLE_S = 0.1
INDEXES = re.compile(r"^holdfast_(raft_commit|backup_saved)_index (\S+)$", re.MULTILINE)
FIGURES = re.compile(r"answered +(?P<rate>\d+)/s.* p50 (?P<p50>\S+).* p99 (?P<p99>\S+).* OK (?P<orders>\d+)", re.DOTALL)


def read_indexes(cluster: measure.Cluster) -> dict[str, float]:
    address = cluster.state["addresses"]["monitoring"].split(",")[0]
    with urllib.request.urlopen(f"http://{address}/metrics", timeout=60) as response:
        return {name: float(value) for name, value in INDEXES.findall(response.read().decode())}


def sample_lag(cluster: measure.Cluster, load: concurrent.futures.Future, has_backup: bool) -> list[float]:
    """Seconds, too high by SAMPLE_S at most. Both clusters are sampled, so that both pay for it."""
    unsaved: collections.deque[tuple[float, float]] = collections.deque()
    lags = []
    while not load.done() or unsaved:
        asked = time.monotonic()
        indexes = read_indexes(cluster)
        if has_backup and not load.done():
            unsaved.append((indexes["raft_commit"], asked))
        while unsaved and unsaved[0][0] <= indexes.get("backup_saved", 0):
            lags.append(time.monotonic() - unsaved.popleft()[1])
        if unsaved and asked - unsaved[0][1] > 120:
            raise SystemExit("WRONG: the backup does not catch up")
        time.sleep(SAMPLE_S)
    return lags


def service_s(pid: int) -> float:
    """CPU time of the service and of its jobs that have ended."""
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text(encoding="ascii").rpartition(")")[2].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


def take_turn(cluster: measure.Cluster, service: int | None,
              options: argparse.Namespace) -> tuple[dict[str, float], list[float]]:
    pids = [process["pid"] for process in cluster.state["processes"].values()]

    def used_s() -> tuple[float, float]:
        return sum(map(peers.used_s, pids)), service_s(service) if service else 0

    def wait_for_load(output: Iterable[str]) -> tuple[str, tuple[float, float]]:
        """holdfast-bench prints its figures before it lists and checks the orders, which must not count as their cost."""
        return "".join(itertools.takewhile(lambda line: line != "outcome\n", output)), used_s()

    command = [str(cluster.bench), "orders", "--state", f"{cluster.dir}/demo.json", "--connections", "64",
               "--duration", f"{options.seconds}s", "--rate", str(options.rate)]
    before = used_s()
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as bench, concurrent.futures.ThreadPoolExecutor(1) as pool:
        assert bench.stdout is not None
        load = pool.submit(wait_for_load, bench.stdout)
        lags = sample_lag(cluster, load, service is not None)
        printed, after = load.result()
        checks = bench.stdout.read()
    figures = FIGURES.search(printed)
    if bench.returncode != 0 or not figures:
        raise SystemExit(f"WRONG:\n{printed}{checks}")
    peers.require_orders({code: int(count) for code, count in re.findall(r"(\w+) (\d+)", printed.rpartition("answers")[2])})
    cluster_us, service_us = ((later - earlier) * 1e6 / int(figures["orders"]) for later, earlier in zip(after, before))
    return {"orders_per_second": float(figures["rate"]), "cluster_us_per_order": cluster_us, "service_us_per_order": service_us,
            "p50_ms": float(figures["p50"]), "p99_ms": float(figures["p99"])}, lags


@contextlib.contextmanager
def backup_service(cluster: measure.Cluster, snapshot_every: str) -> Iterator[int]:
    directory = f"{cluster.dir}/backup"
    options = ["--no-postgres", "--snapshot-every", snapshot_every, "--endpoints", cluster.state["addresses"]["endpoints"],
               "--cluster-key-file", cluster.state["secrets"]["cluster_key_file"]]
    with subprocess.Popen([cluster.ctl, "backup", "run", directory, *options]) as service:
        try:
            while "backup_saved" not in read_indexes(cluster) and service.poll() is None:
                time.sleep(SAMPLE_S)
            yield service.pid
        finally:
            service.terminate()
    subprocess.run([cluster.ctl, "backup", "verify", directory], stdout=sys.stderr, check=True)


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--rate", type=int, default=10000)
    parser.add_argument("--seconds", type=int, default=5)
    parser.add_argument("--rounds", type=int, default=12)
    parser.add_argument("--snapshot-every", default="1h")
    parser.add_argument("--short", action="store_true")
    options = parser.parse_args()
    if options.short:
        measure.Sizes.shorten(options)
    turns: dict[str, list[dict[str, float]]] = {"without": [], "with": []}
    lags: list[float] = []
    build = options.build.resolve()
    with measure.cluster(build, "--no-postgres") as plain, measure.cluster(build, "--no-postgres") as saved, \
            backup_service(saved, options.snapshot_every) as service:
        both = [("without", plain, None), ("with", saved, service)]
        for number in range(options.rounds):
            for name, cluster, pid in both if number % 2 else both[::-1]:
                figures, sampled = take_turn(cluster, pid, options)
                print(f"  {name}: {json.dumps(figures)}", file=sys.stderr)
                turns[name].append(figures)
                lags += sampled
    lags.sort()
    report: dict[str, object] = {name: {key: round(measure.median(rows, key), 2) for key in rows[0]}
                                 for name, rows in turns.items()}
    report["ratios"] = {key: round(statistics.median(a[key] / b[key] for a, b in zip(turns["with"], turns["without"])), 3)
                        for key in ("cluster_us_per_order", "p50_ms", "p99_ms")}
    report["lag_s"] = {"p99": round(lags[len(lags) * 99 // 100], 2), "max": round(lags[-1], 2), "samples": len(lags)}
    print(json.dumps(report, indent=2))


if __name__ == "__main__":
    main()
