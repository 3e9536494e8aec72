// The tarballs of integrations/pack, installed outside the checkout and used as a shop and its buyers would.
// With SCREENSHOTS=FOLDER, it saves a picture of each of the service's pages.
import assert from "node:assert/strict"
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import path from "node:path"
import { after, before, test } from "node:test"
import { parse } from "csv-parse/sync"
import pg from "pg"
import type { Browser, Page } from "playwright-core"
import { launch, newPage } from "./support/browser.js"
import { serveThroughGateway } from "./support/gateway.js"
import { Shop } from "./support/index.js"
import { install, installService, INTEGRATIONS, run } from "./support/packed.js"
import { assertAddsUp, ROLES, TEAM } from "./support/staff.js"
import { ADDRESS, downloadRows, inspect, mailedLink, payAtStripe, pressUntilGone, SCREENS, signIn } from "./support/steps.js"
import { workbook } from "./support/workbook.js"

const dir = mkdtempSync(path.join(tmpdir(), "holdfast-packed-"))
let shop: Shop, browser: Browser, sale: string

before(async () => {
    shop = await Shop.start({ program: await installService(dir), serve: false })
    await serveThroughGateway(shop, {
        ...ROLES,
        stripe: {
            countries: ["AT", "DE"],
            delivery: [{ label: "Standard", amounts: { EUR: 490 } }, { label: "Express", amounts: { EUR: 1290 } }],
        },
    })
    sale = await shop.createSale({ buyer_exchange_until: new Date(Date.now() + 86_400_000).toISOString() })
    await shop.cluster.ctl("page", "set", "--shop", "Halden", "--accent", "#7a1f5c",
        "--privacy-url", "https://halden.example/privacy", "--imprint-url", "https://halden.example/about")
    browser = await launch()
})

after(async () => {
    await browser?.close()
    await shop?.stop()
    rmSync(dir, { recursive: true })
})

test("from a shared link to the warehouse list", async () => {
    const complaints: string[] = [], email = "zoe@mail.example"
    const page = await newPage(browser, complaints, { locale: "en-GB", viewport: SCREENS.phone })
    await page.goto(`${shop.cluster.url}/s/${sale}`)
    await pressUntilGone(page, "Sign in")
    await signIn(shop, page, email)

    await page.getByRole("radio", { name: "size 42" }).check()
    await page.getByRole("button", { name: /^Buy .*120/ }).click()
    const resume = shop.stripe.hook({ before: ({ operation }) => operation === "sessions.create" ? 429 : undefined })
    await pressUntilGone(page, /^Pay .*120/)
    await page.getByRole("heading", { name: "Your payment page is being prepared" }).waitFor().finally(resume)
    await payAtStripe(page)
    await page.getByRole("heading", { name: "Paid. It is yours." }).waitFor()
    await page.getByText("€132.90").first().waitFor()
    const [paid] = (await shop.admin.call("listOrders", { query: { sale_id: sale, status: ["paid"] } })).items
    const { text } = await shop.mail.waitFor(email, "receipt")
    for (const part of [paid!.order_id, "size 42", "Delivery: €12.90", "Total: €132.90", ...Object.values(ADDRESS)]) {
        assert.ok(text.includes(part), `${part} is not in: ${text}`)
    }

    await page.getByRole("button", { name: "Exchange for another one" }).click()
    await page.getByRole("dialog").getByRole("radio", { name: "size 43" }).check()
    await page.getByRole("button", { name: "Exchange now" }).click()
    await page.getByText("This order replaces an earlier one").first().waitFor()

    await Promise.all([page.waitForEvent("load"), page.getByRole("button", { name: "Sign out" }).click()])
    await pressUntilGone(page, "Sign in")
    await page.getByText("Enter your email address.").waitFor()
    assert.deepEqual(await page.context().cookies(), [])

    const staff = await newPage(browser, complaints, { locale: "en-GB", viewport: SCREENS.desktop })
    await staff.goto(`${shop.url}/warehouse`)
    await signIn(shop, staff, TEAM.warehouse)
    const link = staff.getByRole("link", { name: "Halden Runner" })
    const [download] = await Promise.all([staff.waitForEvent("download"), link.click()])
    assert.equal(download.suggestedFilename(), `${sale}.csv`)
    const rows = parse<Record<string, string>>(readFileSync(await download.path()), { bom: true, columns: true })
    assert.deepEqual(rows, [{
        order_id: (await shop.getOrder(paid!.order_id)).replaced_by, paid_with: paid!.order_id, replaces: paid!.order_id,
        sku: `${sale}-43`, title: "Runner, size 43", quantity: "1", ...ADDRESS, line2: "", state: "", country: "DE", email,
        delivery: "Express", hold: "", buyers_at_address: "", shipped_at: "", carrier: "", tracking: "", product: "Halden Runner",
        article_number: "", row_version: rows[0]?.row_version,
    }])
    await shop.assertBalanced()
    assert.deepEqual(shop.mail.to(email).map(mail => mail.kind), ["sign-in", "receipt", "exchanged"])
    assert.deepEqual(complaints, [])
})

