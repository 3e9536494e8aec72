"""Faults on the way of events to others: a relay dies, a receiver fails. Orders notice neither; every event comes all the
same, in order per order."""
from . import Fault, Param, Told, kind
from .processes import Kill


@kind
class RelayKill(Kill):
    kind = "relay-kill"
    doc = ("Sends SIGKILL to a relay; healing restarts it. Events that it had delivered but not recorded are delivered again "
           "with the same IDs.")
    targets = ("relay", "rID")
    needs = ("relay",)


@kind
class ReceiverFailing(Told):
    kind = "receiver-failing"
    doc = "The webhook receiver accepts no events. They are delivered after it is healed."
    targets = ("receiver",)
    needs = ("relay",)
    params = (Param("shape", str, "503", "500: it rejects each event; 503: it reports that it is unavailable; hang: it does not "
                                         "respond; cut: it closes the connection; refuse: it is killed, so connections are "
                                         "refused",
                    ("500", "503", "hang", "cut", "refuse")),)

    def act(self):
        if self.shape == "refuse":
            self.stand.receiver.kill()
        else:
            super().act()

    def told(self):
        return {"answer": int(self.shape) if self.shape.isdigit() else self.shape}

    def undo(self):
        super().undo()
        Fault.undo(self)
