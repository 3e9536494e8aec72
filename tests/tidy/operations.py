#!/usr/bin/env python3
"""What the pages for operators name must exist: tests, metrics, problem codes, commands, options.

Usage: operations.py ROOT     Prints each finding as path:line: what; exits 1 if there is one.

- docs/reference/failure-matrix.md: each row has a test in tests/failure_matrix.toml, and each `FILE:CASE` is defined in that
  file (a function, `Class.method`, or a name that the file quotes); problem codes are those of proto/problem/refusals.py.
- docs/operations/*.md and the matrix: every metric `holdfast_...` is written somewhere; every `holdfastctl A B` stands
  in docs/reference/cli.md.
- the matrix: each sentence in code style (with a space) is one that a program prints; … and numbers stand for what it
  fills in.
- the same pages: every alert `Holdfast...` is one of the rules for Prometheus; the table in monitoring.md has all of them.
- an operations page with the URL of a PostgreSQL or a NATS elsewhere says, or links to, how to have it encrypted.
- docs/reference/http-api.md and docs/reference/cli.md: the roles of API keys are those of proto/json/api_keys.c, in the list of roles
  and in `holdfastctl key add`.
"""
import pathlib
import re
import runpy
import sys
import tomllib

MATRIX = pathlib.Path("docs/reference/failure-matrix.md")
MATRIX_TESTS = pathlib.Path("tests/failure_matrix.toml")
LINK = re.compile(r"\[([^]]*)\]\([^)]*\)")
METRIC = re.compile(r"\bholdfast_[a-z0-9_]+\b")
CODE = re.compile(r"\b(?:4\d\d|5\d\d) `([A-Z_]+)`")
COMMAND = re.compile(r"holdfastctl ([a-z]+)(?: ([a-z][a-z-]+))?")
ALERTS, RULES = pathlib.Path("docs/operations/monitoring.md"), pathlib.Path("packaging/examples/prometheus/holdfast.rules.yml")
ALERT = re.compile(r"`(Holdfast(?!Error\b)[A-Z]\w+)`")  # HoldfastError is a class of the client library
SECONDS = {"": 1, "ms": 0.001, "s": 1, "m": 60, "min": 60, "h": 3600, "d": 86400}
SOURCES = ("base", "proto", "net", "server", "gateway", "relay", "storage", "raft", "engine", "tools")


def defined(text, case):
    for name in case.split("."):
        if not re.search(rf"(\bdef |\bclass |\b(?:void|int|bool) \**){name}\b|[\"']{name}[\"']|TEST\({name}\)", text):
            return False
    return True


def rows(lines):
    """Rows of tables, without their heads."""
    for number, line in enumerate(lines, 1):
        head = number < len(lines) and re.match(r"\|[ :|-]+\|$", lines[number])
        if line.startswith("|") and not head and not re.match(r"\|[ :|-]+\|$", line):
            yield number, line


def problems(root):
    return runpy.run_path(str(root / "proto/problem/refusals.py"))["PROBLEMS"]


def matrix_tests(root, lines):
    tests = tomllib.loads((root / MATRIX_TESTS).read_text())
    for number, line in rows(lines):
        fault = LINK.sub(r"\1", line.split("|")[1].strip())
        named = tests.pop(fault, [])
        if not named:
            yield f"{MATRIX}:{number}: {MATRIX_TESTS} names no test for this row"
        for test in named:
            file, _, case = test.partition(":")
            if not (root / file).is_file():
                yield f"{MATRIX_TESTS}: no file {file}"
            elif not case and not file.endswith(".scenario"):
                yield f"{MATRIX_TESTS}: name a case of {file}"
            elif case and not defined((root / file).read_text(), case):
                yield f"{MATRIX_TESTS}: {file} has no case {case}"
    yield from (f"{MATRIX_TESTS}: the matrix has no row {fault!r}" for fault in tests)


def matrix(root):
    if not (root / MATRIX).exists():
        return
    lines = (root / MATRIX).read_text().splitlines()
    codes = {p.code for p in problems(root)}
    yield from matrix_tests(root, lines)
    for number, line in enumerate(lines, 1):
        for code in CODE.findall(line):
            if code not in codes:
                yield f"{MATRIX}:{number}: no problem has the code {code}"


def sentences(root):
    """What operators are told to look for in a log must be what the log says."""
    if not (root / MATRIX).exists():
        return
    code = "\n".join(p.read_text() for top in SOURCES for p in sorted((root / top).rglob("*.[ch]")))
    code = re.sub(r'"\s*\n\s*"', "", code)
    for number, line in rows((root / MATRIX).read_text().splitlines()):
        for text in line.split("`")[1::2]:
            if " " not in text or COMMAND.match(text) or re.match(r"[a-z]+ [a-z-]+$", text):
                continue  # a command, with or without its program's name
            for piece in re.split(r"…|[0-9]+", text):
                if len(piece.strip()) > 3 and piece.strip() not in code:
                    yield f"{MATRIX}:{number}: nothing says {piece.strip()!r}"


