#!/usr/bin/env python3
"""Proves that operations.py finds what it is for, on small trees with one fault each."""
import pathlib
import subprocess
import sys
import tempfile

CHECK = pathlib.Path(__file__).with_name("operations.py")
GOOD = "| fault | clients |\n|---|---|\n| [killed](a.md) | 503 `NO_LEADER` |\n"
TESTS = 'killed = ["tests/a.py:test_kill", "tests/a.py:Nodes.test_x", "tests/a.c:test_c", "tests/a.scenario"]\n'
FILES = {"tests/failure_matrix.toml": TESTS, "tests/a.scenario": "",
         "docs/reference/cli.md": "    holdfastctl member list\n    holdfastctl status\n",
         "proto/problem/refusals.py": "from types import SimpleNamespace as P\nPROBLEMS = [P(code='NO_LEADER')]\n",
         "server/health/status.c": '"holdfast_has_leader"\n',
         "tests/a.py": "def test_kill():\nclass Nodes:\n    def test_x(self):\n", "tests/a.c": "static void test_c(void **s)\n"}
RULE = """groups:
  - rules:
      - alert: HoldfastSlow
        expr: rate(holdfast_x{code=~"5.."}[10m]) > 0.02
        for: 5m
        annotations: {summary: "7 of them"}
"""
TABLE = "| Alert | What to do |\n|---|---|\n| `HoldfastSlow` | Wait. |\n"


def matrix(tests, page=GOOD):
    return {"docs/reference/failure-matrix.md": page, "tests/failure_matrix.toml": tests}


def alert(table, rule=RULE):
    return {"docs/operations/monitoring.md": table, "packaging/examples/prometheus/holdfast.rules.yml": rule}


def roles(listed="`admin` `viewer`", key="admin\\|viewer"):
    return {"proto/json/api_keys.c": 'roles[] = {{"admin", ROLE_ADMIN}, {"viewer",  ROLE_VIEWER}};\n',
            "docs/reference/http-api.md": f"| role of an API key | for |\n|---|---|\n| {listed} | all |\n",
            "docs/reference/cli.md": FILES["docs/reference/cli.md"] + f"| `ROLE` | the caller's role: {key} |\n"}


CASES = [
    ("good", {"docs/reference/failure-matrix.md": GOOD, "docs/operations/a.md": "`holdfastctl member list` `holdfast_has_leader`\n"}, None),
    ("row", matrix(TESTS, GOOD + "| frozen | nothing |\n"), "names no test"),
    ("empty list of tests", matrix("killed = []"), "names no test"),
    ("tests without a row", matrix(TESTS + 'frozen = ["tests/a.c:test_c"]'), "has no row 'frozen'"),
    ("file", matrix('killed = ["tests/b.py:test_kill"]'), "no file tests/b.py"),
    ("scenario", matrix('killed = ["tests/b.scenario"]'), "no file tests/b.scenario"),
    ("file without a case", matrix('killed = ["tests/a.py"]'), "name a case of tests/a.py"),
    ("case", matrix('killed = ["tests/a.py:test_lost"]'), "has no case test_lost"),
    ("called, not defined", {**matrix('killed = ["tests/a.py:test_y"]'), "tests/a.py": "test_y()\n"}, "has no case test_y"),
    ("code", {"docs/reference/failure-matrix.md": GOOD.replace("NO_LEADER", "NO_IDEA")}, "no problem has the code NO_IDEA"),
    ("sentence", {"docs/reference/failure-matrix.md": GOOD.replace("503", "`raft: node 3 sings` 503"),
                  "server/health/status.c": 'log("raft: "\n    "node %llu is lost");\n"holdfast_has_leader"\n'}, "nothing says 'sings'"),
    ("metric", {"docs/operations/a.md": "`holdfast_mood`\n"}, "no metric holdfast_mood"),
    ("command", {"docs/operations/a.md": "`holdfastctl member eat`\n"}, "no command holdfastctl member eat"),
    ("encrypted", {"docs/operations/a.md": "`postgresql://a@db1/b` [so](postgresql.md#encrypted-connections)\n"}, None),
    ("not encrypted", {"docs/operations/a.md": "`postgresql://a@db1/b`\n"}, "a postgresql:// URL"),
    ("broker not encrypted", {"docs/operations/a.md": "`nats://nats1:4222`\n"}, "a nats:// URL"),
    ("alerts", alert(TABLE), None),
    ("alert that no rule has", alert(TABLE.replace("`Holdfast", "`HoldfastFast`, `Holdfast")), "has no alert HoldfastFast"),
    ("alert that is not told", alert(TABLE, RULE + RULE.replace("Slow", "Lost")), "lacks the alert HoldfastLost"),
    ("a scrape that fails", alert(TABLE, RULE.replace("5m\n", "5s\n")), "fires when one scrape fails"),
    ("roles", roles(), None),
    ("role that is not listed", roles(listed="`admin`"), "are ['admin', 'viewer'], not ['admin']"),
    ("role that cannot be given", roles(key="admin"), "key add does not take the roles"),
]


def main():
    bad = 0
    for name, files, expected in CASES:
        with tempfile.TemporaryDirectory() as folder:
            root = pathlib.Path(folder)
            for path, text in {**FILES, **files}.items():
                (root / path).parent.mkdir(parents=True, exist_ok=True)
                (root / path).write_text(text)
            done = subprocess.run([sys.executable, CHECK, folder], capture_output=True, text=True)
        ok = done.returncode == 0 if expected is None else done.returncode == 1 and expected in done.stdout
        print(f"{'ok' if ok else 'FAILED'} {name}" + ("" if ok else f": exit {done.returncode}\n{done.stdout}{done.stderr}"))
        bad += not ok
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main())
