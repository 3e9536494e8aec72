"""Keys, secrets, names and limits of the host, as an administrator meets them.

    configuration.py GATEWAY NODE HOLDFASTCTL [NAME …]        only the tests with these names
"""
import contextlib
import hashlib
import json
import os
import pathlib
import resource
import select
import socket
import subprocess
import sys
import time
import uuid

import harness
import gateway_harness
from holdfastctl import OK, REFUSED, USAGE
from processes import PATIENCE_S, Process, free_port
from timing import attempts, in_time

GATEWAY, NODE, CTL = sys.argv[1:4]


def add_key(stage, name, role, caller="backend"):
    """Another API key, in a line of its own."""
    stage.keys[name] = f"{name}-{uuid.uuid4().hex}"
    digest = hashlib.sha256(stage.keys[name].encode()).hexdigest()
    with open(stage.path("api-keys"), "a") as f:
        f.write(f"{caller} {role} {digest}  -\n")  # as sha256sum prints it


def order(stage, who, key):
    return stage.call("POST", "/v1/orders", {"sale_id": "S", "user_id": "u", "lines": [{"sku": "A", "quantity": 1}]},
                      who=who, key=key)


def test_keys_come_and_go(stage):
    """Two keys of one caller: one idempotency key is one order. The old key ends with the next reload."""
    stage.put_sku("A", 10)
    stage.put_sale("S", ["A"])
    assert order(stage, "backend", "k").status == 201
    add_key(stage, "newer", "backend")
    stage.gateway.reload()
    again = order(stage, "newer", "k")
    assert again.status == 201 and again.headers["idempotency-replayed"] == "true", again.body
    assert again.json["order_id"] == order(stage, "backend", "k").json["order_id"]
    assert stage.call("GET", "/v1/skus/A?consistency=strong", who="viewer").json["reserved"] == 1
    lines = pathlib.Path(stage.path("api-keys")).read_text().splitlines(keepends=True)
    stage._write("api-keys", "".join(line for line in lines if not line.startswith("backend backend") or "-" in line))
    stage.gateway.reload()
    assert order(stage, "backend", "l").status == 401
    assert order(stage, "newer", "l").status == 201


def test_a_broken_file_changes_nothing(stage):
    good = pathlib.Path(stage.path("api-keys")).read_text()
    stage._write("api-keys", good + "backend admin " + "0" * 64 + "\n")  # another role
    stage.gateway.reload("not reloaded")
    stage.gateway.wait_for("gives this name a different role")
    stage.expect(200, "GET", "/v1/skus", who="viewer")
    stage._write("api-keys", "# none\n")
    stage.gateway.reload()
    stage.gateway.wait_for("api-keys has no API key")
    stage.expect(401, "GET", "/v1/skus", who="viewer")
    stage._write("api-keys", good)
    stage.gateway.reload()
    stage.expect(200, "GET", "/v1/skus", who="viewer")


def test_nodes_reload(stage):
    key = pathlib.Path(stage.path("cluster.key")).read_text().strip()
    newer = os.urandom(32).hex()
    for text in (f"{key}\n{newer}\n", f"{newer}\n{key}\n", f"{newer}\n"):
        stage._write("cluster.key", text)
        stage.node.reload()
        stage.gateway.reload()
        stage.expect(200, "GET", "/v1/skus?consistency=strong", who="viewer")
    wire = Process("a gateway that has the new key", [
        GATEWAY, "--listen", "127.0.0.1:0", "--listen-admin", "127.0.0.1:0", "--nodes", f"127.0.0.1:{stage.node_port}",
        "--cluster-key-file", stage.path("cluster.key"), "--api-keys-file", stage.path("api-keys")])
    stage.processes.append(wire)
    kept, stage.ports = stage.ports, {"public": int(wire.wait_for(r"listening kind=public .*port=(\d+)")[1])}
    stage.wait_ready()
    stage.ports = kept


def forward_connection(listener, port):
    """Accepts one connection and forwards it to the port, until one side closes it."""
    with listener.accept()[0] as client, socket.create_connection(("127.0.0.1", port), PATIENCE_S) as server:
        while True:
            readable = select.select([client, server], [], [], PATIENCE_S)[0]
            assert readable, "neither side closes the connection"
            data = readable[0].recv(65536)
            if not data:
                return
            (server if readable[0] is client else client).sendall(data)


def test_wrong_cluster_key(stage):
    """Said once on each side, however often it is tried."""
    stage._write("other.key", "ab" * 32 + "\n")
    for attempt in attempts():
        with attempt, socket.create_server(("127.0.0.1", 0)) as listener:
            connect_with_wrong_key(stage, listener)


