#!/usr/bin/env python3
"""Every service starts, works and stops while nobody reads its standard output and standard error.

    blocked_logs.py BUILD [TEST ...]
"""
import contextlib
import fcntl
import os
import pathlib
import signal
import subprocess
import tempfile

import harness
import programs
from clients.web import fetch
from processes import wait
from served_host import BACKUP, GATEWAY, PATIENCE_S, RELAY, SERVICES, Host

BUILD = harness.build()


@contextlib.contextmanager
def blocked_host():
    """Yields a host, and a function that starts a program whose output goes to a full pipe."""
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="hf-blocked-"))
        reader, writer = os.pipe()
        stack.callback(os.close, reader)
        stack.callback(os.close, writer)
        os.write(writer, b"\n" * fcntl.fcntl(writer, fcntl.F_GETPIPE_SZ))

        def start(program, *arguments, **variables):
            # An unknown variable causes a warning before the options are read.
            process = subprocess.Popen([programs.path(BUILD, program), *arguments], stdout=writer, stderr=writer,
                                       env={**os.environ, "HOLDFAST_" + "MISSPELT": "1", **variables})
            stack.callback(process.wait)
            stack.callback(process.kill)
            return process

        yield Host(BUILD, pathlib.Path(folder).resolve(), SERVICES), start
        assert os.get_blocking(writer)


def check_services(host):
    host.wait_ready()
    host.ctl("sku", "put", "cup")
    wait("the relay responds", lambda: host.get(RELAY, "/livez"), every_s=0.1)
    wait("the backup has a snapshot", lambda: list(host.backup.glob("*/*.snapshot")), every_s=0.1)


def stop(process):
    process.terminate()
    assert process.wait(PATIENCE_S) == 0, process.args


def test_each_service():
    with blocked_host() as (host, start):
        os.mkfifo(host.folder / "traces")
        host.write(GATEWAY, workers=2, access_log="-", trace_file=host.folder / "traces")
        node = start("holdfastd", "--config", host.folder / "node.ini")
        gateway = start("holdfast-gateway", "--config", host.folder / "gateway.ini")
        relay = start("holdfast-relay", "--config", host.folder / "relay.ini")
        backup = start("holdfastctl", "backup", "run", host.backup,
                       **{name: str(value) for name, value in host.settings[BACKUP].items()})
        check_services(host)
        assert not host.get(GATEWAY, "/v1/sales/none")  # a line for the access log
        gateway.send_signal(signal.SIGHUP)
        wait("status warns", lambda: "log output of node 1 is blocked" in str(host.ctl("status")["warnings"]), every_s=1)
        assert b"\nholdfast_stderr_lost_total 0\n" in fetch(f"http://{host.settings[RELAY]['listen']}/metrics").body
        host.wait_ready()
        for process in (gateway, backup, relay, node):
            stop(process)


def test_serve():
    with blocked_host() as (host, start):
        serve = start("holdfastctl", "serve", host.folder)
        check_services(host)
        stop(serve)


if __name__ == "__main__":
    harness.run_tests(globals())
