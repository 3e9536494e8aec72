/* The questions about a refund or an exchange that has two meanings: which units are meant, whether they go on sale again, and
 * how much money goes back. No such question has a preselected answer.
 *
 * The page asks what the order's card shows to be unclear. The card can be outdated, and only the cluster knows what earlier
 * refunds leave unclear, so a refusal with AMBIGUOUS_REQUEST leads to the same questions. */
import { make, parseAmount } from "./parts.js"
import { change, confirm } from "./question.js"

const heldUnits = line => line.quantity - (line.refunded ?? 0)

/* Returns {shipped}, or null after Go back. */
export async function askWhichUnits(text, label = "Which units does the buyer give up?") {
    const options = [["unshipped", "Those that have not been shipped"], ["shipped", "Those that were shipped"]]
    const answer = await confirm("Shipped or not?", text, "Continue", { label, options })
    return answer ? { shipped: answer === "shipped" } : null
}

/* How many of the units that the order gives back have been shipped. isShippedFirst: the request's `shipped`. */
export function countShipped(order, givenBack, isShippedFirst) {
    let count = 0
    for (const { sku, quantity } of givenBack) {
        const line = order.lines.find(ordered => ordered.sku === sku)
        const shipped = line.shipped ?? 0
        count += isShippedFirst ? Math.min(quantity, shipped) : Math.max(quantity - (heldUnits(line) - shipped), 0)
    }
    return count
}

/* The choice for confirm(). preselected: "yes" or "no" if the request has one meaning without `restock`. */
export function restockChoice(label, preselected) {
    return { label, preselected, options: [["yes", "On sale again"], ["no", "Not for sale again"]] }
}

/* The request's fields for an answer to that choice. A preselected answer is the cluster's default. It is left out, so that the
 * cluster refuses it if a shipment has been recorded or undone since the card was read. */
export function restockFields(choice, answer) {
    return !choice || answer === choice.preselected ? {} : { restock: answer === "yes" }
}

async function askForRestock(text) {
    const answer = await confirm("On sale again?", text, "Continue", restockChoice("What becomes of the units?"))
    return answer ? { restock: answer === "yes" } : null
}

async function askForAmount(problem, { left, decimals, sum }) {
    const input = make("input", { inputMode: "decimal", autocomplete: "off", required: true })
    input.oninput = () => {
        const amount = parseAmount(input.value, decimals)
        let fault = ""
        if (!(amount >= 0)) fault = `Enter a number with at most ${decimals} decimal places.`
        if (amount > left) fault = `At most ${sum(left)} can be refunded.`
        input.setCustomValidity(fault)
    }
    const text = `The buyer paid ${sum(problem.amount)} for these units, and has already got ${sum(problem.unassigned_amount)} back ` +
        `beyond the price of returned units. If that money was for something else, enter the full price. If it was for these ` +
        "units, enter only what is still owed, or 0."
    const answer = await confirm("How much goes back now?", text, "Refund", { label: `Amount (from 0 to ${sum(left)})`, input })
    return answer ? { amount: parseAmount(answer, decimals) } : null
}

async function askForAdditional(problem, amount, { sum }) {
    const text = `The buyer has already got ${sum(problem.unassigned_amount)} back in refunds that named no units, at least partly ` +
        "at the payment platform. If your refund is one of those, it is recorded already, so go back."
    return await confirm("Is this a further refund?", text, `Refund another ${sum(amount)}`) ? { additional: true } : null
}

/* As change(), for a refund or an exchange. money: {left, decimals, sum}, if the request can have an amount. */
export function changeUnits(action, path, body, money) {
    const hasChanged = "The order's shipments have changed since it was displayed."
    async function askForShipped() {
        const which = await askWhichUnits(`${hasChanged} It is now partly shipped.`)
        if (!which || body.restock === undefined) return which
        const restock = await askForRestock(`You have chosen the units that ${which.shipped ? "were" : "have not been"} shipped.`)
        return restock && { ...which, ...restock }
    }
    const questions = { shipped: askForShipped, restock: () => askForRestock(hasChanged) }
    if (money) {
        questions.amount = problem => askForAmount(problem, money)
        questions.additional = problem => askForAdditional(problem, body.amount, money)
    }
    return change(action, path, body, { questions })
}
