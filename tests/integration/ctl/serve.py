#!/usr/bin/env python3
"""holdfastctl serve with the real programs.

    serve.py BUILD [TEST ...]
"""
import contextlib
import fcntl
import http.client
import json
import os
import pathlib
import re
import resource
import shutil
import signal
import socket
import subprocess
import tempfile

import harness
import programs
from certificates import Authority
from faultclock import FaultClock
from faultio import Faults
from own_mounts import unshare_mounts
from processes import children, free_port, is_stopped, start_time, wait_until
from served_host import ADMIN, BACKUP, GATEWAY, NODE, PATIENCE_S, RELAY, SERVICES, Host, Serve, wait_gone
from skips import NO_NAMESPACES, can_make_namespaces, skip_part
from terminal import Terminal

BUILD = harness.build()
STOP_ORDER = [{GATEWAY, ADMIN}, {BACKUP}, {NODE}, {RELAY}]


@contextlib.contextmanager
def new_host(services=SERVICES):
    with tempfile.TemporaryDirectory(prefix="hf-serve-") as folder:
        yield Host(BUILD, pathlib.Path(folder).resolve(), services)


def check_stop_order(log):
    """A stage gets its signal only after the one before it has ended."""
    events = re.findall(r"holdfastctl: (stopping|stopped) (holdfast[\w-]+)", log)
    for stage in STOP_ORDER:
        now, events = events[:2 * len(stage)], events[2 * len(stage):]
        assert set(now) == {(what, service) for what in ("stopping", "stopped") for service in stage}, log


def freeze(pid):
    os.kill(pid, signal.SIGSTOP)
    assert wait_until(lambda: is_stopped(pid), PATIENCE_S)


def test_the_backup_has_the_last_order():
    with new_host() as host, host.serve(environment={"HOLDFAST_DATA_DIR": str(host.folder / "wrong")}) as serve:
        host.wait_ready()
        host.ctl("sku", "put", "cup")
        host.ctl("sku", "adjust", "cup", "+5")
        host.ctl("sale", "put", "launch", "--currency", "EUR", "--offer", "cup=900", "--opens", "now", "--closes", "+1h")
        assert wait_until(lambda: list(host.backup.glob("*/*.snapshot")), PATIENCE_S)
        # The backup falls behind by several responses of the node. Only the stop wakes it.
        freeze(serve.pid(BACKUP))
        (host.folder / "skus.csv").write_text("sku,title,received\n" + "".join(f"s{i:0>50},{i:x>120},1\n" for i in range(3000)))
        host.ctl("sku", "import", host.folder / "skus.csv")
        host.ctl("order", "place", "launch", "--user", "the-last-buyer", "--line", "cup")
        pids = children(serve.process.pid)
        assert serve.finish(signal.SIGTERM) == 0
        assert len(pids) == 5 and not any(map(start_time, pids))
        check_stop_order("".join(serve.lines))
        assert {line.partition(" | ")[0].strip() for line in serve.lines} == {"serve", *SERVICES}
        assert not (host.folder / "wrong").exists()
        host.ctl("backup", "restore", host.backup, host.folder / "restored", "--no-postgres")
        assert b"the-last-buyer" in (host.folder / "restored").read_bytes()


def test_every_file_is_checked_before_anything_starts():
    with new_host() as host:
        host.write(ADMIN, colour="red")
        host.write(RELAY, in_flight="many")
        host.write(BACKUP, OPTIONS="--keep always")
        with host.serve("--log-format", "json") as serve:
            assert serve.finish() == 2
            said = {(line["service"], word) for line in map(json.loads, serve.lines)
                    for word in ("colour", "many", "always") if word in line["message"]}
            assert said == {(ADMIN, "colour"), (RELAY, "many"), ("serve", "always")}
            assert not serve.find("started holdfast") and not (host.folder / "data").exists()


