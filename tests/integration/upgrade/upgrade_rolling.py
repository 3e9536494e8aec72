#!/usr/bin/env python3
"""A cluster of one build becomes one of another, node by node, under load; and back, if they can.

Usage: upgrade_rolling.py OLD NEW_BUILD [--seconds N] [--back] [--again FORMAT] [--raise]

The long form of docs/operations/upgrade.md. OLD is a build directory, or a commit of this repository: its nodes,
gateway and holdfastctl are built once, within NEW_BUILD. Exit status 77 (skipped) where the commit is not there: in
a shallow clone, or without git.

Followers first, the leader last, gateway after the nodes; N seconds of load in each mixture, with each build
leading in turn (with 0 seconds only on the way there). No acknowledged order may be lost, and digests must be equal.

--again: on the old programs again, the cluster raises its data format to FORMAT, and goes there, back and there with it;
everything that format 2 brought is used on the way.
--raise: in the end the format is raised to the newest: refused before every node runs the new program; afterwards the
old one is refused, and says why.
"""
import argparse
import itertools
import pathlib
import re
import shutil
import sys
import time

import harness
from cluster import Cluster, Load
from clusters.earlier import replace_gateway
from earlier_build import PROGRAMS, SOURCE, build_of
from holdfastctl import REFUSED, Holdfastctl

sys.path.append(str(harness.ROOT / "tests/golden"))
import format_2  # noqa: E402

FORMAT_NEWEST = int(re.findall(r"define FORMAT_NEWEST +(\d+)u", (SOURCE / "proto/format.h").read_text())[0])


def move(cluster, wanted):
    """Leadership to one of these, if it is elsewhere. It may be refused while one of them catches up."""
    def there():
        leader = cluster.leader()
        if leader is not None and leader not in wanted:
            done = cluster.ctl("member", "move-leader", wanted[0].id, "--confirm", wanted[0].id, status=None)
            if done.returncode != 0:
                print(done.stderr.strip(), flush=True)
        return leader in wanted
    cluster.wait(f"one of {[n.id for n in wanted]} leads", there)


def start(cluster, node, build):
    cluster.holdfastd = build / PROGRAMS[0]
    node.start()
    node.build = build


def replace(cluster, node, build):
    assert node.stop() == 0, f"node {node.id} did not stop cleanly"
    start(cluster, node, build)
    cluster.wait_ready()


def mixture(cluster, load, seconds, in_turn=True):
    """Load while the cluster is as it is; in_turn: with each build leading for a while."""
    for build in {n.build: None for n in cluster.nodes} if in_turn else [None]:
        if build is not None:
            move(cluster, [n for n in cluster.nodes if n.build == build])
        load.wait_for(20)
        time.sleep(seconds)
    cluster.check_digests()
    print("load on", *(f"{n.id}:{n.build.parent.name}" for n in cluster.nodes), f"{len(load.placed)} orders", flush=True)


def use_format_2(cluster, parts=itertools.count(1)):
    """Lines, draws, refunds in part and so on, with each build leading: the digests tell whether all decide alike."""
    def post(name, path, body, status=201, who="backend", listener="public"):
        return cluster.stage.expect(status, "POST", path, body, who=who, key=name, listener=listener).json
    for build in {n.build: None for n in cluster.nodes}:
        move(cluster, [n for n in cluster.nodes if n.build == build])
        cluster.wait("the gateway to follow", lambda: cluster.stage.call("GET", "/readyz").status == 200)
        format_2.write(cluster, next(parts), post, 2)
    cluster.check_digests()


def expect_no_raise(cluster, old):
    """Not before every node runs a program that reads the new format; the refusal names those that do not."""
    behind = next(n for n in cluster.nodes if n.build == old)
    for leaders, words in (([behind], "the leader runs an older release|this program reads formats"),
                           ([n for n in cluster.nodes if n.build != old], rf"node {behind.id} reads formats up to \d")):
        move(cluster, leaders)
        done = cluster.ctl("cluster", "format", "raise", "--to", FORMAT_NEWEST, "--yes", status=REFUSED)
        assert re.search(words, done.stderr), done.stderr


def expect_old_snapshot(cluster, old):
    """What the new programs write under the old format, the old ones read: backups, too."""
    path = cluster.path("snapshot")
    cluster.ctl("snapshot", "save", path)
    Holdfastctl(old / PROGRAMS[2]).ctl("snapshot", "verify", path)


