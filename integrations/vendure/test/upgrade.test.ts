// A shop that runs drops with the plug-in of release 0.7.0 replaces it with today's, and changes nothing else.
import assert from "node:assert/strict"
import { execFileSync, spawnSync } from "node:child_process"
import { mkdirSync, rmSync } from "node:fs"
import { after, test } from "node:test"
import { fileURLToPath } from "node:url"
import { VendureProcess } from "./carts/processes.js"
import { createDatabase, signInStaff, startHoldfast, stop, urls } from "./shop.js"
import { available, Buyer, createDrop, includeTaxInPrices, ship } from "./steps.js"

const RELEASE = "28541482"
const ROOT = fileURLToPath(new URL("../../../..", import.meta.url))
const hasRelease = spawnSync("git", ["-C", ROOT, "cat-file", "-e", `${RELEASE}^{commit}`]).status === 0
const skip = !hasRelease && `commit ${RELEASE} is not here. It needs a clone with its history: git fetch --unshallow`

after(stop)

/** Returns the URL of the release's main module. It is built inside this package, so it imports today's Vendure and client. */
function buildRelease(): string {
    const folder = new URL(`../${RELEASE}/`, import.meta.url)
    rmSync(folder, { recursive: true, force: true })
    mkdirSync(folder)
    const paths = ["tsconfig.base.json", "vendure/package.json", "vendure/tsconfig.json", "vendure/src"]
    const input = execFileSync("git", ["-C", ROOT, "archive", `${RELEASE}:integrations`, ...paths])
    execFileSync("tar", ["-x"], { cwd: folder, input })
    execFileSync(`${ROOT}integrations/node_modules/.bin/tsc`, ["--noCheck", "--project", "vendure"],
        { cwd: folder, stdio: ["ignore", process.stderr, "inherit"] })
    return new URL("vendure/dist/src/index.js", folder).href
}

test(`an installation of ${RELEASE} upgrades during a drop, without a migration or a new option`, { skip }, async t => {
    const settings = { holdfast: await startHoldfast("drops"), databaseUrl: await createDatabase(), runsTasks: true }
    let server = await VendureProcess.start("server", { ...settings, isNew: true, pluginUrl: buildRelease() })
    t.after(() => server.kill())
    urls.vendure = server.result
    await signInStaff()
    await includeTaxInPrices(true)
    const drop = await createDrop(3)
    const [sold, open] = [await Buyer.atPayment(drop), await Buyer.atPayment(drop)]
    await sold.pay()
    await sold.reaches("PaymentSettled", "paid")

    await server.kill()
    const migration = await VendureProcess.start("migrate", settings)
    await migration.kill()
    assert.equal(migration.result, "")
    server = await VendureProcess.start("server", settings)
    urls.vendure = server.result

    for (const buyer of [open, await Buyer.atPayment(drop)]) {
        await buyer.pay()
        await buyer.reaches("PaymentSettled", "paid")
    }
    await ship(sold)
    assert.equal(await available(drop), 0)
})
