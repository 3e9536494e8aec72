/** Finding orders. The service's tables lead to buyers or payments, and holdfast has their orders. */
import { HoldfastError } from "@holdfast/client"
import { normalizeAddress } from "../address.js"
import type { Service } from "../service.js"
import { addMissingKeys } from "./addresses.js"
import { fold, parseOrderId } from "./input.js"
import { recordsOf, type Order, type OrderRecord } from "./orders.js"
import { trackingKey } from "./parcels.js"

export interface Results {
    records: OrderRecord[]
    more: boolean
}

/** One order, or all orders of a user. */
interface Match {
    order_id?: string | null
    user_id?: string | null
}

const MATCHES_PER_PAGE = 25
const ORDERS_PER_MATCH = 100
/** One user ID can own all carts of a catalogue. */
const SKIPPED_CARTS_MAX = 2000

async function listOrders(service: Service, query: { user_id: string } | { reference: string }): Promise<Order[]> {
    const orders = []
    let carts = 0
    try {
        for await (const order of service.holdfast.list("listOrders", { query })) {
            if (await service.sales.isCatalogue(order.sale_id)) carts++
            else orders.push(order)
            if (orders.length === ORDERS_PER_MATCH || carts === SKIPPED_CARTS_MAX) break
        }
    } catch (error) {
        // Not every text can be a user ID or a reference.
        if (!(error instanceof HoldfastError && error.code === "INVALID_REQUEST")) throw error
    }
    return orders
}

/** An order comes with the one that has replaced it. */
async function ordersOf(service: Service, { order_id, user_id }: Match): Promise<Order[]> {
    if (user_id) return listOrders(service, { user_id })
    const order = order_id && await service.order(order_id)
    if (!order || await service.sales.isCatalogue(order.sale_id)) return []
    const successor = order.replaced_by && await service.order(order.replaced_by)
    return successor ? [successor, order] : [order]
}

async function find(service: Service, page: number, query: string, values: unknown[], exact: Order[] = []): Promise<Results> {
    await addMissingKeys(service.db)
    const { rows } = await service.db.query<Match>(`${query} LIMIT ${MATCHES_PER_PAGE + 1} OFFSET $${values.length + 1}`,
        [...values, page * MATCHES_PER_PAGE])
    const found = await Promise.all(rows.slice(0, MATCHES_PER_PAGE).map(match => ordersOf(service, match)))
    const unique = new Map([...exact, ...found.flat()].map(order => [order.order_id, order]))
    return { records: await recordsOf(service.db, [...unique.values()]), more: rows.length > MATCHES_PER_PAGE }
}

/** The words of a name match in any sequence. A part of a name or of a mail address is enough. */
export async function findByText(service: Service, text: string, page: number): Promise<Results> {
    const exact = page > 0 ? [] : await Promise.all([ordersOf(service, { order_id: parseOrderId(text) }),
        listOrders(service, { user_id: text }), listOrders(service, { reference: text })])
    // Mail programs copy an address as "Name <address>".
    const email = normalizeAddress(/<(.*)>/.exec(text)?.[1] ?? text)
    const words = fold(text) ? fold(text).split(" ").map(word => `%${word}%`) : null
    // Most people who sign in order nothing, so a part of a mail address finds only those who went to pay.
    return find(service, page, `
        SELECT user_id, order_id FROM (
            SELECT 1 AS rank, user_id, NULL AS order_id FROM checkout.buyers WHERE email = $2 OR mailbox = checkout.mailbox_of($2)
            UNION ALL SELECT 1, NULL, order_id FROM checkout.sessions WHERE payment_intent = $1
            UNION ALL SELECT 1, NULL, order_id FROM checkout.parcels
                WHERE ltrim(upper(translate(tracking, ' -', '')), '0') = nullif($4, '')
            UNION ALL SELECT 2, user_id, NULL FROM checkout.addresses WHERE name_key LIKE ALL ($3)
            UNION ALL SELECT 3, user_id, NULL FROM checkout.buyers
                WHERE strpos(email, lower($1)) > 0 AND user_id IN (SELECT user_id FROM checkout.sessions)) AS matches
        GROUP BY user_id, order_id ORDER BY min(rank), user_id, order_id`,
    [text, email, words, trackingKey({ tracking: text })], exact.flat())
}

export function findHeld(service: Service, page: number): Promise<Results> {
    return find(service, page,
        "SELECT order_id FROM checkout.sessions WHERE hold IS NOT NULL AND state = 'paid' ORDER BY order_id DESC", [])
}

/** Orders whose address another buyer has used in the same sale, address by address, and the newest first. */
export function findSharedAddresses(service: Service, place: string, page: number): Promise<Results> {
    return find(service, page, `
        SELECT unnest(orders) AS order_id FROM (
            SELECT array_agg(order_id ORDER BY order_id) AS orders, max(order_id) AS newest FROM checkout.deliveries
            WHERE place_key = coalesce($1, place_key) GROUP BY place_key, sale_id HAVING min(user_id) <> max(user_id)) AS places
        ORDER BY newest DESC, order_id`, [place || null])
}
