#!/usr/bin/env python3
"""`status`, `key add` and `key remove` name the hosts whose configuration differs, and their commands repair it.

Usage: differences.py BUILD [NAME …]

A host is a directory with a gateway's files.
"""
import json
import os
import pathlib
import re
import shutil
import subprocess

import harness
import node_link
import programs
from cluster import Cluster
from clusters.persisting import cluster_with_postgres
from processes import Process, free_port

BUILD = harness.build()
NODE_STATUS, PASS_ON, CONFIG, GATEWAYS = 40, 6, 150, 5
KNOWS_REPORTS, REPORT, WITH_CONFIG = 2, 3, 4


class Host:
    """A gateway with its own copies of the cluster's files."""

    def __init__(self, cluster, name, *options, kind="gateway", nodes=None, keys_name="api-keys"):
        self.cluster = cluster
        self.dir = pathlib.Path(cluster.path(name))
        self.dir.mkdir()
        self.keys, self.config = self.dir / keys_name, self.dir / "gateway.ini"
        shutil.copy(cluster.path("api-keys"), self.keys)
        secrets = [shutil.copy(cluster.path(file), self.dir) for file in ("user.secret", "payment.secret")]
        credential = shutil.copy(cluster.link_keys.credential(f"{kind}/{name}"), self.dir)
        self.list_nodes(",".join(nodes or cluster.endpoints()))
        self.port = free_port()
        argv = programs.gateway_argv(cluster.stage.gateway_path, f"127.0.0.1:{self.port}", "127.0.0.1:0", [],
                                     credential, str(self.keys), *secrets)
        self.process = Process(name, [*argv, "--config", str(self.config), *options])
        cluster.processes.append(self.process)
        self.process.wait_for("listening kind=admin")
        cluster.wait(f"{name} has reached a leader", lambda: self.get("/readyz") == 200)

    def list_nodes(self, nodes):
        programs.write_private(self.config, f"[holdfast-gateway]\nnodes = {nodes}\n")

    def get(self, path, key=None):
        self.cluster.stage.ports = {"public": self.port}
        return self.cluster.stage.call("GET", path, headers=key and {"Authorization": f"Bearer {key}"}).status

    def accepts(self, key):
        return self.get("/v1/skus", key) != 401


def warnings(cluster, *options):
    return cluster.ctl_json("status", *options, status=None)["config_warnings"]


def wait_warnings(cluster, *expected):
    """Waits until there is exactly one warning for each of these texts, and returns them in that order."""
    seen = []

    def match():
        seen[:] = warnings(cluster)
        found = [next((warning for warning in seen if text in warning), None) for text in expected]
        return len(seen) == len(expected) and None not in found and [found]
    try:
        return cluster.wait("the warnings are as expected", match)[0]
    except AssertionError:
        raise AssertionError(f"expected {expected}, but status says {seen}") from None


def ask_config(node, credential, **request):
    """Returns the gateways that the node lists, each as its fields, or None if it tells no configuration."""
    link = node_link.Link(int(node.address.rpartition(":")[2]), node.cluster.link_keys.credential(credential))
    body = {KNOWS_REPORTS: 1, WITH_CONFIG: 1, **({REPORT: request["report"]} if "report" in request else {})}
    link.send(node_link.message({1: 1, PASS_ON: int(request.get("pass_on", False)), NODE_STATUS: node_link.message(body)}))
    response = node_link.fields(link.receive())
    link.close()
    if NODE_STATUS not in response:
        raise ConnectionError(response)
    status = node_link.fields(response[NODE_STATUS])
    if CONFIG not in status:
        return None
    gateways = node_link.fields(status[CONFIG]).get(GATEWAYS, [])
    return [node_link.fields(item) for item in (gateways if isinstance(gateways, list) else [gateways])]


def wait_listed(cluster, count):
    """Until every node lists so many gateways, so that the absence of a warning means something."""
    running = [node for node in cluster.nodes if node.running()]
    cluster.wait(f"{count} gateways are listed", lambda: all(len(ask_config(node, "admin/a")) == count for node in running))


