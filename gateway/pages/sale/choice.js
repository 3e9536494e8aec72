/* What a buyer chooses: a size or kind, or so many of each where the sale allows a person several.
 *
 * Nothing is chosen for a buyer: a wrong size is worse than one more press. It can be chosen before the sale opens, and is
 * kept over a reload. What is sold out stays in its place, and whoever chooses it can wait for it. */
import { node } from "./node.js"

const KEPT = "holdfast-choice "

/* A buyer takes over what was chosen in this tab before the sign-in. */
function read({ sale, buyer }) {
    try {
        const visitor = `${KEPT}${sale} `, before = buyer && sessionStorage.getItem(visitor)
        if (before) {
            sessionStorage.removeItem(visitor)
            sessionStorage.setItem(visitor + buyer, before)
        }
        return JSON.parse(sessionStorage.getItem(`${KEPT}${sale} ${buyer}`)) ?? {}
    } catch {
        return {}
    }
}

function write({ sale, buyer }, chosen) {
    try {
        sessionStorage.setItem(`${KEPT}${sale} ${buyer}`, JSON.stringify(chosen))
    } catch { /* chosen until the next reload */ }
}

/* An <option value="SKU"> in the element names a SKU; without it, its title does. */
export const nameOf = (element, sku) => element.querySelector(`option[value="${CSS.escape(sku)}"]`)?.textContent ??
    element.offers.find(offer => offer.sku === sku)?.title ?? sku

/* How many units this buyer can still order in all. */
const leftFor = ({ sale, eligibility }) => sale.units_per_user_max - (eligibility?.units ?? 0)

/* Whether a buyer says how many. The shop's page may have said it. In a line or a draw everybody wants one thing. */
const hasCounts = (element, d) => !element.hasAttribute("quantity") && d.sale.allocation === "first_come" && leftFor(d) > 1

/* So many can be ordered of one offer. Where figures are hidden, nobody knows what is left. */
const mostOf = offer => Math.min(offer.units_per_order_max ?? 1, offer.available ?? Infinity)

/* wish: the one that is sold out, and that the buyer has chosen all the same. */
function keep(run, chosen, wish) {
    Object.assign(run, { chosen, wish })
    write(run, chosen)
}

function change(element, offer, by) {
    const { run, counts } = element, { sku } = offer, gone = !element.suffices(offer), alone = !counts || gone || run.wish
    const chosen = alone ? {} : { ...run.chosen }
    chosen[sku] = counts && !alone ? (chosen[sku] ?? 0) + by : 1
    if (!chosen[sku] || by < 0 && alone) delete chosen[sku]
    run.lost = run.note = null
    keep(run, chosen, gone && chosen[sku] ? sku : null)
    element.paint()
}

const offerOf = (element, sku) => element.offers.find(o => o.sku === sku)

function makeRadio(element, sku) {
    const input = node("input")
    Object.assign(input, { type: "radio", name: "kind", value: sku, onchange: () => change(element, offerOf(element, sku), 1) })
    return node("label", "kind", input, node("b"), node("small"))
}

function makeCounter(element, sku) {
    const step = by => {
        const button = node("button", "", by < 0 ? "−" : "+")
        button.onclick = () => button.ariaDisabled === "true" || change(element, offerOf(element, sku), by)
        return button
    }
    return node("div", "kind counted", node("b"), node("small"), node("span", "", step(-1), node("output", "", "0"), step(1)))
}

function paintKind(element, box, offer, d, f) {
    const { words, counts, run } = element, { sku } = offer, quantity = run.chosen[sku] ?? 0, name = nameOf(element, sku)
    const [title, left] = box.querySelectorAll("b, small"), gone = !element.suffices(offer)
    title.textContent = name
    const price = element.offers.some(o => o.unit_price !== offer.unit_price) && f.money(offer.unit_price, d.sale)
    left.textContent = [price, gone ? words.gone : offer.available >= 0 && f.fill(words.left, { n: f.number(offer.available) })]
        .filter(Boolean).join("\n")
    box.classList.toggle("gone", gone)
    if (!counts) {
        const [input] = box.children
        input.checked = !!quantity
        input.disabled = gone && !d.can_enter
        return
    }
    const [less, output, more] = box.lastChild.children, total = Object.values(run.chosen).reduce((a, b) => a + b, 0)
    output.textContent = f.number(quantity)
    less.ariaLabel = f.fill(words.less, { name })
    more.ariaLabel = f.fill(words.more, { name })
    less.ariaDisabled = String(!quantity)
    more.ariaDisabled = String(gone ? total > 0 || !d.can_enter : total >= leftFor(d) || quantity >= mostOf(offer))
}

/* Forgets what is not there any more, and says so: somebody was faster. enters: what is sold out can be waited for, and is
 * all that there is. */
function forget(element, enters) {
    const { run, offers, refused } = element
    const lost = Object.keys(run.chosen).find(sku => {
        const offer = offers.find(o => o.sku === sku)
        return offer && (sku === refused || !enters && sku !== run.wish && !element.suffices(offer))
    })
    if (!lost) return
    if (lost === refused) element.refused = null
    const { [lost]: _, ...others } = run.chosen
    run.lost = nameOf(element, lost)
    keep(run, others, null)
    forget(element, enters)
}

/* Fills the buttons. open: something can be chosen now; enters: to wait for it. Gives what is chosen:
 * {lines, units, amount, what: in words, offer: the only one, name: of it, gone: it is sold out}; no lines: nothing is. */
export function choose(element, open, enters, d, f) {
    const { $, run, words, offers, quantity } = element, box = $(".choice"), several = offers.length > 1
    const counts = element.counts = !!d.sale && open && !enters && hasCounts(element, d), shown = open && (several || counts)
    run.chosen ??= read(run)
    if (element.state === "paid") keep(run, {}, null) /* the next order begins empty */
    if (shown) forget(element, enters)
    element.refused = null
    const kinds = shown ? offers.map(o => o.sku) : []
    if (element.isNew(".choice", [counts, ...kinds])) {
        box.replaceChildren(...kinds.map(sku => (counts ? makeCounter : makeRadio)(element, sku)))
    }
    box.hidden = !shown
    box.role = counts ? "group" : "radiogroup"
    box.ariaLabel = counts ? words.choose_many : words.choose
    if (shown) offers.forEach((offer, i) => paintKind(element, box.childNodes[i], offer, d, f))

    const known = offers.filter(o => run.chosen[o.sku]), picked = counts ? known : several ? known.slice(0, 1) : offers
    const lines = picked.map(o => ({ sku: o.sku, quantity: counts ? Math.min(run.chosen[o.sku], mostOf(o)) || 1 : quantity }))
    const units = lines.reduce((sum, line) => sum + line.quantity, 0), offer = picked.length === 1 ? picked[0] : undefined
    const name = offer && several ? nameOf(element, offer.sku) : ""
    return {
        lines, units, name, offer, gone: !!offer && (several || counts) && !element.suffices(offer),
        amount: picked.reduce((sum, o, i) => sum + o.unit_price * lines[i].quantity, 0),
        what: name && units === 1 ? name : name ? `${f.number(units)} × ${name}` : units > 1 ? f.plural(words.pieces, units) : "",
    }
}
