#!/usr/bin/env python3
"""Rows of docs/reference/failure-matrix.md that no other test has: for each fault what clients and operators see.

Usage: failures.py BUILD [NAME …]      NAME: of a test, e.g. test_leader_cut_off
"""
import concurrent.futures
import hashlib
import pathlib
import shutil
import signal
import struct

import harness
from clients.metrics import metric
from cluster import Cluster, Load
from clusters.networked import Networked
from holdfastctl import FAILURE
from network import CLIENT
from node_link import NO_CLUSTER, SERVICE_RAFT, Link, crc32c, message
from processes import Process, free_port

BUILD = harness.build()
SUBMIT = 10
HELLO = 34


def order(cluster, key, wait="2", sale="S", sku="A"):
    body = {"sale_id": sale, "user_id": "u", "lines": [{"sku": sku, "quantity": 1}]}
    return cluster.stage.call("POST", "/v1/orders", body, who="backend", key=key, headers={"Prefer": f"wait={wait}"})


def reserved(cluster, query=""):
    return cluster.stage.expect(200, "GET", "/v1/skus/A" + query, who="backend").json["reserved"]


# ---- three nodes, faults of processes ----

def test_one_node_killed():
    with Cluster(BUILD) as c:
        c.shop("S", "A", units=100000)
        follower = next(n for n in c.nodes if n is not c.leader())
        with Load(c, "S", "A", threads=3) as load:
            for victim in (follower, c.leader()):
                victim.kill()
                load.wait_for(20)
                rows = {r["id"]: r["healthy"] for r in c.ctl_json("endpoint", "health", status=FAILURE)}
                assert rows == {n.id: n is not victim for n in c.nodes}, rows
                leader = c.wait("a leader", c.leader)
                assert any(f"node {victim.id} is disconnected" in line for line in leader.process.lines)
                victim.start()
                c.wait_ready()
            assert not load.refused, load.refused
        load.check()
        c.ctl("status")


def lose_majority(c):
    """Kills all nodes but the leader, which then takes one more order. Returns it, them, and the order's key."""
    for key in (f"during-{n}" for n in range(10)):
        left = c.wait("a leader", c.leader)
        gone = [n for n in c.nodes if n is not left]
        for node in gone:
            node.kill()
        first = order(c, key, wait="1")
        if first.status == 504:
            assert first.code == "OUTCOME_UNKNOWN", first.body
            return left, gone, key
        # On a machine that stood still the leader had stepped down before the order came: then nothing happened.
        assert (first.status, first.code) == (503, "NO_LEADER"), first.body
        for node in gone:
            node.start()
        c.wait_ready()
    raise AssertionError("no order reached the leader before it stepped down")


def test_majority_lost():
    with Cluster(BUILD) as c:
        c.shop("S", "A", units=100)
        placed = order(c, "before")
        assert placed.status == 201, placed.body
        left, gone, during = lose_majority(c)
        c.wait("it steps down", lambda: metric(left, "holdfast_has_leader") == 0)
        later = order(c, "later", wait="1")
        assert (later.status, later.code) == (503, "NO_LEADER"), later.body
        assert later.headers["retry-after"], later.headers
        strong = c.stage.call("GET", "/v1/skus/A?consistency=strong", who="backend", headers={"Prefer": "wait=1"})
        assert (strong.status, strong.code) == (503, "NO_LEADER"), strong.body
        assert c.stage.expect(200, "GET", "/v1/skus/A", who="backend").json["reserved"] >= 1  # what it has applied
        assert c.stage.call("GET", "/readyz").status == 503
        assert not c.ctl_succeeds("status")
        gone[0].start()  # two of three are enough
        c.wait("orders again", lambda: order(c, during).status == 201)
        gone[1].start()
        c.wait_ready()
        assert order(c, "before").body == placed.body
        sku = c.stage.expect(200, "GET", "/v1/skus/A?consistency=strong", who="backend").json
        assert sku["reserved"] == 2, sku  # what was answered with 503 has not happened, the order of unknown outcome once
        c.check_digests()


