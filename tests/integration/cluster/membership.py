#!/usr/bin/env python3
"""Real nodes come and go under load: 1 → 3 → 5 → 3 → 1, a killed node is replaced, all nodes are restarted
one after the other, and what would cost the quorum is refused. No order that was acknowledged is lost, and no
request fails that the gateway may retry.

Usage: membership.py BUILD [--long] [--only NAME]
NAME: grow, replace, move, moved-source, mistakes, rolling, guards, drain. --long: more orders between the steps, more rounds.
"""
import argparse
import json
import re
import signal
import sys
import time
import uuid

import harness  # noqa: F401
from cluster import Cluster, Load
from processes import free_port
from timing import attempts, within

OK, FAILURE, USAGE, UNREACHABLE, REFUSED, UNKNOWN = range(6)
LONG = False
HAND_OVER_S = 2.5  # NODE_HAND_OVER_MS: how long a leader that stops waits for a successor


def scale(short, long):
    return long if LONG else short


def expect(cluster, status, *arguments, says=None):
    done = cluster.ctl(*arguments, check=False, timeout=120)
    text = f"holdfastctl {' '.join(map(str, arguments))}: {done.returncode} instead of {status}\n{done.stdout}\n{done.stderr}"
    assert done.returncode == status, text
    assert says is None or re.search(says, done.stdout + done.stderr), f"{text}\ndoes not say {says}"
    return done


def members(cluster):
    """{id: role} as the leader says."""
    return {m["id"]: m["role"] for m in json.loads(cluster.ctl("member", "list", "-o", "json").stdout)}


def join(cluster, voter=True):
    """One more node, added, started and (voter) promoted."""
    node = cluster.add_node()
    expect(cluster, OK, "member", "add", node.id, node.raft, node.address)
    node.start(members=[node])  # it is told of nobody: who leads calls it
    if voter:
        expect(cluster, OK, "member", "promote", node.id, "--wait", "60s")
    return node


def leave(cluster, node):
    """Removed; it notices and stops by itself."""
    expect(cluster, OK, "member", "remove", node.id, "--yes")
    stopped(cluster, node)


def stopped(cluster, node):
    node.process.wait_for("this node was removed from its cluster")
    cluster.wait(f"node {node.id} stops", lambda: not node.running())
    assert node.process.child.returncode == 0, node.process.child.returncode


def no_client_error(load):
    assert not load.refused, load.refused
    assert load.retries == 0, f"{load.retries} requests failed and had to be asked again by the caller"


