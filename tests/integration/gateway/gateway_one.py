"""Two workers are one gateway: what one of them has told a client or counted also holds in the other.

    gateway_one.py GATEWAY NODE FAKE_NODE [NAME …]

Every test has a connection to each worker. The kernel tells which process holds a connection.
"""
import functools
import itertools
import json
import os
import pathlib
import select
import signal
import sys

import harness
from clusters.signals import frozen
from gateway_harness import Stage
from processes import PATIENCE_S, Process, children, free_port, wait_until

LIMITS = ["--limit", "user GET /v1/orders 1/h burst 6", "--limit", "key waits at-once 1"]
WITH_FAKE_NODE = {"test_reads_do_not_go_back", "test_a_refusal_is_noted_once"}  # it cuts its follower off, and prints notes
ASYNC = {"Prefer": "respond-async"}
CROWD = 40  # A sale becomes hot with 20 requests in half a second.


class Worker:
    """A connection, and the process that serves it."""

    def __init__(self, stage):
        self.stage, self.wire = stage, stage.connect("public")
        assert wait_until(lambda: self.call("GET", "/readyz").status == 200, every_s=0.02)
        ends = [f":{stage.ports['public']:04X}", f":{self.wire.socket.getsockname()[1]:04X}"]
        rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()]
        name = next(f"socket:[{r[9]}]" for r in rows if [r[1][-5:], r[2][-5:]] == ends and r[3] == "01")
        self.pid = next(pid for pid in children(stage.gateway.pid)
                        if any(os.path.realpath(fd).endswith(name) for fd in pathlib.Path(f"/proc/{pid}/fd").iterdir()))

    def send(self, method, path, body=None, who=None, key=None, headers=None):
        fields = {**self.stage.authorization(who), "Idempotency-Key": key and f'"{key}"', **(headers or {})}
        self.wire.send(self.stage.request_bytes(method, path, body and json.dumps(body).encode(), fields))

    def call(self, *args, **kwargs):
        self.send(*args, **kwargs)
        return self.wire.read()

    def order(self, user, key, headers=None, sale="S", quantity=1):
        body = {"sale_id": sale, "lines": [{"sku": "A", "quantity": quantity}]}
        return self.call("POST", "/v1/orders", body, f"user:{user}", key, headers)

    def kill(self):
        os.kill(self.pid, signal.SIGKILL)
        self.stage.gateway.wait_for(rf"a worker has ended .*pid={self.pid} ")


def other_than(worker):
    """A connection to the other process. Those that reach the same one stay open, so that it is the busier one."""
    tried = []
    assert wait_until(lambda: tried.append(Worker(worker.stage)) or tried[-1].pid != worker.pid, every_s=0.02)
    return tried[-1]


def test_reads_do_not_go_back(stage, a, b):
    assert b.call("GET", "/v1/skus/A", who="backend").json["reserved"] == 0
    stage.node.child.send_signal(signal.SIGUSR1)
    stage.node.wait_for("follower cut off: 1")  # both workers read from it
    assert a.order("ann", "one").status == 201
    assert b.call("GET", "/v1/skus/A", who="backend").json["reserved"] == 1


def index_of(answer):
    return int(answer.headers["holdfast-log-index"])


def test_a_hot_sale_does_not_go_back(stage, a, b):
    """Refused orders move the log on. The workers' copies would be renewed at different times."""
    shown, indexes = 0, []
    for i in itertools.count():
        assert a.order("ann", f"k{i}", quantity=11).status == 409
        for worker in (a, b):
            index = index_of(worker.call("GET", "/v1/sales/S"))
            assert index >= shown, (index, shown)
            shown = index
        indexes.append(shown)
        if len(set(indexes[30:])) >= 8:  # the first ones have made it hot
            break
    for i, (writer, reader) in enumerate([(a, b), (b, a)] * 3):
        placed = index_of(writer.order("bob", f"own{i}"))
        assert index_of(reader.call("GET", "/v1/sales/S", who="user:bob")) >= placed


def test_no_refusal_after_units_have_returned(stage, a, b):
    first_try = {"Holdfast-First-Try": "1"}
    tries = itertools.count()

    def refuses_alone(worker):
        """The orders are pipelined, because a busy machine answers them too slowly one by one to make the sale hot."""
        body = {"sale_id": "S", "lines": [{"sku": "A", "quantity": 1}]}
        for _ in range(CROWD):
            worker.send("POST", "/v1/orders", body, "user:bob", f"k{next(tries)}", first_try)
        answers = [worker.wire.read() for _ in range(CROWD)]
        return answers[-1].json.get("retry_same_key")

    order = a.order("ann", "all", quantity=10).json["order_id"]
    for worker in (a, b):
        assert wait_until(lambda: refuses_alone(worker), every_s=0)
    assert a.call("POST", f"/v1/orders/{order}/cancel", who="user:ann").status == 200
    answer = b.order("carl", "one", first_try)
    assert answer.status == 201, answer.body


