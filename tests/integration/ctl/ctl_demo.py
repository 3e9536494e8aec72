#!/usr/bin/env python3
"""holdfastctl demo: the life of a cluster on one machine. One test: ctl_case.py tells how."""
import glob
import json
import os
import shutil
import signal
import socket
import subprocess
import time
import urllib.error
import urllib.request

import harness  # noqa: F401
from ctl_case import BASE, CLUSTER, CTL, ENVIRONMENT, FAILURE, OK, REFUSED, USAGE, Case, Demo, main, remove_all, run
from processes import wait_until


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


def setUpModule():
    try:
        CLUSTER.up()
    except BaseException:
        remove_all()
        raise


def tearDownModule():
    remove_all()


class TheDemo(Case):
    def test_newest_released_format(self):
        shown = CLUSTER.json("cluster", "format")
        self.assertEqual({m["format_newest"] for m in shown["members"]}, {shown["format"]})
        self.assertEqual((shown["raise_to"], shown["not_released"]), (None, None))

    def test_up_is_idempotent(self):
        before = CLUSTER.state()["processes"]
        status, out, err = run("demo", "up", "--dir", CLUSTER.dir, "-o", "json")
        self.assertEqual(status, OK, err)
        self.assertTrue(json.loads(out)["already_up"])
        self.assertEqual(CLUSTER.state()["processes"], before)
        status, _, err = run("demo", "up", "--dir", CLUSTER.dir, "--nodes", "5")
        self.assertEqual(status, REFUSED, err)

    def test_the_backup_runs(self):
        dumps = os.path.join(CLUSTER.dir, "backup/*/postgres-*-main.dump")
        self.assertTrue(wait_until(lambda: glob.glob(dumps), 300, 0.1))  # its jobs have a low priority
        self.assertTrue(wait_until(lambda: json.loads(CLUSTER.run("status", "-o", "json")[1])["backup_state"] == "ok"))

    def test_monitoring_of_each_process(self):
        """Three nodes on one host have a port each, and demo status tells it."""
        status, out, _ = run("demo", "status", "--dir", CLUSTER.dir, "-o", "json")
        self.assertEqual(status, OK)
        addresses = {p["name"]: p["monitoring"] for p in json.loads(out) if p["monitoring"]}
        self.assertEqual(sorted(addresses), ["gateway", "node-1", "node-2", "node-3", "relay"])
        self.assertEqual(",".join(addresses[f"node-{i}"] for i in (1, 2, 3)), CLUSTER.info["monitoring"])
        ours = CLUSTER.json("version")
        self.assertRegex(ours["commit"], r"^([0-9a-f]{12}(\+changes)?|unknown)$")
        for name, address in addresses.items():
            with urllib.request.urlopen(f"http://{address}/version", timeout=30) as answer:
                told = json.load(answer)
            self.assertEqual(told["program"], "holdfastd" if name.startswith("node") else f"holdfast-{name}")
            self.assertEqual((told["version"], told["commit"]), (ours["version"], ours["commit"]))
        self.assertEqual({(n["version"], n["commit"]) for n in CLUSTER.json("endpoint", "status")},
                         {(ours["version"], ours["commit"])})

    def test_up_brings_back_what_was_killed(self):
        leader = CLUSTER.leader()
        CLUSTER.json("sku", "put", "x-sku")
        CLUSTER.json("sku", "adjust", "x-sku", "7")
        for name in (f"node-{leader}", "relay"):
            os.kill(CLUSTER.pid(name), signal.SIGKILL)
        self.assertEqual(CLUSTER.json("sku", "get", "x-sku")["available"], 7)  # the others go on
        status, out, _ = run("demo", "status", "--dir", CLUSTER.dir, "-o", "json")
        self.assertEqual(status, FAILURE)
        alive = {p["name"]: p["alive"] for p in json.loads(out)}
        self.assertEqual(sorted(n for n, up in alive.items() if not up), [f"node-{leader}", "relay"])
        CLUSTER.up()
        self.assertEqual(run("demo", "status", "--dir", CLUSTER.dir)[0], OK)
        self.expect(OK, "endpoint", "hash")
        self.expect(OK, "audit", says="all green")

    def test_a_shop_that_ended_is_started_again(self):
        for name, text in (("wrong.py", "raise SystemExit('it will not sell')"), ("shop.py", SHOP)):
            with open(os.path.join(BASE, name), "w") as f:
                f.write(text)
        demo = Demo("with-shop", "--nodes", "1", "--no-postgres")
        try:
            status, _, err = run("demo", "up", "--dir", demo.dir, *demo.options, "--shop", os.path.join(BASE, "wrong.py"))
            self.assertEqual(status, FAILURE, err)
            self.assertIn("it will not sell", err)
            demo.options += ("--shop", os.path.join(BASE, "shop.py"))
            demo.up()
            os.kill(demo.pid("shop"), signal.SIGKILL)
            demo.up()
            self.assertEqual(run("demo", "status", "--dir", demo.dir)[0], OK)
        finally:
            status, _, err = demo.down()
            self.assertEqual(status, OK, err)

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
                    with urllib.request.urlopen(url + "/readyz", timeout=30) as answer:
                        self.assertEqual(answer.status, 200)
                status, out, _ = run("demo", "status", "--dir", demo.dir, "-o", "json")
                self.assertEqual((status, [p["name"] for p in json.loads(out)]), (OK, ["node-1", *wanted, "backup"]))
        finally:
            status, _, err = demo.down()
            self.assertEqual(status, OK, err)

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
                demo.json("sku", "put", "one")
                demo.json("sku", "adjust", "one", "3")
            second.json("audit")
            third.json("audit")
            self.assertEqual(third.json("persist", "status")["configured"], False)
            self.expect(REFUSED, "sku", "get", "one")
            self.assertEqual(self.variables(second, third), self.variables(third))
            self.assertEqual(self.variables(third, second), self.variables(second))
            down, _, err = run("demo", "down", "--dir", third.dir)
            self.assertEqual(down, OK, err)
            self.assertEqual(run("demo", "status", "--dir", third.dir)[0], FAILURE)
            self.assertEqual(run("demo", "status", "--dir", second.dir)[0], OK)
            third.up()  # its data are still there
            self.assertEqual(third.json("sku", "get", "one")["available"], 3)
            home = second.state()["postgres"]["home"]
        finally:
            for demo in (second, third):
                status, out, err = demo.down()
                self.assertEqual(status, OK, err)
                self.assertFalse(os.path.exists(demo.dir))
        self.assertFalse(os.path.exists(home))
        self.assertEqual(run("demo", "status", "--dir", CLUSTER.dir)[0], OK)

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
        request = urllib.request.Request(CLUSTER.info["url"] + "/v1/skus",
                                         headers={"Authorization": "Bearer " + json.loads(made.stdout)["key"]})
        for attempt in range(100):
            try:
                with urllib.request.urlopen(request, timeout=30) as answer:
                    self.assertEqual(answer.status, 200)
                break
            except urllib.error.HTTPError as e:
                self.assertEqual(e.code, 401)
                self.assertLess(attempt, 99, "the key never counts")
                time.sleep(0.1)
        for name in ("USER_TOKEN_SECRET", "PAYMENT_SECRET", "BACKEND_KEY", "API_KEYS"):
            self.assertTrue(shell(f'cat "$HOLDFAST_{name}_FILE"').stdout)

    def test_no_api_keys_file(self):
        status, out, err = run("key", "list", "-o", "json", "--api-keys-file", os.path.join(BASE, "nothing"))
        self.assertEqual((status, json.loads(out)), (OK, []))
        self.assertIn(f"there is no file {BASE}/nothing", err)

    def test_refusals(self):
        empty = os.path.join(BASE, "empty")
        status, _, err = run("demo", "status", "--dir", empty)
        self.assertEqual(status, REFUSED)
        self.assertIn("--dir DIR", err)
        self.assertEqual(run("demo", "down", "--dir", empty)[0], REFUSED)
        os.mkdir(empty)
        self.assertEqual(run("demo", "down", "--dir", empty)[0], REFUSED)
        self.assertEqual(os.listdir(empty), [])
        status, _, err = run("demo", "down", "--dir", CLUSTER.dir, "--wipe")
        self.assertEqual(status, USAGE)
        self.assertIn("--confirm demo", err)
        self.assertEqual(run("demo", "up", "--dir", empty, "--no-postgres", "--postgres-url", "x")[0], USAGE)
        with open(os.path.join(empty, "demo.json"), "w") as f:
            f.write("{}")
        for command in ("up", "down", "status"):
            self.assertEqual(run("demo", command, "--dir", empty)[0], FAILURE)
        shutil.rmtree(empty)

    def test_it_starts_once_the_cause_is_mended(self):
        folder = os.path.join(BASE, "mended")
        words = os.path.join(folder, "words")
        up = ("demo", "up", "--dir", folder, "--nodes", "1")
        self.addCleanup(run, "demo", "down", "--dir", folder, "--wipe", "--yes")
        self.assertEqual(run(*up)[0], OK)
        self.assertEqual(run("demo", "down", "--dir", folder)[0], OK)
        os.mkdir(words)
        for text, status, said in (("{,}", FAILURE, "pl.json:1:2"), ("{}", OK, "it is up")):
            with open(os.path.join(words, "pl.json"), "w") as f:
                f.write(text)
            got, _, err = run(*up)
            self.assertEqual((got, said in err), (status, True), err)

    def test_a_cluster_that_cannot_start_says_why(self):
        broken = os.path.join(BASE, "broken")
        binaries = os.path.join(BASE, "binaries")
        os.mkdir(binaries)
        for name in ("holdfastd", "holdfast-gateway"):
            with open(os.open(os.path.join(binaries, name), os.O_WRONLY | os.O_CREAT, 0o755), "w") as f:
                f.write("#!/bin/sh\necho it will not work >&2\nexit 1\n")
        status, _, err = run("demo", "up", "--dir", broken, "--no-postgres", "--bin", binaries)
        self.assertEqual(status, FAILURE)
        self.assertIn("has ended", err)
        self.assertIn("it will not work", err)
        self.assertEqual(run("demo", "status", "--dir", broken)[0], FAILURE)
        self.assertEqual(run("demo", "down", "--dir", broken, "--wipe", "--yes")[0], OK)


if __name__ == "__main__":
    main()
