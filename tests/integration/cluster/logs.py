#!/usr/bin/env python3
"""What the services write to standard error: JSON logs, and warnings about their environment.

Usage: logs.py BUILD [NAME …]
"""
import datetime
import json
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import uuid

import harness
from cluster import Cluster
from holdfastctl import clean_environment
from private_pg import PrivatePostgres, program
from processes import PATIENCE_S, Process, free_port

BUILD = harness.build()
NODE, GATEWAY, RELAY, CTL = "server/holdfastd", "gateway/holdfast-gateway", "relay/holdfast-relay", "tools/ctl/holdfastctl"


def parse(lines):
    """Every line as (level, program, message)."""
    records = [json.loads(line) for line in lines]
    for record in records:
        assert list(record) == ["time", "level", "program", "message"], record
        datetime.datetime.strptime(record["time"], "%Y-%m-%dT%H:%M:%S.%fZ")
    return [(record["level"], record["program"], record["message"]) for record in records]


def has(lines, level, name, pattern):
    return any(record[:2] == (level, name) and re.search(pattern, record[2]) for record in parse(lines))


def run(path, *words, **environment):
    return subprocess.run([BUILD / path, *words], capture_output=True, text=True, timeout=PATIENCE_S, check=False,
                          env={**clean_environment(), **environment})


def write_private(path, text):
    path.write_text(text)
    path.chmod(0o600)
    return path


def node_options(folder):
    return (f"[holdfastd]\ndata-dir = {folder}/data\ncluster-id = {uuid.uuid4()}\nsegment-size = 1MiB\nlisten-http = off\n"
            f"cluster-key-file = {folder}/cluster.key\nmember = 1=127.0.0.1:{free_port()}/127.0.0.1:{free_port()}\n")


def test_daemons():
    """From the first line to the last, with a reload that fails in the option parser."""
    with tempfile.TemporaryDirectory(prefix="holdfast-logs-") as name:
        folder = pathlib.Path(name)
        write_private(folder / "cluster.key", "ab" * 32 + "\n")
        (folder / "pgpass").write_text("*:*:*:*:secret\n")
        (folder / "pgpass").chmod(0o644)
        text = (f"log-format = json\n{node_options(folder)}id = 1\n"
                f"[holdfast-gateway]\nlisten = 127.0.0.1:0\nlisten-admin = 127.0.0.1:0\nnodes = 127.0.0.1:{free_port()}\n"
                f"cluster-key-file = {folder}/cluster.key\nworkers = 2\ndrain-delay = 0s\n"
                f"[holdfast-relay]\nlisten = 127.0.0.1:0\npostgres-url = host={folder} dbname=absent\n")
        for path, started, expected in ((NODE, "cluster init", ("info", "^stopped$")),
                                        (GATEWAY, "kind=admin", ("info", "^starting ")),
                                        (RELAY, "password file", ("warn", "^WARNING: password file"))):
            config, own = write_private(folder / "all.ini", text), os.path.basename(path)
            process = Process(own, [BUILD / path, "--config", config], environment={"PGPASSFILE": str(folder / "pgpass")})
            try:
                process.wait_for(started)
                config.write_bytes(b'log-level = "\xff"x\\\n' + text.encode())
                process.child.send_signal(signal.SIGHUP)
                process.wait_for("not reloaded")
                config.write_text("colour = red\n" + text)
                process.child.send_signal(signal.SIGHUP)
                process.wait_for("colour")
            finally:
                status = process.stop()
            assert status == 0 and has(process.lines, "error", own, r"all\.ini:1: .*colour"), process.lines
            assert has(process.lines, expected[0], own, expected[1]), process.lines


def test_refusals():
    for path, words in ((NODE, ()), (GATEWAY, ("operand",)), (RELAY, ()), (CTL, ("backup", "run"))):
        own = os.path.basename(path)
        text, as_json = run(path, *words), run(path, *words, HOLDFAST_LOG_FORMAT="json")
        assert text.returncode == as_json.returncode != 0, (text, as_json)
        records = parse(as_json.stderr.splitlines())
        assert {record[:2] for record in records} == {("error", own)}, records
        assert text.stderr == f"{own}: " + "".join(record[2] + "\n" for record in records), (text, as_json)
        wrong = run(path, *words, HOLDFAST_LOG_FORMAT="xml")
        assert wrong.returncode == 2 and "'xml'" in wrong.stderr and "json" in wrong.stderr, wrong


