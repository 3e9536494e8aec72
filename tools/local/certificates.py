"""A throwaway certificate authority for gateways on this machine. It needs the program `openssl`."""
from __future__ import annotations

import os
import pathlib
import ssl
import subprocess
import time
from collections.abc import Sequence

DAY_S = 86400
ECDSA = ("ec", "-pkeyopt", "ec_paramgen_curve:P-256")
RSA = ("rsa:2048",)
LOCAL_NAMES = ("DNS:localhost", "IP:127.0.0.1")

# `openssl ca` is the only command of OpenSSL 3.0 that takes arbitrary dates.
CONFIGURATION = """
[ca]
default_ca = local
[local]
database = index
new_certs_dir = .
certificate = authority.pem
private_key = authority.key
default_md = sha256
rand_serial = yes
unique_subject = no
copy_extensions = copy
policy = any
[any]
commonName = supplied
"""


def _date(offset_s: float) -> str:
    return time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + offset_s))


class Authority:
    """Keeps its files in a folder of its own, and reuses those that it finds there."""

    def __init__(self, folder: str | os.PathLike[str]) -> None:
        self.folder = pathlib.Path(folder).resolve()
        self.file = str(self.folder / "authority.pem")  # what clients must trust
        if not os.path.exists(self.file):
            self.folder.mkdir(mode=0o700, parents=True, exist_ok=True)
            (self.folder / "index").touch()
            (self.folder / "ca.cnf").write_text(CONFIGURATION)
            self._openssl("req", "-x509", "-newkey", *ECDSA, "-nodes", "-keyout", "authority.key", "-out", self.file,
                          "-subj", "/CN=holdfast local authority", "-days", "3650",
                          "-addext", "keyUsage=critical,keyCertSign,cRLSign")

    def _openssl(self, *arguments: str) -> str:
        done = subprocess.run(["openssl", *arguments], cwd=self.folder, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise RuntimeError(f"openssl {arguments[0]} failed: {done.stderr}")
        return done.stdout

    def issue(self, chain_file: str, key_file: str, *, names: Sequence[str] = LOCAL_NAMES, key: Sequence[str] = ECDSA,
              begins_in_s: float = -DAY_S, expires_in_s: float = 90 * DAY_S, extension: str = "") -> None:
        """Writes a new key, and then its certificate."""
        request = self._openssl("req", "-new", "-newkey", *key, "-nodes", "-keyout", os.path.abspath(key_file),
                                "-subj", f"/CN={names[0].partition(':')[2]}", "-addext", f"subjectAltName={','.join(names)}",
                                "-addext", "extendedKeyUsage=serverAuth", *(("-addext", extension) if extension else ()))
        (self.folder / "request.pem").write_text(request)
        certificate = self._openssl("ca", "-batch", "-notext", "-config", "ca.cnf", "-in", "request.pem",
                                    "-startdate", _date(begins_in_s), "-enddate", _date(expires_in_s))
        pathlib.Path(chain_file).write_text(certificate)

    def client_context(self) -> ssl.SSLContext:
        return ssl.create_default_context(cafile=self.file)
