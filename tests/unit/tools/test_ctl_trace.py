#!/usr/bin/env python3
"""holdfastctl trace: the figures of files made by hand, and files that are not as a gateway writes them.

Usage: test_ctl_trace.py HOLDFASTCTL
"""
import json
import os
import subprocess
import sys
import tempfile
import unittest

CTL = os.path.abspath(sys.argv[1])
ORDER = "POST /v1/orders"
START_NS = 1797955042450000000  # 2026-12-22T15:57:22.450Z

# Name, number, that of the span around it, process (0: the gateway), start and end in µs: 600 µs on the whole.
SPANS = [(ORDER, 0, None, 0, 0, 600), ("read", 1, 0, 0, 0, 10), ("gather", 2, 0, 0, 10, 30), ("cluster", 3, 0, 0, 30, 530),
         ("answer", 4, 0, 0, 530, 600), ("lead", 5, 3, 2, 80, 480), ("queue", 6, 5, 2, 80, 130),
         ("replicate", 7, 5, 2, 130, 430), ("sync", 8, 7, 2, 130, 330), ("apply", 9, 5, 2, 430, 480),
         ("follow", 10, 7, 3, 160, 410), ("follow", 11, 7, 1, 150, 250)]
STAGES = [["request", 600, 100], ["read", 10, 2], ["gather", 20, 3], ["network", 100, 17], ["queue", 50, 8],
          ["replicate", 300, 50], ["sync", 200, 33], ["follow", 250, 42], ["apply", 50, 8], ["answer", 70, 12]]


def span(number, row, factor=1, trace=None, request_id=None, status="201"):
    name, place, parent, _, start, end = row
    made = {"traceId": f"{trace or number:032x}", "spanId": f"{number * 256 + place + 1:016x}", "name": name,
            "parentSpanId": "" if parent is None else f"{number * 256 + parent + 1:016x}", "kind": 2 if parent is None else 1,
            "startTimeUnixNano": str(START_NS + number * 10**9 + start * factor * 1000),
            "endTimeUnixNano": str(START_NS + number * 10**9 + end * factor * 1000)}
    if parent is None:
        made["attributes"] = [{"key": "http.response.status_code", "value": {"stringValue": status}},
                              {"key": "holdfast.request_id", "value": {"stringValue": request_id or f"id-{number}"}}]
    return made


def process(spans, node=0, service=None):
    attributes = [{"key": "service.name", "value": {"stringValue": service or ("holdfastd" if node else "holdfast-gateway")}}]
    if node:
        attributes.append({"key": "service.instance.id", "value": {"stringValue": str(node)}})
    return {"resource": {"attributes": attributes}, "scopeSpans": [{"spans": spans}]}


def request(number, factor=1, name=ORDER, rows=None, **more):
    """The processes of a request, each of whose stages takes `factor` times as long as in SPANS."""
    rows = [(name, *SPANS[0][1:]), *SPANS[1:]] if rows is None else rows
    return [process([span(number, row, factor, **more) for row in rows if row[3] == node], node)
            for node in sorted({row[3] for row in rows})]


def line(*requests):
    return json.dumps({"resourceSpans": [p for r in requests for p in r]}, separators=(",", ":")) + "\n"


class Trace(unittest.TestCase):
    def run_on(self, content, *arguments, output="plain"):
        content = content.encode() if isinstance(content, str) else content
        with tempfile.NamedTemporaryFile() as file:
            file.write(content)
            file.flush()
            return subprocess.run([CTL, "trace", file.name, "-o", output, *arguments], capture_output=True, text=True, timeout=60)

    def rows(self, content, *arguments, says=""):
        done = self.run_on(content, *arguments)
        self.assertEqual((done.returncode, done.stderr), (0, says))
        return [row.split("\t") for row in done.stdout.splitlines()]

    def assert_one_request(self, content, says="", count=1):
        """All figures are those of SPANS."""
        self.assertEqual(self.rows(content, says=says),
                         [[stage, str(count), str(us), str(us), str(us), str(share)] for stage, us, share in STAGES])


