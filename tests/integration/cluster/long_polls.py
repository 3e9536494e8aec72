#!/usr/bin/env python3
"""Long polls for order requests that no node knows cost an idle cluster nothing, and end with their order.

    long_polls.py BUILD
"""
import harness
from clients.metrics import metric
from cluster import Cluster

BUILD = harness.build()
POLLS = 100


def let_entries_pass(stage, count):
    """An idle leader writes entries that only let time pass."""
    index = int(stage.expect(200, "GET", "/v1/skus?consistency=strong", who="backend").headers["holdfast-log-index"])
    stage.expect(200, "GET", f"/v1/skus?min_index={index + count}", who="backend", headers={"Prefer": "wait=30"})


def test_only_commands_make_the_polls_ask_again():
    with Cluster(BUILD, nodes=1) as cluster:
        stage = cluster.stage
        cluster.shop("open", "A", units=POLLS)
        wires = [stage.connect("public") for _ in range(POLLS)]
        for number, wire in enumerate(wires):
            wire.send(stage.request_bytes("GET", f"/v1/order-requests/key-{number}?wait=60", None,
                                          stage.authorization("backend")))
        cluster.wait("the polls wait", lambda: metric(stage, "holdfast_http_requests_in_flight") > POLLS)
        let_entries_pass(stage, 2)

        before = metric(cluster.node(1), "holdfast_reads_total")
        let_entries_pass(stage, 4)
        reads = metric(cluster.node(1), "holdfast_reads_total") - before
        assert reads < POLLS, f"{reads} reads"

        for number in (0, POLLS - 1):
            wires[number].socket.settimeout(20)  # The order ends the poll, not its deadline.
            order = stage.place("open", "ann", f"key-{number}").json
            assert wires[number].read().json["order_id"] == order["order_id"]
        for wire in wires:
            wire.close()


if __name__ == "__main__":
    harness.run_tests(globals())
