"""The people of waiting.py: when they arrive, press and pay, and the count of their tabs' requests."""
import asyncio
import collections
import dataclasses
import functools
import math
import random
import time
from typing import Any

from clients.sale_tab import BROWSER, Request, Tab
from clients.waiting_shop import DRAW, DROP, FAR_BACK, LINE, SALES, WaitingShop
from gateway_harness import Answer

SHOP_ORIGIN = "https://shop.example"
SALE_OF = {"buyer": DROP, "embedded": DROP, "visitor": DROP, "line": LINE, "draw": DRAW}  # by role
CONNECTIONS = 64
REFUSALS = ("SOLD_OUT", "SALE_NOT_OPEN", "LINE_CLOSED")  # on a slow machine, people can miss the draw


@dataclasses.dataclass(frozen=True)
class Plan:
    """In seconds."""
    arrivals: float = 30  # everybody arrives within this time
    wait: float = 150  # from the average arrival to the opening
    draw: float = 30  # before the opening
    rush: float = 4  # everybody presses within this time after the opening, or after arriving at a line or a draw
    payment: float = 30  # after an order
    turn: float = 10  # the waiting line gets one more unit this often
    settle: float = 120  # from the opening until steady waiting is counted
    steady: float = 300  # one period of a page's refresh
    stay: float = 600

    @property
    def opening(self) -> float:
        return self.arrivals / 2 + self.wait

    def phase(self, since_opening: float) -> str:
        if since_opening < 0:
            return "before"
        if since_opening < 1:
            return "first second"
        return "steady" if 0 <= since_opening - self.settle < self.steady else "other"


async def sleep_until(unix_time_s: float) -> None:
    while time.time() < unix_time_s:
        await asyncio.sleep(unix_time_s - time.time())


@functools.lru_cache
def parse_head(head: bytes) -> tuple[int, dict[str, str]]:
    first, *lines = head.decode().rstrip().split("\r\n")
    return int(first.split()[1]), {name.lower(): value for name, _, value in (line.partition(": ") for line in lines)}


@functools.lru_cache
def parse_answer(head: bytes, body: bytes) -> Answer:
    """Most responses are copies from the cache."""
    return Answer(*parse_head(head), body)


class Cache:
    """A pool of connections to nginx. Each response's X-Cache tells whether the gateway got the request."""

    def __init__(self, shop: WaitingShop, port: int) -> None:
        self.stage, self.port = shop.stage, port
        self.passed = self.refreshes = 0
        self.room = asyncio.Semaphore(CONNECTIONS)
        self.idle: list[tuple[asyncio.StreamReader, asyncio.StreamWriter]] = []

    async def send(self, request: Request) -> Answer:
        async with self.room:
            reader, writer = self.idle.pop() if self.idle else await asyncio.open_connection("127.0.0.1", self.port)
            writer.write(self.stage.request_bytes(request.method, request.path, request.body.encode() or None, request.headers))
            head = await reader.readuntil(b"\r\n\r\n")
            _, headers = parse_head(head)
            body = await reader.readexactly(int(headers.get("content-length", 0)))
            self.idle.append((reader, writer))
        answer = parse_answer(head, b"" if request.kind == "file" else body)
        assert answer.status < 300 or answer.code in REFUSALS, f"{request.path}: {body!r}"
        self.passed += "x-cache" not in headers
        self.refreshes += headers.get("x-cache") in ("MISS", "EXPIRED")
        return answer


