/* Refund and restock: asks for the units and the money, then confirms what happens to both. */
import { ask } from "./api.js"
import { refundAdvice } from "./checkout.js"
import { articleOf, articlesOf, askForShipped, deductionText, heldLines, isLong, unitsOf } from "./exchange.js"
import { askWhichUnits, changeUnits, countShipped, restockChoice, restockFields } from "./meanings.js"
import { $, count, decimalsOf, make, parseAmount, put } from "./parts.js"
import { change, confirm, showDialog, tell } from "./question.js"

/* The units that left the stock with the order's last refund. */
export const restockableLines = order => order.lines.filter(line => line.restockable > 0).map(line => ({ sku: line.sku, quantity: line.restockable }))

/* Gives {lines, amount, goodwill}, or null after Go back. money: {left, decimals, sum, mayKeepFee}; without it, no amount is asked for. */
async function choose(title, offered, sale, money) {
    const d = $(".refund"), field = d.querySelector(".amount input"), goodwill = d.querySelector(".goodwill input")
    const inputs = offered.map(line => make("input", { type: "number", required: true, min: 0, max: line.quantity, value: line.quantity }))
    const chosenLines = () => offered.map((line, i) => ({ sku: line.sku, quantity: inputs[i].valueAsNumber })).filter(line => line.quantity > 0)
    const chosenAmount = () => money && parseAmount(field.value, money.decimals)
    function validate() {
        const units = unitsOf(chosenLines()), amount = chosenAmount(), all = units === unitsOf(offered)
        let problem = ""
        if (Number.isNaN(amount)) problem = `Enter a number with at most ${money.decimals} decimal places.`
        else if (amount > money?.left) problem = `At most ${money.sum(money.left)} can be refunded.`
        else if (goodwill.checked && (units > 0 || !amount)) problem = "For goodwill, enter an amount and no units."
        else if (units === 0 && !amount && !(all && amount === undefined)) problem = money ? "Choose units, or enter an amount." : "Choose units."
        field.setCustomValidity(money ? problem : "")
        inputs[0]?.setCustomValidity(money ? "" : problem)
        if (all && money) field.placeholder = `${money.mayKeepFee ? "Up to " : ""}${money.sum(money.left)}`
        else field.placeholder = units > 0 ? "Their price, less discounts" : ""
    }
    function chooseNoUnits() {
        for (const input of inputs) input.value = 0
        validate()
    }
    put(d.querySelector("h2"), title)
    d.querySelector("p").replaceChildren(...offered.map((line, i) =>
        make("label", {}, make("span", { textContent: `Units of ${articleOf({ sku: line.sku }, sale)} (up to ${line.quantity})` }), inputs[i])))
    if (isLong(offered)) {
        d.querySelector("p").prepend(make("button", { type: "button", textContent: "Set all to 0", onclick: chooseNoUnits }))
    }
    d.querySelector(".amount").hidden = !money
    put(d.querySelector(".amount span"), money ? `Amount (optional, from 0 to ${money.sum(money.left)})` : "")
    field.value = ""
    d.querySelector(".goodwill").hidden = !money?.left || offered.length === 0
    goodwill.checked = false
    goodwill.onchange = () => goodwill.checked && chooseNoUnits()
    d.oninput = validate
    validate()
    d.querySelector("div > [type=button]").onclick = () => d.close() /* Enter in a field continues */
    if (!await showDialog(d)) return null
    const amount = chosenAmount(), lines = chosenLines()
    /* An order that gives back all its money cannot keep its units, except as goodwill. */
    const endsOrder = lines.length === 0 && amount === money.left && !goodwill.checked
    return { lines: endsOrder ? offered.map(({ sku, quantity }) => ({ sku, quantity })) : lines, amount, goodwill: goodwill.checked }
}

