"""What sales ask of users' tokens, and what they hide from them, at two gateways in front of one node.

    token_claims.py GATEWAY NODE [NAME …]        only the tests with these names
"""
import contextlib
import datetime
import itertools
import json
import time

import harness
from clients.metrics import metric
from clients.times import at
from clusters.gateway import arguments
from clusters.signals import frozen
from gateway_harness import Stage, Wire
from holdfastctl import USAGE
from processes import PATIENCE_S, wait

CAPTCHA = {"name": "captcha_at", "max_age_ms": 600000}
NAMESPACED = "https://shop.example/captcha.at"
LATER = {"Prefer": "respond-async"}


def at_gateway(stage, number):
    stage.ports = stage.gateways[number]
    return stage


def ask(stage, method, path, user, body=None, key=None, headers=None, **claims):
    """As a user whose token has these claims."""
    token = {"Authorization": "Bearer " + stage.user_token(user, **claims), **(headers or {})}
    return stage.call(method, path, body, key=key, headers=token)


def order(stage, sale, user, key, sku="A", headers=None, more=None, **claims):
    return ask(stage, "POST", "/v1/orders", user,
               {"sale_id": sale, "lines": [{"sku": sku, "quantity": 1}], **(more or {})}, key, headers, **claims)


def change(stage, sale, **fields):
    return stage.expect(200, "PATCH", f"/v1/sales/{sale}", fields, who="admin", listener="admin")


def refused(answer, claim="captcha_at", max_age_ms=600000):
    assert (answer.status, answer.code) == (403, "CLAIM_REQUIRED"), answer.body
    assert (answer.json["claim"], answer.json.get("max_age_ms")) == (claim, max_age_ms), answer.body
    return answer.json["detail"]


def test_the_same_request_again(stage):
    """Refused, proved, accepted; then the first answer for good, whatever has become of the proof."""
    stage.put_sale("again", ["A"], token_claims=[CAPTCHA])
    refused(order(stage, "again", "ann", "again-1"))
    refused(order(stage, "again", "ann", "again-1"))
    first = order(stage, "again", "ann", "again-1", captcha_at=int(time.time()))
    assert first.status == 201 and "idempotency-replayed" not in first.headers, first.body
    for claims in ({}, {"captcha_at": int(time.time()) - 4000}):
        for number in (0, 1):
            answer = order(at_gateway(stage, number), "again", "ann", "again-1", **claims)
            assert (answer.status, answer.body) == (201, first.body), answer.body
    refused(order(stage, "again", "ann", "again-2"))


def test_what_a_claim_can_be(stage):
    stage.put_sale("values", ["A"], token_claims=[{"name": NAMESPACED, "max_age_ms": 60000}])
    now = time.time()
    iso = datetime.datetime.fromtimestamp(now, datetime.timezone.utc).isoformat()
    for i, value in enumerate((int(now), now, str(int(now)), int(now * 1000), iso, int(now) + 3)):
        answer = order(stage, "values", f"user-{i}", f"value-{i}", **{NAMESPACED: value})
        assert answer.status == 201, (value, answer.body)
    for value, why in ((now - 61, "older than"), (True, "must be the time"), (now + 100, "in the future"),
                       ("soon", "neither a time"), (None, "lacks `claim`")):
        why_not = refused(order(stage, "values", "eve", "value-eve", **{NAMESPACED: value}), NAMESPACED, 60000)
        assert why in why_not, (value, why_not)
    change(stage, "values", token_claims=[{"name": "human"}, CAPTCHA])
    refused(order(stage, "values", "eve", "value-eve", captcha_at=now), "human", None)
    refused(order(stage, "values", "eve", "value-eve", human=True))
    assert order(stage, "values", "eve", "value-eve", human=True, captcha_at=now).status == 201


def test_two_gateways(stage):
    """A gateway that knows the sale as it was lets nobody in, and keeps nobody out."""
    stage.put_sale("two", ["A"])
    for _ in range(40):  # a crowd: it has a copy of its own now
        at_gateway(stage, 1).expect(200, "GET", "/v1/sales/two")
    assert order(stage, "two", "ann", "two-0").status == 201
    for i in range(1, 4):
        change(at_gateway(stage, 0), "two", token_claims=[{**CAPTCHA, "max_age_ms": 600000 + i}])
        refused(order(at_gateway(stage, 1), "two", "ann", f"two-{i}"), max_age_ms=600000 + i)
        assert order(stage, "two", "ann", f"two-{i}", captcha_at=time.time()).status == 201
        change(at_gateway(stage, 0), "two", token_claims=None)
        assert order(at_gateway(stage, 1), "two", "ann", f"two-{i}-free").status == 201


