"""The load of whole_path.py: the requests, the generator that sends them (http_load.c), and what a turn cost the server."""
import contextlib
import dataclasses
import json
import os
import pathlib
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

import peers

Run = dict[str, Any]  # of one turn: count, rate, p50_ms, p99_ms, generator_us, and "us" for each kind of process
BATCH = 1000
CHROMIUM = {  # what it adds to each request of a page
    "sec-ch-ua-platform": '"Linux"', "sec-ch-ua": '"Chromium";v="140", "Not=A?Brand";v="24"', "sec-ch-ua-mobile": "?0",
    "User-Agent": "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36",
    "Accept": "*/*", "Sec-Fetch-Site": "same-origin", "Sec-Fetch-Mode": "cors", "Sec-Fetch-Dest": "empty",
    "Accept-Encoding": "gzip, deflate, br, zstd", "Accept-Language": "en-GB,en;q=0.9"}


class Wrong(SystemExit):
    def __init__(self, text: str) -> None:
        super().__init__(f"WRONG: {text}")


@dataclasses.dataclass(frozen=True)
class Request:
    path: str
    headers: dict[str, str]
    body: str = ""

    @property
    def method(self) -> str:
        return "POST" if self.body else "GET"

    def text(self) -> str:
        headers = {"Host": "localhost", **self.headers}
        if self.body:
            headers |= {"Content-Type": "application/json", "Content-Length": str(len(self.body))}
        lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        return f"{self.method} {self.path} HTTP/1.1\r\n{lines}\r\n{self.body}"


Step = Request | str  # or "connect" or "resume": http_load.c


def compact(value: object) -> str:
    return json.dumps(value, separators=(",", ":"))


def order_fields(sale: str, **more: str) -> dict[str, Any]:
    return {**more, "sale_id": sale, "lines": [{"sku": sale, "quantity": 1}]}


def order(sale: str, api_key: str) -> Request:
    """As a shop's backend sends it, each with its own key, for a million different users."""
    return Request("/v1/orders", {"Authorization": f"Bearer {api_key}", "Idempotency-Key": '"key-############"'},
                   compact(order_fields(sale, user_id="u######")))


def batch(sale: str, api_key: str) -> Request:
    orders = [order_fields(sale, key="key-############", user_id="u######")] * BATCH
    return Request("/v1/orders/batch", {"Authorization": f"Bearer {api_key}"}, compact({"orders": orders}))


def as_buyer(token: str) -> dict[str, str]:
    """token: any one; the generator fills in one of the same length."""
    return {"Authorization": "Bearer " + "@" * len(token)}


def first_try(sale: str, token: str) -> Request:
    """As the sale page sends it."""
    return Request("/v1/orders", {**as_buyer(token), "Idempotency-Key": '"key-############"', "Holdfast-First-Try": "1"},
                   compact(order_fields(sale)))


class Server:
    """What the generator can load. This one stores nothing."""

    def __init__(self, url: str, pids: dict[str, int]) -> None:
        self.url, self.pids = url, pids
        self.api_key = "hf_" + "0" * 48

    def sale(self, units: int = 10**9) -> str:
        """Creates a sale with one SKU of the same name."""
        return f"wrk-{time.time_ns()}"

    def used_s(self) -> dict[str, float]:
        return {name: peers.used_s(pid) for name, pid in self.pids.items()}

    def by_role(self, us: dict[str, float]) -> dict[str, float]:
        return us

    def drain(self) -> None:
        """Returns when PostgreSQL has every order."""

    def stored(self, sale: str) -> dict[str, int]:
        """The number of a sale's orders in each place that must have them."""
        return {}

    def verify(self, sale: str, orders: int) -> None:
        stored = self.stored(sale)
        if any(count != orders for count in stored.values()):
            raise Wrong(f"{orders} orders were acknowledged, but there are {stored}")

    def cost(self, before: dict[str, float], count: int) -> dict[str, float]:
        return self.by_role({name: (used - before.get(name, 0)) * 1e6 / count for name, used in self.used_s().items()})


def wait_until(condition: Callable[[], bool], what: str) -> None:
    give_up = time.monotonic() + 300
    while not condition():
        if time.monotonic() > give_up:
            raise Wrong(f"waited in vain until {what}")
        time.sleep(0.05)


class Started:
    """A generator that has its connections."""

    def __init__(self, process: subprocess.Popen[str], expected: Sequence[str]) -> None:
        assert process.stdin is not None and process.stdout is not None
        self.input, self.output, self.expected = process.stdin, process.stdout, expected
        if self.output.readline() != "connected\n":
            raise Wrong("the generator could not connect")

    def go(self) -> None:
        print(file=self.input, flush=True)

    def result(self) -> dict[str, Any]:
        """Every visit must have had exactly the expected answers."""
        lines = []
        while not lines or lines[-1] not in ("}\n", ""):
            lines.append(self.output.readline())
        if lines[-1] == "":
            raise Wrong("the generator failed")
        found: dict[str, Any] = json.loads("".join(lines))
        if found["answers"] != {answer: self.expected.count(answer) * found["visits"] for answer in self.expected}:
            raise Wrong(f"{found['visits']} times {self.expected} was expected, but the answers were {found['answers']}")
        return found


class Generator:
    def __init__(self, build: pathlib.Path, folder: pathlib.Path, authority: str) -> None:
        self.program, self.folder, self.authority = build / "tests/bench/http_load", folder, authority
        self.starts = 0

    @contextlib.contextmanager
    def started(self, url: str, visit: Sequence[Step], expected: Sequence[str], tokens: Sequence[str] = (), nice: int = 0,
                **options: object) -> Iterator[Started]:
        """expected: the answer to each request, such as "201 OK" or "409 SOLD_OUT". options: those of http_load."""
        self.starts += 1
        texts = [step if isinstance(step, str) else step.text() for step in visit]
        (self.folder / "requests").write_bytes("\0".join(texts).encode())
        (self.folder / "tokens").write_text("".join(token + "\n" for token in tokens))
        # No key is used twice, and each turn begins with other users.
        options |= {"url": url, "requests": self.folder / "requests", "tokens": self.folder / "tokens",
                    "counter": self.starts * 100_377_000}
        command = ["nice", f"-n{nice}", str(self.program), *(f"--{name}={value}" for name, value in options.items())]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                              env={**os.environ, "SSL_CERT_FILE": self.authority}) as process:
            try:
                yield Started(process, expected)
            finally:
                process.kill()

    def turn(self, server: Server, visit: Sequence[Step], expected: Sequence[str], each: int = 1, **options: Any) -> Run:
        """each: how many a visit counts for. The time and the CPU time run until the server has drained."""
        with self.started(server.url, visit, expected, **options) as load:
            before = server.used_s()
            load.go()
            found = load.result()
            server.drain()
            end_s, count = time.monotonic(), found["visits"] * each
            return {"count": count, "rate": count / (end_s - found["start_s"]), "drain_s": end_s - found["end_s"],
                    "p50_ms": found["p50_ms"], "p99_ms": found["p99_ms"], "us": server.cost(before, count),
                    "generator_us": found["generator_s"] * 1e6 / count}
