#!/usr/bin/env python3
"""dependencies.py accepts a tree that agrees with its page, and finds each kind of fault."""
import pathlib
import tempfile
import unittest

import dependencies

GOOD = {
    "meson.build": "dependency('lmdb', version: ['>=0.9', '<1.0'])\nfind_program('zopfli')\n",
    "tests/meson.build": "find_program('promtool')\n",
    dependencies.PAGE: "| `lmdb` | ≥ 0.9, < 1.0 | |\n| `zopfli` | any | |\n",
    "tools/local/good.py": "from __future__ import annotations\nx: int | None\n",
}
FAULTS = (
    ("meson.build", GOOD["meson.build"].replace("0.9", "0.9.30"), "lacks lmdb (≥ 0.9.30, < 1.0)"),
    ("meson.build", "", "no Meson file asks for zopfli"),
    ("relay/meson.build", "find_program('bison')", "lacks bison"),
    ("tests/unit/meson.build", "dependency('cmocka')", "lacks cmocka"),
    ("tools/local/new.py", "def f() -> list[int | None]: pass", "new.py:1: on Python 3.9"),
    ("tools/chaos/check/new.py", "match x:\n    case 1: pass\n", "new.py: Pattern matching"),
)


def findings(files):
    with tempfile.TemporaryDirectory() as top:
        for name, text in files.items():
            path = pathlib.Path(top, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, encoding="utf-8")
        return "\n".join(dependencies.check(pathlib.Path(top)))


class Dependencies(unittest.TestCase):
    def test_a_good_tree(self):
        self.assertEqual(findings(GOOD), "")

    def test_faults(self):
        for name, text, expected in FAULTS:
            with self.subTest(expected):
                self.assertIn(expected, findings({**GOOD, name: text}))


if __name__ == "__main__":
    unittest.main()
