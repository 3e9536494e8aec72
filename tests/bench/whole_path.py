#!/usr/bin/env python3
"""Measures holdfast as a shop deploys it (HTTPS, three nodes with encrypted links, PostgreSQL) beside what the shop would build
instead (path_rival.py) and beside nginx's constant answer, whose CPU time is N over plain HTTP and T over HTTPS.

Usage: tests/bench/whole_path.py [--build DIR] [--than OTHER-BUILD] [--seconds N] [--rounds N] [--short] [--out FILE] [PART …]

order        an order over HTTPS, with and without PostgreSQL
multiplexed  the same over HTTP/2, with 16 streams on a connection, and a refusal
refusal      a buyer's first try at a sale that is sold out
buyer        the handshakes and requests of Chromium, from the first look at the page to a refusal
handshakes   p99 of steady orders, alone and beside new TLS connections
idle         memory of an idle HTTPS connection
workers      two workers against one
plain        an order and a refusal over plain HTTP
pipelined    orders with 16 requests pipelined, which shows the gateway's own code
batch        orders in batches of 1,000

Without names: all, in two minutes a round. Contenders take turns, and every turn is verified. --than: another build takes turns
in place of the rival. --short: a moment of each, which shows that it works, not how fast. --out: the file for path_report.py.
The build needs the target tests/bench/http_load. Nothing else should run on the machine meanwhile.
"""
import argparse
import contextlib
import functools
import json
import os
import pathlib
import re
import resource
import signal
import sys
import time
from collections.abc import Callable, Sequence
from typing import TypeVar

import measure
import path_holdfast
import path_load
import path_nginx
import path_rival
import path_tables
import peers
from path_holdfast import Holdfast
from path_load import Request, Run, Server, Step, Wrong

sys.path[:0] = [str(measure.TOP / "tools/local"), str(measure.TOP / "tests/support")]
import certificates  # noqa: E402
from clients import whole_buyer  # noqa: E402

T = TypeVar("T")
Turns = dict[str, Callable[[], Run]]  # by contender
CREATED, SOLD_OUT, OK = "201 OK", "409 SOLD_OUT", "200 OK"
HEALTH = Request("/readyz", {})
PIPELINE = STREAMS = 16
# Unpaid orders stay in memory. A cluster has room for so many in each second of a turn; more would be refused, and reported.
ORDERS_MAX = {"order": 100_000, "multiplexed": 150_000, "workers": 200_000, "plain": 120_000, "pipelined": 400_000,
              "batch": 100_000}


