"""A cluster of `holdfastctl demo up` for tests whose first argument is the build directory."""
import contextlib
import os
import pathlib
import shlex
import sys
import tempfile
from collections.abc import Iterator, Sequence
from typing import Any

from clients.web import fetch
from demo_options import demo_options
from gateway_harness import Answer
from holdfastctl import OK, Holdfastctl, clean_environment
from private_pg import psql

BUILD = os.path.abspath(sys.argv[1])
ENVIRONMENT = clean_environment()


class Demo(Holdfastctl):
    """The cluster that demo() runs, with the calls of a Cluster and of a Stage."""
    ctl_timeout_s = 300

    def ctl_environment(self) -> dict[str, str]:
        return ENVIRONMENT

    def sql(self, statement: str) -> str:
        return psql(ENVIRONMENT["HOLDFAST_POSTGRES_URL"], statement, timeout=300)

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


DEMO = Demo(BUILD + "/tools/ctl/holdfastctl")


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
        folder = pathlib.Path(base, "demo")
        try:
            ctl("demo", "up", "--dir", folder, "--wait", "120s", *options)
            words = shlex.split((folder / "env").read_text(), comments=True)
            ENVIRONMENT.update(word.split("=", 1) for word in words if "=" in word)
            yield base
        except Exception:
            for log in sorted(folder.glob("log/*.log")):
                print(f"--- {log.name} ---", *log.read_text(errors="replace").splitlines()[-25:], sep="\n", flush=True)
            raise
        finally:
            if (folder / "demo.json").exists():
                ctl("demo", "down", "--dir", folder, "--wipe", "--yes")


@contextlib.contextmanager
def demo(*options: object, node_options: Sequence[str] = (), backup: bool = False) -> Iterator[str]:
    """bare_demo with the options of demo_options, which make it start quickly."""
    with tempfile.TemporaryDirectory(prefix="holdfast-options-") as folder, \
            demo_options(folder, *node_options, backup=backup) as quick, bare_demo(*quick, *options) as base:
        yield base
