#!/usr/bin/env python3
"""Carries out docs/operations/manual-setup.md, word by word: deploy_page.py BUILD|PACKAGE.deb

The package, of BUILD or given, is installed on three hosts (hosts.py); a fourth has a PostgreSQL. Then each block of the
page is used in order, where and how the line above it says to a reader:

    On host 1:   On each host:   On the database host, in `psql`:     with commands (sh) or statements (sql)
    On host 1, `/etc/holdfast/node.ini`:                              with a file's content (ini)
    The last command shows:                                           with what it must have printed (text)

A block that is not introduced like that fails the test, as does a command whose exit status is not 0. At last a whole
sale takes place on one host, with the installed programs alone. Exit status 77: this machine cannot do it.
"""
import collections
import concurrent.futures
import glob
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
import typing

import harness  # noqa: F401
import hosts
from skips import skip_part

ROOT = pathlib.Path(__file__).resolve().parents[3]
PAGE = ROOT / "docs/operations/manual-setup.md"
SKIP = 77
ADDRESSES = ("10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.9")  # three nodes and the database
FENCE = re.compile(r"^```(\w*)\n(.*?)^```$", re.MULTILINE | re.DOTALL)


class Failure(Exception):
    pass


def blocks(page: str) -> "list[tuple[int, str, str, str]]":
    """Line number, the line above that a reader sees, language, content."""
    found = []
    for match in FENCE.finditer(page):
        above = page[:match.start()].rstrip("\n")
        found.append((page.count("\n", 0, match.start()) + 1, above.rsplit("\n", 1)[-1], match[1], match[2]))
    return found


def compare(shown: str, printed: str) -> None:
    """The same words, but for numbers and their order; with … there may be more."""
    def words(text: str) -> "collections.Counter[str]":
        return collections.Counter(w for w in text.split() if w != "…" and not re.fullmatch(r"[\d.:]+", w))
    missing, more = words(shown) - words(printed), words(printed) - words(shown)
    if missing or more and "…" not in shown:
        raise Failure(f"the page shows\n{shown}but this was printed:\n{printed}")


