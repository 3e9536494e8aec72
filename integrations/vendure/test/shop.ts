// A holdfast cluster and a Vendure on loopback ports, with a proxy between them that can lose requests and answers.
import { Holdfast } from "@holdfast/client"
import { Demo, until } from "@holdfast/fixture"
import * as vendure from "@vendure/core"
import { StripePlugin } from "@vendure/payments-plugin/package/stripe/index.js"
import { once } from "node:events"
import http from "node:http"
import type { AddressInfo } from "node:net"
import { HoldfastPlugin } from "../src/index.js"
import { HoldfastLink } from "../src/link.js"
import { startStripe, STRIPE_ARGUMENTS } from "./stripe.js"

process.env.VENDURE_DISABLE_TELEMETRY = "true"
/** Vendure's public address in the gateway's configuration. A Browser goes to Vendure's port instead. */
const SHOP = "https://shop.example"
const cluster = new Demo()
const stripe = await startStripe()
// eslint-disable-next-line @typescript-eslint/no-explicit-any -- the answers of GraphQL and holdfastctl
export type Json = any

export function ctl(...args: string[]): Promise<Json> {
    return cluster.ctl(...args)
}

/** What the payment platform was asked to do, by order code. */
export const platform = new Map<string, string[]>()
const record = (order: vendure.Order, action: string) => platform.set(order.code, [...platform.get(order.code) ?? [], action])
const card = new vendure.PaymentMethodHandler({
    code: "card", description: [], args: {},
    createPayment: (_ctx, order, amount, _args, metadata) => {
        record(order, `${metadata.direct ? "charge" : "authorize"} ${amount}`)
        return { amount, state: metadata.direct ? "Settled" : "Authorized", metadata }
    },
    settlePayment: (_ctx, order, payment) => {
        if (payment.metadata.captureFails) return { success: false, errorMessage: "declined" }
        record(order, "capture")
        return { success: true }
    },
    cancelPayment: (_ctx, order) => (record(order, "void"), { success: true }),
    createRefund: (_ctx, _input, amount, order, payment) => {
        record(order, `refund ${amount}`)
        return { state: payment.metadata.slowRefund ? "Pending" : "Settled" }
    },
})

/** `away` drops every request. The others name the end of a path: its requests are dropped, or only their answers. */
export const network = { away: false, loseRequests: "", loseAnswers: "" }
const proxy = http.createServer((request, response) => {
    const matches = (end: string) => end !== "" && request.url!.endsWith(end)
    if (network.away || matches(network.loseRequests)) return void response.destroy()
    request.pipe(http.request(urls.holdfast + request.url, { method: request.method, headers: request.headers }, answer => {
        if (!matches(network.loseAnswers)) {
            return void answer.pipe(response.writeHead(answer.statusCode!, answer.headers))
        }
        answer.resume()
        response.destroy()
    }).on("error", () => response.destroy()))
})

/** A browser with its own session cookie. */
export class Browser {
    private cookies = new Map<string, string>()

    constructor(private api: "shop-api" | "admin-api") {}

    async get(url: string, init: RequestInit = {}): Promise<Response> {
        const headers = { "content-type": "application/json", cookie: [...this.cookies.values()].join("; ") }
        const response = await fetch(new URL(url.replace(SHOP, ""), urls.vendure), { ...init, headers, redirect: "manual" })
        for (const cookie of response.headers.getSetCookie()) this.cookies.set(cookie.split("=")[0]!, cookie.split(";")[0]!)
        return response
    }

    /** Returns the only field of the answer, and throws GraphQL's errors. */
    async ask(query: string): Promise<Json> {
        const answer: Json = await (await this.get(`/${this.api}`, { method: "POST", body: JSON.stringify({ query }) })).json()
        if (answer.errors) throw new Error(answer.errors[0].message)
        return Object.values(answer.data)[0]
    }
}

export const urls = { holdfast: "", vendure: "" }
export const admin = new Browser("admin-api")
/** The public listener with the shop's key, not through the proxy. */
export let holdfast: Holdfast
let app: Awaited<ReturnType<typeof vendure.bootstrap>> | undefined

async function listen(server: http.Server): Promise<number> {
    await once(server.listen(0, "127.0.0.1"), "listening")
    return (server.address() as AddressInfo).port
}

export async function start(): Promise<void> {
    await cluster.up({
        nodes: 3,
        format5: true,
        gatewayConfig: [`sign-in-url = ${SHOP}/holdfast/sign-in?sale={sale}`, `checkout-url = ${SHOP}/holdfast/checkout?order={token}`],
    })
    const { key } = await ctl("key", "add", "vendure", "shop")
    process.kill(cluster.pidOf("gateway"), "SIGHUP")
    await cluster.createDatabase("vendure")
    app = await vendure.bootstrap({
        apiOptions: { hostname: "127.0.0.1", port: 0 },
        authOptions: { requireVerification: false, superadminCredentials: { identifier: "anna", password: "test" } },
        dbConnectionOptions: { type: "postgres", url: cluster.postgresUrl("vendure"), synchronize: true },
        paymentOptions: { paymentMethodHandlers: [card] },
        schedulerOptions: { runTasksInWorkerOnly: false },
        logger: new vendure.DefaultLogger({ level: vendure.LogLevel.Error }),
        plugins: [vendure.DefaultSchedulerPlugin.init(), StripePlugin.init({}), HoldfastPlugin.init({
            url: cluster.url, apiUrl: `http://127.0.0.1:${await listen(proxy)}`, key,
            userSecret: cluster.secret("user-token"), checkoutSecret: cluster.secret("checkout"),
            signInUrl: "/storefront/sign-in?next={next}", checkoutUrl: "/storefront/checkout",
        })],
    })
    Object.assign(urls, { holdfast: cluster.url, vendure: await app.getUrl() })
    holdfast = new Holdfast({ url: cluster.url, token: key })
    await until("the gateway to accept the new key", () =>
        holdfast.call("listPayments", { query: { state: "to_return" } }).catch(() => undefined))

    await app.get(vendure.Populator).populateInitialData({
        defaultLanguage: vendure.LanguageCode.en, defaultZone: "Europe", collections: [],
        countries: [{ code: "DE", name: "Germany", zone: "Europe" }], taxRates: [{ name: "Standard", percentage: 19 }],
        shippingMethods: [{ name: "Parcel", price: 490 }],
        paymentMethods: [
            { name: "card", handler: { code: "card", arguments: [] } },
            { name: "stripe", handler: { code: "stripe", arguments: STRIPE_ARGUMENTS } },
        ],
    })
    await admin.ask(`mutation { login(username: "anna", password: "test") { __typename } }`)
}

/** Waits until the plug-in has handled every change of this order. */
export async function synchronized(orderId: string): Promise<void> {
    const links = app!.get(vendure.TransactionalConnection).rawConnection.getRepository(HoldfastLink)
    await until(`the order ${orderId} to be synchronized`, () => links.existsBy({ orderId, due: 0 }))
}

export const pruneOldOrder = () => cluster.pruneOldOrder()

/** Makes Vendure's order refer to another order of holdfast. */
export async function relink(reservationId: string, to: string): Promise<void> {
    await app!.get(vendure.TransactionalConnection).rawConnection.getRepository(HoldfastLink)
        .update({ reservationId }, { reservationId: to })
}

export async function stop(): Promise<void> {
    await app?.close()
    proxy.close().closeAllConnections()
    stripe.close().closeAllConnections()
    await cluster.stop()
}
