#!/usr/bin/env python3
"""Measures what a crowd behind nginx with the packaged cache rules costs the gateway and the nodes. README.md has the method.

Usage: tests/bench/waiting.py [--build DIR] [--than OTHER-BUILD] [--buyers N] [--short] [--out FILE]

It takes eleven minutes, because the people wait in real time. --than: another build runs at the same time.
--short: under a minute, which shows that it works. --out: the file for path_report.py --waiting.
"""
import argparse
import asyncio
import concurrent.futures
import contextlib
import dataclasses
import multiprocessing
import os
import pathlib
import statistics
import sys
import threading
import time
import traceback
from typing import Any

import measure
import path_tables
import peers
import waiting_tables

sys.path[:0] = [str(measure.TOP / "tools/local"), str(measure.TOP / "tests/support")]
from clients.metrics import metric, metrics  # noqa: E402
from clients.waiting_shop import DROP, SALES, WaitingShop  # noqa: E402
from cluster import Cluster  # noqa: E402
from clusters.nginx_cache import cache_before  # noqa: E402
from waiting_crowd import SALE_OF, SHOP_ORIGIN, Crowd, Plan  # noqa: E402

SHORT = Plan(arrivals=2, wait=24, draw=2, rush=1, payment=2, turn=3, settle=3, steady=12, stay=40)
LIMITS = [f"--{table}-max=200000" for table in ("orders", "users", "eligibilities", "idempotency", "events")]
PEOPLE_PER_UNIT = 100
# What the shop and this program send to the gateway directly.
DIRECT_ROUTES = ("/metrics", "/draw", "/adjustments", "/payments/")


def read_counters(cluster: Cluster) -> dict[str, float]:
    requests = [count for name, count in metrics(cluster.stage).items()
                if name.startswith("holdfast_http_requests_total") and not any(route in name for route in DIRECT_ROUTES)]
    return {"requests": sum(requests), "node_reads": sum(metric(node, "holdfast_reads_total") for node in cluster.nodes),
            "gateway_s": peers.used_s(cluster.stage.gateway.child.pid),
            "nodes_s": sum(peers.used_s(node.process.child.pid) for node in cluster.nodes)}


def run_crowd(build: pathlib.Path, roles: dict[str, int], plan: Plan, settle_s: float, starting: threading.Lock,
              started: threading.Barrier) -> dict[str, Any]:
    """On a cluster and a cache of its own. The clusters start one after the other, and the crowds together."""
    with contextlib.ExitStack() as stack:
        stack.callback(started.abort)
        stack.push(lambda _kind, error, _trace: traceback.print_exception(error) if error else None)  # the others run on
        with starting:
            cluster = stack.enter_context(Cluster(build, node_options=LIMITS, gateway_options=["--allow-origin", SHOP_ORIGIN]))
        port = stack.enter_context(cache_before(cluster.stage.ports["public"]))
        started.wait()
        start_s = time.time() + settle_s
        units = {sale: sum(count for role, count in roles.items() if SALE_OF.get(role) == sale and role != "visitor")
                 // PEOPLE_PER_UNIT for sale in SALES}
        shop = WaitingShop(cluster.stage, start_s + plan.opening, start_s + plan.opening - plan.draw, units)
        crowd = Crowd(shop, port, plan, start_s)
        time.sleep(max(0, start_s - 1 - time.time()))
        before = read_counters(cluster)
        groups = asyncio.run(crowd.run(roles))
        used = {name: round(value - before[name], 2) for name, value in read_counters(cluster).items()}
        passed, refreshes = crowd.cache.passed, crowd.cache.refreshes
        assert used["requests"] == passed + refreshes, f"nginx reported {passed} + {refreshes} requests, the gateway {used}"
        orders = sum(kinds["order"] for group in groups.values() for kinds in group["sent"].values())
        assert orders == units[DROP] == len(cluster.stage.items(f"/v1/orders?sale_id={DROP}")), f"{orders} orders for {units}"
        return {"people": sum(roles.values()), **used, "refreshes": refreshes,
                "late_s": round(statistics.fmean(crowd.delays_s or [0]), 2), "groups": groups}


def read_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--build", type=pathlib.Path, default=measure.TOP / "build-demo")
    parser.add_argument("--than", type=pathlib.Path)
    parser.add_argument("--buyers", type=int, default=8000)
    parser.add_argument("--short", action="store_true")
    parser.add_argument("--out", type=pathlib.Path)
    return parser.parse_args()


def main() -> None:
    a = read_arguments()
    plan, settle_s = Plan(), measure.Sizes.settle_seconds
    crowds = {"buyers": {"buyer": a.buyers},
              "others": {"embedded": 200, "visitor": 200, "line": 600, "draw": 600, "bystander": 5000},
              "nobody": {}}
    if a.short:
        plan, settle_s = SHORT, 2
        crowds = {name: dict.fromkeys(roles, PEOPLE_PER_UNIT) for name, roles in crowds.items()}
    builds = {"this": a.build, **({"other": a.than} if a.than else {})}
    count = len(builds) * len(crowds)
    with multiprocessing.Manager() as manager, concurrent.futures.ProcessPoolExecutor(count) as pool:
        shared = (plan, settle_s, manager.Lock(), manager.Barrier(count))
        runs = {name: {crowd: pool.submit(run_crowd, build, roles, *shared) for crowd, roles in crowds.items()}
                for name, build in builds.items()}
    results = {"conditions": {"date": time.strftime("%Y-%m-%d"), "cores": len(os.sched_getaffinity(0)),
                              "load_average": round(os.getloadavg()[1], 1), **dataclasses.asdict(plan)},
               "builds": {name: {crowd: run.result() for crowd, run in of_build.items()} for name, of_build in runs.items()}}
    if a.out:
        a.out.write_text(path_tables.as_json(results))
    print(waiting_tables.totals(results), waiting_tables.per_person(results), sep="\n\n")


if __name__ == "__main__":
    main()
