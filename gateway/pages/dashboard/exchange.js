/* Exchange and hand-over: asks for the new articles or the new buyer, then confirms what happens to the units and the money. */
import { ask } from "./api.js"
import { refundAdvice } from "./checkout.js"
import { askWhichUnits, changeUnits, countShipped, restockChoice, restockFields } from "./meanings.js"
import { $, count, decimalsOf, list, make, parseAmount, put } from "./parts.js"
import { confirm, showDialog, tell } from "./question.js"

const SINGLE_UNITS_MAX = 10 /* with more units, one choice stands for a whole order line */
const NAMED_LINES_MAX = 8

export const heldLines = order => order.lines.map(line => ({ ...line, quantity: line.quantity - (line.refunded ?? 0) })).filter(line => line.quantity > 0)
export const deductionText = ({ deduction }, sum) => deduction ? ` ${sum(deduction.amount)} was deducted. ${deduction.detail}` : ""
export const unitsOf = lines => lines.reduce((sum, line) => sum + line.quantity, 0)
export const articleOf = (line, sale) => (line.quantity > 1 ? `${line.quantity} × ` : "") + (sale?.offers.find(o => o.sku === line.sku)?.title || line.sku)
export const isLong = lines => lines.length > NAMED_LINES_MAX
export const articlesOf = (lines, sale) => isLong(lines) ? `${count(unitsOf(lines), "unit")} of ${lines.length} articles` : list(lines.map(line => articleOf(line, sale)))

function merge(lines) {
    const units = new Map()
    for (const { sku, quantity } of lines) units.set(sku, (units.get(sku) ?? 0) + quantity)
    return [...units].map(([sku, quantity]) => ({ sku, quantity }))
}

const without = (lines, others) => merge([...lines, ...others.map(({ sku, quantity }) => ({ sku, quantity: -quantity }))]).filter(line => line.quantity > 0)

/* Asks whether shipped or unshipped units are meant, if that matters for any of the order lines that are given back. Returns the
 * request's fields for the answer, or null after Go back. */
export async function askForShipped(order, givenBack, sale) {
    const isPartlyGiven = held => givenBack.some(line => line.sku === held.sku && line.quantity < held.quantity)
    const unclear = heldLines(order).filter(held => held.shipped > 0 && held.shipped < held.quantity && isPartlyGiven(held))
    if (unclear.length === 0) return {}
    const shipped = articlesOf(unclear.map(line => ({ sku: line.sku, quantity: line.shipped })), sale)
    return askWhichUnits(`The order is partly shipped: ${shipped} so far.`)
}

/* Gives the new buyer, which can be empty, or null after Go back. */
async function showChoices(name, choices) {
    const d = $(".exchange"), user = d.querySelector(".buyer input")
    put(d.querySelector("h2"), `Exchange ${name}`)
    d.querySelector("p").replaceChildren(...choices)
    user.value = ""
    d.querySelector("[type=button]").onclick = () => d.close() /* Enter in the field continues */
    return await showDialog(d) ? user.value.trim() : null
}

const labelled = (text, control) => make("label", {}, make("span", { textContent: text }), control)

/* As choose(). A catalogue has no offers, so staff type the new SKU, and its price if the cart has prices and does not hold it. */
async function chooseForCart(name, order, sale, sum) {
    const held = heldLines(order), hasPrices = order.lines.some(line => line.unit_price > 0)
    const decimals = decimalsOf(order.currency, sale.currency_decimals)
    const old = make("select", {}, ...held.map(line =>
        make("option", { value: line.sku, textContent: articleOf(line, sale) + (hasPrices ? `, ${sum(line.unit_price)} each` : "") })))
    const units = make("input", { type: "number", required: true, min: 1, value: 1 })
    const sku = make("input", { autocomplete: "off", spellcheck: false })
    const price = make("input", { autocomplete: "off", inputMode: "decimal", required: true })
    function validate() {
        const wanted = sku.value.trim(), same = held.find(line => line.sku === wanted)
        units.max = held[old.selectedIndex].quantity
        price.disabled = !hasPrices || wanted === "" || same !== undefined
        price.placeholder = same ? sum(same.unit_price) : ""
        if (price.disabled) price.value = ""
        price.setCustomValidity(parseAmount(price.value, decimals) >= 0 ? "" : `Enter a number with at most ${decimals} decimal places.`)
    }
    old.onchange = sku.oninput = price.oninput = validate
    validate()
    const fields = [labelled("Article that comes back", old), labelled("Units", units), labelled("SKU that the buyer gets instead", sku)]
    if (hasPrices) fields.push(labelled(`Its unit price in ${order.currency}`, price))
    const user = await showChoices(name, fields)
    if (user === null) return null
    const wanted = sku.value.trim() || old.value, quantity = units.valueAsNumber
    const lines = without([...held, { sku: wanted, quantity }], [{ sku: old.value, quantity }])
    if (!price.disabled) lines.at(-1).unit_price = parseAmount(price.value, decimals)
    return { lines, user }
}

