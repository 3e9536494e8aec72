// The random events of refund-story.ts, with shipping, exchanges, returns, late payments and call-offs. The owner expects:
//  - Once a call-off covers the order, all that the shop still has is listed as owed, unless support has waived it since.
//  - A shipped order is covered only if the owner has said so.
//  - No shipped unit is on sale, and no unit of a size that was never shipped is lost.
//  - The warehouse cannot ship a covered order, unless support has waived its refund.
import assert from "node:assert/strict"
import type { Schemas } from "@holdfast/client"
import type Stripe from "stripe"
import { recordRefund } from "../support/purchases.js"
import { type Beginning, type OneOrderDrop, PRICES, type Size, UNITS } from "./one-order-drop.js"
import { type Random, shuffled } from "./random.js"
import { type Events, PRICE, Story } from "./refund-story.js"

const SIZES = Object.keys(PRICES) as Size[]

export class CallOffStory extends Story {
    /** Since a call-off has covered the order. */
    private waived = 0
    /** A call-off has found the order paid or awaiting payment, so it had to end it. */
    private wasEnded = false
    /** The order that had the units then. If its refund is undone, support can still exchange what was shipped. */
    private endedOrder: string | undefined
    private isCalledOff = false
    private isCovered = false
    /** The money arrives after the call-off has cancelled the order. */
    private isRejected = false
    /** The buyer has at least this many units of each size that was ever shipped. */
    private readonly shipped = new Map<Size, number>()
    /** What staff saw at the last `check`. */
    private seen!: { first: Schemas["Order"], newest: Schemas["Order"], canShip: boolean }

    constructor(private readonly drop: OneOrderDrop, private readonly beginning: Beginning, random: Random) {
        super(drop.shop, drop.team.support, drop.purchase, random)
        this.log = beginning
    }

    private get hasArrived(): boolean {
        return this.payment.intent.status === "succeeded"
    }

    protected override get owed(): number {
        return this.isCovered ? Math.max(this.payment.balance - this.paidOtherwise - this.waived, 0) : super.owed
    }

    protected override get free(): number {
        return this.isCovered ? 0 : super.free
    }

    async callOff(): Promise<void> {
        const includesShipped = this.random() < 0.5
        this.log += includesShipped ? "; CALL-OFF with shipped" : "; CALL-OFF"
        this.isCalledOff = true
        if (!this.isCovered && (includesShipped || this.shipped.size === 0)) {
            this.isCovered = true
            this.isRejected = !this.hasArrived && this.beginning === "pending"
            this.wasEnded = this.seen.first.status !== "refunded"
            if (this.wasEnded) this.endedOrder = this.seen.newest.order_id
            this.promised = PRICE
        }
        if (this.random() < 0.2) {
            this.log += ", which Stripe refuses"
            this.payment.refundErrors.push(400)
        }
        await this.drop.callOff({ includesShipped })
    }

    async check(): Promise<void> {
        const { drop, log } = this
        const listed = await drop.listed()
        const { first, newest } = await drop.orders()
        const { text } = await drop.team.warehouse.order(newest.order_id)
        this.seen = { first, newest, canShip: text.includes("Mark as shipped") }
        if (!this.hasArrived) return
        this.verify(listed)
        await this.checkUnits()
        if (this.isCovered && this.waived === 0) {
            assert.ok(!this.seen.canShip, `can be shipped after: ${log}`)
            if (listed === 0 && !this.isRejected) assert.equal(first.refunded_amount, PRICE, `counts as revenue after: ${log}`)
        }
        const mails = this.shop.mail.to(this.purchase.email, "called-off").length
        assert.ok(mails >= Number(this.wasEnded) && mails <= Number(this.isCovered), `${mails} mails after: ${log}`)
    }

