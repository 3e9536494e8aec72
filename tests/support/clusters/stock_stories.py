"""Plays stories of stock across a restore, and compares each with a twin that the restore has not touched.

A story has three parts, separated by `|`: before the backup, lost, and after the restore. Its steps are separated by commas.
It has its own SKUs `a` and `b`, which begin without stock, and the kit `k` of one `a` and two `b`. Orders have one-letter names.

    deliver a=3      break a=1      count a=2      floor a=-5
    buy x a=2 b=1    reserve x a=1  pay x          cancel x       lapse x a=1 (it expires before the backup)
    ship x [a=1]     unship x [a=1]                refund x [a=1] [shipped] [restock]
    chargeback x     win x          restock x a=1  exchange x b=2 [shipped] [restock]

The twin plays the first two parts before the backup. A step that the cluster refuses does nothing in either.
"""
import collections
import concurrent.futures
import dataclasses
import uuid
from collections.abc import Callable, Sequence
from typing import Any

from clusters.restorable_shop import Rows, Shop
from gateway_harness import Answer

PRICE = 100
KIT = {"a": 1, "b": 2}
THREADS = 16
Figures = dict[str, dict[str, int]]


@dataclasses.dataclass
class Order:
    id: str
    first_id: str  # It has the payment.
    amount: int
    is_lost: bool


class Play:
    """One performance of a story, on SKUs whose IDs begin with `name`."""

    def __init__(self, shop: Shop, name: str, story: str) -> None:
        self.shop, self.name = shop, name
        self.parts = [[step.split() for step in part.split(",") if step.strip()] for part in f"{story}||".split("|")[:3]]
        self.orders: dict[str, Order] = {}
        self.refused: list[str] = []

    def _create_skus(self) -> None:
        for sku in KIT:
            self._call("PUT", f"/v1/skus/{self.name}-{sku}", {"title": ""})
        self._call("PUT", f"/v1/skus/{self.name}-k", {"title": "", "parts": self._lines(KIT)})

    def _call(self, method: str, path: str, body: object = None) -> Answer:
        answer = self.shop.cluster.stage.call(method, path, body, who="admin", listener="admin", reset=True,
                                              key=uuid.uuid4() if method == "POST" else None,
                                              headers={"If-None-Match": "*"} if method == "PUT" else None)
        assert answer.status < 300 or answer.status in (400, 404, 409, 422), (path, body, answer.body)
        return answer

    def _lines(self, units: dict[str, int], **fields: int) -> list[dict[str, Any]]:
        return [{"sku": f"{self.name}-{sku}", "quantity": quantity, **fields} for sku, quantity in units.items()]

    def play(self, part: int) -> None:
        if part == 0:
            self._create_skus()
        for verb, *words in self.parts[part]:
            units = {word[0]: int(word[2:]) for word in words if "=" in word}
            if verb in ("deliver", "break", "count", "floor"):
                is_done = self._change_stock(verb, *units.popitem())
            elif verb in ("buy", "reserve", "lapse"):
                is_done = self._place(verb, words[0], units, part)
            elif words[0] in self.orders and not (part == 2 and self.orders[words[0]].is_lost):
                is_done = self._change_order(verb, self.orders[words[0]], units, words, part)
            else:
                is_done = False
            if not is_done:
                self.refused.append(" ".join([verb, *words]))

    def _change_stock(self, verb: str, sku: str, units: int) -> bool:
        if verb == "floor":
            return bool(self.shop.ctl("sku", "put", f"{self.name}-{sku}", "--floor", units))
        action, field = {"deliver": ("adjustments", "delta"), "break": ("write-off", "units"),
                         "count": ("count", "on_hand")}[verb]
        return self._call("POST", f"/v1/skus/{self.name}-{sku}/{action}", {field: units}).status < 300

    def _place(self, verb: str, name: str, units: dict[str, int], part: int) -> bool:
        answer = self._call("POST", "/v1/orders", {"sale_id": "brief" if verb == "lapse" else "shop", "user_id": uuid.uuid4().hex,
                                                   "lines": self._lines(units, unit_price=PRICE)})
        if answer.status != 201:
            return False
        order_id = answer.json["order_id"]
        order = self.orders[name] = Order(order_id, order_id, PRICE * sum(units.values()), part == 1)
        if verb == "lapse":
            self.shop.cluster.wait("the expiry", lambda: self._read(order)["status"] == "expired")
        return verb != "buy" or self._change_order("pay", order, {}, [], part)

    def _change_order(self, verb: str, order: Order, units: dict[str, int], words: list[str], part: int) -> bool:
        path, payment = f"/v1/orders/{order.id}", f"pay-{order.first_id}"
        body: dict[str, Any] = {"lines": self._lines(units)} if units else {}
        status = self._read(order)["status"] if verb in ("chargeback", "exchange") else ""
        if verb == "chargeback" and status != "paid":
            return False  # It would leave no event, so PostgreSQL could not record it.
        if verb in ("chargeback", "win"):
            total = order.amount if verb == "chargeback" else 0
            return self.shop.cluster.ctl("payment", "refunded", payment, "--order", order.first_id, "--currency", "EUR",
                                         "--as-of", "now", "--total", total, status=None).returncode == 0
        if verb == "pay":
            body = {"payment_id": payment, "amount": order.amount, "currency": "EUR"}
        elif verb == "restock":
            verb, body = "refund", {**body, "amount": 0, "restock": True}
        elif verb in ("refund", "exchange"):
            body.update(shipped="shipped" in words, restock="restock" in words)
        if verb == "exchange":
            body.update(lines=self._lines(units, unit_price=PRICE), waive_difference=True)
        answer = self._call("POST", f"{path}/{verb}", body)
        if verb == "exchange" and answer.status == 201:
            order.id = answer.json["order_id"]
            if status != "paid":
                order.first_id, order.amount, order.is_lost = order.id, PRICE * sum(units.values()), part == 1
        return answer.status < 300

    def _read(self, order: Order) -> dict[str, Any]:
        return dict(self._call("GET", f"/v1/orders/{order.id}?consistency=strong").json)

    def count_owed(self) -> collections.Counter[str]:
        """Returns the unshipped units of the orders that the second part has placed."""
        owed = collections.Counter[str]()
        for record in (self._read(order) for order in self.orders.values() if order.is_lost):
            for line in record["lines"] if record["status"] in ("paid", "pending_payment") else ():
                units = line["quantity"] - line.get("refunded", 0) - line.get("shipped", 0)
                sku = line["sku"][-1]
                owed.update({part: units * each for part, each in (KIT if sku == "k" else {sku: 1}).items()})
        return owed

    def read_figures(self, skus: dict[str, Any], owed: collections.Counter[str] | None = None) -> Figures:
        """owed: the units that take the place of the withheld ones in a twin."""
        records = {sku: skus[f"{self.name}-{sku}"] for sku in KIT}
        return {sku: {"on_hand": record["on_hand"], "free": record["available"] - record["missing"], "missing": record["missing"],
                      "withheld": record["withheld"] if owed is None else owed[sku]} for sku, record in records.items()}


