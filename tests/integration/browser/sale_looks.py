"""What the sale page shows and says in each state, language, size and theme.

    sale_looks.py BUILD [NAME …]        only the tests with these names
"""
import contextlib
import datetime
import json
import re

import harness  # noqa: F401
import axe
from buyers import DESKTOP, Buyer, browser, put_sale, run, visit
from clients.times import at

STATES = ("soon", "eligibility", "granted", "exhausted", "waiting", "open", "pending", "paid", "sold_out", "expired", "denied",
          "paused", "closed", "line", "turn", "draw", "not_drawn")
DRAW = {"allocation": "draw", "eligibility_required": False}
SIZES = {"offers": [{"sku": size, "title": size, "unit_price": 24900, "available": left, "reserved": 1, "sold": 2}
                    for size, left in (("XS", 4), ("S", 0), ("M", 3), ("L", 27), ("XL", 12))]}
BOTH_GONE = {"offers": [{"sku": "A", "unit_price": 24900, "available": 0, "reserved": 3, "sold": 5},
                        {"sku": "B", "unit_price": 13900, "available": 0, "reserved": 3, "sold": 5, "title": "Red"}]}
REJECTED = {"payment_rejected_at": at(-5), "order": {"order_id": "0C4M7A1C00R08"}}  # the page remembers it for this order

UNDER_WAY = {"order_id": "0C4M7A1C00R09", "status": "pending_payment"}  # and that a payment was under way for this one
EXCHANGED = {"amount": 0, "goods_amount": 24900, "paid_with": "0000009Y40003", "lines": [{"sku": "A", "quantity": 1}],
             "extras": [{"label": "Exchange credit", "amount": -24900}]}


def opening_text(answer):
    """The page names the day unless it is today. Just before midnight, an opening in 47 seconds is tomorrow."""
    now, opens = (datetime.datetime.fromisoformat(time).astimezone() for time in (answer["time"], answer["sale"]["opens_at"]))
    return "Opens at" if opens.date() == now.date() else opens.strftime("Opens on %A %-d %B")


