#!/usr/bin/python3
"""Adds the checkout service to the compose file's shop by docs/operations/containers.md: checkout_profile.py BUILD

It needs root, and the images of tests/support/container/images.py.
"""
import harness
from container import runtime
from container.checkout_story import CheckoutStory
from container.story import run_steps, stand_in, steps_of


def main() -> None:
    with runtime.machine(harness.build()) as machine:
        run_steps(CheckoutStory(*stand_in(machine)), steps_of(CheckoutStory))


if __name__ == "__main__":
    main()
