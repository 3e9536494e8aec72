"""Faults of processes: killed, stopped, restarted. Nodes and gateways."""
import signal

from processes import PATIENCE_S

from . import NODE_TARGETS, Fault, kind

PROCESS_TARGETS = (*NODE_TARGETS, "gateway", "gID")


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
