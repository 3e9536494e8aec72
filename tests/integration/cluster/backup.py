#!/usr/bin/env python3
"""Backups of a cluster under load: saved from leader and follower, damaged in every way, restored into a new
cluster that goes on selling and has nothing to do with the old one.

Usage: backup.py BUILD [--rounds N] [--only cluster|database]
N: how often a node is killed while it gives a snapshot (2)
"""
import argparse
import concurrent.futures
import os
import pathlib
import random
import re
import shlex
import shutil
import signal
import stat
import subprocess
import time
import uuid

import harness
from cluster import Cluster, Load
from clusters.persisting import persister, wait_persisted
from clusters.unstarted import nodes
from faultio import Faults
from holdfastctl import FAILURE, REFUSED, UNREACHABLE, USAGE, clean_environment
from private_pg import PrivatePostgres


def order_ids(cluster, sale):
    ids, cursor = [], ""
    while True:
        page = cluster.stage.expect(200, "GET", f"/v1/orders?sale_id={sale}&limit=500&consistency=strong"
                                    + (f"&cursor={cursor}" if cursor else ""), who="backend").json
        ids += [o["order_id"] for o in page["items"]]
        cursor = page.get("next_cursor")
        if not cursor:
            return ids


def save_under_load(old, load):
    """From a follower, from the leader, the newest there is. Returns what is known of each."""
    saved = []
    leader = old.leader()
    follower = next(n for n in old.nodes if n is not leader)
    for name, options in (("any", ()), ("follower", ("--node", follower.id)), ("leader", ("--node", leader.id))):
        load.wait_for(20)
        before = set(load.placed.values())
        path = old.path(f"{name}.snapshot")
        report = old.ctl_json("snapshot", "save", path, *options)
        assert stat.S_IMODE(os.stat(path).st_mode) == 0o600, oct(os.stat(path).st_mode)
        assert report["bytes"] == os.path.getsize(path) and report["cluster_id"] == old.id, report
        if options:
            assert report["node"] == options[1], report
        inspected = old.ctl_json("snapshot", "inspect", path)
        assert inspected == report, (inspected, report)
        verified = old.ctl_json("snapshot", "verify", path)
        assert verified["whole"] and verified["orders"] >= len(before), (verified, len(before))
        assert {k: verified[k] for k in report} == report, (verified, report)
        saved.append((path, report, before))
    newest = old.ctl_json("snapshot", "save", old.path("newest.snapshot"), "--newest", "--node", leader.id)
    assert newest["index"] >= saved[-1][1]["index"], newest
    assert not [f for f in os.listdir(old.path(".")) if f.endswith(".part")]
    # What is there is not written over unless that is asked for.
    old.ctl_json("snapshot", "save", saved[0][0], status=REFUSED, says=("already", "--force"))
    again = old.ctl_json("snapshot", "save", old.path("newest.snapshot"), "--force")
    assert again["index"] >= newest["index"]
    return saved