class Stage:
    """Starts servers when a part first needs them, and keeps them until the end."""

    def __init__(self, a: argparse.Namespace, stack: contextlib.ExitStack) -> None:
        self.a, self.stack = a, stack
        folder = stack.enter_context(peers.folder())
        authority = certificates.Authority(folder / "authority")
        self.tls = path_nginx.Certificate(str(folder / "chain.pem"), str(folder / "key.pem"), authority.file)
        authority.issue(self.tls.chain, self.tls.key)
        self.generator = path_load.Generator(a.build, folder, authority.file)
        self.builds = {"": a.build, **({path_tables.OTHER: a.than} if a.than else {})}
        self.negotiated: set[str] = set()
        self.settled_at, self.buyers = 0.0, 0

    def keep(self, server: contextlib.AbstractContextManager[T]) -> T:
        started = self.stack.enter_context(server)
        if isinstance(started, Server) and started.url.startswith("https:"):
            self.negotiated.add(self.tls.negotiated(started.url))
            assert len(self.negotiated) == 1, f"the contenders negotiate different ciphers: {self.negotiated}"
        return started

    @functools.cache
    def cluster(self, build: str, postgres: bool) -> measure.Cluster:
        per_second = 3 * ORDERS_MAX["order"] if postgres else sum(ORDERS_MAX.get(part, 0) for part in self.a.parts)
        room = self.a.rounds * self.a.seconds * per_second + 200_000
        cluster = self.keep(measure.cluster(self.builds[build], *["--no-postgres"] * (not postgres), orders_max=room,
                                            settle=False))
        self.settled_at = time.monotonic() + measure.Sizes.settle_seconds
        return cluster

    @functools.cache
    def https(self, build: str, postgres: bool, workers: int = 1) -> Holdfast:
        return self.keep(path_holdfast.https(self.cluster(build, postgres), self.tls, workers))

    def plain(self, build: str) -> Holdfast:
        return path_holdfast.plain(self.cluster(build, False))

    @functools.cache
    def rivals(self) -> dict[str, Server]:
        return {} if self.a.than else {"rival": self.keep(path_rival.rival(self.tls))}

    @functools.cache
    def baseline(self, name: str) -> Turns:
        nginx = self.keep(path_nginx.constant(self.tls if name == "T" else None))
        return {name: lambda: self.orders(nginx, duration=f"{self.a.seconds * 500}ms")}

    def tokens(self, server: Server, count: int) -> list[str]:
        """Of new buyers, all of one length. Servers other than holdfast do not check them."""
        cluster = server.cluster if isinstance(server, Holdfast) else self.cluster("", False)
        self.buyers += count
        return [cluster.user_token(f"buyer-{number:09}") for number in range(self.buyers - count, self.buyers)]

    def turn(self, server: Server, visit: Sequence[Step], expected: list[str], **options: object) -> Run:
        defaults = {"duration": f"{self.a.seconds}s", "connections": self.a.connections}
        return self.generator.turn(server, visit, expected, **(defaults | options))

    def orders(self, server: Server, **options: object) -> Run:
        sale = server.sale()
        run = self.turn(server, [path_load.order(sale, server.api_key)], [CREATED], **options)
        server.verify(sale, run["count"])
        return run

    def refusals(self, server: Server, **options: object) -> Run:
        sale, tokens = server.sale(units=0), self.tokens(server, self.a.connections)
        server.drain()
        run = self.turn(server, [path_load.first_try(sale, tokens[0])], [SOLD_OUT], tokens=tokens, **options)
        server.verify(sale, 0)
        return run


def order(s: Stage) -> Turns:
    """Turns with a database are twice as long, so that its backlog matters less than its steady rate."""
    stored = {**{"holdfast" + build: s.https(build, True) for build in s.builds}, **s.rivals()}
    return {**{name: functools.partial(s.orders, server, duration=f"{2 * s.a.seconds}s") for name, server in stored.items()},
            **s.baseline("T"), **s.baseline("N"),
            **{"without PostgreSQL" + build: functools.partial(s.orders, s.https(build, False)) for build in s.builds}}


def multiplexed(s: Stage) -> Turns:
    stored = {**{"holdfast" + build: s.https(build, True) for build in s.builds}, **s.rivals()}
    return {**{name: functools.partial(s.orders, server, duration=f"{2 * s.a.seconds}s", streams=STREAMS)
               for name, server in stored.items()}, **s.baseline("T"),
            **{name + build: functools.partial(turn, s.https(build, False), streams=STREAMS)
               for name, turn in (("without PostgreSQL", s.orders), ("refusal", s.refusals)) for build in s.builds}}


def refusal(s: Stage) -> Turns:
    """A refusal never reaches PostgreSQL, so these clusters have none."""
    servers = {**{"holdfast" + build: s.https(build, False) for build in s.builds}, **s.rivals()}
    return {**s.baseline("T"), **{name: functools.partial(s.refusals, server) for name, server in servers.items()}}


def steps_of_buyer(s: Stage, server: Holdfast, http2: bool) -> list[Step]:
    """The sale is sold out, as it is for most of a crowd."""
    sale, token = server.sale(units=0), s.tokens(server, 1)[0]
    files = whole_buyer.files_of(path_holdfast.fetch(f"{server.cluster.state['addresses']['url']}/s/{sale}"), sale)

    def step_of(name: str) -> Step:
        if name in (whole_buyer.CONNECT, whole_buyer.RESUME):
            return name
        request = (path_load.first_try(sale, token) if name == whole_buyer.ORDER else
                   Request(name, path_load.as_buyer(token) if name.endswith("/me") else {}))
        return Request(name, {**path_load.CHROMIUM, **request.headers}, request.body)

    return [step_of(name) for name in whole_buyer.steps(sale, files, http2)]


