// Connects the routes, the gates and the synchronization to Vendure. docs/guides/vendure.md describes the whole flow.
import { Holdfast } from "@holdfast/client"
import {
    ConfigService, EventBus, FulfillmentStateTransitionEvent, LanguageCode, OrderLineEvent, OrderPlacedEvent,
    OrderStateTransitionEvent, PaymentStateTransitionEvent, PluginCommonModule, RefundStateTransitionEvent, ScheduledTask,
    TransactionalConnection, VendurePlugin,
} from "@vendure/core"
import { HoldfastGates } from "./gates.js"
import { HoldfastLink } from "./link.js"
import { type HoldfastOptions, OPTIONS } from "./options.js"
import { HoldfastRoutes } from "./routes.js"
import { HoldfastSync } from "./sync.js"

export type { HoldfastOptions }
let options: HoldfastOptions
let holdfast: Holdfast

const CHANGES = [OrderStateTransitionEvent, OrderLineEvent, PaymentStateTransitionEvent, RefundStateTransitionEvent]

@VendurePlugin({
    compatibility: "^3.8.2",
    imports: [PluginCommonModule],
    entities: [HoldfastLink],
    controllers: [HoldfastRoutes],
    providers: [
        HoldfastGates,
        HoldfastSync,
        { provide: OPTIONS, useFactory: () => options },
        { provide: Holdfast, useFactory: () => holdfast },
    ],
    configuration: config => {
        let gates: HoldfastGates
        config.customFields.ProductVariant.push({
            name: "holdfast", type: "boolean", defaultValue: false,
            label: [{ languageCode: LanguageCode.en, value: "Sold through holdfast" }],
        })
        config.orderOptions.process.push({
            init: injector => void (gates = injector.get(HoldfastGates)),
            onTransitionStart: async (_from, to, { ctx, order }) =>
                to === "ArrangingPayment" ? gates.beforePayment(ctx, order) : undefined,
        })
        config.schedulerOptions.tasks.push(new ScheduledTask({
            id: "holdfast-sync", schedule: "*/2 * * * * *", timeout: "15m", preventOverlap: true,
            execute: ({ injector }) => injector.get(HoldfastSync).run(),
        }))
        return config
    },
})
export class HoldfastPlugin {
    static init(given: HoldfastOptions): typeof HoldfastPlugin {
        for (const name of ["url", "key", "userSecret", "checkoutSecret", "signInUrl", "checkoutUrl"] as const) {
            if (!given[name]?.length) throw new Error(`HoldfastPlugin: the option ${name} is missing`)
        }
        options = given
        holdfast = new Holdfast({ url: given.apiUrl ?? given.url, token: given.key, timeoutMs: 5000 })
        return HoldfastPlugin
    }

    constructor(events: EventBus, gates: HoldfastGates, db: TransactionalConnection, config: ConfigService) {
        if (!config.schedulerOptions.schedulerStrategy) throw new Error("HoldfastPlugin needs DefaultSchedulerPlugin")
        // Blocking handlers run in the transaction that publishes the event.
        events.registerBlockingEventHandler({
            id: "holdfast-placed", event: OrderPlacedEvent, handler: event => gates.placed(event),
        })
        events.registerBlockingEventHandler({
            id: "holdfast-shipping", event: FulfillmentStateTransitionEvent, handler: event => gates.beforeShipping(event),
        })
        events.registerBlockingEventHandler<InstanceType<typeof CHANGES[number]>>({
            id: "holdfast-changed", event: CHANGES,
            handler: async ({ ctx, order }) =>
                void await db.getRepository(ctx, HoldfastLink).increment({ orderId: order.id }, "due", 1),
        })
    }
}
