"""A stage for tests of holdfast-relay: a private PostgreSQL with an outbox that is filled as the persister does it, and
receivers that take webhooks, or fail to, as they are told.

    database = Database(build); outbox = Outbox(database, "a_name")     # a database of its own for each test
    receiver = Receiver(); outbox.add_sink("points", receiver.url, secret)
    relay = outbox.relay(); outbox.emit(1000); receiver.wait_for(1000)

A receiver checks the signature and the headers of every event it gets, whatever it answers then.
"""
import base64
import collections
import contextlib
import json
import pathlib
import signal
import subprocess
import tempfile
import threading
import time

import harness
from clients.metrics import metrics
from clients.web import fetch
from clients.webhooks import Response, WebhookServer
from private_pg import PrivatePostgres
from processes import PATIENCE_S, Process, wait

SHARDS = 8
SECRET = "whsec_" + base64.b64encode(b"0123456789abcdef01234567").decode()
TYPES = ("order.placed", "order.paid", "order.refund_due", "order.cancelled")
KNOWN = {*TYPES, "order.expired"}  # a slow cluster may end an order before its buyer has paid


class Database:
    """The server, and a template with an empty outbox of SHARDS shards."""

    def __init__(self, build):
        self.build = pathlib.Path(build)
        self.server = PrivatePostgres().__enter__()
        url = self.server.migrated_database(build, "template")
        self.server.sql(f"""INSERT INTO holdfast.cluster (cluster_id, shards)
            VALUES ('6f1c2b1e-7f2a-8f0e-9c55-0a4de2a1f001', {SHARDS}); SELECT holdfast.create_shards(0, {SHARDS - 1})""",
                        url)

    @contextlib.contextmanager
    def outbox(self, name):
        """After a failure it prints what the relays logged last."""
        outbox = Outbox(self, name)
        try:
            yield outbox
            outbox.close()
        except Exception:
            for relay in outbox.relays:
                print(f"---- {relay.name}", *relay.lines[-15:], sep="\n")
            raise
        finally:
            for relay in outbox.relays:
                relay.stop(signal.SIGKILL)

    def close(self):
        self.server.__exit__()


class Outbox:
    """One test's database, and what works on it."""

    def __init__(self, database, name):
        self.build = database.build
        self.server = database.server
        self.url = self.server.database(name, "template")
        self.last = 0  # sequence
        self.relays = []

    def sql(self, statement):
        return self.server.sql(statement, self.url)

    def number(self, statement):
        return int(self.sql(statement))

    def add_sink(self, name, url, secret=SECRET, types="{*}", everything=False):
        secrets = "{}" if secret is None else f"{{{secret}}}"
        self.sql(f"SELECT holdfast.add_sink('{name}', '{url}', '{types}', '{secrets}', {everything})")

    def emit(self, count, orders=100):
        """As the persister: events and watermarks in one transaction. Event n is of order n modulo orders."""
        first, self.last = self.last + 1, self.last + count
        types = ", ".join(f"'{t}'" for t in TYPES)
        self.sql(f"""BEGIN; INSERT INTO holdfast.outbox
            SELECT holdfast.event_id(c.cluster_id, n), 'order', 'order-' || n % {orders},
                (ARRAY[{types}])[1 + n / {orders} % {len(TYPES)}],
                jsonb_build_object('order', 'order-' || n % {orders}, 'sequence', n), n % {orders} % {SHARDS}, n, n, now()
            FROM generate_series({first}, {self.last}) AS n, holdfast.cluster c;
            UPDATE holdfast.watermark SET sequence = {self.last}; COMMIT""")

    def relay(self, *options):
        argv = [self.build / "relay/holdfast-relay", "--postgres-url", self.url,
                "--listen", "127.0.0.1:0", "--log-level", "debug", *options]
        relay = Relay(f"relay {len(self.relays) + 1}", list(map(str, argv)))
        self.relays.append(relay)
        return relay

    def undelivered(self, sink, state=None):
        wanted = f" AND state = '{state}'" if state else ""
        return self.number(f"SELECT count(*) FROM holdfast.undelivered WHERE sink = '{sink}'{wanted}")

    def wait_until_noted(self, sink):
        wait(f"{sink} has everything", lambda: self.undelivered(sink) == 0 and self.number(
            f"SELECT count(*) FROM holdfast.delivered WHERE sink = '{sink}' AND sequence = {self.last}") == SHARDS)

    def close(self):
        for relay in self.relays:
            if relay.running():
                assert relay.stop() == 0, (relay.name, relay.lines[-20:])
            assert not relay.complaints(), relay.complaints()


