#!/usr/bin/env python3
"""Every listen option without a host, such as :7201, in a network namespace that has a loopback device only.

Usage: all_interfaces.py BUILD [NAME …]
"""
import contextlib
import json
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import uuid

import harness
import programs
from certificates import Authority
from gateway_harness import Wire
from holdfastctl import Holdfastctl
from own_network import enter_or_skip
from processes import PATIENCE_S, Process, wait_until

BUILD = harness.build()
CTL = programs.path(BUILD, "holdfastctl")
PORTS = {"holdfastd": {"listen-raft": 7001, "listen-node": 7101, "listen-http": 7201},
         "holdfast-gateway": {"listen": 443, "listen-redirect": 80, "listen-admin": 8081, "listen-monitoring": 8082},
         "holdfast-relay": {"listen": 8090}}
ALL_PORTS = [port for ports in PORTS.values() for port in ports.values()]
ELSEWHERE = "10.9.0.1"  # an address of this namespace that does not count as loopback


def write_files(folder):
    key = folder / "cluster.key"
    programs.write_private(key, "ab" * 32 + "\n")
    Authority(str(folder / "authority")).issue(str(folder / "tls.pem"), str(folder / "tls.key"))
    others = {
        "holdfastd": {"id": 1, "data-dir": folder / "data", "cluster-id": uuid.uuid4(), "cluster-key-file": key,
                      "member": "1=127.0.0.1:7001/127.0.0.1:7101", "segment-size": "1MiB", "low-space": 0},
        "holdfast-gateway": {"cluster-key-file": key, "tls-cert-file": folder / "tls.pem", "tls-key-file": folder / "tls.key",
                             "trusted-proxies": "127.0.0.2/32", "access-log": folder / "access.log", "drain-delay": "0s"},
        "holdfast-relay": {"postgres-url": f"host={folder} dbname=absent"}}
    for name, ports in PORTS.items():
        values = {**others[name], **{option: f":{port}" for option, port in ports.items()}}
        (folder / f"{name}.ini").write_text(f"[{name}]\n" + "".join(f"{n} = {v}\n" for n, v in values.items()))


def accepts(host, port):
    with contextlib.suppress(ConnectionRefusedError), socket.create_connection((host, port), PATIENCE_S):
        return True
    return False


def check_ports(folder, before):
    words = [word for name in PORTS for word in ("--config", folder / f"{name}.ini")]
    done = subprocess.run([*before, CTL, "check", *words, "-o", "json"], capture_output=True,
                          text=True, timeout=PATIENCE_S, check=False)
    return [(line["verdict"], line["detail"]) for line in json.loads(done.stdout) if line["subject"] == "ports"]


@contextlib.contextmanager
def running(before=()):
    """Starts the three programs, each behind the words of `before`."""
    with tempfile.TemporaryDirectory(prefix="holdfast-listen-") as name, contextlib.ExitStack() as stack:
        folder, processes = pathlib.Path(name), {}
        write_files(folder)
        for program in PORTS:
            argv = [*before, programs.path(BUILD, program), "--config", folder / f"{program}.ini"]
            processes[program] = Process(program, argv)
            stack.callback(processes[program].stop)
        for port in ALL_PORTS:
            assert wait_until(lambda: accepts("127.0.0.1", port) or not all(p.running() for p in processes.values()))
            assert accepts(ELSEWHERE, port), (port, [p.lines for p in processes.values()])
        yield folder, processes


def get(port, source, path, header=""):
    with Wire(port, source, source if source == ELSEWHERE else "127.0.0.1") as wire:
        wire.send(f"GET {path} HTTP/1.1\r\nHost: localhost\r\n{header}\r\n".encode())
        return wire.read()


def test_both_families():
    """Also where IPv6 sockets serve only IPv6 unless they ask for more."""
    pathlib.Path("/proc/sys/net/ipv6/bindv6only").write_text("1")  # of this namespace
    with running() as (folder, processes):
        assert [port for port in ALL_PORTS if not accepts("::1", port)] == []
        verdicts = check_ports(folder, ())
        assert [verdict for verdict, detail in verdicts if "is running and listens" in detail] == \
            ["ok"] * len(ALL_PORTS), verdicts
        check_ipv4_callers(folder, processes["holdfastd"])


def check_ipv4_callers(folder, node):
    assert get(8081, "127.0.0.3", "/livez").status == 200  # only loopback may leave out TLS
    assert get(8081, ELSEWHERE, "/livez").status == 400
    get(8081, "127.0.0.2", "/v1/skus", "X-Forwarded-For: 192.0.2.7\r\n")
    get(8081, "127.0.0.4", "/v1/skus", "X-Forwarded-For: 192.0.2.8\r\n")
    log = folder / "access.log"
    assert wait_until(lambda: log.read_text().count('"/v1/skus"') == 2), log.read_text()
    lines = map(json.loads, log.read_text().splitlines())
    assert [line["client"] for line in lines if line.get("path") == "/v1/skus"] == ["192.0.2.7", "127.0.0.4"]
    other = folder / "other.key"
    programs.write_private(other, "cd" * 32 + "\n")
    Holdfastctl(CTL).ctl("status", "--endpoints", f"{ELSEWHERE}:7101", "--cluster-key-file", other, "--timeout", "1s",
                         status=None)
    node.wait_for(ELSEWHERE)
    assert not [line for line in node.lines if "::ffff:" in line], node.lines


def test_without_ipv6():
    before = (sys.executable, harness.ROOT / "tests/support/without_ipv6.py")
    with running(before) as (folder, _):
        assert [port for port in ALL_PORTS if accepts("::1", port)] == []
        verdicts = check_ports(folder, before)
        assert [verdict for verdict, detail in verdicts if "is running and listens" in detail] == \
            ["ok"] * len(ALL_PORTS), verdicts


def test_check_sees_a_holder_of_either_family():
    pathlib.Path("/proc/sys/net/ipv6/bindv6only").write_text("1")
    with tempfile.TemporaryDirectory(prefix="holdfast-listen-") as name, socket.create_server(("127.0.0.1", 7201)), \
            socket.create_server(("::1", 8090), family=socket.AF_INET6):
        write_files(pathlib.Path(name))
        wrong = [detail for verdict, detail in check_ports(pathlib.Path(name), ()) if verdict != "ok"]
        assert [detail.split(",")[0] for detail in wrong if f"(process {os.getpid()})" in detail] == [":7201", ":8090"], wrong


if __name__ == "__main__":
    enter_or_skip()
    subprocess.run(["ip", "address", "add", f"{ELSEWHERE}/32", "dev", "lo"], check=True)
    harness.run_tests(globals())