def damage(old, path):
    """Flips, cuts, additions, another file: refused with file and offset."""
    with open(path, "rb") as f:
        good = f.read()
    bad = old.path("bad.snapshot")

    def refused(content, *words):
        with open(bad, "wb") as f:
            f.write(content)
        old.ctl_json("snapshot", "verify", bad, status=FAILURE, says=(bad, *words))
    for at in sorted({0, 9, 40, 200, len(good) // 3, len(good) // 2, len(good) - 30, len(good) - 1}):
        refused(good[:at] + bytes([good[at] ^ 0x10]) + good[at + 1:], "offset")
    for size in (0, 5, 100, len(good) // 2, len(good) - 44, len(good) - 1):
        refused(good[:size], "offset", "truncated")
    refused(good + b"\0", "offset", "after the end")
    refused(b"not a snapshot at all" * 100, "not the beginning of a snapshot")
    old.ctl_json("snapshot", "verify", old.path("none.snapshot"), status=FAILURE, says="No such file")
    # Nothing is left of a restore from a damaged file.
    with open(bad, "wb") as f:
        f.write(good[:-1])
    old.ctl_json(*restore_arguments(bad, old.path("restored-bad"), 1, str(uuid.uuid4()), old.nodes), status=FAILURE)
    assert not os.path.exists(old.path("restored-bad"))


def restore_arguments(path, directory, number, cluster_id, members):
    options = [x for n in members for x in ("--member", n.member())]
    return ["snapshot", "restore", path, "--data-dir", directory, "--id", number, "--cluster-id", cluster_id, *options]


def kill_the_giver(old, rounds):
    """A node that dies while it gives its snapshot: FILE is whole, or is not there and it was said."""
    victim = next(n for n in old.nodes if n is not old.leader())
    chance = random.Random(1)
    for i in range(rounds):
        path = old.path(f"killed-{i}.snapshot")
        child = subprocess.Popen([str(old.holdfastctl), "snapshot", "save", path, "--node", str(victim.id),
                                  "--timeout", "2s", "--endpoints", victim.address,
                                  "--cluster-key-file", old.link_keys.credential("operator/backup")],
                                 stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=clean_environment())
        time.sleep(chance.uniform(0, 0.04))
        victim.signal(signal.SIGSTOP)
        time.sleep(0.05)
        victim.kill()
        out, said = child.communicate(timeout=120)
        if child.returncode == 0:
            old.ctl_json("snapshot", "verify", path)
        else:
            assert child.returncode == UNREACHABLE, (child.returncode, out, said)
            assert f"node {victim.id} " in said and "try:" in said, said
            assert not os.path.exists(path) and not os.path.exists(path + ".part"), os.listdir(old.path("."))
        victim.start()
        old.wait_ready()
    victim.kill()
    old.ctl_json("snapshot", "save", old.path("dead.snapshot"), "--node", victim.id, "--timeout", "1s", status=UNREACHABLE,
                 says=f"node {victim.id} could not provide a snapshot")
    # Nobody need know which node is down.
    old.ctl_json("snapshot", "save", old.path("others.snapshot"))
    # Without a majority nobody knows who has everything; the last node gives what it has.
    leader = old.leader()
    leader.kill()
    last = next(n for n in old.nodes if n not in (victim, leader))
    old.ctl_json("snapshot", "save", old.path("last.snapshot"), "--timeout", "1s", status=UNREACHABLE,
                 says=("no leader responds", "--node"))
    old.ctl_json("snapshot", "save", old.path("last.snapshot"), "--node", last.id, "--timeout", "5s",
                 says="may lack newer orders")
    old.ctl_json("snapshot", "verify", old.path("last.snapshot"))
    leader.start()
    victim.start()
    old.wait_ready()


def restore(old, new, path, report):
    """Three directories from one file; returns what they say."""
    new.ctl_json(*restore_arguments(path, new.node(1).dir, 1, old.id, new.nodes), status=REFUSED, says="snapshot's own cluster")
    assert not os.path.exists(new.node(1).dir)
    # A data directory may be a link to another disk, and that disk a file system of its own.
    disk = new.path("disk")
    os.makedirs(os.path.join(disk, "lost+found"))
    os.symlink(disk, new.node(2).dir)
    new.ctl_json(*restore_arguments(path, new.node(2).dir, 2, new.id, new.nodes), status=USAGE, says="restore node 1 first")
    earlier = new.ctl_json(*restore_arguments(path, new.path("earlier"), 1, str(uuid.uuid4()), new.nodes))
    reports, gap = [], []
    for node in new.nodes:
        restored = new.ctl_json(*restore_arguments(path, node.dir, node.id, new.id, new.nodes), *gap,
                                says=("are valid again", "credential revoke"))
        assert restored["from_digest"] == report["digest"] and restored["from_cluster_id"] == old.id, restored
        assert restored["first_index"] > report["index"] + 2**32, restored
        reports.append((restored["digest"], restored["first_index"]))
        gap = ["--index-gap", restored["index_gap"]]
    assert len(set(reports)) == 1, reports
    assert reports[0][1] > earlier["first_index"], "a second restore begins above the first one's order IDs"
    new.ctl_json(*restore_arguments(path, new.node(1).dir, 1, new.id, new.nodes), status=REFUSED, says="not an empty directory")
    for wrong in (("--id", "9"), ("--cluster-id", "nonsense"), ("--member", "1=here/there")):
        arguments = restore_arguments(path, new.path("wrong"), 1, new.id, new.nodes)
        others = [a for i, a in enumerate(arguments) if i >= 3 and a != wrong[0] and arguments[i - 1] != wrong[0]]
        new.ctl_json(*arguments[:3], *wrong, *others, status=USAGE)
        assert not os.path.exists(new.path("wrong"))
    return reports[0]


def mixed(build, old, saved):
    """One member is restored from a newer backup than the others: it says so and stops, and the others fill it."""
    with nodes(build, gateway=True) as new:
        gap = []
        for node in new.nodes:
            path = saved[-1 if node.id == 1 else 0][0]
            restored = new.ctl_json(*restore_arguments(path, node.dir, node.id, new.id, new.nodes), *gap)
            gap = ["--index-gap", restored["index_gap"]]
        others = [new.node(2).start(), new.node(3).start()]
        new.start_gateway()
        new.wait_ready(others)
        new.ctl_json("cluster", "resume", "--yes")
        with Load(new, "S", "A", threads=4):
            wrong = new.node(1).start()
            new.wait("the wrong member stops", lambda: not wrong.running())
        assert wrong.process.stop() == FAILURE, wrong.process.lines[-3:]
        assert "was restored from a different backup than node" in wrong.process.lines[-1], wrong.process.lines[-3:]
        new.ctl_json("node", "rebuild", wrong.dir, "--yes")
        wrong.start()
        new.wait_ready()
        new.check_digests()


def strangers(old, new):
    """One key for both clusters (the worst case): nodes of one are refused by the other all the same."""
    old_node, new_node = old.node(1), new.node(1)
    # An old data directory under the new cluster's id, and the other way round.
    for of, other in ((old_node, new), (new_node, old)):
        of.kill()
        intruder = other.node(1)
        intruder.kill()
        argv_dir, intruder.dir = intruder.dir, of.dir
        intruder.start()
        intruder.process.child.wait(30)
        assert intruder.process.stop() != 0  # all that it said is there now
        intruder.process.wait_for("another node or cluster")
        intruder.dir = argv_dir
        intruder.start()
        of.start()
    old.wait_ready()
    new.wait_ready()
    # A member of the old cluster at the address of one of the new: whoever connects is refused, and it learns
    # nothing and disturbs nobody.
    old_node.kill()
    new_node.kill()
    new.wait("another leader", lambda: any(s and s["role"] == "leader" for s in (n.status() for n in new.nodes[1:])))
    terms = {n.id: n.status()["term"] for n in new.nodes[1:]}
    old_node.start("--listen-raft", new_node.raft, "--log-level", "debug")
    old_node.process.wait_for(r"connection from node .*cluster")
    rows = new.ctl_json("member", "list")
    assert [r["connected"] for r in rows if r["id"] == 1] == [False], rows
    assert {n.id: n.status()["term"] for n in new.nodes[1:]} == terms
    old_node.kill()
    old_node.start()
    old.wait_ready()


def serve(old, new, path, report, before, replayed):
    """The new cluster has what was acknowledged before the snapshot, and goes on."""
    first = restore(old, new, path, report)
    new.start_all()
    digests = new.digests()
    assert len(digests) == 3 and len(set(digests.values())) == 1, digests
    restored = set(order_ids(new, "S"))
    assert before <= restored, f"{len(before - restored)} acknowledged orders are not in the restored cluster"
    some = sorted(before)[0]
    assert new.ctl_json("order", "get", some)["status"] == "pending_payment"
    assert new.stage.place("S", "somebody", "too-early").code == "ON_HOLD"
    new.ctl_json("cluster", "resume", "--yes")
    # Keys from before the snapshot still know their answers: the callers are the same.
    key, user, order = replayed
    answer = new.stage.place("S", user, key)
    assert answer.status in (200, 201) and answer.json["order_id"] == order, (answer.status, answer.body)
    with Load(new, "S", "A", threads=2) as load:
        load.wait_for(30)
    placed = set(load.placed.values())
    listed = order_ids(new, "S")
    assert sorted(listed) == sorted(restored | placed), (len(listed), len(restored), len(placed))
    sku = new.stage.expect(200, "GET", "/v1/skus/A?consistency=strong", who="backend").json
    assert sku["available"] + sku["reserved"] + sku["sold"] == sku["received"], sku
    assert sku["reserved"] + sku["sold"] == len(listed), (sku, len(listed))
    new.ctl_json("audit", "--no-postgres")
    # Restarted at once, it comes back; a node that is emptied is filled by the others.
    new.node(2).kill()
    new.node(2).start()
    new.node(3).kill()
    shutil.rmtree(new.node(3).dir)
    new.node(3).start()
    new.wait_ready()
    new.check_digests()
    # A backup of it says so, and can itself be restored.
    report = new.ctl_json("snapshot", "save", new.path("second.snapshot"))
    assert report["cluster_id"] == new.id and report["index"] >= first[1], report
    new.ctl_json("snapshot", "verify", new.path("second.snapshot"))
    return placed


# ---- PostgreSQL ----

def place(cluster, key, user):
    answer = cluster.stage.place("S", user, key)
    assert answer.status == 201, (answer.status, answer.body)
    return answer.json["order_id"]


def adopt(build):
    """A restored cluster and the database of the old one, which has seen more than the backup."""
    with PrivatePostgres() as database:
        take_over(build, database)


def take_over(build, database):
    options = ["--postgres-url", database.url, "--shards", "4"]
    old = Cluster(build, nodes=1, node_options=options)
    path, older, newer = old.path("backup"), old.path("older"), old.path("newer")
    old.ctl_json("migrate", "up", "--postgres-url", database.url)
    with old, nodes(build, 1, gateway=True, node_options=options) as new:
        old.shop("S", "A", units=1000)
        old.ctl_json("snapshot", "save", older)
        kept = [place(old, f"kept-{i}", f"user-{i}") for i in range(12)]
        old.ctl("order", "pay", kept[0])
        old.ctl("order", "cancel", kept[1])
        old.ctl("eligibility", "grant", "S", "early")
        old.ctl("eligibility", "grant", "S", "wavering")
        wait_persisted(old)
        before = database.sql(ROWS)
        old.ctl_json("snapshot", "save", path)
        # What the backup does not have: new orders, payments and changes of old ones.
        lost = [place(old, f"lost-{i}", f"user-{i}") for i in range(7)]
        for order in (kept[2], kept[3], lost[0]):
            old.ctl("order", "pay", order)
        old.ctl("order", "refund", kept[0], "--restock", "--reason", "after the backup")
        old.ctl("eligibility", "revoke", "S", "wavering")
        old.ctl("eligibility", "grant", "S", "late")
        old.ctl("credential", "revoke", "support/gone", "--yes")
        old.wait("the audit log in PostgreSQL", lambda: database.sql(
            "SELECT about FROM holdfast.audit_log WHERE action = 'credential.revoke'") == "support/gone")
        wait_persisted(old)
        assert database.sql(ROWS) != before
        old.ctl_json("snapshot", "save", newer)
        # A relay has delivered all of it to one sink, which refused an event of before and one of after.
        old.ctl_json("webhook", "add", "sink", "http://127.0.0.1:9/", "--postgres-url", database.url)
        database.sql("INSERT INTO holdfast.undelivered (sink, shard, sequence, aggregateid, state) SELECT 'sink', "
                     "shard, sequence, aggregateid, 'dead' FROM holdfast.outbox WHERE sequence = 1 OR sequence = "
                     "(SELECT max(sequence) FROM holdfast.outbox)")
        node = new.node(1)
        new.ctl_json(*restore_arguments(path, node.dir, 1, new.id, new.nodes))
        check_page_command(new, database.url)
        new.start_all()
        # The old rows are not mixed with the new ones before somebody says so.
        new.wait("the database is refused", lambda: "another cluster" in persister(new).get("error", ""))
        assert new.stage.place("S", "patient", "meanwhile").code == "ON_HOLD"
        arguments = ["persist", "adopt", path, "--cluster-id", new.id, "--postgres-url", database.url]
        # With another backup than the restored one, orders would be lost, and there is no way back.
        for wrong, age in ((older, "a newer"), (newer, "an older")):
            for options in (["--dry-run"], ["--yes"]):
                new.ctl_json(*arguments[:2], wrong, *arguments[3:], *options, status=REFUSED,
                             says=f"cluster {new.id} was restored from {age} backup than this one")
        # With another id, such as one that was generated again, no cluster would own the database.
        new.ctl_json(*arguments[:4], "8d4e2a0b-97c5-4f0e-b6ff-0c7e5a1d9b43", *arguments[5:], "--yes", status=REFUSED,
                     says=f"try: --cluster-id {new.id}")
        # The old cluster would keep selling without its database.
        new.ctl_json(*arguments, "--yes", "--timeout", "1s", status=REFUSED, says=f"cluster {old.id} is still running")
        new.ctl_json(*arguments, "--dry-run", says="only a dry run is possible")
        leaderless = old.node(1)
        leaderless.kill()  # the disaster, a moment after the last write
        # Nobody can tell which file was restored while the new cluster does not answer.
        new.ctl_json(*arguments, "--endpoints", leaderless.address, "--timeout", "1s", "--yes", status=REFUSED,
                     says="start the restored nodes")
        assert "was restored" not in new.ctl(*arguments, "--dry-run", "-o", "json").stderr
        dry = new.ctl_json(*arguments, "--dry-run")
        assert (dry["orders"], dry["changed_orders"], dry["payments"], dry["eligibilities"], dry["adopted"]) == \
            (7, 3, 3, 2, False), dry
        assert dry["from_cluster_id"] == old.id, dry
        new.ctl_json(*arguments, status=USAGE, says=f"cluster {old.id} will never be able to write")  # not confirmed
        assert database.sql("SELECT count(*) FROM holdfast.set_aside") == "0"
        # A backup of yet another cluster, and one that is younger than the database, are refused.
        with_other_id = arguments[:4] + [old.id] + arguments[5:]
        new.ctl_json(*with_other_id, "--yes", status=REFUSED, says="has it already")
        database.sql("UPDATE holdfast.watermark SET sequence = sequence - 1000")
        if report_acked(old, path):
            new.ctl_json(*arguments, "--yes", status=REFUSED, says="lack events")
        database.sql("UPDATE holdfast.watermark SET sequence = sequence + 1000")
        # A viewer cannot settle the losses, so the command changes only the database, whose rows can then be compared.
        done = new.ctl_json(*arguments, "--yes", "--cluster-key-file", new.link_keys.credential("viewer/eve"),
                            says="cluster resume")
        assert done == {**dry, "adopted": True, "selling": False, "losses": []}, (done, dry)
        assert database.sql("SELECT count(*) FROM holdfast.set_aside WHERE kind = 'order'") == "7"
        new.ctl_json(*arguments, "--yes", status=REFUSED,
                     says=(f"already belongs to cluster {new.id}", "cluster resume --dry-run"))
        # No cursor stands where events of the new cluster will be, nor where a relay that still sends left it.
        assert database.sql("SELECT count(*) FROM holdfast.delivered JOIN holdfast.watermark w USING (shard) "
                            "WHERE delivered.sequence < w.sequence") == "4"
        assert database.sql("SELECT sequence FROM holdfast.undelivered") == "1"
        wait_persisted(new)
        # As it was at the backup.
        rows = database.sql(ROWS).splitlines()
        assert rows == before.splitlines(), "\n".join(rows) + "\n---\n" + before
        losses = new.ctl_json("cluster", "resume", "--yes", "--postgres-url", database.url)
        assert [row["id"] for row in losses if row["kind"] == "order"] == lost, losses
        assert [row["id"] for row in losses if row["kind"] == "payment"] == [kept[2], kept[3]], losses
        # A credential that was revoked after the backup is revoked again.
        assert [row["action"] for row in losses if row["id"] == "support/gone"] == ["replayed"], losses
        assert "support/gone" in new.ctl("credential", "list").stdout
        again = place(new, "lost-0", "user-0")
        assert again not in lost + kept
        new.ctl("order", "pay", kept[5])
        new.ctl("order", "cancel", kept[4])
        new.ctl("eligibility", "revoke", "S", "early")
        new.ctl_json("audit", "--postgres-url", database.url)
        # The old cluster comes back from the dead: it writes nothing, and goes on hold.
        rows = database.sql(ROWS)
        leaderless.start()
        old.wait_ready()
        old.wait("the database is refused", lambda: "another cluster" in persister(old).get("error", ""))
        old.wait("the hold", lambda: old.stage.place("S", "zombie", "from-the-dead").code == "ON_HOLD")
        assert database.sql(ROWS) == rows
        new.ctl_json("audit", "--postgres-url", database.url)


def report_acked(cluster, path):
    """Whether the snapshot knows of anything that PostgreSQL has."""
    verified = cluster.ctl_json("snapshot", "verify", path)
    return verified["events_pending"] < verified["last_event"]


def check_page_command(cluster, postgres_url):
    """The page's holdfastd takes the directory that was restored, with this node's names."""
    command = re.search(r"\$ (holdfastd .*?) --member 2=", PAGE, re.S)[1]
    node = cluster.node(1)
    for theirs, ours in (("holdfastd ", f"{shlex.quote(str(cluster.holdfastd))} --check-config "), ("new-1", node.dir),
                         ("/etc/holdfast/root.key", cluster.link_keys.node_file),
                         ("1=one:7001/one:7101", node.member())):
        assert theirs in command, (theirs, command)
        command = command.replace(theirs, ours)
    subprocess.run(["sh", "-euc", command], env={"ID": cluster.id, "HOLDFAST_POSTGRES_URL": postgres_url}, check=True, timeout=60,
                   stdout=subprocess.DEVNULL)


PAGE = (harness.ROOT / "docs/reference/manual-restore.md").read_text(encoding="utf-8")
ROWS = """
SELECT concat_ws(' ', id, status, version, amount, created_at, changed_at, created_index, changed_index, user_id,
                 restocked, reason) FROM holdfast.orders
UNION ALL SELECT concat_ws(' ', 'line', l.order_id, l.line, l.quantity, l.sku, o.user_id)
    FROM holdfast.order_lines l JOIN holdfast.orders o ON o.id = l.order_id
UNION ALL SELECT concat_ws(' ', 'pay', sequence, order_id, amount, payment_id) FROM holdfast.payments
UNION ALL SELECT concat_ws(' ', 'right', sale_id, user_id, granted, sequence, log_index, changed_at)
    FROM holdfast.eligibilities
UNION ALL SELECT concat_ws(' ', 'event', sequence, id, payload) FROM holdfast.outbox
    WHERE type <> 'stock.available' ORDER BY 1 -- it comes by itself, seconds later
"""


def progress(what, begun=time.monotonic()):
    print(f"{time.monotonic() - begun:6.1f} s  {what}", flush=True)


def wait_for_the_first(build):
    """A new cluster's first checkpoint takes longer than one answer may: the backup waits for it."""
    cluster = Cluster(build, nodes=1, gateway=False)
    node, disk = cluster.node(1), Faults(pathlib.Path(build) / "tests/faults/libfaultio.so", cluster.path("."))
    node.environment.update(disk.environment)
    with cluster, concurrent.futures.ThreadPoolExecutor(1) as pool:
        disk.set("sync */checkpoint/gen-*/data.mdb hold")
        saving = pool.submit(cluster.ctl_json, "snapshot", "save", cluster.path("first.snapshot"), "--timeout", "1s")
        disk.wait_hit("sync")
        time.sleep(3)
        disk.clear()
        assert saving.result()["index"] > 0


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("build")
    parser.add_argument("--rounds", type=int, default=2)
    parser.add_argument("--only", choices=("cluster", "database"))
    arguments = parser.parse_args()
    if arguments.only != "database":
        files_and_clusters(arguments)
    if arguments.only != "cluster":
        progress("adopting a database")
        adopt(arguments.build)
    progress("ok")


def files_and_clusters(arguments):
    with Cluster(arguments.build) as old:
        old.shop("S", "A", units=1000000)
        replayed = ("before-the-backup", "somebody", place(old, "before-the-backup", "somebody"))
        with nodes(arguments.build, gateway=True) as new:
            with Load(old, "S", "A", threads=3) as load:
                progress("saving")
                saved = save_under_load(old, load)
                path, report, before = saved[1]
                progress("damaging")
                damage(old, path)
                progress("restoring from two backups")
                mixed(arguments.build, old, saved)
                progress("restoring")
                shutil.copy(old.link_keys.node_file, new.link_keys.node_file)
                placed = serve(old, new, path, report, before, replayed)
                load.wait_for(10)
                # Both clusters went on from one index: no id of one names an order of the other.
                both = placed & set(load.placed.values())
                assert not both, f"{len(both)} order ids were given twice"
            progress("meeting strangers")
            strangers(old, new)
        progress("killing")
        kill_the_giver(old, arguments.rounds)
    progress("waiting for a first checkpoint")
    wait_for_the_first(arguments.build)


if __name__ == "__main__":
    main()
