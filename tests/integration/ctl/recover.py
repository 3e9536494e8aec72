#!/usr/bin/env python3
"""`holdfastctl recover --dir` with the real services and PostgreSQL: refusals, losses, interruptions, repeated restores,
several database servers and three hosts. tests/integration/setup has the same command on hosts with systemd.

Usage: recover.py BUILD [TEST...]
"""
import contextlib
import fcntl
import json
import os
import pathlib
import pty
import re
import shutil
import signal
import subprocess
import tempfile
import uuid

import harness
import own_network
import programs
from faultclock import FaultClock
from faultio import Faults
from holdfastctl import FAILURE, REFUSED, USAGE, Holdfastctl, clean_environment
from own_mounts import unshare_mounts
from private_pg import PrivatePostgres, psql
from processes import wait
from served_host import SMALL_NODE, Serve
from skips import require_postgres, require_program

CTL = programs.path(harness.build(), "holdfastctl")
PLAIN = Holdfastctl(CTL)  # without a context
UNITS = 10
GAP = 1 << 32
SCREEN_LINES = 24
DAY_MS = 86_400_000
NOBODY = 65534


class Host(Holdfastctl):
    """A directory that `setup --dir` has made, without the services that a recovery only starts."""

    def __init__(self, folder):
        self.dir = folder
        super().__init__(CTL, HOLDFAST_CONTEXT=str(folder / "ctl.ini"))

    def set_up(self, *words, shards=4):
        PLAIN.ctl("setup", "--dir", self.dir, "--yes", *words)
        for name in "gateway.ini", "admin.ini", "relay.ini":
            (self.dir / name).unlink(missing_ok=True)
        # Setup chooses limits for this machine's memory. Small ones make each start, dump and restore quicker.
        small = {**SMALL_NODE, "shards": shards}
        kept = [line for line in (self.dir / "node.ini").read_text().splitlines() if line.partition(" = ")[0] not in small]
        (self.dir / "node.ini").write_text("\n".join([*kept, *(f"{name} = {value}" for name, value in small.items()), ""]))
        self.append("node.ini", f"listen-http = 127.0.0.1:720{self.option('id')}")

    def append(self, name, line):
        with open(self.dir / name, "a", encoding="utf-8") as file:
            print(line, file=file)

    def add_server(self, server, url):
        self.append("servers", f"{server} {url}")
        for name in "node.ini", "ctl.ini":
            self.append(name, f"postgres-servers-file = {self.dir}/servers")
        options = self.dir / "backup.conf"
        options.write_text(options.read_text().replace("OPTIONS=", f"OPTIONS=--postgres-servers-file {self.dir}/servers "))

    def option(self, name):
        return re.search(rf"^{name} = (.*)", (self.dir / "node.ini").read_text(), re.MULTILINE)[1]

    @contextlib.contextmanager
    def serve(self):
        with Serve([str(self.holdfastctl), "serve", str(self.dir)]) as server:
            server.pid("holdfastd")  # from then on, the signal stops the services in order
            yield
            server.finish(signal.SIGTERM)

    @contextlib.contextmanager
    def running(self):
        with self.serve():
            wait("a leader", lambda: self.ctl_succeeds("cluster", "database"))
            yield

    def words(self, backup, *more):
        return [str(word) for word in ("recover", backup, "--dir", self.dir, "--yes", *more)]

    def recover(self, backup, *more, **how):
        return PLAIN.ctl_json(*self.words(backup, *more), **how)

    def open_sale(self):
        self.ctl("sku", "put", "A")
        self.ctl("sku", "adjust", "A", f"+{UNITS}")
        self.ctl("sale", "put", "s", "--currency", "EUR", "--offer", "A=100", "--opens", "now", "--closes", "+24h")

    def sell(self, count):
        orders = [self.ctl_json("order", "place", "s", "--user", uuid.uuid4().hex, "--line", "A")["order_id"]
                  for _ in range(count)]
        for order in orders:
            self.ctl("order", "pay", order)
        return orders

    def available(self):
        return self.ctl_json("sku", "get", "A")["available"]

    def lease_token(self):
        return self.ctl_json("lease", "acquire", uuid.uuid4().hex, "--owner", "test", "--ttl", "1m")["fencing_token"]

    def copy_backup(self, name, has_dump=True):
        """With everything that the cluster has acknowledged."""
        folder = self.dir / "backup" / self.option("cluster-id")
        wait("a dump", lambda: not has_dump or list(folder.glob("*.dump")))
        committed = max(node["commit_index"] for node in self.ctl_json("endpoint", "status"))
        wait("the backup", lambda: self.ctl_succeeds("backup", "restore", folder, "probe", "--no-postgres", "--index", committed))
        os.unlink("probe")
        return pathlib.Path(shutil.copytree(self.dir / "backup", name, ignore=shutil.ignore_patterns("*.part"))).resolve()

    def export(self, name):
        return shutil.copytree(self.dir, name, ignore=shutil.ignore_patterns("data*", "backup"))

    def replace(self, export):
        """The host is lost, and a new one gets the exported configuration."""
        shutil.rmtree(self.dir)
        shutil.copytree(export, self.dir)

    def resume(self):
        self.ctl("order", "place", "s", "--user", "early", "--line", "A", status=REFUSED, says="has not resumed")
        self.ctl("cluster", "resume", "--yes")
        self.ctl("audit", "--wait", "60s", says="audit: all green")


