#!/usr/bin/env python3
"""What programs of an earlier release get: its requests and commands (programs_script.py), played against today's programs.

    programs.py BUILD FILE [FORMAT …]          compares with the answers in FILE, in these data formats (default: all)
    programs.py --record BUILD FILE COMMIT     writes FILE, with the programs of the release in BUILD

An answer may say more than it did: members of objects and headers are only added, and columns of `-o plain` come last.
DIFFERENCES names what is otherwise on purpose. Texts for people (`title`, `detail`) are not compared. A message that a
command passes on from a library must be there, in any words.

What differs between the two recordings of one release, such as times and log indexes, only keeps its type. So do all
numbers that commands tell of nodes and databases; and these may list more than they did.
"""
import json
import pathlib
import re
import shlex
import sys
import time
from collections.abc import Iterator, Sequence

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parents[1] / "tools/chaos"), str(HERE.parents[1] / "tools/local"), str(HERE.parent / "support")]

import first_format  # noqa: E402
from cluster import Cluster  # noqa: E402
from gateway_harness import Answer  # noqa: E402
from private_pg import PrivatePostgres  # noqa: E402
from programs_script import COMMANDS, GIFTS, LOCAL_COMMANDS, REQUESTS  # noqa: E402

FORMATS = ("1", "2", "3", "4", "5", "6", "7", "8", "9")
HEADERS = ("allow", "cache-control", "content-type", "etag", "holdfast-stock", "idempotency-replayed", "location",
           "preference-applied", "retry-after", "www-authenticate")
ROLES = ("admin", "backend", "viewer", "payments")  # that there were
FOR_PEOPLE = ("detail", "title")
GOODS = ("sku", "sale", "eligibility", "order", "lease", "denylist")  # commands that tell of nothing else
ANY = {"number": "any number", "text": "any text"}
LIBRARY_MESSAGE = re.compile(r"Failed to connect to .*")  # in a recording: libcurl's, which its versions word differently

# Request or command: (the formats in which it is answered otherwise, why).
SINCE_2 = FORMATS[1:]
RECORDED = "a signed payment event is answered with 200 once it is recorded: `outcome` says what became of it"
GIFT = "an order that costs nothing is paid at once"
DIFFERENCES = {
    "version": (FORMATS, "it is a later one"),
    "the same sale": (FORMATS, "201 is for a sale that was made just now"),
    "one sale for its admin": (SINCE_2, "who sees more than the public may not share a cache with it"),
    "window over": (FORMATS, "the sale is not closed: the time to get rights is over"),
    "other amount": (FORMATS, RECORDED),
    "other currency": (FORMATS, RECORDED),
    "paid twice": (FORMATS, RECORDED),
    "pay what is refunded": (FORMATS, RECORDED),
    "payment of no order": (SINCE_2, RECORDED),
    "free": (SINCE_2, GIFT),
    "free again": (SINCE_2, GIFT),
    "free 2": (SINCE_2, GIFT),
    "free 3": (SINCE_2, GIFT),
    "refund a free order": (SINCE_2, GIFT),
    "read a free order": (SINCE_2, GIFT),
    "cancel a free order": ("2", "format 2 cannot cancel what is paid"),
    "cancel it again": ("2", "likewise"),
}


def fill(value: str, names: dict[str, str]) -> str:
    """Puts ids in the place of $names, the longest name first."""
    for name in sorted(names, key=len, reverse=True):
        value = value.replace("$" + name, names[name])
    return value


def hide(value: str, names: dict[str, str]) -> str:
    """The other way round."""
    for name, text in names.items():
        value = value.replace(text, "$" + name)
    return value


