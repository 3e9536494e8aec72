#!/usr/bin/env python3
"""The cluster's limits go up while it sells: three nodes for 1,000 users are restarted one after the other with
room for more, until the 1,001st user is served.

Usage: limits.py BUILD [TEST]
"""
import concurrent.futures
import json
import os
import pathlib
import shutil
import signal
import threading
import time
import unittest

import harness
from cluster import Cluster
from clusters.unstarted import nodes

BUILD = harness.build()
USERS, MORE, MOST = 1000, 1500, 2000


def status(cluster):
    """holdfastctl status: (exit status, record)."""
    done = cluster.ctl("status", "-o", "json", status=None)
    return done.returncode, json.loads(done.stdout)


def limit(cluster, name):
    return next(i for i in status(cluster)[1]["limits"] if i["name"] == name)


def place(cluster, user):
    """An order of this user, under the key that belongs to it; whoever is told to come again does."""
    while True:
        answer = cluster.stage.place("S", f"user-{user}", f"key-{user}")
        if answer.status not in (502, 503, 504) or answer.code == "CAPACITY":
            return answer
        time.sleep(0.05)


def fill(cluster, first, last):
    """Orders of as many users; their ids."""
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        answers = list(pool.map(lambda user: place(cluster, user), range(first, last)))
    assert {a.status for a in answers} == {201}, {a.status for a in answers}
    return [a.json["order_id"] for a in answers]


class Asking:
    """Somebody who got no order asks again, and somebody who has one looks at it, all the time."""

    def __init__(self, cluster, user, order):
        self.cluster, self.user, self.order = cluster, user, order
        self.served = threading.Event()
        self.stopping = threading.Event()
        self.wrong = []
        self.threads = [threading.Thread(target=work, daemon=True) for work in (self.ask, self.look)]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        for thread in self.threads:
            thread.join(60)
        assert not self.wrong, self.wrong[:3]

    def ask(self):
        while not self.stopping.is_set() and not self.served.is_set():
            answer = place(self.cluster, self.user)
            if answer.status == 201:
                self.served.set()
            elif answer.code != "CAPACITY" or answer.json["limit"] != "users_max":
                self.wrong.append((answer.status, answer.body))
            time.sleep(0.05)

    def look(self):
        while not self.stopping.is_set():
            answer = place(self.cluster, 0)
            if answer.status not in (200, 201) or answer.json["order_id"] != self.order:
                self.wrong.append((answer.status, answer.body))
            time.sleep(0.02)


