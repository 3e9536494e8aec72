"""Runs the stages of tools/test, one after the other.

Cluster tests leave the processors idle for much of their time. The background uses it at low priority, for the builds of the
later stages and then for their tests that do not depend on real time.
"""
import argparse
import concurrent.futures
import contextlib
import json
import os
import pathlib
import shlex
import signal
import sys
import tempfile
import time
from collections.abc import Iterator

import node
from commands import LOW_PRIORITY, Commands
from stages import QUICK, STAGES, Build, Node, Run, Stage
from tally import Tally

ENVIRONMENT = {
    "CCACHE_NOHASHDIR": "1",  # What one checkout has compiled serves the others.
    "CCACHE_DEPEND": "1",  # A cache miss does not run the preprocessor separately, which saves a fifth.
    "CC": "ccache gcc",  # For the builds that tests make: ccache treats cc as another compiler.
    "MALLOC_PERTURB_": "0",  # Without it Meson chooses a random pattern.
}
PERTURB_PATTERN = "165"
# Hundreds of processes import these modules, and many of them write no bytecode.
SHARED_PYTHON = ("tools/local", "tools/chaos", "tests/support")
# Meson starts each test in a session of its own.
IN_BACKGROUND = (f"--wrapper={shlex.quote(LOW_PRIORITY)}", "--timeout-multiplier=20")


def targets_of(build: Build) -> list[str]:
    if not build.suite:
        return list(build.targets)
    tests, targets = (json.loads(pathlib.Path(build.folder, f"meson-info/intro-{what}.json").read_text())
                      for what in ("tests", "targets"))
    needed = {target for test in tests if f"holdfast:{build.suite}" in test["suite"] for target in test["depends"]}
    return [os.path.relpath(target["filename"][0], build.folder) for target in targets if target["id"] in needed]


