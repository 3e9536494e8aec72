import assert from "node:assert/strict"
import { test } from "node:test"
import { setImmediate as nextTurn } from "node:timers/promises"
import { Admission } from "../src/web/admission.js"
import { countConnection } from "../src/web/backlog.js"

test("little work starts while every turn brings a connection, and the rest starts afterwards", async () => {
    const admission = new Admission<void>(), running: (() => void)[] = []
    for (let turn = 0; turn < 40; turn++) {
        countConnection()
        void admission.run(String(turn), () => new Promise(finish => running.push(finish)))
        await nextTurn()
    }
    assert.ok(running.length < 10, `${running.length} are running`)
    await nextTurn()
    running[0]?.()
    await nextTurn()
    assert.equal(running.length, 40)
})
