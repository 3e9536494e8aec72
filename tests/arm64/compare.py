#!/usr/bin/env python3
"""The native build and the arm64 build reach the same states, open each other's data, and form one cluster.

Usage: compare.py NATIVE_BUILD EMULATED_BUILD [Compare.test_NAME]
EMULATED_BUILD is the folder of emulate.py, such as build-arm64/emulated.
"""
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tools/local"))

from cluster import Cluster, Load  # noqa: E402

NATIVE = pathlib.Path(sys.argv.pop(1)).resolve()
ARM64 = pathlib.Path(sys.argv.pop(1)).resolve()

# The simulator prints a digest of its events and log records, and the property test one of the engine's states.
SEEDED_RUNS = (
    "tests/sim/holdfast-sim --machine chain --count 20 --duration 12",
    "tests/sim/holdfast-sim --machine chain --founding --count 10 --duration 8",
    "tests/sim/holdfast-sim --machine engine --count 10 --duration 12",
    "tests/sim/holdfast-sim --machine engine --drops --count 3 --duration 12",
    "tests/unit/engine/property --count 50",
)


def digest_of(build: pathlib.Path, command: str) -> str:
    done = subprocess.run(command.split(), cwd=build, check=False, stdout=subprocess.PIPE, text=True)
    found = re.search(r"digests ([0-9a-f]{16})", done.stdout)
    assert done.returncode == 0 and found, f"{build}/{command}:\n{done.stdout}"
    return found[1]


def exchange_data(writer: pathlib.Path, reader: pathlib.Path) -> None:
    """One build makes golden files: a data directory, a backup, a database and frames. The other passes their tests."""
    golden = ROOT / "tests/golden"
    with tempfile.TemporaryDirectory(prefix="hf-arm64-") as top:
        files = pathlib.Path(top, "exchanged")
        subprocess.run([sys.executable, golden / "make", writer, files, "HEAD"], check=True)
        assert (files / "snapshot.xz").exists(), "no backup was made"
        subprocess.run([sys.executable, golden / "check.py", reader, files], check=True)
        subprocess.run([sys.executable, golden / "database.py", reader, files], check=True)
        subprocess.run([reader / "tests/golden/golden_frames", files], check=True)


def with_native_apply_losses(top: str) -> pathlib.Path:
    """The arm64 build, except for one client command: it executes /proc/self/exe, which would need binfmt_misc."""
    build, ctl = pathlib.Path(top, "build"), "tools/ctl/holdfastctl"
    shutil.copytree(ARM64, build, symlinks=True, ignore=shutil.ignore_patterns("*.arm64"))
    (build / ctl).write_text(f"""#!/bin/sh
        case " $* " in *" apply-losses "*) exec {shlex.quote(str(NATIVE / ctl))} "$@";; esac
        exec {shlex.quote(str(ARM64 / ctl))} "$@"
        """)
    return build


class Compare(unittest.TestCase):
    def test_digests(self) -> None:
        native = {command: digest_of(NATIVE, command) for command in SEEDED_RUNS}
        self.assertEqual(len(set(native.values())), len(native), "the digests do not depend on the run")
        for command, digest in native.items():
            with self.subTest(command):
                self.assertEqual(digest_of(ARM64, command), digest)

    def test_crc(self) -> None:
        """The unit test would also pass with the portable code. qemu logs the name of each function that it translates."""
        with tempfile.NamedTemporaryFile() as log:
            subprocess.run([ARM64 / "tests/unit/base/test_base_base"], check=True,
                           env={**os.environ, "QEMU_LOG": "in_asm", "QEMU_LOG_FILENAME": log.name})
            self.assertTrue(b"IN: crc32c_armv8" in log.read(), "the CRC instructions were not used")

    def test_data_from_arm64(self) -> None:
        with tempfile.TemporaryDirectory(prefix="hf-arm64-") as top:
            exchange_data(writer=with_native_apply_losses(top), reader=NATIVE)

    def test_data_to_arm64(self) -> None:
        exchange_data(writer=NATIVE, reader=ARM64)

    def test_mixed_cluster(self) -> None:
        """Under load, a node moves to arm64 with its data directory. Each architecture then leads."""
        with Cluster(NATIVE, nodes=3) as c:
            c.shop("S", "A", units=1000000)
            with Load(c, "S", "A", threads=2) as load:
                load.wait_for(50)
                c.node(1).kill()
                c.holdfastd = ARM64 / "server/holdfastd"
                c.node(1).start()
                for node in (c.node(1), c.node(2)):
                    c.wait_ready()
                    c.wait(f"node {node.id} leads", lambda: c.leader() is node or c.ctl_succeeds(
                        "member", "move-leader", node.id, "--confirm", node.id))
                    load.wait_for(50)
            load.check()
            self.assertEqual(len(c.digests()), 3)
            c.check_digests()


if __name__ == "__main__":
    unittest.main()
