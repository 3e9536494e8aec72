/* Progress: free units are withheld only by a line hold, only for a request that can be filled, and for at most one hold.
 *
 * Units are withheld from an entry that fits them and still waits after a batch, and from an order that fits them and is refused
 * as sold out. Each pool has a clock, which remembers since when its units have been withheld. */
#include "engine/cluster/limits.h"
#include "tests/fairness/internal.h"

#define MARKS_MAX 8 /* of one pool; if there are more, the oldest is forgotten */

/* Units have no identity, so the checker assumes what favours the engine: orders take the units that were withheld first. */
struct pool_clock {
    struct name pool;
    int64_t free; /* when it was last read */
    uint32_t count;
    struct mark {
        int64_t since_ms;
        int64_t hold_ms; /* the longest that has kept them */
        int64_t free;    /* the units that were withheld then, less all that were taken since */
    } marks[MARKS_MAX];  /* the oldest first */
};

/* ---- clocks ---- */

static struct pool_clock *clock_of(struct fairness *f, const struct need *need)
{
    for (size_t i = 0; i < f->clocks_count; i++) {
        if (str_equal(name_str(&f->clocks[i].pool), need->pool)) {
            return &f->clocks[i];
        }
    }
    f->clocks = array_grow(f->clocks, f->clocks_count, sizeof *f->clocks);
    f->clocks[f->clocks_count] =
        (struct pool_clock){.pool = name_copy(need->pool), .free = need->free};
    return &f->clocks[f->clocks_count++];
}

/* Notes that the free units are withheld now. Returns whether enough of them for this need, with this allowance, have been
 * for at most one hold. */
static bool clock_withhold(struct fairness *f, const struct need *need, int64_t allowance,
                           int64_t hold_ms)
{
    struct pool_clock *clock = clock_of(f, need);
    int64_t now_ms = engine_time_ms(f->engine);
    for (struct mark *m = clock->marks; m < clock->marks + clock->count; m++) {
        if (need->units <= m->free + allowance) {
            m->hold_ms = larger(m->hold_ms, hold_ms);
            return now_ms - m->since_ms <= m->hold_ms;
        }
    }
    if (clock->count == MARKS_MAX) {
        clock->count--;
        memmove(clock->marks, clock->marks + 1, clock->count * sizeof *clock->marks);
    }
    clock->marks[clock->count++] =
        (struct mark){.since_ms = now_ms, .hold_ms = hold_ms, .free = need->free};
    return true;
}

/* The stock alone does not show that a unit was taken if another one expired in the same batch. */
void progress_note_taken(struct fairness *f, const struct taken *taken)
{
    for (size_t i = 0; i < f->clocks_count; i++) {
        struct pool_clock *clock = &f->clocks[i];
        int64_t free = pool_free(f->engine, name_str(&clock->pool));
        int64_t units = taken_from(taken, name_str(&clock->pool));
        if (units < clock->free - free) {
            units = clock->free - free;
        }
        for (uint32_t m = 0; units > 0 && m < clock->count; m++) {
            clock->marks[m].free -= units;
        }
        clock->free = free;
    }
}

void progress_restart(struct fairness *f)
{
    f->clocks_count = 0;
}

/* ---- the property ---- */

/* The entries for which the units of one pool may be kept. */
struct holds {
    bool any; /* one waits in a sale with a line hold, and does not fit */
    bool
        is_paused; /* one of those that could be filled waits in a paused sale, whose clock stands still */
    bool is_opening;   /* or has waited for the opening of its sale, which began a hold */
    int64_t hold_ms;   /* the longest hold of those that could be filled; 0: there is none */
    int64_t allowance; /* the smallest oversell allowance of those */
};

/* entry: the one from which the units are withheld; NULL: an order. taken counts as free. */
static struct holds find_holds(const struct fairness *f, const struct entry *entry, struct str pool,
                               const struct taken *taken)
{
    struct holds holds = {.allowance = INT64_MAX};
    bool pause_keeps_holds = engine_format(f->engine) >= fairness_rule_format(ORDER_HOLD_PAUSED);
    for (size_t i = 0; i < f->entries_count; i++) {
        const struct entry *x = &f->entries[i];
        const struct request *r = &x->request;
        bool is_paused = x->state == ENTRY_WAITING && r->paused && pause_keeps_holds;
        if ((!entry_is_active(x) && !is_paused) || r->hold_ms == 0 ||
            request_need(r, pool) == NULL || (entry != NULL && entry_precedes(entry, x))) {
            continue;
        }
        if (!is_paused && request_fits(r, taken) &&
            (entry == NULL || entry == x || r->count == 1)) {
            continue; /* a kit that fits may wait for another hold, which is checked for it */
        }
        holds.any = true;
        if (request_is_fillable(r, taken)) {
            int64_t allowance = request_need(r, pool)->allowance;
            holds.is_opening =
                holds.is_opening || (x->entered_ms < r->opens_ms &&
                                     engine_time_ms(f->engine) < r->opens_ms + r->hold_ms);
            holds.is_paused = holds.is_paused || is_paused;
            holds.hold_ms = r->hold_ms > holds.hold_ms ? r->hold_ms : holds.hold_ms;
            holds.allowance = allowance < holds.allowance ? allowance : holds.allowance;
        }
    }
    return holds;
}