# The buyer's state, what else is different in the answer, and what the page must say: headline, and a part of the rest
# (or a function that derives it from the answer).
TRUTHS = (
    ("expired", {"order": {"status": "refund_due"}}, "Your payment came too late", "You get €249.00 back"),
    ("sold_out", {"order": {"status": "refunded"}}, "The shop has approved a refund", "€249.00"),
    ("sold_out", {}, "Sold out for now", "Join the waiting list"),
    ("open", {"order": {"amount": 13900}}, "The sale is open", "Buy for €249.00"),
    ("paid", {"order": {"amount": 13900}}, "Paid. It is yours.", "€139.00"),
    ("paid", {"order": {"amount": 13900, "lines": [{"sku": "B"}]},
              "sale": {"offers": [{"sku": "A", "unit_price": 24900}, {"sku": "B", "unit_price": 13900, "title": "Red"}]}},
     "Paid. It is yours.", "Red · €139.00"),
    ("sold_out", {"offer": {"reserved": 0}}, "Sold out", "All are paid for"),
    ("sold_out", {"offer": {"reserved": 0, "sold": 0}}, "Not in stock", "Join the waiting list"),
    ("open", {"offer": {"available": 0, "reserved": 0, "sold": 0, "oversell_allowance": 100}}, "The sale is open", "100 left"),
    ("open", {"offer": {"available": -99, "oversell_allowance": 100}}, "The sale is open", "\n1 left"),
    ("sold_out", {"offer": {"available": -18, "reserved": 0, "oversell_allowance": 18}}, "Sold out", "All are paid for"),
    ("sold_out", {"sale": BOTH_GONE}, "Sold out for now", "Red\n€139.00\nsold out"),
    ("line", {"sale": BOTH_GONE, "entry": {"sku": "B"}}, "You are in line", "Red · €139.00"),
    ("sold_out", {"sale": {"allocation": "draw"}, "can_enter": False}, "Sold out", "the next in the drawn order"),
    ("sold_out", {"offer": {"available": 2, "reserved": 0}, "can_enter": False}, "Sold out for now", "turns on by itself"),
    ("open", {"offer": {"available": 0}}, "Sold out for now", "Join the waiting list"),
    ("line", {}, "You are in line", "84\npeople ahead of you"),
    ("line", {"entry": {"people_ahead": 1}}, "You are in line", "1\nperson ahead of you"),
    ("line", {"entry": {"people_ahead": 0, "units_left": 0}}, "Sold out", "If one is returned"),
    ("line", {"entry": {"people_ahead": 0, "outlook": "likely"}}, "You are in line", "You are next"),
    ("line", {"entry": {"people_ahead": 0, "outlook": "unlikely", "can_be_passed": True}}, "You are in line", "Smaller requests"),
    ("line", {"entry": {"outlook": "unlikely"}}, "You are in line", "none for you"),
    ("line", {"entry": {"people_ahead": 0, "outlook": "unlikely", "quantity": 2, "units_left": 1}},
     "You are in line", "none for you"),
    ("line", {"entry": {"people_ahead": 0, "outlook": "unlikely", "quantity": 2, "units_left": 2}},
     "You are in line", "may be one"),
    ("line", {"entry": {"people_ahead": 0, "outlook": "unlikely", "quantity": 1, "units_left": None}},
     "You are in line", "If one is returned"),
    ("line", {"entry": {"wait_ms": {"from": 900000, "to": 14400000}}}, "You are in line", "15 minutes–4 hours"),
    ("soon", {"sale": {"eligibility_required": False}}, "The sale opens in", opening_text),
    ("soon", {"sale": {**DRAW, "opens_at": -1}, "entry": None, "until": "2000-01-01T00:00:00Z"}, "Entries are closed",
     "What is left after it is shown here"),
    ("open", {"sale": SIZES}, "The sale is open", "Choose one first"),
    ("line", {"sale": {"opens_at": 600, "phase": "scheduled"}}, "You are in line", "Sale opens"),
    ("line", {"sale": {"allocation": "first_come"}}, "You are on the waiting list", "Leave the waiting list"),
    ("line", {"sale": {"allocation": "draw"}}, "You were not drawn", "85\nyour place"),
    ("line", {"sale": {"allocation": "draw"}, "entry": {"outlook": "likely"}}, "You were drawn", "when the sale opens"),
    ("turn", {"sale": {"allocation": "draw"}}, "The draw gave you one. Pay within", "Pay €249.00"),
    ("draw", {"sale": {"draws_at": -5}}, "Waiting for the result", "Your entry"),
    ("soon", {"sale": {"allocation": "draw"}, "entry": None}, "Entries are closed", "You are not in this draw"),
    ("soon", {"sale": {"allocation": "draw", "eligibility_required": False}, "until": "2100-01-01T00:00:00Z"},
     "Entries are closed", "What is left after it is shown here"),
    ("closed", {}, "The sale has ended", "Your place in line has ended with it"),
    ("closed", {"entry": None}, "The sale has ended", "Thank you"),
    ("open", {"sale": {"strikes_max": 1, "denial_ms": 3600000}}, "The sale is open", "blocked from ordering for 1 hour."),
    ("open", {}, "The sale is open", "you have 15 minutes to pay.\n"),
    ("open", {"sale": {"orders_per_user_max": 2}}, "The sale is open", "Orders per person"),
    ("line", {}, "You are in line", "you have 15 minutes to pay"),
    ("line", {"sale": {"line_payment_timeout_ms": 14400000}}, "You are in line", "you have 4 hours to pay"),
    ("expired", {}, "The time to pay is over", "Then do not order again: your payment may still arrive"),
    ("expired", {"order": {"status": "refund_due"}}, "Your payment came too late", "You get €249.00 back"),
    ("pending", REJECTED, "Payment not accepted. Pay within", "Pay €249.00"),
    ("turn", REJECTED, "Payment not accepted. Pay within", "will return that money"),
    ("expired", REJECTED, "Your payment was not accepted", "will return that money"),
    ("closed", REJECTED, "Your payment was not accepted", "Back to the sale"),
    ("pending", {"paid_order_id": "0000009Y40003"}, "A second order. Pay within",
     "You have paid order 0000009Y40003 already. If you do not want another one, cancel"),
    ("paid", {"paid_order_id": "0000009Y40003"}, "Paid. It is yours.", "0000009Y40003"),
    ("turn", {"order": {**UNDER_WAY, "payment_pending": True}}, "Your payment is under way", "Kept for you until"),
    ("turn", {"order": UNDER_WAY}, "Your payment failed. Pay within", "Pay €249.00"),
    ("closed", {"order": {**UNDER_WAY, "status": "expired", "pay_by": at(0)}}, "Your payment failed", "You owe nothing"),
    ("pending", {**REJECTED, "order": {**REJECTED["order"], "payment_pending": True}}, "Your payment was not accepted",
     "Ask the shop how to pay"),
    ("paid", {"order": EXCHANGED}, "Paid. It is yours.", "was paid with the first order"),
    ("closed", {"order": {**EXCHANGED, "status": "refunded"}}, "The shop has approved a refund",
     "whoever paid the first order"),
    ("closed", {"order": {"status": "paid", "replaced_by": "0000009Y40004"}}, "Your order was handed over", "another account"),
    ("open", {"order": {"status": "cancelled", "replaced_by": "0000009Y40004"}}, "Your order was handed over", "another account"),
)
NOT_SAID = (  # what would contradict the rest of the page
    ("line", {"entry": {"outlook": "unlikely"}}, "Left for the line"),
    ("line", {"entry": {"people_ahead": 0}}, "people ahead"),
    ("line", {"entry": {"people_ahead": 0, "can_be_passed": True}}, "You are next"),
    ("closed", {}, "312 left"),
    ("open", {"sale": {"orders_per_user_max": 1000000}}, "Orders per person"),
    ("paid", {"order": EXCHANGED}, "Exchange credit"),
    ("sold_out", {"sale": {"offers": [{**offer, "has_parts": True} for offer in BOTH_GONE["offers"]]}, "can_enter": False},
     "10 sold"),
)
NO_RIGHT = {"sale": {"open_to_all_at": 47}}
# The same, and which steps are ticked, and what the button says.
DONE = (
    ("waiting", NO_RIGHT, [], opening_text),
    ("waiting", {**NO_RIGHT, "eligibility": {"granted": True}}, ["Right to buy"], opening_text),
    ("open", {"sale": {"open_to_all_at": -47}}, ["Start"], "Buy for"),
    ("open", {"eligibility": {"granted": True}}, ["Right to buy", "Start"], "Buy for"),
    ("draw", {"sale": DRAW}, ["Enter"], ""),
    ("soon", {"sale": DRAW, "entry": None}, [], ""),
    ("open", {"sale": DRAW, "entry": None}, ["Start"], "Buy for"),
    ("turn", {"sale": DRAW}, ["Enter", "Draw"], "Pay"),
    ("pending", {"sale": DRAW, "entry": None}, ["Start", "Order"], "Pay"),
    ("expired", {"sale": DRAW}, ["Enter", "Draw"], "Not paid? Try again"),
    ("expired", {"sale": {**DRAW, "sold_out": True}, "can_enter": False}, ["Enter", "Draw"], ""),
    ("expired", {"sale": {"phase": "paused"}, "can_enter": False}, ["Start", "Order"], ""),
    ("expired", {"sale": {"sold_out": True}}, ["Start", "Order"], "Not paid? Try again"),
)
# Instead of asking the gateway: an answer that was prepared. For looks only.
PREPARED = """{ const real = window.fetch
window.fetch = async url => String(url).includes("/pages/") ? real(url)
    : new Response(JSON.stringify(window.answer), { headers: { "Holdfast-Log-Index": "1" } }) }"""


