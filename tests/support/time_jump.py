"""Moves a cluster's time forward, so that a test can use long sales and retention periods and still see them end."""
import pathlib

from cluster import Cluster
from faultclock import FaultClock

HOUR_MS = 3600 * 1000
DAY_MS = 24 * HOUR_MS


class TimeJump:
    """The wall clock of all nodes of a cluster. The gateway keeps the real time, so tokens and signatures stay valid."""

    def __init__(self, build: pathlib.Path, cluster: Cluster) -> None:
        self.cluster = cluster
        self.clock = FaultClock(build / "tests/faults/libfaultclock.so", cluster.path(""), "nodes")

    def forward(self, ms: int) -> None:
        """Restarts all nodes, because the cluster's time follows a jump of the wall clocks only then."""
        for node in self.cluster.nodes:
            node.stop()
        self.clock.set(wall=self.clock.words["wall"] + ms)
        for node in self.cluster.nodes:
            node.environment.update(self.clock.environment)
            node.start()
        self.cluster.wait_ready()
        self.cluster.wait("the gateway reads from the cluster again", lambda: self.cluster.stage.call(
            "GET", "/v1/skus?consistency=strong", who="backend").status == 200)

    def forget_orders(self, ms: int = 2 * DAY_MS) -> None:
        """Jumps past the retention time, and waits until no order is in memory."""
        self.forward(ms)
        self.cluster.wait("the orders have left memory", lambda: self.cluster.node(1).status()["orders"] == 0)
