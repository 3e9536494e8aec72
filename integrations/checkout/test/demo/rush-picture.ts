// Takes the README's pictures of the dashboard and its stock view. A shop sells carts for the ten minutes that the charts cover.
// Near their end, holdfast-bench rushes the three nodes and kills their leader.
// `npm run screenshots` runs it. It fails if holdfast-bench finds the outcome of the sale wrong.
import assert from "node:assert/strict"
import { setTimeout as sleep } from "node:timers/promises"
import { Demo, until } from "@holdfast/fixture"
import type { Browser, Page } from "playwright-core"
import { launch, newPage } from "../support/browser.js"
import { openShop, sellCarts } from "./steady-carts.js"

const FOLDER = process.argv[2] ?? assert.fail("usage: rush-picture.js FOLDER")
/** As high as the README's other pictures, so that they fit side by side. */
const VIEWPORT = { width: 1120, height: 776 }
const NARROW = { ...VIEWPORT, width: 360 }
const RUSH = ["--people", "15000", "--units", "9000", "--lead", "20s", "--within", "240s", "--patience", "5s", "--kill-leader"]
const RUSH_AFTER_MS = 400_000
const PICTURES_AFTER_MS = 610_000
const STILL = { caret: "initial", animations: "disabled" } as const

async function openDashboard(browser: Browser, demo: Demo): Promise<Page> {
    const page = await newPage(browser, [], { locale: "en-GB", viewport: VIEWPORT, deviceScaleFactor: 2 })
    await page.goto(`${demo.adminUrl}/dashboard`)
    await page.getByLabel("API key").fill(demo.secret("admin.key"))
    await page.keyboard.press("Enter")
    await page.getByText("Accepting orders.").first().waitFor()
    return page
}

async function nameRush(demo: Demo): Promise<void> {
    const sale = await until("the sale of holdfast-bench", async () => {
        const sales = await demo.ctl("sale", "list") as { id: string }[]
        return sales.find(({ id }) => id.startsWith("rush-"))
    })
    await demo.ctl("sale", "put", sale.id, "--title", "Harbour Sweater")
}

async function rush(demo: Demo): Promise<void> {
    await sleep(RUSH_AFTER_MS)
    const [report] = await Promise.all([demo.bench("rush", ...RUSH), nameRush(demo)])
    console.log(report)
}

async function photograph(page: Page): Promise<void> {
    await sleep(PICTURES_AFTER_MS)
    await page.getByText(/Node \d is the leader/).first().waitFor()
    await page.screenshot({ path: `${FOLDER}/dashboard.png`, ...STILL })
    await page.getByRole("link", { name: "Stock" }).click()
    await page.setViewportSize(NARROW)
    await page.getByRole("link", { name: "beanie" }).waitFor()
    await page.screenshot({ path: `${FOLDER}/stock.png`, ...STILL })
}

const browser = await launch()
const demo = new Demo()
try {
    await demo.up({ nodes: 3, backup: true })
    await openShop(demo)
    await demo.ctl("sku", "put", "winter-sweater")
    await demo.ctl("sku", "adjust", "winter-sweater", "+8000")
    await demo.ctl("sale", "put", "winter", "--title", "Winter Sweater", "--offer", "winter-sweater=12900", "--currency", "EUR",
        "--opens", "+1h", "--closes", "+24h")
    const page = await openDashboard(browser, demo)
    await Promise.all([sellCarts(demo, Date.now() + PICTURES_AFTER_MS + 10_000), rush(demo), photograph(page)])
} finally {
    await browser.close()
    await demo.stop()
}
