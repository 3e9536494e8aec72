#!/usr/bin/env python3
"""The webhook of `holdfast-bench sale --events`, and the account of what came of one sale: every event once at least, each
order's in order. A sink gets the events of all sales: those of others are not counted.

    deliveries.py SALE HOLDFASTCTL      words of a shell that run it for the cluster

Registers itself and prints "ready". Reads from standard input a line: how many events are to come, and the seconds to wait for
them; prints the account as JSON. It ends when standard input does, whatever ended the bench, and takes the webhook away: nobody
would answer there, and the cluster would tell of a system that gets no events.
"""
import asyncio
import collections
import contextlib
import json
import os
import signal
import subprocess
import sys
import time
import typing

from receiver import Receiver, key_of


class Account(Receiver):
    """arrived: by type, each once. out_of_order: those that came first after a later one of the same order."""

    def __init__(self, sale: str) -> None:
        self.sale = sale
        self.arrived: collections.Counter[str] = collections.Counter()
        self.repeated = self.out_of_order = self.badly_signed = self.unreadable = 0
        self.seen: set[tuple[str, int]] = set()
        self.newest: dict[str, int] = {}  # of each order, or user who got a right

    def answer(self) -> int:
        return 200

    def note(self, headers: dict[str, str], body: bytes, answer: int) -> None:
        try:
            event = json.loads(body)
            sale, subject, sequence = event["sale"], event.get("order") or event["user"], event["sequence"]
        except (ValueError, KeyError):
            self.unreadable += 1
            return
        if sale != self.sale:
            return
        self.badly_signed += self.wrong(headers, body) is not None
        if (subject, sequence) in self.seen:
            self.repeated += 1
            return
        self.seen.add((subject, sequence))
        self.out_of_order += sequence < self.newest.get(subject, 0)
        self.newest[subject] = max(sequence, self.newest.get(subject, 0))
        self.arrived[headers.get("ce-type", "")] += 1


def ctl(holdfastctl: str, words: str) -> dict[str, typing.Any]:
    done = subprocess.run(f"{holdfastctl} {words} -o json", shell=True, stdout=subprocess.PIPE, check=False)
    return json.loads(done.stdout or "{}")


async def main(sale: str, holdfastctl: str) -> None:
    account, name = Account(sale), "bench-" + os.urandom(4).hex()
    server = await asyncio.start_server(account.connection, "127.0.0.1", 0, backlog=128)
    url = "http://127.0.0.1:{}/".format(server.sockets[0].getsockname()[1])
    account.key = key_of(ctl(holdfastctl, f"webhook add {name} {url} --type eligibility --type order")["secret"])
    with contextlib.suppress(BrokenPipeError):  # The bench may have been interrupted already.
        print("ready", flush=True)
    if asked := await asyncio.to_thread(sys.stdin.readline):
        count, seconds = map(float, asked.split())
        give_up = time.monotonic() + seconds
        while len(account.seen) < count and time.monotonic() < give_up:
            await asyncio.sleep(0.02)
    ctl(holdfastctl, f"webhook remove {name} --yes")
    if asked:
        print(json.dumps({name: getattr(account, name) for name in (
            "arrived", "repeated", "out_of_order", "badly_signed", "unreadable")}))


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # it is for the bench
    asyncio.run(main(*sys.argv[1:]))
