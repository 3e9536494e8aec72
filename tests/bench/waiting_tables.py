"""Turns the results of waiting.py into tables."""
from collections.abc import Callable
from typing import Any

from path_tables import Results, table

Build = dict[str, Any]  # the results of each crowd
GROUPS = {"Refused buyer": ("buyers", "buyer"), "The same, embedded": ("others", "embedded"),
          "Far back in a waiting line": ("others", "line"), "Among its first 300, unserved": ("others", "front"),
          "Not drawn": ("others", "draw"), "Visitor": ("others", "visitor")}
COUNTERS = ("people", "requests", "refreshes", "node_reads", "gateway_s", "nodes_s", "late_s")
LATE_MAX_S = 1


def cpu_s(run: dict[str, Any]) -> float:
    return float(run["gateway_s"] + run["nodes_s"])


def per_buyer(build: Build, of: Callable[[dict[str, Any]], float]) -> float:
    """Without what a cluster needs for idling and for the cache's refreshes."""
    return float((of(build["buyers"]) - of(build["nobody"])) / build["buyers"]["people"])


def with_other(results: Results, of: Callable[[Build], float], form: str) -> str:
    ours, *other = (format(of(build), form) for build in results["builds"].values())
    return f"{ours} ({other[0]})" if other else ours


def totals(results: Results) -> str:
    return table(("build", "crowd", *COUNTERS), [[name, crowd, *(f"{run[counter]:g}" for counter in COUNTERS)]
                                                for name, build in results["builds"].items() for crowd, run in build.items()])


def per_person(results: Results) -> str:
    conditions = results["conditions"]

    def passed(crowd: str, name: str, phase: str, minutes: float = 1) -> str:
        def average(build: Build) -> float:
            group = build[crowd]["groups"][name]
            return float(sum(group["passed"].get(phase, {}).values()) / group["people"] / minutes)
        return with_other(results, average, ".1f" if phase == "before" else ".2f")

    rows = [[title, passed(crowd, name, "before"), passed(crowd, name, "steady", conditions["steady"] / 60)]
            for title, (crowd, name) in GROUPS.items() if name in results["builds"]["this"][crowd]["groups"]]
    requests = with_other(results, lambda build: per_buyer(build, lambda run: run["requests"]), ".1f")
    gateway_ms = with_other(results, lambda build: per_buyer(build, lambda run: run["gateway_s"]) * 1000, ".2f")
    nodes_ms = with_other(results, lambda build: per_buyer(build, lambda run: run["nodes_s"]) * 1000, ".2f")
    fixed_s = with_other(results, lambda build: cpu_s(build["nobody"]), ".1f")
    return (table(("Requests that reach the gateway", "Before the opening", "Per minute later"), rows) +
            f"\n\nA buyer's whole stay takes {requests} requests, {gateway_ms} ms of the gateway's CPU time "
            f"and {nodes_ms} ms of the nodes'. "
            f"Idling and the cache's refreshes add {fixed_s} CPU-seconds per run, whatever the crowd's size. "
            f"This run had {results['builds']['this']['buyers']['people']:,} buyers, "
            f"at a load average of {conditions['load_average']}.")


def find_flaw(results: Results) -> str | None:
    """Why a run cannot be published."""
    builds = results["builds"].values()
    if "other" in results["builds"]:
        return "it is from a run with --than"
    if any(run["late_s"] > LATE_MAX_S for build in builds for run in build.values()):
        return "the load generator fell behind; use fewer buyers"
    if any(per_buyer(build, lambda run: run["nodes_s"]) <= 0 for build in builds):
        return "the nodes' CPU time is lost in noise; use more buyers"
    return None


def waiting(published: Results) -> str:
    return per_person(published["waiting"])
