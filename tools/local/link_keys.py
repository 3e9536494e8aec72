"""The keys with which the programs of a local cluster authenticate to its nodes.

By default a cluster is set up as docs/operations/credentials.md recommends: the nodes have a root key, every other program
has a credential of its own, and all links are encrypted. With cluster_key=True all programs share the old cluster key, and
no link is encrypted.

Credentials are derived here as in proto/credential.c, so that a gateway can be started without holdfastctl.
"""
import hashlib
import os
import re
from collections.abc import Iterable

import programs

ADMIN = "admin/local"  # the credential of holdfastctl
KEY_SETTING = re.compile(r"\s*(--)?(root|cluster)[-_]key[-_]file\b", re.IGNORECASE)


def credential_text(root_key: bytes, name: str) -> str:
    """What `holdfastctl credential create` writes."""
    def derive(label: str, subject: str) -> str:
        return hashlib.blake2b(f"{label}\0{subject}".encode(), digest_size=32, key=root_key).hexdigest()
    return f"{name} {derive('holdfast root key', '')[:8]} {derive('holdfast credential', name)}\n"


def needs_cluster_key(settings: Iterable[str]) -> bool:
    """Whether a cluster cannot be given a root key, because the user's settings (options, or lines of a configuration file)
    name a key file."""
    return any(map(KEY_SETTING.match, settings))


class LinkKeys:
    """The key files of one cluster. Credentials are stored beside node_file, which holds the key of the nodes."""

    def __init__(self, node_file: str, cluster_key: bool = False) -> None:
        self.node_file, self.cluster_key = node_file, cluster_key

    @classmethod
    def in_folder(cls, folder: str, cluster_key: bool = False) -> "LinkKeys":
        return cls(os.path.join(folder, "cluster.key" if cluster_key else "root.key"), cluster_key)

    def create(self) -> None:
        """Writes a random key for the nodes, unless they have one."""
        if not os.path.exists(self.node_file):
            programs.write_private(self.node_file, os.urandom(32).hex() + "\n")

    def node_options(self) -> list[str]:
        return ["--cluster-key-file" if self.cluster_key else "--root-key-file", self.node_file]

    def credential(self, name: str) -> str:
        """Returns the file that the owner of this name, such as "support/anna", passes as --cluster-key-file. The file is
        written on first use."""
        if self.cluster_key:
            return self.node_file
        path = os.path.join(os.path.dirname(self.node_file), name.replace("/", "-") + ".credential")
        if not os.path.exists(path):
            with open(self.node_file, encoding="ascii") as file:
                text = credential_text(bytes.fromhex(file.readline()), name)
            unique = f"{path}.{os.urandom(4).hex()}"  # several threads or processes may be the first
            programs.write_private(unique, text)
            os.rename(unique, path)
        return path

    def admin(self) -> str:
        return self.credential(ADMIN)

    def gateway(self, number: int = 1, administers: bool = True) -> str:
        """administers: stock, sales and refunds go through its administration listener, which needs the kind `admin`."""
        return self.credential(f"{'admin' if administers else 'gateway'}/gateway-{number}")
