// The plug-in in a real Vendure, against a real cluster. Only the payment platform is simulated.
import { HoldfastError } from "@holdfast/client"
import { until } from "@holdfast/fixture"
import assert from "node:assert/strict"
import { after, afterEach, before, test } from "node:test"
import { errors, outage } from "./config.js"
import {
    admin, Browser, ctl, holdfast, network, passTime, platform, pruneOldOrder, relink, sql, start, startHoldfast, stop,
    synchronized,
} from "./shop.js"
import {
    available, Buyer, cancelUnit, change, createDrop, createVariant, includeTaxInPrices, lateBuyer, refund, ship,
} from "./steps.js"

const HOUR_MS = 3600_000

let socks: string

before(async () => {
    await start(await startHoldfast("drops"))
    await includeTaxInPrices(true)
    socks = await createVariant("socks", false)
    await change(admin, `createPromotion(input: {enabled: true, couponCode: "TEN", conditions: [],
        translations: [{languageCode: en, name: "Ten"}],
        actions: [{code: "order_percentage_discount", arguments: [{name: "discount", value: "10"}]}]})`)
})
afterEach(() => void Object.assign(network, { away: false, loseRequests: "", loseAnswers: "" }))
after(stop)

const refunded = (buyer: Buyer, amount: number) =>
    until(`holdfast to have refunds of ${amount}`, async () => (await buyer.inHoldfast()).refunded_amount === amount)

/** Waits until the worker has put the order aside for more than ten seconds, and returns until when. */
async function pausedUntil(buyer: Buyer): Promise<number> {
    return until("the order to be paused", async () => {
        const [link] = await sql(`SELECT "retryAtMs" FROM holdfast_link WHERE "orderId" = $1`, buyer.id)
        return link.retryAtMs > Date.now() + 10_000 && link.retryAtMs
    })
}

async function paidBuyer(quantity = 1) {
    const drop = await createDrop(quantity)
    const buyer = await Buyer.atPayment(drop, quantity)
    await buyer.pay()
    await buyer.reaches("PaymentSettled", "paid")
    return { drop, buyer }
}

test("without carts, the plug-in has the columns that earlier releases stored, so an upgrade needs no migration", async () => {
    const columns = await sql(`SELECT table_name || '.' || column_name AS name FROM information_schema.columns
        WHERE table_schema = 'public' AND table_name || column_name ILIKE '%holdfast%'`)
    const link = "channelToken createdAt due id lastNote orderId payment refusal reservation reservationId retryAtMs state updatedAt"
    assert.deepEqual(columns.map(column => column.name).sort(),
        [...link.split(" ").map(name => `holdfast_link.${name}`), "product_variant.customFieldsHoldfast"])
})

test("eight buyers want three units, and three orders are paid and shipped", async () => {
    const drop = await createDrop(3)
    const buyers: Buyer[] = []
    while (buyers.length < 8) buyers.push(await Buyer.register())
    await Promise.all(buyers.map(buyer => buyer.reserve(drop).catch((error: unknown) => {
        assert.ok(error instanceof HoldfastError && error.code === "SOLD_OUT", String(error))
    })))
    const winners = buyers.filter(buyer => buyer.reservation)
    assert.equal(winners.length, 3)
    await Promise.all(winners.map(async winner => {
        await winner.openCheckout()
        assert.equal(await winner.proceed(), undefined)
        await winner.pay()
        await winner.reaches("PaymentSettled", "paid")
        await ship(winner)
        assert.equal((await winner.inVendure()).state, "Shipped")
        assert.deepEqual(platform.get(winner.code), ["authorize 12490", "capture"])
        assert.deepEqual((await winner.inHoldfast()).extras, [{ label: "Delivery", amount: 490 }])
    }))
    const loser = buyers.find(buyer => !buyer.reservation)!
    await change(loser, `addItemToOrder(productVariantId: ${drop.variant}, quantity: 1)`)
    assert.equal(await loser.proceed(), "HOLDFAST_NO_RESERVATION")
})

