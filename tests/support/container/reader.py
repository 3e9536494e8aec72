"""Runs the commands of a page of the manual word for word, with stand-ins for programs such as docker.

A stand-in is a function of the test. It gets the program's arguments, its working directory and its three standard streams,
and returns the exit status.
"""
import os
import pathlib
import re
import socket
import subprocess
import sys
import threading
import traceback
from collections.abc import Callable

StandIn = Callable[[list[str], str, list[int]], int]
CALLER = """#!{python}
import os, socket, sys
test = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
test.connect({path!r})
socket.send_fds(test, ["\\0".join([os.getcwd(), *sys.argv]).encode()], [0, 1, 2])
sys.exit(int(test.recv(16)))
"""


class Reader:
    def __init__(self, page: pathlib.Path, home: pathlib.Path, stand_ins: dict[str, StandIn], user: str = "") -> None:
        self.text, self.home, self.stand_ins = page.read_text(encoding="utf-8"), home, stand_ins
        self.shell = ["bash", "-euo", "pipefail", "-c"]
        if user:
            self.shell[:0] = ["setpriv", f"--reuid={user}", f"--regid={user}", "--init-groups"]
        if not stand_ins:
            return
        (home / "bin").mkdir(parents=True)
        for name in stand_ins:
            (home / "bin" / name).write_text(CALLER.format(python=sys.executable, path=str(home / "calls")), encoding="utf-8")
            (home / "bin" / name).chmod(0o755)
        listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        listener.bind(str(home / "calls"))
        listener.listen()
        threading.Thread(target=self._accept, args=(listener,), daemon=True).start()

    def _accept(self, listener: socket.socket) -> None:
        while True:
            threading.Thread(target=self._answer, args=(listener.accept()[0],), daemon=True).start()

    def _answer(self, caller: socket.socket) -> None:
        message, streams, _, _ = socket.recv_fds(caller, 65536, 3)
        folder, program, *arguments = message.decode().split("\0")
        status = 125
        try:
            status = self.stand_ins[os.path.basename(program)](arguments, folder, streams)
        except Exception:
            os.write(streams[2], traceback.format_exc().encode())
        for stream in streams:
            os.close(stream)
        with caller:
            caller.send(str(status).encode())

    def commands(self, heading: str) -> str:
        """All `sh` blocks of a section."""
        section = self.text.split(f"\n## {heading}\n")[1].split("\n## ")[0]
        blocks = re.findall(r"^```sh\n(.*?)^```$", section, re.MULTILINE | re.DOTALL)
        assert blocks, f"the section '{heading}' has no commands"
        return "".join(blocks)

    def run(self, script: str, folder: pathlib.Path) -> "subprocess.CompletedProcess[str]":
        """Stops at the first command that fails. Standard error is in stdout."""
        environment = {"PATH": f"{self.home}/bin:{os.environ['PATH']}", "HOME": str(self.home), "LC_ALL": "C.UTF-8"}
        return subprocess.run([*self.shell, script], cwd=folder, env=environment, text=True, check=False,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=900)

    def do(self, script: str, folder: pathlib.Path) -> str:
        done = self.run(script, folder)
        assert done.returncode == 0, f"exit status {done.returncode} of\n{script}\n{done.stdout}"
        return done.stdout

    def follow(self, heading: str, folder: pathlib.Path) -> str:
        printed = self.do(self.commands(heading), folder)
        print(f"followed '{heading}'", flush=True)
        return printed
