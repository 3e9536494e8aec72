"""A log collector that stops reading."""
import contextlib
import os

from . import NODE_TARGETS, Fault, kind


def fill(pipe: str) -> None:
    """Leaves no room for another byte. The collector discards these empty lines."""
    descriptor = os.open(pipe, os.O_WRONLY | os.O_NONBLOCK)
    try:
        for size in (4096, 1):
            with contextlib.suppress(BlockingIOError):
                while True:
                    os.write(descriptor, b"\n" * size)
    finally:
        os.close(descriptor)


@kind
class StuckLog(Fault):
    kind = "stuck-log"
    doc = ("Stops the reader of the process's standard error and fills the pipe, as a stuck log collector does. The process must "
           "keep serving.")
    targets = (*NODE_TARGETS, "gateway", "gID", "relay", "rID")
    needs = ("log-pipes",)
    on_request = True

    def act(self) -> None:
        for name in self.victims:
            collector = self.stand.collectors[name]
            collector.pause()
            fill(collector.pipe)

    def undo(self) -> None:
        for name in self.victims:
            self.stand.collectors[name].resume()
