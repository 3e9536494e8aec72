#!/usr/bin/env python3
"""One host with its own PostgreSQL, by the two commands of docs/operations/deploy.md: one_host.py BUILD|PACKAGE.deb [--short]

The shop sells over HTTPS and gets its webhooks, also after reboots and an upgrade. Then the host is destroyed, and the
backup is restored as backup-and-restore.md says. Afterwards, only PostgreSQL is lost and restored. Finally, the package is
removed. With --short, the test ends after the installation and the first sale.
Exit status 77: this machine cannot run the test.
"""
import sys

import harness  # noqa: F401
from built_package import run_with_package
from installation import disaster, notices, upkeep
from installation.shop import Shop, expect
from page_reader import DEPLOY, NODES, Reader

# These sections need a certificate authority, a terminal or another machine.
NOT_RUN = ("## Get a real certificate", "## Keep copies off the host")


def install(folder, package):
    reader = Reader(folder, package, NODES[:1], database="")
    commands = reader.count_commands(DEPLOY, "Install")
    expect(commands == 2, f"the page needs {commands} commands")
    reader.follow_page(DEPLOY, skipped=NOT_RUN)
    return reader, Shop.after_setup(reader)


def test_installation(folder, package):
    notices.check_debian_packages(package)
    upkeep.check_new(*install(folder, package))


def test(folder, package):
    reader, shop = install(folder, package)
    upkeep.withstand(reader, shop)
    restored = disaster.lose_all_hosts(reader, shop, skipped=(
        disaster.HAS_ADDRESSES, disaster.HAS_GROWN, disaster.HAS_DATABASE_HOST, disaster.HAS_SEVERAL_HOSTS))
    disaster.lose_local_postgres(restored, shop)
    upkeep.check_secrets(restored)
    upkeep.check_repeated(restored)
    upkeep.reboot(restored, orderly=True)
    upkeep.check_running(restored, shop, "restored")
    upkeep.check_package(restored, shop)


if __name__ == "__main__":
    sys.exit(run_with_package(test_installation if "--short" in sys.argv else test))
