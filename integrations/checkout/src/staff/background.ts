/**
 * An uploaded list is read and applied in the background, because that can take longer than the gateway waits. Its report shows
 * the progress. Reports are only in memory: after a restart, staff upload the file again, which does nothing twice.
 */
import { setTimeout as sleep } from "node:timers/promises"
import { withoutAddresses } from "../errors.js"
import { html, type Html } from "../web/html.js"
import { PROBLEMS_SHOWN_MAX, Refusal } from "./input.js"
import { section, type Visit } from "./layout.js"

const RUNNING_MAX = 4
const REPORT_KEEP_MS = 12 * 3600_000
/** A short list is finished by the time its report is shown. */
const REPORT_WAIT_MS = 3000
/** Half of the time that the gateway waits for a response. */
const REFUSAL_WAIT_MS = 10_000
export const UPLOAD_AGAIN = "Upload the same file again. Nothing is done twice."

export interface Report {
    /** 202 while the work runs. */
    status: number
    body: Html
    /** The text fields of a form that has failed. */
    fields?: Record<string, string>
}

interface Task {
    progress?: () => Html
    finished?: Promise<void>
}

const reports = new Map<string, Report>()
const running = new Map<string, Task>()

function failure(message: string, status: number): Report {
    return { status, body: html`<p role="alert">${message}</p>` }
}

/**
 * Starts `work`, whose report will be at `path`. Work with the same path is repeated only if it has failed. `unchanged`
 * is the sentence before the message of a refusal.
 */
export function startInBackground({ service, form }: Visit, path: string, unchanged: string,
                                  work: (task: Task) => Promise<Html>): void {
    const task: Task = {}
    const run = async (): Promise<Report> => {
        try {
            if (running.size >= RUNNING_MAX) throw new Refusal("Other lists are still being processed. Try again later.", 429)
            return { status: 200, body: await work(task) }
        } catch (error) {
            const fields = Object.fromEntries(
                [...form ?? []].flatMap(([name, text]) => typeof text === "string" ? [[name, text]] : []))
            if (error instanceof Refusal) return { ...failure(`${unchanged} ${error.message}`, error.status), fields }
            service.log.error(`An uploaded list was interrupted: ${withoutAddresses(error)}`)
            return { ...failure(`An error has interrupted the list. ${UPLOAD_AGAIN}`, 503), fields }
        }
    }
    if (!running.has(path) && reports.get(path)?.status !== 200) {
        task.finished = run().then(report => {
            reports.set(path, report)
            running.delete(path)
            // A closure would keep the uploaded file in memory.
            setTimeout(reports.delete.bind(reports, path), REPORT_KEEP_MS).unref()
        })
        running.set(path, task)
    }
}

/** Returns the report of work that fails promptly, and before `accepted` resolves. */
export async function promptFailureAt(path: string, accepted: Promise<void>): Promise<Report | undefined> {
    await Promise.race([running.get(path)?.finished, accepted, sleep(REFUSAL_WAIT_MS, undefined, { ref: false })])
    const report = reports.get(path)
    return report?.status === 200 ? undefined : report
}

export async function reportAt({ response }: Visit, path: string): Promise<Report> {
    await Promise.race([running.get(path)?.finished, sleep(REPORT_WAIT_MS, undefined, { ref: false })])
    const task = running.get(path)
    if (!task) return reports.get(path) ?? failure(`The report is no longer available. ${UPLOAD_AGAIN}`, 404)
    response.set("Refresh", "2")
    return {
        status: 202,
        body: html`<p role="status">The list is being ${task.progress ? "processed" : "read"}. This page reloads by itself.</p>
${task.progress?.()}`,
    }
}

export function countsTable(counts: Record<string, number>): Html {
    const rows = Object.entries(counts)
        .map(([label, count]) => html`<tr><th scope="row">${label}</th><td>${String(count)}</td></tr>`)
    return html`<table>${rows}</table>`
}

export function refusedRows(items: Html[], total: number, advice: string): Html | false {
    return total > 0 && section(total > PROBLEMS_SHOWN_MAX ? `The first ${PROBLEMS_SHOWN_MAX} refused rows` : "Refused rows",
        html`<p role="alert">${advice}</p><ul>${items}</ul>`)
}