class Reader:
    """Who follows the page."""

    def __init__(self, folder: pathlib.Path, package: pathlib.Path, addresses: "tuple[str, ...]" = ADDRESSES) -> None:
        *self.nodes, self.database = [hosts.Host(folder / address, address) for address in addresses]
        self.printed = ""
        self.audit = ""  # what the last block that ends with an audit printed
        for host in self.nodes:
            shutil.copy(package, host.root / "root")
        self.start_postgres()

    def start_postgres(self) -> None:
        binaries = sorted(glob.glob("/usr/lib/postgresql/*/bin"))[-1]
        self.do([self.database], "install -d -o postgres /run/postgresql /srv/pg")
        self.do([self.database], f"""
            {binaries}/initdb -D /srv/pg/data --auth-local=peer --auth-host=scram-sha-256 -E SQL_ASCII --locale=C --no-sync
            echo 'host all all 10.0.0.0/24 scram-sha-256' >> /srv/pg/data/pg_hba.conf
            {binaries}/pg_ctl -D /srv/pg/data -w -l /srv/pg/log -o '-c listen_addresses=* -c fsync=off' start >/dev/null
            """, "postgres")

    def do(self, where: "list[hosts.Host]", script: str, user: str = "root") -> None:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for host, done in zip(where, pool.map(lambda h: h.run(script, user=user), where)):
                self.printed = done.stdout
                if done.returncode != 0:
                    raise Failure(f"exit status {done.returncode} on {host.address} of\n{script}\n{done.stdout}")

    def where(self, above: str) -> "list[hosts.Host]":
        if re.search(r"\bOn each host\b.*:$", above):
            return self.nodes
        if re.search(r"\bon the database host\b.*:$", above, re.IGNORECASE):
            return [self.database]
        named = re.search(r"\bon host (\d)\b.*:$", above, re.IGNORECASE)
        if not named:
            raise Failure(f"a reader is not told where to do this: {above!r}")
        return [self.nodes[int(named[1]) - 1]]

    def follow(self, above: str, language: str, content: str) -> None:
        file = re.search(r".*`(/[^`]+)`.*:$", above)  # the last path in the line
        if language == "text" and "shows:" in above:
            compare(content, self.last_output(content))
        elif language == "sh":
            self.do(self.where(above), content)
            if content.endswith("holdfastctl audit\n"):
                self.audit = self.printed
        elif language == "sql":
            self.do(self.where(above), f"psql -X -v ON_ERROR_STOP=1 <<'END'\n{content}END", "postgres")
        elif language == "ini" and file:
            for host in self.where(above):
                host.write(file[1], content)
            example = (ROOT / "packaging/examples" / pathlib.Path(file[1]).name).read_text(encoding="utf-8")
            if re.sub(r"^;.*\n", "", example, flags=re.MULTILINE) != content:
                raise Failure(f"packaging/examples has another {file[1]}")
        else:
            raise Failure(f"a reader does not know what to do with this ({language or 'no language'}): {above!r}")

    def follow_page(self, page: pathlib.Path) -> None:
        for number, above, language, content in blocks(page.read_text(encoding="utf-8")):
            begun = time.monotonic()
            try:
                self.follow(above, language, content)
            except Failure as e:
                raise Failure(f"{page}:{number}: {e}") from None
            print(f"{page.name}:{number}: {above[-60:]} {time.monotonic() - begun:.1f} s", flush=True)
        if "audit: all green" not in self.audit:
            raise Failure(f"{page} does not lead to a green audit:\n{self.audit}")

    def look_around(self) -> None:
        """What the page promises beside its commands, and what the package does for who has only one machine."""
        one = self.nodes[:1]
        self.do(one, "holdfastctl cluster format | grep -E '^CAN BE RAISED TO +-$'")  # it began with the newest one
        if shutil.which("systemd-analyze"):
            self.do(one, "systemd-analyze verify --man=no /usr/lib/systemd/system/holdfast*.service")
            self.do(one, "systemd-analyze security --offline=true --threshold=19 /usr/lib/systemd/system/holdfast*.service")
        else:
            skip_part("the check of the systemd units", "systemd-analyze is not installed")
        self.do(one, "systemctl reload holdfastd holdfast-gateway; sleep 1; holdfastctl endpoint health; "
                     "curl -sSf http://10.0.0.1:8080/readyz")
        self.check_backup(one)
        self.revoke_third_host()
        self.write_access_log(one)
        self.do(one, "systemctl stop holdfast-gateway holdfastd; apt-get purge -y holdfast; ls /var/lib/holdfast/log; "
                     "ls /var/lib/holdfast-backup/*/log-*; "
                     "test ! -e /etc/holdfast; test ! -e /var/log/holdfast")
        self.do(self.nodes[1:2], """
            systemctl stop holdfast-gateway holdfastd
            holdfastctl demo up
            . .demo/env
            holdfast-bench sale --state .demo/demo.json --kill-leader --events
            holdfastctl audit""")

    def check_backup(self, where: "list[hosts.Host]") -> None:
        """The page leaves a backup running that has a snapshot, the log and the database."""
        self.do(where, """
            timeout 120 sh -c 'until ls /var/lib/holdfast-backup/*/postgres-*-main.dump; do sleep 0.2; done'
            holdfastctl status | grep -E '^BACKUP +ok'
            systemctl stop holdfast-backup
            holdfastctl backup verify /var/lib/holdfast-backup""")

    def revoke_third_host(self) -> None:
        """Its gateway and its holdfastctl are refused; those of the other hosts work."""
        self.do(self.nodes[2:], "cut -d ' ' -f 1 /etc/holdfast/gateway.credential /etc/holdfast/admin.credential")
        for name in self.printed.split():
            self.do(self.nodes[:1], f"holdfastctl credential revoke {name} --yes")
        self.do(self.nodes[2:], """
            timeout 60 sh -c 'while curl -sf http://127.0.0.1:8080/readyz; do sleep 0.1; done'
            (holdfastctl sku list 2>&1 || true) | grep 'was revoked'""")
        self.do(self.nodes[:2], """
            holdfastctl sku list
            curl -sSf http://127.0.0.1:8080/readyz
            curl -sSf http://127.0.0.1:8080/v1/sales/launch""")

    def write_access_log(self, where: "list[hosts.Host]") -> None:
        """With the line that monitoring.md shows, and nothing else."""
        line = re.search(r"`(access-log = (/\S+))`", (PAGE.parent / "monitoring.md").read_text(encoding="utf-8"))
        if not line:
            raise Failure("monitoring.md does not show how to have an access log")
        self.do(where, f"""
            echo '{line[1]}' >> /etc/holdfast/gateway.ini
            holdfast-gateway --config /etc/holdfast/gateway.ini --check-config
            systemctl restart holdfast-gateway
            curl -sSf --retry 60 --retry-delay 1 --retry-connrefused http://10.0.0.1:8080/livez
            until grep /livez {line[2]}; do sleep 0.1; done""")
        if shutil.which("logrotate"):
            self.do(where, f"""
                logrotate --force --state /root/rotated /etc/logrotate.d/holdfast
                grep /livez {line[2]}.1
                until test -e {line[2]}; do sleep 0.1; done
                curl -sSf http://10.0.0.1:8080/livez
                until grep /livez {line[2]}; do sleep 0.1; done""")
        else:
            skip_part("the rotation of the access log", "logrotate is not installed")
        self.do(where, "systemctl stop holdfast-gateway")

    def last_output(self, shown: str) -> str:
        """The last command's: it prints as many lines as the page shows."""
        return "\n".join(self.printed.rstrip("\n").split("\n")[-shown.count("\n"):])