def connect_with_wrong_key(stage, listener):
    listener.settimeout(PATIENCE_S)
    gateway = Process("gateway with the wrong key", [
        GATEWAY, "--listen", "127.0.0.1:0", "--listen-admin", "127.0.0.1:0", "--nodes", f"127.0.0.1:{listener.getsockname()[1]}",
        "--cluster-key-file", stage.path("other.key")])
    stage.processes.append(gateway)
    end = time.monotonic() + PATIENCE_S
    while not gateway.count("no connection to node") and time.monotonic() < end:
        forward_connection(listener, stage.node_port)
    for _ in range(3):  # further attempts, which must not be logged
        forward_connection(listener, stage.node_port)
    reason = gateway.wait_for(r"no connection to node 127.0.0.1:\d+: (.*); trying again")[1]
    gateway.stop()
    in_time("timed out" not in reason, reason)
    assert reason == "peer does not hold the cluster key", reason
    stage.node.wait_for(r"refused a connection from 127.0.0.1: it closed the connection after checking this node's cluster key")
    stage.node.reload()  # all earlier lines of its log have been read after this
    assert gateway.count("no connection to node") == 1, gateway.lines
    assert stage.node.count("refused a connection from") == 1, stage.node.lines


def test_names(stage):
    """A node under the name of this machine, found by a gateway under the same name."""
    names = [socket.gethostname(), "localhost.localdomain", "ip6-localhost"]
    name = next(n for n in names if resolves(n))
    raft, port = free_port(), free_port()
    node = Process("node with a name", [
        NODE, "--id", "1", "--data-dir", stage.path("named"), "--new-cluster", "--cluster-id", str(uuid.uuid4()),
        *stage.link_keys.node_options(), "--member", f"1={name}:{raft}/{name}:{port}"],
        environment=gateway_harness.NODE_ENVIRONMENT)
    stage.processes.append(node)
    gateway = Process("gateway that knows a name", [
        GATEWAY, "--listen", "127.0.0.1:0", "--listen-admin", "localhost:0", "--nodes", f"{name}:{port}",
        "--cluster-key-file", stage.link_keys.gateway(), "--api-keys-file", stage.path("api-keys")])
    stage.processes.append(gateway)
    kept, stage.ports = stage.ports, {"public": int(gateway.wait_for(r"listening kind=public .*port=(\d+)")[1])}
    stage.wait_ready()
    stage.ports = kept


def resolves(name):
    try:
        return bool(socket.getaddrinfo(name, None))
    except OSError:
        return False


def test_too_little_address_space(stage):
    """As vm.overcommit_memory=2 does: the reservation is refused. Nothing was begun."""
    port = free_port()
    run = subprocess.run(
        [NODE, "--id", "1", "--data-dir", stage.path("none"), "--new-cluster", "--cluster-id", str(uuid.uuid4()),
         *stage.link_keys.node_options(), "--member", f"1=127.0.0.1:{port}/127.0.0.1:{free_port()}"],
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (2 << 30, 2 << 30)), capture_output=True, text=True,
        timeout=PATIENCE_S, check=False)
    assert run.returncode == 1, run
    assert "MiB of address space are needed, and this process is limited to 2048 MiB" in run.stderr, run.stderr
    assert not os.path.exists(stage.path("none")), "a cluster was begun"


def test_limits_that_this_host_cannot_have(stage):
    """The limits are tried before 'cluster init' commits them: the node ends, and has no data. With others it begins."""
    port = free_port()
    command = [NODE, "--id", "1", "--data-dir", stage.path("large"), "--cluster-id", str(uuid.uuid4()),
               *stage.link_keys.node_options(), "--member", f"1=127.0.0.1:{free_port()}/127.0.0.1:{port}"]

    def start(*limits):
        node = Process("node", ["prlimit", f"--as={64 << 30}", *command, *limits],
                       environment=gateway_harness.NODE_ENVIRONMENT)
        stage.processes.append(node)
        node.wait_for("this node has no data and waits for 'holdfastctl cluster init'")
        return node

    def init(wait, status):
        stage.ctl("cluster", "init", "--yes", "--wait", wait, "--endpoints", f"127.0.0.1:{port}", status=status)
    node = start("--orders-max", "268435456", "--idempotency-max", "268435456", "--users-max", "268435456")
    init("1s", None)
    assert node.child.wait(PATIENCE_S) == 1
    stage.processes.remove(node)
    assert any("of address space are needed" in line for line in node.lines), node.lines
    start()
    init("30s", OK)


