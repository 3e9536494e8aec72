/* Owns: which of several things that are true at once a buyer must know first.
 *
 * In this order: an order to pay, a paid one, money to get back, the end of the sale, the denylist, an order
 * that expired a moment ago (unless the buyer waits for another one), a pause, the place in the line; then what
 * the sale's times and rights allow. */
#include "gateway/api/sales/buyer_state.h"

#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "gateway/api/sales/line_estimate.h"
#include "proto/json/sale_document.h"

#define LAST_MINUTE_MS 60000
#define CALM_MS        60000
#define SOONEST_MS     2000
#define UNDER_WAY_MS   15000 /* between polls while a payment is under way, which can last for days */
#define EXPIRED_MS     (5 * 60000) /* how long a buyer is told that the time to pay is over */

const char *buyer_state_name(enum buyer_state s)
{
    static const char *const names[BUYER_STATES] = {
        [BUYER_SOON] = "soon",         [BUYER_ELIGIBILITY] = "eligibility",
        [BUYER_GRANTED] = "granted",   [BUYER_EXHAUSTED] = "exhausted",
        [BUYER_WAITING] = "waiting",   [BUYER_OPEN] = "open",
        [BUYER_PENDING] = "pending",   [BUYER_PAID] = "paid",
        [BUYER_SOLD_OUT] = "sold_out", [BUYER_EXPIRED] = "expired",
        [BUYER_DENIED] = "denied",     [BUYER_PAUSED] = "paused",
        [BUYER_CLOSED] = "closed",     [BUYER_LINE] = "line",
        [BUYER_DRAW] = "draw",         [BUYER_NOT_DRAWN] = "not_drawn",
        [BUYER_TURN] = "turn",
    };
    CHECK(s < BUYER_STATES);
    return names[s];
}

static struct buyer_status status(enum buyer_state state, int64_t until_ms)
{
    return (struct buyer_status){.state = state, .until_ms = until_ms};
}

/* Nothing but time is missing until opens_ms. */
static struct buyer_status wait_for(enum buyer_state state, int64_t opens_ms, int64_t now_ms)
{
    return opens_ms - now_ms <= LAST_MINUTE_MS ? status(BUYER_WAITING, opens_ms)
                                               : status(state, opens_ms);
}

static bool has_right(const Holdfast__Buyer *b, int64_t at_ms)
{
    const Holdfast__Eligibility *e = b->eligibility;
    return e != NULL && e->granted && (e->use_by_ms == 0 || at_ms < e->use_by_ms);
}

/* Of a buyer who needs a right and has none. */
static struct buyer_status seek_right(const Holdfast__Sale *s, int64_t now_ms)
{
    bool window = s->eligibility_closes_ms != 0, can_ask = s->granted_by_now != GRANTED_BY_SHOP;
    if (can_ask && window && now_ms < s->eligibility_opens_ms) {
        return status(BUYER_SOON, s->eligibility_opens_ms);
    }
    if (can_ask && !s->rights_exhausted && (!window || now_ms < s->eligibility_closes_ms)) {
        return status(BUYER_ELIGIBILITY, s->eligibility_closes_ms);
    }
    /* A sale that ends before it is open to all is never open to them. */
    if (s->open_to_all_ms != 0 && s->open_to_all_ms < s->closes_ms) {
        return wait_for(BUYER_SOON, MAX(s->open_to_all_ms, s->opens_ms), now_ms);
    }
    return status(BUYER_EXHAUSTED, 0);
}

static bool is_drawing(const Holdfast__Sale *s)
{
    return s->allocation == ALLOCATION_DRAW && s->draw_stage != DRAW_DONE;
}

/* Whether it is certain that those who wait get all units as soon as the sale opens. The sale tells only how many
 * people wait: who wants several units may leave one that is too few, and who wants one SKU leaves the others. */
