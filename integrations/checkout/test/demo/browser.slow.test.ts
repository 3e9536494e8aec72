// A visitor follows the demo's guide in Chromium. `npm run screenshots` runs it to renew the pictures of the README and the manual.
import assert from "node:assert/strict"
import { after, afterEach, before, test } from "node:test"
import type { Browser, Page } from "playwright-core"
import { launch, newPage } from "../support/browser.js"
import { until } from "../support/index.js"
import { inspect, pressUntilGone, SCREENS } from "../support/steps.js"
import { Demo } from "./demo.js"
import { inDays } from "./owner.js"

const { MANUAL_IMAGES } = process.env
/** As high as the dashboard of rush-picture.ts, so that they fit side by side. */
const NARROW = { width: 360, height: 776 }
const SHORT = { width: 360, height: 380 }
/** The README sets the width of its pictures, so they can have twice the resolution. */
const IN_README = ["sale-page"]
const VISITOR = "ada@mail.example"
const complaints: string[] = []
let demo: Demo, browser: Browser, page: Page

before(async () => {
    demo = await Demo.start(30_000)
    browser = await launch()
    page = await newPage(browser, complaints, { locale: "en-GB", viewport: SCREENS.phone, deviceScaleFactor: MANUAL_IMAGES ? 2 : 1 })
})

afterEach(() => assert.deepEqual(complaints.splice(0), []))

after(async () => {
    await browser?.close()
    await demo?.stop()
})

const follow = (name: string | RegExp) => page.getByRole("link", { name }).first().click()
const press = (name: string) => page.getByRole("button", { name }).click()

async function check(name: string, heading: string | RegExp): Promise<void> {
    await page.getByRole("heading", { name: heading, level: 1 }).waitFor()
    await page.getByText("nothing is real").waitFor()
    await inspect(page, `demo-${name}`, heading)
}

/** The picture shows the page without the demo's bar, from its top or from the element `from`. */
async function showInManual(name: string, size = NARROW): Promise<void> {
    if (!MANUAL_IMAGES) return
    const showBar = (shown: boolean) => page.evaluate(`{
        const bar = document.getElementById("demo-bar")
        bar.hidden = bar.querySelector("link").sheet.disabled = ${!shown} }`)
    await page.setViewportSize(size)
    await showBar(false)
    await page.evaluate("scrollTo(0, 0)")
    const scale = IN_README.includes(name) ? "device" : "css"
    await page.screenshot({ path: `${MANUAL_IMAGES}/${name}.png`, scale, caret: "initial", animations: "disabled" })
    await showBar(true)
    await page.setViewportSize(SCREENS.phone)
}

test("the visitor buys, pays and reads the receipt", async () => {
    await page.goto(demo.url)
    await check("guide", "Try a whole shop")
    await follow("Go to the drop")
    await pressUntilGone(page, "Sign in")
    await page.getByLabel("Email address").fill(VISITOR)
    await check("sign-in", "Sign in")
    await showInManual("checkout-sign-in", SHORT)
    await press("Send the link")
    await follow("Open the demo's mailbox")
    await follow(VISITOR)
    await page.frameLocator("iframe").getByRole("link").click()
    await press("Continue as")
    await page.getByRole("radio", { name: /^M/ }).check()
    await check("sale", "Harbour Sweater")
    await showInManual("sale-page")
    await press("Buy M")
    await pressUntilGone(page, /^Pay /)
    await check("pay", "Stripe stand-in")
    await press("Pay")
    await page.getByRole("heading", { name: "Paid. It is yours." }).waitFor()
    await follow(/Mailbox ?1/)
    await check("mailbox", "Mailbox")
    await follow(VISITOR)
    await check("mail", demo.shop.mail.to(VISITOR, "receipt")[0]!.subject)
    await page.frameLocator("iframe").getByRole("link").click()
    await page.getByRole("row", { name: "1 × Harbour Sweater, M" }).waitFor()
    await showInManual("checkout-order", SHORT)
})

test("the owner publishes a drop, and a crowd buys it", async () => {
    await follow("Guide")
    await follow("Sign in as the owner")
    await page.getByLabel("Title").fill("Winter Sweater")
    for (const [row, units] of ["20", "40", "20"].entries()) await page.getByLabel(`units ${row + 1}`).fill(units)
    await page.getByLabel(/^Closes/).fill(inDays(2))
    await press("Save and preview")
    await page.getByLabel("Yes, this is intended").check()
    assert.match(complaints.splice(0).join(), /^[^,]*status of 409[^,]*$/)
    await press("Continue")
    await page.getByText("Press Publish below.").waitFor()
    await press("Publish")
    await page.getByText("The drop is published.").waitFor()
    await follow("Send a crowd")
    await press("Send 120 buyers")
    await page.getByText(/^[3-8]\d paid/).waitFor()
    await check("crowd", "Winter Sweater")
    await follow("See the figures")
    await page.waitForURL("**/shop/staff/drops/*")
    await until("the figures", () => page.reload().then(() => page.getByRole("row", { name: "Total 80 0 0" }).isVisible()))
    await check("owner", "Winter Sweater")
    await follow("Guide")
    await page.locator(".done").nth(3).waitFor()
})

test("the dashboard and the staff page need no key", async () => {
    await page.goto(demo.url)
    await follow("Operator's dashboard")
    await page.getByText("Winter Sweater").first().waitFor()
    await page.getByText(/^The backup is/).waitFor()
    await check("dashboard", /orders/)
    await follow("Guide")
    await follow("Staff page")
    await page.locator("[name=q]").fill(VISITOR)
    await showInManual("staff-start")
    await page.keyboard.press("Enter")
    await page.locator("[href*='/staff/orders/']").click()
    await check("staff", /^Order /)
    await showInManual("staff-order")
})
