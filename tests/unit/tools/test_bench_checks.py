#!/usr/bin/env python3
"""holdfast-bench must pass against a gateway that is right and fail against each that is wrong.

Usage: test_bench_checks.py HOLDFAST_BENCH [--sample]     --sample: every fourth case, for builds beside the first

Single orders need no speed: the first one of each connection decides. A sale plays in real time: buyers click when it
opens and pay before they must. On a machine that is too slow for that they come too late to see the fault, or to pay. So
what does not end as it must is played again with four times as much time for everything, and then with sixteen times;
what is really wrong is wrong at every pace.
"""
import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

FAKE = pathlib.Path(__file__).with_name("fake_gateway.py")
FAKE_CTL = FAKE.with_name("fake_ctl.sh")
MAN = FAKE.resolve().parents[3] / "packaging/man.py"
ORDERS = ["orders", "--duration", "500ms", "--warmup", "0s", "--connections", "8", "--stock", "5"]
SALE = ["sale", "--buyers", "300", "--units", "20", "--eligibilities", "200", "--payers", "14", "--early", "6",
        "--lead", "2500ms", "--registering", "500ms", "--rush", "400ms", "--payment-timeout", "2s",
        "--connections", "40", "--limit", "30s", "--quiet"]
DRAW = ["draw", "--buyers", "200", "--units", "10", "--payers", "7", "--twice", "20", "--entering", "400ms",
        "--payment-timeout", "2s", "--connections", "40", "--limit", "30s"]
RUSH = ["rush", "--people", "400", "--units", "100", "--lead", "3s", "--within", "600ms", "--patience", "2s",
        "--payment-timeout", "2s", "--connections", "40", "--limit", "30s", "--ctl", FAKE_CTL]
