#!/usr/bin/env python3
"""`holdfastctl demo up --shop` with an executable, a Python file, a URL, and shops that fail. Arguments: see ctl_case.py."""
import json
import os
import pathlib

import harness  # noqa: F401
from clients.web import fetch
from ctl_case import BASE, Case, Demo, main, write
from demo_shop import listens
from holdfastctl import FAILURE, OK, USAGE
from processes import free_port, wait_until

SERVER = """import http.server, os, urllib.parse
own = urllib.parse.urlparse(os.environ["HOLDFAST_SHOP_URL"])
http.server.HTTPServer((own.hostname, own.port), http.server.BaseHTTPRequestHandler).serve_forever()
"""


class Shops(Case):
    def setUp(self):
        self.demo = Demo(self._testMethodName, "--nodes", "1", "--no-postgres")
        self.addCleanup(self.demo.down)
        self.demo.up()

    def up(self, shop, status=OK, says=""):
        self.demo.demo("up", "--shop", shop, "--wait", "120s", status=status, says=says)

    def assert_running(self, *names):
        """These processes run, and `demo up` without --shop has nothing to do."""
        self.assertEqual(sorted(p["name"] for p in self.demo.processes()), sorted(["node-1", "backup", *names]))
        self.assertTrue(self.demo.up().info["already_up"])
        fetch(self.demo.info["url"] + "/readyz")

    def gateway_options(self):
        return pathlib.Path(f"/proc/{self.demo.pid('gateway')}/cmdline").read_text().split("\0")

    def test_an_executable(self):
        self.up(write("shop.sh", f"#!/bin/sh\n/usr/bin/python3 {write('server.py', SERVER)}\necho ended\n", 0o755))
        self.assert_running("gateway", "shop")
        port = int(self.demo.info["shop_url"].rpartition(":")[2])
        self.assertTrue(listens(port))
        self.demo.demo("down")
        self.assertTrue(wait_until(lambda: not listens(port)), "the server that the script started still runs")
        self.demo.up()
        self.assert_running("gateway", "shop")

    def test_a_server_that_ignores_sigterm(self):
        ignore = "import signal\nsignal.signal(signal.SIGTERM, signal.SIG_IGN)\nsignal.alarm(200)\n"
        server = write("stubborn.py", ignore + SERVER)
        self.up(write("stubborn.sh", f"#!/bin/sh\n/usr/bin/python3 {server}\necho ended\n", 0o755))
        self.demo.demo("down", says="were killed")
        self.assertFalse(listens(self.demo.state()["shop-server"]["port"]))

    def test_python_files(self):
        for name, mode in (("plain.py", 0o644), ("executable.py", 0o755), ("no-suffix", 0o644), ("no-first-line", 0o755)):
            path = write(name, SERVER, mode)
            self.up(path)
            self.assertIn(path, pathlib.Path(f"/proc/{self.demo.pid('shop')}/cmdline").read_text())
        self.assert_running("gateway", "shop")

    def test_a_url(self):
        self.up(write("first.py", SERVER))
        origin = f"http://127.0.0.1:{free_port()}"
        self.up(origin + "/store/")
        self.assert_running("gateway")
        self.assertIn(f"--allow-origin={origin}", self.gateway_options())
        self.assertIn(f"--checkout-url={origin}/store/checkout?order={{token}}", self.gateway_options())
        self.assertIn(f"export HOLDFAST_SHOP_URL={origin}/store\n", pathlib.Path(self.demo.info["env"]).read_text())

    def test_a_url_with_a_default_port(self):
        """Neither the demo nor the gateway connects to a shop's URL."""
        for given, origin, path in (("http://localhost:80", "http://localhost", ""),
                                    ("https://[::1]:443/store/", "https://[::1]", "/store"),
                                    ("http://localhost:443", "http://localhost:443", "")):
            self.up(given)
            self.assertIn(f"--allow-origin={origin}", self.gateway_options())
            self.assertIn(f"--checkout-url={origin}{path}/checkout?order={{token}}", self.gateway_options())

    def test_the_shop_of_an_earlier_release_survives_a_failed_start(self):
        working = write("earlier.py", SERVER)
        self.up(working)
        self.demo.demo("down")
        state = self.demo.state()
        del state["shop_started"]
        pathlib.Path(self.demo.dir, "demo.json").write_text(json.dumps(state))
        config = write("node.ini", "no-such-option = 1\n")
        self.demo.demo("up", "--node-config", config, status=FAILURE)
        self.assertEqual(self.demo.state().get("shop"), working)
        write("node.ini", "")
        self.demo.up()
        self.assert_running("gateway", "shop")

    def test_what_cannot_be_a_shop_changes_nothing(self):
        before = self.demo.state()
        self.up(write("shop.mjs", "import http from 'node:http';\n"), USAGE, "chmod +x")
        for wrong in (os.path.join(BASE, "missing"), BASE, "127.0.0.1:3000"):
            self.up(wrong, USAGE, "neither a file nor a URL")
        for wrong in ("http://", "http://127.0.0.1:port", "http://127.0.0.1:3000/?a=b"):
            self.up(wrong, USAGE, "must have the form")
        self.assertEqual(self.demo.state(), before)
        self.assert_running("gateway")

    def test_a_shop_that_never_started_is_forgotten(self):
        broken = write("broken", "#!/bin/sh\necho it will not sell >&2\nexit 1\n", 0o755)
        self.up(broken, FAILURE, "it will not sell")
        self.assert_running("gateway")
        self.assertIsNone(self.demo.info["shop_url"])
        self.assertFalse([word for word in self.gateway_options() if word.startswith("--checkout")])
        self.assertIn("unset HOLDFAST_SHOP_URL", pathlib.Path(self.demo.info["env"]).read_text())

        working = write("working.py", SERVER)
        self.up(working)
        self.up(broken, FAILURE, "does not keep it")
        self.assert_running("gateway", "shop")
        self.assertEqual(self.demo.state()["shop"], working)


if __name__ == "__main__":
    main()
