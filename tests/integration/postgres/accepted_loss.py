#!/usr/bin/env python3
"""PostgreSQL returns to a copy that is older than the retention time, and the operator accepts the loss.

    accepted_loss.py BUILD [NAME …]        only the tests with these names
"""
import contextlib
import subprocess

import harness
from clients.times import at
from clusters.persisting import DatabaseCopy, cluster_with_postgres, persister, wait_persisted
from holdfastctl import REFUSED
from skips import require_postgres

BUILD = harness.build()
REBUILD = "holdfastctl backup restore"


class Shop:
    """Carts leave memory a second after their last change. Orders of the sale `drop` stay until it closes."""

    def __init__(self, cluster, server, url):
        self.cluster, self.server, self.url, self.ctl = cluster, server, url, cluster.ctl
        for sku in "mug", "hat":
            cluster.stage.put_sku(sku, 8)
        self.ctl("sale", "put", "shop", "--catalogue", "--currency", "EUR")
        self.ctl("sale", "put", "drop", "--currency", "EUR", "--offer", "hat=100", "--opens", "-1m", "--closes", "+1h")

    def post(self, status, order, action, **body):
        return self.cluster.stage.expect(status, "POST", f"/v1/orders/{order}/{action}", body, who="admin", listener="admin",
                                         key=f"{action}-{order}" if action == "exchange" else None).json

    def reserve(self):
        placed = self.cluster.ctl_json("order", "place", "shop", "--user", "guest", "--line", "mug", "--price", "mug=100")
        return placed["order_id"]

    def confirm(self, order, status=200):
        return self.post(status, order, "pay", payment_id=f"pay-{order}", amount=100, currency="EUR")

    def sell_cart(self):
        order = self.reserve()
        self.confirm(order)
        return order

    def sell_hat(self, user):
        order = self.cluster.ctl_json("order", "place", "drop", "--user", user, "--line", "hat")["order_id"]
        self.confirm(order)
        return order

    def available(self, sku):
        return self.cluster.ctl_json("sku", "get", sku)["available"]

    def copy_database(self):
        wait_persisted(self.cluster)
        return DatabaseCopy(self.server, "shop", "saved")

    def wait_for_orders_in_memory(self, count):
        self.cluster.wait("orders leave memory", lambda: self.cluster.node(1).status()["orders"] == count)

    def put_back(self, copy):
        wait_persisted(self.cluster)
        copy.restore()
        self.cluster.wait("the leader sees the gap", lambda: "lacks events" in persister(self.cluster)["error"])

    def accept_loss(self, *words):
        return self.ctl("persist", "accept-loss", "--postgres-url", self.url, *words).stderr

    def wait_for_archive(self, order):
        self.cluster.wait("archived orders can be read", lambda: self.cluster.ctl_succeeds("order", "get", order))


@contextlib.contextmanager
def open_shop():
    with cluster_with_postgres(BUILD, "--idempotency-retention", "1s", "--shards", "2") as (cluster, server, url):
        yield Shop(cluster, server, url)


def check_backup_is_named_first(shop):
    assert REBUILD not in shop.accept_loss("--dry-run")
    backup = shop.cluster.start_backup(shop.cluster.path("backup"), "--no-postgres")
    shop.cluster.wait("the backup reports", lambda: shop.cluster.ctl_json("status", status=None)["backup_age_ms"] is not None)
    said = shop.accept_loss("--dry-run")
    assert "continuous backup" in said.splitlines()[0] and REBUILD in said.splitlines()[1], said
    backup.stop()


def check_lost_carts_get_a_review(shop, lost, unpaid):
    """The row of one sold cart is missing, and that of the other is still unpaid."""
    for order in lost, unpaid:
        answer = shop.confirm(order, 404)
        assert answer["review_reason"] == "ORDER_LOST" and "data loss of PostgreSQL" in answer["detail"], answer
        assert "Refund it" not in answer["detail"], answer
        assert "data loss of PostgreSQL" in shop.post(404, order, "refund")["detail"]
    shop.ctl("order", "get", lost, status=REFUSED, says="data loss of PostgreSQL")
    shop.ctl("order", "pay", unpaid, status=REFUSED, says=("data loss of PostgreSQL", "Check your own records"))


