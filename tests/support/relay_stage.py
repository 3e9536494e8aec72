"""A stage for tests of holdfast-relay: a private PostgreSQL with an outbox that is filled as the persister does it, and
receivers that take webhooks, or fail to, as they are told.

    database = Database(build); outbox = Outbox(database, "a_name")     # a database of its own for each test
    receiver = Receiver(); outbox.add_sink("points", receiver.url, secret)
    relay = outbox.relay(); outbox.emit(1000); receiver.wait_for(1000)

A receiver checks the signature and the headers of every event it gets, whatever it answers then.
"""
import base64
import collections
import hashlib
import hmac
import http.server
import json
import pathlib
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import traceback

import harness
from private_pg import PrivatePostgres
from processes import PATIENCE_S, Process

SHARDS = 8
SECRET = "whsec_" + base64.b64encode(b"0123456789abcdef01234567").decode()
TYPES = ("order.placed", "order.paid", "order.refund_due", "order.cancelled")
KNOWN = {*TYPES, "order.expired"}  # a slow cluster may end an order before its buyer has paid


def eventually(what, check):
    end = time.monotonic() + PATIENCE_S
    while not check():
        assert time.monotonic() < end, f"never: {what}"
        time.sleep(0.01)


def sign(secret, identifier, timestamp, body):
    key = base64.b64decode(secret.removeprefix("whsec_"))
    mac = hmac.new(key, f"{identifier}.{timestamp}.".encode() + body, hashlib.sha256)
    return "v1," + base64.b64encode(mac.digest()).decode()


class Database:
    """The server, and a template with an empty outbox of SHARDS shards."""

    def __init__(self, build):
        self.build = pathlib.Path(build)
        self.server = PrivatePostgres().__enter__()
        url = self.server.database("template")
        subprocess.run([self.build / "tools/ctl/holdfastctl", "migrate", "up", "--postgres-url", url], check=True,
                       capture_output=True)
        self.server.sql(f"""INSERT INTO holdfast.cluster (cluster_id, shards)
            VALUES ('6f1c2b1e-7f2a-8f0e-9c55-0a4de2a1f001', {SHARDS}); SELECT holdfast.create_shards(0, {SHARDS - 1})""",
                        url)

    def close(self):
        self.server.__exit__()


