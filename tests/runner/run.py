"""Runs the stages of tools/test, one after the other.

Cluster tests leave the processors idle for much of their time. The background uses it at low priority, for the builds that
later tests need and for the tests that do not depend on real time.
"""
import argparse
import concurrent.futures
import contextlib
import dataclasses
import os
import pathlib
import shlex
import signal
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence

import node
import targets
import toolchain
from commands import LOW_PRIORITY, Commands
from stages import QUICK, STAGES, Build, Node, Run, Stage
from tally import Tally

ENVIRONMENT = {
    "CCACHE_NOHASHDIR": "1",  # What one checkout has compiled serves the others.
    "CCACHE_DEPEND": "1",  # A cache miss does not run the preprocessor separately, which saves a fifth.
    "MALLOC_PERTURB_": "0",  # Without it Meson chooses a random pattern.
}
PERTURB_PATTERN = "165"
# Hundreds of processes import these modules, and many of them write no bytecode.
SHARED_PYTHON = ("tools/local", "tools/chaos", "tests/support")
# Meson starts each test in a session of its own.
IN_BACKGROUND = (f"--wrapper={shlex.quote(LOW_PRIORITY)}", "--timeout-multiplier=20")


class Runner:
    def __init__(self) -> None:
        self.tally = Tally(skips_fail=bool(os.environ.get("SKIPS_FAIL")))
        self.foreground = Commands(background=False)
        self.background = Commands(background=True)
        self.node_path = node.find_search_path(os.environ["PATH"]) or ""
        # Each build and preparation happens once, because repeating it could disturb the tests of an earlier stage.
        self.made: dict[Build | tuple[str, ...], bool] = {}
        self.stages: list[Stage] = []
        self.built: dict[Build, set[str]] = {}
        self.times: list[str] = []

    def configure(self, commands: Commands, build: Build) -> bool:
        print(f"building {build.folder} with {build.compiler}")
        good = not build.before or commands.quietly(*build.before)
        good = good and (pathlib.Path(build.folder, "build.ninja").exists() or commands.quietly(
            "meson", "setup", build.folder, *build.options, **toolchain.environment(build)))
        return good and commands.quietly("ninja", "-C", build.folder, "build.ninja")  # Updates the list of tests.

    def compile(self, commands: Commands, build: Build, stages: Sequence[Stage]) -> bool:
        """No target is requested twice: after an edit or a commit, that would relink a program that tests are running."""
        if build not in self.built and not self.configure(commands, build):
            return False
        missing = targets.of_build(build, stages) - self.built.setdefault(build, set())
        self.built[build] |= missing
        return not missing or commands.quietly("ninja", "-C", build.folder, *sorted(missing))

    def build(self, commands: Commands, build: Build) -> bool:
        """Builds for all chosen stages at once, because some tests call Ninja, which must not run twice in one folder."""
        if build not in self.made:
            self.made[build] = self.tally.count(f"build {build.folder}", self.compile(commands, build, self.stages))
        return self.made[build]

    def build_for(self, stage: Stage, runs: list[Run]) -> bool:
        """Makes the part of the stage's build that these runs need."""
        good = self.compile(self.foreground, stage.build, [dataclasses.replace(stage, runs=tuple(runs))])
        if not good:
            self.made[stage.build] = self.tally.count(f"build {stage.build.folder}", False)
        return good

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
        tests = node.find_tests([pathlib.Path(package) for package in part.packages], part.ending)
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

    def test_in_foreground(self, name: str, stage: Stage, runs: list[Run], prepared: concurrent.futures.Future[bool]) -> None:
        if not runs and not (stage.node and (stage.node.checks or stage.node.packages)):
            return
        sys.stdout.write(f"\n== {name}\n")  # One write, so that the background cannot print into the line.
        with self.timing(name):
            for run in runs:
                if run.early or prepared.result():
                    self.test(self.foreground, name, stage, run)
            if stage.node and prepared.result():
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
        self.stages = list(chosen.values())
        (first_name, first), *later = chosen.items()
        early = [run for run in first.runs if run.early]
        # The foreground shows its progress, so it keeps the untimed tests if it has no others.
        overlaps = bool(later) or not all(run.untimed for run in first.runs)
        with concurrent.futures.ThreadPoolExecutor(1) as pool, self.timing("in all"):
            try:
                with self.timing("first build"):
                    can_start = self.build_for(first, early) if early else self.prepare(self.foreground, first_name, first)
                prepared = {first_name: pool.submit(lambda: can_start and self.prepare(self.background, first_name, first))}
                prepared |= {name: pool.submit(self.prepare, self.background, name, stage) for name, stage in later}
                untimed = [pool.submit(self.test_in_background, name, stage, run, prepared[name])
                           for name, stage in chosen.items() for run in stage.runs if run.untimed and overlaps]
                for name, stage in chosen.items():
                    if stage.alone:
                        concurrent.futures.wait([*prepared.values(), *untimed])
                    if can_start if name == first_name else prepared[name].result():
                        runs = [run for run in stage.runs if not (run.untimed and overlaps)]
                        self.test_in_foreground(name, stage, runs, prepared[name])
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
    with tempfile.TemporaryDirectory(prefix="hf-initdb-", dir="/tmp") as databases, tempfile.TemporaryDirectory() as home:
        if not os.access(os.environ.get("HOME", ""), os.W_OK):  # ccache and Chromium need one, also in a container.
            os.environ["HOME"] = home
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
