/* The dialog in which a buyer exchanges units of a paid order for another offer at the same price.
 *
 * The buyer chooses what to give back, if the order has several units, and what to get; nothing is preselected. The request
 * names the order that the buyer saw, and an order can be exchanged only once. So neither a retry nor a second tab can
 * exchange twice. */
import { nameOf } from "./choice.js"
import { node, setText } from "./node.js"
import { ORDERS, want } from "./writes.js"

/* The order lines, less the units that were refunded. */
const heldBy = order => (order.lines ?? []).map(line => ({ ...line, quantity: line.quantity - (line.refunded ?? 0) })).filter(line => line.quantity)

/* The other offers at the price of an order line. A SKU that the order holds keeps the price that it has there. */
const offersFor = ({ offers }, held, line) => offers.filter(offer =>
    offer.sku !== line.sku && (held.find(({ sku }) => sku === offer.sku) ?? offer).unit_price === line.unit_price)

const PARTIAL_MAX = 100 /* an order line can have 100,000 units, and each choice is an entry of a menu */

/* What can be given back: all units of one order line, or up to PARTIAL_MAX of them. */
const returnsOf = (element, held) => held.filter(line => offersFor(element, held, line)[0])
    .flatMap(line => {
        const length = Math.min(line.quantity - 1, PARTIAL_MAX)
        return [line, ...Array.from({ length }, (_, i) => ({ ...line, quantity: length - i }))]
    })

/* The order lines after an exchange. */
function linesAfter(held, given, sku) {
    const units = new Map(held.map(line => [line.sku, line.quantity]))
    units.set(given.sku, units.get(given.sku) - given.quantity)
    units.set(sku, (units.get(sku) ?? 0) + given.quantity)
    return [...units].filter(([, quantity]) => quantity).map(([id, quantity]) => ({ sku: id, quantity }))
}

export function buildExchange(element, $) {
    const dialog = $(".exchange")
    $(".change").onclick = () => {
        element.filled[".exchange select"] = element.filled[".exchange .choice"] = null /* it begins without a choice */
        element.exchange = { order_id: element.run.data.order.order_id }
        dialog.showModal()
        element.paint()
        $(".exchange .link").focus() /* the dialog was empty when it opened */
        element.ask() /* a receipt is rarely refreshed, so its figures are old */
    }
    dialog.onchange = () => element.paint()
    $(".exchange .link").onclick = () => dialog.close()
    $(".exchange .main").onclick = () => {
        const { order_id, lines } = element.exchange
        if (!lines) return
        dialog.close()
        want(element, `${ORDERS}/${order_id}/exchange`, { lines })
    }
}

function makeRadio(sku) {
    return node("label", "kind", Object.assign(node("input"), { type: "radio", name: "instead", value: sku }), node("b"), node("small"))
}

/* Fills the buttons for what the buyer can get. Returns the SKUs that are available. */
function paintOffers(element, held, given, f) {
    const { $, words } = element, box = $(".exchange .choice"), offers = offersFor(element, held, given)
    if (element.isNew(".exchange .choice", offers.map(o => o.sku))) box.replaceChildren(...offers.map(o => makeRadio(o.sku)))
    box.ariaLabel = words.exchange.get
    return offers.filter(({ sku, available, sold_out, units_per_order_max }, i) => {
        const [input, name, left] = box.children[i].children, gone = sold_out || available === 0
        const total = linesAfter(held, given, sku).find(line => line.sku === sku).quantity
        input.disabled = gone || available < given.quantity || total > units_per_order_max
        input.checked &&= !input.disabled
        name.textContent = nameOf(element, sku)
        left.textContent = gone ? words.gone : available > 0 ? f.fill(words.left, { n: f.number(available) }) : ""
        box.children[i].classList.toggle("gone", input.disabled)
        return !input.disabled
    }).map(o => o.sku)
}

function paintDialog(element, held, returns, f) {
    const { $, words: { exchange: words } } = element, select = $(".exchange select")
    const named = (sku, n) => returns[1] ? `${f.number(n)} × ${nameOf(element, sku)}` : nameOf(element, sku)
    const names = returns.map(({ sku, quantity }) => named(sku, quantity))
    if (element.isNew(".exchange select", names)) select.replaceChildren(...names.map(name => node("option", "", name)))
    $(".exchange label").hidden = !returns[1]
    const given = returns[select.selectedIndex], available = paintOffers(element, held, given, f), sku = $(".exchange input:checked")?.value
    element.exchange.lines = sku && linesAfter(held, given, sku)
    const question = sku && f.fill(words.question, { old: names[select.selectedIndex], new: named(sku, given.quantity) })
    const texts = {
        h2: words.head, "label span": words.give, p: question || (available[0] ? words.choose : words.none),
        ".main": words.confirm, ".link": words.stay,
    }
    for (const [selector, text] of Object.entries(texts)) setText($(`.exchange ${selector}`), text)
    $(".exchange .main").ariaDisabled = String(!sku)
}

/* Shows the link on the receipt. The dialog closes when its order can no longer be exchanged. */
export function paintExchange(element, { sale, order, denied, waits }, f) {
    const { $, state, words } = element, dialog = $(".exchange")
    const inTime = element.clock.now() < Date.parse(sale?.buyer_exchange_until)
    const allowed = state === "paid" && inTime && !order.exchanges_closed && sale.phase !== "paused" && !denied && !waits
    const held = allowed ? heldBy(order) : [], returns = returnsOf(element, held)
    setText($(".change"), returns[0] && words.exchange?.open)
    if (!dialog.open) return
    if (returns[0] && order.order_id === element.exchange.order_id) paintDialog(element, held, returns, f)
    else dialog.close()
}