class Shop:
    def __init__(self, server, name):
        self.server, self.name = server, name
        self.url = server.database(name)
        self.host = Host(pathlib.Path("host").resolve())

    def set_up(self, **how):
        self.host.set_up("--hosts", "localhost", "--postgres", self.url, **how)
        return self.host

    def lose_database(self, suffix=""):
        self.server.sql(f"DROP DATABASE {self.name}{suffix} WITH (FORCE)")
        self.server.database(self.name + suffix)

    def state(self):
        """All files, and whose the database is."""
        files = {path: path.is_file() and path.read_bytes() for path in pathlib.Path().rglob("*") if "lock" not in path.name}
        tables = psql(self.url, "SELECT count(*) FROM pg_tables WHERE schemaname = 'holdfast'")
        return files, tables != "0" and psql(self.url, "SELECT cluster_id FROM holdfast.cluster")

    def refuses(self, backup, says, *more, status=FAILURE):
        before = self.state()
        self.host.recover(backup, *more, status=status, says=says)
        assert self.state() == before, f"a refusal changed something: {says}"


def with_mount(mount, host, backup, *more):
    """Runs recover in a mount namespace, after a shell command."""
    return subprocess.run(["unshare", *unshare_mounts(), "sh", "-c", f'{mount} && exec "$@"', "-", host.holdfastctl,
                           *host.words(backup, *more)], env=clean_environment(), stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120, check=False)


def give_up_old_node(shop, backup):
    """The old node has later orders, so recover refuses. Returns the option that it offers for giving them up."""
    says = "start the old nodes that are intact"
    shop.refuses(backup, says)
    return re.search(r"(--index) (\d+)", PLAIN.ctl(*shop.host.words(backup), status=FAILURE, says=says).stderr).groups()


def damaged_copy(backup, pattern):
    copy = pathlib.Path(shutil.copytree(backup, f"damaged-{uuid.uuid4().hex}"))
    for path in copy.glob(f"*/{pattern}"):
        content = bytearray(path.read_bytes())
        content[len(content) // 2] ^= 1
        path.write_bytes(content)
    return copy


@contextlib.contextmanager
def at_the_question(host, backup):
    """Yields recover on a terminal, where it waits for the confirmation, and that terminal."""
    terminal, its_end = pty.openpty()
    words = [word for word in host.words(backup) if word != "--yes"]
    with subprocess.Popen([host.holdfastctl, *words], env=clean_environment(), stdin=its_end, stdout=its_end, stderr=its_end,
                          preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)) as process:
        os.close(its_end)
        try:
            read_until(terminal, "Type recover to continue")
            yield process, terminal
        finally:
            process.kill()
            os.close(terminal)


def read_until(terminal, text):
    said = ""
    with contextlib.suppress(OSError):
        while text not in said:
            said += os.read(terminal, 4096).decode()
    assert text in said, said


def check_the_question(shop, backup):
    host, before = shop.host, shop.state()
    with at_the_question(host, backup) as (process, _):
        process.send_signal(signal.SIGINT)
        assert process.wait() == -signal.SIGINT
    assert shop.state() == before, "Ctrl-C has left files behind"
    with at_the_question(host, backup) as (process, terminal), host.running():
        os.write(terminal, b"recover\n")
        read_until(terminal, "is still running on these hosts")
        assert process.wait() == FAILURE and not (host.dir / "recover.json").exists()