class Outbox:
    """One test's database, and what works on it."""

    def __init__(self, database, name):
        self.build = database.build
        self.server = database.server
        self.server.sql(f"CREATE DATABASE {name} TEMPLATE template")
        self.url = self.server.url.replace("dbname=postgres", f"dbname={name}")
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
        eventually(f"{sink} has everything", lambda: self.undelivered(sink) == 0 and self.number(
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
        with socket.create_connection(("127.0.0.1", self.port), PATIENCE_S) as s:
            s.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
            answer = b"".join(iter(lambda: s.recv(65536), b"")).decode()
        head, _, body = answer.partition("\r\n\r\n")
        return int(head.split()[1]), body

    def metric(self, name, **labels):
        """The value, or None when there is no such sample."""
        wanted = name + "{" + ",".join(f'{k}="{v}"' for k, v in labels.items()) + "} "
        for line in self.get("/metrics")[1].splitlines():
            if line.startswith(wanted):
                return float(line[len(wanted):])
        return None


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
Answer = collections.namedtuple("Answer", "status headers body", defaults=({}, b""))
HANG = "hang"    # never answer
CUT = "cut"      # end the connection without an answer


class Receiver:
    """behave(headers, event) → an Answer, a status, HANG or CUT; called for each event."""

    def __init__(self, secrets=(SECRET,), behave=lambda headers, event: 204, port=0, tls=None):
        self.secrets, self.behave = secrets, behave
        self.lock = threading.Lock()
        self.seen = []
        self.faults = []
        self.under_way = collections.Counter()
        self.connections = set()
        self.ending = threading.Event()
        receiver = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def setup(self):
                super().setup()
                receiver.connections.add(self.connection)

            def do_POST(self):
                receiver.take(self)

            def log_message(self, *_):  # pylint: disable=arguments-differ
                pass

        class Server(http.server.ThreadingHTTPServer):
            request_queue_size = 128
            daemon_threads = True

            def handle_error(self, request, client_address):
                pass  # a relay that was killed

        self.server = Server(("127.0.0.1", port), Handler)
        self.port = self.server.server_address[1]
        self.url = f"http://127.0.0.1:{self.port}/events"
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*tls)
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True,
                                                     do_handshake_on_connect=False)  # but by who serves it
            self.url = f"https://localhost:{self.port}/events"
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    # ---- one event ----

    def check(self, headers, body):
        event = json.loads(body)
        sequence, identifier = event["sequence"], headers["webhook-id"]
        age = time.time() - int(headers["webhook-timestamp"])
        given = headers.get("webhook-signature", "").split()
        assert given == [sign(s, identifier, headers["webhook-timestamp"], body) for s in self.secrets], given
        assert -2 < age < PATIENCE_S, f"signed {age} s ago"
        assert identifier == headers["ce-id"] and int(identifier[-12:], 16) == sequence, identifier
        expected = {"ce-specversion": "1.0", "ce-source": "/holdfast", "ce-subject": event["order"],
                    "ce-partitionkey": event["order"], "ce-sequence": f"{sequence:019}",
                    "content-type": "application/json"}
        assert {k: headers[k] for k in expected} == expected, dict(headers)
        assert headers["ce-type"] == "holdfast." + event["type"] and event["type"] in KNOWN, (dict(headers), event)
        assert headers["ce-time"].endswith("Z"), dict(headers)
        return event

    def take(self, handler):
        body = handler.rfile.read(int(handler.headers["content-length"]))
        try:
            event = self.check(handler.headers, body)
        except (AssertionError, KeyError, ValueError, TypeError) as e:
            self.faults.append(repr(e))
            handler.send_error(500)
            return
        order = event["order"]
        with self.lock:
            self.under_way[order] += 1
            if self.under_way[order] > 1:
                self.faults.append(f"two events of {order} at once")
        answer = self.behave(handler.headers, event)
        if isinstance(answer, int):
            answer = Answer(answer)
        with self.lock:
            self.under_way[order] -= 1 # who hangs is given up, and its event may come again
            self.seen.append(Seen(handler.headers["webhook-id"], handler.headers["ce-type"], order, event["sequence"],
                                  answer if isinstance(answer, str) else answer.status))
        if isinstance(answer, str):
            if answer == HANG:
                self.ending.wait()
            handler.close_connection = True
            return
        handler.send_response(answer.status)
        for name, value in answer.headers.items():
            handler.send_header(name, value)
        handler.send_header("Content-Length", str(len(answer.body)))
        handler.end_headers()
        handler.wfile.write(answer.body)

    # ---- what came ----

    def taken(self):
        """Sequences of the events that were answered with success, each where it was first."""
        with self.lock:
            return list(dict.fromkeys(s.sequence for s in self.seen if s.status in range(200, 300)))

    def wait_for(self, count):
        eventually(f"{count} events at {self.url}, {len(self.taken())} came; {self.faults[:3]}",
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

    def close(self):
        """As if killed: whoever is connected is cut off."""
        self.ending.set()
        self.server.shutdown()
        self.server.server_close()
        for connection in list(self.connections):
            try:
                connection.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass  # it ended by itself


def run_tests(script, names, arguments):
    """The functions test_… among the names, or those that are asked for: BUILD [NAME …]. Returns the exit status."""
    build, *wanted = arguments
    tests = {n: f for n, f in names.items() if n.startswith("test_") and (not wanted or n in wanted)}
    assert len(tests) >= max(len(wanted), 1), f"no such test: {wanted}"
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # so that everything is ended
    database = Database(build)
    try:
        failed = [name for name, test in tests.items() if not run_test(Outbox(database, name), name, test)]
    finally:
        database.close()
    if failed:
        print(f"again: {pathlib.Path(script).relative_to(harness.ROOT)} {build} {' '.join(failed)}")
    return 1 if failed else 0


def run_test(outbox, name, test):
    begun = time.monotonic()
    good = False
    try:
        test(outbox)
        outbox.close()
        good = True
    except Exception:  # pylint: disable=broad-exception-caught
        traceback.print_exc()
        for relay in outbox.relays:
            print(f"---- {relay.name}", *relay.lines[-15:], sep="\n", file=sys.stderr)
    finally:
        for relay in outbox.relays:
            relay.stop(signal.SIGKILL)
    print(f"{'ok' if good else 'FAILED':6} {name} {time.monotonic() - begun:.1f} s", flush=True)
    return good
