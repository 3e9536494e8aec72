"""Runs holdfastctl and checks its exit status. Cluster and Stage inherit from Holdfastctl, so all three are used alike:

    cli = Holdfastctl(programs.path(build, "holdfastctl"), HOLDFAST_POSTGRES_URL=url)
    cli.ctl("migrate", "up")
    cluster.ctl("sku", "get", "B", status=REFUSED, says="not found")
    cluster.ctl_json("sku", "get", "A")["available"]

An unexpected result is an AssertionError that shows the command and all of its output.
"""
from __future__ import annotations

import json
import os
import pathlib
import subprocess
from collections.abc import Mapping
from typing import Any

OK, FAILURE, USAGE, UNREACHABLE, REFUSED, UNKNOWN = range(6)


def clean_environment() -> dict[str, str]:
    """This process's environment without the variables that would point a program at another cluster or database."""
    return {name: value for name, value in os.environ.items() if not name.startswith(("HOLDFAST_", "PG"))}


class Holdfastctl:
    ctl_timeout_s: float = 120

    def __init__(self, program: str | pathlib.Path, **variables: str) -> None:
        self.holdfastctl = program
        self.variables = variables

    def ctl_environment(self) -> dict[str, str]:
        """A subclass adds the address and the credential of its cluster."""
        return {**clean_environment(), **self.variables}

    def ctl(self, *arguments: object, status: int | None = OK, says: str | tuple[str, ...] = (),
            stdin: str | None = None, environment: Mapping[str, str] | None = None,
            timeout: float | None = None, cwd: str | pathlib.Path | None = None) -> subprocess.CompletedProcess[str]:
        """Returns the finished process.

        status: the expected exit status; None accepts any. says: a text, or several, that standard error must
        contain. environment: further variables."""
        words = [str(argument) for argument in arguments]
        done = subprocess.run([str(self.holdfastctl), *words], capture_output=True, text=True, check=False, cwd=cwd,
                              input=stdin, stdin=subprocess.DEVNULL if stdin is None else None,
                              env={**self.ctl_environment(), **(environment or {})}, timeout=timeout or self.ctl_timeout_s,
                              start_new_session=True)  # Linux shares CPU time by session, and this one may be busy.
        missing = [text for text in ([says] if isinstance(says, str) else says) if text not in done.stderr]
        if status is not None and done.returncode != status:
            wrong = f"exit status {done.returncode} instead of {status}"
        elif missing:
            wrong = f"standard error does not contain {missing}"
        else:
            return done
        raise AssertionError(f"holdfastctl {' '.join(words)}: {wrong}\n{done.stdout}\n{done.stderr}")

    def ctl_json(self, *arguments: object, **how: Any) -> Any:
        """Like ctl with `-o json`, but returns the parsed output. None: the command failed and printed nothing."""
        end = arguments.index("--") if "--" in arguments else len(arguments)
        done = self.ctl(*arguments[:end], "-o", "json", *arguments[end:], **how)
        if done.returncode != OK and not done.stdout:
            return None
        return json.loads(done.stdout)

    def ctl_succeeds(self, *arguments: object, **how: Any) -> bool:
        """For conditions to wait for."""
        return self.ctl(*arguments, status=None, **how).returncode == OK
