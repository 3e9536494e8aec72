"""Several hosts on one machine, for what a single one cannot show: each has a network address, a name and a root
directory of its own, in which packages are installed. What it does not change it shares with the machine below.

    hosts.enter()                                  # once, first: this process goes on in namespaces of its own
    host = hosts.Host(folder / "one", "10.0.0.1")
    host.run("apt install ./some.deb")             # CompletedProcess; a shell as root's
    host.write("/etc/some.ini", "…")

Needs root. No address is reachable from outside, nor is anything outside reachable from a host. Whatever was started
ends with this process, and nothing stays mounted. `ssh root@ADDRESS COMMAND` works between hosts; so does `systemctl`,
by stand_in_systemctl.py: no systemd runs there.
"""
import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import sys

from own_mounts import unshare_mounts

HERE = pathlib.Path(__file__).resolve().parent
ENTERED = "HOLDFAST_TEST_NAMESPACES"
SHARED = ("usr", "etc", "var/lib")  # changes go to a layer of the host's own
SSH = """#!/bin/sh
# Runs a command on another host of the test: ssh root@ADDRESS COMMAND
pid=$(cat "/run/hosts/${1#root@}") && shift && exec nsenter -t "$pid" -n -u -r -w -- sh -c "$*"
"""


def enter() -> None:
    """Starts this program again in its own mount, network and process namespaces, and ends with its status."""
    if os.environ.get(ENTERED):
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        subprocess.run(["ip", "link", "add", "hosts", "type", "bridge"], check=True)
        subprocess.run(["ip", "link", "set", "hosts", "up"], check=True)
        return
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # so that the caller can remove its files
    done = subprocess.run(["unshare", *unshare_mounts(), "--net", "--pid", "--fork", "--kill-child", "--mount-proc", "--",
                           sys.executable, *sys.argv], env={**os.environ, ENTERED: "1"}, check=False)
    sys.exit(done.returncode)


def enter_or_skip() -> None:
    """As enter, but a user other than root skips the test."""
    if os.geteuid() != 0:
        print("SKIPPED: namespaces need root")
        sys.exit(77)
    enter()


def mount(*words: object) -> None:
    subprocess.run(["mount", *map(str, words)], check=True)