def check_refusals(shop, backup, state):
    host = shop.host
    shop.refuses("nowhere", "No such file")
    os.mkdir("empty")
    shop.refuses("empty", "contains no backup")
    shop.refuses(damaged_copy(backup, "*.snapshot"), "backup verify")
    shop.refuses(next(backup.glob("*/*.snapshot")), "recover did not write it")
    shop.refuses(backup, "cannot be used together", "--time", "now", "--index", "5", status=USAGE)
    for name in "root.key", "admin.credential", "backup.credential", "node.ini":
        os.rename(host.dir / name, "away")
        shop.refuses(backup, (name, "config import"))
        os.rename("away", host.dir / name)
    os.rename(host.dir / "admin.credential", "away")
    shutil.copy("old.credential", host.dir / "admin.credential")
    shop.refuses(backup, ("admin/old", "has been revoked", f"--root-key-file {host.dir}/root.key"))
    os.rename("away", host.dir / "admin.credential")

    node = (host.dir / "node.ini").read_text()
    (host.dir / "node.ini").write_text(node.replace(host.option("cluster-id"), str(uuid.uuid4())))
    shop.refuses(backup, "but this host is configured for cluster")
    (host.dir / "node.ini").write_text(node.replace("member = 1=", "listen-raft = :7001\nlisten-node = :7101\nmember = 2="))
    shop.refuses(backup, "node 1 is not among the members")
    (host.dir / "node.ini").write_text(node.replace("member = ", "member = 2=10.0.0.2:7002/10.0.0.2:7102, "))
    host.recover(backup, "--dry-run", *state, says=f"set this on every host first: {re.search('(?m)^member = .*', node)[0]}\n")
    (host.dir / "node.ini").write_text(node)
    record = {"holdfast_recover": 1, "request": "", "members": "", "index": 1, "first_index": 511 * GAP,
              "cluster_id": str(uuid.uuid4()), "from_cluster_id": str(uuid.uuid4())}
    (host.dir / "recover.json").write_text(json.dumps(record))
    shop.refuses(backup, "no order IDs are left", "--dry-run", *state)
    (host.dir / "recover.json").unlink()
    shop.refuses(shutil.copytree(backup, host.dir / "data/copy"), "which recover moves aside")
    shutil.rmtree(host.dir / "data/copy")
    os.chmod(".", 0o777)
    shop.refuses(backup, "other users can replace files")
    os.chmod(".", 0o700)

    before = shop.state()
    for mount in f"mount -t tmpfs -o size=1m none {host.dir}/data", "mount -t tmpfs -o size=4k none empty && cd empty":
        done = with_mount(mount, host, backup)
        assert done.returncode == FAILURE and "is too full" in done.stdout, done.stdout
    plan = host.recover(backup, "--dry-run", *state)
    assert any("move the old data aside" in step["action"] for step in plan), plan
    assert shop.state() == before


def check_export(host):
    """The data and the backup are in the configuration's directory."""
    pathlib.Path("passphrase").write_text("a long passphrase")
    rows = PLAIN.ctl_json("config", "export", "host.config", "--config-dir", host.dir, "--passphrase-file", "passphrase")
    assert {row["path"] for row in rows} == {str(path) for path in (host.dir, *host.dir.iterdir())
                                             if path.name not in ("data", "backup")}, rows


def check_copy_off_the_host(backup):
    """The manual's command, with a local destination, leaves the copy complete when the backup has been emptied."""
    require_program("rsync")
    source, destination = pathlib.Path(shutil.copytree(backup, "mirrored")).resolve(), pathlib.Path("off-host").resolve()
    command = re.search(r"^rsync .*?[^\\]$", (harness.ROOT / "docs/operations/deploy.md").read_text(), re.M | re.S)[0]
    assert command.count("backup.example:") == 1, command
    command = command.replace("/var/lib/holdfast-backup", str(source)).replace("backup.example:", f"{destination}/")
    destination.mkdir()
    subprocess.run(["sh", "-ec", command], check=True, capture_output=True)
    shutil.rmtree(source)
    source.mkdir()
    subprocess.run(["sh", "-ec", command], check=True, capture_output=True)
    PLAIN.ctl("backup", "verify", min(destination.iterdir()))


