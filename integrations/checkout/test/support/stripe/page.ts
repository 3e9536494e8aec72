// The hosted payment page: a plain form, without scripts.
import { z } from "zod"
import { format } from "./currencies.js"
import { type Checkout, type Choices, PROMOTION_CODES } from "./sessions.js"

function escape(text: string): string {
    return text.replace(/[&<>"']/g, character => `&#${character.charCodeAt(0)};`)
}

function input(label: string, name: string, required = true): string {
    return `<p><label for="${name}">${label}</label> <input id="${name}" name="${name}"${required ? " required" : ""}></p>`
}

function select(label: string, name: string, options: [value: string, text: string][]): string {
    if (options.length === 0) return ""
    const list = options.map(([value, text]) => `<option value="${escape(value)}">${escape(text)}</option>`).join("")
    return `<p><label for="${name}">${label}</label> <select id="${name}" name="${name}">${list}</select></p>`
}

function form({ session, given, rates, currency }: Checkout): string {
    const countries = session.shipping_address_collection?.allowed_countries
    const methods: [string, string][] = [["card", "Card"], ["declined", "Card that is declined"]]
    if (session.payment_method_types.includes("sepa_debit")) methods.push(["sepa_debit", "SEPA Direct Debit"])
    return [
        `<p>${escape(session.customer_email ?? "")}</p><ul>`,
        ...given.line_items.map(({ quantity, price_data }) =>
            `<li>${quantity} × ${escape(price_data.product_data.name)}, ${format(price_data.unit_amount, currency)}</li>`),
        "</ul><form method=\"post\">",
        input("Name", "name"),
        ...countries ? [input("Address", "line1"), input("Second line", "line2", false), input("Postal code", "postal_code"),
            input("City", "city"), input("State", "state", false)] : [],
        select("Country", "country", (countries ?? []).map(country => [country, country])),
        select("Delivery", "delivery", rates.map(rate =>
            [rate.display_name ?? "", `${rate.display_name}, ${format(rate.fixed_amount?.amount ?? 0, currency)}`])),
        session.allow_promotion_codes
            ? `${input("Promotion code", "code", false)}<p>Codes: ${[...PROMOTION_CODES.keys()].join(", ")}</p>` : "",
        select("Method", "method", methods),
        given.custom_text ? `<p>${escape(given.custom_text.submit.message)}</p>` : "",
        "<button>Pay</button></form>",
        session.cancel_url === null ? "" : `<p><a href="${escape(session.cancel_url)}">Back</a></p>`,
    ].join("\n")
}

export function render(checkout: Checkout, error = ""): string {
    const { status } = checkout.session
    return `<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width"><link rel="icon" href="data:,">
<title>Stripe stand-in</title>
<main><h1>Stripe stand-in</h1><p>This is not Stripe. No money moves.</p>
${error && `<p role="alert">${escape(error)}</p>`}
${status === "open" ? form(checkout) : `<p role="status">This Checkout Session is ${status}.</p>`}
</main></html>`
}

const field = z.string().optional()
const fields = z.object({
    name: field, line1: field, line2: field, postal_code: field, city: field, state: field, country: field, delivery: field,
    code: field, method: z.enum(["card", "declined", "sepa_debit"]).optional(),
})

export function choicesOf(body: string): Choices {
    return fields.parse(Object.fromEntries([...new URLSearchParams(body)].filter(([, value]) => value !== "")))
}
