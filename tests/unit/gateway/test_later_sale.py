"""Neither the gateway nor holdfastctl edits a sale that has fields of a later release, because that would reset them.

    test_later_sale.py GATEWAY FAKE_NODE HOLDFASTCTL
"""
import pathlib
import sys

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[3] / "tools" / name) for name in ("chaos", "local")]
from gateway_harness import Stage  # noqa: E402
from holdfastctl import REFUSED, Holdfastctl  # noqa: E402

ADMIN = {"who": "admin", "listener": "admin"}


def check(stage, holdfastctl):
    cli = Holdfastctl(holdfastctl, HOLDFAST_ENDPOINTS=f"127.0.0.1:{stage.node_port}",
                      HOLDFAST_CLUSTER_KEY_FILE=stage.link_keys.admin())
    stage.put_sku("A", 1)
    for sale in ("sale", "offer"):
        path = f"/v1/sales/{sale}"
        stage.put_sale(sale, ["A"])
        cli.ctl("sale", "put", sale, "--title", "known")
        stage.expect(200, "PATCH", path, {"title": f"later {sale}"}, **ADMIN)
        for method, rest, body in (("PATCH", "", {"title": "new"}), ("PATCH", "/offers/A", {"unit_price": 1}),
                                   ("POST", "/reopen", {})):
            assert "later release" in stage.expect(501, method, path + rest, body, **ADMIN).json["detail"]
        for words in (("put", sale, "--title", "new"), ("reopen", sale, "--closes", "+9h")):
            cli.ctl("sale", *words, status=REFUSED, says="later release")
        whole = stage.expect(200, "GET", path + "?consistency=strong", **ADMIN).json
        assert whole["version"] == 3, whole
        stage.expect(200, "PUT", path, {**whole, "title": "replaced"}, headers={"If-Match": "*"}, **ADMIN)


def main(gateway, node, holdfastctl):
    stage = Stage(gateway, node)
    try:
        stage.start_node()
        stage.start_gateway()
        stage.wait_ready()
        check(stage, holdfastctl)
    finally:
        wrong = stage.close()
    assert not wrong, wrong


if __name__ == "__main__":
    main(*sys.argv[1:])
