"""docs/operations/containers.md without the checkout service: from the start to the loss of volumes and their restore."""
import functools
import hashlib
import re
import urllib.request

from container.runtime import wait_for
from container.shop import Shop
from container.story import Story, replace_in


class ShopStory(Story):
    @functools.cached_property
    def shop(self) -> Shop:
        domain = re.findall(r"--domain=([\w.]+)", (self.folder / "compose.yaml").read_text(encoding="utf-8"))[0]
        certificate, key = (self.holdfast().output("cat", f"/etc/holdfast/{name}") for name in ("self-signed.crt", "shop.key"))
        return Shop(self.holdfast, lambda: ("127.0.0.1", 8443), domain, certificate, key, self.reader.home / "paid")

    def configuration(self) -> dict[str, str]:
        return {file.name: hashlib.sha256(file.read_bytes()).hexdigest() for file in self.compose.volume("config").iterdir()
                if file.is_file()}

    def check_start(self) -> None:
        self.follow("Start")
        assert '"alice"' in self.follow("Sell something")
        self.shop.subscribe()

    def check_image(self) -> None:
        container = self.holdfast()
        assert container.output("id", "-un") == "holdfast\n"
        assert "Read-only file system" in container.run("touch", "/var/tmp/file").stderr
        container.output("ls", "/etc/ssl/certs/ca-certificates.crt")
        container.output("holdfast-gateway", "--config", "/etc/holdfast/gateway.ini", "--time-zone", "Europe/Berlin",
                         "--check-config")

    def check_sale(self) -> None:
        self.shop.sell()
        self.shop.check()
        key = self.holdfast().output("cat", "/etc/holdfast/admin.key").strip()
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(urllib.request.Request("http://127.0.0.1:8081/v1/cluster", headers={"Authorization": f"Bearer {key}"})):
            pass
        self.shop.ctl("check")
        # Only the public gateway's workers have a seccomp filter of their own, which keeps them from the databases.
        found = self.holdfast().run("sh", "-c", "grep ^Seccomp_filters: /proc/[0-9]*/status").stdout
        filters = {int(pid): int(count) for pid, count in re.findall(r"/proc/(\d+)/status:\S+\s+(\d+)", found)}
        confined = [pid for pid, count in filters.items() if count > filters[1]]
        assert confined, filters
        for pid in confined:
            assert "gateway.ini" in self.holdfast().output("cat", f"/proc/{pid}/cmdline")

    def check_copy(self) -> None:
        self.shop.wait_for_backup()
        self.follow("Copy the backup")
        for name in ("backup.tar", "config.tar"):
            assert (self.reader.home / name).stat().st_mode & 0o777 == 0o600, name
        self.do("""tar -tf ~/config.tar ./root.key
            docker compose exec -T holdfast sh -ec 'mkdir /tmp/copy; tar -C /tmp/copy -x; holdfastctl backup verify /tmp/copy' \\
                < ~/backup.tar""")

    def fail_to_copy(self) -> None:
        """While holdfast is down, the commands must fail and keep the earlier copies, even with a shell's default options."""
        copies = {file: file.read_bytes() for file in (self.reader.home / "backup.tar", self.reader.home / "config.tar")}
        assert self.reader.run("set +eo pipefail\n" + self.reader.commands("Copy the backup"), self.folder).returncode != 0
        assert all(file.read_bytes() == content for file, content in copies.items())

    def check_repetition(self) -> None:
        before, running = self.configuration(), self.compose.incarnation("holdfast")
        self.follow("Start")
        assert self.compose.incarnation("holdfast") == running and self.configuration() == before
        self.do("docker compose down")
        self.fail_to_copy()
        self.follow("Start")
        assert self.compose.incarnation("holdfast") != running and self.configuration() == before
        self.shop.sell()

    def check_corrected_domain(self) -> None:
        replace_in(self.folder / "compose.yaml", "--domain=localhost:", "--domain=shop.example:")
        self.do("docker compose down")
        self.follow("Start")
        self.shop.domain = "shop.example"
        self.shop.tls.load_verify_locations(cadata=self.holdfast().output("cat", "/etc/holdfast/self-signed.crt"))
        self.shop.sell()

    def check_power_failure(self) -> None:
        """The caller has cut the power and switched it on again."""
        self.shop.sell()
        self.shop.check()

    def lose(self, *volumes: str) -> None:
        self.do("docker compose down")
        for name in volumes:
            self.compose.remove_volume(name)
        assert self.reader.run(self.reader.commands("Start"), self.folder).returncode != 0
        assert not self.holdfast().is_running()

    def restore(self) -> None:
        self.follow("Restore")
        self.shop.check_hold()
        self.follow("Resume selling")

    def check_lost_data(self) -> None:
        self.lose("data")
        assert "restore" in self.compose.containers["setup"].log()
        self.compose.start("holdfast")
        wait_for("the node says that it waits", lambda: "cluster init" in self.holdfast().log())
        assert not self.compose.is_healthy("holdfast") and self.shop.order("nobody")[0] == 503
        self.restore()
        self.shop.sell()
        self.shop.check()

    def check_lost_data_and_database(self) -> None:
        self.shop.wait_for_backup()
        self.lose("data", "postgres")
        self.restore()
        self.shop.sell()
        self.shop.check()

    def restore_from_copies(self) -> None:
        self.check_copy()
        self.do("docker compose down")
        for name in ("config", "data", "backup", "postgres", "socket", "checkout-socket"):
            self.compose.remove_volume(name)
        self.follow("Move the copies to a new host")
        self.restore()

    def check_lost_host(self) -> None:
        self.restore_from_copies()
        self.shop.sell()
        self.shop.check()

    def check_lost_data_and_configuration(self) -> None:
        """The database still belongs to the old cluster."""
        self.lose("data", "config")
        assert "another holdfast cluster" in self.compose.containers["setup"].log()
