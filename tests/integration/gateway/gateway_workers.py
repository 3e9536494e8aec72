"""A gateway with several workers is one gateway: its connections, signals, settings, metrics, logs and limits.

    gateway_workers.py GATEWAY NODE [NAME …]        only the tests with these names
"""
import collections
import concurrent.futures
import contextlib
import datetime
import fcntl
import json
import os
import pathlib
import re
import resource
import signal
import socket
import ssl
import subprocess
import threading

import harness  # noqa: F401
from clients.metrics import metric, metrics, parse_metrics
from clusters.gateway import run_gateway_tests
from clusters.signals import frozen
from gateway_harness import Wire
from gateway_tokens import ISSUER, Key, publish
from processes import PATIENCE_S, Process, children, is_stopped, start_time, wait_until


def start(stage, *options, workers=2):
    stage.restart("--workers", str(workers), *options)


def ask(stage, wire, path="/livez"):
    return stage.call("GET", path, wire=wire)


def worker_of(answer):
    """Each process begins its request IDs with its own random prefix."""
    return answer.headers["x-request-id"][:16]


def ask_each(stage, path, headers=None, listener="public"):
    """The answers of both workers."""
    answers = {}

    def ask_next():
        answer = stage.call("GET", path, headers=headers, listener=listener)
        answers[worker_of(answer)] = answer
        return len(answers) == 2
    assert wait_until(ask_next), "one worker gets all connections"
    return list(answers.values())


def connections(stage, wire):
    return parse_metrics(ask(stage, wire, "/metrics").body.decode())["holdfast_http_connections"]


def logged(stage, pattern):
    return [line for line in stage.gateway.lines if re.search(pattern, line)]


def replace_all(stage):
    for pid in children(stage.gateway.pid):
        os.kill(pid, signal.SIGKILL)
        assert wait_until(lambda pid=pid: logged(stage, f"a worker has ended .*pid={pid} signal=9"))
    assert wait_until(lambda: metric(stage, "holdfast_workers") == 2)


def launch(stage, *options, prefix=(), **addresses):
    """Another gateway."""
    process = Process("gateway", [*prefix, *stage.gateway_argv([f"127.0.0.1:{stage.node_port}"], **addresses), *options])
    stage.processes.append(process)
    return process


# ---- start ----

def test_number_of_workers(stage):
    assert children(stage.gateway.pid) == [] and metric(stage, "holdfast_workers") == 1
    start(stage, "--listen-monitoring", "127.0.0.1:0", workers=3)
    stage.gateway.wait_for("listening kind=monitoring")  # start waits only for the other two lines
    assert len(children(stage.gateway.pid)) == 3 and metric(stage, "holdfast_workers") == 3
    assert len(logged(stage, "listening kind=")) == 3 and len(logged(stage, "starting|loaded the TLS")) == 2
    pinned = launch(stage, "--workers", "auto", prefix=["taskset", "-c", str(min(os.sched_getaffinity(0)))])
    pinned.wait_for("listening kind=admin")
    assert children(pinned.pid) == [] and pinned.stop() == 0
    for wrong in "0", "65", "-1", "2x", "", "Auto", "18446744073709551618":
        refused = launch(stage, f"--workers={wrong}")
        refused.wait_for("must be a number from 1 to 64, or auto")
        assert refused.child.wait(PATIENCE_S) == 2


def test_a_failed_start_has_one_error(stage):
    taken = f"127.0.0.1:{stage.ports['public']}"
    for options, addresses, message in (([], {"listen": taken}, "address already in use"),
                                        (["--reuse-port"], {"listen": taken}, "address already in use"),
                                        (["--access-log", stage.path("none/access.log")], {}, "access log"),
                                        (["--limit", "nonsense"], {}, "limit"),
                                        (["--nodes", "nonsense"], {}, "not an address")):
        failed = launch(stage, "--workers", "3", *options, **addresses)
        assert failed.child.wait(PATIENCE_S) == 1
        failed.stop()
        errors = [line for line in failed.lines if " error " in line or "listening" in line]
        assert len(errors) == 1 and message in errors[0], failed.lines