class Limits(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(BUILD)
        for node in self.cluster.nodes:
            node.options = ["--users-max", str(USERS)]
        self.enterContext(self.cluster)
        self.cluster.shop("S", "A", 100000)

    def restart(self, node, users):
        self.assertEqual(node.stop(), 0)
        node.options = ["--users-max", str(users)] if users else []
        node.start()
        self.cluster.wait_ready()

    def expect_equal(self):
        digests = self.cluster.digests()
        self.assertEqual((len(digests), len(set(digests.values()))), (3, 1), digests)

    def test_one_node_after_the_other(self):
        cluster = self.cluster
        orders = fill(cluster, 0, USERS)
        code, record = status(cluster)
        self.assertEqual((code, record["status"]), (1, "degraded: a limit is reached, new orders are refused"))
        self.assertIn("configure a higher value and restart the nodes one at a time", record["problems"][0])
        manual = (harness.ROOT / "docs/reference/limits.md").read_text(encoding="utf-8")
        names = {i["name"] for i in record["limits"]}
        self.assertEqual({n for n in names if f"`{n}`" not in manual and f"--{n.replace('_', '-')}`" not in manual}, set())
        with Asking(cluster, USERS, orders[0]) as asking:
            self.restart(cluster.node(1), MORE)
            self.restart(cluster.node(2), MOST)
            cluster.wait("status names the third", lambda: any(
                "once these were restarted with it, too: node 1, node 3" in w
                for w in status(cluster)[1]["warnings"]))
            self.assertFalse(asking.served.is_set())
            self.assertEqual(limit(cluster, "users_max"), {"name": "users_max", "used": USERS, "max": USERS})
            self.restart(cluster.node(3), MORE)
            self.assertTrue(asking.served.wait(60), "the 1,001st user is not served")
        self.assertEqual(limit(cluster, "users_max")["max"], MORE)  # the least that all have room for
        self.assertEqual(status(cluster)[0], 0)
        self.expect_equal()
        # Who asks again gets the order of before.
        self.assertEqual([place(cluster, user).json["order_id"] for user in range(0, USERS, 100)], orders[::100])
        # A limit that was raised needs no configuration any more, and one that is smaller lowers nothing.
        self.restart(cluster.node(1), None)
        self.restart(cluster.node(2), 10)
        cluster.node(2).process.wait_for(r"users-max = 10 has no effect: this cluster has 1500, and limits are never lowered")
        fill(cluster, USERS + 1, USERS + 50)
        self.expect_equal()
        # Nor does a node that is filled by the others.
        node = cluster.node(3)
        node.kill()
        shutil.rmtree(node.dir)
        node.options = ["--users-max", "10"]
        node.start()
        cluster.wait_ready()
        cluster.wait("the node is whole", lambda: not status(cluster)[1]["problems"])
        self.expect_equal()

    def test_a_member_is_away(self):
        """Limits wait for it: it would have no room."""
        cluster = self.cluster
        away = cluster.node(3)
        away.kill()
        self.restart(cluster.node(1), MORE)
        self.restart(cluster.node(2), MORE)
        leader = cluster.leader()
        leader.process.wait_for("this node is configured to raise users_max from 1000 to 1500: waiting")
        self.assertEqual(limit(cluster, "users_max")["max"], USERS)
        away.options = ["--users-max", str(MORE)]
        away.start()
        cluster.wait("the limit goes up", lambda: limit(cluster, "users_max")["max"] == MORE)
        self.expect_equal()

    def test_restored_with_more(self):
        """A backup brings the limits it was made with; the new cluster's configuration raises them."""
        old = self.cluster
        orders = fill(old, 0, USERS)
        path = old.path("backup")
        old.ctl("snapshot", "save", path)
        with nodes(BUILD, gateway=True, node_options=["--users-max", str(MORE)]) as new:
            new.restore(path)
            new.start_all()
            new.ctl("cluster", "resume", "--yes")
            new.wait("the limit goes up", lambda: limit(new, "users_max")["max"] == MORE)
            self.assertEqual(place(new, USERS).status, 201)
            self.assertEqual(place(new, 5).json["order_id"], orders[5])
            new.check_digests()

    def test_reload(self):
        """What is said of a changed limit is so: when it is reloaded, and when the node starts."""
        cluster, node = self.cluster, self.cluster.node(1)
        config = pathlib.Path(cluster.path("node.ini"))
        config.write_text(f"users-max = {USERS}\nevents-max = 1000000\n")
        self.assertEqual(node.stop(), 0)
        node.options = ["--config", str(config)]
        node.start()
        cluster.wait_ready()
        config.write_text(f"users-max = {MORE}\nevents-max = 2000000\norders-max = 5\nshards = 2\n")
        node.signal(signal.SIGHUP)
        said = [r"users-max = 1500 takes effect once every node is restarted with it; until then this cluster has 1000",
                r"events-max = 2000000 takes effect once every node is restarted with it.*; until then this cluster has 1000000",
                r"shards = 2 has no effect: this cluster was created with \d+, which cannot be changed",
                r"orders-max = 5 has no effect: this cluster has 4000000, and limits are never lowered"]
        for line in said:
            node.process.wait_for(line)
        self.assertFalse([line for line in node.process.lines if "restart to apply it" in line])
        self.assertEqual(node.stop(), 0)
        node.start()
        for line in said:
            node.process.wait_for(line)


if __name__ == "__main__":
    for name in ("HOLDFAST_USERS_MAX", "HOLDFAST_ORDERS_MAX"):  # which all tests have: the environment beats a file
        os.environ.pop(name, None)
    harness.run_unittest()
