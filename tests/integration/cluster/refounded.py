#!/usr/bin/env python3
"""All nodes lose their data, and an empty cluster is to begin under the same id.

Usage: refounded.py BUILD [NAME ...]     NAME: a test function below
"""
import concurrent.futures
import os
import re
import shutil
import signal
import threading
import uuid

import harness
from cluster import Cluster
from clusters.persisting import wait_persisted
from holdfastctl import REFUSED, UNREACHABLE, USAGE
from private_pg import PrivatePostgres
from processes import children
from clusters.unstarted import nodes

BUILD = harness.build()
ALARM = "has lost its data"


def set_aside(cluster):
    """Kills all nodes and takes their data away."""
    for node in cluster.nodes:
        node.kill()
    for node in cluster.nodes:
        os.rename(node.dir, node.dir + ".away")


def bring_back(cluster):
    for node in cluster.nodes:
        node.kill()
    for node in cluster.nodes:
        shutil.rmtree(node.dir)
        os.rename(node.dir + ".away", node.dir)
        node.start()


def alarms(cluster):
    return [line for line in cluster.stage.gateway.lines if ALARM in line]


def each_worker(cluster, call, code):
    """Until both workers have answered with this problem code, or with None for success. Returns their answers."""
    answers = {}

    def ask():
        answer = call()
        if (answer.code if answer.status >= 400 else None) == code:
            answers[answer.headers["x-request-id"][:16]] = answer
        return len(answers) == 2
    cluster.wait(f"both workers answer {code}", ask)
    return list(answers.values())


def order(cluster):
    return cluster.stage.place("drop", "ann", uuid.uuid4().hex)


def put_sku(cluster):
    """A change that an empty cluster would accept."""
    return cluster.stage.call("PUT", "/v1/skus/B", {"title": "B"}, who="admin", listener="admin", headers={"If-None-Match": "*"})


def selling(count):
    return Cluster(BUILD, nodes=count, gateway_options=["--workers", "2"])


def found_again(cluster):
    """Changes keep arriving while the empty cluster begins, and none may get through."""
    done = threading.Event()

    def insist():
        statuses = set()
        while not done.wait(0.005):
            statuses.add(put_sku(cluster).status)
        return statuses
    set_aside(cluster)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        callers = [pool.submit(insist) for _ in range(2)]
        try:
            for node in cluster.nodes:
                node.start("--new-cluster")
            cluster.wait_ready()
            cluster.stage.gateway.wait_for(f"cluster {cluster.id} {ALARM}.*restore a backup")
        finally:
            done.set()
    seen = set().union(*(caller.result() for caller in callers))
    assert seen <= {503, 504}, seen
    assert cluster.ctl_json("sku", "list") == []


def test_gateway_refuses():
    """No alarm for a refill or a restart. Then every worker refuses, also a new one, until the data is back."""
    with selling(3) as c:
        c.stage.wait_ready()
        c.shop("drop", "A", 10000)
        leader = c.wait("a leader", c.leader)
        leader.kill()
        shutil.rmtree(leader.dir)
        leader.start("--new-cluster").process.wait_for("the log is whole")
        for node in c.nodes:
            node.kill()
        for node in c.nodes:
            node.start("--new-cluster")
        placed = each_worker(c, lambda: order(c), None)[0].json["order_id"]
        assert not alarms(c), alarms(c)

        def read():
            return c.stage.call("GET", f"/v1/orders/{placed}", who="backend")

        found_again(c)
        for call in (lambda: order(c), lambda: put_sku(c), lambda: c.stage.pay(placed, "paid", 250), read):
            for answer in each_worker(c, call, "CLUSTER_REPLACED"):
                assert answer.status == 503 and answer.headers["retry-after"], answer.headers
        for worker in children(c.stage.gateway.pid):
            os.kill(worker, signal.SIGKILL)
        c.wait("new workers", lambda: c.stage.gateway.count("replaced a worker") == 2)
        each_worker(c, lambda: put_sku(c), "CLUSTER_REPLACED")
        assert b"[-]cluster failed" in c.stage.expect(503, "GET", "/readyz?verbose").body
        seen = c.stage.expect(200, "GET", "/v1/cluster", who="admin", listener="admin").json
        assert not seen["takes_orders"] and ALARM in seen["status"] and "restore a backup" in seen["problems"][0], seen
        assert len(alarms(c)) == 1, alarms(c)

        bring_back(c)
        each_worker(c, read, None)
        each_worker(c, lambda: order(c), None)
        c.stage.wait_ready()


