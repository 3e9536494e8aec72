#!/usr/bin/env python3
"""When the conductor injects and heals the faults of a schedule, on a clock that the test moves.

Usage: test_schedule.py [unittest arguments]
"""
import pathlib
import sys
import types
import unittest
from unittest import mock

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.dont_write_bytecode = True
sys.path[:0] = [str(ROOT / "tools" / name) for name in ("chaos", "local")]

from conductor import Conductor  # noqa: E402

ACTION_S = 15


def times_of(kind):
    """Runs `at 4s inject KIND for 8s` in 28 s. Returns when the injection and the healing begin, and when the workload ends."""
    times = []
    clock = types.SimpleNamespace(now_s=0)

    def act(_event):
        times.append(clock.now_s)
        clock.now_s += ACTION_S

    def wait_until(at_s):
        clock.now_s = max(clock.now_s, at_s)

    Conductor.hurt(mock.Mock(schedule=[types.SimpleNamespace(kind=kind, at_s=4, for_s=8)], plan=types.SimpleNamespace(time_s=28),
                             interrupted=False, inject=act, heal=act, wait_until=wait_until, elapsed=lambda: clock.now_s))
    return [*times, clock.now_s]


class Schedule(unittest.TestCase):
    def test_slow_copy_takes_no_time_from_the_workload(self):
        for kind in ("rollback", "pg-rollback"):
            self.assertEqual(times_of(kind), [4, 12 + ACTION_S, 28 + 2 * ACTION_S], kind)

    def test_other_faults_keep_their_times(self):
        self.assertEqual(times_of("kill"), [4, 4 + ACTION_S, 4 + 2 * ACTION_S])


if __name__ == "__main__":
    unittest.main()
