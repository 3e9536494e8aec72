// The configuration of the tests' Vendure, and its payment platform.
import * as vendure from "@vendure/core"
import { StripePlugin } from "@vendure-community/stripe-plugin"
import { setTimeout as sleep } from "node:timers/promises"
import { HoldfastPlugin } from "../src/index.js"
import type { Options } from "../src/options.js"
import { STRIPE_ARGUMENTS } from "./stripe.js"

process.env.VENDURE_DISABLE_TELEMETRY = "true"

/** What the payment platform was asked to do, by order code. */
export const platform = new Map<string, string[]>()
export const outage = { refunds: false, captures: false }
/** What happens while Vendure waits for the payment platform. */
export const duringCall: { charge?: () => Promise<void>, refund?: () => Promise<void> } = {}
const record = (order: vendure.Order, action: string) => platform.set(order.code, [...platform.get(order.code) ?? [], action])
const card = new vendure.PaymentMethodHandler({
    code: "card", description: [], args: {},
    createPayment: async (_ctx, order, due, _args, metadata) => {
        const amount = Number(metadata.part ?? due)
        await duringCall.charge?.()
        await sleep(Number(metadata.delayMs ?? 0))
        record(order, `${metadata.direct ? "charge" : "authorize"} ${amount}`)
        return { amount, state: metadata.direct ? "Settled" : "Authorized", metadata }
    },
    settlePayment: (_ctx, order, payment) => {
        if (outage.captures) throw new Error("The payment platform is unavailable.")
        if (payment.metadata.captureFails) return { success: false, errorMessage: "declined" }
        record(order, "capture")
        return { success: true }
    },
    cancelPayment: (_ctx, order) => (record(order, "void"), { success: true }),
    createRefund: async (_ctx, _input, amount, order, payment) => {
        await duringCall.refund?.()
        if (outage.refunds) throw new Error("The payment platform is unavailable.")
        record(order, `refund ${amount}`)
        return { state: payment.metadata.slowRefund ? "Pending" : "Settled" }
    },
})

/** Fulfills a variant named "Download" in the transaction of its payment, as Vendure's guide to digital products does. */
function automaticFulfillment(): vendure.OrderProcess<vendure.OrderState> {
    let orders: vendure.OrderService
    return {
        init: injector => void (orders = injector.get(vendure.OrderService)),
        onTransitionEnd: async (_from, to, { ctx, order }) => {
            const downloads = order.lines.filter(line => line.productVariant.name === "Download")
            if (to !== "PaymentSettled" || downloads.length === 0) return
            await orders.createFulfillment(ctx, {
                lines: downloads.map(({ id, quantity }) => ({ orderLineId: id, quantity })),
                handler: { code: "manual-fulfillment", arguments: [{ name: "method", value: "mail" }] },
            })
        },
    }
}

/** The warnings and errors of the plug-in. */
export const logged: string[] = []
/** Only its errors. */
export const errors: string[] = []

class Logger extends vendure.DefaultLogger {
    override warn(message: string, context?: string): void {
        if (context === "holdfast") logged.push(message)
    }

    override error(message: string, context?: string, trace?: string): void {
        this.warn(message, context)
        if (context === "holdfast") errors.push(message)
        super.error(message, context, trace)
    }
}

export interface Settings {
    databaseUrl: string
    /** Without them, the shop has no plug-in. */
    holdfast?: Options
    /** The module of another version of the plug-in. */
    pluginUrl?: string
    /** The database is empty, and gets the tables and the first data. */
    isNew?: boolean
    runsTasks?: boolean
    lacksScheduler?: boolean
    /** The shop has UUIDs, and the other one of Vendure's two stock location strategies. */
    isUnusual?: boolean
}

export async function configure(settings: Settings): Promise<vendure.VendureConfig> {
    const { databaseUrl, holdfast, isNew = false, runsTasks = false, lacksScheduler, isUnusual } = settings
    const plugin: typeof HoldfastPlugin = settings.pluginUrl ? (await import(settings.pluginUrl)).HoldfastPlugin : HoldfastPlugin
    return {
        apiOptions: { hostname: "127.0.0.1", port: 0 },
        authOptions: {
            requireVerification: false, superadminCredentials: { identifier: "anna", password: "test" },
            // A session moves between processes.
            cookieOptions: { secret: "shared" }, sessionCacheStrategy: new vendure.NoopSessionCacheStrategy(),
        },
        dbConnectionOptions: { type: "postgres", url: databaseUrl, synchronize: isNew },
        ...isUnusual && {
            entityOptions: { entityIdStrategy: new vendure.UuidIdStrategy() },
            catalogOptions: { stockLocationStrategy: new vendure.DefaultStockLocationStrategy() },
        },
        orderOptions: { process: [vendure.defaultOrderProcess, automaticFulfillment()] },
        paymentOptions: { paymentMethodHandlers: [card] },
        schedulerOptions: { runTasksInWorkerOnly: !runsTasks },
        logger: new Logger({ level: vendure.LogLevel.Error }),
        plugins: [
            ...lacksScheduler ? [] : [vendure.DefaultSchedulerPlugin.init()],
            StripePlugin.init({}),
            ...holdfast ? [plugin.init(holdfast)] : [],
        ],
    }
}

export async function startVendure(settings: Settings): ReturnType<typeof vendure.bootstrap> {
    const app = await vendure.bootstrap(await configure(settings))
    if (!settings.isNew) return app
    await app.get(vendure.Populator).populateInitialData({
        defaultLanguage: vendure.LanguageCode.en, defaultZone: "Europe", collections: [],
        countries: [{ code: "DE", name: "Germany", zone: "Europe" }], taxRates: [{ name: "Standard", percentage: 19 }],
        shippingMethods: [{ name: "Parcel", price: 490 }],
        paymentMethods: [
            { name: "card", handler: { code: "card", arguments: [] } },
            { name: "stripe", handler: { code: "stripe", arguments: STRIPE_ARGUMENTS } },
        ],
    })
    return app
}
