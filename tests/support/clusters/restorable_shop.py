"""A catalogue shop whose nodes can be lost and restored. Its carts leave memory after a second."""
import contextlib
import json
import pathlib
import tempfile
from collections.abc import Iterator
from typing import Any

import harness
from cluster import Cluster
from clusters.persisting import cluster_with_postgres, wait_persisted

BUILD = harness.build()
RETENTION_S = 1
Rows = list[dict[str, Any]]


class Shop:
    def __init__(self, stack: contextlib.ExitStack, *options: str, nodes: int = 1) -> None:
        self.stack = stack
        self.options = ["--idempotency-retention", f"{RETENTION_S}s", "--shards", "2", *options]
        self.cluster, self.server, self.url = stack.enter_context(
            cluster_with_postgres(BUILD, *self.options, nodes=nodes, shop_key=True))
        self.postgres = ["--postgres-url", self.url]
        self.backup = self.cluster.path("backup")
        for sku in "mug", "hat":
            self.cluster.stage.put_sku(sku, 8)
        self.ctl("sale", "put", "shop", "--catalogue", "--currency", "EUR")

    def ctl(self, *words: object, **how: Any) -> Any:
        return self.cluster.ctl_json(*words, **how)

    def reserve(self, **units: int) -> str:
        lines = [word for sku, count in units.items() for word in ("--line", f"{sku}={count}", "--price", f"{sku}=100")]
        return str(self.ctl("order", "place", "shop", "--user", "guest", *lines)["order_id"])

    def pay(self, order: str, amount: int) -> None:
        self.post(order, "pay", payment_id=f"pay-{order}", amount=amount, currency="EUR")

    def sell(self, **units: int) -> str:
        order = self.reserve(**units)
        self.pay(order, 100 * sum(units.values()))
        return order

    def post(self, order: str, action: str, **body: object) -> None:
        self.cluster.stage.expect(200, "POST", f"/v1/orders/{order}/{action}", body, who="admin", listener="admin")

    def figures(self, sku: str, *names: str) -> tuple[int, ...]:
        record = self.ctl("sku", "get", sku)
        return tuple(record[name] for name in names)

    def wait_for_empty_memory(self) -> None:
        self.cluster.wait("orders leave memory", lambda: self.cluster.node(1).status()["orders"] == 0)

    def wait_for_database(self) -> None:
        wait_persisted(self.cluster)
        newest = self.ctl("audit-log", "--limit", "1")[0]["number"]
        self.cluster.wait("the audit log in PostgreSQL", lambda: self.server.sql(
            f"SELECT 1 FROM holdfast.audit_log WHERE number = {newest}", self.url))

    def save(self) -> None:
        wait_persisted(self.cluster)
        self.ctl("snapshot", "save", self.backup, "--force")

    def restore(self) -> Rows:
        """Loses the nodes, restores the backup, and returns the list of losses."""
        self.wait_for_database()
        for node in self.cluster.nodes:
            node.kill()
        self.cluster = Cluster(BUILD, nodes=len(self.cluster.nodes), node_options=[*self.postgres, *self.options], shop_key=True)
        self.stack.callback(self.cluster.close)
        self.cluster.restore(self.backup)
        self.cluster.start_all()
        self.ctl("persist", "adopt", self.backup, "--cluster-id", self.cluster.id, "--yes", *self.postgres)
        return self.list_losses()

    def list_losses(self) -> Rows:
        return list(self.ctl("cluster", "resume", "--dry-run", *self.postgres))

    def copy_list(self, losses: Rows) -> pathlib.Path:
        """Saves the list in a new directory, so no journal knows of earlier runs."""
        path = pathlib.Path(tempfile.mkdtemp(dir=self.cluster.path("")), "losses.json")
        path.write_text(json.dumps(losses))
        return path

    def apply(self, losses: Rows, *options: str, **how: Any) -> Rows:
        return list(self.ctl("cluster", "apply-losses", self.copy_list(losses), "--yes", *options, *self.postgres, **how))

    def resume(self) -> None:
        self.ctl("cluster", "resume", "--yes", *self.postgres)

    def audit(self) -> None:
        wait_persisted(self.cluster)
        self.cluster.ctl("audit", *self.postgres)


@contextlib.contextmanager
def open_shop(*options: str) -> Iterator[Shop]:
    with contextlib.ExitStack() as stack:
        yield Shop(stack, *options)


def results(reports: Rows) -> list[str]:
    return [report["result"] for report in reports]
