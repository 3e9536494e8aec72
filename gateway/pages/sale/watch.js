/* Follows a sale by its public view, which a cache can serve, between two readings of the buyer's own status.
 *
 * The opening, a pause, its end, a returned unit and the closing follow from the view alone. A turn shows in the heads of the
 * waiting line, and the page then asks immediately. Any other change makes it ask after a delay that the gateway has assigned,
 * so that a crowd does not ask all at once. All times are the cluster's. */
import { stateAt } from "./view.js"

const REFRESH_MS = 300000 /* between two readings of the status, unless the gateway sets an earlier `watch.until` */
const CACHED_MS = 7000 /* the greatest age of a view from a cache */
const PLACE_MS = 1000 /* for each person ahead, between two readings of a position that may have changed */
const TURN_MS = 0.2 /* for each person ahead, so that many who are served together ask one after the other */
const SOONEST_MS = 1000
const CALM_MS = 60000
/* Within this time, a page in each state learns of a change. */
const NEWS_MS = {
    open: 5000, sold_out: 10000, paused: 10000, line: 10000, eligibility: 15000, visitor: 15000, waiting: 20000,
    exhausted: 30000, soon: REFRESH_MS, granted: REFRESH_MS,
}

const hasOpened = sale => ["open", "paused", "closed"].includes(sale.phase)
const offerOf = (sale, entry) => sale.offers.find(offer => offer.sku === entry.sku)
const isInLine = entry => entry?.people_ahead >= 0
const unitsTaken = offer => offer.sold + offer.reserved || 0

/* What a draw has not given out yet still belongs to its entries. */
const isGivenOut = offer => offer.sold_out || offer.line_heads?.some(head => head.quantity === 1)

/* The times at which a crowd can begin to act. */
export function openingsOf(sale) {
    return (sale.eligibility_required ? [sale.eligibility_opens_at, sale.opens_at, sale.open_to_all_at] : [sale.opens_at]).map(Date.parse)
}

/* An entry never passes one that wants as many units or fewer. Ranks have a fixed length, so they compare as text. */
function stillWaits(sale, entry) {
    return offerOf(sale, entry)?.line_heads?.some(head => head.rank <= entry.rank && head.quantity <= entry.quantity)
}

/* Whether the public view shows all that the buyer with this status waits for. */
export function canWatch({ watch, sale, entry }) {
    return watch && (!isInLine(entry) || stillWaits(sale, entry))
}

export class Watch {
    /* status: the response of /me, or only {sale} for a visitor. index: its log index. */
    constructor(status, index, now) {
        this.status = status
        this.readAt = now
        this.newest = { sale: status.sale, index, at: now }
        this.delay_ms = status.watch?.delay_ms ?? 0
        this.askAt = Infinity
        if (status.watch) this.askSoonAfter(Math.max(Date.parse(status.watch.until), now) + Math.random() * SOONEST_MS)
    }

    /* Returns the time of the next refresh, given that of the last. Pages that have asked together, such as after their
     * refusals, must not refresh together. Later refreshes stay spread. */
    planRefresh(lastAt) {
        const isSpread = this.readAt > lastAt - SOONEST_MS
        const refreshAt = this.readAt + REFRESH_MS - (isSpread ? 0 : Math.random() * this.delay_ms)
        this.askBy(refreshAt)
        return refreshAt
    }

    askBy(time) {
        this.askAt = Math.min(this.askAt, time)
    }

    askSoonAfter(time) {
        this.askBy(time + this.delay_ms)
    }

    /* From this time on the view does not help, so the page asks as often as any other client. */
    fallBack(time) {
        this.askBy(Math.max(time + this.delay_ms, this.readAt + (this.status.next_ms ?? 0)))
    }

    /* Ignores a view that is older than what the page shows, but not indefinitely: the cluster may have been restored. */
    takeView(sale, index, now) {
        const { newest, status } = this
        const isOlder = index < newest.index || sale.version < newest.sale.version
        if (isOlder && now - newest.at < CACHED_MS) return
        this.newest = { sale, index, at: now }
        if (!status.watch) return
        if (this.termsOf(sale) !== this.termsOf(status.sale)) this.askSoonAfter(now)
        if (isInLine(status.entry)) this.followLine(sale, now)
    }

    /* The parts of a view whose effect on this buyer only the gateway knows. */
    termsOf(sale) {
        const needsEligibility = sale.eligibility_required && !this.status.eligibility?.granted
        return `${sale.version} ${needsEligibility && sale.eligibility_exhausted}`
    }

    followLine(sale, now) {
        const { entry, sale: before, next_ms } = this.status
        const offer = offerOf(sale, entry), former = offerOf(before, entry)
        const soon = now + Math.min(this.delay_ms, entry.people_ahead * TURN_MS)
        if (!stillWaits(sale, entry)) {
            this.askBy(soon)
        } else if (sale.figures_hidden || sale.waiting !== before.waiting || JSON.stringify(offer) !== JSON.stringify(former)) {
            const isHead = offer.line_heads.some(head => head.rank === entry.rank)
            const ahead = isHead ? 0 : entry.people_ahead - (unitsTaken(offer) - unitsTaken(former))
            this.askBy(Math.max(this.readAt + Math.max(next_ms, ahead * PLACE_MS), soon))
        }
    }

    /* The fields of the buyer's status that follow from the newest view. */
    derive(now) {
        const { sale } = this.newest, { state = "visitor" } = this.status.watch ?? {}
        if (state === "visitor") return { sale, state }
        if (sale.phase === "closed" || sale.phase === "paused" && state !== "denied") return { sale, state: sale.phase }
        const shown = stateAt({ ...this.status, sale, state, order: undefined }, now)
        if (sale.phase !== "open" || !["open", "enter_line", "sold_out"].includes(shown)) return { sale, state }
        const isDraw = sale.allocation === "draw", isSoldOut = isDraw ? sale.offers.every(isGivenOut) : sale.sold_out
        return { sale, state: isSoldOut ? "sold_out" : "open", can_enter: !isDraw }
    }

    /* The time within which the page must learn of a change. */
    newsWithin(now) {
        const { sale, state } = this.derive(now), since_ms = now - Date.parse(sale.opens_at)
        const waits = this.status.entry?.state === "waiting", drawn_ms = now - Date.parse(sale.draws_at)
        const limits = [since_ms < 0 && ["open", "line"].includes(state) ? CALM_MS : NEWS_MS[state] ?? CALM_MS]
        for (const opening of openingsOf(sale)) {
            if (opening > now) limits.push(Math.max((opening - now) / 2, NEWS_MS.waiting)) /* it may be moved */
        }
        if (since_ms >= 0 && (waits || !hasOpened(sale))) limits.push(since_ms)
        if (since_ms >= 0 && waits) limits.push((sale.line_payment_timeout_ms || sale.payment_timeout_ms) / 20)
        if (state === "draw" && drawn_ms >= 0) limits.push(drawn_ms / 16)
        return Math.max(Math.min(...limits), 2 * SOONEST_MS)
    }

    /* The time until the next poll. writtenAt: when the gateway sent the last view, which may have waited in a cache since. */
    pollIn(now, writtenAt) {
        const age_ms = now - writtenAt < CACHED_MS ? Math.max(now - writtenAt, 0) : 0
        const wait_ms = Math.max(this.newsWithin(now) * (1 + Math.random() / 8) - age_ms, SOONEST_MS)
        const left_ms = Date.parse(this.newest.sale.opens_at) - now
        return left_ms > 0 && left_ms < wait_ms && this.status.watch ? left_ms + Math.random() * SOONEST_MS : wait_ms
    }
}
