/** The page of one order. Support sees its money and its history. The warehouse sees only what it needs for shipping. */
import { numberOf } from "../drops/article-numbers.js"
import { articleName, titleOf } from "../sales.js"
import { html, type Html } from "../web/html.js"
import { formatTime } from "../words/index.js"
import { ACTIONS, hasReceipt } from "./actions.js"
import { addMissingKeys, ADDRESS_FIELDS, ADDRESS_LABELS, keysOf, REQUIRED_FIELDS, sharedPlaces } from "./addresses.js"
import { hasDeduction } from "./deduction.js"
import { historyOf } from "./history.js"
import type { Refusal } from "./input.js"
import { hidden, orderLink, postForm, section, sendStaffPage, warning, type Visit } from "./layout.js"
import { addressProblem, isTestPayment, moneyOf, statusOf, unitsOf, type OrderDetails } from "./orders.js"
import { canBeSettled, describeDebt, findOwed } from "./owed.js"
import { CHOICES, dividesShipment, Question, type Choice } from "./questions.js"
import { shippingObstacle } from "./shipping.js"
import { addressVersion, refundVersion, shippingVersion } from "./versions.js"

interface OrderVisit extends Visit {
    /** What the submitted form has left open. */
    question?: Question
}

/** The form of an action. After a refusal, it is open and has what was entered. Other roles do not see it. */
class ActionForm {
    private readonly refused: boolean

    constructor(private readonly visit: OrderVisit, private readonly details: OrderDetails, private readonly action: string) {
        // A link must not be able to fill in a form.
        this.refused = visit.response.req.method === "POST" && visit.field("action") === action
    }

    input(name: string, label: string | Html, value = "", attributes?: Html): Html {
        const text = this.refused ? this.visit.field(name) : value
        return html`${this.prompt(name)}
<label>${label}<input name="${name}" value="${text}" ${attributes}${this.focus(name)}></label>`
    }

    /** Two radio buttons, of which neither is preselected. */
    choice(name: Choice, hint = "", attributes?: Html): Html {
        const buttons = (["on", "off"] as const).map(value => html`
<label class="choice"><input type="radio" name="${name}" value="${value}" ${attributes}${this.focus(name)}
${this.refused && this.visit.field(name) === value && html`checked`}><span>${CHOICES[name][value]}</span></label>`)
        return html`<fieldset><legend>${CHOICES[name].legend}${hint && html`<small>${hint}</small>`}</legend>
${this.prompt(name)}${buttons}</fieldset>`
    }

    private isAsked(name: string): boolean {
        return this.refused && this.visit.question?.field === name
    }

    private prompt(name: string): Html | false {
        return this.isAsked(name) && html`<p class="warning" id="question">${this.visit.question?.message}</p>`
    }

    private focus(name: string): Html | false {
        return this.isAsked(name) && html` aria-describedby="question" autofocus`
    }

    select(name: string, label: string, options: { sku: string, text: string }[]): Html {
        const chosen = this.refused && this.visit.field(name)
        return html`<label>${label}<select name="${name}">${options.map(({ sku, text }) =>
            html`<option value="${sku}"${sku === chosen && html` selected`}>${text}</option>`)}</select></label>`
    }

    checkbox(name: string, label: string): Html {
        const checked = this.refused && this.visit.field(name) !== ""
        return html`<label><input type="checkbox" name="${name}" ${checked && html`checked`}>${label}</label>`
    }

    /** A checkbox that appears only after the question was asked. */
    confirmation(name: string, label: string): Html | false {
        const isTicked = this.refused && this.visit.field(name) !== ""
        return (this.isAsked(name) || isTicked) && html`${this.prompt(name)}
<label><input type="checkbox" name="${name}" ${isTicked && html`checked`}${this.focus(name)}>${label}</label>`
    }