def names(root):
    pages = [p for p in [root / MATRIX, *sorted((root / "docs/operations").glob("*.md")), root / "docs/guides/events.md",
                         root / "docs/reference/configuration.md"] if p.exists()]
    code = "\n".join(p.read_text() for top in SOURCES for p in sorted((root / top).rglob("*.[ch]")))
    cli = (root / "docs/reference/cli.md").read_text() if (root / "docs/reference/cli.md").exists() else ""
    for page in pages:
        for number, line in enumerate(page.read_text().splitlines(), 1):
            for metric in METRIC.findall(line):
                if metric not in code and re.sub("_(bucket|sum|count)$", "", metric) not in code:
                    yield f"{page.relative_to(root)}:{number}: no metric {metric}"
            for quoted in re.findall(r"`[^`]*`", line):
                for first, second in COMMAND.findall(quoted):
                    if f"holdfastctl {first} {second}".strip() not in cli and \
                            not re.search(rf"holdfastctl {first}(?! [a-z])", cli):
                        yield f"{page.relative_to(root)}:{number}: no command holdfastctl {first} {second}"


def plain_urls(root):
    for page in sorted([*root.glob("docs/operations/*.md"), *root.glob("docs/guides/*.md"), *root.glob("docs/reference/configuration.md")]):
        text = page.read_text()
        for scheme, cure in (("postgresql", "sslmode=verify-full|postgresql.md#encrypted-connections"), ("nats", "tls://")):
            if re.search(rf"{scheme}://(?!127\.|localhost|USER)[\w@.]", text) and not re.search(cure, text):
                yield f"{page.relative_to(root)}: a {scheme}:// URL, and not how to have it encrypted ({cure})"


def numbers(text):
    """Times in seconds: 5 min, 5m and 300 are the same."""
    found = re.findall(r"(?<![\w.])(\d[\d,]*(?:\.\d+)?) ?(ms|min|[smhd])?\b", text)
    return {round(float(number.replace(",", "")) * SECONDS[unit], 6) for number, unit in found}


def alerts(root):
    if not (root / RULES).exists():
        return
    rules = set(re.findall(r"(?m)^ *- alert: (\w+)", (root / RULES).read_text()))
    config = root / RULES.with_name("prometheus.yml")
    interval = re.search(r"scrape_interval: (\S+)", config.read_text() if config.exists() else "")
    longest = max(numbers(interval[1])) if interval else 60  # Prometheus's own
    for rule, name in re.findall(r"(?s)- alert: ((\w+).*?)(?=- alert:|\Z)", (root / RULES).read_text()):
        holds = re.search(r"(?m)^ *for: (\S+)", rule)
        if holds and max(numbers(holds[1])) < 2 * longest:
            yield f"{RULES}: {name} fires when one scrape fails: its `for` must be two of the scrape_interval in prometheus.yml"
    told = {name for _, line in rows((root / ALERTS).read_text().splitlines()) for name in ALERT.findall(line)}
    for page in [root / MATRIX, *sorted([*root.glob("docs/operations/*.md"), *root.glob("docs/guides/*.md")])]:
        for name in ALERT.findall(page.read_text()) if page.exists() else []:
            if name not in rules:
                yield f"{page.relative_to(root)}: {RULES} has no alert {name}"
    for name in rules - told:
        yield f"{ALERTS}: the table lacks the alert {name}"


def roles(root):
    source = root / "proto/json/api_keys.c"
    if not source.exists():
        return
    real = set(re.findall(r'\{"([a-z]+)", +ROLE_', source.read_text()))
    api, cli = pathlib.Path("docs/reference/http-api.md"), pathlib.Path("docs/reference/cli.md")
    table = (root / api).read_text().partition("| role of an API key |")[2].partition("\n\n")[0]
    listed = {name for row in table.splitlines()[1:] for name in re.findall(r"`([a-z]+)`", row.split("|")[1])}
    if listed != real:
        yield f"{api}: the roles of API keys are {sorted(real)}, not {sorted(listed)}"
    choices = re.search(r"the caller's role: ([a-z\\|]+)", (root / cli).read_text())
    if set(choices[1].replace("\\", "").strip("|").split("|")) != real:
        yield f"{cli}: key add does not take the roles {sorted(real)}"


def main():
    root = pathlib.Path(sys.argv[1]).resolve()
    findings = [*matrix(root), *sentences(root), *names(root), *alerts(root),
                *plain_urls(root), *roles(root)]
    print("\n".join(findings) or "no finding")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
