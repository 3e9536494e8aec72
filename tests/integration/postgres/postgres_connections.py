#!/usr/bin/env python3
"""Node, relay and holdfastctl with PostgreSQL as it is out there: several hosts, a standby first, a host that says
nothing, a fail-over, a dead name server, a pooler, a database in another encoding.

    postgres_connections.py BUILD [NAME …]        only the tests with these names
"""
import collections
import os
import pathlib
import select
import shutil
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
import uuid

import harness
from certificates import Authority
from cluster import Cluster
from clusters.persisting import persister
from holdfastctl import OK, REFUSED, UNREACHABLE, USAGE, Holdfastctl
from own_mounts import unshare_mounts
from postgres_server import give_to_server
from postgres_servers import PgBouncer, Silent, Standby
from private_pg import PrivatePostgres
from processes import PATIENCE_S, Process, free_port, wait
from relay_stage import Certificate
from skips import NO_NAMESPACES, can_make_namespaces, require_postgres, skip_part
from time_jump import HOUR_MS, TimeJump

BUILD = harness.build()


def ctl_at(url, *arguments, status=OK, timeout="30s", **variables):
    """Runs a command that needs only the database. Returns both streams."""
    cli = Holdfastctl(BUILD / "tools/ctl/holdfastctl", HOLDFAST_POSTGRES_URL=url, **variables)
    done = cli.ctl(*arguments, "--timeout", timeout, status=status, timeout=180)
    return done.stdout + done.stderr


def node(url, *options):
    """A cluster of one node that writes to this database."""
    return Cluster(BUILD, nodes=1, gateway=False, node_options=["--postgres-url", url, *options])


def relay(url):
    return Process("relay", [str(BUILD / "relay/holdfast-relay"), "--postgres-url", url, "--listen", "127.0.0.1:0"])


def open_shop(cluster):
    cluster.ctl("sku", "put", "thing")
    cluster.ctl("sku", "adjust", "thing", "+1000")
    cluster.ctl("sale", "put", "launch", "--currency", "EUR", "--offer", "thing=100,max=2", "--opens", "now", "--closes", "+1h")


def order(cluster, user):
    def place():
        return cluster.ctl("order", "place", "launch", "--user", user, "--line", "thing", "-o", "json", status=None).stdout
    cluster.wait("the sale is open", place)


def wait_persisted(cluster):
    def drained():
        state = persister(cluster)
        return state["connected"] and state["events_pending"] == 0 and state["events_total"] > 0
    cluster.wait("all events are in PostgreSQL", drained)


def persist_first_order(cluster):
    open_shop(cluster)
    order(cluster, "ann")
    wait_persisted(cluster)


# ---- several hosts ----

def test_standby_first():
    """The standby is passed over; after a fail-over the hosts are tried anew."""
    with PrivatePostgres() as first:
        first.database("shop")
        with Standby(first) as second:
            both = f"host={second.dir},{first.dir} user=postgres dbname=shop"
            assert "applied_now" in ctl_at(both, "migrate", "up", "-o", "json")
            alone = ctl_at(f"host={second.dir} user=postgres dbname=shop", "migrate", "up", status=UNREACHABLE)
            assert "a standby" in alone and second.dir in alone and "shop" in alone, alone
            with node(both) as cluster:
                bus = relay(both)
                persist_first_order(cluster)
                assert first.sql("SELECT count(*) FROM holdfast.orders", f"host={first.dir} user=postgres dbname=shop") == "1"
                wait("the standby has it all", lambda: first.sql(
                    "SELECT count(*) FROM pg_stat_replication WHERE replay_lsn = pg_current_wal_lsn()") == "1")
                # The server that was written becomes one that only reads; sessions stay as they are.
                first.sql("ALTER SYSTEM SET default_transaction_read_only = on")
                first.sql("SELECT pg_reload_conf()")
                second.sql("SELECT pg_promote()")
                order(cluster, "bob")
                wait_persisted(cluster)
                assert second.sql("SELECT count(*) FROM holdfast.orders",
                                  f"host={second.dir} user=postgres dbname=shop") == "2"
                wait("the relay is there, too", lambda: second.sql(
                    "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'holdfast-relay'") != "0")
                cluster.ctl("audit", "--postgres-url", both)
                bus.stop()


