// What guests and staff do with ordinary carts, and how holdfast's figures are compared with Vendure's.
import type { Schemas } from "@holdfast/client"
import { until } from "@holdfast/fixture"
import assert from "node:assert/strict"
import { randomUUID } from "node:crypto"
import { admin, Browser, ctl, holdfast, type Json, sql } from "../shop.js"
import { change, type Drop } from "../steps.js"
import { type Intent, intents } from "../stripe.js"

export const MANUAL = `handler: {code: "manual-fulfillment", arguments: [{name: "method", value: "post"}]}`

/** All variants have the same SKU in Vendure, which allows that. `fields` replaces the tracking. */
export async function createStock(stockOnHand: number, fields = "trackInventory: TRUE", name = "Mug"): Promise<string> {
    const translations = `translations: [{languageCode: en, name: ${JSON.stringify(name)}`
    const product = await admin.ask(`mutation { createProduct(input: {${translations},
        slug: "${randomUUID()}", description: ""}]}) { id } }`)
    const [variant] = await admin.ask(`mutation { createProductVariants(input: [{productId: "${product.id}", sku: "same",
        price: 12000, stockOnHand: ${stockOnHand}, ${fields}, ${translations}}]}]) { id } }`)
    return variant.id
}

export async function editVariant(id: string, fields: string): Promise<void> {
    await admin.ask(`mutation { updateProductVariant(input: {id: "${id}", ${fields}}) { id } }`)
}

export function skuOf(variant: string): Promise<Schemas["Sku"]> {
    return holdfast.call("getSku", { path: { sku: `variant-${variant}` }, query: { consistency: "strong" } })
}

/** Waits until the worker has nothing left to do, apart from a cart's later repayments and a drop's pauses of over a minute. */
export async function settled(): Promise<void> {
    await until("the outbox to be empty", async () => (await sql(`
        SELECT FROM holdfast_change WHERE kind <> 'repayment' OR "retryAtMs" < $1
        UNION ALL SELECT FROM holdfast_link WHERE due > 0 AND "retryAtMs" <= $1 + 60000 LIMIT 1`, Date.now())).length === 0)
}

export async function expectCleanAudit(): Promise<void> {
    const checks: { ok: boolean }[] = await ctl("audit")
    assert.ok(checks.length > 0 && checks.every(check => check.ok), JSON.stringify(checks))
}

export async function expectSku(variant: string, expected: Partial<Schemas["Sku"]>): Promise<void> {
    await settled()
    const sku: Json = await skuOf(variant)
    assert.deepEqual(Object.fromEntries(Object.keys(expected).map(name => [name, sku[name] ?? 0])), expected)
}

/** For every tracked variant, carts and open checkouts together can have exactly what Vendure calls saleable. */
export async function expectSameStock(): Promise<void> {
    await settled()
    const variants = await sql(`SELECT 'variant-' || v.id AS sku, l."stockOnHand" - l."stockAllocated"
            - CASE WHEN v."useGlobalOutOfStockThreshold" THEN g."outOfStockThreshold" ELSE v."outOfStockThreshold" END AS saleable
        FROM product_variant v JOIN stock_level l ON l."productVariantId" = v.id, global_settings g
        WHERE v."deletedAt" IS NULL AND (v."trackInventory" = 'TRUE' OR v."trackInventory" = 'INHERIT' AND g."trackInventory")`)
    assert.ok(variants.length > 0)
    while (variants.length > 0) {
        const page = variants.splice(0, 100)
        const body = { skus: page.map(variant => variant.sku) }
        const { items } = await holdfast.call("lookUpStock", { body, query: { consistency: "strong" } })
        assert.deepEqual(items.map(({ id, available, reserved, missing = 0, floor = 0 }) =>
            ({ sku: id, saleable: available! + reserved! - missing - floor })), page)
    }
}

/** An order, as staff see and change it. */
export class Purchase {
    constructor(readonly id: string) {}

    read(): Promise<Json> {
        return admin.ask(`{ order(id: "${this.id}") { code state totalWithTax lines { id quantity productVariant { id } }
            fulfillments { id state } payments { id state amount refunds { id total state } } history { items { data } } } }`)
    }

    /** Its state after the worker has decided, and those of its payments and refunds. */
    async outcome(): Promise<string> {
        await settled()
        const { state, payments } = await this.read()
        const money = payments.map((payment: Json) => payment.refunds.some((refund: Json) =>
            refund.state === "Settled" && refund.total === payment.amount) ? "Refunded" : payment.state)
        return [state, ...money].join(" ")
    }

    async reservation(): Promise<Schemas["Order"]> {
        const [cart] = await sql(`SELECT "reservationId" FROM holdfast_cart WHERE "orderId" = $1`, this.id)
        return holdfast.call("getOrder", { path: { order: cart.reservationId }, query: { consistency: "strong" } })
    }

    async fulfill(variant: string, quantity: number): Promise<void> {
        await change(admin, `addFulfillmentToOrder(input: {lines: [${await this.line(variant, quantity)}], ${MANUAL}})`)
    }

    async cancelFulfillment(): Promise<void> {
        const { id } = (await this.read()).fulfillments.find((fulfillment: Json) => fulfillment.state !== "Cancelled")
        await change(admin, `transitionFulfillmentToState(id: "${id}", state: "Cancelled")`)
    }

    async cancel(variant?: string, quantity = 1): Promise<void> {
        await change(admin, `cancelOrder(input: {orderId: "${this.id}"${variant ? `, lines: [${await this.line(variant, quantity)}]` : ""}})`)
    }

