"""A client that is made from openapi.json alone holds a whole sale at a real gateway: openapi_client.py.

    openapi_sale.py GATEWAY NODE
"""
import json
import shutil
import subprocess

import harness  # noqa: F401
import openapi_client
from clusters.gateway import run_gateway_tests
from skips import skip_part


def connect(stage, module, openapi, who):
    """A client with this caller's token."""
    def send(listener, method, target, headers, body):
        answer = stage.call(method, target, body, who, headers=headers, listener=listener)
        return answer.status, answer.headers, answer.body
    return module.Client(openapi, send)


def refusal(module, code, call, *arguments, **named):
    try:
        call(*arguments, **named)
    except module.Refused as refused:
        assert refused.problem["code"] == code, refused.problem
        return refused.problem
    raise AssertionError(f"not refused: {code}")


def test_types(stage):
    """The generated module is sound by itself."""
    source = openapi_client.generate(stage.expect(200, "GET", "/openapi.json").json)
    path = stage.path("generated.py")
    with open(path, "w", encoding="utf-8") as f:
        f.write(source)
    mypy = shutil.which("mypy")
    if mypy:
        done = subprocess.run([mypy, "--strict", "--disable-error-code", "import", "--cache-dir", stage.path("mypy"), path],
                              capture_output=True, text=True)
        assert done.returncode == 0, done.stdout
    else:
        skip_part("the type check of the generated client", "mypy is not installed")


def test_a_whole_sale(stage):
    openapi = stage.expect(200, "GET", "/openapi.json").json
    module = openapi_client.load(openapi_client.generate(openapi))
    admin, shop, alice, platform = (connect(stage, module, openapi, who) for who in ("admin", "backend", "user:alice", None))

    # stock and sale
    assert admin.put_sku("phone", body={"title": "Phone"}, if_none_match="*")["version"] == 1
    admin.adjust_stock({"delta": 3, "reason": "delivery"}, "phone", idempotency_key="stock-1")
    sale = {"title": "Launch", "currency": "EUR", "opens_at": "2020-01-01T00:00:00Z", "closes_at": "2120-01-01T00:00:00Z",
            "eligibility_required": True, "orders_per_user_max": 2, "offers": [{"sku": "phone", "unit_price": 79900}]}
    admin.put_sale(sale, "launch", if_none_match="*")
    tag = admin.headers["etag"]
    admin.patch_sale("launch", body={"title": "The launch"}, if_match=tag)
    refusal(module, "STALE_VERSION", admin.patch_sale, "launch", body={"title": "late"}, if_match=tag)
    assert alice.get_sale("launch")["title"] == "The launch"
    assert [s["id"] for s in alice.list_sales()["items"]] == ["launch"]

    # rights and orders
    order = {"sale_id": "launch", "lines": [{"sku": "phone", "quantity": 1}]}
    refusal(module, "NOT_ELIGIBLE", alice.place_order, order, idempotency_key="early")
    shop.grant_eligibility("launch", body={"user_id": "alice"})
    assert alice.get_eligibility("launch", "alice")["granted"]
    placed = alice.place_order(order, idempotency_key="alice-1")
    assert placed["amount"] == 79900 and shop.headers is not alice.headers
    assert alice.headers["location"].endswith(placed["order_id"])
    assert alice.place_order(order, idempotency_key="alice-1") == placed and alice.headers["idempotency-replayed"] == "true"
    other = alice.place_order(order, idempotency_key="alice-2")
    refusal(module, "ORDER_LIMIT_REACHED", alice.place_order, order, idempotency_key="alice-3")
    shop.grant_eligibility("launch", body={"user_id": "bob"})
    short = refusal(module, "SOLD_OUT", shop.place_order, {**order, "user_id": "bob", "lines": [{"sku": "phone", "quantity": 2}]},
                    idempotency_key="bob-1")
    assert short["available"] == 1 and short["line"] == 1
    alice.cancel_order(other["order_id"])

    # payment and refund
    event = {"type": "payment.succeeded", "order_id": placed["order_id"], "amount": 79900, "currency": "EUR"}
    signed = stage.signature("evt-1", json.dumps(event).encode())
    outcome = platform.apply_payment(event, signed["webhook-id"], signed["webhook-timestamp"], signed["webhook-signature"])
    assert outcome["outcome"] == "paid", outcome
    assert alice.get_order(placed["order_id"])["status"] == "paid"
    assert {o["status"] for o in shop.list_orders(sale_id="launch", limit=10)["items"]} == {"paid", "cancelled"}
    admin.refund_order(placed["order_id"], body={"restock": True, "reason": "broken"})

    # the end
    admin.put_denial("mallory", body={"reason": "bot"})
    assert admin.get_denial("mallory")["denied"]
    assert admin.close_sale("launch")["phase"] == "closed"
    refusal(module, "SALE_CLOSED", shop.place_order, {**order, "user_id": "bob"}, idempotency_key="bob-2")
    sku = admin.get_sku("phone", consistency="strong")
    assert (sku["available"], sku["reserved"], sku["sold"]) == (3, 0, 0), sku
    assert alice.live() == "ok\n" and alice.get_time()["time"]


if __name__ == "__main__":
    run_gateway_tests(globals())
