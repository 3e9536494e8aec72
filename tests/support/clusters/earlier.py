"""A cluster of the previous release with its own PostgreSQL, and the steps of its upgrade."""
import contextlib
import pathlib
from collections.abc import Iterator, Sequence

import programs
from cluster import Cluster, Node
from private_pg import PrivatePostgres


@contextlib.contextmanager
def earlier_cluster(old: pathlib.Path) -> Iterator[tuple[Cluster, str]]:
    """Yields the running cluster of the build `old`, and the URL of its database, which has that release's schema."""
    with PrivatePostgres() as server:
        url = server.migrated_database(old)
        options = ["--postgres-url", url, "--shards", "4", "--checkpoint-interval", "2s"]
        with Cluster(old, node_options=options) as cluster:
            for node in cluster.nodes:
                node.build = old
            yield cluster, url


def start_node(cluster: Cluster, node: Node, build: pathlib.Path) -> None:
    cluster.holdfastd = programs.path(build, "holdfastd")
    node.start()
    node.build = build


def replace_node(cluster: Cluster, node: Node, build: pathlib.Path) -> None:
    assert node.stop() == 0, f"node {node.id} did not stop cleanly"
    start_node(cluster, node, build)
    cluster.wait_ready()


def replace_gateway(cluster: Cluster, build: pathlib.Path) -> None:
    cluster.stage.gateway_path = str(programs.path(build, "holdfast-gateway"))
    cluster.stage.gateway.stop()
    cluster.start_gateway()


def leader_last(cluster: Cluster) -> list[Node]:
    leader = cluster.wait("a leader", cluster.leader)
    return [node for node in cluster.nodes if node is not leader] + [leader]


def move_leader(cluster: Cluster, wanted: Sequence[Node]) -> None:
    """Moves the leadership to one of these, if it is elsewhere. That may be refused while the node catches up."""
    def is_there() -> bool:
        leader = cluster.leader()
        if leader is not None and leader not in wanted:
            done = cluster.ctl("member", "move-leader", wanted[0].id, "--confirm", wanted[0].id, status=None)
            if done.returncode != 0:
                print(done.stderr.strip(), flush=True)
        return leader in wanted
    cluster.wait(f"one of {[node.id for node in wanted]} leads", is_there)
