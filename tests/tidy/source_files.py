"""Lists the files of a source tree, which may be a Git checkout or an unpacked archive."""
import pathlib
import shutil
import subprocess
from collections.abc import Iterator

Rule = tuple[pathlib.Path, str]  # A line of a .gitignore, with that file's folder.


def is_ignored(path: pathlib.Path, rules: list[Rule]) -> bool:
    """The last rule that matches decides. This knows the syntax of .gitignore except for ** and escapes."""
    for folder, rule in reversed(rules):
        pattern = rule.removeprefix("!").removesuffix("/")
        anchored = "/" + pattern.removeprefix("/") if "/" in pattern else pattern
        if ("/" / path.relative_to(folder)).match(anchored) and (path.is_dir() or not rule.endswith("/")):
            return not rule.startswith("!")
    return path.name == ".git"


def walk(folder: pathlib.Path, rules: list[Rule]) -> Iterator[pathlib.Path]:
    if (folder / ".gitignore").exists():
        lines = (folder / ".gitignore").read_text(encoding="utf-8").splitlines()
        rules = rules + [(folder, line) for line in lines if line and not line.startswith("#")]
    for path in folder.iterdir():
        if not is_ignored(path, rules):
            yield from walk(path, rules) if path.is_dir() and not path.is_symlink() else [path]


def source_files(root: pathlib.Path) -> list[pathlib.Path]:
    """Returns paths relative to root. Git is preferred, because it also knows what the user ignores globally."""
    if (root / ".git").exists() and shutil.which("git"):
        listed = subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], cwd=root,
                                capture_output=True, text=True, check=False)
        if listed.returncode == 0:  # Git refuses the checkout of another user.
            return sorted(pathlib.Path(name) for name in listed.stdout.split("\0") if name and (root / name).exists())
    return sorted(path.relative_to(root) for path in walk(root, []) if path.exists())
