#!/usr/bin/env python3
"""What is read at the end of a run: tables and deliveries fit each other, though the cluster makes events by itself.

Usage: test_collect.py [unittest arguments]
"""
import json
import pathlib
import sys
import tempfile
import types
import unittest
from unittest import mock

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[3] / "tools" / name) for name in ("chaos", "local")]

import collect  # noqa: E402

URL = "postgresql://nowhere"


class Database:
    """Answers as psql does. moments: what there is at each read of the tables, as (events, watermark of each shard); the
    last one stays. The receiver takes an event as soon as somebody has looked for it."""

    def __init__(self, events: pathlib.Path, moments: list[tuple[list[int], list[int]]], refused: tuple[int, ...] = ()):
        self.events, self.moments, self.refused, self.came = events, moments, refused, []
        self.deliver()

    def deliver(self) -> None:
        new = [n for n in self.moments[0][0] if n not in self.came]
        self.came += new
        with self.events.open("a", encoding="utf-8") as f:
            f.writelines(json.dumps({"id": f"e{n}", "answer": 500 if n in self.refused else 200}) + "\n" for n in new)

    def psql(self, url: str, statement: str) -> str:
        assert url == URL
        sequences, marks = self.moments[0]
        if statement.startswith("SELECT id"):
            self.deliver()
            return "".join(f"e{n}\n" for n in sequences)
        if len(self.moments) > 1:
            self.moments.pop(0)
            sequences, marks = self.moments[0]
        rows = [["outbox", {"id": f"e{n}", "sequence": n}] for n in sequences]
        rows += [["watermark", {"shard": i, "sequence": n}] for i, n in enumerate(marks)]
        return "".join(json.dumps(row) + "\n" for row in rows)


class Collect(unittest.TestCase):
    def read(self, moments: list[tuple[list[int], list[int]]], refused: tuple[int, ...] = ()) -> tuple[list[str], list[str]]:
        """Ids in the outbox, and those that were taken."""
        with tempfile.TemporaryDirectory(prefix="holdfast-tc-") as name:
            receiver = types.SimpleNamespace(events=pathlib.Path(name) / "events.jsonl")
            database = Database(receiver.events, moments, refused)
            with mock.patch.multiple(collect, psql=database.psql, DELIVERED_S=0.3, _audit=lambda *_: {},
                                     _nodes=lambda *_: {}, _list=lambda *_: []):
                final = collect.write(None, name, URL, receiver)
        self.assertEqual(final["errors"], [])
        return [e["id"] for e in final["postgres"]["outbox"]], [d["id"] for d in final["deliveries"] if d["answer"] == 200]

    def test_an_event_comes_between_the_reads(self) -> None:
        self.assertEqual(self.read([([1], [1, 1]), ([1, 2], [2, 2])]), (["e1", "e2"], ["e1", "e2"]))

    def test_a_shard_is_written_before_another(self) -> None:
        """One transaction has event 3; that with event 2 is still under way."""
        self.assertEqual(self.read([([1, 3], [1, 3]), ([1, 3], [1, 3]), ([1, 2, 3], [3, 3])])[0], ["e1", "e2", "e3"])

    def test_what_is_never_taken_is_missing(self) -> None:
        self.assertEqual(self.read([([1, 2], [2, 2])], refused=(2,)), (["e1", "e2"], ["e1"]))


if __name__ == "__main__":
    unittest.main()