def obey(cluster, advice):
    """Runs the shell command at the end of a message."""
    command = advice.rpartition(": ")[2]
    assert re.match(r"holdfastctl key remove |grep -q |kill -HUP ", command), advice
    path = f"{pathlib.Path(cluster.holdfastctl).parent}:{os.environ['PATH']}"
    subprocess.run(["sh", "-ec", command], env={**cluster.ctl_environment(), "PATH": path}, check=True, capture_output=True)


def lines_with(done, text):
    return [line for line in done.stderr.splitlines() if text in line]


def test_a_key_is_rotated():
    with Cluster(BUILD, gateway=False) as c:
        hosts = [Host(c, "one"), Host(c, "two", "--workers", "2"), Host(c, "three")]
        one, two, three = hosts
        wait_listed(c, 3)
        assert warnings(c) == []

        added = c.ctl("key", "add", "backend", "backend", "--api-keys-file", one.keys, "-o", "json")
        new = json.loads(added.stdout)
        lacking = lines_with(added, "does not accept this key yet")
        assert len(lacking) == 3 and sum("Run here" in line for line in lacking) == 1, added.stderr
        obey(c, *wait_warnings(c, f"has not loaded the changed file {one.keys}"))
        wait_warnings(c, f"backend (backend, {new['id']}). If they are new, add their lines from {one.keys}")
        three.keys.write_text(three.keys.read_text().rstrip())
        for host in (two, two, three):
            obey(c, next(line for line in lacking if str(host.keys) in line))
        c.wait("all accept the new key", lambda: all(host.accepts(new["key"]) for host in hosts))
        wait_listed(c, 3)
        wait_warnings(c)

        old = c.stage.keys["backend"]
        old_id = programs.api_keys_text({"backend": old}).split()[2][:12]
        removed = c.ctl("key", "remove", old_id, "--yes", "--api-keys-file", one.keys, "-o", "json")
        assert json.loads(removed.stdout)["id"] == old_id
        accepting = lines_with(removed, "still accepts this key")
        assert len(accepting) == 3 and "does not report" not in removed.stderr, removed.stderr
        obey(c, next(line for line in accepting if "Run here" in line))
        _, about_three = wait_warnings(c, *(f"key remove {old_id} --yes --api-keys-file {host.keys}" for host in (two, three)))
        assert [host.accepts(old) for host in hosts] == [False, True, True]
        c.ctl("status", says=f"warning: {about_three}")

        seen_by_viewer = warnings(c, "--cluster-key-file", c.link_keys.credential("viewer/vera"))
        assert len(seen_by_viewer) == 2 and all("backend (backend)" in w and old_id not in w for w in seen_by_viewer)
        assert warnings(c, "--cluster-key-file", c.link_keys.credential("support/sam")) == []

        # A key that is added on a skipped host does not bring the removed one back.
        late = c.ctl("key", "add", "anna", "backend", "--api-keys-file", three.keys, "-o", "json")
        for line in lines_with(late, "does not accept this key yet"):
            obey(c, line)
        c.wait("all accept the late key", lambda: all(host.accepts(json.loads(late.stdout)["key"]) for host in hosts))
        assert not one.accepts(old)

        obey(c, next(line for line in accepting if str(two.keys) in line))
        obey(c, about_three)
        c.wait("nobody accepts the old key", lambda: not any(host.accepts(old) for host in hosts))
        wait_listed(c, 3)
        wait_warnings(c)
        assert all(host.accepts(new["key"]) for host in hosts)


def test_secrets_and_deliberate_differences():
    with Cluster(BUILD, nodes=1, gateway=False) as c:
        one, _, _ = Host(c, "one"), Host(c, "two"), Host(c, "three")
        c.ctl("key", "add", "anna", "support", "--api-keys-file", c.path("api-keys"))
        staff, _ = Host(c, "staff", kind="admin"), Host(c, "partner", keys_name="partner-keys")
        wait_listed(c, 5)
        assert warnings(c) == []
        added = c.ctl("key", "add", "ben", "support", "--api-keys-file", staff.keys)
        [line] = lines_with(added, "does not accept this key yet")
        obey(c, line)

        for file, option, text in (("user.secret", "user-token-secret-file", "x" * 40),
                                   ("payment.secret", "payment-secret-file", programs.webhook_secret(b"y" * 32))):
            programs.write_private(one.dir / file, text + "\n")
            one.process.reload()
            [warning] = wait_warnings(c, f"has loaded another {option}")
            shutil.copy(c.path(file), one.dir)
            obey(c, warning)
            wait_warnings(c)

        one.keys.write_text("no key\n")
        one.process.reload("not reloaded")
        wait_warnings(c, f"has not loaded the changed file {one.keys}")
        one.process.stop()
        wait_warnings(c)


