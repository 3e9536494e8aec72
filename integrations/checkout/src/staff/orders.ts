/** An order of holdfast together with what this service knows about it: the payment, the recipient and the parcels. */
import type { Schemas } from "@holdfast/client"
import type { Queryable } from "../database.js"
import { articleNumbersOf, type ArticleNumbers } from "../drops/article-numbers.js"
import { PROGRESS, type Progress } from "../payments/debts.js"
import { LATE_REFUND } from "../payments/holds.js"
import { isFromTestMode, type Address, type Terms } from "../payments/sessions.js"
import type { Sale } from "../sales.js"
import type { Service } from "../service.js"
import { parseOrderId, Refusal } from "./input.js"
import type { Parcel } from "./parcels.js"
import { shippedUnits, withPredecessors, type Counts } from "./shipped-units.js"

export type Order = Schemas["Order"]

export const ALREADY_SHIPPED = "already shipped"

export interface OrderRecord {
    order: Order
    /** The order that has the payment. Unless there was an exchange, that is the order itself. */
    paid_with: string
    session_id: string | null
    payment_intent: string | null
    payer_id: string | null
    labels: Terms["labels"] | null
    hold: string | null
    progress: Progress | null
    /** Null if the order's user has never signed in, or was erased. */
    email: string | null
    address_id: string | null
    address: Address | null
    place_key: string | null
    shipped_at: Date | null
    parcels: Parcel[]
}

export interface OrderDetails extends OrderRecord {
    sale: Sale
    /** The order that `paid_with` names. */
    paid: Order
    isRefundable: boolean
    /** The shipped units among those that the order still has. */
    shipped: Counts
    /** Of the order's lines and the sale's offers. */
    articleNumbers: ArticleNumbers
}

export async function recordsOf(db: Queryable, orders: Order[]): Promise<OrderRecord[]> {
    // Subqueries keep the plan to index lookups, also while the statistics are still those from before the sale.
    // A late payment that the shop has accepted counts even before its job has noticed that.
    const { rows } = await db.query<Omit<OrderRecord, "order">>(`
        SELECT paid_with, payment.*, delivery.*,
               (SELECT email FROM checkout.buyers WHERE user_id = o.user_id),
               (SELECT shipped_at FROM checkout.shipments WHERE order_id = o.id),
               (SELECT coalesce(json_agg(json_build_object('tracking', tracking, 'carrier', carrier) ORDER BY tracking), '[]')
                FROM checkout.parcels WHERE order_id = o.id) AS parcels
        FROM unnest($1::text[], $2::text[], $3::text[], $4::text[]) WITH ORDINALITY AS o (id, paid_with, user_id, status, position)
        LEFT JOIN LATERAL (
            SELECT id AS session_id, payment_intent, user_id AS payer_id, terms->'labels' AS labels, hold, ${PROGRESS} AS progress
            FROM checkout.sessions
            WHERE order_id = paid_with AND (state = 'paid' OR o.status = 'paid' AND $5 = ANY (hold_causes))
            ORDER BY state <> 'paid' LIMIT 1) AS payment ON true
        LEFT JOIN LATERAL (
            SELECT id AS address_id, address, place_key FROM checkout.deliveries
            WHERE order_id = paid_with AND (user_id = o.user_id OR paid_with = o.id AND user_id = payer_id)
            ORDER BY address_id DESC LIMIT 1) AS delivery ON true
        ORDER BY position`,
    [orders.map(order => order.order_id), orders.map(order => order.paid_with ?? order.order_id),
        orders.map(order => order.user_id), orders.map(order => order.status), LATE_REFUND])
    return rows.map((row, index) => Object.assign(row, { order: orders[index]! }))
}

