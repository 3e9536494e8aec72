// Makes the URL of a request.

/** The base URL without a final slash. */
export function baseOf(url: string): string {
    const base = URL.canParse(url) ? new URL(url) : undefined
    if (!base || !["http:", "https:"].includes(base.protocol) || base.username || base.password || base.search || base.hash) {
        throw new TypeError("url must begin with http:// or https:// and have no user, query or fragment")
    }
    return base.origin + base.pathname.replace(/\/+$/, "")
}

function encode(value: unknown): string {
    return encodeURIComponent(String(value)).replace(/[!'()*]/g, c => "%" + c.charCodeAt(0).toString(16).toUpperCase())
}

export function targetOf(template: string, path: Record<string, unknown> = {}, query: Record<string, unknown> = {}): string {
    const filled = template.replace(/\{(\w+)\}/g, (_, name: string) => {
        const id = path[name]
        // No encoding keeps these from addressing another route.
        if (typeof id !== "string" || ["", ".", ".."].includes(id)) {
            throw new TypeError(`path.${name} must be an ID, not ${JSON.stringify(id)}`)
        }
        return encode(id)
    })
    const pairs = Object.entries(query)
        .filter(([, value]) => value !== undefined)
        .map(([name, value]) => `${encode(name)}=${[value].flat().map(encode).join(",")}`)
    return pairs.length > 0 ? `${filled}?${pairs.join("&")}` : filled
}
