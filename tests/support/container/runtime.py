"""Runs the tree of an image as a container runtime would, where no runtime can run. It needs root.

A container has its own mount, process and control group namespaces, an overlay of the image as its root, the user and the
memory limit that it is given, no capabilities, and no io_uring. It joins the network and host name of a Sandbox. Sandboxes
share a bridge with the test, and nothing else is reachable from them.

    with runtime.machine(build) as machine:      # the program starts again, in namespaces of its own
        container = Container(machine, machine.image("holdfast"), Sandbox(machine, "name"), Spec(...))
"""
import contextlib
import dataclasses
import itertools
import json
import os
import pathlib
import shlex
import signal
import subprocess
import sys
import time
import typing
from collections.abc import Callable, Iterator

import hosts
from skips import NO_NAMESPACES, can_make_namespaces, skip_all, skip_part

ADDRESS = "10.0.0.1"  # of the test itself
GROUP = "CONTAINER_TEST_GROUP"  # the variable that names the test's memory control group
WITHOUT_IO_URING = pathlib.Path(__file__).resolve().parent.parent / "without_io_uring.py"
POLL_S = 0.3
T = typing.TypeVar("T")


def wait_for(what: str, probe: Callable[[], T], timeout_s: float = 300) -> T:
    deadline = time.monotonic() + timeout_s
    while not (result := probe()):
        assert time.monotonic() < deadline, f"waited in vain for this: {what}"
        time.sleep(POLL_S)
    return result


def run(*words: object) -> None:
    subprocess.run([str(word) for word in words], check=True)


@dataclasses.dataclass(frozen=True)
class Image:
    root: pathlib.Path
    config: dict[str, typing.Any]  # as in the OCI image specification


class Machine:
    def __init__(self, build: pathlib.Path, folder: pathlib.Path) -> None:
        self.images, self.folder = build / "containers", folder
        self.group = pathlib.Path(os.environ[GROUP]) if os.environ[GROUP] else None
        self.numbers = itertools.count(2)
        self.containers: list[Container] = []
        run("ip", "address", "add", f"{ADDRESS}/16", "dev", "hosts")

    def image(self, name: str) -> Image:
        return Image(self.images / name / "root", json.loads((self.images / name / "config.json").read_text(encoding="utf-8")))

    def print_logs(self) -> None:
        for container in self.containers:
            print(f"--- {container.folder.name}: exit status {container.process.poll()}", *container.log().splitlines()[-25:],
                  sep="\n", flush=True)


def limit_file(group: pathlib.Path) -> pathlib.Path:
    return group / ("memory.limit_in_bytes" if (group / "tasks").exists() else "memory.max")


def make_group(name: str) -> pathlib.Path | None:
    """A new memory control group below that of this process."""
    groups = dict(line.split(":", 2)[1:] for line in pathlib.Path("/proc/self/cgroup").read_text(encoding="utf-8").splitlines())
    group = pathlib.Path("/sys/fs/cgroup" + (f"/memory{groups['memory']}" if "memory" in groups else groups.get("", "")), name)
    with contextlib.suppress(OSError):
        group.mkdir()
        if limit_file(group).name != "memory.max":
            return group
        try:
            (group / "cgroup.subtree_control").write_text("+memory", encoding="utf-8")
            return group
        except OSError:
            group.rmdir()
    skip_part("memory limits", "this process cannot create a memory control group")
    return None


@contextlib.contextmanager
def machine(build: pathlib.Path) -> Iterator[Machine]:
    if not can_make_namespaces():
        skip_all(NO_NAMESPACES)
    if not (build / "containers/postgres/config.json").exists():
        skip_all(f"there are no images: run tests/support/container/images.py {build}")
    if os.environ.get(hosts.ENTERED):
        made = Machine(build, hosts.enter())
        try:
            yield made
        except BaseException:
            made.print_logs()
            raise
        return
    group = make_group(f"holdfast-containers-{os.getpid()}")
    os.environ[GROUP] = str(group or "")
    try:
        hosts.enter()
    finally:
        hosts.remove_control_group(group)


class Sandbox:
    """A host name and a network. No two sandboxes ever have the same address."""

    def __init__(self, on: Machine, hostname: str, connected: bool = True) -> None:
        number = next(on.numbers)
        self.hostname, self.address = hostname, f"10.0.{number // 250}.{number % 250 + 1}" if connected else "127.0.0.1"
        self.hosts_file = on.folder / f"hosts-{number}"
        self.hosts_file.touch()
        self.hosts_file.chmod(0o644)
        self.resolve({})
        self.keeper = subprocess.Popen(["unshare", "--net", "--uts", "sh", "-c", 'hostname "$0" && echo && exec sleep infinity',
                                        hostname], stdout=subprocess.PIPE)
        assert self.keeper.stdout.readline(), "no namespace can be made"
        self.enter = ["nsenter", "-t", str(self.keeper.pid), "-n", "-u"]
        run(*self.enter, "ip", "link", "set", "lo", "up")
        if connected:
            run("ip", "link", "add", f"port{number}", "type", "veth", "peer", "name", "eth0", "netns", self.keeper.pid)
            run("ip", "link", "set", f"port{number}", "master", "hosts", "up")
            run(*self.enter, "sh", "-ec", f"ip address add {self.address}/16 dev eth0; ip link set eth0 up")

    def resolve(self, names: dict[str, str]) -> None:
        """Replaces the names that it knows. One write of a fixed size, so that a reader never sees an empty file."""
        names = {"localhost": "127.0.0.1", **names, self.hostname: self.address}
        lines = [f"{address} {name}\n" for name, address in names.items()]
        with self.hosts_file.open("r+", encoding="utf-8") as file:
            file.write("".join(lines).ljust(2048, "\n"))

    def remove(self) -> None:
        self.keeper.kill()
        self.keeper.communicate()


