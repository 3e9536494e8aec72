#!/usr/bin/env python3
"""PostgreSQL lacks the newest orders: it failed over to an asynchronous standby, or was restored from a backup.

    postgres_lost.py BUILD [NAME …]        only the tests with these names
"""
import json
import pathlib
import tempfile

import harness
from clients.metrics import metric
from clusters.persisting import DatabaseCopy, persister
from holdfastctl import USAGE
from postgres_connections import BUILD, ctl_at, node, open_shop, order, persist_first_order, wait_persisted
from postgres_servers import Standby
from private_pg import PrivatePostgres
from processes import wait
from skips import require_postgres


def place(cluster, user):
    return cluster.ctl_json("order", "place", "launch", "--user", user, "--line", "thing")["order_id"]


def pay(cluster, order_id):
    cluster.ctl("order", "pay", order_id, "--idempotency-key", f"pay-{order_id}")


def outbox(server, url):
    return server.sql("SELECT sequence, id, type, payload FROM holdfast.outbox ORDER BY sequence", url)


def test_standby_lacks_the_newest_orders():
    """The nodes write them again by themselves, with the same ids, and say how many events that were."""
    with PrivatePostgres() as first:
        first.database("shop")
        with Standby(first) as second:
            both = f"host={first.dir},{second.dir} user=postgres dbname=shop"
            alone = f"host={second.dir} user=postgres dbname=shop"
            ctl_at(both, "migrate", "up")
            with node(both) as cluster:
                persist_first_order(cluster)
                wait("the standby has it all", lambda: first.sql(
                    "SELECT count(*) FROM pg_stat_replication WHERE replay_lsn = pg_current_wal_lsn()") == "1")
                # From here on nothing reaches it, and nobody waits for it.
                second.sql("ALTER SYSTEM SET primary_conninfo = ''")
                second.sql("SELECT pg_reload_conf()")
                wait("it is cut off", lambda: first.sql("SELECT count(*) FROM pg_stat_replication") == "0")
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
                cluster.ctl("persist", "status", says=f"{events} events that PostgreSQL had lost")
                cluster.ctl("status", says=f"had lost {events} events")
                cluster.ctl("audit", "--postgres-url", alone)


SUSPECT = "webhooks may be missing"


def warns_of_webhooks(cluster):
    return SUSPECT in cluster.ctl("status", status=None).stderr


def test_webhooks_are_lost_with_the_database():
    """The orders come back, but the webhook does not. The warning outlasts the leader, until it is cleared."""
    with PrivatePostgres() as server:
        url = server.migrated_database(BUILD)
        databases = ["--postgres-url", url]
        with node(url, "--shards", "2") as cluster:
            open_shop(cluster)
            wait_persisted(cluster)  # A webhook is refused while the leader creates the shards.
            cluster.ctl("webhook", "add", "points", "http://127.0.0.1:9/events", *databases)
            order(cluster, "ann")
            wait_persisted(cluster)
            assert not warns_of_webhooks(cluster) and SUSPECT not in cluster.ctl("webhook", "list", *databases).stderr

            server.sql("DROP DATABASE shop WITH (FORCE)")
            server.migrated_database(BUILD)
            wait("the order is back", lambda: server.sql("SELECT count(*) FROM holdfast.orders", url) == "1")
            cluster.wait("the warning", lambda: warns_of_webhooks(cluster))
            listed = cluster.ctl("webhook", "list", *databases, says=SUSPECT)
            assert "points" not in listed.stdout, listed
            cluster.ctl("persist", "status", says=SUSPECT)
            assert metric(cluster.node(1), "holdfast_persist_sinks_suspect") == 1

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
            file.write("sku,stock\n" + "".join(f"part-{i},{cluster.deliveries}\n" for i in range(50)))
            file.flush()
            cluster.ctl("sku", "import", file.name)
        wait_persisted(cluster)


