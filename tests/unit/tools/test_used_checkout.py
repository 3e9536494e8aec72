#!/usr/bin/env python3
"""The README's commands after a move, an interruption, sudo or `. .demo/env`: test_used_checkout.py ROOT

The scripts and Meson are real. The project is empty, so the demos end when Ninja finds none of their programs.
"""
import json
import os
import pathlib
import pwd
import runpy
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(sys.argv.pop(1))
SCRIPTS = ("tools/demo", "tools/test", "integrations/demo", "tools/demo-steps.sh", "tools/machine/checkout.sh",
           "tools/machine/stale_build.py")
FILES = {"meson.build": "project('empty', 'c')", "tools/setup": "#!/bin/sh", "integrations/install": "#!/bin/sh\nenv; exit 1",
         "tests/runner/run.py": "import os; print(*(f'{name}={value}' for name, value in os.environ.items()))"}


class UsedCheckout(unittest.TestCase):
    def setUp(self) -> None:
        self.top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp"))).resolve() / "my shop"
        for name, text in (FILES | {name: (ROOT / name).read_text() for name in SCRIPTS}).items():
            (self.top / name).parent.mkdir(parents=True, exist_ok=True)
            (self.top / name).write_text(text)
            (self.top / name).chmod(0o755)

    def call(self, command: str, user: int | None = None, **variables: str) -> str:
        identity = {"user": user, "group": pwd.getpwuid(user).pw_gid, "extra_groups": []} if user else {}
        return subprocess.run(command, shell=True, cwd=self.top, **identity, env={"PATH": os.environ["PATH"], **variables},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False).stdout

    def give_to_user(self) -> int:
        if os.geteuid() != 0:
            self.skipTest("only root can act as two users")
        self.call("chown -R nobody ..")
        return pwd.getpwnam("nobody").pw_uid

    def test_only_a_stale_build_is_configured_again(self) -> None:
        self.call("tools/demo")
        self.assertNotIn("configuring", self.call("tools/demo"))
        self.top = shutil.copytree(self.top, self.top.with_name("copy"))
        self.assertIn("configuring", self.call("tools/demo"))
        file = self.top / "build-demo/meson-info/meson-info.json"
        info = json.loads(file.read_text())
        self.assertEqual(info["directories"]["source"], str(self.top))
        file.write_text(json.dumps(info | {"meson_version": {"full": "0.61.2"}}))
        self.assertIn("configuring", self.call("tools/demo"))

    def install_gcc(self, folder: str, version: str) -> str:
        """Wraps the machine's compiler, and returns a PATH that begins with it."""
        program = self.top.with_name(folder) / "gcc"
        program.parent.mkdir(exist_ok=True)
        program.write_text(f"""#!/bin/sh
            [ "$1" != --version ] || exec printf 'gcc {version}\\nFree Software Foundation\\n'
            PATH='{os.environ["PATH"]}' exec {os.environ.get("CC", "gcc")} "$@"\n""")
        program.chmod(0o755)
        return f"{program.parent}:{os.environ['PATH']}"

    def test_a_build_of_another_compiler_is_made_again(self) -> None:
        log = self.top / "build-demo/.ninja_log"
        for folder, version in ("one", "16.1.0"), ("one", "16.2.0"), ("two", "16.2.0"):
            path = self.install_gcc(folder, version)
            self.assertIn("configuring", self.call("tools/demo", PATH=path))
            self.assertNotIn("an_object", log.read_text() if log.exists() else "")
            log.write_text("# ninja log v5\n0\t0\t0\tan_object\t0\n")
            self.assertNotIn("configuring", self.call("tools/demo", PATH=path))

    def test_the_compiler_of_the_system_does_not_hide_that_of_the_user(self) -> None:
        path = self.install_gcc("own", "16.2.0")
        self.assertRegex(self.call("tools/test", PATH=path), f"CC=(ccache )?{self.top.parent}/own/gcc ")
        said = self.call("tools/test", CC=f"ccache {self.top.parent}/own/gcc -m64")
        self.assertRegex(said, "CC=(ccache )?/[^ ]*/own/gcc -m64 ")

    def test_an_interrupted_configuration_of_any_stage_is_removed(self) -> None:
        for stage in runpy.run_path(str(ROOT / "tests/runner/stages.py"))["STAGES"].values():
            for build in stage.build, *stage.further_builds:
                (self.top / build.folder / "meson-private").mkdir(parents=True, exist_ok=True)
        self.call("tools/test")
        self.assertEqual(list(self.top.glob("*/meson-private")), [])

    def test_another_cluster_is_not_inherited(self) -> None:
        said = self.call("tools/test", HOLDFAST_POSTGRES_URL="elsewhere", PGHOST="elsewhere", HOLDFAST_SEED="7")
        self.assertIn("HOLDFAST_SEED=7", said)
        self.assertNotIn("elsewhere", said)

    def test_a_demo_leaves_sudo(self) -> None:
        user = self.give_to_user()
        self.assertIn("USER=nobody", self.call("integrations/demo", SUDO_UID=str(user)))
        self.call("tools/demo", SUDO_UID=str(user))
        self.assertEqual((self.top / "build-demo/build.ninja").stat().st_uid, user)

    def test_the_advice_returns_the_files_of_root(self) -> None:
        user = self.give_to_user()
        self.call("mkdir -m 755 build-demo build-test")
        self.assertNotIn("continuing as", self.call("integrations/demo", SUDO_UID=str(user)))
        for command in "tools/demo", "integrations/demo", "tools/test":
            said = self.call(command, user)
            self.assertIn("belongs to root", said)
        self.call(said.partition("  sudo ")[2])
        self.assertIn("PATH=", self.call("tools/test", user))


unittest.main()
