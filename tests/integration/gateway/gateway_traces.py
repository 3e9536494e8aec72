"""Traces of requests: which ones, what they say, and that they can be switched on and off while the gateway runs.

    gateway_traces.py GATEWAY NODE [NAME …]        only the tests with these names
"""
import json
import os
import pathlib
import time

import harness  # noqa: F401
from clusters.gateway import run_gateway_tests
from gateway_harness import Wire
from processes import wait

TRACE, PARENT = "0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"
ASKED = {"traceparent": f"00-{TRACE}-{PARENT}-01"}


def order(stage, key, who="backend", **headers):
    body = {"sale_id": "open", "lines": [{"sku": "A", "quantity": 1}]}
    if who == "backend":
        body["user_id"] = key
    return stage.expect(201, "POST", "/v1/orders", body, who=who, key=key, headers=headers)


def read(path, count):
    """The traces in the file, as {name: (process, start, end, span)}, when there are so many."""
    wait(f"{count} traces", lambda: path.exists() and len(path.read_text().splitlines()) >= count)
    traces = []
    for line in path.read_text().splitlines():
        spans = {}
        for process in json.loads(line)["resourceSpans"]:
            names = [a["value"]["stringValue"] for a in process["resource"]["attributes"]]
            for span in process["scopeSpans"][0]["spans"]:
                spans[span["name"]] = (names, int(span["startTimeUnixNano"]), int(span["endTimeUnixNano"]), span)
        traces.append(spans)
    return traces


def attributes(span):
    return {a["key"]: a["value"] for a in span["attributes"]}


def test_order(stage):
    """A back end asks; the spans join its own trace, lie within each other, and add up."""
    path = pathlib.Path(stage.path("traces.json"))
    stage.restart("--trace-file", str(path), "--trace-one-in", "0")
    began = time.time_ns()
    order(stage, "traced-1", traceparent=ASKED["traceparent"], **{"X-Request-Id": "mine"})
    order(stage, "traced-2", traceparent=ASKED["traceparent"][:-1] + "0")  # its caller does not record
    order(stage, "traced-3", who="user:buyer", **ASKED)                   # buyers cannot ask
    order(stage, "traced-4")
    stage.expect(200, "GET", "/v1/skus/A", who="viewer", headers=ASKED)
    (spans, reading) = read(path, 2)
    whole = spans["POST /v1/orders"]
    assert {span["traceId"] for _, _, _, span in spans.values()} == {TRACE}
    assert whole[3]["parentSpanId"] == PARENT
    assert attributes(whole[3]) == {
        "http.request.method": {"stringValue": "POST"}, "url.scheme": {"stringValue": "http"},
        "http.route": {"stringValue": "/v1/orders"}, "http.response.status_code": {"intValue": "201"},
        "holdfast.request_id": {"stringValue": "mine"}}, whole
    assert began <= whole[1] < whole[2] <= time.time_ns()
    ids = {span["spanId"]: name for name, (_, _, _, span) in spans.items()}
    assert len(ids) == len(spans)
    parents = {name: ids.get(span["parentSpanId"]) for name, (_, _, _, span) in spans.items()}
    assert parents == {"POST /v1/orders": None, "read": "POST /v1/orders", "gather": "POST /v1/orders",
                       "cluster": "POST /v1/orders", "answer": "POST /v1/orders", "lead": "cluster", "queue": "lead",
                       "replicate": "lead", "apply": "lead", "sync": "replicate"}, parents  # one node: nobody follows
    for name, parent in parents.items():
        assert parent is None or spans[parent][1] <= spans[name][1] <= spans[name][2] <= spans[parent][2], (name, spans)
    for stages in (["read", "gather", "cluster", "answer"], ["queue", "replicate", "apply"]):
        outer = spans[parents[stages[0]]]
        ends = [outer[1]] + [spans[name][2] for name in stages]
        assert ends[1:] == [spans[name][2] for name in stages] and ends[-1] == outer[2]
        assert [spans[name][1] for name in stages] == ends[:-1], "a gap between two stages"
    assert spans["queue"][0] == ["holdfastd", "1"] and whole[0] == ["holdfast-gateway"]
    assert list(reading) == ["GET /v1/skus/{sku}"]


