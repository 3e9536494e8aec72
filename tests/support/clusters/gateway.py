"""One node and one gateway for all tests of a script, whose arguments are GATEWAY NODE [--https-workers] [NAME …].

With --https-workers, every gateway serves HTTPS and has two workers.
"""
import contextlib
import sys
from collections.abc import Callable, Iterator
from typing import Any

import harness
from gateway_harness import Stage


class RestartingStage(Stage):
    """A stage whose gateway a test can restart with other options."""
    changed = False

    def restart(self, *options: str, environment: dict[str, str] | None = None) -> None:
        self.changed = bool(options or environment)
        self.gateway.stop()
        self.start_gateway(*options, environment=environment)
        self.wait_ready()

    @contextlib.contextmanager
    def with_default_options(self, _test: str) -> Iterator["RestartingStage"]:
        if self.changed or not self.gateway.running():
            self.restart()
        yield self


def arguments() -> tuple[str, str, list[str]]:
    """Returns the gateway, the node and the names of the tests, and applies --https-workers."""
    if len(sys.argv) < 3:
        sys.exit(f"usage: {sys.argv[0]} GATEWAY NODE [--https-workers] [NAME …]")
    Stage.https_workers = "--https-workers" in sys.argv
    return sys.argv[1], sys.argv[2], [word for word in sys.argv[3:] if word != "--https-workers"]


def run_gateway_tests(script: dict[str, Any], prepare: Callable[[Stage], object] | None = None, https: bool = False) -> None:
    """Calls prepare(stage) once, and then test(stage) for the functions test_… of the script, in the order of the file."""
    gateway, node, names = arguments()
    order = {name.removeprefix("test_"): number for number, name in enumerate(harness.tests_of(script))}
    names.sort(key=lambda name: order.get(name.removeprefix("test_"), 0))
    with RestartingStage(gateway, node) as stage:
        if https:
            stage.use_https()
        stage.start()
        if prepare:
            prepare(stage)
        harness.run_tests(script, names=names, fixture=stage.with_default_options)
