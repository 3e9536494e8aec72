/** How long a sign-in mail that is requested now will wait, from the queue and this instance's rate of sending. */
import type { Service } from "../service.js"
import { PRIORITIES } from "./queue.js"

const FRESH_MS = 1000

export class MailForecast {
    private latest: { at: number, queued: Promise<number>, added: number } | undefined

    constructor(private readonly service: Service) {}

    /** Each call counts as a new mail until the queue is counted again. */
    async nextWaitSeconds(): Promise<number> {
        if (!this.latest || performance.now() - this.latest.at > FRESH_MS) {
            this.latest = { at: performance.now(), queued: this.countQueued(), added: 0 }
        }
        const ahead = this.latest.added++ + await this.latest.queued
        return ahead * this.service.mailPace.secondsPerMail
    }

    /** An estimate must not fail a sign-in. */
    private countQueued(): Promise<number> {
        return this.service.db.query<{ count: number }>(`
            SELECT count(*)::int FROM checkout.jobs WHERE queue = 'mail' AND priority <= $1 AND due_at <= now()`,
        [PRIORITIES["sign-in"]]).then(({ rows }) => rows[0]?.count ?? 0, () => 0)
    }
}