test("the routes serve only the signed-in customer who has the reservation", async () => {
    const [drop, buyer, other] = [await createDrop(1), await Buyer.register(), await Buyer.register()]
    const visitor = new Browser("shop-api")
    await buyer.reserve(drop)
    assert.equal((await visitor.get("/holdfast/token")).status, 401)
    const token = await buyer.get("/holdfast/token")
    assert.equal(token.headers.get("cache-control"), "no-store")
    assert.equal(JSON.parse(atob((await token.text()).split(".")[1]!)).sub, (await buyer.inHoldfast()).user_id)
    const salePage = new URL((await buyer.get("/holdfast/sign-in?sale=a")).headers.get("location")!)
    for (const [origin, status] of [["https://blog.shop.example", 403], ["null", 403], [salePage.origin, 200]] as const) {
        buyer.origin = origin
        assert.equal((await buyer.get("/holdfast/token")).status, status, origin)
    }
    assert.equal((await visitor.get("/holdfast/sign-in?sale=a")).headers.get("location"),
        "/storefront/sign-in?next=%2Fholdfast%2Fsign-in%3Fsale%3Da")
    assert.match((await visitor.get(buyer.checkoutUrl)).headers.get("location")!,
        /^\/storefront\/sign-in\?next=%2Fholdfast%2Fcheckout/)
    assert.equal((await buyer.get("/holdfast/sign-in")).status, 400)
    assert.equal((await buyer.get("/holdfast/checkout")).status, 400)
    assert.equal((await buyer.get(buyer.checkoutUrl.replace(/[^.]+$/, "A".repeat(43)))).status, 400)
    assert.equal((await other.get(buyer.checkoutUrl)).status, 403)
    await admin.ask(`mutation { updateProductVariant(input: {id: ${drop.variant}, customFields: {holdfast: false}}) { id } }`)
    assert.equal((await buyer.get(buyer.checkoutUrl)).status, 409)
    assert.equal(await buyer.ask("{ activeOrder { id } }"), null)
})

test("other articles need no holdfast, and their cart survives a drop", async () => {
    const [drop, buyer] = [await createDrop(1), await Buyer.register()]
    await change(buyer, `addItemToOrder(productVariantId: ${socks}, quantity: 2)`)
    await buyer.reserve(drop)
    await buyer.openCheckout()
    await buyer.openCheckout()
    assert.equal(await buyer.proceed(), undefined)
    await buyer.pay()
    await buyer.reaches("PaymentSettled", "paid")
    network.away = true
    assert.equal(await buyer.proceed(), undefined)
    await buyer.pay("direct: true")
    await ship(buyer, 2)
    assert.deepEqual(platform.get(buyer.code), ["charge 24490"])
})

test("the gate refuses a cart that has changed, another price, and another customer", async () => {
    const drop = await createDrop(3)
    const buyer = await Buyer.atPayment(drop, 2)
    const line = async () => (await buyer.inVendure()).lines[0].id
    await assert.rejects(change(buyer, `adjustOrderLine(orderLineId: ${await line()}, quantity: 3)`),
        /ORDER_MODIFICATION_ERROR/)
    await change(buyer, `transitionOrderToState(state: "AddingItems")`)
    for (const edit of [
        async () => `adjustOrderLine(orderLineId: ${await line()}, quantity: 3)`,
        async () => `adjustOrderLine(orderLineId: ${await line()}, quantity: 1)`,
        async () => `addItemToOrder(productVariantId: ${socks}, quantity: 1)`,
    ]) {
        await change(buyer, await edit())
        assert.equal(await buyer.proceed(), "HOLDFAST_CART_DIFFERS")
        await buyer.openCheckout()
    }
    await admin.ask(`mutation { updateProductVariant(input: {id: ${drop.variant}, price: 11999}) { id } }`)
    await buyer.openCheckout()
    assert.equal(await buyer.proceed(), "HOLDFAST_PRICE_DIFFERS")
    const other = await (await Buyer.register()).ask("{ activeCustomer { id } }")
    await admin.ask(`mutation { setOrderCustomer(input: {orderId: ${buyer.id}, customerId: ${other.id}}) { id } }`)
    assert.equal((await admin.ask(`mutation { transitionOrderToState(id: ${buyer.id}, state: "ArrangingPayment") {
        ... on OrderStateTransitionError { transitionError } } }`)).transitionError, "HOLDFAST_OTHER_CUSTOMER")
})

