"""A cluster whose links a test can cut or delay."""
import pathlib

from cluster import Cluster
from network import Network


class Networked(Cluster):
    """Three nodes and a gateway, with a proxy in front of each node. `network` controls the proxies."""

    def __init__(self, build: pathlib.Path) -> None:
        super().__init__(build)
        self.network = Network(self)
