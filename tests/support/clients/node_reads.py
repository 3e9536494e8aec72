"""The lists of node.proto, asked over a node's own port, and a shop that fills them."""
import dataclasses
from collections.abc import Iterator
from typing import Any

import node_link
from cluster import Cluster

LIST_SKUS, LIST_ORDERS, LIST_STOCK_CHANGES = 21, 25, 34
BODIES = {LIST_SKUS: 20, LIST_ORDERS: 22, LIST_STOCK_CHANGES: 27}
LIST_FIELDS = {"cursor": 1, "limit": 2, "sale": 3, "user": 4, "archive": 5, "sku": 23, "unshipped": 24, "prefix": 25, "level": 26}
HISTORY_FIELDS = {"sku": 1, "cursor": 2, "limit": 3, "with_shipments": 5}
CONSISTENCY, STRONG, REDACTED = 4, 2, 9
STATUS, MESSAGE, NEXT_CURSOR, FORBIDDEN = 2, 3, 9, 78
STOCK_SHIPMENT = 5
ID_DIGITS = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"

Fields = dict[int, Any]


def repeated(message: Fields, number: int) -> list[Fields]:
    values = message.get(number, [])
    return [node_link.fields(value) for value in (values if isinstance(values, list) else [values])]


def signed(message: Fields, number: int) -> int:
    value: int = message.get(number, 0)
    return value >> 1 ^ -(value & 1)


def order_number(text: str) -> int:
    return sum(ID_DIGITS.index(digit) << 5 * place for place, digit in enumerate(reversed(text.upper())))


@dataclasses.dataclass
class Reads:
    cluster: Cluster
    credential: str = "viewer/vera"

    def ask(self, request: int, **values: str | int) -> Fields:
        names = HISTORY_FIELDS if request == LIST_STOCK_CHANGES else LIST_FIELDS
        body = {names[name]: value.encode() if isinstance(value, str) else value for name, value in values.items()}
        port = int(self.cluster.node(1).address.rpartition(":")[2])
        link = node_link.Link(port, self.cluster.link_keys.credential(self.credential))
        link.send(node_link.message({1: 1, CONSISTENCY: STRONG, REDACTED: 1, request: node_link.message(body)}))
        response: Fields = node_link.fields(link.receive())
        link.close()
        return response

    def pages(self, request: int, **values: str | int) -> Iterator[Fields]:
        while True:
            response = self.ask(request, **values)
            assert STATUS not in response, response
            yield node_link.fields(response[BODIES[request]])
            if NEXT_CURSOR not in response:
                return
            values["cursor"] = response[NEXT_CURSOR].decode()

    def items(self, request: int, **values: str | int) -> list[Fields]:
        return [item for page in self.pages(request, **values) for item in repeated(page, 1)]

    def orders(self, **values: str | int) -> list[int]:
        """Their IDs, which must be the same for every size of a page."""
        lists = [[item[1] for item in self.items(LIST_ORDERS, archive=1, limit=limit, **values)] for limit in (1, 2, 100)]
        assert lists[0] == lists[1] == lists[2], lists
        return lists[0]

    def skus(self, **values: str | int) -> list[str]:
        return [item[1].decode() for item in self.items(LIST_SKUS, **values)]


class Shop:
    """A catalogue sale, in which each order has a buyer of its own."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.ctl = cluster.ctl
        self.buyers = 0
        self.ctl("sale", "put", "shop", "--catalogue", "--currency", "EUR")

    def receive(self, sku: str, units: int, *options: str) -> None:
        self.ctl("sku", "put", sku, *options)
        self.ctl("sku", "adjust", sku, f"+{units}")

    def reserve(self, *lines: str) -> str:
        self.buyers += 1
        options = [f"--line={line}" for line in lines]
        order: str = self.cluster.ctl_json("order", "place", "shop", "--user", f"buyer{self.buyers}", *options)["order_id"]
        return order

    def sell(self, *lines: str) -> str:
        order = self.reserve(*lines)
        self.ctl("order", "pay", order)
        return order

    def figure(self, sku: str, name: str) -> Any:
        return self.cluster.ctl_json("sku", "get", sku)[name]
