"""What tests do to running programs with signals."""
import contextlib
import os
import re
import signal
from collections.abc import Iterator

from processes import Process, is_stopped, wait


@contextlib.contextmanager
def frozen(*pids: int) -> Iterator[None]:
    """The processes stand still during the block."""
    try:
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        wait("the processes are stopped", lambda: all(map(is_stopped, pids)), every_s=0.001)
        yield
    finally:
        for pid in pids:
            os.kill(pid, signal.SIGCONT)


def reload(process: Process, pattern: str = " reloaded ") -> None:
    """Sends SIGHUP, and waits for a new line of the log that matches. The spaces in the default exclude "not reloaded:"."""
    before = len(process.lines)
    process.child.send_signal(signal.SIGHUP)
    wait(f"{process.name} logs {pattern!r}", lambda: any(re.search(pattern, line) for line in process.lines[before:]))
