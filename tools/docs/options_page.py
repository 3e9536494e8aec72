"""Prints options.md from the option tables of the daemons and the checkout service's example file.

    options_page.py PRINTER...      each is a daemon that is linked with print_options.c
"""
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator
from typing import NamedTuple

from markup import print_page, sentence, table

INTRODUCTION = """# Options

These are the options of the node, the gateway and the relay. Each can be a flag, an environment variable or a line in a \
[configuration file](configuration.md). All three programs also accept `--config FILE`, `--check-config`, `--help` and \
`--version`.

Write a `TIME` as `250ms`, `10s`, `5m`, `2h` or `7d`, and a `SIZE` in bytes or as `64KiB`, `8MiB` or `1GiB`. An option without \
an argument is `true` or `false` in a file or variable. "Reloads" says whether a [reload](configuration.md#reload) applies a \
change. [Limits](limits.md) says what happens when a maximum is reached. [The checkout service](#holdfast-checkout) has its \
own file."""

CHECKOUT_EXAMPLE = pathlib.Path(__file__).resolve().parents[2] / "integrations/checkout/checkout.example.toml"

# The cluster stores its limits and checks their range. A node reloads them only to log what a change needs.
CLUSTER_LIMIT = ("fixed when the cluster is created", "to raise it, restart every node")


class Option(NamedTuple):
    name: str
    letter: str
    argument: str
    default: str
    minimum: str
    maximum: str
    reloads: str
    help: str


def row(option: Option) -> list[str]:
    if not option.help:
        sys.exit(f"--{option.name} has no help text")
    if option.help.endswith(CLUSTER_LIMIT):
        option = option._replace(reloads="no", maximum="" if option.name.endswith("-max") else option.maximum)
    usage = "`" + f"--{option.name} {option.argument}".strip() + "`"
    if option.letter:
        usage += f", `-{option.letter}`"
    about = sentence(re.sub(r"""--[a-z-]+|https?://[^\s;"]+""", r"`\g<0>`", option.help))
    if option.maximum:
        about += f" Range: {option.minimum} to {option.maximum}."
    return [usage, f"`{option.default}`" if option.default else "", option.reloads, about]


def blocks(printers: list[str]) -> Iterator[str]:
    yield INTRODUCTION
    for printer in printers:
        program, *lines = subprocess.check_output([printer], encoding="utf-8").splitlines()
        options = [Option(*line.split("\t")) for line in lines if not line.startswith("failpoint")]  # only in test builds
        yield f"## {program}"
        yield table(["Option", "Default", "Reloads", "Description"], map(row, options))
    yield "## holdfast-checkout"
    yield "This example of `checkout.toml` has all options of [the checkout service](../guides/checkout-service.md)."
    yield f"```toml\n{CHECKOUT_EXAMPLE.read_text(encoding='utf-8')}```"


if __name__ == "__main__":
    print_page("tools/docs/options_page.py", blocks(sys.argv[1:]))
