/** The start page, the results of a search, and the report of an upload. */
import { html, type Html } from "../web/html.js"
import { orderLink, postForm, section, sendStaffPage, type Visit } from "./layout.js"
import { statusOf, type OrderRecord } from "./orders.js"
import { findByText, findHeld, findSharedAddresses, type Results } from "./search.js"
import type { UploadReport } from "./shipping.js"

const QUERY_LENGTH_MAX = 300
const PROBLEMS_SHOWN_MAX = 1000

function searchForm({ service, field }: Visit): Html {
    return html`<form role="search" action="${service.config.url}/staff/orders">
<label>Name, mail address, ID or tracking number<input type="search" name="q" value="${field("q")}" required></label>
<button>Search</button></form>`
}

export function uploadSection(visit: Visit): Html {
    return section("Upload tracking numbers", postForm(visit, "/staff/tracking", html`
<p>Fill in the columns <b>tracking</b> and <b>carrier</b> of the warehouse list, or use any table with <b>order_id</b> and
<b>tracking</b>. Each order with a number is marked as shipped, and its buyer gets a mail.</p>
<label>Tracking list (CSV or .xlsx, up to 4 MB)<input type="file" name="list" required></label>`, "Upload"))
}

export async function sendStartPage(visit: Visit): Promise<void> {
    const { service, staff: { roles } } = visit
    const item = (path: string, text: string) => html`<li><a href="${service.config.url}${path}">${text}</a></li>`
    const sales = []
    for await (const { id, title, rehearsal, draft } of service.holdfast.list("listSales", {})) {
        if (!rehearsal && !draft) sales.push({ id: encodeURIComponent(id), name: title ? `${title} (${id})` : id })
    }
    const sections = []
    if (roles.includes("support") || roles.includes("warehouse")) {
        sections.push(section("Find an order", html`${searchForm(visit)}<ul>${item("/staff/orders?show=held", "Payments on hold")}
${item("/staff/orders?show=shared", "Addresses with several buyers")}</ul>`))
    }
    if (roles.includes("warehouse")) {
        const lists = sales.map(({ id, name }) => item(`/warehouse/${id}.csv`, name))
        sections.push(section("Warehouse lists", html`<ul>${lists}</ul>`), uploadSection(visit))
    }
    if (roles.includes("accounting")) {
        const files = sales.map(({ id, name }) => item(`/staff/accounting.csv?sale=${id}`, name))
        sections.push(section("Accounting files", html`<ul>${item("/staff/accounting.csv", "All sales")}${files}</ul>`))
    }
    sendStaffPage(visit, "Orders", html`${sections}`)
}

async function search({ service, field }: Visit, page: number): Promise<Results & { heading: string }> {
    if (field("show") === "held") return { heading: "Payments on hold", ...await findHeld(service, page) }
    if (field("show") === "shared") {
        return { heading: "Addresses with several buyers", ...await findSharedAddresses(service, field("place"), page) }
    }
    const text = field("q")
    if (!text || text.length > QUERY_LENGTH_MAX) return { heading: "Search", records: [], more: false }
    return { heading: "Search", ...await findByText(service, text, page) }
}

function resultItem(visit: Visit, record: OrderRecord): Html {
    const { order, address, email, hold } = record
    const lines = [email, [address?.line1, address?.city].filter(part => part).join(", "),
        order.lines.map(line => `${line.quantity} × ${line.sku}`).join(", "), hold && `On hold: ${hold}`]
    return html`<li>${orderLink(visit, order.order_id)} <mark>${statusOf(record)}</mark><br><b><bdi>${address?.name}</bdi></b>
${lines.flatMap(line => line ? html`<small>${line}</small>` : [])}</li>`
}

export async function sendResults(visit: Visit): Promise<void> {
    const { service, field } = visit
    const page = /^\d{1,6}$/.test(field("page")) ? Number(field("page")) : 0
    const { heading, records, more } = await search(visit, page)
    const next = new URLSearchParams({ q: field("q"), show: field("show"), place: field("place"), page: String(page + 1) })
    const items = records.map(record => resultItem(visit, record))
    sendStaffPage(visit, heading, html`${!field("show") && searchForm(visit)}
${section("Orders", items.length > 0 ? html`<ul>${items}</ul>` : html`<p>No order was found.</p>`)}
${more && html`<p><a href="${service.config.url}/staff/orders?${next.toString()}" rel="next">More orders</a></p>`}`)
}

export function sendUploadReport(visit: Visit, report: UploadReport, untracked: number): void {
    const { shipped, unchanged, remaining, problems } = report
    const counts = Object.entries({
        "Marked as shipped": shipped, "Shipped before": unchanged, "Without a tracking number": untracked,
        "Refused": problems.length, ...remaining > 0 && { "Not processed yet": remaining },
    })
    const items = problems.slice(0, PROBLEMS_SHOWN_MAX).map(({ row, order, message }) =>
        html`<li><b>Row ${String(row)}</b>${order && html`, ${orderLink(visit, order)}`}: ${message}</li>`)
    sendStaffPage(visit, "Tracking list", html`
${remaining > 0 && html`<p role="alert">The upload is not finished. Upload the same file again to continue.</p>`}
<table>${counts.map(([label, count]) => html`<tr><th scope="row">${label}</th><td>${String(count)}</td></tr>`)}</table>
${items.length > 0 && section(items.length < problems.length ? `The first ${items.length} refused rows` : "Refused rows", html`
<p role="alert">Hold these parcels back. You can upload the whole file again after correcting it.</p><ul>${items}</ul>`)}
${uploadSection(visit)}`)
}
