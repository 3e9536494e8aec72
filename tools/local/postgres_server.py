"""Creates, starts and stops a private PostgreSQL with the host's programs, for the demo, the fault tool and the tests.

A server has its data in DIR/data, its log in DIR/log and its Unix socket in DIR. It has no TCP port unless a setting
gives it one. PostgreSQL refuses to run as root, so root runs it as the user postgres. A program that fails is an
AssertionError with the end of the server's log; FileNotFoundError means that PostgreSQL is not installed.
"""
from __future__ import annotations

import os
import pathlib
import shutil
import subprocess

import programs
from processes import PATIENCE_S


def command(program: str, *words: object, version: str = "") -> list[str]:
    """The command line that runs one of PostgreSQL's programs as the server's user. The default version is the newest."""
    return [*programs.as_postgres(), f"{programs.postgres(version)}/{program}", *map(str, words)]


def give_to_server(path: str | pathlib.Path) -> None:
    if os.geteuid() == 0:
        shutil.chown(path, "postgres", "postgres")


def initdb_options(data: pathlib.Path, superuser: str, locale: str) -> list[str]:
    """Everybody who can reach the socket is trusted."""
    return ["-D", str(data), "-U", superuser, "--auth=trust", "-E", "UTF8", f"--locale={locale}"]


class PostgresServer:
    """A server for throwaway data: nothing is synced to disk unless it is started with fsync=on."""
    timeout_s = PATIENCE_S

    def __init__(self, directory: str | pathlib.Path) -> None:
        self.dir = pathlib.Path(directory)
        self.data = self.dir / "data"
        self.log = self.dir / "log"

    def environment(self) -> dict[str, str]:
        return {name: value for name, value in os.environ.items() if not name.startswith("PG")}

    def run(self, program: str, *words: object, check: bool = True,
            timeout: float | None = None) -> subprocess.CompletedProcess[str]:
        done = subprocess.run(command(program, *words), cwd="/", capture_output=True, text=True, check=False,
                              timeout=timeout or self.timeout_s, env=self.environment(), start_new_session=True)
        if check and done.returncode != 0:
            tail = self.log.read_text(errors="replace")[-2000:] if self.log.exists() else ""
            raise AssertionError(f"{program} of server {self.dir.name}: {done.stderr.strip()}\n{tail}")
        return done

    def create(self, template: str | pathlib.Path | None = None) -> None:
        """template: the data directory of a server that never ran. Copying it takes a twentieth of initdb's time."""
        give_to_server(self.dir)
        if template:
            subprocess.run(["cp", "-a", template, self.data], check=True)
        else:
            self.run("initdb", *initdb_options(self.data, superuser="postgres", locale="C"), "--no-sync")

    def create_standby(self, primary: "PostgresServer") -> None:
        """Copies a running server. Once started, this one follows it by streaming replication."""
        give_to_server(self.dir)
        self.run("pg_basebackup", "-D", self.data, "-h", primary.dir, "-U", "postgres", "-R", "-X", "stream",
                 "-c", "fast", "--no-sync")

    def start(self, *settings: str) -> None:
        """settings: NAME=VALUE. A later one overrides an earlier one."""
        defaults = ["listen_addresses=''", f"unix_socket_directories='{self.dir}'", "fsync=off"]
        self.pg_ctl("-l", self.log, "-o", " ".join(f"-c {setting}" for setting in [*defaults, *settings]), "start")

    def shut_down(self, mode: str = "fast", check: bool = True) -> None:
        """The mode "immediate" is like a crash: the next start runs recovery."""
        self.pg_ctl("-m", mode, "stop", check=check)

    def pg_ctl(self, *words: object, check: bool = True) -> None:
        self.run("pg_ctl", "-D", self.data, "-s", "-w", "-t", self.timeout_s, *words, check=check, timeout=self.timeout_s + 10)