def test_refusals_and_losses(shop):
    host = shop.set_up()
    with host.running():
        host.open_sale()
        kept = host.sell(3)
        host.ctl("credential", "create", "admin/old", "old.credential", "--root-key-file", host.dir / "root.key")
        host.ctl("credential", "revoke", "admin/old", "--yes")
        backup = host.copy_backup("copy")
        lost = host.sell(5)
        host.ctl("audit", "--wait", "60s")
        complete = host.copy_backup("complete")
        check_export(host)
        host.recover(backup, status=FAILURE, says=("is still running", "nothing was changed"))
    old_id = host.option("cluster-id")
    state = give_up_old_node(shop, backup)
    check_refusals(shop, backup, state)
    check_the_question(shop, complete)  # After that copy, the node has only logged the time.
    check_copy_off_the_host(complete)

    # A mount point cannot be renamed, so its content goes one level deeper.
    done = with_mount(f"mount --bind {host.dir}/data {host.dir}/data", host, backup, *state)
    assert done.returncode == 0, done.stdout
    summary = done.stdout[done.stdout.index("\nCLUSTER"):]
    assert "off sale: 5\n" in summary and summary.count("\n") <= SCREEN_LINES, summary
    assert f"export HOLDFAST_CONTEXT={host.dir}/ctl.ini\n" in summary, summary
    assert old_id in next(host.dir.glob("data/damaged-*/identity")).read_text()
    assert not list(pathlib.Path().glob(".holdfast-*"))
    with host.running():
        assert host.available() == UNITS - len(kept) - len(lost)
        again = host.recover(backup, *state)
        assert (again["state"], again["cluster_id"]) == ("on_hold", host.option("cluster-id")), again
        assert again["losses"]["held_back"]["order"] == len(lost), again
        host.resume()
        wait("the new cluster's backup", lambda: list(host.dir.glob(f"backup/{again['cluster_id']}/*.snapshot")))
        assert host.available() == UNITS - len(kept) - len(lost)
        assert not set(host.sell(2)) & set(kept + lost)
        host.recover(backup, status=FAILURE, says="is still running")

    # The database has moved on, so the old backup does not fit it. The advice works.
    advice = PLAIN.ctl(*host.words(backup), status=FAILURE, says="the last recovery has created").stderr
    psql(shop.url, re.search("ALTER SCHEMA .*", advice)[0])
    shop.refuses(damaged_copy(backup, "*.dump"), "cannot fill it")
    host.recover(backup, "--dry-run", status=FAILURE, says=("warning: the backup is of cluster", "a newer backup", "old node"))

    # Only the backup knows the orders after the chosen state.
    earlier = host.recover(complete, "--index", again["index"])
    assert earlier["losses"]["held_back"]["order"] == len(lost), earlier
    assert earlier["first_index"] > again["first_index"] + GAP


def kill_at(host, backup, steps):
    """Kills recover when it has announced one of these steps. The pipe holds one message, so it cannot run far ahead."""
    reader, writer = os.pipe2(os.O_DIRECT)
    fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, 4096)
    with subprocess.Popen([host.holdfastctl, *host.words(backup)], env=clean_environment(), stdin=subprocess.DEVNULL,
                          stdout=subprocess.DEVNULL, stderr=writer) as process:
        os.close(writer)
        said = ""
        while not re.search(rf"^\[\d+/\d+\] .*({'|'.join(steps)})", said, re.MULTILINE):
            message = os.read(reader, 4096)
            assert message, f"recover has ended before {steps[0]!r}:\n{said}"
            said += message.decode()
        process.kill()
    os.close(reader)


def test_killed_in_each_step(shop):
    host = shop.set_up()
    with host.running():
        host.open_sale()
        kept = host.sell(1)
        backup = host.copy_backup("copy")
        kept += host.sell(2)
        newer = host.copy_backup("newer")
    shop.lose_database()

    # A recovery that was given up does not decide which state a later one restores.
    psql(shop.url, "CREATE SCHEMA holdfast")
    host.recover(backup, *give_up_old_node(shop, backup), status=FAILURE, says=("DROP SCHEMA holdfast", "failed at step"))
    PLAIN.ctl("setup", "--dir", host.dir, "--yes", status=FAILURE, says="repeat holdfastctl recover")
    psql(shop.url, "DROP SCHEMA holdfast")
    shutil.rmtree(backup)
    newer.rename(backup)

    steps = ["begin a new cluster", "the empty database|lacks of the backup", "restore node", "give the database",
             "write the new cluster ID", "settle the losses"]
    ids = set()
    for first in range(len(steps)):
        kill_at(host, backup, steps[first:])
        with contextlib.suppress(FileNotFoundError):
            cluster_id = json.loads((host.dir / "recover.json").read_text())["cluster_id"]
            if cluster_id in (host.dir / "data/identity").read_text():
                ids.add(cluster_id)
    host.recover(backup, "--index", 1 << 20, status=FAILURE, says="does not continue the interrupted recovery")
    assert ids == {host.recover(backup)["cluster_id"]}, ids
    with host.running():
        host.resume()
        assert [host.ctl_json("order", "get", order)["status"] for order in kept] == ["paid"] * len(kept)
        assert host.available() == UNITS - len(kept)