# It ends within the two seconds after which a rush restarts the killed node.
SHORT_RUSH = [*RUSH, "--patience", "0s", "--lapse", "0", "--cancel", "0", "--kill-leader", "--restart-command", "true"]
EVENTS = [*SALE, "--limit", "10s", "--events", "--ctl", FAKE_CTL]
# What is run, against which fault, the exit status it must have, and what it must say.
CASES = [
    ("orders", ORDERS, "", 0, "granted = min(requested, stock)"),
    ("orders without end of stock", [*ORDERS, "--stock", "1000000"], "", 0, "ok"),
    ("orders flaky", [*ORDERS, "--rate", "1500"], "flaky", 0, "ok"),
    ("orders oversell", ORDERS, "oversell", 1, "WRONG"),
    ("orders undersell", ORDERS, "undersell", 1, "WRONG"),
    ("orders forget", [*ORDERS, "--stock", "1000000"], "forget", 1, "acknowledged orders that are not listed"),
    ("orders twice", [*ORDERS, "--stock", "1000000"], "flaky-twice", 1, "WRONG"),
    ("sale", SALE, "", 0, "every unit is accounted for"),
    ("sale flaky", SALE, "flaky", 0, "every unit is accounted for"),
    ("sale oversell", SALE, "oversell", 1, "WRONG"),
    ("sale undersell", [*SALE, "--limit", "8s"], "undersell", 1, "time limit of"),
    ("sale forget", SALE, "forget", 1, ""),
    ("sale phantom", [*SALE, "--limit", "8s"], "phantom", 1, ""),
    ("sale twice", SALE, "twice", 1, "WRONG"),
    ("sale charge", SALE, "charge", 1, ""),
    ("sale early", SALE, "early", 1, "WRONG"),
    ("sale rights", SALE, "rights", 1, "WRONG"),
    ("sale with events", EVENTS, "", 0, "events that came before an earlier one of the same order ok"),
    ("sale, an event lost", EVENTS, "event-lost", 1, "events of the sale that did not arrive WRONG: 1"),
    ("sale, an event invented", EVENTS, "event-invented", 1, "unexpected or unreadable events WRONG: 1"),
    ("sale, an event forged", EVENTS, "event-forged", 1, "events whose signature is wrong WRONG: 1"),
    ("sale, an event late", EVENTS, "event-late", 1, "an earlier one of the same order WRONG: 1"),
    ("rush", RUSH, "same-key", 0, "every buyer was correctly served or refused"),
    ("rush flaky", RUSH, "flaky", 0, "every buyer was correctly served or refused"),
    ("rush for which few come", [*RUSH, "--people", "50"], "", 0, "units sold and reserved = min(requested, stock) ok"),
    ("rush oversell", RUSH, "oversell", 1, "most units held at the same time in excess of the stock WRONG: 1"),
    ("rush undersell", RUSH, "undersell", 1, "units sold and reserved = min(requested, stock) WRONG: 99, expected 100"),
    ("rush forget", RUSH, "forget", 1, "acknowledged orders that are not listed WRONG"),
    ("rush twice", [*RUSH, "--units", "1000"], "flaky-twice", 1, "listed orders that were never acknowledged WRONG"),
    ("rush early", RUSH, "early", 1, "orders granted before the opening WRONG"),
    ("rush, sold out while there are units", [*RUSH, "--units", "1000"], "no-unit", 1,
     "SOLD_OUT while units were provably available WRONG"),
    ("rush, not open after the opening", RUSH, "no-opening", 1, "after the sale was seen to be open WRONG"),
    ("rush, paused by nobody", RUSH, "no-sale", 1, "refusals for an unexpected reason WRONG"),
    ("rush that does not end", [*RUSH, "--limit", "1s"], "", 1, "all buyers finished within the time limit WRONG"),
    ("rush through a gateway that the state file does not have", [*RUSH, "--gateways", "URL,OTHER"], "", 0,
     "before the opening gateways not known, leader 0.0"),
    ("rush, the same for programs", [*RUSH, "--gateways", "OTHER", "--json"], "", 0, '"gateways": null'),
    ("rush, a gateway learns of the sale late", [*RUSH, "--gateways", "URL,OTHER"], "copy-late", 0,
     "looks 400 400 succeeded orders"),
    ("rush, a gateway of another cluster", [*RUSH, "--gateways", "URL,OTHER"], "copy-never", 1, "still answers NOT_FOUND"),
    ("rush, too few connections", [*RUSH, "--connections", "4"], "slow", 0,
     "all 4 connections were in use. Increase --connections"),
    ("rush, too few processors", RUSH, "paused", 0, "the load generator did not get enough CPU time"),
    ("rush, over soon after the kill", SHORT_RUSH, "", 0, "restarting node 1"),
    ("rush, the leader cannot be killed", SHORT_RUSH, "no-node", 1, "node-1 is not running"),
    ("rush, far from holdfastctl", ["rush", "--kill-leader"], "moved", 1,
     "holdfastctl was not found next to this program or in PATH; give its path with --ctl"),
    ("draw", DRAW, "", 0, "every unit is accounted for"),
    ("draw flaky", DRAW, "flaky", 0, "every unit is accounted for"),
    ("draw, somebody refused", DRAW, "draw-refuse", 1, "refused LINE_CLOSED 1 checks, using linearizable reads"
                                                       " buyers with a request that failed WRONG: 1"),
    ("draw, somebody is favoured", DRAW, "draw-favour", 1, "orders of buyers outside the top ranks WRONG: 1"),
    ("draw, an entry lost", DRAW, "draw-forget", 1, "entries in the sealed list = buyers who entered WRONG: 199"),
    ("draw, another list", DRAW, "draw-change", 1, "does not confirm this draw"),
    ("draw, several entries", DRAW, "draw-again", 1, "buyers with exactly one entry, even after entering twice WRONG: 180"),
    ("draw, units kept back", [*DRAW, "--limit", "8s"], "draw-keep", 1, "7 of 10 units paid"),
    ("draw, an order kept back", DRAW, "forget", 1, "orders of buyers outside the top ranks WRONG"),
]