def test_gateway_follows_the_restore():
    """The cure that the log names works without a restart of the gateway."""
    with selling(1) as c:
        node, snapshot = c.node(1), c.path("shop.snapshot")
        c.stage.wait_ready()
        c.shop("drop", "A", 10000)
        c.ctl("snapshot", "save", snapshot)
        found_again(c)
        each_worker(c, lambda: order(c), "CLUSTER_REPLACED")
        node.kill()
        shutil.rmtree(node.dir)
        c.id = str(uuid.uuid4())
        c.restore(snapshot)
        node.start()
        each_worker(c, lambda: order(c), "ON_HOLD")
        each_worker(c, lambda: c.stage.call("GET", "/v1/skus/A", who="backend"), None)


def persist_errors(cluster):
    return int(re.search(r"^holdfast_persist_errors_total\S* (\d+)", cluster.node(1).metrics_text(), re.M)[1])


def stock(cluster, changes):
    cluster.ctl("sku", "put", "A")
    for _ in range(changes):
        cluster.ctl("sku", "adjust", "A", "+1")


def is_refused(cluster, cause):
    """The log and holdfastctl status name the cause and the cure."""
    cluster.node(1).process.wait_for(f"{cause}.*rollback.md")

    def told():
        done = cluster.ctl("status", status=None)
        return done.returncode == 1 and cause in done.stderr and "holdfastctl recover" in done.stderr
    cluster.wait("status fails", told)


def test_database_remembers():
    """cluster init refuses. A cluster that --new-cluster founds is not healthy, in an earlier term or a later one."""
    with PrivatePostgres() as server:
        url = server.database("shop")
        init = ["cluster", "init", "--yes", "--postgres-url", url]
        with nodes(BUILD, 1, node_options=["--postgres-url", url, "--shards", "2"]) as c:
            node = c.node(1)
            node.start().process.wait_for("waits for 'holdfastctl cluster init'")
            c.ctl("migrate", "up", "--postgres-url", url)  # as far as an interrupted init gets
            c.ctl(*init)
            stock(c, 2)
            wait_persisted(c)
            c.ctl(*init, says="the cluster already exists")
            history = server.sql("SELECT * FROM holdfast.outbox ORDER BY sequence", url)

            set_aside(c)
            node.start().process.wait_for("waits for 'holdfastctl cluster init'")
            done = c.ctl(*init, status=REFUSED, says=(f"holds the history of cluster {c.id}", "holdfastctl snapshot restore"))
            unchecked = "can tell whether this cluster has existed before"
            c.ctl(*init[:-1], f"host={server.dir}/nowhere", status=UNREACHABLE, says=unchecked)
            c.ctl(*init[:-2], status=USAGE, says=unchecked)
            server.sql("CREATE ROLE guest LOGIN")
            c.ctl(*init[:-1], f"{url} user=guest", status=REFUSED, says=unchecked)
            assert node.status()["progress"] == "waiting", done

            node.kill()
            node.start("--new-cluster")
            is_refused(c, "the database is ahead of this cluster")
            stock(c, 4)  # more events than the database has
            refusals = persist_errors(c)
            c.wait("the database is refused again", lambda: persist_errors(c) > refusals)
            is_refused(c, "the database is ahead of this cluster")

            node.kill()
            shutil.rmtree(node.dir)
            server.sql("UPDATE holdfast.watermark SET term = term + 10", url)  # the lost cluster had some elections
            node.start("--new-cluster")
            is_refused(c, "a leader of a later term")
            assert server.sql("SELECT * FROM holdfast.outbox ORDER BY sequence", url) == history


if __name__ == "__main__":
    harness.run_tests(globals())
