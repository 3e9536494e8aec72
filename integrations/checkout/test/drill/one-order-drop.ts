// A drop with a single order, so that its stock shows what has happened to that order. People act through their pages.
import assert from "node:assert/strict"
import type { Schemas } from "@holdfast/client"
import { type Payment, type Purchase, type Shop, until } from "../support/index.js"
import { nearDeadline } from "../support/purchases.js"
import type { StaffMember } from "../support/staff.js"

export const PRICES = { "42": 6000, "43": 6000, "sandal": 4500 }
export const UNITS = 20

export type Size = keyof typeof PRICES
export type Team = Record<"owner" | "support" | "warehouse", StaffMember>
/** Unless the order is paid, its debit is still under way. */
export type Beginning = "paid" | "pending" | "expired"

export class OneOrderDrop {
    readonly sale: string
    readonly payment: Payment

    private constructor(readonly shop: Shop, readonly team: Team, readonly purchase: Purchase) {
        this.sale = purchase.buyer.sale
        this.payment = purchase.checkout.paymentMade()
    }

    /** The order is for two units of size 42. */
    static async start(shop: Shop, team: Team, beginning: Beginning = "paid"): Promise<OneOrderDrop> {
        const options = { prices: PRICES, units: UNITS, pending_payment_timeout_ms: beginning === "expired" ? 1000 : 3600_000 }
        const pay = ({ checkout }: Purchase) => checkout.pay({ method: beginning === "paid" ? "card" : "sepa_debit" })
        let purchase: Purchase
        if (beginning === "expired") {
            purchase = await nearDeadline(shop, options, pay, { 42: 2 })
            await until("the order to expire", async () => (await shop.getOrder(purchase.order)).status === "expired")
        } else {
            purchase = await shop.reachCheckout(await shop.createSale(options), { 42: 2 })
            pay(purchase)
        }
        await shop.idle()
        return new OneOrderDrop(shop, team, purchase)
    }

    sku(size: Size): string {
        return `${this.sale}-${size}`
    }

    /** The order that has the payment, and the one that has the units. */
    async orders(): Promise<Record<"first" | "newest", Schemas["Order"]>> {
        const first = await this.shop.getOrder(this.purchase.order)
        return { first, newest: first.replaced_by ? await this.shop.getOrder(first.replaced_by) : first }
    }

    async available(): Promise<Record<string, number | undefined>> {
        const { offers } = await this.shop.admin.call("getSale", { path: { sale: this.sale }, query: { consistency: "strong" } })
        return Object.fromEntries(offers.map(({ sku, available }) => [sku.slice(this.sale.length + 1), available]))
    }

    /** The amount under "Refund owed", once the shop is idle. */
    async listed(): Promise<number> {
        await this.shop.idle()
        const { text } = await this.team.support.order(this.purchase.order)
        return Number(/The buyer is owed ([\d.]+) EUR/.exec(text)?.[1]?.replace(".", "") ?? 0)
    }

    /** Submits a form on the page of the newest order, or of the first if the newest has ended. */
    async act(action: string, changes: Record<string, string> = {}): Promise<void> {
        const { first, newest } = await this.orders()
        const member = action === "ship" ? this.team.warehouse : this.team.support
        const page = await member.act((newest.status === "paid" ? newest : first).order_id, action, changes)
        assert.equal(page.status, 200, page.text)
    }

    /** It takes a shipped unit if there is one, and the buyer keeps that. */
    exchange(from: Size, to: Size): Promise<void> {
        return this.act("size", { from: this.sku(from), to: this.sku(to), shipped: "on", restock: "off" })
    }

    /** The drop's page offers a repetition only while units are sold, for example to others. Its edit form always has `seen`. */
    async callOff({ includesShipped = false } = {}): Promise<void> {
        const { owner } = this.team
        const path = `/staff/drops/${this.sale}`
        const { token = "", seen = "" } = (await owner.open(`${path}/edit`)).forms[1]!
        const form = { token, seen, action: "call-off", confirmation: "Halden Runner", shipped: includesShipped ? "on" : "" }
        const response = await this.shop.fetch(path, form, owner.headers)
        assert.match(response.headers.get("location") ?? await response.text(), /done=call-off$/)
    }
}
