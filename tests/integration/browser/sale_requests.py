"""The tabs of tests/bench/waiting.py send what Chromium sends, at the same times, hosted and embedded.

    sale_requests.py BUILD [NAME …]        compares only the tabs with these names

Each page runs behind a cache of its own, with constant random numbers and a clock that only the test advances. The benchmark's
tab then gets the responses that Chromium got, so the comparison is exact however slow the machine is.
"""
import asyncio
import collections
import contextlib
import functools
import http.server
import json
import pathlib
import tempfile
import threading
import time

import harness
from buyers import browser
from clients.large_crowd import gather_crowd
from clients.sale_tab import Tab
from clients.waiting_shop import DRAW, DROP, FAR_BACK, LINE, WaitingShop
from cluster import Cluster
from gateway_harness import Answer
from clusters.nginx_cache import LOGGED_HEADERS, cache_before

WAIT_S, DRAW_S = 120, 15  # before the opening
RANDOM = 0.25
# {role: (its sale, its state in the end)}
ROLES = {"loser": (DRAW, "not_drawn"), "first": (LINE, "turn"), "front": (LINE, "line"), "back": (LINE, "line"),
         "winner": (DROP, "paid"), "refused": (DROP, "sold_out"), "visitor": (DROP, "visitor")}
# {place: the roles that are played there}
PLAYED = {"hosted": ROLES, "embedded": ("back", "refused", "visitor")}
PRODUCT_PAGE = """<!doctype html><html lang="en"><title>shop</title><holdfast-sale sale="{link.sale}"></holdfast-sale>
<script>document.querySelector("holdfast-sale").token = "{link.token}"</script>
<script type="module" src="{cache}/holdfast-sale.js"></script></html>"""
# Time stands still while a request is under way. The buyer never leaves the tab.
TEST_CLOCK = """{
const timers = new Map(), running = new Set(), realFetch = fetch
let now = 0, lastId = 0
window.calls = []
Math.random = () => RANDOM
Date.now = performance.now = () => now
window.setTimeout = (run, ms) => {
    timers.set(++lastId, { id: lastId, run, at: now + Math.max(ms || 0, 0) })
    return lastId
}
window.clearTimeout = id => timers.delete(id)
Object.defineProperty(document, "hidden", { value: true }) // or a step of the cluster's time would look like a sleep
delete Navigator.prototype.locks
for (const name of ["focus", "visibilitychange"]) addEventListener(name, event => event.stopImmediatePropagation(), true)
window.fetch = (url, options) => {
    const call = { at: now, method: options.method, path: url.pathname + url.search, sent: options.body }
    calls.push(call)
    const done = realFetch(url, options).then(async answer => {
        Object.assign(call, { status: answer.status, headers: Object.fromEntries(answer.headers), body: await answer.text() })
        answer.json = async () => JSON.parse(call.body)
        return answer
    }).finally(() => running.delete(done))
    running.add(done)
    return done
}
window.advance = async end => {
    for (;;) {
        do {
            await Promise.all(running)
            await scheduler.postTask(() => {}, { priority: "user-blocking" })
        } while (running.size)
        const [timer] = [...timers.values()].sort((a, b) => a.at - b.at)
        if (!timer || timer.at > end) break
        timers.delete(timer.id)
        now = timer.at
        timer.run()
    }
    now = end
} }""".replace("RANDOM", str(RANDOM))


class Window:
    def __init__(self, stack, driver, shop, role, link, file):
        """file: a path without suffix in the folder that the shop's web server serves."""
        self.driver, self.shop, self.role, self.link, self.log = driver, shop, role, link, file.with_suffix(".log")
        self.cache = f"http://127.0.0.1:{stack.enter_context(cache_before(shop.stage.ports['public'], self.log))}"
        file.with_suffix(".html").write_text(PRODUCT_PAGE.format(link=link, cache=self.cache))
        driver.switch_to.new_window("tab")
        self.handle, self.opened_s = driver.current_window_handle, time.time()
        self.now_ms, self.pressed_ms = 0, None
        driver.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": TEST_CLOCK})
        driver.get(f"{link.origin}/{file.name}.html" if link.origin else f"{self.cache}/s/{link.sale}#token={link.token}")
        self.run("e.style.display = 'none'")  # rendering would take most of the test's CPU time
        self.advance(1)  # a press right after a change of meaning is ignored

    def run(self, script):
        self.driver.switch_to.window(self.handle)
        return self.driver.execute_script("const e = document.querySelector('holdfast-sale'); " + script)

    def advance(self, seconds):
        self.now_ms += round(seconds * 1000)
        self.run(f"return advance({self.now_ms})")

    def press(self):
        self.pressed_ms = self.now_ms
        self.run(f"e.shadowRoot.querySelector('.act .main').click(); return advance({self.now_ms})")


