#!/usr/bin/env python3
"""What tools/setup installs, with stand-ins for apt and dpkg: nothing of this machine is asked or changed.

Usage: test_setup.py ROOT
"""
import dataclasses
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(sys.argv.pop(1))
sys.path.insert(0, str(ROOT / "tests/runner"))
from stages import STAGES  # noqa: E402

# All packages are installed, except libllhttp-dev and those in ABSENT. apt knows packages only after an update.
# It offers the versions in OFFERS, and otherwise suitable ones. sudo resets PATH, and npm is in the home.
STAND_INS = {
    "dpkg-query": """format=$3; shift 3
                     for name; do
                         case " libllhttp-dev $ABSENT " in *" $name "*) grep -qsw -- "$name" calls || continue ;; esac
                         case $format in *Version*) echo 0.22.1 ;; *) printf ' %s=installed' "$name" ;; esac
                     done""",
    "apt-get": """case $* in
                      indextargets*) exec echo Packages ;;
                      *--simulate*qemu-user*) exec echo 'Remv qemu-rival [1.0-1]' ;;
                      *--simulate*) exit ;;
                  esac
                  echo "$@" >>calls; [ "$1" != update ] || touch lists""",
    "apt-cache": """[ "$1" = policy ] || exec test -e lists
                    for name; do
                        version=1:99
                        for offer in liblmdb-dev=0.9.31 libraft-dev=0.22.1-1 $OFFERS; do
                            [ "${offer%=*}" != "$name" ] || version=${offer#*=}
                        done
                        printf '%s:\\n  Installed: (none)\\n  Candidate: %s\\n' "$name" "$version"
                    done""",
    "machine/libraft": '[ "$1" = download ] || touch "$2/libraft-dev.deb"',
    "machine/probe": "echo no meson; exit 1",
    "gcc": "echo 16",
    "node": "exit 0",
    "home/npm": 'echo npm "$@" >>calls',
    "npm": "exit 1",
    "id": "echo 1000",
    "stat": "echo drwxr-xr-x",
    "sudo": 'PATH=${PATH#*:}; exec "$@"',
}
LLHTTP = "usr/share/llhttp/llhttp.c"


@dataclasses.dataclass
class Outcome:
    calls: list[str]  # Of apt-get and npm.
    said: str
    created: list[str]  # The names of new files in /etc.


def setup(*names: str, release: str = "bookworm", absent: str = "", files: tuple[str, ...] = (LLHTTP,), axe: str = "",
          answer: str = "y", status: int = 0, offers: str = "",
          programs: dict[str, str] | None = None) -> Outcome:
    """Runs a copy of the script at a terminal. Its paths lead into a temporary folder that has these files."""
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        text = re.sub(r"(?<=[ =\"])/(?=(etc|lib|usr)/)", f"{folder}/", (ROOT / "tools/setup").read_text(encoding="utf-8"))
        (folder / "etc/apt/sources.list.d").mkdir(parents=True)
        (folder / "etc/os-release").write_text(f"VERSION_CODENAME={release}\n", encoding="utf-8")
        (folder / "etc/debian_version").touch()
        (folder / "home").mkdir()
        (folder / "machine").mkdir()
        shutil.copy(ROOT / "tools/machine/offers.sh", folder / "machine")
        for file in files:
            (folder / file).parent.mkdir(parents=True)
            (folder / file).touch()
        for program, script in {**STAND_INS, **(programs or {}), "setup": text}.items():
            (folder / program).write_text(script if program == "setup" else f"#!/bin/sh\n{script}\n", encoding="utf-8")
            (folder / program).chmod(0o755)
        keyboard, terminal = os.openpty()
        os.write(keyboard, f"{answer}\n".encode())
        done = subprocess.run([folder / "setup", *names], cwd=folder, stdin=terminal, timeout=60, capture_output=True, text=True,
                              env={**os.environ, "PATH": f"{folder}/home:{folder}:{os.environ['PATH']}", "ABSENT": absent,
                                   "AXE_JS": axe, "OFFERS": offers, "CC": ""})
        os.close(keyboard)
        os.close(terminal)
        assert done.returncode == status, done
        calls = folder / "calls"
        return Outcome(calls.read_text(encoding="utf-8").splitlines() if calls.exists() else [], done.stderr,
                       sorted(path.name for path in folder.glob("etc/*/**/*") if not path.is_dir()))


