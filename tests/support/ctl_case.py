"""What the tests of holdfastctl against a real cluster share: a cluster of `demo up`, and what is expected of a command.

Each script takes the path of holdfastctl, then unittest's arguments. One test:
ctl_audit.py build/tools/ctl/holdfastctl TheAudit.test_a_changed_status
"""
import contextlib
import glob
import os
import pathlib
import shutil
import signal
import sys
import tempfile
import unittest

import harness
import clusters.demo
from demo_options import demo_options
from holdfastctl import OK, Holdfastctl, clean_environment

CTL = os.path.abspath(sys.argv.pop(1)) if len(sys.argv) > 1 else "holdfastctl"
BUILD = os.path.dirname(os.path.dirname(os.path.dirname(CTL)))
# Nobody else may look into the sockets, but PostgreSQL's user must get through.
BASE = tempfile.mkdtemp(prefix="holdfast-ctl-")
os.chmod(BASE, 0o711)
ENVIRONMENT = clean_environment()
CLEANUP = contextlib.ExitStack()
OPEN = ("--currency", "EUR", "--opens", "now", "--closes", "+1h")  # options of a sale


class Cli(Holdfastctl):
    """holdfastctl with ENVIRONMENT, which a script may change."""
    ctl_timeout_s = 180

    def ctl_environment(self):
        return ENVIRONMENT


CLI = Cli(CTL)


class Demo(clusters.demo.Demo):
    """A cluster in BASE. Commands get only what an operator would set, not all variables of the demo."""

    def __init__(self, name, *options):
        super().__init__(CTL, os.path.join(BASE, name), *options)
        self.cli = CLI

    def environment(self):
        values = {"HOLDFAST_ENDPOINTS": self.info["endpoints"],
                  "HOLDFAST_CLUSTER_KEY_FILE": self.info["secrets"]["cluster_key_file"],
                  "HOLDFAST_TIMEOUT": "30s"}
        if self.info["postgres_url"]:
            values["HOLDFAST_POSTGRES_URL"] = self.info["postgres_url"]
        return values


CLUSTER = Demo("main")


def start(nodes, *options):
    CLUSTER.options = ("--nodes", str(nodes), *options, *CLEANUP.enter_context(demo_options(BASE)))
    CLUSTER.up()


def write(name, text, mode=0o644, encoding="utf-8"):
    """Returns the path of the new file in BASE."""
    path = pathlib.Path(BASE, name)
    path.write_text(text, encoding=encoding, newline="")
    path.chmod(mode)
    return str(path)


def stock(sku, units):
    CLUSTER.ctl("sku", "put", sku)
    CLUSTER.ctl("sku", "adjust", sku, units)


class Case(unittest.TestCase):
    def expect(self, status, *arguments, says="", stdin=None):
        """Returns standard output and standard error. One of them contains `says`."""
        done = CLUSTER.ctl(*arguments, status=status, stdin=stdin)
        self.assertIn(says, done.stdout + done.stderr, arguments)
        if status == OK:
            self.assertNotIn("refused", done.stderr)
        else:
            self.assertRegex(done.stderr, "(?m)^holdfastctl: ")
        return done.stdout, done.stderr


def main(set_up=lambda: None):
    """Calls set_up, runs the tests, and removes every cluster in BASE."""
    for number in (signal.SIGTERM, signal.SIGHUP):  # a test runner that gives up: clean up all the same
        signal.signal(number, lambda *_: sys.exit(1))
    try:
        set_up()
        unittest.main(argv=[sys.argv[0], *harness.unittest_arguments(sys.argv[1:])], verbosity=2)
    finally:
        for directory in glob.glob(os.path.join(BASE, "*/")):
            CLI.ctl("demo", "down", "--dir", directory, "--wipe", "--yes", status=None)
        CLEANUP.close()
        shutil.rmtree(BASE, ignore_errors=True)
