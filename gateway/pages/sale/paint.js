/* Puts a view (view.js) into the element's shadow root, and counts the time.
 *
 * Nodes are filled, never replaced, and only if something changed, so that the focus and the thumb stay where they are.
 * Texts of the shop and of users get in as text, never as HTML. */
import { choose, nameOf } from "./choice.js"
import { buildExchange, paintExchange } from "./exchange.js"
import { hasPicture, homeOf, paintFace, priceNoteOf } from "./face.js"
import { HTML, SHEET } from "./form.js"
import { node, setText } from "./node.js"
import { makeRoom, revealFocus } from "./room.js"
import { formatter, lacksInvitation, priceOfOrder, viewOf } from "./view.js"

const UNITS = [86400, 3600, 60, 1] /* in seconds */
const SPOKEN = [600, 300, 60, 10] /* seconds left that are worth a word */
const NEWS_MS = 30000 /* so often a new place in a line is spoken, the last ones always */
export const CHOOSING = ["before", "granted", "waiting", "open", "enter_line", "enter_draw"]
export const ENTERING = ["enter_line", "enter_draw", "sold_out"] /* the button leads to a place in the line: also for what is sold out */
const ENDED = ["paid", "closed"] /* the button leads back to the shop */
const VISITING = ["visitor", "signin"] /* a choice can be made, and is kept for the time after the sign-in */
const WAITING = ["line", "draw", "drawing"]
const ORDERED = ["pending", "turn", "paying", "payment_pending", "paid", "expired", "refunded", "handed_over", "signin"] /* in all others an order is an earlier one */

export const isToPay = state => state === "pending" || state === "turn"

/* What is asked before something is given up; nothing is given up in most states. */
const askOf = ({ words, state }) => words.ask[{ turn: "pending", not_drawn: "line" }[state] ?? state]

const mustChoose = ({ $, choice, state }) => !choice.lines.length && !$(".choice").hidden && !VISITING.includes(state)

/* Gives a function that finds nodes. */
export function build(element) {
    const root = element.attachShadow({ mode: "open" })
    root.innerHTML = HTML
    try {
        const sheet = new CSSStyleSheet()
        sheet.replaceSync(SHEET)
        element.colour = new CSSStyleSheet()
        root.adoptedStyleSheets = [sheet, element.colour]
    } catch { /* older browsers; where the page's policy forbids this, it looks plain and works */
        root.append(node("style", "", SHEET))
        element.colour = { replaceSync() {} }
    }
    const $ = selector => root.querySelector(selector), main = $(".main"), dialog = $("dialog"), [, , stay, go] = dialog.children
    $(".sale").classList.toggle("pictured", hasPicture(element))
    new MutationObserver(() => element.paint()).observe(element, { childList: true, subtree: true, characterData: true })
    $(".panel").addEventListener("focusin", revealFocus)
    $(".lang").onchange = event => element.changeLanguage(event.target.value)
    main.onclick = () => {
        /* The second tap of a double tap never meets a button that has just changed its meaning. */
        if (main.ariaDisabled === "true" || element.state !== "open" && performance.now() - element.since < 500) return
        if (ENDED.includes(element.state) || element.state === "signin" && !element.run.knowsHow) leave(element)
        else if (mustChoose(element)) showChoice($)
        else element.press()
    }
    $(".more").onclick = () => {
        if (askOf(element)) dialog.showModal()
        else if (element.state === "signin") leave(element)
        else if (["paid", "paying"].includes(element.state)) element.dismiss()
        else import("./@{calendar.js}").then(({ saveDate }) => saveDate(titleOf(element), element.run.sale, element.until)).catch(() => {})
    }
    $(".out").onclick = () => element.signOut() /* Only the hosted page sets it. */
    $(".invitation").onclick = () => element.signIn() /* likewise */
    $(".unfold").onclick = () => {
        $(".about").classList.add("unfolded")
        element.paint()
    }
    $(".print").onclick = () => print()
    $("details").ontoggle = () => import("./@{draw.js}").then(draw => draw.explain(element, formatter)).catch(() => $("details").open = false)
    stay.onclick = () => dialog.close()
    go.onclick = () => {
        dialog.close()
        element.giveUp()
    }
    buildExchange(element, $)
    return $
}

/* The buyer may have scrolled past the choice. */
function showChoice($) {
    const first = $(".choice input:not(:disabled), .choice button")
    first.focus()
    $(".choice").scrollIntoView({ block: "nearest" })
    first.scrollIntoView({ block: "nearest" })
}

/* Back to the shop; if nobody knows the way, with the number of the paid order. */
async function leave(element) {
    if (homeOf(element)) return location.assign(homeOf(element))
    const { $, words, run } = element, { order } = run.data, number = order.reference || order.order_id
    try {
        await navigator.clipboard.writeText(number)
        setText($(".main"), words.copied)
        say($, words.copied)
    } catch { /* a page without TLS, or a browser that forbids it */
        getSelection().selectAllChildren([...$("dl").querySelectorAll("dd")].find(e => e.textContent === number))
    }
}

