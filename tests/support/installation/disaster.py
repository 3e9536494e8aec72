"""Destroys an installation with its database in a rush, and carries out docs/operations/backup-and-restore.md on new hosts.

The new hosts have other addresses, and get only what the page lists under "What you need".
"""
import re
import shutil

from built_package import ROOT
from clients.times import unix_time
from installation import crowd
from installation.shop import SALE, SKU, ctl, expect, query
from page_reader import Reader

PAGE = ROOT / "docs/operations/backup-and-restore.md"
NEW_NODES, NEW_DATABASE = ("10.0.0.11", "10.0.0.12", "10.0.0.13"), "10.0.0.19"
BACKUP = "/var/lib/holdfast-backup"
UNITS = 60  # for the rush
LAST_MOVE = ("stock_version", "moved_at")
# The conditions of the page's steps.
HAS_ADDRESSES, HAS_GROWN = "If the configuration has IP addresses", "If you had [grown"
HAS_DATABASE_HOST, HAS_SEVERAL_HOSTS = "If PostgreSQL had a host of its own", "**3.** If there are several hosts"


def take_next_dump(reader, backup):
    """Makes the backup's files two hours old, so that the hourly snapshot and dump are due."""
    reader.output(f"""
        systemctl stop holdfast-backup
        find {backup} -type f -exec touch -d '2 hours ago' {{}} +
        systemctl start holdfast-backup""")
    reader.wait_for(f"find {backup} -name '*.dump' -mmin -60 | grep .")


def read_state(reader):
    """The shop's orders and stock in the cluster, and its orders in PostgreSQL, which the audit waits for.

    It leaves out the last move, because every SKU counts as moved when a hold ends."""
    orders = reader.output(f"""
        holdfastctl audit > /dev/null
        holdfastctl order list --sale {SALE} --all -o json""")
    stock = {field: value for field, value in ctl(reader, f"sku get {SKU}").items() if field not in LAST_MOVE}
    rows = query(reader, f"SELECT id, status FROM holdfast.orders WHERE sale_id = '{SALE}' ORDER BY id")
    return f"{orders}\n{stock}\n{rows}"


def read_last_move(reader):
    sku = ctl(reader, f"sku get {SKU}")
    return {field: sku[field] for field in LAST_MOVE}


def wait_for_backup(reader, backup):
    """Until it has everything that the cluster has acknowledged."""
    committed = max(node["commit_index"] for node in ctl(reader, "endpoint status"))
    reader.wait_for(f"holdfastctl backup restore {backup} /tmp/probe --no-postgres --index {committed}")


def keep_copies(reader, backup, safe):
    """Copies the backup while its service runs."""
    wait_for_backup(reader, backup)
    shutil.copytree(reader.nodes[0].root / backup.lstrip("/"), safe / "backup", ignore=shutil.ignore_patterns("*.part"))
    shutil.copy(reader.nodes[0].root / "root/passphrase", safe)
    for n, host in enumerate(reader.nodes, 1):
        shutil.copy(host.root / f"root/host-{n}.config", safe)


def bring_copies(reader, backup, safe):
    shutil.copytree(safe / "backup", reader.nodes[0].root / backup.lstrip("/"))
    for n, host in enumerate(reader.nodes, 1):
        shutil.copy(safe / "passphrase", host.root / "root")
        shutil.copy(safe / f"host-{n}.config", host.root / "root")


def export_configuration(reader):
    for n, host in enumerate(reader.nodes, 1):
        host.write("/root/passphrase", "a passphrase of the test\n", 0o600)
        reader.do([host], f"holdfastctl config export host-{n}.config --passphrase-file passphrase")


def check_new_backup(reader, backup):
    """The directory holds both clusters, and a second restore would choose the new one."""
    cluster = reader.output("sed -n 's/^cluster-id = //p' /etc/holdfast/node.ini").strip()
    reader.wait_for(f"ls {backup}/{cluster}/*.dump")
    reader.wait_for("holdfastctl status | grep -E '^BACKUP +ok'")
    restored = ctl(reader, f"backup restore {backup} /tmp/probe --no-postgres")
    expect(restored["cluster_id"] == cluster, f"the newest backup is not that of {cluster}: {restored}")
    reader.output(f"systemctl stop holdfast-backup; holdfastctl backup verify {backup}; systemctl start holdfast-backup")


def steps_in_order(backup):
    """The page's steps with what new hosts need before them, for a reader without a terminal."""
    page = PAGE.read_text(encoding="utf-8").replace(BACKUP, backup)
    steps = page[:page.index("\n## Check the last payments")]
    for number in 2, 3:
        before = re.search(rf"^### Before step {number}\n(.*?)^### ", page, re.MULTILINE | re.DOTALL)[1]
        steps = steps.replace(f"**{number}.**", f"{before}**{number}.**")
    return re.sub(r"^holdfastctl (recover .*|cluster resume)$", r"\g<0> --yes", steps, flags=re.MULTILINE)


