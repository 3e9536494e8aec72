#!/usr/bin/env python3
"""`holdfastctl setup --dir`: questions, files, repetition, bundles, and answers that are wrong or corrected.
tests/integration/setup has the same command on hosts with systemd.

Usage: setup_dir.py BUILD [TEST...]
"""
import contextlib
import hashlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

import harness  # noqa: F401
import own_network
from certificates import DAY_S, Authority
from holdfastctl import Holdfastctl, clean_environment
from private_pg import PrivatePostgres
from processes import wait
from skips import require_postgres
from terminal import Terminal

own_network.enter_or_skip()  # the ports are fixed
CTL = pathlib.Path(sys.argv.pop(1)).resolve() / "tools/ctl/holdfastctl"
ENVIRONMENT = clean_environment()
CLI = Holdfastctl(CTL)
ONE = ("--dir", "d", "--hosts", "localhost", "--postgres", "none", "--yes")
THREE = ("--dir", "d", "--hosts", "10.0.0.1,10.0.0.2,10.0.0.3", "--postgres", "none", "--yes")


def names_in(certificate):
    return subprocess.run(["openssl", "x509", "-noout", "-ext", "subjectAltName", "-in", certificate], capture_output=True,
                          text=True, check=True).stdout


def key_line(caller, key):
    return f"{caller} {hashlib.sha256(key.strip()).hexdigest()}\n".encode()


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="holdfast-setup-", dir="/var/tmp"))  # `check` refuses a tmpfs
        self.addCleanup(shutil.rmtree, self.folder)
        self.dir = self.folder / "d"

    @property
    def context(self):
        return {"HOLDFAST_CONTEXT": str(self.dir / "ctl.ini")}

    def setup(self, *words, stdin="", **environment):
        return subprocess.run([CTL, "setup", *map(str, words)], cwd=self.folder, env={**ENVIRONMENT, **environment},
                              input=stdin, capture_output=True, text=True, timeout=120, check=False)

    def finish(self, *words, **more):
        done = self.setup(*words, **more)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(done.stderr, r"ok +configuration +holdfast-gateway accepts .*/admin.ini")
        self.assertNotRegex(done.stderr, r"(?m)^(wrong|warning) +(configuration|certificate|key|postgresql|setup)")
        return done

    def tree(self):
        return {str(p.relative_to(self.folder)): p.read_bytes() if p.is_file() else None for p in self.folder.rglob("*")}

    def refuses(self, message, *words, **more):
        before = self.tree()
        done = self.setup(*words, **more)
        self.assertIn(done.returncode, (1, 2), done.stderr)
        self.assertIn(message, done.stderr)
        self.assertEqual(self.tree(), before)
        return done

    def edit(self, name, old, new):
        text = (self.dir / name).read_text()
        self.assertIn(old, text)
        (self.dir / name).write_text(text.replace(old, new))

    def correct(self, *words, **more):
        """Runs setup with these flags alone, and returns the names of the files that it has changed."""
        before = self.tree()
        self.printed = self.finish("--dir", "d", "--yes", *words, **more).stderr
        after = self.tree()
        self.assertEqual(json.loads(self.setup("--dir", "d", "--dry-run", "-o", "json", *words, **more).stdout), [])
        return {name[2:] for name in {*before, *after} if before.get(name, 0) != after.get(name, 0)} - {"setup.json"}

    def findings(self, subject):
        done = subprocess.run([CTL, "check", "-o", "json"], env={**ENVIRONMENT, "HOLDFAST_CONTEXT": str(self.dir / "ctl.ini")},
                              capture_output=True, text=True, check=False)
        return [row for row in json.loads(done.stdout) if row["subject"] == subject and row["verdict"] != "ok"]

    def follow(self, command, **environment):
        """Carries out advice word for word."""
        path = f"{CTL.parent}:{os.environ['PATH']}"
        done = subprocess.run(["bash", "-eo", "pipefail", "-c", command], env={**ENVIRONMENT, "PATH": path, **environment},
                              cwd=self.folder, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)

    @contextlib.contextmanager
    def serving(self):
        with subprocess.Popen([CTL, "serve", self.dir], env=ENVIRONMENT, stderr=subprocess.DEVNULL) as serve:
            try:
                yield
            finally:
                serve.terminate()

    def ctl(self, *words):
        return CLI.ctl(*words, environment={"HOLDFAST_CONTEXT": str(self.dir / "ctl.ini")})

    def wait_until_ready(self):
        ready = ["curl", "-sf", "--noproxy", "*", "-o", "/dev/null", "http://127.0.0.1:8082/readyz"]
        wait("a ready gateway", lambda: subprocess.run(ready, check=False).returncode == 0)

    def interrupt(self, *missing):
        """Leaves what a setup leaves that is killed before it has written these files."""
        record = self.dir / "setup.json"
        record.write_text(json.dumps({**json.loads(record.read_text()), "progress": "answered"}))
        shutil.rmtree(self.dir / "data")
        for name in missing:
            (self.dir / name).unlink()
        (self.dir / ".holdfast-0123456789ab").write_text("secret")


