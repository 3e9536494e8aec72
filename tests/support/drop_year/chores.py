"""The administrator's work: pruning, erasures, strikes, credentials and the certificate."""
import pathlib
import re
import subprocess
import time

import harness
from clients.times import unix_time
from drop_year.books import Books, Purchase
from drop_year.callers import Callers
from drop_year.host import Host
from holdfastctl import OK, REFUSED

RETENTION_PAGE = harness.ROOT / "docs/operations/retention.md"
AUDIT_ENTRIES = 16_384  # that a node keeps
WARNING_MIN_S = 6 * 86400  # A weekly check must leave this much time to renew the certificate.


class Chores:
    def __init__(self, host: Host, callers: Callers, books: Books) -> None:
        self.host, self.callers, self.books = host, callers, books
        self.credentials: list[pathlib.Path] = []  # of support staff; all but the last are revoked

    def prune(self, events_before_s: float, orders_before_s: float) -> None:
        for subject, before_s in ("outbox", events_before_s), ("order", orders_before_s), ("sale", orders_before_s):
            self.host.ctl(subject, "prune", "--older-than", f"{round(1000 * (time.time() - before_s))}ms", "--yes")

    def erase(self, purchase: Purchase) -> None:
        self.host.ctl("user", "erase", purchase.user, "--yes")
        self.books.erased.add(purchase.user)
        self.books.happened["erasure"] += 1

    def repeat_erasures(self) -> None:
        """A recovery can bring back the users who were erased since the last dump."""
        for user in self._stored(self.books.erased):
            self.host.ctl("user", "erase", user, "--yes")

    def _stored(self, users: set[str]) -> set[str]:
        return users & {user for user, in self.host.sql("SELECT DISTINCT user_id FROM holdfast.orders")}

    def check_erasures(self) -> None:
        assert not self._stored(self.books.erased), self._stored(self.books.erased)

    def remove_strikes(self) -> None:
        """By the manual's commands, which must leave the denials."""
        before = self.host.ctl_json("denylist", "list", "--all")
        script, = re.findall(r"^```sh\n(holdfastctl denylist list.*?)^```", RETENTION_PAGE.read_text(encoding="utf-8"),
                             re.MULTILINE | re.DOTALL)
        environment = self.host.ctl_environment()
        environment["PATH"] = f"{pathlib.Path(self.host.holdfastctl).parent}:{environment['PATH']}"
        done = subprocess.run(["bash", "-eo", "pipefail", "-c", script], env=environment, capture_output=True, text=True,
                              check=False)
        assert done.returncode == 0, done.stderr
        after = {row["user_id"]: row["denied"] for row in self.host.ctl_json("denylist", "list", "--all")}
        lasting = {row["user_id"] for row in before if row["denied"] and unix_time(row["until"]) > time.time()}
        assert all(after.values()) and lasting <= set(after), (before, after)
        self.books.happened["removed strike"] += sum(not row["denied"] for row in before)

    def fill_audit_log(self) -> None:
        """The node's copy is a ring that would take most of the year to wrap, and would look like a leak until then."""
        paths = [f"/v1/denylist/nobody-{number}" for number in range(512)]
        for _ in range(AUDIT_ENTRIES // (2 * len(paths))):
            self.callers.send([("PUT", path, {}, "admin") for path in paths])
            self.callers.send([("DELETE", path, None, "admin") for path in paths])
        assert self.host.ctl_json("audit-log", "--limit", 1)[0]["id"] > AUDIT_ENTRIES

    def replace_credential(self) -> None:
        number = len(self.credentials)
        self.credentials.append(self.host.dir.with_name(f"helper-{number}.credential"))
        self.host.ctl("credential", "create", f"support/helper-{number}", self.credentials[-1],
                      "--root-key-file", self.host.dir / "root.key")
        if number > 0:
            self.host.ctl("credential", "revoke", f"support/helper-{number - 1}", "--yes")

    def check_credentials(self) -> None:
        for credential in self.credentials:
            status, says = (OK, ()) if credential == self.credentials[-1] else (REFUSED, "revoked")
            self.host.ctl("order", "list", "--limit", 1, "--cluster-key-file", credential, status=status, says=says)

    def certificate(self) -> tuple[bool, float]:
        """Whether `check` warns about the certificate, and when it expires."""
        rows = [row for row in self.host.ctl_json("check", "--config", self.host.dir / "gateway.ini", status=None)
                if row["subject"] == "certificate"]
        expires, = {found for row in rows for found in re.findall(r"\d{4}-\S+Z", row["detail"])}
        return any(row["verdict"] != "ok" for row in rows), unix_time(expires)

    def renew_certificate(self) -> None:
        """Only if `check` asks for it."""
        warns, expires_s = self.certificate()
        if warns:
            assert expires_s - time.time() >= WARNING_MIN_S, "the warning came too late"
            assert self.host.serve
            loaded = len(self.host.serve.find("loaded the TLS certificate"))
            self.host.setup()
            self.host.serve.wait_for("loaded the TLS certificate", loaded + 1)
            self.callers.trust_certificate()
            assert not self.certificate()[0], "setup did not renew the certificate"
            self.books.happened["renewed certificate"] += 1
