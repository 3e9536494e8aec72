"""A Debian guest with Docker, emulated by QEMU. It has no network card; a root shell on a serial port runs the test's commands.

While the guest computes, its clock counts instructions instead of real time. Its programs thus see a processor that executes a
billion instructions a second, however slow the emulation is, and the product runs with its own timeouts and health checks.
"""
import contextlib
import pathlib
import shlex
import subprocess
import tempfile
from collections.abc import Iterator

from container.guest import disks
from skips import skip_all

QEMU = ["setpriv", "--pdeathsig=KILL", "qemu-system-x86_64", "-nodefaults", "-display", "none", "-nic", "none", "-no-reboot",
        "-accel", "tcg,tb-size=1024", "-cpu", "Westmere", "-m", "4G", "-icount", "shift=0", "-rtc", "clock=vm"]
# With fixed addresses and without mitigations, QEMU translates less code.
KERNEL = "root=/dev/vda rootfstype=ext4 rw console=ttyS0 quiet panic=-1 norandmaps mitigations=off init_on_alloc=0 tsc=reliable"
STATUS = "guest: status "


class Guest:
    def __init__(self, prepared: pathlib.Path, folder: pathlib.Path) -> None:
        """Changes to the prepared disks go to `folder`."""
        self.console = folder / "console"
        self.command = [*QEMU, "-kernel", prepared / "kernel", "-initrd", prepared / "initrd", "-append", KERNEL,
                        "-serial", f"file:{self.console}", "-serial", "stdio"]
        for name in disks.NAMES:
            subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", "-F", "raw", "-b", prepared / name, folder / name],
                           check=True)
            self.command += ["-drive", f"file={folder / name},format=qcow2,if=virtio,cache=unsafe"]
        self._boot()

    def _boot(self) -> None:
        self.qemu = subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, errors="replace")
        self._print_until_status()

    def _print_until_status(self) -> int:
        for line in self.qemu.stdout:
            text, is_last, status = line.partition(STATUS)
            print(text, end="", flush=True)
            if is_last:
                return int(status)
        raise AssertionError(f"the guest has ended:\n{self.console.read_text(encoding='utf-8', errors='replace')[-4000:]}")

    def do(self, *command: str) -> None:
        print(f"{shlex.join(command)} </dev/null; echo {STATUS}$?", file=self.qemu.stdin, flush=True)
        status = self._print_until_status()
        assert status == 0, f"exit status {status} of {command}"

    def switch_off(self) -> None:
        self.qemu.kill()
        self.qemu.communicate()

    def cut_power(self) -> None:
        """Loses what Docker and its containers have not synced, and boots again. The test's files are on another disk."""
        self.do("sync", "--file-system", str(disks.HOME))
        self.switch_off()
        self._boot()


@contextlib.contextmanager
def booted(build: pathlib.Path) -> Iterator[Guest]:
    prepared = build / "docker"
    if not all((prepared / name).exists() for name in disks.NAMES):
        skip_all(disks.obstacle() or f"there are no disks: run tests/support/container/guest/disks.py {build}")
    with tempfile.TemporaryDirectory(dir=prepared) as folder:
        guest = Guest(prepared, pathlib.Path(folder))
        try:
            yield guest
        finally:
            guest.switch_off()
