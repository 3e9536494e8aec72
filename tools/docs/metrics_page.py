"""Prints metrics.md from the C sources and the alert rules: metrics_page.py ROOT

It reads the sources, because a running program exports some metrics only in some states. A definition is a name, a type and a
help text as consecutive string literals, or a call of gauge() or counter(). The help text of a metric with labels ends with
"Labels: first, second (a remark)." tests/integration/ctl/ctl_demo.py compares the page with what the programs export.
"""
import pathlib
import re
import sys
from collections.abc import Iterator

from markup import print_page, table

INTRODUCTION = """# Metrics and alert rules

Each program exports its Prometheus metrics at `GET /metrics`. [Monitoring](../operations/monitoring.md) explains how to \
scrape them.

Some metrics appear only when they apply: `holdfast_tls_*` with a certificate, most of `holdfast_persist_*` and \
`holdfast_archive_*` with PostgreSQL, and the details of the backup once there is one. A node exports only a few metrics while \
it loads its data. The label `server` appears only with several PostgreSQL servers."""

FOLDERS = {
    "holdfastd": ["base", "net", "raft", "engine", "storage", "server"],
    "holdfast-gateway": ["base", "net", "gateway"],
    "holdfast-relay": ["base", "net", "relay"],
}
NAME = r'"(?P<name>(?:holdfast|process)_[a-z0-9_]+)"'
TYPE = r"(?P<type>counter|gauge|histogram|summary)"
HELP = r'"(?P<help>[^"]+)"'
DEFINITIONS = [rf'{NAME},\s*"{TYPE}",\s*{HELP}', rf"{TYPE}\(\s*\w+,\s*{NAME},\s*{HELP}"]
RULES = "packaging/examples/prometheus/holdfast.rules.yml"


def metric_rows(source: str) -> list[list[str]]:
    source = re.sub(r'"\s*\n\s*"', "", source)  # joins the parts of a long literal
    rows: dict[str, list[str]] = {}
    for pattern in DEFINITIONS:
        for metric in re.finditer(pattern, source):
            about, _, labels = metric["help"].partition(" Labels: ")
            labels = re.sub(r"(\w+)( \(.*?\))?", r"`\1`\2", labels.removesuffix("."))
            row = [f"`{metric['name']}`", metric["type"], labels, about]
            if rows.setdefault(metric["name"], row) != row:
                sys.exit(f"{metric['name']} has two different definitions")
    for name in re.findall(NAME, source):
        if name not in rows and re.sub("_(sum|count)$", "", name) not in rows:
            sys.exit(f"{name} has no type and help text beside its name")
    return [rows[name] for name in sorted(rows)]


def alert_rows(rules: str) -> Iterator[list[str]]:
    for rule in rules.split("- alert: ")[1:]:
        keys = dict(re.findall(r"^ +(\w+): (.+)", rule, re.MULTILINE))
        severity, = re.findall(r"severity: (\w+)", keys["labels"])
        summary = re.sub(r"{{ with .*{{ end }}", "", keys["summary"].strip('"'))
        summary = re.sub(r"{{ \$(?:labels\.)?(\w+).*?}}", lambda variable: variable[1].upper(), summary)
        yield [f"`{rule.split()[0]}`", severity, summary, f"`{keys['expr']}`", keys.get("for", "")]


def blocks(root: pathlib.Path) -> Iterator[str]:
    yield INTRODUCTION
    for program, folders in FOLDERS.items():
        sources = [path.read_text(encoding="utf-8") for folder in folders for path in (root / folder).rglob("*.c")]
        yield f"## {program}"
        yield table(["Metric", "Type", "Labels", "Description"], metric_rows("".join(sources)))
    yield "## Alert rules"
    yield "These are the rules of `holdfast.rules.yml`. [Alerts](../operations/monitoring.md#alerts) says what to do about each."
    yield table(["Alert", "Severity", "Summary", "Condition", "For"], alert_rows((root / RULES).read_text(encoding="utf-8")))


if __name__ == "__main__":
    print_page("tools/docs/metrics_page.py", blocks(pathlib.Path(sys.argv[1])))