def test_no_id_is_used_twice(shop):
    """PostgreSQL is lost each time too, so nothing knows of the orders after the backup."""
    host = shop.set_up()
    first_export = host.export("first-export")
    with host.running():
        host.open_sale()
        orders = host.sell(1)
        backup = host.copy_backup("copy")
        orders += host.sell(2)
        tokens = [host.lease_token()]

    def recover(export, copy):
        host.replace(export)
        shop.lose_database()
        result = host.recover(copy, says="cannot know of orders after")
        assert (result["state"], result["losses"]) == ("on_hold", {}), result
        return result["first_index"]

    def sell():
        host.resume()
        orders.extend(host.sell(2))
        return host.lease_token()

    # Twice from the same files: nothing is left of the first restored cluster.
    recover(first_export, backup)
    with host.running():
        sell()
        last_index = host.ctl_json("endpoint", "status")[0]["commit_index"]
    assert recover(first_export, backup) > last_index
    with host.running():
        tokens.append(sell())
    second_export = host.export("second-export")

    # The newer export has the record of the last recovery.
    recover(second_export, backup)
    with host.running():
        tokens.append(sell())
        later_backup = host.copy_backup("later-copy")
    recover(host.export("third-export"), later_backup)
    with host.running():
        assert host.available() == UNITS - 3
        tokens.append(sell())
        for lost in orders[1], orders[3]:  # by the first restore, and by a later one
            host.ctl("order", "get", lost, status=REFUSED, says="lost in a restore")
        assert "restore" not in host.ctl("order", "get", "0000000000001", status=REFUSED).stderr
    assert orders == sorted(set(orders)), orders
    assert tokens == sorted(set(tokens)), tokens


def test_several_servers(shop):
    host = shop.set_up(shards=2)
    with host.running():
        host.open_sale()
        kept = host.sell(1)
        without_b = host.copy_backup("without-b")
    b = shop.server.database(shop.name + "_b")
    host.add_server("b", b)

    # The backup has no dump of a server that was added later.
    host.recover(without_b, status=FAILURE, says="try: holdfastctl migrate up")
    host.ctl("migrate", "up")
    assert host.recover(without_b)["state"] == "on_hold"
    with host.running():
        host.resume()
        wait("both dumps", lambda: len(list(host.dir.glob(f"backup/{host.option('cluster-id')}/*.dump"))) == 2)
        host.ctl("shard", "move", "1", "--to", "b")
        before_the_move = host.copy_backup("old-dumps")
    shutil.rmtree(host.dir / "backup" / host.option("cluster-id"))
    with host.running():
        wait("new dumps", lambda: len(list(host.dir.glob(f"backup/{host.option('cluster-id')}/*.dump.sha256"))) == 2)
        backup = host.copy_backup("new-dumps")
        lost = host.sell(UNITS - len(kept))
        host.ctl("audit", "--wait", "60s")
    known = [order for order in psql(b, "SELECT holdfast.order_id_text(id) FROM holdfast.orders").split() if order in lost]

    shutil.rmtree(host.dir / "data")
    shop.lose_database()
    host.recover(before_the_move, status=FAILURE, says="put the database aside on every server")
    shop.lose_database()
    result = host.recover(backup, says="cannot know of")
    assert result["losses"].get("held_back", {}).get("order", 0) == len(known), result
    with host.running():
        host.resume()
        assert host.available() == len(lost) - len(known)


