"""Faults of the network between nodes, and between clients (node 0: gateways, tools) and nodes.

Over TCP a lost or doubled message is not to be had from outside: a stream is whole and in order, or it ends. What
stands for it, without root: `reset` (half of a frame arrives, then both ends are reset; the sender connects and sends
again: lost and repeated messages, reconnect storms) and `stall` (all that was sent arrives late, at once). With
network namespaces packets are really lost (`loss`) and really arrive twice (`duplicate`), below TCP, which mends it at
the price of time.
"""
from . import NODE_TARGETS, Param, Told, kind

CLIENTS = Param("clients", str, "no", "the fault also affects gateways and tools, as when the host's cable is pulled",
                ("no", "yes"))


class LinkFault(Told):
    """Puts rules (links.py) for some ways between nodes."""

    def told(self):
        return {"links": [{"from": a, "to": b, **self.rule()} for a, b in self.ways()]}

    def numbers(self):
        return [int(name[1:]) for name in self.victims]

    def everyone(self):
        return [n.id for n in self.stand.nodes] + ([0] if self.values.get("clients") == "yes" else [])

    def ways(self):
        """All that have a victim at one end."""
        mine, everyone = self.numbers(), self.everyone()
        return sorted({(a, b) for a in mine for b in everyone if a != b} | {(b, a) for a in mine for b in everyone if a != b})

    def rule(self):
        """For each of them; as links.py has it."""
        return {name: value for name, value in self.values.items() if name != "clients"}


@kind
class Partition(LinkFault):
    kind = "partition"
    doc = ("Blocks all traffic between parts of the cluster; connections stay open. An isolated leader steps down and is "
           "replaced.")
    params = (Param("shape", str, "isolate",
                    "isolate: cuts the targets off from all other nodes; majority-ring: each node reaches a different majority "
                    "(5 nodes; with 3, one link is cut); bridge: two halves that only the target connects; deaf: the targets "
                    "receive nothing; mute: the targets' messages do not arrive",
                    ("isolate", "majority-ring", "bridge", "deaf", "mute")), CLIENTS)

    def rule(self):
        return {"drop": True} if self.stand.network_kind == "namespaces" else {"cut": True}

    def ways(self):
        mine, everyone = set(self.numbers()), self.everyone()
        rest = [n for n in everyone if n not in mine]
        out, into = [(a, b) for a in mine for b in rest], [(b, a) for a in mine for b in rest]
        if self.shape == "isolate":
            return sorted(out + into)
        if self.shape == "deaf":
            return sorted(into)
        if self.shape == "mute":
            return sorted(out)
        nodes = [n.id for n in self.stand.nodes]
        if self.shape == "bridge":
            bridge = min(mine)
            others = [n for n in nodes if n != bridge]
            self.stand.random.shuffle(others)
            half = set(others[:len(others) // 2])
            return sorted((a, b) for a in others for b in others if (a in half) != (b in half))
        self.stand.random.shuffle(nodes)  # majority-ring
        count, near = len(nodes), len(nodes) // 4 if len(nodes) > 3 else 0
        if not near:
            return [(nodes[0], nodes[1]), (nodes[1], nodes[0])]
        return sorted((nodes[i], nodes[j]) for i in range(count) for j in range(count)
                      if i != j and min((i - j) % count, (j - i) % count) > near)


@kind
class Delay(LinkFault):
    kind = "delay"
    doc = "Delays every message in both directions. Orders take one round trip longer. A short delay does not change the leader."
    targets = ("network", *NODE_TARGETS)
    params = (Param("delay_ms", int, 50, "delay in each "
                                         "direction"), Param("jitter_ms", int, 0, "maximum additional random delay"), CLIENTS)


@kind
class Slow(LinkFault):
    kind = "slow-link"
    doc = "Limits the bandwidth in each direction."
    targets = ("network", *NODE_TARGETS)
    params = (Param("rate", int, 20000, "bytes per second"), CLIENTS)


@kind
class Stall(LinkFault):
    kind = "stall"
    doc = ("Holds messages back and delivers them together when healed, so that messages of an old term arrive late. Until then, "
           "it acts like a partition.")
    params = (CLIENTS,)

    def rule(self):
        return {"hold": True}


@kind
class Reset(LinkFault):
    kind = "reset"
    doc = ("Repeatedly closes connections in the middle of a frame. The lost messages are sent again on a new connection. This "
           "simulates loss and duplication.")
    targets = ("network", *NODE_TARGETS)
    params = (Param("every_ms", int, 500, "approximate lifetime of each connection; it always carries a few messages "
                                          "first"), CLIENTS)

    def rule(self):
        return {"reset_every_ms": self.every_ms}


@kind
class Loss(LinkFault):
    kind = "loss"
    doc = "Drops a percentage of packets (nft). TCP retransmits them, so the connection is slow and uneven, but loses no data."
    targets = ("network", *NODE_TARGETS)
    needs = ("namespaces",)
    params = (Param("percent", float, 10, "percentage of packets, in each direction"), CLIENTS)

    def rule(self):
        return {"loss": self.percent}


@kind
class Duplicate(LinkFault):
    kind = "duplicate"
    doc = "Duplicates a percentage of packets (nft dup). TCP discards the copies, so this mostly tests the kernel."
    targets = ("network", *NODE_TARGETS)
    needs = ("namespaces",)
    params = (Param("percent", float, 10, "percentage of packets between nodes, in each direction"),)

    def rule(self):
        return {"duplicate": self.percent}