def test_gateways_with_workers_share_a_port(stage):
    start(stage, "--reuse-port")
    other = launch(stage, "--workers", "2", "--reuse-port", listen=f"127.0.0.1:{stage.ports['public']}")
    other.wait_for("listening kind=admin")
    seen = set()
    assert wait_until(lambda: seen.add(worker_of(stage.expect(200, "GET", "/livez"))) or len(seen) == 4)
    assert other.stop() == 0


def test_connections_spread_evenly(stage):
    for workers, count in (2, 2), (2, 128), (4, 4), (4, 32):
        start(stage, workers=workers)
        with Wire(stage.ports["admin"]) as wire:
            assert wait_until(lambda wire=wire: connections(stage, wire) == 1)
            wires = [wire, *(Wire(stage.ports["admin"]) for _ in range(count - 1))]
            spread = collections.Counter(worker_of(ask(stage, each)) for each in wires)
        for each in wires:
            each.close()
        assert len(spread) == workers and max(spread.values()) - min(spread.values()) <= 2, spread


# ---- workers that end ----

def test_a_worker_is_killed_under_load(stage):
    start(stage)
    stage.put_sku("load", 1000000)
    stage.put_sale("load", ["load"])
    placed, done = [], threading.Event()

    def buy(buyer):
        number = 0
        while not done.is_set():
            try:
                answer = stage.place("load", f"u{buyer}-{number}", f"key-{buyer}-{number}", "load")
            except (OSError, EOFError) as error:
                assert not isinstance(error, ConnectionRefusedError)
                continue  # with the same key
            assert answer.status == 201, answer.body
            placed.append(answer.json["order_id"])
            number += 1

    def await_orders():
        goal = len(placed) + 30
        assert wait_until(lambda: len(placed) >= goal or any(buyer.done() for buyer in buyers))

    with concurrent.futures.ThreadPoolExecutor() as pool:
        buyers = [pool.submit(buy, buyer) for buyer in range(4)]
        try:
            for victim in children(stage.gateway.pid):
                await_orders()
                os.kill(victim, signal.SIGKILL)
            await_orders()
        finally:
            done.set()
    for buyer in buyers:
        buyer.result()
    stored = {order["order_id"] for order in stage.items("/v1/orders?sale_id=load")}
    assert len(set(placed)) == len(placed) and set(placed) <= stored and len(stored) <= len(placed) + len(buyers)
    assert wait_until(lambda: metric(stage, "holdfast_worker_replacements_total") == 2)
    assert metric(stage, 'holdfast_orders_total{result="OK"}') >= len(placed)


def test_connections_wait_for_a_replacement(stage):
    start(stage)
    workers = children(stage.gateway.pid)
    for pid in workers:
        os.kill(pid, signal.SIGSTOP)
    assert wait_until(lambda: all(map(is_stopped, workers)))
    wires = [Wire(stage.ports["admin"]) for _ in range(700)]  # more than the inboxes hold
    for pid in workers:
        os.kill(pid, signal.SIGKILL)
    for wire in wires:
        assert ask(stage, wire).status == 200
        wire.close()


def test_a_crash_loop_is_paced(stage):
    start(stage)
    victim = children(stage.gateway.pid)[0]
    for count in range(1, 5):
        os.kill(victim, signal.SIGKILL)
        assert wait_until(lambda count=count: len(logged(stage, "replaced a worker")) == count)
        victim = int(logged(stage, "replaced a worker")[-1].rpartition("pid=")[2])
    times = [datetime.datetime.fromisoformat(line.split()[0][:-1]) for line in logged(stage, "worker has ended|replaced a")]
    pauses = [(replaced - ended).total_seconds() for ended, replaced in zip(times[::2], times[1::2])]
    assert all(pause >= least for pause, least in zip(pauses[1:], (0.09, 0.19, 0.39))), pauses