def test_silent_first_host():
    """It is left after its own time, by whoever connects."""
    with PrivatePostgres() as server, Silent() as silent:
        server.database("shop")
        url = f"host=127.0.0.1,{server.dir} port={silent.port},5432 user=postgres dbname=shop connect_timeout=1"
        ctl_at(url, "migrate", "up")
        alone = ctl_at(f"host=127.0.0.1 port={silent.port} user=ann password=s3cret dbname=shop connect_timeout=1", "migrate",
                       "status", status=UNREACHABLE)
        assert f"127.0.0.1 port {silent.port}: no answer within 2.0 s" in alone and "shop" in alone, alone
        assert "s3cret" not in alone
        with node(url) as cluster:
            persist_first_order(cluster)
            bus = relay(url)
            wait("the relay connects", lambda: server.sql(
                "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'holdfast-relay'") != "0")
            bus.stop()


# ---- names ----

def answer_names(sock):
    """A name server that knows db.test as 127.0.0.1, and nothing else."""
    while True:
        question, client = sock.recvfrom(512)
        end = question.index(b"\0", 12) + 5
        is_known = question[12:].startswith(b"\2db\4test\0") and question[end - 4:end - 2] == b"\0\1"
        head = question[:2] + struct.pack(">5H", 0x8180, 1, is_known, 0, 0)
        answer = b"\xc0\x0c" + struct.pack(">2HIH4s", 1, 1, 60, 4, socket.inet_aton("127.0.0.1")) if is_known else b""
        sock.sendto(head + question[12:end] + answer, client)


def in_own_network(test):
    """Runs the test again in a network of its own, with nothing but a loopback; True when we are in it."""
    if os.environ.get("OWN_NETWORK") == "1":
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        return True
    if can_make_namespaces():
        subprocess.run(["unshare", "--net", *unshare_mounts(), sys.executable, __file__, str(BUILD), test], check=True,
                       env={**os.environ, "OWN_NETWORK": "1"}, timeout=280)
    else:
        skip_part(test, NO_NAMESPACES)
    return False


def test_vanished_server():
    """Its host is gone without a word: the kernel gives the connection up, long before the persister's own patience ends."""
    if not in_own_network("test_vanished_server"):
        return
    with PrivatePostgres("listen_addresses=127.0.0.1") as server:
        server.database("shop")
        url = "postgresql://postgres@127.0.0.1/shop?connect_timeout=2"
        ctl_at(url, "migrate", "up")
        with node(url) as cluster:
            persist_first_order(cluster)
            for rule in ("add table ip gone", "add chain ip gone out { type filter hook output priority 0; }",
                         "add rule ip gone out tcp dport 5432 drop", "add rule ip gone out tcp sport 5432 drop"):
                subprocess.run(["nft", rule], check=True)
            order(cluster, "bob")
            cluster.node(1).process.wait_for("persister: .*(timed out|no answer within)")
            assert not [line for line in cluster.node(1).process.lines if "has stopped responding" in line]
            subprocess.run(["nft", "delete table ip gone"], check=True)
            wait_persisted(cluster)


def test_dead_name_server():
    """The first one is silent, so each name takes five seconds: longer than PostgreSQL gets for its answer."""
    if not in_own_network("test_dead_name_server"):
        return
    silent, names = (socket.socket(socket.AF_INET, socket.SOCK_DGRAM) for _ in range(2))
    silent.bind(("127.0.0.2", 53))
    names.bind(("127.0.0.1", 53))
    threading.Thread(target=answer_names, args=(names,), daemon=True).start()
    with PrivatePostgres("listen_addresses=127.0.0.1") as server:
        resolver = pathlib.Path(server.dir, "resolv.conf")
        resolver.write_text("nameserver 127.0.0.2\nnameserver 127.0.0.1\n", encoding="ascii")
        subprocess.run(["mount", "--bind", resolver, os.path.realpath("/etc/resolv.conf")], check=True)
        server.database("shop")
        url = "postgresql://postgres@db.test/shop?connect_timeout=2"
        begun = time.monotonic()
        ctl_at(url, "migrate", "up", timeout="2s")
        assert time.monotonic() - begun > 4, "the dead name server was not asked"
        with node(url) as cluster:
            persist_first_order(cluster)
            # A node that is told to stop does not wait for its resolver, which now takes longer than stop() waits.
            cluster.node(1).kill()
            resolver.write_text("nameserver 127.0.0.2\noptions timeout:30 attempts:5\n", encoding="ascii")
            while select.select([silent], [], [], 0)[0]:
                silent.recv(512)
            cluster.node(1).start()
            cluster.node(1).process.wait_for("leading term")
            assert select.select([silent], [], [], PATIENCE_S)[0], "the node does not ask the name server"
            assert cluster.node(1).stop() == 0, "it waited for the name server"


