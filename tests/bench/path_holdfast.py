"""holdfast as whole_path.py deploys it: a demo cluster, and more gateways beside the demo's own, which speaks plain HTTP."""
import contextlib
import pathlib
import re
import urllib.request
from collections.abc import Iterator

import measure
import path_nginx
import peers
from path_load import Server, wait_until


def fetch(url: str) -> str:
    with urllib.request.urlopen(url, timeout=20) as answer:
        return str(answer.read().decode())


def children(pid: int) -> list[int]:
    return [int(child) for child in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text(encoding="ascii").split()]


class Holdfast(Server):
    """A cluster, as seen through one gateway."""

    def __init__(self, cluster: measure.Cluster, url: str, front: dict[str, int]) -> None:
        names = {"postgres": "PostgreSQL"}
        behind = {names.get(name, name): p["pid"] for name, p in cluster.state["processes"].items() if name != "gateway"}
        super().__init__(url, {**front, **behind})
        self.cluster, self.api_key = cluster, cluster.secret("backend_key_file")
        self.postgres = cluster.state["postgres"]["url"]

    def sale(self, units: int = 10**9) -> str:
        name = str(self.cluster.sale(units)["SALE"])
        index = max(self.of_nodes("holdfast_raft_applied_index"))
        wait_until(lambda: min(self.of_nodes("holdfast_raft_applied_index")) >= index, "every node knows the sale")
        return name

    def by_role(self, us: dict[str, float]) -> dict[str, float]:
        """The leader is the busiest node."""
        leader, *followers = sorted((used for name, used in us.items() if name.startswith("node-")), reverse=True)
        front = {name: used for name, used in us.items() if not name.startswith("node-") and name not in ("PostgreSQL", "relay")}
        return {**front, "leader": leader, "followers": sum(followers), **{n: us[n] for n in ("PostgreSQL", "relay") if n in us}}

    def of_nodes(self, metric: str) -> list[int]:
        pages = (fetch(f"http://{address}/metrics") for address in self.cluster.state["addresses"]["monitoring"].split(","))
        return [int(value) for page in pages for value in re.findall(rf"^{metric}(?:{{.*}})? (\d+)$", page, re.M)]

    def drain(self) -> None:
        if self.postgres:
            wait_until(lambda: max(self.of_nodes("holdfast_persist_lag_events")) == 0, "PostgreSQL has all events")

    def stored(self, sale: str) -> dict[str, int]:
        found = {"the cluster": self.cluster.placed(sale)}
        if self.postgres:
            found["PostgreSQL"] = int(peers.output("psql", "-XAt", self.postgres, "-c",
                                                   f"SELECT count(*) FROM holdfast.orders WHERE sale_id = '{sale}'"))
        return found


def is_ready(port: int) -> bool:
    try:
        return fetch(f"http://127.0.0.1:{port}/readyz") is not None
    except OSError:
        return False


def demo_gateway(cluster: measure.Cluster) -> list[str]:
    """The command line of the demo's gateway."""
    return pathlib.Path(f"/proc/{cluster.state['processes']['gateway']['pid']}/cmdline").read_text().split("\0")[:-1]


def plain(cluster: measure.Cluster) -> Holdfast:
    return Holdfast(cluster, cluster.state["addresses"]["url"], {"gateway": cluster.state["processes"]["gateway"]["pid"]})


@contextlib.contextmanager
def https(cluster: measure.Cluster, tls: path_nginx.Certificate, workers: int = 1) -> Iterator[Holdfast]:
    """A new gateway with the options of the demo's."""
    command, (port, admin_port) = demo_gateway(cluster), peers.free_ports(2)
    for option, value in (("--listen", port), ("--listen-admin", admin_port)):
        command[command.index(option) + 1] = f"127.0.0.1:{value}"
    command += [f"--tls-cert-file={tls.chain}", f"--tls-key-file={tls.key}", "--http2"]
    command += [f"--workers={workers}"] * (workers > 1)
    with peers.running(*command) as gateway:
        wait_until(lambda: gateway.poll() is not None or is_ready(admin_port), "the gateway is ready")
        assert gateway.poll() is None, f"this ended with status {gateway.returncode}: {' '.join(command)}"
        front = {"gateway": gateway.pid}
        if workers > 1:
            wait_until(lambda: len(children(gateway.pid)) == workers, "all workers run")
            front = {f"worker {number}": pid for number, pid in enumerate(children(gateway.pid), 1)}
        yield Holdfast(cluster, f"https://127.0.0.1:{port}", front)