def lose_in_a_rush(old, buyers, backup):
    """The last copy of the backup has unpaid orders and lacks later ones. Buyers keep coming while the hosts fail."""
    buyers.wave()
    keep_copies(old, backup, old.folder / "safe")
    buyers.wave()
    for host in filter(None, (*old.nodes, old.database)):
        buyers.tickets.release(crowd.WAVE // 2)
        host.destroy()
    buyers.tickets.release(2 * UNITS)


def restore(old, buyers, skipped, backup):
    """Follows the page, whose steps 4 to 6 have no block of commands. Returns the reader of the new hosts."""
    new = buyers.reader = Reader(old.folder, old.package, NEW_NODES[:len(old.nodes)], NEW_DATABASE if old.database else "")
    bring_copies(new, backup, old.folder / "safe")
    page = old.folder / PAGE.name
    page.write_text(steps_in_order(backup), encoding="utf-8")
    has_old_addresses = HAS_ADDRESSES not in skipped

    def after_each():
        nonlocal has_old_addresses
        if summary := re.search(r"holdfast cannot know of orders after (\S+)\.", new.printed):
            met = buyers.settle(unix_time(summary[1]))
            print(f"step 6 met {dict(met)}", flush=True)
            expect(met["unknown"], "no order was lost")
        elif has_old_addresses:
            has_old_addresses = False
            new.do(new.nodes[:1], f"holdfastctl recover {backup} --yes", status=1)
            expect("which is not this host" in new.printed, new.printed)

    new.follow_page(page, skipped, after_each)
    expect("accepts orders again" in new.audit, f"the hold ended before the page's last step:\n{new.audit}")
    return new


def lose_all_hosts(old, shop, skipped, backup=BACKUP):
    """skipped: the conditions that do not hold for this installation. Returns the reader of the new hosts."""
    export_configuration(old)
    in_dump = shop.sell(old, "early")
    take_next_dump(old, backup)
    in_log = shop.sell(old, "late")
    before, last_move = read_state(old), read_last_move(old)
    expect(all(order in before for order in shop.orders.values()), f"orders are missing:\n{before}")
    old.output(f"""holdfastctl sku put {crowd.SKU}
        holdfastctl sale put {crowd.SALE} --currency EUR --opens now --closes +24h --offer {crowd.SKU}={crowd.PRICE} \\
            --payment-timeout 2h""")
    buyers = crowd.Crowd(shop, old)
    buyers.receive(UNITS)
    with buyers.rush():
        lose_in_a_rush(old, buyers, backup)
        new = restore(old, buyers, skipped, backup)
    buyers.check()
    after = read_state(new)
    expect(after == before, f"before the loss:\n{before}\nafter the restore:\n{after}")
    expect(read_last_move(new)["stock_version"] > last_move["stock_version"],
           "a count from before the loss would still be accepted")
    shop.wait_until_ready(new.nodes)
    for user, order in (in_dump | in_log).items():
        expect(shop.order(new.nodes[-1], user) == order, f"a retry by {user} placed a second order")
    expect(not buyers.excused & set(shop.sell(new, "new").values()), "the id of a lost order was used again")
    new.output(f"holdfastctl order pay {in_log['late-0']}")
    shop.wait_for_event("order.paid", in_log["late-0"])
    shop.wait_for_event("order.paid", in_log["late-1"], times=2)
    events = {event: ids for event, ids in shop.events.items() if event[1] in shop.orders.values()}
    expect(all(len(set(ids)) == 1 for ids in events.values()), f"an event came with two IDs: {events}")
    check_new_backup(new, backup)
    new.wait_for("holdfastctl status")
    shop.check_orders(new)
    return new


def lose_local_postgres(reader, shop):
    """Follows "Restore only PostgreSQL" after the loss of the server that setup had installed."""
    before = read_state(reader), read_last_move(reader)
    reader.output(r"""
        version=$(pg_lsclusters --no-header | cut -d ' ' -f 1)
        pg_dropcluster --stop $version main
        systemctl stop holdfast-backup
        systemctl stop holdfast-relay holdfastd
        pg_createcluster --start $version main
        password=$(sed 's/.*://' /etc/holdfast/pgpass)
        runuser -u postgres -- psql -X -v ON_ERROR_STOP=1 -c "CREATE ROLE holdfast LOGIN PASSWORD '$password'" \
            -c "CREATE DATABASE holdfast OWNER holdfast ENCODING 'UTF8' TEMPLATE template0" """)
    reader.output(re.search(r"`(holdfastctl backup restore \S+ unused.snapshot)`", PAGE.read_text(encoding="utf-8"))[1])
    reader.output("rm unused.snapshot; systemctl start holdfastd holdfast-relay holdfast-backup")
    shop.wait_until_ready(reader.nodes)
    after = read_state(reader), read_last_move(reader)
    expect(after == before, f"before the loss:\n{before}\nafter the restore:\n{after}")