def test_events_max_is_raised():
    """The ring has wrapped, and the second raise finds events that PostgreSQL lacks. The log and a backup replay both."""
    def events_max():
        limits = (cluster.ctl_json("status", status=None) or {}).get("limits") or []
        return next((limit["max"] for limit in limits if limit["name"] == "events_max"), None)

    def restart(configured):
        cluster.node(1).kill()
        cluster.node(1).start("--events-max", str(configured))

    def fill_with_unpaid_orders(name):
        for count in range(40):
            if not cluster.ctl_succeeds("order", "place", "launch", "--user", f"{name}-{count}", "--line", "thing"):
                return count
        raise AssertionError("the backlog does not fill")

    with PrivatePostgres() as server:
        url = server.migrated_database(BUILD)
        with node(url, "--events-max", "16", "--shards", "2") as cluster:
            persist_first_order(cluster)
            cluster.start_backup(cluster.path("backup"))
            for count in range(20):
                cluster.wait("the backlog has room", lambda key=f"delivery-{count}": cluster.ctl_succeeds(
                    "sku", "adjust", "thing", "+1", "--idempotency-key", key))
            server.run("crash")
            assert fill_with_unpaid_orders("first") < 8
            cluster.ctl("status", status=None, says="to raise the limit, configure a higher value")
            server.run("start")
            restart(32)
            wait_persisted(cluster)
            cluster.wait("the limit goes up", lambda: events_max() == 32)

            server.run("crash")
            fill_with_unpaid_orders("second")
            cluster.ctl("status", status=None, says="to raise the limit, configure a higher value")
            restart(64)
            cluster.wait_ready()
            cluster.ctl("cluster", "resume", "--no-postgres", "--yes")
            cluster.wait("the limit goes up again", lambda: events_max() == 64)
            assert fill_with_unpaid_orders("third") >= 14
            restart(16)
            server.run("start")
            cluster.wait("the limit stays", lambda: events_max() == 64)
            wait_persisted(cluster)
            cluster.ctl("audit", "--postgres-url", url, says="all green")
            index = cluster.ctl_json("sku", "put", "last")["log_index"]
            cluster.wait("the backup replays all of it", lambda: any(
                row["to_index"] >= index for row in cluster.ctl_json("backup", "verify", cluster.path("backup"), status=None)))
            cluster.ctl("backup", "verify", cluster.path("backup"))


def accept(cluster, databases, *words, **expected):
    return cluster.ctl_json("persist", "accept-loss", *databases, *words, **expected)


def check_rows(cluster, databases):
    """Orders and eligibilities are in PostgreSQL as they are in memory."""
    rows = cluster.ctl_json("audit", *databases, status=None)
    found = {row["check"]: row["ok"] for row in rows if row["check"] in ("orders row by row", "eligibilities", "watermarks")}
    assert found == {"orders row by row": True, "eligibilities": True, "watermarks": True}, rows


def optional_fields(server, url):
    columns = "reference, replaces, replaced_by, note, extras, paid_with, payment_pending"
    return server.sql(f"SELECT id, amount, {columns} FROM holdfast.orders WHERE num_nonnulls({columns}) > 0 ORDER BY id", url)


def test_more_is_lost_than_memory_has():
    """A command gives up the events, and writes what the nodes still know."""
    with PrivatePostgres() as server:
        url = server.migrated_database(BUILD)
        databases = ["--postgres-url", url]
        with node(url, "--events-max", str(EVENTS_MAX)) as cluster:
            persist_first_order(cluster)
            backup = DatabaseCopy(server, "shop", "saved")
            lost = [place(cluster, f"lost-{i}") for i in range(6)]
            pay(cluster, lost[0])
            cluster.ctl("order", "exchange", lost[0], "--user", "lost-friend")
            cluster.ctl("order", "set", lost[3], "--extra", "Delivery=490", "--reference", "o'neil\\1", "--note", '"fragile"')
            cluster.ctl("order", "cancel", lost[1])
            cluster.ctl("order", "pay", lost[1], "--idempotency-key", "too-late", status=None)
            cluster.ctl("eligibility", "grant", "launch", "lost-0")
            assert "too-late" in cluster.ctl("payment", "list").stdout
            make_events(cluster)
            fields = optional_fields(server, url)
            backup.restore()
            wait("it sees the gap", lambda: "lacks events that were acknowledged" in persister(cluster)["error"])
            cluster.ctl("persist", "status", status=None, says="persist accept-loss --dry-run")
            lost.append(place(cluster, "meanwhile"))
            assert server.sql("SELECT count(*) FROM holdfast.orders", url) == "1"

            accept(cluster, databases, "--dry-run", says="no node has them any more")
            accept(cluster, databases, status=USAGE, says="--confirm loss")
            assert not persister(cluster)["connected"]
            done = accept(cluster, databases, "--confirm", "loss",
                          says=("1 of these orders were paid, but their payment records are lost", SUSPECT))
            assert done["accepted"] and 0 < done["lost_from"] < done["lost_to"], done
            assert (done["orders"], done["eligibilities"], done["payments"]) == (7, 1, 1), done
            cluster.wait("the warning about webhooks", lambda: warns_of_webhooks(cluster))
            assert server.sql("SELECT count(*) FROM holdfast.orders", url) == "9"
            check_rows(cluster, databases)
            assert optional_fields(server, url) == fields and len(fields.splitlines()) == 3, fields

            # The persister itself writes a missing row again, with the order's next event.
            server.sql("DELETE FROM holdfast.orders WHERE note IS NOT NULL", url)
            cluster.ctl("order", "cancel", lost[3])
            wait_persisted(cluster)
            assert optional_fields(server, url) == fields

            # Whatever happens to them now is written like anything else.
            cluster.ctl("payment", "returned", "too-late")
            pay(cluster, lost[2])
            cluster.ctl("order", "refund", lost[0])
            wait_persisted(cluster)
            check_rows(cluster, databases)
            done = accept(cluster, databases)  # nothing is lost, so nothing is asked
            assert (done["lost_to"], done["orders"], done["eligibilities"], done["payments"]) == (0, 0, 0, 0), done


