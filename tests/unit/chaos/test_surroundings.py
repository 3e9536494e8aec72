#!/usr/bin/env python3
"""The checkers shelf, returns, takeover and rollback pass small correct histories, and detect each error in them."""
import itertools
import pathlib
import re
import sys
import time
import unittest
from unittest import mock

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tools/chaos"), str(ROOT / "tools/local")]

import check  # noqa: E402
import conductor  # noqa: E402
import history  # noqa: E402
import stand  # noqa: E402

S = 1_000_000_000
NUMBERS = itertools.count(1)


def call(at_s, op, said, **fields):
    number = next(NUMBERS)
    return [{"id": number, "client": 1, "ev": "call", "t": at_s * S, "op": op, "key": f"k{number}", **fields},
            {"id": number, "ev": "ret", "t": at_s * S + 1, "status": "ok", "code": "OK", "index": number, **said}]


def place(at_s, order, units=1):
    return call(at_s, "place", {"order": f"{order:013}", "created_ms": at_s * 1000}, lines=[["A", units]])


def note(at_s, **fields):
    return [{"ev": "note", "t": at_s * S, "text": "", **fields}]


def fault(kind, target, start_s, end_s):
    return [{"ev": "fault", "kind": kind, "target": target, "t": at_s * S, "phase": phase}
            for at_s, phase in ((start_s, "start"), (end_s, "end"))]


def judge(checker, lines, final=None, workload="warehouse"):
    case = check.Case(history.parse(lines), final, {"nodes": 3, "plan": {"workload": workload}})
    return check.check_case(case, [checker]).results[0]


class Checker(unittest.TestCase):
    def expect(self, result, ok, text=""):
        said = "\n".join(result.problems + result.notes)
        self.assertIs(result.ok, ok, said)
        self.assertIn(text, said)
        self.assertNotIn("crashed", said)


class Returns(Checker):
    REFUSED = {"status": "refused", "code": "ORDER_OUTDATED"}

    def repeat(self, said, available, first_s=5):
        """Two of four units are sold, and one of them is returned. That return is booked again after the loss."""
        lines = call(0, "adjust", {}, sku="A", delta=4) + fault("pg-rollback", "pg", 4, 8)
        for order in 1, 2:
            lines += place(1, order) + call(2, "pay", {"state": "paid"}, order=f"{order:013}")
        lines += call(first_s, "refund", {}, order=f"{1:013}") + call(9, "refund", said, order=f"{1:013}")
        return judge("returns", lines, {"skus": {"A": {"available": available, "reserved": 0}}}, "returns")

    def test_a_refused_repetition_passes(self):
        self.expect(self.repeat(self.REFUSED, 3), True)

    def test_a_second_refund_fails(self):
        self.expect(self.repeat({}, 3), False, "restocked 2 times")

    def test_a_unit_too_many_fails(self):
        self.expect(self.repeat(self.REFUSED, 4), False, "5 units are on sale or sold, but only 4 exist")

    def test_many_second_refunds_do_not_hide_the_stock(self):
        lines = call(0, "adjust", {}, sku="A", delta=20) + fault("pg-rollback", "pg", 4, 8)
        for order in range(1, 21):
            lines += place(1, order) + call(2, "pay", {"state": "paid"}, order=f"{order:013}")
            lines += call(5, "refund", {}, order=f"{order:013}") + call(9, "refund", {}, order=f"{order:013}")
        result = judge("returns", lines, {"skus": {"A": {"available": 40, "reserved": 0}}}, "returns")
        self.expect(result, False, "40 units are on sale or sold, but only 20 exist")

    def test_no_lost_refund_gives_no_verdict(self):
        self.expect(self.repeat(self.REFUSED, 3, first_s=3), None, "no refund that could have been lost")


class Shelf(Checker):
    def count(self, said, arrived=0, broken=0, paid=4, **date):
        lines = call(0, "adjust", {}, sku="A", delta=10) + note(0, shelf="A", arrived=10)
        lines += place(1, 1, paid) + call(2, "pay", {"state": "paid"}, order=f"{1:013}")
        lines += note(3, shelf="A", arrived=arrived, broken=broken, shipped=2) + call(4, "count", said, sku="A", **date)
        return judge("shelf", lines)

    def test_a_dated_count_is_exact(self):
        for change in range(-3, 6):
            self.expect(self.count({"change": change}, arrived=3, broken=1, sold=4), change == 2)

    def test_a_count_with_an_etag_only_moves_towards_the_truth(self):
        for change in range(-3, 6):
            self.expect(self.count({"change": change}, arrived=2, etag="e"), 0 <= change <= 2)
            self.expect(self.count({"change": change}, broken=1, etag="e"), -1 <= change <= 0)

    def test_overselling(self):
        self.expect(self.count({"change": 0}, paid=10), True)
        self.expect(self.count({"change": 0}, paid=11), False, "paid for 11 units, but only 10")

    def test_refusals(self):
        short = {"status": "refused", "code": "INSUFFICIENT_STOCK", "http": 409}
        self.expect(self.count(short, broken=1), None, "no count was accepted")
        self.expect(self.count(short), False, "was refused")
        self.expect(self.count({**short, "code": "STALE_VERSION", "http": 412}, broken=1), False, "was refused")