async function staffPage(address: string, complaints: string[]): Promise<Page> {
    const page = await newPage(browser, complaints, { locale: "en-GB", viewport: SCREENS.phone })
    await page.goto(`${shop.url}/staff`)
    await signIn(shop, page, address)
    await page.getByRole("heading", { name: "Orders" }).waitFor()
    return page
}

/** Uploads and downloads wait until the returned function is called. */
async function delayShipments(): Promise<() => void> {
    const db = new pg.Client(shop.postgresUrl)
    await db.connect()
    await db.query("BEGIN; LOCK checkout.shipments")
    return () => void db.end()
}

test("the day after: support corrects and refunds, the warehouse ships, and accounting agrees with the audit", async () => {
    const complaints: string[] = []
    const { order, email, checkout } = await shop.buy(sale, { 42: 2 }, { ...ADDRESS, name: "Jörg Müller", country: "DE" })
    checkout.paymentMade().refund(1000)
    await shop.idle()

    const support = await staffPage(TEAM.support, complaints)
    await support.getByRole("searchbox").fill("mueller")
    await support.getByRole("button", { name: "Search" }).click()
    await inspect(support, "staff-search", "Search")
    await support.getByRole("link", { name: order }).click()
    for (const summary of ["Correct the address", "Refund a part", "Refund everything"]) await support.getByText(summary).click()
    await inspect(support, "staff-forms", order)
    await support.getByLabel("Address", { exact: true }).fill("Elbufer 12")
    await support.getByRole("button", { name: "Save the address" }).click()
    await support.getByText("The address was saved.").waitFor()
    await support.getByRole("button", { name: "Release the hold" }).click()
    await support.getByText("The hold was released.").waitFor()
    await support.getByText("Refund a part").click()
    await support.getByLabel("Units of").fill("1")
    await support.getByRole("button", { name: "Refund this part" }).click()
    await support.getByText("Choose what happens to the units.").waitFor()
    await inspect(support, "staff-question", order)
    await support.getByRole("radio", { name: /^Yes/ }).check()
    await support.getByRole("button", { name: "Refund this part" }).dblclick()
    await support.getByText("The refund was recorded.").waitFor()
    await inspect(support, "staff-order", order)
    await shop.idle()

    const warehouse = await staffPage(TEAM.warehouse, complaints)
    const row = (await downloadRows(warehouse, "Halden Runner")).find(row => row.order_id === order)
    assert.deepEqual([row?.line1, row?.quantity, row?.hold], ["Elbufer 12", "1", ""])
    writeFileSync(`${dir}/parcels.xlsx`,
        workbook([["Order", "Carrier", "Tracking number"], [order, "DHL", "00340434161094042557"], ["4711", "DHL", "JD0001"]]))
    await warehouse.getByLabel("Tracking list").setInputFiles(`${dir}/parcels.xlsx`)
    const resume = await delayShipments()
    await warehouse.getByRole("button", { name: "Upload", exact: true }).click()
    await warehouse.getByText("The list is being processed.").waitFor().finally(resume)
    await warehouse.getByText("Row 3: \"4711\" is not an order ID.").waitFor()
    await inspect(warehouse, "staff-upload", "Tracking list")
    assert.match((await shop.mail.waitFor(email, "shipped")).text, /00340434161094042557/)
    await warehouse.goto(`${shop.url}/staff/orders/${order}`)
    await inspect(warehouse, "staff-shipped", order)

    const accounting = await staffPage(TEAM.accounting, complaints), rows = await downloadRows(accounting, "All sales")
    assert.equal(rows.find(row => row.order_id === order)?.returned, "130.00")
    await assertAddsUp(shop, rows)
    await shop.assertBalanced()
    await accounting.getByRole("button", { name: "Sign out" }).click()
    await accounting.getByLabel("Email address").waitFor()
    assert.deepEqual(complaints, [])
})

test("a download that takes longer than the gateway waits still arrives", async () => {
    const { order } = await shop.buy(sale), page = await staffPage(TEAM.accounting, []), resume = await delayShipments()
    let redirects = 0
    const [rows] = await Promise.all([downloadRows(page, "All sales"),
        page.waitForResponse(response => response.status() === 303 && ++redirects === 2).finally(resume)])
    assert.ok(rows.some(row => row.order_id === order))
})

