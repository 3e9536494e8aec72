/** A log that nobody reads does not stop the service. */
import assert from "node:assert/strict"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { text } from "node:stream/consumers"
import { test } from "node:test"

const LINES = 10_000

test("while the log is blocked, timers run and lines are dropped and counted", { timeout: 120_000 }, async t => {
    const script = `
        import { log } from "${new URL("../src/log.js", import.meta.url).href}"
        for (let i = 0; i < ${LINES}; i++) log.info({ i }, "x".repeat(500))
        setTimeout(() => console.log("running"), 500)`
    const child = spawn(process.execPath, ["--input-type=module", "--eval", script])
    t.after(() => child.kill("SIGKILL"))
    await once(child.stdout, "data")
    const output = await text(child.stderr)
    const dropped = Number(/dropped (\d+) lines/.exec(output)?.[1])
    assert.equal(output.match(/"i":/g)?.length, LINES - dropped)
    assert.ok(output.includes(`"i":${LINES - 1},`))
})
