"""Clusters that write to PostgreSQL, and the state of their persister."""
import contextlib
import pathlib
from collections.abc import Iterator
from typing import Any

from cluster import Cluster
from private_pg import PrivatePostgres
from processes import PATIENCE_S


@contextlib.contextmanager
def cluster_with_postgres(build: pathlib.Path, *node_options: str, **more: Any) -> Iterator[tuple[Cluster, PrivatePostgres, str]]:
    """Yields a running cluster, its own server and the URL of its database. `more` goes to Cluster; one node is the default."""
    with PrivatePostgres() as server:
        url = server.migrated_database(build)
        with Cluster(build, node_options=["--postgres-url", url, *node_options], **{"nodes": 1, **more}) as cluster:
            yield cluster, server, url


def persister(cluster: Cluster) -> dict[str, Any]:
    """The record of `persist status`, also if it reports a problem. It is empty if no leader answers."""
    return cluster.ctl_json("persist", "status", status=None) or {}


def wait_persisted(cluster: Cluster, patience_s: float = PATIENCE_S) -> None:
    def is_drained() -> bool:
        state = persister(cluster)
        return bool(state.get("connected")) and state["events_pending"] == 0
    cluster.wait("all events are in PostgreSQL", is_drained, patience_s)