    private async checkUnits(): Promise<void> {
        const available = await this.drop.available()
        for (const size of SIZES) {
            const message = `${available[size]} of size ${size} are on sale after: ${this.log}`
            const inOrder = this.unitsOf(size) + (this.lineOf(size)?.restockable ?? 0)
            if (this.shipped.has(size)) assert.ok(available[size]! <= UNITS - this.shipped.get(size)!, message)
            else assert.equal(available[size], this.endedOrder === this.seen.newest.order_id ? UNITS : UNITS - inOrder, message)
        }
    }

    private lineOf(size: Size): Schemas["Order"]["lines"][number] | undefined {
        return this.seen.newest.lines.find(line => line.sku === this.drop.sku(size))
    }

    private unitsOf(size: Size): number {
        const line = this.lineOf(size)
        return line && this.seen.newest.status === "paid" ? line.quantity - line.refunded : 0
    }

    protected override events(amount: number, refund: Stripe.Refund | undefined): Events {
        const again = this.isCalledOff && this.random() < 0.5 && (() => this.callOff())
        if (!this.hasArrived) return { again, "money arrives": this.isCalledOff && (() => this.purchase.checkout.succeed()) }
        const money = { ...super.events(amount, refund), ...this.isCovered && this.eventsOnceCovered() }
        const goods = this.eventsOfGoods(amount)
        // Otherwise the many kinds of refund would put nearly every order on hold before it is shipped.
        if (this.seen.canShip && !this.isCovered && this.random() < 0.5) return { ship: goods.ship, exchange: goods.exchange }
        const { dispute, win, cancel, waive } = money
        if ((dispute || win) && this.random() < 0.3) return { dispute, win, cancel, waive }
        return { again, ...money, ...goods }
    }

    private eventsOnceCovered(): Events {
        const { drop, owed, payment } = this
        const canDecide = owed > 0 && !this.isRejected
        return {
            "dispute": owed > 0 && this.waived === 0 && !this.isDisputed
                && (() => payment.dispute(this.random() < 0.5 ? owed : Math.ceil(owed / 3))),
            "record again": canDecide && !this.isBlocked
                && (() => drop.act("refund-part", { amount: (owed / 100).toFixed(2), restock: "off", additional: "on" })),
            "waive": canDecide && (() => {
                this.waived += owed
                this.promised -= owed
                this.isUndecided = true
                return drop.act("waive")
            }),
        }
    }

    private eventsOfGoods(amount: number): Events {
        const { drop, free, shipped } = this
        const owned = shuffled(SIZES.filter(size => this.unitsOf(size) > 0), this.random)
        const [size] = owned
        const shoe = owned.find(size => size !== "sandal")
        const difference = PRICES[42] - PRICES.sandal
        return {
            "ship": this.seen.canShip && !this.isCovered && (() => {
                for (const size of owned) shipped.set(size, Math.max(shipped.get(size) ?? 0, this.unitsOf(size)))
                return drop.act("ship")
            }),
            "exchange": shoe && (() => drop.exchange(shoe, shoe === "42" ? "43" : "42")),
            "exchange for less": shoe && free > difference && (() => {
                this.promise(difference)
                return drop.exchange(shoe, "sandal")
            }),
            "return": size && amount > 0 && (() => {
                this.promise(amount)
                this.takeBack(size, 1)
                const lines = [{ sku: drop.sku(size), quantity: 1 }]
                return recordRefund(this.shop, this.purchase.order, { lines, amount, restock: true, shipped: false })
            }),
            "return all": size && free > 0 && this.short === 0 && (() => {
                this.promise(free)
                for (const size of owned) this.takeBack(size, this.unitsOf(size))
                return drop.act("refund-all", { restock: "on" })
            }),
        }
    }

    private promise(amount: number): void {
        this.promised += amount
        this.unmade += amount
    }

    private takeBack(size: Size, units: number): void {
        if (this.shipped.has(size)) this.shipped.set(size, Math.max(this.shipped.get(size)! - units, 0))
    }
}
