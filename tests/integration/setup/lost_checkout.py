#!/usr/bin/env python3
"""The host of first_drop.py is lost, and a new one gets the checkout service back: lost_checkout.py BUILD|PACKAGE.deb

It follows docs/operations/backup-and-restore.md. The stand-ins for Stripe and the mail provider are lost with the host.
"""
import shutil
import sys

import harness  # noqa: F401
from built_package import run_with_package
from first_drop import HEALTH, Shopkeeper, pack
from installation import disaster
from installation.crowd import PRICE, SKU
from installation.disaster import BACKUP
from installation.shop import ctl, expect
from page_reader import blocks

SECTION = disaster.PAGE.read_text(encoding="utf-8").split("\n## The checkout service\n")[1].split("\n## ")[0]
INSTALL, RESTORE_DATABASE = (content for *_, content in blocks(SECTION))
PSQL = "PGTZ=UTC psql -XqAt -v ON_ERROR_STOP=1 holdfast-checkout"
DROP_DATABASE = "runuser -u postgres -- dropdb --force holdfast-checkout"


def query(keeper, statement, user="holdfast-checkout", status=0):
    keeper.do([keeper.host], f"cd /; {PSQL} -c '{statement}'", user, status)
    return keeper.printed


def read_data(keeper):
    return [query(keeper, f"TABLE checkout.{table} ORDER BY 1") for table in ("installation", "buyers", "addresses")]


def check_data(keeper, data):
    restored = read_data(keeper)
    expect(restored == data, f"before the loss: {data}\nafter the restore: {restored}")


def read_files(keeper):
    """The webhook is newer than the last dump of holdfast's database, so it gets a new secret."""
    return keeper.output("""find /etc/holdfast-checkout ! -name holdfast-webhook.secret -printf '%p %u %g %m\\n' \\
        -type f -exec sha256sum {} ';' | sort""")


def take_dump(keeper):
    keeper.output("systemctl stop holdfast-backup; touch /tmp/now; systemctl reset-failed; systemctl start holdfast-backup")
    keeper.wait_for(f"find {BACKUP}/checkout -name '*.dump' -newer /tmp/now | grep -q .")


def check_permissions(keeper):
    """The backup reads the tables of later migrations, and changes nothing."""
    query(keeper, "DROP TABLE IF EXISTS checkout.later; CREATE TABLE checkout.later (id serial)")
    take_dump(keeper)
    expect("permission denied" in query(keeper, "DELETE FROM checkout.later", "holdfast-backup", 1), keeper.printed)
    expect(query(keeper, "SELECT has_database_privilege($$holdfast$$, current_database(), $$CONNECT$$)") == "f\n", keeper.printed)


def check_upgrade(keeper):
    """An installation of an earlier release has tables, but neither the role nor the variable."""
    query(keeper, 'DROP OWNED BY "holdfast-backup"; DROP ROLE "holdfast-backup"', "postgres")
    keeper.output("sed -i /CHECKOUT/d /etc/holdfast/backup.conf")
    expect("does not include the checkout service" in keeper.output("holdfastctl check"), keeper.printed)
    expect("does not include" not in keeper.output("holdfast-checkout-setup; holdfastctl check"), keeper.printed)


def check_large_pictures(keeper):
    """A picture that would leave no room for the keys does not make the export fail."""
    picture = "/etc/holdfast-checkout/pictures/large.jpg"
    keeper.output(f"truncate --size 16M {picture}")
    disaster.export_configuration(keeper)
    keeper.output(f"rm {picture}")


def replace_host(old):
    safe, folder = old.folder / "safe", old.folder / "new"
    disaster.export_configuration(old)
    disaster.keep_copies(old, BACKUP, safe)
    old.outside.communicate()
    old.host.destroy()
    folder.mkdir()
    for tarball in old.folder.glob("*.tgz"):
        shutil.copy(tarball, folder)
    new = Shopkeeper(folder, old.package)
    disaster.bring_copies(new, BACKUP, safe)
    new.output(blocks(disaster.PAGE.read_text(encoding="utf-8"))[0][3])
    return new


def recover(keeper, data):
    expect("service's database was restored from its dump of" in keeper.output(f"holdfastctl recover {BACKUP} --yes"),
           keeper.printed)
    check_data(keeper, data)


def check_early_start(keeper, data):
    """The service has started on an empty database before the recovery."""
    keeper.output(f"{DROP_DATABASE}; holdfast-checkout-setup; systemctl restart holdfast-checkout")
    keeper.wait_for(HEALTH)
    recover(keeper, data)
    keeper.do([keeper.host], "systemctl is-active holdfast-checkout", status=3)
    keeper.output("systemctl start holdfast-checkout")


def test(folder, package):
    old = Shopkeeper(folder, package)
    old.carry_out("2. Install")
    old.connect_stripe("live")
    old.carry_out("4. Set up mail and delivery")
    old.output(f"""holdfastctl sku put {SKU}; holdfastctl sku adjust {SKU} +2
        for sale in before after; do
            holdfastctl sale put $sale --currency EUR --opens now --closes +24h --offer {SKU}={PRICE} --payment-timeout 2h
        done""")
    old.wait_for(HEALTH)
    take_dump(old)
    orders = [old.ask("buy before ada@buyer.example")]
    old.wait_until_idle()
    check_upgrade(old)
    check_permissions(old)
    check_large_pictures(old)
    old.output("cp runner.jpg /etc/holdfast-checkout/pictures")
    data, files = read_data(old), read_files(old)
    expect("Amsterdam" in data[-1], data)

    new = replace_host(old)
    recover(new, data)
    check_permissions(new)
    new.output(INSTALL)
    new.wait_for(HEALTH)
    expect(read_files(new) == files, f"{files}\n{new.printed}")
    check_early_start(new, data)
    new.output("holdfastctl cluster resume --yes; holdfastctl setup --yes")
    new.wait_for("holdfastctl webhook test checkout")
    orders.append(new.ask("buy after ada@buyer.example"))
    expect(len({ctl(new, f"order get {order}")["user_id"] for order in orders}) == 1, "the buyer has a new user ID")

    take_dump(new)
    data = read_data(new)
    new.output(DROP_DATABASE)
    new.output(RESTORE_DATABASE)
    new.wait_for(HEALTH)
    check_data(new, data)
    take_dump(new)
    new.wait_for("holdfastctl status | grep -E '^BACKUP +ok'")


if __name__ == "__main__":
    sys.exit(run_with_package(test, pack))