def prepared(state):
    """What GET …/me answers in that state, as far as the page looks at it."""
    opens = {"soon": 90000, "eligibility": 1800, "granted": 1800, "waiting": 47}.get(state, -60)
    sale = {"id": "x", "title": "T7 pocket radio", "currency": "EUR", "currency_decimals": 2, "eligibility_required": True,
            "eligibility_opens_at": at(opens - 600), "eligibility_closes_at": at(opens), "opens_at": at(opens),
            "closes_at": at(7200), "payment_timeout_ms": 900000, "orders_per_user_max": 1, "eligibility_limit": 1500,
            "eligibilities_granted": 1124, "sold_out": state == "sold_out",
            "offers": [{"sku": "A", "unit_price": 24900, "reserved": 170, "sold": 18,
                        "available": 0 if state == "sold_out" else 312}],
            "allocation": {"line": "line", "draw": "draw", "not_drawn": "draw"}.get(state, "first_come"),
            "draws_at": at(600 if state == "draw" else -60), "draw_source": "the number of Sunday",
            "phase": "closed" if state == "closed" else "scheduled" if opens > 0 else "open"}
    order = {"order_id": "0C4M7A1C00R07", "status": "expired", "amount": 24900, "pay_by": at(800), "changed_at": at(-9)}
    entry = {"entry_id": "9f1c07be5a3d2210", "state": "waiting", "people_ahead": 84, "units_left": 90, "outlook": "possible",
             "wait_ms": {"from": 240000, "to": 420000}}
    return {"state": state, "next_ms": 60000, "entry": entry, "can_enter": True,
            "time": at(0), "sale": sale, "order": order, "denied_until": at(90000),
            "checkout_url": "https://shop.example/"}


