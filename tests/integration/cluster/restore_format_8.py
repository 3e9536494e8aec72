#!/usr/bin/env python3
"""Restores in data format 8, which keeps the withheld units only in PostgreSQL's ledger.

Usage: restore_format_8.py BUILD [Format8.test_name]...
The class runs the scenarios of restore_apply.py, except those about older formats.
"""
import re

import harness
import restore_apply

OLDER_FORMATS = re.compile(r"format_[67]|first_format|units_and_money")


class Format8(restore_apply.Applied):
    def check_count_without_database(self, count):
        self.assertIsNotNone(count("A", 8, None, "blind"))

    def test_a_batch_of_counts_keeps_the_units_of_lost_orders_off_sale(self):
        self.sold = {}
        self.check_counts(self.count_in_batch)
        self.assertEqual(self.count_in_batch("B", 5, 2, "held"), "ARCHIVE_AWAY")  # Only held-back units are unshipped.
        self.cluster.stage.expect(503, "POST", "/v1/skus/B/count", {"counted": 5, "unshipped": 2, "sold": 0}, who="admin",
                                  listener="admin", key="held")


for name in filter(OLDER_FORMATS.search, dir(Format8)):
    setattr(Format8, name, None)

if __name__ == "__main__":
    harness.run_unittest()
