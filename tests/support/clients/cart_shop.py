"""A shop's back end that reserves and confirms carts, and retries each request until it has an answer."""
import collections
import random
import time
from typing import Any

from gateway_harness import Answer, Stage
from processes import PATIENCE_S


def post(stage: Stage, path: str, body: Any, key: str | None = None) -> Answer:
    deadline = time.monotonic() + PATIENCE_S
    while True:
        answer = stage.call("POST", path, body, who="admin", listener="admin", key=key, reset=True)
        if answer.status < 500 and answer.status != 429:
            return answer
        assert time.monotonic() < deadline, (path, answer.body)
        time.sleep(0.05)


class CartShop:
    """Each thread needs its own. It keeps its own account of what it has sold."""

    def __init__(self, stage: Stage, sale: str, name: str) -> None:
        self.stage, self.sale, self.name = stage, sale, name
        self.random = random.Random(name)
        self.requests = 0
        self.placed = 0
        self.sold: collections.Counter[str] = collections.Counter()

    def reserve(self, user: str, skus: list[str]) -> dict[str, Any] | None:
        """Returns None if a SKU is sold out."""
        self.requests += 1
        lines = [{"sku": sku, "quantity": 1, "unit_price": 100} for sku in skus]
        answer = post(self.stage, "/v1/orders", {"sale_id": self.sale, "user_id": user, "lines": lines},
                      f"{self.name}-{self.requests}")
        if answer.status != 201:
            assert answer.code == "SOLD_OUT", answer.body
            return None
        self.placed += 1
        return dict(answer.json)

    def confirm(self, order: dict[str, Any]) -> None:
        payment = {"payment_id": order["order_id"], "amount": order["amount"], "currency": "EUR"}
        answer = post(self.stage, f"/v1/orders/{order['order_id']}/pay", payment)
        assert answer.status == 200, answer.body
        for line in order["lines"]:
            self.sold[line["sku"]] += line["quantity"]

    def release(self, order: dict[str, Any]) -> None:
        answer = post(self.stage, f"/v1/orders/{order['order_id']}/cancel", {}, f"release-{order['order_id']}")
        assert answer.status == 200, answer.body