def test_every_way_in(stage):
    stage.put_sku("few", 1)
    stage.put_sale("ways", ["few"], token_claims=[CAPTCHA], eligibility_required=True)
    now = time.time()
    refused(ask(stage, "POST", "/v1/sales/ways/eligibilities", "ann"))
    for user in ("ann", "bob", "eve"):
        assert ask(stage, "POST", "/v1/sales/ways/eligibilities", user, captcha_at=now).status == 201
    assert order(stage, "ways", "ann", "ways-1", "few", captcha_at=now).status == 201
    assert order(stage, "ways", "bob", "ways-2", "few", captcha_at=now).code == "SOLD_OUT"
    refused(order(stage, "ways", "bob", "ways-3", "few", more={"if_sold_out": "line"}))
    assert order(stage, "ways", "bob", "ways-3", "few", more={"if_sold_out": "line"}, captcha_at=now).status == 202
    entry = {"sku": "few", "quantity": 1}
    refused(ask(stage, "POST", "/v1/sales/ways/entries", "eve", entry))
    assert ask(stage, "POST", "/v1/sales/ways/entries", "eve", entry, captcha_at=now).status == 201
    # Who has it already needs no proof, also while the gateway has just heard what the sale asks for.
    assert ask(stage, "GET", "/v1/sales/ways/me", "eve").json["state"] == "line"
    assert ask(stage, "POST", "/v1/sales/ways/entries", "eve", entry).status == 200
    assert ask(stage, "POST", "/v1/sales/ways/eligibilities", "eve").status == 200
    # Back ends answer for their users.
    assert stage.call("POST", "/v1/sales/ways/eligibilities", {"user_id": "kim"}, who="backend").status == 201
    assert stage.call("POST", "/v1/sales/ways/entries", {**entry, "user_id": "kim"}, who="backend").status == 201


def problem_later(stage, user, key):
    """Why an order that was answered with 202 was refused."""
    return ask(stage, "GET", f"/v1/order-requests/{key}?wait=60", user).json["problem"]


def outcome(stage, user, key):
    answer = ask(stage, "GET", f"/v1/order-requests/{key}?wait=60", user)
    return answer.json.get("state"), answer.json.get("problem", {}).get("code")


def test_answered_later(stage):
    """Prefer: respond-async, at a gateway that knows nothing of the sale."""
    stage.put_sale("later", ["A"], token_claims=[CAPTCHA])
    for number in (0, 1):
        at_gateway(stage, number)
        user = f"user-{number}"
        assert order(stage, "later", user, f"later-{number}", headers=LATER, captcha_at=time.time()).status == 202
        assert outcome(stage, user, f"later-{number}") == ("placed", None)
        assert order(stage, "later", user, f"never-{number}", headers=LATER).status == 202
        assert outcome(stage, user, f"never-{number}") == ("refused", "CLAIM_REQUIRED")
        direct = order(stage, "later", user, f"never-{number}")
        assert refused(direct) and problem_later(stage, user, f"never-{number}") == direct.json


def test_two_attempts_at_once(stage):
    """The first is refused, and the second is still on its way: nobody is told of a refusal."""
    stage.put_sale("both", ["A"], token_claims=[CAPTCHA])
    with frozen(stage.node.pid):
        for claims in ({}, {"captcha_at": time.time()}):
            assert order(stage, "both", "ann", "both", headers=LATER, **claims).status == 202
    assert outcome(stage, "ann", "both") == ("placed", None)


def test_refused_here_placed_there(stage):
    """The cluster does not keep the refusal, and the gateway that does must not tell it for ever."""
    def state(until):
        return ask(stage, "GET", f"/v1/order-requests/there?until={until}", "ann").json["state"]

    stage.put_sale("there", ["A"], token_claims=[CAPTCHA])
    taken = order(stage, "there", "ann", "there", headers=LATER)
    assert taken.status == 202, taken.body
    assert outcome(stage, "ann", "there") == ("refused", "CLAIM_REQUIRED")
    assert state(taken.json["until"]) == "refused"
    assert state("2100-01-01T00:00:00Z") == "pending", "another gateway has taken it since, and said so"
    assert order(at_gateway(stage, 1), "there", "ann", "there", captcha_at=time.time()).status == 201
    for number in (1, 0):
        assert outcome(at_gateway(stage, number), "ann", "there") == ("placed", None)


