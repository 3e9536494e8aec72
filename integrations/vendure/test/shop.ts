// A holdfast cluster and a Vendure on loopback ports, with a proxy between them that can lose requests and answers.
import { Holdfast } from "@holdfast/client"
import { Demo, until } from "@holdfast/fixture"
import * as vendure from "@vendure/core"
import { once } from "node:events"
import http from "node:http"
import type { AddressInfo } from "node:net"
import pg from "pg"
import type { Options } from "../src/options.js"
import { HoldfastLink } from "../src/link.js"
import { type Settings, startVendure } from "./config.js"
import { startStripe } from "./stripe.js"

export { platform } from "./config.js"
/** Vendure's public address in the gateway's configuration. A Browser goes to Vendure's port instead. */
const SHOP = "https://shop.example"
export const cluster = new Demo()
const stripe = await startStripe()
// eslint-disable-next-line @typescript-eslint/no-explicit-any -- the answers of GraphQL and holdfastctl
export type Json = any

export function ctl(...args: string[]): Promise<Json> {
    return cluster.ctl(...args)
}

/** The proxy's path for the administration listener. */
const ADMIN = "/administration"
/** `away` drops every request. The others name the end of a path: its requests are dropped, or only their answers. */
export const network = { away: false, loseRequests: "", loseAnswers: "" }
/** The paths of all PUT requests. */
export const written = new Set<string>()
const proxy = http.createServer((request, response) => {
    if (request.method === "PUT") written.add(request.url!)
    const matches = (end: string) => end !== "" && request.url!.endsWith(end)
    if (network.away || matches(network.loseRequests)) return void response.destroy()
    const url = request.url!.startsWith(ADMIN) ? cluster.adminUrl + request.url!.slice(ADMIN.length) : cluster.url + request.url
    request.pipe(http.request(url, { method: request.method, headers: request.headers }, answer => {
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

    /** The Vendure process that it talks to, if not the first. */
    server: string | undefined

    /** That of the page whose script sends the requests, if it is not Vendure's. */
    origin: string | undefined

    constructor(private api: "shop-api" | "admin-api") {}

    async get(url: string, init: RequestInit = {}): Promise<Response> {
        const headers = {
            "content-type": "application/json", cookie: [...this.cookies.values()].join("; "), ...this.origin && { origin: this.origin },
        }
        const response = await fetch(new URL(url.replace(SHOP, ""), this.server ?? urls.vendure),
            { ...init, headers, redirect: "manual" })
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

/** Starts holdfast, and returns the plug-in's options for drops or for carts. */
export async function startHoldfast(uses: "drops" | "carts", nodeConfig: string[] = []): Promise<Options> {
    await cluster.up({
        nodes: 3,
        nodeConfig,
        gatewayConfig: [`sign-in-url = ${SHOP}/holdfast/sign-in?sale={sale}`, `checkout-url = ${SHOP}/holdfast/checkout?order={token}`],
    })
    await ctl("cluster", "format", "raise", "--to", "10", "--yes")
    const warehouseKey = (await ctl("key", "add", "vendure-warehouse", "warehouse")).key
    const { key } = await ctl("key", "add", "vendure-shop", "shop")
    process.kill(cluster.pidOf("gateway"), "SIGHUP")
    urls.holdfast = cluster.url
    holdfast = new Holdfast({ url: cluster.url, token: key })
    await until("the gateway to accept the new key", () =>
        holdfast.call("listPayments", { query: { state: "to_return" } }).catch(() => undefined))
    const addresses = { url: cluster.url, apiUrl: `http://127.0.0.1:${await listen(proxy)}` }
    if (uses === "drops") return { ...addresses, key, ...dropOptions() }
    await ctl("sale", "put", "shop", "--catalogue", "--currency", "EUR")
    return { ...addresses, key, carts: { sale: "shop", adminUrl: addresses.apiUrl + ADMIN, warehouseKey } }
}

export function dropOptions() {
    return {
        userSecret: cluster.secret("user-token"), checkoutSecret: cluster.secret("checkout"),
        signInUrl: "/storefront/sign-in?next={next}", checkoutUrl: "/storefront/checkout",
    }
}

let database: pg.Client | undefined

/** Creates the database that `sql` then uses, and returns its URL. */
export async function createDatabase(name = "vendure", template?: string): Promise<string> {
    await database?.end()
    await cluster.createDatabase(name, template)
    database = new pg.Client(cluster.postgresUrl(name))
    await database.connect()
    return cluster.postgresUrl(name)
}

export async function sql(statement: string, ...values: unknown[]): Promise<Json[]> {
    return (await database!.query(statement, values)).rows
}

/** Makes the order's notes and payments older, and its retries due that much earlier. The clocks and holdfast stay as they are. */
export async function passTime(orderId: string, ms: number): Promise<void> {
    const earlier = `- interval '${ms} milliseconds'`
    const [{ has_carts }] = await sql("SELECT to_regclass('holdfast_change') IS NOT NULL AS has_carts")
    await database!.query(`UPDATE holdfast_link SET "retryAtMs" = "retryAtMs" - ${ms} WHERE "orderId" = ${orderId};
        UPDATE history_entry SET "createdAt" = "createdAt" ${earlier} WHERE "orderId" = ${orderId};
        UPDATE payment SET "createdAt" = "createdAt" ${earlier} WHERE "orderId" = ${orderId}`)
    if (!has_carts) return
    await sql(`UPDATE holdfast_change SET "retryAtMs" = "retryAtMs" - ${ms} WHERE kind = 'repayment' AND subject = $1`, orderId)
}

export async function signInStaff(): Promise<void> {
    await admin.ask(`mutation { login(username: "anna", password: "test") { __typename } }`)
}

/** Starts a new Vendure in this process. */
export async function start(options: Options, settings: Partial<Settings> = {}): Promise<void> {
    app = await startVendure({ databaseUrl: await createDatabase(), holdfast: options, isNew: true, runsTasks: true, ...settings })
    urls.vendure = await app.getUrl()
    await signInStaff()
}

/** A service of the Vendure in this process. */
export function service<Service>(type: vendure.Type<Service>): Service {
    return app!.get(type)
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
    await database?.end()
    proxy.close().closeAllConnections()
    stripe.close().closeAllConnections()
    await cluster.stop()
}
