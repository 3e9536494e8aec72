#!/usr/bin/env python3
"""Every documented task works with the kind of credential that it is written for, and no request of it is denied.

Usage: staff_tasks.py BUILD
"""
import json
import pathlib
import re
import shlex

import harness
import node_link
from clusters.persisting import cluster_with_postgres
from skips import require_postgres

DOCS = harness.ROOT / "docs"
OPEN = "--opens now --closes +2h"

# Kinds of credential, and a command that each of them runs. `=NAME` keeps the id of the order; admin prepares what buyers do.
TASKS = f"""
warehouse manager: sku put mug --title Mug --low 2
warehouse manager: sku adjust mug +50 --reason 'delivery 4711'
warehouse manager: sku get mug
warehouse manager: sku list
warehouse manager: sku write-off mug 1 --reason broken
warehouse manager: sku count mug 90 --unshipped 0 --reason 'yearly count'
warehouse manager support finance: sku missing mug
warehouse manager: sku changes mug
warehouse manager: sku export
warehouse manager: sku import $dir/new.csv
manager: sale put launch --currency EUR --offer mug=1234 {OPEN}
manager: sale put launch --title Launch
manager: page set launch --description Mugs
manager: page get launch
manager support finance viewer: sale get launch
manager: sale list
manager: sale changes launch
manager: sale pause launch
manager: sale resume launch
manager: sale put queue --currency EUR --offer none=1 --allocation line {OPEN}
admin: eligibility grant launch member
admin: denylist add reseller --until +30d --yes
admin: denylist remove reseller --yes
admin: lease release vendure-database --owner shop --token $token
admin: line enter queue waiter none
manager support viewer: line list queue
support: line show queue waiter
support: line leave queue waiter
manager: sale close queue --yes
manager: sale put trial --rehearsal --currency EUR --offer none=1 {OPEN}
admin: sale clear trial --confirm trial
manager: sale reopen queue --closes +3h
manager: sale put lots --currency EUR --offer none=1 --allocation draw --draws +3s --draw-source dice {OPEN}
admin: order place launch --user alice --line mug=2 --reference secret-reference =paid
admin: order place launch --user bob --line mug=1 =unpaid
admin: order place launch --user cat --line mug=1 =refunded
support finance viewer: order list --user alice
support finance viewer: order get $paid
support manager: order extend $unpaid --for 5m
support manager: order set $unpaid --note 'called us'
support: order replace $unpaid --line mug=2 =unpaid
support: order cancel $unpaid
finance: order pay $paid --idempotency-key ch_1
finance: order pay $refunded --idempotency-key ch_2
finance: order refund $refunded --amount 100 --reason late
support: order refund $refunded --restock --reason 'cancelled by phone'
finance support viewer: order payments $paid
finance viewer: payment list
finance: payment returned ch_twice
support: order set $paid --note secret-note
admin: order place launch --user dan --line mug=1 --extra Delivery=490 =guest
support: order exchange $guest --user eve =guest
support: order cancel $guest
warehouse manager: sku import $dir/count.csv --shipped-until $before
manager: sale draw lots 8d61d9100567de44 --yes
operator viewer warehouse: status
operator viewer warehouse: top --once
operator viewer: member list
operator viewer: endpoint status
operator viewer: endpoint health
operator viewer: persist status
operator viewer: node metrics 1
operator viewer: audit-log
operator viewer: credential list
operator: endpoint hash
operator: cluster format
operator: cluster database
operator: snapshot save $dir/backup
operator: shard list
operator: order prune --older-than 1h --dry-run
warehouse support: order list --unshipped --sku mug
warehouse support: order ship $paid --line mug=1
warehouse support: order unship $paid --line mug=1
warehouse manager: sku count mug --on-hand 100
warehouse manager: sku put mug --floor 0
warehouse manager: sku changes mug --shipments
warehouse manager: sku list --stock low
"""
# They use a file or the database, or are documented for an admin credential, which may do everything.
WITHOUT_ROLE = ("audit", "demo", "key", "migrate", "outbox", "recover", "setup", "webhook", "sale verify-draw")


def check_guides_are_covered():
    commands = re.findall(r"^### holdfastctl (.+)", (DOCS / "reference/cli.md").read_text(), re.M)
    guides = "".join(page.read_text() for page in DOCS.glob("guides/*.md"))
    named = [command for command in commands if f"holdfastctl {command}" in guides and not command.startswith(WITHOUT_ROLE)]
    assert len(named) > 10, named
    missing = [command for command in named if not re.search(f": {command}\\b", TASKS)]
    assert not missing, f"the guides describe tasks that this test does not run: {missing}"


