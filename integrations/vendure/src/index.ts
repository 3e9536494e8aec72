// Connects drops and carts to Vendure. docs/guides/vendure.md describes both flows.
import { Holdfast } from "@holdfast/client"
import { APP_INTERCEPTOR, ModuleRef } from "@nestjs/core"
import {
    ConfigService, EventBus, FulfillmentStateTransitionEvent, type Injector, LanguageCode, OrderLineEvent, OrderPlacedEvent,
    OrderStateTransitionEvent, PaymentStateTransitionEvent, PluginCommonModule, RefundStateTransitionEvent, ScheduledTask,
    TransactionalConnection, VendurePlugin,
} from "@vendure/core"
import { HoldfastCartEvents } from "./carts/events.js"
import { HoldfastCartGates } from "./carts/gates.js"
import { exclusively } from "./carts/lock.js"
import { HoldfastMutationInterceptor } from "./carts/mutation.js"
import { HoldfastCartOrders } from "./carts/orders.js"
import { HoldfastOutbox } from "./carts/outbox.js"
import { HoldfastReservations } from "./carts/reservation.js"
import { HoldfastStock, WAREHOUSE } from "./carts/stock.js"
import { checkScheduler, HoldfastSupport, prepareConfig } from "./carts/support.js"
import { HoldfastCart, HoldfastChange } from "./carts/tables.js"
import { HoldfastWatchdog } from "./carts/watchdog.js"
import { exemptWebhooks } from "./carts/webhooks.js"
import { HoldfastCartWorker } from "./carts/worker.js"
import { HoldfastClaim, SETTING } from "./claim.js"
import { CLIENTS, type Clients, createClients } from "./clients.js"
import { HoldfastGates } from "./gates.js"
import { HoldfastLink } from "./link.js"
import { HoldfastNotes } from "./notes.js"
import { type CartOptions, type CartsOnlyOptions, type HoldfastOptions, OPTIONS, type Options, validateOptions } from "./options.js"
import { HoldfastRepayments } from "./repay.js"
import { HoldfastRoutes } from "./routes.js"
import { HoldfastSync } from "./sync.js"
import { HoldfastUnrecordedPayments } from "./unrecorded.js"

export type { CartOptions, CartsOnlyOptions, HoldfastOptions }
let options: Options
let clients: Clients

const CHANGES = [OrderStateTransitionEvent, OrderLineEvent, PaymentStateTransitionEvent, RefundStateTransitionEvent]
/** A run begins no new work after this time, so that a worker can stop soon. */
const RUN_MS = 15_000

/** Drops and carts share one task, because a count must not overlap with a confirmation. */
async function synchronize(injector: Injector): Promise<void> {
    if (!injector.get(HoldfastClaim).isOwner) return
    const endMs = Date.now() + RUN_MS
    for (let hadWork = true; hadWork && Date.now() < endMs;) {
        await injector.get(HoldfastSync).run(endMs)
        hadWork = options.carts !== undefined && await injector.get(HoldfastCartWorker).round(endMs)
    }
}

