/* Limits in force, and the layout of memory.
 *
 * Tables and indexes never move while somebody waits, so there must be room for larger limits before they
 * are in force. A node lays its memory out for the limits of its configuration (engine_make_room), if these are
 * larger than those of the state; when every member has done so, the leader proposes COMMAND_LIMITS_RAISE, which
 * raises the limits in force at one place of the log. Nothing in a record depends on the layout, so nodes with
 * different ones have equal states.
 *
 * A node without the room, for its configuration was changed back before its next checkpoint, makes it when it meets
 * the command: it alone waits.
 *
 * A default never raises a limit, because the cluster may have been created with small limits
 * whose flags were removed later. Reserving room for much larger limits would make every small
 * cluster pay for their indexes. A raise needs no administrator command, because it does not
 * prevent a rollback. */
#include "engine/cluster/limits.h"

#include "engine/event_queue.h"
#include "engine/orders/idempotency.h"
#include "engine/state/layout.h"

void engine_get_limits(const struct engine *e, struct command_limits *limits)
{
    limits_read(e->root, limits);
}

void engine_get_room(const struct engine *e, struct command_limits *limits)
{
    limits_read(&e->layout, limits);
}

/* ---- raising them ---- */

static void records_reverse(struct table *t, uint32_t first, uint32_t last)
{
    uint8_t other[ENGINE_BLOCK_SIZE_MAX];
    for (; first < last; first++, last--) {
        uint8_t *a = table_edit(t, first), *b = table_edit(t, last);
        memcpy(other, a, t->record_size);
        memcpy(a, b, t->record_size);
        memcpy(b, other, t->record_size);
    }
}

/* A table that keeps the newest of its records, number n at 1 + n modulo its places, gets more of these: the oldest
 * record goes to the first one, and they count as the first that were made, so that the next go behind them. Returns how
 * many were made. */
static uint64_t ring_lengthen(struct engine *e, enum table_id id, uint64_t made, uint32_t before,
                              uint32_t after)
{
    struct table *t = &e->tables.table[id];
    if (made <= before || after == before) {
        return made;
    }
    uint32_t newer = (uint32_t)(made % before); /* those in front of the oldest */
    records_reverse(t, 1, newer);
    records_reverse(t, newer + 1, before);
    records_reverse(t, 1, before);
    return before;
}

static void lengthen_rings(struct engine *e, const struct root *before)
{
    const struct root *now = e->root;
    struct scalars *s = scalars_edit(e, 0);
    s->refund_notes = ring_lengthen(e, TABLE_REFUND_NOTE, s->refund_notes, REFUND_NOTES(before),
                                    REFUND_NOTES(now));
    if (rule_in_force(e, RULE_DISPUTE_KEEPS_REFUNDS)) {
        ring_lengthen(e, TABLE_REFUND_CLAIM, s->refund_totals, REFUND_TOTALS(before),
                      REFUND_TOTALS(now));
    }
    s->refund_totals = ring_lengthen(e, TABLE_REFUND_TOTAL, s->refund_totals, REFUND_TOTALS(before),
                                     REFUND_TOTALS(now));
    map_clear(&e->refund_notes);
    map_clear(&e->refund_totals);
    map_fill(&e->refund_notes, 1, refund_note_used(e));
    map_fill(&e->refund_totals, 1, refund_total_used(e));
}

enum result limits_raise(struct engine *e, const struct command *c, struct reply *r)
{
    struct command_limits limits, room;
    (void)r;
    if (c->limits_raise.sales_max > SALES_MAX) {
        return RESULT_INVALID;
    }
    limits_read(e->root, &limits);
    if (!command_limits_raise(&limits, &c->limits_raise)) {
        return RESULT_OK; /* asked again */
    }

    /* Must succeed from here. */
    const struct root before = *e->root;
    limits_write(e->root, &limits);
    lengthen_rings(e, &before);
    engine_get_room(e, &room);
    if (command_limits_raise(&room, &limits)) {
        state_place_again(e);
    }
    limits_put_in_force(e);
    if (limits.events_max > before.events_max) {
        event_ring_lengthen(e, before.events_max);
    }
    return RESULT_OK;
}

