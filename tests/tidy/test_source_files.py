"""An unpacked archive has the same source files as a checkout, also inside a repository that ignores it."""
import pathlib
import shutil
import subprocess
import tempfile

from source_files import source_files

ROOT = pathlib.Path(__file__).resolve().parents[2]
RULES = [str(path) for path in source_files(ROOT) if path.name == ".gitignore"]
SOURCES = ["a b.c", "build.md", "tools/builder/a.c", "docs/a.deb", "dist/a.js", "packaging/kubernetes/secrets/kustomization.yaml"]
IGNORED = ["build-test/a.c", "a.deb", "base/a.o", "tools/__pycache__/a.pyc", "integrations/client/node_modules/a/README.md",
           "packaging/container/secrets/key", "packaging/kubernetes/secrets/key"]


def main() -> None:
    expected = sorted(map(pathlib.Path, RULES + SOURCES))
    with tempfile.TemporaryDirectory() as outer:
        tree = pathlib.Path(outer, "a tree")
        for name in RULES + SOURCES + IGNORED:
            (tree / name).parent.mkdir(parents=True, exist_ok=True)
            (tree / name).write_bytes((ROOT / name).read_bytes() if name in RULES else b"")
        assert source_files(tree) == expected, source_files(tree)
        if not shutil.which("git"):
            print("SKIPPED: the comparison with a checkout: git is not installed")
            return
        pathlib.Path(outer, ".gitignore").write_text("*\n", encoding="utf-8")
        for repository in outer, tree:
            subprocess.run(["git", "init", "-q", repository], check=True)
            subprocess.run(["git", "-C", repository, "config", "core.excludesFile", "/dev/null"], check=True)
            assert source_files(tree) == expected, source_files(tree)


if __name__ == "__main__":
    main()
