#!/usr/bin/env python3
"""A cluster begins and sells in the released data format, whatever its database and its members are.

Usage: data_format.py BUILD [NAME ...]     NAME: a test function below
"""
import concurrent.futures
import functools
import lzma
import pathlib
import sys
import uuid
from typing import Any

import harness
import own_network
from cluster import Cluster
from clusters.persisting import persister, wait_persisted
from clusters.unstarted import nodes
from holdfastctl import REFUSED
from private_pg import PrivatePostgres
from earlier_build import PREVIOUS_RELEASE, SKIPPED, build_of
from skips import require_postgres, skip_part

sys.path.insert(0, str(harness.ROOT / "tests/golden"))
from check import Old, check_new_work  # noqa: E402

BUILD = harness.build()
RELEASED, NEEDED = 9, 37  # the format of new clusters, and the schema that nodes need
ADVICE = "holdfastctl migrate up"
OLD_DATA = harness.ROOT / "tests/golden/format5-3e526ac3"  # Its schema has no column for closed exchanges.


def cluster(*options: str, **more: Any) -> Cluster:
    """Begun by --new-cluster where it is entered."""
    return Cluster(BUILD, **{"nodes": 1, "gateway": False, **more}, node_options=["--shards", "4", *options])


def in_force(c: Cluster) -> int:
    return c.ctl_json("cluster", "format")["format"]


def forget_migrations(server: PrivatePostgres, url: str, last: int) -> None:
    """As if a migration had stopped there."""
    server.sql("CREATE TABLE kept AS SELECT * FROM holdfast.schema_migrations", url=url)
    server.sql(f"DELETE FROM holdfast.schema_migrations WHERE version > {last}", url=url)


def remember_migrations(server: PrivatePostgres, url: str) -> None:
    server.sql("INSERT INTO holdfast.schema_migrations SELECT * FROM kept ON CONFLICT DO NOTHING; DROP TABLE kept", url=url)


def migrate(c: Cluster, url: str) -> None:
    c.ctl("migrate", "up", "--postgres-url", url)


def advises_migration(c: Cluster) -> bool:
    return ADVICE in c.ctl("status", status=None).stderr


def sell(c: Cluster) -> None:
    assert in_force(c) == RELEASED
    c.ctl("sku", "put", "A")
    c.ctl("sku", "adjust", "A", "+1")
    c.ctl("sale", "put", "S", "--catalogue", "--currency", "EUR")
    c.ctl("order", "pay", c.ctl_json("order", "place", "S", "--user", "ann", "--line", "A")["order_id"])


def test_without_a_schema(server: PrivatePostgres) -> None:
    """It sells all the same, keeps its events, and says what to do."""
    url = server.database("empty")
    with cluster("--postgres-url", url) as c:
        sell(c)
        c.wait("the advice", lambda: advises_migration(c))
        assert c.node(1).status()["events_pending"] > 0
        migrate(c, url)
        c.ctl("audit", "--postgres-url", url, "--wait", "60s")
        c.wait("the end of the advice", lambda: not advises_migration(c))


def test_postgres_is_away(server: PrivatePostgres) -> None:
    """Neither a new cluster nor the raise of old data waits for it."""
    nowhere = f"host={server.dir}/nowhere dbname=shop"
    with cluster("--postgres-url", nowhere) as c:
        sell(c)
    with Old(BUILD, OLD_DATA, options=["--postgres-url", nowhere]) as c:
        c.wait("the raise", lambda: in_force(c) == RELEASED)
        c.ctl("cluster", "resume", "--no-postgres", "--yes")
        check_new_work(c)


def test_one_of_two_servers(server: PrivatePostgres) -> None:
    first, second = server.database("first"), server.database("second")
    c = cluster()
    migrate(c, first)
    migrate(c, second)
    forget_migrations(server, second, NEEDED - 1)
    servers = pathlib.Path(c.path("servers"))
    servers.write_text(f"b {second}\n", encoding="utf-8")
    postgres = ["--postgres-url", first, "--postgres-servers-file", str(servers)]
    c.node_options += postgres
    with c:
        sell(c)
        c.wait("the advice", lambda: advises_migration(c))
        remember_migrations(server, second)
        c.ctl("audit", *postgres, "--wait", "60s")


def test_cluster_init_migrates(server: PrivatePostgres) -> None:
    """With the rights of who runs it. Who may not is told, and the cluster begins without."""
    server.sql("CREATE ROLE guest LOGIN")
    for name, user, says in ("ours", "postgres", "migrations were applied"), ("theirs", "guest", "was not migrated"):
        url = server.database(name)
        with nodes(BUILD, 2, node_options=["--shards", "4", "--postgres-url", url]) as c:
            for node in c.nodes:
                node.start()
            for node in c.nodes:
                node.process.wait_for("waits for 'holdfastctl cluster init'")
            begun = c.ctl_json("cluster", "init", "--yes", "--postgres-url", url.replace("user=postgres", f"user={user}"),
                               says=says)
            assert begun["format"] == RELEASED == in_force(c), begun
            if user == "guest":
                c.wait("the advice", lambda: advises_migration(c))


def test_an_older_member(_server: PrivatePostgres) -> None:
    """One node of three runs the previous release."""
    old = build_of(PREVIOUS_RELEASE, BUILD) / "server/holdfastd"
    with nodes(BUILD, 3, node_options=["--shards", "4"]) as c:
        new, c.holdfastd = c.holdfastd, old
        c.node(3).start()
        c.holdfastd = new
        for node in c.nodes[:2]:
            node.start("--new-cluster")
        c.wait_ready()
        sell(c)
        c.check_digests()


