"""Several hosts on one machine, for what a single one cannot show. Each boots systemd in namespaces of its own, and has
a network address, a name and a root directory in which packages are installed. It starts as a fresh Debian with the
programs of the machine below: no service is enabled, and PostgreSQL has no cluster.

    folder = hosts.enter()                         # once, first: this process goes on in namespaces of its own
    host = hosts.Host(folder / "one", "10.0.0.1")  # its name is that of its folder, and resolves on every host
    host.run("apt install ./some.deb")             # CompletedProcess; a shell as root's
    host.write("/etc/some.ini", "…")
    host.reboot()

Needs root and cgroup v2. No address is reachable from outside, nor is anything outside reachable from a host. A host
cannot change the machine's clock, devices or kernel settings (host_boot.sh). Whatever was started ends with this
process, and no mount or control group stays. `ssh root@HOST COMMAND` works between hosts, without an SSH server.
"""
import contextlib
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import typing
import uuid

from own_mounts import unshare_mounts
from skips import NO_NAMESPACES, can_make_namespaces

HERE = pathlib.Path(__file__).resolve().parent
ENTERED = "HOLDFAST_TEST_NAMESPACES"  # set in the namespaces, to the temporary folder
PATIENCE_S = 180
SHARED = ("usr", "etc", "var/lib")  # changes go to a layer of the host's own
# What the machine below has set up or is just installing. The lists of apt are long to read, and nothing is fetched here.
NOT_INHERITED = ("etc/systemd/system/*", "etc/rc?.d/*", "etc/fstab", "etc/crypttab", "etc/machine-id", "etc/resolv.conf",
                 "etc/hosts", "etc/hostname", "etc/holdfast", "etc/postgresql/*", "var/lib/postgresql/*",
                 "usr/sbin/policy-rc.d", "var/lib/dpkg/updates/*", "var/lib/man-db/auto-update", "var/lib/apt/lists",
                 "var/lib/systemd/timers")
# These concern the kernel or a console.
MASKED = ("dev-hugepages.mount", "proc-sys-fs-binfmt_misc.automount", "sys-fs-fuse-connections.mount",
          "sys-kernel-config.mount", "sys-kernel-debug.mount", "sys-kernel-tracing.mount", "systemd-binfmt.service",
          "systemd-modules-load.service", "systemd-sysctl.service", "systemd-udevd.service", "systemd-random-seed.service",
          "systemd-journald-audit.socket", "systemd-logind.service", "getty.target")
WITHOUT_CAPABILITIES = ["setpriv", "--bounding-set=-sys_time,-wake_alarm,-block_suspend,-sys_module,-sys_boot,-sys_rawio,"
                        "-mknod,-syslog,-sys_pacct,-sys_tty_config,-audit_control,-audit_read,-mac_admin,-mac_override"]
ENVIRONMENT = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root",
               "LC_ALL": "C.UTF-8", "DEBIAN_FRONTEND": "noninteractive"}
SSH = """#!/usr/bin/python3 -IS
# ssh root@HOST COMMAND: the test runs the command there, with the standard streams of this process.
import socket, sys
address = socket.gethostbyname(sys.argv[1].removeprefix("root@"))
with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as test:
    test.connect("/.ssh")
    socket.send_fds(test, [" ".join([address, *sys.argv[2:]]).encode()], [0, 1, 2])
    sys.exit(int(test.recv(16)))
"""


def control_group(folder: pathlib.Path) -> typing.Optional[pathlib.Path]:
    """The place for the control groups of a test's hosts: a child of this process's group. None without cgroup v2."""
    mounts = [line.split() for line in pathlib.Path("/proc/self/mounts").read_text(encoding="utf-8").splitlines()]
    points = [words[1] for words in mounts if words[2] == "cgroup2" and "rw" in words[3].split(",")]
    own = pathlib.Path("/proc/self/cgroup").read_text(encoding="utf-8").rpartition("0::/")[2].strip()
    return pathlib.Path(points[0], own, folder.name) if points else None


