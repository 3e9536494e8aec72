#!/usr/bin/env python3
"""How long the events of a shard wait while it moves to another PostgreSQL server.

Usage: tests/bench/moving_shard.py BUILD [--orders N]

One node and two PostgreSQL servers on this machine. N orders (1 million), with a line and an event each, are written
into one shard as the persister writes them. Then holdfastctl moves the shard there and back, and prints its figures.
"""
import argparse
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tools/chaos"), str(ROOT / "tools/local"), str(ROOT / "tests/support")]
from cluster import Cluster  # noqa: E402
from private_pg import PrivatePostgres  # noqa: E402

SHARD = 3
PART = 100_000  # orders that are written at once


def fill(sql, first, last):
    """The events have numbers below 1, or the leader would take them for another history."""
    numbers = f"generate_series({first}, {last}) AS n"
    order = f"(n::bigint << 22) + {SHARD}"
    sql(f"""INSERT INTO holdfast.orders (id, shard, status, version, amount, created_at, pay_by, changed_at, created_index,
            changed_index, currency, sale_id, user_id)
            SELECT {order}, {SHARD}, 'paid', 2, 250, now(), now(), now(), n, n, 'EUR', 'launch', 'user-' || n FROM {numbers};
        INSERT INTO holdfast.order_lines (order_id, shard, line, quantity, unit_price, sku)
            SELECT {order}, {SHARD}, 1, 1, 250, 'A' FROM {numbers};
        INSERT INTO holdfast.outbox (id, aggregatetype, aggregateid, type, payload, shard, log_index, sequence, created_at)
            SELECT gen_random_uuid(), 'order', n, 'order.placed', jsonb_build_object('order_id', n, 'sale_id', 'launch'),
                {SHARD}, n, 1 - n, now() FROM {numbers}""")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--orders", type=int, default=1_000_000)
    options = parser.parse_args()
    settings = ("max_wal_size=16GB", "shared_buffers=512MB")
    with PrivatePostgres(*settings) as main_server, PrivatePostgres(*settings) as other:
        urls = [server.database("shop") for server in (main_server, other)]
        cluster = Cluster(options.build, nodes=1)
        servers = pathlib.Path(cluster.path("postgres.servers"))
        servers.write_text(f"b {urls[1]}\n", encoding="utf-8")
        databases = ["--postgres-url", urls[0], "--postgres-servers-file", str(servers)]
        subprocess.run([options.build / "tools/ctl/holdfastctl", "migrate", "up", *databases], check=True,
                       stdout=subprocess.DEVNULL)
        cluster.node_options += [*databases, "--shards", "4"]
        with cluster:
            cluster.wait("the servers are written to", lambda: '"connected": false' not in cluster.ctl(
                "persist", "status", "-o", "json", status=None).stdout, 120)
            for first in range(1, options.orders + 1, PART):
                fill(lambda statement: main_server.sql(statement, url=urls[0]), first, min(first + PART - 1, options.orders))
            for to in ("b", "main"):
                print(cluster.ctl("shard", "move", SHARD, "--to", to, *databases, timeout=900).stdout, flush=True)


if __name__ == "__main__":
    main()
