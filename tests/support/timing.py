"""Checks that involve an upper limit on real time, made independent of the machine's speed.

Prefer a proof by cause: a marker event, a counter, a clock that is moved (time_jump.py). Use this module only where a
constant of the product is the limit. A product that waits too long misses the limit in every attempt, whereas a machine
that stalls misses it in some. Therefore an attempt that was too slow is repeated; any other failure is final.

    for attempt in attempts():
        with attempt, within(2.5, "the node stops without waiting"):
            node.stop()
"""
import contextlib
import time
from collections.abc import Iterator
from types import TracebackType

ATTEMPTS_MIN = 4
PATIENCE_S = 60


class TooSlow(AssertionError):
    """The attempt proves nothing, because a step did not happen in time."""


class Attempt:
    """A context manager that suppresses TooSlow unless this is the last attempt. `number` starts at 0."""

    def __init__(self, number: int, is_last: bool) -> None:
        self.number, self.is_last, self.was_too_slow = number, is_last, False

    def __enter__(self) -> None:
        pass

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> bool:
        self.was_too_slow = isinstance(error, TooSlow) and not self.is_last
        if self.was_too_slow:
            print(f"attempt {self.number + 1} was too slow and is repeated: {error}", flush=True)
        return self.was_too_slow


def attempts() -> Iterator[Attempt]:
    """Yields attempts until one is in time: at least ATTEMPTS_MIN, and for at least PATIENCE_S."""
    end, number = time.monotonic() + PATIENCE_S, 0
    while True:
        attempt = Attempt(number, number + 1 >= ATTEMPTS_MIN and time.monotonic() > end)
        yield attempt
        if not attempt.was_too_slow:
            return
        number += 1


def in_time(condition: object, what: object) -> None:
    """An assertion that a correct product can fail on a slow machine."""
    if not condition:
        raise TooSlow(what)


@contextlib.contextmanager
def within(limit_s: float, what: str, excuses_failure: bool = False) -> Iterator[None]:
    """Raises TooSlow if the block takes limit_s or longer. A failed assertion in the block is final, unless the assertion
    only holds within the limit: excuses_failure says so."""
    begun = time.monotonic()

    def check() -> None:
        elapsed_s = time.monotonic() - begun
        in_time(elapsed_s < limit_s, f"{what}: {elapsed_s:.2f} s, the limit is {limit_s} s")
    try:
        yield
    except AssertionError:
        if excuses_failure:
            check()
        raise
    check()
