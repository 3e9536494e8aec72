/* See hold.h. */
#include "server/group/holds/hold.h"

#include "engine/state/status.h"
#include "engine/views.h"
#include "proto/credential.h"
#include "proto/recovery/restore_key.h"
#include "server/group/beginning.h"

static bool propose_reason(struct group *g, enum hold_reason reason)
{
    const struct command c = {
        .kind = COMMAND_HOLD_SET, .scope = STR_LITERAL("sys"), .hold_set.reason = (uint8_t)reason};
    return group_propose_own(g, &c);
}

bool hold_is_on(const struct group *g)
{
    return g->has_history_hold || g->has_start_hold || engine_hold(g->engine) != HOLD_REASON_NONE;
}

/* The engine does not know the hold after a start, so it would give a waiting line any unit that a command frees. */
static bool only_restricts_or_records(enum command_kind kind)
{
    return kind == COMMAND_SALE_PAUSE || kind == COMMAND_CREDENTIAL_REVOKE ||
           kind == COMMAND_NOTE || kind == COMMAND_DIGEST_MARK;
}

/* A shipment permits a parcel to leave, and the cluster may have forgotten that the order was shipped or refunded. */
static bool releases_parcel(const struct command *c)
{
    return c->kind == COMMAND_ORDER_SHIP && !c->is_repeated && !c->order_ship.is_import;
}

/* A count includes the lost deliveries, which the list of losses would add again. Only those who settle the losses know when it
 * is safe. The gateway marks such a count by an API key as that of a program. */
static bool is_warehouse_count(const struct command *c)
{
    return c->kind == COMMAND_STOCK_COUNT && credential_name_is_valid(c->author.credential) &&
           credential_kind_of(c->author.credential.ptr) == CREDENTIAL_WAREHOUSE;
}

static bool has_unapplied_losses(const struct group *g)
{
    if (engine_hold(g->engine) != HOLD_REASON_RESTORE || !persist_driver_configured(g->persist)) {
        return false; /* Without PostgreSQL, there is no list. */
    }
    char key[KEY_SIZE_MAX + 1];
    struct reply reply;
    restore_key_write_applied(key, engine_cluster_id(g->engine));
    return !engine_get_answer(g->engine, STR_LITERAL(RESTORE_KEY_SCOPE), str_from(key), &reply);
}

/* A count or a restock can add units that the list of losses would add again. A key with the prefix of a restore belongs to the
 * list itself, or says that no further row will be applied. */
static bool precedes_losses(const struct group *g, const struct command *c)
{
    bool finds_units = c->kind == COMMAND_STOCK_COUNT ||
                       (c->kind == COMMAND_ORDER_REFUND && c->order_refund.restock);
    return finds_units && !restore_key_has_prefix(c) && has_unapplied_losses(g);
}

bool hold_admits(const struct group *g, const struct command *c, bool by_staff)
{
    if (!hold_is_on(g)) {
        return true;
    }
    if (g->has_start_hold) {
        return by_staff && only_restricts_or_records(c->kind);
    }
    /* A lost exchange takes the units that were withheld for it. During the hold, no buyer can take them first. */
    bool reserves = c->kind == COMMAND_ORDER_PLACE || c->kind == COMMAND_ORDER_REPLACE ||
                    (c->kind == COMMAND_ORDER_EXCHANGE && !c->is_repeated) ||
                    c->kind == COMMAND_LINE_ENTER;
    /* A lease could not expire. */
    return by_staff && !reserves && c->kind != COMMAND_LEASE_ACQUIRE && !releases_parcel(c) &&
           !is_warehouse_count(c) && !precedes_losses(g, c);
}

int64_t hold_stamp_ms(const struct group *g, int64_t now_ms)
{
    if (group_awaits_raise(g)) {
        return engine_time_ms(g->engine);
    }
    if (!hold_is_on(g)) {
        return now_ms;
    }
    int64_t held_ms = engine_time_ms(g->engine);
    if (!hold_is_released(g)) {
        return held_ms;
    }
    /* The hold may be over when this batch is applied. */
    return now_ms > held_ms ? now_ms : held_ms + 1;
}

void hold_begin(struct group *g)
{
    g->hold_released_term = 0;
    submit_queue_fail(g->queue);
    beginning_reset(g->beginning);
}

bool hold_store_rollback(struct group *g)
{
    return propose_reason(g, HOLD_REASON_ROLLBACK);
}

bool hold_end(struct group *g)
{
    bool is_queued = propose_reason(g, HOLD_REASON_NONE);
    if (is_queued) {
        g->hold_released_term = g->term;
    }
    return is_queued;
}

bool hold_is_released(const struct group *g)
{
    return g->hold_released_term != 0 && g->hold_released_term == g->term;
}
