#!/usr/bin/env python3
"""Orders that arrive between a stock count and its report create no units.

Usage: dated_counts.py BUILD [TEST …]
"""
import concurrent.futures
import contextlib
import fcntl
import itertools
import os
import subprocess
from pathlib import Path

import harness
from cluster import Cluster
from holdfastctl import REFUSED

BUILD = harness.build()
KEYS = map("key-{}".format, itertools.count())


class Shelf:
    """A SKU with ten units and a sale of its own."""

    def __init__(self, cluster, sku):
        self.cluster, self.stage, self.sku = cluster, cluster.stage, sku
        self.path = f"/v1/skus/{sku}"
        self.stage.put_sku(sku, 10)
        self.stage.put_sale(sku, [sku])

    def get(self, status=200, headers=None):
        return self.stage.expect(status, "GET", self.path + "?consistency=strong", who="admin", headers=headers)

    def etag(self):
        return self.get().headers["etag"]

    def received(self):
        return self.get().json["received"]

    def sell(self, units):
        """Returns the last of the orders, which have one unit each."""
        for _ in range(units):
            order = self.stage.place(self.sku, "ann", next(KEYS), self.sku).json["order_id"]
            assert self.stage.pay(order, f"pay-{order}", 250).status == 200
        return order

    def refund(self, order):
        self.cluster.ctl("order", "refund", order, "--restock")

    def count(self, status=201, etag=None, key=None, **body):
        return self.stage.expect(status, "POST", self.path + "/count", body, who="admin", listener="admin",
                                 key=key or next(KEYS), headers={"If-Match": etag} if etag else {}).json

    def start_import(self, *arguments, **streams):
        return subprocess.Popen([Path(BUILD, "tools/ctl/holdfastctl"), "sku", "import", "-", *arguments],
                                env={**os.environ, **self.cluster.ctl_environment()}, stdin=subprocess.PIPE,
                                stdout=subprocess.DEVNULL, **streams)


def test_sold_out_meanwhile(shelf):
    etag = shelf.etag()
    shelf.sell(10)
    for date in ({"etag": etag}, {"etag": f'"9.9.9.f", {shelf.etag()}, {etag}'}, {"sold": 0}, {"sold": 0, "etag": shelf.etag()}):
        assert shelf.count(counted=10, unshipped=0, **date)["change"] == 0, date
    assert shelf.cluster.ctl_json("sku", "count", shelf.sku, 10, "--unshipped", 0, "--sold", 0)["available"] == 0
    assert shelf.stage.place(shelf.sku, "bob", next(KEYS), shelf.sku).json["code"] == "SOLD_OUT"


def test_sold_is_exact(shelf):
    shelf.sell(3)  # Two of them are shipped, and one other unit is lost.
    for _ in range(2):
        shelf.refund(shelf.sell(3))
        assert shelf.count(key="exact", counted=7, unshipped=1, sold=3)["change"] == -1
    assert shelf.received() == 9
    shelf.count(422, key="exact", counted=7, unshipped=1, sold=4)
    assert shelf.count(400, counted=7, unshipped=4, sold=3)["field"] == "unshipped"
    assert shelf.count(400, counted=7, sold=-1)["field"] == "/sold"
    for date in ({"sold": 10 ** 12}, {"etag": shelf.etag()}):
        assert shelf.count(409, counted=10 ** 12, unshipped=0, **date)["code"] == "INSUFFICIENT_STOCK"
    assert "If 3 units are lost" in shelf.count(409, counted=4, unshipped=1, sold=3)["detail"]
    assert shelf.count(counted=9, sold=3)["change"] == 0


def test_command_line(shelf):
    def count(*arguments, **expected):
        shelf.cluster.ctl("sku", "count", shelf.sku, *arguments, **expected)

    shelf.sell(5)
    count(7, "--unshipped", 1, says="warning: the count raised the stock by 1")
    for _ in range(2):
        count(7, "--unshipped", 1, "--sold", 3, "--idempotency-key", "once")
        shelf.sell(1)
    count(7, "--unshipped", 4, "--sold", 3, status=REFUSED, says="only 3 units")
    count(4, "--unshipped", 1, "--sold", 3, status=REFUSED, says="must be at least 5")
    assert shelf.received() == 9


def test_etag_gives_the_change_nearest_zero(shelf):
    shelf.count(counted=50)
    for surplus, known_orders, change in ((3, 0, 3), (0, 1, 0), (0, 2, 0), (-3, 2, -3), (-3, 0, -1)):
        before = shelf.get()
        shelf.sell(2)
        counted = shelf.count(etag=before.headers["etag"], counted=before.json["received"] + surplus,
                              unshipped=before.json["sold"] + known_orders)
        assert counted["change"] == change, (surplus, known_orders, counted)
    shelf.count(412, etag=before.headers["etag"], counted=50, unshipped=11)
    assert "Only 10 units" in shelf.count(400, etag=shelf.etag(), counted=50, unshipped=11)["detail"]


def test_etag_before_a_refund(shelf):
    order = shelf.sell(2)
    etag = shelf.etag()
    shelf.refund(order)
    assert [shelf.count(etag=etag, counted=10, unshipped=units)["change"] for units in (1, 2)] == [0, 0]


def test_loss_after_a_refund(shelf):
    order = shelf.sell(2)
    count = {"etag": shelf.etag(), "key": "loss", "counted": 9, "unshipped": 1}
    shelf.refund(order)  # The count is taken now, and one unit is lost.
    first = shelf.count(**count)
    assert (first["change"], shelf.get().json["available"]) == (-1, 8)
    shelf.sell(2)
    assert shelf.count(**count) == first