test("a currency whose decimal places differ from Vendure's is refused", async () => {
    const buyer = await Buyer.register()
    await buyer.reserve(await createDrop(1, "--currency", "JPY"))
    const response = await buyer.get(buyer.checkoutUrl)
    assert.equal(response.status, 409)
    assert.match(await response.text(), /does not fit JPY/)
})

test("the gate refuses an expired reservation, and one that has been used", async () => {
    const late = await lateBuyer()
    await change(late, `transitionOrderToState(state: "AddingItems")`)
    assert.equal(await late.proceed(), "HOLDFAST_RESERVATION_ENDED")

    const drop = await createDrop(1)
    const buyer = await Buyer.atPayment(drop)
    network.loseRequests = "/pay"
    await buyer.pay()
    assert.match((await buyer.get(buyer.checkoutUrl)).headers.get("location")!, new RegExp(`paying=${buyer.reservation}$`))
    network.loseRequests = ""
    await buyer.reaches("PaymentSettled", "paid")
    assert.match((await buyer.get(buyer.checkoutUrl)).headers.get("location")!, new RegExp(`/s/${drop.sku}$`))
    await change(buyer, `addItemToOrder(productVariantId: ${drop.variant}, quantity: 1)`)
    assert.equal(await buyer.proceed(), "HOLDFAST_NO_RESERVATION")
})

test("an article that becomes a drop article after the gate is not sold", async () => {
    const [variant, buyer] = [await createVariant("cap", false), await Buyer.register()]
    await change(buyer, `addItemToOrder(productVariantId: ${variant}, quantity: 1)`)
    assert.equal(await buyer.proceed(), undefined)
    await admin.ask(`mutation { updateProductVariant(input: {id: ${variant}, customFields: {holdfast: true}}) { id } }`)
    await buyer.pay()
    await buyer.noted(/HOLDFAST_NO_RESERVATION/)
    await synchronized(buyer.id)
    assert.deepEqual(platform.get(buyer.code), ["authorize 12490", "void"])
})

test("a discount, and tax on net prices, reach holdfast as Vendure's figures", async t => {
    t.after(() => includeTaxInPrices(true))
    for (const [gross, tax] of [[true, []], [false, [{ label: "Tax", amount: 4104 }]]] as const) {
        await includeTaxInPrices(gross)
        const buyer = await Buyer.atPayment(await createDrop(2), 2)
        await change(buyer, `transitionOrderToState(state: "AddingItems")`)
        await change(buyer, `applyCouponCode(couponCode: "TEN")`)
        assert.equal(await buyer.proceed(), undefined)
        await buyer.pay()
        await buyer.reaches("PaymentSettled", "paid")
        const { amount, extras } = await buyer.inHoldfast()
        assert.deepEqual(extras, [{ label: "Discount", amount: -2400 }, ...tax, { label: "Delivery", amount: 490 }])
        assert.equal(amount, (await buyer.inVendure()).totalWithTax)
    }
})

test("a late payer's authorization is voided", async () => {
    const buyer = await lateBuyer()
    await buyer.pay()
    await buyer.reaches("Cancelled", "refunded")
    await buyer.noted(/ORDER_NOT_PAYABLE/)
    assert.deepEqual(platform.get(buyer.code), ["authorize 12490", "void"])
})

