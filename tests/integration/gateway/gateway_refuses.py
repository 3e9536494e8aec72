"""Orders that cannot succeed are refused by the gateway, from its own copy of the sale: nobody else, and nobody who may get a
unit (gateway/api/sales/early_refusal.h).

    gateway_refuses.py GATEWAY NODE [--https-workers] [NAME …]        only the tests with these names
"""
import email.utils
import itertools
import pathlib
import time

import harness  # noqa: F401
from clients.metrics import metric
from clients.times import timestamp
from clusters.gateway import run_gateway_tests
from clusters.signals import frozen
from faultclock import FaultClock
from gateway_harness import Stage
from processes import PATIENCE_S
from timing import attempts, in_time

FIRST = {"Holdfast-First-Try": "1"}
KEYS = (f"press-{n}" for n in itertools.count())
BATCH = 20
SOON_S = 1.5  # no request that is sent this long after a change may be refused from an older copy


def refused_early(stage):
    return metric(stage, "holdfast_orders_refused_early_total")


def press(stage, sale, user="eve", key=None, sku="A", headers=FIRST, who=None, **more):
    body = {"sale_id": sale, "lines": [{"sku": sku, "quantity": 1}], **more}
    return stage.call("POST", "/v1/orders", body, who=who or f"user:{user}", key=key or next(KEYS), headers=headers)


def crowd(stage, sale, sku="A"):
    """Presses the button all the time, as pages do, until the caller has seen enough. Yields the answers, each with the
    time at which its request was sent (sent_s)."""
    wire, end = stage.connect("public"), time.monotonic() + PATIENCE_S
    who, body = stage.authorization("user:crowd"), f'{{"sale_id":"{sale}","lines":[{{"sku":"{sku}","quantity":1}}]}}'.encode()
    with wire:
        while time.monotonic() < end:
            sent_s = time.monotonic()
            for _ in range(BATCH):
                wire.send(stage.request_bytes("POST", "/v1/orders", body, {**who, **FIRST, "Idempotency-Key": next(KEYS)}))
            for answer in [wire.read() for _ in range(BATCH)]:
                answer.sent_s = sent_s
                yield answer
    raise AssertionError(f"the crowd at {sale} did not get the expected answers; the last one: {answer.body}")


def warm(stage, sale, code, sku="A"):
    """Sends a crowd until the gateway alone has refused a whole batch with this code. Each worker has its own copy, and
    connections that are open together go to different workers."""
    crowds = [crowd(stage, sale, sku) for _ in range(2 if stage.https_workers else 1)]
    while True:
        before = refused_early(stage)
        codes = {answer.code for answers in crowds for answer in itertools.islice(answers, BATCH)}
        if codes == {code} and refused_early(stage) == before + BATCH * len(crowds):
            return


def press_refused_early(stage, sale, code, sku="A"):
    """One press that the gateway answers alone, which it does only while its copy is young."""
    for attempt in attempts():
        with attempt:
            warm(stage, sale, code, sku)
            before = refused_early(stage)
            answer = press(stage, sale, next(KEYS), sku=sku)
            assert answer.code == code, answer.body
            in_time(refused_early(stage) == before + 1, "the gateway asked the cluster")
    assert answer.json["retry_same_key"] is True and "same Idempotency-Key" in answer.json["detail"], answer.body
    return answer


def check_sells_again(stage, sale, sku="A"):
    changed_s = time.monotonic()
    for answer in crowd(stage, sale, sku):
        if answer.status == 201:
            return
        assert answer.sent_s < changed_s + SOON_S, f"still refused: {answer.body}"


def test_sold_out(stage):
    stage.put_sku("last", 1)
    stage.put_sale("few", ["last"])
    mine = press(stage, "few", "ann", "ann-1", "last")
    assert mine.status == 201, mine.body
    answer = press_refused_early(stage, "few", "SOLD_OUT", "last")
    before = refused_early(stage)
    by_cluster = press(stage, "few", sku="last", headers={})
    assert refused_early(stage) == before
    again_ms = answer.json["retry_after_ms"]
    assert 5000 <= again_ms <= 60000 and int(answer.headers["retry-after"]) * 1000 >= again_ms, answer.headers
    advice = dict.fromkeys(("detail", "retry_after_ms", "retry_same_key"))
    assert answer.json | advice == by_cluster.json | advice, (answer.body, by_cluster.body)
    assert int(answer.headers["holdfast-log-index"]) > 0
    # Whoever lost an answer asks again without the mark, and finds the order.
    again = press(stage, "few", "ann", "ann-1", "last", headers={})
    assert again.status == 201 and again.json == mine.json, again.body
    # What comes back is sold at once.
    stage.expect(200, "POST", f"/v1/orders/{mine.json['order_id']}/cancel", {}, who="backend", key="back")
    check_sells_again(stage, "few", "last")


