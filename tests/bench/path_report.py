#!/usr/bin/env python3
"""Publishes the results of whole_path.py and waiting.py: draws the chart, and prints the tables and writes them into the manual.

Usage: tests/bench/path_report.py [--check] [--waiting FILE] [RESULTS]

RESULTS: what whole_path.py --out wrote for all parts. It replaces whole_path.json, which holds the published results and is the
default. --waiting: the same for waiting.py and waiting.json.
--check changes nothing, and fails if the chart or a table differs from the results.
"""
import argparse
import json
import pathlib
import re
import sys

import path_chart
import path_tables
import sizing_table
import waiting_tables

TOP = pathlib.Path(__file__).resolve().parents[2]
PUBLISHED = TOP / "tests/bench/whole_path.json"
WAITING = TOP / "tests/bench/waiting.json"
CHART = TOP / "docs/images/whole-path.svg"
# Each is written between the lines <!-- NAME --> and <!-- /NAME -->.
BLOCKS = {"docs/reference/benchmarks.md": (path_tables.compared, path_tables.relative, path_tables.details,
                                           path_tables.conditions, waiting_tables.waiting),
          "docs/operations/sizing.md": (sizing_table.sizing,), "README.md": (path_tables.headline,)}


def files_for(results: path_tables.Results) -> dict[pathlib.Path, str]:
    files = {PUBLISHED: path_tables.as_json({key: results[key] for key in ("conditions", "parts")}),
             WAITING: path_tables.as_json(results["waiting"]), CHART: path_chart.draw(results)}
    for page, blocks in BLOCKS.items():
        text = (TOP / page).read_text(encoding="utf-8")
        for block in blocks:
            found = re.search(f"<!-- {block.__name__} -->\n(.*?)<!-- /{block.__name__} -->", text, re.DOTALL)
            if found is None:
                sys.exit(f"{page} has no place for the table {block.__name__}")
            text = f"{text[:found.start(1)]}\n{block(results)}\n\n{text[found.end(1):]}"
        files[TOP / page] = text
    return files


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--check", action="store_true")
    parser.add_argument("--waiting", type=pathlib.Path, default=WAITING)
    parser.add_argument("results", nargs="?", type=pathlib.Path, default=PUBLISHED)
    a = parser.parse_args()
    results = json.loads(a.results.read_text(encoding="utf-8"))
    if not set(path_tables.ROWS) <= set(results["parts"]) or "rival" not in results["parts"]["order"]:
        sys.exit(f"{a.results} is not from a run of all parts without --than")
    results["waiting"] = json.loads(a.waiting.read_text(encoding="utf-8"))
    if flaw := waiting_tables.find_flaw(results["waiting"]):
        sys.exit(f"{a.waiting}: {flaw}")
    files = files_for(results)
    if a.check:
        stale = [str(path.relative_to(TOP)) for path, text in files.items() if path.read_text(encoding="utf-8") != text]
        sys.exit(f"{', '.join(stale)}: out of date; run tests/bench/path_report.py" if stale else 0)
    for path, text in files.items():
        path.write_text(text, encoding="utf-8")
    print(*(block(results) for blocks in BLOCKS.values() for block in blocks), sep="\n\n")


if __name__ == "__main__":
    main()