/* ---- how full they are ---- */

/* From so many percent on a limit is nearly reached. Records that go away by themselves may fill most of
 * their table for a day after every sale, and nobody needs to do anything. */
#define NEAR_PERCENT           80
#define NEAR_PERCENT_TRANSIENT 90

static bool goes_away_by_itself(enum engine_limit limit)
{
    return limit == LIMIT_ORDERS || limit == LIMIT_IDEMPOTENCY || limit == LIMIT_LEASES;
}

/* Of a cluster without PostgreSQL: finished orders stay until their room is needed, and there is one
 * that can go. Its user and right to order go with it. */
static bool can_be_forgotten(const struct engine *e, enum engine_limit limit)
{
    bool by_orders = limit == LIMIT_ORDERS || limit == LIMIT_USERS || limit == LIMIT_ELIGIBILITIES;
    return by_orders && !has_database(e) && due_heap_first_due(&e->retiring) <= e->root->time_ms;
}

/* Whether the state machine refuses something because of this limit now. */
static bool is_reached(const struct engine *e, const struct limit_use *u)
{
    return u->limit == LIMIT_EVENTS        ? !event_room_for(e, 2) /* those of an order */
           : u->limit == LIMIT_IDEMPOTENCY ? !idempotency_has_room(e, true)
                                           : u->used >= u->max;
}

static enum limit_level level_of(const struct engine *e, const struct limit_use *u)
{
    uint64_t near = goes_away_by_itself(u->limit) ? NEAR_PERCENT_TRANSIENT : NEAR_PERCENT;
    uint64_t needed = u->used - (u->limit == LIMIT_ORDERS ? e->recalled.count : 0);
    return can_be_forgotten(e, u->limit)   ? LIMIT_LEVEL_ROOM
           : is_reached(e, u)              ? LIMIT_LEVEL_REACHED
           : needed * 100 >= u->max * near ? LIMIT_LEVEL_NEAR
                                           : LIMIT_LEVEL_ROOM;
}

/* Long carts can use up the order lines first, so OFFERED_LINES_MAX of them count as one order. */
static uint32_t count_orders(const struct engine *e)
{
    const uint32_t records_per_order = OFFERED_LINES_MAX / LINES_PER_RECORD;
    uint32_t by_lines = (slab_live(e, TABLE_LINES) + records_per_order - 1) / records_per_order;
    return by_lines > slab_live(e, TABLE_ORDER) ? by_lines : slab_live(e, TABLE_ORDER);
}

void engine_read_limits(const struct engine *e, struct limit_use out[static LIMITS_COUNT])
{
    const struct root *r = e->root;
    uint64_t events = has_database(e) ? r->event_next - r->event_first + r->orders_pending : 0;
    const struct limit_use all[] = {
        {LIMIT_SKUS, slab_live(e, TABLE_SKU), r->skus_max, 0},
        {LIMIT_SALES, slab_live(e, TABLE_SALE), r->sales_max, 0},
        {LIMIT_USERS, slab_live(e, TABLE_USER), r->users_max, 0},
        {LIMIT_ELIGIBILITIES, slab_live(e, TABLE_MEMBER), r->eligibilities_max, 0},
        {LIMIT_ORDERS, count_orders(e), r->orders_max, 0},
        {LIMIT_IDEMPOTENCY, slab_live(e, TABLE_ANSWER), r->idempotency_max, 0},
        {LIMIT_LEASES, slab_live(e, TABLE_LEASE), r->leases_max, 0},
        {LIMIT_EVENTS, events, r->events_max, 0},
        {LIMIT_RETURNS, slab_live(e, TABLE_RETURNABLE) - e->returned.count, RETURNS_LIMIT(r), 0},
        {LIMIT_SALE_CHANGES, slab_live(e, TABLE_SALE_CHANGE), SALE_CHANGES - 1, 0},
    };
    _Static_assert(ARRAY_COUNT(all) == LIMITS_COUNT, "all of them");
    for (size_t i = 0; i < LIMITS_COUNT; i++) {
        out[i] = all[i];
        out[i].level = level_of(e, &out[i]);
    }
}
