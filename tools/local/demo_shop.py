"""The shop of a demo (`demo up --shop`): a program that the demo runs, or the URL of one that runs elsewhere.

In the state, "shop" is the shop that this run uses, and "shop_started" is the last one with which the demo came up, or
null. A run that fails returns to that one, so a mistake in --shop does not outlast the command.
"""
from __future__ import annotations

import ast
import os
import socket
import sys
import typing
import urllib.parse

import demo_gateways
from demo_files import USAGE, Failed, say
from processes import release_ports

if typing.TYPE_CHECKING:
    from demo import Demo

DEFAULT_PORTS = {"http": 80, "https": 443}


def is_url(shop: str) -> bool:
    return shop.startswith(("http://", "https://"))


def has_process(demo: "Demo") -> bool:
    return "shop" in demo.state and not is_url(demo.state["shop"])


def command(path: str) -> list[str]:
    """Returns the command line that runs this file. Raises Failed if it is neither executable nor Python."""
    with open(path, "rb") as file:
        start = file.read(4)
        if not path.endswith(".py"):
            if start.startswith((b"#!", b"\x7fELF")) and os.access(path, os.X_OK):
                return [path]
            try:
                ast.parse(start + file.read())
            except (SyntaxError, ValueError):
                raise Failed(f"the shop {path} is neither an executable nor a Python program",
                             "chmod +x, with a first line such as #!/usr/bin/env node; or start it yourself, and pass its URL",
                             USAGE) from None
    return [sys.executable, path]


def parse(option: str) -> str:
    """Validates the value of --shop, and returns it in the form that the state keeps."""
    if not is_url(option):
        if not os.path.isfile(option):
            raise Failed(f"the shop {option} is neither a file nor a URL that begins with http:// or https://", status=USAGE)
        command(os.path.realpath(option))
        return os.path.realpath(option)
    try:
        url = urllib.parse.urlsplit(option)
        valid = bool(url.hostname) and url.port != 0 and not set(option) & set("?#@ ")
    except ValueError:
        valid = False
    if not valid:
        raise Failed(f"the shop's URL {option} must have the form http://HOST:PORT or http://HOST:PORT/PATH", status=USAGE)
    if url.port == DEFAULT_PORTS[url.scheme]:  # browsers omit it from an origin, so the gateway refuses it
        option = url._replace(netloc=url.netloc.rpartition(":")[0]).geturl()
    return option.rstrip("/")


def choose(demo: "Demo", shop: str | None) -> None:
    """Makes this the demo's shop; None removes it. Stops the processes that were started for another one."""
    state = demo.state
    state.setdefault("shop_started", state.get("shop"))  # an earlier release did not record it
    if shop != state.get("shop"):
        demo.stop(["shop"])
        state["processes"].pop("shop", None)
    url = shop if shop is None or is_url(shop) else f"http://127.0.0.1:{demo.port('shop-server')}"
    if url != state["addresses"].get("shop_url"):
        demo.stop(demo_gateways.names(demo))  # the checkout's URL is on their command line
    for group, key, value in ((state, "shop", shop), (state["addresses"], "shop_url", url)):
        if value is None:
            group.pop(key, None)
        else:
            group[key] = value
    demo.save()


def start(demo: "Demo") -> None:
    """Returns when the shop listens at HOLDFAST_SHOP_URL. It may call the cluster as it starts. A shop that was given by its
    URL is not contacted: it may need the demo's env file before it can start."""
    if has_process(demo):
        release_ports()  # it may be a program that does not ask for SO_REUSEADDR
        if not demo.is_up("shop"):
            demo.start("shop", command(demo.state["shop"]), demo.environment())
        while not listens(demo.port("shop-server")):
            demo.pause("shop", "did not start listening in time")
    if "shop" in demo.state:
        demo.state["shop_started"] = demo.state["shop"]
        demo.save()


def forget_if_never_started(demo: "Demo", was_running: list[str]) -> None:
    """Called after a failed run. Restarts those of the processes in was_running that were stopped for the new shop."""
    shop, previous = demo.state.get("shop"), demo.state.get("shop_started")
    if shop == previous:
        return
    choose(demo, previous)
    demo.write_env()
    say(f"the shop {shop} did not start, so the demo does not keep it")
    gateways = [name for name in demo_gateways.names(demo) if name in was_running]
    if gateways:
        demo.state["processes"] = {name: row for name, row in demo.state["processes"].items() if demo.is_up(name)}
        demo.wait_from_now()
        demo_gateways.start(demo)
        demo.wait_http_ready(gateways)
    if "shop" in was_running:
        start(demo)


def listens(port: int) -> bool:
    with socket.socket() as s:
        return s.connect_ex(("127.0.0.1", port)) == 0
