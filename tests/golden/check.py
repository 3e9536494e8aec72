#!/usr/bin/env python3
"""A node of today's build on the data of an earlier one: README.md.

Usage: check.py BUILD [DIR…]      default: every format* beside this file
"""
import datetime
import json
import lzma
import pathlib
import sys
import tarfile
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parents[1] / "tools/chaos"), str(HERE.parents[1] / "tools/local"), str(HERE.parent / "faults"),
                str(HERE.parent / "support")]

import own_network  # noqa: E402
from cluster import Cluster  # noqa: E402
from node_link import Link, fields, message  # noqa: E402
from time_jump import TimeJump  # noqa: E402

MARKED_DIGEST, CHECK_INVARIANTS = 41, 44
SERVED = 9  # the format to which a leader raises older data


def written_at(golden):
    """When the data were made: their last lease was taken for a year."""
    ends = [a["answer"]["expires_at"] for a in golden["answers"].values() if "expires_at" in a["answer"]]
    return datetime.datetime.fromisoformat(max(ends).replace("Z", "+00:00")) - datetime.timedelta(days=365)


class Old(Cluster):
    """A cluster of one on unpacked data. Stopped until start()."""

    def __init__(self, build, directory, restored=False, options=()):
        """restored: not on the data but on the backup beside them, as another cluster."""
        super().__init__(build, nodes=1, node_options=options, cluster_key=True)
        fresh, node = self.id, self.node(1)
        self.golden = json.loads((directory / "golden.json").read_text())
        self.id = self.golden["cluster_id"]
        # The node lives a minute later, whatever today is: keys are remembered for a day.
        self.time = TimeJump(pathlib.Path(build), self)
        clock = self.time.clock
        clock.set(wall=int((written_at(self.golden).timestamp() + 60 - time.time()) * 1000))
        node.environment.update(clock.environment)
        self.stage._write("cluster.key", self.golden["cluster_key"] + "\n")
        if restored:
            self.id, snapshot = fresh, pathlib.Path(self.path("snapshot"))
            snapshot.write_bytes(lzma.decompress((directory / "snapshot.xz").read_bytes()))
            self.ctl("snapshot", "verify", snapshot)
            self.ctl("snapshot", "restore", snapshot, "--data-dir", node.dir, "--id", "1",
                     "--cluster-id", fresh, "--member", node.member())
            return
        with tarfile.open(directory / "data.tar.xz") as tar:
            tar.extractall(node.dir)

    def __enter__(self):
        try:
            self.node(1).start()
            self.start_gateway()
            self.wait_ready()
            assert self.ctl_json("cluster", "format")["format"] >= SERVED
        except BaseException:
            self.close()
            raise
        return self

    def ask(self, *arguments, **head):
        node = self.node(1)
        link = Link(int(node.address.rpartition(":")[2]), self.link_keys.admin())
        answer = link.ask(*arguments, **head)
        link.close()
        return answer

    def marked(self):
        mark = self.golden["mark"]
        answer = self.ask(MARKED_DIGEST, message({1: mark["index"]}), consistency=1, min_index=mark["index"])
        assert 41 in answer, f"no digest of index {mark['index']}: {answer}"
        return f"{answer[41]:016x}"

    def sound(self):
        answer = fields(self.ask(CHECK_INVARIANTS)[44])
        assert answer.get(1, 0) == 0, answer


def includes(now, kept):
    """Whether today's answer has all that was answered then; it may have more fields."""
    if isinstance(kept, dict):
        return isinstance(now, dict) and all(name in now and includes(now[name], kept[name]) for name in kept)
    if isinstance(kept, list):
        return isinstance(now, list) and len(now) == len(kept) and all(map(includes, now, kept))
    return now == kept