class Takeover(Checker):
    def cut(self, target, resumes_s, orders=True, more=()):
        lines = [*fault("pg-cut", target, 0, 50), *more]
        for at_s in range(50):
            lines += note(at_s, persisted=max(at_s, resumes_s)) + (place(at_s, at_s) if orders else [])
        return judge("takeover", lines)

    def test_the_limit(self):
        self.expect(self.cut("n1", 15), True, "for 15.0 s")
        self.expect(self.cut("n1", 35), False, "for 35.0 s")
        self.expect(self.cut("n1", 99), False, "for 49.0 s")

    def test_what_explains_a_wait(self):
        self.expect(self.cut("n1", 99, orders=False), True)
        self.expect(self.cut("n1+n2+n3", 99), True, "not evaluated")
        self.expect(self.cut("n1", 99, more=fault("pg-kill", "pg", 5, 45)), True, "not evaluated")
        self.expect(self.cut("n1", 35, more=note(20, waited_ms=9000)), None, "CPU time")


class Rollback(Checker):
    """Orders 1 and 2 were placed at 1 s and 2 s. kept and stored map an order to that time."""
    HOLD = call(9, "place", {"status": "refused", "code": "ON_HOLD"})

    def split(self, after, kept, stored, status=1):
        def row(order, at_s):
            return {"id": order, "created_at": f"1970-01-01T00:00:{at_s:02}Z"}
        final = {"errors": [], "orders": {f"{order:013}": row(order, at_s) for order, at_s in kept.items()},
                 "postgres": {"orders": [row(*item) for item in stored.items()]}, "status": {"exit": status, "text": "on hold"}}
        return judge("rollback", place(1, 1) + place(2, 2) + note(3, split=True) + after, final)

    def test_a_hold_is_the_correct_result(self):
        self.expect(self.split(self.HOLD, {1: 1}, {1: 1, 2: 2}), True, "on hold and sold nothing twice")

    def test_a_hold_that_comes_too_late(self):
        self.expect(self.split(place(5, 3) + self.HOLD, {1: 1, 3: 5}, {2: 2}), False, "accepted 1 orders")
        self.expect(self.split(place(5, 2) + self.HOLD, {1: 1, 2: 5}, {2: 2}), False, "issued twice")

    def test_a_stop_without_a_reason(self):
        self.expect(self.split([], {1: 1}, {2: 2}), False, "ON_HOLD")
        self.expect(self.split(self.HOLD, {1: 1}, {2: 2}, status=0), False, "status does not report")

    def test_a_run_that_shows_nothing_does_not_pass(self):
        self.expect(self.split([], {1: 1, 2: 2}, {2: 2}), None, "lost no acknowledged order")
        self.expect(self.split(place(5, 2), {1: 1, 2: 5}, {1: 1, 2: 5}), None, "unable to notice")


class Supervisor(unittest.TestCase):
    def test_the_tool_restarts_a_node_as_its_unit_does(self):
        unit = (ROOT / "packaging/systemd/holdfastd.service").read_text()
        self.assertIn("\nRestart=on-failure\n", unit)
        prevented = re.search(r"^RestartPreventExitStatus=(.*)", unit, re.MULTILINE)[1].split()
        self.assertEqual({0, *map(int, prevented)}, set(stand.NOT_RESTARTED))

    def revive(self, status):
        """Returns the problems of a run in which a node exits just after a fault that it must survive without an operator."""
        node = mock.Mock(**{"running.return_value": False, "process.child.returncode": status,
                            "process.child.poll.return_value": status})
        node.name = "n1"
        node.needs_operator = lambda: stand.StandNode.needs_operator(node)
        run = conductor.Conductor(mock.Mock(), "unused", "unused", mock.Mock())
        run.stand, run.history = mock.Mock(**{"programs.return_value": [node]}), mock.Mock()
        run.healed["n1"] = time.monotonic() + 3600  # However slow the machine is, the exit belongs to the fault.
        run.unattended.add("n1")
        run.revive()
        node.start.assert_called_once()
        return run.problems

    def test_an_exit_that_needs_an_operator_is_a_problem(self):
        self.assertEqual(["n1 exited with status 74, after which only an operator restarts it"], self.revive(74))
        self.assertEqual([], self.revive(1))


if __name__ == "__main__":
    unittest.main()