def check_rewritten_rows_are_not_trusted(shop, paid, restocked):
    """These orders were in memory at the loss. Their rows were rewritten, but their payments and refunds were not."""
    shop.cluster.stage.expect(200, "PATCH", "/v1/sales/drop", {"closes_at": at(1)}, who="admin", listener="admin")
    shop.wait_for_orders_in_memory(0)
    assert shop.confirm(paid, 409)["review_reason"] == "PAYMENT_UNKNOWN"
    shop.ctl("order", "refund", restocked, "--line", "hat", "--amount", "0", "--restock", status=REFUSED, says="ORDER_OUTDATED")
    assert shop.available("hat") == 7


def test_lost_changes_are_not_repeated():
    with open_shop() as shop:
        refunded, intact, handed, unpaid = shop.sell_cart(), shop.sell_cart(), shop.sell_cart(), shop.reserve()
        kept, restocked = shop.sell_hat("ann"), shop.sell_hat("bob")
        shop.post(200, restocked, "refund")
        copy = shop.copy_database()
        paid = shop.sell_hat("cy")
        shop.ctl("order", "refund", restocked, "--line", "hat", "--amount", "0", "--restock")
        shop.ctl("order", "refund", refunded, "--restock")
        shop.confirm(unpaid)
        lost = shop.sell_cart()
        shop.wait_for_orders_in_memory(3)
        shop.put_back(copy)

        check_backup_is_named_first(shop)
        assert "--accept-outdated" in shop.accept_loss("--yes")
        shop.cluster.node(1).kill()
        shop.cluster.node(1).start()
        shop.wait_for_archive(refunded)

        assert shop.available("mug") == 4
        shop.ctl("order", "refund", refunded, "--restock", status=REFUSED, says=("ORDER_OUTDATED", "--accept-outdated"))
        for action, body in ("refund", {"restock": True}), ("refund", {}), ("exchange", {"user_id": "friend"}):
            answer = shop.post(409, refunded, action, **body)
            assert answer["code"] == "ORDER_OUTDATED" and "`accept_outdated`" in answer["detail"], answer
        assert shop.available("mug") == 4

        shop.post(200, intact, "refund", restock=True, accept_outdated=True)
        shop.post(201, handed, "exchange", user_id="friend", accept_outdated=True)
        shop.post(200, kept, "refund", restock=True)
        later = shop.sell_cart()
        check_lost_carts_get_a_review(shop, lost, unpaid)
        check_rewritten_rows_are_not_trusted(shop, paid, restocked)
        shop.post(200, later, "refund", restock=True)
        assert shop.available("mug") == 5


def test_shipped_units_are_rewritten():
    """Both orders stay in memory. One changes again after the loss, so its row gets the newest version without the shipment."""
    with open_shop() as shop:
        orders = shop.sell_hat("ann"), shop.sell_hat("bob")
        copy = shop.copy_database()
        for order in orders:
            shop.ctl("order", "ship", order)
        shop.sell_cart()
        shop.wait_for_orders_in_memory(2)
        shop.put_back(copy)
        shop.ctl("order", "set", orders[0], "--note", "left with a neighbour")
        shop.accept_loss("--yes")
        assert shop.server.sql("SELECT shipped FROM holdfast.order_lines WHERE sku = 'hat'", shop.url).split() == ["1", "1"]
        assert shop.cluster.ctl_json("persist", "accept-loss", "--postgres-url", shop.url)["orders"] == 0


def test_outdated_and_unusable_rows_mislead_no_other_request():
    """One row lacks its shipment. The row of an exchange's new order is unusable."""
    with open_shop() as shop:
        shop.cluster.raise_format()
        shipped, waiting, exchanged = shop.sell_cart(), shop.sell_cart(), shop.sell_hat("ann")
        copy = shop.copy_database()
        shop.ctl("order", "ship", shipped)
        shop.ctl("order", "exchange", exchanged, "--user", "bob")
        shop.wait_for_orders_in_memory(2)
        shop.put_back(copy)
        shop.accept_loss("--yes")
        shop.wait_for_archive(shipped)

        shop.ctl("order", "ship", shipped, status=REFUSED, says="ORDER_OUTDATED")
        shop.ctl("order", "ship", waiting, "--accept-outdated")
        assert shop.cluster.ctl_json("sku", "get", "mug")["on_hand"] == 6

        shop.cluster.stage.expect(200, "PATCH", "/v1/sales/drop", {"closes_at": at(1)}, who="admin", listener="admin")
        shop.wait_for_orders_in_memory(0)
        shop.server.sql("UPDATE holdfast.order_lines SET sku = 'unknown' WHERE order_id IN"
                        " (SELECT id FROM holdfast.orders WHERE user_id = 'bob')", shop.url)
        shop.ctl("order", "refund", exchanged, "--restock", status=REFUSED, says=("cannot be restocked", "--no-restock"))
        assert "cannot be restocked" in shop.post(409, exchanged, "refund", restock=True)["detail"]
        assert shop.post(200, exchanged, "refund", restock=False)["status"] == "refunded"
        assert shop.available("hat") == 7


