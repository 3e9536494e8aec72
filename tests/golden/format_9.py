"""Some of everything that data format 9 brought: for make, like format_8.

The cluster's life begins before the past of format 8, with orders that are pruned, outdated or recalled later.
"""
import json
import pathlib
import struct
from collections.abc import Callable

import format_7
import format_8
from cluster import Cluster
from clusters.persisting import wait_persisted
from format_2 import Shop, at, read_views
from format_5 import change, line, paid_order, put_sale, stock
from format_7 import ARCHIVED, EXCHANGES_END, expect_refusal
from format_8 import priced_shelf_lines, put_catalogue, read, shelf_lines, unrecorded_shop
from node_link import Link, fields, message
from time_jump import DAY_MS, TimeJump

PENDING = 3  # the part that is written while PostgreSQL is stopped
PRUNED_DAYS_AGO = {1: 11, 2: 9, PENDING: 7}  # when the orders were paid that each part imports after their pruning
ARCHIVED_DAYS_AGO = 5
PAST_MS = PRUNED_DAYS_AGO[1] * DAY_MS
SKUS = ("bowl", "plate", "cover", "chair", "desk", "fork", "spoon", "knife", "jar", "tray")
PAST_SKUS = ("relic", "clock", "globe", "stray")
RESTORED_SKUS = ("restored-shipped", "restored-booked", "restored-oversold")
SALES = ("parcels", "swaps")
# make counts the frames that have one of these names separately, because their kinds are older than their fields.
FRAME_NAMES = (b"chair", b"knife", b"stray", b"trays", b"outdated", b"partial", b"sent-back", b"swapped", b"imported")
LOSSES = "losses.json"
SUBMIT, LOSS_RECORD, SHIPPED_IMPORT = 10, 49, 52


def submit(cluster: Cluster, kind: int, body: bytes) -> None:
    """Sends a command that holdfastctl sends only in a situation that the golden data cannot have."""
    link = Link(int(cluster.node(1).address.rpartition(":")[2]), cluster.link_keys.admin())
    answer = fields(link.ask(SUBMIT, message({1: bytes([kind, 3]) + b"sys\0" + body}))[SUBMIT])
    link.close()
    assert fields(answer[1])[2][0] == 0, answer


def post(shop: Shop, key: str, path: str, body: dict) -> dict:
    return shop.post(shop.name(key), path, body, status=200, who="admin", listener="admin")


def ship(shop: Shop, key: str, order: str, verb: str = "ship", **body: object) -> int:
    """Returns the units that the order has left to ship."""
    return post(shop, key, f"/v1/orders/{order}/{verb}", body)["remaining"]


def expect_problem(shop: Shop, path: str, body: dict, code: str) -> None:
    answer = shop.stage.call("POST", path, body, who="admin", listener="admin", key=shop.name(code))
    assert answer.code == code, answer.body


def figures(shop: Shop, sku: str, *names: str) -> list[int]:
    view = read(shop, "/v1/skus/" + shop.name(sku))
    return [view.get(name, 0) for name in names]


def count(shop: Shop, key: str, sku: str, on_hand: int) -> dict:
    (version,) = figures(shop, sku, "stock_version")
    return shop.post(shop.name(key), f"/v1/skus/{shop.name(sku)}/count", {"on_hand": on_hand, "stock_version": version},
                     who="admin", listener="admin")


def cart(shop: Shop, key: str, sale: str, units: dict[str, int], **more: object) -> str:
    """A paid order of a catalogue."""
    return paid_order(shop, key, sale, [{**line(shop, sku, n), "unit_price": 250} for sku, n in units.items()], **more)


def past_order(shop: Shop, key: str) -> str:
    return format_8.past_order(shop, "archive", key)["order_id"]


def write_orders_to_prune(shop: Shop) -> None:
    """One unit is shipped before the pruning, and four are not."""
    stock(shop, "relic", 10)
    put_catalogue(shop, "relics")
    ship(shop, "relic-shipped", cart(shop, "relic-a", "relics", {"relic": 3}), lines=[line(shop, "relic")])
    cart(shop, "relic-b", "relics", {"relic": 2})


