#!/usr/bin/python3
"""Adds the checkout service to the compose file's shop by docs/operations/containers.md: checkout_profile.py BUILD

It needs root, the images of tests/support/container/images.py, Node.js 26, and a build of integrations/.
"""
import contextlib
import subprocess

import harness
from container import runtime
from container.checkout_story import CheckoutStory
from container.story import run_steps, stand_in, steps_of


class WithProviders(CheckoutStory):
    def check_restore(self) -> None:
        with contextlib.ExitStack() as running:
            def start_providers(sandbox: runtime.Sandbox) -> None:
                providers = running.enter_context(subprocess.Popen(
                    [*sandbox.enter, *self.providers_command(harness.ROOT / "integrations")],
                    stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
                print("balances", file=providers.stdin, flush=True)
                assert providers.stdout.readline(), "the stand-ins for Stripe and the mail server did not start"

            self.compose.before_start["checkout"] = start_providers
            super().check_restore()


def main() -> None:
    with runtime.machine(harness.build()) as machine:
        run_steps(WithProviders(*stand_in(machine)), steps_of(CheckoutStory))


if __name__ == "__main__":
    main()