@dataclasses.dataclass
class Spec:
    command: list[str]
    environment: dict[str, str] = dataclasses.field(default_factory=dict)
    mounts: list[tuple[pathlib.Path | None, str, bool]] = dataclasses.field(default_factory=list)  # source, target, read-only
    user: str = ""  # UID:GID; the image's if empty
    read_only: bool = False
    memory_bytes: int = 0
    open_files: int = 0
    directory: str = "/"


class Runnable:
    """A container of any engine."""

    def inside(self, command: list[str]) -> list[str]:
        raise NotImplementedError

    def run(self, *command: str) -> "subprocess.CompletedProcess[str]":
        return subprocess.run(self.inside(list(command)), stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)

    def output(self, *command: str) -> str:
        done = self.run(*command)
        assert done.returncode == 0, f"exit status {done.returncode} of {command}:\n{done.stdout}{done.stderr}"
        return done.stdout


class Container(Runnable):
    """Starts at once. A mount without a source is a tmpfs. Without `streams`, the output goes to log()."""

    def __init__(self, on: Machine, image: Image, sandbox: Sandbox, spec: Spec, streams: list[int] | None = None) -> None:
        self.image, self.sandbox, self.spec = image, sandbox, spec
        self.folder = on.folder / f"{sandbox.hostname}.{next(on.numbers)}"
        self.folder.mkdir()
        self.group = on.group / self.folder.name if on.group and spec.memory_bytes else None
        self.prefix = [sys.executable, str(WITHOUT_IO_URING)]
        if self.group:
            self.group.mkdir()
            limit_file(self.group).write_text(str(spec.memory_bytes), encoding="utf-8")
            self.prefix += ["sh", "-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"', str(self.group)]
        start = shlex.join(["unshare", "--root=root", f"--wd={spec.directory}", *self._as_user(spec.command)])
        with (self.folder / "log").open("w", encoding="utf-8") as log:
            stdin, stdout, stderr = streams or (subprocess.DEVNULL, log, log)
            self.process = subprocess.Popen(
                [*self.prefix, *sandbox.enter, "unshare", "--mount", "--cgroup", "--pid", "--fork", "--kill-child",
                 "sh", "-ec", f"{self._mount_script()}\ntouch ../started\nexec {start}"],
                cwd=self.folder, stdin=stdin, stdout=stdout, stderr=stderr)
        on.containers.append(self)
        wait_for("the container starts", lambda: (self.folder / "started").exists() or not self.is_running())

    def _mount_script(self) -> str:
        lines = ["mkdir layer; mount -t tmpfs -o mode=755 layer layer; cd layer; mkdir upper work root",
                 f"mount -t overlay -o lowerdir={self.image.root},upperdir=upper,workdir=work overlay root",
                 "mount -t proc proc root/proc; mount -t tmpfs -o mode=755 dev root/dev; ln -s /proc/self/fd root/dev/fd",
                 "for n in null zero random urandom; do touch root/dev/$n; mount --bind /dev/$n root/dev/$n; done",
                 "rm -f root/etc/resolv.conf; touch root/etc/hosts",
                 f"mount --bind -o ro {self.sandbox.hosts_file} root/etc/hosts"]
        mounts = [(None, "/dev/shm", False), *self.spec.mounts]
        if self.group:
            mounts.append((self.group, "/sys/fs/cgroup" + ("/memory" if (self.group / "tasks").exists() else ""), True))
        for source, target, read_only in mounts:
            target = "root" + target.replace("/var/run/", "/run/")  # an absolute link in the image
            kind = f"--bind {source}" if source else "-t tmpfs tmpfs"
            lines.append(f"mkdir -p {target}; mount -o {'ro' if read_only else 'rw'} {kind} {target}")
        if self.spec.read_only:
            lines.append("mount -o remount,bind,ro root")
        if self.spec.open_files:
            lines.append(f"ulimit -n {self.spec.open_files} 2>/dev/null || true")  # the hard limit may be lower
        return "\n".join(lines)

    def _as_user(self, command: list[str]) -> list[str]:
        user = self.spec.user or self.image.config.get("User")
        variables = [*self.image.config["Env"], "HOME=/nonexistent", *map("=".join, self.spec.environment.items())]
        drop = ["setpriv", f"--reuid={user.split(':')[0]}", f"--regid={user.split(':')[1]}", "--clear-groups",
                "--bounding-set=-all"] if user else []
        return [*drop, "env", "-i", *variables, *command]

    def _first_process(self) -> int:
        pid = self.process.pid
        return int(pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text(encoding="utf-8"))

    def inside(self, command: list[str]) -> list[str]:
        """The command line that runs a command in this container, as `exec` does."""
        return [*self.prefix, "nsenter", "-t", str(self._first_process()), "-m", "-n", "-u", "-p", "-C", "-r", "-w",
                *self._as_user(command)]

    def is_running(self) -> bool:
        return self.process.poll() is None

    def signal(self, number: int) -> None:
        with contextlib.suppress(FileNotFoundError, ValueError, ProcessLookupError):  # it has ended
            os.kill(self._first_process(), number)

    def stop(self, grace_s: float) -> int:
        """Returns the exit status, which is not 0 if the grace period was too short."""
        self.signal(signal.Signals[self.image.config.get("StopSignal") or "SIGTERM"])
        try:
            return self.process.wait(grace_s)
        except subprocess.TimeoutExpired:
            return self.kill()

    def kill(self) -> int:
        self.signal(signal.SIGKILL)
        return self.process.wait()

    def log(self) -> str:
        return (self.folder / "log").read_text(encoding="utf-8", errors="replace")
