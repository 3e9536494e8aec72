"""What the tests of holdfastctl against a real cluster share: a cluster of `demo up`, and what is expected of a command.

Each script takes the path of holdfastctl, then unittest's arguments. One test:
ctl_audit.py build/tools/ctl/holdfastctl TheAudit.test_a_changed_status
"""
import contextlib
import glob
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

from demo_options import demo_options

CTL = os.path.abspath(sys.argv.pop(1)) if len(sys.argv) > 1 else "holdfastctl"
BUILD = os.path.dirname(os.path.dirname(os.path.dirname(CTL)))
OK, FAILURE, USAGE, UNREACHABLE, REFUSED, UNKNOWN = range(6)
# Nobody else may look into the sockets, but PostgreSQL's user must get through.
BASE = tempfile.mkdtemp(prefix="holdfast-ctl-")
os.chmod(BASE, 0o711)
ENVIRONMENT = {k: v for k, v in os.environ.items() if not k.startswith(("HOLDFAST_", "PG"))}
CLEANUP = contextlib.ExitStack()


def run(*arguments, environment=None, timeout=180, stdin=None):
    """Returns (exit status, standard output, standard error)."""
    done = subprocess.run([CTL, *map(str, arguments)], capture_output=True, text=True, timeout=timeout,
                          env={**ENVIRONMENT, **(environment or {})}, input=stdin or "")
    return done.returncode, done.stdout, done.stderr


class Demo:
    """A cluster of `demo up` in a directory of its own."""

    def __init__(self, name, *options):
        self.dir = os.path.join(BASE, name)
        self.options = options

    def up(self):
        status, out, err = run("demo", "up", "--dir", self.dir, *self.options, "-o", "json", "--wait", "120s")
        if status != OK:
            raise AssertionError(f"demo up: {status}\n{out}\n{err}")
        self.info = json.loads(out)
        return self

    def state(self):
        with open(os.path.join(self.dir, "demo.json")) as f:
            return json.load(f)

    def pid(self, name):
        return self.state()["processes"][name]["pid"]

    def environment(self):
        values = {"HOLDFAST_ENDPOINTS": self.info["endpoints"],
                  "HOLDFAST_CLUSTER_KEY_FILE": self.info["secrets"]["cluster_key_file"],
                  "HOLDFAST_TIMEOUT": "30s"}
        if self.info["postgres_url"]:
            values["HOLDFAST_POSTGRES_URL"] = self.info["postgres_url"]
        return values

    def run(self, *arguments, **more):
        return run(*arguments, environment=self.environment(), **more)

    def json(self, *arguments, status=OK, stdin=None):
        got, out, err = self.run(*arguments, "-o", "json", stdin=stdin)
        if got != status:
            raise AssertionError(f"{' '.join(map(str, arguments))}: {got} instead of {status}\n{out}\n{err}")
        return json.loads(out)

    def sql(self, statement):
        psql = (glob.glob("/usr/lib/postgresql/*/bin/psql") + ["psql"])[0]
        done = subprocess.run([psql, "-X", "-q", "-A", "-t", "-v", "ON_ERROR_STOP=1", "-d",
                               self.info["postgres_url"], "-c", statement],
                              capture_output=True, text=True, timeout=60, env=ENVIRONMENT)
        if done.returncode != 0:
            raise AssertionError(f"{statement}\n{done.stderr}")
        return done.stdout.strip()

    def leader(self):
        return [n["id"] for n in self.json("member", "list") if n["leader"]][0]

    def down(self):
        return run("demo", "down", "--dir", self.dir, "--wipe", "--yes")


CLUSTER = Demo("main")


def start(nodes, *options):
    try:
        CLUSTER.options = ("--nodes", str(nodes), *options, *CLEANUP.enter_context(demo_options(BASE)))
        CLUSTER.up()
    except BaseException:
        remove_all()
        raise


def remove_all():
    for directory in glob.glob(os.path.join(BASE, "*/")):
        run("demo", "down", "--dir", directory, "--wipe", "--yes")
    CLEANUP.close()
    shutil.rmtree(BASE, ignore_errors=True)


class Case(unittest.TestCase):
    def expect(self, status, *arguments, says=None, cluster=CLUSTER, stdin=None):
        got, out, err = cluster.run(*arguments, stdin=stdin)
        message = f"holdfastctl {' '.join(map(str, arguments))}: {got} instead of {status}\n{out}\n{err}"
        self.assertEqual(got, status, message)
        if says is not None:
            self.assertIn(says, out + err, message)
        if status == OK:
            self.assertNotIn("refused", err)
        else:
            self.assertTrue(err.startswith("holdfastctl: ") or "\nholdfastctl: " in err, message)
        return out, err


def main():
    for number in (signal.SIGTERM, signal.SIGHUP):  # a test runner that gives up: clean up all the same
        signal.signal(number, lambda *_: sys.exit(1))
    unittest.main(verbosity=2)
