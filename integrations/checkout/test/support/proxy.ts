// Passes the service's requests on to the real gateway, so that a test can act before or after holdfast executes one.
import { createServer, type IncomingHttpHeaders, type IncomingMessage, request as forward, type ServerResponse } from "node:http"
import { buffer } from "node:stream/consumers"
import { listen } from "./ports.js"

/** It is awaited. With "disconnect", the request goes no further, or its answer is lost. It may change the request's headers. */
export type ProxyHook = (when: "before" | "after", body: string, headers: IncomingHttpHeaders) =>
    "disconnect" | void | Promise<"disconnect" | void>

export class GatewayProxy {
    url = ""
    private readonly hooks = new Set<ProxyHook>()
    private readonly server = createServer({ keepAliveTimeout: 600_000 }, (request, response) => {
        this.pass(request, response).catch(() => response.destroy())
    })

    private constructor(private readonly gateway: string) {}

    static async start(gateway: string): Promise<GatewayProxy> {
        const proxy = new GatewayProxy(gateway)
        proxy.url = `http://127.0.0.1:${await listen(proxy.server)}`
        return proxy
    }

    /** Applies to every request until the returned function is called. */
    hook(hook: ProxyHook): () => void {
        this.hooks.add(hook)
        return () => void this.hooks.delete(hook)
    }

    stop(): void {
        this.server.close()
        this.server.closeAllConnections()
    }

    private async runHooks(when: "before" | "after", body: Buffer, headers: IncomingHttpHeaders): Promise<void> {
        for (const hook of this.hooks) if (await hook(when, body.toString(), headers)) throw new Error("a hook ended the request")
    }

    private async pass(request: IncomingMessage, response: ServerResponse): Promise<void> {
        const body = await buffer(request), { method, headers } = request
        await this.runHooks("before", body, headers)
        const answer = await new Promise<IncomingMessage>((resolve, reject) =>
            forward(this.gateway + request.url, { method, headers }, resolve).on("error", reject).end(body))
        const content = await buffer(answer)
        await this.runHooks("after", body, headers)
        response.writeHead(answer.statusCode ?? 502, answer.headers).end(content)
    }
}
