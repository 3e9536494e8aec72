"""Gateways beside a stage's own that keep their port when they restart, and buyers who order meanwhile."""
import concurrent.futures
import contextlib
import threading

from clients.web import fetch
from processes import Process, wait_until

BUYERS = 16


class FurtherGateway:
    def __init__(self, stage, port, *options):
        self.stage, self.port = stage, port
        self.argv = [*stage.gateway_argv([f"127.0.0.1:{stage.node_port}"], listen=f"127.0.0.1:{port}"), *options]
        self.start()

    def start(self):
        self.process = Process("gateway", self.argv)
        self.stage.processes.append(self.process)

    def listens(self):
        self.admin_port = int(self.process.wait_for(r"listening kind=admin .*port=(\d+)")[1])
        return self

    def restart(self):
        assert self.process.stop() == 0, self.process.lines[-5:]
        self.start()
        self.listens()

    def metrics_text(self):
        return fetch(f"http://127.0.0.1:{self.admin_port}/metrics").body.decode()


@contextlib.contextmanager
def ordering(stage, connect, keeps_connection=lambda buyer: True):
    """During the block, buyers order in the sale `open` on connections of connect(). Each order must be placed, once.

    Yields a function that waits for so many further orders."""
    over, placed = threading.Event(), []

    def buy(buyer):
        wire, number = None, 0
        while not over.is_set():
            number += 1
            wire = wire or connect()
            answer = stage.place("open", f"b{buyer}", f"ordering-{buyer}-{number}", wire=wire)
            assert answer.status == 201, (answer.status, answer.body)
            placed.append(answer.json["order_id"])
            if answer.headers.get("connection") == "close" or not keeps_connection(buyer):
                wire.close()
                wire = None

    def wait_for_orders(count):
        target = len(placed) + count
        assert wait_until(lambda: len(placed) >= target), [buyer.exception() for buyer in buyers if buyer.done()]

    def reserved():
        return stage.expect(200, "GET", "/v1/skus/A?consistency=strong", who="viewer").json["reserved"]

    before = reserved()
    with concurrent.futures.ThreadPoolExecutor(BUYERS) as pool:
        buyers = [pool.submit(buy, buyer) for buyer in range(BUYERS)]
        try:
            yield wait_for_orders
        finally:
            over.set()
        for buyer in buyers:
            buyer.result()
    stage.wait_ready()
    assert reserved() - before == len(set(placed)) == len(placed) > 200, (reserved() - before, len(placed))