def check_owner_comes_first(host, bundle):
    """A node that has an identity is not restored again, so its files must be usable by then."""
    faults = Faults(harness.build() / "tests/faults/libfaultio.so", ".")
    faults.set("name */data/identity hold")
    (host.dir / "data").mkdir()
    os.chown(host.dir / "data", NOBODY, NOBODY)
    with subprocess.Popen([host.holdfastctl, *host.words(bundle)], env={**clean_environment(), **faults.environment},
                          stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            faults.wait_hit(patience=120)
        finally:
            process.kill()
    owners = {path.name: path.stat().st_uid for path in (host.dir / "data").rglob("*")}
    assert "identity.tmp" in owners and set(owners.values()) == {NOBODY}, owners


def test_three_hosts(shop):
    PLAIN.ctl("setup", "--dir", "host-1", "--hosts", "10.0.0.1,10.0.0.2,10.0.0.3", "--postgres", shop.url)
    one, two, three = hosts = [Host(pathlib.Path(f"host-{n}").resolve()) for n in (1, 2, 3)]
    for n, host in enumerate(hosts, 1):
        host.set_up(f"host-{n}.bundle")
    exports = {host: host.export(f"export-{n}") for n, host in enumerate(hosts, 1)}
    with two.serve(), three.serve(), one.running():
        one.open_sale()
        kept = one.sell(2)
        backup = one.copy_backup("copy")
        lost = one.sell(3)
        one.ctl("audit", "--wait", "60s")
    shutil.rmtree(one.dir / "data")

    def wait_for_old_nodes():
        wait("the end of the old nodes", lambda: not psql(shop.url, "SELECT 1 FROM pg_stat_activity WHERE datname ="
                                                          " current_database() AND application_name = 'holdfast persister'"))

    wait_for_old_nodes()
    unasked = "could not be asked: node 2 at 10.0.0.2:7101, node 3 at 10.0.0.3:7101."
    one.recover(backup, "--dry-run", says=(unasked, "start the old nodes that are intact"))
    with two.serve(), three.running():  # The advice keeps every order.
        one.recover(backup, status=FAILURE, says="is still running")
        assert two.available() == UNITS - len(kept) - len(lost)
    wait_for_old_nodes()
    shutil.rmtree(three.dir / "data")
    assert one.recover(backup, says=(unasked, "ssh root@10.0.0.3 holdfastctl recover -"))["state"] == "waiting"

    shop.host = two
    bundle = pathlib.Path("recover.bundle").read_bytes()
    for name, content, says in (("cut", bundle[:-1], "incomplete or damaged"), ("blank", b"", "is damaged"),
                                ("others", bundle.replace(b"10.0.0.3:7001", b"10.0.0.4:7001", 1), "the same line `member`")):
        pathlib.Path(name).write_bytes(content)
        shop.refuses(name, says)
    shop.refuses("recover.bundle", "no node of the bundle's cluster")
    with one.serve():
        wait("the first node", lambda: PLAIN.ctl_succeeds(*two.words("recover.bundle", "--dry-run")))
        two.recover(backup, status=FAILURE, says=("would begin a second one", "holdfastctl recover recover.bundle"))
        os.unlink("recover.bundle")
        assert one.recover(backup)["state"] == "waiting"  # writes it again
        said = subprocess.run([two.holdfastctl, *two.words("-")], input=bundle, env=clean_environment(), capture_output=True,
                              check=True).stderr
        assert b"log entries more than the backup" in said[:said.index(b"move the old data aside")], said
        assert len(list(two.dir.glob("data.damaged-*"))) == 1
        with two.running():
            check_owner_comes_first(three, "recover.bundle")
            three.recover("recover.bundle", says="restore node 3")
            assert two.recover("recover.bundle")["losses"]["held_back"]["order"] == len(lost)
            with three.running():
                two.resume()
            assert one.available() == UNITS - len(kept) - len(lost)

            # Node 3 may have voted, and a new host cannot know that.
            shutil.rmtree(three.dir / "data")
            three.recover("recover.bundle", status=FAILURE, says="has already been a member")
            three.replace(exports[three])
            assert three.recover("recover.bundle", says="copy the data from the cluster")["state"] == "selling"
            with three.running():
                wait("three equal nodes", lambda: three.ctl_succeeds("audit"))

        # The next disaster leaves only node 1.
        two.replace(exports[two])
        wait("the end of the leadership", lambda: not PLAIN.ctl_succeeds(*two.words("recover.bundle", "--dry-run")))
        two.recover("recover.bundle", status=FAILURE, says="the bundle is outdated")


def test_without_a_database(shop):
    host = shop.host
    host.set_up("--hosts", "localhost", "--postgres", "none")
    with host.running():
        wait("a leader", lambda: host.ctl_succeeds("cluster", "database", "none", "--yes"))
        wait("the first snapshot", lambda: list(host.dir.glob("backup/*/*.snapshot")))
        host.open_sale()
        host.sell(2)
        moment = host.ctl_json("order", "get", host.sell(1)[0])["changed_at"]
        host.sell(4)
        backup = host.copy_backup("copy", has_dump=False)

    # Only the clock tells two recoveries of one backup apart, however wrong it is.
    export = host.export("export")
    clock = FaultClock(harness.build() / "tests/faults/libfaultclock.so", ".")
    first_indexes = set()
    for days in 100, 100, -100, -100:
        clock.set(wall=days * DAY_MS)
        first_indexes.add(host.recover(backup, environment=clock.environment, says="this host's clock shows")["first_index"])
        host.replace(export)
    assert len(first_indexes) == 4, first_indexes

    assert host.recover(backup, "--time", moment)["state"] == "on_hold"
    with host.running():
        host.resume()
        assert host.available() == UNITS - 3


def test_later_changes_are_listed_or_stop_the_recovery(shop):
    """The database is lost too. The backup has two orders after the chosen state, and a third one beyond a gap."""
    host = shop.set_up()
    export = host.export("export")
    with host.running():
        host.copy_backup("first")
        host.open_sale()
        chosen = host.ctl_json("endpoint", "status")[0]["commit_index"]
        host.sell(2)
        backup = host.copy_backup("copy")
        host.sell(1)
        beyond = host.ctl_json("snapshot", "save", "beyond")["index"]
    folder = backup / host.option("cluster-id")
    host.replace(export)
    shop.lose_database()
    host.ctl("backup", "restore", backup, "chosen", "--index", chosen)
    psql(shop.url, "ALTER TABLE holdfast.orders ADD CONSTRAINT failing CHECK (false)")
    host.recover(backup, "--index", chosen, status=FAILURE, says="the list of losses would miss them")
    assert psql(shop.url, "SELECT cluster_id FROM holdfast.cluster") == folder.name
    psql(shop.url, "ALTER TABLE holdfast.orders DROP CONSTRAINT failing")
    shutil.move("beyond", folder / f"snapshot-{beyond:020}.snapshot")
    host.recover(backup, "--index", chosen, says="log cannot be read beyond")
    with host.running():
        host.resume()
        assert host.available() == UNITS - 2


def test_carts_return_from_the_log(shop):
    """The database is lost too, and its dump is older than the catalogue."""
    host = shop.set_up()
    export = host.export("export")
    skus = [f"sku-{i}" for i in range(20)]
    with host.running():
        host.copy_backup("first")
        host.ctl("sku", "import", "-", "--yes", stdin="sku,stock\n" + "".join(f"{sku},5\n" for sku in ("A", *skus)))
        host.ctl("sale", "put", "s", "--catalogue", "--currency", "EUR")
        order = host.ctl_json("order", "place", "s", "--user", "guest", *(f"--line={sku}" for sku in skus),
                              *(f"--price={sku}={100 + i}" for i, sku in enumerate(skus)))["order_id"]
        host.ctl("order", "pay", order)
        host.ctl("order", "refund", order, "--line", skus[-1])
        before = host.ctl_json("order", "get", order)
        backup = host.copy_backup("copy")
    host.replace(export)
    shop.lose_database()
    host.recover(backup)
    with host.running():
        host.resume()
        assert host.ctl_json("order", "get", order) == before
        host.sell(1)
    assert psql(shop.url, "SELECT line || ' ' || unit_price FROM holdfast.order_lines WHERE refunded = 1") == "20 119"


def main():
    require_postgres()
    for number in 1, 2, 3:
        subprocess.run(["ip", "address", "add", f"10.0.0.{number}/32", "dev", "lo"], check=True)

    @contextlib.contextmanager
    def shop(name):
        with tempfile.TemporaryDirectory(prefix="holdfast-recover-", dir="/var/tmp") as folder, contextlib.chdir(folder):
            yield Shop(server, name)

    with PrivatePostgres() as server:
        harness.run_tests(globals(), fixture=shop)


if __name__ == "__main__":
    own_network.enter_or_skip()  # the ports are fixed
    main()
