#!/usr/bin/python3
"""Runs packaging/container/compose.yaml by the commands of docs/operations/containers.md: compose_page.py BUILD

It needs root, and the images of tests/support/container/images.py.
"""
import json
import pathlib
import re
import shutil
import subprocess

import harness
from container import runtime
from container.runtime import wait_for
from container.shop_story import ShopStory
from container.story import run_steps, stand_in, steps_of
from installation import notices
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


def check_notices(machine: runtime.Machine) -> None:
    holdfast, checkout = (machine.image(name).root for name in ("holdfast", "holdfast-checkout"))
    notices.check_programs((holdfast / "usr/share/doc/holdfast/copyright").read_text(encoding="utf-8"), ["pg_dump", "pg_restore"])
    for root in (holdfast, checkout):
        packages = re.findall(r"^Package: (.+)", (root / "var/lib/dpkg/status").read_text(encoding="utf-8"), re.MULTILINE)
        assert "libc6" in packages
        for package in packages:
            assert (root / "usr/share/doc" / package / "copyright").exists(), f"{root} lacks the notice of {package}"
    for module in (".", "node_modules/@holdfast/client", "node_modules/express"):
        assert (checkout / "usr/local/lib/node_modules/@holdfast/checkout" / module / "LICENSE").exists(), module


class WithStandIn(ShopStory):
    def check_image(self) -> None:
        image = self.compose.machine.image("holdfast")
        assert image.config["User"] == "10001:10001"
        assert not [*image.root.glob("usr/bin/python*"), *image.root.glob("usr/bin/gcc*")]
        super().check_image()

    def check_power_failure(self) -> None:
        """The engine then restarts the containers without setup, and in any order."""
        for container in self.compose.containers.values():
            container.kill()
        self.compose.start("holdfast")
        wait_for("holdfast is healthy", lambda: self.compose.is_healthy("holdfast"))
        self.compose.start("postgres")
        super().check_power_failure()


def main() -> None:
    with runtime.machine(harness.build()) as machine:
        validate_file()
        check_notices(machine)
        run_steps(WithStandIn(*stand_in(machine)), steps_of(ShopStory))


if __name__ == "__main__":
    main()
