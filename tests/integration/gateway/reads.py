#!/usr/bin/env python3
"""What one gateway has shown it never takes back, whichever node it reads: three nodes, of which followers are cut off
and stopped again and again, while one client reads everything that changes.

Usage: reads.py BUILD [NAME …]      NAME: of a test, e.g. test_nothing_goes_back
"""
import signal
import threading
import time

import harness
from clusters.networked import Networked
from gateway_harness import Wire

BUILD = harness.build()
DRAW_STATES = ["open", "sealed", "done"]


class Shop:
    """Things that only ever grow. step() changes each of them once."""

    def __init__(self, cluster):
        self.cluster, self.stage = cluster, cluster.stage
        self.steps, self.draws = 0, 0
        self.stage.put_sku("A", 1000000)
        self.stage.put_sale("S", ["A"], orders_per_user_max=1000000)
        self.stage.put_sku("L", 0)
        self.stage.put_sale("line", ["L"], allocation="line")
        self.people = [f"p{n}" for n in range(400)]
        for user in [*self.people, "last"]:
            self.ask(201, "POST", "/v1/sales/line/entries", {"user_id": user, "sku": "L", "quantity": 1})
        self.order = self.place("ann")
        self.begin_draw()

    def ask(self, status, method, path, body=None, who="backend", **more):
        return self.stage.expect(status, method, path, body, who=who, **more).json

    def place(self, user):
        placed = self.stage.place("S", user, f"order-{user}-{self.steps}")
        assert placed.status == 201, placed.body
        return placed.json["order_id"]

    def begin_draw(self):
        self.stage.put_sale(f"draw-{self.draws + 1}", ["A"], allocation="draw", draws_at="2110-01-01T00:00:00Z",
                            draw_source="the news")
        self.draws += 1

    def step(self):
        self.steps += 1
        n = self.steps
        self.ask(200, "PATCH", f"/v1/orders/{self.order}", {"reference": f"cart {n}"})
        self.ask(201, "POST", "/v1/skus/A/adjustments", {"delta": 1}, who="admin", listener="admin", key=f"more-{n}")
        self.place(f"buyer-{n}")
        if self.people:
            self.stage.expect(204, "DELETE", f"/v1/sales/line/entries/{self.people.pop()}", who="backend")
        draw = f"/v1/sales/draw-{self.draws}/draw"
        if n % 10 == 6:  # while a follower is away
            self.ask(200, "PATCH", f"/v1/sales/draw-{self.draws}", {"draws_at": "2020-01-02T00:00:00Z"}, who="admin",
                     listener="admin")
        elif n % 10 == 9 and self.ask(200, "GET", draw + "?consistency=strong")["state"] == "sealed":
            self.ask(200, "POST", draw, {"value": f"news {n}"}, who="admin", listener="admin")
            self.begin_draw()

    def reads(self):
        """(what, path, how far it is): the last may not fall."""
        draw = self.draws
        return [
            ("order", f"/v1/orders/{self.order}", lambda a: a["version"]),
            ("orders", "/v1/orders?sale_id=S&limit=1", lambda a: a["items"][0]["order_id"]),
            ("sku", "/v1/skus/A", lambda a: a["received"]),
            ("skus", "/v1/skus", lambda a: a["items"][0]["received"]),
            ("sale", "/v1/sales/S", lambda a: a["orders_placed"]),
            ("sales", "/v1/sales", lambda a: [s["orders_placed"] for s in a["items"] if s["id"] == "S"]),
            ("me", "/v1/sales/S/me?user_id=ann", lambda a: (a["order"]["version"], a["sale"]["orders_placed"])),
            ("place", "/v1/sales/line/entries/last", lambda a: -a["people_ahead"]),
            ("draw", f"/v1/sales/draw-{draw}/draw", lambda a: (draw, DRAW_STATES.index(a["state"]))),
            ("time", "/v1/time", lambda a: a["time"]),
        ]


class Reader(threading.Thread):
    """Reads all of it in turn, on one connection; every third round is a crowd that looks at the sale."""

    def __init__(self, shop):
        super().__init__(daemon=True)
        self.shop, self.wire = shop, Wire(shop.stage.ports["public"])
        self.rounds, self.wrong, self.stopping = 0, [], threading.Event()
        self.seen = {}
        self.slowest_s = 0.0

    def read(self, path, who="backend"):
        began = time.monotonic()
        answer = self.shop.stage.call("GET", path, who=who, wire=self.wire)
        self.slowest_s = max(self.slowest_s, time.monotonic() - began)
        if answer.status != 200:
            self.wrong.append(f"{path}: {answer.status} {answer.body!r}")
        return answer

    def note(self, what, now, answer):
        if now < self.seen.get(what, now):
            self.wrong.append(f"{what}: {self.seen[what]}, then {now} at {answer.headers['holdfast-log-index']}")
        self.seen[what] = now

    def run(self):
        while not self.stopping.is_set() and len(self.wrong) < 5:
            try:
                for what, path, measure in self.shop.reads():
                    answer = self.read(path)
                    if answer.status == 200:
                        self.note(what, measure(answer.json), answer)
                for _ in range(30 if self.rounds % 3 == 0 else 0):
                    answer = self.read("/v1/sales/S", None)
                    self.note("sale", answer.json["orders_placed"], answer)
                    answer = self.read("/v1/sales/S/me", "user:ann")
                    self.note("own", (answer.json["order"]["version"], answer.json["sale"]["orders_placed"]), answer)
            except (OSError, EOFError, KeyError, ValueError) as error:
                self.wrong.append(repr(error))
            self.rounds += 1

    def stop(self):
        self.stopping.set()
        self.join(60)
        assert not self.is_alive(), "a read never got an answer"


def test_nothing_goes_back():
    with Networked(BUILD) as c:
        shop = Shop(c)
        reader = Reader(shop)
        reader.start()
        for turn in range(8):
            leader = c.wait("a leader", c.leader)
            follower = [n for n in c.nodes if n is not leader][turn % 2]
            if turn % 4 < 2:
                c.network.isolate(follower.id)
            else:
                follower.signal(signal.SIGSTOP)
            rounds = reader.rounds
            while not reader.wrong and (shop.steps % 10 != 9 or reader.rounds < rounds + 3):
                shop.step()
            shop.step()
            c.network.heal()
            follower.signal(signal.SIGCONT)
            for _ in range(5):
                shop.step()
        reader.stop()
        print(f"{reader.rounds} rounds, {shop.steps} steps, {shop.draws} draws, slowest read {reader.slowest_s:.3f} s")
        assert not reader.wrong, "\n".join(reader.wrong)
        assert shop.draws >= 2 and reader.seen["draw"] > (1, 2), reader.seen


if __name__ == "__main__":
    harness.run_tests(globals())