/* What was said before is not true any more. */
function say($, text, loud) {
    $("[role=alert]").textContent = loud ? text : ""
    $("[role=status]").textContent = loud ? "" : text
}

/* ---- filling ---- */

/* Makes the children of a node anew if what they show has changed. */
function fill(element, selector, items, make) {
    if (element.isNew(selector, items)) element.$(selector).replaceChildren(...items.map(make))
    element.$(selector).hidden = !items.length
}

/* Empty while the sale is not known. */
function titleOf(element) {
    const { sale } = element.run.data, [only, another] = element.offers
    return sale ? element.querySelector("[slot=title]")?.textContent || sale.title || only && !another && nameOf(element, only.sku) || sale.id : ""
}

/* Of the order, or of what the buyer waits for, and which of several things it is; else of what can be ordered, from the
 * lowest to the highest as long as nothing is chosen. */
function priceOf(element, { sale, choice, order, entry }, state, f) {
    const { offers } = element, sku = order ? order.lines?.[0].sku : WAITING.includes(state) && entry?.sku
    const name = sku && offers.length > 1 && !order?.lines?.[1] && nameOf(element, sku)
    const amount = (order && priceOfOrder(order)) ?? (offers.find(o => o.sku === sku) ?? choice.offer)?.unit_price, prices = offers.map(o => o.unit_price)
    const range = amount === undefined ? [Math.min(...prices), Math.max(...prices)] : [amount]
    return offers.length || amount ? (name ? name + " · " : "") + [...new Set(range)].map(x => f.money(x, sale)).join(" – ") : ""
}

/* What can be ordered of all offers together, as long as none is chosen. Offers with parts may count the same units: the
 * sums then overlap, and tell only whether there are any. */
const sumOf = offers => offers.reduce((all, o) => ({
    available: all.available + o.available, reserved: all.reserved + o.reserved, sold: all.sold + o.sold,
    overlaps: all.overlaps || all.has_parts || o.has_parts,
}))

const hidden = e => {
    e.ariaHidden = "true"
    return e
}

/* {bar}, {units} of a timer, or {number, words, large, way}: see view.js. */
function makeFigure({ bar, units, number, words, large, way }) {
    if (bar) {
        return node("div", "", hidden(node("div", "bar", ...bar.map(([kind, amount]) => {
            const part = node("i", kind)
            part.style.flexGrow = amount
            return part
        }))), node("div", "key", ...bar.map(([kind, , text]) => node("span", "", node("i", kind), text))))
    }
    if (!units) {
        const box = node("div", `number ${large ? "large" : ""} ${words ? "" : "said"}`, node("b", "", number), node("small", "", words))
        box.style.setProperty("--length", number.length)
        if (way >= 0) {
            const done = node("i")
            done.style.width = `${way * 100}%`
            box.append(hidden(node("div", "way", done)))
        }
        return box
    }
    const timer = node("div", `timer units${units.length}`, ...units.map(unit => hidden(node("div", "", node("b"), node("small", "", unit)))))
    timer.role = "timer"
    return timer
}

function paintFigure(element, figure, fresh, now) {
    const until = element.until = figure?.until
    if (until) {
        /* No unit that is longer than what is left. Settled when the state begins; a later time may need longer ones. */
        const fit = UNITS.filter(unit => unit > 1 && unit * 1000 >= until - now).length
        element.largest = fresh ? fit : Math.min(fit, element.largest)
        figure = { units: element.words.units.slice(element.largest) }
    }
    fill(element, ".figure", figure ? [figure] : [], makeFigure)
}

/* [name, price] of each order line and extra; one unit without extras needs no price. An order that an exchange created
 * lists only the units that it holds: its extras are bookkeeping, and nothing was paid for it. */
function rowsOf(element, { lines = [], extras = [], paid_with }, sale, f) {
    const itemized = lines[1] || lines[0]?.quantity > 1 || !paid_with && extras[0]
    const rows = lines.map(({ sku, quantity, unit_price, refunded = 0 }) => {
        const name = nameOf(element, sku), times = n => `${f.number(n)} × ${name}`
        if (!itemized) return [element.offers.length > 1 || paid_with ? name : ""]
        return paid_with ? [quantity > refunded && times(quantity - refunded)] : [times(quantity), f.money(quantity * unit_price, sale)]
    })
    const charges = extras.map(({ label, amount }) => [label, f.money(amount, sale)])
    const takenBack = lines.filter(line => line.refunded)
        .map(({ sku, refunded }) => [element.words.facts.back, `${f.number(refunded)} × ${nameOf(element, sku)}`])
    return [...rows.filter(([text]) => text), ...paid_with ? [] : [...charges, ...takenBack]]
}

