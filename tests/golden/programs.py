#!/usr/bin/env python3
"""Checks that the gateway responds to the requests of programs_script.py as that of release 0.7.0 did.

    programs.py BUILD FILE                     compares with the responses in FILE
    programs.py --record BUILD FILE COMMIT     writes FILE, with the programs of the release in BUILD

A response may have new headers, and its objects may have new members. Texts for people (`title`, `detail`) are not compared.
A value that differs between two recordings of the release, such as a time or a log index, only keeps its type.
"""
import json
import pathlib
import re
import sys
import time
from collections.abc import Iterator

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parents[1] / "tools/chaos"), str(HERE.parents[1] / "tools/local"), str(HERE.parent / "support")]

from cluster import Cluster  # noqa: E402
from gateway_harness import Answer  # noqa: E402
from private_pg import PrivatePostgres  # noqa: E402
from programs_script import REQUESTS  # noqa: E402

HEADERS = ("allow", "cache-control", "content-type", "etag", "holdfast-stock", "idempotency-replayed", "location",
           "preference-applied", "retry-after", "www-authenticate")
FOR_PEOPLE = ("detail", "title")
ANY = {"number": "any number", "text": "any text"}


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

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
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


def kept(name: str, value: str) -> str:
    """Of an ETag the version: the rest is that of the whole answer, which may say more now."""
    return value.partition(".")[0] if name == "etag" else value


def without_prose(content: object) -> object:
    """Cursors say nothing to programs either."""
    if isinstance(content, dict):
        return {k: without_prose(v) for k, v in content.items() if k not in FOR_PEOPLE and k != "next_cursor"}
    return content


def play(build: pathlib.Path, postgres: PrivatePostgres, database: str, entries: int = 0) -> dict:
    """entries: so many more are in the log than there need be."""
    with Cluster(build, nodes=1, node_options=["--postgres-url", postgres.migrated_database(build, database)]) as c:
        for _ in range(entries):
            c.ctl("endpoint", "hash")
        c.stage.wait_ready()
        player = Player(c)
        player.play_requests(REQUESTS)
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


def type_of(value: object) -> str:
    return ANY["number" if isinstance(value, int) else "text"]


def compare(old: object, new: object, where: str) -> Iterator[str]:
    """Yields each difference that could break a program."""
    if old == ANY["text"] and new is not None:
        return
    if old == ANY["number"] and re.fullmatch(r"-?\d+", str(new)):
        return
    if isinstance(old, dict) and isinstance(new, dict):
        for key, value in old.items():
            if key in new:
                yield from compare(value, new[key], f"{where}/{key}")
            else:
                yield f"{where}/{key} is gone, was {value!r}"
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for i, value in enumerate(old):
            yield from compare(value, new[i], f"{where}/{i}")
    elif old != new:
        yield f"{where} is {new!r}, was {old!r}"


def check(build: pathlib.Path, golden: dict) -> int:
    with PrivatePostgres() as postgres:
        answers = play(build, postgres, "shop")
    wrong = [fault for name, old in golden["answers"].items() for fault in compare(old, answers[name], name)]
    print("\n".join(wrong) or f"{len(golden['answers'])} answers are as they were")
    return 1 if wrong else 0


def record(build: pathlib.Path, path: pathlib.Path, commit: str) -> None:
    with PrivatePostgres() as postgres:
        first, second = play(build, postgres, "first"), play(build, postgres, "second", 40)
    first["version"]["body"] = second["version"]["body"] = {  # Every release changes these values.
        name: type_of(value) for name, value in first["version"]["body"].items()}
    lines = [f"{json.dumps(name)}: {json.dumps(answer)}" for name, answer in common(first, second).items()]
    path.write_text(f'{{"made_from": "{commit}", "answers": {{\n' + ",\n".join(lines) + "\n}}\n")


def main() -> int:
    arguments = sys.argv[1:]
    if arguments[0] == "--record":
        record(pathlib.Path(arguments[1]), pathlib.Path(arguments[2]), arguments[3])
        return 0
    return check(pathlib.Path(arguments[0]), json.loads(pathlib.Path(arguments[1]).read_text()))


if __name__ == "__main__":
    sys.exit(main())
