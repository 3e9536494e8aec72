"""Compares the last drops of a year without restarts with early ones. tests/integration/year/README.md explains the method."""
import statistics
from collections.abc import Sequence
from typing import NamedTuple

from drop_year.drops import ALLOCATIONS

YEAR_WEEKS = 52
KINDS = len(ALLOCATIONS)
COMPARED_WEEKS = 3 * KINDS
GROWTH_MAX = 1.10
TIME = "Time of a drop"
SERVICES_CPU = "CPU time of all services"
SEGMENTS = "Fewest segments in use"


class Week(NamedTuple):
    times_s: dict[str, float]
    sizes_mib: dict[str, float]
    segments_in_use: int


class Row(NamedTuple):
    name: str
    early: float
    late: float
    change: str
    has_grown: bool


def twin_is_due(weeks_done: int, year_weeks: int, warm_up_weeks: int | None) -> bool:
    """The twin starts when the year begins with the first kind of drop again, and as late as its warm-up allows."""
    if weeks_done % KINDS != 0:
        return False
    weeks_after_next_start = year_weeks - weeks_done - KINDS
    warm_up_weeks_min = warm_up_weeks or weeks_done  # The year's own warm-up may not be over.
    return weeks_after_next_start < warm_up_weeks_min + COMPARED_WEEKS


def typical(values: Sequence[float]) -> float:
    """The mean of each kind's median. One disturbed drop does not count, and growth in a single kind counts by a third."""
    return statistics.mean(statistics.median(values[kind::KINDS]) for kind in range(KINDS))


def compare_times(twin_weeks: Sequence[Week], late_weeks: Sequence[Week]) -> list[Row]:
    """Each drop is divided by the twin's drop that ran at the same moment."""
    rows = []
    for name in late_weeks[0].times_s:
        twin_s, year_s = [week.times_s[name] for week in twin_weeks], [week.times_s[name] for week in late_weeks]
        has_limit = name in (TIME, SERVICES_CPU)
        if has_limit or all(twin_s):  # An idle service uses too little to measure.
            ratio = typical([year / twin for twin, year in zip(twin_s, year_s, strict=True)])
            has_grown = has_limit and ratio > GROWTH_MAX
            rows.append(Row(f"{name} (s)", typical(twin_s), typical(year_s), f"{ratio - 1:+.0%}", has_grown))
    return rows


def compare_sizes(early_weeks: Sequence[Week], late_weeks: Sequence[Week]) -> list[Row]:
    rows = []
    for name in late_weeks[0].sizes_mib:
        early, late = max(week.sizes_mib[name] for week in early_weeks), max(week.sizes_mib[name] for week in late_weeks)
        rows.append(Row(f"{name} (MiB)", early, late, f"{late / early - 1:+.0%}", late > GROWTH_MAX * early))
    early, late = min(week.segments_in_use for week in early_weeks), min(week.segments_in_use for week in late_weeks)
    # The same entries can lie in one segment or across two.
    return [*rows, Row(SEGMENTS, early, late, f"{late - early:+}", late > early + 1)]


def drops_through(week: int) -> str:
    return f"{week - COMPARED_WEEKS + 1} to {week}"


def print_table(early_title: str, late_title: str, rows: Sequence[Row]) -> None:
    print(f"\n| | {early_title} | {late_title} | Change |\n|---|---|---|---|")
    for row in rows:
        print(f"| {row.name} | {round(row.early, 2)} | {round(row.late, 2)} | {row.change} |")


def compare(weeks: Sequence[Week], twin_weeks: Sequence[Week], warm_up_weeks: int | None) -> list[str] | None:
    """Prints the tables, and returns the names of the rows that exceed their limits. None: the run is too short."""
    if warm_up_weeks is None or warm_up_weeks + COMPARED_WEEKS > min(len(twin_weeks), len(weeks) - COMPARED_WEEKS):
        return None
    late_weeks, late_title = weeks[-COMPARED_WEEKS:], f"Drops {drops_through(len(weeks))}"
    times = compare_times(twin_weeks[-COMPARED_WEEKS:], late_weeks)
    sizes = compare_sizes(weeks[warm_up_weeks:][:COMPARED_WEEKS], late_weeks)
    print_table(f"The twin's drops {drops_through(len(twin_weeks))}", late_title, times)
    print_table(f"Drops {drops_through(warm_up_weeks + COMPARED_WEEKS)}", late_title, sizes)
    return [row.name for row in times + sizes if row.has_grown]


def report(weeks: Sequence[Week], twin_weeks: Sequence[Week], warm_up_weeks: int | None) -> bool:
    """Returns whether the run has passed. Only a run of less than a year can pass without a comparison."""
    grown = compare(weeks, twin_weeks, warm_up_weeks)
    if grown is None:
        print("No comparison: too few drops came after the event ring and the log had wrapped. Raise --weeks or --buyers.")
        return len(weeks) < YEAR_WEEKS
    print(f"\nGrown beyond the limit: {', '.join(grown) or 'nothing'}")
    return not grown
