"""The dashboard for everybody: on a phone, a tablet and a desktop, light and dark, with large text, and for axe-core. The
gateway is played, as in dashboard.py.

    dashboard_sizes.py [NAME …]        only the tests with these names
"""
import itertools

from selenium.webdriver.common.by import By

import harness  # noqa: F401
import axe
from dashboard import BOTH, SEVENTEEN, STATES, dashboard, eventually, find, main, order, resize, text_of
from buyers import browser

WIDTHS = (360, 768, 1440)


def overflow(driver):
    """What sticks out of the window."""
    return driver.execute_script("""return [...document.querySelectorAll("body *")].filter(e => {
        const r = e.getBoundingClientRect()
        return r.width && r.right > innerWidth + 1 && !e.closest(".heard")
    }).map(e => e.outerHTML.slice(0, 200))""")


def check_fits(driver, what):
    """The charts follow a new width with the next frame."""
    driver.execute_async_script("requestAnimationFrame(() => requestAnimationFrame(arguments[0]))")
    assert not overflow(driver), (what, overflow(driver))


def test_sizes(driver):
    """In every state nothing sticks out, and axe-core finds nothing; nor in a question."""
    look = axe.findings if axe.is_there() else lambda _: []
    with dashboard(driver, *SEVENTEEN) as gateway:
        gateway.orders = [order(1, "pending_payment", reference="H-2026-4711-with-a-long-name"), order(2, "paid")]
        find(driver, "ann.berg")
        themes = itertools.cycle(("light", "dark"))
        for (name, width), theme in zip(itertools.product(STATES, WIDTHS), themes):
            gateway.cluster, _, headline = STATES[name]
            resize(driver, width, theme)
            eventually(driver, lambda: text_of(driver, "h1") == headline, headline)
            check_fits(driver, (name, width))
            assert not (found := look(driver)), (name, width, theme, found)
        driver.find_element(By.CSS_SELECTOR, ".found article:last-child button").click()
        assert not (found := look(driver)), found


def test_large_text(driver):
    """Whoever has set a font that is twice as large reads everything."""
    with browser(font_px=32) as large, dashboard(large, *SEVENTEEN, cluster=BOTH) as gateway:
        gateway.orders = [order(1, "pending_payment")]
        find(large, "ann.berg")
        for width in WIDTHS:
            resize(large, width, "light")
            check_fits(large, width)


if __name__ == "__main__":
    main(globals())
