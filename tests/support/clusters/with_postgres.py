"""A cluster that writes to a PostgreSQL of its own."""
import pathlib
from collections.abc import Sequence
from typing import Any

from cluster import Cluster
from private_pg import PrivatePostgres

PATIENCE_S = 90  # on a busy machine


class ClusterWithPostgres(Cluster):
    """`server` runs from the creation on, and `url` names its migrated database. Nodes start as in any Cluster."""

    def __init__(self, build: pathlib.Path, nodes: int, node_options: Sequence[str] = (), **options: Any) -> None:
        self.server = PrivatePostgres().__enter__()
        try:
            self.url = self.server.migrated_database(build)
            super().__init__(build, nodes, ["--postgres-url", self.url, "--shards", "4", *node_options], **options)
        except BaseException:
            self.server.__exit__()
            raise

    def close(self) -> list[str]:
        try:
            return super().close()
        finally:
            self.server.__exit__()

    def sql(self, statement: str) -> str:
        return self.server.sql(statement, self.url)

    def audit(self) -> None:
        """Waits until PostgreSQL has all events. The audit must then pass."""
        def is_persisted() -> bool:
            return (self.ctl_json("persist", "status", status=None) or {}).get("events_pending") == 0
        self.wait("all events are in PostgreSQL", is_persisted, PATIENCE_S)
        self.ctl("audit", "--postgres-url", self.url)
