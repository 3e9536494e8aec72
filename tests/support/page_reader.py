"""Carries out a page of docs/operations on hosts (hosts.py), word for word.

Each block of the page is used in order, where and how the line above it says to a reader:

    On host 1:   On each host:   On the database host, in `psql`:     with commands (sh) or statements (sql)
    On hosts 2 and 3:   On the host:   (which is host 1)              with commands
    … exits with status 1. On host 1:                                 with a command that must end so
    On host 1, `/etc/holdfast/node.ini`:                              with a file's content (ini)
    The last command shows:                                           with what it must have printed (text)

A block that is not introduced like that fails the test, as does a command whose exit status is not 0.
"""
import collections
import concurrent.futures
import glob
import pathlib
import re
import shutil
import time
import typing

import hosts
from built_package import ROOT, Failure
from certificates import Authority

MANUAL_SETUP = ROOT / "docs/operations/manual-setup.md"
DEPLOY, CLUSTER = ROOT / "docs/operations/deploy.md", ROOT / "docs/operations/cluster.md"
NODES, DATABASE = ("10.0.0.1", "10.0.0.2", "10.0.0.3"), "10.0.0.9"
NAMES = ("one", "two", "three")
DOMAIN = "shop.example"  # resolves to host 1
FENCE = re.compile(r"^```(\w*)\n(.*?)^```$", re.MULTILINE | re.DOTALL)


def blocks(page: str) -> "list[tuple[int, str, str, str]]":
    """Line number, the line above that a reader sees, language, content."""
    found = []
    for match in FENCE.finditer(page):
        above = page[:match.start()].rstrip("\n")
        found.append((page.count("\n", 0, match.start()) + 1, above.rsplit("\n", 1)[-1], match[1], match[2]))
    return found


def find_section(page: str, heading: str) -> "re.Match[str]":
    """A section of level 2 or 3, with its subsections."""
    section = re.search(rf"^(###?) {heading}\n.*?(?=^(##|\1) |\Z)", page, re.MULTILINE | re.DOTALL)
    if not section:
        raise Failure(f"the page has no section {heading!r}")
    return section


def without_section(page: str, heading: str) -> str:
    """The other lines keep their numbers."""
    section = find_section(page, heading)[0]
    return page.replace(section, "\n" * section.count("\n"))


def only_section(page: str, heading: str) -> str:
    """Its lines keep their numbers."""
    section = find_section(page, heading)
    return "\n" * page.count("\n", 0, section.start()) + section[0]


def compare(shown: str, printed: str) -> None:
    """The same words, but for numbers and their order; with … there may be more."""
    def words(text: str) -> "collections.Counter[str]":
        return collections.Counter(w for w in text.split() if w != "…" and not re.fullmatch(r"[\d.:]+", w))
    missing, more = words(shown) - words(printed), words(printed) - words(shown)
    if missing or more and "…" not in shown:
        raise Failure(f"the page shows\n{shown}but this was printed:\n{printed}")