def check_views(c, restored=False):
    for path, kept in c.golden.get("views", {}).items():
        now = c.stage.expect(200, "GET", path, who="admin", listener="admin").json
        if restored and "stock_version" in (kept or {}):  # The end of a hold makes every earlier count outdated.
            assert now["stock_version"] > kept["stock_version"] and now["moved_at"] >= kept["moved_at"], f"{path}: {now}"
            kept = {**kept, "stock_version": now["stock_version"], "moved_at": now["moved_at"]}
        assert includes(now, kept), f"{path}: {now}\nwas {kept}"


def check_reads(c):
    read, s = c.golden["read"], c.stage
    for sku in read["skus"]:
        now = s.expect(200, "GET", f"/v1/skus/{sku['id']}", who="backend").json
        assert all(now[k] == sku[k] for k in ("title", "received")), (now, sku)
        assert now["available"] + now["reserved"] + now["sold"] == now["received"] + now.get("missing", 0), now
    for order, (status, amount, user) in read["orders"].items():
        now = s.expect(200, "GET", f"/v1/orders/{order}", who="backend").json
        assert (now["amount"], now["user_id"]) == (amount, user), now
        assert now["status"] == status or (status, now["status"]) == ("pending_payment", "expired"), (status, now)
    for user in read["denied"]:
        s.expect(200, "GET", f"/v1/denylist/{user}", who="backend", listener="admin")


def check_answers(c):
    """Asked again, with the same keys: the very same answers."""
    for key, kept in c.golden["answers"].items():
        now = c.stage.call("POST", kept["path"], kept["body"], who=kept["who"], key=key, listener=kept["listener"])
        assert now.status == kept["status"], f"{key}: {now.status} {now.body}"
        assert now.headers.get("idempotency-replayed") == "true", f"{key}: done again: {now.body}"
        answer = dict(kept["answer"])
        if answer.get("code") == "ORDER_LIMIT_REACHED":  # the recordings have an earlier wording of the texts for people
            answer["title"] = "The user has reached the order limit"
            answer["detail"] = "The user has reached this sale's limit of 2 orders per user."
        if "goods_amount" in now.json:  # new in release 0.3.0; older orders have no extras
            answer = {"goods_amount": answer["amount"], **answer}
        assert now.json == answer, f"{key}: {now.json} was {kept['answer']}"


def check_new_work(c):
    s, name = c.stage, f"new-{time.time_ns()}"
    placed = s.place("sale2", "newcomer", name, sku="B2")
    assert placed.status == 201, placed.body
    assert s.pay(placed.json["order_id"], name, placed.json["amount"]).status == 200
    s.put_sku(name, 5)
    return placed.json["order_id"]


def check(build, directory):
    with Old(build, directory) as c:
        assert c.marked() == c.golden["mark"]["digest"], f"another state: {c.marked()}, was {c.golden['mark']['digest']}"
        check_views(c)
        check_reads(c)
        check_answers(c)
        order = check_new_work(c)
        c.sound()
        node = c.node(1)
        # What today's code makes of it, checkpoint and log, is read as well.
        assert node.stop() == 0
        node.start("--checkpoint-interval", "1s")
        c.wait("a checkpoint of today", lambda: (node.status() or {}).get("checkpoint_index", 0) >
               c.golden["mark"]["index"])
        node.kill()
        node.start()
        c.wait_ready()
        check_reads(c)
        check_answers(c)
        assert c.stage.expect(200, "GET", f"/v1/orders/{order}", who="backend").json["status"] == "paid"
        c.sound()
    with Old(build, directory, restored=True) as c:
        assert c.stage.place("sale2", "newcomer", "too-early", sku="B2").code == "ON_HOLD"
        c.ctl("cluster", "resume", "--yes")
        check_views(c, restored=True)
        check_reads(c)
        check_answers(c)
        check_new_work(c)
        c.sound()
    print(f"{directory.name}: read, carried on and restored", flush=True)


def main():
    own_network.enter()  # The recorded data names ports that another program may have here.
    build = pathlib.Path(sys.argv[1])
    for directory in [pathlib.Path(p) for p in sys.argv[2:]] or sorted(HERE.glob("format*-*")):
        check(build, directory)


if __name__ == "__main__":
    main()
