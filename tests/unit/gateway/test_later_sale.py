"""Neither the gateway nor holdfastctl edits a sale that has fields of a later release, because that would reset them.

    test_later_sale.py GATEWAY FAKE_NODE HOLDFASTCTL
"""
import pathlib
import subprocess
import sys

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[3] / "tools" / name) for name in ("chaos", "local")]
from gateway_harness import Stage  # noqa: E402

REFUSED = 4
ADMIN = {"who": "admin", "listener": "admin"}


def check(stage, holdfastctl):
    def ctl(*words):
        return subprocess.run([holdfastctl, "sale", *words], capture_output=True, text=True, check=False, timeout=60,
                              env={"HOLDFAST_ENDPOINTS": f"127.0.0.1:{stage.node_port}",
                                   "HOLDFAST_CLUSTER_KEY_FILE": stage.link_keys.admin()})

    stage.put_sku("A", 1)
    for sale in ("sale", "offer"):
        path = f"/v1/sales/{sale}"
        stage.put_sale(sale, ["A"])
        done = ctl("put", sale, "--title", "known")
        assert done.returncode == 0, done
        stage.expect(200, "PATCH", path, {"title": f"later {sale}"}, **ADMIN)
        for method, rest, body in (("PATCH", "", {"title": "new"}), ("PATCH", "/offers/A", {"unit_price": 1}),
                                   ("POST", "/reopen", {})):
            assert "later release" in stage.expect(501, method, path + rest, body, **ADMIN).json["detail"]
        for words in (("put", sale, "--title", "new"), ("reopen", sale, "--closes", "+9h")):
            done = ctl(*words)
            assert done.returncode == REFUSED and "later release" in done.stderr, done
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
