"""What keeps people from using a page, as axe-core finds it."""
import os
import pathlib

from selenium.webdriver.remote.webdriver import WebDriver

BESIDE = pathlib.Path(__file__).resolve().parents[3] / "shared/axe/axe.min.js"  # the checkout, for hosts without npm's registry
INSTALLED = pathlib.Path("/usr/local/lib/holdfast-tests/node_modules/axe-core/axe.min.js")  # by tools/setup
AXE = BESIDE if BESIDE.exists() else INSTALLED


def is_there() -> bool:
    """Without it a test says so and goes on, but not in CI."""
    if not AXE.exists():
        assert not os.environ.get("CI"), f"{AXE} is missing: tools/setup installs it where npm reaches its registry"
        print("SKIPPED: axe-core is not there; tools/setup installs it where npm reaches its registry")
    return AXE.exists()


def findings(driver: WebDriver) -> list[tuple[str, list[str]]]:
    """In the page as it is now: each rule that is broken, and by what."""
    driver.execute_script("if (!window.axe) { " + AXE.read_text() + " }")
    result = driver.execute_async_script("const done = arguments[0]; axe.run().then(r => done(r.violations))")
    return [(v["id"], [n["html"] for n in v["nodes"]]) for v in result]
