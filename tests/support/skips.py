"""How a test reports what it cannot run. The test runner counts both forms, and CI accepts neither."""
import glob
import sys
from typing import NoReturn

EXIT_SKIPPED = 77


def skip_part(what: str, why: str) -> None:
    """The test continues without this part."""
    print(f"\nSKIPPED: {what}: {why}", flush=True)  # unittest may have left a line open


def skip_all(why: str) -> NoReturn:
    print(f"skipped: {why}", flush=True)
    sys.exit(EXIT_SKIPPED)


def has_postgres() -> bool:
    return bool(glob.glob("/usr/lib/postgresql/*/bin/initdb"))


def require_postgres() -> None:
    if not has_postgres():
        skip_all("PostgreSQL is not installed")
