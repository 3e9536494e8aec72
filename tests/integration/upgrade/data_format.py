#!/usr/bin/env python3
"""In which data format a cluster begins, when it can be raised, and what a restored cluster has.

Usage: data_format.py BUILD [NAME ...]     NAME: a test function below
"""
import json
import pathlib
import sys
import threading
import uuid
from typing import Any

import harness  # noqa: F401
import first_format
from cluster import Cluster
from private_pg import PrivatePostgres
from earlier_build import build_of
from skips import skip_part

OK, REFUSED = 0, 4
NEWEST, NEEDED = 5, 32  # the newest format, and the last migration that it needs
RAISE = ("cluster", "format", "raise", "--to", str(NEWEST), "--yes")
SKIPPED = 77


def cluster(build: pathlib.Path, *options: str, **more: Any) -> Cluster:
    """Begun by --new-cluster where it is entered."""
    return Cluster(build, **{"nodes": 1, "gateway": False, **more}, node_options=["--shards", "4", *options])


def in_force(c: Cluster) -> int:
    return json.loads(c.ctl("cluster", "format", "-o", "json").stdout)["format"]


def ctl(c: Cluster, status: int, *arguments: object) -> str:
    """What it says on standard error."""
    done = c.ctl(*arguments, check=False, timeout=120)
    assert done.returncode == status, (arguments, done.returncode, done.stdout, done.stderr)
    return done.stderr


def forget_migrations(server: PrivatePostgres, url: str, last: int) -> None:
    """As if a migration had stopped there."""
    server.sql("CREATE TABLE kept AS SELECT * FROM holdfast.schema_migrations", url=url)
    server.sql(f"DELETE FROM holdfast.schema_migrations WHERE version > {last}", url=url)


def remember_migrations(server: PrivatePostgres, url: str) -> None:
    server.sql("INSERT INTO holdfast.schema_migrations SELECT * FROM kept ON CONFLICT DO NOTHING; DROP TABLE kept", url=url)


def migrate(c: Cluster, url: str) -> None:
    ctl(c, OK, "migrate", "up", "--postgres-url", url)


def test_without_a_schema(build: pathlib.Path, server: PrivatePostgres) -> None:
    """It begins all the same, in format 1, and says what to do; the raise is refused until that is done."""
    url = server.database("empty")
    with cluster(build, "--postgres-url", url) as c:
        c.node(1).process.wait_for(rf"begins in data format 1, not {NEWEST}: PostgreSQL has migrations up to 0, "
                                   rf"and format {NEWEST} needs {NEEDED}: run holdfastctl migrate up. "
                                   rf"Then run holdfastctl cluster format raise --to {NEWEST}")
        shown = c.ctl("cluster", "format", "-o", "json")
        assert (json.loads(shown.stdout)["format"], json.loads(shown.stdout)["raise_to"]) == (1, NEWEST), shown.stdout
        assert f"cluster format raise --to {NEWEST}" in shown.stderr, shown.stderr
        assert "run holdfastctl migrate up" in ctl(c, REFUSED, *RAISE)
        migrate(c, url)
        forget_migrations(server, url, NEEDED - 1)
        assert f"up to {NEEDED - 1}, and format {NEWEST} needs {NEEDED}" in ctl(c, REFUSED, *RAISE)
        assert in_force(c) == 1
        remember_migrations(server, url)
        ctl(c, OK, *RAISE)
        assert in_force(c) == NEWEST


def test_migrated_meanwhile(build: pathlib.Path, server: PrivatePostgres) -> None:
    """Nodes and migrations are started together: the nodes wait for them."""
    url = server.database("meanwhile")
    c = cluster(build, "--postgres-url", url)
    c.node(1).start("--new-cluster")
    try:
        c.node(1).process.wait_for("a new cluster begins when its database is ready")
        assert not c.node(1).status()["ready"]
        migrate(c, url)
        c.wait_ready()
        assert in_force(c) == NEWEST
    finally:
        wrong = c.close()
    assert not wrong, wrong


def test_postgres_is_away(build: pathlib.Path, server: PrivatePostgres) -> None:
    url = server.database("away")
    nowhere = url.replace(server.dir, server.dir + "/nowhere")
    assert nowhere != url
    with cluster(build, "--postgres-url", nowhere) as c:
        c.node(1).process.wait_for(f"begins in data format 1, not {NEWEST}: PostgreSQL does not say whether it has the")
        assert "PostgreSQL does not say" in ctl(c, REFUSED, *RAISE)
        assert in_force(c) == 1


def test_one_of_two_servers(build: pathlib.Path, server: PrivatePostgres) -> None:
    first, second = server.database("first"), server.database("second")
    c = cluster(build)
    migrate(c, first)
    migrate(c, second)
    forget_migrations(server, second, 15)
    servers = pathlib.Path(c.path("servers"))
    servers.write_text(f"b {second}\n", encoding="utf-8")
    c.node_options += ["--postgres-url", first, "--postgres-servers-file", str(servers)]
    with c:
        c.node(1).process.wait_for(f"begins in data format 1, not {NEWEST}: PostgreSQL server 'b' has migrations up to 15")
        assert "PostgreSQL server 'b'" in ctl(c, REFUSED, *RAISE)
        remember_migrations(server, second)
        ctl(c, OK, *RAISE)


def refunded(c: Cluster, total: int, **more: object) -> dict[str, Any]:
    """What the gateway answers when the platform says how much of payment ch1 went back."""
    event = f"refund-{total}-{len(more)}"
    body = json.dumps({"type": "payment.refunded", "payment_id": "ch1", "refunded_amount": total, "currency": "EUR",
                       **more}).encode()
    return c.stage.call("POST", "/v1/payments/events", body, headers=c.stage.signature(event, body)).json


