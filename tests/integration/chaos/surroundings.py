#!/usr/bin/env python3
"""The programs pass a scenario in which hosts, the database or a log collector misbehave.

Usage: surroundings.py BUILD SCENARIO

The directory of a failed run is kept.
"""
import json
import pathlib
import shutil
import subprocess
import sys
import tempfile

import harness

# scenario: the checker that must have had something to check
CHECKERS = {
    "hosts-restored-from-snapshots": "rollback",
    "warehouse-counts-in-the-rush": "shelf",
    "leader-cut-off-from-the-database": "takeover",
    "log-collector-stuck": "liveness",
    "all-disks-stall": "run",
    "database-restored-from-an-old-copy": "returns",
    "warehouse-ships-in-the-rush": "shipments",
}


def run(scenario, build, out):
    """Returns the exit status and the report."""
    done = subprocess.run([sys.executable, harness.ROOT / "tools/chaos/holdfast-chaos", "run", scenario, "--build", build,
                           "--out", out], stdin=subprocess.DEVNULL, check=False)
    return done.returncode, json.loads((out / "report.json").read_text())


def check_passes(scenario, build, folder):
    status, report = run(scenario, build, folder / "run")
    assert status == 0 and not report["left_out"], (status, report["left_out"])
    if scenario in CHECKERS:
        assert any(c["checker"] == CHECKERS[scenario] and c["looked_at"] for c in report["checkers"]), report["checkers"]


def main():
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    build, scenario = harness.build(), sys.argv[2]
    folder = pathlib.Path(tempfile.mkdtemp(prefix="holdfast-surroundings-"))
    check_passes(scenario, build, folder)
    shutil.rmtree(folder)


if __name__ == "__main__":
    main()