def test_own_changes_are_read():
    """Followers are always a little behind. A caller reads what this gateway has answered all the same."""
    with Cluster(BUILD) as c:
        c.shop("S", "A", units=100)
        here, stage = c.stage.ports, c.stage
        c.start_gateway()
        elsewhere = stage.ports
        for i in range(20):
            key = f"own-{i}"
            stage.ports = here
            placed = order(c, key)
            assert placed.status == 201, placed.body
            stage.expect(200, "GET", placed.headers["location"], who="backend")
            asked = order(c, key + "-asked")
            assert stage.expect(200, "GET", f"/v1/order-requests/{key}-asked", who="backend").json["state"] == "placed"
            stage.ports = elsewhere  # it knows of the order by its id
            newest = order(c, key + "-newest").json["order_id"]
            stage.ports = here
            stage.expect(200, "GET", f"/v1/orders/{newest}", who="backend")
            assert stage.pay(newest, key, 250).json["outcome"] == "paid"
            assert stage.expect(200, "GET", f"/v1/orders/{newest}", who="viewer").json["status"] == "paid"
            path = f"/v1/orders/{asked.json['order_id']}"
            stage.expect(200, "POST", path + "/cancel", who="backend")
            assert stage.expect(200, "GET", path, who="backend").json["status"] == "cancelled"
            stage.expect(200, "PATCH", "/v1/sales/S", {"title": key}, who="manager", listener="admin")
            assert stage.expect(200, "GET", "/v1/sales/S", who="manager", listener="admin").json["title"] == key
        # An id that the next orders might get: nobody waits for them for long.
        digits = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"
        later = sum(digits.index(d) << 5 * n for n, d in enumerate(reversed(newest))) + (2000 << 22)
        text = "".join(digits[later >> 5 * n & 31] for n in reversed(range(13)))
        assert stage.expect(404, "GET", f"/v1/orders/{text}", who="backend").json["subject"] == "order"


def test_gateway_killed():
    with Cluster(BUILD) as c:
        c.shop("S", "A", units=100000)
        with Load(c, "S", "A", threads=3) as load:
            for _ in range(2):
                load.wait_for(20)
                c.stage.gateway.stop(signal.SIGKILL)
                c.start_gateway()
                load.wait_for(20)
        load.check()


# ---- three nodes, faults of the network between them ----

def test_leader_cut_off():
    with Networked(BUILD) as c:
        c.shop("S", "A", units=100000)
        with Load(c, "S", "A", threads=3) as load:
            for way in ("both", "out", "in"):
                old, others = c.wait("a leader", c.leader), None
                others = {n.id for n in c.nodes if n is not old}
                if way in ("both", "out"):
                    c.network.cut({old.id}, others)
                if way in ("both", "in"):
                    c.network.cut(others, {old.id})
                c.wait(f"another leader, cut: {way}", lambda: any(
                    s and s["role"] == "leader" and s["ready"]
                    for s in [n.status() for n in c.nodes if n is not old]))
                if way == "both":
                    c.wait("the old one notices", lambda: metric(old, "holdfast_is_leader") == 0)
                load.wait_for(20)
                c.network.heal()
                c.wait_ready()
            assert not load.refused, load.refused
        load.check()


def back_up_what_it_lacks(c, node, placed):
    """A backup from a node that lacks acknowledged orders waits for them."""
    path = c.path("behind.snapshot")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        saving = pool.submit(c.ctl, "snapshot", "save", path, "--node", node.id)
        # A backup that did not wait would end before these, which start later and do the same work three times.
        other = next(n for n in c.nodes if n is not node)
        for number in range(3):
            c.ctl("snapshot", "save", c.path(f"marker-{number}.snapshot"), "--node", other.id)
        assert not saving.done(), f"the backup did not wait: {saving.result()}"
        c.network.heal()
        saving.result()
    saved = c.ctl_json("snapshot", "verify", path)
    assert saved["orders"] >= placed, f"{saved['orders']} orders of {placed} are in the backup"


