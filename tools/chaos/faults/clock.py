"""Clocks that are wrong: those that the node's own process is told (libfaultclock). How long it sleeps stays true, as
on a host whose clock was set."""
from . import Param, Told, kind


class ClockFault(Told):
    """Its parameters are what the clocks are told."""
    needs = ("faultclock",)
    preloads = True
    targets = ("any", "leader", "follower", "minority", "majority", "all", "nID")

    def told(self):
        return {"clock": {name: self.words() for name in self.victims}}

    def words(self):
        return self.values


@kind
class Jump(ClockFault):
    kind = "clock-jump"
    doc = ("The wall clock jumps, and jumps back when healed. A leader logs the jump and transfers leadership. No reservation "
           "expires early or late.")
    params = (Param("wall_ms", int, 3600000, "size of the jump; a negative value jumps back"),)

    def words(self):
        return {"wall": self.wall_ms}


@kind
class Skew(ClockFault):
    kind = "clock-skew"
    doc = "The clocks run too fast or too slow. Healing restores the rate, but keeps the accumulated offset."
    params = (Param("wall_ppm", int, 500, "drift of the wall clock in parts per million; a negative value slows it"),
              Param("monotonic_ppm", int, 500, "the same for the monotonic clock"))
