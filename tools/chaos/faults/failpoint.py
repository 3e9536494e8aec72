"""Failpoints of nodes and gateways (base/failpoint.h): the one bad moment between two lines."""
from failpoints import Refused, Socket
from processes import wait_until

from . import NODE_TARGETS, Fault, Param, kind

# What an action does when a random one is asked for: once, or for a short while.
ONCE = {"abort": "abort,count=1", "sleep": "sleep(300),count=20", "return": "return(EIO),count=1",
        "torn": "torn(512),count=1", "drop": "drop,count=1"}
FATAL = ("abort", "torn")


@kind
class Failpoint(Fault):
    kind = "failpoint"
    doc = ("Triggers a failpoint, a named place in the program: the operation fails, sleeps or is cut short, or the process "
           "aborts. Healing removes the rule and restarts the process if necessary. `holdfast-chaos failpoints NODE` lists the "
           "failpoints.")
    targets = (*NODE_TARGETS, "gateway", "gID")
    needs = ("failpoints",)
    params = (Param("name", str, "", "the failpoint, such as wal/before-sync; empty: a random one"),
              Param("action", str, "", "abort, sleep(MS), return(ERRNO), torn(BYTES) or drop, optionally with ,p=P ,nth=N "
                                       ",count=N; empty: a random action of this failpoint, once"))

    def act(self):
        self.data.update(set={}, before={})
        for name in self.victims:
            socket = Socket(self.stand.failpoint_socket(name))
            try:
                known = socket.list()
                point = self.values["name"] or self.stand.random.choice(sorted(known))
                action = self.values["action"] or self.stand.random.choice(
                    [ONCE[a] for a in (known[point].actions if point in known else ["abort"]) if a in ONCE])
                self.data["set"][name] = [point, action]
                if point in known:
                    self.data["before"][name] = [self.stand.parts([name])[0].process.pid, known[point].fired]
                self.save()
                socket.set(point, action)
            except (Refused, OSError) as e:
                raise ValueError(f"failpoint of {name}: {e}") from None

    def undo(self):
        for part in self.stand.parts(self.data.get("set", {})):
            if self.clear(part):
                wait_until(lambda p=part: not p.running())
        super().undo()

    def clear(self, part) -> bool:
        """Takes the rule back. Returns whether the process is dying of it: it still runs for a while after it fired."""
        point, action = self.data["set"][part.name]
        pid, fired = self.data.get("before", {}).get(part.name, (None, 0))
        is_fatal = action.startswith(FATAL) and part.process.pid == pid
        socket = Socket(self.stand.failpoint_socket(part.name))
        try:
            socket.clear(point)
            return is_fatal and socket.list()[point].fired > fired
        except ConnectionError:
            return is_fatal
        except (Refused, OSError):  # it does not know the point, or it is paused
            return False

    def describe(self):
        said = sorted({f"{name}={action}" for name, action in self.data.get("set", {}).values()})
        return " ".join([self.kind, "+".join(self.victims) or self.target or "-",
                         *(said or [f"{k}={v}" for k, v in self.values.items() if v])])
