#!/usr/bin/env python3
"""holdfastctl demo: the life of a cluster on one machine. One test: ctl_case.py tells how."""
import glob
import json
import os
import re
import shutil
import signal
import socket
import subprocess

import harness
from clients.web import fetch
from ctl_case import BASE, CLI, CLUSTER, CTL, ENVIRONMENT, Case, Demo, main, stock, write
from holdfastctl import FAILURE, OK, REFUSED, USAGE
from processes import wait, wait_until


# What a developer's shell may have: another PostgreSQL, and a proxy. Nobody listens at this one.
PROXY = socket.socket()
PROXY.bind(("127.0.0.1", 0))
ENVIRONMENT.update(PGPORT="5433", http_proxy=f"http://127.0.0.1:{PROXY.getsockname()[1]}")
ENVIRONMENT.pop("no_proxy", None)
ENVIRONMENT.pop("NO_PROXY", None)
SHOP = """import http.server, os, urllib.parse, urllib.request
urllib.request.urlopen(os.environ["HOLDFAST_URL"] + "/livez", timeout=60)
own = urllib.parse.urlparse(os.environ["HOLDFAST_SHOP_URL"])
http.server.HTTPServer((own.hostname, own.port), http.server.BaseHTTPRequestHandler).serve_forever()
"""


