#!/usr/bin/env python3
"""Proves that manual.py finds what it is for, in small trees with one fault each."""
import pathlib
import subprocess
import sys
import tempfile

TREE = {
    "docs/reference/cli.md": "# holdfastctl\n`--timeout`\n### holdfastctl sku put\n`--title`\n### holdfastctl status\n",
    "docs/a.md": "# Disk full\n",
    "tests/fuzz/fuzz_a.c": "",
    ".gitignore": "dist/",
    "integrations/a/new.ts": "",
    "integrations/a/dist/old.js": "",
}
CASES = [
    ("server/a.c", '"see docs/a.md#disk-full"', None),
    ("server/a.c", '"see docs/b.md"', "no page docs/b.md"),
    ("server/a.c", '"see docs/a.md#other"', "no heading #other"),
    ("server/a.c", '"see docs/a.md, Disk "\n    "full"', None),
    ("server/a.c", '"(docs/a.md, Disk)"', "no heading Disk"),
    ("packaging/a.service", "Documentation=file:/usr/share/doc/holdfast/b.md", "no page docs/b.md"),
    ("README.md", "`tests/fuzz/fuzz_a.c`", None),
    ("README.md", "It is in engine/gone.c.", "no file engine/gone.c"),
    ("README.md", "`node integrations/a/dist/new.js`", None),
    ("README.md", "`node integrations/a/dist/old.js`", "no file integrations/a/dist/old.js"),
    ("README.md", "holdfastctl prints text. `holdfastctl sku`, `holdfastctl sku put a --title x --timeout 1s`", None),
    ("README.md", "`holdfastctl sku take a`", "no command holdfastctl sku take"),
    ("README.md", "```\nholdfastctl status --title x\n```", "status has no option --title"),
    ("README.md", "1 fuzz targets", None),
    ("README.md", "16 fuzz targets", "there are 1 fuzz targets"),
    ("README.md", "--opens 2031-01-01T00:00:00Z", "a date that will pass"),
    ("README.md", "```sh\ntar -c . > ~/config.tar\n```", "every user can read"),
    ("README.md", "```sh\numask 077\n```\n```sh\nopenssl rand 8 >a.secret\n```", "every user can read"),
    ("README.md", "```sh\numask 077\nopenssl rand 8 >a.secret\n```", None),
    ("docs/guides/b.md", "From data format 7 on, gifts are free.", "b.md:1: this names a data format by number"),
    ("docs/guides/b.md", "Gifts need [data format](a.md#disk-full) 7.", "a data format by number"),
    ("docs/guides/b.md", "Formats before 7 have no gifts.", "a data format by number"),
    ("README.md", "First run `cluster format raise --to 7`.", "a data format by number"),
    ("docs/guides/b.md", "See [old payments](upgrade-notes.md#payments-from-format-1).", None),
    ("docs/operations/upgrade.md", "Raise the data format to 7.", None),
    ("docs/operations/upgrade-notes.md", "Format 6 had no gifts.", None),
    ("tests/golden/README.md", "These files are in format 7.", None),
]


def run(files):
    with tempfile.TemporaryDirectory() as name:
        for path, text in files.items():
            pathlib.Path(name, path).parent.mkdir(parents=True, exist_ok=True)
            pathlib.Path(name, path).write_text(text + "\n")
        return subprocess.run([sys.executable, pathlib.Path(__file__).with_name("manual.py"), name], capture_output=True,
                              text=True, check=False)


def main():
    bad = 0
    for path, text, expected in CASES:
        done = run({**TREE, path: text})
        if done.returncode != (0 if expected is None else 1) or (expected or "no finding") not in done.stdout:
            print(f"FAILED {text!r}: exit {done.returncode}\n{done.stdout}{done.stderr}")
            bad += 1
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main())
