"""routes.md lists the problems that a route really returns. These cases are those that the engine's rules do not show.

    route_problems.py BUILD
"""
import re

import harness
from cluster import Cluster

# Caller, route, body and problem. The cluster has no PostgreSQL.
CASES: list[tuple[str, str, object, str]] = [
    ("admin", "GET /v1/sales/{sale}/changes", None, "UNSUPPORTED"),
    ("admin", "GET /v1/skus/{sku}/changes", None, "UNSUPPORTED"),
    ("admin", "GET /v1/orders/{order}/payments", None, "UNSUPPORTED"),
    ("admin", "POST /v1/orders/{order}/pay", {"payment_id": "first", "amount": 1, "currency": "EUR"}, "IDEMPOTENCY_KEY_REUSED"),
    ("admin", "POST /v1/orders/{order}/refund", {"amount": 250}, "IDEMPOTENCY_KEY_MISSING"),
    ("admin", "DELETE /v1/sales/{sale}/offers/{sku}", None, "INVALID_REQUEST"),
    ("admin", "PUT /v1/cluster/leader", {"node_id": 2}, "INVALID_REQUEST"),
    ("admin", "GET /v1/sales/{sale}/me", None, "INVALID_REQUEST"),
    ("manager", "PATCH /v1/orders/{order}", {"extras": []}, "FORBIDDEN"),
    ("user:bob", "GET /v1/orders?user_id=ann", None, "FORBIDDEN"),
    ("user:bob", "GET /v1/sales/{sale}/me?user_id=ann", None, "FORBIDDEN"),
    ("user:bob", "GET /v1/sales/{sale}/eligibilities/{user}", None, "FORBIDDEN"),
    ("user:bob", "GET /v1/sales/{sale}/entries/{user}", None, "FORBIDDEN"),
    ("user:bob", "DELETE /v1/sales/{sale}/entries/{user}", None, "FORBIDDEN"),
]


def documented_problems(route: str) -> str:
    page = (harness.ROOT / "docs/reference/routes.md").read_text(encoding="utf-8")
    section = page.split(f"\n`{route.partition('?')[0]}`\n")[1].partition("\n### ")[0]
    return "".join(re.findall(r"^\*\*Problems:.*", section, re.MULTILINE))


def main() -> None:
    with Cluster(harness.build(), nodes=1) as cluster:
        cluster.ctl("cluster", "database", "none", "--yes")
        stage = cluster.stage
        stage.put_sku("A", 1)
        stage.put_sale("S", ["A"])
        order = stage.place("S", "ann", "order").json["order_id"]
        assert stage.pay(order, "first", 250).json["outcome"] == "paid"
        for who, route, body, code in CASES:
            method, path = route.format(sale="S", sku="A", order=order, user="ann").split()
            response = stage.call(method, path, body, who=who, listener="admin")
            assert response.code == code, (route, response.body)
    missing = [f"{route}: {code}" for _, route, _, code in CASES if f"`{code}`" not in documented_problems(route)]
    assert not missing, missing


if __name__ == "__main__":
    main()
