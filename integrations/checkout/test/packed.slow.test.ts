// The tarballs of integrations/pack, installed outside the checkout and used as a shop and its buyers would.
// With SCREENSHOTS=FOLDER, it saves a picture of each of the service's pages.
import assert from "node:assert/strict"
import { execFile } from "node:child_process"
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import path from "node:path"
import { after, before, test } from "node:test"
import { fileURLToPath } from "node:url"
import { promisify } from "node:util"
import { parse } from "csv-parse/sync"
import type { Browser, Page } from "playwright-core"
import { AXE, axeFindings, launch, newPage } from "./support/browser.js"
import { Shop, until } from "./support/index.js"

const INTEGRATIONS = fileURLToPath(new URL("../../..", import.meta.url))
const { SCREENSHOTS } = process.env
const STORE = "lager@shop.example"
const SCREENS = { phone: { width: 360, height: 640 }, desktop: { width: 1280, height: 720 } }
const ADDRESS = { name: "Zoë O'Neill", line1: "Gäßchen 7, Hof", postal_code: "01067", city: "Dresden" }

const dir = mkdtempSync(path.join(tmpdir(), "holdfast-packed-"))
let shop: Shop, browser: Browser, sale: string

async function run(cwd: string, program: string, ...words: string[]): Promise<string> {
    return (await promisify(execFile)(program, words, { cwd }).catch((error: Error & { stdout?: string }) => {
        throw new Error(`${error.message}${error.stdout ?? ""}`)
    })).stdout
}

/** Offline and with an empty cache, so a tarball that lacks a dependency fails. */
async function install(cwd: string, name: string, ...options: string[]): Promise<void> {
    const tarball = readdirSync(dir).find(file => file.startsWith(`holdfast-${name}-`)) ?? assert.fail(`no tarball of ${name}`)
    await run(cwd, "npm", "install", "--offline", "--cache", `${dir}/cache`, "--no-audit", ...options, path.join(dir, tarball))
}