def test_a_repeated_first_try_places_one_order(stage):
    """A proxy repeats a first try that was placed, header included. A buyer who follows the advice gets that order."""
    for attempt in attempts():
        with attempt:
            name = f"twice-{attempt.number}"
            stage.put_sku(name, 1)
            stage.put_sale(name, [name], orders_per_user_max=2)
            lost = press(stage, name, "ann", name, name)
            assert lost.status == 201, lost.body
            warm(stage, name, "SOLD_OUT", name)
            repeat = press(stage, name, "ann", name, name)
            in_time(repeat.code == "SOLD_OUT", "the gateway asked the cluster")
    stage.expect(201, "POST", f"/v1/skus/{name}/adjustments", {"delta": 1}, who="admin", key="one-more", listener="admin")
    key = name if repeat.json.get("retry_same_key") else next(KEYS)
    assert press(stage, name, "ann", key, name, headers={}).json == lost.json
    assert len(stage.items(f"/v1/orders?sale_id={name}")) == 1


def test_a_stored_refusal_needs_a_new_key(stage):
    stage.put_sku("quiet", 0)
    stage.put_sale("quiet", ["quiet"])
    answer = press(stage, "quiet", sku="quiet")
    assert answer.code == "SOLD_OUT" and "retry_same_key" not in answer.json, answer.body
    assert "new Idempotency-Key" in answer.json["detail"], answer.body


def test_who_is_served_by_the_cluster(stage):
    stage.put_sku("none", 0)
    stage.put_sale("gone", ["none"], allocation="line")

    def served(**options):
        """A press by a new buyer. The next one is refused early, which shows that the gateway had a copy to refuse by."""
        for attempt in attempts():
            with attempt:
                warm(stage, "gone", "SOLD_OUT", "none")
                before = refused_early(stage)
                answer = press(stage, "gone", next(KEYS), **{"sku": "none", **options})
                assert refused_early(stage) == before, options
                press(stage, "gone", next(KEYS), sku="none")
                in_time(refused_early(stage) == before + 1, "the copy has become too old")
        return answer

    assert served(headers={}).code == "SOLD_OUT"
    assert served(headers={"Holdfast-First-Try": "0"}).code == "SOLD_OUT"
    assert served(who="backend", user_id="eve").code == "SOLD_OUT"
    assert served(if_sold_out="line").status == 202, "nobody is kept from the line"
    assert served(headers={**FIRST, "Prefer": "respond-async"}).status in (202, 409)
    assert served(sku="A").code == "NOT_FOUND"


def test_paused_and_over(stage):
    stage.put_sale("stops", ["A"], figures_hidden=True)
    assert press(stage, "stops").status == 201
    for verb, code in (("pause", "SALE_PAUSED"), ("close", "SALE_CLOSED")):
        stage.expect(200, "POST", f"/v1/sales/stops/{verb}", {}, who="admin", listener="admin")
        answer = press_refused_early(stage, "stops", code)
        assert ("retry_after_ms" in answer.json) == (verb == "pause"), answer.body
    for verb in ("reopen", "resume"):
        stage.expect(200, "POST", f"/v1/sales/stops/{verb}", {}, who="admin", listener="admin")
    check_sells_again(stage, "stops")


def test_no_refusal_after_a_newer_response(stage):
    """Once a gateway has shown anybody that a sale sells again, it refuses no first try from its older copy."""
    other = Stage(stage.gateway_path, stage.node_path, folder=stage.folder, secrets=stage.secrets())
    other.processes = stage.processes
    other.start_gateway(nodes=[f"127.0.0.1:{stage.node_port}"])
    other.wait_ready()

    def pause(name):
        stage.put_sale(name, ["A"])
        stage.expect(200, "POST", f"/v1/sales/{name}/pause", {}, who="admin", listener="admin")
        warm(stage, name, "SALE_PAUSED")
        return "A", (200, "POST", f"/v1/sales/{name}/resume", {})

    def sell_out(name):
        stage.put_sku(name, 0)
        stage.put_sale(name, [name])
        warm(stage, name, "SOLD_OUT", name)
        return name, (201, "POST", f"/v1/skus/{name}/adjustments", {"delta": 5})

    for stop, shown_by in itertools.product((pause, sell_out), ("write", "me", "sale", "order")):
        name = f"{stop.__name__}-{shown_by}"
        sku, restart = stop(name)
        (stage if shown_by == "write" else other).expect(*restart, who="admin", listener="admin", key=f"again-{name}")
        if shown_by == "me":
            assert stage.expect(200, "GET", f"/v1/sales/{name}/me?consistency=strong", who="user:ann").json["state"] == "open"
        elif shown_by == "sale":
            stage.expect(200, "GET", f"/v1/sales/{name}?consistency=strong", who="backend")
        elif shown_by == "order":
            assert stage.place(name, "ann", name, sku).status == 201
        answer = press(stage, name, f"buyer-{name}", sku=sku)
        assert answer.status == 201, (name, answer.body)
    other.gateway.stop()


