#!/usr/bin/env python3
"""How a cluster begins: once, by one command, and never beside a member that has data.

Usage: new_cluster.py BUILD [NAME ...]     NAME: a test function below
"""
import pathlib
import shutil
import signal
import threading
import time

import harness
from clusters.unstarted import nodes
from holdfastctl import FAILURE, OK, REFUSED, UNREACHABLE, USAGE

BUILD = harness.build()
QUIET_S = 4  # so long nobody may be elected: several election timeouts


def init(cluster, status=OK, says=(), arguments=("--yes",)):
    return cluster.ctl_json("cluster", "init", *arguments, status=status, says=says, timeout=90)


def waits(cluster, node, phrase):
    """Until the node says so in its log and its status."""
    node.process.wait_for(f"this node has no data and waits for .*{phrase}")
    status = cluster.wait("its status", node.status)
    assert phrase.replace("\\", "") in status["waiting_for"] and status["progress"] == "waiting", status


def nobody_leads(cluster):
    quiet_s = 0.0
    while quiet_s < QUIET_S:
        begun = time.monotonic()
        assert cluster.leader() is None
        time.sleep(0.2)
        quiet_s += min(time.monotonic() - begun, QUIET_S / 2)  # one stall of the machine does not use up the time


def units(cluster):
    return cluster.ctl_json("sku", "get", "A")["available"]


def stock(cluster, count):
    cluster.ctl("sku", "put", "A")
    cluster.ctl("sku", "adjust", "A", f"+{count}")


def wipe(node):
    assert not node.running()
    shutil.rmtree(node.dir)


def test_one_command():
    """Nodes wait and say for what; every obstacle is named; the command begins the cluster, once."""
    with nodes(BUILD) as c:
        one, two, three = c.nodes
        one.start()
        two.start()
        waits(c, one, f"node 3 at {three.address}")
        init(c, UNREACHABLE, f"node 3 at {three.address} does not respond")
        nobody_leads(c)
        three.start()
        for node in c.nodes:
            waits(c, node, "'holdfastctl cluster init'")
        c.ctl("status", status=FAILURE, says=("is waiting for 'holdfastctl cluster init'", "holdfastctl recover"))
        init(c, USAGE, "This needs confirmation: nothing was done", arguments=[])
        nobody_leads(c)
        begun = init(c, arguments=["--confirm", "init"])
        assert begun["created"] and begun["nodes_ready"] == 3 and begun["cluster_id"] == c.id, begun
        assert begun["format"] == 9, begun
        stock(c, 7)
        again = init(c, says="the cluster already exists")
        assert not again["created"] and again["leader_id"] == begun["leader_id"], again
        assert units(c) == 7
        c.check_digests()


def test_from_two_terminals():
    with nodes(BUILD) as c:
        for node in c.nodes:
            node.start()
        waits(c, c.node(1), "'holdfastctl cluster init'")
        answers = []
        threads = [threading.Thread(target=lambda: answers.append(init(c))) for _ in range(3)]
        for t in threads:
            t.start()
        for t in threads:
            t.join()
        assert len(answers) == 3 and all(a["leader_id"] for a in answers), answers
        c.wait_ready()
        stock(c, 7)
        c.check_digests()


def test_interrupted():
    """A node dies while the cluster begins: what is left goes on, and the command finishes it."""
    for round_ in range(3):
        with nodes(BUILD) as c:
            for node in c.nodes:
                node.start()
            waits(c, c.node(3), "'holdfastctl cluster init'")
            command = threading.Thread(target=lambda c=c: c.ctl("cluster", "init", "--yes", "--wait", "1s", status=None))
            command.start()
            c.node(1 + round_).process.wait_for(r"a new cluster begins with \d+ members")
            c.node(1 + round_).kill()
            command.join()
            c.node(1 + round_).start()
            assert init(c, arguments=["--yes", "--wait", "60s"])["leader_id"]
            c.wait_ready()
            stock(c, 7)
            c.check_digests()


