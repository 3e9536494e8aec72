#!/usr/bin/env python3
"""A new database and one of any release have the same schema after `holdfastctl migrate up`: tables, columns in order, types,
defaults, indexes, constraints, triggers, rights and functions. Also one whose upgrade to 0.1.x had stopped on the way.

Usage: schema_equal.py BUILD
"""
import difflib
import hashlib
import lzma
import subprocess

import harness
from holdfastctl import Holdfastctl
from private_pg import PrivatePostgres, program
from skips import require_postgres

MIGRATIONS = sorted((harness.ROOT / "tests/golden/migrations").glob("*.sql"))
STAGES = (1, 4, 8, 12, 14, 22, 25, 29)
SHARDS = 256  # as many for so few locks as 1,024 for those of an ordinary server
FUNCTIONS = """SELECT pg_get_functiondef(oid) FROM pg_proc WHERE pronamespace = 'holdfast'::regnamespace
    ORDER BY oid::regprocedure::text"""
UNLIMITED = """SELECT count(*) FROM pg_inherits JOIN pg_attribute ON attrelid = inhrelid
    WHERE inhparent = 'holdfast.outbox'::regclass AND attnum > 0 AND coalesce(attstattarget, -1) NOT BETWEEN 0 AND 10"""
RESTORES = "SELECT obj_description('holdfast.watermark'::regclass, 'pg_class')"  # the clusters that a restore has replaced


def schema(url: str) -> list[str]:
    """Without the shards' parts, which the first leader creates."""
    done = subprocess.run([program("pg_dump"), "-s", "-n", "holdfast", "-T", "holdfast.*_[0-9][0-9][0-9][0-9]", "-d", url],
                          capture_output=True, check=True, text=True, timeout=60)
    return [line for line in done.stdout.splitlines() if line and not line.startswith(("--", "\\"))]


def apply_first(server: PrivatePostgres, url: str, count: int) -> None:
    """As earlier releases did, one after the other."""
    server.sql("""CREATE SCHEMA holdfast; CREATE TABLE holdfast.schema_migrations (version integer PRIMARY KEY,
        name text NOT NULL, sha256 text NOT NULL, applied_at timestamptz NOT NULL DEFAULT now())""", url)
    for file in MIGRATIONS[:count]:
        version, _, name = file.stem.partition("_")
        server.sql(file.read_text(encoding="utf-8"), url)
        server.sql(f"""INSERT INTO holdfast.schema_migrations
            VALUES ({int(version)}, '{name}', '{hashlib.sha256(file.read_bytes()).hexdigest()}')""", url)


def main() -> None:
    def migrate(url: str) -> list[str]:
        Holdfastctl(harness.build() / "tools/ctl/holdfastctl").ctl("migrate", "up", "--postgres-url", url)
        return schema(url)

    require_postgres()
    with PrivatePostgres("max_locks_per_transaction=10") as server:
        new = server.database("new")
        expected = migrate(new)
        assert "CREATE TABLE holdfast.orders (" in expected
        server.sql("SELECT holdfast.create_shards(0, 1)", new)
        assert server.sql(UNLIMITED, new) == "0"
        newest = server.sql("SELECT max(version) FROM holdfast.schema_migrations", new)
        others = {f"migration {stage}": server.database(f"migration{stage}") for stage in STAGES}
        for stage, url in zip(STAGES, others.values()):
            apply_first(server, url, stage)
        for first in range(0, SHARDS, 32):
            server.sql(f"SELECT holdfast.create_shards({first}, {first + 31})", url)
        for dump in sorted((harness.ROOT / "tests/golden").glob("format*/database.sql.xz")):
            others[dump.parent.name] = url = server.database(dump.parent.name)
            server.load(url, lzma.decompress(dump.read_bytes()))
            if server.sql("SELECT max(version) FROM holdfast.schema_migrations", url) == newest:
                assert server.sql(FUNCTIONS, url) == server.sql(FUNCTIONS, new), (
                    f"functions have changed since {dump.parent.name}, and no migration is new: the holdfastctl of that release "
                    "would bring the old ones back. Add a line to versions.txt.")
        for name, url in others.items():
            server.sql("""CREATE OR REPLACE FUNCTION holdfast.part_name(of_table text, of_shard integer) RETURNS text
                LANGUAGE sql AS 'SELECT NULL'; COMMENT ON TABLE holdfast.schema_migrations IS 'of another release'""", url)
            restores = server.sql(RESTORES, url)
            migrated = migrate(url)
            if restores:  # This comment is data, which the migration must keep.
                migrated.remove(f"COMMENT ON TABLE holdfast.watermark IS '{restores}';")
            differences = "\n".join(difflib.unified_diff(expected, migrated, "a new database", name, lineterm="", n=1))
            assert not differences, differences
            assert server.sql(UNLIMITED, url) == "0", name
            print(f"{name}: as a new database", flush=True)


if __name__ == "__main__":
    main()
