"""PostgreSQL as it is out there: a standby beside the primary, a pooler in front, an address where nobody answers.

    with Primary("wal_level=replica") as primary, Standby(primary) as standby: …
    with PgBouncer(primary, "transaction") as pooler: … pooler.url("shop")
"""
import os
import pathlib
import shutil
import socket
import tempfile

from postgres_server import PostgresServer, give_to_server
from private_pg import PrivatePostgres
from processes import Process


class Standby(PrivatePostgres):
    """A streaming standby of another private PostgreSQL."""

    def __init__(self, primary):
        super().__init__()
        self.primary = primary

    def prepare(self):
        PostgresServer(self.dir).create_standby(PostgresServer(self.primary.dir))


class PgBouncer:
    """In front of a private PostgreSQL, on a Unix socket. mode: session, transaction, statement."""
    program = shutil.which("pgbouncer") or "/usr/sbin/pgbouncer"

    def __init__(self, server, mode, **settings):
        self.dir = tempfile.mkdtemp(prefix="hf-pool-", dir="/tmp")
        os.chmod(self.dir, 0o755)
        lines = {"unix_socket_dir": self.dir, "unix_socket_mode": "0777", "listen_port": 6432, "auth_type": "any",
                 "pool_mode": mode, "default_pool_size": 20, "ignore_startup_parameters": "extra_float_digits", **settings}
        config = pathlib.Path(self.dir, "pgbouncer.ini")
        config.write_text(f"[databases]\n* = host={server.dir} port=5432 user=postgres\n[pgbouncer]\n" +
                          "".join(f"{k} = {v}\n" for k, v in lines.items()), encoding="utf-8")
        give_to_server(self.dir)
        user = ["-u", "postgres"] if os.geteuid() == 0 else []
        self.process = Process("pgbouncer", [self.program, *user, str(config)])
        self.process.wait_for("process up")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.stop()
        shutil.rmtree(self.dir, ignore_errors=True)

    def url(self, database):
        return f"host={self.dir} port=6432 user=postgres dbname={database}"


class Silent:
    """An address on loopback that takes connections and never says a word."""

    def __enter__(self):
        self.socket = socket.socket()
        self.socket.bind(("127.0.0.1", 0))
        self.socket.listen(64)
        self.port = self.socket.getsockname()[1]
        return self

    def __exit__(self, *_):
        self.socket.close()
