#!/usr/bin/env python3
"""Carries out docs/operations/backup-and-restore.md for a cluster made by hand: all_hosts_lost_page.py BUILD|PACKAGE.deb

A cluster is deployed by manual-setup.md, gets a relay and sells. Then its hosts and its database are destroyed and restored
(installation/disaster.py). Exit status 77: this machine cannot run the test.
"""
import re
import sys

import harness  # noqa: F401
from built_package import ROOT, run_with_package
from installation import disaster
from installation.shop import Shop
from page_reader import MANUAL_SETUP, Reader


def add_relay(reader):
    """With a role of its own, whose documented permissions the restore must bring back."""
    schema = (ROOT / "docs/reference/sql-schema.md").read_text(encoding="utf-8")
    grants = "\n".join(re.findall(r"^GRANT .* TO relay;$", schema, re.MULTILINE))
    reader.follow("On the database host:", "sql", f"CREATE ROLE relay LOGIN PASSWORD 'staple-paper-clip';\n\\c shop\n{grants}\n")
    reader.output("""
        cp /usr/share/doc/holdfast/examples/relay.ini /etc/holdfast
        echo 10.0.0.9:5432:shop:relay:staple-paper-clip | install -m 600 -o holdfast-relay /dev/stdin /etc/holdfast/relay.pgpass
        systemctl enable --now holdfast-relay""")


def test(folder, package):
    reader = Reader(folder, package)
    reader.follow_page(MANUAL_SETUP)
    add_relay(reader)
    shop = Shop(reader.output("cat shop.key").strip())
    shop.open(reader)
    disaster.lose_all_hosts(reader, shop, skipped=(disaster.HAS_GROWN,))


if __name__ == "__main__":
    sys.exit(run_with_package(test))