class Crowd:
    def __init__(self, shop: WaitingShop, port: int, plan: Plan, start_s: float) -> None:
        self.shop, self.cache, self.plan = shop, Cache(shop, port), plan
        self.start_s, self.opens_s, self.end_s = start_s, start_s + plan.opening, start_s + plan.arrivals + plan.stay
        self.delays_s: list[float] = []  # from when a request was due until its response

    async def run(self, roles: dict[str, int]) -> dict[str, Any]:
        """Returns for each group its size, and by phase and kind the requests that it sent and that nginx passed on."""
        people = [Person(self, role, number) for role, count in roles.items() if role in SALE_OF for number in range(count)]
        await asyncio.gather(self.keep_cache_fresh(), self.run_shop(), self.run_bystanders(roles.get("bystander", 0)),
                             *(person.visit() for person in people))
        groups: dict[str, Any] = {}
        for person in people:
            group = groups.setdefault(person.group(), {"people": 0, "sent": {}, "passed": {}})
            group["people"] += 1
            for (where, phase, kind), count in person.counts.items():
                group[where].setdefault(phase, collections.Counter())[kind] += count
        return groups

    async def keep_cache_fresh(self) -> None:
        """Makes the cache refresh each view as often as a crowd of any size would."""
        views = [*((sale, BROWSER) for sale in SALES), (DROP, {**BROWSER, "Origin": SHOP_ORIGIN})]
        while time.time() < self.end_s:
            for sale, headers in views:
                await self.cache.send(Request("poll", "GET", f"/v1/sales/{sale}", headers))
            await asyncio.sleep(0.5)

    async def run_bystanders(self, count: int) -> None:
        """They only read their status, so that the gateway treats the others as part of a large crowd."""
        for start_s in range(round(self.start_s), round(self.end_s - self.plan.arrivals), round(self.plan.steady / 2)):
            for number in range(count):
                await sleep_until(start_s + self.plan.arrivals * number / count)
                headers = self.shop.stage.authorization(f"user:bystander-{number}")
                await self.cache.send(Request("status", "GET", f"/v1/sales/{DROP}/me", headers))

    async def run_shop(self) -> None:
        await sleep_until(self.opens_s - self.plan.draw)
        await asyncio.to_thread(self.shop.draw)
        for turn in range(1, int((self.end_s - self.opens_s) / self.plan.turn)):
            await sleep_until(self.opens_s + turn * self.plan.turn)
            await asyncio.to_thread(self.shop.move_line)


class Person:
    def __init__(self, crowd: Crowd, role: str, number: int) -> None:
        self.crowd, self.role, self.random = crowd, role, random.Random(f"{role}-{number}").random
        link = crowd.shop.link(SALE_OF[role], "" if role == "visitor" else f"{role}-{number}",
                               SHOP_ORIGIN if role == "embedded" else "")
        self.tab = Tab(link, self.send, lambda: time.time() * 1000, self.random)
        self.counts: collections.Counter[tuple[str, str, str]] = collections.Counter()
        self.due_s = crowd.start_s + self.random() * crowd.plan.arrivals

    async def send(self, request: Request) -> Answer:
        """A request counts for the time at which it was due, so a slow generator does not flatten the rush."""
        answer = await self.crowd.cache.send(request)
        self.crowd.delays_s.append(self.tab.now() / 1000 - self.due_s)
        phase = self.crowd.plan.phase(self.due_s - self.crowd.opens_s)
        kind = "refusal" if answer.status == 409 else request.kind
        self.counts["sent", phase, kind] += 1
        if "x-cache" not in answer.headers:
            self.counts["passed", phase, kind] += 1
        return answer

    async def visit(self) -> None:
        """Once the page has loaded, the person goes by the cluster's clock, which it shows."""
        plan, tab = self.crowd.plan, self.tab
        leaves_s = self.due_s + plan.stay
        presses_s = (self.crowd.opens_s if tab.link.sale == DROP else self.due_s) + self.random() * plan.rush
        action_s, action = math.inf if self.role == "visitor" else presses_s, tab.press
        has_order = False
        await sleep_until(self.due_s)
        await tab.open()
        while (due_s := min(action_s, (tab.timer_ms + tab.ahead_ms) / 1000)) < leaves_s:
            self.due_s = due_s
            await sleep_until(due_s - tab.ahead_ms / 1000)
            if due_s == action_s:
                action_s = math.inf
                await action()
            else:
                await tab.on_timer()
            if "order" in tab.status and not has_order:
                has_order = True
                action_s = due_s + plan.payment
                action = functools.partial(asyncio.to_thread, self.crowd.shop.pay, tab.status["order"])

    def group(self) -> str:
        status = self.tab.status
        if "order" in status:
            return "served"
        if self.role == "line" and status["entry"]["people_ahead"] < FAR_BACK:
            return "front"
        return self.role