def test_a_worker_that_hangs(stage):
    """Also the order history, which needs as long."""
    start(stage)
    stage.put_sku("history", 10)
    stage.put_sale("history", ["history"])
    for number in range(6):
        assert stage.place("history", f"u{number}", f"history-{number}", "history").status == 201
    victim = children(stage.gateway.pid)[0]
    os.kill(victim, signal.SIGSTOP)
    assert wait_until(lambda: is_stopped(victim))
    assert wait_until(lambda: metric(stage, "holdfast_workers") == 1)
    stage.expect(200, "GET", "/readyz")
    stage.gateway.wait_for(f"killing a worker that has not responded for 10 seconds .*pid={victim}")
    assert wait_until(lambda: metric(stage, "holdfast_workers") == 2)
    for answer in ask_each(stage, "/v1/cluster", stage.authorization("admin"), "admin"):
        history = answer.json["orders"]
        assert sum(history["placed"]) == 6 and max(history["p99_us"]) > 0 and history["leader_id"][-1] == 1, history


def test_workers_end_with_the_supervisor(stage):
    start(stage)
    workers = children(stage.gateway.pid)
    stage.gateway.stop(signal.SIGKILL)
    assert wait_until(lambda: all(start_time(pid) is None for pid in workers))


# ---- signals ----

def begin_request(stage):
    """A connection whose request lacks its last line."""
    wire = stage.connect("public")
    wire.send(b"GET /livez HTTP/1.1\r\nHost: a\r\n\r\nGET /livez HTTP/1.1\r\nHost: a\r\n")
    assert wire.read().status == 200
    return wire


def is_refused(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) != 0


def test_a_signal_to_all_processes_counts_once(stage):
    for number in signal.SIGINT, signal.SIGTERM:
        start(stage)
        wires = [begin_request(stage) for _ in range(4)]
        for pid in *children(stage.gateway.pid), stage.gateway.pid:
            os.kill(pid, number)
        assert wait_until(lambda: is_refused(stage.ports["public"]))
        for wire in wires:
            wire.send(b"\r\n")
            assert wire.read().status == 200
            wire.close()
        assert stage.gateway.child.wait(PATIENCE_S) == 0
        stage.gateway.wait_for("ended exit=0")
        assert len(logged(stage, "draining")) == 1 and len(logged(stage, "ended")) == 1, stage.gateway.lines


def test_drain_delay_and_a_second_signal(stage):
    start(stage, "--drain-delay", "5m")
    os.kill(stage.gateway.pid, signal.SIGTERM)
    assert wait_until(lambda: [answer.status for answer in ask_each(stage, "/readyz")] == [503, 503])
    replace_all(stage)
    assert wait_until(lambda: all(b"[-]serving" in answer.body for answer in ask_each(stage, "/readyz?verbose")))
    workers = children(stage.gateway.pid)
    assert stage.gateway.stop(signal.SIGINT) == 128 + signal.SIGINT
    assert all(start_time(pid) is None for pid in workers)


def test_drain_timeout(stage):
    start(stage, "--drain-timeout", "100ms", "--head-timeout", "5m")
    with begin_request(stage):
        assert stage.gateway.stop() == 1
    start(stage, "--drain-timeout", "100ms")
    os.kill(children(stage.gateway.pid)[0], signal.SIGSTOP)
    assert stage.gateway.stop() == 1 and logged(stage, "drain-timeout reached, killing workers")


# ---- settings ----

def certificates(stage):
    """Those that the workers serve."""
    found = {}

    def connect():
        with stage.connect("public") as wire:
            found[worker_of(ask(stage, wire))] = ssl.DER_cert_to_PEM_cert(wire.socket.getpeercert(True))
        return len(found) == 2
    assert wait_until(connect)
    return set(found.values())


