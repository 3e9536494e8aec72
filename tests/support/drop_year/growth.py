"""Measures each week of a year without restarts."""
import collections
import contextlib
import gc
import pathlib
import re
import sys
import time
from collections.abc import Iterator

import harness
from drop_year.comparison import SERVICES_CPU, TIME, Week, twin_is_due
from drop_year.host import EVENTS_MAX, Host
from drop_year.twin import Link
from processes import children
from served_host import BACKUP, SERVICES

sys.path.append(str(harness.ROOT / "tests/bench"))
from peers import used_s  # noqa: E402

MIB = 1 << 20
# With setup's options, the log keeps up to 10,000 writes of 4 KiB, 8 MiB of batches and 2 MiB of trailing entries.
# They can touch five segments of 16 MiB, and two more are spares.
SEGMENTS_MAX = 7
USUAL_LOG_MIB = 4 * 16  # The limit of disk use is a share of the whole directory.
POSTGRES_SETTINGS = ("max_parallel_workers=0",)  # They end with their query, so their CPU time would be missed.
# The backup's dump connects as holdfastctl, and the test as psql.
POSTGRES_PIDS = """SELECT pid FROM pg_stat_activity
                   WHERE backend_type <> 'autovacuum worker' AND application_name NOT IN ('holdfastctl', 'psql')"""


def resident_mib(pid: int) -> float:
    status = pathlib.Path(f"/proc/{pid}/status").read_text(encoding="utf-8")
    return int(re.findall(r"^VmRSS:\s*(\d+)", status, re.MULTILINE)[0]) / 1024


def is_segment(path: pathlib.Path) -> bool:
    """A file of the log: in use, spare, or a spare that is being written."""
    return re.fullmatch(r"(spare-)?[0-9a-f]{16}\.(wal|tmp)", path.name) is not None


def disk_without_segments_mib(folder: pathlib.Path) -> float:
    blocks = 0
    for path in folder.rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            blocks += 0 if is_segment(path) else path.stat().st_blocks
    return blocks * 512 / MIB


class Growth:
    def __init__(self, host: Host) -> None:
        self.host = host
        self.link: Link | None = None
        self.weeks: list[Week] = []
        self.partner_weeks: list[Week] = []  # of the installation at the link's other end
        self.warm_up_weeks: int | None = None  # until the event ring has wrapped and the log has dropped its first segment
        self.busy_s: dict[str, float] = collections.defaultdict(float)

    def needs_twin(self, year_weeks: int) -> bool:
        return self.link is None and twin_is_due(len(self.weeks), year_weeks, self.warm_up_weeks)

    def meet(self) -> None:
        if self.link:
            self.link.meet()

    def _read_cpu_s(self) -> dict[tuple[str, int], float]:
        """By service and process. The backup and autovacuum follow their own timers and not the drops, so they are left out."""
        cpu_s = {(name, pid): used_s(pid) for name, pid in self.host.pids().items() if name != BACKUP}
        for [pid] in self.host.sql(POSTGRES_PIDS):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                cpu_s["PostgreSQL", int(pid)] = used_s(int(pid))
        return cpu_s

    @contextlib.contextmanager
    def busy(self) -> Iterator[None]:
        """Counts as the drop's time, until its events are delivered."""
        self.meet()
        cpu_before_s = self._read_cpu_s()
        begun_s, generator_before_s = time.monotonic(), time.process_time()
        yield
        self.host.wait_delivered()
        self.busy_s[TIME] += time.monotonic() - begun_s
        generator_s = time.process_time() - generator_before_s
        for (name, pid), total_s in self._read_cpu_s().items():
            drop_s = total_s - cpu_before_s.get((name, pid), 0)
            self.busy_s[SERVICES_CPU] += drop_s
            self.busy_s[f"CPU time of {name}"] += drop_s
        self.busy_s["CPU time of the load generator"] += generator_s

    def _read_sizes(self) -> dict[str, float]:
        pids, sizes_mib = self.host.pids(), {}
        for service in SERVICES:
            workers = children(pids[service]) if service != BACKUP else []
            sizes_mib[f"Memory of {service}"] = sum(map(resident_mib, [pids[service], *workers]))
        sizes_mib["Disk of the node, with four segments"] = USUAL_LOG_MIB + disk_without_segments_mib(self.host.dir / "data")
        return sizes_mib

    def end_week(self, title: str) -> None:
        segments = [path.name for path in (self.host.dir / "data/log").iterdir() if is_segment(path)]
        week = Week(dict(self.busy_s), self._read_sizes(), sum(not name.startswith("spare-") for name in segments))
        self.weeks.append(week)
        self.busy_s.clear()
        gc.freeze()  # The clients' growing books must not slow down the load generator.
        figures = " ".join(f"{value:.2f}" for value in (*week.times_s.values(), *week.sizes_mib.values()))
        print(f"{title}: {figures}; {week.segments_in_use} of {len(segments)} segments in use", flush=True)
        assert len(segments) <= SEGMENTS_MAX, f"the log has grown: {sorted(segments)}"
        if self.warm_up_weeks is None and self._has_wrapped():
            self.warm_up_weeks = len(self.weeks)
        if self.link:
            self.partner_weeks.append(self.link.meet(week))

    def _has_wrapped(self) -> bool:
        first_log_file = self.host.dir / "data/log/0000000000000001.wal"
        return self.host.ctl_json("persist", "status")["events_next"] > EVENTS_MAX and not first_log_file.exists()
