"""testssl.sh finds nothing above the severity "low". Needs root, for a network of its own.

    scan.py BUILD [NAME …]        only the tests with these names
"""
import json
import os
import pathlib
import subprocess

import harness
import hosts
from certificates import ECDSA, RSA
from cluster import Cluster

BUILD = harness.build()


def scan(key):
    cluster = Cluster(BUILD, nodes=1, gateway_options=["--hsts", "365d", "--workers", "2"], https=True)
    stage = cluster.stage
    # testssl.sh expects an authority to name a revocation list, but does not fetch it.
    stage.authority.issue(stage.path("tls.pem"), stage.path("tls.key"), key=key,
                          extension="crlDistributionPoints=URI:http://localhost/authority.crl")
    with cluster:
        report = pathlib.Path(stage.path("report.json"))
        done = subprocess.run(["testssl", "--quiet", "--color", "0", "--warnings", "off", "--nodns", "none", "--ip", "127.0.0.1",
                               "--add-ca", stage.authority.file, "--jsonfile", report,
                               f"https://localhost:{stage.ports['public']}/livez"],
                              env={"PATH": os.environ["PATH"]}, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              check=False)
        assert report.exists(), done.stdout + done.stderr
        findings = json.loads(report.read_text())
        stage.expect(200, "GET", "/livez")
    for finding in findings:
        if finding["severity"] not in ("OK", "INFO"):
            print(finding["severity"], finding["id"], finding["finding"])
    severities = {finding["id"]: finding["severity"] for finding in findings}
    for name in "TLS1_2", "TLS1_3", "cert_chain_of_trust", "HSTS_time", "heartbleed", "RC4":
        assert severities.get(name) == "OK", (name, done.stdout)
    assert not [finding for finding in findings if finding["severity"] in ("MEDIUM", "HIGH", "CRITICAL", "FATAL")]


def test_ecdsa():
    scan(ECDSA)


def test_rsa():
    scan(RSA)


if __name__ == "__main__":
    hosts.enter_or_skip()
    harness.run_tests(globals())