def test_replacements_get_the_settings_in_force(stage):
    config, secret, words = (pathlib.Path(stage.path(name)) for name in ("gateway.ini", "user.secret", "words/de.json"))
    words.parent.mkdir()

    def write(version):
        config.write_text(f"allow-origin = https://{version}.example\nhsts = {version}s\nwords-dir = {words.parent}\n"
                          f"limit = user GET /v1/orders 1000/s burst {1000 * version}\n")
        secret.write_text(str(version) * 40)
        words.write_text(json.dumps({"name": f"Version {version}"}))

    def expect(version):
        headers = {"Authorization": "Bearer " + stage.user_token("alice", secret=str(version) * 40),
                   "Origin": f"https://{version}.example"}
        for answer in ask_each(stage, "/v1/orders?sale_id=open", headers):
            assert answer.status == 200 and answer.headers["access-control-allow-origin"] == headers["Origin"], answer.body
            assert answer.headers["strict-transport-security"] == f"max-age={version}"
            assert f"q={1000 * version}" in answer.headers["ratelimit-policy"], answer.headers
        assert all(answer.json["name"] == f"Version {version}" for answer in ask_each(stage, "/pages/words-de.json"))

    try:
        write(1)
        start(stage, "--config", str(config))
        expect(1)
        write(2)
        stage.gateway.reload(" reloaded ")
        expect(2)
        write(3)
        replace_all(stage)
        expect(2)
        words.write_text("{")
        stage.gateway.reload("not reloaded")
        expect(2)
        replace_all(stage)
        expect(2)
        assert len(logged(stage, " reloaded ")) == len(logged(stage, "not reloaded")) == 1
        assert metric(stage, "holdfast_worker_replacements_total") == 4
    finally:
        stage.write_secrets()


def test_a_late_worker_reloads_what_the_supervisor_read(stage):
    start(stage)
    late, secret = children(stage.gateway.pid)[0], pathlib.Path(stage.path("user.secret"))
    headers = {"Authorization": "Bearer " + stage.user_token("alice", secret="n" * 40)}
    try:
        os.kill(late, signal.SIGSTOP)
        secret.write_text("n" * 40)
        os.kill(stage.gateway.pid, signal.SIGHUP)
        assert wait_until(lambda: stage.call("GET", "/v1/orders?sale_id=open", headers=headers).status == 200)
        assert not logged(stage, " reloaded ")
        os.rename(stage.folder, stage.folder + ".away")
        try:
            os.kill(late, signal.SIGCONT)
            stage.gateway.wait_for(" reloaded ")
        finally:
            os.rename(stage.folder + ".away", stage.folder)
        assert [answer.status for answer in ask_each(stage, "/v1/orders?sale_id=open", headers)] == [200, 200]
        assert late in children(stage.gateway.pid)
    finally:
        stage.write_secrets()


def renew_certificate(stage):
    """Replaces the key and the certificate, and returns the latter."""
    stage.authority.issue(stage.path("next.pem"), stage.path("next.key"))
    for suffix in "key", "pem":
        os.replace(stage.path(f"next.{suffix}"), stage.path(f"tls.{suffix}"))
    return pathlib.Path(stage.path("tls.pem")).read_text()


def test_files_that_are_watched(stage):
    old, new = Key(stage, "ES256", "old"), Key(stage, "ES256", "new")
    chain, jwks = pathlib.Path(stage.path("tls.pem")), pathlib.Path(stage.path("jwks.json"))
    publish(stage, old)
    start(stage, "--user-token-jwks-file", str(jwks), "--user-token-issuer", ISSUER, "--user-token-audience", "shop")
    publish(stage, new)
    renewed, headers = renew_certificate(stage), {"Authorization": "Bearer " + new.token("alice")}

    def in_force():
        statuses = [answer.status for answer in ask_each(stage, "/v1/orders?sale_id=open", headers)]
        return statuses == [200, 200] and certificates(stage) == {renewed}
    assert wait_until(in_force, every_s=0.1)
    try:
        chain.write_text("broken")
        jwks.write_text("broken")
        stage.gateway.wait_for("previous certificate stays")
        stage.gateway.wait_for("the previous keys remain in effect")
        replace_all(stage)
        assert in_force() and metric(stage, "holdfast_tls_certificate_reload_failed") == 1
        assert metric(stage, "holdfast_worker_replacements_total") == 2
        assert len(logged(stage, "loaded the TLS certificate")) == 2
        assert len(logged(stage, "previous certificate stays")) == len(logged(stage, "user token keys have changed")) == 1
    finally:
        chain.write_text(renewed)


