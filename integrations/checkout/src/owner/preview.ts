/**
 * The preview of a draft: the gateway's own sale page, which is given the responses that it would get after publishing.
 *
 * The gateway tells visitors nothing about a draft, so they are embedded in the page. The page's scripts must not act as
 * staff (staff/access.ts). They therefore run in a sandbox without an origin, which has no cookies, no buyer's token and no
 * form token, and which can connect to nothing but the page's static files.
 */
import { dropPath, requireDrop, type Drop } from "../drops/drops.js"
import { fetchHttp1 } from "../http1.js"
import type { Service } from "../service.js"
import { Refusal } from "../staff/input.js"
import { hashOf, link, type Visit } from "../staff/layout.js"
import { html, Html } from "../web/html.js"

const GATEWAY_MS = 10_000
const UNAVAILABLE = "The buyer's page could not be loaded. Try again, or rehearse the drop."

const STYLE = `
    #preview { display: flex; gap: 1rem; justify-content: center; padding: .625rem 1rem;
        background: #ffe9a8; color: #14191b; font: .875rem/1.25rem system-ui, sans-serif }
    #preview a { flex: none; color: inherit; font-weight: 600 }`

/** It relies only on the public API and on the element's documented events, so it fits the page of any release. */
const SCRIPT = `{
    const bar = document.getElementById("preview")
    const responses = JSON.parse(bar.dataset.responses)
    const startedAt = Number(bar.dataset.time) - performance.now()
    const say = text => {
        bar.querySelector("[role=status]").textContent = text
        bar.scrollIntoView()
    }
    const fetchFile = fetch
    window.fetch = async (url, options) => {
        const path = String(url).slice(bar.dataset.gateway.length).split("?")[0]
        const body = path === "v1/time" ? { time: new Date(startedAt + performance.now()) } : responses[path]
        return body ? new Response(JSON.stringify(body)) : fetchFile(url, options)
    }
    addEventListener("holdfast-token-needed", event => {
        if (!event.detail.pressed) return
        event.stopPropagation()
        say("To try a purchase, rehearse the drop.")
    }, { capture: true })
    addEventListener("load", () => customElements.get("holdfast-sale") || say(${JSON.stringify(UNAVAILABLE)}))
}`

/** The sale page takes the sale's ID from the end of its path. */
export function previewPath(id: string): string {
    return `/staff/preview/${encodeURIComponent(id)}`
}

/** `pictureHosts` is the gateway's option of that name, so the preview omits the same pictures as the published page. */
async function fetchSalePage({ config }: Service, id: string): Promise<{ markup: string, pictureHosts: string }> {
    const url = `${config.holdfast.api_url ?? config.holdfast.url}/s/${encodeURIComponent(id)}`
    const response = await fetchHttp1(url, { signal: AbortSignal.timeout(GATEWAY_MS) }).catch(() => undefined)
    const markup = await response?.text() ?? ""
    if (!response?.ok || !/<head>.*<body>.*<holdfast-sale/s.test(markup)) throw new Refusal(UNAVAILABLE, 503)
    const sources = /img-src ([^;,]*)/.exec(response.headers.get("content-security-policy") ?? "")?.[1] ?? "* data:"
    return { markup, pictureHosts: sources.replace("'self'", "") }
}

/** By their path at the gateway. */
function publicResponses({ page, ...sale }: Drop): Record<string, object> {
    const path = `v1/sales/${encodeURIComponent(sale.id)}`
    const hidden = sale.figures_hidden && { available: undefined, reserved: undefined, sold: undefined }
    return {
        [path]: { ...sale, changed_by: undefined, offers: sale.offers.map(offer => ({ ...offer, ...hidden })) },
        [`${path}/page`]: page,
        [`${path}/draw`]: { draws_at: sale.draws_at, source: sale.draw_source },
    }
}

export async function showPreview(visit: Visit, id: string): Promise<void> {
    const { service, response } = visit
    const drop = await requireDrop(service, id)
    if (!drop.draft) return response.redirect(303, service.salePage(id))
    const { markup, pictureHosts } = await fetchSalePage(service, id)
    const gateway = new URL(`${service.config.holdfast.url}/`).href
    const files = `${gateway}pages/`
    const policy = ["sandbox allow-scripts", "default-src 'none'", "frame-ancestors 'none'", "form-action 'none'",
        `base-uri ${gateway}s/`, `connect-src ${files}`, `img-src ${pictureHosts}`,
        `script-src ${files} ${hashOf(SCRIPT)}`, `style-src ${files} ${hashOf(STYLE)}`]
    const head = html`<base href="${gateway}s/"><style>${new Html(STYLE)}</style>`
    const bar = html`<aside id="preview" lang="en" aria-label="Preview" data-gateway="${gateway}" data-time="${String(Date.now())}"
data-responses="${JSON.stringify(publicResponses(drop))}"><span role="status">Preview of a draft</span>
${link(visit, dropPath(id), "Back to the drop")}</aside><script>${new Html(SCRIPT)}</script>`
    response.type("html").set("Content-Security-Policy", policy.join("; "))
        .send(markup.replace("<body>", tag => tag + bar.text).replace("<head>", tag => tag + head.text))
}
