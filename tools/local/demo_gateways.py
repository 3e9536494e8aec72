"""The gateways of a demo (demo.py), each with ports of its own. The first is called `gateway`, and has the addresses that
shells and programs are told; the others are `gateway-2` and so on. Only the first has a credential that allows
administration (link_keys.py).

They remember nothing, so a cluster can have more or fewer of them each time it is started.
"""
import os
import re
import subprocess
import typing

import programs
from demo_files import clean_environment

if typing.TYPE_CHECKING:
    from demo import Demo

FIRST = "gateway"


def names(demo: "Demo") -> list[str]:
    """Of their processes, and of their groups in the state."""
    return [name for name in demo.state if name == FIRST or name.startswith(FIRST + "-")]


def choose(demo: "Demo") -> None:
    """As many as were asked for; without a word about it, as many as there were."""
    state, wanted = demo.state, [FIRST, *(f"{FIRST}-{n}" for n in range(2, demo.options["gateways"] + 1))]
    if "gateways" in demo.typed:
        surplus = [name for name in names(demo) if name not in wanted]
        demo.stop(surplus)
        for name in surplus:
            del state[name]
            state["processes"].pop(name, None)
        for name in wanted:
            if name not in state:
                demo.port(name)
                state[name]["admin_port"] = demo.new_port()
    record_urls(demo)


def url(demo: "Demo", name: str, port: str = "port") -> str:
    return f"{demo.state[name].get('scheme', 'http')}://127.0.0.1:{demo.state[name][port]}"


def record_urls(demo: "Demo") -> None:
    for key, port in (("url", "port"), ("admin_url", "admin_port")):
        urls = [url(demo, name, port) for name in names(demo)]
        demo.state["addresses"].update({key: urls[0], key + "s": ",".join(urls)})
    demo.save()


def serves_https(argv: list[str]) -> bool:
    """The gateway itself reads the configuration. If that is wrong, starting the gateway reports it."""
    values = subprocess.run([*argv, "--check-config"], cwd="/", env=clean_environment(), stdin=subprocess.DEVNULL,
                            capture_output=True, check=False).stdout
    return re.search(rb"^tls-cert-file = ", values, re.MULTILINE) is not None


def start(demo: "Demo") -> None:
    s, more = demo.state, ["--drain-timeout=10s"]  # less than GRACE_S
    more += ["--picture-hosts=*", *([f"--words-dir={demo.path('words')}"] if os.path.isdir(demo.path("words")) else [])]
    if "gateway_config" in s:
        more.append(f"--config={s['gateway_config']}")
    if "shop" in s:
        shop = s["addresses"]["shop_url"]
        origin = "/".join(shop.split("/")[:3])
        more += [f"--allow-origin={origin}", f"--checkout-url={shop}/checkout?order={{token}}",
                 f"--checkout-secret-file={s['secrets']['checkout_secret_file']}"]
    files = [s["secrets"][f"{name}_file"] for name in ("api_keys", "user_token_secret", "payment_secret")]
    for number, name in enumerate(names(demo), 1):
        argv = programs.gateway_argv(demo.program("holdfast-gateway"), f"127.0.0.1:{s[name]['port']}",
                                     f"127.0.0.1:{s[name]['admin_port']}", s["addresses"]["endpoints"].split(","),
                                     demo.link_keys().gateway(number, administers=name == FIRST), *files)
        if "gateway_config" in s and not demo.is_up(name):
            s[name]["scheme"] = "https" if serves_https([*argv, *more]) else "http"
        demo.start(name, [*argv, *more])
    record_urls(demo)
