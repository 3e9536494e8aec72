#!/usr/bin/env python3
"""`holdfastctl setup` with wrong and corrected answers, on a damaged host, and killed in each step: mishaps.py BUILD|PACKAGE.deb

Exit status 77: this machine cannot run the test.
"""
import json
import random
import re
import shutil
import subprocess
import sys
import time

import harness  # noqa: F401
import hosts
from built_package import run_with_package
from processes import wait_until

SEED = 38
SETUP = "holdfastctl setup --yes"
# Everything that setup can change, apart from PostgreSQL and the directories in which services write.
SURVEY = """find /etc/holdfast /etc/systemd/system /var/lib/holdfast* /mnt -xdev -type d -user holdfast -prune -print -o \\
                -type d -user holdfast-backup -prune -print -o -printf '%p %s %u %m\\n' 2>/dev/null || true
            systemctl list-units --no-legend 'holdfast*'"""
SUBJECTS = ("setup", "configuration", "certificate", "key", "cluster", "ports", "postgresql")
PSQL = "runuser -u postgres -- psql -XAt"
# The metapackage alone, from a repository on the host: the server's programs are those of the machine below.
REPOSITORY = """
    mkdir -p /srv/repository package/DEBIAN
    printf 'Package: postgresql\\nVersion: 1\\nArchitecture: all\\nDescription: metapackage\\n' > package/DEBIAN/control
    dpkg-deb --build package /srv/repository
    (cd /srv/repository && dpkg-scanpackages . > Packages)
    echo 'deb [trusted=yes] file:/srv/repository ./' > /etc/apt/sources.list"""


class Administrator:
    def __init__(self, folder, package, number):
        self.host = hosts.Host(folder / f"host{number}", f"10.0.0.{number}")
        shutil.copy(package, self.host.root / "root")
        self.run("apt install ./holdfast_*.deb; rm -rf /etc/apt/sources.list /etc/apt/sources.list.d/*")

    def run(self, script):
        done = self.host.run(f"cd /root\n{script}")
        assert done.returncode == 0, f"{script}\n{done.stdout}"
        return done.stdout

    def is_refused(self, flags, *messages):
        before = self.run(SURVEY)
        done = self.host.run(f"{SETUP} {flags}")
        assert done.returncode in (1, 2) and "\ntry: " in done.stdout, done.stdout
        assert all(re.search(message, done.stdout) for message in messages), done.stdout
        assert self.run(SURVEY) == before, done.stdout
        print(f"refused: {messages[0]}", flush=True)

    def findings(self):
        """What `check` objects to, apart from this machine's disk, memory and clock."""
        rows = json.loads(self.run("holdfastctl check -o json 2>/dev/null || true"))
        return [row for row in rows if row["verdict"] == "wrong" and row["cure"].startswith("chown")
                or row["verdict"] != "ok" and row["subject"] in SUBJECTS]

    def cure(self, *problems):
        """`check` names each problem, and the advice for the first one repairs everything."""
        found = self.findings()
        rows = [next((row for row in found if problem in row["detail"]), None) for problem in problems]
        assert all(rows), found
        self.run(rows[0]["cure"])
        self.wait_for("curl -sf http://127.0.0.1:8083/readyz")
        assert wait_until(lambda: not self.findings(), every_s=1), self.findings()
        print(f"cured: {problems[0]}", flush=True)

    def wait_for(self, script):
        assert wait_until(lambda: self.host.run(script).returncode == 0, 120, every_s=0.5), self.host.run(script)

    def hold_port(self, port):
        self.run(f"""systemd-run --unit=other-{port} python3 -m http.server --directory /srv {port}
                     curl -sSf --retry 60 --retry-delay 1 --retry-connrefused -o /dev/null http://127.0.0.1:{port}/""")

    def check_selling(self, port):
        self.run(f"""
            holdfastctl sku put a; holdfastctl sku adjust a +1
            holdfastctl sale put s --currency EUR --offer a=100 --opens now --closes +1h
            curl -sS --fail-with-body --cacert /etc/holdfast/self-signed.crt https://{self.host.name}:{port}/v1/orders \\
                -H "Authorization: Bearer $(cat /etc/holdfast/shop.key)" -H 'Idempotency-Key: k' \\
                -H 'Content-Type: application/json' -d '{{"sale_id":"s","user_id":"u","lines":[{{"sku":"a","quantity":1}}]}}'
            holdfastctl audit --wait 120s""")
        assert json.loads(self.run("holdfastctl cluster format -o json 2>/dev/null"))["format"] >= 9


