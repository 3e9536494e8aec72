"""What an installation that `holdfastctl setup` made must withstand, on the hosts of a Reader (page_reader.py)."""
import shutil

from built_package import later_package
from installation.shop import expect

UNITS = ("holdfastd", "holdfast-gateway", "holdfast-admin", "holdfast-relay", "holdfast-backup")
# Who may read each secret, beside root. pgpass and its copies are the password of the database.
READERS = {"root.key": "holdfast", "pgpass": "holdfast", "relay.pgpass": "holdfast-relay", "backup.pgpass": "holdfast-backup",
           "backup.credential": "holdfast-backup", "gateway.credential": "holdfast-gateway",
           "admin-gateway.credential": "holdfast-admin", "admin.credential": "", "admin.key": "", "shop.key": "",
           **dict.fromkeys(("user.secret", "payment.secret", "api-keys", "tls.pem"), "holdfast-admin holdfast-gateway")}
USERS = ("holdfast", "holdfast-admin", "holdfast-backup", "holdfast-gateway", "holdfast-relay", "nobody")
STATE = f"sha256sum /etc/holdfast/* | grep -v setup.json; systemctl show -p MainPID -p UnitFileState {' '.join(UNITS)}"


def units_of(reader, host):
    return UNITS if host is reader.nodes[0] else UNITS[:-1]


def check_secrets(reader):
    """Above all, the public gateway's user can read neither the root key nor an admin credential."""
    for host in reader.nodes:
        readable = {user: host.run("find /etc/holdfast -type f -readable -printf '%f '", user=user).stdout.split()
                    for user in USERS}
        files = {path.name for path in (host.root / "etc/holdfast").iterdir()}
        expect(host is not reader.nodes[0] or files >= set(READERS), f"host 1 lacks {set(READERS) - files}")
        for file in files:
            is_public = file.endswith((".ini", ".conf", ".json", ".crt"))
            found = " ".join(user for user in USERS if file in readable[user])
            expect(is_public or found == READERS.get(file), f"{file} on {host.name} can be read by: {found}")
        reader.do([host], "ps -o user:32= -p $(systemctl show --value -p MainPID holdfast-gateway)")
        expect(reader.printed.strip() == "holdfast-gateway", f"the public gateway runs as {reader.printed}")


def check_running(reader, shop, name):
    """Every service runs and has never been restarted by systemd, and the shop sells."""
    shop.wait_until_ready(reader.nodes)
    reader.wait_for("curl -sf http://127.0.0.1:8083/readyz", reader.nodes)
    shop.sell(reader, name)
    reader.wait_for("holdfastctl status && holdfastctl status | grep -E '^BACKUP +ok'")
    shop.check_orders(reader)
    for host in reader.nodes:
        for unit in units_of(reader, host):
            reader.do([host], f"systemctl show -p ActiveState -p NRestarts {unit} | sort | xargs")
            expect(reader.printed.strip() == "ActiveState=active NRestarts=0", f"{unit} on {host.name}: {reader.printed}")


def check_dashboard(reader):
    """The administration gateway takes the key that setup names, and may change stock."""
    reader.output("""
        curl -sSf -o /dev/null http://127.0.0.1:8081/dashboard
        curl -sS --fail-with-body -X PUT http://127.0.0.1:8081/v1/skus/by-staff -H 'If-None-Match: *' -d '{}' \\
            -H "Authorization: Bearer $(cat /etc/holdfast/admin.key)" -H 'Content-Type: application/json'
        holdfastctl sku get by-staff""")


def check_repeated(reader):
    """setup succeeds and restarts nothing. It may only record that the cluster has begun since its last run."""
    reader.do(reader.nodes, f"""
        before=$({STATE})
        holdfastctl setup --yes
        test "$before" = "$({STATE})" """)


def reboot(reader, *, orderly):
    """All hosts are off at the same time."""
    for host in reader.nodes:
        host.power_off(orderly=orderly)
    for host in reader.nodes:
        host.boot()


def upgrade(reader):
    """As upgrade.md says. The package itself restarts nothing and changes no configuration."""
    for host in reader.nodes:
        shutil.copy(later_package(reader.package), host.root / "var/tmp/later.deb")
        reader.do([host], f"""
            before=$({STATE})
            apt install /var/tmp/later.deb
            dpkg-query -W holdfast | grep +later
            test "$before" = "$({STATE})"
            systemctl restart holdfastd""")
        reader.wait_for("holdfastctl endpoint health", [host])
    for host in reader.nodes:
        reader.do([host], f"systemctl restart {' '.join(units_of(reader, host)[1:])}")
    reader.output("holdfastctl migrate up")


def withstand(reader, shop):
    check_running(reader, shop, "first")
    check_secrets(reader)
    check_dashboard(reader)
    for orderly in (True, False):
        reboot(reader, orderly=orderly)
        check_running(reader, shop, "rebooted" if orderly else "power-cut")
    upgrade(reader)
    check_running(reader, shop, "upgraded")
    check_repeated(reader)
