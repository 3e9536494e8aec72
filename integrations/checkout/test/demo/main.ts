// The program behind integrations/demo: it runs the demo until a signal arrives, or with --once until the story has ended.
// Ctrl-C during the start, a second Ctrl-C and a closed terminal end this process at once. The fixture then cleans up after it.
import { once } from "node:events"
import { Demo } from "./demo.js"
import { runStory } from "./story.js"

const CROWD_MS = 30_000
const UNATTENDED_CROWD_MS = 1000
const LOG_LINES = 10

const isUnattended = process.argv.includes("--once")
/** Unlike the terminal's signals, this one does not reach the programs that are being started, so it waits for them. */
const termination = once(process, "SIGTERM")

function invite(url: string): void {
    const { host, port } = new URL(url)
    console.log(`\nOpen the shop in a browser:  ${url}\n`)
    console.log(`If the browser is on another machine, first run there:  ssh -L ${port}:${host} THIS_HOST`)
    console.log("No money moves, and no mail leaves this machine. Ctrl-C stops the shop and removes its data.")
}

let demo: Demo | undefined
try {
    console.error("starting three nodes, PostgreSQL, the checkout service, the Stripe stand-in and the mailbox")
    demo = await Demo.start(isUnattended ? UNATTENDED_CROWD_MS : CROWD_MS)
    const interruption = Promise.race([termination, once(process, "SIGINT")])
    if (isUnattended) {
        process.exitCode = await Promise.race([runStory(demo).then(() => 0), interruption.then(() => 130)])
    } else {
        invite(demo.url)
        await interruption
    }
} catch (error) {
    console.error(error, `\n${demo?.shop.service.log.slice(-LOG_LINES).join("\n") ?? ""}`)
    process.exitCode = 1
}
console.error("\nstopping the shop and removing its data")
await demo?.stop()
process.exit()
