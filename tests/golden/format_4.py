"""What data format 4 brought, some of each: for make, like format_2."""
from collections.abc import Callable

from cluster import Cluster


def write(cluster: Cluster, part: int, _: Callable[..., dict]) -> None:
    """Entries of the audit log, a credential that was revoked, and what the pages of sales show."""
    sku = f"signed{part}"
    cluster.ctl("sku", "put", sku, "--title", "Signed")
    cluster.ctl("sku", "adjust", sku, "+7", "--reason", "found")
    cluster.ctl("credential", "revoke", f"gateway/old-{part}", "--confirm", f"gateway/old-{part}")
    cluster.ctl("member", "remove", "9", "--confirm", "9", status=None)  # which is refused, and noted
    cluster.ctl("page", "set", "--shop", "Halden", "--accent", "#7a1f5c")
    cluster.ctl("page", "set", f"sale{part}", "--description", "Grün. " * 140, "--terms-url", "https://shop.example/terms")


def views(cluster: Cluster, part: int) -> dict[str, dict]:
    paths = (f"/v1/skus/signed{part}", f"/v1/sales/sale{part}/page")
    return {path: cluster.stage.expect(200, "GET", path, who="admin").json for path in paths}