def test_follower_cut_off():
    """The gateway still reaches it, and nobody is told its old state."""
    with Networked(BUILD) as c:
        c.shop("S", "A", units=100000)
        with Load(c, "S", "A", threads=3) as load:
            leader = c.leader()
            before = leader.status()["term"]
            cut = next(n for n in c.nodes if n is not leader)
            c.network.isolate(cut.id)
            assert c.stage.pay("0000000000001", "gift", 500, "EUR").json["outcome"] == "unmatched"
            for _ in range(2 * len(c.nodes)):  # at once: money that is listed wrongly is sent back twice, or never
                listed = c.stage.expect(200, "GET", "/v1/payments?state=to_return", who="backend").json["items"]
                assert [p["payment_id"] for p in listed] == ["gift"], listed
            c.wait("it knows no leader", lambda: metric(cut, "holdfast_has_leader") == 0)
            c.wait("status names the cause", lambda: f"node {cut.id} is cut off" in str(c.ctl_json("status", status=None)))
            c.wait("the leader sees it behind", lambda: metric(leader, f'holdfast_peer_lag_entries{{peer="{cut.id}"}}') > 0)
            load.wait_for(20)
            newest = reserved(c, "?consistency=strong")
            c.wait("it is not read", lambda: all(reserved(c) >= newest for _ in range(4 * len(c.nodes))))
            back_up_what_it_lacks(c, cut, len(load.placed))
            c.wait_ready()
            # Pre-vote: whoever comes back does not depose the leader.
            assert c.leader() is leader and leader.status()["term"] == before, (before, leader.status())
        load.check()
        assert load.retries == 0 and not load.refused, (load.retries, load.refused)


def test_draw_without_a_follower():
    """It knows neither the last entry nor the seal: the list that is published is the sealed one all the same."""
    with Networked(BUILD) as c:
        stage = c.stage
        stage.put_sku("D", 10)
        stage.put_sale("lots", ["D"], allocation="draw", draws_at="2110-01-01T00:00:00Z", draw_source="the number of Sunday")

        def enter(user):
            wish = {"user_id": user, "sku": "D", "quantity": 1}
            stage.expect(201, "POST", "/v1/sales/lots/entries", wish, who="backend")

        enter("early")
        c.network.isolate(next(n for n in c.nodes if n is not c.leader()).id)
        enter("late")
        stage.expect(200, "PATCH", "/v1/sales/lots", {"draws_at": "2020-01-02T00:00:00Z"}, who="admin", listener="admin")
        seal = c.wait("the seal", lambda: stage.call("GET", "/v1/sales/lots/draw?consistency=strong").json.get("seal"))
        stage.gateway.stop()
        c.start_gateway()  # it does not know yet which node is behind
        c.wait("a ready gateway", lambda: stage.call("GET", "/readyz").status == 200)
        seen = []
        for turn in range(4 * len(c.nodes)):
            seen.append(stage.call("GET", "/v1/sales/lots/draw/entries"))
            if turn % 2:
                stage.call("GET", "/v1/skus/D", who="backend")  # or each request begins at the same node
        lists = {hashlib.sha256(answer.body).hexdigest() for answer in seen if answer.code != "NOT_DRAWN"}
        assert lists == {seal}, [(answer.status, answer.body) for answer in seen]


