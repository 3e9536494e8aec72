#!/usr/bin/env python3
"""Today's programs restore a backup of each earlier release, by that release's runbook and by today's.

Usage: restore_releases.py BUILD RELEASE...

The old cluster has 10 units. After the backup, one order that the backup has is paid, and two more orders take 3 units.
Each restore must keep those units off sale, also after a raise to the newest format.
"""
import json
import os
import pathlib
import subprocess
import sys

import harness
from cluster import Cluster
from earlier_build import build_of
from private_pg import PrivatePostgres
from skips import require_postgres
from upgrade_rolling import FORMAT_NEWEST

BUILD = harness.build()
ADOPT = 'holdfastctl persist adopt "$SNAPSHOT" --cluster-id $ID'
SAVE_LIST = "holdfastctl cluster resume --dry-run -o json > losses.json"
RESUME = "holdfastctl cluster resume --confirm $ID"
RUN_COMMANDS = ("python3 -c 'import json; [print(row.get(\"command\") or \"\") for row in json.load(open(\"losses.json\"))]'"
                " | sh -e")  # The runbooks use jq for this.

# The commands after `snapshot restore`. The first runbook ends with the adoption, whose output names the last command.
FIRST = (f"{ADOPT} --dry-run", f"{ADOPT} --confirm $ID", RESUME)
WITH_A_LIST = (*FIRST[:2], SAVE_LIST, RUN_COMMANDS, RESUME)
WITH_KEEP_HOLD = (FIRST[0], f"{ADOPT} --keep-hold --confirm $ID", *WITH_A_LIST[2:])
TODAY = ("holdfastctl migrate up", *WITH_KEEP_HOLD[:3], "holdfastctl cluster apply-losses losses.json --yes", RESUME)
RUNBOOKS = {"4bd068a": FIRST, "6223a82": FIRST, "feda2b08": FIRST, "3e526ac3": WITH_A_LIST, "230a38fc": WITH_KEEP_HOLD,
            "ebd44226": ("holdfastctl migrate up", *WITH_KEEP_HOLD), "23f6113c": TODAY}


def place(cluster, user, quantity):
    placed = cluster.stage.place("S", user, user, "A", quantity)
    assert placed.status == 201, placed.body
    return placed.json["order_id"]


def lose_orders(old, url, snapshot):
    """Returns the ID of the order that the snapshot has."""
    cluster = Cluster(old, nodes=1, node_options=["--postgres-url", url, "--shards", "2"], cluster_key=True)
    for role in "support", "finance", "manager", "warehouse", "operator":  # The first gateways refuse them.
        del cluster.stage.keys[role]
    cluster.stage.write_secrets()
    with cluster:
        cluster.shop("S", "A", units=10, payment_timeout_ms=3600000)
        kept = place(cluster, "ann", 1)
        cluster.ctl("audit", "--postgres-url", url, "--wait", "60s")
        cluster.ctl("snapshot", "save", snapshot)
        assert cluster.stage.pay(kept, "paid", 250).status == 200
        place(cluster, "bob", 1)
        place(cluster, "cy", 2)
        cluster.ctl("audit", "--postgres-url", url, "--wait", "60s")
    return kept


def restore(snapshot, url, runbook, kept):
    cluster = Cluster(BUILD, nodes=1, node_options=["--postgres-url", url, "--shards", "2"], gateway=False)
    try:
        cluster.restore(snapshot)
        cluster.start_all()
        environment = {**cluster.ctl_environment(), "PATH": f"{cluster.holdfastctl.parent}:{os.environ['PATH']}",
                       "HOLDFAST_POSTGRES_URL": url, "SNAPSHOT": str(snapshot), "ID": cluster.id}
        for command in runbook:
            done = subprocess.run(["sh", "-ec", command], env=environment, cwd=cluster.path(""), capture_output=True, text=True,
                                  stdin=subprocess.DEVNULL, timeout=120, check=False)
            assert done.returncode == 0, (command, done.stderr)
        assert cluster.ctl_json("order", "get", kept)["status"] == "paid"
        assert cluster.ctl_json("sku", "get", "A")["available"] == 6
        has_ledger = cluster.ctl_json("cluster", "format")["format"] > 1

        cluster.ctl("migrate", "up", "--postgres-url", url)
        cluster.ctl("cluster", "format", "raise", "--to", FORMAT_NEWEST, "--yes")
        if has_ledger:
            cluster.wait("the withheld units", lambda: cluster.ctl_json("sku", "get", "A")["withheld"] == 3)
        place_order = ("order", "place", "S", "--user", "dan", "--line")
        assert json.loads(cluster.ctl(*place_order, "A=7", "-o", "json", status=None).stdout)["code"] == "SOLD_OUT"
        cluster.ctl(*place_order, "A=6")
        cluster.ctl("audit", "--postgres-url", url, "--wait", "60s")
    finally:
        assert cluster.close() == []


def main():
    require_postgres()
    with PrivatePostgres() as server:
        for release in sys.argv[2:]:
            old, name = build_of(release, BUILD), f"of_{release}"
            snapshot = pathlib.Path(server.dir, f"{release}.snapshot")
            kept = lose_orders(old, server.migrated_database(old, name), snapshot)
            for number, runbook in enumerate(dict.fromkeys((RUNBOOKS[release], TODAY))):
                restore(snapshot, server.database(f"{name}_{number}", template=name), runbook, kept)
            print(f"{release}: restored", flush=True)


if __name__ == "__main__":
    main()