class Figures(Trace):
    def test_status_of_either_type(self):
        """Earlier releases wrote the status code as a string."""
        old = line(request(1, status="503"))
        new = old.replace('{"stringValue":"503"}}', '{"intValue":"503"}}').replace('"kind":2,', '"kind":2,"status":{"code":2},')
        self.assertIn("intValue", new)
        for content in (old, new):
            self.assertEqual(self.rows(content + line(request(2, factor=3)), "--status", "503"), self.rows(old))

    def test_stages(self):
        self.assert_one_request(line(request(1)))
        self.assert_one_request(line(request(1)) + line(request(2)) + line(request(3)), count=3)

    def test_median_p99_mean(self):
        rows = self.rows("".join(line(request(i, 10 if i == 7 else 1)) for i in range(1, 10)))
        self.assertEqual([rows[0][i] for i in (0, 1, 3, 4, 5)], ["request", "9", "6000", "1200", "100"])
        self.assertTrue(600 <= int(rows[0][2]) <= 600 * 33 / 32, rows[0])
        self.assertEqual([rows[5][i] for i in (0, 3, 4, 5)], ["replicate", "3000", "600", "50"])

    def test_without_command(self):
        alone = request(1, name="GET /v1/sales", rows=[("GET /v1/sales", *SPANS[0][1:])])
        self.assertEqual(self.rows(line(alone)), [["request", "1", "600", "600", "600", "100"]])
        refused = request(2, rows=SPANS[:1])
        rows = self.rows(line(request(1)) + line(refused))
        self.assertEqual(rows[0], ["request", "2", "600", "600", "600", "100"])
        self.assertEqual(rows[5], ["replicate", "1", "300", "300", "300", "25"])
        self.assertEqual(rows[-1], ["other", "1", "600", "600", "600", "50"])

    def test_leader_told_nothing(self):
        rows = self.rows(line(request(1, rows=SPANS[:5])))
        self.assertEqual([row[0] for row in rows], ["request", "read", "gather", "answer", "other"])
        self.assertEqual(rows[-1], ["other", "1", "500", "500", "500", "83"])

    def test_formats(self):
        records = json.loads(self.run_on(line(request(1)), output="json").stdout)
        self.assertEqual(records[6], {"request": ORDER, "stage": "sync", "part_of": "replicate", "requests": 1, "median_us": 200,
                                      "p99_us": 200, "mean_us": 200, "share_percent": 33})
        self.assertIn("\n  sync  ", self.run_on(line(request(1)), output="table").stdout)

    def test_request(self):
        content = line(request(1, 2, "GET /v1/orders")) + line(request(2)) + line(request(3))
        self.assert_one_request(content, count=2, says=f"holdfastctl: showing {ORDER} (2 requests); "
                                                       "use --request for the others: GET /v1/orders (1)\n")
        chosen = self.run_on(content, "--request", "GET /v1/orders")
        self.assertEqual(chosen.stdout.splitlines()[0], "request\t1\t1200\t1200\t1200\t100")
        self.assertEqual(chosen.stderr, "")
        unknown = self.run_on(content, "--request", "GET /v1/skus")
        self.assertEqual((unknown.returncode, unknown.stdout), (1, ""))
        self.assertIn(f"only {ORDER} (2), GET /v1/orders (1)\ntry: the same command with --request '{ORDER}'", unknown.stderr)