def test_retry_of_a_refusal_between_refunds(shelf):
    orders = [shelf.sell(2), shelf.sell(1)]
    assert shelf.stage.place(shelf.sku, "bob", next(KEYS), shelf.sku, 7).status == 201
    count = {"etag": shelf.etag(), "key": "between", "counted": 5, "unshipped": 0}
    shelf.refund(orders[0])
    first = shelf.count(409, **count)
    shelf.refund(orders[1])
    assert shelf.count(409, **count) == first


def test_retries_with_an_etag(shelf):
    count = {"etag": shelf.etag(), "key": "retried", "counted": 6, "unshipped": 0}
    shelf.sell(1)
    first = shelf.count(**count)
    assert first["change"] == -3
    shelf.cluster.ctl("sku", "adjust", shelf.sku, 5)
    for _ in range(3):
        shelf.sell(2)
        assert shelf.count(**count) == first
    shelf.count(422, **{**count, "counted": 8})
    shelf.count(422, **count, reason="another")
    shelf.count(412, **{**count, "key": "new"})
    assert shelf.received() == 12


def test_retry_after_a_refund(shelf):
    count = {"etag": shelf.etag(), "key": "refunded", "counted": 6, "unshipped": 0}
    order = shelf.sell(2)
    first = shelf.count(**count)
    assert first["change"] == -2
    shelf.refund(order)
    assert shelf.count(**count) == first
    assert shelf.received() == 8


def test_retry_with_more_unshipped_than_are_still_sold(shelf):
    count = {"etag": shelf.etag(), "key": "unshipped", "counted": 10, "unshipped": 2}
    order = shelf.sell(2)
    first = shelf.count(**count)
    shelf.refund(order)
    assert shelf.count(**count) == first
    shelf.count(400, **{**count, "key": "unshipped-again"})


def test_another_count_under_the_same_key(shelf):
    count = {"etag": shelf.etag(), "key": "reused", "unshipped": 0}
    assert shelf.count(**count, counted=10)["change"] == 0
    for units in (4, 12):
        shelf.count(422, **count, counted=units)


def test_key_of_a_refused_count(shelf):
    count = {"etag": shelf.etag(), "key": "refused", "unshipped": 0}
    assert shelf.stage.place(shelf.sku, "bob", next(KEYS), shelf.sku, 5).status == 201
    first = shelf.count(409, **count, counted=2)
    shelf.sell(1)
    assert shelf.count(409, **count, counted=2) == first
    shelf.count(422, **count, counted=8)


def test_conditional_reads(shelf):
    shelf.sell(2)
    etag = shelf.etag()
    assert shelf.get(304, {"If-None-Match": etag}).headers["etag"] == etag
    assert shelf.get(200, {"If-Match": etag}).headers["etag"] == etag
    assert shelf.count(etag=etag, counted=9, unshipped=0)["change"] == 1
    shelf.count(412, etag=etag, counted=9, unshipped=0)
    shelf.get(412, {"If-Match": etag})


def test_steady_sales(shelf):
    shelf.count(counted=60)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        selling = pool.submit(shelf.sell, 60)
        while not selling.done():
            assert shelf.count(etag=shelf.etag(), counted=60, unshipped=shelf.get().json["sold"])["change"] == 0
        selling.result()


def test_payment_while_an_export_is_piped(shelf):
    """The export may or may not have deducted the three units that are sold meanwhile."""
    shelf.count(counted=50)
    for deducted, options, status, change in ((0, [], 0, 0), (3, [], 0, 0), (2, ["--lower"], 0, 0), (4, [], REFUSED, 0),
                                              (5, ["--lower"], 0, -2), (-1, [], 0, 1)):
        before = shelf.get().json
        shelf.cluster.ctl("status", status=None)  # Time passes.
        with shelf.start_import("--shipped-until", "now", *options, bufsize=0) as importing:
            size = fcntl.fcntl(importing.stdin, fcntl.F_SETPIPE_SZ, 4096)
            rows = f"sku,stock\n{shelf.sku},{before['available'] - deducted}\n"
            importing.stdin.write(rows.encode() + b"\n" * size)  # returns when the import reads
            shelf.cluster.ctl("status", status=None)
            shelf.sell(3)
            shelf.cluster.ctl("status", status=None)
        assert (importing.returncode, shelf.received() - before["received"]) == (status, change), (deducted, options)


def test_refund_during_an_import(shelf):
    """The import reads the SKUs, prints a line, and reads the orders. A full pipe stops it at that line."""
    if not Path("/proc/self/wchan").exists():
        print("SKIPPED: the kernel does not show where a process waits")
        return
    order = shelf.sell(2)
    text = f"sku,stock\n{shelf.sku},10\n".encode()
    messages = shelf.start_import("--shipped-until", "-1h", stderr=subprocess.PIPE).communicate(text)[1]
    reader, writer = os.pipe()
    size = fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, 4096)
    os.write(writer, bytes(size - messages.index(b"orders paid before")))
    with shelf.start_import("--shipped-until", "-1h", stderr=writer) as importing, open(reader, "rb") as output:
        os.close(writer)
        importing.stdin.write(text)
        importing.stdin.close()
        shelf.cluster.wait("the import blocks", lambda: "pipe_write" in Path(f"/proc/{importing.pid}/wchan").read_text())
        shelf.refund(order)
        output.read()
    assert (importing.returncode, shelf.received()) == (0, 10)


if __name__ == "__main__":
    with Cluster(BUILD, nodes=1) as CLUSTER:
        harness.run_tests(globals(), fixture=lambda name: contextlib.nullcontext(Shelf(CLUSTER, name)))
