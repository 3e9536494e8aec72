#!/usr/bin/env python3
"""What runs side by side: the processes, their ports, and what the machine kept them waiting for.

Usage: test_side_by_side.py [unittest arguments]
"""
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import threading
import time
import types
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.dont_write_bytecode = True
sys.path[:0] = [str(ROOT / "tools" / name) for name in ("chaos", "local")]

import side_by_side  # noqa: E402
import waits  # noqa: E402
from conductor import Conductor  # noqa: E402
from progress import Progress  # noqa: E402
from stand import Interrupted, Part  # noqa: E402


class SideBySide(unittest.TestCase):
    def test_each_has_its_result_and_no_more_run_than_asked(self):
        running = []

        def tasks():
            for n in range(7):
                running.append(n)
                yield n
        for n, result in side_by_side.run(tasks(), 3, lambda n: (n * n, os.getpid())):
            self.assertLessEqual(len(running), 3)
            running.remove(n)
            self.assertEqual(result[0], n * n)
            self.assertNotEqual(result[1], os.getpid())

    def test_one_that_dies_says_nothing_and_the_others_go_on(self):
        def work(n):
            if n == 1:
                os.kill(os.getpid(), signal.SIGKILL)
            return n
        self.assertEqual(dict(side_by_side.run(range(4), 2, work)), {0: 0, 1: None, 2: 2, 3: 3})

    def test_a_signal_reaches_each_once_and_what_they_say_still_comes(self):
        here, there = os.pipe()

        def work(n):
            told, left = 0, 600
            while left:
                try:
                    os.write(there, b"." if left == 600 else b"")
                    while left:
                        left -= 1
                        time.sleep(0.05)
                except Interrupted:
                    told, left = told + 1, 20
            return told

        def end_when_both_are_at_work():
            for _ in range(2):
                os.read(here, 1)
            os.kill(os.getpid(), signal.SIGTERM)
        threading.Thread(target=end_when_both_are_at_work).start()
        found = []
        with self.assertRaises(Interrupted):
            for pair in side_by_side.run(range(9), 2, work):
                found.append(pair)
        self.assertEqual(sorted(found), [(0, 1), (1, 1)])
        os.close(here)
        os.close(there)


class Ports(unittest.TestCase):
    def test_no_two_processes_get_one(self):
        """While they last; and whoever it is for can listen there."""
        text = "import sys, processes; print(*[processes.free_port() for _ in range(400)], flush=True); sys.stdin.read()"
        children = [subprocess.Popen([sys.executable, "-c", text], cwd=ROOT / "tools/local", text=True,
                                     stdin=subprocess.PIPE, stdout=subprocess.PIPE) for _ in range(3)]
        try:
            ports = [int(word) for c in children for word in c.stdout.readline().split()]
            self.assertEqual((len(ports), len(set(ports))), (1200, 1200))
            listener = subprocess.run([sys.executable, "-c", "import socket, sys; socket.create_server(('127.0.0.1', int(sys.argv[1])))",
                                       str(ports[0])], capture_output=True, text=True, check=False)
            self.assertEqual(listener.returncode, 0, listener.stderr)
        finally:
            for c in children:
                c.communicate("")


class Lives(unittest.TestCase):
    def test_what_a_process_said_in_an_earlier_life_is_not_forgotten(self):
        with tempfile.TemporaryDirectory() as folder:
            part = Part(types.SimpleNamespace(logs=folder), "n1")
            self.assertEqual(part.complaints(), [])
            pathlib.Path(part.log()).write_text("engine/store/table.c:7: check failed: a < b\nstarting id=1\nstopped\n")
            self.assertEqual(part.complaints(), ["engine/store/table.c:7: check failed: a < b"])


class Reviving(unittest.TestCase):
    """n1 has ended; what the conductor makes of it."""

    def revive(self, healed_s_ago=None, held=False):
        started = []
        ended = types.SimpleNamespace(name="n1", running=lambda: False, start=lambda: started.append("n1"),
                                      process=types.SimpleNamespace(child=types.SimpleNamespace(returncode=74)))
        well = types.SimpleNamespace(name="n2", running=lambda: True, start=lambda: started.append("n2"))
        c = Conductor(None, "/nowhere", None, Progress("test", quiet=True))
        c.stand = types.SimpleNamespace(programs=lambda: [ended, well])
        if healed_s_ago is not None:
            c.healed["n1"] = time.monotonic() - healed_s_ago
        if held:
            c.injected.append((types.SimpleNamespace(victims=["n1"]), None))
        c.revive()
        return started, c.problems

    def test_an_end_without_a_fault_is_a_finding(self):
        for ago in (None, 60):
            self.assertEqual(self.revive(ago), (["n1"], ["n1 exited unexpectedly with status 74"]))

    def test_an_end_soon_after_a_heal_is_the_faults(self):
        self.assertEqual(self.revive(1), (["n1"], []))

    def test_who_is_held_down_stays_down(self):
        self.assertEqual(self.revive(held=True), ([], []))


class Waits(unittest.TestCase):
    """Two threads of two nodes, on as many processors as there are."""

    def look(self, *times_ms):
        part = types.SimpleNamespace(process=types.SimpleNamespace(pid=1), running=lambda: True)
        stand = types.SimpleNamespace(nodes=[part], gateways=[], proxies=[])
        said = [[("1", (0, 0)), ("2", (0, 0))], [(str(n), (r * 10**6, w * 10**6)) for n, (r, w) in enumerate(times_ms, 1)]]
        true_threads = waits.threads
        waits.threads = lambda _: said.pop(0)
        try:
            return waits.Waits(stand).look()
        finally:
            waits.threads = true_threads

    def test_the_longest_wait_counts(self):
        self.assertEqual(self.look((0, 700), (0, 300)), 700)
        self.assertEqual(self.look((0, 0), (0, 0)), 0)

    def test_who_burns_the_processors_waits_for_himself(self):
        all_of_them = 1000 * os.cpu_count()
        self.assertEqual(self.look((all_of_them // 2, 700), (all_of_them // 2, 300)), 0)

    def test_the_kernel_counts(self):
        """A process that must share its processor with another has waited."""
        words = ["taskset", "-c", str(min(os.sched_getaffinity(0))), sys.executable, "-c", "while True: pass"]
        children = [subprocess.Popen(words) for _ in range(2)]
        try:
            end = time.monotonic() + 30
            while time.monotonic() < end and not all(sum(w for _, (_, w) in waits.threads(c.pid)) > 10**8 for c in children):
                time.sleep(0.05)
            self.assertLess(time.monotonic(), end)
        finally:
            for c in children:
                c.kill()
                c.wait()


if __name__ == "__main__":
    unittest.main()
