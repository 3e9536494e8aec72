// Sign-ins of a crowd: their CPU time, and their wait behind a mail provider's limit. Times are printed, not asserted.
import assert from "node:assert/strict"
import { readFileSync } from "node:fs"
import { after, test } from "node:test"
import { locationOf, Shop, tokenIn } from "./support/index.js"

const shop = await Shop.start({
    config: { trusted_proxies: ["127.0.0.1"] }, gatewayConfig: ["picture-hosts = https://halden.example"],
})
after(() => shop.stop())
const sale = await shop.createSale()
await shop.admin.call("patchPage", { body: { shop: "Halden", accent: "#7a1f5c", logo_url: "https://halden.example/logo.png" } })

let serial = 0

async function ask(): Promise<{ email: string, page: string }> {
    const email = `crowd${++serial}@mail.example`
    const response = await shop.fetch("/sign-in", { sale, email }, { "X-Forwarded-For": `10.0.${serial >> 8}.${serial & 255}` })
    assert.equal(response.status, 200)
    return { email, page: await response.text() }
}

/** The four requests of a browser, and the mail. */
async function signIn(): Promise<void> {
    await (await shop.fetch(`/sign-in?sale=${sale}`)).text()
    const token = tokenIn(await shop.mail.waitFor((await ask()).email, "sign-in"))
    await (await shop.fetch(`/link?token=${token}`)).text()
    await locationOf(await shop.fetch("/link", { token }))
}

async function crowd(count: number, act: () => Promise<unknown>): Promise<void> {
    await Promise.all(Array.from({ length: 50 }, async () => {
        while (count-- > 0) await act()
    }))
}

/** User and system time of all threads. */
function cpuMs(): number {
    const fields = readFileSync(`/proc/${shop.service.pid}/stat`, "utf8").split(" ")
    return (Number(fields[13]) + Number(fields[14])) * 10
}

test("the CPU time of a sign-in", async context => {
    for (let round = 1; round <= 3; round++) {
        const before = cpuMs()
        await crowd(2000, signIn)
        context.diagnostic(`round ${round} of 2,000 sign-ins: ${((cpuMs() - before) / 2000).toFixed(2)} ms each`)
    }
    context.diagnostic(/VmHWM.*/.exec(readFileSync(`/proc/${shop.service.pid}/status`, "utf8"))?.[0] ?? "")
})

test("1,000 sign-ins at 10 mails a second are served oldest first, with few refused attempts", async context => {
    const { mail } = shop, earlier = mail.inbox.length, start = performance.now()
    mail.throttle = { perSecond: 10 }
    const asked: Awaited<ReturnType<typeof ask>>[] = []
    while (asked.length < 1000) asked.push(await ask())
    const lastAsked = performance.now(), secondsSince = (time: number) => Math.round((performance.now() - time) / 1000)
    for (const { email } of asked) await mail.waitFor(email, "sign-in")
    const overtaken = Math.max(...mail.inbox.slice(earlier).map(({ to }, at) => at - asked.findIndex(one => one.email === to[0])))
    context.diagnostic(`${secondsSince(start)} s, ${mail.throttled} refused attempts, overtaken by at most ${overtaken}`)
    const forecast = /about \d+ \w+/.exec(asked.at(-1)?.page ?? "")?.[0]
    context.diagnostic(`the last buyer was told "${forecast}" and waited ${secondsSince(lastAsked)} s`)
    assert.ok(mail.throttled < 400 && overtaken < 100)
})