class Host:
    made: "list[Host]" = []

    def __init__(self, folder: pathlib.Path, address: str) -> None:
        self.folder, self.root, self.address = folder, folder / "root", address
        self._make_root(folder)
        # Its network and its name live as long as this process, which ends with the namespaces.
        self.keeper = subprocess.Popen(["unshare", "--net", "--uts", "chroot", self.root, "sleep", "infinity"])
        self._join_network()
        Host.made.append(self)
        self._tell_all()

    @staticmethod
    def _tell_all() -> None:
        for host in Host.made:
            for other in Host.made:
                host.write(f"/run/hosts/{other.address}", str(other.keeper.pid))

    def _make_root(self, folder: pathlib.Path) -> None:
        self.root.mkdir(parents=True)
        (folder / "layers").mkdir()
        if subprocess.run(["stat", "-f", "-c", "%T", folder], capture_output=True, text=True,
                          check=True).stdout.strip() == "overlayfs":  # as in a container: no layer can lie on another
            mount("-t", "tmpfs", "tmpfs", folder / "layers")
        for name in ("bin", "sbin", "lib", "lib32", "lib64", "libx32"):
            if os.path.islink(f"/{name}"):
                (self.root / name).symlink_to(os.readlink(f"/{name}"))
        for name in SHARED:
            layers = [folder / "layers" / name / kind for kind in ("upper", "work")]
            for path in (*layers, self.root / name):
                path.mkdir(parents=True)
            mount("-t", "overlay", "overlay", "-o", f"lowerdir=/{name},upperdir={layers[0]},workdir={layers[1]}",
                  self.root / name)
        for name in ("root", "run/hosts", "var/log", "var/cache", "proc", "dev", "tmp", "var/tmp"):
            (self.root / name).mkdir(parents=True, exist_ok=True)
        # An installation that goes on below is none of the host's, nor does it need an index of man pages.
        for path in [*(self.root / "var/lib/dpkg/updates").iterdir(), self.root / "var/lib/man-db/auto-update"]:
            path.unlink(missing_ok=True)
        shutil.rmtree(self.root / "var/lib/apt/lists", ignore_errors=True)  # long to read, and nothing is fetched here
        (self.root / "var/run").symlink_to("/run")
        for name, mode in (("tmp", 0o1777), ("var/tmp", 0o1777), ("root", 0o700)):
            (self.root / name).chmod(mode)
        mount("--rbind", "/dev", self.root / "dev")
        mount("-t", "proc", "proc", self.root / "proc")
        self.write("/usr/local/bin/ssh", SSH, 0o755)
        shutil.copy(HERE / "stand_in_systemctl.py", self.root / "usr/local/bin/systemctl")

    def _join_network(self) -> None:
        pid, port = self.keeper.pid, f"host{len(Host.made)}"
        while os.readlink(f"/proc/{pid}/ns/net") == os.readlink("/proc/self/ns/net") or \
                os.readlink(f"/proc/{pid}/root") == "/":
            assert self.keeper.poll() is None, "no network namespace can be made"
        subprocess.run(["ip", "link", "add", port, "type", "veth", "peer", "name", "eth0", "netns", str(pid)], check=True)
        subprocess.run(["ip", "link", "set", port, "master", "hosts", "up"], check=True)
        for words in (["link", "set", "lo", "up"], ["addr", "add", f"{self.address}/24", "dev", "eth0"],
                      ["link", "set", "eth0", "up"]):
            subprocess.run(["nsenter", "-t", str(pid), "-n", "ip", *words], check=True)

    def mount_disk(self, path: str) -> None:
        """One of its own there, as programs have it that write directly to disks: everywhere else lies a layer above one."""
        disk, there = self.folder / "layers" / path.replace("/", "-"), self.root / path.lstrip("/")
        disk.mkdir()
        there.mkdir(parents=True, exist_ok=True)
        mount("--bind", disk, there)

    def move(self, address: str) -> None:
        """To another address; nobody answers at the old one."""
        self.run(f"ip address del {self.address}/24 dev eth0; ip address add {address}/24 dev eth0").check_returncode()
        self.address = address
        self._tell_all()

    def destroy(self) -> None:
        """Cuts the host off the network and kills every process on it, as a power failure would."""
        self.run("ip link set eth0 down").check_returncode()
        network = os.readlink(f"/proc/{self.keeper.pid}/ns/net")
        for process in pathlib.Path("/proc").glob("[0-9]*"):  # enter() leaves only this test's processes visible
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                if os.readlink(process / "ns/net") == network:
                    os.kill(int(process.name), signal.SIGKILL)
        self.keeper.wait()

    def write(self, path: str, text: str, mode: int = 0o644) -> None:
        """As an editor does: a file that is there keeps its mode and owner."""
        file = self.root / path.lstrip("/")
        new = not file.exists()
        file.write_text(text, encoding="utf-8")
        if new:
            file.chmod(mode)

    def run(self, script: str, *, user: str = "root", timeout_s: int = 600) -> "subprocess.CompletedProcess[str]":
        """A shell in /root, ended by the first command that fails. Standard error is in stdout."""
        words = ["nsenter", "-t", str(self.keeper.pid), "-n", "-u", "-r", "-w", "--"]
        if user != "root":
            words += ["setpriv", f"--reuid={user}", f"--regid={user}", "--init-groups"]
        environment = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root",
                       "LC_ALL": "C.UTF-8", "DEBIAN_FRONTEND": "noninteractive"}
        folder = "/root" if user == "root" else "/"
        return subprocess.run([*words, "bash", "-euo", "pipefail", "-c", f"cd {folder}\n{script}"], env=environment,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              check=False, timeout=timeout_s)
