"""Stock counts in a restored cluster that has not read its withheld units from PostgreSQL.

    test_unknown_withheld.py GATEWAY FAKE_NODE
"""
import os
import pathlib
import sys

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[3] / "tools" / name) for name in ("chaos", "local")]
from gateway_harness import Stage  # noqa: E402

DEPENDENT = [{"counted": 5}, {"counted": 5, "unshipped": 2, "sold": 0}]
INDEPENDENT = [{"on_hand": 5}, {"counted": 5, "unshipped": 0, "sold": 0}]


def count(stage, fields):
    """Returns the status and the problem's code, which the single route and a batch must agree on."""
    sku = "sku-" + "-".join(f"{name}{value}" for name, value in fields.items())
    stage.put_sku(sku, 9)
    single = stage.call("POST", f"/v1/skus/{sku}/count", fields, who="admin", listener="admin", key=sku)
    assert single.status != 503 or "retry-after" in single.headers, single.headers
    batch = {"counts": [{"key": sku + "-batch", "sku": sku, **fields}]}
    item, = stage.expect(200, "POST", "/v1/stock/counts", batch, who="admin", listener="admin").json["results"]
    assert (item["status"], item.get("problem", {}).get("code")) == (single.status, single.code), (item, single.body)
    return single.status, single.code


def count_all(gateway, node, restored):
    os.environ["FAKE_NODE_RESTORED"] = restored
    with Stage(gateway, node) as stage:
        stage.start_node()
        stage.start_gateway()
        stage.wait_ready()
        return [count(stage, fields) for fields in DEPENDENT + INDEPENDENT]


def main(gateway: str, node: str) -> None:
    accepted, waits = (201, None), (503, "ARCHIVE_AWAY")
    outcomes = count_all(gateway, node, "postgres")
    assert outcomes == [waits, waits, accepted, accepted], outcomes
    outcomes = count_all(gateway, node, "alone")  # It can never learn them, so nothing waits.
    assert outcomes == [accepted, (400, "INVALID_REQUEST"), accepted, accepted], outcomes


if __name__ == "__main__":
    main(*sys.argv[1:])