before(async () => {
    await run(dir, path.join(INTEGRATIONS, "pack"))
    await install(dir, "checkout", "--global", "--prefix", `${dir}/local`)
    shop = await Shop.start({
        program: `${dir}/local/bin/holdfast-checkout`,
        config: {
            stripe: {
                countries: ["AT", "DE"],
                delivery: [{ label: "Standard", amounts: { EUR: 490 } }, { label: "Express", amounts: { EUR: 1290 } }],
            },
            warehouse: { addresses: [STORE] },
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

async function mailedLink(address: string, skip = 0): Promise<string> {
    const { text } = await shop.mail.waitFor(address, "sign-in", skip)
    return /^http\S+/m.exec(text)?.[0] ?? assert.fail(text)
}

/** The sale page ignores a press that comes just after its button has changed. */
async function pressUntilGone(page: Page, name: string | RegExp): Promise<void> {
    const button = page.getByRole("button", { name, exact: true }), { origin } = new URL(page.url())
    await button.waitFor()
    await until(`an effect of "${String(name)}"`, async () => {
        await button.click({ timeout: 1000 }).catch(() => undefined)
        return new URL(page.url()).origin !== origin
    })
}

/** Checks the page that is shown on both screens and in both colour schemes. */
async function inspect(page: Page, name: string, heading: string | RegExp): Promise<void> {
    await page.getByRole("heading", { name: heading }).waitFor()
    for (const [screen, size] of Object.entries(SCREENS)) {
        for (const colorScheme of ["light", "dark"] as const) {
            const view = `${name}-${screen}-${colorScheme}`
            await page.setViewportSize(size)
            await page.emulateMedia({ colorScheme })
            if (SCREENSHOTS) await page.screenshot({ path: `${SCREENSHOTS}/${view}.png`, caret: "initial" })
            assert.ok(await page.evaluate("document.documentElement.scrollWidth <= innerWidth"), `${view} is too wide`)
            if (AXE) assert.deepEqual(await axeFindings(page, AXE), [], view)
        }
    }
}

async function signIn(page: Page, address: string): Promise<void> {
    await page.getByLabel("Email address").fill(address)
    await page.getByRole("button", { name: "Send the link" }).click()
    await page.getByRole("heading", { name: "Check your email" }).waitFor()
    await page.goto(await mailedLink(address))
    await page.getByRole("button", { name: `Continue as ${address}` }).click()
}

async function payAtStripe(page: Page): Promise<void> {
    const { name, line1, postal_code, city } = ADDRESS
    for (const [label, text] of Object.entries({ "Name": name, "Address": line1, "Postal code": postal_code, "City": city })) {
        await page.getByLabel(label).fill(text)
    }
    await page.getByLabel("Country").selectOption("DE")
    await page.getByLabel("Delivery").selectOption("Express")
    await page.getByRole("button", { name: "Pay" }).click()
}

test("from a shared link to the warehouse list", async () => {
    const complaints: string[] = [], email = "zoe@mail.example"
    const page = await newPage(browser, complaints, { locale: "en-GB", viewport: SCREENS.phone })
    await page.goto(`${shop.cluster.url}/s/${sale}`)
    await pressUntilGone(page, "Sign in")
    await signIn(page, email)

    await page.getByRole("radio", { name: "size 42" }).check()
    await page.getByRole("button", { name: /^Buy .*120/ }).click()
    await pressUntilGone(page, /^Pay .*120/)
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

    const staff = await newPage(browser, complaints, { locale: "en-GB", viewport: SCREENS.desktop })
    await staff.goto(`${shop.url}/warehouse`)
    await signIn(staff, STORE)
    const link = staff.getByRole("link", { name: "Halden Runner" })
    const [download] = await Promise.all([staff.waitForEvent("download"), link.click()])
    assert.equal(download.suggestedFilename(), `${sale}.csv`)
    assert.deepEqual(parse(readFileSync(await download.path()), { bom: true, columns: true }), [{
        order_id: (await shop.getOrder(paid!.order_id)).replaced_by, paid_with: paid!.order_id, replaces: paid!.order_id,
        sku: `${sale}-43`, title: "Runner, size 43", quantity: "1", ...ADDRESS, line2: "", state: "", country: "DE", email,
        delivery: "Express", hold: "",
    }])
    await shop.assertBalanced()
    assert.deepEqual(shop.mail.to(email).map(mail => mail.kind), ["sign-in", "receipt"])
    assert.deepEqual(complaints, [])
})

test("the service's pages in German, on a phone and a desktop, light and dark", async t => {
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
    await page.goto(await mailedLink(email))
    await inspect(page, "link", "Anmelden")
    await page.getByRole("button").click()
    await page.waitForURL(`${shop.cluster.url}/**`)
    await page.goto(await mailedLink(email))
    await inspect(page, "used", "Anmelden")

    await page.goto(`${shop.url}/warehouse`)
    await inspect(page, "warehouse-form", "Lagerlisten")
    const earlier = shop.mail.to(STORE).length
    await ask(STORE)
    await page.goto(await mailedLink(STORE, earlier))
    await page.getByRole("button").click()
    await page.waitForURL(`${shop.url}/warehouse`)
    await inspect(page, "warehouse", "Lagerlisten")
    await page.goto(`${shop.url}/pay?order=old`)
    await inspect(page, "pay-ended", "Zahlungslink")
    // Chromium logs the status of the two pages that refuse.
    assert.deepEqual(complaints.map(complaint => /status of (\d+)/.exec(complaint)?.[1] ?? complaint), ["410", "400"])
    if (!AXE) t.skip("axe-core is not there; tools/setup installs it")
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
    await install(project, "client")
    await run(project, `${modules}/.bin/tsc`, "--strict", "--module", "nodenext", "--target", "es2022",
        "--typeRoots", `${modules}/@types`, "--types", "node", "order.ts")
    const output = await run(project, process.execPath, "order.js", shop.cluster.url, shop.cluster.secret("user-token"), sale)
    assert.equal(output, "ada pending_payment 12000\n")
})
