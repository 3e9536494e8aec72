// Takes the README's picture of the dashboard while holdfast-bench rushes three nodes and kills their leader.
// `npm run screenshots` runs it. It fails if holdfast-bench finds the outcome of the sale wrong.
import assert from "node:assert/strict"
import { setTimeout as sleep } from "node:timers/promises"
import { Demo, until } from "@holdfast/fixture"
import type { Browser, Page } from "playwright-core"
import { launch, newPage } from "../support/browser.js"

const FILE = process.argv[2] ?? assert.fail("usage: rush-picture.js FILE.png")
/** As high as the README's other pictures, so that they fit side by side. */
const VIEWPORT = { width: 1120, height: 776 }
const RUSH = ["--people", "95000", "--units", "76000", "--lead", "20s", "--within", "90s", "--patience", "5s", "--kill-leader"]
const PICTURE_AFTER_OPENING_MS = 36_000

async function openDashboard(browser: Browser, demo: Demo): Promise<Page> {
    const page = await newPage(browser, [], { locale: "en-GB", viewport: VIEWPORT, deviceScaleFactor: 2 })
    await page.goto(`${demo.adminUrl}/dashboard`)
    await page.getByLabel("API key").fill(demo.secret("admin.key"))
    await page.keyboard.press("Enter")
    await page.getByText("Accepting orders.").first().waitFor()
    return page
}

async function photographRush(page: Page, demo: Demo): Promise<void> {
    const sale = await until("the sale of holdfast-bench", async () => {
        const sales = await demo.ctl("sale", "list") as { id: string, opens_at: string }[]
        return sales.find(({ id }) => id.startsWith("rush-"))
    })
    await demo.ctl("sale", "put", sale.id, "--title", "Harbour Sweater")
    await sleep(Date.parse(sale.opens_at) + PICTURE_AFTER_OPENING_MS - Date.now())
    await page.getByText(/Node \d is the leader/).first().waitFor()
    await page.screenshot({ path: FILE, caret: "initial", animations: "disabled" })
}

const browser = await launch()
const demo = new Demo()
try {
    await demo.up({ nodes: 3, backup: true })
    await demo.ctl("sku", "put", "winter-sweater")
    await demo.ctl("sku", "adjust", "winter-sweater", "+8000")
    await demo.ctl("sale", "put", "winter", "--title", "Winter Sweater", "--offer", "winter-sweater=12900", "--currency", "EUR",
        "--opens", "+1h", "--closes", "+24h")
    const page = await openDashboard(browser, demo)
    const [report] = await Promise.all([demo.bench("rush", ...RUSH), photographRush(page, demo)])
    console.log(report)
} finally {
    await browser.close()
    await demo.stop()
}
