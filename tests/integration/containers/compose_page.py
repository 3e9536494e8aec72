#!/usr/bin/python3
"""Runs packaging/container/compose.yaml by the commands of docs/operations/containers.md: compose_page.py BUILD

It needs root, and the images of tests/support/container/images.py.
"""
import hashlib
import json
import pathlib
import shutil
import subprocess
import urllib.request

import harness
from container import runtime
from container.compose import Compose
from container.reader import Reader
from container.runtime import wait_for
from container.shop import Shop
from skips import skip_part

FOLDER = harness.ROOT / "packaging/container"


def validate_file() -> None:
    for program in (["docker", "compose"], ["docker-compose"]):
        # Debian 12's version 1 does not know --format, nor the file's `name`.
        if shutil.which(program[0]) and b"--format" in subprocess.run([*program, "config", "--help"], capture_output=True).stdout:
            model = json.loads(subprocess.run([*program, "--profile", "checkout", "config", "--format", "json"], cwd=FOLDER,
                                              stdout=subprocess.PIPE, check=True).stdout)
            ports = [(port.get("host_ip"), port["target"]) for service in model["services"].values()
                     for port in service.get("ports", [])]
            assert ports == [(None, 8443), (None, 8443), ("127.0.0.1", 8081)], ports  # checkout, then holdfast
            for name in ("postgres", "checkout-postgres"):
                assert model["services"][name]["network_mode"] == "none", "it has no password"
            build = model["services"]["setup"]["build"]
            assert pathlib.Path(build["context"]) == harness.ROOT and (harness.ROOT / build["dockerfile"]).exists()
            return
    skip_part("docker compose config", "Docker Compose 2 is not installed")


class Installation:
    def __init__(self, machine: runtime.Machine) -> None:
        self.compose = Compose(machine, FOLDER / "compose.yaml")
        self.reader = Reader(harness.ROOT / "docs/operations/containers.md", machine.folder / "home",
                             {"docker": self.compose.docker})
        self.reader.follow("Start", FOLDER)
        assert '"alice"' in self.reader.follow("Sell something", FOLDER)
        self.shop = Shop(self.holdfast, lambda: ("127.0.0.1", 8443), "localhost",
                         self.holdfast().output("cat", "/etc/holdfast/self-signed.crt"),
                         self.holdfast().output("cat", "/etc/holdfast/shop.key"))

    def holdfast(self) -> runtime.Container:
        return self.compose.containers["holdfast"]

    def configuration(self) -> dict[str, str]:
        return {file.name: hashlib.sha256(file.read_bytes()).hexdigest() for file in self.compose.volume("config").iterdir()
                if file.is_file()}

    def check_image(self) -> None:
        container = self.holdfast()
        assert container.image.config["User"] == "10001:10001" and container.output("id", "-un") == "holdfast\n"
        assert "Read-only file system" in container.run("touch", "/var/tmp/file").stderr
        assert not [*container.image.root.glob("usr/bin/python*"), *container.image.root.glob("usr/bin/gcc*")]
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

    def check_copy(self) -> None:
        self.shop.wait_for_backup()
        self.reader.follow("Copy the backup", FOLDER)
        for name in ("backup.tar", "config.tar"):
            assert (self.reader.home / name).stat().st_mode & 0o777 == 0o600, name
        self.reader.do("""tar -tf ~/config.tar ./root.key
            docker compose exec -T holdfast sh -ec 'mkdir /tmp/copy; tar -C /tmp/copy -x; holdfastctl backup verify /tmp/copy' \\
                < ~/backup.tar""", FOLDER)

    def check_repetition(self) -> None:
        before, running = self.configuration(), self.holdfast()
        self.reader.follow("Start", FOLDER)
        assert self.holdfast() is running and self.configuration() == before
        self.reader.do("docker compose down", FOLDER)
        self.reader.follow("Start", FOLDER)
        assert self.holdfast().sandbox.address != running.sandbox.address and self.configuration() == before
        self.shop.sell()

    def check_corrected_domain(self) -> None:
        command = self.compose.services["setup"]["command"]
        command[command.index("--domain=localhost:8443")] = "--domain=shop.example:8443"
        self.reader.do("docker compose down", FOLDER)
        self.reader.follow("Start", FOLDER)
        self.shop.domain = "shop.example"
        self.shop.tls.load_verify_locations(cadata=self.holdfast().output("cat", "/etc/holdfast/self-signed.crt"))
        self.shop.sell()

    def check_power_failure(self) -> None:
        """The engine then restarts the containers without setup, and in any order."""
        for container in self.compose.containers.values():
            container.kill()
        self.compose.start("holdfast")
        wait_for("holdfast is healthy", lambda: self.compose.is_healthy("holdfast"))
        self.compose.start("postgres")
        self.shop.sell()
        self.shop.check()

    def lose(self, *volumes: str) -> None:
        self.reader.do("docker compose down", FOLDER)
        for name in volumes:
            shutil.rmtree(self.compose.volume(name))
        assert self.reader.run(self.reader.commands("Start"), FOLDER).returncode != 0
        assert not self.holdfast().is_running()

    def restore(self) -> None:
        self.reader.follow("Restore", FOLDER)
        self.shop.check_hold()
        self.reader.follow("Resume selling", FOLDER)
        self.shop.sell()
        self.shop.check()

    def check_lost_data(self) -> None:
        self.lose("data")
        assert "restore" in self.compose.containers["setup"].log()
        self.compose.start("holdfast")
        wait_for("the node says that it waits", lambda: "cluster init" in self.holdfast().log())
        assert not self.compose.is_healthy("holdfast") and self.shop.order("nobody")[0] == 503
        self.restore()

    def check_lost_data_and_database(self) -> None:
        self.shop.wait_for_backup()
        self.lose("data", "postgres")
        self.restore()

    def check_lost_data_and_configuration(self) -> None:
        """The database still belongs to the old cluster."""
        self.lose("data", "config")
        assert "another holdfast cluster" in self.compose.containers["setup"].log()


def main() -> None:
    with runtime.machine(harness.build()) as machine:
        validate_file()
        installation = Installation(machine)
        for name in [name for name in vars(Installation) if name.startswith("check_")]:
            getattr(installation, name)()
            print(f"ok {name}", flush=True)


if __name__ == "__main__":
    main()
