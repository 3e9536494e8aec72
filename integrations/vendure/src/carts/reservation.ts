// Reserves and releases the units of a cart. The caller locks the cart's row, and saves it afterwards even if this throws.
import { createHash, randomUUID } from "node:crypto"
import { Holdfast, HoldfastError, type Schemas } from "@holdfast/client"
import { Inject, Injectable } from "@nestjs/common"
import { GlobalSettingsService, type ID, type Order, type OrderLine, type RequestContext, TransactionalConnection } from "@vendure/core"
import { userId } from "../cart.js"
import { ignore } from "../errors.js"
import { OPTIONS, type Options } from "../options.js"
import { type CartRequest, HoldfastCart } from "./tables.js"
import { isTracked, subtract, type Units } from "./variants.js"

export const CART_LINES_MAX = 100
/** A reservation of at most this age is not worth extending. */
const NEW_MS = 2000

/** Whether holdfast has decided about the request. Any other error leaves it open whether an earlier try took effect. */
function isDecision(error: unknown): error is HoldfastError {
    return error instanceof HoldfastError && error.status < 500 && error.status !== 429
}

function ignoreDecision(error: unknown): undefined {
    if (!isDecision(error)) throw error
}

function isSame(units: Units[], others: Units[]): boolean {
    return subtract(units, others).length === 0 && subtract(others, units).length === 0
}

export function readReservation(holdfast: Holdfast, id: string): Promise<Schemas["Order"]> {
    return holdfast.call("getOrder", { path: { order: id }, query: { consistency: "strong" } })
}

@Injectable()
export class HoldfastReservations {
    constructor(
        @Inject(OPTIONS) private options: Options, private holdfast: Holdfast, private db: TransactionalConnection,
        private settings: GlobalSettingsService,
    ) {}

    async trackedLines(ctx: RequestContext, order: Order): Promise<OrderLine[]> {
        const { trackInventory } = await this.settings.getSettings(ctx)
        return order.lines.filter(line => line.quantity > 0 && isTracked(line.productVariant, trackInventory))
    }

    /** Locks the order's row until the transaction ends. */
    lock(ctx: RequestContext, orderId: ID): Promise<HoldfastCart | null> {
        return this.db.getRepository(ctx, HoldfastCart).findOne({ where: { orderId }, lock: { mode: "pessimistic_write" } })
    }

    /** Does nothing if the order has its row. */
    async create(ctx: RequestContext, order: Order): Promise<void> {
        await this.db.getRepository(ctx, HoldfastCart).createQueryBuilder().insert().orIgnore()
            .values({ orderId: order.id, orderCode: order.code, channelToken: ctx.channel.token, state: "cart" }).execute()
    }

    async createAndLock(ctx: RequestContext, order: Order): Promise<HoldfastCart> {
        await this.create(ctx, order)
        return (await this.lock(ctx, order.id))!
    }

    async save(ctx: RequestContext, cart: HoldfastCart): Promise<void> {
        await this.db.getRepository(ctx, HoldfastCart).save(cart, { reload: false })
    }

    /** Returns nothing if holdfast lacks the reservation. In a new cluster, its ID can belong to another order. */
    async read(cart: HoldfastCart): Promise<Schemas["Order"] | undefined> {
        if (cart.reservationId === null) return
        const reservation = await readReservation(this.holdfast, cart.reservationId).catch(ignore("NOT_FOUND"))
        return reservation?.reference === cart.orderCode ? reservation : undefined
    }

    /** Afterwards, the cart has an unpaid reservation of exactly these units. A refusal is thrown, and leaves it none. */
    async reserve(cart: HoldfastCart, order: Order, lines: Units[]): Promise<Schemas["Order" | "OrderPlaced"]> {
        await this.repeatUnanswered(cart)
        let reservation: Schemas["Order" | "OrderPlaced"] | undefined = await this.read(cart)
        // A placed one has already ended if Vendure rolled back an earlier attempt, whose key holdfast still knows.
        while (reservation?.status !== "pending_payment" || !isSame(reservation.lines, lines)) {
            await this.release(cart)
            const user_id = order.customer ? userId(order.customer) : "guest"
            reservation = await this.place(cart, { sale_id: this.options.carts!.sale, user_id, reference: cart.orderCode, lines })
        }
        return reservation
    }

    /** Like `reserve`, but the buyer gets the whole payment timeout even if an earlier checkout made the reservation. */
    async reserveForCheckout(cart: HoldfastCart, order: Order, lines: Units[]): Promise<void> {
        const { order_id, sale_id, created_at, pay_by } = await this.reserve(cart, order, lines)
        if (Date.now() - Date.parse(created_at) < NEW_MS) return
        const { payment_timeout_ms } = await this.holdfast.call("getSale", { path: { sale: sale_id } })
        const deadline = new Date(Date.now() + payment_timeout_ms)
        if (deadline > new Date(pay_by!)) {
            await this.holdfast.call("extendOrder", { path: { order: order_id }, body: { pay_by: deadline.toISOString() } })
        }
    }

    async release(cart: HoldfastCart): Promise<void> {
        await this.repeatUnanswered(cart)
        const reservation = await this.read(cart)
        if (reservation?.status === "pending_payment") {
            await this.holdfast.call("cancelOrder", { path: { order: reservation.order_id } }).catch(ignore("ORDER_NOT_CANCELLABLE"))
        }
        cart.reservationId = null
    }

    /**
     * The first key depends only on what is stored, so the attempt after a crash or a rollback finds the same reservation. For the
     * same reason it can find an outdated refusal, so only the refusal of a random key counts.
     */
    private async place(cart: HoldfastCart, body: CartRequest): Promise<Schemas["OrderPlaced"]> {
        const key = createHash("sha256").update(JSON.stringify([cart.attempts, body])).digest("base64url")
        return await this.send(cart, key, body).catch(ignoreDecision) ?? this.send(cart, randomUUID(), body)
    }

    private async repeatUnanswered(cart: HoldfastCart): Promise<void> {
        if (cart.unanswered) await this.send(cart, cart.unanswered.idempotencyKey, cart.unanswered.body).catch(ignoreDecision)
    }

    private async send(cart: HoldfastCart, idempotencyKey: string, body: CartRequest): Promise<Schemas["OrderPlaced"]> {
        cart.unanswered = { idempotencyKey, body }
        const placed = await this.holdfast.placeOrder(body, { idempotencyKey }).catch((error: unknown) => {
            if (isDecision(error)) return error
            throw error
        })
        cart.attempts++
        cart.unanswered = null
        if (placed instanceof HoldfastError) throw placed
        cart.reservationId = placed.order_id
        return placed
    }
}
