// The bar above every page, and the frame of the demo's own pages. assets/demo.js updates the elements with `data-live`.
import { fileURLToPath } from "node:url"
import type { Request, Response } from "express"
import { html, type Html } from "../../src/web/html.js"
import type { Demo } from "./demo.js"
import { OWNER } from "./owner.js"

export const ASSETS = fileURLToPath(new URL("../../../test/demo/assets", import.meta.url))

/** The frame of a mail inherits this policy, and mails have inline styles. */
const POLICY = "default-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; frame-ancestors 'none'"

export interface Page {
    title: string
    body: Html
}

/** The next step, where a page of the real shop cannot know it. */
function hintFor({ method, path, query }: Request, page: string): Html | string | undefined {
    const drop = /^\/shop\/staff\/drops\/([\w-]+)$/.exec(path)?.[1]
    if (drop && page.includes("value=\"publish\"")) return "Test orders are fine here. Press Publish below."
    if (drop) return html`<a href="/demo/drops/${drop}">Send a crowd to this drop</a>`
    if (query.paying) return html`Next, <a href="/demo/mails">read your receipt</a>.`
    switch (`${method} ${path}`) {
        case "GET /shop/sign-in": return "Use any address, such as you@mail.example."
        case "POST /shop/sign-in": return html`<a href="/demo/mails">Open the demo's mailbox</a> to find the link.`
        case "GET /shop/staff": return `${OWNER} has all staff roles.`
        case "GET /shop/staff/new-drop": return "Enter a title, the units and a closing time."
    }
}

/** `page` is the markup to which the bar is added. */
export function bar({ mailbox }: Demo, request: Request, page = ""): Html {
    const hint = hintFor(request, page), { unread } = mailbox
    return html`<aside id="demo-bar" lang="en" aria-label="Demo"><link rel="stylesheet" href="/demo/bar.css">
<span id="demo-note" data-live="/demo/bar"><b>Demo:</b> nothing is real.</span>${hint && html`<span id="demo-hint">${hint}</span>`}
<a href="/">Guide</a><a href="/demo/mails" id="demo-mails" data-live="/demo/bar">Mailbox${unread > 0
    && html`<b title="unread">${String(unread)}</b>`}</a><script src="/demo/demo.js"></script></aside>`
}

export function sendPage(demo: Demo, response: Response, { title, body }: Page): void {
    response.set({ "Content-Security-Policy": POLICY, "Cache-Control": "no-store" }).send(html`<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${title} · holdfast demo</title>
<link rel="icon" href="data:,">
<link rel="stylesheet" href="/demo/pages.css">
${bar(demo, response.req)}
<main><h1>${title}</h1>${body}</main>
</html>`.text)
}
