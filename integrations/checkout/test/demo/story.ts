// What `integrations/demo --once` does: the visitor's steps, at the demo's address and without a browser.
import assert from "node:assert/strict"
import { once } from "node:events"
import { get, type IncomingMessage } from "node:http"
import { text } from "node:stream/consumers"
import { Holdfast } from "@holdfast/client"
import { locationOf, until } from "../support/index.js"
import type { Demo } from "./demo.js"
import { inDays, OWNER, publishDrop, signInOwner } from "./owner.js"

const VISITOR = "you@mail.example"
/** It is entered as a name and as a title, and must stay text. */
const MARKUP = "<u>\"$&"
const UNITS = 3
const MISSED = 3

/** Returns a page, which must say that it is not real. */
async function open({ url }: Demo, target: string, request: RequestInit = {}): Promise<string> {
    const response = await fetch(new URL(target, url), request), page = await response.text()
    assert.ok(response.ok && response.url.startsWith(url), `${response.url}: ${response.status} ${page}`)
    assert.ok(page.includes("nothing is real") && !page.includes("<u>"), `${target}: ${page}`)
    return page
}

/** A double click. */
async function submitTwice(demo: Demo, target: string, form: Record<string, string> = {}): Promise<void> {
    await Promise.all([1, 2].map(() => open(demo, target, { method: "POST", body: new URLSearchParams(form) })))
}

async function buy(demo: Demo): Promise<void> {
    const { shop, url, firstDrop: sale } = demo
    for (const path of ["/", "/shop/", `/s/${sale}`, `/shop/sign-in?sale=${sale}`]) await open(demo, path)
    const buyer = await shop.signIn(sale, VISITOR)
    buyer.holdfast = new Holdfast({ url, token: buyer.token })
    const { offers } = await buyer.holdfast.call("getSale", { path: { sale } })
    const { order_id } = await buyer.holdfast.placeOrder({ sale_id: sale, lines: [{ sku: offers[0]!.sku, quantity: 1 }] })
    const payPage = await locationOf(await shop.afterWaiting(await shop.payLink(buyer)))
    await open(demo, payPage)
    await submitTwice(demo, payPage, { name: MARKUP })
    await shop.mail.waitFor(VISITOR, "receipt")
    const newest = /\/demo\/mails\/\d+/.exec(await open(demo, "/demo/mails"))?.[0] ?? assert.fail("the mailbox is empty")
    assert.match(await open(demo, newest), new RegExp(order_id))
    console.log("a visitor signed in, bought a sweater, paid, and read the receipt")
}

async function openOwnerPageAndDashboard(demo: Demo): Promise<void> {
    const entry = await demo.shop.fetch(`${demo.url}/demo/staff/drops`)
    const headers = { "cookie": entry.headers.getSetCookie().join(), "sec-fetch-dest": "document" }
    assert.match(await open(demo, await locationOf(entry), { headers }), new RegExp(`${OWNER}.*Harbour Sweater`, "s"))
    await open(demo, "/dashboard")
    await new Holdfast({ url: demo.url, token: "demo" }).call("getCluster")
    console.log("the owner's page and the dashboard opened")
}

async function sellOut(demo: Demo, kind: string, fields: Record<string, string>): Promise<void> {
    const sale = await publishDrop(await signInOwner(demo), { title: `Cap ${MARKUP}`, pasted: `M\t${UNITS}\t29`, ...fields })
    const path = `/demo/drops/${sale}`, crowd = demo.crowdOf(sale)
    const see = (text: string) => until(`"${text}" in ${kind}`, async () => {
        assert.equal(crowd.problem, "")
        return (await open(demo, path)).includes(text)
    })
    await open(demo, `${path}/crowd`, { method: "POST" })
    if (fields.opens_at ?? fields.draws_at) {
        await see(`${path}/skip`)
        await submitTwice(demo, `${path}/skip`)
    }
    await see(`${UNITS} sold · 0 held · 0 left`)
    await see(`${MISSED} ${fields.allocation === "line" ? "waiting" : "got nothing"}`)
    await see("The drop is sold out.")
    assert.equal(crowd.count("paid"), UNITS)
    crowd.stop()
    console.log(`${kind}: ${crowd.people.length} buyers came, and ${UNITS} paid for the ${UNITS} units`)
}

async function callOff(demo: Demo): Promise<void> {
    const owner = await signInOwner(demo), path = `/staff/drops/${demo.firstDrop}`
    await owner.open(path, { ...(await owner.open(path)).form("call-off"), confirmation: "Harbour Sweater" })
    await until("the call-off", async () => /Nothing is on sale.*called off/s.test(await open(demo, "/")))
    assert.match(await open(demo, `/demo/drops/${demo.firstDrop}`), /was called off/)
    await demo.shop.mail.waitFor(VISITOR, "refunded")
    console.log("the owner called the first drop off, and the visitor got a refund")
}

async function openThroughOtherPort({ url }: Demo): Promise<void> {
    const [response] = await once(get(url, { headers: { host: "localhost:80" } }), "response") as [IncomingMessage]
    assert.match(await text(response), /forward the same port/)
}

export async function runStory(demo: Demo): Promise<void> {
    await openThroughOtherPort(demo)
    await buy(demo)
    await openOwnerPageAndDashboard(demo)
    await sellOut(demo, "a first-come drop", {})
    await sellOut(demo, "a waiting line in yen", { allocation: "line", currency: "JPY", pasted: `M\t${UNITS}\t2900` })
    await sellOut(demo, "a waiting line that opens later", { allocation: "line", opens_at: inDays(2) })
    await sellOut(demo, "a draw for members", { allocation: "draw", draws_at: inDays(2), members: "on" })
    await callOff(demo)
    await demo.shop.assertBalanced()
    await open(demo, "/demo/mails?folder=Crowd")
    console.log("demo: every step worked, and the audit agrees with the stand-in's balance")
}
