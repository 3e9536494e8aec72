"""What people do with their API keys is in the audit log, and what their roles did not allow; buyers and back ends are not.

    gateway_people.py BUILD
"""

import harness
from cluster import Cluster


def entries(c: Cluster) -> list[list[str]]:
    """The oldest first, without those of holdfastctl."""
    found = c.ctl_json("audit-log", "--all")
    return [[e["who"], e["action"], e["subject"], e["outcome"], e["reason"]] for e in reversed(found)
            if e["who"] in c.stage.keys and e["address"] == "127.0.0.1"]


def main() -> None:
    with Cluster(harness.build(), nodes=1) as c:
        stage = c.stage
        c.ctl("cluster", "database", "none", "--yes")
        stage.expect(403, "GET", "/v1/orders", who="operator")
        c.wait("the refusal is in the audit log", lambda: entries(c))
        assert entries(c) == [["operator", "http", "GET /v1/orders", "FORBIDDEN", "key operator, operator"]], entries(c)

        stage.expect(201, "PUT", "/v1/skus/A", {}, who="manager", listener="admin", headers={"If-None-Match": "*"})
        stage.expect(201, "POST", "/v1/skus/A/adjustments", {"delta": 9, "reason": "delivery"}, who="warehouse", key="a",
                     listener="admin")
        stage.put_sale("S", ["A"])
        order = {"sale_id": "S", "lines": [{"sku": "A", "quantity": 1}]}
        stage.expect(201, "POST", "/v1/orders", order, who="user:ann", key="o1")
        placed = stage.expect(201, "POST", "/v1/orders", {**order, "user_id": "bob"}, who="backend", key="o2").json["order_id"]
        stage.expect(200, "POST", f"/v1/orders/{placed}/cancel", who="support")
        stage.expect(202, "PUT", "/v1/cluster/leader", {"node_id": 1}, who="operator", listener="admin")  # it leads already
        stage.expect(403, "GET", "/v1/sales/S", who="warehouse")
        c.wait("the refusal is noted", lambda: entries(c)[-1][1] == "http")
        # Entries come through the gateway's queue, as that refusal did, or through the node's, as this backup does.
        c.ctl("snapshot", "save", c.path("marker.snapshot"))
        c.wait("the backup is noted", lambda: any(e["action"].startswith("snapshot") for e in c.ctl_json("audit-log", "--all")))
        assert entries(c)[1:] == [
            ["manager", "sku.put", "A", "OK", None],
            ["warehouse", "stock.adjust", "A", "OK", "delivery"],
            ["admin", "sale.put", "S", "OK", "S"],
            ["support", "order.cancel", placed, "OK", None],
            ["warehouse", "http", "GET /v1/sales/S", "FORBIDDEN", "key warehouse, warehouse"]], entries(c)


if __name__ == "__main__":
    main()