@contextlib.contextmanager
def prepared_page(cluster, driver):
    """Gives a function that shows an answer in the page."""
    buyer = Buyer(driver, cluster.stage)
    added = driver.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument",
                                   {"source": f"window.answer = {json.dumps(prepared('paused'))}; {PREPARED}"})
    buyer.open("x", "ann")
    driver.execute_cdp_cmd("Page.removeScriptToEvaluateOnNewDocument", added)
    buyer.wait("paused")

    def show(answer):
        driver.execute_async_script("""const [answer, done] = arguments, e = document.querySelector("holdfast-sale")
            window.answer = answer
            e.ask().then(done)""", answer)
        return buyer
    yield show


def changed(state, changes):
    """The answer in that state, with other values in some of its parts, or without a part."""
    answer = prepared(state)
    for part, values in changes.items():
        if values is None:
            del answer[part]
        elif not isinstance(values, dict):
            answer[part] = values
        else:
            target = answer["sale"]["offers"][0] if part == "offer" else answer.setdefault(part, {})
            target.update({k: at(v) if k.endswith("_at") else v for k, v in values.items()})
    return answer


def test_what_is_said_is_true(cluster, driver, shop):
    wrong = []
    with prepared_page(cluster, driver) as show:
        for state, changes, head, more in TRUTHS:
            answer = changed(state, changes)
            more = more(answer) if callable(more) else more
            buyer = show(answer)
            seen = buyer.run("return $('.sale').innerText")
            heard = buyer.text("[role=status]") + buyer.text("[role=alert]")
            if head not in seen.split("\n") or more not in seen:
                wrong.append(f"{state} {changes}: expected {head!r}, {more!r}, and the page says\n{seen}")
            if not heard.startswith(head):
                wrong.append(f"{state} {changes}: expected {head!r}, and screen readers find {heard!r}")
    assert not wrong, "\n\n".join(wrong)