@VendurePlugin({
    compatibility: "^3.8.2",
    imports: [PluginCommonModule],
    // A shop without carts needs no migration for them.
    entities: () => options.carts ? [HoldfastLink, HoldfastCart, HoldfastChange] : [HoldfastLink],
    controllers: [HoldfastRoutes],
    providers: [
        HoldfastClaim, HoldfastGates, HoldfastNotes, HoldfastRepayments, HoldfastSync, HoldfastUnrecordedPayments,
        HoldfastCartEvents, HoldfastCartGates, HoldfastCartOrders, HoldfastCartWorker, HoldfastOutbox, HoldfastReservations,
        HoldfastStock, HoldfastSupport, HoldfastWatchdog,
        { provide: APP_INTERCEPTOR, useClass: HoldfastMutationInterceptor },
        { provide: OPTIONS, useFactory: () => options },
        { provide: CLIENTS, useFactory: () => clients },
        { provide: Holdfast, inject: [HoldfastClaim], useFactory: (claim: HoldfastClaim) => claim.guard(clients.shop) },
        {
            provide: WAREHOUSE, inject: [HoldfastClaim],
            useFactory: (claim: HoldfastClaim) => clients.warehouse && claim.guard(clients.warehouse),
        },
    ],
    configuration: config => {
        let injector: Injector
        config.customFields.ProductVariant.push({
            name: "holdfast", type: "boolean", defaultValue: false,
            label: [{ languageCode: LanguageCode.en, value: "Sold through holdfast" }],
        })
        // Vendure deletes the entries of settings that nobody declares.
        config.settingsStoreFields = { ...config.settingsStoreFields, [SETTING.namespace]: [{ name: SETTING.name, readonly: true }] }
        config.orderOptions.process.push({
            init: given => void (injector = given),
            onTransitionStart: async (_from, to, { ctx, order }) => {
                if (to !== "ArrangingPayment") return
                const drops = injector.get(HoldfastGates)
                const refusal = await drops.beforePayment(ctx, order)
                if (refusal || !options.carts || await drops.isDrop(ctx, order)) return refusal
                return injector.get(HoldfastCartGates).beforePayment(ctx, order)
            },
        })
        config.schedulerOptions.tasks.push(new ScheduledTask({
            id: "holdfast-sync", schedule: "*/2 * * * * *", timeout: "15m",
            // With carts, the lock does this, and logs no warning for each run that it skips.
            preventOverlap: !options.carts,
            execute: ({ injector }) => options.carts
                ? exclusively(injector.get(TransactionalConnection).rawConnection, () => synchronize(injector))
                : synchronize(injector),
        }))
        if (options.carts) {
            prepareConfig(config)
            config.schedulerOptions.tasks.push(new ScheduledTask({
                id: "holdfast-compare", schedule: "*/10 * * * *", description: "Compare the stock with holdfast",
                execute: ({ injector }) => injector.get(HoldfastOutbox).addComparison(),
            }))
        }
        return config
    },
})
export class HoldfastPlugin {
    static init(given: Options): typeof HoldfastPlugin {
        validateOptions(given)
        options = given
        clients = createClients(given)
        return HoldfastPlugin
    }

    constructor(
        events: EventBus, gates: HoldfastGates, db: TransactionalConnection, private config: ConfigService,
        private modules: ModuleRef, cartGates: HoldfastCartGates, cartEvents: HoldfastCartEvents,
        unrecorded: HoldfastUnrecordedPayments,
    ) {
        unrecorded.watch()
        // Blocking handlers run in the transaction that publishes the event.
        events.registerBlockingEventHandler({
            id: "holdfast-placed", event: OrderPlacedEvent,
            handler: async event => {
                await gates.placed(event)
                if (options.carts && !await gates.isDrop(event.ctx, event.order)) await cartGates.placed(event)
            },
        })
        events.registerBlockingEventHandler({
            id: "holdfast-shipping", event: FulfillmentStateTransitionEvent, handler: event => gates.beforeShipping(event),
        })
        events.registerBlockingEventHandler<InstanceType<typeof CHANGES[number]>>({
            id: "holdfast-changed", event: CHANGES,
            handler: async ({ ctx, order }) => {
                // A change ends the pause of an order that waits for a payment or for the retry of a refund.
                await db.getRepository(ctx, HoldfastLink).update({ orderId: order.id }, { due: () => "due + 1", retryAtMs: 0 })
            },
        })
        if (!options.carts) return
        cartEvents.register()
        exemptWebhooks(config.orderOptions.process)
    }

    /** The first comparison creates the SKUs. */
    async onApplicationBootstrap(): Promise<void> {
        checkScheduler(this.config.schedulerOptions)
        if (options.carts) await this.modules.get(HoldfastSupport).checkAtStart()
        await this.modules.get(HoldfastClaim).start()
        if (!options.carts) return
        await this.modules.get(HoldfastOutbox).addComparison()
        this.modules.get(HoldfastWatchdog).start()
    }
}
