#!/usr/bin/env python3
"""A TCP proxy on the loopback device that resets all its connections at once, every 100 to 200 ms.

Usage: reset_proxy.py CONTROL PORT=TARGET_PORT …

The file CONTROL is read before each reset. It holds JSON: {"resetting": true, "closed": [PORT, …]}. New connections to
a closed port are reset immediately. After each reset the proxy prints how long it had waited.

No protocol works if the resets come faster than its handshake. On a machine so busy that a handshake takes more than
HANDSHAKE_S, the proxy therefore stretches the intervals by the same factor.
"""
import collections
import json
import pathlib
import random
import selectors
import socket
import statistics
import struct
import sys
import time

HANDSHAKE_S = 0.03
STRETCH_MAX = 10
HANDSHAKE_TURNS = 6  # three round trips: TLS, the link's proof, and the first frames


class Handshake:
    def __init__(self):
        self.begun, self.turns, self.speaker = time.monotonic(), 0, None

    def age_s(self):
        return time.monotonic() - self.begun


class Proxy:
    def __init__(self, routes):
        self.selector = selectors.DefaultSelector()
        self.partners = {}  # each end of a connection -> the other end
        self.handshakes = {}  # each end of a connection -> its Handshake, until that is over
        self.handshakes_s = collections.deque([0], maxlen=12)  # how long the last ones took
        self.closed = []
        for port, target in routes:
            self.selector.register(socket.create_server(("127.0.0.1", port)), selectors.EVENT_READ, (port, target))

    def reset(self, *ends):
        for end in ends:
            if self.partners.pop(end, None):
                self.selector.unregister(end)
            handshake = self.handshakes.pop(end, None)
            if handshake and handshake.age_s() > HANDSHAKE_S:
                self.handshakes_s.append(handshake.age_s())  # It would have taken even longer.
            end.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            end.close()

    def accept(self, listener, port, target):
        caller = listener.accept()[0]
        try:
            if port in self.closed:
                raise ConnectionRefusedError
            server = socket.create_connection(("127.0.0.1", target))
        except OSError:
            self.reset(caller)
            return
        self.handshakes[caller] = self.handshakes[server] = Handshake()
        for end, partner in ((caller, server), (server, caller)):
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.partners[end] = partner
            self.selector.register(end, selectors.EVENT_READ)

    def time_handshake(self, speaker):
        handshake = self.handshakes.get(speaker)
        if handshake and handshake.speaker is not speaker:
            handshake.turns, handshake.speaker = handshake.turns + 1, speaker
            if handshake.turns == HANDSHAKE_TURNS:
                self.handshakes_s.append(handshake.age_s())
                del self.handshakes[speaker], self.handshakes[self.partners[speaker]]

    def forward(self, end):
        try:
            if data := end.recv(1 << 16):
                self.partners[end].sendall(data)
                self.time_handshake(end)
                return
        except OSError:
            pass  # One of the ends was reset.
        self.reset(end, self.partners[end])

    def serve(self, seconds):
        deadline = time.monotonic() + seconds
        while (left := deadline - time.monotonic()) > 0:
            for key, _ in self.selector.select(left):
                if key.data:
                    self.accept(key.fileobj, *key.data)
                elif key.fileobj in self.partners:
                    self.forward(key.fileobj)


def main(control, *routes):
    proxy, chance = Proxy([map(int, route.split("=")) for route in routes]), random.Random(1)
    print("listening", file=sys.stderr, flush=True)
    while True:
        interval_s = chance.uniform(0.1, 0.2) * min(max(1, statistics.median(proxy.handshakes_s) / HANDSHAKE_S), STRETCH_MAX)
        proxy.serve(interval_s)
        rules = json.loads(pathlib.Path(control).read_text(encoding="utf-8"))
        proxy.closed = rules["closed"]
        if rules["resetting"]:
            print(f"reset after {interval_s * 1000:.0f} ms", file=sys.stderr, flush=True)
            proxy.reset(*proxy.partners)


if __name__ == "__main__":
    main(*sys.argv[1:])