def test_what_is_done_and_can_be_done(cluster, driver, shop):
    """Steps are ticked that this buyer has taken, and the button leads somewhere."""
    wrong = []
    with prepared_page(cluster, driver) as show:
        for state, changes, done, button in DONE:
            answer = changed(state, changes)
            button = button(answer) if callable(button) else button
            buyer = show(answer)
            ticked = buyer.run("return [...e.shadowRoot.querySelectorAll('.steps .done')].map(step => step.lastChild.data)")
            said = buyer.text(".act .main")
            if ticked != done or not said.startswith(button) or bool(said) != bool(button):
                wrong.append(f"{state} {changes}: expected {done}, {button!r}, and the page says {ticked}, {said!r}")
    assert not wrong, "\n".join(wrong)


def test_visitors_know_when(cluster, driver, shop):
    """Who is not signed in reads until when one can enter, and from when on who can buy."""

    def clock(moment):
        return datetime.datetime.fromisoformat(moment).astimezone().strftime("%-H:%M")
    soon, later, end, after = at(4000), at(8000), at(12000), at(12060)
    members = {"eligibility_required": True, "closes_at": end}
    wrong = []
    driver.get(f"http://127.0.0.1:{cluster.stage.ports['public']}/s/when")
    driver.execute_script("sessionStorage.clear()")  # the token of another test
    for i, (fields, head, facts) in enumerate((
            ({"allocation": "draw", "draws_at": soon, "draw_source": "x", "opens_at": later},
             f"Enter the draw until .*{clock(soon)}", {"Sale opens": later}),
            ({**members, "opens_at": soon, "open_to_all_at": later},
             fr"The sale opens .*{clock(soon)} \(invited customers only\)", {"Sale opens": soon, "Open to everybody": later}),
            ({**members, "open_to_all_at": later},
             r"The sale is open \(invited customers only\)", {"Open to everybody": later, "Sale ends": end}),
            ({**members, "open_to_all_at": after}, r"The sale is open \(invited customers only\)", {"Sale ends": end}),
            ({**members, "open_to_all_at": at(-5)}, "The sale is open", {"Sale ends": end}),
            ({**members, "opens_at": later, "eligibility_opens_at": at(1800), "eligibility_closes_at": soon},
             r"The sale opens .* \(only with the right to buy\)",
             {"Rights to buy": soon, "Sale opens": later, "Sale ends": end}))):
        put_sale(cluster, f"when-{i}", **fields)
        buyer = visit(driver, cluster.stage, f"when-{i}", sees="visitor")
        seen = dict(buyer.run(
            "return [...e.shadowRoot.querySelectorAll('dl div')].map(fact => [...fact.children].map(part => part.textContent))"))
        fits = all(seen.get(name, "").endswith(clock(moment)) for name, moment in facts.items())
        if not re.fullmatch(head, buyer.text("h2")) or not fits or "Open to everybody" in set(seen) - set(facts):
            wrong.append(f"{fields}: expected {head!r}, {facts}, and the page says {buyer.text('h2')!r}, {seen}")
    assert not wrong, "\n".join(wrong)
    put_sale(cluster, "too-late", allocation="draw", draws_at=soon, draw_source="x", opens_at=later)
    cluster.stage.expect(200, "PATCH", "/v1/sales/too-late", {"draws_at": at(-1)}, who="admin", listener="admin")
    buyer.open("too-late")
    cluster.wait("the entries are closed", lambda: buyer.text("h2") == "Entries are closed")


