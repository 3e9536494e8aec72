"""The requests of one Chromium tab that shows a sale with one offer, and their times: gateway/pages/sale/element.js.

tests/bench/waiting.py sends them, and tests/integration/browser/sale_requests.py compares them with the browser's. The caller
supplies the network, the clock and the random numbers. Failures are not imitated: `send` must raise an exception.
"""
import asyncio
import dataclasses
import json
import math
from collections.abc import Awaitable, Callable

from clients.sale_watch import Json, Watch, can_watch, parse_ms
from gateway_harness import Answer

TOKEN_MS, BEHIND_MS, LAST_MINUTE_MS = 8000, 60000, 60000
BROWSER = {"Accept-Encoding": "gzip, deflate, br, zstd", "Accept-Language": "en-GB,en;q=0.9"}


@dataclasses.dataclass(frozen=True)
class Request:
    kind: str  # file, preflight, poll, time, status, order or entry
    method: str
    path: str
    headers: dict[str, str]
    body: str = ""


@dataclasses.dataclass(frozen=True)
class Link:
    """What a person opens."""
    sale: str
    files: list[str]  # of the hosted page
    token: str = ""  # a visitor has none
    origin: str = ""  # of the shop's page, if that embeds the element


def index_of(answer: Answer) -> int:
    return int(answer.headers.get("holdfast-log-index", 0))


def time_of(answer: Answer) -> int:
    return parse_ms(answer.headers["holdfast-time"])


class Tab:
    """After open(), call on_timer() whenever clock_ms() has reached timer_ms."""

    def __init__(self, link: Link, send: Callable[[Request], Awaitable[Answer]], clock_ms: Callable[[], float],
                 random: Callable[[], float]) -> None:
        self.link, self.send, self.clock_ms, self.random = link, send, clock_ms, random
        self.path = f"/v1/sales/{link.sale}"
        self.status: Json = {}
        self.watch: Watch | None = None
        self.opened_ms = self.ahead_ms = self.lead_ms = self.written_at = 0.0
        self.written_index = 0
        self.allowed_paths: set[str] = set()
        self.timer_ms = self.refresh_at = math.inf
        self.on_timer = self.ask

    def now(self) -> float:
        """The cluster's time."""
        return self.clock_ms() + self.ahead_ms

    def needs_preflight(self, path: str) -> bool:
        is_new = path not in self.allowed_paths
        self.allowed_paths.add(path)
        return is_new

    async def call(self, kind: str, path: str, headers: dict[str, str] | None = None, body: str = "") -> Answer:
        method = "POST" if body else "GET"
        common = {**BROWSER, "Origin": self.link.origin} if self.link.origin else BROWSER
        if self.link.origin and headers and self.needs_preflight(path):
            await self.send(Request("preflight", "OPTIONS", path, {
                **common, "Access-Control-Request-Method": method,
                "Access-Control-Request-Headers": ",".join(sorted(headers)).lower()}))
        return await self.send(Request(kind, method, path, {**common, **(headers or {})}, body))

    async def open(self) -> None:
        paths = [f"/s/{self.link.sale}", *self.link.files]
        if self.link.origin:
            paths = ["/holdfast-sale.js", *(path for path in self.link.files if not path.startswith("/pages/page")),
                     f"{self.path}/page"]
        for path in paths:
            await self.call("file", path)
        self.opened_ms = self.clock_ms()
        await self.ask()

    async def press(self) -> None:
        """Orders one unit, or enters the waiting line or the draw."""
        sale = self.status["sale"]
        line = {"sku": sale["offers"][0]["sku"], "quantity": 1}
        headers = {"Authorization": f"Bearer {self.link.token}", "Idempotency-Key": f"page-{self.link.token[-40:]}",
                   "Holdfast-First-Try": "1", "Content-Type": "application/json"}
        if sale["allocation"] in ("line", "draw"):
            answer = await self.call("entry", f"{self.path}/entries", headers, json.dumps(line))
        else:
            order = {"sale_id": self.link.sale, "lines": [line], "amount_max": sale["offers"][0]["unit_price"]}
            answer = await self.call("order", "/v1/orders", headers, json.dumps(order))
            while answer.code == "SALE_NOT_OPEN":  # the page's clock is slightly ahead
                await asyncio.sleep(0.1)
                headers["Idempotency-Key"] = f"page-{self.clock_ms()}"
                answer = await self.call("order", "/v1/orders", headers, json.dumps(order))
        self.written_index, self.written_at = index_of(answer), self.now()
        await self.ask()

    async def ask(self) -> None:
        self.watch = None
        wait_ms = await (self.read_status() if self.link.token else self.read_as_visitor())
        self.lead_ms = 10000 + self.random() * 45000
        self.schedule(wait_ms)

    async def read_status(self) -> float:
        """Returns the time until the next request."""
        needs_index = self.written_index and self.now() - self.written_at <= BEHIND_MS
        query = f"?min_index={self.written_index}" if needs_index else ""
        answer = await self.call("status", f"{self.path}/me{query}", {"Authorization": f"Bearer {self.link.token}"})
        self.status = answer.json
        self.ahead_ms = parse_ms(self.status["time"]) - self.clock_ms()
        if not can_watch(self.status):
            return float(self.status["next_ms"])
        self.watch = Watch(self.status, index_of(answer), self.now(), self.random)
        self.refresh_at = self.watch.plan_refresh(self.refresh_at)
        return self.watch.poll_in(self.now())

    async def read_as_visitor(self) -> float:
        view = await self.call("poll", self.path)
        self.status = {"state": "visitor", "sale": view.json}
        self.ahead_ms = parse_ms((await self.call("time", "/v1/time")).json["time"]) - self.clock_ms()
        wait_ms = self.follow_as_visitor(view)
        patience_ms = self.opened_ms + TOKEN_MS - self.clock_ms()
        return patience_ms if patience_ms > 0 else wait_ms

    def follow_as_visitor(self, view: Answer) -> float:
        self.watch = Watch(self.status, index_of(view), self.now(), self.random)
        return self.watch.poll_in(self.now(), time_of(view))

    async def poll(self) -> None:
        assert self.watch is not None
        view = await self.call("poll", self.path)
        self.watch.take_view(view.json, index_of(view), self.now())
        self.schedule(self.watch.poll_in(self.now(), time_of(view)))

    def schedule(self, wait_ms: float) -> None:
        ask_ms = min(self.watch.ask_at - self.now() if self.watch else wait_ms, self.reconnect_in())
        self.on_timer = self.poll if wait_ms < ask_ms else self.ask
        self.timer_ms = self.clock_ms() + max(min(wait_ms, ask_ms), 0)

    def reconnect_in(self) -> float:
        opens_at, read_at = parse_ms(self.status["sale"]["opens_at"]), self.watch.read_at if self.watch else self.now()
        wait_ms = opens_at - self.lead_ms - self.now()
        return wait_ms if opens_at - read_at > LAST_MINUTE_MS and opens_at > self.now() else math.inf
