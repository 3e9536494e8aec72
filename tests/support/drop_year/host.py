"""The installation: what `holdfastctl setup --dir` makes on a host with 2 GB, run by `holdfastctl serve`."""
import pathlib
import re
import shutil
import signal
import subprocess
from typing import Any

import programs
from holdfastctl import Holdfastctl, clean_environment
from own_mounts import unshare_mounts
from private_pg import PrivatePostgres, psql
from processes import complaints, wait
from served_host import SERVICES, Serve

MEMORY_KB = 1_950_000  # what the kernel leaves of 2 GB
EVENTS_MAX = 38_000  # setup's choice for that memory
PATIENCE_S = 180


class Host(Holdfastctl):
    ctl_timeout_s = PATIENCE_S

    def __init__(self, build: pathlib.Path, folder: pathlib.Path, postgres: PrivatePostgres) -> None:
        self.dir = folder / "shop"
        self.postgres = postgres
        self.url = postgres.database("shop")
        self.serve: Serve | None = None
        self.starts = 0
        super().__init__(programs.path(build, "holdfastctl"), HOLDFAST_CONTEXT=str(self.dir / "ctl.ini"), HOLDFAST_TIMEOUT="60s")

    def __enter__(self) -> "Host":
        self.setup("--hosts", "localhost", "--postgres", self.url, "--shop-system", "yes")
        assert f"\nevents-max = {EVENTS_MAX}\n" in self.read("node.ini"), "setup did not choose the limits for 2 GB"
        return self

    def __exit__(self, *failure: Any) -> None:
        if self.serve:
            self.serve.__exit__(*failure)

    def setup(self, *options: str) -> None:
        """Setup runs in a mount namespace of its own, in which /proc/meminfo shows the small host's memory."""
        meminfo = self.dir.with_name("meminfo")
        meminfo.write_text(f"MemTotal: {MEMORY_KB} kB\nMemFree: {MEMORY_KB} kB\n")
        done = subprocess.run(["unshare", *unshare_mounts(), "sh", "-c", 'mount --bind "$0" /proc/meminfo && exec "$@"', meminfo,
                               self.holdfastctl, "setup", "--dir", self.dir, "--yes", *options],
                              env=clean_environment(), stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stderr

    def read(self, name: str) -> str:
        return (self.dir / name).read_text(encoding="utf-8")

    def edit(self, name: str, pattern: str, replacement: str) -> None:
        text, count = re.subn(pattern, replacement, self.read(name), flags=re.MULTILINE)
        assert count == 1, (pattern, text)
        (self.dir / name).write_text(text, encoding="utf-8")

    def sql(self, statement: str) -> list[list[str]]:
        return [line.split("|") for line in psql(self.url, statement, PATIENCE_S).splitlines()]

    def start(self) -> None:
        self.serve = Serve([str(self.holdfastctl), "serve", str(self.dir)])
        self.starts += 1
        self.serve.wait_for(r"listening kind=public", count=2)
        wait("a leader", lambda: self.ctl_succeeds("cluster", "database"), PATIENCE_S)

    def stop(self) -> None:
        """Also checks that no service had to be restarted."""
        assert self.serve
        started = self.serve.find(r"started (\S+) pid=")
        status = self.serve.finish(signal.SIGTERM)
        assert status == 0, f"serve exited with status {status}"
        assert sorted(started) == sorted(SERVICES) and not complaints(self.serve.lines), started
        self.serve = None

    def pids(self) -> dict[str, int]:
        assert self.serve
        return {service: self.serve.pid(service) for service in SERVICES}

    def usage(self) -> dict[str, int]:
        """How much of each limit of the cluster is in use."""
        return {limit["name"]: limit["used"] for limit in self.ctl_json("status", status=None)["limits"]}

    def wait_delivered(self) -> None:
        """Until the webhook has received every event so far."""
        wait("PostgreSQL has all events", lambda: self.ctl_json("persist", "status", status=None)["events_pending"] == 0,
             PATIENCE_S)
        behind = """SELECT FROM holdfast.watermark w LEFT JOIN holdfast.delivered d USING (shard)
                    WHERE EXISTS (SELECT FROM holdfast.outbox o
                                  WHERE o.shard = w.shard AND o.sequence > coalesce(d.sequence, 0))"""
        wait("the relay has delivered all events", lambda: self.sql(f"SELECT EXISTS ({behind})") == [["f"]], PATIENCE_S, 0.05)

    def wait_healthy(self) -> None:
        """Until `status` reports no problem and no warning, and the backup is current."""
        status: dict[str, Any] = {}

        def is_healthy() -> bool:
            status.update(self.ctl_json("status", status=None))
            return status["backup_state"] == "ok" and not (status["problems"] or status["warnings"] or status["sink_warnings"])
        try:
            wait("a healthy host", is_healthy, PATIENCE_S, 0.1)
        except AssertionError as error:
            raise AssertionError(f"{error}: {status}") from None

    def lose_and_recover(self) -> None:
        """The node's data and the database are lost. Only the configuration and the backup remain."""
        self.wait_healthy()
        self.stop()
        shutil.rmtree(self.dir / "data")
        self.postgres.sql("DROP DATABASE shop WITH (FORCE)")
        self.postgres.database("shop")
        summary = Holdfastctl(self.holdfastctl).ctl_json("recover", self.dir / "backup", "--dir", self.dir, "--yes",
                                                         timeout=10 * PATIENCE_S)
        assert summary["state"] == "on_hold", summary
        self.start()
        self.ctl("cluster", "resume", "--yes")
