// Checked by tsc and never run: what the types must allow and refuse.
import { isAmbiguous, type CallOptions, type Holdfast, type HoldfastEvent, type Schemas } from "../src/index.js"

const lines = [{ sku: "a", quantity: 1 }]

export async function calls(holdfast: Holdfast): Promise<unknown[]> {
    const placed: Schemas["OrderPlaced"] = await holdfast.placeOrder({ sale_id: "s", lines })
    // @ts-expect-error it can be an entry of the waiting line
    const either: Schemas["OrderPlaced"] = await holdfast.placeOrder({ sale_id: "s", lines, if_sold_out: "line" })
    const path = { order: placed.order_id }
    const order: Schemas["Order"] = await holdfast.call("getOrder", { path })
    const time: string = (await holdfast.call("getTime")).time
    const nothing: Promise<undefined> = holdfast.call("removeDenial", { path: { user: "u" } })
    await holdfast.call("refundOrder", { path })
    await holdfast.call("refundOrder", { path, body: { amount: 1 }, idempotencyKey: "k" })
    await holdfast.call("exchangeOrder", { path, body: { lines } })
    await holdfast.call("patchSale", { path: { sale: "s" }, body: { late_payment: null } })
    await holdfast.call("putSale", {
        path: { sale: "s" },
        body: { currency: "EUR", opens_at: time, closes_at: time, offers: [{ sku: "a", unit_price: 1 }] },
    })
    await holdfast.call("putSale", { path: { sale: "s" }, body: { catalogue: true, currency: "EUR" } })
    await holdfast.placeOrder({ sale_id: "s", lines: [{ sku: "a", quantity: 1, unit_price: 1 }] })
    // @ts-expect-error only a catalogue needs no times and offers
    await holdfast.call("putSale", { path: { sale: "s" }, body: { currency: "EUR" } })
    // @ts-expect-error a refund states no prices
    await holdfast.call("refundOrder", { path, body: { lines: [{ sku: "a", quantity: 1, unit_price: 1 }] } })
    // @ts-expect-error the path is missing
    await holdfast.call("getOrder")
    // @ts-expect-error the body is missing
    await holdfast.call("payOrder", { path })
    // @ts-expect-error the body has no such field
    await holdfast.call("exchangeOrder", { path, body: { line: lines } })
    // @ts-expect-error the route takes no key
    await holdfast.call("clearSale", { path: { sale: "s" }, idempotencyKey: "k" })
    // @ts-expect-error the query needs a state
    holdfast.list("listPayments")
    // @ts-expect-error it is no list
    holdfast.list("getTime")
    // @ts-expect-error an extra has an amount
    await holdfast.reportPayment({ type: "payment.succeeded", extras: [{ label: "Delivery" }] }, "")
    const units: number[] = []
    for await (const { lines } of holdfast.list("listOrders", { query: { status: ["paid"] } })) {
        units.push(...lines.map(line => line.quantity))
    }
    return [either, order, nothing, units]
}

export async function readsItsOwnSale(holdfast: Holdfast, options: CallOptions<"putSale">): Promise<[string, number]> {
    const same: Parameters<typeof holdfast.call<"putSale">>[1] = options
    await holdfast.call("putSale", same)
    return [options.body.closes_at, same.body.offers.length]
}

export async function readsTheShelf(holdfast: Holdfast): Promise<unknown[]> {
    const path = { sku: "a" }
    await holdfast.call("countStock", { path, body: { on_hand: 1, stock_version: 2 } })
    await holdfast.call("countStock", { path, body: { counted: 1 } })
    // @ts-expect-error only a shipment can be imported
    await holdfast.call("unshipOrder", { path: { order: "o" }, body: { imported: true } })
    const amounts: number[] = (await holdfast.call("listOrders")).items.map(order => order.amount)
    const changes: number[] = (await holdfast.call("listStockChanges", { path })).items.map(item => item.change)
    const moves = await holdfast.call("listStockChanges", { path, query: { shipments: true } })
    // @ts-expect-error a shipment has no change
    const sums: number[] = moves.items.map(item => item.change)
    return [amounts, changes, sums]
}

export function readsAmbiguity(error: unknown): number | undefined {
    if (!isAmbiguous(error)) return undefined
    if (error.problem.field === "amount") return error.problem.amount - error.problem.unassigned_amount
    // @ts-expect-error only the field amount comes with amounts
    const amount: number = error.problem.amount
    return error.problem.field === "shipped" ? error.problem.line : amount
}

export function narrows(event: HoldfastEvent): number | undefined {
    switch (event.type) {
    case "order.refunded":
        return event.lines[0]?.refunded_now
    case "order.shipped":
        return event.lines[0]?.shipped_now
    case "stock.low":
        // @ts-expect-error only stock.changed has it
        return event.change as number
    default:
        return undefined
    }
}