def write_orders_to_outdate(shop: Shop) -> None:
    stock(shop, "globe", 10)
    put_catalogue(shop, "archive")
    cart(shop, "outdated", "archive", {"globe": 4}, reference=ARCHIVED)


def write_orders_to_recall(shop: Shop) -> None:
    """Partly shipped with one and with 100 order lines, charged back after a shipment, and never reported as shipped."""
    stock(shop, "clock", 20)
    ship(shop, "single-shipped", cart(shop, "single", "archive", {"clock": 3}), lines=[line(shop, "clock", 2)])
    ship(shop, "many-shipped", paid_order(shop, "many", "archive", priced_shelf_lines(2)), lines=shelf_lines(1)[::2])
    disputed = cart(shop, "lost-dispute", "archive", {"clock": 2})
    ship(shop, "lost-dispute-shipped", disputed, lines=[line(shop, "clock")])
    assert shop.report("dispute-opened", disputed, "ch-lost-dispute", type="payment.refunded", refunded_amount=500,
                       as_of=1) == "refunded"
    cart(shop, "unreported", "archive", {"clock": 1})


def write_restored_orders(cluster: Cluster) -> dict[str, str]:
    """Returns a paid order of each of RESTORED_SKUS, for the backup. One of their units is missing."""
    cluster.ctl("sale", "put", "restored-carts", "--catalogue", "--currency", "EUR")
    for sku in RESTORED_SKUS:
        cluster.stage.put_sku(sku, 4)
    for part in (1, 2):
        stock(unrecorded_shop(cluster, part), "stray", 20)
    orders = {sku: sell(cluster, f"{sku}=3") for sku in RESTORED_SKUS}
    cluster.ctl("sku", "write-off", "restored-oversold", "2")
    return orders


def sell(cluster: Cluster, units: str) -> str:
    order = cluster.ctl_json("order", "place", "restored-carts", "--user", "restored", "--line", units, "--price",
                             units.partition("=")[0] + "=100", "--reference", ARCHIVED)["order_id"]
    cluster.ctl("order", "pay", order)
    return order


def write_losses(cluster: Cluster, restored: dict[str, str]) -> list[str]:
    """Shipments, a floor, a refund of a missing unit, and backorders before the delivery of another. Returns the lost orders."""
    cluster.ctl("order", "ship", restored["restored-shipped"])
    cluster.ctl("order", "unship", restored["restored-shipped"], "--line", "restored-shipped")
    cluster.ctl("sku", "write-off", "restored-booked", "2")
    cluster.ctl("order", "refund", restored["restored-booked"], "--line", "restored-booked")
    cluster.ctl("sku", "put", "restored-oversold", "--floor", "-5")
    lost = [sell(cluster, "restored-oversold=2")]
    cluster.ctl("sku", "adjust", "restored-oversold", "+1")
    wait_persisted(cluster)
    for part in (1, 2):
        lost += [sell(cluster, f"stray{part}={units}") for units in (1, 2, 3, 4)]
        cluster.ctl("order", "ship", lost[-1], "--line", f"stray{part}")
    return lost


def apply_losses(cluster: Cluster, url: str, ids: list[str]) -> None:
    """Saves and applies the rows with these IDs. The earlier formats need their own rows to stay open."""
    rows = [row for row in cluster.ctl_json("cluster", "resume", "--dry-run", "--postgres-url", url) if row["id"] in ids]
    pathlib.Path(cluster.path(LOSSES)).write_text(json.dumps(rows))
    results = cluster.ctl_json("cluster", "apply-losses", cluster.path(LOSSES), "--yes", "--postgres-url", url)
    assert {row["change"] for row in results if row["result"] == "applied"} >= {"order.refund", "sku.put"}, results