def test_sessions_resume_at_every_worker_until_the_key_changes(stage):
    start(stage)

    def visit(context, session, resumes=True):
        with Wire(stage.ports["public"]) as wire:
            wire.socket = context.wrap_socket(wire.socket, server_hostname="localhost", session=session)
            worker = worker_of(ask(stage, wire))
            assert wire.socket.session_reused == (resumes and session is not None)
            return worker, wire.socket.session

    tickets = {}
    for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
        context = stage.authority.client_context()
        context.maximum_version = version
        ticket, seen = visit(context, None)[1], set()
        assert wait_until(lambda: seen.add(visit(context, ticket)[0]) or len(seen) == 2)
        replace_all(stage)
        assert wait_until(lambda: seen.add(visit(context, ticket)[0]) or len(seen) == 4)
        tickets[context] = ticket

    def visit_both_workers(context, ticket, resumes):
        seen = set()
        assert wait_until(lambda: seen.add(visit(context, ticket, resumes)[0]) or len(seen) == 2)

    renewed = renew_certificate(stage)
    assert wait_until(lambda: certificates(stage) == {renewed}, every_s=0.1)
    for context, ticket in tickets.items():
        visit_both_workers(context, ticket, resumes=False)
        visit_both_workers(context, visit(context, None)[1], resumes=True)


# ---- metrics, logs and limits ----

def test_metrics_cover_all_workers(stage):
    start(stage)
    wires = [stage.connect("public") for _ in range(6)]
    assert len({worker_of(ask(stage, wire, "/version")) for wire in wires}) == 2
    for answer in ask_each(stage, "/metrics", listener="admin"):
        before = parse_metrics(answer.body.decode())
        assert before['holdfast_http_requests_total{route="GET /version",code="200"}'] == 6
        assert before['holdfast_http_request_duration_seconds_bucket{route="GET /version",le="+Inf"}'] == 6
        assert before["holdfast_http_connections"] >= 7
        assert before["holdfast_has_leader"] == before["holdfast_leader_changes_total"] == 1
    processes = stage.gateway.pid, *children(stage.gateway.pid)
    most = max(len(os.listdir(f"/proc/{pid}/fd")) for pid in processes)
    assert before["process_open_fds"] > 1.5 * most and before["process_cpu_seconds_total"] > 0
    replace_all(stage)
    assert wait_until(lambda: metric(stage, "holdfast_http_connections") == 1)
    stage.wait_ready()
    after = metrics(stage)
    counters = [name for name in before if re.match(r"\w+_(total|bucket|sum|count)\b", name)]
    assert len(counters) > 50 and not [name for name in counters if after[name] < before[name]]
    assert after["holdfast_leader_changes_total"] == 1


def test_readiness_follows_the_cluster(stage):
    start(stage)
    stage.node.stop()
    try:
        assert wait_until(lambda: [answer.status for answer in ask_each(stage, "/readyz")] == [503, 503])
        assert metric(stage, "holdfast_has_leader") == 0
    finally:
        stage.start_node()
    assert wait_until(lambda: [answer.status for answer in ask_each(stage, "/readyz")] == [200, 200])


def send_many(stage, count, port):
    """Half of the requests go to each worker. Their IDs are numbers."""
    wires = {}

    def connect():
        wire = Wire(port)
        wires.setdefault(worker_of(ask(stage, wire, "/none")), wire)
        return len(wires) == 2
    assert wait_until(connect)
    for first in range(0, count, 100):
        for half, wire in enumerate(wires.values()):
            wire.send(b"".join(stage.request_bytes("GET", "/version", headers={"X-Request-Id": str(first + 50 * half + n)})
                               for n in range(50)))
        assert all(wire.read().status == 200 for wire in wires.values() for _ in range(50))
    for wire in wires.values():
        wire.close()


def entries(text):
    return [entry for entry in map(json.loads, text.splitlines()) if entry.get("path") == "/version"]


def test_access_log_is_rotated(stage):
    log, old = pathlib.Path(stage.path("access.log")), pathlib.Path(stage.path("access.log.1"))
    start(stage, "--access-log", str(log), "--access-log-full", "1000000")
    send_many(stage, 200, stage.ports["admin"])
    assert wait_until(lambda: log.read_text().count("/version") == 200)
    log.rename(old)
    stage.gateway.reload(" reloaded ")
    send_many(stage, 300, stage.ports["admin"])
    stage.gateway.stop()
    assert len(entries(old.read_text())) == 200 and len(entries(log.read_text())) == 300


