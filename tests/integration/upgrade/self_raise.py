#!/usr/bin/env python3
"""The cluster raises its data format by itself, seven days after everything runs this release.

Usage: self_raise.py BUILD [TEST...]

The nodes are those of self_raising_node, which raises to a format that is not final. Its lease lasts four days instead of an
hour, so that a few restarts with a later clock let a week pass.
"""
import contextlib
import datetime
import time

import harness
import programs
from cluster import Cluster
from earlier_build import PREVIOUS_RELEASE, build_of
from faultclock import FaultClock
from holdfastctl import REFUSED
from private_pg import PrivatePostgres
from processes import free_port
from skips import require_postgres

BUILD = harness.build()
NODE = BUILD / "tests/integration/upgrade/self_raising_node"
LEASE = "holdfast-format-raise"
DAY_S = 86400


class Week:
    def __init__(self, stack, *node_options, nodes=3, gateway=False, holdfastd=NODE):
        self.cluster = Cluster(BUILD, nodes=nodes, gateway=gateway, node_options=node_options, holdfastd=holdfastd)
        self.clock = FaultClock(BUILD / "tests/faults/libfaultclock.so", self.cluster.path(""))
        self.days = 0
        for node in self.cluster.nodes:
            node.environment.update(self.clock.environment)
        stack.enter_context(self.cluster)

    def format(self):
        return self.cluster.ctl_json("cluster", "format")

    def leases(self):
        return {lease["name"]: lease for lease in self.cluster.ctl_json("lease", "list")}

    def wait_for_count(self):
        """Returns when the wait ends."""
        def due():
            shown = self.format()
            return shown["raise_waits_for"] is None and shown["raise_due_at"]
        return seconds(self.cluster.wait("the count runs", due))

    def wait_for_obstacle(self, words, counts=False):
        def is_named():
            shown = self.format()
            return words in (shown["raise_waits_for"] or "") and (shown["raise_due_at"] is not None) == counts
        self.cluster.wait(f"the raise waits for: {words}", is_named)
        self.cluster.ctl("status", status=None, says=("the raise to data format 10 waits", words))

    def now(self):
        return time.time() + self.days * DAY_S

    def pass_days(self, days, absent=None):
        for node in self.cluster.nodes:
            node.stop()
        self.days += days
        self.clock.set(wall=round(self.days * DAY_S * 1000))
        for node in self.cluster.nodes:
            if node is not absent:
                node.start()
        self.cluster.wait_ready()

    def resume_without_postgres(self):
        """After a start of all nodes, the cluster is on hold until it can compare itself with PostgreSQL."""
        self.cluster.wait("the hold", lambda: "on hold" in self.cluster.ctl("status", status=None).stdout)
        self.cluster.ctl("cluster", "resume", "--no-postgres", "--yes")

    def wait_for_renewal(self):
        def is_renewed():
            lease = self.leases().get(LEASE)
            return lease and seconds(lease["expires_at"]) > self.now() + 3.9 * DAY_S
        self.cluster.wait("the lease is renewed", is_renewed)

    def replace_node(self, node, program):
        node.stop()
        self.cluster.holdfastd = program
        node.start()
        self.cluster.holdfastd = NODE
        self.cluster.wait_ready()

    def replace_gateway(self, build):
        self.cluster.stage.gateway.stop()
        self.cluster.stage.gateway_path = str(programs.path(build, "holdfast-gateway"))
        self.cluster.start_gateway()


def seconds(text):
    return datetime.datetime.fromisoformat(text).timestamp()


def test_seven_days(stack):
    week = Week(stack)
    c = week.cluster
    due = week.wait_for_count()
    assert abs(due - week.now() - 7 * DAY_S) < 600, due
    c.ctl("status", says="raises itself to data format 10")
    c.ctl("lease", "acquire", LEASE, "--owner", "1", "--ttl", "1h", status=REFUSED)

    week.pass_days(5)  # The lease has expired, so the previous release may have run meanwhile.
    c.wait("the count begins again", lambda: week.wait_for_count() > due + 4 * DAY_S)
    due = week.wait_for_count()
    for days in 3.5, 3.45:
        week.pass_days(days)
        week.wait_for_renewal()
        assert (week.wait_for_count(), week.format()["format"]) == (due, 9)

    absent = c.nodes[2]  # It may be stopped for a rollback.
    week.pass_days(0.1, absent)
    week.wait_for_obstacle(f"node {absent.id} is not connected", counts=True)
    absent.start()
    c.wait("the raise", lambda: week.format()["format"] == 10)
    assert seconds(week.format()["raised_at"]) >= due
    c.wait("the lease is released", lambda: not week.leases())
    assert c.ctl_json("status")["raise_due_at"] is None
    c.check_digests()


