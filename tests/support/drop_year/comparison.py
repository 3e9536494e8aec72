"""Compares the last drops of a year without restarts with early ones. tests/integration/year/README.md explains the method."""
import statistics
from collections.abc import Sequence
from typing import NamedTuple

from drop_year.drops import ALLOCATIONS

KINDS = len(ALLOCATIONS)
COMPARED_WEEKS = 3 * KINDS
GROWTH_MAX = 1.10
TIME = "Time of a drop"
SERVICES_CPU = "CPU time of all services"


class Week(NamedTuple):
    times_s: dict[str, float]
    sizes_mib: dict[str, float]


class Row(NamedTuple):
    name: str
    early: float
    late: float
    ratio: float | None  # None if an early figure is too small to measure.
    has_limit: bool

    def has_grown(self) -> bool:
        return self.has_limit and (self.ratio is None or self.ratio > GROWTH_MAX)


def twin_is_due(weeks_done: int, year_weeks: int, warm_up_weeks: int | None) -> bool:
    """The twin starts when the year begins with the first kind of drop again, and as late as its warm-up allows."""
    if weeks_done % KINDS != 0 or weeks_done == year_weeks:
        return False
    weeks_after_next_start = year_weeks - weeks_done - KINDS
    return weeks_after_next_start < (warm_up_weeks or weeks_done) + COMPARED_WEEKS


def typical(values: Sequence[float]) -> float:
    """The mean of each kind's median. One disturbed drop does not count, but growth in a single kind does."""
    return statistics.mean(statistics.median(values[kind::KINDS]) for kind in range(KINDS))


def compare_times(twins: Sequence[Week], lasts: Sequence[Week]) -> list[Row]:
    """Each drop is divided by the twin's drop that ran at the same moment."""
    rows = []
    for name in lasts[0].times_s:
        early, late = [week.times_s[name] for week in twins], [week.times_s[name] for week in lasts]
        ratio = typical([old / young for young, old in zip(early, late, strict=True)]) if all(early) else None
        rows.append(Row(f"{name} (s)", typical(early), typical(late), ratio, has_limit=name in (TIME, SERVICES_CPU)))
    return rows


def compare_sizes(firsts: Sequence[Week], lasts: Sequence[Week]) -> list[Row]:
    rows = []
    for name in lasts[0].sizes_mib:
        early, late = max(week.sizes_mib[name] for week in firsts), max(week.sizes_mib[name] for week in lasts)
        rows.append(Row(f"{name} (MiB)", early, late, late / early, has_limit=True))
    return rows


def print_table(early_title: str, late_title: str, rows: Sequence[Row]) -> None:
    print(f"\n| | {early_title} | {late_title} | Change |\n|---|---|---|---|")
    for row in rows:
        change = "" if row.ratio is None else f"{row.ratio - 1:+.0%}"
        print(f"| {row.name} | {row.early:.2f} | {row.late:.2f} | {change} |")
