#!/usr/bin/env python3
"""PostgreSQL lacks the newest orders: it failed over to an asynchronous standby, or was restored from a backup.

    postgres_lost.py BUILD [NAME …]        only the tests with these names
"""
import json
import pathlib
import sys
import tempfile

import harness  # noqa: F401
import postgres_connections as connections
from cluster import Cluster
from postgres_connections import BUILD, ctl, eventually, node, open_shop, persister, wait_persisted
from postgres_servers import Standby
from private_pg import PrivatePostgres


def place(cluster, user):
    done = cluster.ctl("order", "place", "launch", "--user", user, "--line", "thing", "-o", "json")
    return json.loads(done.stdout)["order_id"]


def pay(cluster, order):
    cluster.ctl("order", "pay", order, "--idempotency-key", f"pay-{order}")


def outbox(server, url):
    return server.sql("SELECT sequence, id, type, payload FROM holdfast.outbox ORDER BY sequence", url)


def test_standby_lacks_the_newest_orders():
    """The nodes write them again by themselves, with the same ids, and say how many events that were."""
    with PrivatePostgres() as first:
        first.database("shop")
        with Standby(first) as second:
            both = f"host={first.dir},{second.dir} user=postgres dbname=shop"
            alone = f"host={second.dir} user=postgres dbname=shop"
            ctl(both, "migrate", "up")
            with node(both) as cluster:
                open_shop(cluster)
                connections.order(cluster, "ann")
                wait_persisted(cluster)
                eventually("the standby has it all", lambda: first.sql(
                    "SELECT count(*) FROM pg_stat_replication WHERE replay_lsn = pg_current_wal_lsn()") == "1")
                # From here on nothing reaches it, and nobody waits for it.
                second.sql("ALTER SYSTEM SET primary_conninfo = ''")
                second.sql("SELECT pg_reload_conf()")
                eventually("it is cut off", lambda: first.sql("SELECT count(*) FROM pg_stat_replication") == "0")
                lost = [place(cluster, f"lost-{i}") for i in range(30)]
                pay(cluster, lost[0])
                cluster.wait("the only event that comes by itself", lambda: "stock.available" in outbox(first, both))
                wait_persisted(cluster)
                before = outbox(first, both)
                events = len(before.splitlines()) - len(outbox(second, alone).splitlines())
                assert events >= 31 and second.sql("SELECT count(*) FROM holdfast.orders", alone) == "1"
                first.run("crash")
                second.sql("SELECT pg_promote()")
                pay(cluster, lost[1])  # of an order that PostgreSQL has never heard of
                place(cluster, "new")
                wait_persisted(cluster)
                assert second.sql("SELECT count(*) FROM holdfast.orders", alone) == "32"
                assert outbox(second, alone).startswith(before), "another event than before"
                assert (counted := persister(cluster)["events_rewritten"]) == events, (counted, events)
                assert f"{events} events that PostgreSQL had lost" in cluster.ctl("persist", "status").stderr
                said = cluster.ctl("status").stderr
                assert f"had lost {events} events" in said, said
                cluster.ctl("audit", "--postgres-url", alone)


SUSPECT = "webhooks may be missing"


def warns_of_webhooks(cluster):
    return SUSPECT in cluster.ctl("status", check=False).stderr


def test_webhooks_are_lost_with_the_database():
    """The orders come back, but the webhook does not. The warning outlasts the leader, until it is cleared."""
    with PrivatePostgres() as server:
        url = server.database("shop")
        databases = ["--postgres-url", url]
        ctl(url, "migrate", "up")
        with Cluster(BUILD, nodes=1, gateway=False, node_options=[*databases, "--shards", "2"]) as cluster:
            open_shop(cluster)
            cluster.ctl("webhook", "add", "points", "http://127.0.0.1:9/events", *databases)
            connections.order(cluster, "ann")
            wait_persisted(cluster)
            assert not warns_of_webhooks(cluster) and SUSPECT not in cluster.ctl("webhook", "list", *databases).stderr

            server.sql("DROP DATABASE shop WITH (FORCE)")
            server.database("shop")
            ctl(url, "migrate", "up")
            eventually("the order is back", lambda: server.sql("SELECT count(*) FROM holdfast.orders", url) == "1")
            cluster.wait("the warning", lambda: warns_of_webhooks(cluster))
            listed = cluster.ctl("webhook", "list", *databases)
            assert "points" not in listed.stdout and SUSPECT in listed.stderr, listed
            assert SUSPECT in cluster.ctl("persist", "status").stderr
            assert "holdfast_persist_sinks_suspect 1\n" in cluster.ctl("node", "metrics", 1).stdout

            wait_persisted(cluster)
            cluster.node(1).stop()
            cluster.node(1).start().process.wait_for(SUSPECT)
            cluster.wait("the warning after a restart", lambda: warns_of_webhooks(cluster))
            cluster.ctl("webhook", "clear-warning", *databases)
            assert SUSPECT not in cluster.ctl("webhook", "list", *databases).stderr
            cluster.wait("no warning", lambda: not persister(cluster)["sinks_suspect"])
            assert not warns_of_webhooks(cluster)


