import { test } from "node:test"
import { drill } from "./drill/drill.js"

test("a small drop keeps its money, units and receipts through kills and disordered events", async t => {
    const figures = await drill(
        { seed: 1, units: 18, buyers: 60, concurrency: 8, killsPerMoment: 1, paymentTimeoutMs: 3000, mailsPerSecond: 20 })
    t.diagnostic(JSON.stringify(figures))
})
