// The hosted payment page: a plain form, without scripts.
import { z } from "zod"
import { format } from "./currencies.js"
import { type Checkout, type Choices, PROMOTION_CODES } from "./sessions.js"

const STYLE = `
    :root { color-scheme: light dark; background: Canvas; font: 1rem/1.5 system-ui, sans-serif }
    * { box-sizing: border-box } body { margin: 0; overflow-wrap: anywhere } a { color: inherit }
    main { display: grid; gap: 1rem 4rem; max-width: 56rem; margin: auto; padding: 1.5rem 1.25rem }
    @media (min-width: 48rem) { main { grid-template-columns: 1fr 1fr; padding-top: 3rem } }
    h1 { margin: 0; font-size: 1.5rem } p { margin: 0 0 .75rem } ul { padding: 0; border-top: 1px solid #8886 }
    li { display: flex; justify-content: space-between; gap: 1rem; padding: .75rem 0; border-bottom: 1px solid #8886 }
    li b { white-space: nowrap } label { font-size: .875rem; font-weight: 600 }
    .pair { display: flex; gap: .75rem } .pair p { flex: 1 }
    input, select, button { width: 100%; height: 2.75rem; padding: 0 .75rem; font: inherit; background: Canvas;
        border: 1px solid #888; border-radius: .5rem }
    button { margin: .5rem 0 1rem; border: 0; font-weight: 600; background: #2952cc; color: #fff; cursor: pointer }
    [role=alert] { padding: .625rem .75rem; border-left: .25rem solid #d33; background: #d332 }`

function escape(text: string): string {
    return text.replace(/[&<>"']/g, character => `&#${character.charCodeAt(0)};`)
}

/** A field with an example is required, and is filled in with it. */
function input(label: string, name: string, example = ""): string {
    return `<p><label for="${name}">${label}</label>
<input id="${name}" name="${name}" value="${example}"${example && " required"}></p>`
}

function pair(first: string, second: string): string {
    return `<div class="pair">${first}${second}</div>`
}

function select(label: string, name: string, options: [value: string, text: string][]): string {
    if (options.length === 0) return ""
    const list = options.map(([value, text]) => `<option value="${escape(value)}">${escape(text)}</option>`).join("")
    return `<p><label for="${name}">${label}</label> <select id="${name}" name="${name}">${list}</select></p>`
}

function summary({ session, given, currency }: Checkout): string {
    const items = given.line_items.map(({ quantity, price_data: { product_data, unit_amount } }) =>
        `<li>${quantity} × ${escape(product_data.name)} <b>${format(quantity * unit_amount, currency)}</b></li>`)
    return `<ul>${items.join("")}</ul><p>${escape(session.customer_email ?? "")}</p>`
}

function form({ session, given, rates, currency }: Checkout): string {
    const countries = session.shipping_address_collection?.allowed_countries
    const methods: [string, string][] = [["card", "Card"], ["declined", "Card that is declined"]]
    if (session.payment_method_types.includes("sepa_debit")) methods.push(["sepa_debit", "SEPA Direct Debit"])
    return [
        "<form method=\"post\">",
        input("Name", "name", "Erika Mustermann"),
        ...countries ? [
            pair(input("Address", "line1", "Heidestraße 17"), input("Second line", "line2")),
            pair(input("Postal code", "postal_code", "51147"), input("City", "city", "Köln")),
            pair(input("State", "state"), select("Country", "country", countries.map(country => [country, country]))),
        ] : [],
        select("Delivery", "delivery", rates.map(rate =>
            [rate.display_name ?? "", `${rate.display_name}, ${format(rate.fixed_amount?.amount ?? 0, currency)}`])),
        session.allow_promotion_codes
            ? `${input("Promotion code", "code")}<p>Codes: ${[...PROMOTION_CODES.keys()].join(", ")}</p>` : "",
        select("Method", "method", methods),
        given.custom_text ? `<p>${escape(given.custom_text.submit.message)}</p>` : "",
        "<button>Pay</button></form>",
    ].join("\n")
}

export function render(checkout: Checkout, error = ""): string {
    const { status, cancel_url } = checkout.session
    return `<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width"><link rel="icon" href="data:,">
<title>Stripe stand-in</title><style>${STYLE}</style>
<main><div><h1>Stripe stand-in</h1><p>This is not Stripe. No money moves.</p>${summary(checkout)}</div>
<div>${error && `<p role="alert">${escape(error)}</p>`}
${status === "open" ? form(checkout) : `<p role="status">This Checkout Session is ${status}.</p>`}
${cancel_url === null ? "" : `<p><a href="${escape(cancel_url)}">Back</a></p>`}</div></main></html>`
}

const field = z.string().optional()
const fields = z.object({
    name: field, line1: field, line2: field, postal_code: field, city: field, state: field, country: field, delivery: field,
    code: field, method: z.enum(["card", "declined", "sepa_debit"]).optional(),
})

export function choicesOf(body: string): Choices {
    return fields.parse(Object.fromEntries([...new URLSearchParams(body)].filter(([, value]) => value !== "")))
}
