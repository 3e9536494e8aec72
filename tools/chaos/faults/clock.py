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
    doc = ("The wall clock jumps, and jumps back when healed. A leader says so and hands over; no reservation ends early "
           "or late.")
    params = (Param("wall_ms", int, 3600000, "ahead; behind, when negative"),)

    def words(self):
        return {"wall": self.wall_ms}


@kind
class Skew(ClockFault):
    kind = "clock-skew"
    doc = "Clocks run at a wrong rate; what they gained stays when healed, as it would."
    params = (Param("wall_ppm", int, 500, "parts in a million faster; slower, when negative"),
              Param("monotonic_ppm", int, 500, "the same of the monotonic clock"))
