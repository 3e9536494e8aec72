#!/usr/bin/env python3
"""The restore drill of holdfast-chaos: with and without the archived log, and with and without PostgreSQL.

Usage: restore_drill.py BUILD [--seed N] [--count N] [--time TIME]

Any four consecutive seeds cover the four cases. In the default ones, the backup service and PostgreSQL also stall before the
disaster. The directory of a failed run is kept and named.
"""
import argparse
import pathlib
import shutil
import subprocess
import sys
import tempfile

import harness
from skips import require_postgres


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n", 1)[0])
    parser.add_argument("build")
    parser.add_argument("--seed", type=int, default=2)
    parser.add_argument("--count", type=int, default=4)
    parser.add_argument("--time", default="8s")
    options = parser.parse_args()
    require_postgres()
    failed = 0
    for seed in range(options.seed, options.seed + options.count):
        out = pathlib.Path(tempfile.mkdtemp(prefix="holdfast-drill-"))
        done = subprocess.run([sys.executable, harness.ROOT / "tools/chaos/holdfast-chaos", "run", "all-nodes-lost", "--seed",
                               str(seed), "--time", options.time, "--out", out, "--build", options.build],
                              stdin=subprocess.DEVNULL, check=False)
        if done.returncode == 0:
            shutil.rmtree(out)
        else:
            failed += 1
            print(f"kept: {out}; again: {' '.join(sys.argv)} --seed {seed} --count 1", flush=True)
    print(f"{options.count - failed} of {options.count} drills passed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
