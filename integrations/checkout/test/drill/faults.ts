// Kills the service and the leader. The work itself sets each kill off, so none can fall into an idle time.
import { readFileSync } from "node:fs"
import { type Shop, until } from "../support/index.js"

/**
 * sign-in: a buyer of the crowd has signed in, and others are at any step.
 * session, payment, refund: Stripe has made a session, read a completed one or made a refund, and has not answered yet.
 * receipt: the mail server has a receipt, and has not confirmed it yet.
 */
export const MOMENTS = ["sign-in", "session", "payment", "refund", "receipt"] as const
export type Moment = typeof MOMENTS[number]

export interface Sizes {
    buyers: number
    units: number
    /** At most, for each of the moments. */
    killsPerMoment: number
}

export interface Period {
    from: number
    to: number
}

/** The user and system time of all threads. Linux counts it in hundredths of a second. */
function cpuMsOf(pid: number | undefined): number {
    const fields = readFileSync(`/proc/${pid}/stat`, "ascii").replace(/.*\) /, "").split(" ")
    return (Number(fields[11]) + Number(fields[12])) * 10
}

export class Faults {
    readonly kills: Record<Moment, number> = { "sign-in": 0, "session": 0, "payment": 0, "refund": 0, "receipt": 0 }
    /** order: amid the winners' orders. payment: the service has read a payment, and is about to report it. */
    readonly leaderKills: ("order" | "payment")[] = []
    private readonly sinceKill = { ...this.kills }
    private readonly spacing: Record<Moment, number>
    private peakKiB = 0
    /** The CPU time of the killed processes, less what all processes needed to start. */
    private cpuOffsetMs: number
    private readonly elections: Period[] = []
    /** A moment's further kills wait until the service has run for as long as its start took, so that the work goes on. */
    private sparedUntil = 0
    private dying = false
    private stopped = false
    private serviceUp: Promise<void> = Promise.resolve()
    private clusterUp: Promise<void> | undefined

    constructor(private readonly shop: Shop, private readonly sizes: Sizes, private readonly fail: (error: unknown) => void) {
        const { buyers, units, killsPerMoment } = sizes, spread = (occasions: number) => occasions / (killsPerMoment + 1)
        this.cpuOffsetMs = -cpuMsOf(shop.service.pid)
        this.spacing = {
            "sign-in": spread(buyers), "session": spread(units / 2), "payment": spread(units), "refund": spread(units / 10),
            "receipt": spread(units / 3),
        }
        shop.mail.onMail = ({ kind }) => kind === "receipt" ? this.at("receipt") : undefined
        shop.stripe.hook({
            after: async ({ operation, email }) => {
                if (operation === "sessions.create") await this.at("session")
                if (operation === "refunds.create") await this.at("refund")
                const completed = () => shop.stripe.sessions.ofBuyer(email ?? "").some(({ payment }) => payment?.balance)
                if (operation !== "sessions.retrieve" || !completed()) return
                await this.at("payment")
                if (this.kills.payment > 0 && this.leaderKills.includes("order")) await this.killLeader("payment")
            },
        })
    }

    get serviceKills(): number {
        return Object.values(this.kills).reduce((sum, kills) => sum + kills)
    }

    /** The largest resident size of any of the service's processes so far. */
    peakMiB(): number {
        const status = readFileSync(`/proc/${this.shop.service.pid}/status`, "ascii")
        this.peakKiB = Math.max(this.peakKiB, Number(/VmHWM:\s*(\d+)/.exec(status)?.[1]))
        return Math.round(this.peakKiB / 1024)
    }

    /** The CPU time of all the service's processes so far, without their starts. */
    cpuMs(): number {
        return this.cpuOffsetMs + cpuMsOf(this.shop.service.pid)
    }

    /** On a busy machine, an election can outlast the service's timeout. */
    lackedLeader({ from, to }: Period): boolean {
        return this.elections.some(election => election.from <= to && from <= election.to)
    }

    /** Returns when the service is dead, if its time has come. It is started again in the background. */
    async at(moment: Moment): Promise<void> {
        const isDue = () => !this.dying && !this.stopped && this.kills[moment] < this.sizes.killsPerMoment
            && this.sinceKill[moment] >= this.spacing[moment] && (this.kills[moment] === 0 || Date.now() > this.sparedUntil)
        this.sinceKill[moment]++
        if (!isDue()) return
        const up = this.serviceUp
        await up // it works for a moment before its start is noticed
        if (!isDue() || up !== this.serviceUp) return
        this.peakMiB()
        this.cpuOffsetMs = this.cpuMs()
        this.kills[moment]++
        this.sinceKill[moment] = 0
        this.dying = true
        const killedAt = Date.now(), dead = this.shop.service.kill().then(() => this.dying = false)
        this.serviceUp = dead.then(async () => {
            await this.shop.service.start()
            this.cpuOffsetMs -= cpuMsOf(this.shop.service.pid)
            this.sparedUntil = Date.now() + (Date.now() - killedAt)
        }).catch(this.fail)
        await dead
    }

    /** Once for each moment. It returns when the leader is dead. The node comes back after the others have elected one. */
    async killLeader(moment: "order" | "payment"): Promise<void> {
        if (this.stopped || this.leaderKills.includes(moment)) return
        this.leaderKills.push(moment)
        const { cluster } = this.shop, earlier = this.clusterUp
        const leader = (other?: number) => until("a leader", async () => {
            const { leader_id } = await cluster.admin.call("getCluster")
            return leader_id !== other && leader_id
        })
        const election = { from: Date.now(), to: Infinity }
        this.elections.push(election)
        const dead = (async () => {
            await earlier
            const id = await leader()
            await cluster.kill(`node-${id}`)
            return id
        })()
        this.clusterUp = dead.then(leader).then(() => {
            election.to = Date.now()
            return cluster.revive()
        }).catch(this.fail)
        await dead
    }

    async recovered(): Promise<void> {
        await Promise.all([this.serviceUp, this.clusterUp])
    }

    /** No process is started after this has returned. */
    async stop(): Promise<void> {
        this.stopped = true
        await this.recovered()
    }
}

/** Like `until`, but its patience begins again after each kill: on a busy machine, the kills can fill minutes. */
export async function untilDespiteKills<T>({ service }: Shop, what: string | (() => string),
                                           ask: () => Promise<T | false | undefined>): Promise<T> {
    for (;;) {
        const { pid } = service
        const { answer } = await until(what, async () => {
            const answer = await ask()
            return (answer || service.pid !== pid) && { answer }
        })
        if (answer) return answer
    }
}
