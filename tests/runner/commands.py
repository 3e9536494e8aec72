"""Runs commands one at a time, in the foreground or at low priority in the background."""
import os
import pathlib
import signal
import subprocess
import tempfile
import threading

from node import end_group

LOW_PRIORITY = str(pathlib.Path(__file__).resolve().with_name("low-priority"))
FAILURE_LINES = 60


class Commands:
    def __init__(self, *, background: bool) -> None:
        self.background = background
        self.child: subprocess.Popen[bytes] | None = None
        self.stopped = False
        self.lock = threading.Lock()

    def call(self, *command: str, **environment: str) -> bool:
        """In the background, the output appears at the end, so that it is not mixed with that of the foreground."""
        if not self.background:
            return self.run(command, environment, None)
        good, output = self.capture(command, environment)
        print(output, end="")
        return good

    def quietly(self, *command: str, **environment: str) -> bool:
        """Shows the output only if the command fails."""
        good, output = self.capture(command, environment)
        if not good:
            print("\n".join(output.splitlines()[-FAILURE_LINES:]))
        return good

    def stop(self) -> None:
        """Ends the running command and waits for it. Its caller and all later ones get a KeyboardInterrupt."""
        with self.lock:
            self.stopped = True
        if self.child and self.child.poll() is None:
            if self.background:
                end_group(self.child.pid, signal.SIGTERM)
            else:
                self.child.terminate()
            self.child.wait()

    def capture(self, command: tuple[str, ...], environment: dict[str, str]) -> tuple[bool, str]:
        with tempfile.TemporaryFile("w+", errors="replace") as log:
            good = self.run(command, environment, log.fileno())
            log.seek(0)
            return good, log.read()

    def run(self, command: tuple[str, ...], environment: dict[str, str], output: int | None) -> bool:
        with self.lock:
            if self.stopped:
                raise KeyboardInterrupt
            self.child = subprocess.Popen(
                (LOW_PRIORITY, *command) if self.background else command, env={**os.environ, **environment},
                stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=self.background)
        status = self.child.wait()
        if self.stopped:
            raise KeyboardInterrupt
        return status == 0
