#!/usr/bin/env python3
"""Three nodes of the previous release are upgraded one by one under load, as docs/operations/upgrade.md says.

Usage: upgrade_rolling.py BUILD [TEST...]

The previous release is built once, within BUILD. The test is skipped where its commit is missing, as in a shallow clone.
No order may be refused or lost, and the digests show whether both releases decide alike.
"""
import itertools
import pathlib
import shutil
import sys

import harness
import programs
from cluster import Load
from clusters.earlier import earlier_cluster, leader_last, move_leader, replace_gateway, replace_node, start_node
from earlier_build import PREVIOUS_RELEASE, build_of
from holdfastctl import REFUSED, Holdfastctl
from private_pg import PrivatePostgres

sys.path += [str(harness.ROOT / "tests/golden"), str(harness.ROOT / "tests/golden/recovery")]
import format_2  # noqa: E402
import format_3  # noqa: E402
import format_5  # noqa: E402
import format_6  # noqa: E402
import format_7  # noqa: E402
import format_8  # noqa: E402
import format_9  # noqa: E402
from recording import HERE as RECORDINGS, RecordedCluster, Recording  # noqa: E402

NEW = harness.build()
OLD = build_of(PREVIOUS_RELEASE, NEW)
OLD_FORMAT, NEW_FORMAT = 9, 10
RAISE = ("cluster", "format", "raise", "--to", NEW_FORMAT, "--yes")
FEATURES = (format_2, format_3, format_5, format_6, format_7, format_8, format_9)
PARTS = itertools.count(1)


def in_force(c):
    return c.ctl_json("cluster", "format")["format"]


def lead_with(c, build):
    move_leader(c, [node for node in c.nodes if node.build == build])
    c.wait("the gateway follows", lambda: c.stage.call("GET", "/v1/skus?consistency=strong", who="backend").status == 200)


def expect_in_step(c, load):
    load.wait_for(20)
    c.check_digests()


def replace_nodes(c, load, nodes, build):
    for node in nodes:
        replace_node(c, node, build)
        expect_in_step(c, load)


def use_features(c, leading):
    """Uses some of everything while that build leads. Returns the part, which ends the names of what it has written."""
    def post(name, path, body, status=201, who="backend", listener="public"):
        return c.stage.expect(status, "POST", path, body, who=who, key=name, listener=listener).json

    lead_with(c, leading)
    part = next(PARTS)
    for features in FEATURES:
        features.write(c, part, post)
    c.check_digests()
    return part


def read_views(c, part):
    return {path: view for features in FEATURES[2:] for path, view in features.views(c, part).items()}


def expect_no_raise(c):
    """It is refused while one node runs the previous release, whichever release leads."""
    (behind,) = (node for node in c.nodes if node.build == OLD)
    for leading, words in (OLD, "reads formats"), (NEW, f"node {behind.id} reads formats up to {OLD_FORMAT}"):
        lead_with(c, leading)
        c.ctl(*RAISE, status=REFUSED, says=words)
    assert in_force(c) == OLD_FORMAT


def expect_old_tool_to_read(c, backup):
    """The previous release reads this one's snapshot, and its backup service has saved everything up to here."""
    old_tool, snapshot = Holdfastctl(programs.path(OLD, "holdfastctl")), c.path("snapshot")
    c.ctl("snapshot", "save", snapshot)
    old_tool.ctl("snapshot", "verify", snapshot)
    index = c.leader_status()[1]["commit_index"]
    c.wait("the backup has the log", lambda: old_tool.ctl_succeeds(
        "backup", "restore", backup, c.path("restored"), "--no-postgres", "--index", index))


