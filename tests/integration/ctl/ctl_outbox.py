#!/usr/bin/env python3
"""holdfastctl webhook and outbox against a real PostgreSQL, without a relay: what the relay would write is written
here, so that every state can be had.

Usage: ctl_outbox.py HOLDFASTCTL [unittest arguments]
One test: ctl_outbox.py build/tools/ctl/holdfastctl Refused.test_skip
"""
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time
import unittest

import harness
from clients.webhooks import WebhookServer
from holdfastctl import FAILURE, OK, REFUSED, UNREACHABLE, USAGE, Holdfastctl
from private_pg import PrivatePostgres

CTL = os.path.abspath(sys.argv.pop(1))
DEMO = str(harness.ROOT / "tools/demo")
MIGRATIONS = pathlib.Path(__file__).resolve().parents[2] / "golden/migrations"
CLI = Holdfastctl(CTL)
SHARDS = 4
SERVER = PrivatePostgres()


def setUpModule():
    url = SERVER.__enter__().database("migrated")
    CLI.ctl("migrate", "up", environment={"HOLDFAST_POSTGRES_URL": url})
    SERVER.sql(f"INSERT INTO holdfast.cluster (cluster_id, shards) VALUES (gen_random_uuid(), {SHARDS});"
               f"SELECT holdfast.create_shards(0, {SHARDS - 1})", url)


def tearDownModule():
    SERVER.__exit__()


class Case(unittest.TestCase):
    """Each test has a database of its own with 40 events of 10 orders: order O-N has N, N + 10, N + 20, N + 30."""

    def setUp(self):
        self.url = SERVER.database(self.id().rpartition(".")[2], "migrated")
        self.events(1, 40)

    def events(self, first, last):
        """As the persister writes them; an hour lies between two."""
        self.sql(f"""
            INSERT INTO holdfast.outbox SELECT holdfast.event_id(c.cluster_id, n), 'order', 'O-' || n % 10,
                (ARRAY['order.placed', 'order.paid', 'order.cancelled', 'order.paid'])[(n - 1) / 10 % 4 + 1],
                '{{}}', n % 10 % {SHARDS}, n, n, now() - (100 - n) * interval '1 hour'
                FROM generate_series({first}, {last}) n, holdfast.cluster c;
            UPDATE holdfast.watermark SET sequence = {last}""")

    def sql(self, statement):
        return SERVER.sql(statement, self.url)

    def expect(self, status, *arguments, says="", url=None):
        done = CLI.ctl(*arguments, status=status, environment={"HOLDFAST_POSTGRES_URL": url or self.url})
        self.assertIn(says, done.stdout + done.stderr, done)
        if status != OK:
            self.assertTrue(done.stderr.startswith("holdfastctl: "), done)
            self.assertTrue("\ntry: " in done.stderr or "--confirm" in done.stderr, done)
        return done.stdout, done.stderr

    def json(self, *arguments):
        return json.loads(self.expect(OK, *arguments, "-o", "json")[0])

    def refuse(self, sink, *rows):
        """What a relay notes of events that a sink refuses: (sequence, state)."""
        for sequence, state in rows:
            self.sql(f"""INSERT INTO holdfast.undelivered (sink, shard, sequence, aggregateid, state, attempts,
                next_attempt_at, failed_at, error) SELECT '{sink}', shard, sequence, aggregateid, '{state}', 3,
                CASE '{state}' WHEN 'retry' THEN now() + interval '5 hours' END, now(), '500 it said'
                FROM holdfast.outbox WHERE sequence = {sequence}""")

    def refused(self, sink):
        """{sequence: (state, attempts, whether it is due)}"""
        rows = self.sql(f"SELECT sequence, state, attempts, coalesce(next_attempt_at <= now(), false) "
                        f"FROM holdfast.undelivered WHERE sink = '{sink}'").splitlines()
        return {int(s): (state, int(attempts), due == "t") for s, state, attempts, due in (r.split("|") for r in rows)}