class OneHost(Case):
    def test_plan_files_and_repetition(self):
        plan = self.setup(*ONE, "--dry-run", "-o", "json")
        self.assertEqual([row["step"] for row in json.loads(plan.stdout)], [1, 2, 3])
        self.assertIn("is on the same disk as the data", plan.stderr)
        self.assertEqual(self.tree(), {})
        self.refuses("This needs confirmation", *ONE[:-1])

        summary = json.loads(self.finish(*ONE, "--domain", "https://shop.example/", "-o", "json").stdout)
        self.assertEqual(summary["url"], "https://shop.example:8443")
        public = {p.name for p in self.dir.iterdir() if p.stat().st_mode & 0o077}
        self.assertEqual(public, {"setup.json", "self-signed.crt", "node.ini", "gateway.ini", "admin.ini", "ctl.ini",
                                  "backup.conf"})
        self.assertNotIn("PRIVATE", (self.dir / "self-signed.crt").read_text())
        self.assertTrue((self.dir / "gateway.credential").read_text().startswith("gateway/"))
        self.assertIn("state told", (self.dir / "data/identity").read_text())

        # The printed variable leads other commands to this installation.
        CLI.ctl("key", "add", "anna", "support", environment={"HOLDFAST_CONTEXT": str(self.dir / "ctl.ini")})
        self.assertIn("\nanna support ", (self.dir / "api-keys").read_text())

        # What the administrator has changed or taken away stays so.
        (self.dir / "shop.key").unlink()
        with open(self.dir / "gateway.ini", "a", encoding="utf-8") as file:
            file.write("hsts = 5m\n")
        before = self.tree()
        self.assertIn("already set up", self.finish(*ONE).stderr)
        self.assertEqual(self.tree(), before)
        missing = self.setup(*ONE, HOLDFAST_CONTEXT="/no/ctl.ini")
        self.assertEqual((missing.returncode, missing.stdout), (2, ""))
        self.refuses("cannot reach a node at 127.0.0.1", "--dir", "d", "--hosts", "localhost,b,c")

        configuration = self.dir / "backup.conf"
        configuration.write_text(configuration.read_text().replace("/d/backup\n", "/moved\n"))
        done = self.finish(*ONE, "--backup-dir", "d/backup", "-o", "json")
        self.assertEqual(json.loads(done.stdout)["backup_dir"], str(self.folder / "moved"))
        self.assertIn("only repeats the earlier answer", done.stderr)
        self.assertTrue((self.folder / "moved").is_dir())

        # Without its data, the host never gets the permission to found a cluster again.
        shutil.rmtree(self.dir / "data")
        for _ in range(2):
            done = self.setup(*ONE, "--listen-admin", "127.0.0.1:8181")
            self.assertEqual(done.returncode, 1)
            self.assertNotIn("restart it", done.stderr)
            self.assertIn("is missing. setup did not start", done.stderr)
            self.assertEqual(list((self.dir / "data").iterdir()), [])

    def test_an_interrupted_run_keeps_its_secrets(self):
        self.dir.mkdir()
        (self.dir / ".holdfast-notes").write_text("mine")
        self.finish(*ONE)
        whole = self.tree()
        self.assertEqual(whole["d/.holdfast-notes"], b"mine")
        self.interrupt("api-keys", "self-signed.crt", "gateway.credential", "backup.credential", "node.ini", "backup.conf")
        self.finish("--dir", "d", "--yes")
        self.assertEqual(self.tree(), whole)

        # The answer that made it fail can be corrected.
        self.interrupt("self-signed.crt", "admin.ini", "backup.conf")
        self.finish(*ONE, "--domain", "other.example:9443", "--backup-dir", "disk")
        self.assertEqual({name for name, content in self.tree().items() if content != whole.get(name)},
                         {"d/gateway.ini", "d/backup.conf", "d/tls.pem", "d/tls.pem.1", "d/self-signed.crt", "d/setup.json"})
        self.assertIn("DNS:other.example", names_in(self.dir / "self-signed.crt"))

    def test_questions(self):
        terminal = Terminal([CTL, "setup", "--dir", self.dir], ENVIRONMENT)
        for prompt, answer in (("hosts [", "a,b"), ("needs 1, 3, 5 or 7 hosts", "localhost"),
                               ("domain [127.0.0.1]: ", " shop.example:9443 "), ("certificate [self-signed]: ", "selfsigned"),
                               ("No such file", ""), ("postgres: ", "postgresql://a:b@localhost:1/c"),
                               ("cannot connect", "none"), ("backup-dir [", f"{CTL}/backup"), ("is not a directory", ""),
                               ("shop-system [no]: ", "maybe"), ("neither yes nor no", "Y"),
                               ("Type setup to continue: ", "setup")):
            seen = terminal.wait_for(prompt)
            self.assertEqual(self.tree(), {})
            terminal.type(answer + "\n")
        self.assertIn("Plan:", seen)
        self.assertIn("https://shop.example:9443", terminal.finish()[1])
        self.assertTrue((self.dir / "gateway.credential").read_text().startswith("shop/host-1 "))
        self.assertIn(key_line("shop-system shop", (self.dir / "shop-system.key").read_bytes()), self.tree()["d/api-keys"])

    def test_an_own_key_with_the_same_name_stays(self):
        self.finish(*ONE)
        self.ctl("key", "add", "shop-system", "shop")
        keys = (self.dir / "api-keys").read_text()
        for answer in "yes", "no":
            done = self.setup("--dir", "d", "--shop-system", answer, "--yes")
            self.assertEqual((done.returncode, "still has a key named shop-system" in done.stderr), (0, answer == "no"))
            self.assertEqual((self.dir / "api-keys").read_text(), keys)

    def test_the_shop_key_is_removed_without_its_file(self):
        self.finish(*ONE, "--shop-system", "yes")
        keys = self.dir / "api-keys"
        keys.write_text(keys.read_text().rstrip() + " # the web shop")
        (self.dir / "shop-system.key").unlink()
        self.correct("--shop-system", "no")
        self.assertNotIn("still has a key", self.printed)
        self.assertEqual([line.split()[0] for line in keys.read_text().splitlines()], ["shop", "admin"])

    def test_a_shop_system_is_added_later(self):
        self.finish(*ONE)
        record = json.loads((self.dir / "setup.json").read_text())
        del record["answers"]["shop-system"]  # as an earlier release wrote it
        (self.dir / "setup.json").write_text(json.dumps(record))
        before = self.tree()
        self.assertIn("already set up", self.finish(*ONE).stderr)
        summary = json.loads(self.finish(*ONE, "--shop-system", "yes", "-o", "json").stdout)
        after = self.tree()
        self.assertEqual({name for name in after if after[name] != before.get(name)},
                         {"d/gateway.credential", "d/gateway.credential.1", "d/shop-system.key", "d/api-keys", "d/setup.json"})
        self.assertEqual(summary["shop_system_key_file"], str(self.dir / "shop-system.key"))
        self.assertEqual(after["d/api-keys"], before["d/api-keys"] + key_line("shop-system shop", after["d/shop-system.key"]))
        self.assertEqual((self.dir / "shop-system.key").stat().st_mode & 0o077, 0)
        self.assertTrue(after["d/gateway.credential"].startswith(b"shop/host-1 "))
        self.assertEqual((self.dir / "gateway.credential").stat().st_mode & 0o077, 0)
        self.assertIn("already set up", self.finish(*ONE, "--shop-system", "yes").stderr)
        self.assertEqual(self.tree(), after)
        self.assertEqual(self.correct("--shop-system", "no"), {"gateway.credential", "gateway.credential.2", "api-keys",
                                                              "shop-system.key"})
        self.assertEqual((self.dir / "gateway.credential").read_bytes(), before["d/gateway.credential"])

        # The gateway never gets a credential that the nodes would refuse.
        with self.serving():
            self.wait_until_ready()
            self.ctl("credential", "revoke", "shop/host-1", "--yes")
            self.correct("--shop-system", "yes")
        self.assertEqual((self.dir / "api-keys").read_bytes(), before["d/api-keys"], "a removed key has come back")
        self.assertIn("key add NAME shop", self.printed)
        self.assertTrue((self.dir / "gateway.credential").read_text().startswith("shop/host-1b "))
        (self.dir / "root.key").rename(self.dir / "moved.key")
        self.edit("node.ini", "/root.key", "/moved.key")
        self.refuses("cannot replace the gateway's credential", *ONE, "--shop-system", "no")

    def test_wrong_answers(self):
        for message, words in (
                ("is not a host name", ("--hosts", "a\nnew-cluster = true")),
                ("listed twice", ("--hosts", "a,b,A")),
                ("is not a domain name", ("--domain", "shöp.example")),
                ("is not a domain name", ("--domain", "shop.example:0")),
                ("port 7101 is needed for the node", ("--domain", "shop.example:7101")),
                ("only letters, digits", ("--backup-dir", "/mnt/a b")),
                ("must not overlap with", ("--backup-dir", "./d//./data")),
                ("is not a directory", ("--backup-dir", f"{CTL}/backup")),
                ("certbot only on a single host with systemd", ("--certificate", "certbot")),
                ("No such file", ("--certificate", "cerbot")),
                ("installs PostgreSQL only", ("--postgres", "local")),
                ("not 'local', 'none' or a valid URL", ("--postgres", "locale")),
                ("must name the role and the database", ("--postgres", "postgresql://db")),
                ("is visible to every user", ("--postgres", "postgresql://a:hunter2@db/shop")),
                ("cannot connect to PostgreSQL", ("--postgres", f"host={self.folder} user=a dbname=b"))):
            with self.subTest(words):
                given = {"--hosts": "localhost", "--postgres": "none", words[0]: words[1]}
                done = self.refuses(message, "--dir", "d", "--yes", *(word for pair in given.items() for word in pair))
                self.assertNotIn("hunter2", done.stderr)
        self.refuses("--postgres is required", "--dir", "d", "--yes", "--hosts", "localhost")

        (self.folder / "disk/6f1c2b1e-7f2a-4f0e-9c55-0a4de2a1f001").mkdir(parents=True)
        self.refuses("backup-and-restore.md", *ONE, "--backup-dir", "disk")
        (self.dir / "data").mkdir(parents=True)
        (self.dir / "data/identity").write_text("of an earlier node")
        self.refuses("may hold the orders of an earlier installation", *ONE)
        (self.dir / "node.ini").write_text("id = 1\n")
        self.refuses("configured manually", *ONE)

    def test_certificate_for_localhost(self):
        Authority(self.folder / "authority").issue(str(self.folder / "own.crt"), str(self.folder / "own.key"),
                                                   names=["DNS:localhost"])
        self.finish(*ONE, "--domain", "localhost", "--certificate", "own.crt,own.key")

    def test_certificates(self):
        authority = Authority(self.folder / "authority")
        for name, changes in (("good", {}), ("other", {}), ("expired", {"begins_in_s": -9 * DAY_S, "expires_in_s": -DAY_S})):
            authority.issue(str(self.folder / f"{name}.crt"), str(self.folder / f"{name}.key"), **changes)
        self.refuses("does not belong", *ONE, "--certificate", "good.crt,other.key")
        self.refuses("expired at", *ONE, "--certificate", "expired.crt,expired.key")
        self.refuses("private key", *ONE, "--certificate", "good.crt")
        self.refuses("not for shop.example", *ONE, "--certificate", "good.crt,good.key", "--domain", "shop.example")

        # This key was saved on Windows, without a last line break.
        self.finish(*ONE)
        self.refuses("expired at", *ONE, "--certificate", "expired.crt,expired.key")
        key = self.folder / "good.key"
        key.write_bytes(b"\xef\xbb\xbf" + key.read_bytes().strip().replace(b"\n", b"\r\n"))
        self.finish(*ONE, "--certificate", "good.crt,good.key")
        self.assertIn((self.folder / "good.crt").read_text(), (self.dir / "tls.pem").read_text())
        self.assertFalse((self.dir / "self-signed.crt").exists())
        first = (self.dir / "tls.pem").read_bytes()
        self.assertEqual(self.correct("--certificate", "other.crt,other.key"), {"tls.pem", "tls.pem.2"})
        self.assertEqual(((self.dir / "tls.pem.2").read_bytes(), (self.dir / "tls.pem.2").stat().st_mode & 0o77), (first, 0))
        self.refuses("is not for shop.example", *ONE, "--domain", "shop.example")

        # The same flag installs changed files, whenever they expire, but never missing ones.
        other = str(self.folder / "other.crt"), str(self.folder / "other.key")
        for days, copy in (300, "tls.pem.3"), (200, "tls.pem.4"):
            authority.issue(*other, expires_in_s=days * DAY_S)
            self.assertEqual(self.correct("--certificate", "other.crt,other.key"), {"tls.pem", copy})
            self.assertIn((self.folder / "other.key").read_text(), (self.dir / "tls.pem").read_text())
        os.unlink(other[0])
        self.assertEqual(self.correct("--certificate", "other.crt,other.key"), set())
        self.assertEqual(self.correct("--certificate", "self-signed"), {"tls.pem", "tls.pem.5", "self-signed.crt"})

        # A compose file repeats its flags after the administrator has written a certificate to tls.pem.
        (self.dir / "tls.pem").write_bytes(first)
        self.assertEqual(self.correct("--certificate", "self-signed"), set())

        # It stays the administrator's own if the clients' file gets a copy of it.
        shutil.copy(self.folder / "good.crt", self.dir / "self-signed.crt")
        self.refuses("is not for shop.example", *ONE, "--domain", "shop.example")
        self.edit("setup.json", "127.0.0.1:8443", "shop.example:8443")
        self.assertIn("is not for shop.example", self.findings("setup")[0]["detail"])

    def test_an_unused_certificate_can_be_renewed_for_new_hosts(self):
        self.finish(*ONE)
        shutil.copy(self.dir / "tls.pem", self.dir / "own.pem")
        self.edit("gateway.ini", "/tls.pem", "/own.pem")
        Authority(self.folder / "authority").issue(str(self.folder / "a.crt"), str(self.folder / "a.key"),
                                                   begins_in_s=-9 * DAY_S, expires_in_s=-DAY_S)
        (self.dir / "tls.pem").write_text((self.folder / "a.key").read_text() + (self.folder / "a.crt").read_text())
        self.assertEqual(self.correct(), set())
        self.assertIn("tls.pem", self.correct("--certificate", "self-signed"))

    def test_a_renewal_is_undone_only_on_request(self):
        authority = Authority(self.folder / "authority")
        files = str(self.folder / "a.crt"), str(self.folder / "a.key")
        flag = "--certificate", "a.crt,a.key"

        def renew_in_place():
            authority.issue(str(self.folder / "b.crt"), str(self.folder / "b.key"), expires_in_s=20 * DAY_S)
            (self.dir / "tls.pem").write_text((self.folder / "b.key").read_text() + (self.folder / "b.crt").read_text())

        authority.issue(*files, begins_in_s=-9 * DAY_S, expires_in_s=10 * DAY_S)
        self.finish(*ONE, *flag)
        self.assertEqual(self.correct(*flag), set())
        self.assertNotIn("has another certificate", self.printed)
        renew_in_place()
        self.assertEqual(self.correct(*flag), set())
        self.assertIn("It stays, because it may be a renewal", self.printed)

        # A spare key is older than the renewal in every way. A longer chain has the same certificate.
        authority.issue(*files, begins_in_s=-9 * DAY_S, expires_in_s=10 * DAY_S)
        self.assertEqual(self.correct(), set())
        self.assertEqual(self.correct(*flag), {"tls.pem", "tls.pem.1"})
        self.assertIn("is older or expires earlier", self.printed)
        with open(files[0], "a", encoding="utf-8") as chain:
            chain.write(pathlib.Path(authority.file).read_text(encoding="utf-8"))
        self.assertEqual(self.correct(*flag), {"tls.pem", "tls.pem.2"})
        self.assertNotIn("is older or expires earlier", self.printed)

        # A renewal that was written to both places does not undo the next one.
        renew_in_place()
        for name in "crt", "key":
            shutil.copy(self.folder / f"b.{name}", self.folder / f"a.{name}")
        self.assertEqual(self.correct(*flag), set())
        renew_in_place()
        self.assertEqual(self.correct(*flag), set())
        authority.issue(*files, begins_in_s=-9 * DAY_S, expires_in_s=10 * DAY_S)

        # The record of an earlier release does not say what was installed.
        record = json.loads((self.dir / "setup.json").read_text())
        del record["certificate_digest"]
        (self.dir / "setup.json").write_text(json.dumps(record))
        renew_in_place()
        self.assertEqual(self.correct(*flag), set())
        self.assertIn("tls.pem away and repeat", self.printed)
        (self.dir / "tls.pem").unlink()
        self.assertEqual(self.correct(*flag), {"tls.pem"})
        (self.dir / "setup.json").write_text(json.dumps(record))
        authority.issue(*files, expires_in_s=5 * DAY_S)
        self.assertEqual(self.correct(*flag), {"tls.pem", "tls.pem.3"})


