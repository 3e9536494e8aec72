// Writes and reads the outbox, whose rows are committed or rolled back with the change that they announce.
import { Injectable } from "@nestjs/common"
import { type ID, type RequestContext, TransactionalConnection } from "@vendure/core"
import { In, LessThan, MoreThan, type Repository } from "typeorm"
import { HoldfastChange } from "./tables.js"

export const RETRY_MS = 10_000
const INSERT_ROWS = 1000
type Kind = HoldfastChange["kind"]

@Injectable()
export class HoldfastOutbox {
    constructor(private db: TransactionalConnection) {}

    async add(ctx: RequestContext, kind: "order" | "variant", ids: ID[]): Promise<void> {
        const rows = [...new Set(ids.map(String))].map(subject => ({ kind, subject }))
        while (rows.length > 0) await this.rows(ctx).insert(rows.splice(0, INSERT_ROWS))
    }

    async addComparison(ctx?: RequestContext): Promise<void> {
        await this.rows(ctx).insert({ kind: "comparison", subject: "" })
    }

    /** Replaces the order's earlier repayment, if it has one. */
    async scheduleRepayment(ctx: RequestContext, orderId: ID, retryAtMs = 0): Promise<void> {
        const row = { kind: "repayment" as const, subject: String(orderId) }
        await this.rows(ctx).delete(row)
        await this.rows(ctx).insert({ ...row, retryAtMs })
    }

    /** The oldest rows that are due. */
    due(kind: Kind, take: number): Promise<HoldfastChange[]> {
        return this.rows().find({ where: { kind, retryAtMs: LessThan(Date.now()) }, order: { id: "ASC" }, take })
    }

    /** A row that waits longer than an ordinary retry is left out, because a running worker does not touch it either. */
    async oldest(): Promise<HoldfastChange | undefined> {
        return (await this.rows().find({ where: { retryAtMs: LessThan(Date.now() + RETRY_MS) }, order: { id: "ASC" }, take: 1 }))[0]
    }

    isSuperseded({ id, kind, subject }: HoldfastChange): Promise<boolean> {
        return this.rows().existsBy({ kind, subject, id: MoreThan(id) })
    }

    /** All rows of these subjects. */
    about(kind: Kind, subjects: string[]): Promise<HoldfastChange[]> {
        return this.rows().findBy({ kind, subject: In(subjects) })
    }

    async remove(changes: HoldfastChange[]): Promise<void> {
        await this.rows().createQueryBuilder().delete().where("id = ANY (:ids)", { ids: changes.map(change => change.id) }).execute()
    }

    async postpone(changes: HoldfastChange[]): Promise<void> {
        await this.rows().createQueryBuilder().update({ retryAtMs: Date.now() + RETRY_MS })
            .where("id = ANY (:ids)", { ids: changes.map(change => change.id) }).execute()
    }

    async advance(comparison: HoldfastChange, lastVariant: ID): Promise<void> {
        await this.rows().update(comparison.id, { subject: String(lastVariant) })
    }

    private rows(ctx?: RequestContext): Repository<HoldfastChange> {
        return this.db.getRepository(ctx, HoldfastChange)
    }
}