@dataclasses.dataclass
class Outcome:
    story: str
    refused: list[str]
    errors: dict[str, object]  # For a figure, by how much it exceeds the twin's.


def play_together(plays: Sequence[Play], part: int) -> None:
    with concurrent.futures.ThreadPoolExecutor(THREADS) as pool:
        list(pool.map(lambda play: play.play(part), plays))


def apply_list(shop: Shop, losses: Rows) -> Rows:
    return shop.apply(losses, status=None, timeout=600)


def play_stories(shop: Shop, stories: Sequence[str], settle: Callable[[Shop, Rows], Rows] = apply_list) -> list[Outcome]:
    """settle: applies the list of losses, and returns the reports."""
    shop.ctl("sale", "put", "brief", "--catalogue", "--currency", "EUR", "--payment-timeout", "1s")
    shop.ctl("order", "ship", shop.sell(mug=1))
    plays, twins = ([Play(shop, f"{name}{number}", story) for number, story in enumerate(stories)] for name in ("s", "twin"))
    play_together(plays + twins, 0)
    play_together(twins, 1)
    owed = [twin.count_owed() for twin in twins]
    shop.save()
    shop.ctl("order", "ship", shop.sell(mug=1))  # The shop reports shipments, so its counts are of the units on hand.
    play_together(plays, 1)
    reports = settle(shop, shop.restore())
    shop.resume()
    new_ids = {report["id"]: report["new_order_id"] for report in reports if report["new_order_id"]}
    unapplied = {report["id"]: f"{report['change']} {report['result']}: {report['message']}" for report in reversed(reports)
                 if report["result"] != "applied" and (report["steps"] or report["obstacle"])}
    outcomes = []
    for story, play, twin in zip(stories, plays, twins):
        outcomes.append(Outcome(story, twin.refused, {name: unapplied[id] for name, order in play.orders.items()
                                                      for id in (order.id, order.first_id) if id in unapplied}))
        for order in play.orders.values():
            order.id = new_ids.get(order.id, order.id)
    play_together(plays + twins, 2)
    skus = {sku["id"]: sku for sku in shop.ctl("sku", "list", "--all")}
    for outcome, play, twin, units in zip(outcomes, plays, twins, owed):
        found, expected = play.read_figures(skus), twin.read_figures(skus, units)
        outcome.errors.update({f"{sku} {name}": found[sku][name] - value for sku in KIT for name, value in expected[sku].items()
                               if found[sku][name] != value})
    shop.audit()
    return outcomes