def test_gateway_cut_off_from_the_leader():
    """The other nodes reach it, so nobody else is elected: one of them passes on what the gateway has for it."""
    with Networked(BUILD) as c:
        c.shop("S", "A", units=100000)
        c.shop("T", "B", units=10)
        with Load(c, "S", "A", threads=3) as load:
            leader = c.leader()
            term = leader.status()["term"]
            for turn in range(2):
                said = len(c.stage.gateway.lines)
                c.network.isolate(leader.id, {CLIENT})
                c.wait("another way", lambda: any(f"no answer from the leader, node {leader.id}" in line
                                                  for line in c.stage.gateway.lines[said:]))
                load.wait_for(50)
                assert c.stage.call("GET", "/readyz").status == 200
                sku = c.stage.expect(200, "GET", "/v1/skus/A?consistency=strong", who="backend").json
                assert sku["reserved"] >= 50, sku
                # No idempotency key: never sent twice, and answered all the same.
                placed = order(c, f"turn-{turn}", wait="20", sale="T", sku="B")
                assert placed.status == 201, placed.body
                c.stage.expect(200, "POST", f"/v1/orders/{placed.json['order_id']}/cancel", {}, who="backend")
                c.network.heal()
                c.wait("the direct way", lambda: any("the leader is reachable again" in line
                                                     for line in c.stage.gateway.lines[said:]))
                load.wait_for(20)
            assert c.leader() is leader and leader.status()["term"] == term, "leadership had no reason to move"
            assert not load.refused, load.refused
        load.check()


def test_slow_network():
    with Networked(BUILD) as c:
        c.shop("S", "A", units=100000)
        c.network.delay(30)
        c.wait_ready()
        term = c.wait("a leader", c.leader).status()["term"]
        with Load(c, "S", "A", threads=3) as load:
            load.wait_for(60)
            assert min(load.latencies_s) >= 0.06, "an order was acknowledged without a round trip"
        assert c.leader().status()["term"] == term, "a round trip of 60 ms cost the leader its place"
        c.network.heal()
        load.check()


# ---- one node, limits ----

def test_database_down_until_the_backlog_is_full():
    with Cluster(BUILD, nodes=1, node_options=["--events-max", "64", "--postgres-url",
                                               f"postgresql://nobody@127.0.0.1:{free_port()}/none"]) as c:
        node = c.node(1)
        c.shop("S", "A", units=1000)
        events_of_shop = metric(node, "holdfast_persist_lag_events")
        answers = [order(c, f"key-{i}") for i in range(70)]
        codes = [a.code if a.status != 201 else "placed" for a in answers]
        full = codes.index("BACKLOG_FULL")
        assert full > 20 and set(codes[:full]) == {"placed"} and set(codes[full:]) == {"BACKLOG_FULL"}, codes
        assert answers[-1].status == 503 and answers[-1].headers["retry-after"], answers[-1].headers
        assert metric(node, "holdfast_persist_connected") == 0
        assert metric(node, "holdfast_persist_lag_events") == events_of_shop + full
        c.ctl("persist", "status", status=FAILURE)
        # What was promised can still be kept: an order that exists can be paid.
        assert c.stage.pay(answers[0].json["order_id"], "event", answers[0].json["amount"]).status == 200
        assert order(c, "key-0").json["order_id"] == answers[0].json["order_id"]


def test_a_limit_of_memory():
    with Cluster(BUILD, nodes=1, node_options=["--orders-max", "16"]) as c:
        c.shop("S", "A", units=1000)
        answers = [order(c, f"key-{i}") for i in range(20)]
        codes = [a.code if a.status != 201 else "placed" for a in answers]
        full = codes.index("CAPACITY")
        assert set(codes[:full]) == {"placed"} and set(codes[full:]) == {"CAPACITY"}, codes
        assert answers[-1].status == 503 and "orders_max" in answers[-1].body.decode(), answers[-1].body
        assert order(c, "key-0").json["order_id"] == answers[0].json["order_id"]
        cancelled = c.stage.call("POST", f"/v1/orders/{answers[0].json['order_id']}/cancel", {}, who="backend")
        assert cancelled.status == 200, cancelled.body


# ---- keys and versions ----