    /** With a `summary`, the form is collapsed. */
    render(button: string, fields?: Html, summary?: string): Html | undefined {
        if (!this.visit.staff.roles.includes(ACTIONS.get(this.action)!.role)) return undefined
        const form = postForm(this.visit, `/staff/orders/${this.details.order.order_id}`,
            html`${hidden("action", this.action)}${fields}`, button)
        return summary ? html`<details ${this.refused && html`open`}><summary>${summary}</summary>${form}</details>` : form
    }
}

function isCurrent({ order }: OrderDetails): boolean {
    return order.status === "paid" && !order.replaced_by
}

/** Only an order with a partly shipped size has this question. */
function shippedChoice(form: ActionForm, details: OrderDetails): Html | false {
    return unitsOf(details.order).some(({ sku }) => dividesShipment(details, { sku, quantity: 1 })) && form.choice("shipped")
}

function holdSection(visit: Visit, details: OrderDetails, hold: string): Html {
    const form = new ActionForm(visit, details, "release")
    return section("On hold", html`${warning(`Reason: ${hold}.`)}${form.render("Release the hold", hidden("seen", hold))}`)
}

async function debtSections(visit: Visit, details: OrderDetails): Promise<Html[]> {
    return (await findOwed(visit.service, { order: details.paid_with })).map(payment => {
        const amount = moneyOf(payment.owed, details.sale)
        const seen = hidden("seen", payment.version)
        const settle = new ActionForm(visit, details, "settle").render(`Mark ${amount} as paid`,
            html`${seen}<p>This moves no money. Do not use it for a refund in Stripe's dashboard.</p>`,
            "We have paid it by other means")
        const waive = new ActionForm(visit, details, "waive").render(`Keep ${amount}`,
            html`${seen}${unitsOf(details.order).length === 0 && warning("The buyer gets no goods either.")}`,
            "It is not owed")
        return section("Refund owed", html`${warning(describeDebt(payment, details.sale))}
<small>At Stripe: ${payment.payment_intent}</small>${canBeSettled(payment) && html`${settle}${payment.accepted && waive}`}`)
    })
}

async function sharedAddressWarning({ service }: Visit, { address, sale }: OrderDetails): Promise<Html | undefined> {
    if (!address) return undefined
    await addMissingKeys(service.db)
    const place = keysOf(address).place_key
    const buyers = (await sharedPlaces(service.db, sale.id, place)).get(place)
    const link = `${service.config.url}/staff/orders?show=shared&place=${place}`
    return buyers ? warning(html`<a href="${link}">${String(buyers)} buyers in this sale have this address.</a>`) : undefined
}

async function recipientSection(visit: Visit, details: OrderDetails): Promise<Html> {
    const { order, address, email, shipped_at } = details
    const lines = [address?.name, address?.line1, address?.line2, [address?.postal_code, address?.city].join(" ").trim(),
        address?.state, address?.country]
    const problem = isCurrent(details) && addressProblem(visit.service, details)
    const form = new ActionForm(visit, details, "address")
    const inputs = ADDRESS_FIELDS.map(name => form.input(name, ADDRESS_LABELS[name], address?.[name] ?? "",
        REQUIRED_FIELDS.includes(name) ? html`required` : undefined))
    const editable = isCurrent(details) && email !== null && !shipped_at
    return section("Recipient", html`
<p>${lines.flatMap(line => line ? html`<bdi>${line}</bdi><br>` : [])}</p>
<p>${email ?? "The buyer has never signed in or was erased."}<small>User ID: ${order.user_id}</small></p>
${problem && warning(`On hold: ${problem}.`)}${await sharedAddressWarning(visit, details)}
${editable && form.render("Save the address", html`${hidden("seen", addressVersion(address))}${inputs}`,
        address ? "Correct the address" : "Enter the address")}`)
}

