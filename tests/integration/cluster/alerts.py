#!/usr/bin/env python3
"""Monitoring tells the truth: the alert rules that are installed, evaluated by a real Prometheus against real nodes
while what they are for happens; and what /readyz, holdfastctl status and endpoint health say meanwhile.

Usage: alerts.py BUILD [TEST]
"""
import json
import pathlib
import subprocess
import time
import unittest
import urllib.parse
import uuid

import harness
from clients.web import fetch
from cluster import Cluster
from holdfastctl import FAILURE
from private_pg import PrivatePostgres
from processes import PATIENCE_S, Process, free_port

RULES = harness.ROOT / "packaging/examples/prometheus/holdfast.rules.yml"
BUILD = harness.build()
SOON_S = 5  # within which health agrees with what is so


def get(address, path):
    return fetch(f"http://{address}{path}", status=None)


class Prometheus:
    """On loopback, one scrape a second. The expressions of the rules by name."""

    def __init__(self, cluster, nodes):
        self.address = f"127.0.0.1:{free_port()}"
        folder = pathlib.Path(cluster.path("prometheus"))
        folder.mkdir()
        jobs = [{"job_name": "holdfast-node", "static_configs": [{"targets": nodes}]},
                {"job_name": "holdfast-gateway",
                 "static_configs": [{"targets": [f"127.0.0.1:{cluster.stage.ports['admin']}"]}]}]
        config = {"global": {"scrape_interval": "1s", "scrape_timeout": "1s"}, "scrape_configs": jobs,
                  "rule_files": [str(RULES)]}
        (folder / "prometheus.yml").write_text(json.dumps(config))  # JSON is YAML
        self.process = Process("prometheus", [
            "prometheus", f"--config.file={folder}/prometheus.yml", f"--storage.tsdb.path={folder}/data",
            f"--web.listen-address={self.address}", "--log.level=warn"])
        cluster.wait("Prometheus answers", self.answers)
        groups = self.get("/api/v1/rules")["groups"]
        self.expressions = {r["name"]: r["query"] for g in groups for r in g["rules"]}

    def answers(self):
        try:
            return get(self.address, "/-/ready").status == 200
        except OSError:
            return False

    def get(self, path):
        return get(self.address, path).json["data"]

    def query(self, expression):
        return self.get("/api/v1/query?" + urllib.parse.urlencode({"query": expression}))["result"]

    def fires(self, alert):
        return self.query(self.expressions[alert])

    def firing(self):
        return {name for name in self.expressions if self.fires(name)}

    def stop(self):
        self.process.stop()


