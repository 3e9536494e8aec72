"""Turns the results of whole_path.py into tables."""
import json
import math
import re
import statistics
from collections.abc import Callable, Iterator, Sequence
from operator import itemgetter
from typing import Any

Run = dict[str, Any]
Results = dict[str, Any]
Contenders = dict[str, list[Run]]
OTHER = " (other build)"
RIVAL = "nginx + Lua + Redis + PostgreSQL"
# What leads the page and the chart: {title: (part, {contender: its name there})}
COMPARED = {"A buyer": ("buyer", {"holdfast": "holdfast", "HTTP/1.1": "holdfast over HTTP/1.1",
                                  "nginx": "nginx, sending the same bytes"}),
            "An order over HTTP/2": ("multiplexed", {"holdfast": "holdfast", "without PostgreSQL": "holdfast without PostgreSQL",
                                                     "rival": RIVAL}),
            "An order over HTTP/1.1": ("order", {"holdfast": "holdfast", "without PostgreSQL": "holdfast without PostgreSQL",
                                                 "rival": RIVAL}),
            "A refusal over HTTP/1.1": ("refusal", {"holdfast": "holdfast", "rival": RIVAL})}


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


def ratios(ours: Sequence[Run], theirs: Sequence[Run], unit: str = "×", of: Callable[[Run], float] = cpu,
           of_theirs: Callable[[Run], float] | None = None, with_range: bool = True) -> str:
    """The median of the ratios of the rounds, and their range."""
    found = sorted(of(a) / max((of_theirs or of)(b), 1e-9) for a, b in zip(ours, theirs))
    return f"{statistics.median(found):.2f} {unit}" + f" ({found[0]:.2f}–{found[-1]:.2f})" * (with_range and len(found) > 1)


def ratio_with_interval(ours: Sequence[Run], theirs: Sequence[Run], of: Callable[[Run], float]) -> str:
    """The median of the ratios of the rounds, and its 95% confidence interval by the sign test.

    Unlike the range, it narrows with more rounds. Nine rounds are the fewest that leave out the lowest and the highest."""
    found = sorted(of(a) / of(b) for a, b in zip(ours, theirs))
    rounds = len(found)
    beyond = [k for k in range(rounds) if 2 * sum(math.comb(rounds, i) for i in range(k + 1)) <= 0.05 * 2**rounds]
    if not beyond:
        raise SystemExit(f"{rounds} rounds are too few for a confidence interval, which needs six")
    return f"{statistics.median(found):.2f} × ({found[beyond[-1]]:.2f}–{found[-1 - beyond[-1]]:.2f})"


def in_parts(runs: Sequence[Run]) -> str:
    parts = processes(runs)
    digits = 0 if sum(parts.values()) >= 200 else 1
    shown = [f"{name} {us:,.{digits}f}" for name, us in parts.items() if round(us, digits)]
    return f"{sum(parts.values()):,.{digits}f} µs" + (" = " + " + ".join(shown) if len(shown) > 1 else "")


def total(runs: Sequence[Run]) -> str:
    return in_parts(runs).partition(" = ")[0]


def every_contender(results: Results) -> str:
    rows = []
    for part, contenders in results["parts"].items():
        for name, runs in contenders.items():
            figures = [form.format(median(runs, key)) for key, form in (
                ("rate", "{:,.0f}/s"), ("p50_ms", "p50 {:.1f} ms"), ("p99_ms", "p99 {:.1f} ms"), ("kb", "{:.1f} kB"),
                ("handshakes_per_s", "{:,.0f} handshakes/s"), ("generator_us", "generator {:.1f} µs")) if key in runs[0]]
            others = {"T": "T", "N": "N", "× nginx": "nginx", "× the rival": "rival", "× the other build": name + OTHER}
            compared = [ratios(runs, contenders[other], unit) for unit, other in others.items()
                        if other in contenders and other != name and "us" in runs[0] and name not in ("T", "N", "nginx")]
            rows.append([part, name, ", ".join(figures), in_parts(runs) if "us" in runs[0] else "", "; ".join(compared)])
    return table(("Part", "Contender", "Medians", "CPU time", "CPU time, relative"), rows)


# ---- The tables of the manual ----

def rate(runs: Sequence[Run]) -> str:
    """To three digits."""
    return f"{float(format(median(runs, 'rate'), '.3g')):,.0f}"


def p99(runs: Sequence[Run]) -> str:
    return f"{median(runs, 'p99_ms'):.1f} ms"


def compared(results: Results) -> str:
    rows = []
    for title, (part, names) in COMPARED.items():
        contenders = results["parts"][part]
        rows += [[title if name == "holdfast" else "", shown, rate(contenders[name]), p99(contenders[name]),
                  in_parts(contenders[name])] for name, shown in names.items()]
    return table(("Workload", "System", "Per second", "p99", "CPU time"), rows)


def relative(results: Results) -> str:
    rows = []
    for title, (part, names) in COMPARED.items():
        other = list(names)[-1]
        pair = results["parts"][part]["holdfast"], results["parts"][part][other]
        rows.append([title, names[other],
                     *(ratio_with_interval(*pair, of) for of in (itemgetter("rate"), itemgetter("p99_ms"), cpu))])
    return table(("Workload", "holdfast relative to", "Rate (95% confidence interval)", "p99 (likewise)", "CPU time (likewise)"),
                 rows)


def used_by(name: str) -> Callable[[Run], float]:
    return lambda run: float(run["us"][name])