test("a script in the same origin can neither read the staff page nor act through it", async () => {
    const { order } = await shop.buy(sale), target = `${shop.url}/staff/orders/${order}`
    const page = await staffPage(TEAM.support, [])
    /** Whether the script gets at the document of a window that it has opened. */
    const canRead = async (url: string, heading: string) => {
        const [opened] = await Promise.all([page.context().waitForEvent("page"), page.evaluate(`void (other = open("${url}"))`)])
        await opened.getByRole("heading", { name: heading }).first().waitFor()
        const readable = await page.evaluate("try { other.document.querySelector('h1') !== null } catch { false }")
        await opened.close()
        return readable
    }
    await page.goto(`${shop.url}/sign-in?sale=${sale}`) // where a captcha runs
    assert.equal(await canRead(page.url(), "Sign in"), true)
    assert.equal(await canRead(target, order), false)
    await page.goto(`${shop.cluster.url}/s/${sale}`)
    assert.equal(await canRead(target, order), false)
    assert.equal(await page.evaluate(`fetch("${target}", { cache: "force-cache" }).then(response => response.status)`), 403)

    // The protection does not depend on the other page's Content Security Policy.
    await page.route(`${shop.cluster.url}/plain`, route => route.fulfill({
        contentType: "text/html", headers: { "Cross-Origin-Opener-Policy": "same-origin" },
        body: `<iframe src="${target}"></iframe>
            <form method="post" action="${target}"><button name="action" value="receipt">Send</button></form>`,
    }))
    await page.goto(`${shop.cluster.url}/plain`)
    assert.match(await page.evaluate("frames[0].document.body.textContent"), /^Open this address in a tab/)
    assert.equal(await canRead(target, order), false)
    await page.getByRole("button").click()
    await page.getByText("The form has expired.").waitFor()
})

test("the service's pages in German, on a phone and a desktop, light and dark", async () => {
    const complaints: string[] = [], page = await newPage(browser, complaints, { locale: "de-DE" })
    const ask = async (address: string) => {
        await page.getByLabel("E-Mail-Adresse").fill(address)
        await page.getByRole("button", { name: "Link senden" }).click()
    }
    const email = "maximiliane.schwarzenberger-hohenlohe@postfach.mail.example"
    await page.goto(`${shop.url}/sign-in?sale=${sale}`)
    await inspect(page, "form", "Anmelden")
    await ask(email)
    await inspect(page, "sent", "Postfach")
    await page.goto(await mailedLink(shop, email))
    await inspect(page, "link", "Anmelden")
    await page.getByRole("button").click()
    await page.waitForURL(`${shop.cluster.url}/s/**`)
    await page.goto(await mailedLink(shop, email))
    await inspect(page, "used", "Anmelden")

    await page.goto(`${shop.url}/warehouse`)
    await inspect(page, "warehouse-form", "Team-Seite")
    const earlier = shop.mail.to(TEAM.warehouse).length
    await ask(TEAM.warehouse)
    await page.goto(await mailedLink(shop, TEAM.warehouse, earlier))
    await page.getByRole("button").click()
    await page.waitForURL(`${shop.url}/staff`)
    await inspect(page, "warehouse", "Orders")
    await page.goto(`${shop.url}/pay?order=old`)
    await inspect(page, "pay-ended", "Zahlungslink")
    // Chromium logs the status of the two pages that refuse.
    assert.deepEqual(complaints.map(complaint => /status of (\d+)/.exec(complaint)?.[1] ?? complaint), ["410", "400"])
})

test("a program with the client library compiles and places an order", async () => {
    const project = path.join(dir, "project"), modules = path.join(INTEGRATIONS, "node_modules")
    mkdirSync(project)
    writeFileSync(`${project}/package.json`, JSON.stringify({ type: "module" }))
    writeFileSync(`${project}/order.ts`, `
        import { Holdfast, signUserToken, type Schemas } from "@holdfast/client"
        const [url, secret, sale] = process.argv.slice(2)
        const holdfast = new Holdfast({ url, token: await signUserToken("ada", secret) })
        const { order_id } = await holdfast.placeOrder({ sale_id: sale, lines: [{ sku: sale + "-42", quantity: 1 }] })
        const order: Schemas["Order"] = await holdfast.call("getOrder", { path: { order: order_id } })
        console.log(order.user_id, order.status, order.amount)
        // @ts-expect-error: this would compile if the package had lost its types
        export const wrong = () => holdfast.call("getOrder", { path: { sale } })`)
    await install(dir, project, "client")
    await run(project, `${modules}/.bin/tsc`, "--strict", "--module", "nodenext", "--target", "es2022",
        "--typeRoots", `${modules}/@types`, "--types", "node", "order.ts")
    const output = await run(project, process.execPath, "order.js", shop.cluster.url, shop.cluster.secret("user-token"), sale)
    assert.equal(output, "ada pending_payment 12000\n")
})