class Corrections(Case):
    def test_answers_change_and_edits_stay(self):
        self.finish(*ONE, "--domain", "shpo.example")
        self.edit("gateway.ini", "listen = :8443\n", "Listen = 127.0.0.1:8443 ; not :8443 of the others\nhsts = 5m\n")
        self.edit("backup.conf", "--keep 7d", "--keep 30d")
        (self.dir / "gateway.ini").chmod(0o640)
        edited = (self.dir / "gateway.ini").read_text()
        self.refuses("This needs confirmation", "--dir", "d", "--domain", "shop.example")
        self.assertEqual(self.correct("--domain", "shop.example"), {"tls.pem", "tls.pem.1", "self-signed.crt"})
        self.assertIn("DNS:shop.example", names_in(self.dir / "tls.pem"))
        self.assertIn("https://shop.example:8443", self.finish(*ONE).stdout)

        self.assertEqual(self.correct("--domain", "shop.example:9443"), {"gateway.ini"})
        self.assertIn("serve is running, restart it", self.printed)
        self.assertEqual((self.dir / "gateway.ini").read_text(), edited.replace("1:8443", "1:9443"))
        self.assertEqual((self.dir / "gateway.ini").stat().st_mode & 0o777, 0o640)
        self.assertEqual(self.correct("--listen-admin", "127.0.0.1:8181"), {"admin.ini"})
        self.assertIn("\nlisten-admin = 127.0.0.1:8181\n", (self.dir / "admin.ini").read_text())
        self.assertEqual(self.correct("--backup-dir", "d/second"), {"backup.conf", "second"})
        self.assertRegex((self.dir / "backup.conf").read_text(), r"(?s)DIRECTORY=\S*/d/second\n.*--keep 30d")

        self.refuses("port 7101 is needed for the node", *ONE, "--domain", "shop.example:7101")
        self.refuses("must not overlap with", *ONE, "--backup-dir", "d/data/backup")
        self.refuses("To start over with an empty shop", "--dir", "d", "--yes", "--postgres", "postgresql://a@localhost:1/b")
        self.refuses("append them: --hosts 127.0.0.1,", *THREE)

        self.edit("gateway.ini", "1:9443", "1:10443")
        self.edit("gateway.ini", "hsts = 5m", "sign-in-url = https://shop.example/sign-in")
        self.refuses("try: set it to :7443 there", *ONE, "--domain", "shop.example:7443")
        self.edit("gateway.ini", "1:10443", "1:7443")
        self.assertEqual(self.correct("--domain", "www.example:7443"), {"tls.pem", "tls.pem.2", "self-signed.crt"})
        self.assertIn("still name shop.example: sign-in-url", self.printed)

    def fail_to_correct(self, name, *words):
        """Lets a correction end at this file, which cannot be replaced for a while."""
        path = self.dir / name
        content = path.read_bytes()
        with tempfile.TemporaryFile(buffering=0) as nameless:
            nameless.write(content)
            path.unlink()
            path.symlink_to(f"/proc/{os.getpid()}/fd/{nameless.fileno()}")
            self.assertIn(f"cannot write {path}", self.setup("--dir", "d", "--yes", *words).stderr)
        path.unlink()
        path.write_bytes(content)

    def test_an_interrupted_correction_is_undone_or_completed(self):
        self.finish(*ONE)
        whole = self.tree()
        self.fail_to_correct("admin.ini", "--hosts", "10.0.0.2")
        self.assertEqual(self.correct("--hosts", "localhost"), {"node.ini", "gateway.ini"})
        self.assertEqual(self.tree(), whole)
        self.fail_to_correct("admin.ini", "--hosts", "10.0.0.2")
        self.follow(self.findings("setup")[0]["cure"])
        self.assertEqual([name for name, content in self.tree().items() if b"localhost:7" in (content or b"")], [])
        self.assertEqual(self.findings("setup"), [])

        # It ended between the certificate and its public part.
        self.correct("--domain", "shop.example")
        (self.dir / "self-signed.crt").write_bytes(whole["d/self-signed.crt"])
        self.assertEqual(self.correct(), {"self-signed.crt"})
        self.assertIn("DNS:shop.example", names_in(self.dir / "self-signed.crt"))

    def test_a_host_that_is_set_up_starts(self):
        self.finish(*ONE)
        with open(self.dir / "node.ini", "a", encoding="utf-8") as file:
            file.write("low-space = 1000000GiB\n")
        self.edit("node.ini", re.search("low-space = .*\n", (self.dir / "node.ini").read_text())[0], "")
        self.assertRegex(self.finish(*ONE).stderr, "wrong .* less than low-space")

    def test_a_moved_directory(self):
        self.finish(*ONE)
        moved = self.dir.rename(self.folder / "moved")
        self.refuses("move it back", "--dir", "moved", "--yes")
        moved.rename(self.dir)
        self.assertEqual(self.correct(), set())

    def test_the_host_gets_another_address(self):
        subprocess.run(["ip", "address", "add", "10.0.0.7/32", "dev", "lo"], check=True)
        self.finish("--dir", "d", "--hosts", "10.0.0.7", "--postgres", "none", "--yes")
        with self.serving():
            self.wait_until_ready()
            self.ctl("sku", "put", "kept")
        subprocess.run(["ip", "address", "del", "10.0.0.7/32", "dev", "lo"], check=True)
        self.assertEqual([(row["verdict"], row["detail"]) for row in self.findings("cluster")], [
            ("wrong", "gateways cannot reach this host's node at 10.0.0.7:7101, because that is not an address of this host")])
        done = self.setup("--dir", "d", "--hosts", "10.0.0.2", "--yes")
        self.assertEqual(done.returncode, 0, done.stderr)
        with self.serving():
            self.wait_until_ready()
            self.follow(self.findings("setup")[0]["cure"])
            self.assertEqual(self.findings("setup") + self.findings("cluster"), [])
            self.assertIn("10.0.0.2:7001", self.ctl("member", "list").stdout)
            self.ctl("sku", "get", "kept")

    def test_a_name_that_does_not_resolve(self):
        done = self.setup("--dir", "d", "--hosts", "mistyped.invalid", "--postgres", "none", "--yes")
        correction = re.search("does not resolve here.*\nOtherwise, first run: (.*)", done.stderr)[1]
        with self.serving():
            wait("a node", lambda: CLI.ctl_succeeds("member", "list", "--endpoints", "127.0.0.1:7101", environment=self.context))
            self.follow(correction)
        with self.serving():
            self.wait_until_ready()
            self.follow(self.findings("setup")[0]["cure"])
            self.assertEqual(self.findings("setup") + self.findings("cluster"), [])
            self.assertIn("127.0.0.1:7001", self.ctl("member", "list").stdout)

    def test_a_default_name_that_does_not_resolve(self):
        self.follow("unshare --uts sh -c 'hostname unknown.invalid && "
                    "holdfastctl setup --dir d --postgres none --yes'")
        self.assertIn("member = 1=127.0.0.1:7001/", (self.dir / "node.ini").read_text())

    def test_check_notices_what_is_broken(self):
        self.finish(*ONE)
        whole = self.tree()
        for name in "gateway.credential", "backup.credential", "admin.credential", "tls.pem":
            (self.dir / name).unlink()
        (self.dir / "backup").rmdir()
        (self.dir / "root.key").chmod(0o644)
        found = self.findings("setup")
        for words in "restore gateway.credential", "restore backup.credential", "mode of root.key", "certificate", "d/backup":
            self.assertIn(words, str(found))
        self.follow(found[0]["cure"])
        self.assertEqual({name for name in whole if self.tree()[name] != whole[name]}, {"d/tls.pem", "d/self-signed.crt"})
        self.assertEqual(self.findings("setup") + self.findings("configuration"), [])

        (self.dir / "tls.pem").write_text("damaged")
        self.assertIn("--certificate self-signed", self.findings("setup")[0]["cure"])
        self.assertEqual(self.correct("--certificate", "self-signed"), {"tls.pem", "tls.pem.1", "self-signed.crt"})

        # A secret is never replaced by a new one, and nothing is derived from a missing one.
        (self.folder / "passphrase").write_text("a-long-passphrase")
        self.follow(f"holdfastctl config export host-1.config --config-dir {self.dir} --passphrase-file passphrase")
        self.edit("backup.conf", "--keep 7d", "--keep 30d")
        whole = self.tree()
        (self.dir / "ctl.ini").unlink()
        (self.dir / "root.key").unlink()
        (self.dir / "gateway.credential").unlink()
        before = self.tree()
        done = self.setup(*ONE)
        self.assertEqual(self.tree(), before)
        for cure in re.findall("try: (.*config import.*)", done.stderr):
            self.follow(cure.replace("--root", "--passphrase-file passphrase --root"))
        self.correct()
        self.assertEqual(self.tree(), whole)
        (self.dir / "setup.json").write_text("{")
        self.assertRegex(str(self.findings("setup")), "cannot read .*/d/setup.json.*config import")


