#!/usr/bin/env python3
"""Counts the instructions of every command, read and tick of the engine, in a shop and in one that is ten times as large.

Usage: scale.py BUILD

It fails if a kind of command or a read has no case in cases.txt, or if a cost grows with the shop. README.md has the method.
"""
import dataclasses
import pathlib
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Iterator

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parents[2]
READ_HEADERS = ["engine/views.h", "engine/state/status.h", "engine/cluster/limits.h"]
OFFERS = 64


@dataclasses.dataclass(frozen=True)
class Shop:
    """The SKUs and sales that no case concerns. Of 20 sales, the first two stay open, and the others offer HOT and close."""
    skus: int
    sales: int

    def first_sku(self, sale: int) -> str:
        return f"k{sale * OFFERS % self.skus}" if sale % 20 < 2 else "HOT"

    def definition(self, sale: int) -> str:
        offers = " ".join(f"offer=k{(sale * OFFERS + i) % self.skus}" for i in range(1, OFFERS))
        closes = {0: 900000, 1: 900000, 2: 5000, 3: 5000}.get(sale % 20, 4000)
        return f"sale s{sale} opens=0 closes={closes} offer={self.first_sku(sale)} {offers}"

    def ticks(self, time_ms: int) -> list[str]:
        """Enough empty batches for all that is due."""
        return [f"@{time_ms}"] * (self.sales // 10)

    def catalogue(self) -> Iterator[str]:
        yield from (f"sku k{sku}" for sku in range(self.skus))
        yield from (self.definition(sale) for sale in range(self.sales))

    def buyers(self) -> Iterator[str]:
        """Of 20 sales, the first is a draw, three have a waiting line, and two take an order and are closed by hand."""
        for sale in range(self.sales):
            if sale % 200 == 0:
                yield "stock HOT 20"
            if sale % 20 in (4, 5):
                yield from (f"order s{sale} u{sale} HOT:1", f"close s{sale}", "ack all")
        yield from self.ticks(1000)  # the orders expire
        yield f"write-off HOT {self.sales // 10}"
        for sale in range(self.sales):
            if sale % 20 < 4:
                yield self.definition(sale) + (" gives=draw draws=800000 source=dice" if sale % 20 == 0 else " gives=line")
                yield f"enter s{sale} u{sale} {self.first_sku(sale)}:1"

    def closing(self) -> Iterator[str]:
        yield "ack all"
        yield from self.ticks(5000)
        yield "read checkpoint_step"

    def retention(self) -> Iterator[str]:
        """The stored responses of `buyers` expire."""
        yield from self.ticks(20099)


SMALL = Shop(skus=20_000, sales=2_000)
LARGE = Shop(skus=200_000, sales=20_000)
# Trees and heaps get a few levels deeper. A loop over the sales or SKUs needs several instructions for each.
GROWTH_MAX = LARGE.sales - SMALL.sales


class Engine:
    """scale_steps under callgrind, which writes a file for each measured step."""

    def __init__(self, build: pathlib.Path, folder: pathlib.Path) -> None:
        self.folder = folder
        self.printed: list[str] = []
        self.process = subprocess.Popen(
            ["valgrind", "--quiet", "--tool=callgrind", "--zero-before=measured_work", "--dump-after=measured_work",
             f"--callgrind-out-file={folder}/out", f"--vgdb-prefix={folder}/vgdb", build / "tests/bench/scale_steps"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def send(self, steps: Iterable[str]) -> None:
        assert self.process.stdin
        self.process.stdin.writelines(f"{step}\n" for step in steps)
        self.process.stdin.flush()

    def digest(self) -> str:
        """Waits until all steps have run."""
        assert self.process.stdout
        self.send(["digest"])
        for line in self.process.stdout:
            if line.startswith("digest "):
                return line.split()[1]
            self.printed.append(line.strip())
        sys.exit("a step has failed")

    def set_instrumentation(self, state: str) -> None:
        """Callgrind is several times faster without it. It accepts the command only while the program is busy."""
        self.digest()
        with subprocess.Popen(["vgdb", f"--vgdb-prefix={self.folder}/vgdb", "--max-invoke-ms=0", "instrumentation", state],
                              stderr=subprocess.DEVNULL) as vgdb:
            while vgdb.poll() is None:
                self.digest()
        assert vgdb.returncode == 0, "vgdb has failed"

    def instructions(self, case: int) -> int:
        total = re.search(r"^totals: ([1-9]\d*)$", (self.folder / f"out.{case + 1}").read_text(), re.MULTILINE)
        assert total, "callgrind has counted nothing"
        return int(total[1])


def is_case(line: str) -> bool:
    return line.startswith(("measure ", "list "))


def check_coverage(printed: list[str]) -> None:
    kinds = re.findall(r"(COMMAND_\w+) =\s+(\d+)", (TOP / "proto/command/command_kind.h").read_text())
    reads = [name for header in READ_HEADERS for name in re.findall(r"\b(engine_\w+)\(", (TOP / header).read_text())]
    assert kinds and reads
    missing = [name for name, number in kinds if f"kind {number}" not in printed]
    missing += [name for name in reads if f"read {name}" not in printed]
    if missing:
        sys.exit(f"cases.txt has no case for {', '.join(missing)}")


def measure(build: pathlib.Path, shop: Shop, lines: list[str]) -> list[int]:
    fills = {"fill catalogue": shop.catalogue, "fill buyers": shop.buyers, "fill closing": shop.closing,
             "fill retention": shop.retention}
    with tempfile.TemporaryDirectory() as folder:
        engine = Engine(build, pathlib.Path(folder))
        with engine.process:
            for line in lines:
                if line in fills:
                    engine.set_instrumentation("off")
                    engine.send(fills[line]())
                    engine.set_instrumentation("on")
                else:
                    engine.send([re.sub("^list ", "measure ", line.partition("#")[0])])
            print(f"{shop.skus:,} SKUs and {shop.sales:,} sales: digest {engine.digest()}", flush=True)
        assert engine.process.returncode == 0
        check_coverage(engine.printed)
        return [engine.instructions(case) for case in range(sum(map(is_case, lines)))]


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    build = pathlib.Path(sys.argv[1]).resolve()
    lines = (HERE / "cases.txt").read_text().splitlines()
    growing = 0
    for case, small, large in zip(filter(is_case, lines), measure(build, SMALL, lines), measure(build, LARGE, lines)):
        grows = large - small >= GROWTH_MAX and not case.startswith("list ")
        growing += grows
        print(f"{small:13,} {large:13,} {'GROWS' if grows else '':5} {case.removeprefix('measure ')}")
    if growing:
        sys.exit(f"the cost of {growing} cases grows with the shop")


if __name__ == "__main__":
    main()
