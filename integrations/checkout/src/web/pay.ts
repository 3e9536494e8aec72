/** The way from the sale page to Stripe, and back. */
import { verifyOrderToken } from "@holdfast/client"
import { Router, type Request, type Response } from "express"
import { decodeJwt } from "jose"
import Stripe from "stripe"
import { findBuyer } from "../buyers.js"
import { ConfigError } from "../config.js"
import { withoutAddresses } from "../errors.js"
import { warnStaff } from "../mail/queue.js"
import { isPayable, openSession } from "../payments/open.js"
import { findSessions } from "../payments/sessions.js"
import type { Service } from "../service.js"
import { WORDS } from "../words/index.js"
import { field, languageOf, sendNotFound, sendPage } from "./html.js"

/** An expired token still tells which sale the buyer came from. It is not verified, so it grants nothing. */
function claimedSale(token: string): string {
    try {
        const sale = decodeJwt(token).sale_id
        return typeof sale === "string" ? sale : ""
    } catch {
        return ""
    }
}

/** Whether the cause is in the settings of the service, the sale or the Stripe account. */
function isLasting(error: Error): boolean {
    return error instanceof ConfigError
        || error instanceof Stripe.errors.StripeError && [400, 401, 403].includes(error.statusCode ?? 0)
}

async function pay(service: Service, request: Request, response: Response): Promise<void> {
    const token = field(request, "order")
    const sale = await service.sales.get(claimedSale(token))
    if (!sale) {
        const language = languageOf(request)
        return sendPage(response, 400, { language, heading: WORDS[language].page.payEnded })
    }
    const claims = await verifyOrderToken(token, service.config.holdfast.checkout_secret_file.all).catch((error: Error) => {
        service.log.info(`An order token was rejected. If every token is, check holdfast.checkout_secret_file. ${error.message}`)
    })
    const order = claims && await service.order(claims.order_id)
    if (!order || !isPayable(order) || order.user_id !== claims.sub) return response.redirect(303, service.salePage(sale.id))
    const buyer = await findBuyer(service.db, order.user_id)
    if (!buyer) return response.redirect(303, `/sign-in?sale=${encodeURIComponent(sale.id)}`)
    const url = await openSession(service, sale, order, buyer).catch(async (error: Error) => {
        if (isLasting(error)) await warnStaff(service, `pay ${sale.id}`,
            `A buyer could not pay in the sale ${sale.id}, and others may not be able to either: ${withoutAddresses(error)}`)
        throw error
    })
    response.redirect(303, url ?? `${service.salePage(sale.id)}?paying=${order.order_id}`)
}

async function paid(service: Service, request: Request, response: Response): Promise<void> {
    const id = field(request, "session")
    const [row] = /^\w+$/.test(id) ? await findSessions(service.db, "id", id) : []
    if (!row) return sendNotFound(request, response)
    // The buyer is often back before Stripe's event arrives.
    if (row.state === "open") await service.jobs.request(service.db, "payment", row.id)
    response.redirect(303, `${service.salePage(row.sale_id)}?paying=${row.order_id}`)
}

export function payRoutes(service: Service): Router {
    return Router()
        .get("/pay", (request, response) => pay(service, request, response))
        .get("/paid", (request, response) => paid(service, request, response))
}
