"""A cluster of an earlier release with its own PostgreSQL, as the upgrade tests begin."""
import contextlib
import pathlib
from collections.abc import Iterator, Sequence

from cluster import Cluster
from earlier_build import PROGRAMS
from private_pg import PrivatePostgres
from skips import require_postgres


@contextlib.contextmanager
def earlier_cluster(old: pathlib.Path, *node_options: str, unknown_roles: Sequence[str] = (),
                    cluster_key: bool = True) -> Iterator[tuple[Cluster, str]]:
    """Yields the running cluster of the build `old`, and the URL of its database, which has that release's schema.

    unknown_roles are left out of the file of API keys, which the old gateway would otherwise refuse. Without
    cluster_key, the cluster has a root key and credentials."""
    require_postgres()
    with PrivatePostgres() as server:
        url = server.migrated_database(old)
        options = ["--postgres-url", url, "--shards", "4", "--checkpoint-interval", "2s", *node_options]
        cluster = Cluster(old, node_options=options, cluster_key=cluster_key)
        for role in unknown_roles:
            del cluster.stage.keys[role]
        cluster.stage.write_secrets()
        with cluster:
            for node in cluster.nodes:
                node.build = old
            yield cluster, url


def replace_gateway(cluster: Cluster, new: pathlib.Path) -> None:
    cluster.stage.gateway_path = str(new / PROGRAMS[1])
    cluster.stage.gateway.stop()
    cluster.start_gateway()
