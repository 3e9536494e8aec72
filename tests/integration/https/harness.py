"""Makes tools/local, tools/chaos, tests/faults and tests/support importable, and runs the tests of a script.

Every folder of tests/integration has a symbolic link to this file, so a test begins with `import harness  # noqa: F401`.
"""
import pathlib
import sys
import time
import typing

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tools/chaos"), str(ROOT / "tools/local"), str(ROOT / "tests/faults"), str(ROOT / "tests/support")]


def run_tests(script: dict[str, typing.Any]) -> None:
    """Of `script.py BUILD [NAME …]`: sets its BUILD, and runs its functions test_…, or those that are named.
    script: its globals()."""
    if len(sys.argv) < 2:
        sys.exit(script["__doc__"])
    script["BUILD"] = pathlib.Path(sys.argv[1]).resolve()
    for name in sys.argv[2:] or [name for name in script if name.startswith("test_")]:
        begun = time.monotonic()
        try:
            script[name]()
        except BaseException:
            print(f"again: {sys.argv[0]} {sys.argv[1]} {name}", flush=True)
            raise
        print(f"ok {name} ({time.monotonic() - begun:.1f} s)", flush=True)
