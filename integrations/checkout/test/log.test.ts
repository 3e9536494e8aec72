/** A log that nobody reads does not stop the service. */
import assert from "node:assert/strict"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { text } from "node:stream/consumers"
import { test, type TestContext } from "node:test"

const LINES = 10_000
const OPTIONS = { timeout: 120_000 }

function start(t: TestContext, script: string) {
    const imports = `import { flushLog, log } from "${new URL("../src/log.js", import.meta.url).href}"`
    const child = spawn(process.execPath, ["--input-type=module", "--eval", imports + script])
    t.after(() => child.kill("SIGKILL"))
    return child
}

test("while the log is blocked, timers run and lines are dropped and counted", OPTIONS, async t => {
    const child = start(t, `
        for (let i = 0; i < ${LINES}; i++) log.info({ i }, "x".repeat(500))
        setTimeout(() => console.log("running"), 500)`)
    await once(child.stdout, "data")
    const output = await text(child.stderr)
    const dropped = Number(/dropped (\d+) lines/.exec(output)?.[1])
    assert.equal(output.match(/"i":/g)?.length, LINES - dropped)
    assert.ok(output.includes(`"i":${LINES - 1},`))
})

test("the process exits while the log is blocked", OPTIONS, async t => {
    const child = start(t, `
        for (let i = 0; i < ${LINES}; i++) log.info({ i }, "x".repeat(500))
        await flushLog()
        console.error("the last message")
        process.exit(2)`)
    assert.deepEqual(await once(child, "exit"), [2, null])
})

test("the lines before an uncaught exception are written", OPTIONS, async t => {
    const child = start(t, `
        for (let i = 0; i < 20; i++) log.info({ i })
        throw new Error("a bug")`)
    assert.equal((await text(child.stderr)).match(/"i":/g)?.length, 20)
})

test("waiting lines are written together, so that the log keeps up with a busy event loop", OPTIONS, async t => {
    const child = start(t, `
        import { createHook } from "node:async_hooks"
        let writes = 0
        createHook({ init: (id, type) => { writes += type === "FSREQCALLBACK" } }).enable()
        for (let i = 0; i < 100; i++) log.info({ i })
        process.once("beforeExit", () => console.log(String(writes)))`)
    assert.equal(await text(child.stdout), "2\n")
})