class Sinks(Case):
    def test_a_life(self):
        added = self.json("webhook", "add", "points", "https://points.example/in?x=1", "--type", "order",
                          "--type", "payment.rejected")
        self.assertEqual(added["types"], ["order.*", "payment.rejected"])
        self.assertTrue(added["secret"].startswith("whsec_"), added)
        bus = self.json("webhook", "add", "bus", "nats://127.0.0.1:4222", "--from-start")
        self.assertEqual((bus["types"], bus["secret"]), (["*"], None))
        listed = self.json("webhook", "list")
        self.assertEqual([(s["name"], s["enabled"]) for s in listed], [("bus", True), ("points", True)])
        self.assertNotIn("whsec_", json.dumps(listed))
        self.assertIn("order.* payment.rejected", self.expect(OK, "webhook", "list")[0])
        self.expect(OK, "webhook", "disable", "points", "--reason", "moves")
        self.assertEqual(self.json("webhook", "list")[1]["reason"], "moves")
        enabled = self.json("webhook", "enable", "points")
        self.assertEqual((enabled["enabled"], enabled["reason"]), (True, None))
        self.expect(USAGE, "webhook", "remove", "points", says="--confirm points")
        self.expect(USAGE, "webhook", "remove", "points", "--confirm", "bus", says="nothing was done")
        self.expect(OK, "webhook", "remove", "points", "--confirm", "points")
        self.expect(REFUSED, "webhook", "remove", "points", "--yes", says="there is no webhook points")
        self.assertEqual([s["name"] for s in self.json("webhook", "list")], ["bus"])

    def test_rights(self):
        """Those of the relay (docs/reference/sql-schema.md) are enough to look at sinks and to settle what they refused."""
        self.expect(OK, "webhook", "add", "points", "http://127.0.0.1:9/", "--from-start")
        self.refuse("points", (1, "dead"))
        self.sql("""CREATE ROLE relay LOGIN; GRANT USAGE ON SCHEMA holdfast TO relay;
            GRANT SELECT ON holdfast.outbox, holdfast.watermark TO relay; GRANT SELECT, UPDATE ON holdfast.sinks TO relay;
            GRANT SELECT, INSERT, UPDATE, DELETE ON holdfast.delivered, holdfast.undelivered TO relay""")
        relay = self.url.replace("user=postgres", "user=relay")
        for command in (["webhook", "list"], ["outbox", "list"], ["outbox", "list", "--state", "dead"],
                        ["outbox", "skip", "points", 1], ["webhook", "disable", "points"]):
            self.expect(OK, *command, url=relay)

    def test_credentials(self):
        with tempfile.NamedTemporaryFile("w") as f:
            f.write("me:a/b@c d\nand more\n")
            f.flush()
            self.assertEqual(self.json("webhook", "add", "bus", "nats://broker:4222", "--credentials-file",
                                       f.name)["url"], "nats://broker:4222")
            self.json("webhook", "add", "cluster", "tls://one,httpd:4223,tls://three", "--credentials-file", f.name)
        self.assertEqual(self.sql("SELECT url FROM holdfast.sinks WHERE name = 'bus'"), "nats://me:a%2Fb%40c%20d@broker:4222")
        secret = "me:a%2Fb%40c%20d@"
        self.assertEqual(self.sql("SELECT url FROM holdfast.sinks WHERE name = 'cluster'"),
                         f"tls://{secret}one,{secret}httpd:4223,tls://{secret}three")
        self.assertEqual([sink["url"] for sink in self.json("webhook", "list")],
                         ["nats://...@broker:4222", "tls://...@one,...@httpd:4223,tls://...@three"])
        self.expect(USAGE, "webhook", "add", "x", "nats://broker", "--credentials-file", "/nowhere", says="/nowhere")

    def test_secrets(self):
        secrets = lambda: self.sql("SELECT array_to_string(secrets, ' ') FROM holdfast.sinks").split()
        first = self.json("webhook", "add", "s", "http://127.0.0.1:9/")["secret"]
        second = self.json("webhook", "rotate-secret", "s")["secret"]
        self.assertEqual(secrets(), [second, first])
        third = self.json("webhook", "rotate-secret", "s")["secret"]
        self.assertEqual(secrets(), [third, second, first])  # none has had its day yet
        self.sql("UPDATE holdfast.sinks SET rotated_at = rotated_at - interval '25 hours'")
        fourth = self.json("webhook", "rotate-secret", "s")["secret"]
        self.assertEqual(secrets(), [fourth, third])
        for _ in range(5):
            self.json("webhook", "rotate-secret", "s")
        self.assertEqual(len(secrets()), 4)
        last = self.json("webhook", "rotate-secret", "s", "--at-once")["secret"]
        self.assertEqual(secrets(), [last])
        self.assertEqual(len({first, second, third, fourth, last}), 5)
        self.expect(OK, "webhook", "add", "bus", "tls://broker:4222")
        self.expect(REFUSED, "webhook", "rotate-secret", "bus", says="no webhook bus")

    def test_the_demo_keeps_its_secret(self):
        """tools/demo, when an earlier run was interrupted before the secret was in the file."""
        script = 'set -euo pipefail; ctl=$1; eval "$(sed -n "/^make_shop_secret() {/,/^}/p" "$2")"; make_shop_secret'
        with tempfile.TemporaryDirectory() as folder:
            file = pathlib.Path(folder, "secret")
            for _ in range(2):
                subprocess.run(["bash", "-c", script, "bash", CTL, DEMO], check=True, timeout=60, stdin=subprocess.DEVNULL, env={
                    "PATH": os.environ["PATH"], "HOLDFAST_POSTGRES_URL": self.url, "HOLDFAST_SHOP_URL": "http://127.0.0.1:9",
                    "HOLDFAST_SHOP_WEBHOOK_SECRET_FILE": str(file)})
                self.assertEqual(self.sql("SELECT secrets[1] FROM holdfast.sinks WHERE name = 'shop'"), file.read_text().strip())

    def test_bad_input(self):
        e = self.expect
        e(OK, "webhook", "add", "one", "http://127.0.0.1:9/")
        e(REFUSED, "webhook", "add", "one", "http://127.0.0.1:10/", says="there is a sink one already")
        self.assertEqual(self.json("webhook", "list")[0]["url"], "http://127.0.0.1:9/")
        for name in ("", "-x", "Points", "a b", "a" * 64, "a'b", "ä"):
            e(USAGE, "webhook", "add", "--", name, "http://127.0.0.1:9/", says="must be 1 to 63")
        for url, says in (("127.0.0.1:9", "must begin"), ("ftp://x/", "must begin"), ("http:///x", "no host"),
                          ("http://:80/", "no host"), ("https://me:secret@x/", "must not contain a password"),
                          ("nats://token@x", "must not contain a password"), ("http://x/a b", "without spaces"),
                          ("http://x/\n", "without spaces"), ("http://127.0.0.1:/", "invalid port: use 1 to 65535"),
                          ("nats://broker:", "invalid port"), ("http://x:0/", "invalid port"), ("http://x:65536/", "invalid port"),
                          ("http://x:80a/", "invalid port"), ("http://[::1/", "invalid host"), ("http://::1/", "no host"),
                          ("http://[::1]:/", "invalid port"), ("https://a_b!/", "invalid host"), ("http://?x", "no host"),
                          ("http://1.2.3/", "invalid host"), ("nats://broker:4222/orders", "after the broker's address"),
                          ("nats://one,", "has no host"), ("nats://one,two:0", "invalid port"), ("nats://one,me@two", "a password"),
                          ("nats://one,tls://two", "the same scheme"), ("nats://one,two/x", "after the broker's address")):
            e(USAGE, "webhook", "add", "two", url, says=says)
        for number, url in enumerate(("http://[::1]:80/x:y", "https://points.example", "http://x?a=b:c", "tls://[::1]",
                                      "nats://broker/")):
            e(OK, "webhook", "add", f"good-{number}", url)
            e(OK, "webhook", "remove", f"good-{number}", "--yes")
        e(USAGE, "webhook", "add", "two", "http://x/", "--type", "order.payed", says="must be one or more")
        e(USAGE, "webhook", "add", "two", says="URL")
        for command in (["webhook", "enable"], ["webhook", "disable"], ["webhook", "rotate-secret"],
                        ["webhook", "test"], ["outbox", "list"],
                        ["outbox", "list", "--state", "dead"], ["outbox", "retry", "--all", "--yes"],
                        ["outbox", "skip", "--all", "--yes"], ["outbox", "replay", "--from", "1", "--yes"]):
            e(REFUSED, *command[:2], "nobody", *command[2:], says="nobody")
            if command[1] != "list":
                e(USAGE, *command[:2], says="SINK")
        self.assertEqual([s["name"] for s in self.json("webhook", "list")], ["one"])

    def test_databases(self):
        commands = (["webhook", "add", "x", "http://x/"], ["webhook", "list"], ["webhook", "remove", "x", "--yes"],
                    ["webhook", "test", "x"], ["outbox", "list"], ["outbox", "list", "--state", "dead"],
                    ["outbox", "replay", "x", "--from", "1", "--dry-run"])
        empty, old = SERVER.database("empty"), SERVER.database("old")
        SERVER.sql("CREATE SCHEMA holdfast", old)
        for path in sorted(MIGRATIONS.glob("000[1-3]_*.sql")):
            SERVER.sql(path.read_text(), old)
        for command in commands:
            CLI.ctl(*command, status=USAGE, says="--postgres-url")
            self.expect(USAGE, *command, "--postgres-url", "postgresql://x:secret@127.0.0.1:1/x", says="PGPASSFILE")
            self.expect(UNREACHABLE, *command, url=self.url.replace("host=/tmp", "host=/nowhere"))
            self.expect(REFUSED, *command, url=empty, says="holdfastctl migrate up")
            self.expect(REFUSED, *command, url=old, says="holdfastctl migrate up")


