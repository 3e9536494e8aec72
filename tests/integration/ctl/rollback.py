#!/usr/bin/env python3
"""Hosts that are put back to a copy of their disks, while PostgreSQL keeps running: the hold, and `holdfastctl recover`.

Usage: rollback.py BUILD [TEST...]
"""
import contextlib
import json
import pathlib
import re
import shutil
import subprocess
import tempfile
import uuid

import harness
import own_network
from holdfastctl import FAILURE, REFUSED
from private_pg import PrivatePostgres, psql
from processes import wait
from recover import PLAIN, UNITS, Host, Shop
from skips import require_postgres


def copy_disk(host):
    return shutil.copytree(host.dir, f"disk-of-{host.dir.name}")


def roll_back(host, disk, *, with_backup):
    for folder in ["data", "backup"] if with_backup else ["data"]:
        shutil.rmtree(host.dir / folder)
        shutil.copytree(f"{disk}/{folder}", host.dir / folder)


@contextlib.contextmanager
def database_away(shop):
    shop.server.sql(f"ALTER DATABASE {shop.name} ALLOW_CONNECTIONS false")
    yield
    shop.server.sql(f"ALTER DATABASE {shop.name} ALLOW_CONNECTIONS true")


@contextlib.contextmanager
def selling_unchecked(shop, host):
    """PostgreSQL is away at the start, and an operator overrules the hold."""
    with database_away(shop), host.running():
        host.ctl("cluster", "resume", "--no-postgres", "--yes")
        yield


def place(host, user, sku="A"):
    return host.ctl_json("order", "place", "s", "--user", user, "--line", sku)["order_id"]


def buy(host, *users):
    for user in users:
        host.ctl("order", "pay", place(host, user))


def persist(host):
    host.ctl("audit", "--wait", "60s", says="audit: all green")


def refuses_orders(host):
    host.ctl("order", "place", "s", "--user", "refused", "--line", "A", "--timeout", "60s",
             status=REFUSED, says="has not resumed")


def wait_for_advice(host):
    def advises():
        done = host.ctl("status", status=None)
        return done.returncode == FAILURE and "holdfastctl recover" in done.stderr and "not yet recorded" not in done.stderr
    wait("the advice to recover", advises)


def wait_disconnected(shop):
    wait("the end of the old nodes", lambda: not psql(
        shop.url, "SELECT 1 FROM pg_stat_activity WHERE datname = current_database()"
                  " AND application_name = 'holdfast persister'"))


def recover(shop, host, *more, **how):
    wait_disconnected(shop)
    return host.recover(host.dir / "backup", *more, **how)


def save_losses(host):
    text = host.ctl("cluster", "resume", "--dry-run", "-o", "json").stdout
    pathlib.Path("losses.json").write_text(text)
    return json.loads(text)


def finish(shop, host, *, restored, listed):
    """Follows the summary of recover. Every buyer who paid must be in exactly one of the two places."""
    rows = save_losses(host)
    host.ctl("cluster", "apply-losses", "losses.json", "--yes")
    host.resume()
    lost = [row["order"]["user_id"] for row in rows if row["kind"] == "order" and row["order"]["status"] == "paid"]
    assert sorted(lost) == sorted(listed), rows
    assert sorted(psql(shop.url, "SELECT user_id FROM holdfast.orders WHERE status = 'paid'").split()) == sorted(restored)
    assert host.available() == max(0, UNITS - len(restored) - len(listed))
    return rows


def open_shop(shop, prepare=lambda host: None, **how):
    """Returns the host, the copy of its disk, and the result of prepare."""
    host = shop.set_up(**how)
    with host.running():
        host.open_sale()
        buy(host, "before")
        prepared = prepare(host)
        persist(host)
        host.copy_backup("first")
    return host, copy_disk(host), prepared


def history(shop):
    return psql(shop.url, "SELECT (SELECT array_agg(x ORDER BY sequence) FROM holdfast.outbox x),"
                          " (SELECT array_agg(w ORDER BY shard) FROM holdfast.watermark w),"
                          " (SELECT max(id) FROM holdfast.audit_log)")


def pass_log_index(shop, host):
    """Lets the log grow beyond the database's last index, without any event."""
    last = int(psql(shop.url, "SELECT max(log_index) FROM holdfast.watermark"))
    while host.ctl_json("endpoint", "status")[0]["commit_index"] <= last:
        host.ctl("denylist", "add", uuid.uuid4().hex, "--yes")


