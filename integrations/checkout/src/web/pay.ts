/** The way from the sale page to Stripe, and back. */
import { setTimeout as sleep } from "node:timers/promises"
import { verifyOrderToken, type Schemas } from "@holdfast/client"
import { Router, type Request, type Response } from "express"
import { decodeJwt, errors } from "jose"
import { findBuyer } from "../buyers.js"
import { guardTime } from "../payments/deadline.js"
import { isPayable } from "../payments/open.js"
import {
    findSessions, hasTermsOf, isLeftFromTestMode, isUnread, requestPaymentJob, sessionChanged,
} from "../payments/sessions.js"
import { beginWait, countAhead, endWait, findWait } from "../payments/waits.js"
import type { Sale } from "../sales.js"
import type { Service } from "../service.js"
import { WORDS } from "../words/index.js"
import { field, html, languageOf, sendNotFound, sendPage } from "./html.js"

type Order = Schemas["Order"]

/** With few buyers ahead, a request waits briefly for its session, so that they see no waiting page. */
const LINGER_AHEAD_MAX = 16
const LINGER_MS = 3000
const LINGER_POLL_MS = 50
const CONFIRM_TIMEOUT_MS = 10_000
const REFRESH_MIN_S = 2
const REFRESH_MAX_S = 10

/** An expired token still tells which sale the buyer came from. It is not verified, so it grants nothing. */
function claimedSale(token: string): string {
    try {
        const sale = decodeJwt(token).sale_id
        return typeof sale === "string" ? sale : ""
    } catch {
        return ""
    }
}

/** A token expires at the deadline that the order had when it was issued. The waiting page needs it beyond that time. */
async function orderOf(service: Service, token: string): Promise<Order | undefined> {
    const claims = await verifyOrderToken(token, service.config.holdfast.checkout_secret_file.all).catch(async (error: Error) => {
        // The library reports the expiry only if the signature and the type are valid.
        const expired = error.name === errors.JWTExpired.name ? decodeJwt<{ order_id: string }>(token) : undefined
        if (expired && await findWait(service.db, expired.order_id)) return expired
        service.log.info(`An order token was rejected. If every token is, check holdfast.checkout_secret_file. ${error.message}`)
    })
    const order = claims && await service.order(claims.order_id)
    return order?.user_id === claims?.sub ? order : undefined
}

/**
 * Where the order's sessions lead the buyer, or nothing if a new session is needed. With `confirm`, it asks Stripe whether
 * the session is still open. That is optional, because Stripe's page does not take a second payment.
 */
async function existingTarget(service: Service, order: Order, confirm: boolean): Promise<string | undefined> {
    const paying = `${service.salePage(order.sale_id)}?paying=${order.order_id}`
    const rows = (await findSessions(service.db, "order_id", order.order_id)).filter(row => !isLeftFromTestMode(service, row.id))
    // The order of a paid session is payable again only if holdfast has lost the payment in a restore.
    const completed = rows.find(row => row.state === "pending" || row.state === "paid" || isUnread(row))
    if (completed) {
        await requestPaymentJob(service, completed)
        return paying
    }
    const row = rows.at(-1)
    if (row?.state !== "open" || !row.url || !hasTermsOf(row, order)) return undefined
    if (!confirm) return row.url
    const reading = service.stripe.checkout.sessions.retrieve(row.id).catch(() => undefined)
    const session = await Promise.race([reading, sleep(CONFIRM_TIMEOUT_MS, undefined)])
    if (!session || session.status === "open") return row.url
    await sessionChanged(service, session)
    return session.status === "complete" ? paying : undefined
}

async function linger({ db }: Service, order: string): Promise<void> {
    if (await countAhead(db, order) > LINGER_AHEAD_MAX) return
    const end = performance.now() + LINGER_MS
    while (performance.now() < end && (await findWait(db, order))?.state === "waiting") await sleep(LINGER_POLL_MS)
}

/** Where the buyer goes next, or nothing while they have to wait. */
async function nextTarget(service: Service, sale: Sale, order: Order): Promise<string | undefined> {
    let wait = await findWait(service.db, order.order_id)
    if (!wait || wait.state === "ended") {
        const target = await existingTarget(service, order, !service.stripeQueue.isBusy)
        if (target) return target
        await beginWait(service, order, wait, guardTime(sale, order))
        await linger(service, order.order_id)
        wait = await findWait(service.db, order.order_id)
    }
    if (wait?.state === "waiting") return undefined
    if (wait?.state === "refused") {
        await endWait(service.db, wait, "ended")
        throw new Error(`A setting prevents the Checkout Session of the order ${order.order_id}.`)
    }
    return await existingTarget(service, order, false) ?? service.salePage(sale.id)
}

async function pay(service: Service, request: Request, response: Response): Promise<void> {
    const token = field(request, "order")
    const sale = await service.sales.get(claimedSale(token))
    if (!sale) {
        const language = languageOf(request)
        return sendPage(response, 400, { language, heading: WORDS[language].page.payEnded })
    }
    const order = await orderOf(service, token)
    if (!order || !isPayable(order)) return response.redirect(303, service.salePage(sale.id))
    const buyer = await findBuyer(service.db, order.user_id)
    if (!buyer) return response.redirect(303, `${service.config.url}/sign-in?sale=${encodeURIComponent(sale.id)}`)
    const target = await nextTarget(service, sale, order)
    if (target) return response.redirect(303, target)
    const seconds = REFRESH_MIN_S + Math.ceil(await countAhead(service.db, order.order_id) / service.stripeQueue.perSecond)
    const words = WORDS[buyer.language].page
    sendPage(response, 202, {
        language: buyer.language, sale, heading: words.payWaitTitle, body: html`<p role="status">${words.payWait(seconds)}</p>`,
        refreshSeconds: Math.min(seconds, REFRESH_MAX_S),
    })
}

async function paid(service: Service, request: Request, response: Response): Promise<void> {
    const id = field(request, "session")
    const [row] = /^\w+$/.test(id) ? await findSessions(service.db, "id", id) : []
    if (!row) return sendNotFound(request, response)
    // The buyer is often back before Stripe's event arrives.
    if (row.state === "open") await requestPaymentJob(service, row)
    response.redirect(303, `${service.salePage(row.sale_id)}?paying=${row.order_id}`)
}

export function payRoutes(service: Service): Router {
    return Router()
        .get("/pay", (request, response) => pay(service, request, response))
        .get("/paid", (request, response) => paid(service, request, response))
}
