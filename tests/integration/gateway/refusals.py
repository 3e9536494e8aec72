#!/usr/bin/env python3
"""What a gateway refuses by itself (gateway_refuses.py) is right on bad networks, too: three nodes, each behind a proxy.

Usage: refusals.py BUILD [NAME …]      NAME: of a test, e.g. test_a_slow_network
"""
import time

import harness
from clients.times import timestamp
from clusters.networked import Networked
from gateway_harness import Wire
from gateway_refuses import FIRST, crowd, refused_early, warm
from network import CLIENT
from timing import attempts, in_time

BUILD = harness.build()


def test_a_slow_network():
    """What the gateway hears of the cluster's time is old: nobody is refused after the opening all the same."""
    for delay_ms, refuses in ((50, True), (400, False)):
        with Networked(BUILD) as c:
            c.stage.put_sku("A", 1000000)
            nodes = [n.id for n in c.nodes]
            c.network._add([CLIENT], nodes, delay_ms=delay_ms)
            c.network._add(nodes, [CLIENT], delay_ms=delay_ms)
            for attempt in attempts():
                with attempt:
                    watch_opening(c.stage, f"soon-{attempt.number}", refuses)


def watch_opening(stage, sale, refuses):
    opens, sold = time.time() + 6, None
    stage.put_sale(sale, ["A"], opens_at=timestamp(opens), orders_per_user_max=1000000)
    before = refused_early(stage)
    for answer in crowd(stage, sale):
        sold = sold or (answer.json["created_at"] if answer.status == 201 else None)
        assert sold is None or answer.status == 201, f"refused after the opening: {answer.body}"
        if sold and time.time() > opens + 3:
            break
    assert timestamp(opens) <= sold, (sold, timestamp(opens))
    assert refuses or refused_early(stage) == before, "the gateway refused by a copy that is too old"
    in_time(sold < timestamp(opens + 1.5), f"the first order is of {sold}, the opening of {timestamp(opens)}")
    in_time(not refuses or refused_early(stage) > before, "the gateway refused nothing by itself")


def test_a_node_that_is_cut_off():
    """It tells the gateway of a sale that was sold out a while ago. The gateway must not believe it."""
    with Networked(BUILD) as c:
        c.stage.put_sku("A", 0)
        c.stage.put_sale("gone", ["A"])
        leader = c.wait("a leader", c.leader)
        lonely = next(n for n in c.nodes if n is not leader)
        warm(c.stage, "gone", "SOLD_OUT")
        others = [n.id for n in c.nodes if n is not lonely]
        c.network.isolate(lonely.id)
        c.network.cut(others, [CLIENT])
        c.network.cut([CLIENT], others)
        time.sleep(2)  # at least: the node's state becomes too old
        before, wire = refused_early(c.stage), Wire(c.stage.ports["public"])
        body = b'{"sale_id":"gone","lines":[{"sku":"A","quantity":1}]}'
        for n in range(50):  # a crowd
            wire.send(c.stage.request_bytes("POST", "/v1/orders", body, {
                **c.stage.authorization(f"user:u{n}"), **FIRST, "Idempotency-Key": f"cut-{n}", "Prefer": "wait=1"}))
        answers = [wire.read() for _ in range(50)]
        assert {answer.status for answer in answers} <= {503, 504}, answers[0].body
        assert refused_early(c.stage) == before


if __name__ == "__main__":
    harness.run_tests(globals())