def test_acknowledged_units_stay():
    """Node 2 was away when units came; node 3 has lost its disk and is told to begin a new cluster."""
    with nodes(BUILD) as c:
        one, two, three = c.nodes
        c.start_all("--new-cluster")
        stock(c, 1)
        assert two.stop() == 0
        c.wait("a leader", c.leader)
        c.ctl("sku", "adjust", "A", "+100")
        assert one.stop() == 0 and three.stop() == 0
        wipe(three)
        two.start()
        three.start("--new-cluster")
        three.process.wait_for("no new cluster begins: node 2 has data")
        nobody_leads(c)
        init(c, REFUSED, "a cluster already exists but has no leader")
        three.kill()
        three.start("--new-cluster")
        three.process.wait_for("--new-cluster is ignored")
        nobody_leads(c)
        one.start()
        c.wait_ready()
        assert units(c) == 101
        c.check_digests()
        three.process.wait_for("the log is whole")


def test_two_disks_lost():
    """The only copy is on a node that is away: two empty ones, told to begin, wait for it."""
    with nodes(BUILD) as c:
        one, two, three = c.nodes
        c.start_all("--new-cluster")
        stock(c, 100)
        for node in c.nodes:
            node.kill()
        for node in (two, three):
            wipe(node)
            node.start("--new-cluster")
        waits(c, two, f"node 1 at {one.address}")
        nobody_leads(c)
        one.start()
        for node in (two, three):
            node.process.wait_for("no new cluster begins: node 1 has data")
        nobody_leads(c)


def test_flag_on_some():
    """One that was told is enough; two wait for the third; a node with data takes no harm from the flag."""
    with nodes(BUILD) as c:
        one, two, three = c.nodes
        one.start("--new-cluster")
        two.start()
        waits(c, one, f"node 3 at {three.address}")
        one.kill()
        one.start()  # it remembers what it was told
        nobody_leads(c)
        three.start()
        c.wait_ready()
        stock(c, 7)
        for node in c.nodes:
            assert node.stop() == 0
            node.start("--new-cluster")
            node.process.wait_for("--new-cluster is ignored: this node already belongs to a cluster")
        c.wait_ready()
        assert units(c) == 7


def test_lists_differ():
    with nodes(BUILD) as c:
        one, two, three = c.nodes
        one.start("--new-cluster")
        three.start()
        two.start(members=[one, two])
        waits(c, one, "node 2's list lacks node 3")
        init(c, REFUSED, "the same list of members on every node")
        nobody_leads(c)
        two.signal(signal.SIGTERM)
        two.process.child.wait(60)
        two.start()
        c.wait_ready()


def test_other_cluster():
    """A node that is configured for another cluster is named as such."""
    with nodes(BUILD) as c:
        for node in c.nodes[:2]:
            node.start()
        own, c.id = c.id, "0f6f1c1b-0000-4000-8000-000000000001"
        c.node(3).start()
        c.id = own
        c.node(3).process.wait_for("listening for requests")
        c.ctl("cluster", "init", "--yes", "--endpoints", c.node(1).address, status=REFUSED,
              says="is configured for another cluster, 0f6f1c1b-0000-4000-8000-000000000001")
        waits(c, c.node(1), "Compare the cluster keys and cluster ids")


def test_corrected_key():
    """A node has another root key. Corrected and reloaded, without a restart, it finds the others."""
    with nodes(BUILD) as c:
        three, key = c.node(3), pathlib.Path(c.path("node-3.key"))
        key.write_text("ab" * 32 + "\n")
        key.chmod(0o600)
        for node in c.nodes[:2]:
            node.start()
        three.start("--root-key-file", str(key))
        three.process.wait_for("this node has no data and waits for .*Compare the root keys")
        key.write_text(pathlib.Path(c.link_keys.node_file).read_text())
        three.signal(signal.SIGHUP)
        waits(c, three, "'holdfastctl cluster init'")
        init(c)


def test_single_node():
    with nodes(BUILD, count=1) as c:
        c.node(1).start()
        waits(c, c.node(1), "'holdfastctl cluster init'")
        assert init(c)["nodes"] == 1
        stock(c, 7)
        assert units(c) == 7


if __name__ == "__main__":
    harness.run_tests(globals())
