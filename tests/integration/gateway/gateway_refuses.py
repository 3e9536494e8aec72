"""Orders that cannot succeed are refused by the gateway, from its own copy of the sale: nobody else, and nobody who may get a
unit (gateway/api/sales/early_refusal.h).

    gateway_refuses.py GATEWAY NODE [NAME …]        only the tests with these names
"""
import datetime
import email.utils
import itertools
import pathlib
import re
import signal
import sys
import time

import harness  # noqa: F401
import gateway_harness
from faultclock import FaultClock
from gateway_harness import Wire

FIRST = {"Holdfast-First-Try": "1"}
KEYS = (f"press-{n}" for n in itertools.count())
SOON_S = 1.5  # after this the gateway knows of a change, however busy the machine is


def refused_early(stage):
    page = stage.expect(200, "GET", "/metrics", listener="admin").body.decode()
    return int(re.search(r"^holdfast_orders_refused_early_total (\d+)", page, re.M)[1])


def press(stage, sale, user="eve", key=None, sku="A", headers=FIRST, who=None, **more):
    body = {"sale_id": sale, "lines": [{"sku": sku, "quantity": 1}], **more}
    return stage.call("POST", "/v1/orders", body, who=who or f"user:{user}", key=key or next(KEYS), headers=headers)


def crowd(stage, sale, seconds, sku="A"):
    """Presses the button all the time, as pages do; yields the answers."""
    wire, end = Wire(stage.ports["public"]), time.monotonic() + seconds
    who, body = stage.authorization("user:crowd"), f'{{"sale_id":"{sale}","lines":[{{"sku":"{sku}","quantity":1}}]}}'.encode()
    while time.monotonic() < end:
        for _ in range(20):
            wire.send(stage.request_bytes("POST", "/v1/orders", body, {**who, **FIRST, "Idempotency-Key": next(KEYS)}))
        for _ in range(20):
            yield wire.read()
    wire.close()


def warm(stage, sale, seconds=1.0, sku="A"):
    """A crowd has come, and its last 20 were refused by the gateway alone."""
    codes = [answer.code for answer in crowd(stage, sale, seconds, sku)]
    return codes[-1]