def remove_control_group(group: typing.Optional[pathlib.Path]) -> None:
    """With its children. Killed processes take a moment to leave them."""
    deadline = time.monotonic() + PATIENCE_S
    while group and group.exists():
        for path, _, _ in os.walk(group, topdown=False):
            with contextlib.suppress(OSError):
                os.rmdir(path)
        assert time.monotonic() < deadline, f"{group} still has processes"
        time.sleep(0.01)


def enter(prepare: typing.Callable[[pathlib.Path], object] = lambda folder: None) -> pathlib.Path:
    """Starts this program again in its own mount, network and process namespaces, and ends with its status. Returns
    there, with a temporary folder. prepare(folder) runs before, outside the namespaces."""
    if ENTERED in os.environ:
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        subprocess.run(["ip", "link", "add", "hosts", "type", "bridge"], check=True)
        subprocess.run(["ip", "link", "set", "hosts", "up"], check=True)
        return pathlib.Path(os.environ[ENTERED])
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # so that the folder and the control groups are removed
    with tempfile.TemporaryDirectory(prefix="holdfast-hosts-") as name:
        folder = pathlib.Path(name)
        folder.chmod(0o755)
        prepare(folder)
        try:
            done = subprocess.run(["unshare", *unshare_mounts(), "--net", "--pid", "--fork", "--kill-child", "--mount-proc",
                                   "--", sys.executable, *sys.argv], env={**os.environ, ENTERED: name}, check=False)
        finally:
            remove_control_group(control_group(folder))
    sys.exit(done.returncode)


def enter_or_skip() -> pathlib.Path:
    """As enter, but skips the test if namespaces are not permitted."""
    if ENTERED not in os.environ and not can_make_namespaces():
        print(f"SKIPPED: {NO_NAMESPACES}")
        sys.exit(77)
    return enter()


def skip_unless_bootable() -> None:
    """Ends the test as skipped if this machine cannot boot a Host."""
    programs = ("unshare", "nsenter", "ip", "setpriv", "pgrep", "/lib/systemd/systemd")
    if not all(map(shutil.which, programs)) or not control_group(HERE) or not can_make_namespaces():
        print(f"SKIPPED: hosts need root with CAP_SYS_ADMIN and CAP_NET_ADMIN, a writable cgroup v2 and {', '.join(programs)}")
        sys.exit(77)


def mount(*words: object) -> None:
    subprocess.run(["mount", *map(str, words)], check=True)


def in_group(group: pathlib.Path) -> list[str]:
    """Words before a command that runs in this control group."""
    return ["sh", "-c", 'echo 0 > "$0/cgroup.procs" && exec "$@"', str(group)]


