#!/usr/bin/env python3
"""In which data format a cluster begins, when it can be raised, and what a restored cluster has.

Usage: data_format.py BUILD [NAME ...]     NAME: a test function below
"""
import concurrent.futures
import functools
import json
import lzma
import pathlib
import sys
import uuid
from typing import Any

import harness
import first_format
from cluster import Cluster
from clusters.persisting import persister, wait_persisted
from clusters.unstarted import nodes
from holdfastctl import REFUSED
from private_pg import PrivatePostgres
from earlier_build import SKIPPED, build_of
from skips import require_postgres, skip_part

sys.path.insert(0, str(harness.ROOT / "tests/golden"))
from check import Old, check_new_work  # noqa: E402

BUILD = harness.build()
RELEASED, NEEDED = 9, 37  # the format of new clusters, and the last migration that it needs
RAISE = ("cluster", "format", "raise", "--to", str(RELEASED), "--yes")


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


def test_without_a_schema(server: PrivatePostgres) -> None:
    """It begins all the same, in format 1, and says what to do; the raise is refused until that is done."""
    url = server.database("empty")
    with cluster("--postgres-url", url) as c:
        c.node(1).process.wait_for(rf"begins in data format 1, not {RELEASED}: PostgreSQL has migrations up to 0, "
                                   rf"and format {RELEASED} needs {NEEDED}: run holdfastctl migrate up. "
                                   rf"Then run holdfastctl cluster format raise --to {RELEASED}")
        shown = c.ctl_json("cluster", "format", says=f"cluster format raise --to {RELEASED}")
        assert (shown["format"], shown["raise_to"]) == (1, RELEASED), shown
        c.ctl(*RAISE, status=REFUSED, says="run holdfastctl migrate up")
        migrate(c, url)
        forget_migrations(server, url, NEEDED - 1)
        c.ctl(*RAISE, status=REFUSED, says=f"up to {NEEDED - 1}, and format {RELEASED} needs {NEEDED}")
        assert in_force(c) == 1
        remember_migrations(server, url)
        c.ctl(*RAISE)
        assert in_force(c) == RELEASED


def test_migrated_meanwhile(server: PrivatePostgres) -> None:
    """Nodes and migrations are started together: the nodes wait for them."""
    url = server.database("meanwhile")
    with nodes(BUILD, 1, node_options=["--shards", "4", "--postgres-url", url]) as c:
        c.node(1).start("--new-cluster")
        c.node(1).process.wait_for("a new cluster begins when its database is ready")
        assert not c.node(1).status()["ready"]
        migrate(c, url)
        c.wait_ready()
        assert in_force(c) == RELEASED


def test_postgres_is_away(server: PrivatePostgres) -> None:
    url = server.database("away")
    nowhere = url.replace(server.dir, server.dir + "/nowhere")
    assert nowhere != url
    with cluster("--postgres-url", nowhere) as c:
        c.node(1).process.wait_for(f"begins in data format 1, not {RELEASED}: cannot check whether PostgreSQL has the")
        c.ctl(*RAISE, status=REFUSED, says="cannot check whether PostgreSQL")
        assert in_force(c) == 1


def test_one_of_two_servers(server: PrivatePostgres) -> None:
    first, second = server.database("first"), server.database("second")
    c = cluster()
    migrate(c, first)
    migrate(c, second)
    forget_migrations(server, second, 15)
    servers = pathlib.Path(c.path("servers"))
    servers.write_text(f"b {second}\n", encoding="utf-8")
    c.node_options += ["--postgres-url", first, "--postgres-servers-file", str(servers)]
    with c:
        c.node(1).process.wait_for(f"begins in data format 1, not {RELEASED}: PostgreSQL server 'b' has migrations up to 15")
        c.ctl(*RAISE, status=REFUSED, says="PostgreSQL server 'b'")
        remember_migrations(server, second)
        c.ctl(*RAISE)


def refunded(c: Cluster, total: int, **more: object) -> dict[str, Any]:
    """What the gateway answers when the platform says how much of payment ch1 went back."""
    event = f"refund-{total}-{len(more)}"
    body = json.dumps({"type": "payment.refunded", "payment_id": "ch1", "refunded_amount": total, "currency": "EUR",
                       **more}).encode()
    return c.stage.call("POST", "/v1/payments/events", body, headers=c.stage.signature(event, body)).json


def test_parts_of_a_payment(server: PrivatePostgres) -> None:
    """Only the list knows them in format 2; once the format is raised, PostgreSQL does, too."""
    url = server.database("parts")
    c = cluster(gateway=True)
    migrate(c, url)
    forget_migrations(server, url, 29)
    c.node_options += ["--postgres-url", url]
    with c:
        assert in_force(c) == 2
        body = json.dumps({"type": "payment.succeeded", "payment_id": "ch1", "amount": 1000, "currency": "EUR"}).encode()
        c.wait("the gateway knows the format", lambda: c.stage.call(
            "POST", "/v1/payments/events", body, headers=c.stage.signature("paid", body)).json.get("outcome") == "unmatched")
        assert refunded(c, 300)["refunded_amount"] == 300
        nothing = refunded(c, 0, as_of=1795363200)
        assert nothing["outcome"] == "ignored" and "the refunds already recorded remain" in nothing["detail"], nothing
        remember_migrations(server, url)
        c.ctl(*RAISE)
        c.ctl("audit", "--postgres-url", url, "--wait", "60s")
        row, = server.sql("SELECT amount, refunded_amount, returned_at FROM holdfast.payments", url=url).splitlines()
        assert row == "1000|300|", row
        assert refunded(c, 0, as_of=1795363200)["refunded_amount"] == 300
        assert refunded(c, 1000)["state"] == "returned"