def give_wrong_answers(admin):
    admin.is_refused("--postgres postgresql://shop@localhost:1/shop", "cannot connect to PostgreSQL", "pg_hba.conf")
    admin.is_refused("--hosts nowhere", "does not resolve", "/etc/hosts")
    admin.is_refused("--hosts 10.0.0.77", "is not this host")
    admin.run("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=other.example -keyout other.key -out other.crt")
    admin.is_refused("--certificate other.crt", "no complete private key", "--certificate with one of: CHAIN,KEY")
    admin.is_refused("--certificate other.crt,other.key", "is for other.example", "--domain")
    admin.is_refused("--backup-dir /root/backup", "cannot access /root/backup")
    admin.is_refused("--backup-dir /var/log", "holds other files", "--backup-dir /var/log/holdfast")

    for path, message in (("/var/lib/holdfast", "too small"), ("/mnt/backup", "too full"), ("/etc/holdfast", "too full")):
        admin.run(f"mkdir -p {path}; mount -t tmpfs -o size=512k tmpfs {path}")
        admin.is_refused("--backup-dir /mnt/backup", message)
        admin.run(f"umount {path}")

    # Another web server and another application. All three problems are named at once.
    for port in 80, 443, 8081:
        admin.hold_port(port)
    admin.is_refused("", r"port 443, for HTTPS, is in use by python3 \(process", "port 80, ", "--domain NAME:8443",
                     "--listen-admin")
    return f"--domain {admin.host.name}:8443 --listen-admin 127.0.0.1:8181 --backup-dir /mnt/backup/holdfast"


def share_postgres(admin, flags):
    """PostgreSQL cannot be installed at first. Then it has other people's databases, which stay as they are."""
    admin.run("dpkg --remove --force-depends postgresql")
    admin.is_refused(flags, "the package postgresql could not be installed")
    admin.run(f"""
        pg_createcluster --start "$(ls /usr/lib/postgresql | tail -1)" main
        cd /; {PSQL} -c 'CREATE DATABASE holdfast' -c 'CREATE DATABASE blog' -c 'CREATE ROLE root LOGIN' \\
            -c 'CREATE DATABASE mine OWNER root'""")
    admin.is_refused(flags, "which this setup did not create", "DROP DATABASE")
    admin.is_refused(f"{flags} --postgres 'user=root dbname=mine'", "root can connect to PostgreSQL, but the user holdfast")
    admin.run(f"cd /; {PSQL} -c 'ALTER DATABASE holdfast RENAME TO earlier'; systemctl stop 'postgresql@*'")

    settings = "sha256sum /etc/postgresql/*/main/*.conf"
    before = admin.run(settings)
    printed = admin.run(f"{SETUP} {flags}")
    assert "start this host's PostgreSQL" in printed, printed  # the package could bring a second, newer server
    assert admin.run(settings) == before
    assert admin.run(f"cd /; {PSQL} -c 'SELECT datname FROM pg_database WHERE NOT datistemplate ORDER BY 1'").split() == [
        "blog", "earlier", "holdfast", "mine", "postgres"]
    admin.check_selling(8443)
    admin.run("holdfastctl backup verify /mnt/backup/holdfast; curl -sSf -o /dev/null http://127.0.0.1:8181/dashboard")


def correct_answers(admin):
    admin.is_refused(f"--domain {admin.host.name}", "port 443, for HTTPS, is in use", "port 80, ")
    admin.is_refused("--listen-admin 127.0.0.1:8081", "port 8081, for administration, is in use")
    admin.is_refused("--backup-dir /root/backup", "cannot access /root/backup")
    admin.is_refused("--hosts nowhere", "does not resolve")
    assert "postgres-url" not in admin.run("holdfastctl setup --backup-dir /mnt/other --dry-run")
    admin.run(f"""
        systemctl stop other-80 other-443 other-8081
        node=$(systemctl show -p MainPID holdfastd)
        {SETUP} --domain {admin.host.name} --listen-admin 127.0.0.1:8081 --backup-dir /mnt/other
        test "$node" = "$(systemctl show -p MainPID holdfastd)"
        curl -sSfL --cacert /etc/holdfast/self-signed.crt http://{admin.host.name}/livez
        curl -sSf -o /dev/null http://127.0.0.1:8081/dashboard
        holdfastctl backup verify /mnt/backup/holdfast""")
    admin.wait_for("holdfastctl backup verify /mnt/other")
    admin.run(f"""{SETUP} --backup-dir /var/lib/holdfast-backup
                  test ! -e /etc/systemd/system/holdfast-backup.service.d/setup.conf""")
    admin.wait_for("holdfastctl backup verify /var/lib/holdfast-backup")


