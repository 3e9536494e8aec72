#!/usr/bin/env python3
"""Proves that format_checks.py finds what it is for, on small trees with one fault each."""
import pathlib
import subprocess
import sys
import tempfile

CHECK = pathlib.Path(__file__).with_name("format_checks.py")
GOOD = {"proto/format_rules.h": 'RULE(PAUSE, 7, "a pause ends a hold")', "engine/a.c": "rule_in_force(e, RULE_PAUSE)"}
NEW = "engine/orders/b.c"
CASES = [({}, ""),
         ({NEW: "/* one\n two */\nformat_in_force(a->e,\n 8)"}, f"{NEW}:3: a numeric"),
         ({NEW: "format_in_force(e, FORMAT_NEWEST)"}, "a numeric"),
         ({NEW: "e->root->format >= 8"}, "a numeric"),
         ({NEW: "7u < e->root->format"}, "a numeric"),
         ({"engine/b.h": "engine_format(e) != 10"}, "a numeric"),
         ({NEW: 'format_in_force(e, row->format); /* format > 2 */ say("format == 3");'}, ""),
         ({"engine/a.c": "/* RULE_PAUSE */"}, "nothing asks for RULE_PAUSE")]

for files, expected in CASES:
    with tempfile.TemporaryDirectory() as root:
        for name, text in {**GOOD, **files}.items():
            pathlib.Path(root, name).parent.mkdir(parents=True, exist_ok=True)
            pathlib.Path(root, name).write_text(text)
        done = subprocess.run([sys.executable, CHECK, root], capture_output=True, text=True, check=False)
        assert done.returncode == bool(expected) and expected in done.stdout and not done.stderr, (files, done)
