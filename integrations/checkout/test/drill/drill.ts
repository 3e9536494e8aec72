// A whole drop under faults. The seed fixes the choices; which buyer wins depends on timing, and the verdict does not.
import assert from "node:assert/strict"
import { setTimeout as sleep } from "node:timers/promises"
import { PLACES } from "../../src/service.js"
import { Shop, until } from "../support/index.js"
import { Faults, MOMENTS, type Sizes } from "./faults.js"
import { seeded, shuffled } from "./random.js"
import { SLOW_STRIPE } from "./rush.js"
import { Scrambler } from "./scrambler.js"
import { checkMails, checkMoney, checkUnits, distinct } from "./verdict.js"
import { Visitor } from "./visitor.js"
import { DELIVERY, FATES, PRICE, Winners } from "./winners.js"

export interface Options extends Sizes {
    seed: number
    /** How many buyers act at the same time. */
    concurrency: number
    /** The sale's time to pay. It only sets how long the drill waits for units to come back. */
    paymentTimeoutMs: number
    /** The mail server refuses more. */
    mailsPerSecond: number
}

const SIZES = ["42", "43"]
const CONFIG = {
    trusted_proxies: ["127.0.0.1"], sign_in: undefined,
    stripe: {
        requests_per_second: undefined, promotion_codes: true, countries: ["DE", "AT"],
        delivery: Object.entries(DELIVERY).map(([label, EUR]) => ({ label, amounts: { EUR } })),
    },
}

const sum = (numbers: number[]) => numbers.reduce((total, number) => total + number, 0)
const secondsSince = (start: number) => Math.round((performance.now() - start) / 100) / 10

class Drill {
    readonly faults: Faults
    /** Rejects when something fails in the background. */
    readonly failure: Promise<never>
    private readonly fail: (error: unknown) => void
    private readonly winners: Winners
    private readonly visitors: Visitor[]
    private readonly losers: Visitor[] = []
    private readonly stock: Map<string, number>

    constructor(private readonly options: Options, private readonly shop: Shop, private readonly sale: string,
                private readonly events: { stripe: Scrambler, holdfast: Scrambler }) {
        const { seed, units, buyers, paymentTimeoutMs } = options
        const { promise, reject } = Promise.withResolvers<never>()
        this.failure = promise
        this.fail = reject
        this.faults = new Faults(shop, options, this.fail)
        this.winners = new Winners(shop, units, paymentTimeoutMs, seeded(seed, "winners"), this.fail)
        const crowd = Array.from({ length: buyers }, (_, i) => new Visitor(shop, sale, i + 1))
        this.visitors = shuffled(crowd, seeded(seed, "crowd"))
        this.stock = new Map(SIZES.map(size => [`${sale}-${size}`, units / SIZES.length]))
    }

    /** Returns the figures. */
    async run(): Promise<Record<string, unknown>> {
        const { faults, shop, winners } = this, start = performance.now(), skus = [...this.stock.keys()]
        await this.everyone(async visitor => {
            await visitor.signIn()
            await faults.at("sign-in")
        })
        const signInSeconds = secondsSince(start)
        await faults.recovered()
        const cpuMsPerSignIn = Math.round(faults.cpuMs() / this.visitors.length * 100) / 100
        await this.everyone(visitor => this.order(visitor, skus[visitor.number % skus.length]!))
        const orderSeconds = Math.round(secondsSince(start) - signInSeconds)
        await this.sellWhatReturns()
        await winners.finish()
        await this.settle()
        const seconds = secondsSince(start)

        const balance = await checkMoney(shop, winners.all)
        await checkUnits(shop, this.sale, this.stock, winners.all)
        checkMails(shop, winners.all)
        const { inbox } = shop.mail, receipts = inbox.filter(mail => mail.kind === "receipt")
        const mailsDoubled = inbox.length - distinct(inbox).length
        // A kill can double the mails that the server has not confirmed yet, and the service sends only so many at a time.
        assert.ok(mailsDoubled <= faults.serviceKills * PLACES.mail, `${mailsDoubled} mails were sent twice`)
        this.checkFaults()
        const errors = this.visitors.flatMap(visitor => visitor.errors)
        assert.deepEqual(errors.filter(error => !faults.lackedLeader(error)), [], "buyers saw error pages")
        const fates = winners.all.map(winner => winner.fate)
        return {
            seconds, signInSeconds, signInsPerSecond: Math.round(this.visitors.length / signInSeconds), orderSeconds,
            serviceKills: faults.kills, leaderKills: faults.leaderKills, servicePeakMiB: faults.peakMiB(),
            cpuMsPerSignIn, errorPages: errors.length, waitingPages: sum(this.visitors.map(visitor => visitor.waitingPages)),
            stripeRequests: shop.stripe.requests.length, stripeLimited: shop.stripe.account.limited,
            mailsThrottled: shop.mail.throttled,
            stripeEvents: this.events.stripe.counts, holdfastEvents: this.events.holdfast.counts,
            orders: Object.fromEntries([...FATES, "missed"].map(fate => [fate, fates.filter(other => other === fate).length])),
            shipped: winners.all.filter(winner => winner.unit === "shipped").length, balance,
            mails: inbox.length, mailsDoubled,
            receipts: receipts.length, receiptsDoubled: receipts.length - distinct(receipts).length,
        }
    }

