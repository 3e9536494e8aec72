"""When a waiting page polls, and when it reads the buyer's status: gateway/pages/sale/watch.js for sale_tab.py.

Pauses, the closing, eligibility and hidden figures are left out. All times are the cluster's, in milliseconds.
"""
import functools
import math
from collections.abc import Callable
from typing import Any

from clients.times import unix_time

Json = dict[str, Any]
REFRESH_MS, CACHED_MS, PLACE_MS, TURN_MS, SOONEST_MS, CALM_MS = 300000, 7000, 1000, 0.2, 1000, 60000
NEWS_MS = {"open": 5000, "sold_out": 10000, "line": 10000, "visitor": 15000, "waiting": 20000, "soon": REFRESH_MS}


@functools.lru_cache
def parse_ms(text: str) -> int:
    return round(unix_time(text) * 1000)


def is_in_line(status: Json) -> bool:
    return "people_ahead" in status.get("entry", {})


def units_taken(offer: Json) -> int:
    return int(offer["sold"] + offer["reserved"])


def still_waits(sale: Json, entry: Json) -> bool:
    return any(head["rank"] <= entry["rank"] for head in sale["offers"][0].get("line_heads", []))


def can_watch(status: Json) -> bool:
    return "watch" in status and (not is_in_line(status) or still_waits(status["sale"], status["entry"]))


class Watch:
    def __init__(self, status: Json, index: int, now: float, random: Callable[[], float]) -> None:
        self.status, self.read_at, self.random = status, now, random
        self.sale, self.index, self.viewed_at = status["sale"], index, now
        self.delay_ms, self.ask_at = 0, math.inf
        if "watch" in status:
            self.delay_ms = status["watch"]["delay_ms"]
            self.ask_by(max(parse_ms(status["watch"]["until"]), now) + random() * SOONEST_MS + self.delay_ms)

    def plan_refresh(self, last_at: float) -> float:
        is_spread = self.read_at > last_at - SOONEST_MS
        refresh_at = self.read_at + REFRESH_MS - (0 if is_spread else self.random() * self.delay_ms)
        self.ask_by(refresh_at)
        return refresh_at

    def ask_by(self, time: float) -> None:
        self.ask_at = min(self.ask_at, time)

    def take_view(self, sale: Json, index: int, now: float) -> None:
        is_older = index < self.index or sale["version"] < self.sale["version"]
        if is_older and now - self.viewed_at < CACHED_MS:
            return
        self.sale, self.index, self.viewed_at = sale, index, now
        if "watch" in self.status and sale["version"] != self.status["sale"]["version"]:
            self.ask_by(now + self.delay_ms)
        if is_in_line(self.status):
            self.follow_line(now)

    def follow_line(self, now: float) -> None:
        entry, before = self.status["entry"], self.status["sale"]
        offer, former = self.sale["offers"][0], before["offers"][0]
        soon = now + min(self.delay_ms, entry["people_ahead"] * TURN_MS)
        if not still_waits(self.sale, entry):
            self.ask_by(soon)
        elif self.sale["waiting"] != before["waiting"] or offer != former:
            is_head = any(head["rank"] == entry["rank"] for head in offer["line_heads"])
            ahead = 0 if is_head else entry["people_ahead"] - (units_taken(offer) - units_taken(former))
            self.ask_by(max(self.read_at + max(self.status["next_ms"], ahead * PLACE_MS), soon))

    def state(self, now: float) -> str:
        state = str(self.status.get("watch", {}).get("state", "visitor"))
        has_waited = state in ("soon", "waiting") and now >= parse_ms(self.sale["opens_at"])
        if self.sale["phase"] == "open" and (has_waited or state in ("open", "sold_out")):
            return "sold_out" if self.sale["sold_out"] else "open"
        return state

    def news_within(self, now: float) -> float:
        sale, state, since_ms = self.sale, self.state(now), now - parse_ms(self.sale["opens_at"])
        waits = self.status.get("entry", {}).get("state") == "waiting"
        limits: list[float] = [CALM_MS if since_ms < 0 and state in ("open", "line") else NEWS_MS.get(state, CALM_MS)]
        if since_ms < 0:
            limits.append(max(-since_ms / 2, NEWS_MS["waiting"]))
        elif waits:
            limits += [since_ms, sale["payment_timeout_ms"] / 20]
        elif sale["phase"] != "open":
            limits.append(since_ms)
        if state == "draw" and now >= parse_ms(sale["draws_at"]):
            limits.append((now - parse_ms(sale["draws_at"])) / 16)
        return max(min(limits), 2 * SOONEST_MS)

    def poll_in(self, now: float, written_at: float = 0) -> float:
        age_ms = max(now - written_at, 0) if now - written_at < CACHED_MS else 0
        wait_ms = max(self.news_within(now) * (1 + self.random() / 8) - age_ms, SOONEST_MS)
        left_ms = parse_ms(self.sale["opens_at"]) - now
        return left_ms + self.random() * SOONEST_MS if 0 < left_ms < wait_ms and "watch" in self.status else wait_ms
