/**
 * The pages of an uploaded tracking list. It is shipped in the background, while its report shows the progress. Reports are
 * only in memory: after a restart, staff upload the file again, which ships nothing twice.
 */
import { randomUUID } from "node:crypto"
import { setTimeout as sleep } from "node:timers/promises"
import { html, type Html } from "../web/html.js"
import { Refusal } from "./input.js"
import { orderLink, postForm, section, sendStaffPage, type Visit } from "./layout.js"
import { readInChild } from "./list-process.js"
import { shipList, type UploadReport } from "./shipping.js"

const RUNNING_MAX = 4
const REPORT_KEEP_MS = 12 * 3600_000
/** A short list is finished by the time its report is shown. */
const REPORT_WAIT_MS = 3000
const PROBLEMS_SHOWN_MAX = 1000
const UPLOAD_AGAIN = "Upload the same file again. Nothing is shipped twice."

const reports = new Map<string, UploadReport>()
const running = new Map<string, Promise<void>>()
let reading = 0

export function uploadSection(visit: Visit): Html {
    return section("Upload tracking numbers", postForm(visit, "/staff/tracking", html`
<p>Fill in the columns <b>tracking</b> and <b>carrier</b> of the warehouse list, or use any table with <b>order_id</b> and
<b>tracking</b>. Each order with a number is marked as shipped, and its buyer gets a mail.</p>
<label>Tracking list (CSV or .xlsx, up to 4 MB)<input type="file" name="list" required></label>`, "Upload"))
}

function sendProblem(visit: Visit, message: string, status: number): void {
    sendStaffPage(visit, "Tracking list", html`<p role="alert">${message}</p>${uploadSection(visit)}`, status)
}

export async function startUpload(visit: Visit): Promise<void> {
    const { service, staff, response } = visit
    try {
        if (reading + running.size >= RUNNING_MAX) {
            throw new Refusal("Other lists are still being processed. Try again later.", 429)
        }
        reading++
        const { entries, problems, untracked } = await readInChild(visit.upload ?? Buffer.alloc(0)).finally(() => reading--)
        const id = randomUUID()
        const report = { shipped: 0, unchanged: 0, untracked, remaining: entries.length, problems }
        reports.set(id, report)
        running.set(id, shipList(service, staff, entries, report).finally(() => {
            running.delete(id)
            setTimeout(reports.delete.bind(reports, id), REPORT_KEEP_MS).unref()
        }))
        response.redirect(303, `${service.config.url}/staff/tracking/${id}`)
    } catch (error) {
        if (!(error instanceof Refusal)) throw error
        sendProblem(visit, `No order was changed. ${error.message}`, error.status)
    }
}

export async function sendUploadReport(visit: Visit, id: string): Promise<void> {
    await Promise.race([running.get(id), sleep(REPORT_WAIT_MS, undefined, { ref: false })])
    const report = reports.get(id)
    if (!report) return sendProblem(visit, `The report is no longer available. ${UPLOAD_AGAIN}`, 404)
    const { shipped, unchanged, untracked, remaining, problems } = report
    const counts = Object.entries({
        "Marked as shipped": shipped, "Shipped before": unchanged, "Without a tracking number": untracked,
        "Refused": problems.length, ...remaining > 0 && { "Not processed yet": remaining },
    }).map(([label, count]) => html`<tr><th scope="row">${label}</th><td>${String(count)}</td></tr>`)
    if (running.has(id)) {
        visit.response.set("Refresh", "2")
        return sendStaffPage(visit, "Tracking list",
            html`<p role="status">The list is being processed. This page reloads by itself.</p><table>${counts}</table>`, 202)
    }
    const items = problems.sort((a, b) => a.row - b.row).slice(0, PROBLEMS_SHOWN_MAX).map(({ row, order, message }) =>
        html`<li><b>Row ${String(row)}</b>${order && html`, ${orderLink(visit, order)}`}: ${message}</li>`)
    sendStaffPage(visit, "Tracking list", html`
${remaining > 0 && html`<p role="alert">An error has interrupted the list. ${UPLOAD_AGAIN}</p>`}<table>${counts}</table>
${items.length > 0 && section(items.length < problems.length ? `The first ${items.length} refused rows` : "Refused rows", html`
<p role="alert">Hold these parcels back. You can upload the whole file again after correcting it.</p><ul>${items}</ul>`)}
${uploadSection(visit)}`)
}
