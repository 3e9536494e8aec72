"""What an installation that `holdfastctl setup` made must withstand, on the hosts of a Reader (page_reader.py)."""
import re
import shutil

from built_package import ROOT, later_package
from installation.shop import expect
from skips import skip_part

UNITS = ("holdfastd", "holdfast-gateway", "holdfast-admin", "holdfast-relay", "holdfast-backup")
# Who may read each secret, beside root. pgpass and its copies are the password of the database.
READERS = {"root.key": "holdfast", "pgpass": "holdfast", "relay.pgpass": "holdfast-relay", "backup.pgpass": "holdfast-backup",
           "backup.credential": "holdfast-backup", "gateway.credential": "holdfast-gateway",
           "admin-gateway.credential": "holdfast-admin", "admin.credential": "", "admin.key": "", "shop.key": "",
           "shop-system.key": "", "local-postgres.pem": "",
           **dict.fromkeys(("user.secret", "payment.secret", "api-keys", "tls.pem"), "holdfast-admin holdfast-gateway")}
USERS = ("holdfast", "holdfast-admin", "holdfast-backup", "holdfast-gateway", "holdfast-relay", "nobody")
STATE = f"sha256sum /etc/holdfast/* | grep -v setup.json; systemctl show -p MainPID -p UnitFileState {' '.join(UNITS)}"


def units_of(reader, host):
    return UNITS if host is reader.nodes[0] else UNITS[:-1]


def quote(page, pattern):
    return re.search(pattern, (ROOT / "docs/operations" / page).read_text(encoding="utf-8"))[0]


def check_secrets(reader):
    """Above all, the public gateway's user can read neither the root key nor an admin credential."""
    for host in reader.nodes:
        readable = {user: host.run("find /etc/holdfast -type f -readable -printf '%f '", user=user).stdout.split()
                    for user in USERS}
        files = {path.name for path in (host.root / "etc/holdfast").iterdir()}
        expect(host is not reader.nodes[0] or files | {"shop-system.key", "local-postgres.pem"} >= set(READERS),
               f"host 1 lacks {set(READERS) - files}")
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
    """Nothing needs repair, so setup restarts nothing. It may only record that the cluster has begun since its last run."""
    reader.do(reader.nodes, f"""
        {{ holdfastctl check || true; }} | grep 'everything that setup has made is in place'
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
            apt install /var/tmp/later.deb | tee /var/tmp/printed
            grep 'still the previous version' /var/tmp/printed
            dpkg-query -W holdfast | grep +later
            test "$before" = "$({STATE})"
            systemctl restart holdfastd""")
        reader.wait_for("holdfastctl endpoint health", [host])
    for host in reader.nodes:
        reader.do([host], quote("upgrade.md", r"systemctl try-restart .*"))
    reader.output("holdfastctl migrate up")


def check_new(reader, shop):
    check_running(reader, shop, "first")
    check_secrets(reader)
    check_dashboard(reader)


def withstand(reader, shop):
    check_new(reader, shop)
    for orderly in (True, False):
        reboot(reader, orderly=orderly)
        check_running(reader, shop, "rebooted" if orderly else "power-cut")
    upgrade(reader)
    check_running(reader, shop, "upgraded")
    check_repeated(reader)


# ---- the package's own files, on a single host ----

def check_reload(reader):
    """A reload fails while the file has a mistake. The service keeps running, and the journal gets no list of settings."""
    for unit, file in zip(UNITS, ("node.ini", "gateway.ini", "admin.ini", "relay.ini")):
        reader.output(f"""
            before=$({STATE})
            echo 'log-levle = info' >> /etc/holdfast/{file}
            if systemctl reload {unit}; then exit 1; fi
            sed -i '$d' /etc/holdfast/{file}
            systemctl reload {unit}
            test "$before" = "$({STATE})" """)
        reader.wait_for(f"journalctl -u {unit} | grep log-levle")
        expect("log-level = " not in reader.output(f"journalctl -u {unit}"), f"{unit} logs its settings")


def check_collector(reader, access_log):
    """With the lines of monitoring.md, a collector reads the old and the new files of the gateway, and no secret."""
    if not shutil.which("setfacl"):
        skip_part("the permissions of a trace collector", "acl is not installed")
        return
    line = quote("monitoring.md", r"trace-file = \S+")
    grant = quote("monitoring.md", r"setfacl -R .*").replace("otelcol-contrib", "nobody")
    reader.output(f"{grant}; echo '{line}' >> /etc/holdfast/gateway.ini; systemctl restart holdfast-gateway")
    reader.wait_for(f"runuser -u nobody -- cat {access_log} {line.split()[-1]}")
    reader.output("""
        sed -i '$d' /etc/holdfast/gateway.ini
        for file in user.secret api-keys gateway.credential; do
            test -s /etc/holdfast/$file
            runuser -u nobody -- test ! -r /etc/holdfast/$file
        done""")


