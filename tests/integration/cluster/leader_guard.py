#!/usr/bin/env python3
"""A leader that is cut off from PostgreSQL or short of CPU time hands over, but only if another node is better off.

    leader_guard.py BUILD [TEST ...]
"""
import contextlib
import os
import pathlib
import signal
import socket
import threading
import time

import harness
from clients.metrics import metric
from cluster import Cluster, Load
from clusters.persisting import persister, wait_persisted
from private_pg import PrivatePostgres
from processes import wait, wait_until

BUILD = harness.build()
HANDS_OVER = "handing leadership over"
ATTEMPTS = 10  # A node probes once a second at most, and a leader decides within six probes.
CIRCLE_S = 40  # Enough for four hand-overs.


class Routes:
    """Each node has a role of its own, and finds PostgreSQL's socket through a link of its own."""

    def __init__(self, server, cluster):
        self.server = server
        self.url = server.migrated_database(BUILD)
        for node in cluster.nodes:
            server.sql(f"CREATE ROLE node{node.id} SUPERUSER LOGIN")
            self.point(node, server.dir)
            node.options += ["--postgres-url", f"host={server.dir}/node{node.id} user=node{node.id} dbname=shop"]

    def point(self, node, directory):
        os.symlink(directory, f"{self.server.dir}/new")
        os.replace(f"{self.server.dir}/new", f"{self.server.dir}/node{node.id}")

    def disconnect(self, node):
        self.server.sql(f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'node{node.id}'")

    def cut(self, node):
        self.point(node, "nowhere")
        self.disconnect(node)

    def stall_writes(self):
        """Each write lasts until its statement timeout. Probes still succeed."""
        self.server.sql("CREATE FUNCTION stall() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(600); END';"
                        "CREATE TRIGGER stall AFTER INSERT ON holdfast.outbox EXECUTE FUNCTION stall()", self.url)

    @contextlib.contextmanager
    def replaced(self, node):
        """Yields a listener that gets the node's new connections."""
        directory = pathlib.Path(self.server.dir, f"other{node.id}")
        directory.mkdir()
        with socket.create_server(str(directory / ".s.PGSQL.5432"), family=socket.AF_UNIX) as listener:
            listener.settimeout(60)
            self.point(node, directory)
            yield listener
            self.point(node, self.server.dir)

    @contextlib.contextmanager
    def silent(self, node):
        """Neither its old connections nor new ones get a response, as behind a firewall that drops packets."""
        with self.replaced(node):
            pids = self.server.sql(f"SELECT pid FROM pg_stat_activity WHERE usename = 'node{node.id}' AND state = 'idle'").split()
            try:
                signal_all(pids, signal.SIGSTOP)
                yield
            finally:
                signal_all(pids, signal.SIGCONT)


def signal_all(pids, number):
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(int(pid), number)


@contextlib.contextmanager
def shop():
    """Yields the cluster, its routes, the leader and both followers. A busy machine causes no election."""
    with PrivatePostgres("client_connection_check_interval=500") as server:
        cluster = Cluster(BUILD, node_options=["--shards", "1", "--election-timeout", "3s"])
        routes = Routes(server, cluster)
        with cluster:
            cluster.shop("S", "A", units=100000)
            wait_persisted(cluster)
            leader = cluster.leader()
            yield cluster, routes, leader, *(node for node in cluster.nodes if node is not leader)


def wait_for_hand_over(cluster, leader, successor, reason):
    begun = time.monotonic()
    wait("the leader hands over", lambda: leader.process.count(HANDS_OVER), 120, every_s=0.2)
    print(f"handed over after {time.monotonic() - begun:.1f} s")
    assert leader.process.count(f"{reason}, but node {successor.id} ")
    cluster.wait("the successor leads", lambda: cluster.leader() is successor)


def warnings(cluster):
    """Also checks that the exit status is 0."""
    return " ".join(cluster.ctl_json("status")["warnings"])


def test_only_the_leader_is_cut_off():
    with shop() as (cluster, routes, leader, reader, writer):
        routes.server.sql(f"ALTER ROLE node{reader.id} NOSUPERUSER; GRANT pg_read_all_data TO node{reader.id}")
        with Load(cluster, "S", "A", threads=1, pause_s=0.2) as load:
            routes.cut(leader)
            wait_for_hand_over(cluster, leader, writer, "cannot reach PostgreSQL")
            load.wait_for(2)
        wait_persisted(cluster)
        assert f"node {leader.id} cannot reach PostgreSQL" in warnings(cluster)
        assert metric(leader, "holdfast_postgres_cut_off") == 1
        routes.point(leader, routes.server.dir)
        leader.process.wait_for("reaches PostgreSQL again")
        assert "cannot reach" not in warnings(cluster) and cluster.leader() is writer
        load.check()


def test_the_leader_gets_no_response():
    with shop() as (cluster, routes, leader, other, writer):
        routes.cut(other)
        with routes.silent(leader):
            cluster.ctl("order", "place", "S", "--user", "u", "--line", "A=1")
            wait_for_hand_over(cluster, leader, writer, "cannot reach PostgreSQL")
            wait_persisted(cluster)


def test_only_the_leader_lacks_permissions():
    with shop() as (cluster, routes, leader, other, writer):
        routes.cut(other)
        routes.server.sql(f"ALTER ROLE node{leader.id} NOSUPERUSER")
        cluster.ctl("order", "place", "S", "--user", "u", "--line", "A=1")
        wait_for_hand_over(cluster, leader, writer, "cannot reach PostgreSQL")
        assert leader.process.count(f"{HANDS_OVER} (permission denied")
        wait_persisted(cluster)


def test_small_pools_do_not_make_leadership_circle():
    """Whichever node leads has no connection left for its probe."""
    with shop() as (cluster, routes, *_):
        for node in cluster.nodes:
            routes.server.sql(f"GRANT postgres TO node{node.id}; ALTER ROLE node{node.id} NOSUPERUSER CONNECTION LIMIT 1")
        routes.stall_writes()
        cluster.ctl("order", "place", "S", "--user", "u", "--line", "A=1")

        def hand_overs():
            return sum(node.process.count(HANDS_OVER) for node in cluster.nodes)

        wait("the successor hands over too", lambda: hand_overs() >= 2, 120, every_s=0.5)
        assert not wait_until(lambda: hand_overs() > len(cluster.nodes), CIRCLE_S, every_s=0.5)


def test_an_outage_for_all_causes_no_election():
    with shop() as (cluster, routes, leader, follower, _):
        term = leader.status()["term"]
        routes.server.run("crash")
        with routes.replaced(follower) as listener:
            for _ in range(ATTEMPTS):
                listener.accept()[0].close()
        routes.server.run("start")
        wait_persisted(cluster)
        assert leader.status()["term"] == term and not leader.process.count(HANDS_OVER)


def test_a_leader_that_refuses_the_database_stays():
    """The probes of the followers would succeed."""
    with shop() as (cluster, routes, leader, *_):
        term = leader.status()["term"]
        routes.server.sql("UPDATE holdfast.cluster SET shards = 2", routes.url)
        routes.disconnect(leader)
        wait("the persister has retried for 16 s", lambda: metric(leader, "holdfast_persist_errors_total") >= 9, 120, every_s=2)
        assert "the database has 2 shards" in persister(cluster)["error"]
        assert leader.status()["term"] == term and not leader.process.count(HANDS_OVER)


@contextlib.contextmanager
def throttled(node):
    done = threading.Event()

    def throttle():
        while not done.wait(0.02):
            node.signal(signal.SIGSTOP)
            time.sleep(0.18)
            node.signal(signal.SIGCONT)

    thread = threading.Thread(target=throttle)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()


def test_the_leader_is_throttled():
    """The follower without PostgreSQL would have to hand leadership back."""
    with shop() as (cluster, routes, leader, other, writer):
        routes.cut(other)
        with Load(cluster, "S", "A", threads=1, pause_s=0.2) as load, throttled(leader):
            wait_for_hand_over(cluster, leader, writer, "is short of CPU time")
            cluster.wait("status names the cause",
                         lambda: f"node {leader.id} is short of CPU time" in str(cluster.ctl_json("status", status=None)))
            load.wait_for(2)
        load.check()


def test_the_leader_is_throttled_while_postgres_is_slow():
    with shop() as (cluster, routes, leader, other, writer):
        routes.cut(other)
        routes.stall_writes()
        cluster.ctl("order", "place", "S", "--user", "u", "--line", "A=1")
        with throttled(leader):
            with routes.replaced(writer) as listener:
                leader.process.wait_for("is paused most of the time")
                for _ in range(ATTEMPTS):
                    listener.accept()[0].close()
                    assert not leader.process.count(HANDS_OVER)
            # On a busy machine, an election can come before the hand-over.
            wait("the node with PostgreSQL leads", lambda: writer.process.count("leading term="), 120, every_s=0.2)


if __name__ == "__main__":
    harness.run_tests(globals())