/* Gives {lines, user}, or null after Go back. prices: by SKU. */
async function choose(name, held, sale, prices, sum) {
    const rows = unitsOf(held) > SINGLE_UNITS_MAX ? held : held.flatMap(line => Array(line.quantity).fill({ ...line, quantity: 1 }))
    const soldOut = sku => !held.some(line => line.sku === sku) && sale.offers.find(o => o.sku === sku).sold_out
    const selects = rows.map(row => make("select", {}, ...[...prices].map(([sku, price]) =>
        make("option", { value: sku, selected: sku === row.sku, textContent: `${articleOf({ sku }, sale)}, ${sum(price)}${soldOut(sku) ? ", sold out" : ""}` }))))
    const user = await showChoices(name, rows.map((row, i) => labelled(`Instead of ${articleOf(row, sale)}`, selects[i])))
    return user === null ? null : { lines: merge(rows.map((row, i) => ({ sku: selects[i].value, quantity: row.quantity }))), user }
}

function aboutMoney(order, sale, difference, sum) {
    if (order.status !== "paid") {
        return "The payment deadline stays." + (difference ? ` The articles cost ${sum(Math.abs(difference))} ${difference > 0 ? "more" : "less"}.` : "")
            + (difference && order.extras?.some(extra => extra.amount < 0) ? " Its discounts are removed." : "")
    }
    return difference > 0 ? `The new articles cost ${sum(difference)} more. The buyer does not pay for that.`
        : difference < 0 ? `The new articles cost ${sum(-difference)} less. The buyer gets at most that amount back, less its share of any discount. ${refundAdvice(order, sale).before}`
        : "No money changes hands."
}

/* Gives what was done and the new order, "" after Go back, or null if it was refused. */
export async function exchange(order, name, sum) {
    const sale = await ask(`/v1/sales/${encodeURIComponent(order.sale_id)}`).catch(() => null)
    if (!sale) return await tell("Nothing was changed", "The articles of the sale cannot be read now. Try again.") && ""
    /* An article that the order holds keeps its price. */
    const held = heldLines(order), prices = new Map([...sale.offers, ...held].map(item => [item.sku, item.unit_price]))
    const chosen = sale.catalogue ? await chooseForCart(name, order, sale, sum) : await choose(name, held, sale, prices, sum)
    if (!chosen) return ""
    const { lines, user } = chosen, paid = order.status === "paid", handsOver = user !== "" && user !== order.user_id
    const givesBack = held.some(h => (lines.find(line => line.sku === h.sku)?.quantity ?? 0) < h.quantity)
    if (!givesBack && !handsOver) return await tell("Nothing was changed", "Choose another article or another buyer.") && ""
    const givenBack = without(held, lines), which = await askForShipped(order, givenBack, sale)
    if (!which) return ""
    const hasShipped = countShipped(order, givenBack, which.shipped) > 0
    const label = hasShipped ? "What becomes of the units that come back? The buyer may still have them." : "What becomes of the units that come back?"
    const choice = paid && givesBack ? restockChoice(label, hasShipped ? undefined : "yes") : undefined
    const priceOf = all => all.reduce((total, line) => total + (line.unit_price ?? prices.get(line.sku) ?? 0) * line.quantity, 0)
    const difference = priceOf(lines) - priceOf(held), waives = paid && difference > 0
    const loss = handsOver ? `${order.user_id} loses ${articlesOf(held, sale)}. ` : ""
    const changes = givesBack && isLong(lines) ? `, with ${articlesOf(without(lines, held), sale)} instead of ${articlesOf(givenBack, sale)}` : ""
    const answer = await confirm(`Exchange ${name}?`, `${loss}${handsOver ? user : "The buyer"} gets a new order for ${articlesOf(lines, sale)}${changes}. ${aboutMoney(order, sale, difference, sum)}`,
        waives ? `Waive ${sum(difference)} and exchange` : givesBack ? "Exchange" : "Hand over", choice)
    const done = answer && await changeUnits(`Exchange ${name}`, `/v1/orders/${order.order_id}/exchange`,
        { ...givesBack && { lines }, ...handsOver && { user_id: user }, ...waives && { waive_difference: true }, ...restockFields(choice, answer),
            ...which })
    return done && { order_id: done.order_id, text: `${name} is exchanged for ${done.order_id}.`
        + (done.refunded_now > 0 ? ` ${refundAdvice(order, sale).after(sum(done.refunded_now))}` : "") + deductionText(done, sum) }
}