def test_visitors_see_what_a_draw_leaves(cluster, driver, shop):
    """People who wait for one size do not keep visitors from ordering another."""
    stage, skus = cluster.stage, ["wanted", "unclaimed"]
    for sku in skus:
        stage.put_sku(sku, 1)
    stage.put_sale("raffle", skus, allocation="draw", draws_at=at(4000), draw_source="x")
    for user in ("ann", "bob"):
        stage.expect(201, "POST", "/v1/sales/raffle/entries", {"user_id": user, "sku": "wanted", "quantity": 1}, who="backend")
    stage.expect(200, "PATCH", "/v1/sales/raffle", {"draws_at": at(-1)}, who="admin", listener="admin")
    driver.get(f"http://127.0.0.1:{stage.ports['public']}/s/raffle")
    driver.execute_script("sessionStorage.clear()")  # the token of another test
    buyer = visit(driver, stage, "raffle", sees="visitor")

    def shows(headline):
        buyer.ask()
        return buyer.text("h2") == headline
    cluster.wait("the entries are closed", lambda: shows("Entries are closed"))
    cluster.wait("the draw", lambda: cluster.ctl_succeeds("sale", "draw", "raffle", "four", "--confirm", "raffle"))
    cluster.wait("the sale of the rest", lambda: shows("The sale is open"))


def test_accessibility(cluster, driver, shop):
    """axe-core finds nothing in any state, light and dark."""
    if not axe.is_there():
        return
    found = []
    with prepared_page(cluster, driver) as show:
        for i, state in enumerate(STATES):
            theme = ("light", "dark")[i % 2]
            media = {"features": [{"name": "prefers-color-scheme", "value": theme}]}
            driver.execute_cdp_cmd("Emulation.setEmulatedMedia", media)
            show(prepared(state)).wait(state)
            found += [(state, theme, *finding) for finding in axe.findings(driver)]
    driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": []})
    assert not found, "\n".join(map(str, found))


def test_what_contradicts(cluster, driver, shop):
    with prepared_page(cluster, driver) as show:
        for state, changes, text in NOT_SAID:
            seen = show(changed(state, changes)).run("return $('.sale').innerText")
            assert text not in seen, f"{state} {changes}: the page says {text!r}\n{seen}"


def test_reconnects_before_each_opening(cluster, driver, shop):
    """The next request is 10 to 55 s before the nearest opening, even if the gateway allows a longer wait."""
    times = {"eligibility_opens_at": -900, "opens_at": -600, "open_to_all_at": 9000}
    with prepared_page(cluster, driver) as show:
        show(prepared("soon")).run("""const start = setTimeout
            window.delays = {}
            window.setTimeout = (callback, ms) => { const id = start(callback, ms); delays[id] = ms; return id }
            e.clock.now = () => Date.parse(answer.time)""")
        for opening in times:
            answer = changed("soon", {"sale": {**times, opening: 3000}, "next_ms": 20000000})
            early_ms = show(answer).run(f"return Date.parse(answer.sale.{opening}) - e.clock.now() - delays[e.next]")
            assert 10000 <= early_ms <= 55000, (opening, early_ms)


def test_places_are_spoken(cluster, driver, shop):
    """Whoever does not see the page hears that the line moves."""
    with prepared_page(cluster, driver) as show:
        buyer = show(changed("line", {}))
        show(changed("line", {"entry": {"people_ahead": 3}}))
        assert "3 people ahead of you" in buyer.text("[role=status]"), buyer.text("[role=status]")


def test_all_sizes(cluster, driver, shop):
    """Nothing is cut off or beside the screen: on a phone, a tablet and a desktop, at 400 % zoom, and with text at 200 %."""
    wrong = []
    for font_px, sizes in ((16, ((360, 740), (768, 1024), (1440, 900), (320, 256))), (32, ((360, 740), (1440, 900)))):
        with browser(font_px=font_px) as other, prepared_page(cluster, other) as show:
            for width, height in sizes:
                other.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                      {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False})
                for state, changes in [(state, {}) for state in STATES] + [(s, {"sale": SIZES}) for s in ("open", "waiting")]:
                    buyer = show(changed(state, changes))
                    beside = buyer.run("""return [...e.shadowRoot.querySelectorAll(".sale *")].filter(node => {
                        const box = node.getBoundingClientRect()
                        return box.width && !node.closest(".heard") && (box.left < 0 || box.right > innerWidth + 1)
                    }).map(node => node.className + " " + node.textContent)""")
                    if beside:
                        wrong.append(f"{width} × {height}, text {font_px} px, {state} {changes}: {beside}")
    assert not wrong, "\n".join(wrong)


