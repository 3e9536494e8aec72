"""What keeps people from using a page, as axe-core finds it."""
import os
import pathlib

from selenium.webdriver.remote.webdriver import WebDriver

INSTALLED = "/usr/local/lib/holdfast-tests/node_modules/axe-core/axe.min.js"  # by tools/setup
AXE = pathlib.Path(os.environ.get("AXE_JS") or INSTALLED)
MISSING = f"{AXE} is missing: `tools/setup browser` installs axe-core with npm, or AXE_JS names a copy of axe.min.js"


def is_there() -> bool:
    """Without it a test says so and goes on."""
    if not AXE.exists():
        print(f"SKIPPED: {MISSING}")
    return AXE.exists()


def findings(driver: WebDriver) -> list[tuple[str, list[str]]]:
    """In the page as it is now: each rule that is broken, and by what."""
    driver.execute_script("if (!window.axe) { " + AXE.read_text() + " }")
    result = driver.execute_async_script("const done = arguments[0]; axe.run().then(r => done(r.violations))")
    return [(v["id"], [n["html"] for n in v["nodes"]]) for v in result]