static bool line_takes_all(const Holdfast__Sale *s)
{
    uint64_t free = 0;
    for (size_t i = 0; i < s->n_offers; i++) {
        free += line_units_free(s->offers[i]);
    }
    bool all_want_one =
        s->n_offers == 1 && (s->offers[0]->units_per_order_max == 1 || s->units_per_user_max == 1);
    return free == 0 || (all_want_one && s->waiting >= free);
}

static bool can_enter(const Holdfast__Sale *s, int64_t now_ms)
{
    return s->allocation != ALLOCATION_DRAW || (s->draw_stage == DRAW_OPEN && now_ms < s->draws_ms);
}

/* What the sale allows a buyer without any order. */
static struct buyer_status find_way(const Holdfast__Buyer *b, int64_t now_ms)
{
    const Holdfast__Sale *s = b->sale;
    int64_t order_ms = now_ms > s->opens_ms ? now_ms : s->opens_ms;
    bool needs_right =
        s->eligibility_required && (s->open_to_all_ms == 0 || order_ms < s->open_to_all_ms);
    if (needs_right && !has_right(b, order_ms)) {
        return seek_right(s, now_ms);
    }
    if (is_drawing(s)) {
        return can_enter(s, now_ms) ? status(BUYER_OPEN, s->draws_ms) : status(BUYER_SOON, 0);
    }
    if (now_ms < s->opens_ms && s->allocation == ALLOCATION_LINE) {
        return status(BUYER_OPEN, s->opens_ms);
    }
    /* Also for the moment after the opening in which those who wait get their turns. */
    if (s->allocation == ALLOCATION_DRAW && line_takes_all(s)) {
        return status(BUYER_SOLD_OUT, now_ms < s->opens_ms ? s->opens_ms : s->closes_ms);
    }
    if (now_ms < s->opens_ms) {
        return wait_for(needs_right ? BUYER_GRANTED : BUYER_SOON, s->opens_ms, now_ms);
    }
    /* The node has not seen the opening yet, and only the turns will tell of which SKU something is left. */
    if (s->allocation == ALLOCATION_DRAW && s->waiting > 0 && s->n_offers > 1 &&
        s->phase != SALE_OPEN) {
        return status(BUYER_SOON, s->opens_ms);
    }
    return status(s->sold_out ? BUYER_SOLD_OUT : BUYER_OPEN, s->closes_ms);
}

/* Of a buyer whose entry waits. */
static struct buyer_status wait_in_line(const Holdfast__Buyer *b, int64_t now_ms)
{
    const Holdfast__Sale *s = b->sale;
    if (!b->entry->ranked) {
        return status(BUYER_DRAW, now_ms < s->draws_ms ? s->draws_ms : 0);
    }
    bool drawn = s->allocation == ALLOCATION_DRAW;
    bool certain = line_estimate_at(s, b->entry, now_ms).outlook == OUTLOOK_LIKELY;
    return status(drawn && !certain ? BUYER_NOT_DRAWN : BUYER_LINE,
                  now_ms < s->opens_ms ? s->opens_ms : 0);
}

/* A denial that ends before the buyer can do anything is none of their concern. */
static bool is_denied(const Holdfast__Denial *d, struct buyer_status way, int64_t now_ms)
{
    bool waits =
        way.state == BUYER_SOON || way.state == BUYER_WAITING || way.state == BUYER_GRANTED;
    int64_t matters_ms = waits ? way.until_ms : now_ms;
    return d != NULL && d->denied && (d->until_ms == 0 || d->until_ms > matters_ms);
}