class Relay(Process):
    def __init__(self, name, argv, environment=None):
        super().__init__(name, argv, environment=environment)
        self.port = int(self.wait_for(r"listening address=\S+ port=(\d+)")[1])

    def get(self, path):
        return fetch(f"http://127.0.0.1:{self.port}{path}", status=None)

    def metrics_text(self):
        return self.get("/metrics").body.decode()

    def metric(self, name, **labels):
        """The value, or None when there is no such sample."""
        return metrics(self).get(name + "{" + ",".join(f'{k}="{v}"' for k, v in labels.items()) + "}")


class Certificate:
    """Of localhost, signed by itself: the files of certificate and key."""

    def __enter__(self):
        self.dir = tempfile.TemporaryDirectory(prefix="holdfast-relay.")  # pylint: disable=consider-using-with
        files = [str(pathlib.Path(self.dir.name, name)) for name in ("cert.pem", "key.pem")]
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes",
                        "-days", "2", "-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost",
                        "-out", files[0], "-keyout", files[1]], check=True, capture_output=True)
        return files

    def __exit__(self, *_):
        self.dir.cleanup()


Seen = collections.namedtuple("Seen", "id type order sequence status")


class Receiver(WebhookServer):
    """behave(headers, event) → a Response, a status, HANG or CUT; called for each event."""

    def __init__(self, secrets=(SECRET,), behave=lambda headers, event: 204, port=0, tls=None):
        self.secrets, self.behave = secrets, behave
        self.lock = threading.Lock()
        self.seen = []
        self.faults = []
        self.under_way = collections.Counter()
        super().__init__(self.take, port=port, tls=tls)
        self.url += "/events"

    # ---- one event ----

    def check(self, request):
        headers, event = request.headers, json.loads(request.body)
        sequence, identifier = event["sequence"], headers["webhook-id"]
        age = time.time() - int(headers["webhook-timestamp"])
        assert request.signatures() == [request.signature_by(secret) for secret in self.secrets], request.signatures()
        assert -2 < age < PATIENCE_S, f"signed {age} s ago"
        assert identifier == headers["ce-id"] and int(identifier[-12:], 16) == sequence, identifier
        expected = {"ce-specversion": "1.0", "ce-source": "/holdfast", "ce-subject": event["order"],
                    "ce-partitionkey": event["order"], "ce-sequence": f"{sequence:019}",
                    "content-type": "application/json"}
        assert {k: headers[k] for k in expected} == expected, dict(headers)
        assert headers["ce-type"] == "holdfast." + event["type"] and event["type"] in KNOWN, (dict(headers), event)
        assert headers["ce-time"].endswith("Z"), dict(headers)
        return event

    def take(self, request):
        try:
            event = self.check(request)
        except (AssertionError, KeyError, ValueError, TypeError) as e:
            self.faults.append(repr(e))
            return 500
        order = event["order"]
        with self.lock:
            self.under_way[order] += 1
            if self.under_way[order] > 1:
                self.faults.append(f"two events of {order} at once")
        answer = self.behave(request.headers, event)
        with self.lock:
            self.under_way[order] -= 1  # who hangs is given up, and its event may come again
            self.seen.append(Seen(request.headers["webhook-id"], request.headers["ce-type"], order, event["sequence"],
                                  answer.status if isinstance(answer, Response) else answer))
        return answer

    # ---- what came ----

    def taken(self):
        """Sequences of the events that were answered with success, each where it was first."""
        with self.lock:
            return list(dict.fromkeys(s.sequence for s in self.seen if s.status in range(200, 300)))

    def wait_for(self, count):
        wait(f"{count} events at {self.url}, {len(self.taken())} came; {self.faults[:3]}",
                   lambda: len(self.taken()) >= count or self.faults)
        self.judge()

    def judge(self):
        """Nothing was wrong with any event, and the first time of each is in order, order by order."""
        assert not self.faults, self.faults[:3]
        known, last = set(), {}
        with self.lock:
            taken = [s for s in self.seen if s.status in range(200, 300)]
        for s in taken:
            if s.id not in known:
                assert s.sequence > last.get(s.order, 0), f"{s} after {last[s.order]}"
                known.add(s.id)
                last[s.order] = s.sequence


def run_relay_tests(script):
    """Runs the functions test_… of a script, each with an Outbox of its own."""
    with contextlib.closing(Database(harness.build())) as database:
        harness.run_tests(script, fixture=database.outbox)
