"""A headless Firefox, driven through its own protocol Marionette, because Debian has no geckodriver.

Firefox calls its maker's servers, so use it only in a network namespace of your own.
"""
import contextlib
import json
import os
import socket
import subprocess
import tempfile

from processes import PATIENCE_S, wait

PORT = 2828


class Firefox:
    def __init__(self, connection):
        self.file = connection.makefile("rwb")
        self.receive()
        self.call("NewSession")

    def receive(self):
        size = b"".join(iter(lambda: self.file.read(1).strip(b":"), b""))
        return json.loads(self.file.read(int(size)))

    def call(self, command, **parameters):
        message = json.dumps([0, 1, f"WebDriver:{command}", parameters]).encode()
        self.file.write(b"%d:%s" % (len(message), message))
        self.file.flush()
        _, _, error, result = self.receive()
        assert error is None, error
        return result.get("value")

    def run(self, script):
        return self.call("ExecuteScript", script=script, args=[], sandbox=None)


def connect():
    with contextlib.suppress(ConnectionRefusedError):
        return socket.create_connection(("127.0.0.1", PORT), PATIENCE_S)


@contextlib.contextmanager
def firefox(authority):
    """authority: the file of a certificate that it trusts."""
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as profile:
        for words in ["-N", "--empty-password"], ["-A", "-t", "C,,", "-n", "test", "-i", authority]:
            subprocess.run(["certutil", "-d", f"sql:{profile}", *words], check=True)
        with subprocess.Popen(["firefox-esr", "--headless", "--marionette", "--profile", profile],
                              env={"PATH": os.environ["PATH"], "HOME": profile}) as process:
            try:
                with wait("Firefox listens", connect) as connection:
                    yield Firefox(connection)
            finally:
                process.terminate()
