import type { Schemas } from "@holdfast/client"
import { type DeepPartial, EntityId, type ID, Order, VendureEntity } from "@vendure/core"
import { Column, Entity, Index, JoinColumn, OneToOne } from "typeorm"

/**
 * Links a Vendure order to its reservation, which is an order in holdfast. The row changes in the same transactions as
 * the Vendure order, so it is also the durable record of what holdfast has yet to be told.
 */
@Entity()
export class HoldfastLink extends VendureEntity {
    constructor(input?: DeepPartial<HoldfastLink>) {
        super(input)
    }

    @OneToOne(() => Order, { onDelete: "CASCADE" }) @JoinColumn() order!: Order
    @EntityId() orderId!: ID
    @Column() channelToken!: string
    /**
     * A "cart" becomes "paying" when Vendure places the order. holdfast's answer makes it "sold", "refused" or "review". An order
     * that shares its stock with carts is "confirming" while that answer is outstanding. A "cart" whose payments do not place
     * the order becomes "refused" too.
     */
    @Column("varchar") state!: "cart" | "paying" | "confirming" | "sold" | "refused" | "review"
    @Index() @Column("varchar", { nullable: true }) reservationId!: string | null
    /** The reservation when the cart was filled. Its buyer, order lines and prices never change. */
    @Column("simple-json", { nullable: true }) reservation!: Schemas["Order"] | null
    /** The confirmation, fixed when the order is placed so that every retry sends the same one. */
    @Column("simple-json", { nullable: true }) payment!: Schemas["OrderPay"] | null
    @Column("text", { nullable: true }) refusal!: string | null
    /** The number of changes since the order was last synchronized. */
    @Index() @Column("int", { default: 0 }) due!: number
    @Column("double precision", { default: 0 }) retryAtMs!: number
    /** Unused. Removing the column would need a migration. */
    @Column("text", { nullable: true }) lastNote!: string | null
}
