// Compares Stripe, holdfast, the inbox and the warehouse list with each other, and with what each winner did.
import assert from "node:assert/strict"
import { parse } from "csv-parse/sync"
import { type Mail, type Shop, STAFF } from "../support/index.js"
import type { Winner } from "./winners.js"

/** A mail that was sent twice has the same Message-ID, and mail programs show it once. */
export function distinct(mails: Mail[]): Mail[] {
    return [...new Map(mails.map(mail => [mail.messageId, mail])).values()]
}

/** Equal sums would not notice a refund that was made twice and reported twice, so each buyer's money is checked too. */
export async function checkMoney(shop: Shop, winners: Winner[]): Promise<number> {
    await shop.assertBalanced()
    for (const { visitor, order, fate, kept, refunds } of winners) {
        const payments = shop.stripe.sessions.ofBuyer(visitor.email).flatMap(({ payment }) => payment ?? [])
        assert.deepEqual({
            order, fate, kept: payments.reduce((sum, payment) => sum + payment.balance, 0),
            refunds: payments.flatMap(payment => payment.refunds).length,
        }, { order, fate, kept, refunds })
    }
    const balance = winners.reduce((sum, winner) => sum + winner.kept, 0)
    assert.deepEqual([...shop.stripe.payments.balance()], [["eur", balance]])
    assert.deepEqual((await shop.admin.call("listPayments", { query: { state: "to_return" } })).items, [], "payments to return")
    return balance
}

export async function checkUnits(shop: Shop, sale: string, stock: Map<string, number>, winners: Winner[]): Promise<void> {
    for (const [sku, units] of stock) {
        const count = (unit: Winner["unit"]) => winners.filter(winner => winner.sku === sku && winner.unit === unit).length
        const { available, reserved, sold } =
            await shop.admin.call("getSku", { path: { sku }, query: { consistency: "strong" } })
        assert.deepEqual({ sku, available, reserved, sold, given: count("shipped") + count("written off") },
            { sku, available: 0, reserved: 0, sold: count("shipped"), given: units })
    }
    const { status, stdout, stderr } = await shop.service.run("warehouse", sale)
    assert.equal(status, 0, stderr)
    const byOrder = (a: { order_id?: string }, b: { order_id?: string }) => a.order_id!.localeCompare(b.order_id!)
    const expected = winners.filter(winner => winner.unit === "shipped").map(({ order, sku, address, visitor, fate }) => ({
        order_id: order, paid_with: "", replaces: "", sku, title: `Runner, size ${sku.slice(-2)}`, quantity: "1", ...address,
        line2: "", state: "", email: visitor.email, hold: fate === "part refund at Stripe" ? "partly refunded at Stripe" : "",
        buyers_at_address: "", shipped_at: "", carrier: "", tracking: "", product: "Halden Runner", article_number: "",
    }))
    const rows = parse<Record<string, string>>(stdout, { bom: true, columns: true })
    for (const row of rows) delete row.row_version
    assert.deepEqual(rows.sort(byOrder), expected.sort(byOrder))
}

export function checkMails({ mail, stripe }: Shop, winners: Winner[]): void {
    for (const { visitor: { email }, order, fate, address, receipt, refunds } of winners) {
        const receipts = distinct(mail.to(email, "receipt"))
        assert.deepEqual({ order, fate, receipts: receipts.length, refunds: distinct(mail.to(email, "refunded")).length },
            { order, fate, receipts: Number(receipt), refunds })
        for (const { text } of receipts) assert.ok(text.includes(order) && text.includes(address.line1), text)
    }
    const receipts = distinct(mail.inbox.filter(({ kind }) => kind === "receipt"))
    assert.equal(receipts.length, winners.filter(winner => winner.receipt).length)
    // Stripe refuses to expire the sessions of late buyers. On a slow machine, that lasts until the service warns of it.
    const lingering = winners.filter(({ fate }) => fate.startsWith("late")).flatMap(({ order, visitor }) =>
        [order, ...stripe.sessions.ofBuyer(visitor.email).map(({ session }) => session.id)])
    const isExpected = (text: string) => text.includes("keep failing") && lingering.some(id => text.includes(id))
    assert.deepEqual(mail.to(STAFF).map(({ text }) => text).filter(text => !isExpected(text)), [])
}
