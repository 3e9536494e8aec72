"""Nodes are told for which person a gateway asks, and what the role of an API key did not allow.

    test_authors.py GATEWAY FAKE_NODE
"""
import pathlib
import sys
import time

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[3] / "tools" / name) for name in ("chaos", "local")]
from gateway_harness import Stage  # noqa: E402
from processes import Process, free_port  # noqa: E402

MOVE_LEADER = 42  # in Request of proto/node/node.proto


def told(stage: Stage, text: str = " at ") -> list[str]:
    return [line for line in stage.node.lines if text in line]


def check_changes(stage: Stage) -> None:
    stage.expect(201, "PUT", "/v1/skus/A", {}, who="manager", listener="admin", headers={"If-None-Match": "*"})
    stage.node.wait_for("manager at 127.0.0.1: sku.put A")
    stage.expect(201, "POST", "/v1/skus/A/adjustments", {"delta": 9, "reason": "delivery"}, who="warehouse", key="a",
                 listener="admin", headers={"X-Forwarded-For": "203.0.113.9, 2001:db8::7"})
    stage.node.wait_for("warehouse at 2001:db8::7: stock.adjust A delivery")
    stage.put_sale("S", ["A"])
    for _ in range(1200):  # until the gateway has heard the nodes
        if stage.call("PUT", "/v1/cluster/leader", {"node_id": 2}, who="operator", listener="admin").status != 400:
            break
        time.sleep(0.05)
    stage.node.wait_for(f"operator at 127.0.0.1: request {MOVE_LEADER}")

    before = told(stage)
    order = {"sale_id": "S", "lines": [{"sku": "A", "quantity": 1}]}
    stage.expect(201, "POST", "/v1/orders", order, who="user:ann", key="o1")
    placed = stage.expect(201, "POST", "/v1/orders", {**order, "user_id": "bob"}, who="backend", key="o2").json
    stage.expect(200, "POST", "/v1/orders/batch", {"orders": [{**order, "user_id": "eve", "key": "o3"}]}, who="backend")
    assert stage.pay(placed["order_id"], "payment", 250).json["outcome"] == "paid"
    stage.expect(200, "GET", "/v1/skus/A", who="manager")
    assert told(stage) == before, told(stage)
    stage.expect(200, "POST", "/v1/orders/batch", {"orders": [{**order, "user_id": "joe", "key": "o4"}]}, who="admin")
    stage.node.wait_for("admin at 127.0.0.1: order.place S")


def check_refusals(stage: Stage) -> None:
    stage.expect(403, "PUT", "/v1/denylist/mallory", {}, who="manager", listener="admin")
    stage.node.wait_for(r"manager at 127.0.0.1: http PUT /v1/denylist/\{user\} key manager, manager")
    stage.expect(403, "GET", "/v1/skus/A%0Ab?limit=1", who="payments")
    stage.node.wait_for("payments at 127.0.0.1: http GET /v1/skus/A%0Ab key payments, payments")
    assert "without a key" in stage.expect(403, "GET", "/v1/sales/S", who="warehouse").json["detail"]
    stage.node.wait_for("warehouse at 127.0.0.1: http GET /v1/sales/S key warehouse, warehouse")

    begun, before = time.monotonic(), len(told(stage, ": http "))
    for i in range(40):
        stage.expect(403, "GET", "/v1/skus/A", who="user:ann")
        stage.expect(403, "GET", "/v1/orders", who="operator")
        stage.expect(403, "GET", f"/v1/skus/s{i}", who="operator")
    stage.node.wait_for("operator at 127.0.0.1: http GET /v1/orders key operator, operator")
    # A marker: the node logs it after every note that the gateway submitted before.
    stage.expect(201, "PUT", "/v1/skus/marker", {}, who="manager", listener="admin", headers={"If-None-Match": "*"})
    stage.node.wait_for("manager at 127.0.0.1: sku.put marker")
    seconds, lines = time.monotonic() - begun, told(stage, ": http ")
    assert len(lines) - before <= 5 + seconds + 1, lines
    assert len(lines) > before and len([line for line in lines if "/v1/orders" in line]) == 1, lines
    assert not [line for line in lines if "ann" in line], lines

    # One caller's flood does not hide the refusal of another.
    for i in range(10):
        stage.expect(403, "GET", f"/v1/skus/t{i}", who="operator")
    stage.expect(403, "GET", "/v1/orders", who="warehouse")
    stage.node.wait_for("warehouse at 127.0.0.1: http GET /v1/orders key warehouse, warehouse")


def main(gateway: str, node: str) -> None:
    stage = Stage(gateway, node)
    try:
        stage.node = Process("nodes", [stage.node_path, stage.link_keys.node_file, str(stage.node_port), str(free_port())])
        stage.processes.append(stage.node)
        stage.start_gateway("--trusted-proxies", "127.0.0.1")
        stage.wait_ready()
        check_changes(stage)
        check_refusals(stage)
    finally:
        wrong = stage.close()
    assert not wrong, wrong


if __name__ == "__main__":
    main(*sys.argv[1:])
