// What buyers and staff do, through Vendure's Shop and Admin APIs and holdfast's public listener.
import { Holdfast, type Schemas } from "@holdfast/client"
import { until } from "@holdfast/fixture"
import assert from "node:assert/strict"
import { admin, Browser, ctl, holdfast, type Json, urls } from "./shop.js"
import { announcePayment, type Intent, intents } from "./stripe.js"

const RESULT = "{ __typename ... on ErrorResult { errorCode message } }"
let serial = 0

/** Runs a mutation, and fails if Vendure answers with an error result. */
export async function change(browser: Browser, mutation: string): Promise<void> {
    const result = await browser.ask(`mutation { ${mutation} ${RESULT} }`)
    assert.equal(result.errorCode, undefined, `${mutation}: ${result.errorCode} ${result.message}`)
}

export function includeTaxInPrices(included: boolean): Promise<void> {
    return change(admin, `updateChannel(input: {id: 1, defaultCurrencyCode: EUR, availableCurrencyCodes: [EUR],
        pricesIncludeTax: ${included}})`)
}

export async function createVariant(sku: string, drop: boolean): Promise<string> {
    const translations = `translations: [{languageCode: en, name: "${sku}"`
    const product = await admin.ask(`mutation { createProduct(input: {${translations},
        slug: "${sku}", description: ""}]}) { id } }`)
    const [variant] = await admin.ask(`mutation { createProductVariants(input: [{productId: ${product.id}, sku: "${sku}",
        price: 12000, trackInventory: FALSE, customFields: {holdfast: ${drop}}, ${translations}}]}]) { id } }`)
    return variant.id
}

/** A sale of one SKU, which has the sale's name and costs 120.00 EUR in both systems. */
export interface Drop { sku: string, variant: string }

export async function createDrop(units: number, ...options: string[]): Promise<Drop> {
    const sku = `shoe-${++serial}`
    await ctl("sku", "put", sku)
    await ctl("sku", "adjust", sku, `+${units}`)
    await ctl("sale", "put", sku, "--offer", `${sku}=12000,max=3`, "--opens", "now", "--closes", "+1h",
        ...options.includes("--currency") ? options : ["--currency", "EUR", ...options])
    return { sku, variant: await createVariant(sku, true) }
}

export async function available(drop: Drop): Promise<number> {
    return (await ctl("sku", "get", drop.sku)).available
}

export class Buyer extends Browser {
    reservation = ""
    checkoutUrl = ""
    id = ""
    code = ""

    static async register(): Promise<Buyer> {
        const buyer = new Buyer("shop-api")
        const address = `buyer-${++serial}@shop.example`
        await change(buyer, `registerCustomerAccount(input: {emailAddress: "${address}", password: "long enough"})`)
        await change(buyer, `login(username: "${address}", password: "long enough")`)
        return buyer
    }

    /** A new customer who has reserved units and is about to pay. */
    static async atPayment(drop: Drop, quantity = 1): Promise<Buyer> {
        const buyer = await Buyer.register()
        await buyer.reserve(drop, quantity)
        await buyer.openCheckout()
        assert.equal(await buyer.proceed(), undefined)
        return buyer
    }

    /** Does what the sale page does. */
    async reserve({ sku }: Drop, quantity = 1): Promise<void> {
        const [page, token] = (await this.get(`/holdfast/sign-in?sale=${sku}`)).headers.get("location")!.split("#token=")
        assert.equal(page, `${urls.holdfast}/s/${sku}`)
        const client = new Holdfast({ url: urls.holdfast, token })
        const order = await client.placeOrder({ sale_id: sku, lines: [{ sku, quantity }] })
        this.reservation = order.order_id
        this.checkoutUrl = (await client.call("getBuyer", { path: { sale: sku } })).checkout_url ?? "/ended"
    }

    async openCheckout(): Promise<void> {
        const response = await this.get(this.checkoutUrl)
        assert.equal(response.headers.get("location"), "/storefront/checkout", await response.text())
    }

