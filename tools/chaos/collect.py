"""What a cluster and its PostgreSQL hold at the end of a run, written down for the checkers: final.json.

    {"orders": {id: {…as GET /v1/orders…}}, "skus": {id: {…}}, "leases": [{…}], "rights": {"SALE/USER": granted},
     "nodes": {"1": {"digest": "…"}}, "audit": {"exit": 0, "rows": [{check, subject, ok, detail}]},
     "postgres": null | {"cluster": …, "orders": […], "order_lines": […], "eligibilities": […], "payments": […],
                         "outbox": […], "watermark": […]},
     "deliveries": null | [{id, type, subject, sequence, time, body, answer}, …], "errors": […]}

The engine is read through the gateway with strong reads, PostgreSQL through psql: neither with the code of
`holdfastctl audit`, whose verdict stands beside. Nobody may change anything while this reads (Workload.settle): what
changes all the same shows as a difference. Only events may still come, for the cluster makes some by itself, as when a
product has been available again for 10 s: the tables and the deliveries are read until they fit each other. Deliveries
are what the receiver of events wrote down, in the order in which they came (receiver.py).
"""
from __future__ import annotations

import contextlib
import functools
import json
import pathlib
import subprocess
import time
from collections.abc import Callable
from typing import Any

from programs import has_postgres, postgres as postgres_folder, write_whole

TABLES = ("orders", "order_lines", "eligibilities", "payments", "outbox", "watermark", "cluster")
AUDIT_S = 150
DELIVERED_S = 120  # from when PostgreSQL has every event: a relay leaves a receiver that was away alone for 60 s at most


def _patiently(read, patience_s):
    """What it returns. It is asked again for a while: who just came back may need a moment."""
    end = time.monotonic() + patience_s
    while True:
        try:
            return read()
        except (AssertionError, OSError, EOFError, ValueError):
            if time.monotonic() > end:
                raise
        time.sleep(0.1)


def _list(cluster, path):
    return _patiently(lambda: cluster.stage.items(path), 20)


def wait_for_deadlines(cluster, sales, patience_s):
    """Until no order of these sales waits for payment. Quietly gives up: the checkers judge what is there."""
    end = time.monotonic() + patience_s
    with contextlib.suppress(AssertionError, OSError, EOFError, ValueError):
        while time.monotonic() < end and any(o["status"] == "pending_payment" for s in sales
                                             for o in _list(cluster, f"/v1/orders?sale_id={s}")):
            time.sleep(0.3)


def psql(url, statement, timeout=120):
    program = f"{postgres_folder()}/psql" if has_postgres() else "psql"  # Debian's PATH has a wrapper in Perl
    done = subprocess.run([program, "-XAtq", "-v", "ON_ERROR_STOP=1", "-d", url, "-c", statement], text=True,
                          capture_output=True, timeout=timeout, stdin=subprocess.DEVNULL, start_new_session=True)
    if done.returncode != 0:
        raise OSError(f"psql: {done.stderr.strip()}")
    return done.stdout


def read_postgres(url):
    """All tables, of one moment: one statement is one snapshot."""
    union = " UNION ALL ".join(f"SELECT '{t}' AS name, to_jsonb(x) AS line FROM holdfast.{t} AS x" for t in TABLES)
    out = {t: [] for t in TABLES}
    for text in psql(url, f"SELECT jsonb_build_array(name, line) FROM ({union}) AS u").splitlines():
        name, row = json.loads(text)
        out[name].append(row)
    out["cluster"] = out["cluster"][0] if out["cluster"] else None
    return out


def deliveries(receiver, url):
    """All that came until every event was taken, or DELIVERED_S later: then the checker says what is missing."""
    missing = set(psql(url, "SELECT id FROM holdfast.outbox").split())
    end, rows, rest = time.monotonic() + DELIVERED_S, [], ""
    with open(receiver.events, encoding="utf-8") as f:
        while True:
            rest += f.readline()
            if rest.endswith("\n"):
                rows.append(json.loads(rest))
                rest = ""
                if rows[-1]["answer"] == 200:
                    missing.discard(rows[-1]["id"])
            elif not missing or time.monotonic() > end:
                return rows
            else:
                time.sleep(0.1)