class Probes(Case):
    def test_the_first_example_of_the_guide(self):
        page = (harness.ROOT / "docs/guides/events.md").read_text(encoding="utf-8")
        example = page.partition("```sh\n")[2].partition("```")[0]
        with WebhookServer() as server:
            for line in example.splitlines():
                self.expect(OK, *(server.url if "://" in word else word for word in line.split()[1:]))
            self.assertEqual([json.loads(request.body)["type"] for request in server.requests], ["test"])

    def test_a_receiver(self):
        with WebhookServer(lambda request: int(request.path[1:])) as server:
            secret = self.json("webhook", "add", "good", f"{server.url}/204")["secret"]
            answer = self.json("webhook", "test", "good")
            self.assertEqual((answer["delivered"], answer["status"]), (True, 204))
            request = server.requests[-1]
            self.assertEqual((request.headers["webhook-id"], request.headers["ce-type"]), (answer["id"], "holdfast.test"))
            self.assertEqual(request.headers["webhook-signature"], request.signature_by(secret))
            self.expect(OK, "webhook", "add", "bad", f"{server.url}/500")
            self.expect(FAILURE, "webhook", "test", "bad", says="500")
        self.expect(FAILURE, "webhook", "test", "good", "--timeout", "2s", says="did not accept the test event")