class Bundles(Case):
    def bundle(self, number):
        return json.loads((self.folder / f"host-{number}.bundle").read_text())

    def test_bundles(self):
        self.assertEqual((self.setup(*THREE, "--dry-run").returncode, self.tree()), (0, {}))
        self.assertEqual(self.setup(*THREE).returncode, 0)
        self.assertEqual({p.name: p.stat().st_mode & 0o777 for p in self.folder.iterdir()},
                         {f"host-{n}.bundle": 0o600 for n in (1, 2, 3)})
        whole = self.tree()
        (self.folder / "host-3.bundle").unlink()
        self.assertEqual(self.setup(*THREE).returncode, 0)
        self.assertEqual(self.tree(), whole)
        self.refuses("written with different answers", *THREE, "--domain", "other.example")

        text = (self.folder / "host-2.bundle").read_text()
        root_key = self.bundle(2)["files"]["root.key"]
        for damaged in (text[:text.index(root_key.strip()) + 60], "{}", text.replace('"node_id": 2', '"node_id": 4'),
                        text.replace("10.0.0.1:8443", "a\\nlisten = :1")):
            done = self.refuses("holdfastctl: ", "--dir", "d", "-", "--yes", stdin=damaged)
            self.assertNotIn(root_key[:12], done.stderr)
        self.refuses("is damaged", "--dir", "d", "-", "--yes", stdin=json.dumps({**self.bundle(2), "cluster_id": "1"}))
        self.refuses("too small", "--dir", "d", "-", "--yes", stdin=json.dumps({**self.bundle(2), "memory_bytes": 1}))
        self.refuses("without --domain", "--dir", "d", "host-2.bundle", "--domain", "other.example", "--yes")

        # The free disk space changes while other tests run.
        self.finish("--dir", "d", "-", "--yes", stdin=json.dumps({**self.bundle(2), "disk_bytes": 3 << 30}))
        self.assertEqual((self.dir / "root.key").read_text(), root_key)
        self.assertIn("\nid = 2\n", (self.dir / "node.ini").read_text())
        self.assertIn("state waiting", (self.dir / "data/identity").read_text())
        self.assertFalse((self.dir / "backup.conf").exists())
        self.refuses("already node 2", "--dir", "d", "host-1.bundle", "--yes")
        self.interrupt("user.secret")
        self.refuses("needs its bundle", "--dir", "d", "--yes")

    def test_files_of_other_users_are_not_adopted(self):
        self.assertEqual(self.setup(*THREE).returncode, 0)
        planted = self.folder / "host-2.bundle"
        os.chown(planted, 65534, 65534)
        self.refuses("host-2.bundle already exists, but it is not a private file", *THREE)
        os.chown(planted, 0, 0)
        planted.chmod(0o644)
        self.refuses("not a private file", *THREE)
        planted.unlink()
        planted.symlink_to("host-1.bundle")
        self.refuses("not a private file", *THREE)
        planted.unlink()
        self.folder.chmod(0o777)
        self.refuses("every user can replace files", *THREE)
        self.folder.chmod(0o700)

        self.finish(*ONE)
        self.interrupt()
        os.chown(self.dir / "setup.json", 65534, 65534)
        self.refuses("belongs to the user with the ID 65534", *ONE)