def test_a_shop_system_on_one_host():
    with Cluster(BUILD, nodes=1, gateway=False) as c:
        hosts = Host(c, "one", kind="shop"), Host(c, "two")
        wait_listed(c, 2)
        assert warnings(c) == []
        for host in hosts:
            (host.dir / "setup.json").touch()
            host.process.reload()
        [warning] = wait_warnings(c, f"Run there: holdfastctl setup --shop-system yes --yes --dir {hosts[1].dir.resolve()}")
        assert "--shop-system no" in warning


def test_a_standby_that_should_vote():
    with Cluster(BUILD, gateway=False) as c:
        follower = next(node for node in c.nodes if node is not c.leader())
        c.ctl("member", "demote", follower.id, "--confirm", follower.id)
        [warning] = wait_warnings(c, f"node {follower.id} at {follower.address} does not vote")
        c.ctl(*warning.rpartition("holdfastctl ")[2].split())
        wait_warnings(c)


def test_who_sees_and_sends_reports():
    with Cluster(BUILD, gateway=False) as c:
        Host(c, "one")
        wait_listed(c, 1)
        follower = next(node for node in c.nodes if node is not c.leader())
        key_id = programs.api_keys_text({"admin": c.stage.keys["admin"]}).split()[2][:12].encode()
        assert key_id in ask_config(follower, "admin/a")[0][3]
        for credential in ("viewer/v", "operator/o"):
            first, second = (ask_config(follower, credential)[0][3] for _ in range(2))
            assert key_id not in first and first != second
        for credential in ("gateway/g", "shop/s", "support/s", "manager/m"):
            assert ask_config(follower, credential) is None

        def pass_on():
            try:
                return [ask_config(follower, "viewer/v", pass_on=True)]
            except ConnectionError:  # The follower has not connected to the leader yet.
                return None
        assert c.wait("the leader answers through the follower", pass_on) == [None]

        valid = node_link.message({1: b"somewhere", 3: 7})
        assert not any(g[1] == b"viewer/r" for g in ask_config(follower, "viewer/r", report=valid))
        for number, (report, is_kept) in enumerate([
                (valid, True), (b"\xff", False), (node_link.message({1: b"a\nb", 3: 7}), False),
                (node_link.message({1: b"a", 3: 7, 4: b"--force"}), False),
                (valid + node_link.message({99: b"x" * 65536}), False),
                (valid + node_link.message({7: node_link.message({1: b"a", 2: b"admin", 3: b"123"})}), False)]):
            name = f"admin/r{number}"
            [own] = [g for g in ask_config(follower, name, report=report) if g[1] == name.encode()]
            assert (3 in own) == is_kept, report[:40]
        wait_listed(c, 1)