def test_the_first_attempt_is_on_its_way(stage):
    """The same order comes again, and its proof is too old by now: nobody is told that it was refused."""
    stage.put_sale("slow", ["A"], token_claims=[CAPTCHA])
    body = json.dumps({"sale_id": "slow", "lines": [{"sku": "A", "quantity": 1}]}).encode()
    wires = []
    ask(stage, "GET", "/v1/sales/slow/me", "ann")  # the gateway knows what the sale asks for
    with frozen(stage.node.pid):
        for claims in ({"captcha_at": time.time()}, {"captcha_at": time.time() - 4000}):
            wires.append(Wire(stage.ports["public"]))
            wires[-1].send(stage.request_bytes("POST", "/v1/orders", body, {
                "Authorization": "Bearer " + stage.user_token("ann", **claims), "Idempotency-Key": "slow",
                "Prefer": "wait=60"}))
            wait("the order is taken", lambda: metric(stage, "holdfast_http_requests_in_flight") > len(wires))
    first, second = (wire.read() for wire in wires)
    assert (first.status, second.status, second.body) == (201, 201, first.body), (first.body, second.body)


def test_no_place_for_the_second_attempt(stage):
    """202 is sent, the gateway finds out what the sale asks for, and its queue is full when it submits the order again:
    that is kept as the outcome, and nobody is answered twice."""
    small = stage.gateways[2]
    stage.put_sku("many", 1000000)
    stage.put_sale("full", ["many"])
    other = stage.request_bytes("POST", "/v1/orders", json.dumps(
        {"sale_id": "nowhere", "user_id": "bob", "lines": [{"sku": "A", "quantity": 1}]}).encode(),
        {**stage.authorization("backend"), "Idempotency-Key": "other"})
    wires = [Wire(small["public"]) for _ in range(3)]
    end = time.monotonic() + PATIENCE_S
    for i in itertools.count():
        change(at_gateway(stage, 0), "full", token_claims=[{**CAPTCHA, "max_age_ms": 600000 + i}])
        taken = order(at_gateway(stage, 2), "full", f"user-{i}", f"full-{i}", "many", LATER, captcha_at=time.time())
        assert taken.status == 202, taken.body
        answers = set()
        while 404 not in answers:  # until one has a place: the one that the first attempt leaves, with some luck
            for wire in wires:
                wire.send(other)
            answers = {wire.read().status for wire in wires}
            assert answers <= {404, 503}, answers
        state, _ = outcome(stage, f"user-{i}", f"full-{i}")
        if state == "not_placed":
            break
        assert state == "placed" and time.monotonic() < end, state
    for wire in wires:
        wire.close()


def test_the_client_has_gone(stage):
    """While the gateway finds out what the sale asks for: an order that was to be answered later is placed."""
    stage.put_sale("gone", ["A"])
    order(at_gateway(stage, 1), "gone", "ann", "gone")
    for i in range(20):
        change(at_gateway(stage, 0), "gone", token_claims=[{**CAPTCHA, "max_age_ms": 600000 + i}])
        body = json.dumps({"sale_id": "gone", "lines": [{"sku": "A", "quantity": 1}]}).encode()
        wire = Wire(stage.gateways[1]["public"])
        wire.send(stage.request_bytes("POST", "/v1/orders", body, {
            "Authorization": "Bearer " + stage.user_token("ann", captcha_at=time.time()), "Prefer": "respond-async",
            "Idempotency-Key": f"gone-{i}"}))
        if i % 2 == 0:
            assert wire.read().status == 202
        wire.close()
        assert outcome(at_gateway(stage, 1), "ann", f"gone-{i}") == ("placed", None), i


def test_the_page_knows_early(stage):
    def needed(sale, **claims):
        answer = ask(stage, "GET", f"/v1/sales/{sale}/me", "mia", **claims)
        assert answer.status == 200, answer.body
        return answer.json["claim_needed"]

    now = time.time()
    stage.put_sale("page", ["A"], token_claims=[CAPTCHA])
    assert needed("page") == "captcha_at" and needed("page", captcha_at=now) is None
    stage.put_sale("page-soon", ["A"], token_claims=[CAPTCHA], opens_at=at(200))
    assert needed("page-soon") == "captcha_at" and needed("page-soon", captcha_at=now) is None
    assert needed("page-soon", captcha_at=now - 300) == "captcha_at", "it would end in the rush"
    stage.put_sale("page-tomorrow", ["A"], token_claims=[CAPTCHA], opens_at=at(86400))
    assert needed("page-tomorrow") is None
    stage.put_sale("page-free", ["A"])
    assert needed("page-free") is None
    assert "claim_needed" not in stage.expect(200, "GET", "/v1/sales/page/me?user_id=mia", who="backend").json