class Monitored(unittest.TestCase):
    def start(self, *options):
        self.http = [f"127.0.0.1:{free_port()}" for _ in range(3)]
        self.cluster = Cluster(BUILD, nodes=3, node_options=options)
        for node, address in zip(self.cluster.nodes, self.http):
            node.options += ["--listen-http", address]
        self.enterContext(self.cluster)
        self.prometheus = Prometheus(self.cluster, self.http)
        self.addCleanup(self.prometheus.stop)
        self.cluster.wait("figures of all", lambda: len(self.prometheus.query(
            'holdfast_has_leader{job="holdfast-node"} == 1')) == 3)

    def status(self):
        """holdfastctl status: (exit status, record)."""
        done = self.cluster.ctl("status", "-o", "json", "--timeout", "5s", status=None)
        return done.returncode, json.loads(done.stdout or "{}")

    def leader_is_ready(self):
        """Returns the details of /readyz."""
        return fetch(f"http://{self.http[self.cluster.leader().id - 1]}/readyz?verbose", status=200).body.decode()

    def soon(self, what, condition):
        begun = time.monotonic()
        self.cluster.wait(what, condition)
        took = time.monotonic() - begun
        if took > SOON_S:
            print(f"{what}: took {took:.1f} s", flush=True)

    def test_the_leader_is_gone(self):
        self.start()
        self.assertEqual(self.status()[0], 0)
        # Young, and on a busy machine: there may be no checkpoint yet, and everything is slow.
        expected = {"HoldfastNoCheckpoint", "HoldfastLoopStalls", "HoldfastDiskSlow"}
        self.assertEqual(self.prometheus.firing() - expected, {"HoldfastNoBackup"})
        self.cluster.start_backup(self.cluster.path("backup"))
        self.soon("the backup", lambda: not self.prometheus.fires("HoldfastNoBackup"))
        self.assertEqual(self.prometheus.firing() - expected, set())
        for address in self.http:
            self.assertEqual(get(address, "/readyz").status, 200)
        gateway = f"127.0.0.1:{self.cluster.stage.ports['admin']}"
        self.assertEqual(get(gateway, "/readyz").status, 200)
        leader = self.cluster.leader()
        for node in self.cluster.nodes:
            if node is not leader:
                node.kill()
        left = self.http[leader.id - 1]
        self.soon("the node knows", lambda: get(left, "/readyz").status == 503)
        self.assertIn("[-]leader failed", get(left, "/readyz?verbose").body.decode())
        self.assertRegex(get(left, "/metrics").body.decode(), r"(?m)^holdfast_has_leader 0$")
        self.soon("the gateway knows", lambda: get(gateway, "/readyz").status == 503)
        self.soon("the alert", lambda: self.prometheus.fires("HoldfastNoLeader"))
        self.soon("both are missed", lambda: len(self.prometheus.fires("HoldfastDown")) == 2)
        self.soon("the gateway's alert", lambda: self.prometheus.fires("HoldfastGatewayWithoutLeader"))
        code, record = self.status()
        self.assertEqual((code, record["leader_id"]), (1, 0))
        self.cluster.ctl("endpoint", "health", status=FAILURE)

    def test_postgres_is_away(self):
        with PrivatePostgres() as server:
            self.start("--postgres-url", server.migrated_database(BUILD))
            self.cluster.wait("all is well", lambda: self.status()[0] == 0)
            server.run("crash")
            self.cluster.shop("S", "A", 10)
            self.cluster.ctl("order", "place", "S", "--user", "u", "--line", "A=1")
            self.soon("status knows", lambda: self.status()[0] == 1)
            self.cluster.wait("the order's event grows old", lambda: self.status()[1]["persist_lag_ms"] > 2000)
            record = self.status()[1]
            self.assertEqual(record["postgres_state"], "not connected")
            self.assertGreater(record["events_pending"], 0)
            self.soon("the alert", lambda: self.prometheus.fires("HoldfastPostgresAway"))
            self.cluster.wait("the metric, too", lambda: self.prometheus.query("holdfast_persist_lag_seconds > 2"))
            # Orders go on, so the node stays in service, and says what is wrong.
            self.assertIn("[!]PostgreSQL is away", self.leader_is_ready())
            server.run("start")
            self.cluster.wait("all is well again", lambda: self.status()[0] == 0)

    def test_unpaid_orders_fill_the_backlog(self):
        server = self.enterContext(PrivatePostgres())
        self.start("--postgres-url", server.migrated_database(BUILD), "--shards", "1", "--events-max", "100")
        self.cluster.shop("S", "A", 100)
        for _ in range(85):
            self.cluster.wait("an order", lambda: self.cluster.stage.place("S", "u", str(uuid.uuid4()), "A").status == 201)
        self.soon("status knows", lambda: "unpaid orders reserve 85 of them; to raise" in str(self.status()[1]["warnings"]))
        self.soon("PostgreSQL has all events", lambda: self.prometheus.query(
            "max(holdfast_persist_lag_events) == 0 and min(holdfast_reservations_active) == 85"))
        self.soon("the alert", lambda: self.prometheus.fires("HoldfastBacklogFills"))

    def test_a_disk_is_nearly_full(self):
        self.start()
        node = next(n for n in self.cluster.nodes if n is not self.cluster.leader())
        node.stop()
        node.start("--low-space", str(1 << 50))  # more than any disk has: this one is nearly full
        self.cluster.wait_ready()
        self.soon("status knows", lambda: self.status()[0] == 1)
        self.assertIn(f"the disk of node {node.id} is nearly full", self.status()[1]["problems"])
        self.soon("the alert", lambda: self.prometheus.fires("HoldfastDiskLow"))
        self.assertIn("[!]disk is nearly full", get(self.http[node.id - 1], "/readyz?verbose").body.decode())

    def test_a_limit_fills(self):
        """A warning while there is room, a problem when there is none."""
        self.start("--users-max", "10")
        self.cluster.ctl("cluster", "database", "none", "--yes")  # or there is another warning
        self.cluster.shop("S", "A", 100)
        for n in range(8):
            self.cluster.ctl("order", "place", "S", "--user", f"u{n}", "--line", "A=1")
        self.soon("status warns", lambda: self.status()[1]["warnings"])
        code, record = self.status()
        self.assertEqual((code, record["status"], record["problems"]), (0, "healthy", []))
        self.assertIn("users-max is nearly reached: 8 of 10 users", record["warnings"][0])
        self.assertIn({"name": "users_max", "used": 8, "max": 10}, record["limits"])
        self.assertIn("[!]users-max is nearly reached: 8 of 10 users", self.leader_is_ready())
        self.soon("the alert", lambda: self.prometheus.fires("HoldfastLimitNear"))
        for n in range(8, 10):
            self.cluster.ctl("order", "place", "S", "--user", f"u{n}", "--line", "A=1")
        self.soon("status knows", lambda: self.status()[0] == 1)
        record = self.status()[1]
        self.assertEqual(record["status"], "degraded: a limit is reached, new orders are refused")
        self.assertIn("users-max is reached: 10 of 10 users", record["problems"][0])
        self.assertEqual(record["warnings"], [])
        self.soon("the page", lambda: self.prometheus.fires("HoldfastLimitReached"))