class TheDemo(Case):
    def test_newest_released_format(self):
        shown = CLUSTER.ctl_json("cluster", "format")
        self.assertEqual({m["format_newest"] for m in shown["members"]}, {shown["not_released"] or shown["format"]})
        self.assertIsNone(shown["raise_to"])
        self.assertIn(shown["not_released"], (None, shown["format"] + 1))

    def test_up_is_idempotent(self):
        before = CLUSTER.state()["processes"]
        self.assertTrue(json.loads(CLUSTER.demo("up", "-o", "json").stdout)["already_up"])
        self.assertEqual(CLUSTER.state()["processes"], before)
        CLUSTER.demo("up", "--nodes", "5", status=REFUSED)

    def test_the_backup_runs(self):
        dumps = os.path.join(CLUSTER.dir, "backup/*/postgres-*-main.dump")
        self.assertTrue(wait_until(lambda: glob.glob(dumps), 300, 0.1))  # its jobs have a low priority
        self.assertTrue(wait_until(lambda: CLUSTER.ctl_json("status", status=None)["backup_state"] == "ok"))

    def test_monitoring_of_each_process(self):
        """Three nodes on one host have a port each, and demo status tells it."""
        addresses = {p["name"]: p["monitoring"] for p in CLUSTER.processes() if p["monitoring"]}
        self.assertEqual(sorted(addresses), ["gateway", "node-1", "node-2", "node-3", "relay"])
        self.assertEqual(",".join(addresses[f"node-{i}"] for i in (1, 2, 3)), CLUSTER.info["monitoring"])
        ours = CLUSTER.ctl_json("version")
        self.assertRegex(ours["commit"], r"^([0-9a-f]{12}(\+changes)?|unknown)$")
        for name, address in addresses.items():
            told = json.loads(fetch(f"http://{address}/version").body)
            self.assertEqual(told["program"], "holdfastd" if name.startswith("node") else f"holdfast-{name}")
            self.assertEqual((told["version"], told["commit"]), (ours["version"], ours["commit"]))
        self.assertEqual({(n["version"], n["commit"]) for n in CLUSTER.ctl_json("endpoint", "status")},
                         {(ours["version"], ours["commit"])})

    def test_metrics_are_in_the_reference(self):
        """Each with its type and labels. The label server needs several PostgreSQL servers."""
        page = (harness.ROOT / "docs/reference/metrics.md").read_text(encoding="utf-8")
        stock("measured", 1)
        CLUSTER.ctl("webhook", "add", "measured", f"http://127.0.0.1:{PROXY.getsockname()[1]}/")
        self.addCleanup(CLUSTER.ctl, "webhook", "remove", "measured", "--yes")
        urls = {p["name"]: f"http://{p['monitoring']}" for p in CLUSTER.processes() if p["monitoring"]}
        wait("the relay knows the sink", lambda: b'sink="measured"' in fetch(urls["relay"] + "/metrics").body)
        for url in urls.values():
            program = json.loads(fetch(url + "/version").body)["program"]
            section = page.split(f"\n## {program}\n")[1].split("\n## ")[0]
            described = {name: (kind, set(re.findall(r"`(\w+)`", labels)) - {"server"})
                         for name, kind, labels in re.findall(r"^\| `(\w+)` \| (\w+) \|(.*?)\|", section, re.M)}
            families = re.findall(r"^# TYPE (\w+) (\w+)\n((?:\w.*\n)*)", fetch(url + "/metrics").body.decode(), re.M)
            self.assertGreater(len(families), 10)
            for name, kind, samples in families:
                self.assertIn(name, described)
                labels = set(re.findall(r'[{,](\w+)="', samples)) - {"le", "quantile"}
                if samples:
                    self.assertEqual(described[name], (kind, labels), f"{name} of {program}")

    def test_up_brings_back_what_was_killed(self):
        leader = CLUSTER.leader()
        stock("x-sku", 7)
        for name in (f"node-{leader}", "relay"):
            os.kill(CLUSTER.pid(name), signal.SIGKILL)
        self.assertEqual(CLUSTER.ctl_json("sku", "get", "x-sku")["available"], 7)  # the others go on
        alive = {p["name"]: p["alive"] for p in CLUSTER.processes(FAILURE)}
        self.assertEqual(sorted(n for n, up in alive.items() if not up), [f"node-{leader}", "relay"])
        CLUSTER.up()
        CLUSTER.demo("status")
        self.expect(OK, "endpoint", "hash")
        self.expect(OK, "audit", says="all green")

    def test_a_shop_that_ended_is_started_again(self):
        wrong = write("wrong.py", "raise SystemExit('it will not sell')")
        demo = Demo("with-shop", "--nodes", "1", "--no-postgres")
        try:
            demo.demo("up", *demo.options, "--shop", wrong, status=FAILURE, says="it will not sell")
            demo.options += ("--shop", write("shop.py", SHOP))
            demo.up()
            os.kill(demo.pid("shop"), signal.SIGKILL)
            demo.up()
            demo.demo("status")
        finally:
            demo.down()

    def test_gateways_come_and_go(self) -> None:
        demo = Demo("gateways", "--nodes", "1", "--no-postgres", "--gateways", "2")
        try:
            first = demo.up().info["url"]
            for wanted in (["gateway", "gateway-2"], ["gateway"]):
                demo.options = ("--gateways", str(len(wanted)))
                demo.up()
                demo.options = ()
                demo.up()  # as many as there were
                urls = demo.info["urls"].split(",")
                self.assertEqual((len(urls), urls[0], demo.info["url"]), (len(wanted), first, first))
                for url in urls:
                    fetch(url + "/readyz")
                self.assertEqual([p["name"] for p in demo.processes()], ["node-1", *wanted, "backup"])
        finally:
            demo.down()

    def variables(self, *demos: Demo) -> list[str]:
        """What a shell has after it was told of these clusters, one after the other."""
        script = 'for dir; do . "$dir/env"; done; env | grep ^HOLDFAST_ | sort'
        return subprocess.run(["sh", "-euc", script, "sh", *(demo.dir for demo in demos)], env=ENVIRONMENT,
                              capture_output=True, text=True, timeout=60, check=True).stdout.splitlines()

    def test_two_at_once_and_down_stops_its_own_only(self):
        # A closed directory with a blank and a quote in its name: PostgreSQL's files stand elsewhere then.
        closed = os.path.join(BASE, "it's closed")
        os.mkdir(closed, 0o700)
        second = Demo(os.path.join("it's closed", "demo"), "--nodes", "1")
        third = Demo("third", "--nodes", "1", "--no-postgres")
        try:
            second.up()
            third.up()
            for demo in (second, third):
                demo.ctl_json("sku", "put", "one")
                demo.ctl_json("sku", "adjust", "one", "3")
            second.ctl_json("audit")
            third.ctl_json("audit")
            self.assertEqual(third.ctl_json("persist", "status")["configured"], False)
            self.expect(REFUSED, "sku", "get", "one")
            self.assertEqual(self.variables(second, third), self.variables(third))
            self.assertEqual(self.variables(third, second), self.variables(second))
            third.demo("down")
            third.demo("status", status=FAILURE)
            second.demo("status")
            third.up()  # its data are still there
            self.assertEqual(third.ctl_json("sku", "get", "one")["available"], 3)
            home = second.state()["postgres"]["home"]
        finally:
            for demo in (second, third):
                demo.down()
                self.assertFalse(os.path.exists(demo.dir))
        self.assertFalse(os.path.exists(home))
        CLUSTER.demo("status")

    def test_its_environment_leads_to_it_from_anywhere(self):
        def shell(script):
            return subprocess.run(["bash", "-euc", f'. "$0/env"; {script}', CLUSTER.dir, CTL], cwd=BASE, env=ENVIRONMENT,
                                  capture_output=True, text=True, timeout=60, check=True)
        self.assertIn(CLUSTER.dir, shell('"$1" demo status').stdout)
        made = shell('"$1" key add shop backend -o json')
        self.assertIn("shop", shell('"$1" key list').stdout)
        reload = [line for line in made.stderr.splitlines() if line.startswith("try: ")][0]
        self.assertEqual(reload, f"try: kill -HUP {CLUSTER.pid('gateway')}")
        shell(reload.removeprefix("try: "))
        headers = {"Authorization": "Bearer " + json.loads(made.stdout)["key"]}

        def is_accepted():
            status = fetch(CLUSTER.info["url"] + "/v1/skus", headers=headers, status=None).status
            self.assertIn(status, (200, 401))
            return status == 200
        wait("the gateway accepts the key", is_accepted, every_s=0.1)
        for name in ("USER_TOKEN_SECRET", "PAYMENT_SECRET", "BACKEND_KEY", "API_KEYS"):
            self.assertTrue(shell(f'cat "$HOLDFAST_{name}_FILE"').stdout)

    def test_no_api_keys_file(self):
        keys = CLI.ctl_json("key", "list", "--api-keys-file", os.path.join(BASE, "nothing"),
                            says=f"{BASE}/nothing does not exist")
        self.assertEqual(keys, [])

    def test_refusals(self):
        empty = os.path.join(BASE, "empty")
        CLI.ctl("demo", "status", "--dir", empty, status=REFUSED, says="--dir DIR")
        CLI.ctl("demo", "down", "--dir", empty, status=REFUSED)
        os.mkdir(empty)
        CLI.ctl("demo", "down", "--dir", empty, status=REFUSED)
        self.assertEqual(os.listdir(empty), [])
        CLUSTER.demo("down", "--wipe", status=USAGE, says="--confirm demo")
        CLI.ctl("demo", "up", "--dir", empty, "--no-postgres", "--postgres-url", "x", status=USAGE)
        write("empty/demo.json", "{}")
        for command in ("up", "down", "status"):
            CLI.ctl("demo", command, "--dir", empty, status=FAILURE)
        shutil.rmtree(empty)

    def test_it_starts_once_the_cause_is_mended(self):
        folder = os.path.join(BASE, "mended")
        words = os.path.join(folder, "words")
        up = ("demo", "up", "--dir", folder, "--nodes", "1")
        self.addCleanup(Demo("mended").down)
        CLI.ctl(*up)
        CLI.ctl("demo", "down", "--dir", folder)
        os.mkdir(words)
        for text, status, said in (("{,}", FAILURE, "pl.json:1:2"), ("{}", OK, "the demo is running")):
            write("mended/words/pl.json", text)
            CLI.ctl(*up, status=status, says=said)

    def test_a_cluster_that_cannot_start_says_why(self):
        broken = os.path.join(BASE, "broken")
        binaries = os.path.join(BASE, "binaries")
        os.mkdir(binaries)
        for name in ("holdfastd", "holdfast-gateway"):
            write(f"binaries/{name}", "#!/bin/sh\necho it will not work >&2\nexit 1\n", 0o755)
        err = CLI.ctl("demo", "up", "--dir", broken, "--no-postgres", "--bin", binaries, status=FAILURE).stderr
        self.assertIn("has exited", err)
        self.assertIn("it will not work", err)
        CLI.ctl("demo", "status", "--dir", broken, status=FAILURE)
        CLI.ctl("demo", "down", "--dir", broken, "--wipe", "--yes")


if __name__ == "__main__":
    main(CLUSTER.up)
