#!/usr/bin/env python3
"""A node and `holdfastctl check` warn of limits that the machine cannot hold, with the same numbers.

Usage: small_machine.py BUILD [NAME …]
"""
import contextlib
import pathlib
import re
import subprocess
import tempfile

import harness
from holdfastctl import Holdfastctl, clean_environment
from processes import free_port, wait_until

BUILD = harness.build()
SMALL = {f"{name}-max": 1000 for name in ("skus", "sales", "users", "eligibilities", "orders", "idempotency", "leases", "events")}
SMALL_LOG = {"checkpoint-size": "1MiB", "checkpoint-entries": 1000, "low-space": "1MiB"}
# No test machine has this much. The limits add to it, so the number shows which limits were counted.
HUGE_LOG = {"checkpoint-size": "1TiB", "low-space": "900TiB"}
NEED = re.compile(r"the (\S+) limits need (\d+) MiB of (memory|disk) .* has \d+ MiB: give the node .*")


class Host:
    def __init__(self, folder):
        self.folder = pathlib.Path(folder)
        self.config, self.log, key = self.folder / "node.ini", self.folder / "log", self.folder / "root.key"
        key.touch(0o600)
        key.write_text("ab" * 32)
        self.common = {"id": 1, "data-dir": self.folder / "data", "cluster-id": "6f1c2b1e-7f2a-4f0e-9c55-0a4de2a1f001",
                       "root-key-file": key, "listen-http": "off", "segment-size": "1MiB",
                       "member": f"1=127.0.0.1:{free_port()}/127.0.0.1:{free_port()}"}

    def configure(self, values):
        self.config.write_text("[holdfastd]\n" + "".join(f"{k} = {v}\n" for k, v in {**self.common, **values}.items()))

    @contextlib.contextmanager
    def node(self, *flags):
        with self.log.open("w") as log:
            process = subprocess.Popen([BUILD / "server/holdfastd", "--config", self.config, *flags], stderr=log,
                                       env=clean_environment())
        try:
            yield
        finally:
            process.kill()
            process.wait()

    def until(self, condition):
        assert wait_until(condition, every_s=0.05), self.log.read_text()

    def logged(self):
        return [found[0] for found in NEED.finditer(self.log.read_text())]

    def check(self):
        """The verdicts on the limits."""
        cli = Holdfastctl(BUILD / "tools/ctl/holdfastctl", HOME=str(self.folder))
        verdicts = cli.ctl_json("check", "--config", self.config, status=None)
        found = [v for v in verdicts if "limits need" in v["detail"]]
        assert [v["subject"] for v in found] == ["disk", "memory"], verdicts
        return found[::-1]

    def warnings(self):
        return [f"{v['detail']}: {v['cure']}" for v in self.check() if v["verdict"] == "warning"]

    def await_cluster(self):
        self.until(lambda: "cluster's" in self.check()[0]["detail"])


def needs(lines):
    return [int(NEED.match(line)[2]) for line in lines]


def test_limits_that_fit():
    with tempfile.TemporaryDirectory() as folder:
        host = Host(folder)
        host.configure(SMALL | SMALL_LOG)
        with host.node("--new-cluster"):
            host.await_cluster()
            assert [v["verdict"] for v in host.check()] == ["ok", "ok"]
            assert host.logged() == []


def test_limits_that_do_not_fit():
    with tempfile.TemporaryDirectory() as folder:
        host = Host(folder)
        host.configure(SMALL | HUGE_LOG)
        configured = host.warnings()
        assert len(configured) == 2 and all("before the cluster is created" in line for line in configured), configured
        with host.node():  # it waits for `cluster init`, so the limits can still be lowered
            host.until(lambda: host.logged() == configured)
        with host.node("--new-cluster"):
            host.await_cluster()
            assert host.logged() == configured

        host.configure(HUGE_LOG)  # the larger defaults do not apply to an existing cluster
        with host.node():
            host.until(lambda: len(host.logged()) == 2)
            assert host.logged() == host.warnings() and needs(host.logged()) == needs(configured), host.logged()
            assert all("cannot be lowered" in line for line in host.logged())

        host.configure(HUGE_LOG | {"users-max": 1000000})  # this one is about to be raised
        with host.node():
            host.until(lambda: len(host.logged()) == 2)
            assert host.logged() == host.warnings() and needs(host.logged())[0] > needs(configured)[0], host.logged()


if __name__ == "__main__":
    harness.run_tests(globals())
