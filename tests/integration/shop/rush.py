#!/usr/bin/env python3
"""Twenty thousand people want five hundred units through one gateway, then through two, and the leader is killed while they press
the button: everybody is served or refused rightly.

    rush.py BUILD
"""
import json
import subprocess

import harness  # noqa: F401
from demo_cluster import BUILD, bare_demo

RUSH = ["--people", "20000", "--units", "500", "--lead", "3s", "--within", "2s", "--patience", "4s", "--payment-timeout", "3s",
        "--ask-me", "--kill-leader", "--json"]


def play(gateways: int) -> None:
    with bare_demo("--gateways", gateways, "--no-postgres") as base:
        played = subprocess.run([BUILD + "/tools/bench/holdfast-bench", "rush", "--state", base + "/demo/demo.json", *RUSH],
                                stdout=subprocess.PIPE, text=True, timeout=240, check=False)
        found = json.loads(played.stdout or "{}")
        assert (played.returncode, found.get("wrong")) == (0, 0), played.returncode
        assert found["gateways"] == gateways and found["refused_by_gateways"] > 0, found
        assert found["all_gone_s"] > 0, found


def test_expired_units_are_not_gone() -> None:
    """There are as many orders as units, but half of them expire, most long before the last is placed."""
    slow = ["--people", "200", "--units", "200", "--lead", "1s", "--within", "20s", "--payment-timeout", "2s",
            "--lapse", "50", "--cancel", "0"]
    with bare_demo("--no-postgres") as base:
        report = subprocess.run([BUILD + "/tools/bench/holdfast-bench", "rush", "--state", base + "/demo/demo.json", *slow],
                                stdout=subprocess.PIPE, text=True, timeout=240, check=True).stdout
        assert "0 cancelled" in report and "all units were gone" not in report, report


if __name__ == "__main__":
    play(1)
    play(2)
    test_expired_units_are_not_gone()
