#!/usr/bin/env python3
"""How fast orders are read that have left the nodes' memory.

Usage: tests/bench/old_orders.py BUILD [--orders N] [--reads N]

One node, a gateway and a PostgreSQL on this machine. N orders (10 million) are written into the database as the
persister writes them: of five years, a hundred sales and a million buyers. Then orders picked at random are read over
one connection to the gateway, one after the other, and lists of the newest 100 that match. Prints p50 and p99 in ms, of
the time that the client waited, and of the processor time that node, gateway and PostgreSQL spent on it. Nothing else
should run on the machine; processor time tells something also where that cannot be had.
"""
import argparse
import http.client
import pathlib
import random
import subprocess
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tools/chaos"), str(ROOT / "tools/local"), str(ROOT / "tests/support")]
from cluster import Cluster  # noqa: E402
from private_pg import PrivatePostgres  # noqa: E402

SHARDS, POSITIONS = 64, 4096
SALES, BUYERS, YEARS = 100, 1_000_000, 5
DIGITS = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"


def order_id(number):
    """The id of the number-th order, as it is and as text: each position of a batch has an order of every shard."""
    value = (number // SHARDS // POSITIONS + 1) << 22 | number // SHARDS % POSITIONS << 10 | number % SHARDS
    return value, "".join(DIGITS[value >> 5 * digit & 31] for digit in reversed(range(13)))


def add_buyers(sql, orders):
    """Each shard has buyers of its own."""
    sql(f"CREATE TABLE buyers AS SELECT shard, row_number() OVER (PARTITION BY shard) - 1 AS number, name FROM "
        f"(SELECT holdfast.shard('user-' || i, {SHARDS}) AS shard, 'user-' || i AS name "
        f"FROM generate_series(1, {min(BUYERS, orders)}) AS i) AS x; "
        f"CREATE UNIQUE INDEX ON buyers (shard, number); ANALYZE buyers")


def fill_shard(sql, shard, orders):
    """One partition after the other: that is faster, and the same rows."""
    chosen = f"""(SELECT n, ((n / {SHARDS * POSITIONS} + 1) << 22) + ((n / {SHARDS} % {POSITIONS}) << 10) + {shard} AS id,
        now() - interval '{YEARS} years' * (1 - n::float8 / {orders}) AS at, name
        FROM generate_series({shard}::bigint, {orders - 1}, {SHARDS}) AS n JOIN buyers ON shard = {shard}
        AND number = n / {SHARDS} * 7919 % (SELECT count(*) FROM buyers WHERE shard = {shard}) ORDER BY n) AS x"""
    status = f"""(CASE WHEN n / {SHARDS} % 20 < 14 THEN 'paid' WHEN n / {SHARDS} % 20 < 17 THEN 'expired'
        WHEN n / {SHARDS} % 20 < 19 THEN 'cancelled' ELSE 'refunded' END)::holdfast.order_status"""
    sql(f"""INSERT INTO holdfast.orders (id, shard, status, version, amount, created_at, pay_by, changed_at, created_index,
            changed_index, currency, sale_id, user_id)
            SELECT id, {shard}, {status}, 2, 250, at, at, at, id >> 22, id >> 22, 'EUR', 'sale-' || n * {SALES} / {orders}, name
            FROM {chosen};
        INSERT INTO holdfast.order_lines (order_id, shard, line, quantity, unit_price, sku)
            SELECT id, {shard}, 1, 1, 250, 'A' FROM {chosen}""")


def fill(sql, orders):
    add_buyers(sql, orders)
    for shard in range(SHARDS):
        fill_shard(sql, shard, orders)
    for table in ("orders", "order_lines"):
        sql(f"VACUUM ANALYZE holdfast.{table}")


def processor_ms(pids):
    """What these processes have used up to now, of all their threads."""
    files = [file for pid in pids for file in pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat")]
    return sum(int(file.read_text().split()[0]) for file in files) / 1e6


def measure(cluster, pids, what, paths):
    connection = http.client.HTTPConnection("127.0.0.1", cluster.stage.ports["public"], timeout=30)
    headers = {"Authorization": "Bearer " + cluster.stage.keys["backend"]}
    taken, spent = [], []
    for path in paths:
        used, begun = processor_ms(pids), time.perf_counter()
        connection.request("GET", path, headers=headers)
        answer = connection.getresponse()
        body = answer.read()
        taken.append(1e3 * (time.perf_counter() - begun))
        spent.append(processor_ms(pids) - used)
        assert answer.status == 200, f"{path}: {answer.status} {body!r}"
    figures = [f"p50 {sorted(values)[len(values) // 2]:.1f} ms, p99 {sorted(values)[len(values) * 99 // 100]:.1f} ms"
               for values in (taken, spent)]
    print(f"{what}: {len(taken)} reads, {figures[0]}; processor {figures[1]}", flush=True)


def some_day():
    return time.strftime("%Y-%m-%dT00:00:00Z", time.gmtime(time.time() - random.randrange(1, YEARS * 365) * 86400))


def measure_all(cluster, sql, orders, reads):
    readers = sql("SELECT pid FROM pg_stat_activity WHERE application_name = 'holdfast archive'").split()
    pids = [cluster.leader().process.child.pid, cluster.stage.gateway.child.pid, *readers]
    some = [f"/v1/orders/{order_id(random.randrange(orders))[1]}" for _ in range(reads)]
    measure(cluster, pids, "one order", some)
    sale, user = (lambda: f"sale_id=sale-{random.randrange(SALES)}"), (lambda: f"user_id=user-{random.randrange(BUYERS) + 1}")
    for what, query in (("of a user", user), ("of a sale", sale), ("of all", lambda: "limit=100"),
                        ("refunded ones of a sale", lambda: sale() + "&status=refunded"),
                        ("refunded ones of all", lambda: "status=refunded"),
                        ("of all before some day", lambda: "to=" + some_day()),
                        ("paid ones of a user", lambda: user() + "&status=paid")):
        measure(cluster, pids, f"list, newest 100 {what}", [f"/v1/orders?{query()}" for _ in range(reads // 50)])


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--orders", type=int, default=10_000_000)
    parser.add_argument("--reads", type=int, default=20_000)
    options = parser.parse_args()
    with PrivatePostgres("max_wal_size=16GB", "shared_buffers=1GB", "synchronous_commit=off") as server:
        url = server.database("shop")

        def sql(statement):
            return server.sql(statement, url=url)
        subprocess.run([options.build / "tools/ctl/holdfastctl", "migrate", "up", "--postgres-url", url], check=True,
                       stdout=subprocess.DEVNULL)
        with Cluster(options.build, nodes=1, node_options=["--postgres-url", url, "--shards", str(SHARDS),
                                                           "--idempotency-retention", "1s"]) as cluster:
            last, _ = order_id(options.orders)
            cluster.wait("the log is longer than that of the orders", lambda:
                         cluster.leader().status()["applied_index"] > last >> 22)
            closes_at = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 10))
            cluster.shop("now", "A", 1000, closes_at=closes_at)
            first = cluster.stage.place("now", "somebody", "first").json["order_id"]
            cluster.stage.expect(200, "POST", f"/v1/orders/{first}/cancel", who="backend")
            # As long as none has, the node knows that there are no others, and does not ask PostgreSQL.
            cluster.wait("an order has left memory", lambda: cluster.leader().status()["orders"] == 0)
            assert server.sql("SELECT count(*) FROM holdfast.orders", url=url) == "1"
            begun = time.monotonic()
            fill(sql, options.orders)
            print(f"{options.orders} orders written in {time.monotonic() - begun:.0f} s", flush=True)
            for path in (f"/v1/orders/{order_id(0)[1]}", "/v1/orders"):  # both connections to PostgreSQL are there
                cluster.stage.expect(200, "GET", path, who="backend")
            measure_all(cluster, sql, options.orders, options.reads)


if __name__ == "__main__":
    main()
