// The tests that need a cluster share one.
import { after, before, describe } from "node:test"
import { calls } from "./parts/calls.js"
import { events } from "./parts/events.js"
import { frozenNode, retries, silence } from "./parts/retries.js"
import { tokens } from "./parts/tokens.js"
import { Cluster } from "./support/cluster.js"

describe("with a cluster", { timeout: 400_000 }, () => {
    const cluster = new Cluster()
    before(async () => {
        await cluster.start()
        await cluster.ctl("cluster", "format", "raise", "--to", "10", "--yes")
    })
    after(() => cluster.stop())
    // The first part waits for ten seconds, in which the others run.
    describe("together", { concurrency: true }, () => {
        for (const part of [silence, calls, retries, tokens]) {
            describe(part.name, { concurrency: 1 }, () => part(cluster))
        }
    })
    describe("events", () => events(cluster))
    describe("alone", () => frozenNode(cluster))
})
