"""While only a minority of the nodes is cut off from PostgreSQL, orders keep reaching it: another node takes over.

The conductor notes PostgreSQL's newest event every second during the fault pg-cut. A cut that overlaps another fault is not
evaluated, because there may be no node that can take over.
"""
import itertools
from typing import Any

from check.liveness import too_long
from check.verdict import Case, Result

TAKEOVER_S = 30.0


def cuts(past: Any) -> list[Any]:
    return [band for band in past.faults if band.kind == "pg-cut"]


def check(case: Case, result: Result) -> None:
    past, limit = case.history, case.checks("takeover_s", TAKEOVER_S) * 1e9
    for cut in cuts(past):
        end = cut.end or past.end
        name = f"the cut of {cut.target} at {cut.start / 1e9:.1f} s"
        samples = [note for note in past.notes if "persisted" in note and cut.start <= note["t"] <= end]
        if any(other is not cut and other.start < end and cut.start < (other.end or past.end) for other in past.faults):
            result.note(f"{name} was not evaluated: it overlaps another fault")
        elif 2 * sum(victim.startswith("n") for victim in cut.target.split("+")) >= case.run["nodes"]:
            result.note(f"{name} was not evaluated: it affects more than a minority")
        elif end - cut.start <= limit:
            result.note(f"{name} was not evaluated: a takeover may take {limit / 1e9:g} s")
        elif not samples:
            result.skip(f"PostgreSQL could not be read during {name}")
        else:
            result.looked_at += len(samples)
            waited, since = longest_wait(past, samples)
            text = f"orders did not reach PostgreSQL for {waited / 1e9:.1f} s during {name}"
            if waited > limit:
                too_long(past, since, waited, waited - limit, result, text + ", although other nodes could write")
            else:
                result.note(text)


def longest_wait(past: Any, samples: list[dict[str, Any]]) -> tuple[int, int]:
    """Returns the longest time for which PostgreSQL got no event although there was a new order, and when it began."""
    orders = [call for call in past.calls if call.op == "place" and call.status == "ok" and not call.said("replayed")]
    waits = []
    for _, unchanged in itertools.groupby(samples, key=lambda note: note["persisted"]):
        times = [note["t"] for note in unchanged]
        since = min((call.t_ret for call in orders if call.t >= times[0]), default=times[-1])
        waits.append((max(0, times[-1] - since), since))
    return max(waits)
