"""The part of the stage `docker` that runs in the guest: python3 -m container.guest.steps STORY STEP...

It adds to the stories of tests/support/container what only an engine can show. The commands of the manual run as a user who is
in the group docker and has no sudo.
"""
import json
import os
import re
import socket
import subprocess
import sys
import urllib.parse

from container import runtime
from container.checkout_story import CheckoutStory
from container.guest import disks
from container.guest.docker import Project, docker, one_copy_of_runc, print_logs
from container.reader import Reader
from container.runtime import ADDRESS, wait_for
from container.shop_story import ShopStory
from container.story import PAGE, TOP, replace_in, run_steps

FOLDER = disks.SOURCES / "packaging/container"


def use_prebuilt_images(release: int) -> None:
    """The guest cannot download or compile. Compose still builds its images, but from those that Buildah built."""
    for suffix in ("", ".checkout"):
        file = FOLDER / f"Containerfile{suffix}"
        file.write_text(f"FROM localhost/prebuilt{suffix}\nENV RELEASE={release}\n", encoding="utf-8")


def is_open(address: str, port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((address, port)) == 0


class Shop(ShopStory):
    def __init__(self) -> None:
        super().__init__(Project(FOLDER), Reader(PAGE, disks.HOME, {}, disks.USER))

    def check_start(self) -> None:
        print(self.do("docker --version; docker compose version"), end="")
        use_prebuilt_images(1)
        # At the next boot, the guest's clock catches up with real time.
        self.reader.text = self.reader.text.replace("--closes +1h", "--closes +24h")
        super().check_start()

    def check_confinement(self) -> None:
        assert is_open(ADDRESS, 8443) and not is_open(ADDRESS, 8081) and not is_open("127.0.0.1", 8082)
        seen = self.holdfast().output("cat", "/proc/1/status", "/proc/1/limits", "/proc/1/attr/current",
                                      "/sys/fs/cgroup/memory.max")
        for line in (r"CapBnd:\s+0+$", r"NoNewPrivs:\s+1$", r"Seccomp:\s+2$", r"Max open files +65536 +65536 ",
                     r"docker-default \(enforce\)$", f"{2 << 30}$"):
            assert re.search(f"^{line}", seen, re.MULTILINE), (line, seen)
        assert self.compose.containers["postgres"].output("ls", "/sys/class/net") == "lo\n"
        for name in ("postgres", "holdfast"):
            logging = docker("container", "inspect", "--format", "{{json .HostConfig.LogConfig}}", f"holdfast-{name}-1")
            assert json.loads(logging) == {"Type": "json-file", "Config": {"max-size": "20m", "max-file": "5"}}, logging

    def check_upgrade(self) -> None:
        use_prebuilt_images(2)
        self.do(re.findall(r"Update the source tree, and run `(.+?)`", self.reader.text)[0])
        assert self.holdfast().output("printenv", "RELEASE") == "2\n"
        self.shop.sell()

    def check_power_failure(self) -> None:
        wait_for("Docker has restarted holdfast", lambda: self.compose.is_healthy("holdfast"))
        super().check_power_failure()

    def check_restore(self) -> None:
        self.shop.wait_for_backup()
        self.lose("data", "postgres")
        self.restore()

    def check_lost_host(self) -> None:
        self.restore_from_copies()

    def check_webhook(self) -> None:
        """A restored database lacks a webhook that is newer than its dump."""
        self.shop.wait_until_healthy()
        if ADDRESS not in self.shop.ctl("webhook", "list", "-o", "json"):
            print("adding the webhook again")
            self.shop.subscribe()


class Checkout(CheckoutStory):
    """With a domain and port 443, as the page advises for a real shop."""
    url = "https://shop.example"

    def __init__(self) -> None:
        super().__init__(Project(FOLDER), Reader(PAGE, disks.HOME, {}, disks.USER))
        self.reader.text = self.reader.text.replace(CheckoutStory.url, self.url)

    def check_setup(self) -> None:
        use_prebuilt_images(1)
        replace_in(FOLDER / "compose.yaml", "--domain=localhost:", "--domain=shop.example:")
        replace_in(FOLDER / "compose.yaml", '"8443:8443"', '"443:8443"')
        super().check_setup()
        replace_in(self.secrets / "checkout.toml", '"AT"]', '"NL"]\ndelivery = [{ label = "Standard", amounts = { EUR = 490 } }]')

    def check_payment(self) -> None:
        """The stand-ins listen on the container's loopback. The buyer and Stripe's events come through the published port."""
        answers = subprocess.run(
            ["nsenter", "--net", "--target", str(self.compose.containers["checkout"].state()["Pid"]),
             *self.providers_command(disks.INTEGRATIONS)],
            env={**os.environ, "NODE_EXTRA_CA_CERTS": str(self.compose.volume("config") / "self-signed.crt")},
            input="buy launch ada@buyer.example\nbalances\n", stdout=subprocess.PIPE, text=True, check=True, timeout=900).stdout
        order, balances = map(json.loads, answers.splitlines())
        assert balances == [79900 + 490, 0], balances
        assert json.loads(self.holdfast().output("holdfastctl", "order", "get", order, "-o", "json"))["status"] == "paid"


class Demo:
    """The user cannot install packages, so tools/demo must choose a container."""

    def __init__(self) -> None:
        self.reader = Reader(disks.SOURCES / "README.md", disks.HOME, {}, disks.USER)
        self.printed = disks.HOME / "demo.log"

    def do(self, script: str) -> str:
        return self.reader.do(script, disks.SOURCES)

    def find(self, pattern: str) -> list[str]:
        found = re.findall(pattern, self.printed.read_text(encoding="utf-8"), re.MULTILINE)
        assert found, f"the demo has not printed {pattern}"
        return found

    def check_start(self) -> None:
        print(self.do(f"./tools/demo 2>&1 | tee {self.printed}"))
        self.find("every figure is right, the audit is green")
        assert self.do(f"find . ! -user {disks.USER}") == ""

    def check_addresses(self) -> None:
        shop, dashboard = self.find(r"^(?:Buy something in a browser|Open the dashboard): +(\S+)$")
        for url in (shop, dashboard):
            assert "<html" in self.do(f"curl -sSfL --compressed {url}")
            assert not is_open(ADDRESS, urllib.parse.urlsplit(url).port)
        key, = self.find(r"sign in with the key in (.+)\)$")
        self.do(f'curl -sSf -H "Authorization: Bearer $(cat {key})" {dashboard.removesuffix("dashboard")}v1/cluster')

    def check_readme(self) -> None:
        commands = self.reader.commands("Reserve a cart")
        assert '"pending_payment"' in self.do(commands[commands.index(". .demo/env"):])

    def check_suggestions(self) -> None:
        """Emulation is too slow to store, deliver and list the orders of a benchmark at full speed, so it gets a rate."""
        first, = self.find(r"\(first: (.+)\):$")
        for command in self.find(r"^  ((?:build-demo/|curl ).+)$"):
            command = command.replace("holdfast-bench orders", "holdfast-bench orders --rate 20").replace("curl", "curl --fail")
            print(f"$ {command}")
            print(self.do(f"{first}\n{command}"))

    def check_stop(self) -> None:
        self.do(*self.find(r"^Stop it: +(.+?) +\("))
        wait_for("Docker has removed the container", lambda: docker("ps", "--all", "--quiet") == "")

    def check_restart(self) -> None:
        self.do("build-demo/tools/ctl/holdfastctl demo up --dir .demo")
        sweater = self.do('. .demo/env; curl -sSf $HOLDFAST_URL/v1/skus/sweater '
                          '-H "Authorization: Bearer $(cat $HOLDFAST_BACKEND_KEY_FILE)"')
        assert json.loads(sweater)["received"] == 100, sweater


def main() -> None:
    if TOP != disks.SOURCES:  # The steps delete volumes, so they must never reach a developer's own Docker.
        sys.exit(__doc__)
    runtime.POLL_S = 2  # Each `docker exec` costs seconds of emulation.
    try:
        with one_copy_of_runc():
            run_steps({"shop": Shop, "checkout": Checkout, "demo": Demo}[sys.argv[1]](), sys.argv[2:])
    except Exception:
        print_logs()
        raise


if __name__ == "__main__":
    main()