test("a late payment that was settled directly is refunded, and stays listed until the refund is settled", async () => {
    const buyer = await lateBuyer()
    await buyer.pay("direct: true, slowRefund: true")
    await buyer.noted(/a refund is pending/)
    await buyer.reaches("Cancelled", "refund_due")
    await change(admin, `settleRefund(input: {id: ${(await buyer.inVendure()).payments[0].refunds[0].id}, transactionId: "r"})`)
    await buyer.reaches("Cancelled", "refunded")
    assert.deepEqual(platform.get(buyer.code), ["charge 12490", "refund 12490"])
})

test("a late payer's order is cancelled even while its refund throws, and is refunded afterwards", async t => {
    const buyer = await lateBuyer()
    outage.refunds = true
    t.after(() => void (outage.refunds = false))
    await buyer.pay("direct: true")
    await buyer.noted(/retried for a day/)
    await buyer.reaches("Cancelled", "refund_due")
    outage.refunds = false
    await buyer.reaches("Cancelled", "refunded")
    assert.deepEqual(platform.get(buyer.code), ["charge 12490", "refund 12490"])
})

test("Vendure's Stripe plug-in, which takes the money before the gate", { concurrency: true }, t => Promise.all([
    t.test("refunds a late payment", async () => {
        const buyer = await lateBuyer(), intent = await buyer.openStripe()
        await buyer.payAtStripe(intent)
        await buyer.reaches("Cancelled", "refunded")
        assert.deepEqual(intent.refunds, [12490])
    }),
    t.test("leaves a late payment on the list while Stripe refuses its refund", async () => {
        const buyer = await lateBuyer(), intent = await buyer.openStripe()
        intent.refusesRefunds = true
        await buyer.payAtStripe(intent)
        await buyer.noted(/retried for a day/)
        await passTime(buyer.id, HOUR_MS)
        assert.ok(await pausedUntil(buyer) > Date.now() + HOUR_MS / 2)
        const { items } = await holdfast.call("listPayments", { query: { state: "to_return" } })
        assert.equal(items.find(item => item.payment_id === `vendure-${buyer.code}`)?.amount, 12490)
        intent.refusesRefunds = false
        await refund(buyer, 12490) // ends the pause
        await buyer.reaches("Cancelled", "refunded")
        assert.deepEqual(intent.refunds, [12490])
    }),
    t.test("sells nothing without a reservation", async () => {
        const [drop, buyer] = [await createDrop(1), await Buyer.register()]
        await change(buyer, `addItemToOrder(productVariantId: ${drop.variant}, quantity: 1)`)
        assert.equal(await buyer.proceed(), "HOLDFAST_NO_RESERVATION")
        const intent = await buyer.openStripe()
        await buyer.payAtStripe(intent)
        await buyer.noted(/HOLDFAST_NO_RESERVATION/)
        await synchronized(buyer.id)
        assert.deepEqual([(await buyer.inVendure()).state, intent.refunds, await available(drop)], ["Cancelled", [12490], 1])
    }),
    t.test("tells the staff about a payment for a cart that has grown since, and keeps it", async () => {
        const buyer = await Buyer.atPayment(await createDrop(1)), intent = await buyer.openStripe()
        await change(buyer, `addItemToOrder(productVariantId: ${socks}, quantity: 1)`)
        await buyer.payAtStripe(intent)
        await buyer.noted(/does not cover the cart/)
        await synchronized(buyer.id)
        assert.deepEqual([(await buyer.inHoldfast()).status, intent.refunds], ["pending_payment", []])
    }),
    t.test("tells the staff about a payment for a cart that has grown and has no reservation", async () => {
        const [drop, buyer] = [await createDrop(1), await Buyer.register()]
        await change(buyer, `addItemToOrder(productVariantId: ${drop.variant}, quantity: 1)`)
        assert.equal(await buyer.proceed(), "HOLDFAST_NO_RESERVATION")
        const intent = await buyer.openStripe()
        await change(buyer, `addItemToOrder(productVariantId: ${socks}, quantity: 1)`)
        await buyer.payAtStripe(intent)
        await buyer.noted(/does not cover the cart/)
    }),
]).then(() => undefined))