def buyer(s: Stage) -> Turns:
    def turn(server: Server, steps: list[Step], http2: bool) -> Run:
        tokens = s.tokens(server, 1500 * s.a.seconds)  # the gateway has seen none of them
        expected = [step if isinstance(step, str) else SOLD_OUT if step.body else OK for step in steps]
        return s.turn(server, steps, expected, tokens=tokens, visits=len(tokens), connections=16, streams=int(http2))

    def of_holdfast(build: str, http2: bool) -> Callable[[], Run]:
        server = s.https(build, False)
        return functools.partial(turn, server, steps_of_buyer(s, server, http2), http2)

    ours = s.https("", False)
    steps = steps_of_buyer(s, ours, True)
    requests = [step for step in steps if isinstance(step, Request)]
    nginx = s.keep(path_nginx.copy_of(ours.url, s.tls, requests, s.tokens(ours, 1)[0]))
    return {**{"holdfast" + build: of_holdfast(build, True) for build in s.builds},
            "HTTP/1.1": of_holdfast("", False), "nginx": functools.partial(turn, nginx, steps, True)}


def handshakes(s: Stage) -> Turns:
    """The client's side of a handshake costs more than the server's, so those clients run at the lowest priority."""
    def alone(server: Server) -> Run:
        return s.orders(server, rate=s.a.steady_orders)

    def beside(server: Server) -> Run:
        with s.generator.started(server.url, [whole_buyer.CONNECT, HEALTH], [whole_buyer.CONNECT, OK], nice=19,
                                 rate=s.a.new_connections, connections=s.a.connections,
                                 duration=f"{s.a.seconds * 1000 + 500}ms") as crowd:
            sale = server.sale()
            with s.generator.started(server.url, [path_load.order(sale, server.api_key)], [CREATED], rate=s.a.steady_orders,
                                     connections=s.a.connections, duration=f"{s.a.seconds}s") as orders:
                crowd.go()
                orders.go()
                found, made = orders.result(), crowd.result()
        server.drain()
        server.verify(sale, found["visits"])
        return {"count": found["visits"], "p50_ms": found["p50_ms"], "p99_ms": found["p99_ms"],
                "handshakes_per_s": made["visits"] / (made["end_s"] - made["start_s"])}

    servers = {**{("holdfast", build): s.https(build, True) for build in s.builds},
               **{(name, ""): server for name, server in s.rivals().items()}}
    return {f"{name} {turn.__name__}{build}": functools.partial(turn, server)
            for (name, build), server in servers.items() for turn in (alone, beside)}


def memory_kb(pid: int) -> float:
    (own,) = re.findall(r"RssAnon:\s+(\d+) kB", pathlib.Path(f"/proc/{pid}/status").read_text(encoding="ascii"))
    return int(own) * 1.024 + sum(map(memory_kb, path_holdfast.children(pid)))


def idle(s: Stage) -> Turns:
    """Connections that have had one answer, at a new server: one that was used before would reuse its heap."""
    def turn(start: Callable[[], contextlib.AbstractContextManager[Server]], answer: str, streams: int = 0) -> Run:
        with start() as server:
            pids, count = [pid for name, pid in server.pids.items() if name in ("gateway", "nginx")], s.a.idle_connections
            s.turn(server, [HEALTH], [answer], connections=1, visits=10)
            before = sum(map(memory_kb, pids))
            with s.generator.started(server.url, [HEALTH], [answer], connections=count, visits=count, rate=5000,
                                     duration="1h", streams=streams) as clients:
                clients.go()
                clients.result()
                return {"count": count, "kb": (sum(map(memory_kb, pids)) - before) / count}

    gateways = {build: functools.partial(path_holdfast.https, s.cluster(build, False), s.tls) for build in s.builds}
    return {**{"holdfast" + build: functools.partial(turn, start, OK) for build, start in gateways.items()},
            "HTTP/2": functools.partial(turn, gateways[""], OK, streams=1),
            "nginx": lambda: turn(lambda: path_nginx.constant(s.tls), CREATED)}


def workers(s: Stage) -> Turns:
    return {f"{what}, {count}{build}": functools.partial(turn, s.https(build, False, count))
            for what, turn in (("order", s.orders), ("refusal", s.refusals)) for count in (1, 2)
            for build in s.builds}


def plain(s: Stage) -> Turns:
    return {**s.baseline("N"), **{what + build: functools.partial(turn, s.plain(build))
                                  for what, turn in (("order", s.orders), ("refusal", s.refusals)) for build in s.builds}}


