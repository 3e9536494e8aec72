"""Makes tools/local, tools/chaos, tests/faults and tests/support importable, and runs the tests of a script.

Every folder of tests/integration has a symbolic link to this file, so a test begins with `import harness`.
"""
import contextlib
import pathlib
import signal
import sys
import time
import traceback
import unittest
from collections.abc import Callable, Mapping, Sequence
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tools/chaos"), str(ROOT / "tools/local"), str(ROOT / "tests/faults"), str(ROOT / "tests/support")]


def build() -> pathlib.Path:
    """The build directory, which is the script's first argument. Without one, the script ends with its usage."""
    if len(sys.argv) < 2:
        sys.exit(sys.modules["__main__"].__doc__)
    return pathlib.Path(sys.argv[1]).resolve()


def tests_of(script: Mapping[str, Any]) -> dict[str, Callable[..., object]]:
    return {name: test for name, test in script.items() if name.startswith("test_")}


def run_tests(script: Mapping[str, Any], *shared: object, **how: Any) -> None:
    """run_cases for the functions test_… of a script, given as its globals()."""
    run_cases(tests_of(script), *shared, **how)


def run_cases(cases: Mapping[str, Callable[..., object]], *shared: object, names: Sequence[str] | None = None,
              fixture: Callable[[str], contextlib.AbstractContextManager[Any]] | None = None) -> None:
    """Runs the named cases, or all. If one fails, it prints the command that repeats it and exits with status 1.

    names: by default the script's arguments after BUILD. The prefix test_ may be left out. With
    --except, all other cases run, so that two stages can share a script without losing a case.
    fixture: fixture(name) is entered around each case, and its value is the case's argument.
    shared: arguments of every case. A failed case may have spoiled them, so the remaining cases do not run."""
    names = sys.argv[2:] if names is None else names
    chosen = [name if name in cases else f"test_{name}" for name in names if name != "--except"] or list(cases)
    if "--except" in names and set(chosen) <= set(cases):
        chosen = [name for name in cases if name not in chosen]
    if not chosen or not set(chosen) <= set(cases):
        sys.exit(f"no such test; the tests are: {' '.join(cases)}")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))  # Fixtures then stop their processes.
    failed = []
    for name in chosen:
        begun = time.monotonic()
        try:
            with contextlib.ExitStack() as stack:
                own = [stack.enter_context(fixture(name))] if fixture else []
                cases[name](*shared, *own)
        except unittest.SkipTest:
            print(f"SKIPPED: {name}", flush=True)
            continue
        except Exception:
            traceback.print_exc(file=sys.stdout)
            failed.append(name)
        print(f"{'FAILED' if name in failed else 'ok'} {name} ({time.monotonic() - begun:.1f} s)", flush=True)
        if failed and shared:
            break
    if failed:
        print("again:", *[word for word in sys.argv if word not in names], *failed, flush=True)
        sys.exit(1)


def unittest_arguments(names: list[str]) -> list[str]:
    """Replaces --except and the tests after it, written CLASS.test_…, with all other tests of the script."""
    if names[:1] != ["--except"]:
        return names
    classes: Any = unittest.defaultTestLoader.loadTestsFromModule(sys.modules["__main__"])
    tests = [test.id().removeprefix("__main__.") for tests_of_class in classes for test in tests_of_class]
    if not set(names[1:]) < set(tests):
        sys.exit(f"no such test; the tests are: {' '.join(tests)}")
    return [test for test in tests if test not in names]


def run_unittest(case: type[unittest.TestCase] | None = None) -> None:
    """For a script of unittest classes. Its arguments after BUILD are CLASS, CLASS.test_…, or test_… of the class `case`."""
    names = [f"{case.__name__}.{name}" if case and name.startswith("test_") else name for name in sys.argv[2:]]
    unittest.main(argv=[sys.argv[0], *unittest_arguments(names)], verbosity=2)