def report(name, load):
    latencies = sorted(load.latencies_s)
    p99 = latencies[len(latencies) * 99 // 100]
    print(f"{name}: {len(latencies)} orders, p99 {p99 * 1000:.0f} ms, slowest {latencies[-1] * 1000:.0f} ms, "
          f"longest gap {load.longest_gap_s() * 1000:.0f} ms, {load.retries} client errors", flush=True)


def test_grow():
    """From one node to five and back to one, which is not the one it began with."""
    with Cluster(BUILD, nodes=1) as c:
        c.shop("S", "A", units=1000000)
        with Load(c, "S", "A", threads=2) as load:
            more = scale(20, 500)
            second, third = join(c), join(c)
            load.wait_for(more)
            fourth, fifth = join(c, voter=False), join(c)
            expect(c, OK, "member", "promote", fourth.id)
            assert members(c) == {i: "voter" for i in range(1, 6)}, members(c)
            load.wait_for(more)
            leave(c, c.node(1))  # the gateway was told of nobody else
            leave(c, second)
            load.wait_for(more)
            expect(c, OK, "member", "demote", third.id, "--yes")
            assert members(c) == {3: "standby", 4: "voter", 5: "voter"}, members(c)
            leave(c, third)
            leave(c, fifth)
            load.wait_for(more)
        report("1 → 5 → 1", load)
        no_client_error(load)
        load.check()
        assert members(c) == {4: "voter"}
        # What was removed does not come back with its data.
        third.start()
        third.process.wait_for("node 3 was removed from its cluster. Move the whole data directory away")
        c.wait("it ends", lambda: not third.running())
        expect(c, FAILURE, "node", "verify", third.dir)
        for attempt in attempts():
            if not fourth.running():
                fourth.start(members=[fourth])
                c.wait_ready([fourth])
                leave(c, join(c))  # the process that stops must have known another voter
            with attempt, within(HAND_OVER_S, "an only node has nobody to wait for"):
                assert fourth.stop() == 0


def test_replace():
    """A killed node's place is taken by a new one; the command is interrupted and repeated."""
    with Cluster(BUILD, nodes=3) as c:
        c.shop("S", "A", units=1000000)
        with Load(c, "S", "A", threads=2) as load:
            dead = c.leader()
            dead.kill()
            load.wait_for(scale(20, 500))
            new = c.add_node()
            arguments = ["member", "replace", dead.id, new.id, new.raft, new.address, "--yes"]
            expect(c, FAILURE, *arguments, "--wait", "300ms", says="not connected yet")  # it does not run
            assert members(c)[new.id] == "standby"
            new.start()
            expect(c, OK, *arguments, "--wait", "60s")
            expect(c, OK, *arguments)
            assert members(c) == {i: "voter" for i in range(1, 5) if i != dead.id}, members(c)
            load.wait_for(scale(20, 500))
            dead.start()  # it comes back all the same, with its data
            stopped(c, dead)
            load.wait_for(scale(20, 500))
        report("replace a killed leader", load)
        no_client_error(load)
        load.check()


def test_move():
    """Each node goes to another address with its data, one after the other."""
    with Cluster(BUILD, nodes=3) as c:
        c.shop("S", "A", units=1000000)
        with Load(c, "S", "A", threads=2) as load:
            for node in c.nodes:
                assert node.stop() == 0
                node.raft, node.address = (f"127.0.0.1:{free_port()}" for _ in range(2))
                node.start()
                node.process.wait_for("the cluster knows this node at")
                others = next(n for n in c.nodes if n is not node)
                expect(c, REFUSED, "member", "move", node.id, others.raft, node.address, "--yes",
                       says="uses one of these addresses")
                expect(c, OK, "member", "move", node.id, node.raft, node.address, "--confirm", node.id)
                expect(c, OK, "member", "move", node.id, node.raft, node.address, "--confirm", node.id)
                c.wait_ready()
                load.wait_for(scale(20, 200))
            assert members(c) == {1: "voter", 2: "voter", 3: "voter"}
        report("nodes move", load)
        no_client_error(load)
        load.check()


def test_moved_source():
    """A node that was offered a checkpoint with the leader's old address catches up from a newer one."""
    with Cluster(BUILD, nodes=1, gateway=False, node_options=("--checkpoint-interval", "1h")) as c:
        leader = c.node(1)
        c.ctl("snapshot", "save", c.path("saved.snapshot"))
        assert leader.stop() == 0
        c.id, leader.dir = str(uuid.uuid4()), c.path("restored")  # it has no log before its checkpoint
        c.ctl("snapshot", "restore", c.path("saved.snapshot"), "--data-dir", leader.dir, "--id", 1, "--cluster-id", c.id,
              "--member", leader.member())
        old, leader.address = leader.address, f"127.0.0.1:{free_port()}"
        leader.start()
        c.wait_ready()
        expect(c, OK, "member", "move", 1, leader.raft, leader.address, "--yes")
        node = join(c, voter=False)
        node.process.wait_for(rf"install: pulling failed .*address={old}\b")
        node.process.wait_for("install: loaded")
        c.wait_ready()
        assert len(set(c.digests().values())) == 1, c.digests()


def test_mistakes():
    """A move with a mistyped id is refused. A change whose leader loses its majority is not called refused, or not done."""
    def new_addresses():
        return [f"127.0.0.1:{free_port()}" for _ in range(2)]

    with Cluster(BUILD, nodes=1, gateway=False) as c:  # it leads at its new addresses, and is moved all the same
        only = c.node(1)
        assert only.stop() == 0
        only.raft, only.address = new_addresses()
        only.start()
        expect(c, OK, "member", "move", 1, only.raft, only.address, "--yes", says=only.raft)

    with Cluster(BUILD, nodes=3, gateway=False) as c:
        c.ctl("cluster", "database", "none", "--yes")  # or nobody could read the audit log
        leader = c.leader()
        one, two = [n for n in c.nodes if n is not leader]
        expect(c, USAGE, "member", "move", one.id, *new_addresses(), says=f"--confirm {one.id}")
        for node in (one, leader):
            expect(c, REFUSED, "member", "move", node.id, *new_addresses(), "--yes", says="present address.*stop it first")
        assert two.stop() == 0
        c.wait("its connection is seen to be gone", lambda: not [
            m for m in json.loads(c.ctl("member", "list", "-o", "json").stdout) if m["id"] == two.id][0]["connected"])
        expect(c, REFUSED, "member", "move", one.id, *new_addresses(), "--yes", says="majority")
        expect(c, OK, "member", "move", two.id, *new_addresses(), "--yes", says="not connected yet")

        # The leader proposes this change, and then finds that nobody answers.
        two.raft, two.address = new_addresses()
        one.signal(signal.SIGSTOP)
        try:
            expect(c, UNKNOWN, "member", "move", two.id, two.raft, two.address, "--yes", "--timeout", "3s",
                   says="not known whether")
            expect(c, UNREACHABLE, "member", "list", "--timeout", "1s", "--endpoints", f"{leader.address},{new_addresses()[0]}",
                   says="1 of 3 nodes answer")
        finally:
            one.signal(signal.SIGCONT)

        def outcomes():
            return [e["outcome"] for e in json.loads(c.ctl("audit-log", "--action", "member.move", "-o", "json").stdout)]
        c.wait_ready()
        c.wait("the audit log has it", lambda: len(outcomes()) >= 5)
        assert outcomes().count("REFUSED") == 3 and "UNKNOWN" in outcomes(), outcomes()


def test_rolling():
    """Every node is restarted with SIGTERM, one after the other, several times round."""
    with Cluster(BUILD, nodes=3) as c:
        c.shop("S", "A", units=1000000)
        with Load(c, "S", "A", threads=4) as load:
            for _ in range(scale(2, 20)):
                for node in c.nodes:
                    assert node.stop() == 0
                    node.start()
                    c.wait_ready()
                    load.wait_for(scale(5, 100))
        report("rolling restart", load)
        no_client_error(load)
        load.check()
        assert all(n.status()["elections"] >= 0 for n in c.nodes)


def test_guards():
    with Cluster(BUILD, nodes=3) as c:
        leader = c.leader()
        one, two = [n for n in c.nodes if n is not leader]
        free = c.add_node()
        # Bad input.
        expect(c, USAGE, "member", "add", "4", free.raft)
        expect(c, USAGE, "member", "add", "0", free.raft, free.address)
        expect(c, USAGE, "member", "add", "4", "somewhere", free.address, says="not an address")
        expect(c, USAGE, "member", "add", "4", free.raft, free.raft, says="both addresses")
        expect(c, USAGE, "member", "add", "4", free.raft, free.address, "--as", "voter")
        expect(c, USAGE, "member", "remove", "2", says="--confirm 2")
        expect(c, USAGE, "member", "replace", "2", "2", free.raft, free.address, "--yes", says="id of its own")
        # Who is who.
        expect(c, REFUSED, "member", "add", one.id, free.raft, free.address, says="is a member already")
        expect(c, REFUSED, "member", "add", "4", one.raft, free.address, says="another member uses")
        expect(c, REFUSED, "member", "add", "4", free.raft, one.address, says="another member uses")
        expect(c, REFUSED, "member", "promote", "4", says="not a member")
        expect(c, REFUSED, "member", "demote", "4", "--yes", says="not a member")
        expect(c, REFUSED, "member", "replace", "8", "9", free.raft, free.address, "--yes", says="neither")
        expect(c, OK, "member", "remove", "4", "--yes", says="not a member")
        expect(c, OK, "member", "add", one.id, one.raft, one.address)  # so it is
        expect(c, OK, "member", "promote", one.id)
        # A spare is sent nothing; a node that does not run does not catch up.
        expect(c, OK, "member", "add", "4", free.raft, free.address, "--as", "spare")
        assert members(c)[4] == "spare"
        expect(c, FAILURE, "member", "promote", "4", "--wait", "300ms", says="not connected")
        assert members(c)[4] == "standby"
        expect(c, OK, "member", "demote", "4", "--to", "spare", "--yes")
        expect(c, REFUSED, "member", "demote", "4", "--yes", says="member promote 4")
        expect(c, OK, "member", "remove", "4", "--yes")
        # The quorum: with one of three dead no living voter may go, the dead one may.
        one.kill()
        c.wait("its connection is seen to be gone", lambda: not [
            m for m in json.loads(c.ctl("member", "list", "-o", "json").stdout) if m["id"] == one.id][0]["connected"])
        expect(c, REFUSED, "member", "demote", two.id, "--yes", says="majority")
        expect(c, REFUSED, "member", "remove", two.id, "--yes", says="majority")
        expect(c, OK, "member", "remove", one.id, "--yes")
        # The leader hands over before its own place changes.
        leader = c.leader()
        expect(c, OK, "member", "demote", leader.id, "--yes")
        last = c.wait("the other one leads", c.leader)
        assert last is not leader
        expect(c, REFUSED, "member", "demote", last.id, "--yes", says="only voter")
        expect(c, REFUSED, "member", "remove", last.id, "--yes", says="only voter")
        expect(c, OK, "member", "promote", leader.id)
        assert members(c) == {leader.id: "voter", last.id: "voter"}


def test_drain():
    """A drained node is not chosen, however leadership moves; without a successor it serves, and ends in time."""
    with Cluster(BUILD, nodes=3) as c:
        leader = c.leader()
        drained, other = [n for n in c.nodes if n is not leader]
        expect(c, OK, "node", "drain", drained.id, "--yes")
        assert drained.status() is not None
        for _ in range(scale(3, 30)):
            expect(c, OK, "member", "move-leader", "--yes")
            c.wait("a leader", lambda: c.leader() in (leader, other))
        expect(c, REFUSED, "member", "move-leader", drained.id, "--yes", says="drained")
        now = c.wait("a leader", c.leader)
        idle = other if now is leader else leader
        idle.kill()
        c.wait("its connection is seen to be gone", lambda: not [
            m for m in json.loads(c.ctl("member", "list", "-o", "json").stdout) if m["id"] == idle.id][0]["connected"])
        expect(c, REFUSED, "member", "move-leader", "--yes", says="no other voter")
        # With the last one drained, too, nobody else can lead: it goes on serving until somebody can.
        expect(c, FAILURE, "node", "drain", now.id, "--yes", says="still leads")
        expect(c, OK, "sku", "put", "A")
        expect(c, OK, "sku", "adjust", "A", "+1")
        assert c.leader() is now
        expect(c, OK, "node", "undrain", drained.id)
        c.wait("it leads", lambda: c.leader() is drained)
        expect(c, OK, "sku", "adjust", "A", "+1")
        for attempt in attempts():
            if attempt.number > 0:
                for node in c.nodes:
                    node.start()
                c.wait_ready()
            last = c.wait("a leader", c.leader)
            for node in c.nodes:
                if node is not last:
                    node.kill()
            with attempt, within(10, "a leader without a successor stops"):
                assert last.stop() == 0


TESTS = {"grow": test_grow, "replace": test_replace, "move": test_move, "moved-source": test_moved_source,
         "mistakes": test_mistakes, "rolling": test_rolling, "guards": test_guards, "drain": test_drain}

if __name__ == "__main__":
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("build")
    parser.add_argument("--long", action="store_true")
    parser.add_argument("--only", choices=TESTS)
    arguments = parser.parse_args()
    BUILD, LONG = arguments.build, arguments.long
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    for name, test in TESTS.items():
        if arguments.only in (None, name):
            begun = time.monotonic()
            test()
            print(f"ok {name} ({time.monotonic() - begun:.1f} s)", flush=True)
