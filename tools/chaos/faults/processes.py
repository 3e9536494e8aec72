"""Faults of processes: killed, stopped, throttled, restarted. Nodes and gateways."""
import pathlib
import signal
import sys

from processes import PATIENCE_S, children

from . import NODE_TARGETS, Fault, Param, kind

PROCESS_TARGETS = (*NODE_TARGETS, "gateway", "gID")
THROTTLE = pathlib.Path(__file__).resolve().parents[1] / "throttle.py"


@kind
class Kill(Fault):
    kind = "kill"
    doc = "Sends SIGKILL; healing restarts the process. Its clients' connections break, and the others take over."
    targets = PROCESS_TARGETS

    def act(self):
        for part in self.stand.parts(self.victims):  # all at once, then wait
            part.signal(signal.SIGKILL)
        for part in self.stand.parts(self.victims):
            part.kill()


@kind
class Pause(Fault):
    kind = "pause"
    doc = "Sends SIGSTOP; healing resumes the process. It does not respond, but its connections stay open."
    targets = PROCESS_TARGETS

    def act(self):
        for part in self.stand.parts(self.victims):
            part.pause()

    def undo(self):
        for part in self.stand.parts(self.victims):
            part.resume()


@kind
class Throttle(Pause):
    kind = "throttle"
    doc = ("Lets the process run for only a part of every 100 ms (SIGSTOP and SIGCONT), like a container that has used up its "
           "CPU limit. It responds, but slowly.")
    targets = (*PROCESS_TARGETS, "relay", "rID")
    params = (Param("percent", int, 10, "share of the time in which it may run, from 1 to 99"),)
    on_request = True

    def __init__(self, stand, /, **given):
        super().__init__(stand, **given)
        if not 1 <= self.percent <= 99:
            raise ValueError(f"{self.kind}: percent must be from 1 to 99, not {self.percent}")

    def helper(self):
        return self.stand.helper(f"throttle-{self.id}")

    def act(self):
        pids = [part.process.pid for part in self.stand.parts(self.victims) if part.running()]
        pids += [worker for pid in pids for worker in children(pid)]
        self.helper().spawn([sys.executable, *map(str, (THROTTLE, self.percent, *pids))]).wait_for("throttling")

    def undo(self):
        self.helper().kill()
        super().undo()


@kind
class Restart(Fault):
    kind = "restart"
    doc = "Restarts the targets gracefully with SIGTERM, one after the other. A leader transfers leadership first."
    targets = PROCESS_TARGETS
    steps = True

    def act(self):
        for part in self.stand.parts(self.victims):
            part.stop()
            part.start()


@kind
class WorkerKill(Fault):
    kind = "worker-kill"
    doc = "SIGKILL for one worker of a gateway. Its connections break, the other workers go on, and the gateway replaces it."
    targets = ("gateway", "gID")
    needs = ("workers",)
    steps = True

    def act(self):
        for gateway in self.stand.parts(self.victims):
            for worker in gateway.workers()[:1]:  # the oldest, so that each has its turn; none if the gateway is down
                worker.kill()
                worker.wait(PATIENCE_S)

    def undo(self):
        """Nothing is started here: replacing the worker is the gateway's task."""
