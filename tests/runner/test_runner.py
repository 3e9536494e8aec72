#!/usr/bin/env python3
"""Every test belongs to exactly one stage, the stages are documented, and failures and skips are counted.

Usage: test_runner.py BUILD
"""
import contextlib
import io
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

import node
from run import Runner
from stages import GCC, STAGES, Build, Run, Stage
from tally import Tally

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(sys.argv.pop(1))
TESTS = json.loads((BUILD / "meson-info/intro-tests.json").read_text())

PROJECT = """project('outcomes')
sh = find_program('sh')
test('good', sh, args: ['-c', 'true'], suite: 'all')
test('bad', sh, args: ['-c', 'echo "SKIPPED: a part"; false'], suite: 'all')
test('whole', sh, args: ['-c', 'echo no tool; exit 77'], suite: 'all')
test('part', sh, args: ['-c', 'echo "SKIPPED: no root" >&2'], suite: 'all')
test('cmocka', sh, args: ['-c', 'echo "[  SKIPPED ] test_ring"'], suite: 'all')
test('unittest', sh, args: ['-c', 'echo "OK (skipped=2)" >&2'], suite: 'all')
"""
# The two tests meet at a named pipe, so they end only if they run at the same time.
OVERLAPPING = """project('overlapping')
sh = find_program('sh')
test('waits', sh, args: ['-c', 'cat ../pipe >../priority'], suite: 'waits', timeout: 240)
test('computes', sh, args: ['-c', 'nice >../pipe; false'], suite: 'computes')
"""


class Stages(unittest.TestCase):
    def test_each_test_has_one_stage(self):
        for test in TESTS:
            suites = {suite.partition(":")[2] for suite in test["suite"]}
            found = [name for name, stage in STAGES.items() for run in stage.runs
                     if stage.build == GCC and suites & set(run.suites)]
            self.assertEqual(len(found), 1, f"{test['name']} has the suites {suites} and the stages {found}")

    def test_named_tests_exist(self):
        named = {name for stage in STAGES.values() for run in stage.runs for name in run.names}
        self.assertEqual(named - {test["name"] for test in TESTS}, set())

    def test_each_script_is_registered(self):
        commands = " ".join(word for test in TESTS for word in test["cmd"])
        for script in (ROOT / "tests/integration").glob("*/*.py"):
            if not script.is_symlink():
                self.assertTrue(f"/{script.parent.name}/{script.name}" in commands, f"no test runs {script}")

    def test_the_readme_lists_the_stages_and_those_of_ci(self):
        rows = re.findall(r"^\| `(\w+)` \| (yes|no) \|", (ROOT / "tests/README.md").read_text(), re.MULTILINE)
        self.assertEqual([name for name, _ in rows], list(STAGES))
        in_ci = (ROOT / ".ci/run").read_text().partition("--stage")[2].split()
        self.assertEqual([name for name, ci in rows if ci == "yes"], in_ci)


class Counting(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        top = pathlib.Path(folder.name)
        (top / "meson.build").write_text(PROJECT)
        subprocess.run(["meson", "setup", "build"], cwd=top, check=True, capture_output=True)
        subprocess.run(["meson", "test", "-C", "build", "--num-processes", "1"], cwd=top, check=False, capture_output=True)
        cls.log = top / "build/meson-logs/testlog.json"

    def test_skips_are_named(self):
        tally = Tally(skips_fail=False)
        tally.read_log("s", self.log, False)
        self.assertEqual(tally.report().splitlines(), [
            "skipped: s: whole: no tool", "skipped: s: part: no root", "skipped: s: cmocka: test_ring",
            "skipped: s: unittest: skipped=2", "FAILED: s: bad", "1 passed, 1 failed, 4 skipped"])

    def test_skips_fail_in_ci(self):
        tally = Tally(skips_fail=True)
        tally.read_log("s", self.log, False)
        self.assertEqual(tally.report().splitlines()[-1], "1 passed, 5 failed")

    def test_skips_under_emulation_do_not_fail(self):
        tally = Tally(skips_fail=True)
        tally.read_log("arm64", self.log, False)
        self.assertEqual(tally.report().splitlines()[-1], "1 passed, 1 failed, 4 skipped")

    def test_a_run_without_tests_fails(self):
        tally = Tally(skips_fail=False)
        tally.read_log("s", self.log.with_name("missing.json"), True)
        self.assertEqual(tally.report().splitlines()[-1], "0 passed, 1 failed")


class Background(unittest.TestCase):
    def test_it_runs_beside_an_earlier_stage_and_its_failures_count(self):
        build = Build("build", "gcc", ())
        untimed = (Run(("computes",), untimed=True),)
        with tempfile.TemporaryDirectory() as top, contextlib.chdir(top), contextlib.redirect_stdout(io.StringIO()):
            pathlib.Path("meson.build").write_text(OVERLAPPING)
            os.mkfifo("pipe")
            runner = Runner()
            runner.run({"first": Stage(build, (Run(("waits",)),)), "second": Stage(build, untimed),
                        "third": Stage(build, untimed, prepare=(("false",),))})
            self.assertGreaterEqual(int(pathlib.Path("priority").read_text()), 10)
        self.assertEqual(runner.tally.passed, ["build build", "first: waits"])
        self.assertEqual(runner.tally.failed, ["third: false", "second: computes"])


class FindingNode(unittest.TestCase):
    def test_an_old_node_does_not_hide_a_recent_one(self):
        with tempfile.TemporaryDirectory() as top:
            for version in ("18", "20"):
                pathlib.Path(top, version).mkdir()
                for name in ("node", "npm"):
                    pathlib.Path(top, version, name).write_text(f"#!/bin/sh\necho v{version}.1.0\n")
                    pathlib.Path(top, version, name).chmod(0o755)
            self.assertIsNone(node.find_search_path(f"{top}/18"))
            self.assertEqual(node.find_search_path(f"{top}/18:{top}/20"), f"{top}/20:{top}/18:{top}/20")

    def test_each_test_file_has_one_stage(self):
        found = [package / source for stage in STAGES.values() if stage.node for package, source in
                 node.find_tests([ROOT / package for package in stage.node.packages], slow=stage.node.slow)]
        listed = subprocess.run(["git", "ls-files", "--cached", "--others", "--exclude-standard", "integrations/*.test.*",
                                 ":!integrations/vendure"], cwd=ROOT, check=True, capture_output=True, text=True).stdout
        self.assertEqual(sorted(found), sorted(ROOT / name for name in listed.splitlines() if (ROOT / name).exists()))


if __name__ == "__main__":
    unittest.main()
