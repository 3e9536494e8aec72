"""private_pg.sh for tests in Python: a PostgreSQL of one's own, gone with its directory.

    with PrivatePostgres() as server:
        server.sql("SELECT 1", url=server.database("one"))
"""
import glob
import os
import pathlib
import shutil
import subprocess
import tempfile

import harness  # noqa: F401
import programs
from holdfastctl import Holdfastctl, clean_environment

SCRIPT = str(pathlib.Path(__file__).resolve().with_name("private_pg.sh"))
NOT_INSTALLED = 77


def program(name):
    """psql, pg_dump. What PATH has is a wrapper in Perl."""
    return ([name] + sorted(glob.glob(f"/usr/lib/postgresql/*/bin/{name}")))[-1]


def psql(url, statement, timeout=60):
    """What psql prints: a line a row, columns between |."""
    done = subprocess.run([program("psql"), "-X", "-q", "-A", "-t", "-v", "ON_ERROR_STOP=1", "-d", url, "-c", statement],
                          capture_output=True, text=True, check=False, timeout=timeout, env=clean_environment())
    assert done.returncode == 0, f"{statement}\n{done.stderr}"
    return done.stdout.strip()


class PrivatePostgres:
    """url is None where PostgreSQL is not installed. settings: "wal_level=logical" and so on."""

    def __init__(self, *settings):
        self.settings = settings

    def prepare(self):
        """What is to be done in the new directory before the first start."""

    def __enter__(self):
        self.dir = tempfile.mkdtemp(prefix="hf-pg-", dir="/tmp")  # the path of a socket is short
        os.chmod(self.dir, 0o711)
        self.prepare()
        done = subprocess.run([SCRIPT, "start", self.dir, *self.settings], capture_output=True, text=True, check=False, timeout=120)
        if done.returncode not in (0, NOT_INSTALLED):
            shutil.rmtree(self.dir, ignore_errors=True)
            raise AssertionError(done.stderr)
        self.url = done.stdout.strip() if done.returncode == 0 else None
        return self

    def __exit__(self, *_):
        subprocess.run([SCRIPT, "stop", self.dir], capture_output=True, check=False, timeout=120)
        shutil.rmtree(self.dir, ignore_errors=True)

    def run(self, action):
        """start, stop or crash, in the middle of a test."""
        settings = self.settings if action == "start" else ()
        subprocess.run([SCRIPT, action, self.dir, *settings], check=True, stdout=subprocess.DEVNULL, timeout=120)

    def database(self, name, template="template1"):
        """A new one, empty or as the template is; returns its connection string."""
        self.sql(f'CREATE DATABASE "{name}" TEMPLATE "{template}"')
        return self.url.replace("dbname=postgres", f"dbname={name}")

    def migrated_database(self, build, name="shop"):
        """A new one with the schema of that build; returns its connection string."""
        url = self.database(name)
        Holdfastctl(programs.path(build, "holdfastctl")).ctl("migrate", "up", "--postgres-url", url, timeout=120)
        return url

    def dump(self, url):
        """Schema and rows of a database, as SQL that any later version takes."""
        done = subprocess.run([program("pg_dump"), "--no-owner", "--no-privileges", "-d", url], capture_output=True, check=True,
                              timeout=60)
        # Only a psql of the newest minor versions knows \\restrict.
        return b"".join(line for line in done.stdout.splitlines(True) if not line.startswith((b"\\restrict", b"\\unrestrict")))

    def load(self, url, dump):
        """Into an empty database."""
        done = subprocess.run([program("psql"), "-X", "-q", "-v", "ON_ERROR_STOP=1", "-d", url], input=dump, capture_output=True,
                              check=False, timeout=60)
        assert done.returncode == 0, done.stderr.decode()

    def sql(self, statement, url=None):
        return psql(url or self.url, statement)