test("the rest of a payment confirms the order", async () => {
    const buyer = await Buyer.atPayment(await createDrop(1))
    await buyer.pay("direct: true, part: 1000")
    await buyer.noted(/does not cover the cart/)
    await buyer.pay("direct: true")
    await buyer.reaches("PaymentSettled", "paid")
})

test("a capture that keeps throwing is logged only at first", async t => {
    const buyer = await Buyer.atPayment(await createDrop(1))
    const nextFailure = async () => {
        const read = async () => (await sql(`SELECT "retryAtMs" FROM holdfast_link WHERE "orderId" = $1`, buyer.id))[0].retryAtMs
        await passTime(buyer.id, 10_000)
        const earlier = await read()
        await until("the capture to fail again", async () => await read() > earlier)
    }
    outage.captures = true
    t.after(() => void (outage.captures = false))
    await buyer.pay()
    await buyer.noted(/An update failed/)
    errors.length = 0
    await nextFailure()
    assert.deepEqual(errors, [])
    outage.captures = false
    await buyer.reaches("PaymentSettled", "paid")
})

test("a payment at Stripe is recorded while holdfast is away, and its order ships afterwards", async () => {
    const buyer = await Buyer.atPayment(await createDrop(1)), intent = await buyer.openStripe()
    network.away = true
    await buyer.payAtStripe(intent)
    network.away = false
    await synchronized(buyer.id)
    await buyer.payAtStripe(intent) // Stripe can repeat its event
    await ship(buyer)
    assert.deepEqual([(await buyer.inHoldfast()).status, intent.refunds], ["paid", []])
})

test("while holdfast is away nothing is captured or shipped, and afterwards the orders go on", async () => {
    const drop = await createDrop(3)
    const [authorized, direct] = [await Buyer.atPayment(drop), await Buyer.atPayment(drop)]
    const waiting = await Buyer.atPayment(drop)
    await change(waiting, `transitionOrderToState(state: "AddingItems")`)
    network.away = true
    await authorized.pay()
    await direct.pay("direct: true")
    await Promise.all([
        waiting.get(waiting.checkoutUrl).then(response => assert.equal(response.status, 503)),
        waiting.proceed().then(refusal => assert.equal(refusal, "HOLDFAST_UNAVAILABLE")),
        authorized.noted(/is retried/),
    ])
    await assert.rejects(ship(direct), /HOLDFAST_NOT_SOLD/)
    assert.deepEqual((await direct.inVendure()).fulfillments, [])
    assert.deepEqual(platform.get(authorized.code), ["authorize 12490"])
    network.away = false
    await authorized.reaches("PaymentSettled", "paid")
    await direct.reaches("PaymentSettled", "paid")
    await until("the order to ship", () => ship(direct).then(() => true, () => false))
})

