#!/usr/bin/env python3
"""Carries out docs/operations/manual-setup.md, word by word: deploy_page.py BUILD|PACKAGE.deb

The package, of BUILD or given, is installed on three hosts (hosts.py); a fourth has a PostgreSQL. page_reader.py says how
the page is read. At last a whole sale takes place on one host, with the installed programs alone.
Exit status 77: this machine cannot do it.
"""
import pathlib
import re
import shutil
import sys

import harness  # noqa: F401
import hosts
from built_package import Failure, run_with_package
from page_reader import MANUAL_SETUP as PAGE, Reader
from skips import skip_part


class ManualReader(Reader):
    """Checks more than the page's commands."""

    def look_around(self) -> None:
        """What the page promises beside its commands, and what the package does for who has only one machine."""
        one = self.nodes[:1]
        self.do(one, "holdfastctl cluster format | grep -E '^CAN BE RAISED TO +-$'")  # it began with the newest one
        self.do(one, "systemd-analyze verify --man=no /usr/lib/systemd/system/holdfast*.service")
        self.do(one, "systemd-analyze security --offline=true --threshold=19 /usr/lib/systemd/system/holdfast*.service")
        self.do(one, "systemctl reload holdfastd holdfast-gateway; sleep 1; holdfastctl endpoint health; "
                     "curl -sSf http://10.0.0.1:8080/readyz")
        self.do(one, """
            timeout 60 sh -c 'until journalctl -u holdfast-admin | grep reloaded; do sleep 0.1; done'
            curl -sSf http://127.0.0.1:8084/dashboard""")
        self.check_backup(one)
        self.share_port(self.nodes[1:2])
        self.revoke_third_host()
        self.write_access_log(one)
        self.do(one, "apt-get purge -y holdfast; ls /var/lib/holdfast/log; ls /var/lib/holdfast-backup/*/log-*; "
                     "test -z \"$(pgrep holdfast)$(find /etc/systemd -name 'holdfast*')\"; "
                     "test -s /etc/holdfast/root.key; test ! -e /var/log/holdfast")
        self.do(self.nodes[1:2], """
            systemctl stop holdfast-gateway holdfastd
            holdfastctl demo up
            . .demo/env
            holdfast-bench sale --state .demo/demo.json --kill-leader --events
            holdfastctl audit""")

    def check_backup(self, where: "list[hosts.Host]") -> None:
        """The page leaves a backup running that has a snapshot, the log and the database."""
        self.do(where, """
            timeout 120 sh -c 'until ls /var/lib/holdfast-backup/*/postgres-*-main.dump; do sleep 0.2; done'
            holdfastctl status | grep -E '^BACKUP +ok'
            systemctl stop holdfast-backup
            holdfastctl backup verify /var/lib/holdfast-backup""")

    def share_port(self, where: "list[hosts.Host]") -> None:
        """Two instances of the template of gateways.md take the place of the gateway, and give it back."""
        self.do(where, "systemctl start holdfast-gateway@8081 holdfast-gateway@8082")
        self.wait_for("curl -sf http://127.0.0.1:8081/readyz && curl -sf http://127.0.0.1:8082/readyz", where)
        self.wait_for('test "$(systemctl is-active holdfast-gateway)" = inactive', where)
        self.do(where, "systemctl stop 'holdfast-gateway@*'; systemctl start holdfast-gateway")
        self.wait_for("curl -sf http://127.0.0.1:8080/readyz", where)

    def revoke_third_host(self) -> None:
        """Its gateway and its holdfastctl are refused; those of the other hosts work."""
        self.do(self.nodes[2:], "cut -d ' ' -f 1 /etc/holdfast/gateway.credential /etc/holdfast/admin.credential")
        for name in self.printed.split():
            self.do(self.nodes[:1], f"holdfastctl credential revoke {name} --yes")
        self.do(self.nodes[2:], """
            timeout 60 sh -c 'while curl -sf http://127.0.0.1:8080/readyz; do sleep 0.1; done'
            (holdfastctl sku list 2>&1 || true) | grep 'was revoked'""")
        self.do(self.nodes[:2], """
            holdfastctl sku list
            curl -sSf http://127.0.0.1:8080/readyz
            curl -sSf http://127.0.0.1:8080/v1/sales/launch""")

    def write_access_log(self, where: "list[hosts.Host]") -> None:
        """With the line that monitoring.md shows, and nothing else."""
        line = re.search(r"`(access-log = (/\S+))`", (PAGE.parent / "monitoring.md").read_text(encoding="utf-8"))
        if not line:
            raise Failure("monitoring.md does not show how to have an access log")
        self.do(where, f"""
            echo '{line[1]}' >> /etc/holdfast/gateway.ini
            holdfast-gateway --config /etc/holdfast/gateway.ini --check-config
            systemctl restart holdfast-gateway
            curl -sSf --retry 60 --retry-delay 1 --retry-connrefused http://10.0.0.1:8080/livez
            until grep /livez {line[2]}; do sleep 0.1; done""")
        if shutil.which("logrotate"):
            self.do(where, f"""
                logrotate --force --state /root/rotated /etc/logrotate.d/holdfast
                grep /livez {line[2]}.1
                until test -e {line[2]}; do sleep 0.1; done
                curl -sSf http://10.0.0.1:8080/livez
                until grep /livez {line[2]}; do sleep 0.1; done""")
        else:
            skip_part("the rotation of the access log", "logrotate is not installed")
        self.do(where, "systemctl stop holdfast-gateway")


def deploy(folder: pathlib.Path, package: pathlib.Path) -> None:
    reader = ManualReader(folder, package)
    reader.follow_page(PAGE)
    reader.look_around()


if __name__ == "__main__":
    sys.exit(run_with_package(deploy))
