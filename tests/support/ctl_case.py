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
import sys
import tempfile
import unittest

from demo_options import demo_options
from holdfastctl import OK, FAILURE, USAGE, UNREACHABLE, REFUSED, UNKNOWN, Holdfastctl, clean_environment  # noqa: F401
from private_pg import psql

CTL = os.path.abspath(sys.argv.pop(1)) if len(sys.argv) > 1 else "holdfastctl"
BUILD = os.path.dirname(os.path.dirname(os.path.dirname(CTL)))
# Nobody else may look into the sockets, but PostgreSQL's user must get through.
BASE = tempfile.mkdtemp(prefix="holdfast-ctl-")
os.chmod(BASE, 0o711)
ENVIRONMENT = clean_environment()
CLEANUP = contextlib.ExitStack()


def run(*arguments, environment=None, timeout=180, stdin=None):
    """Returns (exit status, standard output, standard error)."""
    done = Holdfastctl(CTL).ctl(*arguments, status=None, environment=environment, timeout=timeout, stdin=stdin)
    return done.returncode, done.stdout, done.stderr


class Demo(Holdfastctl):
    """A cluster of `demo up` in a directory of its own."""
    ctl_timeout_s = 180

    def __init__(self, name, *options):
        super().__init__(CTL)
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

    def ctl_environment(self):
        return {**super().ctl_environment(), **self.environment()}

    def run(self, *arguments, **more):
        return run(*arguments, environment=self.environment(), **more)

    json = Holdfastctl.ctl_json

    def sql(self, statement):
        return psql(self.info["postgres_url"], statement)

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