def test_hold_and_recovery(shop):
    """The backup is on the same disk. The hold outlasts a restart without PostgreSQL, and leaves the database as it was."""
    host, disk, _ = open_shop(shop)
    with host.running():
        buy(host, "ann")
        persist(host)
    written = history(shop)
    roll_back(host, disk, with_backup=True)
    with host.running():
        wait_for_advice(host)
        refuses_orders(host)
        host.ctl("cluster", "resume", "--yes", status=REFUSED, says="holdfastctl recover")
        host.ctl("audit", "--wait", "1s", status=FAILURE)
        assert "restore a backup" not in host.ctl("status", status=FAILURE).stderr
        check_mark_is_repeated(host)
    with database_away(shop), host.running():
        refuses_orders(host)
    with host.running():  # Its term is now above the database's.
        wait_for_advice(host)
        pass_log_index(shop, host)
        host.copy_backup("followed")
    assert history(shop) == written
    recover(shop, host, says="different histories")
    with host.running():
        rows = finish(shop, host, restored=["before"], listed=["ann"])
        check_review(host, next(row["id"] for row in rows if row["kind"] == "order"))
    host.replace(disk)  # The same snapshot again, whose cluster the recovery has replaced.
    with host.running():
        wait_for_advice(host)
        refuses_orders(host)
        assert "adopt" not in host.ctl("persist", "status", status=FAILURE, says="rollback.md").stderr


def check_mark_is_repeated(host):
    """A node of the other history can skip the log entry that began the hold, so later entries must store it again."""
    def count_commands():
        return re.search(r'^holdfast_proposals_total\{result="ok"\} (\d+)', host.ctl("node", "metrics", 1).stdout, re.M)[1]
    assert host.ctl_json("lease", "list") == []
    for _ in range(2):  # Nothing else is proposed meanwhile.
        before = count_commands()
        wait("another command", lambda: count_commands() != before)


def check_review(host, order):
    """A payment needs a review exactly if its order ID counts as lost."""
    host.ctl("order", "get", order, status=None, says="probably lost in a restore")


def sell_in_both(shop):
    """The rolled-back node passes the database's term and watermarks while PostgreSQL is away."""
    host, disk, (first, second) = open_shop(shop, lambda host: [place(host, "first"), place(host, "second")])
    with host.running():
        host.ctl("order", "pay", first)
        host.ctl("order", "cancel", second)
        buy(host, "ann")
        host.ctl("sku", "put", "B")
        while host.ctl_json("endpoint", "status")[0]["commit_index"] < 70:  # Log indexes alone cannot tell the histories apart.
            host.ctl("sku", "put", "B", "--title", uuid.uuid4().hex)
        host.ctl("sku", "adjust", "B", "+1")
        persist(host)
    roll_back(host, disk, with_backup=True)
    with selling_unchecked(shop, host):
        host.ctl("order", "cancel", first)
        host.ctl("order", "pay", second)
        buy(host, "bob", "żaneta", "dan")
        host.copy_backup("followed")
    return host


def finish_both(shop, host):
    recover(shop, host, says="different histories")
    with host.running():
        rows = finish(shop, host, restored=["before", "first", "second"], listed=["ann", "bob", "żaneta", "dan"])
    assert [row["details"]["type"] for row in rows if row["kind"] == "other_history"] == ["order.cancelled"], rows


def test_sold_while_the_database_was_away(shop):
    host = sell_in_both(shop)
    written = history(shop)
    with host.running():
        wait_for_advice(host)
        refuses_orders(host)
    assert history(shop) == written
    finish_both(shop, host)


def test_only_the_backup_knows_the_second_history(shop):
    """No leader has compared the histories. The commands of a restore by hand do not join them either."""
    host = sell_in_both(shop)
    written = history(shop)
    host.ctl("backup", "restore", host.dir / "backup", "newest", status=REFUSED, says="different histories")
    host.ctl("persist", "adopt", "newest", "--cluster-id", uuid.uuid4(), "--yes", "--timeout", "2s", status=REFUSED,
             says="different histories")
    assert history(shop) == written
    finish_both(shop, host)


