#!/usr/bin/env python3
"""Contexts of holdfastctl, without a cluster: what they hold and refuse, which one counts, two shells at once.

Usage: test_ctl_context.py HOLDFASTCTL
"""
import concurrent.futures
import json
import os
import sys
import tempfile
import unittest

sys.path.append(os.path.join(os.path.dirname(__file__), "../../../tools/local"))
from holdfastctl import FAILURE, OK, REFUSED, UNREACHABLE, USAGE, Holdfastctl  # noqa: E402

CTL = os.path.abspath(sys.argv.pop(1))
os.environ.pop("XDG_CONFIG_HOME", None)


class Contexts(unittest.TestCase):
    def setUp(self):
        holder = tempfile.TemporaryDirectory(prefix="holdfast-context-")
        self.addCleanup(holder.cleanup)
        self.home = holder.name
        self.key = self.write("cluster.key", "ab" * 32 + "\n")
        self.files = os.path.join(self.home, ".config/holdfast")

    def write(self, name, text):
        path = os.path.join(self.home, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        os.chmod(path, 0o600)
        return path

    def ctl(self, *arguments, status=OK, says="", **environment):
        done = Holdfastctl(CTL, HOME=self.home).ctl(*arguments, status=status, says=says, environment=environment, cwd=self.home)
        self.said = done.stderr
        self.assertNotIn("\x1b", done.stdout + done.stderr)
        return done.stdout

    def add(self, name, port, *more, **how):
        return self.ctl("context", "add", name, "--endpoints", f"127.0.0.1:{port}", "--cluster-key-file",
                        "cluster.key", *more, **how)

    def asked(self, *arguments, **environment):
        """The port at which a command looks for the cluster. No port below 10 is a node's."""
        self.ctl(*arguments, "status", "--timeout", "100ms", status=UNREACHABLE, **environment)
        return int(self.said.split("none of the nodes at 127.0.0.1:")[1].split()[0])

    def test_which_counts(self):
        self.add("a", 1)
        self.add("b", 2)
        key = {"HOLDFAST_CLUSTER_KEY_FILE": self.key}
        self.ctl("context", "use", "a")
        self.assertEqual(self.asked(), 1)
        self.assertEqual(self.asked(HOLDFAST_CONTEXT="b"), 2)
        self.assertEqual(self.asked(HOLDFAST_CONTEXT="b", HOLDFAST_ENDPOINTS="127.0.0.1:3"), 3)
        self.assertEqual(self.asked("--context", "b", HOLDFAST_CONTEXT="a", HOLDFAST_ENDPOINTS="127.0.0.1:3", **key), 2)
        self.assertEqual(self.asked("--context", "b", "--endpoints", "127.0.0.1:4"), 4)
        self.ctl("context", "use", "--none", says="no context is in use")
        self.assertEqual(self.asked(HOLDFAST_ENDPOINTS="127.0.0.1:5", **key), 5)

    def test_current_is_what_commands_use(self):
        self.add("a", 1)
        self.add("b", 2)

        def current(**environment):
            return [c["name"] for c in json.loads(self.ctl("context", "list", "-o", "json", **environment)) if c["current"]]

        self.assertEqual((current(HOLDFAST_ENDPOINTS="127.0.0.1:3"), self.said), ([], ""))  # there is nothing to win over
        self.ctl("context", "use", "a")
        self.assertEqual((current(), self.said), (["a"], ""))
        self.assertEqual((current(HOLDFAST_CONTEXT="b"), self.said), (["b"], ""))
        self.assertEqual((current(HOLDFAST_ENDPOINTS="127.0.0.1:1"), self.said), (["a"], ""))  # says the same
        for name, value in (("ENDPOINTS", "127.0.0.1:3"), ("CLUSTER_KEY_FILE", "other"), ("POSTGRES_URL", "postgresql://db/x")):
            name = f"HOLDFAST_{name}"
            self.assertEqual(current(**{name: value}), [])
            self.assertEqual(self.said,
                             f"holdfastctl: warning: {name} is set in this shell and overrides the context\ntry: unset {name}\n")
            used = json.loads(self.ctl("context", "use", "a", "-o", "json", says=f"{name} is set", **{name: value}))
            self.assertFalse((used[0] if isinstance(used, list) else used)["current"])
        self.ctl("context", "use", "a", says="HOLDFAST_CONTEXT is set", HOLDFAST_CONTEXT="b")

    def test_key_from_the_environment(self):
        words = ("context", "add", "a", "--endpoints", "127.0.0.1:1")
        self.ctl(*words, HOLDFAST_CLUSTER_KEY_FILE="cluster.key")
        self.assertEqual(json.loads(self.ctl("context", "list", "-o", "json"))[0]["cluster_key_file"], self.key)
        self.ctl(*words, "--force", status=USAGE, says="credential", HOLDFAST_CLUSTER_KEY_FILE="gone")
        self.ctl("context", "add", "b", status=USAGE, says="needs --endpoints", HOLDFAST_CLUSTER_KEY_FILE="cluster.key")
        usage = self.ctl("context", "add", "--help")
        self.assertEqual([usage.count(f"\n  {option} ") for option in ("--endpoints", "--cluster-key-file")], [1, 1])

    def test_a_whole_cluster(self):
        """A context without a database has none: not that of the cluster which the shell is for."""
        self.add("a", 1)
        other = {"HOLDFAST_POSTGRES_URL": "postgresql://u@127.0.0.1:6/other?connect_timeout=1"}
        self.ctl("--context", "a", "migrate", "status", status=USAGE, says="no database specified", **other)
        self.ctl("migrate", "status", status=UNREACHABLE, says="127.0.0.1", **other)
        self.write("url", "postgresql://u:secret@127.0.0.1:7/mine?connect_timeout=1\n")
        self.add("b", 1, "--postgres-url-file", "url")
        self.ctl("--context", "b", "migrate", "status", status=UNREACHABLE, says="port 7", **other)
        os.remove(os.path.join(self.home, "url"))
        self.ctl("--context", "b", "migrate", "status", status=USAGE, says="No such file", **other)
        self.ctl("--context", "b", "status", "--timeout", "100ms", status=UNREACHABLE)

    def test_files(self):
        self.add("shop", 1)
        path = os.path.join(self.files, "contexts/shop.ini")
        self.assertEqual(os.stat(path).st_mode & 0o777, 0o600)
        with open(path, encoding="utf-8") as file:
            text = file.read()
        self.assertIn(f'cluster-key-file = "{self.key}"', text)
        self.assertNotIn("abab", text)
        self.assertEqual(json.loads(self.ctl("context", "list", "-o", "json"))[0]["cluster_key_file"], self.key)
        for words in (["status", "--context", ""], ["context", "use", ""]):
            self.assertIn("shop\t", self.ctl(*words, HOLDFAST_COMPLETE="1"))
        self.add("shop", 2, status=REFUSED, says="--force")
        self.add("shop", 2, "--force")
        elsewhere = os.path.join(self.home, "other")
        self.ctl("context", "list", says="there are no contexts", XDG_CONFIG_HOME=elsewhere)
        self.ctl("context", "remove", "shop")
        self.ctl("context", "remove", "shop", status=REFUSED, says="context list")

    def test_refused(self):
        self.add("x", 1, "--postgres-url", "postgresql://u:secret@db/shop", status=USAGE, says="--postgres-url-file")
        self.add("x", 1, "--postgres-url", "postgresql://db/shop", "--postgres-url-file", "url", status=USAGE,
                 says="cannot be used together")
        self.add(".x", 1, status=USAGE)
        self.add("../x", 1, status=USAGE)
        self.ctl("context", "add", "x", "--endpoints", "127.0.0.1:1", status=USAGE, says="--cluster-key-file")
        self.ctl("context", "add", "x", "--endpoints", "nonsense", "--cluster-key-file", self.key, status=USAGE, says="nonsense")
        self.ctl("context", "add", "x", "--endpoints", "127.0.0.1:1", "--cluster-key-file", "gone",
                 status=USAGE, says="credential")
        self.assertFalse(os.path.exists(os.path.join(self.files, "contexts/x.ini")))
        self.ctl("context", "use", "x", status=REFUSED, says="context list")
        self.ctl("context", "use", status=USAGE, says="--none")
        self.ctl("--context", "x", "status", status=USAGE, says="holdfastctl context add x")
        self.ctl("status", status=USAGE, says="is not a valid context name", HOLDFAST_CONTEXT="../x")

    def test_broken_by_hand(self):
        self.add("good", 1)
        self.add("bad", 1)
        self.ctl("context", "use", "bad")
        bad = self.write(".config/holdfast/contexts/bad.ini", "[holdfastctl]\nendpoint\x1b[2J = 127.0.0.1:1\n")
        self.ctl("status", status=USAGE, says=f"{bad}:2: ")
        self.assertIn("good", self.ctl("context", "list", "-o", "plain", status=FAILURE, says=f"{bad}:2: "))
        self.write(".config/holdfast/contexts/bad.ini", "[holdfastctl]\nendpoints = 127.0.0.1:1\n")
        self.ctl("status", status=USAGE, says="'cluster-key-file = …'")
        self.ctl("context", "remove", "bad", says="no context is in use")
        self.assertNotIn("bad", self.ctl("context", "list"))
        current = self.write(".config/holdfast/current-context", "no/name\n")
        self.ctl("status", status=USAGE, says=f"{current}:1: ")
        self.write(".config/holdfast/current-context", "gone\n")
        self.ctl("status", status=USAGE, says="there is no context 'gone'")
        self.ctl("context", "list", status=FAILURE, says="other commands will fail")
        self.ctl("status", "--help")

    def test_two_shells(self):
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda i: self.add(f"c{i}", i + 1), range(40)))
            self.assertEqual(len(json.loads(self.ctl("context", "list", "-o", "json"))), 40)
            list(pool.map(lambda i: self.ctl("context", "use", f"c{i}"), range(40)))
        self.assertEqual([c["current"] for c in json.loads(self.ctl("context", "list", "-o", "json"))].count(True), 1)
        self.assertEqual(sorted(os.listdir(self.files)), ["contexts", "current-context"])


if __name__ == "__main__":
    unittest.main()
