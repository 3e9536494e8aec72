#!/usr/bin/python3
"""Measures how soon Chromium shows the sale page on a slow network. It needs an idle machine.

Usage: page_load.py BUILD
"""
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from buyers import browser, put_sale, run, visit  # noqa: E402


def test_slow_network(cluster, driver, shop):
    """400 ms a round trip and 400 kbit/s: what is sold can be read within 2 s, and the button is there within 5 s. The best of
    three counts."""
    put_sale(cluster, "far")
    found = []
    with browser() as other:
        other.execute_cdp_cmd("Network.enable", {})
        other.execute_cdp_cmd("Network.emulateNetworkConditions",
                              {"offline": False, "latency": 400, "downloadThroughput": 50000, "uploadThroughput": 50000})
        other.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": """window.seen = {}
            const look = () => {
                const e = document.querySelector("holdfast-sale"), main = e?.shadowRoot?.querySelector(".main")
                if (e?.innerText.includes("T7 pocket radio")) seen.text ??= performance.now()
                if (main?.getBoundingClientRect().width && main.textContent) seen.button ??= performance.now()
                if (!seen.button) requestAnimationFrame(look)
            }
            requestAnimationFrame(look)"""})
        for _ in range(3):
            other.execute_cdp_cmd("Network.clearBrowserCache", {})
            visit(other, cluster.stage, "far", "ann", sees="open")
            found.append(other.execute_script("return window.seen"))
    print("milliseconds until there is:", found)
    assert any(seen["text"] < 2000 and seen["button"] < 5000 for seen in found), found


if __name__ == "__main__":
    run(globals())