# ---- encryption ----

class Encrypted(PrivatePostgres):
    """Takes encrypted connections at this address, with the certificate and key in these files."""

    def __init__(self, files, address="127.0.0.1"):
        self.port = free_port()
        self.files = files
        super().__init__(f"listen_addresses={address}", f"port={self.port}", "ssl=on")

    def prepare(self):
        for file, setting in zip(self.files, ("ssl_cert_file", "ssl_key_file")):
            copy = shutil.copy(file, self.dir)
            os.chmod(copy, 0o600)
            give_to_server(copy)
            self.settings += (f"{setting}={copy}",)


def test_encrypted():
    """As docs/operations/postgresql.md says: the server's certificate must be of the authority, and of the host in the URL."""
    with Certificate() as files, Certificate() as others, Encrypted(files) as server:
        server.sql("CREATE DATABASE shop", f"{server.url} port={server.port}")
        url = f"postgresql://postgres@localhost:{server.port}/shop?sslmode=verify-full&sslrootcert="
        ctl_at(url + files[0], "migrate", "up")
        assert "certificate" in ctl_at(url + others[0], "migrate", "status", status=UNREACHABLE)
        assert "127.0.0.1" in ctl_at(url.replace("localhost", "127.0.0.1") + files[0], "migrate", "status", status=UNREACHABLE)
        with node(url + files[0]) as cluster:
            persist_first_order(cluster)


def refusals_to_start(url):
    """Starts each service with the URL, and returns what they say. All must exit with the status of a wrong configuration."""
    with tempfile.TemporaryDirectory() as folder:
        key = pathlib.Path(folder, "key")
        key.touch(0o600)
        key.write_text("ab" * 32)
        node_options = ("--id=1", f"--data-dir={folder}/data", f"--cluster-id={uuid.uuid4()}", f"--cluster-key-file={key}",
                        f"--member=1=127.0.0.1:{free_port()}/127.0.0.1:{free_port()}", "--listen-http=127.0.0.1:0")
        backup = ("backup", "run", f"{folder}/backup", "--endpoints=127.0.0.1:1", f"--cluster-key-file={key}")
        for program, *arguments in (("relay/holdfast-relay", "--listen=127.0.0.1:0", "--postgres-url"),
                                    ("server/holdfastd", *node_options, "--postgres-url"),
                                    ("tools/ctl/holdfastctl", *backup, "--postgres-url"),
                                    ("tools/ctl/holdfastctl", *backup, "--no-postgres", "--checkout-postgres-url")):
            done = subprocess.run([BUILD / program, *arguments, url], capture_output=True, text=True, timeout=PATIENCE_S)
            assert done.returncode == USAGE and os.listdir(folder) == ["key"], done
            yield done.stderr


def admit_everybody(server, url):
    with open(f"{server.dir}/data/pg_hba.conf", "a", encoding="ascii") as rules:
        rules.write("host all all all trust\n")
    server.sql("SELECT pg_reload_conf()", url)


def test_another_host_is_verified():
    """The other host is an address of the test's own network that is not loopback."""
    if not in_own_network("test_another_host_is_verified"):
        return
    other = "10.77.0.9"
    subprocess.run(["ip", "address", "add", f"{other}/32", "dev", "lo"], check=True)
    with tempfile.TemporaryDirectory() as folder:
        authority, files = Authority(f"{folder}/authority"), (f"{folder}/chain", f"{folder}/key")
        authority.issue(*files, names=[f"IP:{other}"])
        with PrivatePostgres(f"listen_addresses={other}") as plain, Encrypted(files, other) as encrypted:
            admit_everybody(plain, plain.url)
            admit_everybody(encrypted, f"{encrypted.url} port={encrypted.port}")
            without_tls, down = f"postgresql://postgres@{other}/postgres", f"postgresql://postgres@{other}:1/postgres"
            with_tls = f"postgresql://postgres@{other}:{encrypted.port}/postgres"
            trusted = f"?sslrootcert={authority.file}"
            standby_without_tls = f"postgresql://postgres@{other}:{encrypted.port},{other}:5432/postgres{trusted}"
            for url in (without_tls, with_tls, standby_without_tls):
                for said in refusals_to_start(url):
                    assert "sslrootcert=FILE" in said and "sslmode=disable" in said, said
            assert "sslmode=disable" in ctl_at(without_tls, "migrate", "up", status=UNREACHABLE)
            for mode in ("disable", "prefer"):
                ctl_at(f"{without_tls}?sslmode={mode}", "migrate", "up")
            ctl_at(without_tls, "migrate", "up", PGSSLMODE="prefer")
            ctl_at(with_tls, "migrate", "up", SSL_CERT_FILE=authority.file)  # as an authority of the host
            with node(down) as cluster:
                open_shop(cluster)
            with node(with_tls + trusted) as cluster:
                persist_first_order(cluster)
                check_dump_is_verified(cluster, pathlib.Path(folder), with_tls + trusted)


