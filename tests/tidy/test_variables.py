#!/usr/bin/env python3
"""Proves that variables.py finds what it is for, on small trees with one fault each."""
import pathlib
import subprocess
import sys
import tempfile

CHECK = pathlib.Path(__file__).with_name("variables.py")
PREFIX = "HOLDFAST_"
GOOD = {"base/config/environment.c": 'known[] = {"DATA_DIR"};', "server/options.c": '{"data-dir", 0, OPTION_TEXT,'}
CASES = [({}, ""),
         ({"relay/main.c": "{\"new-one\", 'n',\n OPTION_U64,"}, 'add "NEW_ONE", which relay/main.c uses'),
         ({"tools/ctl/a.c": f'.environment = "{PREFIX}NEW"'}, 'add "NEW"'),
         ({"tools/local/a.py": f"export {PREFIX}NEW=1"}, 'add "NEW"'),
         ({"tests/a.py": f'os.environ.get("{PREFIX}NEW")'}, 'add "NEW"'),
         ({"tests/a.py": f'run({PREFIX}MISTYPED="1")'}, ""),
         ({"server/options.c": ""}, 'remove "DATA_DIR"')]

for files, expected in CASES:
    with tempfile.TemporaryDirectory() as root:
        for name, text in {**GOOD, **files}.items():
            pathlib.Path(root, name).parent.mkdir(parents=True, exist_ok=True)
            pathlib.Path(root, name).write_text(text)
        done = subprocess.run([sys.executable, CHECK, root], capture_output=True, text=True, check=False)
        assert done.returncode == bool(expected) and expected in done.stdout and not done.stderr, (files, done)
