"""Measures each week of a year without restarts, and compares the last drops with the first ones after the warm-up.

The warm-up ends when the event ring has wrapped and the log has dropped its first file. Each side of the comparison has three
drops of each kind. Times are the mean of each kind's fastest drop, because the backup and other programs disturb some drops.
Memory and disk use are the largest values, because the log grows and shrinks in steps.

The machine's speed can change during the year. The load generator does the same work in every drop of a kind, at the same
moments as the services. So times are judged as multiples of its CPU time.
"""
import collections
import contextlib
import gc
import pathlib
import re
import statistics
import sys
import time
from collections.abc import Iterator

import harness
from drop_year.drops import ALLOCATIONS
from drop_year.host import EVENTS_MAX, Host
from processes import children
from served_host import BACKUP, SERVICES

sys.path.append(str(harness.ROOT / "tests/bench"))
from peers import used_s  # noqa: E402

GROWTH_MAX = 1.10
COMPARED_WEEKS = 3 * len(ALLOCATIONS)
MIB = 1 << 20
TIME = "Time of a drop"
YARDSTICK = "CPU time of the load generator"


def resident_mib(pid: int) -> float:
    status = pathlib.Path(f"/proc/{pid}/status").read_text(encoding="utf-8")
    return int(re.findall(r"^VmRSS:\s*(\d+)", status, re.MULTILINE)[0]) / 1024


def disk_mib(folder: pathlib.Path) -> float:
    blocks = 0
    for path in folder.rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            blocks += path.stat().st_blocks
    return blocks * 512 / MIB


def combine(name: str, weeks: list[dict[str, float]]) -> float:
    values, kinds = [week[name] for week in weeks], len(ALLOCATIONS)
    return max(values) if name.endswith("(MiB)") else statistics.mean(min(values[kind::kinds]) for kind in range(kinds))


class Growth:
    def __init__(self, host: Host) -> None:
        self.host = host
        self.weeks: list[dict[str, float]] = []
        self.warm_up_weeks: int | None = None
        self.busy_s: dict[str, float] = collections.defaultdict(float)

    def _read_clocks(self) -> dict[str, float]:
        """The backup's work follows its own timer and not the drops, so it is left out."""
        services = {f"CPU time of {name}": used_s(pid) for name, pid in self.host.pids().items() if name != BACKUP}
        return {TIME: time.monotonic(), YARDSTICK: time.process_time(), **services}

    @contextlib.contextmanager
    def busy(self) -> Iterator[None]:
        """Counts as the drop's time, until its events are delivered."""
        begun = self._read_clocks()
        yield
        self.host.wait_delivered()
        for name, seconds in self._read_clocks().items():
            self.busy_s[name] += seconds - begun[name]

    def end_week(self) -> None:
        pids = self.host.pids()
        week = {f"{name} (s)": self.busy_s[name] for name in (TIME, YARDSTICK)}
        week.update({f"{name} (relative)": seconds / self.busy_s[YARDSTICK]
                     for name, seconds in self.busy_s.items() if name != YARDSTICK})
        for service in SERVICES:
            workers = children(pids[service]) if service != BACKUP else []
            week[f"Memory of {service} (MiB)"] = sum(map(resident_mib, [pids[service], *workers]))
        week["Disk of the node (MiB)"] = disk_mib(self.host.dir / "data")
        self.weeks.append(week)
        gc.freeze()  # The clients' growing books must not slow down the load generator.
        self.busy_s.clear()
        print("   ", " ".join(f"{value:.2f}" for value in week.values()), flush=True)
        if self.warm_up_weeks is None and self._has_wrapped():
            self.warm_up_weeks = len(self.weeks)

    def _has_wrapped(self) -> bool:
        first_log_file = self.host.dir / "data/log/0000000000000001.wal"
        return self.host.ctl_json("persist", "status")["events_next"] > EVENTS_MAX and not first_log_file.exists()

    def report(self) -> bool:
        """Prints the comparison. Returns False if something has grown by more than a tenth."""
        count, start = COMPARED_WEEKS, self.warm_up_weeks
        if start is None or start + 2 * count > len(self.weeks):
            print("No comparison: too few drops came after the event ring and the log had wrapped.")
            return True
        print(f"| | Drops {start + 1} to {start + count} | Drops {len(self.weeks) - count + 1} to {len(self.weeks)} | Change |")
        print("|---|---|---|---|")
        grown = []
        for name in self.weeks[0]:
            first, last = combine(name, self.weeks[start:][:count]), combine(name, self.weeks[-count:])
            print(f"| {name} | {first:.2f} | {last:.2f} | {f'{last / first - 1:+.0%}' if first else ''} |")
            if last > GROWTH_MAX * first and not name.startswith("CPU") and not name.endswith("(s)"):
                grown.append(name)
        print(f"Grown by more than a tenth: {', '.join(grown) or 'nothing'}")
        return not grown
