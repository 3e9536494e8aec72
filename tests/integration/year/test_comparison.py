#!/usr/bin/env python3
"""The comparison of year.py, on made-up measurements: what counts as growth, and what does not."""
import unittest

import harness  # noqa: F401
from drop_year.comparison import SEGMENTS, SERVICES_CPU, TIME, Week, compare, report, twin_is_due

WEEKS, TWIN_START, WARM_UP = 52, 33, 10
BOTH_TIMES = [f"{TIME} (s)", f"{SERVICES_CPU} (s)"]


def steady(_week):
    return 1


def slow_at_the_end(week):
    return 3 if week > 40 else 1


def fast_at_the_end(week):
    return 1 if week > 46 else 3


def measurements(slowness=steady, work=steady, memory=steady, segments=steady, twin_start=TWIN_START):
    """`slowness` is a function of the year's week, and the others are functions of an installation's age in weeks.
    Half a second of each drop is spent in pauses, which do not depend on the machine."""
    def measured(week, age):
        cpu_s = slowness(week) * work(age)
        return Week({TIME: 0.5 + cpu_s, SERVICES_CPU: cpu_s, "Idle service": 0, "Without a limit": age},
                    {"Memory": memory(age)}, segments(age))
    year = [measured(week, week) for week in range(1, WEEKS + 1)]
    twin = [measured(week, week - twin_start) for week in range(twin_start + 1, WEEKS + 1)]
    return year, twin


def grown(*arguments, **changes):
    return compare(*measurements(*arguments, **changes), WARM_UP)


class Comparison(unittest.TestCase):
    def test_the_machine_neither_causes_nor_hides_growth(self):
        for slowness in steady, slow_at_the_end, fast_at_the_end:
            self.assertEqual(grown(slowness), [])
            self.assertEqual(grown(slowness, work=lambda age: 1.09 if age > 30 else 1), [])
            self.assertIn(f"{SERVICES_CPU} (s)", grown(slowness, work=lambda age: 1.11 if age > 30 else 1))

    def test_one_slow_drop_of_a_kind_is_no_growth_but_two_are(self):
        self.assertEqual(grown(work=lambda age: 5 if age == 48 else 1), [])
        self.assertEqual(grown(work=lambda age: 5 if age in (48, 51) else 1), BOTH_TIMES)

    def test_growth_in_one_kind_of_drop(self):
        self.assertEqual(grown(work=lambda age: 1.6 if age > 30 and age % 3 == 0 else 1), BOTH_TIMES)

    def test_sizes_count_after_the_warm_up(self):
        self.assertEqual(grown(memory=lambda age: min(age, 19)), [])
        self.assertEqual(grown(memory=lambda age: 109 if age > 30 else 100), [])
        self.assertEqual(grown(memory=lambda age: 111 if age == 50 else 100), ["Memory (MiB)"])

    def test_the_log_must_shrink_again(self):
        self.assertEqual(grown(segments=lambda age: 4 if age == 50 else 1), [])
        self.assertEqual(grown(segments=lambda age: 2 if age > 30 else 1), [])
        self.assertEqual(grown(segments=lambda age: 1 + age // 20), [SEGMENTS])

    def test_a_twin_that_is_too_young_is_not_compared(self):
        self.assertIsNone(grown(twin_start=TWIN_START + 3))

    def test_a_whole_year_passes_only_with_a_comparison_without_growth(self):
        year, twin = measurements()
        self.assertTrue(report(year, twin, WARM_UP))
        self.assertFalse(report(*measurements(memory=lambda age: age), WARM_UP))
        self.assertFalse(report(year, twin, None))
        self.assertTrue(report(year[:-1], twin[:-1], None))

    def test_the_twin_starts_as_late_as_its_warm_up_allows(self):
        for weeks, warm_up_weeks, start in (WEEKS, WARM_UP, TWIN_START), (52, 11, 30), (31, 10, 12), (4, None, 3):
            due = [week for week in range(1, weeks + 1) if twin_is_due(week, weeks, warm_up_weeks)]
            self.assertEqual(due[0], start)


if __name__ == "__main__":
    unittest.main(buffer=True)