def test_previous_release_begins_the_count_again(stack):
    old = build_of(PREVIOUS_RELEASE, BUILD)
    week = Week(stack, gateway=True)
    c = week.cluster
    first_due = week.wait_for_count()

    follower = next(node for node in c.nodes if node is not c.leader())
    week.replace_node(follower, programs.path(old, "holdfastd"))
    week.wait_for_obstacle(f"node {follower.id} reads formats up to 9")
    c.check_digests()
    week.replace_node(follower, NODE)
    second_due = week.wait_for_count()
    assert second_due > first_due

    week.replace_gateway(old)
    week.wait_for_obstacle("the gateway at 127.0.0.1")
    c.ctl("cluster", "format", "raise", "--to", 10, "--yes", status=REFUSED, says="the gateway at 127.0.0.1")
    week.replace_gateway(BUILD)
    assert week.wait_for_count() > second_due

    c.holdfastctl = programs.path(old, "holdfastctl")
    backup = c.start_backup(c.path("backup"))
    c.holdfastctl = programs.path(BUILD, "holdfastctl")
    week.wait_for_obstacle("the backup service at 127.0.0.1")
    backup.stop()
    week.wait_for_count()

    assert c.ctl_json("cluster", "format", "raise", "--to", 10, "--yes")["format"] == 10
    c.wait("the lease is released", lambda: not week.leases())

    # An older program cannot say which fields a request omits, so the cluster would have to guess.
    c.holdfastctl = programs.path(old, "holdfastctl")
    c.ctl("sku", "put", "late", status=REFUSED, says="too old for the cluster's data format")
    c.holdfastctl = programs.path(BUILD, "holdfastctl")
    c.ctl("sku", "get", "late", status=REFUSED, says="not found")


def test_postgres(stack):
    """The count begins after the migration. An outage delays the raise, but the count continues."""
    require_postgres()
    server = stack.enter_context(PrivatePostgres())
    url = server.database("empty")
    week = Week(stack, "--postgres-url", url, "--shards", "2", nodes=1)
    assert week.format()["format"] == 9
    week.wait_for_obstacle("run holdfastctl migrate up")
    week.cluster.ctl("migrate", "up", "--postgres-url", url)
    due = week.wait_for_count()

    server.run("stop")
    for days in 3.6, 3.6:
        week.pass_days(days)
        week.resume_without_postgres()
        week.wait_for_renewal()
        week.wait_for_obstacle("cannot check whether PostgreSQL", counts=True)
    assert week.now() > due and week.format()["format"] == 9
    server.run("start")
    week.cluster.wait("the raise", lambda: week.format()["format"] == 10)


def test_a_node_that_connects_in_one_direction(stack):
    week = Week(stack)
    c = week.cluster
    follower = next(node for node in c.nodes if node is not c.leader())
    follower.stop()
    week.wait_for_obstacle(f"node {follower.id} is not connected", counts=True)
    follower.raft = f"127.0.0.1:{free_port()}"  # The leader keeps dialling the old address.
    follower.start()
    week.wait_for_count()
    assert c.ctl_json("cluster", "format", "raise", "--to", 10, "--yes")["format"] == 10


def test_no_room_for_the_lease(stack):
    week = Week(stack, "--leases-max", "1", nodes=1, holdfastd=None)
    week.cluster.ctl("lease", "acquire", "mine", "--owner", "me", "--ttl", "1h")
    week.replace_node(week.cluster.node(1), NODE)
    week.wait_for_obstacle("leases-max is reached")


def test_only_to_a_final_format(stack):
    week = Week(stack, nodes=1, holdfastd=None)
    shown = week.cluster.ctl_json("cluster", "format", "raise", "--yes")
    assert shown["format"] == 9 and shown["not_released"] == 10, shown
    assert shown["raise_due_at"] is None and shown["raise_waits_for"] is None and not week.leases(), shown


if __name__ == "__main__":
    harness.run_tests(globals(), fixture=lambda _: contextlib.ExitStack())
