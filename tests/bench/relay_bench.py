#!/usr/bin/env python3
"""How many events holdfast-relay delivers, and what an event costs it: to a webhook on loopback (nginx, which answers
204) and to NATS JetStream (nats-server, stream in memory), from an outbox that is full when it starts.

    tests/bench/relay_bench.py BUILD [--events 200000] [--in-flight 64] [webhook|nats …]

PostgreSQL, receiver and relay share the machine's cores. Prints a line for each sink: events/s from the first to the
last, and the processor time of the relay's process for each event.
"""
import argparse
import pathlib
import shutil
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import harness  # noqa: E402,F401  pylint: disable=wrong-import-position
from nats_server import NatsServer  # noqa: E402  pylint: disable=wrong-import-position
from processes import Process, free_port  # noqa: E402  pylint: disable=wrong-import-position
from relay_stage import SECRET, Database, Outbox  # noqa: E402  pylint: disable=wrong-import-position

NGINX = """daemon off; pid {dir}/pid; error_log stderr crit; worker_processes 1;
events {{ worker_connections 1024; }}
http {{ access_log off; client_body_temp_path {dir}; keepalive_requests 100000000;
  server {{ listen 127.0.0.1:{port}; location / {{ return 204; }} }} }}
"""


class Nginx:
    secret = SECRET

    def __init__(self):
        self.dir = tempfile.TemporaryDirectory(prefix="holdfast-nginx.")  # pylint: disable=consider-using-with
        port = free_port()
        config = pathlib.Path(self.dir.name, "nginx.conf")
        config.write_text(NGINX.format(dir=self.dir.name, port=port))
        self.url = f"http://127.0.0.1:{port}/"
        self.process = Process("nginx", [shutil.which("nginx") or "/usr/sbin/nginx", "-c", str(config)])

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.stop()
        self.dir.cleanup()


class Nats(NatsServer):
    secret = None

    def __init__(self):
        super().__init__()
        self.make_stream(storage="memory")


def measure(outbox, name, sink, options):
    outbox.add_sink(name, sink.url, secret=sink.secret, everything=True)
    outbox.emit(options.events, orders=options.events // 4)
    relay = outbox.relay("--in-flight", options.in_flight, "--log-level", "info")

    def delivered():
        return relay.metric("holdfast_outbox_deliveries_total", sink=name, result="delivered") or 0

    while not delivered():
        time.sleep(0.001)
    first, begun = delivered(), time.monotonic()
    while delivered() < options.events:
        assert relay.running(), relay.lines
        time.sleep(0.01)
    seconds = time.monotonic() - begun
    cpu = next(float(line.split()[1]) for line in relay.metrics_text().splitlines()
               if line.startswith("process_cpu_seconds_total "))
    print(f"{name:8} {(options.events - first) / seconds:9,.0f} events/s {cpu / options.events * 1e6:7.1f} us each",
          flush=True)
    outbox.close()


def main():
    sinks = {"webhook": Nginx, "nats": Nats}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build")
    parser.add_argument("sinks", nargs="*", metavar="SINK", help="webhook, nats; both unless named")
    parser.add_argument("--events", type=int, default=200000)
    parser.add_argument("--in-flight", type=int, default=64)
    options = parser.parse_args()
    database = Database(options.build)
    try:
        for name in options.sinks or sinks:
            with sinks[name]() as sink:
                measure(Outbox(database, name), name, sink, options)
    finally:
        database.close()


if __name__ == "__main__":
    main()
