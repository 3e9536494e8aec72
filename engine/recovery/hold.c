/* See hold.h. */
#include "engine/recovery/hold.h"

#include <sys/param.h>

#include "engine/recovery/hold_older.h"
#include "engine/shelf/shelf.h"
#include "engine/views.h"

enum hold_reason engine_hold(const struct engine *e)
{
    if (!rule_in_force(e, RULE_RECOVERY_STATE_IS_EXPLICIT)) {
        return hold_older_reason(e);
    }
    return (enum hold_reason)scalars_at(e, 0)->hold;
}

bool engine_has_rollback_hold(const struct engine *e)
{
    if (!rule_in_force(e, RULE_RECOVERY_STATE_IS_EXPLICIT)) {
        return hold_older_has_rollback(e);
    }
    return engine_hold(e) == HOLD_REASON_ROLLBACK;
}

bool hold_is_repeating(const struct engine *e, const struct command *c)
{
    if (!rule_in_force(e, RULE_RECOVERY_STATE_IS_EXPLICIT)) {
        return hold_older_is_repeating(e, c);
    }
    return c->is_repeated && scalars_at(e, 0)->hold == HOLD_REASON_RESTORE;
}

enum result hold_set(struct engine *e, const struct command *c, struct reply *r)
{
    (void)r;
    enum hold_reason reason = (enum hold_reason)c->hold_set.reason;
    CHECK(rule_in_force(e, RULE_RECOVERY_STATE_IS_EXPLICIT));
    CHECK(reason == HOLD_REASON_NONE || reason == HOLD_REASON_ROLLBACK);
    if (reason == HOLD_REASON_NONE && engine_hold(e) != HOLD_REASON_NONE) {
        shelf_note_all_moved(e, MAX(e->batch_time_ms, e->root->time_ms));
    }
    /* A restore's hold keeps its reason, because its losses must still be settled. */
    if (reason == HOLD_REASON_NONE || engine_hold(e) == HOLD_REASON_NONE) {
        scalars_edit(e, 0)->hold = reason;
    }
    CHECK(hold_freezes_state(e) == (reason != HOLD_REASON_NONE));
    return RESULT_OK;
}

void hold_begin_restore(struct engine *e, uint64_t generation)
{
    if (!rule_in_force(e, RULE_RECOVERY_STATE_IS_EXPLICIT)) {
        hold_older_begin(e, generation);
    } else {
        uint64_t first_token = generation * LEASE_TOKENS_PER_GENERATION;
        if (e->root->lease_token < first_token) {
            e->root->lease_token = first_token;
        }
        scalars_edit(e, 0)->hold = HOLD_REASON_RESTORE;
    }
    CHECK(engine_hold(e) == HOLD_REASON_RESTORE);
}