def write_past(cluster: Cluster, url: str, time: TimeJump) -> None:
    """Afterwards the node has the real time, and all these orders have left memory."""
    def move_to(days_ago: int) -> None:
        wait_persisted(cluster)
        time.forward(-days_ago * DAY_MS - time.clock.words["wall"])

    format_8.stock_shelf(cluster)
    for part, days_ago in PRUNED_DAYS_AGO.items():
        move_to(days_ago)
        write_orders_to_prune(unrecorded_shop(cluster, part))
    move_to(ARCHIVED_DAYS_AGO)
    for write_orders in (write_orders_to_outdate, write_orders_to_recall):
        for part in (1, 2):
            write_orders(unrecorded_shop(cluster, part))
            wait_persisted(cluster)
    move_to(format_7.PAST_MS // DAY_MS)

    restored, lost = write_restored_orders(cluster), []
    format_8.write_past(cluster, url, time, write_lost=lambda: lost.extend(write_losses(cluster, restored)),
                        settle=lambda: apply_losses(cluster, url, [*RESTORED_SKUS, *restored.values(), *lost]))
    assert cluster.ctl_json("sku", "get", "restored-shipped")["shipped"] == 2
    assert "2 oversold before a restore" in cluster.ctl("sku", "changes", "restored-oversold").stdout


def database_of(cluster: Cluster) -> list[str]:
    return ["--postgres-url", cluster.node_options[cluster.node_options.index("--postgres-url") + 1]]


def prune(cluster: Cluster, part: int) -> None:
    wait_persisted(cluster)
    for what in ("outbox", "order"):
        cluster.ctl(what, "prune", "--older-than", f"{PRUNED_DAYS_AGO[part] - 1}d", "--yes", *database_of(cluster))


def write_import_of_pruned_orders(shop: Shop) -> None:
    part = int(shop.part)
    prune(shop.cluster, part)
    paid_before = at(-(PRUNED_DAYS_AGO[part] - 1.5) * DAY_MS / 1000)
    done = shop.cluster.ctl_json("order", "ship", "--paid-before", paid_before, "--yes", *database_of(shop.cluster))
    assert (done["orders"], done["deleted_units"]) == (0, 4), done
    if part + 1 == PENDING:
        prune(shop.cluster, PENDING)


def write_lost_orders(shop: Shop) -> None:
    """One is released and one is shipped. Two stay withheld, of which one had shipped a unit before the restore."""
    path = shop.cluster.path(LOSSES)
    orders = {row["details"]["held_back"].get(shop.name("stray")): row["id"] for row in json.loads(pathlib.Path(path).read_text())
              if row["kind"] == "order"}
    for option, units in (("--release", 1), ("--shipped", 2)):
        shop.cluster.ctl("cluster", "apply-losses", path, option, orders[units], "--yes", *database_of(shop.cluster))
    assert figures(shop, "stray", "available", "withheld", "on_hand") == [11, 6, 17]
    assert count(shop, "stray-counted", "stray", 16)["change"] == -1


def write_outdated_order(shop: Shop) -> None:
    """Each command that can confirm it.

    A real loss would fail every later audit, so only its record is sent. It ends with this order, and spares the later ones.
    """
    order = format_8.past_order(shop, "archive", "outdated")
    index = shop.cluster.ctl_json("order", "get", order["order_id"])["created_index"]
    submit(shop.cluster, LOSS_RECORD, struct.pack("<Q", index + 1))
    outdated, globe = order["order_id"], [line(shop, "globe")]
    expect_problem(shop, f"/v1/orders/{outdated}/ship", {}, "ORDER_OUTDATED")
    ship(shop, "outdated-shipped", outdated, accept_outdated=True)
    ship(shop, "outdated-unshipped", outdated, "unship", lines=globe, accept_outdated=True)
    change(shop, "outdated-returned", outdated, "refund", {"lines": globe, "restock": True, "accept_outdated": True})
    change(shop, "outdated-exchanged", outdated, "exchange", {"lines": [line(shop, "globe", 2)], "accept_outdated": True})


def write_recalls(shop: Shop) -> None:
    """The orders of write_orders_to_recall return to memory with their shipped units."""
    assert ship(shop, "single-rest", past_order(shop, "single")) == 0
    assert ship(shop, "many-unshipped", past_order(shop, "many"), "unship", lines=shelf_lines(1)[:1]) == 151
    assert shop.report("dispute-won", past_order(shop, "lost-dispute"), "ch-lost-dispute", type="payment.refunded",
                       refunded_amount=0, as_of=2) == "refunded"
    assert ship(shop, "unreported-imported", past_order(shop, "unreported"), imported=True) == 0
    assert figures(shop, "clock", "shipped") == [5]


def write_shipments(shop: Shop) -> None:
    """Whole, partial, corrected and imported ones, that of a kit, and two refusals."""
    bowl = [line(shop, "bowl")]
    ship(shop, "whole-shipped", cart(shop, "whole", "parcels", {"bowl": 2}))
    order = cart(shop, "partial", "parcels", {"bowl": 3, "plate": 2})
    assert ship(shop, "partial-shipped", order, lines=[line(shop, "bowl", 2), line(shop, "plate")]) == 2
    assert ship(shop, "partial-unshipped", order, "unship", lines=bowl) == 3
    expect_problem(shop, f"/v1/orders/{order}/ship", {"lines": [line(shop, "plate", 2)]}, "SHIPMENT_TOO_LARGE")
    order = cart(shop, "mistaken", "parcels", {"bowl": 1})
    ship(shop, "mistaken-shipped", order)
    assert ship(shop, "mistaken-unshipped", order, "unship") == 1
    ship(shop, "earlier-imported", cart(shop, "earlier", "parcels", {"plate": 2}), imported=True)
    shop.create_sku(shop.name("cover"), parts=bowl + [line(shop, "plate", 2)])
    ship(shop, "cover-shipped", cart(shop, "cover", "parcels", {"cover": 1}))
    order = shop.order("not-paid", "parcels", lines=bowl)["order_id"]
    expect_problem(shop, f"/v1/orders/{order}/ship", {}, "ORDER_NOT_SHIPPABLE")


def write_long_shipments(shop: Shop, sale: str) -> None:
    order = paid_order(shop, "pallet", sale, priced_shelf_lines(2))
    assert ship(shop, "pallet-shipped", order, lines=shelf_lines(1)) == 100
    assert ship(shop, "pallet-unshipped", order, "unship", lines=shelf_lines(1)[::3]) == 134
    change(shop, "pallet-returned", order, "refund", {"lines": shelf_lines(1)[1::3], "restock": True, "shipped": True})


def write_returns(shop: Shop) -> None:
    """A refund and an exchange that take shipped units first, and a chargeback of a partly shipped order."""
    put_sale(shop, "swaps", {"fork": 250, "spoon": 250}, buyer_exchange_until=EXCHANGES_END)
    orders = {key: paid_order(shop, key, "swaps", [line(shop, "fork", 3)]) for key in ("sent-back", "swapped", "charged-back")}
    for key, order in orders.items():
        ship(shop, key + "-shipped", order, lines=[line(shop, "fork", 2)])
    change(shop, "sent-back-refunded", orders["sent-back"], "refund",
           {"lines": [line(shop, "fork")], "restock": False, "shipped": True})
    lines = [line(shop, "fork", 2), line(shop, "spoon")]
    expect_refusal(shop, "swapped", orders["swapped"], "exchange", {"lines": lines}, "EXCHANGE_NOT_ALLOWED")
    change(shop, "swapped-exchanged", orders["swapped"], "exchange", {"lines": lines, "shipped": True})
    assert shop.report("chargeback", orders["charged-back"], "ch-charged-back", type="payment.refunded",
                       refunded_amount=750) == "refunded"
    assert figures(shop, "fork", "shipped") == [2]


def write_floors(shop: Shop) -> None:
    """Backorders that cannot ship yet, a safety stock, and a title that its audit entry must not confuse with a floor."""
    shop.create_sku(shop.name("chair"), title="chair", floor=-5)
    order = cart(shop, "backorder", "parcels", {"chair": 2})
    expect_problem(shop, f"/v1/orders/{order}/ship", {}, "NOT_ON_HAND")
    stock(shop, "desk", 4)
    shop.cluster.ctl("sku", "put", shop.name("desk"), "--floor", "3")
    shop.cluster.ctl("sku", "put", shop.name("desk"), "--title", "floor model")
    assert shop.order("safety", "parcels", status=409, lines=[line(shop, "desk", 2)])["code"] == "SOLD_OUT"


def write_counts(shop: Shop) -> None:
    """A low count, whose missing unit a confirmation reports, an outdated count, and both forms in one request."""
    stock(shop, "knife", 3)
    order = shop.order("short", "parcels", lines=[{**line(shop, "knife", 3), "unit_price": 250}])["order_id"]
    (outdated,) = figures(shop, "knife", "stock_version")
    assert count(shop, "knife-counted", "knife", 2)["missing"] == 1
    payment = {"payment_id": shop.name("ch-short"), "amount": 750, "currency": "EUR"}
    assert post(shop, "short-paid", f"/v1/orders/{order}/pay", payment)["missing"] == 1
    expect_problem(shop, f"/v1/skus/{shop.name('knife')}/count", {"on_hand": 3, "stock_version": outdated}, "STALE_VERSION")
    counts = [{"key": shop.name("jars"), "sku": shop.name("jar"), "on_hand": 104},
              {"key": shop.name("trays"), "sku": shop.name("tray"), "counted": 97,
               "stock_version": figures(shop, "tray", "stock_version")[0]}]
    shop.do("POST", "/v1/stock/counts", {"counts": counts})
    assert figures(shop, "jar", "on_hand") + figures(shop, "tray", "on_hand") == [104, 97]


def write_events(shop: Shop) -> None:
    """Everything that needs no past and no PostgreSQL."""
    for sku in ("bowl", "plate", "fork", "spoon", "jar", "tray"):
        stock(shop, sku, 100)
    put_catalogue(shop, "parcels")
    write_shipments(shop)
    write_long_shipments(shop, "parcels")
    write_returns(shop)
    write_floors(shop)
    write_counts(shop)


def write_pending_events(cluster: Cluster) -> None:
    """Each kind of event and each cause of a shipment. PostgreSQL must be stopped, so that they stay in the state."""
    shop = unrecorded_shop(cluster, PENDING)
    write_events(shop)
    sku = shop.name("relic").encode()
    submit(cluster, SHIPPED_IMPORT, bytes([len(sku)]) + sku + struct.pack("<q", 4))  # `order ship` would read PostgreSQL.
    assert figures(shop, "relic", "shipped") == [5]


def read_lists(shop: Shop) -> None:
    """For their frames."""
    for path in (f"orders?sku={shop.name('bowl')}&unshipped=true", f"skus?prefix={shop.name('knife')}&stock=missing",
                 f"skus/{shop.name('bowl')}/changes?shipments=true"):
        shop.do("GET", "/v1/" + path)


def views(cluster: Cluster, part: int) -> dict[str, dict]:
    paths = [f"/v1/skus/{sku}{part}" for sku in SKUS]
    if format_7.has_past(cluster):
        shop = unrecorded_shop(cluster, part)
        paths += [f"/v1/skus/{sku}{part}" for sku in PAST_SKUS] + [f"/v1/skus/{sku}" for sku in RESTORED_SKUS]
        paths += ["/v1/orders/" + past_order(shop, key) for key in ("single", "many", "lost-dispute", "unreported")]
    return read_views(cluster, part, paths, SALES)


def write(cluster: Cluster, part: int, post: Callable[..., dict]) -> None:
    shop = Shop(cluster, part, post)
    if format_7.has_past(cluster):
        write_import_of_pruned_orders(shop)
        write_lost_orders(shop)
        write_outdated_order(shop)
        write_recalls(shop)
    format_8.stock_shelf(cluster)
    write_events(shop)
    read_lists(shop)
