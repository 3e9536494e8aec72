"""A shop at a stage of gateway_harness: its calls, requests that race, and the examples of a guide. Every answer is checked
against the gateway's own openapi.json."""
import itertools
import json
import pathlib
import re
from typing import Any

from gateway_harness import Answer, Stage
from openapi_schema import Description

GUIDES = pathlib.Path(__file__).resolve().parents[3] / "docs/guides"
EVENTS = "/v1/payments/events"
ORDER_ID = re.compile(r"\b[0-9][0-9A-Z]{12}\b")
NUMBERS = itertools.count()
Request = tuple[str, str, Any, str]  # method, path, body, caller


def lines(**quantities: int) -> list[dict[str, Any]]:
    return [{"sku": sku, "quantity": quantity} for sku, quantity in quantities.items()]


def extras(**amounts: int) -> list[dict[str, Any]]:
    return [{"label": label, "amount": amount} for label, amount in amounts.items()]


def event(kind: str, payment: str, **fields: Any) -> Request:
    return "POST", EVENTS, {"type": "payment." + kind, "payment_id": payment, "currency": "EUR", **fields}, "nobody"


def expect(found: dict[str, Any], /, **fields: Any) -> None:
    """None stands for a field that is absent."""
    assert {name: found.get(name) for name in fields} == fields, (fields, found)


class Shop:
    def __init__(self, stage: Stage) -> None:
        self.stage = stage
        self.description = Description(stage.expect(200, "GET", "/openapi.json").json)

    def _bytes(self, request: Request, headers: dict[str, str]) -> bytes:
        method, path, body, who = request
        content = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        key = f"key-{next(NUMBERS)}"
        own = self.stage.signature(key, content) if path == EVENTS else {} if method == "GET" else {"Idempotency-Key": key}
        return bytes(self.stage.request_bytes(method, path, content, {**self.stage.authorization(who), **own, **headers}))

    def _listener(self, request: Request) -> str:
        _, path, _, who = request
        is_other_key = who in self.stage.keys and who != "shop"
        return "admin" if who == "admin" or is_other_key and path.endswith("/exchange") else "public"

    def race(self, *requests: Request, headers: dict[str, str] | None = None) -> list[Answer]:
        """Sends all requests, each on a connection of its own, before it reads an answer."""
        wires = [self.stage.connect(self._listener(request)) for request in requests]
        for wire, data in [(wire, self._bytes(request, headers or {})) for wire, request in zip(wires, requests)]:
            wire.send(data)
        answers = [wire.read() for wire in wires]
        for wire, request, answer in zip(wires, requests, answers):
            wire.close()
            self.description.check(request[0], request[1], answer)
        return answers

    def call(self, status: int, method: str, path: str, body: Any = None, who: str = "shop", **headers: str) -> Any:
        answer, = self.race((method, path, body, who), headers={n.replace("_", "-"): v for n, v in headers.items()})
        assert answer.status == status, (method, path, body, answer.status, answer.body)
        return answer.json

    def report(self, kind: str, payment: str, **fields: Any) -> Any:
        return self.call(200, *event(kind, payment, **fields))

    def open_sale(self, sale: str, prices: dict[str, int], units: int | None = 10, **options: Any) -> None:
        """units None: the SKUs exist."""
        for sku in prices if units is not None else ():
            self.stage.put_sku(sku, units)
        self.stage.put_sale(sale, [], offers=[{"sku": sku, "unit_price": price} for sku, price in prices.items()], **options)

    def place(self, sale: str, user: str, sku: str, **fields: Any) -> Any:
        return self.call(201, "POST", "/v1/orders", {"sale_id": sale, "user_id": user, "lines": lines(**{sku: 1}), **fields})

    def buy(self, sale: str, user: str, sku: str, **fields: Any) -> str:
        """Returns a paid order. Its payment has the id pay-ORDER."""
        placed = self.place(sale, user, sku, **fields)
        order = str(placed["order_id"])
        expect(self.report("succeeded", f"pay-{order}", order_id=order, amount=placed["amount"]), outcome="paid")
        return order

    def order(self, order: str) -> Any:
        return self.call(200, "GET", f"/v1/orders/{order}")

    def stock(self, sku: str) -> tuple[int, int, int]:
        found = self.call(200, "GET", f"/v1/skus/{sku}")
        return found["available"], found["reserved"], found["sold"]

    def follow_guide(self, page: str, ids: dict[str, str]) -> int:
        """Sends each `http` block of the page, and compares the fields that the `json` block behind it shows. Of a time, only
        the presence counts. ids: the page's order ids and the real ones; others are learned. Returns the number of requests."""
        text = (GUIDES / page).read_text(encoding="utf-8")
        examples = re.findall(r"^```http\n(\w+) (\S+)\n(.*?)\n(\{.*?)^```\n\n```json\n(.*?)^```$", text, re.MULTILINE | re.DOTALL)
        assert len(examples) == text.count("```http"), f"{page}: a request has no response"
        for method, path, head, body, shown in examples:
            path, body = (ORDER_ID.sub(lambda found: ids[found[0]], part) for part in (path, body))
            answer, = self.race((method, path, body.encode(), "nobody" if path == EVENTS else "shop"),
                                headers=dict(line.split(": ") for line in head.splitlines()))
            for name, value in json.loads(shown).items():
                assert name in answer.json, (page, path, name, answer.body)
                value = ids.setdefault(value, answer.json[name]) if ORDER_ID.fullmatch(str(value)) else value
                assert name == "pay_by" or answer.json[name] == value, (page, path, name, answer.body)
        return len(examples)