/** Newest first, and a page at a time, so that memory does not grow with the sale. */
export async function* listRecords(service: Service, sale: Pick<Sale, "id"> | undefined, status: Order["status"][]):
    AsyncGenerator<OrderRecord[]> {
    // With a status in the query, holdfast would read 20,000 orders for each page.
    const wanted = (orders: Order[]) => recordsOf(service.db, orders.filter(order => status.includes(order.status)))
    const read = (cursor?: string) =>
        service.holdfast.call("listOrders", { query: { sale_id: sale?.id, consistency: "strong", limit: 500, cursor } })
    let page = await read()
    while (page.next_cursor) {
        const [records, next] = await Promise.all([wanted(page.items), read(page.next_cursor)])
        yield records
        page = next
    }
    yield await wanted(page.items)
}

export async function detailsOf(service: Service, text: string): Promise<OrderDetails> {
    const id = parseOrderId(text)
    const order = id === undefined ? undefined : await service.order(id)
    const sale = order && await service.sales.get(order.sale_id)
    const paid = order?.paid_with ? await service.order(order.paid_with) : order
    if (!order || !sale || !paid) throw new Refusal("There is no such order.", 404)
    const [record] = await recordsOf(service.db, [order])
    const articleNumbers = await articleNumbersOf(service.db, [...order.lines, ...sale.offers])
    const shipped = await shippedUnits(service, service.db, order)
    return { ...record!, sale, paid, articleNumbers, shipped, isRefundable: await isRefundable(service, order) }
}

/** After an exchange, staff refund the newest order. Once that has ended, money that comes back is left with the first. */
async function isRefundable(service: Service, { status, replaced_by, paid_with }: Order): Promise<boolean> {
    if (status !== "paid") return false
    return !replaced_by || !paid_with && (await service.order(replaced_by))?.status === "refunded"
}

export async function newestOrder(service: Service, id: string): Promise<Order | undefined> {
    const order = await service.order(id)
    return order?.replaced_by ? newestOrder(service, order.replaced_by) : order
}

/** The units that have been neither refunded nor exchanged. */
export function unitsOf(order: Order): { sku: string, quantity: number }[] {
    return order.lines.map(({ sku, quantity, refunded = 0 }) => ({ sku, quantity: quantity - refunded }))
        .filter(line => line.quantity > 0)
}

/** Whether anything was shipped for this order, or for an earlier one that it replaces. The buyer may still have it. */
export async function hasShipment(service: Service, order: Order): Promise<boolean> {
    const ids = (await withPredecessors(service, order)).map(({ order_id }) => order_id)
    const { rowCount } = await service.db.query("SELECT FROM checkout.shipments WHERE order_id = ANY($1)", [ids])
    return Boolean(rowCount) || (await shippedUnits(service, service.db, order)).size > 0
}

export function isTestPayment({ session_id }: Pick<OrderRecord, "session_id">): boolean {
    return session_id !== null && isFromTestMode(session_id)
}

export function addressProblem(service: Service, { order, payer_id, address }: OrderRecord): string | undefined {
    if (address) return undefined
    if (payer_id && order.paid_with && payer_id !== order.user_id) return "handed over to another person: ask for the address"
    return service.config.stripe.countries.length > 0 ? "no address" : undefined
}

/** Why the warehouse must not ship a paid order. */
export function holdOf(service: Service, record: OrderRecord): string | undefined {
    if (record.shipped_at) return ALREADY_SHIPPED
    if (isTestPayment(record)) return "paid in Stripe's test mode"
    return record.hold ?? addressProblem(service, record)
}

export function statusOf({ order, shipped_at, hold }: OrderRecord): string {
    if (order.replaced_by) return "replaced"
    if (order.status === "refunded") return "refund recorded"
    if (order.status !== "paid") return order.status.replace("_", " ")
    if (shipped_at) return "shipped"
    return hold ? "on hold" : "paid"
}

export function decimalOf(amount: number, decimals = 2): string {
    return (amount / 10 ** decimals).toFixed(decimals)
}

export function moneyOf(amount: number, sale: Sale): string {
    return `${decimalOf(amount, sale.currency_decimals)} ${sale.currency}`
}
