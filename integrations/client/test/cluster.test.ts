// The tests that need a cluster share one.
import { after, before, describe } from "node:test"
import { calls } from "./parts/calls.js"
import { events } from "./parts/events.js"
import { retries, silence } from "./parts/retries.js"
import { tokens } from "./parts/tokens.js"
import { Cluster } from "./support/cluster.js"

// The first two parts wait for ten seconds, in which the others run.
describe("with a cluster", { concurrency: true, timeout: 240_000 }, () => {
    const cluster = new Cluster()
    before(() => cluster.start())
    after(() => cluster.stop())
    for (const part of [events, silence, calls, retries, tokens]) {
        describe(part.name, { concurrency: 1 }, () => part(cluster))
    }
})