def logs() -> str:
    text = ""
    for host in hosts.Host.made:
        for log in sorted((host.root / "var/log").glob("holdfast*.log")):
            text += f"\n== {host.address} {log.name}\n" + "\n".join(log.read_text(errors="replace").splitlines()[-15:])
    return text


def make_package(build: pathlib.Path, folder: pathlib.Path) -> pathlib.Path:
    """Of the programs that are built already, if they were built for /usr; else of a build of its own."""
    if build.suffix == ".deb":
        return pathlib.Path(shutil.copy(build, folder))
    words = [ROOT / "tools/package", "--build", build]
    done = subprocess.run(words, cwd=folder, capture_output=True, text=True, check=False)
    if done.returncode != 0 and "is configured for" in done.stderr:
        words[-1] = build / "package"
        done = subprocess.run(words, cwd=folder, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Failure(f"tools/package failed:\n{done.stderr}")
    return folder / done.stdout.split()[-1]


def run_with_package(test: "typing.Callable[[pathlib.Path, pathlib.Path], None]") -> int:
    """Calls test(folder, package) in namespaces of its own, and returns the exit status."""
    needed = ("dh", "apt-get", "unshare", "nsenter", "ip", "setpriv", "openssl", "curl")
    absent = [p for p in needed if shutil.which(p) is None]
    if os.geteuid() != 0 or absent or not glob.glob("/usr/lib/postgresql/*/bin/initdb"):
        print(f"skipped: needs root, PostgreSQL and {', '.join(needed)}")
        return SKIP
    build = pathlib.Path(sys.argv[1]).resolve()
    if hosts.ENTERED not in os.environ:
        with tempfile.TemporaryDirectory(prefix="holdfast-hosts-") as folder:
            os.chmod(folder, 0o755)
            os.environ["HOLDFAST_TEST_FOLDER"] = folder
            try:
                make_package(build, pathlib.Path(folder))
            except Failure as e:
                print(e)
                return 1
            hosts.enter()
    hosts.enter()
    folder = pathlib.Path(os.environ["HOLDFAST_TEST_FOLDER"])
    try:
        test(folder, next(folder.glob("holdfast_*.deb")))
    except Failure as e:
        print(f"{e}\n{logs()}")
        return 1
    return 0


def deploy(folder: pathlib.Path, package: pathlib.Path) -> None:
    reader = Reader(folder, package)
    reader.follow_page(PAGE)
    reader.look_around()


if __name__ == "__main__":
    sys.exit(run_with_package(deploy))
