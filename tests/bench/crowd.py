#!/usr/bin/env python3
"""Measures what a crowd costs: people who refresh, and clients that behave badly.

Usage: tests/bench/crowd.py [--build DIR] [--rounds N] [--seconds N] [--short] [reads] [storm] [refusals] [clients]

Without names: all. --short: a moment of each, which shows that it works, not how fast. Compared runs take turns, and each
figure is the median of their ratios. A cluster of its own is started and removed. Nothing else should run on the machine
meanwhile.
"""
import argparse
import contextlib
import os
import pathlib
import re
import signal
import socket
import statistics
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any

import peers
from measure import TOP, Cluster, Sizes, bench_rate, cluster

PAUSE_MS = 50      # people who refresh ask again after this
NETWORK_SEGMENT_BYTES = 1400
NOT_COPIED = {"server", "date", "content-length", "content-type", "connection", "transfer-encoding"}


def ratios(name: str, pairs: list[tuple[float, float]], unit: str) -> None:
    values = sorted(ours / theirs for ours, theirs in pairs)
    ours, theirs = (statistics.median(pair[i] for pair in pairs) for i in (0, 1))
    spread = f"{statistics.median(values):.2f} × ({values[0]:.2f} to {values[-1]:.2f})"
    print(f"{name}: {spread}; {ours:,.1f} and {theirs:,.1f} {unit}", flush=True)


@contextlib.contextmanager
def nginx_with(url: str) -> Iterator[str]:
    """An nginx that gives the bytes of this answer."""
    with urllib.request.urlopen(url, timeout=10) as answer:
        body = answer.read().decode().replace("'", "\\'")
        fields = "".join(f"add_header {name} '{value}';" for name, value in answer.headers.items()
                         if name.lower() not in NOT_COPIED)
    config = re.sub(r"return 201 '.*?';", lambda _: fields.replace("{", "{{").replace("}", "}}") + " return 200 '" +
                    body.replace("{", "{{").replace("}", "}}") + "';", peers.NGINX, flags=re.DOTALL)
    with peers.nginx_server(config) as ceiling:
        yield ceiling


def reads(c: Cluster, a: argparse.Namespace) -> None:
    """A hot sale, and nginx with the same bytes."""
    url = c.state["addresses"]["url"] + "/v1/sales/" + c.sale()["SALE"]
    script = peers.HERE / "refresh.lua"
    time.sleep(1)  # until each node knows the sale

    def rate(server: str) -> float:
        run = peers.wrk(server, 64, a.seconds, script)
        peers.require_success(run["refused"], run["requests"])
        return float(run["rate"])

    with nginx_with(url) as ceiling:
        pairs = [(rate(url), rate(ceiling)) for _ in range(a.rounds)]
    ratios("reads of a hot sale, holdfast and nginx", pairs, "a second")


def compare_p99(name: str, c: Cluster, a: argparse.Namespace,
                crowd: Callable[[], contextlib.AbstractContextManager[Any]]) -> None:
    def measure() -> float:
        return float(bench_rate(c, 64, a.seconds, "--rate", a.orders_rate)["p99_ms"])

    pairs = []
    for _ in range(a.rounds):
        with crowd():
            time.sleep(1)
            beside = measure()
        pairs.append((beside, measure()))
    ratios(f"p99 of orders {name}, and alone", pairs, "ms")


def storm(c: Cluster, a: argparse.Namespace) -> None:
    url = c.state["addresses"]["url"] + "/v1/sales/" + c.sale()["SALE"]
    compare_p99(f"while {a.readers} people refresh every {PAUSE_MS} ms", c, a, lambda: peers.running(
        "wrk", "-t1", f"-c{a.readers}", f"-d{a.seconds + 30}s", "-s", peers.HERE / "refresh.lua", url,
        env={"PAUSE_MS": str(PAUSE_MS)}))


@contextlib.contextmanager
def pressing(url: str, rate: int, environment: dict[str, str], seen: list[dict[str, Any]]) -> Iterator[None]:
    """So many orders a second. What became of them is in seen, and how much of a processor it took to send them."""
    command = ["wrk", "-t1", "-c400", "-d1h", "-s", str(peers.HERE / "orders.lua"), url]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True,
                          env={**os.environ, **environment, "RATE": str(rate)}) as process:
        begun = time.monotonic()
        try:
            yield
            processor = peers.used_s(process.pid) / (time.monotonic() - begun)
        finally:
            process.send_signal(signal.SIGINT)
            text = process.communicate(timeout=60)[0]
    seen.append({**peers.wrk_result(text), "processor": processor})