def test_unusable_directories():
    def refused(message):
        with host.serve() as serve:
            assert serve.finish() == 2 and serve.find(message)

    with new_host([]) as host:
        refused("contains no service configuration file")
        (host.folder / "backup.conf").write_text("# a comment\nOPTIONS='--keep 7d\n")
        refused("backup.conf:2: expected NAME=VALUE")
        (host.folder / "backup.conf").write_text(f"DIRECTORY={host.folder}/backup\n")
        refused("set HOLDFAST_ENDPOINTS")
        (host.folder / "gateway.ini").symlink_to("missing")
        refused("the check of gateway.ini failed")
        host.folder /= "missing"
        refused("No such file or directory")


def test_reload_restart_and_json():
    with new_host() as host:
        host.write(GATEWAY, access_log="-", workers=2, log_format="text")
        host.write(ADMIN, access_log="-", access_log_format="text")
        with host.serve(environment={"HOLDFAST_LOG_FORMAT": "json"}) as serve:
            for service in (GATEWAY, ADMIN):
                host.wait_ready(service)
                host.get(service, "/v1/sales/none")
            serve.wait_for("saving into")
            assert wait_until(lambda: host.get(RELAY, "/livez"), PATIENCE_S)  # until then it ignores the signal
            serve.process.send_signal(signal.SIGHUP)
            for service in (NODE, GATEWAY, ADMIN, RELAY):
                serve.wait_for(rf'^{{"service":"{service}".*"reloaded')
            workers = children(serve.pid(GATEWAY))
            os.kill(serve.pid(GATEWAY), signal.SIGKILL)
            wait_gone(workers)
            serve.pid(GATEWAY, start=2)
            host.wait_ready()
            assert serve.finish(signal.SIGINT) == 0
            assert sorted(serve.find(r"started (\S+) pid")) == sorted([*SERVICES, GATEWAY])
            records = [json.loads(line) for line in serve.lines]
            assert {record["service"] for record in records} == {"serve", *SERVICES}
            assert any(r["service"] == GATEWAY and r.get("status") for r in records), "JSON keeps its members"
            assert any(r["service"] == ADMIN and "GET /v1/sales/" in r["message"] for r in records), "text is wrapped"


def seccomp_filters(pid):
    return int(pathlib.Path(f"/proc/{pid}/status").read_text().partition("Seccomp_filters:")[2].split()[0])


def test_the_public_gateway_cannot_read_the_root_key():
    """The gateway is told to serve the key as a challenge of certbot, by a symbolic link to its directory."""
    with new_host([NODE, GATEWAY]) as host, tempfile.TemporaryDirectory() as public:
        shutil.copy(host.folder / "root.key", host.folder / "key")  # a challenge has no dot in its name
        host.write(NODE, root_key_file=host.folder / "key")
        chain, key, log = str(host.folder / "tls.crt"), str(host.folder / "tls.key"), pathlib.Path(public, "logs/access.log")
        Authority(host.folder / "authority").issue(chain, key)
        challenges, redirect = pathlib.Path(public, "acme/.well-known/acme-challenge"), f"127.0.0.1:{free_port()}"
        challenges.mkdir(parents=True)
        log.parent.mkdir()
        (challenges / "token").write_text("proof")
        host.write(GATEWAY, tls_cert_file=chain, tls_key_file=key, listen_redirect=redirect, acme_dir=f"{public}/acme",
                   access_log=log)
        listening = rf"listening.*port={redirect.partition(':')[2]}\b"

        def challenge(name):
            with contextlib.closing(http.client.HTTPConnection(redirect, timeout=PATIENCE_S)) as connection:
                connection.request("GET", f"/.well-known/acme-challenge/{name}")
                return connection.getresponse().read().decode()

        with host.serve() as serve:
            serve.wait_for(listening)
            assert challenge("token") == "proof"
            supervisor = serve.pid(GATEWAY)
            assert {seccomp_filters(worker) for worker in children(supervisor)} == {seccomp_filters(supervisor) + 1}
            assert not serve.find("io_uring is not available.*Permission denied")
            shutil.rmtree(challenges)
            challenges.symlink_to(host.folder)
            assert "no such challenge" in challenge("key")
            serve.wait_for("cannot serve the ACME challenge .*Permission denied")
            # Files that are replaced still reach the workers, and a rotated log is created again.
            programs.write_whole(host.folder / "api-keys", programs.api_keys_text({"backend": "key", "viewer": "other"}))
            log.rename(f"{log}.1")
            serve.process.send_signal(signal.SIGHUP)
            serve.wait_for("reloaded api_keys=2")
            assert log.exists()
            assert serve.finish(signal.SIGTERM) == 0
        with host.serve("--no-sandbox") as serve:
            serve.wait_for(listening)
            assert challenge("key") == (host.folder / "key").read_text()