def fit(final: dict[str, Any]) -> bool:
    """Whether the tables have all events up to their last, and the receiver took each. Shards are written side by side: for
    a moment an event is there, and one before it is not. What could not be read fits: reading it again is no use."""
    tables, rows = final["postgres"], final["deliveries"]
    if tables is None:
        return True
    taken = None if rows is None else {d["id"] for d in rows if d["answer"] == 200}
    return len({w["sequence"] for w in tables["watermark"]}) <= 1 and \
        (taken is None or taken.issuperset(e["id"] for e in tables["outbox"]))


def read_events(final: dict[str, Any], part: Callable[[str, Callable[[], Any]], None], url: str,
                receiver: Any) -> None:
    """The tables after what came of their events: so all that came is in them. An event that was made in between is
    waited for like the others."""
    end = time.monotonic() + DELIVERED_S
    while True:
        final["deliveries"] = final["postgres"] = None
        if receiver is not None:
            part("deliveries", lambda: deliveries(receiver, url))
        part("postgres", lambda: read_postgres(url))
        if fit(final) or time.monotonic() > end:
            return
        time.sleep(0.1)


def _audit(cluster, url):
    words = ["--postgres-url", url] if url else ["--no-postgres"]
    done = cluster.ctl("audit", "-o", "json", "--wait", "60s", *words, status=None, timeout=AUDIT_S)
    try:
        rows = json.loads(done.stdout)
    except ValueError:
        rows = []
    return {"exit": done.returncode, "rows": rows, "stderr": done.stderr[-2000:]}


def _nodes(cluster):
    def hashes():
        done = cluster.ctl("endpoint", "hash", "-o", "json", "--timeout", "15s", status=None)
        assert done.stdout, f"endpoint hash: {done.returncode} {done.stderr.strip()}"
        return {str(row["id"]): row for row in json.loads(done.stdout)}
    return _patiently(hashes, 30)


def _read_part(final: dict[str, Any], name: str, read: Callable[[], Any]) -> None:
    try:
        final[name] = read()
    except Exception as e:  # whatever it is: the checker that misses it says so
        final["errors"].append(f"{name}: {e!r}"[:1000])


def write_split(cluster: Any, directory: pathlib.Path, postgres_url: str | None) -> None:
    """Writes final.json after a rollback has split the history: the orders of both sides, and "status": {"exit", "text"}.
    It does not wait for PostgreSQL, which will never agree with the cluster."""
    def status() -> dict[str, Any]:
        done = cluster.ctl("status", "--timeout", "15s", status=None)
        return {"exit": done.returncode, "text": (done.stdout + done.stderr).strip()}
    final: dict[str, Any] = {"errors": [], "postgres": None}
    _read_part(final, "status", status)
    if postgres_url:
        _read_part(final, "postgres", lambda: read_postgres(postgres_url))
        cluster.postgres.kill()  # Otherwise the cluster's list would include the orders that only PostgreSQL has.
    _read_part(final, "orders", lambda: {o["order_id"]: o for o in _list(cluster, "/v1/orders")})
    write_whole(directory / "final.json", json.dumps(final, separators=(",", ":")))


def write(cluster, directory, postgres_url=None, receiver=None):
    """Reads everything, writes directory/final.json and returns it. What cannot be read is in "errors", and the
    checker that needs it fails."""
    final = {"errors": [], "postgres": None, "deliveries": None}
    part = functools.partial(_read_part, final)
    part("audit", lambda: _audit(cluster, postgres_url))  # waits until the persister has taken everything
    part("nodes", lambda: _nodes(cluster))
    part("skus", lambda: {s["id"]: s for s in _list(cluster, "/v1/skus")})
    part("sales", lambda: {s["id"]: s for s in _list(cluster, "/v1/sales")})
    part("orders", lambda: {o["order_id"]: o for o in _list(cluster, "/v1/orders")})
    part("rights", lambda: {f"{sale}/{e['user_id']}": e["granted"] for sale in final["sales"]
                            for e in _list(cluster, f"/v1/sales/{sale}/eligibilities")})
    part("leases", lambda: _list(cluster, "/v1/leases"))
    if postgres_url:
        read_events(final, part, postgres_url, receiver)
    write_whole(pathlib.Path(directory) / "final.json", json.dumps(final, separators=(",", ":")))
    return final