struct buyer_status buyer_status_at(const Holdfast__Buyer *b, int64_t now_ms)
{
    const Holdfast__Order *o = b->order;
    enum order_status ordered = o != NULL ? (enum order_status)o->status : ORDER_CANCELLED;
    if (ordered == ORDER_PENDING_PAYMENT && now_ms < o->pay_by_ms) {
        return (struct buyer_status){o->from_line ? BUYER_TURN : BUYER_PENDING, o->pay_by_ms,
                                     o->payment_pending};
    }
    /* An order that was handed over stays paid, but another user has its units. */
    if (ordered == ORDER_PAID && o->replaced_by == 0) {
        return status(BUYER_PAID, 0);
    }
    if (ordered == ORDER_REFUND_DUE) {
        return status(BUYER_EXPIRED, 0);
    }
    enum sale_phase phase = sale_document_phase(b->sale, now_ms);
    if (phase == SALE_CLOSED) {
        return status(BUYER_CLOSED, 0);
    }
    struct buyer_status way = find_way(b, now_ms);
    if (is_denied(b->denial, way, now_ms)) {
        return status(BUYER_DENIED, b->denial->until_ms);
    }
    /* The node may not have noticed yet that the time to pay is over. */
    bool expired = ordered == ORDER_EXPIRED || ordered == ORDER_PENDING_PAYMENT;
    bool waits = b->entry != NULL && b->entry->state == ENTRY_WAITING;
    if (expired && !waits) {
        /* A turn comes by itself, perhaps in the night: who missed it hears of it whenever they look. */
        int64_t told_ms = o->from_line ? b->sale->closes_ms : o->pay_by_ms + EXPIRED_MS;
        if (now_ms < told_ms) {
            return status(BUYER_EXPIRED, told_ms);
        }
    }
    if (phase == SALE_PAUSED) {
        return status(BUYER_PAUSED, 0);
    }
    return waits ? wait_in_line(b, now_ms) : way;
}

bool buyer_can_enter(const Holdfast__Buyer *b, struct buyer_status s, int64_t now_ms)
{
    enum sale_phase phase = sale_document_phase(b->sale, now_ms);
    bool free = s.state == BUYER_OPEN || s.state == BUYER_SOLD_OUT || s.state == BUYER_EXPIRED;
    if (!free || phase == SALE_CLOSED || phase == SALE_PAUSED || !can_enter(b->sale, now_ms)) {
        return false;
    }
    struct buyer_status way = find_way(b, now_ms);
    return (way.state == BUYER_OPEN || way.state == BUYER_SOLD_OUT) &&
           !is_denied(b->denial, way, now_ms);
}

/* ---- when to ask again ---- */

/* Whoever gets a turn must hear of it while there is time to pay. There are none before the opening and the draw.
 * The nearer that moment, the shorter the interval: pages come back up to an eighth of it late. */
static uint64_t turn_interval_ms(const Holdfast__Sale *s, int64_t now_ms)
{
    uint64_t pay_ms =
        s->line_payment_timeout_ms != 0 ? s->line_payment_timeout_ms : s->payment_timeout_ms;
    uint64_t soon_ms = pay_ms / 20 > SOONEST_MS ? pay_ms / 20 : SOONEST_MS;
    int64_t first_ms = is_drawing(s) ? MAX(s->opens_ms, s->draws_ms) : s->opens_ms;
    uint64_t half_ms = first_ms > now_ms ? (uint64_t)(first_ms - now_ms) / 2 : 0;
    return half_ms > soon_ms ? half_ms : soon_ms;
}

/* The entries are closed, and the draw is made as soon as its public value is entered: mostly within minutes, and
 * sometimes days later. */
static uint64_t draw_interval_ms(const Holdfast__Sale *s, int64_t now_ms)
{
    uint64_t waited_ms = (uint64_t)(now_ms - s->draws_ms);
    return s->draw_stage == DRAW_RANKING || waited_ms / 16 < SOONEST_MS ? SOONEST_MS
                                                                        : waited_ms / 16;
}

