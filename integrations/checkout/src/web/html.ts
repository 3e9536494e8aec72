/** The service's few pages. They work without scripts, except for a captcha. */
import { createHash } from "node:crypto"
import type { Request, Response } from "express"
import { titleOf, type Sale } from "../sales.js"
import { chooseLanguage, WORDS, type Language } from "../words/index.js"

export class Html {
    constructor(readonly text: string) {}
}

type Part = string | Html | Html[] | undefined | false

/** A template in which every string is escaped. */
export function html(markup: TemplateStringsArray, ...parts: Part[]): Html {
    return new Html(String.raw({ raw: markup }, ...parts.map(part => typeof part === "string"
        ? part.replace(/[&<>"']/g, sign => `&#${sign.charCodeAt(0)};`) : [part || []].flat().map(item => item.text).join(""))))
}

/** A field of the form or the query. Anything but a single text counts as absent. */
export function field(request: Request, name: string): string {
    const value = ((request.method === "POST" ? request.body : request.query) as Record<string, unknown> | undefined)?.[name]
    return typeof value === "string" ? value : ""
}

export function languageOf(request: Request, sale?: Sale): Language {
    return chooseLanguage([field(request, "lang"), ...request.acceptsLanguages(), sale?.page.language])
}

const STYLE = `
    :root { color-scheme: light dark; background: Canvas; font: 1.0625rem/1.5 system-ui, sans-serif }
    body { max-width: 26rem; margin: 0 auto; padding: 12vh 1.25rem 2rem; overflow-wrap: anywhere }
    h1 { font-size: 1.75rem; line-height: 1.2; margin: .25rem 0 1rem }
    header, footer { font-size: .9rem } footer { margin-top: 2.5rem } footer a { margin-right: 1rem }
    a { color: inherit } li { margin-bottom: .75rem }
    label { display: block; font-weight: 600; margin-bottom: .25rem }
    input, button { box-sizing: border-box; width: 100%; min-height: 3rem; padding: .5rem .75rem; margin-bottom: 1rem;
        font: inherit; border: 1px solid GrayText; border-radius: .5rem }
    button { font-weight: 600; cursor: pointer; background: var(--accent, CanvasText); color: var(--on-accent, Canvas) }
    [role=alert] { font-weight: 600; border-left: .25rem solid #d33; padding-left: .75rem }`

function accentStyle(accent = ""): string {
    const digits = /^#([0-9a-f]{3}|[0-9a-f]{6})$/i.exec(accent)?.[1]
    if (!digits) return ""
    const [red = 0, green = 0, blue = 0] = Buffer.from(digits.length === 3 ? digits.replace(/./g, "$&$&") : digits, "hex")
    const luminance = 0.2126 * (red / 255) ** 2.2 + 0.7152 * (green / 255) ** 2.2 + 0.0722 * (blue / 255) ** 2.2
    return `:root { --accent: ${accent}; --on-accent: ${luminance > 0.18 ? "#000" : "#fff"} }`
}

export interface Page {
    language: Language
    sale?: Sale | undefined
    heading: string
    body?: Html
    /** Where a captcha loads its script and its frame from. */
    sources?: string | undefined
    /** The browser loads the page again after this time. */
    refreshSeconds?: number
}

export function sendPage(response: Response, status: number, page: Page): void {
    const { language, sale, heading, body, sources = "", refreshSeconds } = page
    if (refreshSeconds !== undefined) response.set("Refresh", String(Math.ceil(refreshSeconds)))
    const words = WORDS[language].page
    const style = STYLE + accentStyle(sale?.page.accent)
    const hash = createHash("sha256").update(style).digest("base64")
    const link = (url: string | undefined, label: string) => url ? html`<a href="${url}">${label}</a>` : undefined
    response.status(status).type("html").set("Content-Security-Policy", [
        `default-src ${sources || "'none'"}`, "base-uri 'none'", "frame-ancestors 'none'",
        `style-src ${sources ? `'unsafe-inline' ${sources}` : `'sha256-${hash}'`}`,
    ].join("; ")).send(html`<!doctype html>
<html lang="${language}">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="robots" content="noindex">
<title>${heading}</title>
<style>${new Html(style)}</style>
<header>${sale && [sale.page.shop, titleOf(sale)].filter(part => part).join(" · ")}</header>
<main><h1>${heading}</h1>${body}</main>
<footer>${link(sale?.page.privacy_url, words.privacy)}${link(sale?.page.imprint_url, words.imprint)}</footer>
</html>`.text)
}

export function sendNotFound(request: Request, response: Response): void {
    const language = languageOf(request)
    sendPage(response, 404, { language, heading: WORDS[language].page.notFound })
}
