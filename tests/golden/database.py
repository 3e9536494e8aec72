#!/usr/bin/env python3
"""Today's node on the data and the database of an earlier version, before and after `migrate up`: README.md.

Usage: database.py BUILD [DIR…]      default: every format* beside this file that has a database

No row that was there may be lost or say anything else afterwards, and node and database must agree.
"""
import lzma
import pathlib
import sys
import time

from check import HERE, Old, check_new_work
from old_orders import check_failed_refund, check_old_orders, check_won_dispute

import own_network  # check.py has put these two on the path.
from private_pg import PrivatePostgres

SCHEMA_SERVED = 37  # Nodes neither read nor write an older schema.
# These move the clock and restart the node, so each runs on one recording.
LATER_CHECKS = {"format4-a582f06b": check_failed_refund, "format5-3e526ac3": check_won_dispute}
TABLES = """SELECT c.relname, string_agg(quote_ident(a.attname), ', ' ORDER BY a.attnum)
    FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
    WHERE c.relnamespace = 'holdfast'::regnamespace AND c.relkind IN ('r', 'p') AND NOT c.relispartition
        AND c.relname <> 'schema_migrations'
    GROUP BY c.relname ORDER BY c.relname"""
# What the shop's accounts are made of, to be read when a checksum differs.
SUMS = {"orders": "SELECT status, count(*), sum(amount), sum(refunded_amount) FROM holdfast.orders GROUP BY 1 ORDER BY 1",
        "refunds": "SELECT currency, restocked, count(*), sum(amount) FROM holdfast.refunds GROUP BY 1, 2 ORDER BY 1, 2",
        "payments": "SELECT outcome, count(*), sum(amount) FROM holdfast.payments GROUP BY 1 ORDER BY 1",
        "events": "SELECT type, count(*) FROM holdfast.outbox GROUP BY 1 ORDER BY 1"}


class Database:
    def __init__(self, server: PrivatePostgres, directory: pathlib.Path) -> None:
        self.server, self.url = server, server.database(directory.name)
        server.load(self.url, lzma.decompress((directory / "database.sql.xz").read_bytes()))

    def rows(self, statement: str) -> list[str]:
        return self.server.sql(statement, url=self.url).splitlines()

    def columns(self) -> dict[str, str]:
        """{table: its columns}"""
        return dict(row.split("|") for row in self.rows(TABLES))

    def content(self, columns: dict[str, str]) -> dict[str, object]:
        """{table: number and checksum of its rows, as far as these columns go}; and the sums."""
        parts = [f"SELECT '{table}', count(*), md5(string_agg(t::text, E'\\n' ORDER BY t::text))"
                 f" FROM (SELECT {names} FROM holdfast.{table}) t" for table, names in columns.items()]
        tables = dict(row.split("|", 1) for row in self.rows(" UNION ALL ".join(parts)))
        return {**{what: self.rows(statement) for what, statement in SUMS.items()}, **tables}


def sell_before_the_migration(c: Old) -> None:
    """The events wait in memory. The node stops afterwards, so that only the migration can change rows."""
    c.wait("the advice to migrate", lambda: "holdfastctl migrate up" in c.ctl("status", status=None).stderr)
    check_new_work(c)
    assert c.node(1).status()["events_pending"] > 0
    c.node(1).stop()


def migrate(c: Old, database: Database, columns: dict[str, str], before: dict[str, object]) -> None:
    for _ in range(2):  # the second has nothing to do
        c.ctl("migrate", "up", "--postgres-url", database.url)
        after = database.content(columns)
        changed = {what: (rows, after[what]) for what, rows in before.items() if after[what] != rows}
        assert not changed, f"other rows than before: {changed}"


def check(build: pathlib.Path, server: PrivatePostgres, directory: pathlib.Path) -> None:
    database = Database(server, directory)
    columns = database.columns()
    before = database.content(columns)
    assert all(before[what] for what in SUMS), before
    is_migrated = int(database.rows("SELECT max(version) FROM holdfast.schema_migrations")[0]) >= SCHEMA_SERVED
    c = Old(build, directory, options=["--postgres-url", database.url])
    if is_migrated:
        migrate(c, database, columns, before)
    with c:
        if not is_migrated:
            sell_before_the_migration(c)
            migrate(c, database, columns, before)
            c.node(1).start()
            c.wait_ready()
            c.wait("the gateway has a leader",
                   lambda: c.stage.call("GET", "/v1/skus/A1?consistency=strong", who="backend").status == 200)
        for _ in range(2):  # as it was, and with new work
            c.ctl("audit", "--postgres-url", database.url, "--wait", "60s", timeout=120)
            order = check_new_work(c)
            c.stage.expect(200, "POST", f"/v1/orders/{order}/refund", {"restock": True}, who="admin", listener="admin",
                           key=f"refund-{time.time_ns()}")
        check_old_orders(c)
        if directory.name in LATER_CHECKS:
            LATER_CHECKS[directory.name](c)
        c.ctl("audit", "--postgres-url", database.url, "--wait", "60s", timeout=120)
    print(f"{directory.name}: {len(columns)} tables migrated, audit green", flush=True)


def main() -> None:
    own_network.enter()  # The recorded data names ports that another program may have here.
    build = pathlib.Path(sys.argv[1])
    directories = [pathlib.Path(p) for p in sys.argv[2:]] or sorted(HERE.glob("format*-*"))
    with PrivatePostgres() as server:
        for directory in directories:
            if (directory / "database.sql.xz").exists():
                check(build, server, directory)


if __name__ == "__main__":
    main()
