"""What makes a cluster of `demo up` start soon, and cheap to ask: PostgreSQL is the tests' own, which begins as a copy
(private_pg.py), there are few shards, each of which has a partition of every table, and no backup runs.
tests/integration/ctl/ctl_demo.py has a cluster as users get it."""
import contextlib
import os
from collections.abc import Iterator

from private_pg import PrivatePostgres

SHARDS = 8


@contextlib.contextmanager
def demo_options(folder: str, *node_options: str, backup: bool = False) -> Iterator[list[str]]:
    """For `demo up`, while this lasts. node_options: "idempotency-retention = 2s" and so on."""
    config = os.path.join(folder, "node.ini")
    with open(config, "w") as file:
        file.write("\n".join([f"shards = {SHARDS}", *node_options, ""]))
    with PrivatePostgres() as server:
        yield [*([] if backup else ["--no-backup"]), "--node-config", config, "--postgres-url", server.database("holdfast")]