    /** Chooses the delivery and proceeds to the payment. Returns the reason of a refusal. */
    async proceed(): Promise<string | undefined> {
        Object.assign(this, await this.ask("{ activeOrder { id code } }"))
        await change(this, "setOrderShippingMethod(shippingMethodId: [1])")
        return (await this.ask(`mutation { transitionOrderToState(state: "ArrangingPayment") {
            ... on OrderStateTransitionError { transitionError } } }`)).transitionError
    }

    pay(metadata = ""): Promise<void> {
        return change(this, `addPaymentToOrder(input: {method: "card", metadata: {${metadata}}})`)
    }

    /** Stripe's plug-in does not need the order to be past the gate, and makes that transition itself after the payment. */
    async openStripe(): Promise<Intent> {
        if ((await this.inVendure()).state !== "AddingItems") await change(this, `transitionOrderToState(state: "AddingItems")`)
        return intents.get(await this.ask("mutation { createStripePaymentIntent }")) ?? assert.fail("there is no PaymentIntent")
    }

    async payAtStripe(intent: Intent): Promise<void> {
        assert.equal(await announcePayment(urls.vendure, intent), 200)
        assert.equal((await this.inVendure()).payments.length, 1)
    }

    inHoldfast(): Promise<Schemas["Order"]> {
        return holdfast.call("getOrder", { path: { order: this.reservation }, query: { consistency: "strong" } })
    }

    inVendure(): Promise<Json> {
        return admin.ask(`{ order(id: ${this.id}) { state totalWithTax lines { id } fulfillments { id }
            payments { id state refunds { id } } history { items { type data } } } }`)
    }

    async reaches(state: string, status: string): Promise<void> {
        await until(`the order to be ${state} and ${status}`, async () =>
            (await this.inVendure()).state === state && (await this.inHoldfast()).status === status)
    }

    async noted(text: RegExp): Promise<void> {
        await until(`the order to have the note ${text}`, async () =>
            (await this.inVendure()).history.items.some((entry: Json) => text.test(entry.data.note ?? "")))
    }

    async expired(): Promise<void> {
        await until("the reservation to expire", async () => (await this.inHoldfast()).status === "expired")
    }
}

/**
 * A buyer who passed the gate in time, and whose reservation has since expired and gone to somebody else. On a machine that
 * is too slow for the deadline, this tries again with a longer one.
 */
export async function lateBuyer(seconds = 3): Promise<Buyer> {
    const drop = await createDrop(1, "--payment-timeout", `${seconds}s`)
    const [buyer, next] = [await Buyer.register(), await Buyer.register()]
    await buyer.reserve(drop)
    await ctl("sale", "put", drop.sku, "--payment-timeout", "1h")
    const location = (await buyer.get(buyer.checkoutUrl)).headers.get("location")
    const inTime = location === "/storefront/checkout" && !await buyer.proceed()
    if (!inTime && seconds < 30) return lateBuyer(seconds * 2)
    assert.ok(inTime)
    await buyer.expired()
    await next.reserve(drop)
    return buyer
}

export async function ship(buyer: Buyer, quantity = 1): Promise<void> {
    await change(admin, `addFulfillmentToOrder(input: {lines: [{orderLineId: ${(await buyer.inVendure()).lines[0].id},
        quantity: ${quantity}}], handler: {code: "manual-fulfillment", arguments: [{name: "method", value: "post"}]}})`)
    await change(admin, `transitionFulfillmentToState(id: ${(await buyer.inVendure()).fulfillments[0].id}, state: "Shipped")`)
}

export async function refund(buyer: Buyer, amount: number): Promise<void> {
    await change(admin, `refundOrder(input: {paymentId: ${(await buyer.inVendure()).payments[0].id}, amount: ${amount}})`)
}

export async function cancelUnit(buyer: Buyer): Promise<void> {
    await change(admin, `cancelOrder(input: {orderId: ${buyer.id},
        lines: [{orderLineId: ${(await buyer.inVendure()).lines[0].id}, quantity: 1}]})`)
}
