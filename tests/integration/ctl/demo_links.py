#!/usr/bin/env python3
"""The keys of `holdfastctl demo up`, and what can be read on its links. Arguments: see ctl_case.py.

Run by root, the tests have a network namespace of their own, in which they capture the demo's traffic.
"""
import concurrent.futures
import itertools
import os
import pathlib
import signal

import harness  # noqa: F401
from clients.web import fetch
from overheard import enter_network, overheard

CAN_CAPTURE = enter_network()  # before ctl_case takes its argument

from certificates import Authority  # noqa: E402
from ctl_case import BASE, Case, Demo, main  # noqa: E402
from link_keys import LinkKeys  # noqa: E402
from processes import start_time, wait_until  # noqa: E402
from programs import write_private  # noqa: E402

BUYER = "buyer-4711"


def place_order(demo, url, number, tls=None):
    key = pathlib.Path(demo.info["secrets"]["backend_key_file"]).read_text().strip()
    body = {"sale_id": "S", "user_id": f"{BUYER}-{number}", "lines": [{"sku": "A", "quantity": 1}]}
    fetch(url + "/v1/orders", body=body, headers={"Authorization": f"Bearer {key}", "Idempotency-Key": f'"{number}"'},
          status=201, tls=tls)


def kill(demo, name):
    pid = demo.pid(name)
    os.kill(pid, signal.SIGKILL)
    assert wait_until(lambda: start_time(pid) is None)


class Links(Case):
    def start(self, demo):
        self.addCleanup(demo.down)
        demo.up()
        demo.ctl_json("sku", "put", "A")
        demo.ctl_json("sku", "adjust", "A", "1000000")
        demo.ctl_json("sale", "put", "S", "--currency", "EUR", "--offer", "A=100", "--opens", "-1m", "--closes", "+1h")
        return demo

    def capture(self, demo):
        """Returns what was sent to the Raft ports and to the client ports of the nodes during 20 orders or more."""
        if not CAN_CAPTURE:
            self.skipTest("capturing packets is not permitted")
        ports = [{node[kind] for node in demo.state()["nodes"]} for kind in ("raft_port", "node_port")]
        urls, numbers, heard, placed = itertools.cycle(demo.info["urls"].split(",")), itertools.count(), [b"", b""], 0
        with concurrent.futures.ThreadPoolExecutor() as pool:
            while placed < 20 or min(map(len, heard)) < 10000:
                captures = [pool.submit(overheard, some) for some in ports]
                while not all(capture.done() for capture in captures):
                    place_order(demo, next(urls), next(numbers))
                    placed += 1
                heard = [before + capture.result() for before, capture in zip(heard, captures)]
                self.assertLess(placed, 100000, "nothing is captured")
        return heard

    def test_a_new_demo_is_encrypted(self):
        demo = self.start(Demo("new", "--no-postgres", "--gateways", "2"))
        credential = pathlib.Path(demo.info["secrets"]["cluster_key_file"])
        self.assertIn(f"export HOLDFAST_CLUSTER_KEY_FILE={credential}\n", pathlib.Path(demo.info["env"]).read_text())
        keys = LinkKeys.in_folder(os.path.join(demo.dir, "secrets"))
        demo.ctl_json("credential", "create", "admin/local", os.path.join(BASE, "made"), "--root-key-file", keys.node_file)
        self.assertEqual(credential.read_text(), pathlib.Path(BASE, "made").read_text())
        for name, row in demo.state()["processes"].items():
            words = pathlib.Path(f"/proc/{row['pid']}/cmdline").read_text().split("\0")
            is_node = name.startswith("node-")
            self.assertEqual((keys.node_file in words, "--cluster-key-file" in words), (is_node, not is_node), name)
        for name, expected in (("gateway", "admin/gateway-1"), ("gateway-2", "gateway/gateway-2")):
            self.assertIn(f"credential={expected}", pathlib.Path(demo.dir, f"log/{name}.log").read_text())
        for heard in self.capture(demo):
            self.assertFalse(BUYER.encode() in heard, "a buyer's id is in clear text")

    def test_a_demo_with_a_cluster_key_keeps_it(self):
        """It also shows that a capture finds the buyer on links that are not encrypted."""
        demo = Demo("old", "--no-postgres")
        key = os.path.join(demo.dir, "secrets/cluster-key")
        os.makedirs(os.path.dirname(key), 0o700)
        write_private(key, os.urandom(32).hex())
        self.start(demo)
        self.assertEqual(demo.info["secrets"]["cluster_key_file"], key)
        demo.ctl("demo", "up", "--dir", demo.dir, says="not encrypted")
        for heard in self.capture(demo):
            self.assertTrue(BUYER.encode() in heard)

    def test_a_certificate_in_the_gateway_configuration(self):
        """The URLs describe the gateways that run, and not what the file says now."""
        authority = Authority(os.path.join(BASE, "authority"))
        chain, key, config = (os.path.join(BASE, name) for name in ("tls.pem", "tls.key", "gateway.ini"))
        authority.issue(chain, key)
        write_private(config, f"[holdfast-gateway]\ntls-cert-file = {chain}\ntls-key-file = {key}\n")
        demo = self.start(Demo("https", "--no-postgres", "--no-backup", "--nodes", "1", "--gateways", "2",
                               "--gateway-config", config))
        for number, url in enumerate(demo.info["urls"].split(",")):
            self.assertRegex(url, "^https://")
            place_order(demo, url, number, authority.client_context())
        for name in ("HOLDFAST_URL", "HOLDFAST_ADMIN_URL"):
            self.assertIn(f"export {name}=https://", pathlib.Path(demo.info["env"]).read_text())
        write_private(config, f"[holdfast-gateway]\n# tls-cert-file = {chain}\n")
        kill(demo, "gateway")
        self.assertRegex(demo.up().info["urls"], "^http://[^,]*,https://")
        place_order(demo, demo.info["url"], 2)

    def test_a_root_key_in_the_node_configuration(self):
        """It takes effect in a new demo, and in a demo that had its own root key and was stopped."""
        root, config = os.path.join(BASE, "own.key"), os.path.join(BASE, "own.ini")
        write_private(root, os.urandom(32).hex())
        for name in ("own-new", "own-later"):
            demo = Demo(name, "--no-postgres", "--nodes", "1", "--node-config", config)
            self.addCleanup(demo.down)
            if name == "own-later":
                write_private(config, f"# root-key-file = {root}\n")
                self.assertTrue(demo.up().info["secrets"]["cluster_key_file"].endswith(".credential"))
                kill(demo, "node-1")
            write_private(config, f"root-key-file = {root}\n")
            demo.up()
            credential = os.path.join(BASE, name + ".credential")
            demo.ctl_json("credential", "create", "admin/own", credential, "--root-key-file", root)
            os.replace(credential, demo.info["secrets"]["cluster_key_file"])
            kill(demo, "gateway")
            demo.up().ctl_json("sku", "put", "A")
            self.assertIn("credential=admin/own", pathlib.Path(demo.dir, "log/gateway.log").read_text())


if __name__ == "__main__":
    main()