def keep_selling(admin):
    """An edit that the gateway has not read yet has a typo. Then the administrator moves the port before setup does."""
    is_up = f"curl -sSf --cacert /etc/holdfast/self-signed.crt https://{admin.host.name}:{{}}/readyz"
    admin.run("echo 'log-levle = info' >> /etc/holdfast/gateway.ini")
    done = admin.host.run(f"{SETUP} --domain {admin.host.name}:8443")
    assert done.returncode == 1 and "log-levle" in done.stdout and "no service was restarted" in done.stdout, done.stdout
    admin.run(f"{is_up.format(443)}; sed -i '$d' /etc/holdfast/gateway.ini")
    admin.cure("restart holdfast-gateway")
    admin.run("sed -i 's/^listen = :8443/listen = :443/' /etc/holdfast/gateway.ini; systemctl restart holdfast-gateway")
    admin.wait_for(is_up.format(443))
    admin.run(f"{SETUP} --domain {admin.host.name}")


def share_the_port(admin):
    """setup reloads and restarts the instances of gateways.md, and never starts the unit that conflicts with them."""
    pids = "systemctl show -p MainPID -p ActiveState holdfast-gateway holdfast-gateway@8085 holdfast-gateway@8086"
    admin.run("systemctl disable --now holdfast-gateway; systemctl enable --now holdfast-gateway@8085 holdfast-gateway@8086")
    admin.wait_for("curl -sf http://127.0.0.1:8085/readyz && curl -sf http://127.0.0.1:8086/readyz")
    before = admin.run(pids)
    admin.run(f"{SETUP} --shop-system yes")
    assert admin.run(pids) == before
    for port in 8085, 8086:
        admin.wait_for(f"journalctl -u holdfast-gateway@{port} | grep shop/host-1")
    admin.run(f"""{SETUP} --domain {admin.host.name}:8443
                  curl -sSf --cacert /etc/holdfast/self-signed.crt https://{admin.host.name}:8443/livez""")
    assert admin.run(pids).count("=active") == 2 and "already set up" in admin.run(SETUP)


def repair_damage(admin):
    admin.run("""
        systemctl stop 'postgresql@*' holdfast-gateway@8086; systemctl disable --now holdfast-relay
        cd /etc/holdfast; chown root pgpass; chmod 600 api-keys; chmod 644 backup.pgpass; rm admin-gateway.credential
        chmod 640 root.key; chown holdfast-gateway:root user.secret; chmod 600 user.secret
        rm /etc/systemd/system/postgresql@*/holdfast.conf""")
    assert "create the role" not in admin.run("holdfastctl setup --dry-run")
    admin.cure("start this host's PostgreSQL", "restart PostgreSQL after a failure", "holdfast-gateway@8086", "holdfast-relay",
               "mode of pgpass", "mode of api-keys", "mode of backup.pgpass", "restore admin-gateway.credential",
               "mode of root.key", "mode of user.secret")
    admin.run("""chmod 700 /etc/holdfast; systemctl mask --now holdfast-relay
                 echo manual | tee /etc/postgresql/*/main/start.conf; systemctl daemon-reload""")
    admin.cure("prepare /etc/holdfast", "PostgreSQL start at boot")
    admin.run("systemctl unmask holdfast-relay; chown root /var/lib/holdfast/identity; systemctl start holdfast-relay")
    admin.cure("holdfast cannot read and write /var/lib/holdfast/identity")
    admin.run("chown root /var/lib/holdfast-backup/*/snapshot-*")
    admin.cure("holdfast-backup cannot read and write")
    admin.run("""echo a-long-passphrase > p; holdfastctl config export host-1.config --passphrase-file p
                 rm /etc/holdfast/relay.ini""")
    admin.run(admin.findings()[0]["cure"].replace("--root", "--passphrase-file p --root"))
    assert not admin.findings()


def rename_host(admin):
    admin.run(f"sed -i 's/{admin.host.name}/renamed/' /etc/hostname /etc/hosts")
    admin.host.reboot()
    assert admin.host.run(SETUP).returncode == 1
    admin.cure("because that name does not resolve")
    assert "renamed:7001" in admin.run("holdfastctl member list")
    admin.wait_for("curl -sf http://127.0.0.1:8085/readyz")
    admin.run("holdfastctl sku adjust a +1; holdfastctl audit --wait 120s")