def test_share(stage):
    """One in ten, whoever sends them; the trace has the name that the answer has."""
    path = pathlib.Path(stage.path("share.json"))
    stage.restart("--trace-file", str(path), "--trace-one-in", "10")
    wire = Wire(stage.ports["public"])
    ids = set()
    for _ in range(20):
        wire.send(stage.request_bytes("GET", "/livez") * 50)
        ids |= {wire.read().headers["x-request-id"] for _ in range(50)}
    wire.close()
    stage.gateway.stop()
    traces = [spans["GET /livez"] for spans in read(path, 1) if "GET /livez" in spans]  # not the question whether it is ready
    assert 50 <= len(traces) <= 160, len(traces)
    assert {span["traceId"] for _, _, _, span in traces} <= ids
    # Samplers compare the last 56 bits with a threshold. The bounds are nine standard deviations wide.
    assert len(ids) == 1000 and 350 < sum(int(i[-14:], 16) < 1 << 55 for i in ids) < 650


def test_failures(stage):
    """Only 5xx is an error. A span's name has neither an unknown path nor an unusual method."""
    path = pathlib.Path(stage.path("failures.json"))
    stage.restart("--trace-file", str(path), "--trace-one-in", "1")
    stage.expect(404, "GET", "/no/such/path")
    stage.call("PURGE", "/no/such/path")
    stage.expect(503, "GET", "/v1/skus/A?min_index=99999999", who="viewer", headers={"Prefer": "wait=1"})
    stage.gateway.stop()
    spans = {name: span for trace in read(path, 3) for name, (_, _, _, span) in trace.items()}
    assert set(spans) == {"GET /readyz", "GET", "HTTP", "GET /v1/skus/{sku}"}, set(spans)
    assert "status" not in spans["GET"] and not {"http.route", "error.type"} & set(attributes(spans["GET"]))
    assert attributes(spans["HTTP"])["http.request.method"] == {"stringValue": "_OTHER"}
    late = spans["GET /v1/skus/{sku}"]
    assert late["status"] == {"code": 2} and attributes(late)["error.type"] == {"stringValue": "503"}, late


def test_modes(stage):
    """The group can read new files despite the service's umask. An existing file keeps its mode."""
    traces, log = pathlib.Path(stage.path("modes.json")), pathlib.Path(stage.path("modes.log"))
    for mode in (0o640, 0o600):
        umask = os.umask(0o077)
        try:
            stage.restart("--trace-file", str(traces), "--access-log", str(log))
        finally:
            os.umask(umask)
        for path in (traces, log):
            assert path.stat().st_mode & 0o777 == mode, (path, oct(path.stat().st_mode))
            path.chmod(0o600)


def test_switched(stage):
    """On, off, and on in a new file, without a restart."""
    config, path = pathlib.Path(stage.path("traces.ini")), pathlib.Path(stage.path("switched.json"))
    config.write_text("")
    stage.restart("--config", str(config))

    def configure(text, says=" reloaded "):
        config.write_text(text)
        stage.gateway.reload(says)

    def livez():
        stage.expect(200, "GET", "/livez")

    livez()
    configure(f"trace-file = {path}\ntrace-one-in = 1\n")
    livez()
    read(path, 1)
    path.rename(path.with_suffix(".1"))  # as logrotate does
    configure(config.read_text())
    livez()
    read(path, 1)
    configure("trace-file = /nowhere/traces\n", "cannot open the trace file /nowhere/traces: there is no directory /nowhere")
    livez()
    read(path, 2)
    configure("")
    livez()
    stage.gateway.stop()
    assert len(path.read_text().splitlines()) == 2


def prepare(stage):
    stage.put_sku("A", 1000)
    stage.put_sale("open", ["A"])


if __name__ == "__main__":
    run_gateway_tests(globals(), prepare)
