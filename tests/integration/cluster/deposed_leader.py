#!/usr/bin/env python3
"""A leader that finds the fence of a later term in PostgreSQL goes on hold only if a majority still follows it.

    deposed_leader.py BUILD [TEST ...]
"""
import contextlib

import harness
from clients.metrics import metric
from cluster import Cluster
from clusters.persisting import wait_persisted
from clusters.signals import frozen
from private_pg import PrivatePostgres
from processes import wait

ON_HOLD = "the cluster is on hold"
ELECTION_TIMEOUT = "10s"  # The leader must find the fence before it misses its followers.


@contextlib.contextmanager
def shop():
    """Yields the leader, its followers' process IDs, and a function that makes the leader find a later fence."""
    with PrivatePostgres() as server:
        url = server.migrated_database(harness.build())
        options = ["--shards", "1", "--election-timeout", ELECTION_TIMEOUT, "--postgres-url", url]
        with Cluster(harness.build(), node_options=options) as cluster:
            cluster.shop("S", "A", units=1)
            wait_persisted(cluster)
            leader = cluster.leader()

            def fence():
                server.sql("UPDATE holdfast.watermark SET term = term + 1", url)
                server.sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'holdfast persister'")
                leader.process.wait_for("persister: fenced")

            yield leader, [node.process.pid for node in cluster.nodes if node is not leader], fence


def test_no_hold_without_a_majority():
    with shop() as (leader, follower_pids, fence), frozen(*follower_pids):
        fence()
        wait("the leader steps down", lambda: metric(leader, "holdfast_is_leader") == 0, every_s=0.2)
        assert not leader.process.count(ON_HOLD)


def test_hold_once_a_majority_follows():
    with shop() as (leader, follower_pids, fence):
        with frozen(*follower_pids):
            fence()
        leader.process.wait_for(ON_HOLD)


if __name__ == "__main__":
    harness.run_tests(globals())
