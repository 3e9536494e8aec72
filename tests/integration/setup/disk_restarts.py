#!/usr/bin/env python3
"""systemd restarts a node after a disk stall, but not after a failed write: disk_restarts.py BUILD

Exit status 77: this machine cannot run the test.
"""
import fcntl
import shutil
import uuid

import harness
import hosts
import programs
from faultio import Faults
from processes import wait

BUILD = harness.build()
CONFIGURATION = f"""[holdfastd]
id = 1
cluster-id = {uuid.UUID(int=1)}
data-dir = /var/lib/holdfast
member = 1=127.0.0.1:7001/127.0.0.1:7101
root-key-file = /etc/holdfast/root.key
log-write-deadline = 5s
"""
DROP_IN = """[Service]
Environment=LD_PRELOAD=/usr/lib/libfaultio.so FAULTIO_CONTROL=/mnt/faults
ReadWritePaths=/mnt
"""
CTL = "HOLDFAST_ENDPOINTS=127.0.0.1:7101 HOLDFAST_CLUSTER_KEY_FILE=admin.credential holdfastctl"


def wait_for(host, script):
    wait(script, lambda: host.run(script).returncode == 0, hosts.PATIENCE_S, every_s=1)


def install(host):
    for name, folder in ("holdfastd", "usr/bin"), ("holdfastctl", "usr/bin"), ("libfaultio.so", "usr/lib"):
        shutil.copy(programs.path(BUILD, name), host.root / folder)
    shutil.copy(harness.ROOT / "packaging/systemd/holdfastd.service", host.root / "etc/systemd/system")
    host.write("/etc/systemd/system/holdfastd.service.d/faults.conf", DROP_IN)
    host.write("/etc/holdfast/node.ini", CONFIGURATION)
    done = host.run("""id holdfast || useradd --system --user-group holdfast
        openssl rand -hex 32 | install -m 600 -o holdfast /dev/stdin /etc/holdfast/root.key
        holdfastctl credential create admin/test admin.credential
        chown holdfast /mnt
        systemctl daemon-reload
        systemctl start holdfastd""")
    assert done.returncode == 0, done.stdout
    wait_for(host, f"{CTL} cluster init --yes")
    wait_for(host, f"{CTL} sku put cup")


def check_stall(host, faults):
    """The stall outlasts a restart. Then the directory stays locked, as by a process that hangs in the kernel."""
    def wait_for_exits(status, count):
        wait_for(host, f"test $(journalctl --unit holdfastd | grep -c 'exited, status={status}/') -ge {count}")

    faults.set("write */log/* hold")
    wait_for_exits(75, 2)
    with open(host.root / "var/lib/holdfast/lock", "rb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        wait_for_exits(1, 1)
        faults.clear()
    wait_for(host, f"{CTL} sku adjust cup +5")
    assert "the disk is stuck" in host.journal("--unit=holdfastd", "--priority=err")


def check_failed_write(host, faults):
    faults.set("write */log/*.wal errno=EIO")
    wait_for(host, "systemctl is-failed holdfastd")
    assert host.run("systemctl show --value --property ExecMainStatus holdfastd").stdout == "74\n"


def main():
    hosts.skip_unless_bootable()
    host = hosts.Host(hosts.enter() / "host", "10.0.0.1")
    faults = Faults(programs.path(BUILD, "libfaultio.so"), host.root / "mnt")
    try:
        install(host)
        check_stall(host, faults)
        check_failed_write(host, faults)
    finally:
        print(host.journal("--unit=holdfastd", "--output=cat"))


if __name__ == "__main__":
    main()