def test_cluster_init_migrates(server: PrivatePostgres) -> None:
    """With the rights of who runs it. Who may not is told, and the cluster begins without."""
    server.sql("CREATE ROLE guest LOGIN")
    for name, user, begins_in, says in (
            ("ours", "postgres", RELEASED, "migrations were applied"),
            ("theirs", "guest", 1,
             f"holdfastctl migrate up && holdfastctl cluster format raise --to {RELEASED} --confirm {RELEASED}")):
        url = server.database(name)
        with nodes(BUILD, 2, node_options=["--shards", "4", "--postgres-url", url]) as c:
            for node in c.nodes:
                node.start()
            for node in c.nodes:
                node.process.wait_for("waits for 'holdfastctl cluster init'")
            begun = c.ctl_json("cluster", "init", "--yes", "--postgres-url", url.replace("user=postgres", f"user={user}"),
                               says=says)
            assert begun["format"] == begins_in == in_force(c), begun


def test_an_older_member(_server: PrivatePostgres) -> None:
    """One node of three runs the first release: the cluster begins in its format, and can be raised when it is upgraded."""
    old = build_of("4bd068a", BUILD) / "server/holdfastd"
    with nodes(BUILD, 3, node_options=["--shards", "4"], cluster_key=True) as c:
        new, c.holdfastd = c.holdfastd, old
        c.node(3).start()
        c.holdfastd = new
        for node in c.nodes[:2]:
            node.start("--new-cluster")
        c.wait_ready()
        assert in_force(c) == 1
        said = [line for node in c.nodes[:2] for line in node.process.lines if "begins in data format" in line]
        assert len(said) == 1, said
        assert f"1, not {RELEASED}: node 3 reads formats up to 1: upgrade it." in said[0], said
        c.ctl(*RAISE, status=REFUSED, says="node 3 reads formats up to 1")
        c.node(3).stop()
        c.node(3).start()
        c.wait_ready()
        c.ctl(*RAISE)


def test_restored(_server: PrivatePostgres) -> None:
    """It has the format of its backup, and a gateway that runs finds it where the old cluster was."""
    c = cluster(nodes=3, gateway=True)
    program, c.holdfastd = c.holdfastd, first_format.program(BUILD)
    with c:
        c.shop("S", "A", units=10)
        assert c.stage.place("S", "ann", "before").status == 201
        backup = c.path("backup")
        c.ctl("snapshot", "save", backup)
        for node in c.nodes:
            node.stop()
        c.holdfastd = program
        c.id = str(uuid.uuid4())
        for node in c.nodes:
            node.dir += "-restored"
        c.restore(backup)
        for node in c.nodes:
            node.start()
        c.wait_ready()
        assert in_force(c) == 1
        c.stage.gateway.wait_for(f"cluster {c.id} has replaced cluster")
        c.wait("the hold, in this format too", lambda: c.stage.place("S", "ann", "after").code == "ON_HOLD")
        c.ctl("cluster", "resume", "--yes")
        c.wait("an order by the same gateway", lambda: c.stage.place("S", "ann", "after").status == 201)
        assert c.stage.expect(200, "GET", "/v1/skus/A", who="backend").json["reserved"] == 2


def test_a_dump_from_before_the_migration(server: PrivatePostgres) -> None:
    """The data and the schema are those of release 0.3.0, which has no column for closed exchanges."""
    golden, url = harness.ROOT / "tests/golden/format5-3e526ac3", server.database("old_dump")
    server.load(url, lzma.decompress((golden / "database.sql.xz").read_bytes()))
    lacks = f"format {RELEASED} needs {NEEDED}: run holdfastctl migrate up"
    with Old(BUILD, golden, options=["--postgres-url", url]) as c:
        def warns() -> bool:
            return any(lacks in warning for warning in c.ctl_json("status", status=None)["warnings"])

        def is_closed(database: str) -> bool:
            return server.sql(f"SELECT exchanges_closed FROM holdfast.orders WHERE holdfast.order_id_text(id) = '{order}'",
                              url=database) == "t"

        order, backup = check_new_work(c), pathlib.Path(c.path("backup"))
        wait_persisted(c)
        dump = server.dump(url)
        service = c.start_backup(backup, "--postgres-url", url)
        c.wait("the backup's dump", lambda: list(backup.glob("*/*.dump")))
        migrate(c, url)
        c.ctl(*RAISE)
        assert not warns()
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
        c.wait("the warning", warns)
        c.wait("writing stops", lambda: "33 is needed" in persister(c).get("error", ""))  # which has that column
        c.ctl("persist", "accept-loss", "--yes", "--postgres-url", url, status=REFUSED, says=lacks)
        migrate(c, url)
        c.wait("the order's row", lambda: is_closed(url))
        c.wait("the end of the warning", lambda: not warns())


def outcome(name: str, running: concurrent.futures.Future) -> None:
    try:
        running.result()
    except SystemExit as end:
        assert end.code == SKIPPED, end
        skip_part(name, "the older release is not in the history of this clone")


def main() -> None:
    """The tests wait most of the time, so they run side by side."""
    require_postgres()
    tests = harness.tests_of(globals())
    with PrivatePostgres() as server, concurrent.futures.ThreadPoolExecutor(len(tests)) as pool:
        harness.run_cases({name: functools.partial(outcome, name, pool.submit(tests[name], server))
                           for name in sys.argv[2:] or tests})


if __name__ == "__main__":
    main()