def test_overruled_with_the_backup_elsewhere(shop):
    """The backup keeps the first history, and PostgreSQL learns of the second from the leader."""
    host, disk, _ = open_shop(shop, shards=64)
    with host.running():
        buy(host, "ann")
        persist(host)
        host.copy_backup("complete")
    saved = {path: path.read_bytes() for path in host.dir.glob("backup/*/*-*")}
    roll_back(host, disk, with_backup=False)
    assert psql(shop.url, "SELECT holdfast.shard('ann', 64) = holdfast.shard('bob', 64)") == "f"  # So no ID is reused.
    with host.running():
        wait_for_advice(host)
        host.ctl("cluster", "resume", "--overrule", "--yes")
        buy(host, "bob")
        host.ctl("status", status=FAILURE, says="overruled")
        wait_for_advice(host)
    with host.running():
        wait_for_advice(host)
        refuses_orders(host)
    assert {path: path.read_bytes() for path in host.dir.glob("backup/*/*-*")} == saved
    recover(shop, host)
    with host.running():
        finish(shop, host, restored=["before", "ann"], listed=["bob"])


def test_reused_order_ids(shop):
    """The backup is elsewhere, and could restore the first of two orders with one ID."""
    def offer_more(host):
        host.ctl("sku", "put", "B")
        host.ctl("sku", "adjust", "B", "+1000")
        host.ctl("sale", "put", "s", "--offer", "A=100", "--offer", "B=100")
    host, disk, _ = open_shop(shop, offer_more, shards=1)
    with host.running():
        first = {place(host, f"a{n}", "B"): f"a{n}" for n in range(12)}
        persist(host)
        host.copy_backup("complete")
    second = {}
    while not first.keys() & second.keys():  # Empty log entries can take the place of an order.
        roll_back(host, disk, with_backup=False)
        second = {}
        with selling_unchecked(shop, host):
            while max(second, default="") < max(first):
                user = f"b{len(second)}"
                second[place(host, user, "B")] = user
    with host.running():
        wait_for_advice(host)
    recover(shop, host, says="used order IDs again")
    reused = min(first.keys() & second.keys())
    with host.running():
        rows = {row["id"]: row for row in finish(shop, host, restored=["before"], listed=[])}
        assert [rows[name]["order"]["user_id"] for name in (reused, f"{reused}-2")] == [first[reused], second[reused]]
        assert "review_payment" in rows[reused]["tasks"] and "review_payment" in rows[f"{reused}-2"]["tasks"]
        check_review(host, reused)
        left = 1000 - len(first) - len(second)
        assert host.ctl_json("sku", "get", "B")["available"] == left
        host.ctl("cluster", "apply-losses", "losses.json", "--release", reused, "--release", f"{reused}-2", "--yes")
        assert host.ctl_json("sku", "get", "B")["available"] == left + 2


def test_last_units_sold_twice(shop):
    """Both SKUs are oversold."""
    def leave_one_of_each(host):
        host.ctl("sku", "write-off", "A", UNITS - 2, "--yes")
        host.ctl("sku", "put", "B")
        host.ctl("sku", "adjust", "B", "+1")
        host.ctl("sale", "put", "s", "--offer", "A=100", "--offer", "B=100")

    def buy_both(user):
        host.ctl("order", "pay", host.ctl_json("order", "place", "s", "--user", user, "--line", "A", "--line", "B")["order_id"])

    host, disk, _ = open_shop(shop, leave_one_of_each)
    with host.running():
        buy_both("ann")
        persist(host)
    roll_back(host, disk, with_backup=True)
    with selling_unchecked(shop, host):
        buy_both("bob")
        host.copy_backup("followed")
    lacking = {"A": 1, "B": 1}
    recover(shop, host, says=f"too few units for all of their orders: {len(lacking)}")
    with host.running():
        rows = save_losses(host)
        assert {row["id"]: row["details"]["oversold"] for row in rows if "cover_missing_units" in row["tasks"]} == lacking
        host.resume()
        order = next(row for row in rows if row["kind"] == "order")
        release = ["cluster", "apply-losses", "losses.json", "--release", order["id"], "--yes"]
        for _ in range(2):
            host.ctl(*release)
            assert [(sku["available"], sku["missing"]) for sku in host.ctl_json("sku", "list")] == [(0, 0), (0, 0)]
        persist(host)


