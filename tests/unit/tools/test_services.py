#!/usr/bin/env python3
"""Services of this machine: which ones tools/setup keeps from starting, and that ours come back by themselves.

Usage: test_services.py ROOT
"""
import pathlib
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(sys.argv.pop(1))


def mask(folder: str, *packages: str) -> "list[str]":
    """Runs tools/setup's function on a root directory of its own; what is masked there then."""
    script = """set -euo pipefail
        root() { "$@"; }
        eval "$(sed -n '/^mask_new_servers() {/,/^}/p' "$1")"
        mask_new_servers "${@:2}" """
    subprocess.run(["bash", "-c", script, "bash", str(ROOT / "tools/setup"), folder, *packages], check=True, timeout=60)
    return sorted(p.name for p in pathlib.Path(folder, "etc/systemd/system").glob("*") if p.is_symlink())


class Services(unittest.TestCase):
    def test_new_servers_are_masked(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            self.assertEqual(mask(folder, "gcc", "nginx-light", "prometheus"), ["nginx.service", "prometheus.service"])

    def test_a_server_in_use_is_left_alone(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            units = pathlib.Path(folder, "lib/systemd/system")
            units.mkdir(parents=True)
            (units / "nginx.service").touch()  # the package nginx; nginx-light is missing
            self.assertEqual(mask(folder, "nginx-light", "haproxy"), ["haproxy.service"])

    def test_services_are_started_without_end(self) -> None:
        """After a power cut an address or a name may be missing for a while."""
        units = sorted((ROOT / "packaging/systemd").glob("*.service"))
        self.assertEqual(len(units), 6)
        for unit in units:
            lines = unit.read_text(encoding="utf-8").splitlines()
            self.assertIn("Restart=on-failure", lines, unit.name)
            self.assertIn("StartLimitIntervalSec=0", lines, unit.name)

    def test_gateways_that_share_a_port_may_do_the_same(self) -> None:
        alone, shared = ((ROOT / "packaging/systemd" / name).read_text(encoding="utf-8").partition("\nRestart=")[2]
                         for name in ("holdfast-gateway.service", "holdfast-gateway@.service"))
        self.assertIn("\nLogsDirectory=", alone)
        self.assertEqual(alone, shared)


unittest.main()
