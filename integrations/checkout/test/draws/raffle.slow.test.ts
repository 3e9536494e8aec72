// A raffle on phones. The owner publishes it, and does nothing more until they sell its leftovers.
import assert from "node:assert/strict"
import path from "node:path"
import { after, before, test } from "node:test"
import { setTimeout } from "node:timers/promises"
import type { Browser, Page } from "playwright-core"
import { beaconOf, drawSourceFor } from "../../src/drops/beacon.js"
import { signRound } from "../support/beacon.js"
import { launch, newPage } from "../support/browser.js"
import { serveThroughGateway } from "../support/gateway.js"
import { Shop, until } from "../support/index.js"
import { OWNER } from "../support/owner.js"
import { beforeExpiry, untilLate } from "../support/purchases.js"
import { inspect, payAtStripe, pressUntilGone, signIn } from "../support/steps.js"

const TITLE = "Fjord Parka"
/** Four people want the three parkas in M, and nobody wants the two in L. */
const ENTRANTS = ["ada", "bo", "cy", "di"].map(name => `${name}@mail.example`)
const PAY_MINUTES = 4

const complaints: string[] = []
let shop: Shop, browser: Browser, owner: Page
let raffle: string, winners: string[]
/** The winner who has reached Stripe's page, but has not paid. */
let latecomer: { email: string, page: Page }

const phone = () => newPage(browser, complaints, { locale: "en-GB", viewport: { width: 390, height: 844 } })
const inMinutes = (minutes: number) => new Date(Math.ceil(Date.now() / 60_000 + minutes) * 60_000).toISOString().slice(0, 16)
const saleOf = (sale: string) => shop.admin.call("getSale", { path: { sale }, query: { consistency: "strong" } })

before(async () => {
    shop = await Shop.start({ serve: false })
    await serveThroughGateway(shop, {
        owner: { addresses: [OWNER] }, time_zone: "UTC",
        stripe: { countries: ["DE"], delivery: [{ label: "Express", amounts: { EUR: 0 } }] },
    })
    browser = await launch()
    owner = await phone()
    await owner.goto(`${shop.url}/staff`)
    await signIn(shop, owner, OWNER)
})

after(async () => {
    await browser?.close()
    await shop?.stop()
})

async function enter(fields: Record<string, string>): Promise<void> {
    for (const [label, text] of Object.entries(fields)) await owner.getByLabel(new RegExp(`^${label}`)).first().fill(text)
}

async function press(button: string, result: string): Promise<void> {
    await owner.getByRole("button", { name: button, exact: true }).click()
    await owner.getByText(result).first().waitFor()
}

/** Follows the link in a winner's mail, in a browser that has never seen the shop. */
async function reachStripe(email: string): Promise<Page> {
    const page = await phone(), { text } = await shop.mail.waitFor(email, "turn")
    await page.goto(/^http\S+\/link\?\S+/m.exec(text)?.[0] ?? assert.fail(text))
    await page.getByRole("button", { name: `Continue as ${email}` }).click()
    await pressUntilGone(page, /^Pay /)
    await page.getByLabel("Postal code").waitFor()
    return page
}

test("the owner publishes a raffle, and people enter", async () => {
    await owner.getByRole("link", { name: "New drop" }).click()
    await owner.getByLabel(/^Draw/).check()
    await enter({
        "Title": TITLE, "size 1": "M", "units 1": "3", "price 1": "249", "size 2": "L", "units 2": "2", "price 2": "249",
        "Closes": inMinutes(3 * 24 * 60), "Entries end": inMinutes(24 * 60), "Minutes to pay after a turn": String(PAY_MINUTES),
    })
    await press("Save and preview", "the draw is made automatically")
    await press("Publish", "The drop is published.")
    raffle = path.basename(new URL(owner.url()).pathname)
    const page = await phone()
    await page.goto(`${shop.cluster.url}/s/${raffle}`)
    await pressUntilGone(page, "Sign in")
    await signIn(shop, page, ENTRANTS[0]!)
    await page.getByRole("radio", { name: /^M/ }).check()
    await page.getByRole("button", { name: "Enter the draw" }).click()
    await page.getByRole("heading", { name: "You are in the draw" }).waitFor()
    await page.close()
    const entry = { path: { sale: raffle }, body: { sku: (await saleOf(raffle)).offers[0]!.sku, quantity: 1 } }
    for (const email of ENTRANTS.slice(1)) await (await shop.signIn(raffle, email)).holdfast.call("enterLine", entry)
    await inspect(owner, "raffle-published", TITLE)
})