def order_rows(c: Contenders) -> Iterator[tuple[str, str]]:
    yield "T: nginx's CPU time for a constant response over HTTPS", in_parts(c["T"])
    yield "N: the same over plain HTTP", in_parts(c["N"])
    yield "An order over HTTPS, without PostgreSQL", ratios(c["without PostgreSQL"], c["T"], "T")
    yield "PostgreSQL's CPU time for an order", ratios(c["holdfast"], c["N"], "N", used_by("PostgreSQL"), cpu)


def multiplexed_rows(c: Contenders) -> Iterator[tuple[str, str]]:
    yield "An order over HTTP/2, without PostgreSQL", ratios(c["without PostgreSQL"], c["T"], "T")
    yield "A refusal over HTTP/2", f"{ratios(c['refusal'], c['T'], 'T')}; {rate(c['refusal'])} per second"


def buyer_rows(c: Contenders) -> Iterator[tuple[str, str]]:
    yield ("The gateway's CPU time for a buyer over HTTP/2, relative to HTTP/1.1",
           ratios(c["holdfast"], c["HTTP/1.1"], of=used_by("gateway")))


def refusal_rows(c: Contenders) -> Iterator[tuple[str, str]]:
    yield "A refusal over HTTPS", ratios(c["holdfast"], c["T"], "T")


def plain_rows(c: Contenders) -> Iterator[tuple[str, str]]:
    for name, title in (("order", "An order over plain HTTP, without PostgreSQL"), ("refusal", "A refusal over plain HTTP")):
        yield title, f"{ratios(c[name], c['N'], 'N')}; {rate(c[name])} per second"


def pipelined_rows(c: Contenders) -> Iterator[tuple[str, str]]:
    yield ("The gateway's share of an order, with 16 requests pipelined over plain HTTP",
           ratios(c["holdfast"], c["N"], "N", used_by("gateway"), cpu))


def batch_rows(c: Contenders) -> Iterator[tuple[str, str]]:
    yield ("An order in a batch of 1,000 over plain HTTP, without PostgreSQL",
           f"{ratios(c['holdfast'], c['N'], 'N')}; {rate(c['holdfast'])} per second")


def handshakes_rows(c: Contenders) -> Iterator[tuple[str, str]]:
    if "rival alone" in c:
        ours, theirs = c["holdfast alone"], c["rival alone"]
        yield ("CPU time of a steady order, with PostgreSQL",
               f"{total(ours)}, against {total(theirs)} in {RIVAL}, or {ratios(ours, theirs)}")
        yield "Its median latency", f"{median(ours, 'p50_ms'):.1f} ms, against {median(theirs, 'p50_ms'):.1f} ms"
    for name, shown in (("holdfast", "p99 of steady orders beside new TLS connections"), ("rival", f"The same in {RIVAL}")):
        if f"{name} alone" in c:
            alone, beside = c[f"{name} alone"], c[f"{name} beside"]
            yield shown, (f"{p99(alone)} alone; {p99(beside)} beside {median(beside, 'handshakes_per_s'):,.0f} handshakes per "
                          f"second, or {ratios(beside, alone, of=itemgetter('p99_ms'))}")


def idle_rows(c: Contenders) -> Iterator[tuple[str, str]]:
    yield ("Memory of an idle HTTPS connection, without the kernel's",
           f"{median(c['holdfast'], 'kb'):.1f} kB; in nginx {median(c['nginx'], 'kb'):.1f} kB")
    yield "The same with HTTP/2", f"{median(c['HTTP/2'], 'kb'):.1f} kB"


def workers_rows(c: Contenders) -> Iterator[tuple[str, str]]:
    def busiest_worker(run: Run) -> float:
        return float(max(us for name, us in run["us"].items() if name.startswith("worker")))

    for what in ("order", "refusal") if c else ():
        yield (f"{what.title()}s that two workers can serve, relative to one (calculated)",
               ratios(c[f"{what}, 1"], c[f"{what}, 2"], "×", used_by("gateway"), busiest_worker))


ROWS = {"order": order_rows, "refusal": refusal_rows, "multiplexed": multiplexed_rows, "buyer": buyer_rows, "plain": plain_rows,
        "pipelined": pipelined_rows, "batch": batch_rows, "handshakes": handshakes_rows, "idle": idle_rows,
        "workers": workers_rows}


def details(results: Results) -> str:
    """Of the parts that were run."""
    parts = results["parts"]
    return table(("Measurement", "Result", "Part"),
                 [[*row, f"`{part}`"] for part, rows in ROWS.items() if part in parts for row in rows(parts[part])])


def conditions(results: Results) -> str:
    c = results["conditions"]
    return (f"The figures are medians of the rounds, with their range in parentheses. A total of CPU time is the sum of the "
            f"processes' medians. This run had {c['rounds']} rounds on {c['cores']} cores. "
            f"A turn lasts {c['seconds']} s, or {2 * c['seconds']} s for orders with PostgreSQL. Orders and refusals come over "
            f"{c['connections']} connections, or as many streams of HTTP/2 with 16 on each connection. "
            f"Steady orders come at {c['steady_orders']:,} per second in an open loop, and new "
            f"connections are offered at {c['new_connections']:,} per second. The load average before the run was "
            f"{c['load_before']}.")


def headline(results: Results) -> str:
    ours, theirs = (results["parts"]["multiplexed"][system] for system in ("holdfast", "rival"))
    rows = {"Orders per second": rate, "p99 latency at that rate": p99, "CPU time per order": total}
    return table(("", "holdfast", RIVAL), [[title, shown(ours), shown(theirs)] for title, shown in rows.items()])
