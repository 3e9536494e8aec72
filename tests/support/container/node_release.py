"""Copies the Node.js in PATH into the layout of a release from nodejs.org, so that no test has to download one.

That Node.js must itself come from such a release. A distribution's build would need its shared libraries.
"""
import pathlib
import shutil
import subprocess

NPM = "lib/node_modules/npm"


def evaluate(expression: str) -> str:
    return subprocess.check_output(["node", "--print", expression], text=True).strip()


def version() -> str:
    """With a leading v."""
    return evaluate("process.version")


def program() -> pathlib.Path:
    """The file in PATH may be only a version manager's script."""
    return pathlib.Path(evaluate("process.execPath"))


def copy_to(folder: pathlib.Path) -> None:
    node = program()
    (folder / "bin").mkdir(parents=True)
    shutil.copy(node, folder / "bin/node")
    shutil.copytree(node.parents[1] / NPM, folder / NPM, symlinks=True)
    for name in ("npm", "npx"):
        (folder / "bin" / name).symlink_to(f"../{NPM}/bin/{name}-cli.js")
    (folder / "LICENSE").write_text("A stand-in for the licence of Node.js.\n", encoding="utf-8")