def test_options_that_the_cluster_does_not_follow(stage):
    """Limits are those of the beginning, and others look for a node where the list of members has it."""
    assert stage.node.stop() == 0
    port = free_port()
    node = Process("node", [
        NODE, "--id", "1", "--data-dir", stage.path("node"), "--cluster-id", stage.cluster_id, *stage.link_keys.node_options(),
        "--member", f"1=127.0.0.1:{port}/127.0.0.1:{stage.node_port}", "--orders-max", "5",
        "--events-max", "4000000000"],
                   environment=gateway_harness.NODE_ENVIRONMENT)
    stage.processes.append(node)
    node.wait_for(r"--orders-max: orders-max = 5 has no effect: this cluster has \d+, and limits are never lowered")
    node.wait_for(rf"the cluster knows this node at 127.0.0.1:{stage.raft_port}/.*, but its own --member says 127.0.0.1:{port}/")
    stage.wait_ready()
    node.wait_for("events-max = 4000000000 has no effect")
    assert node.count("has no effect") == 2, node.lines


def test_key_commands(stage):
    """Made, used, listed and removed by holdfastctl."""
    made = stage.ctl_json("key", "add", "viewer", "viewer")
    stage.keys["made"] = made["key"]
    stage.gateway.reload()
    stage.expect(200, "GET", "/v1/skus", who="made")
    listed = stage.ctl_json("key", "list")
    assert [k["id"] for k in listed if k["name"] == "viewer"][1] == made["id"], listed
    assert made["key"] not in pathlib.Path(stage.path("api-keys")).read_text()
    stage.ctl("key", "add", "viewer", "admin", status=REFUSED)
    # The gateway knows what can be made.
    for role in ("admin", "backend", "finance", "manager", "operator", "payments", "support", "warehouse"):
        stage.keys[role] = stage.ctl_json("key", "add", f"new-{role}", role)["key"]
    stage.gateway.reload()
    for role in ("admin", "backend", "finance", "payments", "support"):
        stage.expect(200, "GET", "/v1/orders", who=role)
    assert "the role manager" in stage.expect(403, "GET", "/v1/orders", who="manager").json["detail"]
    stage.ctl("key", "remove", made["id"], status=USAGE)  # not confirmed
    stage.ctl("key", "remove", made["id"], "--yes", says=f"reload each gateway that reads {stage.path('api-keys')}")
    stage.gateway.reload()
    stage.expect(401, "GET", "/v1/skus", who="made")
    stage.expect(200, "GET", "/v1/skus", who="viewer")


def test_refusals_have_one_vocabulary(stage):
    """holdfastctl -o json prints what the gateway answers."""
    stage.put_sku("A", 1)
    stage.put_sale("S", ["A"])
    over_http = stage.call("POST", "/v1/orders", {"sale_id": "S", "user_id": "u", "lines": [{"sku": "A", "quantity": 2}]},
                           who="backend", key="k")
    assert over_http.code == "SOLD_OUT"
    run = stage.ctl("order", "place", "S", "--user", "u", "--line", "A=2", "-o", "json", status=REFUSED)
    ours = json.loads(run.stdout)
    assert ours == {k: v for k, v in over_http.json.items() if k != "detail"}, (ours, over_http.json)
    assert "only" in run.stderr or "SOLD_OUT" in run.stderr, run.stderr
    assert stage.ctl("order", "place", "S", "--user", "u", "--line", "A=2", status=REFUSED).stdout == ""
    placed = stage.ctl_json("order", "place", "S", "--user", "u", "--line", "A")
    shown = stage.expect(200, "GET", f"/v1/orders/{placed['order_id']}?consistency=strong", who="viewer").json
    record = stage.ctl_json("order", "get", placed["order_id"])
    shown["lines"][0].update(restockable=0, shipped=0)  # holdfastctl prints the fields that HTTP leaves out
    assert {k: record.get(k) for k in shown} == shown, (record, shown)
    missing = stage.ctl_json("sku", "get", "B", status=REFUSED)
    assert missing["code"] == "NOT_FOUND", missing