def check_access_logs(reader):
    """With the lines of monitoring.md. The rotation works even while the configuration has a mistake."""
    for unit, file, folder, port in (("holdfast-gateway", "gateway.ini", "holdfast", 8082),
                                     ("holdfast-admin", "admin.ini", "holdfast-admin", 8081)):
        line = quote("monitoring.md", rf"access-log = /var/log/{folder}/[\w.]+")
        is_logged = f"curl -s http://127.0.0.1:{port}/v1/sales/logged && grep /v1/sales/logged {line.split()[-1]}"
        reader.output(f"echo '{line}' >> /etc/holdfast/{file}; systemctl restart {unit}")
        reader.wait_for(is_logged)
        if unit == "holdfast-gateway":
            check_collector(reader, line.split()[-1])
        if not shutil.which("logrotate"):
            skip_part(f"the rotation of {unit}'s access log", "logrotate is not installed")
            continue
        reader.output(f"""
            echo 'log-levle = info' >> /etc/holdfast/{file}
            logrotate --force --state /root/rotated /etc/logrotate.d/holdfast
            grep /v1/sales/logged {line.split()[-1]}.1""")
        reader.wait_for(is_logged)
        reader.output(f"sed -i '$d' /etc/holdfast/{file}")


def check_metrics(reader):
    """The example for Prometheus names each service that has metrics."""
    example = reader.output("cat /usr/share/doc/holdfast/examples/prometheus/prometheus.yml")
    targets = set(re.findall(r'"([\d.]+:\d+)"', example))
    expect(len(targets) == len(UNITS) - 1, f"the example scrapes {targets}")
    for target in targets:
        reader.wait_for(f"curl -sf http://{target}/metrics | grep ^holdfast_build_info")


def check_shared_port(reader):
    """The gateways of gateways.md run beside holdfast-admin."""
    commands = quote("gateways.md", r"systemctl disable .*\n.*")
    reader.output(commands)
    for port in re.findall(r"@(\d+)", commands):
        reader.wait_for(f"ss -Hltnp sport = {port} | grep pid=$(systemctl show --value -p MainPID holdfast-gateway@{port}),")
        reader.wait_for(f"curl -sf http://127.0.0.1:{port}/readyz")
    reader.output("""
        systemctl reload 'holdfast-gateway@*'
        echo 'log-levle = info' >> /etc/holdfast/gateway.ini
        if systemctl reload 'holdfast-gateway@*'; then exit 1; fi
        sed -i '$d' /etc/holdfast/gateway.ini""")


def purge(reader, kept):
    """The package names exactly these directories as kept, and they are there."""
    printed = reader.output("apt-get purge -y holdfast")
    expect(re.findall(r"holdfast: kept (.*?),", printed) == kept and "PostgreSQL was not changed" in printed, printed)
    expect(all(any((reader.nodes[0].root / path[1:]).iterdir()) for path in kept), f"one of {kept} is empty")
    reader.output("test ! -e /var/log/holdfast; test ! -e /var/log/holdfast-admin")
    return printed


def check_removal(reader, shop):
    """As upgrade.md says. The keys stay for as long as there is data or a backup, wherever that is."""
    install = "apt install ./holdfast_*.deb"
    printed = reader.output(f"apt-get remove -y holdfast; {install}")
    expect("previous version" not in printed, f"nothing runs, but:\n{printed}")
    purge(reader, ["/var/lib/holdfast", "/var/lib/holdfast-backup", "/etc/holdfast"])
    reader.output(f"{install}; holdfastctl setup --yes")
    check_running(reader, shop, "reinstalled")
    reader.output("""
        apt-get remove -y holdfast
        mv /var/lib/holdfast '/srv/the data'
        mv /var/lib/holdfast-backup /srv/backup
        sed -i 's|^data-dir.*|data_dir = "/srv/the data" ; moved|' /etc/holdfast/node.ini
        sed -i 's|^DIRECTORY=.*|DIRECTORY=/srv/backup|' /etc/holdfast/backup.conf""")
    purge(reader, ["/srv/the data", "/srv/backup", "/etc/holdfast"])
    reader.output(f"{install}; rm -r '/srv/the data' /srv/backup")
    expect("deleted /etc/holdfast" in purge(reader, []), "the keys were deleted silently")
    reader.output("test ! -e /etc/holdfast\n" + quote("upgrade.md", r"rm -rf .*\n.*DROP ROLE.*"))


def check_package(reader, shop):
    """Ends with a host without holdfast."""
    check_metrics(reader)
    check_reload(reader)
    check_access_logs(reader)
    check_shared_port(reader)
    check_removal(reader, shop)
