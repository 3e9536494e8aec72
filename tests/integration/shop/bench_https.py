#!/usr/bin/env python3
"""holdfast-bench loads a gateway that serves HTTPS, and sends its keys only to a server with a valid certificate.

    bench_https.py BUILD
"""
import json
import os
import pathlib
import subprocess
import tempfile

import harness  # noqa: F401
from certificates import Authority
from demo_cluster import BUILD, bare_demo

ORDERS = ["orders", "--connections", "4", "--rate", "200", "--warmup", "0s", "--duration", "500ms"]


def check(base: pathlib.Path, trusted: str) -> None:
    def bench(authority: str, *arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([BUILD + "/tools/bench/holdfast-bench", *arguments, "--state", base / "demo/demo.json", "--json"],
                              env={**os.environ, "SSL_CERT_FILE": authority}, capture_output=True, text=True, timeout=200,
                              check=False)

    done = bench(trusted, *ORDERS)
    assert done.returncode == 0 and json.loads(done.stdout)["granted"] > 0, done

    url = json.loads((base / "demo/demo.json").read_text())["addresses"]["url"]
    for done, reason in ((bench(Authority(base / "other").file, *ORDERS, "--no-setup"), "certificate is not accepted"),
                         (bench(trusted, *ORDERS, "--url", url.replace("127.0.0.1", "[::ffff:7f00:1]")), "mismatch")):
        assert done.returncode == 1 and reason in done.stderr, done


def main() -> None:
    with tempfile.TemporaryDirectory(prefix="holdfast-bench-https-") as name:
        base = pathlib.Path(name)
        authority = Authority(base / "authority")
        authority.issue(f"{base}/tls.pem", f"{base}/tls.key")
        (base / "gateway.ini").write_text(f"[holdfast-gateway]\ntls-cert-file = {base}/tls.pem\ntls-key-file = {base}/tls.key\n")
        with bare_demo("--nodes", 1, "--no-postgres", "--no-backup", "--gateway-config", base / "gateway.ini") as folder:
            check(pathlib.Path(folder), authority.file)


if __name__ == "__main__":
    main()