def test_access_log_full_counts_all_workers(stage):
    """The first sample is the 100th request of a second, and each worker gets only 50."""
    log = pathlib.Path(stage.path("sampled.log"))

    def has_sample():
        start(stage, "--access-log", str(log), "--access-log-full", "0")
        send_many(stage, 100, stage.ports["admin"])
        stage.gateway.stop()
        return entries(log.read_text())
    assert [entry["sample"] for entry in wait_until(has_sample)] == [100]


def test_lines_stay_whole_in_a_pipe(stage):
    argv = [*stage.gateway_argv([f"127.0.0.1:{stage.node_port}"]), "--workers", "2", "--access-log", "-",
            "--access-log-full", "1000000"]
    with subprocess.Popen(argv, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as gateway:
        try:
            fcntl.fcntl(gateway.stdout, fcntl.F_SETPIPE_SZ, 4096)  # both workers wait in the middle of their lines
            port = next(int(line.rpartition("port=")[2]) for line in gateway.stderr if "listening kind=admin" in line)
            send_many(stage, 2000, port)
            gateway.terminate()
            found = entries(gateway.communicate(timeout=PATIENCE_S)[0])
        finally:
            gateway.kill()
    assert sorted(int(entry["id"]) for entry in found) == list(range(2000))


def test_connections_max_is_the_total(stage):
    start(stage, "--connections-max", "5", "--head-timeout", "5m")
    with Wire(stage.ports["admin"]) as admin:
        assert wait_until(lambda: connections(stage, admin) == 1)
        wires = [begin_request(stage) for _ in range(4)]
        assert connections(stage, admin) == 5
        for _ in range(10):
            with contextlib.suppress(OSError, EOFError):
                wires.append(begin_request(stage))
    assert wait_until(lambda: metric(stage, "holdfast_http_connections") <= 5 + 1)  # the reserve lets this one in
    for wire in wires:
        wire.close()


def test_queue_max_and_requests_max_are_totals(stage):
    for option, limit, admitted in ("--queue-max", 6, 6), ("--requests-max", 16, 8):
        start(stage, option, str(limit), "--wait", "60s")
        wires = [stage.connect("public") for _ in range(2)]
        for _ in range(100):
            if len({worker_of(ask(stage, wire)) for wire in wires}) == 2:
                break
            wires[1] = stage.connect("public")
        with frozen(stage.node.pid):
            for number in range(40):
                order = json.dumps({"sale_id": "open", "user_id": f"u{number}", "lines": [{"sku": "A", "quantity": 1}]})
                headers = {**stage.authorization("backend"), "Idempotency-Key": f'"total-{limit}-{number}"'}
                wires[number % 2].send(stage.request_bytes("POST", "/v1/orders", order.encode(), headers))
            assert wait_until(lambda admitted=admitted: sum(
                value for name, value in metrics(stage).items() if name.startswith("holdfast_shed_total")) == 40 - admitted,
                every_s=0.05), option
        for wire in wires:
            wire.close()


def test_limits_too_small_to_divide(stage):
    start(stage, "--connections-max", "2", "--buffers-max", "16MiB", workers=3)
    stage.gateway.wait_for("connections-max is too small to be divided among 3 workers: the effective limit is 3")
    stage.gateway.wait_for(f"buffers-max is too small .* {3 * 8 << 20}")


def test_buffers_are_a_total_whose_default_grows(stage):
    """Three workers get 96 MiB by default. 1,500 incomplete handshakes count as 70 MiB."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    evicted = 'holdfast_http_connections_closed_total{reason="buffers"}'
    for options, fits in ((), True), (("--buffers-max", "64MiB"), False):
        start(stage, "--head-timeout", "10m", *options, workers=3)
        with contextlib.ExitStack() as stack:
            for _ in range(1500):
                stack.enter_context(socket.create_connection(("127.0.0.1", stage.ports["public"]))).sendall(b"\x16")
            if fits:
                assert wait_until(lambda: metric(stage, "holdfast_http_buffered_bytes") >= 1500 * 48 << 10)
                assert metric(stage, evicted) == 0
            else:
                assert wait_until(lambda: metric(stage, evicted) > 0)


def prepare(stage):
    stage.put_sku("A", 1000)
    stage.put_sale("open", ["A"])


if __name__ == "__main__":
    run_gateway_tests(globals(), prepare, https=True)