def test_backoff_until_the_port_is_free():
    with new_host([GATEWAY]) as host, socket.create_server(("127.0.0.1", 0)) as other:
        host.write(GATEWAY, listen=f"127.0.0.1:{other.getsockname()[1]}")
        with host.serve() as serve:
            assert serve.wait_for(r"status 1; restarting it in (\d+) ms", 2)[:2] == ["250", "500"]
            other.close()
            assert wait_until(lambda: host.get(GATEWAY, "/livez"), PATIENCE_S)
            # A gateway that is told to end is not restarted, and without it there is nothing to serve.
            os.kill(children(serve.process.pid)[0], signal.SIGTERM)
            assert serve.finish() == 0


def test_final_exits():
    """Selling goes on without the backup and the relay, but a failed disk ends everything."""
    with new_host() as host:
        faults = Faults(programs.path(BUILD, "libfaultio.so"), host.folder)
        host.write(BACKUP, HOLDFAST_CLUSTER_KEY_FILE=host.credential("gateway/no-operator"))
        with host.serve(environment=faults.environment) as serve:
            serve.wait_for("holdfast-backup exited with status 4 and is not restarted")
            serve.wait_for(r"^holdfast-relay .*(warn|error)")
            os.kill(serve.pid(RELAY), signal.SIGTERM)
            serve.wait_for("holdfast-relay exited with status 0 and is not restarted")
            host.ctl("sku", "put", "cup")
            host.wait_ready()
            faults.set("write */log/*.wal errno=EIO")
            assert serve.finish() == 74
            assert serve.find("stopped holdfast-gateway") and len(serve.find(r"started \S+ pid")) == 5


def test_the_shop_returns_after_a_stalled_disk():
    with new_host([NODE, GATEWAY]) as host:
        faults = Faults(programs.path(BUILD, "libfaultio.so"), host.folder)
        host.write(NODE, log_write_deadline="3s")
        with host.serve(environment=faults.environment) as serve:
            host.wait_ready()
            host.ctl("sku", "put", "cup")
            faults.set("write */log/*.wal hold")
            with open(host.folder / "data/lock", "rb") as lock:
                fcntl.flock(lock, fcntl.LOCK_EX)  # as the old process does while it hangs in the kernel
                serve.wait_for("holdfastd exited with status 75; restarting")
                serve.wait_for("another process uses this data directory")
                faults.clear()
            host.wait_ready()
            host.ctl("sku", "adjust", "cup", "+5")
            assert serve.finish(signal.SIGTERM) == 0


def test_ctrl_c_reaches_only_serve():
    with new_host() as host:
        terminal = Terminal([host.program, "serve", str(host.folder)], os.environ)
        try:
            terminal.wait_for("saving into")
            host.wait_ready()
            pids = children(terminal.process.pid)
            assert [os.getsid(pid) for pid in pids] == pids
            terminal.type("\x03")
            status, log = terminal.finish()
            assert status == 0, log
            check_stop_order(log)
        finally:
            terminal.process.kill()


