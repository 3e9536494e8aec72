/* See hold.h. */
#include "server/group/holds/hold.h"

#include "engine/state/status.h"
#include "engine/views.h"
#include "proto/format_rules.h"
#include "server/group/holds/hold_older.h"

static bool is_older(const struct group *g)
{
    return !format_has_rule(group_format(g), RULE_RECOVERY_STATE_IS_EXPLICIT);
}

static bool propose_reason(struct group *g, enum hold_reason reason)
{
    const struct command c = {
        .kind = COMMAND_HOLD_SET, .scope = STR_LITERAL("sys"), .hold_set.reason = (uint8_t)reason};
    return group_propose_own(g, &c);
}

bool hold_is_on(const struct group *g)
{
    return g->has_history_hold || engine_hold(g->engine) != HOLD_REASON_NONE;
}

bool hold_admits(const struct group *g, const struct command *c, bool by_staff)
{
    if (!hold_is_on(g)) {
        return true;
    }
    /* A lost exchange takes the units that were withheld for it. During the hold, no buyer can take them first. */
    bool reserves = c->kind == COMMAND_ORDER_PLACE || c->kind == COMMAND_ORDER_REPLACE ||
                    (c->kind == COMMAND_ORDER_EXCHANGE && !c->is_repeated) ||
                    c->kind == COMMAND_LINE_ENTER;
    /* A lease could not expire. In older formats, its token would also end the hold. */
    return by_staff && !reserves && c->kind != COMMAND_LEASE_ACQUIRE;
}

int64_t hold_stamp_ms(const struct group *g, int64_t now_ms)
{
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

bool hold_wants_idle_batch(const struct group *g, uint64_t idle_ms)
{
    return idle_ms >= (is_older(g) ? hold_older_idle_ms(g) : NODE_IDLE_BATCH_MS);
}

void hold_update_queue(struct group *g)
{
    hold_older_stop_turns(g, is_older(g) && hold_is_on(g));
}

void hold_begin(struct group *g)
{
    g->hold_released_term = 0;
    submit_queue_fail(g->queue);
    hold_update_queue(g);
}

bool hold_store_rollback(struct group *g)
{
    return is_older(g) ? hold_older_store_rollback(g) : propose_reason(g, HOLD_REASON_ROLLBACK);
}

bool hold_has_stored_rollback(const struct group *g)
{
    return is_older(g) ? hold_older_has_stored_rollback(g)
                       : engine_hold(g->engine) == HOLD_REASON_ROLLBACK;
}

bool hold_end(struct group *g)
{
    bool is_queued = is_older(g) ? hold_older_end(g) : propose_reason(g, HOLD_REASON_NONE);
    if (is_queued) {
        g->hold_released_term = g->term;
    }
    return is_queued;
}

bool hold_is_released(const struct group *g)
{
    return g->hold_released_term != 0 && g->hold_released_term == g->term;
}