def test_wrong_key():
    with Cluster(BUILD, cluster_key=True) as c:
        c.shop("S", "A", units=100)
        stranger = next(n for n in c.nodes if n is not c.leader())
        stranger.stop()
        c.stage._write("other.key", "ab" * 32 + "\n")
        stranger.start("--cluster-key-file", c.path("other.key"))
        stranger.process.wait_for(r"connection to node \d+ .*peer does not hold the cluster key")
        assert order(c, "meanwhile").status == 201  # the other two go on
        gateway = Process("gateway with the wrong key", [
            c.stage.gateway_path, "--listen", "127.0.0.1:0", "--listen-admin", "127.0.0.1:0", "--nodes",
            c.node(1).address, "--cluster-key-file", c.path("other.key"), "--api-keys-file", c.path("api-keys"),
            "--user-token-secret-file", c.path("user.secret"), "--payment-secret-file", c.path("payment.secret")])
        c.processes.append(gateway)
        kept, c.stage.ports = c.stage.ports, {
            "public": int(gateway.wait_for(r"listening kind=public .*port=(\d+)")[1])}
        refused = order(c, "never", wait="1")
        assert (refused.status, refused.code) == (503, "NO_LEADER"), refused.body
        assert c.stage.call("GET", "/readyz").status == 503
        c.stage.ports = kept
        stranger.stop()
        stranger.start()
        c.wait_ready()


def expect_refusal(c, node, pattern):
    """It ends by itself, with status 1 and this in its log."""
    node.start()
    assert node.process.wait_exit() == 1, node.process.lines
    node.process.wait_for(pattern)


def patch_segment(path):
    """The header of a segment says that it is of a later version."""
    block = bytearray(path.read_bytes()[:4096])
    struct.pack_into("<II", block, 8, 99, 0)
    struct.pack_into("<I", block, 12, crc32c(bytes(block)))
    with open(path, "r+b") as f:
        f.write(block)


def patch_blocks(path, key, change):
    """Every value under this integer key in an LMDB file: u32 crc32c of (key, content), content."""
    data, name, count = bytearray(path.read_bytes()), struct.pack("<Q", key), 0
    at = data.find(struct.pack("<HH", 0, 8) + name)
    while at >= 4:
        size = struct.unpack_from("<HH", data, at - 4)
        size, value = size[0] | size[1] << 16, at + 12
        content = data[value + 4:value + size]
        if 4 < size <= 2048 and struct.unpack_from("<I", data, value)[0] == crc32c(name + bytes(content)):
            change(content)
            data[value + 4:value + size] = content
            struct.pack_into("<I", data, value, crc32c(name + bytes(content)))
            count += 1
        at = data.find(struct.pack("<HH", 0, 8) + name, at + 1)
    assert count > 0, "no such block"
    path.write_bytes(data)


def patch_meta(path):
    """Every meta record in an LMDB file: "HCKP", u32 version, ..., u32 crc32c of all before."""
    data, count = bytearray(path.read_bytes()), 0
    at = data.find(b"checkpointHCKP")
    while at >= 0:
        size = struct.unpack_from("<HH", data, at - 8)
        size, value = size[0] | size[1] << 16, at + 10
        if size <= 4096 and struct.unpack_from("<I", data, value + size - 4)[0] == crc32c(bytes(data[value:value + size - 4])):
            struct.pack_into("<I", data, value + 4, 99)
            struct.pack_into("<I", data, value + size - 4, crc32c(bytes(data[value:value + size - 4])))
            count += 1
        at = data.find(b"checkpointHCKP", at + 1)
    assert count > 0, "no meta record"
    path.write_bytes(data)