def test_restored(_server: PrivatePostgres) -> None:
    """A gateway that runs finds it where the old cluster was."""
    c = cluster(nodes=3, gateway=True)
    with c:
        c.shop("S", "A", units=10)
        assert c.stage.place("S", "ann", "before").status == 201
        backup = c.path("backup")
        c.ctl("snapshot", "save", backup)
        for node in c.nodes:
            node.stop()
        c.id = str(uuid.uuid4())
        for node in c.nodes:
            node.dir += "-restored"
        c.restore(backup)
        for node in c.nodes:
            node.start()
        c.wait_ready()
        assert in_force(c) == RELEASED
        c.stage.gateway.wait_for(f"cluster {c.id} has replaced cluster")
        c.wait("the hold", lambda: c.stage.place("S", "ann", "after").code == "ON_HOLD")
        c.ctl("cluster", "resume", "--yes")
        c.wait("an order by the same gateway", lambda: c.stage.place("S", "ann", "after").status == 201)
        assert c.stage.expect(200, "GET", "/v1/skus/A", who="backend").json["reserved"] == 2


def test_a_dump_from_before_the_migration(server: PrivatePostgres) -> None:
    """The backup's dump has the schema of release 0.3.0, and its log has later changes. Then that dump replaces the database."""
    url, dump = server.database("old_dump"), lzma.decompress((OLD_DATA / "database.sql.xz").read_bytes())
    server.load(url, dump)
    with Old(BUILD, OLD_DATA, options=["--postgres-url", url]) as c:
        def is_closed(database: str) -> bool:
            return server.sql(f"SELECT exchanges_closed FROM holdfast.orders WHERE holdfast.order_id_text(id) = '{order}'",
                              url=database) == "t"

        order, backup = check_new_work(c), pathlib.Path(c.path("backup"))
        service = c.start_backup(backup, "--postgres-url", url)
        c.wait("the backup's dump", lambda: list(backup.glob("*/*.dump")))
        migrate(c, url)
        wait_persisted(c)
        c.ctl("order", "set", order, "--exchanges", "closed")
        restore = ("backup", "restore", backup, c.path("snapshot"), "--index", c.node(1).status()["commit_index"])
        c.wait("the backup's log", lambda: c.ctl_succeeds(*restore, "--no-postgres"))
        service.stop()
        rebuilt = server.database("old_dump_rebuilt")
        c.ctl(*restore, "--postgres-url", rebuilt, says="migrations were applied")
        assert is_closed(rebuilt)

        c.node(1).stop()
        server.sql("DROP SCHEMA holdfast CASCADE", url=url)
        server.load(url, dump)
        c.node(1).start()
        c.wait_ready()
        c.wait("the advice", lambda: advises_migration(c))
        c.ctl("persist", "accept-loss", "--yes", "--postgres-url", url, status=REFUSED, says=ADVICE)
        migrate(c, url)
        c.wait("the order's row", lambda: is_closed(url))
        c.wait("the end of the advice", lambda: not advises_migration(c))


def test_adoption_of_format_1(server: PrivatePostgres) -> None:
    """Format 1 stored no changes to stock or sales, so the hold stays although PostgreSQL knows of no loss."""
    data, url = harness.ROOT / "tests/golden/format1-6223a82", server.database("format_1")
    server.load(url, lzma.decompress((data / "database.sql.xz").read_bytes()))
    with Old(BUILD, data, restored=True, options=["--postgres-url", url]) as c:
        migrate(c, url)
        c.ctl("persist", "adopt", c.path("snapshot"), "--cluster-id", c.id, "--yes", "--postgres-url", url,
              says="changes to stock")
        assert c.stage.place("sale2", "newcomer", "too-early", sku="B2").code == "ON_HOLD"


def test_loss_before_the_import(server: PrivatePostgres) -> None:
    """A cluster was restored in format 8, and PostgreSQL has lost events before the leader could import the withheld units."""
    data, url = harness.ROOT / "tests/golden/format8-23f6113c", server.database("format_8")
    server.load(url, lzma.decompress((data / "database.sql.xz").read_bytes()))
    server.sql("UPDATE holdfast.watermark SET sequence = 0", url=url)
    with Old(BUILD, data, options=["--postgres-url", url]) as c:
        migrate(c, url)
        c.wait("the leader sees the gap", lambda: "lacks events" in persister(c).get("error", ""))
        c.ctl("persist", "accept-loss", "--dry-run", "--postgres-url", url, says="withheld for lost orders")


def outcome(name: str, running: concurrent.futures.Future) -> None:
    try:
        running.result()
    except SystemExit as end:
        assert end.code == SKIPPED, end
        skip_part(name, "the older release is not in the history of this clone")


def main() -> None:
    """The tests wait most of the time, so they run side by side."""
    require_postgres()
    own_network.enter()  # The recorded data names ports that another program may have here.
    tests = harness.tests_of(globals())
    with PrivatePostgres() as server, concurrent.futures.ThreadPoolExecutor(len(tests)) as pool:
        harness.run_cases({name: functools.partial(outcome, name, pool.submit(tests[name], server))
                           for name in sys.argv[2:] or tests})


if __name__ == "__main__":
    main()
