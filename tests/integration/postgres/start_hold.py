#!/usr/bin/env python3
"""After a start of the whole cluster, nothing is sold until PostgreSQL was compared. Other restarts need no database.

    start_hold.py BUILD [NAME …]        only the tests with these names
"""
import contextlib
import shutil

import harness
from clients.metrics import metric
from cluster import Cluster
from holdfastctl import FAILURE, REFUSED
from postgres_connections import BUILD, node, order, persist_first_order, wait_persisted
from private_pg import PrivatePostgres
from skips import require_postgres

WAITS = "PostgreSQL may have later orders"


@contextlib.contextmanager
def away(server):
    server.run("stop")
    yield
    server.run("start")


def place(cluster, user, **how):
    """Waits for a leader, but does not retry after ON_HOLD."""
    return cluster.ctl_json("order", "place", "launch", "--user", user, "--line", "thing", "--timeout", "60s", **how)


def assert_on_hold(cluster):
    place(cluster, "early", status=REFUSED, says="has not resumed")
    cluster.ctl("status", status=FAILURE, says=(WAITS, "cluster resume --no-postgres"))


def test_one_node():
    with PrivatePostgres() as server, node(server.migrated_database(BUILD), "--shards", "2") as cluster:
        only, image = cluster.node(1), cluster.path("image")
        persist_first_order(cluster)
        only.kill()
        shutil.copytree(only.dir, image)
        only.start()
        place(cluster, "ben")  # An ordinary start refuses nothing.
        wait_persisted(cluster)

        cluster.ctl("sale", "put", "brief", "--currency", "EUR", "--offer", "thing=100", "--opens", "now", "--closes", "+1h",
                    "--payment-timeout", "2s")
        with away(server):
            unpaid = cluster.ctl_json("order", "place", "brief", "--user", "cy", "--line", "thing")["order_id"]
            only.kill()
            only.start()
            assert_on_hold(cluster)  # This takes longer than the payment timeout.
            assert metric(only, "holdfast_on_hold") == 1
            cluster.ctl("order", "cancel", unpaid, status=REFUSED, says="has not resumed")  # A waiting line could get the unit.
            cluster.ctl("sale", "pause", "brief")
            cluster.ctl("cluster", "resume", "--yes", status=REFUSED, says=WAITS)
            assert cluster.ctl_json("order", "get", unpaid)["status"] == "pending_payment"
        order(cluster, "dan")
        cluster.wait("the expiry", lambda: cluster.ctl_json("order", "get", unpaid)["status"] == "expired")

        with away(server):
            only.kill()
            shutil.rmtree(only.dir)
            shutil.copytree(image, only.dir)
            only.start()
            assert_on_hold(cluster)
        only.process.wait_for("PostgreSQL has another history")
        cluster.ctl("cluster", "resume", "--no-postgres", "--yes", status=REFUSED, says="another history")
        place(cluster, "early", status=REFUSED, says="has not resumed")


def test_three_nodes():
    with PrivatePostgres() as server:
        options = ["--postgres-url", server.migrated_database(BUILD), "--shards", "2"]
        with Cluster(BUILD, gateway=False, node_options=options) as cluster:
            def lead_with(successor):
                def leads():
                    cluster.ctl("member", "move-leader", successor.id, "--yes", status=None)
                    return cluster.leader() is successor
                cluster.wait("the new leader", leads)

            persist_first_order(cluster)
            server.run("stop")
            one, two, three = cluster.nodes

            # The new leader has just started. Only node 1, which cannot lead, knows that the cluster has kept running.
            lead_with(two)
            cluster.ctl("member", "demote", one.id, "--yes")
            for each in two, three:
                each.kill()
            for each in two, three:
                each.start()
            place(cluster, "ben")
            cluster.ctl("member", "promote", one.id)

            # A power cut. The node that starts late follows a leader on hold, and learns nothing from that.
            for each in cluster.nodes:
                each.kill()
            two.start()
            three.start()
            assert_on_hold(cluster)
            one.start()
            cluster.wait_ready()
            lead_with(one)
            assert_on_hold(cluster)

            cluster.ctl("cluster", "resume", "--no-postgres", "--yes")
            place(cluster, "dan")
            one.kill()
            place(cluster, "eve")
            server.run("start")
            cluster.wait("the audit entry", lambda: "without comparing" in cluster.ctl(
                "audit-log", "-o", "json", status=None).stdout)


if __name__ == "__main__":
    require_postgres()
    harness.run_tests(globals())
