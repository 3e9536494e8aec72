// The tables that carts need. They have no foreign keys, so a deleted order can still be released, and Vendure works unchanged
// after the plug-in is removed.
import { type DeepPartial, EntityId, type ID, Order, VendureEntity } from "@vendure/core"
import { Column, Entity, Index, ManyToOne, PrimaryGeneratedColumn } from "typeorm"
import type { Units } from "./variants.js"

export interface CartRequest { sale_id: string, user_id: string, reference: string, lines: Units[] }

/** Links a Vendure order to its reservation in the catalogue sale. Lock the row before you change the reservation. */
@Entity()
export class HoldfastCart extends VendureEntity {
    constructor(input?: DeepPartial<HoldfastCart>) {
        super(input)
    }

    /** The relation gives `orderId` the type of Vendure's IDs, which can be UUIDs. */
    @ManyToOne(() => Order, { createForeignKeyConstraints: false, nullable: false }) order!: Order
    @Index({ unique: true }) @EntityId() orderId!: ID
    /** The `reference` of its reservations. */
    @Column() orderCode!: string
    @Column() channelToken!: string
    /**
     * A "cart" becomes "paying" when Vendure places the order, and "confirming" before the confirmation is sent. holdfast's
     * answer makes it "sold" or "refused". A "cart" whose payments do not place the order becomes "refused" too. A refused order
     * becomes "cancelled" and is then repaid, or "fulfilled" if it is too late for that.
     */
    @Index() @Column("varchar") state!: "cart" | "paying" | "confirming" | "sold" | "refused" | "cancelled" | "fulfilled"
    /**
     * The checkout was allowed, but the order has not reached ArrangingPayment. Mollie's plug-in only checks that transition before
     * it sends the buyer to pay, so such an order keeps its reservation.
     */
    @Column({ default: false }) awaitsTransition!: boolean
    @Column("varchar", { nullable: true }) reservationId!: string | null
    /** The number of requests for a reservation that holdfast has answered. It makes each idempotency key new. */
    @Column("int", { default: 0 }) attempts!: number
    /** A request whose answer was lost. It is repeated before any other, because it may have reserved the units. */
    @Column("simple-json", { nullable: true }) unanswered!: { idempotencyKey: string, body: CartRequest } | null
    @Column("text", { nullable: true }) refusal!: string | null
}

/** The outbox. A row says only what to look at. Vendure's transactions only insert rows, so they never wait for the worker. */
@Entity()
export class HoldfastChange {
    @PrimaryGeneratedColumn({ type: "bigint" }) id!: string
    /** A "repayment" is an order's next attempt to return its money, or its deadline for the rest of a payment. */
    @Column("varchar") kind!: "order" | "variant" | "comparison" | "repayment"
    /** The ID of the order or variant. For a comparison, the last variant that it has covered, or "" before it begins. */
    @Index() @Column("varchar") subject!: string
    @Column("double precision", { default: 0 }) retryAtMs!: number
}
