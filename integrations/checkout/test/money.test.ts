// From the "Pay" button to a paid order: totals, sessions, delayed methods, late and double payments, and events.
import assert from "node:assert/strict"
import { after, describe, test } from "node:test"
import Stripe from "stripe"
import { type Choices, locationOf, type Purchase, Shop, until } from "./support/index.js"
import { assertOutcome, beforeExpiry, cancel, comeBack, nearDeadline, recordRefund, untilLate } from "./support/purchases.js"

const DELIVERY = {
    promotion_codes: true, countries: ["DE", "IS", "JP"],
    delivery: [{ label: "Standard", amounts: { EUR: 490, ISK: 900, JPY: 600 } }, { label: "Express", amounts: { EUR: 990 } }],
}
const PAID = { status: "paid" as const, kept: 12_000, mails: ["receipt"] }
const PAYMENT_TIMES = { pending_payment_timeout_ms: 86_400_000 }

const shop = await Shop.start({ config: { stripe: { promotion_codes: true } } })
after(() => shop.stop())
const [untaxed, included, added] = await Promise.all([
    shop.sibling({ config: { stripe: DELIVERY } }),
    shop.sibling({ config: { stripe: { ...DELIVERY, tax: "included" } } }),
    shop.sibling({ config: { stripe: { ...DELIVERY, tax: "added" } } }),
])
const sale = await shop.createSale()
const { webhooks } = shop.stripe

const statesOf = ({ email }: Purchase) => shop.stripe.sessions.ofBuyer(email).map(({ session }) => session.status)
const eventsOf = ({ email }: Purchase) => webhooks.history.filter(notice => notice.email === email)
const salePage = `${shop.cluster.url}/s/${sale}`

async function extrasOf(at: Shop, order: string): Promise<Record<string, number>> {
    return Object.fromEntries(((await at.getOrder(order)).extras ?? []).map(({ label, amount }) => [label, amount]))
}