async def replay(window):
    """Returns the benchmark's tab and all of its requests. Those to the API must be Chromium's, in order and on time."""
    calls = collections.deque(call for call in window.run("return calls") if "/page" not in call["path"])
    requests, now_ms = [], 0

    async def send(request):
        requests.append(request)
        if request.kind in ("file", "preflight"):
            return None
        ours = (request.method, request.path, json.loads(request.body or "null"))
        assert calls, f"only the benchmark sends {ours} at {now_ms} ms"
        call = calls.popleft()
        theirs = (call["method"], call["path"], json.loads(call.get("sent") or "null"))
        assert ours == theirs and abs(call["at"] - now_ms) < 1, \
            f"the benchmark sends {ours} at {now_ms} ms, but Chromium {theirs} at {call['at']} ms"
        return Answer(call["status"], {**call["headers"], "content-encoding": ""}, call["body"].encode())

    async def advance(end_ms):
        nonlocal now_ms
        while tab.timer_ms <= end_ms:
            now_ms = tab.timer_ms
            await tab.on_timer()
        now_ms = end_ms

    tab = Tab(window.link, send, lambda: now_ms, lambda: RANDOM)
    await tab.open()
    if window.pressed_ms is not None:
        await advance(window.pressed_ms)
        await tab.press()
    await advance(window.now_ms)
    assert not calls, f"only Chromium sends {calls[0]['path']} at {calls[0]['at']} ms"
    return tab, requests


def compare(window):
    """The cache's log adds the files, the preflights and the headers. A hosted page's own origin is left out."""
    tab, requests = asyncio.run(replay(window))
    assert tab.status["state"] == ROLES[window.role][1], tab.status
    ours = collections.Counter("|".join([r.method, r.path, *(r.headers.get(name, "-") for name in LOGGED_HEADERS)])
                               for r in requests)
    theirs = collections.Counter(window.log.read_text().replace(window.cache, "-").splitlines())
    assert ours == theirs, f"only the benchmark sends {ours - theirs}, and only Chromium {theirs - ours}"


def serve(stack, folder):
    server = stack.enter_context(http.server.ThreadingHTTPServer(
        ("127.0.0.1", 0), functools.partial(http.server.SimpleHTTPRequestHandler, directory=folder)))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    stack.callback(server.shutdown)
    return f"http://127.0.0.1:{server.server_port}"


def arrive(stack, driver, shop, folder, origin):
    """Returns the windows by name. Those at the waiting line and the draw have entered."""
    windows = {}
    for role, (sale, _) in ROLES.items():
        for number in range(FAR_BACK + 1 if role == "back" else 0):
            shop.stage.expect(201, "POST", f"/v1/sales/{LINE}/entries", {"sku": LINE, "quantity": 1}, who=f"user:u{number}")
        for place, roles in PLAYED.items():
            if role not in roles:
                continue
            name = f"{place}-{role}"
            link = shop.link(sale, "" if role == "visitor" else name, origin if place == "embedded" else "")
            windows[name] = Window(stack, driver, shop, role, link, folder / name)
            if sale != DROP:
                windows[name].press()
    return windows


def catch_up(windows, unix_time_s):
    """Waits for that time, and advances the pages to it."""
    time.sleep(max(0, unix_time_s - time.time()))
    for window in windows:
        window.advance(max(0, unix_time_s - window.opened_s - window.now_ms / 1000))


def sell(shop, windows, opens_s):
    for before_s in (20, DRAW_S - 3):
        catch_up(windows, opens_s - before_s)
    shop.draw()
    catch_up([window for window in windows if window.role == "loser"], opens_s - 5)
    shop.wait_for_opening()
    catch_up(windows, opens_s)
    for window in windows:
        while window.run("return e.state") in ("before", "waiting"):
            window.advance(1)
        window.advance(1)
    for window in windows:
        if window.role in ("winner", "refused"):
            window.press()
        window.advance(20)
        if window.role == "winner":
            window.shop.pay(window.run("return e.run.data.order"))
    shop.move_line()
    time.sleep(3)  # the lifetime of a cached view, rounded up by nginx
    for window in windows:
        window.advance(70 if window.role == "first" else 320)


def main():
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        origin, driver = serve(stack, folder), stack.enter_context(browser())
        stage = stack.enter_context(Cluster(harness.build(), nodes=1, gateway_options=["--allow-origin", origin])).stage
        gather_crowd(stage)
        opens_s = time.time() + WAIT_S
        shop = WaitingShop(stage, opens_s, opens_s - DRAW_S, {DROP: 1, LINE: 0, DRAW: 0})
        windows = arrive(stack, driver, shop, folder, origin)
        sell(shop, windows.values(), opens_s)
        harness.run_cases({name: functools.partial(compare, window) for name, window in windows.items()})


if __name__ == "__main__":
    main()
