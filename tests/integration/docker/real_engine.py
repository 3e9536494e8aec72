#!/usr/bin/python3
"""Runs docs/operations/containers.md and the demo in Docker, in an emulated guest: real_engine.py BUILD [CASE...]

It needs the disks of tests/support/container/guest/disks.py. Each case boots a new guest; steps.py beside it has the steps.
A step takes minutes here, so those that do not depend on the engine are left to the stage `containers`.
"""
import itertools

import harness
from container.guest import disks
from container.guest.machine import Guest, booted


def run(guest: Guest, story: str, *steps: str) -> None:
    """Cuts the power before the step power_failure."""
    command = ["env", f"--chdir={disks.SOURCES}/tests/support", "python3", "-uBm", "container.guest.steps", story]
    before = list(itertools.takewhile(lambda step: step != "power_failure", steps))
    guest.do(*command, *before)
    if after := steps[len(before):]:
        guest.cut_power()
        guest.do(*command, *after)


def test_shop(guest: Guest) -> None:
    run(guest, "shop", "start", "confinement", "sale", "copy", "upgrade", "power_failure", "restore", "webhook", "sale",
        "lost_host", "webhook", "sale", "image")


def test_checkout(guest: Guest) -> None:
    run(guest, "checkout", "setup", "service", "payment")


def test_demo(guest: Guest) -> None:
    run(guest, "demo", "start", "addresses", "readme", "suggestions", "stop", "restart", "addresses")


if __name__ == "__main__":
    BUILD = harness.build()
    harness.run_tests(globals(), fixture=lambda _: booted(BUILD))