class Requests(Trace):
    def test_slowest(self):
        content = "".join(line(request(i, factor)) for i, factor in enumerate((3, 1, 5, 4, 2), 1))
        self.assertEqual(self.rows(content, "--slowest", "2"),
                         [["2026-12-22T15:57:25.450Z", f"{3:032x}", "id-3", "3000", "replicate", "1500", "201"],
                          ["2026-12-22T15:57:26.450Z", f"{4:032x}", "id-4", "2400", "replicate", "1200", "201"]])
        self.assertEqual(len(self.rows(content, "--slowest", "1000")), 5)

    def test_id(self):
        content = line(request(1)) + line(request(0xab, 2))
        drawn = [["POST /v1/orders", "gateway", "0", "600"], ["read", "gateway", "0", "10"], ["gather", "gateway", "10", "20"],
                 ["cluster", "gateway", "30", "500"], ["lead", "node 2", "80", "400"], ["queue", "node 2", "80", "50"],
                 ["replicate", "node 2", "130", "300"], ["sync", "node 2", "130", "200"], ["follow", "node 1", "150", "100"],
                 ["follow", "node 3", "160", "250"], ["apply", "node 2", "430", "50"], ["answer", "gateway", "530", "70"]]
        self.assertEqual(self.rows(content, "--id", "id-1"), drawn)
        self.assertEqual(self.rows(content, "--id", f"{0xab:032X}"),
                         [[*row[:2], str(2 * int(row[2])), str(2 * int(row[3]))] for row in drawn])
        table = self.run_on(content, "--id", "id-1", output="table").stdout
        self.assertIn("    lead         node 2         80          400         #################################\n", table)
        table.encode("latin-1")  # µ, and no letters that draw
        missing = self.run_on(content, "--id", "id-2").stderr
        self.assertIn("has the id id-2", missing)
        self.assertIn("within a second", missing)
        self.assertRegex(table, r"STATUS +201\n")
        self.assertEqual(self.run_on(content, "--id", "id-1", "--slowest", "3").returncode, 2)

    def test_status(self):
        """Refusals are faster than orders: without --status they hide how long an order takes."""
        content = line(request(1)) + "".join(line(request(i, 2, status="409")) for i in (2, 3)) + line(
            request(4, name="GET /v1/sales", status="200"))
        self.assertEqual(self.rows(content, "--request", ORDER, "--status", "201")[0],
                         ["request", "1", "600", "600", "600", "100"])
        self.assertEqual(self.rows(content, "--status", "409")[0], ["request", "2", "1200", "1200", "1200", "100"])
        self.assertEqual([row[2::4] for row in self.rows(content, "--status", "409", "--slowest", "9")],
                         [["id-2", "409"], ["id-3", "409"]])
        self.assertEqual(json.loads(self.run_on(content, "--id", "id-2", output="json").stdout)[0]["status"], 409)
        hint = "\ntry: the same command without --status"
        for words, says in (((), f"no request in the file has the status 503, only 200 (1), 201 (1), 409 (2){hint}\n"),
                            (("--id", "id-1"), f"no request in the file has the status 503, only 201 (1){hint}\n"),
                            (("--request", "GET /x"), f"no GET /x in the file has the status 503{hint} and --request\n")):
            done = self.run_on(content, "--status", "503", *words)
            self.assertEqual((done.returncode, done.stdout), (1, ""))
            self.assertIn(says, done.stderr)

    def test_several_of_a_trace(self):
        """A shop's back end sends its own trace id, with each request of one purchase."""
        content = line(request(1, name="GET /v1/sales", trace=9)) + line(request(2, trace=9))
        self.assertEqual([row[0] for row in self.rows(content, "--id", f"{9:032x}") if row[2] == "0" and row[3] == "600"],
                         ["GET /v1/sales", ORDER])
        self.assertEqual(len(self.rows(content, "--id", f"{9:032x}", "--request", ORDER)), len(SPANS))


