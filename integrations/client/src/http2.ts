// Sends all requests of a client over one HTTP/2 connection. Unlike fetch, it replaces a connection that falls silent.
import { once } from "node:events"
import { type ClientHttp2Session, connect, constants, type IncomingHttpHeaders } from "node:http2"
import { text } from "node:stream/consumers"
import type { Reply, Transport } from "./send.js"

function toHeaders(fields: IncomingHttpHeaders): Headers {
    const named = Object.entries(fields).filter(([name]) => !name.startsWith(":"))
    return new Headers(named.map(([name, value]) => [name, String(value)]))
}

export function http2Transport(origin: string): Transport {
    let current: { session: ClientHttp2Session, requests: number } | undefined

    return async ({ url, method, headers, body }, signal): Promise<Reply> => {
        if (current === undefined || current.session.closed || current.session.destroyed) {
            current = { session: connect(origin).on("error", () => { /* its streams fail too */ }), requests: 0 }
        }
        const connection = current, { session } = connection, { pathname, search } = new URL(url)
        const length = body === undefined ? {} : { "content-length": Buffer.byteLength(body) }
        const stream = session.request({ ...Object.fromEntries(headers), ...length, ":method": method, ":path": pathname + search },
            { endStream: body === undefined, signal })
        connection.requests++
        session.ref()
        try {
            const cutOff = once(stream, "close").then(() => Promise.reject(new Error("the stream was closed")))
            const [fields] = await Promise.race([once(stream.end(body), "response"), cutOff]) as [IncomingHttpHeaders]
            const content = await text(stream)
            if (stream.rstCode !== constants.NGHTTP2_NO_ERROR) {
                throw new Error("the response was cut off")
            }
            return { url, status: Number(fields[":status"]), headers: toHeaders(fields), text: content }
        } catch (error) {
            if (signal.aborted && current === connection) {
                current = undefined // The connection may be dead, so the next attempt gets a new one.
            }
            throw error
        } finally {
            if (--connection.requests === 0 && current === connection) {
                session.unref() // An idle connection must not keep the process alive.
            } else if (connection.requests === 0) {
                session.destroy()
            }
        }
    }
}
