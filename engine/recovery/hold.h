/* hold: a cluster that may have forgotten orders sells nothing until a person has settled them.
 * docs/internals/design/backups.md#the-hold
 *
 * There is at most one hold, and scalars.hold is its reason:
 *
 *     reason     begins with                                       ends with
 *     RESTORE    engine_rebase, when a backup is restored          COMMAND_HOLD_SET with HOLD_REASON_NONE
 *     ROLLBACK   COMMAND_HOLD_SET, unless there is a hold already  the same, or a restore
 *
 * During the hold, the engine ignores the time of batches, so no further deadline passes and no sale opens. Waiting lines get no
 * turns. Both resume with the batch after the one that ends the hold. The leader keeps out the commands of buyers, because only it
 * knows who sent a command (server/group/holds/hold.h).
 *
 * Callers outside the engine read the reason with engine_hold (views.h). Older data formats: hold_older.h. */
#ifndef ENGINE_HOLD_H
#define ENGINE_HOLD_H

#include "engine/state/state.h"

/* Whether time and waiting lines stand still. Always false in older formats. */
static inline bool hold_freezes_state(const struct engine *e)
{
    return rule_in_force(e, RULE_RECOVERY_STATE_IS_EXPLICIT) &&
           scalars_at(e, 0)->hold != HOLD_REASON_NONE;
}

/* Whether the command repeats a change that the restore has lost. The old cluster has accepted that change, and the refund,
 * delivery or setting that allowed it may be lost too, so the rules skip those checks. True only during a restore's hold. */
bool hold_is_repeating(const struct engine *e, const struct command *c);

enum result hold_set(struct engine *e, const struct command *c, struct reply *r);

/* Puts a restored state on hold, and raises its lease token: see engine_rebase. Edits the root and the scalars. */
void hold_begin_restore(struct engine *e, uint64_t generation);

#endif
