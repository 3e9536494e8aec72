#!/usr/bin/env python3
"""What helps administrators of a cluster that runs: questions that name it, `check`, `top`. One test: ctl_case.py tells how."""
import os
import re
import signal
import time

import harness  # noqa: F401
from clusters.signals import frozen
from ctl_case import BASE, CLI, CLUSTER, CTL, ENVIRONMENT, OPEN, Case, main, start, stock, write
from holdfastctl import FAILURE, OK
from terminal import Terminal
from timing import attempts, within


class Contexts(Case):
    def test_a_question_names_the_cluster(self):
        home = {"HOME": BASE}
        known = CLUSTER.environment()
        CLI.ctl("context", "add", "shop", "--endpoints", known["HOLDFAST_ENDPOINTS"], "--cluster-key-file",
                known["HOLDFAST_CLUSTER_KEY_FILE"], environment=home)
        terminal = Terminal([CTL, "--context", "shop", "node", "drain", "1"], {**ENVIRONMENT, **home})
        asked = terminal.wait_for("to continue: ")
        self.assertIn(f"target: context shop, cluster {CLUSTER.state()['cluster_id']}, at ", asked)
        terminal.type("no\n")
        status, said = terminal.finish()
        self.assertEqual(status, FAILURE)
        self.assertIn("not confirmed", said)


class Check(Case):
    def check(self, status, *more, **changed):
        """The verdicts of one subject each, on the host of node 1."""
        state = CLUSTER.state()
        values = {"id": 1, "data-dir": os.path.join(CLUSTER.dir, "node-1"), "cluster-id": state["cluster_id"],
                  "root-key-file": os.path.join(CLUSTER.dir, "secrets/root.key"), "listen-http": "off",
                  "member": ", ".join(f"{n['id']}=127.0.0.1:{n['raft_port']}/127.0.0.1:{n['node_port']}" for n in state["nodes"]),
                  "postgres-url": f'"{CLUSTER.info["postgres_url"]}"'}
        values.update({name.replace("_", "-"): value for name, value in changed.items()})
        path = write("checked.ini", "[holdfastd]\n" + "".join(f"{name} = {value}\n" for name, value in values.items()))
        verdicts = CLI.ctl_json("check", "--config", path, *more, status=status)
        return {subject: [(v["verdict"], v["detail"]) for v in verdicts if v["subject"] == subject]
                for subject in ("cluster", "ports", "postgresql")}

    def test_a_member(self):
        found = self.check(OK)
        self.assertEqual([v for v, _ in found["cluster"]], ["ok", "ok"])
        self.assertEqual([v for v, _ in found["ports"]], ["ok", "ok"])
        self.assertEqual([v for v, _ in found["postgresql"]], ["ok", "ok", "ok"])

    def test_another_cluster(self):
        found = self.check(FAILURE, cluster_id="6f1c2b1e-7f2a-4f0e-9c55-0a4de2a1f001")
        self.assertIn("belongs to cluster", found["cluster"][0][1])
        key = write("other.key", "ab" * 32, 0o600)
        self.assertIn("cannot be used", self.check(FAILURE, root_key_file=key)["cluster"][0][1])

    def test_databases(self):
        url = CLUSTER.info["postgres_url"]
        CLUSTER.sql("CREATE DATABASE empty")
        CLUSTER.sql("CREATE ROLE analyst LOGIN; GRANT USAGE ON SCHEMA holdfast TO analyst;"
                    " GRANT SELECT ON ALL TABLES IN SCHEMA holdfast TO analyst")
        found = self.check(OK, postgres_url=f'"{url.replace("dbname=holdfast", "dbname=empty")}"')
        self.assertIn("migrations are missing", found["postgresql"][-1][1])
        found = self.check(FAILURE, postgres_url=f'"{url} user=analyst"')
        self.assertIn("role analyst cannot write to these tables: ", found["postgresql"][-1][1])
        found = self.check(FAILURE, postgres_url='"host=127.0.0.1 port=1 dbname=gone"')
        self.assertEqual([v for v, _ in found["postgresql"]], ["wrong"])


