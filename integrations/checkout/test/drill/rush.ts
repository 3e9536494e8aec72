// Many buyers press Pay in the same moment and then pay in the same moment, with a Stripe that is slow and limited.
import assert from "node:assert/strict"
import path from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { type Checkout, locationOf, type Shop, until } from "../support/index.js"
import { LIMITS } from "../support/stripe/account.js"

export const SLOW_STRIPE = { limits: LIMITS.sandbox, latencyMs: 400 }

/**
 * The service responds within 12 s, and the gateway gives up after 20 s. If the machine has kept the service from running
 * for the difference, a timeout says nothing about the service, and the buyer reloads.
 */
const STARVED_MS = 8000

/** Throws if a buyer sees an error or loses a unit, and returns the figures. */
export async function rush(shop: Shop, buyers: number) {
    const sale = await shop.createSale({ units: buyers }), { account, requests, sessions } = shop.stripe
    const links: string[] = [], numbers = Array(buyers).keys()
    await Promise.all(Array.from({ length: 16 }, async () => {
        for (const number of numbers) {
            const buyer = await shop.signIn(sale)
            await shop.order(buyer)
            links[number] = await shop.payLink(buyer)
        }
    }))
    Object.assign(account, SLOW_STRIPE)
    const start = performance.now(), earlier = requests.length, seconds = () => Math.round((performance.now() - start) / 1000)
    let waitingPages = 0, slowestSeconds = 0, starvedRequests = 0
    const checkouts = await Promise.all(links.map(async (link, number): Promise<Checkout> => {
        const client = { "x-forwarded-for": `10.0.${number >> 8}.${number & 255}` }
        for (;;) {
            const sentAt = seconds(), { cpuWaitMs } = shop.service
            const response = await shop.fetch(link, undefined, client)
            slowestSeconds = Math.max(slowestSeconds, seconds() - sentAt)
            if (response.status === 504 && shop.service.cpuWaitMs - cpuWaitMs >= STARVED_MS) {
                starvedRequests++
                await response.text()
                continue
            }
            if (response.status !== 202) return sessions.get(path.basename(await locationOf(response)))
            waitingPages++
            await response.text()
            await sleep(Number(response.headers.get("refresh") ?? assert.fail("the page does not continue")) * 1000)
        }
    }))
    const allAtStripeSeconds = seconds()
    for (const checkout of checkouts) checkout.pay()
    for (const { session } of checkouts) {
        await until("the payment", async () => (await shop.getOrder(session.client_reference_id ?? "")).status === "paid")
        assert.equal(sessions.ofBuyer(session.customer_email ?? "").length, 1)
    }
    const allPaidSeconds = seconds()
    await shop.idle()
    return {
        allAtStripeSeconds, allPaidSeconds, slowestSeconds, waitingPages, requests: requests.length - earlier,
        limited: account.limited, starvedRequests,
    }
}
