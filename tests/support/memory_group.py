"""A memory control group without swap, below the group of this process. Both versions of control groups work.

    with MemoryGroup(2 * 10**9) as group:
        subprocess.run(group.command("holdfastd", "--help"))

With version 2, only a group without processes can have children with limits, so start the test in a group of its own:
`systemd-run --scope -p Delegate=yes TEST`. Whatever still runs in the new group at the end is killed.
"""
import contextlib
import os
import pathlib
import signal
import time

import skips

MOUNT = pathlib.Path("/sys/fs/cgroup")


def own_group() -> tuple[int, pathlib.Path]:
    """The version that has the memory controller, and this process's group in it."""
    lines = pathlib.Path("/proc/self/cgroup").read_text(encoding="utf-8").splitlines()
    paths = {controllers: path.lstrip("/") for _, controllers, path in (line.split(":", 2) for line in lines)}
    version, mount, path = (1, MOUNT / "memory", paths["memory"]) if "memory" in paths else (2, MOUNT, paths.get("", ""))
    return version, mount / path if (mount / path).is_dir() else mount  # a container sees its own group at the top


def delegate(parent: pathlib.Path) -> None:
    """Version 2: lets the children of a group have memory limits. This process moves into one of them first."""
    if "memory" in (parent / "cgroup.subtree_control").read_text().split():
        return
    if (parent / "cgroup.procs").read_text().split() != [str(os.getpid())]:
        raise OSError(f"{parent} has other processes; use systemd-run --scope -p Delegate=yes")
    (parent / "test").mkdir()
    (parent / "test/cgroup.procs").write_text("0")
    (parent / "cgroup.subtree_control").write_text("+memory")


class MemoryGroup:
    parent: "pathlib.Path | None" = None  # found once, because delegate moves this process

    def __init__(self, limit: int) -> None:
        self.limit = limit
        self.version, own = own_group()
        MemoryGroup.parent = MemoryGroup.parent or own
        self.path = MemoryGroup.parent / f"holdfast-test-{os.getpid()}"

    def __enter__(self) -> "MemoryGroup":
        """Skips the whole test if the group cannot be made."""
        try:
            if self.version == 2:
                delegate(self.path.parent)
            self.path.mkdir()
            self.write("memory.limit_in_bytes" if self.version == 1 else "memory.max", self.limit)
            if len(pathlib.Path("/proc/swaps").read_text(encoding="utf-8").splitlines()) > 1:
                self.write(*(("memory.memsw.limit_in_bytes", self.limit) if self.version == 1 else ("memory.swap.max", 0)))
        except OSError as error:
            with contextlib.suppress(OSError):
                self.path.rmdir()
            skips.skip_all(f"no memory control group can be made: {error}")
        return self

    def __exit__(self, *_: object) -> None:
        deadline = time.monotonic() + 60
        while (pids := self.processes()) and time.monotonic() < deadline:
            for pid in pids:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            time.sleep(0.1)
        self.path.rmdir()

    def write(self, name: str, value: int) -> None:
        with open(self.path / name, "r+", encoding="ascii") as file:
            file.write(str(value))

    def numbers(self, name: str) -> dict[str, int]:
        return {key: int(value) for key, value in map(str.split, (self.path / name).read_text().splitlines())}

    def command(self, *words: object) -> list[str]:
        """Arguments that run a command in the group."""
        return ["sh", "-c", 'echo $$ > "$0" && exec "$@"', str(self.path / "cgroup.procs"), *map(str, words)]

    def processes(self) -> list[int]:
        return [int(pid) for pid in (self.path / "cgroup.procs").read_text().split()]

    def kills(self) -> int:
        """How many processes the kernel has killed for lack of memory."""
        return self.numbers("memory.oom_control" if self.version == 1 else "memory.events")["oom_kill"]

    def used(self) -> tuple[int, int]:
        """Bytes in use now: without the cache of files, which the kernel can take back, and with it."""
        stat = self.numbers("memory.stat")
        total = int((self.path / ("memory.usage_in_bytes" if self.version == 1 else "memory.current")).read_text())
        return total - (stat["cache" if self.version == 1 else "file"] - stat["shmem"]), total
