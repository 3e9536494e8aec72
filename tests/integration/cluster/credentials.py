"""Encrypted links and credentials: a cluster that sells changes over node by node, and then refuses who has only the old key.

    credentials.py BUILD

Everything runs on the loopback device of this machine, or of a network of its own when root runs it: then the traffic is
read, too, and must show no order once the change is over.
"""
import os
import pathlib
import shutil
import subprocess

import harness
from cluster import Cluster, Load
from holdfastctl import FAILURE, REFUSED, UNREACHABLE, USAGE
from overheard import enter_network, overheard
from processes import Process
from programs import write_private


def restart(c, node, *more, without_shared_key=False):
    """With further options; and without the old key."""
    node.stop()
    argv = node.argv(*more)
    if without_shared_key:
        at = argv.index("--cluster-key-file")
        del argv[at:at + 2]
    node.process = Process(f"node {node.id}", argv, environment=node.environment)
    c.processes.append(node.process)
    c.wait_ready()


def credential(c, name):
    path = pathlib.Path(c.path(name.replace("/", "-")))
    if not path.exists():
        c.ctl("credential", "create", name, path, "--root-key-file", c.path("root.key"))
    return str(path)


def check_rights(c):
    """As people and components who have the credential see it."""
    def allowed(name, *command):
        done = c.ctl(*command, "--cluster-key-file", credential(c, name), status=None)
        assert done.returncode in (0, 4), (name, command, done)
        assert done.returncode == 0 or "does not allow this" in done.stderr, done.stderr
        return done.returncode == 0

    assert allowed("warehouse/tom", "sku", "list") and not allowed("warehouse/tom", "order", "list")
    assert allowed("warehouse/tom", "sku", "adjust", "A", "+1", "--reason", "found")
    assert not allowed("warehouse/tom", "sale", "pause", "S")
    assert allowed("support/anna", "order", "list") and not allowed("support/anna", "sku", "put", "B", "--title", "b")
    assert allowed("operator/ole", "member", "list") and not allowed("operator/ole", "order", "list")
    audit = c.ctl("audit", "--cluster-key-file", credential(c, "operator/ole"), status=REFUSED, says="admin/NAME")
    assert "WRONG" not in audit.stdout, audit
    top = c.ctl("top", "--once", "--cluster-key-file", credential(c, "operator/ole"))
    assert "sales are not visible to you" in top.stdout, top
    c.ctl("top", "--once", "--cluster-key-file", credential(c, "warehouse/wim"))
    c.ctl("snapshot", "save", c.path("stolen"), "--cluster-key-file", credential(c, "support/anna"), status=REFUSED,
          says="kind operator or admin")
    assert allowed("viewer/prometheus", "order", "list") and not allowed("viewer/prometheus", "sale", "pause", "S")
    assert allowed("admin/boss", "sale", "pause", "S") and allowed("manager/mia", "sale", "resume", "S")


def check_revoked(c):
    """At once, also for the gateway, whose connections are open."""
    def order(user):
        return c.stage.call("POST", "/v1/orders", {"sale_id": "S", "user_id": user, "lines": [{"sku": "A", "quantity": 1}]},
                            who="backend", headers={"Idempotency-Key": user})

    erase = ("user", "erase", "tom", "--only", "staff", "--dry-run")
    c.ctl(*erase, says="credential revoke warehouse/tom")
    assert order("bob").status == 201
    for name, said in (("warehouse/tomm", "shows no changes made with"), ("warehouse/tom", ""),
                       ("gateway/g2", "no list of gateway credentials"), ("gateway/g1", "")):
        warned = c.ctl("credential", "revoke", name, "--confirm", name).stderr
        assert said in warned if said else warned == "", warned
        c.ctl("sku", "list", "--cluster-key-file", credential(c, name), status=REFUSED, says=f"{name} was revoked")
        refused = c.ctl("sku", "put", "C", "--cluster-key-file", credential(c, name), status=REFUSED, says=f"{name} was revoked")
        assert "another kind" not in refused.stderr, refused
    assert c.ctl(*erase).stderr == ""
    late = order("eve")
    assert (late.status, late.code) == (503, "GATEWAY_REVOKED"), late.body
    read = c.stage.call("GET", "/v1/skus/A", who="backend")
    assert (read.status, read.code) == (503, "GATEWAY_REVOKED"), read.body
    said = "credential gateway/g1 was revoked"
    c.stage.gateway.wait_for(said)
    ready = c.stage.call("GET", "/readyz?verbose")
    assert ready.status == 503 and said.encode() in ready.body, ready.body
    files = []
    for name in ("admin/test", "gateway/g1"):  # the second asks nodes that were judged already
        file = pathlib.Path(c.path(f"{name.replace('/', '-')}.ini"))
        file.write_text(f"[holdfast-gateway]\nlisten = 127.0.0.1:0\nlisten-admin = 127.0.0.1:0\n"
                        f"nodes = {','.join(c.endpoints())}\ncluster-key-file = {credential(c, name)}\n")
        files += ["--config", file]
    checked = c.ctl("check", *files, status=FAILURE)
    assert checked.stdout.count(said) == 1, checked

    def forbidden():
        entries = c.ctl_json("audit-log", "--refused", "--all")
        return [e for e in entries if e["outcome"] == "FORBIDDEN"]
    c.wait("the audit log gives the reason", lambda: any(e["reason"] == "revoked" for e in forbidden()))
    assert not [e for e in forbidden() if "wim" in e["credential"]], "top has asked for what it may not read"
    assert "gateway/g1" in c.ctl("credential", "list").stdout
    c.ctl("credential", "revoke", "auditor/ada", "--yes", status=USAGE, says=("unknown kind of credential 'auditor'", "viewer"))
    c.ctl("credential", "revoke", "node/2", "--confirm", "node/2", status=USAGE, says="member remove")


