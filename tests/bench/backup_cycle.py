#!/usr/bin/env python3
"""The CPU time of the backup's periodic work: one snapshot, its verification, and one dump of PostgreSQL.

Usage: tests/bench/backup_cycle.py BUILD [--rate N] [--seconds N] [--short]

The backup service starts on an empty cluster, which then takes orders. When they have reached PostgreSQL, the cluster is
idle until the service's second cycle, whose cost is divided by the number of orders. That cycle also replays the log of
all orders. Nothing else should run on the machine.
"""
import argparse
import json
import pathlib
import subprocess
import time
from collections.abc import Iterable

import measure
import peers


def wait_for_cycle(log: Iterable[str]) -> None:
    missing = {": verified ", ": saved and verified "}  # the snapshot and the dump
    for line in log:
        missing = {words for words in missing if words not in line}
        if not missing:
            return
    raise SystemExit("WRONG: the backup service has ended")


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--rate", type=int, default=10000)
    parser.add_argument("--seconds", type=int, default=30)
    parser.add_argument("--short", action="store_true")
    options = parser.parse_args()
    if options.short:
        measure.Sizes.shorten(options)
    interval_s = 6 * options.seconds + 30  # holdfast-bench takes longer to list and check the orders than to place them.
    with measure.cluster(options.build.resolve()) as cluster:
        state = cluster.state
        command = [cluster.ctl, "backup", "run", f"{cluster.dir}/backup", "--snapshot-every", f"{interval_s}s",
                   "--endpoints", state["addresses"]["endpoints"], "--cluster-key-file", state["secrets"]["cluster_key_file"],
                   "--postgres-url", cluster.secret("postgres_url_file")]
        due = time.monotonic() + interval_s
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as service:
            try:
                assert service.stderr is not None
                wait_for_cycle(service.stderr)
                answers = cluster.measure("orders", "--connections", 64, "--duration", f"{options.seconds}s",
                                          "--rate", options.rate)["answers"]
                peers.require_orders(answers)
                orders = answers["OK"]
                cluster.drain()
                if time.monotonic() > due - 2:
                    raise SystemExit("The second cycle began before PostgreSQL had all orders; lower --rate")
                time.sleep(due - 2 - time.monotonic())
                pids = {"service": service.pid} | {name: process["pid"] for name, process in state["processes"].items()}
                before = {name: peers.used_s(pid) for name, pid in pids.items()}
                wait_for_cycle(service.stderr)
                used = {name: round((peers.used_s(pid) - before[name]) * 1e6 / orders, 2) for name, pid in pids.items()}
            finally:
                service.terminate()
    print(json.dumps({"orders": orders, "us_per_stored_order": used, "total": round(sum(used.values()), 2)}, indent=2))


if __name__ == "__main__":
    main()
