"""The twin: a second, younger installation in a process of its own, whose drops run at the same moments as the year's."""
import contextlib
import multiprocessing
from collections.abc import Callable, Iterator
from multiprocessing.connection import Connection
from typing import Any


class Link:
    """One end of the connection between the year and its twin."""

    def __init__(self, connection: Connection) -> None:
        self.connection = connection

    def meet(self, message: Any = None) -> Any:
        """Waits until the other side has called this too, and returns its message."""
        try:
            self.connection.send(message)
            return self.connection.recv()
        except (EOFError, ConnectionError):
            raise AssertionError("the other installation has failed") from None


@contextlib.contextmanager
def started_twin(run: Callable[..., None], *arguments: Any) -> Iterator[Link]:
    """Calls run(link, *arguments) in a new process, which must end without an error."""
    context = multiprocessing.get_context("spawn")  # The caller has threads, so it must not fork.
    ours, theirs = context.Pipe()
    process = context.Process(target=run, args=(Link(theirs), *arguments), name="twin")
    process.start()
    theirs.close()
    try:
        yield Link(ours)
    finally:
        ours.close()  # A twin that still runs fails at its next meeting. A signal could interrupt its cleanup.
        process.join()
    assert process.exitcode == 0, f"the twin exited with status {process.exitcode}"