def test_step_names_fit_a_phone(cluster, driver, shop):
    with prepared_page(cluster, driver) as show:
        for language in ("de", "fr", "es", "en"):
            for state in ("granted", "draw", "turn"):
                buyer = show(changed(state, {"eligibility": {"granted": True}, "sale": {"allocation": "draw"}}))
                buyer.speak(language)
                cut = buyer.run("return [$('.steps'), ...$('.steps').children].filter(n => n.scrollWidth > n.clientWidth).length")
                assert not cut, (language, state)


def test_languages(cluster, driver, shop):
    """Each of them says every state without a gap, and counts and writes dates as its readers do."""
    wrong = []
    for language, price in (("de-DE", "249,00€"), ("fr-FR", "249,00€"), ("es-ES", "249,00€"), ("zh-CN", "€249.00"),
                            ("en-GB", "€249.00")):
        with browser(language) as other, prepared_page(cluster, other) as show:
            for state, changes, *_ in ([(state, {}) for state in STATES] + list(TRUTHS)):
                buyer = show(changed(state, changes))
                seen = buyer.run("return $('.sale').innerText")
                priced = re.search(price.replace("249", "(249|139)"), re.sub(r"\s", "", seen))
                if re.search(r"undefined|null|NaN|[{}]|  ", seen) or not priced:
                    wrong.append(f"{language} {state} {changes}:\n{seen}")
            assert buyer.run("return e.words.lang") == language[:2]
    assert not wrong, "\n\n".join(wrong)


def test_language_is_changed(cluster, driver, shop):
    """The page begins with that of the browser, and keeps the one that is chosen."""
    put_sale(cluster, "words")
    with browser("de-AT,de") as other:
        buyer = visit(other, cluster.stage, "words", "ann", DESKTOP, sees="open")
        assert buyer.text("h2") == "Der Verkauf läuft", buyer.text("h2")
        buyer.node(".lang option[value=zh]").click()
        cluster.wait("the page speaks Chinese", lambda: buyer.text("h2") == "现在可以购买")
        assert other.execute_script("return document.documentElement.lang") == "zh"
        other.refresh()
        cluster.wait("it still does", lambda: buyer.run("return e.state") == "open" and buyer.text("h2") == "现在可以购买")


def test_files(cluster, _, shop):
    """What browsers and caches are told."""
    put_sale(cluster, "launch")
    page = cluster.stage.expect(200, "GET", "/s/launch", headers={
        "Accept": "text/html", "Accept-Language": "pt, zh;q=0.8, en;q=0.5"})
    assert page.headers["content-language"] == "zh" and page.headers["vary"] == "Accept-Language, Origin"
    assert "default-src 'self'" in page.headers["content-security-policy"] and "max-age=60" in page.headers["cache-control"]
    assert cluster.stage.call("GET", "/s/launch").headers["content-language"] == "en"
    names = set(re.findall(r"\.\./pages/([\w.-]+)", page.body.decode()))
    assert len(names) == 4 and "words-zh.json" in names, names
    for name in names - {"words-zh.json"}:
        file = cluster.stage.expect(200, "GET", f"/pages/{name}", headers={"Accept-Encoding": "gzip"})
        assert "immutable" in file.headers["cache-control"] and file.headers["content-encoding"] == "gzip"
    name = next(n for n in names if n.startswith("sale-"))
    # A gateway of another release names another hash.
    other = cluster.stage.expect(200, "GET", "/pages/sale-0123456789ab.js")
    assert other.headers["cache-control"] == "no-store"
    assert other.body == cluster.stage.expect(200, "GET", f"/pages/{name}").body


if __name__ == "__main__":
    run(globals())