function sizeForm(visit: OrderVisit, details: OrderDetails): Html | undefined {
    const { order, sale, shipped } = details
    if (!isCurrent(details) || sale.offers.length < 2 || unitsOf(order).length === 0) return undefined
    const form = new ActionForm(visit, details, "size")
    const offers = sale.offers.map(({ sku, title, unit_price, available }) =>
        ({ sku, text: `${title || sku}, ${moneyOf(unit_price, sale)}, ${available} left` }))
    return form.render("Change the size", html`${hidden("seen", shippingVersion(details))}
${form.select("from", "Present size", unitsOf(order).map(({ sku }) => ({ sku, text: articleName(sale, sku) })))}
${form.select("to", "New size", [{ sku: "", text: "Choose one" }, ...offers])}
${form.input("count", "How many", "1", html`type="number" min="1"`)}${form.checkbox("waive", "Waive a higher price")}
${shippedChoice(form, details)}${shipped.size > 0 && form.choice("restock", "Only if the present size was shipped.")}
<p>A lower price is refunded. Units that have not been shipped go back on sale.</p>`,
    "Change a size")
}

function shippingSection(visit: OrderVisit, details: OrderDetails): Html {
    const { order, sale, address, shipped_at, shipped, parcels, articleNumbers } = details
    const obstacle = shippingObstacle(visit.service, details)
    const contents = html`
${unitsOf(order).map(({ sku, quantity }) => html`<p>${String(quantity)} × ${articleName(sale, sku)}
${!shipped_at && shipped.has(sku) && html`<mark>${String(shipped.get(sku))} already shipped</mark>`}
<small>${numberOf(articleNumbers, sku)}</small></p>`)}
${address?.delivery ? html`<p>Delivery: ${address.delivery}</p>` : undefined}${order.note && html`<p>Note: ${order.note}</p>`}`
    const form = new ActionForm(visit, details, "ship")
    const seen = hidden("seen", shippingVersion(details))
    const fields = html`${seen}
${form.input("tracking", "Tracking number (optional)")}${form.input("carrier", "Carrier (optional)")}`
    if (!shipped_at) {
        return section("Shipping",
            html`${contents}<p>${shipped.size > 0 ? "Not marked as shipped." : "Not shipped."} ${obstacle}</p>
${!obstacle && form.render("Mark as shipped", fields)}${sizeForm(visit, details)}`)
    }
    const undo = new ActionForm(visit, details, "unship")
    return section("Shipping", html`${contents}<p>Shipped on ${formatTime("en", shipped_at)}</p>
<ul>${parcels.map(parcel => html`<li>${parcel.carrier} <b>${parcel.tracking || "without a tracking number"}</b></li>`)}</ul>
${!obstacle && form.render("Add the parcel", fields, "Add a parcel")}
${undo.render("Mark as not shipped", html`${seen}<p>This removes the order's parcels, so that you can enter them again.</p>`,
        "Correct a mistake")}${sizeForm(visit, details)}`)
}

function refundForms(visit: OrderVisit, details: OrderDetails): Html {
    const { order, paid, sale, shipped, session_id } = details
    const common = (form: ActionForm) => html`${hidden("seen", refundVersion(details))}
${form.input("reason", "Reason (optional)")}
<p>${session_id ? "The service returns the money through Stripe. Do not refund it there too."
        : "This service did not take the payment, so you must return any money yourself."}</p>`
    const all = new ActionForm(visit, details, "refund-all")
    const part = new ActionForm(visit, details, "refund-part")
    const units = order.lines.flatMap(({ sku, quantity, refunded }, index) => quantity === refunded ? []
        : part.input(`units${index}`, `Units of ${articleName(sale, sku)}`, "0",
            html`type="number" min="0" max="${String(quantity - refunded)}"`))
    const amount = part.input("amount", html`Amount in ${sale.currency}
