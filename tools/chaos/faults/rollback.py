"""Nodes whose disks return to an earlier state, as when a host is restored from a snapshot. PostgreSQL keeps its data."""
import os
import shutil
import signal
import subprocess
from typing import Any

from . import Fault, kind


@kind
class Rollback(Fault):
    kind = "rollback"
    doc = ("Copies the data directories of the targets, which keep running. Healing kills the targets and starts them from the "
           "copies, so they forget everything in between. If this loses orders that PostgreSQL has, the cluster must go on hold.")
    targets = ("all", "leader", "follower", "any", "majority", "minority", "nID")
    on_request = True
    delays = True

    def copy_of(self, node: Any) -> str:
        return f"{node.dir}.snapshot-{self.id}"

    def act(self) -> None:
        nodes = self.stand.parts(self.victims)
        self.data["paused"] = [node.name for node in nodes if not node.paused()]
        self.save()
        for node in nodes:  # The copies must be of one moment, as a snapshot is.
            node.pause()
        for node in nodes:
            subprocess.run(["cp", "--archive", node.dir, self.copy_of(node)], check=True)
        self.resume()
        self.data["copied"] = True

    def resume(self) -> None:
        for node in self.stand.parts(self.data.get("paused", [])):
            node.resume()

    def undo(self) -> None:
        nodes = [node for node in self.stand.parts(self.victims) if os.path.isdir(self.copy_of(node))]
        if not self.data.get("copied"):
            for node in nodes:
                shutil.rmtree(self.copy_of(node))
            self.resume()
            return
        for node in nodes:
            node.signal(signal.SIGKILL)
        for node in nodes:
            node.kill()
            shutil.rmtree(node.dir, ignore_errors=True)
            os.rename(self.copy_of(node), node.dir)
        super().undo()

    def splits_history(self) -> bool:
        """Raft keeps the later entries only if a majority is neither rolled back nor affected by another fault."""
        affected = {name for fault in [self, *self.stand.active()] for name in fault.victims}
        intact = [node for node in self.stand.nodes if node.name not in affected]
        return 2 * len(intact) <= len(self.stand.nodes)