    /** Modifies the order, and records the additional payment. */
    async add(variant: string, quantity: number, dryRun = false): Promise<void> {
        const moveTo = (state: string) => change(admin, `transitionOrderToState(id: "${this.id}", state: "${state}")`)
        await moveTo("Modifying")
        try {
            await change(admin, `modifyOrder(input: {orderId: "${this.id}", dryRun: ${dryRun},
                addItems: [{productVariantId: "${variant}", quantity: ${quantity}}]})`)
            if (dryRun) return
            await moveTo("ArrangingAdditionalPayment")
            await payByHand(this)
        } finally {
            if (/Modifying|Arranging/.test((await this.read()).state)) await moveTo("PaymentSettled")
        }
    }

    private async line(variant: string, quantity: number): Promise<string> {
        const { id } = (await this.read()).lines.find((line: Json) => line.productVariant.id === variant)
        return `{orderLineId: "${id}", quantity: ${quantity}}`
    }
}

export type Cart = Record<string, number>

export class Guest extends Browser {
    order!: Purchase

    /** A guest whose cart is ready for the checkout. */
    static async with(cart: Cart, server?: string): Promise<Guest> {
        const guest = new Guest("shop-api")
        guest.server = server
        for (const [variant, quantity] of Object.entries(cart)) await guest.add(variant, quantity)
        await change(guest, `setCustomerForOrder(input: {emailAddress: "${randomUUID()}@shop.example", firstName: "A", lastName: "B"})`)
        const [parcel] = await guest.ask("{ eligibleShippingMethods { id } }")
        await change(guest, `setOrderShippingMethod(shippingMethodId: ["${parcel.id}"])`)
        guest.order = new Purchase((await guest.ask("{ activeOrder { id } }")).id)
        return guest
    }

    static async atPayment(cart: Cart): Promise<Guest> {
        const guest = await Guest.with(cart)
        assert.equal(await guest.proceed(), undefined)
        return guest
    }

    add(variant: string, quantity: number): Promise<void> {
        return change(this, `addItemToOrder(productVariantId: "${variant}", quantity: ${quantity})`)
    }

    /** Returns the reason of a refusal. */
    async proceed(): Promise<string | undefined> {
        return (await this.ask(`mutation { transitionOrderToState(state: "ArrangingPayment") {
            ... on OrderStateTransitionError { transitionError } } }`)).transitionError
    }

    goBack(): Promise<void> {
        return change(this, `transitionOrderToState(state: "AddingItems")`)
    }

    async openStripe(): Promise<Intent> {
        return intents.get(await this.ask("mutation { createStripePaymentIntent }")) ?? assert.fail("there is no PaymentIntent")
    }

    pay(metadata = "direct: true"): Promise<void> {
        return change(this, `addPaymentToOrder(input: {method: "card", metadata: {${metadata}}})`)
    }
}

/** Staff prepare a draft and proceed to its payment. Returns the reason of a refusal too. */
export async function draft(cart: Cart): Promise<[Purchase, string | undefined]> {
    const { id } = await admin.ask("mutation { createDraftOrder { id } }")
    for (const [variant, quantity] of Object.entries(cart)) {
        await change(admin, `addItemToDraftOrder(orderId: "${id}", input: {productVariantId: "${variant}", quantity: ${quantity}})`)
    }
    await change(admin, `setCustomerForDraftOrder(orderId: "${id}",
        input: {emailAddress: "${randomUUID()}@shop.example", firstName: "A", lastName: "B"})`)
    await change(admin, `setDraftOrderShippingMethod(orderId: "${id}", shippingMethodId: 1)`)
    const { transitionError } = await admin.ask(`mutation { transitionOrderToState(id: "${id}", state: "ArrangingPayment") {
        ... on OrderStateTransitionError { transitionError } } }`)
    return [new Purchase(id), transitionError]
}

export function payByHand(order: Purchase): Promise<void> {
    return change(admin, `addManualPaymentToOrder(input: {orderId: "${order.id}", method: "card", transactionId: "cash", metadata: {}})`)
}

export async function stocked(units: number, fields?: string): Promise<string> {
    const variant = await createStock(units, fields)
    await settled()
    return variant
}

export async function bought(cart: Cart): Promise<Purchase> {
    const guest = await Guest.atPayment(cart)
    await guest.pay()
    assert.equal(await guest.order.outcome(), "PaymentSettled Settled")
    return guest.order
}

/** A guest who is about to pay, and whose reservation has ended. Cancelling it has the effect of its deadline, without a race. */
export async function lateGuest(cart: Cart): Promise<Guest> {
    const guest = await Guest.atPayment(cart)
    await ctl("order", "cancel", (await guest.order.reservation()).order_id)
    return guest
}

export async function sharedDrop(units: number): Promise<Drop> {
    const variant = await stocked(units)
    const sku = `variant-${variant}`
    await ctl("sale", "put", sku, "--offer", `${sku}=12000,max=3`, "--opens", "now", "--closes", "+1h", "--currency", "EUR")
    return { sku, variant }
}

/** Takes the workers' lock, which first waits for the current run. */
export async function withoutWorker(meanwhile: () => Promise<unknown>): Promise<void> {
    await sql("SELECT pg_advisory_lock(hashtext('holdfast-sync'))")
    await meanwhile().finally(() => sql("SELECT pg_advisory_unlock_all()"))
}