test("after a lost confirmation, one order is captured once and a cancelled one is voided and restocked", async () => {
    const drop = await createDrop(2)
    const [kept, cancelled] = [await Buyer.atPayment(drop), await Buyer.atPayment(drop)]
    network.loseAnswers = "/pay"
    for (const buyer of [kept, cancelled]) await buyer.pay()
    for (const buyer of [kept, cancelled]) await buyer.reaches("PaymentAuthorized", "paid")
    assert.match((await kept.get(kept.checkoutUrl)).headers.get("location")!, /\/s\//)
    await change(admin, `cancelOrder(input: {orderId: ${cancelled.id}})`)
    network.loseAnswers = ""
    await kept.reaches("PaymentSettled", "paid")
    await cancelled.reaches("Cancelled", "refunded")
    assert.deepEqual(platform.get(kept.code), ["authorize 12490", "capture"])
    assert.deepEqual(platform.get(cancelled.code), ["authorize 12490", "void"])
    assert.equal(await available(drop), 1)
})

test("a failed capture is noted, and cancelling the order frees its unit", async () => {
    const drop = await createDrop(1)
    const buyer = await Buyer.atPayment(drop)
    await buyer.pay("captureFails: true")
    await buyer.noted(/should keep 12490 of the payment and has 0/)
    await assert.rejects(ship(buyer), /HOLDFAST_NOT_PAID/)
    await change(admin, `cancelOrder(input: {orderId: ${buyer.id}})`)
    await buyer.reaches("Cancelled", "refunded")
    assert.equal(await available(drop), 1)
})

test("cancelling a cart releases its reservation", async () => {
    const buyer = await Buyer.atPayment(await createDrop(1))
    await change(admin, `cancelOrder(input: {orderId: ${buyer.id}})`)
    await buyer.reaches("Cancelled", "cancelled")
})

test("cancellations and refunds reach holdfast once, even if answers are lost", async () => {
    const { drop, buyer } = await paidBuyer(2)
    await cancelUnit(buyer)
    await synchronized(buyer.id)
    assert.equal(await available(drop), 1)
    await refund(buyer, 12000)
    network.loseAnswers = "/refund"
    await refund(buyer, 500)
    await buyer.noted(/is retried/)
    network.loseAnswers = ""
    await refund(buyer, 300)
    await refunded(buyer, 12800)
    await ship(buyer)
    await change(admin, `cancelOrder(input: {orderId: ${buyer.id}, cancelShipping: true})`)
    await refund(buyer, 11690)
    await buyer.reaches("Cancelled", "refunded")
    assert.equal(await available(drop), 1, "the shipped unit does not go back on sale")
})

test("of a partly shipped order, only the unit that never left goes back on sale", async () => {
    const { drop, buyer } = await paidBuyer(2)
    await ship(buyer)
    await change(admin, `cancelOrder(input: {orderId: ${buyer.id}})`)
    await synchronized(buyer.id)
    const { sold, available } = await ctl("sku", "get", drop.sku)
    assert.deepEqual({ sold, available }, { sold: 0, available: 1 })
    await refund(buyer, 24490)
    await buyer.reaches("Cancelled", "refunded")
})

test("a full refund without a cancellation ends the order, and its unit neither ships nor goes on sale", async () => {
    const { drop, buyer } = await paidBuyer()
    await refund(buyer, 12490)
    await buyer.reaches("PaymentSettled", "refunded")
    await assert.rejects(ship(buyer), /HOLDFAST_NOT_SOLD/)
    assert.equal(await available(drop), 0)
})

test("units that holdfast has not sold, or has refunded, do not ship", async () => {
    const { buyer } = await paidBuyer()
    await change(admin, `transitionOrderToState(id: ${buyer.id}, state: "Modifying")`)
    await change(admin, `modifyOrder(input: {orderId: ${buyer.id}, dryRun: false,
        adjustOrderLines: [{orderLineId: ${(await buyer.inVendure()).lines[0].id}, quantity: 2}]})`)
    await assert.rejects(ship(buyer, 2), /HOLDFAST_NOT_SOLD/)

    const second = (await paidBuyer()).buyer
    await ctl("order", "refund", second.reservation, "--restock")
    await assert.rejects(ship(second), /HOLDFAST_NOT_SOLD/)
    await second.noted(/should keep 0 of the payment and has 12490/)
})

/** What staff do: cancel one unit, ship both, or refund an amount. */
type Deed = "cancel" | "ship" | number

/** Two units and the delivery cost 24490. After each deed, holdfast must have exactly Vendure's units and money. */
async function follow(deeds: Deed[], status: string): Promise<void> {
    const { drop, buyer } = await paidBuyer(2)
    const expected = { money: 0, sold: 2, available: 0 }
    for (const deed of deeds) {
        if (deed === "ship") {
            await ship(buyer, 2)
        } else if (deed === "cancel") {
            await cancelUnit(buyer)
            expected.sold = Math.max(expected.sold - 1, 0)
            expected.available += deeds.includes("ship") ? 0 : 1
        } else {
            await refund(buyer, deed)
            expected.money += deed
            if (expected.money === 24490) expected.sold = 0
        }
        await synchronized(buyer.id)
        const { sold, available } = await ctl("sku", "get", drop.sku)
        assert.deepEqual({ money: (await buyer.inHoldfast()).refunded_amount, sold, available }, expected)
    }
    assert.equal((await buyer.inHoldfast()).status, status)
    assert.doesNotMatch(JSON.stringify((await buyer.inVendure()).history), /holdfast: /)
}

test("cancellations and refunds can come in any order", { concurrency: true }, async t => {
    const cases: [string, Deed[], string][] = [
        ["a unit's money before its cancellation", [12000, "cancel", 12490, "cancel"], "refunded"],
        ["cancellations before the money", ["cancel", "cancel", 24490], "refunded"],
        ["all money before the cancellations", [24490, "cancel", "cancel"], "refunded"],
        ["a kept fee", ["cancel", 11700, 11700, "cancel"], "paid"],
        ["goodwill, and a unit with its delivery", [500, 12490, "cancel"], "paid"],
        ["shipped units", ["ship", "cancel", 24490, "cancel"], "refunded"],
    ]
    await Promise.all(cases.map(([name, deeds, status]) => t.test(name, () => follow(deeds, status))))
})

test("a lost answer restocks no second unit, and an uncaptured payment counts as returned", async () => {
    const [paid, repaid] = [await paidBuyer(2), await paidBuyer(2)]
    const drop = await createDrop(1)
    const uncaptured = await Buyer.atPayment(drop)
    await uncaptured.pay("captureFails: true")
    await refund(repaid.buyer, 24490)
    await repaid.buyer.reaches("PaymentSettled", "refunded")
    await uncaptured.noted(/should keep 12490 of the payment and has 0/)
    network.loseAnswers = "/refund"
    await refund(paid.buyer, 11000)
    const buyers = [paid.buyer, repaid.buyer, uncaptured]
    for (const buyer of buyers) await cancelUnit(buyer)
    for (const buyer of buyers) await buyer.noted(/is retried/)
    network.loseAnswers = ""
    for (const buyer of buyers) await synchronized(buyer.id)
    assert.deepEqual(await Promise.all([paid.drop, repaid.drop, drop].map(available)), [1, 1, 1])
    const orders = await Promise.all(buyers.map(buyer => buyer.inHoldfast()))
    assert.deepEqual(orders.map(order => [order.status, order.refunded_amount]),
        [["paid", 11000], ["refunded", 24490], ["refunded", 12490]])
})

test("no payment is left to refund, and the audit is clean", async () => {
    assert.deepEqual((await holdfast.call("listPayments", { query: { state: "to_return" } })).items, [])
    const checks: { ok: boolean }[] = await ctl("audit")
    assert.ok(checks.length > 0 && checks.every(check => check.ok), JSON.stringify(checks))
})

test("a payment for an order that holdfast has deleted is left to the staff", async () => {
    await pruneOldOrder()
    const buyer = await Buyer.atPayment(await createDrop(1))
    network.loseRequests = "/pay"
    await buyer.pay("direct: true")
    await relink(buyer.reservation, "0000000000001")
    network.loseRequests = ""
    await buyer.noted(/neither settled nor returned/)
    await assert.rejects(ship(buyer), /HOLDFAST_NOT_SOLD/)
    assert.deepEqual(platform.get(buyer.code), ["charge 12490"])
})
