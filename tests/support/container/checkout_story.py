"""The sections of docs/operations/containers.md that add, run and restore the checkout service."""
import pathlib
import re

from container.runtime import wait_for
from container.story import Story, replace_in


class CheckoutStory(Story):
    url = "https://localhost:8443"

    @property
    def secrets(self) -> pathlib.Path:
        return self.folder / "secrets/checkout"

    def fill_in(self) -> None:
        """Stripe and the mail server are closed ports of the container at first, which the service must tolerate."""
        for name, text in (("stripe.key", "sk_test_1"), ("stripe-webhook.secret", "whsec_test"), ("smtp.password", "1")):
            (self.secrets / name).write_text(text, encoding="utf-8")
        replace_in(self.secrets / "checkout.toml", "smtps://shop@mail.example:465", "smtp://shop@127.0.0.1:2525")
        replace_in(self.secrets / "checkout.toml", "\n[stripe]\n", '\n[stripe]\napi_url = "http://127.0.0.1:12111"\n')

    def providers_command(self, integrations: pathlib.Path) -> list[str]:
        """Runs stand-ins for Stripe and the mail server on those ports, until its input ends."""
        return ["node", str(integrations / "checkout/dist/test/guide/outside.js"), f"{self.url}/shop/events/stripe",
                "checkout.session.completed"]

    def query(self, statement: str) -> str:
        return self.compose.containers["checkout-postgres"].output("psql", "-U", "holdfast-checkout", "-Atc", statement)

    def check_setup(self) -> None:
        self.follow("Start")
        assert not self.compose.has_container("checkout")
        self.follow("Add the checkout service")
        self.fill_in()
        assert self.secrets.parent.stat().st_mode & 0o077 == 0 and not (self.secrets / "tls.pem").exists()

    def check_repeated_setup(self) -> None:
        before = {file.name: file.read_bytes() for file in self.secrets.glob("*.*")}
        self.follow("Add the checkout service")
        assert "is ignored" in self.do("./checkout-setup https://localhost:9443")
        assert {file.name: file.read_bytes() for file in self.secrets.glob("*.*")} == before
        assert self.secrets.parent.stat().st_mode & 0o077 == 0

    def check_service(self) -> None:
        up, check = self.reader.commands("Run the checkout service").splitlines()
        self.do(up)
        checked = self.reader.run(check, self.folder)
        failures = re.findall(r"^(?:wrong|unavailable) +([\w.]+)", checked.stdout, re.MULTILINE)
        assert checked.returncode == 1 and failures == ["stripe.key_file", "mail.smtp_url"], checked.stdout
        self.follow("Sell something")
        self.do("docker compose exec holdfast holdfastctl webhook test checkout")
        assert f"{self.url}/shop/sign-in" in self.do(f"curl -sSf --insecure {self.url}/s/launch")
        assert 'name="email"' in self.do(f"curl -sSf --insecure {self.url}/shop/sign-in?sale=launch")
        root_key = (self.compose.volume("config") / "root.key").read_text(encoding="utf-8").strip()
        assert self.compose.containers["checkout"].run("grep", "-rqsF", root_key, "/etc", "/var", "/run").returncode != 0
        assert self.compose.containers["checkout"].output("id", "-u") == "10002\n"
        self.compose.containers["checkout"].output("test", "-s", "/usr/local/share/doc/node/LICENSE")

    def check_restore(self) -> None:
        """Only the configuration and the backup are left. The caller provides Stripe and the mail server from now on."""
        backup = self.compose.volume("backup")
        wait_for("the backup has the service's database", lambda: any(
            b"buyers" in dump.read_bytes() for dump in backup.glob("checkout/*.dump")))
        wait_for("the backup has holdfast's database", lambda: any(backup.glob("*/*-main.dump")))
        installation = self.query("TABLE checkout.installation")
        commands = self.reader.commands("Restore")
        down, database, recover, up = commands.replace("compose", "compose --profile checkout").splitlines()
        self.do(down)
        for name in ("data", "postgres", "checkout-postgres"):
            self.compose.remove_volume(name)
        printed = self.do(f"{database} checkout-postgres\n{recover}")
        assert "service's database was restored" in printed, printed
        # However long the test has taken, the service is now unhealthy until the jobs that failed without Stripe succeed.
        self.query("UPDATE checkout.jobs SET failing_since = failing_since - interval '1 hour'")
        self.do(up)
        assert self.query("TABLE checkout.installation") == installation
        # The webhook is newer than the last dump of holdfast's database.
        self.follow("Add the checkout service")
        self.do(f"docker compose restart checkout\n{up}")
        self.follow("Resume selling")
        self.do(f"docker compose exec holdfast holdfastctl webhook test checkout\n{down}")