def check_dump_is_verified(cluster, folder, url):
    spy = folder / "pg_dump"
    spy.write_text(f'#!/bin/sh\necho "$@" > {folder}/new && mv {folder}/new {folder}/arguments\nexit 1\n')
    spy.chmod(0o755)
    backup = Process("backup", ["env", f"PATH={folder}:{os.environ['PATH']}", str(BUILD / "tools/ctl/holdfastctl"),
                                "backup", "run", str(folder / "backup"), "--postgres-url", url,
                                "--endpoints", cluster.node(1).address, "--cluster-key-file", cluster.link_keys.admin()])
    try:
        wait("pg_dump runs", (folder / "arguments").exists)
    finally:
        backup.stop()
    assert "sslmode='verify-full'" in (folder / "arguments").read_text()


def test_password_on_the_command_line():
    for said in refusals_to_start("postgresql://ann:s3cret@127.0.0.1:1/shop"):
        assert "visible to every user" in said and "s3cret" not in said, said


# ---- settings of the server ----

def test_idle_sessions():
    """Somebody has PostgreSQL end them: a node with nothing to write keeps its own, and so does a relay."""
    with PrivatePostgres("idle_session_timeout=1s", "idle_in_transaction_session_timeout=1s") as server:
        url = server.migrated_database(BUILD)

        def sessions():
            return set(server.sql("SELECT application_name, pid FROM pg_stat_activity WHERE application_name LIKE 'holdfast%'")
                       .splitlines())
        with node(url) as cluster:
            bus = relay(url)
            bus.wait_for("listening")
            persist_first_order(cluster)
            before = sessions()
            assert {name.split("|")[0] for name in before} == {"holdfast persister", "holdfast-relay"}, before
            time.sleep(3)
            assert before <= sessions(), "a session was ended"
            bus.stop()
            cluster.ctl("audit", "--postgres-url", url)
            order(cluster, "bob")
            wait_persisted(cluster)
            lines = [line for line in cluster.node(1).process.lines if "trying again" in line]
            assert not lines, lines


def test_reload_of_the_servers():
    """A server that was added to the file counts after a restart, and the log says so, once."""
    with PrivatePostgres() as server:
        url = server.database("shop")
        file = pathlib.Path(server.dir, "servers")
        file.write_text("# none yet\n", encoding="utf-8")
        with node(url, "--postgres-servers-file", str(file)) as cluster:
            process = cluster.node(1).process
            file.write_text("b postgresql://holdfast@127.0.0.1:1/shop\n", encoding="utf-8")
            process.reload()
            lines = [line for line in process.lines if "restart to apply it" in line]
            assert len(lines) == 1 and "the PostgreSQL servers have changed" in lines[0], lines


def change_orders_in_many_shards(cluster, server, url):
    """Above 128 shards, partial refunds and exchanges lock the order lines of their own shards only."""
    ids = [cluster.ctl_json("order", "place", "launch", "--user", f"u{n}", "--line", "thing=2")["order_id"] for n in range(3)]
    for each in ids:
        cluster.ctl("order", "pay", each)
    wait_persisted(cluster)
    server.sql("BEGIN; LOCK holdfast.order_lines_0000; PREPARE TRANSACTION 'unused shard'", url)
    cluster.ctl("order", "refund", ids[0], "--line", "thing=1", "--restock")
    cluster.ctl("order", "exchange", ids[1], "--user", "u3")
    wait_persisted(cluster)
    server.sql("ROLLBACK PREPARED 'unused shard'", url)
    cluster.ctl("order", "refund", ids[2], "--restock")
    wait_persisted(cluster)
    for n, expected in enumerate(("paid|100|1|f|100", "paid|0|2|t|", "refunded|200|2|f|200", "paid|0|0|f|")):
        found = server.sql(f"""SELECT status, refunded_amount, refunded, replaced_by IS NOT NULL, r.amount
            FROM holdfast.orders o JOIN holdfast.order_lines l ON (l.order_id, l.shard) = (o.id, o.shard)
            LEFT JOIN holdfast.refunds r ON r.order_id = o.id
            WHERE user_id = 'u{n}' AND o.shard = holdfast.shard('u{n}', 1024)""", url)
        assert found == expected, (n, found)