def run_tasks(c, server, url, values):
    for line in TASKS.strip().splitlines():
        kinds, _, text = line.partition(": ")
        text, _, keep = text.partition(" =")
        words = shlex.split(re.sub(r"\$(\w+)", lambda found: values[found[1]], text))
        words += ["--postgres-url", url] if text.startswith(("shard", "order prune")) else []
        if text.startswith("payment list"):
            c.stage.pay(values["paid"], "ch_twice", 2468)
        if "--shipped-until" in text:
            c.wait("PostgreSQL has the payment", lambda: "ch_1" in c.ctl("order", "payments", values["paid"]).stdout)
            pathlib.Path(c.path("count.csv")).write_text("sku,stock\nmug,100\n")
        if text.startswith("order prune"):  # it asks the cluster only if some orders are old enough
            server.sql("UPDATE holdfast.orders SET created_at = created_at - interval '1 day'", url)
            server.sql("DELETE FROM holdfast.outbox", url)
        for kind in kinds.split():
            argv = [*words, "--cluster-key-file", c.link_keys.credential(f"{kind}/staff"), *(["-o", "json"] if keep else [])]
            if " lots " in text or text == "status":  # these depend on the time
                c.wait(line, lambda argv=argv: c.ctl_succeeds(*argv))
            else:
                done = c.ctl(*argv)
        if keep:
            order = json.loads(done.stdout)
            values[keep] = order["order_id"]
        if keep == "refunded":  # the orders were placed until then, and are paid later
            values["before"] = c.ctl_json("order", "get", values[keep])["created_at"]


def check_redacted(c):
    """What the import may read has no buyer, price or text, and no filter reveals one."""
    redacted, list_sales, list_orders, get_order, get_order_money = 9, 23, 25, 24, 52  # node.proto
    status, orders, forbidden, consistency, local, strong = 2, 22, 78, 4, 0, 2

    def ask(kind, number, body, flag=1, how=local):
        link = node_link.Link(int(c.node(1).address.rpartition(":")[2]), c.link_keys.credential(f"{kind}/curious"))
        link.send(node_link.message({1: 1, consistency: how, redacted: flag, number: node_link.message(body)}))
        answer = link.receive()
        link.close()
        return answer

    whole = ask("viewer", list_orders, {})
    order = node_link.fields(node_link.fields(node_link.fields(ask("viewer", list_orders, {4: b"alice"}))[orders])[1])[1]
    secrets = (b"alice", b"secret-", b"launch", b"EUR", b"ch_1")
    assert all(secret in whole + ask("viewer", get_order_money, {1: order}) for secret in secrets), whole
    for kind, number, body in (("warehouse", list_orders, {}), ("manager", list_orders, {}), ("operator", list_orders, {}),
                               ("warehouse", list_sales, {}), ("warehouse", get_order_money, {1: order})):
        answer = ask(kind, number, body)
        assert status not in node_link.fields(answer) and not any(secret in answer for secret in secrets), (kind, answer)
        assert forbidden in node_link.fields(ask(kind, number, body, flag=0))
    for how in (local, strong):  # a strong read waits, and is decoded again
        items = node_link.fields(node_link.fields(ask("warehouse", list_orders, {4: b"nobody"}, how=how))[orders]).get(1, [])
        assert len(items) == len(node_link.fields(node_link.fields(whole)[orders])[1]), how
    for item in map(node_link.fields, items):
        assert set(item) <= {1, 2, 5, 8, 9, 10, 12, 13} and set(node_link.fields(item[13])) <= {1, 2, 4}, item
    assert forbidden in node_link.fields(ask("warehouse", get_order, {1: order}))


def main(build):
    check_guides_are_covered()
    with cluster_with_postgres(build, "--shards", "4") as (c, server, url):
        c.stage.wait_ready()
        c.wait("PostgreSQL is connected", lambda: c.ctl_succeeds("persist", "status"))
        pathlib.Path(c.path("new.csv")).write_text("sku,title\nnone,Sold out\n")
        lease = c.ctl_json("lease", "acquire", "vendure-database", "--owner", "shop", "--ttl", "1h")
        values = {"dir": c.stage.folder, "token": str(lease["fencing_token"])}
        run_tasks(c, server, url, values)
        # The two paid units are still on the shelf, so they are among the 100 that were counted.
        mug = c.ctl_json("sku", "get", "mug")
        assert (mug["received"], mug["available"]) == (100, 98), mug

        # An order that an exchange created has no payment, and says where it is.
        gift = c.ctl_json("order", "exchange", values["paid"], "--user", "fay")["order_id"]
        asked = ("order", "payments", gift, "--cluster-key-file", c.link_keys.credential("support/staff"))
        c.wait("the payment is found", lambda: f"order payments {values['paid']}" in c.ctl(*asked, status=None).stderr)

        # Entries about denied requests are written in order, so the last one shows that there were no others.
        check_redacted(c)

        def denied():
            entries = c.ctl_json("audit-log", "--refused", "--all")
            return [entry for entry in entries if entry["outcome"] == "FORBIDDEN"]
        c.wait("the last denied request is recorded", lambda: any(e["subject"] == "get_order" and e["who"] == "curious"
                                                                  for e in denied()))
        assert not [entry for entry in denied() if entry["who"] == "staff"], denied()
    print("ok")


if __name__ == "__main__":
    require_postgres()
    main(harness.build())
