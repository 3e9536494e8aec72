#!/usr/bin/env python3
"""holdfastctl config export and config import, on files in a temporary directory. Usage: test_ctl_config.py HOLDFASTCTL"""
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.path.append(os.path.join(os.path.dirname(__file__), "../../support"))
sys.path.append(os.path.join(os.path.dirname(__file__), "../../../tools/local"))
from holdfastctl import Holdfastctl, clean_environment  # noqa: E402
from terminal import Terminal  # noqa: E402

CTL = os.path.abspath(sys.argv.pop(1))
OK, FAILURE, USAGE = range(3)
PASSPHRASE = "correct horse battery"
ENVIRONMENT = clean_environment()
REFERENCED = ("root key", "pgpass", "ca.pem", "relay.url", "relay.pgpass", "servers", "b.key", "words/de.json",
              "tls.pem", "tls.key")
# Release 0.4.0 exported these files of /srv/shop as OLD_EXPORT. The content of each is its name, unless it is an identity.
OLD_EXPORT = pathlib.Path(__file__).resolve().with_name("export-0.4.0.config")
CONFIGURATION = ("node.ini", "keys/identity", "lock/pgpass", "data/root.key")
NODE = ("identity", "lock", "log/0000000000000001.wal", "log/0000000000000002.tmp", "checkpoint/CURRENT",
        "checkpoint/gen-00000001/data.mdb", "checkpoint/gen-00000001/lock.mdb")
BACKUP = ("lock", f"log-{1:020}.log", f"snapshot-{1:020}.snapshot", f"snapshot-{2:020}.snapshot.part",
          f"postgres-{1:020}-main.dump", f"postgres-{1:020}-main.dump.sha256")
STORED = (*(f"{folder}/{name}" for folder in ("data", "data.damaged-2026") for name in NODE),
          *(f"disk/copies/cluster/{name}" for name in BACKUP), "recover.bundle")


def write(path, text, mode=0o600):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding="utf-8")
    path.chmod(mode)


def write_shop(top, names, suffix=""):
    for name in names:
        is_identity = name in STORED and name.endswith("/identity")
        write(top / name, ("holdfast-node 2\n" if is_identity else name) + suffix)


def tree(top):
    """Mode, owner, group and content of everything below a directory."""
    return {str(p.relative_to(top)): (p.stat().st_mode, p.stat().st_uid, p.stat().st_gid, p.is_file() and p.read_bytes())
            for p in top.rglob("*")}


