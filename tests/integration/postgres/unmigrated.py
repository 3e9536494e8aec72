#!/usr/bin/env python3
"""The programs are upgraded before the database, and wait for `holdfastctl migrate up`.

    unmigrated.py BUILD [NAME …]        only the tests with these names
"""
import pathlib
import shutil

import harness
from clusters.persisting import persister
from holdfastctl import REFUSED
from postgres_connections import BUILD, ctl_at, node, open_shop, order, persist_first_order, wait_persisted
from private_pg import PrivatePostgres
from relay_stage import Relay
from schema_equal import MIGRATIONS, apply_first
from skips import require_postgres

ADVICE = "holdfastctl migrate up"
WRITTEN = """SELECT (SELECT count(*) FROM holdfast.cluster) + (SELECT count(*) FROM holdfast.outbox)
    + (SELECT count(*) FROM holdfast.watermark)"""


def older_database(server):
    url = server.database("shop")
    apply_first(server, url, len(MIGRATIONS))
    return url


def forget_last_migration(server, url):
    server.sql("DELETE FROM holdfast.schema_migrations WHERE version > 36", url)


def status_text(cluster):
    done = cluster.ctl("status", status=None)
    return done.stdout + done.stderr


def test_a_cluster_sells_and_catches_up():
    with PrivatePostgres() as server:
        url = older_database(server)
        with node(url, "--shards", "2") as cluster:
            open_shop(cluster)
            for user in ("ann", "ben"):
                order(cluster, user)
            cluster.wait("the status advises the migration", lambda: ADVICE in status_text(cluster))
            cluster.ctl("sku", "changes", "thing", status=None, says=ADVICE)
            assert persister(cluster)["events_pending"] >= 3
            assert server.sql(WRITTEN, url) == "0"

            ctl_at(url, "migrate", "up")
            wait_persisted(cluster)
            assert "migrate" not in status_text(cluster)
            assert server.sql("SELECT string_agg(user_id, ' ' ORDER BY id) FROM holdfast.orders", url) == "ann ben"
            cluster.wait("the history can be read", lambda: cluster.ctl_succeeds("sku", "changes", "thing"))
            cluster.wait("the audit log is copied", lambda: server.sql("SELECT count(*) FROM holdfast.audit_log", url) != "0")
            cluster.ctl("audit", "--postgres-url", url, says="all green")


def test_commands_refuse_and_the_relay_waits():
    with PrivatePostgres() as server:
        url = older_database(server)
        for words in (("webhook", "list"), ("shard", "list"), ("outbox", "prune", "--older-than", "90d", "--yes")):
            assert ADVICE in ctl_at(url, *words, status=REFUSED), words

        # The relay's role may not read the schema's version.
        server.sql("CREATE ROLE relay LOGIN; GRANT USAGE ON SCHEMA holdfast TO relay;"
                   "GRANT SELECT ON holdfast.outbox, holdfast.watermark TO relay;"
                   "GRANT ALL ON holdfast.sinks, holdfast.delivered, holdfast.undelivered TO relay", url)
        relay_url = f"{url} user=relay"
        assert ADVICE in ctl_at(relay_url, "webhook", "list", status=REFUSED)
        relay = Relay("relay", [str(BUILD / "relay/holdfast-relay"), "--postgres-url", relay_url, "--listen", "127.0.0.1:0"])
        try:
            relay.wait_for(ADVICE)
            assert "\nholdfast_relay_ready 0\n" in relay.metrics_text()
            ctl_at(url, "migrate", "up")
            relay.wait_for("PostgreSQL is back")
        finally:
            relay.stop()
        ctl_at(relay_url, "webhook", "list")


def test_the_backup_service_dumps_it():
    with PrivatePostgres() as server:
        url = server.migrated_database(BUILD)
        with node(url, "--shards", "2") as cluster:
            persist_first_order(cluster)
            forget_last_migration(server, url)
            folder = pathlib.Path(cluster.path("backup"))
            cluster.start_backup(str(folder), "--postgres-url", url)
            cluster.wait("there is a dump", lambda: any(folder.glob("*/postgres-*.dump.sha256")))


def test_a_rollback_is_noticed():
    """The nodes start from a disk image, and the database has a later order."""
    with PrivatePostgres() as server:
        url = server.migrated_database(BUILD)
        with node(url, "--shards", "2") as cluster:
            only, image = cluster.node(1), cluster.path("image")
            persist_first_order(cluster)
            only.stop()
            shutil.copytree(only.dir, image)
            only.start()
            order(cluster, "ben")
            wait_persisted(cluster)
            only.stop()
            shutil.rmtree(only.dir)
            shutil.copytree(image, only.dir)
            forget_last_migration(server, url)
            only.start()
            only.process.wait_for("the cluster is on hold")
            cluster.ctl("order", "place", "launch", "--user", "eve", "--line", "thing", status=None,
                        says="has not resumed selling")


if __name__ == "__main__":
    require_postgres()
    harness.run_tests(globals())