def test_loss_of_an_earlier_release_is_recorded():
    """Before data format 9, an accepted loss left only its audit entry. The test edits the entry of a run without a loss."""
    with open_shop() as shop:
        refunded, intact, handed = shop.sell_cart(), shop.sell_cart(), shop.sell_cart()
        shop.sell_cart()
        shop.wait_for_orders_in_memory(0)
        shop.accept_loss()
        shop.cluster.wait("the audit log has that run", lambda: shop.server.sql(
            "SELECT 1 FROM holdfast.audit_log WHERE action = 'persist.accept-loss'", shop.url))
        shop.server.sql("UPDATE holdfast.audit_log SET reason = 'persist accept-loss: events 5 to 7'"
                        " WHERE action = 'persist.accept-loss'", shop.url)
        assert "was accepted earlier" in shop.accept_loss("--dry-run")
        assert "accepted earlier is recorded" in shop.accept_loss()
        shop.ctl("order", "refund", refunded, "--restock", status=REFUSED, says="ORDER_OUTDATED")
        shop.ctl("order", "refund", intact, "--restock", "--accept-outdated")
        shop.ctl("order", "exchange", handed, "--user", "friend", "--accept-outdated")
        assert shop.available("mug") == 5


def test_interrupted_run_is_found_on_the_nodes():
    """The run ends after it has moved the watermarks, and PostgreSQL gets no audit entries."""
    with open_shop() as shop:
        refunded, _ = shop.sell_cart(), shop.sell_cart()
        shop.server.sql("""CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE $$not now$$; END';
            CREATE TRIGGER skip BEFORE INSERT ON holdfast.audit_log EXECUTE FUNCTION skip()""", shop.url)
        copy = shop.copy_database()
        shop.ctl("order", "refund", refunded, "--restock")
        shop.wait_for_orders_in_memory(0)
        shop.put_back(copy)
        shop.sell_cart()

        # The leader cannot write that cart, so the run waits for it.
        shop.server.sql("CREATE TRIGGER skip BEFORE INSERT ON holdfast.outbox EXECUTE FUNCTION skip()", shop.url)
        watermarks = "SELECT sum(sequence) FROM holdfast.watermark"
        before = shop.server.sql(watermarks, shop.url)
        with subprocess.Popen([shop.cluster.holdfastctl, "persist", "accept-loss", "--yes", "--postgres-url", shop.url],
                              env=shop.cluster.ctl_environment()) as run:
            shop.cluster.wait("the watermarks move", lambda: shop.server.sql(watermarks, shop.url) != before)
            run.kill()
        shop.server.sql("DROP TRIGGER skip ON holdfast.outbox", shop.url)
        shop.accept_loss("--yes")

        assert "was accepted earlier" in shop.accept_loss("--dry-run")
        assert "accepted earlier is recorded" in shop.accept_loss()
        shop.wait_for_archive(refunded)
        shop.ctl("order", "refund", refunded, "--restock", status=REFUSED, says="ORDER_OUTDATED")


def test_nothing_is_recorded_without_a_loss():
    with open_shop() as shop:
        order = shop.sell_cart()
        shop.wait_for_orders_in_memory(0)
        shop.accept_loss()
        shop.cluster.wait("the audit log has that run", lambda: shop.server.sql(
            "SELECT 1 FROM holdfast.audit_log WHERE action = 'persist.accept-loss'", shop.url))
        for words in ["--dry-run"], []:
            assert "nothing to record" in shop.accept_loss(*words)
        shop.ctl("order", "refund", order, "--restock")


if __name__ == "__main__":
    require_postgres()
    harness.run_tests(globals())