def paid_in_both(shop, *, with_backup):
    """Every payment that the rolled-back node has received either pays an order or is listed with its amount."""
    def pay(order, payment, **how):
        host.ctl("order", "pay", order, "--amount", "1.00", "--currency", "EUR", "--idempotency-key", payment, **how)

    users = ["twice", "same", "refused"]
    host, disk, (twice, same, refused) = open_shop(shop, lambda host: [place(host, user) for user in users])
    with host.running():
        for order, payment in (twice, "first"), (same, "same"), (refused, "refused"):
            pay(order, payment)
        persist(host)
        host.copy_backup("complete")
    roll_back(host, disk, with_backup=with_backup)
    with selling_unchecked(shop, host):
        pay(twice, "second")
        pay(same, "same")
        host.ctl("order", "refund", same, "--amount", "0.30")
        host.ctl("order", "cancel", refused)
        pay(refused, "refused", status=REFUSED)
        host.ctl("sku", "adjust", "A", "+7")
    with host.running():
        wait_for_advice(host)
    recover(shop, host)
    with host.running():
        rows = finish(shop, host, restored=["before", *users], listed=[])
    assert [(row["id"], row["amount"], row["tasks"], row["details"].get("duplicate_of"))
            for row in rows if row["change"] == "payment.unapplied"] == [
        ("second", 100, ["return_payment"], "first"), ("refused", 100, ["review_payment"], None)], rows
    refund, _, delivery = [row for row in rows if row["kind"] == "other_history"]
    assert refund["amount"] == 30 and "do not pay" in refund["description"] and "+7" in delivery["description"], rows


def test_paid_in_both_with_the_backup(shop):
    paid_in_both(shop, with_backup=True)


def test_paid_in_both_with_the_backup_elsewhere(shop):
    paid_in_both(shop, with_backup=False)


def test_cancelled_in_the_restored_history(shop):
    """The order is both listed as paid and due for a refund, so its row must warn."""
    host, disk, order = open_shop(shop, lambda host: place(host, "ann"))
    with host.running():
        host.ctl("order", "cancel", order)
        persist(host)
        host.copy_backup("complete")
    roll_back(host, disk, with_backup=False)
    with host.running():
        wait_for_advice(host)
        host.ctl("order", "pay", order)
        wait("the stray", lambda: psql(shop.url, "SELECT 1 FROM holdfast.set_aside"))
    recover(shop, host)
    host.recover("complete", status=FAILURE, says="only if you want to abandon that recovery")
    with host.running():
        rows = finish(shop, host, restored=["before"], listed=["ann"])
        assert [row["tasks"] for row in rows if row["id"] == order] == [["review_payment"]], rows
        assert len(host.ctl_json("payment", "list")) == 1


def snapshot_from_the_hold_of_a_restore(shop, *, overrule):
    """The rollback takes precedence, because the losses of that restore were settled in the other history."""
    host, _, _ = open_shop(shop)
    recover(shop, host)
    disk = shutil.copytree(host.dir, "restored")
    with host.running():
        finish(shop, host, restored=["before"], listed=[])
        buy(host, "ann")
        persist(host)
    host.replace(disk)
    with host.running():
        wait_for_advice(host)
        assert "persist adopt" not in host.ctl("status", status=FAILURE).stderr
        host.ctl("cluster", "apply-losses", "losses.json", "--yes", status=REFUSED, says="another history")
        host.ctl("cluster", "resume", "--yes", status=REFUSED, says="another history")
        host.copy_backup("held", has_dump=False)
        if overrule:
            host.ctl("cluster", "resume", "--overrule", "--yes")
            buy(host, "bob")
            wait_for_advice(host)
    wait_disconnected(shop)
    host.recover(host.dir / "backup" / host.option("cluster-id"))
    with host.running():
        finish(shop, host, restored=["before"], listed=["ann", "bob"] if overrule else ["ann"])


def test_snapshot_from_the_hold_of_a_restore(shop):
    snapshot_from_the_hold_of_a_restore(shop, overrule=False)


def test_overruled_in_the_hold_of_a_restore(shop):
    snapshot_from_the_hold_of_a_restore(shop, overrule=True)