<small>If it is empty, the units' price is refunded, and with the last unit also charges such as delivery.</small>`,
    "", html`inputmode="decimal"`)
    const goodwill = part.checkbox("goodwill", "Goodwill: do not deduct this amount from a later return")
    const additional = part.confirmation("additional", "The buyer is to get this amount as well")
    const hasUnits = units.length > 0
    const isMixed = shipped.size > 0 && unitsOf(order).some(({ sku, quantity }) => shipped.get(sku) !== quantity)
    const partQuestions = hasUnits && html`${shippedChoice(part, details)}${part.choice("restock", "Only if you refund units.")}`
    const allQuestions = hasUnits && all.choice("restock",
        isMixed ? "Only some were shipped. If the answer differs among them, refund each part separately." : "", html`required`)
    const rest = moneyOf(paid.amount - paid.refunded_amount, sale)
    const partFields = html`${units}${partQuestions}${amount}${goodwill}${additional}${common(part)}`
    return html`${part.render("Refund this part", partFields, "Refund a part")}
${all.render(`Refund ${rest}`, html`${allQuestions}${common(all)}`, "Refund everything")}`
}

function paymentSection(visit: OrderVisit, details: OrderDetails): Html {
    const { paid, sale, payment_intent } = details
    const row = (label: string, amount: number) => html`<tr><th scope="row">${label}</th><td>${moneyOf(amount, sale)}</td></tr>`
    return section("Payment", html`<table>
${paid.lines.map(line => row(`${line.quantity} × ${articleName(sale, line.sku)}`, line.quantity * line.unit_price))}
${paid.extras?.map(extra => row(extra.label, extra.amount))}
<tfoot>${row("Total", paid.amount)}${paid.refunded_amount > 0 && row("Refunds recorded", paid.refunded_amount)}
${paid.goodwill_amount !== undefined && row("Marked as goodwill", paid.goodwill_amount)}</tfoot></table>
${payment_intent !== null && html`<small>At Stripe: ${payment_intent}</small>`}
${hasReceipt(details) && new ActionForm(visit, details, "receipt").render("Resend the receipt")}
${details.isRefundable && refundForms(visit, details)}`)
}

async function historySection({ service }: Visit, { paid_with }: OrderDetails): Promise<Html | false> {
    const items = (await historyOf(service.db, paid_with)).map(({ description, staff, done_at }) =>
        html`<li>${description}<small>${staff}, ${formatTime("en", done_at)}</small></li>`)
    return items.length > 0 && section("History", html`<ul>${items}</ul>`)
}

async function deductionWarning({ service }: Visit, { paid_with }: OrderDetails): Promise<Html | false> {
    const newest = (await historyOf(service.db, paid_with)).at(-1)?.description ?? ""
    return hasDeduction(newest) && warning(newest)
}

export async function sendOrderPage(request: Visit, details: OrderDetails, refusal?: Refusal): Promise<void> {
    const visit: OrderVisit = { ...request, ...refusal instanceof Question && { question: refusal } }
    const { order, sale, hold } = details
    const done = ACTIONS.get(visit.field("done"))?.done
    const support = visit.staff.roles.includes("support")
    sendStaffPage(visit, `Order ${order.order_id}`, html`
${visit.question && warning("Nothing was changed yet. Answer the question below.")}
${refusal && !visit.question && html`<p role="alert">${refusal.message}</p>`}${done && html`<p role="status">${done}</p>`}
${done && support && await deductionWarning(visit, details)}
<p><mark>${statusOf(details)}</mark> ${titleOf(sale)}, ${formatTime("en", new Date(order.created_at))}</p>
${order.reference && html`<p>Reference: ${order.reference}</p>`}
${order.replaces && html`<p>It replaces ${orderLink(visit, order.replaces)}.</p>`}
${order.replaced_by && warning(html`It was replaced by ${orderLink(visit, order.replaced_by)}.`)}
${isTestPayment(details) && warning("It was paid in Stripe's test mode. Do not ship real goods.")}
${support && await debtSections(visit, details)}
${hold !== null && holdSection(visit, details, hold)}
${await recipientSection(visit, details)}
${shippingSection(visit, details)}
${support && paymentSection(visit, details)}
${support && await historySection(visit, details)}`, refusal?.status)
}