def fill_disk_of_postgres(admin):
    """The server ends when its recovery finds no space for the log, and comes back when there is space. A stop by hand lasts."""
    unit = "postgresql@$(ls /etc/postgresql)-main"
    folder = admin.run("echo /var/lib/postgresql/*/main/pg_wal").strip()
    admin.run(f"""
        systemctl stop {unit}
        cp -a {folder} /root; mount -t tmpfs -o size=128m tmpfs {folder}; cp -aT pg_wal {folder}
        systemctl start {unit}
        cat /dev/zero > {folder}/filler || true
        cd /; {PSQL} -c "SELECT pg_logical_emit_message(true, 'large', repeat('x', 130000000))" || true""")
    admin.wait_for(f"test $(systemctl show --value -p NRestarts {unit}) -ge 2")
    admin.run(f"rm {folder}/filler")
    admin.wait_for("holdfastctl migrate status")
    admin.run("holdfastctl sku adjust a +1; holdfastctl audit --wait 120s")
    admin.wait_for(f"systemctl is-active {unit}")  # a stop before that counts as a failed start
    admin.run("cd /; runuser -u postgres -- pg_ctlcluster $(ls /etc/postgresql) main stop")
    admin.wait_for(f"test $(systemctl show --value -p ActiveState {unit}) = inactive")


def serve_as_root(admin):
    """`serve` runs each service as its user then, so the files must belong to those."""
    admin.run("""
        holdfastctl setup --dir /etc/holdfast --postgres none --yes
        systemd-run --unit=serve holdfastctl serve
        curl -sSf --retry 120 --retry-delay 1 --retry-all-errors http://127.0.0.1:8082/readyz
        holdfastctl cluster database none --yes""")
    admin.check_selling(8443)
    assert admin.run("ps -o user:20= -C holdfastd").split() == ["holdfast"]


def read_files(admin):
    paths = (admin.host.root / "etc/holdfast").glob("[!.]*")
    return {path.name: path.read_bytes() for path in paths if path.name != "setup.json"}


def kill_in_step(admin, action, delay_s):
    """Returns False if an earlier run had already got past that step."""
    with subprocess.Popen(admin.host.command(f"echo $$; exec {SETUP}"), env=hosts.ENVIRONMENT, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as setup:
        # The killer waits on the host, because it takes longer to start than some steps take.
        with subprocess.Popen(admin.host.command("echo ready; read -r pid; kill -KILL $pid"), env=hosts.ENVIRONMENT,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as killer:
            printed = pid = setup.stdout.readline()
            for line in setup.stdout:
                printed += line
                if re.match(r"\[\d+/\d+\] ", line) and action in line:
                    time.sleep(delay_s)
                    killer.communicate(pid)
                    return True
    assert setup.returncode == 0, printed
    return False


def kill_in_every_step(admin):
    admin.run(f"dpkg --remove --force-depends postgresql; {REPOSITORY}")
    actions = [step["action"] for step in json.loads(admin.run("holdfastctl setup --dry-run -o json 2>/dev/null"))]
    assert len(actions) == 8 and "install Debian's package postgresql" in actions[0], actions
    chance, files = random.Random(SEED), {}
    for action in actions:
        killed = kill_in_step(admin, action.split(",")[0], chance.uniform(0, 0.005))
        print(f"{'killed in' if killed else 'already done'}: {action}", flush=True)
        if action.startswith("create node"):
            admin.host.reboot(orderly=False)
        now = read_files(admin)
        assert files.items() <= now.items(), f"a file changed after: {action}"
        files = now
    admin.run(SETUP)
    assert read_files(admin) == files and not list((admin.host.root / "etc/holdfast").glob(".*"))
    admin.check_selling(443)
    assert admin.host.journal("--unit=holdfastd").count("a new cluster begins with") == 1


def test(folder, package):
    admin = Administrator(folder, package, 1)
    share_postgres(admin, give_wrong_answers(admin))
    for scenario in correct_answers, keep_selling, share_the_port, repair_damage, rename_host, fill_disk_of_postgres:
        scenario(admin)
        print(f"ok: {scenario.__name__}", flush=True)
    for number, scenario in enumerate((kill_in_every_step, serve_as_root), 2):
        admin.host.power_off()
        admin = Administrator(folder, package, number)
        scenario(admin)


if __name__ == "__main__":
    sys.exit(run_with_package(test))
