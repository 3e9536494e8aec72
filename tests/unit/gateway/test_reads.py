"""Reads of one gateway do not go back: a follower that lacks what was shown is not read, also when it is the last node.

    test_reads.py GATEWAY FAKE_NODE
"""
import pathlib
import signal
import sys

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[3] / "tools" / name) for name in ("chaos", "local")]
from gateway_harness import Stage  # noqa: E402
from processes import Process, free_port  # noqa: E402


def tell(stage: Stage, number: signal.Signals, then: str) -> None:
    stage.node.child.send_signal(number)
    stage.node.wait_for(then)


def start(stage: Stage) -> None:
    follower_port = str(free_port())
    stage.node = Process("nodes", [stage.node_path, stage.link_keys.node_file, str(stage.node_port), follower_port])
    stage.processes.append(stage.node)
    stage.start_gateway("--nodes", f"127.0.0.1:{follower_port}")
    stage.wait_ready()


def main(gateway: str, node: str) -> None:
    stage = Stage(gateway, node)
    try:
        start(stage)
        stage.put_sku("A", 5)
        stage.put_sale("S", ["A"])
        order = stage.place("S", "ann", "one").json["order_id"]
        reads = {  # what is read, and how it tells that the order is paid
            f"/v1/orders/{order}": lambda a: a["status"] == "paid",
            "/v1/orders?sale_id=S": lambda a: a["items"][0]["status"] == "paid",
            "/v1/skus/A": lambda a: a["sold"] == 1,
            "/v1/sales/S": lambda a: a["orders_paid"] == 1,
            "/v1/sales": lambda a: a["items"][0]["orders_paid"] == 1,
            "/v1/sales/S/me?user_id=ann": lambda a: a["state"] == "paid" and a["sale"]["orders_paid"] == 1,
        }

        def check(paid: bool, query: str = "") -> None:
            for path, is_paid in reads.items():
                more = query and ("&" if "?" in path else "?") + query
                answer = stage.expect(200, "GET", path + more, who="backend")
                assert is_paid(answer.json) is paid, (path, answer.body)

        check(False)
        tell(stage, signal.SIGUSR1, "cut off: 1, leader silent: 0")  # the gateway reads from the follower
        assert stage.pay(order, "payment", 250).json["outcome"] == "paid"
        check(True)

        tell(stage, signal.SIGUSR2, "cut off: 1, leader silent: 1")
        for path in reads:
            answer = stage.call("GET", path, who="backend", headers={"Prefer": "wait=1"})
            assert (answer.status, answer.code) == (503, "NO_LEADER"), (path, answer.body)
            assert "consistency=local" in answer.json["detail"] and answer.headers["retry-after"], answer.body
        check(False, "consistency=local")

        tell(stage, signal.SIGUSR1, "cut off: 0, leader silent: 1")  # it has caught up
        check(True)
    finally:
        wrong = stage.close()
    assert not wrong, wrong


if __name__ == "__main__":
    main(*sys.argv[1:])
