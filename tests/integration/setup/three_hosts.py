#!/usr/bin/env python3
"""Three hosts, by at most eight commands of docs/operations/cluster.md: three_hosts.py BUILD|PACKAGE.deb

The shop sells over HTTPS and gets its webhooks, also after reboots and an upgrade. Then all hosts are destroyed, and the
backup is restored as backup-and-restore.md says. Exit status 77: this machine cannot run the test.
"""
import sys

import harness  # noqa: F401
from built_package import run_with_package
from installation import disaster, upkeep
from installation.shop import Shop, expect
from page_reader import CLUSTER, Reader


def test(folder, package):
    reader = Reader(folder, package)
    commands = reader.count_commands(CLUSTER, "Set up three hosts")
    expect(0 < commands <= 8, f"the page needs {commands} commands")
    reader.set_up_three_hosts()
    shop = Shop.after_setup(reader)
    upkeep.withstand(reader, shop)
    restored = disaster.lose_all_hosts(reader, shop, skipped=(disaster.HAS_ADDRESSES, disaster.HAS_GROWN))
    upkeep.check_secrets(restored)
    upkeep.check_repeated(restored)
    upkeep.reboot(restored, orderly=True)
    upkeep.check_running(restored, shop, "restored")


if __name__ == "__main__":
    sys.exit(run_with_package(test))