def test_parts_of_a_payment(build: pathlib.Path, server: PrivatePostgres) -> None:
    """Only the list knows them in format 2; once the format is raised, PostgreSQL does, too."""
    url = server.database("parts")
    c = cluster(build, gateway=True)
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
        assert nothing["outcome"] == "ignored" and "what was recorded as refunded before stays so" in nothing["detail"], nothing
        remember_migrations(server, url)
        ctl(c, OK, *RAISE)
        ctl(c, OK, "audit", "--postgres-url", url, "--wait", "60s")
        row, = server.sql("SELECT amount, refunded_amount, returned_at FROM holdfast.payments", url=url).splitlines()
        assert row == "1000|300|", row
        assert refunded(c, 0, as_of=1795363200)["refunded_amount"] == 300
        assert refunded(c, 1000)["state"] == "returned"


def test_cluster_init_migrates(build: pathlib.Path, server: PrivatePostgres) -> None:
    """With the rights of who runs it. Who may not is told, and the cluster begins without."""
    server.sql("CREATE ROLE guest LOGIN")
    for name, user, begins_in, says in (
            ("ours", "postgres", NEWEST, "migrations were applied"),
            ("theirs", "guest", 1,
             f"holdfastctl migrate up && holdfastctl cluster format raise --to {NEWEST} --confirm {NEWEST}")):
        url = server.database(name)
        c = cluster(build, "--postgres-url", url, nodes=2)
        try:
            for node in c.nodes:
                node.start()
            for node in c.nodes:
                node.process.wait_for("waits for 'holdfastctl cluster init'")
            done = c.ctl("cluster", "init", "--yes", "-o", "json", "--postgres-url", url.replace("user=postgres", f"user={user}"),
                         timeout=120)
            assert json.loads(done.stdout)["format"] == begins_in == in_force(c), done
            assert says in done.stderr, done.stderr
        finally:
            wrong = c.close()
        assert not wrong, wrong


def test_an_older_member(build: pathlib.Path, _server: PrivatePostgres) -> None:
    """One node of three runs the first release: the cluster begins in its format, and can be raised when it is upgraded."""
    c = cluster(build, nodes=3, cluster_key=True)
    new, old = c.holdfastd, build_of("4bd068a", build) / "server/holdfastd"
    c.holdfastd = old
    c.node(3).start()
    c.holdfastd = new
    try:
        for node in c.nodes[:2]:
            node.start("--new-cluster")
        c.wait_ready()
        assert in_force(c) == 1
        said = [line for node in c.nodes[:2] for line in node.process.lines if "begins in data format" in line]
        assert len(said) == 1, said
        assert f"1, not {NEWEST}: node 3 reads formats up to 1: upgrade its program" in said[0], said
        assert "node 3 reads formats up to 1" in ctl(c, REFUSED, *RAISE)
        c.node(3).stop()
        c.node(3).start()
        c.wait_ready()
        ctl(c, OK, *RAISE)
    finally:
        wrong = c.close()
    assert not wrong, wrong


def test_restored(build: pathlib.Path, _server: PrivatePostgres) -> None:
    """It has the format of its backup, and a gateway that runs finds it where the old cluster was."""
    c = cluster(build, nodes=3, gateway=True)
    program, c.holdfastd = c.holdfastd, first_format.program(build)
    with c:
        c.shop("S", "A", units=10)
        assert c.stage.place("S", "ann", "before").status == 201
        backup = c.path("backup")
        ctl(c, OK, "snapshot", "save", backup)
        for node in c.nodes:
            node.stop()
        c.holdfastd = program
        c.id = str(uuid.uuid4())
        members = [word for node in c.nodes for word in ("--member", node.member())]
        for node in c.nodes:
            node.dir += "-restored"
            ctl(c, OK, "snapshot", "restore", backup, "--data-dir", node.dir, "--id", node.id, "--cluster-id", c.id, *members)
            node.start()
        c.wait_ready()
        assert in_force(c) == 1
        c.stage.gateway.wait_for(f"cluster {c.id} has taken the place of cluster")
        c.wait("the hold, in this format too", lambda: c.stage.place("S", "ann", "after").code == "ON_HOLD")
        ctl(c, OK, "cluster", "resume", "--yes")
        c.wait("an order by the same gateway", lambda: c.stage.place("S", "ann", "after").status == 201)
        assert c.stage.expect(200, "GET", "/v1/skus/A", who="backend").json["reserved"] == 2


def main() -> int:
    build = pathlib.Path(sys.argv[1]).resolve()
    tests = {name: test for name, test in globals().items() if name.startswith("test_")}
    chosen = sys.argv[2:] or list(tests)
    failed: list[str] = []

    def run(name: str, server: PrivatePostgres) -> None:
        try:
            tests[name](build, server)
            print("ok", name, flush=True)
        except SystemExit as end:  # there is no older release here
            if end.code == SKIPPED:
                skip_part(name, "the older release is not in the history of this clone")
            else:
                failed.append(name)
        except BaseException as wrong:  # the others go on
            failed.append(name)
            print(f"FAILED {name}: {type(wrong).__name__} {wrong}", flush=True)

    with PrivatePostgres() as server:
        if server.url is None:
            print("skipped: PostgreSQL is not installed")
            return SKIPPED
        threads = [threading.Thread(target=run, args=(name, server)) for name in chosen]  # they wait most of the time
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
