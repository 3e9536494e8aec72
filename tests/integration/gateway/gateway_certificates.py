"""The gateway's certificate: files as people save them, files that are wrong, and renewal while it serves.

    gateway_certificates.py GATEWAY NODE [NAME …]        only the tests with these names
"""
import concurrent.futures
import os
import pathlib
import ssl
import subprocess
import threading
import time

import harness  # noqa: F401
from certificates import DAY_S, RSA
from clients.metrics import metric
from clusters.gateway import run_gateway_tests
from processes import PATIENCE_S, wait_until

RELOAD_FAILED = "holdfast_tls_certificate_reload_failed"


def issue(stage, **how):
    """Returns a new certificate and its key."""
    files = stage.path("new.pem"), stage.path("new.key")
    stage.authority.issue(*files, **how)
    return tuple(pathlib.Path(file).read_bytes() for file in files)


def install(stage, chain, key, name="tls"):
    pathlib.Path(stage.path(f"{name}.pem")).write_bytes(chain)
    pathlib.Path(stage.path(f"{name}.key")).write_bytes(key)


def served(stage):
    with stage.connect("public") as wire:
        return ssl.DER_cert_to_PEM_cert(wire.socket.getpeercert(True)).encode()


def openssl(data, *arguments):
    return subprocess.run(["openssl", *arguments], input=data, capture_output=True, check=True).stdout


def check_config(stage, *options):
    argv = stage.gateway_argv(["127.0.0.1:1"])
    return subprocess.run([*argv[:argv.index("--tls-cert-file")], *options, "--check-config"], capture_output=True, text=True,
                          timeout=PATIENCE_S, check=False)


def check_files(stage, chain, key):
    install(stage, chain, key, "other")
    return check_config(stage, "--tls-cert-file", stage.path("other.pem"), "--tls-key-file", stage.path("other.key"))


def test_files_as_people_save_them(stage):
    chain, key = issue(stage)
    issuer = pathlib.Path(stage.authority.file).read_bytes()
    rsa_chain, rsa_key = issue(stage, key=RSA)
    bom = "\ufeff".encode()
    for name, files in {
        "with the issuer": (chain + b"\n" + issuer, key),
        "Windows": (bom + (chain + issuer).replace(b"\n", b"\r\n"), bom + key.replace(b"\n", b"\r\n")),
        "no last newline": (chain.rstrip(), key.rstrip()),
        "with a description": (openssl(chain, "x509", "-text"), b"Bag Attributes\n" + key),
        "one file, key first": (key + chain + issuer,) * 2,
        "one file, key last": (chain + issuer + key,) * 2,
        "traditional EC": (chain, openssl(b"", "ecparam", "-name", "P-256") + openssl(key, "pkey", "-traditional")),
        "traditional RSA": (rsa_chain, openssl(rsa_key, "pkey", "-traditional")),
    }.items():
        done = check_files(stage, *files)
        assert done.returncode == 0, (name, done.stderr)


def test_wrong_files_are_explained(stage):
    chain, key = issue(stage)
    issuer = pathlib.Path(stage.authority.file).read_bytes()
    for files, explanation in [
        ((chain, issue(stage)[1]), "other.key: the key does not belong to the first certificate in"),
        ((chain, issue(stage, key=RSA)[1]), "other.key: the key does not belong"),
        ((issuer + chain, key), "own certificate must come first"),
        (issue(stage, begins_in_s=-2 * DAY_S, expires_in_s=-DAY_S), "other.pem: the certificate for localhost expired at 2"),
        (issue(stage, begins_in_s=DAY_S), "is not valid before"),
        (issue(stage, key=("rsa:1024",)), "at least 2048 bits"),
        ((key, chain), "other.pem: the file has no complete certificate"),
        ((chain, chain), "other.key: the file has no complete private key"),
        ((openssl(chain, "x509", "-outform", "der"), key), "in PEM format"),
        ((chain.decode().encode("utf-16"), key), "in PEM format"),
        ((chain[:300], key), "no complete certificate"),
        ((chain + issuer[:300], key), "an intermediate certificate is damaged"),
        ((chain.rstrip() + issuer, key), "no complete certificate"),
        ((chain, openssl(key, "pkey", "-aes128", "-passout", "pass:secret")), "encrypted with a passphrase"),
        ((b"", key), "other.pem: the file is empty"),
        ((chain * 1000, key), "larger than 65536 bytes"),
    ]:
        done = check_files(stage, *files)
        assert done.returncode == 1 and explanation in done.stderr, (explanation, done.stderr)
    os.mkfifo(stage.path("pipe"))
    for path, explanation in ("nothing", "No such file"), ("pipe", "not a regular file"), ("authority", "not a regular file"):
        done = check_config(stage, "--tls-cert-file", stage.path("tls.pem"), "--tls-key-file", stage.path(path))
        assert done.returncode == 1 and explanation in done.stderr, done.stderr
    done = check_config(stage, "--tls-cert-file", stage.path("tls.pem"))
    assert done.returncode == 1 and "needs both" in done.stderr


def test_renewal_loses_no_request(stage):
    stop = threading.Event()
    kept = stage.connect("public")

    def press():
        count = 0
        while not stop.is_set() or count == 0:
            stage.expect(200, "GET", "/livez")
            stage.expect(200, "GET", "/livez", wire=kept)
            count += 1
            time.sleep(0.005)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        pressing = pool.submit(press)
        try:
            for days, how in (30, {"key": RSA}), (60, {}):
                chain, key = issue(stage, expires_in_s=days * DAY_S, **how)
                install(stage, chain, key)
                assert wait_until(lambda: served(stage) == chain, every_s=0.1)
                expiry = metric(stage, "holdfast_tls_certificate_expiry_timestamp_seconds")
                assert abs(expiry - time.time() - days * DAY_S) < DAY_S
        finally:
            stop.set()
        pressing.result()


def test_wrong_renewal_keeps_the_old_certificate(stage):
    old = served(stage)
    chain, key = issue(stage)
    install(stage, chain, issue(stage)[1])
    stage.gateway.wait_for("does not belong.*the previous certificate stays in use")
    assert served(stage) == old and wait_until(lambda: metric(stage, RELOAD_FAILED) == 1)
    stage.gateway.reload("not reloaded: the certificate")
    install(stage, *issue(stage, begins_in_s=-2 * DAY_S, expires_in_s=-DAY_S))
    stage.gateway.wait_for("expired at.*the previous certificate stays in use")
    assert served(stage) == old
    install(stage, chain, key)
    assert wait_until(lambda: served(stage) == chain and metric(stage, RELOAD_FAILED) == 0, every_s=0.1)


if __name__ == "__main__":
    run_gateway_tests(globals(), https=True)