def test_backup_and_its_children():
    with PrivatePostgres() as database:
        c = Cluster(BUILD, nodes=1, gateway=False, node_options=("--postgres-url", database.url, "--shards", "1"))
        c.ctl("migrate", "up", "--postgres-url", database.url)
        with c:
            # The real pg_dump, with an option that it refuses.
            wrapper = pathlib.Path(c.path("bin/pg_dump"))
            wrapper.parent.mkdir()
            wrapper.write_text(f'#!/bin/sh\nLC_ALL=C exec {program("pg_dump")} "$@" --format=\'"wrong"\'\n')
            wrapper.chmod(0o755)
            backup = c.start_backup(c.path("backup"), "--log-format", "json", "--postgres-url", database.url,
                                    environment={"PATH": f"{wrapper.parent}:{os.environ['PATH']}"})
            backup.wait_for("the PostgreSQL dump failed")
            assert backup.stop() == 0
            assert has(backup.lines, "error", "pg_dump", 'invalid output format ""wrong""'), backup.lines
            assert has(backup.lines, "info", "holdfastctl", "verified .*snapshot"), backup.lines


def test_unknown_variables():
    known = {"HOLDFAST_GATEWAY_SERVICE_HOST": "10.0.0.1", "HOLDFAST_SERVICE_PORT": "7101", "HOLDFAST_SERVICE_PORT_NODE": "7101",
             "HOLDFAST_PORT": "tcp://10.0.0.1:7101", "HOLDFAST_PORT_7101_TCP": "tcp://10.0.0.1:7101",
             "HOLDFAST_GATEWAY_PORT_443_TCP_ADDR": "10.0.0.1", "HOLDFAST_ENDPOINTS": "127.0.0.1:1", "HOLDFAST_ADMIN_URL": "x",
             "HOLDFAST_WORKERS": "1", "HOLDFAST_ORDERS_MAX": "9", "HOLDFAST_IN_FLIGHT": "1", "HOLDFAST_TEST_FOLDER": "x"}
    for path, words in ((NODE, ()), (GATEWAY, ("operand",)), (RELAY, ()), (CTL, ("key", "list", "--api-keys-file", "/dev/null"))):
        assert run(path, *words, **known).stderr == run(path, *words).stderr
        said = run(path, *words, HOLDFAST_POSTGRES_URI="a-secret", HOLDFAST_PORT="8080",
                   **{"HOLDFAST_\x1b" + "X" * 300: ""}).stderr
        assert re.search(r"warn.* HOLDFAST_POSTGRES_URI is unknown .* HOLDFAST_POSTGRES_URL\n", said), said
        assert said.count(" is unknown") == 3 and "a-secret" not in said and "\x1b" not in said, said
    said = run(RELAY, HOLDFAST_LOG_FORMAT="json", HOLDFAST_log_level="debug").stderr
    assert has(said.splitlines(), "warn", "holdfast-relay", "HOLDFAST_log_level .* HOLDFAST_LOG_LEVEL$"), said


def test_id_of_a_pod():
    with tempfile.TemporaryDirectory(prefix="holdfast-logs-") as name:
        folder = pathlib.Path(name)
        write_private(folder / "cluster.key", "ab" * 32 + "\n")
        config = write_private(folder / "node.ini",
                               node_options(folder) + "listen-raft = 127.0.0.1:0\nlisten-node = 127.0.0.1:0\n")
        for text, number in (("hf-0", 1), ("shop-2-holdfast-10", 11), ("7", 7), ("hf-4294967294", 4294967295)):
            done = run(NODE, "--config", config, "--check-config", HOLDFAST_ID=text)
            assert f"\nid = {number} ; HOLDFAST_ID" in done.stdout, done
        for text in ("hf", "hf-", "-1", "1-3", "hf-01", "hf-1x", "hf 1-1", "0", "hf-4294967295", f"hf-{2**64 - 1}"):
            done = run(NODE, "--config", config, "--check-config", HOLDFAST_ID=text)
            assert done.returncode == 2 and f"value '{text}' for id" in done.stderr, done


if __name__ == "__main__":
    harness.run_tests(globals())
