"""A cluster whose nodes the test starts itself, to see how a cluster begins."""
import contextlib
import pathlib
import typing

from cluster import Cluster


@contextlib.contextmanager
def nodes(build: pathlib.Path, count: int = 3, gateway: bool = False, **options: typing.Any) -> typing.Iterator[Cluster]:
    """Yields a cluster of which nothing runs yet. It ends like any other, with its logs after a failure."""
    cluster = Cluster(build, nodes=count, gateway=gateway, **options)
    with contextlib.ExitStack() as stack:
        stack.push(cluster)  # Only its exit: entering it would start the nodes.
        yield cluster
