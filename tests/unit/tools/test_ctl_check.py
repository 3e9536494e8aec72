#!/usr/bin/env python3
"""holdfastctl check on a host without a cluster: what it says of configurations, disk, ports and keys, and that it leaves
nothing behind.

Usage: test_ctl_check.py HOLDFASTCTL
"""
import json
import os
import socket
import subprocess
import sys
import tempfile
import unittest

sys.path.append(os.path.join(os.path.dirname(__file__), "../../../tools/local"))
from processes import free_port  # noqa: E402

CTL = os.path.abspath(sys.argv.pop(1))


class Check(unittest.TestCase):
    def setUp(self):
        holder = tempfile.TemporaryDirectory(prefix="holdfast-check-")
        self.addCleanup(holder.cleanup)
        self.folder = holder.name
        self.key = self.write("cluster.key", "ab" * 32 + "\n")
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(self.listener.close)
        self.taken = self.listener.getsockname()[1]
        self.free = [free_port() for _ in range(4)]

    def write(self, name, text):
        path = os.path.join(self.folder, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        os.chmod(path, 0o600)
        return path

    def node(self, *lines, raft=None, data=None):
        """A node's configuration, with another member at a port where nobody listens."""
        raft = raft or self.free[0]
        return self.write("node.ini", "\n".join([
            "[holdfastd]", "id = 1", f"data-dir = {data or os.path.join(self.folder, 'data')}",
            "cluster-id = 6f1c2b1e-7f2a-4f0e-9c55-0a4de2a1f001", f"cluster-key-file = {self.key}", "listen-http = off",
            f"member = 1=127.0.0.1:{raft}/127.0.0.1:{self.free[1]}, 2=127.0.0.1:{self.free[2]}/127.0.0.1:{self.free[3]}",
            *lines, ""]))

    def check(self, *files, status=0, **environment):
        """The verdicts as {subject: {verdict: all details and cures}}."""
        clean = {k: v for k, v in os.environ.items() if not k.startswith(("HOLDFAST_", "PG"))}
        words = [w for f in files for w in ("--config", f)]
        done = subprocess.run([CTL, "check", *words, "-o", "json"], capture_output=True, text=True, timeout=60,
                              env={**clean, "HOME": self.folder, **environment}, check=False)
        self.assertEqual(done.returncode, status, done)
        self.assertNotIn("\x1b", done.stdout + done.stderr)
        self.said = done.stderr
        found = {}
        for line in json.loads(done.stdout):
            self.assertEqual(line["cure"] is None, line["verdict"] == "ok", line)
            of = found.setdefault(line["subject"], {})
            of[line["verdict"]] = of.get(line["verdict"], "") + f"{line['detail']} TRY {line['cure']}\n"
        return found

    def test_before_the_first_start(self):
        # The environment of this shell is not that of the service.
        found = self.check(self.node(), HOLDFAST_DATA_DIR="/nowhere", HOLDFAST_ID="9")
        self.assertIn("holdfastd accepts", found["configuration"]["ok"])
        self.assertIn("synced write", " ".join(found["disk"].values()))
        self.assertEqual(found["ports"]["ok"].count("is free"), 2)
        self.assertIn("is private", found["key"]["ok"])
        self.assertIn(f"no node is running at 127.0.0.1:{self.free[2]}", found["cluster"]["warning"])
        self.assertEqual(sorted(os.listdir(self.folder)), ["cluster.key", "node.ini"])

    def test_configurations(self):
        node = self.node("orders-max = many")
        self.assertIn("many", self.check(node, status=1)["configuration"]["wrong"])
        odd = self.write("odd.ini", "[holdfastd]\nid\x1b[2J = 1\n")
        self.assertIn("odd.ini:2", self.check(odd, status=1)["configuration"]["wrong"])
        self.assertIn("cannot read", self.check("/nowhere.ini", status=1)["configuration"]["wrong"])
        with open(self.node(), encoding="utf-8") as file:
            plain = self.write("plain.ini", file.read().replace("[holdfastd]\n", ""))
        self.assertIn("holdfastd accepts", self.check(plain)["configuration"]["ok"])

    def test_ports(self):
        found = self.check(self.node(raft=self.taken), status=1)
        self.assertIn(f"(process {os.getpid()})", found["ports"]["wrong"])
        found = self.check(self.node("listen-raft = 192.0.2.1:7001"), status=1)
        self.assertIn("192.0.2.1:7001", found["ports"]["wrong"])

    def listen_as(self, name, *words, file="", host="127.0.0.1", port=0):
        """Starts a process of this name and these arguments, with a port and an open file. Returns its id and the port."""
        code = ("import socket, sys; open('/proc/self/comm', 'w').write(sys.argv[1]); "
                f"s = socket.create_server(('{host}', {port})); f = sys.argv[2] and open(sys.argv[2]); "
                "print(s.getsockname()[1], flush=True); sys.stdin.read()")
        process = subprocess.Popen([sys.executable, "-c", code, name, file, *words], stdin=subprocess.PIPE,
                                   stdout=subprocess.PIPE, text=True)
        self.addCleanup(process.wait)
        self.addCleanup(process.stdin.close)
        self.addCleanup(process.stdout.close)
        return process.pid, int(process.stdout.readline())

    def test_port_of_another_node(self):
        data = os.path.join(self.folder, "data")
        os.mkdir(data, 0o700)
        lock = self.write("data/lock", "")
        other, port = self.listen_as("holdfastd", file=self.write("lock", ""))
        found = self.check(self.node(raft=port), status=1)["ports"]
        self.assertIn(f"is in use by another holdfastd (process {other})", found["wrong"])
        self.assertNotIn("holdfastd is running", found["ok"])
        _, port = self.listen_as("holdfastd", file=lock)
        self.assertIn(f"holdfastd is running and listens on 127.0.0.1:{port}", self.check(self.node(raft=port))["ports"]["ok"])

    def test_port_of_another_gateway(self):
        path = os.path.join(self.folder, "gateway.ini")
        for words, own in ((("--config", path), True), ((f"--config={path}",), True), (("--config", self.key), False)):
            pid, port = self.listen_as("holdfast-gateway", *words)
            self.write("gateway.ini", f"[holdfast-gateway]\nlisten = 127.0.0.1:{port}\nlisten-admin = 127.0.0.1:{self.free[0]}\n"
                                      f"nodes = 127.0.0.1:{self.free[1]}\ncluster-key-file = {self.key}\n")
            found = self.check(path, status=0 if own else 1)["ports"]
            self.assertIn("holdfast-gateway is running" if own else f"another holdfast-gateway (process {pid})",
                          found["ok" if own else "wrong"])

    def test_one_port_at_two_addresses(self):
        """No other test connects from the second address, so a port that is free at the first one is free there too."""
        os.mkdir(os.path.join(self.folder, "data"), 0o700)
        gateway = os.path.join(self.folder, "gateway.ini")
        lock = self.write("data/lock", "")
        for name, words, file in (("holdfastd", (), lock), ("holdfast-gateway", ("--config", gateway), "")):
            _, port = self.listen_as(name)
            own, _ = self.listen_as(name, *words, file=file, host="127.200.0.2", port=port)
            self.write("gateway.ini", f"[holdfast-gateway]\nlisten = 127.200.0.2:{port}\n"
                                      f"listen-admin = 127.0.0.1:{self.free[0]}\n"
                                      f"nodes = 127.0.0.1:{self.free[1]}\ncluster-key-file = {self.key}\n")
            found = self.check(gateway if words else self.node(f"listen-raft = 127.200.0.2:{port}"))
            self.assertIn(f"{name} is running and listens on 127.200.0.2:{port}", found["ports"]["ok"])
        found = self.check(self.node(f"listen-raft = 127.200.0.2:{port}"), status=1)
        self.assertIn(f"(process {own})", found["ports"]["wrong"])
        self.assertIn("is in use by", self.check(self.node(f"listen-raft = 0.0.0.0:{port}"), status=1)["ports"]["wrong"])

    def test_own_file(self):
        text = f"[holdfastctl]\nendpoints = 127.0.0.1:{self.free[1]}\ncluster-key-file = {self.key}\n"
        found = self.check(self.write("ctl.ini", text))
        self.assertIn("holdfastctl accepts", found["configuration"]["ok"])
        self.assertIn("is private", found["key"]["ok"])
        self.assertIn(f"no node is running at 127.0.0.1:{self.free[1]}", found["cluster"]["warning"])
        wrong = self.check(self.write("ctl.ini", text + "colour = red\n"), status=1)["configuration"]["wrong"]
        self.assertRegex(wrong, "holdfastctl rejects .*ctl.ini:4")

    def test_counts(self):
        """The host may have warnings of its own, such as for its clock: one file has one more than the other."""
        alone = f"member = 1=127.0.0.1:{self.free[0]}/127.0.0.1:{self.free[1]}"
        with open(self.node(), encoding="utf-8") as file:
            rows = file.read().split("\n")
        single = self.write("single.ini", "\n".join(alone if row.startswith("member") else row for row in rows))
        for path in (single, self.node()):
            found = self.check(path)
            count = sum(v.get("warning", "").count("\n") for v in found.values())
            expected = f"holdfastctl: 0 wrong, {count} warning{'' if count == 1 else 's'}\n"
            self.assertEqual(self.said, expected if count > 0 else "")

    def test_disks(self):
        deep = os.path.join(self.folder, "not/there")
        self.assertIn(f"install -d -m 700 -o USER {deep}", self.check(self.node(data=deep), status=1)["disk"]["wrong"])
        self.assertIn("low-space", self.check(self.node("low-space = 900TiB"), status=1)["disk"]["wrong"])
        with tempfile.TemporaryDirectory(dir="/dev/shm") as memory:
            found = self.check(self.node(data=memory), status=1)
            self.assertIn("tmpfs", found["disk"]["wrong"])
            self.assertEqual(os.listdir(memory), [])

    def test_keys(self):
        other = self.write("other.key", "cd" * 32 + "\n")
        found = self.check(self.node(), status=1, HOLDFAST_CLUSTER_KEY_FILE=other, HOLDFAST_ENDPOINTS=f"127.0.0.1:{self.free[1]}")
        self.assertIn("a different cluster", found["key"]["wrong"])
        os.chmod(self.key, 0o644)
        self.assertIn("cluster.key", self.check(self.node(), status=1)["configuration"]["wrong"])


if __name__ == "__main__":
    unittest.main()
