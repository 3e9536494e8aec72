#!/usr/bin/env python3
"""A moment of each command that docs/reference/benchmarks.md names: the figures mean nothing, but the commands work.

Usage: short_runs.py BUILD PART     PART: path, carts, peers, orders, everything, crowd, waiting, database, programs or page

page: the page names no command that is missing here. Programs that are not installed are a failure: tools/setup bench
installs them.
"""
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile
import time

TOP = pathlib.Path(__file__).resolve().parents[2]
PAGE = TOP / "docs/reference/benchmarks.md"
MEASURE, CROWD = "tests/bench/measure.py --build BUILD --short ", "tests/bench/crowd.py --build BUILD --short "
PATH = "tests/bench/whole_path.py --build BUILD --short "
OF_OTHER_TESTS = {"tests/bench/path_report.py results.json": "bench-figures",
                  "tests/bench/small_host.py build-demo": "bench-small-host",
                  "tests/bench/page_load.py build-demo": "bench-page-load",
                  "tests/bench/scale/scale.py build-test": "bench-scale",
                  "tests/integration/year/year.py build-test --no-restarts": "bench-year",
                  "tests/bench/recovery.py build-test": "bench-recovery",
                  "tests/integration/cluster/membership.py build-test --long --only rolling": "membership-rolling",
                  "tests/integration/cluster/resets.py build-test": "resets",
                  "holdfast-bench rush --state .demo/demo.json --people 1000000 --units 10000 --within 10s --kill-leader": "rush",
                  "holdfast-bench failover --state .demo/demo.json --cycles 30": "bench-everything, by p6"}
# {part: {a command of the page: its short form}}
RUNS = {
    "path": {"tests/bench/whole_path.py --out results.json": PATH + "--out EMPTY/results.json",
             "tests/bench/whole_path.py order refusal": PATH + "refusal",
             "tests/bench/whole_path.py --than OTHER-BUILD": PATH + "--than BUILD refusal batch"},
    "carts": {"tests/bench/carts.py build-demo": "tests/bench/carts.py BUILD --short",
              "tests/bench/cart_life.py build-demo": "tests/bench/cart_life.py BUILD --short"},
    "peers": {"tests/bench/measure.py peers": MEASURE + "peers"},
    "orders": {"tests/bench/measure.py encryption": MEASURE + "encryption",
               "tests/bench/measure.py rush": MEASURE + "rush",
               "tests/bench/backup_cost.py build-demo": "tests/bench/backup_cost.py BUILD --short --rate 1000",
               "tests/bench/distant_nodes.py": "tests/bench/distant_nodes.py --build BUILD --short",
               "tests/bench/measure.py p4": MEASURE + "p4"},
    "everything": {"tests/bench/measure.py --out results.jsonl": MEASURE + "--out EMPTY/results.jsonl p6 p7"},
    "crowd": {f"tests/bench/crowd.py {part}": CROWD + part for part in ("reads", "storm", "refusals", "clients")},
    "waiting": {"tests/bench/waiting.py --out waiting.json":
                    "tests/bench/waiting.py --build BUILD --than BUILD --short --out EMPTY/waiting.json"},
    "database": {"tests/bench/backup_cycle.py build-demo": "tests/bench/backup_cycle.py BUILD --short --rate 1000",
                 "tests/bench/old_orders.py build-demo --reads 5000": "tests/bench/old_orders.py BUILD --orders 6400 --reads 50",
                 "tests/bench/moving_shard.py build-demo --orders 300000": "tests/bench/moving_shard.py BUILD --orders 100",
                 "tests/bench/steps.py build-demo": "tests/bench/steps.py BUILD --count 10 --rounds 1",
                 "tests/bench/relay_bench.py build-demo": "tests/bench/relay_bench.py BUILD --events 500",
                 "build-demo/tests/bench/persister_bench --orders 500000": "BUILD/tests/bench/persister_bench --orders 1000"},
    "programs": {"build-demo/tests/bench/engine_bench": "BUILD/tests/bench/engine_bench --orders 1000 --users 1000 --rounds 1",
                 "build-demo/tests/bench/token_bench": "BUILD/tests/bench/token_bench",
                 "build-demo/tests/bench/checkpoint_bench --directory EMPTY --records 10000000 --dirty 1000000":
                     "BUILD/tests/bench/checkpoint_bench --directory EMPTY --records 10000 --dirty 1000 --seconds 1",
                 "build-demo/tests/bench/log_bench -d EMPTY -s 16384 -w 8 -t 8":
                     "BUILD/tests/bench/log_bench -d EMPTY -s 16384 -w 8 -t 1",
                 "tests/bench/catch_up.py build-demo":
                     "tests/bench/catch_up.py BUILD --records 100 --rate 200 --rounds 1 --slice 1 --trailing 64 --no-limits"},
}


def named() -> set[str]:
    """What the page tells its reader to run, but for the set-up."""
    text = PAGE.read_text(encoding="utf-8")
    blocks = re.findall(r"^```\n(.*?)^```", text, re.MULTILINE | re.DOTALL)
    lines = [line.partition("#")[0].strip() for block in blocks for line in block.splitlines()]
    found = re.findall(r"`([^`\n]+)`", text) + lines
    return {c for c in found if re.match(r"(build\S*/|tests/|holdfast-bench )", c) and (" " in c or "/bench/" in c)}


def check_page() -> None:
    known = {command for runs in RUNS.values() for command in runs} | set(OF_OTHER_TESTS)
    assert named() == known, f"only on the page: {named() - known}; only here: {known - named()}"
    print(f"{len(known)} commands")


def run(command: str, build: pathlib.Path) -> None:
    with tempfile.TemporaryDirectory(dir="/var/tmp") as empty:
        arguments = [word.replace("BUILD", str(build)).replace("EMPTY", empty) for word in shlex.split(command)]
        begun = time.monotonic()
        done = subprocess.run(arguments, cwd=TOP, capture_output=True, text=True, check=False, timeout=600)
        print(f"{time.monotonic() - begun:5.1f} s {command}", *done.stdout.splitlines()[-8:], sep="\n    ", flush=True)
        assert done.returncode == 0, f"{shlex.join(arguments)}: {done.returncode}\n{done.stdout}\n{done.stderr}"


def main() -> None:
    build, part = pathlib.Path(sys.argv[1]).resolve(), sys.argv[2]
    if part == "page":
        check_page()
        return
    for command in RUNS[part].values():
        run(command, build)


if __name__ == "__main__":
    main()