/* What was bought, for whoever keeps or prints the page; and before it is paid, if it is more than the heading says. */
function paintReceipt(element, { order, sale }, state, f) {
    const { $, words } = element, paid = state === "paid", rows = order ? rowsOf(element, order, sale, f) : []
    const listed = paid || rows[0]?.[1] && (isToPay(state) || state === "payment_pending")
    fill(element, ".receipt", listed ? [[titleOf(element)], ...rows] : [],
        (texts, i) => node(i ? "p" : "b", "", ...texts.map(text => node("span", "", text))))
    $(".now").classList.toggle("listed", !!listed)
    $(".now").classList.toggle("bought", paid)
    setText($(".print"), paid && words.receipt.print)
}

/* Why the last press was refused, if the page does not show that otherwise. */
function noteOf({ run, words }, state) {
    if (!run.note) return ""
    if (run.wantedIn === "paid") return state === "paid" && (words.exchange.notes[run.note] ?? words.exchange.notes.other)
    const canRetry = CHOOSING.includes(state) || state === "sold_out" && run.wantedIn === state
    return canRetry && !run.lost && (words.notes[run.note] ?? words.notes.other)
}

/* The shop's note on the price, such as "plus delivery", is repeated at the button because the heading may be out of sight.
 * It does not apply to a total that already includes the order's extras. */
function paintPriceNote(element, { order }, state) {
    const { $ } = element, note = !order?.extras?.length && priceNoteOf(element)
    const buying = order ? isToPay(state) : ![...VISITING, ...ENDED].includes(state)
    setText($(".note"), note)
    setText($("#charges"), buying && !$(".main").hidden && note)
}

/* On a narrow screen the picture shrinks once there is an order. The panel takes over its room, so the button stays in place. */
function paintPictureSize({ $ }, ordered) {
    const panel = $(".panel")
    if (ordered && !$(".ordered")) {
        panel.style.setProperty("--with-picture", `${panel.getBoundingClientRect().bottom - $(".top").getBoundingClientRect().bottom}px`)
    }
    $(".sale").classList.toggle("ordered", ordered)
}

/* On a wide screen the button stands below the text. It must not jump up when the countdown goes. */
function holdHeight(panel) {
    if (getComputedStyle(panel).flexGrow === "0") panel.style.setProperty("--tallest", `${panel.getBoundingClientRect().height}px`)
}

/* A place in the line that has changed is spoken now and then; a new state, and another headline, at once. */
function speak(element, view, state, fresh, now) {
    const { $, words, run } = element, place = state === "line" ? run.data.entry.people_ahead : undefined
    const moved = place !== element.place && (place < 4 || now - element.spokeAt > NEWS_MS)
    const said = view.head + (state === "paid" ? run.data.order.order_id + $(".lead").textContent : "") + run.data?.entry?.can_be_passed
    if (!fresh && element.said === said && !moved) return
    Object.assign(element, { said, place, spokeAt: now })
    const figure = $("[role=timer]")?.ariaLabel ?? $(".key, .number")?.innerText.replace(/\s+/g, " ")
    say($, [view.head, figure, moved && !fresh ? "" : $(".lead").textContent].filter(Boolean).join(". ").replace("..", "."), view.loud)
    if (fresh || !moved) element.emit("state", { state, headline: view.head, title: titleOf(element), lang: words.lang })
}

