// Servers on loopback: one for any handler, and a proxy that spoils the requests that a test tells it to.
import { once } from "node:events"
import { createServer, type IncomingHttpHeaders, type ServerResponse } from "node:http"
import type { AddressInfo } from "node:net"
import { buffer } from "node:stream/consumers"
import type { TestContext } from "node:test"

export interface Received {
    method: string
    url: string
    headers: IncomingHttpHeaders
    body: Buffer
    /** By performance.now(). */
    at: number
}

export async function serve(
    handle: (request: Received, response: ServerResponse) => unknown,
): Promise<{ url: string, close: () => void }> {
    const server = createServer((request, response) => {
        const { method = "", url = "", headers } = request
        void buffer(request).then(body => handle({ method, url, headers, body, at: performance.now() }, response))
    })
    await once(server.listen(0, "127.0.0.1"), "listening")
    return {
        url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
        close: () => server.close().closeAllConnections(),
    }
}

/** What the proxy does with one request. `forward` asks the gateway, with some headers replaced. */
export type Step = (forward: (headers?: Record<string, string>) => Promise<Response>, to: ServerResponse) => unknown

export async function copy(answer: Response, to: ServerResponse, without = ""): Promise<void> {
    const headers = [...answer.headers].filter(([name]) => name !== without)
    to.writeHead(answer.status, Object.fromEntries(headers)).end(await answer.text())
}

export const pass: Step = async (forward, to) => copy(await forward(), to)

export const loseAnswer: Step = async (forward, to) => {
    await (await forward()).text()
    to.destroy()
}

export const cutAnswer: Step = async (forward, to) => {
    const answer = await forward()
    const start = (await answer.text()).slice(0, 10)
    to.writeHead(answer.status, Object.fromEntries(answer.headers)).write(start, () => to.destroy())
}

/** A page of the proxy's own, after the gateway has executed the request. */
export function page(status: number): Step {
    return async (forward, to) => {
        await (await forward()).text()
        to.writeHead(status, { "content-type": "text/html" }).end("<h1>Sorry</h1>")
    }
}

/** A refusal in the gateway's form. The gateway does not see the request. */
export function refuse(status: number, code: string, retryAfter = "0"): Step {
    return (_, to) => to.writeHead(status, { "content-type": "application/problem+json", "retry-after": retryAfter })
        .end(JSON.stringify({ type: "/problems/any", title: "Refused", status, code }))
}

const PREFIX = "/behind/proxy"

/** Serves the gateway under a path. Each request takes the next step; when none is left, requests pass. */
export async function proxy(t: TestContext, gateway: string, ...steps: Step[]): Promise<{ url: string, seen: Received[] }> {
    const seen: Received[] = []
    const { url, close } = await serve((request, response) => {
        seen.push(request)
        if (!request.url.startsWith(PREFIX + "/v1/")) {
            return response.writeHead(404).end()
        }
        return (steps.shift() ?? pass)(headers => fetch(gateway + request.url.slice(PREFIX.length), {
            method: request.method,
            headers: { ...request.headers as Record<string, string>, ...headers },
            body: request.body.length > 0 ? request.body : undefined,
        }), response)
    })
    t.after(close)
    return { url: url + PREFIX + "/", seen }
}