/* What a choice means: the request without `restock` and `shipped`, the amount if it is known, and the sentence for the question. */
function plan({ lines, amount, goodwill }, held, sale, { left, sum, mayKeepFee }) {
    if (goodwill) return { body: { amount, goodwill }, amount, text: `The buyer gets ${sum(amount)} back as goodwill, and keeps the units.` }
    const all = unitsOf(lines) === unitsOf(held)
    if (all && amount === undefined && mayKeepFee) {
        return { body: { lines }, text: `The buyer loses ${articlesOf(lines, sale)}, and gets at most the remaining ${sum(left)} back.` }
    }
    if (all && (amount ?? left) === left) {
        const stated = lines.length > 0 ? { lines, amount } : { amount }
        return { body: amount === undefined ? {} : stated, amount: left, text: `The order ends, and the buyer gets ${sum(left)} back.` }
    }
    if (lines.length === 0) return { body: { amount }, amount, text: `The buyer gets ${sum(amount)} back. The units do not change.` }
    let back = "at most their price back, less discounts"
    if (amount !== undefined) back = `${amount > 0 ? sum(amount) : "no money"} back`
    return { body: { lines, amount }, amount, text: `The buyer loses ${articlesOf(lines, sale)}, and gets ${back}.` }
}

/* Gives what was done, "" after Go back, or null if it was refused. After an exchange, the first order still has the payment. */
export async function refund(order, name, sum, sale) {
    const first = order.paid_with ? await ask(`/v1/orders/${order.paid_with}`).catch(() => null) : order
    if (!first) return await tell("Nothing was changed", `Order ${order.paid_with}, which has the payment, cannot be read now. Try again.`) && ""
    const paid = order.status === "paid", held = paid ? heldLines(order) : [], left = first.amount - first.refunded_amount
    /* Only the cluster knows whether units went back for less than their price. */
    const mayKeepFee = left > 0 && held.length > 0 && first.lines.some(line => line.refunded > 0)
    const money = { left, decimals: decimalsOf(order.currency, sale?.currency_decimals), sum, mayKeepFee }
    const chosen = paid ? await choose(`Refund ${name}`, held, sale, money) : { lines: [] }
    if (!chosen) return ""
    const which = await askForShipped(order, chosen.lines, sale)
    if (!which) return ""
    const { body, amount, text } = plan(chosen, held, sale, money), units = unitsOf(chosen.lines)
    const sentences = [text, amount !== 0 && refundAdvice(order, sale).before, held.length === 0 && "The order holds no units."]
    const shipped = countShipped(order, chosen.lines, which.shipped)
    const mixed = shipped > 0 && shipped < units ? ` This includes ${count(shipped, "shipped unit")}, which the buyer may still have.` : ""
    const label = `What becomes of the ${units === 1 ? "unit" : `${units} units`}?${mixed}`
    const choice = units > 0 ? restockChoice(label, shipped === units ? "no" : undefined) : undefined
    const answer = await confirm(`Refund ${name}?`, sentences.filter(Boolean).join(" "), amount === undefined ? "Refund" : `Refund ${sum(amount)}`, choice)
    const done = answer && await changeUnits(`Refund ${name}`, `/v1/orders/${order.order_id}/refund`, { ...body, ...which, ...restockFields(choice, answer) }, money)
    return done && `${name} is ${done.status === "refunded" ? "refunded" : "partly refunded"}. `
        + (done.refunded_now > 0 ? refundAdvice(order, sale).after(sum(done.refunded_now)) : "No money goes back.") + deductionText(done, sum)
}

/* The same for an order whose money has already gone back, for example at the payment platform. */
export async function restock(order, name, sale) {
    const chosen = await choose(`Restock ${name}`, restockableLines(order), sale)
    if (!chosen) return ""
    const articles = articlesOf(chosen.lines, sale)
    const sure = await confirm(`Restock ${name}?`, `This puts ${articles} back on sale immediately. No money goes back.`, "Restock")
    const questions = { shipped: () => askWhichUnits("The order was partly shipped.", "Which units go back on sale?") }
    const done = sure && await change(`Restock ${name}`, `/v1/orders/${order.order_id}/refund`, { lines: chosen.lines, amount: 0, restock: true }, { questions })
    return done && `Back on sale: ${articles}.`
}
