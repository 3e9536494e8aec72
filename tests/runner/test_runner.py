#!/usr/bin/env python3
"""Every test belongs to exactly one stage, the stages are documented, and failures and skips are counted.

Usage: test_runner.py BUILD
"""
import contextlib
import dataclasses
import functools
import io
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

import node
import targets
import toolchain
from run import Runner
from stages import ASAN, GCC, QUICK, STAGES, Build, Run, Stage
from tally import Tally

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/tidy"))
from source_files import source_files  # noqa: E402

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
# The early test waits at the pipe for the build of the later one. Each build of a target adds a line to a file.
EARLY = """project('steps')
sh = find_program('sh')
made = {}
foreach name, step : {'shared': 'true', 'late': 'echo >../pipe', 'unused': 'true'}
  made += {name: custom_target(output: name, build_always_stale: true, build_by_default: true,
    command: [sh, '-c', step + '; echo $0 | tee $0 >>../built', name])}
endforeach
test('early', sh, args: ['-c', 'cat ../pipe shared'], depends: made['shared'], suite: 'early', timeout: 240)
test('late', sh, args: ['-c', 'cat "$0" "$1"', made['shared'], made['late']], suite: 'late')
test('unused', sh, args: made['unused'], suite: 'unused')
"""
small_stage = functools.partial(Stage, Build("build", "gcc", ()), whole_product=False)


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

    def test_only_our_ci_forbids_skips(self):
        ours = dict(re.findall(r"(\w+)=(\w+)", (ROOT / ".ci/run").read_text()))
        for environment, forbids in ((ours, True), ({"CI": "true"}, False)):
            with unittest.mock.patch.dict(os.environ, environment, PATH="", clear=True):
                self.assertEqual(Runner().tally.skips_fail, forbids)

    def test_skips_under_emulation_do_not_fail(self):
        tally = Tally(skips_fail=True)
        tally.read_log("arm64", self.log, False)
        self.assertEqual(tally.report().splitlines()[-1], "1 passed, 1 failed, 4 skipped")

    def test_a_run_without_tests_fails(self):
        tally = Tally(skips_fail=False)
        tally.read_log("s", self.log.with_name("missing.json"), True)
        self.assertEqual(tally.report().splitlines()[-1], "0 passed, 1 failed")


class Background(unittest.TestCase):
    def run_stages(self, project, **stages):
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))
        pathlib.Path("meson.build").write_text(project)
        os.mkfifo("pipe")
        runner = Runner()
        with contextlib.redirect_stdout(io.StringIO()):
            runner.run(stages)
        return runner.tally

    def test_it_runs_beside_an_earlier_stage_and_its_failures_count(self):
        untimed = (Run(("computes",), untimed=True),)
        tally = self.run_stages(OVERLAPPING, first=small_stage((Run(("waits",)),)), second=small_stage(untimed),
                                third=small_stage(untimed, prepare=(("false",),)))
        self.assertGreaterEqual(int(pathlib.Path("priority").read_text()), 10)
        self.assertEqual(tally.passed, ["build build", "first: waits"])
        self.assertEqual(tally.failed, ["third: false", "second: computes"])

    def test_it_builds_the_rest_beside_early_tests_and_nothing_twice(self):
        tally = self.run_stages(EARLY, only=small_stage((Run(("early",), early=True), Run(("late",)))))
        self.assertEqual(pathlib.Path("built").read_text().split(), ["shared", "late"])
        self.assertEqual((sorted(tally.passed), tally.failed), (["build build", "only: early", "only: late"], []))

    def test_a_failure_of_that_build_counts(self):
        tally = self.run_stages(EARLY.replace("echo >../pipe", "echo >../pipe; exit 1"),
                                only=small_stage((Run(("early",), early=True), Run(("late",)))))
        self.assertEqual((tally.passed, tally.failed), (["only: early"], ["build build"]))


class Building(unittest.TestCase):
    def test_a_stage_builds_what_it_runs(self):
        def built(stage):
            here = dataclasses.replace(stage, build=dataclasses.replace(GCC, folder=str(BUILD)))
            return {os.path.basename(target) for target in targets.of_stage(here)}
        asked = {"holdfast-sim", "holdfast-bench", "fuzz_http", "engine_bench"}
        self.assertEqual(built(QUICK) & asked, {"holdfast-sim"})
        self.assertEqual(built(STAGES["default"]) & asked, {"holdfast-sim", "holdfast-bench"})
        self.assertEqual(built(STAGES["integrations"]) & asked, {"holdfast-bench"})
        self.assertEqual(built(STAGES["lint"]), set())

    def test_a_machine_with_only_a_compiler(self):
        with tempfile.TemporaryDirectory() as top, unittest.mock.patch.dict(os.environ, PATH=top, CC="/opt/bin/gcc"):
            for build, compiler in (GCC, "/opt/bin/gcc"), (ASAN, "clang-22"):
                self.assertEqual(toolchain.environment(build), {"CC": compiler, "CC_FOR_BUILD": compiler, "CC_LD": "bfd"})


class FindingNode(unittest.TestCase):
    def test_an_old_node_does_not_hide_a_recent_one(self):
        with tempfile.TemporaryDirectory() as top:
            for version in ("24", "26"):
                pathlib.Path(top, version).mkdir()
                for name in ("node", "npm"):
                    pathlib.Path(top, version, name).write_text(f"#!/bin/sh\necho v{version}.1.0\n")
                    pathlib.Path(top, version, name).chmod(0o755)
            self.assertIsNone(node.find_search_path(f"{top}/24"))
            self.assertEqual(node.find_search_path(f"{top}/24:{top}/26"), f"{top}/26:{top}/24:{top}/26")

    def test_each_test_file_has_one_stage(self):
        found = [package / source for stage in STAGES.values() if stage.node for package, source in
                 node.find_tests([ROOT / package for package in stage.node.packages], stage.node.ending)]
        listed = [ROOT / path for path in source_files(ROOT)
                  if path.parts[0] == "integrations" and path.parts[1] != "vendure" and ".test." in path.name]
        self.assertEqual(sorted(found), listed)


if __name__ == "__main__":
    unittest.main()