def test_lists_of_nodes():
    with Cluster(BUILD, gateway=False) as c:
        whole = Host(c, "whole")
        Host(c, "alias", nodes=[c.node(1).address.replace("127.0.0.1", "localhost")])
        wait_listed(c, 2)
        assert warnings(c) == []

        short = Host(c, "short", nodes=[c.node(1).address])
        [warning] = wait_warnings(c, "lists too few nodes")
        short.list_nodes(warning.rpartition("nodes = ")[2])
        wait_warnings(c)

        nobody = f"127.0.0.1:{free_port()}"
        mistyped = Host(c, "mistyped", nodes=[*c.endpoints(), nobody])
        wait_warnings(c, f"lists {nobody}, which is not a member")
        (mistyped.dir / "setup.json").touch()
        mistyped.process.reload()
        wait_warnings(c, f"Run there: holdfastctl setup --yes --dir {mistyped.dir.resolve()}")
        mistyped.process.stop()

        first, second, third = c.nodes
        config = c.path("node.ini")
        programs.write_private(config, f"member = {first.member()},\n  {second.member()},\n  {third.member()}\n")
        first.stop()
        first.process = Process("node 1", [*programs.node_argv(c.holdfastd, 1, first.dir, c.id, c.link_keys.node_options(), []),
                                           "--config", config], environment=first.environment)
        c.processes.append(first.process)
        c.wait_ready()
        c.ctl("member", "remove", 3, "--confirm", 3)
        gone = f"{third.address}, which is not a member. Configure"
        remaining = [f"node 2 at {second.address} lists node 3 at {gone}",
                     f"{gone} the gateway that listens on 127.0.0.1:{whole.port}"]
        warning, *_ = wait_warnings(c, f"node 1 at {first.address} lists node 3 at {gone}", *remaining)
        programs.write_private(config, warning.rpartition("with: ")[2] + f" ; {third.member()}\n")
        wait_warnings(c, *remaining)
        programs.write_private(config, f'Member: "{first.member()}"\n; later\n\t4=127.0.0.1:1/{nobody}\nid = 1\n')
        wait_warnings(c, f"node 1 at {first.address} lists node 4 at {nobody}", *remaining)


def test_databases():
    with cluster_with_postgres(BUILD, nodes=3, gateway=False) as (c, server, url):
        c.node_options = []

        def restart_follower(*options):
            node.stop()
            node.start(*options)
            c.wait_ready()

        node = next(node for node in c.nodes if node is not c.leader())
        assert warnings(c) == []
        os.symlink(re.search(r"host=(\S+)", url)[1], c.path("alias"))
        restart_follower("--postgres-url", re.sub(r"host=\S+", f"host={c.path('alias')}", url))
        assert warnings(c) == []
        restart_follower("--postgres-url", server.migrated_database(BUILD, "other"))
        wait_warnings(c, f"node {node.id} at {node.address} uses another database (other at ")
        restart_follower("--postgres-url", url.replace("dbname=shop", "dbname=missing"))
        wait_warnings(c, f"node {node.id} at {node.address} cannot connect to PostgreSQL")

        restart_follower()
        c.ctl("status", says=f"warning: node {node.id} at {node.address} has no database, so nothing is persisted")
        c.ctl("member", "move-leader", node.id, "--confirm", node.id)
        c.wait_ready()
        done = c.ctl("status", says=("run holdfastctl member move-leader", "Give it the postgres-url of node"))
        assert "cluster database none" not in done.stderr


def test_without_a_cluster():
    with Cluster(BUILD, nodes=1, gateway=False) as c:
        file = ("--api-keys-file", c.path("api-keys"))
        operator = ("--cluster-key-file", c.link_keys.credential("operator/o"))
        added = c.ctl_json("key", "add", "a", "viewer", *file, *operator, says="that requires an admin credential")
        c.node(1).stop()
        keys = pathlib.Path(file[1])
        keys.write_text(keys.read_text() + keys.read_text().splitlines(True)[-1])  # The line was copied twice.
        c.ctl("key", "remove", added["id"], "--yes", *file, "--timeout", "10m",
              says="cannot check which gateways accept this key: no node responds")
        assert added["id"] not in keys.read_text()


def test_a_gateway_whose_report_cannot_be_read():
    with Cluster(BUILD, nodes=1, gateway=False) as c:
        host = Host(c, "one")
        link = node_link.Link(int(c.node(1).address.rpartition(":")[2]), c.link_keys.credential("gateway/public"))
        link.send(node_link.message({1: 1, NODE_STATUS: node_link.message({KNOWS_REPORTS: 1, REPORT: b"\xff"})}))
        link.receive()
        wait_listed(c, 2)
        assert warnings(c) == []
        key_id = c.ctl_json("key", "list", "--api-keys-file", host.keys)[0]["id"]
        done = c.ctl("key", "remove", key_id, "--yes", "--api-keys-file", host.keys, says="still accepts this key")
        assert [line.split()[1] for line in lines_with(done, "may still accept this key")] == ["gateway/public"], done.stderr
        link.close()


if __name__ == "__main__":
    harness.run_tests(globals())
