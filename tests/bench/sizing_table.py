"""The table of sizing.md, which explains the formulas: the requests of waiting.py at the CPU times of whole_path.py."""
import collections
import math

from path_tables import Results, processes, table

CROWDS = (("10,000", 10**4, False), ("1 million", 10**6, False), ("1 million, CDN", 10**6, True),
          ("14 million, CDN", 14 * 10**6, True))
NEW_VISITORS = 1 / 20
PRICED_AS = {"poll": "refusal", "refusal": "refusal", "status": "order", "order": "order"}


def mix(waiting: Results, has_cdn: bool) -> dict[str, float]:
    """The requests of each kind that reach a gateway in the first second of the sale, for one person."""
    buyers = waiting["builds"]["this"]["buyers"]
    counts: collections.Counter[str] = collections.Counter()
    for group in buyers["groups"].values():
        counts.update(group["passed" if has_cdn else "sent"].get("first second", {}))
    return {kind: counts[kind] / buyers["people"] for kind in PRICED_AS}


def rounded(number: float) -> str:
    """To two digits."""
    return f"{float(format(number, '.2g')):,.0f}"


def sizing(results: Results) -> str:
    us = {part: processes(results["parts"][part]["holdfast"]) for part in ("order", "refusal", "buyer")}
    rows = []
    for shown, people, has_cdn in CROWDS:
        requests = {kind: share * people for kind, share in mix(results["waiting"], has_cdn).items()}
        gateway_us = sum(count * us[PRICED_AS[kind]]["gateway"] for kind, count in requests.items())
        gateway_us += people * NEW_VISITORS * us["order" if has_cdn else "buyer"]["gateway"]
        decided = min(requests["order"] + requests["refusal"], 1e6 / us["order"]["leader"])
        leader_s = round(decided * us["order"]["leader"] / 1e6, 3)
        rows.append([shown, *map(rounded, requests.values()), f"{math.ceil(2 * gateway_us / 1e6):,}",
                     f"{leader_s:.2g} s" + " (saturated)" * (leader_s >= 1), f"{decided * us['order']['PostgreSQL'] / 1e6:.2g} s",
                     f"{math.ceil(2 * leader_s) + 1} cores, {math.ceil(4 + 0.15 * max(people / 1e6 - 4, 0))} GB"])
    return table(("People", "Polls", "Refusals", "Status requests", "Orders", "Gateway cores", "Leader's CPU time",
                  "PostgreSQL's CPU time", "Each of three nodes"), rows)