class Growing(Case):
    def test_bundles_have_the_secrets_and_edits_are_named(self):
        self.finish("--dir", "d", "--hosts", "10.0.0.1", "--postgres", "none", "--yes")
        with open(self.dir / "gateway.ini", "a", encoding="utf-8") as file:
            file.write("user-token-issuer = shop\n")
        Authority(self.folder / "authority").issue(str(self.folder / "a.crt"), str(self.folder / "a.key"))
        self.refuses("first change --certificate", *THREE, "--certificate", "a.crt,a.key")
        installed = (self.dir / "tls.pem").read_text()
        (self.dir / "tls.pem").write_text(installed[:len(installed) // 2])
        self.refuses("renew it on this host first", *THREE)
        (self.dir / "tls.pem").write_text(installed)
        done = self.setup(*THREE)
        self.assertEqual(re.findall("your changes to .*/(.*)", done.stderr), ["gateway.ini: user-token-issuer"])
        self.assertEqual(sorted(p.name for p in self.folder.glob("*.bundle")), ["host-2.bundle", "host-3.bundle"])
        for name, content in json.loads((self.folder / "host-3.bundle").read_text())["files"].items():
            is_absent = name in ("pgpass", "shop-system.key", "local-postgres.crt")
            self.assertEqual(content, "" if is_absent else (self.dir / name).read_text(), name)
        self.edit("node.ini", "10.0.0.1:7101", "10.0.0.1:7101, 2=10.0.0.2:7001/10.0.0.2:7101")
        self.refuses("a cluster that has no others", "--dir", "d", "--hosts", "10.0.0.3", "--yes")

    def test_the_cluster_knows_another_address(self):
        self.finish("--dir", "d", "--hosts", "10.0.0.1", "--postgres", "none", "--yes")
        context = {"HOLDFAST_CONTEXT": str(self.dir / "ctl.ini")}
        words = ["--config", self.dir / "node.ini", "--member", "1=127.0.0.1:7001/127.0.0.1:7101", "--listen-node", ":7101"]
        with subprocess.Popen([CTL.parents[2] / "server/holdfastd", *words], env=ENVIRONMENT, stderr=subprocess.DEVNULL) as node:
            try:
                wait("a healthy node", lambda: CLI.ctl_succeeds("endpoint", "health", environment=context))
                done = self.setup(*THREE)
            finally:
                node.terminate()
        self.assertIn("try: holdfastctl member move 1 10.0.0.1:7001 10.0.0.1:7101", done.stderr)
        self.assertEqual((done.returncode, list(self.folder.glob("*.bundle"))), (1, []))


class SeveralHosts(Case):
    """Each host is a directory, named after the last number of its address, of which only the node runs."""

    def setUp(self):
        super().setUp()
        self.nodes = {}
        self.assertEqual(self.setup(*THREE).returncode, 0)
        for number in 1, 2, 3:
            self.install(f"h{number}", f"host-{number}.bundle")
        self.dir = self.folder / "h2"
        wait("three voters", lambda: CLI.ctl_succeeds("endpoint", "health", environment=self.context))

    def install(self, name, bundle):
        content = {**json.loads((self.folder / bundle).read_text()), "disk_bytes": 3 << 30}  # the free space changes
        done = self.setup("--dir", name, "-", "--yes", stdin=json.dumps(content))
        self.assertTrue((self.folder / name / "data/identity").exists(), done.stderr)
        self.nodes[name] = subprocess.Popen([CTL.parents[2] / "server/holdfastd", "--config", self.folder / name / "node.ini"],
                                            env=ENVIRONMENT, stderr=subprocess.DEVNULL)
        self.addCleanup(self.lose, name)
        return done

    def lose(self, name):
        self.nodes[name].kill()
        self.nodes[name].wait()

    def members(self):
        return {m["id"]: m for m in json.loads(self.ctl("member", "list", "-o", "json").stdout)}

    def wait_until_lost(self, node):
        wait(f"the loss of node {node}", lambda: CLI.ctl_succeeds("cluster", "database", environment=self.context)
             and not self.members()[node]["connected"])

    def lists(self, name):
        """The addresses in each list of nodes of a host."""
        paths = [path for path in (self.folder / name).iterdir() if path.suffix in (".ini", ".conf")]
        return {tuple(sorted(re.findall(r"10\.0\.0\.(\d):7101", path.read_text()))) for path in paths}

    def replace(self, names):
        done = self.setup("--dir", self.dir, "--replace", names, "--yes")
        self.assertEqual(done.returncode, 0, done.stderr)
        return done

    def refuses_to_replace(self, message, *words):
        before = self.members().keys(), self.lists(self.dir.name), set(self.folder.iterdir())
        done = self.setup("--dir", self.dir, "--yes", "--replace", *words)
        self.assertIn(done.returncode, (1, 2), done.stderr)
        self.assertIn(message, done.stderr)
        self.assertEqual((self.members().keys(), self.lists(self.dir.name), set(self.folder.iterdir())), before)

    def test_the_host_with_the_backup_gets_another_name(self):
        self.refuses_to_replace("still running", "10.0.0.1=10.0.0.4")
        self.lose("h1")
        self.wait_until_lost(1)
        self.refuses_to_replace("this host's own node", "10.0.0.2=10.0.0.4")
        self.refuses_to_replace("no member of the cluster is on", "10.0.0.4=10.0.0.1")
        self.refuses_to_replace("already runs node 3", "10.0.0.1=10.0.0.3")
        self.refuses_to_replace("is not a host name", "10.0.0.1=")
        self.refuses_to_replace("in a separate run", "10.0.0.1", "--domain", "other.example")
        self.assertIn("already in the cluster", self.setup("--dir", "h4", "--replace", "10.0.0.1=10.0.0.4", "--yes").stderr)
        self.assertIn("--replace OLD=NEW", self.setup("--dir", "h2", "--hosts", "10.0.0.4,10.0.0.2,10.0.0.3", "--yes").stderr)
        self.assertIn("remove node 1", self.setup("--dir", "h2", "--replace", "10.0.0.1=10.0.0.4", "--dry-run").stdout)
        self.assertEqual(list(self.members()), [1, 2, 3])

        # An operator may change the members, but cannot revoke a credential.
        admin = (self.dir / "admin.credential").read_text()
        (self.dir / "admin.credential").write_text((self.folder / "h1/backup.credential").read_text())
        stopped = self.setup("--dir", "h2", "--replace", "10.0.0.1=10.0.0.4", "--yes")
        (self.dir / "admin.credential").write_text(admin)
        self.assertEqual((stopped.returncode, list(self.members())), (1, [1, 2, 3]), stopped.stderr)
        self.assertIn("its credentials are still valid", stopped.stderr)

        # An earlier run has ended after the removal, and the next one after the addition.
        self.ctl("member", "remove", "1", "--yes")
        self.assertIn("--replace 10.0.0.1=NEW", self.findings("setup")[0]["cure"])
        self.assertIn("no host has taken its place", self.setup("--dir", "h2", "--yes").stderr)
        node_ini = (self.dir / "node.ini").read_text()
        self.replace("10.0.0.1=10.0.0.4")
        (self.dir / "node.ini").write_text(node_ini)
        self.refuses_to_replace("has already taken the place", "10.0.0.1=10.0.0.5")
        printed = self.replace("10.0.0.1=10.0.0.4").stderr
        self.assertIn("ran the backup", printed)
        self.assertIn("Replace the root key", printed)
        self.assertEqual({node: m["role"] for node, m in self.members().items()}, {2: "voter", 3: "voter", 11: "standby"})
        revoked = {row["name"] for row in json.loads(self.ctl("credential", "list", "-o", "json").stdout)}
        self.assertLessEqual({path.read_text().split()[0] for path in (self.folder / "h1").glob("*.credential")}, revoked)

        self.follow(re.search("let this node vote: (.*)", self.install("h4", "host-11.bundle").stderr)[1], **self.context)
        self.assertEqual(self.members()[11]["role"], "voter")
        self.assertTrue((self.folder / "h4/backup.credential").read_text().startswith("operator/backup-11 "))

        # The third host has edits, and learns of the change from the cluster.
        self.dir = self.folder / "h3"
        self.edit("node.ini", ", 3=10.0.0.3:7001/10.0.0.3:7101", " ; the others\nMember = 3=10.0.0.3:7001/10.0.0.3:7101")
        self.edit("node.ini", " 2=10.0.0.2", "\n    2=10.0.0.2")
        self.edit("gateway.ini", "nodes = 10.0.0.1:7101,", "nodes =\n  10.0.0.1:7101, ; the first\n; and more\n\t")
        self.edit("ctl.ini", "10.0.0.1:7101,10.0.0.2:7101,10.0.0.3:7101", '"10.0.0.1:7101,10.0.0.2:7101,10.0.0.3:7101"')
        self.edit("admin.ini", "10.0.0.1:7101,10.0.0.2:7101,10.0.0.3:7101", "10.0.0.3:7101")
        self.follow(self.findings("setup")[0]["cure"])
        self.assertIn("11=10.0.0.4:7001/10.0.0.4:7101\n", (self.dir / "node.ini").read_text())
        self.assertEqual(self.lists("h3"), {("2", "3", "4"), ("3",)})
        self.edit("admin.ini", "10.0.0.3:7101", "10.0.0.4:7101, 10.0.0.3:7101, 10.0.0.2:7101")
        for name in "h2", "h3", "h4":
            self.dir = self.folder / name
            self.assertEqual(self.lists(name), {("2", "3", "4")})
            self.assertEqual(self.findings("setup") + self.findings("configuration") + self.findings("key"), [])

        # A script appends a member that setup has added already.
        self.dir = self.folder / "h3"
        self.edit("node.ini", "11=10.0.0.4:7001/10.0.0.4:7101", "11=10.0.0.4:7001/10.0.0.4:7101, 11=10.0.0.4:7001/10.0.0.4:7101")
        self.assertEqual(self.findings("setup") + self.findings("configuration"), [])

        # The cluster can still grow, from any host.
        self.assertEqual(self.setup("--dir", "h3", "--hosts", "10.0.0.2,10.0.0.3,10.0.0.4,10.0.0.5,10.0.0.6").returncode, 0)
        self.assertEqual(json.loads((self.folder / "host-5.bundle").read_text())["ids"], [2, 3, 11, 4, 5])

    def test_a_vacant_place_outlasts_another_replacement(self):
        """Node 4 stands for a host whose replacement was interrupted after the removal."""
        self.edit("node.ini", "3=10.0.0.3:7001/10.0.0.3:7101", "3=10.0.0.3:7001/10.0.0.3:7101, 4=10.0.0.9:7001/10.0.0.9:7101")
        self.ctl("member", "add", "5", "10.0.0.5:7001", "10.0.0.5:7101")
        self.lose("h3")
        self.wait_until_lost(3)
        self.assertIn("--replace 10.0.0.9=NEW", self.replace("10.0.0.3").stderr)
        self.refuses_to_replace("already runs node 13", "10.0.0.9=10.0.0.3")
        self.replace("10.0.0.9=10.0.0.4")
        self.assertEqual(sorted(self.members()), [1, 2, 5, 13, 14])
        self.assertEqual(self.lists("h2"), {("1", "2", "3", "4", "5")})

    def test_a_host_keeps_its_name_twice(self):
        self.assertIn("Make the same change on: 10.0.0.2, 10.0.0.3",
                      self.setup("--dir", "h1", "--shop-system", "yes", "--yes").stderr)
        shutil.copy(self.folder / "h1/api-keys", self.folder / "h2")  # as `status` would allow
        for name in "h2", "h3":
            self.assertEqual(self.setup("--dir", name, "--shop-system", "yes", "--yes").returncode, 0)
            for file in "api-keys", "shop-system.key":
                self.assertEqual((self.folder / name / file).read_text(), (self.folder / "h1" / file).read_text())
        for lost, old, new in ("h3", 3, 13), ("h13", 13, 23):
            self.lose(lost)
            self.wait_until_lost(old)
            self.assertNotIn("ran the backup", self.replace("10.0.0.3").stderr)
            (self.folder / f"host-{new}.bundle").unlink()
            self.replace("10.0.0.3")  # a repetition only writes the bundle again
            self.assertIn(f"node {old} was replaced", self.setup("--dir", lost, f"host-{new}.bundle", "--yes").stderr)
            self.install(f"h{new}", f"host-{new}.bundle")
            self.ctl("member", "promote", str(new))
        self.assertEqual({node: m["role"] for node, m in self.members().items()}, dict.fromkeys((1, 2, 23), "voter"))
        self.assertFalse((self.folder / "h23/backup.conf").exists())
        for file in "api-keys", "shop-system.key", "user.secret":
            self.assertEqual((self.folder / "h23" / file).read_text(), (self.dir / file).read_text())
        self.assertEqual(self.setup("--dir", "h1", "--yes").returncode, 0)
        self.assertIn(", 23=10.0.0.3:7001/", (self.folder / "h1/node.ini").read_text())

        # A host whose lists are outdated does not choose a revoked ID.
        self.lose("h23")
        self.wait_until_lost(23)
        self.ctl("member", "remove", "23", "--yes")
        self.edit("node.ini", "23=", "3=")
        self.assertIn("add node 23 ", self.setup("--dir", "h2", "--replace", "10.0.0.3", "--dry-run").stdout)


class Database(Case):
    def test_a_database_of_the_administrator(self):
        password = "a:b\\c @/%'é"
        with PrivatePostgres() as server:
            server.sql("CREATE ROLE shop LOGIN PASSWORD 'a:b\\c @/%''é'")
            server.sql("CREATE DATABASE \"my shop\" OWNER shop ENCODING 'UTF8' TEMPLATE template0")
            server.sql("CREATE DATABASE latin OWNER shop ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0")
            hba = pathlib.Path(server.sql("SHOW hba_file"))
            hba.write_text("local all shop scram-sha-256\n" + hba.read_text())
            server.run("stop")
            server.run("start")

            def answers(database, directory="d"):
                url = server.url.replace("dbname=postgres", f"dbname='{database}'").replace("user=postgres", "user=shop")
                return "--dir", directory, "--hosts", "localhost", "--postgres", url, "--yes"

            self.refuses("password authentication failed", *answers("my shop"), PGPASSWORD="wrong")
            self.refuses("is not allowed to create tables", *answers("postgres"), PGPASSWORD=password)
            self.refuses("LATIN1", *answers("latin"), PGPASSWORD=password)
            done = self.finish(*answers("my shop"), PGPASSWORD=password)
            self.assertIn("the schema is up to date", done.stderr)
            self.assertEqual({name for name, content in self.tree().items() if b" @/" in (content or b"")},
                             {"d/pgpass", "d/relay.pgpass", "d/backup.pgpass"})

            # A cluster that has never run takes any empty database.
            for name in "second", "third":
                server.sql(f"CREATE DATABASE {name} OWNER shop ENCODING 'UTF8' TEMPLATE template0")
            self.edit("backup.conf", "--keep 7d", "--keep 30d")
            for name in "second", "my shop":
                self.assertEqual(self.correct(*answers(name)[4:6], PGPASSWORD=password),
                                 {"node.ini", "relay.ini", "backup.conf", "ctl.ini"})
                self.assertIn("the schema is up to date", self.printed)

            (self.dir / "pgpass").unlink()
            self.follow(self.findings("setup")[0]["cure"])
            (self.dir / "relay.pgpass").write_text("*:*:*:*:wrong\n")
            self.assertIn("the relay cannot connect", self.findings("postgresql")[0]["detail"])
            shutil.copy(self.dir / "pgpass", self.dir / "relay.pgpass")

            # The database has been used by this cluster, so a new data directory must not found it again.
            cluster_id = json.loads((self.dir / "setup.json").read_text())["cluster_id"]
            server.sql(f"INSERT INTO holdfast.cluster (cluster_id, shards) VALUES ('{cluster_id}', 4)",
                       server.url.replace("dbname=postgres", "dbname='my shop'"))
            self.interrupt()
            self.finish("--dir", "d", "--yes")
            self.assertIn("state waiting", (self.dir / "data/identity").read_text())
            self.refuses("orders of another holdfast cluster", *answers("my shop", "e"), PGPASSWORD=password)

            # Once the node has run, the new database must have a copy of the old one.
            (self.dir / "data/log").mkdir()
            done = self.refuses("does not have this cluster's orders", *answers("third"), PGPASSWORD=password)
            self.follow(re.search("env -u PGPASSWORD pg_dump .*", done.stderr)[0], PGPASSWORD=password)
            self.edit("node.ini", "/?dbname=my%20shop&", "/third?")
            self.correct(*answers("third")[4:6], PGPASSWORD=password)
            self.assertRegex((self.dir / "backup.conf").read_text(), r"--keep 30d --postgres-url \S*/third\?")

            # The way back leads to a database that lacks what was sold in the meantime.
            server.sql("INSERT INTO holdfast.watermark VALUES (0, 1, 5, 9)",
                       server.url.replace("dbname=postgres", "dbname=third"))
            self.refuses("does not have this cluster's latest orders", *answers("my shop"), PGPASSWORD=password)


if __name__ == "__main__":
    require_postgres()
    for number in 1, 2, 3, 4:
        subprocess.run(["ip", "address", "add", f"10.0.0.{number}/32", "dev", "lo"], check=True)
    unittest.main()