def test_several_servers(shop):
    """Each server has an order of each history."""
    host = shop.set_up(shards=2)
    other = Shop(shop.server, shop.name + "_b")
    host.add_server("b", other.url)
    host.ctl("migrate", "up")
    (before, ann, bob), (carl, dan, _) = [
        psql(shop.url, f"SELECT n FROM generate_series(1, 99) n WHERE holdfast.shard(n::text, 2) = {shard} LIMIT 3").split()
        for shard in (0, 1)]
    with host.running():
        host.open_sale()
        host.ctl("shard", "move", "1", "--to", "b")
        buy(host, before)
        persist(host)
        host.copy_backup("first")
    disk = copy_disk(host)
    with host.running():
        buy(host, ann, carl)
        persist(host)
    roll_back(host, disk, with_backup=True)
    with database_away(other), selling_unchecked(shop, host):
        buy(host, dan, bob)
    with host.running():
        wait_for_advice(host)
        refuses_orders(host)
    wait_disconnected(other)
    recover(shop, host)
    with host.running():
        finish(shop, host, restored=[before], listed=[ann, bob, carl, dan])


def test_without_a_continuous_backup(shop):
    """A snapshot from the hold has a higher log index than the lost order."""
    host, disk, _ = open_shop(shop)
    with host.running():
        buy(host, "ann")
        persist(host)
    roll_back(host, disk, with_backup=True)
    with host.running():
        refuses_orders(host)  # even the first one after the start
        pass_log_index(shop, host)
        host.ctl("snapshot", "save", "held.snapshot")
    adoption = host.ctl_json("persist", "adopt", "held.snapshot", "--cluster-id", uuid.uuid4(), "--dry-run", "--timeout", "5s")
    assert (adoption["orders"], adoption["payments"]) == (1, 1), adoption


def test_a_rollback_that_lost_nothing(shop):
    host, disk, _ = open_shop(shop)
    roll_back(host, disk, with_backup=True)
    psql(shop.url, "DELETE FROM holdfast.outbox")  # as pruning does
    with host.running():
        buy(host, "ann")
        wait("a healthy cluster", lambda: host.ctl_succeeds("status"))


def three_hosts(shop, *, with_backup):
    """Host 1 is rolled back, and forms a majority with host 3, which was down."""
    PLAIN.ctl("setup", "--dir", "host-1", "--hosts", "10.0.0.1,10.0.0.2,10.0.0.3", "--postgres", shop.url)
    one, two, three = hosts = [Host(pathlib.Path(f"host-{n}").resolve()) for n in (1, 2, 3)]
    for n, host in enumerate(hosts, 1):
        host.set_up(f"host-{n}.bundle")
    with two.serve(), three.serve(), one.running():
        one.open_sale()
        buy(one, "before")
        persist(one)
        one.copy_backup("first")
    disk = copy_disk(one)
    with two.serve(), one.running():
        buy(one, "ann")
        wait("the rows", lambda: psql(shop.url, "SELECT count(*) FROM holdfast.payments") == "2")
    roll_back(one, disk, with_backup=with_backup)
    with three.serve(), one.running():
        wait_for_advice(one)
        refuses_orders(one)
        one.ctl("status", status=FAILURE, says="node 2 does not answer: leave it stopped")
        with database_away(shop):
            one.ctl("member", "move-leader", "--yes")
            refuses_orders(one)
    recover(shop, one)
    with one.serve():
        wait("the first node", lambda: PLAIN.ctl_succeeds(*two.words("recover.bundle", "--dry-run")))
        two.recover("recover.bundle")
        three.recover("recover.bundle")
        with two.serve(), three.running():
            wait("three nodes", lambda: one.ctl_succeeds("endpoint", "hash"))
            finish(shop, one, restored=["before"] if with_backup else ["before", "ann"], listed=["ann"] if with_backup else [])


def test_three_hosts_with_the_backup(shop):
    three_hosts(shop, with_backup=True)


def test_three_hosts_with_the_backup_elsewhere(shop):
    three_hosts(shop, with_backup=False)


def main():
    require_postgres()
    for number in 1, 2, 3:
        subprocess.run(["ip", "address", "add", f"10.0.0.{number}/32", "dev", "lo"], check=True)

    @contextlib.contextmanager
    def shop(name):
        with tempfile.TemporaryDirectory(prefix="holdfast-rollback-", dir="/var/tmp") as folder, contextlib.chdir(folder):
            yield Shop(server, name)

    with PrivatePostgres() as server:
        harness.run_tests(globals(), fixture=shop)


if __name__ == "__main__":
    own_network.enter_or_skip()  # The ports are fixed.
    main()