def test_the_field(stage):
    stage.put_sale("field", ["A"], token_claims=[CAPTCHA, {"name": "human"}])
    sale = stage.expect(200, "GET", "/v1/sales/field?consistency=strong", who="admin").json
    assert sale["token_claims"] == [CAPTCHA, {"name": "human", "max_age_ms": 0}], sale
    same = stage.expect(200, "PUT", "/v1/sales/field", sale, who="admin", listener="admin",
                        headers={"If-Match": f'"{sale["version"]}"'}).json
    assert same["version"] == sale["version"], "what GET gave is no change"
    change(stage, "field", title="another")
    sale = stage.expect(200, "GET", "/v1/sales/field?consistency=strong").json
    assert len(sale["token_claims"]) == 2, sale
    for claims, field in (([{"name": ""}], "/token_claims/0/name"), ([{"name": " a"}], "/token_claims/0/name"),
                          ([{"name": "a", "max_age_ms": 600}], "/token_claims/0/max_age_ms"),
                          ([{"name": "a"}, {"name": "a"}], "/token_claims/1/name"), ("a", "/token_claims"),
                          ([{"name": str(i)} for i in range(5)], "/token_claims"),
                          ([{"name": "a", "age": 1}], "/token_claims/0/age")):
        answer = stage.call("PATCH", "/v1/sales/field", {"token_claims": claims}, who="admin", listener="admin")
        assert (answer.status, answer.json["field"]) == (400, field), answer.body
    put = stage.ctl("sale", "put", "field", "--token-claim", NAMESPACED + "=5m", "--token-claim", "human")
    assert "field" in put.stdout
    assert f"{NAMESPACED}=5m human" in stage.ctl("sale", "get", "field", "--endpoints", f"localhost:{stage.node_port}").stdout
    stage.ctl("sale", "put", "field", "--token-claim", "a=soon", status=USAGE, says="such as captcha_at=10m")
    record = stage.ctl_json("sale", "get", "field")
    assert record["token_claims"][0] == {"name": NAMESPACED, "max_age_ms": 300000}, record
    stage.ctl("sale", "put", "field", "--reset", "token-claims")
    assert stage.ctl_json("sale", "get", "field")["token_claims"] == []
    assert "token_claims" not in stage.expect(200, "GET", "/v1/sales/field?consistency=strong").json


def test_hidden_figures(stage):
    """A user does not learn how many units are left of a sale that hides it; the shop does."""
    def told(answer):
        return answer.headers.get("holdfast-stock"), answer.json.get("available")

    stage.put_sku("secret", 3)
    stage.put_sale("hidden", ["secret"], figures_hidden=True)
    too_many = {"lines": [{"sku": "secret", "quantity": 9}]}
    placed = order(stage, "hidden", "ann", "hidden-1", "secret")
    assert (placed.status, told(placed)) == (201, (None, None)), placed.headers
    sold_out = order(stage, "hidden", "ann", "hidden-2", more=too_many)
    assert (sold_out.code, told(sold_out)) == ("SOLD_OUT", (None, None)), sold_out.body
    assert order(stage, "hidden", "ann", "hidden-3", more=too_many, headers=LATER).status == 202
    later = problem_later(stage, "ann", "hidden-3")
    assert later == sold_out.json, later
    assert problem_later(at_gateway(stage, 1), "ann", "hidden-3") == later
    cancelled = ask(stage, "POST", f"/v1/orders/{placed.json['order_id']}/cancel", "ann")
    assert (cancelled.status, told(cancelled)) == (200, (None, None)), cancelled.headers
    assert told(stage.place("hidden", "ann", "hidden-4", "secret", 9)) == ("3/0/0", 3)
    change(stage, "hidden", figures_hidden=False)
    again = order(stage, "hidden", "ann", "hidden-2", more=too_many)
    assert again.body == sold_out.body and told(again)[0] is not None, again.headers
    assert told(order(stage, "hidden", "ann", "hidden-5", more=too_many)) == ("3/0/0", 3)


def prepare(stage):
    stage.start_node()
    stage.gateways = []
    for options in ((), (), ("--queue-max", "1")):
        stage.start_gateway(*options)
        stage.wait_ready()
        stage.gateways.append(stage.ports)
    stage.put_sku("A", 1000)
    stage.ctl("cluster", "database", "none", "--yes")


def main():
    gateway, node, names = arguments()
    with Stage(gateway, node) as stage:
        prepare(stage)
        harness.run_tests(globals(), names=names, fixture=lambda _: contextlib.nullcontext(at_gateway(stage, 0)))


if __name__ == "__main__":
    main()