def check_changed(c):
    """A gateway takes another credential at a reload: after the old one was revoked, and before. No order fails."""
    def reload(file):
        key = c.path("cluster.key")  # which holdfastctl reads, too
        shutil.copy(file, key)
        c.stage.gateway.reload("reloaded api_keys")
        shutil.copy(credential(c, "admin/test"), key)

    reload(credential(c, "gateway/g3"))
    with Load(c, "S", "A", threads=4, pause_s=0) as load:
        for old, new in (("gateway/g3", "gateway/g4"), ("gateway/g4", "gateway/g5")):
            reload(credential(c, new))
            c.ctl("credential", "revoke", old, "--yes")
            load.wait_for(100)
            c.stage.gateway.wait_for(f"use the new credential credential={new}")
        # A credential of another root key: the connections that work stay.
        other = pathlib.Path(c.path("other.key"))
        write_private(other, os.urandom(32).hex() + "\n")
        c.ctl("credential", "create", "gateway/g6", c.path("foreign"), "--root-key-file", other)
        reload(c.path("foreign"))
        c.stage.gateway.wait_for("still using the previous credential")
        load.wait_for(100)
    assert not load.refused and load.retries == 0, (load.refused, load.retries)
    assert c.stage.call("GET", "/readyz").status == 200


def main():
    can_capture = enter_network()
    with Cluster(harness.build(), cluster_key=True) as c:
        c.ctl("cluster", "database", "none", "--yes")  # or nobody could read the audit log
        root = pathlib.Path(c.path("root.key"))
        write_private(root, os.urandom(32).hex() + "\n")
        ports = {int(address.rpartition(":")[2]) for n in c.nodes for address in (n.raft, n.address)}
        c.shop("S", "A", 100000)
        with Load(c, "S", "A", threads=4) as load:
            load.wait_for(200)
            if can_capture:
                assert b"k:backend" in overheard(ports), "the test does not hear what it must not hear later"
            for node in c.nodes:
                restart(c, node, "--root-key-file", root)
            key, old = pathlib.Path(c.path("cluster.key")), pathlib.Path(c.path("old.key"))
            shutil.copy(key, old)
            c.ctl("status", status=None, says="that use the old cluster key, one from 127.0.0.1")
            c.stage.gateway.stop()
            assert not [line for line in c.stage.gateway.lines if "admin/NAME" in line]
            shutil.copy(credential(c, "gateway/g1"), key)
            c.start_gateway()
            c.stage.gateway.wait_for("credential=gateway/g1")
            c.stage.gateway.wait_for("administration listener get 403.* admin/NAME")
            c.stage.wait_ready()
            shutil.copy(credential(c, "admin/test"), key)  # for holdfastctl
            for node in c.nodes:
                restart(c, node, "--root-key-file", root, without_shared_key=True)
            load.wait_for(200)
            if can_capture:
                heard = overheard(ports)
                assert len(heard) > 10000 and b"k:backend" not in heard, "an order can be read"
        load.check()
        c.ctl("sku", "list", "--cluster-key-file", old, "--timeout", "3s", status=UNREACHABLE,
              says=("encrypted", "credential create"))
        wrong = subprocess.run([*c.stage.gateway_argv([c.nodes[0].address]), "--check-config",
                                "--cluster-key-file", credential(c, "warehouse/tom")], capture_output=True, text=True)
        assert wrong.returncode == 1 and "gateway/NAME" in wrong.stderr, wrong
        answer = c.stage.call("PUT", "/v1/skus/B", {"title": "b"}, who="admin", headers={"If-None-Match": "*"}, listener="admin")
        assert (answer.status, answer.code) == (403, "FORBIDDEN"), answer.body
        check_rights(c)
        check_revoked(c)
        check_changed(c)
    print("ok")


if __name__ == "__main__":
    main()