def refusals(c: Cluster, a: argparse.Namespace) -> None:
    """Buyers who press the button of a sale that is sold out. The same requests to an nginx beside the cluster tell how much of
    the delay is the machine's: sending them and answering them takes a part of its processors."""
    environment = {**c.sale(units=0), "USER_TOKEN": c.user_token("crowd")}
    with peers.nginx_server() as ceiling:
        for what, refused in (("refusals", True), ("constant answers of nginx", False)):
            url = c.state["addresses"]["url"] if refused else ceiling
            seen: list[dict[str, Any]] = []
            compare_p99(f"beside {a.refusals_rate:,} {what} a second", c, a,
                        lambda: pressing(url, a.refusals_rate, environment, seen))
            rate, processor = (statistics.median(run[key] for run in seen) for key in ("rate", "processor"))
            for run in seen:
                peers.require_success(run["requests"] - run["refused"] if refused else run["refused"], run["requests"])
            print(f"    {rate:,.0f} a second were answered; sending them took {processor:.2f} of a processor", flush=True)


def gateway(c: Cluster) -> pathlib.Path:
    return pathlib.Path(f"/proc/{c.state['processes']['gateway']['pid']}")


def memory_mb(c: Cluster) -> float:
    """Of the gateway, now; VmHWM: at most so far."""
    status = (gateway(c) / "status").read_text()
    found = re.search(r"VmRSS:\s+(\d+) kB", status)
    assert found is not None
    return int(found[1]) / 1000


@contextlib.contextmanager
def bad_clients(c: Cluster, count: int, grown: list[float]) -> Iterator[None]:
    """From a hundred addresses: some send a byte now and then, some nothing, some never read, some are gone."""
    port = int(c.state["addresses"]["url"].rpartition(":")[2])
    request = b"GET /openapi.json HTTP/1.1\r\nHost: x\r\n\r\n"
    before, sockets = memory_mb(c), []
    for i in range(count):
        s = socket.socket()
        # With loopback's large segments, the kernel would buffer megabytes for each client that does not read.
        s.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, NETWORK_SEGMENT_BYTES)
        s.settimeout(10)
        s.bind((f"127.0.2.{1 + i % 100}", 0))
        s.connect(("127.0.0.1", port))
        s.settimeout(0.001)
        sockets.append(s)
        with contextlib.suppress(OSError):
            if i % 4 == 0:
                s.send(request[:9])
            elif i % 4 == 1:
                s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
                s.sendall(request * 60)
            elif i % 4 == 2:
                s.send(request)
                s.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, b"\1\0\0\0\0\0\0\0")
                s.close()
    time.sleep(1)
    grown.append(memory_mb(c) - before)
    try:
        yield
    finally:
        for s in sockets:
            s.close()


def clients(c: Cluster, a: argparse.Namespace) -> None:
    grown: list[float] = []
    compare_p99(f"beside {a.bad_clients} slow, idle, deaf and vanishing clients", c, a,
                lambda: bad_clients(c, a.bad_clients, grown))
    print(f"    the gateway's memory grew by {max(grown):.0f} MB at most", flush=True)


PARTS = {"reads": reads, "storm": storm, "refusals": refusals, "clients": clients}


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--build", type=pathlib.Path, default=TOP / "build-demo")
    parser.add_argument("--seconds", type=int, default=5)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--short", action="store_true")
    parser.add_argument("parts", nargs="*", default=[])
    a = parser.parse_args()
    # people who refresh; orders a second, in an open loop; clients that behave badly
    a.readers, a.orders_rate, a.bad_clients = (10, 200, 40) if a.short else (200, 4000, 2000)
    a.refusals_rate = 1000 if a.short else 20000
    if a.short:
        Sizes.shorten(a)
    unknown = set(a.parts) - set(PARTS)
    if unknown:
        sys.exit(f"no part {', '.join(unknown)}: {', '.join(PARTS)}")
    with cluster(a.build.resolve(), "--no-postgres") as c:
        for name, part in PARTS.items():
            if not a.parts or name in a.parts:
                part(c, a)


if __name__ == "__main__":
    main()