def test_many_shards():
    """The audit reads them all, and PostgreSQL's table of locks has its usual size."""
    with PrivatePostgres("max_connections=99", "max_prepared_transactions=1") as server:
        url = server.migrated_database(BUILD)
        with node(url, "--shards", "1024") as cluster:
            open_shop(cluster)
            order(cluster, "ann")

            def shards():
                return int(server.sql("SELECT count(*) FROM holdfast.watermark", url))
            # Creating their 5,000 tables can take minutes, so only a lack of progress is a failure.
            while (created := shards()) < 1024:
                wait(f"more than {created} shards have their tables", lambda: shards() > created, every_s=2)
            wait_persisted(cluster)
            change_orders_in_many_shards(cluster, server, url)
            cluster.ctl("audit", "--postgres-url", url, "--timeout", "60s", timeout=600)


# ---- poolers ----

def test_poolers():
    """Transaction and statement mode are refused by whoever needs a session; session mode is not."""
    if not os.path.exists(PgBouncer.program):
        skip_part("test_poolers", "pgbouncer is not installed")
        return
    with PrivatePostgres() as server:
        server.database("shop")
        for mode, settings in (("transaction", {}), ("transaction", {"server_round_robin": 1, "min_pool_size": 3}),
                               ("transaction", {"default_pool_size": 1}), ("statement", {})):
            with PgBouncer(server, mode, **settings) as pooler:
                for _ in range(3):
                    said = ctl_at(pooler.url("shop"), "migrate", "up", status=UNREACHABLE)
                    assert "pool_mode = session" in said, (mode, settings, said)
        for settings in ({}, {"server_round_robin": 1}, {"default_pool_size": 1}):
            with PgBouncer(server, "session", **settings) as pooler:
                ctl_at(pooler.url("shop"), "migrate", "up")
        with PgBouncer(server, "transaction") as pooler:
            with node(pooler.url("shop")) as cluster:
                cluster.wait("the node refuses", lambda: "pool_mode = session" in persister(cluster)["error"])
            bus = relay(pooler.url("shop"))
            bus.wait_for("pool_mode = session")
            bus.stop()
            # What needs no session works, and leaves nothing behind in those of others.
            ctl_at(pooler.url("shop"), "migrate", "status")
            ctl_at(pooler.url("shop"), "webhook", "add", "points", "https://points.example/events")
            assert "points" in ctl_at(pooler.url("shop"), "webhook", "list")
            assert server.sql("SHOW statement_timeout", pooler.url("shop")) == "0"
        with PgBouncer(server, "session") as pooler:
            with node(pooler.url("shop")) as cluster:
                persist_first_order(cluster)


# ---- encodings ----

