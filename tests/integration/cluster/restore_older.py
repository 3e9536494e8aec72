#!/usr/bin/env python3
"""The data format of a backup still decides what PostgreSQL can know of its losses, although the restored cluster has raised it.

Usage: restore_older.py BUILD [NAME]...
The backups are those of tests/golden/recovery.
"""
import contextlib
import sys

import harness
from holdfastctl import REFUSED
from private_pg import PrivatePostgres, psql
from skips import require_postgres

sys.path.append(str(harness.ROOT / "tests/golden/recovery"))
from recording import HERE, RecordedCluster, Recording  # noqa: E402

BUILD = harness.build()


@contextlib.contextmanager
def restored(name):
    """Yields the restored cluster, and the words that adopt its database."""
    with PrivatePostgres() as server, Recording(HERE / name) as recording:
        snapshot = recording.files / "snapshot"
        cluster = RecordedCluster(BUILD, recording, recording.database(server, "lost"))
        cluster.restore(snapshot)
        adopt = ("persist", "adopt", snapshot, "--cluster-id", cluster.id, "--yes")
        cluster.ctl(*adopt, status=REFUSED, says="migrate up")
        cluster.ctl("migrate", "up")
        with cluster:
            yield cluster, adopt


def test_format_1_stays_on_hold_without_known_losses():
    with restored("format1-4bd068a") as (cluster, adopt):
        last_event = cluster.ctl_json(*adopt, "--dry-run")["last_event"]
        psql(cluster.url, f"DELETE FROM holdfast.outbox WHERE sequence > {last_event}")
        adopted = cluster.ctl_json(*adopt, says="did not record changes to stock")
        assert (adopted["selling"], adopted["losses"]) == (False, []), adopted
        cluster.ctl("cluster", "resume", "--dry-run", says="or later changes to stock and sales")


def test_only_a_denial_from_before_format_6_may_have_lost_its_end():
    for name, tasks in ("format5-3e526ac3", ["check_denial_end"]), ("format6-230a38fc", []):
        with restored(name) as (cluster, adopt):
            losses = cluster.ctl_json(*adopt)["losses"]
            assert [row["tasks"] for row in losses if row["change"] == "denylist.put"] == [tasks], losses
            assert cluster.ctl_json("cluster", "resume", "--dry-run") == losses


if __name__ == "__main__":
    require_postgres()
    harness.run_tests(globals())