def raise_format(c, load):
    """From here on there is no way back for a node, and the others go on without it."""
    raised = c.ctl_json(*RAISE)
    assert raised["format"] == NEW_FORMAT, raised
    load.wait_for(20)
    node, lost, _ = leader_last(c)
    c.wait("a checkpoint behind the change", lambda: (node.status() or {}).get("checkpoint_index", 0) >= raised["raised_index"])
    assert node.stop() == 0
    start_node(c, node, OLD)
    assert node.process.child.wait(60) == 1, node.process.lines[-5:]
    node.process.wait_for(f"this state is of format {NEW_FORMAT}, and this program")
    load.wait_for(20)
    start_node(c, node, NEW)
    c.wait_ready()
    lost.kill()  # and one is filled by the others
    shutil.rmtree(lost.dir)
    start_node(c, lost, NEW)
    c.wait("the refill", lambda: any("full member" in line for line in lost.process.lines), 120)
    c.wait_ready()
    expect_in_step(c, load)


def expect_no_failed_order(c, load, url):
    assert not load.refused, load.refused
    load.check()
    c.ctl("audit", "--postgres-url", url, "--wait", "60s")
    print(f"{len(load.placed)} orders acknowledged, none lost; {load.retries} attempts repeated; "
          f"longest gap {load.longest_gap_s():.2f} s", flush=True)


def test_upgrade_and_roll_back():
    with earlier_cluster(OLD) as (c, url):
        backup = pathlib.Path(c.path("backup"))
        old_backup_service = c.start_backup(backup, "--no-postgres")
        c.shop("S", "A", units=10000000)
        format_8.stock_shelf(c)  # It waits until no event is pending, which may never happen under load.
        with Load(c, "S", "A", threads=2, pause_s=0.02) as load:
            first, *others = leader_last(c)
            replace_nodes(c, load, [first], NEW)
            old_part = use_features(c, leading=OLD)
            c.holdfastctl = programs.path(NEW, "holdfastctl")
            c.ctl("migrate", "up", "--postgres-url", url)
            lead_with(c, NEW)
            replace_nodes(c, load, others, NEW)
            replace_gateway(c, NEW)
            expect_old_tool_to_read(c, backup)

            # The old nodes start from checkpoints and logs that this build wrote, and write to the migrated schema.
            replace_nodes(c, load, leader_last(c), OLD)
            c.ctl("audit", "--postgres-url", url, "--wait", "60s")

            *first_two, last = leader_last(c)
            replace_nodes(c, load, first_two, NEW)
            use_features(c, leading=NEW)
            expect_no_raise(c)
            replace_nodes(c, load, [last], NEW)
            c.ctl(*RAISE, status=REFUSED, says="backup service")
            old_backup_service.stop()
            before = read_views(c, old_part)
            raise_format(c, load)
            after = read_views(c, old_part)
            assert after == before, [(view, after[path]) for path, view in before.items() if view != after[path]]
        expect_no_failed_order(c, load, url)


def restored_in_format_8(recording, server):
    """Returns a stopped cluster of the previous release with the snapshot of release 0.6.0."""
    c = RecordedCluster(OLD, recording, recording.database(server, "lost"), nodes=3, clock_build=NEW)
    c.restore(recording.files / "snapshot")
    c.ctl("migrate", "up")
    for node in c.nodes:
        node.build = OLD
    return c


def test_previous_release_in_format_8():
    """The first leader of this build raises the format. The followers of the previous release apply that, and the import of
    the withheld units."""
    with PrivatePostgres() as server, Recording(RECORDINGS / "format8-23f6113c") as recording:
        with restored_in_format_8(recording, server) as c:
            c.ctl("persist", "adopt", recording.files / "snapshot", "--cluster-id", c.id, "--keep-hold", "--yes")
            c.ctl("cluster", "resume", "--yes")
            c.shop("S", "A", units=10000000)
            with Load(c, "S", "A", threads=2, pause_s=0.02) as load:
                first, *others = leader_last(c)
                replace_node(c, first, NEW)
                load.wait_for(20)  # Until the raise, that node follows but serves no read, not even its digest.
                assert in_force(c) == 8
                lead_with(c, NEW)
                expect_in_step(c, load)
                assert in_force(c) == OLD_FORMAT
                c.wait("the withheld units", lambda: c.ctl_json("sku", "get", "mug")["withheld"] == 5)
                lead_with(c, OLD)
                expect_in_step(c, load)
                replace_nodes(c, load, others, NEW)
            expect_no_failed_order(c, load, c.url)


if __name__ == "__main__":
    harness.run_tests(globals())
