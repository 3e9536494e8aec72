/**
 * Delivers a CSV file. A large one can take longer to write than the gateway waits for a response. The browser is then
 * redirected to the same address, where it waits again for the same work. A second click also joins that work.
 */
import { setTimeout as sleep } from "node:timers/promises"
import { recordAction } from "./history.js"
import type { Visit } from "./layout.js"

/** The gateway waits 20 s, and browsers follow about 20 redirects. */
const REDIRECT_AFTER_MS = 15_000
/** A file can be finished while the browser follows a redirect. */
const KEEP_MS = 5000

/** By staff member and URL. */
const inProgress = new Map<string, Promise<Buffer[]>>()

export async function sendCsv({ service, staff, response }: Visit, name: string, write: () => Promise<Buffer[]>): Promise<void> {
    const url = service.config.url + response.req.url
    const key = `${staff.email} ${url}`
    const work = inProgress.get(key) ?? write()
    inProgress.set(key, work)
    const forget = () => inProgress.get(key) === work && inProgress.delete(key)
    const finished = work.then(() => true, () => true)
    const isForwarded = new URL(service.config.url).pathname !== "/"
    if (isForwarded && !await Promise.race([finished, sleep(REDIRECT_AFTER_MS, false, { ref: false })])) {
        void finished.then(() => setTimeout(forget, KEEP_MS).unref())
        return response.redirect(303, url)
    }
    const chunks = await work.finally(forget)
    const file = `${name.replace(/[^\p{L}\p{N}-]/gu, "_")}.csv`
    await recordAction(service.db, staff, null, `Downloaded ${file}`)
    response.attachment(file).set("Content-Length", String(chunks.reduce((bytes, chunk) => bytes + chunk.length, 0)))
    for (const chunk of chunks) response.write(chunk)
    response.end()
}
