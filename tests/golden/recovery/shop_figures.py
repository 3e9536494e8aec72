"""What a cluster reports about the shop of record.py. The recording and the tests read it in the same way."""
STOCK = ("available", "reserved", "sold", "received", "withheld")
SKUS = ("mug", "cap", "preorder", "seat")
# The further SKUs that have withheld units in format 8. They need a second page of the ledger, and several batches.
MANY = 4200


def read_figures(cluster, orders):
    """orders: {buyer: order ID}. An order, a SKU or an entry that the cluster does not have is left out."""
    def get(path, listener="public"):
        answer = cluster.stage.call("GET", path, who="backend", listener=listener)
        assert answer.status in (200, 404), f"{path}: {answer.status} {answer.body}"
        return answer.json if answer.status == 200 else None

    cluster.wait("the gateway reads from the leader", lambda: cluster.stage.call(
        "GET", "/v1/skus/mug?consistency=strong", who="backend").status == 200)
    skus = {sku: get(f"/v1/skus/{sku}?consistency=strong") for sku in SKUS}
    found = {buyer: get(f"/v1/orders/{order}?consistency=strong") for buyer, order in orders.items()}
    entry = get("/v1/sales/seats/entries/waiter?consistency=strong") if skus["seat"] else None
    return {
        "skus": {name: {field: sku[field] for field in STOCK if field in sku} for name, sku in skus.items() if sku},
        "orders": {buyer: {"status": order["status"], "refunded_amount": order.get("refunded_amount", 0)}
                   for buyer, order in found.items() if order},
        "waiter": entry and entry["state"],
        "denied": get("/v1/denylist/mallory", listener="admin") is not None,
    }
