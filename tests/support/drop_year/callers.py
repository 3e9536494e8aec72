"""The HTTP side of the shop: requests of buyers, staff and the payment platform, and the webhook that receives events."""
import base64
import collections
import contextlib
import itertools
import json
import ssl
import time
from collections.abc import Sequence
from typing import Any

from clients.shop_api import EVENTS, Request
from clients.webhooks import Request as Delivery
from drop_year.host import PATIENCE_S, Host
from gateway_harness import Answer, Stage, Wire

PUBLIC_PORT, ADMIN_PORT = 8443, 8081
IN_FLIGHT = 32
RETRIED = (429, 503, 504)


class Callers:
    """Buyers verify the gateway's certificate, and their tokens and the platform's signatures carry the current time."""

    def __init__(self, host: Host) -> None:
        self.host = host
        self.numbers = itertools.count()
        keys = {"admin": host.read("admin.key").strip(),
                "shop": host.ctl_json("key", "add", "shop-system", "shop", "--api-keys-file", host.dir / "api-keys")["key"]}
        payment_secret = base64.b64decode(host.read("payment.secret").strip().removeprefix("whsec_"))
        self.stage = Stage(None, None, folder=str(host.dir), secrets={
            "keys": keys, "user": host.read("user.secret").strip(), "payment": payment_secret.hex(), "cluster_id": None})
        self.trust_certificate()

    def trust_certificate(self) -> None:
        self.tls = ssl.create_default_context(cafile=self.host.dir / "self-signed.crt")

    def _encode(self, request: Request, key: str) -> bytes:
        method, path, body, who = request
        content = None if body is None else json.dumps(body).encode()
        headers = self.stage.authorization(who)
        if path == EVENTS:
            headers.update(self.stage.signature(key, content))
        elif method == "POST":
            headers["Idempotency-Key"] = key
        elif method == "PUT":
            headers["If-None-Match"] = "*"
        return bytes(self.stage.request_bytes(method, path, content, headers))

    def send(self, requests: Sequence[Request]) -> list[Answer]:
        """Sends several requests at a time, and retries with the same key as the manual says. Either all are the
        administrator's, or none is."""
        answers: dict[int, Answer] = {}
        waiting = collections.deque((place, f"key-{next(self.numbers)}") for place in range(len(requests)))
        is_admin = any(who == "admin" for *_, who in requests)
        deadline_s = time.monotonic() + PATIENCE_S
        with contextlib.closing(Wire(ADMIN_PORT) if is_admin else Wire(PUBLIC_PORT, tls=self.tls)) as wire:
            while waiting:
                sent = [waiting.popleft() for _ in range(min(IN_FLIGHT, len(waiting)))]
                wire.send(b"".join(self._encode(requests[place], key) for place, key in sent))
                answers.update({place: wire.read() for place, _ in sent})
                for place, key in sent:
                    if answers[place].status in RETRIED:
                        assert answers[place].code != "CAPACITY" and time.monotonic() < deadline_s, answers[place].body
                        waiting.append((place, key))
                        time.sleep(0.01)
        return [answers[place] for place in range(len(requests))]

    def call(self, method: str, path: str, body: Any = None, who: str = "shop") -> Answer:
        """The request must succeed."""
        answer, = self.send([(method, path, body, who)])
        assert answer.status < 300, (method, path, answer.body)
        return answer


class Mailbox:
    """What the webhook has received. Events can arrive twice, such as after a recovery."""

    def __init__(self) -> None:
        self.turns: collections.deque[dict[str, Any]] = collections.deque()
        self.money: dict[tuple[str, int], int] = {}  # by order and version

    def receive(self, delivery: Delivery) -> int:
        event = json.loads(delivery.body)
        if event["type"] == "order.placed" and event.get("from_line"):
            self.turns.append(event)
        elif event["type"] in ("order.paid", "order.refund_due"):
            self.money[event["order"], event["version"]] = event["paid_amount"]
        elif event["type"] in ("order.refunded", "order.partially_refunded"):
            self.money[event["order"], event["version"]] = -event["refunded_now"]
        return 204
