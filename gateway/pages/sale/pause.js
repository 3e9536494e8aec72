/* Waits for the end of a pause. Nobody knows when it comes, so every visible page polls the public view quickly, whatever the
 * buyer's state. An event stream would be quicker, but a crowd's streams would use up the connections of a proxy. */
import { call } from "./gateway.js"

const POLL_MS = 2000 /* at most */
const BACKOFF_MS = 1000 /* added for each failure in a row */
const BACKOFF_MAX_MS = 15000

/* Does nothing unless the element shows a paused sale. It ends by itself, and can be called while it runs. */
export async function followPause(element) {
    const { run } = element
    const isNeeded = () => run === element.run && run.data?.sale?.phase === "paused" && !document.hidden
    if (run.followsPause) return
    run.followsPause = true
    let failures = 0, retry_ms = 0
    while (isNeeded()) {
        const backoff_ms = Math.max(retry_ms, Math.min((failures + run.failed) * BACKOFF_MS, BACKOFF_MAX_MS))
        await new Promise(resolve => setTimeout(resolve, backoff_ms + POLL_MS * (1 - Math.random() / 4)))
        if (!isNeeded()) break
        const view = await call("GET", run.path)
        failures = view.status === 200 ? 0 : failures + 1
        retry_ms = view.body?.retry_after_ms ?? 0
        const isOlder = view.index < run.index /* a cache may still have the view from before the pause */
        if (view.status !== 200 || view.body.phase === "paused" || isOlder || !isNeeded()) continue
        if (run.watch) element.showView(view)
        else await element.ask()
    }
    run.followsPause = false
}
