"""The carts of a catalogue sale. They share their SKUs with the other sales of workload.py, which also pays and ends them."""
import random
from typing import Any

SALE = "catalogue"


def prepare(client: Any, definition: dict[str, Any]) -> None:
    client.must("sale_put", sale=SALE, definition={**definition, "catalogue": True})


def draw_cart(chance: random.Random, skus: list[str], user: str) -> dict[str, Any]:
    """Most carts are short, and half belong to one user. A third have no prices."""
    count = chance.randint(1, chance.choice((1, 3, 3, 10, 10, 100)))
    chosen = chance.choices(skus, k=count)
    cart: dict[str, Any] = {
        "sale": SALE,
        "user": chance.choice((user, "guest")),
        "lines": [[sku, chance.randint(1, 2)] for sku in chosen],
    }
    if chance.random() < 2 / 3:
        cart["prices"] = {sku: chance.randint(1, 5000) for sku in chosen}
    return cart