EVENTS_MAX = 150  # of which memory keeps what new ones leave room for


def make_events(cluster):
    """More than memory keeps, by deliveries."""
    for _ in range(EVENTS_MAX // 50 + 1):
        cluster.deliveries = getattr(cluster, "deliveries", 0) + 1
        with tempfile.NamedTemporaryFile("w", suffix=".csv") as file:
            file.write("sku,received\n" + "".join(f"part-{i},{cluster.deliveries}\n" for i in range(50)))
            file.flush()
            cluster.ctl("sku", "import", file.name)
        wait_persisted(cluster)


class Backup:
    """A copy of a database of a server, which later takes its place."""

    def __init__(self, server, name, saved):
        self.server, self.name, self.saved = server, name, saved
        self.closed(f"CREATE DATABASE {saved} TEMPLATE {name}")

    def closed(self, *statements):
        """While nobody is connected."""
        self.server.sql(f"ALTER DATABASE {self.name} ALLOW_CONNECTIONS false")
        self.server.sql(f"SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE datname = '{self.name}'")
        for statement in statements:
            self.server.sql(statement)
        self.server.sql(f"ALTER DATABASE {self.name} ALLOW_CONNECTIONS true")

    def restore(self):
        self.closed(f"ALTER DATABASE {self.name} RENAME TO lost", f"ALTER DATABASE {self.saved} RENAME TO {self.name}")
        self.server.sql("DROP DATABASE lost")


def accept(cluster, databases, *words, status=0):
    """(what it printed as a record, what it said)."""
    done = cluster.ctl("persist", "accept-loss", *databases, "-o", "json", *words, check=False)
    assert done.returncode == status, f"{words}: {done.returncode}\n{done.stdout}\n{done.stderr}"
    return json.loads(done.stdout) if status == 0 else None, done.stderr


def check_rows(cluster, databases):
    """Orders and eligibilities are in PostgreSQL as they are in memory."""
    rows = json.loads(cluster.ctl("audit", *databases, "-o", "json", check=False).stdout)
    found = {row["check"]: row["ok"] for row in rows if row["check"] in ("orders row by row", "eligibilities", "watermarks")}
    assert found == {"orders row by row": True, "eligibilities": True, "watermarks": True}, rows


def test_more_is_lost_than_memory_has():
    """A command gives up the events, and writes what the nodes still know."""
    with PrivatePostgres() as server:
        url = server.database("shop")
        databases = ["--postgres-url", url]
        ctl(url, "migrate", "up")
        with Cluster(BUILD, nodes=1, gateway=False,
                     node_options=[*databases, "--events-max", str(EVENTS_MAX)]) as cluster:
            open_shop(cluster)
            connections.order(cluster, "ann")
            wait_persisted(cluster)
            backup = Backup(server, "shop", "saved")
            lost = [place(cluster, f"lost-{i}") for i in range(6)]
            pay(cluster, lost[0])
            cluster.ctl("order", "exchange", lost[0], "--user", "lost-friend")
            cluster.ctl("order", "set", lost[3], "--extra", "Delivery=490")
            cluster.ctl("order", "cancel", lost[1])
            cluster.ctl("order", "pay", lost[1], "--idempotency-key", "too-late", check=False)
            cluster.ctl("eligibility", "grant", "launch", "lost-0")
            assert "too-late" in cluster.ctl("payment", "list").stdout
            make_events(cluster)
            backup.restore()
            eventually("it sees the gap", lambda: "lacks events that were acknowledged" in persister(cluster)["error"])
            assert "persist accept-loss --dry-run" in cluster.ctl("persist", "status", check=False).stderr
            lost.append(place(cluster, "meanwhile"))
            assert server.sql("SELECT count(*) FROM holdfast.orders", url) == "1"

            said = accept(cluster, databases, "--dry-run")[1]
            assert "no node has them any more" in said, said
            said = accept(cluster, databases, status=2)[1]
            assert "--confirm loss" in said, said
            assert not persister(cluster)["connected"]
            done, said = accept(cluster, databases, "--confirm", "loss")
            assert done["accepted"] and 0 < done["lost_from"] < done["lost_to"], done
            assert (done["orders"], done["eligibilities"], done["payments"]) == (7, 1, 1), done
            assert "1 of these orders were paid, and their payments are lost" in said, said
            assert SUSPECT in said, said
            cluster.wait("the warning about webhooks", lambda: warns_of_webhooks(cluster))
            assert server.sql("SELECT count(*) FROM holdfast.orders", url) == "9"
            check_rows(cluster, databases)

            # Whatever happens to them now is written like anything else.
            cluster.ctl("payment", "returned", "too-late")
            pay(cluster, lost[2])
            cluster.ctl("order", "refund", lost[0])
            wait_persisted(cluster)
            check_rows(cluster, databases)
            done, said = accept(cluster, databases)  # nothing is lost, so nothing is asked
            assert (done["lost_to"], done["orders"], done["eligibilities"], done["payments"]) == (0, 0, 0, 0), done


def test_one_of_several_servers():
    """It is restored from a backup of after shards were moved there, and then from one of before that."""
    with PrivatePostgres() as server, tempfile.TemporaryDirectory() as folder:
        main, further = server.database("shop"), server.database("further")
        file = pathlib.Path(folder, "postgres.servers")
        file.write_text(f"b {further}\n", encoding="utf-8")
        databases = ["--postgres-url", main, "--postgres-servers-file", str(file)]
        ctl(main, "migrate", "up", "--postgres-servers-file", str(file))
        with Cluster(BUILD, nodes=1, gateway=False,
                     node_options=[*databases, "--shards", "4", "--events-max", str(EVENTS_MAX)]) as cluster:
            def lose(backup, error):
                orders = [place(cluster, f"{backup.saved}-{i}") for i in range(12)]
                pay(cluster, orders[0])
                make_events(cluster)
                backup.restore()
                cluster.wait(error, lambda: error in cluster.ctl("persist", "status", check=False).stderr)
                place(cluster, f"{backup.saved}-meanwhile")

            def count(url):
                return int(server.sql("SELECT count(*) FROM holdfast.orders", url))
            open_shop(cluster)
            connections.order(cluster, "ann")
            wait_persisted(cluster)
            before = Backup(server, "further", "before")
            cluster.ctl("shard", "move", "2-3", "--to", "b", *databases)
            after = Backup(server, "further", "after")
            lose(after, "lacks events that were acknowledged")
            done, said = accept(cluster, databases, "--yes")
            assert "server 'b' lacks events" in said and "'main'" not in said and done["orders"] > 0, said
            assert count(main) + count(further) == 14
            check_rows(cluster, databases)

            lose(before, "2 of 4 shards, the first of them 2, lie on none")
            said = accept(cluster, databases, "--dry-run")[1]
            assert "server 'b' has lost 2 shards that were moved there, the first of them 2" in said, said
            assert count(further) == 0
            accept(cluster, databases, status=2)
            done, said = accept(cluster, databases, "--yes")
            assert done["lost_from"] == 1 and done["orders"] > 0, (done, said)
            assert count(main) + count(further) == 27
            check_rows(cluster, databases)


def test_lost_payment_is_returned():
    """Without its row, and without anybody who wrote it again: writing goes on."""
    with PrivatePostgres() as server:
        url = server.database("shop")
        ctl(url, "migrate", "up")
        with node(url) as cluster:
            open_shop(cluster)
            connections.order(cluster, "ann")
            order = place(cluster, "bob")
            cluster.ctl("order", "cancel", order)
            cluster.ctl("order", "pay", order, "--idempotency-key", "too-late", check=False)
            wait_persisted(cluster)
            assert server.sql("DELETE FROM holdfast.payments RETURNING outcome, reason", url) == "rejected|ORDER_NOT_PAYABLE"
            cluster.ctl("payment", "returned", "too-late")
            wait_persisted(cluster)
            assert server.sql("SELECT outcome, reason, amount, returned_by IS NOT NULL FROM holdfast.payments", url) == \
                "rejected|ORDER_NOT_PAYABLE|100|t"


if __name__ == "__main__":
    sys.exit(connections.main(globals()))
