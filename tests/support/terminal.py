"""holdfastctl in a terminal of its own, as its user sees it."""
import fcntl
import os
import pty
import select
import struct
import subprocess
import termios
import time


class Terminal:
    def __init__(self, arguments, environment, width=80, height=24):
        self.end, theirs = pty.openpty()
        self.resize(width, height)
        self.before = termios.tcgetattr(self.end)
        self.process = subprocess.Popen(arguments, stdin=theirs, stdout=theirs, stderr=theirs, start_new_session=True,
                                        env={**environment, "TERM": "xterm"},
                                        preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0))
        os.close(theirs)
        self.seen = ""

    def resize(self, width, height):
        fcntl.ioctl(self.end, termios.TIOCSWINSZ, struct.pack("HHHH", height, width, 0, 0))

    def read(self, timeout):
        ready, _, _ = select.select([self.end], [], [], timeout)
        try:
            got = os.read(self.end, 65536).decode(errors="replace") if ready else ""
        except OSError:  # its last user is gone
            got = ""
        self.seen += got
        return got

    def wait_for(self, text, timeout=60):
        """In what came since the last wait."""
        end = time.monotonic() + timeout
        while text not in self.seen and time.monotonic() < end:
            self.read(0.2)
        if text not in self.seen:
            raise AssertionError(f"no {text!r} in {self.seen!r}")
        seen, self.seen = self.seen, ""
        return seen

    def type(self, text):
        os.write(self.end, text.encode())

    def finish(self, timeout=60):
        """Returns the exit status and the rest that was printed. The terminal must be as it was."""
        end = time.monotonic() + timeout
        while self.process.poll() is None and time.monotonic() < end:
            self.read(0.1)
        while self.read(0.1):
            pass
        if termios.tcgetattr(self.end) != self.before:
            raise AssertionError("the terminal was not restored")
        os.close(self.end)
        return self.process.wait(1), self.seen