test("everybody gets their result, although the service is killed while it fetches the value", async () => {
    // This skips the day of entries. The round is still ahead, so only the job's own timer can start the draw.
    const draws_at = new Date(Date.now() - 45_000).toISOString(), draw_source = drawSourceFor(draws_at)
    const { round, appearsAt } = beaconOf(draw_source)!
    shop.beacon.fault = () => undefined
    await shop.admin.call("patchSale", { path: { sale: raffle }, body: { draws_at, draw_source } })
    await setTimeout(Math.max(appearsAt.getTime() - Date.now(), 0))
    await until("the request for the value", () => shop.beacon.requests.includes(round))
    await shop.service.kill()
    shop.beacon.fault = undefined
    await shop.service.start()

    const resultsOf = (email: string) => shop.mail.to(email).map(mail => mail.kind).filter(kind => /^(turn|not-drawn)$/.test(kind))
    await until("the results", () => ENTRANTS.every(email => resultsOf(email).length > 0))
    await shop.idle()
    assert.deepEqual(ENTRANTS.flatMap(resultsOf).sort(), ["not-drawn", "turn", "turn", "turn"])
    assert.equal((await shop.admin.call("getDraw", { path: { sale: raffle } })).value, (await signRound(round)).randomness)
    assert.deepEqual(shop.mail.to(OWNER, "draw-reminder"), [])
    winners = ENTRANTS.filter(email => resultsOf(email).includes("turn"))
})

test("two winners pay from their mails, and the third hesitates", async () => {
    for (const email of winners.slice(1)) {
        const page = await reachStripe(email)
        await payAtStripe(page)
        await page.getByRole("heading", { name: "Paid. It is yours." }).waitFor()
        await shop.mail.waitFor(email, "receipt")
        await page.close()
    }
    latecomer = { email: winners[0]!, page: await reachStripe(winners[0]!) }
    await shop.assertBalanced()
    assert.deepEqual(shop.mail.to(latecomer.email, "receipt"), [])
    assert.deepEqual((await saleOf(raffle)).offers.map(({ sold, reserved, available }) => ({ sold, reserved, available })),
        [{ sold: 2, reserved: 1, available: 0 }, { sold: 0, reserved: 0, available: 2 }])
    await owner.goto(`${shop.url}/staff/drops/${raffle}`)
    await owner.getByText("The draw has been made.").waitFor()
    await inspect(owner, "raffle-drawn", TITLE)
    assert.deepEqual(complaints, [])
})

test("the owner sells the leftovers while the third winner pays too late, and five parkas are sold", async () => {
    const { items: [unpaid] } = await shop.admin.call("listOrders", { query: { sale_id: raffle, status: ["pending_payment"] } })
    const { order_id, pay_by = "", lines } = unpaid!
    await owner.getByText("Sell the leftovers", { exact: true }).click()
    await owner.getByText("Left now: 2 × L.").waitFor()
    await inspect(owner, "leftovers-control", TITLE)
    await press("Move them to a new drop", "This draft has the leftovers.")
    await inspect(owner, "leftovers-draft", TITLE)
    await press("Publish", "The drop is published.")
    const leftovers = path.basename(new URL(owner.url()).pathname), rival = await shop.signIn(leftovers)
    const [session] = shop.stripe.sessions.ofBuyer(latecomer.email)
    assert.ok(Date.now() < Date.parse(pay_by), "the order has expired too early for this story")
    const paidLate = beforeExpiry(shop, latecomer, async () => {
        await untilLate(shop, order_id, Date.parse(pay_by))
        await rival.holdfast.placeOrder({ sale_id: leftovers, lines: [{ sku: lines[0]!.sku, quantity: 1 }] })
        session!.pay()
    })
    for (const email of ["ed@mail.example", "flo@mail.example"]) {
        const page = await phone()
        await page.goto(`${shop.cluster.url}/s/${leftovers}`)
        await pressUntilGone(page, "Sign in")
        await signIn(shop, page, email)
        await page.getByRole("radio", { name: /^L/ }).check()
        await page.getByRole("button", { name: /^Buy / }).click()
        await pressUntilGone(page, /^Pay /)
        await payAtStripe(page)
        await page.getByRole("heading", { name: "Paid. It is yours." }).waitFor() // close() can hang during a navigation
        await shop.mail.waitFor(email, "receipt")
        await page.close()
    }
    await paidLate
    const checkout = await shop.startPayment(rival)
    checkout.pay()
    await shop.mail.waitFor(latecomer.email, "refunded")
    await shop.assertBalanced()
    assert.deepEqual((await saleOf(leftovers)).offers.map(({ sold, available }) => [sold, available]), [[3, 0], [2, 0]])
    assert.deepEqual([...shop.stripe.payments.balance().values()], [5 * 24_900])
    await owner.goto(`${shop.url}/staff/drops/${raffle}`)
    await inspect(owner, "leftovers-original", TITLE)
    assert.deepEqual(complaints, [])
})
