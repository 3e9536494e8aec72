"""Freezes processes by their ids, and waits until they have stopped."""
import contextlib
import os
import signal
from collections.abc import Iterator

from processes import is_stopped, wait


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