class Reader:
    """Who follows the page."""

    def __init__(self, folder: pathlib.Path, package: pathlib.Path, nodes: "tuple[str, ...]" = NODES,
                 database: str = DATABASE) -> None:
        """Boots a host at each address. The nodes have the package in /root; the database, if any, a running PostgreSQL."""
        self.folder, self.package = folder, package
        self.nodes = [hosts.Host(folder / address, address, name) for address, name in zip(nodes, NAMES)]
        self.database = hosts.Host(folder / database, database, "db") if database else None
        self.nodes[0].add_name(DOMAIN)
        self.printed = ""
        self.audit = ""  # what the last block that ends with an audit printed
        for host in self.nodes:
            shutil.copy(package, host.root / "root")
        if self.database:
            self.start_postgres()

    def trust_postgres(self, host: hosts.Host) -> None:
        """Adds the authority of the database host, as the pages require. It also survives update-ca-certificates."""
        file = "/usr/local/share/ca-certificates/database.crt"
        host.write(file, pathlib.Path(Authority(self.folder / "database-authority").file).read_text(encoding="ascii"))
        self.do([host], f"cat {file} >> /etc/ssl/certs/ca-certificates.crt")

    def issue_postgres_certificate(self) -> None:
        files = self.database.root / "root"
        Authority(self.folder / "database-authority").issue(str(files / "db.crt"), str(files / "db.key"),
                                                            names=["DNS:db", f"IP:{self.database.address}"])
        for host in self.nodes:
            self.trust_postgres(host)

    def start_postgres(self) -> None:
        binaries = sorted(glob.glob("/usr/lib/postgresql/*/bin"))[-1]
        self.issue_postgres_certificate()
        self.do([self.database], """
            install -d -o postgres /run/postgresql /srv/pg
            install -m 600 -o postgres /root/db.crt /root/db.key /srv/pg""")
        self.do([self.database], f"""
            {binaries}/initdb -D /srv/pg/data --auth-local=peer --auth-host=scram-sha-256 -E SQL_ASCII --locale=C --no-sync
            echo 'hostssl all all 10.0.0.0/24 scram-sha-256' >> /srv/pg/data/pg_hba.conf
            printf '%s\\n' ssl=on "ssl_cert_file='/srv/pg/db.crt'" "ssl_key_file='/srv/pg/db.key'" >> /srv/pg/data/postgresql.conf
            {binaries}/pg_ctl -D /srv/pg/data -w -l /srv/pg/log -o '-c listen_addresses=* -c fsync=off' start >/dev/null
            """, "postgres")

    def do(self, where: "list[hosts.Host]", script: str, user: str = "root", status: int = 0) -> None:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for host, done in zip(where, pool.map(lambda h: h.run(script, user=user), where)):
                self.printed = done.stdout
                if done.returncode != status:
                    raise Failure(f"exit status {done.returncode} on {host.address} of\n{script}\n{done.stdout}")

    def output(self, script: str) -> str:
        """What the script prints on host 1."""
        self.do(self.nodes[:1], script)
        return self.printed

    def wait_for(self, command: str, where: "list[hosts.Host] | None" = None) -> None:
        """Until it succeeds, by default on host 1."""
        self.do(where or self.nodes[:1], f"until {command}; do test $SECONDS -lt {hosts.PATIENCE_S}; sleep 0.2; done")

    def where(self, above: str) -> "list[hosts.Host]":
        if re.search(r"\bOn each host\b.*:$", above):
            return self.nodes
        if re.search(r"\bon the database host\b.*:$", above, re.IGNORECASE):
            return [self.database]
        if re.search(r"\bOn the host:$", above):
            return self.nodes[:1]
        named = re.search(r".*\bon hosts? (\d(?: and \d)?)\b.*:$", above, re.IGNORECASE)
        if not named:
            raise Failure(f"a reader is not told where to do this: {above!r}")
        return [self.nodes[int(number) - 1] for number in named[1].split(" and ")]

    def count_commands(self, page: pathlib.Path, heading: str) -> int:
        """The shell commands of a section, once for each host that runs them."""
        text = page.read_text(encoding="utf-8")
        return sum(len(self.where(above)) * len(re.split(r"\n|;|&&|\|", content.replace("\\\n", "").strip()))
                   for _, above, language, content in blocks(only_section(text, heading)) if language == "sh")

    def follow(self, above: str, language: str, content: str) -> None:
        file = re.search(r".*`(/[^`]+)`.*:$", above)  # the last path in the line
        if language == "text" and "shows:" in above:
            compare(content, self.last_output(content))
        elif language == "sh":
            self.do(self.where(above), content, status=1 if "exits with status 1. On " in above else 0)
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

    def follow_page(self, page: pathlib.Path, skipped: "tuple[str, ...]" = (),
                    after_each: typing.Callable[[], None] = lambda: None) -> None:
        """skipped: what does not apply to this reader: `## Heading`, or the first words of the line above a block."""
        self.audit = ""
        text = page.read_text(encoding="utf-8")
        for heading in [words.removeprefix("## ") for words in skipped if words.startswith("## ")]:
            text = without_section(text, heading)
        self.follow_blocks(page, text, skipped, after_each)
        self.expect_green_audit(page)

    def follow_sections(self, *sections: "tuple[pathlib.Path, str]",
                        after_each: typing.Callable[[], None] = lambda: None) -> None:
        """Follows only these sections, each given as its page and its heading."""
        self.audit = ""
        for page, heading in sections:
            self.follow_blocks(page, only_section(page.read_text(encoding="utf-8"), heading), (), after_each)
        self.expect_green_audit(sections[-1][0])

    def set_up_three_hosts(self) -> None:
        self.follow_sections((CLUSTER, "Set up three hosts"), (DEPLOY, "Sell something"))

    def follow_blocks(self, page: pathlib.Path, text: str, skipped: "tuple[str, ...]",
                      after_each: typing.Callable[[], None]) -> None:
        for number, above, language, content in blocks(text):
            if above.startswith(skipped):
                continue
            begun = time.monotonic()
            try:
                self.follow(above, language, content)
            except Failure as e:
                raise Failure(f"{page}:{number}: {e}") from None
            print(f"{page.name}:{number}: {above[-60:]} {time.monotonic() - begun:.1f} s", flush=True)
            after_each()

    def expect_green_audit(self, page: pathlib.Path) -> None:
        if "audit: all green" not in self.audit:
            raise Failure(f"{page} does not lead to a green audit:\n{self.audit}")

    def last_output(self, shown: str) -> str:
        """The last command's: it prints as many lines as the page shows."""
        return "\n".join(self.printed.rstrip("\n").split("\n")[-shown.count("\n"):])
