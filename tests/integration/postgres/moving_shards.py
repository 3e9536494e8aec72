#!/usr/bin/env python3
"""Shards move between two PostgreSQL servers while orders are placed; one server fails, the mover is killed. In the end every
order is there once.

Usage: moving_shards.py BUILD [TEST]
"""
import concurrent.futures
import pathlib
import signal
import subprocess
import time
import unittest

import harness
from clients.web import fetch
from cluster import Cluster, Load
from clusters.persisting import persister
from holdfastctl import FAILURE, OK, REFUSED, UNKNOWN, UNREACHABLE, USAGE, Holdfastctl
from private_pg import PrivatePostgres, program
from processes import free_port
from skips import require_postgres

BUILD = harness.build()
SHARDS = 4
PATIENCE_S = 120  # on a busy machine


class MovingShards(unittest.TestCase):
    def start(self, nodes=1):
        self.servers = {name: self.enterContext(PrivatePostgres()) for name in ("main", "b")}
        self.urls = {name: server.database("shop") for name, server in self.servers.items()}
        self.cluster = Cluster(BUILD, nodes=nodes)
        file = pathlib.Path(self.cluster.path("postgres.servers"))
        file.write_text(f"# the other one\n\nb  {self.urls['b']}\n", encoding="utf-8")
        self.databases = ["--postgres-url", self.urls["main"], "--postgres-servers-file", str(file)]
        self.cluster.node_options += [*self.databases, "--shards", str(SHARDS)]
        if nodes == 1:
            self.http = f"127.0.0.1:{free_port()}"
            self.cluster.node_options += ["--listen-http", self.http]
        self.command(OK, "migrate", "up")
        self.enterContext(self.cluster)
        self.cluster.shop("launch", "A", 1000000)

    def command(self, status, *words, says=()):
        """Runs it over both servers, and returns what it prints as JSON."""
        return self.cluster.ctl_json(*words[:2], *self.databases, *words[2:], status=status, says=says)

    def wait_persisted(self):
        self.cluster.wait("all events are in PostgreSQL", lambda: persister(self.cluster)["events_pending"] == 0, PATIENCE_S)

    def wait_connected(self, **wanted):
        self.cluster.wait(f"the persisters are {wanted}", lambda: wanted == {
            s["name"]: s["connected"] for s in persister(self.cluster)["servers"] if s["name"] in wanted}, PATIENCE_S)

    def places(self):
        return {row["shard"]: row["server"] for row in self.command(OK, "shard", "list")}

    def rows(self, server, statement):
        return self.servers[server].sql(statement, self.urls[server]).splitlines()

    def check(self, load):
        """Each acknowledged order is in one of the databases, once, and nothing of a shard is left elsewhere."""
        load.check()
        self.check_databases(load)

    def check_databases(self, load):
        self.wait_persisted()
        self.command(OK, "audit")
        found = [row for name in self.urls for row in self.rows(name, "SELECT holdfast.order_id_text(id) FROM holdfast.orders")]
        self.assertEqual(len(found), len(set(found)))
        self.assertEqual(set(load.placed.values()) - set(found), set())
        self.check_no_copy_is_left()

    def check_no_copy_is_left(self):
        for name in self.urls:
            self.assertEqual(self.rows(name, "SELECT relname FROM pg_class WHERE relname LIKE 'moving%' AND relkind = 'r'"), [])

    def pages(self, query=""):
        """All orders, page by page."""
        found, cursor = [], ""
        while cursor is not None:
            page = self.cluster.stage.expect(200, "GET", f"/v1/orders?limit=50{query}{cursor}", who="backend").json
            found += [order["order_id"] for order in page["items"]]
            cursor = f"&cursor={page['next_cursor']}" if page.get("next_cursor") else None
        return found

    def test_back_and_forth(self):
        self.start()
        self.wait_connected(main=True, b=True)
        self.assertEqual(self.places(), dict.fromkeys(range(SHARDS), "main"))
        self.sinks_before_the_first_move()
        with Load(self.cluster, "launch", "A", threads=8, pause_s=0.1) as load:
            load.wait_for(60)
            moved = self.command(OK, "shard", "move", "2-3", "--to", "b")
            self.assertEqual([(m["shard"], m["server"]) for m in moved], [(2, "b"), (3, "b")])
            load.wait_for(60)
            self.command(OK, "shard", "move", "3", "0", "--to", "main")
            self.command(OK, "shard", "move", "1", "--to", "b")
            load.wait_for(60)
        self.assertEqual(self.places(), {0: "main", 1: "b", 2: "b", 3: "main"})
        self.check(load)
        self.assertEqual(self.pages(), sorted(load.placed.values(), reverse=True))  # from both servers, in one order
        self.refusals()
        self.sinks()
        self.changes_while_it_is_copied()
        self.extras_and_exchanges()
        self.erase()
        self.interrupted()
        self.adopt()

    def changes_while_it_is_copied(self):
        """The first copy is made, and the source cannot give the shard up yet: rows come, change and go."""
        self.rows("main", "INSERT INTO holdfast.eligibilities VALUES (0, false, 0, 0, now(), 'launch', 'nobody')")
        order = self.rows("main", "SELECT holdfast.order_id_text(min(id)) FROM holdfast.orders_0000")[0]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            reading = self.hold("main", "LOCK TABLE holdfast.orders_0000 IN ACCESS SHARE MODE")
            try:
                move = pool.submit(self.command, OK, "shard", "move", "0", "--to", "b")
                self.wait_blocked("main", "give_up_shard(")
                self.assertEqual(self.cluster.stage.pay(order, "evt-copied", 250).status, 200)
                self.rows("main", "DELETE FROM holdfast.eligibilities WHERE user_id = 'nobody'")
                with Load(self.cluster, "launch", "A", threads=8) as load:
                    load.wait_for(50)
                self.wait_persisted()
            finally:
                reading.communicate()
            move.result()
        self.assertEqual(self.cluster.stage.call("GET", f"/v1/orders/{order}", who="backend").json["status"], "paid")
        self.assertEqual(self.rows("b", f"SELECT status FROM holdfast.orders WHERE id = holdfast.order_id('{order}')"), ["paid"])
        self.assertEqual(self.rows("b", "SELECT 1 FROM holdfast.eligibilities WHERE user_id = 'nobody'"), [])
        self.check_databases(load)

    def extras_and_exchanges(self):
        """Shard 0 leaves b with the first order of a hand-over, and shard 3 goes there and back with the second."""
        giver, taker = (self.rows("main", f"SELECT min('gift' || n) FROM generate_series(1, 99) n"
                                          f" WHERE holdfast.shard('gift' || n, {SHARDS}) = {shard}")[0] for shard in (0, 3))
        first = self.cluster.ctl_json("order", "place", "launch", "--user", giver, "--line", "A",
                                      "--extra", "Delivery=90")["order_id"]
        self.cluster.ctl("order", "pay", first)
        self.cluster.ctl("order", "exchange", first, "--user", taker)
        self.wait_persisted()
        chain = f"""SELECT user_id, to_jsonb(o), (SELECT jsonb_agg(l) FROM holdfast.order_lines l WHERE order_id = o.id)
                    FROM holdfast.orders o WHERE user_id IN ('{giver}', '{taker}') AND extras IS NOT NULL"""
        before = self.rows("b", chain), self.rows("main", chain)
        self.assertEqual([len(rows) for rows in before], [1, 1])
        for places, wanted in ((("main", "b"), before[::-1]), (("b", "main"), before)):
            for shard, server in zip("03", places):
                self.command(OK, "shard", "move", shard, "--to", server)
            self.assertEqual((self.rows("b", chain), self.rows("main", chain)), wanted)
        self.command(OK, "audit")

    def interrupted(self):
        """The mover ended after its first step: everybody says so, with the command that finishes the move."""
        self.rows("main", "SELECT holdfast.give_up_shard(3, 'b')")
        cure = "holdfastctl shard move 3 --to b"
        self.command(REFUSED, "migrate", "up", says=cure)
        self.cluster.wait("the status says so", lambda: persister(self.cluster)["attention"], PATIENCE_S)
        for words in (("status",), ("persist", "status")):
            self.cluster.ctl(*words, status=FAILURE, says=("shard 3 is on no PostgreSQL server", cure))
        self.assertIn(cure, fetch(f"http://{self.http}/readyz?verbose").body.decode())
        self.assertIn(b"holdfast_persist_shards_missing 1\n", fetch(f"http://{self.http}/metrics").body)
        # An upgrade has come in between: `migrate up` waits for the move, so only that move may run before it.
        for server in self.servers:
            self.rows(server, "DELETE FROM holdfast.schema_migrations WHERE version > 36")
        self.command(OK, *cure.split()[1:])
        self.command(REFUSED, "shard", "move", "3", "--to", "main", says="is not migrated")
        self.command(OK, "migrate", "up")
        self.cluster.wait("all is well again", lambda: self.cluster.ctl_succeeds("status"), PATIENCE_S)

    def erase(self):
        """What a bank wrote of a person's payment lies on another server than the order that a person found for it, and so
        does the ledger of the SKU that was refunded."""
        shard, order = self.rows("main", "SELECT shard, id FROM holdfast.orders ORDER BY id LIMIT 1")[0].split("|")
        person = self.rows("main", f"SELECT 'kim' || n FROM generate_series(1, 99) n WHERE holdfast.shard('kim' || n, {SHARDS})"
                                   f" = {shard} LIMIT 1")[0]
        self.rows("main", f"UPDATE holdfast.orders SET user_id = '{person}' WHERE id = {order} AND shard = {shard}")
        elsewhere = self.rows("b", "SELECT min(shard) FROM holdfast.watermark")[0]
        for server, place, of, note in (("main", shard, order, "NULL"), ("b", elsewhere, "NULL", "'rent of Kim'")):
            self.rows(server, f"""INSERT INTO holdfast.payments
                (sequence, shard, order_id, amount, log_index, received_at, currency, outcome, payment_id, unreadable)
                VALUES (0, {place}, {of}, 250, 0, now(), 'EUR', 'paid', 'bank-1', {note})""")
        self.rows("b", f"""INSERT INTO holdfast.stock_changes SELECT 'A', 0, {elsewhere}, 'refund', -1, 0, 0, 0, 0, 0, {order}, 0,
            now(), 'ctl', 'rent of Kim'""")
        texts = "SELECT unreadable FROM holdfast.payments WHERE payment_id = 'bank-1'" \
                " UNION ALL SELECT reason FROM holdfast.stock_changes WHERE sequence = 0"
        self.command(OK, "user", "erase", person, "--dry-run")
        self.assertEqual(self.rows("b", texts), ["rent of Kim"] * 2)
        # A third server is known already, and no node has written to it.
        known, fresh = self.databases, pathlib.Path(self.cluster.path("three.servers"))
        fresh.write_text(f"b {self.urls['b']}\nc {self.servers['b'].database('fresh')}\n", encoding="utf-8")
        self.databases = ["--postgres-url", self.urls["main"], "--postgres-servers-file", str(fresh)]
        self.command(OK, "migrate", "up")
        self.assertEqual(self.command(OK, "user", "erase", person, "--yes")["orders"], 1)
        self.assertEqual(self.rows("b", texts), [])
        self.databases = known
        # The histories of a server cannot be changed: what was done before is said, with the new id.
        self.rows("main", f"UPDATE holdfast.orders SET user_id = '{person}' WHERE id = {order} AND shard = {shard}")
        function = "ALTER FUNCTION holdfast.{}(text, text, uuid, bigint) RENAME TO {}"
        self.rows("b", function.format("erase_author", "away"))
        said = self.cluster.ctl("user", "erase", person, "--yes", *self.databases, "-o", "json", status=REFUSED).stderr
        self.rows("b", function.format("away", "erase_author"))
        new_id = self.rows("main", f"SELECT user_id FROM holdfast.orders WHERE id = {order} AND shard = {shard}")[0]
        self.assertNotEqual(new_id, person)
        self.assertIn(f"are already erased, and their new user id is {new_id}\n", said)

    def refusals(self):
        migrating = self.hold("b", "DO $$ BEGIN PERFORM pg_advisory_lock(7525352680829580148); END $$")
        self.command(REFUSED, "shard", "move", "0", "--to", "b", says="migrate up is running")
        migrating.communicate()
        self.command(USAGE, "shard", "move", "1", "--to", "c", says="no PostgreSQL server 'c'")
        for wrong in ("4", "2-1", "x", "-1", "1-"):
            self.command(USAGE, "shard", "move", "--to", "b", "--", wrong, says=f"'{wrong}' is not a valid shard")
        self.cluster.ctl("shard", "list", "--postgres-url", self.urls["main"], status=FAILURE,
                         says="list all servers in --postgres-servers-file")
        self.cluster.ctl("audit", "--postgres-url", self.urls["main"], status=FAILURE)
        for words in (("user", "erase", "nobody"), ("outbox", "prune", "--older-than", "90d"),
                      ("order", "prune", "--older-than", "10y")):
            self.cluster.ctl(*words, "--yes", "--postgres-url", self.urls["main"], status=REFUSED,
                             says=f"2 of the cluster's {SHARDS} shards")
        self.cluster.ctl("shard", "move", "1", "--to", "b", "--postgres-url", self.urls["b"], *self.databases[2:], status=None,
                         says="the same database as 'main'")

    def sinks_before_the_first_move(self):
        """b is new: it gets the sinks with its first shard, and until then they are changed where they are."""
        self.command(OK, "webhook", "add", "early", "http://127.0.0.1:9/", "--server", "main")
        self.assertEqual(self.cluster.ctl("webhook", "list", *self.databases).stderr, "")
        self.assertIs(self.command(OK, "webhook", "disable", "early")["enabled"], False)
        self.command(OK, "webhook", "rotate-secret", "early", "--at-once")
        self.assertEqual(self.command(OK, "outbox", "retry", "early", "--all", "--yes"), {"retried": 0})
        self.command(OK, "outbox", "replay", "early", "--from", "1", "--dry-run")
        self.command(REFUSED, "webhook", "disable", "late", says="there is no webhook late")
        self.assertEqual(self.rows("b", "SELECT name FROM holdfast.sinks"), [])
        self.command(OK, "webhook", "remove", "early", "--yes")

    def another_database(self):
        """The servers that are configured with the cluster's URL are left alone when somebody names a copy of it."""
        copy = self.urls["main"] + " connect_timeout=9"
        add = ["webhook", "add", "drill", "http://127.0.0.1:9/", "--postgres-url"]
        cli = Holdfastctl(self.cluster.holdfastctl, HOLDFAST_POSTGRES_URL=self.urls["main"],
                          HOLDFAST_POSTGRES_SERVERS_FILE=self.databases[3])
        cli.ctl(*add, copy, status=REFUSED, says=f"2 of the cluster's {SHARDS} shards")
        cli.ctl(*add, self.urls["main"])
        self.command(OK, "webhook", "remove", "drill", "--yes")

    def secrets(self):
        """One server loses the connection within its COMMIT: what to do then gives both the same secret again."""
        self.rows("b", """CREATE FUNCTION lose_connection() RETURNS trigger LANGUAGE plpgsql AS
            'BEGIN PERFORM pg_terminate_backend(pg_backend_pid()); RETURN NULL; END';
            CREATE CONSTRAINT TRIGGER lost AFTER INSERT OR UPDATE ON holdfast.sinks DEFERRABLE INITIALLY DEFERRED
            FOR EACH ROW EXECUTE FUNCTION lose_connection()""")
        self.command(UNKNOWN, "webhook", "add", "lost", "http://127.0.0.1:9/", says="webhook rotate-secret lost --at-once")
        self.command(UNKNOWN, "webhook", "rotate-secret", "points", says="for all servers")
        self.rows("b", "DROP FUNCTION lose_connection CASCADE")
        self.cluster.ctl("webhook", "list", *self.databases, says=("different secrets for points", "do not have the sink lost"))
        self.command(OK, "webhook", "add", "lost", "http://127.0.0.1:9/", "--server", "b")
        for name in ("lost", "points"):
            self.command(OK, "webhook", "rotate-secret", name, "--at-once")
        listed = self.cluster.ctl("webhook", "list", *self.databases)
        self.assertNotIn("secret", listed.stderr)
        self.assertNotIn("newest_secret", listed.stdout)
        self.command(OK, "webhook", "remove", "lost", "--yes")

    def sinks(self):
        """What each server has rows of is changed on all of them, or on none."""
        delayed = "SELECT sequence FROM holdfast.outbox WHERE type = 'stock.available'"  # it would change the counts below
        self.cluster.wait("the event that comes by itself", lambda: any(self.rows(name, delayed) for name in self.urls),
                          PATIENCE_S)
        main = self.databases[:2]
        add = ("webhook", "add", "points", "http://127.0.0.1:9/")
        self.cluster.ctl(*add, *main, status=REFUSED, says=("others on 'b'; nothing was changed", "--postgres-servers-file FILE"))
        self.command(OK, *add, "--from-start")
        self.command(OK, "webhook", "disable", "points")
        both = self.command(OK, "outbox", "list", "points")[0]
        each = [self.command(OK, "outbox", "list", "points", "--server", name)[0] for name in self.urls]
        self.assertEqual(both["pending"], sum(one["pending"] for one in each))
        self.assertEqual([both["delivered_to"]] * 2, [0, min(one["delivered_to"] for one in each)])
        self.assertTrue(all(one["pending"] for one in each))
        self.cluster.ctl("outbox", "list", *main, says="data on other servers is not shown")

        events = {}
        for name in self.urls:
            self.rows(name, "UPDATE holdfast.delivered SET sequence = (SELECT max(sequence) FROM holdfast.watermark)")
            events[name] = [int(s) for s in self.rows(name, """INSERT INTO holdfast.undelivered
                SELECT 'points', shard, sequence, aggregateid, 'dead' FROM holdfast.outbox ORDER BY sequence LIMIT 3
                RETURNING sequence""")]
        refused = sorted(events["main"] + events["b"])
        listed = self.command(OK, "outbox", "list", "points", "--state", "dead")
        self.assertEqual([row["event"] for row in listed], refused)
        listed = self.command(OK, "outbox", "list", "points", "--state", "dead", "--limit", "2")
        self.assertEqual([row["event"] for row in listed], refused[:2])
        one_each = (events["main"][0], events["b"][0])
        self.command(REFUSED, "outbox", "skip", "points", *one_each, 10**9, says="1 of 3 events are not among the failed events")
        self.assertEqual(self.command(OK, "outbox", "retry", "points", *one_each), {"retried": 2})
        self.assertEqual(self.command(OK, "outbox", "skip", "points", *one_each), {"skipped": 2})
        self.assertEqual(self.command(OK, "outbox", "skip", "points", "--all", "--yes", "--server", "b"), {"skipped": 2})
        self.assertEqual(self.command(OK, "outbox", "skip", "points", "--all", "--yes"), {"skipped": 2})
        replay = self.command(OK, "outbox", "replay", "points", "--from", "1", "--dry-run")
        self.assertEqual(replay, {"replayed": both["pending"], "from": 1})
        self.command(USAGE, "outbox", "list", "--server", "c", says="no PostgreSQL server 'c'")

        self.secrets()
        self.another_database()
        self.command(OK, "webhook", "remove", "points", "--yes", "--server", "b")
        self.cluster.ctl("webhook", "list", *self.databases, says="1 of 2 PostgreSQL servers do not have the sink points")
        self.command(OK, "webhook", "remove", "points", "--yes", "--server", "main")

    def adopt(self):
        """A restored cluster takes the databases of all servers, or none."""
        backup = self.cluster.path("backup")
        self.cluster.ctl("snapshot", "save", backup)
        adopt = ("persist", "adopt", backup, "--cluster-id", "8d4e2a0b-97c5-4f0e-b6ff-0c7e5a1d9b43")
        self.cluster.ctl(*adopt, "--dry-run", *self.databases[:2], status=REFUSED)
        self.assertIs(self.command(OK, *adopt, "--dry-run")["adopted"], False)
        self.rows("b", "UPDATE holdfast.cluster SET cluster_id = gen_random_uuid()")
        self.command(REFUSED, *adopt, "--yes", says="server 'b' belongs to cluster")
        self.assertEqual(self.rows("main", "SELECT cluster_id FROM holdfast.cluster"), [self.cluster.id])

    def test_one_server_is_down(self):
        self.start()
        self.wait_connected(main=True, b=True)
        self.command(OK, "webhook", "add", "points", "http://127.0.0.1:9/")
        self.command(OK, "shard", "move", "2-3", "--to", "b")
        with Load(self.cluster, "launch", "A", threads=8, pause_s=0.1) as load:
            self.wait_connected(main=True, b=True)
            self.servers["b"].run("crash")
            self.wait_connected(main=True, b=False)
            before, count = int(self.rows("main", "SELECT max(sequence) FROM holdfast.watermark")[0]), len(load.placed)
            self.cluster.wait("the other server goes on", lambda: self.rows(
                "main", f"SELECT 1 FROM holdfast.watermark WHERE sequence > {before}"), PATIENCE_S)
            self.cluster.wait("orders go on", lambda: len(load.placed) > count, PATIENCE_S)
            placed = set(load.placed.values())
            self.assertEqual(placed - set(self.pages("&sale_id=launch")), set())  # it is complete: all are in memory
            status = persister(self.cluster)
            self.assertIn("server 'b': ", status["error"])
            self.assertEqual(status["postgres_url"], next(s["postgres_url"] for s in status["servers"] if s["name"] == "b"))
            self.command(UNREACHABLE, "shard", "move", "2", "--to", "main", says="'b' is unreachable, and this command needs it")
            self.say_what_is_there()
            self.servers["b"].run("start")
            self.wait_connected(main=True, b=True)
        self.check(load)

    def say_what_is_there(self):
        """b is away: what main has is shown all the same."""
        shards = self.command(UNREACHABLE, "shard", "list", says="while 'b' is unreachable: 2-3")
        self.assertEqual([(row["shard"], row["server"]) for row in shards], [(0, "main"), (1, "main")])
        sinks = self.cluster.stage.expect(200, "GET", "/v1/sinks", who="backend", listener="admin").json["items"]
        self.assertEqual([sink["name"] for sink in sinks], ["points"])
        self.assertIn("reason", sinks[0])
        migrations = self.command(UNREACHABLE, "migrate", "status", says="the error occurred on the PostgreSQL server 'b'")
        self.assertEqual({row["server"] for row in migrations}, {"main"})
        verdicts = {(v["check"], v["subject"]): v["ok"] for v in self.command(FAILURE, "audit")}
        self.assertIs(verdicts["PostgreSQL server", "b"], False)
        self.assertIs(verdicts["outbox = orders", "PostgreSQL"], True)
        self.assertIs(verdicts["digest", "node 1"], True)

    def test_list_before_a_shard_is_written(self):
        """Nothing of one shard has ever been written, and orders of the others are in PostgreSQL alone."""
        self.start()
        self.wait_connected(main=True, b=True)
        self.command(OK, "shard", "move", "2", "--to", "b")
        self.servers["b"].run("crash")
        self.wait_connected(main=True, b=False)
        with Load(self.cluster, "launch", "A", pause_s=0.05) as load:
            load.wait_for(40)
        placed = sorted(load.placed.values(), reverse=True)
        self.cluster.wait("the other shards are written", lambda: len(self.rows(
            "main", "SELECT id FROM holdfast.orders")) > len(placed) / 2, PATIENCE_S)
        time.sleep(1)  # until the nodes know it
        page = self.cluster.stage.expect(200, "GET", "/v1/orders?limit=500", who="backend").json
        if not page.get("next_cursor"):
            self.assertEqual([order["order_id"] for order in page["items"]], placed)
        self.servers["b"].run("start")
        self.wait_connected(main=True, b=True)
        self.check(load)
        self.assertEqual(self.pages(), placed)

    def hold(self, server, statement):
        """A session that keeps a lock until its input ends."""
        session = subprocess.Popen([program("psql"), "-X", "-q", "-A", "-t", "-d", self.urls[server]],
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        session.stdin.write(f"BEGIN; {statement}; SELECT 'held';\n")
        session.stdin.flush()
        self.assertEqual(session.stdout.readline(), "held\n")
        return session

    def wait_blocked(self, server, query):
        self.cluster.wait(f"{query} waits for a lock", lambda: self.rows(
            server, f"SELECT 1 FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND query LIKE '%{query}%'"), PATIENCE_S)

    def test_list_while_a_shard_arrives(self):
        """PostgreSQL plans the query before the shard's table is attached, and runs it afterwards."""
        self.start()
        self.wait_connected(main=True, b=True)
        self.command(OK, "shard", "move", "2", "--to", "b")
        with Load(self.cluster, "launch", "A", pause_s=0.05) as load:
            load.wait_for(40)
        self.check(load)
        placed = sorted(load.placed.values(), reverse=True)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            attaching = self.hold("b", "LOCK TABLE ONLY holdfast.orders IN SHARE UPDATE EXCLUSIVE MODE")
            planning = self.hold("b", "LOCK TABLE holdfast.orders_0002 IN ACCESS EXCLUSIVE MODE")
            try:
                move = pool.submit(self.command, OK, "shard", "move", "3", "--to", "b")
                self.wait_blocked("b", "take_shard(")
                read = pool.submit(self.cluster.stage.call, "GET", "/v1/orders?limit=500", who="backend")
                self.wait_blocked("b", "WITH w AS")
                attaching.communicate()
                move.result()
            finally:
                attaching.kill()
                planning.communicate()
            page = read.result()
        if page.status != 503 and not page.json.get("next_cursor"):
            self.assertEqual([order["order_id"] for order in page.json["items"]], placed)
        self.assertEqual(self.pages(), placed)
        self.ctrl_c()

    def interrupt(self, blocked, *words):
        """Ctrl-C while a move waits for this; returns what it says."""
        mover = subprocess.Popen(
            [str(self.cluster.holdfastctl), "shard", "move", *words, *self.databases, "--endpoints",
             ",".join(self.cluster.endpoints()), "--cluster-key-file", self.cluster.link_keys.admin()],
            stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        self.wait_blocked(*blocked)
        mover.send_signal(signal.SIGINT)
        said = mover.communicate(timeout=PATIENCE_S)[1]
        self.assertEqual(mover.returncode, FAILURE, said)
        return said

    def ctrl_c(self):
        """0 is on main, 3 on b."""
        reading = self.hold("main", "LOCK TABLE holdfast.orders IN ACCESS SHARE MODE")
        try:
            said = self.interrupt(("main", "give_up_shard("), "0", "--to", "b")
        finally:
            reading.communicate()
        self.assertIn("interrupted: shard 0 is on 'main'", said)
        attaching = self.hold("main", "LOCK TABLE ONLY holdfast.orders IN SHARE UPDATE EXCLUSIVE MODE")
        try:
            said = self.interrupt(("main", "take_shard("), "3", "--to", "main")
        finally:
            attaching.communicate()
        self.assertIn("shard 3 has left 'b' and is not on 'main' yet", said)
        self.assertIn("holdfastctl shard move 3 --to main continues the move; "
                      "holdfastctl shard move 3 --to b moves the shard back", said)
        self.command(OK, "shard", "move", "3", "--to", "b")
        self.assertEqual(self.places()[3], "b")
        self.check_no_copy_is_left()

    def test_leaders_are_killed(self):
        """The next leader finds the shards where they are now."""
        self.start(nodes=3)
        self.wait_connected(main=True, b=True)
        with Load(self.cluster, "launch", "A", threads=8, pause_s=0.1) as load:
            for to in ("b", "main", "b"):
                self.cluster.wait(f"shards moved to {to}", lambda to=to: self.cluster.ctl_succeeds(
                    "shard", "move", "1-2", "--to", to, *self.databases), PATIENCE_S)
                leader = self.cluster.wait("a leader", self.cluster.leader)
                leader.kill()
                load.wait_for(5)
                leader.start()
                self.cluster.wait_ready()
        self.assertEqual(self.places(), {0: "main", 1: "b", 2: "b", 3: "main"})
        self.check(load)

    def test_mover_is_killed(self):
        """At any moment; the same command finishes the move, or another one takes the shard back."""
        self.start()
        self.wait_connected(main=True, b=True)
        with Load(self.cluster, "launch", "A", threads=8, pause_s=0.1) as load:
            for attempt in range(12):
                to = ("b", "main")[attempt // 2 % 2]
                mover = subprocess.Popen(
                    [str(self.cluster.holdfastctl), "shard", "move", "0-3", "--to", to, *self.databases,
                     "--endpoints", ",".join(self.cluster.endpoints()), "--cluster-key-file", self.cluster.link_keys.admin()],
                    stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
                time.sleep(0.05 + 0.07 * attempt)
                mover.send_signal(signal.SIGKILL)
                mover.wait()
            self.cluster.wait("the killed one's sessions are gone", lambda: self.cluster.ctl_succeeds(
                "shard", "move", "0-3", "--to", "b", *self.databases), PATIENCE_S)
            load.wait_for(60)
        self.assertEqual(self.places(), dict.fromkeys(range(SHARDS), "b"))
        self.check(load)


if __name__ == "__main__":
    require_postgres()
    harness.run_unittest(MovingShards)
