#!/usr/bin/env python3
"""Elections and orders while a proxy resets all encrypted Raft connections at once, every 100 to 200 ms.

Usage: resets.py BUILD [NAME …]      NAME: of a test, e.g. test_all_connections_are_reset

RESET_ELECTIONS in the environment is the number of elections (default 3). The test prints how long each one took.
"""
import json
import os
import pathlib
import statistics
import sys
import time

import harness
from cluster import Cluster, Load
from processes import Process, free_port

BUILD = harness.build()


def raft_port(node):
    return int(node.raft.rpartition(":")[2])


class Proxied(Cluster):
    """A cluster whose Raft connections pass through reset_proxy.py."""

    def __init__(self):
        super().__init__(BUILD)
        routes = []
        for node in self.nodes:
            direct = free_port()
            node.options += ["--listen-raft", f"127.0.0.1:{direct}"]
            routes.append(f"{raft_port(node)}={direct}")
        self.control = pathlib.Path(self.path("resets.json"))
        self.set_faults(resetting=False)
        program = harness.ROOT / "tests/support/reset_proxy.py"
        self.proxy = Process("proxy", [sys.executable, str(program), str(self.control), *routes])
        self.processes.append(self.proxy)
        self.proxy.wait_for("listening")

    def set_faults(self, resetting, unreachable=()):
        """unreachable: the nodes to which nobody can connect."""
        new = self.control.with_suffix(".new")
        new.write_text(json.dumps({"resetting": resetting, "closed": [raft_port(n) for n in unreachable]}), encoding="utf-8")
        new.rename(self.control)
        if resetting:
            before = len(self.proxy.lines)
            self.wait("three resets", lambda: len(self.proxy.lines) >= before + 3)


def replace_leader(cluster, load):
    """Kills the leader, and returns the seconds until the two other nodes acknowledge orders."""
    leader = cluster.wait("a leader", cluster.leader)
    leader.kill()
    begun = time.monotonic()
    load.wait_for(len(load.threads) + 1)  # Each thread may still get one response from the old leader.
    seconds = time.monotonic() - begun
    leader.start()
    cluster.wait_ready()
    return seconds


def test_all_connections_are_reset():
    with Proxied() as c:
        c.shop("S", "A", units=100000)
        with Load(c, "S", "A", threads=3) as load:
            c.set_faults(resetting=True)
            seconds = [replace_leader(c, load) for _ in range(int(os.environ.get("RESET_ELECTIONS", "3")))]
            print("seconds without orders:", *(f"{s:.1f}" for s in sorted(seconds)))
            print("median interval in ms:", statistics.median(int(line.split()[2]) for line in c.proxy.lines[1:]))

            # The majority now has only one connection, the one from node 1 to node 2.
            c.node(3).kill()
            c.set_faults(resetting=True, unreachable=[c.node(1)])
            load.wait_for(20)

            c.set_faults(resetting=False)
            c.node(3).start()
            c.wait_ready()
            assert not load.refused, load.refused
        load.check()


if __name__ == "__main__":
    harness.run_tests(globals())