class Top(Case):
    @classmethod
    def setUpClass(cls):
        stock("seat", 100)
        CLUSTER.ctl_json("sale", "put", "concert", "--offer", "seat=100", *OPEN)

    def open(self, *options, **size):
        return Terminal([CTL, "top", *options], CLUSTER.ctl_environment(), **size)

    def fits(self, seen, width, height):
        """Looks at the last whole picture."""
        lines = seen.split("\x1b[H")[-2].split("\x1b[J")[0].split("\r\n")
        plain = [re.sub(r"\x1b\[[0-9;]*[A-Za-z]|\r", "", line) for line in lines]
        self.assertLessEqual(len(lines), height)
        self.assertLessEqual(max(map(len, plain)), width)
        return plain

    def test_a_terminal(self):
        terminal = self.open()
        terminal.wait_for("concert")
        picture = self.fits(terminal.wait_for("concert") + terminal.wait_for("concert"), 80, 24)
        self.assertEqual(picture[0], "healthy")
        self.assertIn("leader", "".join(picture))
        for width, height in ((40, 8), (200, 60)):
            terminal.resize(width, height)
            end = time.monotonic() + 60
            while True:  # what is on its way is for the old size
                try:
                    self.fits(terminal.wait_for("healthy") + terminal.wait_for("healthy") + terminal.wait_for("healthy"),
                              width, height)
                    break
                except AssertionError:
                    if time.monotonic() > end:
                        raise
        terminal.type("q")
        status, said = terminal.finish()
        self.assertEqual(status, OK)
        self.assertIn("\x1b[?1049l", said)

    def test_ways_out(self):
        terminal = self.open()
        terminal.wait_for("healthy")
        terminal.type("\x03")
        self.assertEqual(terminal.finish()[0], OK)
        terminal = self.open()
        terminal.wait_for("healthy")
        terminal.process.terminate()
        status, said = terminal.finish()
        self.assertEqual(status, -signal.SIGTERM)
        self.assertIn("\x1b[?1049l", said)
        terminal = self.open()
        terminal.wait_for("healthy")
        with open(f"/proc/{terminal.process.pid}/task/{terminal.process.pid}/children", encoding="ascii") as file:
            asker = int(file.read())
        os.close(terminal.end)
        self.assertNotEqual(terminal.process.wait(60), OK)
        self.assertFalse(os.path.exists(f"/proc/{asker}"))

    def test_the_cluster_is_away(self):
        terminal = self.open()
        terminal.wait_for("concert")
        with frozen(*(CLUSTER.pid(f"node-{i}") for i in (1, 2, 3))):
            terminal.wait_for("no response for 5 s; last status: healthy")
            terminal.wait_for("concert")
        terminal.wait_for("\x1b[H\x1b[1;32mhealthy", 60)
        terminal.type("q")
        self.assertEqual(terminal.finish()[0], OK)

    def test_one_picture(self):
        out, _ = self.expect(OK, "top")
        self.assertIn("concert", out)
        self.assertNotIn("\x1b", out)
        status, said = self.open("--once").finish()
        self.assertEqual(status, OK)
        self.assertNotIn("\x1b[?1049h", said)
        self.assertIn("concert", said)
        for i in range(3):
            CLUSTER.ctl_json("order", "place", "concert", "--user", f"user-{i}", "--line", "seat")
        for attempt in attempts():
            with attempt, within(30, "top prints one record and ends"):
                record = CLUSTER.ctl_json("top")
        sale = record["sales"][0]
        self.assertEqual((sale["available"], sale["reserved"], sale["sold"]), (97, 3, 0))
        self.assertEqual((record["status"], record["sales_running"], len(record["members"])), ("healthy", 1, 3))
        self.assertTrue(all(isinstance(record[name], int) for name in (
            "orders_per_second", "refused_per_second", "commit_p99_us", "queue", "events_pending", "webhooks_pending")), record)


if __name__ == "__main__":
    main(lambda: start(3))
