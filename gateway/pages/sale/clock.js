/* The shop's clock: the cluster's time, which decides when a sale opens, carried on by performance.now(). Nobody can
 * set that one, so the device's own clock may be wrong, or changed while the page is open. */
export class Clock {
    ahead = NaN
    took = Infinity
    at = 0

    /* time: of an answer; asked: performance.now() when it was asked for. The quickest answer tells it best, until the
     * device's clock may have gone wrong by more than a slower one does: 0.1 ms in a second. */
    set(time, asked) {
        const now = performance.now(), took = now - asked
        if (took > this.took + (now - this.at) / 10000 && !this.stoodStill()) return
        this.ahead = Date.parse(time) + took / 2 - now
        this.took = took
        this.at = now
        this.device = Date.now() - now
    }

    now() {
        return performance.now() + this.ahead
    }

    /* In some browsers performance.now() stands still while the device sleeps. Then the time has to be asked again. */
    stoodStill() {
        return Math.abs(Date.now() - performance.now() - this.device) > 400
    }

    /* The next answer counts, however slow it is. */
    doubt() {
        this.took = Infinity
        this.device = Date.now() - performance.now()
    }
}