@contextlib.contextmanager
def slow_stop(environment=lambda host: {}):
    """A host whose gateway would take minutes to stop, after the first signal."""
    with new_host([NODE, GATEWAY]) as host:
        host.write(GATEWAY, drain_delay="60s", workers=2)
        with host.serve(environment=environment(host)) as serve:
            host.wait_ready()
            pids = [serve.pid(NODE), serve.pid(GATEWAY), *children(serve.pid(GATEWAY))]
            serve.process.terminate()
            serve.wait_for("stopping holdfast-gateway")
            yield serve
            wait_gone(pids)


def test_second_signal():
    with slow_stop() as serve:
        assert serve.finish(signal.SIGINT) == 1 and not serve.find("stopp(ing|ed) holdfastd")


def test_children_end_with_a_killed_serve():
    with slow_stop() as serve:
        assert serve.finish(signal.SIGKILL) == -signal.SIGKILL


def test_timeout_of_a_stop():
    with new_host([GATEWAY]) as host:
        clock = FaultClock(programs.path(BUILD, "libfaultclock.so"), host.folder)
        host.write(GATEWAY, drain_delay="60s")
        with host.serve(environment=clock.environment) as serve:
            assert wait_until(lambda: host.get(GATEWAY, "/livez"), PATIENCE_S)
            serve.process.terminate()
            serve.wait_for("stopping holdfast-gateway")
            freeze(serve.pid(GATEWAY))
            clock.set(monotonic_ppm=200_000_000)
            # Sleeps keep their length, so a signal makes serve look at its clock.
            assert wait_until(lambda: serve.process.send_signal(signal.SIGCHLD) or serve.process.poll() is not None, PATIENCE_S)
            assert serve.finish() == 1 and serve.find("killing holdfast-gateway, which has not stopped within 45 s")


def test_a_stalled_reader():
    with new_host([GATEWAY]) as host:
        host.write(GATEWAY, access_log="-")
        for is_read_later in (True, False):
            read_end, write_end = os.pipe()
            with open(read_end, "rb") as log, host.serve("--log-format", "json", log=write_end) as serve:
                os.close(write_end)
                assert wait_until(lambda: host.get(GATEWAY, "/livez"), PATIENCE_S)
                flood(host, serve, (10 << 20) if is_read_later else (256 << 10))
                if is_read_later:
                    serve.read(log)
                    assert wait_until(lambda: any("was not read fast enough" in line for line in serve.lines), PATIENCE_S, 0.1)
                assert serve.finish(signal.SIGTERM) == 0
                lines = serve.lines if is_read_later else log.readlines()
                assert lines and all(json.loads(line)["service"] for line in lines)


def flood(host, serve, size):
    """Requests with long paths, until serve has read that many bytes of the access log."""
    address, port = host.settings[GATEWAY]["listen"].split(":")
    request = b"GET /" + b'"' * 255 + b" HTTP/1.1\r\nHost: shop\r\n\r\n"  # the log has three bytes for each quote

    def has_enough():
        with socket.create_connection((address, int(port)), PATIENCE_S) as connection:
            connection.sendall(request * 50 + b"GET / HTTP/1.0\r\n\r\n")
            while connection.recv(1 << 16):
                pass
        return int(pathlib.Path(f"/proc/{serve.process.pid}/io").read_text().split()[1]) >= size

    assert wait_until(has_enough, PATIENCE_S, 0)


# ---- as root, as PID 1, in a read-only tree that has only the programs and their libraries ----

USERS = dict(zip(SERVICES, ("holdfast", *SERVICES[1:])))
IDS = {service: 901 + i for i, service in enumerate(SERVICES)}
ENTER = """set -e; ip link set lo up; mount --bind "$0" "$0"; mount -t proc proc "$0/proc"; mount --bind "$0/var" "$0/var"
mount -o remount,bind,ro "$0"; exec chroot "$0" /usr/bin/holdfastctl serve"""