describe("payments", { concurrency: true }, () => {
    describe("totals", { concurrency: true }, () => {
        const cases: [string, Shop, Choices, Record<string, number>, number][] = [
            ["goods alone", shop, {}, {}, 24_000],
            ["delivery and a code", untaxed, { delivery: "Express", code: "TEN" }, { Delivery: 990, Discount: -2400 }, 22_590],
            ["included tax is no extra", included, { code: "HALF" }, { Delivery: 490, Discount: -12_000 }, 12_490],
            ["added tax, also on delivery", added, { code: "TEN" }, { Delivery: 490, Discount: -2400, Tax: 4197 }, 26_287],
            ["a code for 100 % leaves the delivery", untaxed, { code: "FREE" }, { Delivery: 490, Discount: -24_000 }, 490],
        ]
        for (const [name, at, choices, extras, total] of cases) test(name, async () => {
            const purchase = await at.buy(sale, { 42: 1, 43: 1 }, choices)
            await assertOutcome(at, purchase, { ...PAID, kept: total })
            assert.deepEqual(await extrasOf(at, purchase.order), extras)
            const { payments } = await at.admin.call("getOrderPayments", { path: { order: purchase.order } })
            assert.deepEqual(payments.map(({ payment_id, amount }) => [payment_id, amount]),
                [[purchase.checkout.paymentMade().id, total]])
            assert.equal(Boolean(purchase.checkout.session.total_details?.amount_tax), at === included || at === added)
        })

        for (const status of ["no_payment_required", "paid"] as const) test(`nothing to pay, with ${status}`, async () => {
            const purchase = await shop.reachCheckout(sale)
            purchase.checkout.statusIfFree = status
            purchase.checkout.pay({ code: "FREE" })
            await assertOutcome(shop, purchase, { ...PAID, kept: 0 })
            await recordRefund(shop, purchase.order)
            await assertOutcome(shop, purchase, { ...PAID, status: "refunded", kept: 0 })
        })

        for (const [currency, country, total, units] of [["ISK", "IS", 23_188, 100], ["JPY", "JP", 20_240, 1]] as const) {
            test(`${currency} is charged and refunded in Stripe's units`, async () => {
                const abroad = await added.createSale({ currency, prices: { 42: 19_778 } })
                const purchase = await added.buy(abroad, { 42: 1 }, { country, code: "TEN" })
                assert.equal((await added.getOrder(purchase.order)).amount, total)
                await recordRefund(added, purchase.order, { amount: 501 })
                await added.idle()
                purchase.checkout.paymentMade().refund(99 * units)
                await assertOutcome(added, purchase, {
                    status: "paid", refunded: 600, kept: (total - 600) * units, refunds: [501 * units, 99 * units],
                    mails: ["receipt", "refunded", "refunded"],
                })
            })
        }

        for (const count of [2, 8]) test(`${count} extras that the shop has set are charged too`, async () => {
            const buyer = await untaxed.signIn(sale), order = await untaxed.order(buyer)
            const extras = Array.from({ length: count }, (_, i) => ({ label: `Extra ${i}`, amount: i % 2 ? -100 : 300 }))
            await untaxed.admin.call("patchOrder", { path: { order }, body: { extras } })
            const checkout = await untaxed.startPayment(buyer), total = (12_000 + count * 100) / 2 + 490
            checkout.pay({ code: "HALF" })
            await assertOutcome(untaxed, { order, email: buyer.email }, { ...PAID, kept: total })
            assert.equal((await untaxed.getOrder(order)).amount, total)
        })
    })

    describe("sessions", { concurrency: true }, () => {
        test("two tabs get the same session, and none after the payment", async () => {
            const buyer = await shop.signIn(sale), order = await shop.order(buyer), link = await shop.payLink(buyer)
            const [first, ...others] = await Promise.all([1, 2, 3].map(() => shop.startPayment(buyer)))
            assert.ok(first && others.every(other => other === first))
            const release = webhooks.hold(({ email }) => email === buyer.email)
            first.pay()
            assert.ok((await locationOf(await shop.afterWaiting(link))).startsWith(salePage))
            release()
            await assertOutcome(shop, { order, email: buyer.email }, PAID)
            assert.equal(await locationOf(await shop.afterWaiting(link)), salePage)
            assert.deepEqual(shop.stripe.sessions.ofBuyer(buyer.email), [first])
        })

        test("a declined card leaves the session open for another", async () => {
            const purchase = await shop.reachCheckout(sale)
            assert.throws(() => purchase.checkout.pay({ method: "declined" }), /insufficient/)
            await assertOutcome(shop, purchase, { status: "pending_payment", kept: 0, mails: [] })
            purchase.checkout.pay()
            await assertOutcome(shop, purchase, PAID)
        })

        test("a session expires at the order's deadline", async () => {
            const purchase = await nearDeadline(shop)
            await beforeExpiry(shop, purchase, () => assert.ok(Date.now() >= purchase.payBy))
            await untilLate(shop, purchase.order, purchase.payBy)
            await assertOutcome(shop, purchase, { status: "expired", kept: 0, mails: ["expired"] })
            assert.deepEqual(statesOf(purchase), ["expired"])
        })

        test("a session outlasts the first deadline of an extended order", async () => {
            const purchase = await nearDeadline(shop, {},
                ({ order }) => shop.admin.call("extendOrder", { path: { order }, body: { extend_ms: 600_000 } }))
            await until("the first deadline", () => Date.now() > purchase.payBy)
            await shop.idle()
            purchase.checkout.pay()
            await assertOutcome(shop, purchase, PAID)
        })

        test("an order with days to pay gets a new session when Stripe has ended the first", async () => {
            const purchase = await shop.reachCheckout(await shop.createSale({ payment_timeout_ms: 86_400_000 }))
            purchase.checkout.expire()
            const second = await shop.startPayment(purchase.buyer)
            second.pay()
            await assertOutcome(shop, purchase, PAID)
            assert.deepEqual(statesOf(purchase), ["expired", "complete"])
        })

        test("a session expires when its order is cancelled", async () => {
            const purchase = await shop.reachCheckout(sale)
            await cancel(shop, purchase.order)
            await assertOutcome(shop, purchase, { status: "cancelled", kept: 0, mails: [] })
            assert.deepEqual(statesOf(purchase), ["expired"])
        })

        test("a session expires when the total changes, and the next one has the new total", async () => {
            const purchase = await shop.reachCheckout(sale), extras = [{ label: "Gift wrap", amount: 300 }]
            await shop.idle()
            await shop.admin.call("patchOrder", { path: { order: purchase.order }, body: { extras } })
            await shop.idle()
            assert.deepEqual(statesOf(purchase), ["expired"])
            const second = await shop.startPayment(purchase.buyer)
            second.pay()
            await assertOutcome(shop, purchase, { ...PAID, kept: 12_300 })
        })

        test("a link that is forged opens no session", async () => {
            const buyer = await shop.signIn(sale)
            await shop.order(buyer)
            const link = await shop.payLink(buyer)
            assert.equal(await locationOf(await shop.fetch(link.replace(/[^.]+$/, "A".repeat(43)))), salePage)
            assert.deepEqual(shop.stripe.sessions.ofBuyer(buyer.email), [])
        })
    })

    describe("delayed methods", { concurrency: true }, () => {
        const debit = ({ checkout }: Purchase) => {
            checkout.pay({ method: "sepa_debit" })
            return shop.idle()
        }

        test("are not offered in a sale that does not wait for them", async () => {
            const { checkout } = await shop.reachCheckout(sale)
            assert.throws(() => checkout.pay({ method: "sepa_debit" }), /not offered/)
        })

        test("hold the order, and pay it when the money arrives", async () => {
            const purchase = await shop.reachCheckout(await shop.createSale(PAYMENT_TIMES))
            await debit(purchase)
            await assertOutcome(shop, purchase, { status: "pending_payment", kept: 0, mails: [] })
            const { payment_pending, pay_by = "" } = await shop.getOrder(purchase.order)
            assert.ok(payment_pending && Date.parse(pay_by) > Date.now() + 80_000_000)
            purchase.checkout.succeed()
            await assertOutcome(shop, purchase, PAID)
        })

        test("release the order when they fail, and a card can then pay it", async () => {
            const purchase = await shop.reachCheckout(await shop.createSale(PAYMENT_TIMES))
            await debit(purchase)
            purchase.checkout.fail()
            await assertOutcome(shop, purchase, { status: "pending_payment", kept: 0, mails: [] })
            const second = await shop.startPayment(purchase.buyer)
            second.pay()
            await assertOutcome(shop, purchase, PAID)
        })

        test("are refunded if the shop has cancelled the order meanwhile", async () => {
            const purchase = await shop.reachCheckout(await shop.createSale(PAYMENT_TIMES))
            await debit(purchase)
            await cancel(shop, purchase.order)
            await shop.idle()
            purchase.checkout.succeed()
            await assertOutcome(shop, purchase, { status: "cancelled", kept: 0, refunds: [12_000], mails: ["refunded"] })
        })
    })

    describe("a payment in the moment before its session is expired", { concurrency: true }, () => {
        const RETURNED = { kept: 0, refunds: [12_000], mails: ["refunded"] }

        async function payLate(purchase: Purchase & { payBy: number }, meanwhile?: () => Promise<unknown>): Promise<void> {
            await beforeExpiry(shop, purchase, async () => {
                await untilLate(shop, purchase.order, purchase.payBy)
                await meanwhile?.()
                purchase.checkout.pay()
            })
        }

        test("is late, and pays the order if its units are free", async () => {
            const purchase = await nearDeadline(shop)
            await payLate(purchase)
            await assertOutcome(shop, purchase, PAID)
        })

        test("is late, and goes back if the units are gone", async () => {
            const purchase = await nearDeadline(shop, { units: 1 })
            await payLate(purchase, () =>
                shop.admin.call("adjustStock", { path: { sku: `${purchase.buyer.sale}-42` }, body: { delta: -1 } }))
            await assertOutcome(shop, purchase, { ...RETURNED, status: "refunded", refunded: 12_000 })
        })

        test("is late, and goes back in a sale that accepts no late payments", async () => {
            const purchase = await nearDeadline(shop, { late_payment: "refund" })
            await payLate(purchase)
            await assertOutcome(shop, purchase, { ...RETURNED, status: "refunded", refunded: 12_000 })
        })

        test("goes back if the order was cancelled", async () => {
            const purchase = await shop.reachCheckout(sale)
            await Promise.all([beforeExpiry(shop, purchase, () => purchase.checkout.pay()), cancel(shop, purchase.order)])
            await assertOutcome(shop, purchase, { ...RETURNED, status: "cancelled" })
        })

        test("goes back if another payment has paid the order", async () => {
            const purchase = await shop.reachCheckout(sale), { order } = purchase
            const body = { payment_id: `transfer-${order}`, amount: 12_000, currency: "EUR" }
            await Promise.all([beforeExpiry(shop, purchase, () => purchase.checkout.pay()),
                shop.admin.call("payOrder", { path: { order }, body })])
            await assertOutcome(shop, purchase, { ...RETURNED, status: "paid", mails: ["receipt", "refunded"] })
            await recordRefund(shop, order) // of the transfer, so Stripe has nothing to do with it
            await assertOutcome(shop, purchase,
                { ...RETURNED, status: "refunded", refunded: 12_000, mails: ["receipt", "refunded"] })
        })

        test("needs no refund if it was free", async () => {
            const purchase = await shop.reachCheckout(sale)
            await Promise.all([beforeExpiry(shop, purchase, () => purchase.checkout.pay({ code: "FREE" })),
                cancel(shop, purchase.order)])
            await assertOutcome(shop, purchase, { status: "cancelled", kept: 0, mails: [] })
            const listed = await shop.admin.call("listPayments", { query: { state: "to_return" } })
            assert.deepEqual(listed.items.filter(payment => payment.order_id === purchase.order), [])
        })
    })

    describe("events", { concurrency: true }, () => {
        test("that are forged or stale are refused, and the content of a signed one is not believed", async () => {
            const [model, purchase] = await Promise.all([shop.buy(sale), shop.reachCheckout(sale)])
            const body = (eventsOf(model).find(({ type }) => type === "checkout.session.completed")?.body ?? "")
                .replaceAll(model.checkout.id, purchase.checkout.id).replaceAll(model.order, purchase.order)
            const signatures = ["", webhooks.sign(body, "whsec_other"), webhooks.sign(`${body} `),
                webhooks.sign(body, webhooks.secret, Math.floor(Date.now() / 1000) - 3600)]
            for (const signature of signatures) assert.equal(await webhooks.post(body, signature), 400)
            assert.equal(await webhooks.post(body), 204)
            await assertOutcome(shop, purchase, { status: "pending_payment", kept: 0, mails: [] })
        })

        test("count once, however often and in whatever sequence they come", async () => {
            const purchase = await shop.reachCheckout(await shop.createSale(PAYMENT_TIMES))
            const resume = webhooks.drop(({ email }) => email === purchase.email)
            purchase.checkout.pay({ method: "sepa_debit" })
            purchase.checkout.succeed()
            purchase.checkout.paymentMade().refund(1000)
            resume()
            for (const notice of [...eventsOf(purchase).reverse(), ...eventsOf(purchase)]) await webhooks.post(notice.body)
            await assertOutcome(shop, purchase,
                { status: "paid", refunded: 1000, kept: 11_000, refunds: [1000], mails: ["receipt", "refunded"] })
        })

        test("that are lost are made up for by the buyer's return", async () => {
            const purchase = await shop.reachCheckout(sale)
            await shop.idle()
            webhooks.drop(({ email }) => email === purchase.email)
            purchase.checkout.pay()
            await assertOutcome(shop, purchase, { status: "pending_payment", kept: 12_000, mails: [] })
            assert.equal(await comeBack(shop, purchase), `${salePage}?paying=${purchase.order}`)
            await assertOutcome(shop, purchase, PAID)
        })

        test("that are lost are made up for at the deadline, and the payment was on time", async () => {
            const purchase = await nearDeadline(shop, { late_payment: "refund" }, () => shop.idle())
            webhooks.drop(({ email }) => email === purchase.email)
            purchase.checkout.pay()
            await shop.mail.waitFor(purchase.email, "receipt")
            await assertOutcome(shop, purchase, PAID)
        })

        test("about other business are accepted and ignored, even if they name an order", async () => {
            const purchase = await shop.reachCheckout(sale), { given } = purchase.checkout
            const charge = shop.stripe.payments.chargeForeign(12_000, "eur", { order_id: purchase.order })
            charge.refund(1000)
            charge.dispute()
            const { hostname: host, port } = new URL(shop.stripe.url)
            const stripe = new Stripe(shop.stripe.key, { protocol: "http", host, port })
            const metadata = { ...given.metadata, holdfast_checkout: "another installation" }
            const { id } = await stripe.checkout.sessions.create({ ...given, metadata, customer_email: "other@mail.example" })
            const other = shop.stripe.sessions.get(id)
            other.pay()
            shop.stripe.payments.markForeign(other.paymentMade())
            await assertOutcome(shop, purchase, { status: "pending_payment", kept: 0, mails: [] })
            assert.deepEqual([charge.refunds.length, other.paymentMade().refunds.length], [1, 0])
        })
    })
})