export function paint(element) {
    const { $, run, words, clock, offers } = element, now = clock.now(), state = element.stateNow(), fresh = state !== element.state
    if (fresh) Object.assign(element, { since: element.state ? performance.now() : -1000, state, spoken: 0 })
    if (fresh && !run.over && !CHOOSING.includes(state)) run.lost = null
    if (fresh && state === "claim") element.needToken()
    const f = formatter(words, now), d = { ...run.data, ...run.over, quantity: element.quantity, now }, { sale } = d
    const enters = ENTERING.includes(state), chooses = CHOOSING.includes(state) || state === "sold_out" && d.can_enter
        || VISITING.includes(state) && !d.kept && sale.phase !== "closed"
    const choice = d.choice = element.choice = choose(element, chooses, enters, d, f)
    d.chooses = !$(".choice").hidden
    d.offer = choice.offer ?? (offers.length ? sumOf(offers) : undefined)
    d.lost = run.lost
    d.others = offers.length > 1 && offers.some(o => o.sku !== d.entry?.sku && element.suffices(o))
    d.first_ahead = state === "line" && run.intent.firstPlace(d.entry)
    if (!ORDERED.includes(state)) delete d.order
    const toPay = isToPay(state), ask = askOf(element) ?? []
    d.leads = toPay ? d.checkout_url !== null || element.hasAttribute("own-checkout") : run.knowsHow
    /* What became of the last press is said until the state changes. */
    if (run.note && !run.over && (run.notedIn ??= state) !== state) run.note = null
    const view = viewOf(state, d, words, f)
    if (!ask[0]) $("dialog").close()
    const waits = view.off || d.waits || toPay && d.checkout_url === undefined, main = $(".main"), mustPick = !view.off && mustChoose(element)
    $(".sale").lang = words.lang
    $(".sale").classList.remove("early")
    paintFace(element)
    paintPictureSize(element, !!d.order)
    /* The main button leads to the sign-in, so the visitor of a closed sale needs another way onward. */
    const offersHome = state === "signin" && d.leads && sale?.phase === "closed" && homeOf(element)
    const texts = {
        h1: titleOf(element), "slot p": sale && priceOf(element, d, state, f), h2: view.head,
        ".lead": noteOf(element, state) || view.lead,
        ".main": homeOf(element) && ENDED.includes(state) ? words.receipt.home : homeOf(element) && state === "signin" && !d.leads ? words.visit
            : state === "paid" ? words.receipt.copy : mustPick && !run.lost ? words.pick
            : state === "sold_out" && choice.name ? f.fill(words.wait_for, choice) : view.main,
        ".out": element.signOut && words.sign_out,
        ".invitation": element.signIn && lacksInvitation(d) && words.invitation,
        ".unfold": $(".about").scrollHeight > $(".about").clientHeight && words.read_more,
        ".more": offersHome ? words.visit : !d.waits && view.more, summary: words.proof.question, "dialog h2": ask[0], "dialog p": ask[1], "dialog .link": ask[2], "dialog .main": ask[3],
    }
    for (const selector in texts) setText($(selector), texts[selector])
    paintPriceNote(element, d, state)
    main.ariaDisabled = String(!!waits)
    main.classList.toggle("busy", !!(view.busy || waits && !view.off))
    main.classList.toggle("calm", mustPick)
    fill(element, ".lang", words.languages?.[1] ? words.languages : [], ([lang, name]) => {
        const option = node("option", "", name)
        option.value = option.lang = lang
        return option
    })
    $(".lang").value = words.lang
    $(".lang").ariaLabel = words.language
    fill(element, ".steps", view.steps, ([text, place]) => {
        const step = node("li", place < 0 ? "done" : "", place < 0 ? node("span", "heard", words.done) : "", text)
        if (!place) step.ariaCurrent = "step"
        return step
    })
    fill(element, "dl", view.facts, ([name, value]) => node("div", "", node("dt", "", name), node("dd", "", value)))
    $("details").hidden = sale?.allocation !== "draw"
    paintReceipt(element, d, state, f)
    paintExchange(element, d, f)
    paintFigure(element, view.figure, fresh, now)
    tick(element)
    makeRoom(element)
    if (!$("details").open) holdHeight($(".panel"))
    if (fresh && state === "absent" && sale) console.error(`${sale.id} has no such sku`)
    speak(element, view, state, fresh, now)
}

/* ---- time ---- */

function count(element, left_s) {
    const { $, words, largest } = element, timer = $(".timer")
    const parts = UNITS.map((unit, i) => i < largest ? 0 : Math.floor((i === largest ? left_s : left_s % UNITS[i - 1]) / unit))
    const first = parts.findIndex(Boolean)
    timer.childNodes.forEach((e, i) => {
        setText(e.firstChild, String(parts[i + largest]).padStart(2, "0"))
        e.className = i + largest < first ? "idle" : ""
    })
    timer.ariaLabel = parts.map((n, i) => n ? `${n} ${words.units[i]}` : "").filter(Boolean).join(" ")
    if (!SPOKEN.includes(left_s) || element.spoken === left_s) return
    element.spoken = left_s
    say($, words.left_time.replace("{t}", timer.ariaLabel), left_s === 10)
}

/* Once a second, on the second of the shop's clock. */
export function tick(element) {
    const { $, words, clock, run, until } = element, now = clock.now(), slept = now - element.ticked > 5000 && !document.hidden
    clearTimeout(element.beat)
    element.ticked = now
    if (!run?.data) return
    if (slept) element.wake()
    if (element.stateNow() !== element.state) {
        paint(element)
        return
    }
    const offline = !navigator.onLine || run.failed > 1
    setText($(".foot span"), offline ? words.offline : now && words.clock.replace("{t}", formatter(words, now).second(now)))
    $("nav").hidden = offline
    if (until) {
        const left_s = Math.max(0, Math.ceil((until - now) / 1000))
        count(element, left_s)
        if (!left_s && element.came !== until) {
            element.came = until
            element.due()
        }
    }
    if (clock.stoodStill()) {
        clock.doubt()
        element.ask()
    }
    element.beat = setTimeout(() => tick(element), 1000 - (now || 0) % 1000)
}