class Runner:
    def __init__(self) -> None:
        self.tally = Tally(skips_fail=bool(os.environ.get("CI")))
        self.foreground = Commands(background=False)
        self.background = Commands(background=True)
        self.node_path = node.find_search_path(os.environ["PATH"]) or ""
        # Each build and preparation happens once, because repeating it could disturb the tests of an earlier stage.
        self.made: dict[Build | tuple[str, ...], bool] = {}
        self.times: list[str] = []

    def build(self, commands: Commands, build: Build) -> bool:
        if build not in self.made:
            print(f"building {build.folder} with {build.compiler}")
            good = not build.before or commands.quietly(*build.before)
            good = good and (pathlib.Path(build.folder, "build.ninja").exists() or commands.quietly(
                "meson", "setup", build.folder, *build.options, CC=f"ccache {build.compiler}", CC_LD=build.linker))
            good = good and commands.quietly("ninja", "-C", build.folder, "build.ninja")  # Updates the list of tests.
            good = good and commands.quietly("ninja", "-C", build.folder, *targets_of(build))
            self.made[build] = self.tally.count(f"build {build.folder}", good)
        return self.made[build]

    def prepare(self, commands: Commands, name: str, stage: Stage) -> bool:
        if stage.node and not self.node_path:
            print(node.MISSING)
            return self.tally.count(f"{name}: {node.MISSING}", False)
        if not all(self.build(commands, build) for build in (stage.build, *stage.further_builds)):
            return False
        for command in stage.prepare:
            if command not in self.made:
                print(" ".join(command))
                good = commands.quietly(*command, PATH=self.search_path(stage))
                self.made[command] = self.tally.count(f"{name}: {' '.join(command)}", good)
            if not self.made[command]:
                return False
        return True

    def search_path(self, stage: Stage) -> str:
        return self.node_path if stage.node else os.environ["PATH"]

    def test(self, commands: Commands, name: str, stage: Stage, run: Run) -> None:
        base = f"{name}-{stage.runs.index(run) + 1}"
        logs = pathlib.Path(stage.build.folder, "meson-logs")
        for old in logs.glob(base + "*"):
            old.unlink()
        good = commands.call(
            "meson", "test", "-C", stage.build.folder, "--no-rebuild", "--print-errorlogs", "--logbase", base,
            "--num-processes", str(run.jobs), *run.options, *(IN_BACKGROUND if commands.background else ()),
            *(f"--suite={suite}" for suite in run.suites), *run.names,
            MALLOC_PERTURB_=PERTURB_PATTERN if run.perturb else "0", PATH=self.search_path(stage))
        # Meson appends the name of the test setup or the wrapper to the name of its log.
        self.tally.read_log(name, next(logs.glob(base + "*.json"), logs / base), good)

    def test_with_node(self, stage: str, build: Build, part: Node) -> None:
        environment = {"BUILD_DIR": os.path.abspath(build.folder), "PATH": self.node_path}
        tests = node.find_tests([pathlib.Path(package) for package in part.packages], slow=part.slow)
        if part.packages and not tests:
            self.tally.count(f"{stage}: no test file was found", False)
        with concurrent.futures.ThreadPoolExecutor(part.jobs) as pool:
            try:
                results = pool.map(lambda test: node.run_test(*test, environment), tests)
                for command in part.checks:  # They use the time in which the first tests wait.
                    print(" ".join(command))
                    self.tally.count(f"{stage}: {' '.join(command)}", self.foreground.call(*command, **environment))
                for (package, source), (good, skipped, output) in zip(tests, results):
                    print(f"{package / source}: OK" if good else f"{output}{package / source}: FAIL")
                    if good and skipped:
                        self.tally.skip(f"{stage}: {package / source}", skipped)
                    else:
                        self.tally.count(f"{stage}: {package / source}", good)
            finally:
                pool.shutdown(wait=False, cancel_futures=True)
                node.interrupt()

    def test_in_foreground(self, name: str, stage: Stage, runs: list[Run]) -> None:
        if not runs and not stage.node:
            return
        sys.stdout.write(f"\n== {name}\n")  # One write, so that the background cannot print into the line.
        with self.timing(name):
            for run in runs:
                self.test(self.foreground, name, stage, run)
            if stage.node:
                self.test_with_node(name, stage.build, stage.node)

    def test_in_background(self, name: str, stage: Stage, run: Run, prepared: concurrent.futures.Future[bool]) -> None:
        if prepared.result():
            self.test(self.background, name, stage, run)

    @contextlib.contextmanager
    def timing(self, what: str) -> Iterator[None]:
        started = time.monotonic()
        yield
        self.times.append(f"{what}: {time.monotonic() - started:.0f} s")

    def run(self, chosen: dict[str, Stage]) -> None:
        (first_name, first), *later = chosen.items()
        with concurrent.futures.ThreadPoolExecutor(1) as pool, self.timing("in all"):
            try:
                with self.timing("first build"):
                    is_prepared = self.prepare(self.foreground, first_name, first)
                prepared = {name: pool.submit(self.prepare, self.background, name, stage) for name, stage in later}
                untimed = [pool.submit(self.test_in_background, name, stage, run, prepared[name])
                           for name, stage in later for run in stage.runs if run.untimed]
                for name, stage in chosen.items():
                    if stage.alone:
                        concurrent.futures.wait([*prepared.values(), *untimed])
                    if name == first_name and is_prepared:
                        self.test_in_foreground(name, stage, list(stage.runs))
                    elif name != first_name and prepared[name].result():
                        self.test_in_foreground(name, stage, [run for run in stage.runs if not run.untimed])
                if not all(test.done() for test in untimed):
                    print("\nwaiting for the tests in the background")
                for test in untimed:
                    test.result()
            finally:
                self.background.stop()
                self.foreground.stop()


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tools/test", allow_abbrev=False)
    parser.add_argument("--yes", action="store_true")
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--stage", nargs="+", action="extend", choices=STAGES, metavar="NAME")
    which.add_argument("--all", action="store_true")
    which.add_argument("--quick", action="store_true")
    return parser.parse_args()


def main() -> int:
    options = parse()
    chosen = {"quick": QUICK} if options.quick else STAGES if options.all else \
        {name: STAGES[name] for name in options.stage or ["default"]}
    sys.stdout.reconfigure(line_buffering=True)
    for ending in (signal.SIGTERM, signal.SIGHUP):  # A closed terminal does not reach the background's session.
        if signal.getsignal(ending) != signal.SIG_IGN:
            signal.signal(ending, signal.default_int_handler)
    os.environ.update(ENVIRONMENT)
    runner = Runner()
    runner.foreground.quietly(sys.executable, "-m", "compileall", *SHARED_PYTHON)
    with tempfile.TemporaryDirectory(prefix="hf-initdb-", dir="/tmp") as databases:
        # initdb runs once. Every private PostgreSQL starts from a copy of the result.
        os.chmod(databases, 0o711)
        if runner.foreground.quietly("tests/support/private_pg.py", "init", databases):
            os.environ["HOLDFAST_INITDB"] = f"{databases}/data"
        try:
            runner.run(chosen)
        except KeyboardInterrupt:
            runner.tally.count("the run was interrupted", False)
    print("\n".join(["", *runner.times, runner.tally.report()]))
    return 1 if runner.tally.failed else 0


if __name__ == "__main__":
    sys.exit(main())