test("afterwards Stripe's balance equals the audit in every currency", () => shop.assertBalanced())

describe("vouchers and free orders", { concurrency: true }, () => {
    const setExtras = (order: string, ...amounts: number[]) => untaxed.admin.call("patchOrder",
        { path: { order }, body: { extras: amounts.map(amount => ({ label: "Voucher", amount })) } })

    async function withVoucher(): Promise<Purchase> {
        const buyer = await untaxed.signIn(sale), order = await untaxed.order(buyer)
        await setExtras(order, -900)
        const checkout = await untaxed.startPayment(buyer)
        await untaxed.idle()
        return { buyer, email: buyer.email, order, checkout }
    }

    test("a free order pays for its delivery, and check warns of a sale in which it would not", async () => {
        const free = await untaxed.createSale({ prices: { 42: 0 } })
        const warned = await untaxed.service.run("check")
        assert.equal(warned.status, 0)
        assert.match(warned.stdout, new RegExp(`^warning +stripe.delivery: .* sales: ${free}\\. `, "m"))
        await untaxed.cluster.ctl("sale", "put", free, "--free-orders-wait")
        assert.match((await untaxed.service.run("check")).stdout, /^ok +stripe.delivery$/m)
        const purchase = await untaxed.buy(free)
        await assertOutcome(untaxed, purchase, { ...PAID, kept: 490 })
        assert.deepEqual(await extrasOf(untaxed, purchase.order), { Delivery: 490 })
    })

    test("a payment with a voucher that the shop has removed is refunded", async () => {
        const purchase = await withVoucher()
        const paid = beforeExpiry(untaxed, purchase, () => void purchase.checkout.pay())
        await setExtras(purchase.order)
        await paid
        await assertOutcome(untaxed, purchase,
            { status: "pending_payment", kept: 0, refunds: [11_590], mails: ["refunded"], alerts: 1 })
    })

    test("a note leaves the session valid, and other extras with the same total end it", async () => {
        const [noted, changed] = await Promise.all([withVoucher(), withVoucher()])
        await untaxed.admin.call("patchOrder", { path: { order: noted.order }, body: { note: "A gift" } })
        await setExtras(changed.order, -500, -400)
        noted.checkout.pay()
        const second = await untaxed.startPayment(changed.buyer)
        second.pay()
        for (const purchase of [noted, changed]) await assertOutcome(untaxed, purchase, { ...PAID, kept: 11_590 })
    })
})
