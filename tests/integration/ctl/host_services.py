#!/usr/bin/env python3
"""`check` and `key add` on a host with two gateways: in namespaces with an /etc, a /run and a network of their own.

Usage: host_services.py BUILD [NAME …]
"""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

import harness
from holdfastctl import Holdfastctl
from own_mounts import unshare_mounts
from processes import Process
from skips import NO_NAMESPACES, can_make_namespaces, skip_all

FOLDER = "HOLDFAST_TEST_FOLDER"
ETC, BIN = pathlib.Path("/etc/holdfast"), pathlib.Path("/run/bin")
CLI = Holdfastctl(BIN / "holdfastctl")
USERS = {"holdfast-gateway": 64101, "holdfast-admin": 64102}


def prepare(folder):
    """Runs in the namespaces. The programs are copied to where the services' users can reach them."""
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "none", "/run"], check=True)
    etc = folder / "etc"
    etc.mkdir()
    for name in ("ld.so.cache", "nsswitch.conf"):
        shutil.copy(f"/etc/{name}", etc)
    (etc / "passwd").write_text("".join(f"{name}:x:{n}:{n}::/:/bin/false\n" for name, n in {"root": 0, **USERS}.items()))
    (etc / "group").write_text("".join(f"{name}:x:{n}:\n" for name, n in {"root": 0, **USERS}.items()))
    subprocess.run(["mount", "--bind", etc, "/etc"], check=True)
    ETC.mkdir()
    BIN.mkdir()
    for path in ("gateway/holdfast-gateway", "tools/ctl/holdfastctl"):
        shutil.copy(pathlib.Path(sys.argv[1], path), BIN)


def configure(name, user, listen, listen_admin):
    key = ETC / f"{name}.key"
    key.write_text("ab" * 32 + "\n")
    key.chmod(0o600)
    os.chown(key, USERS[user], USERS[user])
    (ETC / f"{name}.ini").write_text(f"[holdfast-gateway]\nlisten = {listen}\nlisten-admin = {listen_admin}\n"
                                     f"cluster-key-file = {key}\ndrain-delay = 0s\nlog-format = json\n")


def check(*words):
    """The details of what is wrong, and of what is ok."""
    lines = [line for line in CLI.ctl_json("check", *words, status=None)
             if line["subject"] in ("configuration", "ports")]
    return [[line["detail"] for line in lines if line["verdict"] == verdict] for verdict in ("wrong", "ok")]


def test_each_file_is_read_as_its_user():
    configure("gateway", "holdfast-gateway", ":443", "127.0.0.1:8082")
    configure("admin", "holdfast-admin", "127.0.0.1:8083", "127.0.0.1:8081")
    wrong, ok = check()
    assert wrong == [], wrong
    assert {"holdfast-gateway accepts /etc/holdfast/admin.ini", ":443 is free for holdfast-gateway",
            "127.0.0.1:8081 is free for holdfast-admin"} <= set(ok), ok
    configure("admin", "holdfast-gateway", "127.0.0.1:8083", "127.0.0.1:8081")
    (ETC / "gateway.ini").unlink()
    for words in ((), ("--config", ETC / "admin.ini")):
        wrong, = check(*words)[0]
        assert "rejects /etc/holdfast/admin.ini" in wrong and "admin.key" in wrong and "{" not in wrong, wrong


def test_ports_of_two_gateways():
    configure("gateway", "holdfast-gateway", ":8080", "127.0.0.1:8082")
    configure("admin", "holdfast-admin", "127.0.0.1:8080", "127.0.0.1:8081")
    assert check()[0] == [f"127.0.0.1:8080, for listen in {ETC}/admin.ini, is also needed for listen in {ETC}/gateway.ini"]
    configure("admin", "holdfast-admin", "127.0.0.1:83", "127.0.0.1:8081")
    assert check()[0] == ["holdfast-admin is not permitted to listen on 127.0.0.1:83"]
    configure("admin", "holdfast-admin", "127.0.0.1:8083", "127.0.0.1:8081")
    gateways = [Process(name, [BIN / "holdfast-gateway", "--config", ETC / f"{name}.ini"]) for name in ("gateway", "admin")]
    try:
        for gateway in gateways:
            gateway.wait_for("listening kind=admin")
        wrong, ok = check()
        assert wrong == [], wrong
        assert [line for line in ok if "is running" in line] == [
            "holdfast-gateway is running and listens on :8080", "holdfast-gateway is running and listens on 127.0.0.1:8082",
            "holdfast-admin is running and listens on 127.0.0.1:8083", "holdfast-admin is running and listens on 127.0.0.1:8081"]
    finally:
        for gateway in gateways:
            gateway.stop()


def test_hints_name_what_runs_the_gateways():
    def hint(folder):
        return CLI.ctl("key", "add", "shop", "backend", "--api-keys-file", folder / "api-keys").stderr.split("try: ")[-1]

    configure("gateway", "holdfast-gateway", ":443", "127.0.0.1:8082")
    other = pathlib.Path("/run/shop")
    other.mkdir()
    assert hint(other).startswith("reload each gateway that reads /run/shop/api-keys")
    for folder in (ETC, other):
        (folder / "setup.json").write_text("{}")
    assert hint(ETC).startswith("send SIGHUP to holdfastctl serve")  # as in a container
    pathlib.Path("/run/systemd/system").mkdir(parents=True)
    assert hint(ETC).startswith("systemctl reload holdfast-gateway")
    assert hint(other).startswith("send SIGHUP to holdfastctl serve")


if __name__ == "__main__":
    if not can_make_namespaces():
        skip_all(NO_NAMESPACES)
    if "unchanged" in unshare_mounts():
        skip_all("in a chroot, a mount over /etc could reach beyond this test")
    if os.environ.get("HOLDFAST_TEST_NAMESPACES") == __file__:
        prepare(pathlib.Path(os.environ[FOLDER]))
        harness.run_tests(globals())
    else:
        with tempfile.TemporaryDirectory(prefix="holdfast-host-") as name:
            sys.exit(subprocess.run(["unshare", *unshare_mounts(), "--net", "--", sys.executable, *sys.argv], check=False,
                                    env={**os.environ, "HOLDFAST_TEST_NAMESPACES": __file__, FOLDER: name}).returncode)
