#!/usr/bin/env python3
"""What is written from the command table works where it is used: bash completes with the script, the man
pages are roff without warnings, fish and zsh scripts parse where those shells are installed.

Usage: test_ctl_pages.py HOLDFASTCTL SOURCE_DIRECTORY
"""
import glob
import os
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.path.append(os.path.join(os.path.dirname(__file__), "../../../tools/local"))
from holdfastctl import Holdfastctl  # noqa: E402

CTL, ROOT = os.path.abspath(sys.argv[1]), sys.argv[2]

ENVIRONMENT = {**os.environ, "PATH": os.path.dirname(CTL) + ":" + os.environ["PATH"]}


def ctl(*arguments):
    return Holdfastctl(CTL).ctl(*arguments).stdout


class Completion(unittest.TestCase):
    def complete(self, *words):
        """The candidates for the last word."""
        quoted = " ".join("'" + w + "'" for w in ("holdfastctl", *words))
        script = (ctl("completion", "bash") + f"\nCOMP_WORDS=({quoted})\nCOMP_CWORD={len(words)}\n"
                  "_holdfastctl\nprintf '%s\\n' \"${COMPREPLY[@]}\"\n")
        done = subprocess.run(["bash", "-u", "-c", script], capture_output=True, text=True, timeout=60, env=ENVIRONMENT)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        return set(done.stdout.split())

    def test_commands(self):
        self.assertLessEqual({"sale", "sku", "demo", "audit", "status"}, self.complete(""))
        self.assertEqual(self.complete("sa"), {"sale"})
        self.assertEqual(self.complete("sale", ""), {"put", "get", "list", "pause", "resume", "close", "reopen", "changes", "clear",
                                                     "draw", "verify-draw", "prune"})
        self.assertEqual(self.complete("sale", "p"), {"put", "pause", "prune"})

    def test_options(self):
        self.assertEqual(self.complete("sale", "put", "x", "--opens", "now", "--clo"), {"--closes"})
        self.assertIn("--expected-version", self.complete("sale", "put", "--"))
        self.assertIn("--confirm", self.complete("sale", "close", "x", "--"))
        self.assertNotIn("--confirm", self.complete("sale", "pause", "x", "--"))
        self.assertIn("--postgres-url", self.complete("audit", "--"))

    def test_choices(self):
        self.assertEqual(self.complete("sku", "list", "--output", ""), {"table", "json", "plain", "csv"})
        self.assertEqual(self.complete("sku", "list", "-o", "j"), {"json"})
        self.assertEqual(self.complete("order", "list", "--status", "p"), {"pending_payment", "paid"})
        self.assertEqual(self.complete("webhook", "add", "x", "http://x", "--type", "order.pl"), {"order.placed"})
        self.assertEqual(self.complete("completion", "z"), {"zsh"})

    def test_other_shells(self):
        for shell in ("zsh", "fish"):
            if shutil.which(shell):
                with tempfile.NamedTemporaryFile("w", suffix="." + shell) as f:
                    f.write(ctl("completion", shell))
                    f.flush()
                    subprocess.run([shell, "-n", f.name], check=True, timeout=60)
            else:
                print(f"\nSKIPPED: the syntax check of the completion script: {shell} is not installed")

    def test_what_shells_are_told(self):
        """Each word with what it is, for zsh and fish to show."""
        done = subprocess.run([CTL, "migrate", ""], capture_output=True, text=True, check=True, timeout=60,
                              env={**ENVIRONMENT, "HOLDFAST_COMPLETE": "1"})
        self.assertEqual([line.split("\t")[0] for line in done.stdout.splitlines()], ["up", "status"])
        self.assertTrue(all(line.split("\t")[1] for line in done.stdout.splitlines()))


class ManPages(unittest.TestCase):
    def test_no_warnings(self):
        with tempfile.TemporaryDirectory() as man:
            subprocess.run([sys.executable, f"{ROOT}/packaging/command_pages.py", man, f"{ROOT}/docs/reference/cli.md", f"{ROOT}/docs/reference/cli-chaos.md"],
                           check=True, timeout=60)
            made = sorted(glob.glob(f"{man}/*.1"))
            self.assertLessEqual({f"{man}/holdfast{name}.1" for name in ("ctl", "ctl-sale", "ctl-audit", "-chaos")}, set(made))
            if not shutil.which("groff"):
                print("\nSKIPPED: the check of the man pages: groff is not installed")
                self.skipTest("no groff")
            for page in made:
                done = subprocess.run(["groff", "-man", "-ww", "-z", "-Kutf8", page], capture_output=True, text=True,
                                      timeout=60)
                self.assertEqual((done.returncode, done.stderr), (0, ""), page)


class Help(unittest.TestCase):
    def test_examples_come_first(self):
        for topic in ("--help", "sale put --help", "audit --help", "help demo up"):
            text = ctl(*topic.split())
            self.assertLess(text.index("Examples:"), text.index("Usage:"))

    def test_nothing_is_wider_than_a_page(self):
        for line in ctl("--help").splitlines():
            self.assertLess(len(line), 140, line)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)