class Config(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.base = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())).resolve()
        cls.host, cls.file, cls.passphrase = cls.base / "host", cls.base / "export", cls.base / "passphrase"
        cls.etc, other = cls.host / "etc", cls.host / "other"
        write(cls.passphrase, PASSPHRASE + "\n")
        for name in REFERENCED:
            write(other / name, f"content of {name}")
        write(other / "relay.url", f"host=db passfile={other}/relay.pgpass sslrootcert=system\n")
        write(other / "servers", f"# c host=c sslkey={other}/none\nb postgresql://db2/shop?sslkey={other}/b%2Ekey\n")
        write(cls.etc / "node.ini", f"""[holdfastd]
Root_Key_File = "{other}/root key" # quoted
postgres-url = postgresql://db/shop?passfile={other}/pgpass&sslrootcert={other}/words/../ca.pem ; a comment
postgres-servers-file: {other}//servers
; cluster-key-file = {other}/none
data-dir = {other}/none
""", 0o644)
        write(cls.etc / "more/gateway.ini", f"words-dir = {other}/words\r\ntrace-file = {other}/none\r\n"
              f"tls-cert-file = {other}/tls.pem\r\ntls-key-file = {other}/tls.key\r\n", 0o640)
        write(cls.etc / "relay.ini", f"postgres-url-file = {other}/relay.url\n")
        write(cls.etc / "empty", "")
        write(cls.host / "shop.key", "given as an operand")
        write(cls.base / "target", "behind a link")
        (cls.etc / "link").symlink_to(cls.base / "target")
        cls.etc.chmod(0o750)
        if os.geteuid() == 0:
            shutil.chown(other / "pgpass", "daemon", "daemon")
            os.chown(other / "b.key", 54321, 54321)  # no name
        cls.expected = tree(cls.host)
        write(other / "unrelated", "nothing refers to this")
        cls.exported = cls.ctl(OK, "export", cls.file, "host/shop.key", "--config-dir", cls.etc)

    @classmethod
    def ctl(cls, status, *words, says="", passphrase=None):
        """Returns the result for each path."""
        done = Holdfastctl(CTL).ctl("config", *words, "--passphrase-file", passphrase or cls.passphrase, "-o", "json",
                                    status=status, says=says, cwd=cls.base)
        return {row["path"]: row["result"] for row in json.loads(done.stdout or "[]")}

    def setUp(self):
        self.root = pathlib.Path(tempfile.mkdtemp(dir=self.base))
        self.new_host = self.root / self.host.relative_to("/")

    def restore(self, status, *words, **more):
        return self.ctl(status, "import", self.file, "--root", self.root, *words, **more)

    def test_round_trip(self):
        self.assertEqual(self.file.stat().st_mode & 0o777, 0o600)
        self.assertLessEqual({f"{self.host}/other/{name}" for name in REFERENCED}, set(self.exported))
        self.assertEqual({self.restore(OK, "--dry-run")[path] for path in self.exported}, {"create"})
        self.assertEqual(tree(self.root), {})
        self.restore(OK)
        self.assertEqual(tree(self.new_host), self.expected)

    def test_files_that_exist(self):
        etc, outside = self.new_host / "etc", self.root / "outside"
        shutil.copytree(self.host, self.new_host, ignore=shutil.ignore_patterns("unrelated"))
        for path in (etc / "node.ini", self.root / "usr/share/doc/holdfast/examples/node.ini"):
            write(path, "an unedited example")
        write(etc / "relay.ini", "edited")
        write(outside, "must stay")
        (etc / "link").unlink()
        (etc / "link").symlink_to(outside)
        (etc / "empty").chmod(0o666)
        etc.chmod(0o755)
        before = tree(self.root)
        results = self.restore(USAGE, says="2 files with different content")
        names = ("node.ini", "relay.ini", "link", "empty", "more/gateway.ini")
        self.assertEqual([results[str(self.etc / name)] for name in names],
                         ["update", "replace", "replace", "update", "unchanged"])
        self.assertEqual(tree(self.root), before)
        self.restore(OK, "--confirm", "replace")
        self.assertEqual(tree(self.new_host), self.expected)
        self.assertEqual(outside.read_text(), "must stay")

    def test_a_link_in_place_of_a_directory(self):
        self.new_host.mkdir(parents=True)
        (self.root / "outside").mkdir()
        (self.new_host / "other").symlink_to(self.root / "outside")
        before = tree(self.root)
        self.restore(FAILURE, "--yes", says="other: it is a symbolic link")
        self.assertEqual(tree(self.root), before)

    def test_a_wrong_passphrase_and_a_truncated_file(self):
        write(self.base / "wrong", "not the passphrase")
        self.restore(FAILURE, passphrase=self.base / "wrong", says="the passphrase is wrong")
        (self.base / "short").write_bytes(self.file.read_bytes()[:-1])
        self.ctl(FAILURE, "import", self.base / "short", "--root", self.root, says="damaged or truncated")
        self.assertEqual(tree(self.root), {})

    def test_what_cannot_be_read(self):
        file = self.root / "export"
        write(self.root / "node.ini", f"root-key-file = {self.root}/missing\n")
        os.mkfifo(self.root / "pipe")
        with open(self.root / "large", "wb") as large:
            large.truncate(17 << 20)
        results = self.ctl(FAILURE, "export", file, "--config-dir", self.root, says="1 file, and 3 paths could not be read")
        self.assertEqual(set(results), {str(self.root), f"{self.root}/node.ini"})
        before = file.read_bytes()
        self.ctl(FAILURE, "export", file, "--config-dir", self.root, says=f"missing, named in {self.root}/node.ini")
        self.assertEqual(file.read_bytes(), before)

    def run_in_context(self, folder, *words):
        write(folder / "ctl.ini", f"endpoints = 127.0.0.1:1\ncluster-key-file = {folder}/ctl.ini\n", 0o644)
        return subprocess.run([CTL, *words], capture_output=True, text=True, cwd=self.root, stdin=subprocess.DEVNULL, check=False,
                              env={**ENVIRONMENT, "HOLDFAST_CONTEXT": str(folder / "ctl.ini")})

    def test_the_context_names_the_installation(self):
        shop = self.root / "shop"
        write(shop / "setup.json", "{}")
        write(shop / "root.key", "01" * 32 + "\n")
        export = ("config", "export", "export", "--passphrase-file", self.passphrase, "-o", "json")
        done = self.run_in_context(shop, *export)
        self.assertEqual(done.returncode, OK, done.stderr)
        self.assertIn(f"{shop}/root.key", done.stdout)
        self.assertNotIn(f"{shop}/root.key", self.run_in_context(shop, *export, "--config-dir", self.etc).stdout)
        done = self.run_in_context(shop, "credential", "create", "viewer/ada", "ada.credential")
        self.assertEqual(done.returncode, OK, done.stderr)

    def test_a_context_file_alone_is_no_installation(self):
        write(self.root / "home/root.key", "01" * 32 + "\n")
        write(self.root / "home/backup.conf", "")
        done = self.run_in_context(self.root / "home", "credential", "create", "viewer/ada", "missing/ada.credential")
        self.assertIn("missing/ada.credential" if os.access("/etc/holdfast/root.key", os.R_OK) else "/etc/holdfast", done.stderr)

    def test_root_is_advised_only_against_a_permission(self):
        def export(directory):
            drop = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"] if os.geteuid() == 0 else []
            return subprocess.run([*drop, top / "holdfastctl", "config", "export", top / "export", "--config-dir", directory],
                                  capture_output=True, text=True, env=ENVIRONMENT, stdin=subprocess.DEVNULL, check=False).stderr
        top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))
        top.chmod(0o755)
        shutil.copy(CTL, top)
        write(top / "shop/root.key", "", 0)
        (top / "shop").chmod(0o755)
        self.assertIn(f"as root, with --config-dir {top}/shop", export(top / "shop"))
        self.assertIn("try: the same command with --config-dir DIR", export(top / "missing"))

    def test_data_and_backups_are_not_exported(self):
        shop = self.root / "shop"
        write_shop(shop, CONFIGURATION + STORED)
        os.truncate(shop / "data" / NODE[2], 17 << 20)
        (shop / "disk/copies/checkout").mkdir()
        (shop / "backup").symlink_to(shop / "disk/copies")
        results = self.ctl(OK, "export", self.root / "export", "--config-dir", shop, says=f"{shop}/backup is left out")
        self.assertEqual(set(results), {str(shop / name) for name in (*CONFIGURATION, "", "keys", "lock", "data")})

    def test_data_and_backups_are_not_imported(self):
        shop = self.root / "srv/shop"
        self.ctl(OK, "import", OLD_EXPORT, "--root", self.root, says="/srv/shop/disk is left out")
        self.assertEqual(set(tree(shop)), {*CONFIGURATION, "keys", "lock", "data"})
        write_shop(shop, STORED, "has changed since the export")
        before = tree(shop)
        self.ctl(OK, "import", OLD_EXPORT, "--root", self.root, "--yes")
        self.assertEqual(tree(shop), before)

    def test_refusals(self):
        self.ctl(USAGE, "export", self.host / "shop.key", "--config-dir", self.etc, says="is not an earlier export")
        self.ctl(FAILURE, "export", self.root / "export", "--config-dir", self.root, says="no file was found")
        write(self.base / "weak", "short")
        self.ctl(USAGE, "export", self.root / "export", "--config-dir", self.etc, passphrase=self.base / "weak",
                 says="at least 12")
        self.assertEqual(tree(self.root), {})

    def test_at_a_terminal(self):
        """The new export replaces an earlier one in the same directory, and does not contain it."""
        file = self.root / "export"
        shutil.copy(self.file, file)
        write(self.root / "key", "a key")
        for again, status in (("another passphrase", USAGE), (PASSPHRASE, OK)):
            terminal = Terminal([CTL, "config", "export", str(file), "--config-dir", str(self.root)], ENVIRONMENT)
            terminal.wait_for("Passphrase: ")
            terminal.type(PASSPHRASE + "\n")
            self.assertNotIn(PASSPHRASE, terminal.wait_for("Repeat the passphrase: "))
            terminal.type(again + "\n")
            self.assertEqual(terminal.finish()[0], status)
        self.assertEqual(self.ctl(OK, "import", file, "--dry-run"),
                         {str(self.root): "unchanged", f"{self.root}/key": "unchanged"})


if __name__ == "__main__":
    unittest.main(verbosity=2)
