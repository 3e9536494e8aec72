#!/usr/bin/env python3
"""Measures orders on three nodes that are 0, 2, 30 and 80 ms of round trip apart, with the gateway beside the leader.

Usage: tests/bench/distant_nodes.py [--build DIR] [--seconds N] [--rounds N] [--short]

The fault tool's proxies delay the links between the nodes of one cluster, and the distances take turns. The proxies are written
in Python and also carry the turns without delay. Their timers add up to 1 ms each way. It takes about three minutes.
"""
import argparse
import operator
import pathlib
import resource
import signal
import sys
import time

import measure
import path_load
from path_load import Run
from path_tables import in_parts, median, rate, ratios, table

sys.path[:0] = [str(measure.TOP / folder) for folder in ("tools/chaos", "tools/local", "tests/support")]
from clusters.networked import Networked  # noqa: E402

ROUND_TRIPS_MS = (0, 2, 30, 80)
ORDERS_MAX = 100_000  # in each second of a turn; they stay in memory


class Distant(path_load.Server):
    def __init__(self, cluster: Networked, build: pathlib.Path) -> None:
        super().__init__(cluster.stage.url("public"), {"gateway": cluster.stage.gateway.child.pid,
                                                       **{node.name: node.process.child.pid for node in cluster.nodes}})
        self.cluster, self.api_key = cluster, cluster.stage.keys["backend"]
        self.generator = path_load.Generator(build, pathlib.Path(cluster.stage.folder), "")

    def by_role(self, us: dict[str, float]) -> dict[str, float]:
        return {"gateway": us["gateway"], "nodes": sum(us.values()) - us["gateway"]}

    def stored(self, sale: str) -> dict[str, int]:
        answer = self.cluster.stage.expect(200, "GET", f"/v1/sales/{sale}?consistency=strong", who="admin", listener="admin")
        return {"the cluster": answer.json["orders_placed"]}

    def turn(self, round_trip_ms: int, connections: int, seconds: int) -> Run:
        self.cluster.network.heal()
        sale = self.sale()
        self.cluster.shop(sale, sale, 10**9)
        if round_trip_ms:
            self.cluster.network.delay(round_trip_ms / 2)
        run = self.generator.turn(self, [path_load.order(sale, self.api_key)], ["201 OK"], connections=connections,
                                  duration=f"{seconds}s")
        self.verify(sale, run["count"])
        if run["p50_ms"] < round_trip_ms:
            raise path_load.Wrong(f"an order took {run['p50_ms']} ms, less than the round trip of {round_trip_ms} ms")
        return run


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--build", type=lambda text: pathlib.Path(text).resolve(), default=measure.TOP / "build-demo")
    parser.add_argument("--seconds", type=int, default=3)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--short", action="store_true")
    a = parser.parse_args()
    if a.short:
        measure.Sizes.shorten(a)
    many = 16 if a.short else 2048
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))  # so that the servers are stopped
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    cluster, room = Networked(a.build), ORDERS_MAX * a.seconds * a.rounds * len(ROUND_TRIPS_MS)
    cluster.node_options += [f"--orders-max={room}", f"--idempotency-max={room}", f"--events-max={3 * room}"]
    runs: dict[tuple[int, int], list[Run]] = {(ms, connections): [] for connections in (1, many) for ms in ROUND_TRIPS_MS}
    with cluster:
        server = Distant(cluster, a.build)
        time.sleep(measure.Sizes.settle_seconds)
        for number in range(a.rounds):
            for ms, connections in reversed(runs) if number % 2 else runs:
                runs[ms, connections].append(server.turn(ms, connections, a.seconds))
    print(table(("Round trip", "One order, p50", f"Orders per second at {many:,} connections", "Relative", "CPU time"),
                [[f"{ms} ms", f"{median(runs[ms, 1], 'p50_ms'):.1f} ms", rate(runs[ms, many]),
                  ratios(runs[ms, many], runs[0, many], of=operator.itemgetter("rate")), in_parts(runs[ms, many])]
                 for ms in ROUND_TRIPS_MS]))


if __name__ == "__main__":
    main()