def test_check_config(stage):
    config = stage.path("gateway.ini")
    text = f"[holdfast-gateway]\nnodes = 10.0.0.1:7101, node-2:7101\ncluster-key-file = {stage.link_keys.gateway()}\n"
    pathlib.Path(config).write_text(text)

    def check():
        return subprocess.run([GATEWAY, "--config", config, "--check-config"], capture_output=True, text=True,
                              timeout=PATIENCE_S, check=False)
    good = check()
    assert good.returncode == 0 and f"nodes = 10.0.0.1:7101, node-2:7101 ; {config}:2" in good.stdout, good
    for log, why in ((stage.path("access.log"), None), ("-", None), (stage.path("none/access.log"), "there is no directory"),
                     (os.path.dirname(config), "Is a directory"), (config + "/access.log", "Not a directory")):
        pathlib.Path(config).write_text(f"{text}access-log = {log}\n")
        checked = check()
        assert checked.returncode == (0 if why is None else 1), (log, checked)
        assert why is None or f"cannot open the access log {log}: {why}" in checked.stderr, (log, checked)
    assert not os.path.exists(stage.path("access.log")), "a check leaves a log that the gateway's user cannot write"
    pathlib.Path(config).write_text(text.replace("[holdfast-gateway]", "[gateway]"))
    bad = check()
    assert bad.returncode == 2 and "did you mean [holdfast-gateway]?" in bad.stderr, bad


def test_check_config_of_a_node(stage):
    """What a start refuses is refused, and named with its place in the file."""
    config, directory = stage.path("node.ini"), stage.path("checked")
    good = {"id": "1", "root-key-file": stage.link_keys.node_file, "data-dir": directory,
            "cluster-id": str(uuid.uuid4()), "log-level": "info",
            "member": "1=10.0.0.1:7001/10.0.0.1:7101, 2=10.0.0.2:7001/10.0.0.2:7101"}

    def check(**changed):
        values = {**good, **{name.replace("_", "-"): value for name, value in changed.items()}}
        pathlib.Path(config).write_text("[holdfastd]\n" + "".join(f"{n} = {v}\n" for n, v in values.items()))
        return subprocess.run([NODE, "--config", config, "--check-config"], capture_output=True, text=True,
                              timeout=PATIENCE_S, check=False)
    assert check().returncode == 0
    file = stage.link_keys.node_file
    for line, changed, why in (
            (4, {"data_dir": file}, f"value '{file}' for data-dir is not a directory"),
            (5, {"cluster_id": ""}, "value '' for cluster-id must be a UUID"),
            (6, {"log_level": "loud"}, "value 'loud' for log-level must be error, warn, info or debug"),
            (7, {"member": "one"}, "value 'one' for member must be ID=RAFT_HOST:PORT/NODE_HOST:PORT"),
            (7, {"member": "1=a:1/a:2, 2=a:1/b:2"}, "value '2=a:1/b:2' for member has an address of another member"),
            (7, {"member": "1=a:1/a:2, 2=b:1/a:2"}, "value '2=b:1/a:2' for member has an address of another member"),
            (7, {"member": "1=a:1/a:2, 1=b:1/b:2"}, "value '1=b:1/b:2' for member has the id of another member"),
            (8, {"events_max": "1000000000"}, "value '1000000000' for events-max is out of range: at most 268435456"),
            (8, {"sales_max": "50000000"}, "value '50000000' for sales-max is out of range: at most 33554432")):
        refused = check(**changed)
        assert refused.returncode == 2 and f"{config}:{line}: {why}" in refused.stderr, (changed, refused)
    for url in ("postgres:/10.0.0.9/shop", "postgresql://holdfast@10.0.0.9/shop%zz"):
        refused = check(postgres_url=url)
        assert refused.returncode == 2 and "the PostgreSQL URL is malformed" in refused.stderr, refused
    mistyped = subprocess.run([NODE, "--log-levle=info"], capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    assert mistyped.returncode == 2 and "unknown option '--log-levle'; did you mean --log-level?" in mistyped.stderr, mistyped
    numbers = check(low_space="2GiB", log_write_deadline="90s").stdout
    assert f"low-space = 2GiB ; {config}" in numbers and "checkpoint-interval = 1m ; default" in numbers, numbers


@contextlib.contextmanager
def new_stage(test):
    with gateway_harness.Stage(GATEWAY, NODE, cluster_key=test in ("test_nodes_reload", "test_wrong_cluster_key")) as stage:
        stage.holdfastctl = CTL
        stage.variables = {"HOLDFAST_ENDPOINTS": f"localhost:{stage.node_port}", "HOLDFAST_API_KEYS_FILE": stage.path("api-keys")}
        stage.start()
        yield stage


if __name__ == "__main__":
    harness.run_tests(globals(), names=sys.argv[4:], fixture=new_stage)