def test_a_changed_claim(stage, a, b):
    """Workers keep the claims of sales to themselves: the cluster tells one that is behind."""
    def ask_for(claims):
        stage.expect(200, "PATCH", "/v1/sales/S", {"token_claims": claims}, who="admin", listener="admin",
                     headers={"Content-Type": "application/merge-patch+json"})

    ask_for([{"name": "human"}])
    assert [w.order("ann", "one").code for w in (a, b)] == ["CLAIM_REQUIRED"] * 2
    ask_for([])
    assert [w.order("ann", f"k{w.pid}").status for w in (a, b)] == [201, 201]


def test_one_burst(stage, a, b):
    def statuses(*workers):
        return [w.call("GET", "/v1/orders", who="user:ann").status for w in workers]

    assert statuses(a, b, a, b) == [200] * 4
    stage.gateway.reload()
    a.kill()
    a = other_than(b)
    assert statuses(a, b, a, b) == [200, 200, 429, 429]


def test_at_once_until_the_worker_dies(stage, a, b):
    for worker in (a, b):
        worker.send("GET", "/v1/order-requests/never?wait=60", who="backend")
    ready = select.select([a.wire.socket, b.wire.socket], [], [], PATIENCE_S)[0]
    assert ready, "both were admitted"
    refused, holder = (a, b) if a.wire.socket in ready else (b, a)
    assert refused.wire.read().code == "TOO_MANY_IN_FLIGHT"
    stage.gateway.reload()
    assert refused.call("GET", "/v1/skus/A?min_index=1", who="backend").code == "TOO_MANY_IN_FLIGHT"
    holder.kill()
    assert refused.call("GET", "/v1/skus/A?min_index=1", who="backend").status == 200


def test_asynchronous_orders(stage, a, b):
    stage.put_sale("guarded", ["A"], token_claims=[{"name": "human"}])
    with frozen(stage.node.pid):
        assert a.order("ann", "one", ASYNC).status == a.order("ann", "two", ASYNC, sale="guarded").status == 202
        assert b.call("GET", "/v1/order-requests/one", who="user:ann").json.get("state") == "pending"
        for key in ("one", "two"):
            b.send("GET", f"/v1/order-requests/{key}?wait=60", who="user:ann")
    assert b.wire.read().json["state"] == "placed"
    assert b.wire.read().json["problem"]["claim"] == "human"  # the cluster does not keep this refusal
    a.kill()
    assert b.call("GET", "/v1/order-requests/two", who="user:ann").json["state"] == "refused"


def test_an_asynchronous_order_of_a_dead_worker(stage, a, b):
    with frozen(stage.node.pid):
        assert a.order("ann", "one", ASYNC).status == 202
        assert b.call("GET", "/v1/order-requests/one", who="user:ann").json.get("state") == "pending"
        a.kill()
    answer = b.call("GET", "/v1/order-requests/one", who="user:ann")
    assert answer.status == 404 or answer.json["state"] == "placed", answer.body  # it may have reached the node
    assert b.order("ann", "one", ASYNC).status == 202
    assert b.call("GET", "/v1/order-requests/one?wait=60", who="user:ann").json["state"] == "placed"
    assert b.call("GET", "/v1/skus/A", who="backend").json["reserved"] == 1


def test_a_refusal_is_noted_once(stage, a, b):
    for i, worker in enumerate((a, b)):
        assert worker.call("GET", "/v1/orders", who="operator").status == 403
        assert worker.call("GET", f"/v1/skus/marker{i}", who="operator").status == 403
        stage.node.wait_for(f"http GET /v1/skus/marker{i}")
    assert len([line for line in stage.node.lines if "http GET /v1/orders" in line]) == 1, stage.node.lines


def run(name, test):
    has_follower = name in WITH_FAKE_NODE
    node = sys.argv[3 if has_follower else 2]
    with Stage(sys.argv[1], node) as stage:
        ports = [stage.node_port]
        if has_follower:
            ports.append(free_port())
            stage.node = Process("nodes", [node, stage.link_keys.node_file, *map(str, ports)])
            stage.processes.append(stage.node)
        else:
            stage.start_node()
        stage.start_gateway("--workers", "2", "--drain-delay", "0s", *LIMITS, nodes=[f"127.0.0.1:{p}" for p in ports])
        a = Worker(stage)
        b = other_than(a)
        stage.put_sku("A", 10)
        stage.put_sale("S", ["A"])
        test(stage, a, b)


if __name__ == "__main__":
    harness.run_cases({name: functools.partial(run, name, test) for name, test in harness.tests_of(globals()).items()},
                      names=sys.argv[4:])
