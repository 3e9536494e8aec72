"""How a test reports what it cannot run. The test runner counts both forms, and CI accepts neither."""
import glob
import shutil
import sys
from typing import NoReturn

EXIT_SKIPPED = 77


def skip_part(what: str, why: str) -> None:
    """The test continues without this part."""
    print(f"\nSKIPPED: {what}: {why}", flush=True)  # unittest may have left a line open


def skip_all(why: str) -> NoReturn:
    print(f"skipped: {why}", flush=True)
    sys.exit(EXIT_SKIPPED)


def require_postgres() -> None:
    """Skips the whole test unless private_pg.sh would find a server."""
    if not glob.glob("/usr/lib/postgresql/*/bin") and not shutil.which("initdb"):
        skip_all("PostgreSQL is not installed")
