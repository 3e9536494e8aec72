#!/usr/bin/env python3
"""Processes of a demo are found again by id and start time, and only exactly those are ended."""
import os
import pathlib
import sys
import tempfile
import time
import unittest

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[3] / "tools" / name) for name in ("chaos", "local")]
import demo as demos  # noqa: E402

SLEEPER = ["/bin/sleep", "600"]


class Processes(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory(prefix="holdfast-demo-")
        self.addCleanup(folder.cleanup)
        os.mkdir(folder.name + "/log")
        self.demo = demos.Demo({"options": {"dir": folder.name}, "typed": []})
        self.demo.state["processes"] = {}

    def test_a_daemon_lives_and_ends(self) -> None:
        self.demo.start("shop", SLEEPER)
        self.assertTrue(self.demo.is_up("shop"))
        pid = self.demo.child("shop").pid
        self.demo.start("shop", SLEEPER)  # it runs already
        self.assertEqual(self.demo.child("shop").pid, pid)
        self.assertEqual(self.demo.stop(["shop"]), 1)
        self.assertFalse(self.demo.is_up("shop"))
        self.assertEqual(self.demo.stop(["shop"]), 0)

    def test_a_stubborn_one_is_killed(self) -> None:
        self.demo.start("shop", ["/bin/sh", "-c", "trap '' TERM; echo ready; while :; do sleep 1; done"])
        while not os.path.getsize(self.demo.log("shop")):
            time.sleep(0.01)
        demos.GRACE_S, before = 0.2, demos.GRACE_S
        self.addCleanup(setattr, demos, "GRACE_S", before)
        self.assertEqual(self.demo.stop(["shop"]), 1)
        self.assertFalse(self.demo.is_up("shop"))

    def test_another_process_with_the_same_id_is_left_alone(self) -> None:
        self.demo.start("shop", SLEEPER)
        row = self.demo.state["processes"]["shop"]
        self.demo.state["processes"]["gateway"] = {**row, "start": row["start"] + 1}
        self.assertFalse(self.demo.is_up("gateway"))
        self.assertEqual(self.demo.stop(["gateway"]), 0)
        self.assertTrue(self.demo.is_up("shop"))
        self.assertEqual(self.demo.stop(["shop"]), 1)

    def test_what_cannot_be_recorded_never_begins(self) -> None:
        witness = self.demo.path("began")

        def full() -> None:
            raise OSError("no space left")
        self.demo.save = full  # type: ignore[method-assign]
        with self.assertRaises(OSError):
            self.demo.start("shop", ["/bin/touch", witness])
        while self.demo.is_up("shop"):
            time.sleep(0.01)
        self.assertFalse(os.path.exists(witness))

    def test_a_missing_program_has_ended(self) -> None:
        self.demo.start("shop", ["/nonexistent/program"])
        self.demo.deadline = time.monotonic() + 60
        with self.assertRaisesRegex(demos.Failed, "shop has exited"):
            while True:
                self.demo.pause("shop", "did not start listening")


if __name__ == "__main__":
    unittest.main(verbosity=2, warnings="ignore")  # of processes that are meant to outlive this one
