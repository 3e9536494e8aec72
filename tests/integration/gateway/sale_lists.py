"""Lists of sales: the filter, and what callers without an API key can cost a node.

Usage: sale_lists.py BUILD [TEST]
"""
import contextlib
import socket
import struct
import time

import harness
from clients.metrics import metric
from cluster import Cluster

BUILD = harness.build()
SALES, OFFERS = 100, 64
RECORDS_PER_S, BURST_S = 25000, 2
PAGE_S = SALES * (1 + OFFERS) / RECORDS_PER_S


def check_filter(c):
    c.ctl("sale", "pause", "s1")
    c.ctl("sale", "close", "s2", "--yes")
    for phases, ids in (("paused", ["s1"]), ("closed,paused", ["s1", "s2"]), ("scheduled", [])):
        assert [sale["id"] for sale in c.stage.items(f"/v1/sales?phase={phases}")] == ids
        assert [sale["id"] for sale in c.ctl_json("sale", "list", "--phase", phases, "--limit", 2)] == ids
    page = c.stage.expect(200, "GET", "/v1/sales?phase=open,paused&limit=3")
    assert [sale["id"] for sale in page.json["items"]] == ["s0", "s1", "s3"] and "phase=open" in page.headers["link"]
    for phases in ("", "open,", "sold"):
        assert c.stage.expect(400, "GET", f"/v1/sales?phase={phases}").json["field"] == "query:phase"
    c.ctl("sale", "list", "--phase", "sold", status=2, says="--phase must be")


@contextlib.contextmanager
def crowd(c, queries, wait_s):
    """Yields connections that have each sent one query. Then checks the node's reads against the time that has passed."""
    start_s, reads = time.monotonic(), metric(c.node(1), "holdfast_reads_total")
    with contextlib.ExitStack() as stack:
        wires = [stack.enter_context(c.stage.connect("public")) for _ in queries]
        for wire, query in zip(wires, queries):
            wire.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))  # It closes with a reset.
            wire.send(c.stage.request_bytes("GET", "/v1/sales?" + query, headers={"Prefer": f"wait={wait_s}"}))
        yield wires
    reads = metric(c.node(1), "holdfast_reads_total") - reads
    seconds = time.monotonic() - start_s
    print(f"{len(queries)} requests caused {reads} reads in {seconds:.1f} s")
    assert reads <= (seconds + BURST_S) / PAGE_S + 5


def check_equal_queries_share_reads(c):
    query = "limit=500&phase=paused,closed&consistency=strong"
    with crowd(c, [query] * 200, 20) as wires:
        c.stage.expect(200, "POST", "/v1/sales/s3/pause", who="admin", listener="admin")
        after = c.stage.expect(200, "GET", "/v1/sales?" + query, headers={"Prefer": "wait=20"})
        assert [sale["id"] for sale in after.json["items"]] == ["s1", "s2", "s3"]
        for wire in wires:
            assert wire.read().json["items"][:2] == after.json["items"][:2]


def check_different_queries_take_turns(c):
    queries = [f"phase=closed&limit={SALES + number}" for number in range(300)]
    with crowd(c, queries, 1) as wires:
        assert {(answer.status, answer.code) for answer in (wire.read() for wire in wires)} >= {(503, "QUEUE_FULL")}
    # These would fill the queue for longer than the other address waits. They leave without their responses.
    with crowd(c, queries, 30), c.stage.connect("public", source="127.0.0.2") as other:
        assert len(c.stage.expect(200, "GET", "/v1/sales", wire=other, headers={"Prefer": "wait=20"}).json["items"]) == SALES
        c.stage.expect(200, "GET", "/v1/sales", who="backend")
    c.stage.expect(200, "GET", "/v1/sales", headers={"Prefer": "wait=20"})


def test_small_pages_are_cheap():
    """None of these queries can share a read. The verdict depends on the machine's speed, so the stage bench runs it."""
    def all_are_served():
        with contextlib.ExitStack() as stack:
            wires = [stack.enter_context(c.stage.connect("public")) for _ in range(500)]
            for number, wire in enumerate(wires):
                wire.send(c.stage.request_bytes("GET", f"/v1/sales?limit={number + 1}", headers={"Prefer": "wait=2"}))
            return {wire.read().status for wire in wires} == {200}

    with Cluster(BUILD, nodes=1) as c:
        c.wait("500 small pages without a refusal", all_are_served)


def test_large_pages():
    with Cluster(BUILD, nodes=1) as c:
        skus = [f"k{number}" for number in range(OFFERS)]
        for sku in skus:
            c.stage.put_sku(sku, 0)
        for number in range(SALES):
            c.stage.put_sale(f"s{number}", skus)
        check_filter(c)
        check_equal_queries_share_reads(c)
        check_different_queries_take_turns(c)


if __name__ == "__main__":
    harness.run_tests(globals())
