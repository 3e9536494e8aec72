/** The draw job. holdfast sends no event about those who were not drawn, so it lists them. */
import { HoldfastError } from "@holdfast/client"
import type { Job } from "../jobs.js"
import type { Service } from "../service.js"
import { queueMail } from "./queue.js"

const ASK_AGAIN_MS = 2000

export async function notifyNotDrawn(service: Service, { key: sale, db }: Job): Promise<Date | undefined> {
    try {
        const query = { outcome: "not_drawn", limit: 500 } as const
        for await (const entry of service.holdfast.list("listEntries", { path: { sale }, query })) {
            await queueMail(service, db, { kind: "not-drawn", sale, user: entry.user_id, entry: entry.entry_id ?? "" })
        }
    } catch (error) {
        if (!(error instanceof HoldfastError) || !["NOT_DRAWN", "NOT_FOUND"].includes(error.code)) throw error
        // The winners get their orders when the sale opens, which can be long after the draw.
        const phase = (await service.sales.get(sale))?.phase
        if (error.code === "NOT_DRAWN" && phase && phase !== "closed") return new Date(Date.now() + ASK_AGAIN_MS)
    }
}
