"""A cluster of `holdfastctl demo up` for tests whose first argument is the build directory."""
import contextlib
import os
import sys
import tempfile
from collections.abc import Iterator, Sequence
from typing import Any

from clients.web import fetch
from clusters.demo import Demo
from demo_options import demo_options
from gateway_harness import Answer
from holdfastctl import OK, clean_environment

BUILD = os.path.abspath(sys.argv[1])
ENVIRONMENT = clean_environment()


class ScriptDemo(Demo):
    """The cluster that demo() runs, with the calls of a Cluster and of a Stage."""

    def __init__(self) -> None:
        super().__init__(BUILD + "/tools/ctl/holdfastctl", "")
        self.cli = self

    def ctl_environment(self) -> dict[str, str]:
        return ENVIRONMENT

    def expect(self, status: int | None, method: str, path: str, body: object = None, who: str | None = None,
               key: str | None = None, headers: dict[str, str] | None = None, listener: str = "public") -> Answer:
        """who: the role whose API key is sent. key: the idempotency key. The status None accepts any."""
        all_headers = {}
        if who is not None:
            with open(ENVIRONMENT[f"HOLDFAST_{who.upper()}_KEY_FILE"]) as file:
                all_headers["Authorization"] = "Bearer " + file.read().strip()
        if key is not None:
            all_headers["Idempotency-Key"] = f'"{key}"'
        url = ENVIRONMENT["HOLDFAST_ADMIN_URL" if listener == "admin" else "HOLDFAST_URL"]
        return fetch(url + path, method, body, {**all_headers, **(headers or {})}, status)


DEMO = ScriptDemo()


def ctl(*arguments: object, status: int = OK) -> Any:
    """What holdfastctl prints as JSON; if it is to fail, what it says."""
    return DEMO.ctl_json(*arguments) if status == OK else DEMO.ctl(*arguments, "-o", "json", status=status).stderr


def rows(statement: str) -> list[str]:
    return DEMO.sql(statement).splitlines()


@contextlib.contextmanager
def bare_demo(*options: object) -> Iterator[str]:
    """Runs `demo up` with these options only, and puts its addresses and secrets in ENVIRONMENT.

    Yields a temporary directory, in which `demo` is the cluster's own."""
    with tempfile.TemporaryDirectory(prefix="holdfast-demo-") as base:
        DEMO.dir, DEMO.options = f"{base}/demo", options
        with DEMO:
            ENVIRONMENT.update(DEMO.environment())
            yield base


@contextlib.contextmanager
def demo(*options: object, node_options: Sequence[str] = (), backup: bool = False) -> Iterator[str]:
    """bare_demo with the options of demo_options, which make it start quickly."""
    with tempfile.TemporaryDirectory(prefix="holdfast-options-") as folder, \
            demo_options(folder, *node_options, backup=backup) as quick, bare_demo(*quick, *options) as base:
        yield base
