"""The two ways in which a year passes: by jumps of the wall clock, or in real time with short periods.

Both have the same interface. A drop's periods are multiples of `hour_s`, and `retention_s` is the cluster's
idempotency-retention.
"""
import os
import pathlib
import shutil
import sys
import tempfile
import time

from drop_year.host import Host
from faultclock import FaultClock

HOUR_S = 3600
DAY_S = 24 * HOUR_S
WEEK_S = 7 * DAY_S
LIBRARY = "libfaultclock.so"


def enter_shifted_time(build: pathlib.Path) -> pathlib.Path:
    """Starts this script again with libfaultclock, so that the clients, the services and PostgreSQL share one clock.
    There, it returns the clock's folder, which the caller removes."""
    if "FAULTCLOCK_CONTROL" not in os.environ:
        folder = pathlib.Path(tempfile.mkdtemp(prefix="holdfast-year-clock-"))
        folder.chmod(0o755)  # PostgreSQL runs as another user.
        library = shutil.copy(build / "tests/faults" / LIBRARY, folder)
        os.execve(sys.executable, [sys.executable, *sys.argv], {**os.environ, **FaultClock(library, folder).environment})
    return pathlib.Path(os.environ["FAULTCLOCK_CONTROL"]).parent


class ShiftedClock:
    hour_s: float = HOUR_S
    retention_s: float = DAY_S
    week_s: float = WEEK_S

    def __init__(self, folder: pathlib.Path, host: Host) -> None:
        self.clock = FaultClock(folder / LIBRARY, folder)
        self.host = host

    def jump(self, seconds: float) -> None:
        """The host must be stopped, because cluster time follows the wall clock only at a start."""
        jump_ms = round(seconds * 1000)
        offset_ms = self.clock.words["wall"] + jump_ms
        self.clock.set(wall=offset_ms, files=offset_ms)
        for path in self.host.dir.glob("backup/*/*"):  # The backup's files age too. lstat reports their true times.
            modified_ns = path.lstat().st_mtime_ns - jump_ms * 1_000_000
            os.utime(path, ns=(modified_ns, modified_ns))

    def pass_until(self, moment_s: float) -> None:
        self.host.stop()
        self.jump(moment_s - time.time())
        self.host.start()

    def next_opening_s(self, last_opening_s: float) -> float:
        return last_opening_s + WEEK_S


class RealClock:
    def __init__(self, hour_s: float) -> None:
        self.hour_s = hour_s
        self.retention_s = hour_s
        self.week_s = 6 * hour_s

    def pass_until(self, moment_s: float) -> None:
        time.sleep(max(0.0, moment_s - time.time()))

    def next_opening_s(self, _last_opening_s: float) -> float:
        return time.time() + self.hour_s / 4


Clock = ShiftedClock | RealClock
