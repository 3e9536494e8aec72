#!/usr/bin/env python3
"""The comparison of year.py, on made-up measurements: what counts as growth, and what does not."""
import unittest

import harness  # noqa: F401
from drop_year.comparison import COMPARED_WEEKS, SERVICES_CPU, TIME, Week, compare_sizes, compare_times, twin_is_due

STEADY = [1.0] * COMPARED_WEEKS


def drops(slowness, growth=STEADY):
    """Half a second of each drop is spent in pauses, which do not depend on the machine."""
    return [Week({TIME: 0.5 + slow * grown, SERVICES_CPU: slow * grown}, {}) for slow, grown in zip(slowness, growth)]


def sizes(*memory_mib):
    return [Week({}, {"Memory": size}) for size in memory_mib]


def grown(rows):
    return [row.name for row in rows if row.has_grown()]


class Comparison(unittest.TestCase):
    def test_growth_is_the_same_at_any_speed(self):
        for slowness in STEADY, [3.0] * COMPARED_WEEKS, [1, 1, 3, 3, 0.5, 2, 1, 3, 0.5]:
            _, cpu = compare_times(drops(slowness), drops(slowness, [1.12] * COMPARED_WEEKS))
            self.assertAlmostEqual(cpu.ratio, 1.12)
            self.assertTrue(cpu.has_grown())

    def test_one_disturbed_drop_is_no_growth(self):
        self.assertEqual(grown(compare_times(drops(STEADY), drops(STEADY, [1, 1, 1, 1, 5, 1, 1, 1, 1]))), [])

    def test_growth_in_one_kind_of_drop(self):
        self.assertEqual(grown(compare_times(drops(STEADY), drops(STEADY, [1, 1.6, 1] * 3))),
                         [f"{TIME} (s)", f"{SERVICES_CPU} (s)"])

    def test_sizes_are_the_largest_values(self):
        self.assertEqual(grown(compare_sizes(sizes(90, 100, 90), sizes(109, 109, 109))), [])
        self.assertEqual(grown(compare_sizes(sizes(90, 100, 90), sizes(90, 111, 90))), ["Memory (MiB)"])

    def test_the_twin_starts_as_late_as_its_warm_up_allows(self):
        for weeks, warm_up_weeks, start in (52, 10, 33), (52, 11, 30), (31, 10, 12), (4, None, 3):
            due = [week for week in range(1, weeks + 1) if twin_is_due(week, weeks, warm_up_weeks)]
            self.assertEqual(due[0], start)


if __name__ == "__main__":
    unittest.main()
