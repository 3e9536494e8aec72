/** The form and the report of an uploaded tracking list. */
import { randomUUID } from "node:crypto"
import { html, type Html } from "../web/html.js"
import { countsTable, promptFailureAt, refusedRows, reportAt, startInBackground, UPLOAD_AGAIN, type Report } from "./background.js"
import { PROBLEMS_SHOWN_MAX } from "./input.js"
import { orderLink, postForm, section, sendStaffPage, type Visit } from "./layout.js"
import { listInput } from "./list-input.js"
import { readInChild } from "./list-process.js"
import { shipList, type UploadReport } from "./shipping.js"

export function uploadSection(visit: Visit): Html {
    return section("Upload tracking numbers", postForm(visit, "/staff/tracking", html`
<p>Fill in the columns <b>tracking</b> and <b>carrier</b> of the warehouse list, or use any table with <b>order_id</b> and
<b>tracking</b>. Each order with a number is marked as shipped, and its buyer gets a mail.</p>
${listInput("Tracking list (CSV or .xlsx, up to 4 MB)", html`required`)}`, "Upload"))
}

function countsOf({ shipped, unchanged, untracked, remaining, problems }: UploadReport): Html {
    return countsTable({
        "Marked as shipped": shipped, "Shipped before": unchanged, "Without a tracking number": untracked,
        "Refused": problems.length, ...remaining > 0 && { "Not processed yet": remaining },
    })
}

function sendReport(visit: Visit, { status, body }: Report): void {
    sendStaffPage(visit, "Tracking list", html`${body}${status !== 202 && uploadSection(visit)}`, status)
}

function startShipping(visit: Visit, path: string, onRead: () => void): void {
    startInBackground(visit, path, "No order was changed.", async task => {
        const { entries, problems, untracked, ignoredColumns } = await readInChild("tracking", visit.upload ?? Buffer.alloc(0))
        const report = { shipped: 0, unchanged: 0, untracked, remaining: entries.length, problems }
        task.progress = () => countsOf(report)
        onRead()
        await shipList(visit.service, visit.staff, entries, report)
        const items = problems.sort((a, b) => a.row - b.row).slice(0, PROBLEMS_SHOWN_MAX).map(({ row, order, message }) =>
            html`<li><b>Row ${String(row)}</b>${order && html`, ${orderLink(visit, order)}`}: ${message}</li>`)
        return html`${report.remaining > 0 && html`<p role="alert">An error has interrupted the list. ${UPLOAD_AGAIN}</p>`}
${countsOf(report)}${ignoredColumns.length > 0 && html`<p>Ignored columns: ${ignoredColumns.join(", ")}.</p>`}
${refusedRows(items, problems.length, "Hold these parcels back. You can upload the whole file again after correcting it.")}`
    })
}

/** Some scripts check the status and others open the report, so a refusal has a Location too. */
export async function startUpload(visit: Visit): Promise<void> {
    const path = `/staff/tracking/${randomUUID()}`, url = visit.service.config.url + path
    const read = new Promise<void>(resolve => startShipping(visit, path, resolve))
    const failure = await promptFailureAt(path, read)
    if (!failure) return visit.response.redirect(303, url)
    visit.response.location(url)
    sendReport(visit, failure)
}

export async function sendUploadReport(visit: Visit, id: string): Promise<void> {
    sendReport(visit, await reportAt(visit, `/staff/tracking/${id}`))
}
