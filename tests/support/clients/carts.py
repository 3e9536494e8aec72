"""What only a catalogue sale accepts, sent to an ordinary sale. Every release and data format must refuse it alike."""
from typing import Any

from clients.shop_api import Shop, expect, lines


def priced(**prices: Any) -> list[dict[str, Any]]:
    return [{"sku": sku, "quantity": 1, "unit_price": price} for sku, price in prices.items()]


def invalid(shop: Shop, field: str, *request: Any, **more: str) -> None:
    expect(shop.call(400, *request, **more), code="INVALID_REQUEST", field=field)


def check_ordinary_sale(shop: Shop, name: str) -> None:
    """Creates a sale and a SKU with this name."""
    shop.open_sale(name, {name: 250}, units=100, buyer_exchange_until="2119-01-01T00:00:00Z")
    one = lines(**{name: 1})
    cases = [(one + priced(**{name: price}), "/lines/1/unit_price") for price in (250, 0, None)] + [(one * 17, "/lines")]
    order = {"sale_id": name, "user_id": "ann", "lines": one}
    for bad, field in cases:
        batch = [{**order, "key": name + "-good"}, {**order, "key": name, "lines": bad}]
        invalid(shop, "/orders/1" + field, "POST", "/v1/orders/batch", {"orders": batch})
        for who in ("shop", "user:ann"):
            for prefer in ("wait=20", "respond-async", "respond-async, wait=0"):
                invalid(shop, field, "POST", "/v1/orders", {**order, "lines": bad}, who, Idempotency_Key=name, Prefer=prefer)
    assert shop.stock(name) == (100, 0, 0)

    def change(status: int, order_id: str, action: str, body: dict[str, Any], who: str) -> Any:
        path, key = f"/v1/orders/{order_id}/{action}", f"{name}-{action}"
        for bad, field in cases:
            invalid(shop, field, "POST", path, {"lines": bad}, who, Idempotency_Key=key)
        return shop.call(status, "POST", path, body, who, Idempotency_Key=key)["order_id"]

    for who in ("shop", "user:ann"):
        placed = shop.call(201, "POST", "/v1/orders", order, who, Idempotency_Key=name)["order_id"]
        change(200, change(201, placed, "replace", {"lines": one * 16}, who), "cancel", {}, who)
    paid = shop.buy(name, "ann", name)
    invalid(shop, "/lines/0/unit_price", "POST", f"/v1/orders/{paid}/exchange", {"lines": priced(**{name: 0})}, "user:ann")
    change(200, change(201, paid, "exchange", {"user_id": "bob"}, "shop"), "refund", {"restock": True}, "shop")
    assert shop.stock(name) == (100, 0, 0)