    private async everyone(act: (visitor: Visitor) => Promise<void>): Promise<void> {
        const queue = this.visitors.values()
        await Promise.all(Array.from({ length: this.options.concurrency }, async () => {
            for (const visitor of queue) await act(visitor)
        }))
    }

    private async order(visitor: Visitor, sku: string): Promise<void> {
        const order = await visitor.order(sku)
        if (!order) return void this.losers.push(visitor)
        const halfSold = this.winners.all.length >= this.options.units / 2
        await Promise.all([this.winners.add(visitor, order, sku), halfSold && this.faults.killLeader("order")])
    }

    /** Those who got nothing try again whenever the sale page shows a unit. */
    private async sellWhatReturns(): Promise<void> {
        for (let done = false; !done; await sleep(100)) {
            done = this.winners.active === 0
            for (const sku of this.stock.keys()) {
                const { available } = await this.shop.admin.call("getSku", { path: { sku }, query: { consistency: "strong" } })
                assert.ok(available <= this.losers.length, "the drill needs more buyers")
                await Promise.all(this.losers.splice(0, available).map(visitor => this.order(visitor, sku)))
                done &&= available === 0
            }
        }
    }

    /** Work moves between the shop and the proxies, so both must be idle with no event in between. */
    private async settle(): Promise<void> {
        const proxies = Object.values(this.events), received = () => sum(proxies.map(proxy => proxy.counts.received))
        for (let before = -1; before !== received();) {
            await until("the events to be delivered", () => proxies.every(proxy => proxy.pending === 0))
            before = received()
            await this.shop.idle()
        }
        await this.faults.stop()
    }

    private checkFaults(): void {
        const { faults, winners, options } = this
        for (const moment of MOMENTS) assert.ok(faults.kills[moment] > 0, `no kill at the moment "${moment}"`)
        assert.deepEqual(faults.leaderKills, ["order", "payment"])
        assert.ok(this.visitors.some(visitor => visitor.unanswered > 0), "no buyer met a dead service")
        for (const [name, { counts, refusals }] of Object.entries(this.events)) {
            assert.ok(counts.doubled > 0 && counts.overtaken > 0, `events of ${name}: ${JSON.stringify(counts)}`)
            assert.deepEqual(refusals, [], `events of ${name} were refused`)
        }
        for (const fate of FATES) assert.ok(winners.all.some(winner => winner.fate === fate), `no order had the fate "${fate}"`)
        assert.ok(winners.all.length > options.units, "no unit was sold again")
    }
}

/** Throws unless the verdict is good, and returns the figures of the run. */
export async function drill(options: Options): Promise<Record<string, unknown>> {
    const { seed, units, paymentTimeoutMs } = options
    assert.ok(units >= FATES.length && units % SIZES.length === 0, "each fate needs a unit, and each size an equal share")
    const stripe = await Scrambler.start(seeded(seed, "stripe")), holdfast = await Scrambler.start(seeded(seed, "holdfast"))
    let shop: Shop | undefined, run: Drill | undefined
    try {
        shop = await Shop.start({ nodes: 3, config: CONFIG, eventProxy: holdfast.url })
        Object.assign(shop.stripe.account, SLOW_STRIPE)
        shop.mail.throttle = { perSecond: options.mailsPerSecond }
        holdfast.target = shop.privateUrl
        stripe.target = shop.url
        shop.stripe.webhooks.url = `${stripe.url}/events/stripe`
        const sale = await shop.createSale({
            prices: Object.fromEntries(SIZES.map(size => [size, PRICE])), units: units / SIZES.length,
            payment_timeout_ms: paymentTimeoutMs, pending_payment_timeout_ms: 3600_000,
        })
        run = new Drill(options, shop, sale, { stripe, holdfast })
        return await Promise.race([run.run(), run.failure])
    } catch (error) {
        console.error(`The end of the service's log:\n${shop?.service.log.slice(-30).join("\n")}`)
        throw error
    } finally {
        await run?.faults.stop()
        stripe.stop()
        holdfast.stop()
        await shop?.stop()
    }
}
