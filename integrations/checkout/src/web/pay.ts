/** The way from the sale page to Stripe, and back. */
import { setTimeout as sleep } from "node:timers/promises"
import { verifyOrderToken, type OrderToken, type Schemas } from "@holdfast/client"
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
import { Admission } from "./admission.js"
import { field, html, languageOf, sendNotFound, sendPage } from "./html.js"

type Order = Schemas["Order"]
type Claims = OrderToken & { isExpired?: boolean }
/** Where the buyer goes next, or how many others they wait behind. */
type Step = { target: string } | { ahead: number }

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

function claimsOf(service: Service, token: string): Promise<Claims | undefined> {
    return verifyOrderToken(token, service.config.holdfast.checkout_secret_file.all).catch((error: Error) => {
        // The library reports the expiry only if the signature and the type are valid.
        if (error.name === errors.JWTExpired.name) return { ...decodeJwt<OrderToken>(token), isExpired: true }
        service.log.info(`An order token was rejected. If every token is, check holdfast.checkout_secret_file. ${error.message}`)
        return undefined
    })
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
        if (service.stripeQueue.admitRead(order.user_id)) await requestPaymentJob(service, completed)
        return paying
    }
    const row = rows.at(-1)
    if (row?.state !== "open" || !row.url || !hasTermsOf(row, order)) return undefined
    if (!confirm || !service.stripeQueue.admitRead(order.user_id)) return row.url
    const reading = service.stripe.checkout.sessions.retrieve(row.id).catch(() => undefined)
    const session = await Promise.race([reading, sleep(CONFIRM_TIMEOUT_MS, undefined)])
    if (!session || session.status === "open") return row.url
    await sessionChanged(service, session)
    return session.status === "complete" ? paying : undefined
}

async function linger({ db }: Service, order: string): Promise<void> {
    const end = performance.now() + LINGER_MS
    while (performance.now() < end && (await findWait(db, order))?.state === "waiting") await sleep(LINGER_POLL_MS)
}

async function nextStep(service: Service, sale: Sale, claims: Claims, pressedAt: Date): Promise<Step> {
    const { db, config } = service
    const salePage = service.salePage(sale.id)
    let wait = await findWait(db, claims.order_id)
    // A token expires at the deadline that the order had when it was issued. The waiting page needs it beyond that time.
    const order = claims.isExpired && !wait ? undefined : await service.order(claims.order_id)
    if (!order || !isPayable(order) || order.user_id !== claims.sub) return { target: salePage }
    if (!wait || wait.state === "ended") {
        if (!await findBuyer(db, order.user_id)) return { target: `${config.url}/sign-in?sale=${encodeURIComponent(sale.id)}` }
        const target = await existingTarget(service, order, !service.stripeQueue.isBusy)
        if (target) return { target }
        await beginWait(service, order, wait, pressedAt, guardTime(sale, order))
        const ahead = await countAhead(db, order.order_id)
        if (ahead > LINGER_AHEAD_MAX) return { ahead }
        await linger(service, order.order_id)
        wait = await findWait(db, order.order_id)
    }
    if (wait?.state === "waiting") return { ahead: await countAhead(db, order.order_id) }
    if (wait?.state === "refused") {
        await endWait(db, wait, "ended")
        throw new Error(`A setting prevents the Checkout Session of the order ${order.order_id}.`)
    }
    return { target: await existingTarget(service, order, false) ?? salePage }
}

async function pay(service: Service, admission: Admission<Step>, request: Request, response: Response): Promise<void> {
    const pressedAt = new Date()
    const token = field(request, "order")
    const sale = await service.sales.get(claimedSale(token))
    const language = languageOf(request, sale)
    const words = WORDS[language].page
    if (!sale) return sendPage(response, 400, { language, heading: words.payEnded })
    const claims = await claimsOf(service, token)
    if (!claims) return response.redirect(303, service.salePage(sale.id))
    const step = await admission.run(`${claims.order_id} ${claims.sub}`, () => nextStep(service, sale, claims, pressedAt))
        ?? { ahead: admission.queued }
    if ("target" in step) return response.redirect(303, step.target)
    const seconds = REFRESH_MIN_S + Math.ceil(step.ahead / service.stripeQueue.perSecond)
    sendPage(response, 202, {
        language, sale, heading: words.payWaitTitle, body: html`<p role="status">${words.payWait(seconds)}</p>`,
        refreshSeconds: Math.min(seconds, REFRESH_MAX_S),
    })
}

async function paid(service: Service, request: Request, response: Response): Promise<void> {
    const id = field(request, "session")
    const [row] = /^\w+$/.test(id) ? await findSessions(service.db, "id", id) : []
    if (!row) return sendNotFound(request, response)
    // The buyer is often back before Stripe's event arrives.
    if (row.state === "open" && service.stripeQueue.admitRead(row.user_id)) await requestPaymentJob(service, row)
    response.redirect(303, `${service.salePage(row.sale_id)}?paying=${row.order_id}`)
}

export function payRoutes(service: Service): Router {
    const admission = new Admission<Step>()
    return Router()
        .get("/pay", (request, response) => pay(service, admission, request, response))
        .get("/paid", (request, response) => paid(service, request, response))
}
