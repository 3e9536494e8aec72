"""Disks that are slow, stuck, full, broken, or lose power. By libfaultio (calls of the process fail), or, where each
node has a file system of its own (root), by the kernel."""
import signal

from processes import wait_until

from . import Fault, LeftOut, Param, Told, kind, needs

LOG = "*/log/*.wal"
ALL = "*/node-*/*"  # not what is told to a node, nor its log on stderr
WHERE = Param("where", str, "log", "log: the log segments; checkpoint: the checkpoints; all: every file of the node",
              ("log", "checkpoint", "all"))
GLOBS = {"log": LOG, "checkpoint": "*/checkpoint*/*", "all": ALL}
ENDS_S = 60


class DiskFault(Told):
    needs = ("faultio",)
    preloads = True

    def told(self):
        return {"disk": {name: self.rules() for name in self.victims}}

    def undo(self):
        super().undo()
        self.restart()

    def restart(self):
        Fault.undo(self)  # a node whose log fails ends by itself (status 74); on a good disk it goes on

    def rules(self):
        raise NotImplementedError

    def glob(self):
        return GLOBS[self.where]


@kind
class SlowDisk(DiskFault):
    kind = "slow-disk"
    doc = "Delays every write. Orders are slower if the node is the leader, but leadership does not move."
    params = (Param("delay_ms", int, 100, "delay of each write"), WHERE)

    def rules(self):
        return [f"write {self.glob()} delay={self.delay_ms}ms", f"sync {self.glob()} delay={self.delay_ms}ms"]


class KernelFault(DiskFault):
    """The kernel does it to the node's own file system, where there is one; else calls of the process fail. how: real, the
    other, or auto. begin, end: what a Disk does."""
    needs = ()
    real, begin, end = "", "", ""

    @classmethod
    def missing(cls, stand):
        return needs.missing(["own-disk"], stand) and needs.missing(["faultio"], stand)

    def needs_libraries(self) -> bool:
        return self.how != self.real and not self.is_real()

    def is_real(self):
        return self.how in ("auto", self.real) and self.stand.own_disks

    def act(self):
        if self.how == self.real and not self.stand.own_disks:
            raise ValueError(f"{self.kind} how={self.real}: the nodes of this cluster do not have their own file systems")
        if not self.is_real():
            if reason := needs.missing(["faultio"], self.stand):
                raise LeftOut(f"{self.kind} how={self.how}: {reason}")
            return super().act()
        for node in self.stand.parts(self.victims):
            getattr(node.disk, self.begin)()
        return None

    def undo(self):
        if not self.is_real():
            return super().undo()
        for node in self.stand.parts(self.victims):
            getattr(node.disk, self.end)()
        return self.restart()


@kind
class StuckDisk(KernelFault):
    kind = "stuck-disk"
    doc = ("Writes block until healed. A leader transfers leadership. After --log-write-deadline (10 s), the node exits with "
           "status 75 if it can.")
    params = (Param("how", str, "auto", "freeze: freezes the file system (needs root; the process cannot even be killed); hold: "
                                        "blocks the node's system calls; auto: freeze if available", ("auto", "freeze", "hold")),)
    real, begin, end = "freeze", "freeze", "thaw"

    def rules(self):
        return [f"write {ALL} hold", f"sync {ALL} hold"]


@kind
class DiskStall(StuckDisk):
    kind = "disk-stall"
    doc = ("Like stuck-disk, but no operator helps: a node that exits is restarted only if its systemd unit would restart it. "
           "The cluster must sell again by itself.")
    targets = ("all", "leader", "follower", "any", "majority", "minority", "nID")
    on_request = True
    unattended = True

    def restart(self):
        for node in self.stand.parts(self.victims):
            if not node.running() and not node.needs_operator():
                node.start()


@kind
class DiskFull(KernelFault):
    kind = "disk-full"
    doc = ("The disk is full. The node transfers leadership, its checkpoints fail, and it exits with status 74 when the log "
           "needs a new segment. The other nodes keep serving.")
    params = (Param("how", str, "auto", "fill: really fills the file system (needs root); error: the node's system calls fail "
                                        "with ENOSPC, and statvfs reports 0; auto: fill if "
                                        "available", ("auto", "fill", "error")),)
    real, begin, end = "fill", "fill", "empty"

    def rules(self):
        return ["space * free=0", f"allocate {ALL} errno=ENOSPC", "write */checkpoint*/* errno=ENOSPC",
                "write */log/*.tmp errno=ENOSPC"]


@kind
class WriteError(DiskFault):
    kind = "write-error"
    doc = ("Writes and syncs fail with EIO. For the log, the node exits immediately with status 74, and healing restarts it. "
           "For a checkpoint, the node keeps running.")
    params = (WHERE,)

    def rules(self):
        return [f"write {self.glob()} errno=EIO", f"sync {self.glob()} errno=EIO"]


@kind
class TornWrite(DiskFault):
    kind = "torn-write"
    doc = ("Kills the node in the middle of its next log write. Healing restarts it. It must find the end of its log by itself, "
           "and lose nothing that was acknowledged.")
    params = (Param("piece", str, "first", "which part of the write reaches the disk: the first bytes, the last bytes, or none",
                    ("first", "last", "none")),
              Param("bytes", int, 512, "how many bytes reach the disk; a multiple of the device's sector size"))

    def act(self):
        super().act()
        for node in self.stand.parts(self.victims):  # the next write: at most a heartbeat of traffic away
            if self.stand.leader() is not None:
                wait_until(lambda n=node: not n.running(), 5)
            if node.running():  # nobody wrote: the cut is where the next write would have been
                node.kill()

    def rules(self):
        how = {"first": f"short={self.bytes} kill", "last": f"late={self.bytes} kill", "none": "errno=EIO kill"}
        return [f"write {LOG} {how[self.piece]}"]


@kind
class PowerLoss(Fault):
    kind = "power-loss"
    doc = ("Unsynced data is lost: the file system stops as in a power failure, and the node is killed. Healing mounts it again "
           "and restarts the node. Nothing that was acknowledged may be missing.")
    targets = ("any", "leader", "follower", "minority", "majority", "all", "nID")
    needs = ("own-disk",)

    def act(self):
        nodes = self.stand.parts(self.victims)
        for node in nodes:
            node.disk.lose_power()
        for node in nodes:
            node.signal(signal.SIGKILL)
        for node in nodes:
            node.kill()
            node.disk.unmount()

    def undo(self):
        for node in self.stand.parts(self.victims):
            if node.running():
                node.kill()
            node.disk.unmount()
            node.disk.mount()
            node.start()
