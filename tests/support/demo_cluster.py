"""A cluster of `holdfastctl demo up` for tests whose first argument is the build directory."""
import contextlib
import glob
import json
import os
import shlex
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from typing import Any

from demo_options import demo_options

BUILD = os.path.abspath(sys.argv[1])
ENVIRONMENT = {k: v for k, v in os.environ.items() if not k.startswith(("HOLDFAST_", "PG"))}


def ctl(*arguments: object, status: int = 0) -> Any:
    """What holdfastctl prints as JSON; if it is to fail, what it says."""
    done = subprocess.run([BUILD + "/tools/ctl/holdfastctl", *map(str, arguments), "-o", "json"], capture_output=True,
                          text=True, timeout=180, env=ENVIRONMENT)
    assert done.returncode == status, (arguments, done.returncode, done.stdout, done.stderr)
    return json.loads(done.stdout) if status == 0 else done.stderr


def rows(statement: str) -> list[str]:
    psql = glob.glob("/usr/lib/postgresql/*/bin/psql")[0]
    done = subprocess.run([psql, "-XqAt", "-v", "ON_ERROR_STOP=1", "-d", ENVIRONMENT["HOLDFAST_POSTGRES_URL"], "-c",
                           statement], capture_output=True, text=True, timeout=60, env=ENVIRONMENT)
    assert done.returncode == 0, done.stderr
    return done.stdout.splitlines()


@contextlib.contextmanager
def demo(*options: object, node_options: Sequence[str] = (), backup: bool = False) -> Iterator[str]:
    """Runs it meanwhile, with its addresses and secrets in ENVIRONMENT. Gives the directory above its own."""
    with tempfile.TemporaryDirectory(prefix="holdfast-demo-") as base, \
            demo_options(base, *node_options, backup=backup) as quick:
        ctl("demo", "up", "--dir", base + "/demo", "--wait", "120s", *quick, *options)
        try:
            with open(base + "/demo/env") as file:
                ENVIRONMENT.update(word.split("=", 1) for word in shlex.split(file.read(), comments=True) if "=" in word)
            yield base
        finally:
            ctl("demo", "down", "--dir", base + "/demo", "--wipe", "--yes")
