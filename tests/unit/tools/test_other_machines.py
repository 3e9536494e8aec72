#!/usr/bin/env python3
"""The README's commands on imitations of macOS, Fedora and a Linux without GCC 16, up to the call of the engine.

The stage docker runs a real engine.

Usage: test_other_machines.py ROOT [BASH]      BASH: another shell, such as bash 3.2
"""
import os
import pathlib
import runpy
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(sys.argv.pop(1))
BASH = sys.argv.pop(1) if len(sys.argv) > 1 else "/bin/bash"
COMMANDS = ("tools/demo", "tools/test", "integrations/demo")
SCRIPTS = (*COMMANDS, "tools/setup", "tools/demo-steps.sh", "tools/machine/container", "tools/machine/probe",
           "tools/machine/Containerfile", "tools/machine/checkout.sh", "tests/runner/stages.py")
PROGRAMS = ("cat", "cksum", "cut", "dirname", "mkdir", "rm", "sed")  # All that the scripts may expect of a machine.
# It has no images, volumes or containers, and the command in a container exits with 7.
ENGINE = """(IFS='|'; echo "$*") >>"$0.calls"
            case $* in *inspect*) exit 1 ;; *keep-ports*) echo 7501 7502 7503 ;; *pgrep*) echo 0 ;;
                       *'test -e'*) [ ! -e "$0.blind" ] ;; build* | *share | *infinity) ;; run* | exec*) exit 7 ;; esac"""