bool progress_may_delay(const struct fairness *f, const struct entry *x, const struct taken *taken)
{
    const struct request *r = &x->request;
    for (const struct need *n = r->needs; n < r->needs + r->count; n++) {
        if (find_holds(f, x, n->pool, taken).hold_ms > 0) {
            return true;
        }
    }
    return false;
}

#define WITHHELD         "%u x %.*s are free for %.*s in sale %.*s, and are withheld"
#define WITHHELD_ARGS(r) (r)->quantity, STR_ARGS((r)->sku), STR_ARGS((r)->user), STR_ARGS((r)->sale)

/* A valid hold on one of its pools is enough to withhold a kit. */
static void check_withheld(struct fairness *f, const struct request *r, const struct entry *entry)
{
    bool held = false;
    bool fillable = false;
    bool in_time = false;
    for (const struct need *n = r->needs; n < r->needs + r->count; n++) {
        struct holds holds = find_holds(f, entry, n->pool, NULL);
        held = held || holds.any;
        fillable = fillable || holds.hold_ms > 0;
        int64_t allowance = n->allowance < holds.allowance ? n->allowance : holds.allowance;
        bool is_young =
            holds.hold_ms > 0 && !holds.is_paused && clock_withhold(f, n, allowance, holds.hold_ms);
        if (is_young || holds.is_paused || holds.is_opening) {
            in_time = true;
        }
    }
    require(f, PROGRESS_NO_HOLD, held, WITHHELD " without a hold for an earlier entry",
            WITHHELD_ARGS(r));
    if (held) {
        require(f, PROGRESS_UNFILLABLE, fillable,
                WITHHELD " for a request that free and unpaid units cannot fill", WITHHELD_ARGS(r));
    }
    if (fillable) {
        require(f, PROGRESS_OVERDUE, in_time, WITHHELD " for longer than one hold",
                WITHHELD_ARGS(r));
    }
}

bool has_room_for_orders(const struct engine *e)
{
    struct limit_use uses[LIMITS_COUNT];
    engine_read_limits(e, uses);
    for (const struct limit_use *u = uses; u < uses + LIMITS_COUNT; u++) {
        /* Without a database, the level counts orders that are about to be forgotten as room. */
        if ((u->limit == LIMIT_ORDERS && u->used >= u->max) ||
            (u->limit == LIMIT_EVENTS && u->level == LIMIT_LEVEL_REACHED)) {
            return false;
        }
    }
    return true;
}

void progress_check_entries(struct fairness *f)
{
    if (!has_room_for_orders(f->engine)) {
        progress_restart(f);
        return;
    }
    for (size_t i = 0; i < f->entries_count; i++) {
        const struct entry *x = &f->entries[i];
        if (entry_is_active(x) && request_fits(&x->request, NULL) &&
            !entries_hold_back(f, &x->request, true, nullptr)) {
            check_withheld(f, &x->request, x);
        }
    }
}

/* Whether an entry gets some of these units at the end of the batch. */
static bool is_owed_to_entry(const struct fairness *f, const struct request *r)
{
    for (size_t i = 0; i < f->entries_count; i++) {
        const struct entry *x = &f->entries[i];
        if (entry_is_active(x) && requests_compete(&x->request, r) &&
            request_fits(&x->request, NULL)) {
            return true;
        }
    }
    return false;
}

void progress_check_refusal(struct fairness *f)
{
    const struct command_order *o = &f->command.order_place;
    struct sale_view sale;
    struct request r;
    if (f->command.kind != COMMAND_ORDER_PLACE || o->lines_count != 1 || f->staff_acted ||
        !has_room_for_orders(f->engine)) {
        return;
    }
    CHECK(engine_get_sale(f->engine, o->sale, &sale));
    CHECK(request_read(f->engine, &sale, o->user, o->lines[0], &r));
    for (struct need *n = r.needs; sale.catalogue && n < r.needs + r.count; n++) {
        n->allowance = entries_limit_cart(f, n->pool, n->allowance);
    }
    bool is_held_back = !sale.catalogue && entries_hold_back(f, &r, false, nullptr);
    if (request_fits(&r, NULL) && !is_owed_to_entry(f, &r) && !is_held_back) {
        check_withheld(f, &r, NULL);
    }
}
