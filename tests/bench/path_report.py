"""Turns the results of whole_path.py into tables."""
import json
import re
import statistics
from collections.abc import Callable, Sequence
from typing import Any

Run = dict[str, Any]
Results = dict[str, Any]
OTHER = " (other build)"


def as_json(results: Results) -> str:
    """With one line for each turn."""
    return re.sub(r"\n {5,}|\n {4}(?=\})", "", json.dumps(results, indent=1)) + "\n"


def table(columns: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    return "\n".join(["| " + " | ".join(columns) + " |", "|---" * len(columns) + "|",
                      *("| " + " | ".join(row) + " |" for row in rows)])


def cpu(run: Run) -> float:
    return float(sum(run["us"].values()))


def median(runs: Sequence[Run], key: str) -> float:
    return float(statistics.median(run[key] for run in runs))


def processes(runs: Sequence[Run]) -> dict[str, float]:
    """The median CPU time of each."""
    return {name: median([run["us"] for run in runs], name) for name in runs[0]["us"]}


def ratios(ours: Sequence[Run], theirs: Sequence[Run], of: Callable[[Run], float] = cpu,
           of_theirs: Callable[[Run], float] | None = None) -> str:
    """The median of the ratios of the rounds, and their range."""
    found = sorted(of(a) / max((of_theirs or of)(b), 1e-9) for a, b in zip(ours, theirs))
    return f"{statistics.median(found):.2f}{{}}" + (f" ({found[0]:.2f}–{found[-1]:.2f})" if len(found) > 1 else "")


def in_parts(runs: Sequence[Run]) -> str:
    parts = processes(runs)
    digits = 0 if sum(parts.values()) >= 200 else 1
    shown = [f"{name} {us:,.{digits}f}" for name, us in parts.items() if round(us, digits)]
    return f"{sum(parts.values()):,.{digits}f} µs" + (" = " + " + ".join(shown) if len(shown) > 1 else "")


def every_contender(results: Results) -> str:
    rows = []
    for part, contenders in results["parts"].items():
        for name, runs in contenders.items():
            figures = [form.format(median(runs, key)) for key, form in (
                ("rate", "{:,.0f}/s"), ("p50_ms", "p50 {:.1f} ms"), ("p99_ms", "p99 {:.1f} ms"), ("kb", "{:.1f} kB"),
                ("handshakes_per_s", "{:,.0f} handshakes/s"), ("generator_us", "generator {:.1f} µs")) if key in runs[0]]
            others = {" T": "T", " N": "N", " × nginx": "nginx", " × the rival": "rival", " × the other build": name + OTHER}
            compared = [ratios(runs, contenders[other]).format(unit) for unit, other in others.items()
                        if other in contenders and other != name and "us" in runs[0] and name not in ("T", "N", "nginx")]
            rows.append([part, name, ", ".join(figures), in_parts(runs) if "us" in runs[0] else "", "; ".join(compared)])
    return table(("Part", "Contender", "Medians", "CPU time", "CPU time, relative"), rows)
