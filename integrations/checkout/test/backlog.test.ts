import assert from "node:assert/strict"
import { type AddressInfo, connect } from "node:net"
import { test } from "node:test"
import { setImmediate as nextTurn } from "node:timers/promises"
import { until } from "@holdfast/fixture"
import express from "express"
import { pino } from "pino"
import { Admission } from "../src/web/admission.js"
import { countConnection, hasBacklog } from "../src/web/backlog.js"
import { listen } from "../src/web/listen.js"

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

test("a listener notices the connections that are queuing in the kernel", async t => {
    const host = "127.0.0.1", server = await listen(express(), { host, port: 0 }, pino()), noticed: boolean[] = []
    t.after(() => server.close())
    server.on("connection", () => noticed.push(hasBacklog()))
    const sockets = Array.from({ length: 40 }, () => connect((server.address() as AddressInfo).port, host))
    await until("all connections", () => noticed.length === sockets.length)
    for (const socket of sockets) socket.destroy()
    assert.deepEqual([noticed[0], noticed.includes(true)], [false, true])
})
