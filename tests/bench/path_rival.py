#!/usr/bin/env python3
"""What a shop would build instead of holdfast: nginx with TLS and shop.lua, Redis, and a worker that copies the orders to
PostgreSQL. As a program, this is that worker: path_rival.py REDIS-PORT POSTGRES-URL

Redis queues each order as ready rows for COPY, so the worker parses nothing. It takes orders from the queue only after
PostgreSQL has committed them. PostgreSQL has the settings of a demo's, which are the defaults.
"""
import contextlib
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Iterator

import path_nginx
import peers
from path_load import Server, wait_until

sys.path.insert(0, str(peers.HERE.parents[1] / "tools/local"))
import programs  # noqa: E402

COPY_MAX = 10000  # orders in a transaction
LINGER_S = 0.1  # after a smaller one
# No foreign key: it would cost a look-up for each order line, and both rows are written in one transaction.
SCHEMA = """
CREATE TABLE orders (id bigint PRIMARY KEY, user_id text NOT NULL, sale_id text NOT NULL, status text NOT NULL,
                     amount bigint NOT NULL, currency text NOT NULL, created_at timestamptz NOT NULL);
CREATE INDEX ON orders (user_id, created_at);
CREATE TABLE order_lines (order_id bigint, position smallint, sku text NOT NULL, quantity integer NOT NULL,
                          unit_price bigint NOT NULL, PRIMARY KEY (order_id, position));
"""
# KEYS: stock, buyers, queue. ARGV: user, and the order's two rows without its id.
ORDER = r"""if tonumber(redis.call('GET', KEYS[1]) or 0) <= 0 then return -1 end
if redis.call('SADD', KEYS[2], ARGV[1]) == 0 then return -2 end
redis.call('DECR', KEYS[1])
local id = string.format('%d', redis.call('INCR', 'id'))
redis.call('RPUSH', KEYS[3], id .. ARGV[2] .. '\r\n' .. id .. ARGV[3])
return id"""
MODULES = "load_module modules/ndk_http_module.so; load_module modules/ngx_http_lua_module.so;"
LUA = f"lua_package_path '{peers.HERE}/?.lua;;'; lua_shared_dict sold_out 1m; init_by_lua_block {{ require 'shop' }}"
LOCATIONS = """location = /v1/orders {{ content_by_lua_block {{ require("shop").order({port}, "{script}") }} }}
location = /readyz {{ return 200 "ok"; }}"""


def work(redis_port: int, postgres: str) -> None:
    with socket.create_connection(("127.0.0.1", redis_port)) as redis, subprocess.Popen(
            ["psql", "-XAtq", "-v", "ON_ERROR_STOP=1", postgres], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as psql:
        assert psql.stdin is not None and psql.stdout is not None

        def ask(command: str) -> list[bytes]:
            redis.sendall(f"{command}\r\nPING\r\n".encode())
            answer = bytearray()
            while not answer.endswith(b"+PONG\r\n"):
                answer += redis.recv(1 << 20) or sys.exit("Redis has gone")
            return bytes(answer).split(b"\r\n")[1:-2]

        while True:
            lines = ask(f"LRANGE orders 0 {COPY_MAX - 1}")  # for each: its length, the order, the order line
            if lines:
                psql.stdin.write(b"\n".join([b"BEGIN; COPY orders FROM STDIN;", *lines[1::3], b"\\.",
                                             b"COPY order_lines FROM STDIN;", *lines[2::3], b"\\.", b"COMMIT;\n\\echo ok\n"]))
                psql.stdin.flush()
                assert psql.stdout.readline() == b"ok\n"
                ask(f"LTRIM orders {len(lines) // 3} -1")
            if len(lines) < 3 * COPY_MAX:
                time.sleep(LINGER_S)


@contextlib.contextmanager
def postgres_server() -> Iterator[peers.Address]:
    with peers.folder() as d:
        if os.geteuid() == 0:
            shutil.chown(d, "postgres", "postgres")
        binaries, user = pathlib.Path(programs.postgres()), programs.as_postgres()
        peers.output(*user, binaries / "initdb", "-D", d / "data", "-U", "shop", "--auth=trust", "-E", "UTF8", "--locale=C.UTF-8",
                     cwd="/")
        url = f"postgresql://shop@/postgres?host={d}&port=5432"
        with peers.running(*user, binaries / "postgres", "-D", d / "data", "-k", d, "--listen_addresses=", "--port=5432",
                           cwd="/") as server:
            wait_until(lambda: subprocess.run([binaries / "pg_isready", "-qd", url], check=False).returncode == 0,
                       "PostgreSQL is ready")
            peers.output("psql", "-Xq", url, "-c", SCHEMA)
            yield peers.Address(url, server.pid)


class Rival(Server):
    def __init__(self, nginx: Server, redis: peers.Redis, worker: int, postgres: peers.Address) -> None:
        super().__init__(nginx.url, {**nginx.pids, "Redis": redis.pid, "worker": worker, "PostgreSQL": postgres.pid})
        self.redis, self.postgres = redis, postgres

    def sale(self, units: int = 10**9) -> str:
        name = super().sale()
        self.redis.ask("set", f"stock:{name}", str(units))
        return name

    def drain(self) -> None:
        wait_until(lambda: self.redis.ask("llen", "orders") == "0", "the worker has written all orders")

    def stored(self, sale: str) -> dict[str, int]:
        query = f"SELECT count(*) FROM orders JOIN order_lines ON order_id = id WHERE sale_id = '{sale}'"
        return {"Redis": int(self.redis.ask("scard", f"buyers:{sale}")),
                "PostgreSQL": int(peers.output("psql", "-XAt", self.postgres, "-c", query))}


@contextlib.contextmanager
def rival(tls: path_nginx.Certificate) -> Iterator[Rival]:
    """Two nginx workers serve 5 to 20 % more orders than one on two cores, for the same CPU time each."""
    with peers.redis_server(ORDER) as redis, postgres_server() as postgres:
        locations = LOCATIONS.format(port=redis.port, script=redis.script)
        with peers.running(sys.executable, __file__, redis.port, postgres) as worker, \
                path_nginx.server(tls, locations, LUA, MODULES, workers=2) as nginx:
            yield Rival(nginx, redis, worker.pid, postgres)


if __name__ == "__main__":
    work(int(sys.argv[1]), sys.argv[2])
