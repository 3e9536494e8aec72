"""The control file of libfaultclock.so (README.md), for tests in Python.

    clock = FaultClock(library, directory, "node-1")  # library: build/tests/faults/libfaultclock.so
    node.environment.update(clock.environment)        # before it is started
    clock.set(wall=3600000)                           # ms; while the process runs
    clock.set(monotonic_ppm=10000)                    # what is not named stays
"""
import pathlib
import time

from faultio import preload


class FaultClock:
    def __init__(self, library, directory, name="clock", keep=False):
        """keep: what the file says stays."""
        self.control = pathlib.Path(directory).resolve() / (name + ".clock")
        self.words = {"wall": 0, "suspended": 0, "wall_ppm": 0, "monotonic_ppm": 0, "files": 0}
        self.environment = {**preload(library), "FAULTCLOCK_CONTROL": str(self.control)}
        if not (keep and self.control.exists()):
            self.set()

    def set(self, **words):
        unknown = set(words) - set(self.words)
        assert not unknown, unknown
        self.words.update(words)
        temporary = self.control.with_name(self.control.name + ".new")
        temporary.write_text(" ".join(f"{k}={v}" for k, v in self.words.items()) + "\n")
        temporary.rename(self.control)
        time.sleep(0.02)  # the process looks every few milliseconds