class Player:
    """One cluster that is asked everything once."""

    def __init__(self, cluster: Cluster, url: str) -> None:
        self.cluster, self.url = cluster, url
        self.names: dict[str, str] = {}
        self.answers: dict[str, dict] = {}

    def request(self, who: str | None, line: str, body: dict | None, options: dict) -> Answer:
        method, path = fill(line, self.names).replace(" ", "\0", 1).split("\0")
        data = None if body is None else fill(json.dumps(body), self.names).encode()
        headers = dict(options.get("headers", {}))
        if "event" in options:
            headers.update(self.cluster.stage.signature(options["event"], data))
        return self.cluster.stage.call(method, path, data, who=who, key=options.get("key"), headers=headers,
                                       listener="admin" if "admin" in options else "public")

    def play_requests(self, requests: list[tuple]) -> None:
        for name, who, line, body, options in requests:
            answer = self.request(who, line, body, options)
            while "until" in options and answer.json["status"] != options["until"]:
                time.sleep(0.02)
                answer = self.request(who, line, body, options)
            if line == "POST /v1/orders" and answer.status == 201:
                self.names.setdefault(name, answer.json["order_id"])
            content = answer.body.decode() if answer.json is None else answer.json
            self.answers[name] = json.loads(hide(json.dumps({
                "status": answer.status, "headers": {h: kept(h, answer.headers[h]) for h in HEADERS if h in answer.headers},
                "body": without_prose(content)}), self.names))

    def command(self, line: str, n: int, terms: dict[str, str]) -> dict:
        arguments = shlex.split(fill(line.format(n=n, member=n + 1, **terms), self.names))
        done = self.cluster.ctl(*arguments, "-o", "json" if n == 1 else "plain", status=None)
        out = json.loads(done.stdout) if n == 1 and done.stdout else [row.split("\t") for row in done.stdout.splitlines()]
        if arguments[0] == "audit":  # what it found is told to people
            out = [{k: row[k] for k in ("check", "subject", "ok")} if n == 1 else row[:3] for row in out]
        if "place" in arguments and "--idempotency-key" in arguments:
            self.names[arguments[-1]] = out["id"] if n == 1 else out[0][0]
        if "acquire" in arguments:
            terms["token"] = str(out["token"] if n == 1 else out[0][2])
        return {"exit": done.returncode, "json" if n == 1 else "plain": out}

    def play_commands(self, lines: list[str]) -> None:
        terms = {"url": shlex.quote(self.url), "folder": self.cluster.path(""), "data": self.cluster.node(1).dir, "token": "0"}
        for n in (1, 2):
            for i, line in enumerate(lines):
                answer = json.loads(hide(json.dumps(self.command(line, n, terms)), self.names))
                answer[f"exit{n}"] = answer.pop("exit")
                self.answers.setdefault(f"{line} #{i}", {}).update(answer)


def kept(name: str, value: str) -> str:
    """Of an ETag the version: the rest is that of the whole answer, which may say more now."""
    return value.partition(".")[0] if name == "etag" else value


def without_prose(content: object) -> object:
    """Cursors say nothing to programs either."""
    if isinstance(content, dict):
        return {k: without_prose(v) for k, v in content.items() if k not in FOR_PEOPLE and k != "next_cursor"}
    return content


def play(build: pathlib.Path, postgres: PrivatePostgres, database: str, data_format: str, entries: int = 0) -> dict:
    """entries: so many more are in the log than there need be."""
    url = postgres.database(database)
    recorded = not first_format.program(build).exists()  # an earlier release, which may have no credentials
    # The recorded node had no checkpoint, so a slow machine must not reach the first one.
    options = ["--postgres-url", url, "--checkpoint-interval", "1h"]
    cluster = Cluster(build, nodes=1, node_options=options, cluster_key=recorded)
    if not recorded:  # a release that is recorded begins in format 1 by itself
        cluster.holdfastd = first_format.program(build)
    cluster.stage.keys = {role: cluster.stage.keys[role] for role in ROLES}
    cluster.stage.write_secrets()
    cluster.ctl("migrate", "up", "--postgres-url", url)
    with cluster as c:
        if data_format != "1":
            c.ctl("cluster", "format", "raise", "--to", data_format, "--yes")
        for _ in range(entries):
            c.ctl("endpoint", "hash")
        c.stage.wait_ready()
        player = Player(c, url)
        player.play_requests(REQUESTS)
        c.wait("PostgreSQL to have all events", lambda: (c.leader_status()[1] or {}).get("events_pending") == 0)
        player.play_commands(COMMANDS)
        player.play_requests(GIFTS)
        c.node(1).stop()
        player.play_commands(LOCAL_COMMANDS)
        return player.answers


