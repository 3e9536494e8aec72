#!/usr/bin/env python3
"""kill -9 of each node in turn, then of all at once, during load: no acknowledged order is lost.

Usage: sale_kill.py BUILD

A cluster of its own by `holdfastctl demo up`; `holdfast-bench orders` loads it all the while and, told to
stop, asks again for every order whose outcome it does not know and compares what was acknowledged with
what the cluster lists; then a small flash sale with the leader killed in its rush, and a draw with it killed while
people enter; then `holdfastctl audit`.
"""
import json
import os
import pathlib
import signal
import subprocess
import time

import harness  # noqa: F401
from demo_cluster import BUILD, DEMO, ENVIRONMENT, ctl, demo
from processes import start_time, wait, wait_until

STEP_TIMEOUT_S = 120
BENCH = BUILD + "/tools/bench/holdfast-bench"


def kill(state, names):
    """-9, by the recorded process id, if the start time says that it is still that process."""
    for name in names:
        process = json.loads(state.read_text())["processes"][name]
        assert start_time(process["pid"]) == process["start"], f"{name} is another process"
        os.kill(process["pid"], signal.SIGKILL)


def wait_ready():
    def is_ready():
        found = DEMO.ctl_json("endpoint", "status", status=None) or []
        return sum(bool(n.get("ready")) for n in found) >= 3 and any(n.get("role") == "leader" for n in found)
    wait("the cluster is ready", is_ready, STEP_TIMEOUT_S, 0.2)


def kill_in_turn(state):
    nodes = [f"node-{n['id']}" for n in json.loads(state.read_text())["nodes"]]
    # Open loop, and far below what the machine can do: the point is what is in flight, not how much.
    load = subprocess.Popen([BENCH, "orders", "--state", state, "--rate", "400", "--duration", "10m",
                             "--connections", "128", "--warmup", "0s"], stdout=subprocess.PIPE,
                            stderr=subprocess.STDOUT, text=True)
    try:
        for victims in [[n] for n in nodes] + [nodes]:
            time.sleep(2)
            print("kill -9", *victims, flush=True)
            kill(state, victims)
            time.sleep(1)
            ctl("demo", "up", "--dir", state.parent)
            wait_ready()
        time.sleep(2)
        assert load.poll() is None, "the load ended by itself"
        load.send_signal(signal.SIGTERM)
        text, _ = load.communicate(timeout=STEP_TIMEOUT_S)
    finally:
        load.kill()
        load.wait()
    assert load.returncode == 0 and "answers    OK" in text, text


def play(command, state, *options):
    done = subprocess.run([BENCH, command, "--state", state, "--ctl", DEMO.holdfastctl, "--kill-leader", *options],
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=2 * STEP_TIMEOUT_S)
    assert done.returncode == 0, done.stdout


def small_sale(state):
    play("sale", state, "--events", "--buyers", "400", "--units", "40", "--eligibilities", "300", "--payers", "28",
         "--early", "8", "--connections", "100", "--rush", "1s", "--payment-timeout", "6s")


def interrupted_sale(state):
    """Ctrl-C leaves no webhook behind that nobody answers."""
    def webhooks():
        return [w["name"] for w in ctl("webhook", "list")]
    before = webhooks()
    sale = subprocess.Popen([BENCH, "sale", "--state", state, "--ctl", DEMO.holdfastctl, "--events", "--buyers", "40",
                             "--units", "4", "--eligibilities", "30", "--payers", "2", "--payment-timeout", "60s"],
                            stdout=subprocess.DEVNULL, stderr=subprocess.STDOUT)
    try:
        wait_until(lambda: webhooks() != before, STEP_TIMEOUT_S, 0.2)
        assert webhooks() != before, "no webhook was registered"
        sale.send_signal(signal.SIGINT)
        assert sale.wait(timeout=STEP_TIMEOUT_S) == -signal.SIGINT
    finally:
        sale.kill()
        sale.wait()
    wait("the webhook is removed when the sale is gone", lambda: webhooks() == before, 2 * STEP_TIMEOUT_S, 0.1)


def small_draw(state):
    play("draw", state, "--buyers", "3000", "--units", "30", "--payers", "20", "--payment-timeout", "5s")


if __name__ == "__main__":
    ENVIRONMENT.update(os.environ)  # It has the stage's small capacities, with which nodes restart quickly.
    with demo() as base:
        for step in (kill_in_turn, small_sale, interrupted_sale, small_draw):
            step(pathlib.Path(base, "demo/demo.json"))
        wait_ready()
        ctl("audit")