def shown(seconds):
    return datetime.datetime.fromtimestamp(seconds, datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%f")[:-3] + "Z"


def test_sold_out(stage):
    stage.put_sku("last", 1)
    stage.put_sale("few", ["last"])
    mine = press(stage, "few", "ann", "ann-1", "last")
    assert mine.status == 201, mine.body
    assert warm(stage, "few", sku="last") == "SOLD_OUT"
    before = refused_early(stage)
    answer, by_cluster = (press(stage, "few", sku="last", headers=headers) for headers in (FIRST, {}))
    assert refused_early(stage) == before + 1
    again_ms = answer.json["retry_after_ms"]
    assert 5000 <= again_ms <= 60000 and int(answer.headers["retry-after"]) * 1000 >= again_ms, answer.headers
    assert {**answer.json, "retry_after_ms": None} == {**by_cluster.json, "retry_after_ms": None}, (answer.body, by_cluster.body)
    assert int(answer.headers["holdfast-log-index"]) > 0
    # Whoever lost an answer asks again without the mark, and finds the order.
    again = press(stage, "few", "ann", "ann-1", "last", headers={})
    assert again.status == 201 and again.json == mine.json, again.body
    # What comes back is sold at once.
    stage.expect(200, "POST", f"/v1/orders/{mine.json['order_id']}/cancel", {}, who="backend", key="back")
    assert any(a.status == 201 for a in crowd(stage, "few", SOON_S, "last")), "the unit that came back is not sold"


def test_who_is_served_by_the_cluster(stage):
    stage.put_sku("none", 0)
    stage.put_sale("gone", ["none"], allocation="line")
    assert warm(stage, "gone", sku="none") == "SOLD_OUT"
    before = refused_early(stage)
    assert press(stage, "gone", sku="none", headers={}).code == "SOLD_OUT"
    assert press(stage, "gone", sku="none", headers={"Holdfast-First-Try": "0"}).code == "SOLD_OUT"
    assert press(stage, "gone", sku="none", who="backend", user_id="eve").code == "SOLD_OUT"
    assert press(stage, "gone", sku="none", if_sold_out="line").status == 202, "nobody is kept from the line"
    assert press(stage, "gone", "ed", sku="none", headers={**FIRST, "Prefer": "respond-async"}).status in (202, 409)
    assert press(stage, "gone", sku="A").code == "NOT_FOUND"
    assert refused_early(stage) == before


def test_paused_and_over(stage):
    stage.put_sale("stops", ["A"], figures_hidden=True)
    assert press(stage, "stops").status == 201
    for verb, code in (("pause", "SALE_PAUSED"), ("close", "SALE_CLOSED")):
        stage.expect(200, "POST", f"/v1/sales/stops/{verb}", {}, who="admin", listener="admin")
        assert warm(stage, "stops") == code
        before = refused_early(stage)
        answer = press(stage, "stops")
        assert (answer.code, refused_early(stage)) == (code, before + 1), answer.body
        assert ("retry_after_ms" in answer.json) == (verb == "pause"), answer.body
    for verb in ("reopen", "resume"):
        stage.expect(200, "POST", f"/v1/sales/stops/{verb}", {}, who="admin", listener="admin")
    assert any(a.status == 201 for a in crowd(stage, "stops", SOON_S)), "the sale goes on, and nobody can order"


def test_hidden_figures(stage):
    stage.put_sku("secret", 0)
    stage.put_sale("hidden", ["secret"], figures_hidden=True)
    assert warm(stage, "hidden", sku="secret") == "SOLD_OUT"
    assert "available" not in press(stage, "hidden", sku="secret").json


def check_opening(stage, sale, meanwhile=lambda: None):
    """meanwhile: is called after each answer."""
    opens = time.time() + 3
    stage.put_sale(sale, ["A"], opens_at=shown(opens), orders_per_user_max=1000000)
    before, codes, first = refused_early(stage), set(), None
    for answer in crowd(stage, sale, 20):
        meanwhile()
        if answer.status == 201:
            first = first or answer.json["created_at"]
            if answer.json["created_at"] > shown(opens + 0.5):
                break
        else:
            assert first is None, f"refused after the opening: {answer.body}"
            codes.add(answer.code)
            until_ms = answer.json.get("retry_after_ms", 0)
            assert until_ms < 5000, answer.body
    assert codes == {"SALE_NOT_OPEN"} and shown(opens) <= first < shown(opens + 0.2), (codes, first, shown(opens))
    assert refused_early(stage) - before > 100


def test_the_opening_is_exact(stage):
    check_opening(stage, "soon")


def test_the_opening_is_exact_with_a_wrong_clock(stage):
    """The gateway's clock is wrong by half an hour, which buyers' tokens survive, and runs a fifth too fast or too slow."""
    wrong_ms = 1800000
    clock = FaultClock(pathlib.Path(stage.gateway_path).resolve().parents[1] / "tests/faults/libfaultclock.so", stage.folder)
    clock.set(wall=-wrong_ms, monotonic_ppm=-200000)
    stage.restart(environment=clock.environment)
    said = email.utils.parsedate_to_datetime(stage.call("GET", "/livez").headers["date"]).timestamp()
    assert abs(said + wrong_ms / 1000 - time.time()) < 60, "the gateway's clock is not wrong"
    check_opening(stage, "behind")
    clock.set(wall=wrong_ms, monotonic_ppm=200000)
    check_opening(stage, "ahead")

    next_jump = 0.0

    def jump():
        nonlocal next_jump
        if time.monotonic() >= next_jump:
            clock.set(wall=-clock.words["wall"], monotonic_ppm=0)
            next_jump = time.monotonic() + 0.15

    check_opening(stage, "jumping", jump)


def test_without_nodes_it_does_not_know(stage):
    stage.put_sku("nothing", 0)
    stage.put_sale("lost", ["nothing"])
    assert warm(stage, "lost", sku="nothing") == "SOLD_OUT"
    stage.node.child.send_signal(signal.SIGSTOP)
    try:
        time.sleep(0.5)
        answer = press(stage, "lost", sku="nothing", headers={**FIRST, "Prefer": "wait=1"})
        assert answer.status in (503, 504), answer.body
    finally:
        stage.node.child.send_signal(signal.SIGCONT)
    stage.wait_ready()


def prepare(stage):
    stage.put_sku("A", 100000000)


if __name__ == "__main__":
    sys.exit(gateway_harness.main(gateway_harness.run_tests(globals(), prepare)))
