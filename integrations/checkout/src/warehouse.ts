/** The warehouse list: one row for each order line that is to be shipped, with the address of its payment. */
import type { Schemas } from "@holdfast/client"
import { stringify } from "csv-stringify/sync"
import { isFromTestMode, type Address } from "./payments/sessions.js"
import type { Sale } from "./sales.js"
import type { Service } from "./service.js"

const COLUMNS = ["order_id", "paid_with", "replaces", "sku", "title", "quantity", "name", "line1", "line2", "postal_code",
    "city", "state", "country", "email", "delivery", "hold"] as const

type Row = Partial<Record<typeof COLUMNS[number], string | number | null>>

interface Payment {
    id: string
    order_id: string
    user_id: string
    hold: string | null
    address: Address | null
    email: string | null
}

/**
 * A spreadsheet runs a cell that starts with one of these signs as a formula, so they get an apostrophe. Where the list
 * separator is a semicolon, a spreadsheet also starts a cell after each one, even within quotes.
 */
export function inert(text: string): string {
    return text.replace(/[\p{Cc}\u2028\u2029]+/gu, " ").replace(/(^|;)([\s"]*)(?=[=+\-@＝＋－＠])/g, "$1$2'")
}

function rowsOf(service: Service, sale: Sale, order: Schemas["Order"], payment: Payment | undefined): Row[] {
    const handedOver = payment !== undefined && order.paid_with !== undefined && payment.user_id !== order.user_id
    const address = handedOver ? undefined : payment?.address
    const hold = [
        payment && isFromTestMode(payment.id) && "paid in Stripe's test mode",
        payment?.hold,
        handedOver && "handed over to another person: ask for the address",
        !address && service.config.stripe.countries.length > 0 && "no address",
    ].find(reason => typeof reason === "string")
    return order.lines.map(({ sku, quantity, refunded = 0 }) => ({
        order_id: order.order_id, paid_with: order.paid_with, replaces: order.replaces,
        sku, title: sale.offers.find(offer => offer.sku === sku)?.title, quantity: quantity - refunded,
        ...address, email: handedOver ? null : payment?.email, hold,
    })).filter(row => row.quantity > 0)
}

/** The whole file is made before any of it is delivered, so that an error cannot leave a list that looks complete. */
export async function warehouseList(service: Service, sale: Sale): Promise<string> {
    const orders: Schemas["Order"][] = []
    const query = { sale_id: sale.id, status: ["paid" as const], consistency: "strong" as const, limit: 500 }
    for await (const order of service.holdfast.list("listOrders", { query })) if (!order.rehearsal) orders.push(order)
    const { rows: payments } = await service.db.query<Payment>(`
        SELECT id, order_id, sessions.user_id, hold, address, email FROM checkout.sessions
        LEFT JOIN checkout.addresses ON session_id = id LEFT JOIN checkout.buyers ON buyers.user_id = sessions.user_id
        WHERE sale_id = $1 AND state = 'paid'`, [sale.id])
    const byOrder = new Map(payments.map(payment => [payment.order_id, payment]))
    const rows = orders.reverse().flatMap(order => rowsOf(service, sale, order, byOrder.get(order.paid_with ?? order.order_id)))
    return stringify(rows, { header: true, columns: COLUMNS, bom: true, record_delimiter: "windows", cast: { string: inert } })
}
