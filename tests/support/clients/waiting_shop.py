"""The shop at which the crowd of tests/bench/waiting.py waits: three sales that open together."""
from clients.sale_tab import Link
from clients.times import timestamp
from clients.whole_buyer import files_of
from gateway_harness import Stage
from processes import wait

DROP, LINE, DRAW = SALES = ("drop", "line", "draw")
FAR_BACK = 300  # people ahead, from which a page reads its position only every five minutes


class WaitingShop:
    def __init__(self, stage: Stage, opens_s: float, draws_s: float, units: dict[str, int]) -> None:
        """The times are Unix times. Each sale has one SKU of its own name."""
        self.stage, self.deliveries = stage, 0
        terms = {DROP: {}, LINE: {"allocation": "line"},
                 DRAW: {"allocation": "draw", "draws_at": timestamp(draws_s), "draw_source": "dice"}}
        for sale in SALES:
            stage.put_sku(sale, units[sale])
            stage.put_sale(sale, [sale], opens_at=timestamp(opens_s), orders_per_user_max=1, payment_timeout_ms=900000,
                           **terms[sale])
        self.files = files_of(stage.expect(200, "GET", f"/s/{DROP}").body.decode(), DROP)

    def link(self, sale: str, user: str, origin: str) -> Link:
        return Link(sale, self.files, user and self.stage.user_token(user), origin)

    def draw(self) -> None:
        path = f"/v1/sales/{DRAW}/draw"
        wait("the list is sealed", lambda: self.stage.call("GET", path).json["state"] == "sealed")
        answer = self.stage.call("POST", path, {"value": "4711"}, who="admin", listener="admin")
        assert answer.status < 300, answer.body

    def wait_for_opening(self) -> None:
        """The cluster's clock can be behind the machine's."""
        wait("the sale opens", lambda: self.stage.call("GET", f"/v1/sales/{DROP}?consistency=strong").json["phase"] == "open")

    def move_line(self) -> None:
        self.deliveries += 1
        self.stage.expect(201, "POST", f"/v1/skus/{LINE}/adjustments", {"delta": 1}, who="admin", listener="admin",
                          key=f"delivery-{self.deliveries}")

    def pay(self, order: dict) -> None:
        answer = self.stage.pay(order["order_id"], f"paid-{order['order_id']}", order["amount"])
        assert answer.status == 200, answer.body
