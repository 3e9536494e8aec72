// What needs no cluster.
import assert from "node:assert/strict"
import { execFileSync } from "node:child_process"
import { once } from "node:events"
import { setGlobalProxyFromEnv } from "node:http"
import { createSecureServer } from "node:http2"
import https from "node:https"
import { createRequire } from "node:module"
import type { AddressInfo, Socket } from "node:net"
import { test } from "node:test"
import { getCACertificates, setDefaultCACertificates } from "node:tls"
import { SignJWT } from "jose"
import { Webhook } from "standardwebhooks"
import { Holdfast, signUserToken, verifyOrderToken, verifyWebhook } from "../src/index.js"
import { serve } from "./support/http.js"

const SECRET = "s".repeat(32)

test("a CommonJS program can load the package", () => {
    assert.equal((createRequire(import.meta.url)("@holdfast/client") as { Holdfast: unknown }).Holdfast, Holdfast)
})

test("wrong options are refused without showing a secret", () => {
    const hidden = (error: Error): boolean => error instanceof TypeError && !error.message.includes("hush")
    for (const url of ["", "localhost:8080", "ftp://shop.example", "https://a:hush@shop.example", "https://shop.example/?a"]) {
        assert.throws(() => new Holdfast({ url }), hidden)
    }
    for (const token of ["", "hush\nhush"]) {
        assert.throws(() => new Holdfast({ url: "https://shop.example", token }), hidden)
    }
    for (const timeoutMs of [0, NaN, Infinity]) {
        assert.throws(() => new Holdfast({ url: "https://shop.example", timeoutMs }), RangeError)
    }
})

test("an untrusted certificate fails at the first attempt, and is no unknown outcome", async t => {
    const pem = execFileSync("sh", ["-c", "openssl req -x509 -newkey ed25519 -nodes -subj /CN=x -keyout - 2>/dev/null"])
    let connections = 0
    const server = https.createServer({ key: pem, cert: pem }).on("connection", () => connections++).listen(0, "127.0.0.1")
    t.after(() => server.close())
    await once(server, "listening")
    const holdfast = new Holdfast({ url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`, token: undefined })
    await assert.rejects(holdfast.placeOrder({ sale_id: "a", lines: [] }), { name: "Error", message: /self-signed/ })
    assert.equal(connections, 1)
})

test("a connection that falls silent is not used again, even if the server offers HTTP/2", async t => {
    const pem = execFileSync("sh", ["-c",
        "openssl req -x509 -newkey ed25519 -nodes -subj /CN=x -addext subjectAltName=IP:127.0.0.1 -keyout - 2>/dev/null"])
    const authorities = getCACertificates(), sockets: Socket[] = []
    let silentPort: number | undefined
    const server = createSecureServer({ key: pem, cert: pem, allowHTTP1: true }, (request, response) => {
        silentPort ??= request.socket.remotePort
        if (request.socket.remotePort !== silentPort) response.writeHead(204).end()
    }).on("connection", (socket: Socket) => sockets.push(socket)).listen(0, "127.0.0.1")
    setDefaultCACertificates([pem])
    t.after(() => {
        setDefaultCACertificates(authorities)
        server.close()
        for (const socket of sockets) socket.destroy()
    })
    await once(server, "listening")
    const holdfast = new Holdfast({ url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`, timeoutMs: 2000 })
    await assert.rejects(holdfast.call("removeDenial", { path: { user: "ada" } }), { name: "OutcomeUnknownError" })
    await holdfast.call("removeDenial", { path: { user: "ada" } })
})

test("a proxy that the program has set for fetch applies", async t => {
    const gateway = await serve((_, response) => response.writeHead(500).end())
    const proxy = await serve((_, response) => response.writeHead(204).end())
    t.after(gateway.close)
    t.after(proxy.close)
    t.after(setGlobalProxyFromEnv({ http_proxy: proxy.url }))
    await new Holdfast({ url: gateway.url, timeoutMs: 5000 }).call("removeDenial", { path: { user: "ada" } })
})

test("the program can replace fetch with that of undici 7 or earlier", async t => {
    type Dispatcher = NonNullable<RequestInit["dispatcher"]>
    const gateway = await serve((_, response) => response.writeHead(204).end())
    t.after(gateway.close)
    // Those versions pass a handler with these methods, which the dispatcher of Node.js 26 refuses.
    t.mock.method(globalThis, "fetch", (url: string, { method, dispatcher }: RequestInit) => new Promise((resolve, onError) => {
        const onHeaders = (status: number) => resolve(new Response(null, { status }))
        const handler = { onConnect() {}, onHeaders, onData() {}, onComplete() {}, onError }
        const target = dispatcher ?? Reflect.get(globalThis, Symbol.for("undici.globalDispatcher.1")) as Dispatcher
        target.dispatch({ origin: gateway.url, path: new URL(url).pathname, method: method! }, handler as object)
    }))
    await new Holdfast({ url: gateway.url, timeoutMs: 5000 }).call("removeDenial", { path: { user: "ada" } })
})

test("a call that cannot be right is not sent", async t => {
    let requests = 0
    const { url, close } = await serve((_, response) => response.writeHead(204).end(() => requests++))
    t.after(close)
    const holdfast = new Holdfast({ url })
    for (const user of ["", ".", "..", undefined as never]) {
        await assert.rejects(holdfast.call("removeDenial", { path: { user } }), /path.user must be an ID/)
    }
    await assert.rejects(holdfast.call("constructor" as "getTime"), /no operation/)
    await assert.rejects(holdfast.call("clearSale", { path: { sale: "a" }, idempotencyKey: "k" as never }), /takes no/)
    assert.equal(requests, 0)
})

test("a user token needs a user and a secret that a gateway can have", async () => {
    await assert.rejects(signUserToken("", SECRET), /userId/)
    for (const secret of ["short", "s".repeat(129), `${SECRET}\n${SECRET}\n`]) {
        await assert.rejects(signUserToken("ann", secret), /one line of 32 to 128 bytes/)
    }
})

test("an expired order token is refused", async () => {
    const claims = { order_id: "00000G0008041", sale_id: "a", sub: "ann", amount: 1, currency: "EUR", exp: 1 }
    const token = await new SignJWT(claims).setProtectedHeader({ alg: "HS256", typ: "order+jwt" }).sign(Buffer.from(SECRET))
    await assert.rejects(verifyOrderToken(token, [SECRET, "x".repeat(32)]), { code: "ERR_JWT_EXPIRED" })
})

test("an old webhook is refused", () => {
    const secret = "whsec_" + SECRET
    const signature = new Webhook(secret).sign("a", new Date(1000), "{}")
    const headers = { "webhook-id": "a", "webhook-timestamp": "1", "webhook-signature": signature }
    assert.throws(() => verifyWebhook("{}", headers, secret), /too old/)
})
