#!/usr/bin/env python3
"""A sample of the matrix of holdfast-chaos, small enough for CI: every run must be good.

Usage: chaos_sample.py BUILD [--count N] [--time TIME] [--seed N] [--out DIR]

The rush over HTTPS and HTTP/2, and the shop during a rolling restart, always run. The seed selects the other combinations.
Its default is fixed, so that a commit gets the same sample on every day. The seed is printed, and the directory of a
bad run is kept and named.
"""
import argparse
import json
import pathlib
import shutil
import subprocess
import sys
import tempfile

TOOL = pathlib.Path(__file__).resolve().parents[3] / "tools/chaos/holdfast-chaos"


def run_matrix(options, out, count, *selection):
    """Returns whether there were so many runs, and all were good."""
    done = subprocess.run([sys.executable, str(TOOL), "matrix", *selection, "--time", options.time, "--seed",
                           options.seed, "--out", str(out), "--build", options.build], stdin=subprocess.DEVNULL)
    rows = json.loads((out / "matrix.json").read_text())["rows"] if (out / "matrix.json").exists() else []
    good = done.returncode == 0 and len(rows) == count and all(r["verdict"] == "good" for r in rows)
    print(f"seed {options.seed}: {sum(r['verdict'] == 'good' for r in rows)} of {len(rows)} good, status {done.returncode}"
          + ("" if good else f"; kept: {out}"))
    return good


def run_http2(options, out):
    return subprocess.run([sys.executable, str(TOOL), "run", str(pathlib.Path(__file__).with_name("http2.scenario")), "--seed",
                           options.seed, "--out", str(out), "--build", options.build], stdin=subprocess.DEVNULL).returncode == 0


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n", 1)[0])
    parser.add_argument("build")
    parser.add_argument("--count", default="7")
    parser.add_argument("--time", default="8s")
    parser.add_argument("--seed", default="1")
    parser.add_argument("--out")
    options = parser.parse_args()
    out = pathlib.Path(options.out or tempfile.mkdtemp(prefix="holdfast-sample-"))
    good = [run_matrix(options, out / "https", 1, "--only", "orders-hot+https-workers"), run_http2(options, out / "http2"),
            run_matrix(options, out / "shop", 1, "--only", "payments+rolling-restart"),
            run_matrix(options, out / "matrix", int(options.count), "--sample", options.count)]
    if all(good) and options.out is None:
        shutil.rmtree(out)
    return 0 if all(good) else 1


if __name__ == "__main__":
    sys.exit(main())
