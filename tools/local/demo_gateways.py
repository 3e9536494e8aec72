"""The gateways of a demo (demo.py), each with ports of its own. The first is called `gateway`, and has the addresses that
shells and programs are told; the others are `gateway-2` and so on. Only the first has a credential that allows
administration (link_keys.py).

They remember nothing, so a cluster can have more or fewer of them each time it is started.
"""
import os
import typing

import programs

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
    for key, port in (("urls", "port"), ("admin_urls", "admin_port")):
        state["addresses"][key] = ",".join(f"http://127.0.0.1:{state[name][port]}" for name in names(demo))
    demo.save()


def start(demo: "Demo") -> None:
    s, more = demo.state, ["--drain-timeout=10s"]  # less than GRACE_S
    more += ["--picture-hosts=*", *([f"--words-dir={demo.path('words')}"] if os.path.isdir(demo.path("words")) else [])]
    if "shop" in s:
        url = s["addresses"]["shop_url"]
        origin = "/".join(url.split("/")[:3])
        more += [f"--allow-origin={origin}", f"--checkout-url={url}/checkout?order={{token}}",
                 f"--checkout-secret-file={s['secrets']['checkout_secret_file']}"]
    files = [s["secrets"][f"{name}_file"] for name in ("api_keys", "user_token_secret", "payment_secret")]
    for number, name in enumerate(names(demo), 1):
        argv = programs.gateway_argv(demo.program("holdfast-gateway"), f"127.0.0.1:{s[name]['port']}",
                                     f"127.0.0.1:{s[name]['admin_port']}", s["addresses"]["endpoints"].split(","),
                                     demo.link_keys().gateway(number, administers=name == FIRST), *files)
        demo.start(name, [*argv, *more])