class Progress(Case):
    def row(self, sink):
        return self.json("outbox", "list", sink)[0]

    def test_how_far(self):
        self.assertEqual(self.json("outbox", "list"), [])
        self.expect(OK, "webhook", "add", "new", "http://x/")
        self.expect(OK, "webhook", "add", "all", "http://x/", "--from-start")
        self.expect(OK, "webhook", "add", "paid", "http://x/", "--from-start", "--type", "order.paid")
        self.assertEqual([(r["sink"], r["pending"], r["delivered_to"]) for r in self.json("outbox", "list")],
                         [("all", 40, 0), ("new", 0, 40), ("paid", 20, 10)])
        self.assertEqual(self.row("all")["oldest_ms"] // 3600000, 99)
        self.assertIsNone(self.row("new")["oldest_ms"])
        self.events(41, 60)
        self.assertEqual((self.row("new")["pending"], self.row("new")["delivered_to"]), (20, 40))
        # What is behind the watermark may have holes: nobody delivers it, nobody misses it.
        self.sql("UPDATE holdfast.watermark SET sequence = 50")
        self.assertEqual(self.row("new")["pending"], 10)
        self.sql("UPDATE holdfast.delivered SET sequence = 50 WHERE sink = 'new'")
        self.refuse("new", (41, "dead"), (42, "retry"), (51, "waiting"))
        row = self.row("new")
        self.assertEqual((row["pending"], row["dead"], row["retry"], row["waiting"]), (0, 1, 1, 1))


class Refused(Case):
    def setUp(self):
        super().setUp()
        self.expect(OK, "webhook", "add", "s", "http://x/")
        self.expect(OK, "webhook", "add", "other", "http://x/")
        # O-1: dead, two behind it. O-2: between attempts, one behind it. O-3: dead, nothing behind.
        self.refuse("s", (1, "dead"), (11, "waiting"), (21, "waiting"), (2, "retry"), (12, "waiting"), (13, "dead"))
        self.refuse("other", (1, "dead"), (11, "waiting"))
        self.before = self.refused("s")

    def tearDown(self):
        self.assertEqual(self.refused("other"), {1: ("dead", 3, False), 11: ("waiting", 3, False)})

    def test_list(self):
        dead = self.json("outbox", "list", "s", "--state", "dead")
        self.assertEqual([d["event"] for d in dead], [1, 13])
        self.assertEqual((dead[0]["subject"], dead[0]["type"], dead[0]["attempts"], dead[0]["error"]),
                         ("O-1", "order.placed", 3, "500 it said"))
        self.assertEqual([d["sink"] for d in self.json("outbox", "list", "--state", "dead")], ["other", "s", "s"])
        self.assertRegex(self.json("outbox", "list", "s", "--state", "retry")[0]["next_attempt_at"], r"^2.*\.\d{3}Z$")
        out, err = self.expect(OK, "outbox", "list", "s", "--state", "waiting", "--limit", "2", "-o", "plain")
        self.assertEqual(len(out.splitlines()), 2)
        self.assertIn("only the first", err)
        _, err = self.expect(OK, "outbox", "list", "s", "--state", "waiting", "--limit", "3")
        self.assertNotIn("only the first", err)

    def test_retry(self):
        self.assertEqual(self.json("outbox", "retry", "s", 1, 2)["retried"], 2)
        due = ("retry", 0, True)
        self.assertEqual(self.refused("s"), {**self.before, 1: due, 2: due})
        self.expect(USAGE, "outbox", "retry", "s", "--all", says="--confirm s")
        self.assertEqual(self.json("outbox", "retry", "s", "--all", "--confirm", "s")["retried"], 3)
        self.assertEqual(self.refused("s"), {**self.before, 1: due, 2: due, 13: due})

    def test_skip(self):
        self.assertEqual(self.json("outbox", "skip", "s", 1)["skipped"], 1)
        self.assertEqual(self.refused("s"), {k: v for k, v in self.before.items() if k != 1})
        self.expect(OK, "outbox", "skip", "s", 11, 21)
        self.assertEqual(sorted(self.refused("s")), [2, 12, 13])
        self.assertEqual(self.json("outbox", "skip", "s", "--all", "--yes")["skipped"], 1)
        self.assertEqual(sorted(self.refused("s")), [2, 12])  # what may still be taken is not given up

    def test_all_or_nothing(self):
        for action in ("retry", "skip"):
            self.expect(REFUSED, "outbox", action, "s", 1, 3, says="1 of 2 events")
            self.expect(REFUSED, "outbox", action, "s", 99, says="--state dead")
            self.expect(USAGE, "outbox", action, "s", says="give the event numbers, or --all")
            self.expect(USAGE, "outbox", action, "s", 1, "--all", "--yes", says="cannot be combined with")
            self.expect(USAGE, "outbox", action, "s", 0)
            self.expect(USAGE, "outbox", action, "s", "first")
        self.expect(REFUSED, "outbox", "retry", "s", 11, says="wait behind another")
        self.assertEqual(self.refused("s"), self.before)


class Replay(Case):
    def setUp(self):
        super().setUp()
        self.expect(OK, "webhook", "add", "s", "http://x/", "--type", "order.paid")
        self.refuse("s", (11, "dead"), (12, "dead"), (31, "waiting"))

    def cursors(self):
        return set(self.sql("SELECT DISTINCT sequence FROM holdfast.delivered").split())

    def test_from_an_event(self):
        self.expect(USAGE, "outbox", "replay", "s", "--from", 12, says="--confirm s")
        dry = self.json("outbox", "replay", "s", "--from", 12, "--dry-run")
        self.assertEqual((dry["replayed"], dry["from"]), (19, 12))  # 12 to 20, 31 to 40
        self.assertEqual((self.cursors(), len(self.refused("s"))), ({"40"}, 3))
        self.assertEqual(self.json("outbox", "replay", "s", "--from", 12, "--yes"), dry)
        # What came before stays refused, so that the later event of its order waits behind it again.
        self.assertEqual((self.cursors(), sorted(self.refused("s"))), ({"11"}, [11]))
        self.assertEqual(self.json("outbox", "list", "s")[0]["pending"], 19)
        # Again, and from later on: it is not delivered any further than it is.
        self.assertEqual(self.json("outbox", "replay", "s", "--from", 12, "--yes")["replayed"], 0)
        self.assertEqual(self.json("outbox", "replay", "s", "--from", 30, "--yes")["replayed"], 0)
        self.assertEqual(self.cursors(), {"11"})

    def test_from_a_moment(self):
        for since, first in (("-65h", 36), ("2000-01-01T00:00:00Z", 1), ("now", None), ("+1h", None)):
            # Event 35 was 65 hours ago, and some milliseconds.
            dry = self.json("outbox", "replay", "s", f"--since={since}", "--dry-run")
            self.assertEqual(dry["from"], first, since)
        self.assertEqual(self.json("outbox", "replay", "s", "--since=-65h", "--yes")["replayed"], 5)
        self.assertEqual(self.cursors(), {"35"})
        self.expect(USAGE, "outbox", "replay", "s", "--yes", says="either --from or --since")
        self.expect(USAGE, "outbox", "replay", "s", "--from", 1, "--since", "now", "--yes", says="either")
        self.expect(USAGE, "outbox", "replay", "s", "--since", "soon", "--yes")


class Prune(Case):
    EVENTS = 100_000
    ORDERS = 10_000  # each with an event in each tenth of them

    def test_killed_in_the_middle(self):
        self.sql(f"""TRUNCATE holdfast.outbox; INSERT INTO holdfast.outbox
            SELECT holdfast.event_id(c.cluster_id, n), 'order', 'O-' || n % {self.ORDERS}, 'order.paid', '{{}}',
                n % {self.ORDERS} % {SHARDS}, n, n, now() - interval '1 year' FROM generate_series(1, {self.EVENTS}) n,
                holdfast.cluster c; UPDATE holdfast.watermark SET sequence = {self.EVENTS}""")
        prune = [CTL, "outbox", "prune", "--older-than", "90d", "--yes"]
        self.sql(f"""CREATE FUNCTION stall() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(600); RETURN NULL; END';
            CREATE TRIGGER stall AFTER DELETE ON holdfast.outbox
                FOR EACH ROW WHEN (OLD.sequence = {self.EVENTS // 2}) EXECUTE FUNCTION stall()""")
        process = subprocess.Popen(prune, env={**os.environ, "HOLDFAST_POSTGRES_URL": self.url}, stdout=subprocess.DEVNULL)
        try:
            while not self.sql("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'") and process.poll() is None:
                time.sleep(0.05)
        finally:
            process.kill()
            process.wait()
        self.sql("SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity "
                 "WHERE application_name = 'holdfastctl' AND datname = current_database()")
        self.sql("DROP FUNCTION stall CASCADE")
        through = self.through()
        self.assertTrue(0 < through < self.EVENTS // 2, through)
        self.check(through)
        rest = self.json(*prune[1:])
        self.assertEqual((rest["events"], rest["up_to"]), (self.EVENTS - through, self.EVENTS))
        self.check(self.EVENTS)
        self.assertEqual(self.json(*prune[1:])["events"], 0)

    def through(self):
        return int(self.sql("SELECT outbox_through FROM holdfast.pruned"))

    def check(self, through):
        """All later events are there, and of what was pruned the last one of each order."""
        self.assertEqual(self.sql("SELECT count(*), coalesce(min(sequence), 0) FROM holdfast.outbox"),
                         f"{self.EVENTS - through}|{(through + 1) % (self.EVENTS + 1)}")
        self.assertEqual(self.sql("SELECT count(*), min(sequence), max(sequence) FROM holdfast.last_events"),
                         f"{self.ORDERS}|{through - self.ORDERS + 1}|{through}")

    def test_what_is_young_stays(self):
        # Event N is 100 - N hours old.
        self.json("webhook", "add", "later", "https://later.example/")  # gets what comes from now on
        for more in ((), ("--dry-run",)):
            self.assertEqual(self.json("outbox", "prune", "--older-than", "70h", "--yes", *more)["events"], 0 if more else 30)
        self.assertEqual(self.sql("SELECT min(sequence), count(*) FROM holdfast.outbox"), "31|10")
        self.expect(USAGE, "outbox", "prune", "--yes", says="--older-than")
        self.expect(USAGE, "outbox", "prune", "--older-than", "59m", "--yes", says="out of range")
        self.expect(USAGE, "outbox", "prune", "--older-than", "70h", says="--confirm outbox")
        # Rows that were deleted by hand before do not matter.
        self.sql("DELETE FROM holdfast.outbox WHERE sequence < 35")
        self.assertEqual(self.json("outbox", "prune", "--older-than", "63h", "--yes")["up_to"], 37)

    def test_a_server_is_missing(self):
        other = SERVER.database("other", "migrated")
        self.sql("SELECT holdfast.give_up_shard(3, 'b')")
        events = self.sql("SELECT count(*) FROM holdfast.outbox")
        prune = ("outbox", "prune", "--older-than", "70h", "--yes")
        self.expect(REFUSED, *prune, says=f"3 of the cluster's {SHARDS} shards")
        self.assertEqual(self.sql("SELECT count(*) FROM holdfast.outbox"), events)
        with tempfile.NamedTemporaryFile("w", suffix=".servers") as file:
            file.write(f"b {other}\n")
            file.flush()
            self.json(*prune, "--postgres-servers-file", file.name)
        self.assertGreater(int(self.sql("SELECT min(sequence) FROM holdfast.outbox")), 30)


if __name__ == "__main__":
    unittest.main(verbosity=2)
