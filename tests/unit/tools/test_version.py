"""tools/version: each later build is an upgrade for apt, wherever its sources come from.

Usage: test_version.py SOURCE
"""
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

SOURCE = pathlib.Path(sys.argv.pop(1))
FILES = ("tools/version", "packaging/commit", "meson.build", ".gitattributes")


def git(folder: pathlib.Path, *arguments: str, at: int = 1_800_000_000) -> str:
    """at: seconds since 1970 that a commit says."""
    environment = {"PATH": os.environ["PATH"], "HOME": str(folder), "GIT_COMMITTER_DATE": f"{at} +0000",
                   "GIT_CONFIG_NOSYSTEM": "1"}
    command = ["git", "-C", folder, "-c", "user.name=t", "-c", "user.email=t@t.example", *arguments]
    return subprocess.run(command, check=True, capture_output=True, text=True, env=environment).stdout.strip()


def copy_sources(folder: pathlib.Path) -> None:
    for name in FILES:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(SOURCE / name, folder / name)
    commit = folder / "packaging/commit"  # If SOURCE is an archive, Git has replaced the placeholder.
    commit.write_text(re.sub(r"^[0-9a-f]{40} \d+$", "$Format:%H %ct$", commit.read_text()))


def version(folder: pathlib.Path, what: str = "package") -> str:
    return subprocess.run([folder / "tools/version", what], check=True, capture_output=True, text=True).stdout.strip()


class Version(unittest.TestCase):
    def setUp(self) -> None:
        self.top = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.top)
        self.tree = self.top / "tree"
        copy_sources(self.tree)
        git(self.tree, "init", "-q")
        git(self.tree, "add", "-A")
        self.commit(1_800_000_000)

    def commit(self, at: int) -> None:
        git(self.tree, "commit", "-q", "--allow-empty", "-am", "one more", at=at)

    def assert_rising(self, *versions: str) -> None:
        if not shutil.which("dpkg"):
            print("\nSKIPPED: the order of package versions: dpkg is not installed")
            return
        for older, newer in zip(versions, versions[1:]):
            done = subprocess.run(["dpkg", "--compare-versions", older + "-1", "lt", newer + "-1"], check=False)
            self.assertEqual(done.returncode, 0, f"{newer} is no upgrade of {older}")

    def release(self, number: str) -> None:
        path = self.tree / "meson.build"
        path.write_text(re.sub(r"(?m)^  version: '.*',$", f"  version: '{number}',", path.read_text(), count=1))

    def test_commits(self) -> None:
        """Between the release before and the next one; the same second of another day is no matter."""
        self.release("0.2.0")
        self.commit(1_800_000_001)
        found = [version(self.tree)]
        for at in (1_800_000_002, 1_800_090_000, 1_900_000_000):
            self.commit(at)
            found.append(version(self.tree))
        self.release("0.3.0")
        self.commit(1_900_000_001)
        self.assert_rising("0.1.0", *found, version(self.tree), "0.4.0")
        self.assertEqual(version(self.tree, "commit"), git(self.tree, "rev-parse", "HEAD")[:12])

    def test_same_sources(self) -> None:
        """A whole clone, a shallow one and an archive are the same version."""
        self.commit(1_800_000_100)
        shallow, archive = self.top / "shallow", self.top / "archive"
        git(self.top, "clone", "-q", "--depth", "1", f"file://{self.tree}", str(shallow))
        archive.mkdir()
        git(self.tree, "archive", "-o", str(self.top / "a.tar"), "HEAD")
        subprocess.run(["tar", "-xf", self.top / "a.tar", "-C", archive], check=True)
        for folder in (shallow, archive):
            for what in ("package", "commit"):
                self.assertEqual(version(folder, what), version(self.tree, what))

    def test_changed_files(self) -> None:
        """What was built from them is newer than their commit, and is replaced by what is built later."""
        self.commit(946_684_800)  # long ago: a build of today is newer
        clean = version(self.tree)
        with open(self.tree / "meson.build", "a", encoding="utf-8") as file:
            file.write("# changed\n")
        changed = version(self.tree)
        self.assert_rising(clean, changed)
        self.assertTrue(changed.endswith(".changes"), changed)
        self.assertTrue(version(self.tree, "commit").endswith("+changes"))
        self.commit(4_000_000_000)
        self.assert_rising(changed, version(self.tree))

    def test_no_repository(self) -> None:
        """Copied without one, also into another repository, whose commits are not theirs."""
        copy = self.tree / "copied"
        copy_sources(copy)
        self.assertEqual(version(copy, "commit"), "unknown")
        self.assert_rising("0.1.0", version(copy), "9.0.0")


if __name__ == "__main__":
    unittest.main()