class Http(unittest.TestCase):
    def test_answers(self):
        address = f"127.0.0.1:{free_port()}"
        with Cluster(BUILD, nodes=1, gateway=False, node_options=["--listen-http", address]):
            url = f"http://{address}"
            page = fetch(url + "/metrics", status=200)
            self.assertEqual(page.headers["content-type"], "text/plain; version=0.0.4; charset=utf-8")
            check = subprocess.run(["promtool", "check", "metrics"], input=page.body.decode(), capture_output=True, text=True)
            self.assertNotIn("error", check.stderr + check.stdout)
            self.assertEqual(fetch(url + "/livez", status=200).body, b"ok\n")
            self.assertEqual(fetch(url + "/readyz", status=200).body, b"ok\n")
            self.assertIn(b"[+]leader ok\n", fetch(url + "/readyz?verbose").body)
            self.assertEqual(json.loads(fetch(url + "/version").body)["program"], "holdfastd")
            head = fetch(url + "/metrics", "HEAD", status=200)
            self.assertEqual(head.body, b"")
            self.assertGreater(int(head.headers["content-length"]), 1000)
            fetch(url + "/", status=404)
            self.assertEqual(fetch(url + "/metrics", "POST", status=405).headers["allow"], "GET, HEAD")

    def test_a_port_that_is_taken(self):
        """Ends a node that was told to use it."""
        address = f"127.0.0.1:{free_port()}"
        with Cluster(BUILD, nodes=1, gateway=False, node_options=["--listen-http", address]) as cluster:
            other = cluster.add_node()
            argv = other.argv("--listen-http", address)
            done = subprocess.run(argv, capture_output=True, text=True, timeout=PATIENCE_S)
            self.assertEqual(done.returncode, 1)
            self.assertIn("(--listen-http)", done.stderr)

    def test_the_default_port_is_taken(self):
        """Several nodes on one host start all the same: one of them has it, or none."""
        cluster = Cluster(BUILD, nodes=2, gateway=False)
        for node in cluster.nodes:
            del node.environment["HOLDFAST_LISTEN_HTTP"]
        with cluster:
            said = [line for node in cluster.nodes for line in node.process.lines if "/metrics is not served" in line]
            self.assertGreaterEqual(len(said), 1)


if __name__ == "__main__":
    harness.run_unittest()