def pipelined(s: Stage) -> Turns:
    """wrk does not wait for its last answers, so the cluster may have more orders than wrk has counted."""
    def turn(server: Holdfast) -> Run:
        environment, before, connections = server.cluster.sale(), server.used_s(), max(1, s.a.connections // 8)
        found = peers.wrk(server.url, connections, s.a.seconds, peers.HERE / "orders.lua",
                          {**environment, "PIPELINE": str(PIPELINE)})
        placed = server.cluster.placed(environment["SALE"])
        if found["errors"] or not 0 <= placed - found["requests"] <= connections * PIPELINE:
            raise Wrong(f"the cluster has {placed} orders after {found}")
        return {"count": placed, "rate": found["rate"], "us": server.cost(before, placed)}

    return {**s.baseline("N"), **{"holdfast" + build: functools.partial(turn, s.plain(build)) for build in s.builds}}


def batch(s: Stage) -> Turns:
    """A batch of refusals is a 200 too, so only the cluster's count of orders proves anything."""
    def turn(server: Holdfast) -> Run:
        sale = server.sale()
        run = s.turn(server, [path_load.batch(sale, server.api_key)], [OK], each=path_load.BATCH, connections=4,
                     visits=s.a.batches * s.a.seconds)
        server.verify(sale, run["count"])
        return run

    return {**s.baseline("N"), **{"holdfast" + build: functools.partial(turn, s.plain(build)) for build in s.builds}}


PARTS = {part.__name__: part for part in (order, multiplexed, refusal, buyer, handshakes, idle, workers, plain, pipelined,
                                          batch)}


def take_turns(s: Stage, part: str) -> dict[str, list[Run]]:
    turns = PARTS[part](s)
    time.sleep(max(0, s.settled_at - time.monotonic()))
    runs: dict[str, list[Run]] = {name: [] for name in turns}
    for number in range(1 if part == "idle" else s.a.rounds):
        for name in reversed(turns) if number % 2 else turns:
            runs[name].append(json.loads(json.dumps(turns[name]()), parse_float=lambda text: round(float(text), 3)))
            print(f"  {part}, {name}: {json.dumps(runs[name][-1])}", file=sys.stderr)
    return runs


def read_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--build", type=lambda text: pathlib.Path(text).resolve(), default=measure.TOP / "build-demo")
    parser.add_argument("--than", type=lambda text: pathlib.Path(text).resolve())
    parser.add_argument("--seconds", type=int, default=3)
    parser.add_argument("--rounds", type=int, default=9)
    parser.add_argument("--short", action="store_true")
    parser.add_argument("--out", type=pathlib.Path)
    parser.add_argument("parts", nargs="*", default=list(PARTS))
    a = parser.parse_args()
    if set(a.parts) - set(PARTS):
        parser.error(f"no part {', '.join(set(a.parts) - set(PARTS))}: {', '.join(PARTS)}")
    if not (a.build / "tests/bench/http_load").exists():
        parser.error(f"the load generator is missing: ninja -C {a.build} tests/bench/http_load")
    a.connections, a.steady_orders, a.new_connections, a.idle_connections, a.batches = 128, 2000, 1000, 2000, 100
    if a.short:
        measure.Sizes.shorten(a)
        a.connections, a.steady_orders, a.new_connections, a.idle_connections, a.batches = 8, 200, 50, 100, 10
    return a


def main() -> None:
    a = read_arguments()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))  # so that the servers are stopped
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    begun, load = time.monotonic(), os.getloadavg()[0]
    with contextlib.ExitStack() as stack:
        s = Stage(a, stack)
        parts = {part: take_turns(s, part) for part in PARTS if part in a.parts}
    settings = ("seconds", "rounds", "connections", "steady_orders", "new_connections", "idle_connections")
    results = {"conditions": {"date": time.strftime("%Y-%m-%d"), "cores": len(os.sched_getaffinity(0)),
                              "load_before": round(load, 1), "duration_s": round(time.monotonic() - begun),
                              "tls": "".join(s.negotiated), **{name: getattr(a, name) for name in settings}}, "parts": parts}
    if a.out:
        a.out.write_text(path_tables.as_json(results))
    print(path_tables.every_contender(results), path_tables.details(results), sep="\n\n")


if __name__ == "__main__":
    main()