def test_one_of_several_servers():
    """It is restored from a backup of after shards were moved there, and then from one of before that."""
    with PrivatePostgres() as server, tempfile.TemporaryDirectory() as folder:
        main, further = server.database("shop"), server.database("further")
        file = pathlib.Path(folder, "postgres.servers")
        file.write_text(f"b {further}\n", encoding="utf-8")
        databases = ["--postgres-url", main, "--postgres-servers-file", str(file)]
        ctl_at(main, "migrate", "up", "--postgres-servers-file", str(file))
        with node(main, "--postgres-servers-file", str(file), "--shards", "4", "--events-max", str(EVENTS_MAX)) as cluster:
            def lose(backup, error):
                orders = [place(cluster, f"{backup.saved}-{i}") for i in range(12)]
                pay(cluster, orders[0])
                make_events(cluster)
                backup.restore()
                cluster.wait(error, lambda: error in cluster.ctl("persist", "status", status=None).stderr)
                place(cluster, f"{backup.saved}-meanwhile")

            def count(url):
                return int(server.sql("SELECT count(*) FROM holdfast.orders", url))
            persist_first_order(cluster)
            before = DatabaseCopy(server, "further", "before")
            cluster.ctl("shard", "move", "2-3", "--to", "b", *databases)
            after = DatabaseCopy(server, "further", "after")
            lose(after, "lacks events that were acknowledged")
            done = cluster.ctl("persist", "accept-loss", *databases, "--yes", "-o", "json", says="server 'b' lacks events")
            assert "'main'" not in done.stderr and json.loads(done.stdout)["orders"] > 0, done
            assert count(main) + count(further) == 14
            check_rows(cluster, databases)

            lose(before, "2 of 4 shards, starting with shard 2, are on none")
            accept(cluster, databases, "--dry-run",
                   says="server 'b' has lost 2 shards that were moved to it, starting with shard 2")
            assert count(further) == 0
            accept(cluster, databases, status=USAGE)
            done = accept(cluster, databases, "--yes")
            assert done["lost_from"] == 1 and done["orders"] > 0, done
            assert count(main) + count(further) == 27
            check_rows(cluster, databases)


def test_lost_payment_is_returned():
    """Without its row, and without anybody who wrote it again: writing goes on."""
    with PrivatePostgres() as server:
        url = server.migrated_database(BUILD)
        with node(url) as cluster:
            open_shop(cluster)
            order(cluster, "ann")
            late = place(cluster, "bob")
            cluster.ctl("order", "cancel", late)
            cluster.ctl("order", "pay", late, "--idempotency-key", "too-late", status=None)
            wait_persisted(cluster)
            assert server.sql("DELETE FROM holdfast.payments RETURNING outcome, reason", url) == "rejected|ORDER_NOT_PAYABLE"
            cluster.ctl("payment", "returned", "too-late")
            wait_persisted(cluster)
            assert server.sql("SELECT outcome, reason, amount, returned_by IS NOT NULL FROM holdfast.payments", url) == \
                "rejected|ORDER_NOT_PAYABLE|100|t"


if __name__ == "__main__":
    require_postgres()
    harness.run_tests(globals())
