"""Finds Node.js and the test files of integrations/, and runs one such file."""
import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile

VERSION_MIN = 26
MISSING = (f"This stage needs Node.js {VERSION_MIN} or later, with npm. "
           "Install it from https://nodejs.org/en/download, and add its folder bin to PATH.")
SLOW = ".slow.test.ts"
RELEASE = ".release.test.ts"
ORDINARY = ".test.ts"
# These only catch a hang.
TIMEOUT_S = 600
SLOW_TIMEOUT_S = 1800
LONGER_TIMEOUTS_S = {"drill.slow.test.ts": 7200}  # The stage drill checks its speed.
SKIPPED = re.compile(r"^ *(?:not )?ok \d+ - (.*# (?:SKIP|TODO).*)$", re.MULTILINE)
RUNNING: set[int] = set()  # The process groups of the tests.


def find_search_path(path: str) -> str | None:
    """Returns a PATH with a recent Node.js first. tools/test puts /usr/bin first, where an older one may be."""
    for folder in path.split(os.pathsep):
        node = shutil.which("node", path=folder)
        if node:
            version = re.match(r"v(\d+)", subprocess.run([node, "--version"], capture_output=True, text=True, check=False).stdout)
            if version and int(version[1]) >= VERSION_MIN:
                found = path if node == shutil.which("node", path=path) else folder + os.pathsep + path
                return found if shutil.which("npm", path=found) else None
    return None


def ending_of(source: pathlib.Path) -> str:
    """The end of a test file's name, which decides its stage."""
    return next(ending for ending in (SLOW, RELEASE, ORDINARY) if source.name.endswith(ending))


def find_tests(packages: list[pathlib.Path], ending: str) -> list[tuple[pathlib.Path, pathlib.Path]]:
    """Returns each package with each of its test files. It looks at the sources, because dist keeps deleted tests."""
    return [(package, source.relative_to(package)) for package in packages
            for source in sorted(package.glob("test/**/*.test.ts")) if ending_of(source) == ending]


def run_test(package: pathlib.Path, source: pathlib.Path, environment: dict[str, str]) -> tuple[bool, list[str], str]:
    """Returns whether the file has tests and all passed, the tests that it skipped, and its output."""
    command = ["node", "--enable-source-maps", "--test-reporter=tap", str("dist" / source.with_suffix(".js"))]
    # A file instead of a pipe, which a server that the test left behind would keep open.
    with tempfile.TemporaryFile("w+", errors="replace") as log:
        with subprocess.Popen(command, cwd=package, env={**os.environ, **environment}, stdin=subprocess.DEVNULL, stdout=log,
                              stderr=log, process_group=0) as child:
            RUNNING.add(child.pid)
            try:
                child.wait(LONGER_TIMEOUTS_S.get(source.name, SLOW_TIMEOUT_S if source.name.endswith(SLOW) else TIMEOUT_S))
            except subprocess.TimeoutExpired as timeout:
                print(timeout, file=log, flush=True)
            end_group(child.pid, signal.SIGKILL)
            RUNNING.remove(child.pid)
        log.seek(0)
        output = log.read()
    return child.returncode == 0 and bool(re.search(r"^# tests [1-9]", output, re.MULTILINE)), SKIPPED.findall(output), output


def end_group(group: int, how: signal.Signals) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(group, how)


def interrupt() -> None:
    for group in list(RUNNING):
        end_group(group, signal.SIGTERM)