class Files(Trace):
    def test_what_is_normal(self):
        good = line(request(1))
        self.assert_one_request(b"\xef\xbb\xbf" + good.encode())
        self.assert_one_request("\r\n\n  \n" + good.replace("\n", "\r\n"))
        self.assert_one_request(good.rstrip("\n"))
        for size in (1, 100, len(good) - 2):  # the gateway is still writing
            self.assert_one_request(good + line(request(2))[:size])
        done = subprocess.run([CTL, "trace", "-", "-o", "plain"], input=good, capture_output=True, text=True, timeout=60)
        self.assertEqual((done.returncode, len(done.stdout.splitlines())), (0, len(STAGES)))

    def test_damaged_lines(self):
        good = line(request(1))
        for bad in ("no JSON", "{}", "[]", "7", '{"resourceMetrics":[]}', good[:900], good[:900] + good.strip(),
                    good.strip() + "}", "\0" * 50, "x" * 3000000):
            self.assert_one_request(f"\n{bad}\n{good}", says="holdfastctl: line 2 is not a trace\n")
        many = self.run_on("x\n" * 8 + good)
        self.assertIn("line 5 is not a trace\nholdfastctl: 3 more lines are not traces\n", many.stderr)

    def test_no_trace_at_all(self):
        foreign = line([process([span(1, SPANS[0])], service="shop")])
        for content in ("", "\n"):
            done = self.run_on(content)
            self.assertEqual((done.returncode, done.stdout), (1, ""))
            self.assertRegex(done.stderr, r"^holdfastctl: \S+ contains no traces yet\n$")
        for content in ("x\ny\n", foreign, line(request(1))[:500]):
            done = self.run_on(content)
            self.assertEqual((done.returncode, done.stdout), (1, ""))
            self.assertIn("contains no request traces\ntry: a file that a gateway writes with --trace-file", done.stderr)
        for path, why in (("/nowhere/traces.json", "No such file"), ("/", "Is a directory")):
            done = subprocess.run([CTL, "trace", path], capture_output=True, text=True, timeout=60)
            self.assertEqual((done.returncode, done.stdout), (1, ""))
            self.assertIn(f"{path}: {why}", done.stderr)

    def test_control_characters(self):
        for name in ("GET \x1b[2J", "GET \u009b2J", "GET \u202e"):
            evil = request(2, name=name, request_id="\x1b[2J")
            for arguments in ((), ("--slowest", "3"), ("--id", f"{2:032x}"), ("--request", ORDER)):
                done = self.run_on(line(request(1)) + line(evil) + line(evil), *arguments, output="table")
                self.assertFalse(set(done.stdout + done.stderr) & set("\x1b\u009b\u202e"), done)


class Collector(Trace):
    """What an OpenTelemetry Collector makes of the lines."""

    def test_other_programs(self):
        shop = process([span(1, ("POST /buy", 200, None, 0, 0, 9000)), span(1, ("read", 201, 0, 0, 0, 9000))], service="shop")
        self.assert_one_request(line([shop], request(1)), says="holdfastctl: skipped 2 spans of other programs\n")

    def test_several_in_a_line(self):
        self.assert_one_request(line(request(1), request(2), request(3, trace=1)), count=3)

    def test_in_another_order(self):
        turned = [{name: p[name] for name in reversed(p)} for p in reversed(request(1))]
        self.assert_one_request(line(turned))
        self.assert_one_request("".join(line([p]) for p in turned))

    def test_written_twice(self):
        self.assert_one_request(line(request(1)) * 2)

    def test_escapes(self):
        self.assert_one_request(line(request(1)) + line(request(2)).replace("/", "\\/"), count=2)

    def test_request_is_missing(self):
        self.assert_one_request(line(request(1)) + line(request(2)[1:]),
                                says="holdfastctl: skipped 7 spans whose request is not in the file\n")

    def test_spread_over_a_long_file(self):
        """The spans of each request stand in two lines, with others between them; more than are kept in memory."""
        lines = []
        for i in range(1, 10001):
            whole = request(i)
            lines.append((i, line(whole[:1])))
            lines.append((i + 50.5, line(whole[1:])))
        self.assert_one_request("".join(text for _, text in sorted(lines)), count=10000)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)