PACES = (1, 4, 16)
# "paused": holdfast-bench does not run for two seconds after the opening.
PAUSE = '"$@" & sleep {}; kill -STOP $!; sleep 2; kill -CONT $!; wait $!'


def slower(argument, pace):
    """Durations are the arguments that end in a unit."""
    duration = re.fullmatch(r"([0-9]+)(ms|s)", argument)
    return f"{int(duration[1]) * pace}{duration[2]}" if duration else argument


def run(bench, folder, case):
    text = ""
    for pace in PACES:
        good, said = play(bench, folder, case, pace)
        text += said
        if good:
            break
    return good, text


def identify(process):
    start = pathlib.Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()[19]
    return {"pid": process.pid, "start": int(start)}


def describe(processes, port, folder):
    """The state file's content."""
    return {"secrets": {"user_token_secret_file": str(folder / "key")}, "gateway": {"port": port},
            "processes": {name: identify(process) for name, process in processes.items()}}


def play(bench, folder, case, pace):
    name, arguments, fault, status, says = case
    arguments = [slower(str(a), pace) for a in arguments]
    with subprocess.Popen([sys.executable, FAKE, "--fault", fault], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True) as fake, subprocess.Popen(["cat"], stdin=subprocess.PIPE) as node:
        try:
            processes = {"gateway": fake}
            if "--kill-leader" in arguments and fault != "no-node":
                processes["node-1"] = node
            ports = fake.stdout.readline().split()[1:]
            url, other = ("http://127.0.0.1:" + port for port in ports)
            arguments = [a.replace("URL", url).replace("OTHER", other) for a in arguments]
            state = pathlib.Path(tempfile.mkdtemp(dir=folder))
            (state / "demo.json").write_text(json.dumps(describe(processes, int(ports[0]), folder)))
            (state / "env").write_text(f"export HOLDFAST_URL={url}")
            command = ["sh", "-c", PAUSE.format(3 * pace), "sh", bench] if fault == "paused" else [bench]
            command = [shutil.copy(bench, state)] if fault == "moved" else command
            path = str(state) if fault == "moved" else os.environ["PATH"]
            done = subprocess.run([*command, *arguments, "--url", url, "--admin-url", url, "--state", state / "demo.json",
                                   "--api-key-file", folder / "key", "--admin-key-file", folder / "key",
                                   "--payment-secret-file", folder / "secret"],
                                  env={**os.environ, "PATH": path}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                  text=True, timeout=60 + 60 * pace)
        finally:
            fake.kill()
    good = done.returncode == status and says in " ".join(done.stdout.split())
    return good, f"{'ok  ' if good else 'FAIL'} {name}: status {done.returncode}, pace {pace}\n" + ("" if good else done.stdout)


def check_man_page(bench):
    page = subprocess.run([sys.executable, MAN, bench], stdout=subprocess.PIPE, text=True, check=True, timeout=60).stdout
    described = re.findall(r'^\.SH "holdfast\\-bench (\w+)"$', page, re.MULTILINE)
    assert set(described) == {"failover", *(arguments[0] for _, arguments, *_ in CASES)}, described


def main():
    bench = sys.argv[1]
    check_man_page(bench)
    with tempfile.TemporaryDirectory() as name, concurrent.futures.ThreadPoolExecutor(4) as pool:
        folder = pathlib.Path(name)
        (folder / "key").write_text("an-api-key-for-tests\n")
        (folder / "secret").write_text("whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3\n")
        cases = CASES[::4] if "--sample" in sys.argv else CASES
        results = list(pool.map(lambda case: run(bench, folder, case), cases))
    print("".join(text for _, text in results))
    return 0 if all(good for good, _ in results) else 1


if __name__ == "__main__":
    sys.exit(main())
