#!/usr/bin/env python3
"""Which webhook counts as the checkout service, and what staff are therefore told about refunds and free offers.

Usage: checkout_webhook.py BUILD
"""
import harness
from clusters.persisting import cluster_with_postgres, wait_persisted
from holdfastctl import USAGE
from skips import require_postgres

ORIGIN = "http://127.0.0.1:9"  # no relay runs, so nothing is sent
WEBHOOKS = (  # name, path, whether it is the service, whether `webhook add` warns
    ("checkout", "/events/holdfast", True, False),
    ("checkout", "/behind/a/proxy/events/holdfast/?key=s3cret", True, False),
    ("checkout", "/orders", False, False),
    ("checkout", "/events/holdfast-orders", False, False),
    ("checkout", "/in?from=/events/holdfast", False, False),
    ("shop", "/events/holdfast", False, True),
)
SCHEMA_33 = """
    ALTER FUNCTION holdfast.sink_status() RENAME TO newer;
    CREATE FUNCTION holdfast.sink_status()
    RETURNS TABLE (sink text, kind text, enabled boolean, trouble text, trouble_ms bigint, events bigint,
                   numbers_behind bigint, lag_ms bigint, retry bigint, waiting bigint, dead bigint)
    LANGUAGE sql AS 'SELECT sink, kind, enabled, trouble, trouble_ms, events, numbers_behind, lag_ms, retry, waiting, dead
                     FROM holdfast.newer()';
    CREATE VIEW public.shops_own AS SELECT sink FROM holdfast.sink_status();
    DELETE FROM holdfast.schema_migrations WHERE version > 33"""


def check_free_offers(cluster):
    """The service takes the address and the delivery charge with the payment."""
    def put(sale, *options, **expected):
        cluster.ctl("sale", "put", sale, "--currency", "EUR", "--opens", "now", "--closes", "+1h", *options, **expected)

    refused = {"status": USAGE, "says": ("--free-orders-wait", "--reset free-orders-wait")}
    put("samples", "--offer", "A=0", **refused)
    put("samples", "--offer", "A=0", "--free-orders-wait")
    put("tickets", "--offer", "A=100")
    put("tickets", "--offer", "A=0", **refused)
    put("tickets", "--offer", "A=0", "--reset", "free-orders-wait")
    for sale, status in ("samples", "pending_payment"), ("tickets", "paid"):
        cluster.ctl("sale", "put", sale, "--title", "Free")
        assert cluster.ctl_json("order", "place", sale, "--user", "bob", "--line", "A")["status"] == status


def main():
    require_postgres()
    with cluster_with_postgres(harness.build(), "--shards", "2") as (cluster, server, url):
        database = ("--postgres-url", url)
        cluster.shop("S", "A", 9)
        order = cluster.ctl_json("order", "place", "S", "--user", "ann", "--line", "A")["order_id"]
        cluster.ctl("order", "pay", order)
        wait_persisted(cluster)  # A webhook is refused while the leader creates the shards.

        def expect(is_service):
            (sink,) = cluster.stage.expect(200, "GET", "/v1/sinks", who="backend", listener="admin").json["items"]
            assert sink.get("checkout_service") is is_service, sink
            said = cluster.ctl("order", "refund", order, "--amount", "1").stderr
            assert "do not refund it yourself" in said, said
            assert ("the checkout service refunds" in said) == bool(is_service), said
            assert ("cannot tell who refunds" in said) != bool(is_service), said

        assert "checkout service" not in cluster.ctl("order", "refund", order, "--amount", "1").stderr
        for name, path, is_service, warns in WEBHOOKS:
            said = cluster.ctl("webhook", "add", name, ORIGIN + path, *database).stderr
            assert ("the checkout service" in said) == warns, (name, path, said)
            expect(is_service)
            said = cluster.ctl("eligibility", "grant", "S", "ann@mail.example").stderr
            assert ("not mail addresses" in said) == (name == "checkout"), (name, path, said)
            cluster.ctl("webhook", "remove", name, "--yes", *database)

        cluster.ctl("sale", "put", "S", "--offer", "A=0")
        cluster.ctl("webhook", "add", "checkout", ORIGIN + "/events/holdfast", *database)
        check_free_offers(cluster)
        server.sql(SCHEMA_33, url)
        cluster.ctl("migrate", "up", *database)
        expect(True)
        cluster.ctl("webhook", "add", "points", ORIGIN + "/points", *database)
        assert "the checkout service refunds" in cluster.ctl("order", "refund", order, "--amount", "1").stderr
        assert server.sql("SELECT min(sink) FROM public.shops_own", url) == "checkout"
    print("ok")


if __name__ == "__main__":
    main()
