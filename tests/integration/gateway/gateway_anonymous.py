"""What incomplete requests and callers without a credential cannot take from buyers and from the payment platform.

    gateway_anonymous.py GATEWAY NODE [NAME …]        only the tests with these names
"""
import contextlib
import json
import resource
import signal
import socket
import struct
import uuid

import harness  # noqa: F401
from clients.metrics import metric, metrics
from clusters.gateway import run_gateway_tests
from processes import free_port, wait

PATIENT = ["--body-timeout", "10m", "--write-timeout", "10m", "--wait-max", "60s"]
ORDER = json.dumps({"sale_id": "open", "lines": [{"sku": "A", "quantity": 1}]}).encode()
POLL = b"GET /v1/sales/open?min_index=99999999999 HTTP/1.1\r\nHost: a\r\nPrefer: wait=60\r\n\r\n"
STREAM = b"GET /v1/sales/open/events HTTP/1.1\r\nHost: a\r\n\r\n"
LISTENERS = "holdfast_sale_listeners"
WAITS = 'holdfast_http_requests_admitted{class="waits"}'


@contextlib.contextmanager
def crowd(stage, *options):
    """Yields a function that opens a connection from the nth address, and returns when the gateway has read the bytes."""
    stage.restart(*PATIENT, *options)
    with contextlib.ExitStack() as stack:
        def send(data, number, listener="public"):
            wire = stack.enter_context(stage.connect(listener, f"127.0.0.{1 + number}"))
            wire.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            wire.send(stage.request_bytes("GET", "/nothing") + data)
            wire.read()
            return wire
        yield send
    stage.gateway.stop(signal.SIGKILL)


def check_purchase(stage):
    """The buyer and the platform have the first address of the crowd."""
    name = uuid.uuid4().hex
    placed = stage.expect(201, "POST", "/v1/orders", ORDER, who=f"user:{name}", key=name)
    paid = stage.pay(placed.json["order_id"], name, 250)
    assert paid.status == 200, paid.body
    path = f"/v1/orders/{placed.json['order_id']}?min_index={paid.headers['holdfast-log-index']}"
    assert stage.expect(200, "GET", path, who=f"user:{name}").json["status"] == "paid"
    stage.expect(200, "GET", "/readyz")


def forged_event(stage):
    return stage.request_bytes("POST", "/v1/payments/events", b"{}", stage.signature("forged", b"{}", secret=b"wrong"))


def order_of(stage, user):
    return stage.request_bytes("POST", "/v1/orders", ORDER, {**stage.authorization(f"user:{user}"), "Idempotency-Key": "slow"})


def test_heads_of_payment_events_on_a_small_host(stage):
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with crowd(stage, "--connections-max", "2304", "--requests-max", "2048", "--buffers-max", "32MiB") as send:
        for number, count in enumerate((683, 228, 76, 25, 8, 3, 1)):
            for _ in range(count):
                send(forged_event(stage)[:-2], number)
        check_purchase(stage)


def test_incomplete_requests_hold_no_slot_on_any_route(stage):
    with crowd(stage, "--requests-max", "16", "--limit", "all any at-once 2",
               "--forward", f"/shop/ http://127.0.0.1:{free_port()}") as send:
        paths = [*stage.expect(200, "GET", "/openapi.json").json["paths"], "/shop/", "/shop/events/stripe"]
        for number, path in enumerate(paths):
            for method in ("GET", "POST"):
                head = stage.request_bytes(method, path.replace("{", "").replace("}", ""), b"", {"Transfer-Encoding": "chunked"})
                for listener in ("public", "admin"):
                    send(head, number, listener)
        slow = [send(order_of(stage, f"slow{number}")[:-1], number) for number in range(20)]
        check_purchase(stage)
        admitted = [count for name, count in metrics(stage).items() if name.startswith("holdfast_http_requests_admitted")]
        assert sum(admitted) == 1, "only the scrape itself"
        for wire in slow:
            wire.send(ORDER[-1:])
            assert wire.read().status == 201


def test_unread_responses_hold_no_slot(stage):
    """They wait behind long polls, and are many more than requests-max and connections-max together."""
    with crowd(stage, "--requests-max", "64", "--connections-max", "128") as send:
        paths = ("/livez", "/v1/time", "/problems/sold-out", "/nothing")
        for number, request in enumerate([forged_event(stage), *(stage.request_bytes("GET", path) for path in paths)] * 4):
            send(POLL + request * 40, number)
        check_purchase(stage)
        stage.expect(200, "GET", "/v1/time")
        assert metric(stage, WAITS) == 20