def test_other_encodings():
    """A new database must be UTF8. One that is in use already goes on, and no text stops it."""
    with PrivatePostgres() as server:
        utf8 = server.migrated_database(BUILD, "utf8")
        for encoding in ("LATIN1", "SQL_ASCII"):
            name = encoding.lower()
            server.sql(f"CREATE DATABASE {name} ENCODING '{encoding}' TEMPLATE template0 LC_COLLATE 'C' LC_CTYPE 'C'")
            url = utf8.replace("dbname=utf8", f"dbname={name}")
            for command in ("up", "status"):
                said = ctl_at(url, "migrate", command, status=REFUSED)
                assert f"database {name} has encoding {encoding}" in said and "ENCODING 'UTF8' TEMPLATE template0" in said, said
            assert server.sql("SELECT count(*) FROM pg_namespace WHERE nspname = 'holdfast'", url) == "0"
            # As an earlier release made it.
            server.load(url, server.dump(utf8))
            assert "warning: " in ctl_at(url, "migrate", "up")
            with Cluster(BUILD, nodes=1, node_options=["--postgres-url", url, "--idempotency-retention", "2s"]) as cluster:
                open_shop(cluster)
                for user, reason in (("ann", "Größe"), ("bob", "za mały 😀 \\ \""), ("eve", "too small")):
                    order(cluster, user)
                    orders = cluster.ctl_json("order", "list", "--user", user)
                    cluster.ctl("order", "pay", orders[0]["order_id"])
                    cluster.ctl("order", "refund", orders[0]["order_id"], "--reason", reason)
                wait_persisted(cluster)
                rows = server.sql("SELECT user_id, reason, payload ->> 'reason' FROM holdfast.orders o "
                                  "JOIN holdfast.outbox e ON e.type = 'order.refunded' "
                                  "AND e.aggregateid = holdfast.order_id_text(o.id) ORDER BY user_id",
                                  url + " client_encoding=UTF8")
                bob = r'za ma\u0142y \ud83d\ude00 \ "' if encoding == "LATIN1" else 'za mały 😀 \\ "'
                assert f"bob|{bob}|{bob}" in rows and "eve|too small|too small" in rows, rows
                order(cluster, "zoe")
                zoe = cluster.ctl_json("order", "list", "--user", "zoe")[0]["order_id"]
                texts = {"note": "ł", "extras": [{"label": "Доставка", "amount": 490}, {"label": "ż 😀", "amount": 1}]}
                cluster.ctl("order", "set", zoe, "--note=ł", "--extra=Доставка=490", "--extra=ż 😀=1")
                wait_persisted(cluster)
                cluster.ctl("audit", "--postgres-url", url)
                TimeJump(BUILD, cluster).forward(2 * HOUR_MS)  # past the end of the sale
                cluster.wait("the orders have left memory", lambda: cluster.leader().status()["orders"] == 0)
                read = cluster.ctl_json("order", "get", zoe)
                assert {name: read[name] for name in texts} == texts, read


# ---- events without a relay ----

def read_changes(server, url, slot, publication):
    """(table, how many rows were inserted) of what a subscriber is told, and all kinds of messages."""
    said = server.sql(f"SELECT encode(data, 'hex') FROM pg_logical_slot_peek_binary_changes('{slot}', NULL, NULL, "
                      f"'proto_version', '1', 'publication_names', '{publication}')", url)
    names, inserted, kinds = {}, collections.Counter(), set()
    for message in map(bytes.fromhex, said.split()):
        kinds.add(message[:1])
        number = message[1:5]
        if message[:1] == b"R":
            names[number] = b".".join(message[5:].split(b"\0")[:2]).decode()
        elif message[:1] == b"I":
            inserted[names[number]] += 1
    return inserted, kinds


def test_logical_replication():
    """What docs/guides/events.md says: a subscriber finds the outbox under its own name."""
    page = (harness.ROOT / "docs/guides/events.md").read_text(encoding="utf-8")
    statements = page.partition("## Read events by logical replication")[2].partition("```sql\n")[2].partition("```")[0]
    with PrivatePostgres("wal_level=logical") as server:
        url = server.migrated_database(BUILD)
        server.sql(statements, url)
        server.sql("CREATE PUBLICATION plain FOR TABLE holdfast.outbox", url)
        reader = url.replace("user=postgres", "user=debezium")
        assert server.sql("SELECT count(*) FROM holdfast.outbox", reader) == "0"
        for slot in ("events", "plain"):
            server.sql(f"SELECT pg_create_logical_replication_slot('{slot}', 'pgoutput')", reader)
        with node(url) as cluster:  # makes its shards after the publication
            open_shop(cluster)
            for user in ("ann", "bob", "eve"):
                order(cluster, user)
            wait_persisted(cluster)
        events = int(server.sql("SELECT count(*) FROM holdfast.outbox", url))
        assert events >= 3
        server.sql("DELETE FROM holdfast.outbox", url)
        for _ in range(2):
            server.sql(page.partition("heartbeat.action.query = ")[2].partition("\n")[0], reader)
        inserted, kinds = read_changes(server, reader, "events", "holdfast_outbox")
        assert inserted == {"holdfast.outbox": events, "public.debezium_heartbeat": 2} and b"D" not in kinds, (inserted, kinds)
        inserted, kinds = read_changes(server, reader, "plain", "plain")  # the test can see the difference
        assert set(inserted) - {"holdfast.outbox"} and b"D" in kinds, (inserted, kinds)


if __name__ == "__main__":
    require_postgres()
    harness.run_tests(globals())