def common(a: object, b: object) -> object:
    """What two recordings agree on."""
    if isinstance(a, dict) and isinstance(b, dict):
        return {k: common(a[k], b[k]) for k in a if k in b}
    if isinstance(a, list) and isinstance(b, list) and len(a) == len(b):
        return [common(x, y) for x, y in zip(a, b)]
    if a == b:
        return a
    return ANY["number" if all(re.fullmatch(r"-?\d+", str(v)) for v in (a, b)) else "text"]


def blur(value: object) -> str:
    return re.sub(r"[0-9a-f]{8,}|[\d.]+", "#", str(value))


def compare(old: object, new: object, where: str = "", of_goods: bool = True) -> Iterator[str]:
    """Yields what a program of then would trip over."""
    if old == ANY["text"] and new is not None:
        return
    if old == ANY["number"] and re.fullmatch(r"-?\d+", str(new)):
        return
    if isinstance(old, str) and LIBRARY_MESSAGE.fullmatch(old) and isinstance(new, str) and new:
        return
    if isinstance(old, dict) and isinstance(new, dict):
        for key, value in old.items():
            if key in new:
                yield from compare(value, new[key], f"{where}/{key}", of_goods)
            else:
                yield f"{where}/{key} is gone, was {value!r}"
    elif isinstance(old, list) and isinstance(new, list) and not of_goods and where in ("/json", "/plain"):
        for row in old:
            if not any(not list(compare(row, other, of_goods=False)) for other in new):
                yield f"{where} has no {row!r}, but {new!r}"
    elif isinstance(old, list) and isinstance(new, list) and len(old) <= len(new) and \
            (len(old) == len(new) or "/plain/" in where or not of_goods):
        for i, value in enumerate(old):
            yield from compare(value, new[i], f"{where}/{i}", of_goods)
    elif old != new and (of_goods or blur(old) != blur(new)):
        yield f"{where} is {new!r}, was {old!r}"


def faults_of(name: str, old: dict, new: dict) -> list[str]:
    """A command that fails may say more on standard output: a problem as JSON."""
    if old.get("exit1"):
        old = {k: v for k, v in old.items() if v != []}
    return list(compare(old, new, of_goods="status" in old or name.split()[0] in GOODS))


def check(build: pathlib.Path, golden: dict, formats: Sequence[str]) -> int:
    wrong = []
    with PrivatePostgres() as postgres:
        for data_format in formats:
            answers = play(build, postgres, "format" + data_format, data_format)
            for name, old in golden["answers"].items():
                faults = faults_of(name, old, answers[name])
                where, why = DIFFERENCES.get(name, ("", ""))
                meant = data_format in where
                if faults and not meant:
                    wrong += [f"format {data_format}, {name}{fault}" for fault in faults]
                elif meant and not faults:
                    wrong.append(f"format {data_format}, {name} is as it was, not as DIFFERENCES says: {why}")
    print("\n".join(wrong) or f"{len(golden['answers'])} answers are as they were")
    return 1 if wrong else 0


def record(build: pathlib.Path, path: pathlib.Path, commit: str) -> None:
    with PrivatePostgres() as postgres:
        first, second = play(build, postgres, "first", "1"), play(build, postgres, "second", "1", 40)
    lines = [f"{json.dumps(name)}: {json.dumps(answer)}" for name, answer in common(first, second).items()]
    path.write_text(f'{{"made_from": "{commit}", "answers": {{\n' + ",\n".join(lines) + "\n}}\n")


def main() -> int:
    arguments = sys.argv[1:]
    if arguments[0] == "--record":
        record(pathlib.Path(arguments[1]), pathlib.Path(arguments[2]), arguments[3])
        return 0
    return check(pathlib.Path(arguments[0]), json.loads(pathlib.Path(arguments[1]).read_text()), arguments[2:] or FORMATS)


if __name__ == "__main__":
    sys.exit(main())