def test_long_polls_on_both_listeners(stage):
    with crowd(stage, "--requests-max", "64") as send:
        for listener in ("public", "admin"):
            for number in range(20):
                send(POLL * 20, number, listener)
        check_purchase(stage)
        stage.expect(200, "GET", "/v1/cluster", who="admin", listener="admin")
        stage.expect(200, "GET", "/s/open")
        assert send(POLL, 99).read().code == "QUEUE_FULL"


def test_streams_and_long_polls_leave_connections(stage):
    with crowd(stage, "--connections-max", "40") as send:
        for number in range(20):
            send(STREAM, number)
        wait("the streams have begun", lambda: metric(stage, WAITS) == 0)
        for number in range(20):
            send(POLL, number)
        assert metric(stage, WAITS) == 10
        check_purchase(stage)
        assert metric(stage, LISTENERS) == 20


def test_streams_make_room_when_a_service_hangs(stage):
    with socket.create_server(("127.0.0.1", 0)) as service:
        rule = f"/shop/ http://127.0.0.1:{service.getsockname()[1]}"
        with crowd(stage, "--connections-max", "40", "--forward", rule) as send:
            for number in range(20):
                send(STREAM, number)
            wait("the streams have begun", lambda: metric(stage, LISTENERS) == 20)
            for number in range(20):
                send(stage.request_bytes("GET", "/shop/"), number)
            check_purchase(stage)


def test_streams_of_one_address_do_not_protect_the_heads_of_others(stage):
    with crowd(stage, "--connections-max", "40") as send:
        for _ in range(10):
            send(STREAM, 1)
        wait("the streams have begun", lambda: metric(stage, LISTENERS) == 10)
        for number in range(30):
            send(forged_event(stage)[:-1], 2 + number % 4)
        check_purchase(stage)
        assert metric(stage, LISTENERS) == 10


def test_an_idle_connection_goes_before_slow_orders(stage):
    """The largest address has only event streams, and many buyers share the next one."""
    with crowd(stage, "--connections-max", "40") as send:
        for _ in range(10):
            send(STREAM, 1)
        wait("the streams have begun", lambda: metric(stage, LISTENERS) == 10)
        wires = [send(order_of(stage, f"slow{number}")[:-1], 2) for number in range(8)]
        for number in range(30):
            assert send(stage.request_bytes("GET", "/v1/time"), 3 + number).read().status == 200
        for wire in wires:
            wire.send(ORDER[-1:])
            assert wire.read().status == 201


def test_anonymous_requests_get_what_buyers_leave_of_a_limit(stage):
    with crowd(stage, "--limit", "all any 1/h burst 4"):
        check_purchase(stage)
        assert [stage.call("GET", "/v1/time").status for _ in range(2)] == [200, 429]


def test_anonymous_requests_cannot_use_up_a_limit(stage):
    for limit in ("all any", "all orders", "address orders", "address any", "all POST /v1/payments/events"):
        with crowd(stage, "--limit", f"{limit} 1/h burst 3") as send:
            assert [send(forged_event(stage), 0).read().status for _ in range(4)] == [401, 401, 401, 429], limit
            check_purchase(stage)


def test_a_limit_refuses_before_the_body(stage):
    with crowd(stage, "--limit", "user orders 1/h") as send:
        order = order_of(stage, "often")
        assert send(order, 0).read().status == 201
        assert send(order.partition(b"\r\n\r\n")[0] + b"\r\nExpect: 100-continue\r\n\r\n", 0).read().code == "RATE_LIMITED"


def test_an_invented_sale_does_not_displace_a_copy(stage):
    """Both IDs have the same place in the table of copies."""
    stage.restart()
    requests = stage.request_bytes("GET", "/v1/sales/invented-188") + stage.request_bytes("GET", "/v1/sales/open") * 30
    with stage.connect("public") as wire:
        def copy_answers():
            before = metric(stage, "holdfast_hot_sale_answers_total")
            wire.send(requests)
            assert [wire.read().status for _ in range(31)] == [404] + [200] * 30
            return metric(stage, "holdfast_hot_sale_answers_total") - before > 1
        wait("the real sale has a copy", copy_answers)


def test_abandoned_long_polls_do_not_fill_a_node(stage):
    """The node keeps them for a minute, and has room for 8,192."""
    with crowd(stage) as send:
        for _ in range(170):
            with send(POLL * 50, 0):
                stage.expect(200, "GET", "/v1/skus/A", who="backend")  # it follows them to the node
        stage.expect(200, "GET", "/v1/sales/open/me?consistency=strong", who="user:ann", headers={"Prefer": "wait=20"})


def prepare(stage):
    stage.put_sku("A", 1000)
    stage.put_sale("open", ["A"])


if __name__ == "__main__":
    run_gateway_tests(globals(), prepare)
