#!/usr/bin/env python3
"""How fast an emptied node catches up, and how much it delays orders.

Three nodes and a gateway run on this machine, without PostgreSQL. After --records orders, an open-loop load of --rate
orders a second runs through these turns in each round:

  before   All three nodes run.
  sent     The leader sends its checkpoint to holdfastctl, as it does to a node on another host.
  deleted  A follower is down, and its files are deleted. Nothing catches up.
  apart    That follower catches up in --memory-dir and at idle priority, which stand in for a host of its own.
  shared   It catches up again, on the disk and the cores of the other nodes.

Nothing else should run on the machine. The exit status is 1 after a wrong outcome or an election, or if a ratio to `before` is
above RATIO_MAX. The limit of the p99 applies to `sent`, because a follower on this machine still takes cores from the others.
"""
import argparse
import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time

import peers

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[2] / "tools" / name) for name in ("chaos", "local")]
from cluster import Cluster  # noqa: E402

FILL_RATE = 10000
WARMUP_S = 1.5  # holdfast-bench measures after its first second
RATIO_MAX = {("sent", "p99"): 1.5, ("apart", "p999"): 2}


class Bench:
    def __init__(self, cluster, build):
        self.program = pathlib.Path(build).resolve() / "tools/bench/holdfast-bench"
        self.cluster = cluster
        stage = cluster.stage
        for name in ("backend", "admin"):
            pathlib.Path(cluster.path(f"{name}.key")).write_text(stage.keys[name] + "\n")
            pathlib.Path(cluster.path(f"{name}.key")).chmod(0o600)

    def orders(self, seconds, rate, connections=64):
        c = self.cluster
        done = subprocess.run(
            [self.program, "orders", "--json", "--url", f"http://127.0.0.1:{c.stage.ports['public']}",
             "--admin-url", f"http://127.0.0.1:{c.stage.ports['admin']}", "--api-key-file", c.path("backend.key"),
             "--admin-key-file", c.path("admin.key"), "--payment-secret-file", c.path("payment.secret"),
             "--duration", f"{seconds}s", "--rate", str(rate), "--connections", str(connections)],
            capture_output=True, text=True, timeout=seconds + 120)
        if done.returncode != 0:
            raise SystemExit(f"WRONG: {done.stdout}\n{done.stderr}")
        result = json.loads(done.stdout)
        peers.require_orders(result["answers"])
        return result


def wait_said(node, pattern):
    while True:
        for text in list(node.process.lines):
            found = re.search(pattern, text)
            if found:
                return found
        if not node.running():
            raise SystemExit(f"node {node.id} ended: " + "\n".join(node.process.lines[-20:]))
        time.sleep(0.05)


def latency_during(bench, o, action):
    """Runs `action` under load, and returns the latencies of the worst slice."""
    def delayed():
        time.sleep(WARMUP_S)
        action()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        running = pool.submit(delayed)
        slices = [bench.orders(o.slice, o.rate)["latency_ms"]]
        while not running.done():
            slices.append(bench.orders(o.slice, o.rate)["latency_ms"])
        running.result()
    return {name: max(one[name] for one in slices) for name in ("p99", "p999")}


def delete(folder):
    """The sync makes the file system release the blocks now instead of during a later turn."""
    shutil.rmtree(folder)
    os.sync()


def send_checkpoint(cluster, memory_dir):
    with tempfile.TemporaryDirectory(dir=memory_dir) as memory:
        cluster.ctl("snapshot", "save", f"{memory}/snapshot", "--newest", "--node", str(cluster.leader().id))


def catch_up(node, transfers, policy):
    begun = time.monotonic()
    node.start()
    for thread in os.listdir(f"/proc/{node.process.pid}/task"):  # Later threads inherit it.
        os.sched_setscheduler(int(thread), policy, os.sched_param(0))
    line = wait_said(node, r"install: loaded .*mb=([\d.]+)")
    wait_said(node, r"the log is whole")
    transfers.append({"mb": float(line[1]), "caught_up_s": time.monotonic() - begun})


def run_round(bench, o, node, transfers):
    on_disk = node.dir
    turns = {"before": latency_during(bench, o, lambda: None),
             "sent": latency_during(bench, o, lambda: send_checkpoint(bench.cluster, o.memory_dir))}
    node.kill()
    turns["deleted"] = latency_during(bench, o, lambda: delete(on_disk))
    with tempfile.TemporaryDirectory(dir=o.memory_dir) as memory:
        node.dir = f"{memory}/node"
        turns["apart"] = latency_during(bench, o, lambda: catch_up(node, [], os.SCHED_IDLE))
        node.kill()
    node.dir = on_disk
    turns["shared"] = latency_during(bench, o, lambda: catch_up(node, transfers, os.SCHED_OTHER))
    return turns


def summarize(rounds, turn):
    summary = {}
    for name in ("p99", "p999"):
        ratios = [turns[turn][name] / turns["before"][name] for turns in rounds]
        summary[name] = {"ms": round(statistics.median(turns[turn][name] for turns in rounds), 1),
                         "ratio": round(statistics.median(ratios), 2), "range": [round(min(ratios), 2), round(max(ratios), 2)]}
    return summary


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build")
    parser.add_argument("--records", type=int, default=150000)
    parser.add_argument("--rate", type=int, default=2000)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--slice", type=int, default=10, help="seconds over which a percentile is taken")
    parser.add_argument("--memory-dir", default="/dev/shm")
    parser.add_argument("--catch-up-rate", default="64MiB")
    parser.add_argument("--trailing", type=int, default=8192)
    parser.add_argument("--no-limits", action="store_true", help="fail only after a wrong outcome")
    o = parser.parse_args()
    room = str(o.records * 3 + 1000000)
    options = ("--catch-up-rate", o.catch_up_rate, "--trailing-entries", str(o.trailing), "--checkpoint-interval", "10s",
               "--orders-max", room,
               "--events-max", str(o.records * 6 + 2000000), "--idempotency-max", room, "--users-max", room)
    with Cluster(o.build, nodes=3, node_options=options) as c:
        bench = Bench(c, o.build)
        while c.leader().status()["orders"] < o.records:
            bench.orders(2, FILL_RATE, 256)
        while c.leader().status()["first_index"] <= 2:  # else it would get the log, not a checkpoint
            bench.orders(5, o.rate)
        leader = c.leader()
        node = next(n for n in c.nodes if n is not leader)
        terms = {n.id: (n.status()["term"], n.status()["elections"]) for n in c.nodes if n is not node}
        transfers = []
        rounds = [run_round(bench, o, node, transfers) for _ in range(o.rounds)]
        after = {n.id: (n.status()["term"], n.status()["elections"]) for n in c.nodes if n is not node}
        result = {name: round(statistics.median(one[name] for one in transfers), 1) for name in ("mb", "caught_up_s")}
        result |= {turn: summarize(rounds, turn) for turn in rounds[0]}
        result |= {"elections": sum(after[k] != terms[k] for k in after), "digests_equal": len(set(c.digests().values())) == 1}
    print(json.dumps(result, indent=2))
    slow = result["elections"] != 0 or any(result[turn][name]["ratio"] > most for (turn, name), most in RATIO_MAX.items())
    wrong = not result["digests_equal"] or (slow and not o.no_limits)
    sys.exit(1 if wrong else 0)


if __name__ == "__main__":
    main()