def test_parts(stage):
    """A kit is refused while one part is short, and the other offers of that part sell on."""
    stage.put_sku("wheel", 3)
    for sku, wheels in (("bike", 2), ("unicycle", 1)):
        stage.expect(201, "PUT", f"/v1/skus/{sku}", {"parts": [{"sku": "wheel", "quantity": wheels}]}, who="admin",
                     listener="admin", headers={"If-None-Match": "*"})
    stage.put_sale("cycles", ["bike", "unicycle"], payment_timeout_ms=3600000)
    order = press(stage, "cycles", "ann", sku="bike").json["order_id"]
    press_refused_early(stage, "cycles", "SOLD_OUT", "bike")
    assert press(stage, "cycles", "bob", sku="unicycle").status == 201
    warm(stage, "cycles", "SOLD_OUT", "unicycle")
    stage.expect(201, "POST", f"/v1/orders/{order}/exchange", {"lines": [{"sku": "unicycle", "quantity": 1}]}, who="shop",
                 key="smaller")
    assert press(stage, "cycles", "cy", sku="unicycle").status == 201


def test_units_kept_for_the_line(stage):
    stage.put_sku("seat", 2)
    stage.put_sale("pair", ["seat"], allocation="line", line_hold_ms=3600000)
    orders = [stage.place("pair", user, f"seat-{user}", "seat").json["order_id"] for user in ("ann", "bob")]
    stage.expect(201, "POST", "/v1/sales/pair/entries", {"sku": "seat", "quantity": 2}, who="user:cy")
    stage.expect(200, "POST", f"/v1/orders/{orders[0]}/cancel", {}, who="backend")
    press_refused_early(stage, "pair", "SOLD_OUT", "seat")
    assert press(stage, "pair", sku="seat", headers={}).code == "SOLD_OUT"
    warm(stage, "pair", "SOLD_OUT", "seat")
    stage.expect(204, "DELETE", "/v1/sales/pair/entries/cy", who="user:cy")
    assert press(stage, "pair", "dee", sku="seat").status == 201


def test_hidden_figures(stage):
    stage.put_sku("secret", 0)
    stage.put_sale("hidden", ["secret"], figures_hidden=True)
    assert "available" not in press_refused_early(stage, "hidden", "SOLD_OUT", "secret").json


def check_opening(stage, sale, meanwhile=lambda: None):
    """meanwhile: is called after each answer."""
    for attempt in attempts():
        with attempt:
            watch_opening(stage, f"{sale}-{attempt.number}", meanwhile)


def watch_opening(stage, sale, meanwhile):
    opens = time.time() + 3
    stage.put_sale(sale, ["A"], opens_at=timestamp(opens), orders_per_user_max=1000000)
    before, codes, first = refused_early(stage), set(), None
    for answer in crowd(stage, sale):
        meanwhile()
        if answer.status == 201:
            first = first or answer.json["created_at"]
            if answer.json["created_at"] > timestamp(opens + 0.5):
                break
        else:
            assert first is None, f"refused after the opening: {answer.body}"
            codes.add(answer.code)
            until_ms = answer.json.get("retry_after_ms", 0)
            assert until_ms < 5000, answer.body
    assert codes <= {"SALE_NOT_OPEN"} and timestamp(opens) <= first, (codes, first, timestamp(opens))
    in_time(first < timestamp(opens + 0.2), f"the first order is of {first}, the opening of {timestamp(opens)}")
    in_time(refused_early(stage) - before > 100, "the gateway refused few orders by itself")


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
    warm(stage, "lost", "SOLD_OUT", "nothing")
    with frozen(stage.node.pid):
        time.sleep(0.5)  # at least: the copy becomes too old
        answer = press(stage, "lost", sku="nothing", headers={**FIRST, "Prefer": "wait=1"})
        assert answer.status in (503, 504), answer.body
    stage.wait_ready()


def prepare(stage):
    stage.put_sku("A", 100000000)


if __name__ == "__main__":
    run_gateway_tests(globals(), prepare)