def raise_format(cluster, load, old, new):
    """From here on there is no way back for a node, and the others go on without it."""
    raised = cluster.ctl_json("cluster", "format", "raise", "--to", FORMAT_NEWEST, "--yes")
    assert raised["format"] == FORMAT_NEWEST, raised
    load.wait_for(20)
    leader = cluster.wait("a leader", cluster.leader)
    node, lost = (n for n in cluster.nodes if n is not leader)
    cluster.wait("a checkpoint behind the change",
                 lambda: (node.status() or {}).get("checkpoint_index", 0) >= raised["raised_index"])
    assert node.stop() == 0
    start(cluster, node, old)
    assert node.process.child.wait(60) == 1, node.process.lines[-5:]
    print("the older program ends:", node.process.wait_for(f"this state is of format {FORMAT_NEWEST}, and this program.*")[0], flush=True)
    load.wait_for(20)
    start(cluster, node, new)
    cluster.wait_ready()
    lost.kill()  # and one is filled by the others
    shutil.rmtree(lost.dir)
    start(cluster, lost, new)
    cluster.wait("the refill", lambda: any("full member" in line for line in lost.process.lines), 120)
    cluster.wait_ready()
    mixture(cluster, load, 0)


def plan_ways(old, new, options):
    """(programs, data format) of each way that the cluster goes."""
    ways = [(new, 1)]
    if options.again:
        return ways + [(old, 1)] + [(target, options.again) for target in (new, old, new)]
    return ways + [(old, 1), (new, 1)] if options.back else ways


def go(cluster, load, target, options, is_first):
    """Gives every node the programs of target, and stops after each of them. is_first: with this data format."""
    leader = cluster.wait("a leader", cluster.leader)
    for node in [n for n in cluster.nodes if n is not leader] + [leader]:
        replace(cluster, node, target)
        mixture(cluster, load, options.seconds, in_turn=options.seconds > 0 or is_first)
        yield


def travel(cluster, load, old, new, options):
    """All ways. What only a mixture can show is looked at in the first one with each data format."""
    seen = set()
    for target, data_format in plan_ways(old, new, options):
        is_first = data_format not in seen
        seen.add(data_format)
        if is_first and data_format > 1:
            cluster.ctl("cluster", "format", "raise", "--to", data_format, "--yes")
        for replaced, _ in enumerate(go(cluster, load, target, options, is_first)):
            if is_first and replaced == 0 and options.raising:
                expect_no_raise(cluster, old)
            if is_first and replaced == 0 and data_format > 1:
                use_format_2(cluster)
        if is_first and options.raising:
            expect_old_snapshot(cluster, old)
            pathlib.Path(cluster.path("snapshot")).unlink()


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("old", help="a build directory, or a commit")
    parser.add_argument("new", type=pathlib.Path)
    parser.add_argument("--seconds", type=float, default=3)
    parser.add_argument("--back", action="store_true", help="to the old build again and then to the new one")
    parser.add_argument("--again", type=int, metavar="FORMAT", help="all ways once more with this data format")
    parser.add_argument("--raise", dest="raising", action="store_true", help="raise the format in the end")
    options = parser.parse_args()
    new = options.new.resolve()
    old = build_of(options.old, new)
    begun = time.monotonic()
    cluster = Cluster(old, node_options=["--checkpoint-interval", "2s"], cluster_key=True)
    # A gateway of the first release refuses a file that has them.
    for role in ("support", "finance", "manager", "warehouse", "operator"):
        cluster.stage.keys.pop(role)
    cluster.stage.write_secrets()
    with cluster as c:
        for node in c.nodes:
            node.build = old
        c.shop("S", "A", units=10000000)
        with Load(c, "S", "A", threads=2, pause_s=0.02) as load:
            mixture(c, load, options.seconds)
            c.holdfastctl = new / PROGRAMS[2]
            travel(c, load, old, new, options)
            replace_gateway(c, new)
            mixture(c, load, options.seconds)
            if options.raising:
                raise_format(c, load, old, new)
        load.check()
        print(f"{len(load.placed)} orders acknowledged, none lost; {load.retries} attempts repeated; longest gap "
              f"{load.longest_gap_s():.2f} s; {time.monotonic() - begun:.0f} s", flush=True)


if __name__ == "__main__":
    main()
