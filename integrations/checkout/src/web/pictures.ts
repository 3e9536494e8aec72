/** Product pictures and logos from a folder. They can share the sale page's origin, so SVG, which can run scripts, is refused. */
import type { RequestHandler } from "express"

const NAME = /^[^./\\\p{Cc}][^/\\\p{Cc}]*\.(avif|gif|jpe?g|png|webp)$/iu
const HEADERS = { "Cache-Control": "public, max-age=600", "Content-Security-Policy": "default-src 'none'; sandbox" }

export function sendPicture(root: string | undefined): RequestHandler<{ name: string }> {
    return ({ params: { name } }, response, next) => {
        if (!root || !NAME.test(name)) return next()
        response.sendFile(name, { root, headers: HEADERS, acceptRanges: false },
            (error?: NodeJS.ErrnoException & { status?: number }) => {
                if (!error || response.headersSent || error.code === "ECONNABORTED") return
                response.set("Cache-Control", "no-store")
                next(error.status === 404 || error.code === "EISDIR" ? undefined : error)
            })
    }
}
