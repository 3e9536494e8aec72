// Headless Chromium from PATH, with a record of all that a page complains about.
import assert from "node:assert/strict"
import { existsSync, readFileSync } from "node:fs"
import { createRequire } from "node:module"
import path from "node:path"
import { PATIENCE_MS } from "@holdfast/fixture"
import { type Browser, type BrowserContextOptions, chromium, type Page } from "playwright-core"

const FLAGS = ["--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
    "--disable-component-update", "--disable-sync", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]

export const AXE = createRequire(import.meta.url).resolve("axe-core/axe.min.js")

export function launch(): Promise<Browser> {
    const executablePath = (process.env.PATH ?? "").split(path.delimiter).map(folder => path.join(folder, "chromium"))
        .find(file => existsSync(file)) ?? assert.fail("chromium is not on PATH")
    return chromium.launch({ executablePath, args: FLAGS })
}

/** A page with its own cookies. Errors and warnings go to `complaints`; Chromium reports a breach of the CSP as one. */
export async function newPage(browser: Browser, complaints: string[], options: BrowserContextOptions): Promise<Page> {
    const context = await browser.newContext(options)
    context.setDefaultTimeout(PATIENCE_MS)
    context.on("weberror", error => complaints.push(String(error.error())))
    context.on("console", message => {
        if (["error", "warning"].includes(message.type())) complaints.push(`${message.location().url}: ${message.text()}`)
    })
    return context.newPage()
}

/** What keeps people from using the page as it is now: each rule that is broken, and by what. */
export async function axeFindings(page: Page, axe: string): Promise<string[]> {
    await page.evaluate(`if (!window.axe) { ${readFileSync(axe, "utf8")} }`)
    return page.evaluate<string[]>(
        "axe.run().then(result => result.violations.flatMap(rule => rule.nodes.map(node => `${rule.id}: ${node.html}`)))")
}