uint64_t buyer_interval_ms(const Holdfast__Sale *sale, struct buyer_status s, int64_t now_ms)
{
    static const uint32_t intervals_ms[BUYER_STATES] = {
        [BUYER_SOON] = 300000,     [BUYER_ELIGIBILITY] = 15000, [BUYER_GRANTED] = 300000,
        [BUYER_EXHAUSTED] = 30000, [BUYER_WAITING] = 20000,     [BUYER_OPEN] = 5000,
        [BUYER_PENDING] = 3000,    [BUYER_PAID] = 300000,       [BUYER_SOLD_OUT] = 10000,
        [BUYER_EXPIRED] = 10000,   [BUYER_DENIED] = 60000,      [BUYER_PAUSED] = 10000,
        [BUYER_CLOSED] = 300000,   [BUYER_LINE] = 10000,        [BUYER_DRAW] = 60000,
        [BUYER_NOT_DRAWN] = 60000, [BUYER_TURN] = 5000,
    };
    /* Entries are open, and nobody hurries; or it is not known when the draw is made. */
    bool calm = ((s.state == BUYER_OPEN || s.state == BUYER_LINE) && now_ms < sale->opens_ms) ||
                (s.state == BUYER_SOON && s.until_ms == 0);
    bool waits = s.state == BUYER_LINE || s.state == BUYER_DRAW || s.state == BUYER_NOT_DRAWN;
    uint64_t interval_ms = calm                ? CALM_MS
                           : s.payment_pending ? UNDER_WAY_MS
                                               : intervals_ms[s.state];
    if (waits && turn_interval_ms(sale, now_ms) < interval_ms) {
        interval_ms = turn_interval_ms(sale, now_ms);
    }
    if (s.state == BUYER_DRAW && now_ms >= sale->draws_ms &&
        draw_interval_ms(sale, now_ms) < interval_ms) {
        interval_ms = draw_interval_ms(sale, now_ms);
    }
    if (s.until_ms == 0) {
        return interval_ms;
    }
    uint64_t left_ms = s.until_ms > now_ms ? (uint64_t)(s.until_ms - now_ms) : 0;
    if (left_ms <= interval_ms) {
        return left_ms;
    }
    /* Sales are moved: the nearer the time, the sooner a buyer hears of it. */
    return interval_ms < left_ms / 2 ? interval_ms : left_ms / 2;
}

/* ---- watching the public sale instead ---- */

uint64_t buyer_refresh_limit_ms(const Holdfast__Sale *sale)
{
    uint64_t pay_ms = sale->payment_timeout_ms;
    if (sale->line_payment_timeout_ms != 0) {
        pay_ms = MIN(pay_ms, sale->line_payment_timeout_ms);
    }
    return pay_ms / 2;
}

static void limit_until(struct buyer_status *s, int64_t change_ms, int64_t now_ms)
{
    if (change_ms > now_ms && change_ms < s->until_ms) {
        s->until_ms = change_ms;
    }
}

bool buyer_can_watch(const Holdfast__Buyer *b, int64_t now_ms, struct buyer_status *out)
{
    Holdfast__Sale sale = *b->sale;
    Holdfast__Buyer resumed = *b;
    resumed.sale = &sale;
    if (sale.phase == SALE_PAUSED) {
        sale.phase = now_ms < sale.opens_ms ? SALE_SCHEDULED : SALE_OPEN;
    }
    const struct buyer_status s = buyer_status_at(&resumed, now_ms);
    bool has_order = b->order != NULL && b->order->status != ORDER_REFUNDED;
    bool is_unranked =
        s.state == BUYER_DRAW && sale.draw_stage == DRAW_DONE; /* the sale is newer */
    bool is_changing =
        sale.draw_stage == DRAW_RANKING || is_unranked || (s.until_ms != 0 && s.until_ms <= now_ms);
    if (has_order || is_changing || s.state == BUYER_CLOSED) {
        return false;
    }
    *out = status(s.state, sale.closes_ms);
    bool is_only_opening = s.until_ms == sale.opens_ms && s.until_ms != sale.eligibility_opens_ms &&
                           s.state != BUYER_ELIGIBILITY;
    if (!is_only_opening || sale.allocation == ALLOCATION_DRAW) {
        limit_until(out, s.until_ms, now_ms);
    }
    limit_until(out, b->denial != NULL ? b->denial->until_ms : 0, now_ms);
    limit_until(out, has_right(b, now_ms) ? b->eligibility->use_by_ms : sale.open_to_all_ms,
                now_ms);
    return true;
}