def test_newer_files_are_refused():
    with Cluster(BUILD, nodes=1, node_options=["--checkpoint-interval", "1s"], gateway=False) as c:
        node = c.node(1)
        c.wait("a checkpoint", lambda: (node.status() or {}).get("checkpoint_index", 0) > 1)
        node.stop()
        whole = c.path("whole")
        shutil.copytree(node.dir, whole)
        directory = pathlib.Path(node.dir)

        def again():
            shutil.rmtree(directory)
            shutil.copytree(whole, directory)

        patch_segment(next(directory.glob("log/0*.wal")))
        expect_refusal(c, node, r"log format 99 is newer than this program's \d+.*Run the version")
        again()
        identity = directory / "identity"
        identity.write_text("holdfast-node 99\n" + identity.read_text().split("\n", 1)[1])
        expect_refusal(c, node, r"identity.*version that wrote it")
        again()
        patch_meta(next(directory.glob("checkpoint/gen-*/data.mdb")))
        expect_refusal(c, node, r"checkpoint format 99, this program reads \d+.*Run the version")
        again()
        patch_blocks(next(directory.glob("checkpoint/gen-*/data.mdb")), 0,
                     lambda content: struct.pack_into("<Q", content, 0, 99))
        expect_refusal(c, node, r"this state is of format 99, and this program .* reads formats \d+ to \d+")
        again()
        node.start()
        c.wait_ready()


def test_a_member_of_another_format():
    """A member whose program does not read what the others have: refused, by name, and the others go on."""
    with Cluster(BUILD, nodes=3) as c:
        c.shop("S", "A", units=100)
        c.ctl("cluster", "format", "raise", "--to", 10, "--yes")
        newer = c.node(3)
        newer.stop()
        key = c.link_keys.credential("node/3")
        cluster_id = bytes.fromhex(c.id.replace("-", ""))
        for here, formats, words in (
                (c.node(1), (98, 99), r"node 3 reads formats up to 99 and needs 98, .* Upgrade holdfastd on this node"),
                (c.node(2), (9, 9), r"node 3 reads formats up to 9 and needs 9, .* Upgrade holdfastd on that node")):
            link = Link(int(here.raft.rpartition(":")[2]), key, service=SERVICE_RAFT, node_id=3, cluster_id=cluster_id)
            link.send(hello(newer.raft.encode(), *formats))
            here.process.wait_for(words)
            try:
                assert link.receive()[0] == HELLO  # It tells the refused peer this node's formats.
                link.receive()
                raise AssertionError("a peer that was refused got more than a hello")
            except (EOFError, ConnectionResetError):
                pass
            link.close()
        assert order(c, "meanwhile").status == 201
        newer.start()
        c.wait_ready()
        rows = c.ctl_json("endpoint", "status")
        shown = c.ctl_json("cluster", "format")
        assert shown["raise_to"] is None and {r["format"] for r in rows} == {shown["format"]}, (shown, rows)


def hello(address, oldest, newest):
    """raft/message.c: the header of a HELLO, and the address."""
    header = struct.pack("<BBHIQQQQHHIIIQ", HELLO, 0, 0, 0, 0, oldest, newest, 0, 0, 0, 0, len(address), 0, 0)
    assert len(header) == 64
    return header + address + bytes(-len(address) % 8)


def test_a_client_of_another_version():
    with Cluster(BUILD, nodes=1, gateway=False) as c:
        port = int(c.node(1).address.rpartition(":")[2])
        key = c.link_keys.admin()
        try:
            Link(port, key, versions=(98, 99))
            raise AssertionError("a link without a common version")
        except ConnectionRefusedError as e:
            assert "(1, 2)" in str(e), e
        link = Link(port, key, cluster_id=NO_CLUSTER)
        assert link.ask(4000)[2] == 6, "an unknown request is not UNSUPPORTED"
        command = bytes([63, 3]) + b"sys" + b"\0"
        outcome = link.ask(SUBMIT, message({1: command}))[10]
        assert outcome == message({1: message({1: 6})}), outcome  # UNSUPPORTED, and nothing was proposed
        command = bytes([21, 3]) + b"sys" + b"\0" + struct.pack("<I", 2)  # COMMAND_FORMAT_RAISE: only the leader may
        outcome = link.ask(SUBMIT, message({1: command}))[10]
        assert outcome == message({1: message({1: 5})}), outcome  # MALFORMED
        c.wait("the node has a state", lambda: c.node(1).status()["format"] != 0)
        assert c.node(1).status()["format"] == 9
        link.close()


if __name__ == "__main__":
    harness.run_tests(globals())