class Mac(unittest.TestCase):
    kernel, reason, advice = "Darwin", "holdfast needs Linux", "docs.docker.com/desktop"

    def setUp(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.top, self.bin = folder / "my shop", folder / "bin"
        self.bin.mkdir()
        (folder / "os-release").write_text("PRETTY_NAME=Fedora\nVERSION_CODENAME=\n")
        for name in SCRIPTS:
            (self.top / name).parent.mkdir(parents=True, exist_ok=True)
            (self.top / name).write_text((ROOT / name).read_text().replace("/bin/bash", BASH).replace(" /etc/", f" {folder}/"))
            (self.top / name).chmod(0o755)
        for name in PROGRAMS:
            (self.bin / name).symlink_to(shutil.which(name))
        self.install("uname", f"echo {self.kernel}")

    def install(self, name, script):
        (self.bin / name).write_text(f"#!/bin/sh\n{script}\n")
        (self.bin / name).chmod(0o755)

    def run_command(self, status, command, *arguments, stdin=subprocess.DEVNULL):
        done = subprocess.run([command, *arguments], cwd=self.top, stdin=stdin, capture_output=True, text=True,
                              env={"PATH": str(self.bin), "HOLDFAST_POSTGRES_URL": "secret", "CDPATH": "."}, timeout=60)
        self.assertEqual(done.returncode, status, done.stderr)
        self.assertNotRegex(done.stderr, r": line \d+: ")
        return done.stderr

    def calls(self, engine="docker"):
        return (self.bin / f"{engine}.calls").read_text().splitlines()

    def test_without_an_engine_it_says_what_to_install(self):
        before = sorted(self.top.rglob("*"))
        for command in COMMANDS:
            self.assertRegex(self.run_command(1, command), f"(?s)({self.reason}).*Docker or Podman.*{self.advice}")
        self.assertEqual(sorted(self.top.rglob("*")), before)

    def test_a_stopped_engine_is_named_and_the_other_one_is_used(self):
        self.install("docker", "echo Cannot connect to the Docker daemon >&2; exit 1")
        self.assertIn("Cannot connect", self.run_command(1, "tools/demo"))
        self.install("podman", ENGINE)
        self.run_command(7, "tools/demo", "--once")
        self.assertTrue(self.calls("podman")[-1].endswith(f"|{self.top}/tools/demo|--once"))

    def test_the_image_has_the_packages_of_the_command(self):
        self.install("docker", ENGINE)
        for names, *words in (("default", "tools/test"), ("quick", "tools/test", "--yes", "--quick"),
                              ("lint faults", "tools/test", "--stage", "lint", "--stage=faults"), ("node", "integrations/demo")):
            self.run_command(7, *words)
            build, _, run = self.calls()[-3:]
            self.assertIn(f"|NAMES={names}|", build)
            self.assertTrue(run.endswith(f"|{self.top}/{'|'.join(words)}"), run)
            self.assertIn("|--env|HOLDFAST_POSTGRES_URL|", run)  # Other users can read arguments, so the value is not one.

    def test_only_buildx_is_told_to_load_the_image(self):
        for status in 0, 1:
            self.install("docker", f'[ "$1" != buildx ] || exit {status}\n{ENGINE}')
            self.run_command(7, "tools/test")
            self.assertEqual(self.calls()[-3].startswith("build|--load|"), status == 0)

    def test_a_failed_demo_leaves_no_container(self):
        self.install("docker", ENGINE)
        self.run_command(7, "tools/demo")
        start, = (call for call in self.calls() if "--detach" in call)
        self.assertEqual((start.count("--publish"), start.count("--publish|127.0.0.1:750")), (3, 3))
        self.assertRegex(self.calls()[-1], r"^rm\|--force\|holdfast-demo-\d+$")

    def test_a_folder_that_the_engine_cannot_see_is_named(self):
        self.install("docker", ENGINE)
        (self.bin / "docker.blind").touch()
        for command in COMMANDS:
            self.assertIn(f"that sees {self.top}", self.run_command(1, command))

    def test_a_container_of_an_older_image_is_replaced(self):
        self.install("docker", f"case $* in *Config.Image*) echo older; exit ;; esac\n{ENGINE}")
        self.run_command(7, "tools/demo")
        self.assertRegex("\n".join(self.calls()), r"(?s)\|demo\|down\|.*\nrm\|.*--detach")

    def test_a_native_demo_is_not_overwritten(self):
        self.install("docker", ENGINE)
        (self.top / ".demo").mkdir()
        (self.top / ".demo/demo.json").touch()
        self.assertIn("without a container", self.run_command(1, "tools/demo"))

    def test_it_asks_before_it_builds_an_image(self):
        self.install("docker", ENGINE)
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, b"n\n")
        self.assertIn("nothing changed", self.run_command(1, "tools/test", stdin=terminal))
        self.assertEqual([call for call in self.calls() if call.startswith(("build", "run"))], [])
        self.run_command(7, "tools/test", "--yes", stdin=terminal)
        os.write(keyboard, b"Yes\n")
        self.run_command(7, "tools/test", stdin=terminal)

    def test_wrong_arguments_start_nothing(self):
        for words in ["--stage"], ["--all", "--quick"], ["lint"], ["--ye"]:
            self.assertIn("tools/test [--yes]", self.run_command(2, "tools/test", *words))

    def test_a_wrong_stage_starts_nothing(self):
        stages = " ".join(runpy.run_path(str(ROOT / "tests/runner/stages.py"))["STAGES"])
        for name in "clustr", "all", "build":  # tools/setup knows the last two.
            self.assertEqual(self.run_command(2, "tools/test", "--stage", "lint", name),
                             f"unknown stage '{name}'; the stages are: {stages}\n")

    def test_sh_hands_over_to_bash(self):
        (self.bin / "bash").symlink_to(BASH)
        for command in COMMANDS:
            self.assertIn(self.advice, self.run_command(1, "/bin/sh", command))

    def test_a_moved_checkout_names_its_old_container(self):
        self.install("docker", f"case $* in ps*label*) echo c1; exit ;; *Labels*) echo '{self.top}.old'; exit ;; esac\n{ENGINE}")
        said = self.run_command(1, "tools/machine/container", "demo", "holdfastctl", "status")
        self.assertRegex(said, "docker rm --force c1\n.*has no demo for")
        self.assertEqual([call for call in self.calls() if call.startswith(("build", "run"))], [])

    def test_a_container_without_its_volumes_is_replaced(self):
        for status in 0, 1:
            self.install("docker", f"""case $* in *mountpoint*) exit {status} ;; *pgrep*) echo 9; exit ;; rm*) : >"$0.removed" ;;
                                           *Running*) [ -e "$0.removed" ] || echo true; exit ;; esac\n{ENGINE}""")
            self.run_command(7, "tools/demo")
            self.assertEqual(sum("--detach" in call for call in self.calls()), status)

    def test_a_container_keeps_its_user_when_the_reported_owner_changes(self):
        inside = self.top / "tools/machine/inside"
        inside.write_text((ROOT / "tools/machine/inside").read_text().replace("=/run/", f"={self.bin}/"))
        for name in "ln", "readlink":
            (self.bin / name).symlink_to(shutil.which(name))
        (self.bin / "mkdir").unlink()
        for name in "getent", "mkdir", "chmod", "chown", "find":
            self.install(name, "")
        self.install("setpriv", 'echo "$1 $2" >&2')
        for owner in 501, 0:
            self.install("stat", f'echo "$2" | sed "s/%u/{owner}/; s/%g/2{owner}/"')
            self.assertEqual(self.run_command(0, "/bin/bash", inside, "call", "true"), "--reuid=501 --regid=2501\n")


@unittest.skipIf(BASH != "/bin/bash", "Linux has a newer shell")
class Fedora(Mac):
    kernel, reason, advice = "Linux", "Fedora does not use.*meson ninja|Node.js 26 or later", "dnf install podman"

    def setUp(self):
        super().setUp()
        self.install("gcc", "echo 16")


@unittest.skipIf(BASH != "/bin/bash", "Linux has a newer shell")
class WithoutGcc(Mac):
    kernel, reason, advice = "Linux", "GCC 16 or later is missing.*tools/install-gcc", "apt install podman"


unittest.main()
