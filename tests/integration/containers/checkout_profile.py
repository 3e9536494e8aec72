#!/usr/bin/python3
"""Adds the checkout service to the compose file's shop by docs/operations/containers.md: checkout_profile.py BUILD

It needs root, and the images of tests/support/container/images.py.
"""
import pathlib
import re
import shutil

import harness
from container import runtime
from container.compose import Compose
from container.reader import Reader

EXAMPLE = "integrations/checkout/checkout.example.toml"


def fill_in(secrets: pathlib.Path) -> None:
    """Stripe and the mail server are closed ports of the container, which the service must tolerate."""
    for name, text in (("stripe.key", "sk_test_1"), ("stripe-webhook.secret", "whsec_1"), ("smtp.password", "1")):
        (secrets / name).write_text(text, encoding="utf-8")
    config = (secrets / "checkout.toml").read_text(encoding="utf-8").replace("mail.example", "127.0.0.1")
    (secrets / "checkout.toml").write_text(config.replace("\n[stripe]\n", '\n[stripe]\napi_url = "http://127.0.0.1:12111"\n'),
                                           encoding="utf-8")


def check_restore(compose: Compose, reader: Reader) -> None:
    """Only the configuration and the backup are left."""
    def query(statement: str) -> str:
        return reader.do(f"docker compose exec checkout-postgres psql -U holdfast-checkout -Atc '{statement}'", compose.folder)

    installation = query("TABLE checkout.installation")
    down, database, recover, up = reader.commands("Restore").replace("compose", "compose --profile checkout").splitlines()
    reader.do(down, compose.folder)
    for name in ("data", "postgres", "checkout-postgres"):
        shutil.rmtree(compose.volume(name))
    printed = reader.do(f"{database} checkout-postgres\n{recover}\n{up}", compose.folder)
    assert "service's database was restored" in printed, printed
    assert query("TABLE checkout.installation") == installation
    # The webhook is newer than the last dump of holdfast's database.
    reader.follow("Add the checkout service", compose.folder)
    reader.do(f"docker compose restart checkout\n{up}", compose.folder)
    reader.follow("Resume selling", compose.folder)
    reader.do(f"docker compose exec holdfast holdfastctl webhook test checkout\n{down}", compose.folder)


def test(machine: runtime.Machine) -> None:
    # A copy, because the page writes secrets beside the compose file.
    folder = machine.folder / "checkout/packaging/container"
    shutil.copytree(harness.ROOT / "packaging/container", folder, ignore=shutil.ignore_patterns("secrets"))
    (folder.parents[1] / EXAMPLE).parent.mkdir(parents=True)
    shutil.copy(harness.ROOT / EXAMPLE, folder.parents[1] / EXAMPLE)
    compose = Compose(machine, folder / "compose.yaml")
    reader = Reader(harness.ROOT / "docs/operations/containers.md", machine.folder / "home", {"docker": compose.docker})
    reader.follow("Start", folder)
    assert "checkout" not in compose.containers
    reader.follow("Add the checkout service", folder)
    secrets = folder / "secrets/checkout"
    fill_in(secrets)
    before = {file.name: file.read_bytes() for file in secrets.glob("*.*")}
    reader.follow("Add the checkout service", folder)
    assert "is ignored" in reader.do("./checkout-setup https://localhost:9443", folder)
    assert {file.name: file.read_bytes() for file in secrets.glob("*.*")} == before
    assert secrets.parent.stat().st_mode & 0o077 == 0 and "tls.pem" not in before

    up, check = reader.commands("Run the checkout service").splitlines()
    reader.do(up, folder)
    checked = reader.run(check, folder)
    failures = re.findall(r"^(?:wrong|unavailable) +([\w.]+)", checked.stdout, re.MULTILINE)
    assert checked.returncode == 1 and failures == ["stripe.key_file", "mail.smtp_url"], checked.stdout
    reader.follow("Sell something", folder)
    reader.do("docker compose exec holdfast holdfastctl webhook test checkout", folder)
    assert "https://localhost:8443/shop/sign-in" in reader.do("curl -sSf --insecure https://localhost:8443/s/launch", folder)
    assert 'name="email"' in reader.do("curl -sSf --insecure https://localhost:8443/shop/sign-in?sale=launch", folder)

    root_key = (compose.volume("config") / "root.key").read_text(encoding="utf-8").strip()
    assert compose.containers["checkout"].run("grep", "-rqsF", root_key, "/etc", "/var", "/run").returncode != 0
    runtime.wait_for("the backup has the service's database", lambda: any(
        b"buyers" in dump.read_bytes() for dump in compose.volume("backup").glob("checkout/*.dump")))
    runtime.wait_for("the backup has holdfast's database", lambda: any(compose.volume("backup").glob("*/*-main.dump")))
    check_restore(compose, reader)


def main() -> None:
    with runtime.machine(harness.build()) as machine:
        test(machine)


if __name__ == "__main__":
    main()