def make_tree(root):
    for name in ("usr/bin", "etc/holdfast", "proc", "var/lib/holdfast", "var/log"):
        (root / name).mkdir(parents=True)
    built = [str(programs.path(BUILD, name)) for name in programs.PROGRAMS]
    libraries = set(re.findall(r"(/\S+) \(0x", subprocess.check_output(["ldd", *built], text=True)))
    for source, target in [*((path, root / "usr/bin") for path in built), *((path, root / path[1:]) for path in libraries)]:
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, target)
    (root / "etc/passwd").write_text("".join(f"{USERS[s]}:x:{IDS[s]}:{IDS[s]}::/:/none\n" for s in SERVICES))
    (root / "etc/group").write_text("".join(f"{USERS[s]}:x:{IDS[s]}:{ADMIN if s == GATEWAY else ''}\n" for s in SERVICES))
    (root / "var/lib/holdfast/lost+found").mkdir()
    host = Host(BUILD, root / "etc/holdfast", inside=pathlib.Path("/etc/holdfast"))
    host.write(NODE, data_dir="/var/lib/holdfast")
    host.write(GATEWAY, listen="127.0.0.1:443", workers=2, access_log="/var/log/holdfast/access.log")
    del host.settings[BACKUP]["DIRECTORY"]
    host.write(BACKUP)
    for name, service in (("root.key", NODE), ("gateway-public.credential", GATEWAY), ("admin-staff.credential", ADMIN),
                          ("operator-backup.credential", BACKUP)):
        os.chown(host.folder / name, IDS[service], IDS[service])
    subprocess.run(["chmod", "-R", "go+rX", root], check=True)
    subprocess.run(["chmod", "600", host.folder / "root.key", *host.folder.glob("*.credential")], check=True)


def status_of(pid):
    return {name: value.split() for name, _, value in
            (line.partition(":") for line in pathlib.Path(f"/proc/{pid}/status").read_text().splitlines())}


def test_as_root_and_pid_1():
    unshare = ["unshare", *unshare_mounts(), "--net", "--pid", "--kill-child"]
    if not can_make_namespaces():
        return skip_part("serve as root and as PID 1", NO_NAMESPACES)
    with tempfile.TemporaryDirectory(prefix="hf-serve-") as folder:
        root = pathlib.Path(folder).resolve()
        make_tree(root)
        with Serve([*unshare, "sh", "-c", ENTER, str(root)]) as serve:
            serve.wait_for("saving into /var/lib/holdfast-backup/")
            serve.wait_for(r"^holdfast-gateway .*listening.*port=443")
            [init] = children(serve.process.pid)
            pids = {service: pid for pid in children(init) for service in SERVICES
                    if status_of(pid)["NSpid"][-1] == str(serve.pid(service))}
            for service in SERVICES:
                status = status_of(pids[service])
                assert status["Uid"] == status["Gid"] == [str(IDS[service])] * 4, status
                assert set(map(int, status["Groups"])) == {IDS[service], IDS[GATEWAY if service == ADMIN else service]}
                assert int(status["CapPrm"][0], 16) == (1 << 10 if service == GATEWAY else 0), status
            if resource.getrlimit(resource.RLIMIT_NOFILE)[1] >= 65536:
                assert re.search(r"open files +65536 +65536", pathlib.Path(f"/proc/{pids[NODE]}/limits").read_text())
            for path, service, mode in (("lib/holdfast", NODE, 0o700), ("lib/holdfast/lost+found", NODE, 0o755),
                                        ("lib/holdfast-backup", BACKUP, 0o700), ("log/holdfast", GATEWAY, 0o750),
                                        ("log/holdfast-admin", ADMIN, 0o750)):
                stat = (root / "var" / path).stat()
                assert (stat.st_uid, stat.st_mode & 0o777) == (IDS[service], mode), path
            workers = children(pids[GATEWAY])
            os.kill(pids[GATEWAY], signal.SIGKILL)
            assert workers and wait_until(lambda: not any(os.path.exists(f"/proc/{pid}") for pid in workers), PATIENCE_S)
            serve.wait_for(r"^holdfast-gateway .*listening.*port=443", 2)
            os.kill(init, signal.SIGTERM)
            assert serve.finish() == 0
            check_stop_order("".join(serve.lines))


if __name__ == "__main__":
    harness.run_tests(globals())