@unittest.skipUnless(shutil.which("dpkg"), "this machine has no dpkg to compare versions")
class Setup(unittest.TestCase):
    def test_a_new_container_has_no_lists_of_packages(self) -> None:
        for release, package in (("trixie", "libllhttp-dev"), ("bookworm", "node-llhttp")):
            update, install = setup("--yes", release=release, files=(), answer="n").calls
            self.assertTrue(update.startswith("update"), update)
            self.assertEqual(install.split()[-1], package)

    def test_libraft_needs_no_new_source(self) -> None:
        for release, package in ("bookworm", "/libraft-dev.deb"), ("trixie", " libraft-dev"):
            done = setup(release=release, absent="libraft-dev")
            self.assertTrue(done.calls[-1].endswith(package), done.calls)
            self.assertEqual(done.created, [])

    def test_a_mirror_without_libraft_changes_nothing(self) -> None:
        done = setup("default", absent="binutils libraft-dev postgresql-common nats-server", status=3,
                     programs={"machine/libraft": "exit 1"})
        self.assertEqual((done.calls, done.created), (["update -q"], []))

    def test_unsuitable_versions_are_found_before_any_change(self) -> None:
        for offer in "meson=0.61.2-1", "libuv1-dev=1:1.43.0", "libraft-dev=0.23.0-1", "libnats-dev=(none)":
            done = setup(release="jammy", absent="binutils postgresql-common", offers=offer, status=3)
            self.assertEqual((done.calls, done.created), ([], []))
            self.assertIn(f"no suitable version of: {offer.partition('=')[0]} (", done.said)

    def test_another_system_installs_what_it_offers(self) -> None:
        done = setup("default", release="noble", absent="chromium binutils libraft-dev", offers="chromium=(none)")
        self.assertRegex(done.calls[-1], "recommends binutils libraft-dev$")
        self.assertIn("does not offer chromium", done.said)

    def test_without_root_it_uses_what_is_installed(self) -> None:
        self.assertRegex(setup(absent="meson", programs={"sudo": "exit 1"}, status=3).said, "root or sudo.*\n.*no meson\n$")
        self.assertEqual(setup("default", absent="zsh", programs={"sudo": "exit 1", "machine/probe": "exit 0"}).calls, [])

    def test_an_old_node_is_found_before_any_change(self) -> None:
        for release in "bookworm", "trixie":
            done = setup("node", release=release, absent="binutils", programs={"node": "exit 1"}, status=3)
            self.assertEqual(done.calls, [])
            self.assertRegex(done.said, "Node.js 26.*nodejs.org")

    def test_an_old_gcc_is_found_before_any_change(self) -> None:
        for release, gcc in ("bookworm", "echo 12"), ("trixie", "echo 14"), ("trixie", "exit 127"):
            done = setup("default", release=release, absent="binutils postgresql-common", programs={"gcc": gcc}, status=3)
            self.assertEqual((done.calls, done.created), ([], []))
            self.assertRegex(done.said, r"\Asetup: GCC 16 .*/install-gcc.*\n\Z")

    def test_no_stage_installs_the_gcc_of_debian(self) -> None:
        self.assertEqual(setup("all", absent="gcc", axe="axe.min.js").calls, [])

    def test_the_suite_of_clang_is_named(self) -> None:
        self.assertRegex(setup("lint", absent="clang-tidy-22").calls[-1], "recommends clang-tidy-22$")
        done = setup("lint", absent="clang-tidy-22", programs={"apt-cache": "exit 100"}, status=3)
        self.assertEqual(done.calls, ["update -q"])
        self.assertIn("bookworm-security", done.said)

    def test_the_build_and_the_default_stage_need_no_node(self) -> None:
        for release in "bookworm", "trixie":
            done = setup("build", "default", release=release, absent="binutils", programs={"node": "exit 127"})
            self.assertRegex(done.calls[-1], "recommends binutils$")

    def test_no_stage_installs_the_node_of_debian(self) -> None:
        for release in "bookworm", "trixie":
            self.assertEqual(setup("all", release=release, absent="nodejs npm", axe="axe.min.js").calls, [])

    def test_a_removal_is_named_and_confirmed(self) -> None:
        absent = "qemu-user postgresql-common"
        declined = setup("arm64", absent=absent, answer="y\nn", status=1)
        self.assertEqual((declined.calls, declined.created), (["update -q"], []))
        for accepted in setup("arm64", absent=absent, answer="y\ny"), setup("arm64", "--yes", absent=absent, answer="n"):
            self.assertRegex(accepted.said, "to remove.* qemu-rival\n")
            self.assertRegex(accepted.calls[-1], "^install .* qemu-user$")

    def test_apt_waits_for_its_lock_and_restarts_no_service(self) -> None:
        done = setup(absent="binutils", answer="Yes", programs={"apt-get": 'echo "suspend=$NEEDRESTART_SUSPEND $*" >>calls'})
        self.assertRegex(done.calls[-1], "^suspend=1 install .*Lock::Timeout")

    def test_nothing_is_missing(self) -> None:
        self.assertEqual(setup(), Outcome([], "", []))

    def test_each_stage_has_a_list(self) -> None:
        setup(*STAGES, "quick", "build", "deb", "node", "test", absent="binutils", answer="n", status=1)
        setup("unknown", status=2)

    def test_a_stage_installs_only_its_own_packages(self) -> None:
        others = "etcd-server redis-server prometheus clang-22 systemd"
        self.assertEqual(setup("default", absent=others).calls, [])
        self.assertRegex(setup("bench", "containers", absent=others).calls[-1], "recommends etcd-server redis-server$")

    def test_axe_comes_from_npm_unless_a_copy_is_named(self) -> None:
        self.assertRegex(setup("browser").calls[0], "^npm install .* axe-core@")
        self.assertEqual(setup("browser", axe="axe.min.js").calls, [])

    def test_the_question_names_every_lasting_change(self) -> None:
        absent = "libraft-dev postgresql postgresql-common nats-server"
        created = setup("default", absent=absent).created
        self.assertEqual(created, ["createcluster.conf", "nats-server.service"])
        declined = setup("default", absent=absent, answer="n", status=1)
        self.assertEqual((declined.calls, declined.created), ([], []))
        for name in created:
            self.assertIn(name, declined.said)

    def test_new_servers_are_masked(self) -> None:
        done = setup("cluster", absent="binutils nginx-light prometheus")
        self.assertEqual(done.created, ["nginx.service", "prometheus.service"])

    def test_a_server_in_use_is_left_alone(self) -> None:
        files = (LLHTTP, "lib/systemd/system/nginx.service")  # Of the package nginx.
        self.assertEqual(setup("cluster", absent="nginx-light haproxy", files=files).created, ["haproxy.service"])


unittest.main()