class Host:
    made: "list[Host]" = []

    def __init__(self, folder: pathlib.Path, address: str, name: str = "") -> None:
        self.folder, self.root, self.address, self.name = folder, folder / "root", address, name or folder.name
        groups = control_group(pathlib.Path(os.environ[ENTERED]))
        assert groups, "there is no cgroup v2"
        self.group = groups / str(len(Host.made))
        self.names = [self.name]
        self.init = 0  # the pid of its systemd; 0 while it is off
        self._make_root()
        self._make_fresh()
        self.keeper = subprocess.Popen(["unshare", "--net", "sleep", "infinity"])  # its network outlives a reboot
        self._join_network()
        Host.made.append(self)
        self._tell_all()
        self._listen_for_ssh()
        self.boot()

    @staticmethod
    def _tell_all() -> None:
        """A name belongs to the newest host that has it. As on Debian, a host's own name is a loopback address there."""
        addresses = {name: host.address for host in Host.made for name in host.names}
        for host in Host.made:
            known = addresses | {"localhost": "127.0.0.1", host.name: "127.0.1.1"}
            host.write("/etc/hosts", "".join(f"{address} {name}\n" for name, address in known.items()))

    def _make_root(self) -> None:
        self.root.mkdir(parents=True)
        mount("--bind", "--make-shared", self.root, self.root)  # the host sees what is mounted there later
        (self.folder / "layers").mkdir()
        if subprocess.run(["stat", "-f", "-c", "%T", self.folder], capture_output=True, text=True,
                          check=True).stdout.strip() == "overlayfs":  # as in a container: no layer can lie on another
            mount("-t", "tmpfs", "tmpfs", self.folder / "layers")
        for name in ("bin", "sbin", "lib", "lib32", "lib64", "libx32"):
            if os.path.islink(f"/{name}"):
                (self.root / name).symlink_to(os.readlink(f"/{name}"))
        for name in SHARED:
            layers = [self.folder / "layers" / name / kind for kind in ("upper", "work")]
            for path in (*layers, self.root / name):
                path.mkdir(parents=True)
            mount("-t", "overlay", "overlay", "-o", f"lowerdir=/{name},upperdir={layers[0]},workdir={layers[1]}",
                  self.root / name)
        for name in ("root", "run", "var/log/journal", "var/cache", "proc", "sys", "dev", "tmp", "var/tmp", "mnt"):
            (self.root / name).mkdir(parents=True)
        (self.root / "var/run").symlink_to("/run")
        for name, mode in (("tmp", 0o1777), ("var/tmp", 0o1777), ("root", 0o700)):
            (self.root / name).chmod(mode)

    def _make_fresh(self) -> None:
        for path in [path for pattern in NOT_INHERITED for path in self.root.glob(pattern)]:
            if path.is_dir() and not path.is_symlink():
                shutil.rmtree(path)
            else:
                path.unlink()
        for unit in MASKED:
            (self.root / "etc/systemd/system" / unit).symlink_to("/dev/null")
        self.write("/etc/machine-id", uuid.uuid4().hex + "\n")
        self.write("/etc/hostname", self.name + "\n")
        self.write("/etc/nsswitch.conf", "passwd: files\ngroup: files\nshadow: files\nhosts: files\n")
        self.write("/usr/local/bin/ssh", SSH, 0o755)
        for name in ("etc", "var"):  # or the boot would rebuild caches, as after an update of /usr
            self.write(f"/{name}/.updated", "")

    def _join_network(self) -> None:
        pid, port = self.keeper.pid, f"host{len(Host.made)}"
        while os.readlink(f"/proc/{pid}/ns/net") == os.readlink("/proc/self/ns/net"):
            assert self.keeper.poll() is None, "no network namespace can be made"
        subprocess.run(["ip", "link", "add", port, "type", "veth", "peer", "name", "eth0", "netns", str(pid)], check=True)
        subprocess.run(["ip", "link", "set", port, "master", "hosts", "up"], check=True)
        for words in (["link", "set", "lo", "up"], ["addr", "add", f"{self.address}/24", "dev", "eth0"],
                      ["link", "set", "eth0", "up"]):
            subprocess.run(["nsenter", "-t", str(pid), "-n", "ip", *words], check=True)

    def _listen_for_ssh(self) -> None:
        def carry_out(client: socket.socket) -> None:
            with client:
                request, streams, _, _ = socket.recv_fds(client, 65536, 3)
                address, _, script = request.decode().partition(" ")
                address = self.address if address.startswith("127.") else address
                status = 255
                for host in [host for host in Host.made if host.address == address and host.init]:
                    status = subprocess.run(host.command(script, options=()), env=ENVIRONMENT, stdin=streams[0],
                                            stdout=streams[1], stderr=streams[2], check=False).returncode
                for stream in streams:
                    os.close(stream)
                client.send(str(status).encode())

        def accept() -> None:
            while True:
                threading.Thread(target=carry_out, args=[listener.accept()[0]], daemon=True).start()

        listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        listener.bind(str(self.root / ".ssh"))
        listener.listen()
        threading.Thread(target=accept, daemon=True).start()

    def boot(self) -> None:
        """Returns when systemd has started the units that are enabled."""
        self.group.mkdir(parents=True)
        mount("-t", "tmpfs", "-o", "mode=755,nosuid,nodev", "tmpfs", self.root / "run")
        with open(self.folder / "console", "ab") as console:
            self.machine = subprocess.Popen(
                [*in_group(self.group), "nsenter", "-t", str(self.keeper.pid), "-n", "unshare", "--mount", "--propagation",
                 "unchanged", "--pid", "--uts", "--ipc", "--cgroup", "--fork", "--kill-child", HERE / "host_boot.sh",
                 self.root, *WITHOUT_CAPABILITIES, "/lib/systemd/systemd", "--unit=multi-user.target"],
                env={"PATH": ENVIRONMENT["PATH"], "container": "holdfast-test"}, stdin=subprocess.DEVNULL, stdout=console,
                stderr=console, start_new_session=True)
        self._wait_for_boot(lambda: (self.root / "run/systemd/private").exists())
        self.init = int(subprocess.run(["pgrep", "--parent", str(self.machine.pid)], capture_output=True, check=True).stdout)
        self._wait_for_boot(lambda: self.run("systemctl is-active multi-user.target").returncode == 0)

    def _wait_for_boot(self, condition: typing.Callable[[], bool]) -> None:
        deadline = time.monotonic() + PATIENCE_S
        while not condition():
            assert self.machine.poll() is None and time.monotonic() < deadline, \
                f"{self.name} does not boot:\n{(self.folder / 'console').read_text()}{self.journal('--lines=40')}"
            time.sleep(0.05)

    def power_off(self, *, orderly: bool = True) -> None:
        """Unless orderly, every process is killed; what they have written stays, synced or not."""
        os.kill(self.init, signal.SIGRTMIN + 4 if orderly else signal.SIGKILL)
        self.init = 0
        self.machine.wait(PATIENCE_S)
        remove_control_group(self.group)
        subprocess.run(["umount", "--lazy", self.root / "run"], check=True)

    def reboot(self, *, orderly: bool = True) -> None:
        self.power_off(orderly=orderly)
        self.boot()

    def destroy(self) -> None:
        """Cuts the host off the network and kills every process on it, as a power failure would."""
        self.run("ip link set eth0 down").check_returncode()
        self.power_off(orderly=False)

    def mount_disk(self, path: str) -> None:
        """One of its own there, as programs have it that write directly to disks: everywhere else lies a layer above one."""
        disk, there = self.folder / "layers" / path.replace("/", "-"), self.root / path.lstrip("/")
        disk.mkdir()
        there.mkdir(parents=True, exist_ok=True)
        mount("--bind", disk, there)

    def add_name(self, name: str) -> None:
        """One more that resolves to this host."""
        self.names.append(name)
        self._tell_all()

    def move(self, address: str) -> None:
        """To another address; nobody answers at the old one."""
        self.run(f"ip address del {self.address}/24 dev eth0; ip address add {address}/24 dev eth0").check_returncode()
        self.address = address
        self._tell_all()

    def write(self, path: str, text: str, mode: int = 0o644) -> None:
        """As an editor does: a file that is there keeps its mode and owner."""
        file = self.root / path.lstrip("/")
        new = not file.exists()
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text, encoding="utf-8")
        if new:
            file.chmod(mode)

    def journal(self, *options: str) -> str:
        """What journalctl prints with these options, also while the host is off."""
        if self.init and self.machine.poll() is None:
            self.run("journalctl --sync")
        return subprocess.run(["journalctl", "--quiet", "--directory", self.root / "var/log/journal", *options],
                              capture_output=True, text=True, check=False).stdout

    def command(self, script: str, *, user: str = "root", options: typing.Sequence[str] = ("-euo", "pipefail")) -> list[str]:
        """The words that run a script on the host, for callers that need a terminal or a Popen. Pass ENVIRONMENT."""
        assert self.init, f"{self.name} is off"
        words = [*in_group(self.group / "init.scope"), "nsenter", "-t", str(self.init), "-m", "-u", "-i", "-n", "-p", "-C",
                 "-r", "-w", "--", *WITHOUT_CAPABILITIES]
        if user != "root":
            words += [f"--reuid={user}", f"--regid={user}", "--init-groups"]
        return [*words, "bash", *options, "-c", f"cd {'/root' if user == 'root' else '/'}\n{script}"]

    def run(self, script: str, *, user: str = "root", timeout_s: int = 600) -> "subprocess.CompletedProcess[str]":
        """A shell in /root, ended by the first command that fails. Standard error is in stdout."""
        return subprocess.run(self.command(script, user=user), env=ENVIRONMENT, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False, timeout=timeout_s)
